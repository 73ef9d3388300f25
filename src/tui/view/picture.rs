//! Draws the cluster picture: each master above its replicas, the write rate, messages in flight,
//! the steps of a failover, and an explanation of the situation.

use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, BorderType};
use ratatui::{Frame, layout::Rect, style::Modifier};

use super::{put, put_line, shorten};
use crate::base::{Dur, Id};
use crate::explain::restart::{Condition, Files, RESTART_RULE};
use crate::trace::HostId;
use crate::tui::layout::{Areas, Picture};
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::model::scene::{Election, Failover, Message, MessageKind, Scene, Shard, StepKind};
use crate::tui::text::{about, seconds};
use crate::tui::words::{self, Localized, localized};
use crate::tui::{model::Model, theme::Ink};
use crate::world::probe::view::{NodeView, Opinion, Process, Role};

/// Each bar shows the number of acknowledged writes in an interval of this length.
const INTERVAL: Dur = Dur::ms(500);

pub fn draw(m: &Model, frame: &mut Frame<'_>, a: &Areas, p: &Picture) {
    let t = m.theme;
    let room = usize::from(a.voice.width).saturating_sub(2);
    for (row, (text, ink)) in (0..a.voice.height).zip(guide(m, room)) {
        put(frame, a.voice, row, "┃", t.style(Ink::Voice));
        put(
            frame,
            Rect { x: a.voice.x + 2, width: a.voice.width - 2, ..a.voice },
            row,
            &text,
            t.style(ink),
        );
    }
    let count = p.columns.first().map_or(0, |(.., bars)| usize::from(bars.width));
    let writes: Vec<Vec<u32>> = m.shards.iter().map(|s| m.writes(s, INTERVAL, count)).collect();
    // Scale the bars so that the tallest fills the available height.
    let peak = writes.iter().flatten().copied().max().unwrap_or(1).max(1);
    for (column, (shard, (title, nodes, area))) in m.shards.iter().zip(&p.columns).enumerate() {
        heading(m, frame, *title, shard);
        for (&node, r) in shard.nodes.iter().zip(nodes) {
            node_box(m, frame, p.boxed, *r, (column, node));
        }
        for (i, pair) in nodes.windows(2).enumerate() {
            replication(m, frame, shard, i, (pair[0], pair[1]));
        }
        if has_writes(m, shard) {
            bars(m, frame, *area, &writes[column], peak, Ink::Node(column));
        }
    }
    if m.is_split() {
        put(frame, p.label, 0, &partition(m), t.style(Ink::Warn));
    } else if m.shards.iter().any(|s| has_writes(m, s)) {
        let label =
            localized("acknowledged writes per half second", "每半秒成功的写入数").get(m.lang);
        put(frame, p.label, 0, label, t.style(Ink::Faint));
    }
    // Draw the labels on top of the messages' trails. Leave out labels that would overlap an
    // earlier one.
    let labels: Vec<(Rect, String, Ink)> =
        m.messages().iter().filter_map(|message| fly(m, frame, p, message)).collect();
    for (i, (r, text, ink)) in labels.iter().enumerate() {
        if !labels[..i].iter().any(|(other, ..)| other.intersects(*r)) {
            put(frame, *r, 0, text, t.style(*ink).add_modifier(Modifier::BOLD));
        }
    }
    steps(m, frame, p.steps);
}

/// Lists the nodes and clients on each side of a partition.
fn partition(m: &Model) -> String {
    let names = |island: Vec<usize>| {
        let names: Vec<&str> = island.into_iter().map(|i| m.host_name(HostId::new(i))).collect();
        names.join(" ")
    };
    let sides: Vec<String> = m.islands().into_iter().map(names).collect();
    localized("no connection: {0}", "互相连不上：{0}").with(m.lang, &[&sides.join("  ╳  ")])
}

/// Returns whether the shard has an owner and the deployment has clients that write.
fn has_writes(m: &Model, shard: &Shard) -> bool {
    shard.owner.is_some() && m.has_writers()
}

