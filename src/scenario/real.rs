//! Scenarios on real programs, and what keeps them from running there.

use engine::world::plan::Step;
use std::collections::BTreeSet;
use std::{net::IpAddr, sync::Arc};

use crate::Scenario;
use engine::base::{Error, error, text, tr};
use engine::check::Expect;
use engine::real_server::Executable;
use engine::redis::{rules::Rules, tools::clients::ClientSpec};
use engine::world::conf_file::Site;
use engine::world::plan::{Action, NodeSpec, Plan};

/// The recordings whose scripts look inside the model.
const MEASURES_WORK: [&str; 6] = ["S10", "S11", "R1cut", "R1full", "R1handshake", "R1lag"];

/// The events that neither the log nor the replies of a real server show.
const UNSEEN_EVENTS: [&str; 6] =
    ["handshake", "discovered", "move-copies", "move-pauses", "move-done", "move-failed"];

/// The directives of redis.conf that a scenario may have.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Directives {
    /// Only names and values that the model knows.
    #[default]
    Known,
    /// Any name and value. The real servers that run the scenario judge them.
    Any,
}

impl Directives {
    pub fn new(has_real_servers: bool) -> Directives {
        if has_real_servers { Directives::Any } else { Directives::Known }
    }

    /// Returns the directives that a saved run of this plan may have.
    pub fn of(plan: &Plan) -> Directives {
        Directives::new(plan.nodes.iter().any(|node| node.conf.written.is_for_real_server))
    }
}

/// Returns the help for a directive that the model does not know.
pub(super) fn unknown_directive_help() -> String {
    tr!(
        "if your own build has this directive, run it with --server PATH",
        "如果你自己编译的服务器有这个配置项，请用 --server PATH 运行它"
    )
}

/// A real server runs in a folder of its own, where a relative path would lead nowhere.
pub fn absolute(path: &str) -> String {
    std::path::absolute(path).map_or(path.into(), |path| path.display().to_string())
}

/// Lists the user's settings that real servers do not get at a site. `None` if they get all.
pub fn overridden_settings(plan: &Plan, site: Site) -> Option<String> {
    let names = plan.nodes.iter().flat_map(|node| node.overridden_directives(site));
    let names = BTreeSet::from_iter(names.map(|name| format!("`{name}`")));
    (!names.is_empty()).then(|| Vec::from_iter(names).join(&tr!(", ", "、")))
}

impl Scenario {
    /// Returns a note that names the user's settings which real servers do not get.
    #[doc(hidden)]
    pub fn overrides_note(&self) -> Option<String> {
        let list = overridden_settings(&self.plan, Site::World)?;
        Some(tr!(
            "Slotscope overrides these settings on real servers: {list}",
            "在真实服务器上，Slotscope 会覆盖这些设置：{list}"
        ))
    }

    /// Makes all nodes run a real program.
    ///
    /// # Errors
    /// Lists the [`obstacles`].
    #[doc(hidden)]
    pub fn install(&mut self, program: &Arc<Executable>) -> Result<(), Error> {
        let obstacles = obstacles(self, program).join(&tr!("; ", "；"));
        if !obstacles.is_empty() {
            let name = &self.name;
            return Err(error!(
                "{name} cannot run on real servers: {obstacles}",
                "{name} 无法在真实服务器上运行：{obstacles}"
            )
            .with_help(text!(
                "without --server, the simulator runs it",
                "去掉 --server，就由模拟器来运行"
            )));
        }
        let start_note = self.start_from_files();
        let plan = Arc::make_mut(&mut self.plan);
        // A process cannot be copied for other trials.
        plan.formations = 0;
        let rules = Arc::new(Rules::of_program(program.clone()));
        for node in &mut plan.nodes {
            node.rules = rules.clone();
            let conf = Arc::make_mut(&mut node.conf);
            conf.written.is_for_real_server = true;
            conf.resolve_modules(absolute);
        }
        // The earlier notes say what the model leaves out.
        self.notes = self.overrides_note().into_iter().chain(start_note).collect();
        self.ignored_directives.clear();
        Ok(())
    }

    /// Replaces a settled start, which only the model has. Returns a note if there was one.
    #[doc(hidden)]
    pub fn start_from_files(&mut self) -> Option<String> {
        if !self.plan.starts_settled() {
            return None;
        }
        Arc::make_mut(&mut self.plan).is_settled = false;
        Some(tr!(
            "real servers cannot start settled, so the nodes start from nodes.conf",
            "真实服务器无法直接进入稳定状态，所以各节点从 nodes.conf 启动"
        ))
    }

    /// Returns the scenario with the model in place of any real program, as a file can express it.
    #[doc(hidden)]
    pub fn on_the_model(&self) -> Scenario {
        let mut scenario = self.clone();
        for node in &mut Arc::make_mut(&mut scenario.plan).nodes {
            Arc::make_mut(&mut node.rules).real = None;
        }
        scenario
    }
}

