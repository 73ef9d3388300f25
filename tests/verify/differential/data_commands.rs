//! Random sequences of data commands, with valid and invalid arguments.

use proptest::prelude::*;
use proptest::strategy::Union;

/// Generates a command, or some of its arguments.
type Words = BoxedStrategy<Vec<String>>;

/// The slot of `{bar}`. In some sequences, m0 migrates it to m1.
pub const SLOT: &str = "5061";
pub const ROLES: [&str; 4] = ["m0", "m1", "m2", "r0"];
// Indexes into `ROLES`.
pub const SOURCE: usize = 0;
pub const TARGET: usize = 1;
const OTHER_MASTER: usize = 2;
pub const REPLICA: usize = 3;
pub const MASTERS: [usize; 3] = [SOURCE, TARGET, OTHER_MASTER];

#[derive(Clone, Debug)]
pub enum Step {
    /// Sends a command to a node.
    Ask(usize, Vec<String>),
    /// Runs a full SCAN with these options.
    Scan(usize, Vec<String>),
    /// Waits until keys with a TTL of 30 ms have expired.
    Wait,
}

#[derive(Clone)]
pub struct Sequence {
    /// Whether m0 migrates the slot to m1.
    pub migrates: bool,
    pub steps: Vec<Step>,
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

pub fn words(line: &str) -> Vec<String> {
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
        1 => choice(&["9223372036854775807", "-9223372036854775808", "x", "1.5", "01", ""]),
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
        1 => choice(&["inf", "-inf", "nan", "1e20", "-0", "0.1", "x", "(1", "3e-9"]),
    ]
}

/// Mostly generates `long`, which outlasts the test.
fn time_to_live(long: &'static str) -> impl Strategy<Value = String> {
    prop_oneof![
        4 => Just(long.to_string()),
        1 => choice(&["0", "-1", "x", "9223372036854775807", "9223372036854775"]),
    ]
}

/// Generates one of these words.
fn choice(all: &'static [&'static str]) -> impl Strategy<Value = String> {
    prop::sample::select(all).prop_map(String::from)
}

/// Always generates the words of this line.
fn fixed(line: &str) -> Words {
    Just(words(line)).boxed()
}

/// Generates up to two of these options.
fn option(all: &'static [&'static str]) -> Words {
    let option = prop::sample::select(all).prop_map(words);
    prop::collection::vec(option, 0..3).prop_map(|options| options.concat()).boxed()
}

/// Generates a command with these arguments.
fn command(name: &'static str, args: Vec<Words>) -> Words {
    args.prop_map(move |args| [vec![name.to_string()], args.concat()].concat()).boxed()
}

fn one(s: impl Strategy<Value = String> + 'static) -> Words {
    s.prop_map(|word| vec![word]).boxed()
}

fn several(s: impl Strategy<Value = String> + 'static, most: usize) -> Words {
    prop::collection::vec(s, 1..=most).boxed()
}

