//! `slotscope verify --virtual`: compares each metric of the model with that of a real program that
//! runs on the same simulated clock and network.

use std::process::ExitCode;
use std::sync::Arc;

use super::VerifyArgs;
use crate::cli::exit::Exit;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::new_job;
use engine::base::{Error, error, text, tr};
use engine::real_server::Executable;
use scenario::Scenario;
use verify::text;
use verify::virtual_time::{compare, real_trials};

const MIN_REAL: u64 = 3;
const MIN_SIMULATED: u64 = 40;

/// Compares one scenario.
pub(super) fn run(
    args: &VerifyArgs,
    scenario: &Scenario,
    program: &Arc<Executable>,
) -> Result<ExitCode, Error> {
    let job = new_job(args.trials + args.simulated, &tr!("trials", "次试验"));
    check_trials(args)?;
    let request = args.request();
    let comparison = args.format.lang().scope(|| {
        let real = real_trials(&request, scenario, program, &job)?;
        compare(&request, scenario, program, real, &job)
    });
    job.bar.finish_and_clear();
    let comparison = comparison?;
    if job.is_stopped() {
        return Ok(Exit::Interrupted.into());
    }
    if args.format == Format::Json {
        output::json(&comparison)?;
    } else {
        let mut report = output::report();
        text::describe(&comparison, Some(program.title()), &mut report);
        output::show(&report)?;
    }
    Ok(Exit::Found.when(!comparison.passes))
}

/// With fewer trials, no difference would be significant, and everything would seem to agree.
pub(super) fn check_trials(args: &VerifyArgs) -> Result<(), Error> {
    if args.trials >= MIN_REAL && args.simulated >= MIN_SIMULATED {
        return Ok(());
    }
    Err(error!("so few trials cannot show a difference", "试验次数太少，看不出任何差异").with_help(
        text!(
            "use at least --trials {MIN_REAL} and --simulated {MIN_SIMULATED}",
            "请至少使用 --trials {MIN_REAL} 和 --simulated {MIN_SIMULATED}"
        ),
    ))
}
