//! Sends random sequences of data commands to a real and a simulated cluster. Every reply must be
//! equal, and the replication offsets must grow by the same number of bytes. In some sequences, a
//! slot is being migrated.
//!
//! The order of elements is only compared if Redis defines it: in lists, sorted sets, small hashes
//! and sets of integers. For random elements, only their number is compared. SPOP removes all
//! members, so that both sides keep the same data.

use std::cell::RefCell;
use std::time::{Duration, Instant};

use proptest::prelude::*;
use proptest::test_runner::{
    Config, RngAlgorithm, TestCaseError, TestCaseResult, TestRng, TestRunner,
};
use slotscope::redis::data::keyspace::{StringEncoding, rdb};
use slotscope::redis_output::parse_info;
use slotscope::resp::Value;
use slotscope::trace::HostId;

use super::{Both, REAL, SIM, real};
use crate::support::skip;

/// No new sequence starts after this time.
const BUDGET: Duration = Duration::from_secs(45);
const SEQUENCES: u32 = 400;
/// The slot of `{bar}`. In some sequences, m0 migrates it to m1.
const SLOT: &str = "5061";
const ROLES: [&str; 4] = ["m0", "m1", "m2", "r0"];
// Indexes into `ROLES`.
const SOURCE: usize = 0;
const TARGET: usize = 1;
const OTHER_MASTER: usize = 2;
const REPLICA: usize = 3;
const MASTERS: [usize; 3] = [SOURCE, TARGET, OTHER_MASTER];

#[derive(Clone, Debug)]
enum Step {
    /// Sends a command to a node.
    Ask(usize, Vec<String>),
    /// Runs a full SCAN with these options.
    Scan(usize, Vec<String>),
    /// Waits until keys with a TTL of 30 ms have expired.
    Wait,
}

#[derive(Clone)]
struct Sequence {
    /// Whether m0 migrates the slot to m1.
    migrates: bool,
    steps: Vec<Step>,
}

impl std::fmt::Debug for Sequence {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        writeln!(
            f,
            "{}",
            if self.migrates { "a slot is being migrated" } else { "no slot is being migrated" }
        )?;
        for step in &self.steps {
            match step {
                Step::Ask(n, words) => writeln!(f, "    {}> {words:?}", ROLES[*n])?,
                Step::Scan(n, words) => writeln!(f, "    {}> SCAN all {words:?}", ROLES[*n])?,
                Step::Wait => writeln!(f, "    wait")?,
            }
        }
        Ok(())
    }
}

// ---- commands -----------------------------------------------------------------------------------

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(String::from).collect()
}

/// Mostly generates keys of the slot that may be migrated, then other keys of m0, m2 and m1.
fn key() -> impl Strategy<Value = String> {
    prop_oneof![
        8 => (0..5u8).prop_map(|n| format!("{{bar}}{n}")),
        2 => Just("hello".to_string()),
        2 => (0..2u8).prop_map(|n| format!("{{foo}}{n}")),
        2 => (0..6u8).prop_map(|n| format!("k{n}")),
        1 => Just("k{}".to_string()),
    ]
}

/// Mostly generates the node that owns most keys.
fn node() -> impl Strategy<Value = usize> {
    prop_oneof![10 => Just(SOURCE), 4 => Just(TARGET), 1 => Just(OTHER_MASTER), 1 => Just(REPLICA)]
}

fn number() -> impl Strategy<Value = String> {
    prop_oneof![
        6 => (-5..20i64).prop_map(|n| n.to_string()),
        1 => any::<i64>().prop_map(|n| n.to_string()),
        1 => prop::sample::select(vec!["9223372036854775807", "-9223372036854775808", "x", "1.5", "01", ""])
            .prop_map(String::from),
    ]
}

fn value() -> impl Strategy<Value = String> {
    prop_oneof![
        4 => number(),
        4 => "[a-c]{0,3}",
        1 => (0..200usize).prop_map(|n| "abcde".repeat(n / 5)),
    ]
}

fn member() -> impl Strategy<Value = String> {
    prop_oneof![3 => (-3..6i32).prop_map(|n| n.to_string()), 2 => "[a-d]", 1 => "[a-d]{60,70}"]
}

fn score() -> impl Strategy<Value = String> {
    prop_oneof![
        5 => (-3..4i32).prop_map(|n| n.to_string()),
        3 => (-300..300i32).prop_map(|n| format!("{}", f64::from(n) / 7.0)),
        1 => prop::sample::select(vec!["inf", "-inf", "nan", "1e20", "-0", "0.1", "x", "(1", "3e-9"])
            .prop_map(String::from),
    ]
}