/// Returns the narration or, if there is none, lines that explain the situation and suggest what to
/// do or watch for.
fn guide(m: &Model, room: usize) -> Vec<(String, Ink)> {
    if let Some(said) = m.narration() {
        return wrap(said, room).into_iter().map(|line| (line, Ink::Voice)).collect();
    }
    let scene = &m.scene;
    let stale = if let Scene::Failed(master) = *scene { m.stale_replica(master) } else { None };
    let now = match *scene {
        Scene::Forming => localized(
            "Slotscope starts Redis nodes, which form a cluster…",
            "Slotscope 正在启动 Redis 节点，它们会组成集群……",
        ),
        // The remaining messages only apply in cluster mode.
        _ if m.shot.slots.is_empty() => return Vec::new(),
        Scene::Healthy if !m.is_sandbox() => return Vec::new(),
        Scene::Healthy => localized(
            "Slotscope simulates Redis Cluster: three masters, each with a replica.",
            "这是 Slotscope 模拟的 Redis Cluster：三个主节点，各有一个从节点。",
        ),
        Scene::CutOff(v) if refuses_writes(&m.shot.nodes[v]) => localized(
            "{0} is cut off from most nodes. It has noticed, and refuses writes.",
            "{0} 与多数节点断开了。它已经发现，于是拒绝写入。",
        ),
        Scene::CutOff(_) => localized(
            "{0} is cut off from most nodes. It still accepts writes, which may be lost.",
            "{0} 与多数节点断开了，却还在接收写入，这些写入可能丢失。",
        ),
        Scene::Silent(_) => localized(
            "{0} is down, but no other node knows yet. Writes to its slots fail.",
            "{0} 宕机了，其他节点还不知道。对它负责的槽的写入会失败。",
        ),
        Scene::Suspected(_) => localized(
            "{0} has been silent for too long, so others suspect it (PFAIL).",
            "{0} 沉默太久：其他节点怀疑它已下线（PFAIL）。",
        ),
        Scene::Failed(_) if stale.is_some() => localized(
            "{0} has failed. {1} does not take over, because its data is too old.",
            "{0} 已下线。{1} 不会接管，因为它的数据太旧。",
        ),
        Scene::Failed(_) => localized(
            "A majority of the masters agrees that {0} has failed (FAIL).",
            "多数主节点达成一致：{0} 已下线（FAIL）。",
        ),
        Scene::Voting { .. } => localized(
            "{1} asks the masters to vote for it in place of {0}.",
            "{1} 请求主节点投票，由它接替 {0}。",
        ),
        Scene::Won { .. } => {
            localized("{1} has won the election and is now the master.", "{1} 当选，现在是主节点。")
        }
        Scene::Recovered { .. } => localized("{1} took over from {0}", "{1} 接管了 {0} 的槽"),
        Scene::Returned { .. } => localized(
            "{0} is back as a replica. {1} remains the master.",
            "{0} 回来了，成为从节点；{1} 仍是主节点。",
        ),
        Scene::ReplicaDown(_) => localized(
            "{0} is down. It is only a replica, so writes still succeed.",
            "{0} 宕机了。它是从节点，所以写入照常成功。",
        ),
        Scene::ShardLost(_) => localized(
            "All nodes with these slots are down, so nobody can take over.",
            "拥有这些槽的节点都宕机了，没有节点可以接管。",
        ),
        Scene::NoMajority => localized(
            "At least half of the masters are down, so no election can succeed.",
            "至少一半主节点宕机了，剩下的不够选出新的主节点。",
        ),
    };
    // `{0}` is the node that has the problem, and `{1}` the replica that replaces it.
    let [victim, successor] = match *scene {
        Scene::Failed(v) if let Some(replica) = &stale => [m.node_name(v), replica],
        Scene::Forming | Scene::Healthy | Scene::ShardLost(_) | Scene::NoMajority => [""; 2],
        Scene::CutOff(v)
        | Scene::Silent(v)
        | Scene::Suspected(v)
        | Scene::Failed(v)
        | Scene::ReplicaDown(v) => [m.node_name(v), ""],
        Scene::Voting { victim, candidate: winner }
        | Scene::Won { victim, winner }
        | Scene::Recovered { victim, winner, .. }
        | Scene::Returned { victim, winner } => [victim, winner].map(|i| m.node_name(i)),
    };
    let mut now = now.with(m.lang, &[&victim, &successor]);
    if let Scene::Recovered { took, .. } = scene {
        now += &where_time_went(m, *took);
    }
    let is_stuck = stale.is_some() || matches!(scene, Scene::ShardLost(_) | Scene::NoMajority);
    let next = if is_stuck { repair(m) } else { hint(m) };
    let more = next.into_iter().chain(lesson(m, scene)).map(|text| (text, Ink::Voice));
    let all = [(now, Ink::Text)].into_iter().chain(more);
    let lines =
        |(text, ink): (String, Ink)| wrap(&text, room).into_iter().map(move |line| (line, ink));
    all.flat_map(lines).collect()
}

