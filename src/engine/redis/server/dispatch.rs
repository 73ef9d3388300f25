//! Command dispatch: lookup, checks, redirection, queueing in transactions, and execution.

use super::command::{
    Caller, CommandFlags, ResolvedCommand, Spec, clip, find, lookup, value_to_send,
};
use super::commands::observe::redacted_args;
use super::commands::{absent::unsupported_error, error, one_line_error};
use super::memory::OOM;
use super::sessions::{Client, Transaction};
use super::{
    Bytes, Command, ConnId, Cx, Effect, Fact, LinkState, Message, Server, Value, key_slot,
};
use crate::base::Release;
use crate::params::{LocalAction, LogLevel};
use crate::redis::catalog::changes::has_gained_loading;
use crate::redis::renamed::Renamed;
use crate::redis::users::{DEFAULT, Denial};
use crate::redis::{Input, machine::Machine, pubsub::subscriber_error, rules::Texts};
use crate::resp::{Protocol, quote_if_odd};
use crate::trace::Level;

enum Dispatch {
    /// The command was rejected or queued, with this reply.
    Answer(Value),
    /// The command was executed. Its reply may be deferred.
    Ran(Option<Value>),
    /// The command is deferred until the pause ends.
    Postponed,
}

/// The state of a client when its command arrives.
#[derive(Clone, Copy)]
struct Sender {
    conn: ConnId,
    in_multi: bool,
    authenticated: bool,
    /// Whether it is the source of slots that this node imports.
    is_import: bool,
}

/// An error quotes at most this many bytes of a request's name, and of its arguments.
const MAX_QUOTED: usize = 128;
const DEBUG_NOT_ALLOWED: &str = "ERR DEBUG command not allowed. If the enable-debug-command \
                                 option is set to \"local\", you can run it from a local \
                                 connection, otherwise you need to set this option in the \
                                 configuration file, and then restart the server.";
pub const NOREPLICAS: &str = "NOREPLICAS Not enough good replicas to write.";

impl Server {
    /// Returns the CPU time needed to process an input, in ns, excluding any that its handler adds
    /// with [`Cx::block_for`].
    pub fn input_cpu_ns(&self, machine: &Machine, input: &Input) -> u64 {
        let line = |level| if self.conf.loglevel <= level { machine.line_ns } else { 0 };
        match input {
            Input::Accepted { .. } => machine.accept_ns + line(LogLevel::Verbose),
            Input::Closed { .. } => machine.close_ns + line(LogLevel::Verbose),
            // At level `debug`, Redis logs two lines for a packet and one for each gossip entry.
            Input::Message { message: Message::Bus(packet), .. } => {
                machine.packet_ns + (2 + packet.gossip().len() as u64) * line(LogLevel::Debug)
            }
            Input::Message { message: Message::Request(words), .. } => {
                self.command_cpu_ns(machine, words.first().and_then(|name| lookup(name)))
            }
            _ => 0,
        }
    }

    /// Returns the CPU time that a command takes, in ns.
    pub(super) fn command_cpu_ns(&self, machine: &Machine, spec: Option<&Spec>) -> u64 {
        match spec {
            Some(spec) if spec.name == "info" => machine.info_ns,
            Some(spec) if spec.has_any(CommandFlags::WRITE) => {
                machine.request_ns + machine.feed_ns * self.repl.replicas.len() as u64
            }
            _ => machine.request_ns,
        }
    }

    /// Executes a client's request, or queues it if the client is blocked.
    ///
    /// redis: readQueryFromClient, processInputBuffer @7.0.15
    pub(super) fn handle_request(&mut self, cx: &mut Cx<'_>, conn: ConnId, args: &Command) {
        match self.client_mut(conn) {
            Some(client) if client.blocked || !client.pending.is_empty() => {
                client.pending.push_back(args.clone())
            }
            _ => self.execute(cx, conn, args),
        }
    }

