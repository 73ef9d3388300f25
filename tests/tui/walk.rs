//! Goes through every lesson at three sizes, using only the keys that the screen names, and checks
//! that no text is cut off in either language, and that each stays long enough to be read.

use ratatui::crossterm::event::{Event, KeyCode, KeyEvent};
use rayon::prelude::*;
use slotscope::base::Dur;
use slotscope::scenario;
use slotscope::scenario::lesson::exam::Truth;
use slotscope::scenario::lesson::{Answer, Lang};
use slotscope::tui::Msg;
use slotscope::tui::lesson::{LessonPlayer, Stage};
use slotscope::tui::theme::{Depth, Theme};
use slotscope::world::plan::Action;

use super::lesson::{part, press, screen, settle};
use super::{picture, rows};
use crate::lessons::{Taught, taught};

const SIZES: [(u16, u16); 3] = [(80, 24), (120, 36), (200, 60)];
/// The lesson with screenshots at every size.
const PICTURED: u32 = 18;

/// A key hint in English and in Chinese.
type Named = (&'static str, &'static str);
const BEGIN: Named = ("enter start", "enter 开始");
const ON: Named = ("enter continue", "enter 继续");
const EXERCISE: Named = ("L exercise", "L 练习");
const TYPE: Named = ("type a number, enter", "输入数字后按 enter");
const CONSOLE: Named = (": console", ": 控制台");
const GO: Named = ("g go to a time", "g 跳到某个时间");
const CHECK: Named = ("V check", "V 检查");
const HINT: Named = ("H hint", "H 提示");
const NEXT_HINT: Named = ("H next hint", "H 下一条提示");
const FINISH: Named = ("enter leave the lesson", "enter 离开课程");
const LEAVE: Named = ("q leave", "q 离开");
const WORDS: Named = ("G glossary", "G 术语");
const EARLIER: Named = ("{ earlier", "{ 前文");
/// Key hints while the run plays, and at its end.
const PLAYING: [Named; 6] =
    [("enter next text", "enter 下一段"), ("space", "空格"), EARLIER, WORDS, EXERCISE, LEAVE];
const FREE: [Named; 5] = [("space play", "空格 播放"), EARLIER, WORDS, EXERCISE, LEAVE];
/// Key hint of a text before a question.
const WAITS: [Named; 1] = [("enter continue now", "enter 马上继续")];
const TO_SUMMARY: Named = ("enter summary", "enter 看小结");

struct Learner<'a> {
    name: &'a str,
    c: LessonPlayer,
    /// The language in which the run plays. Lessons take turns, because every text is shown in
    /// both.
    lang: Lang,
    /// How long each text was visible.
    visible: Vec<Dur>,
    /// Screenshots at each size.
    pictures: [Vec<String>; SIZES.len()],
    /// Texts that were cut off.
    mistakes: Vec<String>,
}

/// Removes what wrapping adds: blanks, borders, rules and margin marks.
pub(super) fn squeezed(text: &str) -> String {
    text.chars().filter(|c| !c.is_whitespace() && !"│─┃".contains(*c)).collect()
}

/// Returns the full text of the lesson's box, scrolling if necessary.
fn full_text(c: &mut LessonPlayer) -> String {
    let has_box = matches!(c.stage, Stage::Goal | Stage::Summary);
    let mut lines = rows(&part(c));
    let scrolls =
        |l: &String| l.contains("press up or down to scroll") || squeezed(l).contains("看全部");
    if let (true, Some(end)) = (has_box, lines.iter().position(scrolls)) {
        let below = lines.split_off(end);
        loop {
            let before = c.scroll;
            c.update(Msg::Term(Event::Key(KeyEvent::from(KeyCode::Down))));
            if c.scroll == before {
                break;
            }
            lines.push(rows(&part(c)).swap_remove(end - 1));
        }
        c.scroll = 0;
        lines.extend(below);
    }
    squeezed(&lines.concat())
}

