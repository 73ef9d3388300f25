//! CLUSTER FAILOVER: the master pauses writes, and the replica catches up before its election.

use super::node::{ME, Node};
use super::packet::{Body, Kind};
use super::{Bus, Host, Order, Todo, time::Mstime};
use crate::params::MANUAL_TIMEOUT;
use crate::redis::Cx;
use crate::trace::{ConnId, Fact, FactId, FailoverKind};

/// Writes are paused for this multiple of the manual failover timeout.
///
/// redis: CLUSTER_MF_PAUSE_MULT @7.0.15
const MF_PAUSE_MULT: u64 = 2;

/// A manual failover. The other fields are only set while `end` is.
///
/// redis: clusterState mf_* @7.0.15
#[derive(Clone, Debug)]
pub struct ManualFailover {
    /// When it times out.
    pub end: Option<Mstime>,
    /// On the master: the replica that asked for the failover.
    pub replica: Option<Node>,
    /// On the replica: the master's offset when it paused writes.
    pub master_offset: Option<i64>,
    pub can_start: bool,
    pub kind: FailoverKind,
    /// The event that has let it start.
    pub(super) because: FactId,
}

impl ManualFailover {
    pub fn is_running(&self) -> bool {
        self.end.is_some()
    }
}

impl Default for ManualFailover {
    fn default() -> Self {
        ManualFailover {
            end: None,
            replica: None,
            because: FactId::NONE,
            master_offset: None,
            can_start: false,
            kind: FailoverKind::Automatic,
        }
    }
}

/// The options of CLUSTER FAILOVER.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailoverOption {
    Plain,
    Force,
    Takeover,
}

impl Bus {
    /// Returns the timeout of a manual failover in ms.
    fn manual_timeout(&self, cx: &Cx<'_>) -> u64 {
        self.conf.set_number(MANUAL_TIMEOUT).unwrap_or(cx.rules.cluster.manual_timeout).into()
    }

    /// Executes a valid CLUSTER FAILOVER on the replica.
    ///
    /// redis: clusterCommand FAILOVER @7.0.15
    pub fn start_manual_failover(&mut self, cx: &mut Cx<'_>, host: &Host, how: FailoverOption) {
        self.reset_manual_failover();
        self.manual.end = Some(Mstime::from(cx.now) + self.manual_timeout(cx));
        match how {
            FailoverOption::Takeover => {
                self.because = cx.emit(Fact::TakingOver);
                self.bump_epoch(cx);
                self.replace_my_master(cx, host);
            }
            FailoverOption::Force => {
                self.because = cx.emit(Fact::ManualAccepted { forced: true });
                self.manual.because = self.because;
                self.allow_manual_failover(cx);
                self.manual.kind = FailoverKind::Forced;
                if cx.rules.cluster.force_starts_immediately {
                    self.todo |= Todo::HANDLE_MANUALFAILOVER;
                }
            }
            FailoverOption::Plain => {
                self.because = cx.emit(Fact::ManualAccepted { forced: false });
                self.manual.kind = FailoverKind::Manual;
                if let Some(master) = self.me().slaveof {
                    let request = self.build_packet(cx, host, Kind::MfStart, Body::Empty);
                    self.send(cx, master, request);
                }
            }
        }
    }

    /// On the master, pauses writes for a manual failover and sends the current offset to the
    /// replica.
    ///
    /// redis: the MFSTART branch of clusterProcessPacket @7.0.15
    /// deviates: a node that has become a replica ignores the request.
    pub(super) fn receive_mfstart(
        &mut self,
        cx: &mut Cx<'_>,
        host: &Host,
        link: ConnId,
        sender: Node,
    ) {
        if !self.me().is_master() || self.row(sender).slaveof != Some(ME) {
            return;
        }
        self.reset_manual_failover();
        let timeout = self.manual_timeout(cx);
        self.manual.end = Some(Mstime::from(cx.now) + timeout);
        self.manual.replica = Some(sender);
        self.orders.push(Order::PauseWrites { ms: timeout * MF_PAUSE_MULT });
        cx.emit(Fact::ManualRequested { by: self.id(sender) });
        self.send_ping_on(cx, host, link, Some(sender), Kind::Ping);
    }

    /// On the replica, lets the election start once it has all of the master's writes.
    ///
    /// redis: clusterHandleManualFailover @7.0.15
    pub(super) fn handle_manual_failover(&mut self, cx: &mut Cx<'_>, host: &Host) {
        let Some(master_offset) = self.manual.master_offset else { return };
        if self.manual.can_start {
            return;
        }
        if master_offset == host.repl_offset {
            self.allow_manual_failover(cx);
            self.because = cx.emit(Fact::ManualReady);
            self.manual.because = self.because;
            self.todo |= Todo::HANDLE_FAILOVER;
        } else {
            self.todo |= Todo::HANDLE_MANUALFAILOVER;
        }
    }

    fn allow_manual_failover(&mut self, cx: &mut Cx<'_>) {
        if cx.rules.cluster.manual_resets_election {
            self.reset_election(cx);
        }
        self.manual.can_start = true;
    }

    /// redis: manualFailoverCheckTimeout @7.0.15
    pub(super) fn check_manual_timeout(&mut self, cx: &mut Cx<'_>) {
        if self.manual.end.is_some_and(|end| end < cx.now.into()) {
            cx.emit_because(Fact::ManualTimedOut, self.because);
            self.reset_manual_failover();
        }
    }

    /// Resets the manual failover, but not the election.
    ///
    /// redis: resetManualFailover @7.0.15
    pub fn reset_manual_failover(&mut self) {
        if self.manual.replica.is_some() {
            self.orders.push(Order::Unpause);
        }
        self.manual = ManualFailover::default();
    }
}
