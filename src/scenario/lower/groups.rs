//! Resolves the names of nodes and clients, and groups of them such as `n1..n3` or `zone:a`.

use std::collections::BTreeSet;
use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, NODE_EXAMPLE, selectors::is_selector};
use crate::schema::Words;
use engine::base::{Error, Localized, localized, tr};
use engine::params::{nearest, unknown};
use engine::world::routine::Group;

pub(super) const NODE: Localized = localized("node", "节点");
pub(super) const NODE_OR_CLIENT: Localized = localized("node or client", "节点或客户端");

/// The hosts that a group may contain.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Among {
    Nodes,
    NodesAndClients,
}

/// How an action may name its nodes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Naming {
    /// The nodes must be known before the run.
    Fixed,
    /// Selectors such as `any master` may choose them during the run.
    WithSelectors,
}

impl Lower {
    /// Reports an unknown name, unless its definition may have been skipped.
    pub(super) fn report_unknown_name(
        &mut self,
        name: &Spanned<String>,
        what: Localized,
        known: &[String],
    ) {
        if !self.gaps.may_lack_names {
            self.report(name.span(), unknown_name(name.get_ref(), what, known), None);
        }
    }

    pub(super) fn node_names(&self) -> Vec<String> {
        self.nodes.iter().map(|n| n.name.clone()).collect()
    }

    /// Returns the names of all nodes and clients.
    pub(super) fn names(&self) -> Vec<String> {
        let clients = self.clients.iter().map(|c| &c.name);
        self.nodes.iter().map(|n| &n.name).chain(clients).cloned().collect()
    }

    pub(super) fn position_of(&self, name: &str) -> Option<usize> {
        self.nodes.iter().position(|node| node.name == name)
    }

    /// Returns the index of a node, or reports that it does not exist.
    pub(super) fn node_index(&mut self, name: &Spanned<String>) -> Option<usize> {
        let found = self.position_of(name.get_ref());
        if found.is_none() {
            self.report_unknown_name(name, NODE, &self.node_names());
        }
        found
    }

    /// Returns the given node name, reporting an error if there is no such node.
    pub(super) fn node(&mut self, name: &Spanned<String>) -> String {
        self.node_index(name);
        name.get_ref().clone()
    }

    /// Returns the node name for a key that takes exactly one. Reports an error if none or several
    /// are given.
    pub(super) fn one_node(
        &mut self,
        words: Option<&Words>,
        place: &Range<usize>,
        what: &str,
        naming: Naming,
    ) -> Option<String> {
        match words.map(|w| w.0.as_slice()) {
            None | Some([]) => {
                self.report_missing_key(place.clone(), NODE_EXAMPLE);
                None
            }
            Some([one]) => Some(self.selector(one, naming).unwrap_or_else(|| self.node(one))),
            Some([_, second, ..]) => self.reject(
                second.span(),
                tr!("`{what}` takes only one node", "`{what}` 只能指定一个节点"),
                None,
            ),
        }
    }

    /// Expands names, `n1..n9`, `all`, `host:h1`, `rack:r1` and `zone:a`. The result is
    /// deduplicated and in deployment order. Selectors come last, as they are.
    pub(super) fn expand_group(
        &mut self,
        words: &Words,
        among: Among,
        naming: Naming,
    ) -> Vec<String> {
        if words.0.is_empty() {
            self.report(
                0..0,
                tr!("a list of nodes is empty", "有一个节点列表是空的"),
                tr!("name at least one node, or remove the key", "请至少写一个节点，或删除这个键"),
            );
        }
        let picked: Vec<String> =
            words.0.iter().flat_map(|word| self.expand_name(word, among, naming)).collect();
        let mut known = self.names();
        known.retain(|name| picked.contains(name));
        known.extend(picked.into_iter().filter(|word| is_selector(word)));
        known
    }

    pub(super) fn expand_name(
        &mut self,
        word: &Spanned<String>,
        among: Among,
        naming: Naming,
    ) -> Vec<String> {
        let text = word.get_ref().as_str();
        if text == "all" {
            return self.node_names();
        }
        if let Some(selector) = self.selector(word, naming) {
            return vec![selector];
        }
        if let Some(names) = self.expand_place(word, among) {
            return names;
        }
        if let Some(names) = self.expand_range(text) {
            return names;
        }
        let (known, what) = match among {
            Among::Nodes => (self.node_names(), NODE),
            Among::NodesAndClients => (self.names(), NODE_OR_CLIENT),
        };
        if !known.iter().any(|k| k == text) {
            self.report_unknown_name(word, what, &known);
            return Vec::new();
        }
        vec![text.to_string()]
    }

    /// Expands `n1..n9`. `None` for any other word.
    fn expand_range(&self, word: &str) -> Option<Vec<String>> {
        let (first, last) = word.split_once("..")?;
        let first = self.position_of(first)?;
        let last = self.position_of(last).filter(|&last| first <= last)?;
        Some(self.nodes[first..=last].iter().map(|node| node.name.clone()).collect())
    }

    /// Expands `host:h1`, `rack:r1` or `zone:a`. `None` for any other word.
    fn expand_place(&mut self, word: &Spanned<String>, among: Among) -> Option<Vec<String>> {
        let (kind, wanted) = word.get_ref().split_once(':')?;
        let (group, what) = match kind {
            "host" => (Group::Host, localized("host", "主机")),
            "rack" => (Group::Rack, localized("rack", "机架")),
            "zone" => (Group::Zone, localized("zone", "可用区")),
            _ => return None,
        };
        let mut hosts = Vec::from_iter(self.nodes.iter().map(|node| (&node.name, &node.place)));
        if among == Among::NodesAndClients {
            hosts.extend(self.clients.iter().map(|client| (&client.name, &client.place)));
        }
        let mut found = Vec::new();
        let mut others = BTreeSet::new();
        for (name, place) in hosts {
            let Some(place) = group.name_in(place) else { continue };
            if place == wanted {
                found.push(name.clone());
            } else {
                others.insert(place);
            }
        }
        if found.is_empty() {
            let known = Vec::from_iter(others.iter().map(|place| format!("{kind}:{place}")));
            self.report_unknown_name(word, what, &known);
        }
        Some(found)
    }
}

/// Like [`unknown`], but abbreviates a long list of names.
pub(super) fn unknown_name(name: &str, what: Localized, known: &[String]) -> Error {
    const MAX_LISTED: usize = 12;
    let mut known: Vec<&str> = known.iter().map(String::as_str).collect();
    if known.len() > MAX_LISTED {
        // Keep the first names, the last one, and the one that may have been meant.
        let near = nearest(name, known.iter().copied());
        let left_out = MAX_LISTED - 3..known.len() - 1;
        let near = near.filter(|near| known[left_out.clone()].contains(near));
        known.splice(left_out, near.into_iter().chain(["..."]));
    }
    unknown(what, name, &known)
}
