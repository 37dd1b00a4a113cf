//! Commands of operators about the nodes. Each page shows the effect first, and requires a reason and recent MFA.

use askama::Template;
use conclave_cluster::NodeId;
use serde::Deserialize;
use warp::http::StatusCode;

use super::labels::{capitalize, standing, voters, with_another};
use super::{Operator, add_factor, record};
use crate::api::Answer;
use crate::api::call::Call;
use crate::app::Failure;
use crate::app::console::cluster::Overview;
use crate::app::nodes::messages::Change;
use crate::domain::node::{self, JoinTokenId, MemberRole};
use crate::domain::{Label, Lifetime, Timestamp};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;

/// A command of an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ClusterCommand {
    Add,
    Replace(u64),
    Remove(u64),
    /// Makes another node the leader.
    StepDown,
    /// Gives a node a new certificate.
    Renew(u64),
    Promote(u64),
    Demote(u64),
    /// Revokes the certificates of a node.
    Revoke(u64),
}

/// Shows the effect of a command, and asks for the reason and the confirmation.
#[derive(Template)]
#[template(path = "cluster_order.html", config = "pages/askama.toml")]
struct CommandForm {
    frame: Frame,
    /// The effects, one sentence each.
    effects: Vec<String>,
    /// That the command gives up the tolerance for the loss of a zone.
    warning: Option<String>,
    /// Why the command is not possible now.
    refusal: Option<String>,
    /// The page to add a second factor, for an operator who has none.
    add_factor: Option<String>,
    /// The node whose number must be typed, because the command cannot be undone.
    confirmation: Option<u64>,
    /// The nodes that can become the leader, the selected one first.
    leaders: Vec<u64>,
    /// Whether a new node joins as a learner that never votes.
    is_learner: Option<bool>,
    button: &'static str,
    is_final: bool,
    /// The address of the form.
    to: String,
    reason: String,
    expires_in_s: u64,
    errors: Errors,
    /// The equivalent shell command and API request.
    same: String,
}

/// Shows the command that a new machine must run.
#[derive(Template)]
#[template(path = "cluster_join.html", config = "pages/askama.toml")]
struct Join {
    frame: Frame,
    /// The command with the join token. It is shown only once.
    command: Option<String>,
    /// The progress of the new node, and the address that updates it.
    progress: String,
    follow: String,
}

#[derive(Default, Deserialize)]
struct Form {
    reason: Option<String>,
    /// The lifetime of a join token.
    expires_in_s: Option<u64>,
    #[serde(default)]
    learner: bool,
    /// The typed number of the node.
    node: Option<String>,
    leader: Option<u64>,
}

/// The errors in a form.
#[derive(Default)]
struct FormErrors {
    fields: Errors,
    refusal: Option<String>,
}

/// How long a join token is valid by default.
const GOOD_FOR: Lifetime = Lifetime::from_secs(3_600);
const HOME: &str = "/console/cluster";

impl ClusterCommand {
    fn read(verb: &str, call: &Call, overview: &Overview) -> Result<Self, Problem> {
        let node = call.parameter("node").parse().unwrap_or_default();
        let is_member = overview.members.iter().any(|member| member.node == node);
        match verb {
            "add" => Ok(Self::Add),
            "step-down" => Ok(Self::StepDown),
            "replace" if is_member => Ok(Self::Replace(node)),
            "remove" if is_member => Ok(Self::Remove(node)),
            "renew" if is_member => Ok(Self::Renew(node)),
            "promote" if is_member => Ok(Self::Promote(node)),
            "demote" if is_member => Ok(Self::Demote(node)),
            "revoke" if is_member => Ok(Self::Revoke(node)),
            _ => Err(Problem::not_found("There is no such node, or it was removed.")),
        }
    }

    fn title(self) -> String {
        match self {
            Self::Add => "Add node".to_owned(),
            Self::Replace(node) => format!("Replace node {node}"),
            Self::Remove(node) => format!("Remove node {node}"),
            Self::StepDown => "Transfer leadership".to_owned(),
            Self::Renew(node) => format!("Renew the certificate of node {node}"),
            Self::Promote(node) => format!("Promote node {node}"),
            Self::Demote(node) => format!("Demote node {node}"),
            Self::Revoke(node) => format!("Revoke the certificates of node {node}"),
        }
    }

