//! Finds the known name that is most similar to a misspelt one.

use strsim::osa_distance;

use crate::base::{Error, Localized, text, tr};

/// Maximum word length. Longer words are not compared, to bound the running time.
const MAX_LEN: usize = 64;

/// Returns the candidate with the smallest edit distance to `word`, ignoring case, or `None` if
/// none is close enough. Ties go to the first candidate.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    if word.is_empty() || word.len() > MAX_LEN {
        return None;
    }
    let word = word.to_ascii_lowercase();
    let near = |name: &'a str| {
        let limit = 1 + word.len().max(name.len()) / 4;
        let distance = osa_distance(&word, &name.to_ascii_lowercase());
        (distance <= limit).then_some((distance, name))
    };
    candidates
        .into_iter()
        .filter_map(near)
        .min_by_key(|(distance, _)| *distance)
        .map(|(_, name)| name)
}

/// Like [`nearest`], for a word that may as well mean something else. It only finds a slip of the
/// finger, which keeps the first letter and the numbers.
pub fn mistyped<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_ascii_lowercase().replace('_', "-");
    let name = nearest(&word, candidates)?;
    let lowercase = name.to_ascii_lowercase();
    let first_letter = |text: &str| text.chars().find(|c| *c != '-');
    let digits = |text: &str| String::from_iter(text.chars().filter(char::is_ascii_digit));
    let is_slip = osa_distance(&word, &lowercase) <= 1 + word.len() / 12
        && first_letter(&word) == first_letter(&lowercase)
        && digits(&word) == digits(&lowercase);
    is_slip.then_some(name)
}

/// Returns the help that suggests a name.
pub fn did_you_mean(name: &str) -> String {
    tr!("did you mean `{name}`?", "是不是想写 `{name}`？")
}

/// Returns the help for an unknown word: the most similar known one, or else all of them.
pub fn suggestion(word: &str, known: &[&str]) -> String {
    nearest(word, known.iter().copied()).map_or_else(|| choices(known), did_you_mean)
}

/// Returns the help that lists the allowed words.
pub fn choices(known: &[&str]) -> String {
    let quoted =
        |word: &&str| if word.contains(' ') { format!("`{word}`") } else { word.to_string() };
    let words: Vec<String> = known.iter().map(quoted).collect();
    tr!("choose from {}", "可选的有 {}", words.join(&tr!(", ", "、")))
}

/// Returns the error for a word that is none of the `known` names of `what`, with help.
pub fn unknown(what: Localized, word: &str, known: &[&str]) -> Error {
    let message = text!("there is no {what} `{word}`", "没有名为 `{word}` 的{what}");
    if known.is_empty() {
        return Error::new(message)
            .with_help(text!("the scenario has no {what}", "场景中没有任何{what}"));
    }
    // `n9` is no typo of `n1`.
    let stem = |name: &str| name.trim_end_matches(|c: char| c.is_ascii_digit()).to_string();
    let near = nearest(word, known.iter().copied()).filter(|near| stem(near) != stem(word));
    Error::new(message).with_help(near.map_or_else(|| choices(known), did_you_mean))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_only_similar_names() {
        let names = ["port", "cluster-node-timeout", "cluster-port"];
        assert_eq!(nearest("prot", names), Some("port"));
        assert_eq!(nearest("cluster_node_timeout", names), Some("cluster-node-timeout"));
        assert_eq!(nearest("Cluster-node-timout", names), Some("cluster-node-timeout"));
        assert_eq!(nearest("banana", names), None);
        assert_eq!(nearest(&"x".repeat(100_000), names), None);
    }
}
