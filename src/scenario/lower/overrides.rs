//! Converts `[[node]]` tables, which change individual nodes or add extra ones.

use std::sync::Arc;

use serde_spanned::Spanned;

use super::conf::NodeConfig;
use super::deploy::{DEFAULT_PORT, NODES};
use super::errors::too_many;
use super::groups::{NODE, unknown_name};
use super::layout::role_key;
use super::{Lower, MAX_NODES};
use crate::schema;
use engine::base::{Address, tr};
use engine::params::Config;
use engine::redis::access::Access;
use engine::world::plan::{NodeSpec, Place};

const MAX_DRIFT_PPM: i64 = 100_000;

impl Lower {
    pub(super) fn apply_overrides(&mut self, overrides: &[Spanned<schema::Node>]) {
        for table in overrides {
            let node = table.get_ref();
            let Some(name) = self.require(&node.name, table.span(), "name = \"n1\"") else {
                continue;
            };
            match self.position_of(name.get_ref()) {
                Some(_) if node.extra => self.report_taken_extra_name(name),
                Some(index) => self.change_node(index, node),
                None if node.extra => {
                    let index = self.extra_node(name);
                    self.change_node(index, node);
                }
                None => self.report_unknown_table(name),
            }
        }
    }

    fn report_taken_extra_name(&mut self, name: &Spanned<String>) {
        let message = tr!("there already is a node `{}`", "已经有名为 `{}` 的节点", name.get_ref());
        self.report(
            name.span(),
            message,
            tr!(
                "give the extra node a new name, or remove `extra`",
                "请给额外的节点另起名字，或删除 `extra`"
            ),
        );
    }

    fn report_unknown_table(&mut self, name: &Spanned<String>) {
        if self.gaps.may_lack_names {
            return;
        }
        let error = unknown_name(name.get_ref(), NODE, &self.node_names());
        let suggestion = error.help().map(ToString::to_string).unwrap_or_default();
        let suggestion = suggestion.trim_end_matches(['?', '？']);
        let help = tr!(
            "{suggestion}; or add a new node with `extra = true`",
            "{suggestion}；如果要新增节点，请加上 `extra = true`"
        );
        self.report(name.span(), error.statement().to_string(), help);
    }

    /// Reports an error if the scenario has two tables for the same node.
    pub(super) fn check_unique_table(&mut self, name: &Spanned<String>, seen: &mut Vec<String>) {
        if seen.contains(name.get_ref()) {
            self.report(
                name.span(),
                tr!(
                    "there are two [[node]] tables for `{}`",
                    "`{}` 有两个 [[node]] 表",
                    name.get_ref()
                ),
                tr!("merge them", "请把它们合并"),
            );
        }
        seen.push(name.get_ref().clone());
    }

    /// Adds a node that is not initially part of the cluster. It gets the first node's
    /// configuration and the next free port, and stays down until a step starts it.
    pub(super) fn extra_node(&mut self, name: &Spanned<String>) -> usize {
        let own_name = self.new_name(name);
        if self.nodes.len() >= MAX_NODES {
            self.report(name.span(), too_many(NODES, MAX_NODES), None);
        }
        let mut conf = self.nodes.first().map_or_else(Config::default, |n| (*n.conf).clone());
        let last_port = self.nodes.iter().map(|n| n.conf.port).max();
        conf.port = last_port.map_or(DEFAULT_PORT, |port| port.wrapping_add(1));
        let ip = self.next_address();
        let access = self.nodes.first().map_or_else(Access::default, |n| n.access.clone());
        let rules = self.rules.clone();
        self.nodes.push(NodeSpec { ip, access, rules, ..NodeSpec::new(own_name, conf) });
        self.nodes.len() - 1
    }

    /// Returns the address that the nodes share, or else the one after their last.
    fn next_address(&self) -> Address {
        match self.nodes.as_slice() {
            [first, second, ..] if first.ip != second.ip => {
                let mut last = self.nodes.iter().map(|node| node.ip).max().unwrap_or(first.ip);
                if matches!(last, Address::V6(_)) {
                    last = self.nodes[self.nodes.len() - 1].ip;
                }
                last.after(1)
            }
            [first, ..] => first.ip,
            [] => Address::LOCALHOST,
        }
    }

    /// Returns the name of a new node or client. Reports an error if the name is not valid.
    pub(super) fn new_name(&mut self, name: &Spanned<String>) -> String {
        let text = name.get_ref();
        let plain = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
        if text.is_empty() || text.len() > 64 || text == "all" || !text.chars().all(plain) {
            let help = tr!(
                "use up to 64 letters, digits, `-` and `_`; `all` is reserved",
                "名字由字母、数字、`-` 和 `_` 组成，最长 64 个字符，且不能是 `all`"
            );
            self.report(
                name.span(),
                tr!("`{text}` is not a valid name", "`{text}` 不能用作名字"),
                help,
            );
        }
        text.clone()
    }

    pub(super) fn change_node(&mut self, index: usize, node: &schema::Node) {
        self.check_role_key(node);
        self.change_config(index, node);
        if let Some(ip) = node.ip.as_ref().and_then(|ip| self.ip(ip)) {
            self.nodes[index].ip = ip;
        }
        let inherited = self.nodes[index].rules.clone();
        self.nodes[index].rules = self.server_rules(&inherited, node.version.as_ref(), &node.rules);
        self.change_clock(index, node);
        change_place(&mut self.nodes[index].place, node);
    }

    /// Reports `slots` and `replica-of` outside a cluster.
    fn check_role_key(&mut self, node: &schema::Node) {
        if let Some((key, place)) = role_key(node)
            && self.is_standalone
        {
            let help = tr!(
                "in [replication], set a node's master with `config.replicaof`",
                "在 [replication] 中，请用 `config.replicaof` 设置节点的主节点"
            );
            self.report(place, tr!("`{key}` needs [cluster]", "`{key}` 只能用于 [cluster]"), help);
        }
    }

    fn change_config(&mut self, index: usize, node: &schema::Node) {
        for line in &node.conf_lines {
            self.apply_sentinel_line(index, line);
        }
        let NodeSpec { conf, access, .. } = &self.nodes[index];
        let mut config = NodeConfig { conf: Config::clone(conf), access: access.clone() };
        self.apply_settings(&mut config, &node.config);
        self.record_versioned_directives(
            &node.config,
            node.name.as_ref().map(|name| name.get_ref().as_str()),
        );
        let spec = &mut self.nodes[index];
        spec.conf = Arc::new(config.conf);
        spec.access = config.access;
    }

    fn change_clock(&mut self, index: usize, node: &schema::Node) {
        let Some(given) = &node.clock else { return };
        let drift = self.number(&given.drift_ppm, -MAX_DRIFT_PPM..=MAX_DRIFT_PPM, "drift-ppm");
        let clock = &mut self.nodes[index].clock;
        clock.offset_us = given.offset.map_or(0, |offset| offset.0);
        clock.drift_ppm = drift.unwrap_or(0) as i32;
    }
}

fn change_place(place: &mut Place, node: &schema::Node) {
    let Place { host, rack, zone } = place;
    for (current, given) in [(host, &node.host), (rack, &node.rack), (zone, &node.zone)] {
        if given.is_some() {
            current.clone_from(given);
        }
    }
}
