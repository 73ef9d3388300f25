//! nodes.conf: the node table on disk, from which a restarted node loads its state.
//!
//! A saved file is held as a copy of the table, and is rendered in Redis's exact text format only
//! when it is read.

use std::fmt::Write as _;
use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use super::node::{Flags, Heartbeat, ME, Node, Row};
use super::{Bus, Todo, table::SavedTable, time::Mstime};
use crate::base::Address;
use crate::params::Config;
use crate::redis::registry::{ClaimId, Endpoint, EndpointId, NodeName, Registry};
use crate::redis::{Cx, DiskWrite};
use crate::redis_output::{self, OpenSlot, parse_nodes};
use crate::slot::SlotSet;
use crate::trace::{Fact, NodeId};

/// Slots being migrated or imported, each paired with its target or source node.
pub type OpenList = Vec<(u16, NodeId)>;

/// Why a nodes.conf cannot be loaded.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum NodesConfError {
    #[error("{}", .0.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"))]
    InvalidLines(Vec<redis_output::TextError>),
    /// The message of [`redis_output::NodesText::check_loadable`].
    #[error("{0}")]
    NotLoadable(String),
    #[error("{0} is not a node id: it must consist of 40 hexadecimal digits")]
    InvalidId(redis_output::NodeName),
}

/// One node line of the file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeLine {
    pub id: NodeId,
    pub endpoint: EndpointId,
    pub hostname: Option<Arc<str>>,
    pub flags: Flags,
    pub master: Option<NodeId>,
    pub heartbeat: Heartbeat,
    pub config_epoch: u64,
    pub connected: bool,
    pub slots: ClaimId,
    /// The shard id that the node announced. See `Bus::shard`.
    pub shard: Option<NodeId>,
}

/// The content of a nodes.conf.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct NodesImage {
    pub nodes: Vec<NodeLine>,
    /// Slots that are being migrated, with their targets: `[slot->-node]` on the `myself` line.
    /// `importing` contains the slots being imported, with their sources: `[slot-<-node]`.
    pub migrating: OpenList,
    pub importing: OpenList,
    pub current_epoch: u64,
    pub last_vote_epoch: u64,
    /// Whether the lines contain shard ids.
    pub tells_shards: bool,
}

/// A nodes.conf on disk.
#[derive(Clone, Debug)]
pub enum NodesFile {
    /// Read from a real file.
    Image(Arc<NodesImage>),
    /// The table that all nodes of a formed cluster begin with, and which of its lines is this
    /// node's.
    Shared(Arc<NodesImage>, usize),
    /// Saved by a simulated node.
    Saved(Arc<SavedTable>),
}

impl NodesFile {
    pub fn image(&self) -> Cow<'_, NodesImage> {
        match self {
            NodesFile::Image(image) => Cow::Borrowed(image),
            NodesFile::Shared(image, me) => {
                let mut image = NodesImage::clone(image);
                image.nodes[*me].flags |= Flags::MYSELF;
                Cow::Owned(image)
            }
            NodesFile::Saved(table) => Cow::Owned(table.image()),
        }
    }

    /// Returns the file without the nodes of other shards.
    pub(crate) fn own_shard(&self) -> NodesFile {
        let master_of = |line: &NodeLine| line.master.unwrap_or(line.id);
        let mut image = self.image().into_owned();
        let my_master = image.myself().map(master_of);
        image.nodes.retain(|line| Some(master_of(line)) == my_master);
        NodesFile::Image(Arc::new(image))
    }

    /// Returns the line of the node that the file belongs to.
    pub fn myself(&self) -> Option<NodeLine> {
        match self {
            NodesFile::Image(image) => image.myself().cloned(),
            NodesFile::Shared(image, me) => {
                let mut line = image.nodes[*me].clone();
                line.flags |= Flags::MYSELF;
                Some(line)
            }
            NodesFile::Saved(table) => Some(table.myself()),
        }
    }
}

impl NodesImage {
    pub(crate) fn myself(&self) -> Option<&NodeLine> {
        self.nodes.iter().find(|line| line.flags.contains(Flags::MYSELF))
    }

