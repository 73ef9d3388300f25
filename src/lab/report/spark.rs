//! Text-based sparklines and bar charts.

/// Character set for charts in text reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Glyphs {
    #[default]
    Unicode,
    Ascii,
}

impl Glyphs {
    fn levels(self) -> &'static [char] {
        match self {
            Glyphs::Unicode => &['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'],
            Glyphs::Ascii => &['_', '.', ':', '-', '=', '+', '*', '#'],
        }
    }
}

/// Counts `values` into `bins` equal-width bins spanning `low..=high`. Out-of-range values go into
/// the nearest bin.
pub fn histogram(values: &[f64], low: f64, high: f64, bins: usize) -> Vec<usize> {
    let mut counts = vec![0; bins];
    let width = (high - low) / bins as f64;
    if bins > 0 && low.is_finite() && high.is_finite() {
        for v in values {
            let at = if width > 0.0 { ((v - low) / width).max(0.0) as usize } else { 0 };
            counts[at.min(bins - 1)] += 1;
        }
    }
    counts
}

/// Draws one character per count, from a space for zero to a full block for the maximum.
pub fn sparkline(counts: &[usize], glyphs: Glyphs) -> String {
    sparkline_up_to(counts, counts.iter().copied().max().unwrap_or(0), glyphs)
}

/// Like [`sparkline`], with a full block for `most`, so that several lines can share a scale.
pub(super) fn sparkline_up_to(counts: &[usize], most: usize, glyphs: Glyphs) -> String {
    let levels = glyphs.levels();
    let most = most.max(1);
    let draw = |&n: &usize| match n {
        0 => ' ',
        n => levels[(n * levels.len()).div_ceil(most).clamp(1, levels.len()) - 1],
    };
    counts.iter().map(draw).collect()
}

/// Draws the distribution of `values` between `low` and `high` in `width` characters.
pub fn spark(values: &[f64], low: f64, high: f64, width: usize, glyphs: Glyphs) -> String {
    sparkline(&histogram(values, low, high, width), glyphs)
}

/// Draws a bar `width` characters wide for a fraction from 0 to 1. With Unicode, the resolution is
/// an eighth of a character.
pub fn bar(share: f64, width: usize, glyphs: Glyphs) -> String {
    const EIGHTHS: [char; 8] = [' ', '▏', '▎', '▍', '▌', '▋', '▊', '▉'];
    let share = if share.is_finite() { share.clamp(0.0, 1.0) } else { 0.0 };
    match glyphs {
        Glyphs::Ascii => {
            let full = (share * width as f64).round() as usize;
            "#".repeat(full) + &".".repeat(width - full)
        }
        Glyphs::Unicode => {
            let eighths = (share * (width * 8) as f64).round() as usize;
            let mut text = "█".repeat(eighths / 8);
            let rest = eighths % 8;
            if rest > 0 {
                text.push(EIGHTHS[rest]);
            }
            format!("{text:<width$}")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn histograms_count_all_values() {
        assert_eq!(histogram(&[0.0, 1.0, 2.0, 3.0, 4.0], 0.0, 4.0, 4), [1, 1, 1, 2]);
        assert_eq!(histogram(&[-9.0, 99.0], 0.0, 4.0, 2), [1, 1]);
        assert_eq!(histogram(&[5.0, 5.0], 5.0, 5.0, 3), [2, 0, 0]);
        assert_eq!(histogram(&[1.0], f64::NAN, 1.0, 2), [0, 0]);
        assert!(histogram(&[1.0], 0.0, 1.0, 0).is_empty());
    }

    #[test]
    fn sparklines_scale_to_the_maximum() {
        assert_eq!(sparkline(&[0, 1, 4, 8], Glyphs::Unicode), " ▁▄█");
        assert_eq!(sparkline(&[0, 1, 4, 8], Glyphs::Ascii), " _-#");
        assert_eq!(sparkline(&[0, 0], Glyphs::Ascii), "  ");
        // One in a thousand is still visible.
        assert_eq!(sparkline(&[1, 1000], Glyphs::Unicode), "▁█");
        assert_eq!(spark(&[1.0, 2.0, 2.0], 0.0, 4.0, 4, Glyphs::Ascii), " -# ");
    }

    #[test]
    fn bars_have_a_fixed_width() {
        assert_eq!(bar(0.5, 4, Glyphs::Unicode), "██  ");
        assert_eq!(bar(0.3, 4, Glyphs::Unicode), "█▎  ");
        assert_eq!(bar(0.3, 4, Glyphs::Ascii), "#...");
        assert_eq!(
            (bar(9.0, 2, Glyphs::Ascii), bar(f64::NAN, 2, Glyphs::Ascii)),
            ("##".into(), "..".into())
        );
    }
}
