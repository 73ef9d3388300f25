//! A real server that crashes, spins or does not start fails its run.

use super::{Verdict, Wording};
use crate::base::{Dur, tr};
use crate::world::World;
use crate::world::real::{Mishap, MishapKind};

pub(super) fn verdicts(w: &World, wording: Wording) -> Vec<Verdict> {
    let verdict = |mishap: &Mishap| Verdict {
        at: w.formed_at.map_or(Dur::ZERO, |formed| mishap.at.since(formed)),
        line: 0,
        text: tr!("the real servers keep running", "真实服务器持续运行"),
        ok: false,
        seen: mishap.describe(w),
    };
    wording.lang().scope(|| w.mishaps.iter().map(verdict).collect())
}

impl Mishap {
    /// Says what has happened, as a clause.
    pub(crate) fn describe(&self, w: &World) -> String {
        let node = w.names.host_name(self.host);
        match &self.kind {
            MishapKind::NotStarted(why) => {
                tr!("{node} did not start ({why})", "{node} 没能启动（{why}）")
            }
            MishapKind::RejectedConfiguration => {
                tr!("{node} rejected its configuration", "{node} 不接受它的配置")
            }
            MishapKind::Crashed { signal } => {
                tr!("{node} crashed with signal {signal}", "{node} 因信号 {signal} 崩溃")
            }
            MishapKind::Spinning { seconds } => tr!(
                "{node} was stuck in a loop for {seconds} s of real time",
                "{node} 陷入循环，持续了 {seconds} 秒真实时间"
            ),
            MishapKind::Unhandled(call) => tr!(
                "{node} needed {call}, which Slotscope cannot simulate",
                "{node} 用到了 Slotscope 无法模拟的 {call}"
            ),
        }
    }
}
