//! Exports a run as a single HTML file containing the [`web`](crate::learn::web) page.

use super::Model;
use crate::base::Dur;
use crate::learn::web::page;

/// Maximum page size in bytes. Browsers fail to open anything larger.
pub const MAX_PAGE: usize = 256 << 20;

/// Returns an HTML page that replays the whole run.
pub fn page(m: &mut Model) -> String {
    page_within(m, usize::MAX).expect("no page is too large")
}

/// Like [`page()`], but gives up and returns `None` as soon as the page exceeds `most` bytes.
pub fn page_within(m: &mut Model, most: usize) -> Option<String> {
    let end = Dur(m.relative(m.end()).max(0) as u64);
    let session = page::plain(m.timeline().plan(), m.seed, end, m.lang);
    page::page(session, false, most).expect("the deployment has formed before")
}