fn strings() -> Vec<Words> {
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
    let bit = || choice(&["0", "1", "1", "2", "x"]);
    let join = || choice(&["AND", "or", "XOR", "NOT", "NAND"]);
    let units = || option(&["BIT", "BYTE", "nonsense"]);
    let pair = || (key(), value()).prop_map(|(k, v)| vec![k, v]);
    let pairs = || prop::collection::vec(pair(), 1..3).prop_map(|v| v.concat()).boxed();
    vec![
        command("GET", vec![one(key())]),
        command("SET", vec![one(key()), one(value())]),
        command("SET", vec![one(key()), one(value()), set_options]),
        command("SETNX", vec![one(key()), one(value())]),
        command("SETEX", vec![one(key()), one(time_to_live("1000")), one(value())]),
        command("PSETEX", vec![one(key()), fixed("1000000"), one(value())]),
        command("GETSET", vec![one(key()), one(value())]),
        command("GETDEL", vec![one(key())]),
        command(
            "GETEX",
            vec![
                one(key()),
                option(&["EX 1000", "PERSIST", "PXAT 5", "EXAT 2000000000", "EX 0", "KEEPTTL"]),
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
        command("BITCOUNT", vec![one(key()), one(number()), one(number()), units()]),
        command("BITPOS", vec![one(key()), one(bit())]),
        command("BITPOS", vec![one(key()), one(bit()), one(number()), one(number()), units()]),
        command("BITOP", vec![one(join()), one(key()), several(key(), 3)]),
        command(
            "LCS",
            vec![one(key()), one(key()), option(&["IDX", "LEN", "MINMATCHLEN 2", "WITHMATCHLEN"])],
        ),
    ]
}

fn keys() -> Vec<Words> {
    let conditions = || option(&["NX", "XX", "GT", "LT", "nonsense"]);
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
        command("EXPIRE", vec![one(key()), one(time_to_live("1000")), conditions()]),
        command("PEXPIRE", vec![one(key()), one(time_to_live("1000000")), conditions()]),
        at("EXPIREAT", "2000000000"),
        at("PEXPIREAT", "2000000000000"),
        command("OBJECT", vec![fixed("ENCODING"), one(key())]),
        command("DUMP", vec![one(key())]),
        command("RENAME", vec![one(key()), one(key())]),
        command("RENAMENX", vec![one(key()), one(key())]),
        command(
            "COPY",
            vec![one(key()), one(key()), option(&["REPLACE", "DB 0", "DB 1", "DB 99", "DB"])],
        ),
        command("SET", vec![one(key()), one(value()), fixed("PX"), fixed("30")]),
        command("PEXPIRE", vec![one(key()), fixed("30")]),
        fixed("DBSIZE"),
        fixed("RANDOMKEY"),
        command(
            "KEYS",
            vec![one(
                prop::sample::select(vec!["*", "{bar}*", "k[1-3]", "nope"]).prop_map(String::from)
            )],
        ),
    ]
}

fn hashes() -> Vec<Words> {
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
        command("HRANDFIELD", vec![one(key()), one(random_count()), option(&["WITHVALUES"])]),
        scan("HSCAN"),
    ]
}

/// Generates a scan of a whole collection.
fn scan(name: &'static str) -> Words {
    let all = fixed("0 COUNT 1000");
    command(name, vec![one(key()), all, option(&["MATCH a*", "MATCH ?", "TYPE hash", "COUNT 0"])])
}

/// Generates the number of random elements to request.
fn random_count() -> impl Strategy<Value = String> {
    choice(&["0", "1", "2", "9", "-1", "-4", "x", "-9223372036854775808"])
}

