//! The schema of `[[step]]` tables, with the actions and questions in them.

use serde_spanned::Spanned;

use super::super::table::{one_of, table, words};
use super::{
    Expect, Interval, NODE, NODES, SignedTime, TIME, TRANSLATABLE, Time, Translatable, Words,
};

table! {
    Step = "[[step]]",
        "Steps are ordered by time. The text comes first, then the action. Expectations are checked after everything that happens at that time.";
    at: Option<Spanned<Time>> = TIME, "required without `after`, otherwise the previous step's time", "The time, counted from the moment the cluster is formed.";
    after: Option<Spanned<After>> = "table", "none", "An event to wait for, from `at` on; see `after`.";
    say: Option<Spanned<Translatable>> = TRANSLATABLE, "none", "A comment for the reader, shown for the time that it takes to read, or until the deployment changes. The player leaves it out with another seed, a changed setting or after your own action. Like `title`, one text or one per language.";
    r#do: Option<Spanned<Do>> = "one action", "none", "The action; see `do`.";
    r#for: Option<Spanned<Time>> = TIME, "none",
        "After this time the fault ends: nodes start or resume, links heal, and disks recover, unless another fault still affects them.";
    times: Option<Spanned<i64>> = "1 to 10000", "1", "How often the action happens. Its nodes are chosen anew each time.";
    every: Option<Spanned<Interval>> = "time, or range", "required with `times`",
        "The time from one action to the next. The seed picks it from a range such as `30s..5m`.";
    expect: Option<Spanned<Expect>> = "expectations", "none", "Conditions that must hold; see `expect`.";
    ask: Option<Spanned<Ask>> = "table", "none", "A question for the reader; see `ask`.";
}

table! {
    After = "after",
        "The step's `say` and `do` happen once, after the first such event. Other steps do not wait. The run fails if it ends before the step is carried out. Not in lessons, and not with `slotscope verify`.";
    what: Option<Spanned<String>> = "word", "required", "One of the [events](#events).";
    on: Option<Spanned<String>> = "node or client", "any", "The node where it happens.";
    about: Option<Spanned<String>> = "node or client", "any", "The other node involved.";
    delay: Option<Time> = TIME, "0s",
        "The time from the event to the action. With `0s`, `cut`, `heal` and `slow` affect the messages that the node sends because of the event. All other actions come after these are sent.";
    by: Option<Spanned<Time>> = TIME, "0s", "Another name for `delay`.";
}

one_of! {
    Do = "do",
        "One action per step. Nodes are given by a name, a list of names, `n1..n9`, `all`, `host:h1`, `rack:r1` or `zone:a`. `cut`, `heal` and `slow` also accept clients. Faults and commands also take nodes by their role at that time: `master of n1` (the present master of the shard in which n1 began; outside a cluster just `master`), `replica of n1`, `replicas of n1`, `all masters`, or a random choice among the running ones, such as `any node` or `any 2 zones`. After `any` and `all` can come `nodes`, `masters`, `replicas`, `sentinels`, `hosts`, `racks` or `zones`. The run fails if too few are running. Roles, `for` and `times` do not work in lessons or with `slotscope verify`.";
    Kill(Words) = NODES, "kill -9.";
    Start(Words) = NODES, "Start or restart, with the existing files.";
    StartEmpty(Words) = NODES, "Start with an empty disk.";
    Stop(Words) = NODES, "SIGTERM, a clean shutdown.";
    Crash(Words) = NODES, "Power loss. Connections stay open without notice. `start` starts the node again.";
    PowerLoss(Words) = NODES, "Same as `crash`. Data that was not synced to disk is lost.";
    Restart(Restart) = "table", "kill -9, followed by an immediate restart; see `do.restart`.";
    RollingRestart(RollingRestart) = "table", "Restart or upgrade each node in turn; see `do.rolling-restart`.";
    FillDisk(Words) = NODES, "Fill the disk, so that dumps and the append-only file fail.";
    FreeDisk(Words) = NODES, "Free the disk again.";
    SlowDisk(SlowDisk) = "table", "Each fsync takes longer; see `do.slow-disk`.";
    Pause(Words) = NODES, "SIGSTOP, or a stalled virtual machine.";
    Resume(Words) = NODES, "SIGCONT.";
    Cut(Cut) = "table", "Drop all packets between two groups; see `do.cut`.";
    Heal(Words) = NODES, "Undo all cuts that affect one of these nodes.";
    Slow(Slow) = "table", "Extra latency between two groups; see `do.slow`.";
    ClockJump(ClockJump) = "table", "Set a clock; see `do.clock-jump`.";
    Busy(Busy) = "table", "Block an event loop; see `do.busy`.";
    Command(Command) = "table", "Send a command to a node; see `do.command`.";
    RedisCli(RedisCli) = "table", "Run redis-cli; see `do.redis-cli`.";
    Error(ErrorOf) = "table", "Make a node reply to a command with an error; see `do.error`.";
    Copy(CopyFile) = "table", "Copy a file; see `do.copy`.";
    Remove(Words) = "file or list of files", "Remove files, named as in `do.copy`. `n1:appendonlydir` is the append-only file of n1.";
}

