//! The global environment of a script: the parts of Lua's standard libraries that Redis allows, and
//! Redis's own libraries.

use mlua::chunk::ChunkMode;
use mlua::{
    Function, IntoLuaMulti, Lua, LuaOptions, LuaString, MultiValue, Result, StdLib, Table, Value,
};

use super::arguments::{Args, LibraryFn, register, to_i64, type_name};
use super::errors::{error_table, lua_error, raise, redis_error, to_value};
use super::state::{self, State, charge_instructions};
use super::{Rand48, bit, cjson, cmsgpack, cstruct, sha1};
use crate::base::Hex;
use crate::redis::rules::{Rules, Version};

/// The chunk name of `prelude.lua`.
pub const PRELUDE: &str = "=prelude";

/// The libraries that Redis adds to Lua.
const LIBRARIES: [(&str, &[(&str, LibraryFn)]); 4] = [
    ("bit", bit::FUNCTIONS),
    ("cjson", cjson::FUNCTIONS),
    ("cmsgpack", cmsgpack::FUNCTIONS),
    ("struct", cstruct::FUNCTIONS),
];

/// Lua functions that Redis removes. Upstream 7.0.15 still has `getfenv`, `setfenv` and `newproxy`,
/// but distributions ship the 2025 security fixes that remove them.
const REMOVED: [&str; 6] = ["dofile", "getfenv", "loadfile", "newproxy", "print", "setfenv"];

pub struct Interpreter {
    pub lua: Lua,
    pub version: Version,
    /// The tables behind `_G` and `redis`, which scripts can only read.
    pub globals: Table,
    pub redis: Table,
    /// The compiled scripts, by their SHA-1 digest.
    pub scripts: Table,
}

/// Creates an interpreter with everything except KEYS, ARGV, `redis.call`, `redis.pcall` and
/// `redis.acl_check_cmd`.
///
/// redis: luaRegisterRedisAPI, luaSetTableProtectionRecursively @7.0.15
/// deviates: `next` finds nothing in built-in tables such as `string`, and their metatables are
/// hidden.
pub fn interpreter(rules: &Rules) -> Result<Interpreter> {
    let lua = Lua::new_with(StdLib::TABLE | StdLib::STRING | StdLib::MATH, LuaOptions::default())?;
    State::attach(&lua, rules)?;
    let globals = lua.globals();
    let prelude: Table = lua
        .load(include_str!("prelude.lua"))
        .set_name(PRELUDE)
        .set_mode(ChunkMode::Text)
        .call(lua.create_function(caught)?)?;
    for name in ["pcall", "xpcall", "load", "loadstring"] {
        globals.raw_set(name, prelude.raw_get::<Function>(name)?)?;
    }
    let library = |name: &str| globals.raw_get::<Table>(name);
    library("coroutine")?.raw_set("resume", prelude.raw_get::<Function>("resume")?)?;
    for name in REMOVED {
        globals.raw_set(name, Value::Nil)?;
    }
    register(
        &lua,
        &globals,
        &[("pairs", pairs), ("rawget", rawget), ("rawset", rawset), ("tostring", tostring)],
    )?;
    register(&lua, &library("table")?, &[("insert", table_insert)])?;
    if rules.texts.scripts_have_clock {
        let os = lua.create_table()?;
        register(&lua, &os, &[("clock", os_clock)])?;
        globals.raw_set("os", os)?;
    }
    register(&lua, &library("math")?, &[("random", math_random), ("randomseed", math_randomseed)])?;
    let redis = redis_library(&lua, rules)?;
    if rules.texts.scripts_know_server {
        globals.raw_set("server", &redis)?;
    }
    globals.raw_set("redis", &redis)?;
    for (name, functions) in LIBRARIES {
        let library = lua.create_table()?;
        register(&lua, &library, functions)?;
        if name == "cjson" {
            cjson::complete(&lua, &library)?;
        }
        globals.raw_set(name, read_only_proxy(&lua, library)?)?;
    }
    protect_globals(&lua)?;
    Ok(Interpreter { version: rules.version, globals, redis, scripts: lua.create_table()?, lua })
}

