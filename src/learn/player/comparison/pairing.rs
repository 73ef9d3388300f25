//! Which two runs a player compares, and the way from one of them to the other.
//!
//! Two branches share a player, whereas each run of a sweep or of a review has its own. A place is
//! 0 for the upper run of a comparison, and 1 for the lower one.

use super::{Comparison, Subject};
use crate::player::{branch::Branch, branches::Branches, coach::Coach, outline::Outline};

pub(crate) struct Pairing<P> {
    /// The other run of a sweep, and then that of a review. The last one is compared.
    others: Vec<OtherRun<P>>,
    /// The comparison on the screen, if any.
    pub comparison: Option<Comparison>,
    /// The branches that it compares, unless it has the other run.
    pub branches: Option<[usize; 2]>,
}

struct OtherRun<P> {
    player: Box<P>,
    subject: Subject,
    place: usize,
}

impl<P> Default for Pairing<P> {
    fn default() -> Pairing<P> {
        Pairing { others: Vec::new(), comparison: None, branches: None }
    }
}

impl<P> Pairing<P> {
    /// Returns in what the other run differs, if there is one.
    pub fn subject(&self) -> Option<&Subject> {
        self.others.last().map(|other| &other.subject)
    }

    pub fn has_review(&self) -> bool {
        matches!(self.subject(), Some(Subject::Review(_)))
    }

    /// Returns the place of the run on the screen, if there is another run.
    pub fn place(&self) -> Option<usize> {
        self.others.last().map(|other| 1 - other.place)
    }
}

fn in_order<T>(place: usize, at_place: T, second: T) -> [T; 2] {
    if place == 0 { [at_place, second] } else { [second, at_place] }
}

/// The player of the terminal or of the page.
pub(crate) trait PairedPlayer: Sized {
    fn parts(&self) -> (&Pairing<Self>, &Branches, &Outline);

    fn parts_mut(&mut self) -> (&mut Pairing<Self>, &mut Branches, &mut Coach);

    /// Passes on what belongs to the screen, because `next` is about to take this player's place.
    fn hand_over_to(&mut self, _next: &mut Self) {}

    /// Makes the user's own run the first of two.
    fn pair_with(&mut self, second: Self, subject: Subject) {
        self.end_review();
        let (pairing, ..) = self.parts_mut();
        pairing.others.push(OtherRun { player: Box::new(second), subject, place: 1 });
        self.show_run(0);
    }

    /// Returns to the user's own run, and forgets the changed run of a review.
    fn end_review(&mut self) {
        let (pairing, ..) = self.parts_mut();
        if pairing.has_review() {
            pairing.comparison = None;
            self.show_run(0);
            let (pairing, ..) = self.parts_mut();
            pairing.others.pop();
        }
    }

    /// Compares the current branch with `branch`. Without one, it takes the other run, or else the
    /// branch that was shown before. Returns false if there is no such run.
    fn open_comparison(&mut self, branch: Option<usize>) -> bool {
        let (pairing, branches, outline) = self.parts();
        let current = branches.index();
        let pair = match branch {
            Some(other) if other == current || other >= branches.all().len() => return false,
            Some(other) => Some([other.min(current), other.max(current)]),
            None => branches.last_two().filter(|_| pairing.others.is_empty()),
        };
        let comparison = match (pair, pairing.others.last()) {
            (Some(_), _) => Comparison::new(Subject::Branches, [outline; 2]),
            (None, Some(OtherRun { player, subject, place })) => {
                let (.., other_outline) = player.parts();
                Comparison::new(subject.clone(), in_order(*place, other_outline, outline))
            }
            (None, None) => return false,
        };
        let (pairing, ..) = self.parts_mut();
        pairing.comparison = Some(comparison);
        pairing.branches = pair;
        true
    }

    /// Closes the comparison, and shows the run at one of its places.
    fn show_run(&mut self, place: usize) {
        let (own, branches, _) = self.parts_mut();
        if own.comparison.take().is_some()
            && let Some(pair) = own.branches
        {
            branches.switch_to(pair[place]);
            return;
        }
        let mut pairing = std::mem::take(own);
        let Some(other) = pairing.others.last_mut() else { return };
        if other.place == place {
            self.hand_over_to(&mut other.player);
            let (.., coach) = self.parts_mut();
            let (.., next_coach) = other.player.parts_mut();
            std::mem::swap(coach, next_coach);
            std::mem::swap(self, &mut other.player);
            other.place = 1 - place;
        }
        let (own, _, coach) = self.parts_mut();
        match (&other.subject, place) {
            (Subject::Review(_), 0) => coach.leave_replay(),
            (Subject::Review(_), _) => coach.resume_replay(),
            _ => {}
        }
        *own = pairing;
    }

    fn compared(&self) -> Option<(&Comparison, [&Branch; 2])> {
        let (pairing, branches, _) = self.parts();
        let comparison = pairing.comparison.as_ref()?;
        if let Some(pair) = pairing.branches {
            return Some((comparison, pair.map(|index| &branches.all()[index])));
        }
        let other = pairing.others.last()?;
        let (_, others, _) = other.player.parts();
        Some((comparison, in_order(other.place, others.current(), branches.current())))
    }

    fn compared_mut(&mut self) -> Option<(&mut Comparison, [&mut Branch; 2])> {
        let (pairing, branches, _) = self.parts_mut();
        let comparison = pairing.comparison.as_mut()?;
        if let Some(pair) = pairing.branches {
            return Some((comparison, branches.pair_mut(pair)));
        }
        let other = pairing.others.last_mut()?;
        let (_, others, _) = other.player.parts_mut();
        Some((comparison, in_order(other.place, others.current_mut(), branches.current_mut())))
    }
}
