//! Decides whether clients can write now, and says so. A world ([`super::Diagnosis`]), replies
//! (`what_if`) and logs (`ingest`) each fill in [`Writes`].

use engine::base::tr;
use slot::SLOTS;
use support::counted;

/// How well a deployment is, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// Two masters accept writes for the same keys.
    Split,
    /// Clients cannot write to some keys.
    Outage,
    /// Clients can write, but something is wrong.
    Degraded,
    Healthy,
}

impl Standing {
    pub fn is_writable(self) -> bool {
        self >= Standing::Degraded
    }

    /// Returns the name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Standing::Split => "split",
            Standing::Outage => "outage",
            Standing::Degraded => "degraded",
            Standing::Healthy => "healthy",
        }
    }
}

/// What is known about the writes to each slot. Outside a cluster, all slots share their fate.
#[derive(Clone, Copy, Debug)]
pub struct Writes {
    /// The number of slots to which no master accepts writes. `None` if there are some, and their
    /// number is unknown.
    pub refused: Option<u16>,
    /// The number of slots about which nothing is known.
    pub unknown: u16,
    /// The most masters that are known to accept writes to one slot.
    pub masters: usize,
}

impl Writes {
    /// Returns at best [`Standing::Degraded`]. `None` if too little is known.
    pub fn standing(self) -> Option<Standing> {
        if self.masters > 1 {
            Some(Standing::Split)
        } else if self.refused != Some(0) {
            Some(Standing::Outage)
        } else {
            (self.unknown == 0).then_some(Standing::Degraded)
        }
    }

    pub fn sentence(self) -> String {
        let slots = counted(self.refused.unwrap_or(0), "slot", "个槽");
        match (self.standing(), self.refused) {
            (Some(Standing::Split), _) if self.masters > 2 => tr!(
                "{} masters accept writes for the same keys.",
                "{} 个主节点都在接受同一批键的写入。",
                self.masters
            ),
            (Some(Standing::Split), _) => tr!(
                "Two masters accept writes for the same keys.",
                "两个主节点都在接受同一批键的写入。"
            ),
            (Some(Standing::Outage), None) => tr!("Some writes fail.", "有写入失败。"),
            (Some(Standing::Outage), Some(SLOTS)) => {
                tr!("Clients cannot write.", "客户端无法写入。")
            }
            (Some(Standing::Outage), _) if self.unknown > 0 => {
                tr!("Clients cannot write to at least {slots}.", "客户端至少无法写入 {slots}。")
            }
            (Some(Standing::Outage), _) => {
                tr!("Clients cannot write to {slots}.", "客户端无法写入 {slots}。")
            }
            (Some(_), _) => tr!("Clients can write.", "客户端可以写入。"),
            (None, _) => {
                tr!("This does not show whether clients can write.", "由此看不出客户端能否写入。")
            }
        }
    }
}