    /// The command as the audit log records it.
    fn recorded(self) -> String {
        match self {
            Self::Add => "add a node".to_owned(),
            Self::Replace(node) => format!("replace node/{node}"),
            Self::Remove(node) => format!("remove node/{node}"),
            Self::StepDown => "change the leader".to_owned(),
            Self::Renew(node) => format!("renew the certificate of node/{node}"),
            Self::Promote(node) => format!("promote node/{node}"),
            Self::Demote(node) => format!("demote node/{node}"),
            Self::Revoke(node) => format!("revoke the certificates of node/{node}"),
        }
    }

    const fn button(self) -> &'static str {
        match self {
            Self::Add | Self::Replace(_) => "Create join token",
            Self::Remove(_) => "Remove node",
            Self::StepDown => "Transfer leadership",
            Self::Renew(_) => "Renew certificate",
            Self::Promote(_) => "Promote to voter",
            Self::Demote(_) => "Demote to learner",
            Self::Revoke(_) => "Revoke certificates",
        }
    }

    /// The equivalent shell command and API request.
    fn command(self) -> String {
        match self {
            Self::Add => "conclave node token create   # POST /v1/cluster/join-tokens".to_owned(),
            Self::Replace(node) => format!("conclave node replace {node}   # POST /v1/cluster/join-tokens"),
            Self::Remove(node) => {
                format!("conclave node remove {node}   # DELETE /v1/cluster/members/{node}")
            }
            Self::StepDown => "conclave node step-down   # POST /v1/cluster/step-down".to_owned(),
            Self::Renew(node) => format!(
                "conclave node certs rotate {node}   # POST /v1/cluster/members/{node}/certificates/rotate"
            ),
            Self::Promote(node) => {
                format!("conclave node promote {node}   # POST /v1/cluster/members/{node}/promote")
            }
            Self::Demote(node) => {
                format!("conclave node demote {node}   # POST /v1/cluster/members/{node}/demote")
            }
            Self::Revoke(node) => format!(
                "conclave node certs revoke {node}   # POST /v1/cluster/members/{node}/certificates/revoke"
            ),
        }
    }

    fn warn_of_zones(self, overview: &Overview) -> Option<String> {
        let zones = &overview.zones;
        let warning = match self {
            Self::Add => zones.warn_of_join(None),
            Self::Replace(node) => zones.warn_of_join(Some(NodeId(node))),
            Self::Promote(node) => zones.warn_of_change(Some(NodeId(node)), None),
            Self::Demote(node) | Self::Remove(node) => zones.warn_of_change(None, Some(NodeId(node))),
            Self::StepDown | Self::Renew(_) | Self::Revoke(_) => None,
        };
        warning.map(capitalize)
    }

    /// The effects of the command, or why it is not possible.
    async fn effects(self, page: &Page<'_>, overview: &Overview) -> Result<Vec<String>, Failure> {
        let (all, spare) = (voters(overview), overview.tolerance.unwrap_or_default());
        Ok(match self {
            Self::Add => {
                let text = "You get one command for the new machine. It copies all data, and then votes.";
                with_another(overview).into_iter().chain([text.to_owned()]).collect()
            }
            Self::Replace(node) => {
                let old = overview.members.iter().find(|member| member.node == node);
                let was_down = old.is_some_and(|old| old.is_voter && old.report.is_err());
                vec![
                    standing("Afterwards", all, spare + u64::from(was_down)),
                    format!(
                        "You get one command for the new machine. Node {node} stays until the new one has taken \
                         its place, and its ID is never reused."
                    ),
                ]
            }
            Self::Remove(node) => {
                let after = page.app.preview_removal(node, page.deadline).await?;
                vec![
                    standing("Afterwards", after.voters, after.tolerance),
                    format!(
                        "Node {node} is removed permanently, and its ID is never reused. Its machine can \
                         join again with an empty data directory."
                    ),
                ]
            }
            Self::StepDown => {
                vec!["The voters stay the same. Writes wait about a second for the new leader.".to_owned()]
            }
            Self::Renew(node) => {
                vec![format!(
                    "Node {node} creates a new key and gets a certificate for it, without downtime."
                )]
            }
            Self::Promote(node) => {
                vec![format!("Node {node} then counts toward the quorum. Its data must be up to date.")]
            }
            Self::Demote(node) => {
                vec![format!(
                    "Node {node} keeps all data and serves requests, but no longer counts toward the quorum."
                )]
            }
            Self::Revoke(node) => vec![format!(
                "Use this if a key of node {node} has leaked. If the node is online, it gets a new certificate first. \
                 Otherwise it can no longer connect to the others."
            )],
        })
    }
}

