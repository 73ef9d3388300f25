//! Judges the lanes by the state of the world.
