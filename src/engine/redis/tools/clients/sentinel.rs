//! Clients of a Sentinel-monitored master. Most presets model a real library and ask the sentinels
//! for the master's address.
//!
//! Each client writes numbered keys and records which address acknowledged each write.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::discovery::{announced_master, usable_master};
use super::history::{Gap, LONG_STRUGGLE, LONG_WAIT, Setback, Struggle};
use super::sentinel_rules::{Question, SWITCHES};
use crate::base::{Dur, NodeTime};
use crate::redis::pubsub::message_reply;
use crate::redis::request::request;
use crate::redis::{Addr, Cx, Input, Message, Timer};
use crate::resp::Value;
use crate::slot::key_slot;
use crate::trace::{ConnId, Fact};

/// How a client discovers the master, and when it repeats the discovery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Preset {
    /// Always uses one address, and never closes an open connection.
    #[default]
    Sticky,
    /// Asks the sentinels in order before each connection, drops the connection after an error, and
    /// retries after 10 ms. This matches the client used when recording real deployments.
    Resolve,
    /// redis-py: uses SENTINEL MASTERS and ignores masters that the sentinel considers down. The
    /// sentinel that replied is tried first next time.
    RedisPy,
    /// Jedis: asks the sentinels once, then follows the `+switch-master` messages of all sentinels.
    Jedis,
    /// Lettuce: asks the sentinels before each connection. The pause between attempts doubles after
    /// each failure.
    Lettuce,
}

