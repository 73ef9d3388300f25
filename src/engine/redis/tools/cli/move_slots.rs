//! Atomic slot migration, in which the servers move a set of slots in one operation.
//!
//! The tool sends the initial command to the source (Valkey) or the target (Redis), then polls
//! until the migration finishes.

use super::step::{Event, Flow};
use super::tool::Tool;
use crate::base::Dur;
use crate::redis::{Cx, rules::Version};
use crate::resp::Value;
use crate::slot::SlotSet;
use crate::trace::{Fact, Level};

/// Interval between status requests.
const POLL_INTERVAL: Dur = Dur::ms(100);

/// Asks each node for its version, if this redis-cli then migrates atomically by itself.
#[derive(Clone, Debug, Default)]
pub(super) struct ChooseMigration {
    asked: usize,
}

impl ChooseMigration {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let may_be_atomic = match event {
            Event::Go => cx.rules.texts.cli_migrates_atomically,
            Event::Reply(info) => {
                let version = info.as_str().and_then(Version::detect);
                version.is_some_and(|version| version.release().has("Redis 8.4"))
            }
            _ => false,
        };
        if !may_be_atomic {
            return Flow::Done;
        }
        let Some(&node) = tool.cluster_nodes.get(self.asked) else {
            tool.options.atomic = true;
            return Flow::Done;
        };
        self.asked += 1;
        Flow::ask(node, "INFO SERVER")
    }
}

/// valkey: valkey-cli.c clusterManagerCommandReshard @9.1
#[derive(Clone, Debug)]
pub(super) struct AtomicMigration {
    source: usize,
    target: usize,
    slots: Box<SlotSet>,
    stage: AtomicStage,
    dialect: MigrationDialect,
}

/// The tool tries Valkey's commands first, unless it is redis-cli 8.10.
#[derive(Clone, Debug, PartialEq, Eq)]
enum MigrationDialect {
    Valkey,
    /// The task has an id once the target has accepted it.
    Redis {
        task: Option<String>,
    },
}

#[derive(Clone, Copy, Debug)]
enum AtomicStage {
    Begin,
    Requested,
    Waiting,
    Asked,
}

impl AtomicMigration {
    pub fn new(source: usize, target: usize, slots: SlotSet) -> AtomicMigration {
        AtomicMigration {
            source,
            target,
            slots: Box::new(slots),
            stage: AtomicStage::Begin,
            dialect: MigrationDialect::Valkey,
        }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(self.stage, AtomicStage::Begin) {
            let slots = self.slots.to_string().into();
            cx.note(Level::Account, || Fact::ToolRequestedMove { slots });
        }
        match (self.stage, event) {
            (AtomicStage::Begin, _) if cx.rules.texts.cli_migrates_atomically => {
                let from = tool.addr(self.source);
                let to = tool.addr(self.target);
                say!(tool, cx, "Moving {} slots from {from} to {to}", self.slots.len());
                self.ask_target()
            }
            (AtomicStage::Begin, _) => self.ask_source(tool, cx),
            (AtomicStage::Requested, Event::Reply(Value::Error(error)))
                if self.is_valkey() && error.contains("subcommand") =>
            {
                self.ask_target()
            }
            (AtomicStage::Requested, Event::Reply(value)) if !value.is_error() => {
                if let MigrationDialect::Redis { task } = &mut self.dialect {
                    *task = value.as_str().map(String::from);
                }
                self.stage = AtomicStage::Waiting;
                Flow::Sleep(POLL_INTERVAL)
            }
            (AtomicStage::Waiting, _) => {
                self.stage = AtomicStage::Asked;
                match &self.dialect {
                    MigrationDialect::Valkey => Flow::ask(self.source, "CLUSTER GETSLOTMIGRATIONS"),
                    MigrationDialect::Redis { task } => {
                        let id = task.as_deref().unwrap_or_default();
                        Flow::ask(self.target, format!("CLUSTER MIGRATION STATUS ID {id}"))
                    }
                }
            }
            (AtomicStage::Asked, Event::Reply(value)) if !value.is_error() => {
                self.receive_status(tool, &value)
            }
            (_, Event::Reply(Value::Error(error))) => {
                let node = if self.is_valkey() { self.source } else { self.target };
                tool.print_error(cx, node, &error);
                tool.error = Some(error);
                Flow::Fail
            }
            _ => Flow::Fail,
        }
    }

    fn is_valkey(&self) -> bool {
        self.dialect == MigrationDialect::Valkey
    }

    fn ask_source(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        let from = tool.addr(self.source);
        let to = tool.addr(self.target);
        let ranges =
            self.slots.ranges().into_iter().map(|it| format!("{}-{}", it.start(), it.end()));
        let ranges = Vec::from_iter(ranges).join(",");
        say!(tool, cx, "Moving slot range {ranges} from {from} to {to} via atomic slot migration");
        self.stage = AtomicStage::Requested;
        let mut words = vec!["CLUSTER".into(), "MIGRATESLOTS".into(), "SLOTSRANGE".into()];
        words.extend(self.range_arguments());
        words.extend(["NODE".into(), tool.nodes[self.target].id.clone()]);
        Flow::ask_words(self.source, &words)
    }

    fn ask_target(&mut self) -> Flow {
        self.stage = AtomicStage::Requested;
        self.dialect = MigrationDialect::Redis { task: None };
        let words = ["CLUSTER", "MIGRATION", "IMPORT"].map(String::from);
        Flow::ask_words(self.target, &[&words[..], &self.range_arguments()].concat())
    }

    fn receive_status(&mut self, tool: &mut Tool, reply: &Value) -> Flow {
        // The latest migration comes first.
        let latest = reply.as_array().and_then(|all| all.first());
        let field = |name| latest.and_then(|job| field(job, name)).unwrap_or_default();
        let state = field("state");
        let why = match (&self.dialect, state.as_str()) {
            (_, "success" | "completed") => return Flow::Done,
            (MigrationDialect::Valkey, "failed" | "cancelled" | "canceled") => field("message"),
            (MigrationDialect::Redis { .. }, "canceled") => field("last_error"),
            _ => {
                self.stage = AtomicStage::Waiting;
                return Flow::Sleep(POLL_INTERVAL);
            }
        };
        tool.error = Some(format!("slot migration {state}: {why}"));
        Flow::Fail
    }

    fn range_arguments(&self) -> Vec<String> {
        let ranges = self.slots.ranges().into_iter();
        ranges.flat_map(|range| [range.start().to_string(), range.end().to_string()]).collect()
    }
}

/// Returns a field of a map reply, which RESP2 encodes as an array.
fn field(job: &Value, name: &str) -> Option<String> {
    let pairs = job.as_pairs()?;
    let (_, value) = pairs.into_iter().find(|(key, _)| key.as_str() == Some(name))?;
    value.as_str().map(String::from)
}
