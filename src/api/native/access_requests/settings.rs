//! The field `requests` of a group.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::domain::access_request::settings::{self, MAX_ELIGIBLE};
use crate::domain::access_request::{AccessRequestCommand, Eligible, RequestSettings};
use crate::domain::{AccountId, Action, GroupId, Lifetime, Read, Rejection};
use crate::http::problem::Problem;
use crate::native::references;

/// Who may request a group, and for how long.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = GroupRequests)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct RequestsField {
    /// `everyone`, or 1 to 50 groups by ID or name. Responses have IDs. A deleted group drops out, and the last one removes
    /// `requests`.
    eligible: EligibleField,
    /// By default `true`. With `false`, eligible users activate the membership themselves, with MFA. That requires a list of
    /// groups. Adding members to these then requires the same as adding them to this group.
    approval: Option<bool>,
    /// The longest membership, in seconds: from 5 minutes to a year, or to 24 hours without approval.
    #[schema(minimum = 300, maximum = 31_536_000)]
    max_duration_s: u64,
    /// Only without approval. Whether an activation ends the user's sessions without MFA, and requires an administrator's
    /// confirmation of a factor that was set up with only a password. If it is absent, it keeps its value, at first `false`.
    #[serde(skip_serializing_if = "Option::is_none")]
    strict_mfa: Option<bool>,
}

/// The users who may request a group.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = EligibleUsers)]
#[serde(untagged, expecting = "expected \"everyone\", or a list of groups")]
enum EligibleField {
    Everyone(Everyone),
    Groups(Vec<String>),
}

/// All users of the account.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = EligibleEveryone)]
#[serde(rename_all = "snake_case")]
enum Everyone {
    Everyone,
}

impl RequestsField {
    pub(in crate::native) fn read(
        rows: &dyn Read,
        account: AccountId,
        group: GroupId,
    ) -> Result<Option<Self>, Rejection> {
        let Some(settings) = settings::of(rows, account, group)? else { return Ok(None) };
        let eligible = match &settings.eligible {
            Eligible::Everyone => EligibleField::Everyone(Everyone::Everyone),
            Eligible::Groups(groups) => {
                EligibleField::Groups(groups.iter().map(ToString::to_string).collect())
            }
        };
        Ok(Some(Self {
            eligible,
            approval: Some(settings.needs_approval),
            max_duration_s: settings.max_duration.seconds(),
            strict_mfa: settings::has_strict_mfa(rows, account, group).then_some(true),
        }))
    }

    /// The command that follows the one with the other settings. Without a change there is none, so that it works during an upgrade.
    pub(in crate::native) fn change_strict_mfa(
        &self,
        rows: &dyn Read,
        account: AccountId,
        group: GroupId,
    ) -> Option<Action> {
        let is_on =
            self.strict_mfa.filter(|is_on| *is_on != settings::has_strict_mfa(rows, account, group))?;
        Some(Action::AccessRequest(AccessRequestCommand::SetStrictMfa { group, is_on }))
    }

    pub(in crate::native) fn parse(
        &self,
        rows: &View,
        account: AccountId,
    ) -> Result<RequestSettings, Problem> {
        self.parse_with(|name, field| references::group(rows, account, name, field))
    }

    /// `resolve` gets the name of a group, and the field for its error.
    pub(in crate::native) fn parse_with(
        &self,
        resolve: impl Fn(&str, &str) -> Result<GroupId, Problem>,
    ) -> Result<RequestSettings, Problem> {
        let eligible = match &self.eligible {
            EligibleField::Everyone(_) => Eligible::Everyone,
            EligibleField::Groups(names) if names.len() > MAX_ELIGIBLE => {
                return Err(Rejection::invalid("requests.eligible", "must have 1 to 50 groups").into());
            }
            EligibleField::Groups(names) => {
                let groups = names.iter().map(|name| resolve(name, "requests.eligible"));
                Eligible::Groups(groups.collect::<Result<_, _>>()?)
            }
        };

        let max_duration = Lifetime::from_secs(self.max_duration_s);
        let settings =
            RequestSettings { eligible, needs_approval: self.approval.unwrap_or(true), max_duration };
        settings.check()?;
        Ok(settings)
    }
}
