//! The field types of [`Config`](super::Config), which convert to and from their CONFIG GET
//! representation.

/// A value that converts to and from the text of CONFIG GET. `from_text` cannot fail, because the
/// directive's [`Kind`](super::Kind) has already checked the text.
pub(super) trait Field {
    fn from_text(text: &str) -> Self;
    fn to_text(&self) -> String;
}

/// A `save` rule: take a snapshot once more than `seconds` have passed since the last one, if there
/// were at least `changes` changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SavePoint {
    pub seconds: u64,
    pub changes: u32,
}

/// Limits of a client's output buffer. Zero means no limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutputLimit {
    pub hard_bytes: u64,
    pub soft_bytes: u64,
    pub soft_seconds: u32,
}

/// The output buffer limits of the three client classes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutputLimits {
    pub normal: OutputLimit,
    pub replica: OutputLimit,
    pub pubsub: OutputLimit,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReplicaOf {
    pub host: String,
    pub port: u16,
}

/// Declares enums whose variants map to Redis's names, in Redis's order, and implements [`Field`]
/// for them. Names after a `;` were added in later versions, so the 7.0.15 error messages do not
/// list them.
macro_rules! choices {
    ($($(#[$doc:meta])* $name:ident {
        $($variant:ident = $word:literal,)* $(; $($new:ident = $new_word:literal,)*)?
    })*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub enum $name { $($variant,)* $($($new,)*)? }
        impl $name {
            /// The names that Redis 7.0.15 accepts, in the order in which its error message lists
            /// them.
            pub const NAMES: &[&str] = &[$($word,)*];
            /// Parses a name, ignoring case.
            pub fn named(word: &str) -> Option<$name> {
                let all = [$(($word, $name::$variant),)* $($(($new_word, $name::$new),)*)?];
                all.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, found)| found)
            }

            /// Returns the name that Redis uses.
            pub fn as_str(self) -> &'static str {
                match self { $($name::$variant => $word,)* $($($name::$new => $new_word,)*)? }
            }
        }

        impl Field for $name {
            fn from_text(text: &str) -> Self {
                $name::named(text).unwrap_or_else(|| unreachable!("unchecked {}: {text}", stringify!($name)))
            }

            fn to_text(&self) -> String {
                self.as_str().into()
            }
        }
    )*};
}

choices! {
    /// The values of `loglevel`.
    LogLevel {
        Debug = "debug", Verbose = "verbose", Notice = "notice", Warning = "warning",
        ; Nothing = "nothing",
    }
    /// The values of `appendfsync`.
    AppendFsync { EverySec = "everysec", Always = "always", No = "no", }
    /// The values of `repl-diskless-load`.
    DisklessLoad {
        Disabled = "disabled", OnEmptyDb = "on-empty-db", SwapDb = "swapdb",
        ; FlushBeforeLoad = "flush-before-load",
    }
    /// The values of `propagation-error-behavior`.
    PropagationError { Ignore = "ignore", Panic = "panic", PanicOnReplicas = "panic-on-replicas", }
    /// The values of `cluster-preferred-endpoint-type`.
    EndpointType { Ip = "ip", Hostname = "hostname", UnknownEndpoint = "unknown-endpoint", }
    /// Who may use DEBUG or change protected directives: nobody, everybody, or clients on the same
    /// host.
    LocalAction { No = "no", Yes = "yes", Local = "local", }
    /// The values of `maxmemory-policy`.
    MaxmemoryPolicy {
        VolatileLru = "volatile-lru", VolatileLfu = "volatile-lfu", VolatileRandom = "volatile-random",
        VolatileTtl = "volatile-ttl", AllkeysLru = "allkeys-lru", AllkeysLfu = "allkeys-lfu",
        AllkeysRandom = "allkeys-random", NoEviction = "noeviction",
    }
}

macro_rules! integers {
    ($($int:ty),*) => {$(
        impl Field for $int {
            fn from_text(text: &str) -> Self {
                text.parse().unwrap_or_else(|_| unreachable!("unchecked number: {text}"))
            }

            fn to_text(&self) -> String {
                self.to_string()
            }
        }
    )*};
}
integers!(u16, u32, u64, i64);

impl Field for bool {
    fn from_text(text: &str) -> Self {
        text == "yes"
    }

    fn to_text(&self) -> String {
        if *self { "yes" } else { "no" }.into()
    }
}

impl Field for String {
    fn from_text(text: &str) -> Self {
        text.into()
    }

    fn to_text(&self) -> String {
        self.clone()
    }
}

impl Field for Vec<String> {
    fn from_text(text: &str) -> Self {
        text.split(' ').filter(|word| !word.is_empty()).map(str::to_string).collect()
    }

    fn to_text(&self) -> String {
        self.join(" ")
    }
}

impl Field for Vec<SavePoint> {
    fn from_text(text: &str) -> Self {
        let words: Vec<&str> = text.split(' ').filter(|word| !word.is_empty()).collect();
        let (pairs, _) = words.as_chunks();
        let point = |[seconds, changes]: &[&str; 2]| SavePoint {
            seconds: Field::from_text(seconds),
            changes: Field::from_text(changes),
        };
        pairs.iter().map(point).collect()
    }

    fn to_text(&self) -> String {
        let points: Vec<String> =
            self.iter().map(|p| format!("{} {}", p.seconds, p.changes)).collect();
        points.join(" ")
    }
}

impl Field for OutputLimits {
    fn from_text(text: &str) -> Self {
        let words: Vec<&str> = text.split(' ').collect();
        let (&[normal, replica, pubsub, ..], _) = words.as_chunks() else {
            unreachable!("unchecked limits: {text}")
        };
        let limit = |[_class, hard, soft, seconds]: [&str; 4]| OutputLimit {
            hard_bytes: Field::from_text(hard),
            soft_bytes: Field::from_text(soft),
            soft_seconds: Field::from_text(seconds),
        };
        OutputLimits { normal: limit(normal), replica: limit(replica), pubsub: limit(pubsub) }
    }

    fn to_text(&self) -> String {
        let one = |class: &str, limit: &OutputLimit| {
            format!("{class} {} {} {}", limit.hard_bytes, limit.soft_bytes, limit.soft_seconds)
        };
        [one("normal", &self.normal), one("slave", &self.replica), one("pubsub", &self.pubsub)]
            .join(" ")
    }
}

impl Field for Option<ReplicaOf> {
    fn from_text(text: &str) -> Self {
        let (host, port) = text.rsplit_once(' ')?;
        Some(ReplicaOf { host: host.into(), port: Field::from_text(port) })
    }

    fn to_text(&self) -> String {
        self.as_ref().map(|master| format!("{} {}", master.host, master.port)).unwrap_or_default()
    }
}
