//! The command palette: a searchable list of keys, panels, nodes, faults, console commands, lessons
//! and scenarios.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::console::{VERBS, menu_actions};
use super::keys::{Action, Group, KEYMAP, Key};
use super::words::{Localized, localized};
use super::{model::Model, panel::Panel, picker::Entry};
use crate::scenario::lesson::Lang;

/// The effect of choosing an item in the command palette.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum PaletteCommand {
    /// Simulate a key press.
    Press(Key),
    Show(Panel),
    Select(usize),
    /// Run a console line.
    Line(String),
    /// Open the console with this line, without running it.
    Type(String),
    /// Open an entry of the catalog.
    Open(usize),
    List,
}

#[derive(Clone)]
pub(super) struct PaletteItem {
    /// The item's keyboard shortcut or, if it has none, a label for its kind.
    pub key: String,
    pub name: String,
    pub description: String,
    /// Extra keywords to match when searching.
    keywords: String,
    command: PaletteCommand,
}

impl PaletteItem {
    fn new(key: &str, name: &str, command: PaletteCommand) -> PaletteItem {
        PaletteItem {
            key: key.into(),
            name: name.into(),
            description: String::new(),
            keywords: String::new(),
            command,
        }
    }

    fn description(self, text: &str) -> PaletteItem {
        PaletteItem { description: text.into(), ..self }
    }

    fn keywords(self, text: &str) -> PaletteItem {
        PaletteItem { keywords: text.into(), ..self }
    }

    fn rank(&self, query: &str) -> Option<usize> {
        let by_name = rank(query, &self.name, &self.description);
        let by_keyword = rank(query, &self.keywords, &self.key).map(|rank| rank + KEYWORD_PENALTY);
        by_name.into_iter().chain(by_keyword).min()
    }
}

/// The result of handling a key press in the palette.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum KeyResult {
    Stay,
    Close,
    Do(PaletteCommand),
}

pub(super) struct CommandPalette {
    pub query: String,
    /// The selected item, as an index into `found`.
    pub chosen: usize,
    items: Vec<PaletteItem>,
    /// Matching items, best first.
    pub found: Vec<PaletteItem>,
    /// Whether a console is available to run the query as a command.
    has_console: bool,
    pub lang: Lang,
}

/// In deployments with more nodes than this, actions are listed only for the selected node.
const MAX_NODES_WITH_ACTIONS: usize = 12;

// Labels shown in the shortcut column for items that have no shortcut.
const PANEL: Localized = localized("panel", "面板");
const NODE: Localized = localized("node", "节点");
const CONSOLE: Localized = localized("console", "控制台");
const LESSON: Localized = localized("lesson", "课程");
const SCENARIO: Localized = localized("scenario", "场景");

impl CommandPalette {
    /// Builds a palette from the player's actions (if there is a player) and the catalog entries.
    pub fn new(player: Option<&Model>, entries: &[Entry], lang: Lang) -> CommandPalette {
        let mut items = Vec::new();
        if let Some(m) = player {
            add_keys(m, lang, &mut items);
            add_nodes(m, lang, &mut items);
            add_verbs(lang, &mut items);
        }
        if !entries.is_empty() {
            let name = localized("all lessons and scenarios", "全部课程和场景").get(lang);
            let what = localized("the list", "列表").get(lang);
            items.push(
                PaletteItem::new(LESSON.get(lang), name, PaletteCommand::List).description(what),
            );
        }
        for (i, entry) in entries.iter().enumerate() {
            let (key, name, what) = match entry.number {
                Some(n) => (LESSON, format!("{n}  {}", entry.title.get(lang)), ""),
                None => (SCENARIO, entry.title.get(lang).to_string(), entry.name.as_str()),
            };
            items.push(
                PaletteItem::new(key.get(lang), &name, PaletteCommand::Open(i))
                    .description(what)
                    .keywords(&entry.search_text()),
            );
        }
        CommandPalette {
            query: String::new(),
            chosen: 0,
            found: items.clone(),
            items,
            has_console: player.is_some(),
            lang,
        }
    }

    pub fn item_count(&self) -> usize {
        self.items.len() + usize::from(self.console_item().is_some())
    }

    /// Returns the item that passes the query to the console, which may understand it even if no
    /// other item matches.
    fn console_item(&self) -> Option<PaletteItem> {
        let query = self.query.trim();
        if !self.has_console || query.is_empty() {
            return None;
        }
        let what = localized("run this in the console", "在控制台输入这一行").get(self.lang);
        Some(PaletteItem::new(":", query, PaletteCommand::Type(query.into())).description(what))
    }

