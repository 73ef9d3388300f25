//! Maps a simulated node's disk to a real folder. The files use Redis's formats, so real servers
//! and simulated nodes can read each other's files.

use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use engine::base::{Bytes, Error};
use engine::params::{Config, SentinelConf, rewrite};
use engine::redis::bus::nodes_conf::{NodesFile, NodesImage};
use engine::redis::data::files::manifest::{Manifest, file_name};
use engine::redis::data::files::{rdb::RdbFile, replay};
use engine::redis::{AofImage, Disk, DiskWrite, Rdb, Refused, StoredData, registry::Registry};
use support::replace_without_sync;

/// The directory that holds a node's files.
#[derive(Debug)]
pub struct NodeFolder {
    pub conf_file: Option<PathBuf>,
    /// The node's current configuration, which determines the names of its other files.
    pub conf: Arc<Config>,
    /// The incremental append-only file that is being written.
    incremental_aof: Option<File>,
    manifest: Manifest,
}

impl NodeFolder {
    /// Loads the files in the folder.
    ///
    /// # Errors
    /// Fails if a file is corrupt. A real redis-server would refuse to start too.
    pub fn open(
        conf_file: Option<PathBuf>,
        conf: Arc<Config>,
        names: &mut Registry,
    ) -> Result<(NodeFolder, Disk), Error> {
        let mut folder =
            NodeFolder { conf_file, conf, incremental_aof: None, manifest: Manifest::default() };
        let mut disk = Disk::default();
        if folder.conf.cluster_enabled {
            disk.nodes_conf = folder.read_nodes_conf(names)?;
        }
        if folder.conf.appendonly {
            disk.aof = folder.read_aof()?;
        } else {
            disk.rdb = folder.read_rdb()?;
        }
        Ok((folder, disk))
    }

    /// Returns which file writes would fail under this configuration.
    pub fn refused_writes(&self, conf: &Config) -> Refused {
        let dump = Path::new(&conf.dir).join(&conf.dbfilename);
        let has_folder = Path::new(&conf.dir).is_dir();
        Refused {
            dump: !has_folder || dump.is_dir(),
            conf: self.conf_file.as_ref().is_some_and(|file| file.is_dir()),
            script: false,
        }
    }

    /// Returns whether `words` is a SENTINEL SET command that names a missing or non-executable
    /// script.
    pub fn lacks_script(&self, words: &[Bytes]) -> bool {
        if !words.first().is_some_and(|word| word.eq_ignore_ascii_case(b"sentinel")) {
            return false;
        }
        words.windows(2).any(|pair| {
            let names_script = pair[0].eq_ignore_ascii_case(b"notification-script")
                || pair[0].eq_ignore_ascii_case(b"client-reconfig-script");
            names_script && !can_be_executed(&self.path_of(&String::from_utf8_lossy(&pair[1])))
        })
    }

    fn path_of(&self, name: &str) -> PathBuf {
        Path::new(&self.conf.dir).join(name)
    }

    fn aof_folder(&self) -> PathBuf {
        self.path_of(&self.conf.appenddirname)
    }

    fn read_nodes_conf(&self, names: &mut Registry) -> Result<Option<NodesFile>, Error> {
        let path = self.path_of(&self.conf.cluster_config_file);
        let Some(text) = read(&path)?.filter(|text| !text.is_empty()) else { return Ok(None) };
        let image = NodesImage::read(&text, names).map_err(|why| corrupt(&path, why))?;
        Ok(Some(NodesFile::Image(Arc::new(image))))
    }

    fn read_rdb(&self) -> Result<Option<Arc<Rdb>>, Error> {
        let path = self.path_of(&self.conf.dbfilename);
        let Some(bytes) = read(&path)? else { return Ok(None) };
        let dump = RdbFile::read(&bytes).map_err(|why| corrupt(&path, why))?;
        Ok(Some(Arc::new(dump.rdb)))
    }

    fn manifest_path(&self) -> PathBuf {
        self.aof_folder().join(file_name(&self.conf.appendfilename))
    }

