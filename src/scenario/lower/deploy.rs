//! Converts the deployment: nodes with their configuration and location, and the network.

use std::net::IpAddr;
use std::{collections::BTreeMap, ops::Range, path::Path, sync::Arc};

use serde_spanned::Spanned;

use super::super::schema::{self, Form, Latency, Named, Setting, StartWord, Words};
use super::super::units;
use super::layout::role_key;
use super::{Lower, MAX_NODES, Problem, access, span, too_many};
use crate::base::{Address, Dur, Error, ErrorKind, Localized, Quantiles, localized, tr};
use crate::files;
use crate::files::lookalike::strays;
use crate::params::{
    ConfFile, Config, DIRECTIVES, LOAD_MODULE, MAX_CONF_BYTES, Source, Unmodelled, ascii_comments,
    did_you_mean, directive, follow_includes, ignored_setting, later, nearest, parse_conf,
    parse_for_real_server, parse_sentinel_conf,
};
use crate::redis::Addr;
use crate::redis::access::{Access, RENAME_COMMAND, is_loopback_only};
use crate::report::counted;
use crate::resp::split_args;
use crate::scenario::lookalikes::kept_note;
use crate::scenario::real::{Directives, unknown_directive_help};
use crate::world::net::NetModel;
use crate::world::plan::{Formation, NodeSpec, Place, Start};
use crate::world::probe::even_layout;

/// Unless they start together, nodes start at random times within this window.
const START_WINDOW: Dur = Dur::secs(1);
const DEFAULT_PORT: i64 = 7000;

/// The parsed contents of a configuration file.
pub(super) type NodeConfig = (Config, Access);

const NODES: Localized = localized("nodes", "节点");

/// Returns the message for a `conf-files` list of the wrong length.
pub(super) fn file_count_mismatch(files: usize, nodes: usize) -> String {
    tr!(
        "`conf-files` has {} for {}",
        "`conf-files` 中有 {}，但共有 {}",
        counted(files, "file", "个文件"),
        counted(nodes, "node", "个节点")
    )
}

impl Lower {
    /// Creates the nodes and returns the method used to form the cluster.
    pub(super) fn deployment(
        &mut self,
        cluster: &schema::Cluster,
        overrides: &[Spanned<schema::Node>],
    ) -> Formation {
        let place = cluster.masters.as_ref().map_or(0..0, Spanned::span);
        let most = MAX_NODES as i64 - 1;
        let replicas = self.number(&cluster.replicas_per_master, 0..=most, "replicas-per-master");
        let has_default_replica = cluster.replicas_per_master.is_none() && cluster.nodes.is_none();
        let replicas = replicas.unwrap_or(i64::from(has_default_replica)) as usize;
        let custom = span(&cluster.nodes).map(|place| ("nodes", place));
        let custom = custom.or(overrides.iter().find_map(|node| role_key(node.get_ref())));
        let form = self.form(cluster, custom.clone());
        let confs = self.conf_files(cluster);
        let shares_files = cluster.base_port.is_some();
        let masters = match (&cluster.masters, &confs) {
            _ if cluster.nodes.is_some() => {
                self.number(&cluster.nodes, 1..=MAX_NODES as i64, "nodes").unwrap_or(3) as usize
            }
            (None, Some(files)) if !shares_files => files.len() / (replicas + 1),
            _ => {
                self.number(&cluster.masters, 1..=MAX_NODES as i64, "masters").unwrap_or(3) as usize
            }
        };
        let total = masters * (replicas + 1);
        if total > MAX_NODES {
            let help = tr!(
                "`masters` and `replicas-per-master` give {total} nodes",
                "按 `masters` 和 `replicas-per-master` 计算，共有 {total} 个节点"
            );
            self.report(place.clone(), too_many(NODES, MAX_NODES), help);
        }
        if let (Some(files), Some(list)) = (&confs, &cluster.conf_files)
            && files.len() != total
            && !files.is_empty()
            && !shares_files
        {
            let help = tr!(
                "list one file per node, or change `masters` or `replicas-per-master`. With \
                 `base-port`, nodes can share files",
                "请为每个节点列出一个文件，或修改 `masters`、`replicas-per-master`。\
                 设置了 `base-port` 时，节点可以共用文件"
            );
            self.report(list.span(), file_count_mismatch(files.len(), total), help);
        }
        if form == Form::RedisCli && masters < 3 {
            let help = tr!(
                "for a smaller cluster, add `form = \"nodes.conf\"`",
                "要建立更小的集群，请加上 `form = \"nodes.conf\"`"
            );
            self.report(
                place,
                tr!(
                    "redis-cli needs at least 3 masters to create a cluster, not {masters}",
                    "redis-cli 创建集群至少需要 3 个主节点，这里只有 {masters} 个"
                ),
                help,
            );
        }
        if form != Form::None {
            self.layout = even_layout(masters as u32, total.min(MAX_NODES) as u32);
        }
        self.make_nodes(cluster, confs, total.min(MAX_NODES));
        self.apply_overrides(overrides);
        self.check_nodes(cluster);
        if let Some((_, place)) = custom {
            self.custom_layout(overrides, place);
            return Formation::Seats(self.layout.clone());
        }
        match form {
            Form::RedisCli => Formation::RedisCli { replicas: replicas as u32 },
            Form::NodesConf | Form::Settled => Formation::NodesConf { masters: masters as u32 },
            Form::None => Formation::None,
        }
    }