    /// Executes a client's request and sends the reply, unless the reply is deferred.
    ///
    /// redis: processCommandAndResetClient, resetClient @7.0.15
    pub(super) fn execute(&mut self, cx: &mut Cx<'_>, conn: ConnId, sent: &Command) {
        if sent.is_empty() {
            return;
        }
        let renamed = &self.sessions.access.renamed;
        let resolved;
        let known = if renamed.is_empty() {
            Some(sent)
        } else {
            resolved = renamed.resolve(sent);
            resolved.as_ref()
        };
        let args = known.unwrap_or(sent);
        let name = &args[0];
        if cx.trace.keeps(Level::Packet) {
            self.trace_request(cx, conn, args);
        }
        let found =
            known.and_then(|args| find(args)).filter(|found| found.exists_in(cx.rules.version));
        let effects = cx.out.len();
        let sender = self.begin_command(cx, conn, found);
        let dispatch = self.process(cx, sender, found, args, sent);
        let offset = self.repl.offset;
        if let Some(client) = self.client_mut(conn) {
            if matches!(dispatch, Dispatch::Ran(_)) {
                client.write_offset = offset;
            }
            // ASKING only applies to the next command or transaction.
            if client.asking
                && client.multi.is_none()
                && !client.blocked
                && !name.eq_ignore_ascii_case(b"asking")
            {
                client.asking = false;
            }
        }
        match dispatch {
            Dispatch::Answer(value) | Dispatch::Ran(Some(value)) if sender.is_import => {
                if let Value::Error(error) = &value {
                    self.stats.count_error(error);
                    let name = found.map_or_else(|| "<unknown>".into(), |found| found.full_name());
                    self.handle_import_error(cx, conn, &name, args, error);
                }
            }
            Dispatch::Answer(value) | Dispatch::Ran(Some(value)) => self.reply(cx, conn, value),
            Dispatch::Ran(None) | Dispatch::Postponed => {}
        }
        if cx.rules.texts.own_messages_follow && self.sessions.pubsub.is_subscribed(conn) {
            // Move any messages that the client published to itself so that they follow the reply.
            // The sort is stable, so other effects keep their order.
            let is_own =
                |e: &Effect| matches!(e, Effect::Send(to, Message::Published(_), _) if *to == conn);
            cx.out[effects..].sort_by_key(is_own);
        }
        self.after_command(cx, conn, name);
        self.db.select(0);
    }

    fn trace_request(&self, cx: &mut Cx<'_>, conn: ConnId, args: &Command) {
        if let Some(client) = self.client(conn) {
            let from = client.peer.ip;
            cx.note(Level::Packet, || {
                let words: Vec<String> =
                    redacted_args(args).iter().map(|w| quote_if_odd(w)).collect();
                Fact::CommandRead { from, text: words.join(" ").into() }
            });
        }
    }

    /// redis: addReply, afterErrorReply @7.0.15
    pub(super) fn reply(&mut self, cx: &mut Cx<'_>, conn: ConnId, value: Value) {
        self.count_errors(&value);
        if self.sessions.mutes.is_empty() || !self.is_reply_suppressed(conn) {
            cx.send(conn, Message::Reply(value));
        }
    }

    fn count_errors(&mut self, value: &Value) {
        match value {
            Value::Error(text) => self.stats.count_error(text),
            // A transaction replies with an array, which can contain errors.
            Value::Array(items) if items.iter().any(Value::is_error) => {
                for item in items {
                    self.count_errors(item);
                }
            }
            _ => {}
        }
    }

