//! Options that a release had, and that the program now answers with a pointer.

use crate::support::program::{output, program, single_spaced};

/// Each row has a line of `options.txt`, and what the error must name in its place.
const REMOVED: &[(&str, &str)] = &[
    ("export --zoom", "--size"),
    ("hunt --plant VALUE", "cargo test"),
    ("lab --compare VALUE", "slotscope verify"),
    ("lab --report VALUE", "slotscope verify"),
    ("slot --bench", "slotscope bench"),
    ("slot --kernel VALUE", "slotscope bench"),
];

/// Returns the removed options as `options.txt` lists them.
pub fn names() -> Vec<String> {
    REMOVED.iter().map(|(name, _)| name.to_string()).collect()
}

/// Returns a stored command after the changelog's upgrade step, so that its answers still count.
pub fn upgraded(command: &str) -> String {
    match command.strip_prefix("lab ") {
        Some(rest) if rest.contains(" --compare ") => {
            format!("verify {}", rest.replace(" --trials ", " --simulated "))
        }
        _ => command.into(),
    }
}

#[test]
fn a_removed_option_says_what_to_use_instead() {
    for (name, replacement) in REMOVED {
        for (lang, rejection) in [("en", "unexpected argument"), ("zh", "无法识别的参数")] {
            let refused = output(program(["--lang", lang]).args(name.split(' ')));
            let message = single_spaced(&refused.err.replace('\n', " "));
            assert_eq!(refused.code, Some(2), "{name}: {message}");
            assert!(message.contains(rejection), "{name}: {message}");
            assert!(message.contains(replacement), "{name}: {message}");
        }
    }
}
