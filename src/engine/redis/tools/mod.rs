//! Programs that connect to servers: `redis-cli --cluster` and simulated clients.

pub mod cli;
pub mod clients;
