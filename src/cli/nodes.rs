//! Commands that change the membership, and commands for the certificates of the nodes.
//!
//! Each command is sent to the node on this machine, which need not be the leader. Commands can be repeated: a
//! completed change is not made again.

use std::time::Duration;

use clap::{Args, Subcommand};
use conclave_cluster::NodeId;
use serde::Deserialize;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::members::{self, Member};
use super::operator::{self, read};
use super::terminal::{self, Prompt};
use super::{Failure, PlaceArgs, say};
use crate::config::Config;

/// One member of the cluster.
#[derive(Debug, Args)]
pub(super) struct NodeArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// ID of the node, from `conclave node members`.
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    node: u64,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub(super) struct ReplaceArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// ID of the node to replace, dead or alive.
    #[arg(value_parser = clap::value_parser!(u64).range(1..))]
    node: u64,
    /// Existing member that replaces it. Without this option, a join token for a new node is created.
    #[arg(long, value_name = "NODE")]
    with: Option<u64>,
    /// Print the join token, and do not wait for the new node.
    #[arg(long)]
    no_wait: bool,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Args)]
pub(super) struct StepDownArgs {
    #[command(flatten)]
    pub(super) place: PlaceArgs,
    /// ID of the new leader [default: the voter with the highest priority and the most complete log].
    #[arg(long, value_name = "NODE")]
    to: Option<u64>,
    /// Print JSON.
    #[arg(long)]
    json: bool,
}

#[derive(Debug, Subcommand)]
pub(super) enum CertsCommand {
    /// List the certificates of the nodes, including revoked ones.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Rotate the private key and certificate of one node or of all nodes, while they run.
    Rotate {
        #[command(flatten)]
        place: PlaceArgs,
        /// ID of the node [default: all nodes].
        node: Option<u64>,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Revoke all existing certificates of a node whose private key may have leaked. The node gets a new one.
    Revoke(NodeArgs),
}

impl CertsCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::List { place, .. } | Self::Rotate { place, .. } | Self::Revoke(NodeArgs { place, .. }) => {
                place
            }
        }
    }
}

/// The state of the cluster after a change.
#[derive(Debug, Deserialize)]
struct Changed {
    #[serde(rename = "changed")]
    is_new: bool,
    voters: u64,
    tolerance: u64,
    leader: u64,
}

impl Changed {
    fn print(&self, done: &str, was: &str) {
        let text = if self.is_new { done } else { was };
        let leads = if self.leader == 0 { String::new() } else { format!(", node {} leads", self.leader) };
        say(&format!("{text}; {} voters{leads}, can lose {}", self.voters, self.tolerance));
    }
}

/// Warns if the cluster would no longer survive the loss of a zone. A person must confirm; a script goes on.
async fn confirm_zones(config: &Config, promoted: Option<u64>, leaving: Option<u64>) -> Result<(), Failure> {
    let zones = members::fetch(config).await?.zones();
    let Some(warning) = zones.warn_of_change(promoted.map(NodeId), leaving.map(NodeId)) else {
        return Ok(());
    };
    terminal::note(&format!("warning: {warning}"));

    let Some(prompt) = Prompt::open(false) else { return Ok(()) };
    if prompt.confirm("Continue?").await { Ok(()) } else { Err("nothing was changed".into()) }
}

pub(super) async fn remove(config: &Config, args: &NodeArgs) -> Result<(), Failure> {
    confirm_zones(config, None, Some(args.node)).await?;
    let path = format!("/v1/cluster/members/{}", args.node);
    let node = args.node;
    let (done, was) = (format!("node {node} is removed"), format!("node {node} was removed already"));
    request_change(config, "DELETE", &path, None, args.json, (&done, &was)).await
}

pub(super) async fn promote(config: &Config, args: &NodeArgs) -> Result<(), Failure> {
    confirm_zones(config, Some(args.node), None).await?;
    let path = format!("/v1/cluster/members/{}/promote", args.node);
    let node = args.node;
    let (done, was) = (format!("node {node} is a voter now"), format!("node {node} is a voter already"));
    request_change(config, "POST", &path, None, args.json, (&done, &was)).await
}

pub(super) async fn demote(config: &Config, args: &NodeArgs) -> Result<(), Failure> {
    confirm_zones(config, None, Some(args.node)).await?;
    let path = format!("/v1/cluster/members/{}/demote", args.node);
    let node = args.node;
    let (done, was) = (format!("node {node} is a learner now"), format!("node {node} is a learner already"));
    request_change(config, "POST", &path, None, args.json, (&done, &was)).await
}

