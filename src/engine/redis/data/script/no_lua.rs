//! A stub for browser builds, which have no Lua interpreter. Rejects all scripts.

use super::Request;
use crate::redis::Cx;
use crate::redis::server::{Server, command::Caller};
use crate::resp;

const WHY: &str = "Lua scripts don't run in the browser. Run this scenario in the terminal.";

pub fn check(_: &[u8]) -> Result<(), String> {
    Err(WHY.to_string())
}

impl Server {
    pub(crate) fn run_script(&mut self, _: &mut Cx<'_>, _: Caller, _: &Request<'_>) -> resp::Value {
        resp::Value::error(format!("ERR {WHY}"))
    }
}
