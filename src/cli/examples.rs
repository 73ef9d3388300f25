//! The examples of each help page. A test runs them.

use engine::base::{Localized, localized, tr};

/// Each row has a command's name, the arguments of an example, and what that does.
#[rustfmt::skip]
const EXAMPLES: &[(&str, &str, Localized)] = &[
    ("slotscope", "learn", localized("Learn how a cluster works", "学习集群的工作原理")),
    ("slotscope", "lab failover --sweep cluster-node-timeout=2s,15s", localized("Experiment: compare two timeouts", "做实验：比较两个超时时间")),
    ("slotscope", "bench", localized("Benchmark slot hashing", "测试槽哈希的速度")),
    ("learn", "learn", localized("Start the course, or go on where you left off", "开始学习，或接着上次继续")),
    ("learn", "learn 5.3.3", localized("Open the lesson on a section of the chapter", "打开与教材某一小节对应的课")),
    ("learn", "learn hash tags", localized("Find a lesson by its topic", "按主题查找课程")),
    ("play", "play failover", localized("Watch a failover, rewind it, and type faults such as `kill n2`", "观看故障转移，可以回退，也可以输入 `kill n2` 这样的故障")),
    ("play", "play failover --sweep cluster-node-timeout=2s,15s", localized("Compare two settings on one clock", "在同一个时钟上比较两种设置")),
    ("lessons", "lessons", localized("List the lessons", "列出课程")),
    ("lessons", "lessons 18 --lang zh", localized("Print lesson 18 in Chinese", "输出第 18 课的中文版")),
    ("run", "run failover", localized("Kill a master of a cluster", "杀掉集群中的一个主节点")),
    ("run", "run failover --set fault=partition --set masters=5", localized("Try another fault and another size, without a file", "不写文件，换一种故障和集群规模")),
    ("run", "run sentinel-failover --seed 2 --json", localized("Get the result of a failover with sentinels as JSON", "以 JSON 输出一次哨兵故障转移的结果")),
    ("explain", "explain failover", localized("See where the time of a failover goes", "查看故障转移的时间花在哪里")),
    ("explain", "explain frozen-master -v", localized("See why writes were lost, step by step", "逐步查看写入为什么丢失")),
    ("export", "export failover --html run.html", localized("Write a page that replays the run", "生成可以回放这次运行的网页")),
    ("export", "export failover --svg election.svg --at 24s", localized("Draw the cluster at one moment", "画出某一时刻的集群")),
    ("new", "new mine.toml --masters 5 --replicas 2 --zones 3", localized("Describe a cluster in three zones", "描述跨三个可用区的集群")),
    ("new", "new --sentinel | slotscope run -", localized("Try a deployment with sentinels, without a file", "不写文件，试一下带哨兵的部署")),
    ("scenarios", "scenarios incidents", localized("List the scenarios of one folder", "列出一个目录中的场景")),
    ("scenarios", "scenarios frozen-master > frozen.toml", localized("Copy a scenario, to edit it", "复制一个场景，以便修改")),
    ("lab", "lab failover --sweep cluster-node-timeout=2s,15s --svg chart.svg", localized("Compare two timeouts, and draw a chart", "比较两个超时时间，并画出图表")),
    ("lab", "lab failover --set fault=partition --sweep client.wait=off,1", localized("See what WAIT changes in a network partition", "查看 WAIT 在网络分区中的作用")),
    ("lab", "lab failover --trials 20 --format csv", localized("Get a row for each trial", "每次试验输出一行")),
    ("budget", "lab budget failover", localized("Weigh outages against needless failovers", "权衡不可用时间和不必要的故障转移")),
    ("budget", "lab budget sentinel-failover --timeouts 2s,5s", localized("Choose between two timeouts for sentinels", "为哨兵在两个超时时间中做选择")),
    ("versions", "lab versions --versions redis-7.2,valkey-9.1", localized("Compare the failover of two versions", "比较两个版本的故障转移")),
    ("versions", "lab versions masters-die-together --versions redis-8.8,valkey-9.1", localized("Compare them when several masters die", "在多个主节点同时宕机时比较")),
    ("no-return", "lab no-return frozen-master 'n_writes_lost > 0'", localized("Find when the loss of writes became certain", "找出写入丢失从何时起已成定局")),
    ("no-return", "lab no-return long-pause 'n_failovers > 0'", localized("Find when a failover became certain", "找出故障转移从何时起已成定局")),
    ("merge", "lab merge part1 part2", localized("Join two parts of an experiment", "合并一个实验的两个部分")),
    ("merge", "lab merge part1 part2 --html report.html", localized("Write their report as a web page", "把它们的报告写成网页")),
    ("slot", "slot user:1000 '{user:1000}:cart'", localized("Compute the slots of keys", "计算键所在的槽")),
    ("slot", "slot --keys keys.txt --masters 5", localized("See how a list of keys spreads over five masters", "查看一批键在五个主节点上的分布")),
    ("bench", "bench", localized("Time the hashing of a typical mix of keys", "用典型的混合键测试哈希速度")),
    ("bench", "bench keys.txt --svg speed.svg", localized("Time your own keys, and draw a chart", "用自己的键测试，并画出图表")),
    ("what-if", "what-if nodes.txt", localized("Check a cluster, from its reply to CLUSTER NODES", "根据 CLUSTER NODES 的输出检查集群")),
    ("what-if", "what-if failover --single --gate 'fatal = 0'", localized("Exit with 1 if a single failure is fatal", "如果有致命的单点故障，以 1 退出")),
    ("ingest", "ingest logs/", localized("Explain the failovers in a folder of logs", "解释一个目录的日志中的故障转移")),
    ("ingest", "ingest logs/ --node-timeout 5s -v", localized("Give the cluster's timeout, and see the timeline", "给出集群的超时时间，并查看时间线")),
    ("serve", "serve", localized("Serve a cluster of six nodes, from port 7000 on", "从 7000 端口起提供一个六节点集群")),
    ("serve", "serve --sentinels 3 --speed auto", localized("Serve sentinels, and skip the wait for a failover", "提供哨兵，并跳过等待故障转移的时间")),
    ("hunt", "hunt hunt/cluster --seeds 1..5", localized("Inject random faults into a cluster", "向集群注入随机故障")),
    ("hunt", "hunt --checks", localized("List the invariants and the kinds of faults", "列出不变量和故障种类")),
    ("verify", "verify cluster-kill --virtual", localized("Compare one scenario with the redis-server in PATH", "用 PATH 中的 redis-server 对比一个场景")),
    ("verify", "verify --all --only cluster/long-pause", localized("Run one of the many comparisons of --all", "只运行 --all 众多对比中的一项")),
];

/// Returns the section of a command's help that has its examples.
pub(super) fn section(command: &str) -> String {
    let mut text = tr!("Examples:", "示例：");
    for (_, arguments, purpose) in EXAMPLES.iter().filter(|(name, ..)| *name == command) {
        text += &format!("\n  # {purpose}\n  slotscope {arguments}");
    }
    text
}
