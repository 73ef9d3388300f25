//! Does for a line what a shell would do: drops the comment, expands `{0..5461}`, and splits off
//! the pipes. A line for a node gets the same, except where Redis could take the sign as a value.

use super::pipeline::{self, Pipeline};
use super::prefix::{WATCH, split_first_word, without_prefix};
use super::{check_length, cli_options, is_verb, named, shell, without_lookalikes};
use crate::typed;
use engine::base::{Error, error};
use engine::redis::request::request;
use engine::redis::server::command;
use slot::SLOTS;

/// The words that end a command in a shell, besides comments and pipes.
const OPERATORS: [&str; 9] = ["&", "&&", ";", "<", ">", ">>", "2>&1", "2>/dev/null", ">/dev/null"];
/// Those of them that change nothing here.
const HARMLESS_OPERATORS: [&str; 5] = ["&", ";", "2>&1", "2>/dev/null", ">/dev/null"];
/// The commands that end in any number of keys, values or patterns.
const TAKE_LISTS: &str = "acl del eval evalsha exists hdel hmget hmset hscan hset lpush lpushx \
    mget mset msetnx psubscribe rpush rpushx sadd scan smismember sort sort_ro srem sscan \
    subscribe unlink zadd zrem zscan";
/// A command's name is among this many first words of a line.
const LEADING_WORDS: usize = 10;

/// A line of the console, taken apart.
#[derive(Default)]
pub struct ShellLine {
    pub command: String,
    pub pipeline: Pipeline,
    /// The file that a line such as `tail -f redis.log` reads. Its program is in the pipeline.
    pub log: Option<String>,
    /// Whether a shell would run the command again and again.
    pub is_repeated: bool,
    /// The typed text from the first pipe on.
    pipes: String,
    ranges: Vec<Expansion>,
}

struct Expansion {
    typed: String,
    words: String,
}

impl ShellLine {
    pub fn parse(line: &str) -> Result<ShellLine, Error> {
        check_length(line)?;
        let mut parsed = ShellLine::default();
        let mut line = without_prefix(line);
        if let Some(watched) = line.strip_prefix(WATCH)
            && watched.starts_with("redis-cli ")
        {
            parsed.is_repeated = true;
            line = watched.into();
        }
        let line = without_lookalikes(&line);
        let (first, _) = split_first_word(&line);
        let is_shell = is_verb(first) || shell::is_program(first);
        // These two end in free text.
        let end = if matches!(first, "name" | "error") {
            line.len()
        } else {
            command_end(&line, is_shell)
        };
        let (command, rest) = line.split_at(end);
        parsed.command = command.trim_end().into();
        if shell::is_program(first) {
            parsed.log = parsed.pipeline.begin_with_log(&parsed.command)?;
            if parsed.log.is_none() {
                return Ok(parsed);
            }
        }
        parsed.read_pipes(typed::without_comment(rest))?;
        if is_shell || takes_slots(&parsed.command) {
            parsed.expand_ranges()?;
        }
        if first == "redis-cli" {
            cli_options::apply(&mut parsed)?;
        }
        Ok(parsed)
    }

    /// Reads what follows the command.
    fn read_pipes(&mut self, mut rest: &str) -> Result<(), Error> {
        if rest.starts_with('#') {
            return Ok(());
        }
        while let (operator, after) = split_first_word(rest)
            && HARMLESS_OPERATORS.contains(&operator)
        {
            rest = after;
        }
        if !rest.is_empty() && (!rest.starts_with('|') || rest.starts_with("||")) {
            let (sign, _) = split_first_word(rest);
            return Err(error!(
                "`{sign}` needs a shell, and the console has none. Type one command on each line.",
                "`{sign}` 需要 shell，而控制台没有 shell。请每行输入一条命令。"
            ));
        }
        self.pipes = rest.into();
        let mut bounds = typed::unquoted(rest);
        bounds.retain(|&at| rest[at..].starts_with('|') && !rest[..at].ends_with('\\'));
        bounds.push(rest.len());
        for pair in bounds.windows(2) {
            self.pipeline.add(&rest[pair[0] + 1..pair[1]])?;
        }
        Ok(())
    }

    fn expand_ranges(&mut self) -> Result<(), Error> {
        let typed = self.command.clone();
        for at in typed::unquoted(&typed).into_iter().rev() {
            if !is_word_start(&typed, at) {
                continue;
            }
            let (word, _) = split_first_word(&typed[at..]);
            let Some(range) = BraceRange::parse(word) else { continue };
            if range.first.abs_diff(range.last) >= u64::from(SLOTS) {
                return Err(error!(
                    "`{word}` is too long a range. It may have up to {SLOTS} numbers.",
                    "`{word}` 的范围太大，最多只能有 {SLOTS} 个数。"
                ));
            }
            let words = range.expand()?;
            self.command.replace_range(at..at + word.len(), &words);
            check_length(&self.command)?;
            self.ranges.push(Expansion { typed: word.into(), words });
        }
        Ok(())
    }

