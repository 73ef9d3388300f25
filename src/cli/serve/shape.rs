//! The deployment that `slotscope serve` simulates if it is given no scenario.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

use super::ServeArgs;
use engine::base::release::REDIS_7_0;
use engine::base::{Error, error, tr};
use operate::ports;
use scenario::Source;

/// The first ports without `--port`.
const SERVER_PORT: u16 = 6379;
const CLUSTER_PORT: u16 = 7000;
const SENTINEL_PORT: u32 = 26379;

/// Generates a scenario from the options. It is text, because a saved session begins with it.
pub(super) fn from_options(args: &ServeArgs) -> Result<Source, Error> {
    let shape = ServedShape::of(args)?;
    let first_port = match args.port {
        Some(0) => Some(ports::find_free(shape.nodes() as usize, &[])?),
        given => given,
    };
    let mut tables = vec![
        format!("title = \"{}\"\nend = \"1s\"\n", shape.title()),
        shape.server_table(first_port, &config_lines(args)?),
    ];
    tables.extend(shape.sentinel_table(first_port));
    tables.push("[network]\npreset = \"loopback\"\n".into());
    let source = Source::new("served", tables.join("\n"), Path::new(""));
    Ok(Source { shown: tr!("the options", "命令行选项"), ..source })
}

/// Returns the keys `config` and `version` of the deployment, as TOML.
fn config_lines(args: &ServeArgs) -> Result<String, Error> {
    let mut config = BTreeMap::from([("save".to_string(), String::new())]);
    let programs = args.servers.programs()?;
    let version = programs.first().map_or(args.overrides.version, |real| real.release.version());
    if version.is_none_or(|version| version.release().includes(REDIS_7_0)) {
        // Client library test suites rely on DEBUG.
        config.insert("enable-debug-command".into(), "yes".into());
    }
    if let Some(word) = &args.password {
        config.extend(["requirepass", "masterauth"].map(|name| (name.into(), word.clone())));
    }
    config.extend(args.config.iter().cloned());
    let quoted = |text: &str| toml::Value::String(text.into()).to_string();
    let config: Vec<String> = config
        .iter()
        .map(|(name, value)| format!("{} = {}", quoted(name), quoted(value)))
        .collect();
    let mut config = format!("config = {{ {} }}", config.join(", "));
    if let Some(version) = args.overrides.version {
        let _ = write!(config, "\nversion = \"{version}\"");
    }
    Ok(config)
}

/// The deployment that the options describe.
#[derive(Clone, Copy)]
enum ServedShape {
    Standalone { replicas: u32 },
    Monitored { replicas: u32, sentinels: u32 },
    Cluster { masters: u32, replicas: u32 },
}

impl ServedShape {
    fn of(args: &ServeArgs) -> Result<ServedShape, Error> {
        match (args.masters, args.sentinels) {
            (None | Some(1), Some(sentinels)) => {
                Ok(ServedShape::Monitored { replicas: args.replicas.unwrap_or(2), sentinels })
            }
            (Some(_), Some(_)) => Err(error!(
                "--sentinels works with one master; for more, write a scenario file",
                "--sentinels 只支持一个主节点；需要多个时，请编写场景文件"
            )),
            (Some(1), None) => Ok(ServedShape::Standalone { replicas: args.replicas.unwrap_or(0) }),
            (Some(2), None) => Err(error!(
                "--masters 2: a cluster needs at least three masters, a standalone server is one",
                "--masters 2：集群至少需要三个主节点，单机服务器则是一个"
            )),
            (masters, None) => Ok(ServedShape::Cluster {
                masters: masters.unwrap_or(3),
                replicas: args.replicas.unwrap_or(1),
            }),
        }
    }

    fn title(self) -> &'static str {
        match self {
            ServedShape::Standalone { .. } => "A server for real clients",
            ServedShape::Monitored { .. } => "A master with sentinels for real clients",
            ServedShape::Cluster { .. } => "A cluster for real clients",
        }
    }

    fn nodes(self) -> u32 {
        match self {
            ServedShape::Standalone { replicas } => 1 + replicas,
            ServedShape::Monitored { replicas, sentinels } => 1 + replicas + sentinels,
            ServedShape::Cluster { masters, replicas } => masters * (1 + replicas),
        }
    }

    /// Returns the table of the servers, as TOML.
    fn server_table(self, first_port: Option<u16>, config: &str) -> String {
        match self {
            ServedShape::Standalone { replicas } | ServedShape::Monitored { replicas, .. } => {
                let port = first_port.unwrap_or(SERVER_PORT);
                format!("[replication]\nreplicas = {replicas}\nbase-port = {port}\n{config}\n")
            }
            ServedShape::Cluster { masters, replicas } => {
                let port = first_port.unwrap_or(CLUSTER_PORT);
                format!(
                    "[cluster]\nmasters = {masters}\nreplicas-per-master = {replicas}\n\
                     base-port = {port}\n{config}\nform = \"nodes.conf\"\n"
                )
            }
        }
    }

    fn sentinel_table(self, first_port: Option<u16>) -> Option<String> {
        let ServedShape::Monitored { replicas, sentinels } = self else { return None };
        let port = first_port.map_or(SENTINEL_PORT, |first| u32::from(first) + 1 + replicas);
        Some(format!("[sentinel]\nsentinels = {sentinels}\nbase-port = {port}\n"))
    }
}
