//! Builds a Sentinel deployment from one sentinel's replies, and determines which process and host
//! failures it survives.
//!
//! The input is redis-cli output for SENTINEL MASTERS, REPLICAS and SENTINELS for one master, in
//! any format (see `evidence`). The queried sentinel does not list itself, so it is given the
//! placeholder name [`ASKED`].

use std::collections::BTreeSet;

use super::answers::read;
use super::instance::{ASKED, Instance, Instances};
use super::loss::{Class, ClassReason, Unit};
use super::places::{place, reject_twins};
use crate::what_if::evidence::{Reading, is_about_sentinels};
use analysis::sentinel::NO_NEW_CLIENTS;
use analysis::votes_needed;
use engine::base::{Error, tr};
use engine::redis::rules::Version;
use support::counted;

/// The type of a process.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Part {
    Master,
    Replica,
    #[default]
    Sentinel,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Process {
    pub instance: Instance,
    pub part: Part,
    /// The priority of a replica. Zero means that it is never promoted.
    pub priority: u32,
    /// Whether this is a sentinel that sends hello messages but cannot be reached by the sentinel
    /// that replied.
    pub greets: bool,
    /// Whether this replica cannot be promoted, because it has been disconnected from its running
    /// master for too long, or the sentinel has no connection to it.
    pub stale: bool,
}

/// A master with its replicas and sentinels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Watch {
    pub name: String,
    pub quorum: usize,
    pub down_after_ms: i64,
    pub failover_timeout_ms: i64,
    /// How long the master had been down when the output was captured, in seconds.
    pub down_s: Option<u64>,
    /// Whether enough sentinels agree that the master is down.
    pub is_agreed: bool,
    pub processes: Vec<Process>,
    /// Notes about unusual but valid data.
    pub notes: Vec<String>,
    /// The Redis or Valkey version of the processes.
    pub version: Version,
}

/// The effect of losing some processes of a Sentinel deployment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judged {
    pub class: Class,
    pub why: String,
    /// Whether the master is lost.
    pub master: bool,
}

/// The parts of a deployment that survive a failure.
struct Survivors {
    /// Number of sentinels, including those that have failed.
    all: usize,
    /// Number of running sentinels.
    votes: usize,
    /// Number of votes that elect a leader.
    needed: usize,
    /// Number of running replicas that can be promoted.
    promotable: usize,
    /// Whether the master has failed.
    is_master_lost: bool,
}

/// What a failure does to a deployment.
#[derive(Clone, Copy)]
enum Effect {
    Harmless,
    /// The master lives, but could not be replaced.
    TooFewSentinels,
    /// The master lives, but clients cannot find it.
    NoSentinel,
    Failover,
    NoQuorum,
    NoMajority,
    NoCandidate,
}

impl Survivors {
    fn effect(&self, quorum: usize) -> Effect {
        if !self.is_master_lost {
            return match self.votes {
                0 => Effect::NoSentinel,
                votes if votes < self.needed => Effect::TooFewSentinels,
                _ => Effect::Harmless,
            };
        }
        if self.votes < quorum {
            Effect::NoQuorum
        } else if self.votes < self.needed {
            Effect::NoMajority
        } else if self.promotable == 0 {
            Effect::NoCandidate
        } else {
            Effect::Failover
        }
    }
}

impl Effect {
    fn class(self) -> Class {
        match self {
            Effect::Harmless | Effect::TooFewSentinels => Class::Survivable,
            Effect::Failover => Class::Degraded,
            Effect::NoSentinel | Effect::NoQuorum | Effect::NoMajority | Effect::NoCandidate => {
                Class::Fatal
            }
        }
    }
}

/// Returns whether the text looks like output from a SENTINEL command, or like a sentinel's INFO or
/// configuration file.
pub fn is_sentinel(text: &str) -> bool {
    is_about_sentinels(text)
}

impl Instances for Watch {
    fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.processes.iter().map(|process| &process.instance)
    }
}