pub(super) async fn ask(page: &Page<'_>, operator: &Operator, verb: &str) -> Answer {
    let overview = page.app.cluster_overview(page.deadline).await?;
    let command = ClusterCommand::read(verb, page.call, &overview)?;
    let empty = Form::default();
    ask_for(page, operator, (command, &overview), StatusCode::OK, (&empty, FormErrors::default())).await
}

/// The page of a command. After an error, it contains the typed values and the errors.
async fn ask_for(
    page: &Page<'_>,
    operator: &Operator,
    (command, overview): (ClusterCommand, &Overview),
    status: StatusCode,
    (form, errors): (&Form, FormErrors),
) -> Answer {
    operator.must_order()?;
    let (effects, refusal) = match command.effects(page, overview).await {
        Ok(effects) => (effects, errors.refusal),
        Err(Failure::Endangers(reason)) => (Vec::new(), Some(reason)),
        Err(failure) => return Err(failure.into()),
    };
    let next = overview.members.iter().filter(|member| member.is_voter && !member.is_leader);
    let next = next.filter(|member| command == ClusterCommand::StepDown && member.report.is_ok());
    let mut leaders: Vec<u64> = next.map(|member| member.node).collect();
    leaders.sort_by_key(|node| form.leader != Some(*node));
    let template = CommandForm {
        frame: Frame::new(page, Section::Cluster, command.title())?,
        effects,
        warning: command.warn_of_zones(overview),
        refusal,
        add_factor: add_factor(page, operator),
        confirmation: if let ClusterCommand::Remove(node) = command { Some(node) } else { None },
        leaders,
        is_learner: (command == ClusterCommand::Add).then_some(form.learner),
        button: command.button(),
        is_final: matches!(command, ClusterCommand::Remove(_) | ClusterCommand::Revoke(_)),
        to: page.call.path(),
        reason: form.reason.clone().unwrap_or_default(),
        expires_in_s: form.expires_in_s.unwrap_or_default(),
        errors: errors.fields,
        same: command.command(),
    };
    page.render(status, &template)
}

