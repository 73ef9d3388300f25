//! Says what the steps of a scenario do.

use engine::base::{Dur, listed, tr};
use engine::world::plan::{Action, Plan};
use engine::world::routine::{Routine, Schedule};
use engine::world::trigger::Trigger;
use scenario::command_line;

/// Returns whether an action can interrupt a node or start a failover.
pub fn is_fault(action: &Action) -> bool {
    match action {
        Action::Say { .. } | Action::Copy { .. } | Action::Remove { .. } => false,
        Action::Command { words, .. } | Action::RedisCli { words, .. } => {
            let is_used = |name: &str| words.iter().any(|word| word.eq_ignore_ascii_case(name));
            ["failover", "shutdown", "debug"].into_iter().any(is_used)
        }
        _ => true,
    }
}

/// Returns what a step does and, if it has a trigger, the event that it waits for.
pub fn step_in_words(plan: &Plan, action: &Action, trigger: Option<&Trigger>) -> String {
    let action = action_in_words(plan, action);
    let Some(Trigger { event, by }) = trigger else { return action };
    if *by == Dur::ZERO {
        return tr!("at the event `{event}`, {action}", "事件 `{event}` 发生时，{action}");
    }
    let delay = by.rounded();
    tr!("{delay} after the event `{event}`, {action}", "事件 `{event}` 发生 {delay} 后，{action}")
}

/// Adds to the words of a step how long its fault lasts, and how often it is repeated.
pub fn with_routine(mut step: String, routine: Option<Routine>) -> String {
    match routine {
        Some(Routine::Fault(Schedule { times, lasts, .. })) => {
            step.extend(lasts.map(|time| tr!(", for {}", "，持续 {}", time.rounded())));
            step.extend((times > 1).then(|| tr!(", {times} times", "，共 {times} 次")));
        }
        Some(Routine::Rolling(_)) => step += &tr!(", as a rolling restart", "（滚动重启）"),
        None => {}
    }
    step
}

fn action_in_words(plan: &Plan, action: &Action) -> String {
    match action {
        Action::Kill { node } => tr!("kill {node}", "杀死 {node}"),
        Action::Start { node, wipe } => on_disk(tr!("start {node}", "启动 {node}"), *wipe),
        Action::Restart { node, wipe } => on_disk(tr!("restart {node}", "重启 {node}"), *wipe),
        Action::Move { node, ip, wipe } => {
            on_disk(tr!("restart {node} at {ip}", "在 {ip} 上重启 {node}"), *wipe)
        }
        Action::Upgrade { node, version, wipe } => {
            on_disk(tr!("restart {node} as {version}", "以 {version} 重启 {node}"), *wipe)
        }
        Action::Terminate { node } => tr!("stop {node}", "停止 {node}"),
        Action::Crash { node } => tr!("cut the power of {node}", "切断 {node} 的电源"),
        Action::Pause { node } => tr!("pause {node}", "暂停 {node}"),
        Action::Resume { node } => tr!("resume {node}", "让 {node} 继续运行"),
        Action::Cut { from, to, both } => {
            let from = listed(from);
            let to = listed(to);
            if *both {
                tr!("cut {from} off from {to}", "断开 {from} 与 {to} 之间的网络")
            } else {
                tr!("drop packets from {from} to {to}", "丢弃从 {from} 发往 {to} 的数据包")
            }
        }
        Action::Heal { from, to } if from.is_empty() && to.is_empty() => {
            tr!("heal the network", "恢复网络")
        }
        Action::Heal { from, to } => {
            let from = listed(from);
            let to = listed(to);
            tr!("reconnect {from} with {to}", "恢复 {from} 与 {to} 之间的网络")
        }
        Action::Slow { from, to, extra } => delay(plan, from, to, *extra),
        Action::ClockJump { node, by_us } => {
            let time = Dur::us(by_us.unsigned_abs()).rounded();
            if *by_us < 0 {
                tr!("set the clock of {node} back by {time}", "把 {node} 的时钟调慢 {time}")
            } else {
                tr!("set the clock of {node} forward by {time}", "把 {node} 的时钟调快 {time}")
            }
        }
        Action::Command { node, words } => {
            let command = command_line(words);
            tr!("send `{command}` to {node}", "向 {node} 发送 `{command}`")
        }
        Action::RedisCli { words, .. } => {
            let command = command_line(words);
            tr!("run `redis-cli {command}`", "运行 `redis-cli {command}`")
        }
        Action::Busy { node, time } => {
            tr!("block {node} for {}", "让 {node} 阻塞 {}", time.rounded())
        }
        Action::DiskFull { node, full: true } => {
            tr!("fill the disk of {node}", "写满 {node} 的磁盘")
        }
        Action::DiskFull { node, full: false } => {
            tr!("free the disk of {node}", "释放 {node} 的磁盘空间")
        }
        Action::SlowDisk { node, extra } => tr!(
            "delay each fsync of {node} by {}",
            "让 {node} 的每次 fsync 延迟 {}",
            extra.rounded()
        ),
        Action::Error { node, command, error: Some(_) } => {
            tr!("make `{command}` fail on {node}", "让 {node} 对 `{command}` 返回错误")
        }
        Action::Error { node, command, error: None } => {
            tr!("make `{command}` work again on {node}", "让 {node} 恢复执行 `{command}`")
        }
        Action::Remove { file } => tr!("delete `{file}`", "删除 `{file}`"),
        Action::Copy { from, to } => tr!("copy `{from}` to `{to}`", "把 `{from}` 复制到 `{to}`"),
        Action::Say { .. } => tr!("show a caption", "显示一条旁白"),
    }
}

