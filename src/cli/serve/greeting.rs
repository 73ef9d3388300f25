//! The first lines of `slotscope serve`, which say how to connect.

use engine::base::tr;
use engine::world::World;
use engine::world::plan::{NodeSpec, Plan};
use operate::Server;
use scenario::version_names;
use support::{counted, shell_quote};

/// Describes the deployment and how to connect to it.
pub(super) fn greeting(server: &Server) -> String {
    let plan = server.plan();
    let control = format!("{} -p {}", redis_cli(plan), server.control());
    let mut lines = Vec::new();
    let example = if server.has_programs() {
        lines.push(tr!(
            "Ready for the programs of `slotscope serve --install-shims`.",
            "已就绪，等待 `slotscope serve --install-shims` 安装的程序加入。"
        ));
        "nodes table".into()
    } else {
        lines.extend(connection_lines(server.world()));
        format!("kill {}", shell_quote(plan.nodes.first().map_or("n1", |node| &node.name)))
    };
    lines.push(tr!("Faults and clock: {control} {example}", "故障和时钟：{control} {example}"));
    lines.push(tr!("All commands:     {control} slotscope", "全部命令：  {control} slotscope"));
    lines.push(tr!("Press Ctrl-C to stop.", "按 Ctrl-C 停止。"));
    lines.join("\n") + "\n\n"
}

fn redis_cli(plan: &Plan) -> &'static str {
    if plan.password().is_some() { "redis-cli --askpass" } else { "redis-cli" }
}

fn connection_lines(w: &World) -> Vec<String> {
    let plan = &w.plan;
    let (sentinels, servers): (Vec<&NodeSpec>, Vec<&NodeSpec>) =
        plan.nodes.iter().partition(|node| node.sentinel.is_some());
    let mut command = redis_cli(plan).to_string();
    if servers.iter().any(|node| node.conf.cluster_enabled) {
        command += " -c";
    }
    let port = servers.first().map_or(0, |node| node.conf.port);
    let about = describe_servers(w, &servers);
    let mut lines = vec![tr!(
        "Ready: {command} -p {port}   ({about})",
        "已就绪：{command} -p {port}  （{about}）"
    )];
    lines.extend(sentinel_line(&sentinels));
    lines
}

/// Lists the version, the roles and the range of ports.
fn describe_servers(w: &World, servers: &[&NodeSpec]) -> String {
    let ports = || servers.iter().map(|node| node.conf.port);
    let replicas = w.servers().filter(|(_, server)| server.repl.is_replica()).count();
    let masters = w.servers().count() - replicas;
    let mut about = vec![version_names(&w.plan), counted(masters, "master", "个主节点")];
    if replicas > 0 {
        about.push(counted(replicas, "replica", "个从节点"));
    }
    if let Some((low, high)) = ports().min().zip(ports().max())
        && low < high
    {
        about.push(format!("{low}-{high}"));
    }
    about.join(&tr!(", ", "，"))
}

fn sentinel_line(sentinels: &[&NodeSpec]) -> Option<String> {
    let group = sentinels.iter().find_map(|node| node.sentinel.as_ref()?.masters.first())?;
    let all: Vec<String> = sentinels.iter().map(|node| node.addr().to_string()).collect();
    let all = match &all[..] {
        [first, _, _, .., last] => format!("{first} ... {last}"),
        few => few.join(" "),
    };
    Some(tr!("Sentinels of {}: {all}", "{} 的哨兵：{all}", group.name))
}
