//! The schema of `[[client]]` tables.

use serde_spanned::Spanned;

use super::super::table::{table, words};
use super::{NODE, RATE, Size, TIME, Time};

table! {
    Client = "[[client]]",
        "A program that reads and writes from the moment the cluster is formed. Each client has its own keys.";
    kind: Option<Spanned<String>> = "word", "required",
        "`app`: an application with a client library. In a cluster it follows the slot map. Under sentinels it finds the master as its library does. With an `endpoint`, it knows only that address. With none of these and no library, it writes to the first server whose ROLE is master, and looks again after each failure. `cluster-writer`: an `app` with at most one command in flight. `sentinel-writer`: writes to the master that the sentinels name. `writer`: writes one key on one node at a fixed rate, without waiting for replies. `prober`: sends one write at a time to one node, and records when the reply changes. `outside`: external programs whose requests were recorded by `slotscope serve`.";
    name: Option<Spanned<String>> = "name", "client1, ...", "Its name.";
    count: Option<Spanned<i64>> = "1 to 1000", "one, without a number",
        "Number of clients, named `name-1`, `name-2`, and so on.";
    library: Option<Spanned<String>> = "name", "plain",
        "app: the client library whose rules for slot maps, redirections, sentinels, retries and timeouts it follows. sentinel-writer: the library whose rules it follows to find its master (redis-py). See the [libraries](#client-libraries).";
    rate: Option<Spanned<i64>> = "1 to 100000", "100; prober 500",
        "Commands per second, without waiting for replies (open loop).";
    arrivals: Option<Spanned<Arrivals>> = "word", "exact", "app: `exact` or `poisson`.";
    in_flight: Option<Spanned<i64>> = "1 to 10000", "64; cluster-writer 1",
        "app: maximum number of commands in flight. Additional ones are dropped and counted.";
    workers: Option<Spanned<i64>> = "1 to 10000", "none",
        "app: instead of a rate, the number of workers that wait for each reply before the next command (closed loop).";
    think: Option<Spanned<Time>> = TIME, "0",
        "app: how long a worker pauses between a reply and its next command.";
    reads: Option<Spanned<i64>> = "0 to 100", "0", "app: percentage of commands that read.";
    read_from: Option<Spanned<ReadFromWord>> = "word", "master", "app: `master` or `replica`.";
    keys: Option<Spanned<i64>> = "1 to 10000000", "1000",
        "app: number of keys. There is never more than one write per key in flight.";
    spread: Option<Spanned<SpreadWord>> = "word", "uniform",
        "app: `uniform`, or `zipf` (the n-th key is used 1/n as often as the first).";
    tag: Option<Spanned<String>> = "text", "none",
        "app: a hash tag for all its keys, which puts them into the same slot.";
    value_size: Option<Spanned<i64>> = "1 to 1000000", "16", "app: size of a value in bytes.";
    throughput: Option<Spanned<Size>> = RATE, "that of its values",
        "app: what its writes add to the replication stream, such as `30mb`. Each write then stands for many, up to `1mb`: it has their size on the network, in buffers and in the append-only file, but adds nothing to the data.";
    timeout: Option<Spanned<Time>> = TIME, "the library's", "app: how long it waits for a reply. The [libraries](#client-libraries) say which of their options this is.";
    connect_timeout: Option<Spanned<Time>> = TIME, "the library's", "app: how long it waits for a connection.";
    sentinel_timeout: Option<Spanned<Time>> = TIME, "`timeout`; none for ioredis", "app: how long a library waits for the answer of a sentinel. In ioredis, this is `sentinelCommandTimeout`.";
    retries: Option<Spanned<i64>> = "0 to 100", "the library's", "app: how often a command is sent again.";
    wait: Option<Spanned<Wait>> = "table", "none", "app: WAIT after each write; see `wait`.";
    endpoint: Option<Spanned<Endpoint>> = "table", "none; for a library without a cluster or sentinels, one with the defaults",
        "app: it connects to one address that follows the master; see `endpoint`.";
    reconnect_on_readonly: Option<Spanned<bool>> = "true or false", "false",
        "app: it closes a connection that answers READONLY. The [libraries](#client-libraries) say which of their options this is.";
    node: Option<Spanned<String>> = NODE, "required for writer and prober",
        "writer, prober: its node. app: all its keys are in one slot that this node owns at first.";
    key: Option<Spanned<String>> = "text", "one of the node's", "writer, prober: its key.";
    session: Option<Spanned<String>> = "path", "no requests", "outside: the file with the recorded requests.";
    host: Option<String> = "name", "none", "Its machine.";
    rack: Option<String> = "name", "none", "Its rack.";
    zone: Option<String> = "name", "none", "Its zone.";
}

table! {
    Wait = "wait",
        "A write only counts as acknowledged if WAIT confirms this number of replicas. Otherwise its outcome is unknown.";
    replicas: Option<Spanned<i64>> = "1 to 1000", "required", "Number of replicas.";
    timeout: Option<Spanned<Time>> = TIME, "1s", "How long the server waits for them. `0s` is no limit.";
}

table! {
    Endpoint = "endpoint",
        "An address that leads to the server that was promoted last, such as a DNS name, a Kubernetes Service or a proxy. With `read-from = \"replica\"`, a second one leads to the running replicas.";
    moves_after: Option<Spanned<Time>> = TIME, "0s", "The time from a promotion until new connections reach the new master.";
    closes_connections: bool = "true or false", "false", "Whether the connections to the former master are closed then.";
}

words! {
    /// Whether a fixed-rate client sends commands at regular or random intervals.
    Arrivals { Exact = "exact", Poisson = "poisson", }
}
words! { ReadFromWord { Master = "master", Replica = "replica", } }
words! { SpreadWord { Uniform = "uniform", Zipf = "zipf", } }
