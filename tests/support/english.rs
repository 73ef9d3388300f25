//! Finds English in text that should be Chinese.

/// A command, or a reply of Redis, runs from one of these words to the next Chinese character or
/// the end of its line.
const VERBATIM: [&str; 7] = [
    "slotscope ",
    "redis-cli ",
    "valkey-cli ",
    "sentinel monitor ",
    "CLUSTERDOWN ",
    "wait_for",
    "    ask ",
];

/// Returns the lines that have two English words in a row. Commands, names, text in backticks and
/// quoted log lines do not count.
pub fn english_in(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut is_code = false;
    let mut is_quote = false;
    for line in text.lines() {
        is_quote = line.starts_with("  > ") || is_quote && line.starts_with("    ");
        if is_quote {
            continue;
        }
        let mut prose = String::new();
        for c in line.chars() {
            is_code ^= c == '`';
            prose.push(if is_code { '`' } else { c });
        }
        is_code &= !line.is_empty();
        if prose.split(|c: char| c > '\u{2e80}').any(has_english) {
            found.push(line.to_string());
        }
    }
    found
}

fn has_english(text: &str) -> bool {
    let command = VERBATIM.iter().filter_map(|start| text.find(start)).min();
    let words: Vec<&str> = text[..command.unwrap_or(text.len())].split(' ').collect();
    let is_lowercase = |word: &str| word.len() > 1 && word.bytes().all(|b| b.is_ascii_lowercase());
    words.windows(2).any(|pair| {
        let first = pair[0].trim_start_matches('(').trim_end_matches([',', ':']);
        let first = first.strip_prefix(|c: char| c.is_ascii_uppercase()).unwrap_or(first);
        is_lowercase(first) && is_lowercase(pair[1].trim_end_matches([',', '.', ':', ';', ')']))
    })
}

#[test]
fn finds_sentences_but_not_commands() {
    assert_eq!(english_in("n4 取代了 n1。\n注意：no failover happens\nOutage: none").len(), 2);
    assert_eq!(english_in("  > n1 lost the\n    only link\n  no link").len(), 1);
    let chinese =
        "用 slotscope lab budget 查看\n错误：`Bad directive or\nwrong number` Redis Cluster";
    assert_eq!(english_in(chinese), [""; 0]);
}