impl Watch {
    #[cfg(test)]
    pub fn read(file: &str, text: &str) -> Result<Watch, Vec<Error>> {
        Watch::of(&Reading::of(file, text)?)
    }

    /// Interprets the output of the SENTINEL commands.
    ///
    /// # Errors
    /// Returns all errors, with their line numbers.
    pub fn of(reading: &Reading<'_>) -> Result<Watch, Vec<Error>> {
        let watch = read(reading)?;
        reject_twins(reading.name, watch.instances().map(|it| it.place.host.as_str()))?;
        Ok(watch)
    }

    /// Applies a host map. See `place` for its format and its errors.
    pub fn place(&mut self, name: &str, text: &str) -> Result<(), Vec<Error>> {
        let instances = self.processes.iter_mut().map(|process| &mut process.instance);
        self.notes.extend(place(name, text, instances.collect())?);
        Ok(())
    }

    /// Returns the entries of `notes` in JSON that are about unusual data and assumptions.
    pub fn json_notes(&self) -> Vec<String> {
        let guess = self.instances().find(|it| it.known_host().is_none()).map(|instance| {
            format!(
                "the place of the sentinel that was asked is unknown: it may run on {}. The worst \
                 case is taken until a line `{ASKED} HOST` in --hosts FILE names it",
                instance.maybe.join(" or ")
            )
        });
        guess.into_iter().chain(self.notes.iter().cloned()).collect()
    }

    pub fn is_master_down(&self) -> bool {
        self.processes_of(Part::Master).any(|process| process.instance.is_down)
    }

    /// Determines the effect of losing `units`. If the loss is fatal and involves a process whose
    /// host was guessed, the reason mentions the guess.
    pub fn judge_units(&self, units: &[Unit]) -> Judged {
        let mut judged =
            self.judge(&units.iter().flat_map(|unit| unit.nodes.iter().copied()).collect());
        if judged.class == Class::Fatal && self.is_guess(units) {
            judged.why += ", if the sentinel that was asked runs there";
        }
        judged
    }

    /// Returns whether the queried sentinel is only assumed to run on one of these units.
    pub fn is_guess(&self, units: &[Unit]) -> bool {
        let is_guessed = |&index: &usize| {
            units.iter().any(|unit| unit.is_guess_for(index, &self.processes[index].instance))
        };
        self.unplaced().iter().any(is_guessed)
    }

    /// Returns whether a process is a replica that is eligible for promotion.
    pub(super) fn is_promotable(&self, index: usize) -> bool {
        let process = &self.processes[index];
        process.part == Part::Replica
            && process.priority > 0
            && !process.stale
            && !process.instance.is_down
    }

    fn processes_of(&self, part: Part) -> impl Iterator<Item = &Process> {
        self.processes.iter().filter(move |process| process.part == part)
    }

    /// Determines the effect of losing these processes. Processes that are already down count as
    /// lost, too.
    ///
    /// redis: sentinel.c sentinelCheckObjectivelyDown, sentinelGetLeader,
    /// sentinelSelectSlave @7.0.15
    pub fn judge(&self, lost: &BTreeSet<usize>) -> Judged {
        let survivors = self.survivors(lost);
        let Survivors { all, votes, needed, promotable, .. } = survivors;
        let effect = survivors.effect(self.quorum);
        let why = match effect {
            Effect::Harmless => {
                format!("the master lives; {votes} sentinels, {promotable} replicas")
            }
            Effect::TooFewSentinels => format!(
                "the master lives, but {votes} of {all} sentinels cannot elect a leader \
                 ({needed})"
            ),
            Effect::NoSentinel => "no sentinel is left to name the master".to_string(),
            Effect::Failover => {
                format!("a failover: {votes} votes for {needed} needed, {promotable} replicas")
            }
            Effect::NoQuorum => format!(
                "not objectively down: {votes} sentinels left, the quorum is {}",
                self.quorum
            ),
            Effect::NoMajority => format!(
                "no leader: {votes} of {all} sentinels left, an election needs {needed} votes"
            ),
            Effect::NoCandidate => "no replica may be promoted".to_string(),
        };
        Judged { class: effect.class(), why, master: survivors.is_master_lost }
    }

