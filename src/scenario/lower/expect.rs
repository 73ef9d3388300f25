//! Converts a scenario's `expect` tables to expectations.

use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, NODE_EXAMPLE, groups::NODE_OR_CLIENT};
use crate::schema::{self, LinkWord, Number, SlotsWord, StateWord};
use engine::base::{Dur, localized, tr};
use engine::check::expect::{REFUSALS, ReplyWanted, SlotsWanted, WritesWanted};
use engine::check::happening::{HAPPENINGS, happening};
use engine::check::ledger::has_name_or_group;
use engine::check::{Cause, Count, Expect, Expectation, Pattern, Role};
use engine::params::{choices, unknown};
use engine::world::plan::ClientPlan;
use engine::world::probe::health::Overall;
use slot::{SLOTS, SlotSet};

impl Lower {
    pub(super) fn expect(
        &mut self,
        wanted: &schema::Expect,
        place: Range<usize>,
        at: Dur,
        line: u32,
    ) {
        self.check_applicable(wanted);
        for expect in self.conditions(wanted, place) {
            self.timeline.expectations.push(Expectation { at, line, expect });
        }
    }

    /// Converts the expectations of an answer in a lesson. A wrong answer may claim that an event
    /// happens which cannot.
    pub(super) fn conditions_of_choice(&mut self, wanted: &Spanned<schema::Expect>) -> Vec<Expect> {
        let mut checked = wanted.get_ref().clone();
        checked.happened.take_if(|event| event.get_ref().times.is_none());
        self.check_applicable(&checked);
        self.conditions(wanted.get_ref(), wanted.span())
    }

    pub(super) fn conditions(
        &mut self,
        wanted: &schema::Expect,
        place: Range<usize>,
    ) -> Vec<Expect> {
        let problems_before = self.problems.len();
        let mut found = Vec::new();
        self.add_node_states(wanted, &mut found);
        self.add_topology_changes(wanted, &mut found);
        self.add_data_and_health(wanted, &mut found);
        self.add_replies_and_events(wanted, &mut found);
        found.extend(wanted.agreement.as_ref().map(|value| self.agreement(value)));
        if found.is_empty() && self.problems.len() == problems_before {
            let help = tr!(
                "add an expectation, such as `expect.cluster-state = {{ all = \"ok\" }}`",
                "请写出一项预期，例如 `expect.cluster-state = {{ all = \"ok\" }}`"
            );
            self.report_missing(place, tr!("`expect` is empty", "`expect` 是空的"), help);
        }
        found
    }

    fn add_node_states(&mut self, wanted: &schema::Expect, found: &mut Vec<Expect>) {
        for (who, state) in &wanted.cluster_state {
            let ok = *state.get_ref() == StateWord::Ok;
            found.push(Expect::ClusterState { node: self.node_or_all(who), ok });
        }
        for (node, role) in &wanted.role {
            let node = self.node(node);
            found.extend(self.role(role).map(|role| Expect::Role { node, role }));
        }
        for (node, want) in &wanted.slots {
            let node = self.node(node);
            found.extend(self.slots(want).map(|want| Expect::Slots { node, want }));
        }
        for (who, epoch) in &wanted.epoch {
            let Number(want) = *epoch.get_ref();
            found.push(Expect::Epoch { node: self.node_or_all(who), want });
        }
    }

    fn add_topology_changes(&mut self, wanted: &schema::Expect, found: &mut Vec<Expect>) {
        found.extend(wanted.failover.as_ref().and_then(|table| self.failover(table)));
        if let Some(of) = &wanted.no_failover {
            let of = if of.get_ref() == "any" { None } else { Some(self.node(of)) };
            found.push(Expect::NoFailover { of });
        }
        found.extend(wanted.refused.as_ref().and_then(|table| self.refused(table)));
        found.extend(wanted.migrated.as_ref().and_then(|table| self.migrated(table)));
        for (table, knows) in [(&wanted.known, true), (&wanted.forgotten, false)] {
            for (who, names) in table {
                let who = self.node_or_all(who);
                for name in &names.get_ref().0 {
                    found.push(Expect::Knows { who: who.clone(), node: self.node(name), knows });
                }
            }
        }
    }

    fn add_data_and_health(&mut self, wanted: &schema::Expect, found: &mut Vec<Expect>) {
        found.extend(wanted.writes.as_ref().and_then(|table| self.writes(table)));
        for (node, link) in &wanted.link {
            found.push(Expect::Link { node: self.node(node), up: *link.get_ref() == LinkWord::Up });
        }
        found.extend(wanted.key.as_ref().map(|table| self.key_value(table)));
        for (who, word) in &wanted.health {
            let node = self.node_or_all(who);
            found.extend(self.health(word).map(|overall| Expect::Health { node, overall }));
        }
    }

    fn add_replies_and_events(&mut self, wanted: &schema::Expect, found: &mut Vec<Expect>) {
        found.extend(wanted.redis_cli.as_ref().map(|table| self.redis_cli_result(table)));
        found.extend(wanted.reply.as_ref().and_then(|table| self.reply(table)));
        found.extend(wanted.happened.as_ref().and_then(|table| self.happened(table)));
        found.extend(wanted.order.as_ref().and_then(|list| self.order(list)));
    }

