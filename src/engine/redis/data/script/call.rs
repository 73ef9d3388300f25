//! Implements `redis.call` and `redis.pcall`, which check and run the commands of a script.

use mlua::{Lua, MultiValue, Result, Value};

use super::arguments::Args;
use super::errors::{error_table, redis_error};
use super::replies::{format_argument, from_reply};
use super::state::{charge_instructions, with};
use crate::base::Bytes;
use crate::redis::server::command::{Caller, CommandFlags, ResolvedCommand, Spec, find};
use crate::redis::server::{
    Server, commands::absent::unsupported_error, dispatch::CombinedFlags, memory::OOM,
};
use crate::redis::{Cx, request::Command, users::Denial};
use crate::resp::{self, Protocol};
use crate::slot::key_slot;

/// The cost charged for running a Redis command, measured in Lua instructions.
const COMMAND_COST: u64 = 20;
/// The cost of TIME, in Lua instructions. Set high so that a script that busy-waits on the clock is
/// quick to simulate.
const TIME_COST: u64 = 10_000;

/// The context of a running script. redis: script.h scriptRunCtx @7.0.15
pub struct RunCtx<'a, 'b> {
    pub server: &'a mut Server,
    pub cx: &'a mut Cx<'b>,
    pub caller: Caller,
    pub read_only: bool,
    /// Whether the script has a shebang, so that memory was checked before it started.
    pub allows_oom: bool,
    /// Whether the script may access keys in multiple slots, provided this node serves them all.
    pub cross_slot: bool,
    /// The slot of the keys that the script has declared or used so far, or `None` if there are
    /// none.
    pub slot: Option<u16>,
    /// Whether the script has written anything. Later writes then skip `check_write`, which could
    /// abort the script halfway.
    pub has_written: bool,
    /// The most recent command error, not yet counted in INFO's error statistics. If the script
    /// returns this error, it is counted along with the script's reply. Otherwise it is counted
    /// when the next command fails or the script ends.
    pub last_error: Option<String>,
}

impl RunCtx<'_, '_> {
    /// Runs a command and returns its reply. Fails with a message if the script is not allowed to
    /// run it.
    ///
    /// redis: scriptCall @7.0.15
    /// deviates: MIGRATE is refused, because it would have to block.
    fn run(&mut self, words: Command) -> std::result::Result<resp::Value, String> {
        let release = self.cx.release();
        let whose = self.cx.rules.texts.command_of_whom;
        let renamed = &self.server.sessions.access.renamed;
        let words = if renamed.is_empty() { Some(words) } else { renamed.resolve(&words) };
        let unknown = || format!("Unknown{whose} command called from script");
        let Some(words) = words else { return refuse(&unknown()) };
        let Some(found) = find(&words).filter(|found| found.exists_in(self.cx.rules.version))
        else {
            return refuse(&unsupported_error(&words, release).unwrap_or_else(unknown));
        };
        let spec = found.spec;
        if let Err(why) = self.admit(&found, &words) {
            self.server.stats.calls_mut(spec).rejected += 1;
            return Err(why);
        }
        let reply = self.server.call(self.cx, self.caller, spec, &words);
        self.server.halt_if_needed();
        Ok(reply.unwrap_or(resp::Value::Nil))
    }

    /// Makes the checks that precede a command, in Redis's order, and notes whether it writes.
    fn admit(
        &mut self,
        found: &ResolvedCommand,
        words: &Command,
    ) -> std::result::Result<(), String> {
        let spec = found.spec;
        if !found.accepts_arity(words.len(), self.cx.release()) {
            let whose = self.cx.rules.texts.command_of_whom;
            return refuse(&format!("Wrong number of args calling{whose} command from script"));
        }
        if spec.has_any(CommandFlags::NOSCRIPT) {
            return refuse("This Redis command is not allowed from script");
        }
        if spec.name == "migrate" {
            return refuse("In this simulator MIGRATE is not allowed from script");
        }
        if self.server.refuses_stale_reads() && !spec.has_any(CommandFlags::STALE) {
            return refuse("Can not execute the command on a stale replica");
        }
        if let Some(why) = self.acl_error(found, words) {
            return refuse(&why);
        }
        if self.read_only && spec.has_any(CommandFlags::WRITE | CommandFlags::MAY_REPLICATE) {
            return refuse("Write commands are not allowed from read-only scripts.");
        }
        let writes = spec.has_any(CommandFlags::WRITE);
        if writes && !self.has_written {
            self.check_write()?;
        }
        self.check_memory(spec)?;
        self.has_written |= writes;
        self.check_slots(spec, words)
    }

    /// Returns the error if ACL rules forbid the script's user to run this command.
    ///
    /// redis: scriptVerifyACL @7.0.15
    fn acl_error(&self, found: &ResolvedCommand, words: &Command) -> Option<String> {
        self.server.acl_error(self.cx, self.caller.conn, found, words, Denial::text_in_script)
    }

    /// redis: scriptVerifyWriteCommandAllow @7.0.15
    fn check_write(&self) -> std::result::Result<(), String> {
        let server = &self.server;
        let props = CombinedFlags::single(
            CommandFlags::WRITE | CommandFlags::STALE | CommandFlags::LOADING,
        );
        let state = server.state_error(&self.cx.rules.texts, self.caller.conn, props);
        let why = if server.repl.is_replica() {
            state.or(server.disk_error())
        } else {
            server.disk_error().or(state)
        };
        why.map_or(Ok(()), |why| Err(why.to_string()))
    }

