//! Decides whether a restarted node is back, so that a rolling restart can go on.

use super::roll::{Holdup, ReadinessProbe, wait_unless};
use crate::trace::HostId;
use crate::world::{World, probe};

impl World {
    pub(super) fn check_readiness(
        &self,
        host: HostId,
        probe: ReadinessProbe,
    ) -> Result<(), Holdup> {
        match probe {
            ReadinessProbe::InSync => self.check_deployment(),
            ReadinessProbe::Ping => self.check_pong(host),
            ReadinessProbe::ClusterOk => {
                self.check_pong(host)?;
                let is_ok = self.bus(host).is_none_or(|bus| bus.state_ok);
                wait_unless(is_ok, Holdup::Disagreement(host))
            }
        }
    }

    pub(super) fn check_process(&self, host: HostId) -> Result<(), Holdup> {
        wait_unless(self.hosts[host].is_active(), Holdup::Down(host))?;
        wait_unless(self.server(host).is_none_or(|server| !server.loading), Holdup::Loading(host))
    }

    /// Checks the errors that a running server gives for PING.
    fn check_pong(&self, host: HostId) -> Result<(), Holdup> {
        let Some(server) = self.server(host) else { return Ok(()) };
        wait_unless(!server.refuses_stale_reads(), Holdup::OutOfSync(host))?;
        wait_unless(server.disk_error().is_none(), Holdup::CannotSave(host))
    }

    fn check_deployment(&self) -> Result<(), Holdup> {
        if let Some(host) = probe::first_unsettled_server(self, None) {
            // One node that is missing unsettles all others.
            for host in self.forming_servers() {
                self.check_process(host)?;
                wait_unless(
                    self.server(host).is_none_or(probe::is_in_sync),
                    Holdup::OutOfSync(host),
                )?;
            }
            return Err(Holdup::Disagreement(host));
        }
        wait_unless(probe::sentinels_are_ready(self), Holdup::Sentinels)
    }
}