/// Returns the end of a sentence about a completed failover, giving its total duration and, if
/// known, that of each phase.
fn where_time_went(m: &Model, took: Dur) -> String {
    let of = |what| m.failover.as_ref().and_then(|f| f.took(what));
    let phases =
        [StepKind::Suspected, StepKind::Failed, StepKind::Candidate, StepKind::Elected].map(of);
    let [Some(silence), Some(agreement), Some(delay), Some(vote)] = phases else {
        return localized(" after {0}.", "，用了 {0}。").with(m.lang, &[&about(took)]);
    };
    let text = match m.failover.as_ref().is_some_and(|f| f.refuses) {
        true => localized(
            " after {0}: {1} without a reply, {2} to agree, {3} in which all masters refused \
             writes, and {4} to vote.",
            "，用了 {0}：{1} 没有回应，{2} 达成一致，{3} 所有主节点拒绝写入，投票只用 {4}。",
        ),
        false => localized(
            " after {0}: {1} without a reply, {2} to agree, {3} until the replica asked for \
             votes, and {4} to vote.",
            "，用了 {0}：{1} 没有回应，{2} 达成一致，从节点等了 {3}，投票只用 {4}。",
        ),
    };
    text.with(
        m.lang,
        &[&about(took), &about(silence), &about(agreement), &about(delay), &about(vote)],
    )
}

/// Suggests the next step in an outage that does not end by itself. Shards whose data is at risk
/// come first.
fn repair(m: &Model) -> Option<String> {
    let stuck = m.stuck_masters();
    let at_risk = stuck.iter().find(|lost| lost.condition == Condition::Down(Files::Behind));
    if let Some(lost) = at_risk {
        let replica = lost.replicas.first()?;
        let text = if replica.is_down {
            localized(
                "If {0} starts now, it is still the master, and {1} copies its old data. Bring \
                 {1} back first.",
                "现在启动 {0}，它仍是主节点，{1} 会照搬它的旧数据。先让 {1} 恢复运行。",
            )
        } else {
            localized(
                "If {0} starts now, it is still the master, and {1} copies its old data. Press : \
                 and enter {1}> CLUSTER FAILOVER {2}",
                "现在启动 {0}，它仍是主节点，{1} 会照搬它的旧数据。先按 : 再输入 {1}> CLUSTER \
                 FAILOVER {2}",
            )
        };
        return Some(text.with(m.lang, &[&lost.name, &replica.name, &lost.cure()?.option()?]));
    }
    let lost = stuck.first()?;
    let text = match lost.condition {
        Condition::Paused => localized("Press S on {1} to resume it.", "选中 {1}，按 S 让它继续。"),
        Condition::Down(_) => {
            localized("{0}. Press K on {1} to start it.", "{0}。选中 {1}，按 K 启动它。")
        }
        Condition::Emptied | Condition::CutOff => return None,
    };
    Some(text.with(m.lang, &[&RESTART_RULE.get(m.lang), &lost.name]))
}

