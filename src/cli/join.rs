//! `conclave join`: joins a cluster with a join token, and runs the node.

use std::fs::DirBuilder;
use std::io::{self, Read as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::time::Duration;

use conclave_cluster::SystemClock;
use tokio::time::sleep;
use zeroize::Zeroizing;

use super::{Failure, Stop, members, operator, say};
use crate::app::nodes::{NotEnrolled, Ticket, enrol};
use crate::auth::join_token::{BadJoinToken, JOIN_TOKEN_PREFIX, JoinToken};
use crate::auth::key_file::KeySource;
use crate::config::access::{Need, explain, find_obstacle};
use crate::config::{Config, text};

/// The environment variable for the token, so that it need not be on the command line.
pub(super) const TOKEN_VARIABLE: &str = "CONCLAVE_JOIN_TOKEN";

/// An error of the given token.
#[derive(Debug, thiserror::Error)]
pub(super) enum BadToken {
    #[error("no join token: pass it as the argument, as - on standard input, or in {TOKEN_VARIABLE}")]
    Missing,
    #[error("the join token cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    #[error(transparent)]
    Bad(#[from] BadJoinToken),
}

/// Reads the token from the command line, from standard input (`-`) or from the environment.
pub(super) fn token(argument: Option<&str>) -> Result<JoinToken, BadToken> {
    let text = match argument {
        Some("-") => {
            let mut bytes = Zeroizing::new(Vec::with_capacity(8192));
            io::stdin().take(8192).read_to_end(&mut bytes)?;
            text::decode(&bytes).map_err(|error| io::Error::new(io::ErrorKind::InvalidData, error))?
        }
        Some(text) => Zeroizing::new(text.to_owned()),
        None => Zeroizing::new(std::env::var(TOKEN_VARIABLE).map_err(|_| BadToken::Missing)?),
    };
    Ok(find_token(&text)?)
}

/// Finds the token in a text, such as the output of `conclave node replace`, with or without `--json`.
fn find_token(text: &str) -> Result<JoinToken, BadJoinToken> {
    let start = text.find(JOIN_TOKEN_PREFIX).ok_or(BadJoinToken::Foreign)?;
    let rest = text.get(start..).unwrap_or_default();
    // Email programs and terminals may break the token into several lines. Its checksum tells where it ends.
    let mut token = Zeroizing::new(String::with_capacity(rest.len()));
    for part in rest.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '_')) {
        token.push_str(part);
        if let Ok(found) = JoinToken::parse(&token) {
            return Ok(found);
        }
    }
    Err(BadJoinToken::Damaged)
}

/// Joins the cluster, unless this machine is a member already. A stop signal ends the attempt.
pub(super) async fn enrol_here(config: &Config, token: &JoinToken, stop: &mut Stop) -> Result<(), Failure> {
    if config.advertise_address.starts_with("0.0.0.0:") || config.advertise_address.starts_with("[::]:") {
        return Err(
            "the other nodes could not reach this node at its advertised address: pass --advertise-address HOST:PORT"
                .into(),
        );
    }
    // Only the owner may read the data, as on the first node.
    let created = DirBuilder::new().recursive(true).mode(0o700).create(&config.data_dir);
    created
        .map_err(|error| explain(&config.data_dir, Need::Directory, error))
        .map_err(|error| format!("{} cannot be created: {error}", config.data_dir.display()))?;
    let explained = |error: NotEnrolled| match find_obstacle(&config.data_dir, Need::Directory) {
        Some(obstacle) => Failure::from(format!("{error}: {obstacle}")),
        None => error.into(),
    };

    let keys = KeySource::of(config);
    let own = tokio::select! {
        own = enrol(&config.data_dir, &keys, Ticket::Token(token), &SystemClock, JOIN_TIMEOUT) => own.map_err(explained)?,
        () = stop.asked() => return Err("stopped before this machine had joined the cluster".into()),
    };
    say(&format!(
        "node {} of cluster {}: the data directory is {}",
        own.node,
        own.cluster,
        config.data_dir.display()
    ));
    Ok(())
}

/// Prints the progress of the node until it has its final role.
pub(super) async fn tell(config: Config) {
    let mut last = String::new();
    loop {
        sleep(Duration::from_millis(300)).await;
        let Ok(answer) = operator::ask(&config, "GET", members::PATH).await else { continue };
        let Ok(all) = serde_json::from_str::<members::Members>(&answer) else { continue };
        let own = all.all.iter().find(|member| member.node == all.node);
        let now = match own {
            None => "requesting membership".to_owned(),
            Some(own) if own.is_voter || own.wanted.as_deref() == Some("learner") => {
                let role = if own.is_voter { "a voter" } else { "a permanent learner" };
                let summary: Vec<String> = [all.summary()].into_iter().chain(all.describe_zones()).collect();
                return say_aside(format!("node {} is {role}: {}", own.node, summary.join("; "))).await;
            }
            Some(own) => match (own.lag, own.missing_files) {
                (Some(lag @ 1..), _) => format!("catching up: {lag} entries behind"),
                (_, Some(files @ 1..)) => format!("still copying {}", members::old_files(files)),
                (_, _) => "caught up; it becomes a voter once it has applied the log and stays up to date"
                    .to_owned(),
            },
        };
        if now != last {
            say_aside(now.clone()).await;
            last = now;
        }
    }
}

/// The node runs on the same runtime, and must not wait for whatever reads standard output.
async fn say_aside(line: String) {
    drop(tokio::task::spawn_blocking(move || say(&line)).await);
}

const JOIN_TIMEOUT: Duration = Duration::from_secs(30);

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_token_is_found_in_what_commands_print() {
        let id = Uuid::from_u128(7);
        let token = JoinToken::new(id, [1; 32], (id, [id; 2]), 5, vec!["10.0.0.1:9080".to_owned()]).text();
        let token = token.expose();
        let (start, end) = token.split_at(60);
        for text in [
            format!("{token}\n"),
            format!("'{start}\r\n  {end}'"),
            format!(
                "On the new machine, before noon:\n\n  conclave join {token}\n\nwaiting for the new node\n"
            ),
            format!(r#"{{"token":"{token}","replaces":3}}"#),
        ] {
            assert_eq!(find_token(&text).map(|found| found.id), Ok(id));
        }
        assert_eq!(find_token(start).err(), Some(BadJoinToken::Damaged));
        assert_eq!(find_token("no such node").err(), Some(BadJoinToken::Foreign));
    }
}