impl Learner<'_> {
    fn resize(&mut self, (width, height): (u16, u16)) {
        self.c.update(Msg::Term(Event::Resize(width, height)));
        settle(&mut self.c);
    }

    /// Checks that the screen contains these texts and key hints: at the smallest size in both
    /// languages, at larger ones in one.
    fn reads(&mut self, texts: &dyn Fn(&LessonPlayer) -> Vec<String>, keys: &[Named]) {
        let shown = [
            (SIZES[2], Lang::En),
            (SIZES[1], Lang::Zh),
            (SIZES[0], Lang::Zh),
            (SIZES[0], Lang::En),
        ];
        for (size, lang) in shown {
            let at = format!("{}, {:?} at {size:?}", self.name, self.c.stage);
            (self.c.lang, self.c.model.lang) = (lang, lang);
            self.resize(size);
            let shown = full_text(&mut self.c);
            let named = keys.iter().map(|k| if lang == Lang::En { k.0 } else { k.1 }.to_string());
            for text in texts(&self.c).into_iter().chain(named) {
                if !shown.contains(&squeezed(&text)) {
                    self.mistakes.push(format!("{at}: `{text}` is cut off in:\n{shown}"));
                }
            }
        }
    }

    /// Takes a screenshot at the smallest size, or at every size for one of the lessons.
    fn picture(&mut self) {
        let count = if self.c.lesson.order == PICTURED { SIZES.len() } else { 1 };
        for (i, size) in SIZES.into_iter().enumerate().take(count).rev() {
            self.resize(size);
            self.pictures[i].push(picture(&part(&self.c)));
        }
    }

    /// Checks the exercise in Chinese, and that all verdicts are translated.
    fn judged_in_chinese(&mut self) {
        let english: Vec<String> = self.c.verdicts.iter().map(|v| v.text.clone()).collect();
        self.c.lang = Lang::Zh;
        self.keys("V");
        // Single words are Redis terms.
        let same =
            self.c.verdicts.iter().find(|v| v.text.contains(' ') && english.contains(&v.text));
        self.mistakes.extend(same.map(|v| format!("{}: no Chinese: {}", self.name, v.text)));
        self.c.lang = Lang::En;
    }

    fn key(&mut self, code: KeyCode) {
        press(&mut self.c, code);
    }

    fn keys(&mut self, text: &str) {
        for c in text.chars() {
            self.key(KeyCode::Char(c));
        }
    }

    /// Plays until the next question or answer, without a key. Checks each text on the way.
    fn watch(&mut self, told: &mut Vec<usize>) {
        const STEP: Dur = Dur::secs(1);
        for _ in 0..5_000 {
            if self.c.stage != Stage::Watch {
                (self.c.lang, self.c.model.lang) = (Lang::En, Lang::En);
                return settle(&mut self.c);
            }
            let i = self.c.lesson.saying(self.c.now()).expect("there is a text from the beginning");
            if told.last() != Some(&i) {
                told.push(i);
                let keys = if self.c.model.playing { &PLAYING[..] } else { &WAITS };
                self.reads(&|c| vec![title(c), c.lesson.says[i].text.get(c.lang).into()], keys);
            }
            self.visible[i] += STEP;
            (self.c.lang, self.c.model.lang) = (self.lang, self.lang);
            self.c.update(Msg::Tick(STEP));
            while self.c.model.is_waiting() {
                self.c.update(Msg::Work(100_000));
            }
            self.c.update(Msg::Present);
        }
        panic!("{}: the run does not stop at {}", self.name, self.c.now());
    }

    /// Checks that each text stayed until it could be read, and not much longer.
    fn had_time_to_read(&mut self) {
        const PATIENCE: Dur = Dur::secs(60);
        for (say, &visible) in self.c.lesson.says.iter().zip(&self.visible) {
            let text = say.text.get(self.lang);
            let needed = needed(text, self.lang);
            if !(needed..=needed + PATIENCE).contains(&visible) {
                self.mistakes.push(format!(
                    "{}: visible for {visible}, read in {needed}: {text}",
                    self.name
                ));
            }
        }
    }

    fn predict(&mut self, truth: Truth) {
        let Stage::Ask(i) = self.c.stage else { panic!("{}: {:?}", self.name, self.c.stage) };
        let question = move |c: &LessonPlayer| {
            let p = &c.lesson.predictions[i];
            let mut all = vec![p.question.get(c.lang).to_string()];
            if let Answer::Choice(choices) = &p.answer {
                all.extend(
                    choices
                        .iter()
                        .enumerate()
                        .map(|(n, x)| format!("{} {}", n + 1, x.text.get(c.lang))),
                );
            }
            all
        };
        match truth {
            Truth::Choice(n) => {
                // The last digit is that of the last choice.
                self.reads(&question, &[("answer  esc skip", "选择  esc 跳过")]);
                self.keys(&(n + 1).to_string());
            }
            Truth::Number(n) => {
                self.reads(&question, &[TYPE]);
                // Small numbers are on every screen. A number in a range of slots is not an answer.
                let screen = screen(&self.c).join("\n");
                let is_part = |c: char| c.is_ascii_digit() || c == '-';
                if n > 99 && screen.split(|c| !is_part(c)).any(|word| word == n.to_string()) {
                    self.mistakes.push(format!("{}: the screen answers {n}:\n{screen}", self.name));
                }
                self.keys(&n.to_string());
                self.reads(&|_| vec![format!("> {n}")], &[TYPE]);
                self.key(KeyCode::Enter);
            }
        }
    }

    /// Types the solution: times and console commands.
    fn solve(&mut self) {
        let steps = self.c.lesson.exercise.solution.clone();
        for step in steps {
            if self.c.now() < step.at {
                self.keys(&format!("g{}", step.at));
                self.key(KeyCode::Enter);
            }
            self.keys(&format!(":{}", line(&step.action)));
            self.key(KeyCode::Enter);
            self.key(KeyCode::Esc);
            assert_eq!(self.c.model.note, None, "{}", self.name);
        }
    }
}

