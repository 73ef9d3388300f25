//! Writes the run on the screen to a scenario file.

use std::path::Path;

use super::Model;
use crate::player::saving;
use engine::base::{Error, error, tr};

impl Model {
    /// Writes the current branch as a scenario file.
    pub(super) fn save(&mut self, file: &str) -> Result<(), Error> {
        let Some(source) = &self.source else {
            self.playback.restart_note();
            return Err(error!(
                "This run has no scenario file to add your actions to.",
                "这次运行没有可以加入操作的场景文件。"
            ));
        };
        let named = match &self.named {
            Some(named) => named.clone(),
            None => scenario::named(source)?,
        };
        let end = self.length().max(self.now().since(self.branch().formed_at()));
        let run = saving::run_to_save(source, self.timeline(), end, self.cue.is_blind)?;
        run.save(&named, Path::new(file))?;
        self.note = Some(tr!("Saved as {file}", "已保存为 {file}"));
        Ok(())
    }
}
