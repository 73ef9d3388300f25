//! Adds the nodes that the user starts to the run, in all its branches.

use super::Model;
use crate::scenario::console::launch;
use engine::base::Error;

impl Model {
    /// Adds the nodes that a line starts, if the run lacks them. Returns a note about them.
    pub(super) fn add_nodes_of(&mut self, line: &str) -> Result<Option<String>, Error> {
        // A lesson runs plans of its own.
        if self.lesson.is_some() {
            return Ok(None);
        }
        let Some(source) = &self.source else { return Ok(None) };
        let nodes = launch::new_nodes(line, &self.timeline().world().plan)?;
        let Some(first) = nodes.first() else { return Ok(None) };
        let scenario = self.lang.scope(|| launch::with_nodes(source, &nodes, line))?;
        let plan = scenario.plan;
        self.source = Some(scenario.source);

        for branch in self.branches.all_mut() {
            branch.add_nodes(&plan);
        }
        // The hosts after the nodes have new numbers.
        self.look_through(None);
        self.drop_advice();
        Ok(Some(first.greeting(&plan, self.lang)))
    }
}
