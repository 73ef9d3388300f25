//! Finds signs that a text is not all that the processes have replied.

use std::collections::BTreeSet;
use std::iter;

use super::records::records;
use super::trouble::{TroubleLine, trouble};
use super::{Address, Fields, Silence, Witness};
use engine::base::{Bilingual, Error, tr};
use engine::redis_output::{NodeName, NodesText};
use slot::SLOTS;
use support::paste::Exchange;

/// A sign that a part of the text is missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Gap {
    /// A table of nodes ends in the middle of this line.
    PartialRow(usize),
    /// The table that ends in this line lacks nodes.
    MissingRows(usize),
    /// No table has a `myself` line.
    NoMyself,
    /// The last reply ends too early, in this line.
    PartialReply(usize),
    /// This field, from the process at this address, has a value that no server prints.
    BadValue(String, Option<Address>),
    /// The last line has no line end. Many complete pastes have none either.
    OpenEnd(usize),
    /// The text ends with the question in this line, as it also does if the process hangs.
    Unanswered(usize),
    /// `redis-cli --cluster create` has listed the slots that it intends, and is still waiting.
    NotJoined,
}

impl Gap {
    pub fn first_bad_value(witnesses: &[Witness]) -> Option<Gap> {
        witnesses.iter().find_map(|witness| {
            let name =
                iter::once(&witness.fields).chain(&witness.records).find_map(Fields::unreadable)?;
            Some(Gap::BadValue(name.into(), witness.address.clone()))
        })
    }

    /// Returns whether the nodes and their slots are not known.
    pub fn hides_nodes(&self) -> bool {
        matches!(self, Gap::PartialRow(_) | Gap::MissingRows(_) | Gap::NotJoined)
    }

    /// Returns whether trouble in the text may be due to the gap, so that no plan may rely on it.
    pub fn forbids_plans(&self) -> bool {
        !matches!(self, Gap::OpenEnd(_) | Gap::Unanswered(_))
    }

    /// Returns the gap as an error in the file `name`.
    pub fn error(&self, name: &str) -> Error {
        Error::new(Bilingual::new(|| self.describe())).at(name)
    }

    /// Returns a sentence without a full stop.
    pub fn describe(&self) -> String {
        let sign = self.sign();
        match self {
            Gap::NotJoined | Gap::MissingRows(_) | Gap::BadValue(..) => sign,
            Gap::PartialRow(_) => tr!("the text is incomplete: {sign}", "文本不完整：{sign}"),
            _ => tr!("the text may be incomplete: {sign}", "文本可能不完整：{sign}"),
        }
    }

    fn sign(&self) -> String {
        match self {
            Gap::NotJoined => tr!(
                "the cluster has not formed: redis-cli is still waiting for the nodes to meet on \
                 their bus ports",
                "集群还没有组建起来：redis-cli 仍在等待各节点通过总线端口互相连上"
            ),
            Gap::PartialRow(line) => tr!("line {line} is cut off", "第 {line} 行被截断了"),
            Gap::MissingRows(line) => tr!(
                "the table that ends in line {line} lacks a master. The text is incomplete, \
                 unless that master was removed with CLUSTER FORGET",
                "到第 {line} 行为止的节点表缺少某个主节点。除非它是被 CLUSTER FORGET 删除的，\
                 否则文本不完整"
            ),
            Gap::NoMyself => tr!("no line has the flag `myself`", "没有任何一行带有 `myself` 标志"),
            Gap::PartialReply(line) => tr!(
                "the last reply ends too early, in line {line}",
                "最后一条回复在第 {line} 行提前结束"
            ),
            Gap::BadValue(name, Some(address)) => tr!(
                "the value of `{name}` from {address} cannot be read",
                "无法读取 {address} 给出的 `{name}` 的值"
            ),
            Gap::BadValue(name, None) => {
                tr!("the value of `{name}` cannot be read", "无法读取 `{name}` 的值")
            }
            Gap::Unanswered(line) => tr!(
                "it ends with the question in line {line}, so repeat that before you change \
                 anything",
                "它以第 {line} 行的命令结尾，改动之前请先重新执行这条命令"
            ),
            Gap::OpenEnd(line) => tr!(
                "line {line} has no line end, so it may be cut off",
                "第 {line} 行没有换行符，也许被截断了"
            ),
        }
    }
}

/// Checks a reply to CLUSTER NODES. `last` is the last line of the reply, and `open_line` the
/// number of a line without a line end.
pub(super) fn in_table(
    table: &NodesText,
    last: (usize, &str),
    open_line: Option<usize>,
) -> Option<Gap> {
    let (line, text) = last;
    let ranges = table.nodes.iter().flat_map(|node| &node.slots);
    let slots: usize = ranges.map(|&(first, last)| (first..=last).count()).sum();
    let has_all_slots = slots == usize::from(SLOTS);
    let is_open = open_line == Some(line);
    let last_node = table.nodes.last()?;
    let text = text.trim();
    let may_wrap_slots = last_node.master.is_none() && has_all_slots;
    // A wrapped `connected` leaves `ed` or `d`, which are hexadecimal digits too.
    let is_hexadecimal =
        text.bytes().all(|b| b.is_ascii_hexdigit()) && !"disconnected".ends_with(text);
    // Any number may be the start of a node id, but a small one may also be a wrapped slot.
    let ends_in_id = if !is_hexadecimal {
        false
    } else if text.parse::<u16>().is_ok() {
        is_open && !may_wrap_slots
    } else {
        is_open || text.parse::<u32>().is_err()
    };
    let ends_in_slots =
        is_open && last_node.master.is_none() && last_node.epoch > 0 && !has_all_slots;
    if table.vars.is_none() && (ends_in_id || ends_in_slots) {
        return Some(Gap::PartialRow(line));
    }
    // A node that forgets a master also removes it from the lines of its replicas.
    let listed: BTreeSet<NodeName> = table.nodes.iter().map(|node| node.name).collect();
    let lacks_master = table.nodes.iter().filter_map(|n| n.master).any(|id| !listed.contains(&id));
    let lacks_owner = slots < usize::from(SLOTS) && table.myself().is_none();
    (lacks_master || lacks_owner).then_some(Gap::MissingRows(line))
}