/// Suggests what to do or watch for next.
fn hint(m: &Model) -> Option<String> {
    let text = match m.scene {
        Scene::Healthy => localized("Press K to kill a master.", "按 K 杀死一个主节点。"),
        Scene::Silent(victim) => {
            let timeout =
                Dur::ms(m.timeline().world().plan.nodes[victim].conf.cluster_node_timeout);
            let text = localized(
                "Watch: others wait {0} for a reply to their PING (cluster-node-timeout).",
                "注意看：其他节点发出 PING，要等 {0} 没有回应才会怀疑（cluster-node-timeout）。",
            );
            return Some(text.with(m.lang, &[&about(timeout)]));
        }
        Scene::Suspected(_) => localized(
            "Watch: a majority of the masters must agree.",
            "注意看：多数主节点要达成一致。",
        ),
        Scene::Failed(_) if m.failover.as_ref().is_some_and(|f| f.refuses) => localized(
            "Watch: all masters refuse writes now, and a replica waits a moment before it asks \
             for votes.",
            "注意看：现在所有主节点都拒绝写入，而从节点要等片刻才请求投票。",
        ),
        Scene::Failed(_) => localized(
            "Watch: a replica waits a moment before it asks for votes.",
            "注意看：从节点要等片刻才请求投票。",
        ),
        Scene::Voting { .. } => localized(
            "Time runs slowly now, because the votes take about a millisecond.",
            "现在放慢了时间，因为投票只要大约一毫秒。",
        ),
        Scene::Won { .. } => {
            localized("Watch the writes below. They are resuming.", "注意看下面的写入：正在恢复。")
        }
        Scene::ReplicaDown(_) => {
            localized("Now select a master with ↑ ↓ and press K.", "再用 ↑ ↓ 选一个主节点，按 K。")
        }
        Scene::Forming
        | Scene::CutOff(_)
        | Scene::Recovered { .. }
        | Scene::Returned { .. }
        | Scene::ShardLost(_)
        | Scene::NoMajority => {
            return None;
        }
    };
    Some(text.get(m.lang).into())
}

/// Returns a sentence suggesting the lesson that Enter opens. Returns `None` if there is no such
/// lesson, or while the cluster is forming or has a failure that needs the user's attention.
fn lesson(m: &Model, scene: &Scene) -> Option<String> {
    let o = m.offer()?;
    let text = match scene {
        Scene::Recovered { .. } | Scene::Returned { .. } => localized(
            "Press Enter to see why in lesson {0}, or l to begin with lesson 1.",
            "按 Enter 到第 {0} 课看看为什么，或者按 l 从第 1 课学起。",
        ),
        Scene::Healthy | Scene::ReplicaDown(_) if m.offers.begun => localized(
            "Or press Enter to continue with lesson {0}, “{1}”.",
            "或者按 Enter 继续学习第 {0} 课《{1}》。",
        ),
        Scene::Healthy | Scene::ReplicaDown(_) => localized(
            "Or press Enter to start lesson {0}, “{1}”.",
            "或者按 Enter 从头学起，第 {0} 课《{1}》。",
        ),
        _ => return None,
    };
    Some(text.with(m.lang, &[&o.lesson.number.unwrap_or(0), &o.lesson.title.get(m.lang)]))
}

/// Draws a shard's heading: its slot range, or its number of slots.
fn heading(m: &Model, frame: &mut Frame<'_>, area: Rect, shard: &Shard) {
    // Use the owner's own count, because two masters may claim the same slots.
    let count = shard.owner.map_or(0, |i| m.shot.nodes[i].slots);
    let text = match shard.slots.as_slice() {
        _ if m.shot.slots.is_empty() => String::new(),
        [(first, last)] => localized("slots {0}-{1}", "槽 {0}-{1}").with(m.lang, &[first, last]),
        [] if count == 0 => localized("no slots", "没有槽").get(m.lang).into(),
        _ => localized("{0} slots", "{0} 个槽").with(m.lang, &[&count]),
    };
    let ink = if m.is_served(shard) { Ink::Faint } else { Ink::Bad };
    let x = area.x + area.width.saturating_sub(width(&text) as u16) / 2;
    put(frame, Rect { x, width: area.right() - x, ..area }, 0, &text, m.theme.style(ink));
}

