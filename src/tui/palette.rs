//! The command palette: a searchable list of keys, panels, nodes, faults, console commands, lessons
//! and scenarios.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::console::{VERBS, menu_actions};
use super::keys::{Action, Group, KEYMAP, Key};
use super::ranking::{best_first, rank};
use super::words::{Localized, localized};
use super::{model::Model, panel::Panel, picker::Entry};
use crate::scenario::lesson::Lang;

/// The rows by which PgUp and PgDn move the selection.
const PAGE_ROWS: usize = 10;
const MAX_QUERY_BYTES: usize = 120;
/// Added to the rank of a match in the keywords.
const KEYWORD_PENALTY: usize = 4;
/// In deployments with more nodes than this, actions are listed only for the selected node.
const MAX_NODES_WITH_ACTIONS: usize = 12;

// Labels shown in the shortcut column for items that have no shortcut.
const PANEL: Localized = localized("panel", "面板");
const NODE: Localized = localized("node", "节点");
const CONSOLE: Localized = localized("console", "控制台");
const LESSON: Localized = localized("lesson", "课程");
const SCENARIO: Localized = localized("scenario", "场景");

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

impl CommandPalette {
    /// Builds a palette from the player's actions (if there is a player) and the catalog entries.
    pub fn new(player: Option<&Model>, entries: &[Entry], lang: Lang) -> CommandPalette {
        let mut items = Vec::new();
        if let Some(m) = player {
            add_keys(m, lang, &mut items);
            add_nodes(m, lang, &mut items);
            add_verbs(lang, &mut items);
        }
        add_entries(entries, lang, &mut items);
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
            KeyCode::PageUp => self.chosen = self.chosen.saturating_sub(PAGE_ROWS),
            KeyCode::PageDown => self.chosen = (self.chosen + PAGE_ROWS).min(last),
            KeyCode::Backspace => {
                self.query.pop();
                self.search();
            }
            KeyCode::Char('u') if control => {
                self.query.clear();
                self.search();
            }
            KeyCode::Char(c) if !control && self.query.len() < MAX_QUERY_BYTES => {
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

/// Adds the list, and each lesson and scenario.
fn add_entries(entries: &[Entry], lang: Lang, items: &mut Vec<PaletteItem>) {
    if !entries.is_empty() {
        let name = localized("all lessons and scenarios", "全部课程和场景").get(lang);
        let what = localized("the list", "列表").get(lang);
        items
            .push(PaletteItem::new(LESSON.get(lang), name, PaletteCommand::List).description(what));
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
}
