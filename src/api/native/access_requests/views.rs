//! The JSON of access requests.

use serde::Serialize;
use utoipa::ToSchema;

use crate::app::access_requests::{Briefing, NamedRequest};
use crate::domain::access_request::RequestableGroup;
use crate::domain::effective::preview::Privilege;
use crate::fields::{LabelText, Rfc3339, UuidText};
use crate::native::party::PartyView;

/// A request for a group, or an activation.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessRequest)]
pub(super) struct RequestView {
    /// The request's ID.
    id: UuidText,
    /// `pending`, `approved` (also after the membership has ended), `denied`, `canceled` before a decision, or `expired` after 7 days without a decision.
    state: &'static str,
    /// The requester.
    user: PartyView,
    /// The requested group.
    group: ObjectView,
    /// Why the user needs it. Missing once the user is deleted, except for auditors with `keep_deleted_logins`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    reason: Option<String>,
    /// The requested duration in seconds.
    duration_s: u64,
    /// Whether it required no approval.
    activation: bool,
    /// Whether the user has the membership from this request now.
    active: bool,
    /// Whether you may approve or deny it now.
    decidable: bool,
    /// When it was sent (RFC 3339).
    created_at: Rfc3339,
    /// When a pending request expires, or until when the membership was granted (RFC 3339). Missing if it has granted nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// Who approved, denied or activated it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decided_by: Option<PartyView>,
    /// `self`, only if that and the requester may be one person: one of them has set a credential of the other.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    independence: Option<&'static str>,
    /// When that was (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decided_at: Option<Rfc3339>,
    /// The approver's note. Missing once the user is deleted, except for auditors with `keep_deleted_logins`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    comment: Option<String>,
    /// When it was canceled (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    canceled_at: Option<Rfc3339>,
    /// Only if the user has lost the approved membership before its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    removed: Option<bool>,
    /// When that was (RFC 3339), if it is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    removed_at: Option<Rfc3339>,
    /// Only when you get one request that you may decide.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    briefing: Option<BriefingView>,
}

/// What an approver needs for a decision.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessRequestBriefing)]
struct BriefingView {
    /// Whether the user is still eligible. If not, the request can only be denied.
    eligible: bool,
    /// The user's last 10 requests before this one, as far as you may see them.
    earlier_requests: Vec<EarlierView>,
    /// What the user lacks now, and would have.
    gains: Vec<GainView>,
    /// `false` if the approval could not be previewed completely. Then `gains` and `revokes_credentials` may lack something.
    complete: bool,
    /// Present if somebody else has set the user's credentials, and so may have sent the request.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    credential_warning: Option<WarningView>,
}

/// Who else may be able to sign in as the requester.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessRequestWarning)]
struct WarningView {
    /// The administrators without `*` who have set a credential or the email address.
    authors: Vec<PartyView>,
    /// Whether an application has set one, or more administrators than are recorded.
    has_unknown_author: bool,
    /// Whether an approval revokes these credentials, because an author could not grant the group.
    revokes_credentials: bool,
}

/// An earlier request of the same user.
#[derive(Serialize, ToSchema)]
#[schema(as = EarlierAccessRequest)]
struct EarlierView {
    /// The request's ID.
    id: UuidText,
    /// `pending`, `approved`, `denied`, `canceled` or `expired`.
    state: &'static str,
    /// The requested group.
    group: ObjectView,
    /// Only if the user has lost the approved membership before its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    removed: Option<bool>,
    /// Why the user needed it.
    reason: String,
    /// When it was sent (RFC 3339).
    created_at: Rfc3339,
}

/// Something that an approval gives.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessRequestGain)]
struct GainView {
    /// `administration`, `exemption` (from an access policy), `application`, `provisioned_account`, `role`, `permission` or `resource_permission`.
    kind: &'static str,
    /// The name of the access policy, the application, the role or the permission.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// Where a role applies: `*`, a type or a resource.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    on: Option<String>,
}

/// A group or an application.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessRequestObject)]
struct ObjectView {
    /// The group's ID or the client ID.
    id: String,
    /// Its name.
    name: String,
}

