//! The figure that shows how a key is hashed to its slot.

use super::{FigureRow, Scene, Span};
use crate::player::ink::Ink;
use engine::base::tr;
use slot::{SLOTS, crc16, hash_tag};

impl Scene<'_> {
    /// Shows how a key leads to its slot.
    pub(super) fn hashing_rows(&self, key: &str) -> Vec<FigureRow> {
        let tag = String::from_utf8_lossy(hash_tag(key.as_bytes()));
        let checksum = crc16(tag.as_bytes());
        let slot = checksum % SLOTS;
        let mut sum = vec![
            Span::new("CRC16(", Ink::Text),
            Span::new(&*tag, Ink::Voice),
            Span::new(format!(") = {checksum}   {checksum} mod {SLOTS} = "), Ink::Text),
            Span::new(slot.to_string(), Ink::Strong),
        ];
        if let Some(shard) = self.shard_for(slot) {
            let owner = self.shards()[shard].master;
            sum.push(Span::new(format!(" → {}", self.name(owner)), self.colour(owner)));
        }
        vec![
            FigureRow::text(tr!("key", "键"), self.key_spans(key, &tag)),
            FigureRow::text(tr!("slot", "槽"), sum),
        ]
    }

    /// Highlights the part of a key that is hashed.
    fn key_spans(&self, key: &str, tag: &str) -> Vec<Span> {
        if tag.len() < key.len()
            && let Some((before, after)) = key.split_once(&format!("{{{tag}}}"))
        {
            let note =
                tr!("   has a tag, and only the tag is hashed", "   有哈希标签，只对标签求哈希");
            return vec![
                Span::new(format!("{before}{{"), Ink::Faint),
                Span::new(tag, Ink::Voice),
                Span::new(format!("}}{after}"), Ink::Faint),
                Span::new(note, Ink::Text),
            ];
        }
        let note =
            tr!("   has no tag, so the whole key is hashed", "   没有哈希标签，对整个键求哈希");
        vec![Span::new(key, Ink::Voice), Span::new(note, Ink::Text)]
    }
}
