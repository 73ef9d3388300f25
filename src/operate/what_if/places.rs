//! Matches the lines of a host map, which says where each node runs, with the nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use super::host_map::{self, HostMapLine, known_columns};
use super::instance::{ASKED, Instance, Place};
use engine::base::{Bilingual, Error, error, text};
use support::paste::without_colours;
use support::{abbreviated_names, lookalike};

/// The expected format of a line, for error messages.
const LINE_FORMAT: &str = "`NODE HOST [RACK [ZONE]]`";
const MAX_FIELDS: usize = 4;
/// A shorter name is not treated as the beginning of a node id.
const MIN_ID_PREFIX: usize = 4;

#[cfg(test)]
pub fn places(name: &str, text: &str, keys: &[(&str, &str)]) -> Result<Vec<Place>, Vec<Error>> {
    let instance =
        |&(addr, id): &(&str, &str)| Instance { id: id.into(), ..Instance::new(addr, "") };
    let mut instances = Vec::from_iter(keys.iter().map(instance));
    place(name, text, instances.iter_mut().collect())?;
    Ok(instances.into_iter().map(|instance| instance.place).collect())
}

/// The place of each process, and notes about the host map.
type Matched = (Vec<Place>, Vec<Bilingual>);

/// Gives each instance its place from a host map, and returns the notes about the map.
///
/// The map has lines of the form `NODE HOST [RACK [ZONE]]`. NODE is `ip:port`, `hostname:port`, a
/// bare `ip` for all nodes at that address, a node id prefix, or [`ASKED`]. `#` starts a comment.
/// The map may also be a table with an optional header, where names may contain spaces and the port
/// may have its own column. Matching is case-insensitive. A line with a node's port or id overrides
/// one with just its IP address.
///
/// # Errors
/// Reports every node that no line matches, and every node with conflicting lines. A line that
/// matches no node is only reported along with these, because its node may have been removed.
pub(super) fn place(
    file: &str,
    text: &str,
    instances: Vec<&mut Instance>,
) -> Result<Vec<String>, Vec<Error>> {
    let matched = match_lines(file, text, &Vec::from_iter(instances.iter().map(|it| &**it)));
    let (places, notes) = matched.map_err(|errors| lookalike::explain(errors, file, text))?;
    for (instance, place) in instances.into_iter().zip(places) {
        instance.place = place;
        instance.maybe.clear();
    }
    Ok(notes.iter().map(|note| note.get().to_string()).collect())
}

/// A host map has no brackets around an IPv6 address.
fn alias_in_map(instance: &Instance) -> Option<String> {
    instance.alias.as_ref().map(|alias| format!("{}:{}", alias.host, alias.port))
}

fn name_in_errors(instance: &Instance) -> String {
    let asked_at = alias_in_map(instance).filter(|_| instance.addr == ASKED);
    asked_at.unwrap_or_else(|| instance.addr.clone())
}

fn match_lines(file: &str, text: &str, keys: &[&Instance]) -> Result<Matched, Vec<Error>> {
    let mut map = host_map::read(text).map_err(|error| vec![error.at(file)])?;
    let mut matcher = Matcher::new(keys);
    let mut errors = Vec::new();
    for (index, line) in map.lines.into_iter().enumerate() {
        let at = format!("{file}:{}", line.number);
        let is_first = index == 0;
        errors.extend(matcher.add_line(line, is_first).into_iter().map(|error| error.at(&at)));
    }
    let mut places = Vec::new();
    for (key, assignment) in keys.iter().zip(matcher.assignments) {
        match assignment {
            Some(assignment) => places.push(assignment.place),
            None => {
                let name = name_in_errors(key);
                errors.push(error!("{name} has no line", "缺少 {name} 的那一行").at(file));
            }
        }
    }
    if errors.len() > matcher.unknown.len() {
        return Err(errors);
    }
    if !matcher.unknown.is_empty() {
        let nodes = Bilingual::new(|| abbreviated_names(&matcher.unknown));
        map.notes.push(text!(
            "the host map names {nodes}, but the replies do not. Such lines are ignored",
            "主机表中有 {nodes}，但回复中没有，相应的行已被忽略"
        ));
    }
    let names = places
        .iter()
        .flat_map(|place| [Some(&place.host), place.rack.as_ref(), place.zone.as_ref()]);
    reject_twins(file, names.flatten().map(String::as_str))?;
    reject_variants(file, &places)?;
    complete_hosts(&mut places);
    Ok((places, map.notes))
}

/// How precisely a name identifies a process.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Precision {
    /// An IP address or hostname without a port. Several processes may run there.
    Host,
    /// An address with a port, or a node id.
    Process,
}