fn seconds() -> impl Strategy<Value = String> {
    prop_oneof![
        4 => Just("1000".to_string()),
        1 => prop::sample::select(vec!["0", "-1", "x", "9223372036854775807", "9223372036854775"])
            .prop_map(String::from),
    ]
}

fn option(all: &'static [&'static str]) -> impl Strategy<Value = Vec<String>> {
    prop::collection::vec(prop::sample::select(all).prop_map(words), 0..3).prop_map(|v| v.concat())
}

/// Generates a command with these arguments.
fn command(
    name: &'static str,
    args: Vec<BoxedStrategy<Vec<String>>>,
) -> BoxedStrategy<Vec<String>> {
    args.prop_map(move |args| [vec![name.to_string()], args.concat()].concat()).boxed()
}

fn one(s: impl Strategy<Value = String> + 'static) -> BoxedStrategy<Vec<String>> {
    s.prop_map(|word| vec![word]).boxed()
}

fn several(s: impl Strategy<Value = String> + 'static, most: usize) -> BoxedStrategy<Vec<String>> {
    prop::collection::vec(s, 1..=most).boxed()
}

fn strings() -> Vec<BoxedStrategy<Vec<String>>> {
    let set_options = option(&[
        "NX",
        "XX",
        "GET",
        "KEEPTTL",
        "EX 1000",
        "PX 1000000",
        "EXAT 2000000000",
        "PXAT 5",
        "EX 0",
        "EX",
        "PX x",
        "nonsense",
    ]);
    let bit = || prop::sample::select(vec!["0", "1", "1", "2", "x"]).prop_map(String::from);
    let join =
        || prop::sample::select(vec!["AND", "or", "XOR", "NOT", "NAND"]).prop_map(String::from);
    let units = || option(&["BIT", "BYTE", "nonsense"]);
    let pair = || (key(), value()).prop_map(|(k, v)| vec![k, v]);
    let pairs = || prop::collection::vec(pair(), 1..3).prop_map(|v| v.concat()).boxed();
    vec![
        command("GET", vec![one(key())]),
        command("SET", vec![one(key()), one(value())]),
        command("SET", vec![one(key()), one(value()), set_options.boxed()]),
        command("SETNX", vec![one(key()), one(value())]),
        command("SETEX", vec![one(key()), one(seconds()), one(value())]),
        command("PSETEX", vec![one(key()), one(Just("1000000".to_string())), one(value())]),
        command("GETSET", vec![one(key()), one(value())]),
        command("GETDEL", vec![one(key())]),
        command(
            "GETEX",
            vec![
                one(key()),
                option(&["EX 1000", "PERSIST", "PXAT 5", "EXAT 2000000000", "EX 0", "KEEPTTL"])
                    .boxed(),
            ],
        ),
        command("MGET", vec![several(key(), 3)]),
        command("MSET", vec![pairs()]),
        command("MSET", vec![one(key()), one(value()), one(key())]),
        command("MSETNX", vec![pairs()]),
        command("APPEND", vec![one(key()), one(value())]),
        command("STRLEN", vec![one(key())]),
        command("GETRANGE", vec![one(key()), one(number()), one(number())]),
        command("INCR", vec![one(key())]),
        command("DECR", vec![one(key())]),
        command("INCRBY", vec![one(key()), one(number())]),
        command("DECRBY", vec![one(key()), one(number())]),
        command("INCRBYFLOAT", vec![one(key()), one(score())]),
        command("SETRANGE", vec![one(key()), one(number()), one(value())]),
        command("SUBSTR", vec![one(key()), one(number()), one(number())]),
        command("SETBIT", vec![one(key()), one(number()), one(bit())]),
        command("GETBIT", vec![one(key()), one(number())]),
        command("BITCOUNT", vec![one(key())]),
        command("BITCOUNT", vec![one(key()), one(number()), one(number()), units().boxed()]),
        command("BITPOS", vec![one(key()), one(bit())]),
        command(
            "BITPOS",
            vec![one(key()), one(bit()), one(number()), one(number()), units().boxed()],
        ),
        command("BITOP", vec![one(join()), one(key()), several(key(), 3)]),
        command(
            "LCS",
            vec![
                one(key()),
                one(key()),
                option(&["IDX", "LEN", "MINMATCHLEN 2", "WITHMATCHLEN"]).boxed(),
            ],
        ),
    ]
}