/// Draws the replication stream between the node in row `row` of a shard and the node below it.
fn replication(
    m: &Model,
    frame: &mut Frame<'_>,
    shard: &Shard,
    row: usize,
    (above, below): (Rect, Rect),
) {
    let Some(master) = shard.owner.and_then(|owner| shard.nodes.iter().position(|i| *i == owner))
    else {
        return;
    };
    // Show writes crossing this gap only if a replica on the far side from the master is receiving
    // them.
    let (upper, lower) = shard.nodes.split_at(row + 1);
    let down = master <= row;
    let receives = |i: &usize| {
        let link = m.shot.nodes.get(*i).and_then(|n| n.link);
        m.answers(*i) && link == Some(true) && !m.is_cut_from_master(*i)
    };
    let flows = m.is_served(shard) && if down { lower } else { upper }.iter().any(receives);
    let beat = m.now().0 / 150_000 % 3;
    for y in above.bottom()..below.y {
        let i = u64::from(y - above.bottom());
        let way = if down { i + 3 - beat } else { i + beat };
        let (sign, ink) = match (flows, way % 3 == 0) {
            (true, true) => ("●", Ink::Accent),
            (true, false) => ("│", Ink::Faint),
            (false, _) => ("╎", Ink::Bad),
        };
        let at = Rect { x: above.x + above.width / 2, y, width: 1, height: 1 };
        put(frame, at, 0, sign, m.theme.style(ink));
    }
}

/// Draws a node, in a box if there is space.
fn node_box(
    m: &Model,
    frame: &mut Frame<'_>,
    boxed: bool,
    r: Rect,
    (column, node): (usize, usize),
) {
    let (t, lang) = (m.theme, m.lang);
    let Some(n) = m.shot.nodes.get(node) else { return };
    let (answers, master, chosen) = (m.answers(node), m.is_master(node), m.node == node);
    let ink = match () {
        () if !answers || refuses_writes(n) => Ink::Bad,
        () if m.is_cut_off(node) => Ink::Warn,
        () if master => Ink::Node(column),
        () => Ink::Faint,
    };
    let mut inside = r;
    if boxed {
        let mut block = Block::bordered().border_style(t.style(ink)).border_type(match chosen {
            true => BorderType::Thick,
            false => BorderType::Rounded,
        });
        if chosen && !m.only_looked_at {
            let key = match n.process.is_down() {
                true => localized(" K: start ", " K：启动 "),
                false => localized(" K: kill ", " K：杀死 "),
            };
            block = block.title_bottom(t.line(key.get(lang), Ink::Accent).right_aligned());
        }
        inside = block.inner(r);
        frame.render_widget(block, r);
    } else if chosen {
        put(frame, r, 0, "▌", t.style(Ink::Accent));
    }
    let (sign, role) = match (answers, n.role) {
        (true, Role::Master) => ("●", words::MASTER),
        (true, Role::Sentinel) => ("◇", words::SENTINEL),
        (true, _) => ("○", words::REPLICA),
        (false, _) if n.process == Process::Stopped => ("✗", localized("down", "宕机")),
        (false, _) => ("✗", words::process(n.process)),
    };
    let name =
        if chosen && !boxed { t.style(Ink::Strong).underlined() } else { t.style(Ink::Strong) };
    let mut head = vec![t.span(format!(" {sign} "), ink), Span::styled(n.name.clone(), name)];
    let (more, ink) = detail(m, node);
    let room = usize::from(inside.width);
    let role = t.span(format!("  {}", role.get(lang)), if answers { Ink::Text } else { Ink::Bad });
    let used = 3 + width(&n.name) + role.width();
    let has_rows = inside.height > 1;
    // If there is only one row, and the role and the detail don't both fit, drop the role.
    if has_rows || more.is_empty() || used + 2 + width(&more) <= room {
        head.push(role);
    }
    if !has_rows {
        head.push(t.span(format!("  {more}"), ink));
    }
    put_line(frame, inside, 0, Line::from(head));
    if has_rows {
        let at = Rect { x: inside.x + 3, width: inside.width.saturating_sub(3), ..inside };
        put(frame, at, 1, &shorten(&more, usize::from(at.width)), t.style(ink));
    }
}

