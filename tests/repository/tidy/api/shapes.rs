//! Programs may match all variants of an enum, and name all fields of a variant or of a struct
//! without private fields. Such types cannot grow. `shapes.txt` lists their members.

use std::collections::{BTreeMap, BTreeSet};

use super::listing::{Listing, field_name};
use crate::repository::tidy::library::is_public_member;

struct Shape {
    /// `variant` or `field`.
    kind: &'static str,
    members: Vec<String>,
    is_non_exhaustive: bool,
    has_private_field: bool,
}

impl Shape {
    fn of_fields(fields: &syn::Fields, attributes: &[syn::Attribute]) -> Shape {
        let names = fields.iter().enumerate().map(|(i, field)| field_name(i, field));
        Shape::new("field", names.collect(), attributes)
    }

    fn new(kind: &'static str, members: Vec<String>, attributes: &[syn::Attribute]) -> Shape {
        let is_non_exhaustive = attributes.iter().any(|a| a.path().is_ident("non_exhaustive"));
        Shape { kind, members, is_non_exhaustive, has_private_field: false }
    }
}

/// The shapes of all public structs, enums and variants.
pub struct Shapes {
    by_path: BTreeMap<String, Shape>,
    /// Lines for a new list, such as `trace::sentinel::Place: ip port`.
    pub lines: BTreeSet<String>,
}

impl Shapes {
    pub fn new(listing: &Listing<'_>) -> Shapes {
        let mut shapes = Shapes { by_path: BTreeMap::new(), lines: BTreeSet::new() };
        for (path, item) in listing.promised_types() {
            for (path, shape) in shapes_of(path, item) {
                if !shape.is_non_exhaustive && !shape.has_private_field {
                    let line = format!("{path}: {}", shape.members.join(" "));
                    shapes.lines.insert(line.trim_end().to_string());
                }
            }
        }
        for public in listing.public_types.values() {
            for path in &public.paths {
                shapes.by_path.extend(shapes_of(path, public.item));
            }
        }
        shapes
    }

    /// Says how a released shape has grown. What is missing shows in `public-api.txt`.
    pub fn growth(&self, line: &str) -> Option<String> {
        let (path, released) = line.rsplit_once(':').expect("a path and its members");
        let released: Vec<&str> = released.split_whitespace().collect();
        let now = self.by_path.get(path)?;
        if now.is_non_exhaustive {
            return Some(format!("{path} has become non_exhaustive"));
        }
        // A renamed variant is no growth, because its old name stays as a constant.
        if now.members.len() <= released.len() {
            return None;
        }
        let mut added = now.members.clone();
        added.retain(|member| !released.contains(&member.as_str()));
        Some(format!("{path} has a new {}: {}", now.kind, added.join(", ")))
    }
}

/// Returns the shape of a type and those of its variants, with their paths.
fn shapes_of(path: &str, item: &syn::Item) -> Vec<(String, Shape)> {
    let mut found = Vec::new();
    if let syn::Item::Struct(item) = item {
        let mut shape = Shape::of_fields(&item.fields, &item.attrs);
        shape.has_private_field =
            item.fields.iter().any(|field| !is_public_member(&field.vis, &field.attrs));
        found.push((path.to_string(), shape));
    }
    if let syn::Item::Enum(item) = item {
        let names = item.variants.iter().map(|variant| variant.ident.to_string());
        found.push((path.to_string(), Shape::new("variant", names.collect(), &item.attrs)));
        for variant in &item.variants {
            let shape = Shape::of_fields(&variant.fields, &variant.attrs);
            found.push((format!("{path}::{}", variant.ident), shape));
        }
    }
    found
}
