//! The mistakes of a compose file that a scenario cannot have. Each of them is an error, because
//! the scenario would work where the real deployment does not.

use std::mem::discriminant;

use super::finder::MIN_MASTERS;
use super::tls::TlsMismatch;
use engine::base::{Bilingual, Error, error, text};
use support::abbreviated_names;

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
    NoSuchRestartPolicy { host: String, policy: String },
    RestartWithoutNodesConf { host: String },
    DifferentMasterNames { first: String, second: String },
    CreationOnLoopback { creator: String, address: String, to: String },
    CreationWithoutPassword { creator: String, to: String },
    NotClusterNodes(Vec<String>),
    TooFewMasters { creator: String },
    OneSidedTls { from: String, to: String, mismatch: TlsMismatch },
    CreationWithOneSidedTls { creator: String, to: String, mismatch: TlsMismatch },
    AnnouncesOtherTransport { from: String, to: String, uses_tls: bool },
    MixedBus { with: String, without: Vec<String> },
    BusWithoutPort { hosts: Vec<String>, uses_tls: bool },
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
            Defect::NoSuchRestartPolicy { host, policy } => error!(
                "Docker would not start {host}, because `{policy}` is not a restart policy",
                "Docker 不会启动 {host}，因为 `{policy}` 不是有效的重启策略"
            ),
            Defect::RestartWithoutNodesConf { host } => error!(
                "{host} would be restarted without its nodes.conf, which is in a tmpfs. It could \
                 not rejoin the cluster, and its replicas may copy its empty dataset",
                "{host} 的 nodes.conf 位于 tmpfs 中，重启后就会丢失。它将无法重新加入集群，\
                 它的从节点还可能复制它的空数据"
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
            Defect::OneSidedTls { from, to, mismatch } => {
                let why = mismatch_reason(from, to, *mismatch);
                error!("{from} cannot reach {to}, because {why}", "{from} 连不上 {to}，因为 {why}")
            }
            Defect::CreationWithOneSidedTls { creator, to, mismatch } => {
                let why = mismatch_reason("redis-cli", to, *mismatch);
                error!(
                    "{creator} cannot create the cluster, because {why}",
                    "{creator} 无法创建集群，因为 {why}"
                )
            }
            Defect::AnnouncesOtherTransport { from, to, uses_tls: true } => error!(
                "{from} cannot reach {to}, because it uses TLS and {to} announces its plain port",
                "{from} 连不上 {to}，因为它使用 TLS，而 {to} 通告的是明文端口"
            ),
            Defect::AnnouncesOtherTransport { from, to, uses_tls: false } => error!(
                "{from} cannot reach {to}, because it uses no TLS and {to} announces its TLS port",
                "{from} 连不上 {to}，因为它不使用 TLS，而 {to} 通告的是 TLS 端口"
            ),
            Defect::MixedBus { with, without } => {
                let without = Bilingual::new(|| abbreviated_names(without));
                error!(
                    "the cluster bus uses TLS on {with}, but not on {without}",
                    "{with} 的集群总线使用 TLS，{without} 的却没有使用"
                )
            }
            Defect::BusWithoutPort { hosts, uses_tls } => {
                let hosts = Bilingual::new(|| abbreviated_names(hosts));
                if *uses_tls {
                    return error!(
                        "the cluster bus uses TLS, but there is no TLS port on {hosts}",
                        "集群总线使用 TLS，但 {hosts} 没有 TLS 端口"
                    );
                }
                error!(
                    "the cluster bus uses no TLS, but there is only a TLS port on {hosts}",
                    "集群总线不使用 TLS，但 {hosts} 只有 TLS 端口"
                )
            }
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
            Defect::NoSuchRestartPolicy { .. } => text!(
                "`restart` takes `no`, `always`, `on-failure` or `unless-stopped`, and `condition` \
                 takes `none`, `on-failure` or `any`",
                "`restart` 可以是 `no`、`always`、`on-failure` 或 `unless-stopped`，`condition` \
                 可以是 `none`、`on-failure` 或 `any`"
            ),
            Defect::RestartWithoutNodesConf { .. } => text!(
                "replace the tmpfs with a volume, or set `restart: \"no\"`",
                "请把 tmpfs 换成卷，或者设置 `restart: \"no\"`"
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
            Defect::OneSidedTls { mismatch: TlsMismatch::OtherPort { port, .. }, .. }
            | Defect::CreationWithOneSidedTls {
                mismatch: TlsMismatch::OtherPort { port, .. },
                ..
            } => text!("use port {port}", "请使用端口 {port}"),
            Defect::OneSidedTls { .. } | Defect::AnnouncesOtherTransport { .. } => text!(
                "give every server and sentinel a `tls-port`, certificates and `tls-replication \
                 yes`, or none of them. A master needs this too, because a failover makes it a \
                 replica",
                "请给所有服务器和哨兵都配置 `tls-port`、证书和 `tls-replication yes`，或者都不配置。\
                 主节点也不例外，因为故障转移后它会变成从节点"
            ),
            Defect::CreationWithOneSidedTls { mismatch: TlsMismatch::NeedsTls, .. } => text!(
                "pass `--tls` and the certificates to redis-cli",
                "请给 redis-cli 加上 `--tls` 和证书"
            ),
            Defect::CreationWithOneSidedTls { .. } => text!(
                "remove `--tls`, or give every node a `tls-port`",
                "请去掉 `--tls`，或者给每个节点配置 `tls-port`"
            ),
            Defect::MixedBus { .. } | Defect::BusWithoutPort { .. } => text!(
                "give every node a `tls-port`, certificates, `tls-cluster yes` and \
                 `tls-replication yes`, or none of them",
                "请给所有节点都配置 `tls-port`、证书、`tls-cluster yes` 和 `tls-replication yes`，\
                 或者都不配置"
            ),
        }
    }
}

fn mismatch_reason(from: &str, to: &str, mismatch: TlsMismatch) -> Bilingual {
    match mismatch {
        TlsMismatch::NeedsTls => text!(
            "{to} accepts only TLS, and {from} connects without it",
            "{to} 只接受 TLS 连接，而 {from} 没有使用 TLS"
        ),
        TlsMismatch::LacksTls => text!(
            "{from} connects with TLS, and {to} has no `tls-port`",
            "{from} 使用 TLS 连接，而 {to} 没有 `tls-port`"
        ),
        TlsMismatch::OtherPort { uses_tls: true, .. } => text!(
            "{from} connects with TLS to the plain port of {to}",
            "{from} 用 TLS 连接 {to} 的明文端口"
        ),
        TlsMismatch::OtherPort { uses_tls: false, .. } => text!(
            "{from} connects without TLS to the TLS port of {to}",
            "{from} 用明文连接 {to} 的 TLS 端口"
        ),
    }
}
