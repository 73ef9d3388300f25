//! Releases that share a cluster bus. The simulator assumes that they understand each other, which
//! some pairs are known not to do.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use engine::base::{Localized, Release, listed, localized, tr};
use engine::trace::{Fact, Names as _};
use engine::world::World;

type Releases = RangeInclusive<Release>;

/// Any release of one side fails beside any of the other.
struct KnownFailure {
    sides: [&'static [Releases]; 2],
    symptom: Localized,
}

const fn redis(first: [u32; 3], last: [u32; 3]) -> Releases {
    Release { valkey: false, number: first }..=Release { valkey: false, number: last }
}

const fn valkey(first: [u32; 3], last: [u32; 3]) -> Releases {
    Release { valkey: true, number: first }..=Release { valkey: true, number: last }
}

const ANY: u32 = u32::MAX;
const EARLY_7_2: Releases = redis([7, 2, 0], [7, 2, 6]);
const EARLY_7_4: Releases = redis([7, 4, 0], [7, 4, 1]);

/// `tests/verify/mixed_clusters.py` checks these with real servers. The first row that fits counts.
const KNOWN_FAILURES: [KnownFailure; 3] = [
    KnownFailure {
        sides: [&[redis([5, 0, 0], [6, 2, ANY])], &[EARLY_7_2, EARLY_7_4]],
        symptom: localized(
            "they mark each other as failed (redis#12685, fixed in 7.2.7 and 7.4.2)",
            "它们会互相标记为故障（redis#12685，7.2.7 和 7.4.2 已修复）",
        ),
    },
    KnownFailure {
        sides: [
            &[redis([6, 2, 0], [7, 0, ANY])],
            &[
                EARLY_7_2,
                EARLY_7_4,
                valkey([7, 2, 0], [7, 2, 8]),
                valkey([8, 0, 0], [8, 0, 2]),
                valkey([8, 1, 0], [8, 1, 0]),
            ],
        ],
        symptom: localized(
            "once a newer node replicates an older one, newer nodes can fail to restart \
             (redis#12761, fixed in later patch releases)",
            "新版本的节点复制旧版本的节点之后，新版本的节点可能无法重启\
             （redis#12761，之后的补丁版本已修复）",
        ),
    },
    KnownFailure {
        sides: [&[redis([8, 0, 0], [ANY; 3])], &[valkey([8, 0, 0], [ANY; 3])]],
        symptom: localized(
            "Valkey redirects clients to a wrong address, and does not start again",
            "Valkey 会把客户端重定向到错误的地址，而且无法再启动",
        ),
    },
];

/// The pairs of releases that are in one cluster at the same time, each with the lower one first.
#[derive(Default)]
pub struct MixedCluster(BTreeSet<(Release, Release)>);

impl MixedCluster {
    pub fn of(releases: impl IntoIterator<Item = Release>) -> MixedCluster {
        let releases = BTreeSet::from_iter(releases);
        let mut mixed = MixedCluster::default();
        for &release in &releases {
            mixed.add(release, &releases);
        }
        mixed
    }

    /// Finds the releases whose processes have run side by side. Empty outside a cluster.
    pub fn of_run(w: &World) -> MixedCluster {
        let mut mixed = MixedCluster::default();
        let mut running = BTreeMap::new();
        for event in &w.trace.events {
            match event.fact {
                Fact::Started { pid, .. } if w.is_cluster_node(event.host) => {
                    let release = w.names.release(event.host, pid);
                    running.insert(event.host, release);
                    mixed.add(release, running.values());
                }
                Fact::Killed | Fact::Crashed | Fact::Exited { .. } => {
                    running.remove(&event.host);
                }
                _ => {}
            }
        }
        mixed
    }

    fn add<'a>(&mut self, release: Release, others: impl IntoIterator<Item = &'a Release>) {
        for &other in others {
            if other.series() != release.series() {
                self.0.insert((release.min(other), release.max(other)));
            }
        }
    }

    /// Returns a sentence for each pair that fails on real servers.
    pub fn known_failures(&self) -> Vec<String> {
        let mut sentences = Vec::new();
        for &(a, b) in &self.0 {
            let Some(failure) = KNOWN_FAILURES.iter().find(|it| it.concerns(a, b)) else {
                continue;
            };
            let symptom = failure.symptom;
            sentences.push(tr!(
                "Do not mix {a} and {b} in a real cluster: {symptom}. This is not simulated.",
                "不要在真实集群中混用 {a} 和 {b}：{symptom}。这一点没有模拟。"
            ));
        }
        sentences
    }

    /// Says how to check a mix of which no failure is known.
    fn doubt(&self) -> Option<String> {
        if self.0.is_empty() || !self.known_failures().is_empty() {
            return None;
        }
        let releases = BTreeSet::from_iter(self.0.iter().flat_map(|&(a, b)| [a, b]));
        let names = listed(&Vec::from_iter(releases.into_iter().map(|it| it.to_string())));
        Some(tr!(
            "The simulator assumes that {names} can share a cluster. Real servers have the last \
             word: `slotscope run --server`.",
            "模拟器假定 {names} 可以组成一个集群。最终要以真实服务器为准：`slotscope run --server`。"
        ))
    }

    /// Returns the known failures, or else the doubt.
    pub fn warnings(&self) -> Vec<String> {
        self.known_failures().into_iter().chain(self.doubt()).collect()
    }
}

impl KnownFailure {
    fn concerns(&self, a: Release, b: Release) -> bool {
        let has = |side: usize, release| self.sides[side].iter().any(|it| it.contains(&release));
        has(0, a) && has(1, b)
    }
}
