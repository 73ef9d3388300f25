//! Hello messages, through which sentinels discover each other and learn new configurations. A
//! sentinel publishes them on all masters and replicas, and sends them to all other sentinels.

use std::sync::Arc;

use memchr::memchr_iter;

use super::state::Hello;
use super::{
    Addr, Cx, Detail, GroupId, HELLO_CHANNEL, InstanceId, Kind, Ms, Pending, Sentinel, place,
};
use crate::base::{Address, Bytes};
use crate::params::sentinel::{atoi, strtoull};
use crate::redis::request::{Command, request};

impl Sentinel {
    /// redis: sentinelSendHello @7.0.15
    pub(super) fn send_hello(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        if self.link(instance_id).disconnected {
            return;
        }
        let group_id = self.instances[instance_id].group;
        let group = &self.groups[group_id];
        let master = self.announced_addr(self.current_master(group_id));
        let key = (self.current_epoch, master, group.config_epoch, self.hello_version);
        let words = match &group.hello {
            Some(hello) if hello.key == key => hello.words.clone(),
            _ => {
                let words = self.hello_command(instance_id, master);
                self.groups[group_id].hello = Some(Hello { key, words: words.clone() });
                words
            }
        };
        self.send_command(cx, instance_id, Pending::Publish(instance_id), words);
    }

    /// Builds the PUBLISH command with this sentinel's hello message. It is the same for all
    /// instances of a group.
    fn hello_command(&self, instance_id: InstanceId, master: Addr) -> Command {
        let group = self.group_of(instance_id);
        // In Redis, this is the local address of the connection.
        let ip = self.settings.announce_ip.clone().unwrap_or_else(|| self.ip.to_string());
        let port = Some(self.settings.announce_port)
            .filter(|&port| port != 0)
            .unwrap_or(self.conf.port.into());
        let sender = format!("{ip},{port},{},{}", self.myid, self.current_epoch);
        let at = format!("{},{}", master.ip, master.port);
        let payload = format!("{sender},{},{at},{}", group.name, group.config_epoch);
        request(&[self.map_command(instance_id, "PUBLISH"), HELLO_CHANNEL, &payload])
    }

    /// Processes a message from the hello channel of a master or replica.
    ///
    /// redis: sentinelReceiveHelloMessages @7.0.15
    pub(super) fn receive_hello(&mut self, cx: &mut Cx<'_>, text: &Bytes) {
        // Ignore this sentinel's own messages. On input this short, `memmem::Finder` would be
        // slower.
        let myid = self.myid.as_bytes();
        if !memchr_iter(myid[0], text).any(|at| text[at..].starts_with(myid)) {
            self.process_hello(cx, text);
        }
    }

    /// Updates the sender's entry, the current epoch and the master's address from a hello message.
    ///
    /// redis: sentinelProcessHelloMessage @7.0.15
    pub(super) fn process_hello(&mut self, cx: &mut Cx<'_>, hello: &Bytes) {
        let now = cx.now.ms() as Ms;
        if let Some(sender) = self.sender_of_repeated_hello(hello) {
            // Processing an identical message again would change nothing, because epochs never
            // decrease.
            self.instances[sender].peer.last_hello = now;
            return;
        }
        let text = &*String::from_utf8_lossy(hello);
        let fields: Vec<&str> = text.splitn(9, ',').collect();
        let [ip, port, id, current_epoch, name, master_ip, master_port, config_epoch] = fields[..]
        else {
            return;
        };
        let Some(group_id) = self.group(name) else { return };
        let port = atoi(port);
        let current_epoch = strtoull(current_epoch);
        let config_epoch = strtoull(config_epoch);
        let addr = self.resolve(cx, ip, port, true).ok();
        let known = addr.and_then(|addr| self.find_peer(group_id, Some(id), Some(addr)));
        let sender = known.or_else(|| self.add_sender(cx, group_id, ip, port, id));
        self.adopt_epoch(cx, group_id, current_epoch);
        let Some(sender) = sender else { return };
        let group = &mut self.groups[group_id];
        if group.config_epoch < config_epoch {
            group.config_epoch = config_epoch;
            self.adopt_configuration(cx, group_id, sender, master_ip, atoi(master_port));
        }
        if let Some(instance) = self.instances.get_mut(sender) {
            instance.peer.last_hello = now;
            instance.peer.last_hello_text = Some(hello.clone());
        }
    }

