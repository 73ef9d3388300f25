//! The questions of `redis-cli --cluster reshard`. Their answers become its options.

use engine::base::{Error, tr};
use engine::world::plan::Plan;
use scenario::shell;

const SLOTS: &str = "--cluster-slots";
const TO: &str = "--cluster-to";
const FROM: &str = "--cluster-from";

/// A reshard that lacks options. Other commands may run meanwhile, as in a second terminal.
#[derive(Clone, Debug)]
pub(crate) struct ReshardQuestions {
    pub line: String,
    /// The source nodes that have been entered, until `done`.
    sources: Vec<String>,
}

impl ReshardQuestions {
    /// Returns `None` unless redis-cli would ask questions about this line.
    pub fn begin(line: &str, plan: &Plan) -> Result<Option<ReshardQuestions>, Error> {
        let questions = ReshardQuestions { line: line.into(), sources: Vec::new() };
        let is_reshard = line.starts_with("redis-cli ") && line.contains("--cluster reshard");
        if !is_reshard || questions.missing_option().is_none() {
            return Ok(None);
        }
        scenario::parse_command(&format!("{line} {SLOTS} 1 {TO} any {FROM} all"), plan, 0)?;
        Ok(Some(questions))
    }

    fn missing_option(&self) -> Option<&'static str> {
        [SLOTS, TO, FROM].into_iter().find(|option| !self.line.split(' ').any(|it| it == *option))
    }

    /// Returns whether a line answers the open question.
    pub fn take_answer(&mut self, answer: &str, plan: &Plan) -> bool {
        let Some(option) = self.missing_option() else { return false };
        let is_node = shell::is_node_id(answer) || plan.nodes.iter().any(|it| it.name == answer);
        let value = match (option, answer) {
            (SLOTS, _) if answer.parse::<u16>().is_ok_and(|slots| slots > 0) => answer.into(),
            (TO, _) if is_node => answer.into(),
            (FROM, "all") => answer.into(),
            (FROM, "done") if !self.sources.is_empty() => self.sources.join(","),
            (FROM, _) if is_node => {
                self.sources.push(answer.into());
                return true;
            }
            _ => return false,
        };
        self.line += &format!(" {option} {value}");
        true
    }

    /// Returns `None` once the line is complete.
    pub fn open_question(&self) -> Option<String> {
        let number = self.sources.len() + 1;
        Some(match self.missing_option()? {
            SLOTS => tr!(
                "How many slots do you want to move (from 1 to 16384)?",
                "要迁移多少个槽（1 到 16384）？"
            ),
            TO => tr!(
                "Which node receives them? Type its id or its name.",
                "由哪个节点接收？请输入它的 ID 或名字。"
            ),
            _ => tr!(
                "Source node #{number}? Type an id or a name, `done` after the last, or `all`.",
                "第 {number} 个源节点是？请输入 ID 或名字，输完后输入 `done`，或直接输入 `all`。"
            ),
        })
    }
}
