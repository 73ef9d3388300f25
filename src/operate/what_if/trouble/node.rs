//! One process of a real deployment, as the evidence shows it.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::what_if::evidence::{Address, Evidence, Fields, Silence, Witness};
use analysis::Contact;
use engine::base::Dur;
use engine::params::{Config, Source};
use engine::redis::rules::{Rules, Version};
use engine::world::plan::{NodeSpec, Start};
use slot::SlotSet;

pub(crate) const PORT: u16 = 6379;
const NODES_PER_SUBNET: usize = 250;

/// A master pings its replicas every 10 s.
pub(super) const LONG_SILENCE: Dur = Dur::secs(12);

#[derive(Clone)]
pub(super) struct ObservedNode {
    pub contact: Contact,
    pub spec: NodeSpec,
    pub presence: Presence,
    /// Whether its own view of the others is known.
    pub is_witness: bool,
    /// Whether the node has been asked everything that there is to ask.
    pub was_asked: bool,
    /// The position of its replies in the evidence.
    pub replies: Option<usize>,
    /// The error with which it has refused to answer.
    pub error: Option<String>,
    /// See [`Witness::refusals`].
    pub refusals: BTreeMap<&'static str, String>,
    /// The slots that it claims. Under sentinels, a master claims all.
    pub claims: SlotSet,
    /// For a sentinel that has replied, the master that it names.
    pub named_master: Option<Address>,
    /// Whether it is only presumed to be a sentinel.
    pub may_be_server: bool,
    /// The node that it followed when all was well.
    pub master: Option<usize>,
    pub served: ServedKeys,
    /// What INFO has shown, or what a sentinel knows of it.
    pub fields: Fields,
    /// Whether it may be frozen, and will only copy the data of a running master when it is back.
    pub is_dispensable: bool,
    pub peer_view: PeerView,
    pub faults: Faults,
}

/// The keys that a node served as a master when all was well.
#[derive(Clone)]
pub(super) enum ServedKeys {
    Nothing,
    /// They include the keys with this hash tag.
    Tagged(String),
    /// All its slots are open or unclaimed, so no hash tag is sure to reach it.
    Disputed,
}

impl ServedKeys {
    /// Returns the text between the braces of a key for this node. Redis ignores empty braces.
    pub fn tag(&self) -> &str {
        match self {
            ServedKeys::Tagged(tag) => tag,
            ServedKeys::Nothing | ServedKeys::Disputed => "",
        }
    }
}

/// What the other processes say about a process.
#[derive(Clone, Default)]
pub(super) struct PeerView {
    /// For how long no other process has heard from it, if it is silent and that is known.
    pub unheard: Option<Dur>,
    /// Whether the others last saw it follow [`ObservedNode::master`].
    pub was_following: bool,
    /// Whether it is marked FAIL, or objectively down.
    pub is_marked_down: bool,
    /// The gravest flag that another process has set for it, such as `fail?` or `o_down`.
    pub flag: Option<&'static str>,
    /// For how long the others are known to have had no valid reply from it.
    pub silent_for: Option<Dur>,
    /// Whether another process has a working connection to it.
    pub is_connected: bool,
    /// Whether it is a node of a cluster that no table has.
    pub is_unlisted: bool,
    /// For a replica in a cluster, the node that the tables name as its master.
    pub listed_master: Option<usize>,
}

/// What is wrong with a process, apart from its [`Presence`].
#[derive(Clone, Default)]
pub(super) struct Faults {
    /// Whether it shows the signs of CLIENT PAUSE, but its version does not report a pause.
    pub may_be_paused: bool,
    /// Whether it is a node of a cluster that certainly replies CLUSTERDOWN.
    pub sees_cluster_down: bool,
    /// The open slots whose new keys it sends to a node that does not take them.
    pub dead_ends: SlotSet,
    /// Whether it is a replica whose data is too old for an automatic failover.
    pub is_too_old: bool,
    /// Whether it is a replica that its master probably turns away for a wrong password.
    pub is_locked_out: bool,
    /// Whether it came back without its files.
    pub is_emptied: bool,
    /// Whether the others know it by an old address.
    pub has_moved: bool,
    /// Whether it answers the sentinels with an error, or is a sentinel that gets such errors.
    pub is_rejecting: bool,
    /// Whether it is a master that may have to yield its keys to another one at any moment.
    pub is_contested: bool,
    /// The number of its keys in the slots of other masters.
    pub stray_keys: u64,
    /// Whether it is a sentinel that does not monitor the master.
    pub lacks_the_master: bool,
}

/// What is known about a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Presence {
    /// It has replied, to the operator or to another process.
    Running,
    Stopped,
    Frozen,
    /// Its host is off, or cut off.
    Unreachable,
    /// It is stopped, frozen or cut off.
    Silent,
    /// Only its id is left in the tables of others.
    Gone,
}

