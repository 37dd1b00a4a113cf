//! Finds who the subject of a request is: a named principal, or the owner of an access token.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::question::Entity;
use crate::Api;
use crate::app::openid::token_subject::{InvalidToken, TokenCheck, TokenSubject};
use crate::app::permit::{Check, Introspect};
use crate::call::Call;
use crate::domain::Principal;
use crate::domain::decision::Decision;
use crate::domain::decision::subject::find_subject;
use crate::http::json;
use crate::http::problem::Problem;
use crate::replica::Consistency;
use crate::signed::Signed;

/// The type of a subject whose ID is a token.
const ACCESS_TOKEN: &str = "access_token";
/// The code of an evaluation that lacks a field.
pub(super) const INCOMPLETE: &str = "invalid_request";

#[derive(Clone, Debug)]
pub(crate) enum FoundSubject {
    /// `None` if the type is unknown, or the ID identifies none or several. A principal that is named by its ID need not
    /// exist. Only a caller with `iam:checks:read` may learn the result, unless it is the caller itself.
    Named(Option<Principal>),
    Token(Result<TokenSubject, InvalidToken>),
}

/// The `properties` of an access token.
#[derive(Deserialize)]
struct TokenProperties {
    audience: String,
    jkt: Option<String>,
    #[serde(alias = "scopes")]
    scope: Option<String>,
}

/// Why something is denied.
#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemContext)]
pub(super) struct Denial {
    /// For an access token: `invalid_token`, `insufficient_scope`, `wrong_organization`, `no_role`, `condition_failed` or
    /// `limit_reached`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub(super) reason: Option<&'static str>,
    /// The denial as an HTTP error.
    pub(super) error: DenialError,
}

#[derive(Serialize, ToSchema)]
#[schema(as = EvaluationItemError)]
pub(super) struct DenialError {
    /// For an access token, the status with which your API should respond: 401 or 403. For an incomplete item of a batch, 400.
    status: u16,
    /// A human-readable message. It may change between releases.
    message: String,
}

impl FoundSubject {
    pub(crate) fn find(
        api: &Api,
        call: &Call,
        signed: &Signed,
        subject: Entity<'_>,
    ) -> Result<Self, Problem> {
        let Signed { caller, now, rows } = signed;
        if subject.kind != ACCESS_TOKEN {
            return Ok(Self::Named(find_subject(rows, caller.account(), (subject.kind, subject.id))?));
        }

        caller.authorize::<Check>(now, rows)?;
        caller.authorize::<Introspect>(now, rows)?;
        if !matches!(call.consistency()?, Consistency::Linearizable | Consistency::Acknowledged) {
            let rule = "An access token is checked with the consistency `acknowledged` or `linearizable`: with any other, it \
                        may be revoked.";
            return Err(Problem::bad_request("invalid_consistency", rule));
        }

        let expected = json::parse::<TokenProperties>(subject.properties.as_str().as_bytes()).ok();
        let Some(TokenProperties { audience, jkt, scope }) = expected.filter(|one| !one.audience.is_empty())
        else {
            let rule = "An access token requires `subject.properties.audience`: the identifier of your API. `jkt` and `scope` \
                        are optional. All three are strings.";
            return Err(Problem::bad_request(INCOMPLETE, rule));
        };
        let check = TokenCheck {
            token: subject.id,
            audience: &audience,
            thumbprint: jkt.as_deref(),
            required_scopes: scope.as_deref().unwrap_or_default(),
        };
        Ok(Self::Token(api.app.judge_token_subject(rows, caller.account(), &check)?))
    }

    pub(crate) fn principal(&self) -> Option<Principal> {
        match self {
            Self::Named(principal) => *principal,
            Self::Token(token) => token.as_ref().ok().map(|valid| valid.principal),
        }
    }

    pub(crate) fn token(&self) -> Option<&TokenSubject> {
        if let Self::Token(Ok(valid)) = self { Some(valid) } else { None }
    }

    pub(crate) const fn invalid_token(&self) -> Option<InvalidToken> {
        if let Self::Token(Err(invalid)) = self { Some(*invalid) } else { None }
    }
}

impl Denial {
    pub(super) fn of_problem(problem: &Problem) -> Self {
        Self::new(None, problem.status().as_u16(), problem.detail())
    }

    pub(super) fn of_invalid_token(invalid: InvalidToken) -> Self {
        Self::new(Some("invalid_token"), 401, &invalid.to_string())
    }

    /// For a valid token. An API may pass the message on, so it names no role and no condition.
    pub(super) fn of_decision(decision: Decision) -> Option<Self> {
        let message = match decision {
            Decision::Root | Decision::Granted => return None,
            Decision::Inactive => return Some(Self::of_invalid_token(InvalidToken::Revoked)),
            Decision::NoRole | Decision::TooManyAncestors => "No role grants this permission here.",
            Decision::ConditionFailed => "A condition of this permission is not met.",
            Decision::WrongOrganization => "The token is not for the organization of this resource.",
            Decision::InsufficientScope => "The token lacks a scope.",
        };
        Some(Self::new(Some(decision.code()), 403, message))
    }

    fn new(reason: Option<&'static str>, status: u16, message: &str) -> Self {
        Self { reason, error: DenialError { status, message: message.to_owned() } }
    }
}
