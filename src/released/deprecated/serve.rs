//! Deprecated aliases for items in `serve`.

pub use crate::operate::serve::{MAX_CONNECTIONS as MAX_GUESTS, send_command as order};

impl crate::operate::serve::universe::Claim {
    /// # Errors
    /// The file cannot be written.
    #[deprecated(note = "renamed to `publish`")]
    pub fn tell(
        &mut self,
        address: &crate::operate::serve::universe::Address,
    ) -> Result<(), String> {
        self.publish(address)
    }
}
