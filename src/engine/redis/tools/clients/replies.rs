//! What an application does when a command is answered or fails. The rules of its library decide
//! whether to follow a redirection, to retry, or to give up.

use super::app::{App, Failure, Redirect, Wake};
use super::discovery::Discovery;
use super::history::{LONG_WAIT, Setback};
use super::lanes::{Activity, Lane, LaneId, NEVER};
use super::library::{Backoff, OnBusy, OnFailure, OnMoved};
use super::links::{Expected, Link};
use super::sentinel_rules::OnReadOnly;
use super::topology::NO_INDEX;
use super::{Outcome, history, redirect_target};
use crate::base::Dur;
use crate::base::NodeTime;
use crate::redis::request::request;
use crate::redis::{Cx, Message};
use crate::resp::Value;
use crate::trace::{Fact, Level, client_error};

/// Minimum interval between searches for the master while the known one replies READONLY.
const DEMOTED_REFRESH: Dur = Dur::ms(100);

/// A backoff doubles at most this often, so that it cannot overflow.
pub(super) const MAX_DOUBLINGS: u32 = 20;

#[derive(Clone, Copy, PartialEq, Eq)]
enum RedirectKind {
    Moved,
    Ask,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum TemporaryError {
    ClusterDown,
    /// TRYAGAIN or LOADING and, for some libraries, NOREPLICAS or MASTERDOWN.
    TryAgain,
}

impl App {
    /// Handles the reply to a command.
    pub(super) fn handle_command_reply(&mut self, cx: &mut Cx<'_>, id: LaneId, reply: &Value) {
        let lane = &self.lanes[id];
        if lane.stage == Activity::WaitSent {
            self.handle_wait_reply(cx, id, reply);
        } else if reply.is_error() {
            self.links.release(lane.link);
            self.handle_error(cx, id, reply.as_str().unwrap_or(""));
        } else if lane.is_write
            && let Some((replicas, time)) = self.spec.wait
        {
            self.send_wait(cx, id, replicas, time);
        } else {
            self.handle_success(cx, id, reply);
        }
    }

    fn handle_success(&mut self, cx: &mut Cx<'_>, id: LaneId, reply: &Value) {
        let lane = &self.lanes[id];
        self.links.release(lane.link);
        if !lane.is_write {
            let seen = reply.as_bytes().map_or(0, history::version);
            if seen < lane.version {
                self.history.record_stale_read(lane.key, seen, lane.began);
            }
        }
        self.finish_command(cx, id, Outcome::Acked, "");
    }

    fn handle_wait_reply(&mut self, cx: &mut Cx<'_>, id: LaneId, reply: &Value) {
        let outcome = match (self.spec.wait, reply.as_int()) {
            (Some((wanted, _)), Some(confirmed)) if confirmed >= i64::from(wanted) => {
                Outcome::Acked
            }
            _ => Outcome::Unknown,
        };
        self.links.release(self.lanes[id].link);
        self.finish_command(cx, id, outcome, client_error::TOO_FEW_REPLICAS);
    }

    fn send_wait(&mut self, cx: &mut Cx<'_>, id: LaneId, replicas: u32, time: Dur) {
        let lane = &mut self.lanes[id];
        lane.stage = Activity::WaitSent;
        lane.deadline = self.spec.rules.timeout.map_or(NEVER, |t| cx.now + t + time);
        let Lane { link, serial, deadline, .. } = *lane;
        let words = request(&["WAIT", &replicas.to_string(), &time.as_ms().to_string()]);
        self.links.send(cx, link, Message::Request(words), Expected::Command { lane: id, serial });
        self.schedule_expiry(cx, deadline);
    }

