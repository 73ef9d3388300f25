//! The conditions on what nodes have replied, whichever way a command took to reach them.

use std::collections::BTreeMap;

use engine::check::Count;
use engine::redis::request::request;
use engine::redis::server::command;
use engine::trace::{Fact, FactId, HostId};
use engine::world::World;

/// A command that must have been sent to any node.
#[derive(Clone, Debug)]
pub struct Sent {
    /// Its first words.
    pub command: String,
    /// The number of its different keys.
    pub keys: Option<Count>,
    /// The start of its reply.
    pub reply: Option<String>,
}

/// A command that one node has received, and its reply as redis-cli prints it on a terminal.
struct Exchange {
    command: String,
    reply: String,
}

/// Returns the commands since the deployment was formed. One in a transaction is listed again with
/// its part of the reply to EXEC.
fn exchanges(world: &World) -> Vec<Exchange> {
    let formed = world.formed_at.unwrap_or_default();
    let values = BTreeMap::from_iter(world.replies_by_command().map(|(id, _, value)| (id, value)));
    let mut queued: BTreeMap<HostId, Vec<String>> = BTreeMap::new();
    let mut all = Vec::new();
    for (index, event) in world.trace.events.iter().enumerate().filter(|(_, it)| it.at >= formed) {
        let Fact::Command { text, reply } = &event.fact else { continue };
        all.push(Exchange { command: text.to_string(), reply: reply.to_string() });
        let transaction = queued.entry(event.host).or_default();
        if &**reply == "QUEUED" {
            transaction.push(text.to_string());
        } else if text.eq_ignore_ascii_case("MULTI") && &**reply == "OK" {
            transaction.clear();
        } else if text.eq_ignore_ascii_case("EXEC")
            && let Some(replies) = values.get(&FactId(index as u32)).and_then(|it| it.as_array())
        {
            for (command, reply) in transaction.drain(..).zip(replies) {
                all.push(Exchange { command, reply: reply.to_string() });
            }
        }
    }
    for call in world.tools().flat_map(|tool| tool.calls()) {
        all.push(Exchange { command: call.words.join(" "), reply: call.reply.to_string() });
    }
    all
}

/// Returns whether one reply of any node has contained all of these words.
pub(super) fn was_replied(world: &World, words: &[String]) -> bool {
    exchanges(world).iter().any(|exchange| words.iter().all(|word| exchange.reveals(word)))
}

impl Exchange {
    /// A reply that only quotes the command reveals nothing.
    fn reveals(&self, word: &str) -> bool {
        let name = self.command.split(' ').next().unwrap_or_default().to_lowercase();
        let may_quote = name == "echo" || name == "ping" || self.reply.starts_with("(error)");
        has_word(&self.reply, word) && !(may_quote && self.command.contains(word))
    }
}

fn has_word(text: &str, word: &str) -> bool {
    text.match_indices(word).any(|(at, _)| {
        !text[..at].ends_with(char::is_alphanumeric)
            && !text[at + word.len()..].starts_with(char::is_alphanumeric)
    })
}

impl Sent {
    pub(super) fn was_sent(&self, world: &World) -> bool {
        exchanges(world).iter().any(|exchange| self.matches(exchange))
    }

    fn matches(&self, exchange: &Exchange) -> bool {
        let words: Vec<&str> = exchange.command.split(' ').collect();
        let mut wanted = self.command.split_whitespace().enumerate();
        if !wanted
            .all(|(i, word)| words.get(i).is_some_and(|given| given.eq_ignore_ascii_case(word)))
        {
            return false;
        }
        let words = request(&words);
        let found = command::find(&words);
        let mut keys: Vec<_> = found.iter().flat_map(|found| found.spec.keys_of(&words)).collect();
        keys.sort();
        keys.dedup();
        self.keys.is_none_or(|count| count.holds(keys.len() as u64))
            && self.reply.as_ref().is_none_or(|start| exchange.reply.starts_with(start))
    }
}
