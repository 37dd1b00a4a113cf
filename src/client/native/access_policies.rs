//! Access policies, and the networks that they refer to.

use std::fmt::Display;
use std::net::IpAddr;
use std::time::SystemTime;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;

use super::{Account, Answer, Call, Page, Read, Target, Write};
use crate::wire;

/// The access policies and networks of an account.
#[derive(Clone, Debug)]
pub struct AccessPolicies(Account);

/// A named set of IP address ranges.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct Network {
    /// Its name.
    pub name: String,
    /// Its ranges in CIDR notation, sorted.
    pub ranges: Vec<String>,
}

/// A condition for using applications, or for administering the account.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessPolicy {
    /// Its name.
    pub name: String,
    /// What [`AccessPolicies::set`] replaces.
    #[serde(flatten)]
    pub settings: PolicySettings,
}

/// What a policy covers, and what it requires. It needs `require`, `max_age_s` or both.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct PolicySettings {
    /// The applications and APIs that it covers. Required without `administration`.
    pub applications: Option<PolicyApplications>,
    /// Whether it covers each use of an administrative permission.
    pub administration: bool,
    /// The IDs of the groups whose members are exempt. Requests may use names.
    pub except_groups: Vec<String>,
    /// It applies only outside these networks; with `None`, everywhere.
    pub outside: Option<Vec<String>>,
    /// `aal2` for MFA, `phr` for a passkey, or `deny`.
    pub require: Option<String>,
    /// The longest time since authentication, in seconds.
    pub max_age_s: Option<u64>,
    /// `report_only` (the default) or `enforced`.
    pub state: Option<String>,
}

/// The applications that a policy covers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum PolicyApplications {
    /// Also those that are created later.
    #[serde(rename = "all")]
    All,
    /// These client IDs.
    #[serde(untagged)]
    Only(Vec<String>),
}

/// The violations of a policy in the last 7 days.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PolicyReport {
    /// How many users and service accounts have violated it.
    pub users: u32,
    /// In how many applications. Administration counts as one.
    pub applications: u32,
    /// From how many IP addresses.
    pub addresses: u32,
    /// `false` if a count has reached its limit.
    pub is_complete: bool,
    /// What enforcing the policy now would end.
    pub would_end: PolicyForecast,
    /// What was counted. It requires `iam:audit:read`.
    #[serde(default)]
    pub details: Option<ReportDetails>,
}

/// The application sessions that violate a policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PolicyForecast {
    /// Their number.
    pub sessions: u32,
    /// How many users and service accounts have them.
    pub users: u32,
    /// `false` if there may be more.
    pub is_complete: bool,
}

/// The entries of a [`PolicyReport`], the newest first.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReportDetails {
    /// Users and service accounts, as the audit log names them.
    pub users: Vec<ReportEntry>,
    /// `client/ID`, or `administration`.
    pub applications: Vec<ReportEntry>,
    /// IP addresses, or `unknown`.
    pub addresses: Vec<ReportEntry>,
}

/// A user, application or IP address in a [`PolicyReport`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct ReportEntry {
    /// Which one it is.
    pub value: String,
    /// The time of its last recorded violation.
    #[serde(deserialize_with = "wire::time")]
    pub last_at: SystemTime,
}

/// A sign-in to test. By default, the caller has just signed in with a password, from an unknown IP address.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct TestedSignIn {
    /// A user's ID, username or email address.
    pub user: Option<String>,
    /// A service account's ID or name, instead of `user`.
    pub service_account: Option<String>,
    /// An unknown IP address is outside every network.
    pub address: Option<IpAddr>,
    /// `aal1`, `aal2` or `phr`.
    pub assurance: Option<String>,
    /// The seconds since authentication.
    pub age_s: u32,
}

/// Whether a [`TestedSignIn`] would succeed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInDecision {
    /// Whether all access rules and enforced policies hold.
    pub allowed: bool,
    /// The reason, as a sentence for people.
    pub reason: String,
    /// The result of each policy.
    pub policies: Vec<PolicyResult>,
}

/// What one policy says about a [`TestedSignIn`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PolicyResult {
    /// The policy's name.
    pub name: String,
    /// `report_only` or `enforced`.
    pub state: String,
    /// `satisfied`, `violated` or `not_applicable`.
    pub result: String,
    /// The reason, as a sentence for people.
    pub reason: String,
}

impl Account {
    /// The access policies and networks.
    #[must_use]
    pub fn access_policies(&self) -> AccessPolicies {
        AccessPolicies(self.clone())
    }
}

impl AccessPolicies {
    /// Lists all policies, ordered by name.
    pub fn list(&self) -> Call<Answer<Page<AccessPolicy>>, Read> {
        self.0.get(self.0.below("access-policies"))
    }

    /// Shows a policy.
    pub fn get(&self, name: impl Display) -> Call<Answer<AccessPolicy>, Read> {
        self.0.get(self.0.below("access-policies").name(name))
    }

    /// Creates or replaces a policy.
    pub fn set(&self, name: impl Display, settings: &PolicySettings) -> Call<Answer<AccessPolicy>, Write> {
        self.0.write(Method::PUT, self.0.below("access-policies").name(name)).json(settings)
    }

    /// Deletes a policy and its report.
    pub fn delete(&self, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("access-policies").name(name))
    }

    /// Shows whom a policy affects.
    pub fn report(&self, name: impl Display) -> Call<Answer<PolicyReport>, Read> {
        self.0.get(self.0.below("access-policies").name(name).word("report"))
    }

    /// Tests a sign-in to an application against its access rule and the policies.
    pub fn test_application(
        &self,
        client: impl Display,
        sign_in: &TestedSignIn,
    ) -> Call<Answer<SignInDecision>, Read> {
        self.test(self.0.below("clients").name(client), sign_in)
    }

    /// Tests whether the policies allow administration.
    pub fn test_administration(&self, sign_in: &TestedSignIn) -> Call<Answer<SignInDecision>, Read> {
        self.test(self.0.below("administration"), sign_in)
    }

    /// Lists all networks, ordered by name.
    pub fn networks(&self) -> Call<Answer<Page<Network>>, Read> {
        self.0.get(self.0.below("networks"))
    }

    /// Shows a network.
    pub fn network(&self, name: impl Display) -> Call<Answer<Network>, Read> {
        self.0.get(self.0.below("networks").name(name))
    }

    /// Creates a network, or replaces its ranges.
    pub fn set_network(&self, name: impl Display, ranges: &[impl Display]) -> Call<Answer<Network>, Write> {
        let ranges: Vec<String> = ranges.iter().map(ToString::to_string).collect();
        self.0.write(Method::PUT, self.0.below("networks").name(name)).json(&json!({"ranges": ranges}))
    }

    /// Deletes a network that no policy names.
    pub fn delete_network(&self, name: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.0.below("networks").name(name))
    }

    fn test(&self, target: Target, sign_in: &TestedSignIn) -> Call<Answer<SignInDecision>, Read> {
        let target = target
            .word("access")
            .query("user", sign_in.user.as_ref())
            .query("service_account", sign_in.service_account.as_ref())
            .query("address", sign_in.address)
            .query("assurance", sign_in.assurance.as_ref())
            .query("age_s", Some(sign_in.age_s));
        self.0.get(target)
    }
}
