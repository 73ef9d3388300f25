//! Decides which replies come from the same process, and merges them into one witness.

use std::collections::BTreeSet;

use super::permissions::Permissions;
use super::records::NumberedRecord;
use super::{Address, Complaint, Fields, RecordFlag, Silence, Witness};
use engine::redis_output::NodeName;
use support::Order as _;
use support::paste::{Question, View};

/// What a prompt says about the process that replied. The default says nothing.
#[derive(Clone, Debug, Default)]
pub(super) struct ReplySource {
    address: Option<Address>,
    /// See [`Question::route`].
    route: Option<String>,
}

impl ReplySource {
    pub fn of(question: &Question) -> ReplySource {
        let address = question.address.clone();
        ReplySource { address, route: Some(question.route.clone()) }
    }

    /// Returns the source of a line that names an address of its own.
    pub fn at(&self, address: Address) -> ReplySource {
        if self.address.as_ref() == Some(&address) {
            return self.clone();
        }
        ReplySource { address: Some(address), route: None }
    }
}

#[derive(Default)]
struct MergedWitness {
    witness: Witness,
    /// The addresses and routes by which the process was asked, or that it gave as its own.
    sources: Vec<ReplySource>,
    /// The line that shows the witness's silence.
    silence_line: usize,
    /// The value of [`WitnessMerger::mentions`] when the process was last mentioned.
    last_mention: usize,
}

impl MergedWitness {
    fn id(&self) -> Option<NodeName> {
        Some(self.witness.table.as_ref()?.myself()?.name)
    }

    fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.sources.iter().filter_map(|source| source.address.as_ref())
    }

    fn is_at(&self, address: &Address) -> bool {
        self.addresses().any(|known| known == address)
    }

    fn matches_source(&self, source: &ReplySource) -> bool {
        self.sources.iter().any(|known| match &source.address {
            Some(_) => known.address == source.address,
            None => source.route.is_some() && known.route == source.route,
        })
    }

    /// Adds the later replies of the same process.
    fn absorb(&mut self, later: MergedWitness) {
        let witness = &mut self.witness;
        if later.witness.has_replied() || later.witness.silence.is_some() {
            witness.silence = later.witness.silence;
            self.silence_line = later.silence_line;
        }
        if later.witness.table.is_some() {
            witness.table = later.witness.table;
            witness.is_check = later.witness.is_check;
        }
        witness.fields.extend(later.witness.fields);
        witness.lists_all_masters |= later.witness.lists_all_masters;
        witness.refusals.extend(later.witness.refusals);
        witness.permissions.0.extend(later.witness.permissions.0);
        replace_records(witness, later.witness.records.numbered);
        self.sources.extend(later.sources);
        self.last_mention = self.last_mention.max(later.last_mention);
    }
}

/// The processes that have been asked so far.
#[derive(Default)]
pub(super) struct WitnessMerger {
    entries: Vec<MergedWitness>,
    /// The error replies of processes that went on to answer other questions.
    passed_errors: Vec<Complaint>,
    /// Counts the replies so far, to tell which of two is the later one.
    mentions: usize,
}

impl WitnessMerger {
    pub fn add_silence(&mut self, source: &ReplySource, line: usize, silence: Silence) {
        let index = self.entry_of(source);
        self.entries[index].witness.silence = Some(silence);
        self.entries[index].silence_line = line;
    }

    pub fn add_refusal(&mut self, source: &ReplySource, command: &'static str, error: String) {
        let index = self.entry_of(source);
        self.entries[index].witness.refusals.insert(command, error);
    }

    pub fn permissions(&mut self, source: &ReplySource) -> &mut Permissions {
        let index = self.entry_of(source);
        &mut self.entries[index].witness.permissions
    }

