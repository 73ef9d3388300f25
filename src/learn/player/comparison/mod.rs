//! Two runs on one clock and one scale: those of a sweep, of a reviewed change, or two branches.

mod frame;

pub(crate) use frame::*;
