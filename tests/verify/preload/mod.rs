//! The library that is preloaded into real servers, without a server. `virtual_time` runs
//! it in servers.

mod contracts;
mod declarations;
