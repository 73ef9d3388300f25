//! The integration tests, in one binary. Their folders follow those of `src`.
//!
//! Some tests need the shell tools, signals or `/proc` of Linux. Elsewhere, they are ignored.

// Where tests are left out, their helpers are unused, and one file stands in for their modules.
#![cfg_attr(not(has_preload), allow(dead_code, unused, clippy::duplicate_mod))]

mod analysis;
mod cli;
mod engine;
mod keys;
mod lab;
mod learn;
mod operate;
mod repository;
mod support;
mod verify;