    /// Runs a command if it passes the checks, which are made in the same order as in Redis.
    /// `sent` differs from `args` only if the command has been renamed.
    ///
    /// redis: processCommand @7.0.15
    fn process(
        &mut self,
        cx: &mut Cx<'_>,
        sender: Sender,
        found: Option<ResolvedCommand>,
        args: &Command,
        sent: &Command,
    ) -> Dispatch {
        let conn = sender.conn;
        let Some(found) = found else {
            let error = unknown_command(cx, &self.sessions.access.renamed, sent);
            return self.reject(conn, None, error);
        };
        let spec = found.spec;
        if let Some(error) = self.request_error(cx, sender, &found, args) {
            return self.reject(conn, Some(spec), error);
        }
        let transaction = if spec.is_exec() {
            self.client(conn).and_then(|client| client.multi.as_deref())
        } else {
            None
        };
        let own_flags = self.effective_flags(cx, &found, args);
        let flags = CombinedFlags::single(own_flags).with_queued(transaction);
        let has_keys = !spec.keys.is_empty() || transaction.is_some();
        if has_keys && !sender.is_import && !self.can_skip_redirect(spec, args) {
            let alone = transaction.is_none().then_some((spec, &**args));
            let queue = transaction.map_or(&[][..], |transaction| &transaction.queue);
            let commands = queue.iter().map(|(found, args)| (found.spec, &**args)).chain(alone);
            if let Some(redirect) = self.redirect(cx, spec, commands, flags, conn) {
                self.record_redirect(cx, conn, spec, args, &redirect);
                return Dispatch::Answer(redirect);
            }
        }
        if let Some(error) = self.execution_error(cx, sender, &found, flags) {
            return self.reject(conn, Some(spec), error);
        }
        if self.is_paused(cx.now.ms()) && self.must_postpone(cx.now.ms(), sender, flags) {
            self.postpone(conn, sent);
            return Dispatch::Postponed;
        }
        if sender.in_multi
            && !matches!(spec.name, "exec" | "discard" | "multi" | "watch" | "quit" | "reset")
        {
            self.queue_command(conn, found, args, own_flags);
            return Dispatch::Answer(Value::status("QUEUED"));
        }
        if sender.is_import {
            return Dispatch::Ran(self.call_imported(cx, conn, spec, args));
        }
        let reply = self.call(cx, Caller { conn, is_master: false }, spec, args);
        if self.migration.is_none() {
            self.propagate_pending(!spec.has_any(CommandFlags::ARBITRARY));
        }
        if spec.has_any(CommandFlags::WRITE)
            && let Some(reply) = &reply
        {
            self.trace_write(cx, reply, || first_slot(spec, args));
        }
        Dispatch::Ran(reply)
    }

    /// Records the client's activity, and selects its database.
    fn begin_command(
        &mut self,
        cx: &Cx<'_>,
        conn: ConnId,
        found: Option<ResolvedCommand>,
    ) -> Sender {
        let is_import = self.slot_migrations.imports_over(conn);
        let Some(client) = self.client_mut(conn) else {
            self.db.select(0);
            return Sender { conn, in_multi: false, authenticated: true, is_import };
        };
        client.last_io = cx.now.unix();
        client.last_command = found;
        let Client { db, authenticated, .. } = *client;
        let in_multi = client.multi.is_some();
        self.db.select(db);
        Sender { conn, in_multi, authenticated, is_import }
    }

    /// Returns the error if the request is malformed, or if this client may not send it.
    fn request_error(
        &mut self,
        cx: &mut Cx<'_>,
        sender: Sender,
        found: &ResolvedCommand,
        args: &Command,
    ) -> Option<Value> {
        let spec = found.spec;
        if !found.accepts_arity(args.len(), cx.release()) {
            return Some(wrong_arity(cx, found, args));
        }
        if spec.has_any(CommandFlags::PROTECTED) && !self.allows_debug(sender.conn) {
            return Some(Value::error(DEBUG_NOT_ALLOWED));
        }
        if !sender.authenticated
            && let Some(error) = self.reject_unauthenticated(cx, sender.conn, spec)
        {
            return Some(error);
        }
        if let Some(why) = self.acl_error(cx, sender.conn, found, args, Denial::text) {
            return Some(Value::error(format!("NOPERM {why}")));
        }
        if !self.sessions.forced_errors.is_empty()
            && let Some(error) = self.sessions.forced_errors.get(spec.name)
        {
            return Some(Value::error(error.as_str()));
        }
        if sender.in_multi && spec.has_any(CommandFlags::NO_MULTI) {
            return Some(Value::error("ERR Command not allowed inside a transaction"));
        }
        None
    }

    /// Returns a command's flags, as changed by the shebang of its script or by the release.
    fn effective_flags(
        &self,
        cx: &Cx<'_>,
        found: &ResolvedCommand,
        args: &Command,
    ) -> CommandFlags {
        let mut flags = found.spec.flags;
        if flags.contains(CommandFlags::SCRIPT) {
            flags = self.scripts.props_of(found.spec, args);
        }
        if self.loading && has_gained_loading(&found.full_name(), cx.release()) {
            flags |= CommandFlags::LOADING;
        }
        flags
    }

    /// Counts a redirected command as rejected, and fails its transaction.
    fn record_redirect(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        spec: &'static Spec,
        args: &Command,
        redirect: &Value,
    ) {
        if spec.has_any(CommandFlags::WRITE) {
            self.trace_write(cx, redirect, || first_slot(spec, args));
        }
        self.stats.calls_mut(spec).rejected += 1;
        if spec.is_exec() {
            self.discard_transaction(conn);
        } else {
            self.flag_transaction(conn);
        }
    }

