//! The servers that the sentinels may not promote, because they may not send them a command.

use std::collections::{BTreeMap, BTreeSet};

use super::evidence::{Address, Evidence, HELLO, Hindrance, Witness};
use super::instance::Instances as _;
use super::sentinels::{Part, Watch};
use engine::base::tr;
use support::{printable, shell_quote};

#[derive(Clone)]
pub struct HinderedServer {
    address: String,
    pub hindrance: Hindrance,
}

/// The running servers that have a hindrance, by their position in the [`Watch`].
pub struct Promotions(BTreeMap<usize, HinderedServer>);

impl Promotions {
    pub fn of_replies(watch: &Watch, evidence: &Evidence) -> Promotions {
        Promotions::of(watch, |address| {
            witness_at(evidence, address).map_or(Some(Hindrance::Unasked), Witness::hindrance)
        })
    }

    pub fn of(watch: &Watch, hindrance_at: impl Fn(&str) -> Option<Hindrance>) -> Promotions {
        let mut servers = BTreeMap::new();
        for (process, server) in watch.instances().enumerate() {
            if watch.processes[process].part != Part::Sentinel
                && !server.is_down
                && let Some(hindrance) = hindrance_at(&server.addr)
            {
                servers.insert(process, HinderedServer { address: server.addr.clone(), hindrance });
            }
        }
        Promotions(servers)
    }

    /// Returns the replica on which the failover after a loss would fail. The sentinels choose the
    /// same one at each attempt, and of those with equal priority it may be any.
    pub fn denial(&self, watch: &Watch, lost: &BTreeSet<usize>) -> Option<&HinderedServer> {
        if !watch.judge(lost).master {
            return None;
        }
        let denial =
            |index: &usize| self.0.get(index).filter(|it| it.hindrance.prevents_promotion());
        let (hidden, candidates): (Vec<usize>, Vec<usize>) = (0..watch.processes.len())
            .filter(|index| watch.is_promotable(*index) && !lost.contains(index))
            .partition(|index| denial(index).is_some_and(|it| it.hindrance.hides_server()));
        let priority = |index: &usize| watch.processes[*index].priority;
        match candidates.iter().map(priority).min() {
            Some(best) => candidates.iter().filter(|it| priority(it) == best).find_map(denial),
            None => hidden.iter().find_map(denial),
        }
    }

    /// Returns a replica of which it is not known whether the sentinels can promote it.
    pub fn doubt(&self, watch: &Watch) -> Option<&HinderedServer> {
        let replicas = self.0.iter().filter(|(index, _)| watch.is_promotable(**index));
        replicas.map(|(_, server)| server).find(|it| !it.hindrance.prevents_promotion())
    }
}

/// A server may have been asked under another address than the sentinels have for it.
fn witness_at<'a>(evidence: &'a Evidence, address: &str) -> Option<&'a Witness> {
    let address = Address::parse(address);
    let mut records = evidence.witnesses.iter().flat_map(|witness| &witness.records);
    let run_id = records.find(|it| it.address() == address).and_then(|it| it.text("runid"));
    evidence.witnesses.iter().find(|witness| {
        witness.address == address || run_id.is_some() && witness.fields.text("run_id") == run_id
    })
}

impl HinderedServer {
    /// Returns the first server that withholds something from the sentinels. They may not even
    /// know that server, or regard it as down, so this needs no [`Watch`].
    pub fn first_denial(evidence: &Evidence) -> Option<HinderedServer> {
        evidence.witnesses.iter().find_map(|witness| {
            let hindrance = witness.hindrance().filter(|it| !it.missing().is_empty())?;
            Some(HinderedServer { address: witness.address.as_ref()?.to_string(), hindrance })
        })
    }

