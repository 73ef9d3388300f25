//! Asks copies of real processes for their state and their data.

use std::sync::Arc;

use super::miniature::as_declared;
use super::{RealHost, RealProcess, bridge, files::SENTINEL_CONF};
use crate::base::{Id as _, NodeTime};
use crate::params::{Config, SentinelConf, parse_sentinel_conf};
use crate::real_server::wire::{COPY_FOLDER, Note};
use crate::redis::bus::{Bus, node::Flags, time::Mstime};
use crate::redis::data::files::rdb::RdbFile;
use crate::redis::registry::Registry;
use crate::redis::rules::PfailCheck;
use crate::redis::sentinel::Sentinel;
use crate::redis::server::Server;
use crate::redis::server::portrait::{SelfReport, portray_bus};
use crate::redis::{
    AofImage, Cx, Databases, Disk, Input, NodesFile, NodesImage, Rdb, Recorder, StoredData,
};
use crate::redis_output::{InfoSection, parse_cluster_info, parse_info};
use crate::resp::{Value, split_args};
use crate::trace::{Fact, FactId, HostId, Level, NodeId, Trace};
use crate::world::{NODES_CONF, World, host::Program, turn::context};

impl RealHost {
    /// Returns a copy's replies. There are none while the process is in a call that blocks.
    pub(super) fn ask(&self, commands: &[&[&str]]) -> Vec<Value> {
        self.ask_after(vec![Note::OnCopy], commands)
    }

    /// Like [`RealHost::ask`], but the copy does not wait for a call that blocks.
    fn ask_in_a_hurry(&self, commands: &[&[&str]]) -> Vec<Value> {
        self.ask_after(vec![Note::OnCopy, Note::Hurry], commands)
    }

    fn ask_after(&self, mut notes: Vec<Note>, commands: &[&[&str]]) -> Vec<Value> {
        let Some(process) = &self.process else { return Vec::new() };
        notes.extend(process.bridge.questions(commands));
        notes.push(process.clocks.clone());
        let (output, _) = self.shared().machine.turn(&notes);
        bridge::answers(&output)
    }

    /// Returns the data of the running process. If it cannot answer, as while it loads a file,
    /// returns its last answer.
    pub(in crate::world) fn data(&self) -> Option<&Arc<Databases>> {
        let process = self.process.as_ref()?;
        Some(
            process.data.get_or_init(|| self.dump(process).unwrap_or(process.earlier_data.clone())),
        )
    }

    fn dump(&self, process: &RealProcess) -> Option<Arc<Databases>> {
        let file = format!("{}/{}", COPY_FOLDER.to_string_lossy(), process.conf.dbfilename);
        self.shared().machine.remove_file(&file);
        if self.ask_in_a_hurry(&[&["SAVE"]]).first().is_some_and(Value::is_error) {
            // SAVE is refused while a child is saving.
            self.ask_in_a_hurry(&[&["SHUTDOWN", "SAVE", "NOW", "FORCE"]]);
        }
        let bytes = self.shared().machine.read_file(&file)?;
        Some(as_declared(RdbFile::read_any_version(&bytes).ok()?.rdb.data, process.conf.declared))
    }

    fn server_report(&self, conf: &Config, names: &mut Registry) -> Option<SelfReport> {
        let questions: [&[&str]; 4] = [
            &["INFO", "replication"],
            &["INFO", "persistence"],
            &["CLUSTER", "NODES"],
            &["CLUSTER", "INFO"],
        ];
        let answers = self.ask(&questions);
        let [replication, persistence, nodes, state] = answers.as_slice() else { return None };
        let sections = [parse_info(replication.as_bytes()?), parse_info(persistence.as_bytes()?)];
        let fields = sections.into_iter().flatten().flatten().flat_map(|section| section.fields);
        let info = InfoSection { title: String::new(), fields: fields.collect() };
        if !conf.cluster_enabled {
            return Some(SelfReport { info, cluster: None });
        }
        let state = parse_cluster_info(state.as_bytes()?).ok()?;
        let nodes = NodesImage::read(nodes.as_bytes()?, names).ok()?;
        let nodes = NodesImage { current_epoch: state.current_epoch, ..nodes };
        Some(SelfReport { info, cluster: Some((Arc::new(nodes), state)) })
    }

