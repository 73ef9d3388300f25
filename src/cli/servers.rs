//! `--server`, with which a command runs real programs in virtual time instead of the model.

use std::path::PathBuf;
use std::sync::Arc;

use super::destinations::{Log, log_name};
use super::notes::{note_ignored_directives, note_overrides};
use engine::base::{Error, error, text, tr};
use engine::real_server::Executable;
use engine::world::World;
use scenario::{Directives, Scenario};
use support::shell_quote;
use verify::Program;
use verify::defect_folder::Witnesses;

#[derive(clap::Args, Clone, Debug, Default)]
pub(super) struct ServerOptions {
    #[arg(long = "server", value_name = "PATH", conflicts_with = "version", help = tr!(
        "Run this redis-server or valkey-server in virtual time. A second one is for upgrades",
        "在虚拟时间中运行这个 redis-server 或 valkey-server。第二个程序用于升级"
    ))]
    pub paths: Vec<PathBuf>,
}

/// Returns a function for `Command::mut_args` that gives `--server` the help of a command which
/// compares programs.
pub(super) fn describe_server_as(help: String) -> impl Fn(clap::Arg) -> clap::Arg {
    move |arg| if arg.get_long() == Some("server") { arg.help(&help) } else { arg }
}

impl ServerOptions {
    /// With real programs, scenarios may have directives that only these programs know.
    pub fn directives(&self) -> Directives {
        Directives::new(!self.paths.is_empty())
    }

    /// Prints which of the scenario's settings have no effect on the model or on the programs.
    pub fn note_unused_settings(&self, scenario: &Scenario) {
        if self.paths.is_empty() {
            note_ignored_directives(scenario);
        } else {
            note_overrides(scenario);
        }
    }

    fn find_all(&self) -> Result<Vec<Arc<Executable>>, Error> {
        self.paths.iter().map(|path| verify::find_executable(path)).collect()
    }

    /// Returns the programs to compare.
    pub fn programs(&self) -> Result<Vec<Arc<Executable>>, Error> {
        let programs = self.find_all()?;
        self.refuse_repetition(&programs)?;
        Ok(programs)
    }

    /// Like [`Self::programs`], but in a scenario with an upgrade, two paths make one program.
    pub fn programs_for(&self, has_upgrade: bool) -> Result<Vec<Arc<Executable>>, Error> {
        match &self.paths[..] {
            [old, new] if has_upgrade => {
                let old = verify::find_executable(old)?;
                let upgrade = Some(verify::find_executable(new)?);
                Ok(vec![Arc::new(Executable { upgrade, ..Executable::clone(&old) })])
            }
            _ => self.programs(),
        }
    }

    /// Like [`Self::programs`], but two files may have the same contents, as when a change leaves
    /// the server's code alone.
    pub fn builds(&self) -> Result<Vec<Arc<Executable>>, Error> {
        let programs = self.find_all()?;
        self.refuse_repetition(&Vec::from_iter(programs.iter().map(|program| &program.path)))?;
        Ok(programs)
    }

    /// `programs` has an item for each path.
    fn refuse_repetition<T: PartialEq>(&self, programs: &[T]) -> Result<(), Error> {
        let Some(i) = (1..programs.len()).find(|&i| programs[..i].contains(&programs[i])) else {
            return Ok(());
        };
        let path = self.paths[i].display();
        Err(error!("--server names {path} twice", "--server 两次指定了同一个程序 {path}"))
    }

    /// Makes the nodes of a scenario run the program, if there is one.
    pub fn install(&self, scenario: &mut Scenario) -> Result<(), Error> {
        match self.programs_for(scenario.plan.has_upgrade())?.as_slice() {
            [] => Ok(()),
            [program] => scenario.install(program),
            _ => Err(error!(
                "one run takes one --server, or two if a step restarts a node with another version",
                "一次运行只能有一个 --server；有步骤以另一个版本重启节点时可以有两个"
            )
            .with_help(text!(
                "`slotscope lab` compares programs",
                "要比较多个程序，请用 `slotscope lab`"
            ))),
        }
    }

    /// Returns the options as words of a command, each after a space.
    pub fn command_words(&self) -> String {
        let word = |path: &PathBuf| format!(" --server {}", shell_quote(&path.to_string_lossy()));
        self.paths.iter().map(word).collect()
    }
}

/// Returns the servers of `--verify`, after the program that a scenario runs, if any.
pub(super) fn witnesses(
    scenario: &Scenario,
    paths: &[PathBuf],
    trials: u64,
) -> Result<Witnesses, Error> {
    let mut in_virtual_time =
        Vec::from_iter(scenario.plan.nodes.first().and_then(|n| n.rules.real.clone()));
    let mut by_script = Vec::new();
    for path in paths {
        by_script.push(Program::find(Some(path))?);
        // The script also works where virtual time does not.
        let program = verify::find_executable(path).ok();
        in_virtual_time.extend(program.filter(|program| !in_virtual_time.contains(program)));
    }
    Ok(Witnesses { in_virtual_time, by_script, trials })
}

/// Returns the log of each real node.
pub(super) fn logs(w: &World) -> Vec<Log> {
    let log = |host| Log {
        name: log_name(w.names.host_name(host)),
        bytes: w.real_log(host).unwrap_or_default(),
    };
    w.node_hosts().map(log).collect()
}
