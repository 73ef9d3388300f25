//! The client that writes during recorded reshards. It keeps a slot map, follows MOVED and ASK,
//! sets one key at a time and counts the replies. With [`Pick::All`], it instead writes all keys to
//! the source node in batches.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::redirect_target;
use crate::base::{Address, Bytes, Dur, NodeTime, Rng};
use crate::redis::request::request;
use crate::redis::{Addr, Cx, Effect, Input, Message, Timer};
use crate::resp::Value;
use crate::slot::SLOTS;
use crate::trace::ConnId;

/// Which keys the client sets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Pick {
    /// Every key once, in batches. All batches go to the source node.
    #[default]
    All,
    /// Random keys in random slots.
    Uniform,
    /// Random keys in the first slot that the client's map still assigns to the source node.
    Chaser,
}

/// The configuration of the client.
#[derive(Clone, Debug, Default)]
pub struct Spec {
    pub pick: Pick,
    /// The slots in migration order, each with the hash tag for its keys.
    pub slots: Arc<Vec<(u16, String)>>,
    pub keys_per_slot: u32,
    pub value: Vec<u8>,
    /// The node that owns all slots at the start.
    pub source: Addr,
    /// The node to ask for the slot map.
    pub seed: Addr,
    pub interval: Dur,
}

/// Number of replies of each kind.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Answers {
    pub ok: u64,
    pub moved: u64,
    pub ask: u64,
    pub tryagain: u64,
    pub clusterdown: u64,
    pub other: u64,
}

#[derive(Clone, Debug, Default)]
pub struct Setter {
    spec: Spec,
    pub answers: Answers,
    /// Duration of each acknowledged write, including redirections.
    pub latencies: Vec<Dur>,
    /// The last acknowledged value of each key.
    pub last_values: BTreeMap<String, String>,
    map: Vec<Addr>,
    conns: BTreeMap<Addr, ConnId>,
    state: State,
    began: NodeTime,
    written: u64,
    write: CurrentWrite,
    /// The node that the next command is sent to.
    target: Addr,
    chased_slot: usize,
    rng: Option<Rng>,
    stopped: bool,
}

#[derive(Clone, Debug, Default)]
struct CurrentWrite {
    key: String,
    slot: u16,
    sent_at: NodeTime,
    tries: u32,
    needs_asking: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum State {
    #[default]
    Map,
    Idle,
    Connecting,
    Asking,
    Set,
    /// Waiting for the replies to a batch. The value is the number still outstanding.
    Batch(u32),
    Pause,
    Done,
}

const DUE: Timer = Timer::Tick(0);
const PAUSE: Timer = Timer::Tick(1);
/// Pause after an error that is not a redirection.
const PAUSE_TIME: Dur = Dur::ms(10);
const MAX_TRIES: u32 = 20;
/// The client's CPU time per command and reply in microseconds, before jitter.
/// Measured as the difference between the recorded client and a plain socket.
const CPU_TIME_US: u64 = 60;
const CPU_JITTER_US: u32 = 80;
/// Batch size for [`Pick::All`].
const BATCH: u32 = 500;

impl Setter {
    pub fn new(spec: Spec) -> Setter {
        Setter { target: spec.seed, spec, ..Setter::default() }
    }

    /// Returns whether the client has finished, was stopped, or has lost a connection.
    pub fn is_done(&self) -> bool {
        self.state == State::Done
    }

    /// Reseeds the random stream.
    pub fn branch(&mut self, salt: u64) {
        if let Some(rng) = &mut self.rng {
            rng.branch(salt);
        }
    }

    pub fn stop(&mut self) {
        self.stopped = true;
    }

    /// Returns the owner of a slot according to the client's map, or the seed node if the client
    /// has no map yet.
    pub fn known_owner(&self, slot: u16) -> Addr {
        self.map.get(usize::from(slot)).copied().unwrap_or(self.spec.seed)
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match input {
            Input::Boot(_) => {
                self.rng = Some(cx.random_stream("keys"));
                self.target =
                    if self.spec.pick == Pick::All { self.spec.source } else { self.spec.seed };
                self.send_next(cx);
            }
            Input::Connected { conn, .. } if self.conns.get(&self.target) == Some(&conn) => {
                self.send_next(cx)
            }
            Input::Message { message: Message::Reply(value), .. } => self.on_reply(cx, &value),
            Input::Timer(DUE) if self.state == State::Idle => self.start_next_write(cx),
            Input::Timer(PAUSE) if self.state == State::Pause => {
                self.state = State::Set;
                self.send_next(cx);
            }
            Input::Closed { conn, .. } | Input::ConnectFailed { conn, .. } => {
                self.conns.retain(|_, c| *c != conn);
                self.state = State::Done;
            }
            _ => {}
        }
    }

    /// Sends the next command for the current state. Opens a connection first if needed.
    fn send_next(&mut self, cx: &mut Cx<'_>) {
        let Some(&conn) = self.conns.get(&self.target) else {
            let conn = cx.connect(self.target, 0);
            self.conns.insert(self.target, conn);
            return;
        };
        if let Some(rng) = &mut self.rng {
            let own = CPU_TIME_US + u64::from(rng.below(CPU_JITTER_US));
            cx.out.push(Effect::Busy(Dur::us(own)));
        }
        let mut send = |words: &[&str]| cx.send(conn, Message::Request(request(words)));
        match self.state {
            State::Map if self.spec.pick == Pick::All => self.send_batch(cx, conn),
            State::Map => send(&["CLUSTER", "SLOTS"]),
            _ if self.write.needs_asking => {
                self.state = State::Asking;
                send(&["ASKING"]);
            }
            _ => {
                self.state = State::Set;
                send(&["SET", &self.write.key, &format!("v{}", self.written)]);
            }
        }
    }

