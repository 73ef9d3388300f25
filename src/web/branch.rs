//! A branch of a run. It is simulated to the end in the background, and the user can seek to any
//! time in the meantime.

use std::sync::Arc;

use serde_json::{Value, json};

use super::picture;
use crate::base::{Dur, Lang, SimTime};
use crate::explain;
use crate::player::panels::{self, Details, Moment};
use crate::player::{accounts::Accounts, steps, transcript::transcript};
use crate::scenario::lesson::panel::Panel;
use crate::trace::Level;
use crate::world::plan::{Action, Plan};
use crate::world::probe::view::{Observer, Role};
use crate::world::{probe::lanes::Lanes, timeline::Timeline};

/// Maximum deployment size, in nodes, for which packets are recorded.
const MAX_NODES_WITH_PACKETS: usize = 16;

pub struct Branch {
    /// The branch name, which is empty for the original run.
    pub name: String,
    /// When the branch diverged from its parent.
    pub parted: Option<SimTime>,
    /// The index of the parent branch.
    pub parent: Option<usize>,
    /// The timeline that simulates the run to its end. Once finished, it also handles seeks.
    ahead: Timeline,
    /// A second timeline that handles seeks while `ahead` is still simulating.
    near: Option<Timeline>,
    lanes: Lanes,
    /// The roles of the nodes when the deployment was formed.
    roles: Vec<Role>,
    accounts: Accounts,
}

impl Branch {
    pub fn new(plan: &Arc<Plan>, seed: u64) -> Branch {
        let level =
            if plan.nodes.len() <= MAX_NODES_WITH_PACKETS { Level::Packet } else { Level::Notice };
        let ahead = Timeline::new(Arc::clone(plan), seed, level);
        let (lanes, accounts) = (Lanes::new(plan), Accounts::new(&ahead));
        let name = String::new();
        Branch {
            name,
            parted: None,
            parent: None,
            ahead,
            near: None,
            lanes,
            roles: Vec::new(),
            accounts,
        }
    }

    /// Returns a copy that diverges from this branch at `t`.
    pub fn fork(&self, name: String, t: SimTime) -> Branch {
        let ahead = self.near.as_ref().unwrap_or(&self.ahead).clone();
        let (lanes, accounts) = (Lanes::new(&ahead.world().plan), Accounts::new(&ahead));
        let roles = self.roles.clone();
        Branch { name, parted: Some(t), parent: None, ahead, near: None, lanes, roles, accounts }
    }

    pub fn timeline(&self) -> &Timeline {
        &self.ahead
    }
    pub fn lanes(&self) -> &Lanes {
        &self.lanes
    }
    pub fn actions(&self) -> &[(SimTime, Action)] {
        self.ahead.actions()
    }
    pub fn is_cluster(&self) -> bool {
        self.ahead.world().is_cluster()
    }
    pub fn is_formed(&self) -> bool {
        self.ahead.formed_at().is_some()
    }
    pub fn formed(&self) -> SimTime {
        self.ahead.formed_at().unwrap_or_default()
    }
    /// Converts a time to microseconds since the deployment was formed.
    pub fn relative(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.formed().0 as i64
    }
    pub fn at(&self, relative: i64) -> SimTime {
        SimTime(self.formed().0.saturating_add_signed(relative))
    }
    /// Returns the time up to which the run has been simulated.
    pub fn reached(&self) -> SimTime {
        self.ahead.known_to()
    }
    pub fn is_known(&self, end: SimTime) -> bool {
        self.is_formed() && self.reached() >= end
    }

    /// Simulates about `events` more events, up to `end`. Once the run has reached `end`, spends
    /// that budget on counting client writes instead.
    pub fn work(&mut self, end: SimTime, events: u64) -> Result<(), String> {
        if !self.is_formed() {
            return self.form(events);
        }
        if !self.is_known(end) {
            if self.near.is_none() {
                self.near = Some(self.ahead.clone());
            }
            self.ahead.approach(end, events);
        } else {
            self.near = None;
            if !self.is_counted() {
                self.accounts.go_on(&self.ahead, events);
            }
        }
        self.lanes.read(self.ahead.record(), self.ahead.names());
        Ok(())
    }

