//! Serves the browser page on loopback, with this program as its engine.
//!
//! | request | what it does |
//! | --- | --- |
//! | `GET /TOKEN/` | returns the page, with the scenario as it now is |
//! | a WebSocket to `/TOKEN/runs/ID` | keeps a run, until either side closes it |
//! | `POST /TOKEN/runs/ID` | passes a request to the [`Tab`] of that run |
//!
//! The WebSocket carries no messages. It tells each side that the other one is gone, without
//! polling. Each connection has a thread.

mod http;
mod runs;
mod websocket;

use std::io::{self, BufRead as _, BufReader};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::{thread, time::Duration};

use hmac_sha256::Hash;

pub use self::http::{MAX_BODY_BYTES, MAX_HEAD_BYTES};
pub use self::runs::MAX_RUNS;

use self::http::{Head, Response};
use self::runs::{Runs, lock};
use crate::player::comparison::SweptRun;
use crate::web::Tab;
use engine::base::{Error, Lang, tr};
use scenario::Source;
use support::STACK_BYTES;

pub const MAX_CONNECTIONS: usize = 128;
/// A connection that is silent for this long is closed, unless it keeps a run.
const IDLE_TIMEOUT: Duration = Duration::from_secs(60);
/// The wait after a failure to accept, such as a lack of file descriptors.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// The names under which a browser on this machine reaches loopback.
const OWN_NAMES: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

/// The scenario that the user has named, and the page that opens with it.
pub struct Home {
    pub source: Source,
    /// The two runs of `--sweep`, of which the first has that source.
    pub sweep: Option<[SweptRun; 2]>,
    pub page: String,
}

/// Returns a new [`Home`] if the scenario has been edited.
type Refresh = Box<dyn Fn(&Source) -> Result<Option<Home>, Error> + Sync>;

pub struct PageServer {
    listener: TcpListener,
    port: u16,
    token: String,
    home: Mutex<Home>,
    refresh: Refresh,
    runs: Runs,
    connections: AtomicUsize,
}

impl PageServer {
    /// Listens on a free port.
    pub fn bind(
        home: Home,
        refresh: Refresh,
        progress: Option<PathBuf>,
        seed: Option<u64>,
    ) -> io::Result<PageServer> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?;
        let mut random = [0; 16];
        getrandom::fill(&mut random)?;
        Ok(PageServer {
            port: listener.local_addr()?.port(),
            listener,
            token: format!("{:032x}", u128::from_le_bytes(random)),
            home: Mutex::new(home),
            refresh,
            runs: Runs::new(progress, seed),
            connections: AtomicUsize::new(0),
        })
    }

    pub fn address(&self) -> String {
        format!("http://127.0.0.1:{}/{}/", self.port, self.token)
    }

    /// Serves until the process ends.
    pub fn serve(&self) -> ! {
        let lang = Lang::current();
        thread::scope(|scope| {
            loop {
                let Ok((stream, _)) = self.listener.accept() else {
                    thread::sleep(ACCEPT_PAUSE);
                    continue;
                };
                if self.connections.load(Relaxed) >= MAX_CONNECTIONS {
                    continue;
                }
                self.connections.fetch_add(1, Relaxed);
                let converse = move || {
                    // A connection that fails concerns only its own tab.
                    let _ = lang.scope(|| self.converse(&stream));
                    self.connections.fetch_sub(1, Relaxed);
                };
                let thread = thread::Builder::new().stack_size(STACK_BYTES);
                if thread.spawn_scoped(scope, converse).is_err() {
                    self.connections.fetch_sub(1, Relaxed);
                }
            }
        })
    }

    /// Answers the requests of a connection, up to the first one that is refused.
    fn converse(&self, stream: &TcpStream) -> io::Result<()> {
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(IDLE_TIMEOUT))?;
        stream.set_write_timeout(Some(IDLE_TIMEOUT))?;
        let mut input = BufReader::new(stream);
        while !input.fill_buf()?.is_empty() {
            match self.answer(&mut input) {
                Ok(Some(response)) => response.write(stream)?,
                Ok(None) => break,
                Err(refusal) => {
                    refusal.write(stream)?;
                    // Unread input would reset the connection before the client has the reason.
                    stream.shutdown(Shutdown::Write)?;
                    io::copy(&mut input, &mut io::sink())?;
                }
            }
        }
        Ok(())
    }

    /// Reads a request and answers it. A WebSocket gets no response, and returns at its end.
    fn answer(&self, input: &mut BufReader<&TcpStream>) -> Result<Option<Response>, Response> {
        let head = Head::read(input)?;
        let place = self.admit(&head)?;
        let body = head.read_body(input)?;
        let websocket_key = head.header("sec-websocket-key");
        match (head.method.as_str(), place.strip_prefix("runs/"), websocket_key) {
            ("GET", None, None) if place.is_empty() => self.page().map(Some),
            ("GET", Some(id), Some(key)) => {
                let home = lock(&self.home);
                let tab = Tab::of(home.source.clone(), home.sweep.clone());
                drop(home);
                self.runs.add(id, tab)?;
                let _ = wait_for_close(&key, input);
                self.runs.remove(id);
                Ok(None)
            }
            ("POST", Some(id), None) => self.runs.ask(id, &body).map(Some),
            _ => Err(Response::text(
                "404 Not Found",
                tr!("There is no such page.", "没有这个页面。"),
            )),
        }
    }

    fn page(&self) -> Result<Response, Response> {
        let mut home = lock(&self.home);
        let refusal = |why: Error| Response::text("422 Unprocessable Content", why.to_string());
        if let Some(edited) = (self.refresh)(&home.source).map_err(refusal)? {
            *home = edited;
        }
        Ok(Response::ok("text/html", home.page.clone()))
    }

    /// Refuses whatever does not come from our own page. Returns the path after the token.
    fn admit<'a>(&self, head: &'a Head) -> Result<&'a str, Response> {
        let path = head.path.strip_prefix('/').unwrap_or_default();
        let (token, place) = path.split_once('/').unwrap_or_default();
        // The time that it takes to compare hashes says nothing about the token.
        let has_token = Hash::hash(token.as_bytes()) == Hash::hash(self.token.as_bytes());

        // Any web site can point a name of its own at loopback.
        let host = head.header("host").unwrap_or_default();

        // Browsers name the origin in every request, except that for the page itself.
        let has_own_origin = match head.header("origin") {
            Some(origin) => origin == format!("http://{host}"),
            None => place.is_empty(),
        };
        if has_token && is_own_host(&host) && has_own_origin {
            return Ok(place);
        }
        let why = tr!(
            "Open the whole address that `slotscope play --browser` has printed.",
            "请打开 `slotscope play --browser` 输出的完整地址。"
        );
        Err(Response::text("403 Forbidden", why))
    }
}

/// Any port will do, because the user may have forwarded ours to another one.
fn is_own_host(host: &str) -> bool {
    let is_port = |text: &str| text.strip_prefix(':').is_some_and(|it| it.parse::<u16>().is_ok());
    let mut ports = OWN_NAMES.iter().filter_map(|name| host.strip_prefix(name));
    ports.any(|port| port.is_empty() || is_port(port))
}

/// Accepts a WebSocket, and waits for its end.
fn wait_for_close(key: &str, input: &mut BufReader<&TcpStream>) -> io::Result<()> {
    let stream = *input.get_ref();
    websocket::accept(key, stream)?;
    stream.set_read_timeout(None)?;
    websocket::keep_open(input, stream)
}
