//! What a report compares between masters.

use engine::base::{Dur, tr};
use slot::Measure;
use support::counted;

#[derive(clap::ValueEnum, Clone, Copy, Debug, PartialEq, Eq)]
pub enum Unit {
    Keys,
    Bytes,
    Cpu,
    Network,
}

impl Unit {
    /// Returns the name in options and in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Unit::Keys => "keys",
            Unit::Bytes => "bytes",
            Unit::Cpu => "cpu",
            Unit::Network => "network",
        }
    }

    /// Returns the number of a [`Load`](slot::Load) that holds it.
    pub fn measure(self) -> Measure {
        if self == Unit::Keys { Measure::Keys } else { Measure::Bytes }
    }

    /// Returns whether it comes from requests, which a list of keys does not show.
    pub fn is_work(self) -> bool {
        matches!(self, Unit::Cpu | Unit::Network)
    }

    pub fn noun(self) -> String {
        match self {
            Unit::Keys => tr!("keys", "键"),
            Unit::Bytes => tr!("bytes", "字节"),
            Unit::Cpu => tr!("CPU time", "处理器时间"),
            Unit::Network => tr!("traffic", "流量"),
        }
    }

    /// Like [`Unit::amount`], where nothing else says what is measured.
    pub fn named_amount(self, amount: u64) -> String {
        let amount = self.amount(amount);
        if self.is_work() { tr!("{amount} of {}", "{} {amount}", self.noun()) } else { amount }
    }

    /// Formats an amount. CPU time is in µs.
    pub fn amount(self, amount: u64) -> String {
        match self {
            Unit::Keys => counted(amount, "key", "个键"),
            Unit::Bytes | Unit::Network => counted(amount, "byte", "字节"),
            Unit::Cpu => Dur::us(amount).readable().to_string(),
        }
    }
}
