//! What servers could not read, because another release has written it.

use super::{World, host::Program};
use crate::base::SimTime;
use crate::redis::{Effect, formats::Unreadable, rules::Rules, rules::Version};
use crate::trace::HostId;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Rejection {
    pub host: HostId,
    pub at: SimTime,
    /// The version that the host ran then.
    pub version: Version,
    pub what: Unreadable,
}

impl World {
    /// Records what the simulated server could not read in this turn.
    pub(super) fn collect_rejection(&mut self, host: HostId) {
        if let Some(Program::Server(server)) = &mut self.hosts[host].program
            && let Some(what) = server.persist.rejected.take()
        {
            self.record_rejection(host, what);
        }
    }

    /// Returns whether a replica has yet to find out that it cannot read the dump of its master.
    pub(crate) fn is_about_to_reject(&self, replica: HostId, master: HostId) -> bool {
        let format = self.hosts[master].rules.version.dump_format();
        !format.is_read_by(&self.hosts[replica].rules, self.saved_config(replica))
            && !self.rejections.iter().any(|old| old.host == replica)
    }

    /// Records a rejection. A replica that keeps trying gets only one entry.
    pub(super) fn record_rejection(&mut self, host: HostId, what: Unreadable) {
        let is_known = self.rejections.iter().any(|old| old.host == host && old.what == what);
        if !is_known || !matches!(what, Unreadable::MastersDump(_)) {
            let version = self.hosts[host].rules.version;
            self.rejections.push(Rejection { host, at: self.now, version, what });
        }
    }

    /// Ends a simulated process that is starting, if it cannot read its configuration file.
    ///
    /// redis: loadServerConfigFromString @7.0.15
    /// deviates: only knows the lines that every rewritten file has, and logs nothing.
    pub(super) fn exits_for_configuration(&mut self, host: HostId) -> bool {
        let h = &self.hosts[host];
        let Some(writer) = h.conf_writer else { return false };
        if Rules::of(writer).texts.written_dialect <= h.rules.texts.conf_dialect {
            return false;
        }
        self.record_rejection(host, Unreadable::Configuration(writer));
        self.outbox.push(Effect::Exit(1));
        self.power_up(host);
        self.apply_effects(host);
        true
    }
}
