//! The approaches to masters with replicas, and to their sentinels.
//!
//! Where sentinels watch, only they promote. To go around them, a remedy would first have to make
//! them forget the master, and nobody would watch it if the remedy stopped there.

use std::cmp::Reverse;

use super::checks::{Permission, SENTINEL_PERMISSIONS, denies, is_in_sync};
use super::set::{ReplicationSet, active_nodes, master_of};
use crate::advice::operator::{Approach, DeadEnd, Intent, Operator, Side};
use crate::advice::remedy::{Condition, RemedyStep, StepArgument, password};
use crate::advice::standing::Standing;
use crate::explain::copies::{has_all_of, replication_holders};
use engine::redis::users::DEFAULT;
use engine::trace::HostId;
use engine::world::World;

pub(in crate::advice) const APPROACHES: &[Approach] = &[
    Approach { intent: Intent::Wait, run: wait_for_failovers },
    Approach { intent: Intent::Restore, run: restore_the_masters },
    Approach { intent: Intent::Replace, run: fail_over_and_restore },
    Approach { intent: Intent::Replace, run: restore_the_sentinels },
    Approach { intent: Intent::Replace, run: fail_over_and_restore_sentinels_first },
    Approach { intent: Intent::Replace, run: |operator| promote_by_hand(operator, best_candidate) },
    Approach { intent: Intent::Replace, run: |operator| promote_by_hand(operator, second_master) },
    Approach { intent: Intent::Fallback, run: fail_over_without_repairs },
    Approach {
        intent: Intent::Fallback,
        run: |operator| serve_on_one_side(operator, Side::Largest),
    },
    Approach {
        intent: Intent::Fallback,
        run: |operator| serve_on_one_side(operator, Side::SecondLargest),
    },
];

/// Returns the replication sets whose master is lost, or has become a replica.
fn sets_without_master(operator: &Operator<'_>) -> Vec<ReplicationSet> {
    let w = operator.world();
    let mut sets = ReplicationSet::all(w);
    sets.retain(|set| !Condition::IsMaster(vec![set.expected_master(w)]).holds_in(w));
    sets
}

fn absent_sentinels(w: &World, sets: &[ReplicationSet]) -> Vec<HostId> {
    let sentinels = sets.iter().flat_map(|set| &set.sentinels).copied();
    sentinels.filter(|&sentinel| !w.hosts[sentinel].is_active()).collect()
}

fn wait_for_failovers(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let sets = sets_without_master(operator);
    if sets.is_empty() {
        return Err(DeadEnd);
    }
    for set in sets {
        let is_watched = set.monitoring_sentinels(operator.world()).next().is_some();
        let heirs = set.replicas(operator.world());
        if !is_watched || heirs.is_empty() {
            return Err(DeadEnd);
        }
        operator.wait(Condition::IsMaster(heirs))?;
        wait_for_the_switch(operator, &set)?;
    }
    restore(operator)
}

/// Brings back only the sentinels at first, so that they can fail over by themselves.
fn restore_the_sentinels(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let absent = absent_sentinels(operator.world(), &sets_without_master(operator));
    if absent.is_empty() {
        return Err(DeadEnd);
    }
    operator.bring_back(&absent)?;
    wait_for_failovers(operator)
}

/// Until the sentinels name the new master, they would send clients to the old one if it came back.
fn wait_for_the_switch(operator: &mut Operator<'_>, set: &ReplicationSet) -> Result<(), DeadEnd> {
    let w = operator.world();
    let master = set.masters(w).next().ok_or(DeadEnd)?;
    let mut watchers = set.watchers(w);
    watchers.retain(|&sentinel| !w.is_cut_between(sentinel, master));
    for sentinel in watchers {
        operator.wait_briefly(Condition::Monitors {
            sentinel,
            group: set.group.clone(),
            master: None,
        })?;
    }
    Ok(())
}

/// Which of two masters wins depends on epochs, and only a run shows all of those.
fn restore_the_masters(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    if operator.diagnosis().standing() == Standing::Split && !operator.is_in_a_run() {
        return Err(DeadEnd);
    }
    restore(operator)
}

/// Brings everything back as it is, the masters first.
fn restore(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    operator.repair_running_nodes()?;
    let is_promoted = |step: &RemedyStep| {
        matches!(step, RemedyStep::Wait(Condition::IsMaster(_)) | RemedyStep::Retry(..))
    };
    let w = operator.world();
    let mut stopped_masters = Vec::new();
    if !operator.steps().any(is_promoted) {
        let sets = ReplicationSet::all(w);
        let heads = Vec::from_iter(sets.iter().map(|set| set.expected_master(w)));
        operator.bring_back(&heads)?;
    } else if !operator.is_in_a_run() {
        stopped_masters = operator.absent_masters();
    }
    operator.bring_back(&operator.diagnosis().members)?;
    for set in ReplicationSet::all(operator.world()) {
        authorize_sentinels(operator, &set);
    }
    for master in stopped_masters {
        operator.wait(Condition::IsReplica(master))?;
    }
    operator.fix_remaining(mend);
    Ok(())
}

