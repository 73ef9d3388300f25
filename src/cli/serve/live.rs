//! What `slotscope serve` prints: how to connect, each fault and failover, and a summary.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal as _};
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::{self, Receiver, SyncSender};
use std::time::Duration;

use crate::base::{Dur, Error, Lang, SimTime, error, text, tr};
use crate::cli::notes::version_names;
use crate::cli::operations;
use crate::cli::{ending::Ending, output};
use crate::explain::{self, recap::KeyMoment, recap::Recap};
use crate::files::shell_quote;
use crate::report::{Cell, Column, Report, Table, Tone, counted, grouped};
use crate::serve::{Server, Summary};
use crate::service::{Account, Watch};
use crate::trace::{Event, Fact, sentinel::Kind};
use crate::world::{World, plan::NodeSpec};

/// The number of reports that may wait for a slow reader. Further ones are dropped.
const BACKLOG: usize = 1000;
/// How long the program waits at its end for a reader who has stopped reading.
const FLUSH_TIMEOUT: Duration = Duration::from_secs(1);
/// How long a promotion waits to be printed together with the end of its outage.
const SPREAD_TIME: Dur = Dur::secs(1);
/// The times of all lines are aligned to this many columns.
const TIME_WIDTH: usize = 7;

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
    let recoveries = is_analysed.then(RecoveryFeed::default);
    let mut feed = EventFeed { recoveries, ..EventFeed::default() };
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

/// Describes the deployment and how to connect to it.
fn greeting(server: &Server) -> String {
    let control = format!("redis-cli -p {}", server.control());
    let plan = server.plan();
    let mut lines = Vec::new();
    let example = if server.has_programs() {
        lines.push(tr!(
            "Ready for the programs of `slotscope serve --install-shims`.",
            "已就绪，等待 `slotscope serve --install-shims` 安装的程序加入。"
        ));
        "nodes table".into()
    } else {
        lines.extend(connection_lines(server.world()));
        format!("kill {}", shell_quote(plan.nodes.first().map_or("n1", |node| &node.name)))
    };
    lines.push(tr!("Faults and clock: {control} {example}", "故障和时钟：{control} {example}"));
    lines.push(tr!("All commands:     {control} slotscope", "全部命令：  {control} slotscope"));
    lines.push(tr!("Press Ctrl-C to stop.", "按 Ctrl-C 停止。"));
    lines.join("\n") + "\n\n"
}

fn connection_lines(w: &World) -> Vec<String> {
    let plan = &w.plan;
    let (sentinels, servers): (Vec<&NodeSpec>, Vec<&NodeSpec>) =
        plan.nodes.iter().partition(|node| node.sentinel.is_some());
    let mut command = String::from("redis-cli");
    if servers.iter().any(|node| node.conf.cluster_enabled) {
        command += " -c";
    }
    if let Some(word) = plan.password() {
        command += &format!(" -a {}", shell_quote(&word));
    }
    let port = servers.first().map_or(0, |node| node.conf.port);
    let ports = || servers.iter().map(|node| node.conf.port);
    let replicas = w.servers().filter(|(_, server)| server.repl.is_replica()).count();
    let masters = w.servers().count() - replicas;
    let mut about = vec![version_names(plan), counted(masters, "master", "个主节点")];
    if replicas > 0 {
        about.push(counted(replicas, "replica", "个从节点"));
    }
    if let Some((low, high)) = ports().min().zip(ports().max())
        && low < high
    {
        about.push(format!("{low}-{high}"));
    }
    let about = about.join(&tr!(", ", "，"));
    let mut lines = vec![tr!(
        "Ready: {command} -p {port}   ({about})",
        "已就绪：{command} -p {port}  （{about}）"
    )];
    let mut groups = sentinels.iter().flat_map(|node| &node.sentinel).flat_map(|s| &s.masters);
    if let Some(group) = groups.next() {
        let all: Vec<String> = sentinels.iter().map(|node| node.addr().to_string()).collect();
        let all = match &all[..] {
            [first, _, _, .., last] => format!("{first} ... {last}"),
            few => few.join(" "),
        };
        lines.push(tr!("Sentinels of {}: {all}", "{} 的哨兵：{all}", group.name));
    }
    lines
}

/// Finds the faults, failovers and outages that have not been printed yet.
#[derive(Default)]
struct EventFeed {
    seen_events: usize,
    seen_steps: usize,
    seen_delays: usize,
    recoveries: Option<RecoveryFeed>,
}