    /// Returns how the cluster is formed. `custom` is a key that asks for a custom layout.
    fn form(&mut self, cluster: &schema::Cluster, custom: Option<(&str, Range<usize>)>) -> Form {
        let Some((key, place)) = custom else { return cluster.form.unwrap_or(Form::RedisCli) };
        for (other, value) in
            [("masters", &cluster.masters), ("replicas-per-master", &cluster.replicas_per_master)]
        {
            if cluster.nodes.is_some() && value.is_some() {
                self.report_conflict(place.clone(), "nodes", other);
            }
        }
        if cluster.form.is_some_and(|form| !matches!(form, Form::NodesConf | Form::Settled)) {
            self.report(
                place,
                tr!(
                    "`{key}` needs `form = \"nodes.conf\"` or `form = \"settled\"`",
                    "`{key}` 需要 `form = \"nodes.conf\"` 或 `form = \"settled\"`"
                ),
                tr!("change or remove `form` in [cluster]", "请修改或删除 [cluster] 中的 `form`"),
            );
        }
        Form::NodesConf
    }

    /// Reads the redis.conf files, if any are listed. A file with errors yields a `None` entry.
    pub(super) fn conf_files(
        &mut self,
        cluster: &schema::Cluster,
    ) -> Option<Vec<Option<NodeConfig>>> {
        let list = cluster.conf_files.as_ref()?;
        if list.get_ref().is_empty() {
            self.report(
                list.span(),
                tr!("`conf-files` is empty", "`conf-files` 是空的"),
                tr!(
                    "list one file per node, or remove the key",
                    "请为每个节点列出一个文件，或删除这个键"
                ),
            );
        }
        let mut noted: Vec<String> = Vec::new();
        // If the scenario sets `cluster-enabled`, it overrides the value in every file.
        let decided = cluster
            .config
            .iter()
            .any(|(name, _)| name.get_ref().eq_ignore_ascii_case("cluster-enabled"));
        let mut read = |file: &Spanned<String>| {
            let conf = self.conf_file(file, &mut noted)?;
            if !decided {
                self.check_cluster_enabled(file, &conf.0);
            }
            Some(conf)
        };
        Some(list.get_ref().iter().take(MAX_NODES + 1).map(&mut read).collect())
    }

    fn conf_file(&mut self, name: &Spanned<String>, noted: &mut Vec<String>) -> Option<NodeConfig> {
        self.conf_files_read += 1;
        let node = format!("n{}", self.conf_files_read);
        let (shown, read) = self.try_read_conf(name, false)?;
        self.record_versioned_directives_of_file(&shown, &read, &node);
        let access = self.file_access(name, &shown, &read, noted)?;
        Some((read.config, access))
    }

