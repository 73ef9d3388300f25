//! Slotscope is a deterministic simulator of Redis Cluster, Valkey Cluster and Redis Sentinel.
//!
//! A run is `(Plan, Seed) -> Trace`. The same plan and seed always give the same events, on any
//! machine. Everything else writes plans or reads traces. Cargo features select the parts you need:
//!
//! | feature | contents | requires |
//! | --- | --- | --- |
//! | none | [`slot`]: hash slots of keys, using the processor's fastest instructions | |
//! | `engine` | simulated deployments: [`scenario`], [`world`], [`explain`] | |
//! | `lab` | experiments with many runs: [`lab`] | `engine` |
//! | `terminal` | pictures of the player: [`tui`] | `engine` |
//! | `program` | the command `slotscope`. It adds nothing to the library | `lab`, `terminal` |
//!
//! All features are enabled by default. For hash slots only, set `default-features = false`.
//!
//! ```
//! use slotscope::slot::{Keys, key_slot, key_slots};
//!
//! assert_eq!(key_slot(b"{user:1000}.cart"), key_slot(b"user:1000"));
//! // Short keys are hashed faster in a batch. This one contains `foo` and `bar`.
//! let mut slots = [0; 2];
//! key_slots(&Keys::packed(b"foobar", &[0, 3, 6])?, &mut slots);
//! assert_eq!(slots, [12182, 5061]);
//! # Ok::<(), slotscope::slot::BadOffsets>(())
//! ```
//!
//! With `engine`, run a scenario in which one of six nodes is killed. This also works with the path
//! of your own file:
//!
//! ```
//! use slotscope::{explain, scenario, trace::Level};
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let outcome = scenario.run(1, Level::Headline);
//! assert!(outcome.ok(), "an expectation or an invariant failed");
//!
//! let world = &outcome.world;
//! for failover in explain::failovers(&world.trace, &world.names, &world.plan) {
//!     println!(
//!         "{} was replaced after {:?}",
//!         world.names.host_name(failover.victim),
//!         failover.outage()
//!     );
//! }
//! ```
//!
//! With `lab`, repeat it with many seeds. [`lab`] has an example with different settings:
//!
//! ```
//! use slotscope::lab::Lab;
//! use slotscope::lab::stats::{Bootstrap, Summary};
//!
//! let rows = Lab::new("failover").trials(5).run()?;
//! let outages: Vec<f64> = rows.iter().filter_map(|row| row.figure("outage_ms")).collect();
//! let summary = Summary::of("outage", &outages, 5, Bootstrap { seed: 0, resamples: 100 })
//!     .expect("five outages");
//! println!("median outage: {:.0} ms", summary.median);
//! # Ok::<(), slotscope::base::Error>(())
//! ```
//!
//! With `terminal`, draw the player's screen:
//!
//! ```
//! use slotscope::scenario;
//! use slotscope::tui::{
//!     Model,
//!     cast::settle,
//!     picture::picture,
//!     theme::{Depth, Theme},
//! };
//! use std::path::Path;
//!
//! let scenario = scenario::load(Path::new("cluster/chapter-cluster"))
//!     .unwrap_or_else(|e| panic!("{e}"));
//! let mut screen = Model::new(scenario.plan, 1, None, Theme::new(Depth::True), (120, 36));
//! settle(&mut screen);
//! assert!(picture(&screen).starts_with("<svg"));
//! ```
//!
//! # Entry points
//!
//! - the slot of a key, and its owner: [`slot::key_slot`], [`slot::even_split`]
//! - `CLUSTER NODES`, nodes.conf, `INFO`, redis.conf: [`redis_output::parse_nodes`],
//!   [`redis_output::parse_info`], [`params::parse_conf`]
//! - the Redis protocol: [`resp::Value`], [`resp::encode_command`]
//! - scenarios from files or text: [`scenario::load`], [`scenario::parse`],
//!   [`scenario::write`](fn@scenario::write)
//! - a run with its results: [`scenario::Scenario::run`], [`check::Outcome`]
//! - the causes of an outage: [`explain::failovers`], [`explain::sentinel::attempts`]
//! - a run that you can rewind and change: [`world::timeline::Timeline`]
//! - many runs, with distributions and the effect of settings: [`lab::Lab`]
//! - the player's screen as an image: [`tui::picture::picture`]
//!
//! # Later releases
//!
//! The API in this documentation is stable. If it ever has to change, `CHANGELOG.md` says how to
//! upgrade. Everything else may change in any release, even if it is `pub`. That includes the
//! crates whose names begin with `slotscope-`, and any member of a re-exported type that the
//! module's documentation omits.
//!
//! To read the source, begin with the map in `book/src/internals/map.md`.

#![deny(unsafe_code)]

#[cfg(feature = "program")]
#[allow(clippy::disallowed_types, clippy::disallowed_methods)] // the world outside: clocks, files
mod cli;
#[cfg(feature = "program")]
#[doc(hidden)]
pub mod internal;

#[doc(inline)]
pub use slot;