/// Returns the reading time of a text, at 200 words or 400 Chinese characters a minute.
fn needed(text: &str, lang: Lang) -> Dur {
    Dur::ms(match lang {
        Lang::En => text.split_whitespace().count() as u64 * 300,
        Lang::Zh => text.chars().filter(|c| *c > '\u{2e80}').count() as u64 * 150,
    })
}

fn title(c: &LessonPlayer) -> String {
    format!("{}/{} {}", c.lesson.order, c.of, c.lesson.title.get(c.lang))
}

fn task(c: &LessonPlayer) -> String {
    c.lesson.exercise.task.get(c.lang).into()
}

/// Returns the console command for an action.
fn line(action: &Action) -> String {
    match action {
        Action::Command { node, words } => format!("{node}> {}", scenario::command_line(words)),
        Action::RedisCli { words, .. } => format!("redis-cli {}", scenario::command_line(words)),
        Action::Kill { node } => format!("kill {node}"),
        Action::Start { node, wipe: false } => format!("start {node}"),
        Action::Resume { node } => format!("resume {node}"),
        Action::Cut { from, to, .. } => format!("cut {} from {}", from.join(" "), to.join(" ")),
        Action::Heal { from, .. } => format!("heal {}", from.join(" ")),
        other => panic!("nobody has typed this yet: {other:?}"),
    }
}

