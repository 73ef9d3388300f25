//! `judge` compares every count on the stage with that of a plain run, `sweep` lets it look at the
//! built-in and at random scenarios, and `stories` follows single runs.

mod judge;
mod stories;
mod sweep;

use crate::player::stage::Cue;
use crate::player::stage::test_player::{Player, actions_of, parse, pick};

impl Player {
    /// Returns the labels of [`Player::lane_with_sums`] without the sums.
    fn lane(&self, client: &str) -> Vec<String> {
        let own = |label: &String| label.split(" (in all: ").next().map(String::from);
        self.lane_with_sums(client).iter().filter_map(own).collect()
    }

    /// Returns the longest label of each band of a client, over the whole run so far.
    fn lane_with_sums(&self, client: &str) -> Vec<String> {
        let scene = self.scene();
        let client = scene.host_named(client).expect(client);
        let bands = scene.client_bands(&[client], scene.formed_at(), self.now, &Cue::default());
        bands.iter().map(|band| band.label.forms[0].clone()).collect()
    }

    fn header(&self) -> String {
        Vec::from_iter(self.scene().status().into_iter().map(|span| span.text)).join(" ")
    }

    fn caption(&self) -> String {
        let sentences = self.scene().guide(None, None).sentences;
        Vec::from_iter(sentences.into_iter().map(|span| span.text)).join(" ")
    }

    /// Returns the longest form of each line on the cards of the servers.
    fn cards(&self) -> Vec<String> {
        let actors = self.scene().stage(&Cue::default()).shards.concat();
        actors.iter().flat_map(|actor| &actor.lines).map(|line| line.forms[0].clone()).collect()
    }
}

/// Adds up the numbers that stand right before `words` in some texts.
fn sum_before(words: &str, texts: &[String]) -> u64 {
    let mut sum = 0;
    for text in texts {
        for (position, _) in text.match_indices(words) {
            let number = text[..position].rsplit(' ').next().unwrap_or_default();
            sum += number.parse::<u64>().unwrap_or(0);
        }
    }
    sum
}
