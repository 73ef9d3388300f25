//! The events that Redis Sentinel logs and publishes, with their names and payloads.

use std::{fmt, sync::Arc};

use serde::Serialize;

use super::text::{Names, Topic, sentences};
use super::{Level, LogLevel, read::is_id};
use crate::base::{Address, localized, tr};

/// Address and port of an instance. Port 0 means that the address is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Place {
    pub ip: Address,
    pub port: u16,
}

impl Place {
    pub fn address(self) -> Address {
        self.ip
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.address(), self.port)
    }
}

/// The kind of a monitored instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub enum Watched {
    Master,
    Slave,
    Sentinel,
}

impl Watched {
    pub fn name(self) -> &'static str {
        match self {
            Watched::Master => "master",
            Watched::Slave => "slave",
            Watched::Sentinel => "sentinel",
        }
    }
}

/// The instance that an event is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Subject {
    pub kind: Watched,
    pub name: Arc<str>,
    pub at: Place,
    /// The name of the monitored master that the instance belongs to.
    pub group: Arc<str>,
    /// The address of the monitored master.
    pub master: Place,
    /// The host as written in the event, if it was read from a log and is not an IPv4 address.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub host: Option<Arc<str>>,
}

impl Subject {
    /// Returns the host's name, or its address.
    pub fn host(&self) -> String {
        self.host.as_ref().map_or_else(|| self.at.address().to_string(), |host| host.to_string())
    }

    fn describe(&self, names: &dyn Names) -> String {
        match self.kind {
            Watched::Sentinel => {
                tr!("sentinel {}", "哨兵 {}", sentinel_name(&self.name, names))
            }
            Watched::Master => {
                let group = &self.group;
                let host = self.host();
                let port = self.at.port;
                tr!("master {group} at {host}:{port}", "主节点 {group}（{host}:{port}）")
            }
            Watched::Slave => tr!("replica {}", "从节点 {}", self.name),
        }
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} ", self.kind.name(), self.name)?;
        match &self.host {
            None => write!(f, "{}", self.at)?,
            Some(host) => write!(f, "{host} {}", self.at.port)?,
        }
        match self.kind {
            Watched::Master => Ok(()),
            _ => write!(f, " @ {} {}", self.group, self.master),
        }
    }
}

/// An event's details, which the log prints after the instance description.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum Detail {
    None,
    /// Number of sentinels that consider the master down, and the quorum.
    Agree {
        count: u32,
        quorum: i64,
    },
    /// The quorum configured for a master.
    Quorum(i64),
    /// The new epoch.
    Epoch(u64),
    /// The id of the sentinel that received the vote, and the election's epoch.
    Vote {
        leader: Arc<str>,
        epoch: u64,
    },
    /// The role that the instance reports.
    Role {
        master: bool,
    },
    /// The addresses of the old and the new master.
    Switch {
        from: Place,
        to: Place,
    },
    /// A sentinel's address changed.
    Moved {
        ip: Arc<str>,
        port: i64,
        id: Arc<str>,
    },
    /// Number of other entries for the same sentinel that were also updated.
    Matching(usize),
    /// A script that was killed by a signal or exited with an error.
    Script {
        name: Arc<str>,
        /// The signal that killed the script, or 0.
        signal: i32,
        code: i32,
    },
    /// Free-form text: an option, a script name or a remark.
    Words(Arc<str>),
}

