//! The messages of `library.sh` in the user's language.

use engine::base::{Localized, localized};

const LIBRARY: &str = include_str!("library.sh");

const MESSAGES: [Localized; 33] = [
    localized(
        "Nothing has been changed. Ask slotscope what-if again.",
        "没有做任何改动。请重新运行 slotscope what-if。",
    ),
    localized(
        "Stopped in step $last_step. Do not repeat this script. Ask slotscope what-if again.",
        "在第 $last_step 步停止。不要重复运行这个脚本，请重新运行 slotscope what-if。",
    ),
    localized("No answer.", "没有得到回答。"),
    localized("$1 Then press Enter.", "$1 完成后按回车键。"),
    localized("Still waiting, after $waited of $limit s.", "已等待 $waited 秒，最多等 $limit 秒。"),
    localized("No reply within $limit s.", "$limit 秒内没有回复。"),
    localized("The command failed on $1: ", "命令在 $1 上执行失败："),
    localized("Warning: $2 $3 failed on $1: ", "警告：$2 $3 在 $1 上执行失败："),
    localized("That has not happened within $limit s.", "等了 $limit 秒，仍未等到。"),
    localized("Cannot log in to $1: ", "无法登录 $1 ："),
    localized(
        "The state has changed: $address no longer says $line.",
        "状态已经变化：$address 的回复里不再有 $line 。",
    ),
    localized("The state has changed: $1 replies again.", "状态已经变化：$1 又有回复了。"),
    localized("Cannot create $folder.", "无法创建 $folder 。"),
    localized("$1 has no keys.", "$1 没有任何键。"),
    localized("Saving the data of $1.", "正在保存 $1 的数据。"),
    localized(
        "Copy $dump from the host of $1 into $folder.",
        "请把 $1 所在主机上的 $dump 复制到 $folder 。",
    ),
    localized("That folder has no complete copy.", "该目录中没有完整的备份。"),
    localized("The dump has its beginning and its end: ", "转储文件的开头和结尾都完好："),
    localized(
        "All parts of the append-only file are there. Their contents were not checked: ",
        "AOF 的各个文件都在，但没有检查内容：",
    ),
    localized(
        "BGSAVE failed on $1, and its log says why. To make no copies, use --no-copy.",
        "$1 执行 BGSAVE 失败，原因见它的日志。如果不需要备份，请使用 --no-copy。",
    ),
    localized(
        "Free disk space on $1, and check that its dir exists and is writable.",
        "请为 $1 腾出磁盘空间，并确认它的 dir 存在且可写。",
    ),
    localized(
        "The data files are dump.rdb and appendonlydir, unless redis.conf names others.",
        "数据文件是 dump.rdb 和 appendonlydir，除非 redis.conf 另有指定。",
    ),
    localized(
        "Copy the data files of $1 into $folder. Then press Enter, or type none if it has none.",
        "请把 $1 的数据文件复制到 $folder ，然后按回车键。如果没有这些文件，请输入 none。",
    ),
    localized(
        "$1 may have writes that are in no file and on no other node. They cannot be copied.",
        "$1 上可能有既不在文件里、也不在其他节点上的写入，这些写入无法备份。",
    ),
    localized("To give up these writes, type lose.", "如果愿意放弃这些写入，请输入 lose。"),
    localized(
        "To save them, cut $1 off from the other processes, and let it run.",
        "要保住它们，请先切断 $1 与其他进程的连接，再让它继续运行。",
    ),
    localized(
        "$1 would start empty, and its replicas would delete their keys.",
        "$1 启动后没有数据，它的从节点也会随之删掉自己的键。",
    ),
    localized(
        "To keep these keys only in the copies, type lose.",
        "如果可以接受这些键只留在备份里，请输入 lose。",
    ),
    localized(
        "To keep them in service, promote a replica before you start $1.",
        "要让这些键继续可用，请先提升一个从节点，再启动 $1 。",
    ),
    localized("Which case applies? Type its number.", "属于哪种情况？请输入编号。"),
    localized("There is no such case.", "没有这个编号。"),
    localized("The only option is --no-copy.", "唯一的选项是 --no-copy。"),
    localized("Install redis-cli, or set REDIS_CLI.", "请安装 redis-cli，或者设置 REDIS_CLI。"),
];

pub(super) fn library() -> String {
    let mut text = LIBRARY.to_string();
    for message in MESSAGES {
        text = text.replace(message.en, message.get());
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Lang;

    #[test]
    fn every_message_is_translated() {
        for message in MESSAGES {
            assert!(LIBRARY.contains(message.en), "{}", message.en);
        }
        let chinese = Lang::Zh.scope(library);
        for line in chinese.lines().filter(|line| line.contains(".\"")) {
            assert!(!line.contains("say \"") && !line.contains("stop \""), "{line}");
        }
    }
}
