//! Judges the caption by the account of the service, the ledger, and what the nodes reply. The
//! terminal and the page have the same caption.

use serde_json::{Value, json};

use super::{ask, finish, formed, items, open, see};
use crate::web::{Session, recording};
use engine::base::{Dur, Id, Rng, SimTime};
use engine::check::recovery::time_limit;
use engine::redis::bus::time::Mstime;
use engine::redis::sentinel::state::FailoverState;
use engine::rerun::readiness::ways_to_break_ties;
use engine::service::{Cause, Reason, Refusal, Service};
use engine::trace::HostId;
use engine::world::World;
use engine::world::probe::view::Opinion;
use testkit::sweep;

pub(super) const CLUSTER_SANDBOX: &str = "cluster/sandbox";
pub(super) const SENTINEL_SANDBOX: &str = "sentinel/sandbox";
/// What a caption says only while all slots are served.
const ALL_CLEAR: [&str; 4] =
    ["after an outage", "succeeded again", "still succeed", "imulated Redis"];
/// For this long, a loss has only just happened.
const JUST_NOW: u64 = Dur::secs(3).0;
/// The ranges of time between two looks. Most steps of a failover come just after the timeout.
const PAUSES_MS: [(u64, u64); 4] = [(1, 1000), (4900, 5400), (5000, 8000), (1, 12_000)];

/// What a learner can do. A and B stand for any nodes.
const ACTIONS: [&str; 20] = [
    "kill A",
    "kill A",
    "kill A B",
    "start A",
    "start A B",
    "restart A",
    "pause A",
    "resume A",
    "cut A",
    "cut A app",
    "cut A B",
    "cut A from B",
    "cut app",
    "heal",
    "slow A 500ms",
    "A> CLUSTER FAILOVER FORCE",
    "A> CLUSTER FAILOVER TAKEOVER",
    "A> FLUSHALL",
    "A> CONFIG SET maxmemory 1",
    "A> CONFIG SET min-replicas-to-write 2",
];

type NodeCheck = fn(&Truth, HostId) -> bool;

/// What a caption can say of a node, and how to check it.
const CLAIMS: [(&str, NodeCheck); 7] = [
    (" is down", |truth, node| !truth.world.hosts[node].is_up()),
    (" is frozen", |truth, node| truth.world.hosts[node].paused),
    (" is now the master", Truth::is_master),
    (" remains the master", Truth::is_master),
    (" asks the masters", Truth::asks_for_votes),
    (" asks the other sentinels", Truth::asks_for_votes),
    (" leads the failover", Truth::leads),
];

/// The words with which a caption reports the worst opinion of a node.
const VERDICTS: [(Opinion, &[&str]); 3] = [
    (Opinion::Fine, &["nobody suspects it yet"]),
    (Opinion::Suspected, &["(PFAIL)", "(SDOWN)"]),
    (Opinion::Failed, &["(FAIL)", "(ODOWN)"]),
];

#[derive(Debug, PartialEq, Eq)]
enum CaptionMistake {
    TooLong,
    OmitsCause,
    AllClearInOutage,
    OmitsTwoMasters,
    OmitsLoss,
    OmitsRisk,
    NotSoNow,
}

fn contains_any(text: &str, parts: &[&str]) -> bool {
    parts.iter().any(|part| text.contains(part))
}

/// The true state at one moment.
struct Truth {
    world: World,
    service: Service,
    /// The causes for which writes have just been lost.
    losses: Vec<&'static str>,
    has_risk: bool,
}

impl Truth {
    /// `frame` is the latest one of the session.
    fn of(session: &Session, frame: &Value) -> Truth {
        let moment = session.branch().moment();
        let world = moment.timeline.world().clone();
        let before = SimTime(world.now().0.saturating_sub(JUST_NOW));
        let mut losses = Vec::new();
        for lost in &moment.accounts.totals(moment.timeline).losses {
            if lost.at > before {
                // What follows a comma may depend on the situation.
                losses.extend(lost.cause.explanation().en.split(',').next());
            }
        }
        let has_risk =
            frame["stage"]["shards"].to_string().replace("data at risk", "").contains(" at risk");
        Truth { service: Service::of(&world), world, losses, has_risk }
    }