/// Simulated time, and errors.
#[cfg(feature = "engine")]
pub mod base {
    pub use engine::base::{Dur, Error, SimTime};
}

/// The result of a run: the expectations of its scenario, and the invariants of every run.
///
/// ```
/// use slotscope::trace::Level;
/// use std::path::Path;
///
/// let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
///     .expect("a scenario");
/// let outcome = scenario.run(7, Level::Headline);
/// assert!(outcome.ok());
/// for verdict in &outcome.verdicts {
///     assert!(verdict.ok, "{}: {}", verdict.text, verdict.seen);
/// }
/// let again = scenario.run(7, Level::Headline);
/// assert_eq!(outcome.world.trace.digest, again.world.trace.digest, "same seed, same run");
/// ```
#[cfg(feature = "engine")]
pub mod check {
    pub use engine::check::{Outcome, Verdict};
}

/// The failovers of a run, with their phases.
///
/// ```
/// use slotscope::explain::{Phase, failovers};
/// use slotscope::trace::Level;
/// use std::path::Path;
///
/// let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
///     .expect("a scenario");
/// let world = scenario.run(1, Level::Headline).world;
/// let all = failovers(&world.trace, &world.names, &world.plan);
/// let outage = all[0].outage().expect("a replica took over");
/// println!("{outage} without a master, of which:");
/// for phase in &all[0].phases {
///     println!("{:>8} {}: {}", phase.length().to_string(), phase.name, phase.what);
/// }
/// assert!(all[0].phases.iter().any(|phase| phase.name == Phase::Votes));
/// ```
#[cfg(feature = "engine")]
pub mod explain {
    pub use analysis::{ExplainedPhase, Failover, failovers};
    pub use engine::trace::phase::{Milestones, Phase};

    /// Failovers by sentinels.
    pub mod sentinel {
        pub use analysis::sentinel::{Attempt, attempts};
    }
}

/// Experiments, which run a scenario many times, with different seeds and settings.
///
/// ```
/// use slotscope::lab::Lab;
///
/// let rows = Lab::new("failover").sweep("cluster-node-timeout", ["2s", "15s"]).trials(3).run()?;
/// for row in &rows {
///     println!("{:?}: {:?} ms", row.setting("cluster-node-timeout"), row.figure("outage_ms"));
/// }
/// assert!(rows[0].figure("outage_ms") < rows[3].figure("outage_ms"));
/// # Ok::<(), slotscope::base::Error>(())
/// ```
#[cfg(feature = "lab")]
pub mod lab {
    pub use lab::{Lab, Row};

    /// Summaries of trials, with confidence intervals.
    pub mod stats {
        pub use lab::{Bootstrap, Difference, Interval, Summary};
    }
}

/// The directives of redis.conf, with their ranges, defaults and error messages.
///
/// ```
/// use slotscope::params::{directive, parse_conf};
///
/// let file = parse_conf("redis.conf", "cluster-enabled yes\ncluster-node-timeout 5000\n")
///     .expect("no mistake");
/// assert_eq!(file.config.cluster_node_timeout, 5000);
/// let wrong =
///     parse_conf("redis.conf", "cluster-node-timeuot 5000\n").expect_err("a mistake");
/// assert_eq!(wrong[0].nearest, Some("cluster-node-timeout"));
/// assert!(directive("cluster-node-timeout").is_some());
/// ```
#[cfg(feature = "engine")]
pub mod params {
    pub use engine::params::{ConfError, ConfFile, directive, parse_conf};
}

/// Parsers for CLUSTER NODES, nodes.conf and INFO. They check only the syntax.
///
/// ```
/// use slotscope::redis_output::{parse_info, parse_nodes};
///
/// let id = "07c37dfeb235213a872192d90877d0cd55635b91";
/// let line =
///     format!("{id} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460 5462\n");
/// let nodes = parse_nodes(&line).expect("CLUSTER NODES");
/// assert_eq!(
///     nodes.myself().expect("the node that wrote it").slots,
///     [(0, 5460), (5462, 5462)]
/// );
///
/// let info =
///     parse_info("# Replication\r\nrole:master\r\nconnected_slaves:1\r\n").expect("INFO");
/// assert_eq!(info[0].get("connected_slaves"), Some("1"));
/// ```
#[cfg(feature = "engine")]
pub mod redis_output {
    pub use engine::redis_output::{InfoSection, NodeLine, NodesText, parse_info, parse_nodes};
}

/// RESP, the protocol between clients and servers.
///
/// ```
/// use slotscope::resp::{ReplyReader, Value, encode_command, split_args};
///
/// let words = split_args(r#"SET greeting "hello world""#).expect("every quote is closed");
/// let mut request = Vec::new();
/// encode_command(&words, &mut request);
/// assert_eq!(request, b"*3\r\n$3\r\nSET\r\n$8\r\ngreeting\r\n$11\r\nhello world\r\n");
///
/// let mut replies = ReplyReader::default();
/// replies.feed(b"+OK\r\n:4");
/// assert_eq!(replies.next_reply(), Ok(Some(Value::ok())));
/// assert_eq!(replies.next_reply(), Ok(None), "the second is not whole yet");
/// ```
#[cfg(feature = "engine")]
pub mod resp {
    pub use engine::resp::{ReplyReader, Value, encode_command, split_args};
}

