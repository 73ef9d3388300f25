//! The command lines with which a reader repeats an experiment, or one of its trials.

use super::study::Study;
use crate::experiment::{Grid, SCENARIO, SERVER, Sweep, VERSION_OPTION, load};
use crate::metric::Metric;
use crate::provenance::Provenance;
use scenario::effect::{Variant, effective};
use scenario::{Directives, Setting, path_in_command};
use support::shell_quote;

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
        self.command_without(None, &[point], seed)
    }

    /// Returns the index of the only sweep in which two points differ, if the player can show both.
    pub(super) fn playable_sweep(&self, first: usize, second: usize) -> Option<usize> {
        let grid = self.results.grid;
        let differs =
            |&sweep: &usize| grid.points[first].at[sweep] != grid.points[second].at[sweep];
        let differing = Vec::from_iter((0..grid.identity.sweeps.len()).filter(differs));
        let [sweep] = differing[..] else { return None };
        let key = grid.identity.sweeps[sweep].key.as_str();
        let is_setting = ![SCENARIO, "seed"].contains(&key)
            && self.accepted_settings(&[first, second]).iter().any(|setting| setting.key == key);
        (is_setting && self.provenance.programs.is_empty()).then_some(sweep)
    }

    /// Returns the command that plays the trials of two points, which differ only in `sweep`.
    pub(super) fn comparison_command(&self, points: [usize; 2], sweep: usize, seed: u64) -> String {
        let grid = self.results.grid;
        let Sweep { key, values } = &grid.identity.sweeps[sweep];
        let values =
            points.map(|point| shell_quote(&values[grid.points[point].at[sweep]])).join(",");
        let command = self.command_without(Some(key), &points, seed);
        format!("{command} --sweep {}={values}", shell_quote(key))
    }

    /// Returns the settings of these points that a command for them alone accepts. Others may only
    /// concern another version in the same experiment.
    fn accepted_settings(&self, points: &[usize]) -> Vec<Setting> {
        let grid = self.results.grid;
        let source = self.provenance.source(grid.scenario_of(points[0]));
        let servers = Directives::new(!self.provenance.programs.is_empty()).into();
        let mut accepted = Vec::new();
        for &point in points {
            let settings = grid.settings(point);
            // The machine that merges folders may lack the scenario's configuration files.
            accepted.extend(match load(&source, &settings) {
                Ok(scenario) => {
                    effective(&source, &Variant { settings, plan: &scenario.plan }, servers)
                }
                Err(_) => settings,
            });
        }
        accepted
    }

    fn command_without(&self, key: Option<&str>, points: &[usize], seed: u64) -> String {
        let grid = self.results.grid;
        let point = points[0];
        let accepted = self.accepted_settings(points);
        let file = self.provenance.source(grid.scenario_of(point)).shown;
        let verb = if self.provenance.programs.is_empty() { "play" } else { "run" };
        let mut command = format!("slotscope {verb} {} --seed {seed}", path_in_command(file));
        for setting in grid.settings(point) {
            if Some(setting.key.as_str()) != key && accepted.contains(&setting) {
                command += &self.provenance.option(&setting);
            }
        }
        command
    }
}
