//! `--sweep` of `play` and `export`: two runs that differ in one setting.

use std::path::Path;

use super::overrides::Overrides;
use engine::base::{Error, error, text, tr};
use lab::{SCENARIO, Sweep};
use learn::SweptRun;
use scenario::effect::{self, Servers, Variant};
use scenario::{Directives, Scenario, Secrets, Setting};
use support::shell_quote;

#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct SweepOption {
    #[arg(long, value_name = "KEY=A,B", help = tr!(
        "Compare two values of a setting on one clock, such as cluster-node-timeout=2s,15s",
        "在同一个时钟上比较一项设置的两个取值，例如 cluster-node-timeout=2s,15s"
    ))]
    sweep: Vec<Sweep>,
}

pub(super) struct SweptPair {
    pub scenarios: [Scenario; 2],
    /// With stand-ins for secrets.
    pub settings: [Setting; 2],
}

impl SweptPair {
    pub fn sources(&self) -> [SweptRun; 2] {
        [0, 1].map(|index| SweptRun {
            setting: self.settings[index].clone(),
            source: self.scenarios[index].source.clone(),
        })
    }
}

impl SweepOption {
    /// Returns the two runs, each as `--set` with its value would make it. `None` without a sweep.
    pub fn load(&self, file: &Path, overrides: &Overrides) -> Result<Option<SweptPair>, Error> {
        let Some([first, second]) = self.settings(overrides)? else { return Ok(None) };
        let with = |setting: &Setting| {
            let mut all = overrides.clone();
            all.set.push(setting.clone());
            all
        };
        // The file may be a pipe, and both runs need the same stand-ins.
        let source = with(&first).load_unchecked(file, Directives::Known)?.source;
        let read = |setting: &Setting| -> Result<Scenario, Error> {
            let source = with(setting).apply(source.clone(), Directives::Known)?;
            Ok(Scenario::read(&source, Directives::Known)?)
        };
        let scenarios = [read(&first)?, read(&second)?];
        let variants = [(&first, &scenarios[0]), (&second, &scenarios[1])]
            .map(|(setting, run)| Variant { settings: with(setting).settings(), plan: &run.plan });
        effect::check(&source, &variants, Servers::Simulated)?;
        let settings = [first, second].map(|setting| source.secrets.in_setting(&setting));
        Ok(Some(SweptPair { scenarios, settings }))
    }

    fn settings(&self, overrides: &Overrides) -> Result<Option<[Setting; 2]>, Error> {
        let sweep = match &self.sweep[..] {
            [] => return Ok(None),
            [sweep] => sweep,
            [_, other, ..] => return Err(second_sweep_error(other)),
        };
        let key = &sweep.key;
        if key == "seed" || key == SCENARIO {
            return Err(error!(
                "--sweep {key}: both runs have the same {key}",
                "--sweep {key}：两次运行的 {key} 必须相同"
            )
            .with_help(text!(
                "sweep a setting, such as `--sweep cluster-node-timeout=2s,15s`. `slotscope lab` \
                 runs many seeds, and compares scenarios",
                "请比较一项设置，例如 `--sweep cluster-node-timeout=2s,15s`。\
                 要运行多个种子或比较场景，请用 `slotscope lab`"
            )));
        }
        if overrides.settings().iter().any(|setting| setting.key == *key) {
            return Err(error!("`{key}` is set twice", "`{key}` 被设置了两次")
                .with_help(text!("give it only in --sweep", "只在 --sweep 里写它")));
        }
        sweep.settings().try_into().map(Some).map_err(|_| value_count_error(sweep))
    }
}

fn second_sweep_error(sweep: &Sweep) -> Error {
    let values = shown_values(sweep);
    let option = format!("{}={}", sweep.key, shell_quote(&values[0]));
    error!("only one --sweep can be played at a time", "一次只能播放一个 --sweep").with_help(text!(
        "fix the other setting with `--set {option}`, or compare all combinations with \
         `slotscope lab`",
        "请用 `--set {option}` 固定另一项设置，或用 `slotscope lab` 比较所有组合"
    ))
}

fn value_count_error(sweep: &Sweep) -> Error {
    let key = &sweep.key;
    let values = shown_values(sweep);
    let count = values.len();
    let first = &values[0];
    let help = match &values[1..] {
        [] => text!(
            "add a second one, as in `--sweep {key}={first},OTHER`. For a single run, use --set",
            "请再写一个，例如 `--sweep {key}={first},OTHER`。只运行一次请用 --set"
        ),
        [.., last] => {
            let values = format!("{},{}", shell_quote(first), shell_quote(last));
            text!(
                "choose two, as in `--sweep {key}={values}`. `slotscope lab` compares more",
                "请选两个，例如 `--sweep {key}={values}`。要比较更多取值，请用 `slotscope lab`"
            )
        }
    };
    error!(
        "--sweep {key} needs two values, but has {count}",
        "--sweep {key} 需要两个取值，现在有 {count} 个"
    )
    .with_help(help)
}

fn shown_values(sweep: &Sweep) -> Vec<String> {
    let secrets = Secrets::default();
    sweep.settings().iter().map(|setting| secrets.in_setting(setting).value).collect()
}