impl Preset {
    pub const NAMES: [(&'static str, Preset); 5] = [
        ("sticky", Preset::Sticky),
        ("resolve", Preset::Resolve),
        ("redis-py", Preset::RedisPy),
        ("jedis", Preset::Jedis),
        ("lettuce", Preset::Lettuce),
    ];

    /// Returns the program that the preset imitates (empty if there is none), and a description of
    /// its behaviour.
    pub fn doc(self) -> (&'static str, &'static str) {
        match self {
            Preset::Sticky => ("", "always uses one address, and never closes an open connection"),
            Preset::Resolve => (
                "sentinel_recorder.py",
                "asks the sentinels in order before each connection, drops it after an error, and \
                 retries after 10 ms",
            ),
            Preset::RedisPy => (
                "redis-py 5, Sentinel.discover_master",
                "sends SENTINEL MASTERS to the sentinels in order, beginning with the one that \
                 replied last time; ignores masters that the sentinel considers down",
            ),
            Preset::Jedis => (
                "jedis 5, JedisSentinelPool",
                "asks once, then follows +switch-master of any sentinel; resubscribes 5 s after \
                 losing a connection",
            ),
            Preset::Lettuce => (
                "lettuce 6, RedisClient with a sentinel URI",
                "asks before each connection; after failures it waits 1, 2, 4, ... ms, up to 30 s",
            ),
        }
    }

    fn question(self) -> Question {
        if self == Preset::RedisPy { Question::AllMasters } else { Question::Address }
    }

    /// The presets that find their master through sentinels.
    pub const ASKING: [(&'static str, Preset); 4] = [
        ("redis-py", Preset::RedisPy),
        ("jedis", Preset::Jedis),
        ("lettuce", Preset::Lettuce),
        ("resolve", Preset::Resolve),
    ];
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SentinelClientSpec {
    pub preset: Preset,
    /// The master's name in the sentinels' configuration.
    pub group: String,
    pub sentinels: Vec<Addr>,
    /// The address that a client with [`Preset::Sticky`] connects to.
    pub addr: Option<Addr>,
    /// Keys are `prefix:1`, `prefix:2` and so on.
    pub prefix: String,
    pub interval: Dur,
    /// Maximum number of requests in flight.
    pub window: usize,
    /// Connect and reply timeout, after which the client closes the connection. Sticky clients have
    /// no reply timeout.
    pub timeout: Dur,
}

/// Statistics for one kind of error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Errors {
    pub count: u64,
    pub first: NodeTime,
    pub last: NodeTime,
}

/// The current state of a client.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ClientState {
    /// Pausing before the next attempt.
    #[default]
    Pausing,
    /// Waiting for a reply from the sentinel at this index of `sentinel_order`.
    Asking(usize),
    Connecting,
    Connected,
}

/// A write that has not been answered yet.
#[derive(Clone, Copy, Debug)]
struct PendingWrite {
    number: u64,
    sent_at: NodeTime,
}

/// A sentinel whose subscription is to be renewed.
#[derive(Clone, Copy, Debug)]
struct LostSubscription {
    sentinel: usize,
    retry_at: NodeTime,
}

#[derive(Clone, Debug, Default)]
pub struct SentinelClient {
    pub spec: SentinelClientSpec,
    /// Whether the client starts writing as soon as its process starts. Otherwise, it waits until
    /// the deployment is formed.
    pub starts_at_boot: bool,
    /// For each acknowledged write: its number, the time, and the index into `addrs`.
    pub acks: Vec<(u64, NodeTime, usize)>,
    pub addrs: Vec<Addr>,
    pub sent: u64,
    pub unacked: BTreeSet<u64>,
    pub errors: BTreeMap<Arc<str>, Errors>,
    state: ClientState,
    running: bool,
    started_at: Option<NodeTime>,
    conn: ConnId,
    /// Index into `addrs`.
    current_addr: usize,
    inflight: VecDeque<PendingWrite>,
    next_send: NodeTime,
    /// Indices into `spec.sentinels`, in the order in which they are asked.
    sentinel_order: Vec<usize>,
    /// The connection to each of `spec.sentinels`.
    sentinel_conns: Vec<ConnId>,
    lost_subscriptions: Vec<LostSubscription>,
    /// The last known master.
    known_master: Option<Addr>,
    failures: u32,
    /// Whether the last write was acknowledged. `None` before the first one.
    last_write_ok: Option<bool>,
}

// The numbers of the `Timer::Tick`s.
const SEND: u8 = 0;
const EXPIRE: u8 = 1;
const RESUBSCRIBE: u8 = 2;

/// Pause before the client looks for the master again. With Lettuce, the pause grows after each
/// failure instead.
const RETRY_DELAY: Dur = Dur::ms(10);
/// How long to wait for a sentinel's reply.
const ASK_TIMEOUT: Dur = Dur::ms(100);
/// Interval between checks for timeouts.
const TIMEOUT_CHECK: Dur = Dur::ms(50);
/// A client that falls behind schedule by more than this skips the oldest overdue writes.
const MAX_BACKLOG: Dur = Dur::ms(200);
/// Upper limit on Lettuce's reconnect backoff. lettuce: Delay.exponential
const MAX_BACKOFF: Dur = Dur::secs(30);
/// Delay before Jedis resubscribes to a sentinel after losing the connection.
const RESUBSCRIBE_DELAY: Dur = Dur::secs(5);
/// A connection to a sentinel has the sentinel's index as its tag. A subscription adds this.
const SUBSCRIPTION_TAG: u32 = 1000;
/// The tag of the connection to the master, above those of all connections to sentinels.
const MASTER_TAG: u32 = SUBSCRIPTION_TAG * 2;

/// Returns how long a `select` with this timeout really takes. The kernel adds up to 0.1% of slack,
/// and there is a short scheduling delay, so ten checks 50 ms apart take more than half a second.
///
/// linux: select_estimate_accuracy
fn select_time(after: Dur) -> Dur {
    after + Dur(after.0 / 1000) + Dur::us(60)
}

impl SentinelClient {
    pub fn new(spec: SentinelClientSpec) -> SentinelClient {
        let n = spec.sentinels.len();
        SentinelClient {
            spec,
            conn: ConnId::NONE,
            sentinel_order: (0..n).collect(),
            sentinel_conns: vec![ConnId::NONE; n],
            ..SentinelClient::default()
        }
    }

    /// Stops writing. Writes still in flight remain unacknowledged.
    pub fn stop(&mut self) {
        self.running = false;
        self.unacked.extend(self.inflight.drain(..).map(|write| write.number));
    }