impl Presence {
    /// Returns what the operator's own question has shown, if it was asked.
    pub fn of(witness: &Witness) -> Option<Presence> {
        match &witness.silence {
            None if witness.has_replied() => Some(Presence::Running),
            None => None,
            Some(Silence::Error(_)) => Some(Presence::Running),
            Some(Silence::Refused) => Some(Presence::Stopped),
            Some(Silence::Hung) => Some(Presence::Frozen),
            Some(Silence::Unreachable) => Some(Presence::Unreachable),
            Some(Silence::TimedOut) => Some(Presence::Silent),
        }
    }

    pub fn is_unsure(self) -> bool {
        matches!(self, Presence::Unreachable | Presence::Silent)
    }
}

impl ObservedNode {
    /// Creates a running master. `number` is its position in the plan.
    pub fn new(number: usize, address: Option<&Address>, version: Version) -> ObservedNode {
        let mut conf = Config::default();
        conf.port = PORT;
        conf.save.clear();
        // The files are current, unless a history removes them.
        for (name, value) in [("appendonly", "yes"), ("appendfsync", "always")] {
            conf.set(name, &[value], Source::File).expect("the setting is valid");
        }
        let spec = NodeSpec {
            ip: ip(0, number),
            start: Start::Random(Dur::secs(1)),
            rules: Arc::new(Rules::of(version)),
            ..NodeSpec::new(format!("n{}", number + 1), conf)
        };
        let contact = Contact {
            name: address.map(Address::to_string).unwrap_or_default(),
            address: address.cloned(),
            ..Contact::default()
        };
        ObservedNode {
            contact,
            spec,
            presence: Presence::Running,
            is_witness: false,
            was_asked: false,
            replies: None,
            error: None,
            refusals: BTreeMap::new(),
            claims: SlotSet::default(),
            named_master: None,
            may_be_server: false,
            master: None,
            served: ServedKeys::Nothing,
            fields: Fields::new(),
            is_dispensable: false,
            peer_view: PeerView::default(),
            faults: Faults::default(),
        }
    }

    /// Takes over what the node has replied, or how it has failed to.
    pub fn apply_replies(&mut self, witness: &Witness, evidence: &Evidence) {
        self.presence = Presence::of(witness).unwrap_or(self.presence);
        self.faults.lacks_the_master = witness.lacks_the_master();
        self.was_asked = self.is_fully_asked(witness);
        if let Some(Silence::Error(error)) = &witness.silence {
            self.error = Some(error.clone());
        }
        self.refusals.clone_from(&witness.refusals);
        if self.presence == Presence::Running {
            self.is_witness = witness.table.is_some() || !witness.records.is_empty();
            self.replies = evidence.witnesses.iter().position(|w| std::ptr::eq(w, witness));
            if witness.fields.contains_key("role") {
                self.fields = Fields::new();
            }
            self.fields.extend(witness.fields.clone());
        }
    }

    /// Returns whether more questions would add nothing to these replies.
    fn is_fully_asked(&self, witness: &Witness) -> bool {
        let has_view = witness.table.is_some() && !witness.is_check || !witness.records.is_empty();
        let has = |name: &str| witness.fields.contains_key(name);
        let lacks_setting = has("min_slaves_good_slaves") && !has("min-replicas-to-write");
        let has_info = has("role") && has("db0") && !lacks_setting;
        witness.silence.is_some()
            || witness.lacks_the_master()
            || !witness.records.is_empty()
            || has_info && (has_view || !self.spec.conf.cluster_enabled)
    }

    pub fn conf(&mut self) -> &mut Config {
        Arc::make_mut(&mut self.spec.conf)
    }

    /// Returns whether only its replicas show that it has existed.
    pub fn is_forgotten(&self) -> bool {
        let has_id = self.contact.id.is_some() || self.contact.former_id.is_some();
        self.contact.address.is_none() && !has_id && self.heads_shard()
    }

    /// Returns whether only a failed connection shows that it belongs to a cluster.
    pub fn has_unknown_role(&self) -> bool {
        self.peer_view.is_unlisted && self.contact.address.is_some() && !self.is_running()
    }

    pub fn is_running(&self) -> bool {
        self.presence == Presence::Running
    }

    /// Returns whether it served keys as a master when all was well.
    pub fn heads_shard(&self) -> bool {
        !matches!(self.served, ServedKeys::Nothing)
    }

    pub fn is_lost_master(&self) -> bool {
        self.heads_shard() && !self.is_running()
    }

    pub fn is_sentinel(&self) -> bool {
        self.spec.sentinel.is_some()
    }
}

/// Returns an address for the simulated node with this position.
pub(crate) fn ip(network: u8, number: usize) -> engine::base::Address {
    engine::base::Address::v4(
        10,
        network,
        (number / NODES_PER_SUBNET) as u8,
        (number % NODES_PER_SUBNET + 1) as u8,
    )
}
