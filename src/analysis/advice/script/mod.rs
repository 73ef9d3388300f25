//! A remedy as a shell script that checks each step, and as numbered steps for the screen.
//!
//! `library.sh` has the functions that a script calls. `commands` writes the plain commands, and
//! `conditions` the tests of the waits.

pub(crate) mod commands;
mod conditions;
pub(crate) mod listing;
mod translation;

use super::clauses::{describe_wait, instruction, settle};
use super::copies::Copies;
use super::directory::{Directory, StateSign};
use super::rehearsal::{Role, Roles};
use super::remedy::{Condition, Remedy, RemedyStep, StepArgument};
use commands::{CommandWriter, SavedSetting};
use engine::base::tr;
use engine::trace::HostId;
use listing::{Content, numbered_steps};
use support::{sentence, shell_quote};

/// The rate at which a dataset is assumed to be saved, sent or loaded, for the deadlines.
const BYTES_PER_SECOND: u64 = 10 << 20;

/// One plan of a script.
pub struct ScriptBranch<'a> {
    /// When it applies, as a clause.
    pub condition: Option<String>,
    pub remedy: &'a Remedy,
    /// For each step, the roles that the servers had before it in all rehearsals.
    pub roles: &'a [Roles],
    /// The silent processes that lose what only their memory has.
    pub abandoned: Vec<HostId>,
    /// The stopped masters whose files replace the keys of running servers.
    pub restored: Vec<HostId>,
}

impl ScriptBranch<'_> {
    pub fn of(remedy: &Remedy) -> ScriptBranch<'_> {
        ScriptBranch {
            condition: None,
            remedy,
            roles: &[],
            abandoned: Vec::new(),
            restored: Vec::new(),
        }
    }
}

/// Returns the lines of a script. With a condition, it asks which branch applies.
pub fn lines(branches: &[ScriptBranch<'_>], directory: &Directory) -> Vec<String> {
    if branches.iter().all(|branch| numbered_steps(branch.remedy, directory).is_empty()) {
        return Vec::new();
    }
    let mut script =
        ScriptWriter { directory, commands: CommandWriter::new(directory), lines: Vec::new() };
    script.add_check();
    for (index, branch) in branches.iter().enumerate() {
        script.add_branch(index + 1, branch);
    }
    script.add_main(branches);

    let mut lines = header();
    lines.extend(script.commands.comments());
    // The shell reads the whole subshell before it runs any of it, so the text can be pasted.
    lines.push("(".into());
    lines.extend(script.commands.address_checks());
    lines.extend(script.settings());
    lines.extend(translation::library().lines().skip(1).map(String::from));
    lines.extend(script.lines);
    lines.push(")".into());
    lines
}

fn header() -> Vec<String> {
    let text = tr!(
        "A plan of Slotscope. Its steps are at the end. Run it with `sh FILE`.\n\
         For a cache whose data you can afford to lose, `sh FILE --no-copy` makes no copies.\n\
         \n\
         REDISCLI_AUTH      the password, with REDIS_USER if it is not the default user's\n\
         SENTINEL_PASSWORD  the sentinels' password if it differs, with SENTINEL_USER\n\
         REDIS_CLI          the command to run, such as 'redis-cli --tls --cacert ca.crt'\n\
         PATIENCE           the seconds that a wait may take",
        "Slotscope 生成的方案，具体步骤在文件末尾。用 `sh FILE` 运行。\n\
         如果只是缓存，数据丢了也无妨，可以用 `sh FILE --no-copy` 跳过备份。\n\
         \n\
         REDISCLI_AUTH      密码；如果不是默认用户，再设置 REDIS_USER\n\
         SENTINEL_PASSWORD  哨兵的密码（如果不同），可配合 SENTINEL_USER\n\
         REDIS_CLI          要执行的命令，例如 'redis-cli --tls --cacert ca.crt'\n\
         PATIENCE           每次等待最多多少秒"
    );
    let comments = text.lines().map(|line| format!("# {line}").trim_end().to_string());
    ["#!/bin/sh".to_string()].into_iter().chain(comments).collect()
}

struct ScriptWriter<'a> {
    directory: &'a Directory,
    commands: CommandWriter<'a>,
    lines: Vec<String>,
}

