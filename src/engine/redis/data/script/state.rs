//! Per-script state kept outside the interpreter: the script's settings and elapsed run time.

use mlua::{Function, HookTriggers, Lua, Result, Table, Value, VmState};

use super::errors::{KILLED, redis_error};
use super::{Rand48, cjson::Options};
use crate::base::Dur;
use crate::redis::rules::Rules;

/// Number of instructions between calls to the interpreter hook. redis: luaMaskCountHook @7.0.15
const HOOK_INTERVAL: u64 = 100_000;
/// Number of instructions that a script runs per millisecond of simulated time.
const INSTRUCTIONS_PER_MS: u64 = 100_000;
/// Hard limit on a script's run time in milliseconds. Applies even if `busy-reply-threshold` is
/// higher or 0.
const MAX_MS: u64 = 5_000;
/// Maximum memory that a script can use, in bytes.
const MAX_MEMORY: usize = 256 << 20;

/// What differs between the scripts of different versions.
#[derive(Clone, Copy, Debug)]
pub struct Dialect {
    pub short_numbers: bool,
    pub plain_integers: bool,
    pub marks_json_arrays: bool,
}

pub struct State {
    pub dialect: Dialect,
    /// Whether the script has selected RESP3 with `redis.setresp`.
    pub resp3: bool,
    /// Whether writes are sent to replicas and to the append-only file. Set by `redis.set_repl`.
    pub replicates: bool,
    pub random: Rand48,
    pub json: Options,
    /// Lua's own `pcall`, `xpcall`, `next` and `table.insert`.
    pub pcall: Function,
    pub xpcall: Function,
    pub next: Function,
    pub insert: Function,
    /// Each read-only proxy, with the table behind it.
    pub proxies: Vec<(Table, Table)>,
    /// The fake addresses that `tostring` has assigned to objects. Real addresses would differ from
    /// run to run.
    addresses: Table,
    last_address: usize,
    /// Number of instructions that the script has run.
    instructions: u64,
    /// Maximum number of instructions.
    max_instructions: u64,
}

impl State {
    /// Attaches the state to a new interpreter.
    pub fn attach(lua: &Lua, rules: &Rules) -> Result<()> {
        let weak = lua.create_table()?;
        weak.raw_set("__mode", "k")?;
        let addresses = lua.create_table()?;
        addresses.set_metatable(Some(weak))?;
        lua.set_app_data(State {
            dialect: Dialect {
                short_numbers: rules.texts.scripts_pass_short_numbers,
                plain_integers: rules.texts.scripts_pass_plain_integers,
                marks_json_arrays: rules.texts.scripts_mark_json_arrays,
            },
            resp3: false,
            replicates: true,
            random: Rand48::default(),
            json: Options::default(),
            pcall: lua.globals().raw_get("pcall")?,
            xpcall: lua.globals().raw_get("xpcall")?,
            next: lua.globals().raw_get("next")?,
            insert: lua.globals().raw_get::<Table>("table")?.raw_get("insert")?,
            proxies: Vec::new(),
            addresses,
            last_address: 0,
            instructions: 0,
            max_instructions: 0,
        });
        lua.set_memory_limit(MAX_MEMORY).map(drop)
    }

    /// Forgets the previous script. A `limit_ms` of 0 selects the maximum time limit.
    pub fn begin(lua: &Lua, random: Rand48, limit_ms: u64) -> Result<()> {
        let limit_ms = if limit_ms == 0 { MAX_MS } else { limit_ms.min(MAX_MS) };
        let addresses = with(lua, |state| {
            state.resp3 = false;
            state.replicates = true;
            state.random = random;
            state.json = Options::default();
            state.last_address = 0x7f00_0000_0000;
            state.instructions = 0;
            state.max_instructions = limit_ms * INSTRUCTIONS_PER_MS;
            state.addresses.clone()
        });
        addresses.clear()?;
        let hook = HookTriggers::new().every_nth_instruction(HOOK_INTERVAL as u32);
        lua.set_global_hook(hook, |lua, _| {
            charge_instructions(lua, HOOK_INTERVAL).map(|()| VmState::Continue)
        })
    }

    /// Returns the simulated time that the script took, in whole milliseconds.
    pub fn elapsed(&self) -> Dur {
        Dur::ms(self.instructions.min(self.max_instructions) / INSTRUCTIONS_PER_MS)
    }
}

/// Calls `f` with the script's state. `f` must not call back into Lua.
pub fn with<T>(lua: &Lua, f: impl FnOnce(&mut State) -> T) -> T {
    f(&mut lua.app_data_mut::<State>().expect("every interpreter has a state"))
}

/// Charges `instructions` to the script's budget. Once the budget is exceeded, every call fails.
pub fn charge_instructions(lua: &Lua, instructions: u64) -> Result<()> {
    let is_over = with(lua, |state| {
        state.instructions += instructions;
        state.instructions > state.max_instructions
    });
    if is_over { Err(redis_error(lua, KILLED, false)) } else { Ok(()) }
}

/// Returns the fake address that `tostring` shows for an object.
pub fn fake_address(lua: &Lua, object: &Value) -> Result<usize> {
    let addresses = with(lua, |state| state.addresses.clone());
    if let Some(known) = addresses.raw_get::<Option<usize>>(object)? {
        return Ok(known);
    }
    let new = with(lua, |state| {
        state.last_address += 64;
        state.last_address
    });
    addresses.raw_set(object, new)?;
    Ok(new)
}
