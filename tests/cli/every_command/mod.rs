//! What all commands have in common: their errors, help, input and output.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

mod destinations;
mod durations;
mod errors;
mod files;
mod help;
mod inputs;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod interrupted;
mod language;
mod model;
mod not_scenarios;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod pipes;
#[cfg_attr(not(target_os = "linux"), path = "../../support/needs_linux.rs")]
mod replacing;
mod reports;
mod secrets;
mod stdout;

use std::path::{Path, PathBuf};

use crate::support::program::{Output, output, program};
use crate::support::transcript::transcripts;

transcripts![
    floods,
    #[ignore = "not in the sample: .ci/run rest"]
    guesses,
    #[ignore = "not in the sample: .ci/run rest"]
    ignored,
    logs,
    #[ignore = "not in the sample: .ci/run rest"]
    names,
    #[ignore = "not in the sample: .ci/run rest"]
    positions,
    unused,
];

fn run_in(dir: &Path, line: &str) -> Output {
    let words = shlex::split(line).expect("balanced quotes");
    output(program(words).current_dir(dir))
}

/// Writes `NAME.toml`, and returns its path.
fn scenario(dir: &Path, name: &str, text: &str) -> PathBuf {
    let path = dir.join(format!("{name}.toml"));
    std::fs::write(&path, text).expect("a file");
    path
}

const THREE: &str = r#"
title = "t"
[cluster]
masters = 3
replicas-per-master = 1
"#;

/// An eight-second run in which a master is killed and replaced.
const SMALL: &str = r#"
title = "t"
end = "8s"
[cluster]
masters = 3
replicas-per-master = 1
form = "nodes.conf"
config = { cluster-node-timeout = 1000 }
[[step]]
at = "1s"
do.kill = "n1"
"#;

const WITH_CONF: &str = "
title = 't'
end = '1s'
[replication]
conf-files = ['redis.conf']
";