    pub fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        let starts = match input {
            Input::Boot(_) => self.starts_at_boot,
            Input::Timer(Timer::Tick(SEND)) => {
                !self.running && self.sent == 0 && !self.starts_at_boot
            }
            _ => false,
        };
        if starts {
            self.start(cx);
            return;
        }
        if !self.running {
            return;
        }
        match input {
            Input::Timer(Timer::Tick(SEND)) => self.send_due_writes(cx),
            Input::Timer(Timer::Tick(EXPIRE)) => self.on_timeout(cx),
            Input::Timer(Timer::Tick(RESUBSCRIBE)) => self.resubscribe(cx),
            Input::Connected { conn, .. } if conn == self.conn => self.on_connected(cx),
            Input::ConnectFailed { conn, .. } if conn == self.conn => {
                self.conn = ConnId::NONE;
                self.count_error(cx, "connect");
                self.schedule_retry(cx);
            }
            Input::Closed { conn, .. } if conn == self.conn => {
                self.conn = ConnId::NONE;
                self.drop_connection(cx, "closed");
                self.find_master(cx);
            }
            Input::ConnectFailed { tag, .. } | Input::Closed { tag, .. } => {
                self.on_sentinel_lost(cx, tag)
            }
            Input::Message { message: Message::Published(words), .. } => {
                self.on_switch_master(cx, &message_reply(&words))
            }
            Input::Message { conn, message: Message::Reply(reply), .. } if conn == self.conn => {
                self.on_write_reply(cx, &reply)
            }
            Input::Message { tag, message: Message::Reply(reply), .. } => {
                self.on_sentinel_reply(cx, tag, &reply)
            }
            _ => {}
        }
    }

    fn start(&mut self, cx: &mut Cx<'_>) {
        self.running = true;
        self.started_at = Some(cx.now);
        self.next_send = cx.now;
        if self.spec.preset == Preset::Jedis {
            for sentinel in 0..self.spec.sentinels.len() {
                self.subscribe(cx, sentinel);
            }
        }
        self.find_master(cx);
    }

    /// Returns the address that the client is writing to, or trying to.
    pub fn master(&self) -> Option<Addr> {
        self.addrs.get(self.current_addr).copied().or(self.spec.addr)
    }

    /// Returns when the oldest write in flight was sent, and where to. Without a connection, that
    /// is the time of the last acknowledgement, or of the start.
    pub(crate) fn oldest_request(&self) -> Option<(NodeTime, Option<Addr>)> {
        if self.running && self.state != ClientState::Connected {
            let since = self.acks.last().map(|&(_, at, _)| at).or(self.started_at)?;
            return Some((since, None));
        }
        Some((self.inflight.front()?.sent_at, self.master()))
    }

    pub fn writes_in_flight(&self) -> u64 {
        self.inflight.len() as u64
    }

    /// Returns the longest gap, and those with a long struggle.
    pub(crate) fn notable_gaps(&self, now: NodeTime) -> Vec<Gap> {
        let Some(start) = self.started_at else { return Vec::new() };
        let gaps = || Gap::between(start, self.acks.iter().map(|&(_, at, _)| at), now);
        let mut notable = Vec::from_iter(gaps().max_by_key(Gap::length));
        // The client is idle for one interval at both ends of a gap.
        let idle = self.spec.interval;
        for gap in gaps().filter(|gap| gap.length() >= LONG_STRUGGLE + idle * 2) {
            let to = NodeTime(gap.to.0 - idle.0);
            let struggle = Struggle { from: gap.from + idle, to, setback: Setback::Failed };
            notable.push(Gap { struggle: Some(struggle), ..gap });
        }
        notable
    }

    /// Returns whether the latest write has failed, or is overdue.
    pub(crate) fn current_setback(&self, now: NodeTime) -> Option<Setback> {
        if !self.running {
            return None;
        }
        if self.last_write_ok == Some(false) {
            return Some(Setback::Failed);
        }
        let (since, _) = self.oldest_request()?;
        (now.since(since) >= LONG_WAIT).then_some(Setback::Waited)
    }

    /// Records an event in the trace when writes start or stop being acknowledged.
    fn trace_write_status(&mut self, cx: &mut Cx<'_>, n: u64, error: Option<&str>) {
        let ok = error.is_none();
        let has_changed = self.last_write_ok != Some(ok) && (ok || self.last_write_ok.is_some());
        self.last_write_ok = Some(ok);
        if !has_changed || self.starts_at_boot {
            return;
        }
        let by = cx.host;
        let slot = key_slot(format!("{}:{n}", self.spec.prefix).as_bytes());
        cx.emit(match error {
            None => Fact::WriteAccepted { by, slot },
            Some(text) => Fact::WriteRefused { by, slot, error: text.into() },
        });
    }

    fn count_error(&mut self, cx: &Cx<'_>, class: &str) {
        let now = cx.now;
        let stats =
            self.errors.entry(class.into()).or_insert(Errors { count: 0, first: now, last: now });
        stats.count += 1;
        stats.last = now;
    }

    // ---- finding the master ---------------------------------------------------------------------

