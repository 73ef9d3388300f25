//! Lays out the figure of a failover: a column for each phase, and one for what came afterwards.

use super::band::{Band, Tone, spans};
use super::headings::{DURATION_WIDTH, duration};
use super::history::Histories;
use super::lanes::{LaneGroup, Part};
use super::parts::columns;
use super::spacing::{Distance, Spacing};
use super::state::Activity;
use super::story::{Attempt, Step, StepKind, Story};
use super::{FigureRoom, Lane, LaneMessage, TimeFigure, WIDE};
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Phrase, Scene};
use engine::base::{Dur, SimTime, tr};
use engine::service::MIN_OUTAGE;
use engine::trace::phase::Phase;
use scenario::Pointer;
use support::Order as _;

/// Events of a failover that are closer share a column, like those of `kill n1 n2`.
const SAME_INSTANT: Dur = Dur::us(10);
/// A lane keeps its first bands and its latest.
const FIRST_BANDS: usize = 5;
const LATEST_BANDS: usize = 7;

/// The lanes and the phases of a failover, with the stops at which their parts begin.
struct FailoverLayout {
    groups: Vec<LaneGroup>,
    /// For each group, its bands with their stops. During the phases, those of clients have none,
    /// because they are not known in advance.
    bands: Vec<Vec<(Band, Option<usize>)>>,
    steps: Vec<(Step, usize)>,
    spacing: Spacing,
    gutter: u16,
    width: u16,
}

impl FailoverLayout {
    fn edge(&self) -> usize {
        self.spacing.stops.len() - 1
    }

    fn x(&self, stop: usize) -> u16 {
        self.spacing.stops[stop].x
    }

    /// Returns the stop at which the room for a step's heading ends.
    fn after_step(&self, index: usize) -> usize {
        self.steps.get(index + 1).map_or(self.edge(), |(_, stop)| *stop)
    }

    /// Returns the bands that have room of their own, each with its stop and the next.
    fn placed_bands(&self) -> Vec<(&Band, usize, usize)> {
        let mut placed = Vec::new();
        for lane in &self.bands {
            for (index, (band, from)) in lane.iter().enumerate() {
                let to = lane.get(index + 1).map_or(Some(self.edge()), |(_, stop)| *stop);
                if let Some((from, to)) = from.zip(to).filter(|(from, to)| from < to) {
                    placed.push((band, from, to));
                }
            }
        }
        placed
    }

    /// Gives each step and each band its stop. What happens together shares a stop, unless that
    /// would hide a band that matters.
    fn add_stops(&mut self, story: &Story) {
        let close = story.attempt.promotion.and(story.steps.last().and_then(|step| step.to));
        let mut order = Vec::new();
        for (lane, bands) in self.bands.iter().enumerate() {
            for (index, (band, _)) in bands.iter().enumerate() {
                let is_afterwards = close.is_some_and(|close| band.from >= close);
                if self.groups[lane].part != Part::Client || index == 0 || is_afterwards {
                    order.push((band.from.max(story.attempt.began), lane, index));
                }
            }
        }
        order.sort_unstable();
        let mut order = order.into_iter().peekable();
        let mut turns = Vec::from_iter(self.steps.iter().map(|(step, _)| step.from));
        let end = story.end().filter(|end| turns.iter().all(|turn| *turn < Some(*end)));
        turns.extend(end.map(Some));
        for (number, &turn) in turns.iter().enumerate() {
            let mut stop = self.spacing.push(turn, true);
            if let Some((_, own)) = self.steps.get_mut(number) {
                *own = stop;
            }
            let next_turn = turns.get(number + 1).copied().flatten();
            let together = if close.is_some() && turn >= close { MIN_OUTAGE } else { SAME_INSTANT };
            while let Some((at, lane, index)) = order.next_if(|&(at, _, index)| {
                index == 0 && at == story.attempt.began || next_turn.is_none_or(|turn| at < turn)
            }) {
                let bands = &mut self.bands[lane];
                let hides = bands[..index].last().is_some_and(|(earlier, its_stop)| {
                    *its_stop == Some(stop)
                        && earlier.tone.is_notable()
                        && earlier.from >= story.attempt.began
                });
                if hides || self.spacing.stops[stop].at.is_some_and(|it| it + together < at) {
                    let mut requests =
                        story.marks.iter().filter(|it| it.activity == Activity::Asks);
                    stop = self.spacing.push(Some(at), requests.any(|request| request.at == at));
                }
                bands[index].1 = Some(stop);
                // A client's loss belongs below the state that has caused it, however brief that
                // was.
                if self.groups[lane].part == Part::Client && !hides && index > 0 {
                    let first = self.spacing.around(SimTime(at.0.saturating_sub(together.0))).end;
                    let is_later = bands[index - 1].1 < Some(first);
                    if bands[index].0.tone == Tone::Harm && is_later {
                        bands[index].1 = Some(stop.min(first));
                    }
                }
            }
        }
        self.spacing.push(None, false);
    }
}

