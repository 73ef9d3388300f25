//! Lua scripts: how EVAL runs them, and the libraries that they can use.
//!
//! The server keeps only the sources of its scripts, so a checkpoint of the world is plain data.
//! The interpreter belongs to the thread. No script can change it, because globals are read-only.
//!
//! Start with [`run`], then [`environment`]. Each library that Redis adds to Lua has its own file.
//!
//! Scripts are deterministic, because Lua's floating-point numbers give the same bits on every
//! machine. There are two exceptions. `math.sin` and similar functions come from the machine's C
//! library, and `pairs` visits keys that are tables or functions in the order of their addresses.
#![allow(clippy::disallowed_types)]

mod shebang;

// The interpreter is written in C and is not available in the browser, where `no_lua` rejects
// scripts instead.
#[cfg(not(target_family = "wasm"))]
mod arguments;
#[cfg(not(target_family = "wasm"))]
mod bit;
#[cfg(not(target_family = "wasm"))]
mod call;
#[cfg(not(target_family = "wasm"))]
mod cjson;
#[cfg(not(target_family = "wasm"))]
mod cmsgpack;
#[cfg(not(target_family = "wasm"))]
mod cstruct;
#[cfg(not(target_family = "wasm"))]
mod environment;
#[cfg(not(target_family = "wasm"))]
mod errors;
#[cfg(not(target_family = "wasm"))]
mod replies;
#[cfg(not(target_family = "wasm"))]
mod run;
#[cfg(target_family = "wasm")]
#[path = "no_lua.rs"]
mod run;
#[cfg(not(target_family = "wasm"))]
mod state;

use std::{collections::BTreeMap, sync::Arc};

pub use self::shebang::ScriptFlags;
use crate::base::Bytes;
use crate::redis::server::command::{CommandFlags, Spec};

pub type Sha1 = [u8; 20];

pub fn sha1(text: &[u8]) -> Sha1 {
    sha1_smol::Sha1::from(text).digest().bytes()
}

/// Parses a SHA-1 digest given as 40 hex digits. redis: evalCalcFunctionName @7.0.15
pub fn parse_sha1(digits: &[u8]) -> Option<Sha1> {
    let (pairs, []) = digits.as_chunks::<2>() else { return None };
    let byte = |pair: &[u8; 2]| {
        let [high, low] = pair.map(|digit| char::from(digit).to_digit(16));
        Some((high? << 4 | low?) as u8)
    };
    pairs.iter().map(byte).collect::<Option<Vec<u8>>>()?.try_into().ok()
}

/// A server's script cache, keyed by the SHA-1 of the source.
///
/// redis: eval.c luaCtx, server.h luaScript @7.0.15
#[derive(Clone, Debug, Default)]
pub struct Scripts {
    cache: Arc<BTreeMap<Sha1, Script>>,
    random: Rand48,
    pub running: bool,
}

#[derive(Clone, Debug)]
pub struct Script {
    pub source: Bytes,
    pub flags: ScriptFlags,
}

/// An EVAL or EVALSHA invocation.
pub struct Request<'a> {
    pub script: &'a Script,
    /// The script's SHA-1 digest, in hex.
    pub sha1: &'a str,
    pub keys: &'a [Bytes],
    pub args: &'a [Bytes],
    pub read_only: bool,
}

/// The generator behind `math.random`. All scripts of a process share one sequence.
///
/// redis: rand.c redisLrand48, redisSrand48 @7.0.15
#[derive(Clone, Copy, Debug)]
pub struct Rand48(u64);

impl Default for Rand48 {
    fn default() -> Rand48 {
        Rand48(0x1234_abcd_330e)
    }
}

impl Rand48 {
    fn seeded(seed: i32) -> Rand48 {
        Rand48(u64::from(seed as u32) << 16 | 0x330e)
    }
    /// Returns 31 random bits.
    fn draw(&mut self) -> i32 {
        self.0 = self.0.wrapping_mul(0x5_deec_e66d).wrapping_add(0xb) & ((1 << 48) - 1);
        (self.0 >> 17) as i32
    }
}

impl Scripts {
    pub fn get(&self, sha1: &Sha1) -> Option<&Script> {
        self.cache.get(sha1)
    }
    pub fn flush(&mut self) {
        self.cache = Arc::default();
    }

    /// Returns the effective command flags for an EVAL or EVALSHA call, which depend on the flags
    /// that the script declares.
    ///
    /// redis: evalGetCommandFlags @7.0.15
    pub fn props_of(&self, spec: &Spec, args: &[Bytes]) -> CommandFlags {
        let cached = |sha1: Sha1| self.cache.get(&sha1).map(|script| script.flags);
        let flags = match args.get(1) {
            Some(sha1) if spec.name.starts_with("evalsha") => parse_sha1(sha1).and_then(cached),
            Some(source) => shebang::parse(source).ok().map(|(flags, _)| flags),
            None => None,
        };
        flags.unwrap_or(ScriptFlags::NO_SHEBANG).props(spec.flags)
    }

    /// Compiles a script and caches it. On failure, returns the error message for the client.
    /// redis: luaCreateFunction @7.0.15
    pub fn add(&mut self, sha1: Sha1, source: &Bytes) -> Result<Script, String> {
        if let Some(cached) = self.cache.get(&sha1) {
            return Ok(cached.clone());
        }
        let (flags, _) = shebang::parse(source)?;
        run::check(source)
            .map_err(|why| format!("Error compiling script (new function): {why}"))?;
        let script = Script { source: source.clone(), flags };
        Arc::make_mut(&mut self.cache).insert(sha1, script.clone());
        Ok(script)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn draws_the_random_numbers_of_redis() {
        let mut random = Rand48::seeded(0);
        assert_eq!([random.draw(), random.draw()], [366_850_414, 1_610_402_240]);
    }

    #[test]
    fn caches_scripts_that_compile() {
        let mut scripts = Scripts::default();
        let source = Bytes::from("return 1");
        assert!(
            scripts.add(sha1(&source), &source).is_ok_and(|s| s.flags == ScriptFlags::NO_SHEBANG)
        );
        assert!(
            scripts.get(&sha1(b"return 1")).is_some() && scripts.get(&sha1(b"return 2")).is_none()
        );
        let wrong = Bytes::from("return +");
        let why = scripts.add(sha1(&wrong), &wrong).expect_err("an expression is missing");
        assert_eq!(
            why,
            "Error compiling script (new function): user_script:1: unexpected symbol near '+'"
        );
        assert!(scripts.add(sha1(b"\x1bLua"), &Bytes::from(b"\x1bLua")).is_err());
    }
}
