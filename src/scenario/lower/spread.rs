//! Converts `[spread]`.

use serde_spanned::Spanned;

use super::{Lower, MAX_NODES};
use crate::schema::{self, Places};
use crate::spread::{PLACE_KEYS, Spread, numbered};
use engine::base::tr;

const MAX_ZONES: i64 = 26;

impl Lower {
    /// Places the servers and the sentinels. What a `[[node]]` has set stays.
    pub(super) fn spread(&mut self, file: &schema::File) {
        let Some(table) = &file.spread else { return };
        let schema::Spread { zones, racks, hosts } = table.get_ref();
        let mut spread = Spread::default();
        for (level, places) in [zones, racks, hosts].into_iter().enumerate() {
            let Some(places) = places else { continue };
            if has_list(file, level) {
                self.report_two_placements(PLACE_KEYS[level], places);
            }
            spread.0[level] = self.place_names(PLACE_KEYS[level], places);
        }
        let (sentinels, servers): (Vec<usize>, Vec<usize>) =
            (0..self.nodes.len()).partition(|&node| self.nodes[node].sentinel.is_some());
        let shard_of = |&node: &usize| match self.layout.get(node) {
            _ if self.is_standalone => 0,
            Some(seat) => seat.master.map_or(node, |master| master as usize),
            None => node,
        };
        let mut places = spread.places(&Vec::from_iter(servers.iter().map(shard_of)));
        places.extend(spread.places(&vec![0; sentinels.len()]));
        for (node, place) in servers.into_iter().chain(sentinels).zip(places) {
            let own = &mut self.nodes[node].place;
            own.zone = own.zone.take().or(place.zone);
            own.rack = own.rack.take().or(place.rack);
            own.host = own.host.take().or(place.host);
        }
    }

    fn place_names(&mut self, key: &str, places: &Spanned<Places>) -> Vec<String> {
        match places.get_ref() {
            Places::Count(count) => {
                let most = if key == "zones" { MAX_ZONES } else { MAX_NODES as i64 };
                let count = self.number(&Some(Spanned::new(places.span(), *count)), 1..=most, key);
                numbered(key, count.unwrap_or(0) as usize)
            }
            Places::Names(names) => {
                if let Some(twice) = (1..names.len()).find(|&i| names[..i].contains(&names[i])) {
                    let name = &names[twice];
                    self.report(
                        places.span(),
                        tr!("`{name}` is listed twice", "`{name}` 出现了两次"),
                        tr!("in [spread], name each place once", "[spread] 中每个位置只需写一次"),
                    );
                }
                names.clone()
            }
        }
    }

    fn report_two_placements(&mut self, key: &str, places: &Spanned<Places>) {
        self.report(
            places.span(),
            tr!("the nodes have a list of `{key}` too", "节点另外还有一份 `{key}` 列表"),
            tr!("remove either that list or this key", "请删除那份列表，或删除这个键"),
        );
    }
}

/// Returns whether a table of nodes lists places of this level.
fn has_list(file: &schema::File, level: usize) -> bool {
    let cluster =
        file.cluster.iter().map(Spanned::get_ref).map(|it| [&it.zones, &it.racks, &it.hosts]);
    let replication =
        file.replication.iter().map(Spanned::get_ref).map(|it| [&it.zones, &it.racks, &it.hosts]);
    let sentinel =
        file.sentinel.iter().map(Spanned::get_ref).map(|it| [&it.zones, &it.racks, &it.hosts]);
    cluster.chain(replication).chain(sentinel).any(|lists| !lists[level].is_empty())
}
