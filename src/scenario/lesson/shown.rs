//! The figure, node and playback speed that the player switches to for an explanation, and how
//! scenario files specify them.

use super::main_figure::MainFigure;

/// Playback speeds as fractions: the simulated time, and the real time that it takes.
pub const SPEEDS: [(u64, u64); 25] = [
    (1, 1000),
    (2, 1000),
    (5, 1000),
    (1, 100),
    (2, 100),
    (5, 100),
    (1, 10),
    (2, 10),
    (5, 10),
    (1, 1),
    (2, 1),
    (5, 1),
    (10, 1),
    (20, 1),
    (50, 1),
    (100, 1),
    (200, 1),
    (500, 1),
    (1000, 1),
    (2000, 1),
    (5000, 1),
    (10_000, 1),
    (20_000, 1),
    (50_000, 1),
    (100_000, 1),
];

/// An explanation's display settings.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shown {
    pub figure: MainFigure,
    /// Index of the node that the explanation is about.
    pub node: Option<usize>,
    /// Index in [`SPEEDS`].
    pub speed: Option<usize>,
}

/// Returns the index in [`SPEEDS`] of a speed such as `1/100` or `20`.
pub fn speed(text: &str) -> Option<usize> {
    let (numerator, denominator) = text.split_once('/').unwrap_or((text, "1"));
    let numerator: u64 = numerator.trim().parse().ok()?;
    let denominator: u64 = denominator.trim().parse().ok()?;
    if denominator == 0 {
        return None;
    }
    SPEEDS.iter().position(|&(simulated, real)| {
        u128::from(numerator) * u128::from(real) == u128::from(denominator) * u128::from(simulated)
    })
}

/// Lists all speeds, in the notation that [`speed`] parses.
pub fn speeds() -> String {
    let names = SPEEDS.map(|(simulated, real)| match real {
        1 => simulated.to_string(),
        _ => format!("1/{}", real / simulated),
    });
    names.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_all_listed_speeds() {
        for (i, text) in speeds().split(", ").enumerate() {
            assert_eq!(speed(text), Some(i), "{text}");
        }
        assert_eq!(speed("2/1000"), speed("1/500"));
        for bad in [
            "",
            "1/3",
            "0",
            "0/0",
            "-1",
            "1/0",
            "x",
            "99999999999999999999",
            "18446744073709551615/7",
        ] {
            assert_eq!(speed(bad), None, "{bad}");
        }
    }
}