    /// Returns the error if a valid request cannot run in the current state of the server or the
    /// connection.
    fn execution_error(
        &mut self,
        cx: &mut Cx<'_>,
        sender: Sender,
        found: &ResolvedCommand,
        flags: CombinedFlags,
    ) -> Option<Value> {
        let spec = found.spec;
        if self.conf.maxmemory != 0
            && (!sender.is_import || cx.rules.cluster.import_checks_memory)
            && self.lacks_memory_for(cx.now.ms(), spec, flags, sender.in_multi)
        {
            return Some(Value::error(OOM));
        }
        // An import must be obeyed like a master: the process either exits or goes on.
        if (flags.has(CommandFlags::WRITE) || spec.name == "ping")
            && let Some(error) = self.disk_error()
            && (!sender.is_import || self.handle_replica_disk_error(cx))
        {
            return Some(Value::error(error));
        }
        if let Some(error) = self.state_error(&cx.rules.texts, sender.conn, flags) {
            return Some(Value::error(error));
        }
        if self.is_resp2_subscriber(sender.conn) {
            return subscriber_error(&found.full_name());
        }
        None
    }

    /// Returns an error, formatted by `text`, if the ACL does not allow the client's user to run
    /// the command.
    pub(crate) fn acl_error(
        &self,
        cx: &Cx<'_>,
        conn: ConnId,
        found: &ResolvedCommand,
        args: &Command,
        text: fn(Denial, &str, &str, Release) -> String,
    ) -> Option<String> {
        let users = &self.sessions.access.users;
        if !users.has_restricted_user || found.spec.has_any(CommandFlags::NO_AUTH) {
            return None;
        }
        let user = self.client(conn)?.user.as_deref().unwrap_or(DEFAULT);
        let command = found.full_name();
        let denial = users.denial(user, &command, args, &found.spec.keys_with_flags(args))?;
        Some(text(denial, user, &command, cx.release()))
    }

    /// Forces `command` to fail with `error` from now on. `None` restores its normal behaviour.
    pub fn force_error(&mut self, command: &str, error: Option<&str>) {
        let command = command.to_ascii_lowercase();
        match error {
            Some(error) => self.sessions.forced_errors.insert(command, error.to_string()),
            None => self.sessions.forced_errors.remove(&command),
        };
    }

    /// Returns whether the command must be postponed because clients are paused.
    ///
    /// redis: processCommand @7.0.15
    fn must_postpone(&self, now_ms: u64, sender: Sender, flags: CombinedFlags) -> bool {
        let asked = self.sessions.client_pause.until_ms.is_some_and(|until| now_ms < until);
        // On an import's connection, CLUSTER SYNCSLOTS is replicated too.
        let replicates =
            sender.is_import || flags.has(CommandFlags::WRITE | CommandFlags::MAY_REPLICATE);
        let waits = replicates || (asked && self.sessions.client_pause.all);
        waits && !self.repl.replicas.iter().any(|replica| replica.conn == sender.conn)
    }

