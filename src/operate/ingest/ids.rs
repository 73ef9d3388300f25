//! Determines which node wrote each log.

use std::collections::BTreeSet;

use super::Known;
use super::hosts::LogWriter;
use super::scan::{MAX_IDS, ProcessScan};
use engine::base::{Bilingual, Error, error, listed, text};
use engine::redis::registry::NodeName;
use support::shell_quote;

/// Returns the id of the node or sentinel that wrote each log, or `None` where it is unknown. In
/// order of preference, uses:
/// - the id supplied by the user
/// - the id that the process logged as its own
/// - the id that others voted for in an epoch that the process won
/// - for a master that stepped down, the only id that others marked FAIL unknown to it
/// - the only unassigned id that other logs mention and this log does not, unless the same holds
///   for another log
pub(super) fn find(
    writers: &[LogWriter<'_>],
    known: &Known,
    errors: &mut Vec<Error>,
) -> Vec<Option<String>> {
    let scans: Vec<&ProcessScan> = writers.iter().map(|writer| writer.scan).collect();
    let mut own: Vec<Option<String>> = scans.iter().map(|scan| scan.own_id.clone()).collect();
    for (name, id) in &known.ids {
        match check_given_id(writers, name, id) {
            Ok(log) => own[log] = Some(id.clone()),
            Err(error) => errors.push(error),
        }
    }
    for (scan, own) in scans.iter().zip(&mut own) {
        if own.is_none() {
            *own = elected(scan, &scans);
        }
    }
    assign_to_replaced_masters(&scans, &mut own);
    assign_by_elimination(&scans, &mut own);
    own
}

/// Checks `--node NAME=ID`, and returns the index of the log.
fn check_given_id(writers: &[LogWriter<'_>], name: &str, id: &str) -> Result<usize, Error> {
    if NodeName::from_hex(id).is_none() {
        return Err(error!(
            "`{id}` is not a node id: expected 40 lower-case hex digits",
            "`{id}` 不是节点 ID：应为 40 位小写十六进制数"
        ));
    }
    writers.iter().position(|writer| writer.name == name).ok_or_else(|| {
        error!(
            "--node names {name}, but no log has that name",
            "--node 指定了 {name}，但没有这个名字的日志"
        )
    })
}

/// Asks for the ids of the cluster nodes that [`find`] has left unknown, if there are any.
pub(super) fn unidentified_note(
    writers: &[LogWriter<'_>],
    own: &[Option<String>],
) -> Option<Bilingual> {
    let is_cluster = writers.iter().any(|writer| !writer.scan.mentioned.is_empty());
    if !is_cluster {
        return None;
    }
    let servers = unidentified(own).map(|log| &writers[log]).filter(|writer| writer.scan.is_server);
    let unclear: Vec<&str> = servers.map(|writer| writer.name.as_str()).collect();
    let first = unclear.first()?;
    Some(text!(
        "it is not clear which node wrote {}: add `--node {}=ID`",
        "无法确定 {} 是哪个节点的日志：请加上 `--node {}=ID`",
        listed(&unclear),
        shell_quote(first)
    ))
}

/// Returns the indexes of the logs whose id is unknown.
fn unidentified(own: &[Option<String>]) -> impl Iterator<Item = usize> {
    (0..own.len()).filter(|&log| own[log].is_none())
}

/// The only id that fits a log.
struct IdGuess<'a> {
    log: usize,
    id: &'a str,
}

/// Makes a guess for each unidentified log, and returns those whose id fits no other log.
fn uncontested_guesses<'a>(
    own: &[Option<String>],
    guess: impl Fn(usize) -> Option<&'a str>,
) -> Vec<IdGuess<'a>> {
    let ids: Vec<_> = unidentified(own).map(guess).collect();
    let mut guesses = Vec::new();
    for (log, &id) in unidentified(own).zip(&ids) {
        if let Some(id) = id
            && ids.iter().filter(|other| **other == Some(id)).count() == 1
        {
            guesses.push(IdGuess { log, id });
        }
    }
    guesses
}

fn assign_to_replaced_masters(scans: &[&ProcessScan], own: &mut [Option<String>]) {
    let guesses = uncontested_guesses(own, |log| replaced(scans[log], scans, own));
    for IdGuess { log, id } in guesses {
        own[log] = Some(id.to_string());
    }
}

/// Gives each server the only unassigned id that other logs mention and its own does not.
fn assign_by_elimination(scans: &[&ProcessScan], own: &mut [Option<String>]) {
    if scans.iter().any(|scan| scan.mentioned.len() > MAX_IDS) {
        return;
    }
    let demotions = scans.iter().filter_map(|scan| scan.stepped_down.as_ref());
    let successors: Vec<&str> = demotions.map(|demotion| demotion.successor_id.as_str()).collect();
    let mut free: BTreeSet<&str> =
        scans.iter().flat_map(|scan| scan.mentioned.keys()).map(String::as_str).collect();
    for taken in own.iter().flatten().chain(scans.iter().flat_map(|scan| &scan.former_ids)) {
        free.remove(taken.as_str());
    }
    loop {
        let guesses = uncontested_guesses(own, |log| only_fit(scans[log], &free, &successors));
        let found = guesses.iter().find(|it| !has_missed_mark(scans[it.log], scans, it.id));
        let Some(&IdGuess { log, id }) = found else { break };
        own[log] = Some(id.to_string());
        free.remove(id);
    }
}

/// Returns the only one of the `free` ids that a server can have.
fn only_fit<'a>(
    scan: &ProcessScan,
    free: &BTreeSet<&'a str>,
    successors: &[&str],
) -> Option<&'a str> {
    let mut fitting = free.iter().copied().filter(|id| {
        // Only a replica can have become a successor.
        (scan.was_replica || !successors.contains(id)) && !scan.mentioned.contains_key(*id)
    });
    let first = fitting.next()?;
    (scan.is_server && fitting.next().is_none()).then_some(first)
}

/// Returns whether a log begins after the others have marked a node FAIL. Its silence about that
/// node then means nothing.
fn has_missed_mark(scan: &ProcessScan, scans: &[&ProcessScan], id: &str) -> bool {
    let last_mark = scans.iter().filter_map(|other| other.marked.get(id)).max();
    last_mark.is_some_and(|&last| scan.earliest > Some(last))
}

/// Returns the only node that others marked FAIL between the beginning of a log and the moment
/// its writer stepped down, and that this log never mentions. Every node is told about a FAIL mark,
/// except the one that has failed.
fn replaced<'a>(
    scan: &ProcessScan,
    scans: &[&'a ProcessScan],
    own: &[Option<String>],
) -> Option<&'a str> {
    let span = scan.earliest?..=scan.stepped_down.as_ref()?.at;
    let mut ids = BTreeSet::new();
    for (id, at) in scans.iter().flat_map(|scan| &scan.marked) {
        let is_taken = own.iter().flatten().any(|taken| taken == id);
        if span.contains(at) && !is_taken && !scan.mentioned.contains_key(id) {
            ids.insert(id.as_str());
        }
    }
    if ids.len() == 1 { ids.pop_first() } else { None }
}

/// Returns the node that others voted for in the epochs won by the writer of a log.
fn elected(scan: &ProcessScan, scans: &[&ProcessScan]) -> Option<String> {
    let votes = scans.iter().flat_map(|voter| &voter.granted);
    let mut ids =
        votes.filter(|vote| scan.won.contains(&vote.epoch)).map(|vote| &vote.candidate_id);
    let first = ids.next()?;
    ids.all(|id| id == first).then(|| first.clone())
}
