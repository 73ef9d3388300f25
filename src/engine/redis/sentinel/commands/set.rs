//! Changing settings at runtime: SENTINEL SET, SENTINEL CONFIG and SENTINEL DEBUG.

use std::sync::Arc;

use super::instances::named_group;
use super::monitor::flush_and_reply;
use super::{Bytes, ConnId, Cx, Reply, Sentinel, Value, Words, integer, refuse, text};
use crate::base::release::{REDIS_7_2, Release, VALKEY_8_0};
use crate::params::{Config, Source, sentinel::yes_no};
use crate::redis::sentinel::Periods;
use crate::redis::sentinel::state::{GroupId, Ms};
use crate::resp::glob_match;
use crate::trace::sentinel::{Detail, Kind};

const SCRIPTS_DENIED: &str = "Reconfiguration of scripts path is denied for security reasons. \
                              Check the deny-scripts-reconfig configuration directive in your \
                              Sentinel configuration";

/// SENTINEL SET name option value [option value...]. If an option is invalid, the earlier ones stay
/// applied.
///
/// redis: sentinelSetCommand @7.0.15
pub fn set(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let group_id = named_group(sentinel, words)?;
    let mut rest = &words[3..];
    let mut changes = 0;
    while let Some((option, more)) = rest.split_first() {
        let name = text(option);
        let taken = match set_option(sentinel, cx, group_id, &name, more) {
            Ok(taken) => taken,
            Err(why) => {
                if changes > 0 {
                    sentinel.flush_config(cx);
                }
                return refuse(why);
            }
        };
        changes += 1;
        let values: Vec<String> = more[..taken].iter().map(|w| text(w)).collect();
        let shown =
            if name.eq_ignore_ascii_case("auth-pass") { "******".into() } else { values.join(" ") };
        sentinel.emit_master_event(
            cx,
            Kind::Set,
            group_id,
            Detail::Words(format!("{name} {shown}").into()),
        );
        rest = &more[taken..];
    }
    flush_and_reply(sentinel, cx)
}

/// Sets one option. Returns the number of arguments consumed as its value.
fn set_option(
    sentinel: &mut Sentinel,
    cx: &mut Cx<'_>,
    group_id: GroupId,
    option: &str,
    values: &[Bytes],
) -> Result<usize, String> {
    let unknown = || format!("Unknown option or number of arguments for SENTINEL SET '{option}'");
    let value = values.first().ok_or_else(unknown)?;
    let bad =
        |word: &[u8]| format!("Invalid argument '{}' for SENTINEL SET '{option}'", text(word));
    let number = |least: i64| integer(value).filter(|&n| n >= least).ok_or_else(|| bad(value));
    let non_empty = || Some(text(value)).filter(|t| !t.is_empty());
    let group = &mut sentinel.groups[group_id];
    match option.to_ascii_lowercase().as_str() {
        "down-after-milliseconds" => {
            sentinel.master_mut(group_id).down_after = number(1)?;
            sentinel.propagate_down_after(group_id);
        }
        "failover-timeout" => group.failover_timeout = number(1)?,
        "parallel-syncs" => group.parallel_syncs = number(1)?,
        "quorum" => group.quorum = number(1)?,
        "master-reboot-down-after-period" if cx.rules.sentinel.reboot_down_after => {
            group.reboot_down_after = number(0)?;
        }
        "primary-reboot-down-after-period" if cx.release().includes(VALKEY_8_0) => {
            group.reboot_down_after = number(0)?;
        }
        "notification-script" | "client-reconfig-script"
            if sentinel.settings.deny_scripts_reconfig =>
        {
            return Err(SCRIPTS_DENIED.into());
        }
        "notification-script" if cx.refused.script && !value.is_empty() => {
            return Err("Notification script seems non existing or non executable".into());
        }
        "client-reconfig-script" if cx.refused.script && !value.is_empty() => {
            return Err("Client reconfiguration script seems non existing or non executable".into());
        }
        "notification-script" => group.notification_script = non_empty(),
        "client-reconfig-script" => group.client_reconfig_script = non_empty(),
        "auth-pass" => {
            group.auth_pass = non_empty();
            sentinel.drop_connections(cx, group_id);
        }
        "auth-user" => {
            group.auth_user = non_empty();
            sentinel.drop_connections(cx, group_id);
        }
        "rename-command" => {
            let [old, new, ..] = values else { return Err(unknown()) };
            if old.is_empty() || new.is_empty() {
                return Err(bad(if new.is_empty() { new } else { old }));
            }
            let old = text(old);
            let new = text(new);
            let renamed = &mut group.renamed;
            renamed.retain(|(o, _)| !o.eq_ignore_ascii_case(&old));
            if !old.eq_ignore_ascii_case(&new) {
                renamed.push((old, new));
            }
            sentinel.hello_version += 1;
            return Ok(2);
        }
        _ => return Err(unknown()),
    }
    Ok(1)
}

/// The first release whose SENTINEL CONFIG takes several options, and knows `loglevel`.
const SEVERAL_OPTIONS: Release = REDIS_7_2;

/// SENTINEL CONFIG GET glob..., SENTINEL CONFIG SET option value...
///
/// redis: sentinelConfigSetCommand, sentinelConfigGetCommand @7.0.15
pub fn config(sentinel: &mut Sentinel, cx: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    let takes_several = cx.release().includes(SEVERAL_OPTIONS);
    let rest = &words[3..];
    match (text(&words[2]).to_ascii_lowercase().as_str(), rest.len()) {
        ("set", 2) => config_set(sentinel, cx, rest),
        ("get", 1) => config_get(sentinel, cx, rest),
        ("set", 3..) if takes_several => config_set(sentinel, cx, rest),
        ("get", 2..) if takes_several => config_get(sentinel, cx, rest),
        _ if takes_several => refuse(
            "Only SENTINEL CONFIG GET <param> [<param> <param> ...]/ SET <param> <value> [<param> \
             <value> ...] are supported.",
        ),
        _ => refuse("Only SENTINEL CONFIG GET <option> / SET <option> <value> are supported."),
    }
}

