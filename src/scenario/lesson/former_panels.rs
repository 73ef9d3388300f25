//! The panels of earlier releases, which stored lessons and scripts may still name.

use super::{main_figure::MainFigure, pointer::Pointer};
use engine::base::{Localized, localized};

pub struct FormerPanel {
    names: &'static [&'static str],
    /// The figure that has the panel's facts now.
    pub figure: MainFigure,
    /// The part of the stage that has those facts, if the figure is too general.
    pub pointer: Option<Pointer>,
    /// Tells a user of `export --view` where those facts are.
    pub whereabouts: Localized,
}

static FORMER_PANELS: &[FormerPanel] = &[
    FormerPanel {
        names: &["inspector", "health"],
        figure: MainFigure::Node,
        pointer: None,
        whereabouts: localized(
            "`--view node --node NAME` shows a node's state and health",
            "`--view node --node 名字` 会显示一个节点的状态和健康状况",
        ),
    },
    FormerPanel {
        names: &["topology"],
        figure: MainFigure::Failover,
        pointer: None,
        whereabouts: localized(
            "the cards show masters and replicas, and `--view node` shows offsets and links",
            "卡片上有主从关系；偏移量和链路请用 `--view node` 查看",
        ),
    },
    FormerPanel {
        names: &["slot"],
        figure: MainFigure::Failover,
        pointer: Some(Pointer::Slots),
        whereabouts: localized(
            "the slot map shows the owners, and the command `slot KEY` each node's view of one slot",
            "槽的归属在画面顶部；命令 `slot 键` 会显示各节点对一个槽的看法",
        ),
    },
    FormerPanel {
        names: &["sentinels"],
        figure: MainFigure::Failover,
        pointer: Some(Pointer::Quorum),
        whereabouts: localized(
            "`--view beliefs` shows each sentinel's opinion, and `--view node --node s1` its timers",
            "`--view beliefs` 会显示各哨兵的判断，`--view node --node s1` 会显示它的计时器",
        ),
    },
    FormerPanel {
        names: &["writes"],
        figure: MainFigure::Failover,
        pointer: Some(Pointer::Writes),
        whereabouts: localized(
            "the clients' lanes of `--view failover` show failed and lost writes",
            "`--view failover` 中客户端的泳道会显示失败和丢失的写入",
        ),
    },
    FormerPanel {
        names: &["votes"],
        figure: MainFigure::Failover,
        pointer: Some(Pointer::Majority),
        whereabouts: localized(
            "`--view failover` shows the votes, and `--view events` why one was refused",
            "`--view failover` 会显示投票，`--view events` 会显示拒绝投票的原因",
        ),
    },
    FormerPanel {
        names: &["branches", "futures"],
        figure: MainFigure::Failover,
        pointer: None,
        whereabouts: localized(
            "`--keys '|'` compares two branches",
            "`--keys '|'` 可以比较两个分支",
        ),
    },
    FormerPanel {
        names: &["console"],
        figure: MainFigure::Failover,
        pointer: None,
        whereabouts: localized(
            "leave out --view: the reply to --do appears above the prompt",
            "去掉 --view：--do 的回复会显示在提示符上方",
        ),
    },
];

pub fn named(name: &str) -> Option<&'static FormerPanel> {
    let is_called = |known: &&str| known.eq_ignore_ascii_case(name.trim());
    FORMER_PANELS.iter().find(|panel| panel.names.iter().any(is_called))
}