table! {
    Restart = "do.restart", "";
    node: Option<Words> = NODES, "required", "The node.";
    disk: Option<DiskWord> = "word", "keep", "`keep` keeps its files, `empty` deletes them.";
    ip: Option<Spanned<String>> = "address", "the same",
        "Its new address, like a pod that moves. It keeps its names.";
    version: Option<Spanned<String>> = "version", "the same",
        "Its new Redis or Valkey version, such as `valkey-9.1`, for an upgrade. A stopped node is started.";
}

table! {
    RollingRestart = "do.rolling-restart",
        "Each node is stopped and started once the one before it is back. The run fails, and says why, if that is not completed. Without `end`, it lasts long enough.";
    nodes: Option<Words> = NODES, "all, the last one first", "The nodes, in their order.";
    handover: bool = "true or false", "false",
        "Whether a master first hands over to a replica, with CLUSTER FAILOVER or SENTINEL FAILOVER.";
    hold_writes: Option<Time> = TIME, "none",
        "With `handover`, the master first gets CLIENT PAUSE WRITE for this long.";
    grace: Option<Time> = TIME, "no limit",
        "The time for the handover and the shutdown of a node, after which it is killed. Kubernetes allows 30s by default.";
    signal: Option<SignalWord> = "word", "term", "`term` shuts a node down cleanly, `kill` is kill -9.";
    down: Option<Time> = TIME, "5s", "The time from the end of a process to the start of the next.";
    ip: Option<AddressWord> = "word", "same", "`same`, or `new` for another address, like a pod.";
    disk: Option<DiskWord> = "word", "keep",
        "`keep` or `empty`. An emptied cluster node is met again and becomes a replica in its shard, and the others forget its old id.";
    version: Option<Spanned<String>> = "version", "the same", "The new Redis or Valkey version.";
    ready: Option<ReadyWord> = "word", "in-sync",
        "When a node is back. `in-sync`: when all nodes run and agree, and all replicas are in sync. `ping`: as soon as it answers PING with PONG, like a simple readiness probe. `cluster-ok`: once it also reports `cluster_state:ok`.";
    pause: Option<Time> = TIME, "0s", "An additional wait before the next node.";
    patience: Option<Time> = TIME, "10m", "How long it waits for a handover, a shutdown or a return before it gives up.";
}

table! {
    SlowDisk = "do.slow-disk", "";
    node: Option<Words> = NODES, "required", "The node.";
    extra: Option<Time> = TIME, "required", "Additional time for each fsync. `0s` restores the normal speed.";
}

