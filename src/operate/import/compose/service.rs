//! The services of a compose file, as far as they decide which servers run and how they are found.

use std::path::{Path, PathBuf};

use super::placeholders::shown;
use super::restart::RestartPolicy;
use super::yaml::Yaml;
use super::{MAX_DEPTH, Project};
use engine::base::{Error, error, text, tr};
use scenario::{MAX_NODES, Remarks};
use support::grouped;

/// The files that Compose merges into the main one without being asked.
const OVERRIDES: [&str; 4] = [
    "compose.override.yaml",
    "compose.override.yml",
    "docker-compose.override.yaml",
    "docker-compose.override.yml",
];

#[derive(Clone, Debug, Default)]
pub(super) struct ComposeService {
    pub name: String,
    pub image: String,
    pub build: Option<Build>,
    pub entrypoint: Option<Vec<String>>,
    pub command: Option<Vec<String>>,
    pub environment: Vec<(String, String)>,
    /// The files of `env_file` that were not found.
    pub missing: Vec<String>,
    pub working_dir: Option<String>,
    /// The paths in the container, each with what is there.
    pub mounts: Vec<(String, MountSource)>,
    pub volumes: Vec<Volume>,
    /// The folders that are kept in memory, and so are empty after a restart.
    pub tmpfs: Vec<String>,
    /// The host names and addresses by which other containers reach it.
    pub addresses: Vec<String>,
    /// Those of `addresses` that exist in only one network.
    pub aliases: Vec<Alias>,
    pub network_mode: NetworkMode,
    /// Empty on the network of the host.
    pub networks: Vec<String>,
    /// Whether it may reach hosts that are not in the file by a plain name.
    pub knows_other_hosts: bool,
    pub published: Vec<PortMapping>,
    /// The number of containers, if it is given.
    pub copies: Option<usize>,
    pub has_profile: bool,
    pub restart: RestartPolicy,
}

