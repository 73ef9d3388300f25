//! Decides what a line at the prompt means. The terminal and the page only carry out the result.

use super::branches::Branches;
use super::coach::Coach;
use super::connection::{PromptConnection, addressee, running_node};
use super::reshard_questions::ReshardQuestions;
use super::typed_commands::{TypedCommand, no_output};
use super::{adviser, saving, server_log, slot_lookup};
use engine::base::{Error, Id, Lang, Localized, SimTime, localized, tr};
use engine::trace::HostId;
use engine::world::{World, plan::Action, probe::view::Process};
use scenario::checks::{self, CheckedActions};
use scenario::{Request, Scenario, Secrets, ShellLine, Source, shell, without_prefix};

const ASK_THE_NODES: Localized =
    localized("Here you have to ask the nodes.", "这里只能向节点查询。");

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
    Note(String),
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
    /// Applies the actions, and lets the branch keep the line.
    Act(CheckedActions, Option<TypedCommand>),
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
}

impl Prompt<'_> {
    /// Reads a line that has been [`cleaned`].
    pub fn read(mut self, line: &str) -> Result<LineOutcome, Error> {
        if shell::is_blank(line) {
            return Ok(LineOutcome::Nothing);
        }
        if let Some(beginning) = line.strip_suffix('\\') {
            return Ok(LineOutcome::Unfinished(format!("{beginning} ")));
        }
        let line = ShellLine::parse(line)?;
        Ok(match self.read_command(&line)? {
            LineOutcome::Print(lines) => {
                let lines = line.pipeline.filter(lines);
                LineOutcome::Print(if lines.is_empty() { vec![no_output()] } else { lines })
            }
            outcome => outcome,
        })
    }

    fn read_command(&mut self, typed: &ShellLine) -> Result<LineOutcome, Error> {
        let line = &*self.in_folder(&typed.command);
        if self.ends_redis_cli(line) {
            self.connection.close();
            return Ok(LineOutcome::Note(tr!("redis-cli has ended.", "redis-cli 已退出。")));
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
            self.connection.clear(self.branches.current().watched_run());
            return Ok(LineOutcome::Nothing);
        }
        if let Some(files) = scenario::list_files(line, self.world()) {
            return Ok(LineOutcome::Print(files?));
        }
        if let Some(path) = &typed.log {
            return self.read_log(path);
        }
        if let Some(port) = line.strip_prefix("cd ").and_then(scenario::port_in_path) {
            self.connection.folder_port = Some(port);
            return Ok(LineOutcome::Note(tr!(
                "`redis-server redis.conf` now starts the node with port {port}.",
                "现在 `redis-server redis.conf` 会启动端口为 {port} 的节点。"
            )));
        }
        if let Some(added) = self.add_nodes_of(line)? {
            return Ok(added);
        }
        self.read_request(line, typed)
    }

    /// Reads a line for the nodes or for the parser, which may answer a question of redis-cli.
    fn read_request(&mut self, line: &str, typed: &ShellLine) -> Result<LineOutcome, Error> {
        let world = self.branches.current().current_timeline().world();
        let mut line = line.to_string();
        let reshard = &mut self.connection.reshard;
        let is_answer = reshard.as_mut().is_some_and(|it| it.take_answer(&line, &world.plan));
        let begun = ReshardQuestions::begin(&line, &world.plan)?;
        if let Some(questions) = if is_answer { reshard.take() } else { begun } {
            if let Some(question) = questions.open_question() {
                *reshard = Some(questions);
                return Ok(LineOutcome::Print(vec![question]));
            }
            line = questions.line;
        }
        if self.connection.open(&line, &world.plan)? {
            return Ok(self.greet());
        }
        let node = prompt_node(world, self.selected, self.is_blind);
        let request = self.connection.parse(&line, world, node)?;
        self.answer(request, typed)
    }

    /// Gives a server the port of the folder that it is started in, unless the line has one.
    fn in_folder(&self, line: &str) -> String {
        let starts_server =
            line.starts_with("redis-server ") || line.starts_with("redis-sentinel ");
        let has_port = line.contains("--port") || scenario::port_in_path(line).is_some();
        match self.connection.folder_port {
            Some(port) if starts_server && !has_port => format!("{line} --port {port}"),
            _ => line.into(),
        }
    }

    fn ends_redis_cli(&self, line: &str) -> bool {
        let is_exit = |word: &str| ["exit", "quit"].iter().any(|it| word.eq_ignore_ascii_case(it));
        match scenario::split_node(line) {
            Some((prompt, word)) => prompt.contains(':') && is_exit(word.trim()),
            None => self.connection.is_open && is_exit(line),
        }
    }

    fn read_log(&self, path: &str) -> Result<LineOutcome, Error> {
        if self.is_blind {
            return Err(Error::new(ASK_THE_NODES));
        }
        let world = self.world();
        let node = server_log::owner(path, &world.plan, self.selected);
        Ok(LineOutcome::Print(server_log::lines(world, node)))
    }

    fn world(&self) -> &World {
        self.branches.current().current_timeline().world()
    }

    /// Adds the nodes that a line starts, if the run lacks them.
    fn add_nodes_of(&mut self, line: &str) -> Result<Option<LineOutcome>, Error> {
        let Some(source) = self.source else { return Ok(None) };
        let nodes = scenario::new_nodes(line, &self.world().plan)?;
        let Some(first) = nodes.first() else { return Ok(None) };
        if !self.branches.current().is_formed() {
            return Err(Error::new(checks::NOT_FORMED));
        }
        let scenario = Box::new(scenario::with_nodes(source, &nodes, line)?);
        for branch in self.branches.all_mut() {
            branch.add_nodes(&scenario.plan);
        }
        let note = first.greeting(&scenario.plan);
        Ok(Some(LineOutcome::NodesAdded { scenario, note }))
    }

    fn greet(&self) -> LineOutcome {
        let node = self.connection.node;
        let world = self.world();
        let note = if prompt_node(world, node, self.is_blind) == node {
            self.connection.greeting(&world.plan)
        } else {
            checks::not_running(&world.plan.nodes[node].name).get().into()
        };
        LineOutcome::Connect { node, note }
    }

    fn answer(&self, request: Request, line: &ShellLine) -> Result<LineOutcome, Error> {
        let world = self.world();
        Ok(match request {
            Request::Do(actions) => self.act(actions, line)?,
            Request::GoTo(time) => self.go_to(&time)?,
            Request::Slot(_) if self.is_blind => return Err(Error::new(ASK_THE_NODES)),
            Request::Slot(slot) => LineOutcome::Print(slot_lookup::look_up(world, &slot)?),
            Request::Save(file) => LineOutcome::Save(file),
            Request::Name(name) => LineOutcome::Name(name),
            Request::Steps => LineOutcome::Print(self.steps()),
            Request::Help => LineOutcome::Print(scenario::console_help(world.is_cluster())),
        })
    }

    fn act(&self, mut actions: Vec<Action>, line: &ShellLine) -> Result<LineOutcome, Error> {
        let mut typed = None;
        if let [action @ (Action::Command { .. } | Action::RedisCli { .. })] = &actions[..] {
            let crashed = self.node_crashed_by(action)?;
            typed = Some(TypedCommand::new(line, action, crashed.is_some()));
            if let Some(node) = crashed {
                actions = vec![Action::Kill { node }];
            }
        }
        Ok(LineOutcome::Act(checks::check_faults(self.world(), actions)?, typed))
    }

    /// Returns the server that would obey DEBUG SEGFAULT. To all others, its crash is a `kill -9`.
    fn node_crashed_by(&self, action: &Action) -> Result<Option<String>, Error> {
        let world = self.world();
        let request = action.request().unwrap_or_default();
        let is_segfault =
            request.len() == 2 && request.join(" ").eq_ignore_ascii_case("DEBUG SEGFAULT");
        let Some(node) = addressee(action, &world.plan) else { return Ok(None) };
        let spec = &world.plan.nodes[node];
        let is_allowed = spec.conf.value("enable-debug-command").is_some_and(|it| it != "no");
        if !is_segfault || !is_allowed || spec.sentinel.is_some() {
            return Ok(None);
        }
        match world.process(HostId::new(node)) {
            Process::Up | Process::Busy => Ok(Some(spec.name.clone())),
            Process::Paused => Err(Error::new(checks::paused(&spec.name))),
            _ => Ok(None),
        }
    }

    fn go_to(&self, text: &str) -> Result<LineOutcome, Error> {
        let time = self.branches.current().absolute(scenario::parse_console_time(text)?);
        let mut note = None;
        if time < self.world().now()
            && let Some(length) = text.strip_prefix('+')
        {
            note = Some(tr!(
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
            let none = tr!("You have not changed this run yet.", "你还没有改变这次运行。");
            return vec![none];
        }
        saving::steps_text(branch.current_timeline()).trim().lines().map(String::from).collect()
    }
}

/// Returns a line without a pasted prompt, and with stand-ins for its passwords. An unfinished
/// line stays as it is, and must not be stored.
pub(crate) fn cleaned(line: &str, secrets: &Secrets) -> String {
    let line = line.trim();
    if line.ends_with('\\') { line.into() } else { secrets.in_line(&without_prefix(line)).into() }
}

/// Returns the node that gets a command which names none. On a blind stage, leaving a dead node
/// would give it away.
pub(crate) fn prompt_node(world: &World, selected: usize, is_blind: bool) -> usize {
    if is_blind { selected } else { running_node(world, selected) }
}
