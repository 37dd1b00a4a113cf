//! `conclave node recover`: continues from one node when the majority of its cluster is lost for good.

use std::io::{self, BufRead, IsTerminal, Write};
use std::sync::Arc;

use clap::Args;
use conclave_cluster::offline::{self, LastKnown, Stopped};
use conclave_cluster::state::{Limits, Transaction};
use conclave_cluster::{Clock, DataFolder, Identity, LogTime, Member, SystemClock};
use serde_json::json;

use super::terminal::note;
use super::{Failure, PlaceArgs, say};
use crate::app::KeyRing;
use crate::app::trails::offline::{Lacking, lacking};
use crate::auth::key_file::KeySource;
use crate::clock::rfc3339;
use crate::config::Config;
use crate::domain::restore::{self, Renewal};
use crate::domain::{Rejection, Timestamp};
use crate::replica::Rules;

/// Create a new cluster from this node's data, after a permanent quorum loss. Stop the node first.
#[derive(Debug, Args)]
pub(super) struct RecoverArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// Confirms that the new cluster uses the data of this node.
    #[arg(long, required = true)]
    from_this_node: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    yes: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

pub(super) async fn run(config: Config, args: RecoverArgs) -> Result<(), Failure> {
    tokio::task::spawn_blocking(move || recover(&config, &args)).await?
}

fn recover(config: &Config, args: &RecoverArgs) -> Result<(), Failure> {
    let keys = Arc::new(KeyRing::given(KeySource::of(config))?);
    if let Some(aside) = offline::finish(&config.data_dir)? {
        let aside = aside.map(|aside| aside.display().to_string());
        if args.json {
            say(&json!({"finished": true, "old_parts": aside}).to_string());
        } else {
            say("An interrupted recovery or restore is now complete.");
            if let Some(aside) = aside {
                say(&format!("The old data is in {aside}."));
            }
        }
        return Ok(());
    }
    if DataFolder::owner(&config.data_dir)?.is_none() {
        let folder = config.data_dir.display();
        return Err(format!("{folder} is not a node's data directory: specify one with --data-dir").into());
    }
    let node = Stopped::open::<Rejection>(&config.data_dir, keys, Arc::new(Rules), Limits::default())?;
    let known = node.last_known().clone();
    let lost = Some(lacking(&node.view(), node.blobs())?).filter(|lacking| lacking.files > 0);
    if !args.yes {
        confirm(config, &known, lost.as_ref())?;
    }
    let member = Member { peer_addr: config.advertise_address.clone(), api_url: config.base_url() };
    let old = known.identity;
    let detail = origin_of(old, known.revision, lost.as_ref());
    let change = |at: LogTime, revision: u64, rows: &mut Transaction<'_>| {
        restore::renew(rows, Timestamp(at.0), revision, Renewal::Recovered, &detail)
    };
    let validity = config.nodes.certificate_lifetime;
    let (done, dropped) = node.recover(member, validity, SystemClock.now(), change)?;
    let aside = done.aside.map_or_default(|aside| aside.display().to_string());
    if args.json {
        let report = json!({
            "cluster": done.identity.cluster.to_string(), "node": done.identity.node.0,
            "revision": done.revision, "old_cluster": old.cluster.to_string(), "old_parts": aside,
            "dropped": {"sessions": dropped.sessions, "recovery_secrets": dropped.recovery_secrets},
            "lost_audit_records": lost,
        });
        say(&report.to_string());
        return Ok(());
    }
    say(&format!("Node {} is alone in the new cluster {}.", done.identity.node, done.identity.cluster));
    say(&format!("revision  {}", done.revision));
    say(&format!(
        "dropped   {} sessions, {} recovery secrets, {} open invitations",
        dropped.sessions, dropped.recovery_secrets, dropped.invitations
    ));
    if let Some(lost) = &lost {
        say(&format!("lost      {}", in_words(lost)));
    }
    say(&format!("old data  {aside}: delete it once the cluster is healthy"));
    say(
        "Start it without peers to join; new nodes join it with empty directories. Nodes of the old cluster \
         cannot join.",
    );
    Ok(())
}

/// Shows the consequences and asks for confirmation.
fn confirm(config: &Config, known: &LastKnown, lost: Option<&Lacking>) -> Result<(), Failure> {
    let others = known.members.iter().filter(|(node, ..)| *node != known.identity.node);
    let others: Vec<String> =
        others.map(|(node, member, _)| format!("{node} ({})", member.peer_addr)).collect();
    let voters = known.members.iter().filter(|(.., is_voter)| *is_voter).count();
    let LastKnown { identity, revision, at, unconfirmed, .. } = known;
    note(&format!(
        "This creates a new single-node cluster from node {}, in {}.",
        identity.node,
        config.data_dir.display()
    ));
    note("");
    note(&format!("last revision here  {revision}, of {}", rfc3339(*at)));
    note(&format!("unconfirmed         {unconfirmed} log entries, which will be kept"));
    if let Some(lost) = lost {
        note(&format!("missing here        {}: they will be lost", in_words(lost)));
    }
    note(&format!("old cluster         {}, {voters} voters", identity.cluster));
    note(&format!("removed nodes       {}", others.join(", ")));
    note("");
    note(
        "Writes that other nodes acknowledged and this node did not receive are lost. Users must sign in \
        again.",
    );
    note(
        "Continue only if the quorum is permanently lost: if those nodes come back, there are two clusters.",
    );
    if !io::stdin().is_terminal() {
        return Err("there is no terminal to ask for confirmation: run the command again with --yes".into());
    }
    let _ = write!(io::stderr(), "Type `recover` to continue: ");
    io::stderr().flush()?;
    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer)?;
    if answer.trim() == "recover" { Ok(()) } else { Err("nothing was changed".into()) }
}

/// The origin of the new cluster, for its audit log.
fn origin_of(old: Identity, revision: u64, lost: Option<&Lacking>) -> String {
    let Identity { cluster, node } = old;
    let lost = lost.map_or_default(|lost| format!(", without {}", in_words(lost)));
    format!("node {node} of cluster {cluster} at revision {revision}{lost}")
}

fn in_words(lost: &Lacking) -> String {
    let Lacking { files, records, accounts } = lost;
    format!("{files} files with {records} old audit records of {accounts} accounts")
}

#[cfg(test)]
mod tests {
    use conclave_cluster::{ClusterId, NodeId};

    use super::*;

    #[test]
    fn the_audit_log_says_what_is_lost() {
        let old = Identity { cluster: ClusterId::from_random([7; 16]), node: NodeId(3) };
        let whole = origin_of(old, 99, None);
        assert!(whole.starts_with("node 3 of cluster ") && whole.ends_with(" at revision 99"), "{whole}");
        let lost = Lacking { files: 2, records: 1_500, accounts: 4 };
        let lacking = format!("{whole}, without 2 files with 1500 old audit records of 4 accounts");
        assert_eq!(origin_of(old, 99, Some(&lost)), lacking);
    }
}