    fn search(&mut self) {
        self.chosen = 0;
        let ranked =
            self.items.iter().filter_map(|item| Some((item.rank(&self.query)?, item.clone())));
        self.found = best_first(ranked.collect());
        match self.console_item() {
            Some(item) if is_redis_command(&item.name) => self.found.insert(0, item),
            item => self.found.extend(item),
        }
    }

    pub fn handle_key(&mut self, key: KeyEvent) -> KeyResult {
        let control = key.modifiers.contains(KeyModifiers::CONTROL);
        let last = self.found.len().saturating_sub(1);
        match key.code {
            KeyCode::Esc => return KeyResult::Close,
            KeyCode::Char('p') if control => return KeyResult::Close,
            KeyCode::Enter if let Some(item) = self.found.get(self.chosen) => {
                return KeyResult::Do(item.command.clone());
            }
            KeyCode::Up => self.chosen = self.chosen.saturating_sub(1),
            KeyCode::Down | KeyCode::Tab => self.chosen = (self.chosen + 1).min(last),
            KeyCode::PageUp => self.chosen = self.chosen.saturating_sub(10),
            KeyCode::PageDown => self.chosen = (self.chosen + 10).min(last),
            KeyCode::Backspace => {
                self.query.pop();
                self.search();
            }
            KeyCode::Char('u') if control => {
                self.query.clear();
                self.search();
            }
            KeyCode::Char(c) if !control && self.query.len() < 120 => {
                self.query.push(c);
                self.search();
            }
            _ => {}
        }
        KeyResult::Stay
    }
}

/// Redis commands are upper case or have a node prefix such as `n3> `.
fn is_redis_command(query: &str) -> bool {
    let first = query.split(' ').next().unwrap_or(query);
    query.contains('>') || (first.len() > 1 && first.bytes().all(|byte| byte.is_ascii_uppercase()))
}

/// Adds the keyboard commands that apply to this run, and the panels.
fn add_keys(m: &Model, lang: Lang, items: &mut Vec<PaletteItem>) {
    // List the most useful keys first.
    let mut all: Vec<_> = KEYMAP.iter().collect();
    all.sort_by_key(|binding| binding.footer.map_or(u8::MAX, |(rank, _)| rank));
    for binding in all {
        if binding.action.needs_cluster() && !m.is_cluster() {
            continue;
        }
        let for_lessons = binding.group == Group::Lesson && m.lesson.is_none();
        if for_lessons
            || binding.action == Action::Everything
            || binding.action == Action::NodeByNumber
        {
            continue;
        }
        let key = binding.universal_key();
        let name = binding.help.get(lang);
        let what = binding.group.title().get(lang);
        let keywords =
            format!("{} {}", binding.help.en, binding.footer.map_or("", |(_, name)| name.en));
        items.push(
            PaletteItem::new(&key.name(lang), name, PaletteCommand::Press(key))
                .description(what)
                .keywords(&keywords),
        );
    }
    for panel in Panel::of(m) {
        let name = panel.title().get(lang);
        let what = panel.what().get(lang);
        items.push(
            PaletteItem::new(PANEL.get(lang), name, PaletteCommand::Show(panel))
                .description(what)
                .keywords(panel.name()),
        );
    }
}

/// Adds palette items for the nodes and their actions.
fn add_nodes(m: &Model, lang: Lang, items: &mut Vec<PaletteItem>) {
    for i in 0..m.nodes() {
        let what = localized("select this node", "选择这个节点").get(lang);
        items.push(
            PaletteItem::new(NODE.get(lang), m.node_name(i), PaletteCommand::Select(i))
                .description(what),
        );
    }
    for i in (0..m.nodes()).filter(|&i| m.nodes() <= MAX_NODES_WITH_ACTIONS || i == m.node) {
        for (_, what, line) in
            menu_actions(m.is_cluster()).filter(|(_, _, line)| line.contains("{}"))
        {
            let line = line.replace("{}", m.node_name(i));
            let command = PaletteCommand::Line(line.clone());
            items.push(
                PaletteItem::new(NODE.get(lang), &line, command)
                    .description(what.get(lang))
                    .keywords(what.en),
            );
        }
    }
}

