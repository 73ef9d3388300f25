//! The exported functions keep their C contracts or refuse the call. The cases are in
//! `contracts.c`.

use std::io::Write as _;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;

use crate::support::hang;
use wire::Note;

#[allow(dead_code)]
#[path = "../../../src/engine/real_server/wire.rs"]
mod wire;

const LIBRARY: &str = env!("SLOTSCOPE_PRELOAD");
const SOURCE: &str = "tests/verify/preload/contracts.c";

/// Each case, and the call that the library refuses in it.
const CASES: [(&str, Option<&str>); 11] = [
    ("null_pointers", None),
    ("short_buffers", None),
    ("mistakes", None),
    ("failed_thread", None),
    ("other_child", None),
    ("ended_pipe", None),
    ("peek", Some("recv with flags")),
    ("half_close", Some("a shutdown of one direction")),
    ("edge_trigger", Some("a kind of polling other than for reading and writing")),
    ("allocated_folder", Some("getcwd without a buffer")),
    ("real_timer", Some("alarm")),
];

/// Plays a world in which only time passes, until the process ends. Returns its last note.
fn give_turns(mut channel: UnixStream) -> Option<Note> {
    channel.set_read_timeout(Some(hang::LIMIT)).expect("a socket");
    let address = SocketAddrV4::new(Ipv4Addr::LOCALHOST, 0);
    let mut notes = vec![Note::Start { pid: 1000, seed: 1, address }];
    let mut now = 0;
    loop {
        notes.push(Note::Run { wall_clock: now, monotonic_clock: now, sync_time: 0 });
        channel.write_all(&Note::write_turn(&notes)).expect("the process waits");
        notes.clear();
        let mut answer = Vec::new();
        let _ = Note::read_turn(&mut channel, &mut answer);
        // A fork takes no time here.
        answer.retain(|note| *note != Note::Forked);
        match answer.pop() {
            Some(Note::Wait { until }) => now = until,
            last => return last,
        }
    }
}

fn check(program: &Path, case: &str, refused_call: Option<&str>) {
    let (ours, theirs) = UnixStream::pair().expect("sockets");
    let mut command = Command::new(program);
    command.arg(case).env("LD_PRELOAD", LIBRARY).stdin(OwnedFd::from(theirs));
    let mut process = command.spawn().expect("it starts");
    // The command holds the other end open.
    drop(command);
    let last_note = give_turns(ours);
    // This only matters if it is stuck. Its sockets close after its exit code is set.
    let _ = process.kill();
    let status = process.wait().expect("it ends");
    assert_eq!(last_note, refused_call.map(|call| Note::Unhandled { call: call.into() }), "{case}");
    assert_eq!(status.code(), Some(i32::from(refused_call.is_some())), "{case}");
}

#[test]
fn unusual_calls_are_carried_out_or_refused() {
    let folder = tempfile::tempdir().expect("a folder");
    let program = folder.path().join("contracts");
    let compiled = Command::new("cc").args(["-w", "-pthread", SOURCE, "-o"]).arg(&program).status();
    assert!(compiled.expect("cc runs").success());
    for (case, refused_call) in CASES {
        check(&program, case, refused_call);
    }
}
