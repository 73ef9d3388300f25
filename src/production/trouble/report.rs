//! The words for the trouble of a real deployment.

use serde_json::{Value, json};

use super::picture::Node;
use super::{Question, Trouble};
use crate::advice::diagnosis::{Diagnosis, ProblemKind, Standing};
use crate::advice::remedy::Step;
use crate::advice::script::sentence;
use crate::advice::{Advice, Answer};
use crate::base::tr;
use crate::explain::gate::Gate;
use crate::production::evidence::Complaint;
use crate::report::{Report, Tone};

/// The number of facts that a report lists without `-v`.
const MOST_FACTS: usize = 4;

/// What a rehearsal shows for certain.
#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
enum Promise {
    /// The evidence does not show what led to the state, so the real one may behave differently.
    Nothing,
    /// As `Writes`, unless a master that could not be asked has given up slots unnoticed.
    #[serde(rename = "writes if slots are kept")]
    WritesIfSlotsAreKept,
    /// The outage ends, but a node that could not be asked may bring other trouble with it.
    Writes,
    Health,
}

pub(super) fn complaint(Complaint { line, text }: &Complaint) -> String {
    tr!("line {line} says: `{text}`", "第 {line} 行的原话：`{text}`")
}

impl Trouble {
    fn diagnoses(&self) -> impl Iterator<Item = &Diagnosis> {
        self.histories.iter().map(|(_, diagnosis)| diagnosis)
    }

    /// Returns the worst standing that fits the evidence. `None` if nothing was simulated.
    fn standing(&self) -> Option<Standing> {
        self.advice.as_ref().and(self.diagnoses().map(Diagnosis::standing).min())
    }

    /// Returns whether clients may be unable to write, or may write to two masters.
    pub fn is_outage(&self) -> bool {
        self.standing().is_some_and(|standing| !standing.is_writable())
    }

    /// Says whether clients can write, as far as all cases agree.
    pub fn verdict(&self) -> String {
        let Some(worst) = self.standing() else {
            return sentence(&self.facts().into_iter().next().unwrap_or_default());
        };
        let mildest = self.diagnoses().min_by_key(|diagnosis| diagnosis.service.unserved.len());
        let is_unanimous = self.diagnoses().all(|diagnosis| diagnosis.standing() == worst);
        let mildest = if is_unanimous { mildest } else { None };
        match mildest {
            _ if worst.is_writable() => {
                tr!(
                    "All keys have a master, but the deployment is not healthy.",
                    "所有的键都有主节点负责，但部署并不健康。"
                )
            }
            Some(mildest)
                if self.diagnoses().all(|d| d.service.unserved == mildest.service.unserved) =>
            {
                mildest.verdict()
            }
            Some(_) => tr!(
                "Clients cannot write to some slots, or to any.",
                "客户端无法写入部分或全部的槽。"
            ),
            None => tr!(
                "Clients may be unable to write. This text does not settle that.",
                "客户端可能无法写入，仅凭这段文本无法确定。"
            ),
        }
    }

    /// Returns what the evidence shows, and what follows from it in every case.
    pub fn facts(&self) -> Vec<String> {
        let mut facts = self.picture.facts.clone();
        if self.is_link_only {
            facts.push(tr!(
                "the others would have agreed by now if it were down, so they probably reach it: \
                 check the link from the node that was asked",
                "如果它真的宕机了，其他节点早该达成一致，所以它们多半连得上它：\
                 请检查被询问的节点到它的链路"
            ));
        }
        let directory = self.picture.directory();
        for problem in self.diagnoses().next().iter().flat_map(|first| &first.problems) {
            let is_news = match problem.kind {
                ProblemKind::TwoMasters | ProblemKind::NoMaster => true,
                ProblemKind::Refusing(error) => !error.starts_with("CLUSTERDOWN"),
                _ => false,
            };
            if is_news && self.diagnoses().all(|diagnosis| diagnosis.problems.contains(problem)) {
                facts.push(problem.describe(&directory));
            }
        }
        facts.extend(self.complaints.iter().cloned());
        facts
    }

    /// Returns the step at which the failover is stuck in the most likely case.
    fn gate(&self) -> Option<Gate> {
        let ((_, diagnosis), case) = self.histories.iter().zip(&self.cases).next()?;
        // A recent failure is simulated from its start, so its gate is not the real one.
        let is_current = self.picture.citation.is_none() || !self.picture.opinions.is_empty();
        if !is_current {
            return None;
        }
        diagnosis.stall(&case.world).map(|stall| stall.gate)
    }

    fn citation(&self) -> Option<String> {
        let (witness, line) = self.picture.citation.as_ref()?;
        let witness = self.picture.names(&[*witness]);
        Some(match self.gate() {
            Some(gate) => gate.cite(&witness, line),
            None => tr!("{witness} says: `{line}`", "{witness} 的原话：`{line}`"),
        })
    }

    /// Returns whether more evidence would change the answer, or is needed to be sure of it.
    fn is_open(&self) -> bool {
        !self.picture.is_complete()
    }

    /// Returns the masters of a cluster whose slots are only known from the tables of others.
    fn unseen_owners(&self) -> Vec<usize> {
        let is_cluster = self.picture.group.is_none();
        self.picture.indices_where(|node| is_cluster && node.tag.is_some() && !node.is_running())
    }

