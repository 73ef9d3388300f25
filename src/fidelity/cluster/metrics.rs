//! The metrics that several scenarios record.

use super::{Recorder, is_win, max, min, round1};
use crate::fidelity::script::Script as _;
use crate::redis::data::keyspace::Object;
use crate::trace::{Fact, HostId};

impl Recorder<'_> {
    pub(super) fn put_relative(&mut self, name: &str, t: Option<f64>, base: f64) {
        self.put(name, t.map(|t| round1(t - base)));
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
        let read = if self.setup.unread.suspicions { &[] } else { live };
        let pfails: Vec<f64> =
            read.iter().filter_map(|&h| self.first_suspicion(h, self.victim)).collect();
        let fails = self.fail_times(self.victim, live, t0);
        self.put_range("pfail_*", &pfails, t0);
        self.put("pfail_nodes", pfails.len() as f64);
        self.put_range("fail_*", &fails, t0);
        self.put_election(min(&fails));
        self.put_return_to_service(live);
    }

    fn put_election(&mut self, first_fail: Option<f64>) {
        let t0 = self.t0;
        let new = self.promoted();
        let won = self
            .first_logged(t0, is_win)
            .or_else(|| self.first_logged(t0, |_, f| *f == Fact::TakingOver));
        let scheduled = self
            .find_logged(t0, |h, f| Some(h) == new && matches!(f, Fact::ElectionScheduled { .. }));
        if let Some(won) = won
            && let Some(line) = scheduled.into_iter().rfind(|line| line.at <= won)
            && let Fact::ElectionScheduled { delay_ms, rank, .. } = *line.fact
        {
            self.put_relative("scheduled", Some(line.at), t0);
            self.put("announced_delay", Some(delay_ms as f64));
            self.put("winner_rank", Some(f64::from(rank)));
        }
        let starts = self.find_logged(t0, |_, f| matches!(f, Fact::ElectionStarted { .. }));
        let start = starts.iter().rfind(|line| Some(line.host) == new).map(|line| line.at);
        let count = starts.len();
        self.put("elections_started", count as f64);
        self.put_relative("election_start", start, t0);
        let new_id = new.map(|n| self.node_id(n));
        let votes = self.logged_times(
            t0,
            |_, f| matches!(f, Fact::VoteGranted { to, .. } if Some(*to) == new_id),
        );
        self.put_range("vote_*", &votes, t0);
        self.put_relative("won", won, t0);
        if let (Some(s), Some(w)) = (start, won) {
            self.put("start_to_won", Some(round1(w - s)));
        }
        if let (Some(f), Some(w)) = (first_fail, won) {
            self.put("fail_to_won", Some(round1(w - f)));
        }
    }

    fn put_return_to_service(&mut self, live: &[HostId]) {
        let t0 = self.t0;
        if let Some(new) = self.promoted().filter(|n| self.probers.contains_key(n)) {
            self.put_relative("slots_served", self.first_ok(new, t0), t0);
        }
        if let Some(last) = self.view_ok.values().copied().reduce(f64::max) {
            self.put_relative("views_converged", Some(last), t0);
        }
        let first_downs = Vec::from_iter(live.iter().filter_map(|&h| self.first_state_fail(h)));
        let last_oks = Vec::from_iter(live.iter().filter_map(|&h| self.final_state_ok(h, t0)));
        self.put_range("state_fail_*", &first_downs, t0);
        self.put_relative("state_ok_first", min(&last_oks), t0);
        let last = if self.all_ok(live) { max(&last_oks) } else { None };
        self.put_relative("state_ok_last", last, t0);
        let others =
            self.masters.iter().filter(|m| **m != self.victim && self.probers.contains_key(m));
        let downs: Vec<f64> = others.map(|&m| self.down_ms(m, t0)).collect();
        if !downs.is_empty() {
            self.put("other_shards_down_max", max(&downs));
        }
    }

    /// Records how many acknowledged writes are missing from the new master, if there is one.
    pub(super) fn put_lost_writes(&mut self) {
        let Some(new) = self.promoted() else { return };
        let value = self.w.db(new).and_then(|db| db.get(self.writer_key.as_bytes()));
        let has = |member: &[u8]| matches!(value, Some(Object::Set(set)) if set.contains(member));
        let client = self.writer.and_then(|h| self.w.client(h));
        let acked = client.into_iter().flat_map(|c| c.acked());
        let lost = acked.filter(|i| !has(i.to_string().as_bytes())).count();
        self.put("writes_lost", lost as f64);
    }

    pub(super) fn put_fail_cleared(&mut self, suffix: &str, base: f64) {
        let id = self.node_id(self.victim);
        let times = self
            .logged_times(base, |_, f| matches!(f, Fact::FailCleared { node, .. } if *node == id));
        if !times.is_empty() {
            self.put_relative(
                &format!("fail_cleared_first_{suffix}"),
                times.first().copied(),
                base,
            );
            self.put_relative(&format!("fail_cleared_last_{suffix}"), times.last().copied(), base);
        }
    }
}
