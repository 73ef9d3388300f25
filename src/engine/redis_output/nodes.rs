//! Reads and writes CLUSTER NODES and nodes.conf.

use std::fmt;

use super::{Line, MAX_TEXT_ERRORS, TextError, split_lines};
use crate::base::wording::counted;
use crate::base::{Localized, localized, tr};
use crate::resp::split_words;
use crate::slot::SLOTS;

/// The distance from the client port to the default port of the cluster bus.
pub(super) const BUS_PORT_OFFSET: u16 = 10_000;

/// A node id: 40 characters from `a-z0-9`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NodeName([u8; 40]);

/// A node's flags. The constants are declared in the order Redis prints them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct NodeFlags(u8);

/// A line of CLUSTER NODES. Times are in Unix milliseconds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLine {
    pub name: NodeName,
    /// The node's IP address, or empty if unknown.
    pub ip: String,
    pub port: u16,
    /// Port of the cluster bus.
    pub cport: u16,
    /// The hostname that the node announces. Empty if there is none.
    pub hostname: String,
    /// Auxiliary fields that later versions add after the hostname, such as `shard-id=...`.
    pub aux: Vec<String>,
    pub flags: NodeFlags,
    pub master: Option<NodeName>,
    pub ping_sent: i64,
    pub pong_received: i64,
    pub epoch: u64,
    pub connected: bool,
    /// The node's slots, as inclusive ranges.
    pub slots: Vec<(u16, u16)>,
    /// Slots that are being migrated or imported, in the same order as in the line.
    pub open: Vec<OpenSlot>,
}

impl NodeLine {
    /// Returns the client port and whether it uses TLS. A TLS-only node reports its port in an
    /// auxiliary field.
    pub fn client_port(&self) -> (u16, bool) {
        let tls = self.aux.iter().find_map(|aux| aux.strip_prefix("tls-port=")?.parse().ok());
        match (self.port, tls) {
            (0, Some(port)) if port > 0 => (port, true),
            (port, _) => (port, false),
        }
    }

    /// Returns the bus port that the node has unless `cluster-port` is set.
    pub fn usual_bus_port(&self) -> u16 {
        self.port.saturating_add(BUS_PORT_OFFSET)
    }
}

/// A slot that is being migrated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OpenSlot {
    /// `[slot->-name]`
    Migrating(u16, NodeName),
    /// `[slot-<-name]`
    Importing(u16, NodeName),
}

impl OpenSlot {
    pub fn slot(self) -> u16 {
        let (OpenSlot::Migrating(slot, _) | OpenSlot::Importing(slot, _)) = self;
        slot
    }
}

/// The `vars` line of nodes.conf.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NodesVars {
    pub current_epoch: u64,
    pub last_vote_epoch: u64,
}

/// A parsed CLUSTER NODES reply or nodes.conf. Only nodes.conf has `vars`. `Display` formats it the
/// way Redis does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodesText {
    pub nodes: Vec<NodeLine>,
    pub vars: Option<NodesVars>,
}

/// Parses CLUSTER NODES or a nodes.conf. Returns up to [`MAX_TEXT_ERRORS`] errors. Most of them
/// would keep redis-server from starting.
///
/// deviates: Redis parses numbers with atoi, which reads `70x` as 70, and ignores a range that ends
/// before it begins; here both are errors. redis: cluster.c clusterLoadConfig @7.0.15
pub fn parse_nodes(text: impl AsRef<[u8]>) -> Result<NodesText, Vec<TextError>> {
    let lines = split_lines(text.as_ref()).map_err(|error| vec![error])?;
    let mut found = NodesText::default();
    let mut errors = Vec::new();
    for line in lines.iter().filter(|line| !line.text.trim().is_empty()) {
        if let Err(error) = read_line(line, &mut found) {
            errors.push(error);
        }
        if errors.len() == MAX_TEXT_ERRORS {
            break;
        }
    }
    if errors.is_empty() { Ok(found) } else { Err(errors) }
}

impl NodesText {
    /// Returns the line flagged `myself`, which describes the node that produced this output.
    pub fn myself(&self) -> Option<&NodeLine> {
        self.nodes.iter().find(|node| node.flags.has(NodeFlags::MYSELF))
    }

    pub fn node(&self, name: NodeName) -> Option<&NodeLine> {
        self.nodes.iter().find(|node| node.name == name)
    }

