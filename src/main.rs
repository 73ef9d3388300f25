use std::process::ExitCode;

/// Runs that store data spend a third of their time in small allocations, which mimalloc speeds up.
#[global_allocator]
static MEMORY: mimalloc::MiMalloc = mimalloc::MiMalloc;

fn main() -> ExitCode {
    // If a thread panics, exit immediately rather than wait for the other threads, which may take
    // hours.
    let print = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        print(panic);
        std::process::exit(101);
    }));
    slotscope::internal::main()
}