    /// Reads the manifest. A single-file AOF from before Redis 7 gets one, as its base file.
    ///
    /// redis: aof.c aofLoadManifestFromDisk, aofUpgradePrepare @7.0.15
    fn read_manifest(&self) -> Result<Option<Manifest>, Error> {
        let path = self.manifest_path();
        if let Some(text) = read(&path)? {
            return Manifest::read(&text).map(Some).map_err(|e| file_error(&path, e));
        }
        let name = &self.conf.appendfilename;
        let legacy_file = self.path_of(name);
        if !legacy_file.is_file() {
            return Ok(None);
        }
        let dir = self.aof_folder();
        let manifest = Manifest::from_legacy_file(name);
        fs::create_dir_all(&dir).map_err(|e| file_error(&dir, e))?;
        fs::rename(&legacy_file, dir.join(name)).map_err(|e| file_error(&legacy_file, e))?;
        replace_without_sync(&path, manifest.text().as_bytes())?;
        Ok(Some(manifest))
    }

    /// redis: aof.c loadAppendOnlyFiles @7.0.15
    fn read_aof(&mut self) -> Result<Option<Box<AofImage>>, Error> {
        let Some(manifest) = self.read_manifest()? else { return Ok(None) };
        self.manifest = manifest;
        let dir = self.aof_folder();
        let mut open = |file: &str| fs::read(dir.join(file)).ok();
        let (image, truncation) =
            replay::load(&self.manifest, self.conf.aof_load_truncated, &mut open)
                .map_err(|e| e.to_string())?;

        if let Some((name, valid_bytes)) = truncation {
            let path = dir.join(name);
            let file = File::options().write(true).open(&path);
            file.and_then(|file| file.set_len(valid_bytes)).map_err(|e| file_error(&path, e))?;
        }
        if let Some(last) = self.manifest.incremental.last() {
            let path = dir.join(&last.file);
            let file =
                File::options().append(true).open(&path).map_err(|e| file_error(&path, e))?;
            self.incremental_aof = Some(file);
        }
        Ok(Some(Box::new(image)))
    }

    /// Applies one of the node's disk writes to the folder. `now` is the node's clock in Unix
    /// seconds.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn apply_write(
        &mut self,
        write: DiskWrite,
        names: &Registry,
        now: u64,
    ) -> Result<(), Error> {
        match write {
            DiskWrite::NodesConf { file, .. } => replace_without_sync(
                &self.path_of(&self.conf.cluster_config_file),
                file.image().text(names).as_bytes(),
            ),
            DiskWrite::Rdb(None) => {
                let _ = fs::remove_file(self.path_of(&self.conf.dbfilename));
                Ok(())
            }
            DiskWrite::Rdb(Some(rdb)) => {
                let (_, used) = rdb.data.keys_and_bytes();
                replace_without_sync(
                    &self.path_of(&self.conf.dbfilename),
                    &RdbFile::new((*rdb).clone(), now, used).write(),
                )
            }
            DiskWrite::Aof(image) => self.begin_aof(&image, now),
            DiskWrite::AofCommands(bytes) => match &mut self.incremental_aof {
                Some(file) => file
                    .write_all(&bytes)
                    .map_err(|e| Error::new(format!("append-only file: {e}")).caused_by(e)),
                None => Ok(()),
            },
            DiskWrite::Conf(conf) => self.rewrite_conf(&conf, None),
            DiskWrite::Sentinel(watched) => self.rewrite_conf(&self.conf.clone(), Some(&watched)),
            DiskWrite::AofWritten(..) | DiskWrite::AofSynced(..) | DiskWrite::File(..) => Ok(()),
        }
    }

    /// Writes a new base file, starts a new incremental file, or both, and removes the files that
    /// they replace.
    fn begin_aof(&mut self, image: &AofImage, now: u64) -> Result<(), Error> {
        let dir = self.aof_folder();
        let mut manifest = Manifest::of(&self.conf.appendfilename, image);
        if self.manifest.base.as_ref().map(|base| base.sequence) == Some(image.sequence) {
            manifest.base.clone_from(&self.manifest.base);
        }
        if manifest == self.manifest {
            return Ok(());
        }
        fs::create_dir_all(&dir).map_err(|e| file_error(&dir, e))?;
        if manifest.base != self.manifest.base
            && let Some(base) = &manifest.base
            && let StoredData::Data(data) = &image.written
        {
            let rdb = Rdb::portable(data.clone());
            let (_, used) = data.keys_and_bytes();
            let dump = RdbFile { is_base: true, ..RdbFile::new(rdb, now, used) };
            replace_without_sync(&dir.join(&base.file), &dump.write())?;
        }
        self.incremental_aof = None;
        if let Some(last) = manifest.incremental.last() {
            let path = dir.join(&last.file);
            self.incremental_aof = Some(File::create(&path).map_err(|e| file_error(&path, e))?);
        }
        replace_without_sync(&self.manifest_path(), manifest.text().as_bytes())?;
        let old = std::mem::replace(&mut self.manifest, manifest);
        self.remove_replaced_files(&old);
        Ok(())
    }

    fn remove_replaced_files(&self, old: &Manifest) {
        let new = &self.manifest;
        for part in old.base.iter().chain(&old.incremental).chain(&old.history) {
            if !new.base.iter().chain(&new.incremental).any(|kept| kept.file == part.file) {
                let _ = fs::remove_file(self.aof_folder().join(&part.file));
            }
        }
    }

    fn rewrite_conf(&self, conf: &Config, watched: Option<&SentinelConf>) -> Result<(), Error> {
        let Some(path) = &self.conf_file else { return Ok(()) };
        let old = read(path)?.unwrap_or_default();
        replace_without_sync(
            path,
            rewrite(&String::from_utf8_lossy(&old), conf, watched).as_bytes(),
        )
    }
}

