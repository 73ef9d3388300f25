//! The figures that the player can show under the slot map and the nodes.

use engine::base::{Localized, localized};
use serde::{Deserialize, Serialize};

/// The figure under the slot map and the nodes. Tab changes it, and nothing else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum MainFigure {
    /// The latest failover or, without one, the clients' requests or a moving slot.
    #[default]
    Failover,
    Events,
    Beliefs,
    Packets,
    Node,
}

impl MainFigure {
    pub const ALL: [MainFigure; 5] = [
        MainFigure::Failover,
        MainFigure::Events,
        MainFigure::Beliefs,
        MainFigure::Packets,
        MainFigure::Node,
    ];

    pub fn named(name: &str) -> Option<MainFigure> {
        MainFigure::ALL.into_iter().find(|it| it.name().en.eq_ignore_ascii_case(name.trim()))
    }

    /// Returns the name on its tab. `--view` and lesson files use the English one.
    pub fn name(self) -> Localized {
        match self {
            MainFigure::Failover => localized("failover", "故障转移"),
            MainFigure::Events => localized("events", "事件"),
            MainFigure::Beliefs => localized("beliefs", "节点视角"),
            MainFigure::Packets => localized("packets", "报文"),
            MainFigure::Node => localized("node", "节点"),
        }
    }
}
