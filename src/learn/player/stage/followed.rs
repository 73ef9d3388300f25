//! The keys that the learner or the lesson has named, and the way of the latest write.

use super::commands::COMMAND_SHOWN;
use super::labels::{KEY_SIGN, key_label, short_key_labels, shortened};
use super::{Cue, Figure, FigureRow, Phrase, Scene, SlotMark, Span};
use crate::player::ink::Ink;
use crate::player::transcript::{CommandExchange, CommandStatus, exchanges};
use engine::base::{Bytes, Id, tr};
use engine::trace::HostId;
use engine::world::probe::command_writes::{CommandWrite, StoredKey, keys_of, written_key};
use scenario::Pointer;
use slot::key_slot;
use support::Order as _;

const MAX_NAMED_KEYS: usize = 3;
/// Only this many steps before and after the present are searched for keys.
const MAX_STEPS: usize = 50;
/// The most characters of a reply that are shown.
const MAX_REPLY: usize = 24;

/// The operator's latest write.
pub(super) struct FollowedWrite {
    exchange: CommandExchange,
    key: Bytes,
}

impl FollowedWrite {
    /// Whether this is the text of its command in the trace.
    pub fn is_sent_as(&self, text: &str) -> bool {
        self.exchange.request.as_ref().is_some_and(|words| words.join(" ") == text)
    }
}

/// The way that a write has taken.
struct WriteRoute {
    /// Its slot, and each reply to it.
    stations: Vec<Span>,
    /// The node that was asked last.
    last_node: usize,
}

/// What has become of an acknowledged write.
enum WriteFate {
    NoChange,
    Deleted,
    DeletedExceptOn(Vec<usize>),
    Expired,
    Gone,
    MissingOnNewMaster {
        holders: Vec<usize>,
        master: usize,
    },
    OnlyOn(usize),
    /// Several nodes have it, but not the one that acknowledged it.
    MovedTo(Vec<usize>),
    CopiedTo(Vec<usize>),
}

