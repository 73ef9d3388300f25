//! Signs charts and JSON with their origin.

use serde::Serialize;

use engine::trace::MODEL;
use lab::Origin;
use scenario::Source;
use support::shell_quote;

/// These change no trial, and so must not change a result's bytes.
const OUTPUT_OPTIONS: [&str; 5] = ["--threads", "--svg", "--format", "--lang", "--palette"];
const OUTPUT_FLAGS: [&str; 5] = ["-q", "--quiet", "-v", "--verbose", "--force"];

#[derive(Serialize)]
pub(super) struct Signed<T> {
    #[serde(flatten)]
    pub result: T,
    pub origin: Origin,
}

/// Returns the origin of this process's results.
pub(super) fn origin(first_seed: u64, source: &Source) -> Origin {
    let mut command = "slotscope".to_string();
    let words = std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned());
    let mut words = source.secrets.in_arguments(words).into_iter();
    while let Some(word) = words.next() {
        let name = word.split('=').next().unwrap_or_default();
        if OUTPUT_OPTIONS.contains(&word.as_str()) {
            words.next();
        } else if !OUTPUT_OPTIONS.contains(&name) && !OUTPUT_FLAGS.contains(&name) {
            command += &format!(" {}", shell_quote(&word));
        }
    }
    Origin {
        release: Some(env!("CARGO_PKG_VERSION").into()),
        model: Some(MODEL),
        first_seed,
        command,
    }
}