/// A group that you can request.
#[derive(Serialize, ToSchema)]
#[schema(as = RequestableGroup)]
pub(super) struct RequestableView {
    /// The group's ID.
    id: UuidText,
    /// Its name.
    name: String,
    /// What it is for.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    description: Option<LabelText>,
    /// `false` if you activate it yourself, with MFA.
    approval: bool,
    /// The most seconds that you can request.
    max_duration_s: u64,
    /// The restricted applications that its members may use, except hidden ones.
    applications: Vec<ObjectView>,
    /// If you are a member: until when (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    member_until: Option<Rfc3339>,
    /// The ID of your pending request for it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pending_request: Option<UuidText>,
}

impl RequestView {
    pub(super) fn new(named: NamedRequest, briefing: Option<Briefing>) -> Self {
        let NamedRequest {
            request,
            state,
            user,
            group_name,
            decided_by,
            independence,
            expires_at,
            is_active,
            is_removed,
            removed_at,
            may_decide,
        } = named;
        Self {
            id: UuidText::new(request.reference.id),
            state: state.name(),
            user: user.into(),
            group: ObjectView { id: request.reference.group.to_string(), name: group_name },
            reason: Some(request.reason).filter(|text| !text.is_empty()),
            duration_s: request.duration.seconds(),
            activation: request.is_activation,
            active: is_active,
            decidable: may_decide,
            created_at: Rfc3339::from(request.created_at),
            expires_at: expires_at.map(Rfc3339::from),
            decided_by: decided_by.map(PartyView::from),
            independence,
            decided_at: request.decided_at.map(Rfc3339::from),
            comment: Some(request.comment).filter(|text| !text.is_empty()),
            canceled_at: request.canceled_at.map(Rfc3339::from),
            removed: is_removed.then_some(true),
            removed_at: removed_at.map(Rfc3339::from),
            briefing: briefing.map(BriefingView::from),
        }
    }
}

impl From<Briefing> for BriefingView {
    fn from(briefing: Briefing) -> Self {
        let gains = briefing.gains().map(GainView::new).collect();
        let has_warning = briefing.has_unknown_author || !briefing.credential_authors.is_empty();
        let warning = WarningView {
            revokes_credentials: briefing.revokes_credentials(),
            has_unknown_author: briefing.has_unknown_author,
            authors: briefing.credential_authors.into_iter().map(PartyView::from).collect(),
        };

        Self {
            eligible: briefing.is_eligible,
            earlier_requests: briefing.earlier.into_iter().map(EarlierView::from).collect(),
            gains,
            complete: briefing.preview.is_complete,
            credential_warning: has_warning.then_some(warning),
        }
    }
}

impl From<NamedRequest> for EarlierView {
    fn from(named: NamedRequest) -> Self {
        let RequestView { id, state, group, removed, reason, created_at, .. } = RequestView::new(named, None);
        Self { id, state, group, removed, reason: reason.unwrap_or_default(), created_at }
    }
}

impl GainView {
    fn new(privilege: &Privilege) -> Self {
        let (kind, name, on) = match privilege {
            Privilege::Administration => ("administration", None, None),
            Privilege::Credentials => ("credentials", None, None),
            Privilege::Exemption(policy) => ("exemption", Some(policy.as_str()), None),
            Privilege::Application { name, .. } => ("application", Some(name.as_str()), None),
            Privilege::ProvisionedAccount { name, .. } => ("provisioned_account", Some(name.as_str()), None),
            Privilege::Role { on, name } => ("role", Some(name.as_str()), Some(on.as_str())),
            Privilege::Permission(name) => ("permission", Some(name.as_str()), None),
            Privilege::ResourcePermission(name) => ("resource_permission", Some(name.as_str()), None),
        };
        Self { kind, name: name.map(str::to_owned), on: on.map(str::to_owned) }
    }
}

impl RequestableView {
    pub(super) fn new(found: &RequestableGroup, member_until: Option<Rfc3339>) -> Self {
        let applications = found
            .applications
            .iter()
            .map(|(id, name)| ObjectView { id: id.to_string(), name: name.to_string() });
        Self {
            id: UuidText::new(found.group.id),
            name: found.group.name.to_string(),
            description: found.group.description.as_ref().map(LabelText::new),
            approval: found.settings.needs_approval,
            max_duration_s: found.settings.max_duration.seconds(),
            applications: applications.collect(),
            member_until,
            pending_request: found.pending.map(UuidText::new),
        }
    }
}