/// Declares the events. The first line names the values that their sentences can use.
macro_rules! kinds {
    ($instance:ident, $group:ident, $detail:ident, $role:ident; $(
        $(#[$doc:meta])* $name:ident = $text:literal $level:ident $keep:ident $topic:ident,
        $en:literal, $zh:literal;
    )*) => {
        /// The name of an event. Events at debug level are logged but not published.
        ///
        /// redis: sentinel.c sentinelEvent @7.0.15
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum Kind {
            $($(#[$doc])* $name,)*
        }

        impl Kind {
            pub const ALL: &[Kind] = &[$(Kind::$name,)*];
            /// Returns the event name as logged, which is also its Pub/Sub channel.
            pub fn name(self) -> &'static str {
                match self { $(Kind::$name => $text,)* }
            }

            pub fn log_level(self) -> LogLevel {
                match self { $(Kind::$name => LogLevel::$level,)* }
            }

            /// Returns the coarsest trace level that records the event.
            pub fn level(self) -> Level {
                match self { $(Kind::$name => Level::$keep,)* }
            }

            pub fn topic(self) -> Topic {
                match self { $(Kind::$name => Topic::$topic,)* }
            }

            /// Describes the event in the current language.
            fn describe(self, $instance: &str, $group: &str, $detail: &str, $role: &str) -> String {
                match self { $(Kind::$name => tr!($en, $zh),)* }
            }
        }
    };
}

kinds! { instance, group, detail, role;
    Monitor = "+monitor" Warning Notice Process, "watches {instance}", "监控 {instance}";
    MonitorRemoved = "-monitor" Warning Headline Action,
        "no longer watches {instance}", "不再监控 {instance}";
    Set = "+set" Warning Headline Action,
        "has a setting of {group} changed: {detail}", "{group} 的设置被修改：{detail}";
    Reset = "+reset-master" Warning Headline Action,
        "forgets all it knew about {group}", "清除关于 {group} 的一切";
    Slave = "+slave" Notice Notice Process,
        "learns of {instance} of {group}", "得知 {group} 有 {instance}";
    Sentinel = "+sentinel" Notice Notice Process, "learns of {instance}", "得知有 {instance}";
    AddressSwitch = "+sentinel-address-switch" Notice Headline Process,
        "learns that sentinel {detail}", "得知哨兵 {detail}";
    AddressUpdate = "+sentinel-address-update" Notice Notice Process,
        "corrects the address of {instance} in {detail}", "更正 {instance} 的地址：{detail}";
    InvalidAddress = "+sentinel-invalid-addr" Notice Headline Process,
        "forgets {instance}: another sentinel now has its address",
        "忘记 {instance}：它的地址现在属于别的哨兵";
    Reboot = "+reboot" Notice Headline Detection,
        "sees that {instance} was restarted", "发现 {instance} 重启过";
    /// The instance reports the role that the sentinel expects.
    RoleAsExpected = "+role-change" Verbose Headline Role,
        "sees that {instance} is now a {role}", "看到 {instance} 现在是{role}";
    RoleUnexpected = "-role-change" Verbose Headline Role,
        "sees that {instance} is now a {role}", "看到 {instance} 现在是{role}";
    Sdown = "+sdown" Warning Headline Detection,
        "sees {instance} as down (SDOWN)", "认为 {instance} 主观下线（SDOWN）";
    SdownCleared = "-sdown" Warning Headline Detection,
        "sees {instance} as up again", "认为 {instance} 恢复上线";
    Odown = "+odown" Warning Headline Detection,
        "declares {instance} down (ODOWN): {detail}", "判定 {instance} 客观下线（ODOWN）：{detail}";
    OdownCleared = "-odown" Warning Headline Detection,
        "no longer declares {instance} down", "撤销 {instance} 的客观下线";
    NewEpoch = "+new-epoch" Warning Headline Election, "enters epoch {detail}", "进入纪元 {detail}";
    TryFailover = "+try-failover" Warning Headline Election,
        "starts a failover of {group}", "开始 {group} 的故障转移";
    Vote = "+vote-for-leader" Warning Headline Election, "{detail}", "{detail}";
    Elected = "+elected-leader" Warning Headline Election,
        "is elected to lead the failover of {group}", "当选为领头哨兵，负责 {group} 的故障转移";
    SelectSlave = "+failover-state-select-slave" Warning Headline Role,
        "looks for the best replica of {group}", "为 {group} 挑选最好的从节点";
    AbortNotElected = "-failover-abort-not-elected" Warning Headline Election,
        "gives up the failover of {group}: not elected in time",
        "放弃 {group} 的故障转移：没有及时当选";
    AbortNoGoodSlave = "-failover-abort-no-good-slave" Warning Headline Role,
        "gives up the failover of {group}: no replica is suitable",
        "放弃 {group} 的故障转移：没有合格的从节点";
    AbortSlaveTimeout = "-failover-abort-slave-timeout" Warning Headline Role,
        "gives up the failover of {group}: the replica was not promoted in time",
        "放弃 {group} 的故障转移：从节点没有及时升为主节点";
    AbortMasterTimeout = "-failover-abort-master-timeout" Warning Headline Role,
        "gives up the failover of {group}: the master could not be asked in time to hand over",
        "放弃 {group} 的故障转移：没能及时让主节点移交";
    Selected = "+selected-slave" Warning Headline Role,
        "selects {instance} to be the new master", "选中 {instance} 作为新的主节点";
    SendSlaveofNoOne = "+failover-state-send-slaveof-noone" Notice Headline Role,
        "will tell {instance} to become a master", "准备让 {instance} 成为主节点";
    WaitPromotion = "+failover-state-wait-promotion" Notice Headline Role,
        "has told {instance} to become a master and waits for its INFO",
        "已让 {instance} 成为主节点，等待它的 INFO";
    Promoted = "+promoted-slave" Warning Headline Role,
        "sees that {instance} is a master: the new configuration holds",
        "看到 {instance} 已是主节点：新配置生效";
    ReconfSlaves = "+failover-state-reconf-slaves" Warning Headline Role,
        "points the other replicas of {group} to the new master",
        "让 {group} 的其他从节点改为跟随新的主节点";
    ReconfSent = "+slave-reconf-sent" Notice Headline Role,
        "tells {instance} to follow the new master", "让 {instance} 跟随新的主节点";
    ReconfInprog = "+slave-reconf-inprog" Notice Headline Role,
        "sees that {instance} is about to follow the new master",
        "看到 {instance} 即将跟随新的主节点";
    ReconfDone = "+slave-reconf-done" Notice Headline Role,
        "sees that {instance} is in sync with the new master", "看到 {instance} 已与新的主节点同步";
    ReconfSentBestEffort = "+slave-reconf-sent-be" Notice Headline Role,
        "tells {instance} to follow the new master, without waiting",
        "让 {instance} 跟随新的主节点，不再等待";
    ReconfTimeout = "-slave-reconf-sent-timeout" Notice Headline Role,
        "stops waiting for {instance}", "不再等待 {instance}";
    EndForTimeout = "+failover-end-for-timeout" Warning Headline Role,
        "ends the failover of {group}: it took too long", "结束 {group} 的故障转移：时间太长";
    End = "+failover-end" Warning Headline Role,
        "completes the failover of {group}", "完成 {group} 的故障转移";
    Switch = "+switch-master" Warning Headline Role,
        "switches the master of {group} {detail}", "切换 {group} 的主节点：{detail}";
    ConfigUpdate = "+config-update-from" Warning Headline Role,
        "takes a newer configuration of {group} from {instance}",
        "从 {instance} 得到 {group} 的更新的配置";
    ConvertToSlave = "+convert-to-slave" Notice Headline Role,
        "makes {instance} a replica again", "让 {instance} 重新成为从节点";
    FixSlaveConfig = "+fix-slave-config" Notice Headline Role,
        "makes {instance} follow the right master", "让 {instance} 跟随正确的主节点";
    Tilt = "+tilt" Warning Headline State,
        "does not trust its own clock and stops acting for a while (TILT)",
        "发现自己的时钟异常，暂停行动（TILT）";
    TiltOver = "-tilt" Warning Headline State, "acts again after TILT", "TILT 结束，恢复行动";
    ScriptStarted = "+script-child" Debug Notice Process, "runs {detail}", "运行 {detail}";
    ScriptEnded = "-script-child" Debug Debug Process,
        "sees the end of script {detail}", "脚本 {detail} 已结束";
    ScriptFailed = "-script-error" Warning Headline Process,
        "sees a script fail: {detail}", "脚本执行失败：{detail}";
    ScriptTimedOut = "-script-timeout" Warning Headline Process,
        "kills a script that takes too long: {detail}", "终止运行过久的脚本：{detail}";
    CmdLinkFailed = "-cmd-link-reconnection" Debug Debug Process,
        "cannot connect to {instance}", "连不上 {instance}";
    PubsubLinkFailed = "-pubsub-link-reconnection" Debug Debug Process,
        "cannot connect to {instance}", "连不上 {instance}";
}

impl Kind {
    /// Returns whether the published message starts with the instance that the event is about. If
    /// not, the instance appears only in the trace.
    fn starts_with_instance(self) -> bool {
        use Kind::*;
        !matches!(self, NewEpoch | Vote | Switch | Tilt | TiltOver)
            && !matches!(self, ScriptStarted | ScriptEnded | ScriptFailed | ScriptTimedOut)
    }

    pub fn is_published(self) -> bool {
        self.log_level() != LogLevel::Debug
    }

    pub fn named(name: &str) -> Option<Kind> {
        Kind::ALL.iter().copied().find(|k| k.name() == name)
    }
}

impl Serialize for Kind {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.name())
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct SentinelEvent {
    pub event: Kind,
    pub about: Option<Subject>,
    pub detail: Detail,
}

impl SentinelEvent {
    /// Returns the payload, which is published on the channel and logged after the event's name.
    pub fn payload(&self) -> String {
        self.to_string()
    }

    /// Returns the name of the monitored master, if the event is about one.
    pub fn group(&self) -> Option<&str> {
        self.about.as_ref().map(|s| s.group.as_ref())
    }

    /// Returns whether the event is about the monitored master itself.
    pub fn about_master(&self) -> bool {
        self.about.as_ref().is_some_and(|s| s.kind == Watched::Master)
    }

    pub fn localized(&self, names: &dyn Names) -> String {
        let group = self.group().unwrap_or("?");
        let instance = self.about.as_ref().map_or_else(String::new, |s| s.describe(names));
        let detail = self.detail.localized(names);
        let role = match self.detail {
            Detail::Role { master: true } => localized("master", "主节点"),
            _ => localized("replica", "从节点"),
        };
        self.event.describe(&instance, group, &detail, role.get())
    }
}

/// Formats the message that is published on the event's channel.
///
/// redis: sentinel.c sentinelEvent @7.0.15
impl fmt::Display for SentinelEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.event.starts_with_instance()
            && let Some(about) = &self.about
        {
            write!(f, "{about}")?;
            if self.detail != Detail::None {
                write!(f, " ")?;
            }
        }
        match &self.detail {
            Detail::None => Ok(()),
            Detail::Agree { count, quorum } => write!(f, "#quorum {count}/{quorum}"),
            Detail::Quorum(q) => write!(f, "quorum {q}"),
            Detail::Epoch(epoch) => write!(f, "{epoch}"),
            Detail::Vote { leader, epoch } => write!(f, "{leader} {epoch}"),
            Detail::Role { master } => {
                write!(f, "new reported role is {}", if *master { "master" } else { "slave" })
            }
            Detail::Switch { from, to } => {
                write!(f, "{} {from} {to}", self.group().unwrap_or(""))
            }
            Detail::Moved { ip, port, id } => write!(f, "ip {ip} port {port} for {id}"),
            Detail::Matching(n) => write!(f, "{n} additional matching instances"),
            Detail::Script { name, signal, code } => write!(f, "{name} {signal} {code}"),
            Detail::Words(words) => write!(f, "{words}"),
        }
    }
}

