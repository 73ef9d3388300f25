//! Translates the replies of sentinels.

use super::{ListedSetting, PRIORITY, Translator};
use crate::base::tr;
use crate::operate::what_if::evidence::{Address, Witness};
use crate::operate::what_if::sentinels::{ASKED, Part, Watch};
use crate::scenario::draft::{Draft, Sentinels};
use crate::support::report::abbreviated_names;

/// Returns the master, its working replicas and all sentinels. `asked` is the address of the
/// sentinel that has listed them.
pub(super) fn draft(
    watch: &Watch,
    asked: Option<&Address>,
    translator: &mut Translator<'_>,
) -> Draft {
    let mut nodes = Vec::new();
    let mut hosts = Vec::new();
    let mut left_out = Vec::new();
    let mut revived = Vec::new();
    for process in &watch.processes {
        if process.part == Part::Replica && (process.down || process.stale) {
            left_out.push(&process.addr);
            continue;
        }
        if process.down {
            revived.push(&process.addr);
        }
        if process.host == ASKED {
            hosts.push(host_of_asked(watch, asked, translator));
        } else if process.part == Part::Sentinel {
            hosts.push(process.host.clone());
        } else {
            let master = (process.part == Part::Replica).then_some(0);
            let witness = translator.witness_at(&process.addr);
            let priority = process.priority.to_string();
            let listed = ListedSetting { name: PRIORITY, value: &priority };
            nodes.push(translator.node(&process.host, master, witness, listed));
        }
    }
    nodes.sort_by_key(|node| node.master);
    let mut draft = Draft::of_nodes(nodes, false);
    draft.sentinels = Some(sentinels(watch, asked, hosts, translator));
    if !left_out.is_empty() {
        let replicas = abbreviated_names(&left_out);
        draft.remarks.leave_out(tr!(
            "Replicas that are down or disconnected: {replicas}.",
            "已下线或已断开的从节点：{replicas}。"
        ));
    }
    if !revived.is_empty() {
        let names = abbreviated_names(&revived);
        draft.remarks.assume(tr!(
            "The master and all sentinels work at the start, including {names}.",
            "开始时主节点和所有哨兵都正常，包括 {names}。"
        ));
    }
    draft
}

fn host_of_asked(
    watch: &Watch,
    asked: Option<&Address>,
    translator: &mut Translator<'_>,
) -> String {
    if let Some(address) = asked
        && watch.processes.iter().any(|process| process.host == address.host)
    {
        return address.host.clone();
    }
    translator.remarks.assume(tr!(
        "The sentinel that was asked has a host of its own, `{ASKED}`.",
        "被询问的哨兵独占一台主机，名为 `{ASKED}`。"
    ));
    ASKED.into()
}

fn sentinels(
    watch: &Watch,
    asked: Option<&Address>,
    hosts: Vec<String>,
    translator: &mut Translator<'_>,
) -> Sentinels {
    let mut witnesses: Vec<&Witness> = translator.evidence.witnesses.iter().collect();
    witnesses.retain(|witness| !witness.records.is_empty());
    witnesses.sort_by_key(|witness| witness.address.as_ref() != asked);
    let records = witnesses.iter().flat_map(|witness| &witness.records);
    let masters = records.filter(|record| record.get("name") == Some(&watch.name));

    let mut sentinels = Sentinels::new(hosts.len());
    sentinels.places.hosts = hosts;
    sentinels.version = Some(translator.version(witnesses.first().copied()));
    sentinels.set_name(&watch.name, &mut translator.remarks);
    for setting in Sentinels::NUMBERS {
        let mut values = masters.clone().filter_map(|master| master.get(setting));
        let value = values.next().map_or("", String::as_str);
        if !value.parse().is_ok_and(|number| sentinels.set_number(setting, number)) {
            translator.assume_default(setting);
        } else if values.any(|other| other != value) {
            translator.remarks.assume(tr!(
                "All sentinels have `{setting}` {value}, although theirs differ.",
                "所有哨兵的 `{setting}` 都取 {value}，尽管它们的设置并不相同。"
            ));
        }
    }
    sentinels
}
