//! `slotscope learn`: chooses a lesson, and opens it as `play` does.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;

use super::{PlayerOptions, is_terminal, library, play, run_session, theme};
use crate::cli::{course, exit::finish};
use engine::base::{Error, tr};
use learn::HOME_SCENARIO;
use learn::progress::lesson_to_continue;

/// The options that work here too, but that only the help of `play` lists.
const UNLISTED: [&str; 7] = ["set", "version", "sweep", "picture", "at", "size", "keys"];

#[derive(Args, Debug)]
#[command(about = tr!(
    "Take the lessons on Redis Cluster and Sentinel, or go on with them",
    "学习关于 Redis Cluster 和哨兵的课程，或接着上次继续"
))]
#[command(mut_args = |arg| {
    let is_unlisted = UNLISTED.contains(&arg.get_id().as_str());
    arg.hide(is_unlisted)
})]
pub struct LearnArgs {
    #[arg(value_name = "LESSON", help = tr!(
        "A number, a section of the chapter such as 5.3.3, a topic in English or Chinese, or a \
         file. Several matches are listed [default: where you left off]",
        "课程编号、教材的小节号（如 5.3.3）、中文或英文的主题，或文件。有多课匹配时会列出来 \
         [默认：上次学到的地方]"
    ))]
    lesson: Vec<PathBuf>,
    #[command(flatten)]
    player: PlayerOptions,
}

pub fn run(args: &LearnArgs) -> ExitCode {
    finish(learn(args).map(|()| ExitCode::SUCCESS))
}

fn learn(LearnArgs { lesson, player }: &LearnArgs) -> Result<(), Error> {
    let mut lesson = lesson.clone();
    if lesson.is_empty() {
        lesson.extend(lesson_to_continue().map(|number| number.to_string().into()));
    }
    let files = course::find(&lesson)?;
    let query = course::query(&lesson);
    if let [file] = &files[..] {
        play(player, file, None)
    } else if course::are_names(&lesson) {
        course::list(&files)
    } else if player.browser {
        play(player, Path::new(HOME_SCENARIO), Some(&query))
    } else if is_terminal() {
        let mut library = library(theme(player.palette)?);
        library.chosen_seed = player.seed;
        run_session(library.list(&query), library)
    } else {
        course::list(&files)
    }
}