/// Makes all globals read-only.
///
/// redis: luaSetErrorMetatable, luaProtectedTableError @7.0.15
fn protect_globals(lua: &Lua) -> Result<()> {
    let globals = lua.globals();
    for name in ["coroutine", "math", "os", "redis", "server", "string", "table"] {
        if let Some(library) = globals.raw_get::<Option<Table>>(name)? {
            globals.raw_set(name, read_only_proxy(lua, library)?)?;
        }
    }
    protect_string_metatable(lua, globals.raw_get("string")?)?;
    make_read_only(lua, &globals, Value::Function(lua.create_function(missing_global)?))?;
    let proxy = read_only_proxy(lua, globals.clone())?;
    globals.raw_set("_G", &proxy)?;
    lua.set_globals(proxy)
}

/// Makes `getmetatable('')` return a read-only table that leads to the read-only `string`.
fn protect_string_metatable(lua: &Lua, string: Table) -> Result<()> {
    let shown = lua.create_table_from([("__index", string)])?;
    let getmetatable: Function = lua.globals().raw_get("getmetatable")?;
    getmetatable.call::<Table>("")?.raw_set("__metatable", read_only_proxy(lua, shown)?)
}

/// Returns a read-only proxy for `table`. The proxy itself is empty, so every assignment goes
/// through `__newindex` and is rejected.
fn read_only_proxy(lua: &Lua, table: Table) -> Result<Table> {
    let proxy = lua.create_table()?;
    make_read_only(lua, &proxy, Value::Table(table.clone()))?;
    state::with(lua, |state| state.proxies.push((proxy.clone(), table)));
    Ok(proxy)
}

/// Returns the table behind a read-only proxy, or `None` for any other table.
fn behind_proxy(lua: &Lua, table: &Table) -> Option<Table> {
    let address = table.to_pointer();
    state::with(lua, |state| {
        let found = state.proxies.iter().find(|(proxy, _)| proxy.to_pointer() == address);
        found.map(|(_, hidden)| hidden.clone())
    })
}

fn refuse_if_read_only(args: &Args<'_>, table: &Table) -> Result<()> {
    match behind_proxy(args.lua, table) {
        Some(_) => Err(raise(args.new_string(READ_ONLY)?)),
        None => Ok(()),
    }
}

/// Makes a table reject new fields. Lookups of missing fields fall back to `index`.
fn make_read_only(lua: &Lua, table: &Table, index: Value) -> Result<()> {
    let meta = lua.create_table()?;
    let refuse = |lua: &Lua, _: MultiValue| -> Result<()> { Err(lua_error(lua, READ_ONLY)) };
    meta.raw_set("__newindex", lua.create_function(refuse)?)?;
    meta.raw_set("__index", index)?;
    meta.raw_set("__metatable", false)?;
    table.set_metatable(Some(meta))
}

const READ_ONLY: &str = "Attempt to modify a readonly table";

fn missing_global(lua: &Lua, (_, name): (Table, Value)) -> Result<Value> {
    let Some(name) = lua.coerce_string(name)? else {
        return Err(lua_error(
            lua,
            "Second argument to luaProtectedTableError must be a string or number",
        ));
    };
    let name = name.to_string_lossy();
    Err(lua_error(lua, format!("Script attempted to access nonexistent global variable '{name}'")))
}

/// Implements the `caught` function described in `prelude.lua`. redis: luaRedisPcall @7.0.15
fn caught(lua: &Lua, (message_only, error): (bool, Value)) -> Result<Value> {
    charge_instructions(lua, 0)?;
    let error = to_value(lua, error)?;
    if message_only && let Value::Table(table) = &error {
        return Ok(lua.coerce_string(table.raw_get("err")?)?.map_or(error, Value::String));
    }
    Ok(error)
}

fn rawset(args: &Args<'_>) -> Result<MultiValue> {
    let Value::Table(table) = args.get(1) else { return Err(args.type_error(1, "table")) };
    if let Some(n) = (2..=3).find(|&n| n > args.len()) {
        return Err(args.argument_error(n, "value expected"));
    }
    refuse_if_read_only(args, table)?;
    table.raw_set(args.get(2), args.get(3))?;
    args.results(table)
}

fn rawget(args: &Args<'_>) -> Result<MultiValue> {
    let Value::Table(table) = args.get(1) else { return Err(args.type_error(1, "table")) };
    if args.len() < 2 {
        return Err(args.argument_error(2, "value expected"));
    }
    let hidden = behind_proxy(args.lua, table);
    args.results(hidden.as_ref().unwrap_or(table).raw_get::<Value>(args.get(2))?)
}

