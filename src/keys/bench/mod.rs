//! Benchmark of slot functions for `slotscope bench`. `benches/slot` compiles `timing` and
//! `workload` without the simulator, so they may only use `slot`.

pub(crate) mod machine;
pub(crate) mod timing;
mod workload;

use engine::base::Error;
use engine::base::error;
use engine::base::tr;
use slot::{self, SLOTS};
use support::{Column, Table};

pub use timing::{Contender, Effort, Measured};
pub use workload::{Workload, mixed, workloads};

/// Lists the processor features that the kernels use, and whether this machine has them.
pub fn processor() -> String {
    let (present, missing): (Vec<_>, Vec<_>) =
        slot::features().into_iter().partition(|&(_, is_present)| is_present);
    tr!(
        "processor features: {}; missing: {}\n",
        "处理器特性：{}；缺少：{}\n",
        feature_names(&present),
        feature_names(&missing)
    )
}

fn feature_names(features: &[(&str, bool)]) -> String {
    let names: Vec<&str> = features.iter().map(|&(name, _)| name).collect();
    if names.is_empty() { tr!("none", "无") } else { names.join(" ") }
}

pub const BASELINE: &str = "crc16 0.4";
pub const BITWISE: &str = "bitwise";
pub const SINGLE: &str = "key_slot";
pub const BATCH: &str = "key_slots";

/// Returns the function that textbooks print, with a loop over the bits of each byte.
pub fn bitwise() -> Contender<'static> {
    Contender::single(BITWISE, |key| slot::crc16_bitwise(plain_tag(key)) % SLOTS)
}

/// Computes a slot with the `crc16` crate, like redis-rs.
pub fn baseline(key: &[u8]) -> u16 {
    crc16::State::<crc16::XMODEM>::calculate(plain_tag(key)) & (SLOTS - 1)
}

/// Returns the hashed part of a key, as most clients compute it.
pub fn plain_tag(key: &[u8]) -> &[u8] {
    let Some(open) = key.iter().position(|&b| b == b'{') else { return key };
    match key[open + 1..].iter().position(|&b| b == b'}') {
        Some(len) if len > 0 => &key[open + 1..open + 1 + len],
        _ => key,
    }
}

/// Returns the functions to benchmark: the baseline, all kernels that this machine supports,
/// `key_slot` and `key_slots`. Each kernel appears twice, for single keys and for batches.
pub fn ours() -> Vec<Contender<'static>> {
    let mut all = vec![Contender::single(BASELINE, baseline)];
    // Use a closure rather than a function pointer, so that it can be inlined just like the other
    // crates' functions.
    all.push(Contender::single(slot::PORTABLE.name, |key| slot::PORTABLE.slot(key)));
    for kernel in slot::kernels().into_iter().skip(1) {
        all.push(Contender::single(kernel.name, move |key| kernel.slot(key)));
    }
    all.push(Contender::single(SINGLE, slot::key_slot));
    for kernel in slot::kernels() {
        all.push(Contender::batch(&format!("{} batch", kernel.name), move |keys, out| {
            kernel.slots(keys, out);
        }));
    }
    all.push(Contender::batch(BATCH, |keys, out| {
        slot::key_slots(keys, out);
    }));
    all
}

/// Returns the baseline and the functions of the named kernels, or of all kernels if `names` is
/// empty.
///
/// # Errors
/// Fails if this machine does not support one of the kernels.
pub fn of_kernels(names: &[String]) -> Result<Vec<Contender<'static>>, Error> {
    let known: Vec<&str> = slot::kernels().iter().map(|kernel| kernel.name).collect();
    if let Some(wrong) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(error!(
            "this machine has no kernel `{wrong}`, only {}",
            "本机没有内核 `{wrong}`，只有 {}",
            known.join(", ")
        ));
    }
    let mut all = ours();
    let wanted = |name: &str| names.iter().any(|n| *n == name.trim_end_matches(" batch"));
    all.retain(|contender| {
        names.is_empty() || contender.name == BASELINE || wanted(&contender.name)
    });
    Ok(all)
}

pub fn all_results<'a>(rows: impl IntoIterator<Item = &'a Measured>) -> Table {
    let mut table = Table::new([
        Column::fixed(tr!("keys", "键")),
        Column::right(tr!("mean length", "平均长度")),
        Column::fixed(tr!("function", "函数")),
        Column::right(tr!("ns/key", "ns/键")),
        Column::right("GB/s"),
        Column::right(tr!("speed", "速度")),
    ]);
    for row in rows {
        table.row([
            row.workload.clone(),
            format!("{:.1}", row.mean_len),
            row.contender.clone(),
            format!("{:.2}", row.ns_per_key),
            format!("{:.2}", row.gb_per_s()),
            format!("{:.1}x", row.ratio),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use std::time::Duration;
    use support::{Report, Screen};

    use super::*;

    /// Benchmark results are only comparable across versions if the keys stay the same.
    #[test]
    fn the_mixed_workload_does_not_change() {
        let workload = mixed(100_000);
        assert!((26.6..26.8).contains(&workload.mean_len()), "{}", workload.mean_len());
        let tagged = workload.keys().iter().filter(|k| k.starts_with(b"{")).count();
        assert!((19_000..21_000).contains(&tagged), "{tagged}");
    }

    #[test]
    fn measures_all_functions_on_all_parts() {
        let workload = mixed(20_000);
        let effort = Effort { slice: Duration::ZERO, rounds: 1, patience: Duration::ZERO };
        let rows = Vec::from_iter(
            timing::time(&workload, &mut ours(), effort).into_iter().map(|it| it.measured),
        );
        assert_eq!(rows.len(), ours().len());
        assert!(rows.iter().all(|r| r.ns_per_key > 0.0 && r.ratio > 0.0));
        assert_eq!(rows[0].ratio, 1.0);
        let mut report = Report::default();
        report.table(all_results(&rows));
        assert_eq!(report.render(Screen::PLAIN).lines().count(), 1 + rows.len());
    }

    #[test]
    fn finds_the_first_key_on_which_a_function_is_wrong() {
        let keys = Workload::new("", ["a", "b", "{a}b"].map(Vec::from));
        let mut all = ours();
        all.push(bitwise());
        assert_eq!(timing::first_disagreement(&keys, &mut all), None);
        all.push(Contender::single("no tags", |key| slot::crc16(key) % SLOTS));
        assert_eq!(timing::first_disagreement(&keys, &mut all), Some(2));
    }

    #[test]
    fn selects_kernels_by_name() {
        let names = |of: &[&str]| -> Result<Vec<String>, Error> {
            let of: Vec<String> = of.iter().map(|&name| name.to_owned()).collect();
            Ok(of_kernels(&of)?.into_iter().map(|contender| contender.name).collect())
        };
        assert_eq!(names(&[]).map(|all| all.len()), Ok(ours().len()));
        assert_eq!(names(&["portable"]).unwrap(), [BASELINE, "portable", "portable batch"]);
        assert!(names(&["fastest"]).unwrap_err().to_string().contains("only portable"));
        assert!(processor().starts_with("processor features: "));
    }
}
