//! Lets the outer layers follow a long run, and stop it.

use std::fmt;
use std::panic::RefUnwindSafe;
use std::sync::Arc;

use crate::world::World;

/// This many events take less than a tenth of a second in the largest cluster.
const EVENTS_PER_LOOK: u32 = 1024;

type Look = dyn Fn(&World) -> bool + Send + Sync + RefUnwindSafe;

/// A callback that inspects the world periodically, and may stop the run. The default has none.
#[derive(Clone, Default)]
pub struct Onlooker {
    look: Option<Arc<Look>>,
    events: u32,
    /// [`World::dispatched`] at the last look. It lacks crons, and includes parked links.
    dispatched: u64,
    has_stopped: bool,
}

impl Onlooker {
    /// The run goes on as long as `look` returns true.
    pub fn new(look: impl Fn(&World) -> bool + Send + Sync + RefUnwindSafe + 'static) -> Onlooker {
        Onlooker { look: Some(Arc::new(look)), ..Onlooker::default() }
    }

    /// Stops the run when it has dispatched about this many events.
    pub fn with_limit(events: u64) -> Onlooker {
        Onlooker::new(move |world| world.dispatched() + u64::from(EVENTS_PER_LOOK) <= events)
    }

    pub(super) fn count_event(&mut self, world: &World) {
        self.events += 1;
        let dispatched = world.dispatched().saturating_sub(self.dispatched);
        if self.events < EVENTS_PER_LOOK && dispatched < u64::from(EVENTS_PER_LOOK) {
            return;
        }
        self.dispatched = world.dispatched();
        self.events = 0;
        self.has_stopped |= self.look.as_ref().is_some_and(|look| !look(world));
    }

    pub(super) fn stop(&mut self) {
        self.has_stopped = true;
    }

    pub(super) fn has_stopped(&self) -> bool {
        self.has_stopped
    }
}

impl fmt::Debug for Onlooker {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Onlooker").finish_non_exhaustive()
    }
}
