//! Single claims that a client requests with the parameter `claims` (OpenID Connect Core, section 5.5).
//!
//! Only the claims of `profile` and `email` count. Every client may request these scopes, and each claim requires the same
//! consent as its scope.

use conclave_cluster::state::View;
use serde_json::{Map, Value};

use super::claims;
use super::clients::KnownClient;
use super::request::AuthorizationRequest;
use crate::app::{App, Failure, Request};
use crate::domain::openid::requested_claims::RequestedClaims;
use crate::domain::openid::session::Redemption;
use crate::domain::openid::{OpenIdCommand, consent};
use crate::domain::{AccountId, Action, Label, Principal};

impl AuthorizationRequest {
    /// Its scopes, and those of its single claims. A silent request does not fail for the latter: it goes without the claims.
    pub fn list_consent_scopes(&self) -> Vec<Label> {
        let mut scopes = self.scopes.clone();
        if self.is_silent {
            return scopes;
        }

        let RequestedClaims { id_token, userinfo } = &self.demands.claims;
        for scope in id_token.iter().chain(userinfo).filter_map(scope_of) {
            if !scopes.contains(&scope) {
                scopes.push(scope);
            }
        }
        scopes
    }
}

impl App {
    /// Stores the claims before the redemption, so that a failure does not use up the code.
    pub(super) async fn note_claims(
        &self,
        account: AccountId,
        claims: RequestedClaims,
        redemption: &Redemption,
        request: &Request,
    ) -> Result<(), Failure> {
        if claims == RequestedClaims::default() {
            return Ok(());
        }

        let command =
            OpenIdCommand::NoteClaims { session: redemption.session, claims, lifetime: redemption.lifetime };
        let request = Request::once(request.deadline, request.origin.clone());
        self.execute_as_system_for(account, Action::OpenId(command), &request).await.map(drop)
    }
}

/// The known claims in the parameter that these scopes do not give anyway.
pub(super) fn parse(parameter: &Value, scopes: &[Label]) -> RequestedClaims {
    let list = |place: &str| -> Vec<Label> {
        let names = parameter.get(place).and_then(Value::as_object).into_iter().flat_map(Map::keys);
        names
            .filter_map(|name| Label::parse(name).ok())
            .filter(|name| scope_of(name).is_some_and(|scope| !scopes.contains(&scope)))
            .collect()
    };
    RequestedClaims { id_token: list("id_token"), userinfo: list("userinfo") }
}

/// The values of these claims, as far as the user consents now.
pub(super) fn release(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    principal: &Principal,
    names: &[Label],
) -> Result<Map<String, Value>, Failure> {
    let (Principal::User(user), false) = (principal, names.is_empty()) else { return Ok(Map::new()) };
    let mut scopes: Vec<Label> = names.iter().filter_map(scope_of).collect();
    if client.row.asks_consent {
        let given = consent::find(view, account, *user, &client.row.id)?;
        scopes.retain(|scope| given.as_ref().is_some_and(|given| given.scopes.contains(scope)));
    }

    let scopes: Vec<&str> = scopes.iter().map(Label::as_str).collect();
    let mut values = claims::of(view, account, &client.row.id, principal, &scopes.join(" "))?;
    // An address never comes without its status, or it could pass for a verified one.
    values
        .retain(|name, _| name == "email_verified" || names.iter().any(|one| one.as_str() == name.as_str()));
    Ok(values)
}

fn scope_of(claim: &Label) -> Option<Label> {
    let scope = match claim.as_str() {
        "name" | "given_name" | "family_name" | "preferred_username" | "locale" | "updated_at" => "profile",
        "email" | "email_verified" => "email",
        _ => return None,
    };
    Label::parse(scope).ok()
}