pub(super) async fn step_down(config: &Config, args: &StepDownArgs) -> Result<(), Failure> {
    const PATH: &str = "/v1/cluster/step-down";
    let body = json!({ "to": args.to }).to_string();
    let texts = ("another node leads", "it leads already");
    if args.to.is_some() {
        return request_change(config, "POST", PATH, Some(&body), args.json, texts).await;
    }

    // If this were repeated, the next leader would step down too.
    print_change(&operator::send(config, "POST", PATH, Some(&body)).await?, args.json, texts)
}

/// Repeats the request if it times out: between distant nodes, a change can take longer than one request may.
async fn request_change(
    config: &Config,
    method: &str,
    path: &str,
    body: Option<&str>,
    json: bool,
    (done, was): (&str, &str),
) -> Result<(), Failure> {
    const ATTEMPTS: u32 = 3;

    let mut attempt = 1;
    loop {
        match operator::send(config, method, path, body).await {
            Ok(answer) => return print_change(&answer, json, (done, if attempt == 1 { was } else { done })),
            Err(failure) if attempt < ATTEMPTS && has_timed_out(&failure) => attempt += 1,
            Err(failure) => return Err(failure),
        }
    }
}

fn has_timed_out(failure: &Failure) -> bool {
    ["(outcome_unknown)", "(timed_out)"].iter().any(|code| failure.to_string().ends_with(code))
}

fn print_change(answer: &str, json: bool, (done, was): (&str, &str)) -> Result<(), Failure> {
    if json {
        say(answer.trim_end());
    } else {
        read::<Changed>(answer)?.print(done, was);
    }
    Ok(())
}

/// Replaces a node: by an existing member, or by a new node with a join token.
pub(super) async fn replace(config: &Config, args: &ReplaceArgs) -> Result<(), Failure> {
    let old = args.node;
    if let Some(new) = args.with {
        confirm_zones(config, Some(new), Some(old)).await?;
        return replace_with_member(config, old, new, args.json).await;
    }
    let token = super::tokens::make(config, super::tokens::DEFAULT_S, false, Some(old)).await?;
    if args.json {
        say(&json!({ "token": token.token, "expires_at": token.expires_at, "replaces": old }).to_string());
    } else {
        say(&format!(
            "On the new machine, before {}:\n\n  conclave join {}\n",
            token.expires_at, token.token
        ));
    }
    if args.no_wait {
        return Ok(());
    }
    watch_replacement(config, old, args.json).await
}

async fn replace_with_member(config: &Config, old: u64, new: u64, json: bool) -> Result<(), Failure> {
    let body = json!({ "with": new }).to_string();
    let member_path = format!("/v1/cluster/members/{old}");
    let path = format!("{member_path}/replace");
    let done = format!("node {new} has replaced node {old}, which is removed");

    let first = operator::send(config, "POST", &path, Some(&body)).await;
    if !first.as_ref().is_err_and(has_timed_out) {
        return print_change(&first?, json, (&done, &done));
    }
    let Err(failure) = request_change(config, "POST", &path, Some(&body), json, (&done, &done)).await else {
        return Ok(());
    };

    // A replacement is rejected if the attempt that timed out has finished it. A removal can be repeated.
    let is_replaced = members::fetch(config).await.is_ok_and(|members| {
        members.all.iter().all(|member| member.node != old)
            && members.all.iter().any(|member| member.node == new && member.is_voter)
    });
    if !is_replaced {
        return Err(failure);
    }
    request_change(config, "DELETE", &member_path, None, json, (&done, &done)).await
}

/// Prints the progress of the new node until the old one is removed.
async fn watch_replacement(config: &Config, old: u64, json: bool) -> Result<(), Failure> {
    let (deadline, mut last) =
        (Instant::now() + Duration::from_secs(super::tokens::DEFAULT_S), String::new());
    loop {
        let members = members::fetch(config).await?;
        let new = members.all.iter().find(|member| member.replaces == Some(old));
        if members.all.iter().all(|member| member.node != old) {
            let said = format!("node {old} is removed; {}", members.summary());
            say(&if json {
                json!({ "done": true, "removed": old, "voters": members.voters }).to_string()
            } else {
                said
            });
            return Ok(());
        }
        let now = match new {
            None => "waiting for the new node".to_owned(),
            Some(member) if !member.is_voter => {
                let lag = member.lag.map_or(String::new(), |lag| format!(", {lag} entries behind"));
                format!("node {} is a learner{lag}", member.node)
            }
            Some(member) => format!("node {} is a voter; removing node {old}", member.node),
        };
        if now != last && !json {
            terminal::note(&now);
            last = now;
        }
        if Instant::now() >= deadline {
            return Err(unfinished(old, new).into());
        }
        sleep(Duration::from_millis(500)).await;
    }
}

