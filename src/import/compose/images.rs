//! What the well-known images start, and which version they have.

use super::container::{Container, file_name};
use super::placeholders::is_unknown;
use super::server::{ComposeAddress, Creation};
use super::shell;
use crate::redis::rules::Version;
use crate::scenario::MAX_NODES;

/// The script with which the official images start.
pub(super) const ENTRYPOINT: &str = "/usr/local/bin/docker-entrypoint.sh";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ImageKind {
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
    kind: ImageKind,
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
        let is_valkey = repository(&self.name).contains("valkey");
        let server = if is_valkey { "valkey" } else { "redis" };
        let number = self.tag_number();
        let major: Option<u32> = number.split('.').next().and_then(|major| major.parse().ok());
        let known = Version::ALL.into_iter().filter(|known| known.release().valkey == is_valkey);
        let known: Vec<Version> = known.collect();
        // Redis Stack ended with 7.4.
        let newest =
            if self.kind == ImageKind::Stack { Version::REDIS_74 } else { known[known.len() - 1] };
        // The tag of any other image is the version of that image.
        let Some(major) = major.filter(|major| self.kind != ImageKind::Other || *major >= 5) else {
            return ImageVersion { version: newest, is_named: false };
        };
        if let Ok(version) = Version::read(&format!("{server}-{number}")) {
            return ImageVersion { version, is_named: self.is_known() };
        }
        let fitting = known.iter().rfind(|known| known.release().number[0] <= major);
        ImageVersion { version: *fitting.unwrap_or(&known[0]), is_named: false }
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

pub(super) fn owned(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| word.to_string()).collect()
}

