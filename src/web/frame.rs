//! Everything that the page shows of one moment: the stage, and the text and buttons beside it.

use serde::Serialize;
use serde_json::{Value, json};

use super::Session;
use crate::base::{Id, Lang, Localized, SimTime, localized};
use crate::player::adviser::SheetEntry;
use crate::player::path::Card;
use crate::player::speed::Speed;
use crate::player::stage::{
    Cue, PacketChoice, Scene, Situation, Span, StageFrame, StageTable, visible_time,
};
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::HostId;
use crate::world::World;
use crate::world::probe::view::{Observer, Opinion, Process, Role};

/// The largest deployment for which the page shows how each node sees the others, in nodes.
const MAX_OBSERVERS: usize = 12;
/// A phone has room for the cards of this many shards and nodes, or for this many rows of a table.
const MAX_SHARDS_AS_CARDS: usize = 4;
const MAX_NODES_AS_CARDS: usize = 12;
const TABLE_ROWS: usize = 6;
/// The events that a frame spends on finding out which shards are protected.
const EVENTS_PER_FRAME: u64 = 2000;

/// How the reader looks at a moment.
#[derive(Clone, Copy, Default)]
pub(super) struct ViewOptions {
    pub selected: Option<usize>,
    /// The node or the client whose beliefs the stage shows.
    pub observer: Option<usize>,
    /// The speed that the reader has chosen instead of the automatic one.
    pub speed: Option<Speed>,
    pub packet: Option<PacketChoice>,
}

impl ViewOptions {
    /// Combines them with what the card of a lesson asks of the stage.
    fn cue(self, card: Option<&Card>) -> Cue {
        Cue {
            eyes: self.observer,
            is_lesson: card.is_some(),
            selected: self.selected.unwrap_or(0),
            packet: self.packet,
            ..card.map(|card| card.cue.clone()).unwrap_or_default()
        }
    }
}

/// One moment, as `page/types.d.ts` declares it.
#[derive(Serialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct PageFrame {
    t: i64,
    pub stage: PageStage,
    points: Vec<String>,
    pub speed: Option<Speed>,
    card: Option<Card>,
    guide: Vec<Span>,
    situation: &'static str,
    lesson: Option<&'static str>,
    has_trouble: bool,
    advice: Option<Vec<SheetEntry>>,
    coach: Value,
    actions: Vec<Value>,
    is_unfinished: bool,
}

#[derive(Serialize)]
pub(super) struct PageStage {
    #[serde(flatten)]
    pub parts: StageFrame,
    table: Option<StageTable>,
}

impl Session {
    pub(super) fn frame(&mut self, t: SimTime, options: ViewOptions) -> PageFrame {
        let lang = self.lang;
        self.branch_mut().prepare(t);
        self.follow_advice();
        let coach = self.coach_frame();
        let card = self.card(t);
        // In a lesson, the marks would give away the answers to its questions.
        let is_unfinished = card.is_none() && self.branch_mut().judge_protection(EVENTS_PER_FRAME);
        let cue = options.cue(card.as_ref());
        let branch = self.branch();
        let (scene, speed) = self.paced_scene(options.speed, &cue);
        let actions = match options.selected {
            Some(node) if !cue.is_blind => actions(branch.current_timeline().world(), node, lang),
            _ => Vec::new(),
        };
        let (guide, situation) = match card {
            Some(_) => (Vec::new(), ""),
            None => (self.guide(&scene, cue.eyes), situation_name(&scene)),
        };
        let mut stage = scene.stage(&cue);
        self.coach.hide_unneeded_zones(&mut stage);
        let has_trouble = card.is_none() && scene.has_trouble();
        PageFrame {
            t: branch.relative(t),
            stage: page_stage(stage, options.selected, lang),
            points: cue.pointers.iter().map(Pointer::to_string).collect(),
            speed,
            card,
            guide,
            situation,
            lesson: scene.lesson(),
            has_trouble,
            advice: self.consultation.as_ref().map(|advice| advice.sheet(lang)),
            coach,
            actions,
            is_unfinished,
        }
    }

    /// Returns the scene, and the speed that it asks for. The speed decides how long messages are
    /// visible, so a scene that gets the slow motion it asks for is built again.
    fn paced_scene(&self, chosen: Option<Speed>, cue: &Cue) -> (Scene<'_>, Option<Speed>) {
        let scene_at = |speed| Scene::new(self.branch().moment(self.lang, visible_time(speed)));
        let scene = scene_at(chosen.unwrap_or(Speed::REAL_TIME));
        let wanted = if cue.is_blind { None } else { scene.speed() };
        match wanted {
            Some(speed) if speed.is_slow_motion() && chosen.is_none() => (scene_at(speed), wanted),
            _ => (scene, wanted),
        }
    }

