//! Deprecated aliases for items in `world`.

use crate::base::{Dur, SimTime};
use crate::redis::tools::clients::session::{ClientAction, Received};
use crate::trace::HostId;
use crate::world::host::Host;
use crate::world::plan::Action;
use crate::world::queue::Queue;
use crate::world::timeline::Timeline;
use crate::world::{Ev, World};

pub mod packed {
    pub type Packed = crate::world::Ev;
}

pub mod plan {
    pub type Seat = crate::world::plan::NodeLayout;
}

pub mod probe {
    pub use crate::world::probe::even_layout as seats;
}

impl Ev {
    pub fn ev(self) -> Ev {
        self
    }
}

impl Host {
    pub fn next_look(&self, now: SimTime) -> SimTime {
        self.next_run().max(now)
    }
}

impl Queue {
    pub fn push_message(&mut self, at: SimTime, ev: Ev) {
        self.push(at, ev);
    }
}

impl World {
    #[deprecated(note = "renamed to `schedule_input`")]
    pub fn let_in(&mut self, host: HostId, at: SimTime, actions: Vec<(u32, ClientAction)>) {
        self.schedule_input(host, at, actions);
    }

    #[deprecated(note = "renamed to `run_until_output`")]
    pub fn run_until_heard(&mut self, host: HostId, count: usize, until: SimTime) -> bool {
        self.run_until_output(host, count, until)
    }

    #[deprecated(note = "renamed to `take_output`")]
    pub fn heard(&mut self, host: HostId) -> Vec<(u32, Received)> {
        self.take_output(host)
    }

    pub fn command_of_a_neighbour(&mut self, node: HostId, words: &[&str], time: Dur) -> SimTime {
        self.command_from_local_process(node, words, time)
    }
}

impl Timeline {
    #[deprecated(note = "renamed to `actions`")]
    pub fn deeds(&self) -> &[(SimTime, Action)] {
        self.actions()
    }
}
