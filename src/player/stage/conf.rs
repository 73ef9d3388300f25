//! The files in which a cluster node or a sentinel keeps what it knows.

use super::{FigureRow, Scene, Span};
use crate::base::{Address, Id, tr};
use crate::params::sentinel::{RUN_ID_LEN, SentinelConf};
use crate::player::panels::Ink;
use crate::redis::Addr;
use crate::trace::HostId;

/// The lines that are shown of each file, and the digits of each ID.
const MAX_LINES: usize = 7;
const ID_DIGITS: usize = 4;

impl Scene<'_> {
    pub(super) fn conf_rows(&self, node: usize) -> Option<Vec<FigureRow>> {
        let host = HostId::new(node);
        let disk = &self.world.hosts[host].disk;
        if let Some(conf) =
            disk.sentinel_conf.as_ref().or(self.world.plan.nodes[node].sentinel.as_ref())
        {
            let sentinel = self.name(node);
            let name = tr!(self.lang, "{sentinel}'s file", "{sentinel} 的配置");
            return Some(file_rows(&name, self.sentinel_lines(node, conf)));
        }
        let conf = self.world.saved_config(host);
        if !conf.cluster_enabled {
            return None;
        }
        // A node writes this file when it first starts.
        let nodes_conf = disk.nodes_conf.as_ref().map(|file| file.image().text(&self.world.names));
        let nodes_conf = nodes_conf.unwrap_or_default();
        let settings = [
            "cluster-enabled yes".to_string(),
            format!("cluster-config-file {}", conf.cluster_config_file),
        ];
        let plain = |line: &str| vec![Span::new(with_short_ids(line), Ink::Text)];
        let mut rows = file_rows("redis.conf", settings.iter().map(|line| plain(line)).collect());
        rows.extend(file_rows(&conf.cluster_config_file, nodes_conf.lines().map(plain).collect()));
        Some(rows)
    }

    /// Returns the lines about masters and other sentinels, and says who each sentinel really is.
    fn sentinel_lines(&self, node: usize, conf: &SentinelConf) -> Vec<Vec<Span>> {
        let mut lines = Vec::new();
        for master in &conf.masters {
            let name = &master.name;
            let address = format!("{} {}", master.host, master.port);
            let monitor =
                ["sentinel", "monitor", name, &address, &master.quorum.to_string()].join(" ");
            lines.push(vec![Span::new(monitor, Ink::Text)]);
            for (host, port, id) in &master.sentinels {
                let text =
                    with_short_ids(&format!("sentinel known-sentinel {name} {host} {port} {id}"));
                let mut line = vec![Span::new(text, Ink::Text)];
                match self.world.host_at(Addr { ip: Address::parse(host), port: *port }) {
                    Some(known) if known.index() == node => {
                        let sentinel = self.name(node);
                        let itself = tr!(self.lang, " ← {sentinel} itself", " ← {sentinel} 自己");
                        line.push(Span::new(itself, Ink::Bad));
                    }
                    Some(known) => {
                        line.push(Span::new(
                            format!(" ← {}", self.name(known.index())),
                            Ink::Faint,
                        ));
                    }
                    None => {}
                }
                lines.push(line);
            }
        }
        lines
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

fn with_short_ids(line: &str) -> String {
    let short = |word: &str| match word.get(..ID_DIGITS) {
        Some(digits) if word.len() == RUN_ID_LEN => format!("{digits}…"),
        _ => word.to_string(),
    };
    line.split(' ').map(short).collect::<Vec<_>>().join(" ")
}
