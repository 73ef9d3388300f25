//! Connections to monitored instances: one for commands and, for masters and replicas, one for
//! Pub/Sub.

use super::state::LinkId;
use super::{
    ConnId, Cx, Detail, GroupId, HELLO_CHANNEL, InstanceId, Kind, Message, Ms, Pending, Sentinel,
    Value, Watched, time_since,
};
use crate::redis::request::{Command, request};

/// The tag bit that marks connections opened by this process.
const OUTBOUND_TAG: u32 = 0x4000_0000;

fn link_tag(link: LinkId, pubsub: bool) -> u32 {
    OUTBOUND_TAG | link.0 << 1 | u32::from(pubsub)
}

/// Returns the link that a connection with this tag belongs to, and whether it is the link's
/// Pub/Sub connection.
pub(super) fn unpack(tag: u32) -> Option<(LinkId, bool)> {
    (tag & OUTBOUND_TAG != 0).then_some((LinkId((tag & !OUTBOUND_TAG) >> 1), tag & 1 == 1))
}

impl Sentinel {
    /// Opens missing connections to an instance, at most once per ping period.
    ///
    /// redis: sentinelReconnectInstance @7.0.15
    /// deviates: a connection attempt never fails immediately, even if there is no route to the
    /// address.
    pub(super) fn reconnect(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, now: Ms) {
        let instance = &mut self.instances[instance_id];
        let id = instance.link;
        let kind = instance.kind;
        let link = &mut self.links[id];
        if !link.disconnected
            || instance.addr.port == 0
            || time_since(link.last_reconnect, now) < self.periods.ping
        {
            return;
        }
        link.last_reconnect = Some(now);
        let is_closed = link.command_conn.is_none();
        let host = instance.host;
        let port = i64::from(instance.addr.port);
        if is_closed && self.settings.resolve_hostnames && cx.rules.sentinel.names_again {
            // The host name may now resolve to a different address.
            if let Ok(found) = self.resolve(cx, &host.to_string(), port, false) {
                self.instances[instance_id].addr = found;
            }
        }
        let addr = self.instances[instance_id].addr;
        let link = &mut self.links[id];
        if link.command_conn.is_none() {
            link.command_conn = Some(cx.connect(addr, link_tag(id, false)));
            link.pending = 0;
            link.replies.clear();
            link.command_conn_time = now;
            self.authenticate(cx, instance_id, false);
            self.set_client_name(cx, instance_id, false);
            self.send_ping(cx, instance_id, now);
        }
        let link = &mut self.links[id];
        if kind != Watched::Sentinel && link.pubsub_conn.is_none() {
            link.pubsub_conn = Some(cx.connect(addr, link_tag(id, true)));
            link.pubsub_replies = 0;
            link.pubsub_conn_time = now;
            self.authenticate(cx, instance_id, true);
            self.set_client_name(cx, instance_id, true);
            if let Some(conn) = self.links[id].pubsub_conn {
                cx.send(
                    conn,
                    Message::Request(
                        self.mapped_request(instance_id, &["SUBSCRIBE", HELLO_CHANNEL]),
                    ),
                );
            }
        }
        let link = &mut self.links[id];
        if link.command_conn.is_some() && (kind == Watched::Sentinel || link.pubsub_conn.is_some())
        {
            link.disconnected = false;
        }
    }

    /// Returns the name to use for `command` on this instance, after applying the group's
    /// `rename-command` settings.
    ///
    /// redis: sentinelInstanceMapCommand @7.0.15
    pub(super) fn map_command<'a>(&'a self, instance_id: InstanceId, command: &'a str) -> &'a str {
        let renamed = &self.group_of(instance_id).renamed;
        renamed
            .iter()
            .find(|(old, _)| old.eq_ignore_ascii_case(command))
            .map_or(command, |(_, new)| new)
    }

    fn mapped_request(&self, instance_id: InstanceId, words: &[&str]) -> Command {
        request(&[&[self.map_command(instance_id, words[0])], &words[1..]].concat())
    }

    /// Sends a command. `on_reply` says how to process the reply.
    pub(super) fn send(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        on_reply: Pending,
        words: &[&str],
    ) {
        self.send_command(cx, instance_id, on_reply, self.mapped_request(instance_id, words));
    }

    /// Sends a command whose reply is ignored.
    pub(super) fn instruct(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, words: &[&str]) {
        self.send(cx, instance_id, Pending::Discard, words);
    }