    /// Returns the `sentinel` lines of the file, which a sentinel rewrites at every change.
    fn sentinel_conf(&self) -> Option<SentinelConf> {
        let file = self.shared().machine.read_file(SENTINEL_CONF)?;
        let file = String::from_utf8_lossy(&file);
        let mut lines = Vec::from_iter(file.lines().filter(|line| line.starts_with("sentinel ")));
        // A sentinel writes passwords without quotes, even those that need them.
        lines.retain(|line| parses_as_written(line));
        parse_sentinel_conf(SENTINEL_CONF, lines.join("\n")).ok()?.sentinel
    }
}

impl World {
    /// Brings the portraits of all real processes up to date. Between two calls, they only follow
    /// the changes that a process logs or saves.
    pub(crate) fn look_at_real_nodes(&mut self) {
        for host in self.node_hosts() {
            self.look_at_real_node(host);
        }
    }

    fn look_at_real_node(&mut self, host: HostId) {
        if self.real_process(host).is_some_and(|process| process.is_portrait_old) {
            self.portray(host);
        }
    }

    /// Like [`World::look_at_real_node`], if the process has logged or saved a change.
    pub(in crate::world) fn look_at_changed_real_node(&mut self, host: HostId) {
        if self.real_process(host).is_some_and(|process| process.needs_portrait) {
            self.portray(host);
        }
    }

    pub(super) fn portray(&mut self, host: HostId) {
        for fact in self.repaint(host) {
            self.emit_real(host, fact, FactId::NONE);
        }
    }

    /// Replaces the portrait of a process, if it answers. Returns the changes that no log shows.
    pub(super) fn repaint(&mut self, host: HostId) -> Vec<Fact> {
        let before = self.hosts[host].program.take();
        let portrait = match self.plan.nodes[host.index()].sentinel {
            Some(_) => self.portray_sentinel(host, before.as_ref()),
            None => self.portray_server(host, before.as_ref()),
        };
        let mut changes = Vec::new();
        if let (Some(old), Some(new)) = (bus_of(before.as_ref()), bus_of(portrait.as_ref())) {
            changes = table_changes(old, new, &self.names);
        }
        let may_suspect_from = self.next_unlogged_suspicion(host, portrait.as_ref());
        if portrait.is_some()
            && let Some(process) = self.real_process(host)
        {
            process.is_portrait_old = false;
            process.needs_portrait = false;
            process.may_suspect_from = may_suspect_from;
        }
        self.hosts[host].program = portrait.or(before);
        changes
    }

    /// Replaces the table in a node's portrait with the one in its nodes.conf. Returns the changes.
    pub(super) fn repaint_table(&mut self, host: HostId) -> Option<Vec<Fact>> {
        let h = &mut self.hosts[host];
        let file = h.real.as_ref()?.shared().machine.read_file(NODES_CONF)?;
        let nodes = Arc::new(NodesImage::read(&file, &mut self.names).ok()?);
        h.disk.nodes_conf = Some(NodesFile::Image(nodes.clone()));
        let old = self.bus(host)?;
        let conf = old.conf.clone();
        let state_ok = old.state_ok;
        let new = self.without_effects(host, |cx| portray_bus(cx, conf, &nodes, state_ok));
        let changes = table_changes(self.bus(host)?, &new, &self.names);
        if let Some(Program::Server(server)) = &mut self.hosts[host].program {
            server.bus = Some(new);
        }
        Some(changes)
    }

    /// A master that checks for a quorum as soon as it suspects a node does not log the suspicion.
    /// Returns the earliest time at which that can happen.
    fn next_unlogged_suspicion(
        &self,
        host: HostId,
        portrait: Option<&Program>,
    ) -> Option<NodeTime> {
        let h = &self.hosts[host];
        let is_silent = h.rules.cluster.pfail_checks_quorum == PfailCheck::Masters;
        let bus = bus_of(portrait).filter(|bus| is_silent && bus.me().is_master())?;
        let of_next_ping = h.clock.read(self.now).ms() + bus.conf.cluster_node_timeout;
        let of_sent_pings = bus.nodes.all().filter_map(|(node, _)| bus.pfail_time(node));
        Some(NodeTime(of_sent_pings.map(Mstime::ms).fold(of_next_ping, u64::min) * 1000))
    }

