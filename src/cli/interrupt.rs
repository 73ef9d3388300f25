//! What Ctrl-C and SIGTERM do.
//!
//! They set a flag, at which a command stops and reports what it has. Runs that are still under way
//! a moment later are [halted](halt). A second Ctrl-C ends the program at once.

use std::process::ExitCode;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, Once};
use std::thread;
use std::time::Duration;

use signal_hook::consts::{SIGINT, SIGTERM};

use super::exit::{Exit, finish};
use super::output;
use engine::base::halt::{self, Halt, MAX_DATA_BYTES};
use engine::base::{error, text, tr};
use support::size;

const POLL: Duration = Duration::from_millis(50);
/// The time that a run gets to finish.
const GRACE: Duration = Duration::from_millis(300);

/// Returns the flag that the signals set, for a command that must always end in its own way.
pub(super) fn stop_flag() -> Arc<AtomicBool> {
    static STOP: LazyLock<Arc<AtomicBool>> = LazyLock::new(|| {
        let stop = Arc::new(AtomicBool::new(false));
        let code = Exit::Interrupted as i32;
        let _ = signal_hook::flag::register_conditional_shutdown(SIGINT, code, stop.clone());
        for signal in [SIGINT, SIGTERM] {
            let _ = signal_hook::flag::register(signal, stop.clone());
        }
        stop
    });
    STOP.clone()
}

pub(super) fn is_stopped() -> bool {
    stop_flag().load(Ordering::Relaxed)
}

/// Like [`stop_flag`], and halts all runs soon after it is set.
pub(super) fn stop_on_ctrl_c() -> Arc<AtomicBool> {
    static WATCHER: Once = Once::new();
    WATCHER.call_once(|| drop(thread::spawn(halt_once_stopped)));
    stop_flag()
}

fn halt_once_stopped() {
    let stop = stop_flag();
    while !stop.load(Ordering::Relaxed) {
        thread::sleep(POLL);
    }
    thread::sleep(GRACE);
    halt::interrupt();
}

/// Runs a command, and reports a halt that it has not dealt with.
pub(super) fn supervise(command: impl FnOnce() -> ExitCode) -> ExitCode {
    match halt::supervise(command) {
        Ok(code) => code,
        Err(Halt::Interrupted) => {
            output::warn(tr!("stopped too early for a result", "已中止，还得不出结果"));
            Exit::Interrupted.into()
        }
        Err(Halt::TooMuchData) => {
            let most = size(MAX_DATA_BYTES);
            let error = error!(
                "the run was stopped, because its masters hold more than {most} of data",
                "主节点的数据超过了 {most}，运行已中止"
            );
            finish(Err(error.with_help(text!(
                "write fewer or smaller values. [data] declares a large dataset without storing it",
                "请减少写入的值，或把值改小。用 [data] 可以声明大数据集，而不必真的存储它"
            ))))
        }
    }
}
