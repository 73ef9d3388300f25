//! The schema of expectations, which are conditions that a run must meet.

use serde_spanned::Spanned;

use super::super::table::{table, words};
use super::{COUNT, NODE, NODES, Named, Number, SlotsWord, TIME, Time, Words};

table! {
    Expect = "expect",
        "A table of nodes has one condition per node. Where `all` is supported, it means every running node. A count is a number or a text such as `>= 5`.";
    cluster_state: Named<StateWord> = "table of nodes", "",
        "`ok` or `fail`: the cluster state in the node's view. Supports `all`. Only in a cluster.";
    role: Named<String> = "table of nodes", "",
        "`master`, `replica`, `replica of n3` or `down`, in the node's own view.";
    slots: Named<SlotsWord> = "table of nodes", "",
        "The slots that the node owns in its own view: a count, or `0-5460`. Only in a cluster.";
    epoch: Named<Number> = "table of nodes", "", "currentEpoch, a count. Supports `all`. Only in a cluster.";
    failover: Option<Spanned<Failover>> = "table", "", "A replica became a master: by an election, through sentinels, or by a command such as FAILOVER or REPLICAOF NO ONE; see `expect.failover`.";
    no_failover: Option<Spanned<String>> = "node, or any", "",
        "No replica replaced this node, or any node; see `expect.failover`.";
    refused: Option<Spanned<Refused>> = "table", "",
        "A replica logged why it cannot fail over; see `expect.refused`. Only in a cluster.";
    migrated: Option<Spanned<Migrated>> = "table", "",
        "A replica moved to another master on its own; see `expect.migrated`. Only in a cluster.";
    known: Named<Words> = "table of nodes", "", "Nodes that this node has in its table. Supports `all`. Only in a cluster.";
    forgotten: Named<Words> = "table of nodes", "",
        "Nodes that this node does not have in its table. Supports `all`. Only in a cluster.";
    writes: Option<Spanned<Writes>> = "table", "", "The outcome of writes; see `expect.writes`.";
    link: Named<LinkWord> = "table of nodes", "",
        "`up` or `down`: whether the replica is in sync with its master.";
    key: Option<Spanned<Key>> = "table", "", "The value of a key on a node; see `expect.key`.";
    health: Named<String> = "map of node or `all` to a health", "",
        "`healthy`, `degraded` or `unhealthy`: the result of a monitor that only asks this node for CLUSTER INFO. Only in a cluster.";
    redis_cli: Option<Spanned<CliWanted>> = "table", "",
        "The result of the last redis-cli; see `expect.redis-cli`.";
    reply: Option<Spanned<Reply>> = "table", "", "The last reply to a command; see `expect.reply`.";
    happened: Option<Spanned<Happened>> = "table", "",
        "An event happened, or never did; see `expect.happened`.";
    order: Option<Spanned<Vec<Spanned<What>>>> = "list of tables", "",
        "These events happened in this order. Each has the keys `what`, `on` and `about` of `expect.happened`.";
    agreement: Option<Spanned<bool>> = "true", "",
        "All running nodes agree on the owner of every slot and the master of every replica. Only in a cluster.";
}

table! {
    Failover = "expect.failover", "";
    of: Option<Spanned<String>> = NODE, "required", "The master that was replaced.";
    by: Option<Words> = NODES, "any replica", "The node that took over, or a list of possible ones.";
    within: Option<Time> = TIME, "any time", "Maximum time since the fault of `of`.";
}

table! {
    Refused = "expect.refused", "";
    node: Option<Spanned<String>> = NODE, "required", "The replica.";
    why: Option<Spanned<String>> = "word", "required",
        "`data-age`, `waiting-delay`, `expired` or `waiting-votes`.";
}

table! {
    Migrated = "expect.migrated", "";
    node: Option<Spanned<String>> = NODE, "required", "The replica.";
    to: Option<Spanned<String>> = NODE, "any", "Its new master.";
}

table! {
    Writes = "expect.writes", "At least one count. It needs a client of another kind than `prober` and `outside`.";
    client: Option<Spanned<String>> = "client", "all together",
        "The client. For all clients with a `count`, use the name without a number.";
    acked: Option<Number> = COUNT, "any", "Acknowledged.";
    kept: Option<Number> = COUNT, "any", "Acknowledged, and present on the node that now serves the slot.";
    lost: Option<Number> = COUNT, "any",
        "Acknowledged but missing there, even if a later write has replaced the value.";
    lost_by: Named<Number> = "table of counts", "any", "Lost writes by [cause](#causes-of-lost-writes).";
    refused: Option<Number> = COUNT, "any", "Rejected with an error, or never sent.";
    unknown: Option<Number> = COUNT, "any", "Never answered, so possibly executed.";
    unserved: Option<Number> = COUNT, "any", "Acknowledged, but no running node serves the slot.";
    stale_reads: Option<Number> = COUNT, "any",
        "Reads that returned an older value than one acknowledged before they started.";
}

table! {
    Key = "expect.key", "";
    node: Option<Spanned<String>> = NODE, "required", "The node.";
    name: Option<String> = "text", "required", "The key.";
    value: Option<String> = "text", "no such key", "Its value.";
}

table! {
    CliWanted = "expect.redis-cli",
        "Applies to the last redis-cli, which must have finished.";
    exit: Option<Spanned<i64>> = "number", "any", "Its exit code: 0 for success, otherwise 1.";
    prints: Option<String> = "text", "", "Part of a line that it printed.";
}

table! {
    Reply = "expect.reply", "One of `is`, `starts`, `contains`.";
    node: Option<Spanned<String>> = NODE, "required", "The node.";
    is: Option<String> = "text", "", "The whole reply.";
    starts: Option<String> = "text", "", "The start of the reply.";
    contains: Option<String> = "text", "", "Part of the reply.";
}

table! {
    Happened = "expect.happened", "Counted since the cluster was formed.";
    what: Option<Spanned<String>> = "word", "required", "One of the [events](#events).";
    on: Option<Spanned<String>> = "node or client", "any", "The node where it happened.";
    about: Option<Spanned<String>> = "node or client", "any", "The other node involved.";
    times: Option<Number> = COUNT, ">= 1", "How often it happened. Zero means never.";
    since: Option<Time> = TIME, "0s", "Only count events from this time on.";
}

table! {
    What = "expect.order", "An item of the list.";
    what: Option<Spanned<String>> = "word", "required", "One of the [events](#events).";
    on: Option<Spanned<String>> = "node or client", "any", "The node where it happened.";
    about: Option<Spanned<String>> = "node or client", "any", "The other node involved.";
}

words! { StateWord { Ok = "ok", Fail = "fail", } }
words! { LinkWord { Up = "up", Down = "down", } }
