//! Converts `do.rolling-restart` to a routine.

use std::ops::Range;

use super::Lower;
use super::groups::{Among, Naming};
use crate::schema::{self, AddressWord, DiskWord, ReadyWord, SignalWord, Words};
use engine::base::Dur;
use engine::base::tr;
use engine::world::plan::Step;
use engine::world::plan::{Action, NodeSpec};
use engine::world::routine::{ReadinessProbe, Rolling, Routine, SEPARATOR};

impl Lower {
    pub(super) fn rolling_restart(
        &mut self,
        table: &schema::RollingRestart,
        at: Dur,
        place: Range<usize>,
    ) -> Option<Step> {
        let nodes = self.nodes_to_restart(table.nodes.as_ref(), place.clone());
        let usual = Rolling::default();
        let rolling = Rolling {
            hands_over: table.handover,
            kills: table.signal == Some(SignalWord::Kill),
            changes_address: table.ip == Some(AddressWord::New),
            probe: match table.ready {
                None | Some(ReadyWord::InSync) => ReadinessProbe::InSync,
                Some(ReadyWord::Ping) => ReadinessProbe::Ping,
                Some(ReadyWord::ClusterOk) => ReadinessProbe::ClusterOk,
            },
            holds_writes: table.hold_writes.map(|time| time.0),
            grace: table.grace.map(|time| time.0),
            down: table.down.map_or(usual.down, |time| time.0),
            pause: table.pause.map_or(usual.pause, |time| time.0),
            patience: table.patience.map_or(usual.patience, |time| time.0),
        };
        self.check_rolling(rolling, place);
        let wipe = table.disk == Some(DiskWord::Empty);
        let node = nodes.join(SEPARATOR);
        let template = match &table.version {
            Some(version) => Action::Upgrade { node, version: self.version(version)?, wipe },
            None => Action::Restart { node, wipe },
        };
        Some(Step { routine: Some(Routine::Rolling(rolling)), ..Step::new(at, template) })
    }

    /// Returns the names and selectors in the order of their restarts. By default, these are all
    /// nodes that start by themselves, the last one first.
    fn nodes_to_restart(&mut self, given: Option<&Words>, place: Range<usize>) -> Vec<String> {
        let Some(Words(words)) = given else {
            let running = self.nodes.iter().rev().filter(|node| node.start.is_by_itself());
            return running.map(|node| node.name.clone()).collect();
        };
        if words.is_empty() {
            self.report_missing_key(place, "nodes = [\"n2\", \"n1\"]");
        }
        words
            .iter()
            .flat_map(|word| self.expand_name(word, Among::Nodes, Naming::WithSelectors))
            .collect()
    }

    fn check_rolling(&mut self, rolling: Rolling, place: Range<usize>) {
        let has_sentinels = self.nodes.iter().any(|node| node.sentinel.is_some());
        if rolling.hands_over && self.is_standalone && !has_sentinels {
            let message =
                tr!("`handover` needs a cluster or sentinels", "`handover` 需要集群或哨兵");
            self.report(
                place.clone(),
                message,
                tr!("add a [sentinel] table", "请添加 [sentinel] 表"),
            );
        }
        if rolling.holds_writes.is_some() && !rolling.hands_over {
            self.report_missing_key(place.clone(), "handover = true");
        }
        let is_ipv4 = |node: &NodeSpec| node.ip.ip().is_some_and(|ip| ip.is_ipv4());
        if rolling.changes_address && !self.nodes.iter().all(is_ipv4) {
            let message =
                tr!("`ip = \"new\"` needs IPv4 addresses", "`ip = \"new\"` 需要 IPv4 地址");
            self.report(
                place,
                message,
                tr!("set `ips = \"10.0.0.N\"`", "请设置 `ips = \"10.0.0.N\"`"),
            );
        }
    }
}
