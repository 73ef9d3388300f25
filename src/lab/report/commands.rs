//! The command lines with which a reader repeats an experiment, or one of its trials.

use super::study::Study;
use crate::lab::experiment::{Grid, SCENARIO, SERVER, VERSION_OPTION};
use crate::lab::metric::Metric;
use crate::lab::provenance::Provenance;
use crate::scenario::{path_in_command, vary::Setting};
use crate::support::files::shell_quote;

impl Provenance {
    /// Returns the command that repeats the experiment.
    pub(crate) fn lab_command(&self, grid: &Grid) -> String {
        let identity = &grid.identity;
        let mut command = "slotscope lab".to_string();
        for index in 0..grid.scenario_count() {
            command += &format!(" {}", path_in_command(&self.source(index).shown));
        }
        command += &format!(" --trials {} --seed {}", identity.trials, identity.first_seed);
        for setting in identity.settings.iter().filter_map(|setting| setting.parse().ok()) {
            command += &self.option(&setting);
        }
        for sweep in identity.sweeps.iter().filter(|sweep| sweep.key != SCENARIO) {
            if sweep.key == SERVER {
                command.extend(sweep.settings().iter().map(|server| self.option(server)));
            } else {
                let values = sweep.values.join(",");
                command +=
                    &format!(" --sweep {}={}", shell_quote(&sweep.key), shell_quote(&values));
            }
        }
        if let Some((metric, share)) = &identity.precision {
            if Metric::parse(metric) != Metric::Outage {
                command += &format!(" --metric {}", shell_quote(metric));
            }
            command += &format!(" --precision {}", shell_quote(share));
        }
        command
    }

    /// Returns the options that apply a setting, with a space before each.
    fn option(&self, Setting { key, value }: &Setting) -> String {
        if key == SERVER {
            let paths = self.programs.get(value).into_iter().flatten();
            return paths.map(|path| format!(" --server {}", shell_quote(path))).collect();
        }
        // Quoting the whole setting would put quotes around every `=`.
        let value = shell_quote(value);
        if key == VERSION_OPTION {
            format!(" {key} {value}")
        } else {
            format!(" --set {}={value}", shell_quote(key))
        }
    }
}

impl Study<'_> {
    /// Returns the command that shows a trial: in the player, unless it ran on real servers.
    pub(super) fn replay_command(&self, point: usize, seed: u64) -> String {
        let grid = self.results.grid;
        let file = self.provenance.source(grid.scenario_of(point)).shown;
        let verb = if self.provenance.programs.is_empty() { "play" } else { "run" };
        let mut command = format!("slotscope {verb} {} --seed {seed}", path_in_command(file));
        for setting in grid.settings(point) {
            command += &self.provenance.option(&setting);
        }
        command
    }
}
