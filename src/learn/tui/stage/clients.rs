//! Places the clients in their row above the nodes.

use ratatui::layout::Rect;

use super::actor;
use super::cast::{COMFORTABLE_BOX, HostArea, cells, centred};
use crate::learn::player::stage::{Actor, StageFrame};

/// If the width allows, this many clients are shown even above fewer shards.
const GUARANTEED_CLIENTS: usize = 4;

/// A part of the clients' row.
struct ClientSpot<'a> {
    area: Rect,
    /// The nearest node below it.
    head: Option<usize>,
    clients: Vec<&'a Actor>,
}

/// Places each client above the node that it writes to, and on its own side of any wall.
pub(super) fn place_clients(stage: &StageFrame, heads: &[usize], row: Rect) -> Vec<HostArea> {
    let mut spots = client_spots(heads, row);
    let most = spots.len().max(GUARANTEED_CLIENTS).min(usize::from(row.width / COMFORTABLE_BOX));
    for client in shown_clients(stage, most) {
        seat_client(stage, client, &mut spots);
    }
    let mut places = Vec::new();
    for ClientSpot { area, clients, .. } in spots {
        for (client, cell) in clients.iter().zip(cells(area, clients.len())) {
            // A client with nothing to say needs no box.
            let height = if client.lines.is_empty() { 1 } else { cell.height };
            let cell = Rect { y: cell.y + (cell.height - height) / 2, height, ..cell };
            places.push(HostArea {
                host: client.host,
                area: centred(cell, actor::client_width(client, cell)),
            });
        }
    }
    places
}

/// Returns a spot above each head. A single node has one on either side, too.
fn client_spots<'a>(heads: &[usize], row: Rect) -> Vec<ClientSpot<'a>> {
    let below = match heads {
        [] | [_] => vec![heads.first().copied(); 3],
        several => several.iter().copied().map(Some).collect(),
    };
    let areas = cells(row, below.len()).into_iter();
    areas.zip(below).map(|(area, head)| ClientSpot { area, head, clients: Vec::new() }).collect()
}

/// Returns the clients that matter most, in the order in which they get a spot.
fn shown_clients(stage: &StageFrame, most: usize) -> Vec<&Actor> {
    let mut clients = Vec::from_iter(&stage.clients);
    clients.sort_by_key(|client| (!client.lit, home_column(stage, client).is_none()));
    clients.truncate(most);
    // The order must not depend on what the lesson points at.
    clients.sort_by_key(|client| (home_column(stage, client).is_none(), client.host));
    clients
}

/// Adds a client to the emptiest spot on its side of the wall, as near to its shard as possible.
fn seat_client<'a>(stage: &StageFrame, client: &'a Actor, spots: &mut [ClientSpot<'a>]) {
    let home = home_column(stage, client).unwrap_or(spots.len() / 2);
    let side = stage.side_of(client.host);
    let best = spots.iter_mut().enumerate().min_by_key(|(column, spot)| {
        let is_across_wall = spot.head.is_some_and(|head| stage.side_of(head) != side);
        (is_across_wall, spot.clients.len(), column.abs_diff(home), *column < home)
    });
    if let Some((_, spot)) = best {
        spot.clients.push(client);
    }
}

/// Returns the column of the only shard that a client writes to, if there are several shards.
fn home_column(stage: &StageFrame, client: &Actor) -> Option<usize> {
    if stage.shards.len() == 1 {
        return None;
    }
    let target = client.target?;
    stage.shards.iter().position(|shard| shard.iter().any(|node| node.host == target))
}
