//! What free play offers: `challenges` to reach and, after damage, a `review` of what would have
//! helped.
//!
//! Both are a [`Menu`], and everything that the user can do in one is a console line. A front end
//! passes those lines to its [`Coach`], lets it watch the run, and gives it time to work. During a
//! replay, the front end puts the user's own run aside and keeps the coach.

mod challenges;
mod menu;
mod review;

pub(crate) use menu::Menu;
pub(crate) use review::ChangedRun;

use self::challenges::{Challenges, Evidence};
use self::review::Review;
use super::accounts::Accounts;
use super::stage::{Span, StageFrame};
use engine::base::{Bilingual, Dur, Error, SimTime, error};
use engine::world::time_travel::Timeline;
use scenario::Source;

/// The console's commands.
pub(crate) const CHALLENGES: &str = "challenges";
pub(crate) const REVIEW: &str = "review";
/// The argument of [`REVIEW`] that ends a replay.
const BACK: &str = "back";

/// The run is judged at most once in this time, unless something else has changed.
const WATCH_PERIOD: Dur = Dur::ms(250);

/// Returns the line that ends a replay.
pub(crate) fn line_to_own_run() -> String {
    format!("{REVIEW} {BACK}")
}

/// The run on the screen.
#[derive(Clone, Copy)]
pub(crate) struct WatchedRun<'a> {
    pub timeline: &'a Timeline,
    pub accounts: &'a Accounts,
}

/// What a front end has to do after a line.
pub(crate) enum CoachReply {
    ShowMenu,
    Replay(Box<ChangedRun>),
    ReturnToOwnRun,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Topic {
    Challenges,
    Review,
}

/// Tells apart the states of a run that may be judged differently.
#[derive(PartialEq, Eq)]
struct WatchedState {
    period: u64,
    last_action: Option<SimTime>,
    lost_writes: u64,
    takeovers: usize,
}

/// The default offers nothing, as in a lesson.
#[derive(Default)]
pub(crate) struct Coach {
    is_free_play: bool,
    challenges: Challenges,
    review: Option<Review>,
    open: Option<Topic>,
    watched: Option<WatchedState>,
    has_seen_damage: bool,
    has_lost_zone: bool,
}

impl Coach {
    pub fn new(source: &Source) -> Coach {
        Coach { is_free_play: true, challenges: Challenges::of(source), ..Coach::default() }
    }

    pub fn understands(line: &str) -> bool {
        matches!(line.split_whitespace().next(), Some(CHALLENGES | REVIEW))
    }

    /// Carries out a console line that it [understands](Coach::understands). `source` is the
    /// scenario of the run.
    pub fn run_line(
        &mut self,
        line: &str,
        run: WatchedRun<'_>,
        source: Option<&Source>,
    ) -> Result<CoachReply, Error> {
        let topic = match line.split_whitespace().collect::<Vec<_>>()[..] {
            [CHALLENGES] => {
                self.challenges.check_offered()?;
                Topic::Challenges
            }
            [CHALLENGES, number] => {
                self.challenges.show_solution(number)?;
                Topic::Challenges
            }
            [REVIEW] => {
                self.current_review(run, source)?;
                Topic::Review
            }
            [REVIEW, BACK] => return self.end_replay(),
            [REVIEW, number] => {
                let changed = self.current_review(run, source)?.begin_replay(number)?;
                self.open = None;
                return Ok(CoachReply::Replay(Box::new(changed)));
            }
            _ => {
                return Err(error!(
                    "Usage: challenges [NUMBER], or review [NUMBER|back]",
                    "用法：challenges [编号]，或 review [编号|back]"
                ));
            }
        };
        self.open = Some(topic);
        Ok(CoachReply::ShowMenu)
    }

    /// Returns the review of the user's own run. It begins again if that run has changed.
    fn current_review(
        &mut self,
        run: WatchedRun<'_>,
        source: Option<&Source>,
    ) -> Result<&mut Review, Error> {
        if let Some(review) = self.review.take_if(|review| review.is_replaying()) {
            return Ok(self.review.insert(review));
        }
        let source = if self.is_free_play { source } else { None };
        let Some(source) = source else {
            return Err(error!(
                "Only free play can be reviewed. Open a sandbox or another scenario.",
                "只有自由试验才能复盘。请打开沙盒或其他场景。"
            ));
        };
        let new = Review::new(source, run)?;
        self.review.take_if(|known| !known.has_same_question(&new));
        Ok(self.review.get_or_insert(new))
    }

