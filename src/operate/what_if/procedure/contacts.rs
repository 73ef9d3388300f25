//! What the script of a procedure has to know about each process.

use crate::what_if::rearrange::host_name;
use analysis::{Contact, CopySource, Holding, StateSign};
use engine::base::{Id as _, tr};
use engine::redis_output::{Address, is_loopback};
use engine::trace::HostId;
use support::printable;

/// Returns the contact of an existing process. Among remote processes, a loopback address says
/// nothing about where it runs.
pub(super) fn existing_contact(address: &str, has_remote: bool) -> Contact {
    let known = Address::parse(address).filter(|at| !(has_remote && at.is_loopback()));
    Contact { name: address.into(), address: known, ..Contact::default() }
}

/// Returns the contact of a process that the operator starts on a host.
pub(super) fn new_contact(name: &str, host: &str) -> Contact {
    let shown = host_name(host).replace('\n', " ");
    Contact {
        name: tr!("{name} on {}", "{name}（{}）", printable(&shown)),
        is_new: true,
        machine: Some(host.into()),
        ..Contact::default()
    }
}

/// Tells the script what to copy of an existing server, and how to check its role. `shard` is its
/// master, or the server itself.
pub(super) fn add_data(contact: &mut Contact, shard: usize, source: CopySource) {
    let lines = match source {
        CopySource::Memory => vec!["role:master".into()],
        CopySource::Master => vec!["role:slave".into(), "master_link_status:up".into()],
        CopySource::Files => Vec::new(),
    };
    if !lines.is_empty() {
        contact.signs.push(StateSign::Reply { question: "info replication".into(), lines });
    }
    contact.holding = Some(Holding {
        shard: HostId::new(shard),
        source,
        is_troubled: false,
        is_contested: false,
        keys: None,
        bytes: None,
        is_unlinked: false,
    });
}

pub(super) fn is_remote(address: &str) -> bool {
    address.rsplit_once(':').is_some_and(|(host, _)| !is_loopback(host))
}