fn lists_and_sets() -> Vec<Words> {
    let end = || choice(&["LEFT", "RIGHT", "right", "up"]);
    let side = || choice(&["BEFORE", "AFTER", "beside"]);
    let places = option(&[
        "RANK 1", "RANK 2", "RANK -1", "RANK 0", "COUNT 0", "COUNT 2", "COUNT -1", "MAXLEN 2",
        "RANK",
    ]);
    let numkeys = || choice(&["1", "2", "2", "3", "0", "x"]);
    let soon = || fixed("0.01");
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
        command("SORT", vec![one(key()), order]),
        command("SORT_RO", vec![one(key()), option(&["ALPHA", "LIMIT 0 1"])]),
        command("BLPOP", vec![several(key(), 3), soon()]),
        command("BRPOPLPUSH", vec![one(key()), one(key()), soon()]),
        command("BLMOVE", vec![one(key()), one(key()), one(end()), one(end()), soon()]),
        command("LMPOP", vec![one(numkeys()), several(key(), 3), one(end()), option(&["COUNT 2"])]),
        command(
            "BLMPOP",
            vec![
                soon(),
                one(numkeys()),
                several(key(), 3),
                one(end()),
                option(&["COUNT 2", "COUNT 0"]),
            ],
        ),
        scan("SSCAN"),
        command("LREM", vec![one(key()), one(number()), one(value())]),
        command("LINSERT", vec![one(key()), one(side()), one(value()), one(value())]),
        command("LMOVE", vec![one(key()), one(key()), one(end()), one(end())]),
        command("RPOPLPUSH", vec![one(key()), one(key())]),
        command("LPOS", vec![one(key()), one(value()), places]),
        command("SMOVE", vec![one(key()), one(key()), one(member())]),
        command("SPOP", vec![one(key()), fixed("1000")]),
        command("SPOP", vec![one(key()), fixed("-1")]),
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
            vec![one(numkeys()), several(key(), 3), option(&["LIMIT 1", "LIMIT -1"])],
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

fn zsets() -> Vec<Words> {
    let flags = || option(&["NX", "XX", "GT", "LT", "CH", "INCR"]);
    let pair = || (score(), member()).prop_map(|(s, m)| vec![s, m]);
    let pairs = || prop::collection::vec(pair(), 1..3).prop_map(|v| v.concat()).boxed();
    let range = |name, end: BoxedStrategy<String>, options: &'static [&'static str]| {
        command(name, vec![one(key()), one(end.clone()), one(end), option(options)])
    };
    let ends = || prop_oneof![score(), score().prop_map(|s| format!("({s}"))].boxed();
    let names = || choice(&["-", "+", "[a", "(b", "[c", "x"]).boxed();
    let numkeys = || choice(&["1", "2", "2", "3", "0", "x"]);
    let join = || {
        option(&[
            "WITHSCORES",
            "WEIGHTS 2",
            "WEIGHTS 1 0.5",
            "AGGREGATE MIN",
            "AGGREGATE MAX",
            "LIMIT 1",
        ])
    };
    let several_sets = |name| command(name, vec![one(numkeys()), several(key(), 3), join()]);
    let stored = |name| command(name, vec![one(key()), one(numkeys()), several(key(), 3), join()]);
    let lowest = || choice(&["MIN", "max", "MID"]);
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
            vec![one(numkeys()), several(key(), 3), one(lowest()), option(&["COUNT 2"])],
        ),
        command("BZPOPMIN", vec![several(key(), 3), fixed("0.01")]),
        command("ZRANDMEMBER", vec![one(key()), one(random_count()), option(&["WITHSCORES"])]),
        command(
            "ZRANGESTORE",
            vec![
                one(key()),
                one(key()),
                one(ends()),
                one(ends()),
                option(&["BYSCORE", "REV", "LIMIT 1 2"]),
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
fn others() -> Vec<Words> {
    let target = || choice(&["{m1:port}", "{m1:port}", "{m1:port}", "{m2:port}", "1"]);
    let host = || fixed("127.0.0.1");
    let db_and_timeout = || fixed("0 1000");
    let flags = || option(&["COPY", "REPLACE"]);
    vec![
        fixed("MULTI"),
        fixed("EXEC"),
        fixed("EXEC"),
        fixed("EXEC"),
        fixed("DISCARD"),
        command("WATCH", vec![several(key(), 2)]),
        fixed("UNWATCH"),
        fixed("ASKING"),
        fixed("ASKING"),
        fixed("READONLY"),
        fixed("READWRITE"),
        command("MIGRATE", vec![host(), one(target()), one(key()), db_and_timeout(), flags()]),
        command("MIGRATE", vec![host(), one(target()), one(key()), db_and_timeout(), flags()]),
        command(
            "MIGRATE",
            vec![
                host(),
                one(target()),
                one(Just(String::new())),
                db_and_timeout(),
                flags(),
                fixed("KEYS"),
                several(key(), 3),
            ],
        ),
        fixed(&format!("CLUSTER COUNTKEYSINSLOT {SLOT}")),
        fixed(&format!("CLUSTER GETKEYSINSLOT {SLOT} 3")),
        command("RESTORE", vec![one(key()), fixed("0"), fixed("broken payload")]),
        fixed("FLUSHALL"),
        fixed("SELECT 0"),
        fixed("SELECT 1"),
        fixed("GET"),
        fixed("GET a b"),
        fixed("NOSUCH a"),
        fixed("EXEC x"),
        fixed("SAVE x"),
        fixed("WAIT 5 20"),
        fixed("WAIT x 0"),
        fixed("WAIT 1 -1"),
        command("DEL", vec![several(key(), 4)]),
    ]
}

fn step() -> impl Strategy<Value = Step> {
    let ask = prop_oneof![
        4 => Union::new(strings()),
        3 => Union::new(keys()),
        2 => Union::new(hashes()),
        2 => Union::new(lists_and_sets()),
        2 => Union::new(zsets()),
        4 => Union::new(others()),
    ];
    let scan =
        option(&["COUNT 1", "COUNT 3", "MATCH {bar}*", "TYPE string", "TYPE zset", "COUNT 0"]);
    prop_oneof![
        60 => (node(), ask).prop_map(|(n, words)| Step::Ask(n, words)),
        1 => (node(), scan).prop_map(|(n, words)| Step::Scan(n, words)),
        1 => Just(Step::Wait),
    ]
}

pub fn sequence() -> impl Strategy<Value = Sequence> {
    (any::<bool>(), prop::collection::vec(step(), 20..120))
        .prop_map(|(migrates, steps)| Sequence { migrates, steps })
}