fn on_disk(start: String, is_empty: bool) -> String {
    if is_empty { tr!("{start} with an empty disk", "{start}（磁盘已清空）") } else { start }
}

fn delay(plan: &Plan, from: &[String], to: &[String], extra: Dur) -> String {
    let is_to_all = are_all_others(plan, from, to);
    let from = listed(from);
    let to = listed(to);
    let time = extra.rounded();
    if extra == Dur::ZERO && is_to_all {
        tr!("end the delay of {from}", "结束 {from} 的延迟")
    } else if extra == Dur::ZERO {
        tr!("end the delay of {from} to and from {to}", "结束 {from} 与 {to} 之间的延迟")
    } else if is_to_all {
        tr!("delay the packets of {from} by {time}", "让 {from} 的数据包延迟 {time}")
    } else {
        tr!(
            "delay the packets of {from} to and from {to} by {time}",
            "让 {from} 与 {to} 之间的数据包延迟 {time}"
        )
    }
}

/// Returns whether `to` names every node that is not in `from`.
fn are_all_others(plan: &Plan, from: &[String], to: &[String]) -> bool {
    plan.nodes.iter().all(|node| from.contains(&node.name) || to.contains(&node.name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Lang;

    #[test]
    fn names_both_sides_unless_one_is_everybody_else() {
        let s = scenario::load("hunt/cluster".as_ref()).expect("a scenario");
        let names = |text: &str| text.split(' ').map(String::from).collect::<Vec<_>>();
        let slow = |to| Action::Slow { from: names("n1"), to: names(to), extra: Dur::ms(144) };
        let words = |action| step_in_words(&s.plan, &action, None);
        assert_eq!(words(slow("n2 n3 n4 n5 n6")), "delay the packets of n1 by 144 ms");
        assert_eq!(words(slow("n2 n3")), "delay the packets of n1 to and from n2 and n3 by 144 ms");
        let cut = Action::Cut { from: names("n1 n2"), to: names("n3"), both: false };
        assert_eq!(Lang::Zh.scope(|| words(cut)), "丢弃从 n1 和 n2 发往 n3 的数据包");
    }
}
