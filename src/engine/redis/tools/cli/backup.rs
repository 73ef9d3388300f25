//! `backup`: saves an RDB dump from each master, and the cluster layout as JSON.

use std::sync::Arc;

use super::node::{Node, format_slot_ranges};
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::redis::{Cx, DiskWrite, Effect, File};

/// Fetches each master's data with SYNC, as a replica would. Masters are dumped one at a time, so
/// the files are not a consistent snapshot.
///
/// redis: redis-cli.c clusterManagerCommandBackup, getRDB, sendSync @7.0.15
#[derive(Clone, Debug)]
pub(super) struct Backup {
    dir: String,
    /// Index in [`Tool::cluster_nodes`] of the master that is sending its data.
    current_master: Option<usize>,
    /// Number of errors found by the cluster check.
    errors: usize,
    /// The JSON for each node processed so far.
    nodes: Vec<String>,
    is_receiving: bool,
}

impl Backup {
    pub fn new(dir: String) -> Backup {
        Backup { dir, current_master: None, errors: 0, nodes: Vec::new(), is_receiving: false }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if let Some(i) = self.current_master {
            return self.receive_dump(tool, cx, i, event);
        }
        self.errors = if tool.has_failed_check { tool.errors.len() } else { 0 };
        self.request_next_dump(tool, cx, 0)
    }

    /// Appends the JSON for each node up to the next master, then requests that master's dump.
    fn request_next_dump(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, from: usize) -> Flow {
        for i in from..tool.cluster_nodes.len() {
            let node = tool.cluster_nodes[i];
            self.nodes.push(node_json(&tool.nodes[node], self.errors));
            if tool.nodes[node].replicate.is_none() {
                say!(tool, cx, ">>> Node {} -> Saving RDB...", tool.addr(node));
                self.current_master = Some(i);
                self.is_receiving = false;
                return Flow::ask(node, "SYNC");
            }
        }
        self.finish(tool, cx)
    }

    fn receive_dump(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize, event: Event) -> Flow {
        let node = tool.cluster_nodes[i];
        let part = match event {
            Event::Bulk(part) => part,
            Event::Reply(value) => {
                say!(tool, cx, "SYNC with master failed: -{}", value.as_str().unwrap_or_default());
                return Flow::Exit(1);
            }
            _ => {
                let error = if self.is_receiving {
                    "I/O Error reading RDB payload from socket"
                } else {
                    "Error reading bulk length while SYNCing"
                };
                tool.println(cx, error);
                return Flow::Exit(1);
            }
        };
        let Node { addr, id, .. } = &tool.nodes[node];
        let name = format!("redis-node-{}-{}-{id}.rdb", addr.ip, addr.port);
        let name = in_dir(&self.dir, &name);
        if !self.is_receiving {
            self.is_receiving = true;
            say!(
                tool,
                cx,
                "SYNC sent to master, writing {} bytes to '{name}'",
                part.total.unwrap_or(0)
            );
        }
        let Some(file) = &part.file else { return Flow::Listen(node) };
        tool.println(cx, "Transfer finished with success.");
        tool.disconnect(cx, node);
        cx.persist(DiskWrite::File(name, File::Rdb(file.clone())));
        cx.out.push(Effect::FsyncNow);
        self.request_next_dump(tool, cx, i + 1)
    }

    fn finish(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let text = format!("[\n{}\n]", self.nodes.join(",\n"));
        let path = in_dir(&self.dir, "nodes.json");
        say!(tool, cx, "Saving cluster configuration to: {path}");
        cx.persist(DiskWrite::File(path, File::Text(Arc::from(text))));
        if self.errors > 0 {
            let advice = "please be aware of it if you're going to restore this backup";
            say!(tool, cx, "*** Cluster seems to have some problems, {advice}.");
        }
        say!(tool, cx, "[OK] Backup created into: {}", self.dir);
        Flow::Done
    }
}

fn in_dir(dir: &str, name: &str) -> String {
    let slash = if dir.ends_with('/') { "" } else { "/" };
    format!("{dir}{slash}{name}")
}

/// redis: redis-cli.c clusterManagerNodeGetJSON @7.0.15
fn node_json(node: &Node, errors: usize) -> String {
    let replicate = node.replicate.as_ref().map_or("null".to_string(), |id| format!("\"{id}\""));
    let slots = format_slot_ranges(&node.slots).replace('-', ",");
    let mut fields = vec![
        format!(r#""name": "{}""#, node.id),
        format!(r#""host": "{}""#, node.addr.ip),
        format!(r#""port": {}"#, node.addr.port),
        format!(r#""replicate": {replicate}"#),
        format!(r#""slots": [{slots}]"#),
        format!(r#""slots_count": {}"#, node.slots_count),
        format!(r#""flags": "{}""#, node.flag_text()),
        format!(r#""current_epoch": {}"#, node.epoch),
    ];
    if errors > 0 {
        fields.push(format!(r#""cluster_errors": {errors}"#));
    }
    for (name, open) in [("migrating", &node.migrating), ("importing", &node.importing)] {
        if !open.is_empty() {
            let pairs: Vec<String> =
                open.iter().map(|(slot, id)| format!(r#""{slot}": "{id}""#)).collect();
            fields.push(format!(r#""{name}": {{{}}}"#, pairs.join(",")));
        }
    }
    format!("  {{\n    {}\n  }}", fields.join(",\n    "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis_output::parse_nodes;

    #[test]
    fn writes_the_same_json_as_redis_cli() {
        let a = "a".repeat(40);
        let b = "b".repeat(40);
        let line = format!(
            "{a} 10.0.0.1:7000@17000 myself,master - 0 0 3 connected 0-5460 5462 [5462->-{b}]\n"
        );
        let lines = parse_nodes(&line).expect("a line").nodes;
        let mut node = Node::new(Node::address_in(&lines[0]).expect("an address"));
        node.update_from(&lines[0]);
        let wanted = format!(
            "  {{\n    \"name\": \"{a}\",\n    \"host\": \"10.0.0.1\",\n    \"port\": 7000,\n    \
             \"replicate\": null,\n    \"slots\": [[0,5460],[5462]],\n    \"slots_count\": \
             5462,\n    \"flags\": \"master\",\n    \"current_epoch\": 3,\n    \
             \"cluster_errors\": 1,\n    \"migrating\": {{\"5462\": \"{b}\"}}\n  }}"
        );
        assert_eq!(node_json(&node, 1), wanted);
        assert_eq!(in_dir("/backup", "x"), in_dir("/backup/", "x"));
    }
}
