//! The replies to the control commands `nodes` and `events`.

use super::{Server, programs::is_spare, text};
use engine::base::{Dur, Id as _};
use engine::resp::Value;
use engine::trace::{HostId, text::headline};
use support::{Column, Report, Screen, Table};

/// Wide enough that no row of the table of nodes is wrapped.
const TABLE_WIDTH: usize = 1000;

impl Server {
    /// Returns a line for each node, for people. Programs read the fields from plain `nodes`.
    pub(super) fn node_table(&self) -> Value {
        let mut table = Table::new([""; 4].map(Column::left));
        for row in self.node_rows() {
            table.row(row);
        }
        let mut report = Report::default();
        report.table(table);
        let lines = report.render(Screen { width: TABLE_WIDTH, ..Screen::PLAIN });
        Value::bulks(lines.lines().map(str::trim_start))
    }

    /// Returns the name, address, role and state of each node.
    pub(super) fn node_rows(&self) -> Vec<[String; 4]> {
        let mut rows = Vec::new();
        for (i, node) in self.world.plan.nodes.iter().enumerate() {
            if is_spare(node) {
                continue;
            }
            let host = HostId::new(i);
            let role = self.role_name(host).unwrap_or_default();
            let state = self.world.process(host).word();
            rows.push([node.name.clone(), node.addr().to_string(), role.into(), state.into()]);
        }
        rows
    }

    /// Returns `None` for a node that is not running.
    fn role_name(&self, host: HostId) -> Option<&'static str> {
        match self.world.server(host) {
            Some(server) if server.repl.is_replica() => Some("replica"),
            Some(_) => Some("master"),
            None => self.world.sentinel(host).map(|_| "sentinel"),
        }
    }

    pub(super) fn last_events(&self, count: usize) -> Value {
        let events = &self.world.trace.events;
        let mut lines = Vec::new();
        for event in &events[events.len().saturating_sub(count)..] {
            let at = format_seconds(event.at.since(self.formed_at));
            let host = self.world.names.host_name(event.host);
            lines.push(text(&format!("{at} {host} {}", headline(&event.fact, &self.world.names))));
        }
        Value::Array(lines)
    }
}

pub(super) fn format_seconds(time: Dur) -> String {
    format!("{}.{:06}", time.0 / 1_000_000, time.0 % 1_000_000)
}
