//! Ranks texts against a search query, for the command palette and the list of lessons.

/// The rank at which fuzzy (subsequence) matches start. Lower ranks are better.
const FUZZY_RANK: usize = 40;
// Added to the rank of a match, depending on where it is.
const MID_WORD_PENALTY: usize = 4;
const DESCRIPTION_PENALTY: usize = 6;

/// Sorts items by their rank. Drops fuzzy matches if there is a substring match.
pub(super) fn best_first<T>(mut found: Vec<(usize, T)>) -> Vec<T> {
    found.sort_by_key(|(rank, _)| *rank);
    let exact = found.first().is_some_and(|(rank, _)| *rank < FUZZY_RANK);
    found
        .into_iter()
        .filter(|(rank, _)| !exact || *rank < FUZZY_RANK)
        .map(|(_, item)| item)
        .collect()
}

/// Ranks an item against a query (lower is better), or returns `None` if it does not match. Each
/// query word must be a substring of the name or description, or a subsequence of the name.
pub(super) fn rank(query: &str, name: &str, what: &str) -> Option<usize> {
    let name = name.to_lowercase();
    let what = what.to_lowercase();
    let mut total = 0;
    for word in query.to_lowercase().split_whitespace() {
        total += if let Some(rank) = substring_rank(word, &name) {
            rank
        } else if let Some(rank) = substring_rank(word, &what) {
            rank + DESCRIPTION_PENALTY
        } else {
            FUZZY_RANK + fuzzy_distance(word, &name)?
        };
    }
    Some(total)
}

/// Ranks the first occurrence of `word`. A whole word at the start of the text is best.
fn substring_rank(word: &str, text: &str) -> Option<usize> {
    let (before, after) = text.split_once(word)?;
    let penalty = if before.ends_with(char::is_alphanumeric) { MID_WORD_PENALTY } else { 0 };
    Some(
        penalty
            + usize::from(!before.is_empty())
            + usize::from(after.starts_with(char::is_alphanumeric)),
    )
}

/// Matches `word` as a subsequence of `text`, starting at a word boundary. Returns the number of
/// characters skipped.
fn fuzzy_distance(word: &str, text: &str) -> Option<usize> {
    if word.chars().count() < 2 {
        return None;
    }
    let first = word.chars().next()?;
    let starts =
        text.match_indices(first).filter(|&(at, _)| !text[..at].ends_with(char::is_alphanumeric));
    let skipped = |from: usize| {
        let mut rest = text[from..].chars();
        word.chars().map(|c| rest.position(|t| t == c)).sum::<Option<usize>>()
    };
    starts.filter_map(|(at, _)| skipped(at)).min().filter(|n| *n <= word.len() + 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_few_letters_find_the_best_match() {
        let best = |query: &str, names: &[&'static str]| {
            let all = names.iter().filter_map(|n| Some((rank(query, n, "")?, *n)));
            all.min().map(|(_, name)| name)
        };
        let names =
            ["kill n1", "kill n12", "slow n1 50ms", "20 Lost writes", "5 By hand 200 times"];
        assert_eq!(best("kill n1", &names), Some("kill n1"));
        assert_eq!(best("n12", &names), Some("kill n12"));
        assert_eq!(best("20", &names), Some("20 Lost writes"));
        assert_eq!(best("lwr", &names), Some("20 Lost writes"), "letters in their order");
        assert_eq!(best("writes lost", &names), Some("20 Lost writes"), "words in any order");
        assert_eq!(best("xyz", &names), None);
        assert_eq!(best("", &names), Some("20 Lost writes"), "an empty query matches everything");
        assert!(rank("丢失", "Lost writes 写入丢失", "").is_some());
        assert!(rank("ill", "kill", "") > rank("kill", "kill", ""));
        assert!(rank("panel", "Writes", "a panel") > rank("writes", "Writes", "a panel"));
    }
}
