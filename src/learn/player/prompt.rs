//! Decides what a line at the prompt means. The terminal and the page only carry out the result.

use super::branches::Branches;
use super::coach::Coach;
use super::connection::{PromptConnection, running_node};
use super::{adviser, slot_lookup};
use crate::scenario::console::checks::{self, CheckedActions};
use crate::scenario::console::{self, Request, files, launch, shell, steps};
use crate::scenario::{Scenario, Source};
use engine::base::{Error, Lang, Localized, SimTime, error, localized, tr};
use engine::world::World;

pub(crate) const LOCKED: Localized = localized(
    "No command can run at this step of the lesson. Go on with it first.",
    "课程的这一步不能执行命令，请先继续。",
);

/// A word that is about the program rather than the run.
#[derive(Clone, Copy)]
pub(crate) enum ProgramWord {
    Lessons,
    Glossary,
    Quit,
    /// Opens the built-in scenario with this name.
    Sandbox(&'static str),
    Language(Lang),
}

impl ProgramWord {
    pub fn parse(line: &str) -> Option<ProgramWord> {
        match line.trim().to_ascii_lowercase().as_str() {
            "lessons" => Some(ProgramWord::Lessons),
            "glossary" => Some(ProgramWord::Glossary),
            "q" | "quit" | "exit" => Some(ProgramWord::Quit),
            "cluster" | "cluster/sandbox" => Some(ProgramWord::Sandbox("cluster/sandbox")),
            "sentinel" | "sentinel/sandbox" => Some(ProgramWord::Sandbox("sentinel/sandbox")),
            word => Lang::ALL.into_iter().find(|it| it.name() == word).map(ProgramWord::Language),
        }
    }
}

/// What a front end must do for a line.
pub(crate) enum LineOutcome {
    Nothing,
    /// The line ended with `\`. This text returns to the prompt.
    Unfinished(String),
    Program(ProgramWord),
    Undo,
    Advise,
    /// Passes this line to the coach.
    Coach(String),
    Print(Vec<String>),
    /// Commands now go to this node.
    Connect {
        node: usize,
        note: String,
    },
    /// The branches have got the nodes that the line starts. The front end adopts their scenario,
    /// and then runs the line again.
    NodesAdded {
        scenario: Box<Scenario>,
        note: String,
    },
    Act(CheckedActions),
    GoTo {
        time: SimTime,
        note: Option<String>,
    },
    Save(String),
    Name(String),
}

/// The run as the prompt sees it. The current branch is at the time of the line.
pub(crate) struct Prompt<'a> {
    pub branches: &'a mut Branches,
    pub connection: &'a mut PromptConnection,
    /// The scenario that new nodes are added to. A lesson has none, because it runs its own plans.
    pub source: Option<&'a Source>,
    pub selected: usize,
    /// Whether the learner may know only what the nodes reply.
    pub is_blind: bool,
    pub lang: Lang,
}

