//! Issues tokens to a client for itself, or for another API on behalf of a user.

use std::collections::BTreeSet;

use conclave_cluster::LogTime;
use conclave_cluster::state::View;

use super::api_scope::{NO_DPOP, ScopeRequest};
use super::clients::KnownClient;
use super::grants::{Outcome, Sought, narrower};
use super::keycloak::list_optional_scopes;
use super::request::{OAuthError, SCOPES, TOO_LONG, are_known, fit_into_token};
use super::token::{ACCESS_LIFETIME, TokenInput};
use crate::app::terms::scopes_as_given;
use crate::app::tokens::opened;
use crate::app::{App, Done, Failure, Request};
use crate::auth::claims::dated_id;
use crate::auth::mint::Mint;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::resource::{self, resource_key};
use crate::domain::openid::session::{OFFLINE_ACCESS, Program};
use crate::domain::openid::{api_access, keycloak, settings, shared_session};
use crate::domain::session::Session;
use crate::domain::{
    AccountId, Action, Label, Lifetime, Noun, Permission, Principal, Rejection, ServiceId, SessionId,
    Timestamp, authority, service,
};

/// The maximum number of scopes that a program may request. If it requests none, it gets this many of its service account, as
/// far as they fit into a token.
const MAX_OWN_SCOPES: usize = 100;

/// The session that a token request will open.
pub(super) struct ProgramPlan {
    pub(super) program: Program,
    /// Whether it lacks scopes of its owner, because they do not fit into a token.
    pub(super) scopes_omitted: bool,
}

impl App {
    /// Issues a token for the client itself, with the permissions of the service account that an administrator has assigned.
    pub(super) async fn open_program(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        let outcome = match self.plan_program(view, account, client, &sought) {
            Ok(Ok(plan)) => self.run_program(view, account, client, plan, request).await,
            Ok(Err(error)) => Ok(Err(error)),
            Err(failure) => Err(failure),
        };

        // Any of the checks can be the first to find that the service account is disabled or deleted.
        if let Err(Failure::Rejected(Rejection::NotFound(Noun::ServiceAccount))) = outcome {
            return Err(Rejection::BadCredentials.into());
        }
        outcome
    }

