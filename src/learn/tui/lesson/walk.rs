//! Plays a lesson as a learner would, and checks every screen on the way.

use ratatui::buffer::Buffer;
use ratatui::crossterm::event::{Event, KeyCode, KeyEvent};
use ratatui::{Frame, Terminal, backend::TestBackend};

use super::wrap::width;
use super::{LessonPlayer, Stage};
use crate::player::path::{CardBlock, LessonInput, Stop, solution_lines};
use crate::tui::library::Library;
use crate::tui::session::{AnyScreen, Session};
use crate::tui::theme::Theme;
use crate::tui::{self, Model, Msg, cast::settle, press, stage, update};
use engine::base::{Dur, Lang, tr};
use engine::world::plan::Step;
use scenario::{Picture, Pointer, Scenario, all_met};

/// No lesson needs this many presses of Enter.
const MAX_PRESSES: usize = 1000;

/// The key moment is drawn above an empty card, which is then trimmed off. Showing the keys is
/// the job of the card, so the picture has none.
const EMPTY_CARD_ROWS: u16 = 1;

/// A screen of the walk.
pub struct Screenshot {
    /// What the screen shows, such as "question 2".
    pub name: String,
    /// The screen in the first language and size.
    pub buffer: Buffer,
    /// What is missing or cut off, in any language or size.
    pub flaws: Vec<String>,
    /// See [`stage::clutter`].
    pub clutter: Vec<String>,
}

pub struct Walk {
    pub shots: Vec<Screenshot>,
    /// Why a learner cannot get through.
    pub obstacles: Vec<String>,
}

/// The options for playing through a lesson.
#[derive(Clone, Copy)]
pub struct Tour<'a> {
    pub scenario: &'a Scenario,
    pub theme: Theme,
    /// The lesson is played in the first language and size. Each screen is checked in all of them.
    pub langs: &'a [Lang],
    pub sizes: &'a [(u16, u16)],
}

/// A language and a size in which a screen is drawn.
#[derive(Clone, Copy)]
struct TourView {
    lang: Lang,
    size: (u16, u16),
}

struct Walker<'a> {
    tour: Tour<'a>,
    session: Session,
    walk: Walk,
    arrangement: stage::Arrangement,
}

impl Tour<'_> {
    /// Walks the lesson with Enter alone, except that it types the solution of the exercise. Then
    /// visits the other values of the dial, the fixes that fail, the mistakes and the key moment.
    pub fn walk(self) -> Walk {
        let walk = Walk { shots: Vec::new(), obstacles: Vec::new() };
        let mut walker = Walker {
            tour: self,
            session: self.session(),
            walk,
            arrangement: stage::Arrangement::default(),
        };
        walker.walk_main_path();
        walker.session = self.session();
        walker.turn_dial();
        walker.try_wrong_fixes();
        walker.make_mistakes();
        walker.walk.shots.extend(self.key_moment());
        walker.walk
    }

    /// Returns the view in which the lesson is played and its screenshots are taken.
    fn main_view(self) -> TourView {
        TourView { lang: self.langs[0], size: self.sizes[0] }
    }

    /// Returns the views that are only checked, in the order in which their flaws are reported.
    fn other_views(self) -> Vec<TourView> {
        let mut views = Vec::new();
        for &lang in self.langs {
            views.extend(self.sizes.iter().map(|&size| TourView { lang, size }));
        }
        views.into_iter().skip(1).rev().collect()
    }

    fn library(self) -> Library {
        Library::new(self.theme, None)
    }

    /// Returns a session that saves no progress.
    fn session(self) -> Session {
        let mut screen = self.library().screen(self.scenario, self.scenario.seed);
        if let AnyScreen::Lesson(player) = &mut screen {
            player.keeper = None;
        }
        let mut session = Session::new(screen, Box::new(self.library()));
        session.update(Msg::resize(self.main_view().size));
        session
    }

    /// Returns the stage at the moment of the lesson's picture, without a card.
    pub fn key_moment(self) -> Option<Screenshot> {
        let mut session = self.session();
        let player = session.lesson()?;
        let picture = player.lesson.picture.clone()?;
        set_up_picture(player, &picture);
        let mut flaws = Vec::new();
        for view in self.other_views() {
            check_stage(&mut player.model, view, &mut flaws);
        }
        let buffer = check_stage(&mut player.model, self.main_view(), &mut flaws);
        let buffer = trim_bottom(buffer)?;
        Some(Screenshot {
            name: tr!("the key moment", "关键时刻"),
            buffer,
            flaws,
            clutter: Vec::new(),
        })
    }
}

/// Moves to the time of a picture, and presses its keys.
fn set_up_picture(player: &mut LessonPlayer, picture: &Picture) {
    let pointers = picture_pointers(player, picture);
    settle(&mut player.model);
    player.follow_clock();
    let at = player.absolute_time(picture.at);
    let model = &mut player.model;
    model.cue.pointers = pointers;
    model.reserve_card_rows(EMPTY_CARD_ROWS);
    model.seek(at);
    settle(model);
    model.hide_prompt(true);
    // Earlier releases had letters as shortcuts. Now they would only be typed.
    for key in picture.keys.chars().filter(|key| !key.is_alphanumeric()) {
        press(model, key);
        settle(model);
    }
}

