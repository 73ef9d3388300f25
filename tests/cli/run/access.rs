//! Renamed commands and ACLs. The replies are those of redis-server 7.0.15.

use slotscope::trace::Level;
use slotscope::world::World;

use super::layouts::check;

fn server(version: &str, config: &str) -> World {
    let text = format!(
        r#"
        end = "1s"
        replication = {{ replicas = 0, version = "{version}", config = {{ {config} }} }}
        "#
    );
    check(&text).run(1, Level::Headline).world
}

#[track_caller]
fn assert_reply(world: &mut World, line: &str, part: &str) {
    let words: Vec<&str> = line.split(' ').collect();
    let reply = world.ask(world.host("n1").expect("n1"), &words).expect("a reply").to_string();
    assert!(reply.contains(part), "{line}: {reply}");
}

#[test]
fn commands_are_renamed_or_disabled() {
    let mut world = server("redis-7.0", r#"rename-command = "CONFIG cfg\nSLAVEOF ''\nSET put""#);
    for (line, reply) in [
        ("config get port", "unknown command 'config', with args beginning with: 'get' 'port'"),
        ("CFG get port", "7000"),
        ("cfg nope", "unknown subcommand 'nope'. Try CFG HELP."),
        ("put a", "wrong number of arguments for 'set' command"),
        ("put a 1", "OK"),
        ("multi", "OK"),
        ("slaveof no one", "unknown command 'slaveof'"),
        ("put a 2", "QUEUED"),
        ("exec", "EXECABORT Transaction discarded because of previous errors."),
        ("acl dryrun default set a b", "Command 'set' not found"),
    ] {
        assert_reply(&mut world, line, reply);
    }
    let renamed = &world.servers().next().expect("n1").1.sessions.access.renamed;
    let names = ["config", "SLAVEOF", "REPLICAOF"].map(|command| renamed.name_of(command));
    assert_eq!(names, [Some("cfg"), None, Some("REPLICAOF")]);
}

#[test]
fn the_channels_of_a_new_user_depend_on_the_version() {
    let user = "user = 'default on nopass ~* +@all -slaveof'";
    for (version, more, is_allowed) in [
        ("redis-6.2", "", true),
        ("redis-6.2", ", acl-pubsub-default = 'resetchannels'", false),
        ("redis-7.0", "", false),
        ("redis-7.0", ", acl-pubsub-default = 'allchannels'", true),
    ] {
        let mut world = server(version, &format!("{user}{more}"));
        assert_reply(&mut world, "publish news x", if is_allowed { "0" } else { "NOPERM" });
        let access = &world.servers().next().expect("n1").1.sessions.access;
        assert_eq!(access.allows_channel("default", "news"), is_allowed, "{version}{more}");
        assert!(access.allows("default", &["REPLICAOF", "NO", "ONE"]));
        assert!(!access.allows("default", &["SLAVEOF", "NO", "ONE"]));
    }
}

#[test]
fn only_subscribers_that_lose_a_channel_are_disconnected() {
    let text = r#"
        end = "1s"
        replication.replicas = 0
        sentinel.sentinels = 1
    "#;
    let mut world = check(text).run(1, Level::Headline).world;
    assert_reply(&mut world, "acl setuser default resetchannels &__sentinel__:*", "OK");
    assert_reply(&mut world, "pubsub numsub __sentinel__:hello", "(integer) 1");
    assert_reply(&mut world, "acl setuser default resetchannels &news", "OK");
    assert_reply(&mut world, "pubsub numsub __sentinel__:hello", "(integer) 0");
}