fn fail_over_and_restore(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    request_failovers(operator)?;
    restore(operator)
}

/// A sentinel that comes back still names the former master, so that master has to stay away until
/// it has learned better. Only a run has clients that show the difference.
fn fail_over_and_restore_sentinels_first(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let sets = sets_without_master(operator);
    let absent = absent_sentinels(operator.world(), &sets);
    if absent.is_empty() || !operator.is_in_a_run() {
        return Err(DeadEnd);
    }
    request_failovers(operator)?;
    operator.bring_back(&absent)?;
    // No step may name a master that the sentinels were free to choose. Once a sentinel has found
    // the former master down, any working master is the new one.
    let is_choice_open = operator.steps().any(|step| !step.open_choice().is_empty());
    if is_choice_open {
        operator.act(RemedyStep::Sleep(operator.world().plan.detection_time() * 2));
    }
    for set in sets {
        let master = if is_choice_open { None } else { set.masters(operator.world()).next() };
        for &sentinel in set.sentinels.iter().filter(|sentinel| absent.contains(sentinel)) {
            operator.wait(Condition::Monitors { sentinel, group: set.group.clone(), master })?;
        }
    }
    restore(operator)
}

fn fail_over_without_repairs(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    request_failovers(operator)?;
    operator.disable_min_replicas();
    Ok(())
}

fn request_failovers(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    let sets = sets_without_master(operator);
    if sets.is_empty() {
        return Err(DeadEnd);
    }
    for set in sets {
        authorize_sentinels(operator, &set);
        let w = operator.world();
        let heirs = set.replicas(w);
        if heirs.is_empty() {
            return Err(DeadEnd);
        }
        let reached = |sentinel: HostId| {
            heirs.iter().filter(|&&heir| !w.is_cut_between(sentinel, heir)).count()
        };
        let watchers = set.watchers(w).into_iter();
        let sentinel =
            watchers.min_by_key(|&sentinel| Reverse(reached(sentinel))).ok_or(DeadEnd)?;
        // A sentinel refuses while its last INFO from the replicas is more than 5 s old.
        let arguments = vec![StepArgument::of(&set.group)];
        let command = RemedyStep::Command { node: sentinel, name: "SENTINEL FAILOVER", arguments };
        operator.take_step(RemedyStep::Retry(Box::new(command), heirs))?;
        wait_for_the_switch(operator, &set)?;
    }
    Ok(())
}

/// Makes the server that `choose` returns the master of each set that has no sentinels.
fn promote_by_hand(
    operator: &mut Operator<'_>,
    choose: fn(&World, &ReplicationSet, &[HostId]) -> Option<HostId>,
) -> Result<(), DeadEnd> {
    let mut promoted = Vec::new();
    for set in ReplicationSet::all(operator.world()) {
        let w = operator.world();
        let Some(heir) = choose(w, &set, &set.servers) else { continue };
        let is_only_master = heir == set.expected_master(w) && set.masters(w).all(|m| m == heir);
        if is_only_master || !set.sentinels.is_empty() {
            continue;
        }
        operator.bring_back(&[heir])?;
        make_master(operator, heir)?;
        repoint(operator, &set.servers, heir);
        promoted.push((set, heir));
    }
    if promoted.is_empty() {
        return Err(DeadEnd);
    }
    operator.repair_running_nodes()?;
    for (set, heir) in promoted {
        // Only running servers can be told: first those that were resumed, then the started ones.
        repoint(operator, &set.servers, heir);
        operator.bring_back(&set.servers)?;
        repoint(operator, &set.servers, heir);
    }
    restore(operator)
}

/// Gives every replication set a master among the nodes that reach each other.
fn serve_on_one_side(operator: &mut Operator<'_>, side: Side) -> Result<(), DeadEnd> {
    let side = operator.nodes_on(side)?;
    for set in sets_without_master(operator) {
        if !set.sentinels.is_empty() {
            return Err(DeadEnd);
        }
        let mut servers = set.servers.clone();
        servers.retain(|server| side.contains(server));
        let heir = best_candidate(operator.world(), &set, &servers).ok_or(DeadEnd)?;
        make_master(operator, heir)?;
        repoint(operator, &servers, heir);
    }
    operator.disable_min_replicas();
    Ok(())
}

