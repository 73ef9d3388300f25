//! Stands in for a module of tests that this system cannot compile or run, so that it is listed.

#[test]
#[ignore = "needs Linux"]
fn all() {
    panic!("the tests of {} need Linux", module_path!());
}