    fn handle_error(&mut self, cx: &mut Cx<'_>, id: LaneId, text: &str) {
        match text.split(' ').next().unwrap_or("") {
            "MOVED" => self.handle_redirect(cx, id, RedirectKind::Moved, text),
            "ASK" => self.handle_redirect(cx, id, RedirectKind::Ask, text),
            "CLUSTERDOWN" => self.handle_temporary_error(cx, id, TemporaryError::ClusterDown, text),
            "TRYAGAIN" | "LOADING" => {
                self.handle_temporary_error(cx, id, TemporaryError::TryAgain, text)
            }
            "NOREPLICAS" | "MASTERDOWN" if self.spec.rules.retries_refusals => {
                self.handle_temporary_error(cx, id, TemporaryError::TryAgain, text)
            }
            // The master has become a replica.
            "READONLY" if self.discovery != Discovery::Cluster => {
                self.handle_read_only(cx, id, text)
            }
            _ => self.finish_command(cx, id, Outcome::Refused, text),
        }
    }

    fn handle_read_only(&mut self, cx: &mut Cx<'_>, id: LaneId, text: &str) {
        let Some(policy) = self.spec.on_read_only() else {
            self.refresh_in_background(cx, DEMOTED_REFRESH);
            self.finish_command(cx, id, Outcome::Refused, text);
            return;
        };
        let link = self.lanes[id].link;
        let Link { node, shared, .. } = *self.links.get(link);
        if policy == OnReadOnly::CloseAndRetry && shared {
            self.break_link(cx, link);
            // The command waits for the new connection, which costs no retry.
            if self.spec.rules.retries > 0 {
                self.route(cx, id);
                return;
            }
        } else if policy == OnReadOnly::CloseAndRetry {
            self.drop_link(cx, link);
            // Without an option for that, the application has to empty the whole pool.
            let has_option = self.spec.rules.standalone.reconnect_option.is_some();
            if self.spec.reconnects_on_read_only && !has_option {
                for other in self.links.idle_to(node) {
                    self.drop_link(cx, other);
                }
            }
        }
        if policy == OnReadOnly::Fail || !self.consume_retry(id) {
            self.finish_command(cx, id, Outcome::Refused, text);
        } else if policy == OnReadOnly::LookUpAndRetry {
            self.reroute_with_new_map(cx, id);
        } else {
            self.back_off(cx, id);
        }
    }

    fn handle_redirect(&mut self, cx: &mut Cx<'_>, id: LaneId, kind: RedirectKind, text: &str) {
        let is_ask = kind == RedirectKind::Ask;
        let rules = self.spec.rules;
        let from = self.lanes[id].node;
        let lane = &mut self.lanes[id];
        lane.failures = 0;
        self.history.counts.redirections += 1;
        let spent = lane.redirections + if rules.shares_retry_budget { lane.retries } else { 0 };
        let addr = match redirect_target(text) {
            Some(addr) if spent < rules.redirections => addr,
            _ => {
                self.finish_command(cx, id, Outcome::Refused, text);
                return;
            }
        };
        lane.redirections += 1;
        lane.asking = is_ask;
        let slot = lane.slot;
        let node = self.topology.add_node(addr);
        self.last_redirect = Some(Redirect { at: cx.now, from, to: node, is_ask });
        match rules.on_moved {
            OnMoved::Follow { refresh_after: Some(interval) } => {
                self.refresh_in_background(cx, interval)
            }
            OnMoved::Patch { refresh_every } if !is_ask => {
                self.moved_since_refresh += 1;
                if self.moved_since_refresh >= refresh_every {
                    self.moved_since_refresh = 0;
                    self.reroute_with_new_map(cx, id);
                    return;
                }
                self.topology.apply_moved(slot, node);
            }
            OnMoved::Refresh if !is_ask => {
                // Use the node named by MOVED, even if the new slot map disagrees.
                self.lanes[id].node = node;
                self.await_map(cx, id, Some(from));
                return;
            }
            _ => {}
        }
        self.send_to(cx, id, node);
    }