    /// Chooses the scopes and the audience of such a token. It has no side effects, so `view` may be stale.
    pub(super) fn plan_program(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        sought: &Sought<'_>,
    ) -> Result<Result<ProgramPlan, OAuthError>, Failure> {
        let Some(service) = client.row.acts_as else {
            let description = "This client cannot use client credentials: an administrator must link a service account to it.";
            return Ok(Err(OAuthError("unauthorized_client", description)));
        };
        let principal = Principal::Service(service);
        let wanted =
            ScopeRequest { client, scope: sought.scope, resources: sought.resources, is_of_user: false };
        let (resources, is_for_api) = match self.audience_of(view, account, &wanted)? {
            Ok((_, true)) if sought.key.is_some() => return Ok(Err(NO_DPOP)),
            Ok(audience) => audience,
            Err(error) => return Ok(Err(error)),
        };
        // Default scopes that are only for users do not apply to the client itself.
        let usual: Vec<&str> = client.row.default_scopes.iter().map(Permission::as_str).collect();
        let is_for_users = usual.iter().all(|scope| SCOPES.contains(scope));
        let usual = usual.join(" ");
        let asked = sought.scope.or((!is_for_users).then_some(usual.as_str()));
        let mut scopes: Vec<Label> = Vec::new();
        let mut scopes_omitted = false;
        if let Some(asked) = asked {
            let asked: BTreeSet<&str> = asked.split(' ').filter(|scope| !scope.is_empty()).collect();
            if asked.len() > MAX_OWN_SCOPES {
                let description = "At most 100 scopes can be requested at once.";
                return Ok(Err(OAuthError("invalid_scope", description)));
            }
            let open = resource::open_scopes(view, account, &resources)?;
            let optional = list_optional_scopes(view, account, &client.row.id, &resources, is_for_api)?;
            for scope in asked {
                // The scopes of Conclave itself are only for its own tokens.
                let is_owned = matches!(scope, "roles" | "groups")
                    || optional.iter().any(|one| one.as_str() == scope)
                    || (is_for_api && scope == api_access::SCOPE)
                    || open.iter().any(|open| open.as_str() == scope)
                    || (!scope.starts_with("iam:") && authority::holds(view, account, &principal, scope)?);
                scopes.extend(Label::parse(scope).ok().filter(|_| is_owned));
            }
        } else {
            let owned = scopes_as_given(view, account, &principal)?;
            let first = owned.iter().take(MAX_OWN_SCOPES);
            scopes.extend(first.filter_map(|scope| Label::parse(scope.as_str()).ok()));
            while !fit_into_token(&scopes, &resources) && scopes.pop().is_some() {}
            scopes_omitted = scopes.len() < owned.len();
        }
        // Clients that were written for Keycloak request `openid` or their default scopes.
        if scopes.is_empty() && asked.is_some() && keycloak::of(view, account, &client.row.id)?.is_none() {
            let description = "The service account of this client has none of these scopes as a permission.";
            return Ok(Err(OAuthError("invalid_scope", description)));
        }
        if !fit_into_token(&scopes, &resources) {
            return Ok(Err(TOO_LONG));
        }
        let program = Program {
            session: program_session(client, self.now(view))?,
            client: client.row.id.clone(),
            subject: None,
            key: sought.key.clone(),
            scopes,
            resources,
            access: client.row.access.unwrap_or(ACCESS_LIFETIME),
        };
        Ok(Ok(ProgramPlan { program, scopes_omitted }))
    }

    async fn run_program(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        ProgramPlan { program, scopes_omitted }: ProgramPlan,
        request: &Request,
    ) -> Outcome {
        if let Some(error) = self.program_denial(view, account, client, &program, request)? {
            return Ok(Err(error));
        }
        let acts_as = client.row.acts_as.filter(|_| program.subject.is_none());
        if let (Some(_), Some(secret)) = (acts_as, client.secret)
            && shared_session::is_enabled(view, account, &program.client)
        {
            let plan = ProgramPlan { program, scopes_omitted };
            return self.share_program(view, account, (client, secret), plan, request).await;
        }

        let key = program.key.clone();
        Box::pin(self.run_hooks_of_program(view, account, &program, acts_as, request)).await?;
        let command = match client.workload.clone() {
            Some(workload) => OpenIdCommand::OpenWorkload { program, workload },
            None => OpenIdCommand::OpenProgram(program),
        };
        let (done, session) = self.open_program_session(view, account, acts_as, command, request).await?;

        let given = TokenInput::of_program(client, &session, key, scopes_omitted);
        self.openid_tokens(&done.view, account, given, done.at).map(Ok)
    }

    /// Runs the command that opens a client's session. `acts_as` is its service account in `view`, unless it exchanges a token.
    pub(super) async fn open_program_session(
        &self,
        view: &View,
        account: AccountId,
        acts_as: Option<ServiceId>,
        command: OpenIdCommand,
        request: &Request,
    ) -> Result<(Done, Session), Failure> {
        let done = match self.execute_as_system_for(account, Action::OpenId(command), request).await {
            // The assertion was used at another node before.
            Err(Failure::Rejected(Rejection::IdTaken)) => return Err(Rejection::BadCredentials.into()),
            done => done?,
        };
        let session = opened(&done, account)?;

        // The credential was verified in `view`. A promotion may have revoked it since, so the client must try again.
        if let Some(id) = acts_as {
            let epoch = service::find(view, account, id)?.map(|row| row.value.epoch);
            if session.principal != Principal::Service(id) || Some(session.epoch) != epoch {
                return Err(Failure::ExpiryPending);
            }
        }
        Ok((done, session))
    }

