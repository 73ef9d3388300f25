//! What the well-known images start. Bitnami's are in `bitnami`.

use super::container::Container;
use super::images::ImageKind;
use super::placeholders::{UNKNOWN, is_unknown};
use super::server::{ComposeAddress, Creation};
use super::shell;
use scenario::MAX_NODES;

/// The script with which the official images start.
pub(super) const ENTRYPOINT: &str = "/usr/local/bin/docker-entrypoint.sh";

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
        let is_official_valkey = self.image.kind == ImageKind::Server && self.image.is_valkey();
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
                let file = [file, owned(&["--protected-mode", "no"])].concat();
                self.start_server(&[file, options.to_vec(), self.words_of("ARGS")].concat());
            }
            ImageKind::BitnamiServer | ImageKind::BitnamiCluster => {
                self.start_bitnami_server(options)
            }
            ImageKind::BitnamiSentinel => self.start_bitnami_sentinel(options),
            ImageKind::Grokzen => self.start_grokzen(),
            ImageKind::ClientLibsTest => self.start_client_libs_test(options),
            ImageKind::Other => self.start_unknown_image(options),
        }
        if !self.image.ends_with_its_server() {
            self.keep_running();
        }
    }

    /// Assumes that the image starts a server if both its name and its options suggest one.
    fn start_unknown_image(&mut self, options: &[String]) {
        let name = &self.image.name;
        let may_be_redis = name.contains("redis") || name.contains("valkey") || is_unknown(name);
        if may_be_redis && options.iter().any(|word| is_server_option(word)) {
            self.start_server(options);
        }
    }

    /// Returns the path as a list of one word if there is such a file, and otherwise no word.
    fn path_if_exists(&self, path: &str) -> Vec<String> {
        if self.read(path).is_some() { vec![path.into()] } else { Vec::new() }
    }

    fn start_grokzen(&mut self) {
        let replicas = self.number("SLAVES_PER_MASTER", 1);
        let nodes = self.number("MASTERS", 3) * (replicas + 1);
        let options =
            ["--cluster-enabled", "yes", "--cluster-node-timeout", "5000", "--appendonly", "yes"];
        let first = self.number("INITIAL_PORT", 7000);
        let nodes = self.start_many(first, nodes, &owned(&options));
        self.supervise(0);
        self.creations.push(Creation::by_image(nodes, Some(replicas)));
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
            self.creations.push(Creation::by_image(nodes, Some(self.number("REPLICAS", 0))));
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

impl Creation {
    /// An image that creates its own cluster knows the password, and whether to use TLS.
    pub fn by_image(nodes: Vec<ComposeAddress>, replicas: Option<usize>) -> Creation {
        Creation { nodes, replicas, password: Some(UNKNOWN.into()), uses_tls: None }
    }
}

/// Returns whether the first word of a command is an argument for the image's own program.
pub(super) fn is_for_the_image(word: &str) -> bool {
    word.starts_with('-') || word.ends_with(".conf")
}

pub(super) fn owned(words: &[&str]) -> Vec<String> {
    words.iter().map(|word| word.to_string()).collect()
}

fn is_server_option(word: &str) -> bool {
    let option = word.trim_start_matches('-');
    word.ends_with(".conf") || ["cluster-enabled", "replicaof", "slaveof"].contains(&option)
}