/// Returns whether a master is rejecting writes to its own slots.
fn refuses_writes(n: &NodeView) -> bool {
    n.role == Role::Master && n.state_ok == Some(false) && n.slots > 0
}

/// Describes what a node is doing, in a few words.
fn detail(m: &Model, node: usize) -> (String, Ink) {
    let (lang, n) = (m.lang, &m.shot.nodes[node]);
    let say = |text: Localized, ink| (text.get(lang).to_string(), ink);
    let with = |text: Localized, what: &dyn std::fmt::Display, ink| (text.with(lang, &[what]), ink);
    if !m.answers(node) {
        return match (m.successor(node), n.opinion) {
            (Some(by), _) => {
                with(localized("replaced by {0}", "由 {0} 接替"), &m.node_name(by), Ink::Faint)
            }
            (_, Opinion::Failed) => say(localized("declared failed", "已认定下线"), Ink::Bad),
            (_, Opinion::Suspected) => {
                with(localized("suspected by {0}", "被 {0} 个节点怀疑"), &n.doubts, Ink::Warn)
            }
            _ if n.process == Process::Starting => say(localized("loading", "加载中"), Ink::Warn),
            _ => say(localized("unnoticed", "还没人发现"), Ink::Warn),
        };
    }
    if n.role == Role::Sentinel {
        return (String::new(), Ink::Faint);
    }
    if !m.is_master(node) {
        return match m.election(node) {
            Some(Election::Due(wait)) if wait > Dur::ZERO => {
                with(localized("asks in {0}", "{0} 后拉票"), &about(wait), Ink::Accent)
            }
            Some(Election::Votes(n, Some(of))) => {
                (localized("{0} of {1} votes", "{0}/{1} 票").with(lang, &[&n, &of]), Ink::Accent)
            }
            Some(_) => say(localized("asks for votes", "请求投票"), Ink::Accent),
            None if m.is_cut_from_master(node) => say(localized("cut off", "断开"), Ink::Bad),
            None => {
                let of = n.master.clone().unwrap_or_default();
                with(localized("copy of {0}", "{0} 的副本"), &of, Ink::Faint)
            }
        };
    }
    if let Some(candidate) = m.voted_for(node) {
        return with(localized("voted for {0}", "投给了 {0}"), &m.node_name(candidate), Ink::Good);
    }
    if let Some((kind, to)) = m.redirection(node) {
        return (
            localized("answers {0}: {1}", "回答 {0}：{1}").with(lang, &[&kind, &to]),
            Ink::Accent,
        );
    }
    let shard = m.shards.iter().find(|s| s.nodes.contains(&node)).filter(|s| s.owner == Some(node));
    match shard {
        _ if refuses_writes(n) => say(localized("refuses writes", "拒绝写入"), Ink::Bad),
        _ if m.is_split()
            && let Some((client, rate)) = m.writer(node) =>
        {
            let text = localized("{0}: {1}/s", "{0}：{1}/s");
            (text.with(lang, &[&m.host_name(client), &rate]), Ink::Text)
        }
        _ if m.is_cut_off(node) => say(localized("cut off", "与多数节点断开"), Ink::Bad),
        Some(shard) if has_writes(m, shard) => {
            let rate = m.writes(shard, INTERVAL, 2).iter().sum::<u32>();
            with(localized("{0} writes/s", "每秒 {0} 次写入"), &rate, Ink::Text)
        }
        None if !m.shot.slots.is_empty() => match m.known_nodes(node) {
            0 => say(localized("knows nobody", "谁也不认识"), Ink::Warn),
            n => with(localized("knows {0} others", "认识 {0} 个节点"), &n, Ink::Text),
        },
        _ => (String::new(), Ink::Text),
    }
}

