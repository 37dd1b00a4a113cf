//! Workload identity federation: authenticates a client by a token that its platform has issued, such as that of a CI job.
//!
//! A sign-in and an administrator's test apply the same rules, in `App::verify_workload`.
//!
//! The node compares the claims with the client's federated credentials, and only then gets the issuer's keys. A command
//! opens the session, unless the credential has been deleted meanwhile.

mod credentials;
mod token;

use conclave_cluster::state::View;
use futures_util::future::BoxFuture;
use futures_util::stream::FuturesUnordered;
use futures_util::{FutureExt, StreamExt};

pub use credentials::parse_issuer_keys;

use super::IssuerUrls;
use crate::app::{App, Failure, Request};
use crate::domain::openid::client::{self, ClientId};
use crate::domain::openid::federated::{
    self, CredentialRef, FederatedCredential, FederatedCredentialId, Workload,
};
use crate::domain::openid::{self, assertion};
use crate::domain::{AccountId, Label, Noun, Rejection, Stored, Timestamp, level};
use token::{Expected, WorkloadToken};

/// A rule that a token must pass, in the order of the checks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Rule {
    Format,
    Issuer,
    Audience,
    Expiry,
    Claim,
    Tenant,
    Keys,
    Signature,
    SingleUse,
}

/// Why a credential does not accept a token. It is for administrators only.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mismatch {
    pub rule: Rule,
    /// A sentence. It may quote claims, but never the token.
    pub reason: String,
}

/// The result of a test for one credential.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    pub credential: FederatedCredentialId,
    pub label: Label,
    /// `None` if the credential accepts the token.
    pub mismatch: Option<Mismatch>,
}

/// One token, and what it is compared with.
struct Attempt<'a> {
    view: &'a View,
    account: AccountId,
    token: WorkloadToken<'a>,
    expected: Expected,
    request: &'a Request,
}

/// A credential, and the time until which it accepts the token.
type Verified<'c> = (&'c Stored<FederatedCredential>, Result<Timestamp, Mismatch>);

impl Rule {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Format => "format",
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Expiry => "expiry",
            Self::Claim => "claim",
            Self::Tenant => "tenant",
            Self::Keys => "keys",
            Self::Signature => "signature",
            Self::SingleUse => "single_use",
        }
    }
}

impl Mismatch {
    fn new(rule: Rule, reason: impl Into<String>) -> Self {
        Self { rule, reason: reason.into() }
    }

    fn already_used() -> Self {
        Self::new(Rule::SingleUse, "The token was already used, and the credential has `single_use`.")
    }
}

impl Verdict {
    /// A sentence for the administrator.
    pub fn reason(&self) -> &str {
        self.mismatch
            .as_ref()
            .map_or("The credential accepts the token.", |mismatch| mismatch.reason.as_str())
    }
}

impl App {
    /// What each federated credential of the client says about a token. It consumes nothing. The caller checks the permission.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if there is no such client, or the cluster has no URL.
    pub async fn test_federated_credentials(
        &self,
        view: &View,
        account: AccountId,
        client: &ClientId,
        token: &str,
        request: &Request,
    ) -> Result<Vec<Verdict>, Failure> {
        self.needs_level(level::WORKLOADS, request.deadline).await?;
        client::find(view, account, client)?.ok_or(Rejection::NotFound(Noun::Client))?;
        let credentials = federated::list_stored(view, account, client)?;
        let no_url =
            || Rejection::invalid("token", "the cluster has no public URL yet, so it accepts no tokens");
        let expected = self.find_expected(view, account)?.ok_or_else(no_url)?;

        let parsed = WorkloadToken::parse(token);
        let mut verdicts: Vec<Verdict> = credentials
            .iter()
            .map(|row| Verdict {
                credential: row.value.id,
                label: row.value.trust.label.clone(),
                mismatch: parsed.as_ref().err().cloned(),
            })
            .collect();
        let Ok(token) = parsed else { return Ok(verdicts) };

        let attempt = Attempt { view, account, token, expected, request };
        let mut pending = self.verify_with_each(&attempt, &credentials);
        while let Some(verified) = pending.next().await {
            let (row, result) = verified?;
            if let Some(verdict) = verdicts.iter_mut().find(|verdict| verdict.credential == row.value.id) {
                verdict.mismatch = result.err();
            }
        }
        Ok(verdicts)
    }

