//! What all tools need, and what knows nothing about scenarios: files, reports and threads.

#![deny(unsafe_code)]
#![deny(clippy::disallowed_types, clippy::disallowed_methods)]

mod files;
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod gate;
mod job;
#[allow(clippy::disallowed_types)] // floats: nothing here flows back into a run
mod metrics;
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
pub use job::Job;
pub use metrics::{Metrics, round1};
pub use parallel::{
    STACK_BYTES, par_filter_map, par_map, par_map_until, par_map_while, set_threads, try_par_map,
};
pub use platform::files::{
    create_private_dir, is_executable, is_own, open_private, set_mode, symlink, temporary,
    truncate, writers_lock,
};
pub use platform::{
    HOME_VARIABLE, SHORT_READ_DRAINS_SOCKET, UnixOnly, check_address, home_folder, host_name,
    locales, state_folder, variable,
};
pub use ports::Ports;
pub use quantiles::{Position, position, quantile, sorted};
pub use report::wrap::{is_wide, padded, shorten, width, wrap};
pub use report::{
    Cell, Column, DEFAULT_WIDTH, Detail, ProgressTrack, Report, Screen, Severity, Styles, Table,
    Tone, abbreviated_names, ascii, bar, bytes, counted, excerpt, fine_percent, first_few, grouped,
    notice, percent, reported_by, result_cell, sentence,
};

pub mod paste {
    pub use crate::files::paste::log::Unwrapper;
    pub use crate::files::paste::{
        CliLogin, Exchange, Kind, KubernetesFile, LeftOut, PUNCTUATION, Pasted, Question,
        Transcript, View, Views, are_line_numbers, clean, clean_verbatim, errors_without_nodes,
        has_nodes, is_shell_noise, join_lines, kind, kind_of_line, line_number, nodes,
        parse_question, without_colours, without_notes, wrong_kind,
    };
}

pub mod process {
    pub use crate::platform::process::{
        Signal, detach, is_stopped, signal, signal_group, start_time, use_new_group,
    };
}

pub mod table {
    pub use crate::files::table::{
        Header, MAX_CELLS, MAX_ROW_BYTES, Row, Rows, SAMPLE_BYTES, Shape, TableError,
        normalized_name, whole_number, write_row,
    };
}
