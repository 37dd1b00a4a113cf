//! Names who has set the credentials of a service account, and confirms those of any principal.

use std::collections::BTreeSet;

use super::members::Names;
use super::page::{Page, page};
use crate::api::call::bad_id;
use crate::api::{Answer, Route};
use crate::domain::authority::permission;
use crate::domain::credential::{CredentialCommand, authorship};
use crate::domain::{Action, Principal, ServiceId, level};
use crate::http::problem::Problem;

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(POST "/console/{account}/users/{user}/confirm-credentials", permission::WRITE_USERS => confirm_user),
        page!(POST "/console/{account}/service-accounts/{service}/confirm-credentials", permission::WRITE_SERVICES => confirm_service),
    ]
}

/// Those without `*` who may know a credential of a service account or of its clients.
pub(super) struct ServiceAuthors {
    pub(super) names: String,
    pub(super) is_risk: bool,
    pub(super) may_confirm: bool,
}

/// A checkbox whose name is this and a principal confirms that principal's credentials.
const KEEP: &str = "keep.";
/// No form has so many commands of its own.
const KEEP_STEP: u32 = u32::MAX;
const CONFIRMED: &str = "The credentials were confirmed. They now count as set by you, and by any administrator who has set yours.";

impl ServiceAuthors {
    /// An unknown author alone is named only if the service account has administrative rights.
    pub(super) fn new(page: &Page<'_>, service: ServiceId) -> Result<Option<Self>, Problem> {
        let principal = Principal::Service(service);
        let found = authorship::list(page.view, page.account, principal, page.now())?;
        let authors: BTreeSet<_> = found.iter().flat_map(|one| &one.authors.principals).collect();
        let is_risk = found.iter().any(|one| one.is_at_risk);
        if authors.is_empty() && !is_risk {
            return Ok(None);
        }

        let readable = Names::new(page)?;
        let mut names = Vec::new();
        for author in authors {
            names.push(readable.of(author)?.name);
        }
        if found.iter().any(|one| one.authors.has_unknown) {
            names.push("an unknown author".to_owned());
        }
        Ok(Some(Self { names: names.join(", "), is_risk, may_confirm: may_confirm(page, principal)? }))
    }
}

pub(super) fn may_confirm(page: &Page<'_>, principal: Principal) -> Result<bool, Problem> {
    Ok(level::of(page.view)? >= level::CREDENTIAL_REVIEWS && page.may(page.view, &confirmation(principal))?)
}

/// The name of the checkbox that keeps the credentials of the principal.
pub(super) fn keep_field(principal: Principal) -> String {
    format!("{KEEP}{principal}")
}

/// The principal of such a checkbox.
pub(super) fn kept_by(field: &str) -> Option<Principal> {
    match field.strip_prefix(KEEP)?.split_once('/')? {
        ("user", id) => id.parse().ok().map(Principal::User),
        ("service-account", id) => id.parse().ok().map(Principal::Service),
        _ => None,
    }
}

/// Confirms the credentials whose checkboxes are among the fields, before the form's own command runs.
pub(super) async fn confirm_kept(page: &Page<'_>, fields: &[(String, String)]) -> Result<(), Problem> {
    let actions: Vec<_> = fields.iter().filter_map(|(name, _)| kept_by(name)).map(confirmation).collect();
    if actions.is_empty() {
        return Ok(());
    }

    let request = page.request()?.step(KEEP_STEP);
    page.submit(&request, Action::Transaction(actions))
        .await
        .map(drop)
        .map_err(|failure| page.problem(failure))
}

async fn confirm_user(page: &Page<'_>) -> Answer {
    let user = page.call.parameter("user").parse().map_err(|_| bad_id())?;
    page.execute(confirmation(Principal::User(user))).await?;
    page.done(&format!("/console/{}/users/{user}?tab=security", page.account), CONFIRMED, None)
}

async fn confirm_service(page: &Page<'_>) -> Answer {
    let service = page.call.parameter("service").parse().map_err(|_| bad_id())?;
    page.execute(confirmation(Principal::Service(service))).await?;
    page.done(&format!("/console/{}/service-accounts/{service}", page.account), CONFIRMED, None)
}

const fn confirmation(principal: Principal) -> Action {
    Action::Credential(CredentialCommand::Confirm(principal))
}
