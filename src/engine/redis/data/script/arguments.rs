//! The arguments of a library function. They are checked and converted as in Lua's `lauxlib.c`,
//! with the same error messages.

use mlua::{Error, IntoLuaMulti, Lua, LuaString, MultiValue, Result, Table, Value};

use super::errors::lua_error;

/// The arguments of a call. Indexes start at 1.
pub struct Args<'a> {
    pub lua: &'a Lua,
    pub values: MultiValue,
}

pub type LibraryFn = fn(&Args<'_>) -> Result<MultiValue>;

/// Adds functions to a table, like `luaL_register`.
pub fn register(lua: &Lua, table: &Table, functions: &[(&str, LibraryFn)]) -> Result<()> {
    let create =
        |run: LibraryFn| lua.create_function(move |lua, values| run(&Args { lua, values }));
    for &(name, run) in functions {
        table.raw_set(name, create(run)?)?;
    }
    Ok(())
}

/// Converts a float to an integer with x86 semantics.
pub fn to_i64(number: f64) -> i64 {
    // Out-of-range values become `i64::MIN`.
    if (-9.3e18..9_223_372_036_854_775_808.0).contains(&number) { number as i64 } else { i64::MIN }
}

impl Args<'_> {
    pub fn len(&self) -> usize {
        self.values.len()
    }
    pub fn get(&self, n: usize) -> &Value {
        self.values.get(n - 1).unwrap_or(&Value::Nil)
    }
    /// Converts the function's results to Lua values.
    pub fn results(&self, values: impl IntoLuaMulti) -> Result<MultiValue> {
        values.into_lua_multi(self.lua)
    }
    pub fn new_string(&self, bytes: impl AsRef<[u8]>) -> Result<Value> {
        self.lua.create_string(bytes).map(Value::String)
    }

    /// redis: lauxlib.c luaL_argerror @7.0.15
    pub fn argument_error(&self, n: usize, why: &str) -> Error {
        let called = self.lua.inspect_stack(0, |frame| {
            let names = frame.names();
            (names.name.map(|name| name.into_owned()), names.name_what == Some("method"))
        });
        let (name, method) = called.unwrap_or_default();
        let name = name.unwrap_or_else(|| "?".to_string());
        let text = match (method, n) {
            (true, 1) => format!("calling '{name}' on bad self ({why})"),
            _ => format!("bad argument #{} to '{name}' ({why})", n.saturating_sub(method.into())),
        };
        lua_error(self.lua, text)
    }

    /// redis: lauxlib.c luaL_typerror @7.0.15
    pub fn type_error(&self, n: usize, expected: &str) -> Error {
        let got = if n > self.len() { "no value" } else { type_name(self.get(n)) };
        self.argument_error(n, &format!("{expected} expected, got {got}"))
    }

    /// redis: lapi.c lua_tonumber @7.0.15
    pub fn to_number(&self, n: usize) -> Option<f64> {
        match self.get(n) {
            Value::Integer(i) => Some(*i as f64),
            Value::Number(f) => Some(*f),
            text @ Value::String(_) => self.lua.coerce_number(text.clone()).ok()?,
            _ => None,
        }
    }
    /// redis: lauxlib.c luaL_checknumber @7.0.15
    pub fn number(&self, n: usize) -> Result<f64> {
        self.to_number(n).ok_or_else(|| self.type_error(n, "number"))
    }
    /// redis: lauxlib.c luaL_checkinteger @7.0.15
    pub fn integer(&self, n: usize) -> Result<i64> {
        self.number(n).map(to_i64)
    }
    /// redis: lauxlib.c luaL_optinteger @7.0.15
    pub fn integer_or(&self, n: usize, default: i64) -> Result<i64> {
        if self.get(n).is_nil() { Ok(default) } else { self.integer(n) }
    }
    /// redis: lauxlib.c luaL_checklstring @7.0.15
    pub fn string(&self, n: usize) -> Result<LuaString> {
        let text = match self.get(n) {
            Value::String(text) => Some(text.clone()),
            number @ (Value::Integer(_) | Value::Number(_)) => {
                self.lua.coerce_string(number.clone())?
            }
            _ => None,
        };
        text.ok_or_else(|| self.type_error(n, "string"))
    }
}

/// redis: lapi.c lua_typename @7.0.15
pub fn type_name(value: &Value) -> &'static str {
    match value {
        Value::Nil => "nil",
        Value::Boolean(_) => "boolean",
        Value::Integer(_) | Value::Number(_) => "number",
        Value::String(_) => "string",
        Value::Table(_) => "table",
        Value::Function(_) => "function",
        Value::Thread(_) => "thread",
        _ => "userdata",
    }
}
