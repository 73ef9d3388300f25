//! The Lua `cjson` library. `serde_json` cannot be used here, because cjson is not strict JSON: it
//! escapes `/`, parses NaN, infinity and hexadecimal numbers, and accepts strings that are not
//! UTF-8.

use std::sync::{Arc, Mutex, PoisonError};

use mlua::{Function, Lua, MultiValue, Result, Table, Value};

use super::arguments::{Args, LibraryFn, register, type_name};
use super::errors::lua_error;
use super::state::{charge_instructions, with};
use crate::redis::data::keyspace::Score;

/// redis: lua_cjson.c lua_cjson_new @7.0.15
/// deviates: options last only until the script ends, not for the life of the process.
pub const FUNCTIONS: &[(&str, LibraryFn)] = &[
    ("decode", decode),
    ("decode_invalid_numbers", |args| {
        args.results(enum_option(args, 1, |o| &mut o.decode_invalid, OFF_ON)?)
    }),
    ("decode_max_depth", |args| {
        args.results(integer_option(args, 1, |o| &mut o.decode_depth, 1, i32::MAX)?)
    }),
    ("encode", encode),
    ("encode_invalid_numbers", |args| {
        args.results(enum_option(args, 1, |o| &mut o.encode_invalid, &["off", "on", "null"])?)
    }),
    ("encode_keep_buffer", |args| {
        args.results(enum_option(args, 1, |o| &mut o.keep_buffer, OFF_ON)?)
    }),
    ("encode_max_depth", |args| {
        args.results(integer_option(args, 1, |o| &mut o.encode_depth, 1, i32::MAX)?)
    }),
    ("encode_number_precision", |args| {
        args.results(integer_option(args, 1, |o| &mut o.precision, 1, 14)?)
    }),
    ("encode_sparse_array", |args| {
        let convert = enum_option(args, 1, |o| &mut o.sparse_convert, OFF_ON)?;
        let ratio = integer_option(args, 2, |o| &mut o.sparse_ratio, 0, i32::MAX)?;
        args.results((
            convert,
            ratio,
            integer_option(args, 3, |o| &mut o.sparse_safe, 0, i32::MAX)?,
        ))
    }),
    ("new", new),
];

/// The values of an option that is set by name, which are indexes into its list of names.
const OFF: i32 = 0;
const ON: i32 = 1;
const AS_NULL: i32 = 2;
const OFF_ON: &[&str] = &["off", "on"];

const MARK_ARRAYS: (&str, LibraryFn) = ("decode_array_with_array_mt", |args| {
    args.results(enum_option(args, 1, |o| &mut o.mark_arrays, OFF_ON)?)
});
/// The field of a metatable that makes even an empty table an array.
const ARRAY_MARK: &str = "__is_cjson_array";

/// Adds what a `cjson` table has besides [`FUNCTIONS`].
pub fn complete(lua: &Lua, library: &Table) -> Result<()> {
    if with(lua, |state| state.dialect.marks_json_arrays) {
        register(lua, library, &[MARK_ARRAYS])?;
    }
    library.raw_set("_NAME", "cjson")?;
    library.raw_set("_VERSION", "2.1.0")?;
    library.raw_set("null", Value::NULL)
}

/// Returns another `cjson` table, which has its own options.
fn new(args: &Args<'_>) -> Result<MultiValue> {
    let library = args.lua.create_table()?;
    complete(args.lua, &library)?;
    let own = Arc::new(Mutex::new(Options::default()));
    let optional = with(args.lua, |state| state.dialect.marks_json_arrays).then_some(MARK_ARRAYS);
    for (name, run) in FUNCTIONS.iter().copied().chain(optional) {
        let own = own.clone();
        let function = args.lua.create_function(move |lua, values| {
            let swap_options = || {
                let mut own = own.lock().unwrap_or_else(PoisonError::into_inner);
                with(lua, |state| std::mem::swap(&mut state.json, &mut own));
            };
            swap_options();
            let results = run(&Args { lua, values });
            swap_options();
            results
        })?;
        library.raw_set(name, function)?;
    }
    args.results(library)
}

fn is_marked_as_array(lua: &Lua, table: &Table) -> Result<bool> {
    match table.metatable() {
        Some(meta) if with(lua, |state| state.dialect.marks_json_arrays) => {
            meta.raw_get(ARRAY_MARK)
        }
        _ => Ok(false),
    }
}

