//! The replies to the control commands `nodes` and `events`.

use super::{Server, text};
use crate::base::{Dur, Id as _};
use crate::report::{Column, Report, Screen, Table};
use crate::resp::Value;
use crate::trace::{Event, HostId, text::headline};
use crate::world::plan::NodeSpec;

impl Server {
    /// Returns a line for each node, for people. Programs read the fields from plain `nodes`.
    pub(super) fn node_table(&self) -> Value {
        let mut table = Table::new([""; 4].map(Column::left));
        for row in self.node_rows() {
            table.row(row);
        }
        let mut report = Report::default();
        report.table(table);
        let lines = report.render(Screen { width: 1000, ..Screen::PLAIN });
        Value::bulks(lines.lines().map(str::trim_start))
    }

    /// Returns the name, address, role and state of each node.
    pub(super) fn node_rows(&self) -> Vec<[String; 4]> {
        let row = |(i, node): (usize, &NodeSpec)| {
            let host = HostId::new(i);
            let role = match (self.world.server(host), self.world.sentinel(host)) {
                (Some(server), _) if server.repl.is_replica() => "replica",
                (Some(_), _) => "master",
                (_, Some(_)) => "sentinel",
                _ => "",
            };
            [&*node.name, &node.addr().to_string(), role, self.world.process(host).word()]
                .map(String::from)
        };
        let nodes = self.world.plan.nodes.iter().enumerate();
        nodes.filter(|(_, node)| !node.name.is_empty()).map(row).collect()
    }

    pub(super) fn last_events(&self, count: usize) -> Value {
        let all = &self.world.trace.events;
        let last = &all[all.len().saturating_sub(count)..];
        let line = |event: &Event| {
            let at = format_seconds(event.at.since(self.formed_at));
            let host = self.world.names.host_name(event.host);
            text(&format!("{at} {host} {}", headline(&event.fact, &self.world.names)))
        };
        Value::Array(last.iter().map(line).collect())
    }
}

pub(super) fn format_seconds(time: Dur) -> String {
    format!("{}.{:06}", time.0 / 1_000_000, time.0 % 1_000_000)
}
