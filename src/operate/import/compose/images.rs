//! The well-known images, and the versions that their tags name.

use super::container::file_name;
use engine::redis::rules::Version;

/// The tag of an unknown image is its own version. From this major version on, it is taken to be
/// that of its server too.
const MIN_PLAUSIBLE_MAJOR: u32 = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ImageKind {
    /// Starts one server, and passes options on to it.
    Server,
    /// Like `Server`, with options from `REDIS_ARGS`.
    Stack,
    BitnamiServer,
    BitnamiSentinel,
    BitnamiCluster,
    /// `grokzen/redis-cluster`, a whole cluster in one container.
    Grokzen,
    /// `redislabs/client-libs-test`, any number of servers in one container.
    ClientLibsTest,
    Other,
}

#[derive(Clone, Debug)]
pub(super) struct Image {
    /// The name as it is written, with its tag.
    pub name: String,
    pub kind: ImageKind,
}

/// The version to simulate for an image.
pub(super) struct ImageVersion {
    pub version: Version,
    /// Whether the tag names it. Otherwise, it is a guess.
    pub is_named: bool,
}

impl Image {
    pub fn named(name: &str) -> Image {
        let is_bitnami = name.contains("bitnami");
        let kind = match repository(name).replace("valkey", "redis").as_str() {
            "redis" if is_bitnami => ImageKind::BitnamiServer,
            "redis-sentinel" if is_bitnami => ImageKind::BitnamiSentinel,
            "redis-cluster" if is_bitnami => ImageKind::BitnamiCluster,
            "redis-cluster" if name.contains("grokzen") => ImageKind::Grokzen,
            "redis" | "redis-bundle" => ImageKind::Server,
            "redis-stack" | "redis-stack-server" => ImageKind::Stack,
            "client-libs-test" => ImageKind::ClientLibsTest,
            _ => ImageKind::Other,
        };
        Image { name: name.into(), kind }
    }

    pub fn version(&self) -> ImageVersion {
        let mut known = Version::ALL.to_vec();
        known.retain(|version| version.release().valkey == self.is_valkey());
        let [oldest, .., newest] = known[..] else {
            unreachable!("each server has several versions")
        };
        let guess = |version| ImageVersion { version, is_named: false };
        let Some(major) = self.major_version() else {
            // Redis Stack ended with 7.4.
            return guess(if self.kind == ImageKind::Stack { Version::REDIS_74 } else { newest });
        };
        let server = if self.is_valkey() { "valkey" } else { "redis" };
        if let Ok(version) = Version::read(&format!("{server}-{}", self.tag_number())) {
            return ImageVersion { version, is_named: self.is_known() };
        }
        let fitting = known.into_iter().rfind(|version| {
            let [its_major, ..] = version.release().number;
            its_major <= major
        });
        guess(fitting.unwrap_or(oldest))
    }

    /// Returns the major version of the server, if the tag has one.
    fn major_version(&self) -> Option<u32> {
        let major = self.tag_number().split('.').next()?.parse().ok()?;
        (self.is_known() || major >= MIN_PLAUSIBLE_MAJOR).then_some(major)
    }

    pub fn is_valkey(&self) -> bool {
        repository(&self.name).contains("valkey")
    }

    /// Returns `7.2` for `redis:7.2-alpine`.
    fn tag_number(&self) -> &str {
        let tag = file_name(self.name.split('@').next().unwrap_or_default()).split_once(':');
        let tag = tag.map_or("", |(_, tag)| tag.trim_start_matches('v'));
        tag.split(|c: char| !c.is_ascii_digit() && c != '.').next().unwrap_or("")
    }

    /// Returns whether it is so old that its sentinels resolve host names without being told to.
    pub fn is_before_6_2(&self) -> bool {
        let numbers: Vec<u32> =
            self.tag_number().split('.').map_while(|n| n.parse().ok()).collect();
        matches!(numbers[..], [0..=5, ..] | [6, 0, ..])
    }

    pub fn writes_sentinel_conf(&self) -> bool {
        self.kind == ImageKind::BitnamiSentinel
    }

    /// Returns whether its server is known to be the first process of the container.
    pub fn ends_with_its_server(&self) -> bool {
        use ImageKind::{BitnamiSentinel, BitnamiServer, Server};
        matches!(self.kind, Server | BitnamiServer | BitnamiSentinel)
    }

    pub fn is_bitnami(&self) -> bool {
        use ImageKind::{BitnamiCluster, BitnamiSentinel, BitnamiServer};
        matches!(self.kind, BitnamiServer | BitnamiSentinel | BitnamiCluster)
    }

    /// Returns whether its servers may load modules without being told to.
    pub fn has_modules(&self) -> bool {
        let is_redis_8 = !self.is_valkey() && self.major_version().is_none_or(|major| major >= 8);
        is_redis_8 || self.kind == ImageKind::Stack || self.name.contains("bundle")
    }

    pub fn is_bitnami_cluster(&self) -> bool {
        self.kind == ImageKind::BitnamiCluster
    }

    pub fn is_known(&self) -> bool {
        self.kind != ImageKind::Other
    }
}

/// Returns `redis` for `docker.io/library/redis:7`.
fn repository(image: &str) -> &str {
    file_name(image).split([':', '@']).next().unwrap_or_default()
}
