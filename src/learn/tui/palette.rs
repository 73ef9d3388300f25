//! The command palette: a searchable list of keys, panels, nodes, faults, console commands, lessons
//! and scenarios.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::keys::{Action, Binding, Group, KEYMAP, Key};
use super::ranking::{best_first, rank};
use super::words::{Localized, localized};
use super::{model::Model, panel::Panel, picker::Entry};
use crate::scenario::console::{VERBS, Verb, menu_actions};
use crate::scenario::lesson::Lang;

/// The rows by which PgUp and PgDn move the selection.
const PAGE_ROWS: usize = 10;
const MAX_QUERY_BYTES: usize = 120;
/// Added to the rank of a match in the keywords.
const KEYWORD_PENALTY: usize = 4;
/// In deployments with more nodes than this, actions are listed only for the selected node.
const MAX_NODES_WITH_ACTIONS: usize = 12;

/// Where the line of a menu action has the name of its node.
const NODE_PLACEHOLDER: &str = "{}";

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
            items.extend(key_items(m, lang));
            items.extend(Panel::of(m).into_iter().map(|panel| panel_item(panel, lang)));
            items.extend((0..m.nodes()).map(|node| node_item(m, node, lang)));
            items.extend(action_items(m, lang));
            items.extend(VERBS.iter().map(|verb| verb_item(verb, lang)));
        }
        if !entries.is_empty() {
            items.push(list_item(lang));
        }
        items.extend(entries.iter().enumerate().map(|(i, entry)| entry_item(i, entry, lang)));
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

/// Returns the shortcuts that apply to this run, those of the footer first.
fn key_items(m: &Model, lang: Lang) -> Vec<PaletteItem> {
    let mut bindings: Vec<&Binding> =
        KEYMAP.iter().filter(|binding| is_offered(m, binding)).collect();
    bindings.sort_by_key(|binding| binding.footer.map_or(u8::MAX, |(rank, _)| rank));
    bindings.into_iter().map(|binding| key_item(binding, lang)).collect()
}

fn is_offered(m: &Model, binding: &Binding) -> bool {
    match binding.action {
        Action::Everything | Action::NodeByNumber => false,
        action if action.needs_cluster() && !m.is_cluster() => false,
        _ => binding.group != Group::Lesson || m.lesson.is_some(),
    }
}

fn key_item(binding: &Binding, lang: Lang) -> PaletteItem {
    let key = binding.universal_key();
    let footer_name = binding.footer.map_or("", |(_, name)| name.en);
    PaletteItem::new(&key.name(lang), binding.help.get(lang), PaletteCommand::Press(key))
        .description(binding.group.title().get(lang))
        .keywords(&format!("{} {footer_name}", binding.help.en))
}

fn panel_item(panel: Panel, lang: Lang) -> PaletteItem {
    PaletteItem::new(PANEL.get(lang), panel.title().get(lang), PaletteCommand::Show(panel))
        .description(panel.what().get(lang))
        .keywords(panel.name())
}

fn node_item(m: &Model, node: usize, lang: Lang) -> PaletteItem {
    PaletteItem::new(NODE.get(lang), m.node_name(node), PaletteCommand::Select(node))
        .description(localized("select this node", "选择这个节点").get(lang))
}

/// Returns the menu actions that apply to a node, for each node.
fn action_items(m: &Model, lang: Lang) -> Vec<PaletteItem> {
    let mut items = Vec::new();
    for node in (0..m.nodes()).filter(|&node| m.nodes() <= MAX_NODES_WITH_ACTIONS || node == m.node)
    {
        for (_, what, template) in menu_actions(m.is_cluster()) {
            if !template.contains(NODE_PLACEHOLDER) {
                continue;
            }
            let line = template.replace(NODE_PLACEHOLDER, m.node_name(node));
            let item = PaletteItem::new(NODE.get(lang), &line, PaletteCommand::Line(line.clone()));
            items.push(item.description(what.get(lang)).keywords(what.en));
        }
    }
    items
}

/// Returns the item for a console command. One that needs no arguments runs immediately.
fn verb_item(verb: &Verb, lang: Lang) -> PaletteItem {
    let command = if verb.form.is_empty() || verb.form.starts_with('[') {
        PaletteCommand::Line(verb.word.into())
    } else {
        PaletteCommand::Type(format!("{} ", verb.word))
    };
    let name = format!("{} {}", verb.word, verb.form);
    PaletteItem::new(CONSOLE.get(lang), name.trim_end(), command)
        .description(verb.what.get(lang))
        .keywords(verb.what.en)
}

fn list_item(lang: Lang) -> PaletteItem {
    let name = localized("all lessons and scenarios", "全部课程和场景").get(lang);
    PaletteItem::new(LESSON.get(lang), name, PaletteCommand::List)
        .description(localized("the list", "列表").get(lang))
}

fn entry_item(index: usize, entry: &Entry, lang: Lang) -> PaletteItem {
    let title = entry.title.get(lang);
    let command = PaletteCommand::Open(index);
    let item = match entry.number {
        Some(number) => PaletteItem::new(LESSON.get(lang), &format!("{number}  {title}"), command),
        None => PaletteItem::new(SCENARIO.get(lang), title, command).description(&entry.name),
    };
    item.keywords(&entry.search_text())
}
