//! Reads evidence from text: finds the replies in it, and passes each to the reader of its format.

use super::fields::{short_reply, take_info};
use super::gap::{self, Gap, last_line};
use super::merger::{ReplySource, WitnessMerger};
use super::permissions::Permissions;
use super::records::{self, ANSWERS, NumberedRecord, has_records};
use super::trouble::{TroubleLine, looks_like_trouble, shown, trouble};
use super::{Address, Complaint, Evidence, Fields, Silence, Witness};
use engine::base::{Error, error};
use engine::params::blank_secrets;
use engine::redis_output::{NodesText, check_limits};
use support::paste::{
    CliLogin, Exchange, Kind, KubernetesFile, LeftOut, Pasted, Question, Transcript, Views,
    errors_without_nodes, has_nodes, kind, wrong_kind,
};
use support::{Order as _, lookalike};

/// A line with its number.
pub(super) type NumberedLine<'a> = (usize, &'a str);

/// The reply that a command gets from a working process.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Expected {
    /// At least one line.
    Lines,
    /// The records of masters, or a line that says that there is none.
    Masters,
    /// A list of records, which may print as nothing.
    List,
    Unknown,
}

impl Expected {
    fn of(question: &Question) -> Expected {
        let is_any = |commands: &[&str]| commands.iter().any(|it| question.starts_with(it));
        if is_any(&["cluster nodes", "cluster info", "info", "dbsize", "role", "ping"]) {
            Expected::Lines
        } else if is_any(&["sentinel master", "sentinel masters"]) {
            Expected::Masters
        } else if is_any(&["sentinel replicas", "sentinel slaves", "sentinel sentinels"]) {
            Expected::List
        } else {
            Expected::Unknown
        }
    }

    /// Like [`Expected::of`], for what is left of the reply after a filter such as `grep`.
    fn on_screen(question: &Question) -> Expected {
        if question.is_filtered { Expected::Unknown } else { Expected::of(question) }
    }
}

/// The commands that only add details. A process that refuses them has still replied.
const DETAILS: [&str; 5] =
    ["config get", "sentinel myid", "cluster info", "cluster countkeysinslot", "pubsub"];

/// Evidence, with what only reports about the text itself need.
pub struct Reading<'a> {
    /// The name of the file.
    pub name: &'a str,
    pub text: &'a str,
    pub evidence: Evidence,
    /// The tables of nodes, in the order of the text.
    pub views: Views,
    /// The lines that were not used.
    pub left_out: Option<LeftOut>,
}

impl<'a> Reading<'a> {
    /// Must be called in the reader's language, because the errors of the parsers have only one.
    /// The result is the same in all languages.
    ///
    /// # Errors
    /// Returns the mistakes in a reply, or one error if the text has no reply at all.
    pub fn of(name: &'a str, text: &'a str) -> Result<Reading<'a>, Vec<Error>> {
        check_limits(text.as_bytes()).map_err(|error| vec![error.at(name)])?;
        read(name, text).map_err(|errors| match KubernetesFile::of(text) {
            Some(file) => {
                let help = KubernetesFile::replies_help("slotscope what-if");
                vec![file.refusal().at(name).with_help(help)]
            }
            None => lookalike::explain(errors, name, text),
        })
    }
}

fn read<'a>(name: &'a str, text: &'a str) -> Result<Reading<'a>, Vec<Error>> {
    let transcript = Transcript::new(text);
    let pasted = &transcript.pasted;
    let line_count = pasted.text.split('\n').count();
    let open_line = (!text.ends_with(['\n', '\r'])).then_some(line_count);
    let exchanges = transcript.exchanges();
    let mut reader = ReplyCollector { name, open_line, ..ReplyCollector::default() };
    for exchange in &exchanges {
        reader.exchange(exchange)?;
    }
    let witnesses = reader.take_witnesses()?;
    let ReplyCollector { views, mut complaints, mut unused, table_gap, .. } = reader;
    let gap = table_gap.or_else(|| gap::in_replies(&witnesses, &exchanges, open_line));
    let has_reply = witnesses.iter().any(Witness::has_replied);
    // The first exchange is the text before any prompt.
    let prompts = exchanges.len() - 1;
    if witnesses.is_empty() || !has_reply && !unused.is_empty() && prompts == 0 {
        if is_sentinel_conf(&pasted.text) {
            return Err(vec![missing_replies_error(name, &pasted.text)]);
        }
        return Err(errors_without_nodes(name, &pasted.text));
    }
    unused.sort_unstable();
    complaints.extend(complaints_in(pasted, &unused));
    complaints.order_by_key(|complaint| complaint.line);
    // Only the prompts tell whose INFO or settings follow, so they have not been ignored.
    let has_fields = |witness: &Witness| witness.address.is_some() && !witness.fields.is_empty();
    let left_out = if prompts > 1 && witnesses.iter().any(has_fields) {
        Pasted { text: pasted.text.as_ref().into(), left_out: None }.left_out_with(&unused)
    } else {
        pasted.left_out_with(&unused)
    };
    let login = first_login(&exchanges);
    let evidence = Evidence { witnesses, complaints, words: views.aliases.clone(), gap, login };
    Ok(Reading { name, text, evidence, views, left_out })
}

