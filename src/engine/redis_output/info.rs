//! Parses INFO and CLUSTER INFO.

use std::fmt;

use super::{Line, TextError, split_lines};

/// The last field of CLUSTER INFO, added in Redis 7.0.
const LINK_LIMIT_FIELD: &str = "total_cluster_links_buffer_limit_exceeded";

/// A section of INFO: its title and its `name:value` lines, in order.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct InfoSection {
    /// The title after `#`. Empty for lines before the first title, and therefore for all of
    /// CLUSTER INFO.
    pub title: String,
    pub fields: Vec<(String, String)>,
}

/// A parsed CLUSTER INFO reply. `Display` formats it the way Redis does.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClusterInfo {
    /// True for `cluster_state:ok`, false for `cluster_state:fail`.
    pub state_ok: bool,
    pub slots_assigned: u32,
    pub slots_ok: u32,
    pub slots_pfail: u32,
    pub slots_fail: u32,
    pub known_nodes: u32,
    pub size: u32,
    pub current_epoch: u64,
    pub my_epoch: u64,
    /// Number of messages sent per type, in the order Redis lists them. Types with a count of zero
    /// are omitted.
    pub sent: Vec<(String, u64)>,
    pub messages_sent: u64,
    pub received: Vec<(String, u64)>,
    pub messages_received: u64,
    pub links_buffer_limit_exceeded: u64,
}

/// Parses INFO or CLUSTER INFO. The latter yields a single untitled section.
///
/// redis: server.c genRedisInfoString @7.0.15
pub fn parse_info(text: impl AsRef<[u8]>) -> Result<Vec<InfoSection>, TextError> {
    let mut sections: Vec<InfoSection> = Vec::new();
    for line in split_lines(text.as_ref())?.into_iter().filter(|line| !line.text.is_empty()) {
        if let Some(title) = line.text.strip_prefix("# ") {
            sections.push(InfoSection { title: title.into(), fields: Vec::new() });
            continue;
        }
        let Some((name, value)) = line.text.split_once(':') else {
            return Err(line.error_at(line.text, "neither '# Title' nor 'name:value'"));
        };
        if name.is_empty() || name.contains(' ') {
            return Err(line.error_at(name, "not the name of a field"));
        }
        let field = (name.into(), value.into());
        match sections.last_mut() {
            Some(section) => section.fields.push(field),
            None => sections.push(InfoSection { title: String::new(), fields: vec![field] }),
        }
    }
    Ok(sections)
}

/// Parses CLUSTER INFO. Every Redis 7.0.15 field must be present and in order, except the last,
/// which 6.2 lacks. Fields added in later versions are skipped.
///
/// redis: cluster.c clusterCommand (INFO) @7.0.15
pub fn parse_cluster_info(text: impl AsRef<[u8]>) -> Result<ClusterInfo, TextError> {
    let mut found = ClusterInfo::default();
    let mut known = Vec::new();
    for line in split_lines(text.as_ref())?.into_iter().filter(|line| !line.text.is_empty()) {
        let Some((name, value)) = line.text.split_once(':') else {
            return Err(line.error_at(line.text, "not 'name:value'"));
        };
        if found.set_field(&line, name, value)? {
            known.push(line);
        }
    }
    check_order(&found, &known)?;
    Ok(found)
}