pub(super) async fn execute(page: &Page<'_>, operator: &Operator, verb: &str) -> Answer {
    operator.must_order()?;
    let deadline = page.deadline;
    let overview = page.app.cluster_overview(deadline).await?;
    let command = ClusterCommand::read(verb, page.call, &overview);
    // If the form is sent twice, the second request finds the node removed. The audit record of the first request shows that this
    // is a repetition.
    if command.is_err() && page.app.was_decided(page.view, &page.request()?.step(1)) {
        return page.done(HOME, "The node is removed.", None);
    }
    let command = command?;
    let form: Form = page.form()?;
    let reason = form.reason.as_deref().map(str::trim).filter(|reason| !reason.is_empty());
    let reason = reason.and_then(|reason| Label::parse(reason).ok());
    let mut errors = FormErrors::default();
    let reason = errors.fields.check("reason", reason.ok_or("Enter a reason of at most 200 characters."));
    if let ClusterCommand::Remove(node) = command {
        let is_confirmed = form.node.as_deref().map(str::trim) == Some(node.to_string().as_str());
        errors
            .fields
            .check("node", is_confirmed.then_some(()).ok_or(format!("Type {node} to remove node {node}.")));
    }
    // An operator without MFA gets a link to add a factor.
    let lacks_factor = add_factor(page, operator).is_some();
    let Some(reason) = reason.filter(|_| errors.fields.at("node").is_none() && !lacks_factor) else {
        let status = if lacks_factor { StatusCode::FORBIDDEN } else { StatusCode::UNPROCESSABLE_ENTITY };
        return ask_for(page, operator, (command, &overview), status, (&form, errors)).await;
    };
    let request = page.request()?;
    let signing = page.app.sign_order(page.caller, page.browser, command.recorded(), &reason, &request);
    signing.await.map_err(|failure| page.problem(failure))?;
    let result = match command {
        ClusterCommand::Add => return join(page, None, form.learner, form.expires_in_s).await,
        ClusterCommand::Replace(node) => return join(page, Some(node), false, None).await,
        ClusterCommand::Remove(node) => {
            let changed = page.app.change_members(Change::Remove { node }, deadline).await;
            changed.map(|left| {
                format!("Node {node} is removed. {}", standing("Now", left.voters, left.tolerance))
            })
        }
        ClusterCommand::StepDown => {
            let changed = page.app.change_members(Change::StepDown { to: form.leader }, deadline).await;
            changed.map(|now| format!("Node {} is now the leader.", now.leader))
        }
        ClusterCommand::Renew(node) => {
            let renewed = page.app.rotate_certificate_of(node, deadline).await;
            renewed.map(|_| format!("Node {node} has a new certificate."))
        }
        ClusterCommand::Promote(node) => {
            let changed = page.app.change_members(Change::Promote { node }, deadline).await;
            changed
                .map(|now| format!("Node {node} is a voter. {}", standing("Now", now.voters, now.tolerance)))
        }
        ClusterCommand::Demote(node) => {
            let changed = page.app.change_members(Change::Demote { node }, deadline).await;
            changed.map(|now| {
                format!("Node {node} is a learner. {}", standing("Now", now.voters, now.tolerance))
            })
        }
        ClusterCommand::Revoke(node) => {
            let revoked = page.app.revoke_certificates(node, &request).await;
            revoked.map(|revoked| {
                let warnings = revoked.unconfirmed.iter().map(|member| {
                    format!(
                        " Node {member} did not confirm this, and may accept them until it has caught up."
                    )
                });
                format!(
                    "The earlier certificates of node {node} are revoked.{}",
                    warnings.collect::<String>()
                )
            })
        }
    };
    match result {
        Ok(message) => page.done(HOME, &message, None),
        Err(Failure::Endangers(reason)) => {
            let errors = FormErrors { refusal: Some(reason), ..FormErrors::default() };
            ask_for(page, operator, (command, &overview), StatusCode::CONFLICT, (&form, errors)).await
        }
        Err(failure) => Err(page.problem(failure)),
    }
}

/// Creates a join token, and shows the command that uses it. If the form is sent again, it shows the same token.
async fn join(page: &Page<'_>, replaces: Option<u64>, is_learner: bool, seconds: Option<u64>) -> Answer {
    let good_for = seconds.map_or(GOOD_FOR, Lifetime::from_secs);
    let role = if is_learner { MemberRole::Learner } else { MemberRole::Voter };
    let request = page.request()?;
    let made = page.app.create_join_token(good_for, role, replaces, &request).await;
    let (token, _) = made.map_err(|failure| page.problem(failure))?;
    let title = replaces.map_or_else(|| "Add node".to_owned(), |node| format!("Replace node {node}"));
    let template = Join {
        frame: Frame::new(page, Section::Cluster, title)?,
        command: Some(format!("conclave join {}", token.text().expose())),
        progress: WAITING.to_owned(),
        follow: format!("{HOME}/joining/{}", token.id),
    };
    page.show(&template)
}

const WAITING: &str = "Waiting for the new machine.";

/// Shows the progress of the machine that joins with this token.
pub(super) async fn joining(page: &Page<'_>, _: &Operator, id: &str) -> Answer {
    let missing = || Problem::not_found("This join token no longer exists. Check the list of nodes.");
    let kept = node::tokens(page.view)?.into_iter().find(|(known, _)| known.0.to_string() == id);
    let (_, kept) = kept.ok_or_else(missing)?;
    let overview = page.app.cluster_overview(page.deadline).await?;
    let template = Join {
        frame: Frame::new(page, Section::Cluster, "Joining node")?,
        command: None,
        progress: progress(&kept, &overview, page.now()),
        follow: page.call.path(),
    };
    page.show(&template)
}