    /// Checks that the file enables cluster mode if and only if the deployment is a cluster.
    fn check_cluster_enabled(&mut self, name: &Spanned<String>, conf: &Config) {
        if conf.cluster_enabled == self.is_standalone {
            let file = name.get_ref();
            let (message, want) = if self.is_standalone {
                (
                    tr!(
                        "{file} enables cluster mode, but the scenario has [replication]",
                        "{file} 启用了集群模式，但场景用的是 [replication]"
                    ),
                    "no",
                )
            } else {
                (tr!("{file} does not enable cluster mode", "{file} 没有启用集群模式"), "yes")
            };
            let help = tr!(
                "write `cluster-enabled {want}` in the file, or add `config = {{ cluster-enabled = \
                 \"{want}\" }}` to the scenario",
                "请在文件中写上 `cluster-enabled {want}`，或在场景中加上 `config = {{ \
                 cluster-enabled = \"{want}\" }}`"
            );
            self.report(name.span(), message, help);
        }
    }

    /// Reads and parses a configuration file. Any errors are reported along with the scenario's
    /// own.
    pub(super) fn try_read_conf(
        &mut self,
        name: &Spanned<String>,
        is_sentinel: bool,
    ) -> Option<(String, ConfFile)> {
        let path = self.dir.join(name.get_ref());
        let files::Text { text, encoding } = match read_conf_text(&path) {
            Ok(text) => text,
            Err(message) => {
                return self.reject(name.span(), format!("{}: {message}", name.get_ref()), "");
            }
        };
        let shown = path.display().to_string();
        self.notes.extend(encoding.map(|e| super::super::encoding_note(&shown, e)));
        let whole = follow_includes(&path, text, &mut |path| Ok(read_conf_text(path)?.text));
        self.notes.extend(whole.notes.iter().cloned());
        let read = if self.directives == Directives::Any {
            parse_for_real_server(&shown, &whole.text, is_sentinel)
        } else if is_sentinel {
            parse_sentinel_conf(&shown, &whole.text)
        } else {
            parse_conf(&shown, &whole.text)
        };
        if whole.mistakes.is_empty()
            && let Ok(read) = read
        {
            self.note_lookalikes(&shown, &read);
            return Some((shown, read));
        }
        // Several nodes may use the same file, but its errors are reported only once. The first
        // source is the scenario itself.
        if self.sources[1..].iter().any(|(name, _)| *name == shown) {
            return None;
        }
        let first = self.sources.len();
        for error in read.err().unwrap_or_default() {
            let near = error.nearest.map(did_you_mean);
            let near = near.or(error.is_bad_directive().then(unknown_directive_help));
            let (file, start) = whole.origin(error.place.start);
            self.problems.push(Problem {
                source: first + file,
                span: start..start + error.place.len,
                message: error.message,
                help: error.help.or(near),
            });
        }
        self.problems.extend(whole.mistakes.into_iter().map(|m| Problem {
            source: first + m.file,
            span: m.place,
            message: m.message,
            help: m.help,
        }));
        self.sources.extend(whole.files.into_iter().map(|(name, text)| (name, text.into())));
        None
    }

    /// Notes lookalikes in free text and names of masters. Elsewhere in a file, they are errors.
    fn note_lookalikes(&mut self, file: &str, read: &ConfFile) {
        for setting in &read.settings {
            let Some((_, found)) = setting.words.iter().flat_map(|word| strays(word)).next() else {
                continue;
            };
            let note = format!("{file}: {}: {}", setting.name, kept_note(found));
            if !self.notes.contains(&note) {
                self.notes.push(note);
            }
        }
    }

