//! The files of a real node.

use std::sync::Arc;

use crate::base::Error;
use crate::params::{Config, SetContext};
use crate::real_server::{Executable, Machine, PROTECTED_BUS};
use crate::redis::registry::Registry;
use crate::redis::request::Command;
use crate::redis::{Disk, data::files::rdb::RdbFile};
use crate::trace::HostId;
use crate::world::conf_file::Site;
use crate::world::plan::NodeSpec;
use crate::world::{NODES_CONF, World};

pub(super) const SENTINEL_CONF: &str = "sentinel.conf";
const REDIS_CONF: &str = "redis.conf";

/// The command line has what depends on the program, because the files outlast an upgrade.
pub(super) fn arguments(node: &NodeSpec, program: &Executable) -> Vec<String> {
    if node.sentinel.is_some() {
        return vec![SENTINEL_CONF.into(), "--sentinel".into()];
    }
    let mut words = vec![REDIS_CONF.to_string()];
    if program.protects_bus {
        words.extend([format!("--{PROTECTED_BUS}"), "no".into()]);
    }
    words
}

pub(super) fn is_configuration(path: &[u8]) -> bool {
    memchr::memmem::find(path, b".conf").is_some()
}

/// Writes the files with which a node starts for the first time.
pub(super) fn write_first(
    machine: &mut dyn Machine,
    node: &NodeSpec,
    disk: &Disk,
    names: &Registry,
    scaled_settings: &str,
) -> Result<(), Error> {
    machine.wipe()?;
    let mut conf = node.conf_text(Site::World);
    if node.sentinel.is_some() {
        machine.write_file(SENTINEL_CONF, conf.as_bytes())?;
    } else {
        conf += scaled_settings;
        machine.write_file(REDIS_CONF, conf.as_bytes())?;
    }
    if let Some(file) = &disk.nodes_conf {
        let mut image = file.image().into_owned();
        // Without shard ids, a server would invent them, and save the file for each that it learns.
        image.tells_shards = node.rules.texts.tells_shards;
        machine.write_file(NODES_CONF, image.text(names).as_bytes())?;
    }
    if let Some(rdb) = &disk.rdb {
        let file = RdbFile::new((**rdb).clone(), 0, 0);
        machine.write_file(&node.conf.dbfilename, &file.write())?;
    }
    Ok(())
}

/// Does to `conf` and `saved` what a successful request has done to the configuration of a real
/// process, and to its file. Returns whether `conf` has changed.
pub(super) fn follow_config(
    conf: &mut Arc<Config>,
    saved: &mut Option<Arc<Config>>,
    request: &Command,
) -> bool {
    let [name, subcommand, pairs @ ..] = &request[..] else { return false };
    if !name.eq_ignore_ascii_case(b"CONFIG") {
        return false;
    }
    if subcommand.eq_ignore_ascii_case(b"REWRITE") {
        *saved = Some(conf.clone());
    }
    let context = SetContext { loading: false, local_client: true };
    subcommand.eq_ignore_ascii_case(b"SET")
        && Arc::make_mut(conf).config_set(pairs, context).is_ok()
}

impl World {
    /// Makes a real node start with new files the next time.
    pub(in crate::world) fn wipe_real(&mut self, host: HostId) {
        if let Some(real) = &mut self.hosts[host].real {
            real.has_files = false;
        }
    }

    /// Puts the files of a real node on its disk.
    pub(in crate::world) fn write_back_real(&mut self, host: HostId) {
        if let Some(real) = &self.hosts[host].real {
            real.shared().machine.write_back();
        }
    }

    /// Returns how many bytes a power loss has taken. `None` if the node is not real.
    pub(in crate::world) fn lose_real_page_cache(&mut self, host: HostId) -> Option<u64> {
        Some(self.hosts[host].real.as_ref()?.shared().machine.lose_unsynced())
    }

    pub(in crate::world) fn remove_real_file(&mut self, host: HostId, name: &str) -> Option<bool> {
        Some(self.hosts[host].real.as_ref()?.shared().machine.remove_file(name))
    }
}
