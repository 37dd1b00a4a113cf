//! Access control: decides which callers may call a route.
//!
//! The handler or the route table names an [`Authorized`] type for each route. Its value is built from the headers
//! and the path before the handler runs, and is passed to the handler. So all routes check in one order: method and
//! size, caller, permission, query and body. An unauthorized caller learns neither what is wrong with a request nor
//! which resources exist.

use super::Api;
use super::call::Call;
use crate::app::tenant_tokens::VerifiedTenantToken;
use crate::http::problem::Problem;

/// A caller that is authorized for a route.
pub trait Authorized: Sized + Send + Sync {
    /// The access rule, for the API document.
    const ACCESS: Access;

    /// Authenticates and authorizes the caller.
    ///
    /// # Errors
    /// 401 for an unknown caller, 403 for a caller without permission, 503 when this node cannot decide.
    fn authorize(api: &Api, call: &Call) -> impl Future<Output = Result<Self, Problem>> + Send;
}

/// The access rule of a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Access {
    /// Every caller. Credentials, if the request needs any, are in its body.
    Open,
    /// A caller with an access token that also meets this need.
    Bearer(Need),
    /// A caller with an access token in the header or in the body.
    BearerOrBody,
    /// The holder of the key of an account.
    ClientKey,
    /// An operator of this machine.
    Operator,
}

/// What a caller needs beside a valid token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Need {
    /// Nothing, or a permission that depends on the body.
    Nothing,
    Permission(&'static str),
    /// A permission, unless the path names the caller itself.
    PermissionForOthers(&'static str),
    /// A permission, unless the caller administers the organization in the path. Others get 404.
    InOrganization(&'static str),
    /// A scope of the token.
    Scope(&'static str),
}

/// Every caller. Credentials, if the request needs any, are in its body.
#[derive(Debug)]
pub struct Anonymous;

impl Authorized for Anonymous {
    const ACCESS: Access = Access::Open;

    async fn authorize(_: &Api, _: &Call) -> Result<Self, Problem> {
        Ok(Self)
    }
}

/// An operator of this machine, authenticated by the token that is derived from the node's key file.
#[derive(Debug)]
pub struct Operator;

impl Authorized for Operator {
    const ACCESS: Access = Access::Operator;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        if api.app.is_operator(call.bearer()?) {
            return Ok(Self);
        }
        Err(Problem::unauthenticated(
            "not_operator",
            "Only operators may do this, with the `conclave` CLI on the machine of a node.",
        ))
    }
}

/// An [`Operator`], or a program with a tenant creation token.
#[derive(Debug)]
pub enum AccountCreator {
    Operator,
    Token(VerifiedTenantToken),
}

impl Authorized for AccountCreator {
    const ACCESS: Access = Access::Operator;

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let text = call.bearer()?;
        if api.app.is_operator(text) {
            return Ok(Self::Operator);
        }

        let token = api.app.verify_tenant_token(text, call.context.deadline).await?;
        token.map(Self::Token).ok_or_else(|| {
            Problem::unauthenticated(
                "not_operator",
                "This requires a tenant creation token that has not expired or been revoked. An access token is not enough. \
                 An operator creates one under Cluster > Accounts in the console, or with \
                 `conclave account token create` on a node.",
            )
        })
    }
}
