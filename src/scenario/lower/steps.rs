//! Converts the `[[step]]` tables of a scenario to the steps of a plan.

use std::ops::Range;

use serde_spanned::Spanned;

use super::super::schema::{self, Do, Words};
use super::super::{Question, typed};
use super::{Lower, MAX_STEPS};
use crate::base::tr;
use crate::base::{Dur, address};
use crate::check::happening::happening;
use crate::redis::server::command;
use crate::redis::tools::cli::{ATOMIC, Line, has_subcommand};
use crate::resp::split_args;
use crate::world::plan::{Action, Step};
use crate::world::{DUMP, NODES_CONF, files::AOF_DIR, trigger::Trigger};

impl Lower {
    pub(super) fn steps(&mut self, list: &[Spanned<schema::Step>], is_lesson: bool) {
        if let Some(first) = list.get(MAX_STEPS) {
            self.wrong(first.span(), format!("more than {MAX_STEPS} steps"), "");
        }
        let mut last = Dur::ZERO;
        let (mut waiting, mut latest) = (Vec::new(), None);
        let line_ends: Vec<usize> = memchr::memchr_iter(b'\n', self.text.as_bytes()).collect();
        for step in list.iter().take(MAX_STEPS) {
            let s = step.get_ref();
            if s.at.is_none() && s.after.is_none() {
                self.missing(step.span(), "the step does not say when", "add: at = \"10s\"");
            }
            let time = s.at.as_ref().map_or(last, |at| at.get_ref().0);
            if let Some(at) = s.at.as_ref().filter(|_| time < last) {
                let help = format!("the step before is at {last}; steps come in order of time");
                self.wrong(at.span(), "this step is earlier than the one before it", help);
            }
            last = last.max(time);
            let first = self.steps.len();
            self.step(s, step.span(), time, &line_ends);
            if let Some(trigger) = self.trigger(s, is_lesson) {
                let action = trigger.to_action();
                let this = Some((time, trigger));
                waiting.extend((latest != this).then_some(Step { at: time, action }));
                waiting.extend(self.steps.drain(first..));
                latest = this;
            }
        }
        // A trigger applies to all subsequent steps with the same timestamp, so steps without a
        // trigger must come first.
        self.steps.append(&mut waiting);
        self.steps.sort_by_key(|step| step.at);
    }

    /// Converts a step's `after` key to a trigger.
    fn trigger(&mut self, s: &schema::Step, is_lesson: bool) -> Option<Trigger> {
        let (place, after) = s.after.as_ref().map(|after| (after.span(), after.get_ref()))?;
        if is_lesson {
            let help = "its texts and pictures have fixed times; use `at` alone";
            self.wrong(place.clone(), "a step of a lesson cannot wait for an event", help);
        }
        if let Some(fixed) =
            s.expect.as_ref().map(Spanned::span).or(s.ask.as_ref().map(Spanned::span))
        {
            let help = "move it to a step without `after`; expect.order checks the order of events";
            self.wrong(fixed, "only `say` and `do` can wait for an event", help);
        }
        let event = self.pattern(&after.what, &after.on, &after.about, place)?;
        if let Some(about) =
            after.about.as_ref().filter(|_| !happening(event.name()).is_some_and(|h| h.has_subject))
        {
            let help = format!("write: on = \"{}\"", about.get_ref());
            self.wrong(about.span(), format!("`{}` is not about another node", event.name()), help);
        }
        if let Some(by) = &after.by
            && after.delay.is_some()
        {
            let message = tr!("`by` is another name for `delay`", "`by` 是 `delay` 的另一个名字");
            self.wrong(by.span(), message, tr!("remove `by`", "请删除 `by`"));
        }
        let delay = after.delay.or(after.by.as_ref().map(|by| *by.get_ref()));
        Some(Trigger { event, by: delay.map_or(Dur::ZERO, |delay| delay.0) })
    }

