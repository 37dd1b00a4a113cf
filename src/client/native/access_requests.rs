//! Access requests: a user asks for a group for a limited time, or activates it with MFA.

use std::fmt::Display;
use std::time::{Duration, SystemTime};

use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

use super::{Account, Answer, Call, Export, Group, Groups, Page, Pages, Read, Write};
use crate::path::Target;
use crate::{Error, wire};

/// The access requests of an account. Requesters and the managers of a group need no permission.
#[derive(Clone, Debug)]
pub struct AccessRequests(Account);

/// A group with its field `requests`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct GroupWithRequests {
    /// The group.
    #[serde(flatten)]
    pub group: Group,
    /// `None` if nobody can request it.
    pub requests: Option<GroupRequests>,
}

/// Who may request a group, and for how long.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct GroupRequests {
    /// Who may request it.
    pub eligible: EligibleUsers,
    /// If `false`, eligible users activate the membership themselves, with MFA. That requires a list of groups.
    pub approval: bool,
    /// The longest membership: from 5 minutes to a year, or to 24 hours without approval.
    pub max_duration_s: u64,
    /// Whether an activation ends sessions without MFA, and rejects a factor that was set up with only a password. In a change,
    /// `None` keeps it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub strict_mfa: Option<bool>,
}

/// The users who may request a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum EligibleUsers {
    /// All users of the account.
    Everyone,
    /// The users of 1 to 50 groups, by ID or name. Responses have IDs.
    #[serde(untagged)]
    Groups(Vec<String>),
}

/// A group that the caller can request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct RequestableGroup {
    /// The group's ID.
    pub id: Uuid,
    /// Its name.
    pub name: String,
    /// What it is for.
    pub description: Option<String>,
    /// `false` if the caller activates it, with MFA.
    pub approval: bool,
    /// The most seconds that can be requested.
    pub max_duration_s: u64,
    /// The restricted applications that its members may use, except hidden ones.
    pub applications: Vec<AccessRequestObject>,
    /// If the caller is a member: until when.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub member_until: Option<SystemTime>,
    /// The caller's pending request for it.
    pub pending_request: Option<Uuid>,
}

/// A request for a group, or an activation.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessRequest {
    /// The request's ID.
    pub id: Uuid,
    /// `pending`, `approved` (also after the membership has ended), `denied`, `canceled` or `expired`.
    pub state: String,
    /// The requester.
    pub user: AccessParty,
    /// The requested group.
    pub group: AccessRequestObject,
    /// `None` once the user is deleted.
    pub reason: Option<String>,
    /// The requested duration.
    pub duration_s: u64,
    /// Whether it required no approval.
    pub activation: bool,
    /// Whether the user has the membership from this request now.
    pub active: bool,
    /// Whether the caller may approve or deny it now.
    pub decidable: bool,
    /// When it was sent.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
    /// When a pending request expires, or until when the membership was granted.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub expires_at: Option<SystemTime>,
    /// Who approved, denied or activated it.
    pub decided_by: Option<AccessParty>,
    /// `self`, only if that and the requester may be one person.
    pub independence: Option<String>,
    /// When that was.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub decided_at: Option<SystemTime>,
    /// The approver's note.
    pub comment: Option<String>,
    /// When it was canceled.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub canceled_at: Option<SystemTime>,
    /// `Some(true)` if the user has lost the approved membership before its end.
    pub removed: Option<bool>,
    /// When that was, if it is known.
    #[serde(default, deserialize_with = "wire::maybe_time")]
    pub removed_at: Option<SystemTime>,
    /// Only from [`AccessRequests::get`], for a caller who may decide it.
    pub briefing: Option<AccessRequestBriefing>,
}

/// A user or service account in a request or a review.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessParty {
    /// `user` or `service_account`.
    #[serde(rename = "type")]
    pub kind: String,
    /// Its ID.
    pub id: Uuid,
    /// The user's first and last name.
    pub name: Option<String>,
    /// The username, else the email address, or the name of the service account. `None` once it is deleted.
    pub login: Option<String>,
}

/// A group or an application.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessRequestObject {
    /// The group's ID or the client ID.
    pub id: String,
    /// Its name.
    pub name: String,
}

/// What an approver needs for a decision.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessRequestBriefing {
    /// Whether the user is still eligible. If not, the request can only be denied.
    pub eligible: bool,
    /// The user's last 10 requests before this one, as far as the caller may see them.
    pub earlier_requests: Vec<EarlierAccessRequest>,
    /// What the user lacks now, and would have.
    pub gains: Vec<AccessRequestGain>,
    /// `false` if the approval could not be previewed completely.
    pub complete: bool,
    /// Present if somebody else has set the user's credentials, and so may have sent the request.
    pub credential_warning: Option<AccessRequestWarning>,
}

/// An earlier request of the same user.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct EarlierAccessRequest {
    /// The request's ID.
    pub id: Uuid,
    /// As in [`AccessRequest`].
    pub state: String,
    /// The requested group.
    pub group: AccessRequestObject,
    /// `Some(true)` if the user has lost the approved membership before its end.
    pub removed: Option<bool>,
    /// Why the user needed it.
    pub reason: String,
    /// When it was sent.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
}

