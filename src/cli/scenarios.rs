//! `slotscope scenarios`: lists, prints and copies the built-in scenarios.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::output;
use engine::base::{Error, Lang, error, text, tr};
use engine::params::{did_you_mean, mistyped};
use engine::trace::MODEL;
use library::FOLDERS;
use scenario::{Named, Source};
use support::{
    Cell, Column, Report, Table, Tone, counted, has_contents, path_error, replace_file, shell_quote,
};

/// The scenarios that the overview recommends.
const RECOMMENDED: [&str; 4] =
    ["failover", "sentinel-failover", "frozen-master", "wait-is-no-promise"];

#[derive(clap::Args, Debug)]
#[command(about = tr!("List the built-in scenarios, or print one", "列出内置场景，或打印其中一个"))]
pub(super) struct ScenariosArgs {
    #[arg(help = tr!(
        "A folder to list, or a scenario to print",
        "要列出的目录，或要打印的场景"
    ))]
    name: Option<String>,
    #[arg(long, value_name = "DIR", requires = "name", help = tr!(
        "Copy the scenario, and the files that it refers to, into this folder",
        "把场景及其引用的文件复制到这个目录"
    ))]
    save: Option<PathBuf>,
    #[arg(long, conflicts_with = "name", help = tr!(
        "Print a JSON schema of scenario files, with which editors complete keys",
        "打印场景文件的 JSON Schema，编辑器可用它来补全键名"
    ))]
    schema: bool,
}

pub(super) fn run(args: &ScenariosArgs) -> ExitCode {
    finish(answer(args).map(|()| ExitCode::SUCCESS))
}

fn answer(args: &ScenariosArgs) -> Result<(), Error> {
    if args.schema {
        return output::json(&Lang::En.scope(scenario::json_schema));
    }
    let Some(name) = args.name.as_deref().filter(|name| *name != "list") else {
        return output::show(&overview()?);
    };
    let folder = FOLDERS.iter().find(|(folder, _)| *folder == name.trim_end_matches('/'));
    if let Some((folder, _)) = folder {
        if args.save.is_some() {
            return Err(error!(
                "`{folder}` is a folder, not a scenario",
                "`{folder}` 是目录，不是场景"
            )
            .with_help(text!(
                "`slotscope scenarios {folder}` lists its scenarios",
                "`slotscope scenarios {folder}` 会列出其中的场景"
            )));
        }
        return output::show(&list_folder(folder)?);
    }
    let path = library::find(name).ok_or_else(|| unknown_scenario_error(name))?;
    let source = scenario::source(Path::new(&path))?;
    let files = scenario::named(&source)?;
    if let Some(dir) = &args.save {
        return save(&source, &files, dir);
    }
    output::print(|out| out.write_all(source.text.as_bytes()))?;
    if !files.is_empty() {
        let files = counted(files.len(), "other file", "个其他文件");
        output::note(tr!(
            "this scenario refers to {files}. To copy everything, add --save DIR",
            "这个场景引用了 {files}。加上 --save DIR 可以一并复制"
        ));
    }
    Ok(())
}

fn unknown_scenario_error(name: &str) -> Error {
    let folders = FOLDERS.iter().map(|(folder, _)| *folder);
    let near = mistyped(name, folders).map(String::from);
    let help = match near.or_else(|| library::mistyped(name)) {
        Some(near) => did_you_mean(&near),
        None => tr!("`slotscope scenarios -v` lists all", "`slotscope scenarios -v` 会列出全部"),
    };
    error!("no built-in scenario is named `{name}`", "没有名为 `{name}` 的内置场景").with_help(help)
}

fn overview() -> Result<Report, Error> {
    let mut report = output::report();
    let all = counted(library::all_paths().count(), "scenario", "个场景");
    report.answer(Tone::Plain, tr!("Slotscope has {all} built in.", "Slotscope 内置了 {all}。"));
    if report.is_verbose() {
        for (folder, about) in FOLDERS {
            report.heading(tr!("{folder}: {about}", "{folder}：{about}"));
            report.table(title_table(&library::names_in(folder))?);
        }
    } else {
        report.heading(tr!("To start with", "从这些开始"));
        report.table(title_table(&RECOMMENDED)?);
        report.heading(tr!("Folders", "目录"));
        let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
        for (folder, about) in FOLDERS {
            let count = library::names_in(folder).len();
            table.row([folder.to_string(), count.to_string(), about.to_string()]);
        }
        report.table(table);
    }
    report.blank();
    report.aside(tr!(
        "List a folder, or print a scenario: slotscope scenarios NAME. All: -v",
        "列出目录或打印场景：slotscope scenarios NAME。列出全部：-v"
    ));
    report.aside(tr!("Run one: slotscope run failover", "运行场景：slotscope run failover"));
    Ok(report)
}

fn list_folder(folder: &str) -> Result<Report, Error> {
    let mut report = output::report();
    let names = library::names_in(folder);
    let all = counted(names.len(), "scenario", "个场景");
    report.answer(Tone::Plain, tr!("The folder {folder} has {all}.", "目录 {folder} 中有 {all}。"));
    report.blank();
    report.table(title_table(&names)?);
    if let Some(first) = names.first() {
        report.blank();
        report.text(tr!("Run one, or print it:", "运行或打印其中一个："));
        report.command(format!("slotscope run {first}"));
        report.command(format!("slotscope scenarios {first}"));
    }
    Ok(report)
}

fn title_table(names: &[impl AsRef<str>]) -> Result<Table, Error> {
    let mut table = Table::new([Column::left(""), Column::left("")]);
    for name in names {
        let name = name.as_ref();
        // A file of the same name must not be read instead.
        let path = library::find(name).ok_or_else(|| unknown_scenario_error(name))?;
        let scenario = scenario::load(Path::new(&path))?;
        table.row([Cell::new(Tone::Accent, name), scenario.localized_title().into()]);
    }
    Ok(table)
}

/// Copies a scenario and its files. Scenarios share files, so an identical one may be there.
fn save(source: &Source, files: &[Named], dir: &Path) -> Result<(), Error> {
    let main = format!("{}.toml", source.name);
    // The seed of a defect may only show it in this model.
    let model = format!("model = {}\n", MODEL);
    let shows_defect = scenario::has_key(&source.text, "breaks");
    let text = if shows_defect { model + &source.text } else { source.text.clone() };
    let mut copies = vec![(&main, &text)];
    copies.extend(files.iter().map(|file| (&file.name, &file.text)));
    copies.retain(|(name, text)| !has_contents(&dir.join(name), text));
    let outputs = copies.iter().map(|(name, _)| (name, FileKind::UsersWork));
    Destinations::default().folder_with("--save", Some(dir), outputs).check()?;
    for (name, text) in copies {
        let path = dir.join(name);
        let folder = path.parent().unwrap_or(dir);
        std::fs::create_dir_all(folder).map_err(|e| path_error(folder, &e))?;
        replace_file(&path, text.as_bytes())?;
    }
    let main = dir.join(main).display().to_string();
    let mut report = output::report();
    let others = counted(files.len(), "other file", "个其他文件");
    let answer = match files {
        [] => tr!("Wrote {main}.", "已写入 {main}。"),
        _ => tr!("Wrote {main} and {others}.", "已写入 {main} 和 {others}。"),
    };
    report.answer(Tone::Good, answer);
    report.blank();
    report.text(tr!("Change it, and run it:", "修改后运行："));
    report.command(format!("slotscope run {}", shell_quote(&main)));
    output::show(&report)
}
