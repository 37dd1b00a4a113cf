//! Authenticates the callers of AuthZEN. No path names an account, so the bearer token does.

use conclave_cluster::state::View;

use crate::Api;
use crate::access::{Access, Authorized, Need};
use crate::app::caller::BadToken;
use crate::app::permit::Check;
use crate::app::{Caller, Failure};
use crate::call::Call;
use crate::domain::authority::permission;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Rejection};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::replica::Consistency;
use crate::signed::{Signed, view_for_response};

/// A caller that asks for decisions. About others it needs `iam:checks:read`.
#[derive(Debug)]
pub(super) struct Evaluator {
    pub(super) signed: Signed,
    is_leased: bool,
}

/// A caller with `iam:checks:read`.
#[derive(Debug)]
pub(super) struct Searcher(pub(super) Evaluator);

impl Authorized for Evaluator {
    const ACCESS: Access = Access::Bearer(Need::PermissionForOthers(permission::CHECK));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        Self::authenticate(api, call, call.authorization_consistency(Consistency::Acknowledged)).await
    }
}

impl Authorized for Searcher {
    const ACCESS: Access = Access::Bearer(Need::Permission(permission::CHECK));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let by = Evaluator::authorize(api, call).await?;
        by.signed.caller.authorize::<Check>(&by.signed.now, &by.signed.rows)?;
        Ok(Self(by))
    }
}

impl Evaluator {
    /// Leased rows may lack the newest sessions. So if `read` finds an invalid token in them, it runs again on linearizable ones,
    /// and must not record anything.
    pub(super) async fn read_with_tokens<T: Send>(
        &self,
        api: &Api,
        call: &Call,
        read: impl Fn(&Signed) -> Result<T, Problem> + Send,
        has_invalid_token: impl FnOnce(&T) -> bool + Send,
    ) -> Result<T, Problem> {
        let first = read(&self.signed)?;
        if !self.is_leased || !has_invalid_token(&first) {
            return Ok(first);
        }
        let again = Box::pin(Self::authenticate(api, call, Consistency::Linearizable)).await?;
        read(&again.signed)
    }

    async fn authenticate(api: &Api, call: &Call, consistency: Consistency) -> Result<Self, Problem> {
        let token = call.bearer()?;
        let key = split_key(token);
        let judge = |view: &View| -> Result<Option<Caller>, Problem> {
            Ok(match key {
                Some((account, key)) => api.app.key_caller(view, account, key, call.address())?,
                None => authenticate_token(api, call, view, token)?,
            })
        };
        let mut is_leased = false;
        let accept_leased = |caller: &Option<Caller>| {
            is_leased = caller.is_some();
            is_leased
        };

        let (now, caller) =
            api.app.read_and_judge(consistency, call.context.deadline, judge, accept_leased).await?;
        // Only wrong keys count: a gateway sends its key with every request.
        if key.is_some() && caller.is_none() {
            Box::pin(api.app.admit(Gate::Service, None, &call.request_once())).await?;
        }
        let caller = caller.ok_or(Rejection::Unauthenticated)?;

        call.comes_from_caller(&caller);
        let rows = view_for_response(call, &now)?;
        Ok(Self { signed: Signed { caller, now, rows }, is_leased })
    }
}

/// The parts of `ACCOUNT.KEY`. No JWT begins with an account ID.
fn split_key(token: &str) -> Option<(AccountId, &str)> {
    let (account, key) = token.split_once('.')?;
    Some((AccountId::parse(account).ok()?, key))
}

/// The caller behind an access token of `/v1`, or an application's token with the scope `conclave`.
fn authenticate_token(api: &Api, call: &Call, view: &View, token: &str) -> Result<Option<Caller>, Failure> {
    match api.app.judge(view, TokenProfile::Native, token, call.address())? {
        Ok(caller) => Ok(Some(caller)),
        Err(BadToken::NotOurs) => match api.app.claimed_issuer(view, token)? {
            Some(account) => api.app.application_caller(view, account, token, call.address()),
            None => Ok(None),
        },
        Err(BadToken::OfOtherApi | BadToken::Expired | BadToken::Ended) => Ok(None),
    }
}