    fn agreement(&mut self, value: &Spanned<bool>) -> Expect {
        if !value.get_ref() {
            let message = tr!("`agreement` can only be `true`", "`agreement` 只能是 `true`");
            self.report(value.span(), message, tr!("remove the key", "请删除这个键"));
        }
        Expect::Agreement
    }

    fn node_or_all(&mut self, who: &Spanned<String>) -> Option<String> {
        if who.get_ref() == "all" { None } else { Some(self.node(who)) }
    }

    pub(super) fn required_node(
        &mut self,
        node: &Option<Spanned<String>>,
        place: Range<usize>,
    ) -> Option<String> {
        let node = self.require(node, place, NODE_EXAMPLE)?;
        Some(self.node(node))
    }

    fn health(&mut self, word: &Spanned<String>) -> Option<Overall> {
        self.look_up(
            word,
            localized("health", "健康状态"),
            Overall::ALL.map(|health| (health.name(), health)),
        )
    }

    fn role(&mut self, text: &Spanned<String>) -> Option<Role> {
        match text.get_ref().as_str() {
            "master" => Some(Role::Master),
            "replica" => Some(Role::Replica),
            "down" => Some(Role::Down),
            other if let Some(master) = other.strip_prefix("replica of ") => {
                let master = Spanned::new(text.span(), master.trim().to_string());
                Some(Role::ReplicaOf(self.node(&master)))
            }
            other => {
                let message = tr!("`{other}` is not a role", "`{other}` 不是有效的角色");
                let help = choices(&["master", "replica", "replica of n1", "down"]);
                self.reject(text.span(), message, help)
            }
        }
    }

    fn slots(&mut self, want: &Spanned<SlotsWord>) -> Option<SlotsWanted> {
        match want.get_ref() {
            SlotsWord::Number(n) => Some(SlotsWanted::Count(*n)),
            SlotsWord::Text(text) if let Some(set) = slot_set(text) => {
                Some(SlotsWanted::These(Box::new(set)))
            }
            SlotsWord::Text(text) => {
                let message = tr!("`{text}` is not a list of slots", "`{text}` 不是有效的槽列表");
                let help = tr!(
                    "write slots from 0 to 16383, such as \"0-5460 5462\"",
                    "槽的范围是 0 到 16383，写法如 \"0-5460 5462\""
                );
                self.reject(want.span(), message, help)
            }
        }
    }

    fn failover(&mut self, spanned: &Spanned<schema::Failover>) -> Option<Expect> {
        let table = spanned.get_ref();
        let by: Vec<String> = table.by.iter().flat_map(|w| &w.0).map(|n| self.node(n)).collect();
        let of = self.require(&table.of, spanned.span(), "of = \"n1\"")?;
        Some(Expect::Failover { of: self.node(of), by, within: table.within.map(|t| t.0) })
    }

    fn refused(&mut self, spanned: &Spanned<schema::Refused>) -> Option<Expect> {
        let table = spanned.get_ref();
        let node = self.required_node(&table.node, spanned.span());
        let why = self.require(&table.why, spanned.span(), "why = \"data-age\"")?;
        let found = self.look_up(why, localized("reason", "原因"), REFUSALS)?;
        Some(Expect::Refused { node: node?, why: found })
    }

    fn migrated(&mut self, spanned: &Spanned<schema::Migrated>) -> Option<Expect> {
        let table = spanned.get_ref();
        let to = table.to.as_ref().map(|to| self.node(to));
        let node = self.required_node(&table.node, spanned.span());
        node.map(|node| Expect::Migrated { node, to })
    }

    fn key_value(&mut self, spanned: &Spanned<schema::Key>) -> Expect {
        let table = spanned.get_ref();
        let node = self.required_node(&table.node, spanned.span());
        self.require(&table.name, spanned.span(), "name = \"user:1\"");
        let node = node.unwrap_or_default();
        let key = table.name.clone().unwrap_or_default();
        Expect::Key { node, key, value: table.value.clone() }
    }

    fn redis_cli_result(&mut self, spanned: &Spanned<schema::CliWanted>) -> Expect {
        let table = spanned.get_ref();
        let exit = self.number(&table.exit, 0..=255, "exit");
        if table.exit.is_none() && table.prints.is_none() {
            self.report_missing(
                spanned.span(),
                tr!(
                    "`expect.redis-cli` needs `exit` or `prints`",
                    "`expect.redis-cli` 需要 `exit` 或 `prints`"
                ),
                tr!("add one, for example `exit = 0`", "请补上一个，例如 `exit = 0`"),
            );
        }
        Expect::RedisCli { exit: exit.map(|n| n as u8), prints: table.prints.clone() }
    }

    fn happened(&mut self, spanned: &Spanned<schema::Happened>) -> Option<Expect> {
        let table = spanned.get_ref();
        let what = self.pattern(&table.what, &table.on, &table.about, spanned.span());
        let times = table.times.map_or(Count::AtLeast(1), |n| n.0);
        let since = table.since.map(|s| s.0);
        what.map(|what| Expect::Happened { what, times, since })
    }

