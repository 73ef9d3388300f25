//! What single replies show by themselves, for a text that does not describe a whole deployment.
//! Each clue is a few sentences: what is wrong, and where to look next.

mod sentinel;
mod server;

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::meanings::meaning;
use crate::what_if::evidence::{Address, Fields, Role, skim};
use crate::what_if::is_loopback;
use engine::base::tr;
use support::paste::{Kind, kind};

/// Returns the clues of a text. The meanings of its errors come last, because they say least.
pub fn clues(text: &str) -> Vec<String> {
    let witnesses = skim(text);
    let replicas = witnesses.iter().filter(|witness| witness.fields.role() == Some(Role::Replica));
    let replicas = BTreeSet::from_iter(replicas.filter_map(|witness| witness.address.as_ref()));
    let named_masters = witnesses.iter().flat_map(sentinel::named_masters).collect();
    let mut found = Vec::new();
    for witness in &witnesses {
        found.extend(server::clues(witness));
        found.extend(sentinel::clues(witness, &replicas));
    }
    found.extend(witnesses.iter().filter_map(|it| other_master(&it.fields, &named_masters)));
    found.extend(text.lines().filter_map(meaning));
    found.extend(local_address(text, &named_masters));
    let mut seen = BTreeSet::new();
    found.retain(|clue| seen.insert(clue.clone()));
    found
}

/// Describes an address that clients are sent to, if it may only work near the servers.
fn local_address(text: &str, named: &BTreeSet<Address>) -> Option<String> {
    let is_slot_map = matches!(kind(text), Some(Kind::ClusterSlots | Kind::ClusterShards));
    let host = if is_slot_map {
        text.split(['"', ' ', '\r', '\n']).find(|word| is_loopback(word))?
    } else {
        let is_local = |host: &&str| is_loopback(host) || host.parse::<IpAddr>().is_err();
        named.iter().map(|master| master.host.as_str()).find(is_local)?
    };
    Some(tr!(
        "Clients are sent to {host}, wherever they run.",
        "无论客户端在哪里运行，都会被指向 {host}。"
    ))
}

/// Describes a replica whose master is not the one that the sentinels name.
fn other_master(replica: &Fields, named: &BTreeSet<Address>) -> Option<String> {
    let followed = replica.master()?;
    let master = named.first()?;
    (!named.contains(&followed)).then(|| {
        tr!(
            "A replica follows {followed}, but the sentinel names {master}. ROLE on {followed} \
             shows what that server is.",
            "有从节点跟随 {followed}，而哨兵给出的主节点是 {master}。\
             在 {followed} 上执行 ROLE，可以看到它的角色。"
        )
    })
}
