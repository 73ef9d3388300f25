//! Says why a compose file cannot be translated.

use std::collections::BTreeSet;

use super::ComposeFile;
use super::container::Container;
use super::process::ServerCopy;
use super::server::ComposeAddress;
use engine::base::{Bilingual, Error, error, text};
use engine::params::{did_you_mean, nearest};
use support::abbreviated_names;

enum NoDeployment<'a> {
    NoSuchService {
        service: &'a str,
        known: Vec<&'a str>,
    },
    MissingFiles(Vec<&'a str>),
    /// The service that the user has selected belongs to no deployment.
    LoneService(&'a str),
    MasterElsewhere(ComposeAddress),
    /// It is unknown what this service starts.
    OpaqueService(&'a str),
    NoServers,
    LoneServers(Vec<&'a str>),
}

/// Explains why there is nothing to translate.
pub(super) fn nothing_found(
    containers: &[Container<'_>],
    all: &[ServerCopy<'_>],
    input: &ComposeFile<'_>,
) -> Error {
    let reason = NoDeployment::find(containers, all, input.service);
    reason.error(input.name).with_help(reason.help())
}

impl<'a> NoDeployment<'a> {
    fn find(
        containers: &'a [Container<'a>],
        all: &'a [ServerCopy<'a>],
        selected: Option<&'a str>,
    ) -> NoDeployment<'a> {
        let known: Vec<&str> = containers.iter().map(|it| it.service.name.as_str()).collect();
        if let Some(service) = selected
            && !known.contains(&service)
        {
            return NoDeployment::NoSuchService { service, known };
        }
        let with_servers = all.iter().map(|process| process.container);
        let missing = missing_files(with_servers.clone());
        if !missing.is_empty() {
            return NoDeployment::MissingFiles(missing);
        }
        if let Some(service) = selected {
            return NoDeployment::LoneService(service);
        }
        let mut sentinels = all.iter().filter(|process| process.server.is_sentinel);
        let monitored =
            sentinels.find_map(|process| process.server.sentinel_lines("monitor").next());
        if let Some([_, host, port, ..]) = monitored {
            return NoDeployment::MasterElsewhere(ComposeAddress::new(host, port));
        }
        let with_images = containers.iter().filter(|container| container.image.is_known());
        for container in with_servers.chain(with_images) {
            if container.servers.is_empty() || container.is_uncertain {
                return NoDeployment::OpaqueService(&container.service.name);
            }
        }
        let mut hosts: Vec<&str> = all.iter().map(|process| process.host.as_str()).collect();
        hosts.dedup();
        if hosts.is_empty() { NoDeployment::NoServers } else { NoDeployment::LoneServers(hosts) }
    }

    fn error(&self, file: &str) -> Error {
        match self {
            NoDeployment::NoSuchService { service, .. } => {
                error!("{file} has no service `{service}`", "{file} 中没有服务 `{service}`")
            }
            NoDeployment::MissingFiles(files) => {
                let missing = Bilingual::new(|| abbreviated_names(files));
                error!(
                    "the roles of the servers in {file} are unknown without {missing}",
                    "缺少 {missing}，无法确定 {file} 中各服务器的角色"
                )
            }
            NoDeployment::LoneService(service) => error!(
                "`{service}` belongs to no cluster, and to no master with replicas",
                "`{service}` 既不属于集群，也不属于主从部署"
            ),
            NoDeployment::MasterElsewhere(address) => {
                let address = address.shown();
                error!(
                    "the sentinels monitor `{address}`, which is no server of {file}",
                    "哨兵监控的 `{address}` 不是 {file} 中的服务器"
                )
            }
            NoDeployment::OpaqueService(service) => error!(
                "cannot tell which servers the service `{service}` in {file} starts",
                "无法判断 {file} 中的服务 `{service}` 会启动哪些服务器"
            ),
            NoDeployment::NoServers => error!(
                "no service in {file} starts Redis or Valkey",
                "{file} 中没有启动 Redis 或 Valkey 的服务"
            ),
            NoDeployment::LoneServers(hosts) => {
                let hosts = Bilingual::new(|| abbreviated_names(hosts));
                error!(
                    "{file} has no cluster and no master with replicas, only {hosts}",
                    "{file} 中既没有集群，也没有主从部署，只有 {hosts}"
                )
            }
        }
    }

    fn help(&self) -> Bilingual {
        let by_options = text!(
            "describe the deployment with options, such as --masters 3 or --sentinel",
            "请改用选项描述部署，例如 --masters 3 或 --sentinel"
        );
        match self {
            NoDeployment::NoSuchService { service, known } => {
                match nearest(service, known.iter().copied()) {
                    Some(near) => Bilingual::new(|| did_you_mean(near)),
                    None => text!("it has {}", "其中有 {}", abbreviated_names(known)),
                }
            }
            NoDeployment::MissingFiles(_) => text!(
                "put these files in place, or {by_options}",
                "请补上这些文件；或者，{by_options}"
            ),
            NoDeployment::MasterElsewhere(_) => text!(
                "if it is in another file, pipe `docker compose -f A -f B config` into `--from -`",
                "如果它在另一个文件中，请把 `docker compose -f A -f B config` 的输出交给 `--from -`"
            ),
            _ => by_options,
        }
    }
}

/// Returns the files that the containers need and that were not found.
pub(super) fn missing_files<'a>(
    containers: impl Iterator<Item = &'a Container<'a>>,
) -> Vec<&'a str> {
    let all: BTreeSet<&str> = containers.flat_map(|c| &c.missing).map(String::as_str).collect();
    all.into_iter().collect()
}
