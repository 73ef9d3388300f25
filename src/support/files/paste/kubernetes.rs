//! Recognises the files that describe a deployment on Kubernetes. Slotscope reads none of them,
//! because charts, operators and their scripts decide what the servers are started with.

use engine::base::lookalike;
use engine::base::{Bilingual, Error, error, text};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KubernetesFile {
    Manifest,
    CustomResource,
    HelmValues,
}

/// A line of YAML or of indented JSON that has a key.
struct KeyLine<'a> {
    indent: usize,
    key: &'a str,
    value: &'a str,
}

impl KeyLine<'_> {
    fn parse(line: &str) -> Option<KeyLine<'_>> {
        let content = line.trim_start_matches([' ', '\t', '-', '{']);
        let (key, value) = content.split_once(':')?;
        let is_quoted = key.starts_with(['"', '\'']);
        let key = key.trim_matches(['"', '\'']);
        let is_word = key.starts_with(|c: char| c.is_ascii_alphabetic())
            && key.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.' | '/'));
        let is_separated = is_quoted || value.is_empty() || value.starts_with([' ', '\t']);
        let value = value.split(" #").next().unwrap_or(value).trim_matches([' ', '"', '\'', ',']);
        (is_word && is_separated).then_some(KeyLine {
            indent: line.len() - content.len(),
            key,
            value,
        })
    }

    /// Returns whether the key is spelt like `replicaCount`. Compose has no such keys.
    fn is_camel_case(&self) -> bool {
        self.key.starts_with(|c: char| c.is_ascii_lowercase())
            && self.key.contains(|c: char| c.is_ascii_uppercase())
            && self.key.chars().all(|c| c.is_ascii_alphanumeric())
    }
}

impl KubernetesFile {
    /// Returns the kind of the text. It need not be valid YAML, so excerpts and templates count.
    pub fn of(text: &str) -> Option<KubernetesFile> {
        let text = lookalike::plain(text);
        let lines: Vec<KeyLine<'_>> = text.split(['\n', '\r']).filter_map(KeyLine::parse).collect();
        let top = lines.iter().map(|line| line.indent).min()?;
        let has = |key: &str| lines.iter().any(|line| line.key == key);
        let has_at_top = |key: &str| lines.iter().any(|line| line.key == key && line.indent == top);
        let has_image_table = has_image_table(&lines);
        // A compose file may have anything in its scripts and its inline files.
        if has_at_top("services") && !has_at_top("apiVersion") && !has_image_table {
            return None;
        }
        let is_resource = has_at_top("apiVersion") || has_at_top("kind") || has_at_top("spec");
        let is_custom = |line: &KeyLine<'_>| {
            line.key == "kind" && ["Redis", "Valkey"].iter().any(|name| line.value.contains(name))
        };
        if is_resource && lines.iter().any(is_custom) {
            return Some(KubernetesFile::CustomResource);
        }
        if is_resource || has("containers") || text.contains("\"apiVersion\"") {
            return Some(KubernetesFile::Manifest);
        }
        // Old compose files have their services at the top, and `replicas` below `deploy`.
        let has_chart_key = lines.iter().any(KeyLine::is_camel_case)
            || ["architecture", "enabled", "quorum"].into_iter().any(has)
            || has("replicas") && !has("deploy");
        let is_nested = lines.iter().any(|line| line.indent > top);
        let is_values = has_image_table || has_chart_key && (is_nested || has("architecture"));
        is_values.then_some(KubernetesFile::HelmValues)
    }

    /// Returns the error that says what the file is, without a remedy.
    pub fn refusal(self) -> Error {
        match self {
            KubernetesFile::Manifest => error!(
                "this is a Kubernetes manifest, which Slotscope does not read",
                "这是 Kubernetes 清单，Slotscope 不读取这类文件"
            ),
            KubernetesFile::CustomResource => error!(
                "this is a custom resource of a Kubernetes operator, which Slotscope does not read",
                "这是 Kubernetes Operator 的自定义资源，Slotscope 不读取这类文件"
            ),
            KubernetesFile::HelmValues => error!(
                "this looks like the values of a Helm chart, which Slotscope does not read",
                "这看起来是 Helm chart 的 values 文件，Slotscope 不读取这类文件"
            ),
        }
    }

    /// Says how to get replies from a pod. `reader` is the command that reads them.
    pub fn replies_help(reader: &'static str) -> Bilingual {
        const COLLECT: &str =
            "slotscope what-if --collect | kubectl exec -i POD -- sh > replies.txt";
        text!(
            "ask the running servers from one of their pods: `{COLLECT}`, then `{reader} \
             replies.txt`. With sentinels, use the pod of one, and `--collect 127.0.0.1:26379`",
            "请在其中一个 Pod 中查询运行中的服务器：`{COLLECT}`，然后运行 `{reader} replies.txt`。\
             如果有哨兵，请选哨兵的 Pod，并使用 `--collect 127.0.0.1:26379`"
        )
    }
}

