//! Compares the model with real programs in all built-in scenarios and in random ones, in the same
//! way as `hunt` compares two builds.

use super::virtual_time::{judge_recording, real_side};
use crate::fidelity::agreement::{Agreement, Judged, Judgement};
use crate::fidelity::request::Request;
use crate::hunt::duel::{Both, Case, Difference, Effort, Judge, Origin, Ruling, Side};
use crate::hunt::{mistake::Mistake, with_data};
use engine::base::halt::unless_interrupted;
use engine::base::{Error, Lang, error, text, tr};
use engine::real_server::Executable;
use engine::redis::rules::{Version, rule};
use scenario::{Directives, OFF, Scenario, obstacles};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use support::{Job, free_name, has_contents, path_error, replace_file};

/// Larger deployments are left out.
const MAX_NODES: usize = 50;

const RANDOM_SCENARIOS: u64 = 100;

pub enum Subject {
    /// The scenario at this path.
    BuiltIn(String),
    /// The scenario that this seed draws.
    Random(u64),
}

impl Subject {
    fn name(&self) -> String {
        match self {
            Subject::BuiltIn(path) => library::inside(path).into(),
            Subject::Random(seed) => format!("random/{seed}"),
        }
    }

    /// Returns whether a value of `--only` names this scenario or its folder.
    fn is_in(&self, part: &str) -> bool {
        let name = Path::new(&self.name()).with_extension("");
        name.starts_with(Path::new(part).with_extension(""))
    }

    fn scenario(&self, request: &Request<'_>, version: Version) -> Result<Scenario, Error> {
        match self {
            Subject::BuiltIn(path) => {
                Ok(Scenario::load_with(Path::new(path), request.set, Directives::Known)?)
            }
            Subject::Random(seed) => with_data::scenario(*seed, version),
        }
    }
}

/// Returns the scenarios that `only` names, or all if it is empty.
pub fn subjects(only: &[String]) -> Result<Vec<Subject>, Error> {
    let mut paths = Vec::from_iter(library::all_paths());
    paths.sort();
    let mut subjects = Vec::from_iter(paths.into_iter().map(Subject::BuiltIn));
    subjects.extend((1..=RANDOM_SCENARIOS).map(Subject::Random));
    if let Some(part) = only.iter().find(|part| !subjects.iter().any(|it| it.is_in(part))) {
        let error =
            error!("there is no scenario or folder `{part}`", "没有名为 `{part}` 的场景或目录");
        return Err(error.with_help(text!(
            "name a folder too, as in `cluster/long-pause`, `aimed` or `random/7`",
            "请带上目录名，例如 `cluster/long-pause`、`aimed` 或 `random/7`"
        )));
    }
    if !only.is_empty() {
        subjects.retain(|subject| only.iter().any(|part| subject.is_in(part)));
    }
    Ok(subjects)
}

/// Compares each subject on each program. After Ctrl-C, returns the subjects that are complete.
pub fn survey(
    request: &Request<'_>,
    subjects: &[Subject],
    programs: &[Arc<Executable>],
    notes_differences: bool,
    job: &Job,
) -> Result<Agreement, Error> {
    let mut judges = judges(request, programs, job)?;
    let mut agreement = Agreement::new(programs, request.trials, request.simulated);
    for subject in subjects {
        let mut results = Vec::new();
        for (program, judge) in programs.iter().zip(&mut judges) {
            let compared = unless_interrupted(|| compare(request, subject, program, judge, job));
            let Some(judgement) = compared.transpose()? else { return Ok(agreement) };
            if !job.advance(1) {
                return Ok(agreement);
            }
            // The whole survey takes hours, so differences are shown at once.
            if let Judgement::Differs(harms) = &judgement
                && notes_differences
            {
                let line = format!("{} ({}): {}", subject.name(), program.title(), harms.join(" "));
                job.note(line);
            }
            results.push(judgement);
        }
        agreement.scenarios.push(Judged { name: subject.name(), results });
    }
    Ok(agreement)
}

/// Returns a judge for each program. With `--out`, they keep their runs there.
fn judges(
    request: &Request<'_>,
    programs: &[Arc<Executable>],
    job: &Job,
) -> Result<Vec<Judge>, Error> {
    let mut judges = Vec::new();
    for program in programs {
        let mut judge = Judge::new(Side::Real(program.clone()));
        if let Some(dir) = request.out {
            for note in judge.keep_in(&dir.join(program.to_string()))? {
                job.note(note);
            }
        }
        judges.push(judge);
    }
    Ok(judges)
}