sentences! { Detail, names;
    Vote { leader, epoch } =>
        "votes for {leader} in epoch {epoch}", "在纪元 {epoch} 投票给 {leader}"
        [leader = sentinel_name(leader, names)];
    Agree { count, quorum } =>
        "agreed by {count}, quorum {quorum}", "{count} 个哨兵同意，quorum 是 {quorum}";
    Switch { from, to } =>
        "from {old}:{old_port} to {new}:{new_port}", "从 {old}:{old_port} 到 {new}:{new_port}"
        [old = from.address(), old_port = from.port, new = to.address(), new_port = to.port];
    Moved { ip, port, id } =>
        "{sentinel} is now at {ip}:{port}", "{sentinel} 现在的地址是 {ip}:{port}"
        [sentinel = sentinel_name(id, names)];
    Epoch(epoch) => "{epoch}", "{epoch}";
    Words(words) => "{words}", "{words}";
    Script { name, signal: 0, code } => "{name} returned {code}", "{name} 返回 {code}";
    Script { name, signal, .. } =>
        "{name} was ended by signal {signal}", "{name} 被信号 {signal} 终止";
    Matching(n) => "{n} more entries", "另有 {n} 项";
    None | Quorum(_) | Role { .. } => "", "";
}

/// A sentinel log line other than an event such as `+sdown`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub enum SentinelNote {
    /// The sentinel is ready to accept connections.
    Running { port: u16 },
    /// The sentinel logged its id.
    Id(Arc<str>),
    /// The configuration file was rewritten.
    Saved,
    /// Another sentinel reported in its reply which leader it voted for.
    VoteHeard { by: Arc<str>, leader: Arc<str>, epoch: u64 },
    /// The last failover attempt was too recent, so the next cannot start before `until` (Unix
    /// seconds).
    Delay { group: Arc<str>, until: u64 },
    /// SENTINEL FAILOVER was accepted.
    Manual { group: Arc<str> },
    /// SENTINEL SIMULATE-FAILURE was accepted.
    WillCrash { after_promotion: bool },
    /// The sentinel crashes, as SENTINEL SIMULATE-FAILURE requested.
    Crash,
    /// A host name could not be resolved. The lookup may have blocked the sentinel for seconds.
    /// Occurs only in logs of real sentinels.
    Unresolved {
        /// The name that could not be resolved.
        host: Arc<str>,
    },
    /// The configuration file could not be rewritten. Occurs only in logs of real sentinels.
    SaveFailed,
}

