//! Writes a saved run to the disk.
//!
//! Files that the scenario refers to are copied next to it, as they were when the run began.
//! Existing files are never overwritten.

use std::path::{Component, Path, PathBuf};
use std::{fs, io};

use toml::{Table, Value};

use super::Run;
use crate::{Named, document::Document, spread::NODE_TABLES};
use engine::base::{Error, error};
use support::create_if_absent;

/// Adds the client that represents real ones to a scenario. `session` is the name of its file.
pub fn with_outside_client(
    scenario: &str,
    name: &str,
    session: Option<&str>,
) -> Result<String, Error> {
    let mut client = Table::new();
    client.insert("kind".into(), "outside".into());
    client.insert("name".into(), name.into());
    client.extend(session.map(|file| ("session".into(), file.into())));
    let mut document = Document::parse(scenario)?;
    document.add("client", client);
    Ok(document.into_text())
}

impl Run {
    /// Writes the scenario to a new file, and copies those of the `named` files that it refers to.
    /// If anything fails, all new files are removed.
    pub fn save(mut self, named: &[Named], file: &Path) -> Result<(), Error> {
        if file.symlink_metadata().is_ok() {
            return Err(name_taken(file));
        }
        let dir = file.parent().unwrap_or(Path::new(""));
        // Don't create a missing folder, since the path may contain a typo.
        if !dir.as_os_str().is_empty() && !dir.is_dir() {
            let dir = dir.display();
            return Err(error!("There is no folder {dir}.", "没有文件夹 {dir}"));
        }
        let mut created = Created::default();
        let mut document = Document::parse(&self.source.text)?;
        for name in file_names(&mut document.file) {
            if let Some(named) = named.iter().find(|it| name.as_str() == Some(&it.name)) {
                *name = copy_file(named, file, &mut created)?.into();
            }
        }
        self.source.text = document.into_text();
        self.source.dir = dir.into();
        if !create_if_absent(file, self.final_text()?.as_bytes())? {
            return Err(name_taken(file));
        }
        created.keep();
        Ok(())
    }
}

/// Returns the names of a scenario's configuration files and recorded sessions.
fn file_names(file: &mut Table) -> Vec<&mut Value> {
    let mut names = Vec::new();
    for (key, value) in file {
        if key == "client" {
            let clients = value.as_array_mut().into_iter().flatten();
            names.extend(clients.filter_map(|client| client.get_mut("session")));
        } else if NODE_TABLES.contains(&key.as_str())
            && let Some(Value::Array(files)) = value.get_mut("conf-files")
        {
            names.extend(files);
        }
    }
    names
}

fn name_taken(file: &Path) -> Error {
    let file = file.display();
    error!("{file} already exists. Choose another name.", "{file} 已存在，请换个名字")
}

/// Copies a file next to the scenario and returns its new name. Reuses an existing file if its
/// contents are identical.
fn copy_file(named: &Named, file: &Path, created: &mut Created) -> Result<String, Error> {
    let dir = file.parent().unwrap_or(Path::new(""));
    for name in names_for_copy(named, file) {
        let path = dir.join(&name);
        let lacks_folder = path.parent().is_some_and(|it| created.create_folder(it).is_err());
        if lacks_folder && name == named.name {
            // The folder cannot be created, for example because a file has the same name.
            continue;
        }
        if create_if_absent(&path, named.text.as_bytes())? {
            created.paths.push(path);
            return Ok(name);
        }
        if crate::source(&path).is_ok_and(|existing| existing.text == named.text) {
            return Ok(name);
        }
    }
    unreachable!("the names never run out")
}

/// Returns an endless list of names for a copy next to `file`, the best first.
fn names_for_copy(named: &Named, file: &Path) -> impl Iterator<Item = String> {
    let own = Path::new(&named.name);
    let last = own.file_name().unwrap_or_default().to_string_lossy();
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    // Files outside the scenario's folder are copied into it.
    let is_inside = own.components().all(|c| matches!(c, Component::Normal(_) | Component::CurDir));
    let first = if is_inside { named.name.clone() } else { last.to_string() };
    let second = format!("{stem}-{last}");
    [first, second].into_iter().chain((2..).map(move |i| format!("{stem}-{i}-{last}")))
}

/// The files and folders that were created so far. They are removed on drop, unless they are
/// [kept](Created::keep).
#[derive(Default)]
struct Created {
    paths: Vec<PathBuf>,
}

impl Created {
    fn keep(mut self) {
        self.paths.clear();
    }

    /// Creates a folder and its parents.
    fn create_folder(&mut self, dir: &Path) -> io::Result<()> {
        let missing =
            dir.ancestors().take_while(|folder| !folder.as_os_str().is_empty() && !folder.is_dir());
        for folder in missing.collect::<Vec<_>>().into_iter().rev() {
            fs::create_dir(folder)?;
            self.paths.push(folder.to_path_buf());
        }
        Ok(())
    }
}

impl Drop for Created {
    fn drop(&mut self) {
        for path in self.paths.iter().rev() {
            // A folder that has since gained other files is left in place.
            let _ = fs::remove_file(path).or_else(|_| fs::remove_dir(path));
        }
    }
}