/// Scenario files. Converts TOML to a valid plan, or reports all errors with positions and
/// suggestions.
///
/// [`load`](scenario::load) reads a scenario and its redis.conf files, and
/// [`parse`](scenario::parse) reads a text. [`write`](fn@scenario::write) does the
/// reverse.
///
/// ```
/// use slotscope::scenario::{parse, write};
/// use slotscope::trace::Level;
/// use std::path::Path;
///
/// let text = r#"
/// title = "A master dies"
/// end = "5s"
/// [cluster]
/// masters = 3
/// replicas-per-master = 1
/// form = "nodes.conf"
/// config = { cluster-node-timeout = 500 }
/// [[step]]
/// at = "1s"
/// do.kill = "n1"
/// [[step]]
/// at = "5s"
/// expect.failover = { of = "n1", by = "n4" }
/// "#;
/// let scenario =
///     parse("mine", text, Path::new("")).unwrap_or_else(|mistakes| panic!("{mistakes}"));
/// assert!(scenario.run(1, Level::Headline).ok());
/// assert!(write(&scenario).expect("it can be written").contains("[[step]]"));
///
/// let mistakes = parse("mine", &text.replace("masters", "master"), Path::new(""))
///     .expect_err("no such key");
/// assert!(mistakes.to_string().contains("did you mean `masters`"));
/// ```
#[cfg(feature = "engine")]
pub mod scenario {
    pub use scenario::{Diagnostics, Problem, Source, source, write};
    pub use scenario::{Oracle, Question, Scenario, load, parse};
}

/// The record of a run.
///
/// ```
/// use slotscope::trace::text::headline;
/// use slotscope::trace::{Fact, Level};
/// use std::path::Path;
///
/// let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
///     .expect("a scenario");
/// let world = scenario.run(1, Level::Headline).world;
/// let won = world
///     .trace
///     .events
///     .iter()
///     .find(|e| matches!(e.fact, Fact::ElectionWon { .. }))
///     .expect("a winner");
/// assert!(headline(&won.fact, &world.names).contains("wins the election"));
/// assert!(won.at > world.trace.time_zero());
/// ```
#[cfg(feature = "engine")]
pub mod trace {
    pub use engine::trace::{Event, Fact, Level, Trace};

    /// Facts as sentences.
    pub mod text {
        pub use engine::trace::text::headline;
    }
}

/// Pictures of the player.
///
/// A `Model` is the state of the player. `Model::new(plan, seed, None, theme, (columns, rows))`
/// starts one without a lesson, [`settle`](tui::cast::settle) forms its deployment, and
/// [`picture`](tui::picture::picture) draws it. The [front page](crate) has an example.
#[cfg(feature = "terminal")]
pub mod tui {
    #[doc(no_inline)]
    pub use learn::Model;

    /// Lets a player catch up.
    pub mod cast {
        pub use learn::settle;
    }

    /// A screen as SVG.
    pub mod picture {
        pub use learn::picture;
    }

    /// The colours of a screen.
    pub mod theme {
        pub use learn::{Depth, Theme};
    }
}

/// Simulated hosts, their network, and a plan of what happens to them.
///
/// A `World` is the state of a run at one moment. It has its `plan`, its `trace` so far, and the
/// `names` of its hosts. `host` finds a host by its name, as an index into `hosts`.
///
/// ```
/// use slotscope::base::Dur;
/// use slotscope::trace::Level;
/// use slotscope::world::plan::Action;
/// use slotscope::world::timeline::Timeline;
/// use std::path::Path;
///
/// // A timeline is a world that can go back in time.
/// let scenario =
///     slotscope::scenario::load(Path::new("cluster/two-replicas")).expect("a scenario");
/// let mut run = Timeline::new(scenario.plan, 1, Level::Headline);
/// assert!(run.run_until_formed());
/// let formed = run.formed_at().expect("the cluster is formed");
/// run.seek(formed + Dur::ms(500));
/// run.act(Action::Kill { node: "n1".into() });
/// let n1 = run.world().host("n1").expect("a node");
/// assert!(!run.world().hosts[n1].is_up());
/// run.seek(formed);
/// assert!(run.world().hosts[n1].is_up(), "n1 runs again");
/// ```
#[cfg(feature = "engine")]
pub mod world {
    #[doc(no_inline)]
    pub use engine::world::World;

    /// What happens in a run. A `Plan` comes from [`Scenario::plan`](crate::scenario::Scenario).
    pub mod plan {
        pub use engine::world::plan::Action;
        #[doc(no_inline)]
        pub use engine::world::plan::Plan;
    }

    /// A run that you can rewind and change.
    pub mod timeline {
        pub use engine::world::time_travel::Timeline;
    }
}
