//! The JSON of access reviews.

use conclave_cluster::state::View;
use serde::Serialize;
use utoipa::ToSchema;

use crate::app::App;
use crate::app::access_reviews::{
    AccessAtClose, DecisionPreview, PreviewedLoss, ShownItem, ShownReview, name_source,
};
use crate::domain::access_review::{
    ItemCounts, ItemState, ReviewItem, ReviewItemId, ReviewPath, ReviewSubject,
};
use crate::domain::effective::Mfa;
use crate::fields::Rfc3339;
use crate::native::party::PartyView;

/// An access review. A mere reviewer gets no optional field but `closed_at`.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReview)]
pub(super) struct ReviewView {
    /// Its ID. Reviews are numbered from 1.
    id: String,
    /// The name that reviewers see.
    name: String,
    /// `listing` (its items), `open`, `closing`, `closed`, or `canceled`: by a restore, or because not all items could be listed.
    state: &'static str,
    /// The client IDs of the reviewed applications.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    applications: Option<Vec<String>>,
    /// The IDs of the reviewed groups.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    groups: Option<Vec<String>>,
    /// Whether it reviews administrative rights.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    administrators: Option<bool>,
    /// When it closes by itself (RFC 3339).
    due_at: Rfc3339,
    /// What happens to open group memberships then: `keep` or `remove`.
    undecided: &'static str,
    /// The number of items in each state. For a mere reviewer, only those that it reviews.
    progress: ReviewProgressView,
    /// The number of open items that no user can review.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    unreviewable: Option<u32>,
    /// When it was started (RFC 3339).
    created_at: Rfc3339,
    /// Who started it: `user/ID` or `service-account/ID`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    created_by: Option<String>,
    /// When it was closed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    closed_at: Option<Rfc3339>,
    /// Who ended it early.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    closed_by: Option<String>,
    /// Once it is closed: the SHA-256 of its CSV file in hexadecimal, as in the event `access-review.close`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    sha256: Option<String>,
}

/// Numbers of items.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewProgress)]
struct ReviewProgressView {
    /// All items.
    total: u32,
    /// Those that await a decision.
    open: u32,
    /// Those that a reviewer has confirmed.
    kept: u32,
    /// Those whose grant is gone.
    removed: u32,
    /// Those that a directory, an identity provider or a configuration must still remove, or whose provisioned account was
    /// active at the close.
    removal_pending: u32,
    /// Those that were open when the review ended, or were added then.
    not_reviewed: u32,
}

/// One direct grant, as it was when the review listed it. Only the names of users and service accounts are current.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewItem)]
pub(super) struct ReviewItemView {
    /// Its ID within the review.
    id: String,
    /// `open`, `kept`, `removed`, `removal_pending` or `not_reviewed`.
    state: &'static str,
    /// Whether the caller can decide it now.
    can_decide: bool,
    /// Who has the grant.
    holder: PartyView,
    /// The holder's status: `active` or `disabled`.
    status: &'static str,
    /// For a user: `on`, `optional` (the password alone also signs in) or `none`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    mfa: Option<&'static str>,
    /// When the user had last signed in (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_sign_in_at: Option<Rfc3339>,
    /// What is granted.
    grant: ReviewGrantView,
    /// Where it leads: a shortest path to each subject of the review that it gives.
    paths: Vec<ReviewPathView>,
    /// Who granted it, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    granted_by: Option<PartyView>,
    /// `direct`, `request`, `invitation`, `import`, `directory`, `identity_provider`, `registration`, `account_key` or `system`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    granted_via: Option<&'static str>,
    /// When it was granted (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    granted_at: Option<Rfc3339>,
    /// The end date of a membership (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    expires_at: Option<Rfc3339>,
    /// `keep` or `remove`. Missing also if the grant has ended in another way.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decision: Option<&'static str>,
    /// The reviewer. Missing for a removal at the due date.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decided_by: Option<PartyView>,
    /// When it was decided (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    decided_at: Option<Rfc3339>,
    /// The reviewer's comment.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    comment: Option<String>,
    /// When the review removed the grant, or found it gone (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    removed_at: Option<Rfc3339>,
    /// `self`, only if the reviewer and the holder may be one person: one of them has set a credential of the other.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    independence: Option<&'static str>,
    /// Only if the grant now gives a permission that holds under a condition.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    conditional: Option<bool>,
    /// Only for a grant that the review found when it closed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    added_at_close: Option<bool>,
    /// With `iam:audit:read`, once the review is closed: what the holder had then, by any grant.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    at_close: Option<AccessAtCloseView>,
}

/// Subjects of a review, each as `client/ID`, `group/ID` or `administrators`.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessAtClose)]
struct AccessAtCloseView {
    /// When the access was computed (RFC 3339).
    checked_at: Rfc3339,
    /// Those that the holder had.
    access: Vec<String>,
    /// Those that the holder could activate.
    eligible: Vec<String>,
    /// The applications that no longer admitted the holder, and had not confirmed the deactivation of the provisioned account.
    accounts: Vec<String>,
}

/// What an item grants.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewGrant)]
struct ReviewGrantView {
    /// `group`, `role`, `application` for an entry of `access.users`, `operator`, or `everyone` for an application that admits all users.
    #[serde(rename = "type")]
    kind: &'static str,
    /// The group's ID, the role's name, the client ID, or `cluster`.
    id: String,
    /// Its name.
    name: String,
}

/// Where a grant leads.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewPath)]
struct ReviewPathView {
    /// The path for people, such as `Platform > Engineering > Vault`.
    text: String,
    /// Whether the holder must first activate a group on the way.
    eligible: bool,
    /// The name of the application at its end.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    application: Option<String>,
    /// The user's last sign-in to that application (RFC 3339). Only the day (UTC) is exact. Missing if none is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_used_at: Option<Rfc3339>,
}

