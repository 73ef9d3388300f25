//! Atomic slot migration, in which the servers move a set of slots in one operation.
//!
//! The tool sends the initial command to the source (Valkey) or the target (Redis), then polls
//! until the migration finishes.

use super::{Cx, Dur, Event, Flow, Tool, Value};
use crate::slot::SlotSet;

/// Interval between status requests.
const ASK_AGAIN: Dur = Dur::ms(100);

/// valkey: valkey-cli.c clusterManagerCommandReshard @9.1
#[derive(Clone, Debug)]
pub(super) struct MoveSlots {
    source: usize,
    target: usize,
    slots: Box<SlotSet>,
    at: At,
    /// The task id that Redis returned. `None` with Valkey.
    task: Option<String>,
}

#[derive(Clone, Copy, Debug)]
enum At {
    Begin,
    Told,
    Waiting,
    Asked,
}

impl MoveSlots {
    pub fn new(source: usize, target: usize, slots: SlotSet) -> MoveSlots {
        MoveSlots { source, target, slots: Box::new(slots), at: At::Begin, task: None }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match (self.at, event) {
            (At::Begin, _) => {
                let from = t.addr(self.source);
                let to = t.addr(self.target);
                let ranges =
                    self.bounds().chunks(2).map(|b| b.join("-")).collect::<Vec<_>>().join(",");
                say!(
                    t,
                    cx,
                    "Moving slot range {ranges} from {from} to {to} via atomic slot migration"
                );
                self.at = At::Told;
                let mut words = vec!["CLUSTER".into(), "MIGRATESLOTS".into(), "SLOTSRANGE".into()];
                words.extend(self.bounds());
                words.extend(["NODE".into(), t.nodes[self.target].id.clone()]);
                Flow::ask_words(self.source, &words)
            }
            (At::Told, Event::Reply(Value::Error(error)))
                if self.task.is_none() && error.contains("subcommand") =>
            {
                self.task = Some(String::new());
                let words = ["CLUSTER", "MIGRATION", "IMPORT"].map(String::from);
                Flow::ask_words(self.target, &[&words[..], &self.bounds()].concat())
            }
            (At::Told, Event::Reply(value)) if !value.is_error() => {
                if let Some(task) = &mut self.task {
                    *task = value.as_str().unwrap_or_default().into();
                }
                self.at = At::Waiting;
                Flow::Sleep(ASK_AGAIN)
            }
            (At::Waiting, _) => {
                self.at = At::Asked;
                match &self.task {
                    None => Flow::ask(self.source, "CLUSTER GETSLOTMIGRATIONS"),
                    Some(id) => Flow::ask(self.target, format!("CLUSTER MIGRATION STATUS ID {id}")),
                }
            }
            (At::Asked, Event::Reply(value)) if !value.is_error() => {
                // The latest migration comes first.
                let latest = value.as_array().and_then(|all| all.first());
                let field = |name| latest.and_then(|job| field(job, name)).unwrap_or_default();
                match field("state").as_str() {
                    "success" | "completed" => Flow::Done,
                    state @ ("failed" | "cancelled" | "canceled")
                        if self.task.is_none() || state == "canceled" =>
                    {
                        let why = if self.task.is_none() {
                            field("message")
                        } else {
                            field("last_error")
                        };
                        t.error = Some(format!("slot migration {state}: {why}"));
                        Flow::Fail
                    }
                    _ => {
                        self.at = At::Waiting;
                        Flow::Sleep(ASK_AGAIN)
                    }
                }
            }
            (_, Event::Reply(Value::Error(error))) => {
                let node = if self.task.is_none() { self.source } else { self.target };
                t.print_error(cx, node, &error);
                t.error = Some(error);
                Flow::Fail
            }
            _ => Flow::Fail,
        }
    }

    fn bounds(&self) -> Vec<String> {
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