    pub fn add_fields(&mut self, source: &ReplySource, fields: Fields) {
        let run_id = fields.text("run_id").map(String::from);
        let own = |entry: &MergedWitness| entry.witness.fields.text("run_id").map(String::from);
        let index = self.find_or_add(source, |entry| differ(own(entry), run_id.clone()));
        let witness = self.mark_replied(index);
        // A new reply to INFO REPLICATION also replaces the fields that it lacks.
        if fields.contains_key("connected_slaves") {
            witness.fields.retain(|name| !name.starts_with("master_") && !is_replica_field(name));
        }
        witness.fields.extend(fields);
        if run_id.is_some()
            && let Some(duplicate) = self.find_duplicate(index, |entry| own(entry) == run_id)
        {
            self.merge(index, duplicate);
        }
    }

    pub fn add_table(&mut self, source: &ReplySource, view: &View) {
        let View { table, is_check } = view;
        let id = table.myself().map(|me| me.name);
        let own_address = table.myself().and_then(Address::of_node);
        let mut source = source.clone();
        if source.address.is_none() && source.route.is_none() {
            source.address.clone_from(&own_address);
        }
        let index = self.find_or_add(&source, |entry| differ(entry.id(), id));
        let witness = self.mark_replied(index);
        // The list of `--cluster check` says less than a table, so it does not replace one.
        if !is_check || witness.table.is_none() || witness.is_check {
            witness.table = Some(table.clone());
            witness.is_check = *is_check;
        }
        // A node that has moved may still give its old address as its own.
        let is_placed = source.address.as_ref().is_some_and(Address::is_remote_ip);
        let own = ReplySource { address: if is_placed { None } else { own_address }, route: None };
        let is_remote = own.address.as_ref().is_some_and(|address| !address.is_loopback());
        self.entries[index].sources.push(own.clone());
        let duplicate = self.find_duplicate(index, |entry| match entry.id() {
            Some(other) => Some(other) == id,
            None => is_remote && entry.matches_source(&own),
        });
        if let Some(duplicate) = duplicate {
            self.merge(index, duplicate);
        }
    }

    pub fn add_records(&mut self, source: &ReplySource, records: Vec<NumberedRecord>) {
        let index = self.entry_of(source);
        replace_records(self.mark_replied(index), records);
    }

    pub fn mark_all_masters_listed(&mut self, source: &ReplySource) {
        let index = self.entry_of(source);
        self.entries[index].witness.lists_all_masters = true;
    }

    /// Returns the witnesses, and adds the errors that they do not record to `complaints`.
    pub fn finish(mut self, complaints: &mut Vec<Complaint>) -> Vec<Witness> {
        complaints.append(&mut self.passed_errors);
        self.identify_by_records();
        let mut witnesses = Vec::new();
        for MergedWitness { mut witness, sources, .. } in self.entries {
            let mut addresses: Vec<Address> =
                sources.into_iter().filter_map(|s| s.address).collect();
            addresses.order_by_key(|address| (address.is_loopback(), !address.is_remote_ip()));
            witness.address = addresses.into_iter().next();
            if !witness.has_replied() && witness.silence.is_none() {
                witness.silence = witness.refusals.values().next().cloned().map(Silence::Error);
            }
            if witness.has_replied() || witness.silence.is_some() || witness.address.is_some() {
                witnesses.push(witness);
            }
        }
        witnesses
    }

    /// Identifies the processes without an IP address: by the run ids that sentinels list, and by a
    /// sentinel's list of the other sentinels, which lacks only the sentinel itself.
    fn identify_by_records(&mut self) {
        let mut index = 0;
        while index < self.entries.len() {
            match self.identify(index) {
                // The merged entry, or the next one, is at this position afterwards.
                Some(duplicate) => self.merge(index, duplicate),
                None => index += 1,
            }
        }
    }

    /// Gives an entry the address that sentinels list for it. Returns another entry of its process.
    fn identify(&mut self, index: usize) -> Option<usize> {
        let entry = &self.entries[index];
        if entry.addresses().any(Address::is_remote_ip) {
            return None;
        }
        let own_peers = peers(&entry.witness);
        let is_known_by_peers = entry.addresses().next().is_none() && own_peers.len() > 1;
        let listed = self.listed_address(&entry.witness).filter(|address| !entry.is_at(address));
        let duplicate = self.find_duplicate(index, |other| {
            listed.as_ref().is_some_and(|address| other.is_at(address))
                || is_known_by_peers && peers(&other.witness) == own_peers
        });
        if listed.is_some() {
            self.entries[index].sources.push(ReplySource { address: listed, route: None });
        }
        duplicate
    }

