//! Translates a compose file that runs Redis or Valkey to the draft of a scenario. Nothing in the
//! file is ever executed.
//!
//! `yaml` and `variables` read the file, and `service` its services. For each of them, `container`
//! works out which servers it would start, from its Dockerfile, its image (`entrypoint`) and its
//! scripts (`shell`). `startup` checks that they would start. `finder` finds out which servers
//! form a `deployment`. `network`, `tls` and `storage` find the `defects` that no scenario can
//! have, and `translate` makes the draft, with every other mistake and the `restart` policies in
//! it. Start with [`read`].

mod addressing;
mod bitnami;
mod container;
mod credentials;
mod defects;
mod deployment;
mod dockerfile;
mod entrypoint;
mod finder;
mod images;
mod network;
mod placeholders;
mod process;
mod reasons;
mod reference;
mod restart;
mod server;
mod service;
mod settings;
mod shell;
mod startup;
mod storage;
mod tls;
mod translate;
mod variables;
mod yaml;

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use self::placeholders::{is_unknown, unset_names, without_unset};
use self::translate::unusable_value_note;
use self::variables::Variables;
use self::yaml::Yaml;
use engine::base::{Bilingual, Error, error, tr};
use engine::redis::rules::Version;
use scenario::{Draft, Remarks};
use support::paste::clean_verbatim;
use support::{abbreviated_names, lookalike, sentence, size};

/// Maximum size of a compose file, and of each file that it refers to.
pub const MAX_BYTES: u64 = 1 << 20;
/// Maximum amount of text that aliases, variables, loops and files may add up to.
pub const MAX_EXPANDED_BYTES: u64 = 64 << 20;
/// Maximum nesting of YAML, and of scripts.
pub const MAX_DEPTH: usize = 32;

/// A compose file with its surroundings.
pub struct ComposeFile<'a> {
    /// The file's name in messages.
    pub name: &'a str,
    pub text: &'a str,
    /// The folder against which relative paths are resolved.
    pub dir: &'a Path,
    /// Environment variables. They override those of `.env`.
    pub environment: BTreeMap<String, String>,
    /// A service of the deployment to translate. By default, it is the largest one.
    pub service: Option<&'a str>,
    /// The version to simulate instead of those of the images.
    pub version: Option<Version>,
}

/// Returns whether the text is meant to be a compose file, even if it has errors.
pub fn is_compose(text: &str) -> bool {
    lookalike::plain(text).split(['\n', '\r']).any(|line| {
        let key = line.split_once(':').map_or("", |(key, _)| key);
        matches!(key.trim_matches([' ', '"', '\'', '{']), "services" | "image" | "build")
    })
}

/// Translates a compose file.
///
/// # Errors
/// If it is not valid, exceeds a limit, has neither a cluster nor a master with replicas, or has
/// a mistake that cannot be simulated.
pub fn read(input: &ComposeFile<'_>) -> Result<Draft, Error> {
    let mut project = Project {
        dir: input.dir.to_path_buf(),
        variables: Variables::default(),
        budget: ExpansionBudget(Cell::new(MAX_EXPANDED_BYTES as usize)),
        unreadable: RefCell::default(),
        has_dot_env: false,
        blank_variables: RefCell::default(),
    };
    let result = project.translate(input);
    if project.budget.is_spent() {
        let name = input.name;
        let most = size(MAX_EXPANDED_BYTES);
        return Err(error!(
            "{name} expands to more than {most} with its aliases, variables and scripts",
            "{name} 中的别名、变量和脚本展开后超过了 {most}"
        ));
    }
    let blank = project.blank_variables_note().is_some();
    let help = blank.then(|| Bilingual::new(|| project.blank_variables_note().unwrap_or_default()));
    result.map_err(|error| error.with_optional_help(help)).map_err(|error| {
        match lookalike::first(input.text) {
            Some(lookalike) => error.with_help(Bilingual::new(|| lookalike.fix())),
            None => error,
        }
    })
}

/// The state shared by all services of a file.
struct Project {
    dir: PathBuf,
    variables: Variables,
    budget: ExpansionBudget,
    /// The remarks about values that cannot be read.
    unreadable: RefCell<Remarks>,
    /// Without `.env`, a variable that is not set is unknown, because that file is often private.
    has_dot_env: bool,
    /// The references to variables that are empty, because `.env` lacks them.
    blank_variables: RefCell<BTreeSet<String>>,
}

