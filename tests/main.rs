//! The integration tests, in one binary. Their folders follow those of `src`.

#![cfg(target_os = "linux")]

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
