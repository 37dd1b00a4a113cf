//! Authenticates the callers of AuthZEN. No path names an account, so the bearer token does.

use conclave_cluster::state::View;

use crate::Api;
use crate::access::{Access, Authorized, Need};
use crate::app::caller::BadToken;
use crate::app::permit::Check;
use crate::app::{Caller, Failure, Permit};
use crate::call::Call;
use crate::domain::authority::permission;
use crate::domain::session::TokenProfile;
use crate::domain::{AccountId, Rejection};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::signed::{Signed, view_for_response};

/// A caller that asks for decisions. About others it needs `iam:checks:read`.
#[derive(Debug)]
pub(super) struct Evaluator(pub(super) Signed);

/// A caller with `iam:checks:read`.
#[derive(Debug)]
pub(super) struct Searcher {
    pub(super) signed: Signed,
    pub(super) permit: Permit<Check>,
}

impl Authorized for Evaluator {
    const ACCESS: Access = Access::Bearer(Need::PermissionForOthers(permission::CHECK));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let token = call.bearer()?;
        let key = split_key(token);
        let judge = |view: &View| -> Result<Option<Caller>, Problem> {
            Ok(match key {
                Some((account, key)) => api.app.key_caller(view, account, key, call.address())?,
                None => authenticate_token(api, call, view, token)?,
            })
        };

        let (now, caller) = api.read_and_judge(call, judge, Option::is_some).await?;
        // Only wrong keys count: a gateway sends its key with every request.
        if key.is_some() && caller.is_none() {
            Box::pin(api.app.admit(Gate::Service, None, &call.request_once())).await?;
        }
        let caller = caller.ok_or(Rejection::Unauthenticated)?;

        call.comes_from_caller(&caller);
        let rows = view_for_response(call, &now)?;
        Ok(Self(Signed { caller, now, rows }))
    }
}

impl Authorized for Searcher {
    const ACCESS: Access = Access::Bearer(Need::Permission(permission::CHECK));

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let Evaluator(signed) = Evaluator::authorize(api, call).await?;
        let permit = signed.caller.authorize::<Check>(&signed.now, &signed.rows)?;
        Ok(Self { signed, permit })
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
