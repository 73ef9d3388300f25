//! The layout of a cluster, parsed from pasted output: its nodes with their roles, slots, hosts,
//! racks and zones.

use super::compare::most_credible;
use super::instance::{Instance, Instances};
use super::places::{place, reject_twins};
use super::read::read;
use crate::what_if::evidence::{Gap, Reading};
use engine::base::Error;
use engine::redis::rules::Version;
use engine::redis_output::NodesText;
use support::{lookalike, paste};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Member {
    pub instance: Instance,
    /// Index of the node's master. `None` if the node is a master itself.
    pub master: Option<usize>,
    /// The node's slots, as inclusive ranges.
    pub slots: Vec<(u16, u16)>,
    pub no_failover: bool,
    /// Whether the node has only a TLS port.
    pub tls: bool,
}

impl Member {
    /// Returns the number of slots that the node owns.
    pub fn owned(&self) -> u32 {
        self.slots.iter().map(|&(first, last)| u32::from(last - first) + 1).sum()
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layout {
    pub members: Vec<Member>,
    /// Notes about unusual but valid data.
    pub notes: Vec<String>,
    /// The Redis or Valkey version of the nodes.
    pub version: Version,
}

impl Instances for Layout {
    fn instances(&self) -> impl Iterator<Item = &Instance> {
        self.members.iter().map(|member| &member.instance)
    }
}

impl Layout {
    /// Parses CLUSTER NODES output, a nodes.conf or `redis-cli --cluster check` output. Nodes with
    /// the same IP address are assumed to share a host. Of several tables, the most credible one
    /// is used.
    ///
    /// # Errors
    /// Returns all errors: invalid lines, duplicate names or addresses, slots with several owners
    /// or none, replicas of unknown masters, and a table that is cut off.
    pub fn read(name: &str, text: &[u8]) -> Result<Layout, Vec<Error>> {
        let text = String::from_utf8_lossy(text);
        let reading = Reading::of(name, &text)?;
        Layout::of(&reading)
    }

    /// Like [`Layout::read`], for a text that has been read.
    pub fn of(reading: &Reading<'_>) -> Result<Layout, Vec<Error>> {
        let Reading { name, text, evidence, views, left_out } = reading;
        let (views, note) = views.latest(left_out.as_ref());
        if views.is_empty() {
            return Err(match evidence.first_trouble(name) {
                Some(trouble) => vec![trouble],
                None => paste::errors_without_nodes(name, &paste::clean(text).text),
            });
        }
        let table = believed_table(&views);
        let layout = read(name, &table);
        let layout = layout.map_err(|errors| lookalike::explain(errors, name, text));
        if let Some(gap) = &evidence.gap
            && gap.hides_nodes()
        {
            let mut errors = vec![gap.error(name)];
            errors.extend(layout.err().unwrap_or_default());
            return Err(errors);
        }
        let mut layout = layout?;
        reject_twins(name, layout.instances().map(|it| it.place.host.as_str()))?;
        layout.notes.splice(0..0, note);
        layout.notes.splice(0..0, evidence.gap.as_ref().map(Gap::describe));
        Ok(layout)
    }

    /// Applies a host map. See `place` for its format and its errors.
    pub fn place(&mut self, name: &str, text: &str) -> Result<(), Vec<Error>> {
        let instances = self.members.iter_mut().map(|member| &mut member.instance);
        self.notes.extend(place(name, text, instances.collect())?);
        Ok(())
    }

    /// Makes each replica of a replica follow the master at the top. A loop has none.
    pub fn flatten_chains(&mut self) {
        let masters = Vec::from_iter(self.members.iter().map(|member| member.master));
        for member in &mut self.members {
            let chain = std::iter::successors(member.master, |&node| masters[node]);
            member.master = chain.take(masters.len()).find(|&node| masters[node].is_none());
        }
    }

    /// Returns the masters with slots, which are the voters.
    pub fn voters(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.members.len()).filter(|&node| {
            self.members[node].master.is_none() && !self.members[node].slots.is_empty()
        })
    }

    pub fn is_running(&self, node: usize) -> bool {
        !self.members[node].instance.is_down
    }

    pub fn host(&self, node: usize) -> &str {
        &self.members[node].instance.place.host
    }

    pub fn replicas(&self, master: usize) -> impl Iterator<Item = usize> + '_ {
        (0..self.members.len()).filter(move |&node| self.members[node].master == Some(master))
    }
}

