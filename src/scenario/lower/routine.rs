//! Converts the steps that are decided during the run: selectors, `for`, `times` and rolling
//! restarts.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_spanned::Spanned;

use super::super::schema::{self, AddressWord, DiskWord, Do, ReadyWord, SignalWord};
use super::groups::{Among, Naming};
use super::{Lower, MAX_STEPS, span};
use crate::base::{Dur, tr};
use crate::world::plan::{Action, NodeSpec};
use crate::world::routine::{
    Extreme, Group, ReadinessProbe, Rolling, Routine, SEPARATOR, Schedule, Selector,
};
use crate::world::steps::StepKind;

impl Lower {
    /// Converts the `do` of a step, with the keys that belong to it.
    pub(super) fn actions_of_step(&mut self, table: &schema::Step) -> Vec<StepKind> {
        let keys = [
            ("for", span(&table.r#for)),
            ("times", span(&table.times)),
            ("every", span(&table.every)),
        ];
        let timing = keys.into_iter().find_map(|(key, place)| Some((key, place?)));
        let Some(action) = &table.r#do else {
            if let Some((_, place)) = timing {
                self.report_missing_key(place, "do.kill = \"any node\"");
            }
            return Vec::new();
        };
        if let Do::RollingRestart(options) = action.get_ref()
            && !self.is_lesson
        {
            let routine = self.rolling_restart(options, action.span());
            if let Some((key, place)) = timing {
                self.report_conflict(place, key, "rolling-restart");
            }
            return Vec::from_iter(routine);
        }
        let naming = if self.is_lesson { Naming::Fixed } else { Naming::WithSelectors };
        let actions = self.action(action.get_ref(), action.span(), naming).unwrap_or_default();
        if self.is_lesson
            && let Some((key, place)) = &timing
        {
            let is_rolling = matches!(action.get_ref(), Do::RollingRestart(_));
            let other = if is_rolling { "rolling-restart" } else { "[lesson]" };
            self.report_conflict(place.clone(), key, other);
        } else if timing.is_some() || actions.iter().any(has_selector) {
            return Vec::from_iter(self.fault(table, &actions, action.span()));
        }
        actions.into_iter().map(StepKind::Action).collect()
    }

    /// Turns the same action on several nodes into a routine and its template.
    fn fault(
        &mut self,
        table: &schema::Step,
        actions: &[Action],
        place: Range<usize>,
    ) -> Option<StepKind> {
        let nodes = Vec::from_iter(actions.iter().filter_map(Action::node));
        let template = actions.first()?.at_node(nodes.join(SEPARATOR));
        let is_repair =
            matches!(template, Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. });
        let is_single =
            matches!(template, Action::Move { .. }) || actions.len() > 1 && nodes.is_empty();
        if is_repair && has_selector(&template) || is_single {
            let message = tr!(
                "this action needs names, and cannot be repeated",
                "这个操作只能使用名字，也不能重复"
            );
            let help = tr!(
                "to undo a fault, give its step a `for`; for new addresses, use `do.rolling-restart`",
                "要撤销故障，请在故障的步骤中加上 `for`；要更换地址，请用 `do.rolling-restart`"
            );
            return self.reject(place, message, help);
        }
        if let Some(lasts) = &table.r#for
            && template.undoing().is_none()
        {
            let help = tr!(
                "`for` works with kill, stop, crash, pause, cut, slow, fill-disk, slow-disk and error",
                "`for` 适用于 kill、stop、crash、pause、cut、slow、fill-disk、slow-disk 和 error"
            );
            self.report(
                lasts.span(),
                tr!("this action cannot be undone", "这个操作无法撤销"),
                help,
            );
        }
        let schedule = self.schedule(table);
        self.check_repetitions(schedule.times as usize * nodes.len().max(1), place);
        Some(StepKind::Routine { routine: Routine::Fault(schedule), template })
    }

    fn schedule(&mut self, table: &schema::Step) -> Schedule {
        let times = self.number(&table.times, 1..=MAX_STEPS as i64, "times").unwrap_or(1);
        match (&table.times, &table.every) {
            (Some(times), None) => self.report_missing_key(times.span(), "every = \"30s..2m\""),
            (None, Some(every)) => self.report_missing_key(every.span(), "times = 10"),
            _ => {}
        }
        let every = table.every.as_ref().map_or(Default::default(), |every| every.get_ref().0);
        let lasts = table.r#for.as_ref().map(|lasts| lasts.get_ref().0);
        Schedule { times: times as u32, every, lasts }
    }

    fn check_repetitions(&mut self, more: usize, place: Range<usize>) {
        let before = self.timeline.repetitions;
        self.timeline.repetitions += more;
        if before <= MAX_STEPS && self.timeline.repetitions > MAX_STEPS {
            let message = tr!(
                "the steps would cause more than {MAX_STEPS} faults",
                "这些步骤造成的故障将超过 {MAX_STEPS} 次"
            );
            self.report(place, message, tr!("lower `times`", "请调低 `times`"));
        }
    }