/// Draws acknowledged writes as a bar chart, with the newest interval on the right.
fn bars(m: &Model, frame: &mut Frame<'_>, r: Rect, writes: &[u32], peak: u32, ink: Ink) {
    const LEVELS: [&str; 9] = [" ", "▁", "▂", "▃", "▄", "▅", "▆", "▇", "█"];
    // Draw only complete intervals since the cluster was formed.
    let formed = m.timeline().formed_at().unwrap_or_default();
    let begun = (m.now().0 / INTERVAL.0).saturating_sub(formed.0 / INTERVAL.0 + 1) as usize;
    for (x, &n) in writes.iter().enumerate() {
        if x + begun < writes.len() {
            continue;
        }
        let eighths = u32::from(r.height) * 8 * n / peak;
        for row in 0..r.height {
            let level = eighths.saturating_sub(u32::from(row) * 8).min(8) as usize;
            let (sign, ink) = match (row, n) {
                (0, 0) => ("×", Ink::Bad),
                _ => (LEVELS[if row == 0 { level.max(1) } else { level }], ink),
            };
            let at = Rect { x: r.x + x as u16, y: r.bottom() - 1 - row, width: 1, height: 1 };
            put(frame, at, 0, sign, m.theme.style(ink));
        }
    }
}

// ---- messages -----------------------------------------------------------------------------------

/// Returns the cells along a message's path between two nodes. The path runs through the gaps
/// between rows of nodes and alongside the receiver's column.
fn route(m: &Model, p: &Picture, from: usize, to: usize) -> Option<Vec<(u16, u16)>> {
    let place = |node: usize| {
        m.shards.iter().enumerate().find_map(|(column, s)| {
            let row = s.nodes.iter().position(|i| *i == node)?;
            Some((column, row, *p.columns.get(column)?.1.get(row)?))
        })
    };
    let ((column, row, a), (goal, end, b)) = (place(from)?, place(to)?);
    // Messages leave and enter next to the replication stream, on the side facing the other node.
    let x = |r: Rect| r.x + (r.width / 2 + 4).min(r.width - 1);
    let gap = |row: usize, other: usize| if row >= other { row.saturating_sub(1) } else { row };
    let (leaves, enters) = (p.gaps.get(gap(row, end))?, p.gaps.get(gap(end, row))?);
    let edge = |r: Rect, y: u16| if y < r.y { r.y - 1 } else { r.bottom() };
    let side = if column < goal { b.x - 1 } else { b.right() };
    let mut corners = vec![(x(a), edge(a, *leaves)), (x(a), *leaves)];
    if leaves != enters {
        corners.extend([(side, *leaves), (side, *enters)]);
    }
    corners.extend([(x(b), *enters), (x(b), edge(b, *enters))]);
    let mut cells = vec![corners[0]];
    let toward = |a: u16, b: u16| if a < b { a + 1 } else { a - u16::from(a > b) };
    for corner in corners {
        while let Some(&(x, y)) = cells.last().filter(|last| **last != corner) {
            cells.push(if x == corner.0 {
                (x, toward(y, corner.1))
            } else {
                (toward(x, corner.0), y)
            });
        }
    }
    Some(cells)
}

/// Draws a message's trail, and returns its label and where to put it.
fn fly(
    m: &Model,
    frame: &mut Frame<'_>,
    p: &Picture,
    message: &Message,
) -> Option<(Rect, String, Ink)> {
    let cells = route(m, p, message.from, message.to)?;
    let (text, ink) = match message.kind {
        MessageKind::Ping => ("PING".to_string(), Ink::Warn),
        MessageKind::Fail => ("FAIL".to_string(), Ink::Bad),
        MessageKind::VoteRequest => {
            (localized("vote?", "投我？").get(m.lang).to_string(), Ink::Accent)
        }
        MessageKind::Vote => (localized("yes", "同意").get(m.lang).to_string(), Ink::Good),
        MessageKind::Slot(slot) => {
            (localized("slot {0}", "槽 {0}").with(m.lang, &[&slot]), Ink::Accent)
        }
    };
    // An unanswered PING stops just short of its target.
    let head = match message.kind {
        MessageKind::Ping => cells.iter().rposition(|(_, y)| p.gaps.contains(y)).unwrap_or(0),
        _ => (cells.len() - 1) * message.way as usize / 1000,
    };
    let area = frame.area();
    for &(x, y) in cells[..=head].iter().filter(|(x, y)| area.contains((*x, *y).into())) {
        frame.buffer_mut()[(x, y)].set_char('·').set_style(m.theme.style(ink));
    }
    let (x, y) = cells[head];
    // A label only fits between the rows of nodes. Elsewhere, draw the message as a diamond.
    let text = if p.gaps.contains(&y) { text } else { "◆".to_string() };
    let wide = width(&text) as u16;
    let x = x.saturating_sub(wide / 2).min(area.right().saturating_sub(wide));
    Some((Rect { x, y, width: wide, height: 1 }, text, ink))
}

