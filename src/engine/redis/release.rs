//! Finds the simulated version for a release such as 7.2.4, and detects the version in pasted
//! output.

use super::rules::Version;
pub use crate::base::Release;

impl Release {
    /// Returns the simulated version for this release, or `None` if it predates Redis 6.2 or Valkey
    /// 7.2.
    pub fn version(self) -> Option<Version> {
        let first = if self.valkey { [7, 2, 0] } else { [6, 2, 0] };
        (self.number >= first).then_some(Version(self))
    }
}

impl Version {
    /// Detects the version from pasted output, using the version number in INFO or details that
    /// only newer versions print.
    pub fn detect(text: &str) -> Option<Version> {
        let number = |field: &str| text.lines().find_map(|line| line.trim().strip_prefix(field));
        let version = |server, number| Release::of(Some(server), number).and_then(Release::version);
        if let Some(found) = number("valkey_version:").and_then(|n| version("valkey", n.trim())) {
            return Some(found);
        }
        if let Some(found) = number("redis_version:").and_then(|n| version("redis", n.trim())) {
            return Some(found);
        }
        let has = |word: &str| text.contains(word);
        if has("valkey") {
            Some(Version::VALKEY_80)
        } else {
            has("shard-id=").then_some(Version::REDIS_72)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_versions_from_pasted_output() {
        for (text, version) in [
            ("a 10.0.0.1:7000@17000 master - 0 1 2 connected 0-99", None),
            ("a 10.0.0.1:7000@17000,,shard-id=b3 master - 0 1 2 connected", Some("redis-7.2")),
            ("a 10.0.0.1:7000@17000,valkey-0.prod master - 0 1 2 connected", Some("valkey-8.0")),
            ("# Server\r\nredis_version:7.2.4\r\nvalkey_version:9.0.1\r\n", Some("valkey-9.0.1")),
            ("redis_version:6.2.5", Some("redis-6.2.5")),
        ] {
            assert_eq!(Version::detect(text).map(Version::name).as_deref(), version, "{text}");
        }
    }

    #[test]
    fn finds_the_version_of_a_server() {
        for (line, name, version) in [
            (
                "Redis server v=6.2.5 sha=00000000:0 malloc=jemalloc-5.1.0",
                "Redis 6.2.5",
                Some("redis-6.2.5"),
            ),
            ("Valkey server v=7.2.13 sha=00000000:0", "Valkey 7.2.13", Some("valkey-7.2.13")),
            ("Valkey server v=10.0.0-rc1 sha=0", "Valkey 10.0.0", Some("valkey-10.0.0")),
            ("Redis server v=5.0.7 sha=00000000:0", "Redis 5.0.7", None),
        ] {
            let release = Release::of_server(line).expect(line);
            let found = release.version().map(Version::name);
            assert_eq!((release.to_string().as_str(), found.as_deref()), (name, version));
        }
        assert_eq!(Release::of_server("redis-cli 7.0.15"), None);
        let version = |server, number| Release::of(server, number).and_then(Release::version);
        assert_eq!(
            [version(None, "9.1.0"), version(None, "7.4.1")],
            [Some(Version::VALKEY_91), Some(Version::REDIS_74)]
        );
        assert_eq!(version(None, ""), None);
    }
}
