//! SENTINEL subcommands that return information: masters, replicas, sentinels, addresses.

use super::{ConnId, Cx, Reply, Sentinel, Value, Words, integer, refuse, text};
use crate::redis::sentinel::state::{GroupId, InstanceId, Ms, time_since};
use crate::redis::server::commands::{NOT_AN_INTEGER, error};

pub const NO_SUCH_MASTER: &str = "No such master with that name";

/// Looks up the group for the master name in `words[2]`.
///
/// # Errors
/// The error reply if there is no such master. redis: sentinelGetMasterByNameOrReplyError @7.0.15
pub fn named_group(sentinel: &Sentinel, words: &Words) -> Result<GroupId, Value> {
    sentinel.group(&text(&words[2])).ok_or_else(|| error(NO_SUCH_MASTER))
}

fn list_instances(
    sentinel: &Sentinel,
    cx: &Cx<'_>,
    all: impl Iterator<Item = InstanceId>,
) -> Reply {
    let now = cx.now.ms() as Ms;
    Ok(Value::Array(all.map(|instance_id| sentinel.describe_instance(instance_id, now)).collect()))
}

pub fn masters(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, _: &Words) -> Reply {
    list_instances(
        sentinel,
        cx,
        sentinel.group_order.iter().map(|&group_id| sentinel.master_id(group_id)),
    )
}

pub fn master(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    Ok(sentinel.describe_instance(sentinel.master_id(group_id), cx.now.ms() as Ms))
}

/// SENTINEL REPLICAS name. Omits replicas with `replica-announced no`.
///
/// redis: addReplyDictOfRedisInstances @7.0.15
pub fn replicas(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    let announced = |replica_id: &InstanceId| sentinel.instances[*replica_id].slave.announced != 0;
    list_instances(
        sentinel,
        cx,
        sentinel.groups[group_id].replicas.iter().copied().filter(announced),
    )
}

pub fn sentinels(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    list_instances(sentinel, cx, sentinel.groups[group_id].sentinels.iter().copied())
}

/// SENTINEL GET-MASTER-ADDR-BY-NAME name
pub fn get_master_addr(sentinel: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let Some(group_id) = sentinel.group(&text(&words[2])) else { return Ok(Value::NilArray) };
    let addr = sentinel.announced_addr(sentinel.current_master(group_id));
    Ok(Value::bulks([addr.ip.to_string(), addr.port.to_string()]))
}

/// SENTINEL IS-MASTER-DOWN-BY-ADDR ip port epoch id
pub fn is_master_down(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let (Some(port), Some(epoch)) = (integer(&words[3]), integer(&words[4])) else {
        return refuse(NOT_AN_INTEGER);
    };
    Ok(sentinel.answer_is_master_down(cx, &text(&words[2]), port, epoch as u64, &text(&words[5])))
}

/// SENTINEL INFO-CACHE name... redis: sentinelCommand @7.0.15
pub fn info_cache(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let now = cx.now.ms() as Ms;
    let wanted: Vec<String> = words[2..].iter().map(|w| text(w)).collect();
    let mut out = Vec::new();
    for &group_id in sentinel
        .group_order
        .iter()
        .filter(|&&group_id| wanted.iter().any(|w| **w == *sentinel.groups[group_id].name))
    {
        let group = &sentinel.groups[group_id];
        out.push(Value::bulk(&*group.name));
        // As in Redis, all ages are 0 until the master's first INFO reply has arrived.
        let known = sentinel.master(group_id).info_refresh.is_some();
        let entry = |instance_id: InstanceId| {
            let instance = &sentinel.instances[instance_id];
            let age = if known { time_since(instance.info_refresh, now) } else { 0 };
            Value::Array(vec![
                Value::Int(age),
                instance.info.as_ref().map_or(Value::Nil, |info| Value::bulk(&**info)),
            ])
        };
        let all = group.servers();
        out.push(Value::Array(all.map(entry).collect()));
    }
    Ok(Value::Array(out))
}
