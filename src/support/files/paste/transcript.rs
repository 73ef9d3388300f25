//! Splits the text of a terminal into commands and what they printed.

use super::shell::{is_cli, runs_cli, split_cli_prompt, strip_shell_prompt};
use super::{Line, Pasted, cleaned_lines, join};
use engine::redis_output::{Address, DEFAULT_PORT};
use engine::resp::split_words;

/// The options of redis-cli that take a value, other than the address.
const OPTIONS_WITH_VALUE: &[&str] = &[
    "-a",
    "-n",
    "-r",
    "-i",
    "-s",
    "-t",
    "-d",
    "-D",
    "--pattern",
    "--quoted-pattern",
    "--count",
    "--user",
    "--pass",
    "--sni",
    "--cacert",
    "--cacertdir",
    "--cert",
    "--key",
    "--tls-ciphers",
    "--tls-ciphersuites",
];

/// A command and its output.
#[derive(Clone, Debug, Default)]
pub struct Exchange<'a> {
    /// The line of the prompt. 0 for the text before the first prompt.
    pub line: usize,
    pub question: Question,
    /// The output, with line numbers.
    pub output: Vec<(usize, &'a str)>,
}

/// What a prompt and its command say about who was asked what.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Question {
    /// The host and port, if the line names a host.
    pub address: Option<Address>,
    /// Whatever else selects the process: the shell's host, `kubectl exec POD`, or a port alone.
    pub route: String,
    /// The Redis command in lower case. Empty if it is not known.
    pub command: Vec<String>,
    /// Whether the reply went through a pipe or to a file, so that it may be missing.
    pub is_filtered: bool,
    pub login: CliLogin,
}

/// The options of redis-cli that every further call needs too.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CliLogin {
    pub user: Option<String>,
    pub uses_tls: bool,
}

impl Question {
    /// Returns whether the command begins with `words`.
    pub fn starts_with(&self, words: &str) -> bool {
        let mut command = self.command.iter();
        words.split(' ').all(|word| command.next().is_some_and(|own| own == word))
    }
}

/// Cleaned text, with the commands that cleaning has removed.
pub struct Transcript<'a> {
    pub pasted: Pasted<'a>,
    questions: Vec<(usize, Question)>,
}

impl<'a> Transcript<'a> {
    pub fn new(text: &'a str) -> Transcript<'a> {
        let lines = cleaned_lines(text);
        Transcript { questions: questions(&lines), pasted: join(text, &lines) }
    }

    /// Returns the text before the first prompt, and then one exchange for each prompt.
    pub fn exchanges(&self) -> Vec<Exchange<'_>> {
        let mut all = vec![Exchange::default()];
        for (line, question) in &self.questions {
            all.push(Exchange { line: *line, question: question.clone(), output: Vec::new() });
        }
        for (number, text) in self.pasted.lines() {
            let after = all.partition_point(|exchange| exchange.line < number);
            all[after - 1].output.push((number, text));
        }
        all
    }
}

fn questions(lines: &[Line<'_>]) -> Vec<(usize, Question)> {
    let mut found = Vec::new();
    let mut removed = (1..).zip(lines).filter(|(_, line)| line.is_removed);
    while let Some((number, line)) = removed.next() {
        let mut text = line.text.trim().to_string();
        while text.ends_with('\\')
            && let Some((_, next)) = removed.next()
        {
            text.pop();
            text += next.text.trim().trim_start_matches("> ");
        }
        found.extend(parse_question(&text).map(|question| (number, question)));
    }
    found
}

/// Parses a line with a prompt or a call of redis-cli.
pub fn parse_question(line: &str) -> Option<Question> {
    if let Some((place, command)) = split_cli_prompt(line) {
        return Some(Question {
            address: Address::parse(place),
            route: place.into(),
            command: command.split_ascii_whitespace().map(str::to_lowercase).collect(),
            ..Question::default()
        });
    }
    if runs_cli(line) {
        return Some(shell_question("", line));
    }
    let command = strip_shell_prompt(line)?;
    let prompt = &line[..line.len() - command.len()];
    let after_user = prompt.split_once('@').map_or("", |(_, rest)| rest);
    let machine = after_user.split([':', ' ', ']']).next().unwrap_or_default();
    Some(shell_question(machine, command))
}

/// Parses a command line that the shell on `machine` has run. `machine` is empty if it is unknown.
fn shell_question(machine: &str, line: &str) -> Question {
    let words: Vec<String> = match split_words(line.as_bytes()) {
        Ok(words) => words.iter().map(|w| String::from_utf8_lossy(&w.bytes).into()).collect(),
        Err(_) => line.split_ascii_whitespace().map(String::from).collect(),
    };
    let mut calls = Vec::new();
    for (at, word) in words.iter().enumerate() {
        if is_cli(word) {
            calls.push(parse_cli_arguments(&words[at + 1..]));
        }
    }
    let Some(mut question) = calls.first().cloned() else { return Question::default() };
    let is_loop = words.iter().any(|word| word == "do" || word == "xargs");
    // The output of several different calls cannot be assigned to one process or command.
    if is_loop || calls.iter().any(|call| call.route != question.route) {
        question.address = None;
        question.route = line.into();
    }
    if calls.iter().any(|call| call.command != question.command) {
        question.command.clear();
    }
    let wrapper = words.iter().take_while(|word| !is_cli(word)).map(String::as_str);
    question.route =
        format!("{machine} {} {}", wrapper.collect::<Vec<_>>().join(" "), question.route);
    question
}

/// Parses the arguments of redis-cli.
fn parse_cli_arguments(arguments: &[String]) -> Question {
    let mut question = Question::default();
    let mut host = String::new();
    let mut port = DEFAULT_PORT.to_string();
    let mut words = arguments.iter().map(String::as_str);
    while let Some(word) = words.next() {
        let is_option = question.command.is_empty() && word.starts_with('-');
        match word {
            "&&" | "||" | ";" => break,
            _ if word.starts_with(['|', '>']) => {
                question.is_filtered = true;
                break;
            }
            _ if word.starts_with("2>") => {}
            "--cluster" => question.command.push(word.into()),
            "-h" if is_option => host = words.next().unwrap_or_default().into(),
            "-p" if is_option => port = words.next().unwrap_or_default().into(),
            "--tls" if is_option => question.login.uses_tls = true,
            "--user" if is_option => question.login.user = words.next().map(String::from),
            "-u" if is_option => {
                let url = words.next().unwrap_or_default();
                question.login.uses_tls |= url.starts_with("rediss://");
                if let Some(address) = Address::in_url(url) {
                    host = address.host;
                    port = address.port.to_string();
                }
            }
            _ if is_option && OPTIONS_WITH_VALUE.contains(&word) => {
                words.next();
            }
            _ if is_option => {}
            _ => question.command.push(word.trim_end_matches(';').to_lowercase()),
        }
        if word.ends_with(';') {
            break;
        }
    }
    question.route = format!("{host}:{port}");
    if !host.contains(['$', '{', '`']) {
        question.address = Address::parse(&question.route);
    }
    question
}
