//! The answer to the prompt's command `slot`: who owns a slot in each node's view, and its keys.

use engine::base::{Error, tr};
use engine::world::World;
use engine::world::probe::beliefs::SlotBelief;
use scenario::parse_slot;

const MAX_LISTED_KEYS: usize = 24;

/// Describes a slot, given its number or a key that hashes to it.
pub(crate) fn look_up(world: &World, text: &str) -> Result<Vec<String>, Error> {
    let slot = parse_slot(text)?;
    let mut lines = Vec::new();
    if text.parse::<u64>().is_err() {
        lines.push(tr!("The key {text} is in slot {slot}.", "键 {text} 在槽 {slot}。"));
    }
    let beliefs = world.slot_beliefs(slot);
    let mut opinions: Vec<(String, Vec<&str>)> = Vec::new();
    for belief in &beliefs {
        let opinion = describe(world, slot, belief);
        let believer = world.names.host_name(belief.believer);
        match opinions.iter_mut().find(|(known, _)| *known == opinion) {
            Some((_, believers)) => believers.push(believer),
            None => opinions.push((opinion, vec![believer])),
        }
    }
    for (opinion, believers) in opinions {
        lines.push(tr!("{}: {opinion}", "{}：{opinion}", believers.join(" ")));
    }
    for belief in beliefs.iter().filter(|belief| belief.keys > 0) {
        let node = world.names.host_name(belief.believer);
        let keys = world.keys_of_slot(belief.believer, slot, MAX_LISTED_KEYS).join(" ");
        let more = if belief.keys > MAX_LISTED_KEYS as u64 { " …" } else { "" };
        let count = belief.keys;
        lines.push(tr!(
            "Keys on {node} ({count}): {keys}{more}",
            "{node} 上的键（{count}）：{keys}{more}"
        ));
    }
    Ok(lines)
}

fn describe(world: &World, slot: u16, belief: &SlotBelief) -> String {
    let name = |host| world.names.host_name(host);
    let epoch = belief.epoch;
    let mut text = match belief.owner.map(name) {
        Some(owner) => tr!(
            "slot {slot} belongs to {owner}, in epoch {epoch}",
            "槽 {slot} 由 {owner} 负责，纪元 {epoch}"
        ),
        None => tr!("slot {slot} has no owner", "槽 {slot} 没有节点负责"),
    };
    if let Some(target) = belief.migrating_to.map(name) {
        text += &tr!(", migrating to {target}", "，正在迁往 {target}");
    }
    if let Some(source) = belief.importing_from.map(name) {
        text += &tr!(", importing from {source}", "，正在从 {source} 导入");
    }
    text
}