/// Finds missing, repeated or misplaced fields, by comparing the `known` lines with those that
/// Redis would write.
fn check_order(info: &ClusterInfo, known: &[Line<'_>]) -> Result<(), TextError> {
    let written = info.to_string();
    let mut expected = written.lines();
    for line in known {
        let wanted = expected.next().unwrap_or_default();
        if line.text != wanted {
            return Err(line.error_at(line.text, format!("expected '{wanted}' here")));
        }
    }
    match (expected.next(), known.last()) {
        (Some(missing), Some(last)) if !missing.starts_with(LINK_LIMIT_FIELD) => {
            Err(last.error(last.text.len(), 0, format!("expected '{missing}' after this")))
        }
        (Some(_), None) => {
            let nothing = Line { number: 1, start: 0, text: "" };
            Err(nothing.error(0, 0, "no field of CLUSTER INFO"))
        }
        _ => Ok(()),
    }
}

impl ClusterInfo {
    /// Stores the field of a line. Returns `false` if it does not exist in Redis 7.0.15.
    fn set_field(&mut self, line: &Line<'_>, name: &str, value: &str) -> Result<bool, TextError> {
        if name == "cluster_state" {
            self.state_ok = match value {
                "ok" => true,
                "fail" => false,
                _ => return Err(line.error_at(value, "not a state: ok or fail")),
            };
            return Ok(true);
        }
        let number = || value.parse::<u64>().map_err(|_| line.error_at(value, "not a number"));
        let small = || value.parse::<u32>().map_err(|_| line.error_at(value, "not a number"));
        match name {
            "cluster_slots_assigned" => self.slots_assigned = small()?,
            "cluster_slots_ok" => self.slots_ok = small()?,
            "cluster_slots_pfail" => self.slots_pfail = small()?,
            "cluster_slots_fail" => self.slots_fail = small()?,
            "cluster_known_nodes" => self.known_nodes = small()?,
            "cluster_size" => self.size = small()?,
            "cluster_current_epoch" => self.current_epoch = number()?,
            "cluster_my_epoch" => self.my_epoch = number()?,
            "cluster_stats_messages_sent" => self.messages_sent = number()?,
            "cluster_stats_messages_received" => self.messages_received = number()?,
            LINK_LIMIT_FIELD => self.links_buffer_limit_exceeded = number()?,
            _ => {
                let kind = name.strip_prefix("cluster_stats_messages_");
                let sent = kind.and_then(|kind| kind.strip_suffix("_sent"));
                let received = kind.and_then(|kind| kind.strip_suffix("_received"));
                match (sent, received) {
                    (Some(kind), _) => self.sent.push((kind.into(), number()?)),
                    (_, Some(kind)) => self.received.push((kind.into(), number()?)),
                    _ => return Ok(false),
                }
            }
        }
        Ok(true)
    }
}

/// Splits a value such as `ip=127.0.0.1,port=7001,state=online`.
pub fn subfields(value: &str) -> Vec<(&str, &str)> {
    value.split(',').filter_map(|part| part.split_once('=')).collect()
}

impl InfoSection {
    /// Returns the value of the first field with this name.
    pub fn get(&self, name: &str) -> Option<&str> {
        self.fields.iter().find(|(field, _)| field == name).map(|(_, value)| value.as_str())
    }
}

impl fmt::Display for ClusterInfo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = if self.state_ok { "ok" } else { "fail" };
        let mut line = |name: &str, value: &dyn fmt::Display| write!(f, "{name}:{value}\r\n");
        line("cluster_state", &state)?;
        line("cluster_slots_assigned", &self.slots_assigned)?;
        line("cluster_slots_ok", &self.slots_ok)?;
        line("cluster_slots_pfail", &self.slots_pfail)?;
        line("cluster_slots_fail", &self.slots_fail)?;
        line("cluster_known_nodes", &self.known_nodes)?;
        line("cluster_size", &self.size)?;
        line("cluster_current_epoch", &self.current_epoch)?;
        line("cluster_my_epoch", &self.my_epoch)?;
        for (kind, count) in &self.sent {
            line(&format!("cluster_stats_messages_{kind}_sent"), count)?;
        }
        line("cluster_stats_messages_sent", &self.messages_sent)?;
        for (kind, count) in &self.received {
            line(&format!("cluster_stats_messages_{kind}_received"), count)?;
        }
        line("cluster_stats_messages_received", &self.messages_received)?;
        line(LINK_LIMIT_FIELD, &self.links_buffer_limit_exceeded)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    const INFO: &str = "cluster_state:ok\r\ncluster_slots_assigned:16384\r\ncluster_slots_ok:16384\r\n\
        cluster_slots_pfail:0\r\ncluster_slots_fail:0\r\ncluster_known_nodes:6\r\ncluster_size:3\r\n\
        cluster_current_epoch:6\r\ncluster_my_epoch:1\r\ncluster_stats_messages_ping_sent:45\r\n\
        cluster_stats_messages_pong_sent:50\r\ncluster_stats_messages_sent:95\r\n\
        cluster_stats_messages_ping_received:45\r\ncluster_stats_messages_auth-req_received:5\r\n\
        cluster_stats_messages_received:50\r\ntotal_cluster_links_buffer_limit_exceeded:0\r\n";

    #[test]
    fn writes_back_the_cluster_info_it_read() {
        let info = parse_cluster_info(INFO).unwrap();
        assert_eq!(info.to_string(), INFO);
        assert_eq!((info.size, info.sent[1].1), (3, 50));
        let gone = INFO.replace("cluster_size:3\r\n", "");
        assert!(
            parse_cluster_info(gone).unwrap_err().message.contains("expected 'cluster_size:0'")
        );
        let error = parse_cluster_info("cluster_state:bad").unwrap_err();
        assert_eq!((error.line, error.column), (1, 15));
        assert!(parse_cluster_info("").is_err());
    }

    #[test]
    fn reads_cluster_info_of_other_versions() {
        let seven = parse_cluster_info(INFO).unwrap();
        let six = INFO.split("total_cluster").next().unwrap();
        assert_eq!(parse_cluster_info(six), Ok(seven.clone()));
        // Valkey 9.1 adds fields, which the parser ignores.
        let nine = INFO
            .replace(
                "cluster_known_nodes",
                "cluster_nodes_pfail:0\r\ncluster_nodes_fail:0\r\ncluster_voting_nodes_pfail:0\r\ncluster_known_nodes",
            )
            .replace("total_cluster", "cluster_stats_bytes_sent:9\r\ncluster_stats_pubsub_bytes:none\r\ntotal_cluster");
        assert_eq!(parse_cluster_info(nine), Ok(seven));
        assert!(parse_cluster_info("redis_version:7.0.15\r\n").is_err());
    }

    #[test]
    fn splits_info_into_sections() {
        let text = "# Replication\r\nrole:master\r\nslave0:ip=::1,port=7001\r\n\r\n# Cluster\r\ncluster_enabled:1\r\n";
        let sections = parse_info(text).unwrap();
        assert_eq!(sections.len(), 2);
        assert_eq!(sections[0].get("role"), Some("master"));
        assert_eq!(
            subfields(sections[0].get("slave0").unwrap()),
            [("ip", "::1"), ("port", "7001")]
        );
        assert_eq!(parse_info("x:1\nnonsense").unwrap_err().line, 2);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(testkit::fuzz::cases(500)))]

        #[test]
        fn mutated_texts_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(INFO.as_bytes(), &changes);
            let _ = parse_info(&text);
            match parse_cluster_info(&text) {
                Ok(info) => prop_assert_eq!(parse_cluster_info(info.to_string()).unwrap(), info),
                Err(error) => prop_assert!(error.start + error.len <= text.len()),
            }
        }
    }
}
