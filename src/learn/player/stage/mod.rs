//! The stage: one picture of a run for the sandbox, the lessons and the incidents, in the terminal
//! and on the page.
//!
//! A [`Scene`] works out what is going on at a [`RunMoment`], and [`Scene::stage`] turns that into
//! the [`StageFrame`] to draw. Both show only the past, and going back in time shows the same
//! picture. Start with `parts`. `subject` chooses among them, `caption` has the sentences,
//! `timeline` the figure of a failover, and each other file builds one kind of part.

mod actors;
mod arrows;
mod at_risk;
mod beliefs;
mod believed_map;
mod blind;
mod candidacy;
mod caption;
mod client_bands;
mod clients;
mod commands;
mod compact;
mod compared;
mod conf;
mod data_figures;
mod epochs;
mod eyes;
mod failover;
mod followed;
mod gossip;
mod heartbeat;
mod hosts;
mod inquiry;
mod key_figures;
mod labels;
mod lens;
mod list;
mod map;
mod pace;
mod parts;
mod seating;
mod sentinels;
mod server_lines;
mod server_state;
mod shards;
mod sides;
mod situation;
mod status;
mod subject;
mod tallies;
#[cfg(test)]
mod test_player;
mod timeline;
mod timers;
mod transcript;
mod view_figures;
mod voice;
mod watch;
mod writes;

pub(crate) use caption::Guide;
pub(crate) use list::{Cell, EventCache, ListFigure, Thread};
pub(crate) use pace::{Pace, first_command, look_ahead};
pub(crate) use parts::*;
pub(crate) use shards::{SHARD_COLOURS, successor};
pub(crate) use situation::Situation;
pub(crate) use subject::MAX_FIGURES;
pub(crate) use timeline::{DURATION_WIDTH, FigureRoom, LaneMessage, PhaseColumn, TimeFigure, Tone};

use std::{cell::OnceCell, collections::BTreeMap, sync::Arc};

use self::{
    at_risk::AtRisk, failover::FailoverProgress, followed::FollowedWrite, shards::StageShard,
    sides::PartitionSides, timeline::Story,
};
use super::{accounts::Accounts, ink::Ink, totals::Totals};
use crate::player::coach::WatchedRun;
use crate::player::typed_commands::TypedCommands;
use analysis::{FailoverEvent, FailoverRecord, Operations, Prospect};
use engine::base::{Bytes, Dur, SimTime, tr};
use engine::service::{Availability, Service};
use engine::trace::{Event, HostId};
use engine::world::probe::lanes::Lanes;
use engine::world::probe::view::{ClusterView, Observer, SlotRun};
use engine::world::{World, time_travel::Timeline};
use scenario::{MainFigure, Pointer};

/// What a lesson or the viewer asks of the stage.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cue {
    pub pointers: Vec<Pointer>,
    /// Figures of the lesson itself, such as the results of its dial.
    pub figures: Vec<Figure>,
    /// Whether the stage shows only what the learner has asked a node.
    pub is_blind: bool,
    /// Whether the transcript leaves out the commands of the lesson itself.
    pub only_typed: bool,
    /// Whether the transcript has earlier commands, too.
    pub has_history: bool,
    /// The room for the timeline.
    pub room: FigureRoom,
    /// The index of the failover that the viewer has chosen instead of the latest.
    pub failover: Option<usize>,
    /// The wall-clock time spent at a stop, during which the latest heartbeats repeat.
    pub stopped_for: Dur,
    /// The node or client whose beliefs are shown instead of the truth.
    pub eyes: Option<usize>,
    /// In a lesson, pointers take the place of the selection.
    pub is_lesson: bool,
    pub selected: usize,
    pub figure: MainFigure,
    /// The id of the selected row of a list. Without one, the list selects a row itself.
    pub row: Option<usize>,
    /// What the events or the packets must contain to be listed.
    pub search: String,
}

impl Cue {
    fn has(&self, pointer: &Pointer) -> bool {
        self.pointers.contains(pointer)
    }

