//! The tab Access of an application: its access rule, and the users whom it allows and has denied.

mod changes;
mod denials;
mod entries;
mod released;
mod side_effects;

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;

use super::tested_user::TestedUser;
use super::{page_of, shared_groups};
use crate::access_policies::PolicyPanel;
use crate::api::Route;
use crate::api::native::client_access::Decision;
use crate::domain::authority::permission;
use crate::domain::effective::{self, Audience, Entitlement};
use crate::domain::openid::access::{self, Access};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::Client;
use crate::domain::settings::{self, Registration};
use crate::domain::{AccountId, Principal, Stored, UserId, federation};
use crate::effective_access::{self, Count, UserList};
use crate::http::problem::Problem;
use crate::members::{FieldInput, Names};
use crate::page::{Page, page};
use crate::picker::PickerDialog;
use denials::Denials;
pub(super) use denials::recent_checks;
use entries::Entry;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(POST "/console/{account}/applications/{client}/access-rule", permission::WRITE_CLIENTS => changes::save_rule),
        page!(GET "/console/{account}/applications/{client}/assign", permission::WRITE_CLIENTS => changes::find_assignees),
        page!(POST "/console/{account}/applications/{client}/assign", permission::WRITE_CLIENTS => changes::assign),
        page!(POST "/console/{account}/applications/{client}/unassign", permission::WRITE_CLIENTS => changes::unassign),
        page!(POST "/console/{account}/applications/{client}/access", permission::WRITE_CLIENTS => released::save),
    ]
}

#[derive(Template)]
#[template(path = "application_access.html", config = "pages/askama.toml")]
pub(super) struct AccessTab {
    frame: FormFrame,
    /// The URL of the application's page.
    here: String,
    revision: u64,
    /// The heading and the text of each.
    warnings: Vec<(&'static str, &'static str)>,
    group_warnings: Vec<shared_groups::Warning>,
    rule: Access,
    /// Whether the groups of the rule are also those that the application gets.
    shares_rule_groups: bool,
    entries: Vec<Entry>,
    policies: Option<PolicyPanel>,
    /// `None` if the signed-in user may not change the rule.
    picker: Option<PickerDialog>,
    /// The users whom the rule allows; `None` for a client that users do not reach.
    allowed: Option<Count>,
    /// `None` also if the signed-in user may not read users.
    users: Option<UserList>,
    tested: TestedUser,
    result: Option<TestResult>,
    /// `None` if the signed-in user may not read the audit log.
    denials: Option<Denials>,
}

impl HtmlSafe for AccessTab {}

/// What the shared parts of forms need of a page's frame.
struct FormFrame {
    /// The idempotency key.
    once: String,
}

struct TestResult {
    decision: Decision,
    name: String,
    /// The user's page, which shows every path.
    page: Option<String>,
}

impl AccessTab {
    pub(super) async fn new(
        page: &Page<'_>,
        rows: &View,
        client: Stored<&Client>,
        may_edit: bool,
    ) -> Result<Self, Problem> {
        let Stored { revision, value: client } = client;
        let account = page.account;
        let here = page_of(account, &client.id);
        let rule = access::of(rows, account, &client.id)?.unwrap_or_else(Access::open);

        let audience = Audience::Of(Entitlement::Application(client.id.clone()));
        let (allowed, users) = if !effective::is_application(rows, account, client)? {
            (None, None)
        } else if effective_access::may_list(page, &audience)? {
            let users = UserList::new(page, &audience).await?;
            (Some(users.total), Some(users))
        } else {
            (Some(Count::of(page, &audience).await?), None)
        };

        let picker = if may_edit {
            Some(entries::picker(page, &here, &rule, FieldInput::default()).await?)
        } else {
            None
        };
        let tested =
            TestedUser::new(page, rows, here.clone(), vec![("tab", "access".to_owned())], "Test").await?;
        let result =
            tested.user.as_ref().map(|user| TestResult::new(page, rows, client, user.id)).transpose()?;

        Ok(Self {
            frame: FormFrame { once: page.app.draw_id(&page.call.request_once())?.to_string() },
            here,
            revision,
            warnings: warnings(rows, account, &rule)?,
            group_warnings: shared_groups::warnings(page, rows, client)?,
            entries: Entry::list(page, &rule).await?,
            policies: PolicyPanel::of_application(page, client)?,
            rule,
            shares_rule_groups: shared_groups::follow_rule(page, rows, client)?,
            picker,
            allowed,
            users,
            tested,
            result,
            denials: Denials::new(page, &client.id).await?,
        })
    }

    /// The value and the label of each level that a rule can require, and whether this one does.
    fn assurances(&self) -> [(&'static str, &'static str, bool); 3] {
        changes::ASSURANCES.map(|(level, label)| (level.name(), label, level == self.rule.assurance))
    }
}

impl TestResult {
    fn new(page: &Page<'_>, rows: &View, client: &Client, user: UserId) -> Result<Self, Problem> {
        let decision = Decision::new(page.app, rows, page.caller, client, &format!("by-id/{user}"))?;
        let somebody = Names::new(page)?.of(&Principal::User(user))?;
        Ok(Self { decision, name: somebody.name, page: somebody.page })
    }
}

fn warnings(
    rows: &View,
    account: AccountId,
    rule: &Access,
) -> Result<Vec<(&'static str, &'static str)>, Problem> {
    let mut warnings = Vec::new();
    if let Registration::Open { roles } = settings::of(rows, account)?.registration
        && (rule.everyone || rule.roles.iter().any(|role| roles.contains(role)))
    {
        warnings.push((
            "Everyone who registers can use this application.",
            "Self-service registration is open, and new users match the access rule.",
        ));
    }
    if rule.everyone
        && federation::provider::list(rows, account)?.iter().any(|row| row.value.creates_anyone())
    {
        warnings.push((
            "Anyone with an account at an identity provider can use this application.",
            "The provider creates users, and is not limited to your email domains.",
        ));
    }
    if !rule.everyone && federation::is_any_mapped(rows, account, &rule.groups)? {
        warnings.push((
            "An identity provider sets the members of a group in the access rule.",
            "A change there takes effect only at the user's next sign-in through it. Until then, sessions go on.",
        ));
    }
    if !rule.everyone && rule.groups.is_empty() && rule.roles.is_empty() && rule.users.is_empty() {
        warnings.push(("Nobody can use this application.", "Its access rule has no group, role or user."));
    }
    Ok(warnings)
}

/// An access rule in a few words, such as `2 groups, 1 user · MFA`.
pub(super) fn summary(rule: Option<Access>) -> String {
    let rule = rule.unwrap_or_else(Access::open);
    let counts = [(rule.groups.len(), "group"), (rule.roles.len(), "role"), (rule.users.len(), "user")];
    let counted = counts.into_iter().filter(|(count, _)| *count > 0);
    let named: Vec<String> =
        counted.map(|(count, noun)| format!("{count} {noun}{}", if count == 1 { "" } else { "s" })).collect();
    let who = match (rule.everyone, named.is_empty()) {
        (true, _) => "All users".to_owned(),
        (false, true) => "Nobody".to_owned(),
        (false, false) => named.join(", "),
    };
    match rule.assurance {
        Assurance::Password => who,
        Assurance::TwoFactors => format!("{who} · MFA"),
        Assurance::Passkey => format!("{who} · Passkey"),
    }
}