    fn rolling_restart(
        &mut self,
        table: &schema::RollingRestart,
        place: Range<usize>,
    ) -> Option<StepKind> {
        let mut nodes = Vec::new();
        match &table.nodes {
            Some(words) => {
                for word in &words.0 {
                    nodes.extend(self.expand_name(word, Among::Nodes, Naming::WithSelectors));
                }
            }
            None => {
                let running = self.nodes.iter().rev().filter(|node| node.start.is_by_itself());
                nodes.extend(running.map(|node| node.name.clone()));
            }
        }
        if table.nodes.as_ref().is_some_and(|words| words.0.is_empty()) {
            self.report_missing_key(place.clone(), "nodes = [\"n2\", \"n1\"]");
        }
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
        Some(StepKind::Routine { routine: Routine::Rolling(rolling), template })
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
        let is_ipv4 = |node: &NodeSpec| node.address().ip().is_some_and(|ip| ip.is_ipv4());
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

    /// Returns a selector as a routine stores it, and reports one that can never match. `None` if
    /// the word is not meant as a selector.
    pub(super) fn selector(&mut self, word: &Spanned<String>, naming: Naming) -> Option<String> {
        let text = word.get_ref().trim();
        if naming == Naming::Fixed || self.names().iter().any(|name| name == text) {
            return None;
        }
        let is_only_master = self.is_standalone && ["master", "the master"].contains(&text);
        let parsed = match self.nodes.first() {
            Some(first) if is_only_master => Some(Selector::MasterOf(first.name.clone())),
            _ => Selector::parse(text),
        };
        let Some(selector) = parsed else {
            let is_meant = ["any", "all", "the", "random", "master", "replica"]
                .iter()
                .any(|start| text.starts_with(start));
            if !is_meant || text == "all" {
                return None;
            }
            let help = tr!(
                "write for example `master of n1`, `replica of n1`, `any master`, `any 2 nodes`, \
                 `any zone` or `all replicas`",
                "可以写成 `master of n1`、`replica of n1`、`any master`、`any 2 nodes`、\
                 `any zone` 或 `all replicas` 等"
            );
            self.report(
                word.span(),
                tr!("`{text}` does not say which nodes", "`{text}` 没有说明是哪些节点"),
                help,
            );
            return Some(text.into());
        };
        match &selector {
            Selector::MasterOf(node) | Selector::ReplicaOf(node) | Selector::ReplicasOf(node) => {
                self.node_index(&Spanned::new(word.span(), node.clone()));
            }
            Selector::All(group) => self.check_supply(word, *group, 1),
            Selector::Any(count, group) => self.check_supply(word, *group, *count),
        }
        Some(selector.to_string())
    }

    pub(super) fn count_places(&self, group: Group) -> usize {
        BTreeSet::from_iter(self.nodes.iter().filter_map(|node| group.name_in(&node.place))).len()
    }

    fn check_supply(&mut self, word: &Spanned<String>, group: Group, wanted: usize) {
        let sentinels = self.nodes.iter().filter(|node| node.sentinel.is_some()).count();
        // Steps can change the roles of servers.
        let most = match group {
            Group::Node => self.nodes.len(),
            Group::Master | Group::Replica => self.nodes.len() - sentinels,
            Group::Sentinel => sentinels,
            Group::Host | Group::Rack | Group::Zone => self.count_places(group),
        };
        if most >= wanted || self.gaps.may_lack_names {
            return;
        }
        let text = word.get_ref();
        let what = group.word();
        let message = tr!(
            "`{text}` matches nothing: it needs {wanted}, and the deployment has {most}",
            "`{text}` 无法匹配：需要 {wanted} 个，而部署中只有 {most} 个"
        );
        let mut help = String::new();
        if group.is_place() {
            help = tr!(
                "name them in the deployment, such as `{what}s = [\"a\", \"b\", \"c\"]`",
                "请在部署中列出它们，例如 `{what}s = [\"a\", \"b\", \"c\"]`"
            );
        }
        self.report(word.span(), message, help);
    }

    /// Returns when the steps are over if each routine has this length. `None` without steps.
    pub(super) fn end_of_steps(&self, extreme: Extreme) -> Option<Dur> {
        let mut last = None;
        for step in &self.timeline.steps {
            let length = match &step.kind {
                StepKind::Routine { routine, template } => routine.length(template, extreme),
                StepKind::Action(_) | StepKind::Trigger(_) => Dur::ZERO,
            };
            last = last.max(Some(step.at + length));
        }
        last
    }
}

pub(super) fn is_selector(word: &str) -> bool {
    word.split(SEPARATOR).any(|part| Selector::parse(part).is_some())
}

fn has_selector(action: &Action) -> bool {
    match action {
        Action::Cut { from, to, .. }
        | Action::Slow { from, to, .. }
        | Action::Heal { from, to } => from.iter().chain(to).any(|word| is_selector(word)),
        _ => action.node().is_some_and(is_selector),
    }
}
