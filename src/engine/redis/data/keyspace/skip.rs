//! Finds the end of a value in an RDB file without decoding it. This also works for unsupported
//! types such as streams.

use super::rdb::{Input, Len, Reason, check_len, kind};

/// redis: rdb.h RDB_MODULE_OPCODE_* @7.0.15
mod module {
    pub const END: u64 = 0;
    pub const SIGNED: u64 = 1;
    pub const UNSIGNED: u64 = 2;
    pub const FLOAT: u64 = 3;
    pub const DOUBLE: u64 = 4;
    pub const STRING: u64 = 5;
}

/// The types of an array's elements.
mod element {
    pub const STRING: u64 = 0;
    pub const INTEGER: u64 = 1;
    pub const FLOAT: u64 = 2;
    pub const SHORT_STRING: u64 = 3;
}

/// In a sorted set with textual scores, a length from here up stands for NaN or an infinity.
const FIRST_SPECIAL_SCORE: u8 = 253;
const STREAM_ID_LEN: u64 = 16;
const TIME_LEN: u64 = 8;

impl<'a> Input<'a> {
    /// Skips a value of type `kind` and returns its raw bytes.
    pub fn skip_value(&mut self, kind: u8) -> Result<&'a [u8], Reason> {
        let all = self.0;
        match kind {
            kind::STRING
            | kind::HASH_ZIPMAP..=kind::HASH_ZIPLIST
            | kind::HASH_LISTPACK
            | kind::ZSET_LISTPACK
            | kind::SET_LISTPACK => self.skip_string()?,
            kind::LIST | kind::SET | kind::LIST_QUICKLIST => self.skip_each(Input::skip_string)?,
            kind::HASH => self.skip_each(Input::skip_pair)?,
            kind::ZSET => self.skip_each(|input| {
                input.skip_string()?;
                let len = input.byte()?;
                input.skip(if len < FIRST_SPECIAL_SCORE { u64::from(len) } else { 0 })
            })?,
            kind::ZSET_2 => self.skip_each(|input| {
                input.skip_string()?;
                input.skip(8)
            })?,
            kind::LIST_QUICKLIST_2 => self.skip_each(|input| {
                input.count()?;
                input.skip_string()
            })?,
            kind::VALKEY_EXPIRING_HASH => self.skip_each(|input| {
                input.skip_pair()?;
                input.skip(TIME_LEN)
            })?,
            // These begin with the earliest expiry, from which the others count.
            kind::EXPIRING_HASH => {
                self.skip(TIME_LEN)?;
                self.skip_each(|input| {
                    input.skip_counts(1)?;
                    input.skip_pair()
                })?;
            }
            kind::EXPIRING_HASH_LISTPACK => {
                self.skip(TIME_LEN)?;
                self.skip_string()?;
            }
            kind::STREAM | kind::STREAM_2 | kind::STREAM_3 | kind::STREAM_4 | kind::STREAM_5 => {
                self.skip_stream(kind)?
            }
            kind::ARRAY => self.skip_array()?,
            kind::MODULE_2 => {
                self.count()?;
                self.skip_module()?;
            }
            _ => return Err("its type is unknown"),
        }
        Ok(&all[..all.len() - self.0.len()])
    }

    pub(crate) fn skip(&mut self, n: u64) -> Result<(), Reason> {
        self.take(check_len(n)?)?;
        Ok(())
    }
    fn skip_string(&mut self) -> Result<(), Reason> {
        match self.length_or_encoding()? {
            Len::Plain(n) => self.skip(n),
            Len::Encoded(code @ 0..3) => self.skip(1 << code),
            Len::Encoded(3) => {
                let compressed = self.count()?;
                self.count()?;
                self.skip(compressed)
            }
            Len::Encoded(_) => Err("a string in it has an unknown encoding"),
        }
    }
    fn skip_pair(&mut self) -> Result<(), Reason> {
        self.skip_string()?;
        self.skip_string()
    }
    /// Reads a count, then skips that many elements.
    pub(crate) fn skip_each(
        &mut self,
        skip: fn(&mut Input<'a>) -> Result<(), Reason>,
    ) -> Result<(), Reason> {
        for _ in 0..self.count()? {
            skip(self)?;
        }
        Ok(())
    }
    pub(crate) fn skip_counts(&mut self, n: usize) -> Result<(), Reason> {
        for _ in 0..n {
            self.count()?;
        }
        Ok(())
    }

    /// redis: rdbSaveObject, rdbSaveStreamPEL, rdbSaveStreamConsumers @7.0.15
    fn skip_stream(&mut self, kind: u8) -> Result<(), Reason> {
        // The stream's entries are stored as listpacks, each preceded by the ID of its first entry.
        self.skip_each(Input::skip_pair)?;
        let newer = kind != kind::STREAM;
        // The length and the last ID. Newer formats add the first ID, the greatest deleted ID and
        // the number of entries ever added. An ID takes two counts.
        self.skip_counts(if newer { 8 } else { 3 })?;
        for _group in 0..self.count()? {
            self.skip_string()?;
            // The last delivered ID. Newer formats add the number of entries read.
            self.skip_counts(if newer { 3 } else { 2 })?;
            // The pending entries of the consumer group: ID, delivery time and delivery count.
            self.skip_each(|input| {
                input.skip(STREAM_ID_LEN + TIME_LEN)?;
                input.skip_counts(1)
            })?;
            for _consumer in 0..self.count()? {
                self.skip_string()?;
                // When the consumer was last seen and, in newer formats, last active.
                self.skip(if kind >= kind::STREAM_3 { 2 * TIME_LEN } else { TIME_LEN })?;
                self.skip_each(|input| input.skip(STREAM_ID_LEN))?;
            }
            if kind >= kind::STREAM_5 {
                // The pending entries that no consumer has.
                self.skip_each(|input| input.skip(STREAM_ID_LEN))?;
            }
        }
        if kind >= kind::STREAM_4 { self.skip_producers() } else { Ok(()) }
    }

    /// Skips what a stream remembers in order to recognise repeated messages.
    fn skip_producers(&mut self) -> Result<(), Reason> {
        // For how long it keeps messages, and how many.
        self.skip_counts(2)?;
        for _producer in 0..self.count()? {
            self.skip_string()?;
            // The producer's name for each message, and its ID in the stream.
            self.skip_each(|input| {
                input.skip_string()?;
                input.skip_counts(2)
            })?;
        }
        // The numbers of added and of repeated messages.
        self.skip_counts(2)
    }

    fn skip_array(&mut self) -> Result<(), Reason> {
        let elements = self.count()?;
        let has_cursor = self.count()? == 1;
        self.skip_counts(has_cursor.into())?;
        for _ in 0..elements {
            let _index = self.count()?;
            match self.count()? {
                element::STRING | element::SHORT_STRING => self.skip_string()?,
                element::INTEGER | element::FLOAT => self.skip(8)?,
                _ => return Err("an element in it has an unknown type"),
            }
        }
        Ok(())
    }

    /// Skips the data of a module. redis: rdbLoadCheckModuleValue @7.0.15
    pub fn skip_module(&mut self) -> Result<(), Reason> {
        loop {
            match self.count()? {
                module::END => return Ok(()),
                module::SIGNED | module::UNSIGNED => self.skip_counts(1)?,
                module::FLOAT => self.skip(4)?,
                module::DOUBLE => self.skip(8)?,
                module::STRING => self.skip_string()?,
                _ => return Err("the data of its module is corrupt"),
            }
        }
    }
}