/// redis: lua_cjson.c json_config_t @7.0.15
#[derive(Clone, Copy, Debug)]
pub struct Options {
    sparse_convert: i32,
    sparse_ratio: i32,
    sparse_safe: i32,
    encode_depth: i32,
    decode_depth: i32,
    /// How to encode NaN and infinity. `OFF` fails, `ON` writes `nan` or `inf`, and `AS_NULL`
    /// writes `null`.
    encode_invalid: i32,
    decode_invalid: i32,
    precision: i32,
    keep_buffer: i32,
    mark_arrays: i32,
}

impl Default for Options {
    fn default() -> Options {
        Options {
            sparse_convert: OFF,
            sparse_ratio: 2,
            sparse_safe: 10,
            encode_depth: 1000,
            decode_depth: 1000,
            encode_invalid: OFF,
            decode_invalid: ON,
            precision: 14,
            keep_buffer: ON,
            mark_arrays: OFF,
        }
    }
}

type Field = fn(&mut Options) -> &mut i32;

/// redis: lua_cjson.c json_integer_option @7.0.15
fn integer_option(args: &Args<'_>, n: usize, field: Field, min: i32, max: i32) -> Result<Value> {
    if !args.get(n).is_nil() {
        let value = args.integer(n)? as i32;
        if !(min..=max).contains(&value) {
            return Err(
                args.argument_error(1, &format!("expected integer between {min} and {max}"))
            );
        }
        with(args.lua, |state| *field(&mut state.json) = value);
    }
    Ok(Value::Integer(with(args.lua, |state| *field(&mut state.json)).into()))
}

/// redis: lua_cjson.c json_enum_option @7.0.15
fn enum_option(args: &Args<'_>, n: usize, field: Field, names: &[&str]) -> Result<Value> {
    let value = match args.get(n) {
        Value::Nil => None,
        Value::Boolean(yes) => Some(i32::from(*yes)),
        _ => {
            let name = args.string(n)?.to_string_lossy();
            let known = names.iter().position(|known| *known == name);
            Some(known.ok_or_else(|| args.argument_error(n, &format!("invalid option '{name}'")))?
                as i32)
        }
    };
    let current = with(args.lua, |state| {
        let field = field(&mut state.json);
        *field = value.unwrap_or(*field);
        *field
    });
    match current {
        OFF | ON => Ok(Value::Boolean(current == ON)),
        other => args.new_string(names[other as usize]),
    }
}

// ---- encoding -----------------------------------------------------------------------------------

/// A table that is being encoded.
struct OpenTable {
    table: Table,
    /// The table's length if it is encoded as an array, or `None` if it is encoded as an object.
    len: Option<i64>,
    /// The key of the element that is being encoded.
    key: Value,
    is_first: bool,
}

struct Encoder<'a> {
    lua: &'a Lua,
    options: Options,
    next: Function,
    out: Vec<u8>,
}

/// redis: lua_cjson.c json_encode, json_append_data @7.0.15
fn encode(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() != 1 {
        return Err(args.argument_error(1, "expected 1 argument"));
    }
    let lua = args.lua;
    let (options, next) = with(lua, |state| (state.json, state.next.clone()));
    let mut encoder = Encoder { lua, options, next, out: Vec::new() };
    let mut open: Vec<OpenTable> = Vec::new();
    let mut value = args.get(1).clone();
    loop {
        match value {
            Value::Table(table) => {
                let depth = open.len() + 1;
                if depth > encoder.options.encode_depth as usize {
                    return Err(lua_error(
                        lua,
                        format!("Cannot serialise, excessive nesting ({depth})"),
                    ));
                }
                let len = if is_marked_as_array(lua, &table)? {
                    Some(table.raw_len() as i64)
                } else {
                    encoder.array_len(&table)?
                };
                encoder.out.push(if len.is_some() { b'[' } else { b'{' });
                open.push(OpenTable { table, len, key: Value::Nil, is_first: true });
            }
            other => encoder.write_scalar(&other)?,
        }
        value = loop {
            let Some(table) = open.last_mut() else {
                return args.results(args.new_string(encoder.out)?);
            };
            if let Some(value) = encoder.next_element(table)? {
                break value;
            }
            encoder.out.push(if table.len.is_some() { b']' } else { b'}' });
            open.pop();
        };
    }
}