    fn survivors(&self, lost: &BTreeSet<usize>) -> Survivors {
        let lives =
            |index: usize| !lost.contains(&index) && !self.processes[index].instance.is_down;
        let all = self.processes_of(Part::Sentinel).count();
        let living = || (0..self.processes.len()).filter(|&index| lives(index));
        Survivors {
            all,
            votes: living().filter(|&index| self.processes[index].part == Part::Sentinel).count(),
            needed: votes_needed(all, self.quorum),
            promotable: living().filter(|&index| self.is_promotable(index)).count(),
            is_master_lost: (0..self.processes.len())
                .any(|index| self.processes[index].part == Part::Master && !lives(index)),
        }
    }

    /// Explains in the reader's language what happens when these processes fail.
    pub fn reason(&self, lost: &BTreeSet<usize>) -> ClassReason {
        let survivors = self.survivors(lost);
        let Survivors { all, votes, needed, promotable, .. } = survivors;
        let sentinels = counted(all, "sentinel", "个哨兵");
        let quorum = self.quorum;
        match survivors.effect(quorum) {
            Effect::NoQuorum => ClassReason::same(tr!(
                "no quorum: leaves {votes} of {sentinels}, and the quorum is {quorum}",
                "达不到 quorum：{sentinels}只剩 {votes} 个，而 quorum 是 {quorum}"
            )),
            Effect::NoMajority => ClassReason::same(tr!(
                "no majority: leaves {votes} of {sentinels}, and an election needs {needed}",
                "达不到多数：{sentinels}只剩 {votes} 个，而选举需要 {needed} 票"
            )),
            Effect::NoCandidate => {
                ClassReason::same(tr!("no replica can be promoted", "没有可以提升的从节点"))
            }
            Effect::NoSentinel => ClassReason::same(NO_NEW_CLIENTS.to_string()),
            Effect::TooFewSentinels => ClassReason::same(tr!(
                "but too few sentinels are left for a failover",
                "但剩下的哨兵不足以完成故障转移"
            )),
            Effect::Harmless | Effect::Failover => ClassReason::specific(tr!(
                "leaves {votes} of {sentinels}, and {} to promote",
                "{sentinels}还剩 {votes} 个，有 {}可以提升",
                counted(promotable, "replica", "个从节点")
            )),
        }
    }
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    fn record(pairs: &[(&str, &str)]) -> String {
        pairs.iter().map(|(k, v)| format!("{k}\n{v}\n")).collect()
    }

    /// Returns sample Sentinel replies for a master with two replicas and three sentinels, in
    /// redis-cli's raw format.
    pub fn text() -> String {
        let mut out = record(&[
            ("name", "mymaster"),
            ("ip", "10.0.0.1"),
            ("port", "6379"),
            ("runid", "a"),
            ("flags", "master"),
            ("down-after-milliseconds", "2000"),
            ("failover-timeout", "10000"),
            ("num-other-sentinels", "2"),
            ("quorum", "2"),
        ]);
        for (ip, priority) in [("10.0.0.2", "100"), ("10.0.0.3", "0")] {
            let name = format!("{ip}:6379");
            out += &record(&[
                ("name", &name),
                ("ip", ip),
                ("port", "6379"),
                ("runid", "b"),
                ("flags", "slave"),
                ("master-host", "10.0.0.1"),
                ("slave-priority", priority),
            ]);
        }
        for ip in ["10.0.0.1", "10.0.0.2"] {
            let pairs = [
                ("name", "0f3e"),
                ("ip", ip),
                ("port", "26379"),
                ("runid", "c"),
                ("flags", "sentinel"),
            ];
            out += &record(&pairs);
        }
        out
    }

