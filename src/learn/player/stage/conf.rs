//! The files in which a cluster node or a sentinel keeps what it knows.

use super::{FigureRow, Scene, Span};
use crate::player::ink::Ink;
use engine::base::{Address, Id, tr};
use engine::params::sentinel::{RUN_ID_LEN, SentinelConf};
use engine::redis::Addr;
use engine::trace::HostId;

/// The lines that are shown of each file, and the digits of each ID.
const MAX_LINES: usize = 7;
const ID_DIGITS: usize = 4;

impl Scene<'_> {
    /// Returns `None` for a server outside a cluster.
    pub(super) fn conf_rows(&self, node: usize) -> Option<Vec<FigureRow>> {
        let saved = self.world.hosts[HostId::new(node)].disk.sentinel_conf.as_ref();
        match saved.or(self.world.plan.nodes[node].sentinel.as_ref()) {
            Some(conf) => Some(self.sentinel_file_rows(node, conf)),
            None => self.cluster_file_rows(HostId::new(node)),
        }
    }

    fn cluster_file_rows(&self, host: HostId) -> Option<Vec<FigureRow>> {
        let conf = self.world.saved_config(host);
        if !conf.cluster_enabled {
            return None;
        }
        let file = &conf.cluster_config_file;
        let settings = vec![
            plain_line("cluster-enabled yes"),
            plain_line(&format!("cluster-config-file {file}")),
        ];
        let mut rows = file_rows("redis.conf", settings);
        // A node writes this file when it first starts.
        if let Some(nodes_conf) = &self.world.hosts[host].disk.nodes_conf {
            let text = nodes_conf.image().text(&self.world.names);
            rows.extend(file_rows(file, text.lines().map(plain_line).collect()));
        }
        Some(rows)
    }

    /// Returns the lines about masters and other sentinels.
    fn sentinel_file_rows(&self, node: usize, conf: &SentinelConf) -> Vec<FigureRow> {
        let mut lines = Vec::new();
        for master in &conf.masters {
            let name = &master.name;
            let address = format!("{} {}", master.host, master.port);
            let monitor =
                ["sentinel", "monitor", name, &address, &master.quorum.to_string()].join(" ");
            lines.push(vec![Span::new(monitor, Ink::Text)]);
            for (host, port, id) in &master.sentinels {
                let mut line =
                    plain_line(&format!("sentinel known-sentinel {name} {host} {port} {id}"));
                let peer = self.world.host_at(Addr { ip: Address::parse(host), port: *port });
                line.extend(peer.map(|peer| self.peer_note(peer.index(), node)));
                lines.push(line);
            }
        }
        let sentinel = self.name(node);
        file_rows(&tr!("{sentinel}'s file", "{sentinel} 的配置"), lines)
    }

    /// Says who a peer in the file of `owner` really is.
    fn peer_note(&self, peer: usize, owner: usize) -> Span {
        let sentinel = self.name(peer);
        if peer == owner {
            Span::new(tr!(" ← {sentinel} itself", " ← {sentinel} 自己"), Ink::Bad)
        } else {
            Span::new(format!(" ← {sentinel}"), Ink::Faint)
        }
    }
}

/// Returns a row for each line, with the name of the file before the first.
fn file_rows(name: &str, lines: Vec<Vec<Span>>) -> Vec<FigureRow> {
    let mut rows = Vec::new();
    for text in lines.into_iter().take(MAX_LINES) {
        let label = if rows.is_empty() { name.into() } else { String::new() };
        rows.push(FigureRow { label, gauge: None, text });
    }
    rows
}

fn plain_line(line: &str) -> Vec<Span> {
    vec![Span::new(with_short_ids(line), Ink::Text)]
}

fn with_short_ids(line: &str) -> String {
    let short = |word: &str| match word.get(..ID_DIGITS) {
        Some(digits) if word.len() == RUN_ID_LEN => format!("{digits}…"),
        _ => word.to_string(),
    };
    line.split(' ').map(short).collect::<Vec<_>>().join(" ")
}
