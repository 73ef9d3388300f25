//! Parses replies in the format that redis-cli prints on a terminal.

use std::iter::Peekable;

use super::{Form, ListKind, Token, Tokens};
use crate::resp::Value;

/// Maximum nesting depth.
const MAX_DEPTH: usize = 64;

/// Parses one reply that redis-cli printed on a terminal. This is the inverse of `Value`'s
/// `Display`. Returns `None` unless the text is exactly one reply.
///
/// With RESP2, redis-cli prints maps as arrays, so they are parsed as arrays. Unrecognised text is
/// parsed as a status reply.
pub fn parse_cli(text: impl AsRef<[u8]>) -> Option<Value> {
    let tokens = Tokens::new(text.as_ref(), Form::Lines);
    let mut tokens = tokens.filter(|token| *token != Token::LineEnd).peekable();
    let value = value(&mut tokens, 0)?;
    tokens.next().is_none().then_some(value)
}

fn value<'a>(
    tokens: &mut Peekable<impl Iterator<Item = Token<'a>>>,
    depth: usize,
) -> Option<Value> {
    let (kind, column) = match tokens.next()? {
        Token::Index { number: 1, kind, column } if depth < MAX_DEPTH => (kind, column),
        Token::Quoted(bytes) => return Some(Value::Bulk(bytes.into())),
        Token::Typed(value) => return Some(value),
        Token::Bare(text) => return Some(Value::status(str::from_utf8(text).ok()?.to_string())),
        _ => return None,
    };
    let mut items = Vec::new();
    let mut pairs = Vec::new();
    for number in 2.. {
        let item = value(tokens, depth + 1)?;
        if kind == ListKind::Map {
            tokens.next_if_eq(&Token::Arrow)?;
            pairs.push((item, value(tokens, depth + 1)?));
        } else {
            items.push(item);
        }
        if tokens.next_if_eq(&Token::Index { number, kind, column }).is_none() {
            break;
        }
    }
    Some(match kind {
        ListKind::Map => Value::Map(pairs),
        ListKind::Set => Value::Set(items),
        ListKind::Array => Value::Array(items),
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    fn any_value() -> impl Strategy<Value = Value> {
        let leaf = prop_oneof![
            "[A-Z]{1,5}( [a-z]+)?".prop_map(Value::status),
            "ERR [a-z ]{0,8}[a-z]".prop_map(Value::Error),
            any::<i64>().prop_map(Value::Int),
            prop::collection::vec(any::<u8>(), 0..12).prop_map(Value::Bulk),
            Just(Value::Nil),
            any::<bool>().prop_map(Value::Bool),
        ];
        leaf.clone().prop_recursive(4, 60, 12, move |inner| {
            let list = || prop::collection::vec(inner.clone(), 0..12);
            prop_oneof![
                list().prop_map(Value::Array),
                list().prop_map(Value::Set),
                prop::collection::vec((leaf.clone(), inner.clone()), 0..12).prop_map(Value::Map),
            ]
        })
    }

    #[test]
    fn refuses_what_is_not_one_reply() {
        for text in ["1) \"a\"\n3) \"b\"\n", "1# \"a\" =>", "OK\nOK", &"1) ".repeat(1000)] {
            assert_eq!(parse_cli(text), None, "{text}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(300)))]

        #[test]
        fn printed_replies_come_back(value in any_value()) {
            prop_assert_eq!(parse_cli(value.to_string()), Some(value));
        }

        #[test]
        fn mutated_texts_are_read_or_refused(value in any_value(), changes in fuzz::changes()) {
            parse_cli(fuzz::mutate(value.to_string().as_bytes(), &changes));
        }
    }
}