impl SentinelNote {
    pub fn topic(&self) -> Topic {
        match self {
            SentinelNote::Running { .. } | SentinelNote::Id(_) | SentinelNote::Saved => {
                Topic::Process
            }
            SentinelNote::Manual { .. } | SentinelNote::WillCrash { .. } | SentinelNote::Crash => {
                Topic::Action
            }
            SentinelNote::VoteHeard { .. } | SentinelNote::Delay { .. } => Topic::Election,
            SentinelNote::Unresolved { .. } | SentinelNote::SaveFailed => Topic::State,
        }
    }

    pub fn level(&self) -> Level {
        match self {
            SentinelNote::Saved | SentinelNote::Id(_) => Level::Notice,
            _ => Level::Headline,
        }
    }

    /// Returns the log line. redis: sentinel.c sentinelFlushConfig, sentinelIsRunning @7.0.15
    pub fn log_line(&self) -> (LogLevel, String) {
        let text = match self {
            SentinelNote::Running { port } => {
                return (LogLevel::Notice, format!("Running mode=sentinel, port={port}."));
            }
            SentinelNote::Saved => {
                return (LogLevel::Notice, "Sentinel new configuration saved on disk".into());
            }
            SentinelNote::Id(id) => format!("Sentinel ID is {id}"),
            SentinelNote::VoteHeard { by, leader, epoch } => {
                format!("{by} voted for {leader} {epoch}")
            }
            SentinelNote::Delay { until, .. } => {
                let at = super::log::ctime(*until);
                format!("Next failover delay: I will not start a failover before {at}")
            }
            SentinelNote::Manual { group } => {
                format!("Executing user requested FAILOVER of '{group}'")
            }
            SentinelNote::WillCrash { after_promotion: false } => {
                "Failure simulation: this Sentinel will crash after being successfully elected as \
                 failover leader"
                    .into()
            }
            SentinelNote::WillCrash { after_promotion: true } => {
                "Failure simulation: this Sentinel will crash after promoting the selected replica \
                 to master"
                    .into()
            }
            SentinelNote::Crash => "Sentinel CRASH because of SENTINEL simulate-failure".into(),
            SentinelNote::Unresolved { host } => format!("Failed to resolve hostname '{host}'"),
            SentinelNote::SaveFailed => {
                "WARNING: Sentinel was not able to save the new configuration on disk!!!".into()
            }
        };
        (LogLevel::Warning, text)
    }
}