    /// Returns what is wrong with a caption, if anything is.
    fn mistake(&self, caption: &[String]) -> Option<CaptionMistake> {
        let text = caption.join(" ");
        if let Some(&cause) = self.service.causes.first() {
            if !self.names_cause(&text, cause) {
                return Some(CaptionMistake::OmitsCause);
            }
            if contains_any(&text, &ALL_CLEAR) {
                return Some(CaptionMistake::AllClearInOutage);
            }
        }
        // Beside the situation, there is one sentence for the worst harm.
        let has_loss = text.contains("Lost: ");
        let has_two_masters = text.contains("writes to the same keys");
        let has_worse_harm = has_loss
            || caption.get(1).is_some_and(|it| it.contains("same keys"))
            || text.contains("outdated value");
        if caption.len() > 2 || caption.iter().any(|it| it.contains(". ")) {
            Some(CaptionMistake::TooLong)
        } else if self.service.has_two_masters() && !has_two_masters && !has_loss {
            Some(CaptionMistake::OmitsTwoMasters)
        } else if !self.losses.is_empty() && !contains_any(&text, &self.losses) {
            Some(CaptionMistake::OmitsLoss)
        } else if self.has_risk && !text.contains("At risk") && !has_worse_harm {
            Some(CaptionMistake::OmitsRisk)
        } else if !caption.iter().all(|it| self.has_states_of(it) && self.has_verdicts_of(it)) {
            Some(CaptionMistake::NotSoNow)
        } else {
            None
        }
    }

    fn names_cause(&self, text: &str, cause: Cause) -> bool {
        let names = |host| text.contains(self.world.names.host_name(host));
        let has_shortened_list = text.contains(" more ");
        let blames_clients = cause.reason == Reason::CutOff
            && self.service.cut_pairs.iter().any(|(client, _)| names(*client));
        let is_promotion = cause.reason == Reason::Unannounced && text.contains(" leads the");
        let has_subject = names(cause.master) || has_shortened_list || blames_clients;
        is_promotion || has_subject && contains_any(text, &words_for(cause.reason))
    }

    /// Returns the node of which a sentence says this.
    fn subject_of(&self, sentence: &str, predicate: &str) -> Option<HostId> {
        let (before, _) = sentence.split_once(predicate)?;
        let (context, subject) = before.rsplit_once(' ').unwrap_or(("", before));
        // What sentinels would have to agree on is no claim.
        if context.ends_with("must agree that") { None } else { self.world.host(subject) }
    }

    /// Returns whether each of the [`CLAIMS`] in a sentence holds.
    fn has_states_of(&self, sentence: &str) -> bool {
        CLAIMS.iter().all(|(predicate, holds)| {
            self.subject_of(sentence, predicate).is_none_or(|node| holds(self, node))
        })
    }

    /// Returns whether each of the [`VERDICTS`] in a sentence holds. They are about the node that
    /// somebody suspects, or else about the one that the sentence begins with.
    fn has_verdicts_of(&self, sentence: &str) -> bool {
        let first_of = |text: &str| self.world.host(text.split(' ').next()?);
        let suspect = sentence.split_once(" suspects ").and_then(|(_, rest)| first_of(rest));
        let Some(judged) = suspect.or(first_of(sentence)) else { return true };
        let doubter = self.subject_of(sentence, " suspects ");
        let own_suspicion = doubter.and_then(|node| self.suspects(node, suspect?));
        VERDICTS.iter().all(|&(verdict, words)| match own_suspicion {
            Some(holds) if verdict == Opinion::Suspected => holds,
            _ if !contains_any(sentence, words) => true,
            _ => self.verdict_on(judged).is_none_or(|actual| actual == verdict),
        })
    }

