//! Deprecated aliases for items in `check`.

#[deprecated(note = "renamed to `Judgement`")]
pub type Held = crate::check::Judgement;

pub mod invariant {
    #[deprecated(note = "renamed to `Judgement`")]
    pub type Held = crate::check::Judgement;
}