impl ScriptWriter<'_> {
    /// Returns the variables that the library reads.
    fn settings(&mut self) -> Vec<String> {
        let directory = self.directory;
        let holdings = directory.entries.iter().filter_map(|entry| entry.holding.as_ref());
        let largest = holdings.filter_map(|holding| holding.bytes).max().unwrap_or(0);
        let patience = directory.patience.as_ms().div_ceil(1000) + largest / BYTES_PER_SECOND;
        let user = shell_quote(directory.user.as_deref().unwrap_or_default());
        let mut lines = vec![format!("patience={patience}"), format!("server_user={user}")];
        let mut sentinels = Vec::new();
        let mut passwords = Vec::new();
        for (node, entry) in directory.nodes() {
            if entry.is_sentinel && (entry.address.is_some() || self.commands.mentions(node)) {
                sentinels.push(self.address(node));
            }
            passwords.extend(entry.password.clone().filter(|name| !passwords.contains(name)));
        }
        if !sentinels.is_empty() {
            lines.push(format!("sentinels={}", sentinels.join("\\ ")));
            lines.push(format!("urls={}", shell_quote(&directory.urls().join(" "))));
        }
        if !passwords.is_empty() {
            lines.push(format!("more_passwords='{}'", passwords.join(" ")));
        }
        if directory.entries.iter().any(|entry| entry.is_tls) {
            lines.push("options=--tls".into());
        }
        lines
    }

    fn add(&mut self, line: impl AsRef<str>) {
        self.lines.push(format!("    {}", line.as_ref()));
    }

    fn add_check(&mut self) {
        self.lines.extend([String::new(), "check_state() {".into()]);
        let message = tr!("Checking the logins and the state.", "正在检查登录信息和当前状态。");
        self.add(format!("say {}", shell_quote(&message)));
        for (node, entry) in self.directory.nodes() {
            for sign in &entry.signs {
                let address = self.address(node);
                self.add(match sign {
                    StateSign::NoReply => format!("expect_no_reply {address}"),
                    StateSign::Reply { question, lines } => {
                        let words = [question].into_iter().chain(lines).map(|w| shell_quote(w));
                        format!("expect {address} {}", Vec::from_iter(words).join(" "))
                    }
                });
            }
        }
        self.lines.push("}".into());
    }

    fn add_branch(&mut self, number: usize, branch: &ScriptBranch<'_>) {
        let body = self.capture(|script| script.add_steps(branch));
        self.lines.extend([String::new(), format!("plan_{number}() {{")]);
        self.add("check_state");
        // The settings that the body restores are saved before it changes them.
        for (variable, SavedSetting { node, name }) in self.commands.take_settings() {
            let address = self.address(node);
            self.add(format!("{variable}=$(value_of {address} config get {name})"));
        }
        self.lines.extend(body);
        self.lines.push("}".into());
    }

    /// Returns the lines that `write` adds, and leaves them out of the script.
    fn capture(&mut self, write: impl FnOnce(&mut Self)) -> Vec<String> {
        let start = self.lines.len();
        write(self);
        self.lines.split_off(start)
    }

    fn add_steps(&mut self, branch: &ScriptBranch<'_>) {
        let steps = &branch.remedy.steps;
        let copies = Copies::of(branch.remedy, self.directory);
        let mut roles_may_have_changed = false;
        for (number, item) in (1..).zip(numbered_steps(branch.remedy, self.directory)) {
            self.add(format!("step {number} {}", shell_quote(&item.title)));
            let Content::Steps(range) = item.content else {
                self.add_copies(&copies, branch);
                roles_may_have_changed = false;
                continue;
            };
            for index in range {
                let step = &steps[index];
                if roles_may_have_changed && !step.is_wait() {
                    self.add_role_checks(branch.roles.get(index), &copies);
                    roles_may_have_changed = false;
                }
                self.add_step(step);
                roles_may_have_changed |= step.is_repair();
            }
        }
    }

    fn add_copies(&mut self, copies: &Copies, branch: &ScriptBranch<'_>) {
        for &node in &copies.memories {
            if self.directory.entry(node).is_contested() {
                let address = self.address(node);
                self.add(format!("rescue_memory {address}"));
            }
        }
        for &node in &copies.files {
            let address = self.address(node);
            self.add(format!("copy_files {address}"));
            if branch.abandoned.contains(&node) {
                self.add(format!("give_up_memory {address}"));
            }
            if branch.restored.contains(&node) {
                self.add(format!("expect_files {address}"));
            }
        }
        for &node in &copies.memories {
            let address = self.address(node);
            self.add(format!("copy_memory {address}"));
        }
        // Copies take time.
        self.add("check_state");
    }

    /// The deployment may have moved on while the operator was busy.
    fn add_role_checks(&mut self, roles: Option<&Roles>, copies: &Copies) {
        for (wanted, word) in [(Role::Master, "master"), (Role::Replica, "slave")] {
            let mut addresses = Vec::new();
            for (&node, &role) in roles.into_iter().flatten() {
                if role == wanted && copies.scope.contains(&node) {
                    addresses.push(self.address(node));
                }
            }
            if !addresses.is_empty() {
                self.add(format!("expect_role {word} {}", addresses.join(" ")));
            }
        }
    }

    fn add_step(&mut self, step: &RemedyStep) {
        let line = match step {
            _ if let Some(heir) = step.cluster_heir() => self.fail_over(&[heir], step),
            RemedyStep::Retry(command, heirs) => self.fail_over(heirs, command),
            RemedyStep::Command { .. } if step.may_fail() => format!("try {}", self.command(step)),
            RemedyStep::Command { .. } => format!("run {}", self.command(step)),
            RemedyStep::MoveKeys { slot, from, to } => {
                format!("move_keys {slot} {} {}", self.address(*from), self.address(*to))
            }
            RemedyStep::Tool { name, arguments } => {
                let first = step.nodes().first().map(|&node| self.address(node));
                format!("tool {} {}", first.unwrap_or_default(), self.words(name, arguments))
            }
            RemedyStep::Wait(condition) => {
                let message = sentence(&describe_wait(condition, self.directory));
                format!("wait_for {} {}", shell_quote(&message), self.condition(condition))
            }
            RemedyStep::Sleep(time) => {
                let message = sentence(&tr!("{} ({})", "{}（{}）", settle(), time.rounded()));
                format!("pause {} {}", time.as_ms().div_ceil(1000), shell_quote(&message))
            }
            _ => {
                // This declares the variables for unknown addresses, with their comments.
                for node in step.nodes() {
                    self.address(node);
                }
                format!("manually {}", shell_quote(&instruction(step, self.directory)))
            }
        };
        self.add(line);
        if let RemedyStep::Retry(_, heirs) = step {
            self.add_step(&RemedyStep::Wait(Condition::IsMaster(heirs.clone())));
        }
    }

    /// Returns the line that sends a command to promote one of the `heirs`.
    fn fail_over(&mut self, heirs: &[HostId], command: &RemedyStep) -> String {
        let addresses = Vec::from_iter(heirs.iter().map(|&heir| self.address(heir)));
        format!("fail_over {} {}", addresses.join("\\ "), self.command(command))
    }

    fn add_main(&mut self, branches: &[ScriptBranch<'_>]) {
        self.lines.push(String::new());
        if let [only] = branches
            && only.condition.is_none()
        {
            self.lines.push("plan_1".into());
        } else {
            let conditions = branches.iter().map(|b| b.condition.as_deref().unwrap_or_default());
            let cases = conditions.map(|clause| shell_quote(&sentence(clause)).to_string());
            self.lines.push(format!("choose {}", Vec::from_iter(cases).join(" \\\n    ")));
            self.lines.push("\"plan_$answer\"".into());
        }
        let done = tr!(
            "All steps are done. Ask slotscope what-if again to check the result.",
            "所有步骤都已完成。请再运行一次 slotscope what-if 确认结果。"
        );
        self.lines.push(format!("say {}", shell_quote(&done)));
    }

    fn address(&mut self, node: HostId) -> String {
        self.commands.word(&StepArgument::Address(node))
    }

    fn command(&mut self, step: &RemedyStep) -> String {
        let RemedyStep::Command { node, name, arguments } = step else { return String::new() };
        format!("{} {}", self.address(*node), self.words(&name.to_lowercase(), arguments))
    }

    fn words(&mut self, first: &str, arguments: &[StepArgument]) -> String {
        let mut words = vec![first.to_string()];
        words.extend(arguments.iter().map(|word| self.word(word)));
        words.join(" ")
    }

    fn word(&mut self, word: &StepArgument) -> String {
        match word {
            StepArgument::Password(node) => format!("\"$(password_of {})\"", self.address(*node)),
            StepArgument::User(node) => format!("\"$(user_of {})\"", self.address(*node)),
            StepArgument::Id(node) if self.directory.entry(*node).id.is_none() => {
                format!("\"$(value_of {} cluster myid)\"", self.address(*node))
            }
            _ => self.commands.word(word),
        }
    }
}
