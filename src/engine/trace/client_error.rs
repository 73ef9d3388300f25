//! The errors that simulated clients detect themselves. They are codes in traces, and must not
//! change. [`write_error`] has the words for people.

use super::text::first_line;
use crate::base::localized;

pub(crate) const NO_SLOT_MAP: &str = "no node told the slots";
pub(crate) const NO_MASTER: &str = "no sentinel named a usable master";
pub(crate) const NOBODY_TO_ASK: &str = "no node to ask for the slots";
pub(crate) const TOO_FEW_REPLICAS: &str = "too few replicas acknowledged";
pub(crate) const CONNECTION_REFUSED: &str = "connection refused";
pub(crate) const CONNECTION_LOST: &str = "connection lost";
pub(crate) const TIMEOUT: &str = "timeout";

/// Describes why a write failed. The reasons that simulated clients record are translated, and a
/// server's reply is only shortened.
pub fn write_error(error: &str) -> String {
    let text = match error {
        NO_SLOT_MAP => localized("no node returned a slot map", "没有节点返回槽表"),
        NO_MASTER => localized("no sentinel named a usable master", "没有哨兵给出可用的主节点"),
        NOBODY_TO_ASK => {
            localized("there is no node to ask for the slot map", "没有可以查询槽表的节点")
        }
        TOO_FEW_REPLICAS => localized("too few replicas acknowledged", "确认的从节点不够"),
        CONNECTION_REFUSED => localized("connection refused", "连接被拒绝"),
        CONNECTION_LOST => localized("connection lost", "连接断开"),
        TIMEOUT => localized("timeout", "超时"),
        reply => return first_line(reply),
    };
    text.get().into()
}
