//! The home screen. It shows a running cluster to experiment with, and suggests the learner's next
//! lesson or, after a failover, the failover lesson.

use super::model::Model;
use super::picker::Entry;
use crate::player::stage::Situation;

/// Name of the lesson about automatic failover.
const FAILOVER_LESSON: &str = "lessons/18-automatic-failover";
/// Name of the lesson about a failover by sentinels.
const SENTINEL_LESSON: &str = "lessons/13-sentinel";

/// A suggested lesson, which the user can open with Enter.
#[derive(Clone, Debug)]
pub(crate) struct Offer {
    /// Index in the catalog.
    pub entry: usize,
    pub lesson: Entry,
}

/// The lessons that a screen suggests.
#[derive(Clone, Debug, Default)]
pub(crate) struct Offers {
    /// The learner's next lesson.
    next: Option<Offer>,
    /// The lesson about automatic failover.
    failover: Option<Offer>,
    sentinel: Option<Offer>,
    /// Whether the learner has started any lesson.
    pub has_begun: bool,
    /// Lesson counts, as (finished, total).
    pub finished: (usize, usize),
}

impl Offers {
    pub fn new(entries: &[Entry]) -> Offers {
        let offer = |is: &dyn Fn(&Entry) -> bool| {
            let entry = entries.iter().position(is)?;
            Some(Offer { entry, lesson: entries[entry].clone() })
        };
        let lessons = || entries.iter().filter(|e| e.number.is_some());
        Offers {
            finished: (lessons().filter(|e| !e.is_unfinished()).count(), lessons().count()),
            next: offer(&Entry::is_unfinished),
            failover: offer(&|e| e.name == FAILOVER_LESSON),
            sentinel: offer(&|e| e.name == SENTINEL_LESSON),
            has_begun: entries.iter().any(|e| e.mark.is_some()),
        }
    }
}

impl Model {
    /// Returns the lesson that the Enter key currently opens.
    pub(crate) fn offer(&self) -> Option<&Offer> {
        let offers = &self.navigation.offers;
        let explains = match self.situation() {
            Situation::Recovered { .. } | Situation::Returned { .. } => {
                let has_sentinels = self.timeline().world().plan.has_sentinels();
                if has_sentinels { &offers.sentinel } else { &offers.failover }
            }
            _ => &None,
        };
        explains.as_ref().or(offers.next.as_ref())
    }
}

pub struct Home {
    pub model: Model,
}

impl Home {
    /// Creates the home screen for a cluster. Lessons are suggested from `entries`.
    pub fn new(model: Model, entries: &[Entry]) -> Home {
        let mut model = model.with_stage();
        model.navigation.offers = Offers::new(entries);
        Home { model }
    }
}
