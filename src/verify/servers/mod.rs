//! Real servers on loopback: their ports, files and processes.
//!
//! [`loopback`] moves a deployment to 127.0.0.1, [`files`] writes its configuration, and
//! [`processes`] starts and stops it.

pub mod files;
pub(crate) mod login;
pub mod loopback;
pub mod processes;
pub(crate) mod proxy;
pub(crate) mod scratch;