    /// Checks that redis-server would start with this nodes.conf. The error says why it would call
    /// the file corrupted, or fail an assertion. redis: cluster.c clusterLoadConfig @7.0.15
    pub fn check_loadable(&self) -> Result<(), String> {
        match self.nodes.iter().filter(|node| node.flags.has(NodeFlags::MYSELF)).count() {
            0 => Err("no line has the flag 'myself'".into()),
            1 => Ok(()),
            many => Err(format!("{many} lines have the flag 'myself'")),
        }
    }
}

impl NodeName {
    /// Parses 40 characters of `a-z0-9`. redis: cluster.c verifyClusterNodeId @7.0.15
    pub fn new(text: impl AsRef<[u8]>) -> Option<Self> {
        let bytes: [u8; 40] = text.as_ref().try_into().ok()?;
        bytes
            .iter()
            .all(|b| b.is_ascii_lowercase() || b.is_ascii_digit())
            .then_some(NodeName(bytes))
    }

    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.0).unwrap_or_default()
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

impl fmt::Debug for NodeName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "NodeName({self})")
    }
}

impl NodeFlags {
    pub const NONE: NodeFlags = NodeFlags(0);
    pub const MYSELF: NodeFlags = NodeFlags(1);
    pub const MASTER: NodeFlags = NodeFlags(2);
    pub const SLAVE: NodeFlags = NodeFlags(4);
    pub const PFAIL: NodeFlags = NodeFlags(8);
    pub const FAIL: NodeFlags = NodeFlags(16);
    pub const HANDSHAKE: NodeFlags = NodeFlags(32);
    pub const NOADDR: NodeFlags = NodeFlags(64);
    pub const NOFAILOVER: NodeFlags = NodeFlags(128);

    /// The flag names as Redis prints them, lowest bit first.
    pub const NAMES: [&str; 8] =
        ["myself", "master", "slave", "fail?", "fail", "handshake", "noaddr", "nofailover"];

    /// Returns whether all of `flags` are set.
    pub fn has(self, flags: NodeFlags) -> bool {
        self.0 & flags.0 == flags.0
    }

    /// Returns the union of both sets.
    #[must_use]
    pub fn with(self, flags: NodeFlags) -> NodeFlags {
        NodeFlags(self.0 | flags.0)
    }
}

/// redis: cluster.c representClusterNodeFlags @7.0.15
impl fmt::Display for NodeFlags {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let set_bits = (0..Self::NAMES.len()).filter(|bit| self.has(NodeFlags(1 << bit)));
        let mut words = set_bits.map(|bit| Self::NAMES[bit]);
        f.write_str(words.next().unwrap_or("noflags"))?;
        for word in words {
            write!(f, ",{word}")?;
        }
        Ok(())
    }
}

/// redis: cluster.c clusterGenNodeDescription @7.0.15
impl fmt::Display for NodeLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}:{}@{}", self.name, self.ip, self.port, self.cport)?;
        if !self.hostname.is_empty() || !self.aux.is_empty() {
            write!(f, ",{}", self.hostname)?;
        }
        for aux in &self.aux {
            write!(f, ",{aux}")?;
        }
        write!(f, " {} {}", self.flags, self.master.as_ref().map_or("-", NodeName::as_str))?;
        let state = if self.connected { "connected" } else { "disconnected" };
        write!(f, " {} {} {} {state}", self.ping_sent, self.pong_received, self.epoch)?;
        for &(first, last) in &self.slots {
            if first == last {
                write!(f, " {first}")?;
            } else {
                write!(f, " {first}-{last}")?;
            }
        }
        for open in &self.open {
            match open {
                OpenSlot::Migrating(slot, name) => write!(f, " [{slot}->-{name}]")?,
                OpenSlot::Importing(slot, name) => write!(f, " [{slot}-<-{name}]")?,
            }
        }
        Ok(())
    }
}

/// redis: cluster.c clusterGenNodesDescription, clusterSaveConfig @7.0.15
impl fmt::Display for NodesText {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for node in &self.nodes {
            writeln!(f, "{node}")?;
        }
        let Some(vars) = self.vars else { return Ok(()) };
        writeln!(
            f,
            "vars currentEpoch {} lastVoteEpoch {}",
            vars.current_epoch, vars.last_vote_epoch
        )
    }
}