fn pairs(args: &Args<'_>) -> Result<MultiValue> {
    let Value::Table(table) = args.get(1) else { return Err(args.type_error(1, "table")) };
    let next = state::with(args.lua, |state| state.next.clone());
    let Some(hidden) = behind_proxy(args.lua, table) else {
        return args.results((next, table, Value::Nil));
    };
    // The script receives the table that it iterates over, so that must be a copy.
    let copy = args.lua.create_table()?;
    for field in hidden.pairs::<Value, Value>() {
        let (key, value) = field?;
        copy.raw_set(key, value)?;
    }
    args.results((next, copy, Value::Nil))
}

/// Checks the arguments like Lua's `table.insert`, which would write to a proxy, and then calls it.
fn table_insert(args: &Args<'_>) -> Result<MultiValue> {
    let Value::Table(table) = args.get(1) else { return Err(args.type_error(1, "table")) };
    if !(2..=3).contains(&args.len()) {
        return Err(lua_error(args.lua, "wrong number of arguments to 'insert'"));
    }
    if args.len() == 3 {
        args.integer(2)?;
    }
    refuse_if_read_only(args, table)?;
    state::with(args.lua, |state| state.insert.clone()).call(args.values.clone())
}

/// Returns the simulated time of this script, where Redis returns its own processor time.
fn os_clock(args: &Args<'_>) -> Result<MultiValue> {
    args.results(state::with(args.lua, |state| state.elapsed()).as_ms() as f64 / 1000.0)
}

fn tostring(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() == 0 {
        return Err(args.argument_error(1, "value expected"));
    }
    if let Value::Table(table) = args.get(1)
        && let Some(meta) = table.metatable()
        && let Value::Function(own) = meta.raw_get("__tostring")?
    {
        return call(args.lua, &own, table).map(|value| MultiValue::from_vec(vec![value]));
    }
    args.results(to_string(args.lua, args.get(1))?)
}

/// Converts a value to a string like Lua's `tostring`, but ignores the value's metatable.
pub fn to_string(lua: &Lua, value: &Value) -> Result<LuaString> {
    match value {
        Value::Nil => lua.create_string("nil"),
        Value::Boolean(yes) => lua.create_string(if *yes { "true" } else { "false" }),
        Value::LightUserData(_) => lua.create_string("userdata: (nil)"),
        Value::Table(_) | Value::Function(_) | Value::Thread(_) => lua.create_string(format!(
            "{}: 0x{:x}",
            type_name(value),
            state::fake_address(lua, value)?
        )),
        _ => lua
            .coerce_string(value.clone())?
            .map_or_else(|| lua.create_string(type_name(value)), Ok),
    }
}

/// Calls a script function and propagates its errors unchanged.
fn call(lua: &Lua, function: &Function, args: impl IntoLuaMulti) -> Result<Value> {
    let pcall = state::with(lua, |state| state.pcall.clone());
    let mut all = args.into_lua_multi(lua)?;
    all.push_front(Value::Function(function.clone()));
    let (ok, value): (bool, Value) = pcall.call(all)?;
    match value {
        value if ok => Ok(value),
        Value::Error(error) => Err(*error),
        error => Err(raise(error)),
    }
}

/// redis: redis_math_random @7.0.15
fn math_random(args: &Args<'_>) -> Result<MultiValue> {
    let drawn = state::with(args.lua, |state| state.random.draw());
    let fraction = f64::from(drawn % i32::MAX) / f64::from(i32::MAX);
    let bound = |n| args.integer(n).map(|i| i as i32);
    let (min, max) = match args.len() {
        0 => return args.results(fraction),
        1 => (1, bound(1)?),
        2 => (bound(1)?, bound(2)?),
        _ => return Err(lua_error(args.lua, "wrong number of arguments")),
    };
    if min > max {
        return Err(args.argument_error(args.len(), "interval is empty"));
    }
    args.results(
        (fraction * f64::from(max.wrapping_sub(min).wrapping_add(1))).floor() + f64::from(min),
    )
}

/// redis: redis_math_randomseed @7.0.15
fn math_randomseed(args: &Args<'_>) -> Result<MultiValue> {
    let random = Rand48::seeded(args.integer(1)? as i32);
    state::with(args.lua, |state| state.random = random);
    args.results(())
}

const REDIS_FUNCTIONS: &[(&str, LibraryFn)] = &[
    ("breakpoint", |args| args.results(false)),
    ("debug", |args| args.results(())),
    ("error_reply", error_reply),
    ("log", log),
    ("replicate_commands", |args| args.results(true)),
    ("set_repl", set_repl),
    ("setresp", setresp),
    ("sha1hex", sha1hex),
    ("status_reply", status_reply),
];

