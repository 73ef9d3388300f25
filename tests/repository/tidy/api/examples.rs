//! Tests the checks themselves on small libraries.

use super::{Library, Listing, Shapes, macros};

const RELEASED: &str = "
    #[doc(hidden)]
    pub mod world {
        pub enum Fact { Killed, Moved { ip: u32 }, Said(String) }
        #[non_exhaustive] pub enum Open { First }
        pub struct Step { pub at: u64 }
        pub struct World { secret: u8 }
        impl World {
            pub fn addr(&self) -> crate::redis::Addr {}
            pub fn token(&self) -> inner::Token {}
        }
        mod inner { pub struct Token(pub i8); }
        macro_rules! kinds {
            ($name:ident: $($variant:ident $(($ty:ty))? = $text:literal),*) => {
                pub enum $name { $($variant $(($ty))?,)* }
            };
        }
        kinds!(Kind: Up = 1, Down(bool) = 2);
    }
    pub mod redis {
        pub struct Addr { pub ip: Ipv4Addr }
        impl Addr { pub fn text(&self) {} }
        pub struct Internal { pub count: usize }
    }";

fn library(code: &str) -> Library {
    let mut library = Library::parse(code);
    macros::expand_types(&mut library);
    library
}

/// Returns the breaks that are found after a change to [`RELEASED`].
fn breaks_after(old: &str, new: &str) -> Vec<String> {
    assert!(RELEASED.contains(old), "{old}");
    let released = library(RELEASED);
    let released = Listing::new(&released);
    let now = library(&RELEASED.replace(old, new));
    let now = Listing::new(&now);
    let mut found: Vec<String> = released.lines.iter().cloned().collect();
    found.retain(|line| !now.has(line));
    let shapes = Shapes::new(&now);
    found.extend(Shapes::new(&released).lines.iter().filter_map(|line| shapes.growth(line)));
    found
}

#[test]
fn finds_types_that_grew_or_changed() {
    for (old, new, message) in [
        ("Killed", "Killed, Paused", "world::Fact has a new variant: Paused"),
        ("Killed", "Killed(u8)", "world::Fact::Killed has a new field: 0"),
        ("ip: u32", "ip: u32, port: u16", "world::Fact::Moved has a new field: port"),
        ("pub enum F", "#[non_exhaustive] pub enum F", "world::Fact has become non_exhaustive"),
        ("Said", "#[non_exhaustive] Said", "world::Fact::Said has become non_exhaustive"),
        ("pub struct S", "#[non_exhaustive] pub struct S", "world::Step has become non_exhaustive"),
        ("at: u64", "at: u64, pub by: u8", "world::Step has a new field: by"),
        ("at: u64", "at: u64, by: u8", "world::Step has a new field: by"),
        ("Up = 1", "Up = 1, Tilt = 3", "world::Kind has a new variant: Tilt"),
        ("$name { ", "$name { Other, ", "world::Kind has a new variant: Other"),
        ("Down(bool)", "Down(u8)", "field world::Kind::Down.0: bool"),
        ("Ipv4Addr", "IpAddr", "field redis::Addr.ip: Ipv4Addr"),
        ("Ipv4Addr", "Ipv4Addr, port: u16", "redis::Addr has a new field: port"),
        ("pub fn text", "fn text", "fn redis::Addr::text(&self)"),
        ("at: u64", "at: crate::redis::Addr", "field world::Step.at: u64"),
        ("pub fn text", "#[doc(hidden)] pub fn text", "fn redis::Addr::text(&self)"),
        ("pub i8", "pub u8", "field _::Token.0: i8"),
    ] {
        assert_eq!(breaks_after(old, new), [message]);
    }
}

#[test]
fn lets_open_and_internal_types_change() {
    for (old, new) in [
        ("First", "First, Second"),
        ("secret: u8", "secret: u16, pub more: u8"),
        ("count: usize", "other: u8, more: u8"),
        ("inner", "renamed"),
        ("Said(String) }", "Said(String) } pub enum New { One }"),
    ] {
        assert_eq!(breaks_after(old, new), [""; 0]);
    }
}

#[test]
fn accepts_changes_that_break_no_program() {
    let library = Library::parse(
        "pub mod world {
             pub use crate::old::world::*;
             pub struct Host { pub at: Time, pub hosts: Vec<Host> }
             impl Host { pub fn new(at: Time, name: &str) -> Self {} }
             pub use crate::clock::Time;
             pub mod plan {}
         }
         pub mod clock { pub struct Time(pub u64); pub type Times = Vec<Time>; pub fn all() -> \
         Times {} }
         mod old {
             pub mod world {
                 pub type Node = crate::world::Host;
                 pub use crate::clock::all as times;
                 impl Node { pub fn made(at: crate::clock::Time) -> Node {} }
                 pub mod plan { pub struct Unreachable; }
             }
         }",
    );
    let now = Listing::new(&library);
    for line in [
        "struct world::Node",
        "field world::Node.at: Time",
        "field world::Host.hosts: Vec<Node>",
        "fn world::Node::new(Time, &str) -> Node",
        "fn world::Host::new(clock::Time, &'a str) -> Host",
        "fn world::Host::made(Time) -> Self",
        "fn world::times() -> Vec<Time>",
        "type clock::Times = Vec<Time>",
    ] {
        assert!(now.has(line), "{line}");
    }
    for line in [
        "field world::Host.at: u64",
        "field world::Host.hosts: Vec<Time>",
        "fn world::Host::new(Time) -> Self",
        "fn world::Host::new(Time, &'static str) -> Host",
        "fn world::times() -> Vec<u64>",
        "struct world::plan::Unreachable",
        "struct old::world::Node",
    ] {
        assert!(!now.has(line), "{line}");
    }
}