    pub(super) fn make_nodes(
        &mut self,
        cluster: &schema::Cluster,
        confs: Option<Vec<Option<NodeConfig>>>,
        total: usize,
    ) {
        let base = self.number(&cluster.base_port, 1..=65_535, "base-port").unwrap_or(DEFAULT_PORT);
        let has_ports_in_a_row = confs.is_none() || cluster.base_port.is_some();
        if has_ports_in_a_row && base + total as i64 > 65_536 {
            let place = cluster.base_port.as_ref().map_or(0..0, Spanned::span);
            let message = tr!(
                "{total} nodes need ports beyond 65535 if the first is {base}",
                "从端口 {base} 开始排 {total} 个节点，会超过 65535"
            );
            self.report(place, message, tr!("lower `base-port`", "请调低 `base-port`"));
        }
        let ips = self.ips(cluster.ips.as_ref(), total);
        let pick = |list: &[String], i: usize| list.get(i % list.len().max(1)).cloned();
        let rules = self.server_rules(&Arc::default(), cluster.version.as_ref(), &cluster.rules);
        self.rules = rules.clone();
        self.record_versioned_directives(&cluster.config, None);
        let together = matches!(cluster.start, Some(StartWord::Together));
        for i in 0..total {
            let (mut conf, mut access) = match &confs {
                Some(files) => {
                    let read = files.get(i % files.len().max(1)).cloned().flatten();
                    if read.is_none() {
                        self.unreadable_nodes.push(format!("n{}", i + 1));
                    }
                    read.unwrap_or_default()
                }
                None => {
                    let mut conf = Config::default();
                    conf.cluster_enabled = !self.is_standalone;
                    (conf, Access::default())
                }
            };
            if has_ports_in_a_row {
                conf.port = (base + i as i64).clamp(0, 65_535) as u16;
            }
            self.apply_settings(&mut conf, &mut access, &cluster.config, i == 0);
            self.nodes.push(NodeSpec {
                ip: ips.get(i).copied().unwrap_or(Address::LOCALHOST).into(),
                place: Place {
                    host: pick(&cluster.hosts, i),
                    rack: pick(&cluster.racks, i),
                    zone: pick(&cluster.zones, i),
                },
                start: if together { Start::At(Dur::ZERO) } else { Start::Random(START_WINDOW) },
                access,
                rules: rules.clone(),
                ..NodeSpec::new(format!("n{}", i + 1), conf)
            });
        }
    }

    /// Returns an address for each node, given a single address, a pattern such as `127.0.1.N`, or
    /// a list.
    pub(super) fn ips(&mut self, ips: Option<&Spanned<Words>>, total: usize) -> Vec<Address> {
        let Some(ips) = ips else { return vec![Address::LOCALHOST; total] };
        let Words(list) = ips.get_ref();
        if let [one] = list.as_slice() {
            let text = one.get_ref();
            if let Some(prefix) = text.strip_suffix('N').filter(|p| p.ends_with(['.', ':'])) {
                let start = format!("{prefix}0");
                let Some(first) = self.ip(&Spanned::new(one.span(), start)) else {
                    return Vec::new();
                };
                // Use only hosts .1 to .250 in each /24, to avoid .0 and .255. IPv6 addresses are
                // assigned consecutively.
                let nth = |i: usize| {
                    if text.contains(':') { i + 1 } else { 256 * (i / 250) + i % 250 + 1 }
                };
                return (0..total).map(|i| first.after(nth(i) as u32)).collect();
            }
            return self.ip(one).map_or(Vec::new(), |ip| vec![ip; total]);
        }
        if list.len() != total {
            let message = tr!(
                "`ips` has {} for {}",
                "`ips` 中有 {}，但共有 {}",
                counted(list.len(), "address", "个地址"),
                counted(total, "node", "个节点")
            );
            self.report(
                ips.span(),
                message,
                tr!(
                    "give one address for all nodes, one per node, or a pattern such as \
                     \"10.0.0.N\"",
                    "可以写一个共用的地址、每个节点一个地址，或 \"10.0.0.N\" 这样的模式"
                ),
            );
        }
        list.iter().filter_map(|ip| self.ip(ip)).collect()
    }