/// Returns those of the `unused` lines that seem to report trouble. `unused` is sorted.
fn complaints_in(pasted: &Pasted<'_>, unused: &[usize]) -> Vec<Complaint> {
    let mut complaints = Vec::new();
    for (line, text) in pasted.lines() {
        if unused.binary_search(&line).is_ok() && looks_like_trouble(text) {
            complaints.push(Complaint { line, text: shown(&blank_secrets(text)) });
        }
    }
    complaints
}

/// Returns the options of the first call of redis-cli that has a user or TLS.
fn first_login(exchanges: &[Exchange<'_>]) -> CliLogin {
    let mut logins = exchanges.iter().map(|exchange| &exchange.question.login);
    logins.find(|login| **login != CliLogin::default()).cloned().unwrap_or_default()
}

fn is_sentinel_conf(text: &str) -> bool {
    kind(text) == Some(Kind::SentinelConf)
}

/// Returns the error for a text without the replies of a sentinel.
pub fn missing_replies_error(name: &str, text: &str) -> Error {
    match wrong_kind(text, &ANSWERS) {
        Some(mistake) => error!(
            "{mistake}, then the same with `replicas NAME` and `sentinels NAME`",
            "{mistake}，再分别用 `replicas NAME` 和 `sentinels NAME` 各查询一次"
        )
        .at(name),
        None => error!(
            "no master: the reply to SENTINEL MASTERS is missing",
            "没有主节点：缺少 SENTINEL MASTERS 的回复"
        )
        .at(name),
    }
}

/// Returns whether the text has a question to a sentinel, its reply, its INFO or its configuration
/// file.
pub fn is_about_sentinels(text: &str) -> bool {
    let transcript = Transcript::new(text);
    let is_sentinel = |exchange: &Exchange<'_>| {
        let mut lines = exchange.output.clone();
        lines.retain(|(_, line)| trouble(line).is_none());
        let info = take_info(&exchange.question, &mut lines);
        exchange.question.starts_with("sentinel") && !has_nodes(&lines)
            || info.iter().any(|fields| fields.contains_key("sentinel_masters"))
            || has_records(&lines)
    };
    transcript.exchanges().iter().any(is_sentinel) || is_sentinel_conf(&transcript.pasted.text)
}

#[derive(Default)]
struct ReplyCollector<'a> {
    name: &'a str,
    merger: WitnessMerger,
    views: Views,
    complaints: Vec<Complaint>,
    /// The lines that no reader understands.
    unused: Vec<usize>,
    /// The mistakes in the latest table of nodes. They do not matter if a good table follows.
    broken_table: Option<Vec<Error>>,
    /// The number of the last line, if it has no line end.
    open_line: Option<usize>,
    /// The tables that lack a part.
    cut_tables: Vec<NodesText>,
    /// Set if the latest table lacks a part.
    table_gap: Option<Gap>,
}