pub(super) const PORT: Localized = localized("a port", "端口");
const EPOCH: Localized = localized("an epoch", "纪元");
const TIME: Localized = localized("a time in milliseconds", "毫秒时间");

fn read_line(line: &Line<'_>, found: &mut NodesText) -> Result<(), TextError> {
    // Redis splits these lines like commands, so unbalanced quotes are an error.
    if let Err(unbalanced) = split_words(line.text.as_bytes()) {
        return Err(line.error(
            unbalanced.open,
            1,
            tr!("this quote is not closed", "引号没有闭合"),
        ));
    }
    let words: Vec<&str> = line.text.split_ascii_whitespace().collect();
    if words[0].eq_ignore_ascii_case("vars") {
        found.vars = Some(read_vars(line, &words)?);
        return Ok(());
    }
    let Some((fields, slots)) = words.split_first_chunk() else {
        let message = tr!(
            "this line has {}, but a node needs at least 8: id, address, flags, master, ping sent, \
             pong received, epoch and link state",
            "这一行只有 {}，而一个节点至少有 8 个：id、地址、标志、主节点、PING 的发送时间、PONG \
             的接收时间、纪元、连接状态",
            counted(words.len(), "field", "个字段")
        );
        return Err(line.error_at(line.text.trim(), message));
    };
    found.nodes.push(read_node(line, fields, slots)?);
    Ok(())
}

fn read_vars(line: &Line<'_>, words: &[&str]) -> Result<NodesVars, TextError> {
    let mut vars = NodesVars { current_epoch: 0, last_vote_epoch: 0 };
    if words.len().is_multiple_of(2) {
        return Err(line.error_at(
            words[words.len() - 1],
            tr!("this variable has no value", "这个变量没有值"),
        ));
    }
    let (pairs, _) = words[1..].as_chunks();
    for [name, value] in pairs {
        let value = parse_number(line, value, EPOCH)?;
        if name.eq_ignore_ascii_case("currentEpoch") {
            vars.current_epoch = value;
        } else if name.eq_ignore_ascii_case("lastVoteEpoch") {
            vars.last_vote_epoch = value;
        }
        // Any other variable is skipped. Redis does the same, and logs a warning.
    }
    Ok(vars)
}

fn read_node(line: &Line<'_>, fields: &[&str; 8], slots: &[&str]) -> Result<NodeLine, TextError> {
    let &[name, address, flags, master, ping_sent, pong_received, epoch, link_state] = fields;
    let mut node = NodeLine {
        name: parse_name(line, name)?,
        ip: String::new(),
        port: 0,
        cport: 0,
        hostname: String::new(),
        aux: Vec::new(),
        flags: parse_flags(line, flags)?,
        master: match master {
            "-" => None,
            text => Some(parse_name(line, text)?),
        },
        ping_sent: parse_number(line, ping_sent, TIME)?,
        pong_received: parse_number(line, pong_received, TIME)?,
        epoch: parse_number(line, epoch, EPOCH)?,
        connected: parse_link_state(line, link_state)?,
        slots: Vec::new(),
        open: Vec::new(),
    };
    parse_address(line, address, &mut node)?;
    for &word in slots {
        if word.starts_with('[') {
            node.open.push(parse_open_slot(line, word)?);
        } else {
            node.slots.push(parse_slot_range(line, word)?);
        }
    }
    Ok(node)
}

/// Returns whether the link is connected.
fn parse_link_state(line: &Line<'_>, word: &str) -> Result<bool, TextError> {
    match word {
        "connected" => Ok(true),
        "disconnected" => Ok(false),
        _ => {
            let message = tr!(
                "not a link state: connected or disconnected",
                "不是有效的连接状态，应为 connected 或 disconnected"
            );
            Err(line.error_at(word, message))
        }
    }
}

