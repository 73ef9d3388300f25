//! Deprecated aliases for items in `world`.

use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::base::{Dur, Id, Lang, SimTime};
use crate::redis::data::keyspace::Object;
use crate::redis::tools::clients::session::{ClientAction, Received};
use crate::redis::{Addr, DiskWrite, Message, rules::Version};
use crate::trace::{ConnId, FactId, HostId, Level};
use crate::world::host::Host;
use crate::world::net::{Conn, Flight, InFlight, Network};
use crate::world::plan::{Action, NodeSpec, Plan};
use crate::world::probe::inspect::{Entry, entry};
use crate::world::queue::Queue;
use crate::world::time_travel::{Replay, Timeline};
use crate::world::{Ev, World};

pub mod packed {
    pub type Packed = crate::world::Ev;
}

pub mod plan {
    pub type Seat = crate::world::plan::NodeLayout;
}

pub mod probe {
    pub use crate::world::probe::even_layout as seats;
}

impl Ev {
    #[deprecated(note = "an `Ev` needs no unpacking")]
    pub fn ev(self) -> Ev {
        self
    }
}

impl Host {
    #[deprecated(note = "renamed to `reads_at_once`")]
    pub fn takes(&self, conn: Option<ConnId>, now: SimTime) -> bool {
        self.reads_at_once(conn, now)
    }

    #[deprecated(note = "use `next_run`")]
    pub fn next_look(&self, now: SimTime) -> SimTime {
        self.next_run().max(now)
    }
}

impl NodeSpec {
    /// Returns whether the node listens at this address.
    #[deprecated(note = "use `listens_at`")]
    pub fn is_at(&self, ip: Ipv4Addr, port: u16) -> bool {
        self.listens_at(Addr { ip: ip.into(), port })
    }
}

impl Network {
    #[deprecated(note = "renamed to `segment_to_join`")]
    pub fn goes_with(&self, id: ConnId, side: usize, write: u32) -> Option<SimTime> {
        self.segment_to_join(id, side, write)
    }

    #[deprecated(note = "renamed to `note_lost`")]
    pub fn lost(&mut self, id: ConnId, side: usize) {
        self.note_lost(id, side)
    }

    #[deprecated(note = "renamed to `note_received`")]
    pub fn received(&mut self, id: ConnId, side: usize, now: SimTime) {
        self.note_received(id, side, now)
    }

    #[deprecated(note = "renamed to `note_read`")]
    pub fn read(&mut self, id: ConnId, reader: HostId, now: SimTime) -> bool {
        self.note_read(id, reader, now)
    }

    #[deprecated(note = "renamed to `note_not_read`")]
    pub fn not_read(&mut self, id: ConnId) {
        self.note_not_read(id)
    }

    #[deprecated(note = "renamed to `late_ack_delay`")]
    pub fn late_ack(&mut self, id: ConnId) -> Dur {
        self.late_ack_delay(id)
    }

    #[deprecated(note = "renamed to `store_message`")]
    pub fn put(&mut self, message: Message, cause: FactId) -> Flight {
        self.store_message(message, cause)
    }

    #[deprecated(note = "renamed to `take_message`")]
    pub fn take(&mut self, i: Flight) -> Message {
        self.take_message(i)
    }

    #[deprecated(note = "renamed to `all_sent_at`")]
    pub fn sent_by(&self, id: ConnId, host: HostId) -> SimTime {
        self.all_sent_at(id, host)
    }

    #[deprecated(note = "renamed to `transmit`")]
    pub fn carry(
        &mut self,
        id: ConnId,
        side: usize,
        bytes: u32,
        write: u32,
        idle: Dur,
        at: SimTime,
    ) -> SimTime {
        self.transmit(id, side, bytes, write, idle, at)
    }

    #[deprecated(note = "index `flights`")]
    pub fn flight_mut(&mut self, i: Flight) -> &mut InFlight {
        &mut self.flights[i as usize]
    }
}

/// Queries that the program no longer uses.
impl World {
    #[deprecated(note = "renamed to `next_free_time`")]
    pub fn free_moment(&mut self, from: SimTime) -> SimTime {
        self.next_free_time(from)
    }

    #[deprecated(note = "renamed to `collect_disk_writes`")]
    pub fn copy_disks(&mut self) {
        self.collect_disk_writes()
    }

    #[deprecated(note = "renamed to `take_disk_writes`")]
    pub fn written(&mut self) -> Vec<(HostId, DiskWrite)> {
        self.take_disk_writes()
    }

    #[deprecated(note = "renamed to `accepts_connections`")]
    pub fn lets_in(&self, to: HostId, from: HostId) -> bool {
        self.accepts_connections(to, from)
    }

    #[deprecated(note = "renamed to `stall`")]
    pub fn hold(&mut self, host: HostId, time: Dur) {
        self.stall(host, time)
    }

    /// Returns a detailed description of a node, as name-value entries.
    #[deprecated(note = "use `inspect_node_in`")]
    pub fn inspect_node(&self, host: HostId) -> Vec<Entry> {
        self.inspect_node_in(host, Lang::En)
    }

