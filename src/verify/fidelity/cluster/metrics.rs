//! The metrics that several scenarios record.

use super::{Recorder, is_win, max, min, round1};
use crate::fidelity::script::Script as _;
use engine::redis::data::keyspace::Object;
use engine::trace::{Fact, HostId};

impl Recorder<'_> {
    /// Stores a time as the ms since `base`.
    pub(super) fn put_relative(&mut self, name: &str, time: Option<f64>, base: f64) {
        self.put(name, time.map(|time| round1(time - base)));
    }

    /// Stores the earliest and the latest time, relative to `base`. In `name`, `*` is replaced by
    /// `first` and `last`.
    pub(super) fn put_range(&mut self, name: &str, times: &[f64], base: f64) {
        self.put_relative(&name.replace('*', "first"), min(times), base);
        self.put_relative(&name.replace('*', "last"), max(times), base);
    }

    /// Computes the metrics of the victim's failover.
    pub(super) fn evaluate(&mut self, live: &[HostId]) {
        let t0 = self.t0;
        let witnesses = if self.setup.unread.suspicions { &[] } else { live };
        let pfails = self.suspicion_times(self.victim, witnesses);
        let fails = self.fail_times(self.victim, live, t0);
        self.put_range("pfail_*", &pfails, t0);
        self.put("pfail_nodes", pfails.len() as f64);
        self.put_range("fail_*", &fails, t0);
        self.put_election(min(&fails));
        self.put_return_to_service(live);
    }

    /// Returns when each of the `witnesses` that suspected a node first did so.
    pub(super) fn suspicion_times(&self, suspect: HostId, witnesses: &[HostId]) -> Vec<f64> {
        witnesses.iter().filter_map(|&witness| self.first_suspicion(witness, suspect)).collect()
    }

    fn put_election(&mut self, first_fail: Option<f64>) {
        let t0 = self.t0;
        let winner = self.promoted();
        let won = self
            .first_logged(t0, is_win)
            .or_else(|| self.first_logged(t0, |_, fact| *fact == Fact::TakingOver));
        self.put_relative("won", won, t0);

        let starts = self.find_logged(t0, |_, fact| matches!(fact, Fact::ElectionStarted { .. }));
        let start = starts.iter().rfind(|line| Some(line.host) == winner).map(|line| line.at);
        let elections = starts.len();
        self.put("elections_started", elections as f64);
        self.put_relative("election_start", start, t0);

        let winner_id = winner.map(|winner| self.node_id(winner));
        let votes = self.logged_times(
            t0,
            |_, fact| matches!(fact, Fact::VoteGranted { to, .. } if Some(*to) == winner_id),
        );
        self.put_range("vote_*", &votes, t0);

        let Some(won) = won else { return };
        self.put_schedule(winner, won);
        if let Some(start) = start {
            self.put("start_to_won", round1(won - start));
        }
        if let Some(first_fail) = first_fail {
            self.put("fail_to_won", round1(won - first_fail));
        }
    }

    /// Records how the winner scheduled the election that it won at the time `won`.
    fn put_schedule(&mut self, winner: Option<HostId>, won: f64) {
        let scheduled = self.find_logged(self.t0, |host, fact| {
            Some(host) == winner && matches!(fact, Fact::ElectionScheduled { .. })
        });
        if let Some(line) = scheduled.into_iter().rfind(|line| line.at <= won)
            && let Fact::ElectionScheduled { delay_ms, rank, .. } = *line.fact
        {
            self.put_relative("scheduled", Some(line.at), self.t0);
            self.put("announced_delay", delay_ms as f64);
            self.put("winner_rank", f64::from(rank));
        }
    }

    fn put_return_to_service(&mut self, live: &[HostId]) {
        let t0 = self.t0;
        if let Some(new) = self.promoted().filter(|new| self.probers.contains_key(new)) {
            self.put_relative("slots_served", self.first_ok(new, t0), t0);
        }
        if let Some(last) = self.view_ok.values().copied().reduce(f64::max) {
            self.put_relative("views_converged", Some(last), t0);
        }
        let first_downs =
            Vec::from_iter(live.iter().filter_map(|&node| self.first_state_fail(node)));
        let last_oks =
            Vec::from_iter(live.iter().filter_map(|&node| self.final_state_ok(node, t0)));
        self.put_range("state_fail_*", &first_downs, t0);
        self.put_relative("state_ok_first", min(&last_oks), t0);
        let last = if self.all_ok(live) { max(&last_oks) } else { None };
        self.put_relative("state_ok_last", last, t0);
        let others = self
            .masters
            .iter()
            .filter(|master| **master != self.victim && self.probers.contains_key(master));
        let downs: Vec<f64> = others.map(|&master| self.down_ms(master, t0)).collect();
        if !downs.is_empty() {
            self.put("other_shards_down_max", max(&downs));
        }
    }

    /// Records how many acknowledged writes are missing from the new master, if there is one.
    pub(super) fn put_lost_writes(&mut self) {
        let Some(new) = self.promoted() else { return };
        let value = self.w.db(new).and_then(|db| db.get(self.writer_key.as_bytes()));
        let has = |member: &[u8]| matches!(value, Some(Object::Set(set)) if set.contains(member));
        let acked = self.writer_client().into_iter().flat_map(|writer| writer.acked());
        let lost = acked.filter(|number| !has(number.to_string().as_bytes())).count();
        self.put("writes_lost", lost as f64);
    }

    /// Records when the first and the last node cleared the victim's FAIL flag, if any did.
    pub(super) fn put_fail_cleared(&mut self, suffix: &str, base: f64) {
        let id = self.node_id(self.victim);
        let times = self.logged_times(
            base,
            |_, fact| matches!(fact, Fact::FailCleared { node, .. } if *node == id),
        );
        if let (Some(&first), Some(&last)) = (times.first(), times.last()) {
            self.put_relative(&format!("fail_cleared_first_{suffix}"), Some(first), base);
            self.put_relative(&format!("fail_cleared_last_{suffix}"), Some(last), base);
        }
    }
}