    fn end_replay(&mut self) -> Result<CoachReply, Error> {
        let Some(review) = self.review.as_mut().filter(|review| review.is_replaying()) else {
            return Err(error!("This is your own run already.", "这已经是你自己的运行了。"));
        };
        review.end_replay();
        self.open = None;
        Ok(CoachReply::ReturnToOwnRun)
    }

    /// The user looks at their own run, and may [return](Coach::resume_replay) to the changed one.
    pub fn leave_replay(&mut self) {
        if let Some(review) = &mut self.review {
            review.end_replay();
        }
    }

    pub fn resume_replay(&mut self) {
        if let Some(review) = &mut self.review {
            review.resume_replay();
        }
    }

    /// Judges the present moment. Returns the announcement if a challenge has just been reached.
    /// It stays reached, whatever becomes of the run.
    pub fn watch(&mut self, run: WatchedRun<'_>) -> Option<Bilingual> {
        let world = run.timeline.world();
        if !self.is_free_play || self.is_replaying() || !review::is_small(&world.plan) {
            return None;
        }
        let now = world.now();
        let totals = run.accounts.totals(run.timeline);
        let state = WatchedState {
            period: now.0 / WATCH_PERIOD.0,
            last_action: run.timeline.actions().last().map(|(at, _)| *at),
            lost_writes: totals.lost(),
            takeovers: totals.takeovers.len(),
        };
        if self.watched.as_ref() == Some(&state) {
            return None;
        }
        self.watched = Some(state);
        let evidence = Evidence::of(run);
        self.has_seen_damage = evidence.has_damage();
        self.has_lost_zone = evidence.zone_losses().next().is_some();
        self.challenges.judge(&evidence)
    }

    /// Returns whether there is damage to review, as of the last [`Coach::watch`].
    pub fn offers_review(&self) -> bool {
        self.has_seen_damage
    }

    /// Returns how many challenges are reached, and how many there are. `None` if there are none,
    /// and during a replay, where they do not count.
    pub fn score(&self) -> Option<(usize, usize)> {
        let (reached, all) = self.challenges.score();
        (all > 0 && !self.is_replaying()).then_some((reached, all))
    }

    /// A sandbox has zones only for a challenge. Their names take the place of the ports, so they
    /// appear only once the user turns to that challenge, or takes a whole zone down.
    pub fn hide_unneeded_zones(&self, stage: &mut StageFrame) {
        if self.challenges.hides_zones() && !self.has_lost_zone {
            for node in stage.shards.iter_mut().flatten() {
                node.zone.clear();
            }
        }
    }

    pub fn is_replaying(&self) -> bool {
        self.review.as_ref().is_some_and(Review::is_replaying)
    }

    /// During a replay, says what was changed and how the harm compares.
    pub fn replay_caption(&self) -> Option<Span> {
        self.review.as_ref()?.replay_caption()
    }

    pub fn has_menu(&self) -> bool {
        self.open.is_some()
    }

    pub fn menu(&self) -> Option<Menu> {
        match self.open? {
            Topic::Challenges => Some(self.challenges.menu()),
            Topic::Review => self.review.as_ref().map(Review::menu),
        }
    }

    /// Highlights a row of the menu, or the last one if there are fewer.
    pub fn choose(&mut self, row: usize) {
        match (self.open, &mut self.review) {
            (Some(Topic::Challenges), _) => self.challenges.choose(row),
            (Some(Topic::Review), Some(review)) => review.choose(row),
            _ => {}
        }
    }

    pub fn close_menu(&mut self) {
        self.open = None;
    }

    /// Closes a review, because the user has changed the run or left its branch.
    pub fn close_review(&mut self) {
        self.open.take_if(|topic| *topic == Topic::Review);
    }

    /// Returns whether the menu waits for reruns. They rest while it is closed.
    pub fn is_working(&self) -> bool {
        self.open == Some(Topic::Review) && self.review.as_ref().is_some_and(Review::is_working)
    }

    /// Spends about this many events on reruns.
    pub fn work(&mut self, events: u64) {
        if let Some(review) = &mut self.review {
            review.work(events);
        }
    }
}

/// Returns the index of the row that the user has named by its number.
fn row_index(number: &str, rows: usize) -> Result<usize, Error> {
    match number.parse::<usize>() {
        Ok(number) if (1..=rows).contains(&number) => Ok(number - 1),
        _ => Err(error!(
            "The list has no row `{number}`. Its numbers go up to {rows}.",
            "列表里没有第 `{number}` 项，编号最大是 {rows}。"
        )),
    }
}
