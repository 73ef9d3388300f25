//! Turns the servers of a deployment into a draft, with their settings and versions.

use std::collections::BTreeSet;

use super::addressing::Addressing;
use super::credentials::{Credentials, REQUIREPASS, has_users};
use super::deployment::ComposeDeployment;
use super::images::ImageVersion;
use super::placeholders::{is_unknown, shown};
use super::process::{ServerCopy, Upstream};
use super::reasons::missing_files;
use super::server::{ServerConfig, is_loopback};
use super::{restart, storage};
use engine::base::{Address, tr};
use engine::params::sentinel::atoi;
use engine::params::{MonitorConf, SentinelConf};
use engine::redis::{access::RENAME_COMMAND, rules::Version};
use engine::resp::quote_if_needed;
use scenario::{
    Draft, DraftDirectives as Directives, DraftNode, OwnSentinel, Remarks, Sentinels, Settings,
};
use support::abbreviated_names;

/// The options of `sentinel` lines that are copied as they are, with stand-ins for their secrets.
const OWN_OPTIONS: [&str; 3] = ["myid", "sentinel-user", "sentinel-pass"];
/// Likewise, but these begin with the name of a master.
const LOGIN_OPTIONS: [&str; 3] = ["auth-user", "auth-pass", RENAME_COMMAND];
const REBOOT_PERIODS: [&str; 2] =
    ["master-reboot-down-after-period", "primary-reboot-down-after-period"];

struct Translator<'a> {
    deployment: &'a ComposeDeployment<'a>,
    /// The version that replaces those of all images.
    wanted: Option<Version>,
    credentials: Credentials,
    addressing: Addressing<'a>,
    /// Passwords only mean something beside those of the other side, so they are translated for
    /// all servers or for none, and likewise for the sentinels. A server that could not be read
    /// gets passwords that fit, unless it would need users too.
    knows_servers: bool,
    knows_sentinels: bool,
    remarks: Remarks,
}

/// `wanted` replaces the versions of all images.
pub(super) fn draft<'a>(
    deployment: &'a ComposeDeployment<'a>,
    wanted: Option<Version>,
    of_file: Remarks,
) -> Draft {
    let mut remarks = deployment.remarks.clone();
    note_unread_parts(deployment, &mut remarks);
    remarks.append(of_file);
    let has_read_servers = deployment.nodes.iter().all(ServerCopy::has_known_logins);
    let mut translator = Translator {
        deployment,
        wanted,
        credentials: Credentials::of(deployment, &mut remarks),
        addressing: Addressing::of(deployment),
        knows_servers: has_read_servers || !has_users(deployment),
        knows_sentinels: deployment.sentinels.iter().all(|(it, _)| it.has_known_logins()),
        remarks,
    };
    let nodes = translator.nodes();
    let sentinels = translator.sentinels(nodes[0].config.get(REQUIREPASS));
    let Translator { addressing, mut remarks, knows_sentinels, .. } = translator;
    if !has_read_servers || !knows_sentinels {
        remarks.assume(tr!(
            "Passwords and users fit together where the configuration could not be read in full.",
            "在未能完整读取配置的地方，假定密码和用户都是匹配的。"
        ));
    }
    note_simplifications(deployment, &mut remarks);

    let mut draft = Draft::of_nodes(nodes, deployment.masters.is_some());
    draft.sentinels = sentinels;
    draft.ips = addressing.ips;
    draft.restarts = restart::groups(deployment, &mut remarks);
    draft.remarks = remarks;
    draft.warn_about_min_replicas();
    draft.warn_about_versions();
    draft
}

impl<'a> Translator<'a> {
    fn nodes(&mut self) -> Vec<DraftNode> {
        let masters = self.deployment.masters.unwrap_or(1);
        let mut without_effect = BTreeSet::new();
        let mut nodes = Vec::new();
        let has_unread = !self.deployment.nodes.iter().all(ServerCopy::has_known_logins);
        let fitting = (has_unread && self.knows_servers)
            .then(|| self.credentials.fitting_logins(self.deployment));
        for (i, process) in self.deployment.nodes.iter().enumerate() {
            let mut config = directives(process.server, &mut without_effect, &mut self.remarks);
            if storage::loses_data(process) {
                turn_persistence_off(&mut config, &mut self.remarks);
            }
            if let Some(fitting) = &fitting
                && !process.has_known_logins()
            {
                config.extend(fitting[i % masters].clone());
            }
            // A script that could not be followed may change the passwords.
            let with_logins = self.knows_servers && !process.container.is_uncertain;
            config.extend(self.access(process, with_logins));
            let master = (i >= masters).then_some(i % masters);
            let version = self.version(process);
            nodes.push(DraftNode { host: process.host.clone(), master, version, config });
        }
        self.remarks.leave_out_directives(&without_effect);
        nodes
    }

    fn version(&mut self, process: &ServerCopy<'_>) -> Version {
        self.wanted.unwrap_or_else(|| version(process, &mut self.remarks))
    }

