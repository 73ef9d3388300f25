//! The report of `run`. `report` lays it out, and the others add its tables.

mod checks;
mod event_list;
mod report;
mod writes;

pub use checks::excuse_expectations;
pub use report::{RunOptions, describe, verdict};
