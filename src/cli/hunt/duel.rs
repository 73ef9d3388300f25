//! `slotscope hunt --versions A,B` and `--server OLD --server NEW`.

use std::path::Path;
use std::process::ExitCode;
use std::time::Instant;

use super::{HuntArgs, summary::steps_table};
use crate::base::{Error, Lang, error, text, tr};
use crate::cli::exit::Exit;
use crate::cli::{Job, output};
use crate::files::{ensure_writable, replace_file, shell_quote};
use crate::hunt::duel::{Both, Difference, Duel, DuelHarm, Side, Which};
use crate::hunt::search::prepare_for_saving;
use crate::report::{Report, Tone, counted, grouped};
use crate::scenario::{self, Scenario};

pub(super) fn run(args: &HuntArgs, base: &Scenario, sides: [Side; 2]) -> Result<ExitCode, Error> {
    if args.report.is_some() || args.known.is_some() || args.orders || !args.check.is_empty() {
        return Err(error!(
            "a comparison does not take --report, --known, --check or --orders",
            "比较时不能使用 --report、--known、--check 或 --orders"
        )
        .with_help(text!(
            "--save keeps the run of a difference",
            "--save 可以保存出现差异的运行"
        )));
    }
    if let Some(path) = &args.save {
        ensure_writable(path)?;
    }
    let [old, new] = sides;
    let mut duel = Duel::new(base, Both { old, new }, &args.faults)?;
    let seeds = args.seeds();
    let job = Job::new(seeds.count(), &tr!("seeds", "个种子"));
    let end = args.end();
    let goes_on = || job.advance(1) && end.is_none_or(|end| Instant::now() < end);
    Lang::En.scope(|| duel.run(seeds.first, seeds.count(), &goes_on, &|| job.is_stopped()));
    job.bar.finish_and_clear();

    // List regressions of the new side first.
    duel.differences.sort_by_key(|difference| difference.worse == Which::Old);
    let to_save = args.save.as_deref().zip(duel.differences.first());
    let saved = to_save.map(|(path, difference)| save(path, &duel, difference)).transpose();
    let mut report = output::report();
    describe(&duel, base, job.is_stopped(), &mut report);
    report.blank();
    match to_save {
        Some((path, _)) if saved.is_ok() => {
            report.text(tr!("The first is saved. Compare it again:", "第一个已保存。再比较一次："));
            let sides = match &args.versions[..] {
                [a, b] => format!(" --sweep version={a},{b}"),
                _ => args.servers.command_words(),
            };
            report
                .command(format!("slotscope lab {}{sides}", shell_quote(&path.to_string_lossy())));
        }
        // The error below says why saving failed.
        Some(_) => {}
        None if duel.differences.is_empty() => report.aside(tr!(
            "Search further with --seeds or --for 10m.",
            "用 --seeds 或 --for 10m 继续搜索。"
        )),
        None => report.aside(tr!(
            "Save the first with --save found.toml.",
            "用 --save found.toml 保存第一个。"
        )),
    }
    output::show(&report)?;
    saved?;
    if job.is_stopped() {
        return Ok(Exit::Interrupted.into());
    }
    Ok(Exit::Found.when(!duel.differences.is_empty()))
}

/// Saves the run of the worse side.
fn save(path: &Path, duel: &Duel, difference: &Difference) -> Result<(), Error> {
    let broken = match difference.harm {
        DuelHarm::Violation(invariant, _) => vec![invariant],
        DuelHarm::LostWrites | DuelHarm::Downtime => Vec::new(),
    };
    let scenario = duel.sides[difference.worse].apply(&difference.scenario)?;
    let scenario = Lang::En.scope(|| prepare_for_saving(scenario, &broken));
    replace_file(path, scenario::write(&scenario.on_the_model())?.as_bytes())
}

fn describe(duel: &Duel, base: &Scenario, is_stopped: bool, report: &mut Report) {
    let old = duel.sides.old.name();
    let new = duel.sides.new.name();
    let seeds = counted(duel.seeds, "seed", "个种子");
    let ways = |side| duel.differences.iter().filter(|found| found.worse == side).count();
    let [of_old, of_new] =
        [Which::Old, Which::New].map(|side| counted(ways(side), "way", "个方面"));
    let text = match (ways(Which::Old), ways(Which::New)) {
        (0, 0) => tr!(
            "{seeds} run: neither {old} nor {new} was clearly worse.",
            "在 {seeds}中，{old} 和 {new} 都没有明显更差。"
        ),
        (0, _) => tr!("{new} is worse than {old} in {of_new}.", "{new} 在 {of_new}不如 {old}。"),
        (_, 0) => tr!("{old} is worse than {new} in {of_old}.", "{old} 在 {of_old}不如 {new}。"),
        _ => tr!(
            "{new} is worse than {old} in {of_new}, and better in {of_old}.",
            "{new} 在 {of_new}不如 {old}，在 {of_old}更好。"
        ),
    };
    let calm = if is_stopped || duel.seeds == 0 { Tone::Warning } else { Tone::Good };
    report.answer(if duel.differences.is_empty() { calm } else { Tone::Bad }, text);
    let title = base.title_in(Lang::current());
    report.aside(tr!("{title} ({seeds})", "{title}（{seeds}）"));
    for difference in &duel.differences {
        report.blank();
        report.paragraph(Tone::Strong, harm_text(duel, difference));
        let (shown, tried) = difference.shown;
        let seed = difference.found_with;
        report.aside(tr!(
            "In {shown} of {tried} fresh seeds, and never the reverse. Found with seed {seed}:",
            "{tried} 个新种子中有 {shown} 个如此，没有相反的情况。由种子 {seed} 发现："
        ));
        steps_table(report, &difference.scenario.plan);
    }
}

fn harm_text(duel: &Duel, difference: &Difference) -> String {
    let worse = duel.sides[difference.worse].name();
    let better = duel.sides[difference.worse.other()].name();
    let bad = &difference.scores[difference.worse];
    let good = &difference.scores[difference.worse.other()];
    match &difference.harm {
        DuelHarm::Violation(_, violation) => {
            tr!("Only with {worse}, {violation}.", "只有 {worse} 出现：{violation}。")
        }
        DuelHarm::LostWrites => tr!(
            "{worse} loses {} acknowledged writes, and {better} {}.",
            "{worse} 丢失了 {} 次已确认的写入，{better} 丢失了 {} 次。",
            grouped(bad.lost),
            grouped(good.lost)
        ),
        DuelHarm::Downtime => tr!(
            "{worse} is down for {}, and {better} for {}.",
            "{worse} 停了 {}，{better} 停了 {}。",
            bad.downtime.rounded(),
            good.downtime.rounded()
        ),
    }
}
