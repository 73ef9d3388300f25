//! What `slotscope serve` prints: how to connect, each fault and failover, and a summary.

use std::io::{self, IsTerminal as _};
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::Duration;

use super::feed::EventFeed;
use super::greeting::greeting;
use crate::cli::output;
use analysis::Ending;
use engine::base::{Error, Lang, error, text, tr};
use operate::{Server, Summary};
use support::{Report, Tone, counted, grouped};

/// The number of reports that may wait for a slow reader. Further ones are dropped.
const BACKLOG: usize = 1000;
/// How long the program waits at its end for a reader who has stopped reading.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);

/// Serves until `stop` is set.
pub(super) fn run(mut server: Server, stop: &AtomicBool) -> Result<(), Error> {
    server.show_notes(|note| output::note(note));
    // Test packages wait for the English lines, whatever the locale.
    let lang = if io::stdout().is_terminal() { Lang::current() } else { Lang::En };
    let mut start = Report::default();
    start.verbatim(lang.scope(|| greeting(&server)));
    output::show(&start)?;

    let printer = Printer::start();
    // Programs that come and go share hosts, which defeats the analysis of failovers.
    let is_analysed = !server.has_programs();
    let mut feed = if is_analysed { EventFeed::with_recoveries() } else { EventFeed::default() };
    let mut mishaps = 0;
    let (summary, world) = server.run_watched(stop, |world| {
        for mishap in &world.mishaps[mishaps..] {
            output::warn(mishap.quote(world));
        }
        mishaps = world.mishaps.len();
        if let Some(report) = feed.poll(world) {
            printer.show(report);
        }
    })?;
    let ending = is_analysed.then(|| Ending::of(&world));
    printer.show(summarise(&summary, ending.as_ref()));
    printer.finish()
}

/// Programs that come and go are no single deployment, so they have no `ending`.
fn summarise(summary: &Summary, ending: Option<&Ending<'_>>) -> Report {
    let mut report = output::report();
    let requests = counted(summary.requests, "request", "个请求");
    let connections = counted(summary.connections, "connection", "个连接");
    let served =
        tr!("Served {requests} on {connections}.", "共处理了 {connections}上的 {requests}。");
    if let Some(ending) = ending {
        report.answer(ending.tone(Tone::Plain), ending.append_verdict(served));
        ending.add_state(&mut report, &[]);
    } else {
        report.answer(Tone::Plain, served);
    }
    let mut unknown = Vec::new();
    for (name, count) in &summary.unknown {
        unknown.push(format!("{name} ({})", grouped(*count)));
    }
    if !unknown.is_empty() {
        let all = unknown.join(", ");
        let missing = error!("commands that are not simulated: {all}", "没有模拟的命令：{all}");
        report.warning(missing.with_help(text!(
            "--server PATH serves a real redis-server or valkey-server",
            "用 --server PATH 可以换成真实的 redis-server 或 valkey-server"
        )));
    }
    report
}

/// Prints on a thread of its own. Test packages stop reading after the greeting, and a full pipe
/// must not stop the deployment.
struct Printer {
    reports: SyncSender<Report>,
    result: Receiver<Result<(), Error>>,
}

impl Printer {
    fn start() -> Printer {
        let (reports, queue) = mpsc::sync_channel::<Report>(BACKLOG);
        let (done, result) = mpsc::channel();
        let lang = Lang::current();
        std::thread::spawn(move || {
            lang.make_current();
            let mut result = Ok(());
            for report in queue {
                result = result.and(output::show(&report));
            }
            let _ = done.send(result);
        });
        Printer { reports, result }
    }

    fn show(&self, report: Report) {
        let _ = self.reports.try_send(report);
    }

    fn finish(self) -> Result<(), Error> {
        drop(self.reports);
        self.result.recv_timeout(FLUSH_TIMEOUT).unwrap_or(Ok(()))
    }
}
