//! Runs a Lua script: performs the preliminary checks, executes it and converts the result to a
//! reply.

use std::cell::Cell;
use std::sync::Mutex;

use mlua::{Function, Lua, LuaOptions, MultiValue, StdLib, Table, Value, chunk::ChunkMode};

use super::environment::{Interpreter, interpreter};
use super::errors::{failure_reply, handle_uncaught, message, raise, to_value};
use super::replies::{has_counted_error, to_reply};
use super::state::{self, State};
use super::{Rand48, Request, ScriptFlags, call::RunCtx, shebang};
use crate::base::{Bytes, Dur};
use crate::redis::Cx;
use crate::redis::server::{Server, command::Caller};
use crate::resp;
use crate::slot::key_slot;

/// The first byte of Lua bytecode, which Redis rejects.
const BYTECODE: u8 = 0x1b;
/// A script with one of these words could observe the garbage of earlier scripts, so it gets an
/// interpreter of its own.
const GARBAGE_WORDS: [&str; 3] = ["collectgarbage", "gcinfo", "__mode"];
/// An interpreter that uses more bytes is not kept.
const MAX_KEPT_MEMORY: usize = 1 << 20;

thread_local! {
    /// A new interpreter costs as much as thirty short scripts.
    static KEPT: Cell<Option<Interpreter>> = const { Cell::new(None) };
}

/// Compiles a script with its shebang stripped. The line break is kept so that errors report the
/// right line numbers.
fn compile(lua: &Lua, source: &[u8]) -> mlua::Result<Function> {
    let code = &source[shebang::parse(source).map_or(0, |(_, len)| len)..];
    if code.first() == Some(&BYTECODE) {
        return Err(mlua::Error::runtime("user_script:1: unexpected symbol near 'char(27)'"));
    }
    lua.load(code).set_name("@user_script").set_mode(ChunkMode::Text).into_function()
}

/// Checks whether a script compiles. If not, returns Lua's error message.
pub fn check(source: &[u8]) -> Result<(), String> {
    let lua = Lua::new_with(StdLib::NONE, LuaOptions::default());
    lua.and_then(|lua| compile(&lua, source)).map(drop).map_err(|error| message(&error))
}

struct ScriptResult {
    reply: resp::Value,
    /// Whether the reply is an error that has already been counted in INFO.
    counted: bool,
    random: Rand48,
    time: Dur,
}

impl Server {
    /// Returns an error message if the script is not allowed to run. The dispatcher has already
    /// performed the checks common to all commands.
    ///
    /// redis: scriptPrepareForRun @7.0.15
    fn script_refusal(&self, flags: ScriptFlags, read_only: bool) -> Option<&'static str> {
        if flags.contains(ScriptFlags::NO_SHEBANG) {
            let why =
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.";
            return self.refuses_stale_reads().then_some(why);
        }
        if flags.contains(ScriptFlags::NO_CLUSTER) && self.cluster_enabled {
            return Some("ERR Can not run script on cluster, 'no-cluster' flag is set.");
        }
        if read_only && !flags.contains(ScriptFlags::NO_WRITES) {
            return Some("ERR Can not execute a script with write flag using *_ro command.");
        }
        None
    }

    /// Runs a script to completion, then restores the client's database and protocol.
    ///
    /// Time is measured in Lua instructions, so a single call to a string function, such as a
    /// pattern match with exponential backtracking, can hang the simulator just as it hangs Redis.
    ///
    /// redis: evalGenericCommand, luaCallFunction, scriptResetRun @7.0.15
    /// deviates: clients never get BUSY, because a script that reaches busy-reply-threshold is
    /// aborted as if by SCRIPT KILL, even if it has written data.
    pub(crate) fn run_script(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        request: &Request<'_>,
    ) -> resp::Value {
        let flags = request.script.flags;
        if let Some(why) = self.script_refusal(flags, request.read_only) {
            return resp::Value::error(why);
        }
        let database = self.db.selected_number();
        let saved = self.client(caller.conn).map(|client| (client.db, client.protocol));
        let in_exec = std::mem::replace(&mut self.in_exec, true);
        self.scripts.running = true;
        let run = RunCtx {
            caller,
            read_only: request.read_only || flags.contains(ScriptFlags::NO_WRITES),
            allows_oom: !flags.contains(ScriptFlags::NO_SHEBANG),
            cross_slot: flags.intersects(ScriptFlags::NO_SHEBANG | ScriptFlags::CROSS_SLOT),
            slot: request.keys.first().map(|key| key_slot(key)),
            has_written: false,
            last_error: None,
            server: self,
            cx,
        };
        let outcome = interpret(run, request);
        self.in_exec = in_exec;
        self.scripts.running = false;
        self.db.select(database);
        if let Some(client) = self.client_mut(caller.conn)
            && let Some((db, protocol)) = saved
        {
            client.db = db;
            client.protocol = protocol;
        }
        match outcome {
            Ok(outcome) => {
                self.scripts.random = outcome.random;
                if outcome.time > Dur::ZERO {
                    cx.block_for(outcome.time);
                }
                outcome.reply
            }
            Err(error) => resp::Value::error(format!(
                "ERR Error running script {}, {}",
                request.sha1,
                message(&error)
            )),
        }
    }
}

