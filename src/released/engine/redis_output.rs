//! Parsers for nodes.conf, INFO, the output of redis-cli, and the replies of CLUSTER commands. They
//! check only the syntax. Start with [`parse_nodes`], then [`parse_cli`] and [`parse_shards`].
//!
//! ```
//! use slotscope::redis_output::{parse_info, parse_nodes};
//!
//! let id = "07c37dfeb235213a872192d90877d0cd55635b91";
//! let line =
//!     format!("{id} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460 5462\n");
//! let nodes = parse_nodes(&line).expect("CLUSTER NODES");
//! assert_eq!(
//!     nodes.myself().expect("the node that wrote it").slots,
//!     [(0, 5460), (5462, 5462)]
//! );
//!
//! let info =
//!     parse_info("# Replication\r\nrole:master\r\nconnected_slaves:1\r\n").expect("INFO");
//! assert_eq!(info[0].get("connected_slaves"), Some("1"));
//! ```

pub(crate) use slotscope_engine::redis_output::*;
pub use slotscope_engine::redis_output::{
    CORRUPTED, ClusterInfo, Endpoint, InfoSection, LinkRow, MAX_TEXT_BYTES, MAX_TEXT_ERRORS,
    MAX_TEXT_LINES, NodeFlags, NodeLine, NodeName, NodesText, NodesVars, OpenSlot, ReplyError,
    Shard, ShardNode, SlotsRow, TextError, is_check, parse_check, parse_cli, parse_cluster_info,
    parse_info, parse_links, parse_nodes, parse_shards, parse_slots, subfields,
};

#[doc(hidden)]
pub mod paste {
    #[doc(hidden)]
    pub use slotscope_engine::redis_output::paste::is_around;
    pub(crate) use slotscope_engine::redis_output::paste::*;
    pub use slotscope_engine::redis_output::paste::{
        Kind, LeftOut, Pasted, clean, is_shell_noise, kind, log, mistaken, nodes,
    };
}
