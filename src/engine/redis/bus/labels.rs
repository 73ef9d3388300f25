//! What a node wants to be called in logs, and the addresses under which clients should reach it.
//! Both travel in ping extensions. Unlike real servers, nodes do not save them in nodes.conf, and
//! learn them again from the first heartbeats after a restart.

use std::sync::Arc;

use super::Bus;
use super::node::{Node, Row};
use super::packet::text_extension_len;
use crate::base::Address;
use crate::params::{CLIENT_IPV4, CLIENT_IPV6, Config, HUMAN_NODENAME};
use crate::redis::Cx;
use crate::redis::registry::{Endpoint, Registry};
use crate::trace::Fact;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Labels {
    name: Option<Arc<str>>,
    client_ipv4: Option<Arc<str>>,
    client_ipv6: Option<Arc<str>>,
}

impl Labels {
    /// Returns `None` if the configuration has no labels.
    ///
    /// valkey: clusterUpdateMyselfHumanNodename, clusterUpdateMyselfClientIpV4 @8.0.1
    pub(super) fn of(conf: &Config) -> Option<Arc<Labels>> {
        let text = |name| conf.value(name).filter(|text| !text.is_empty()).map(Arc::from);
        let labels = Labels {
            name: text(HUMAN_NODENAME),
            client_ipv4: text(CLIENT_IPV4),
            client_ipv6: text(CLIENT_IPV6),
        };
        if labels == Labels::default() { None } else { Some(Arc::new(labels)) }
    }

    /// Length of the extensions in bytes.
    pub(super) fn wire_len(&self) -> u32 {
        let texts = [&self.name, &self.client_ipv4, &self.client_ipv6];
        texts.into_iter().flatten().map(|text| text_extension_len(text)).sum()
    }
}

impl Row {
    /// Returns the node's endpoint as it is told to a client at this address.
    ///
    /// valkey: clusterNodeIp @8.0.1
    pub fn endpoint_for(&self, client: Option<Address>, names: &Registry) -> Endpoint {
        let endpoint = names.endpoint_of(self.endpoint);
        let Some(labels) = &self.rare().labels else { return endpoint };
        let announced = match client {
            Some(Address::V6(_)) => &labels.client_ipv6,
            _ => &labels.client_ipv4,
        };
        Endpoint { ip: announced.as_deref().map(Address::as_written).or(endpoint.ip), ..endpoint }
    }

    fn name_in_logs(&self) -> Option<Arc<str>> {
        self.rare().labels.as_ref()?.name.clone()
    }
}

impl Bus {
    pub(super) fn set_labels(&mut self, cx: &mut Cx<'_>, node: Node, labels: &Option<Arc<Labels>>) {
        if self.row(node).rare().labels == *labels {
            return;
        }
        let before = self.row(node).name_in_logs();
        self.row_mut(node).rare_mut().labels = labels.clone();
        let name = self.row(node).name_in_logs();
        if name != before {
            cx.emit(Fact::NodeNamed { node: self.id(node), nodename: name.unwrap_or_default() });
        }
    }
}
