//! Periodic commands (INFO, PING and hello messages), and the handling of PING replies.

use super::{
    Command, Cx, FailoverState, InstanceFlags, InstanceId, Ms, Pending, Sentinel, Value, Watched,
    request, time_since,
};

/// Maximum number of unanswered commands on a link, per monitored master that shares the link.
///
/// redis: SENTINEL_MAX_PENDING_COMMANDS @7.0.15
const MAX_PENDING: i64 = 100;
/// The INFO interval for a replica whose link to the master is down, or whose master is ODOWN or
/// being failed over.
/// redis: sentinelSendPeriodicCommands @7.0.15
const FAST_INFO_PERIOD: Ms = 1000;

impl Sentinel {
    /// redis: sentinelSendPeriodicCommands @7.0.15
    pub(super) fn send_periodic(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, now: Ms) {
        let instance = &self.instances[instance_id];
        let link = &self.links[instance.link];
        if link.disconnected || link.pending >= MAX_PENDING * i64::from(link.refcount) {
            return;
        }
        let kind = instance.kind;
        let last_pub = instance.last_hello_sent;
        let ping_period = instance.down_after.min(self.periods.ping);
        let wants_ping =
            now - link.last_pong > ping_period && time_since(link.last_ping, now) > ping_period / 2;
        let wants_info = kind != Watched::Sentinel && {
            let urgent = kind == Watched::Slave
                && (instance.slave.master_link_down_ms != 0
                    || self
                        .master(instance.group)
                        .has_any(InstanceFlags::O_DOWN | InstanceFlags::FAILOVER_IN_PROGRESS));
            let period = if urgent { FAST_INFO_PERIOD } else { self.periods.info };
            instance.info_refresh.is_none_or(|at| now - at > period)
        };
        if wants_info {
            self.send_command(
                cx,
                instance_id,
                Pending::Info(instance_id),
                self.prebuilt_request(instance_id, "INFO", &self.info_request),
            );
        }
        if wants_ping {
            self.send_ping(cx, instance_id, now);
        }
        if now - last_pub > self.periods.publish && !self.is_failing_over(instance_id) {
            self.send_hello(cx, instance_id);
        }
    }

    /// Returns the prebuilt request for a command without arguments, or builds a new one if the
    /// command has been renamed.
    fn prebuilt_request(&self, instance_id: InstanceId, name: &str, prepared: &Command) -> Command {
        let mapped = self.map_command(instance_id, name);
        if mapped == name { prepared.clone() } else { request(&[mapped]) }
    }

    /// Returns whether a FAILOVER is running or about to start on the instance. It would block
    /// PUBLISH, and with it all later commands on the connection.
    fn is_failing_over(&self, instance_id: InstanceId) -> bool {
        let instance = &self.instances[instance_id];
        let takes_part = instance.has_any(InstanceFlags::COORDINATED)
            && self.group_of(instance_id).state <= FailoverState::WaitPromotion;
        takes_part || instance.failover_since.is_some()
    }

    /// Sends PING, and sets `pending_ping_since` unless an earlier PING is still pending.
    ///
    /// redis: sentinelSendPing @7.0.15
    pub(super) fn send_ping(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, now: Ms) {
        self.send_command(
            cx,
            instance_id,
            Pending::Ping(instance_id),
            self.prebuilt_request(instance_id, "PING", &self.ping_request),
        );
        let link = self.link_mut(instance_id);
        link.last_ping = Some(now);
        if link.pending_ping_since.is_none() {
            link.pending_ping_since = Some(now);
        }
    }

    /// Processes the reply to PING. LOADING and MASTERDOWN errors also show that the instance is
    /// alive.
    ///
    /// redis: sentinelPingReplyCallback @7.0.15
    pub(super) fn receive_ping_reply(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        value: &Value,
        now: Ms,
    ) {
        let text = match value {
            Value::Status(text) => text,
            Value::Error(text) => text.as_str(),
            _ => "",
        };
        if ["PONG", "LOADING", "MASTERDOWN"].iter().any(|good| text.starts_with(good)) {
            let link = self.link_mut(instance_id);
            link.last_valid_reply = now;
            link.pending_ping_since = None;
            if text.starts_with("PONG") {
                self.instances[instance_id].flags.remove(InstanceFlags::MASTER_REBOOT);
            }
        } else if text.starts_with("BUSY") {
            let instance = &self.instances[instance_id];
            if instance.has_any(InstanceFlags::S_DOWN)
                && !instance.has_any(InstanceFlags::SCRIPT_KILL_SENT)
            {
                self.instruct(cx, instance_id, &["SCRIPT", "KILL"]);
                self.instances[instance_id].flags.insert(InstanceFlags::SCRIPT_KILL_SENT);
            }
        }
        self.link_mut(instance_id).last_pong = now;
    }
}
