//! The console's file commands: checks the arguments of `cp` and `rm`, and runs `ls`.

use super::find_node;
use engine::base::{Bilingual, Error, Id, error, localized, tr};
use engine::redis::File;
use engine::trace::HostId;
use engine::world::files::AOF_DIR;
use engine::world::{DUMP, NODES_CONF, World, plan::Plan};

const NODE_FILES: [&str; 3] = [AOF_DIR, DUMP, NODES_CONF];

/// Checks a file name, and returns it in the form that actions use.
pub(super) fn parse_name(word: &str, plan: &Plan) -> Result<String, Error> {
    if word.is_empty() {
        return Err(error!("The file name is empty.", "文件名不能为空。"));
    }
    let Some((node, file)) = word.split_once(':').or_else(|| in_folder_of_node(word, plan)) else {
        return Ok(word.to_string());
    };
    let node = &plan.nodes[find_node(plan, node)?].name;
    let file = file.trim_end_matches('/');
    if NODE_FILES.contains(&file) {
        return Ok(format!("{node}:{file}"));
    }
    let known = NODE_FILES.map(|file| format!("{node}:{file}"));
    let known = Bilingual::new(|| known.join(&tr!(" or ", " 或 ")));
    Err(error!(
        "`{word}` is not a node's file. Write {known}.",
        "节点没有文件 `{word}`。请写 {known}。"
    ))
}

/// Splits a path such as `n3/dump.rdb` or `./7002/dump.rdb`, which means a file of that node.
fn in_folder_of_node<'a>(path: &'a str, plan: &Plan) -> Option<(&'a str, &'a str)> {
    let (folder, file) = path.trim_start_matches("./").split_once('/')?;
    let is_of_node = NODE_FILES.contains(&file.trim_end_matches('/'));
    (is_of_node && find_node(plan, folder).is_ok()).then_some((folder, file))
}

/// Checks that a file can be copied to `to`, or removed if `to` is empty.
pub(super) fn check_file(world: &World, from: &str, copy: Option<&str>) -> Result<(), Error> {
    let from = world.fill_placeholders(from);
    if !world.has_file(&from) {
        return Err(error!(
            "`{from}` does not name exactly one file. `ls` lists your files, and `ls NODE` a \
             node's.",
            "`{from}` 不存在，或匹配了多个文件。`ls` 列出你的文件，`ls 节点` 列出节点的文件。"
        ));
    }
    let Some(to) = copy else { return Ok(()) };
    check_restore(world, &from, to)?;
    check_kinds(world, &from, to)
}

/// Refuses a copy among the user's own files that looks like a restore, because no node would
/// ever load it.
fn check_restore(world: &World, from: &str, to: &str) -> Result<(), Error> {
    if from.contains(':') || to.contains(':') {
        return Ok(());
    }
    let node_in = |path: &str| path.split('/').find_map(|it| find_node(&world.plan, it).ok());
    let name = to.rsplit('/').next().unwrap_or_default();
    if node_in(to).is_none() && !NODE_FILES.contains(&name) && !matches!(name, "" | ".") {
        return Ok(());
    }
    let node = node_in(to).or_else(|| node_in(&from.replace('.', "/"))).unwrap_or(0);
    let node = &world.plan.nodes[node].name;
    let file = if matches!(world.file(from), Some(File::NodesConf(_))) { NODES_CONF } else { DUMP };
    Err(error!(
        "No node would load `{to}`. To give the file to {node}, type `cp {from} {node}:{file}`.",
        "没有节点会加载 `{to}`。要把文件交给 {node}，请输入 `cp {from} {node}:{file}`。"
    ))
}

/// Checks that a copy has the kind of file that its target needs. The user's own files take any.
fn check_kinds(world: &World, from: &str, to: &str) -> Result<(), Error> {
    let target = to.split_once(':').map(|(_, file)| file);
    match (world.file(from), target) {
        (None, _) | (_, Some(AOF_DIR)) => Err(error!(
            "The simulator cannot copy append-only files. Use dump.rdb.",
            "模拟器不能复制 AOF 文件，请使用 dump.rdb。"
        )),
        (_, None) | (Some(File::Rdb(_)), Some(DUMP)) => Ok(()),
        (Some(File::NodesConf(_)), Some(NODES_CONF)) => Ok(()),
        _ => Err(error!(
            "`{from}` is not the same kind of file as `{to}`.",
            "`{from}` 和 `{to}` 不是同一种文件。"
        )),
    }
}

/// Runs the line if it is an `ls` command, and returns its output or its error.
pub fn list(line: &str, world: &World) -> Option<Result<Vec<String>, Error>> {
    let mut words = line.split_whitespace();
    if words.next() != Some("ls") {
        return None;
    }
    let place = words.find(|word| !word.starts_with('-')).unwrap_or("/");
    Some(list_place(place, world))
}

/// Lists the user's files under a path, or the files of a node.
fn list_place(place: &str, world: &World) -> Result<Vec<String>, Error> {
    let mut lines = Vec::new();
    if place.starts_with('/') {
        for (path, file) in &world.files {
            if place == "/" || path.starts_with(place) {
                lines.push(describe(path, Some(file)));
            }
        }
    } else {
        let node = find_node(&world.plan, place.trim_end_matches([':', '/']))?;
        let node = world.names.host_name(HostId::new(node));
        for name in NODE_FILES.map(|file| format!("{node}:{file}")) {
            if world.has_file(&name) {
                lines.push(describe(&name, world.file(&name).as_ref()));
            }
        }
    }
    if lines.is_empty() && place == "/" {
        lines.push(tr!(
            "(you have no files yet; `ls n1` lists those of a node)",
            "（你还没有文件；`ls n1` 可以列出节点的文件）"
        ));
    } else if lines.is_empty() {
        lines.push(localized("(no files)", "（没有文件）").get().into());
    }
    Ok(lines)
}

fn describe(name: &str, file: Option<&File>) -> String {
    let Some(File::Rdb(rdb)) = file else { return name.to_string() };
    let (keys, _) = rdb.data.keys_and_bytes();
    if keys == 1 {
        tr!("{name}  (1 key)", "{name}  （1 个键）")
    } else {
        tr!("{name}  ({keys} keys)", "{name}  （{keys} 个键）")
    }
}
