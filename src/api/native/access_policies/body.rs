//! An access policy in requests and responses.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::domain::access_policy::{
    AccessPolicy, Applications, NetworkName, PolicyName, PolicyState, Requirement, unknown_application,
};
use crate::domain::openid::client::ClientId;
use crate::domain::{GroupId, Lifetime, Rejection};
use crate::fields::{PolicyRequirementText, PolicyStateText};
use crate::http::problem::Problem;
use crate::native::networks::check_same_name;
use crate::native::references::unknown;

/// What a policy covers, and what it requires. It needs `require`, `max_age_s` or both.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct AccessPolicySettings {
    /// The name in the path, so that a response can be sent back. It cannot be changed.
    name: Option<String>,
    /// The applications and APIs that it covers. Required unless `administration` is `true`.
    applications: Option<PolicyApplications>,
    /// Whether it covers each use of an administrative permission, in the console and in every API. Default: `false`.
    administration: Option<bool>,
    /// The groups whose members are exempt, also through other groups: at most 50 names or IDs.
    except_groups: Option<Vec<String>>,
    /// It applies only outside these networks: 1 to 50 names. By default, it applies everywhere.
    outside: Option<Vec<String>>,
    /// `aal2` for MFA, `phr` for a passkey, or `deny`.
    require: Option<PolicyRequirementText>,
    /// The longest time since authentication, in seconds: 5 minutes to 30 days.
    #[schema(minimum = 300, maximum = 2_592_000)]
    max_age_s: Option<u64>,
    /// `report_only` (the default) records what the policy would do, and `enforced` does it.
    state: Option<PolicyStateText>,
}

/// A condition for using applications, or for administering the account.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessPolicy)]
pub(in crate::native) struct PolicyView {
    /// Its name, which cannot be changed.
    name: String,
    /// The applications and APIs that it covers.
    applications: PolicyApplications,
    /// Whether it covers each use of an administrative permission.
    administration: bool,
    /// The IDs of the groups whose members are exempt.
    except_groups: Vec<String>,
    /// It applies only outside these networks. Absent if it applies everywhere.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    outside: Option<Vec<String>>,
    /// `aal2` for MFA, `phr` for a passkey, or `deny`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    require: Option<PolicyRequirementText>,
    /// The longest time since authentication, in seconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    max_age_s: Option<u64>,
    /// `report_only` or `enforced`.
    state: PolicyStateText,
}

/// `"all"`, or at most 50 client IDs. An empty list matches none.
#[derive(Deserialize, Serialize, ToSchema)]
#[serde(untagged, expecting = "\"all\" or a list of client IDs")]
enum PolicyApplications {
    Keyword(String),
    Only(Vec<String>),
}

impl AccessPolicySettings {
    /// `find_group` gets a name and its field. The command checks that the clients and networks exist.
    pub(in crate::native) fn parse(
        &self,
        name: &str,
        find_group: impl Fn(&str, &str) -> Result<GroupId, Problem>,
    ) -> Result<AccessPolicy, Problem> {
        let groups = self.except_groups.iter().flatten().map(|text| find_group(text, "except_groups"));
        let policy = AccessPolicy {
            name: PolicyName::parse(name)?,
            applications: self.parse_applications()?,
            administration: self.administration == Some(true),
            except_groups: groups.collect::<Result<_, _>>()?,
            outside: self.outside.as_deref().map(parse_networks).transpose()?,
            require: self.require.as_deref().map(Requirement::parse).transpose()?,
            max_age: self.max_age_s.map(Lifetime::from_secs),
            state: self.state.as_deref().map(PolicyState::parse).transpose()?.unwrap_or_default(),
        };

        check_same_name(self.name.as_deref(), policy.name.as_str())?;
        policy.check()?;
        Ok(policy)
    }

    fn parse_applications(&self) -> Result<Applications, Problem> {
        match &self.applications {
            Some(PolicyApplications::Keyword(word)) if word == "all" => Ok(Applications::All),
            Some(PolicyApplications::Only(ids)) if ids.iter().any(|id| id == "*") => {
                Err(unknown_application("*").into())
            }
            Some(PolicyApplications::Only(ids)) => {
                let parse =
                    |id: &String| ClientId::parse(id).map_err(|_| unknown("application", id, "applications"));
                Ok(Applications::Listed(ids.iter().map(parse).collect::<Result<_, _>>()?))
            }
            None if self.administration == Some(true) => Ok(Applications::NONE),
            // Whoever omits both may expect the policy to cover everything.
            Some(PolicyApplications::Keyword(_)) | None => {
                Err(Rejection::invalid("applications", "must be \"all\" or a list of client IDs").into())
            }
        }
    }
}

impl PolicyView {
    pub(in crate::native) fn new(policy: &AccessPolicy) -> Self {
        Self {
            name: policy.name.to_string(),
            applications: match &policy.applications {
                Applications::All => PolicyApplications::Keyword("all".to_owned()),
                Applications::Listed(ids) => {
                    PolicyApplications::Only(ids.iter().map(ToString::to_string).collect())
                }
            },
            administration: policy.administration,
            except_groups: policy.except_groups.iter().map(ToString::to_string).collect(),
            outside: policy.outside.as_ref().map(|names| names.iter().map(ToString::to_string).collect()),
            require: policy.require.map(|requirement| PolicyRequirementText::new(requirement.name())),
            max_age_s: policy.max_age.map(Lifetime::seconds),
            state: PolicyStateText::new(policy.state.name()),
        }
    }
}

fn parse_networks(names: &[String]) -> Result<BTreeSet<NetworkName>, Problem> {
    names
        .iter()
        .map(|name| NetworkName::parse(name).map_err(|_| unknown("network", name, "outside")))
        .collect()
}