    /// The workload that a federated credential of the client accepts. `None` if the token is not for these credentials: the client
    /// has none, or it has signed the token itself.
    ///
    /// # Errors
    /// [`Failure::WorkloadRejected`]; [`Failure::IssuerUnavailable`] if a credential might accept the token, but has no keys.
    pub(super) async fn prove_workload(
        &self,
        view: &View,
        account: AccountId,
        client: &ClientId,
        token: &str,
        request: &Request,
    ) -> Result<Option<Workload>, Failure> {
        if !federated::has_any(view, account, client) {
            return Ok(None);
        }
        let token = WorkloadToken::parse(token).ok().filter(|token| !token.is_issued_by(client.as_str()));
        let (Some(token), Some(expected)) = (token, self.find_expected(view, account)?) else {
            return Ok(None);
        };

        let credentials = federated::list_stored(view, account, client)?;
        let attempt = Attempt { view, account, token, expected, request };
        let mut failures = Vec::new();
        let mut pending = self.verify_with_each(&attempt, &credentials);
        while let Some(verified) = pending.next().await {
            let (row, result) = verified?;
            let credential = CredentialRef { id: row.value.id, revision: row.revision };
            let workload = Workload { credential, subject: attempt.token.subject()? };

            let mismatch = match result {
                Ok(_) if !row.value.trust.is_single_use => return Ok(Some(workload)),
                Ok(until) => {
                    if self.consume_assertion(account, attempt.token.id(account), until, request).await? {
                        return Ok(Some(workload));
                    }
                    Mismatch::already_used()
                }
                Err(mismatch) => mismatch,
            };
            failures.push((workload, mismatch));
        }
        Err(choose_failure(&failures))
    }

    /// Asks all credentials at once, so that one whose keys are slow does not hide another that accepts the token. The newest
    /// comes first: a pipeline that has added a credential must not stay signed in with the one that it deletes next.
    fn verify_with_each<'a>(
        &'a self,
        attempt: &'a Attempt<'a>,
        credentials: &'a [Stored<FederatedCredential>],
    ) -> FuturesUnordered<BoxFuture<'a, Result<Verified<'a>, Rejection>>> {
        credentials.iter().rev().map(|row| self.verify_workload(attempt, row).boxed()).collect()
    }

    async fn verify_workload<'c>(
        &self,
        attempt: &Attempt<'_>,
        row: &'c Stored<FederatedCredential>,
    ) -> Result<Verified<'c>, Rejection> {
        let Attempt { view, account, token, expected, request } = attempt;
        let trust = &row.value.trust;
        let until = match token.compare(trust, expected) {
            Ok(date) => self.ahead(view).time(date),
            Err(mismatch) => return Ok((row, Err(mismatch))),
        };

        let is_signed = self.verify_workload_signature(*account, trust, token.text, request.deadline).await;
        let result = match is_signed {
            Err(fault) => Err(Mismatch::new(Rule::Keys, fault.detail)),
            Ok(false) => Err(Mismatch::new(Rule::Signature, "No key of the issuer has signed the token.")),
            Ok(true)
                if trust.is_single_use
                    && assertion::is_used(*view, *account, &token.id(*account), self.now(view))? =>
            {
                Err(Mismatch::already_used())
            }
            Ok(true) => Ok(until),
        };
        Ok((row, result))
    }

    /// `None` if the cluster has no URL.
    fn find_expected(&self, view: &View, account: AccountId) -> Result<Option<Expected>, Rejection> {
        let date = self.ahead(view).date(self.now(view));
        Ok(openid::base(view)?.map(|base| Expected {
            audience: IssuerUrls::of(&base, account).issuer,
            native_issuer: self.issuer_prefix().to_owned(),
            base,
            date,
        }))
    }
}

/// A retry may help if keys were missing. Otherwise the audit log names the credential that came closest.
fn choose_failure(failures: &[(Workload, Mismatch)]) -> Failure {
    let closest = failures.iter().max_by_key(|(_, mismatch)| (mismatch.rule == Rule::Keys, mismatch.rule));
    let Some((workload, mismatch)) = closest else { return Rejection::BadCredentials.into() };

    let detail = format!("{}, failed rule: {}", workload.describe(), mismatch.rule.name());
    if mismatch.rule == Rule::Keys {
        Failure::IssuerUnavailable(format!("{detail}. {}", mismatch.reason))
    } else {
        Failure::WorkloadRejected(detail)
    }
}