    fn form(&mut self, events: u64) -> Result<(), String> {
        match self.ahead.form(events) {
            None => {}
            Some(false) => return Err(explain::waits_for(self.ahead.world()).join("\n")),
            Some(true) => {
                let w = self.ahead.world();
                self.roles = w.node_hosts().map(|h| w.view_role(h)).collect();
                self.begin_lanes();
            }
        }
        Ok(())
    }

    fn begin_lanes(&mut self) {
        if let Some(formed) = self.ahead.formed_at() {
            self.lanes.begin(&self.ahead, formed, &self.roles);
        }
    }

    /// Returns whether the write counts have caught up with the simulation.
    pub fn is_counted(&self) -> bool {
        self.accounts.are_ready(&self.ahead)
    }

    pub fn seek(&mut self, t: SimTime) -> &Timeline {
        let line = self.near.as_mut().unwrap_or(&mut self.ahead);
        line.seek(t);
        line
    }

    /// Returns the deployment at time `t`, as an observer sees it.
    pub fn see(&mut self, t: SimTime, by: Observer, lang: Lang) -> Value {
        self.seek(t);
        let line = self.near.as_ref().unwrap_or(&self.ahead);
        picture::picture(line.world(), by, self.accounts.at(t), lang)
    }

    /// Returns a panel's lines at time `t`. Each line is a list of text spans with their styles,
    /// such as `warn`.
    pub fn panel(
        &mut self,
        t: SimTime,
        panel: Panel,
        (by, node): (Observer, usize),
        lang: Lang,
    ) -> Value {
        self.seek(t);
        let timeline = self.near.as_ref().unwrap_or(&self.ahead);
        let mut details = Details::default();
        details.load(panel, timeline.world(), node, lang);
        if panel == Panel::Votes {
            details.failovers = panels::votes::failovers(timeline, lang);
        }
        let view = timeline.world().view_in(by, lang);
        let moment = Moment {
            timeline,
            accounts: &self.accounts,
            view: &view,
            details: &details,
            node,
            lang,
        };
        let piece =
            |(text, ink): (String, panels::Ink)| json!([text, format!("{ink:?}").to_lowercase()]);
        let lines = panels::content(panel).map_or(Vec::new(), |content| content(&moment));
        lines.into_iter().map(|line| line.into_iter().map(piece).collect::<Value>()).collect()
    }

    /// Returns the console's lines up to time `t`.
    pub fn transcript(&mut self, t: SimTime, lang: Lang) -> Value {
        let line = self.seek(t);
        let formed = line.formed_at().unwrap_or_default();
        let one = |(at, mine, text): (SimTime, bool, String)| {
            json!([at.0 as i64 - formed.0 as i64, mine, text])
        };
        transcript(line, lang).into_iter().map(one).collect()
    }

    /// Applies actions at time `t` and discards everything simulated after that time.
    pub fn act(&mut self, t: SimTime, actions: Vec<Action>) {
        if let Some(near) = self.near.take() {
            self.ahead = near;
        }
        self.ahead.seek(t);
        actions.into_iter().for_each(|action| self.ahead.act(action));
        self.lanes = Lanes::new(&self.ahead.world().plan);
        self.accounts = Accounts::new(&self.ahead);
        self.begin_lanes();
    }

    /// Returns the totals of the branch up to time `t`, for comparison with other branches.
    pub fn totals(&self, t: SimTime) -> Value {
        let writes = self.accounts.at(t).map(picture::writes);
        let takeovers = self.accounts.takeovers(t).iter();
        let gap = self.accounts.outage(t);
        // Prefer the failover's outage so that the value matches the chart. `gap` differs slightly,
        // because it is measured between two client writes.
        let outage = takeovers.clone().filter_map(|o| o.outage).max();
        let outage =
            outage.filter(|outage| gap.is_none_or(|gap| gap < *outage + Dur::secs(1))).or(gap);
        let takeovers =
            takeovers.map(|o| json!({"t": self.relative(o.at), "from": o.from, "by": o.by}));
        json!({
            "name": self.name,
            "writes": writes,
            "outage": outage.map(|d| d.0),
            "takeovers": takeovers.collect::<Vec<_>>(),
        })
    }
}

/// Formats the user's actions in a branch as console commands.
pub fn actions(b: &Branch) -> Value {
    b.actions().iter().map(|(at, action)| json!([b.relative(*at), steps::line(action)])).collect()
}