    /// Returns the content of the file, exactly as Redis writes it.
    ///
    /// redis: clusterGenNodesDescription, clusterSaveConfig @7.0.15
    pub fn text(&self, names: &Registry) -> String {
        let mut out = String::new();
        for line in &self.nodes {
            let open = line
                .flags
                .contains(Flags::MYSELF)
                .then_some((&self.migrating[..], &self.importing[..]));
            let shard = self.tells_shards.then(|| self.shard_of(line));
            out.push_str(&line.text(names, names.endpoint_of(line.endpoint), open, shard));
            out.push('\n');
        }
        out.push_str(&format!(
            "vars currentEpoch {} lastVoteEpoch {}\n",
            self.current_epoch, self.last_vote_epoch
        ));
        out
    }

    /// Returns the id of the node's shard. See `Bus::shard`.
    fn shard_of(&self, line: &NodeLine) -> NodeId {
        let master = self.nodes.iter().find(|other| Some(other.id) == line.master);
        let announced = line.shard.or(master.and_then(|master| master.shard));
        announced.or(line.master).unwrap_or(line.id)
    }

    /// Parses a nodes.conf written by a simulated or real server.
    ///
    /// # Errors
    /// If the file has invalid lines or ids, or not exactly one line of the node itself.
    ///
    /// redis: clusterLoadConfig @7.0.15
    pub fn read(file: &[u8], names: &mut Registry) -> Result<NodesImage, NodesConfError> {
        let found = parse_nodes(file).map_err(NodesConfError::InvalidLines)?;
        found.check_loadable().map_err(NodesConfError::NotLoadable)?;
        let mut node = |name: redis_output::NodeName| match NodeName::from_hex(name.as_str()) {
            Some(name) => Ok(names.node(name)),
            None => Err(NodesConfError::InvalidId(name)),
        };
        let mut image = NodesImage::default();
        let mut ids = Vec::new();
        for line in &found.nodes {
            ids.push((node(line.name)?, line.master.map(&mut node).transpose()?));
            for open in &line.open {
                match *open {
                    OpenSlot::Migrating(slot, to) => image.migrating.push((slot, node(to)?)),
                    OpenSlot::Importing(slot, from) => image.importing.push((slot, node(from)?)),
                }
            }
        }
        for (line, (id, master)) in found.nodes.iter().zip(ids) {
            let shard =
                line.aux.iter().find_map(|aux| NodeName::from_hex(aux.strip_prefix("shard-id=")?));
            image.tells_shards |= shard.is_some();
            let ip = (!line.ip.is_empty()).then(|| Address::parse(&line.ip));
            let mut slots = SlotSet::EMPTY;
            for &(first, last) in line.slots.iter() {
                slots.insert_range(first..=last);
            }
            let mut flags = Flags::empty();
            for word in line.flags.to_string().split(',') {
                flags
                    .extend(Flags::printed().find(|(_, name)| *name == word).map(|(flag, _)| flag));
            }
            image.nodes.push(NodeLine {
                id,
                endpoint: names.endpoint(Endpoint { ip, port: line.port, cport: line.cport }),
                hostname: Some(line.hostname.as_str())
                    .filter(|host| !host.is_empty())
                    .map(Arc::from),
                flags,
                master,
                heartbeat: Heartbeat {
                    ping_sent: Mstime::read(line.ping_sent.max(0) as u64),
                    pong_received: Mstime::read(line.pong_received.max(0) as u64),
                },
                config_epoch: line.epoch,
                connected: line.connected,
                slots: names.claim(&slots),
                shard: shard.map(|shard| names.node(shard.of_shard())),
            });
        }
        if let Some(vars) = found.vars {
            image.current_epoch = vars.current_epoch;
            image.last_vote_epoch = vars.last_vote_epoch;
        }
        Ok(image)
    }
}

/// Formats node flags like CLUSTER NODES. redis: representClusterNodeFlags @7.0.15
pub fn flags_text(flags: Flags) -> String {
    let set = Flags::printed().filter(|&(flag, _)| flags.contains(flag));
    let names = Vec::from_iter(set.map(|(_, name)| name));
    if names.is_empty() { "noflags".to_string() } else { names.join(",") }
}

type OpenSlots<'a> = (&'a [(u16, NodeId)], &'a [(u16, NodeId)]);