impl Encoder<'_> {
    fn error<T>(&self, value: &Value, why: &str) -> Result<T> {
        Err(lua_error(self.lua, format!("Cannot serialise {}: {why}", type_name(value))))
    }

    /// Advances to a table's next element, writing the separator and, for an object, the key.
    /// Returns the element's value, or `None` at the end.
    ///
    /// redis: lua_cjson.c json_append_array, json_append_object @7.0.15
    fn next_element(&mut self, open: &mut OpenTable) -> Result<Option<Value>> {
        let (key, value) = match (open.len, &open.key) {
            (Some(len), key) => {
                let i = key.as_integer().unwrap_or(0) + 1;
                if i > len {
                    return Ok(None);
                }
                (Value::Integer(i), open.table.raw_get(i)?)
            }
            (None, key) => self.next.call::<(Value, Value)>((&open.table, key))?,
        };
        if key.is_nil() {
            return Ok(None);
        }
        if !std::mem::take(&mut open.is_first) {
            self.out.push(b',');
        }
        if open.len.is_none() {
            match &key {
                Value::String(text) => self.write_string(&text.as_bytes()),
                Value::Integer(_) | Value::Number(_) => {
                    self.out.push(b'"');
                    self.write_scalar(&key)?;
                    self.out.push(b'"');
                }
                other => return self.error(other, "table key must be a number or string"),
            }
            self.out.push(b':');
        }
        open.key = key;
        Ok(Some(value))
    }

    /// Returns the length of a non-empty array, or `None` for other tables.
    ///
    /// redis: lua_cjson.c lua_array_length @7.0.15
    fn array_len(&self, table: &Table) -> Result<Option<i64>> {
        let mut max = 0;
        let mut items = 0;
        for pair in table.pairs::<Value, Value>() {
            let Value::Integer(i @ 1..) = pair?.0 else {
                charge_instructions(self.lua, items as u64)?;
                return Ok(None);
            };
            max = max.max(i);
            items += 1;
        }
        charge_instructions(self.lua, items as u64)?;
        let options = &self.options;
        let ratio = i64::from(options.sparse_ratio);
        let safe = i64::from(options.sparse_safe);
        let sparse = ratio > 0 && max > items * ratio && max > safe;
        if sparse && options.sparse_convert == OFF {
            return self.error(&Value::Table(table.clone()), "excessively sparse array");
        }
        Ok((!sparse && max > 0).then_some(max))
    }

    fn write_scalar(&mut self, value: &Value) -> Result<()> {
        let number = match value {
            Value::Nil => return self.write_raw("null"),
            null if null.is_null() => return self.write_raw("null"),
            Value::Boolean(yes) => return self.write_raw(if *yes { "true" } else { "false" }),
            Value::String(text) => {
                self.write_string(&text.as_bytes());
                return Ok(());
            }
            Value::Integer(i) => *i as f64,
            Value::Number(n) => *n,
            other => return self.error(other, "type not supported"),
        };
        match (number.is_finite(), self.options.encode_invalid) {
            (false, OFF) => self.error(value, "must not be NaN or Inf"),
            (false, AS_NULL) => self.write_raw("null"),
            _ => match Score::from_bits(number.to_bits()) {
                Some(number) => self.write_raw(&number.format(self.options.precision as usize)),
                None => self.write_raw("nan"),
            },
        }
    }

    fn write_raw(&mut self, word: &str) -> Result<()> {
        self.out.extend_from_slice(word.as_bytes());
        Ok(())
    }

    /// redis: lua_cjson.c json_append_string, char2escape @7.0.15
    fn write_string(&mut self, text: &[u8]) {
        self.out.push(b'"');
        for &byte in text {
            match byte {
                8 => self.out.extend(b"\\b"),
                b'\t' => self.out.extend(b"\\t"),
                b'\n' => self.out.extend(b"\\n"),
                12 => self.out.extend(b"\\f"),
                b'\r' => self.out.extend(b"\\r"),
                b'"' | b'\\' | b'/' => self.out.extend([b'\\', byte]),
                0..32 | 127 => self.out.extend(format!("\\u{byte:04x}").bytes()),
                _ => self.out.push(byte),
            }
        }
        self.out.push(b'"');
    }
}

// ---- decoding -----------------------------------------------------------------------------------

