//! A sentinel that never runs, but has the state that a real one has reported. See `world::real`.

use super::Sentinel;
use super::state::{FailoverState, GroupId, InstanceFlags, InstanceId, Ms};
use crate::redis::Cx;
use crate::resp::Value;
use crate::trace::sentinel::{Kind, SentinelEvent};
use crate::trace::thought::{DownWhy, SentinelThought};

/// The states that SENTINEL MASTERS can report during a failover.
const STATES: [FailoverState; 6] = [
    FailoverState::WaitStart,
    FailoverState::SelectSlave,
    FailoverState::SendSlaveofNoOne,
    FailoverState::WaitPromotion,
    FailoverState::ReconfSlaves,
    FailoverState::UpdateConfig,
];

const FLAGS: [(&str, InstanceFlags); 4] = [
    ("s_down", InstanceFlags::S_DOWN),
    ("o_down", InstanceFlags::O_DOWN),
    ("master_down", InstanceFlags::MASTER_DOWN),
    ("promoted", InstanceFlags::PROMOTED),
];

/// A sentinel's description of one instance, as in SENTINEL MASTER.
struct Description<'a>(Vec<(&'a Value, &'a Value)>);

impl Description<'_> {
    fn get(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|(key, _)| key.as_str() == Some(name))?.1.as_str()
    }

    fn number(&self, name: &str) -> Option<i64> {
        self.get(name)?.parse().ok()
    }

    fn has_flag(&self, flag: &str) -> bool {
        self.get("flags").is_some_and(|flags| flags.split(',').any(|word| word == flag))
    }
}

impl Sentinel {
    /// Adds what a real sentinel says about a master, its replicas and its sentinels. `self` has
    /// started from that sentinel's file, and `before` is its previous portrait.
    pub(crate) fn portray_group(
        &mut self,
        cx: &Cx<'_>,
        name: &str,
        descriptions: &[&Value],
        before: Option<&Sentinel>,
    ) {
        let Some(group) = self.group(name) else { return };
        for description in descriptions.iter().filter_map(|value| value.as_pairs()) {
            let description = Description(description);
            if let Some(instance) = self.described_instance(group, &description) {
                self.portray_instance(instance, &description, cx.now.ms() as Ms);
            }
            let is_named =
                |state: &_| description.get("failover-state") == Some(FailoverState::name(*state));
            if let Some(state) = STATES.into_iter().find(is_named) {
                self.groups[group].state = state;
                // No reply has the epoch of a failover. It is the one that was current at its
                // start.
                let earlier = before.and_then(|before| Some(&before.groups[before.group(name)?]));
                let running = earlier.filter(|earlier| earlier.state != FailoverState::None);
                self.groups[group].failover_epoch =
                    running.map_or(self.current_epoch, |running| running.failover_epoch);
            }
        }
    }

    /// Takes the epoch of a failover from the log, because a forced one begins without saving it.
    pub(crate) fn note_real_event(&mut self, event: &SentinelEvent, logged_epoch: u64) {
        if event.event == Kind::TryFailover
            && let Some(group) = event.group().and_then(|name| self.group(name))
        {
            self.groups[group].failover_epoch = logged_epoch;
        }
    }

    /// Returns the reason that the model would record with an event, as far as the state shows it.
    pub(crate) fn reason_for(&self, event: &SentinelEvent, now: Ms) -> Option<SentinelThought> {
        let about = event.about.as_ref()?;
        let group = self.group(&about.group)?;
        let master = self.groups[group].master;
        match event.event {
            // Nothing shows the random part of the election's timeout.
            Kind::TryFailover => Some(self.candidacy(group, 0)),
            Kind::Sdown if event.about_master() => {
                let link = self.link(master);
                let for_ms = now - link.pending_ping_since.unwrap_or(link.last_valid_reply);
                let limit_ms = self.instances[master].down_after;
                let why = DownWhy::Silent;
                (for_ms >= limit_ms).then(|| SentinelThought::Down {
                    about: about.clone(),
                    for_ms,
                    limit_ms,
                    why,
                })
            }
            _ => None,
        }
    }

    /// Instances are found by address, because the file names a promoted replica as the master
    /// before the replies do.
    fn described_instance(&self, group: GroupId, about: &Description<'_>) -> Option<InstanceId> {
        self.groups[group].members().find(|&instance| {
            let at = self.announced_addr(instance);
            about.get("ip") == Some(&at.ip.to_string())
                && about.number("port") == Some(at.port.into())
        })
    }

    fn portray_instance(&mut self, id: InstanceId, about: &Description<'_>, now: Ms) {
        // Times are reported as ages. That of "never" is the age of the Unix epoch, or else 0.
        let time_ago =
            |name| about.number(name).filter(|age| (1..now).contains(age)).map(|age| now - age);
        let link = self.link_mut(id);
        link.disconnected = about.has_flag("disconnected");
        link.pending_ping_since = time_ago("last-ping-sent");
        link.last_valid_reply = time_ago("last-ok-ping-reply").unwrap_or(now);
        let instance = &mut self.instances[id];
        for (word, flag) in FLAGS {
            instance.flags.set(flag, about.has_flag(word));
        }
        instance.s_down_since = about.number("s-down-time").map(|age| now - age);
        instance.o_down_since = about.number("o-down-time").map(|age| now - age);
        instance.runid = about.get("runid").filter(|id| !id.is_empty()).map(Into::into);
        // The run id of a server comes with its first reply to INFO.
        if instance.runid.is_some() {
            instance.info_refresh = about.number("info-refresh").map(|age| now - age);
        }
        let replica = &mut instance.slave;
        replica.link_up = about.get("master-link-status") == Some("ok");
        replica.master_link_down_ms = about.number("master-link-down-time").unwrap_or(0);
        replica.master_host = about.get("master-host").map(Into::into);
        replica.master_port = about.number("master-port").unwrap_or(0);
        replica.priority = about.number("slave-priority").unwrap_or(replica.priority);
        replica.repl_offset = about.number("slave-repl-offset").unwrap_or(0) as u64;
        if about.has_flag("promoted") {
            self.groups[instance.group].promoted = Some(id);
        }
    }
}
