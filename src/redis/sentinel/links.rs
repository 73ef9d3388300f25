//! Connections to monitored instances: one for commands and, for masters and replicas, one for
//! Pub/Sub.

use super::state::LinkId;
use super::{
    ConnId, Cx, HELLO_CHANNEL, InstanceId, Message, Ms, Pending, Sentinel, Value, Watched, address,
    time_since,
};
use crate::redis::request::{Command, request};

/// The tag bit that marks connections opened by this process.
const OURS: u32 = 0x4000_0000;

fn pack(link: LinkId, pubsub: bool) -> u32 {
    OURS | link.0 << 1 | u32::from(pubsub)
}

/// Returns the link that a connection with this tag belongs to, and whether it is the link's
/// Pub/Sub connection.
pub(super) fn unpack(tag: u32) -> Option<(LinkId, bool)> {
    (tag & OURS != 0).then_some((LinkId((tag & !OURS) >> 1), tag & 1 == 1))
}

impl Sentinel {
    /// Opens missing connections to an instance, at most once per ping period.
    ///
    /// redis: sentinelReconnectInstance @7.0.15
    /// deviates: a connection attempt never fails immediately, even if there is no route to the
    /// address.
    pub(super) fn reconnect(&mut self, cx: &mut Cx<'_>, x: InstanceId, now: Ms) {
        let instance = &mut self.instances[x];
        let id = instance.link;
        let kind = instance.kind;
        let link = &mut self.links[id];
        if !link.disconnected
            || instance.addr.port == 0
            || time_since(link.last_reconn, now) < self.periods.ping
        {
            return;
        }
        link.last_reconn = Some(now);
        let is_closed = link.cc.is_none();
        let host = instance.host;
        let port = i64::from(instance.addr.port);
        if is_closed && self.settings.resolve_hostnames && cx.rules.sentinel.names_again {
            // The host name may now resolve to a different address.
            if let Ok(found) = self.resolve(cx, &address::shown(host), port, false) {
                self.instances[x].addr = found;
            }
        }
        let addr = self.instances[x].addr;
        let link = &mut self.links[id];
        if link.cc.is_none() {
            link.cc = Some(cx.connect(addr, pack(id, false)));
            link.pending = 0;
            link.replies.clear();
            link.cc_conn_time = now;
            self.authenticate(cx, x, false);
            self.set_name(cx, x, false);
            self.send_ping(cx, x, now);
        }
        let link = &mut self.links[id];
        if kind != Watched::Sentinel && link.pc.is_none() {
            link.pc = Some(cx.connect(addr, pack(id, true)));
            link.pc_replies = 0;
            link.pc_conn_time = now;
            self.authenticate(cx, x, true);
            self.set_name(cx, x, true);
            if let Some(pc) = self.links[id].pc {
                cx.send(
                    pc,
                    Message::Request(self.mapped_request(x, &["SUBSCRIBE", HELLO_CHANNEL])),
                );
            }
        }
        let link = &mut self.links[id];
        if link.cc.is_some() && (kind == Watched::Sentinel || link.pc.is_some()) {
            link.disconnected = false;
        }
    }

    /// Returns the name to use for `command` on this instance, after applying the group's
    /// `rename-command` settings.
    ///
    /// redis: sentinelInstanceMapCommand @7.0.15
    pub(super) fn mapped<'a>(&'a self, x: InstanceId, command: &'a str) -> &'a str {
        let renamed = &self.group_of(x).renamed;
        renamed
            .iter()
            .find(|(old, _)| old.eq_ignore_ascii_case(command))
            .map_or(command, |(_, new)| new)
    }

    fn mapped_request(&self, x: InstanceId, words: &[&str]) -> Command {
        request(&[&[self.mapped(x, words[0])], &words[1..]].concat())
    }

    /// Sends a command. `asked` says how to process the reply.
    pub(super) fn send(&mut self, cx: &mut Cx<'_>, x: InstanceId, asked: Pending, words: &[&str]) {
        self.send_words(cx, x, asked, self.mapped_request(x, words));
    }

    pub(super) fn send_words(
        &mut self,
        cx: &mut Cx<'_>,
        x: InstanceId,
        asked: Pending,
        words: Command,
    ) {
        let link = self.link_mut(x);
        let Some(cc) = link.cc else { return };
        link.replies.push_back(asked);
        link.pending += 1;
        cx.send(cc, Message::Request(words));
    }

