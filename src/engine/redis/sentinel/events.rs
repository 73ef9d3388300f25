//! Events: `sentinelEvent` writes to the log, publishes a message and runs the notification script.

use super::{Addr, Cx, Detail, Dur, GroupId, InstanceId, Kind, Sentinel, SentinelNote, place};
use crate::redis::pubsub::Table;
use crate::trace::sentinel::{SentinelEvent, Subject};
use crate::trace::{Fact, FactId, Level, LogLevel, thought::SentinelThought};

/// The time to process an event and write its log line. In real logs, 22 of 730 pairs of
/// back-to-back lines were a millisecond apart, which gives 22/730 ms per event.
const EVENT_TIME: Dur = Dur::us(30);

impl Sentinel {
    pub(super) fn subject(&self, instance_id: InstanceId) -> Subject {
        let instance = &self.instances[instance_id];
        let group = &self.groups[instance.group];
        let at = place(self.announced_addr(instance_id));
        let master = place(self.announced_addr(group.master));
        Subject {
            kind: instance.kind,
            name: instance.name.clone(),
            at,
            group: group.name.clone(),
            master,
            host: None,
        }
    }

    /// Logs and publishes an event, which becomes the cause of further events in this turn.
    ///
    /// redis: sentinelEvent @7.0.15
    pub(super) fn emit_event(
        &mut self,
        cx: &mut Cx<'_>,
        event: Kind,
        about: Option<InstanceId>,
        detail: Detail,
    ) -> FactId {
        self.emit_event_with_cause(cx, event, about, detail, cx.cause)
    }

    /// Like [`Sentinel::emit_event`], for an event about the master of a group.
    pub(super) fn emit_master_event(
        &mut self,
        cx: &mut Cx<'_>,
        event: Kind,
        group_id: GroupId,
        detail: Detail,
    ) {
        self.emit_event(cx, event, Some(self.master_id(group_id)), detail);
    }

    /// Like [`Sentinel::emit_event`], but with an explicit cause.
    pub(super) fn emit_event_with_cause(
        &mut self,
        cx: &mut Cx<'_>,
        event: Kind,
        about: Option<InstanceId>,
        detail: Detail,
        cause: FactId,
    ) -> FactId {
        let event = SentinelEvent {
            event,
            about: about.map(|instance_id| self.subject(instance_id)),
            detail,
        };
        if event.event.is_published() && !self.pubsub.is_empty() {
            let channel = event.event.name().into();
            let message = event.payload().into();
            self.pubsub.publish(Table::Channels, &channel, &message, |conn, message| {
                cx.send(conn, message)
            });
        }
        let script =
            about.and_then(|instance_id| self.group_of(instance_id).notification_script.clone());
        let call = match script {
            Some(path) if event.event.log_level() == LogLevel::Warning => {
                Some(format!("{path} {} {}", event.event.name(), event))
            }
            _ => None,
        };
        let fact = cx.emit_because(Fact::Sentinel(Box::new(event)), cause);
        cx.spent += EVENT_TIME;
        cx.cause = fact;
        if let Some(call) = call {
            self.run_script(cx, call);
        }
        fact
    }

    /// Records a script invocation.
    ///
    /// redis: sentinelScheduleScriptExecution, sentinelCallClientReconfScript @7.0.15
    /// deviates: scripts are only recorded in the trace; there is no queue, no retry and no time
    /// limit.
    pub(super) fn run_script(&mut self, cx: &mut Cx<'_>, call: String) {
        let event = SentinelEvent {
            event: Kind::ScriptStarted,
            about: None,
            detail: Detail::Words(call.into()),
        };
        cx.emit_because(Fact::Sentinel(Box::new(event)), cx.cause);
    }

    /// Runs `client-reconfig-script` when the master has changed.
    ///
    /// redis: sentinelCallClientReconfScript @7.0.15
    pub(super) fn run_reconfig_script(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        role: &str,
        from: Addr,
        to: Addr,
    ) {
        let group = &self.groups[group_id];
        let Some(path) = &group.client_reconfig_script else { return };
        self.run_script(
            cx,
            format!("{path} {} {role} start {} {}", group.name, place(from), place(to)),
        );
    }

    /// Records the reason for a decision, if the trace level includes it.
    pub(super) fn trace_reason(&self, cx: &mut Cx<'_>, thought: impl FnOnce() -> SentinelThought) {
        cx.note(Level::Notice, || Fact::SentinelThought(Box::new(thought())));
    }

    pub(super) fn emit_note(&mut self, cx: &mut Cx<'_>, note: SentinelNote) {
        cx.emit(Fact::SentinelNote(note));
    }
}
