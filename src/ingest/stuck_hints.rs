//! The words for what `stuck` finds, and what to check in each case.

use super::group_views::MissingQuorum;
use super::groups::{GroupJudge, HostAndView};
use super::stuck::{Hindrance, StuckFailover};
use super::verdict::{Harm, LogProblem, Quote};
use super::views::{LoggedView, down_addresses};
use crate::base::{listed, tr};
use crate::redis::registry::Registry;
use crate::report::counted;
use crate::trace::HostId;

impl<'a> GroupJudge<'a> {
    pub(super) fn describe_suspicion(&self, address: &str, running: &[HostAndView<'a>]) -> String {
        let views = || running.iter().map(|(_, view)| *view);
        let name = self.name;
        let accusers = views().filter(|view| view.announced_master_down().is_some()).count();
        let is_confirmed = self.views.quorum != Some(1) && views().any(LoggedView::has_quorum);
        if accusers == 1 && !is_confirmed {
            tr!(
                "One sentinel considers the master of {name}, {address}, down.",
                "有一个哨兵认为 {name} 的主节点 {address} 已下线。"
            )
        } else {
            tr!(
                "The sentinels consider the master of {name}, {address}, down.",
                "哨兵认为 {name} 的主节点 {address} 已下线。"
            )
        }
    }

    /// Returns the sentences that follow the suspicion. `demoted` is the master, if its own log
    /// says that it is a replica.
    pub(super) fn explain_stuck(
        &self,
        stuck: &StuckFailover<'_>,
        first_to_suspect: HostId,
        running: &[HostAndView<'a>],
        demoted: Option<HostId>,
    ) -> Vec<String> {
        let view = &self.views.by_host[&first_to_suspect];
        let mut details =
            Vec::from_iter(self.address_hint(self.servers.name(first_to_suspect), view));
        details.extend(self.describe_hindrance(stuck));
        if stuck.hindrance != Hindrance::NoSuitableReplica {
            details.extend(self.unreachable_replicas(running));
        }
        details.extend(self.idle_sentences());
        details.extend(demoted.map(|host| is_replica_hint(self.servers.name(host))));
        details
    }

    fn describe_hindrance(&self, stuck: &StuckFailover<'_>) -> Vec<String> {
        let view = &self.views.by_host[&stuck.line.host];
        let sentinel = self.servers.name(stuck.line.host);
        match stuck.hindrance {
            Hindrance::NoQuorum => {
                describe_missing_quorum(&self.views.missing_quorum(), self.servers.names)
            }
            Hindrance::NoAttempt => vec![tr!(
                "A quorum agrees, but no sentinel in these logs has begun a failover.",
                "已达到 quorum，但这些日志中没有哨兵发起故障转移。"
            )],
            Hindrance::MaybeOutvoted => vec![tr!(
                "{sentinel} was not elected. Another one may have been, so add their logs.",
                "{sentinel} 没有当选。也许别的哨兵当选了，请补上它们的日志。"
            )],
            Hindrance::NotElected => {
                let mut details = vec![tr!(
                    "No sentinel in these logs has been elected.",
                    "这些日志中没有哨兵当选。"
                )];
                details.extend(unreachable_sentinels(&down_addresses(view.sentinels.values())));
                details.extend(self.forgotten_peers_hint(sentinel, view));
                details
            }
            Hindrance::NoSuitableReplica => self.describe_unsuitable(sentinel, view),
            Hindrance::PromotionTimedOut => vec![promotion_hint()],
            Hindrance::NotPromoted => {
                vec![tr!("No replica has been promoted.", "还没有从节点被提升。")]
            }
        }
    }

    fn describe_unsuitable(&self, sentinel: &str, view: &LoggedView) -> Vec<String> {
        let mut details = vec![tr!("No replica is suitable.", "没有合格的从节点。")];
        details.extend(no_replica_hint(sentinel, view));
        for down in view.replicas.values().filter_map(|peer| self.replica_down(peer)) {
            details.push(down.text);
            details.extend(down.details);
        }
        if view.replicas.values().any(|replica| replica.down.is_none()) {
            details.push(selection_hint());
        }
        details
    }

    /// Says what to check if the master may never have answered a sentinel, or its name does not
    /// resolve.
    fn address_hint(&self, sentinel: &str, view: &LoggedView) -> Option<String> {
        let (host, _) = view.announced_master().rsplit_once(':')?;
        if self.unresolved.contains(host) && self.idleness.is_empty() {
            return Some(tr!(
                "Its name, {host}, did not resolve.",
                "它的主机名 {host} 曾无法解析。"
            ));
        }
        let after = view.down_from_the_start()?.rounded();
        Some(tr!(
            "The master has been down since {after} after {sentinel} started, so it may never \
             have answered. Check whether the addresses or the password have changed.",
            "{sentinel} 启动 {after} 后，主节点就一直处于下线状态，可能从未回应过。\
             请检查地址或密码是否变了。"
        ))
    }

    fn unreachable_replicas(&self, running: &[HostAndView<'a>]) -> Option<String> {
        let down: Vec<&str> = self.down_replicas(running).iter().map(|p| &*p.address).collect();
        let who = listed(&down);
        match down.len() {
            0 => None,
            1 => Some(tr!("The replica {who} is unreachable too.", "从节点 {who} 也连不上。")),
            _ => Some(tr!("The replicas {who} are unreachable too.", "从节点 {who} 也连不上。")),
        }
    }

    /// Says what to check if a sentinel keeps losing with the same votes. Split votes would vary.
    fn forgotten_peers_hint(&self, sentinel: &str, view: &LoggedView) -> Option<String> {
        match view.failure.defeats[..] {
            [_] => Some(tr!(
                "A leader needs a majority of SENTINEL SENTINELS, which also lists those that \
                 are gone.",
                "当选需要 SENTINEL SENTINELS 中的多数同意，而已不存在的哨兵也列在其中。"
            )),
            [.., before, last] if before == last => Some(tr!(
                "{sentinel} keeps losing with {}, so it may count sentinels that no longer exist. \
                 Check SENTINEL SENTINELS {}.",
                "{sentinel} 每次都以 {}落选，可能把已不存在的哨兵也算在内了。\
                 请检查 SENTINEL SENTINELS {}。",
                counted(last, "vote", "票"),
                self.name
            )),
            _ => None,
        }
    }
}

pub(super) fn no_sentinel_running(last_line: &Quote) -> LogProblem {
    let text = tr!("No sentinel in these logs is running.", "这些日志中没有哨兵在运行。");
    LogProblem::new(Harm::Doubt, text, last_line)
}

fn is_replica_hint(server: &str) -> String {
    tr!("According to its log, {server} is a replica.", "根据 {server} 的日志，它是从节点。")
}

/// Says what to check if a promotion has timed out.
pub(super) fn promotion_hint() -> String {
    tr!(
        "The sentinel did not see the selected replica become a master. Check that replica's log, \
         and whether CONFIG or SLAVEOF is renamed there, or denied by an ACL.",
        "哨兵没有看到选中的从节点成为主节点。请查看那个从节点的日志，\
         并检查它的 CONFIG 或 SLAVEOF 是否被重命名，或者被 ACL 禁止。"
    )
}

/// Says what to check if no replica is suitable, although some may run.
pub(super) fn selection_hint() -> String {
    tr!(
        "Check the replicas' replica-priority, and how long their links were down.",
        "请检查各从节点的 replica-priority，以及它们与主节点断开了多久。"
    )
}

/// Says that a sentinel's log names no replica, if that is so.
fn no_replica_hint(sentinel: &str, view: &LoggedView) -> Option<String> {
    if !view.replicas.is_empty() {
        return None;
    }
    if view.watching_since.is_none() {
        return Some(tr!(
            "The log of {sentinel} mentions no replica, so look at SENTINEL REPLICAS.",
            "{sentinel} 的日志没有提到任何从节点，请查看 SENTINEL REPLICAS。"
        ));
    }
    Some(tr!(
        "{sentinel} has logged no +slave since it started, so it knows no replica unless its \
         sentinel.conf lists one.",
        "{sentinel} 启动以来没有记录过 +slave，因此除非 sentinel.conf 中列有从节点，\
         否则它不知道任何从节点。"
    ))
}

/// Says why the sentinels that consider the master down have not agreed on that.
pub(super) fn describe_missing_quorum(missing: &MissingQuorum, names: &Registry) -> Vec<String> {
    let sentinels = counted(missing.sentinels, "sentinel", "个哨兵");
    let say = if missing.sentinels == 1 { "says" } else { "say" };
    let mut reasons = vec![match missing.quorum {
        None => tr!(
            "{sentinels} {say} that it is down, but no line shows a quorum. SENTINEL CKQUORUM \
             shows whether enough sentinels reach each other.",
            "{sentinels}认为它已下线，但没有哪行日志表明达到了 quorum。\
             互相连得上的哨兵是否足够，请看 SENTINEL CKQUORUM。"
        ),
        Some(quorum) if missing.sentinels < quorum => tr!(
            "In these logs, {sentinels} {say} that it is down, and the quorum is {quorum}.",
            "这些日志中有 {sentinels}认为它已下线，而 quorum 是 {quorum}。"
        ),
        Some(_) => tr!(
            "{sentinels} {say} that it is down, but none has heard that from a quorum.",
            "{sentinels}认为它已下线，但没有哪个哨兵得到了足够多的确认。"
        ),
    }];
    let reset: Vec<&str> = missing.reset.iter().map(|host| names.host_name(*host)).collect();
    if !reset.is_empty() {
        reasons.push(tr!(
            "After +reset-master, {} found no other sentinel to ask.",
            "+reset-master 之后，{} 没有发现可以询问的其他哨兵。",
            listed(&reset)
        ));
    }
    reasons.extend(unreachable_sentinels(&missing.unreachable));
    reasons
}

pub(super) fn unreachable_sentinels(addresses: &[String]) -> Option<String> {
    let who = listed(addresses);
    match addresses.len() {
        0 => None,
        1 => Some(tr!("The sentinel at {who} is unreachable.", "位于 {who} 的哨兵连不上。")),
        _ => Some(tr!("The sentinels at {who} are unreachable.", "位于 {who} 的哨兵连不上。")),
    }
}