/// Returns the picture's own pointers, or else those of the text at its time.
fn picture_pointers(player: &LessonPlayer, picture: &Picture) -> Vec<Pointer> {
    match player.lesson.saying(picture.at) {
        Some(say) if picture.pointers.is_empty() => player.lesson.says[say].pointers.clone(),
        _ => picture.pointers.clone(),
    }
}

/// Draws the stage in a view, and adds what it lacks to `flaws`.
fn check_stage(model: &mut Model, view: TourView, flaws: &mut Vec<String>) -> Buffer {
    let buffer = view.lang.scope(|| {
        update(model, Msg::resize(view.size));
        settle(model);
        render(view.size, |frame| tui::view(model, frame))
    });
    flaws.extend(missing(model, &buffer, view).map(|flaw| with_location(&flaw, view)));
    buffer
}

/// Removes the empty rows at the bottom of a screen. Returns `None` if all rows are empty.
fn trim_bottom(mut buffer: Buffer) -> Option<Buffer> {
    let mut area = buffer.area;
    area.height = lines(&buffer).iter().rposition(|line| !line.is_empty())? as u16 + 1;
    buffer.resize(area);
    Some(buffer)
}

fn missing(model: &Model, screen: &Buffer, view: TourView) -> impl Iterator<Item = String> {
    let parts = view.lang.scope(|| stage::missing(model, screen));
    parts.into_iter().map(|what| tr!("missing or cut off: {what}", "缺失或被截断：{what}"))
}

fn with_location(flaw: &str, view: TourView) -> String {
    let (columns, rows) = view.size;
    format!("{columns}x{rows} {}: {flaw}", view.lang.name())
}

