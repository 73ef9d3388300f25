//! The runs of the open tabs, and the progress that they share with the terminal.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use serde_json::{Value, json};

use super::http::{Response, malformed};
use crate::tui::lesson::progress::{Keeper, Progress};
use crate::web::Tab;
use engine::base::halt::{self, MAX_DATA_BYTES};
use engine::base::tr;
use support::size;

/// Each tab has one run.
pub const MAX_RUNS: usize = 32;

pub(super) struct Runs {
    keeper: Keeper,
    /// The seed of the command line. An exam gets it, unless its link names one.
    seed: Option<u64>,
    /// The page chooses the ids.
    by_id: Mutex<BTreeMap<String, Arc<Mutex<Tab>>>>,
}

impl Runs {
    pub fn new(progress: Option<PathBuf>, seed: Option<u64>) -> Runs {
        Runs { keeper: Keeper(progress), seed, by_id: Mutex::default() }
    }

    pub fn add(&self, id: &str, tab: Tab) -> Result<(), Response> {
        let mut by_id = lock(&self.by_id);
        if by_id.len() >= MAX_RUNS {
            return Err(too_many());
        }
        if by_id.contains_key(id) {
            let why = tr!("This run exists already.", "这次运行已经存在。");
            return Err(Response::text("409 Conflict", why));
        }
        by_id.insert(id.into(), Arc::new(Mutex::new(tab)));
        Ok(())
    }

    pub fn remove(&self, id: &str) {
        lock(&self.by_id).remove(id);
    }

    /// Answers a request of the page, which is JSON.
    pub fn ask(&self, id: &str, request: &[u8]) -> Result<Response, Response> {
        let tab = self.find(id)?;
        let request: Value = serde_json::from_slice(request).map_err(|_| malformed())?;
        let reply = || halt::catch(|| self.reply(&mut lock(&tab), request));
        let why = match catch_unwind(AssertUnwindSafe(reply)) {
            Ok(Ok(reply)) => return Ok(Response::ok("application/json", reply.to_string())),
            Ok(Err(_)) => tr!(
                "The run was stopped, because its masters hold more than {} of data.",
                "主节点的数据超过了 {}，运行已中止。",
                size(MAX_DATA_BYTES)
            ),
            Err(_) => tr!(
                "The run stopped because of a bug in Slotscope, which the terminal shows. Reload \
                 the page to continue.",
                "运行因 Slotscope 的缺陷而停止，详情见终端。请重新加载页面。"
            ),
        };
        Err(Response::text("500 Internal Server Error", why))
    }

    /// A page cannot learn why its WebSocket was refused, so its first request gets the reason.
    fn find(&self, id: &str) -> Result<Arc<Mutex<Tab>>, Response> {
        let by_id = lock(&self.by_id);
        match by_id.get(id) {
            Some(tab) => Ok(Arc::clone(tab)),
            None if by_id.len() >= MAX_RUNS => Err(too_many()),
            None => {
                let why = tr!(
                    "This tab has lost its run. Reload the page to continue.",
                    "这个标签页的运行已经丢失，请重新加载页面。"
                );
                Err(Response::text("404 Not Found", why))
            }
        }
    }

    /// The attempts are in the terminal's files, where a static page has them in the browser.
    fn reply(&self, tab: &mut Tab, mut request: Value) -> Value {
        match request["do"].as_str() {
            Some("finished") => return json!(self.finished_lessons()),
            Some("teach") => {
                request["attempts"] = self.keeper.attempts().text().into();
                request["chosenSeed"] = self.seed.into();
            }
            Some("keep") => return self.keep_attempt(tab, &request),
            _ => {}
        }
        tab.ask(&request)
    }

    fn keep_attempt(&self, tab: &mut Tab, request: &Value) -> Value {
        let mut reply = tab.ask(request);
        if let Some(path) = tab.lesson()
            && let Err(why) = self.keeper.keep(path)
        {
            reply["unsaved"] = why.to_string().into();
        }
        reply
    }

    fn finished_lessons(&self) -> Vec<String> {
        let Progress(marks) = self.keeper.progress();
        let passed = marks.iter().filter(|(_, mark)| mark.passed);
        passed.map(|(lesson, _)| format!("lessons/{lesson}")).collect()
    }
}

fn too_many() -> Response {
    let why = tr!(
        "{MAX_RUNS} runs are open, which is the limit. Close another tab, and reload this one.",
        "已经打开了 {MAX_RUNS} 次运行，达到上限。请关闭别的标签页，再重新加载这一页。"
    );
    Response::text("429 Too Many Requests", why)
}

/// A panic ends only the request that has caused it.
pub(super) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
