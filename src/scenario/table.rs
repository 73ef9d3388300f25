//! Macros that declare the tables of scenario files. Each key has a field, a value type, a default
//! and a description. The parser, the reference pages, the JSON schema and the suggestions in error
//! messages are derived from these declarations.

/// The default of a key that has none.
pub(super) const REQUIRED: &str = "required";

/// The TOML values that a type is parsed from.
#[derive(Clone, Copy)]
pub enum Shape {
    Text,
    Integer,
    Boolean,
    Words(&'static [&'static str]),
    List(&'static Shape),
    /// A table with any keys.
    Named(&'static Shape),
    /// The table of this name.
    Table(&'static str),
    /// A table with the keys of all of these.
    Joined(&'static [&'static str]),
    Either(&'static [Shape]),
}

impl Shape {
    pub const SETTING: Shape = Shape::Either(&[Shape::Text, Shape::Integer, Shape::Boolean]);
    pub const TEXT_OR_INTEGER: Shape = Shape::Either(&[Shape::Text, Shape::Integer]);
}

/// A key of a table in a scenario file.
pub struct Key {
    pub name: Name,
    pub shape: Shape,
    pub value_type: &'static str,
    /// The default value, as shown on the reference page.
    pub default: &'static str,
    pub doc: &'static str,
}

pub(super) const fn key<T: super::read::FromValue>(
    rust: &str,
    takes: &'static str,
    default: &'static str,
    doc: &'static str,
) -> Key {
    Key { name: Name::of(rust), shape: T::SHAPE, value_type: takes, default, doc }
}

/// A table of a scenario file.
pub struct Table {
    /// The name as written in a scenario, such as `[cluster]` or `do.cut`.
    pub name: &'static str,
    pub doc: &'static str,
    pub keys: &'static [Key],
    pub takes_one_key: bool,
}

/// The name of a key, derived from a field or variant: `replicas-per-master` for
/// `replicas_per_master`, `start-empty` for `StartEmpty`.
#[derive(Clone, Copy)]
pub struct Name {
    text: [u8; 24],
    len: usize,
}

impl Name {
    pub const fn of(rust: &str) -> Name {
        let from = rust.as_bytes();
        let mut name = Name { text: [0; 24], len: 0 };
        // Skip the `r#` of a raw identifier.
        let mut i = if from.len() > 2 && from[1] == b'#' { 2 } else { 0 };
        while i < from.len() {
            if from[i].is_ascii_uppercase() && name.len > 0 {
                name = name.with_byte(b'-');
            }
            name =
                name.with_byte(if from[i] == b'_' { b'-' } else { from[i].to_ascii_lowercase() });
            i += 1;
        }
        name
    }

    const fn with_byte(mut self, c: u8) -> Name {
        self.text[self.len] = c;
        self.len += 1;
        self
    }

    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.text[..self.len]).unwrap_or_default()
    }
}

/// Declares a table: `Type = "[name]", "Description."; field: Type = "value type", "default",
/// "Description."; ...`
macro_rules! table {
    (
        $table:ident = $name:literal, $about:literal;
        $($field:ident: $type:ty = $takes:expr, $default:literal, $doc:literal;)*
    ) => {
        #[derive(Clone, Default)]
        pub struct $table { $(pub $field: $type,)* }

        impl $table {
            pub const TABLE: $crate::table::Table = $crate::table::Table {
                name: $name,
                doc: $about,
                keys: &[$($crate::table::key::<$type>(stringify!($field), $takes, $default, $doc),)*],
                takes_one_key: false,
            };
        }

        impl $crate::read::FromValue for $table {
            const SHAPE: $crate::table::Shape = $crate::table::Shape::Table($name);

            fn from_value(
                value: &$crate::read::Value<'_>,
                reader: &mut $crate::read::Reader,
            ) -> Option<Self> {
                let mut table = $table::default();
                let is_table = reader.table(value, Self::TABLE.keys, &mut |key, value, reader| {
                    $(if key == const { $crate::table::Name::of(stringify!($field)) }.as_str() {
                        $crate::read::read_into(&mut table.$field, value, reader);
                    })*
                });
                is_table.then_some(table)
            }
        }
    };
}

/// Declares a table that takes exactly one of several keys: `Type = "name", "Description.";
/// Variant(Type) = "value type", "Description."; ...`
macro_rules! one_of {
    (
        $table:ident = $name:literal, $about:literal;
        $($variant:ident($type:ty) = $takes:expr, $doc:literal;)*
    ) => {
        #[derive(Clone)]
        pub enum $table { $($variant($type),)* }

        impl $table {
            pub const TABLE: $crate::table::Table = $crate::table::Table {
                name: $name,
                doc: $about,
                keys: &[$($crate::table::key::<$type>(stringify!($variant), $takes, "", $doc),)*],
                takes_one_key: true,
            };
        }

        impl $crate::read::FromValue for $table {
            const SHAPE: $crate::table::Shape = $crate::table::Shape::Table($name);

            fn from_value(
                value: &$crate::read::Value<'_>,
                reader: &mut $crate::read::Reader,
            ) -> Option<Self> {
                let mut found = None;
                if !reader.require_one_entry(value) {
                    return None;
                }
                reader.table(value, Self::TABLE.keys, &mut |key, value, reader| {
                    $(if key == const { $crate::table::Name::of(stringify!($variant)) }.as_str() {
                        found = $crate::read::FromValue::from_value(value, reader).map($table::$variant);
                    })*
                });
                found
            }
        }
    };
}

/// Declares an enum whose variants are parsed from keywords.
macro_rules! words {
    ($(#[$doc:meta])* $name:ident { $($(#[$variant_doc:meta])* $variant:ident = $word:literal,)* }) => {
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq)]
        pub enum $name { $($(#[$variant_doc])* $variant,)* }

        impl $crate::read::FromValue for $name {
            const SHAPE: $crate::table::Shape = $crate::table::Shape::Words(&[$($word),*]);

            fn from_value(
                value: &$crate::read::Value<'_>,
                reader: &mut $crate::read::Reader,
            ) -> Option<Self> {
                reader.word(value, &[$($word),*]).map(|i| [$($name::$variant),*][i])
            }
        }
    };
}

pub(super) use {one_of, table, words};