fn can_be_executed(path: &Path) -> bool {
    fs::metadata(path).is_ok_and(|file| support::is_executable(&file))
}

/// Reads a file. Returns `None` if it does not exist.
fn read(path: &Path) -> Result<Option<Vec<u8>>, Error> {
    match fs::read(path) {
        Ok(bytes) => Ok(Some(bytes)),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(e) => Err(file_error(path, e)),
    }
}

fn file_error(path: &Path, why: impl Display) -> Error {
    Error::new(format!("{}: {why}", path.display()))
}

fn corrupt(path: &Path, why: impl Display) -> Error {
    Error::new(why.to_string()).at(path.display())
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::redis::request::request;

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn detects_folders_in_place_of_files() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("redis.conf");
        let mut conf = Config::default();
        conf.dir = dir.path().to_string_lossy().into();
        let (folder, _) =
            NodeFolder::open(Some(file.clone()), Arc::new(conf.clone()), &mut Registry::default())
                .expect("no files");
        assert_eq!(folder.refused_writes(&conf), Refused::default());
        fs::create_dir(&file).expect("a folder");
        conf.dbfilename = "redis.conf".into();
        assert_eq!(folder.refused_writes(&conf), Refused { dump: true, conf: true, script: false });
        let set = |script: &str| request(&["sentinel", "SET", "m", "notification-script", script]);
        assert!(folder.lacks_script(&set("nothing")) && !folder.lacks_script(&set("/bin/sh")));
    }

    #[test]
    #[cfg(unix)]
    fn names_the_folder_of_an_aof_that_cannot_be_created() {
        let dir = tempfile::tempdir().expect("a folder");
        let mut conf = Config::default();
        conf.dir = dir.path().to_string_lossy().into();
        conf.appendonly = true;
        fs::write(dir.path().join(&conf.appendfilename), "").expect("an AOF of Redis 6");
        let folder = dir.path().join(&conf.appenddirname);
        std::os::unix::fs::symlink("nowhere", &folder).expect("a link");
        let opened = NodeFolder::open(None, Arc::new(conf), &mut Registry::default());
        let error = opened.expect_err("the link is in the way").to_string();
        assert!(error.contains(&format!("{}: ", folder.display())), "{error}");
    }
}