    fn send_on_pubsub(&mut self, cx: &mut Cx<'_>, x: InstanceId, words: &[&str]) {
        let words = self.mapped_request(x, words);
        let link = self.link_mut(x);
        let Some(pc) = link.pc else { return };
        link.pc_replies += 1;
        link.pending += 1;
        cx.send(pc, Message::Request(words));
    }

    /// redis: sentinelSendAuthIfNeeded @7.0.15
    fn authenticate(&mut self, cx: &mut Cx<'_>, x: InstanceId, pubsub: bool) {
        let group = self.group_of(x);
        let (user, pass) = match self.instances[x].kind {
            Watched::Sentinel if self.settings.sentinel_pass.is_some() => {
                (self.settings.sentinel_user.clone(), self.settings.sentinel_pass.clone())
            }
            Watched::Sentinel => (None, self.conf.value("requirepass").filter(|p| !p.is_empty())),
            _ => (group.auth_user.clone(), group.auth_pass.clone()),
        };
        let Some(pass) = pass else { return };
        let words: Vec<&str> =
            [Some("AUTH"), user.as_deref(), Some(&pass)].into_iter().flatten().collect();
        if pubsub {
            self.send_on_pubsub(cx, x, &words)
        } else {
            self.send(cx, x, Pending::Discard, &words)
        }
    }

    /// redis: sentinelSetClientName @7.0.15
    fn set_name(&mut self, cx: &mut Cx<'_>, x: InstanceId, pubsub: bool) {
        let id: String = self.myid.chars().take(8).collect();
        let name = format!("sentinel-{id}-{}", if pubsub { "pubsub" } else { "cmd" });
        let words = ["CLIENT", "SETNAME", &name];
        if pubsub {
            self.send_on_pubsub(cx, x, &words)
        } else {
            self.send(cx, x, Pending::Discard, &words)
        }
    }

    /// Processes a message or a reply on a Pub/Sub connection.
    pub(super) fn receive_on_pubsub(
        &mut self,
        cx: &mut Cx<'_>,
        link: LinkId,
        conn: ConnId,
        input: Result<&Command, &Value>,
    ) {
        let Some(l) = self.links.get_mut(link).filter(|l| l.pc == Some(conn)) else { return };
        if l.pc_replies > 0 {
            l.pc_replies -= 1;
            l.pending -= 1;
            return;
        }
        l.pc_last_activity = Some(cx.now.ms() as Ms);
        match input.map(|message| &**message) {
            Ok([kind, _, hello]) if kind == b"message" => self.receive_hello(cx, hello),
            // SUBSCRIBE failed. hiredis closes a connection after an unexpected error.
            Err(reply) if reply.is_error() => self.close_pubsub(cx, link),
            _ => {}
        }
    }

    /// Processes a reply on a command connection.
    pub(super) fn receive_reply(
        &mut self,
        cx: &mut Cx<'_>,
        link: LinkId,
        conn: ConnId,
        value: &Value,
    ) {
        let now = cx.now.ms() as Ms;
        let Some(l) = self.links.get_mut(link).filter(|l| l.cc == Some(conn)) else { return };
        let Some(asked) = l.replies.pop_front() else { return };
        l.pending -= 1;
        match asked {
            Pending::Publish(x) if !value.is_error() => self.instances[x].last_pub = now,
            Pending::Ping(x) => self.ping_reply(cx, x, value, now),
            Pending::Info(x) if !value.is_error() => {
                if let Some(text) = value.as_str() {
                    self.refresh_info(cx, x, text, now);
                }
            }
            Pending::MasterDown(x) => self.master_down_reply(cx, x, value, now),
            Pending::Discard | Pending::Publish(_) | Pending::Info(_) => {}
        }
    }