fn keys() -> Vec<BoxedStrategy<Vec<String>>> {
    let expire = |name| {
        let options = option(&["NX", "XX", "GT", "LT", "nonsense"]);
        command(name, vec![one(key()), one(seconds()), options.boxed()])
    };
    let at = |name, when: &'static str| {
        command(
            name,
            vec![one(key()), one(prop_oneof![3 => Just(when.to_string()), 1 => number()])],
        )
    };
    vec![
        command("DEL", vec![several(key(), 3)]),
        command("UNLINK", vec![several(key(), 2)]),
        command("EXISTS", vec![several(key(), 3)]),
        command("TOUCH", vec![several(key(), 2)]),
        command("TYPE", vec![one(key())]),
        command("TTL", vec![one(key())]),
        command("PTTL", vec![one(key())]),
        command("EXPIRETIME", vec![one(key())]),
        command("PEXPIRETIME", vec![one(key())]),
        command("PERSIST", vec![one(key())]),
        expire("EXPIRE"),
        expire("PEXPIRE")
            .prop_map(|mut w| {
                if w[2] == "1000" {
                    w[2] = "1000000".into();
                }
                w
            })
            .boxed(),
        at("EXPIREAT", "2000000000"),
        at("PEXPIREAT", "2000000000000"),
        command("OBJECT", vec![one(Just("ENCODING".to_string())), one(key())]),
        command("DUMP", vec![one(key())]),
        command("RENAME", vec![one(key()), one(key())]),
        command("RENAMENX", vec![one(key()), one(key())]),
        command(
            "COPY",
            vec![
                one(key()),
                one(key()),
                option(&["REPLACE", "DB 0", "DB 1", "DB 99", "DB"]).boxed(),
            ],
        ),
        command(
            "SET",
            vec![one(key()), one(value()), one(Just("PX".into())), one(Just("30".into()))],
        ),
        command("PEXPIRE", vec![one(key()), one(Just("30".into()))]),
        Just(words("DBSIZE")).boxed(),
        Just(words("RANDOMKEY")).boxed(),
        command(
            "KEYS",
            vec![one(
                prop::sample::select(vec!["*", "{bar}*", "k[1-3]", "nope"]).prop_map(String::from)
            )],
        ),
    ]
}

fn hashes() -> Vec<BoxedStrategy<Vec<String>>> {
    let pair = || (member(), value()).prop_map(|(k, v)| vec![k, v]);
    let pairs = || prop::collection::vec(pair(), 1..4).prop_map(|v| v.concat()).boxed();
    vec![
        command("HSET", vec![one(key()), pairs()]),
        command("HMSET", vec![one(key()), pairs()]),
        command("HSET", vec![one(key()), one(member()), one(value()), one(member())]),
        command("HSETNX", vec![one(key()), one(member()), one(value())]),
        command("HGET", vec![one(key()), one(member())]),
        command("HMGET", vec![one(key()), several(member(), 3)]),
        command("HGETALL", vec![one(key())]),
        command("HDEL", vec![one(key()), several(member(), 3)]),
        command("HLEN", vec![one(key())]),
        command("HEXISTS", vec![one(key()), one(member())]),
        command("HSTRLEN", vec![one(key()), one(member())]),
        command("HINCRBY", vec![one(key()), one(member()), one(number())]),
        command("HKEYS", vec![one(key())]),
        command("HVALS", vec![one(key())]),
        command("HINCRBYFLOAT", vec![one(key()), one(member()), one(score())]),
        command("HRANDFIELD", vec![one(key())]),
        command(
            "HRANDFIELD",
            vec![one(key()), one(random_count()), option(&["WITHVALUES"]).boxed()],
        ),
        scan("HSCAN"),
    ]
}

/// Generates a scan of a whole collection.
fn scan(name: &'static str) -> BoxedStrategy<Vec<String>> {
    let all = Just(words("0 COUNT 1000")).boxed();
    command(
        name,
        vec![one(key()), all, option(&["MATCH a*", "MATCH ?", "TYPE hash", "COUNT 0"]).boxed()],
    )
}

/// Generates the number of random elements to request.
fn random_count() -> impl Strategy<Value = String> {
    prop::sample::select(vec!["0", "1", "2", "9", "-1", "-4", "x", "-9223372036854775808"])
        .prop_map(String::from)
}