fn interpret(run: RunCtx<'_, '_>, request: &Request<'_>) -> mlua::Result<ScriptResult> {
    let has = |word: &str| memchr::memmem::find(&request.script.source, word.as_bytes()).is_some();
    let is_shared = !GARBAGE_WORDS.into_iter().any(has);
    let rules = run.cx.rules;
    let kept = KEPT.take().filter(|kept| is_shared && kept.version == rules.version);
    let interpreter = kept.map_or_else(|| interpreter(rules), Ok)?;
    let outcome = interpret_in(&interpreter, run, request)?;
    if is_shared && interpreter.lua.used_memory() <= MAX_KEPT_MEMORY {
        KEPT.set(Some(interpreter));
    }
    Ok(outcome)
}

fn interpret_in(
    interpreter: &Interpreter,
    run: RunCtx<'_, '_>,
    request: &Request<'_>,
) -> mlua::Result<ScriptResult> {
    let Interpreter { lua, redis, .. } = interpreter;
    State::begin(lua, run.server.scripts.random, run.server.conf.busy_reply_threshold)?;
    // `redis.call` and `redis.pcall` share the context. Only one of them runs at a time.
    let run = Mutex::new(run);
    let call = |lua: &Lua, words: MultiValue, catch: bool| match run.try_lock() {
        Ok(mut run) => run.call(lua, words, catch),
        Err(_) => Err(mlua::Error::RecursiveMutCallback),
    };
    let may_run = |lua: &Lua, words: MultiValue| match run.try_lock() {
        Ok(run) => run.acl_check_cmd(lua, words),
        Err(_) => Err(mlua::Error::RecursiveMutCallback),
    };
    let outcome = lua.scope(|scope| {
        redis.raw_set("call", scope.create_function(|lua, words| call(lua, words, false))?)?;
        redis.raw_set("pcall", scope.create_function(|lua, words| call(lua, words, true))?)?;
        redis.raw_set("acl_check_cmd", scope.create_function(may_run)?)?;
        execute(interpreter, request)
    })?;
    let mut run = run.into_inner().unwrap_or_else(std::sync::PoisonError::into_inner);
    if !outcome.counted {
        run.count_last_error();
    }
    Ok(outcome)
}

/// Runs the script in an interpreter that has its `redis` functions, and converts the result.
fn execute(interpreter: &Interpreter, request: &Request<'_>) -> mlua::Result<ScriptResult> {
    let Interpreter { lua, globals, scripts, .. } = interpreter;
    let xpcall: Function = state::with(lua, |state| state.xpcall.clone());
    globals.raw_set("KEYS", string_list(lua, request.keys)?)?;
    globals.raw_set("ARGV", string_list(lua, request.args)?)?;
    if scripts.raw_get::<Value>(request.sha1)?.is_nil() {
        scripts.raw_set(request.sha1, compile(lua, &request.script.source)?)?;
    }
    let script: Function = scripts.raw_get(request.sha1)?;
    let (ok, value): (bool, Value) =
        xpcall.call((script, lua.create_function(handle_uncaught)?))?;
    let resp3 = state::with(lua, |state| state.resp3);
    let reply = if ok { to_reply(lua, &value, resp3, 0) } else { Err(raise(value.clone())) };
    let (reply, counted) = match reply {
        Ok(reply) => (reply, has_counted_error(&value)),
        Err(error) => {
            failure_reply(lua, request.sha1, &to_value(lua, Value::Error(Box::new(error)))?)
        }
    };
    let (random, time) = state::with(lua, |state| (state.random, state.elapsed()));
    Ok(ScriptResult { reply, counted, random, time })
}

/// Creates the table for KEYS or ARGV.
fn string_list(lua: &Lua, words: &[Bytes]) -> mlua::Result<Table> {
    let list = lua.create_table()?;
    for (i, word) in words.iter().enumerate() {
        list.raw_set(i + 1, lua.create_string(&**word)?)?;
    }
    Ok(list)
}
