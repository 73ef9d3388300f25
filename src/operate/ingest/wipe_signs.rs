//! Signs in a master's own log that data is lost, or may be.

use super::data_history::SentCopy;
use super::servers::LoggedServers;
use super::verdict::{Harm, LogProblem};
use engine::base::tr;

/// Returns the loss by a server that has become a master before it had any data.
pub(super) fn early_promotion(servers: LoggedServers<'_>) -> Option<LogProblem> {
    let line = servers.all().find_map(|server| server.data.early_promotion.as_ref())?;
    let name = servers.name(line.host);
    let text = tr!(
        "{name} became a master before its first sync had finished, so it lacks the earlier data.",
        "{name} 在首次同步完成之前就成为了主节点，所以它没有此前的数据。"
    );
    Some(LogProblem::new(Harm::LostData, text, line).because(tr!(
        "Copy the files of the old master before it rejoins.",
        "请在原主节点重新加入之前备份它的文件。"
    )))
}

/// Returns the doubt about a master that may have started empty, if there is no other log.
pub(super) fn suspect(servers: LoggedServers<'_>) -> Option<LogProblem> {
    let [master] = servers.processes else { return None };
    let name = servers.name(master.host);
    if let Some(line) = &master.data.early_refusal {
        let text = tr!(
            "{name} started, and a replica with another history has to copy whatever it loaded.",
            "{name} 刚刚启动，一个复制历史不同的从节点只能全量复制它加载的数据。"
        );
        return Some(LogProblem::new(Harm::Doubt, text, line).because(tr!(
            "The earlier lines of its log say why it started, and whether it loaded any data.",
            "它为什么启动、是否加载了数据，请看更早的日志。"
        )));
    }
    let start =
        master.data.empty_starts.first().filter(|it| !it.is_restart && it.refused_history)?;
    let SentCopy { replica, line } = start.copied_by.first()?;
    let text = tr!(
        "{name} started without data, and {replica} copied it.",
        "{name} 启动时没有数据，{replica} 随后复制了它。"
    );
    Some(LogProblem::new(Harm::Doubt, text, line).because(tr!(
        "Unless {replica} was new, its data is lost. Its log shows that.",
        "除非 {replica} 是新加的，否则它的数据已经丢失。详情见它的日志。"
    )))
}