sentences! { SentinelNote, names;
    Running { port } => "accepts connections on port {port}", "开始在端口 {port} 接受连接";
    Id(id) => "has the id {id}", "ID 是 {id}" [id = id.chars().take(8).collect::<String>()];
    Saved => "saves its configuration", "保存配置";
    VoteHeard { by, leader, epoch } =>
        "learns that {by} voted for {leader} in epoch {epoch}",
        "得知 {by} 在纪元 {epoch} 投票给 {leader}"
        [by = sentinel_name(by, names), leader = sentinel_name(leader, names)];
    Delay { group, until } =>
        "will not start a failover of {group} before {until}: the last attempt was too recent",
        "在 {until} 之前不再尝试 {group} 的故障转移：上次尝试才过去不久"
        [until = super::log::ctime(*until)];
    Manual { group } => "is asked for a failover of {group}", "被要求对 {group} 执行故障转移";
    WillCrash { after_promotion: false } => "will crash once it is elected", "一旦当选就崩溃";
    WillCrash { after_promotion: true } => "will crash once a replica is promoted", "一旦有从节点升为主节点就崩溃";
    Crash => "crashes, as it was told to", "按要求崩溃";
    Unresolved { host } => "cannot resolve the name {host}", "无法解析主机名 {host}";
    SaveFailed => "cannot save its configuration", "无法保存配置";
}