    fn find_master(&mut self, cx: &mut Cx<'_>) {
        match (self.spec.preset, self.spec.addr, self.known_master) {
            (Preset::Sticky, Some(addr), _) | (Preset::Jedis, _, Some(addr)) => {
                self.connect(cx, addr)
            }
            (Preset::Sticky, ..) => self.schedule_retry(cx),
            _ => self.ask_sentinel(cx, 0),
        }
    }

    /// Asks the sentinel at index `i` of `sentinel_order`.
    fn ask_sentinel(&mut self, cx: &mut Cx<'_>, i: usize) {
        let Some(&sentinel) = self.sentinel_order.get(i) else {
            self.count_error(cx, "no-address");
            self.schedule_retry(cx);
            return;
        };
        self.state = ClientState::Asking(i);
        if self.sentinel_conns[sentinel] == ConnId::NONE {
            self.sentinel_conns[sentinel] =
                cx.connect(self.spec.sentinels[sentinel], sentinel as u32);
        }
        let words = request(&self.spec.preset.question().words(&self.spec.group));
        cx.send(self.sentinel_conns[sentinel], Message::Request(words));
        cx.arm(Timer::Tick(EXPIRE), select_time(ASK_TIMEOUT));
    }

    fn on_sentinel_reply(&mut self, cx: &mut Cx<'_>, tag: u32, value: &Value) {
        if matches!(value, Value::Push(_)) {
            self.on_switch_master(cx, value);
            return;
        }
        let ClientState::Asking(i) = self.state else { return };
        if self.sentinel_order.get(i) != Some(&(tag as usize)) {
            return;
        }
        let found = usable_master(self.spec.preset.question(), value, &self.spec.group);
        let Some(addr) = found else {
            self.ask_sentinel(cx, i + 1);
            return;
        };
        if self.spec.preset == Preset::RedisPy {
            self.sentinel_order[..=i].rotate_right(1);
        }
        self.known_master = Some(addr);
        self.connect(cx, addr);
    }

    fn on_sentinel_lost(&mut self, cx: &mut Cx<'_>, tag: u32) {
        let sentinel = (tag % SUBSCRIPTION_TAG) as usize;
        if tag >= SUBSCRIPTION_TAG {
            self.lost_subscriptions
                .push(LostSubscription { sentinel, retry_at: cx.now + RESUBSCRIBE_DELAY });
            cx.arm(Timer::Tick(RESUBSCRIBE), RESUBSCRIBE_DELAY);
            return;
        }
        if let Some(conn) = self.sentinel_conns.get_mut(sentinel) {
            *conn = ConnId::NONE;
        }
        if let ClientState::Asking(i) = self.state
            && self.sentinel_order.get(i) == Some(&sentinel)
        {
            self.ask_sentinel(cx, i + 1);
        }
    }

    fn subscribe(&mut self, cx: &mut Cx<'_>, sentinel: usize) {
        let conn = cx.connect(self.spec.sentinels[sentinel], SUBSCRIPTION_TAG + sentinel as u32);
        cx.send(conn, Message::Request(request(SWITCHES)));
    }

    /// Resubscribes to sentinels after losing the connection to them.
    ///
    /// jedis: JedisSentinelPool.MasterListener.run, subscribeRetryWaitTimeMillis
    fn resubscribe(&mut self, cx: &mut Cx<'_>) {
        let due: Vec<_> =
            self.lost_subscriptions.extract_if(.., |lost| lost.retry_at <= cx.now).collect();
        for LostSubscription { sentinel, .. } in due {
            self.subscribe(cx, sentinel);
        }
        if let Some(next) = self.lost_subscriptions.iter().map(|lost| lost.retry_at).min() {
            cx.arm(Timer::Tick(RESUBSCRIBE), next.since(cx.now));
        }
    }

    /// Handles `+switch-master name oldip oldport newip newport`.
    fn on_switch_master(&mut self, cx: &mut Cx<'_>, value: &Value) {
        let Some(addr) = announced_master(value, &self.spec.group) else { return };
        if self.known_master == Some(addr) {
            return;
        }
        self.known_master = Some(addr);
        if self.conn.is_some() {
            self.drop_connection(cx, "switched");
        }
        self.find_master(cx);
    }

    // ---- the connection to the master -----------------------------------------------------------

