//! Simulated hosts, their network, and a plan of what happens to them.
//!
//! [`World::new`] takes a plan and a seed, [`World::run_until`] lets time pass, and [`World::act`]
//! applies faults and commands. A world is plain data, so a clone is a checkpoint.
//!
//! ```
//! use slotscope::base::Dur;
//! use slotscope::trace::Level;
//! use slotscope::world::plan::Action;
//! use slotscope::world::timeline::Timeline;
//! use std::path::Path;
//!
//! // A timeline is a world that can go back in time.
//! let scenario =
//!     slotscope::scenario::load(Path::new("cluster/two-replicas")).expect("a scenario");
//! let mut run = Timeline::new(scenario.plan, 1, Level::Headline);
//! assert!(run.run_until_formed());
//! let formed = run.formed_at().expect("the cluster is formed");
//! run.seek(formed + Dur::ms(500));
//! run.act(Action::Kill { node: "n1".into() });
//! let n1 = run.world().host("n1").expect("a node");
//! assert!(!run.world().hosts[n1].is_up());
//! run.seek(formed);
//! assert!(run.world().hosts[n1].is_up(), "n1 runs again");
//! ```

#[doc(hidden)]
pub use slotscope_engine::world::packed;
pub(crate) use slotscope_engine::world::*;
pub use slotscope_engine::world::{
    DUMP, Ev, FORMATION_LIMIT, NODES_CONF, World, host, net, plan, queue, time_travel as timeline,
};

#[doc(hidden)]
pub mod probe {
    #[doc(hidden)]
    pub use slotscope_engine::world::probe::seats;
    pub(crate) use slotscope_engine::world::probe::*;
    pub use slotscope_engine::world::probe::{
        beliefs, even_layout, health, inspect, is_stable, lanes, messages, sentinels, view,
        write_nodes_conf,
    };

    pub mod waits {
        pub use slotscope_engine::world::probe::waits::Wait;
        pub(crate) use slotscope_engine::world::probe::waits::*;
    }
}
