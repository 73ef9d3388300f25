//! Reads all logs, and merges their lines and the user's faults into one list of events.

use std::ops::RangeInclusive;

use super::collector::{Collector, event};
use super::hosts::{self, LogWriter};
use super::scan::{LogScan, parse_line};
use super::secrets::without_secrets;
use super::{Blow, Known, MAX_EVENTS, MergedLogs, Source, ids};
use engine::base::{Bilingual, Error, Id, error, text};
use engine::params::Config;
use engine::redis::registry::Registry;
use engine::trace::read::{self, Line, Years};
use engine::trace::{Event, Fact, HostId};
use engine::world::net::NetModel;
use engine::world::plan::{NodeSpec, Plan};
use support::paste::Unwrapper;

/// Merges the logs.
pub(super) fn merge_logs<S: Source>(
    logs: &[S],
    known: &Known,
    within: &RangeInclusive<u64>,
) -> Result<MergedLogs, Vec<Error>> {
    let mut errors = duplicate_names(logs);
    let log_scans: Vec<LogScan> = logs.iter().map(|log| LogScan::scan(log, &mut errors)).collect();
    let writers = hosts::writers(logs, &log_scans);
    if writers.is_empty() && errors.is_empty() {
        errors.extend(
            logs.iter().map(|log| error!("this log is empty", "这份日志是空的").at(log.name())),
        );
    }
    let own_ids = ids::find(&writers, known, &mut errors);
    let mut names = hosts::registry(&writers, &own_ids);
    let year = first_year(&log_scans, known);
    let faults = faults(known, year, &writers, &mut names, &mut errors);
    if !errors.is_empty() {
        return Err(errors);
    }

    let within = dated(*within.start(), year)..=dated(*within.end(), year);
    let mut collector = Collector::new(writers.len(), year, names);
    let read = read_lines(logs, &log_scans, |host, mut line| {
        let writer = &writers[host.index()];
        line.clock = collector.with_year(host, line.clock);
        if writer.scan.failed_starts.contains(line.pid) {
            if within.contains(&line.clock) {
                collector.process_failed_start(host, &line);
            }
        } else if within.contains(&line.clock) {
            collector.process_line(host, &line);
        } else if line.clock < *within.start() {
            collector.process_earlier_line(host, &line);
        }
        if collector.events.len() > MAX_EVENTS {
            return Err(too_many_events());
        }
        Ok(())
    });
    read.map_err(|error| vec![error])?;

    let Collector { mut events, mut names, processes, warnings, activity, span, .. } = collector;
    events.extend(faults);
    events.sort_by_key(|event| event.at);
    hosts::name_nodes_without_logs(&events, &writers, &mut names);
    let mut notes = scan_notes(logs, &log_scans, &writers);
    notes.extend(ids::unidentified_note(&writers, &own_ids));
    let plan = plan(&writers, known);
    Ok(MergedLogs { events, names, processes, activity, warnings, plan, span, notes })
}

/// Returns the first year that a log or a fault names. Old versions of Redis log none.
fn first_year(log_scans: &[LogScan], known: &Known) -> Option<u64> {
    let logged = log_scans.iter().find_map(|scan| scan.year);
    logged.or(known.faults.iter().find_map(|fault| read::year(fault.clock)))
}

/// Puts a timestamp without a year into `year`.
fn dated(clock: u64, year: Option<u64>) -> u64 {
    Years::from(year).put(clock)
}

fn duplicate_names(logs: &[impl Source]) -> Vec<Error> {
    let mut errors = Vec::new();
    for (i, log) in logs.iter().enumerate() {
        if logs[..i].iter().any(|other| other.name() == log.name()) {
            errors.push(error!("two logs have the name {}", "有两份日志都叫 {}", log.name()));
        }
    }
    errors
}

/// Calls `visit` with each line and its writer, one log at a time, and oldest line first.
fn read_lines(
    logs: &[impl Source],
    log_scans: &[LogScan],
    mut visit: impl FnMut(HostId, Line<'_>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut first_host = 0;
    for (log, scan) in logs.iter().zip(log_scans) {
        let mut writers = scan.writers.clone();
        let mut unwrapper = Unwrapper::default();
        let mut on_line = |_: u64, text: &str| {
            let unwrapped = unwrapper.line(text);
            let Some(line) = parse_line(unwrapped.text) else { return Ok(()) };
            let host = HostId::new(first_host + writers.index_of(unwrapped.from, line.pid));
            visit(host, Line { text: &without_secrets(line.text), ..line })
        };
        if scan.is_newest_first() {
            log.read_back(&mut on_line)?;
        } else {
            log.read(&mut on_line)?;
        }
        first_host += scan.processes.len();
    }
    Ok(())
}

/// Returns the notes about lines and processes that are ignored.
fn scan_notes(
    logs: &[impl Source],
    log_scans: &[LogScan],
    writers: &[LogWriter<'_>],
) -> Vec<Bilingual> {
    let mut notes = Vec::new();
    for (log, scan) in logs.iter().zip(log_scans) {
        notes.extend(scan.notes(log.name()));
    }
    for LogWriter { name, scan } in writers {
        notes.extend(scan.failed_starts.first().map(|pid| second_process_note(name, pid)));
    }
    notes
}

fn second_process_note(log: &str, pid: u32) -> Bilingual {
    text!(
        "{log}: process {pid} failed to start while another one was running, so it does not count \
         as a restart",
        "{log}: 进程 {pid} 启动失败，当时另一个进程正在运行，因此不算重启"
    )
}

fn too_many_events() -> Error {
    error!(
        "more than {MAX_EVENTS} events: select a time range with --from and --to",
        "事件超过了 {MAX_EVENTS} 个：请用 --from 和 --to 选择时间段"
    )
}

/// Converts the user-supplied faults to events.
fn faults(
    known: &Known,
    year: Option<u64>,
    writers: &[LogWriter<'_>],
    names: &mut Registry,
    errors: &mut Vec<Error>,
) -> Vec<Event> {
    let mut out = Vec::new();
    for fault in &known.faults {
        let fact = match fault.blow {
            Blow::Killed => Fact::Killed,
            Blow::Paused => Fact::Paused,
            Blow::Resumed => Fact::Resumed,
        };
        let Some(host) = hosts::faulty_host(&fault.node, writers, names) else {
            errors.push(error!(
                "--fault names {}, but no log has that name. For a node without a log, give \
                 its address or id",
                "--fault 指定了 {}，但没有这个名字的日志。没有留下日志的节点，请用地址或 ID 指定",
                fault.node
            ));
            continue;
        };
        out.push(event(dated(fault.clock, year), host, fact));
    }
    out
}

/// Creates a plan with one cluster node per log. Each node is named after its log and uses the
/// supplied node timeout.
fn plan(writers: &[LogWriter<'_>], known: &Known) -> Plan {
    let mut conf = Config::default();
    conf.cluster_enabled = true;
    conf.cluster_node_timeout = known.node_timeout;
    let nodes = writers.iter().map(|writer| NodeSpec::new(writer.name.clone(), conf.clone()));
    Plan { network: NetModel::LAN, epoch_us: 0, ..Plan::new("logs", nodes.collect()) }
}