    /// Returns the error if the server, in its current state, must refuse a command with these
    /// flags from this client.
    pub(crate) fn state_error(
        &self,
        texts: &Texts,
        conn: ConnId,
        flags: CombinedFlags,
    ) -> Option<&'static str> {
        if let Some(error) = self.server_state_error(texts, flags) {
            return Some(error);
        }
        let keyspace = flags.has(CommandFlags::WRITE | CommandFlags::READONLY);
        let is_replica = || {
            self.repl.replicas.iter().any(|replica| replica.conn == conn)
                || self.sessions.monitors.contains(&conn)
        };
        (keyspace && is_replica()).then_some("ERR Replica can't interact with the keyspace")
    }

    /// Like [`Server::state_error`], for the errors that every client gets.
    pub(super) fn server_state_error(
        &self,
        texts: &Texts,
        flags: CombinedFlags,
    ) -> Option<&'static str> {
        let write = flags.has(CommandFlags::WRITE);
        let replica = self.repl.is_replica();
        if write && !replica && self.lacks_good_replicas() {
            return Some(NOREPLICAS);
        }
        if write && replica && self.conf.replica_read_only {
            return Some("READONLY You can't write against a read only replica.");
        }
        if self.refuses_stale_reads() && flags.lacks(CommandFlags::STALE) {
            return Some(
                "MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.",
            );
        }
        if self.loading && flags.lacks(CommandFlags::LOADING) {
            return Some(texts.loading_error);
        }
        if self.is_loading_async() && flags.has(CommandFlags::NO_ASYNC_LOADING) {
            return Some(texts.loading_error);
        }
        None
    }

    pub(super) fn lacks_good_replicas(&self) -> bool {
        self.conf.min_replicas_max_lag > 0
            && self.good_replicas < self.conf.min_replicas_to_write as usize
    }

    /// Returns whether this replica has lost its link to the master and is configured not to serve
    /// stale data.
    pub fn refuses_stale_reads(&self) -> bool {
        let connected = self.repl.state == LinkState::Connected;
        self.repl.is_replica() && !connected && !self.conf.replica_serve_stale_data
    }

    /// Rejects a command. Inside MULTI, this makes the later EXEC fail. If the command is EXEC
    /// itself, the transaction is discarded.
    ///
    /// redis: rejectCommand, rejectCommandSds, execCommandAbort @7.0.15
    fn reject(&mut self, conn: ConnId, spec: Option<&'static Spec>, error: Value) -> Dispatch {
        if let Some(spec) = spec {
            self.stats.calls_mut(spec).rejected += 1;
        }
        if !spec.is_some_and(Spec::is_exec) {
            self.flag_transaction(conn);
            return Dispatch::Answer(error);
        }
        self.discard_transaction(conn);
        let why = error.as_str().unwrap_or_default();
        let why = why.strip_prefix("ERR ").unwrap_or(why);
        Dispatch::Answer(Value::error(format!("EXECABORT Transaction discarded because of: {why}")))
    }

    /// Executes a command and propagates it if it changed data. Returns the reply, if there is one
    /// to send now.
    ///
    /// redis: server.c call @7.0.15
    pub(crate) fn call(
        &mut self,
        cx: &mut Cx<'_>,
        caller: Caller,
        spec: &'static Spec,
        args: &Command,
    ) -> Option<Value> {
        let needs_cluster = spec.has_any(CommandFlags::CLUSTER)
            && !(cx.rules.texts.readonly_anywhere
                && ["readonly", "readwrite"].contains(&spec.name));
        if needs_cluster && !self.cluster_enabled {
            self.stats.commands += 1;
            let calls = self.stats.calls_mut(spec);
            calls.executed += 1;
            calls.failed += 1;
            return Some(error("This instance has cluster support disabled"));
        }
        let before = self.dirty;
        self.rewritten = None;
        self.force_propagation = false;
        self.db.now_unix = cx.now.unix() as u32;
        let effects = cx.out.len();
        let reply = value_to_send((spec.run)(self, cx, caller, args));
        if cx.out.len() > effects || self.is_observed() {
            self.observe(cx, caller, spec, args, effects);
        }
        self.stats.commands += 1;
        let calls = self.stats.calls_mut(spec);
        calls.executed += 1;
        calls.failed += u64::from(reply.as_ref().is_some_and(Value::is_error));
        if self.dirty > before && self.repl.is_replica() && !caller.is_master {
            self.remember_own_expiries(spec.keys_of(args));
        }
        // A replica relays its master's stream unchanged, so only its AOF needs these commands.
        let wanted = !caller.is_master || self.persist.aof.enabled;
        // Commands inside a transaction or script are propagated individually, so EXEC and EVAL
        // themselves are not.
        let alone = !spec.is_exec() && !spec.has_any(CommandFlags::SCRIPT);
        if wanted && (self.dirty > before || self.force_propagation) && alone {
            let command = self.rewritten.take().unwrap_or_else(|| args.clone());
            self.propagate(command);
        }
        reply
    }

    /// Returns whether the client is in RESP2 subscriber mode, which allows only a few commands.
    pub(super) fn is_resp2_subscriber(&self, conn: ConnId) -> bool {
        self.sessions.pubsub.is_subscribed(conn)
            && self.client(conn).is_some_and(|client| client.protocol == Protocol::Resp2)
    }

    /// Returns the error for a client that is not authenticated, or `None` if it may run the
    /// command. Disconnects the client if protected mode rejects it.
    fn reject_unauthenticated(
        &mut self,
        cx: &mut Cx<'_>,
        conn: ConnId,
        spec: &Spec,
    ) -> Option<Value> {
        let from = self.client(conn)?.peer.ip;
        let (refusal, ends) =
            self.sessions.access.rejection(&self.conf, self.ip, from, spec.name)?;
        if ends {
            cx.send(conn, Message::Reply(refusal.clone()));
            cx.close(conn);
            self.client_closed(cx, conn);
        }
        Some(refusal)
    }

    /// redis: allowProtectedAction @7.0.15
    fn allows_debug(&self, conn: ConnId) -> bool {
        match self.conf.enable_debug_command {
            LocalAction::Yes => true,
            LocalAction::Local => self.is_local(conn),
            LocalAction::No => false,
        }
    }

    /// Returns whether the client is on this host.
    ///
    /// redis: islocalClient @7.0.15
    /// deviates: compares the addresses, because simulated hosts have no loopback interface.
    pub(super) fn is_local(&self, conn: ConnId) -> bool {
        self.client(conn).is_some_and(|client| client.peer.ip == self.ip)
    }
}