/// Parses `ip:port[@cport][,hostname[,aux]...]`. The ip may contain colons or be empty.
fn parse_address(line: &Line<'_>, word: &str, node: &mut NodeLine) -> Result<(), TextError> {
    let mut parts = word.split(',');
    let host = parts.next().unwrap_or_default();
    node.hostname = parts.next().unwrap_or_default().into();
    node.aux = parts.map(str::to_string).collect();
    let Some((ip, ports)) = host.rsplit_once(':') else {
        return Err(line.error_at(
            word,
            tr!("not an address: ip:port@bus-port", "不是有效的地址，应写成 ip:port@bus-port"),
        ));
    };
    node.ip = ip.into();
    if let Some((port, cport)) = ports.split_once('@') {
        node.port = parse_number(line, port, PORT)?;
        node.cport = parse_number(line, cport, localized("a bus port", "总线端口"))?;
        return Ok(());
    }
    node.port = parse_number(line, ports, PORT)?;
    node.cport = node.port.checked_add(BUS_PORT_OFFSET).ok_or_else(|| {
        let message = tr!(
            "a port above 55535 needs an explicit bus port",
            "端口大于 55535 时必须写明总线端口"
        );
        line.error_at(ports, message)
    })?;
    Ok(())
}

pub(super) fn parse_flags(line: &Line<'_>, word: &str) -> Result<NodeFlags, TextError> {
    let mut flags = NodeFlags::NONE;
    for part in word.split(',').filter(|part| !part.eq_ignore_ascii_case("noflags")) {
        let Some(bit) = NodeFlags::NAMES.iter().position(|name| name.eq_ignore_ascii_case(part))
        else {
            let message = tr!(
                "not a flag: {} or noflags",
                "不是有效的标志，应为 `{}` 或 noflags",
                NodeFlags::NAMES.join(", ")
            );
            return Err(line.error_at(if part.is_empty() { word } else { part }, message));
        };
        flags = flags.with(NodeFlags(1 << bit));
    }
    Ok(flags)
}

fn parse_open_slot(line: &Line<'_>, word: &str) -> Result<OpenSlot, TextError> {
    let parts = word.strip_prefix('[').and_then(|word| word.strip_suffix(']'));
    let migrating = parts.and_then(|parts| parts.split_once("->-"));
    let importing = parts.and_then(|parts| parts.split_once("-<-"));
    match (migrating, importing) {
        (Some((number, to)), _) => {
            Ok(OpenSlot::Migrating(parse_slot(line, number)?, parse_name(line, to)?))
        }
        (_, Some((number, from))) => {
            Ok(OpenSlot::Importing(parse_slot(line, number)?, parse_name(line, from)?))
        }
        _ => Err(line.error_at(
            word,
            tr!(
                "not an open slot: [slot->-name] or [slot-<-name]",
                "迁移中的槽应写成 `[slot->-name]` 或 `[slot-<-name]`"
            ),
        )),
    }
}

/// Parses `0-5460` or `5462`.
pub(super) fn parse_slot_range(line: &Line<'_>, word: &str) -> Result<(u16, u16), TextError> {
    let (first, last) = word.split_once('-').unwrap_or((word, word));
    let first = parse_slot(line, first)?;
    let last = parse_slot(line, last)?;
    if first > last {
        return Err(line.error_at(
            word,
            tr!("this range of slots ends before it begins", "槽范围的终点小于起点"),
        ));
    }
    Ok((first, last))
}

fn parse_slot(line: &Line<'_>, word: &str) -> Result<u16, TextError> {
    let slot: u16 = parse_number(line, word, localized("a slot", "槽"))?;
    if slot >= SLOTS {
        let message = tr!("not a slot: 0 to 16383", "不是有效的槽，槽的范围是 0 到 16383");
        return Err(line.error_at(word, message));
    }
    Ok(slot)
}

pub(super) fn parse_name(line: &Line<'_>, word: &str) -> Result<NodeName, TextError> {
    NodeName::new(word).ok_or_else(|| {
        let message = tr!(
            "not a node id, which is 40 lower-case letters and digits (length here: {})",
            "不是节点 id，它应由 40 个小写字母和数字组成（这里的长度是 {}）",
            word.len()
        );
        line.error_at(word, message)
    })
}