    /// Like [`Session::frame`], with all the time that it needs.
    pub(super) fn finished_frame(&mut self, t: SimTime, options: ViewOptions) -> PageFrame {
        let frame = self.frame(t, options);
        if !frame.is_unfinished {
            return frame;
        }
        while self.branch_mut().judge_protection(u64::MAX) {}
        self.frame(t, options)
    }

    /// The scenario's narration is left out once the reader has changed the run.
    fn guide(&self, scene: &Scene<'_>, eyes: Option<usize>) -> Vec<Span> {
        let branch = self.branch();
        let replay = self.coach.replay_caption(self.lang);
        let is_as_written = branch.forked_at.is_none() && replay.is_none();
        let said = if is_as_written { branch.narration() } else { None };
        let guide = scene.guide(said.map(|text| self.plan.text_in(text, self.lang)), eyes);
        replay.into_iter().chain(guide.facts).chain(guide.hint).collect()
    }
}

/// Adds a table to a stage whose cards may not fit.
fn page_stage(stage: StageFrame, selected: Option<usize>, lang: Lang) -> PageStage {
    let nodes = stage.actors().count() - stage.clients.len();
    let is_large = stage.shards.len() > MAX_SHARDS_AS_CARDS || nodes > MAX_NODES_AS_CARDS;
    let table = is_large.then(|| stage.table(TABLE_ROWS, selected, lang));
    PageStage { parts: stage, table }
}

/// Names the situations in which the page offers something.
fn situation_name(scene: &Scene<'_>) -> &'static str {
    match scene.situation() {
        _ if scene.is_stuck() => "stuck",
        Situation::Healthy | Situation::Restored => "calm",
        _ => "",
    }
}

/// Returns the buttons for a node, each with its line for the console.
fn actions(world: &World, node: usize, lang: Lang) -> Vec<Value> {
    let view = world.view_in(Observer::Truth, lang);
    let own = &view.nodes[node];
    let name = &own.name;
    let button = |line: String, label: Localized| json!({"label": label.get(lang), "line": line});
    if own.process.is_down() {
        return vec![button(format!("start {name}"), localized("Start", "启动"))];
    }
    let mut all = vec![button(format!("kill {name}"), localized("Kill", "杀死"))];
    if own.process == Process::Paused {
        all.push(button(format!("resume {name}"), localized("Resume", "继续")));
    } else {
        all.push(button(format!("pause {name}"), localized("Pause", "暂停")));
    }
    if world.net.cuts.keys().any(|(from, _)| from.index() == node) {
        all.push(button("heal".into(), localized("Repair the network", "恢复网络")));
    } else {
        all.push(button(format!("cut {name}"), localized("Disconnect", "断网")));
    }
    if own.role == Role::Replica && world.is_cluster() {
        // Without an answer from the master, only FORCE has an effect.
        let master = view.nodes.iter().find(|other| Some(&other.name) == own.master.as_ref());
        let answers = master.is_some_and(|m| matches!(m.process, Process::Up | Process::Busy));
        let command = if answers { "CLUSTER FAILOVER" } else { "CLUSTER FAILOVER FORCE" };
        all.push(json!({"label": command, "line": format!("{name}> {command}")}));
    }
    all
}

/// Returns each node's opinions of the others. Empty if there are too many nodes, or only one.
pub(super) fn beliefs(world: &World) -> Vec<Vec<&'static str>> {
    let count = world.plan.nodes.len();
    let has_opinions = world.is_cluster() || world.plan.has_sentinels();
    if !has_opinions || !(2..=MAX_OBSERVERS).contains(&count) {
        return Vec::new();
    }
    let mut rows = Vec::new();
    for observer in 0..count {
        let view = world.view_in(Observer::Node(HostId::new(observer)), Lang::En);
        let watches = world.is_cluster() || world.plan.nodes[observer].sentinel.is_some();
        let opinion = |node: usize| match view.nodes[node].opinion {
            _ if node == observer || !view.observer_runs || !watches => "",
            Opinion::Fine => "ok",
            Opinion::Stranger => "handshake",
            Opinion::Suspected => "pfail",
            Opinion::Failed => "fail",
            Opinion::Unknown => "unknown",
        };
        rows.push((0..count).map(opinion).collect());
    }
    rows
}