fn lists_and_sets() -> Vec<BoxedStrategy<Vec<String>>> {
    let end = || prop::sample::select(vec!["LEFT", "RIGHT", "right", "up"]).prop_map(String::from);
    let side = || prop::sample::select(vec!["BEFORE", "AFTER", "beside"]).prop_map(String::from);
    let places = option(&[
        "RANK 1", "RANK 2", "RANK -1", "RANK 0", "COUNT 0", "COUNT 2", "COUNT -1", "MAXLEN 2",
        "RANK",
    ]);
    let numkeys =
        || prop::sample::select(vec!["1", "2", "2", "3", "0", "x"]).prop_map(String::from);
    let soon = || one(Just("0.01".to_string()));
    let order = option(&[
        "ALPHA",
        "ALPHA",
        "DESC",
        "LIMIT 1 2",
        "BY nosort",
        "BY w*",
        "GET #",
        "STORE {bar}4",
    ]);
    vec![
        command("SORT", vec![one(key()), order.boxed()]),
        command("SORT_RO", vec![one(key()), option(&["ALPHA", "LIMIT 0 1"]).boxed()]),
        command("BLPOP", vec![several(key(), 3), soon()]),
        command("BRPOPLPUSH", vec![one(key()), one(key()), soon()]),
        command("BLMOVE", vec![one(key()), one(key()), one(end()), one(end()), soon()]),
        command(
            "LMPOP",
            vec![one(numkeys()), several(key(), 3), one(end()), option(&["COUNT 2"]).boxed()],
        ),
        command(
            "BLMPOP",
            vec![
                soon(),
                one(numkeys()),
                several(key(), 3),
                one(end()),
                option(&["COUNT 2", "COUNT 0"]).boxed(),
            ],
        ),
        scan("SSCAN"),
        command("LREM", vec![one(key()), one(number()), one(value())]),
        command("LINSERT", vec![one(key()), one(side()), one(value()), one(value())]),
        command("LMOVE", vec![one(key()), one(key()), one(end()), one(end())]),
        command("RPOPLPUSH", vec![one(key()), one(key())]),
        command("LPOS", vec![one(key()), one(value()), places.boxed()]),
        command("SMOVE", vec![one(key()), one(key()), one(member())]),
        command("SPOP", vec![one(key()), one(Just("1000".to_string()))]),
        command("SPOP", vec![one(key()), one(Just("-1".to_string()))]),
        command("SRANDMEMBER", vec![one(key())]),
        command("SRANDMEMBER", vec![one(key()), one(random_count())]),
        command("SINTER", vec![several(key(), 3)]),
        command("SUNION", vec![several(key(), 3)]),
        command("SDIFF", vec![several(key(), 3)]),
        command("SINTERSTORE", vec![several(key(), 3)]),
        command("SUNIONSTORE", vec![one(key()), several(key(), 3)]),
        command("SDIFFSTORE", vec![one(key()), several(key(), 3)]),
        command(
            "SINTERCARD",
            vec![one(numkeys()), several(key(), 3), option(&["LIMIT 1", "LIMIT -1"]).boxed()],
        ),
        command("LPUSH", vec![one(key()), several(value(), 3)]),
        command("RPUSH", vec![one(key()), several(value(), 3)]),
        command("LPUSHX", vec![one(key()), one(value())]),
        command("RPUSHX", vec![one(key()), one(value())]),
        command("LPOP", vec![one(key())]),
        command("RPOP", vec![one(key())]),
        command("LPOP", vec![one(key()), one(number())]),
        command("RPOP", vec![one(key()), one(number())]),
        command("LRANGE", vec![one(key()), one(number()), one(number())]),
        command("LLEN", vec![one(key())]),
        command("LINDEX", vec![one(key()), one(number())]),
        command("LSET", vec![one(key()), one(number()), one(value())]),
        command("LTRIM", vec![one(key()), one(number()), one(number())]),
        command("SADD", vec![one(key()), several(member(), 4)]),
        command("SREM", vec![one(key()), several(member(), 3)]),
        command("SMEMBERS", vec![one(key())]),
        command("SISMEMBER", vec![one(key()), one(member())]),
        command("SMISMEMBER", vec![one(key()), several(member(), 3)]),
        command("SCARD", vec![one(key())]),
    ]
}