    pub(super) fn ip(&mut self, text: &Spanned<String>) -> Option<Address> {
        let help = tr!(
            "write an address such as \"10.0.0.1\" or \"fd00::1\"; in `ips`, \"10.0.0.N\" gives \
             each node its own",
            "请写成 \"10.0.0.1\" 或 \"fd00::1\" 这样；在 `ips` 中写 \"10.0.0.N\"，\
             每个节点会各得一个地址"
        );
        let word = text.get_ref();
        Address::parse_ip(word).or_else(|| {
            self.reject(
                text.span(),
                tr!("`{word}` is not an IP address", "`{word}` 不是 IP 地址"),
                help,
            )
        })
    }

    /// Applies `settings` to `conf`. Errors are reported only if `report` is set, to avoid
    /// duplicates.
    fn apply_settings(
        &mut self,
        conf: &mut Config,
        access: &mut Access,
        settings: &Named<Setting>,
        report: bool,
    ) {
        for (name, value) in settings {
            access.protected |= name.get_ref().eq_ignore_ascii_case("protected-mode");
            let outcome = if access::is_access_directive(name.get_ref()) {
                access::set(access, conf, name.get_ref(), value)
            } else if name.get_ref() == LOAD_MODULE && self.directives == Directives::Any {
                for line in value.get_ref().0.trim().lines() {
                    conf.record_module(&self.dir, words_of(line));
                }
                Ok(None)
            } else {
                set_directive(conf, name, value, self.directives)
            };
            match outcome {
                Ok(ignored) if report => self.ignored.extend(ignored),
                Err(problem) if report => self.problems.push(problem),
                _ => {}
            }
        }
    }

    pub(super) fn apply_overrides(&mut self, overrides: &[Spanned<schema::Node>]) {
        let mut seen: Vec<String> = Vec::new();
        for table in overrides {
            let node = table.get_ref();

            let Some(name) = self.require(&node.name, table.span(), "name = \"n1\"") else {
                continue;
            };
            self.check_unique_table(name, &mut seen);
            let index = match self.nodes.iter().position(|n| n.name == *name.get_ref()) {
                Some(_) if node.extra => {
                    let message = tr!(
                        "there already is a node `{}`",
                        "已经有名为 `{}` 的节点",
                        name.get_ref()
                    );
                    self.report(
                        name.span(),
                        message,
                        tr!(
                            "give the extra node a new name, or remove `extra`",
                            "请给额外的节点另起名字，或删除 `extra`"
                        ),
                    );
                    continue;
                }
                Some(i) => i,
                None if node.extra => self.extra_node(name),
                None => {
                    let before = self.problems.len();
                    self.node(name);
                    if let Some(p) = self.problems.get_mut(before) {
                        let help = p.help.take().unwrap_or_default();
                        let help = help.trim_end_matches(['?', '？']);
                        p.help = Some(tr!(
                            "{help}; or add a new node with `extra = true`",
                            "{help}；如果要新增节点，请加上 `extra = true`"
                        ));
                    }
                    continue;
                }
            };
            self.change_node(index, node);
        }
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
            self.report(name.span(), too_many(NODES, MAX_NODES), "");
        }
        let mut conf = self.nodes.first().map_or_else(Config::default, |n| (*n.conf).clone());
        conf.port = self.nodes.iter().map(|n| n.conf.port).max().unwrap_or(6999).wrapping_add(1);
        let ip = match self.nodes.as_slice() {
            [first, second, ..] if first.ip != second.ip => {
                let mut last =
                    self.nodes.iter().map(NodeSpec::address).max().unwrap_or(first.address());
                if matches!(last, Address::V6(_)) {
                    last = self.nodes[self.nodes.len() - 1].address();
                }
                last.after(1)
            }
            [first, ..] => first.address(),
            [] => Address::LOCALHOST,
        };
        let access = self.nodes.first().map_or_else(Access::default, |n| n.access.clone());
        let rules = self.rules.clone();
        self.nodes.push(NodeSpec { ip: ip.into(), access, rules, ..NodeSpec::new(own_name, conf) });
        self.nodes.len() - 1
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
        if let Some((key, place)) = role_key(node)
            && self.is_standalone
        {
            let help = tr!(
                "in [replication], set a node's master with `config.replicaof`",
                "在 [replication] 中，请用 `config.replicaof` 设置节点的主节点"
            );
            self.report(place, tr!("`{key}` needs [cluster]", "`{key}` 只能用于 [cluster]"), help);
        }
        for line in &node.conf_lines {
            self.apply_sentinel_line(index, line);
        }
        let mut conf = (*self.nodes[index].conf).clone();
        let mut access = self.nodes[index].access.clone();
        self.apply_settings(&mut conf, &mut access, &node.config, true);
        self.record_versioned_directives(
            &node.config,
            node.name.as_ref().map(|name| name.get_ref().as_str()),
        );
        let ip = node.ip.as_ref().and_then(|ip| self.ip(ip));
        let rules = self.nodes[index].rules.clone();
        let rules = self.server_rules(&rules, node.version.as_ref(), &node.rules);