impl Container<'_> {
    /// Starts the container's program. Without one, or with options only, the image decides.
    pub fn run_entrypoint(&mut self, words: &[String]) {
        let has_own_entrypoint = self.entrypoint.is_empty() && self.has_file(ENTRYPOINT);
        if has_own_entrypoint {
            shell::run(self, &[&[ENTRYPOINT.into()], words].concat());
            return;
        }
        let words =
            if self.entrypoint.is_empty() { self.with_extra_flags(words) } else { words.to_vec() };
        match words.first() {
            Some(first) if !is_for_the_image(first) => shell::run(self, &words),
            _ => self.start_image(&words),
        }
    }

    /// Returns a command with the words that the entrypoint of Valkey's official image appends.
    pub fn with_extra_flags(&self, command: &[String]) -> Vec<String> {
        let is_official_valkey =
            self.image.kind == ImageKind::Server && repository(&self.image.name).contains("valkey");
        if !is_official_valkey {
            return command.to_vec();
        }
        let flags = self.variables.get("VALKEY_EXTRA_FLAGS").unwrap_or("");
        let flags = self.project.words(&self.service.name, "EXTRA_FLAGS", flags);
        [command, &flags].concat()
    }

    /// Starts the image's own program with these options.
    pub fn start_image(&mut self, options: &[String]) {
        match self.image.kind {
            ImageKind::Server => self.start_server(options),
            ImageKind::Stack => {
                let file = self.path_if_exists("/redis-stack.conf");
                self.start_server(&[file, options.to_vec(), self.words_of("ARGS")].concat());
            }
            ImageKind::BitnamiServer | ImageKind::BitnamiCluster => {
                self.start_bitnami_server(options)
            }
            ImageKind::BitnamiSentinel => self.start_bitnami_sentinel(options),
            ImageKind::Grokzen => self.start_grokzen(),
            ImageKind::ClientLibsTest => self.start_client_libs_test(options),
            ImageKind::Other => {
                let name = &self.image.name;
                let may_be_redis = name.contains("redis") || name.contains("valkey");
                let is_server_option = |word: &String| {
                    let option = word.trim_start_matches('-');
                    word.ends_with(".conf")
                        || ["cluster-enabled", "replicaof", "slaveof"].contains(&option)
                };
                if (may_be_redis || is_unknown(name)) && options.iter().any(is_server_option) {
                    self.start_server(options);
                }
            }
        }
    }

    /// Returns the first of the variables that is set, with the prefix `REDIS_` or `VALKEY_`.
    pub fn setting(&self, names: &[&str]) -> Option<String> {
        let all = names.iter().flat_map(|name| [format!("REDIS_{name}"), format!("VALKEY_{name}")]);
        all.filter_map(|name| self.variables.get(&name).map(String::from)).next()
    }

    pub fn setting_or(&self, names: &[&str], default: &str) -> String {
        self.setting(names).unwrap_or_else(|| default.into())
    }

    pub fn is_enabled(&self, name: &str, default: &str) -> bool {
        self.is_one_of(name, default, &["yes", "true", "1"], &["no", "false", "0"])
    }

    /// Returns whether a setting has a value of `wanted`. Warns unless it is one of those or of
    /// `others`.
    pub fn is_one_of(&self, name: &str, default: &str, wanted: &[&str], others: &[&str]) -> bool {
        let value = self.setting_or(&[name], default).to_lowercase();
        let is_wanted = wanted.contains(&value.as_str());
        if is_wanted || others.contains(&value.as_str()) {
            return is_wanted;
        }
        self.project.warn_unreadable(&self.service.name, name, &value);
        wanted.contains(&default)
    }

    pub fn words_of(&self, name: &str) -> Vec<String> {
        self.project.words(&self.service.name, name, &self.setting_or(&[name], ""))
    }

    /// Parses the number in a setting. Warns if it is none.
    pub fn parse_number(&self, setting: &str, value: &str) -> Option<usize> {
        self.project.number(&self.service.name, setting, value)
    }

    fn number(&self, name: &str, default: usize) -> usize {
        let number = self.variables.get(name).and_then(|value| self.parse_number(name, value));
        number.unwrap_or(default).min(usize::from(u16::MAX))
    }

    /// Returns the path as a list of one word if there is such a file, and otherwise no word.
    fn path_if_exists(&self, path: &str) -> Vec<String> {
        self.read(path).map(|_| path.to_string()).into_iter().collect()
    }

    fn start_grokzen(&mut self) {
        let replicas = self.number("SLAVES_PER_MASTER", 1);
        let nodes = self.number("MASTERS", 3) * (replicas + 1);
        let options =
            ["--cluster-enabled", "yes", "--cluster-node-timeout", "5000", "--appendonly", "yes"];
        let first = self.number("INITIAL_PORT", 7000);
        let nodes = self.start_many(first, nodes, &owned(&options));
        self.creations.push(Creation { nodes, replicas: Some(replicas) });
    }

    fn start_client_libs_test(&mut self, options: &[String]) {
        let is_cluster = self.is_enabled("CLUSTER", "no");
        let mut words = self.path_if_exists("/redis/config-default/redis.conf");
        words.extend_from_slice(options);
        if is_cluster {
            words.extend(owned(&["--cluster-enabled", "yes"]));
        }
        let count = self.number("NODES", if is_cluster { 3 } else { 1 });
        let nodes = self.start_many(self.number("PORT", 3000), count, &words);
        if is_cluster {
            self.creations.push(Creation { nodes, replicas: Some(self.number("REPLICAS", 0)) });
        }
    }

    /// Starts servers on consecutive ports, and returns their addresses.
    fn start_many(
        &mut self,
        first_port: usize,
        count: usize,
        words: &[String],
    ) -> Vec<ComposeAddress> {
        let mut addresses = Vec::new();
        // One too many is enough for the error.
        for port in (first_port..).take(count.min(MAX_NODES + 1)) {
            self.start_server(&[words, &["--port".into(), port.to_string()]].concat());
            addresses.push(ComposeAddress::read(&format!("localhost:{port}")));
        }
        addresses
    }
}

/// Returns whether the first word of a command is an argument for the image's own program.
pub(super) fn is_for_the_image(word: &str) -> bool {
    word.starts_with('-') || word.ends_with(".conf")
}