fn render((columns, rows): (u16, u16), draw: impl FnOnce(&mut Frame<'_>)) -> Buffer {
    let mut terminal = Terminal::new(TestBackend::new(columns, rows)).expect("no terminal needed");
    terminal.draw(draw).expect("no terminal needed");
    terminal.backend().buffer().clone()
}

/// Returns the text of a screen.
pub fn lines(buffer: &Buffer) -> Vec<String> {
    let mut lines = Vec::new();
    for y in 0..buffer.area.height {
        let mut line = String::new();
        let mut x = 0;
        while x < buffer.area.width {
            let symbol = buffer[(x, y)].symbol();
            line += symbol;
            x += width(symbol).max(1) as u16;
        }
        lines.push(line.trim_end().to_string());
    }
    lines
}

impl Walker<'_> {
    fn player(&mut self) -> &mut LessonPlayer {
        self.session.lesson().expect("the walk ends when the lesson closes")
    }

    fn settle(&mut self) {
        while self.session.is_working() {
            self.session.update(Msg::Work(100_000));
        }
        self.session.update(Msg::Present);
    }

    fn key(&mut self, code: KeyCode) {
        self.session.update(Msg::Term(Event::Key(KeyEvent::from(code))));
    }

    /// Presses Enter, and again if that starts the run.
    fn enter(&mut self) {
        self.player().locked_for = Dur::ZERO;
        self.key(KeyCode::Enter);
        if self.session.lesson().is_some_and(|player| player.path.clock().is_playing()) {
            self.key(KeyCode::Enter);
        }
    }

    fn walk_main_path(&mut self) {
        let order = self.player().lesson.order;
        let next_lesson = self.player().path.next_lesson();
        for _ in 0..MAX_PRESSES {
            match self.session.lesson().map(|player| player.lesson.order) {
                Some(current) if current == order => {}
                next if next == next_lesson => return,
                _ => {
                    self.walk
                        .obstacles
                        .push(tr!("Enter leads to the wrong screen", "按 Enter 进入了错误的画面"));
                    return;
                }
            }
            self.check_screen("");
            if self.player().path.shows_solution() && self.player().card.has_console {
                let solution = self.player().path.assignment().exercise.solution.clone();
                self.try_steps(&solution, &tr!("the solution", "参考答案"));
                if !self.player().has_passed() {
                    let why = tr!(
                        "the solution fails when it is typed into the console",
                        "在控制台输入参考答案后没有通过"
                    );
                    self.walk.obstacles.push(why);
                    return;
                }
            }
            self.enter();
        }
        self.walk.obstacles.push(tr!("Enter does not lead to the end", "按 Enter 无法走到结尾"));
    }

    /// Types steps into the console, and checks the exercise.
    fn try_steps(&mut self, steps: &[Step], what: &str) {
        for line in solution_lines(steps, self.player().path.assignment().exercise.pause) {
            self.settle();
            for c in line.chars() {
                self.key(KeyCode::Char(c));
            }
            self.key(KeyCode::Enter);
            self.settle();
            while self.session.is_moving() {
                self.session.update(Msg::Tick(Dur::ms(500)));
                self.settle();
            }
        }
        self.check_screen(&tr!(", after typing {what}", "，输入{what}之后"));
        while self.player().card.has_console {
            self.enter();
        }
        self.check_screen(&tr!(", the result of {what}", "，{what}的结果"));
    }

    fn skip_to(&mut self, stop: Stop) {
        let player = self.player();
        player.path.visit(stop);
        player.restart_motion();
        player.refresh();
    }

    fn choose(&mut self, input: LessonInput) {
        let player = self.player();
        player.press(input);
        if player.path.clock().is_playing() {
            player.press(LessonInput::Enter);
        }
        player.follow_clock();
    }

    fn turn_dial(&mut self) {
        if let Some(dial) = self.player().lesson.dial.clone() {
            self.skip_to(Stop::Dial);
            for notch in (0..dial.notches.len()).filter(|notch| *notch != dial.start) {
                self.choose(LessonInput::Turn(notch));
                self.check_screen(&tr!(", value {}", "，第 {} 个值", notch + 1));
            }
        }
    }

    fn try_wrong_fixes(&mut self) {
        let bugs = self.player().lesson.bugs.clone();
        let scenario = self.tour.scenario;
        for (i, bug) in bugs.iter().enumerate() {
            self.skip_to(Stop::Bug(i));
            self.choose(LessonInput::Enter);
            for (position, version) in bug.order(scenario.seed).into_iter().enumerate() {
                let has_choices = |block: &CardBlock| matches!(block, CardBlock::Choices { .. });
                if !self.player().card.blocks.iter().any(has_choices) {
                    self.choose(LessonInput::Enter);
                }
                if !all_met(&bug.run(version, &scenario.plan, scenario.seed)) {
                    self.choose(LessonInput::Choose(position));
                    self.check_screen(&tr!(
                        ", fix {version} of the file",
                        "，文件的第 {version} 种修复"
                    ));
                }
            }
        }
    }

    fn make_mistakes(&mut self) {
        let mistakes = self.player().path.assignment().exercise.mistakes.clone();
        for (i, mistake) in mistakes.iter().enumerate() {
            let what = tr!("mistake {}", "第 {} 种错误做法", i + 1);
            self.choose(LessonInput::Exercise);
            self.try_steps(&mistake.steps, &what);
            if self.player().current_stage() != Stage::Advice {
                self.walk.obstacles.push(tr!(
                    "{what} passes when it is typed into the console",
                    "在控制台输入{what}后竟然通过了"
                ));
            } else if self.player().path.mistake().is_none() {
                self.walk.obstacles.push(tr!(
                    "{what} is not recognised when it is typed",
                    "输入的{what}没有被识别出来"
                ));
            }
        }
    }

    /// Checks the screen in all languages and sizes, and records it.
    fn check_screen(&mut self, detail: &str) {
        let mut flaws = Vec::new();
        for view in self.tour.other_views() {
            self.check_view(view, &mut flaws);
        }
        // The walk continues in the view that is checked last.
        let buffer = self.check_view(self.tour.main_view(), &mut flaws);
        let name = stop_name(self.player());
        let mut arrangement = std::mem::take(&mut self.arrangement);
        let lang = self.tour.main_view().lang;
        let clutter =
            lang.scope(|| stage::clutter(&self.player().model, &buffer, &mut arrangement));
        self.arrangement = arrangement;
        self.walk.shots.push(Screenshot { name: name + detail, buffer, flaws, clutter });
    }

    /// Switches to a view, draws the screen, and adds what is wrong with it to `flaws`.
    fn check_view(&mut self, view: TourView, flaws: &mut Vec<String>) -> Buffer {
        let buffer = view.lang.scope(|| {
            self.session.update(Msg::resize(view.size));
            self.settle();
            render(view.size, |frame| self.session.draw(frame))
        });
        let player = self.player();
        let mut found: Vec<String> = missing(&player.model, &buffer, view).collect();
        if player.layout.pages.len() > 1 && player.current_stage() != Stage::Summary {
            found.push(tr!("the card is too long for the panel", "卡片太长，面板放不下"));
        }
        if player.layout.has_folded_code {
            found.push(tr!("a line of the script is too long", "脚本中有一行太长"));
        }
        flaws.extend(found.iter().map(|flaw| with_location(flaw, view)));
        buffer
    }
}

fn stop_name(player: &LessonPlayer) -> String {
    match player.path.stop() {
        Stop::Goal => tr!("the goal", "目标"),
        Stop::Say(i) => {
            tr!("text {} at {}", "第 {} 段文字，{}", i + 1, player.lesson.says[i].at.rounded())
        }
        Stop::Ask(i) => tr!("question {}", "问题 {}", i + 1),
        Stop::Answer(i) => tr!("answer {}", "答案 {}", i + 1),
        Stop::Keys => tr!("the keys", "按键"),
        Stop::Dial => tr!("the dial", "旋钮"),
        Stop::Bug(i) => tr!("bug {}", "缺陷 {}", i + 1),
        Stop::Exercise => tr!("the exercise", "练习"),
        Stop::Report => tr!("the result", "成绩"),
        Stop::Summary => tr!("the summary", "小结"),
        Stop::Notes => tr!("the notes", "附注"),
        Stop::Commands => tr!("the commands", "命令"),
    }
}