table! {
    ErrorOf = "do.error", "";
    node: Option<Words> = NODES, "required", "The node.";
    command: Option<Spanned<String>> = "name", "required", "The command, such as GET.";
    with: Option<String> = "text", "none, which restores normal replies", "The error, such as `LOADING Redis is loading the dataset in memory`.";
}

table! {
    Cut = "do.cut", "";
    from: Option<Words> = NODES, "required", "The first group.";
    to: Option<Words> = NODES, "all others", "The second group.";
    one_way: bool = "true or false", "false", "Whether to drop only packets from the first to the second group.";
}

table! {
    Slow = "do.slow", "";
    from: Option<Words> = NODES, "required", "The first group.";
    to: Option<Words> = NODES, "all others", "The second group.";
    extra: Option<Time> = TIME, "required", "Additional latency in both directions. `0ms` removes all of it, also that of `[network]`.";
}

table! {
    ClockJump = "do.clock-jump", "";
    node: Option<Words> = NODE, "required", "The node.";
    by: Option<SignedTime> = "time, may be negative", "required", "How far to move its clock forward.";
}

table! {
    Busy = "do.busy", "";
    node: Option<Words> = NODE, "required", "The node.";
    time: Option<Time> = TIME, "required", "How long its event loop is blocked.";
}

table! {
    Command = "do.command", "";
    node: Option<Words> = NODE, "required", "The node. It receives the command from a client on the same machine.";
    run: Option<Spanned<String>> = "text", "required",
        "The command. `{n3.id}`, `{n3.ip}`, `{n3.port}` and `{n3.bus-port}` are replaced by the values that n3 has when the step runs.";
}

table! {
    RedisCli = "do.redis-cli",
        "Runs on the machine of the first node, with the commands and output of the real tool.";
    run: Option<Spanned<String>> = "text", "required",
        "The arguments of `redis-cli`: a Redis command after `-h`, `-p`, `-c` or `-n`, or `--cluster` with create, check, info, fix, reshard, rebalance, add-node, del-node, call, set-timeout or backup, and their options. The tool has the version of the first node. `{n3}` is replaced by the address of n3, and `{n3.id}` by its id at that time. A bare `n3` works wherever a host, a port, an address or an id is expected. A comment starts with ` # `.";
    answers: Vec<String> = "list of texts", "none", "Lines for its standard input.";
    atomic: bool = "true or false", "false",
        "Whether `reshard` uses atomic slot migration instead of moving keys one by one. Requires `redis-8.4`, `valkey-9.0` or later. valkey-cli does this with `--cluster-use-atomic-slot-migration`. redis-cli has no such option: since `redis-8.10`, it migrates atomically if all nodes can.";
}

table! {
    CopyFile = "do.copy",
        "Works like scp. A running server does not notice the new file. It reads the file at its next start, and may overwrite it when it stops.";
    from: Option<Spanned<String>> = "text", "required",
        "A file of a node, such as `n1:dump.rdb` or `n1:nodes.conf`, or a path on the operator's machine, such as a file written by `redis-cli --cluster backup`. `*` matches anything. `{n3.id}`, `{n3.ip}` and `{n3.port}` are replaced by the values of n3.";
    to: Option<Spanned<String>> = "text", "required", "The target, in the same format.";
}

table! {
    Ask = "ask", "The player pauses at the step and asks. Enter shows the answer.";
    question: Option<Spanned<Translatable>> = TRANSLATABLE, "required", "The question.";
    answer: Option<Spanned<Translatable>> = TRANSLATABLE, "required", "The answer.";
    choices: Vec<String> = "list of texts", "none", "Answers to choose from.";
}

words! {
    /// Whether to keep or wipe a node's files.
    DiskWord { Keep = "keep", Empty = "empty", }
}
words! { SignalWord { Term = "term", Kill = "kill", } }
words! { AddressWord { Same = "same", New = "new", } }
words! { ReadyWord { InSync = "in-sync", Ping = "ping", ClusterOk = "cluster-ok", } }
