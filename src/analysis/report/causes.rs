//! The table of lost writes, with their causes.

use crate::explain::episodes;
use crate::explain::losses::{ack_period, loss_events};
use crate::explain::summary::Summary;
use engine::base::tr;
use engine::check::ledger::LossGroup;
use engine::world::World;
use support::{Cell, Column, Order as _, Report, Table, Tone, grouped};

/// The number of groups of lost writes that get a row without `-v`.
const MAX_LOSSES: usize = 2;

/// Adds a row for each group of lost writes. Without `-v`, the smaller ones share the last row.
pub(super) fn add_losses(report: &mut Report, w: &World, summary: &Summary) {
    let mut losses = summary.losses.clone();
    let has_room = report.is_verbose() || losses.len() <= MAX_LOSSES + 1;
    let rest = if has_room { Vec::new() } else { losses.split_off(MAX_LOSSES) };
    losses.order_by_key(|lost| lost.ack_times());
    let mut table = Table::new([
        Column::right(tr!("lost", "丢失")),
        Column::fixed(tr!("client got OK at", "客户端收到 OK")),
        Column::fixed(tr!("from", "来自")),
        Column::right(tr!("then", "随后")),
        Column::left(tr!("what happened", "发生了什么")),
    ]);
    for lost in &losses {
        let mut writes = vec![grouped(lost.count), ack_period(w, lost), ack_node(w, lost)];
        for (at, event) in loss_events(w, lost.loss) {
            let at = at.map(|at| episodes::since_formed(w, at).readable());
            table.row(writes.into_iter().chain([at.unwrap_or_default(), event]));
            writes = vec![String::new(); 3];
        }
    }
    if !rest.is_empty() {
        let mut cells = vec![Cell::from(grouped(rest.iter().map(|lost| lost.count).sum::<u64>()))];
        cells.resize(4, Cell::default());
        cells.push(Cell::new(
            Tone::Dim,
            tr!("in {} smaller groups: -v", "另有 {} 组：-v", rest.len()),
        ));
        table.row(cells);
    }
    if !losses.is_empty() {
        report.blank();
        report.table(table);
    }
    report.blank();
}

pub fn ack_node(w: &World, lost: &LossGroup) -> String {
    let known = lost.loss.acked_by.filter(|&node| w.hosts.get(node).is_some());
    let node = known.map_or("?", |node| w.names.host_name(node));
    if lost.is_of_commands { tr!("{node} (command)", "{node}（命令）") } else { node.into() }
}
