//! `bench`.

use std::io::{BufRead as _, BufReader};
use std::process::Stdio;

use crate::support::program::program;

#[test]
fn warns_before_it_measures_in_a_build_that_is_not_optimised() {
    let mut command = program(["bench"]);
    command.stdout(Stdio::null()).stderr(Stdio::piped());
    let mut child = command.spawn().expect("it starts");
    let mut first = String::new();
    BufReader::new(child.stderr.take().expect("a pipe")).read_line(&mut first).expect("text");
    child.kill().expect("it can be ended");
    child.wait().expect("it ends");
    let has_warned = first.starts_with("warning: this build is only partly optimised");
    assert_eq!(has_warned, env!("SLOTSCOPE_OPT_LEVEL") == "0", "{first}");
}
