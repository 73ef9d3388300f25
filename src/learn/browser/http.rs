//! The part of HTTP/1.1 that the page uses: requests of a known length.

use std::io::{self, BufRead, Read as _, Write};

use engine::base::tr;
use support::too_large;

/// Browsers send the cookies of all other programs on 127.0.0.1 too.
pub const MAX_HEAD_BYTES: u64 = 64 << 10;
/// Has room for the largest scenario as a string of JSON.
pub const MAX_BODY_BYTES: u64 = 4 * scenario::MAX_BYTES;
const MAX_HEADERS: usize = 100;

/// A request without its body.
pub(super) struct Head {
    pub method: String,
    /// Without a query.
    pub path: String,
    headers: Vec<(String, String)>,
}

impl Head {
    pub fn read(input: &mut impl BufRead) -> Result<Head, Response> {
        let mut bytes = Vec::new();
        let mut input = input.take(MAX_HEAD_BYTES);
        while !bytes.ends_with(b"\n\r\n") && !bytes.ends_with(b"\n\n") {
            let read = input.read_until(b'\n', &mut bytes).map_err(|_| malformed())?;
            if read == 0 && input.limit() == 0 {
                return Err(beyond("431 Request Header Fields Too Large", MAX_HEAD_BYTES));
            }
            if read == 0 {
                return Err(malformed());
            }
        }
        Head::parse(&bytes).ok_or_else(malformed)
    }

    fn parse(bytes: &[u8]) -> Option<Head> {
        let mut slots = [httparse::EMPTY_HEADER; MAX_HEADERS];
        let mut request = httparse::Request::new(&mut slots);
        request.parse(bytes).ok()?;
        let mut headers = Vec::new();
        for header in request.headers.iter() {
            let value = String::from_utf8_lossy(header.value).into_owned();
            headers.push((header.name.to_ascii_lowercase(), value));
        }
        let path = request.path?.split('?').next()?;
        Some(Head { method: request.method?.into(), path: path.into(), headers })
    }

    /// Returns the value of a header. Repeated ones are joined, as RFC 9110 prescribes.
    pub fn header(&self, name: &str) -> Option<String> {
        let found = self.headers.iter().filter(|(its_name, _)| its_name == name);
        let values = Vec::from_iter(found.map(|(_, value)| value.as_str()));
        (!values.is_empty()).then(|| values.join(", "))
    }

    pub fn read_body(&self, input: &mut impl BufRead) -> Result<Vec<u8>, Response> {
        if self.header("transfer-encoding").is_some() {
            let why = tr!("A request needs Content-Length.", "请求必须带有 Content-Length。");
            return Err(Response::text("411 Length Required", why));
        }
        let Some(length) = self.header("content-length") else { return Ok(Vec::new()) };
        let length: u64 = length.parse().map_err(|_| malformed())?;
        if length > MAX_BODY_BYTES {
            return Err(beyond("413 Content Too Large", MAX_BODY_BYTES));
        }
        let mut body = Vec::new();
        match input.take(length).read_to_end(&mut body) {
            Ok(read) if read as u64 == length => Ok(body),
            _ => Err(malformed()),
        }
    }
}

pub(super) struct Response {
    status: &'static str,
    content_type: &'static str,
    body: String,
}

impl Response {
    pub fn text(status: &'static str, body: String) -> Response {
        Response { status, content_type: "text/plain", body }
    }

    pub fn ok(content_type: &'static str, body: String) -> Response {
        Response { status: "200 OK", content_type, body }
    }

    pub fn write(&self, mut output: impl Write) -> io::Result<()> {
        let Response { status, content_type, body } = self;
        let connection = if *status == "200 OK" { "keep-alive" } else { "close" };
        let whole = format!(
            "HTTP/1.1 {status}\r\n\
             Content-Type: {content_type}; charset=utf-8\r\n\
             Content-Length: {}\r\n\
             Connection: {connection}\r\n\
             Cache-Control: no-store\r\n\
             Referrer-Policy: same-origin\r\n\
             X-Content-Type-Options: nosniff\r\n\
             \r\n\
             {body}",
            body.len()
        );
        output.write_all(whole.as_bytes())
    }
}

pub(super) fn malformed() -> Response {
    Response::text("400 Bad Request", tr!("The request cannot be read.", "无法读懂这个请求。"))
}

fn beyond(status: &'static str, limit: u64) -> Response {
    Response::text(status, tr!("The request is {}.", "请求{}。", too_large(limit)))
}
