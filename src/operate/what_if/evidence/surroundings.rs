//! What the replies show of the things that no rehearsal has: other groups, hosts and files.

use super::{Evidence, Fields, RecordFlag, Witness};
use analysis::Directory;
use analysis::hazards::OtherGroups;

impl Evidence {
    /// Adds the login, and what decides whether a plan for `group` has a hazard.
    pub fn add_surroundings(&self, directory: &mut Directory, group: Option<&str>) {
        directory.user.clone_from(&self.login.user);
        for entry in &mut directory.entries {
            entry.is_tls |= self.login.uses_tls;
        }
        if let Some(group) = group {
            directory.other_groups = self.other_groups(group);
        }
        let has_remote = directory.addresses().any(|address| !address.is_loopback());
        for entry in &mut directory.entries {
            let Some(address) = &entry.address else { continue };
            let witness = self.witnesses.iter().find(|w| w.address.as_ref() == Some(address));
            entry.dump = witness.and_then(Witness::dump);
            // Among remote processes, a loopback address may be on any of their hosts.
            if !address.is_loopback() {
                entry.machine.get_or_insert_with(|| address.host.clone());
            } else if !has_remote {
                entry.machine = Some("localhost".into());
            }
        }
    }

    pub fn other_groups(&self, group: &str) -> OtherGroups {
        let mut groups = OtherGroups::default();
        for witness in &self.witnesses {
            let lines = witness.fields.numbered("master");
            // In TILT mode, a sentinel does not update the status.
            let is_current = witness.fields.flag("sentinel_tilt") != Some(true);
            for line in lines.values() {
                let is_healthy = is_current && line.record_flags() == Some(&[]);
                if let Some(name) = line.text("name")
                    && name != group
                    && !is_healthy
                {
                    groups.doubtful.insert(name.into());
                }
            }
            if witness.master_count() > 0 || witness.fields.contains_key("sentinel_masters") {
                let count = self.group_count(witness);
                groups.may_be_incomplete |= count.is_none_or(|count| count > lines.len().max(1));
            }
        }
        groups
    }

    /// Returns the number of groups that a sentinel monitors, if the replies show it.
    fn group_count(&self, sentinel: &Witness) -> Option<usize> {
        if sentinel.fields.contains_key("sentinel_masters") {
            return sentinel.fields.count("sentinel_masters")?.try_into().ok();
        }
        if sentinel.lists_all_masters {
            return Some(sentinel.master_count());
        }
        // A sentinel has one link to each other sentinel, which all their common groups share.
        // Without prompts, its records may belong to several witnesses.
        let records = self.witnesses.iter().flat_map(|witness| &witness.records);
        records.filter_map(common_groups).max()
    }
}

/// Returns how many groups the sentinel of a record has in common with the one that replied.
fn common_groups(record: &Fields) -> Option<usize> {
    if !record.has(RecordFlag::Sentinel) {
        return None;
    }
    record.count("link-refcount")?.try_into().ok()
}

impl Witness {
    fn master_count(&self) -> usize {
        self.records.iter().filter(|record| record.contains_key("quorum")).count()
    }

    /// Returns the path of a server's dump, also from replies that it gave before it stopped.
    fn dump(&self) -> Option<String> {
        let dir = self.fields.text("dir")?.trim_end_matches('/');
        Some(format!("{dir}/{}", self.fields.text("dbfilename")?))
    }
}