    fn connect(&mut self, cx: &mut Cx<'_>, addr: Addr) {
        self.conn = cx.connect(addr, MASTER_TAG);
        self.state = ClientState::Connecting;
        self.current_addr = self.addrs.iter().position(|a| *a == addr).unwrap_or_else(|| {
            self.addrs.push(addr);
            self.addrs.len() - 1
        });
        cx.arm(Timer::Tick(EXPIRE), select_time(self.spec.timeout));
    }

    fn on_connected(&mut self, cx: &mut Cx<'_>) {
        self.state = ClientState::Connected;
        self.failures = 0;
        self.next_send = self.next_send.max(cx.now);
        self.send_due_writes(cx);
    }

    fn close(&mut self, cx: &mut Cx<'_>) {
        if self.conn.is_some() {
            cx.close(std::mem::replace(&mut self.conn, ConnId::NONE));
        }
    }

    fn schedule_retry(&mut self, cx: &mut Cx<'_>) {
        self.state = ClientState::Pausing;
        let wait = match self.spec.preset {
            Preset::Lettuce => {
                let wait = Dur::ms(1 << self.failures.min(16));
                self.failures += 1;
                wait.min(MAX_BACKOFF)
            }
            _ => RETRY_DELAY,
        };
        cx.arm(Timer::Tick(EXPIRE), select_time(wait));
    }

    fn drop_connection(&mut self, cx: &mut Cx<'_>, why: &str) {
        self.close(cx);
        self.count_error(cx, why);
        self.trace_write_status(cx, self.sent, Some(why));
        self.unacked.extend(self.inflight.drain(..).map(|write| write.number));
        self.state = ClientState::Pausing;
    }

    /// Sends the writes that are due, up to the in-flight limit, and schedules the next one.
    fn send_due_writes(&mut self, cx: &mut Cx<'_>) {
        if self.state != ClientState::Connected {
            return;
        }
        let window = self.spec.window.max(1);
        while cx.now >= self.next_send && self.inflight.len() < window {
            self.sent += 1;
            let n = self.sent.to_string();
            let key = format!("{}:{n}", self.spec.prefix);
            cx.send(self.conn, Message::Request(request(&["SET", &key, &n])));
            self.inflight.push_back(PendingWrite { number: self.sent, sent_at: cx.now });
            let behind = NodeTime(cx.now.0.saturating_sub(MAX_BACKLOG.0));
            self.next_send = (self.next_send + self.spec.interval).max(behind);
        }
        if self.inflight.len() < window {
            cx.arm(Timer::Tick(SEND), self.next_send.since(cx.now));
        }
        if !self.inflight.is_empty() && self.spec.preset != Preset::Sticky {
            cx.arm(Timer::Tick(EXPIRE), select_time(TIMEOUT_CHECK));
        }
    }

    fn on_write_reply(&mut self, cx: &mut Cx<'_>, value: &Value) {
        let Some(PendingWrite { number, .. }) = self.inflight.pop_front() else { return };
        let Value::Error(text) = value else {
            self.acks.push((number, cx.now, self.current_addr));
            self.trace_write_status(cx, number, None);
            self.send_due_writes(cx);
            return;
        };
        let class = text.split(' ').next().unwrap_or("").to_string();
        if self.spec.preset == Preset::Sticky {
            self.count_error(cx, &class);
            self.send_due_writes(cx);
            return;
        }
        self.drop_connection(cx, &class);
        self.schedule_retry(cx);
    }

    /// Handles a timeout, or the end of a pause.
    fn on_timeout(&mut self, cx: &mut Cx<'_>) {
        match self.state {
            ClientState::Pausing => self.find_master(cx),
            ClientState::Asking(i) => {
                let sentinel = self.sentinel_order[i];
                cx.close(self.sentinel_conns[sentinel]);
                self.sentinel_conns[sentinel] = ConnId::NONE;
                self.ask_sentinel(cx, i + 1);
            }
            ClientState::Connecting => {
                self.close(cx);
                self.count_error(cx, "connect");
                self.schedule_retry(cx);
            }
            ClientState::Connected => {
                let waited = self.inflight.front().map(|oldest| cx.now.since(oldest.sent_at));
                let late = waited.is_some_and(|time| time > self.spec.timeout);
                if late && self.spec.preset != Preset::Sticky {
                    self.drop_connection(cx, "reply-timeout");
                    self.find_master(cx);
                } else if !self.inflight.is_empty() {
                    cx.arm(Timer::Tick(EXPIRE), select_time(TIMEOUT_CHECK));
                }
            }
        }
    }
}
