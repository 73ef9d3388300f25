//! The values of options that several commands have.

use engine::base::{Dur, Error, Lang, error};
use engine::redis::rules::Version;
use learn::Palette;

/// Output format of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum Format {
    Text,
    Json,
}

impl Format {
    /// Returns the language of the output. JSON is always English.
    pub fn lang(self) -> Lang {
        match self {
            Format::Text => Lang::current(),
            Format::Json => Lang::En,
        }
    }
}

// The output format for the results of trials.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum LabFormat {
    Text,
    Json,
    Jsonl,
    Csv,
    Rows,
}

/// Parses the value of `--lang`.
pub(super) fn parse_lang(text: &str) -> Result<Lang, Error> {
    Lang::of(text).ok_or_else(|| {
        error!(
            "unknown language `{text}`; the languages are en and zh",
            "没有 `{text}` 这种语言；可用的语言是 en 和 zh"
        )
    })
}

/// Parses the value of `--palette`.
pub(super) fn parse_palette(text: &str) -> Result<Palette, Error> {
    Palette::of(text).ok_or_else(|| {
        let names = Palette::ALL.map(Palette::name).join(", ");
        error!(
            "unknown palette `{text}`; the palettes are {names}",
            "没有 `{text}` 这种配色；可用的配色是 {names}"
        )
    })
}

pub(super) fn parse_version(name: &str) -> Result<Version, Error> {
    Version::read(name)
}

/// Parses a duration such as `5s`, or a number of milliseconds.
pub(super) fn parse_milliseconds(text: &str) -> Result<u64, Error> {
    text.parse().or_else(|_| Dur::parse(text)?.whole_ms())
}