impl Scene<'_> {
    pub(super) fn followed_write(&self) -> Option<&FollowedWrite> {
        let find = || {
            exchanges(self.watched_run()).into_iter().rev().find_map(|exchange| {
                let key = written_key(&words_of(exchange.request.as_ref()?))?;
                Some(FollowedWrite { exchange, key })
            })
        };
        self.derived.followed_write.get_or_init(find).as_ref()
    }

    /// Returns the key of the latest write, those that the cue points at, those of other commands
    /// so far, and those of the commands to come.
    pub(super) fn named_keys(&self, cue: &Cue) -> Vec<Bytes> {
        let mut named = Vec::from_iter(self.followed_write().map(|write| write.key.clone()));
        for pointer in &cue.pointers {
            if let Pointer::Key(key) = pointer {
                named.push(key.as_bytes().into());
            }
        }
        let mut steps = Vec::from_iter(self.world.step_times());
        steps.order_by_key(|(at, _)| *at);
        let (past, future) = steps.split_at(steps.partition_point(|(at, _)| *at <= self.now()));
        for (_, step) in past.iter().rev().take(MAX_STEPS).chain(future.iter().take(MAX_STEPS)) {
            named.extend(keys_of(&words_of(step.action.request().unwrap_or_default())));
        }
        let mut distinct = Vec::new();
        for key in named {
            if distinct.len() < MAX_NAMED_KEYS && !distinct.contains(&key) {
                distinct.push(key);
            }
        }
        distinct
    }

    fn stored(&self, node: usize, key: &[u8]) -> Option<StoredKey> {
        self.world.stored_key(HostId::new(node), key)
    }

    /// Returns what the latest write has done, once a node has accepted it.
    fn effect(&self) -> Option<&CommandWrite> {
        let write = self.followed_write().filter(|it| it.exchange.status == CommandStatus::Done)?;
        self.world.last_write().filter(|effect| effect.key == write.key)
    }

    /// Lists those of the named keys that a node has in its memory.
    pub(super) fn keys_on(&self, node: usize, named: &[Bytes]) -> Option<Phrase> {
        let held =
            Vec::from_iter(named.iter().filter_map(|key| Some((key, self.stored(node, key)?))));
        let ((first, stored), others) = held.split_first()?;
        let more = match others.len() {
            0 => String::new(),
            count => format!(" +{count}{KEY_SIGN}"),
        };
        let with_values = held.iter().map(|(key, stored)| key_label(key, stored.object.string()));
        let without_values = held.iter().map(|(key, _)| key_label(key, None));
        let value = stored.object.string();
        let mut forms = vec![Vec::from_iter(with_values).join(" ")];
        if !others.is_empty() {
            forms.push(Vec::from_iter(without_values).join(" "));
            forms.extend([key_label(first, value) + &more, key_label(first, None) + &more]);
        }
        forms.extend(short_key_labels(first, value).into_iter().map(|label| label + &more));
        forms.push(KEY_SIGN.into());
        Some(Phrase::of(forms, Ink::Strong))
    }

    /// Returns the label of the latest write, while it is seen to travel.
    pub(super) fn travelling_write(&self) -> Option<String> {
        let write = self.followed_write().filter(|it| it.exchange.at >= self.ago(COMMAND_SHOWN))?;
        Some(key_label(&write.key, None))
    }

    /// Returns the running nodes that have what the latest write has stored.
    pub(super) fn holders(&self) -> Vec<usize> {
        let Some(CommandWrite { key, after: Some(after), .. }) = self.effect() else {
            return Vec::new();
        };
        let holds =
            |node: &usize| self.stored(*node, key).is_some_and(|it| it.object == after.object);
        self.node_hosts().filter(holds).collect()
    }

    pub(super) fn followed_slot(&self) -> Option<SlotMark> {
        let key = &self.followed_write()?.key;
        let label = Phrase::new(key_label(key, None), Ink::Text);
        Some(SlotMark { slot: key_slot(key), label, lit: false })
    }

    /// Shows the stations of the latest write: its slot, the replies, and where it is now.
    pub(super) fn write_figure(&self) -> Option<Figure> {
        let FollowedWrite { exchange, key } = self.followed_write()?;
        let WriteRoute { mut stations, last_node } = self.route(key, exchange)?;
        if exchange.status == CommandStatus::Failed {
            stations.push(Span::new(tr!("not stored", "没有写入"), Ink::Warn));
        } else if let Some(effect) = self.effect() {
            stations.push(self.describe_fate(self.fate(effect, last_node)));
        }
        for station in &mut stations[1..] {
            station.text.insert_str(0, " → ");
        }
        let value = self.effect().and_then(|effect| effect.after.as_ref()?.object.string());
        let row = FigureRow::text(key_label(key, value), stations);
        Some(Figure::new(vec![row]))
    }

    /// Whether no command and no fault has followed the latest write.
    pub(super) fn is_write_latest(&self) -> bool {
        self.followed_write().is_some_and(|write| self.is_news(write.exchange.at))
    }

    /// Whether the latest write was acknowledged, and its master now lacks it.
    pub(super) fn is_write_lost(&self) -> bool {
        let Some((write, effect)) = self.followed_write().zip(self.effect()) else { return false };
        let fate =
            self.route(&write.key, &write.exchange).map(|it| self.fate(effect, it.last_node));
        matches!(fate, Some(WriteFate::Gone | WriteFate::MissingOnNewMaster { .. }))
    }

    fn route(&self, key: &[u8], exchange: &CommandExchange) -> Option<WriteRoute> {
        let mut stations = Vec::new();
        if self.is_cluster() {
            let slot = key_slot(key);
            stations.push(Span::new(tr!("slot {slot}", "槽 {slot}"), Ink::Text));
        }
        let mut node = self.target_node(exchange)?;
        for hop in &exchange.redirects {
            stations.push(self.station(node, error_code(&hop.error), Ink::Warn));
            node = self.node_at(&hop.to.to_string())?;
        }
        let reply = exchange.reply.first().map_or("", |line| line);
        stations.push(match exchange.status {
            CommandStatus::Done => self.station(node, reply, Ink::Good),
            CommandStatus::Failed => self.station(node, error_code(reply), Ink::Warn),
            CommandStatus::Pending | CommandStatus::Refused => {
                let node = self.name(node);
                Span::new(tr!("{node}: no reply", "{node}：没有响应"), Ink::Warn)
            }
        });
        Some(WriteRoute { stations, last_node: node })
    }

    fn station(&self, node: usize, reply: &str, ink: Ink) -> Span {
        let node = self.name(node);
        let reply = shortened(reply, MAX_REPLY);
        Span::new(tr!("{node}: {reply}", "{node}：{reply}"), ink)
    }

    fn fate(&self, effect: &CommandWrite, acknowledger: usize) -> WriteFate {
        if effect.after == effect.before {
            return WriteFate::NoChange;
        }
        let Some(after) = &effect.after else { return self.fate_of_deletion(&effect.key) };
        let now_ms = self.world.hosts[HostId::new(acknowledger)].clock.read(self.now()).ms();
        if after.expires.is_some_and(|expires| expires < now_ms) {
            return WriteFate::Expired;
        }
        let mut holders = self.holders();
        if holders.is_empty() {
            return WriteFate::Gone;
        }
        let shard = match self.shard_for(key_slot(&effect.key)) {
            Some(shard) if self.is_cluster() => self.shards().get(shard),
            _ => self.shard_of(acknowledger),
        };
        if let Some(master) = shard.map(|shard| shard.master)
            && self.successor(acknowledger).is_some()
            && !holders.contains(&master)
        {
            return WriteFate::MissingOnNewMaster { holders, master };
        }
        if let [only] = holders[..] {
            return WriteFate::OnlyOn(only);
        }
        if !holders.contains(&acknowledger) {
            return WriteFate::MovedTo(holders);
        }
        holders.retain(|&node| node != acknowledger);
        WriteFate::CopiedTo(holders)
    }

    fn fate_of_deletion(&self, key: &[u8]) -> WriteFate {
        let has_it = |node: &usize| self.stored(*node, key).is_some();
        let holders = Vec::from_iter(self.node_hosts().filter(has_it));
        if holders.is_empty() { WriteFate::Deleted } else { WriteFate::DeletedExceptOn(holders) }
    }

    fn describe_fate(&self, fate: WriteFate) -> Span {
        let (text, ink) = match fate {
            WriteFate::NoChange => (tr!("no change", "没有改动"), Ink::Text),
            WriteFate::Deleted => (tr!("deleted", "已删除"), Ink::Good),
            WriteFate::DeletedExceptOn(holders) => {
                let names = self.names(&holders);
                let text = tr!("deleted, but it is on {names}", "已删除，但 {names} 上有它");
                (text, Ink::Warn)
            }
            WriteFate::Expired => (tr!("expired", "已过期"), Ink::Text),
            WriteFate::Gone => {
                (tr!("gone: no running node has it", "没了：运行中的节点都没有它"), Ink::Bad)
            }
            WriteFate::MissingOnNewMaster { holders, master } => {
                let names = self.names(&holders);
                let master = self.name(master);
                let text = tr!(
                    "only on {names}, not on the new master {master}",
                    "只在 {names} 上，新的主节点 {master} 没有它"
                );
                (text, Ink::Bad)
            }
            WriteFate::OnlyOn(node) => {
                (tr!("only on {}", "只在 {} 上", self.name(node)), Ink::Warn)
            }
            WriteFate::MovedTo(holders) => {
                let names = self.names(&holders);
                (tr!("now on {names}", "现在在 {names} 上"), Ink::Good)
            }
            WriteFate::CopiedTo(holders) => {
                let copies = self.names(&holders);
                (tr!("copied to {copies}", "已复制到 {copies}"), Ink::Good)
            }
        };
        Span::new(text, ink)
    }
}

pub(super) fn words_of(request: &[String]) -> Vec<Bytes> {
    request.iter().map(|word| word.as_bytes().into()).collect()
}

/// Returns the first word of an error reply, such as `MOVED`.
pub(super) fn error_code(reply: &str) -> &str {
    reply.trim_start_matches("(error) ").split(' ').next().unwrap_or_default()
}
