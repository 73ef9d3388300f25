//! What a sandbox suggests: the learner's next lesson or, after a failover or a loss, the lesson
//! about that.

use super::model::Model;
use super::picker::Entry;

/// A suggested lesson, which the user can open with Enter.
#[derive(Clone, Debug)]
pub(crate) struct Offer {
    /// Index in the catalog.
    pub entry: usize,
    pub lesson: Entry,
}

/// The lessons that a screen suggests.
#[derive(Clone, Debug, Default)]
pub struct Offers {
    /// The learner's next lesson.
    next: Option<Offer>,
    all: Vec<Offer>,
    /// The catalog indices of the sandboxes, each with the word that opens it at the prompt.
    sandboxes: Vec<(&'static str, usize)>,
}

impl Offers {
    pub fn new(entries: &[Entry]) -> Offers {
        let mut all = Vec::new();
        for (entry, lesson) in entries.iter().enumerate().filter(|(_, e)| e.number.is_some()) {
            all.push(Offer { entry, lesson: lesson.clone() });
        }
        let mut sandboxes = Vec::new();
        for kind in ["cluster", "sentinel"] {
            let name = format!("{kind}/sandbox");
            sandboxes.extend(entries.iter().position(|e| e.name == name).map(|at| (kind, at)));
        }
        Offers {
            sandboxes,
            next: all.iter().find(|offer| offer.lesson.is_unfinished()).cloned(),
            all,
        }
    }

    /// Returns the finished lessons and their total, such as `3/23`, once one is finished.
    pub fn progress(&self) -> Option<String> {
        let finished = self.all.iter().filter(|offer| !offer.lesson.is_unfinished()).count();
        (finished > 0).then(|| format!("{finished}/{}", self.all.len()))
    }
}

impl Model {
    /// Returns the lesson that the Enter key currently opens.
    pub(crate) fn offer(&self) -> Option<&Offer> {
        let offers = &self.navigation.offers;
        let explains = |offer: &&Offer| Some(&*offer.lesson.name) == self.lesson_on_the_run();
        offers.all.iter().find(explains).or(offers.next.as_ref())
    }

    /// Returns the catalog index of the sandbox that a line asks for: `cluster` or `sentinel`.
    pub(crate) fn sandbox_named(&self, line: &str) -> Option<usize> {
        let kind = line.strip_suffix("/sandbox").unwrap_or(line);
        let mut sandboxes = self.navigation.offers.sandboxes.iter();
        sandboxes.find(|(word, _)| word.eq_ignore_ascii_case(kind)).map(|(_, entry)| *entry)
    }
}
