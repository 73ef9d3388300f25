//! The mistakes of a compose file that a scenario cannot have. Each of them is an error, because
//! the scenario would work where the real deployment does not.

use std::mem::discriminant;

use super::finder::MIN_MASTERS;
use crate::support::report::abbreviated_names;
use engine::base::{Bilingual, Error, error, text};

#[derive(Clone, Debug)]
pub(super) enum Defect {
    NoCommonNetwork { from: String, to: String },
    UnknownHost { from: String, host: String, likely: String },
    WrongPort { from: String, address: String, to: String, port: u16 },
    WrongAnnouncedPort { host: String, setting: &'static str, announced: u16, port: u16 },
    TakesItselfForPeer { sentinel: String, peer: String, port: u16 },
    PortTaken { first: String, second: String, port: u16 },
    SharedFile { first: String, second: String, path: String },
    ReadOnlyFile { host: String, path: String },
    DifferentMasterNames { first: String, second: String },
    CreationOnLoopback { creator: String, address: String, to: String },
    CreationWithoutPassword { creator: String, to: String },
    NotClusterNodes(Vec<String>),
    TooFewMasters { creator: String },
}

/// Returns an error for the first defect of each kind.
pub(super) fn errors(defects: &[Defect]) -> Vec<Error> {
    let mut kinds = Vec::new();
    let mut errors = Vec::new();
    for defect in defects {
        if !kinds.contains(&discriminant(defect)) {
            kinds.push(discriminant(defect));
            errors.push(defect.error().with_help(defect.remedy()));
        }
    }
    errors
}

impl Defect {
    fn error(&self) -> Error {
        match self {
            Defect::NoCommonNetwork { from, to } => error!(
                "{from} cannot reach {to}, because they have no network in common",
                "{from} 连不上 {to}，因为它们不在同一个网络中"
            ),
            Defect::UnknownHost { from, host, .. } => error!(
                "{from} connects to `{host}`, but no service in its networks has this address",
                "{from} 要连接 `{host}`，但它所在的网络中没有服务使用这个地址"
            ),
            Defect::WrongPort { from, address, to, port } => error!(
                "{from} cannot reach `{address}`, because {to} listens on port {port}",
                "{from} 连不上 `{address}`，因为 {to} 监听的是端口 {port}"
            ),
            Defect::WrongAnnouncedPort { host, announced, port, .. } => error!(
                "nobody can reach {host}, because it announces port {announced} and listens on \
                 port {port}",
                "谁都连不上 {host}，因为它通告的是端口 {announced}，监听的却是端口 {port}"
            ),
            Defect::TakesItselfForPeer { sentinel, peer, port } => error!(
                "{peer} announces loopback port {port}, at which {sentinel} reaches itself. \
                 {sentinel} would count its own vote twice, and could fail over alone",
                "{peer} 通告的是回环地址的端口 {port}，{sentinel} 用它只会连到自己。\
                 {sentinel} 会把自己的一票算两次，可能独自完成故障转移"
            ),
            Defect::PortTaken { first, second, port } => error!(
                "{first} and {second} share their address through `network_mode`, and both need \
                 port {port}",
                "{first} 和 {second} 通过 `network_mode` 共用一个地址，却都要使用端口 {port}"
            ),
            Defect::SharedFile { first, second, path } => error!(
                "{first} and {second} use one folder, and both write to {path}",
                "{first} 和 {second} 使用同一个目录，都会写入 {path}"
            ),
            Defect::ReadOnlyFile { host, path } => error!(
                "{host} would not start, because it saves its state in {path}, which is read-only",
                "{host} 将无法启动，因为它要把状态保存到 {path}，而这个文件是只读的"
            ),
            Defect::DifferentMasterNames { first, second } => error!(
                "{first} and {second} have different names for the master, so they do not work \
                 together",
                "{first} 和 {second} 给主节点起的名字不同，因此不会协同工作"
            ),
            Defect::CreationOnLoopback { creator, address, to } => error!(
                "{creator} cannot create the cluster: `{address}` is not {to}, because each \
                 container has its own loopback",
                "{creator} 无法创建集群：每个容器都有自己的回环地址，所以 `{address}` 并不是 {to}"
            ),
            Defect::CreationWithoutPassword { creator, to } => error!(
                "{creator} cannot create the cluster, because redis-cli lacks the password of {to}",
                "{creator} 无法创建集群，因为 redis-cli 没有 {to} 的密码"
            ),
            Defect::NotClusterNodes(hosts) => {
                let hosts = Bilingual::new(|| abbreviated_names(hosts));
                error!(
                    "the cluster cannot be created, because cluster mode is off on {hosts}",
                    "无法创建集群，因为 {hosts} 没有启用集群模式"
                )
            }
            Defect::TooFewMasters { creator } => error!(
                "{creator} cannot create the cluster, because redis-cli needs at least \
                 {MIN_MASTERS} masters",
                "{creator} 无法创建集群，因为 redis-cli 要求至少有 {MIN_MASTERS} 个主节点"
            ),
        }
    }

    fn remedy(&self) -> Bilingual {
        match self {
            Defect::NoCommonNetwork { .. } => text!(
                "list the same network under `networks` of both. A service without this key is \
                 in `default`, and one with `network_mode` is in none",
                "请在两者的 `networks` 中列出同一个网络。没有这个键的服务在 `default` 中，\
                 设置了 `network_mode` 的服务不在任何网络中"
            ),
            Defect::UnknownHost { likely, .. } => {
                text!("use the name of the service, `{likely}`", "请使用服务名 `{likely}`")
            }
            Defect::WrongPort { port, .. } => text!(
                "use port {port}. Those of `ports` exist only on the host",
                "请使用端口 {port}。`ports` 发布的端口只存在于宿主机上"
            ),
            Defect::WrongAnnouncedPort { setting, port, .. } => text!(
                "set `{setting}` to {port}, or announce the host's IP address with a published port",
                "请把 `{setting}` 设为 {port}，或者同时通告宿主机的 IP 地址和发布的端口"
            ),
            Defect::TakesItselfForPeer { .. } => {
                text!("remove `sentinel announce-ip`", "请删除 `sentinel announce-ip`")
            }
            Defect::PortTaken { .. } => {
                text!("give each its own `port`", "请给它们设置不同的 `port`")
            }
            Defect::SharedFile { .. } => {
                text!("give each its own volume or folder", "请给它们各自的卷或目录")
            }
            Defect::ReadOnlyFile { .. } => text!(
                "mount a writable folder, or copy the file to one before the server starts",
                "请挂载可写的目录，或在启动前把文件复制到可写的目录中"
            ),
            Defect::DifferentMasterNames { .. } => text!(
                "use the same name in every `sentinel monitor` line",
                "请在每个 `sentinel monitor` 中使用同一个名字"
            ),
            Defect::CreationOnLoopback { .. } => text!(
                "give redis-cli the names or addresses of the services",
                "请把各服务的名字或地址传给 redis-cli"
            ),
            Defect::CreationWithoutPassword { .. } => {
                text!("pass it with `-a` or REDISCLI_AUTH", "请用 `-a` 或 REDISCLI_AUTH 传入密码")
            }
            Defect::NotClusterNodes(_) => {
                text!("set `cluster-enabled yes`", "请设置 `cluster-enabled yes`")
            }
            Defect::TooFewMasters { .. } => text!(
                "add nodes, or lower `--cluster-replicas`",
                "请增加节点，或调低 `--cluster-replicas`"
            ),
        }
    }
}