fn zsets() -> Vec<BoxedStrategy<Vec<String>>> {
    let flags = || option(&["NX", "XX", "GT", "LT", "CH", "INCR"]).boxed();
    let pair = || (score(), member()).prop_map(|(s, m)| vec![s, m]);
    let pairs = || prop::collection::vec(pair(), 1..3).prop_map(|v| v.concat()).boxed();
    let range = |name, end: BoxedStrategy<String>, options: &'static [&'static str]| {
        command(name, vec![one(key()), one(end.clone()), one(end), option(options).boxed()])
    };
    let ends = || prop_oneof![score(), score().prop_map(|s| format!("({s}"))].boxed();
    let names = || {
        prop::sample::select(vec!["-", "+", "[a", "(b", "[c", "x"]).prop_map(String::from).boxed()
    };
    let numkeys =
        || prop::sample::select(vec!["1", "2", "2", "3", "0", "x"]).prop_map(String::from);
    let join = || {
        option(&[
            "WITHSCORES",
            "WEIGHTS 2",
            "WEIGHTS 1 0.5",
            "AGGREGATE MIN",
            "AGGREGATE MAX",
            "LIMIT 1",
        ])
        .boxed()
    };
    let several_sets = |name| command(name, vec![one(numkeys()), several(key(), 3), join()]);
    let stored = |name| command(name, vec![one(key()), one(numkeys()), several(key(), 3), join()]);
    let lowest = || prop::sample::select(vec!["MIN", "max", "MID"]).prop_map(String::from);
    vec![
        several_sets("ZUNION"),
        several_sets("ZINTER"),
        several_sets("ZDIFF"),
        several_sets("ZINTERCARD"),
        stored("ZUNIONSTORE"),
        stored("ZINTERSTORE"),
        stored("ZDIFFSTORE"),
        command(
            "ZMPOP",
            vec![one(numkeys()), several(key(), 3), one(lowest()), option(&["COUNT 2"]).boxed()],
        ),
        command("BZPOPMIN", vec![several(key(), 3), one(Just("0.01".to_string()))]),
        command(
            "ZRANDMEMBER",
            vec![one(key()), one(random_count()), option(&["WITHSCORES"]).boxed()],
        ),
        command(
            "ZRANGESTORE",
            vec![
                one(key()),
                one(key()),
                one(ends()),
                one(ends()),
                option(&["BYSCORE", "REV", "LIMIT 1 2"]).boxed(),
            ],
        ),
        range("ZRANGEBYLEX", names(), &["LIMIT 1 2", "WITHSCORES"]),
        range("ZREVRANGEBYLEX", names(), &["LIMIT 0 1", "REV"]),
        scan("ZSCAN"),
        command("ZADD", vec![one(key()), pairs()]),
        command("ZADD", vec![one(key()), flags(), pairs()]),
        command("ZINCRBY", vec![one(key()), one(score()), one(member())]),
        command("ZSCORE", vec![one(key()), one(member())]),
        command("ZRANK", vec![one(key()), one(member())]),
        command("ZREM", vec![one(key()), several(member(), 3)]),
        command("ZREVRANK", vec![one(key()), one(member())]),
        command("ZMSCORE", vec![one(key()), several(member(), 3)]),
        command("ZREMRANGEBYRANK", vec![one(key()), one(number()), one(number())]),
        command("ZREMRANGEBYSCORE", vec![one(key()), one(ends()), one(ends())]),
        command("ZREMRANGEBYLEX", vec![one(key()), one(names()), one(names())]),
        command("ZLEXCOUNT", vec![one(key()), one(names()), one(names())]),
        command("ZCARD", vec![one(key())]),
        command("ZCOUNT", vec![one(key()), one(ends()), one(ends())]),
        command("ZPOPMIN", vec![one(key())]),
        command("ZPOPMAX", vec![one(key()), one(number())]),
        range("ZRANGE", number().boxed(), &["WITHSCORES", "REV", "LIMIT 0 1", "nonsense"]),
        range("ZRANGE", ends(), &["BYSCORE", "WITHSCORES", "REV", "LIMIT 1 2"]),
        range("ZREVRANGE", number().boxed(), &["WITHSCORES", "REV"]),
        range(
            "ZRANGEBYSCORE",
            ends(),
            &["WITHSCORES", "LIMIT 1 2", "LIMIT 0 -1", "LIMIT -1 2", "LIMIT 0 x"],
        ),
        range("ZREVRANGEBYSCORE", ends(), &["WITHSCORES", "LIMIT 0 1"]),
        range("ZRANGE", names(), &["BYLEX", "REV", "LIMIT 0 2"]),
    ]
}

