//! Descriptions of violated and skipped invariants.
//!
//! A [`Finding`](super::Finding) holds a stored description, by which `hunt` recognises a violation
//! in its folders and in users' `--known` files. That text must not change. [`reword`] turns it
//! into the sentence that people read.

use std::fmt::Display;

use crate::base::{Lang, Localized, localized};

/// A description with placeholders.
pub(super) struct Description {
    pub stored: &'static str,
    shown: Localized,
}

impl Description {
    /// Returns the stored description with its placeholders filled in.
    pub fn fill(&self, parts: &[&dyn Display]) -> String {
        localized(self.stored, "").with(Lang::En, parts)
    }

    /// Returns the values of the placeholders, if `text` was made from this description. No value
    /// contains a space.
    fn values_in<'a>(&self, text: &'a str) -> Option<Vec<&'a str>> {
        let forms: Vec<&str> = self.stored.split(' ').collect();
        let words: Vec<&str> = text.split(' ').collect();
        if forms.len() != words.len() {
            return None;
        }
        let mut values = Vec::new();
        for (form, word) in forms.into_iter().zip(words) {
            match form.split_once('}') {
                Some((_, punctuation)) => values.push(word.strip_suffix(punctuation)?),
                None if form == word => {}
                None => return None,
            }
        }
        Some(values)
    }
}

/// Declares descriptions: `NAME "stored" => "English", "中文";`. The placeholders of a stored text
/// first appear in the order of their numbers.
macro_rules! descriptions {
    ($($name:ident $stored:literal => $en:literal, $zh:literal;)*) => {
        $(pub(super) const $name: Description =
            Description { stored: $stored, shown: localized($en, $zh) };)*
        const ALL: &[Description] = &[$($name),*];
    };
}

