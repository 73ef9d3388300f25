//! Questions about the run and the screen, which the view asks.

use ratatui::layout::Rect;

use super::Model;
use crate::player::text;
use engine::base::{Dur, SimTime};
use engine::trace::Event;
use engine::world::time_travel::Timeline;

impl Model {
    pub fn timeline(&self) -> &Timeline {
        self.branch().current_timeline()
    }

    pub fn now(&self) -> SimTime {
        self.timeline().now()
    }

    /// Converts a time to microseconds since formation, or since the start if the cluster never
    /// formed.
    pub fn relative(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.timeline().formed_at().unwrap_or_default().0 as i64
    }

    pub fn record(&self) -> &[Event] {
        self.timeline().record()
    }

    /// Returns the events within `span` before the current time, latest first.
    pub(super) fn recent(&self, span: Dur) -> impl Iterator<Item = &Event> {
        let past = &self.record()[..self.record().partition_point(|e| e.at <= self.now())];
        past.iter().rev().take_while(move |e| e.at + span > self.now())
    }

    pub(crate) fn is_cluster(&self) -> bool {
        self.timeline().world().is_cluster()
    }

    pub fn nodes(&self) -> usize {
        self.timeline().world().plan.nodes.len()
    }

    pub fn node_name(&self, i: usize) -> &str {
        &self.timeline().world().plan.nodes[i].name
    }

    /// Returns the area of the screen without a lesson's card.
    pub fn area(&self) -> Rect {
        let (width, height) = self.size;
        Rect::new(0, 0, width, height.saturating_sub(self.card_rows))
    }

    /// Returns whether rows are reserved for a lesson's card, which has its own row of keys.
    pub(crate) fn has_card_below(&self) -> bool {
        self.card_rows > 0
    }

    pub fn speed_text(&self) -> String {
        let speed = self.current_speed();
        text::speed(if self.pace().is_some() { speed.rounded() } else { speed }.into())
    }
}