/// Mends what is still wrong when all nodes run.
fn mend(operator: &mut Operator<'_>) -> Result<(), DeadEnd> {
    // No step may name a master that the sentinels were free to choose.
    if operator.steps().any(|step| !step.open_choice().is_empty()) {
        return Ok(());
    }
    for set in ReplicationSet::all(operator.world()) {
        let w = operator.world();
        let head = set.expected_master(w);
        let masters: Vec<HostId> = set.masters(w).collect();
        let master = if masters.contains(&head) {
            head
        } else {
            let candidates = if masters.is_empty() { &set.servers } else { &masters };
            best_candidate(w, &set, candidates).ok_or(DeadEnd)?
        };
        if master != head && !set.sentinels.is_empty() {
            continue;
        }
        make_master(operator, master)?;
        let mut servers = set.servers.clone();
        servers.retain(|&server| !follows(operator.world(), server, master, set.servers.len()));
        for &server in servers.iter().filter(|&&server| server != master) {
            operator.share_password(server, master);
        }
        repoint(operator, &servers, master);
    }
    Ok(())
}

/// Returns whether a replica gets its data from this master, directly or through others.
fn follows(w: &World, replica: HostId, master: HostId, hops: usize) -> bool {
    let above = |node: &HostId| w.host_at(master_of(w, *node)?);
    let mut chain = std::iter::successors(above(&replica), above).take(hops);
    is_in_sync(w, replica, hops) && chain.any(|node| node == master)
}

/// Returns the candidate with the most data. A stopped master is not one.
fn best_candidate(w: &World, set: &ReplicationSet, candidates: &[HostId]) -> Option<HostId> {
    let head = set.expected_master(w);
    let others = replication_holders(w, head).into_iter().map(|holder| holder.host);
    let best = others
        .chain(set.servers.clone())
        .find(|server| *server != head && candidates.contains(server));
    let may_lead = w.hosts[head].is_up() && candidates.contains(&head);
    if may_lead && best.is_none_or(|best| has_all_of(w, head, best)) {
        return Some(head);
    }
    best
}

/// Returns a second master, other than the [`best_candidate`] server.
fn second_master(w: &World, set: &ReplicationSet, candidates: &[HostId]) -> Option<HostId> {
    let mut masters: Vec<HostId> = set.masters(w).collect();
    if masters.len() <= 1 {
        return None;
    }
    masters.retain(|&master| Some(master) != best_candidate(w, set, candidates));
    masters.first().copied()
}

/// Gives the sentinels the password and the permissions that they need on the servers.
fn authorize_sentinels(operator: &mut Operator<'_>, set: &ReplicationSet) {
    let head = set.expected_master(operator.world());
    let mut user = None;
    for sentinel in set.watchers(operator.world()) {
        let Some(settings) = set.settings(operator.world(), sentinel) else { continue };
        let wanted = password(operator.world(), head);
        let is_wrong = !wanted.is_empty() && settings.auth_pass.as_deref() != Some(wanted);
        if is_wrong && settings.auth_user.is_none() {
            let words = [vec![StepArgument::of(&set.group)], login(operator, head)].concat();
            operator.command(sentinel, "SENTINEL SET", words);
        }
        user = Some(settings.auth_user.unwrap_or_else(|| DEFAULT.into()));
    }
    let Some(user) = user else { return };
    for &server in &set.servers {
        for Permission { example, rules, .. } in SENTINEL_PERMISSIONS {
            if denies(operator.world(), server, Some(&user), example) {
                let mut words = vec![StepArgument::of(&user)];
                words.extend(rules.iter().map(StepArgument::of));
                operator.command(server, "ACL SETUSER", words);
            }
        }
    }
}

/// Returns the arguments of SENTINEL SET with which sentinels log in to a server. Of real servers,
/// only the operator's own login is known.
fn login(operator: &Operator<'_>, server: HostId) -> Vec<StepArgument> {
    let mut words = vec![StepArgument::of("auth-pass"), StepArgument::Password(server)];
    if !operator.is_in_a_run() {
        words.extend([StepArgument::of("auth-user"), StepArgument::User(server)]);
    }
    words
}

/// Makes a server a master, unless it is one.
fn make_master(operator: &mut Operator<'_>, server: HostId) -> Result<(), DeadEnd> {
    if master_of(operator.world(), server).is_none() {
        return Ok(());
    }
    operator.command(server, "REPLICAOF NO ONE", []);
    operator.command(server, "CONFIG REWRITE", []);
    operator.wait_briefly(Condition::IsMaster(vec![server]))
}

/// Points the running servers to a master, unless they follow it already.
fn repoint(operator: &mut Operator<'_>, servers: &[HostId], master: HostId) {
    let w = operator.world();
    let follows = |server| master_of(w, server).and_then(|at| w.host_at(at)) == Some(master);
    let strays = active_nodes(w, servers).filter(|&server| server != master && !follows(server));
    for server in Vec::from_iter(strays) {
        operator.share_password(server, master);
        operator.command(
            server,
            "REPLICAOF",
            [StepArgument::Host(master), StepArgument::Port(master)],
        );
        operator.command(server, "CONFIG REWRITE", []);
    }
}