descriptions! {
    LOOP "{0} follows {1}, which follows {0}" =>
        "{0} and {1} are replicas of each other", "{0} 和 {1} 互为对方的从节点";
    EPOCH_FELL "{0} went from {1} to {2}" =>
        "the currentEpoch of {0} fell from {1} to {2}", "{0} 的 currentEpoch 从 {1} 退回到 {2}";
    TWO_VOTES "{0} voted for {1} and for {2} in epoch {3}" =>
        "{0} voted for both {1} and {2} in epoch {3}", "{0} 在纪元 {3} 先后投票给 {1} 和 {2}";
    ANOTHER_ELECTION "{0} needed another election to replace {1}, without a rival or a fault" =>
        "{0} needed another election to replace {1}, without a rival or a fault",
        "既没有竞争者也没有故障，{0} 却要再选举一次才能取代 {1}";
    WON_TWICE "{0} won with the votes of epoch {1} a second time" =>
        "{0} won twice with the votes of epoch {1}", "{0} 凭纪元 {1} 的选票两次当选";
    TWO_WINNERS "{0} and {1} both won epoch {2}" =>
        "{0} and {1} both won epoch {2}", "{0} 和 {1} 都赢得了纪元 {2} 的选举";
    FEW_VOTES "{0} won epoch {1} with {2} of the {3} votes that it needed" =>
        "{0} won epoch {1} with only {2} of the {3} required votes",
        "需要 {3} 票，{0} 只得到 {2} 票就赢得了纪元 {1} 的选举";
    HEALTHY_REPLACED "{0} replaced its master, which none of its {1} voters considered down" =>
        "{0} replaced a master that all its voters considered healthy",
        "{0} 取代了主节点，而所有投票者都认为该主节点正常";
    WITHOUT_DATA "{0} took over {1} without the data of its shard" =>
        "{0} replaced {1} without having its shard's data", "{0} 没有本分片的数据，却取代了 {1}";
    REPLACED_TWICE "{0} took over {1}, which {2} had already replaced" =>
        "{0} replaced {1}, which {2} had already replaced", "{2} 已经取代了 {1}，{0} 又取代了一次";
    MOVED_SLOTS "{0} took slots back that had moved to {1}" =>
        "{0} took back slots that had moved to {1}", "{0} 夺回了已经迁移到 {1} 的槽";
    WITHOUT_VOTE "{0} took back slots of {1} with epoch {2}, without a vote" =>
        "{0} took slots back from {1} in epoch {2}, without an election",
        "{0} 未经选举，就以纪元 {2} 从 {1} 夺回了槽";
    TWO_LEADERS "{0} and {1} both lead in epoch {2}" =>
        "{0} and {1} both lead a failover in epoch {2}", "{0} 和 {1} 都在纪元 {2} 主持故障转移";
    UNSYNCED_CHOSEN "{0} chose {1}, which has not been in sync since its start" =>
        "{0} selected {1}, which had not synchronised since it started",
        "{0} 选中了启动后从未同步过的 {1}";
    OLDER_WON "{0}, which has epoch {1}, gave slots up to {2}, which has {3}" =>
        "{0} (epoch {1}) gave slots to {2} (epoch {3})",
        "{0}（纪元 {1}）把槽让给了 {2}（纪元 {3}）";
    SHARED_SLOTS "{0} and {1} share slots under epoch {2}" =>
        "{0} and {1} claim the same slots in epoch {2}", "{0} 和 {1} 在纪元 {2} 声称负责相同的槽";
    FEW_REPORTS "{0} marked {1} with {2} of {3} masters suspecting it" =>
        "{0} marked {1} FAIL with only {2} of the {3} required reports",
        "需要 {3} 份下线报告，{0} 只有 {2} 份就把 {1} 标记为 FAIL";
    PHANTOM "{0} knows the replica {1}, which does not exist" =>
        "{0} lists the replica {1}, which does not exist", "{0} 记录着并不存在的从节点 {1}";
    TWO_MASTERS "{0} says that {1} is {2}, {3} says {4}" =>
        "{0} says that {2} is at {1}, but {3} says {4}", "{0} 认为 {2} 在 {1}，{3} 却认为在 {4}";
    MASTER_IS_REPLICA "{0}, which they call {1}, is a replica" =>
        "the sentinels say that {1} is at {0}, which is a replica",
        "哨兵认为 {1} 在 {0}，但那是一个从节点";
    TWO_STATES "{0} says {1}, {2} says {3}" =>
        "{0} says cluster_state:{1}, but {2} says cluster_state:{3}",
        "{0} 报告 cluster_state:{1}，{2} 却报告 cluster_state:{3}";
    EMPTY_MASTER "{0} is a master without slots, and {1} serves its shard" =>
        "{0} is a master without slots, while {1} serves its shard",
        "{0} 是没有槽的主节点，而它的分片由 {1} 负责";
    WRONG_MASTER "{0} follows {1}, but {2} serves its shard" =>
        "{0} follows {1}, but {2} serves its shard", "{0} 跟随 {1}，而它的分片由 {2} 负责";
    SUB_REPLICA "{0} follows {1}, which is a replica" =>
        "{0} follows {1}, which is a replica", "{0} 跟随的 {1} 也是从节点";
    GHOST_KEYS "{0} holds keys of slot {1}" =>
        "{0} holds keys of slot {1}, which its shard does not serve",
        "{0} 存有槽 {1} 的键，而它的分片不负责这个槽";
    STILL_DOWN "{0} says cluster_state:fail" =>
        "{0} still says cluster_state:fail", "{0} 仍然报告 cluster_state:fail";
    NOT_REPLACED "{0} does not replace {1}, which is down" =>
        "{0} does not replace {1}, which is down", "{1} 已下线，{0} 却没有取代它";
    UNEXPLAINED "{0} writes are gone without a cause" =>
        "writes were lost without a known cause ({0} in all)", "{0} 次写入丢失，原因不明";
    TWO_OWNERS "{0} and {1} differ on the owner of some slot" =>
        "{0} and {1} disagree about a slot's owner", "{0} 和 {1} 对某个槽由谁负责有分歧";
    SAME_EPOCH "{0} and {1} both have configEpoch {2}" =>
        "{0} and {1} both have configEpoch {2}", "{0} 和 {1} 的 configEpoch 都是 {2}";

    // Why an invariant was skipped, or a rare event is missing.
    NEVER_FORMED "the deployment was never formed" =>
        "the deployment was never formed", "部署始终没有组建完成";
    CUT "links are cut at the end" => "links are still cut at the end", "运行结束时仍有链路被切断";
    SLOW "links are slow at the end" => "links are still slow at the end", "运行结束时仍有慢速链路";
    TOO_SOON "the last fault or command is too close to the end" =>
        "the run ends too soon after the last fault or command",
        "最后一次故障或命令之后，运行结束得太早";
    NOT_LOGGED "real servers do not log the evidence" =>
        "real servers do not log the evidence", "真实服务器的日志中没有所需的证据";
    NO_SENTINELS "there are no sentinels" => "there are no sentinels", "没有哨兵";
    FEW_MASTERS "too few masters run" => "too few masters are running", "运行中的主节点太少";
    NODE_DOWN "a node does not run" => "a node is not running", "有节点没有运行";
    DID_NOT_OCCUR "not in this run" => "it did not occur in this run", "本次运行中没有出现";
}

/// Turns the text in a [`Judgement`](super::Judgement) into a clause for people, in the current
/// language.
pub(crate) fn reword(stored: &str) -> String {
    for description in ALL {
        if let Some(values) = description.values_in(stored) {
            let parts: Vec<&dyn Display> = values.iter().map(|v| v as &dyn Display).collect();
            return description.shown.with(Lang::current(), &parts);
        }
    }
    stored.into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_stored_description_is_recognised_with_its_values() {
        let parts: [&dyn Display; 5] = [&"n1", &"127.0.0.1:7000", &"7", &"主", &"a,"];
        for description in ALL {
            for lang in Lang::ALL {
                let shown = lang.scope(|| reword(&description.fill(&parts)));
                assert_eq!(shown, description.shown.with(lang, &parts));
            }
        }
    }
}