impl NodeLine {
    /// Formats this entry as a CLUSTER NODES line, without the newline. If `shard` is given, uses
    /// the nodes.conf format of Redis 7.2 and later.
    pub fn text(
        &self,
        names: &Registry,
        endpoint: Endpoint,
        open: Option<OpenSlots<'_>>,
        shard: Option<NodeId>,
    ) -> String {
        let ip = endpoint.ip.map_or(String::new(), |ip| ip.to_string());
        let master = self.master.map_or("-".into(), |id| names.node_name(id).to_string());
        let mut host = self.hostname.as_deref().map_or(String::new(), |h| format!(",{h}"));
        if let Some(shard) = shard {
            let comma = if host.is_empty() { "," } else { "" };
            host += &format!("{comma},tls-port=0,shard-id={}", names.node_name(shard).of_shard());
        }
        let flags = flags_text(self.flags);
        let link = if self.connected { "connected" } else { "disconnected" };
        let id = names.node_name(self.id);
        let sent = Mstime::or_zero(self.heartbeat.ping_sent);
        let received = Mstime::or_zero(self.heartbeat.pong_received);
        let port = endpoint.port;
        let cport = endpoint.cport;
        let epoch = self.config_epoch;
        let mut out = String::with_capacity(192);
        // Writing to a string never fails.
        let _ = write!(
            out,
            "{id} {ip}:{port}@{cport}{host} {flags} {master} {sent} {received} {epoch} {link}"
        );
        if self.slots != ClaimId::EMPTY {
            let _ = write!(out, " {}", names.slots(self.slots));
        }
        if let Some((migrating, importing)) = open {
            // A slot that is both migrating and importing is shown as migrating.
            let mut open = BTreeMap::new();
            open.extend(importing.iter().map(|&(slot, node)| (slot, ("-<-", node))));
            open.extend(migrating.iter().map(|&(slot, node)| (slot, ("->-", node))));
            for (slot, (arrow, node)) in open {
                let _ = write!(out, " [{slot}{arrow}{}]", names.node_name(node));
            }
        }
        out
    }
}

impl Bus {
    /// The migrating slots and the importing slots, each in ascending order.
    pub fn open_slots(&self) -> (OpenList, OpenList) {
        let list =
            |open: &BTreeMap<u16, NodeId>| open.iter().map(|(&slot, &node)| (slot, node)).collect();
        (list(&self.migrating_to), list(&self.importing_from))
    }

    /// redis: clusterSaveConfig @7.0.15
    pub fn save(&mut self, cx: &mut Cx<'_>, sync: bool) {
        self.todo.remove(Todo::SAVE_CONFIG | Todo::FSYNC_CONFIG);
        let tells_shards = cx.rules.texts.tells_shards;
        if tells_shards {
            cx.names.set_shard(self.id(ME), self.shard(ME));
        }
        let (migrating, importing) = self.open_slots();
        let rest = NodesImage {
            nodes: Vec::new(),
            migrating,
            importing,
            current_epoch: self.current_epoch,
            last_vote_epoch: self.last_vote_epoch,
            tells_shards,
        };
        // Removing the old file first lets the table update its snapshot in place.
        *cx.nodes_conf = None;
        let file = NodesFile::Saved(self.nodes.snapshot(rest));
        *cx.nodes_conf = Some(file.clone());
        cx.persist(DiskWrite::NodesConf { file, sync });
    }

    /// Restores a node's state from nodes.conf at startup.
    ///
    /// redis: clusterLoadConfig @7.0.15
    pub fn load(cx: &mut Cx<'_>, conf: Arc<Config>, image: &NodesImage) -> Bus {
        let myself = image.myself().expect("the parser checks that there is a myself line");
        let rng_name = cx.random_stream("node id");
        let mut bus = Bus::named(cx, conf, cx.names.node_name(myself.id), rng_name);
        bus.load_lines(cx, &Vec::from_iter(&image.nodes));
        bus.migrating_to = image.migrating.iter().copied().collect();
        bus.importing_from = image.importing.iter().copied().collect();
        let config_epochs = bus.rows().map(|row| row.config_epoch);
        bus.current_epoch = config_epochs.fold(image.current_epoch, u64::max);
        bus.last_vote_epoch = image.last_vote_epoch;
        bus.update_myself(cx);
        cx.emit(Fact::NodeConfigLoaded { node: bus.id(ME) });
        bus
    }