    /// Returns the client or the group of clients with this name. No name means all clients.
    pub(super) fn clients_called(&self, name: &Option<Spanned<String>>) -> Vec<&ClientPlan> {
        let mut clients: Vec<&ClientPlan> = self.clients.iter().collect();
        if let Some(name) = name {
            clients.retain(|client| has_name_or_group(&client.name, name.get_ref()));
        }
        clients
    }

    fn writes(&mut self, spanned: &Spanned<schema::Writes>) -> Option<Expect> {
        let table = spanned.get_ref();
        if let Some(name) = &table.client
            && self.clients_called(&table.client).is_empty()
        {
            let known: Vec<String> = self.clients.iter().map(|c| c.name.clone()).collect();
            self.report_unknown_name(name, localized("client", "客户端"), &known);
        }
        let counts = [
            table.acked,
            table.kept,
            table.lost,
            table.refused,
            table.unknown,
            table.unserved,
            table.stale_reads,
        ];
        let mut lost_by = Vec::new();
        for (name, count) in &table.lost_by {
            let cause = self.look_up(
                name,
                localized("cause of lost writes", "写入丢失原因"),
                Cause::ALL.map(|cause| (cause.name(), cause)),
            );
            lost_by.extend(cause.map(|cause| (cause, count.get_ref().0)));
        }
        let client = table.client.as_ref().map(|c| c.get_ref().clone());
        let want = WritesWanted {
            client,
            counts: counts.map(|given| given.map(|Number(count)| count)),
            lost_by,
        };
        if counts.iter().all(Option::is_none) && table.lost_by.is_empty() {
            self.report_missing(
                spanned.span(),
                tr!("`expect.writes` has no count to check", "`expect.writes` 没有要检查的数量"),
                tr!("add one, for example `lost = 0`", "请补上一个，例如 `lost = 0`"),
            );
            return None;
        }
        Some(Expect::Writes(want))
    }

    fn reply(&mut self, spanned: &Spanned<schema::Reply>) -> Option<Expect> {
        let table = spanned.get_ref();
        let node = self.required_node(&table.node, spanned.span());
        let want = match (&table.is, &table.starts, &table.contains) {
            (Some(text), None, None) => ReplyWanted::Is(text.clone()),
            (None, Some(text), None) => ReplyWanted::StartsWith(text.clone()),
            (None, None, Some(text)) => ReplyWanted::Contains(text.clone()),
            _ => {
                let message = tr!(
                    "`expect.reply` needs exactly one of `is`, `starts` and `contains`",
                    "`expect.reply` 必须有且只有 `is`、`starts`、`contains` 中的一个"
                );
                let help = tr!("for example `is = \"OK\"`", "例如 `is = \"OK\"`");
                self.report_missing(spanned.span(), message, help);
                return None;
            }
        };
        Some(Expect::Reply { node: node?, want })
    }

    fn order(&mut self, list: &Spanned<Vec<Spanned<schema::What>>>) -> Option<Expect> {
        let items = list.get_ref().iter();
        let patterns =
            items.filter_map(|item| self.event_pattern(item.get_ref(), item.span())).collect();
        if list.get_ref().len() < 2 {
            self.report_missing(
                list.span(),
                tr!("`order` needs at least two events", "`order` 至少需要两个事件"),
                None,
            );
            return None;
        }
        Some(Expect::Order(patterns))
    }

    pub(super) fn pattern(
        &mut self,
        what: &Option<Spanned<String>>,
        on: &Option<Spanned<String>>,
        about: &Option<Spanned<String>>,
        place: Range<usize>,
    ) -> Option<Pattern> {
        let on = on.as_ref().map(|n| self.node_or_client(n));
        let about = about.as_ref().map(|n| self.node_or_client(n));
        let what = self.require(what, place, "what = \"promoted\"")?;
        let known = happening(what.get_ref());
        if known.is_none() {
            let names: Vec<&str> = HAPPENINGS.iter().map(|h| h.name).collect();
            self.report(
                what.span(),
                unknown(localized("event", "事件"), what.get_ref(), &names),
                None,
            );
        }
        Some(Pattern::new(known?, on, about))
    }

    pub(super) fn node_or_client(&mut self, name: &Spanned<String>) -> String {
        let known = self.names();
        if !known.contains(name.get_ref()) {
            self.report_unknown_name(name, NODE_OR_CLIENT, &known);
        }
        name.get_ref().clone()
    }
}

/// Parses slots such as `0-5460 5462`, separated by spaces or commas. An empty string means no
/// slots.
pub(super) fn slot_set(text: &str) -> Option<SlotSet> {
    let mut set = SlotSet::EMPTY;
    for part in text.split([' ', ',']).filter(|p| !p.is_empty()) {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let first: u16 = first.parse().ok()?;
        let last: u16 = last.parse().ok()?;
        if first > last || last >= SLOTS {
            return None;
        }
        set.insert_range(first..=last);
    }
    Some(set)
}