/// Returns the most credible table, with the open slots of all. Each node lists only its own.
fn believed_table(views: &[NodesText]) -> NodesText {
    let mut table = views[most_credible(views)].clone();
    for own in views.iter().filter_map(NodesText::myself) {
        for node in table.nodes.iter_mut().filter(|node| node.name == own.name) {
            node.open.clone_from(&own.open);
        }
    }
    table
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::*;
    use testkit::fuzz;

    /// Returns CLUSTER NODES output for a cluster with one replica per master. Each node has its
    /// own IP address.
    fn nodes(masters: usize) -> String {
        let id = |i: usize| format!("{i:040x}");
        let mut text = String::new();
        for i in 0..masters {
            let a = i * 16384 / masters;
            let b = (i + 1) * 16384 / masters - 1;
            text += &format!(
                "{} 10.0.0.{}:7000@17000 master - 0 0 {} connected {a}-{b}\n",
                id(i),
                i + 1,
                i + 1
            );
        }
        for i in 0..masters {
            let m = (i + 1) % masters;
            text += &format!(
                "{} 10.0.1.{}:7000@17000 slave {} 0 0 {} connected\n",
                id(masters + i),
                i + 1,
                id(m),
                m + 1
            );
        }
        text
    }

    /// Returns a layout in which `hosts[i]` has master i and the replica of master i + 1.
    pub fn ring(masters: usize, hosts: &[&str]) -> Layout {
        let text = nodes(masters);
        let mut l = Layout::read("nodes", text.as_bytes()).unwrap();
        let mut map = String::new();
        for i in 0..masters {
            let host = hosts[i % hosts.len()];
            map += &format!("10.0.0.{} {host}\n10.0.1.{} {host}\n", i + 1, i + 1);
        }
        l.place("map", &map).unwrap();
        l
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn mutated_texts_are_read_or_refused(of_nodes in fuzz::changes(), of_hosts in fuzz::changes()) {
            let hosts = "10.0.0.1 a r1 z1\n10.0.1.1 b # its replica\n10.0.0.2:7000 c\n10.0.1.2 d r2\n";
            let hosts = fuzz::mutate(hosts.as_bytes(), &of_hosts);
            match Layout::read("nodes", &fuzz::mutate(nodes(2).as_bytes(), &of_nodes)) {
                Ok(mut layout) => {
                    let placed = layout.place("hosts", &String::from_utf8_lossy(&hosts));
                    prop_assert!(placed.map_or_else(|wrong| !wrong.is_empty(), |()| true));
                }
                Err(wrong) => prop_assert!(!wrong.is_empty()),
            }
        }
    }

    #[test]
    fn reads_nodes_from_a_quoted_string() {
        let all = nodes(3);
        let shown = format!("{}\n", engine::resp::quote(all.as_bytes()));
        assert_eq!(Layout::read("n", shown.as_bytes()), Layout::read("n", all.as_bytes()));
    }

    #[test]
    fn reports_errors_with_their_lines() {
        let id = |c: char| String::from(c).repeat(40);
        let line = |c, rest: &str| format!("{} 127.0.0.1:7000@17000 {rest}\n", id(c));
        let all = line('a', "master - 0 0 1 connected 0-16383");
        assert!(Layout::read("n", all.as_bytes()).is_ok());
        for (text, says) in [
            ("".to_string(), "no node"),
            ("hello".into(), "not the output of CLUSTER NODES"),
            (line('a', "master - 0 0 1 connected 0-16382"), "slot 16383 has no owner"),
            (all.clone() + &all, "twice"),
            (all.clone() + &line('b', "master - 0 0 2 connected 5"), "slot 5 has two owners"),
            (
                all.clone() + &line('b', &format!("slave {} 0 0 2 connected", id('c'))),
                "not in the text",
            ),
            (all.clone() + &line('b', "master,bogus - 0 0 2 connected"), "n:2:"),
        ] {
            let e =
                Layout::read("n", text.as_bytes()).map_err(Error::listed).unwrap_err().to_string();
            assert!(e.contains(says), "{e}");
        }
    }

    #[test]
    fn requires_every_node_in_a_map() {
        let mut l = ring(3, &["a", "b", "c"]);
        assert_eq!([0, 3].map(|node| l.members[node].instance.known_host()), [Some("a"); 2]);
        let e = l.place("m", "10.0.0.1:7000 x r1 z1\n10.9.9.9 y\n10.0.0.2\n").unwrap_err();
        let e = Error::listed(e).to_string();
        assert!(
            e.contains("m:2: there is no node `10.9.9.9`")
                && e.contains("m:3")
                && e.contains("10.0.1.3:7000 has no line"),
            "{e}"
        );
        let at =
            super::super::places::places("m", "10.0.0.1:7000 x r1 z1\n", &[("10.0.0.1:7000", "")])
                .unwrap();
        assert_eq!((at[0].rack.as_deref(), at[0].zone.as_deref()), (Some("r1"), Some("z1")));
    }
}
