//! What `slotscope hunt` gives its faults to: the model, a real program, or two sides to compare.

use crate::hunt::duel::{Both, Side};
use engine::base::{Error, error, text};
use engine::trace::Level;
use engine::world::World;
use scenario::Scenario;

pub enum HuntTarget {
    Model,
    Program(Side),
    Comparison(Both<Side>),
}

impl HuntTarget {
    /// Checks that each real program can start the scenario.
    pub fn check_start(&self, scenario: &Scenario) -> Result<(), Error> {
        match self {
            HuntTarget::Model => Ok(()),
            HuntTarget::Program(side) => check_side(side, scenario),
            HuntTarget::Comparison(Both { old, new }) => {
                check_side(old, scenario)?;
                check_side(new, scenario)
            }
        }
    }
}

fn check_side(side: &Side, scenario: &Scenario) -> Result<(), Error> {
    let Side::Real(program) = side else { return Ok(()) };
    check_formation(&side.apply(scenario)?).map_err(|error| error.at(program.path.display()))
}

/// Checks that real servers form the deployment. Otherwise no seed would check anything.
fn check_formation(scenario: &Scenario) -> Result<(), Error> {
    let mut world = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    if world.run_until_formed() {
        return Ok(());
    }
    let name = &scenario.name;
    if let Some(why) = world.first_mishap() {
        return Err(error!(
            "real servers do not form the deployment of {name}: {why}",
            "真实服务器没能组建 {name} 的部署：{why}"
        ));
    }
    Err(error!(
        "real servers do not form the deployment of {name}",
        "真实服务器没能组建 {name} 的部署"
    )
    .with_help(text!(
        "`slotscope run` with the same --server says why",
        "用相同的 --server 执行 `slotscope run`，可以看到原因"
    )))
}