/// The message when the join token has expired before the replacement is complete. If the new node has joined, the
/// cluster completes the replacement without this command.
fn unfinished(old: u64, new: Option<&Member>) -> String {
    match new {
        None => format!(
            "the join token expired before a new node joined; node {old} is still a member. Run this again for a \
             new token"
        ),
        Some(Member { node, is_voter: false, .. }) => format!(
            "node {node} has joined but is not a voter yet, and node {old} is still a member. It is removed once \
             node {node} has caught up: make sure that node {node} is running, and watch `conclave node members`"
        ),
        Some(Member { node, is_voter: true, .. }) => format!(
            "node {node} is a voter, and node {old} is still a member: `conclave node remove {old}` removes it, or \
             says why it cannot"
        ),
    }
}

#[derive(Debug, Deserialize)]
struct Certificates {
    certificates: Vec<Certificate>,
}

#[derive(Debug, Deserialize)]
struct Certificate {
    node: u64,
    serial: String,
    expires_at: String,
    revoked_at: Option<String>,
}

#[derive(Debug, Deserialize)]
struct Rotated {
    node: u64,
    serial: String,
    expires_at: String,
}

#[derive(Debug, Deserialize)]
struct Revoked {
    node: u64,
    kept: Option<String>,
    #[serde(default)]
    unconfirmed: Vec<u64>,
}

pub(super) async fn certs(config: &Config, command: &CertsCommand) -> Result<(), Failure> {
    match command {
        CertsCommand::List { json, .. } => list_certs(config, *json).await,
        CertsCommand::Rotate { node, json, .. } => rotate(config, *node, *json).await,
        CertsCommand::Revoke(args) => {
            let path = format!("/v1/cluster/members/{}/certificates/revoke", args.node);
            let answer = operator::send(config, "POST", &path, None).await?;
            if args.json {
                say(answer.trim_end());
                return Ok(());
            }
            let Revoked { node, kept, unconfirmed } = read(&answer)?;
            say(&match kept {
                Some(serial) => {
                    format!(
                        "all certificates of node {node} are revoked except the new one, {serial}; the node keeps \
                         running"
                    )
                }
                None => format!(
                    "all certificates of node {node} are revoked; it did not respond, so it has no new one and \
                     cannot connect. To bring that machine back, remove the node and join it as a new node"
                ),
            });
            for member in unconfirmed {
                terminal::note(&format!(
                    "warning: node {member} did not confirm this, and may accept them until it has caught up"
                ));
            }
            Ok(())
        }
    }
}

async fn list_certs(config: &Config, json: bool) -> Result<(), Failure> {
    let answer = operator::ask(config, "GET", "/v1/cluster/certificates").await?;
    if json {
        say(answer.trim_end());
        return Ok(());
    }
    let all: Certificates = read(&answer)?;
    say(&format!("{:<6}{:<42}{:<26}{}", "NODE", "SERIAL", "EXPIRES", "REVOKED"));
    for each in all.certificates {
        let revoked = each.revoked_at.as_deref().unwrap_or("-");
        say(&format!("{:<6}{:<42}{:<26}{revoked}", each.node, each.serial, each.expires_at));
    }
    Ok(())
}

async fn rotate(config: &Config, node: Option<u64>, json: bool) -> Result<(), Failure> {
    let nodes = if let Some(node) = node {
        vec![node]
    } else {
        members::fetch(config).await?.all.iter().map(|member| member.node).collect()
    };
    let mut failed = Vec::new();
    for node in nodes {
        let path = format!("/v1/cluster/members/{node}/certificates/rotate");
        match operator::send(config, "POST", &path, None).await {
            Ok(answer) if json => say(answer.trim_end()),
            Ok(answer) => {
                let Rotated { node, serial, expires_at } = read(&answer)?;
                say(&format!("node {node} uses certificate {serial}, valid until {expires_at}"));
            }
            Err(error) => failed.push(format!("node {node}: {error}")),
        }
    }
    if failed.is_empty() { Ok(()) } else { Err(failed.join("\n").into()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_waits_in_vain_for_a_replacement_hears_how_far_it_got() {
        let member = |is_voter: bool| {
            let new = json!({
                "node": 4, "is_voter": is_voter, "is_leaving": false, "replaces": 2, "peer_addr": "", "api_url": "",
            });
            serde_json::from_value::<Member>(new).unwrap()
        };
        assert!(unfinished(2, None).contains("before a new node joined"));
        assert!(unfinished(2, Some(&member(false))).contains("node 4 has joined but is not a voter yet"));
        assert!(unfinished(2, Some(&member(true))).contains("`conclave node remove 2` removes it"));
    }
}
