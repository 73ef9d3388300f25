//! Removes the lines of a session that are not keys, such as the replies to PING and DBSIZE.

use std::borrow::Cow;

use super::scan::{lines, number};
use super::source::{KeyList, SampleExtent, is_fence};
use super::{InputError, wrong_file};
use engine::base::tr;
use support::paste::{Question, is_shell_noise, parse_question, without_colours};

/// The commands whose reply may be a single key.
const KEY_COMMANDS: [&str; 8] =
    ["keys", "randomkey", "cluster getkeysinslot", "smembers", "lrange", "zrange", "hkeys", "eval"];

/// Returns what a terminal shows of a line that has been coloured, or cleared and written again.
pub fn on_screen(line: &[u8]) -> Cow<'_, [u8]> {
    let Some(text) = str::from_utf8(line).ok().filter(|text| text.contains('\x1b')) else {
        return line.into();
    };
    let (text, end) = text.split_at(text.trim_end_matches(['\r', '\n']).len());
    let shown = text.rsplit('\r').map(without_colours).find(|part| !part.is_empty());
    format!("{}{end}", shown.unwrap_or_default()).into_bytes().into()
}

/// Removes such lines from the sample. Returns whether prompts have shown that no cursor is left,
/// and fails if there are only replies to other commands.
pub fn keep_only_keys(list: &mut KeyList<'_>) -> Result<bool, InputError> {
    let first_line = list.start.split(|&byte| byte == b'\n').next().unwrap_or_default();
    let is_session = list.is_pasted() || question(first_line).is_some();
    if is_session {
        if lines(&list.start).into_iter().filter_map(question).any(|it| !it.command.is_empty()) {
            list.extend_sample()?;
        }
        list.start = Vec::from_iter(whole_lines(&list.start).map(on_screen)).concat();
    }
    let lines = lines(&list.start);
    let mut prompts = Vec::new();
    if is_session {
        prompts.extend(lines.iter().enumerate().filter_map(|(at, it)| Some((at, question(it)?))));
    }
    let is_output = |at: &usize| {
        let line = String::from_utf8_lossy(lines[*at]);
        !line.trim().is_empty() && !is_shell_noise(&line) && !is_fence(&line)
    };
    let mut removed = Vec::from_iter(0..replies_without_prompts(&lines));
    let mut knows_commands = false;
    for (index, (at, question)) in prompts.iter().enumerate() {
        let end = prompts.get(index + 1).map_or(lines.len(), |(next, _)| *next);
        let reply = Vec::from_iter((at + 1..end).filter(is_output));
        let is_repeated = || prompts[index + 1..].iter().any(|(_, later)| later == question);
        if let [only] = reply[..]
            && lines[only].starts_with(b"(error) ")
            && is_repeated()
        {
            removed.push(only);
        } else if let Some(&first) = reply.first() {
            removed.extend(&reply[..lines_without_keys(question, lines[first], reply.len())]);
        }
        knows_commands |= !question.command.is_empty() && !question.is_filtered
            || lines[*at].split(|&byte| byte == b' ').any(|word| word == b"--scan");
    }
    // `strip_paste_noise` leaves long lists and binary keys alone.
    if is_session && (list.extent == SampleExtent::Start || str::from_utf8(&list.start).is_err()) {
        removed.extend((0..lines.len()).filter(|at| !is_output(at)));
        removed.sort_unstable();
    }
    let Some(first) = removed.first() else { return Ok(knows_commands) };
    let is_kept = |at: &usize| removed.binary_search(at).is_err();
    let has_scan = prompts.iter().any(|(_, question)| question.starts_with("scan"));
    if !has_scan && !(0..lines.len()).filter(is_kept).any(|at| is_output(&at)) {
        let reply = tr!("a reply such as that to PING or DBSIZE", "类似 PING 或 DBSIZE 的响应");
        let what = wrong_file::known(&list.start).unwrap_or_else(|| wrong_file::not_keys(&reply));
        return Err(wrong_file::refusal_of(&list.start, what));
    }
    list.notes.push(tr!(
        "ignored lines that are not keys, starting with line {}; --raw keeps all",
        "已忽略不是键的行，最早的是第 {} 行；--raw 会全部保留",
        first + 1
    ));
    let kept = whole_lines(&list.start).enumerate().filter(|(at, _)| is_kept(at));
    list.start = kept.flat_map(|(_, line)| line).copied().collect();
    Ok(knows_commands)
}

fn whole_lines(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split_inclusive(|&byte| byte == b'\n')
}

fn question(line: &[u8]) -> Option<Question> {
    parse_question(str::from_utf8(&on_screen(line)).ok()?.trim())
}

/// Returns how many lines at the start of a reply are not keys. Long replies to other commands are
/// left to `wrong_file`.
fn lines_without_keys(question: &Question, first: &[u8], lines: usize) -> usize {
    if question.starts_with("scan") || question.starts_with("sscan") {
        return usize::from(number(first).is_some() && !question.is_filtered);
    }
    let may_list_keys = question.command.is_empty()
        || KEY_COMMANDS.iter().any(|command| question.starts_with(command));
    let is_list = first.starts_with(b"1) ") || first.starts_with(b"[") || first.contains(&b',');
    let is_short = lines == 1 && !is_list;
    if question.starts_with("info") || (is_short && !may_list_keys) { lines } else { 0 }
}

/// Returns how many of the first lines are PONG and the size of the database.
fn replies_without_prompts(lines: &[&[u8]]) -> usize {
    let is_number = |line: &[u8]| number(line).is_some();
    match lines {
        [only] if *only == b"OK" || is_number(only) => 1,
        [b"PONG", size, cursor, ..] if is_number(size) && is_number(cursor) => 2,
        [b"PONG", size, keys @ ..] if number(size) == Some(keys.len() as u64) => 2,
        [b"PONG" | b"\"PONG\"", size] | [b"\"PONG\"", size, ..] if is_number(size) => 2,
        [b"PONG", ..] => 1,
        _ => 0,
    }
}