/// Applies all options or, if one is invalid, none.
fn config_set(sentinel: &mut Sentinel, cx: &mut Cx<'_>, words: &Words) -> Reply {
    let known = config_values(sentinel, cx);
    let mut settings = sentinel.settings.clone();
    let mut conf = sentinel.conf.clone();
    let mut changed: Vec<String> = Vec::new();
    for pair in words.chunks(2) {
        let option = text(&pair[0]);
        let name = option.to_ascii_lowercase();
        if !known.iter().any(|(other, _)| *other == name) {
            return refuse(format!("Invalid argument '{option}' to SENTINEL CONFIG SET"));
        }
        if changed.contains(&name) {
            return refuse(format!("Duplicate argument '{option}' to SENTINEL CONFIG SET"));
        }
        let Some(value) = pair.get(1) else {
            return refuse(format!("Missing argument '{option}' value"));
        };
        let shown = text(value);
        let non_empty = Some(shown.clone()).filter(|t| !t.is_empty());
        let port = integer(value).filter(|port| (0..=65_535).contains(port));
        match (name.as_str(), yes_no(&shown), port) {
            ("resolve-hostnames", Some(on), _) => settings.resolve_hostnames = on,
            ("announce-hostnames", Some(on), _) => settings.announce_hostnames = on,
            // An empty address does not unset the option. Hello messages then contain an empty
            // string.
            ("announce-ip", ..) => settings.announce_ip = Some(shown),
            ("announce-port", _, Some(port)) => settings.announce_port = port,
            ("sentinel-user", ..) => settings.sentinel_user = non_empty,
            ("sentinel-pass", ..) => settings.sentinel_pass = non_empty,
            ("loglevel", ..) if set_loglevel(Arc::make_mut(&mut conf), cx, &shown) => {}
            _ => {
                return refuse(format!(
                    "Invalid value '{shown}' to SENTINEL CONFIG SET '{option}'"
                ));
            }
        }
        changed.push(name);
    }
    sentinel.settings = settings;
    sentinel.conf = conf;
    sentinel.hello_version += 1;
    sentinel.flush_config(cx);
    if changed.iter().any(|name| name == "sentinel-user" || name == "sentinel-pass") {
        sentinel.drop_peer_connections(cx);
    }
    Ok(Value::ok())
}

/// Returns false if the release has no such level.
fn set_loglevel(conf: &mut Config, cx: &Cx<'_>, level: &str) -> bool {
    conf.adapt(cx.release());
    conf.set("loglevel", &[level], Source::ConfigSet).is_ok()
}

/// Returns the options of SENTINEL CONFIG with their values.
fn config_values(sentinel: &Sentinel, cx: &Cx<'_>) -> Vec<(&'static str, String)> {
    let yes_no = |on: bool| if on { "yes" } else { "no" }.to_string();
    let or_empty = |value: &Option<String>| value.clone().unwrap_or_default();
    let settings = &sentinel.settings;
    let mut all = vec![
        ("resolve-hostnames", yes_no(settings.resolve_hostnames)),
        ("announce-hostnames", yes_no(settings.announce_hostnames)),
        ("announce-ip", or_empty(&settings.announce_ip)),
        ("announce-port", settings.announce_port.to_string()),
        ("sentinel-user", or_empty(&settings.sentinel_user)),
        ("sentinel-pass", or_empty(&settings.sentinel_pass)),
    ];
    if cx.release().includes(SEVERAL_OPTIONS) {
        all.push(("loglevel", sentinel.conf.value("loglevel").unwrap_or_default().to_string()));
    }
    all
}

fn config_get(sentinel: &Sentinel, cx: &Cx<'_>, patterns: &Words) -> Reply {
    let mut left = config_values(sentinel, cx);
    let mut found = Vec::new();
    for pattern in patterns {
        found.extend(left.extract_if(.., |(name, _)| glob_match(pattern, name.as_bytes(), true)));
    }
    Ok(Value::fields(found.into_iter().map(|(name, value)| (name, Value::bulk(value)))))
}

/// SENTINEL DEBUG [name ms...].
///
/// redis: sentinelSetDebugConfigParameters, addReplySentinelDebugInfo, sentinel_info_period @7.0.15
pub fn debug(sentinel: &mut Sentinel, _: &mut Cx<'_>, _: ConnId, words: &Words) -> Reply {
    if words.len() == 2 {
        let value =
            |field: fn(&mut Periods) -> &mut Ms| field(&mut sentinel.periods.clone()).to_string();
        let all = Periods::TABLE.iter();
        let shown =
            all.map(|&(name, field)| (Value::bulk(name.to_uppercase()), Value::bulk(value(field))));
        return Ok(Value::Map(shown.collect()));
    }
    for pair in words[2..].chunks(2) {
        let option = text(&pair[0]);
        let found = Periods::TABLE.iter().find(|(name, _)| name.eq_ignore_ascii_case(&option));
        let (Some((_, field)), Some(value)) = (found, pair.get(1)) else {
            return refuse(format!(
                "Unknown option or number of arguments for SENTINEL DEBUG '{option}'"
            ));
        };
        let Some(ms) = integer(value).filter(|&ms| ms > 0) else {
            return refuse(format!(
                "Invalid argument '{}' for SENTINEL DEBUG '{option}'",
                text(value)
            ));
        };
        *field(&mut sentinel.periods) = ms;
    }
    Ok(Value::ok())
}