/// Something that an approval gives.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessRequestGain {
    /// `administration`, `application`, `provisioned_account`, `role`, `permission` or `resource_permission`.
    pub kind: String,
    /// The name of the application, the role or the permission.
    pub name: Option<String>,
    /// Where a role applies: `*`, a type or a resource.
    pub on: Option<String>,
}

/// Who else may be able to sign in as the requester.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct AccessRequestWarning {
    /// The administrators without `*` who have set a credential or the email address.
    pub authors: Vec<AccessParty>,
    /// Whether an application has set one, or more administrators than are recorded.
    pub has_unknown_author: bool,
    /// Whether an approval revokes these credentials.
    pub revokes_credentials: bool,
}

/// The filters of a list. A request must match all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct AccessRequestFilter {
    /// As in [`AccessRequest`].
    pub state: Option<String>,
    /// The ID or name of the group.
    pub group: Option<String>,
    /// The requester: an ID, a username, an email address, or `me`.
    pub user: Option<String>,
    /// Only requests that the caller may decide now.
    pub decidable: bool,
    /// Only requests that were sent from this time on.
    pub since: Option<SystemTime>,
    /// Only requests that were sent before this time.
    pub until: Option<SystemTime>,
}

impl GroupRequests {
    /// Requests that require approval.
    #[must_use]
    pub fn new(eligible: EligibleUsers, max_duration: Duration) -> Self {
        Self { eligible, approval: true, max_duration_s: max_duration.as_secs(), strict_mfa: None }
    }
}

impl Groups {
    /// Shows who may request a group.
    pub fn requests(&self, group: impl Display) -> Call<Answer<GroupWithRequests>, Read> {
        self.0.get(self.one(group))
    }

    /// Sets who may request a group, which requires step-up. `None` cancels its pending requests and its activations.
    pub fn set_requests(
        &self,
        group: impl Display,
        requests: Option<&GroupRequests>,
    ) -> Call<Answer<GroupWithRequests>, Write> {
        self.0.write(Method::PATCH, self.one(group)).json(&json!({"requests": requests}))
    }
}

impl Account {
    /// The requests for groups.
    #[must_use]
    pub fn access_requests(&self) -> AccessRequests {
        AccessRequests(self.clone())
    }
}

impl AccessRequests {
    /// Lists the groups that the caller can request: all, or those that give the application with this client ID.
    pub fn requestable_groups(
        &self,
        application: Option<&str>,
    ) -> Call<Answer<Page<RequestableGroup>>, Read> {
        self.0.get(
            self.0.below("users").word("me").word("requestable-groups").query("application", application),
        )
    }

    /// Requests a group for the caller. One without approval is activated at once, which requires recent MFA.
    pub fn create(
        &self,
        group: impl Display,
        reason: &str,
        duration: Duration,
    ) -> Call<Answer<AccessRequest>, Write> {
        let body = json!({"group": group.to_string(), "reason": reason, "duration_s": duration.as_secs()});
        self.0.write(Method::POST, self.0.below("access-requests")).json(&body)
    }

    /// Lists the requests that the caller may see, the newest first. Pages before the last can be short or empty.
    pub fn list(&self, filter: &AccessRequestFilter) -> Pages<AccessRequest> {
        Pages::new(&self.0, self.filtered(filter))
    }

    /// Starts to download the same list as CSV.
    ///
    /// # Errors
    /// If no node responds, or the export is rejected.
    pub async fn export(&self, filter: &AccessRequestFilter) -> Result<Export, Error> {
        self.0.start_export(self.filtered(filter).query("format", Some("csv"))).await
    }

    /// Shows a request.
    pub fn get(&self, request: impl Display) -> Call<Answer<AccessRequest>, Read> {
        self.0.get(self.one(request))
    }

    /// Approves a request, which requires step-up. `duration` can only shorten it.
    pub fn approve(
        &self,
        request: impl Display,
        duration: Option<Duration>,
        comment: Option<&str>,
    ) -> Call<Answer<AccessRequest>, Write> {
        let body = json!({"duration_s": duration.as_ref().map(Duration::as_secs), "comment": comment});
        self.0.write(Method::POST, self.one(request).word("approve")).json(&body)
    }

    /// Denies a request.
    pub fn deny(&self, request: impl Display, comment: Option<&str>) -> Call<Answer<AccessRequest>, Write> {
        self.0.write(Method::POST, self.one(request).word("deny")).json(&json!({"comment": comment}))
    }

    /// Cancels the caller's own request. After an approval, the membership ends, or gets its earlier end date back.
    pub fn cancel(&self, request: impl Display) -> Call<Answer<AccessRequest>, Write> {
        self.0.write(Method::POST, self.one(request).word("cancel"))
    }

    fn one(&self, request: impl Display) -> Target {
        self.0.below("access-requests").name(request)
    }

    fn filtered(&self, filter: &AccessRequestFilter) -> Target {
        self.0
            .below("access-requests")
            .query("state", filter.state.as_ref())
            .query("group", filter.group.as_ref())
            .query("user", filter.user.as_ref())
            .query("since", filter.since.map(wire::moment))
            .query("until", filter.until.map(wire::moment))
            .query("decidable", filter.decidable.then_some(true))
    }
}
