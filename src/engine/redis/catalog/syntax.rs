//! The `arguments` of COMMAND DOCS, parsed from the notation described in `metadata`.

use crate::resp::Value;

/// Builds the `arguments` field of COMMAND DOCS from the notation described in `metadata`.
pub fn arguments(syntax: &'static str) -> Vec<Value> {
    Syntax { rest: syntax, key: 0 }.arguments().1
}

/// Parser for the notation that `metadata` describes. `rest` is the text that has not been parsed
/// yet.
struct Syntax {
    rest: &'static str,
    /// The index of the next key specification.
    key: i64,
}

impl Syntax {
    fn eat(&mut self, text: &str) -> bool {
        let rest = self.rest.strip_prefix(text);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }
    /// Consumes and returns the leading characters that satisfy `belongs`.
    fn take_while(&mut self, belongs: impl Fn(char) -> bool) -> &'static str {
        let end = self.rest.find(|c| !belongs(c)).unwrap_or(self.rest.len());
        let (taken, rest) = self.rest.split_at(end);
        self.rest = rest;
        taken
    }
    fn word(&mut self) -> &'static str {
        self.take_while(|c| !" |[](){}^.+#~@%!=".contains(c))
    }

    /// Parses arguments up to their group's closing bracket or the end of the text. Also returns
    /// their names joined together.
    fn arguments(&mut self) -> (String, Vec<Value>) {
        let mut names = Vec::new();
        let mut all = Vec::new();
        while !self.rest.is_empty() && !self.eat(")") && !self.eat("}") {
            let (name, argument) = self.argument();
            names.push(name);
            all.push(argument);
            if !self.eat(" ") {
                self.eat("|");
            }
        }
        (names.join("_"), all)
    }

    /// redis: addReplyCommandArgList @7.0.15
    fn argument(&mut self) -> (String, Value) {
        let is_token =
            |word: &str| !word.is_empty() && !word.contains(|c: char| c.is_ascii_lowercase());
        let optional = self.eat("[");
        let mut name = self.word();
        let mut token = None;
        let mut parts = None;
        let mut key = None;
        let introduces = |rest: &str| {
            let next = rest.strip_prefix(' ').and_then(|rest| rest.chars().next());
            next.is_some_and(|c| c.is_ascii_lowercase() || c == '(' || c == '{')
        };
        if is_token(name) && introduces(self.rest) {
            self.eat(" ");
            token = Some(name);
            name = self.word();
        }
        let kind = if self.eat("=") {
            token = Some(self.word());
            "pure-token"
        } else if is_token(name) {
            token = Some(name);
            "pure-token"
        } else if self.eat("!") {
            "pure-token"
        } else if self.eat("(") {
            parts = Some(self.arguments());
            "oneof"
        } else if self.eat("{") {
            parts = Some(self.arguments());
            "block"
        } else if self.eat("#") {
            "integer"
        } else if self.eat("~") {
            "double"
        } else if self.eat("@") {
            "unix-time"
        } else {
            let marked = self.eat("%");
            let number = self.take_while(|c| c.is_ascii_digit()).parse().ok();
            match name {
                "key" if marked && self.eat("-") => "string",
                "pattern" => {
                    key = number;
                    "pattern"
                }
                _ if marked || name == "key" => {
                    key = number.or(Some(self.key));
                    "key"
                }
                _ => "string",
            }
        };
        if let Some(key) = key {
            self.key = key + 1;
        }
        let repeated = [(self.eat("..."), "multiple"), (self.eat("+"), "multiple_token")];
        let since = if self.eat("^") {
            Some(self.take_while(|c| c.is_ascii_digit() || c == '.'))
        } else {
            None
        };
        if optional {
            self.eat("]");
        }
        let name = match &parts {
            Some((names, _)) if name.is_empty() => names.clone(),
            _ => name.to_ascii_lowercase(),
        };
        let mut fields = vec![
            (Value::bulk("name"), Value::bulk(&name)),
            (Value::bulk("type"), Value::bulk(kind)),
        ];
        let mut add_field = |name: &str, value: Option<Value>| {
            if let Some(value) = value {
                fields.push((Value::bulk(name), value));
            }
        };
        add_field("key_spec_index", key.map(Value::Int));
        add_field("token", token.map(Value::bulk));
        add_field("since", since.map(Value::bulk));
        let flags = [(optional, "optional")].into_iter().chain(repeated).filter(|(on, _)| *on);
        let flags: Vec<Value> = flags.map(|(_, flag)| Value::status(flag)).collect();
        add_field("flags", (!flags.is_empty()).then_some(Value::Set(flags)));
        add_field("arguments", parts.map(|(_, parts)| Value::Array(parts)));
        (name, Value::Map(fields))
    }
}