/// Returns each obstacle once, as a clause.
pub fn obstacles(scenario: &Scenario, program: &Executable) -> Vec<String> {
    let plan = &scenario.plan;
    let mut found: Vec<String> = plan.nodes.iter().filter_map(of_node).collect();
    found.extend(of_declared_data(plan));
    let mut events = Vec::new();
    for step @ Step { trigger, .. } in plan.steps.iter() {
        found.extend(of_action(&step.action, program));
        events.extend(trigger.as_ref().map(|trigger| trigger.event.name()));
    }
    for expectation in &scenario.script.expectations {
        match &expectation.expect {
            Expect::Happened { what, .. } => events.push(what.name()),
            Expect::Order(patterns) => events.extend(patterns.iter().map(|what| what.name())),
            _ => {}
        }
    }
    if let Some(event) = events.into_iter().find(|event| UNSEEN_EVENTS.contains(event)) {
        found.push(tr!(
            "their logs do not show the event `{event}`",
            "它们的日志不记录 `{event}` 事件"
        ));
    }
    if let Some(invariant) = scenario.script.breaks.iter().find(|broken| !broken.shows_in_logs()) {
        let name = invariant.name;
        found.push(tr!(
            "their logs do not show whether `{name}` holds",
            "从它们的日志看不出 `{name}` 是否成立"
        ));
    }
    if let Some(oracle) = &scenario.oracle
        && MEASURES_WORK.contains(&oracle.scenario.as_str())
    {
        found.push(tr!(
            "the recording measures work and packets, which only the simulator counts",
            "这份录制测量的是处理耗时和数据包，只有模拟器才统计它们"
        ));
    }
    BTreeSet::from_iter(found).into_iter().collect()
}

/// Returns why the small dataset and the thin stream of real servers would mislead.
fn of_declared_data(plan: &Plan) -> Option<String> {
    let has_throughput = plan.clients.iter().any(|client| match &client.spec {
        ClientSpec::App(app) => app.throughput.is_some(),
        _ => false,
    });
    let mut words = plan.steps.iter().filter_map(|step| step.action.request()).flatten();
    let is_buffer = |word: &String| {
        let word = word.to_ascii_lowercase();
        word.contains("buffer-limit") || word.contains("backlog-size")
    };
    // Real servers hold a megabyte in the place of any declared data.
    if plan.declared.bytes > 1 << 20 && plan.nodes.iter().any(|node| node.conf.maxmemory > 0) {
        Some(tr!(
            "declared data does not count for their `maxmemory`",
            "声明的数据不会计入它们的 `maxmemory`"
        ))
    } else if has_throughput && plan.nodes.iter().any(|node| node.conf.appendonly) {
        Some(tr!(
            "a declared `throughput` does not fill their append-only files",
            "声明的 `throughput` 不会写满它们的 AOF 文件"
        ))
    } else if has_throughput && words.any(is_buffer) {
        Some(tr!(
            "with a declared `throughput`, no step may name their buffers",
            "声明了 `throughput` 时，步骤中不能涉及它们的缓冲区设置"
        ))
    } else {
        None
    }
}

fn of_node(node: &NodeSpec) -> Option<String> {
    let mut masters = node.sentinel.iter().flat_map(|conf| &conf.masters);
    if let Some((rule, _)) = node.rules.overrides().first() {
        Some(tr!("only the simulator has the rule `{rule}`", "只有模拟器才有规则 `{rule}`"))
    } else if !matches!(node.ip.ip(), Some(IpAddr::V4(_))) {
        Some(tr!("they need IPv4 addresses", "它们需要 IPv4 地址"))
    } else if masters.any(|m| m.notification_script.is_some() || m.client_reconfig_script.is_some())
    {
        Some(tr!("a sentinel's script would leave the simulation", "哨兵的脚本会脱离模拟环境"))
    } else if node.access.has_unknown_users {
        Some(tr!("the ACL file is not part of the scenario", "场景中没有 ACL 文件"))
    } else {
        None
    }
}

/// Returns why real servers cannot take a step.
pub fn of_action(action: &Action, program: &Executable) -> Option<String> {
    let is_dump = |word: &String| {
        ["--rdb", "--functions-rdb", "--replica", "backup"].contains(&word.as_str())
    };
    Some(match action {
        Action::Error { .. } => {
            tr!("they cannot be made to reply with an error", "无法让它们返回指定的错误")
        }
        Action::Copy { .. } => {
            tr!("their files cannot be copied", "无法复制它们的文件")
        }
        Action::RedisCli { words, .. } if words.iter().any(is_dump) => tr!(
            "the simulated redis-cli cannot receive a real dump",
            "模拟的 redis-cli 无法接收真实的 RDB 文件"
        ),
        Action::Upgrade { .. } if program.upgrade.is_none() => tr!(
            "an upgrade needs a second program, so give --server twice",
            "升级需要第二个程序，请给出两次 --server"
        ),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::{Scenario, Source, parse, write};

    #[test]
    fn a_run_of_real_servers_is_saved_with_their_own_directives() {
        let text = r"
title = 't'
[replication]
config = { brand-new-option = 1 }
";
        let source = Source::new("t", text.into(), Path::new(""));
        let mut scenario = Scenario::read(&source, Directives::Any).unwrap();
        for node in &mut Arc::make_mut(&mut scenario.plan).nodes {
            Arc::make_mut(&mut node.conf).written.is_for_real_server = true;
        }
        let saved = write(&scenario).unwrap();
        assert!(saved.contains("brand-new-option"), "{saved}");
        assert!(parse("t", &saved, Path::new("")).is_err());
    }
}