impl Prompt<'_> {
    /// Reads a line whose passwords have been replaced.
    pub fn read(mut self, line: &str) -> Result<LineOutcome, Error> {
        let line = line.trim();
        if shell::is_blank(line) {
            return Ok(LineOutcome::Nothing);
        }
        if let Some(beginning) = line.strip_suffix('\\') {
            return Ok(LineOutcome::Unfinished(format!("{beginning} ")));
        }
        if let Some(word) = ProgramWord::parse(line) {
            return Ok(LineOutcome::Program(word));
        }
        if line.eq_ignore_ascii_case("undo") {
            return Ok(LineOutcome::Undo);
        }
        if adviser::is_request(line) {
            return Ok(LineOutcome::Advise);
        }
        if Coach::understands(line) {
            return Ok(LineOutcome::Coach(line.into()));
        }
        if line == "clear" {
            self.connection.clear(self.branches.current().current_timeline());
            return Ok(LineOutcome::Nothing);
        }
        if let Some(files) = files::list(line, self.world(), self.lang) {
            return Ok(LineOutcome::Print(files?));
        }
        if let Some(added) = self.add_nodes_of(line)? {
            return Ok(added);
        }
        if let Some(connection) = PromptConnection::opened_by(line, &self.world().plan) {
            return Ok(self.connect(connection));
        }
        let world = self.branches.current().current_timeline().world();
        let node = prompt_node(world, self.selected, self.is_blind);
        let request = self.connection.parse(line, world, node)?;
        self.answer(request)
    }

    fn world(&self) -> &World {
        self.branches.current().current_timeline().world()
    }

    /// Adds the nodes that a line starts, if the run lacks them.
    fn add_nodes_of(&mut self, line: &str) -> Result<Option<LineOutcome>, Error> {
        let Some(source) = self.source else { return Ok(None) };
        let nodes = launch::new_nodes(line, &self.world().plan)?;
        let Some(first) = nodes.first() else { return Ok(None) };
        if !self.branches.current().is_formed() {
            return Err(Error::new(checks::NOT_FORMED));
        }
        let scenario = Box::new(self.lang.scope(|| launch::with_nodes(source, &nodes, line))?);
        for branch in self.branches.all_mut() {
            branch.add_nodes(&scenario.plan);
        }
        let note = first.greeting(&scenario.plan, self.lang);
        Ok(Some(LineOutcome::NodesAdded { scenario, note }))
    }

    fn connect(&mut self, connection: PromptConnection) -> LineOutcome {
        let node = connection.node;
        let world = self.world();
        let note = if prompt_node(world, node, self.is_blind) == node {
            connection.greeting(&world.plan, self.lang)
        } else {
            checks::not_running(&world.plan.nodes[node].name).get(self.lang).into()
        };
        *self.connection = connection;
        LineOutcome::Connect { node, note }
    }

    fn answer(&self, request: Request) -> Result<LineOutcome, Error> {
        let world = self.world();
        let lang = self.lang;
        Ok(match request {
            Request::Do(actions) => LineOutcome::Act(checks::check_faults(world, actions, lang)?),
            Request::GoTo(time) => self.go_to(&time)?,
            Request::Slot(_) if self.is_blind => {
                return Err(error!("Here you have to ask the nodes.", "这里只能向节点查询。"));
            }
            Request::Slot(slot) => LineOutcome::Print(slot_lookup::look_up(world, &slot, lang)?),
            Request::Save(file) => LineOutcome::Save(file),
            Request::Name(name) => LineOutcome::Name(name),
            Request::Steps => LineOutcome::Print(self.steps()),
            Request::Help => LineOutcome::Print(console::help(world.is_cluster(), lang)),
        })
    }

    fn go_to(&self, text: &str) -> Result<LineOutcome, Error> {
        let time = self.branches.current().absolute(console::parse_time(text)?);
        let mut note = None;
        if time < self.world().now()
            && let Some(length) = text.strip_prefix('+')
        {
            note = Some(tr!(
                self.lang,
                "Went back in time. To go forward instead, type `sleep {length}`.",
                "时间倒回去了。想往后走，请输入 `sleep {length}`。"
            ));
        }
        Ok(LineOutcome::GoTo { time, note })
    }

    /// Returns the user's actions as steps of a scenario.
    fn steps(&self) -> Vec<String> {
        let branch = self.branches.current();
        if branch.actions().is_empty() {
            let none =
                tr!(self.lang, "You have not changed this run yet.", "你还没有改变这次运行。");
            return vec![none];
        }
        let mut text = String::new();
        for (at, action) in branch.actions() {
            text += &steps::toml(&self.world().plan, at.since(branch.formed_at()), action);
        }
        text.trim().lines().map(String::from).collect()
    }
}

/// Returns the node that gets a command which names none. On a blind stage, leaving a dead node
/// would give it away.
pub(crate) fn prompt_node(world: &World, selected: usize, is_blind: bool) -> usize {
    if is_blind { selected } else { running_node(world, selected) }
}
