//! SENTINEL subcommands that return information: masters, replicas, sentinels, addresses.

use super::{ConnId, Cx, Reply, Sentinel, Value, Words, granted, integer, refuse, text};
use crate::base::address;
use crate::redis::sentinel::state::{GroupId, InstanceId, Ms, time_since};
use crate::redis::server::commands::{NOT_AN_INTEGER, error};

pub const NO_SUCH_MASTER: &str = "No such master with that name";

/// Looks up the group for the master name in `words[2]`.
///
/// # Errors
/// The error reply if there is no such master. redis: sentinelGetMasterByNameOrReplyError @7.0.15
pub fn named(s: &Sentinel, words: &Words) -> Result<GroupId, Value> {
    s.group(&text(&words[2])).ok_or_else(|| error(NO_SUCH_MASTER))
}

fn list(s: &Sentinel, cx: &Cx<'_>, all: impl Iterator<Item = InstanceId>) -> Reply {
    let now = cx.now.ms() as Ms;
    Some(Value::Array(all.map(|x| s.view(x, now)).collect()))
}

pub fn masters(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, _: &Words) -> Reply {
    list(s, cx, s.order.iter().map(|&g| s.groups[g].me))
}

pub fn master(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    Some(s.view(s.groups[g].me, cx.now.ms() as Ms))
}

/// SENTINEL REPLICAS name. Omits replicas with `replica-announced no`. redis:
/// addReplyDictOfRedisInstances @7.0.15
pub fn replicas(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    let announced = |r: &InstanceId| s.instances[*r].slave.announced != 0;
    list(s, cx, s.groups[g].replicas.iter().copied().filter(announced))
}

pub fn sentinels(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let g = granted!(named(s, words));
    list(s, cx, s.groups[g].sentinels.iter().copied())
}

/// SENTINEL GET-MASTER-ADDR-BY-NAME name
pub fn address(s: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let Some(g) = s.group(&text(&words[2])) else { return Some(Value::NilArray) };
    let addr = s.announced(s.current_master(g));
    Some(Value::bulks([address::shown(addr.ip), addr.port.to_string()]))
}

/// SENTINEL IS-MASTER-DOWN-BY-ADDR ip port epoch id
pub fn is_master_down(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let (Some(port), Some(epoch)) = (integer(&words[3]), integer(&words[4])) else {
        return refuse(NOT_AN_INTEGER);
    };
    Some(s.is_master_down(cx, &text(&words[2]), port, epoch as u64, &text(&words[5])))
}

/// SENTINEL INFO-CACHE name... redis: sentinelCommand @7.0.15
pub fn info_cache(s: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let now = cx.now.ms() as Ms;
    let wanted: Vec<String> = words[2..].iter().map(|w| text(w)).collect();
    let mut out = Vec::new();
    for &g in s.order.iter().filter(|&&g| wanted.iter().any(|w| **w == *s.groups[g].name)) {
        let group = &s.groups[g];
        out.push(Value::bulk(&*group.name));
        // As in Redis, all ages are 0 until the master's first INFO reply has arrived.
        let known = s.master(g).info_refresh.is_some();
        let entry = |x: InstanceId| {
            let x = &s.instances[x];
            let age = if known { time_since(x.info_refresh, now) } else { 0 };
            Value::Array(vec![
                Value::Int(age),
                x.info.as_ref().map_or(Value::Nil, |i| Value::bulk(&**i)),
            ])
        };
        let all = [group.me].into_iter().chain(group.replicas.iter().copied());
        out.push(Value::Array(all.map(entry).collect()));
    }
    Some(Value::Array(out))
}
