//! A model of a container: its variables and files, and the servers that it would start.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::images::Image;
use super::placeholders::shown;
use super::server::{Creation, ServerConfig};
use super::service::{ComposeService, MountSource};
use super::variables::Variables;
use super::{Project, dockerfile};
use engine::base::{Dur, Error};

/// The working directory of the official images.
const DATA_DIR: &str = "/data";
/// The folders in which programs are looked for.
const PATH: [&str; 4] = ["/usr/local/bin", "/usr/bin", "/bin", "/"];

pub(super) struct Container<'a> {
    pub project: &'a Project,
    pub service: &'a ComposeService,
    /// The image that it runs, or on which its Dockerfile is based.
    pub image: Image,
    pub entrypoint: Vec<String>,
    pub command: Vec<String>,
    pub variables: Variables,
    pub dir: String,
    /// Files and folders by their absolute path.
    files: BTreeMap<String, MountSource>,
    pub servers: Vec<ServerConfig>,
    pub ports: BTreeSet<u16>,
    pub creations: Vec<Creation>,
    /// The configuration files, scripts and Dockerfiles that were needed and not found.
    pub missing: Vec<String>,
    /// The error of the first of them that exists, but is not text.
    pub undecodable: Option<Error>,
    /// Whether a script started a server or changed a file in a way that could not be followed.
    pub is_uncertain: bool,
    /// The results of `$(...)` in its scripts. A host name among them represents its address.
    pub computed: BTreeSet<String>,
    /// The time that its scripts have slept so far.
    pub slept: Dur,
    /// Whether it has started a daemon, and since then nothing that may keep running.
    pub exits_after_daemon: bool,
}

/// Works out what the containers of a service would do.
pub(super) fn start<'a>(project: &'a Project, service: &'a ComposeService) -> Container<'a> {
    let mut container = Container {
        project,
        service,
        image: Image::named(&service.image),
        entrypoint: Vec::new(),
        command: Vec::new(),
        variables: Variables::default(),
        dir: DATA_DIR.into(),
        files: BTreeMap::new(),
        servers: Vec::new(),
        ports: BTreeSet::new(),
        creations: Vec::new(),
        missing: service.missing.clone(),
        undecodable: None,
        is_uncertain: false,
        computed: BTreeSet::new(),
        slept: Dur::ZERO,
        exits_after_daemon: false,
    };
    if let Some(build) = &service.build {
        dockerfile::apply(&mut container, build);
    }
    container.variables.set("HOSTNAME", &service.name);
    container.variables.extend(service.environment.clone());
    if let Some(dir) = &service.working_dir {
        container.dir = container.absolute(dir);
    }
    for (target, source) in &service.mounts {
        container.put_file(target, source.clone());
    }
    if let Some(entrypoint) = &service.entrypoint {
        container.entrypoint = entrypoint.clone();
        container.command.clear();
    }
    if let Some(command) = &service.command {
        container.command = command.clone();
    }
    let words = [container.entrypoint.clone(), container.command.clone()].concat();
    container.run_entrypoint(&words);
    container
}

impl Container<'_> {
    /// Returns whether it has an image of Redis, and runs something other than a server or the
    /// creation of a cluster.
    pub fn runs_unknown_program(&self) -> bool {
        self.image.is_known() && self.servers.is_empty() && self.creations.is_empty()
    }

    /// Records that a program may run for as long as the container is wanted.
    pub fn keep_running(&mut self) {
        self.exits_after_daemon = false;
    }

    /// Records that supervisord restarts the servers from this index on.
    pub fn supervise(&mut self, first: usize) {
        for server in &mut self.servers[first..] {
            server.is_supervised = !server.is_daemon();
        }
    }

    /// Returns a path from the root, without `.` and `..`.
    pub fn absolute(&self, path: &str) -> String {
        let base = if path.starts_with('/') { "" } else { &self.dir };
        let mut parts = Vec::new();
        for part in base.split('/').chain(path.split('/')) {
            match part {
                "" | "." => {}
                ".." => {
                    parts.pop();
                }
                part => parts.push(part),
            }
        }
        self.project.budget.spend(base.len());
        format!("/{}", parts.join("/"))
    }

    pub fn put_file(&mut self, path: &str, source: MountSource) {
        self.files.insert(self.absolute(path), source);
    }

    /// Returns the places that a file may come from, the most specific one first.
    fn sources(&self, path: &str) -> Vec<MountSource> {
        let path = self.absolute(path);
        let mut sources = Vec::new();
        for folder in Path::new(&path).ancestors() {
            let rest = Path::new(&path).strip_prefix(folder).unwrap_or(Path::new(""));
            let is_exact = rest.as_os_str().is_empty();
            match folder.to_str().and_then(|folder| self.files.get(folder)) {
                Some(source) if is_exact => return vec![source.clone()],
                Some(MountSource::Path(host)) => sources.push(MountSource::Path(host.join(rest))),
                _ => {}
            }
            if !self.project.budget.spend(path.len()) {
                break;
            }
        }
        sources
    }

    /// Returns whether there is such a file, or would be if the project were complete.
    pub fn has_file(&self, path: &str) -> bool {
        self.files.contains_key(&self.absolute(path)) || self.read(path).is_some()
    }

    pub fn read(&self, path: &str) -> Option<String> {
        self.sources(path).iter().find_map(|source| self.text_of(source))
    }

    pub fn text_of(&self, source: &MountSource) -> Option<String> {
        match source {
            MountSource::Path(host) => self.project.read(host).ok()?,
            MountSource::Text(text) => self.project.budget.spend(text.len()).then(|| text.clone()),
        }
    }

    /// Like [`Container::read`], but remembers a file that is not there.
    pub fn read_required(&mut self, path: &str) -> Option<String> {
        let text = self.read(path);
        if text.is_none() {
            let name = match self.sources(path).first() {
                Some(MountSource::Path(host)) => {
                    self.undecodable = self.undecodable.take().or(self.project.read(host).err());
                    host.display().to_string()
                }
                _ => path.to_string(),
            };
            self.missing.push(shown(&name));
        }
        text
    }

    /// Copies a file, even if it is missing, so that messages can name its place on the host.
    pub fn copy(&mut self, from: &str, to: &str) {
        let text = self.read(from).map(MountSource::Text);
        if let Some(source) = text.or(self.sources(from).into_iter().next()) {
            self.put_file(to, source);
        }
    }

    /// Returns the text of a program, if it is a shell script of the project.
    pub fn script(&self, program: &str) -> Option<String> {
        let mut text = self.read(program);
        if !program.contains('/') {
            text = PATH.iter().find_map(|dir| self.read(&format!("{dir}/{program}"))).or(text);
        }
        text.filter(|text| {
            let first = text.lines().next().unwrap_or_default();
            !first.starts_with("#!") || first.contains("sh")
        })
    }
}

/// Returns the last part of a path.
pub(super) fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}