/// redis: lua_cjson.c json_token_type_t @7.0.15
enum Token {
    Punctuation(u8),
    End,
    String(Vec<u8>),
    Number(f64),
    Boolean(bool),
    Null,
    Invalid(&'static str),
}

impl Token {
    fn name(&self) -> &'static str {
        match *self {
            Token::Punctuation(b'{') => "T_OBJ_BEGIN",
            Token::Punctuation(b'}') => "T_OBJ_END",
            Token::Punctuation(b'[') => "T_ARR_BEGIN",
            Token::Punctuation(b']') => "T_ARR_END",
            Token::Punctuation(b':') => "T_COLON",
            Token::Punctuation(_) => "T_COMMA",
            Token::End => "T_END",
            Token::String(_) => "T_STRING",
            Token::Number(_) => "T_NUMBER",
            Token::Boolean(_) => "T_BOOLEAN",
            Token::Null => "T_NULL",
            Token::Invalid(why) => why,
        }
    }
}

struct Reader<'a> {
    text: &'a [u8],
    at: usize,
    /// The offset of the most recent token, or of the error if the token is an invalid string.
    token_start: usize,
    /// Whether numbers may be NaN, infinite or hexadecimal.
    invalid_numbers: bool,
}

impl Reader<'_> {
    fn peek(&self, ahead: usize) -> u8 {
        self.text.get(self.at + ahead).copied().unwrap_or(0)
    }

    /// redis: lua_cjson.c json_next_token @7.0.15
    fn next(&mut self) -> Token {
        while matches!(self.peek(0), b' ' | b'\t' | b'\n' | b'\r') {
            self.at += 1;
        }
        self.token_start = self.at;
        let rest = &self.text[self.at..];
        let words: [(&[u8], Token); 3] = [
            (b"true", Token::Boolean(true)),
            (b"false", Token::Boolean(false)),
            (b"null", Token::Null),
        ];
        match self.peek(0) {
            0 => Token::End,
            byte @ (b'{' | b'}' | b'[' | b']' | b':' | b',') => {
                self.at += 1;
                Token::Punctuation(byte)
            }
            b'"' => self.string().unwrap_or_else(|why| {
                self.token_start = self.at;
                Token::Invalid(why)
            }),
            b'-' | b'0'..=b'9' if !self.invalid_numbers && is_invalid_number(rest) => {
                Token::Invalid("invalid number")
            }
            b'-' | b'0'..=b'9' => self.number(),
            _ => match words.into_iter().find(|(word, _)| rest.starts_with(word)) {
                Some((word, token)) => {
                    self.at += word.len();
                    token
                }
                None if self.invalid_numbers && is_invalid_number(rest) => self.number(),
                None => Token::Invalid("invalid token"),
            },
        }
    }

    fn number(&mut self) -> Token {
        let Some((value, len)) = strtod(&self.text[self.at..]) else {
            return Token::Invalid("invalid number");
        };
        self.at += len;
        Token::Number(value)
    }

    /// redis: lua_cjson.c json_next_string_token @7.0.15
    fn string(&mut self) -> std::result::Result<Token, &'static str> {
        let mut text = Vec::new();
        self.at += 1;
        loop {
            let byte = match (self.peek(0), self.peek(1)) {
                (b'"', _) => break,
                (0, _) => return Err("unexpected end of string"),
                (b'\\', b'u') => {
                    let (letter, len) = self.escape().ok_or("invalid unicode escape code")?;
                    text.extend(letter);
                    self.at += len;
                    continue;
                }
                (b'\\', escape) => {
                    let plain = match escape {
                        b'"' | b'\\' | b'/' => escape,
                        b'b' => 8,
                        b't' => b'\t',
                        b'n' => b'\n',
                        b'f' => 12,
                        b'r' => b'\r',
                        _ => return Err("invalid escape code"),
                    };
                    self.at += 1;
                    plain
                }
                (byte, _) => byte,
            };
            text.push(byte);
            self.at += 1;
        }
        self.at += 1;
        Ok(Token::String(text))
    }

    /// Decodes an escape such as `\u20ac`, or a surrogate pair of two escapes. Returns the
    /// character as UTF-8 and the number of input bytes consumed.
    ///
    /// redis: lua_cjson.c json_append_unicode_escape, codepoint_to_utf8 @7.0.15
    fn escape(&self) -> Option<(Vec<u8>, usize)> {
        let unit = |from: usize| {
            (from..from + 4)
                .try_fold(0, |n, i| Some(n << 4 | char::from(self.peek(i)).to_digit(16)?))
        };
        let first = unit(2)?;
        let (code, len) = match first {
            0xd800..0xdc00 => {
                if self.peek(6) != b'\\' || self.peek(7) != b'u' {
                    return None;
                }
                let second = unit(8)?;
                let low = (0xdc00..0xe000).contains(&second).then_some(second & 0x3ff)?;
                (((first & 0x3ff) << 10 | low) + 0x10000, 12)
            }
            0xdc00..0xe000 => return None,
            code => (code, 6),
        };
        char::from_u32(code).map(|letter| (letter.to_string().into_bytes(), len))
    }
}