pub(super) fn first_slot(spec: &Spec, args: &Command) -> u16 {
    spec.keys_of(args).next().map_or(0, |k| key_slot(k))
}

/// The combined flags of a command and, for EXEC, its queued commands. `any` is their union and
/// `all` their intersection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct CombinedFlags {
    any: CommandFlags,
    all: CommandFlags,
}

impl CombinedFlags {
    /// Returns the flags of a single command, without queued commands.
    pub(crate) fn single(flags: CommandFlags) -> CombinedFlags {
        CombinedFlags { any: flags, all: flags }
    }
    fn with_queued(self, transaction: Option<&Transaction>) -> CombinedFlags {
        transaction.map_or(self, |transaction| CombinedFlags {
            any: self.any | transaction.any_flags,
            all: self.all & transaction.all_flags,
        })
    }
    /// Returns whether any of the commands has any of the flags in `flags`.
    pub(super) fn has(self, flags: CommandFlags) -> bool {
        self.any.intersects(flags)
    }
    /// Returns whether at least one of the commands lacks `flag`.
    pub(super) fn lacks(self, flag: CommandFlags) -> bool {
        !self.all.contains(flag)
    }
}

/// redis: commandCheckExistence @7.0.15
pub(super) fn unknown_command(cx: &Cx<'_>, renamed: &Renamed, args: &Command) -> Value {
    let Some(resolved) = renamed.resolve(args) else { return error(&unknown_command_text(args)) };
    let is_container = lookup(&resolved[0]).is_some_and(|spec| !spec.subs.is_empty());
    let text = match (unsupported_error(&resolved, cx.release()), args.get(1)) {
        (Some(text), _) => text,
        (None, Some(_)) if is_container && cx.rules.texts.one_error_for_words => {
            old_subcommand_error(args)
        }
        (None, Some(name)) if is_container => {
            let container = clip(&args[0], MAX_QUOTED).to_uppercase();
            format!("unknown subcommand '{}'. Try {container} HELP.", clip(name, MAX_QUOTED))
        }
        (None, _) => unknown_command_text(args),
    };
    one_line_error(&text)
}

/// The error for a command that does not exist. redis: commandCheckExistence @7.0.15
pub(crate) fn unknown_command_text(args: &[Bytes]) -> String {
    let mut beginning = String::new();
    for word in &args[1..] {
        if beginning.len() >= MAX_QUOTED {
            break;
        }
        beginning.push_str(&format!("'{}' ", clip(word, MAX_QUOTED - beginning.len())));
    }
    format!(
        "unknown command '{}', with args beginning with: {beginning}",
        clip(&args[0], MAX_QUOTED)
    )
}

/// redis: commandCheckArity, addReplyErrorArity @7.0.15
fn wrong_arity(cx: &Cx<'_>, found: &ResolvedCommand, args: &Command) -> Value {
    let name = found.full_name();
    if cx.rules.texts.one_error_for_words && name.contains('|') {
        return error(&old_subcommand_error(args));
    }
    error(&format!("wrong number of arguments for '{name}' command"))
}

/// Returns Redis 6.2's error for an unknown subcommand or a wrong argument count.
fn old_subcommand_error(args: &Command) -> String {
    let container = clip(&args[0], MAX_QUOTED).to_uppercase();
    let name = clip(&args[1], MAX_QUOTED);
    format!("Unknown subcommand or wrong number of arguments for '{name}'. Try {container} HELP.")
}
