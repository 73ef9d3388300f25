//! The WebAssembly module's exports. Requests and replies are passed as JSON in the module's
//! memory.
//!
//! The page calls [`room`] to get a buffer, writes a request into it and calls [`ask`]. The result
//! holds the reply's address in its upper half and its length in the lower half. The reply stays
//! valid until the next call.

use std::cell::RefCell;

use serde_json::Value;

use super::Tab;

thread_local! {
    static REQUEST: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static REPLY: RefCell<String> = const { RefCell::new(String::new()) };
    static TAB: RefCell<Tab> = RefCell::default();
}

/// Returns a buffer for a request of `len` bytes.
#[unsafe(no_mangle)]
pub extern "C" fn room(len: usize) -> *mut u8 {
    REQUEST.with_borrow_mut(|r| {
        r.clear();
        r.resize(len, 0);
        r.as_mut_ptr()
    })
}

/// Handles the request in the buffer. Returns the reply's address in the upper 32 bits and its
/// length in the lower 32.
#[unsafe(no_mangle)]
pub extern "C" fn ask() -> u64 {
    let request: Value = REQUEST.with_borrow(|r| serde_json::from_slice(r)).unwrap_or_default();
    let reply = TAB.with_borrow_mut(|tab| tab.ask(&request));
    REPLY.with_borrow_mut(|r| {
        *r = reply.to_string();
        (r.as_ptr() as u64) << 32 | r.len() as u64
    })
}
