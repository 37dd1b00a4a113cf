//! Tests a sign-in that has not happened, with the functions that decide real ones.

use std::net::IpAddr;

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::app::permit::ReadSettings;
use crate::app::{App, Caller};
use crate::call::{Call, bad_id};
use crate::domain::access_policy::{
    Authenticated, Case, Circumstances, Outcome, PolicyResult, Target, Unmet, Violation,
};
use crate::domain::authority::permission;
use crate::domain::openid::access::{self, Denial};
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::Client;
use crate::domain::{AccountId, Lifetime, Principal, Rejection, Timestamp, service, user};
use crate::handler::{Query, Shown};
use crate::http::problem::Problem;
use crate::native::client_access::Decision;
use crate::native::{Api, Operation, find_service, find_user, route};
use crate::signed::{Reader, Signed};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/administration/access" => test_administration)
            .read("getAdministrationAccess", "Tests whether the access policies allow administration")
            .about("It does not check for administrative permissions. To test others, you must be allowed to read them."),
    ]
}

/// Who signs in, and how.
#[derive(Clone, Copy, Debug)]
pub struct Trial {
    pub who: Principal,
    pub address: Option<IpAddr>,
    pub assurance: Assurance,
    /// The time since authentication.
    pub age: Lifetime,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct TrialQuery {
    /// A user's ID, username or email address. Default: `me`.
    user: Option<String>,
    /// A service account's ID or name, instead of `user`.
    service_account: Option<String>,
    /// The IP address of the sign-in, or `unknown` (the default), which is outside every network.
    address: Option<String>,
    /// Its authentication: `aal1` (the default), `aal2` for MFA, or `phr` for a passkey.
    assurance: Option<String>,
    /// The seconds since that authentication. Default: 0.
    age_s: Option<u32>,
}

/// What one access policy says about a tested sign-in.
#[derive(Serialize, ToSchema)]
pub struct AccessPolicyResult {
    /// The policy's name.
    pub name: String,
    /// `report_only` or `enforced`. Only an enforced policy affects `allowed`.
    pub state: &'static str,
    /// `satisfied`, `violated` or `not_applicable`.
    pub result: &'static str,
    /// The reason, as a sentence for people. Its wording may change.
    pub reason: String,
}

impl TrialQuery {
    pub(in crate::native) fn login(&self) -> &str {
        self.user.as_deref().unwrap_or("me")
    }

    pub(in crate::native) const fn describes_sign_in(&self) -> bool {
        self.service_account.is_some()
            || self.address.is_some()
            || self.assurance.is_some()
            || self.age_s.is_some()
    }

    /// Also checks the permissions: the results show the policies, and whom they exempt.
    pub(in crate::native) fn resolve(&self, signed: &Signed) -> Result<Trial, Problem> {
        let Signed { caller, now, rows } = signed;
        for (is_needed, needed) in [
            (true, permission::READ_SETTINGS),
            (self.login() != "me", permission::READ_USERS),
            (self.service_account.is_some(), permission::READ_SERVICES),
        ] {
            if is_needed {
                caller.require(now, needed)?;
            }
        }

        let address = parse_address(self.address.as_deref().unwrap_or(UNKNOWN))?;
        let assurance = parse_assurance(self.assurance.as_deref())?;
        let who = match (&self.user, &self.service_account) {
            (None, None) => caller.principal(),
            (Some(login), None) => Principal::User(find_user(rows, caller, login)?),
            (None, Some(name)) => Principal::Service(find_service(rows, caller, name)?),
            (Some(_), Some(_)) => {
                return Err(Rejection::invalid("service_account", "cannot be combined with `user`").into());
            }
        };
        if !who.exists(rows, caller.account())? {
            return Err(bad_id());
        }
        Ok(Trial { who, address, assurance, age: Lifetime::from_secs(self.age_s.map_or(0, u64::from)) })
    }
}

impl Trial {
    /// Decides for an application with its default APIs, or with `None` for administration.
    pub fn decide(
        self,
        app: &App,
        call: &Call,
        rows: &View,
        caller: &Caller,
        client: Option<&Client>,
    ) -> Result<Decision, Problem> {
        let account = caller.account();
        app.check_end_date(&app.cluster.view(), account, &self.who)?;

        let proxies = &call.context.trusted_proxies;
        let address = self.address.filter(|address| !proxies.iter().any(|range| range.contains(*address)));
        let note = if address == self.address { "" } else { OF_PROXY };

        let now = app.now(rows);
        let authenticated = Authenticated::At(Timestamp(now.0.saturating_sub(self.age.0)));
        let circumstances = Circumstances { assurance: self.assurance, address, authenticated, now };
        let target = client.map_or(Target::Administration, |client| Target::Application(&client.id));
        let case = Case { who: self.who, target, circumstances };

        let denial = match (describe_disabled(rows, account, self.who)?, client) {
            (Some(reason), _) => Some(reason.to_owned()),
            (None, Some(client)) => describe_denial(rows, account, &case, client)?,
            (None, None) => case.find_violation(rows, account)?.as_ref().map(describe_violation),
        };
        let admission = if client.is_some() {
            "No access rule or enforced policy stops this sign-in."
        } else {
            "No enforced policy withholds administrative rights."
        };
        Ok(Decision {
            allowed: denial.is_none(),
            reason: format!("{}{note}", denial.as_deref().unwrap_or(admission)),
            policies: Some(
                explain(rows, account, &case, client)?.iter().map(AccessPolicyResult::new).collect(),
            ),
        })
    }
}

impl AccessPolicyResult {
    pub const SATISFIED: &'static str = "satisfied";
    pub const VIOLATED: &'static str = "violated";

