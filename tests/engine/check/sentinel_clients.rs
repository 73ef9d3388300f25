//! Client libraries that find their master through sentinels: when they write again, and to which
//! node.

use std::path::Path;

use engine::base::NodeTime;
use engine::redis::Addr;
use engine::trace::sentinel::Kind;
use engine::trace::{Fact, Level};
use engine::world::World;
use slotscope::scenario;

use testkit::sweep;

/// Returns the time of the client's first acknowledged write to an address other than `old`.
fn first_write_elsewhere(world: &World, client: &str, old: Addr) -> NodeTime {
    let client = world.host(client).and_then(|host| world.sentinel_client(host)).expect("a client");
    let first = client.acks.iter().find(|(.., address)| client.addrs[*address] != old);
    let (_, time, _) = first.expect("it writes again");
    *time
}

/// Returns the clock of the first sentinel that has an event of this kind.
fn first_time(world: &World, kind: Kind) -> u64 {
    let events = world.trace.events.iter();
    let of_kind =
        events.filter(|event| matches!(&event.fact, Fact::Sentinel(it) if it.event == kind));
    of_kind.map(|event| event.clock).min().expect("it happens")
}

#[test]
fn libraries_find_the_new_master_by_their_own_rules() {
    let file = Path::new("scenarios/sentinel/client-libraries.toml");
    let scenario = scenario::load(file).expect("a valid scenario");
    for seed in sweep::every(4, 1..=4) {
        let world = scenario.run(seed, Level::Headline).world;
        let old = world.plan.nodes[0].addr();
        let promoted = first_time(&world, Kind::Promoted);
        let switched = first_time(&world, Kind::Switch);
        let [py, jedis, lettuce] =
            ["redis-py", "jedis", "lettuce"].map(|name| first_write_elsewhere(&world, name, old).0);
        // redis-py rejects a master that the sentinel considers down, and no sentinel names another
        // before it has switched.
        assert!(py >= switched, "seed {seed}: {py} before {switched}");
        // The others only ask for the address, and the leader gives the new one as soon as the
        // replica is promoted.
        assert!(
            jedis >= promoted && lettuce >= promoted,
            "seed {seed}: {jedis}, {lettuce} before {promoted}"
        );
        // Jedis keeps the old address until a sentinel publishes the new one.
        assert!(jedis >= switched, "seed {seed}: {jedis} before {switched}");
        // Delays double from 1 ms, and the failover takes about 3 s, so the last delay is at most
        // 2048 ms.
        assert!(
            lettuce <= promoted + 2_100_000 + 1_200_000,
            "seed {seed}: lettuce comes at {lettuce}"
        );
    }
}