fn redis_library(lua: &Lua, rules: &Rules) -> Result<Table> {
    let release = rules.version.release();
    let as_redis = release.redis_version();
    let redis = lua.create_table()?;
    register(lua, &redis, REDIS_FUNCTIONS)?;
    for (name, value) in [
        ("LOG_DEBUG", 0),
        ("LOG_VERBOSE", 1),
        ("LOG_NOTICE", 2),
        ("LOG_WARNING", 3),
        ("REDIS_VERSION_NUM", i64::from(as_redis.version_number())),
        ("REPL_NONE", 0),
        ("REPL_AOF", AOF),
        ("REPL_SLAVE", REPLICAS),
        ("REPL_REPLICA", REPLICAS),
        ("REPL_ALL", AOF | REPLICAS),
    ] {
        redis.raw_set(name, value)?;
    }
    redis.raw_set("REDIS_VERSION", as_redis.version_text())?;
    if rules.texts.scripts_know_server {
        redis.raw_set("SERVER_NAME", release.server())?;
        redis.raw_set("VALKEY_VERSION", release.version_text())?;
        redis.raw_set("VALKEY_VERSION_NUM", release.version_number())?;
    }
    Ok(redis)
}

/// redis: server.h PROPAGATE_AOF, PROPAGATE_REPL @7.0.15
const AOF: i64 = 1;
const REPLICAS: i64 = 2;

fn refuse(args: &Args<'_>, text: &str) -> Result<MultiValue> {
    Err(redis_error(args.lua, &format!("ERR {text}"), false))
}

/// redis: luaRedisErrorReplyCommand @7.0.15
fn error_reply(args: &Args<'_>) -> Result<MultiValue> {
    let text = match args.get(1) {
        Value::String(text) if args.len() == 1 => text.to_string_lossy(),
        _ => WRONG_ARGUMENTS.to_string(),
    };
    args.results(error_table(args.lua, text.strip_prefix('-').unwrap_or(&text), false)?)
}

const WRONG_ARGUMENTS: &str = "ERR wrong number or type of arguments";

/// redis: luaRedisStatusReplyCommand @7.0.15
fn status_reply(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() != 1 || !args.get(1).is_string() {
        return args.results(error_table(args.lua, WRONG_ARGUMENTS, false)?);
    }
    let table = args.lua.create_table()?;
    table.raw_set("ok", args.get(1))?;
    args.results(table)
}

/// redis: luaRedisSha1hexCommand @7.0.15
fn sha1hex(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() != 1 {
        return refuse(args, "wrong number of arguments");
    }
    let sum = args.string(1).map_or_else(|_| sha1(b""), |text| sha1(&text.as_bytes()));
    args.results(Hex(&sum).to_string())
}

/// redis: luaLogCommand @7.0.15
/// deviates: nothing is written to the log.
fn log(args: &Args<'_>) -> Result<MultiValue> {
    match args.to_number(1).map(to_i64) {
        _ if args.len() < 2 => refuse(args, "redis.log() requires two arguments or more."),
        None => refuse(args, "First argument must be a number (log level)."),
        Some(0..=3) => args.results(()),
        Some(_) => refuse(args, "Invalid debug level."),
    }
}

/// redis: luaSetResp @7.0.15
fn setresp(args: &Args<'_>) -> Result<MultiValue> {
    let resp3 = match args.to_number(1).map(to_i64) {
        _ if args.len() != 1 => return refuse(args, "redis.setresp() requires one argument."),
        Some(version @ 2..=3) => version == 3,
        _ => return refuse(args, "RESP version must be 2 or 3."),
    };
    state::with(args.lua, |state| state.resp3 = resp3);
    args.results(())
}

/// redis: luaRedisSetReplCommand @7.0.15
/// deviates: REPL_AOF and REPL_REPLICA both work like REPL_ALL.
fn set_repl(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() != 1 {
        return refuse(args, "redis.set_repl() requires two arguments.");
    }
    let to = args.to_number(1).map_or(0, to_i64);
    if to & !(AOF | REPLICAS) != 0 {
        return refuse(
            args,
            "Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.",
        );
    }
    state::with(args.lua, |state| state.replicates = to != 0);
    args.results(())
}