    /// Finds the sentinel whose previous hello message was identical to this one.
    fn sender_of_repeated_hello(&self, text: &Bytes) -> Option<InstanceId> {
        let group_id = match self.group_order[..] {
            [only] => only,
            _ => {
                let mut commas = memchr::memchr_iter(b',', text).skip(3);
                let start = commas.next()? + 1;
                let end = commas.next().unwrap_or(text.len());
                self.group(std::str::from_utf8(&text[start..end]).ok()?)?
            }
        };
        let (sender, _) = self
            .peers(group_id)
            .find(|(_, other)| other.peer.last_hello_text.as_ref() == Some(text))?;
        Some(sender)
    }

    /// Adds the sender of a hello message, or updates its address.
    fn add_sender(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        ip: &str,
        port: i64,
        id: &str,
    ) -> Option<InstanceId> {
        let moved = self.remove_peer(cx, group_id, id);
        if moved {
            let detail = Detail::Moved { ip: ip.into(), port, id: id.into() };
            self.emit_master_event(cx, Kind::AddressSwitch, group_id, detail);
        } else {
            let addr = self.resolve(cx, ip, port, true).ok();
            if let Some(other) = addr.and_then(|addr| self.find_peer(group_id, None, Some(addr))) {
                // The older entry with the same address is outdated.
                self.emit_event(cx, Kind::InvalidAddress, Some(other), Detail::None);
                if !cx.rules.sentinel.invalid_forgotten {
                    // The older entry's address is invalidated, but the entry still counts as a
                    // voter.
                    let peer = &mut self.instances[other];
                    peer.addr.port = 0;
                    peer.peer.last_hello_text = None;
                    self.update_address_everywhere(cx, other);
                } else if let Some(obsolete) = self.instances[other].runid.clone() {
                    for group in self.group_order.clone() {
                        self.remove_peer(cx, group, &obsolete);
                    }
                }
            }
        }
        let sender = self.add_sentinel(cx, group_id, id, ip, port).ok()?;
        if !moved {
            self.emit_event(cx, Kind::Sentinel, Some(sender), Detail::None);
        }
        self.instances[sender].runid = Some(Arc::from(id));
        self.share_link(cx, sender);
        if moved {
            self.update_address_everywhere(cx, sender);
        }
        self.flush_config(cx);
        Some(sender)
    }

    /// Adopts a newer configuration from the sender of a hello message.
    fn adopt_configuration(
        &mut self,
        cx: &mut Cx<'_>,
        group_id: GroupId,
        sender: InstanceId,
        ip: &str,
        port: i64,
    ) {
        let master_id = self.master_id(group_id);
        let old = self.announced_addr(master_id);
        let Ok(new) = self.resolve(cx, ip, port, false) else { return };
        if new == self.instances[master_id].addr {
            return;
        }
        self.emit_event(cx, Kind::ConfigUpdate, Some(sender), Detail::None);
        let host = Address::parse(ip);
        let to = place(Addr { ip: host, port: new.port });
        self.emit_event(cx, Kind::Switch, Some(master_id), Detail::Switch { from: place(old), to });
        self.change_address(cx, group_id, new, host);
        self.run_reconfig_script(cx, group_id, "observer", old, self.announced_addr(master_id));
    }

    /// Forces a hello message to every instance in the group on the next timer tick.
    ///
    /// redis: sentinelForceHelloUpdateForMaster @7.0.15
    pub(super) fn force_hello(&mut self, group_id: GroupId) {
        let back = self.periods.publish + 1;
        for instance_id in self.groups[group_id].members() {
            let last = &mut self.instances[instance_id].last_hello_sent;
            if *last >= back {
                *last -= back;
            }
        }
    }
}
