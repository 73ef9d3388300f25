//! Converts the `do` of a step to actions.

use std::ops::Range;

use super::commands::FileOperation;
use super::groups::{Among, Naming};
use super::{Lower, NODE_EXAMPLE, selectors::is_selector};
use crate::schema::{self, Do, Words};
use engine::base::tr;
use engine::redis::server::command;
use engine::world::plan::Action;

impl Lower {
    /// Makes one action for each of the nodes.
    fn on_each(
        &mut self,
        nodes: &Words,
        naming: Naming,
        make: impl Fn(String) -> Action,
    ) -> Vec<Action> {
        self.expand_group(nodes, Among::Nodes, naming).into_iter().map(make).collect()
    }

    /// Converts a step's `do` key. Actions such as `kill` expand to one action per node. Returns
    /// `None` if a required key is missing or invalid.
    pub(super) fn action(
        &mut self,
        action: &Do,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        Some(match action {
            Do::Kill(targets) => self.on_each(targets, naming, |node| Action::Kill { node }),
            Do::Start(targets) => {
                self.on_each(targets, naming, |node| Action::Start { node, wipe: false })
            }
            Do::StartEmpty(targets) => {
                self.on_each(targets, naming, |node| Action::Start { node, wipe: true })
            }
            Do::Stop(targets) => self.on_each(targets, naming, |node| Action::Terminate { node }),
            Do::Crash(targets) | Do::PowerLoss(targets) => {
                self.on_each(targets, naming, |node| Action::Crash { node })
            }
            Do::FillDisk(targets) => {
                self.on_each(targets, naming, |node| Action::DiskFull { node, full: true })
            }
            Do::FreeDisk(targets) => {
                self.on_each(targets, naming, |node| Action::DiskFull { node, full: false })
            }
            Do::Restart(restart) => self.restart(restart, place, naming)?,
            // Outside lessons, `actions_of_step` makes it a routine.
            Do::RollingRestart(_) => {
                let message =
                    tr!("a lesson cannot have a rolling restart", "课程中不能使用滚动重启");
                return self.reject(place, message, None);
            }
            Do::SlowDisk(slow) => {
                let node = self.require(&slow.node, place.clone(), NODE_EXAMPLE)?;
                let extra = self.require(&slow.extra, place, "extra = \"3s\"")?;
                self.on_each(node, naming, |node| Action::SlowDisk { node, extra: extra.0 })
            }
            Do::Error(table) => self.error_reply(table, place, naming)?,
            Do::Pause(targets) => self.on_each(targets, naming, |node| Action::Pause { node }),
            Do::Resume(targets) => self.on_each(targets, naming, |node| Action::Resume { node }),
            Do::Heal(targets) => self.heal(targets, naming),
            Do::Cut(cut) => vec![self.cut(cut, place, naming)?],
            Do::Slow(slow) => vec![self.slow(slow, place, naming)?],
            Do::ClockJump(jump) => {
                let node = self.one_node(jump.node.as_ref(), &place, "clock-jump", naming);
                let by = self.require(&jump.by, place, "by = \"-5s\"")?;
                vec![Action::ClockJump { node: node?, by_us: by.0 }]
            }
            Do::Busy(busy) => {
                let node = self.one_node(busy.node.as_ref(), &place, "busy", naming);
                let time = self.require(&busy.time, place, "time = \"3s\"")?;
                vec![Action::Busy { node: node?, time: time.0 }]
            }
            Do::Command(table) => vec![self.command(table, place, naming)?],
            Do::RedisCli(table) => vec![self.redis_cli(table, place)?],
            Do::Copy(table) => vec![self.copy(table, place)?],
            Do::Remove(files) => {
                let names = files.0.iter().map(|name| self.file_name(name, FileOperation::Remove));
                names.map(|file| Action::Remove { file }).collect()
            }
        })
    }

    fn restart(
        &mut self,
        restart: &schema::Restart,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        let node = self.require(&restart.node, place, NODE_EXAMPLE)?;
        let wipe = restart.disk == Some(schema::DiskWord::Empty);
        let ip = restart.ip.as_ref().and_then(|ip| self.ip(ip));
        let nodes = self.expand_group(node, Among::Nodes, naming);
        if let Some(ip) = &restart.ip
            && nodes.len() > 1
        {
            let help = tr!("use one step per node", "请为每个节点单独写一个步骤");
            self.report(
                ip.span(),
                tr!(
                    "{} nodes cannot restart with the same `ip`",
                    "{} 个节点不能用同一个 `ip` 重启",
                    nodes.len()
                ),
                help,
            );
        }
        let version = restart.version.as_ref().and_then(|v| self.version(v));
        if let Some(version) = &restart.version
            && restart.ip.is_some()
        {
            self.report_conflict(version.span(), "version", "ip");
        }
        let action = |node| match (ip, version) {
            (Some(ip), _) => Action::Move { node, ip, wipe },
            (None, Some(version)) => Action::Upgrade { node, version, wipe },
            (None, None) => Action::Restart { node, wipe },
        };
        Some(nodes.into_iter().map(action).collect())
    }

    fn error_reply(
        &mut self,
        table: &schema::ErrorOf,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        let node = self.require(&table.node, place.clone(), NODE_EXAMPLE)?;
        let command = self.require(&table.command, place, "command = \"GET\"")?;
        if command::lookup(command.get_ref().as_bytes()).is_none() {
            self.report(
                command.span(),
                tr!("Redis has no command `{}`", "Redis 没有 `{}` 命令", command.get_ref()),
                None,
            );
        }
        Some(self.on_each(node, naming, |node| Action::Error {
            node,
            command: command.get_ref().clone(),
            error: table.with.clone(),
        }))
    }

    /// Expands `from` and `to` to lists of names. `to` defaults to all nodes and clients that are
    /// not in `from`.
    fn two_groups(
        &mut self,
        from: &Option<Words>,
        to: &Option<Words>,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<(Vec<String>, Vec<String>)> {
        let from = self.require(from, place, "from = [\"n1\"]")?;
        let from = self.expand_group(from, Among::NodesAndClients, naming);
        let to = match to {
            Some(to) => self.expand_group(to, Among::NodesAndClients, naming),
            None if from.iter().any(|word| is_selector(word)) => Vec::new(),
            None => self.names().into_iter().filter(|name| !from.contains(name)).collect(),
        };
        Some((from, to))
    }

    fn cut(&mut self, table: &schema::Cut, place: Range<usize>, naming: Naming) -> Option<Action> {
        let (from, to) = self.two_groups(&table.from, &table.to, place, naming)?;
        Some(Action::Cut { from, to, both: !table.one_way })
    }

    /// Returns the action that restores every cut link of the given nodes, or of all nodes for
    /// `all`.
    fn heal(&mut self, names: &Words, naming: Naming) -> Vec<Action> {
        if names.0.iter().any(|word| word.get_ref() == "all") {
            return vec![Action::Heal { from: Vec::new(), to: Vec::new() }];
        }
        vec![Action::Heal {
            from: self.expand_group(names, Among::NodesAndClients, naming),
            to: self.names(),
        }]
    }

    pub(super) fn slow(
        &mut self,
        table: &schema::Slow,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Action> {
        let (from, to) = self.two_groups(&table.from, &table.to, place.clone(), naming)?;
        let extra = self.require(&table.extra, place, "extra = \"50ms\"")?;
        Some(Action::Slow { from, to, extra: extra.0 })
    }
}
