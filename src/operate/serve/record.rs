//! Records the input of real clients, so that a session can be saved as a scenario and run again
//! without sockets.

use std::path::Path;

use engine::base::{Dur, Error};
use engine::redis::tools::clients::session::{ClientAction, Session, TimedAction};
use engine::world::plan::Action;
use scenario::{Directives, Named, Run, Secrets, Source, named, with_outside_client};

/// Name of the simulated client that represents all real clients.
pub const OUTSIDE: &str = "outside";
/// Maximum size of a recorded session in bytes. Larger sessions cannot be saved.
pub const MAX_RECORD: u64 = 64 << 20;
/// Per-entry memory overhead in bytes, excluding the command's arguments.
const ENTRY_OVERHEAD: u64 = 48;

/// All requests, faults and commands since the deployment was formed.
#[derive(Debug)]
pub struct Record {
    /// Name of the simulated client that represents all real clients.
    client: String,
    inputs: Vec<TimedAction>,
    pub actions: Vec<(Dur, Action)>,
    bytes: u64,
}

impl Record {
    pub fn new(client: &str) -> Record {
        Record { client: client.into(), inputs: Vec::new(), actions: Vec::new(), bytes: 0 }
    }

    pub fn add(&mut self, at: Dur, inputs: &[(u32, ClientAction)]) {
        if self.is_full() {
            return;
        }
        self.bytes += inputs.iter().map(|(_, action)| recorded_size(action)).sum::<u64>();
        if self.is_full() {
            // An incomplete recording would not reproduce the run, so discard it. The session can
            // no longer be saved.
            self.inputs = Vec::new();
            return;
        }
        for (conn, action) in inputs {
            self.inputs.push(TimedAction { at, conn: *conn, what: action.clone() });
        }
    }

    fn is_full(&self) -> bool {
        self.bytes > MAX_RECORD
    }

    /// Writes the scenario to `file`, and the real clients' input to a second file next to it.
    /// Replaces no file.
    ///
    /// # Errors
    /// Fails if the session is too long or a file cannot be written.
    pub fn save(
        &self,
        source: &Source,
        directives: Directives,
        seed: u64,
        end: Dur,
        file: &Path,
    ) -> Result<(), Error> {
        if self.is_full() {
            let most = MAX_RECORD >> 20;
            return Err(Error::new(format!(
                "the session can no longer be saved: clients have sent more than {most} MiB"
            )));
        }
        let mut source = source.clone().with_stand_ins(&Secrets::default());
        let secrets = source.secrets.clone();
        let mut named = named(&source)?;
        if self.involves_clients() {
            let session = file.with_extension("session");
            let mut name = session.file_name().unwrap_or_default().to_string_lossy().into_owned();
            // The scenario may already replay a session of this name.
            while named.iter().any(|other| other.name == name) {
                name.insert_str(0, "new-");
            }
            source.text = with_outside_client(&source.text, &self.client, Some(&name))?;
            let text = secrets.in_session(&Session(self.inputs.clone()).text());
            named.push(Named { name, text });
        }
        let actions = self.actions.iter().map(|(at, action)| (*at, secrets.in_action(action)));
        Run { source, directives, seed, actions: actions.collect(), end }.save(&named, file)
    }

    /// Faults of the network name the real clients too, even if none has connected.
    fn involves_clients(&self) -> bool {
        !self.inputs.is_empty() || self.actions.iter().any(|(_, action)| is_network_fault(action))
    }
}

pub(super) fn is_network_fault(action: &Action) -> bool {
    matches!(action, Action::Cut { .. } | Action::Heal { .. } | Action::Slow { .. })
}

fn recorded_size(action: &ClientAction) -> u64 {
    match action {
        ClientAction::Send(words) => ENTRY_OVERHEAD + words.wire_len(),
        _ => ENTRY_OVERHEAD,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use engine::base::SimTime;
    use engine::redis::request::request;
    use engine::trace::Level;
    use engine::world::World;
    use engine::world::plan::{Plan, Step};
    use scenario::parse;

    const TEXT: &str = r#"
        title = "t"
        end = "1s"

        [cluster]
        masters = 3
        form = "nodes.conf"
        config = { cluster-node-timeout = 1000 }
    "#;

    #[test]
    fn replaying_a_session_gives_the_same_run() {
        let plan = super::super::with_outside(
            (*parse("t", TEXT, Path::new("")).expect("a scenario").plan).clone(),
        );
        let mut live = World::new(Arc::new(plan.clone()), 7, Level::Headline);
        assert!(live.run_until_formed());
        let formed = live.now();
        let outside = live.host(OUTSIDE).expect("it is there");
        live.outside(outside).expect("a client").start_collecting();
        let mut record = Record::new(OUTSIDE);
        let mut heard = 0;
        for i in 0..300 {
            let at = live.next_free_time(SimTime(formed.0 + i * 20_000));
            if i == 100 {
                let action = Action::Kill { node: "n1".into() };
                record.actions.push((at.since(formed), action.clone()));
                live.add_step(at, action);
                continue;
            }
            let ask = |words: &[&str]| ClientAction::Send(request(words));
            let inputs = match i % 10 {
                0 => {
                    vec![(i as u32 + 1, ClientAction::Open(plan.nodes[i as usize / 10 % 6].addr()))]
                }
                9 => vec![(i as u32 / 10 * 10 + 1, ClientAction::Close)],
                _ => vec![(i as u32 / 10 * 10 + 1, ask(&["SET", &i.to_string(), "x"])); 3],
            };
            record.add(at.since(formed), &inputs);
            live.schedule_input(outside, at, inputs);
            live.run_until_output(outside, 3, at + Dur::ms(1));
            heard += live.take_output(outside).len();
        }
        assert!(heard > 500, "{heard}");
        let end = SimTime(formed.0 + 30_000_000);
        live.run_until(end);

        let session = Session::read(&Session(record.inputs).text()).expect("it reads");
        let mut plan = Plan::clone(&plan);
        plan.clients.last_mut().expect("a client").spec =
            engine::redis::tools::clients::ClientSpec::Outside(Arc::new(session));
        plan.steps = record.actions.into_iter().map(|(at, action)| Step::new(at, action)).collect();
        let mut again = World::new(Arc::new(plan), 7, Level::Headline);
        again.run_until(end);
        assert_eq!(again.trace.events, live.trace.events);
        assert_eq!(again.trace.digest, live.trace.digest);
    }

    #[test]
    fn a_cut_of_the_scenario_hits_the_same_hosts_when_served_and_when_saved() {
        for cut in ["from = 'n1'", "from = 'n1', one-way = true", "from = 'n1', to = 'n2'"] {
            let text = format!(
                "title = 't'\nreplication.replicas = 1\nclient = [{{ kind = 'app' }}]\n\
                 step = [{{ at = '1s', do.cut = {{ {cut} }}, for = '5s' }}]"
            );
            let plan = parse("t", &text, Path::new("")).expect("a scenario").plan;
            let source = Source::new("t", text, Path::new(""));
            let mut served = super::super::with_outside(Plan::clone(&plan));
            super::super::extend_network_faults(&mut served, &source);

            let mut record = Record::new(OUTSIDE);
            record.add(Dur::secs(2), &[(0, ClientAction::Send(request(&["PING"])))]);
            let folder = tempfile::tempdir().expect("a folder");
            let file = folder.path().join("saved.toml");
            record.save(&source, Directives::Known, 1, Dur::secs(8), &file).expect("it is saved");
            let saved = scenario::load(&file).expect("a scenario").plan;
            assert_eq!(format!("{:?}", saved.steps), format!("{:?}", served.steps));
        }
    }
}