    /// Reads the table of a cluster node, because a frozen one cannot be asked.
    fn suspects(&self, node: HostId, other: HostId) -> Option<bool> {
        let bus = self.world.bus(node)?;
        Some(bus.row(bus.find(self.world.node_id(other)?)?).timed_out())
    }

    fn is_master(&self, node: HostId) -> bool {
        self.world.server(node).is_some_and(|server| server.is_master())
    }

    /// Asks all nodes for the flags of one. `None` if a running node is too busy to reply.
    fn verdict_on(&self, node: HostId) -> Option<Opinion> {
        let mut w = self.world.clone();
        let address = w.plan.nodes[node.index()].addr();
        let id = w.node_id(node).map(|id| w.names.node_name(id).to_string());
        let mut flags = String::new();
        for host in self.world.node_hosts().filter(|&host| self.world.hosts[host].is_active()) {
            if w.sentinel(host).is_some() {
                let reply = w.ask(host, &["sentinel", "masters"])?.to_raw();
                let reply = String::from_utf8_lossy(&reply);
                let words = Vec::from_iter(reply.split_whitespace()).join(" ");
                let place = format!("ip {} port {} ", address.ip, address.port);
                let record = words.split_once(&place).map_or("", |(_, rest)| rest);
                flags.extend(record.split(' ').skip_while(|word| *word != "flags").nth(1));
            } else if let Some(id) = &id {
                let reply = w.ask(host, &["cluster", "nodes"])?.to_raw();
                let reply = String::from_utf8_lossy(&reply);
                let line = reply.lines().find(|line| line.starts_with(id));
                flags.extend(line.and_then(|line| line.split(' ').nth(2)));
            }
            flags.push(',');
        }
        let has = |names: [&str; 2]| flags.split(',').any(|flag| names.contains(&flag));
        Some(if has(["fail", "o_down"]) {
            Opinion::Failed
        } else if has(["fail?", "s_down"]) {
            Opinion::Suspected
        } else {
            Opinion::Fine
        })
    }

    fn steps_of_sentinel(&self, node: HostId) -> Vec<FailoverState> {
        let Some(sentinel) = self.world.sentinel(node) else { return Vec::new() };
        sentinel.group_order.iter().map(|&group| sentinel.groups[group].state).collect()
    }

    fn asks_for_votes(&self, node: HostId) -> bool {
        let w = &self.world;
        let Some(bus) = w.bus(node) else {
            return self.steps_of_sentinel(node).contains(&FailoverState::WaitStart);
        };
        let now = Mstime::from(w.hosts[node].clock.read(w.now()));
        // An election lasts twice the timeout, and a cron run passes before a replica notices.
        let limit = (2 * w.plan.nodes[node.index()].conf.cluster_node_timeout).max(2000) + 200;
        let is_running = bus.election.sent && now.since(bus.election.time) <= limit;
        w.hosts[node].is_active() && !bus.me().is_master() && is_running
    }

    fn leads(&self, node: HostId) -> bool {
        let is_elected = |state: &FailoverState| {
            !matches!(state, FailoverState::None | FailoverState::WaitStart)
        };
        self.steps_of_sentinel(node).iter().any(is_elected)
    }
}

/// Returns the words of which a caption needs one to name a reason.
fn words_for(reason: Reason) -> Vec<&'static str> {
    match reason {
        Reason::Down => vec![" is down", " are down", " is starting"],
        Reason::Frozen => vec!["frozen"],
        Reason::Busy => vec!["blocked"],
        Reason::CutOff => vec!["cut off"],
        Reason::Resigned => vec!["no longer"],
        Reason::Paused => vec!["holding writes back"],
        Reason::BrokenMigration => vec!["new keys"],
        Reason::Refuses(Refusal::Other) => vec!["error"],
        Reason::Refuses(refusal) => Vec::from_iter(refusal.code()),
        Reason::Unannounced => vec!["no sentinel in reach"],
    }
}