    /// redis: scriptVerifyOOM @7.0.15
    fn check_memory(&self, spec: &Spec) -> std::result::Result<(), String> {
        let is_full = self.server.conf.maxmemory != 0 && self.server.began_out_of_memory;
        if is_full && spec.has_any(CommandFlags::DENYOOM) && !self.allows_oom && !self.has_written {
            return Err(OOM.to_string());
        }
        Ok(())
    }

    /// Fails if this node does not serve the command's keys, or if they are in a different slot
    /// from the script's earlier keys and cross-slot access is not allowed.
    ///
    /// redis: scriptVerifyClusterState @7.0.15
    fn check_slots(&mut self, spec: &Spec, words: &Command) -> std::result::Result<(), String> {
        if self.server.bus.is_none() {
            return Ok(());
        }
        let one = std::iter::once((spec, &**words));
        let flags = CombinedFlags::single(spec.flags);
        let redirect = self.server.redirect(self.cx, spec, one, flags, self.caller.conn);
        if let Some(resp::Value::Error(why)) = redirect {
            return Err(match why.strip_prefix("CLUSTERDOWN The cluster is down") {
                Some("") => "ERR Script attempted to execute a command while the cluster is down",
                Some(_) => {
                    "ERR Script attempted to execute a write command while the cluster is down and readonly"
                }
                None => "ERR Script attempted to access a non local key in a cluster node",
            }
            .to_string());
        }
        match spec.keys_of(words).next().map(|key| key_slot(key)) {
            Some(slot) if !self.cross_slot && *self.slot.get_or_insert(slot) != slot => {
                Err("ERR Script attempted to access keys that do not hash to the same slot"
                    .to_string())
            }
            _ => Ok(()),
        }
    }

    /// Implements `redis.call`, and `redis.pcall` if `catch` is true.
    ///
    /// redis: luaRedisGenericCommand @7.0.15
    pub fn call(&mut self, lua: &Lua, values: MultiValue, catch: bool) -> Result<Value> {
        charge_instructions(lua, COMMAND_COST)?;
        let args = Args { lua, values };
        let fail = |text: &str, counted| {
            if catch {
                error_table(lua, text, counted).map(Value::Table)
            } else {
                Err(redis_error(lua, text, counted))
            }
        };
        let words = match to_command(&args) {
            Ok(words) => words,
            Err(why) => return fail(why, false),
        };
        let (resp3, replicates) = with(lua, |state| (state.resp3, state.replicates));
        if let Some(client) = self.server.client_mut(self.caller.conn) {
            client.protocol = if resp3 { Protocol::Resp3 } else { Protocol::Resp2 };
        }
        let before = self.server.also_propagate.len();
        let start = self.cx.now;
        if words[0].eq_ignore_ascii_case(b"time") {
            // Only TIME sees the clock advance. All other commands use the time at which the script
            // started.
            charge_instructions(lua, TIME_COST)?;
            self.cx.now += with(lua, |state| state.elapsed());
        }
        let reply = self.run(words);
        self.cx.now = start;
        if !replicates {
            self.server.also_propagate.truncate(before);
        }
        match reply {
            Err(why) | Ok(resp::Value::Error(why)) => {
                self.count_last_error();
                self.last_error = Some(why.clone());
                fail(&why, true)
            }
            Ok(reply) if resp3 => from_reply(lua, &reply, true),
            Ok(reply) => from_reply(lua, &reply.into_resp2(), false),
        }
    }

    /// Implements `redis.acl_check_cmd`. redis: luaRedisAclCheckCmdPermissionsCommand @7.0.15
    pub fn acl_check_cmd(&self, lua: &Lua, values: MultiValue) -> Result<Value> {
        let allowed = to_command(&Args { lua, values }).and_then(|words| match find(&words) {
            Some(found) => Ok(Value::Boolean(self.acl_error(&found, &words).is_none())),
            None => Err("ERR Invalid command passed to redis.acl_check_cmd()"),
        });
        allowed.map_err(|why| redis_error(lua, why, false))
    }

    /// Adds the pending command error to INFO's error statistics, since the script continued
    /// instead of returning it.
    pub fn count_last_error(&mut self) {
        if let Some(error) = self.last_error.take() {
            self.server.stats.count_error(&error);
        }
    }
}

fn refuse<T>(why: &str) -> std::result::Result<T, String> {
    Err(format!("ERR {why}"))
}

/// Converts Lua arguments to a Redis command. redis: luaArgsToRedisArgv @7.0.15
fn to_command(args: &Args<'_>) -> std::result::Result<Command, &'static str> {
    if args.len() == 0 {
        return Err("ERR Please specify at least one argument for this redis lib call");
    }
    let dialect = with(args.lua, |state| state.dialect);
    let word = |value: &Value| match value {
        Value::String(text) => Some(Bytes::from(&*text.as_bytes())),
        Value::Integer(n) if n.unsigned_abs() < 10_u64.pow(7) => Some(Bytes::from(n.to_string())),
        Value::Integer(n) => Some(Bytes::from(format_argument(*n as f64, dialect))),
        Value::Number(n) => Some(Bytes::from(format_argument(*n, dialect))),
        _ => None,
    };
    let words = args.values.iter().map(word).collect::<Option<Vec<_>>>().map(Command::from);
    words.ok_or("ERR Lua redis lib command arguments must be strings or integers")
}
