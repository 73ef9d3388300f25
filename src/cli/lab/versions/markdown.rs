//! The comparison of versions as Markdown.

use std::io::{self, Write};

use super::VersionComparison;
use super::case::rule_doc;
use super::case::{case_name, no_failover_remarks};
use lab::{Cause, VersionRow};

impl VersionComparison<'_> {
    pub(super) fn markdown(&self, out: &mut impl Write) -> io::Result<()> {
        const COLUMNS: [&str; 7] = [
            "version",
            "outage ms",
            "max",
            "not recovered",
            "lost writes",
            "elections",
            "messages/s",
        ];
        if let Some(text) = lab::no_verdict(&lab::unknown_releases_among(&self.args.versions)) {
            writeln!(out, "**{text}**\n")?;
        }
        writeln!(out, "{} runs of each version.", self.args.trials)?;
        if let Some(text) = self.unconfirmed_rules() {
            writeln!(out, "{text}")?;
        }
        for case in &self.cases {
            writeln!(out)?;
            if let Some(name) = case_name(case) {
                writeln!(out, "**{name}**\n")?;
            }
            writeln!(out, "| {} |\n|{}", COLUMNS.join(" | "), " --- |".repeat(COLUMNS.len()))?;
            for row in &case.rows {
                writeln!(out, "| {} |", markdown_cells(row).join(" | "))?;
            }
            for remark in no_failover_remarks(case, self.args.trials) {
                writeln!(out, "\n{remark}")?;
            }
            if case.rows.iter().any(VersionRow::has_causes) {
                writeln!(out)?;
            }
            for row in &case.rows {
                for Cause { key, from, to, worth } in row.causes() {
                    let than = if *worth > 0.0 { "shorter" } else { "longer" };
                    write!(out, "- {}: `{key}` changed from `{from}` to `{to}`. ", row.version)?;
                    write!(out, "{} ", rule_doc(key))?;
                    writeln!(out, "This makes an outage {:.0} ms {than}.", worth.abs())?;
                }
            }
        }
        Ok(())
    }
}

fn markdown_cells(row: &VersionRow) -> [String; 7] {
    let cell = |value: Option<lab::Value>, decimals: usize| {
        value.map_or("-".into(), |value| format!("{}{:.decimals$}", value.prefix(), value.low()))
    };
    [
        row.version.name(),
        cell(row.outage(0.5), 0),
        cell(row.outage(1.0), 0),
        row.figures.not_recovered.to_string(),
        cell(row.figures.losses.mean(), 1),
        row.elections().map_or("?".into(), |n| format!("{n:.2}")),
        format!("{:.0}", row.figures.messages),
    ]
}