fn compare(
    request: &Request<'_>,
    subject: &Subject,
    program: &Arc<Executable>,
    judge: &mut Judge,
    job: &Job,
) -> Result<Judgement, Error> {
    let own_version = program.release.version().unwrap_or_default();
    let scenario = subject.scenario(request, own_version)?;
    let mut plain = real_side(request, &scenario);
    let obstacles = survey_obstacles(&plain, program);
    if !obstacles.is_empty() {
        return Ok(Judgement::CannotRun(obstacles));
    }
    if let (Some(_), Subject::BuiltIn(path)) = (&scenario.oracle, subject) {
        return judge_recording(request, path, &scenario, program, &job.uncounted());
    }
    plain.seed = request.seed;
    compare_runs(request, subject, plain, program, judge, job)
}

/// Returns the reasons why the survey does not run a scenario on a program.
fn survey_obstacles(scenario: &Scenario, program: &Executable) -> Vec<String> {
    let mut obstacles = obstacles(scenario, program);
    if scenario.plan.nodes.len() > MAX_NODES {
        obstacles.push(tr!(
            "more than {MAX_NODES} servers take minutes for each trial, so only `--virtual` runs them",
            "超过 {MAX_NODES} 个服务器时每次试验要几分钟，所以只有 `--virtual` 会运行它们"
        ));
    }
    obstacles
}

/// Has the judge compare the model with the program, and saves a difference for `--out`.
fn compare_runs(
    request: &Request<'_>,
    subject: &Subject,
    scenario: Scenario,
    program: &Executable,
    judge: &mut Judge,
    job: &Job,
) -> Result<Judgement, Error> {
    let case = Case::new(scenario, Origin::Aimed(subject.name()));
    // The runs of aimed scenarios are short enough to test every suspicion.
    let is_aimed = subject.name().starts_with(library::AIMED);
    let effort =
        Effort { seeds: request.trials, simulated: (!is_aimed).then_some(request.simulated) };
    let model = model(request, request.version.or(program.release.version()).unwrap_or_default());
    let found = Lang::En.scope(|| judge.compare(&model, &case, effort, &|| job.is_stopped()));
    let difference = match found? {
        Ruling::Same => return Ok(Judgement::Agrees),
        Ruling::Incomplete => {
            let why = tr!("a run did not reach its end", "有一次运行没能完成");
            return Ok(Judgement::CannotRun(vec![why]));
        }
        Ruling::Different(difference) => difference,
    };
    if let Some(dir) = request.out {
        save(&difference, &model, &dir.join(program.to_string()).join("differs"))?;
    }
    let names = Both { old: program.title(), new: "Slotscope".into() };
    Ok(Judgement::Differs(judge.describe(&difference, names)))
}

/// Returns the model with the rules that `--set` has changed.
fn model(request: &Request<'_>, version: Version) -> Side {
    let mut mistakes = Vec::new();
    for setting in request.set.iter().filter(|setting| setting.value != OFF) {
        if let Some(rule) = rule(&setting.key) {
            mistakes.push(Mistake { version, rule: rule.key, value: setting.value.clone() });
        }
    }
    if mistakes.is_empty() { Side::Model(version) } else { Side::Mistaken(mistakes) }
}

/// Writes a scenario that shows a difference to a folder, if a file can express it.
fn save(difference: &Difference, model: &Side, dir: &Path) -> Result<(), Error> {
    let Difference { case, evidence, .. } = difference;
    let main_evidence = &evidence[0];
    let seed = main_evidence.shown_by[0];
    let mut scenario = Scenario { seed, ..model.apply(&case.scenario)? };
    Arc::make_mut(&mut scenario.plan).forms_like_real = true;
    let Ok(text) = scenario::write(&scenario) else { return Ok(()) };
    std::fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
    let name = PathBuf::from(case.origin.to_string().replace('/', "-")).with_extension("");
    let path = |name: &str| dir.join(format!("{name}.toml"));
    let is_free = |name: &str| !path(name).exists() || has_contents(&path(name), &text);
    replace_file(&path(&free_name(&name.to_string_lossy(), is_free)), text.as_bytes())
}
