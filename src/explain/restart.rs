//! Advice about a lost master. Starting it too early can erase the data of its whole shard, so all
//! such advice comes from here: first the warning, then the promotion of a replica, then the start.

use crate::base::{Lang, Localized, listed, localized, tr};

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
        let text = if others.is_empty() {
            let text = localized("run REPLICAOF NO ONE on {0}", "在 {0} 上执行 REPLICAOF NO ONE");
            text.with(Lang::current(), &[&replica])
        } else {
            let text = localized(
                "run REPLICAOF NO ONE on {0}, and REPLICAOF {1} on {2}",
                "在 {0} 上执行 REPLICAOF NO ONE，在 {2} 上执行 REPLICAOF {1}",
            );
            text.with(Lang::current(), &[&replica, &at, &listed(others)])
        };
        Promotion { steps: vec![text.into()], follow: Some(at.into()) }
    }

    /// Adds a step for the nodes that cannot be told to follow the new master yet.
    pub fn then_repoint(self, absent: &[String]) -> Promotion {
        let Some(at) = &self.follow else { return self };
        if absent.is_empty() {
            return self;
        }
        let names = listed(absent);
        let step = if absent.len() == 1 {
            tr!(
                "once {names} is back, run REPLICAOF {at} there, too",
                "{names} 恢复后，也在那里执行 REPLICAOF {at}"
            )
        } else {
            tr!(
                "once {names} are back, run REPLICAOF {at} there, too",
                "{names} 恢复后，也在那里执行 REPLICAOF {at}"
            )
        };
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
            report.warning(crate::base::tr!("{}.", "{}。", files.warning()));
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
        let about = |text: Localized| text.with(Lang::current(), &[&listed(masters)]);
        let (warning, bring_back) = match condition {
            Condition::Down(files) => (Some(files), localized("start {0} again", "重新启动 {0}")),
            Condition::Emptied => (
                Some(Files::NoCopy),
                localized("start {0} with its old files or a backup", "用原来的文件或备份启动 {0}"),
            ),
            Condition::Paused => (None, localized("resume {0}", "让 {0} 继续运行")),
            Condition::CutOff => (None, localized("connect {0} again", "恢复 {0} 的网络连接")),
        };
        let bring_back = about(bring_back);
        let mut advice = Advice { warning, steps: Vec::new() };
        match (warning, promotion) {
            (Some(files @ (Files::Unknown | Files::Behind)), Some(promotion)) => {
                advice.promote_first(masters, files, promotion);
            }
            (Some(Files::Unknown | Files::Behind), None) => advice.then(about(localized(
                "promote a replica of {0} that has the data, if there is one. Only if there is \
                 none, start {0} again",
                "如果 {0} 有存着数据的从节点，就提升它。只有在没有时，才重新启动 {0}",
            ))),
            (_, Some(promotion)) => {
                // A master that comes back beside the new one would accept writes, too.
                let stop = warning
                    .is_none()
                    .then(|| tr!("make sure that it stays down", "确保它不再上线"));
                let promotion = promotion.after(stop);
                let steps: Vec<String> = promotion.steps.into_iter().map(|s| s.text).collect();
                let instead = steps.join(&tr!(". Then ", "。然后"));
                advice.then(match condition {
                    Condition::Emptied => tr!(
                        "{bring_back}. If there are none, {instead}",
                        "{bring_back}。如果都没有，{instead}"
                    ),
                    _ => tr!(
                        "{bring_back}. If it is lost permanently, {instead}",
                        "{bring_back}。如果它再也无法恢复，{instead}"
                    ),
                });
            }
            (_, None) => advice.then(bring_back),
        }
        advice
    }

    fn promote_first(&mut self, masters: &[impl AsRef<str>], files: Files, promotion: Promotion) {
        // Chinese has no plurals, so each pair of sentences has one translation.
        let about = |one: &'static str, several: &'static str, zh: &'static str| {
            let en = if masters.len() == 1 { one } else { several };
            localized(en, zh).with(Lang::current(), &[&listed(masters)])
        };
        if files == Files::Unknown {
            self.then(about(
                "check on its host that {0} is really down. If it is running, it is only \
                 unreachable: repair that and promote nothing, because a second master loses \
                 writes",
                "check on their hosts that {0} are really down. If one is running, it is only \
                 unreachable: repair that and promote nothing, because a second master loses \
                 writes",
                "到主机上确认 {0} 确实已停止。如果仍在运行，那只是网络不通：请修复网络，\
                 不要提升任何节点，因为出现第二个主节点会丢失写入",
            ));
            self.then(tr!(
                "check with DBSIZE that the replica to promote has the data. Of several, take the \
                 one with the highest slave_repl_offset in INFO replication. If none has the \
                 data, look for it in the files of the master and of any former master",
                "用 DBSIZE 确认要提升的从节点存有数据。如果有多个，\
                 选 INFO replication 中 slave_repl_offset 最大的。如果都没有数据，\
                 就到主节点和以前的主节点的文件里找"
            ));
        }
        self.steps.extend(promotion.steps);
        let mut start = about(
            "start {0} only after it has been replaced",
            "start {0} only after they have been replaced",
            "等 {0} 被接替之后再启动",
        );
        if let Some(at) = promotion.follow {
            start = tr!("{start}, with `replicaof {at}`", "{start}，并配置 `replicaof {at}`");
        }
        if files == Files::Unknown {
            start += &about(
                ". An earlier start is safe only if its files are current, as with an append-only \
                 file or a shutdown that saved",
                ". An earlier start is safe only if their files are current, as with an \
                 append-only file or a shutdown that saved",
                "。只有文件是最新的（例如开启了 AOF，或关闭时保存过），提前启动才安全",
            );
        }
        self.then(start);
    }

    pub fn then(&mut self, step: String) {
        self.steps.push(step.into());
    }

    /// Returns the advice as notes under an outage, without full stops.
    pub fn notes(&self) -> Vec<String> {
        let labels = [
            tr!("warning: ", "警告："),
            tr!("what helps: ", "解决办法："),
            tr!("then: ", "然后："),
        ];
        self.lines(&labels, "")
    }

    /// Returns the advice as the sentences of a report.
    pub fn sentences(&self) -> Vec<String> {
        let labels =
            [tr!("Warning: ", "警告："), tr!("Next: ", "下一步："), tr!("Then: ", "然后：")];
        self.lines(&labels, &tr!(".", "。"))
    }

    fn lines(&self, [warning, first, next]: &[String; 3], stop: &str) -> Vec<String> {
        let mut lines = Vec::new();
        if let Some(files) = self.warning {
            lines.push(format!("{warning}{}{stop}", files.warning()));
        }
        for (i, step) in self.steps.iter().enumerate() {
            let label = if i == 0 { first } else { next };
            lines.push(format!("{label}{}{stop}", step.text));
            lines.extend(step.commands.iter().map(|command| format!("  {command}")));
        }
        lines
    }
}