    /// Returns the line of an action with the ranges, the pipes and the options of this line.
    pub fn around(&self, action_line: &str) -> String {
        let mut line = format!("{action_line} ");
        for Expansion { typed, words } in &self.ranges {
            line = line.replacen(&format!(" {words} "), &format!(" {typed} "), 1);
        }
        if let Some(option) = self.pipeline.format_option() {
            line = line.replacen("redis-cli", &format!("redis-cli {option}"), 1);
        }
        let watch = if self.is_repeated { WATCH } else { "" };
        format!("{watch}{line}{}", self.pipes).trim_end().into()
    }
}

/// Returns whether a word needs quotes to reach Redis as it is.
pub(crate) fn is_shell_syntax(word: &str) -> bool {
    let has_pipe = word.match_indices('|').any(|(at, _)| is_pipe_to_filter(&word[at..]));
    begins_with_operator(word) || has_pipe || BraceRange::parse(word).is_some()
}

fn begins_with_operator(text: &str) -> bool {
    let (word, _) = split_first_word(text);
    word.starts_with(['#', '|']) || word.starts_with("$(") || OPERATORS.contains(&word)
}

fn is_pipe_to_filter(text: &str) -> bool {
    text.strip_prefix('|')
        .is_some_and(|rest| pipeline::is_filter(split_first_word(rest.trim_start()).0))
}

fn is_word_start(line: &str, at: usize) -> bool {
    let follows_space = at == 0 || line[..at].ends_with(char::is_whitespace);
    follows_space && !line[at..].starts_with(char::is_whitespace)
}

/// Returns where a comment, a pipe or another operator ends the command.
fn command_end(line: &str, is_shell: bool) -> usize {
    let start = line.len() - named(line).map_or(line, |(_, command)| command).len();
    let command = &line[start..];
    let grammar = Grammar::of(command);
    let mut words = 0;
    for at in typed::unquoted(command) {
        let (before, rest) = command.split_at(at);
        if !is_word_start(command, at) {
            if is_shell && is_pipe_to_filter(rest) {
                return start + at;
            }
        } else if words > 0
            && begins_with_operator(rest)
            && !grammar.takes_as_value(words, before, rest, is_shell)
        {
            return start + at;
        } else {
            words += 1;
        }
    }
    line.len()
}

/// What the Redis command in a line takes as arguments.
#[derive(Default)]
struct Grammar {
    /// The fewest words of a complete line.
    needed_words: usize,
    takes_list: bool,
}

impl Grammar {
    fn of(line: &str) -> Grammar {
        let words = Vec::from_iter(line.split_whitespace().take(LEADING_WORDS).map(String::from));
        let skipped = match words.split_first() {
            Some((program, rest)) if program == "redis-cli" => 1 + typed::count_options(rest),
            Some((verb, _)) if is_verb(verb) => return Grammar::default(),
            _ => 0,
        };
        let words = Vec::from_iter(words[skipped..].iter().map(String::as_str));
        let Some(found) = command::find(&request(&words)) else { return Grammar::default() };
        Grammar {
            needed_words: skipped + found.spec.arity.unsigned_abs() as usize,
            takes_list: TAKE_LISTS.split(' ').any(|name| name.eq_ignore_ascii_case(words[0])),
        }
    }

    /// Returns whether the first word of `rest`, which looks like an operator, is an argument.
    fn takes_as_value(
        &self,
        words_before: usize,
        before: &str,
        rest: &str,
        is_shell: bool,
    ) -> bool {
        let (word, _) = split_first_word(rest);
        if is_shell && (matches!(word, "#" | "|") || word.starts_with("$(")) {
            return false;
        }
        if words_before < self.needed_words {
            return true;
        }
        // Tutorials set their comments off with more spaces.
        if before.ends_with("  ") {
            return false;
        }
        self.takes_list && (!is_shell || word.starts_with('#'))
    }
}

/// Returns whether a line for a node has a list of slots, where a range cannot be a key.
fn takes_slots(line: &str) -> bool {
    let (command, rest) = split_first_word(named(line).map_or(line, |(_, rest)| rest.trim_start()));
    let subcommand = split_first_word(rest).0.to_lowercase();
    command.eq_ignore_ascii_case("cluster") && matches!(&*subcommand, "addslots" | "delslots")
}