    pub(super) fn load_lines(&mut self, cx: &mut Cx<'_>, lines: &[&NodeLine]) {
        for line in lines {
            self.load_row(cx, line);
        }
        for line in lines {
            let node = self.find_or_add(cx, line.id);
            if let Some(master) = line.master {
                let master = self.find_or_add(cx, master);
                self.attach_to_master(node, master);
            }
            if line.slots != ClaimId::EMPTY {
                let slots = cx.names.slots(line.slots).clone();
                // Ignore the returned processing time, which is already part of the measured
                // startup time.
                self.move_slots(cx, &slots, Some(line.slots), Some(node));
            }
        }
    }

    fn find_or_add(&mut self, cx: &Cx<'_>, id: NodeId) -> Node {
        self.find(id).unwrap_or_else(|| {
            let row = Row::new(id, Flags::empty(), cx.now.into());
            self.nodes.insert(cx.names.node_name(id), row)
        })
    }

    /// Loads all of a line but the node's master and slots.
    fn load_row(&mut self, cx: &Cx<'_>, line: &NodeLine) {
        let now = Mstime::from(cx.now);
        let node = self.find_or_add(cx, line.id);
        // Saved times only tell whether something has happened at all.
        let heartbeat = Heartbeat {
            ping_sent: line.heartbeat.ping_sent.and(Some(now)),
            pong_received: line.heartbeat.pong_received.and(Some(now)),
        };
        self.nodes.set_heartbeat(node, heartbeat);

        let mut row = self.row_mut(node);
        // Flags that CLUSTER NODES does not print are not saved.
        row.flags = line.flags & Flags::printed().map(|(flag, _)| flag).collect();
        row.endpoint = line.endpoint;
        row.shard = line.shard;
        if row.rare().hostname != line.hostname {
            row.rare_mut().hostname = line.hostname.clone();
        }
        if row.failed() {
            row.rare_mut().fail_time = Some(now);
        }
        // A replica's line contains its master's epoch, not its own.
        let has_own_epoch = line.master.is_none() || cx.rules.cluster.loads_replica_epoch;
        row.config_epoch = if has_own_epoch { line.config_epoch } else { 0 };
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    /// The nodes.conf of a master that is migrating a slot to a node it has not yet reached.
    const FILE: &str = "\
        07c37dfeb235213a872192d90877d0cd55635b91 127.0.0.1:30004@31004,host-4 slave,fail? \
                        e7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca 1426238317239 0 4 \
                        disconnected\ne7d1eecce10fd6bb5eb35b9f99a514335d9ba9ca ::1:30001@31001 \
                        myself,master - 0 0 1 connected 0-5460 5462 \
                        [77->-07c37dfeb235213a872192d90877d0cd55635b91]\nvars currentEpoch 6 \
                        lastVoteEpoch 4\n";

    #[test]
    fn writes_back_what_it_read() {
        let mut names = Registry::default();
        let image = NodesImage::read(FILE.as_bytes(), &mut names).unwrap();
        assert_eq!(image.text(&names), FILE);
        assert_eq!((image.nodes[0].master, image.migrating[0].0), (Some(image.nodes[1].id), 77));
        let later = FILE.replace(
            ",host-4",
            ",host-4,tls-port=0,shard-id=e7d1eece301ef2944a147a6600accae26d284635",
        );
        let later = later.replace(
            "@31001",
            "@31001,,tls-port=0,shard-id=e7d1eece301ef2944a147a6600accae26d284635",
        );
        let image = NodesImage::read(later.as_bytes(), &mut names).unwrap();
        assert_eq!(image.text(&names), later);
        let nobody = NodesImage::read(FILE.replace("myself,", "").as_bytes(), &mut names);
        assert_eq!(nobody.unwrap_err().to_string(), "no line has the flag 'myself'");
    }

    proptest! {
        #[test]
        fn parses_or_rejects_mutated_files(changes in fuzz::changes()) {
            let mut names = Registry::default();
            match NodesImage::read(&fuzz::mutate(FILE.as_bytes(), &changes), &mut names) {
                Ok(image) => {
                    let text = image.text(&names);
                    let again = NodesImage::read(text.as_bytes(), &mut names).unwrap();
                    prop_assert_eq!(again.text(&names), text);
                }
                Err(mistakes) => prop_assert!(!mistakes.to_string().is_empty()),
            }
        }
    }
}
