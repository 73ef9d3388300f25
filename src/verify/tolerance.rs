//! How far a figure of the model may be from that of a real server.

/// The difference that does not count, as a share of the figure.
#[derive(Clone, Copy, Debug)]
pub struct Tolerance(pub f64);

impl Tolerance {
    /// For two builds or versions. A change of a few percent may be just what a patch costs.
    pub const NONE: Tolerance = Tolerance(0.0);
    /// For the model beside real servers or their recordings. Their timers tick at other moments,
    /// and a long run collects more such ticks than a short one.
    pub const OF_THE_MODEL: Tolerance = Tolerance(0.05);

    pub fn allows(self, difference: f64, figure: f64) -> bool {
        difference <= self.0 * figure.abs()
    }
}