    fn listed_address(&self, witness: &Witness) -> Option<Address> {
        let run_id = witness.fields.text("run_id")?;
        let mut records = self.entries.iter().flat_map(|entry| &entry.witness.records);
        records.find(|record| record.text("runid") == Some(run_id))?.address()
    }

    /// Like [`WitnessMerger::find_or_add`], for a reply that does not identify its process.
    fn entry_of(&mut self, source: &ReplySource) -> usize {
        self.find_or_add(source, |_| false)
    }

    /// Returns the index of the process that `source` most recently referred to, or of a new one.
    /// `is_other` tells that a reply cannot be from a process. A loopback address may stand for
    /// many processes. At any other address, a process has replaced the earlier one.
    fn find_or_add(
        &mut self,
        source: &ReplySource,
        is_other: impl Fn(&MergedWitness) -> bool,
    ) -> usize {
        let known =
            (0..self.entries.len()).filter(|&index| self.entries[index].matches_source(source));
        let is_unique = source.address.as_ref().is_some_and(|address| !address.is_loopback());
        let index = match known.max_by_key(|&index| self.entries[index].last_mention) {
            Some(index) if is_unique || !is_other(&self.entries[index]) => index,
            _ => {
                self.entries.push(MergedWitness::default());
                self.entries.len() - 1
            }
        };
        self.mentions += 1;
        let entry = &mut self.entries[index];
        entry.last_mention = self.mentions;
        if !entry.sources.iter().any(|s| s.address == source.address && s.route == source.route) {
            entry.sources.push(source.clone());
        }
        index
    }

    /// Ends the silence of a process.
    fn mark_replied(&mut self, index: usize) -> &mut Witness {
        let entry = &mut self.entries[index];
        if let Some(Silence::Error(text)) = entry.witness.silence.take() {
            self.passed_errors.push(Complaint { line: entry.silence_line, text });
        }
        &mut entry.witness
    }

    fn find_duplicate(
        &self,
        index: usize,
        is_same: impl Fn(&MergedWitness) -> bool,
    ) -> Option<usize> {
        (0..self.entries.len()).find(|&other| other != index && is_same(&self.entries[other]))
    }

    /// Merges two entries of one process at the earlier position. The later replies win.
    fn merge(&mut self, index: usize, other: usize) {
        let mut later = self.entries.remove(index.max(other));
        let kept = &mut self.entries[index.min(other)];
        if later.last_mention < kept.last_mention {
            std::mem::swap(kept, &mut later);
        }
        kept.absorb(later);
    }
}

fn differ<T: PartialEq>(a: Option<T>, b: Option<T>) -> bool {
    a.is_some() && b.is_some() && a != b
}

/// Returns whether a field of INFO is like `slave0` or `slave_repl_offset`.
fn is_replica_field(name: &str) -> bool {
    name.starts_with("slave") && !name.contains('-')
}

/// Returns the addresses of the other sentinels that a sentinel lists.
fn peers(witness: &Witness) -> BTreeSet<Address> {
    let sentinels =
        witness.records.iter().filter(|record| list_of(record) == RecordList::Sentinels);
    sentinels.filter_map(Fields::address).collect()
}

/// The reply that a record is part of.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum RecordList {
    Master(Option<String>),
    Replicas,
    Sentinels,
}

fn list_of(record: &Fields) -> RecordList {
    if record.contains_key("quorum") {
        RecordList::Master(record.text("name").map(String::from))
    } else if record.has(RecordFlag::Sentinel) {
        RecordList::Sentinels
    } else {
        RecordList::Replicas
    }
}

/// Adds records, in place of those from earlier replies to the same commands.
fn replace_records(witness: &mut Witness, new: Vec<NumberedRecord>) {
    let lists: BTreeSet<RecordList> = new.iter().map(|(_, record)| list_of(record)).collect();
    let records = &mut witness.records.numbered;
    records.retain(|(_, old)| !lists.contains(&list_of(old)));
    records.extend(new);
}