/// Returns the sentences that come from the state, without narration and hints.
pub(super) fn caption(frame: &Value) -> Vec<String> {
    let text = |span: &Value| span["text"].as_str().expect("a text").to_string();
    items(&frame["guide"]).iter().filter(|span| span["ink"] != "voice").map(text).collect()
}

struct Look {
    /// What the learner has done, and the time.
    story: String,
    caption: Vec<String>,
    truth: Truth,
}

impl Look {
    fn at(session: &mut Session, t: u64, story: &str) -> Look {
        let frame = see(session, t);
        let truth = Truth::of(session, &frame);
        Look { story: format!("{story}at {}", Dur(t)), caption: caption(&frame), truth }
    }

    fn mistake(&self) -> Option<String> {
        let mistake = self.truth.mistake(&self.caption)?;
        let truth =
            format!("causes {:?}, losses {:?}", self.truth.service.causes, self.truth.losses);
        Some(format!("{}: {mistake:?} ({truth})\n    {}", self.story, self.caption.join(" ")))
    }
}

/// Takes a few random actions in a sandbox, and looks twice after each.
fn play(seed: u64) -> (Session, Vec<Look>) {
    let mut rng = Rng::named(seed, "captions");
    let sandbox = if seed.is_multiple_of(2) { CLUSTER_SANDBOX } else { SENTINEL_SANDBOX };
    let mut session = formed(sandbox);
    let nodes = Vec::from_iter(session.plan.nodes.iter().map(|node| node.name.clone()));
    let mut story = format!("{sandbox}, ");
    let mut looks = Vec::new();
    let mut t = Dur::secs(1).0;
    for _ in 0..=rng.below(4) {
        let mut words = Vec::new();
        for word in ACTIONS[rng.below(ACTIONS.len() as u32) as usize].split(' ') {
            let node = &nodes[rng.below(nodes.len() as u32) as usize];
            words.push(match word {
                "A" | "B" => node.clone(),
                "A>" => format!("{node}>"),
                _ => word.to_string(),
            });
        }
        let line = words.join(" ");
        // The console refuses what would do nothing, such as starting a node that runs.
        let Ok(reply) = session.ask(&json!({"do": "line", "t": t, "line": line})) else { continue };
        story += &format!("`{line}` at {}, ", Dur(t));
        t = t.max(reply["done"].as_u64().unwrap_or(0));
        for _ in 0..2 {
            let (least, most) = PAUSES_MS[rng.below(PAUSES_MS.len() as u32) as usize];
            t += Dur::ms(least + rng.below64(most - least)).0;
            looks.push(Look::at(&mut session, t, &story));
        }
    }
    (session, looks)
}