    /// Returns whether that time has come, and a node that is not flagged yet has indeed been
    /// silent for the node timeout.
    pub(super) fn may_suspect_silently(&self, host: HostId) -> bool {
        let h = &self.hosts[host];
        let now = h.clock.read(self.now);
        let process = h.real.as_ref().and_then(|real| real.process.as_ref());
        let Some((process, bus)) = process.zip(self.bus(host)) else { return false };
        let is_silent = |node| {
            let heard_at = self.names.owner(node).and_then(|peer| process.heard_at.get(&peer));
            heard_at.is_none_or(|at| at.ms() + bus.conf.cluster_node_timeout <= now.ms())
        };
        let mut others = bus.rows().filter(|row| !row.is(Flags::MYSELF) && !row.is(Flags::FAILING));
        process.may_suspect_from.is_some_and(|from| from <= now)
            && others.any(|row| is_silent(row.id))
    }

    pub(super) fn note_senders(&mut self, host: HostId, inputs: &[(Input, FactId)]) {
        let now = self.hosts[host].clock.read(self.now);
        for (input, _) in inputs {
            let Input::Message { conn, .. } = *input else { continue };
            let conn = self.net.conn(conn);
            let sender = conn.hosts[1 - conn.side_of(host)];
            if conn.is_bus()
                && let Some(process) = self.real_process(host)
            {
                process.heard_at.insert(sender, now);
            }
        }
    }

    fn portray_server(&mut self, host: HostId, before: Option<&Program>) -> Option<Program> {
        let h = &mut self.hosts[host];
        let real = h.real.as_ref()?;
        let conf = real.process.as_ref()?.conf.clone();
        let report = real.server_report(&conf, &mut self.names)?;
        if let Some((nodes, _)) = &report.cluster {
            h.disk.nodes_conf = Some(NodesFile::Image(nodes.clone()));
        }
        let pid = h.pid;
        let before =
            if let Some(Program::Server(server)) = before { Some(&**server) } else { None };
        let access =
            self.plan.nodes[host.index()].access.at_start(&conf, h.rules.version.release());
        let mut server =
            self.without_effects(host, |cx| Server::portrait(cx, conf, pid, &report, before));
        server.sessions.access = access;
        Some(Program::Server(Box::new(server)))
    }

    fn portray_sentinel(&mut self, host: HostId, before: Option<&Program>) -> Option<Program> {
        let h = &mut self.hosts[host];
        let real = h.real.as_ref()?;
        let conf = real.process.as_ref()?.conf.clone();
        let file = Arc::new(real.sentinel_conf()?);
        let mut questions = vec![vec!["INFO", "sentinel"]];
        for master in &file.masters {
            for topic in ["MASTER", "REPLICAS", "SENTINELS"] {
                questions.push(vec!["SENTINEL", topic, &master.name]);
            }
        }
        let answers = real.ask(&Vec::from_iter(questions.iter().map(Vec::as_slice)));
        let (info, groups) = answers.split_first()?;
        h.disk.sentinel_conf = Some(file.clone());
        let pid = h.pid;
        let before = if let Some(Program::Sentinel(one)) = before { Some(&**one) } else { None };
        let sentinel = self.without_effects(host, |cx| {
            let mut sentinel = Sentinel::boot(cx, conf, &file, &Disk::default(), pid);
            let is_in_tilt = info.as_str().is_some_and(|info| info.contains("sentinel_tilt:1"));
            sentinel.tilt_start = is_in_tilt.then_some(cx.now.ms() as i64);
            let (groups, _) = groups.as_chunks();
            for (master, [own, replicas, sentinels]) in file.masters.iter().zip(groups) {
                let mut descriptions = vec![own];
                descriptions.extend(replicas.as_array().into_iter().flatten());
                descriptions.extend(sentinels.as_array().into_iter().flatten());
                sentinel.portray_group(cx, &master.name, &descriptions, before);
            }
            sentinel
        });
        Some(Program::Sentinel(Box::new(sentinel)))
    }