pub(super) fn parse_number<T: std::str::FromStr>(
    line: &Line<'_>,
    word: &str,
    what: Localized,
) -> Result<T, TextError> {
    let digits = word.strip_prefix('-').unwrap_or(word);
    let plain = !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
    let value = if plain { word.parse().ok() } else { None };
    value.ok_or_else(|| line.error_at(word, tr!("not {what}", "不是有效的{what}")))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    const A: &str = "f18cb48f07e47f7e84157e6cfb34f2f2d713c63f";
    const B: &str = "0849bffd06e35fced866d139d23458693d33dccf";

    fn sample() -> String {
        format!(
            "{A} 127.0.1.1:7000@17000,a.example myself,master - 0 1795427309000 1 connected \
             0-99 200 [5->-{B}] [300-<-{B}]\n\
             {B} ::1:7001@17001 slave,fail?,nofailover {A} 1795427313370 0 1 disconnected\n\
             {} :0@0 noflags - 0 0 0 disconnected\n\
             vars currentEpoch 7 lastVoteEpoch 6\n",
            "0".repeat(40)
        )
    }

    #[test]
    fn writes_back_the_nodes_conf_it_read() {
        let text = sample();
        let nodes = parse_nodes(&text).unwrap();
        assert_eq!(nodes.to_string(), text);
        assert_eq!(nodes.check_loadable(), Ok(()));
        let myself = nodes.myself().unwrap();
        assert_eq!((myself.ip.as_str(), myself.port, myself.cport), ("127.0.1.1", 7000, 17000));
        assert_eq!(myself.slots, [(0, 99), (200, 200)]);
        assert_eq!(myself.open[0], OpenSlot::Migrating(5, NodeName::new(B).unwrap()));
        let other = nodes.node(NodeName::new(B).unwrap()).unwrap();
        assert_eq!((other.ip.as_str(), other.master), ("::1", NodeName::new(A)));
        assert!(other.flags.has(NodeFlags::PFAIL) && !other.flags.has(NodeFlags::FAIL));
        assert_eq!(nodes.vars, Some(NodesVars { current_epoch: 7, last_vote_epoch: 6 }));
    }

    #[test]
    fn reads_lines_of_other_versions() {
        let old = format!("{A} 10.0.0.1:7000 master - 0 0 1 connected\n");
        assert_eq!(parse_nodes(old).unwrap().nodes[0].cport, 17000);
        let new = format!(
            "{A} 10.0.0.1:7000@17000,,tls-port=0,shard-id=x myself,master - 0 0 1 connected\n"
        );
        let nodes = parse_nodes(&new).unwrap();
        assert_eq!(nodes.nodes[0].aux, ["tls-port=0", "shard-id=x"]);
        assert_eq!(nodes.to_string(), new);
    }

    #[test]
    fn mistakes_have_places() {
        let text = format!(
            "{A} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-16384\n\
             short line\n\
             {A} 127.0.0.1:7000@17000 mastr - 0 0 1 connected\n\
             {A} nowhere master - 0 0 1 connected\n\
             {} 127.0.0.1:7000@17000 master - 0 0 1 connected\n\
             {A} 127.0.0.1:7000@17000 master - 0 0 1 connected [5-{B}]\n\
             vars currentEpoch\n",
            &A[1..]
        );
        let errors = parse_nodes(&text).unwrap_err();
        let got: Vec<_> =
            errors.iter().map(|e| (e.line, e.column, &text[e.start..e.start + e.len])).collect();
        assert_eq!(
            got,
            [
                (1, 97, "16384"),
                (2, 1, "short line"),
                (3, 63, "mastr"),
                (4, 42, "nowhere"),
                (5, 1, &A[1..]),
                (6, 88, &*format!("[5-{B}]")),
                (7, 6, "currentEpoch")
            ]
        );
        let shown = errors[2].to_string();
        assert!(
            shown.starts_with("line 3, column 63: not a flag: myself, master, slave, fail?, fail"),
            "{shown}"
        );
        let lines: Vec<&str> = shown.lines().collect();
        assert_eq!(lines[1].find("mastr"), lines[2].find("^^^^^"), "{shown}");
        assert_eq!(
            parse_nodes("").unwrap().check_loadable().unwrap_err(),
            "no line has the flag 'myself'"
        );
        assert_eq!(parse_nodes(b"\0\0").unwrap_err().len(), 1);
        assert_eq!(parse_nodes(b"\xff\xfe").unwrap_err().len(), 1);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(500)))]

        #[test]
        fn mutated_texts_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(sample().as_bytes(), &changes);
            match parse_nodes(&text) {
                Ok(nodes) => {
                    let again = parse_nodes(nodes.to_string()).unwrap();
                    prop_assert_eq!(again, nodes);
                }
                Err(errors) => {
                    prop_assert!(!errors.is_empty() && errors.len() <= MAX_TEXT_ERRORS);
                    for error in errors {
                        prop_assert!(error.start + error.len <= text.len());
                        prop_assert!(error.to_string().len() < 2000);
                    }
                }
            }
        }
    }
}