/// Goes through a lesson.
fn walk(taught: &Taught) -> Learner<'_> {
    let (s, name) = (&taught.scenario, taught.name.as_str());
    let c = LessonPlayer::new(s, s.seed, 23, Lang::En, Theme::new(Depth::True), SIZES[0])
        .expect("a lesson");
    let (lang, visible) =
        (Lang::ALL[(c.lesson.order as usize + 1) % 2], vec![Dur::ZERO; c.lesson.says.len()]);
    let mut l =
        Learner { name, c, lang, visible, pictures: Default::default(), mistakes: Vec::new() };
    settle(&mut l.c);
    l.reads(
        &|c| vec![c.lesson.title.get(c.lang).into(), c.lesson.goal.get(c.lang).into()],
        &[BEGIN],
    );
    l.key(KeyCode::Enter);

    let mut told = Vec::new();
    for _ in 0..2 * taught.truths.len() {
        l.watch(&mut told);
        match l.c.stage {
            Stage::Ask(i) => {
                if i == 0 {
                    l.picture();
                }
                l.predict(taught.truths[i].expect("an answer"));
            }
            Stage::Known(i) => {
                assert!(l.c.replies[i].right, "{name}: {:?}", l.c.replies[i]);
                let known = move |c: &LessonPlayer| {
                    let right = if c.lang == Lang::En { "Correct." } else { "答对了。" };
                    vec![right.into(), c.lesson.predictions[i].because.get(c.lang).into()]
                };
                l.reads(&known, &[ON]);
                l.key(KeyCode::Enter);
            }
            other => panic!("{name}: {other:?}"),
        }
    }
    l.watch(&mut told);
    assert_eq!((l.c.stage, l.c.score()), (Stage::Free, taught.truths.len()), "{name}");
    assert_eq!(told.iter().max(), Some(&(l.c.lesson.says.len() - 1)), "{name} was told to its end");
    l.had_time_to_read();
    l.reads(&|c| vec![title(c)], &FREE);

    l.keys("L");
    l.reads(&|c| vec![title(c), task(c)], &[CONSOLE, GO, CHECK, HINT]);
    l.keys("V");
    assert_eq!((l.c.stage, l.c.passed), (Stage::Advice, false), "{name} is to be solved");
    l.reads(&|c| vec![task(c), "✗".into()], &[ON, NEXT_HINT]);
    for i in 0..l.c.lesson.exercise.hints.len() {
        l.keys("H");
        l.reads(&|c| vec![c.lesson.exercise.hints[i].get(c.lang).into()], &[ON]);
    }
    if l.c.lesson.order == PICTURED {
        l.picture();
    }
    l.judged_in_chinese();
    l.key(KeyCode::Enter);
    l.reads(&|c| vec![title(c), task(c)], &[CONSOLE, GO, CHECK, HINT]);
    l.solve();
    l.keys("V");
    assert_eq!((l.c.stage, l.c.passed), (Stage::Proof, true), "{name}: {:?}", l.c.verdicts);
    assert!(!l.c.changes.is_empty(), "{name}: nothing changed");
    l.reads(&|c| vec![title(c), "->".into()], &[TO_SUMMARY]);
    l.picture();
    l.key(KeyCode::Enter);
    assert_eq!(l.c.stage, Stage::Summary, "{name}");
    let summary = |c: &LessonPlayer| {
        let n = c.replies.len();
        let score = if c.lang == Lang::En {
            format!("{n} of {n}")
        } else {
            format!("{n} 题中的 {n} 题")
        };
        // Comments on commands are translated, so only the command itself is checked.
        let commands =
            c.lesson.commands.iter().filter_map(|c| Some(c.split('#').next()?.to_string()));
        commands.chain([score, c.lesson.summary.get(c.lang).to_string()]).collect()
    };
    l.reads(&summary, &[FINISH]);
    l.key(KeyCode::Enter);
    assert!(l.c.has_quit(), "{name} is over");
    l
}

#[test]
fn every_lesson_can_be_played_at_three_sizes() {
    assert_eq!(taught().len(), 23);
    let walks: Vec<Learner> = taught().par_iter().map(walk).collect();
    for Learner { name, pictures, .. } in &walks {
        for ((width, height), pictures) in SIZES.iter().zip(pictures).filter(|(_, p)| !p.is_empty())
        {
            insta::assert_snapshot!(format!("walk_{name}_{width}x{height}"), pictures.join("\n"));
        }
    }
    let all: Vec<String> = walks.into_iter().flat_map(|l| l.mistakes).collect();
    assert!(all.is_empty(), "{} texts: {}", all.len(), all.join("\n"));
}