/// Returns whether an `image` has parts, as in charts. In compose files, it is one word.
fn has_image_table(lines: &[KeyLine<'_>]) -> bool {
    const PARTS: [&str; 5] = ["registry", "repository", "tag", "digest", "pullPolicy"];
    for (i, line) in lines.iter().enumerate().filter(|(_, line)| line.key == "image") {
        let is_inline = line.value.starts_with('{') && PARTS.iter().any(|p| line.value.contains(p));
        let below = lines[i + 1..].iter().take(PARTS.len());
        let mut parts = below.take_while(|part| part.indent > line.indent);
        if is_inline || parts.any(|part| PARTS.contains(&part.key)) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::KubernetesFile::{CustomResource, HelmValues, Manifest};
    use super::*;

    #[test]
    fn recognises_whole_files_excerpts_and_templates() {
        for (text, kind) in [
            ("# Source: a\n---\napiVersion: v1\nkind: ConfigMap\n---\nkind: Service\n", Manifest),
            ("apiVersion: v1\nitems:\n- kind: StatefulSet\nkind: List\n", Manifest),
            ("{{- if .Values.on }}\napiVersion: apps/v1\nkind: {{ .Values.kind }}\n", Manifest),
            ("    containers:\n      - name: redis\n        image: redis:7\n", Manifest),
            (r#"{"kind":"Deployment","apiVersion":"apps/v1"}"#, Manifest),
            ("{\n  \"apiVersion\": \"a/v1\",\n  \"kind\": \"RedisCluster\"\n}", CustomResource),
            ("apiVersion: a/v1\r\nkind: RedisFailover\r\nspec: {}\r\n", CustomResource),
            ("cache:\n  image:\n    repository: redis\n", HelmValues),
            ("image: { tag: 7.2.4 }\n", HelmValues),
            ("architecture: replication\n", HelmValues),
            ("sentinel:\n  enabled: true\n", HelmValues),
            ("redis:\n  image: redis:7\n  replicas: 3\n", HelmValues),
            ("replica:\n  replicaCount: 3\n", HelmValues),
        ] {
            assert_eq!(KubernetesFile::of(text), Some(kind), "{text}");
        }
    }

    #[test]
    fn leaves_compose_files_and_replies_alone() {
        for text in [
            "services:\n  a:\n    image: redis\n    environment:\n      logLevel: debug\n",
            "services:\n  a: {}\nconfigs:\n  k:\n    content: |\n      apiVersion: v1\n",
            "main:\n  image: redis\n  deploy:\n    replicas: 2\n",
            "# Replication\nrole:master\ncluster_enabled:1\n",
            "sentinel monitor cache 10.0.0.1 6379 2\n",
        ] {
            assert_eq!(KubernetesFile::of(text), None, "{text}");
        }
    }
}