    /// Returns the node whose heartbeat the cue points at.
    pub fn heartbeat(&self) -> Option<&str> {
        self.pointers.iter().find_map(|pointer| match pointer {
            Pointer::Links(name) | Pointer::Timers(name) => Some(name.as_str()),
            _ => None,
        })
    }

    fn has_host(&self, name: &str) -> bool {
        self.pointers.iter().any(|pointer| matches!(pointer, Pointer::Host(host) if host == name))
    }
}

/// A run at the current time of its timeline.
#[derive(Clone, Copy)]
pub(crate) struct RunMoment<'a> {
    pub timeline: &'a Timeline,
    pub typed: &'a TypedCommands,
    pub lanes: &'a Lanes,
    pub accounts: &'a Accounts,
}

/// What is going on at a moment.
pub(crate) struct Scene<'a> {
    timeline: &'a Timeline,
    world: &'a World,
    typed: &'a TypedCommands,
    lanes: &'a Lanes,
    /// They include the future, as far as it is known.
    failovers: Vec<Arc<FailoverRecord>>,
    accounts: &'a Accounts,
    /// The simulated time for which a message stays visible: see [`Scene::play_at`].
    message_time: Dur,
    view: ClusterView,
    service: Service,
    availability: Availability,
    totals: Arc<Totals>,
    prospects: &'a [Prospect],
    derived: SceneCache<'a>,
}

/// What follows from the rest of a [`Scene`]. The method of the same name works each value out on
/// first use.
#[derive(Default)]
struct SceneCache<'a> {
    shards: OnceCell<Vec<StageShard>>,
    sides: OnceCell<PartitionSides>,
    failover: OnceCell<Option<FailoverProgress>>,
    situation: OnceCell<Situation>,
    horizon: OnceCell<SimTime>,
    story: OnceCell<Option<Story>>,
    colours: OnceCell<Vec<usize>>,
    shard_indexes: OnceCell<Vec<Option<usize>>>,
    owned_ranges: OnceCell<Vec<Vec<SlotRun>>>,
    hosts_by_name: OnceCell<BTreeMap<&'a str, usize>>,
    port_counts: OnceCell<BTreeMap<u16, usize>>,
    recent_events_of: OnceCell<BTreeMap<HostId, Vec<FailoverEvent>>>,
    operations: OnceCell<Operations>,
    followed_write: OnceCell<Option<FollowedWrite>>,
}

