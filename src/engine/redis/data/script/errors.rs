//! Script errors: how library functions raise them, and how scripts and clients see them.

use mlua::{Error, Lua, Result, Table, Value};

use super::environment::PRELUDE;
use crate::resp;

/// Wraps a Lua value that a library function raises as an error, since mlua can only raise its own
/// error type.
#[derive(Clone, Debug, thiserror::Error)]
#[error("an error raised by a script")]
struct Raised(Value);

/// The error for a script that exceeds its time limit, which the simulator aborts as if by SCRIPT
/// KILL.
pub const KILLED: &str = "ERR Script killed by user with SCRIPT KILL...";

pub fn raise(value: Value) -> Error {
    Error::external(Raised(value))
}

/// Makes an error whose value is an [`error_table`].
pub fn redis_error(lua: &Lua, text: &str, counted: bool) -> Error {
    error_table(lua, text, counted).map_or_else(|e| e, |table| raise(Value::Table(table)))
}

/// Creates an error whose message is prefixed with the caller's script name and line number.
///
/// redis: lauxlib.c luaL_error, luaL_where @7.0.15
pub fn lua_error(lua: &Lua, text: impl AsRef<str>) -> Error {
    let position = lua.inspect_stack(1, |caller| {
        let line = caller.current_line().filter(|&line| line > 0)?;
        Some(format!("{}:{line}: ", caller.source().short_src.unwrap_or_default()))
    });
    let text = position.flatten().unwrap_or_default() + text.as_ref();
    lua.create_string(text).map_or_else(|e| e, |text| raise(Value::String(text)))
}

/// Creates the error table that `redis.pcall` returns. `counted` is true if the error has already
/// been counted in INFO.
///
/// redis: luaPushErrorBuff @7.0.15
pub fn error_table(lua: &Lua, text: &str, counted: bool) -> Result<Table> {
    let text = text.trim_matches(['\r', '\n']);
    let table = lua.create_table()?;
    table.raw_set(
        "err",
        if text.contains(' ') { text.to_string() } else { format!("ERR {text}") },
    )?;
    if counted {
        table.raw_set(COUNTED, true)?;
    }
    Ok(table)
}

const COUNTED: &str = "ignore_error_stats_update";

/// Returns whether this error has already been counted in INFO's error statistics.
pub fn is_counted(error: &Table) -> bool {
    error.raw_get(COUNTED).unwrap_or(false)
}

/// Converts a caught error to the value that the script sees.
pub fn to_value(lua: &Lua, error: Value) -> Result<Value> {
    match error {
        Value::Error(error) => match error.downcast_ref::<Raised>() {
            Some(Raised(value)) => Ok(value.clone()),
            None => lua.create_string(message(&error)).map(Value::String),
        },
        other => Ok(other),
    }
}

/// Returns Lua's own message, without the context that mlua adds.
pub fn message(error: &Error) -> String {
    match error {
        Error::CallbackError { cause, .. }
        | Error::BadArgument { cause, .. }
        | Error::WithContext { cause, .. } => message(cause),
        Error::RuntimeError(text) | Error::SyntaxError { message: text, .. } => text.clone(),
        Error::MemoryError(_) => "not enough memory".to_string(),
        Error::StackError => "stack overflow".to_string(),
        other => other.to_string(),
    }
}

/// Handles an error that the script did not catch. Returns an error table that also contains the
/// source and line.
///
/// redis: eval.c scriptingInit @7.0.15
pub fn handle_uncaught(lua: &Lua, error: Value) -> Result<Table> {
    let error = match to_value(lua, error)? {
        Value::Table(table) => table,
        other => {
            let table = lua.create_table()?;
            let text = super::environment::to_string(lua, &other)?;
            table.raw_set("err", lua.create_string([b"ERR ", &*text.as_bytes()].concat())?)?;
            table
        }
    };
    if let Some(frame) = raising_frame(lua) {
        error.raw_set("source", frame.source)?;
        error.raw_set("line", frame.line)?;
    }
    Ok(error)
}

/// A frame of the Lua stack.
struct Frame {
    source: String,
    /// The `what` of Lua's debug interface, such as `Lua`, `C` or `tail`.
    kind: &'static str,
    line: i64,
}

impl Frame {
    fn at(lua: &Lua, level: usize) -> Option<Frame> {
        lua.inspect_stack(level, |frame| {
            let line = frame.current_line().map_or(-1, |line| line as i64);
            let info = frame.source();
            Frame { source: info.source.unwrap_or_default().into_owned(), kind: info.what, line }
        })
    }
}

/// Returns the frame in which an error was raised. For a C function, returns its caller's.
fn raising_frame(lua: &Lua) -> Option<Frame> {
    let mut level = if Frame::at(lua, 1)?.kind == "C" { 2 } else { 1 };
    loop {
        let frame = Frame::at(lua, level)?;
        // Skip the prelude's stack frames, because Redis implements those functions in C.
        let is_hidden = frame.source == PRELUDE || (level > 2 && frame.kind == "tail");
        if !is_hidden {
            return Some(frame);
        }
        level += 1;
    }
}

/// Returns the reply for a failed script, and whether its error has already been counted in INFO.
///
/// redis: luaCallFunction, luaExtractErrorInformation @7.0.15
/// deviates: tolerates an error table without a message, which crashes Redis.
pub fn failure_reply(lua: &Lua, sha1: &str, error: &Value) -> (resp::Value, bool) {
    let Value::Table(table) = error else {
        let what = match error {
            Value::String(text) => text.to_string_lossy(),
            _ => "execution failure".to_string(),
        };
        let what: String = what.chars().take(100).collect();
        return (resp::Value::Error(format!("ERR Error running script {sha1}, {what}")), false);
    };
    let field = |name: &str| {
        let value = table.raw_get::<Value>(name).ok()?;
        lua.coerce_string(value).ok()?.map(|text| text.to_string_lossy())
    };
    let mut text = field("err").unwrap_or_else(|| "ERR an error without a message".to_string());
    if let (Some(source), Some(line)) = (field("source"), field("line")) {
        text += &format!(" script: {sha1}, on {source}:{line}.");
    }
    (resp::Value::Error(text), is_counted(table))
}