/// Finds the promotions, and the ends of outages, that have not been printed yet.
#[derive(Default)]
struct RecoveryFeed {
    /// The promotions that have been printed, each with the master that was replaced.
    printed_promotions: Vec<(Option<SimTime>, String)>,
    /// The beginnings of the outages that have been printed.
    printed_outages: BTreeSet<SimTime>,
    service: Watch,
    was_down: bool,
    /// Whether a promotion has not been printed, because its outage is about to end.
    is_waiting: bool,
}

impl EventFeed {
    fn poll(&mut self, w: &World) -> Option<Report> {
        let formed = w.formed_at?;
        let mut moments = self.new_moments(w, formed);
        if moments.is_empty() {
            return None;
        }
        moments.sort_by_key(|moment| moment.at);
        let mut table = Table::new([Column::right(""), Column::left("")]);
        for KeyMoment { at, text } in moments {
            let time = format!("{:>TIME_WIDTH$}", at.since(formed).readable());
            table.row([Cell::new(Tone::Dim, time), text.into()]);
        }
        let mut report = output::report();
        report.table(table);
        Some(report)
    }

    fn new_moments(&mut self, w: &World, formed: SimTime) -> Vec<KeyMoment> {
        let events = &w.trace.events[self.seen_events..];
        let events = &events[events.partition_point(|e| e.at < formed)..];
        self.seen_events = w.trace.events.len();
        let mut moments = operations::faults(w, events);
        if self.seen_steps != w.plan.steps.len() || !events.is_empty() {
            self.seen_steps = w.plan.steps.len();
            let delays = operations::delays(w);
            moments.extend(delays.iter().skip(self.seen_delays).cloned());
            self.seen_delays = delays.len();
        }
        if let Some(recoveries) = &mut self.recoveries {
            moments.extend(recoveries.poll(w, events));
        }
        moments
    }
}

impl RecoveryFeed {
    fn poll(&mut self, w: &World, new_events: &[Event]) -> Vec<KeyMoment> {
        let is_up = self.service.look(w, w.now()).is_up();
        let is_back = self.was_down && is_up;
        self.was_down = !is_up;
        // The analysis reads the whole trace, so it runs only when an outage may have ended.
        if !is_back && !self.is_waiting && !new_events.iter().any(|e| may_end_outage(&e.fact)) {
            return Vec::new();
        }
        let summary = explain::summary::Summary::of(w);
        // Failovers come first, because the line of one also covers its outage.
        let mut moments = self.new_failovers(w, &summary.failovers);
        moments.extend(self.new_outages(w, &summary.account));
        moments
    }

    fn new_failovers(&mut self, w: &World, failovers: &[Recap]) -> Vec<KeyMoment> {
        let mut moments = Vec::new();
        self.is_waiting = false;
        for recap in failovers {
            let promotion = (recap.milestones.promoted, recap.master.clone());
            let is_open = recap.outage.is_some_and(|outage| !outage.is_over);
            if is_open && recap.milestones.promoted.is_some_and(|at| w.now() < at + SPREAD_TIME) {
                self.is_waiting = true;
            } else if !self.printed_promotions.contains(&promotion) {
                self.printed_promotions.push(promotion);
                let ended = recap.outage.filter(|outage| outage.is_over);
                self.printed_outages.extend(ended.map(|outage| outage.from));
                moments.extend(operations::takeover_moment(recap));
            }
        }
        moments
    }

    /// Returns the ends of the outages that were not printed with a failover.
    fn new_outages(&mut self, w: &World, account: &Account) -> Vec<KeyMoment> {
        let mut moments = Vec::new();
        for outage in &account.outages {
            if outage.span.is_over && self.printed_outages.insert(outage.span.from) {
                let length = outage.span.length().readable();
                let story = explain::outage::story(w, outage, &[]);
                let text = tr!(
                    "writes are back (outage: {length}; {story})",
                    "写入恢复（不可用时间 {length}；{story}）"
                );
                moments.push(KeyMoment { at: outage.span.to, text });
            }
        }
        moments
    }
}

fn may_end_outage(fact: &Fact) -> bool {
    match fact {
        Fact::Promoted { .. } | Fact::Ready { .. } | Fact::Resumed => true,
        Fact::Sentinel(event) => event.event == Kind::Promoted,
        _ => false,
    }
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