/// What decisions have done, or would do.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewOutcome)]
pub(super) struct DecisionsView {
    /// The items, in the order of the request.
    items: Vec<DecidedItemView>,
    /// In a dry run: what the holders would lose.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    losses: Option<Vec<ReviewLossView>>,
    /// In a dry run: `false` if the comparison took too long, so that losses may be missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    complete: Option<bool>,
}

/// An item after a decision.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewItemOutcome)]
struct DecidedItemView {
    /// The item's ID.
    id: String,
    /// `kept`, `removed` or `removal_pending`. A grant that has ended meanwhile is `removed`, whatever the decision.
    state: &'static str,
}

/// Something that the removed grants give.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessReviewLoss)]
struct ReviewLossView {
    /// `administration`, `application`, `provisioned_account`, or with `iam:roles:read` also `role`.
    kind: &'static str,
    /// The name of the application or the role.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
    /// How many users and service accounts would lose it.
    lost: usize,
    /// How many would keep it in another way.
    kept: usize,
}

impl ReviewView {
    pub(super) fn new(app: &App, rows: &View, shown: &ShownReview) -> Self {
        let review = &shown.review;
        let whole = shown.is_whole.then_some(review);
        let ItemCounts { open, kept, removed, removal_pending, not_reviewed } = shown.counts;

        Self {
            id: review.id.0.to_string(),
            name: review.settings.name.to_string(),
            state: review.state_name(),
            applications: whole
                .map(|all| all.settings.applications.iter().map(ToString::to_string).collect()),
            groups: whole.map(|all| all.settings.groups.iter().map(ToString::to_string).collect()),
            administrators: whole.map(|all| all.settings.administrators),
            due_at: Rfc3339::from(app.date_of(rows, review.settings.due_at)),
            undecided: review.settings.undecided.name(),
            progress: ReviewProgressView {
                total: shown.counts.total(),
                open,
                kept,
                removed,
                removal_pending,
                not_reviewed,
            },
            unreviewable: whole.map(|all| all.unreviewable),
            created_at: Rfc3339::from(review.created_at),
            created_by: whole.map(|all| all.created_by.to_string()),
            closed_at: review.closed_at.map(Rfc3339::from),
            closed_by: review.closed_by().filter(|_| shown.is_whole).map(|by| by.to_string()),
            sha256: review.sha256().filter(|_| shown.is_whole).map(str::to_owned),
        }
    }
}

impl ReviewItemView {
    pub(super) fn new(shown: ShownItem) -> Self {
        let ShownItem {
            id,
            item,
            section,
            holder,
            grantor,
            decider,
            can_decide,
            is_conditional,
            is_self_decided,
            is_added_at_close,
            at_close,
        } = shown;
        let verdict = item.verdict.as_ref();

        Self {
            id: id.to_string(),
            state: item.state.name(),
            conditional: is_conditional.then_some(true),
            can_decide,
            holder: PartyView::from(holder),
            status: if item.is_active { "active" } else { "disabled" },
            mfa: item.mfa.map(Mfa::name),
            last_sign_in_at: item.last_sign_in.map(Rfc3339::from),
            grant: ReviewGrantView {
                kind: section.reviewed.kind(),
                id: section.reviewed.id(),
                name: section.name.clone(),
            },
            paths: section.paths.iter().map(|path| ReviewPathView::new(path, &item)).collect(),
            granted_by: grantor.map(PartyView::from),
            granted_via: item.granted_by.as_ref().map(|by| name_source(&by.source)),
            granted_at: item.granted_at.map(Rfc3339::from),
            expires_at: item.expires_at.map(Rfc3339::from),
            decision: verdict.map(|one| one.decision.name()),
            decided_by: decider.map(PartyView::from),
            decided_at: verdict.map(|one| Rfc3339::from(one.at)),
            comment: verdict.and_then(|one| one.comment.clone()),
            removed_at: item.removed_at.map(Rfc3339::from),
            independence: is_self_decided.then_some("self"),
            added_at_close: is_added_at_close.then_some(true),
            at_close: at_close.as_ref().map(AccessAtCloseView::new),
        }
    }
}

impl AccessAtCloseView {
    fn new(found: &AccessAtClose) -> Self {
        let name = |subjects: &[ReviewSubject]| subjects.iter().map(ToString::to_string).collect();
        Self {
            checked_at: Rfc3339::from(found.checked_at),
            access: name(&found.held),
            eligible: name(&found.eligible),
            accounts: name(&found.accounts),
        }
    }
}

impl ReviewPathView {
    fn new(path: &ReviewPath, item: &ReviewItem) -> Self {
        let application = path.application.as_ref();
        Self {
            text: path.text.clone(),
            eligible: path.is_eligible,
            application: application.map(|(_, name)| name.to_string()),
            last_used_at: application.and_then(|(id, _)| item.find_last_use(id)).map(Rfc3339::from),
        }
    }
}

impl DecisionsView {
    pub(super) fn new(ids: &[ReviewItemId], states: &[ItemState]) -> Self {
        let items = ids
            .iter()
            .zip(states)
            .map(|(id, state)| DecidedItemView { id: id.to_string(), state: state.name() });
        Self { items: items.collect(), losses: None, complete: None }
    }

    pub(super) fn of_preview(ids: &[ReviewItemId], preview: DecisionPreview) -> Self {
        let DecisionPreview { states, losses, is_complete } = preview;
        let losses = losses.into_iter().map(|PreviewedLoss { kind, name, lost, kept }| ReviewLossView {
            kind,
            name,
            lost,
            kept,
        });
        Self { losses: Some(losses.collect()), complete: Some(is_complete), ..Self::new(ids, &states) }
    }
}
