//! What all tools need: users' files, pasted text, reports for people, and threads.
//!
//! It never knows what a scenario is. Begin with `report`, in which every answer is laid out, and
//! with `files`, through which everything is read and written.

#![deny(unsafe_code)]
#![deny(clippy::disallowed_types, clippy::disallowed_methods)]

mod files;
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod gate;
#[cfg(not(target_family = "wasm"))]
mod job;
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod metrics;
mod order;
#[cfg(not(target_family = "wasm"))]
#[allow(clippy::disallowed_types)] // threads
mod parallel;
mod platform;
mod ports;
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod quantiles;
mod report;

pub use files::{
    Output, Text, acts, allow_no_new_inputs, create_if_absent, decode_stream, decode_text,
    ensure_writable, free_name, has_contents, is_dash, load_text, lock_within, lookalike,
    note_input, nul_error, open_input, os_error, path_error, printable, protect_inputs, read_bytes,
    read_limited, read_stdin, remove_leftovers, replace_file, replace_with, replace_without_sync,
    shell_quote, size, too_large, update_state, write_error,
};
pub use gate::{Gate, GateLimit};
#[cfg(not(target_family = "wasm"))]
pub use job::Job;
pub use metrics::{Metrics, round1};
pub use order::Order;
#[cfg(not(target_family = "wasm"))]
pub use parallel::{
    STACK_BYTES, par_filter_map, par_map, par_map_until, par_map_while, set_threads, try_par_map,
};
#[cfg(not(target_family = "wasm"))]
pub use platform::check_address;
pub use platform::files::{
    create_private_dir, is_executable, is_own, open_private, set_mode, symlink, temporary,
    truncate, writers_lock,
};
pub use platform::{
    HOME_VARIABLE, SHORT_READ_DRAINS_SOCKET, UnixOnly, home_folder, host_name, locales,
    state_folder, variable,
};
pub use ports::Ports;
pub use quantiles::{Position, position, quantile, sorted};
pub use report::wrap::{is_wide, padded, shorten, width, wrap};
pub use report::{
    Cell, Column, DEFAULT_WIDTH, Detail, ProgressTrack, Report, Screen, Severity, Styles, Table,
    Tone, abbreviated_names, ascii, bar, bytes, counted, excerpt, fine_percent, first_few, grouped,
    notice, percent, reported_by, result_cell, sentence,
};

/// Removes what a terminal, a chat or a web page has added to a text.
pub mod paste {
    pub use crate::files::paste::log::Unwrapper;
    pub use crate::files::paste::{
        CliLogin, Exchange, Kind, KubernetesFile, LeftOut, PUNCTUATION, Pasted, Question,
        Transcript, View, Views, are_line_numbers, clean, clean_verbatim, errors_without_nodes,
        has_nodes, is_shell_noise, join_lines, kind, kind_of_line, line_number, nodes,
        parse_question, without_colours, without_notes, wrong_kind,
    };
}

/// Signals and groups of other processes.
#[cfg(not(target_family = "wasm"))]
pub mod process {
    pub use crate::platform::process::{
        Signal, detach, is_stopped, signal, signal_group, start_time, use_new_group,
    };
}

/// CSV and its relatives.
pub mod table {
    pub use crate::files::table::{
        Header, MAX_CELLS, MAX_ROW_BYTES, Row, Rows, SAMPLE_BYTES, Shape, TableError,
        normalized_name, whole_number, write_row,
    };
}
