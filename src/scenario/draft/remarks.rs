//! What a draft does not take from its source.

use std::collections::BTreeSet;

use engine::base::tr;
use support::abbreviated_names;

/// Sentences in the current language, the most important ones first.
#[derive(Clone, Debug, Default)]
pub struct Remarks {
    warnings: Vec<String>,
    left_out: Vec<String>,
    assumed: Vec<String>,
}

impl Remarks {
    /// Names a mistake in the source.
    pub fn warn(&mut self, warning: String) {
        add(&mut self.warnings, warning);
    }

    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Names something that could not be translated.
    pub fn leave_out(&mut self, remark: String) {
        add(&mut self.left_out, remark);
    }

    /// Names the directives that have no effect in the simulator, if there are any.
    pub fn leave_out_directives(&mut self, without_effect: &BTreeSet<String>) {
        if !without_effect.is_empty() {
            let names: Vec<String> =
                without_effect.iter().map(|name| format!("`{name}`")).collect();
            let names = abbreviated_names(&names);
            self.leave_out(tr!(
                "No effect in the simulator: {names}.",
                "在模拟器中不起作用：{names}。"
            ));
        }
    }

    /// States something that the source does not say, or says differently.
    pub fn assume(&mut self, remark: String) {
        add(&mut self.assumed, remark);
    }

    pub fn append(&mut self, mut other: Remarks) {
        self.warnings.append(&mut other.warnings);
        self.left_out.append(&mut other.left_out);
        self.assumed.append(&mut other.assumed);
    }

    /// Returns each kind of remark other than warnings, with its heading.
    pub fn sections(&self) -> Vec<(String, &[String])> {
        let mut sections = vec![
            (tr!("Not translated", "未能转换"), self.left_out.as_slice()),
            (tr!("Assumed", "假设"), self.assumed.as_slice()),
        ];
        sections.retain(|(_, remarks)| !remarks.is_empty());
        sections
    }
}

fn add(remarks: &mut Vec<String>, remark: String) {
    /// Nobody reads more than these, and they all go into the scenario.
    const MAX_REMARKS: usize = 100;
    if remarks.len() < MAX_REMARKS && !remarks.contains(&remark) {
        remarks.push(remark);
    }
}
