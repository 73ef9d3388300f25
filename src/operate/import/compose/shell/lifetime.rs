//! How long programs run. A container stops when its first process exits, and takes its daemons
//! with it. A program that is not known to end may keep it running.

use super::Shell;
use engine::base::Dur;

/// A longer `sleep` is there to keep the container running.
const LONGEST_PAUSE: Dur = Dur::secs(300);

impl Shell<'_, '_> {
    /// Accounts for the time of a program that starts no other one.
    pub(super) fn wait_for(&mut self, name: &str, operands: &[&str], input: &str) {
        let ends = match name {
            "sleep" => self.sleep(operands),
            "wait" => !self.has_jobs,
            "cat" => !operands.is_empty() || !input.is_empty(),
            "awk" | "cut" | "head" | "tail" | "tr" | "grep" | "sort" => !input.is_empty(),
            "[" | "[[" | "test" | ":" | "true" | "exit" | "set" | "echo" | "printf" | "yes"
            | "cd" | "cp" | "mv" | "rm" | "mkdir" | "touch" | "chmod" | "chown" | "sed" | "seq"
            | "tee" | "envsubst" | "getent" | "hostname" => true,
            _ => false,
        };
        if !ends {
            self.container.keep_running();
        }
    }

    /// Returns whether it is only a pause.
    fn sleep(&mut self, operands: &[&str]) -> bool {
        let [text] = operands else { return false };
        let time = Dur::parse(text).or_else(|_| Dur::parse(&format!("{text}s")));
        let Some(time) = time.ok().filter(|&time| time <= LONGEST_PAUSE) else { return false };
        if !self.is_in_doubt && !self.is_in_job {
            self.container.slept += time;
        }
        true
    }
}
