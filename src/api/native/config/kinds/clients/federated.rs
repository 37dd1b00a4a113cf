//! The field `federated_credentials` of a client.
//!
//! Unlike secrets, they are exported, so a client has exactly the listed ones: one that was added by hand is drift. A credential
//! never changes. One that differs from the stored one with its label replaces it, which ends the sessions of the old one.

use serde_json::{Value, json};

use super::secrets::private_key_warning;
use crate::domain::Rejection;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::federated::{self, FederatedCredentialId, NewFederatedCredential, Trust};
use crate::http::problem::Problem;
use crate::native::config::kind::{Scope, new_id};
use crate::native::federated_credentials::body::{CredentialBody, parse_all};

/// What makes a client have exactly the listed credentials.
#[derive(Default)]
pub(super) struct Replacement {
    /// Deletions come first: they free labels, and room below the limit.
    pub(super) commands: Vec<OpenIdCommand>,
    pub(super) warnings: Vec<String>,
    /// Whether a stored credential stays.
    pub(super) keeps_any: bool,
}

/// The credentials by label; `None` if there are none.
pub(super) fn read(scope: Scope<'_>, client: &ClientId) -> Result<Option<Value>, Rejection> {
    let mut stored = federated::list(scope.rows, scope.account, client)?;
    stored.sort_by(|one, other| one.trust.label.cmp(&other.trust.label));

    let bodies: Vec<_> = stored.iter().map(|one| CredentialBody::new(&one.trust)).collect();
    Ok((!bodies.is_empty()).then(|| json!(bodies)))
}

/// `is_own` says that the caller is the client's service account.
pub(super) fn replace(
    scope: Scope<'_>,
    client: &ClientId,
    listed: Vec<CredentialBody>,
    is_own: bool,
) -> Result<Replacement, Problem> {
    let mut replacement = Replacement::default();
    replacement.warnings.extend(listed.iter().find_map(|body| private_key_warning(body.jwks.as_ref()?)));
    let mut missing = parse_all(listed)?;

    for stored in federated::list(scope.rows, scope.account, client)? {
        let successor = missing.iter().find(|trust| trust.label == stored.trust.label);
        if successor.is_some_and(|trust| normalize(trust) == normalize(&stored.trust)) {
            missing.retain(|trust| trust.label != stored.trust.label);
            replacement.keeps_any = true;
            replacement.warnings.extend(warn_of_strangers(&stored.trust));
        } else {
            replacement.warnings.push(warn_of_deletion(&stored.trust, successor.is_some(), is_own));
            let deletion =
                OpenIdCommand::DeleteFederatedCredential { client: client.clone(), credential: stored.id };
            replacement.commands.push(deletion);
        }
    }

    for trust in missing {
        let credential = NewFederatedCredential { id: FederatedCredentialId(new_id()?), trust };
        replacement
            .commands
            .push(OpenIdCommand::AddFederatedCredential { client: client.clone(), credential });
    }
    Ok(replacement)
}

/// The order of alternatives means nothing, so it must not end sessions.
fn normalize(trust: &Trust) -> Trust {
    let mut trust = trust.clone();
    for values in trust.claims.values_mut() {
        values.sort();
        values.dedup();
    }
    trust
}

fn warn_of_strangers(trust: &Trust) -> Option<String> {
    let fault = trust.find_tenancy_fault()?;
    Some(format!("replace the federated credential `{}`: {fault}", trust.label))
}

/// An apply must not end its caller's session. So a pipeline proves that a new credential works before it can delete the old one.
fn warn_of_deletion(trust: &Trust, is_replaced: bool, is_own: bool) -> String {
    let verb = if is_replaced { "replaced" } else { "deleted" };
    let advice = if is_own {
        ". If you are signed in with it, first apply a credential with another label, and remove this one in a later run"
    } else {
        ""
    };
    format!(
        "the federated credential `{}` will be {verb}, and its sessions will be revoked{advice}",
        trust.label
    )
}
