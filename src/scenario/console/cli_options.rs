//! Reduces the options of redis-cli to those that the simulated one has.

use super::pipeline::Format;
use super::shell_line::ShellLine;
use engine::base::{Error, error};
use engine::resp::split_words;

/// Simulated clients need no password and no certificate, and never time out.
const NEEDLESS: [&str; 7] =
    ["--askpass", "--no-auth-warning", "--tls", "--insecure", "--verbose", "-e", "-2"];
const NEEDLESS_WITH_VALUE: [&str; 10] =
    ["-a", "--pass", "--user", "--cacert", "--cert", "--key", "--sni", "-t", "-i", "--count"];

/// Rewrites a command that begins with `redis-cli`.
pub(super) fn apply(line: &mut ShellLine) -> Result<(), Error> {
    let typed = line.command.clone();
    // The parser reports unbalanced quotes.
    let Ok(words) = split_words(typed.as_bytes()) else { return Ok(()) };
    let words = Vec::from_iter(words.iter().map(|it| &typed[it.start..it.start + it.len]));
    let is_cluster_tool = words.contains(&"--cluster");
    let mut kept = vec![String::from("redis-cli")];
    let mut is_scan = false;
    let mut pattern = "*";
    let mut rest = words[1..].iter().copied();
    while let Some(word) = rest.next() {
        let mut value = || {
            rest.next()
                .ok_or_else(|| error!("`{word}` needs a value.", "`{word}` 后面需要一个值。"))
        };
        match word {
            _ if NEEDLESS.contains(&word) => {}
            _ if NEEDLESS_WITH_VALUE.contains(&word) => _ = value()?,
            "-h" | "-p" | "-n" | "-u" if is_cluster_tool => _ = value()?,
            "-h" | "-p" | "-n" => kept.extend([word.into(), value()?.into()]),
            "-u" => kept.push(options_for_url(value()?)),
            "-c" => kept.push(word.into()),
            "-r" => line.is_repeated |= value()? != "1",
            "--raw" => line.pipeline.format = Some(Format::Raw),
            "--no-raw" => line.pipeline.format = Some(Format::Quoted),
            "--scan" => is_scan = true,
            "--pattern" => pattern = value()?,
            _ if is_cluster_tool => kept.push(word.replace("localhost:", "127.0.0.1:")),
            _ if word.starts_with('-') => {
                return Err(error!(
                    "The simulated redis-cli has no option `{word}`. It has -h, -p, -u, -c, -n, -a, \
                     --raw, --scan and --cluster.",
                    "模拟的 redis-cli 没有 `{word}` 选项，只支持 -h、-p、-u、-c、-n、-a、--raw、\
                     --scan 和 --cluster。"
                ));
            }
            _ => {
                kept.push(word.into());
                kept.extend(rest.by_ref().map(String::from));
            }
        }
    }
    if is_scan {
        kept.push(format!("KEYS {pattern}"));
        line.pipeline.format.get_or_insert(Format::Raw);
    }
    line.command = kept.join(" ");
    Ok(())
}

/// Translates `redis://USER:PASSWORD@HOST:PORT/DATABASE`.
fn options_for_url(url: &str) -> String {
    let url = url.trim_matches(['"', '\'']);
    let place = url.rsplit_once('@').or(url.split_once("://")).map_or(url, |(_, place)| place);
    let (address, database) = place.split_once('/').unwrap_or((place, ""));
    let (host, port) = address.rsplit_once(':').unwrap_or((address, "6379"));
    if database.is_empty() {
        format!("-h {host} -p {port}")
    } else {
        format!("-h {host} -p {port} -n {database}")
    }
}