    fn send_batch(&mut self, cx: &mut Cx<'_>, conn: ConnId) {
        let per_slot = u64::from(self.spec.keys_per_slot);
        let all = self.spec.slots.len() as u64 * per_slot;
        let end = (self.written + u64::from(BATCH)).min(all);
        self.state = State::Batch((end - self.written) as u32);
        if self.written == all {
            self.state = State::Done;
            cx.close(conn);
        }
        for i in self.written..end {
            let (_, tag) = &self.spec.slots[(i / per_slot) as usize];
            let key = format!("{{{tag}}}:{}", i % per_slot).into();
            let words = [Bytes::from(b"SET"), key, Bytes::from(&self.spec.value[..])];
            cx.send(conn, Message::Request(words.into()));
        }
        self.written = end;
    }

    fn on_reply(&mut self, cx: &mut Cx<'_>, value: &Value) {
        match self.state {
            State::Batch(1) => {
                if let Some(&conn) = self.conns.get(&self.target) {
                    self.send_batch(cx, conn);
                }
            }
            State::Batch(n) => self.state = State::Batch(n - 1),
            State::Map => {
                self.read_map(value);
                self.began = cx.now;
                self.state = State::Idle;
                cx.arm(DUE, Dur::us(1));
            }
            State::Asking => {
                self.write.needs_asking = false;
                self.send_next(cx);
            }
            State::Set => self.on_write_reply(cx, value),
            _ => {}
        }
    }

    fn read_map(&mut self, value: &Value) {
        self.map = vec![self.spec.seed; usize::from(SLOTS)];
        for row in value.as_array().unwrap_or_default() {
            let row = row.as_array().unwrap_or_default();
            let [Value::Int(first), Value::Int(last), Value::Array(node), ..] = row else {
                continue;
            };
            let ip = node.first().and_then(Value::as_str).and_then(Address::from_reply);
            let port = node.get(1).and_then(Value::as_int);
            let Some((ip, port)) = ip.zip(port) else { continue };
            let slots = *first as usize..=(*last as usize).min(usize::from(SLOTS) - 1);
            self.map[slots].fill(Addr { ip, port: port as u16 });
        }
    }

    /// Starts the next write, if it is due.
    fn start_next_write(&mut self, cx: &mut Cx<'_>) {
        if self.stopped {
            self.state = State::Done;
            return;
        }
        let due = self.began + self.spec.interval * self.written;
        if due > cx.now {
            cx.arm(DUE, due.since(cx.now));
            return;
        }
        self.written += 1;
        let slots = self.spec.slots.clone();
        let keys = self.spec.keys_per_slot;
        let Some(rng) = &mut self.rng else { return };
        let (slot, tag) = match self.spec.pick {
            Pick::Chaser => {
                while self.chased_slot + 1 < slots.len()
                    && self.map[usize::from(slots[self.chased_slot].0)] != self.spec.source
                {
                    self.chased_slot += 1;
                }
                &slots[self.chased_slot]
            }
            _ => &slots[rng.below(slots.len() as u32) as usize],
        };
        let suffix = if self.spec.pick == Pick::Chaser { "c" } else { "" };
        let key = format!("{{{tag}}}:{}{suffix}", rng.below(keys));
        self.write =
            CurrentWrite { key, slot: *slot, sent_at: cx.now, tries: 0, needs_asking: false };
        self.target = self.map[usize::from(*slot)];
        self.state = State::Connecting;
        self.send_next(cx);
    }

    fn on_write_reply(&mut self, cx: &mut Cx<'_>, value: &Value) {
        self.write.tries += 1;
        let Value::Error(error) = value else {
            self.answers.ok += 1;
            self.last_values.insert(self.write.key.clone(), format!("v{}", self.written));
            self.latencies.push(cx.now.since(self.write.sent_at));
            self.state = State::Idle;
            self.start_next_write(cx);
            return;
        };
        let code = error.split(' ').next().unwrap_or("");
        match (code, redirect_target(error)) {
            ("MOVED", Some(addr)) => {
                self.answers.moved += 1;
                self.map[usize::from(self.write.slot)] = addr;
                self.target = addr;
            }
            ("ASK", Some(addr)) => {
                self.answers.ask += 1;
                self.write.needs_asking = true;
                self.target = addr;
            }
            _ => {
                match code {
                    "TRYAGAIN" => self.answers.tryagain += 1,
                    "CLUSTERDOWN" => self.answers.clusterdown += 1,
                    _ => self.answers.other += 1,
                }
                self.state = State::Pause;
                cx.arm(PAUSE, PAUSE_TIME);
                return;
            }
        }
        if self.write.tries >= MAX_TRIES {
            self.state = State::Idle;
            self.start_next_write(cx);
            return;
        }
        self.state = State::Connecting;
        self.send_next(cx);
    }
}