/// Commands that affect the connection, and migration.
fn others() -> Vec<BoxedStrategy<Vec<String>>> {
    let target =
        prop::sample::select(vec!["{m1:port}", "{m1:port}", "{m1:port}", "{m2:port}", "1"]);
    let target = || target.clone().prop_map(String::from);
    let host = || one(Just("127.0.0.1".to_string()));
    let rest = || Just(vec!["0".to_string(), "1000".to_string()]).boxed();
    let flags = || option(&["COPY", "REPLACE"]).boxed();
    vec![
        Just(words("MULTI")).boxed(),
        Just(words("EXEC")).boxed(),
        Just(words("EXEC")).boxed(),
        Just(words("EXEC")).boxed(),
        Just(words("DISCARD")).boxed(),
        command("WATCH", vec![several(key(), 2)]),
        Just(words("UNWATCH")).boxed(),
        Just(words("ASKING")).boxed(),
        Just(words("ASKING")).boxed(),
        Just(words("READONLY")).boxed(),
        Just(words("READWRITE")).boxed(),
        command("MIGRATE", vec![host(), one(target()), one(key()), rest(), flags()]),
        command("MIGRATE", vec![host(), one(target()), one(key()), rest(), flags()]),
        command(
            "MIGRATE",
            vec![
                host(),
                one(target()),
                one(Just(String::new())),
                rest(),
                flags(),
                one(Just("KEYS".to_string())),
                several(key(), 3),
            ],
        ),
        Just(words(&format!("CLUSTER COUNTKEYSINSLOT {SLOT}"))).boxed(),
        Just(words(&format!("CLUSTER GETKEYSINSLOT {SLOT} 3"))).boxed(),
        command(
            "RESTORE",
            vec![one(key()), one(Just("0".to_string())), one(Just("broken payload".to_string()))],
        ),
        Just(words("FLUSHALL")).boxed(),
        Just(words("SELECT 0")).boxed(),
        Just(words("SELECT 1")).boxed(),
        Just(words("GET")).boxed(),
        Just(words("GET a b")).boxed(),
        Just(words("NOSUCH a")).boxed(),
        Just(words("EXEC x")).boxed(),
        Just(words("SAVE x")).boxed(),
        Just(words("WAIT 5 20")).boxed(),
        Just(words("WAIT x 0")).boxed(),
        Just(words("WAIT 1 -1")).boxed(),
        command("DEL", vec![several(key(), 4)]),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let of = |all: Vec<BoxedStrategy<Vec<String>>>| proptest::strategy::Union::new(all);
    let ask = prop_oneof![
        4 => of(strings()),
        3 => of(keys()),
        2 => of(hashes()),
        2 => of(lists_and_sets()),
        2 => of(zsets()),
        4 => of(others()),
    ];
    let scan =
        option(&["COUNT 1", "COUNT 3", "MATCH {bar}*", "TYPE string", "TYPE zset", "COUNT 0"]);
    prop_oneof![
        60 => (node(), ask).prop_map(|(n, words)| Step::Ask(n, words)),
        1 => (node(), scan).prop_map(|(n, words)| Step::Scan(n, words)),
        1 => Just(Step::Wait),
    ]
}

// ---- comparison ---------------------------------------------------------------------------------

/// Whether a command gives a key a TTL of 30 ms, or an expiry in the past. Either another command
/// or the expire cycle deletes the key, so the test has to wait.
fn expires_soon(words: &[String]) -> bool {
    words.iter().any(|w| w == "30") || words.windows(2).any(|w| w[0] == "PXAT" && w[1] == "5")
}

/// Sorts arrays, for replies whose order is not modelled.
fn sorted(value: &Value) -> Value {
    match value {
        Value::Array(items) => {
            let mut items: Vec<Value> = items.iter().map(sorted).collect();
            items.sort_by_key(|v| format!("{v:?}"));
            Value::Array(items)
        }
        other => other.clone(),
    }
}

/// Whether two replies to a command are equivalent. `unordered` means that the key is a hash table,
/// whose order depends on a random seed.
fn are_equivalent(words: &[String], real: &Value, sim: &Value, unordered: bool) -> bool {
    if real == sim {
        return true;
    }
    match (words[0].as_str(), real, sim) {
        // The clocks of the two sides run at different speeds.
        ("TTL" | "PTTL" | "EXPIRETIME" | "PEXPIRETIME", Value::Int(a), Value::Int(b)) => {
            // An absolute time, which the simulated clock shows years off.
            let absolute = *a > 100_000_000 && *b > 100_000_000;
            let slack = if words[0].starts_with('P') { 10_000 } else { 10 };
            *a >= 0 && *b >= 0 && (a - b).abs() <= slack || absolute
        }
        ("RANDOMKEY", Value::Bulk(_), Value::Bulk(_)) => true,
        // The replica may or may not have acknowledged the write yet.
        ("WAIT", Value::Int(0..=1), Value::Int(0..=1)) => true,
        // In a transaction. The order of keys is not modelled.
        ("SCAN", Value::Array(_), Value::Array(_)) => true,
        ("KEYS", ..) => sorted(real) == sorted(sim),
        // A large hash or set is dumped in the order of its hash table.
        ("DUMP", Value::Bulk(a), Value::Bulk(b)) => {
            let object = |payload| rdb::verify(payload).and_then(rdb::restore);
            matches!(a[0], 2 | 4) && object(a).is_some() && object(a) == object(b)
        }
        ("SMEMBERS" | "HGETALL" | "HKEYS" | "HVALS" | "SPOP" | "HSCAN" | "SSCAN" | "ZSCAN", ..) => {
            unordered && sorted(real) == sorted(sim)
        }
        // The order of a hash table.
        ("SORT", ..) => unordered && sorted(real) == sorted(sim),
        // The order of the smallest set.
        ("SINTER", ..) => sorted(real) == sorted(sim),
        // The result is a new set, which is sorted if all members are integers.
        ("SUNION" | "SDIFF", ..) => sorted(real) == sorted(sim) && !all_integers(real),
        ("SRANDMEMBER" | "HRANDFIELD", Value::Bulk(_), Value::Bulk(_)) => true,
        ("SRANDMEMBER" | "HRANDFIELD" | "ZRANDMEMBER", Value::Array(a), Value::Array(b)) => {
            a.len() == b.len()
        }
        _ => false,
    }
}

fn all_integers(value: &Value) -> bool {
    let is = |v: &Value| {
        v.as_str()
            .is_some_and(|text| text.parse::<i64>().is_ok_and(|number| number.to_string() == text))
    };
    value.as_array().is_some_and(|items| items.iter().all(is))
}

struct Run {
    both: Both,
    asked: usize,
    sequences: u32,
    began: Instant,
    failed: bool,
}

impl Run {
    fn ask(&mut self, node: usize, words: &[String]) -> [Value; 2] {
        self.asked += 1;
        if node == REPLICA {
            // Let the replica catch up.
            self.both.advance(4);
        }
        if words[0].contains("EXPIRE") && words.iter().any(|w| w == "GT" || w == "LT") {
            // Move the clocks on, so that the comparison of expiries does not depend on their
            // speed.
            self.both.advance(5);
        }
        [REAL, SIM].map(|side| {
            let filled =
                Vec::from_iter(words.iter().map(|word| self.both.names[side].fill_in(word)));
            let words: Vec<&str> = filled.iter().map(String::as_str).collect();
            let n = self.both.node(side, ROLES[node]);
            self.both.raw(side, n, &words)
        })
    }

    fn ask_line(&mut self, node: usize, line: &str) -> [Value; 2] {
        self.ask(node, &words(line))
    }

    /// Whether the key is a hash table on the simulated node, or missing there.
    fn is_table(&self, node: usize, words: &[String]) -> bool {
        let n = self.both.node(SIM, ROLES[node]);
        let db = self.both.sim.world.server(HostId(n as u32)).map(|s| s.db.clone());
        let object = db.as_ref().zip(words.get(1)).and_then(|(db, key)| db.get(key.as_bytes()));
        object.is_none_or(|o| {
            matches!(o.encoding(StringEncoding::default()), "hashtable" | "skiplist")
        })
    }

    fn offsets(&mut self) -> [[i64; 3]; 2] {
        [REAL, SIM].map(|side| {
            MASTERS.map(|m| {
                let n = self.both.node(side, ROLES[m]);
                let info = self.both.raw(side, n, &["INFO", "replication"]);
                let info = parse_info(info.as_str().expect("a text")).expect("INFO").remove(0);
                info.get("master_repl_offset").and_then(|o| o.parse().ok()).expect("an offset")
            })
        })
    }

    /// Undoes the previous sequence, and opens the slot if this one migrates it.
    fn prepare(&mut self, sequence: &Sequence) {
        for n in 0..ROLES.len() {
            for line in ["DISCARD", "UNWATCH", "READWRITE"] {
                self.ask_line(n, line);
            }
        }
        for n in [SOURCE, TARGET] {
            self.ask_line(n, &format!("CLUSTER SETSLOT {SLOT} STABLE"));
        }
        for n in MASTERS {
            self.ask_line(n, "FLUSHALL");
        }
        if sequence.migrates {
            self.ask_line(TARGET, &format!("CLUSTER SETSLOT {SLOT} IMPORTING {{m0}}"));
            self.ask_line(SOURCE, &format!("CLUSTER SETSLOT {SLOT} MIGRATING {{m1}}"));
        }
    }

    /// Compares the replies to a command. `queued` has the commands of the node's transaction.
    fn compare(
        &mut self,
        node: usize,
        words: &[String],
        queued: &mut Vec<Vec<String>>,
    ) -> TestCaseResult {
        let [real, sim] = self.ask(node, words);
        let name = words[0].as_str();
        let is_equivalent = match (name, &real, &sim) {
            ("EXEC", Value::Array(real), Value::Array(sim)) if real.len() == sim.len() => {
                real.len() == queued.len()
                    && queued.iter().enumerate().all(|(i, words)| {
                        are_equivalent(words, &real[i], &sim[i], self.is_table(node, words))
                    })
            }
            _ => are_equivalent(words, &real, &sim, self.is_table(node, words)),
        };
        if !is_equivalent {
            let difference =
                format!("{}> {words:?}\n  real: {real:?}\n  sim:  {sim:?}", ROLES[node]);
            return Err(TestCaseError::fail(difference));
        }
        let executes_expiry = name == "EXEC" && queued.iter().any(|words| expires_soon(words));
        if real == Value::status("QUEUED") {
            queued.push(words.to_vec());
        } else if executes_expiry || expires_soon(words) {
            // Wait until the key has expired on both sides.
            self.both.advance(170);
        }
        if matches!(name, "EXEC" | "DISCARD") {
            queued.clear();
        }
        Ok(())
    }

    fn run(&mut self, sequence: &Sequence) -> TestCaseResult {
        // Shrinking a failed sequence has no time limit.
        if self.began.elapsed() > BUDGET && !self.failed {
            return Ok(());
        }
        self.sequences += 1;
        self.prepare(sequence);
        let before = self.offsets();
        // The queued commands of each node, to compare the replies in EXEC.
        let mut queued: [Vec<Vec<String>>; 4] = Default::default();
        for step in &sequence.steps {
            match step {
                Step::Wait => self.both.advance(60),
                Step::Ask(node, words) => self.compare(*node, words, &mut queued[*node])?,
                Step::Scan(node, options) => {
                    if self.scan(*node, options)? {
                        queued[*node].push(words("SCAN"));
                    }
                }
            }
        }
        for n in 0..ROLES.len() {
            self.ask_line(n, "DISCARD");
        }
        let short = |step: &Step| matches!(step, Step::Ask(_, words) if expires_soon(words));
        if sequence.steps.iter().any(short) {
            // Wait for two expire cycles, which delete the remaining expired keys.
            self.both.advance(250);
        }
        let after = self.offsets();
        let grown = |side: usize| MASTERS.map(|m| after[side][m] - before[side][m]);
        if grown(REAL) != grown(SIM) {
            return Err(TestCaseError::fail(format!(
                "the replication offsets grew by {:?}, in the simulation by {:?}",
                grown(REAL),
                grown(SIM)
            )));
        }
        Ok(())
    }

    /// Compares a full SCAN. Returns true if it was queued in a transaction.
    fn scan(&mut self, node: usize, options: &[String]) -> Result<bool, TestCaseError> {
        let mut found = [Vec::new(), Vec::new()];
        if node == REPLICA {
            self.both.advance(4);
        }
        for side in [REAL, SIM] {
            let mut cursor = "0".to_string();
            loop {
                let mut words = vec!["SCAN", &cursor];
                words.extend(options.iter().map(String::as_str));
                let n = self.both.node(side, ROLES[node]);
                let reply = self.both.raw(side, n, &words);
                let Value::Array(parts) = &reply else {
                    found[side].push(format!("{reply:?}"));
                    break;
                };
                let Value::Array(keys) = &parts[1] else { panic!("SCAN says {reply:?}") };
                found[side].extend(keys.iter().map(|k| format!("{k:?}")));
                cursor = parts[0].as_str().expect("a cursor").to_string();
                if cursor == "0" {
                    break;
                }
            }
            found[side].sort();
            found[side].dedup();
        }
        let queued = format!("{:?}", Value::status("QUEUED"));
        if found[REAL] == found[SIM] {
            Ok(found[REAL] == [queued])
        } else {
            Err(TestCaseError::fail(format!("SCAN {options:?}: {found:?}")))
        }
    }
}

/// Returns `SLOTSCOPE_SEED`, or a fixed seed.
fn seed() -> [u8; 32] {
    let number =
        std::env::var("SLOTSCOPE_SEED").ok().and_then(|s| s.parse::<u64>().ok()).unwrap_or(1);
    let mut seed = [0; 32];
    seed[..8].copy_from_slice(&number.to_le_bytes());
    seed
}

#[test]
fn runs_data_commands_like_a_real_cluster() {
    if let Some(why) = real::missing() {
        skip(&why);
        return;
    }
    let both = Both::start();
    let run =
        RefCell::new(Run { both, asked: 0, sequences: 0, began: Instant::now(), failed: false });
    {
        let mut run = run.borrow_mut();
        for n in 0..ROLES.len() {
            // Keep PINGs out of the replication streams.
            run.ask_line(n, "CONFIG SET repl-ping-replica-period 3600");
        }
        // Wait for earlier PINGs.
        run.both.advance(1500);
        run.began = Instant::now();
    }
    let config = Config {
        cases: SEQUENCES,
        failure_persistence: None,
        max_shrink_iters: 300,
        ..Config::default()
    };
    let sequences = (any::<bool>(), prop::collection::vec(step(), 20..120))
        .prop_map(|(migrates, steps)| Sequence { migrates, steps });
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::from_seed(RngAlgorithm::ChaCha, &seed()));
    let outcome = runner.run(&sequences, |sequence| {
        let mut run = run.borrow_mut();
        let outcome = run.run(&sequence);
        run.failed |= outcome.is_err();
        outcome
    });
    let run = run.into_inner();
    println!("{} commands in {} sequences compared", run.asked, run.sequences);
    if let Err(e) = outcome {
        panic!("{e}");
    }
    assert!(run.asked > 1000, "too few commands in the time limit");
}
