//! The phases of a failover as a table with bars.

use super::recap::Recap;
use engine::base::{Dur, tr};
use engine::trace::phase::{Phase, PhaseTime};
use support::{Cell, Column, Report, Table, Tone, bar, counted};

/// The width of the longest bar, in columns.
const BAR_WIDTH: usize = 20;

/// A row in the table of phases.
struct PhaseRow {
    name: String,
    length: Dur,
    note: String,
}

impl Recap {
    /// Adds a table of the phases, with a bar and a few words for each.
    pub fn add_phases(&self, report: &mut Report) {
        let rows = self.phase_rows();
        let longest = rows.iter().map(|row| row.length.0).max().unwrap_or(0);
        let left = || Column::left("");
        let mut table = Table::new([left(), Column::right(""), left(), left()]);
        for PhaseRow { name, length, note } in rows {
            table.row([
                Cell::from(name),
                Cell::from(length.readable()),
                Cell::new(Tone::Accent, bar(length.0, longest, BAR_WIDTH)),
                Cell::new(Tone::Dim, note),
            ]);
        }
        report.table(table);
    }

    fn phase_rows(&self) -> Vec<PhaseRow> {
        let mut rows = Vec::new();
        for time in self.shown_phases() {
            let note = self.phase_note(time).unwrap_or_default();
            rows.push(PhaseRow {
                name: time.phase.name().to_string(),
                length: time.length(),
                note,
            });
        }
        if let Some(length) = self.aftermath() {
            let note = tr!("until the outage ends", "直到中断结束");
            rows.push(PhaseRow { name: tr!("after promotion", "提升之后"), length, note });
        }
        rows.extend(self.first_write_row());
        rows
    }

    /// Returns the client's part: from the end of the outage to its first write.
    fn first_write_row(&self) -> Option<PhaseRow> {
        let client = self.client.as_ref()?;
        let new = self.successor.as_ref()?;
        let served = self.milestones.promoted.max(self.outage.map(|outage| outage.to))?;
        let write = self.milestones.writable.filter(|&write| write > served)?;
        let note = tr!("until {client} writes to {new}", "直到 {client} 写入 {new}");
        Some(PhaseRow {
            name: Phase::FirstWrite.name().to_string(),
            length: write.since(served),
            note,
        })
    }

    /// Returns the phases that took any time, up to the promotion. Logs have no account, so there
    /// they go on until the new master is ready.
    pub fn shown_phases(&self) -> Vec<PhaseTime> {
        let mut phases = self.milestones.outage_phases();
        phases.retain(|time| time.length() > Dur::ZERO);
        if self.has_first_write || self.outage.is_some() {
            phases.retain(|time| time.phase != Phase::FirstWrite);
        }
        phases
    }

    /// Says in a few words what happens in a phase.
    pub fn phase_note(&self, time: PhaseTime) -> Option<String> {
        let old = &self.master;
        let new = self.successor.as_ref();
        let candidate = self.leader.as_ref().or(new);
        let is_given_up = self.milestones.given_up == Some(time.to);
        Some(match time.phase {
            Phase::Silence => {
                let first = self.first_to_suspect.as_ref()?;
                tr!("until {first} suspects {old}", "直到 {first} 怀疑 {old}")
            }
            Phase::Agreement | Phase::Detection => match (self.agreeing, &self.first_to_confirm) {
                (Some(1), _) => tr!("one opinion is enough", "一方的判断就够了"),
                (Some(n), _) if self.milestones.by_sentinels => {
                    tr!("{n} sentinels suspect {old}", "{n} 个哨兵怀疑 {old}")
                }
                (Some(n), _) => tr!("{n} masters suspect {old}", "{n} 个主节点怀疑 {old}"),
                (None, by) => tr!("{} marks {old} FAIL", "{} 把 {old} 标记为 FAIL", by.as_ref()?),
            },
            Phase::FailedAttempt if self.milestones.by_sentinels => {
                tr!("and the pause before the next", "以及下一次之前的等待")
            }
            Phase::FailedAttempt if self.earlier_election.is_some() => {
                tr!("{} waits after a lost election", "{} 刚落选，须等待", candidate?)
            }
            Phase::FailedAttempt => tr!("nobody wins a majority", "没有节点得到多数票"),
            Phase::ElectionDelay if let Some(time) = self.late_news => {
                let time = time.readable();
                tr!("{} hears of FAIL after {time}", "{} 过了 {time} 才得知 FAIL", candidate?)
            }
            Phase::ElectionDelay => {
                tr!("{} waits to ask for votes", "{} 等待，然后请求投票", candidate?)
            }
            Phase::Wait => tr!("{old} is down; no command yet", "{old} 已下线，还没有命令"),
            Phase::Request => tr!("until {old} pauses writes", "直到 {old} 暂停写入"),
            Phase::Offset => tr!("{old} sends its last offset", "{old} 发来最终的偏移量"),
            Phase::CatchUp => tr!("{} gets all of the data", "{} 收到全部数据", new?),
            Phase::Start if self.leader.is_none() && self.milestones.asked.is_none() => {
                tr!("{old} waits for {} to catch up", "{old} 等待 {} 追平数据", new?)
            }
            Phase::Start => tr!("{} starts the failover", "{} 发起故障转移", candidate?),
            Phase::Votes => {
                let votes = counted(self.votes?, "vote", "票");
                match self.votes_needed {
                    Some(needed) => {
                        tr!("{votes}, {needed} needed", "得到 {votes}，需要 {needed} 票")
                    }
                    None => votes,
                }
            }
            Phase::Selection if is_given_up => tr!("no replica is suitable", "没有合适的从节点"),
            Phase::Selection => tr!("{} selects {}", "{} 选中 {}", candidate?, new?),
            Phase::Instruction => tr!("{} is told to take over", "通知 {} 接替", new?),
            Phase::Promotion if is_given_up => tr!("the promotion times out", "提升超时"),
            Phase::Promotion => tr!("INFO shows {} as a master", "INFO 显示 {} 已是主节点", new?),
            Phase::FirstWrite => match &self.client {
                Some(client) => tr!("{client} reaches {}", "{client} 写入 {}", new?),
                None => tr!("{} serves the data", "{} 开始提供服务", new?),
            },
            Phase::Unknown | Phase::Reconfiguration | Phase::Propagation => return None,
        })
    }
}
