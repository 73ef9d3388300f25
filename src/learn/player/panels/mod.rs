//! The contents of text-only panels, which the terminal and the web page share.
//!
//! For all other panels, [`content`] returns `None`, and the terminal and the page draw them
//! themselves.

mod health;
mod inspector;
pub(crate) mod votes;

use crate::analysis::explain::Failover;
use crate::learn::player::{accounts::Accounts, ink::Ink};
use crate::scenario::lesson::panel::Panel;
use engine::base::{Id, Lang, Localized, SimTime};
use engine::trace::HostId;
use engine::world::probe::beliefs::{Beliefs, SlotBelief};
use engine::world::probe::health::Health;
use engine::world::probe::inspect::{Entry, LinkView};
use engine::world::probe::view::ClusterView;
use engine::world::probe::{messages::Flight, sentinels::SentinelView};
use engine::world::{World, time_travel::Timeline};

/// A line of a panel, as a list of styled spans. Lines with a single span are wrapped, and all
/// others are truncated.
pub(crate) type PanelLine = Vec<(String, Ink)>;

/// Returns the function that builds a panel's lines, or `None` if the panel is graphical.
pub(crate) fn content(panel: Panel) -> Option<fn(&PanelContext<'_>) -> Vec<PanelLine>> {
    match panel {
        Panel::Inspector => Some(inspector::lines),
        Panel::Votes => Some(votes::lines),
        Panel::Health => Some(health::lines),
        Panel::Events
        | Panel::Topology
        | Panel::Beliefs
        | Panel::Slot
        | Panel::Sentinels
        | Panel::Packets
        | Panel::Futures
        | Panel::Writes
        | Panel::Console => None,
    }
}

/// The context for rendering a panel: a run at its current time, the selected node and the
/// language.
pub(crate) struct PanelContext<'a> {
    pub timeline: &'a Timeline,
    pub accounts: &'a Accounts,
    pub view: &'a ClusterView,
    pub details: &'a Details,
    /// The selected node.
    pub node: usize,
    pub lang: Lang,
}

impl<'a> PanelContext<'a> {
    fn now(&self) -> SimTime {
        self.timeline.now()
    }

    /// Formats the time since the deployment was formed, in seconds.
    fn time(&self, t: SimTime) -> String {
        let formed = self.timeline.formed_at().unwrap_or_default();
        super::text::seconds(t.0 as i64 - formed.0 as i64, 3)
    }

    fn name(&self, host: HostId) -> &'a str {
        self.timeline.names().host_name(host)
    }

    fn localize(&self, text: Localized) -> String {
        text.get(self.lang).to_string()
    }

    /// Returns a heading with an explanation.
    fn heading(&self, name: &str, more: &str) -> PanelLine {
        let more = if more.is_empty() { String::new() } else { format!("  {more}") };
        vec![(format!(" {name}"), Ink::Accent), (more, Ink::Faint)]
    }
}

/// Extra data that the visible panel needs beyond [`ClusterView`].
#[derive(Clone, Debug, Default)]
pub struct Details {
    pub beliefs: Beliefs,
    /// The first slot of each range, with its owner in each node's view.
    pub owners: Vec<(u16, Vec<SlotBelief>)>,
    /// The owner of the selected slot in each node's view.
    pub slot: Vec<SlotBelief>,
    /// The keys that the selected slot's owner holds in that slot.
    pub slot_keys: Vec<String>,
    pub links: Vec<LinkView>,
    pub node: Vec<Entry>,
    pub sentinels: Vec<SentinelView>,
    pub flights: Vec<Flight>,
    pub failovers: Vec<Failover>,
    /// Each node's health, as a monitoring system would report it. `None` if the node does not
    /// respond.
    pub health: Vec<Option<Health>>,
}

impl Details {
    /// Loads the data for a text-only panel, except [`Details::failovers`], which is expensive to
    /// compute.
    pub(crate) fn load(&mut self, panel: Panel, world: &World, node: usize, lang: Lang) {
        match panel {
            Panel::Inspector => self.node = world.inspect_node_in(HostId::new(node), lang),
            Panel::Health => {
                self.health = world.node_hosts().map(|h| world.health_in(h, lang)).collect()
            }
            _ => {}
        }
    }
}
