//! The library without the command line: simulated servers, their world, and the checks of a run.

mod check;
mod replies;
mod world;