    /// Returns the directives that decide who reaches a process, and what they may do.
    fn access(&mut self, process: &ServerCopy<'a>, with_logins: bool) -> Directives {
        let mut directives = self.addressing.directives(process);
        if with_logins {
            directives.extend(self.credentials.logins(process.server, &mut self.remarks));
        }
        let renamed = self.credentials.renamed(process.server);
        let lines = renamed.iter().map(|(old, new)| format!("{old} {}", quote_if_needed(new)));
        if !renamed.is_empty() {
            directives.insert(RENAME_COMMAND.into(), Vec::from_iter(lines).join("\n"));
        }
        directives
    }

    /// `password` is the master's, which the sentinels of a scenario have unless it says otherwise.
    fn sentinels(&mut self, password: Option<&String>) -> Option<Sentinels> {
        let deployment = self.deployment;
        let (first, first_name) = deployment.sentinels.first()?;
        let count = deployment.sentinels.len();
        let mut sentinels = configured_like(first.server, *first_name, count, &mut self.remarks);
        sentinels.version = Some(self.version(first));
        (sentinels.monitor.host, sentinels.monitor.port) =
            self.addressing.address(&Upstream::Master);
        sentinels.monitor.auth_pass = password.cloned();
        for (process, name) in &deployment.sentinels {
            let own = configured_like(process.server, *name, count, &mut self.remarks).monitor;
            let (host, port) = self.addressing.address(&process.upstream);
            let MonitorConf { name: master, auth_pass, .. } = sentinels.monitor.clone();
            let monitor = MonitorConf { name: master, host, port, auth_pass, ..own };
            sentinels.hosts.push(process.host.clone());
            sentinels.own.push(OwnSentinel {
                conf: self.sentinel_conf(process, *name, monitor),
                version: self.version(process),
                config: self.access(process, self.knows_sentinels),
            });
            note_sentinel_simplifications(process.server, &deployment.nodes[0], &mut self.remarks);
        }
        Some(sentinels)
    }

    /// Adds a sentinel's other lines to `monitor`. In these lines, the master is called `name`.
    fn sentinel_conf(
        &self,
        sentinel: &ServerCopy<'a>,
        name: Option<&str>,
        mut monitor: MonitorConf,
    ) -> SentinelConf {
        let mut copied = REBOOT_PERIODS.to_vec();
        if self.knows_sentinels {
            copied.extend(OWN_OPTIONS);
        }
        if self.knows_servers && sentinel.has_known_logins() {
            copied.extend(LOGIN_OPTIONS);
            monitor.auth_pass = None;
        } else {
            monitor.renamed = self.credentials.renamed(self.deployment.nodes[0].server);
            monitor.renamed.retain(|(_, new)| !new.is_empty());
        }
        let master = monitor.name.clone();
        let mut conf = SentinelConf { masters: vec![monitor], ..SentinelConf::default() };
        for line in sentinel.server.lines.iter().filter(|line| line.name == "sentinel") {
            let [option, first, ..] = line.arguments.as_slice() else { continue };
            let option = option.to_lowercase();
            let is_own = OWN_OPTIONS.contains(&option.as_str());
            if copied.contains(&option.as_str()) && (is_own || Some(first.as_str()) == name) {
                let mut words = self.credentials.arguments(line);
                if !is_own {
                    words[1].clone_from(&master);
                }
                // `startup` has reported the lines that are rejected.
                let _ = conf.amend(&words);
            }
        }
        if self.addressing.announces_loopback(sentinel) {
            conf.announce_ip = Some(Address::LOCALHOST.to_string());
        }
        let mut nodes = self.deployment.nodes.iter();
        conf.resolve_hostnames = sentinel.resolves_hostnames()
            && nodes.any(|node| self.addressing.unresolved_name(node).is_some());
        conf
    }
}

/// Names the files that are missing, and the scripts that could not be followed.
fn note_unread_parts(deployment: &ComposeDeployment<'_>, remarks: &mut Remarks) {
    let containers = || {
        let own = deployment.processes().map(|process| process.container);
        own.chain(deployment.helpers.iter().copied())
    };
    let missing = missing_files(containers());
    if !missing.is_empty() {
        let missing = abbreviated_names(&missing);
        remarks.leave_out(tr!("Not found: {missing}.", "未找到：{missing}。"));
    }
    let mut uncertain: Vec<&str> =
        containers().filter(|c| c.is_uncertain).map(|c| c.service.name.as_str()).collect();
    uncertain.dedup();
    if !uncertain.is_empty() {
        let services = abbreviated_names(&uncertain);
        remarks.leave_out(tr!(
            "Parts of the scripts of {services}, which may change roles or settings.",
            "{services} 的脚本中的部分内容，它们可能会改变角色或设置。"
        ));
    }
}