/// The place that a line gives to a process.
#[derive(Clone)]
struct Assignment {
    place: Place,
    line: u64,
    precision: Precision,
}

/// Assigns places to processes, one line at a time.
struct Matcher<'a> {
    keys: &'a [&'a Instance],
    names: NameIndex<'a>,
    /// The first spelling of each host, rack and zone, by its normalised name.
    spellings: BTreeMap<String, String>,
    /// One entry for each of `keys`.
    assignments: Vec<Option<Assignment>>,
    /// The names that match no process. Their errors alone do not reject the map.
    unknown: Vec<String>,
}

impl<'a> Matcher<'a> {
    fn new(keys: &'a [&'a Instance]) -> Matcher<'a> {
        Matcher {
            keys,
            names: NameIndex::new(keys),
            spellings: BTreeMap::new(),
            assignments: vec![None; keys.len()],
            unknown: Vec::new(),
        }
    }

    /// Assigns a place to the processes that a line names. Returns the mistakes in the line.
    fn add_line(&mut self, mut line: HostMapLine, is_first: bool) -> Vec<Error> {
        self.join_port(&mut line.fields);
        let (node, place) = match parse_fields(&line.fields) {
            Ok(parsed) => parsed,
            Err(error) => return vec![error],
        };
        let respelled = self.with_first_spellings(&place);
        let processes = self.names.find(node);
        if processes.is_empty() {
            if is_first && !node.contains(|c: char| c.is_ascii_digit()) {
                return vec![unknown_header(node)];
            }
            self.unknown.push(format!("`{node}`"));
            return vec![error!("there is no node `{node}`", "没有节点 `{node}`")];
        }
        let mut errors = Vec::new();
        for (process, precision) in processes {
            let new = Assignment { place: respelled.clone(), line: line.number, precision };
            match &self.assignments[process] {
                Some(earlier) if earlier.precision > precision => {}
                Some(earlier) if earlier.precision == precision && earlier.place != new.place => {
                    errors.push(conflict(&name_in_errors(self.keys[process]), &place, earlier));
                }
                _ => self.assignments[process] = Some(new),
            }
        }
        errors
    }

    /// Joins the first two fields if they are the host and the port of a process.
    fn join_port(&self, fields: &mut Vec<String>) {
        if let [node, port, ..] = &fields[..]
            && let addr = format!("{node}:{port}")
            && !self.names.find(&addr).is_empty()
        {
            fields.splice(..2, [addr]);
        }
    }

    fn with_first_spellings(&mut self, place: &Place) -> Place {
        Place {
            host: self.first_spelling(&place.host),
            rack: place.rack.as_deref().map(|rack| self.first_spelling(rack)),
            zone: place.zone.as_deref().map(|zone| self.first_spelling(zone)),
        }
    }

    fn first_spelling(&mut self, name: &str) -> String {
        self.spellings.entry(normalize_name(name)).or_insert_with(|| name.into()).clone()
    }
}

/// Returns the node that a line names, and its place.
fn parse_fields(fields: &[String]) -> Result<(&str, Place), Error> {
    let field = |position: usize| fields.get(position).filter(|field| !field.is_empty());
    let [node, host, rack, zone] = std::array::from_fn::<_, MAX_FIELDS, _>(field);
    let (Some(node), Some(host)) = (node, host) else {
        let first = fields.iter().find(|field| !field.is_empty()).map_or("", String::as_str);
        let lacks = if node.is_some() { text!("host", "主机") } else { text!("node", "节点") };
        return Err(error!(
            "`{first}` has no {lacks}: write {LINE_FORMAT}",
            "`{first}` 缺少{lacks}：请写成 {LINE_FORMAT}"
        ));
    };
    if fields.len() > MAX_FIELDS {
        return Err(error!(
            "too many words: write {LINE_FORMAT}. If names contain spaces, separate the cells \
             with semicolons or tabs",
            "这一行的词太多：请写成 {LINE_FORMAT}。名字中有空格时，请用分号或制表符分隔"
        ));
    }
    Ok((node, Place { host: host.clone(), rack: rack.cloned(), zone: zone.cloned() }))
}

/// Reports a first line that matches no process, and may be meant as a header.
fn unknown_header(node: &str) -> Error {
    error!(
        "there is no node `{node}`. If this line names columns, {}",
        "没有节点 `{node}`。如果这一行是列名，{}",
        known_columns()
    )
}