    /// Returns a detailed description of the link between two nodes, including what each believes
    /// about the other.
    #[deprecated(note = "use `link_views` and `beliefs`")]
    pub fn inspect_link(&self, a: HostId, b: HostId) -> Vec<Entry> {
        let name = |h: HostId| self.names.host_name(h).to_string();
        let mut out = vec![entry(&format!("{} and {}", name(a), name(b)), "")];
        let link = self.link_views().into_iter().find(|l| (l.a, l.b) == (a.min(b), a.max(b)));
        match link {
            None => out.push(entry("connections", "none")),
            Some(l) => {
                out.push(entry("bus connections", format!("{} of 2", l.bus)));
                for (i, (from, to)) in [(l.a, l.b), (l.b, l.a)].into_iter().enumerate() {
                    let what = match (l.cut[i], l.moving[i]) {
                        (true, true) => "cut, data is waiting",
                        (true, false) => "cut",
                        (false, true) => "data on the way",
                        (false, false) => "quiet",
                    };
                    out.push(entry(&format!("{} to {}", name(from), name(to)), what));
                }
                if l.slow > Dur::ZERO {
                    out.push(entry("slower by", l.slow));
                }
            }
        }
        let beliefs = self.beliefs();
        for (from, to) in [(a, b), (b, a)] {
            let Some(x) = beliefs.get(from.index(), to.index()) else { continue };
            let pong = x.pong_age.map_or("never".into(), |d| format!("{} ms ago", d.0 / 1000));
            let what =
                format!("{}, last PONG {pong}, {} failure reports", x.opinion.word(), x.reports);
            out.push(entry(&format!("{} sees {} as", name(from), name(to)), what));
        }
        out
    }

    /// Describes the value of a key on a node, such as `string of 12 bytes`.
    #[deprecated(note = "read the key from `server`")]
    pub fn key_text(&self, host: HostId, key: &str) -> Option<String> {
        let object = self.server(host)?.db.get(key.as_bytes())?;
        Some(match object {
            Object::String(v) => format!("string of {} bytes", v.len()),
            other => other.kind().name().to_string(),
        })
    }
}

impl Queue {
    #[deprecated(note = "use `push`")]
    pub fn push_message(&mut self, at: SimTime, ev: Ev) {
        self.push(at, ev);
    }
}

impl World {
    #[deprecated(note = "renamed to `schedule_input`")]
    pub fn let_in(&mut self, host: HostId, at: SimTime, actions: Vec<(u32, ClientAction)>) {
        self.schedule_input(host, at, actions);
    }

    #[deprecated(note = "renamed to `run_until_output`")]
    pub fn run_until_heard(&mut self, host: HostId, count: usize, until: SimTime) -> bool {
        self.run_until_output(host, count, until)
    }

    #[deprecated(note = "renamed to `take_output`")]
    pub fn heard(&mut self, host: HostId) -> Vec<(u32, Received)> {
        self.take_output(host)
    }

    #[deprecated(note = "renamed to `command_from_local_process`")]
    pub fn command_of_a_neighbour(&mut self, node: HostId, words: &[&str], time: Dur) -> SimTime {
        self.command_from_local_process(node, words, time)
    }
}

impl Timeline {
    #[deprecated(note = "renamed to `with_checkpoint_interval`")]
    pub fn spaced(plan: Arc<Plan>, seed: u64, level: Level, spacing: u64) -> Timeline {
        Self::with_checkpoint_interval(plan, seed, level, spacing)
    }

    #[deprecated(note = "renamed to `seek_at_most`")]
    pub fn approach(&mut self, t: SimTime, events: u64) -> bool {
        self.seek_at_most(t, events)
    }

    #[deprecated(note = "renamed to `form_at_most`")]
    pub fn form(&mut self, events: u64) -> Option<bool> {
        self.form_at_most(events)
    }

    #[deprecated(note = "renamed to `actions`")]
    pub fn deeds(&self) -> &[(SimTime, Action)] {
        self.actions()
    }
}

impl Conn {
    #[deprecated(note = "renamed to `can_send`")]
    pub fn flows(&self, side: usize, now: SimTime) -> bool {
        self.can_send(side, now)
    }

    #[deprecated(note = "renamed to `nagle_holds_back`")]
    pub fn holds(&self, side: usize, now: SimTime) -> bool {
        self.nagle_holds_back(side, now)
    }

    #[deprecated(note = "renamed to `note_sent`")]
    pub fn sent(&mut self, side: usize, bytes: u32, write: u32, arrival: SimTime) {
        self.note_sent(side, bytes, write, arrival)
    }
}

impl Replay {
    #[deprecated(note = "renamed to `advance`")]
    pub fn go_on(&mut self, events: u64, step: impl FnMut(&mut World)) -> bool {
        self.advance(events, step)
    }
}

impl Plan {
    #[deprecated(note = "renamed to `set_version`")]
    pub fn follow(&mut self, version: Version) {
        self.set_version(version)
    }
}
