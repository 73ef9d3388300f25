//! What one tab of a browser talks to, in WebAssembly or in the program: the list of scenarios, and
//! the run that is open.

use serde_json::{Value, json};

use super::scenarios::{search_library, settings};
use super::{Reply, Session, library, misuse, source};
use crate::player::comparison::{PairedPlayer, Subject, SweptRun};
use crate::player::path::LessonPath;
use engine::base::Error;
use engine::base::error;
use engine::base::{Dur, Lang};
use scenario::{Directives, Secrets, Setting, Source};

/// A request runs to its time without a break, so that time must be near the known part of the run.
const MAX_BEYOND_END: Dur = Dur::secs(600);

#[derive(Default)]
pub(crate) struct Tab {
    /// The scenario that the user has named on the command line.
    named: Option<Source>,
    /// The runs of its `--sweep`.
    sweep: Option<[SweptRun; 2]>,
    session: Option<Session>,
}

impl Tab {
    pub fn of(named: Source, sweep: Option<[SweptRun; 2]>) -> Tab {
        Tab { named: Some(named), sweep, session: None }
    }

    /// Handles a request of the page. An error is a reply too.
    pub fn ask(&mut self, request: &Value) -> Value {
        let lang = request["lang"].as_str().and_then(Lang::of).unwrap_or_default();
        let _language = lang.enter();
        self.reply(request).unwrap_or_else(|error| json!({"error": error.to_string()}))
    }

    /// Returns the learner's way through the lesson that has been started.
    pub fn lesson(&mut self) -> Option<&mut LessonPath> {
        self.session.as_mut()?.path.as_mut()
    }

    fn reply(&mut self, request: &Value) -> Reply {
        match request["do"].as_str() {
            Some("open") => {
                let session = self.open(request)?;
                let link = link_parts(request, &session.scenario.source.secrets);
                let mut info = self.session.insert(session).info();
                info["link"] = link;
                Ok(info)
            }
            Some("library") => Ok(library()),
            Some("search") => Ok(search_library(request["query"].as_str().unwrap_or_default())),
            _ => {
                let session = self.session.as_mut().ok_or_else(|| misuse("no run is open"))?;
                let end = session.end;
                if request["t"].as_u64().is_some_and(|t| Dur(t) > end + MAX_BEYOND_END) {
                    return Err(error!("The run ends at {end}.", "这次运行在 {end} 结束。"));
                }
                session.ask(request)
            }
        }
    }

    /// Opens the run that a request names. A sweep opens two, and compares them.
    fn open(&self, request: &Value) -> Result<Session, Error> {
        let seed = request["seed"].as_u64();
        let source = self.source(request)?;
        let Ok(settings) = <[Setting; 2]>::try_from(settings(&request["sweep"])?) else {
            return Session::open(source, seed);
        };
        let swept = |place: usize| match &self.sweep {
            Some(runs)
                if runs[0].source.text == source.text && runs[place].setting == settings[place] =>
            {
                Ok(runs[place].source.clone())
            }
            _ => source.varied(&settings[place..=place], Directives::Known),
        };
        let mut first = Session::open(swept(0)?, seed)?;
        let second = Session::open(swept(1)?, Some(first.seed))?;
        let secrets = &source.secrets;
        first.pair_with(second, Subject::Sweep(settings.map(|it| secrets.in_setting(&it))));
        first.compare(None)?;
        Ok(first)
    }

    /// The page knows only the text of the named scenario, and not where its files are.
    fn source(&self, request: &Value) -> Result<Source, Error> {
        let source = source(request)?;
        match (&self.named, request["text"].as_str()) {
            (Some(named), Some(text)) if named.differs_only_in_nodes(text) => {
                let mut own = named.with_text(named.secrets.in_scenario(&source.text));
                own.settings.extend(source.settings);
                Ok(own)
            }
            _ => Ok(source),
        }
    }
}

/// Returns the text and the settings of a request with stand-ins, for the page's link.
fn link_parts(request: &Value, secrets: &Secrets) -> Value {
    let text = request["text"].as_str().map(|text| secrets.in_scenario(text));
    let hidden = |list: &Value| {
        let settings = settings(list).unwrap_or_default();
        Vec::from_iter(settings.iter().map(|setting| secrets.in_setting(setting).to_string()))
    };
    json!({"text": text, "set": hidden(&request["set"]), "sweep": hidden(&request["sweep"])})
}