        let drift = node
            .clock
            .as_ref()
            .and_then(|c| self.number(&c.drift_ppm, -100_000..=100_000, "drift-ppm"));
        let spec = &mut self.nodes[index];
        spec.conf = Arc::new(conf);
        spec.rules = rules;
        spec.access = access;
        if let Some(ip) = ip {
            spec.ip = ip.into();
        }
        let Place { host, rack, zone } = &mut spec.place;
        for (mine, given) in [(host, &node.host), (rack, &node.rack), (zone, &node.zone)] {
            if given.is_some() {
                mine.clone_from(given);
            }
        }
        if let Some(clock) = &node.clock {
            spec.clock.offset_us = clock.offset.map_or(0, |o| o.0);
            spec.clock.drift_ppm = drift.unwrap_or(0) as i32;
        }
    }

    /// Returns false if the node's configuration file has errors.
    pub(super) fn has_valid_conf(&self, node: &NodeSpec) -> bool {
        !self.unreadable_nodes.contains(&node.name)
    }

    /// Checks that ports are unique and that each node could start with its configuration. Call
    /// this only after all nodes are fully configured.
    pub(super) fn check_nodes(&mut self, cluster: &schema::Cluster) {
        let port =
            cluster.config.iter().find(|(k, _)| k.get_ref() == "port").map(|(k, _)| k.span());
        let place: Range<usize> =
            span(&cluster.conf_files).or(span(&cluster.base_port)).or(port).unwrap_or(0..0);
        let mut failed: Vec<&'static str> = Vec::new();
        for i in 0..self.nodes.len() {
            if let Err(why) = self.nodes[i].conf.check_start()
                && !failed.contains(&why)
                && self.has_valid_conf(&self.nodes[i])
            {
                failed.push(why);
                let message =
                    tr!("{} would not start: `{why}`", "{} 无法启动：`{why}`", self.nodes[i].name);
                self.report(place.clone(), message, "");
            }
        }
        if cluster.conf_files.is_some() {
            self.note_differences_from_real_servers();
        }
        let mut taken: BTreeMap<Addr, (String, Localized)> = Default::default();
        let mut conflicts = Vec::new();
        for n in self.nodes.iter().filter(|n| self.has_valid_conf(n)) {
            let ports = [
                (n.conf.port, localized("port", "端口")),
                (n.cport(), localized("bus port", "总线端口")),
            ];
            for (port, what) in ports.into_iter().take(1 + usize::from(n.conf.cluster_enabled)) {
                let at = Addr { ip: n.address(), port };
                if let Some((other, its)) = taken.insert(at, (n.name.clone(), what)) {
                    conflicts.push(tr!(
                        "the {its} of {} and the {what} of {} are both {at}",
                        "{} 的{its}和 {} 的{what}都是 {at}",
                        other,
                        n.name
                    ));
                }
            }
        }
        // Report conflicts only if all configuration files are valid. Otherwise, some ports are
        // unknown, and the conflicts may not be real.
        if let Some(first) = conflicts.first()
            && self.sources.len() == 1
        {
            let more = match conflicts.len() {
                1 => String::new(),
                n => tr!(" (and {})", "（另有 {}）", counted(n - 1, "more conflict", "处冲突")),
            };
            let help = tr!(
                "give each node its own port or address; the bus port is the port plus 10000",
                "请给每个节点不同的端口或地址；总线端口等于端口加 10000"
            );
            self.report(place, format!("{first}{more}"), help);
        }
    }

    /// Adds notes about settings that would behave differently on real servers.
    fn note_differences_from_real_servers(&mut self) {
        let Some(first) = self.nodes.first() else { return };
        let several = self.nodes.iter().any(|n| n.ip != first.ip);
        if several && let Some(n) = self.nodes.iter().find(|n| would_reject_other_hosts(n)) {
            let text = tr!(
                "there is no password and no `protected-mode` line, so a real server would reject \
                 other hosts. The simulator accepts them",
                "没有设置密码，也没有 `protected-mode` 这一行，真实的服务器会拒绝其他主机的连接，\
                 模拟器则会接受"
            );
            self.notes.push(format!("{}: {text}", n.name));
        }
        if let Some(n) = self.nodes.iter().find(|n| binds_elsewhere(n)) {
            let bind = n.conf.bind.join(" ");
            let ip = n.address();
            let text = tr!(
                "`bind {bind}` has no effect, because the simulated address is {ip}. Set addresses \
                 with `ips`",
                "`bind {bind}` 不起作用，因为模拟的地址是 {ip}。地址可以用 `ips` 设置"
            );
            self.notes.push(format!("{}: {text}", n.name));
        }
    }

    // ---- network --------------------------------------------------------------------------------

    pub(super) fn network(&mut self, network: &schema::Network) -> NetModel {
        let presets = NetModel::PRESETS.map(|model| (model.preset, model));
        let preset = network
            .preset
            .as_ref()
            .and_then(|name| self.look_up(name, localized("preset", "网络预设"), presets));
        let mut model = preset.unwrap_or(NetModel::LAN);
        if let Some(latency) = &network.latency {
            model.latency = self.latency(latency);
            if network.latency_zones.is_none() && network.preset.is_none() {
                model.latency_zones = model.latency;
            }
        }
        if let Some(latency) = &network.latency_zones {
            model.latency_zones = self.latency(latency);
        }
        model.lost_names = network.lost_names.map(|time| time.0);
        model.loss_ppm =
            self.parse_optional(&network.loss, units::loss_ppm).unwrap_or(model.loss_ppm);
        model.bandwidth =
            self.parse_optional(&network.bandwidth, units::bandwidth).unwrap_or(model.bandwidth);
        model
    }

    /// Parses an optional value, reporting any parse error.
    fn parse_optional<T>(
        &mut self,
        text: &Option<Spanned<String>>,
        parse: fn(&str) -> Result<T, Error>,
    ) -> Option<T> {
        let text = text.as_ref()?;
        parse(text.get_ref()).map_or_else(|why| self.reject(text.span(), why, ""), Some)
    }

    fn latency(&mut self, latency: &Spanned<Latency>) -> Quantiles {
        let quantiles = match latency.get_ref() {
            Latency::Constant(d) => Quantiles::constant(*d),
            Latency::Quantiles(quantiles) => {
                let p50 = self.require(&quantiles.p50, latency.span(), "p50 = \"1ms\"");
                let Some(&schema::Time(p50)) = p50 else { return Quantiles::default() };
                let p90 = quantiles.p90.map_or(p50, |t| t.0);
                let p99 = quantiles.p99.map_or(p90, |t| t.0);
                let max = quantiles.max.map_or(p99, |t| t.0);
                Quantiles::from([quantiles.min.map_or(p50, |t| t.0), p50, p90, p99, max])
            }
        };
        if !quantiles.is_ordered() {
            self.report(
                latency.span(),
                tr!(
                    "the latencies must be in order: min <= p50 <= p90 <= p99 <= max",
                    "延迟必须满足 min <= p50 <= p90 <= p99 <= max"
                ),
                "",
            );
        }
        if quantiles.max() > Dur::secs(60) {
            self.report(latency.span(), tr!("a latency must be at most 60s", "延迟最长为 60s"), "");
        }
        quantiles
    }
}

