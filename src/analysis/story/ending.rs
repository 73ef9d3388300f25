//! The verdict on the end of a run, which `run`, `explain` and `serve` all print.

use super::final_state::{client_facts, is_syncing, server_facts};
use crate::account::Account;
use crate::advice::diagnosis::{Diagnosis, ProblemKind};
use crate::advice::directory::Directory;
use crate::advice::json::DiagnosisJson;
use crate::advice::standing::Standing;
use crate::explain::outage::names;
use crate::explain::summary::{Lost, Summary};
use engine::base::tr;
use engine::check::{Book, Outcome};
use engine::service::syncs::{SyncCause, Syncs};
use engine::trace::HostId;
use engine::world::World;
use slot::SLOTS;
use support::{Report, Tone, abbreviated_names, counted};

/// The number of outages whose causes a report lists without `-v`.
const MAX_OUTAGES: usize = 2;

pub struct Ending<'a> {
    world: &'a World,
    /// `None` if the writes are not counted.
    book: Option<&'a Book>,
    /// `None` if the deployment did not form.
    diagnosis: Option<Diagnosis>,
    pub directory: Directory,
}

impl<'a> Ending<'a> {
    pub fn of(world: &'a World) -> Ending<'a> {
        let diagnosis = world.formed_at.map(|_| Diagnosis::of(world));
        Ending { world, book: None, diagnosis, directory: Directory::of_run(world) }
    }

    pub fn of_run(outcome: &'a Outcome) -> Ending<'a> {
        Ending { book: Some(&outcome.book), ..Ending::of(&outcome.world) }
    }

    /// Returns what became of the masters. One that has only moved does not count as lost.
    pub fn summary(&self) -> Summary {
        let mut summary = Summary::of_account(self.world, Account::of(self.world, self.book));
        let Some(diagnosis) = &self.diagnosis else { return summary };
        let has = |kind: ProblemKind| !diagnosis.nodes(kind).is_empty();
        if has(ProblemKind::Moved) && !has(ProblemKind::LostMaster) {
            summary.lost.clear();
        }
        summary
    }

    /// Returns whether clients cannot write, or can write to a master that was replaced.
    pub fn is_alarming(&self) -> bool {
        self.diagnosis.as_ref().is_some_and(|it| !it.standing().is_writable() && !is_fenced(it))
    }

    pub fn has_problems(&self) -> bool {
        self.diagnosis.as_ref().is_some_and(|diagnosis| !diagnosis.problems.is_empty())
    }

    /// Returns whether nothing is wrong except that replicas are still syncing. A sync that follows
    /// a failed one does not count, because it may fail again.
    pub fn is_settling(&self) -> bool {
        let Some(Diagnosis { problems, .. }) = &self.diagnosis else { return false };
        let [problem] = &problems[..] else { return false };
        let attempts = Syncs::of(self.world).attempts;
        let is_first_try = |replica: HostId| {
            let cause = attempts.iter().rfind(|it| it.replica == replica).and_then(|it| it.cause);
            !matches!(
                cause,
                Some(SyncCause::OutputBuffer | SyncCause::Timeout | SyncCause::Interrupted)
            )
        };
        problem.kind == ProblemKind::OutOfSync
            && problem.nodes.iter().all(|&node| is_syncing(self.world, node) && is_first_try(node))
    }

    /// Returns whether more is wrong than that nodes are down or cut off.
    pub fn needs_plan(&self) -> bool {
        let Some(diagnosis) = &self.diagnosis else { return false };
        if is_fenced(diagnosis) || self.is_settling() {
            return false;
        }
        let about_stopped_nodes = usize::from(!diagnosis.nodes(ProblemKind::Stopped).is_empty());
        self.is_alarming() || diagnosis.root_causes().len() > about_stopped_nodes
    }

    /// Returns the answer of a report: `history`, and the verdict if that is alarming. Several
    /// masters come first.
    pub fn append_verdict(&self, history: String) -> String {
        let Some(diagnosis) = &self.diagnosis else { return history };
        let verdict = tr!("At the end, {}", "结束时，{}", self.verdict(diagnosis));
        if !self.is_alarming() {
            history
        } else if diagnosis.standing() == Standing::Split {
            tr!("{verdict} {history}", "{verdict}{history}")
        } else {
            tr!("{history} {verdict}", "{history}{verdict}")
        }
    }

    /// Names the clients that cannot write, if others can.
    fn verdict(&self, diagnosis: &Diagnosis) -> String {
        let clients = &diagnosis.service.clients;
        let is_partial = (1..self.world.plan.clients.len()).contains(&clients.len());
        if diagnosis.standing() != Standing::Outage || !is_partial {
            return diagnosis.verdict().to_lowercase();
        }
        let clients = names(self.world, clients);
        match diagnosis.service.unserved.len() {
            SLOTS => tr!("{clients} cannot write.", "{clients} 无法写入。"),
            slots => {
                let slots = counted(slots, "slot", "个槽");
                tr!("{clients} cannot write to {slots}.", "{clients} 无法写入 {slots}。")
            }
        }
    }

    /// Returns the colour of the answer, which is `usual` unless the end is bad.
    pub fn tone(&self, usual: Tone) -> Tone {
        if self.diagnosis.is_none() || self.is_alarming() { Tone::Bad } else { usual }
    }

    /// Adds all that is wrong, and why a failover is stuck. `lost` are the masters that the answer
    /// names as not replaced.
    pub fn add_state(&self, report: &mut Report, lost: &[Lost]) {
        let Some(diagnosis) = &self.diagnosis else { return };
        let w = self.world;
        let is_outage = diagnosis.standing() == Standing::Outage;
        let clients = if is_outage { Vec::new() } else { client_facts(w) };
        let servers = server_facts(w, diagnosis, &self.directory, lost);
        let facts = [clients, servers].concat().join(&tr!("; ", "；"));
        if !self.is_alarming() {
            report.text(if !facts.is_empty() {
                tr!(
                    "At the end, servers accept writes, but {facts}.",
                    "结束时，服务器可以接受写入，但 {facts}。"
                )
            } else if w.is_cluster() {
                tr!("At the end, the cluster is healthy.", "结束时，集群状态正常。")
            } else {
                tr!("At the end, the deployment is healthy.", "结束时，部署状态正常。")
            });
            return;
        }
        report.blank();
        if !facts.is_empty() {
            report.text(tr!("What is wrong at the end: {facts}.", "结束时的问题：{facts}。"));
        }
        let explained: Vec<&Lost> = lost.iter().filter(|lost| !lost.causes.is_empty()).collect();
        // The step at which a failover is stuck is only a symptom, so a cause replaces it.
        let has_cause = !explained.is_empty() || lost.is_empty();
        if (!has_cause || report.is_verbose())
            && let Some(stall) = diagnosis.stall_text(w, &self.directory)
        {
            report
                .text(tr!("Where the failover stands: {stall}.", "故障转移目前的进展：{stall}。"));
        }
        add_causes(report, &explained);
        report.blank();
    }

    /// Returns the field `verdict`. Must be called in English.
    pub fn json(&self) -> Option<DiagnosisJson> {
        let diagnosis = self.diagnosis.as_ref()?;
        let mut json = diagnosis.json(self.world, &self.directory);
        if diagnosis.standing() == Standing::Healthy {
            json.add_problems_of_clients(client_facts(self.world));
        }
        Some(json)
    }
}

/// Returns whether there are two masters, but clients can write, and reach only the new one.
fn is_fenced(diagnosis: &Diagnosis) -> bool {
    let service = &diagnosis.service;
    service.has_two_masters() && service.is_up() && !service.is_split()
}

/// Adds why nobody replaced these masters.
fn add_causes(report: &mut Report, all: &[&Lost]) {
    let most = if report.is_verbose() { all.len() } else { MAX_OUTAGES };
    for lost in all.iter().take(most) {
        let names = abbreviated_names(&lost.masters);
        let heading = tr!("Why nobody replaced {names}:", "{names} 没有被接替的原因：");
        report.paragraph(Tone::Strong, heading);
        for cause in &lost.causes {
            report.item(cause);
        }
    }
    if all.len() > most {
        let others: usize = all[most..].iter().map(|lost| lost.masters.len()).sum();
        let others = counted(others, "other master", "个主节点");
        report.aside(tr!("The reasons for {others}: -v", "其余 {others}的原因：-v"));
    }
}