    /// Issues a token for another API, on behalf of the user whose token this client received (RFC 8693).
    pub(super) async fn exchange(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        token: &str,
        sought: Sought<'_>,
        request: &Request,
    ) -> Outcome {
        let refuse = |error, description| Ok(Err(OAuthError(error, description)));
        let Some(good) = self.openid_access(view, account, token)? else {
            return refuse(
                "invalid_request",
                "`subject_token` is expired or revoked, or is not an access token of this issuer.",
            );
        };
        if !good.claims.aud.is_for(&client.row.resources) {
            return refuse(
                "invalid_request",
                "`subject_token` was not issued for one of this client's resources.",
            );
        }
        let own = |wanted: &String| {
            let key = resource_key(wanted)?;
            client
                .row
                .exchanges_for
                .iter()
                .find(|known| resource_key(known.as_str()).as_ref() == Some(&key))
                .cloned()
        };
        let resources: Option<Vec<Label>> = sought.resources.iter().map(own).collect();
        let Some(mut resources) = resources.filter(|resources| !resources.is_empty()) else {
            return refuse(
                "invalid_target",
                "This client may not exchange tokens for this `resource`: an administrator can add it to its \
                 `exchange_to`.",
            );
        };
        if !are_known(view, account, &resources)? && !settings::of(view, account)?.takes_any_resource {
            return refuse("invalid_target", "No client in this account has registered this `resource`.");
        }
        for one in &mut resources {
            // The next API compares the audience with its own spelling.
            if let Some(owner) = resource::owner_of(view, account, one.as_str())? {
                *one = owner.resource;
            }
        }
        // The API may have stopped offering a scope to dynamic clients.
        let is_dynamic = self.find_dynamic_id(view, account, &good.claims.client_id)?.is_some();
        let held =
            if is_dynamic { self.scopes_now(view, account, &good)? } else { good.claims.scope.clone() };
        let held: Vec<Label> = held
            .split(' ')
            .filter(|scope| !scope.is_empty())
            .filter_map(|scope| Label::parse(scope).ok())
            .collect();
        let scopes = match narrower(&held, &[], &Sought { resources: &[], ..sought.clone() }) {
            Ok(fewer) => fewer.map_or(held, |(scopes, _)| scopes),
            Err(error) => return Ok(Err(error)),
        };
        // The token is for calls of an API, and never outlasts the session that it comes from.
        let scopes: Vec<Label> =
            scopes.into_iter().filter(|scope| scope.as_str() != OFFLINE_ACCESS).collect();
        if !fit_into_token(&scopes, &resources) {
            return Ok(Err(TOO_LONG));
        }
        let scopes_omitted = good.claims.scopes_omitted && sought.scope.is_none();
        let left = good.claims.left_at(self.now(view));
        let program = Program {
            session: program_session(client, self.now(view))?,
            client: client.row.id.clone(),
            subject: Some(good.claims.sid),
            key: sought.key.clone(),
            scopes,
            resources,
            access: Lifetime::from_secs(left).min(client.row.access.unwrap_or(ACCESS_LIFETIME)),
        };
        self.run_program(view, account, client, ProgramPlan { program, scopes_omitted }, request).await
    }
}

/// The session that a client opens for itself. An assertion opens only one, whichever nodes receive it.
///
/// A random ID begins with the time, so that the rows of new sessions are neighbours. Scattered ones would each make a node copy
/// another leaf of rows, and keep the old one until the state database is written.
fn program_session(client: &KnownClient, now: Timestamp) -> Result<SessionId, Failure> {
    Ok(match client.assertion {
        Some(digest) => session_of_assertion(digest),
        None => SessionId::new(dated_id(Mint::random().session_id()?, LogTime(now.0))),
    })
}

pub(super) fn session_of_assertion(digest: [u8; 16]) -> SessionId {
    SessionId::new(uuid::Builder::from_custom_bytes(digest).into_uuid())
}
