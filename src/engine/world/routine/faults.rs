//! Faults that repeat, end by themselves, or choose their nodes when they are due.

use std::collections::BTreeMap;

use super::{Members, POLL, Progress, Routine, SEPARATOR, Schedule, Setback};
use crate::base::{Dur, Rng, SimTime};
use crate::trace::HostId;
use crate::world::{World, faults::FaultId, plan::Action};

/// The faults that end by themselves, by the time at which they do.
pub(super) type Endings = BTreeMap<(SimTime, FaultId), Action>;

impl World {
    /// Returns when there is more to do.
    pub(super) fn go_on_with_faults(
        &mut self,
        progress: &mut Progress,
        schedule: Schedule,
        template: &Action,
        rng: &mut Rng,
    ) -> Option<SimTime> {
        self.end_due_faults(&mut progress.endings);
        if progress.faults_begun < schedule.times && progress.next_fault <= self.now {
            let (least, most) = schedule.every;
            progress.faults_begun += 1;
            progress.next_fault = self.now + least + Dur(rng.below64(most.0 - least.0 + 1));
            match self.resolve(template, rng) {
                Ok(faults) => self.inject(faults, schedule.lasts, &mut progress.endings),
                Err(setback) => {
                    progress.setback.get_or_insert((self.now, setback));
                }
            }
        }
        let next_fault = (progress.faults_begun < schedule.times).then_some(progress.next_fault);
        let next_ending = progress.endings.keys().next().map(|&(due, _)| due);
        next_ending.into_iter().chain(next_fault).min()
    }

    fn end_due_faults(&mut self, endings: &mut Endings) {
        while let Some(first) = endings.first_entry() {
            let (due, id) = *first.key();
            if due > self.now {
                break;
            }
            let fault = first.remove();
            if self.is_still_stopping(&fault) {
                endings.insert((self.now + POLL, id), fault);
            } else if self.end_fault(id, &fault)
                && let Some(repair) = fault.undoing()
            {
                self.remember(repair);
            }
        }
    }

    /// Returns whether all that is left of a routine is to wait for paused processes to exit.
    pub(crate) fn awaits_frozen_process(&self, progress: &Progress) -> bool {
        let Routine::Fault(schedule) = progress.routine else {
            return false;
        };
        let is_frozen = |fault: &Action| {
            let host = fault.node().and_then(|node| self.running(node));
            self.is_still_stopping(fault) && host.is_some_and(|it| self.hosts[it].paused)
        };
        progress.faults_begun == schedule.times && progress.endings.values().all(is_frozen)
    }

    /// Returns whether the fault is a SIGTERM whose process has yet to exit.
    fn is_still_stopping(&self, fault: &Action) -> bool {
        let Action::Terminate { node } = fault else { return false };
        let Some(host) = self.running(node) else { return false };
        // A real server does not tell whether it is waiting for its replicas.
        self.faults.is_down_for_a_while(host) && (self.is_shutting_down(host) || self.is_real())
    }

    fn inject(&mut self, faults: Vec<Action>, lasts: Option<Dur>, endings: &mut Endings) {
        for fault in faults {
            let Some(time) = lasts else {
                self.operate(fault);
                continue;
            };
            let id = self.begin_fault(&fault);
            self.remember(fault.clone());
            endings.insert((self.now + time, id), fault);
        }
    }

    /// Returns the actions that a template stands for now.
    fn resolve(&mut self, template: &Action, rng: &mut Rng) -> Result<Vec<Action>, Setback> {
        let mut action = template.clone();
        if let Action::Cut { from, to, .. } | Action::Slow { from, to, .. } = &mut action {
            let near = self.choose(from, &[], Members::NodesAndClients, rng)?;
            let mut far = self.choose(to, &near, Members::NodesAndClients, rng)?;
            if to.is_empty() {
                far = self.planned_hosts().filter(|host| !near.contains(host)).collect();
            }
            *from = self.names_of(&near);
            *to = self.names_of(&far);
            return Ok(vec![action]);
        }
        let Some(words) = template.node() else { return Ok(vec![action]) };
        let hosts =
            self.choose(&Vec::from_iter(words.split(SEPARATOR)), &[], Members::Nodes, rng)?;
        Ok(self.names_of(&hosts).into_iter().map(|name| template.at_node(name)).collect())
    }

    fn names_of(&self, hosts: &[HostId]) -> Vec<String> {
        hosts.iter().map(|&host| self.names.host_name(host).to_string()).collect()
    }
}