    /// Returns a clause.
    pub fn describe(&self) -> String {
        let server = &self.address;
        let clause = match &self.hindrance {
            Hindrance::Denied { user, needs } => {
                let name = |need: &String| match need.as_str() {
                    HELLO => tr!("the channel {HELLO}", "频道 {HELLO}"),
                    command => command.replace('|', " ").to_uppercase(),
                };
                let needs = Vec::from_iter(needs.iter().map(name)).join(&tr!(", ", "、"));
                tr!(
                    "{server} denies {needs} to the sentinels' user `{user}`",
                    "{server} 不允许哨兵的用户 `{user}` 使用 {needs}"
                )
            }
            Hindrance::Disabled(command) => tr!(
                "{server} has disabled {}, which the sentinels need",
                "{server} 禁用了哨兵需要的 {}",
                command.to_uppercase()
            ),
            Hindrance::Renamed(command) => tr!(
                "{server} has no command named {}",
                "{server} 上没有名为 {} 的命令",
                command.to_uppercase()
            ),
            Hindrance::PartlyDenied(user) => tr!(
                "{server} denies a command to `{user}`, the user of some of the sentinels",
                "{server} 不允许部分哨兵的用户 `{user}` 执行某条命令"
            ),
            Hindrance::Refused { question, error } => tr!(
                "{} gets `{error}` from {server}",
                "{server} 对 {} 回复 `{error}`",
                question.to_uppercase()
            ),
            Hindrance::NoSentinel => tr!(
                "no client of {server} can be recognised as a sentinel",
                "无法从 {server} 的客户端中认出哨兵"
            ),
            Hindrance::UnknownUsers => tr!(
                "the scenario has users whose rules the simulator does not know",
                "场景中有些用户的规则是模拟器不知道的"
            ),
            Hindrance::Incomplete => tr!(
                "some replies about the permissions on {server} are missing",
                "缺少一部分关于 {server} 上权限的回复"
            ),
            Hindrance::Unasked => {
                tr!("the input lacks the permissions on {server}", "输入中没有 {server} 上的权限")
            }
        };
        printable(&clause).to_string()
    }

    /// Says in a sentence what has to change, or how to check.
    fn cure(&self) -> String {
        match &self.hindrance {
            Hindrance::Denied { user, needs } => {
                let rule = |need: &String| {
                    let sign = if need == HELLO { '&' } else { '+' };
                    shell_quote(&format!("{sign}{need}")).to_string()
                };
                let rules = Vec::from_iter(needs.iter().map(rule)).join(" ");
                let user = printable(user);
                tr!(
                    "Run `ACL SETUSER {user} {rules}` on every server, and save the change.",
                    "请在每台服务器上执行 `ACL SETUSER {user} {rules}`，并保存这项修改。"
                )
            }
            Hindrance::Disabled(command) => tr!(
                "Remove the `rename-command` line of {} from every server.",
                "请从每台服务器上删除 {} 的 `rename-command` 配置。",
                command.to_uppercase()
            ),
            Hindrance::Renamed(_) => tr!(
                "No reply shows whether the sentinels know another name: look for `sentinel \
                 rename-command` in each sentinel.conf.",
                "从回复中看不出哨兵是否知道它的新名字：请在每个 sentinel.conf 中查找 `sentinel \
                 rename-command`。"
            ),
            Hindrance::PartlyDenied(_) => {
                tr!(
                    "Give all sentinels the same `auth-user`.",
                    "请让所有哨兵使用同一个 `auth-user`。"
                )
            }
            Hindrance::Refused { .. } => tr!(
                "Ask as a user who may send CLIENT LIST, COMMAND and ACL DRYRUN (before Redis 7.0, \
                 ACL GETUSER).",
                "请换用有权执行 CLIENT LIST、COMMAND 和 ACL DRYRUN（Redis 7.0 之前为 ACL \
                 GETUSER）的用户来询问。"
            ),
            Hindrance::NoSentinel => tr!(
                "Their user needs `+client|setname +subscribe &{HELLO}`.",
                "哨兵的用户需要 `+client|setname +subscribe &{HELLO}`。"
            ),
            Hindrance::UnknownUsers | Hindrance::Incomplete | Hindrance::Unasked => ask_live(),
        }
    }

    /// Returns the sentences for a command or channel that the sentinels lack.
    pub fn warning(&self) -> String {
        tr!("{}. {}", "{}。{}", self.describe(), self.cure())
    }

    /// Returns the sentences for a hindrance that is not certain.
    pub fn doubt(&self) -> String {
        tr!(
            "it is not known whether a failover would work, because {}",
            "不知道故障转移能否成功，因为{}",
            self.warning()
        )
    }
}

/// Says how to get the replies that a text lacks.
pub fn ask_live() -> String {
    tr!(
        "Ask all processes, with `redis://HOST:PORT` or --collect.",
        "请用 `redis://HOST:PORT` 或 --collect 询问所有进程。"
    )
}
