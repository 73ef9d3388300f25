//! Advice about a lost master. Starting it too early can erase the data of its whole shard, so all
//! such advice comes from here: first the warning, then the promotion of a replica, then the start.

use crate::base::{Localized, listed, localized};

/// The warning that precedes every suggestion to start a master, without a full stop.
pub(crate) const RESTART_RULE: Localized = localized(
    "A master that restarts before it has been replaced is still the master, and its replicas \
     copy what it loaded",
    "主节点如果在被取代之前重启，就仍是主节点，从节点会照搬它加载的数据",
);

/// What is known about the files that a master would load.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Files {
    /// Pasted replies and logs show nothing about them.
    Unknown,
    /// Like `Unknown`, and the replies show no replica that could replace the master.
    NoReplica,
    /// They have everything that the other nodes of the shard have.
    Current,
    /// They are newer than the data of a former master, which also has writes that they lack.
    Diverged,
    /// Another node has data that they lack.
    Behind,
    /// No other node of the shard has any data.
    OnlyCopy,
    /// Neither they nor any other node of the shard has any data.
    NoCopy,
}

/// Why a master does not serve.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Condition {
    /// The process has ended. With [`Files::Unknown`], it may also just be unreachable.
    Down(Files),
    /// The master was started with an empty disk, and no other node has its data.
    Emptied,
    Paused,
    CutOff,
}

/// One thing to do, as a sentence without a full stop, and the command lines that do it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Step {
    pub text: String,
    pub commands: Vec<String>,
}

impl From<String> for Step {
    fn from(text: String) -> Step {
        Step { text, commands: Vec::new() }
    }
}

/// How to make a replica the master.
#[derive(Clone, Debug, Default)]
pub(crate) struct Promotion {
    pub steps: Vec<Step>,
    /// The new master's address as `IP PORT`, if nothing will tell the old master to follow it.
    pub follow: Option<String>,
}

impl Promotion {
    pub fn of(step: impl Into<Step>) -> Promotion {
        Promotion { steps: vec![step.into()], follow: None }
    }

    /// Returns the promotion of a replica outside a cluster. `at` is its address as `IP PORT`, and
    /// `others` are the other replicas.
    pub fn by_replicaof(replica: &str, at: &str, others: &[String]) -> Promotion {
        let mut text = format!("run REPLICAOF NO ONE on {replica}");
        if !others.is_empty() {
            text += &format!(", and REPLICAOF {at} on {}", listed(others));
        }
        Promotion { steps: vec![text.into()], follow: Some(at.into()) }
    }

    /// Adds a step for the nodes that cannot be told to follow the new master yet.
    pub fn then_repoint(self, absent: &[String]) -> Promotion {
        let Some(at) = &self.follow else { return self };
        if absent.is_empty() {
            return self;
        }
        let are = if absent.len() == 1 { "is" } else { "are" };
        let step = format!("once {} {are} back, run REPLICAOF {at} there, too", listed(absent));
        self.then(step)
    }

    /// Adds a step that must come before all others.
    pub fn after(mut self, first: Option<String>) -> Promotion {
        self.steps.splice(..0, first.map(Step::from));
        self
    }

    pub fn then(mut self, next: String) -> Promotion {
        self.steps.push(next.into());
        self
    }
}

/// The steps that end an outage, in order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Advice {
    /// Set if a step starts a master, or if starting one would do harm.
    warning: Option<Files>,
    steps: Vec<Step>,
}

impl Advice {
    /// Adds the warning and the steps to a report, with each command on a line of its own.
    pub fn add_to(&self, report: &mut crate::report::Report) {
        if let Some(files) = self.warning {
            report.warning(files.warning());
        }
        for line in (Advice { warning: None, ..self.clone() }).sentences() {
            if line.starts_with(' ') {
                report.command(line);
            } else {
                report.item(line);
            }
        }
    }

    /// Returns advice that involves no start of a master.
    pub fn of(step: String) -> Advice {
        Advice { warning: None, steps: vec![step.into()] }
    }

    /// Returns advice to do `step`, and to leave the masters down until they have been replaced.
    pub fn before_any_start(step: String) -> Advice {
        Advice { warning: Some(Files::Unknown), steps: vec![step.into()] }
    }