impl ComposeService {
    /// Returns a name that is the same for the containers that share a loopback interface.
    /// `container` is the name of one of the service's own.
    pub fn namespace<'a>(&'a self, container: &'a str) -> &'a str {
        match &self.network_mode {
            NetworkMode::Own => container,
            NetworkMode::Host => "",
            NetworkMode::Joins(service) => service,
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum NetworkMode {
    #[default]
    Own,
    Host,
    Joins(String),
}

/// A host name or static IP address in one network.
#[derive(Clone, Debug)]
pub(super) struct Alias {
    pub network: String,
    pub address: String,
}

#[derive(Clone, Debug)]
pub(super) struct Volume {
    pub target: String,
    /// Its folder or name on the host, if all containers that mount it get the same files.
    pub source: Option<PathBuf>,
    pub is_read_only: bool,
}

#[derive(Clone, Debug)]
pub(super) struct Build {
    pub context: PathBuf,
    pub dockerfile: MountSource,
    pub arguments: Vec<(String, String)>,
}

/// A port of the host, with the container's port behind it.
#[derive(Clone, Debug)]
pub(super) struct PortMapping {
    pub host: u16,
    pub container: u16,
}

/// The origin of a file or folder in a container.
#[derive(Clone, Debug)]
pub(super) enum MountSource {
    Path(PathBuf),
    Text(String),
}

/// Reads the services, in the order of the file.
pub(super) fn read_all(
    project: &Project,
    name: &str,
    file: &Yaml,
    remarks: &mut Remarks,
) -> Result<Vec<ComposeService>, Error> {
    let definitions = definitions(file).entries();
    if definitions.iter().any(|(key, value)| key == "services" && *value == Yaml::Null) {
        return Err(error!("`services` in {name} is empty", "{name} 中的 `services` 是空的")
            .with_help(text!("indent the services below it", "请缩进它下面的服务")));
    }
    if definitions.len() > MAX_NODES {
        let most = grouped(MAX_NODES);
        return Err(error!(
            "{name} has more than {most} services",
            "{name} 中的服务超过了 {most} 个"
        ));
    }
    let reader = ServiceReader { project, file, dir: &project.dir };
    let mut services = Vec::new();
    for (name, definition) in definitions {
        if !name.starts_with("x-") && !definition.entries().is_empty() {
            let mut service = ComposeService { name: name.clone(), ..ComposeService::default() };
            service.addresses.push(name.clone());
            reader.inherit(&mut service, definition, 0)?;
            services.push(service);
        }
    }
    add_link_aliases(&mut services, definitions);
    share_networks(&mut services);
    share_builds(&mut services);
    let includes = (*file.get("include") != Yaml::Null).then_some("`include`");
    let overrides = OVERRIDES.into_iter().find(|name| project.dir.join(name).is_file());
    if let Some(other) = includes.or(overrides) {
        remarks.leave_out(tr!(
            "{other}. To merge all files, pipe `docker compose config` into `--from -`.",
            "{other}。要合并所有文件，请把 `docker compose config` 的输出交给 `--from -`。"
        ));
    }
    Ok(services)
}

/// Returns the mapping of services. In the first format of Compose, that is the whole file.
fn definitions(file: &Yaml) -> &Yaml {
    match file.get("services") {
        Yaml::Null => file,
        services => services,
    }
}

fn add_link_aliases(services: &mut [ComposeService], definitions: &[(String, Yaml)]) {
    for (_, definition) in definitions {
        for (target, alias) in definition.get("links").texts().filter_map(|l| l.split_once(':')) {
            if let Some(service) = services.iter_mut().find(|service| service.name == target) {
                service.addresses.push(alias.into());
            }
        }
    }
}

/// Puts services without networks into the default one, or into those of the service they join.
fn share_networks(services: &mut [ComposeService]) {
    for service in services.iter_mut() {
        if service.networks.is_empty() && service.network_mode == NetworkMode::Own {
            service.networks.push("default".into());
        }
    }
    for i in 0..services.len() {
        let NetworkMode::Joins(name) = &services[i].network_mode else { continue };
        let Some(owner) = services.iter().find(|it| it.addresses.contains(name)).cloned() else {
            services[i].knows_other_hosts = true;
            continue;
        };
        let service = &mut services[i];
        service.network_mode = NetworkMode::Joins(owner.namespace(&owner.name).into());
        service.addresses.extend(owner.addresses);
        service.aliases = owner.aliases;
        service.networks = owner.networks;
        service.published = owner.published;
        service.knows_other_hosts = owner.knows_other_hosts;
    }
}

/// Gives services whose image is built by another service that service's build.
fn share_builds(services: &mut [ComposeService]) {
    for i in 0..services.len() {
        if services[i].build.is_none() && !services[i].image.is_empty() {
            let same = services.iter().filter(|other| other.image == services[i].image);
            let build = same.filter_map(|other| other.build.clone()).next();
            services[i].build = build;
        }
    }
}

/// Reads definitions of services from one file.
struct ServiceReader<'a> {
    project: &'a Project,
    file: &'a Yaml,
    dir: &'a Path,
}

impl ServiceReader<'_> {
    /// Applies a definition, after those that it extends.
    fn inherit(&self, service: &mut ComposeService, own: &Yaml, depth: usize) -> Result<(), Error> {
        if !self.project.budget.spend(own.bytes()) {
            return Ok(());
        }
        let extends = own.get("extends");
        if let Some(base) = extends.text().or(extends.get("service").text()) {
            let name = &service.name;
            if depth == MAX_DEPTH {
                return Err(error!(
                    "the service `{name}` extends itself",
                    "服务 `{name}` 循环继承了自身"
                ));
            }
            let path = extends.get("file").text().map(|file| self.dir.join(file));
            let other = path.as_deref().map(|path| self.other_file(name, path)).transpose()?;
            let reader = ServiceReader {
                project: self.project,
                file: other.as_ref().unwrap_or(self.file),
                dir: path.as_deref().and_then(Path::parent).unwrap_or(self.dir),
            };
            let inherited = definitions(reader.file).get(base);
            if *inherited == Yaml::Null {
                self.project.warn_unreadable(name, "extends", base);
            }
            reader.inherit(service, inherited, depth + 1)?;
        }
        self.program(service, own);
        self.environment(service, own)?;
        self.lifecycle(service, own);
        self.volumes(service, own);
        self.configs_and_secrets(service, own);
        self.networks(service, own);
        published_ports(service, own);
        Ok(())
    }

    fn other_file(&self, service: &str, path: &Path) -> Result<Yaml, Error> {
        let name = path.display().to_string();
        let Some(text) = self.project.read(path)? else {
            return Err(error!(
                "the service `{service}` extends one in {name}, which cannot be read",
                "服务 `{service}` 继承自 {name} 中的服务，但无法读取该文件"
            )
            .with_help(text!(
                "keep the compose file in its project's folder",
                "请把 compose 文件放在它的项目目录中"
            )));
        };
        self.project.parse(&name, &text)
    }

    fn program(&self, service: &mut ComposeService, own: &Yaml) {
        if let Some(image) = own.get("image").text() {
            service.image = image.replace(' ', "");
        }
        let build = own.get("build");
        if *build != Yaml::Null {
            let context = self.path(build.text().or(build.get("context").text()).unwrap_or(""));
            let is_lower_case = context.join("dockerfile").is_file();
            let usual = if is_lower_case { "dockerfile" } else { "Dockerfile" };
            let name = build.get("dockerfile").text().unwrap_or(usual);
            let dockerfile = match build.get("dockerfile_inline").text() {
                Some(text) => MountSource::Text(text.into()),
                None => MountSource::Path(context.join(name)),
            };
            let arguments = pairs(build.get("args"), self.project);
            service.build = Some(Build { context, dockerfile, arguments });
        }
        if let Some(dir) = own.get("working_dir").text() {
            service.working_dir = Some(dir.into());
        }
        let command = |key| words(self.project, &service.name, key, own.get(key));
        service.entrypoint = command("entrypoint").or(service.entrypoint.take());
        service.command = command("command").or(service.command.take());
    }

    fn environment(&self, service: &mut ComposeService, own: &Yaml) -> Result<(), Error> {
        for entry in own.get("env_file").items() {
            let name = entry.text().or(entry.get("path").text()).unwrap_or_default();
            if let Some(text) = self.project.read(&self.path(name))? {
                let mut variables = self.project.variables.clone();
                self.project.budget.spend(variables.bytes());
                service.environment.extend(variables.add_file(&text, &self.project.budget));
            } else if !name.is_empty() && entry.get("required").text() != Some("false") {
                service.missing.push(shown(name));
            }
        }
        service.environment.extend(pairs(own.get("environment"), self.project));
        Ok(())
    }

    fn lifecycle(&self, service: &mut ComposeService, own: &Yaml) {
        for (key, copies) in
            [("scale", own.get("scale")), ("replicas", own.get("deploy").get("replicas"))]
        {
            if *copies != Yaml::Null {
                let text = copies.text().unwrap_or("...");
                service.copies = self.project.number(&service.name, key, text).or(service.copies);
            }
        }
        service.has_profile |= own.get("profiles").texts().next().is_some();
        service.restart.read(self.project, &service.name, own, self.file);
    }

    fn volumes(&self, service: &mut ComposeService, own: &Yaml) {
        for entry in own.get("tmpfs").texts() {
            service.tmpfs.extend(entry.split(':').next().map(String::from));
        }
        for volume in own.get("volumes").items() {
            if volume.get("type").text() == Some("tmpfs") {
                service.tmpfs.extend(volume.get("target").text().map(String::from));
            }
            let mut parts = volume.text().unwrap_or_default().split(':').map(str::trim);
            let source = volume.get("source").text().or(parts.next());
            let target = volume.get("target").text().or(parts.next());
            let Some((source, target)) = source.zip(target) else { continue };
            let definition = self.file.get("volumes").get(source);
            // A named volume is a folder of the host only if it is bound to one.
            let folder = match definition.get("driver_opts") {
                Yaml::Null if !source.contains(['/', '.']) => None,
                Yaml::Null => Some(source),
                options => options.get("device").text(),
            };
            if let Some(path) = folder {
                service.mounts.push((target.into(), MountSource::Path(self.path(path))));
            }
            let subpath = volume.get("volume").get("subpath").text().unwrap_or("");
            let source = folder.map_or(format!("volume:{source}").into(), |path| self.path(path));
            // In a swarm, each machine has its own volumes, and a name may be a template.
            let is_own = *own.get("deploy").get("placement") != Yaml::Null
                || definition.get("name").text().is_some_and(|name| name.contains("{{"));
            let is_read_only = volume.get("read_only").text() == Some("true")
                || parts.any(|options| options.split(',').any(|option| option == "ro"));
            let source = (!is_own).then(|| source.join(subpath));
            service.volumes.push(Volume { target: target.into(), source, is_read_only });
        }
    }

    fn configs_and_secrets(&self, service: &mut ComposeService, own: &Yaml) {
        for (kind, folder) in [("configs", "/"), ("secrets", "/run/secrets/")] {
            for entry in own.get(kind).items() {
                let Some(name) = entry.text().or(entry.get("source").text()) else { continue };
                let target = Path::new(folder).join(entry.get("target").text().unwrap_or(name));
                let definition = self.file.get(kind).get(name);
                if !self.project.budget.spend(definition.bytes()) {
                    return;
                }
                let file =
                    definition.get("file").text().map(|file| MountSource::Path(self.path(file)));
                if file.is_some() {
                    let target = target.display().to_string();
                    service.volumes.push(Volume { target, source: None, is_read_only: true });
                }
                let content = definition.get("content").text();
                let source = content.map(|text| MountSource::Text(format!("{text}\n"))).or(file);
                if let Some(source) = source {
                    service.mounts.push((target.display().to_string(), source));
                }
            }
        }
    }

    fn networks(&self, service: &mut ComposeService, own: &Yaml) {
        for key in ["container_name", "hostname"] {
            service.addresses.extend(own.get(key).texts().map(String::from));
        }
        let listed = own.get("networks").texts().map(|key| (key, &Yaml::Null));
        let mapped = own.get("networks").entries().iter().map(|(key, it)| (key.as_str(), it));
        for (key, settings) in listed.chain(mapped) {
            let definition = self.file.get("networks").get(key);
            let network = definition.get("name").text().filter(|_| key != "default").unwrap_or(key);
            service.networks.push(network.into());
            for kind in ["aliases", "ipv4_address", "ipv6_address"] {
                for address in settings.get(kind).texts() {
                    service.addresses.push(address.into());
                    service
                        .aliases
                        .push(Alias { network: network.into(), address: address.into() });
                }
            }
        }
        match own.get("network_mode").text().or(own.get("net").text()) {
            Some("host") => service.network_mode = NetworkMode::Host,
            Some("bridge") => service.networks.push("bridge".into()),
            Some("none") => service.networks.push(format!("none:{}", service.name)),
            mode => {
                if let Some((_, other)) = mode.and_then(|mode| mode.split_once(':')) {
                    service.network_mode = NetworkMode::Joins(other.into());
                }
            }
        }
        let networks = self.file.get("networks").entries();
        service.knows_other_hosts |=
            networks.iter().any(|(_, it)| *it.get("external") != Yaml::Null)
                || ["extra_hosts", "external_links", "dns", "dns_search"]
                    .into_iter()
                    .any(|key| *own.get(key) != Yaml::Null);
    }

    fn path(&self, name: &str) -> PathBuf {
        match (name.strip_prefix("~/"), self.project.variables.get(support::HOME_VARIABLE)) {
            (Some(rest), Some(home)) => Path::new(home).join(rest),
            _ => self.dir.join(name.trim_start_matches("./")),
        }
    }
}

fn published_ports(service: &mut ComposeService, own: &Yaml) {
    for port in own.get("ports").items() {
        let mut parts = port.text().unwrap_or_default().trim_end_matches("/tcp").rsplit(':');
        let inner = port.get("target").text().or(parts.next()).and_then(|p| p.parse().ok());
        let outer = port.get("published").text().or(parts.next()).and_then(|p| p.parse().ok());
        if let (Some(host), Some(container)) = (outer, inner) {
            service.published.push(PortMapping { host, container });
        }
    }
}

/// Reads a command, which is a list of words or a text. Compose splits a text as a shell would, and
/// drops everything from the first operator on.
fn words(project: &Project, service: &str, key: &str, command: &Yaml) -> Option<Vec<String>> {
    if let Yaml::List(_) = command {
        return Some(command.texts().map(String::from).collect());
    }
    let mut words = project.words(service, key, command.text()?);
    if let Some(end) = words.iter().position(|word| matches!(&**word, "&&" | "||" | "&" | ";")) {
        words.truncate(end);
    }
    Some(words)
}

/// Reads a mapping, or a list of `NAME=value`. A name without a value has that of the project.
fn pairs(values: &Yaml, project: &Project) -> Vec<(String, String)> {
    let mapped = values.entries().iter().map(|(name, value)| (name.as_str(), value.text()));
    let listed = values.texts().map(|entry| match entry.split_once('=') {
        Some((name, value)) => (name.trim(), Some(value.trim())),
        None => (entry, None),
    });
    let mut pairs = Vec::new();
    for (name, value) in mapped.chain(listed) {
        if let Some(value) = value.or(project.variables.get(name))
            && project.budget.spend(value.len())
        {
            pairs.push((name.to_string(), value.to_string()));
        }
    }
    pairs
}