impl<'a> Scene<'a> {
    pub fn new(moment: RunMoment<'a>) -> Scene<'a> {
        let world = moment.timeline.world();
        let (service, availability) = moment.accounts.service(moment.timeline);
        let scene = Scene {
            timeline: moment.timeline,
            world,
            typed: moment.typed,
            lanes: moment.lanes,
            failovers: moment.accounts.failovers(moment.timeline),
            accounts: moment.accounts,
            message_time: Dur::ZERO,
            view: world.view(Observer::Truth),
            service,
            availability,
            totals: moment.accounts.totals(moment.timeline),
            prospects: moment.accounts.prospects(moment.timeline),
            derived: SceneCache::default(),
        };
        // The accounts keep the obstacles to a failover from the moment at which they are first
        // asked, which must not depend on the parts that are drawn.
        scene.situation();
        scene
    }

    /// Returns the picture of this moment, with the figures and highlights that the cue asks for.
    pub fn stage(&self, cue: &Cue) -> StageFrame {
        if cue.is_blind {
            let stage = self.blind_stage(cue);
            return StageFrame { titles: self.titles(&stage, cue), ..stage };
        }
        let at_risk = self.writes_at_risk(cue);
        let subject = self.subject(cue, &at_risk);
        let maps = self.maps(cue);
        let mut stage = StageFrame {
            status: self.status(),
            now: self.relative(self.now()).max(0),
            titles: StageTitles::default(),
            writes: self.landed_writes(&maps),
            clients: self.client_actors(cue),
            shards: self.server_columns(&self.columns(), &at_risk, cue),
            sentinels: self.sentinel_actors(cue),
            wall: self.wall(cue),
            mesh: subject.links_of.map_or(Vec::new(), |node| self.links(node, cue)),
            packets: subject.links_of.map_or(Vec::new(), |node| self.packets(node, cue)),
            arrows: self.arrows(cue, &subject),
            lens: None,
            timeline: None,
            list: None,
            maps,
            figures: subject.figures,
            transcript: subject.transcript,
        };
        self.add_main_figure(&mut stage, cue);
        if let Some(eyes) = cue.eyes {
            self.look_through(eyes, &mut stage, cue);
        }
        self.mark_sides(&mut stage);
        self.condense(&mut stage, &at_risk, cue);
        stage.titles = self.titles(&stage, cue);
        stage
    }

    fn server_columns(
        &self,
        columns: &[Vec<usize>],
        at_risk: &AtRisk,
        cue: &Cue,
    ) -> Vec<Vec<Actor>> {
        let named_keys = self.named_keys(cue);
        let actor = |&node: &usize| {
            if self.is_crowded() && !cue.has_host(self.name(node)) {
                self.server_outline(node, at_risk, cue)
            } else {
                self.server_card(node, &named_keys, at_risk, cue)
            }
        };
        columns.iter().map(|nodes| nodes.iter().map(actor).collect()).collect()
    }

    fn server_card(&self, node: usize, keys: &[Bytes], at_risk: &AtRisk, cue: &Cue) -> Actor {
        Actor {
            foot: self.keys_on(node, keys),
            mark: if cue.eyes.is_none() { self.protection_mark(node) } else { None },
            ..self.server_actor(node, at_risk, cue)
        }
    }

    fn titles(&self, stage: &StageFrame, cue: &Cue) -> StageTitles {
        let title =
            |name: String, note: String| PartTitle { name, note: Phrase::new(note, Ink::Faint) };
        let mut titles = StageTitles { slots: self.map_title(stage), ..StageTitles::default() };
        if let Some(conf) = self.world.plan.nodes.iter().find_map(|node| node.sentinel.as_ref()) {
            let quorum = match self.quorum() {
                Some(quorum) if !cue.is_blind => {
                    tr!("quorum {quorum}", "法定人数 {quorum}")
                }
                _ => String::new(),
            };
            let groups = Vec::from_iter(conf.masters.iter().map(|master| master.name.as_str()));
            titles.sentinels = Some(title(tr!("Sentinels", "哨兵"), quorum));
            titles.servers = Some(title(tr!("Servers", "数据节点"), groups.join(" ")));
        }
        titles
    }

    fn now(&self) -> SimTime {
        self.world.now()
    }

    fn formed_at(&self) -> SimTime {
        self.timeline.formed_at().unwrap_or_default()
    }

    /// Converts a time to microseconds since the deployment was formed.
    fn relative(&self, time: SimTime) -> i64 {
        time.0 as i64 - self.formed_at().0 as i64
    }

    /// Returns the events from `from` until now.
    fn events_since(&self, from: SimTime) -> &'a [Event] {
        let record = self.timeline.record();
        let past = &record[..record.partition_point(|event| event.at <= self.now())];
        &past[past.partition_point(|event| event.at < from)..]
    }

    fn watched_run(&self) -> WatchedRun<'a> {
        WatchedRun { timeline: self.timeline, accounts: self.accounts }
    }

    fn operations(&self) -> &Operations {
        self.derived.operations.get_or_init(|| self.accounts.operations(self.timeline))
    }

    fn ago(&self, span: Dur) -> SimTime {
        SimTime(self.now().0.saturating_sub(span.0))
    }
}

/// Formats a number of bytes: `512 B`, `3.2 kB`, `1.0 MB`.
fn format_bytes(count: u64) -> String {
    for (unit, size) in [("GB", 1_000_000_000), ("MB", 1_000_000), ("kB", 1000)] {
        if count >= size {
            return format!("{}.{} {unit}", count / size, count % size * 10 / size);
        }
    }
    format!("{count} B")
}

/// Formats microseconds as seconds with one decimal: `9.4 s`.
pub(crate) fn format_clock(us: i64) -> String {
    let seconds = super::text::seconds(us, 1);
    format!("{} s", seconds.trim_start_matches('+'))
}