/// Returns the name of the host with this id, or the first 8 digits of the id if the host is
/// unknown. Any other text, such as an address, is returned unchanged.
pub(crate) fn sentinel_name(id: &str, names: &dyn Names) -> String {
    let short = || if is_id(id) { id[..8].to_string() } else { id.to_string() };
    names.called_by(id).unwrap_or_else(short)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn subject(kind: Watched) -> Subject {
        let at = |last, port| Place { ip: Address::v4(127, 0, 2, last), port };
        let (name, here) = match kind {
            Watched::Master => ("mymaster", at(1, 24000)),
            Watched::Slave => ("127.0.2.3:24002", at(3, 24002)),
            Watched::Sentinel => ("e44075a541b780c9d339669f50f334aff0a965c6", at(12, 24011)),
        };
        Subject {
            kind,
            name: name.into(),
            at: here,
            group: "mymaster".into(),
            master: at(1, 24000),
            host: None,
        }
    }

    fn line(event: Kind, kind: Watched, detail: Detail) -> String {
        format!("{} {}", event.name(), SentinelEvent { event, about: Some(subject(kind)), detail })
    }

    #[test]
    fn lines_are_those_of_a_recorded_log() {
        let place = |last, port| Place { ip: Address::v4(127, 0, 2, last), port };
        let cases = [
            (
                line(Kind::Monitor, Watched::Master, Detail::Quorum(2)),
                "+monitor master mymaster 127.0.2.1 24000 quorum 2",
            ),
            (
                line(Kind::Odown, Watched::Master, Detail::Agree { count: 3, quorum: 2 }),
                "+odown master mymaster 127.0.2.1 24000 #quorum 3/2",
            ),
            (
                line(Kind::Slave, Watched::Slave, Detail::None),
                "+slave slave 127.0.2.3:24002 127.0.2.3 24002 @ mymaster 127.0.2.1 24000",
            ),
            (
                line(Kind::RoleUnexpected, Watched::Slave, Detail::Role { master: true }),
                "-role-change slave 127.0.2.3:24002 127.0.2.3 24002 @ mymaster 127.0.2.1 24000 \
                 new reported role is master",
            ),
            (line(Kind::NewEpoch, Watched::Master, Detail::Epoch(1)), "+new-epoch 1"),
            (
                line(
                    Kind::Switch,
                    Watched::Master,
                    Detail::Switch { from: place(1, 24000), to: place(2, 24001) },
                ),
                "+switch-master mymaster 127.0.2.1 24000 127.0.2.2 24001",
            ),
            (
                line(Kind::ConfigUpdate, Watched::Sentinel, Detail::None),
                "+config-update-from sentinel e44075a541b780c9d339669f50f334aff0a965c6 127.0.2.12 \
                 24011 @ mymaster 127.0.2.1 24000",
            ),
        ];
        for (ours, recorded) in cases {
            assert_eq!(ours, recorded);
        }
    }

    #[test]
    fn names_are_unique() {
        for (i, kind) in Kind::ALL.iter().enumerate() {
            assert_eq!(Kind::named(kind.name()), Some(*kind));
            assert!(Kind::ALL[..i].iter().all(|other| other.name() != kind.name()));
        }
    }
}
