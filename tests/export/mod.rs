//! `slotscope export`.

mod deploy;
mod long;

use crate::support::program::{output, program};

#[test]
fn web_sites_and_pages_need_the_engine_to_run() {
    let dir = tempfile::tempdir().expect("a folder");
    let site = dir.path().join("site");
    let page = dir.path().join("page.html");
    let exported = |option: &str, to: &std::path::Path| {
        output(&mut program([
            "export".as_ref(),
            "sandbox".as_ref(),
            option.as_ref(),
            to.as_os_str(),
        ]))
    };
    let (page, whole) = (exported("--html", &page), exported("--site", &site));
    assert_eq!(page.code, Some(0), "{}", page.err);
    if site.join("engine.js").exists() {
        assert!(site.join("index.html").exists() && page.err.is_empty(), "{}", page.err);
    } else {
        assert!(whole.code == Some(2) && whole.err.contains("book/engine.sh"), "{}", whole.err);
        assert!(page.err.contains("readers can replay the run but not change it"), "{}", page.err);
    }
}