/// Whether the input begins with a number that `strtod` accepts, but JSON does not.
///
/// redis: lua_cjson.c json_is_invalid_number @7.0.15
fn is_invalid_number(text: &[u8]) -> bool {
    let at = |text: &[u8], i: usize| text.get(i).copied().unwrap_or(0);
    let digits = text.strip_prefix(b"-").unwrap_or(text);
    match at(digits, 0) {
        _ if at(text, 0) == b'+' => true,
        b'0' => matches!(at(digits, 1), b'x' | b'X' | b'0'..=b'9'),
        ..=b'9' => false,
        _ => {
            let word = digits[..digits.len().min(3)].to_ascii_lowercase();
            word == b"inf" || word == b"nan"
        }
    }
}

/// Parses the number at the start of the input, like `strtod`. Also returns the length of the
/// number.
fn strtod(text: &[u8]) -> Option<(f64, usize)> {
    let sign = usize::from(matches!(text.first(), Some(b'-' | b'+')));
    let rest = &text[sign..];
    let signed = |value: f64| if text[0] == b'-' { -value } else { value };
    let begins = |word: &str| {
        rest.get(..word.len()).is_some_and(|r| r.eq_ignore_ascii_case(word.as_bytes()))
    };
    for (word, value) in [("infinity", f64::INFINITY), ("inf", f64::INFINITY), ("nan", f64::NAN)] {
        if begins(word) {
            return Some((signed(value), sign + word.len()));
        }
    }
    let digits = |from: usize| {
        rest[from.min(rest.len())..].iter().take_while(|b| b.is_ascii_digit()).count()
    };
    if begins("0x") {
        let hex = |b: &u8| char::from(*b).to_digit(16);
        let value = rest[2..].iter().map_while(hex).fold(0.0, |n, d| n * 16.0 + f64::from(d));
        let len = rest[2..].iter().map_while(hex).count();
        return Some(if len > 0 {
            (signed(value), sign + 2 + len)
        } else {
            (signed(0.0), sign + 1)
        });
    }
    let whole = digits(0);
    let mut len = whole;
    if rest.get(len) == Some(&b'.') {
        let part = digits(len + 1);
        len += if whole + part > 0 { 1 + part } else { 0 };
    }
    if len == 0 {
        return None;
    }
    if matches!(rest.get(len), Some(b'e' | b'E')) {
        let sign = usize::from(matches!(rest.get(len + 1), Some(b'-' | b'+')));
        let power = digits(len + 1 + sign);
        len += if power > 0 { 1 + sign + power } else { 0 };
    }
    let value: f64 = std::str::from_utf8(&rest[..len]).ok()?.parse().ok()?;
    Some((signed(value), sign + len))
}

/// redis: lua_cjson.c json_decode, json_process_value @7.0.15
fn decode(args: &Args<'_>) -> Result<MultiValue> {
    if args.len() != 1 {
        return Err(args.argument_error(1, "expected 1 argument"));
    }
    let lua = args.lua;
    let text = args.string(1)?;
    let text = &*text.as_bytes();
    if text.len() >= 2 && text[..2].contains(&0) {
        return Err(lua_error(lua, "JSON parser does not support UTF-16 or UTF-32"));
    }
    let options = with(lua, |state| state.json);
    let reader =
        Reader { text, at: 0, token_start: 0, invalid_numbers: options.decode_invalid == ON };
    args.results(Decoder { lua, options, reader, open: Vec::new() }.document()?)
}

/// Decodes without recursion, since a script chooses the limit on nesting.
struct Decoder<'a> {
    lua: &'a Lua,
    options: Options,
    reader: Reader<'a>,
    /// The tables still being parsed, each with the place of its current element.
    open: Vec<(Table, Place)>,
}

enum Place {
    Index(i64),
    Key(Value),
}

/// What the decoder has to handle next.
enum Step {
    /// A value begins with this token.
    Begin(Token),
    /// This value is complete.
    Complete(Value),
}