    /// Calls `start` with a context whose events and effects are thrown away.
    fn without_effects<T>(&mut self, host: HostId, start: impl FnOnce(&mut Cx<'_>) -> T) -> T {
        let mut trace = Trace::new(Level::Headline);
        let trace = Recorder::new(&mut trace, self.now);
        let h = &mut self.hosts[host];
        let cx = context!(self, host, h);
        start(&mut Cx { trace, out: &mut Vec::new(), nodes_conf: &mut None, ..cx })
    }

    /// Notes what a process that is about to end leaves on its disk.
    pub(super) fn portray_files(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        let Some(real) = &h.real else { return };
        let Some(process) = &real.process else { return };
        let dump = real.shared().machine.read_file(&process.conf.dbfilename);
        let dump = dump.and_then(|bytes| RdbFile::read_any_version(&bytes).ok());
        h.disk.rdb = dump.map(|file| {
            Arc::new(Rdb { data: as_declared(file.rdb.data, process.conf.declared), ..file.rdb })
        });
        // The portrait may know of changes that the server has not saved.
        let table = real.shared().machine.read_file(NODES_CONF);
        if let Some(Ok(nodes)) = table.map(|file| NodesImage::read(&file, &mut self.names)) {
            h.disk.nodes_conf = Some(NodesFile::Image(Arc::new(nodes)));
        }
        // A server writes to its append-only file before it replies.
        if process.conf.appendonly
            && let Some(data) = real.data()
        {
            let data = StoredData::Data(data.clone());
            h.disk.aof = Some(Box::new(AofImage {
                written: data.clone(),
                synced: data,
                ..AofImage::default()
            }));
        }
    }
}

/// Returns false for a line of sentinel.conf whose password is not one plain word.
fn parses_as_written(line: &str) -> bool {
    let password = match line.strip_prefix("sentinel auth-pass ") {
        Some(rest) => rest.split_once(' ').map(|(_, password)| password),
        None => line.strip_prefix("sentinel sentinel-pass "),
    };
    password.is_none_or(|word| split_args(word.as_bytes()).is_ok_and(|words| words.len() == 1))
}

fn bus_of(program: Option<&Program>) -> Option<&Bus> {
    match program? {
        Program::Server(server) => server.bus.as_ref(),
        _ => None,
    }
}

/// Returns the facts that the model records when its table changes in this way.
fn table_changes(old: &Bus, new: &Bus, names: &Registry) -> Vec<Fact> {
    let mut facts = Vec::new();
    if let Some(from) = old.master_of(old.me())
        && new.me().may_vote()
    {
        facts.push(Fact::Promoted { from });
    }
    // The order of a table is random, and that of the names is not.
    let mut rows = Vec::from_iter(new.rows().filter(|row| !row.is(Flags::MYSELF)));
    rows.sort_by_key(|row| names.node_name(row.id).0);
    for row in rows {
        let known = old.find(row.id).map(|node| old.row(node));
        let mut gained = (**names.slots(row.slots)).clone();
        if let Some(known) = known {
            gained.remove_all(names.slots(known.slots));
        }
        if let Some(slot) = gained.iter().next() {
            let from = old.owners.get(slot).unwrap_or(NodeId::NONE);
            facts.push(Fact::SlotsMoved { to: row.id, from, count: gained.len() });
        }
        if row.timed_out() && known.is_some_and(|known| !known.is(Flags::FAILING)) {
            facts.push(Fact::Pfail { node: row.id });
        }
        if known.is_some_and(|known| known.timed_out()) && !row.is(Flags::FAILING) {
            facts.push(Fact::PfailCleared { node: row.id });
        }
    }
    if old.me().id == new.me().id {
        let forgotten = old.rows().filter(|row| !row.in_handshake() && new.find(row.id).is_none());
        facts.extend(forgotten.map(|row| Fact::NodeForgotten { node: row.id }));
    }
    facts
}
