//! The goals that the sandboxes offer. `table` lists them, and `evidence` decides from the run
//! whether one is reached.

mod evidence;
mod table;

pub(super) use evidence::Evidence;

use std::collections::BTreeSet;

use super::menu::{Menu, MenuPick, MenuRow};
use super::{CHALLENGES, row_index};
use crate::player::{ink::Ink, stage::Span};
use engine::base::{Bilingual, Error, Localized, error, text, tr};
use scenario::Source;

/// A console line, and the seconds to wait after it.
type TypedStep = (&'static str, u64);

struct Challenge {
    title: Localized,
    hint: Localized,
    is_reached: fn(&Evidence<'_>) -> bool,
    /// Steps that reach the challenge, from an untouched sandbox.
    solution: &'static [TypedStep],
    /// Similar steps that do not reach it.
    near_miss: &'static [TypedStep],
    needs_zones: bool,
}

/// The challenges of one scenario, and how far the user has got with them.
#[derive(Default)]
pub(super) struct Challenges {
    all: &'static [Challenge],
    /// The indices of the challenges that have been reached.
    reached: BTreeSet<usize>,
    chosen: usize,
    shows_solution: bool,
}

impl Challenges {
    pub fn of(source: &Source) -> Challenges {
        let all = match library::inside(&source.shown) {
            "cluster/sandbox" => table::CLUSTER,
            "sentinel/sandbox" => table::SENTINEL,
            _ => &[],
        };
        Challenges { all, ..Challenges::default() }
    }

    /// Returns how many challenges are reached, and how many there are.
    pub fn score(&self) -> (usize, usize) {
        (self.reached.len(), self.all.len())
    }

    pub fn hides_zones(&self) -> bool {
        self.all.get(self.chosen).is_some_and(|challenge| !challenge.needs_zones)
    }

    /// Returns the announcement of the challenges that are reached for the first time.
    pub fn judge(&mut self, evidence: &Evidence<'_>) -> Option<Bilingual> {
        let mut titles = Vec::new();
        for (index, challenge) in self.all.iter().enumerate() {
            if !self.reached.contains(&index) && (challenge.is_reached)(evidence) {
                self.reached.insert(index);
                titles.push(challenge.title);
            }
        }
        self.announcement(&titles)
    }

    fn announcement(&self, titles: &[Localized]) -> Option<Bilingual> {
        let (reached, all) = self.score();
        Some(match *titles {
            [] => return None,
            [title] => text!(
                "✓ Challenge done ({reached} of {all}): {title}",
                "✓ 完成挑战（{reached}/{all}）：{title}"
            ),
            [title, ref others @ ..] => {
                let more = others.len();
                text!(
                    "✓ Challenges done ({reached} of {all}): {title}, and {more} more",
                    "✓ 完成挑战（{reached}/{all}）：{title}，另有 {more} 项"
                )
            }
        })
    }

    pub fn choose(&mut self, row: usize) {
        self.chosen = row.min(self.all.len().saturating_sub(1));
        self.shows_solution = false;
    }

    pub fn check_offered(&self) -> Result<(), Error> {
        if self.all.is_empty() {
            return Err(error!(
                "Only the two sandboxes have challenges: cluster/sandbox and sentinel/sandbox.",
                "只有两个沙盒有挑战：cluster/sandbox 和 sentinel/sandbox。"
            ));
        }
        Ok(())
    }

    pub fn show_solution(&mut self, number: &str) -> Result<(), Error> {
        self.check_offered()?;
        self.chosen = row_index(number, self.all.len())?;
        self.shows_solution = true;
        Ok(())
    }

    pub fn menu(&self) -> Menu {
        let (reached, all) = self.score();
        let title = tr!("Challenges: {reached} of {all} done", "挑战：已完成 {reached}/{all}");
        let mut menu = Menu { title, chosen: self.chosen, has_goals: true, ..Menu::default() };
        for (index, challenge) in self.all.iter().enumerate() {
            let is_ticked = self.reached.contains(&index);
            let text = challenge.title.to_string();
            menu.rows.push(MenuRow { text, summary: String::new(), is_ticked });
        }
        let challenge = &self.all[self.chosen];
        if self.shows_solution {
            menu.details = challenge.solution_paragraphs();
        } else {
            menu.details = vec![Span::new(challenge.hint.to_string(), Ink::Text)];
            let line = format!("{CHALLENGES} {}", self.chosen + 1);
            menu.pick = Some(MenuPick { label: tr!("Show a solution", "看看答案"), line });
        }
        menu
    }
}

impl Challenge {
    fn solution_paragraphs(&self) -> Vec<Span> {
        let heading = tr!("One way, in an untouched sandbox:", "一种做法（从未改动的沙盒开始）：");
        let mut paragraphs = vec![Span::new(heading, Ink::Text)];
        for &(line, seconds) in self.solution {
            let text = match seconds {
                0 => format!("`{line}`"),
                _ => tr!("`{line}`, and wait {seconds} s", "`{line}`，等 {seconds} s"),
            };
            paragraphs.push(Span::new(text, Ink::Strong));
        }
        let lines = Vec::from_iter(self.near_miss.iter().map(|(line, _)| format!("`{line}`")));
        let lines = lines.join(&tr!(", then ", "，然后 "));
        paragraphs.push(Span::new(tr!("Not enough: {lines}.", "这样不行：{lines}。"), Ink::Faint));
        paragraphs
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::player::accounts::Accounts;
    use crate::player::coach::{Coach, WatchedRun};
    use engine::base::Dur;
    use engine::trace::Level;
    use engine::world::time_travel::Timeline;
    use scenario::{Request, Scenario};

    const SANDBOXES: [(&str, &[Challenge]); 2] =
        [("cluster/sandbox", table::CLUSTER), ("sentinel/sandbox", table::SENTINEL)];

    /// Types the steps after a second, and returns which challenges the coach ticks off.
    fn reached_by(sandbox: &str, steps: &[TypedStep]) -> BTreeSet<usize> {
        let scenario = Scenario::load(Path::new(sandbox)).expect("built in");
        let source = scenario.source.clone();
        let mut coach = Coach::new(&source);
        let mut timeline = Timeline::new(scenario.plan.clone(), scenario.seed, Level::Notice);
        assert!(timeline.run_until_formed());
        for &(line, seconds) in [("", 1)].iter().chain(steps) {
            if !line.is_empty() {
                let Ok(Request::Do(actions)) = scenario::parse_line(line, &scenario.plan, 0) else {
                    panic!("the console refuses {line}");
                };
                for action in actions {
                    timeline.act(action);
                }
                timeline.seek(timeline.now() + Dur::ms(10));
            }
            for _ in 0..seconds * 2 {
                timeline.seek(timeline.now() + Dur::ms(500));
                let accounts = Accounts::default();
                coach.watch(WatchedRun { timeline: &timeline, accounts: &accounts });
            }
        }
        coach.challenges.reached
    }

    /// Returns the titles of the challenges for which these steps do not have the expected result.
    fn surprises(steps: fn(&Challenge) -> &[TypedStep], is_expected: bool) -> Vec<&'static str> {
        let mut titles = Vec::new();
        for (sandbox, all) in SANDBOXES {
            for (index, challenge) in all.iter().enumerate() {
                if reached_by(sandbox, steps(challenge)).contains(&index) != is_expected {
                    titles.push(challenge.title.en);
                }
            }
        }
        titles
    }

    #[test]
    fn each_solution_reaches_its_challenge() {
        assert_eq!(surprises(|challenge| challenge.solution, true), [""; 0]);
    }

    #[test]
    fn each_near_miss_fails() {
        assert_eq!(surprises(|challenge| challenge.near_miss, false), [""; 0]);
    }

    /// Part of a challenge's title, and steps that leave some of its traces without doing it.
    const LOOKALIKES: &[(&str, &[TypedStep])] = &[
        ("dead master replaced", &[("n4> CLUSTER FAILOVER", 2), ("kill n1", 8)]),
        ("dead master replaced", &[("cut n1", 10)]),
        ("with no outage", &[("pause n1", 10)]),
        ("only two nodes", &[("kill n1 n2 n6", 1), ("start n6", 17)]),
        (
            "only two nodes",
            &[("n4> CONFIG SET cluster-replica-no-failover yes", 0), ("kill n1", 16)],
        ),
        ("without killing", &[("n1> FLUSHALL", 2)]),
        ("without killing", &[("n6> SHUTDOWN NOSAVE", 16), ("cut n1 app", 12)]),
        ("two masters", &[("pause n1", 10), ("resume n1", 3)]),
        ("loss of a zone", &[("n5> CLUSTER REPLICATE n1", 8), ("power-loss n1", 12)]),
        (
            "loss of a zone",
            &[
                ("n5> CLUSTER REPLICATE n1", 8),
                ("kill n1 n4", 1),
                ("n5> CLUSTER FAILOVER FORCE", 12),
            ],
        ),
        ("do nothing", &[("kill n1 n2 n3", 16), ("kill s1 s2", 8)]),
        ("do nothing", &[("kill n1 s1 s2 s3", 16)]),
        (
            "but not replaced",
            &[
                ("kill s1", 0),
                ("s2> SENTINEL SET mymaster QUORUM 3", 0),
                ("s3> SENTINEL SET mymaster QUORUM 3", 0),
                ("kill n1", 16),
                ("s2> SENTINEL SET mymaster QUORUM 2", 8),
            ],
        ),
        ("restarting one node", &[("restart n1 n2 n3", 3)]),
        ("restarting one node", &[("n1> SAVE", 1), ("restart n1", 3)]),
        ("Keep app writing", &[("cut n1", 7), ("heal", 15)]),
        ("Keep app writing", &[("cut n1", 10), ("heal", 15)]),
        ("Keep app writing", &[("s1> SENTINEL FAILOVER mymaster", 15)]),
        ("Keep app writing", &[("cut n1 from s1 s2 s3", 15)]),
        (
            "refuse app's writes",
            &[("n1> CONFIG SET min-replicas-to-write 1", 0), ("cut n1", 13), ("heal", 10)],
        ),
        (
            "refuse app's writes",
            &[
                ("cut n1", 10),
                ("heal", 20),
                ("n2> CONFIG SET replica-priority 0", 0),
                ("n3> CONFIG SET replica-priority 0", 11),
                ("s1> SENTINEL FAILOVER mymaster", 5),
                ("n1> CONFIG SET min-replicas-to-write 5", 2),
            ],
        ),
    ];

    #[test]
    fn a_challenge_is_earned_only_by_its_deed() {
        let mut earned = Vec::new();
        for &(title, steps) in testkit::sweep::every(5, LOOKALIKES) {
            for (sandbox, all) in SANDBOXES {
                let index = all.iter().position(|challenge| challenge.title.en.contains(title));
                if index.is_some_and(|index| reached_by(sandbox, steps).contains(&index)) {
                    earned.push((title, steps));
                }
            }
        }
        assert!(earned.is_empty(), "{earned:?}");
    }

    #[test]
    fn no_challenge_is_reached_by_waiting() {
        for (sandbox, _) in SANDBOXES {
            assert_eq!(reached_by(sandbox, &[("", 60)]), BTreeSet::new(), "{sandbox}");
        }
    }
}