/// Sets a directive of a `config` table. Returns it if it has no effect.
fn set_directive(
    conf: &mut Config,
    key: &Spanned<String>,
    value: &Spanned<Setting>,
    directives: Directives,
) -> Result<Option<Unmodelled>, Problem> {
    let name = key.get_ref();
    let Some(known) = directive(name).or(later(name).map(|later| &**later)) else {
        if ["include", "loadmodule", "role", "sentinel"].contains(&name.as_str()) {
            let message =
                tr!("`{name}` cannot be set in `config`", "`{name}` 不能写在 `config` 中");
            let help = tr!("put it in a file of `conf-files`", "请把它写在 `conf-files` 的文件中");
            return Err(Problem::new(key.span(), message, Some(help)));
        }
        let is_name = name.bytes().all(|b| b.is_ascii_alphanumeric() || b"-_.".contains(&b));
        let is_special = ["include", "sentinel"].contains(&name.to_ascii_lowercase().as_str());
        if directives == Directives::Any && is_name && !is_special {
            conf.record_line(name, vec![value.get_ref().0.clone()]);
            return Ok(None);
        }
        let names = DIRECTIVES.iter().flat_map(|d| [Some(d.name), d.alias]).flatten();
        let names = names.chain([RENAME_COMMAND]);
        let message =
            tr!("redis.conf has no directive `{name}`", "redis.conf 中没有配置项 `{name}`");
        let help = nearest(name, names).map_or_else(unknown_directive_help, did_you_mean);
        return Err(Problem::new(key.span(), message, Some(help)));
    };
    let text = known.kind.duration_to_number(&value.get_ref().0);
    let text = text.map_err(|why| Problem::new(value.span(), why, None))?;
    if let Err(error) = conf.set(name, &[&text], Source::File)
        && directives == Directives::Known
    {
        let why = error.file_message();
        let message = tr!("Redis rejects this value: `{why}`", "Redis 不接受这个值：`{why}`");
        return Err(Problem::new(value.span(), message, Some(known.kind.help(name))));
    }
    let words = if known.kind.takes_many() { words_of(&text) } else { vec![text.to_string()] };
    conf.record_line(name, words);
    Ok(ignored_setting(name, &text))
}