/// A word such as `127.0.0.1:{7000..7005}`.
struct BraceRange<'a> {
    before: &'a str,
    first: u64,
    last: u64,
    /// The digits of each number, if the range has leading zeros.
    width: usize,
    after: &'a str,
}

impl BraceRange<'_> {
    fn parse(word: &str) -> Option<BraceRange<'_>> {
        if word.contains(['"', '\'']) {
            return None;
        }
        let (left, right) = word.split_once("..")?;
        let (before, first) = left.rsplit_once('{')?;
        let (last, after) = right.split_once('}')?;
        let has_zeros = [first, last].iter().any(|it| it.len() > 1 && it.starts_with('0'));
        let width = if has_zeros { first.len().max(last.len()) } else { 0 };
        Some(BraceRange {
            before,
            first: first.parse().ok()?,
            last: last.parse().ok()?,
            width,
            after,
        })
    }

    fn expand(&self) -> Result<String, Error> {
        let BraceRange { before, first, last, width, after } = *self;
        let mut words = String::new();
        for step in 0..=first.abs_diff(last) {
            let number = if first <= last { first + step } else { first - step };
            words += &format!("{before}{number:0width$}{after} ");
            check_length(&words)?;
        }
        Ok(words.trim_end().into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn command(line: &str) -> String {
        ShellLine::parse(line).unwrap_or_else(|why| panic!("{line}: {why}")).command
    }

    #[test]
    fn leaves_the_command_of_a_pasted_line() {
        for (line, left) in [
            ("cluster info # it's fine", "cluster info"),
            ("n1> INFO replication # note", "n1> INFO replication"),
            ("set a b #注释", "set a b"),
            ("mset a 1 b 2   # one slot", "mset a 1 b 2"),
            ("sentinel masters # note", "sentinel masters"),
            ("kill n{1..2} # both", "kill n1 n2"),
            ("valkey 127.0.0.1:7000> get a | grep 'x # y' # z", "127.0.0.1:7000> get a"),
            ("[root@db1 redis]# ./src/valkey-cli -p 7000 ping #note", "redis-cli -p 7000 ping"),
            ("me@db1:~$ sudo redis-cli -p 7000 role #note", "redis-cli -p 7000 role"),
            ("REDISCLI_AUTH=x redis-cli --raw cluster nodes|grep a", "redis-cli cluster nodes"),
            ("redis-cli -a x --no-auth-warning get -a 2>/dev/null", "redis-cli get -a"),
            (
                "redis-cli --cluster check localhost:7000 -a x",
                "redis-cli --cluster check 127.0.0.1:7000",
            ),
            ("redis-cli -u redis://me:x@db1:7001/2 ping", "redis-cli -h db1 -p 7001 -n 2 ping"),
            ("redis-cli --scan --pattern 'a*'", "redis-cli KEYS 'a*'"),
            ("watch -d -n 1 'redis-cli -p 7000 role | head'", "redis-cli -p 7000 role"),
            ("redis-cli del k{3..1} '{1..2}'", "redis-cli del k3 k2 k1 '{1..2}'"),
            ("redis-cli del k{09..10}", "redis-cli del k09 k10"),
            ("n1> CLUSTER DELSLOTS {1..3} 7", "n1> CLUSTER DELSLOTS 1 2 3 7"),
        ] {
            assert_eq!(command(line), left);
        }
    }

    #[test]
    fn keeps_what_can_be_a_value() {
        for line in [
            "set a #",
            "set a |",
            "set color #fff",
            "set a b|head",
            "set {1..3} x",
            "rpush a b # c | head",
            "sort a get # get b",
            "scan 0 match #*",
            "watch a b",
            "n1> acl setuser a >b +config|get",
            "redis-cli set a \"b # c | grep d\"",
            "redis-cli set a b#c|d",
            "redis-cli set color #fff",
            "name cut & heal # twice",
        ] {
            assert_eq!(command(line), line);
        }
    }

    #[test]
    fn refuses_what_needs_a_shell_or_too_much_room() {
        let many = format!("redis-cli del {}", "{0..9999} ".repeat(100));
        for (line, why) in [
            ("kill n1 && sleep 5", "`&&` needs a shell"),
            ("redis-cli keys '*' > keys.txt", "`>` needs a shell"),
            ("redis-cli cluster forget $(cat id)", "needs a shell"),
            ("redis-cli cluster nodes | xargs echo", "`xargs`"),
            ("redis-cli cluster addslots {0..99999999999}", "up to 16384 numbers"),
            (&many, "takes up to"),
        ] {
            let refusal = ShellLine::parse(line).err().expect(line).to_string();
            assert!(refusal.contains(why), "{refusal}");
        }
    }
}
