//! The `token` hooks of each grant. They run after the checks of the node and before the command, so a failure spends nothing.

use conclave_cluster::state::View;

use super::clients::KnownClient;
use super::grants::Narrower;
use crate::app::hooks::{Flow, HookCase, ValuesByHook, Who, has_token_hooks};
use crate::app::{App, Failure, Request};
use crate::domain::openid::client::GrantType;
use crate::domain::openid::session::{
    self as client_session, CODE_LIFETIME, ClientSession, Program, Redemption,
};
use crate::domain::session::{self, Session};
use crate::domain::{AccountId, Action, GroupId, Label, Principal, Rejection, ServiceId, organization};

const TOKEN_EXCHANGE: &str = "urn:ietf:params:oauth:grant-type:token-exchange";

impl App {
    /// For an authorization code or a device code. Returns whether the log may be asked.
    pub(super) async fn run_hooks_of_redemption(
        &self,
        view: &View,
        account: AccountId,
        (code, grant): (&Redemption, GrantType),
        (organization, narrower): (Option<GroupId>, Option<&Narrower>),
        request: &Request,
    ) -> Result<bool, Failure> {
        let (scopes, resources) = narrow((&code.scopes, &code.resources), narrower);
        // The log answers a used code with its first tokens or ends its session, which a failing hook must not prevent.
        if !has_token_hooks(view, account, &code.client, resources)?
            || session::find(view, account, code.session)?.is_some()
        {
            return Ok(true);
        }

        let now = self.now(view);
        let browser = match session::find_live(view, account, code.browser, now) {
            Ok(live) if now <= code.expires_at => live.session,
            Ok(_) | Err(Rejection::Unauthenticated) => return Ok(false),
            Err(rejection) => return Err(rejection.into()),
        };

        let flow = if grant == GrantType::DeviceCode { Flow::Device } else { Flow::Oidc };
        let case = HookCase {
            grant: Some(grant.name()),
            organization,
            scopes,
            resources,
            ..HookCase::new(flow, Some(&code.client), Who::Session(&browser))
        };
        let expires_at = now.plus(CODE_LIFETIME).plus(code.lifetime);
        self.run_token_hooks(view, account, &case, (code.session, expires_at), request).await.map(|_| true)
    }

    /// Returns the rows by which the refresh is decided. A denial ends the session.
    pub(super) async fn run_hooks_of_refresh(
        &self,
        view: &View,
        account: AccountId,
        (own, open, token): (&ClientSession, &Session, &str),
        narrower: Option<&Narrower>,
        request: &Request,
    ) -> Result<View, Failure> {
        let (scopes, resources) = narrow((&own.scopes, &own.resources), narrower);
        if !has_token_hooks(view, account, &own.client, resources)? {
            return Ok(view.clone());
        }
        if let Err(rejection) = session::find_live(view, account, open.id, self.now(view)) {
            self.report_if_used(view, account, open, token, request).await?;
            let is_over = rejection == Rejection::Unauthenticated;
            return Err(if is_over { Rejection::BadRefreshToken } else { rejection }.into());
        }

        let case = HookCase {
            grant: Some(GrantType::RefreshToken.name()),
            organization: organization::access::of_session(view, account, open.id)?,
            scopes,
            resources,
            ..HookCase::new(Flow::Oidc, Some(&own.client), Who::Session(open))
        };
        let outcome = self.run_token_hooks(view, account, &case, (open.id, open.expires_at), request).await;
        if let Err(Failure::DeniedByHook(_)) = outcome {
            self.execute_as_system_for(account, Action::EndSession { session: open.id }, request).await?;
        } else if let Err(Failure::HookFailed) = outcome {
            self.report_if_used(view, account, open, token, request).await?;
        }
        outcome
    }

    /// For client credentials of the service account `acts_as`, or for a token exchange.
    pub(super) async fn run_hooks_of_program(
        &self,
        view: &View,
        account: AccountId,
        program: &Program,
        acts_as: Option<ServiceId>,
        request: &Request,
    ) -> Result<(), Failure> {
        if !has_token_hooks(view, account, &program.client, &program.resources)? {
            return Ok(());
        }

        let subject = program.subject.map(|id| session::find(view, account, id)).transpose()?.flatten();
        let case = match &subject {
            Some(row) => HookCase {
                grant: Some(TOKEN_EXCHANGE),
                organization: organization::access::of_session(view, account, row.value.id)?,
                ..describe_program(program, Who::Session(&row.value))
            },
            None => describe_client_credentials(program, acts_as)?,
        };
        let expires_at = self.now(view).plus(CODE_LIFETIME).plus(program.access);
        let current =
            self.run_token_hooks(view, account, &case, (program.session, expires_at), request).await?;

        // `apply` judges the session of the subject token, but not the token, which can be revoked alone.
        let Some(subject) = program.subject else { return Ok(()) };
        let read_revocation = |rows| {
            Ok::<_, Rejection>(client_session::find(rows, account, subject)?.map(|own| own.void_until))
        };
        if read_revocation(view)? == read_revocation(&current)? { Ok(()) } else { Err(Failure::HookFailed) }
    }

    /// For client credentials with a shared session. Returns the rows by which to go on, and the values that the session must have.
    pub(super) async fn call_hooks_of_shared(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        program: &Program,
        request: &Request,
    ) -> Result<(View, ValuesByHook), Failure> {
        if !has_token_hooks(view, account, &program.client, &program.resources)? {
            return Ok((view.clone(), ValuesByHook::new()));
        }

        let case = describe_client_credentials(program, client.row.acts_as)?;
        Box::pin(self.read_token_hooks(view, account, &case, program.session, request)).await
    }
}

fn describe_client_credentials(
    program: &Program,
    acts_as: Option<ServiceId>,
) -> Result<HookCase<'_>, Rejection> {
    let service = Principal::Service(acts_as.ok_or(Rejection::BadCredentials)?);
    Ok(HookCase {
        grant: Some("client_credentials"),
        ..describe_program(program, Who::Principal(service, None))
    })
}

fn describe_program<'p>(program: &'p Program, who: Who<'p>) -> HookCase<'p> {
    HookCase {
        scopes: &program.scopes,
        resources: &program.resources,
        ..HookCase::new(Flow::Oidc, Some(&program.client), who)
    }
}

/// The scopes and the resources that the token will have.
fn narrow<'n>(
    granted: (&'n [Label], &'n [Label]),
    narrower: Option<&'n Narrower>,
) -> (&'n [Label], &'n [Label]) {
    narrower.map_or(granted, |(scopes, resources)| (scopes, resources))
}