fn note_simplifications(deployment: &ComposeDeployment<'_>, remarks: &mut Remarks) {
    for process in deployment.processes() {
        let announced = deployment.announcement(process).and_then(|it| it.host);
        let own = &process.container.service.addresses;
        if let Some(host) =
            announced.filter(|it| !is_loopback(it) && !own.iter().any(|own| own == it))
        {
            let host = shown(host);
            remarks.assume(tr!(
                "The announced address `{host}` leads to its container.",
                "通告的地址 `{host}` 能连到对应的容器。"
            ));
        }
    }
}

fn version(process: &ServerCopy<'_>, remarks: &mut Remarks) -> Version {
    let ImageVersion { version, is_named } = process.container.image.version();
    let image = shown(&process.container.image.name);
    if image.is_empty() {
        remarks.assume(tr!(
            "Unknown images behave like {version}.",
            "未知镜像的行为与 {version} 相同。"
        ));
    } else if !is_named {
        remarks.assume(tr!(
            "`{image}` behaves like {version}.",
            "`{image}` 的行为与 {version} 相同。"
        ));
    }
    version
}

/// Returns the directives of a server that have an effect and differ from their defaults.
fn directives(
    server: &ServerConfig,
    without_effect: &mut BTreeSet<String>,
    remarks: &mut Remarks,
) -> Directives {
    let mut settings = Settings::default();
    for line in &server.lines {
        let name = line.name.as_str();
        let words: Vec<&str> = line.arguments.iter().map(String::as_str).collect();
        if !settings.set(name, &words) {
            remarks.leave_out(unusable_value_note(name, &words.join(" ")));
        }
    }
    without_effect.append(&mut settings.without_effect);
    settings.directives()
}

fn turn_persistence_off(config: &mut Directives, remarks: &mut Remarks) {
    config.remove("appendonly");
    config.insert("save".into(), String::new());
    remarks.assume(tr!(
        "Persistence is off on servers that lose their files in a restart, because these are in a \
         tmpfs, or in a Swarm container without a volume.",
        "有些服务器的文件位于 tmpfs 或没有挂载卷的 Swarm 容器中，重启就会丢失，因此视为未开启持久化。"
    ));
}

/// Says why the value of a setting cannot be used.
pub(super) fn unusable_value_note(name: &str, value: &str) -> String {
    // Words after the first one may belong to something else.
    let first = shown(value.split(' ').next().unwrap_or_default());
    if is_unknown(value) {
        tr!(
            "`{name}`, because the value of `{first}` is not known.",
            "`{name}`，因为不知道 `{first}` 的值。"
        )
    } else {
        tr!(
            "`{name}`, because its value `{first}` is not valid.",
            "`{name}`，因为它的值 `{first}` 无效。"
        )
    }
}

fn note_sentinel_simplifications(
    sentinel: &ServerConfig,
    master: &ServerCopy<'_>,
    remarks: &mut Remarks,
) {
    if sentinel.sentinel_lines("known-sentinel").next().is_some() {
        remarks.leave_out(tr!(
            "`sentinel known-sentinel`. Sentinels that no longer exist count in every majority.",
            "`sentinel known-sentinel`。已不存在的哨兵在计算多数时仍会被算在内。"
        ));
    }
    let mut hosts = sentinel.sentinel_lines("monitor").filter_map(|line| line.get(1));
    if hosts.any(|host| Address::parse_ip(host).is_none() && master.names.contains(&host.as_str()))
    {
        remarks.assume(tr!(
            "Names always resolve. Docker drops the name of a stopped container, which can stall \
             sentinels.",
            "主机名总能解析。在 Docker 中，已停止的容器的名字无法解析，这可能让哨兵卡住。"
        ));
    }
}

/// Returns `count` sentinels with one sentinel's settings for the master of this name.
fn configured_like(
    server: &ServerConfig,
    master: Option<&str>,
    count: usize,
    remarks: &mut Remarks,
) -> Sentinels {
    let mut sentinels = Sentinels::new(count);
    if let Some(name) = master {
        sentinels.set_name(name, remarks);
    }
    for setting in Sentinels::NUMBERS {
        let Some(value) = master_setting(server, master, setting) else { continue };
        let number = atoi(value);
        if is_unknown(value) || !sentinels.set_number(setting, number) {
            remarks.leave_out(unusable_value_note(setting, value));
        } else if value.parse() != Ok(number) {
            remarks.warn(tr!(
                "Redis reads `{value}` in `{setting}` as {number}, and so does the scenario.",
                "Redis 会把 `{setting}` 的值 `{value}` 读作 {number}，场景中也是如此。"
            ));
        }
    }
    sentinels
}

/// Returns the value in a sentinel's last line with this setting for the master.
fn master_setting<'a>(
    server: &'a ServerConfig,
    master: Option<&str>,
    setting: &'a str,
) -> Option<&'a String> {
    let is_quorum = setting == "quorum";
    let lines = server.sentinel_lines(if is_quorum { "monitor" } else { setting });
    match lines.filter(|line| line.first().map(String::as_str) == master).last()? {
        [_master, _host, _port, quorum, ..] if is_quorum => Some(quorum),
        [_master, value, ..] if !is_quorum => Some(value),
        _ => None,
    }
}
