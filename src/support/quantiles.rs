//! Quantiles, by definition 7 of Hyndman and Fan, "Sample Quantiles in Statistical Packages", The
//! American Statistician 50 (1996). The recorder uses the same.

/// Returns the values in ascending order.
pub fn sorted(values: &[f64]) -> Vec<f64> {
    let mut sorted = values.to_vec();
    sorted.sort_unstable_by(f64::total_cmp);
    sorted
}

/// Returns the quantile `q` (0 to 1) of sorted values, interpolating linearly between neighbours
/// (definition 7 of Hyndman and Fan). `None` if there are no values.
pub fn quantile(sorted: &[f64], q: f64) -> Option<f64> {
    let Position { lower, upper, between } = position(sorted.len(), q)?;
    Some(sorted[lower] + (sorted[upper] - sorted[lower]) * between)
}

/// Where a quantile lies among sorted values.
#[derive(Clone, Copy)]
pub struct Position {
    /// The indices of the two values around it.
    pub lower: usize,
    pub upper: usize,
    /// How far it is from the lower value to the upper one, from 0 to 1.
    pub between: f64,
}

/// Returns the position of the quantile `q` among `n` sorted values. `None` if `n` is 0.
pub fn position(n: usize, q: f64) -> Option<Position> {
    let last = n.checked_sub(1)?;
    let at = last as f64 * q.clamp(0.0, 1.0);
    let lower = (at.floor() as usize).min(last);
    Some(Position { lower, upper: (lower + 1).min(last), between: at - lower as f64 })
}
