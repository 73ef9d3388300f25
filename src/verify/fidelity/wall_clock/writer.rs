//! Runs a scenario's writers against real servers, and counts lost writes the same way for real and
//! simulated runs.

use std::collections::BTreeSet;
use std::io::{self, ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::AtomicBool;
use std::time::{Duration, Instant};

use crate::servers::processes::sleep_until;
use engine::base::Dur;
use engine::redis::tools::clients::ClientSpec;
use engine::resp::{ReplyReader, Value, encode_command};
use engine::world::plan::Plan;
use lab::Metrics;

/// A [`ClientSpec::Writer`].
pub(super) struct RealWriter<'a> {
    pub name: &'a str,
    /// Index of the node that it writes to.
    pub node: usize,
    key: &'a str,
    interval: Dur,
}

/// What a writer has done, over all its connections.
struct WriteProgress {
    began: Instant,
    /// The number of the next write.
    next: usize,
    acked: Vec<usize>,
}

pub(super) fn writers(plan: &Plan) -> Vec<RealWriter<'_>> {
    let all = plan.clients.iter().filter_map(|client| {
        let ClientSpec::Writer { node, key, interval, .. } = &client.spec else { return None };
        let node = plan.nodes.iter().position(|n| n.addr() == *node)?;
        Some(RealWriter { name: &client.name, node, key, interval: *interval })
    });
    all.collect()
}

impl RealWriter<'_> {
    /// Sends pipelined SADDs of 0, 1, 2, ... to the key until `done` is set. Returns the numbers
    /// that were acknowledged.
    pub(super) fn run(&self, to: SocketAddr, done: &AtomicBool) -> Vec<usize> {
        let mut progress = WriteProgress { began: Instant::now(), next: 0, acked: Vec::new() };
        while self.wait_for_turn(&progress, done) {
            match connect(to) {
                Ok(connection) => self.write_until_closed(connection, &mut progress, done),
                Err(_) => progress.next += 1,
            }
        }
        progress.acked
    }

    /// Sleeps until the next write is due. Returns false if `done` is set first.
    fn wait_for_turn(&self, progress: &WriteProgress, done: &AtomicBool) -> bool {
        let due = progress.began + Duration::from_micros(self.interval.0 * progress.next as u64);
        sleep_until(due, done).is_ok()
    }

    fn write_until_closed(
        &self,
        mut connection: TcpStream,
        progress: &mut WriteProgress,
        done: &AtomicBool,
    ) {
        let mut oldest_unanswered = progress.next;
        let mut replies = ReplyReader::default();
        loop {
            let mut request = Vec::new();
            encode_command(&["SADD", self.key, &progress.next.to_string()], &mut request);
            progress.next += 1;
            let goes_on =
                connection.write_all(&request).is_ok() && self.wait_for_turn(progress, done);

            // The socket does not block, so this takes what has arrived.
            let mut bytes = Vec::new();
            let is_open = connection
                .read_to_end(&mut bytes)
                .is_err_and(|e| e.kind() == ErrorKind::WouldBlock);
            replies.feed(&bytes);
            while let Ok(Some(reply)) = replies.next_reply() {
                if !reply.is_error() {
                    progress.acked.push(oldest_unanswered);
                }
                oldest_unanswered += 1;
            }
            if !goes_on || !is_open {
                return;
            }
        }
    }
}

fn connect(to: SocketAddr) -> io::Result<TcpStream> {
    let stream = TcpStream::connect(to)?;
    stream.set_nodelay(true)?;
    stream.set_nonblocking(true)?;
    Ok(stream)
}

/// Adds the `n_lost_writes` metric: the number of acknowledged writes that cannot be read back from
/// any node. The metric is unset if no node serves a writer's key. `acked` holds the sequence
/// numbers of each writer's acknowledged writes, and `ask` sends a command to the node with the
/// given index.
pub(super) fn count_lost(
    metrics: &mut Metrics,
    plan: &Plan,
    acked: &[Vec<usize>],
    mut ask: impl FnMut(usize, &[&str]) -> Option<Value>,
) {
    let lost = writers(plan).into_iter().zip(acked).map(|(writer, acked)| {
        let replies: Vec<Value> =
            (0..plan.nodes.len()).filter_map(|i| ask(i, &["SMEMBERS", writer.key])).collect();
        count_missing(acked, &replies)
    });
    if !acked.is_empty() {
        metrics.insert("n_lost_writes".into(), lost.sum());
    }
}

/// Returns the number of writes that no reply to SMEMBERS has. `None` if no reply is a set.
fn count_missing(acked: &[usize], replies: &[Value]) -> Option<f64> {
    let sets: Vec<&[Value]> = replies.iter().filter_map(Value::as_array).collect();
    if sets.is_empty() {
        return None;
    }
    let kept: BTreeSet<&[u8]> = sets.into_iter().flatten().filter_map(Value::as_bytes).collect();
    Some(acked.iter().filter(|number| !kept.contains(number.to_string().as_bytes())).count() as f64)
}