impl Project {
    fn translate(&mut self, input: &ComposeFile<'_>) -> Result<Draft, Error> {
        let mut variables = Variables::from(input.environment.clone());
        let mut remarks = Remarks::default();
        let dot_env = self.dir.join(".env");
        if let Some(text) = self.read(&dot_env)? {
            variables.add_file(&text, &self.budget);
            variables.extend(input.environment.clone());
            self.has_dot_env = true;
        } else if dot_env.is_file() {
            remarks
                .warn(tr!("`.env` cannot be read, so it is ignored.", "无法读取 `.env`，已忽略。"));
        }
        self.variables = variables;
        let file = self.parse(input.name, input.text)?;
        let services = service::read_all(self, input.name, &file, &mut remarks)?;
        let containers: Vec<_> =
            services.iter().map(|service| container::start(self, service)).collect();
        if let Some(error) = containers.iter().find_map(|it| it.undecodable.clone()) {
            return Err(error);
        }
        remarks.append(self.unreadable.take());
        if let Some(note) = self.blank_variables_note() {
            remarks.assume(sentence(&note));
        }
        let refusals = startup::check(&containers, &mut remarks);
        let chosen = deployment::choose(&containers, input, &mut remarks);
        let deployment = chosen.map_err(|error| match remarks.warnings().first() {
            Some(likely_cause) => Error::new(likely_cause.as_str()).and(error),
            None => error,
        })?;
        let refusals =
            refusals.into_iter().filter(|it| it.services.iter().any(|name| deployment.has(name)));
        let found = [
            deployment.defects.clone(),
            network::defects(&deployment),
            tls::defects(&deployment),
            storage::defects(&deployment),
            restart::defects(&deployment),
        ];
        Error::check_all(refusals.map(|it| it.error).chain(defects::errors(&found.concat())))?;
        Ok(translate::draft(&deployment, input.version, remarks))
    }

    /// Parses a number in a service's setting. Warns if it is none.
    fn number(&self, service: &str, setting: &str, value: &str) -> Option<usize> {
        let number = value.trim().parse().ok();
        if number.is_none() {
            self.warn_unreadable(service, setting, value);
        }
        number
    }

    fn warn_unreadable(&self, service: &str, setting: &str, value: &str) {
        if is_unknown(value) {
            self.unreadable.borrow_mut().leave_out(unusable_value_note(setting, value));
            return;
        }
        self.unreadable.borrow_mut().warn(tr!(
            "{service} may not start. `{value}` is not a valid value of `{setting}`, so the \
             scenario ignores it.",
            "{service} 可能无法启动。`{value}` 不是 `{setting}` 的有效值，场景中已将其忽略。"
        ));
    }

    fn warn_ignored_replication_mode(&self, service: &str) {
        self.unreadable.borrow_mut().warn(tr!(
            "{service} has a mounted configuration file, so its image ignores `REPLICATION_MODE`. \
             Only `replicaof` makes it a replica.",
            "{service} 挂载了配置文件，因此镜像会忽略 `REPLICATION_MODE`。只有 `replicaof` \
             才能让它成为从节点。"
        ));
    }

    /// Splits a service's setting into words, as a shell would. Warns about unbalanced quotes.
    fn words(&self, service: &str, setting: &str, text: &str) -> Vec<String> {
        if let Some(words) = shlex::split(text) {
            return words;
        }
        self.unreadable.borrow_mut().warn(tr!(
            "{service} may not start. Its `{setting}` has unbalanced quotes.",
            "{service} 可能无法启动。它的 `{setting}` 中引号不配对。"
        ));
        text.split_whitespace().map(String::from).collect()
    }

    /// Parses a compose file, and replaces the variables in its values.
    fn parse(&self, name: &str, text: &str) -> Result<Yaml, Error> {
        if text.len() as u64 > MAX_BYTES {
            let most = size(MAX_BYTES);
            return Err(error!("{name} is larger than {most}", "{name} 超过了 {most}"));
        }
        self.warn_of_lookalike(name, text);
        let interpolate = |value: &str| self.interpolate(value);
        let parse =
            |text: &str| yaml::parse(name, &lookalike::plain(text), &self.budget, &interpolate);
        // Valid YAML is left alone, because its scripts may look like the prompts of a paste.
        parse(text).or_else(|error| parse(&clean_verbatim(text).text).map_err(|_| error))
    }