    #[test]
    fn reads_output_of_a_pipe_and_of_a_terminal() {
        let bare = text();
        assert!(is_sentinel(&bare));
        let watch = Watch::read("s", &bare).unwrap();
        assert_eq!((watch.name.as_str(), watch.quorum, watch.processes.len()), ("mymaster", 2, 6));
        let mut shown = String::from("127.0.0.1:26379> SENTINEL MASTERS\n");
        for (i, line) in bare.lines().enumerate() {
            let lead = if line == "name" { "1) " } else { "   " };
            shown += &format!("{lead}{:>2}) \"{line}\"\n", i + 1);
        }
        let mut read = Watch::read("s", &shown).unwrap();
        // Only the prompt has the address of the sentinel, and loopback says nothing of its host.
        let asked = read.processes[5].instance.alias.take().unwrap();
        assert_eq!(asked.to_string(), "127.0.0.1:26379");
        assert_eq!((read.processes, read.notes.len()), (watch.processes, 1));
        let read = Watch::read("s", &shown.replacen("127.0.0.1", "10.0.0.3", 1)).unwrap();
        assert_eq!(read.processes[5].instance.known_host(), Some("10.0.0.3"));
    }

    #[test]
    fn a_host_map_takes_the_name_that_its_error_gives_the_sentinel() {
        let text = format!("[fd00::3]:26379> SENTINEL MASTERS\n{}", text());
        let mut watch = Watch::read("s", &text).unwrap();
        let map = "10.0.0.1 a\n10.0.0.2 b\n10.0.0.3 c\n";
        let errors = watch.place("m", map).unwrap_err();
        assert!(Error::listed(errors).to_string().contains("m: fd00::3:26379 has no line"));
        watch.place("m", &format!("{map}fd00::3:26379 d\n")).unwrap();
        assert_eq!(watch.processes[5].instance.known_host(), Some("d"));
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn mutated_texts_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(text().as_bytes(), &changes);
            match Watch::read("s", &String::from_utf8_lossy(&text)) {
                Ok(watch) => prop_assert!(!watch.units().is_empty()),
                Err(wrong) => prop_assert!(!wrong.is_empty()),
            }
        }
    }

    #[test]
    fn reports_errors_with_their_lines() {
        let t = text();
        for (from, to, says) in [
            ("flags\nslave\n", "flags\nbogus\n", "flags `bogus`"),
            ("port\n26379\n", "port\nx\n", "is not an address"),
            ("10.0.0.3\n", "10.0.0.2\n", "is there twice"),
            ("quorum\n2\n", "quorum\n", "s:"),
            (
                "num-other-sentinels\n2",
                "num-other-sentinels\n3",
                "add the reply to `sentinel sentinels mymaster`",
            ),
            ("name\nmymaster\n", "nome\nmymaster\n", "s:1: `nome` begins no record"),
        ] {
            let e = Watch::read("s", &t.replace(from, to))
                .map_err(Error::listed)
                .unwrap_err()
                .to_string();
            assert!(e.contains(says), "{from}: {e}");
        }
        let e = Watch::read("s", &(t.clone() + &t.replace("mymaster", "other")))
            .map_err(Error::listed)
            .unwrap_err()
            .to_string();
        assert!(e.contains("`sentinel replicas mymaster`"), "{e}");
    }

    #[test]
    fn considers_quorum_majority_and_priority() {
        let w = Watch::read("s", &text()).unwrap();
        let class = |lost: &[usize]| w.judge(&lost.iter().copied().collect()).class;
        // 0 is the master, 1 and 2 are replicas (2 is never promoted), and 3 to 5 are sentinels.
        assert_eq!(class(&[0]), Class::Degraded);
        assert_eq!(class(&[0, 1]), Class::Fatal);
        assert_eq!(class(&[0, 3]), Class::Degraded);
        assert_eq!(class(&[0, 3, 4]), Class::Fatal);
        assert_eq!(class(&[3, 4]), Class::Survivable);
        assert_eq!(class(&[3, 4, 5]), Class::Fatal);
        let one = w.outage(&[0].into(), 1).expect("a failover");
        assert!((2000.0..8000.0).contains(&one), "{one}");
        assert_eq!(w.outage(&[0, 3, 4].into(), 1), None);
    }
}