/// Reports the first field in which a line contradicts an earlier line about the same process.
fn conflict(addr: &str, place: &Place, earlier: &Assignment) -> Error {
    let line = earlier.line;
    let other = &earlier.place;
    if normalize_name(&place.host) != normalize_name(&other.host) {
        return error!(
            "{addr} is on `{}` here, and on `{}` in line {line}",
            "这一行说 {addr} 在 `{}` 上，第 {line} 行却说在 `{}` 上", place.host, other.host
        );
    }
    let rack_of = |place: &Place| place.rack.as_deref().map(normalize_name);
    let (field, here, there) = if rack_of(place) == rack_of(other) {
        (text!("zone", "可用区"), &place.zone, &other.zone)
    } else {
        (text!("rack", "机架"), &place.rack, &other.rack)
    };
    let [here, there] = [here, there].map(|name| match name {
        Some(name) => Bilingual::from(format!("`{name}`")),
        None => text!("empty", "空的"),
    });
    error!(
        "the {field} of {addr} is {here} here, and {there} in line {line}",
        "这一行中 {addr} 的{field}是 {here}，第 {line} 行中却是 {there}"
    )
}

/// Rejects two hosts, racks or zones that are probably the same.
fn reject_variants(file: &str, places: &[Place]) -> Result<(), Vec<Error>> {
    let hosts = lookalike::variants(places.iter().map(|place| place.host.as_str()));
    let racks = lookalike::variants(places.iter().filter_map(|place| place.rack.as_deref()));
    let zones = lookalike::variants(places.iter().filter_map(|place| place.zone.as_deref()));
    match hosts.or(racks).or(zones) {
        Some(found) => Err(vec![
            error!(
                "{found}: write both the same way, or make them clearly different",
                "{found}：请统一写法，或改成明显不同的名字"
            )
            .at(file),
        ]),
        None => Ok(()),
    }
}

/// Rejects different names that look the same.
pub(super) fn reject_twins<'a>(
    file: &str,
    names: impl Iterator<Item = &'a str>,
) -> Result<(), Vec<Error>> {
    match lookalike::twins(names) {
        Some(twins) => Err(vec![Error::new(Bilingual::new(|| twins.to_string())).at(file)]),
        None => Ok(()),
    }
}

/// Expands a short host name such as `db1` to a fully qualified one such as `db1.example.com`, if
/// the map has exactly one match.
fn complete_hosts(places: &mut [Place]) {
    let mut full: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for Place { host, .. } in places.iter() {
        if host.parse::<IpAddr>().is_err()
            && let Some((short, _)) = host.split_once('.')
        {
            full.entry(normalize_name(short)).or_default().insert(host.clone());
        }
    }
    for place in places.iter_mut().filter(|place| !place.host.contains('.')) {
        if let Some(names) = full.get(&normalize_name(&place.host))
            && names.len() == 1
            && let Some(name) = names.first()
        {
            place.host.clone_from(name);
        }
    }
}

/// The names by which a host map can refer to the processes.
struct NameIndex<'a> {
    /// Process indices, keyed by address or hostname.
    hosts: BTreeMap<String, Vec<(usize, Precision)>>,
    ids: BTreeMap<&'a str, usize>,
}

impl<'a> NameIndex<'a> {
    fn new(keys: &'a [&'a Instance]) -> NameIndex<'a> {
        let mut names = NameIndex { hosts: BTreeMap::new(), ids: BTreeMap::new() };
        for (process, key) in keys.iter().enumerate() {
            let mut add = |name: &str, precision| {
                names.hosts.entry(normalize_name(name)).or_default().push((process, precision))
            };
            let alias = alias_in_map(key);
            for address in std::iter::once(&key.addr).chain(&alias) {
                add(address, Precision::Process);
                if let Some((host, _)) = address.rsplit_once(':') {
                    add(host, Precision::Host);
                }
            }
            names.ids.insert(&key.id, process);
        }
        names
    }

    /// Returns the processes whose address or hostname is `name`, or whose node id starts with it.
    fn find(&self, name: &str) -> Vec<(usize, Precision)> {
        let name = normalize_name(name);
        let mut found = self.hosts.get(&name).cloned().unwrap_or_default();
        if name.len() >= MIN_ID_PREFIX {
            let ids = self.ids.range(&*name..).take_while(|(id, _)| id.starts_with(&name));
            found.extend(ids.map(|(_, &process)| (process, Precision::Process)));
        }
        found.sort_unstable();
        found.dedup();
        found
    }
}