    /// Returns advice for masters that are all in the same condition. `promotion` is `None` if no
    /// replica can replace them.
    pub fn for_masters(
        masters: &[impl AsRef<str>],
        condition: Condition,
        promotion: Option<Promotion>,
    ) -> Advice {
        let names = listed(masters);
        let (warning, bring_back) = match condition {
            Condition::Down(files) => (Some(files), format!("start {names} again")),
            Condition::Emptied => {
                (Some(Files::NoCopy), format!("start {names} with its old files or a backup"))
            }
            Condition::Paused => (None, format!("resume {names}")),
            Condition::CutOff => (None, format!("connect {names} again")),
        };
        let mut advice = Advice { warning, steps: Vec::new() };
        match (warning, promotion) {
            (Some(files @ (Files::Unknown | Files::Behind)), Some(promotion)) => {
                advice.promote_first(masters, files, promotion);
            }
            (Some(Files::Unknown | Files::Behind), None) => advice.then(format!(
                "promote a replica of {names} that has the data, if there is one. Only if there \
                 is none, {bring_back}"
            )),
            (_, Some(promotion)) => {
                // A master that comes back beside the new one would accept writes, too.
                let stop = warning.is_none().then(|| "make sure that it stays down".to_string());
                let promotion = promotion.after(stop);
                let steps: Vec<String> = promotion.steps.into_iter().map(|s| s.text).collect();
                let instead = steps.join(". Then ");
                let otherwise = match condition {
                    Condition::Emptied => "If there are none",
                    _ => "If it is lost permanently",
                };
                advice.then(format!("{bring_back}. {otherwise}, {instead}"));
            }
            (_, None) => advice.then(bring_back),
        }
        advice
    }

    fn promote_first(&mut self, masters: &[impl AsRef<str>], files: Files, promotion: Promotion) {
        let names = listed(masters);
        let is_one = masters.len() == 1;
        if files == Files::Unknown {
            let (hosts, are, it) =
                if is_one { ("its host", "is", "it") } else { ("their hosts", "are", "one") };
            self.then(format!(
                "check on {hosts} that {names} {are} really down. If {it} is running, it is only \
                 unreachable: repair that and promote nothing, because a second master loses \
                 writes"
            ));
            self.then(
                "check with DBSIZE that the replica to promote has the data. Of several, take the \
                 one with the highest slave_repl_offset in INFO replication. If none has the \
                 data, look for it in the files of the master and of any former master"
                    .into(),
            );
        }
        self.steps.extend(promotion.steps);
        let (they_have, their) = if is_one { ("it has", "its") } else { ("they have", "their") };
        let mut start = format!("start {names} only after {they_have} been replaced");
        if let Some(at) = promotion.follow {
            start += &format!(", with `replicaof {at}`");
        }
        if files == Files::Unknown {
            start += &format!(
                ". An earlier start is safe only if {their} files are current, as with an \
                 append-only file or a shutdown that saved"
            );
        }
        self.then(start);
    }

    pub fn then(&mut self, step: String) {
        self.steps.push(step.into());
    }

    /// Returns the advice as notes under an outage, without full stops.
    pub fn notes(&self) -> Vec<String> {
        self.lines(["warning", "what helps", "then"], "")
    }

    /// Returns the advice as the sentences of a report.
    pub fn sentences(&self) -> Vec<String> {
        self.lines(["Warning", "Next", "Then"], ".")
    }

    fn lines(&self, [warning, first, next]: [&str; 3], stop: &str) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(files) = self.warning {
            lines.push(format!("{warning}: {}{stop}", files.warning()));
        }
        for (i, step) in self.steps.iter().enumerate() {
            let label = if i == 0 { first } else { next };
            lines.push(format!("{label}: {}{stop}", step.text));
            lines.extend(step.commands.iter().map(|command| format!("  {command}")));
        }
        lines
    }
}

impl Files {
    /// Returns [`RESTART_RULE`] and what it means for these files, without a full stop.
    pub fn warning(self) -> String {
        let here = match self {
            Files::Unknown => "Without an append-only file, that is an old snapshot or nothing",
            Files::NoReplica => {
                "Here, no replica can replace it. Compare its files with those of any former \
                 master first"
            }
            Files::Current => "Here, its files have everything that the rest of its shard has",
            Files::Diverged => {
                "Here, its files have the newest data. A node that missed a failover has older \
                 writes that they lack, so copy that node's data if you need them"
            }
            Files::Behind => "Here, that would erase data that only another node has",
            Files::OnlyCopy => {
                "Here, no other node of its shard has data, so its files are the only copy"
            }
            Files::NoCopy => "Here, no node of its shard has any data, in memory or in files",
        };
        format!("{}. {here}", RESTART_RULE.en)
    }
}
