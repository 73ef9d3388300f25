//! Finds lessons and scenarios by number, section of the chapter, name or topic. The command line,
//! the terminal's list and the page all search with this.

use engine::base::Lang;
use scenario::Scenario;

/// The words of a query that say nothing about what is wanted, as in "lesson 1" or "第 1 课".
const FILLERS: [&str; 7] = ["lesson", "lessons", "section", "redis", "第", "课", "节"];
/// The rank of what a query names in full.
const EXACT: usize = 0;
const MID_WORD_PENALTY: usize = 4;
const TOPIC_PENALTY: usize = 3;

/// What a lesson or a scenario is found by, in lower case and in every language.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Keywords {
    number: Option<u32>,
    section: String,
    /// The words of the short name, and of each title.
    names: [Vec<String>; 3],
    /// The path and the titles.
    heading: String,
    topics: String,
}

impl Keywords {
    /// `path` is the folder and the name, such as `lessons/08-hash-tags`.
    pub fn of(path: &str, scenario: &Scenario) -> Keywords {
        let [en, zh] = Lang::ALL.map(|lang| lang.scope(|| scenario.localized_title()));
        let lesson = scenario.lesson.as_deref();
        let name = path.rsplit('/').next().unwrap_or(path);
        let name = name.trim_start_matches(|c: char| c.is_ascii_digit());
        let section = lesson.map_or("", |lesson| &lesson.chapter);
        Keywords {
            number: lesson.map(|lesson| lesson.order),
            section: section.into(),
            names: [name, en, zh].map(words),
            heading: format!("{en} {zh} {path} {section}").to_lowercase(),
            topics: lesson.map_or(String::new(), |it| scenario::topics(it.order).to_lowercase()),
        }
    }

    /// Returns the English words, to suggest one in place of a typo.
    pub fn english(&self) -> impl Iterator<Item = &str> {
        let texts = [&self.heading, &self.topics].into_iter();
        texts.flat_map(|text| text.split(|c: char| !c.is_ascii_alphabetic()))
    }

    /// Returns `None` unless all words match. The lowest rank is the best.
    fn rank(&self, query: &[String]) -> Option<usize> {
        if let [word] = query {
            if let Ok(number) = word.parse() {
                return (self.number == Some(number)).then_some(EXACT);
            }
            if self.number.is_some() && word.starts_with(|c: char| c.is_ascii_digit()) {
                let wanted = format!("{}.", word.trim_end_matches('.'));
                return format!("{}.", self.section).starts_with(&wanted).then_some(EXACT + 1);
            }
        }
        if self.names.iter().any(|name| name == query) {
            return Some(EXACT);
        }
        if query.len() > 1 && self.names.iter().any(|name| name.starts_with(query)) {
            return Some(EXACT + 1);
        }
        let mut rank = EXACT + 2;
        for word in query {
            let singular = word.strip_suffix('s').filter(|rest| rest.len() > 2).unwrap_or(word);
            let in_topics = rank_in(&self.topics, singular).map(|rank| rank + TOPIC_PENALTY);
            rank += rank_in(&self.heading, singular).into_iter().chain(in_topics).min()?;
        }
        Some(rank)
    }

    /// Whether the query is the number, the name or a whole title.
    pub fn is_named(&self, query: &str) -> bool {
        self.rank(&words(query)) == Some(EXACT)
    }
}

/// Returns the positions of the matches: first the lessons, and the best one first.
pub fn search<'a>(query: &str, all: impl IntoIterator<Item = &'a Keywords>) -> Vec<usize> {
    let query = words(query);
    let mut found = Vec::new();
    for (at, keywords) in all.into_iter().enumerate() {
        if let Some(rank) = keywords.rank(&query) {
            found.push((keywords.number.is_none(), rank, at));
        }
    }
    found.sort_unstable();
    found.into_iter().map(|(.., at)| at).collect()
}

fn rank_in(text: &str, word: &str) -> Option<usize> {
    let is_letter = |c: char| c.is_ascii_alphanumeric();
    let ranks = text.match_indices(word).map(|(at, _)| {
        let is_mid_word = word.is_ascii() && text[..at].ends_with(is_letter);
        let is_prefix = text[at + word.len()..].starts_with(is_letter);
        usize::from(is_mid_word) * MID_WORD_PENALTY + usize::from(is_prefix)
    });
    ranks.min()
}

/// Splits a text into words. Chinese has no spaces, so it is split into pairs of characters.
fn words(text: &str) -> Vec<String> {
    let text = text.to_lowercase();
    let ascii = text.split(|c: char| !c.is_ascii_alphanumeric() && c != '.');
    let mut words = Vec::from_iter(ascii.filter(|word| !word.is_empty()).map(String::from));
    for run in text.split(|c: char| c.is_ascii() || !c.is_alphanumeric()) {
        words.extend(Vec::from_iter(run.chars()).chunks(2).map(String::from_iter));
    }
    words.retain(|word| !FILLERS.contains(&word.as_str()));
    words
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn finds_lessons_by_number_section_and_topic() {
        let lessons = scenario::built_in_lessons();
        let all = Vec::from_iter(lessons.iter().map(|(name, it)| Keywords::of(name, it)));
        let found = |query| Vec::from_iter(search(query, &all).into_iter().map(|at| at + 1));
        for (query, numbers) in [
            ("lesson 1", &[1][..]),
            ("第13课", &[13]),
            ("24", &[]),
            ("§5.3.3", &[8]),
            ("5.1", &[1, 2]),
            ("5.4.2", &[10, 11, 12]),
            ("5.7", &[]),
            ("5.3.3 哈希标签", &[8]),
            ("Hash Tag", &[8]),
            ("split brain", &[20]),
            ("哨兵", &[13, 14, 15, 16]),
            ("哨兵客户端", &[16]),
            ("redis-trib.rb", &[5]),
            ("kubernetes", &[]),
        ] {
            assert_eq!(found(query), numbers, "{query}");
        }
        assert_eq!(found("failover")[..2], [12, 18], "titles come before topics");
    }
}
