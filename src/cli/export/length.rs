//! Limits on runs exported as a page, a picture or a recording. The limits are checked before the
//! run starts.

use engine::base::{Bilingual, Dur, Error, text};
use engine::redis::tools::clients::{ClientSpec, workload::Load};
use engine::world::plan::Plan;
use support::grouped;

/// Maximum length of a run in a page, a picture or a recording.
pub const MAX_TIME: Dur = Dur::secs(7 * 86_400);
/// Maximum number of client commands in an exported run.
pub const MAX_COMMANDS: u64 = 100_000_000;

/// Rejects a run that lasts too long or has too many client commands. `advice` tells the user how
/// to shorten it.
pub(super) fn check(plan: &Plan, to: Dur, advice: Bilingual) -> Result<(), Error> {
    if to > MAX_TIME {
        let days = MAX_TIME.0 / Dur::secs(86_400).0;
        let message = text!(
            "the run would last {to}, but the limit is {days} days",
            "运行时长将达到 {to}，而上限是 {days} 天"
        );
        return Err(Error::new(message).with_help(advice));
    }
    let commands =
        plan.clients.iter().fold(0, |n: u64, c| n.saturating_add(estimate_commands(&c.spec, to)));
    if commands > MAX_COMMANDS {
        let message = text!(
            "the clients would send {} commands, but the limit is {}",
            "客户端将发送 {} 条命令，而上限是 {} 条",
            grouped(commands),
            grouped(MAX_COMMANDS)
        );
        return Err(Error::new(message).with_help(text!(
            "{advice}, or lower their `rate`",
            "{advice}，或降低客户端的 `rate`"
        )));
    }
    Ok(())
}

/// Estimates how many commands a client sends during `time`.
fn estimate_commands(spec: &ClientSpec, time: Dur) -> u64 {
    /// Approximate round-trip time of a command.
    const ROUND_TRIP: Dur = Dur::ms(1);
    let every = |interval: Dur| time.0 / interval.0.max(1);
    match spec {
        ClientSpec::Writer { interval, .. } => every(*interval),
        ClientSpec::Prober { period, .. } => every(*period),
        ClientSpec::Sentinel(spec) => every(spec.interval),
        ClientSpec::Outside(session) => session.0.len() as u64,
        ClientSpec::App(app) => match app.load {
            Load::Open { interval, .. } => every(interval),
            Load::Closed { workers, think } => {
                every(think + ROUND_TRIP).saturating_mul(u64::from(workers))
            }
        },
    }
}
