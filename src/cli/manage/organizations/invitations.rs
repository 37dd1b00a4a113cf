//! `conclave organization invitations`.

use clap::Subcommand;
use hyper::Method;
use serde_json::{Value, json};

use super::OrganizationArg;
use crate::Failure;
use crate::manage::connection::{Connection, Limit, items};
use crate::manage::end_dates::local_time;
use crate::manage::print::{self, Columns, text};

#[derive(Debug, Subcommand)]
pub(crate) enum InvitationCommand {
    /// List the pending invitations.
    #[command(alias = "ls")]
    List {
        #[command(flatten)]
        of: OrganizationArg,
        #[command(flatten)]
        limit: Limit,
    },
    /// Invite people by email, whether they are users or not.
    Create {
        #[command(flatten)]
        of: OrganizationArg,
        /// Email addresses.
        #[arg(required = true, value_name = "EMAIL")]
        emails: Vec<String>,
        /// A role for the new members, from the setting `organization_roles`. Can be repeated.
        #[arg(long = "role", value_name = "NAME")]
        roles: Vec<String>,
        /// Make them administrators of the organization.
        #[arg(long)]
        administrator: bool,
        /// ID of the application that the email names, and to which they continue.
        #[arg(long, value_name = "ID")]
        application: Option<String>,
    },
    /// Revoke an invitation.
    Revoke {
        #[command(flatten)]
        of: OrganizationArg,
        /// ID of the invitation.
        invitation: String,
    },
}

const COLUMNS: Columns = &[
    ("ID", |invitation| text(invitation, "id")),
    ("EMAIL", |invitation| text(invitation, "email")),
    ("ROLES", |invitation| text(invitation, "roles")),
    ("ADMINISTRATOR", |invitation| text(invitation, "administrator")),
    ("EXPIRES", |invitation| local_time(invitation, "expires_at")),
];

pub(super) async fn run(api: &mut Connection, command: InvitationCommand) -> Result<(), Failure> {
    match command {
        InvitationCommand::List { of, limit } => {
            api.list(of.request(Method::GET, &["invitations"]), limit, COLUMNS).await
        }
        InvitationCommand::Create { of, emails, roles, administrator, application } => {
            let body = json!({"emails": emails, "roles": roles, "administrator": administrator, "application": application});
            let sent = api.send(of.request(Method::POST, &["invitations"]).json(body)).await?;
            report(api, &sent)
        }
        InvitationCommand::Revoke { of, invitation } => {
            let request = of.request(Method::DELETE, &["invitations", &invitation]);
            api.change(request, &format!("Revoked the invitation {invitation}")).await
        }
    }
}

fn report(api: &Connection, sent: &Value) -> Result<(), Failure> {
    if api.prints_json {
        return print::json(sent);
    }
    items(sent)
        .iter()
        .try_for_each(|invitation| print::line(&format!("Invited {}", text(invitation, "email"))))
}