// ---- steps of a failover ------------------------------------------------------------------------

/// Draws the steps of the current scene's failover with their times, or a legend if the scene has
/// no failover.
fn steps(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let (t, lang) = (m.theme, m.lang);
    let Some(failover) = &m.failover else {
        let signs = [
            ("●", localized("master, responsible for a part of the slots", "主节点，负责一部分槽")),
            (
                "○",
                localized("replica, receives a copy of every write", "从节点，收到每次写入的副本"),
            ),
            ("▇", localized("acknowledged writes of a client", "客户端的成功写入")),
        ];
        for (row, (sign, what)) in signs.into_iter().enumerate() {
            let line = vec![
                t.span(sign, Ink::Accent),
                t.span(format!("  {}", what.get(lang)), Ink::Faint),
            ];
            put_line(frame, area, row as u16, line);
        }
        return;
    };
    let name = m.node_name(failover.victim);
    for (row, &(what, at)) in failover.steps.iter().enumerate() {
        let took = failover.took(what).map_or(String::new(), about);
        let (sign, time, ink) = match at {
            Some(at) => ("✓", seconds(m.relative(at), 2), Ink::Text),
            None => ("·", String::new(), Ink::Faint),
        };
        let line = Line::from(vec![
            t.span(sign, if at.is_some() { Ink::Good } else { Ink::Faint }),
            t.span(format!("{time:>8}"), Ink::Accent),
            t.span(format!("{took:>9}  "), Ink::Strong),
            t.span(step(m, failover, what).with(lang, &[&name]), ink),
        ]);
        put_line(frame, area, row as u16, line);
    }
}

/// Describes a failover step and why it takes as long as it does, in Redis Cluster or Sentinel
/// terms.
fn step(m: &Model, failover: &Failover, what: StepKind) -> Localized {
    let is_cluster = !m.shot.slots.is_empty();
    match what {
        StepKind::Fault if failover.is_down => localized("{0} goes down", "{0} 宕机"),
        StepKind::Fault => localized("{0} becomes unreachable", "{0} 失去联系"),
        StepKind::Suspected if is_cluster => localized(
            "no reply, so others suspect {0} (PFAIL)",
            "没有回应，其他节点怀疑 {0}（PFAIL）",
        ),
        StepKind::Suspected => {
            localized("no reply: {0} is subjectively down", "没有回应：一个哨兵认为 {0} 主观下线")
        }
        StepKind::Failed if failover.refuses => localized(
            "most masters agree (FAIL), all refuse writes",
            "多数主节点认定下线（FAIL），都拒绝写入",
        ),
        StepKind::Failed if is_cluster => {
            localized("most masters agree (FAIL)", "多数主节点认定下线（FAIL）")
        }
        StepKind::Failed => {
            localized("enough Sentinels agree: objectively down", "足够多的哨兵同意：客观下线")
        }
        StepKind::Candidate if is_cluster => {
            localized("after a delay, a replica asks for votes", "等待片刻后，一个从节点请求投票")
        }
        StepKind::Candidate => {
            localized("a Sentinel asks for votes, to be leader", "一个哨兵请求投票，要当领头哨兵")
        }
        StepKind::Elected if is_cluster => {
            localized("the other masters elect it", "其他主节点选它当主节点")
        }
        StepKind::Elected => {
            localized("as the leader, it promotes a replica", "它当选，把一个从节点升为主节点")
        }
        StepKind::Writes if is_cluster => {
            localized("writes to its slots succeed again", "它的槽恢复写入")
        }
        StepKind::Writes => localized("writes succeed again", "恢复写入"),
    }
}