    pub(super) fn send_command(
        &mut self,
        cx: &mut Cx<'_>,
        instance_id: InstanceId,
        on_reply: Pending,
        words: Command,
    ) {
        let link = self.link_mut(instance_id);
        let Some(conn) = link.command_conn else { return };
        link.replies.push_back(on_reply);
        link.pending += 1;
        cx.send(conn, Message::Request(words));
    }

    fn send_on_pubsub(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, words: &[&str]) {
        let words = self.mapped_request(instance_id, words);
        let link = self.link_mut(instance_id);
        let Some(conn) = link.pubsub_conn else { return };
        link.pubsub_replies += 1;
        link.pending += 1;
        cx.send(conn, Message::Request(words));
    }

    /// redis: sentinelSendAuthIfNeeded @7.0.15
    fn authenticate(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, pubsub: bool) {
        let group = self.group_of(instance_id);
        let (user, pass) = match self.instances[instance_id].kind {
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
            self.send_on_pubsub(cx, instance_id, &words)
        } else {
            self.instruct(cx, instance_id, &words)
        }
    }

    /// redis: sentinelSetClientName @7.0.15
    fn set_client_name(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId, pubsub: bool) {
        let id: String = self.myid.chars().take(8).collect();
        let name = format!("sentinel-{id}-{}", if pubsub { "pubsub" } else { "cmd" });
        let words = ["CLIENT", "SETNAME", &name];
        if pubsub {
            self.send_on_pubsub(cx, instance_id, &words)
        } else {
            self.instruct(cx, instance_id, &words)
        }
    }

    /// Processes a message or a reply on a Pub/Sub connection.
    pub(super) fn receive_on_pubsub(
        &mut self,
        cx: &mut Cx<'_>,
        link_id: LinkId,
        conn: ConnId,
        input: Result<&Command, &Value>,
    ) {
        let Some(link) = self.links.get_mut(link_id).filter(|link| link.pubsub_conn == Some(conn))
        else {
            return;
        };
        if link.pubsub_replies > 0 {
            link.pubsub_replies -= 1;
            link.pending -= 1;
            return;
        }
        link.pubsub_last_activity = Some(cx.now.ms() as Ms);
        match input.map(|message| &**message) {
            Ok([kind, _, hello]) if kind == b"message" => self.receive_hello(cx, hello),
            // SUBSCRIBE failed. hiredis closes a connection after an unexpected error.
            Err(reply) if reply.is_error() => self.close_pubsub_conn(cx, link_id),
            _ => {}
        }
    }

    /// Processes a reply on a command connection.
    pub(super) fn receive_reply(
        &mut self,
        cx: &mut Cx<'_>,
        link_id: LinkId,
        conn: ConnId,
        value: &Value,
    ) {
        let now = cx.now.ms() as Ms;
        let Some(link) = self.links.get_mut(link_id).filter(|link| link.command_conn == Some(conn))
        else {
            return;
        };
        let Some(on_reply) = link.replies.pop_front() else { return };
        link.pending -= 1;
        match on_reply {
            Pending::Publish(instance_id) if !value.is_error() => {
                self.instances[instance_id].last_hello_sent = now
            }
            Pending::Ping(instance_id) => self.receive_ping_reply(cx, instance_id, value, now),
            Pending::Info(instance_id) if !value.is_error() => {
                if let Some(text) = value.as_str() {
                    self.refresh_info(cx, instance_id, text, now);
                }
            }
            Pending::MasterDown(instance_id) => {
                self.receive_master_down_reply(cx, instance_id, value, now)
            }
            Pending::Discard | Pending::Publish(_) | Pending::Info(_) => {}
        }
    }

    /// Handles a connection that failed to open or was closed.
    ///
    /// redis: instanceLinkConnectionError @7.0.15
    pub(super) fn handle_link_error(&mut self, cx: &mut Cx<'_>, link_id: LinkId, conn: ConnId) {
        let Some(link) = self.links.get_mut(link_id) else { return };
        if link.command_conn == Some(conn) {
            link.command_conn = None;
            link.replies.clear();
        } else if link.pubsub_conn == Some(conn) {
            link.pubsub_conn = None;
        } else {
            return;
        }
        link.disconnected = true;
        if cx.cause.is_some() {
            // If the instance is later marked down, the trace cites this lost connection as the
            // cause.
            for &group_id in &self.group_order {
                for instance_id in self.groups[group_id].members() {
                    if self.instances[instance_id].link == link_id {
                        self.instances[instance_id].cause = cx.cause;
                    }
                }
            }
        }
    }

