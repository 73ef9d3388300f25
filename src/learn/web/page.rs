//! Creates a web page that shows a run: a single HTML file that works offline, a website that
//! includes the engine (the simulator compiled to WebAssembly), or the page that the program
//! serves.
//!
//! The single file contains pre-recorded engine replies. If this program was built with the engine,
//! the file can embed the engine too, so that the reader can change the run.

use std::io::Write as _;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::{Compression, write::ZlibEncoder};
use serde_json::{Value, json};

use super::{Session, recording};
use engine::base::{Error, Lang};

/// Maximum page size in bytes. Browsers fail to open anything larger.
pub const MAX_PAGE: usize = 256 << 20;

const PAGE: &str = include_str!("page/index.html");
const STYLE: &str = include_str!("page/style.css");
const STYLE_LINK: &str = r#"<link rel="stylesheet" href="style.css">"#;

const EVENTS_PER_RECORDING_STEP: u64 = 1_000_000;
const EVENTS_PER_FORMING_STEP: u64 = 1000;
const COMPRESSION_LEVEL: u32 = 6;

/// The page's scripts, as (HTML line that loads the script, its contents).
const SCRIPTS: &[(&str, &str)] = include!(concat!(env!("OUT_DIR"), "/scripts.rs"));

/// The simulator compiled for browsers, as built by `engine.sh`. `None` in debug builds, or if
/// the script was missing at build time.
#[cfg(has_engine)]
pub const ENGINE: Option<&str> = Some(include_str!("page/engine.js"));
#[cfg(not(has_engine))]
pub const ENGINE: Option<&str> = None;

/// The names of the files that [`site`] returns.
pub const SITE_FILES: [&str; 2] = ["engine.js", "index.html"];

/// Returns a web page that replays a whole run, or `None` if its uncompressed data would exceed
/// `most` bytes. If `can_run` is set, the page also includes the `ENGINE`, so that readers can
/// change the run.
///
/// # Errors
/// Fails if the deployment does not form.
pub fn page(mut session: Session, can_run: bool, most: usize) -> Result<Option<String>, Error> {
    work_until(&mut session, "done", EVENTS_PER_RECORDING_STEP)?;
    let moments = recording::moments(&mut session).into_iter();
    let header = json!({
        "moments": Vec::from_iter(moments.map(|at| session.branch().relative(at))),
        "set": session.scenario.source.settings,
        "info": session.ask(&json!({"do": "info"}))?,
        "text": if can_run { source_text(&session) } else { None },
    });
    let Some(recording) = with_frames(&header, &mut session, most) else { return Ok(None) };
    let data = pack(&recording);
    let mut scripts = format!("<script type=\"text/plain\" id=\"recording\">{data}</script>\n");
    if can_run && let Some(engine) = ENGINE {
        scripts.push_str(&format!("<script>{engine}</script>\n"));
    }
    Ok(Some(with_scripts(&scripts)))
}

/// Simulates in steps of `events`, until the reply has this flag set.
fn work_until(session: &mut Session, flag: &str, events: u64) -> Result<(), Error> {
    loop {
        if session.ask(&json!({"do": "work", "events": events}))?[flag] == true {
            return Ok(());
        }
    }
}

/// Returns the JSON text of an object with the frames of the run as one more field, or `None` if it
/// would exceed `most` bytes. The frames are text already, so they are spliced in.
fn with_frames(object: &Value, session: &mut Session, most: usize) -> Option<String> {
    let object = object.to_string();
    let mut text = format!("{},\"frames\":", object.strip_suffix('}')?);
    text.push_str(&recording::frames(session, most.checked_sub(text.len())?)?);
    text.push('}');
    Some(text)
}

/// Compresses and encodes a text for `unpack` in `load.js`.
fn pack(text: &str) -> String {
    let mut encoder = ZlibEncoder::new(Vec::new(), Compression::new(COMPRESSION_LEVEL));
    let packed = encoder.write_all(text.as_bytes()).and_then(|()| encoder.finish());
    BASE64_STANDARD.encode(packed.expect("writing to memory cannot fail"))
}

/// Returns the files for a web site that opens with this run and can run every built-in scenario.
/// Returns `None` if this program was built without the [`ENGINE`].
///
/// # Errors
/// Fails if the deployment does not form.
pub fn site(session: &mut Session) -> Result<Option<[(&'static str, String); 2]>, Error> {
    let Some(engine) = ENGINE else { return Ok(None) };
    let [engine_name, page_name] = SITE_FILES;
    Ok(Some([(engine_name, engine.into()), (page_name, opening_with(session, "")?)]))
}

/// Returns the page that opens with this run, and sends its requests to the address that it came
/// from.
///
/// # Errors
/// Fails if the deployment does not form.
pub fn served(session: &mut Session) -> Result<String, Error> {
    opening_with(session, "window.SLOTSCOPE_IS_SERVED = true;\n")
}

/// Returns the page with the first frame of a run, and with `script` before its own scripts.
fn opening_with(session: &mut Session, script: &str) -> Result<String, Error> {
    // Escape each `<`, so that no text in the scenario can close the script element.
    let first = first_frame_script(session)?.replace('<', "\\u003c");
    Ok(with_scripts(&format!("<script>{script}{first}</script>\n")))
}

/// Returns a script containing the run's first frame in every language. The page shows it until
/// the engine has started.
fn first_frame_script(session: &mut Session) -> Result<String, Error> {
    work_until(session, "formed", EVENTS_PER_FORMING_STEP)?;
    let mut all = Vec::new();
    for lang in Lang::ALL {
        let _language = lang.enter();
        let mut info = session.ask(&json!({"do": "info"}))?;
        info["model"] = Value::Null;
        let frame = session.ask(&json!({"do": "see", "t": 0}))?;
        let set = &session.scenario.source.settings;
        all.push(
            json!({"info": info, "frames": [frame], "text": source_text(session), "set": set}),
        );
    }
    Ok(format!("window.SLOTSCOPE_FIRST ??= {};\n", Value::from(all)))
}

/// Returns the scenario's source text, or `None` if the scenario is built into the engine.
fn source_text(session: &Session) -> Option<String> {
    (!library::has(&session.scenario.source.shown)).then(|| session.scenario.source.text.clone())
}

/// Returns the page with its stylesheet and scripts inlined, and `more` inserted before the first
/// script.
fn with_scripts(more: &str) -> String {
    let mut page = PAGE.replace(STYLE_LINK, &format!("<style>\n{STYLE}</style>"));
    for (place, script) in SCRIPTS {
        page = page.replace(place, &format!("<script>\n{script}</script>"));
    }
    page.replacen("<script>", &format!("{more}<script>"), 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `SLOTSCOPE_BLESS=1 cargo test --lib first_picture` updates `page/first.js`.
    #[test]
    fn the_first_picture_is_up_to_date() {
        let source =
            super::super::source(&json!({"name": "cluster/sandbox"})).expect("a built-in scenario");
        let mut session = Session::open(source, None).expect("it opens");
        let text = first_frame_script(&mut session).expect("it forms");
        if std::env::var_os("SLOTSCOPE_BLESS").is_some_and(|v| v == "1") {
            std::fs::write("web/page/first.js", &text).expect("written");
        }
        let have = std::fs::read_to_string("web/page/first.js").unwrap_or_default();
        assert_eq!(text, have, "update it with SLOTSCOPE_BLESS=1");
    }
}