pub(super) async fn revoke_token(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    operator.must_order()?;
    let token =
        id.parse().map(JoinTokenId).map_err(|_| Problem::not_found("There is no such join token."))?;
    let request = record(page, format!("revoke join-token/{}", token.0)).await?;
    page.app.revoke_join_token(token, &request).await.map_err(|failure| page.problem(failure))?;
    page.done(HOME, "The join token is revoked.", None)
}

fn progress(token: &node::JoinToken, overview: &Overview, now: Timestamp) -> String {
    let Some(new) = token.used_by else {
        let is_over = token.expires_at <= now;
        let over = "The join token expired before a node used it. Create another one.";
        return if is_over { over.to_owned() } else { WAITING.to_owned() };
    };
    let new = new.0;
    let find = |node: u64| overview.members.iter().find(|member| member.node == node);
    let old = token.replaces.filter(|old| find(old.0).is_some());
    match (find(new), old) {
        (None, _) => format!("The machine joined as node {new} and is starting."),
        (Some(member), _) if !member.is_voter && token.role == MemberRole::Voter => {
            let lag = member.lag.filter(|lag| *lag > 0);
            let lag = lag.map(|lag| format!(": {} entries to go", grouped(lag)));
            format!("Node {new} is copying the data{}.", lag.unwrap_or_default())
        }
        (Some(_), Some(old)) => format!("Node {new} votes. Node {} is being removed.", old.0),
        (Some(_), None) => format!("Done: node {new} has joined the cluster."),
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use conclave_cluster::{Conditions, Zones};

    use std::time::Duration;

    use super::*;
    use crate::app::console::cluster::{Member, MemberHealth};
    use crate::app::console::cluster_health::Health;
    use crate::domain::SecretHash;
    use crate::domain::node::{JoinToken, NodeNumber};

    const EXPIRES: Timestamp = Timestamp(10);

    /// The progress text for a token that node `new` has used, if any. `members` has the nodes, and whether each is a voter.
    fn message(members: &[(u64, bool)], new: Option<u64>, replaces: Option<u64>, now: Timestamp) -> String {
        let member = |(node, is_voter): &(u64, bool)| Member {
            node: *node,
            address: String::new(),
            is_voter: *is_voter,
            is_leader: false,
            replaces: None,
            lag: Some(1_200),
            report: Err(String::new()),
            clock_ahead_ms: 0,
            certificate: Duration::ZERO,
            health: MemberHealth::default(),
            placement: None,
            conditions: Conditions::default(),
            round_trips: BTreeMap::new(),
        };
        let members = members.iter().map(member).collect();
        let overview = Overview {
            at: now,
            tolerance: Some(1),
            members,
            zones: Zones::default(),
            backup: None,
            states: Health::Good,
        };
        let token = JoinToken {
            secret: SecretHash::new([0; 32]),
            created_at: Timestamp(1),
            expires_at: EXPIRES,
            role: MemberRole::Voter,
            replaces: replaces.map(NodeNumber),
            used_by: new.map(NodeNumber),
        };
        progress(&token, &overview, now)
    }

    #[test]
    fn a_new_node_is_followed_until_it_has_its_place() {
        assert_eq!(message(&[], None, None, Timestamp(9)), WAITING);
        let late = message(&[], None, None, EXPIRES);
        assert!(late.starts_with("The join token expired"), "{late}");
        for (members, replaces, expected) in [
            (&[][..], None, "The machine joined as node 4 and is starting."),
            (&[(4, false)], None, "Node 4 is copying the data: 1,200 entries to go."),
            (&[(4, true)], None, "Done: node 4 has joined the cluster."),
            (&[(2, true), (4, true)], Some(2), "Node 4 votes. Node 2 is being removed."),
            (&[(4, true)], Some(2), "Done: node 4 has joined the cluster."),
        ] {
            assert_eq!(message(members, Some(4), replaces, EXPIRES), expected);
        }
    }
}
