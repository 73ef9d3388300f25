//! The directives of redis.conf, with their names, ranges, defaults and error messages. Start with
//! [`Config`], then [`DIRECTIVES`] and [`parse_conf`].
//!
//! ```
//! use slotscope::params::{directive, parse_conf};
//!
//! let file = parse_conf("redis.conf", "cluster-enabled yes\ncluster-node-timeout 5000\n")
//!     .expect("no mistake");
//! assert_eq!(file.config.cluster_node_timeout, 5000);
//! let wrong =
//!     parse_conf("redis.conf", "cluster-node-timeuot 5000\n").expect_err("a mistake");
//! assert_eq!(wrong[0].nearest, Some("cluster-node-timeout"));
//! assert!(directive("cluster-node-timeout").is_some());
//! ```

pub(crate) use slotscope_engine::params::*;
pub use slotscope_engine::params::{
    AppendFsync, CLUSTER_DATABASES, ConfError, ConfFile, Config, DIRECTIVES, Directive,
    DisklessLoad, EndpointType, Form, GOSSIP_SHARE, Kind, LATER, Later, LocalAction, LogLevel,
    MANUAL_TIMEOUT, MAX_CONF_BYTES, MAX_CONF_ERRORS, MaxmemoryPolicy, MonitorConf, Number,
    OutputLimit, OutputLimits, Place, PropagationError, ReplicaOf, SENTINEL_PORT, SavePoint,
    SentinelConf, SetContext, SetError, Setting, Source, TextRule, Unit, Unmodelled, directive,
    later, parse_conf, parse_sentinel_conf, rewrite,
};
#[doc(hidden)]
pub use slotscope_engine::params::{
    BadInclude, MAX_INCLUDE_DEPTH, ReadFile, Whole, ascii_comments, follow_includes,
    is_of_versions, nearest, reference_markdown, strange_to, without_effect,
};

#[doc(hidden)]
pub mod sentinel {
    pub(crate) use slotscope_engine::params::sentinel::*;
    pub use slotscope_engine::params::sentinel::{
        BAD_PORT, DEFAULT_DOWN_AFTER_MS, DEFAULT_FAILOVER_TIMEOUT_MS, DUPLICATE_MASTER,
        DUPLICATE_REPLICA, DUPLICATE_SENTINEL, MonitorConf, RUN_ID_LEN, SentinelConf, UNRESOLVED,
        atoi, strtoull,
    };
}