    /// Handles CLUSTERDOWN, TRYAGAIN and LOADING, which are temporary errors.
    fn handle_temporary_error(
        &mut self,
        cx: &mut Cx<'_>,
        id: LaneId,
        error: TemporaryError,
        text: &str,
    ) {
        let policy = match error {
            TemporaryError::ClusterDown => self.spec.rules.on_cluster_down,
            TemporaryError::TryAgain => self.spec.rules.on_try_again,
        };
        if !matches!(policy, OnBusy::Pause(_) | OnBusy::Retry) || !self.consume_retry(id) {
            self.finish_command(cx, id, Outcome::Refused, text);
        } else if let OnBusy::Pause(pause) = policy {
            if error == TemporaryError::ClusterDown {
                self.lanes[id].node = NO_INDEX;
            }
            self.sleep(cx, id, pause);
        } else {
            self.lanes[id].failures += 1;
            self.back_off(cx, id);
        }
    }

    // ---- failures -------------------------------------------------------------------------------

    /// Handles a command that got no reply. The caller must already have closed the connection, if
    /// necessary.
    pub(super) fn handle_failure(&mut self, cx: &mut Cx<'_>, id: LaneId, why: Failure) {
        let rules = self.spec.rules;
        let lane = &mut self.lanes[id];
        lane.serial = lane.serial.wrapping_add(1);
        lane.maybe_executed |= matches!(lane.stage, Activity::Sent | Activity::WaitSent);
        lane.failures += 1;
        lane.deadline = NEVER;
        let node = lane.node;
        self.last_failed = node;
        self.forget_replica(node);
        let text = match why {
            Failure::Refused => client_error::CONNECTION_REFUSED,
            Failure::Closed => client_error::CONNECTION_LOST,
            Failure::Timeout => {
                self.history.counts.timeouts += 1;
                client_error::TIMEOUT
            }
        };
        let retries = match rules.on_failure {
            OnFailure::Fail { refresh_after } => {
                self.refresh_in_background(cx, refresh_after);
                false
            }
            OnFailure::Reconnect { .. } | OnFailure::FailAndReconnect { .. } => false,
            _ => self.consume_retry(id),
        };
        if retries {
            self.retry_after_failure(cx, id);
        } else {
            self.finish_command(cx, id, Outcome::Refused, text);
        }
    }

    fn retry_after_failure(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        let Lane { failures, node, .. } = self.lanes[id];
        match self.spec.rules.on_failure {
            OnFailure::RefreshAndRetry => {
                self.reroute_with_new_map(cx, id);
            }
            OnFailure::RetryThenRefresh if failures < 2 => self.send_to(cx, id, node),
            OnFailure::RetryThenRefresh => {
                self.lanes[id].failures = 0;
                self.lanes[id].node = NO_INDEX;
                self.back_off(cx, id);
            }
            _ => self.back_off(cx, id),
        }
    }

    /// Consumes one retry. Returns false if none are left.
    pub(super) fn consume_retry(&mut self, id: LaneId) -> bool {
        let rules = self.spec.rules;
        let lane = &mut self.lanes[id];
        let spent = lane.retries + if rules.shares_retry_budget { lane.redirections } else { 0 };
        if spent >= rules.retries {
            return false;
        }
        lane.retries += 1;
        self.history.counts.retries += 1;
        true
    }

    /// Delays a command's next attempt according to the library's backoff policy.
    pub(super) fn back_off(&mut self, cx: &mut Cx<'_>, id: LaneId) {
        let lane = &self.lanes[id];
        let pause = match self.spec.rules.backoff {
            Backoff::None => Dur::ZERO,
            Backoff::Exponential { min, max } => {
                let part = self.retry_rng.below64(min.0 << lane.retries.min(MAX_DOUBLINGS));
                Dur(min.0 + part).min(max)
            }
            Backoff::FullJitter { base, max } => {
                Dur(self.retry_rng.below64(base.0 << lane.retries.min(MAX_DOUBLINGS))).min(max)
            }
            Backoff::Between { min, max } => min + Dur(self.retry_rng.below64(max.0 - min.0 + 1)),
            Backoff::OfTimeLeft { total } => {
                let left = total.saturating_sub(cx.now.since(lane.began)).as_ms();
                let attempts =
                    u64::from(self.spec.rules.retries.saturating_sub(lane.retries)).max(1);
                Dur::ms(self.retry_rng.below64(left / (attempts * attempts) + 1))
            }
        };
        self.sleep(cx, id, pause);
    }