/// Splits the arguments of a directive. A text that is empty or cannot be split stays one word.
fn words_of(text: &str) -> Vec<String> {
    let words = split_args(text).unwrap_or_default();
    if words.is_empty() {
        return vec![text.into()];
    }
    words.iter().map(|word| String::from_utf8_lossy(word).into()).collect()
}

/// Reads a configuration file. Comments need not be UTF-8, because Redis accepts any bytes there.
fn read_conf_text(path: &Path) -> Result<files::Text, Error> {
    match super::super::read_text(path, MAX_CONF_BYTES as u64) {
        Err(error) if error.kind() == ErrorKind::Input => {
            let bytes = files::read_bytes(path, MAX_CONF_BYTES as u64);
            let text = bytes.ok().and_then(ascii_comments).ok_or(error)?;
            Ok(files::Text { text, encoding: None })
        }
        read => read,
    }
}

/// Returns whether a real server would be in protected mode, while the simulated one is not.
fn would_reject_other_hosts(node: &NodeSpec) -> bool {
    let conf = &node.conf;
    let is_open =
        conf.requirepass.is_empty() && conf.replicaof.is_none() && !is_loopback_only(conf);
    conf.protected_mode && !node.access.protected && is_open
}

/// Returns whether `bind` names addresses, but none at which the simulated node can be reached.
fn binds_elsewhere(node: &NodeSpec) -> bool {
    let bind = &node.conf.bind;
    let fixed: Vec<IpAddr> =
        bind.iter().filter_map(|a| a.trim_start_matches('-').parse().ok()).collect();
    let reaches = |&ip: &IpAddr| {
        ip.is_unspecified() || ip.is_loopback() || Address::from_ip(ip) == node.address()
    };
    !bind.iter().any(|a| a.contains('*')) && !fixed.is_empty() && !fixed.iter().any(reaches)
}
