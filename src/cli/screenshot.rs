//! Sets up the player for a picture of its screen.

use super::sweep::SweptPair;
use engine::base::{Error, SimTime, error};
use learn::{Model, SMALLEST, Theme, settle};
use scenario::Scenario;

/// A picture or a recording hardly ever seeks back, so it needs few checkpoints.
const CHECKPOINT_BYTES: u64 = 8 << 20;

const MAX_WIDTH: u16 = 400;
const MAX_HEIGHT: u16 = 200;

pub(super) fn new_model(scenario: &Scenario, seed: u64, theme: Theme, size: (u16, u16)) -> Model {
    let mut model = Model::of(scenario, seed, theme, size);
    model.limit_checkpoints(CHECKPOINT_BYTES);
    model
}

/// Returns the player of a scenario or, with a sweep, of its two runs, once it has no more to do.
pub(super) fn settled_player(
    scenario: &Scenario,
    sweep: Option<&SweptPair>,
    new_player: impl Fn(&Scenario) -> Model,
) -> Result<Model, Error> {
    let mut model = new_player(scenario);
    if let Some(SweptPair { scenarios: [_, second], settings }) = sweep {
        model = model.beside(new_player(second), settings.clone());
    }
    settle(&mut model);
    if sweep.is_some() && !model.is_comparing() {
        return Err(Error::new(model.note.unwrap_or_default()));
    }
    Ok(model)
}

/// Presses the keys of `--keys`. Text must end with a newline, because it is a command.
pub(super) fn press_keys(model: &mut Model, keys: &str) -> Result<(), Error> {
    for c in keys.chars() {
        learn::press(model, c);
        settle(model);
    }
    match model.prompt_line() {
        Some(text) if !text.is_empty() && !text.starts_with('/') => Err(error!(
            "--keys: `{text}` is no shortcut, because letters and digits go to the prompt",
            "--keys：`{text}` 不是快捷键，字母和数字都会输入到提示符"
        )
        .with_help(engine::base::text!(
            "use `export` with --do, --node, --as or --view; `--keys '?'` shows all shortcuts",
            "请用 `export` 的 --do、--node、--as 或 --view；`--keys '?'` 会显示全部快捷键"
        ))),
        _ => Ok(()),
    }
}

/// Parses a time such as `12` or `250ms`, counted from the formation of the deployment.
pub(super) fn parse_moment(model: &Model, at: &str) -> Result<SimTime, Error> {
    let us = learn::parse_time(at)?;
    let zero = model.timeline().formed_at().unwrap_or_default();
    Ok(SimTime(zero.0.saturating_add_signed(us)))
}

pub(super) fn parse_size(text: &str) -> Result<(u16, u16), Error> {
    let (min_width, min_height) = SMALLEST;
    if let Some((width, height)) = text.split_once('x')
        && let (Ok(width), Ok(height)) = (width.parse(), height.parse())
        && (min_width..=MAX_WIDTH).contains(&width)
        && (min_height..=MAX_HEIGHT).contains(&height)
    {
        return Ok((width, height));
    }
    Err(error!(
        "--size `{text}`: must be columns and rows such as 120x36, \
         from {min_width}x{min_height} to {MAX_WIDTH}x{MAX_HEIGHT}",
        "--size `{text}`：必须是列数和行数，例如 120x36，\
         范围从 {min_width}x{min_height} 到 {MAX_WIDTH}x{MAX_HEIGHT}"
    ))
}