    /// redis: instanceLinkCloseConnection @7.0.15
    pub(super) fn close_command_conn(&mut self, cx: &mut Cx<'_>, link_id: LinkId) {
        let link = &mut self.links[link_id];
        if let Some(conn) = link.command_conn.take() {
            link.pending = 0;
            link.replies.clear();
            link.disconnected = true;
            cx.close(conn);
        }
    }

    /// redis: instanceLinkCloseConnection @7.0.15
    pub(super) fn close_pubsub_conn(&mut self, cx: &mut Cx<'_>, link_id: LinkId) {
        let link = &mut self.links[link_id];
        if let Some(conn) = link.pubsub_conn.take() {
            link.disconnected = true;
            cx.close(conn);
        }
    }

    pub(super) fn close_link(&mut self, cx: &mut Cx<'_>, link: LinkId) {
        self.close_command_conn(cx, link);
        self.close_pubsub_conn(cx, link);
    }

    /// Releases a link, and closes its connections if no other group uses it. Otherwise,
    /// outstanding replies for `instance_id` are ignored.
    ///
    /// redis: releaseInstanceLink @7.0.15
    pub(super) fn release_link(
        &mut self,
        cx: &mut Cx<'_>,
        link_id: LinkId,
        instance_id: Option<InstanceId>,
    ) {
        let link = &mut self.links[link_id];
        link.refcount -= 1;
        if link.refcount == 0 {
            self.close_link(cx, link_id);
            self.links.remove(link_id);
            return;
        }
        for on_reply in link
            .replies
            .iter_mut()
            .filter(|on_reply| instance_id.is_some() && on_reply.instance() == instance_id)
        {
            *on_reply = Pending::Discard;
        }
    }

    /// Reuses another group's link to the same sentinel, if there is one.
    ///
    /// redis: sentinelTryConnectionSharing @7.0.15
    pub(super) fn share_link(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        let group = self.instances[instance_id].group;
        if self.link(instance_id).refcount > 1 {
            return;
        }
        let Some(id) = self.instances[instance_id].runid.clone() else {
            return;
        };
        let mut others = self.group_order.iter().filter(|&&group_id| group_id != group);
        let Some(found) = others.find_map(|&group_id| self.find_peer(group_id, Some(&id), None))
        else {
            return;
        };
        let shared = self.instances[found].link;
        self.release_link(cx, self.instances[instance_id].link, None);
        self.links[shared].refcount += 1;
        self.instances[instance_id].link = shared;
    }

    /// Updates the address of a sentinel in all groups, and reconnects.
    ///
    /// redis: sentinelUpdateSentinelAddressInAllMasters @7.0.15
    pub(super) fn update_address_everywhere(&mut self, cx: &mut Cx<'_>, instance_id: InstanceId) {
        let addr = self.instances[instance_id].addr;
        let host = self.instances[instance_id].host;
        let id = self.instances[instance_id].runid.clone();
        let mut updated = 0;
        for group_id in self.group_order.clone() {
            let Some(found) = self.find_peer(group_id, id.as_deref(), None) else { continue };
            self.close_link(cx, self.instances[found].link);
            if found != instance_id {
                self.instances[found].addr = addr;
                self.instances[found].host = host;
                self.instances[found].peer.last_hello_text = None;
                updated += 1;
            }
        }
        if updated > 0 {
            self.emit_event(cx, Kind::AddressUpdate, Some(instance_id), Detail::Matching(updated));
        }
    }

    /// Closes the connections to a master and its replicas, to force reauthentication.
    ///
    /// redis: dropInstanceConnections @7.0.15
    pub(super) fn drop_connections(&mut self, cx: &mut Cx<'_>, group_id: GroupId) {
        for instance_id in Vec::from_iter(self.groups[group_id].servers()) {
            self.close_link(cx, self.instances[instance_id].link);
        }
    }

    /// redis: sentinelDropConnections @7.0.15
    pub(super) fn drop_peer_connections(&mut self, cx: &mut Cx<'_>) {
        for group_id in self.group_order.clone() {
            for instance_id in self.groups[group_id].sentinels.clone() {
                let link = self.instances[instance_id].link;
                if !self.links[link].disconnected {
                    self.close_pubsub_conn(cx, link);
                    self.close_command_conn(cx, link);
                }
            }
        }
    }
}