    fn new(found: &PolicyResult) -> Self {
        let skipped = |reason: &str| ("not_applicable", reason.to_owned());
        let (result, reason) = match found.outcome {
            Outcome::OtherTarget => skipped("It covers something else."),
            Outcome::ScimClient => skipped("SCIM clients are exempt."),
            Outcome::ServiceAccount => skipped("Only policies that deny apply to service accounts."),
            Outcome::InsideNetwork => skipped("The IP address is in one of its networks."),
            Outcome::ExemptGroup => skipped("It exempts one of their groups."),
            Outcome::Violated(unmet) => (Self::VIOLATED, format!("It {}.", describe_unmet(unmet))),
            Outcome::Satisfied => (Self::SATISFIED, "The sign-in meets its requirements.".to_owned()),
        };
        Self { name: found.policy.to_string(), state: found.state.name(), result, reason }
    }
}

const OF_PROXY: &str =
    " This IP address belongs to a trusted proxy, so it counts as unknown and is outside every network.";
const UNKNOWN: &str = "unknown";

pub fn parse_address(text: &str) -> Result<Option<IpAddr>, Rejection> {
    match text.parse::<IpAddr>() {
        Ok(address) => Ok(Some(address.to_canonical())),
        Err(_) if text.is_empty() || text == UNKNOWN => Ok(None),
        Err(_) => Err(Rejection::invalid("address", "must be one IP address, or `unknown`")),
    }
}

fn parse_assurance(text: Option<&str>) -> Result<Assurance, Rejection> {
    let found = text.map_or(Some(Assurance::Password), Assurance::named);
    found.ok_or_else(|| Rejection::invalid("assurance", "must be `aal1`, `aal2` or `phr`"))
}

/// A policy says the same about every target that it covers.
fn explain(
    rows: &View,
    account: AccountId,
    case: &Case<'_>,
    client: Option<&Client>,
) -> Result<Vec<PolicyResult>, Rejection> {
    let mut results = case.explain(rows, account)?;
    let Some(client) = client else { return Ok(results) };

    for id in access::list_guarding(rows, account, (&client.id, client.default_resource.as_slice()))? {
        let of_api =
            Case { who: case.who, target: Target::Application(&id), circumstances: case.circumstances };
        for (result, other) in results.iter_mut().zip(of_api.explain(rows, account)?) {
            if result.outcome == Outcome::OtherTarget {
                *result = other;
            }
        }
    }
    Ok(results)
}

fn describe_disabled(
    rows: &View,
    account: AccountId,
    who: Principal,
) -> Result<Option<&'static str>, Rejection> {
    if let Principal::User(id) = who
        && user::find(rows, account, id)?.is_none_or(|row| !row.value.is_active())
    {
        return Ok(Some("The user is disabled."));
    }
    if let Principal::Service(id) = who
        && service::find(rows, account, id)?.is_none_or(|row| !row.value.is_active)
    {
        return Ok(Some("The service account is disabled."));
    }
    Ok(None)
}

fn describe_denial(
    rows: &View,
    account: AccountId,
    case: &Case<'_>,
    client: &Client,
) -> Result<Option<String>, Rejection> {
    if !client.is_enabled {
        return Ok(Some("The application is disabled.".to_owned()));
    }

    // A service account reaches any client but its own as an API, whose rule must admit it.
    let denial = if client.acts_as.map(Principal::Service) != Some(case.who)
        && let Some(rule) = access::of(rows, account, &client.id)?
        && rule.admits(rows, account, &case.who)?.is_none()
    {
        Some(Denial::NotAdmitted(client.id.clone()))
    } else {
        let audience = (&client.id, client.default_resource.as_slice());
        access::denial(rows, account, &case.who, audience, case.circumstances)?
    };

    Ok(denial.map(|denial| match denial {
        Denial::Organization(id, _) => format!("{id} requires an organization that they can act for."),
        Denial::NotAdmitted(id) => format!("The access rule of {id} does not admit them."),
        Denial::Assurance(id, level) => {
            format!("The access rule of {id} {}.", describe_unmet(Unmet::Assurance(level)))
        }
        Denial::Policy(_, violation) => describe_violation(&violation),
    }))
}

fn describe_violation(violation: &Violation) -> String {
    format!("The access policy {} {}.", violation.policy, describe_unmet(violation.unmet))
}

const fn describe_unmet(unmet: Unmet) -> &'static str {
    match unmet {
        Unmet::Deny => "denies access",
        Unmet::Assurance(Assurance::Passkey) => "requires a passkey",
        Unmet::Assurance(Assurance::Password | Assurance::TwoFactors) => "requires MFA",
        Unmet::MaxAge(_) => "requires a more recent sign-in",
    }
}

async fn test_administration(
    by: Reader<ReadSettings>,
    api: &Api,
    call: &Call,
    query: Query<'_, TrialQuery>,
) -> Result<Shown<Decision>, Problem> {
    let Reader { signed, permit } = &by;
    let trial = query.parse()?.resolve(signed)?;
    let decision = trial.decide(&api.app, call, permit.rows(), &signed.caller, None)?;
    Ok(Shown::new(signed.rows.revision(), &decision))
}
