//! The operator's latest command, and the requests that nodes have redirected.

use super::arrows::{DOT_TRAVEL_TIME, message};
use super::timers::fill;
use super::{Arrow, FULL_LENGTH, Scene};
use crate::player::ink::Ink;
use analysis::Request;
use engine::base::{Dur, Id, SimTime, tr};
use engine::trace::HostId;
use support::Order as _;

/// How long a command or a redirection stays on the stage.
pub(super) const COMMAND_SHOWN: Dur = Dur::secs(2);

/// A request that a node has sent on to another.
pub(super) struct Redirection {
    pub client: usize,
    pub from: usize,
    pub to: usize,
    /// `MOVED` or `ASK`.
    pub word: &'static str,
    at: SimTime,
    /// Whether the client has sent the request again.
    pub is_retried: bool,
}

enum RedirectionLeg {
    Request,
    Reply,
    Retry,
}

/// The way of a redirection's dot. Each leg takes [`DOT_TRAVEL_TIME`].
const LEGS: [RedirectionLeg; 3] =
    [RedirectionLeg::Request, RedirectionLeg::Reply, RedirectionLeg::Retry];

impl Scene<'_> {
    /// Returns the operator's recent commands, the latest first.
    fn recent_commands(&self) -> impl Iterator<Item = &Request> {
        let requests = self.operations().all.iter().flat_map(|operation| &operation.requests);
        let mut recent = Vec::from_iter(requests.filter(|request| {
            request.at >= self.ago(COMMAND_SHOWN) && self.is_node(request.node.index())
        }));
        recent.order_by_key(|request| request.event);
        recent.into_iter().rev()
    }

    /// Returns the latest redirection of the operator and of each client, if it is recent.
    pub(super) fn redirections(&self) -> Vec<Redirection> {
        let mut all: Vec<Redirection> = self.operator_redirection().into_iter().collect();
        for client in self.client_hosts() {
            all.extend(self.client_redirection(client));
        }
        all
    }

    fn operator_redirection(&self) -> Option<Redirection> {
        let mut commands =
            self.recent_commands().filter(|command| !command.text.eq_ignore_ascii_case("ASKING"));
        let last = commands.next()?;
        let first_try = commands.next().filter(|before| before.text == last.text);
        let asked = last.node.index();
        self.redirection_of(last, asked).or_else(|| self.redirection_of(first_try?, asked))
    }

    /// Reads a MOVED or an ASK. `last_asked` is the node that got the operator's latest command.
    fn redirection_of(&self, command: &Request, last_asked: usize) -> Option<Redirection> {
        let mut words = command.reply.as_ref()?.error()?.split(' ');
        let first = words.next()?;
        let word = ["MOVED", "ASK"].into_iter().find(|word| *word == first)?;
        let to = self.node_at(words.next_back()?)?;
        Some(Redirection {
            client: self.operator(),
            from: command.node.index(),
            to,
            word,
            at: command.at,
            is_retried: to == last_asked,
        })
    }

    fn client_redirection(&self, client: usize) -> Option<Redirection> {
        let app = self.world.client(HostId::new(client))?.app()?;
        let redirect = app.last_redirect?;
        let passed =
            self.world.hosts[HostId::new(client)].clock.read(self.now()).since(redirect.at);
        if passed > COMMAND_SHOWN {
            return None;
        }
        Some(Redirection {
            client,
            from: self.host_in_map(app, redirect.from)?,
            to: self.host_in_map(app, redirect.to)?,
            word: if redirect.is_ask { "ASK" } else { "MOVED" },
            at: self.ago(passed),
            is_retried: true,
        })
    }

    pub(super) fn command_arrows(&self) -> Vec<Arrow> {
        let redirections = self.redirections();
        let mut arrows =
            Vec::from_iter(redirections.iter().flat_map(|it| self.redirection_arrows(it)));
        if redirections.iter().all(|it| it.client != self.operator()) {
            arrows.extend(self.operator_arrow());
        }
        arrows
    }

    /// Returns an arrow for each try, along which a dot goes there, back and on.
    fn redirection_arrows(&self, redirection: &Redirection) -> Vec<Arrow> {
        let Redirection { client, from, to, word, at, is_retried } = *redirection;
        let passed = self.now().since(at);
        let way = fill(Dur(passed.0 % DOT_TRAVEL_TIME.0), DOT_TRAVEL_TIME);
        let (first_way, second_way) = match LEGS.get((passed.0 / DOT_TRAVEL_TIME.0) as usize) {
            Some(RedirectionLeg::Request) => (Some(way), None),
            Some(RedirectionLeg::Reply) => (Some(FULL_LENGTH - way), None),
            Some(RedirectionLeg::Retry) => (None, Some(way)),
            None => (None, None),
        };
        let refused = tr!("gets {word}", "收到 {word}");
        let again = tr!("again", "重发");
        let first = Arrow { way: first_way, ..message(client, from, refused, Ink::Warn) };
        let second = Arrow { way: second_way, ..message(client, to, again, Ink::Good) };
        if is_retried { vec![second, first] } else { vec![first] }
    }

    fn operator_arrow(&self) -> Option<Arrow> {
        let command = self.recent_commands().next()?;
        let is_write = self.followed_write().is_some_and(|write| write.is_sent_as(&command.text));
        let label =
            if is_write { self.travelling_write().unwrap_or_default() } else { String::new() };
        let passed = self.now().since(command.at);
        let way = (passed < DOT_TRAVEL_TIME).then(|| fill(passed, DOT_TRAVEL_TIME));
        Some(Arrow { way, ..message(self.operator(), command.node.index(), label, Ink::Accent) })
    }
}
