//! Samples of access reviews.

use super::samples::{at, user};
use super::{variants, variants_of};
use crate::access_review::store::{ReviewLedger, ReviewPart, SectionTally};
use crate::access_review::{
    AccessReview, AccessReviewCommand, CheckChange, CheckOutcome, CheckStep, FinalAccess, FinalCheck,
    ItemBatch, ItemCounts, ItemDecision, ItemState, ItemVerdict, Mailing, RejectedGrant, ReviewDecision,
    ReviewEnding, ReviewId, ReviewItem, ReviewItemId, ReviewPath, ReviewPhase, ReviewSection, ReviewSettings,
    ReviewStep, Reviewed, SubjectSet,
};
use crate::credential::origin::AuthorSet;
use crate::effective::{Grantor, Mfa, Source};
use crate::mail::outbox::Notice;
use crate::openid::client::ClientId;
use crate::{GroupId, Label, Principal, RoleName, Timestamp};

const REVIEW: ReviewId = ReviewId(300);
const GROUP: GroupId = GroupId::new(uuid::Uuid::from_u128(7));
const COUNTS: ItemCounts = ItemCounts { open: 5, kept: 4, removed: 3, removal_pending: 2, not_reviewed: 1 };

pub(super) fn commands() -> Vec<AccessReviewCommand> {
    let decision =
        ItemDecision { item: item_id(), decision: ReviewDecision::Remove, comment: Some("why".to_owned()) };
    vec![
        AccessReviewCommand::Start(row().settings),
        AccessReviewCommand::Decide { review: REVIEW, items: vec![decision] },
        AccessReviewCommand::Close { review: REVIEW },
        AccessReviewCommand::Advance { review: REVIEW, step: ReviewStep::Expire },
        AccessReviewCommand::DeleteExpired,
    ]
}

pub(super) fn notice() -> Notice {
    Notice::AccessReview { review: REVIEW, due_at: at(), is_reminder: true }
}

pub(super) fn row() -> AccessReview {
    let settings = ReviewSettings {
        name: Label::parse("Q1").unwrap(),
        applications: [client()].into(),
        groups: [GROUP].into(),
        administrators: true,
        due_at: at(),
        undecided: ReviewDecision::Keep,
    };
    AccessReview {
        id: REVIEW,
        settings,
        created_by: holder(),
        created_at: at(),
        first_revision: 9,
        phase: ReviewPhase::Open,
        mailing: Mailing::Done,
        sections: 8,
        counts: COUNTS,
        unreviewable: 6,
        closed_at: Some(at()),
    }
}

pub(super) fn part() -> ReviewPart {
    ReviewPart::Item(item())
}

pub(super) fn trusted_authors() -> AuthorSet {
    AuthorSet { principals: [holder()].into(), has_unknown: false }
}

pub(super) fn enum_lines(text: &mut String) {
    let path = ReviewPath {
        text: "path".to_owned(),
        application: Some((client(), row().settings.name)),
        is_eligible: true,
    };
    let section = ReviewSection { reviewed: Reviewed::Operator, name: "name".to_owned(), paths: vec![path] };
    let after = Some((Reviewed::Operator, holder()));
    let check = FinalCheck { steps: 300, outcome: CheckOutcome::Checked(Timestamp(3)) };
    let access = FinalAccess { held: SubjectSet(1 << 100), eligible: SubjectSet(2), accounts: SubjectSet(4) };
    let batches = vec![ItemBatch { section: section.clone(), items: vec![item()] }];
    let changes = [
        CheckChange::Nothing,
        CheckChange::AddItems(batches),
        CheckChange::MoveItems(vec![(item_id(), ItemState::RemovalPending)]),
        CheckChange::SetAccess(vec![(holder(), access)]),
    ];

    let parts = [
        ReviewPart::Mark,
        ReviewPart::Ledger(ReviewLedger { last_id: 300, kept_items: 2 }),
        ReviewPart::Section(section.clone()),
        ReviewPart::Tally(SectionTally { section: 300, reviewed: Reviewed::Operator, counts: COUNTS }),
        part(),
        ReviewPart::Check(check),
        ReviewPart::Access(access),
        ReviewPart::Rejected(RejectedGrant {
            review: REVIEW,
            review_name: row().settings.name,
            reviewed: Reviewed::Group(GROUP),
            name: "name".to_owned(),
            holder: holder(),
        }),
    ];
    let steps = [
        ReviewStep::List { after: after.clone(), batches: vec![ItemBatch { section, items: vec![item()] }] },
        ReviewStep::Cancel,
        ReviewStep::Notify { mailing: Mailing::Done, users: vec![user()] },
        ReviewStep::SetUnreviewable(300),
        ReviewStep::Expire,
        ReviewStep::Settle(vec![item_id()]),
        ReviewStep::Seal { counts: COUNTS, sha256: "ab".to_owned() },
        ReviewStep::Check(CheckStep { reached: check, change: CheckChange::Nothing }),
    ];
    let phases = [
        ReviewPhase::Listing(after),
        ReviewPhase::Open,
        ReviewPhase::Closing(ReviewEnding::Due),
        ReviewPhase::Closed(ReviewEnding::Due, "ab".to_owned()),
    ];
    let role = Reviewed::Role(RoleName::parse("role").unwrap());

    variants_of("AccessReviewCommand", &commands(), text);
    variants_of("ReviewPart", &parts, text);
    variants_of("ReviewStep", &steps, text);
    variants_of("ReviewPhase", &phases, text);
    variants_of(
        "Reviewed",
        &[
            Reviewed::Group(GROUP),
            role,
            Reviewed::Application(client()),
            Reviewed::Operator,
            Reviewed::Everyone(client()),
        ],
        text,
    );
    variants_of(
        "ReviewEnding",
        &[ReviewEnding::Due, ReviewEnding::Early(holder()), ReviewEnding::Canceled],
        text,
    );
    variants_of("Mailing", &[Mailing::Start(Some(user())), Mailing::Reminder(None), Mailing::Done], text);
    variants_of("ReviewDecision", &variants::all::<ReviewDecision>(), text);
    variants_of("ReviewItemState", &ItemState::ALL, text);
    variants_of("ReviewedMfa", &variants::all::<Mfa>(), text);
    variants_of("ReviewCheckChange", &changes, text);
    variants_of(
        "ReviewCheckOutcome",
        &[CheckOutcome::Unfinished, check.outcome, CheckOutcome::Skipped],
        text,
    );
}

/// No time is [`at`]: these times must not move.
fn item() -> ReviewItem {
    let comment = Some("why".to_owned());
    ReviewItem {
        holder: holder(),
        is_active: true,
        mfa: Some(Mfa::None),
        last_sign_in: Some(Timestamp(4)),
        last_uses: vec![(client(), Timestamp(5))],
        granted_at: Some(Timestamp(6)),
        granted_by: Some(Grantor::by(holder(), Source::Direct)),
        expires_at: Some(Timestamp(7)),
        state: ItemState::Removed,
        verdict: Some(ItemVerdict {
            decision: ReviewDecision::Remove,
            by: Some(holder()),
            at: Timestamp(8),
            comment,
        }),
        removed_at: Some(Timestamp(9)),
    }
}

fn item_id() -> ReviewItemId {
    ReviewItemId { section: 300, holder: holder() }
}

fn holder() -> Principal {
    Principal::User(user())
}

fn client() -> ClientId {
    ClientId::parse("aws").unwrap()
}
