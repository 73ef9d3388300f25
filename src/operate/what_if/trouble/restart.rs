//! Restarts masters so quickly that nobody fails over, as systemd or Kubernetes would.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::Serialize;

use super::cluster::tags::tag_of;
use super::deployment::Deployment;
use super::process::{Saves, saves};
use engine::base::{Dur, Id as _};
use engine::params::Config;
use engine::rerun::drills::RESTART;
use engine::rerun::readiness::{Drill, masters, quiet_copy};
use engine::service::{RunningAvailability, Service};
use engine::trace::HostId;
use engine::world::World;
use engine::world::plan::Action;

/// Enough time for a write to reach the replicas and the append-only file.
const WRITE_TIME: Dur = Dur::secs(2);

/// What a shard loses if its master restarts. The worst comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestartLoss {
    Nothing,
    /// The writes since the last dump.
    RecentWrites,
    Everything,
}

#[derive(Clone, Debug, Serialize)]
pub struct Restart {
    pub master: String,
    pub loses: RestartLoss,
}

/// Gives a rebuilt server, which keeps every write, the files of the real one for its next start.
/// Returns false if the replies do not show them.
pub(super) fn adopt_files(w: &mut World, server: HostId, saves: Option<Saves>) -> bool {
    let mut conf = w.saved_config(server).clone();
    match saves {
        Some(Saves::Aof) => return true,
        Some(Saves::Rdb) => conf.save = Config::default().save,
        Some(Saves::Nothing) => conf.save.clear(),
        Some(Saves::NoAof) | None => return false,
    }
    conf.appendonly = false;
    w.hosts[server].disk.conf = Some(Arc::new(conf));
    w.hosts[server].disk.rdb = None;
    true
}

/// Returns the restarts that need no drill, because the master saves nothing.
pub(super) fn certain_wipes(deployment: &Deployment) -> Option<Vec<Restart>> {
    let mut wipes = Vec::new();
    for node in deployment.nodes.iter().filter(|node| node.is_running() && node.heads_shard()) {
        if matches!(saves(node), Some(Saves::Nothing)) {
            let master = node.contact.name.clone();
            wipes.push(Restart { master, loses: RestartLoss::Everything });
        }
    }
    (!wipes.is_empty()).then_some(wipes)
}

/// Returns the loss for each master. Those with the same version and files share a drill. `None` if
/// a drill needs more than this many events.
pub(super) fn losses(w: &World, events: u64) -> Option<Vec<(HostId, RestartLoss)>> {
    let mut known = BTreeMap::new();
    let mut losses = Vec::new();
    for master in masters(&Service::of(w)) {
        let conf = w.saved_config(master);
        let version = w.plan.nodes[master.index()].rules.version;
        let kind = (version, conf.appendonly, conf.save.is_empty());
        let loss = *known.entry(kind).or_insert_with(|| drill(w, master, events));
        losses.push((master, loss?));
    }
    Some(losses)
}

/// Writes one key before the master's last dump and one after it, and sees which of them remain.
fn drill(w: &World, master: HostId, events: u64) -> Option<RestartLoss> {
    let slot = w.claimed(master).and_then(|slots| slots.iter().next()).unwrap_or(0);
    let [old, recent] = ["old", "recent"].map(|age| format!("{{{}}}{age}", tag_of(slot)));
    let mut before = quiet_copy(w);
    let mut send = |words: &[&str]| {
        let node = w.names.host_name(master).to_string();
        before.act(&Action::Command { node, words: words.iter().map(|&it| it.into()).collect() });
        before.run_for(WRITE_TIME);
    };
    send(&["SET", &old, "1"]);
    if !w.saved_config(master).save.is_empty() {
        send(&["SAVE"]);
    }
    send(&["SET", &recent, "1"]);
    if !before.db(master)?.contains(recent.as_bytes()) {
        return None;
    }
    let mut drill = Drill::strike(&before, &[master], &RESTART, RunningAvailability::default());
    drill.advance(&before, events, |_| {})?;
    let writers = masters(&drill.service());
    let is_kept = |key: &str| {
        let mut datasets = writers.iter().filter_map(|&writer| drill.world.db(writer));
        datasets.any(|data| data.contains(key.as_bytes()))
    };
    Some(if is_kept(&recent) {
        RestartLoss::Nothing
    } else if is_kept(&old) {
        RestartLoss::RecentWrites
    } else {
        RestartLoss::Everything
    })
}
