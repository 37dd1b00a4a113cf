//! How a node starts: as the founder of a cluster, as a member, or by joining one first.

use std::path::{Path, absolute};
use std::sync::Arc;

use conclave_cluster::pki::Authority;
use conclave_cluster::{Clock, DataFolder, FolderError};

use super::NodeError;
use super::mark::LostData;
use crate::app::App;
use crate::app::nodes::{self, Found, Search};
use crate::config::{Config, Discovery};

/// Prepares a data folder that belongs to no node yet: founds a cluster or joins one, as the settings say. Returns
/// whether this is the first start of a new cluster.
pub(super) async fn found_or_join(config: &Config, clock: &dyn Clock) -> Result<bool, NodeError> {
    let data = &config.data_dir;
    if DataFolder::owner(data).map_err(NodeError::Folder)?.is_some() {
        return Ok(false);
    }
    let lost = lost_data(config)?;
    // A mark says more, but the directory of the configuration file may be read-only.
    if lost.is_none() {
        check_not_beside_settings(config)?;
    }
    let Some(discovery) = &config.discovery else {
        if let Some(lost) = lost {
            return Err(NodeError::LostData(lost));
        }
        let founds = config.join.is_empty();
        if founds {
            // Log the absolute path: a relative path depends on the working folder, and there may be no mark yet.
            let data = absolute(data).unwrap_or_else(|_| data.clone());
            tracing::info!(data = %data.display(), "there is no data yet: bootstrapping a new cluster");
        }
        return Ok(founds);
    };
    let authority = read_authority(discovery)?.issuing_for(config.nodes.certificate_lifetime);
    let search = Search {
        data,
        listen: config.peer_listen,
        addresses: &discovery.addresses,
        expect: discovery.expect,
    };
    let found = match &lost {
        // This node has lost its data, so it must not help another empty node to found a cluster either.
        Some(_) => Found::Cluster,
        None => nodes::discover(search, &authority).await?,
    };
    let founds = match found {
        Found::Nobody => {
            tracing::info!(
                nodes = discovery.expect,
                "discovered all nodes, and none is a member: bootstrapping a new cluster"
            );
            DataFolder::found_with(data, &authority, clock.now()).map_err(NodeError::Folder)?;
            true
        }
        Found::Cluster => {
            let report = |problems: &[String]| {
                if let Some(lost) = &lost {
                    tracing::warn!("{lost}. In the meantime it tries to join as a new node");
                }
                tracing::info!("waiting for a cluster that admits this node");
                for problem in problems {
                    tracing::warn!("{problem}");
                }
            };
            let own = nodes::join_discovered(config, discovery, &authority, clock, report).await?;
            tracing::info!(node = %own.node, cluster = %own.cluster, "the cluster admitted this node");
            false
        }
    };
    nodes::forget(data).map_err(|source| NodeError::File { path: data.clone(), source })?;
    Ok(founds)
}

/// Lets empty nodes with the same `authority_file` find this member, also if a restore has given its cluster another CA.
pub(super) fn answer_discovery(config: &Config, app: &Arc<App>) {
    let Some(discovery) = &config.discovery else { return };

    // A member does not need the file itself, so it starts without it.
    let answering = nodes::read_authority(discovery)
        .and_then(|authority| app.answer_discovery(&authority).map_err(|error| error.to_string()));
    if let Err(reason) = answering {
        tracing::warn!(
            path = %discovery.authority.display(),
            reason,
            "cannot use authority_file: if this cluster was restored or recovered, empty nodes cannot join through this node"
        );
    }
}

/// The data that should be in this folder but is missing, if the folder belongs to no node.
fn lost_data(config: &Config) -> Result<Option<LostData>, NodeError> {
    let lost = LostData::find(config)?;
    if lost.is_some()
        && let Err(error @ FolderError::Interrupted(_)) = DataFolder::open(&config.data_dir)
    {
        return Err(NodeError::Folder(error));
    }
    Ok(lost)
}

/// A relative `data_dir` starts in the working directory. If the data is beside the configuration file instead, the node
/// was started in the wrong directory.
fn check_not_beside_settings(config: &Config) -> Result<(), NodeError> {
    let Some(file) = config.settings_file.as_ref().filter(|_| config.data_dir.is_relative()) else {
        return Ok(());
    };
    let full =
        |path: &Path| absolute(path).map_err(|source| NodeError::File { path: path.to_owned(), source });
    let (data, beside) = (full(&config.data_dir)?, full(file)?.with_file_name("").join(&config.data_dir));
    match DataFolder::owner(&beside) {
        Ok(None) => Ok(()),
        Ok(Some(_)) => Err(NodeError::DataBesideSettings { data, beside }),
        Err(error) => Err(NodeError::Folder(error)),
    }
}

fn read_authority(discovery: &Discovery) -> Result<Authority, NodeError> {
    let path = discovery.authority.clone();
    nodes::read_authority(discovery).map_err(|reason| NodeError::Authority { path, reason })
}