#[track_caller]
fn assert_no_mistakes(mistakes: &[String]) {
    assert!(mistakes.is_empty(), "{} captions are wrong:\n{}", mistakes.len(), mistakes.join("\n"));
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_caption_follows_random_actions() {
    let mut mistakes = Vec::new();
    for seed in 0..sweep::choose(10, 500) {
        mistakes.extend(play(seed).1.iter().find_map(Look::mistake));
    }
    assert_no_mistakes(&mistakes);
}

/// The learner repeats a drill with the clients at work, and may be luckier where replicas tie.
#[test]
#[ignore = "slow: .ci/run long"]
fn the_mark_of_a_master_foretells_what_killing_it_does() {
    let mut mistakes = Vec::new();
    let mut seen = Vec::new();
    for seed in 0..sweep::choose(8, 300) {
        let (mut session, looks) = play(seed);
        let Some(Look { story, truth, .. }) = looks.last() else { continue };
        let t = truth.world.since_formed(truth.world.now()) as u64;
        let frame = see(&mut session, t);
        let nodes = items(&frame["stage"]["shards"]).iter().flat_map(items);
        let marked =
            nodes.filter_map(|it| Some((it["name"].as_str()?, it["mark"]["ink"].as_str()?)));
        let Some((master, ink)) = marked.min_by_key(|(_, ink)| *ink) else { continue };
        ask(&mut session, json!({"do": "line", "t": t, "line": format!("kill {master}")}));
        let end = session.branch().absolute(t as i64) + time_limit(&session.plan);
        let is_served = Service::of(session.branch_mut().seek(end).world()).is_up();
        let ties = ways_to_break_ties(&truth.world, truth.world.host(master).as_slice());
        if is_served == (ink == "bad") && !(is_served && ties.len() > 1) {
            mistakes.push(format!("seed {seed}, {story}: the mark of {master} was {ink}"));
        }
        seen.push(is_served);
    }
    assert_no_mistakes(&mistakes);
    assert!(seen.contains(&true) && seen.contains(&false), "{seen:?}");
}

#[test]
fn a_replica_that_a_sentinel_promotes_is_not_called_a_stray_master() {
    let mut session = formed(SENTINEL_SANDBOX);
    let line = "s1> SENTINEL FAILOVER mymaster";
    ask(&mut session, json!({"do": "line", "t": Dur::secs(2).0, "line": line}));
    let mut captions = String::new();
    for ms in (2100..3000).step_by(100) {
        captions += &Look::at(&mut session, Dur::ms(ms).0, "").caption.join(" ");
    }
    assert!(captions.contains("s1 leads the failover of n1"), "{captions}");
    assert!(!captions.contains("n3 acts as a master"), "{captions}");
}

#[test]
fn the_judge_notices_the_caption_of_another_moment() {
    let mut looks = Vec::new();
    for line in ["cut n1 s1 app", "kill n1", "n1> FLUSHALL"] {
        let mut session = formed(SENTINEL_SANDBOX);
        ask(&mut session, json!({"do": "line", "t": 1_000_000, "line": line}));
        looks.extend([3, 12].map(|seconds| Look::at(&mut session, Dur::secs(seconds).0, "")));
    }
    let mut noticed = Vec::new();
    for look in &looks {
        noticed.extend(looks.iter().filter_map(|other| look.truth.mistake(&other.caption)));
    }
    for mistake in [
        CaptionMistake::OmitsCause,
        CaptionMistake::OmitsLoss,
        CaptionMistake::OmitsRisk,
        CaptionMistake::OmitsTwoMasters,
        CaptionMistake::NotSoNow,
    ] {
        assert!(noticed.contains(&mistake), "{mistake:?} is not among {noticed:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_caption_follows_the_built_in_scenarios() {
    let mut all = scenario::built_in_scenarios();
    all.retain(|(_, it)| it.plan.nodes.len() <= 20 && !it.plan.steps.is_empty());
    let mut mistakes = Vec::new();
    for (path, scenario) in sweep::every(40, all) {
        let name = library::inside(&path);
        let mut rng = Rng::named(0, name);
        let mut session = formed(name);
        let end = scenario.script.end.min(Dur::secs(120));
        let mut times = Vec::from_iter((0..8).map(|_| rng.below64(end.0 + 1)));
        times.sort_unstable();
        let story = format!("{name} ");
        mistakes
            .extend(times.into_iter().find_map(|t| Look::at(&mut session, t, &story).mistake()));
    }
    assert_no_mistakes(&mistakes);
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_caption_of_a_recording_follows_the_run() {
    let name = library::find("failover").expect("a scenario");
    let mut session = open(library::inside(&name));
    finish(&mut session);
    let frames = recording::frames(&mut session, usize::MAX).expect("no limit");
    let frames: Value = serde_json::from_str(&frames).expect("JSON");
    let mut mistakes = Vec::new();
    for frame in items(&frames) {
        let t = frame["t"].as_u64().expect("a time");
        let look = Look { caption: caption(frame), ..Look::at(&mut session, t, "") };
        mistakes.extend(look.mistake());
        let is_alive = frame["guide"].to_string().contains("still think that n1 is alive");
        let n1 = look.truth.world.host("n1").expect("a node");
        assert!(!is_alive || look.truth.verdict_on(n1) == Some(Opinion::Fine), "{}", look.story);
    }
    assert_no_mistakes(&mistakes);
}