impl ReplyCollector<'_> {
    fn exchange(&mut self, exchange: &Exchange<'_>) -> Result<(), Vec<Error>> {
        let question = &exchange.question;
        let source = ReplySource::of(question);
        if Permissions::are_asked_by(question) {
            self.merger.permissions(&source).add(question, &exchange.output);
            return Ok(());
        }
        let expects_reply =
            matches!(Expected::on_screen(question), Expected::Lines | Expected::Masters);
        let mut lines = exchange.output.clone();
        let had_trouble = self.take_trouble(question, &mut lines);
        let info = take_info(question, &mut lines);
        if last_line(&lines).is_some() {
            self.reply(question, &lines)?;
        } else if info.is_empty() && expects_reply && !had_trouble {
            self.merger.add_silence(&source, exchange.line, Silence::TimedOut);
        }
        for (index, fields) in info.into_iter().enumerate() {
            // INFO without a prompt of its own may be from any process.
            let is_own = question.starts_with("info") || fields.contains_key("cluster_state");
            if index == 0 && is_own {
                self.merger.add_fields(&source, fields);
            } else {
                self.merger.add_fields(&ReplySource::default(), fields);
            }
        }
        Ok(())
    }

    /// Ends the reading. Fails if the last table of nodes has mistakes.
    fn take_witnesses(&mut self) -> Result<Vec<Witness>, Vec<Error>> {
        if let Some(errors) = self.broken_table.take() {
            return Err(errors);
        }
        let mut witnesses = std::mem::take(&mut self.merger).finish(&mut self.complaints);
        if self.table_gap.is_none() {
            // A whole table has followed, so those that are cut off would only contradict it.
            for witness in &mut witnesses {
                witness.table.take_if(|table| self.cut_tables.contains(table));
            }
            self.views.all.retain(|view| !self.cut_tables.contains(&view.table));
        }
        Ok(witnesses)
    }

    /// Records and removes the lines that report trouble. Returns whether there were any.
    fn take_trouble(&mut self, question: &Question, lines: &mut Vec<NumberedLine<'_>>) -> bool {
        let mut found = false;
        let mut follows_trouble = false;
        for (line, text) in std::mem::take(lines) {
            let Some(trouble) = trouble(text) else {
                // In the raw format, an empty line follows an error.
                if !follows_trouble || !text.trim().is_empty() {
                    lines.push((line, text));
                }
                follows_trouble = false;
                continue;
            };
            follows_trouble = true;
            found |= !matches!(trouble, TroubleLine::Harmless);
            self.record_trouble(question, trouble, (line, text));
        }
        found
    }

    fn record_trouble(
        &mut self,
        question: &Question,
        trouble: TroubleLine,
        (line, text): NumberedLine<'_>,
    ) {
        let source = ReplySource::of(question);
        let detail = DETAILS.into_iter().find(|command| question.starts_with(command));
        let is_evidence = detail.is_some() || Expected::of(question) != Expected::Unknown;
        match (trouble, detail) {
            (TroubleLine::Harmless, _) => {}
            (TroubleLine::NoConnection(address, silence), _) => {
                self.merger.add_silence(&source.at(address), line, silence);
            }
            (TroubleLine::NoReply(Silence::Error(error)), Some(command)) => {
                self.merger.add_refusal(&source, command, error);
            }
            (TroubleLine::NoReply(silence), _) if is_evidence => {
                self.merger.add_silence(&source, line, silence);
            }
            (TroubleLine::NoReply(silence), _) if question.command.is_empty() => {
                self.merger.add_silence(&ReplySource::default(), line, silence);
            }
            (TroubleLine::NoReply(_) | TroubleLine::Complaint, _) => {
                self.complaints.push(Complaint { line, text: shown(text) });
            }
        }
    }

    /// Reads a reply other than INFO.
    fn reply(&mut self, question: &Question, lines: &[NumberedLine<'_>]) -> Result<(), Vec<Error>> {
        let source = ReplySource::of(question);
        let expects_records =
            matches!(Expected::on_screen(question), Expected::Masters | Expected::List);
        if has_nodes(lines) {
            self.tables(&source, lines);
        } else if expects_records || has_records(lines) {
            let records =
                records::records(lines).map_err(|error| vec![error.in_file(self.name)])?;
            let is_empty = records.is_empty();
            self.records(&source, records);
            if question.starts_with("sentinel masters") && !question.is_filtered {
                if is_empty {
                    let count = Fields::from_iter([("sentinel_masters", "0")]);
                    self.merger.add_fields(&source, count);
                }
                self.merger.mark_all_masters_listed(&source);
            }
        } else if let Some(fields) = short_reply(question, lines) {
            self.merger.add_fields(&source, fields);
        } else {
            let unused = lines.iter().filter(|(_, text)| !text.trim().is_empty());
            self.unused.extend(unused.map(|(line, _)| *line));
        }
        Ok(())
    }

    fn tables(&mut self, source: &ReplySource, lines: &[NumberedLine<'_>]) {
        let known = self.views.all.len();
        let outcome = self.views.add(self.name, lines);
        self.unused.append(&mut self.views.left_out);
        if self.broken_table.is_some() {
            self.views.invalid += 1;
        }
        self.broken_table = outcome.err();
        let last = last_line(lines).unwrap_or_default();
        let (last_number, _) = last;
        if let Some(errors) = &mut self.broken_table
            && self.open_line == Some(last_number)
            && Views::default().add(self.name, &lines[..lines.len() - 1]).is_ok()
        {
            errors.push(Gap::OpenEnd(last_number).error(self.name));
        }
        let added = &self.views.all[known..];
        for view in added {
            self.table_gap =
                if view.is_check { None } else { gap::in_table(&view.table, last, self.open_line) };
            self.cut_tables.retain(|table| *table != view.table);
            if self.table_gap.is_some() {
                self.cut_tables.push(view.table.clone());
            }
            let source = match checked_node(lines) {
                Some(address) => source.at(address),
                None if added.len() == 1 => source.clone(),
                None => ReplySource::default(),
            };
            self.merger.add_table(&source, view);
        }
    }

    /// Adds records. If a master appears again, the replies of another sentinel begin.
    fn records(&mut self, source: &ReplySource, records: Vec<NumberedRecord>) {
        let mut source = source.clone();
        let mut own: Vec<NumberedRecord> = Vec::new();
        for (line, record) in records {
            let is_same = |(_, other): &NumberedRecord| other.text("name") == record.text("name");
            if record.contains_key("quorum") && own.iter().any(is_same) {
                self.merger.add_records(&source, std::mem::take(&mut own));
                source = ReplySource::default();
            }
            own.push((line, record));
        }
        self.merger.add_records(&source, own);
    }
}

/// Returns the node that `redis-cli --cluster check` has asked.
fn checked_node(lines: &[NumberedLine<'_>]) -> Option<Address> {
    let (_, rest) = lines.iter().rev().find_map(|(_, line)| line.split_once("(using node "))?;
    Address::parse(rest.split_once(')')?.0)
}
