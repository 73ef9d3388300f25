//! Shares, sizes and bars. Times are written by [`Dur::readable`](engine::base::Dur::readable).

const EIGHTHS: [&str; 8] = ["", "▏", "▎", "▍", "▌", "▋", "▊", "▉"];

/// Writes a share in whole per cent. Only none and all are `0%` and `100%`.
pub fn percent(part: u64, whole: u64) -> String {
    match scaled(part, whole, 100) {
        0 if part > 0 => "<1%".into(),
        100 if part < whole => ">99%".into(),
        share => format!("{share}%"),
    }
}

/// Like [`percent`], with two digits even for a small share: `12%`, `0.041%`.
pub fn fine_percent(part: u64, whole: u64) -> String {
    for places in (1..=4).rev() {
        let unit = 10u64.pow(places);
        let share = scaled(part, whole, 100 * unit) as u64;
        if part > 0 && share < 100 {
            let sign = if share == 0 { "<" } else { "" };
            let fraction = share.max(1) % unit;
            let width = places as usize;
            return format!("{sign}{}.{fraction:0width$}%", share / unit);
        }
    }
    percent(part, whole)
}

/// Writes a size with three digits, in the units of redis.conf: `512 B`, `1.50 GiB`.
pub fn bytes(count: u64) -> String {
    for (unit, size) in [("TiB", 1 << 40), ("GiB", 1 << 30), ("MiB", 1 << 20), ("KiB", 1 << 10)] {
        let hundredths = scaled(count, size, 100);
        let whole = hundredths / 100;
        let fraction = hundredths % 100;
        let number = match whole {
            0 => continue,
            _ if fraction == 0 => whole.to_string(),
            1..10 => format!("{whole}.{fraction:02}"),
            10..100 => format!("{whole}.{}", fraction / 10),
            _ => scaled(count, size, 1).to_string(),
        };
        return format!("{number} {unit}");
    }
    format!("{count} B")
}

/// Draws a bar that is `columns` wide if `part` is `whole`.
pub fn bar(part: u64, whole: u64, columns: usize) -> String {
    let eighths = scaled(part.min(whole), whole, columns as u64 * 8) as usize;
    "█".repeat(eighths / 8) + EIGHTHS[eighths % 8]
}

/// A bar on a track of a fixed width. It has two parts, so that each can get its own colour.
pub struct ProgressTrack {
    pub filled: String,
    pub empty: String,
}

impl ProgressTrack {
    /// Rounds up to whole columns, so that even the smallest share is visible.
    pub fn new(part: u64, whole: u64, columns: usize) -> ProgressTrack {
        let filled = (part.min(whole) * columns as u64).div_ceil(whole.max(1)) as usize;
        ProgressTrack { filled: "█".repeat(filled), empty: "░".repeat(columns - filled) }
    }
}

/// Replaces bars and the micro sign, for a terminal that has only ASCII.
pub fn ascii(text: &str) -> String {
    text.replace(|c| ('▁'..='▏').contains(&c), "#").replace("µs", "us")
}

/// Returns `part / whole * scale`, rounded.
fn scaled(part: u64, whole: u64, scale: u64) -> u128 {
    let whole = u128::from(whole.max(1));
    (u128::from(part) * u128::from(scale) + whole / 2) / whole
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_and_small_shares_keep_their_significant_digits() {
        let sizes = [0, 1000, 1536, 20 << 30, 12_345_678, 345_678_901].map(bytes);
        assert_eq!(sizes, ["0 B", "1000 B", "1.50 KiB", "20 GiB", "11.7 MiB", "330 MiB"]);
        let shares = [0, 1, 410, 520_000, 1_200_000].map(|part| fine_percent(part, 10_000_000));
        assert_eq!(shares, ["0%", "<0.0001%", "0.0041%", "5.2%", "12%"]);
    }

    #[test]
    fn shares_are_not_rounded_to_none_or_all() {
        let shares = [0, 1, 284, 999, 1000].map(|part| percent(part, 1000));
        assert_eq!(shares, ["0%", "<1%", "28%", ">99%", "100%"]);
        assert_eq!(bar(28, 100, 20), "█████▋");
    }
}