impl Scene<'_> {
    /// Returns the stops of the failover that the caption is about, as a small screen has them.
    pub(in crate::player::stage) fn usual_spacing(&self) -> Option<Spacing> {
        let room = FigureRoom { columns: 78, ..FigureRoom::default() };
        Some(self.lay_out(self.story()?, &Cue { room, ..Cue::default() }).spacing)
    }

    pub(super) fn failover_figure(&self, story: &Story, cue: &Cue) -> TimeFigure {
        let layout = self.lay_out(story, cue);
        let is_over = story.end().is_some_and(|end| end <= self.now());
        let now = if is_over { layout.width } else { layout.spacing.column(self.now()) };
        let is_tally_lit = cue.has(&Pointer::Quorum) || cue.has(&Pointer::Majority);
        let is_followed = self.story().is_some_and(|it| is_same(&it.attempt, &story.attempt));
        let has_tally = is_tally_lit || is_followed && self.is_open(&story.attempt);
        let obstacle = self.obstacle_text(&story.attempt);
        let mut tally = if has_tally { self.tally(cue) } else { self.search_phrase(story) };
        // A hurdle that has been cleared would distract from the one that cannot be.
        tally.take_if(|it| obstacle.is_some() && !it.is_highlighted() && !is_tally_lit);
        let steps = Vec::from_iter(layout.steps.iter().map(|&(it, stop)| (it, layout.x(stop))));
        let news = obstacle.filter(|obstacle| cue.is_lesson || !self.caption_has(obstacle));
        let mut phases = self.phase_columns(story, &steps, layout.width, cue);
        if let Some((afterwards, loss)) = phases.last_mut().zip(self.unshown_loss(story, &layout)) {
            afterwards.took = loss;
            afterwards.took_ink = Ink::Bad;
        }
        TimeFigure {
            name: tr!("Failover", "故障转移"),
            title: Some(self.failover_title(story)),
            is_tally_lit: is_tally_lit && tally.is_some(),
            tally,
            choice: self.choice_of(&story.attempt),
            gutter: layout.gutter,
            width: layout.width,
            scale_name: tr!("duration", "实际时长"),
            phases,
            ticks: Vec::new(),
            lanes: self.failover_lanes(&layout, now, cue),
            messages: self.lane_messages(story, &layout),
            now: (!is_over).then_some(now),
            missing: news.map(|reason| tr!("Blocked: {reason}.", "受阻：{reason}。")),
            lit: cue.has(&Pointer::Timeline),
        }
    }

    fn lay_out(&self, story: &Story, cue: &Cue) -> FailoverLayout {
        let shown_until = self.end_of_afterwards(story);
        let known_until =
            story.attempt.promotion.map_or(self.horizon(), |it| it.at.max(shown_until));
        let histories = Histories::new(self, Some(story), story.attempt.eve()..=known_until);
        let groups = self.failover_groups(story, &histories, cue.room.lanes);
        let mut steps = story.steps.clone();
        steps.extend(story.first_write.filter(|_| cue.has(&Pointer::Phase(Phase::FirstWrite))));
        if story.attempt.promotion.is_some() {
            let from = steps.last().and_then(|step| step.to);
            steps.push(Step { kind: StepKind::Afterwards, from, to: Some(shown_until) });
        }
        let mut bands = Vec::new();
        for group in &groups {
            let lane = if group.part == Part::Client {
                let Attempt { victim, began, promotion } = story.attempt;
                let promoted = promotion.map(|promotion| promotion.at);
                let time = began..shown_until;
                let own = self.client_bands_of_failover(&group.hosts, time, victim, promoted, cue);
                self.with_network_faults(own, &group.hosts, &histories, shown_until)
            } else {
                self.node_bands(&group.hosts, &histories, cue.room)
            };
            bands.push(self.abridged(lane).into_iter().map(|band| (band, None)).collect());
        }
        let gutter = self.gutter(cue.room);
        let mut layout = FailoverLayout {
            groups,
            bands,
            steps: steps.into_iter().map(|step| (step, 0)).collect(),
            spacing: Spacing::default(),
            gutter,
            width: cue.room.columns.saturating_sub(gutter).max(1),
        };
        layout.add_stops(story);
        for wish in self.wishes(story, &layout) {
            layout.spacing.wish(&wish, layout.width);
        }
        layout.spacing.settle(layout.width);
        layout
    }

    /// Returns the present or, if another failover or outage has begun since, the moment before.
    fn end_of_afterwards(&self, story: &Story) -> SimTime {
        let Some(end) = story.attempt.promotion.and(story.end()) else { return self.now() };
        let failovers = self.attempts().into_iter().map(|attempt| attempt.began);
        let outages = self.availability.outages.iter().map(|outage| outage.span.from);
        let next = failovers.chain(outages).filter(|&began| began > end).min();
        next.map_or(self.now(), |next| SimTime(next.0 - 1))
    }

    /// Returns how many writes a failover has lost, unless a band of the last column says so.
    fn unshown_loss(&self, story: &Story, layout: &FailoverLayout) -> Option<String> {
        let (_, count) =
            self.lost_by_failover(story.attempt.victim, story.attempt.promotion?.at)?;
        let (_, afterwards) = layout.steps.last()?;
        let lanes = layout.groups.iter().zip(&layout.bands);
        let bands = lanes.filter(|(group, _)| group.part == Part::Client).flat_map(|(_, it)| it);
        let mut losses = bands.filter(|(band, _)| band.tone == Tone::Harm).peekable();
        let is_shown =
            losses.peek().is_some() && losses.all(|(_, stop)| *stop >= Some(*afterwards));
        (!is_shown).then(|| tr!("{count} lost", "丢失 {count}"))
    }

    /// Replaces the middle of a long lane with one band.
    fn abridged(&self, mut bands: Vec<Band>) -> Vec<Band> {
        let past = bands.partition_point(|band| band.from <= self.now());
        bands.truncate(past + FIRST_BANDS + LATEST_BANDS);
        if past > FIRST_BANDS + LATEST_BANDS + 1 {
            let omitted = FIRST_BANDS..past - LATEST_BANDS;
            let text = tr!("{} changes", "{} 次变化", omitted.len());
            let label = Phrase::new(text, Ink::Faint).or("…");
            let gap = Band { from: bands[FIRST_BANDS].from, label, tone: Tone::Calm };
            bands.splice(omitted, [gap]);
        }
        bands
    }

    /// Returns what the labels need, the most important first. A wish is never granted in part.
    fn wishes(&self, story: &Story, layout: &FailoverLayout) -> Vec<Vec<Distance>> {
        let width = layout.width;
        let headings = |is_long: bool, is_one_row: bool| {
            let mut distances = Vec::new();
            for (index, &(step, from)) in layout.steps.iter().enumerate() {
                let names = self.step_names(step, index, SimTime::MAX, width);
                let name = if is_long { names.first() } else { names.last() };
                let name = name.map_or(0, |name| columns(name));
                let length = step.to.and_then(|to| step.length_at(to));
                let took = length.map_or(0, |it| columns(&duration(it, width))).max(DURATION_WIDTH);
                let columns = 2 + if is_one_row { name + 1 + took } else { name.max(took) };
                distances.push(Distance { from, to: layout.after_step(index), columns });
            }
            distances
        };
        let mut bands = layout.placed_bands();
        bands.order_by_key(|(band, ..)| std::cmp::Reverse(band.tone.weight()));
        // Rank 0 is the shortest form of each label.
        let labels = |rank: usize, padding: u16| {
            let mut wishes = Vec::new();
            for &(band, from, to) in &bands {
                let form = band.label.forms.iter().rev().nth(rank);
                wishes.extend(
                    form.map(|it| vec![Distance { from, to, columns: columns(it) + padding }]),
                );
            }
            wishes
        };
        let mut wishes = Vec::new();
        for saved in [1, 0] {
            let tight = |it: Distance| vec![Distance { columns: it.columns - saved, ..it }];
            wishes.extend(headings(false, false).into_iter().map(tight));
        }
        wishes.extend(bands.iter().map(|&(_, from, to)| vec![Distance { from, to, columns: 1 }]));
        wishes.extend(labels(0, 1));
        wishes.extend(layout.spacing.gaps(1).into_iter().map(|gap| vec![gap]));
        wishes.extend(labels(0, 2));
        if width >= WIDE {
            wishes.push(headings(false, true));
        }
        wishes.extend(labels(1, 2));
        wishes.extend([layout.spacing.gaps(2), headings(true, width >= WIDE)]);
        wishes.extend((2..5).flat_map(|rank| labels(rank, 2)));
        for (index, &(step, from)) in layout.steps.iter().enumerate() {
            let rule = self.rule_of(step, story).first().map_or(0, |rule| columns(rule));
            wishes.push(vec![Distance { from, to: layout.after_step(index), columns: rule + 2 }]);
        }
        wishes.push(layout.spacing.gaps(6));
        wishes
    }

    fn failover_lanes(&self, layout: &FailoverLayout, now: u16, cue: &Cue) -> Vec<Lane> {
        let mut lanes = Vec::new();
        for (group, bands) in layout.groups.iter().zip(&layout.bands) {
            let column = |(band, stop): &(Band, Option<usize>)| match stop {
                Some(stop) => layout.x(*stop),
                None => layout.spacing.column(band.from),
            };
            let placed = Vec::from_iter(bands.iter().map(|it| (&it.0, column(it))));
            let spans = spans(&placed, self.now(), now, layout.width);
            lanes.push(self.lane(group, &layout.groups, spans, cue));
        }
        lanes
    }

    fn lane_messages(&self, story: &Story, layout: &FailoverLayout) -> Vec<LaneMessage> {
        let lane_of = |host: usize| layout.groups.iter().position(|it| it.hosts.contains(&host));
        let mut messages: Vec<LaneMessage> = Vec::new();
        for message in story.messages.iter().filter(|message| message.arrives <= self.now()) {
            let Some((from, to)) = lane_of(message.from).zip(lane_of(message.to)) else { continue };
            let stop = layout.spacing.stops.iter().find(|stop| stop.at == Some(message.arrives));
            let x = stop.map_or(layout.spacing.column(message.arrives), |stop| stop.x);
            let is_shared = layout.groups[from].hosts.len() + layout.groups[to].hosts.len() > 2;
            let is_repeated = messages
                .iter()
                .any(|it| (it.from, it.to) == (from, to) && it.label == message.label);
            if from != to && !(is_shared && is_repeated) {
                messages.push(LaneMessage { x, from, to, label: message.label.clone() });
            }
        }
        messages
    }

    fn choice_of(&self, attempt: &Attempt) -> Option<(usize, usize)> {
        let all = self.attempts();
        let index = all.iter().position(|other| is_same(other, attempt))?;
        (all.len() > 1).then_some((index, all.len()))
    }

    /// Returns why no replica takes over.
    fn obstacle_text(&self, attempt: &Attempt) -> Option<String> {
        if attempt.promotion.is_some() {
            return None;
        }
        let lost = self.accounts.lost_master(self.timeline, self.name(attempt.victim))?;
        lost.reasons().into_iter().next()
    }

    fn caption_has(&self, text: &str) -> bool {
        self.guide(None, None).sentences.iter().any(|sentence| sentence.text.contains(text))
    }
}

fn is_same(a: &Attempt, b: &Attempt) -> bool {
    (a.victim, a.began) == (b.victim, b.began)
}