    fn interpolate(&self, value: &str) -> String {
        let text = self.variables.interpolate(value, &self.budget);
        if !self.has_dot_env {
            return text;
        }
        for name in unset_names(&text) {
            // Without braces, it may be the rest of a password that has a dollar sign.
            let has_braces = value.contains(&format!("${{{name}"));
            let reference = if has_braces { format!("`${{{name}}}`") } else { "`$...`".into() };
            self.blank_variables.borrow_mut().insert(reference);
            if !self.budget.spend(value.len()) {
                break;
            }
        }
        without_unset(&text)
    }

    fn blank_variables_note(&self) -> Option<String> {
        let references = Vec::from_iter(self.blank_variables.borrow().iter().cloned());
        let names = abbreviated_names(&references);
        (!references.is_empty()).then(|| {
            tr!(
                "Docker uses an empty value for {names}, which neither `.env` nor the environment \
                 sets",
                "`.env` 和环境变量中都没有 {names}，Docker 会使用空值"
            )
        })
    }

    /// Returns the text of a file, unless it is missing or too large. Lookalikes become ASCII,
    /// which is safe because passwords are only compared with each other.
    ///
    /// # Errors
    /// If the file is not text.
    fn read(&self, path: &Path) -> Result<Option<String>, Error> {
        if !path.is_file() || self.budget.is_spent() {
            return Ok(None);
        }
        let Ok(bytes) = support::read_bytes(path, MAX_BYTES) else { return Ok(None) };
        self.budget.spend(bytes.len());
        let name = path.display().to_string();
        let text = support::decode_text(bytes).map_err(|error| error.at(&name))?.text;
        self.warn_of_lookalike(&name, &text);
        Ok(Some(lookalike::plain(&text).replace("\r\n", "\n")))
    }

    /// Names the first lookalike outside comments.
    fn warn_of_lookalike(&self, name: &str, text: &str) {
        let in_line = |(number, line): (usize, &str)| {
            Some((number, lookalike::strays(line.split('#').next()?).next()?))
        };
        if let Some((line, (_, found))) = (1..).zip(text.lines()).find_map(in_line) {
            self.unreadable.borrow_mut().warn(tr!(
                "{name}:{line}: {found} is read as it looks. Docker and Redis take it literally.",
                "{name}:{line}: {found}已按外观读取，但 Docker 和 Redis 会按原样处理它。"
            ));
        }
    }
}

/// The number of bytes that may still be read or produced. When they are spent, all work stops
/// early, and [`read`] discards the result.
struct ExpansionBudget(Cell<usize>);

impl ExpansionBudget {
    /// The fixed cost of a value or command, in addition to its text.
    const STEP: usize = 64;

    /// Pays for one step with a text of this length. Returns whether work may go on.
    fn spend(&self, bytes: usize) -> bool {
        self.0.set(self.0.get().saturating_sub(bytes.saturating_add(ExpansionBudget::STEP)));
        !self.is_spent()
    }

    fn is_spent(&self) -> bool {
        self.0.get() == 0
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    const SAMPLE: &str = r#"
x-base: &base
  image: "redis:${TAG:-7.2}"
services:
  all:
    <<: *base
    entrypoint: [bash, -c]
    command:
      - |
        conf() { printf '%s\n' "port $$1" "hz $$((5 * 2))" > "$$1.conf"; }
        for port in {7000..7001} `seq 7002 7002`; do
          conf $$port && sed -i 's/^hz .*/cluster-enabled yes/' $$port.conf
          case $$port in 1|2) exit ;; *) (redis-server $$port.conf --dir $$port &) ;; esac
        done
        if [ -z "$${X:=}" ]; then cat <<'EOF' | sh 2>&1
        redis-cli --cluster create localhost:7000 localhost:7001 localhost:7002
        EOF
        fi
"#;

    fn translate(text: &str) -> Result<Draft, Error> {
        let dir = tempfile::tempdir().expect("a folder");
        read(&ComposeFile {
            name: "sample",
            text,
            dir: dir.path(),
            environment: BTreeMap::new(),
            service: None,
            version: None,
        })
    }

    #[test]
    fn translates_the_sample() {
        assert_eq!(
            translate(SAMPLE).map(|draft| draft.summary()),
            Ok("3 masters, 0 replicas".into())
        );
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn mutated_files_give_a_scenario_or_a_reason(changes in fuzz::changes()) {
            let text = fuzz::mutate(SAMPLE.as_bytes(), &changes);
            match translate(&String::from_utf8_lossy(&text)) {
                Ok(draft) => prop_assert_eq!(draft.text("draft").err(), None),
                Err(reason) => prop_assert!(!reason.to_string().is_empty()),
            }
        }
    }
}
