//! Warns at the start of overridden settings, and of paths that do not last or cannot be used.

use std::time::Duration;

use super::NodeError;
use crate::config::access::{Need, find_obstacle, find_obstacle_in_data};
use crate::config::{Config, VolatilePath};

/// A backup directory on a network file system can hang, which must not keep the node from starting.
const TIMEOUT: Duration = Duration::from_secs(3);

/// Logs the warnings, and returns those that the console shows too.
pub(super) async fn warn(config: &Config) -> Vec<VolatilePath> {
    for overridden in &config.overrides {
        tracing::warn!("{overridden}");
    }

    let config = config.clone();
    let checking = tokio::task::spawn_blocking(move || {
        let directories = config.backup_directories().into_iter();
        let obstacles: Vec<_> = directories
            .filter_map(|(name, path)| Some((name, find_obstacle(path, Need::Directory)?)))
            .collect();
        (config.find_volatile_paths(), obstacles)
    });
    let Ok(Ok((volatile, obstacles))) = tokio::time::timeout(TIMEOUT, checking).await else {
        tracing::warn!("the storage of the data or the backups does not respond: run `conclave doctor`");
        return Vec::new();
    };

    for path in &volatile {
        tracing::warn!("{path}. {}", path.remedy);
    }
    for (setting, obstacle) in obstacles {
        tracing::warn!("{setting} cannot be written: {obstacle}");
    }
    volatile
}

/// Adds to the error of a start what is wrong with the data directory, if anything is.
pub(super) fn explain(config: &Config, error: NodeError) -> NodeError {
    // The error of a key file may name the same obstacle.
    match find_obstacle_in_data(&config.data_dir).filter(|obstacle| !error.to_string().contains(obstacle)) {
        Some(obstacle) => NodeError::DataDirectory { error: Box::new(error), obstacle },
        None => error,
    }
}