impl Files {
    /// Returns [`RESTART_RULE`] and what it means for these files, without a full stop.
    pub fn warning(self) -> String {
        let here = match self {
            Files::Unknown => localized(
                "Without an append-only file, that is an old snapshot or nothing",
                "如果没有 AOF，那就是一份旧快照，甚至什么都没有",
            ),
            Files::NoReplica => localized(
                "Here, no replica can replace it. Compare its files with those of any former \
                 master first",
                "这里没有从节点能接替它。请先把它的文件与以前的主节点的文件比较一下",
            ),
            Files::Current => localized(
                "Here, its files have everything that the rest of its shard has",
                "这里，它的文件包含分片中其他节点的全部数据",
            ),
            Files::Diverged => localized(
                "Here, its files have the newest data. A node that missed a failover has older \
                 writes that they lack, so copy that node's data if you need them",
                "这里，它的文件有最新的数据。一个错过了故障转移的节点上还有这些文件缺少的较早写入，\
                 如有需要，请从该节点复制",
            ),
            Files::Behind => localized(
                "Here, that would erase data that only another node has",
                "这里，这样做会抹掉只有其他节点才有的数据",
            ),
            Files::OnlyCopy => localized(
                "Here, no other node of its shard has data, so its files are the only copy",
                "这里，分片中的其他节点都没有数据，它的文件是唯一的一份",
            ),
            Files::NoCopy => localized(
                "Here, no node of its shard has any data, in memory or in files",
                "这里，分片中没有任何节点存有数据，内存和文件里都没有",
            ),
        };
        tr!("{RESTART_RULE}. {here}", "{RESTART_RULE}。{here}")
    }
}
