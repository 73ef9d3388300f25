//! Deprecated aliases for items in `base`.

use std::fmt::Display;

pub use crate::base::localized as said;
use crate::base::{Lang, lang::add_chinese};

pub type Said = crate::base::Localized;

impl crate::base::Localized {
    /// Returns the string with its placeholders `{0}`, `{1}` and so on filled in.
    #[deprecated(note = "the compiler cannot check these placeholders; use `format!`")]
    pub fn with(&self, lang: Lang, parts: &[&dyn Display]) -> String {
        let add = if lang == Lang::Zh { add_chinese } else { String::push_str };
        let mut out = String::new();
        let mut rest = self.get(lang);
        while let Some((before, after)) = rest.split_once('{') {
            add(&mut out, before);
            let (number, after) = after.split_once('}').unwrap_or(("", after));
            if let Some(part) = number.parse::<usize>().ok().and_then(|i| parts.get(i)) {
                add(&mut out, &part.to_string());
            }
            rest = after;
        }
        add(&mut out, rest);
        out
    }
}

pub mod lang {
    pub use super::{Said, said};
}

/// The methods of [`Address`](crate::base::Address), for addresses that are stored in an
/// `Ipv4Addr`.
pub mod address {
    use std::{net::Ipv4Addr, sync::Arc};

    use crate::base::Address;

    pub fn read(text: &str) -> Option<Ipv4Addr> {
        Address::parse_ip(text).map(Ipv4Addr::from)
    }

    pub fn host(text: &str) -> Ipv4Addr {
        Address::parse(text).into()
    }

    pub fn told(text: &str) -> Option<Ipv4Addr> {
        Address::from_reply(text).map(Ipv4Addr::from)
    }

    pub fn name(ip: Ipv4Addr) -> Option<Arc<str>> {
        Address::from(ip).host_name().map(Arc::from)
    }

    pub fn shown(ip: Ipv4Addr) -> String {
        Address::from(ip).to_string()
    }

    pub fn show(ip: Ipv4Addr, out: &mut String) {
        out.push_str(&shown(ip));
    }

    pub fn after(ip: Ipv4Addr, n: u32) -> Ipv4Addr {
        Address::from(ip).after(n).into()
    }

    pub fn is_loopback(ip: Ipv4Addr) -> bool {
        Address::from(ip).is_loopback()
    }
}
