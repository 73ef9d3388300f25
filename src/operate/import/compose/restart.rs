//! Restart policies: which processes come back after they were killed, and when.

use std::collections::BTreeMap;

use super::Project;
use super::defects::Defect;
use super::deployment::ComposeDeployment;
use super::placeholders::{is_unknown, shown};
use super::process::ServerCopy;
use super::storage;
use super::yaml::Yaml;
use engine::base::{Dur, tr};
use scenario::Remarks;

/// Docker waits 100 ms after a container has exited, and then takes a moment to start it.
const DOCKER_DELAY: Dur = Dur::ms(500);
const DEFAULT_SWARM_DELAY: Dur = Dur::secs(5);
/// supervisord looks at its programs once a second.
const SUPERVISORD_DELAY: Dur = Dur::secs(1);

/// The keys of a service that decide whether it is restarted.
#[derive(Clone, Debug, Default)]
pub(super) struct RestartPolicy {
    /// The value of `restart`.
    plain: Option<String>,
    /// The condition of `deploy.restart_policy`, which overrides `restart`.
    condition: Option<String>,
    delay: Option<Dur>,
    is_in_stack: bool,
}

impl RestartPolicy {
    /// Applies the definition of a service in `file`.
    pub fn read(&mut self, project: &Project, service: &str, own: &Yaml, file: &Yaml) {
        if let Some(policy) = own.get("restart").text() {
            self.plain = Some(policy.into());
        }
        let table = own.get("deploy").get("restart_policy");
        if let Some(condition) = table.get("condition").text() {
            self.condition = Some(condition.into());
        } else if *table != Yaml::Null {
            self.condition.get_or_insert("any".into());
        }
        if let Some(text) = table.get("delay").text() {
            self.delay = parse_duration(text);
            if self.delay.is_none() {
                project.warn_unreadable(service, "delay", text);
            }
        }
        self.is_in_stack |= needs_swarm(own, file);
    }

    /// Returns whether the service is meant for `docker stack deploy`, which ignores `restart`.
    pub fn is_for_swarm(&self) -> bool {
        self.is_in_stack && (self.plain.is_none() || self.condition.is_some())
    }

    fn name(&self) -> &str {
        let default = if self.is_for_swarm() { "any" } else { "no" };
        self.condition.as_deref().or(self.plain.as_deref()).unwrap_or(default)
    }

    /// Returns the time after which a killed container starts again, if it does.
    fn delay(&self, remarks: &mut Remarks) -> Option<Dur> {
        if is_unknown(self.name()) {
            let policy = shown(self.name());
            remarks.assume(tr!(
                "The restart policy `{policy}` restarts a killed container.",
                "重启策略 `{policy}` 会重启被杀死的容器。"
            ));
        } else if restarts(self.name()) != Some(true) {
            return None;
        }
        if self.is_for_swarm() {
            remarks.assume(tr!(
                "The file is deployed with Swarm, which replaces a killed container.",
                "这个文件用 Swarm 部署，被杀死的容器会被替换。"
            ));
            return Some(self.delay.unwrap_or(DEFAULT_SWARM_DELAY).max(DOCKER_DELAY));
        }
        if self.delay.is_some_and(|delay| delay > DOCKER_DELAY) {
            remarks.warn(tr!(
                "`docker compose` ignores `restart_policy.delay` and restarts at once, as the \
                 scenario does. If you deploy with Swarm, set `after.delay` in the scenario.",
                "`docker compose` 会忽略 `restart_policy.delay` 并立即重启，场景中也是如此。\
                 如果用 Swarm 部署，请修改场景中的 `after.delay`。"
            ));
        }
        Some(DOCKER_DELAY)
    }
}

/// Returns whether a policy restarts a killed container, or `None` if there is no such policy.
fn restarts(policy: &str) -> Option<bool> {
    let (name, _attempts) = policy.split_once(':').unwrap_or((policy, ""));
    match name {
        "always" | "unless-stopped" | "on-failure" | "any" => Some(true),
        "no" | "none" | "false" | "" => Some(false),
        _ => None,
    }
}

/// Returns whether a service or its file has a key that only makes sense in a swarm.
fn needs_swarm(own: &Yaml, file: &Yaml) -> bool {
    let deploy = own.get("deploy");
    let mut networks = file.get("networks").entries().iter();
    networks.any(|(_, network)| network.get("driver").text() == Some("overlay"))
        || deploy.get("mode").text() == Some("global")
        || ["placement", "endpoint_mode"].into_iter().any(|key| *deploy.get(key) != Yaml::Null)
}

/// Parses a duration that may have several parts, such as `1m30s`.
fn parse_duration(text: &str) -> Option<Dur> {
    let mut total = Dur::ZERO;
    let mut rest = if text == "0" { "" } else { text };
    while !rest.is_empty() {
        let after_number = rest.trim_start_matches(|c: char| !c.is_alphabetic());
        let after_unit = after_number.trim_start_matches(char::is_alphabetic);
        let part = Dur::parse(&rest[..rest.len() - after_unit.len()]).ok()?;
        total = Dur(total.0.checked_add(part.0)?);
        rest = after_unit;
    }
    Some(total)
}

/// Returns the names in the scenario of the processes that come back, by the time that this takes.
/// Groups without a master are left out, because the scenario kills none of their members.
pub(super) fn groups(
    deployment: &ComposeDeployment<'_>,
    remarks: &mut Remarks,
) -> BTreeMap<Dur, Vec<String>> {
    let mut groups: BTreeMap<Dur, Vec<String>> = BTreeMap::new();
    for (i, process) in deployment.processes().enumerate() {
        let Some(delay) = delay(process, remarks) else { continue };
        let name = match i.checked_sub(deployment.nodes.len()) {
            Some(sentinel) => format!("s{}", sentinel + 1),
            None => format!("n{}", i + 1),
        };
        if i < deployment.masters.unwrap_or(1) || groups.contains_key(&delay) {
            groups.entry(delay).or_default().push(name);
        }
    }
    groups
}

/// Returns the policies that Docker rejects, and the nodes that it would restart at their old
/// address, but without their identity.
pub(super) fn defects(deployment: &ComposeDeployment<'_>) -> Vec<Defect> {
    let mut defects = Vec::new();
    for process in deployment.processes() {
        let policy = &process.container.service.restart;
        let host = process.host.clone();
        if restarts(policy.name()).is_none() && !is_unknown(policy.name()) {
            defects.push(Defect::NoSuchRestartPolicy { host, policy: policy.name().into() });
            continue;
        }
        let is_restarted = restarts(policy.name()) != Some(false) && !shares_container(process);
        if is_restarted && !policy.is_for_swarm() && storage::loses_nodes_conf(process) {
            defects.push(Defect::RestartWithoutNodesConf { host });
        }
    }
    defects
}

/// A container with several servers goes on running if one of them is killed.
fn shares_container(process: &ServerCopy<'_>) -> bool {
    process.container.servers.len() > 1
}

fn delay(process: &ServerCopy<'_>, remarks: &mut Remarks) -> Option<Dur> {
    let ServerCopy { container, server, .. } = process;
    if server.is_supervised {
        return Some(SUPERVISORD_DELAY);
    }
    if shares_container(process) {
        return None;
    }
    let delay = container.service.restart.delay(remarks)?;
    if storage::loses_nodes_conf(process) {
        remarks.assume(tr!(
            "A killed node stays down, because Swarm replaces it with one that has another address \
             and no nodes.conf.",
            "被杀死的节点不再恢复，因为 Swarm 换上的新节点地址不同，也没有 nodes.conf。"
        ));
        return None;
    }
    Some(delay + server.starts_after)
}