    /// Returns how much of a rehearsal must also hold in the real deployment.
    fn promise(&self) -> Promise {
        let picture = &self.picture;
        let is_untidy = !picture.cuts.is_empty() || !picture.last_actions.is_empty();
        let has_silent_nodes = !picture.nodes.iter().all(Node::is_running);
        if is_untidy || self.is_open() {
            Promise::Nothing
        } else if !self.unseen_owners().is_empty() {
            Promise::WritesIfSlotsAreKept
        } else if has_silent_nodes {
            Promise::Writes
        } else {
            Promise::Health
        }
    }

    /// Adds the verdict, the facts, and the plan or the question.
    pub fn add_to(&self, report: &mut Report) {
        report.answer(if self.is_outage() { Tone::Bad } else { Tone::Warning }, self.verdict());
        report.blank();
        let mut facts = self.facts();
        if self.standing().is_none() {
            facts.remove(0);
        }
        let most = if report.is_verbose() { facts.len() } else { MOST_FACTS };
        for fact in facts.iter().take(most).cloned().chain(self.citation()) {
            report.item(fact);
        }
        if facts.len() > most {
            report.aside(tr!("{} more findings: -v", "另有 {} 项发现：-v", facts.len() - most));
        }
        report.blank();
        match &self.advice {
            Some(advice) => self.add_advice(report, advice),
            None if self.picture.is_too_small() => {}
            None if self.picture.is_changing => {
                report.text(tr!(
                    "Change nothing, and ask again when it has ended.",
                    "请不要改动，等它结束后再问一次。"
                ));
            }
            None if self.is_open() => Question::about(&self.picture).add_to(report),
            None => report.text(tr!(
                "No simulation reproduces this, so there is no plan. The logs may say more: \
                 slotscope ingest",
                "模拟无法重现这种情况，所以没有方案。日志里可能有更多线索：slotscope ingest"
            )),
        }
    }

    fn add_advice(&self, report: &mut Report, advice: &Advice) {
        let directory = self.picture.directory();
        let depends = matches!(advice.answer, Answer::Depends(_));
        let promises_too_much = advice.may_recover && self.promise() == Promise::Nothing;
        if let Some(forecast) = advice.forecast()
            && !depends
            && !promises_too_much
        {
            report.text(forecast);
        }
        if depends && self.is_open() {
            Question::about(&self.picture).add_to(report);
            advice.add_to(report, &directory, false);
            return;
        }
        if depends {
            let unsure =
                self.picture.indices_where(|node| node.tag.is_some() && node.presence.is_unsure());
            let names = self.picture.names(&unsure);
            report.text(tr!(
                "No plan is safe in every case, so first log in to {names} and look.",
                "没有哪个方案在所有情况下都安全，请先登录 {names} 看一看。"
            ));
        }
        advice.add_to(report, &directory, true);
        let removes = |step: &Step| matches!(step, Step::Command { name: "SENTINEL REMOVE", .. });
        if advice.plans().iter().flat_map(|plan| &plan.remedy.steps).any(removes) {
            report.note(tr!(
                "sentinels do not show auth-user and rename-command, and do not let scripts be \
                 set. If sentinel.conf has these, copy it first, and restore them afterwards",
                "哨兵不显示 auth-user 和 rename-command，也不允许设置脚本。\
                 如果 sentinel.conf 里有这些配置，请先备份，事后再恢复"
            ));
        }
        let reason = match self.promise() {
            Promise::Health => return,
            _ if self.is_open() => {
                tr!(
                    "Not all nodes were asked, so ask them afterwards:",
                    "还有节点没有问过，所以事后请询问全部节点："
                )
            }
            Promise::WritesIfSlotsAreKept => {
                let names = self.picture.names(&self.unseen_owners());
                tr!(
                    "Slots may have been given up on {names} unnoticed, so ask again afterwards:",
                    "{names} 可能已经放弃了一些槽而其他节点并不知道，所以事后请再问一次："
                )
            }
            Promise::Writes => tr!(
                "A node that did not reply may hide more, so ask again afterwards:",
                "没有回复的节点可能还有别的问题，所以事后请再问一次："
            ),
            Promise::Nothing => tr!(
                "The rehearsal only approximates this state, so ask again afterwards:",
                "演练只是近似地重现了这个状态，所以事后请再问一次："
            ),
        };
        report.blank();
        report.aside(reason);
        Question::about(&self.picture).add_command(report);
    }

    /// Returns the addresses of the nodes that do not run, or may not.
    pub fn failing(&self) -> Vec<&str> {
        let failing = self.picture.nodes.iter().filter(|node| !Node::is_running(node));
        failing.map(|node| node.entry.name.as_str()).collect()
    }

    pub fn json(&self) -> Value {
        json!({
            "verdict": self.verdict(),
            "standing": self.standing().map(Standing::name),
            "facts": self.facts(),
            "promise": self.promise(),
            "gate": self.gate().map(|gate| gate.name()),
            "evidence": self.picture.citation.as_ref().map(|(witness, line)| {
                json!({ "from": self.picture.nodes[*witness].entry.name, "line": line })
            }),

            "advice": self.advice.as_ref().map(|advice| advice.json(&self.picture.directory())),
        })
    }
}