    /// Handles a connection that failed to open or was closed. redis:
    /// instanceLinkConnectionError @7.0.15
    pub(super) fn link_lost(&mut self, cx: &mut Cx<'_>, link: LinkId, conn: ConnId) {
        let Some(l) = self.links.get_mut(link) else { return };
        if l.cc == Some(conn) {
            l.cc = None;
            l.replies.clear();
        } else if l.pc == Some(conn) {
            l.pc = None;
        } else {
            return;
        }
        l.disconnected = true;
        if cx.cause.is_some() {
            // If the instance is later marked down, the trace cites this lost connection as the
            // cause.
            for &g in &self.order {
                let group = &self.groups[g];
                for &x in [group.me].iter().chain(&group.replicas).chain(&group.sentinels) {
                    if self.instances[x].link == link {
                        self.instances[x].because = cx.cause;
                    }
                }
            }
        }
    }

    /// redis: instanceLinkCloseConnection @7.0.15
    pub(super) fn close_commands(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let l = &mut self.links[link];
        if let Some(cc) = l.cc.take() {
            l.pending = 0;
            l.replies.clear();
            l.disconnected = true;
            cx.close(cc);
        }
    }

    /// redis: instanceLinkCloseConnection @7.0.15
    pub(super) fn close_pubsub(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        let l = &mut self.links[link];
        if let Some(pc) = l.pc.take() {
            l.disconnected = true;
            cx.close(pc);
        }
    }

    pub(super) fn close_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        self.close_commands(cx, link);
        self.close_pubsub(cx, link);
    }

    /// Releases a link, and closes its connections if no other group uses it. Otherwise,
    /// outstanding replies for `x` are ignored.
    ///
    /// redis: releaseInstanceLink @7.0.15
    pub(super) fn release_link(&mut self, cx: &mut Cx<'_>, link: LinkId, x: Option<InstanceId>) {
        let l = &mut self.links[link];
        l.users -= 1;
        if l.users == 0 {
            self.close_link(cx, link);
            self.links.remove(link);
            return;
        }
        for asked in l.replies.iter_mut().filter(|a| x.is_some() && a.instance() == x) {
            *asked = Pending::Discard;
        }
    }

    /// Reuses another group's link to the same sentinel, if there is one. redis:
    /// sentinelTryConnectionSharing @7.0.15
    pub(super) fn share_link(&mut self, cx: &mut Cx<'_>, x: InstanceId) {
        let group = self.instances[x].group;
        if self.link(x).users > 1 {
            return;
        }
        let Some(id) = self.instances[x].runid.clone() else {
            return;
        };
        let mut others = self.order.iter().filter(|&&g| g != group);
        let Some(found) = others.find_map(|&g| self.peer(g, Some(&id), None)) else {
            return;
        };
        let shared = self.instances[found].link;
        self.release_link(cx, self.instances[x].link, None);
        self.links[shared].users += 1;
        self.instances[x].link = shared;
    }

    /// Updates the address of a sentinel in all groups, and reconnects.
    ///
    /// redis: sentinelUpdateSentinelAddressInAllMasters @7.0.15
    pub(super) fn update_address_everywhere(&mut self, cx: &mut Cx<'_>, x: InstanceId) {
        use crate::trace::sentinel::{Detail, Kind};
        let addr = self.instances[x].addr;
        let host = self.instances[x].host;
        let id = self.instances[x].runid.clone();
        let mut updated = 0;
        for g in self.order.clone() {
            let Some(found) = self.peer(g, id.as_deref(), None) else { continue };
            self.close_link(cx, self.instances[found].link);
            if found != x {
                self.instances[found].addr = addr;
                self.instances[found].host = host;
                self.instances[found].peer.last_hello_text = None;
                updated += 1;
            }
        }
        if updated > 0 {
            self.event(cx, Kind::AddressUpdate, Some(x), Detail::Matching(updated));
        }
    }

    /// Closes the connections to a master and its replicas, to force reauthentication. redis:
    /// dropInstanceConnections @7.0.15
    pub(super) fn drop_connections(&mut self, cx: &mut Cx<'_>, g: super::state::GroupId) {
        for x in [self.groups[g].me].into_iter().chain(self.groups[g].replicas.clone()) {
            self.close_link(cx, self.instances[x].link);
        }
    }

    /// redis: sentinelDropConnections @7.0.15
    pub(super) fn drop_peer_connections(&mut self, cx: &mut Cx<'_>) {
        for g in self.order.clone() {
            for x in self.groups[g].sentinels.clone() {
                let link = self.instances[x].link;
                if !self.links[link].disconnected {
                    self.close_pubsub(cx, link);
                    self.close_commands(cx, link);
                }
            }
        }
    }
}