/// Normalises a name for comparison. Case, colour codes and a trailing dot do not matter.
fn normalize_name(name: &str) -> String {
    lookalike::normalized(&without_colours(name)).trim_end_matches('.').to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEYS: [(&str, &str); 3] =
        [("10.0.0.1:7000", "aaaa"), ("10.0.0.2:7000", "bbbb"), ("10.0.0.2:7001", "cccc")];

    fn read(text: &str) -> Vec<String> {
        let shown = |p: &Place| format!("{}|{:?}|{:?}", p.host, p.rack, p.zone).replace("Some", "");
        places("map", text, &KEYS)
            .unwrap_or_else(|e| panic!("{text}\n{}", Error::listed(e)))
            .iter()
            .map(shown)
            .collect()
    }

    #[test]
    fn reads_typed_maps_and_spreadsheets() {
        let same = [r#"db1|("r1")|("z 1")"#, r#"db 2|None|("z2")"#, r#"db 2|None|("z2")"#];
        for text in [
            "10.0.0.1;db1;r1;z 1\n10.0.0.2;db 2;;z2\n",
            "10.0.0.1,db1,r1,z 1\n10.0.0.2,db 2,,z2\n",
            "Our hosts;;;\n;;;\nHost;Node;Zone;Rack\ndb1;10.0.0.1:7000;z 1;r1\n\ndb \
             2;10.0.0.2;z2;\n;;;\n",
            "节点\t主机\t机架\t可用区\t备注\n10.0.0.1\tdb1\tr1\tz 1\tok\n10.0.0.2\tdb 2\t\tz2\t\n",
            "node, host, rack, zone\n10.0.0.1, db1, r1, \"z 1\"\n10.0.0.2, db 2, , z2\n",
        ] {
            assert_eq!(read(text), same, "{text}");
        }
        // The port may have its own column, and case does not matter.
        let same = ["a|None|None", "Web|None|None", "Web|None|None"];
        for text in [
            "ip,port,hostname\n10.0.0.1,7000,a\n10.0.0.2,7000,Web\n10.0.0.2,7001,web\n",
            "10.0.0.1,7000,a\n10.0.0.2,7000,Web\n10.0.0.2,7001,web\n",
            "10.0.0.2 b\n10.0.0.1 a\n10.0.0.2:7000 Web\nCCCC WEB\n",
        ] {
            assert_eq!(read(text), same, "{text}");
        }
        let same = ["db1.a.org|None|None", "DB2|None|None", "DB2|None|None"];
        assert_eq!(read("10.0.0.1 db1.a.org\n10.0.0.2 DB2\n"), same);
        let same = ["db1.a.org|None|None"; 3];
        assert_eq!(read("10.0.0.1 db1.a.org\n10.0.0.2 DB1\n"), same);
        assert_eq!(normalize_name("Mu\u{308}nchen"), normalize_name("m\u{fc}nchen"));
        // Typical ways to write the map by hand.
        let same = [r#"a|("r1")|None"#, "b|None|None", "b|None|None"];
        for text in [
            "10.0.0.1 a r1 # a comment\n10.0.0.2 b\n",
            "10.0.0.1\t\ta\tr1\n10.0.0.2\t\tb\n",
            "10.0.0.1, a, r1\n10.0.0.2, b # its replica\n",
            "10.0.0.1 a, r1\n10.0.0.2 b\n",
            "10.0.0.1 \"a\", r1\n10.0.0.2 b\n",
        ] {
            assert_eq!(read(text), same, "{text}");
        }
    }

    #[test]
    fn a_number_sign_in_quotes_is_no_comment() {
        assert_eq!(read("10.0.0.1 \"db #1\"\n10.0.0.2 b # \"\n")[0], "db #1|None|None");
    }

    #[test]
    fn reports_errors_with_their_lines() {
        for (text, says) in [
            ("10.0.0.1;db 1\n10.0.0.2;\"db 2\n", "map: 2: a quote is never closed"),
            ("node;host\n10.0.0.1;a\n10.0.0.2;\"db 2\n", "map: line 3: a quote is never closed"),
            ("node;host\n10.0.0.1;a\n10.0.0.2;\n", "map:3: `10.0.0.2` has no host"),
            ("node;host\n10.0.0.1;a\n;b\n", "map:3: `b` has no node"),
            ("Our hosts;\n10.0.0.1;a\n10.0.0.2;\n", "map:3: `10.0.0.2` has no host"),
            ("10.0.0.1 a b c d\n10.0.0.2 x\n", "map:1: too many words"),
            (
                "10.0.0.1 a\n10.0.0.2 b\n10.0.0.1 c\n",
                "map:3: 10.0.0.1:7000 is on `c` here, and on `a` in line 1",
            ),
            (
                "10.0.0.1 a r1\n10.0.0.2 b\n10.0.0.1 A r2\n",
                "map:3: the rack of 10.0.0.1:7000 is `r2` here, and `r1` in line 1",
            ),
            (
                "10.0.0.1 a r1 z1\n10.0.0.2 b\n10.0.0.1 a R1\n",
                "map:3: the zone of 10.0.0.1:7000 is empty here, and `z1` in line 1",
            ),
        ] {
            let e = places("map", text, &KEYS).map_err(Error::listed).unwrap_err().to_string();
            assert!(e.contains(says), "{e}");
        }
    }
}
