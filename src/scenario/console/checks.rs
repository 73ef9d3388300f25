//! Checks a console line before it runs, so that a typo or a fault that cannot apply is reported
//! instead of being dropped silently.

use engine::base::{Bilingual, Error, Localized, error, localized, text};
use engine::params::{mistyped, nearest};
use engine::redis::server::command::{self, COMMANDS};
use engine::redis::server::commands::absent::is_unsupported;
use engine::trace::HostId;
use engine::world::{World, plan::Action, probe::view::Process};

pub const NOT_FORMED: Localized =
    localized("Wait until all nodes are ready.", "请等所有节点就绪。");

/// Checks that the words start with a command of Redis or Sentinel.
///
/// # Errors
/// Names the unknown command, and suggests a similar one of Redis or from `verbs`.
pub(crate) fn check_spelling(words: &[String], verbs: &[&str]) -> Result<(), Error> {
    let typed = &words[0];
    let name = typed.to_lowercase();
    let Some(spec) = command::lookup(name.as_bytes()) else {
        if name == "sentinel" || is_unsupported(&name) {
            return Ok(());
        }
        let of_redis = COMMANDS.iter().map(|spec| spec.name).chain(["sentinel"]);
        return Err(match mistyped(&name, verbs.iter().copied().chain(of_redis)) {
            Some(near) if verbs.contains(&near) => misspelt(typed, near),
            Some(near) => misspelt(typed, &near.to_uppercase()),
            None => error!(
                "Unknown command `{typed}`. `help` lists the commands.",
                "没有命令 `{typed}`。输入 `help` 查看全部命令。"
            ),
        });
    };
    // If no subcommand is similar, the node's own error points to HELP.
    if let Some(sub) = words.get(1)
        && let Some(near) = nearest(sub, spec.subs.iter().map(|sub| sub.name))
        && !near.eq_ignore_ascii_case(sub)
        && !is_unsupported(&format!("{name}|{}", sub.to_lowercase()))
    {
        let meant = format!("{name} {near}").to_uppercase();
        return Err(misspelt(&words[..2].join(" "), &meant));
    }
    Ok(())
}

fn misspelt(typed: &str, meant: &str) -> Error {
    error!(
        "Unknown command `{typed}`. Did you mean `{meant}`?",
        "没有命令 `{typed}`。是不是 `{meant}`？"
    )
}

/// The actions of a line that change something, and the reasons why the others do not.
#[derive(Debug, Default)]
pub struct CheckedActions {
    pub actions: Vec<Action>,
    pub needless: Vec<String>,
}

/// Leaves out the faults whose result holds already, such as killing a dead node.
///
/// # Errors
/// If a fault cannot have its result, such as pausing a dead node. No action should run then.
pub fn check_faults(world: &World, actions: Vec<Action>) -> Result<CheckedActions, Error> {
    let mut checked = CheckedActions::default();
    for action in actions {
        match &action {
            Action::Copy { from, to } => super::files::check_file(world, from, Some(to))?,
            Action::Remove { file } => super::files::check_file(world, file, None)?,
            _ => {}
        }
        match why_no_effect(world, &action) {
            None => checked.actions.push(action),
            Some(NoEffect::Needless(why)) => checked.needless.push(why.get().into()),
            Some(NoEffect::Impossible(why)) => return Err(Error::new(why)),
        }
    }
    Ok(checked)
}

/// Why a fault would do nothing.
enum NoEffect {
    /// Its result holds without it.
    Needless(Bilingual),
    /// Something keeps it from having its result.
    Impossible(Bilingual),
}

fn why_no_effect(world: &World, action: &Action) -> Option<NoEffect> {
    match action {
        Action::Cut { from, to, .. } => {
            let is_link = from.iter().any(|a| to.iter().any(|b| a != b));
            let why = localized(
                "There is no link between these hosts.",
                "这些主机之间没有可切断的网络。",
            );
            (!is_link).then(|| NoEffect::Impossible(why.into()))
        }
        Action::Heal { from, .. } => {
            let why = localized("There is no cut to heal.", "没有需要恢复的网络。");
            (!has_cut(world, from)).then(|| NoEffect::Needless(why.into()))
        }
        _ if world.prolongs_a_fault(action) => None,
        _ => why_no_effect_on(world, action.node()?, action),
    }
}

/// Returns whether a link of one of these hosts is cut or, if none is named, any link.
fn has_cut(world: &World, names: &[String]) -> bool {
    let named = Vec::from_iter(names.iter().filter_map(|name| world.host(name)));
    let is_meant = |host: &HostId| named.is_empty() || named.contains(host);
    world.net.cuts.keys().any(|(a, b)| is_meant(a) || is_meant(b))
}

fn why_no_effect_on(world: &World, node: &str, action: &Action) -> Option<NoEffect> {
    use NoEffect::{Impossible, Needless};

    let host = world.host(node)?;
    let process = world.process(host);
    let is_down = matches!(process, Process::Stopped | Process::Off);
    let is_disk_full = world.hosts[host].disk_full;
    Some(match action {
        Action::Crash { .. } if process == Process::Off => {
            Needless(text!("{node} is already off.", "{node} 已经断电。"))
        }
        Action::DiskFull { full: true, .. } if is_disk_full => {
            Needless(text!("The disk of {node} is already full.", "{node} 的磁盘已经满了。"))
        }
        Action::DiskFull { full: false, .. } if !is_disk_full => {
            Needless(text!("The disk of {node} is not full.", "{node} 的磁盘没有满。"))
        }
        Action::Start { .. } | Action::Restart { .. } if is_down => return None,
        Action::Start { wipe: true, .. } => {
            Impossible(text!("{node} is running. Kill it first.", "{node} 正在运行，请先杀死它。"))
        }
        Action::Start { .. } if process == Process::Paused => Impossible(paused(node)),
        Action::Start { .. } => {
            Needless(text!("{node} is already running.", "{node} 已经在运行。"))
        }
        Action::Kill { .. } | Action::Terminate { .. } if is_down => {
            Needless(text!("{node} is already down.", "{node} 已经停止。"))
        }
        // The machine and its disk exist without the process. A Redis command gets its own error.
        Action::Crash { .. }
        | Action::DiskFull { .. }
        | Action::SlowDisk { .. }
        | Action::ClockJump { .. }
        | Action::Command { .. } => return None,
        _ if is_down => Impossible(not_running(node)),
        _ if process == Process::Starting => {
            Impossible(text!("{node} is still starting.", "{node} 还在启动。"))
        }
        Action::Pause { .. } if process == Process::Paused => {
            Needless(text!("{node} is already paused.", "{node} 已经暂停。"))
        }
        Action::Resume { .. } if process != Process::Paused => {
            Needless(text!("{node} is not paused.", "{node} 没有暂停。"))
        }
        Action::Error { .. } if world.sentinel(host).is_some() => Impossible(text!(
            "{node} is a sentinel, and `error` works only on servers.",
            "{node} 是哨兵，`error` 只能用于服务器。"
        )),
        _ => return None,
    })
}

pub fn not_running(node: &str) -> Bilingual {
    text!("{node} is not running.", "{node} 没有运行。")
}

pub fn paused(node: &str) -> Bilingual {
    text!("{node} is paused. Resume it first.", "{node} 已暂停，请先用 resume 让它继续。")
}