/// Adds the console commands. Commands that need no arguments run immediately.
fn add_verbs(lang: Lang, items: &mut Vec<PaletteItem>) {
    for verb in VERBS {
        let command = if verb.form.is_empty() || verb.form.starts_with('[') {
            PaletteCommand::Line(verb.word.into())
        } else {
            PaletteCommand::Type(format!("{} ", verb.word))
        };
        let name = format!("{} {}", verb.word, verb.form);
        items.push(
            PaletteItem::new(CONSOLE.get(lang), name.trim_end(), command)
                .description(verb.what.get(lang))
                .keywords(verb.what.en),
        );
    }
}

/// The rank at which fuzzy (subsequence) matches start. Lower ranks are better.
const FUZZY_RANK: usize = 40;
// Added to the rank of a match, depending on where it is.
const MID_WORD_PENALTY: usize = 4;
const KEYWORD_PENALTY: usize = 4;
const DESCRIPTION_PENALTY: usize = 6;

/// Sorts items by their rank. Drops fuzzy matches if there is a substring match.
pub(super) fn best_first<T>(mut found: Vec<(usize, T)>) -> Vec<T> {
    found.sort_by_key(|(rank, _)| *rank);
    let exact = found.first().is_some_and(|(rank, _)| *rank < FUZZY_RANK);
    found
        .into_iter()
        .filter(|(rank, _)| !exact || *rank < FUZZY_RANK)
        .map(|(_, item)| item)
        .collect()
}

/// Ranks an item against a query (lower is better), or returns `None` if it does not match. Each
/// query word must be a substring of the name or description, or a subsequence of the name.
pub(super) fn rank(query: &str, name: &str, what: &str) -> Option<usize> {
    let name = name.to_lowercase();
    let what = what.to_lowercase();
    let mut total = 0;
    for word in query.to_lowercase().split_whitespace() {
        total += if let Some(rank) = substring_rank(word, &name) {
            rank
        } else if let Some(rank) = substring_rank(word, &what) {
            rank + DESCRIPTION_PENALTY
        } else {
            FUZZY_RANK + fuzzy_distance(word, &name)?
        };
    }
    Some(total)
}

/// Ranks the first occurrence of `word`. A whole word at the start of the text is best.
fn substring_rank(word: &str, text: &str) -> Option<usize> {
    let (before, after) = text.split_once(word)?;
    let penalty = if before.ends_with(char::is_alphanumeric) { MID_WORD_PENALTY } else { 0 };
    Some(
        penalty
            + usize::from(!before.is_empty())
            + usize::from(after.starts_with(char::is_alphanumeric)),
    )
}

/// Matches `word` as a subsequence of `text`, starting at a word boundary. Returns the number of
/// characters skipped.
fn fuzzy_distance(word: &str, text: &str) -> Option<usize> {
    if word.chars().count() < 2 {
        return None;
    }
    let first = word.chars().next()?;
    let starts =
        text.match_indices(first).filter(|&(at, _)| !text[..at].ends_with(char::is_alphanumeric));
    let skipped = |from: usize| {
        let mut rest = text[from..].chars();
        word.chars().map(|c| rest.position(|t| t == c)).sum::<Option<usize>>()
    };
    starts.filter_map(|(at, _)| skipped(at)).min().filter(|n| *n <= word.len() + 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_letters_find_the_best_match() {
        let best = |query: &str, names: &[&'static str]| {
            let all = names.iter().filter_map(|n| Some((rank(query, n, "")?, *n)));
            all.min().map(|(_, name)| name)
        };
        let names =
            ["kill n1", "kill n12", "slow n1 50ms", "20 Lost writes", "5 By hand 200 times"];
        assert_eq!(best("kill n1", &names), Some("kill n1"));
        assert_eq!(best("n12", &names), Some("kill n12"));
        assert_eq!(best("20", &names), Some("20 Lost writes"));
        assert_eq!(best("lwr", &names), Some("20 Lost writes"), "letters in their order");
        assert_eq!(best("writes lost", &names), Some("20 Lost writes"), "words in any order");
        assert_eq!(best("xyz", &names), None);
        assert_eq!(best("", &names), Some("20 Lost writes"), "an empty query matches everything");
        assert!(rank("丢失", "Lost writes 写入丢失", "").is_some());
        assert!(rank("ill", "kill", "") > rank("kill", "kill", ""));
        assert!(rank("panel", "Writes", "a panel") > rank("writes", "Writes", "a panel"));
    }
}