impl Decoder<'_> {
    fn document(&mut self) -> Result<Value> {
        let mut step = Step::Begin(self.reader.next());
        loop {
            step = match step {
                Step::Begin(token) => self.begin_value(token)?,
                Step::Complete(value) => match self.open.pop() {
                    Some((table, Place::Index(i))) => self.add_to_array(table, i, value)?,
                    Some((table, Place::Key(key))) => self.add_to_object(table, key, value)?,
                    None => return self.expect_end().map(|()| value),
                },
            };
        }
    }

    fn begin_value(&mut self, token: Token) -> Result<Step> {
        let scalar = match token {
            Token::Punctuation(b'{') => return self.begin_object(),
            Token::Punctuation(b'[') => return self.begin_array(),
            Token::String(text) => Value::String(self.lua.create_string(text)?),
            Token::Number(number) => Value::Number(number),
            Token::Boolean(yes) => Value::Boolean(yes),
            Token::Null => Value::NULL,
            other => return Err(self.expected("value", &other)),
        };
        Ok(Step::Complete(scalar))
    }

    fn begin_array(&mut self) -> Result<Step> {
        let table = self.nested_table()?;
        if self.options.mark_arrays == ON {
            table.set_metatable(Some(self.lua.create_table_from([(ARRAY_MARK, true)])?))?;
        }
        match self.reader.next() {
            Token::Punctuation(b']') => Ok(Step::Complete(Value::Table(table))),
            first => {
                self.open.push((table, Place::Index(1)));
                Ok(Step::Begin(first))
            }
        }
    }

    fn add_to_array(&mut self, table: Table, index: i64, value: Value) -> Result<Step> {
        table.raw_set(Value::Integer(index), value)?;
        match self.reader.next() {
            Token::Punctuation(b',') => {
                self.open.push((table, Place::Index(index + 1)));
                Ok(Step::Begin(self.reader.next()))
            }
            Token::Punctuation(b']') => Ok(Step::Complete(Value::Table(table))),
            other => Err(self.expected("comma or array end", &other)),
        }
    }

    fn begin_object(&mut self) -> Result<Step> {
        let table = self.nested_table()?;
        match self.reader.next() {
            Token::Punctuation(b'}') => Ok(Step::Complete(Value::Table(table))),
            key => self.begin_member(table, key),
        }
    }

    fn add_to_object(&mut self, table: Table, key: Value, value: Value) -> Result<Step> {
        table.raw_set(key, value)?;
        match self.reader.next() {
            Token::Punctuation(b',') => {
                let key = self.reader.next();
                self.begin_member(table, key)
            }
            Token::Punctuation(b'}') => Ok(Step::Complete(Value::Table(table))),
            other => Err(self.expected("comma or object end", &other)),
        }
    }

    /// Takes the key of an object's member, and consumes the colon that follows.
    fn begin_member(&mut self, table: Table, token: Token) -> Result<Step> {
        let key = match token {
            Token::String(key) => key,
            other => return Err(self.expected("object key string", &other)),
        };
        let colon = self.reader.next();
        if !matches!(colon, Token::Punctuation(b':')) {
            return Err(self.expected("colon", &colon));
        }
        self.open.push((table, Place::Key(Value::String(self.lua.create_string(key)?))));
        Ok(Step::Begin(self.reader.next()))
    }

    /// Creates a table, unless it would be nested too deeply.
    fn nested_table(&self) -> Result<Table> {
        let depth = self.open.len() + 1;
        if depth > self.options.decode_depth as usize {
            let at = self.reader.at;
            let text = format!("Found too many nested data structures ({depth}) at character {at}");
            return Err(lua_error(self.lua, text));
        }
        self.lua.create_table()
    }

    fn expect_end(&mut self) -> Result<()> {
        match self.reader.next() {
            Token::End => Ok(()),
            other => Err(self.expected("the end", &other)),
        }
    }

    fn expected(&self, what: &str, found: &Token) -> mlua::Error {
        let at = self.reader.token_start + 1;
        lua_error(self.lua, format!("Expected {what} but found {} at character {at}", found.name()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_numbers_like_strtod() {
        for (text, value, len) in [
            ("12,", 12.0, 2),
            ("-1.5e3x", -1500.0, 6),
            ("1e", 1.0, 1),
            ("0x10]", 16.0, 4),
            (".5", 0.5, 2),
            ("-Infinity", f64::NEG_INFINITY, 9),
            ("007", 7.0, 3),
        ] {
            assert_eq!(strtod(text.as_bytes()), Some((value, len)), "{text}");
        }
        assert_eq!(strtod(b"-"), None);
        assert!([&b"-012"[..], b"+1", b"nan"].into_iter().all(is_invalid_number));
        assert!(![&b"0.5"[..], b"-1"].into_iter().any(is_invalid_number));
    }
}