    fn sleep(&mut self, cx: &mut Cx<'_>, id: LaneId, pause: Dur) {
        let lane = &mut self.lanes[id];
        lane.stage = Activity::Sleeping;
        lane.deadline = NEVER;
        self.schedule_wake(cx, pause.max(Dur::us(1)), Wake::Lane(id));
    }

    /// Records the final outcome of a command.
    pub(super) fn finish_command(
        &mut self,
        cx: &mut Cx<'_>,
        id: LaneId,
        outcome: Outcome,
        text: &str,
    ) {
        let lane = &self.lanes[id];
        // If an earlier attempt may have been executed, a refusal leaves the outcome unknown.
        let outcome = if outcome == Outcome::Refused && lane.maybe_executed {
            Outcome::Unknown
        } else {
            outcome
        };
        let ok = outcome == Outcome::Acked;
        if ok {
            self.history.latencies.add(cx.now.since(lane.began));
        }
        if lane.is_write {
            self.record_write(cx, id, outcome, text);
        } else if ok {
            self.history.counts.reads += 1;
        } else {
            self.history.counts.reads_failed += 1;
        }
        self.release_lane(cx, id, outcome);
    }

    /// Adds a finished write to the history and the trace.
    fn record_write(&mut self, cx: &mut Cx<'_>, id: LaneId, outcome: Outcome, text: &str) {
        let lane = &self.lanes[id];
        let Lane { key, version, node, slot, .. } = *lane;
        let ok = outcome == Outcome::Acked;
        match outcome {
            Outcome::Acked => {
                self.history.record_ack(key, version, node);
                self.history.record_ack_time(key, version, cx.now);
                self.history.record_last_ack(node, cx.now);
            }
            Outcome::Refused => self.history.record_refusal(key, version),
            Outcome::Unknown => self.history.record_unknown(key, version),
        }
        let has_changed = self.record_in_gaps(id, outcome, text, cx.now);
        let by = cx.host;
        if outcome == Outcome::Acked {
            cx.note(Level::Debug, || Fact::WriteAcked { by, key, version, slot });
        } else {
            cx.note(Level::Debug, || Fact::WriteFailed {
                by,
                key,
                version,
                slot,
                error: text.into(),
            });
        }
        if has_changed {
            cx.emit(if ok {
                Fact::WriteAccepted { by, slot }
            } else {
                Fact::WriteRefused { by, slot, error: text.into() }
            });
        }
    }

    /// Returns whether writes to the shard have begun to succeed or to fail.
    fn record_in_gaps(&mut self, id: LaneId, outcome: Outcome, text: &str, now: NodeTime) -> bool {
        let lane = &self.lanes[id];
        let Lane { slot, began, .. } = *lane;
        let ok = outcome == Outcome::Acked;
        let is_redirected = lane.redirections > 0 || redirect_target(text).is_some();
        if !ok && (is_redirected || text.starts_with("CLUSTERDOWN Hash slot")) {
            self.history.gaps.record_broken_slot(slot, began, now);
        }
        if let Some(setback) = lane.setback(outcome, text, now) {
            // WAIT explains only its own time, and not that for which the command hung before.
            if let (Setback::Unconfirmed, Some((_, limit))) = (setback, self.spec.wait)
                && now.since(began) >= limit + LONG_WAIT
            {
                let asked = NodeTime(now.0 - limit.0);
                self.history.gaps.record_setback(slot, Setback::Waited, began, asked);
            }
            self.history.gaps.record_setback(slot, setback, began, now);
        }
        // A new write can end a gap while the older ones still hang.
        if ok && self.history.gaps.depends_on_waits(slot, now) {
            let gaps = &self.history.gaps;
            let shard = gaps.shard_of(slot);
            let own = self.writes_in_flight().filter(|&(other, _)| gaps.shard_of(other) == shard);
            if let Some(oldest) = own.map(|(_, began)| began).min() {
                self.history.gaps.record_wait(slot, oldest, now);
            }
        }
        self.history.gaps.record_result(slot, ok, began, now)
    }
}