/// Checks everything but the rows of tables.
pub(super) fn in_replies(
    witnesses: &[Witness],
    exchanges: &[Exchange<'_>],
    open_line: Option<usize>,
) -> Option<Gap> {
    if let Some(value) = Gap::first_bad_value(witnesses) {
        return Some(value);
    }
    if exchanges.last().is_some_and(waits_for_join) {
        return Some(Gap::NotJoined);
    }
    let replies = witnesses.iter().filter(|witness| !witness.is_check);
    let tables: Vec<&NodesText> = replies.filter_map(|witness| witness.table.as_ref()).collect();
    if !tables.is_empty() && tables.iter().all(|table| table.myself().is_none()) {
        return Some(Gap::NoMyself);
    }
    at_end(witnesses, exchanges, open_line)
}

fn waits_for_join(exchange: &Exchange<'_>) -> bool {
    let last = |part: &str| exchange.output.iter().rposition(|(_, text)| text.contains(part));
    last("Waiting for the cluster to join") > last(">>> Performing Cluster Check")
}

fn at_end(
    witnesses: &[Witness],
    exchanges: &[Exchange<'_>],
    open_line: Option<usize>,
) -> Option<Gap> {
    let (last, earlier) = exchanges.split_last()?;
    let question = &last.question;
    let is_failure = |text| {
        matches!(trouble(text), Some(TroubleLine::NoReply(_) | TroubleLine::NoConnection(..)))
    };
    if question.is_filtered || last_line(&last.output).is_some_and(|(_, text)| is_failure(text)) {
        return None;
    }
    let address = &question.address;
    let asked = witnesses.iter().find(|witness| address.is_some() && witness.address == *address);
    let Some((line, text)) = last_line(&last.output) else {
        return without_reply(last, earlier.last()?, asked, open_line);
    };
    if lacks_its_end(last) || is_short_list(last, asked) {
        return Some(Gap::PartialReply(line));
    }
    let has_fields = question.starts_with("config get") || question.starts_with("info");
    let is_open = open_line == Some(line) && !text.ends_with('"');
    (has_fields && is_open).then_some(Gap::OpenEnd(line))
}

/// Checks a text that ends with a question.
fn without_reply(
    last: &Exchange<'_>,
    previous: &Exchange<'_>,
    asked: Option<&Witness>,
    open_line: Option<usize>,
) -> Option<Gap> {
    let question = &last.question;
    let is_silent = asked.is_some_and(|witness| witness.silence == Some(Silence::TimedOut));
    let is_follow_up = previous.question.address == question.address;
    if is_follow_up && last_line(&previous.output).is_none() {
        return None;
    }
    let is_open = open_line == Some(last.line) && !question.command.is_empty();
    if is_open || is_follow_up && is_silent || is_short_list(last, asked) {
        return Some(Gap::PartialReply(last.line));
    }
    is_silent.then_some(Gap::Unanswered(last.line))
}

/// Returns the last line that is not blank.
pub(super) fn last_line<'a>(lines: &[(usize, &'a str)]) -> Option<(usize, &'a str)> {
    lines.iter().copied().rfind(|(_, text)| !text.trim().is_empty())
}

/// Returns whether a reply begins as the real one does, but lacks the part that always follows.
fn lacks_its_end(exchange: &Exchange<'_>) -> bool {
    let has = |part: &str| exchange.output.iter().any(|(_, text)| text.contains(part));
    if has(">>> Performing Cluster Check") {
        return !has(" covered");
    }
    if exchange.question.command == ["info"] {
        let has_end = has("# Keyspace") || has("sentinel_masters:");
        return !has(":") || has("redis_git_sha1:") && !has_end;
    }
    if exchange.question.starts_with("config get cluster-*") {
        return has("cluster-") && !has("cluster-node-timeout");
    }
    let Some((_, record)) = records(&exchange.output).unwrap_or_default().pop() else {
        return false;
    };
    let ends = ["parallel-syncs", "slave-repl-offset", "voted-leader-epoch"];
    let has_end = ends.iter().any(|field| record.contains_key(field));
    !record.contains_key("flags") || record.contains_key("link-pending-commands") && !has_end
}

/// Returns whether a sentinel lists fewer replicas or sentinels than it has counted.
fn is_short_list(exchange: &Exchange<'_>, asked: Option<&Witness>) -> bool {
    let count = if exchange.question.starts_with("sentinel sentinels") {
        "num-other-sentinels"
    } else if exchange.question.starts_with("sentinel replicas") {
        "num-slaves"
    } else {
        return false;
    };
    let mut known = asked.into_iter().flat_map(|witness| &witness.records);
    let counted = known.find_map(|record| usize::try_from(record.count(count)?).ok());
    counted > Some(records(&exchange.output).unwrap_or_default().len())
}
