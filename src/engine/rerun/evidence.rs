//! What is known about a harm.

/// Reports, charts and gates ask this type, because a number cannot tell "none" from "not looked
/// for".
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Evidence<T> {
    Seen(T),
    /// It was looked for, and did not occur.
    Absent,
    NotMeasured(BlindSpot),
}

/// Why a harm was not measured. The reason that hides most comes first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum BlindSpot {
    /// A compared release is so new that it runs with the rules of an older one.
    UnknownRules,
    /// A deployment has not formed, so no fault has struck it.
    NeverForms,
    /// Runs are missing, because the work was stopped or its budget ran out.
    NotRun,
    NoFault,
    /// A run ended before the deployment had recovered.
    EndedEarly,
    NoWriter,
    /// The variants differ in a setting that the model ignores.
    NotSimulated,
    /// No test could tell a difference from chance.
    FewTrials,
}