    fn step(&mut self, s: &schema::Step, place: Range<usize>, at: Dur, line_ends: &[usize]) {
        if s.say.is_none() && s.r#do.is_none() && s.expect.is_none() && s.ask.is_none() {
            self.missing(place.clone(), "the step does nothing", "give it say, do, expect or ask");
        }
        if let Some(text) = &s.say {
            let text = self.told(text, "text");
            self.steps.push(Step { at, action: Action::Say { text } });
        }
        if let Some(action) = &s.r#do {
            let actions = self.action(action.get_ref(), action.span()).unwrap_or_default();
            self.steps.extend(actions.into_iter().map(|action| Step { at, action }));
        }
        if let Some(e) = &s.expect {
            let line = line_ends.partition_point(|&end| end < e.span().start) as u32 + 1;
            self.expect(e.get_ref(), e.span(), at, line);
        }
        if let Some(ask) = &s.ask {
            self.ask(ask, at);
        }
    }

    fn ask(&mut self, ask: &Spanned<schema::Ask>, at: Dur) {
        let a = ask.get_ref();
        let (Some(question), Some(answer)) = (&a.question, &a.answer) else {
            let help = "write: ask = { question = \"...\", answer = \"...\" }";
            return self.missing(ask.span(), "a question needs both question and answer", help);
        };
        let (question, answer, choices) = (question.clone(), answer.clone(), a.choices.clone());
        self.questions.push(Question { at, question, choices, answer });
    }

    /// Converts a step's `do` key. Actions such as `kill` expand to one action per node. Returns
    /// `None` if a required key is missing or invalid.
    pub(super) fn action(&mut self, action: &Do, place: Range<usize>) -> Option<Vec<Action>> {
        let each = |l: &mut Lower, words: &Words, make: fn(String) -> Action| -> Vec<Action> {
            l.group(words, false).into_iter().map(make).collect()
        };
        Some(match action {
            Do::Kill(w) => each(self, w, |node| Action::Kill { node }),
            Do::Start(w) => each(self, w, |node| Action::Start { node, wipe: false }),
            Do::StartEmpty(w) => each(self, w, |node| Action::Start { node, wipe: true }),
            Do::Stop(w) => each(self, w, |node| Action::Terminate { node }),
            Do::Crash(w) | Do::PowerLoss(w) => each(self, w, |node| Action::Crash { node }),
            Do::FillDisk(w) => each(self, w, |node| Action::DiskFull { node, full: true }),
            Do::FreeDisk(w) => each(self, w, |node| Action::DiskFull { node, full: false }),
            Do::Restart(r) => {
                let help = "add: node = \"n1\"";
                let node = self.need(&r.node, place, "restart does not say which node", help)?;
                let wipe = r.disk == Some(schema::DiskWord::Empty);
                let ip = r.ip.as_ref().and_then(|ip| self.ip(ip));
                let nodes = self.group(node, false);
                if let (Some(ip), true) = (&r.ip, nodes.len() > 1) {
                    let help = "move one node in a step";
                    self.wrong(
                        ip.span(),
                        format!("{} nodes cannot have one address", nodes.len()),
                        help,
                    );
                }
                let version = r.version.as_ref().and_then(|v| self.version(v));
                if let (Some(version), true) = (&r.version, r.ip.is_some()) {
                    let help = "use a step for each";
                    self.wrong(
                        version.span(),
                        "a restart changes the address or the version",
                        help,
                    );
                }
                let action = |node| match (ip, version) {
                    (Some(ip), _) => Action::Move { node, ip, wipe },
                    (None, Some(version)) => Action::Upgrade { node, version, wipe },
                    (None, None) => Action::Restart { node, wipe },
                };
                nodes.into_iter().map(action).collect()
            }
            Do::SlowDisk(slow) => {
                let help = "write: slow-disk = { node = \"n1\", extra = \"3s\" }";
                let both = slow.node.as_ref().zip(slow.extra);
                let &(node, extra) =
                    self.need(&both, place, "slow-disk needs a node and how much slower", help)?;
                let slow = |node| Action::SlowDisk { node, extra: extra.0 };
                self.group(node, false).into_iter().map(slow).collect()
            }
            Do::Error(e) => {
                let help =
                    "write: error = { node = \"n1\", command = \"GET\", with = \"LOADING\" }";
                let both = e.node.as_ref().zip(e.command.as_ref());
                let &(node, command) =
                    self.need(&both, place, "error needs a node and a command", help)?;
                if command::lookup(command.get_ref().as_bytes()).is_none() {
                    self.wrong(
                        command.span(),
                        format!("there is no command `{}`", command.get_ref()),
                        "",
                    );
                }
                let (command, error) = (command.get_ref().clone(), e.with.clone());
                let one =
                    |node| Action::Error { node, command: command.clone(), error: error.clone() };
                self.group(node, false).into_iter().map(one).collect()
            }
            Do::Pause(w) => each(self, w, |node| Action::Pause { node }),
            Do::Resume(w) => each(self, w, |node| Action::Resume { node }),
            Do::Heal(w) => self.heal(w),
            Do::Cut(cut) => vec![self.cut(cut, place)?],
            Do::Slow(slow) => vec![self.slow(slow, place)?],
            Do::ClockJump(jump) => {
                let node = self.one_node(jump.node.as_ref(), &place, "clock-jump");
                let help = "add: by = \"-5s\"";
                let by = self.need(&jump.by, place, "clock-jump needs `by`", help)?;
                vec![Action::ClockJump { node: node?, by_us: by.0 }]
            }
            Do::Busy(busy) => {
                let node = self.one_node(busy.node.as_ref(), &place, "busy");
                let help = "add: time = \"3s\"";
                let time = self.need(&busy.time, place, "busy does not say for how long", help)?;
                vec![Action::Busy { node: node?, time: time.0 }]
            }
            Do::Command(c) => vec![self.command(c, place)?],
            Do::RedisCli(c) => vec![self.redis_cli(c, place)?],
            Do::Copy(c) => vec![self.copy(c, place)?],
            Do::Remove(files) => {
                let names = files.0.iter().map(|name| self.file_name(name, true));
                names.map(|from| Action::Copy { from, to: String::new() }).collect()
            }
        })
    }

    /// Expands `from` and `to` to lists of names. `to` defaults to all nodes and clients that are
    /// not in `from`.
    fn two_groups(
        &mut self,
        from: &Option<Words>,
        to: &Option<Words>,
        place: Range<usize>,
        what: &str,
    ) -> Option<(Vec<String>, Vec<String>)> {
        let message = format!("{what} does not say where");
        let from = self.need(from, place, message, "add: from = [\"n1\"]")?;
        let from = self.group(from, true);
        let to = match to {
            Some(to) => self.group(to, true),
            None => self.names().into_iter().filter(|name| !from.contains(name)).collect(),
        };
        Some((from, to))
    }

    fn cut(&mut self, c: &schema::Cut, place: Range<usize>) -> Option<Action> {
        let (from, to) = self.two_groups(&c.from, &c.to, place, "cut")?;
        Some(Action::Cut { from, to, both: !c.one_way })
    }

    /// Returns the action that restores every cut link of the given nodes, or of all nodes for
    /// `all`.
    fn heal(&mut self, w: &Words) -> Vec<Action> {
        if w.0.iter().any(|word| word.get_ref() == "all") {
            return vec![Action::Heal { from: Vec::new(), to: Vec::new() }];
        }
        vec![Action::Heal { from: self.group(w, true), to: self.names() }]
    }

    pub(super) fn slow(&mut self, s: &schema::Slow, place: Range<usize>) -> Option<Action> {
        let (from, to) = self.two_groups(&s.from, &s.to, place.clone(), "slow")?;
        let help = "add: extra = \"50ms\"; \"0ms\" undoes it";
        let extra = self.need(&s.extra, place, "slow needs `extra`", help)?;
        Some(Action::Slow { from, to, extra: extra.0 })
    }

    fn redis_cli(&mut self, c: &schema::RedisCli, place: Range<usize>) -> Option<Action> {
        let help = "add: run = \"--cluster check {n1}\"";
        let run = self.need(&c.run, place, "redis-cli does not say what to run", help)?;
        let line = typed::without_comment(run.get_ref()).to_string();
        let mut words = self.split(&Spanned::new(run.span(), line.clone()))?;
        // In a Redis command, braces may be a key's hash tag.
        let mut options = words.len();
        if !has_subcommand(&words) {
            options = typed::count_options(&words);
            if let Some(pipe) = typed::pipe(&line) {
                self.wrong(run.span(), "a step has no shell", format!("leave out `{pipe}`"));
            }
        }
        for (i, word) in words.iter_mut().enumerate() {
            let text = std::mem::take(word);
            *word =
                if i < options { self.addresses(text, run) } else { self.placeholder(text, run) };
        }
        let mut words = typed::redis_cli_with_nodes(&words, &self.nodes);
        if c.atomic && !words.iter().any(|w| w == ATOMIC) {
            words.push(ATOMIC.into());
        }
        if let Err(why) = Line::parse(&words) {
            self.wrong(run.span(), why, "");
        }
        Some(Action::RedisCli { words, answers: c.answers.clone() })
    }

    fn copy(&mut self, c: &schema::CopyFile, place: Range<usize>) -> Option<Action> {
        let help = "write: copy = { from = \"n1:dump.rdb\", to = \"/backup/n1.rdb\" }";
        let both = c.from.as_ref().zip(c.to.as_ref());
        let &(from, to) = self.need(&both, place, "copy needs from and to", help)?;
        let a = self.file_name(from, false);
        let b = self.file_name(to, false);
        if b.is_empty() {
            self.wrong(to.span(), "the target is empty", help);
        }
        if let (Some((_, a)), Some((_, b))) = (a.split_once(':'), b.split_once(':'))
            && a != b
        {
            self.wrong(to.span(), format!("a {a} is no {b}"), "");
        }
        Some(Action::Copy { from: a, to: b })
    }

    /// Expands the placeholders in the name of a file. Reports an error for a `NODE:FILE` that
    /// does not exist.
    fn file_name(&mut self, name: &Spanned<String>, is_removed: bool) -> String {
        let text = self.addresses(name.get_ref().clone(), name);
        if let Some((node, file)) = text.split_once(':') {
            let known = self.node_index(&Spanned::new(name.span(), node.to_string())).is_some();
            if !known || file == DUMP || file == NODES_CONF {
                return text;
            }
            if is_removed && file != AOF_DIR {
                let help = format!("there are {DUMP}, {NODES_CONF} and {AOF_DIR}");
                self.wrong(name.span(), format!("a node has no file `{file}` to remove"), help);
            } else if !is_removed {
                let help = format!("there are {node}:{DUMP} and {node}:{NODES_CONF}");
                self.wrong(name.span(), format!("a node has no file `{file}` to copy"), help);
            }
        }
        text
    }

    fn split(&mut self, run: &Spanned<String>) -> Option<Vec<String>> {
        match split_args(run.get_ref()) {
            Ok(words) if words.is_empty() => self.reject(run.span(), "the command is empty", ""),
            Ok(words) => {
                Some(words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect())
            }
            Err(_) => self.reject(run.span(), "unbalanced quotes in the command", ""),
        }
    }

    /// Expands each `{n3}` to the address of n3. Dotted forms such as `{n3.port}` are delegated to
    /// `placeholder`.
    fn addresses(&mut self, word: String, run: &Spanned<String>) -> String {
        let mut out = String::new();
        for part in word.split_inclusive('}') {
            let Some(at) = part.find('{').filter(|_| part.ends_with('}')) else {
                out += part;
                continue;
            };
            let (before, name) = part.split_at(at);
            out += before;
            let inner = &name[1..name.len() - 1];
            if inner.contains('.') {
                out += &self.placeholder(name.to_string(), run);
            } else if let Some(node) = self.node_index(&Spanned::new(run.span(), inner.to_string()))
            {
                out += &self.nodes[node].addr().to_string();
            }
        }
        out
    }

    fn command(&mut self, c: &schema::Command, place: Range<usize>) -> Option<Action> {
        let node = self.one_node(c.node.as_ref(), &place, "command");
        let help = "add: run = \"CLUSTER INFO\"";
        let run = self.need(&c.run, place, "command does not say what to run", help)?;
        let words = self.split(run)?;
        let words = words.into_iter().map(|w| self.placeholder(w, run)).collect();
        Some(Action::Command { node: node?, words })
    }

    /// Expands `{n3.ip}`, `{n3.port}` and `{n3.bus-port}`. `{n3.id}` is left until the command is
    /// sent.
    fn placeholder(&mut self, word: String, run: &Spanned<String>) -> String {
        let inner = word.strip_prefix('{').and_then(|w| w.strip_suffix('}'));
        let Some((name, what)) = inner.and_then(|w| w.split_once('.')) else { return word };
        let node = self.node_index(&Spanned::new(run.span(), name.to_string()));
        let Some(node) = node.map(|i| &self.nodes[i]) else { return word };
        match what {
            "id" => word,
            "ip" => address::shown(node.ip),
            "port" => node.conf.port.to_string(),
            "bus-port" => node.cport().to_string(),
            _ => {
                let help = format!(
                    "there are {{{name}.id}}, {{{name}.ip}}, {{{name}.port}}, {{{name}.bus-port}}"
                );
                self.wrong(run.span(), format!("a node has no `{what}`"), help);
                word
            }
        }
    }
}
