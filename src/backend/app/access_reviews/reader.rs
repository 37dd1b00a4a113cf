//! Reviews and their items, as one caller may see them.
//!
//! | the caller | sees |
//! |---|---|
//! | holds `iam:audit:read` | all reviews and all items |
//! | may start reviews | all reviews with their progress, and its own items |
//! | anybody else | its own items, and of their reviews the name and the due date |

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::sync::Arc;

use conclave_cluster::state::View;

use crate::app::named_principal::NamedPrincipal;
use crate::app::scans::Scans;
use crate::app::{App, Caller, Failure};
use crate::domain::access_review::{
    self, AccessReview, ItemCounts, ItemNotes, ItemState, REMOVING_PERMISSIONS, ReviewId, ReviewItem,
    ReviewItemId, ReviewSection, ReviewSubject, Reviewed, Reviewer,
};
use crate::domain::authority::{self, permission};
use crate::domain::user::deleted_logins;
use crate::domain::{Noun, Principal, Rejection, Timestamp, condition};

/// It reads only the newest rows: the rights of a reviewer and the items must be those of one revision.
#[derive(Clone, Debug)]
pub struct ReviewReader {
    pub(super) caller: Caller,
    pub(super) rows: View,
    pub(super) is_auditor: bool,
    by: authority::Caller,
    now: Timestamp,
    scans: Scans,
}

#[derive(Clone, Debug)]
pub struct ShownReview {
    pub review: AccessReview,
    /// Those of all items if `is_whole`, else those of the caller's.
    pub counts: ItemCounts,
    /// If not, show only the ID, the name, the state, the dates and `undecided`.
    pub is_whole: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ItemFilter {
    pub state: Option<ItemState>,
    /// Only the items that the caller reviews, even if it may see all.
    pub is_mine: bool,
}

#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "independent flags")]
pub struct ShownItem {
    pub id: ReviewItemId,
    pub item: ReviewItem,
    pub section: Arc<ReviewSection>,
    pub holder: NamedPrincipal,
    pub grantor: Option<NamedPrincipal>,
    pub decider: Option<NamedPrincipal>,
    /// Whether the caller can decide it now.
    pub can_decide: bool,
    /// Whether the grant now gives a permission that an enforced condition restricts.
    pub is_conditional: bool,
    pub is_self_decided: bool,
    pub is_added_at_close: bool,
    /// Only for an auditor, because it is also about grants that other people review.
    pub at_close: Option<AccessAtClose>,
}

/// The subjects of the review that the holder of an item had when it closed, by any grant.
#[derive(Clone, Debug)]
pub struct AccessAtClose {
    pub checked_at: Timestamp,
    pub held: Vec<ReviewSubject>,
    pub eligible: Vec<ReviewSubject>,
    /// The applications that no longer admitted the holder, and had not confirmed the deactivation.
    pub accounts: Vec<ReviewSubject>,
}

impl ReviewReader {
    pub fn new(app: &App, caller: &Caller, rows: &View) -> Result<Self, Failure> {
        let now = app.now(rows);
        Ok(Self {
            caller: caller.clone(),
            rows: rows.clone(),
            is_auditor: caller.holds(rows, permission::READ_AUDIT)?,
            by: caller.look_up(rows, now)?,
            now,
            scans: app.scans.clone(),
        })
    }

    pub const fn caller(&self) -> &Caller {
        &self.caller
    }

    /// Rejects a caller who sees nothing only because an access policy withholds its rights.
    pub fn check_policies(&self) -> Result<(), Rejection> {
        for one in REMOVING_PERMISSIONS.into_iter().chain([permission::READ_AUDIT]) {
            let denial = self.caller.explain_denial(&self.rows, one)?;
            if denial.is_by_policy() {
                return Err(denial);
            }
        }
        Ok(())
    }

    /// The newest first. With `is_mine`, and for a mere reviewer: the open ones in which the caller has items.
    pub async fn list_reviews(
        &self,
        is_mine: bool,
        before: Option<ReviewId>,
        limit: usize,
    ) -> Result<Vec<ShownReview>, Failure> {
        self.read_in_background(move |reader, reviewer| {
            let account = reader.caller.account();
            if !is_mine && reader.oversees() {
                let all = access_review::list(&reader.rows, account, before, limit)?;
                return Ok(all.into_iter().map(ShownReview::whole).collect());
            }

            let mut own = Vec::new();
            for review in access_review::list_active(&reader.rows, account)? {
                if own.len() < limit && review.is_open(reader.now) && before.is_none_or(|id| review.id < id) {
                    own.extend(ShownReview::find_share(reviewer, review)?);
                }
            }
            Ok(own)
        })
        .await
    }

    /// # Errors
    /// [`Rejection::NotFound`], also if the caller may see nothing of it.
    pub async fn read_review(&self, id: ReviewId, is_mine: bool) -> Result<ShownReview, Failure> {
        self.read_in_background(move |reader, reviewer| {
            let review = reader.find_visible(reviewer, id)?;
            if !is_mine && reader.oversees() {
                return Ok(ShownReview::whole(review));
            }
            Ok(ShownReview { counts: reviewer.count_items(id)?, review, is_whole: false })
        })
        .await
    }

    /// At most `limit` items that follow `after`, ordered by what they grant.
    pub async fn list_items(
        &self,
        review: ReviewId,
        filter: ItemFilter,
        after: Option<ReviewItemId>,
        limit: usize,
    ) -> Result<Vec<ShownItem>, Failure> {
        self.read_in_background(move |reader, reviewer| {
            let found = reader.find_visible(reviewer, review)?;
            let ids = reader.list_ids(reviewer, review, filter, after, limit)?;
            reader.show_items(reviewer, &found, ids)
        })
        .await
    }

    /// Those of the items that the caller may see, as for a confirmation.
    pub async fn select_items(
        &self,
        review: ReviewId,
        ids: Vec<ReviewItemId>,
    ) -> Result<Vec<ShownItem>, Failure> {
        self.read_in_background(move |reader, reviewer| {
            reader.show_items(reviewer, &reader.find_visible(reviewer, review)?, ids)
        })
        .await
    }

    pub(super) async fn read_in_background<T: Send + 'static>(
        &self,
        read: impl FnOnce(&Self, &Reviewer<'_>) -> Result<T, Rejection> + Send + 'static,
    ) -> Result<T, Failure> {
        let reader = self.clone();
        let scan = move || -> Result<T, Rejection> {
            let reviewer =
                Reviewer::of_caller(&reader.rows, reader.caller.account(), reader.by.clone(), reader.now)?;
            read(&reader, &reviewer)
        };
        Ok(self.scans.run(self.caller.account(), scan).await??)
    }

    pub(super) fn find_visible(
        &self,
        reviewer: &Reviewer<'_>,
        id: ReviewId,
    ) -> Result<AccessReview, Rejection> {
        self.check_policies()?;

        let is_visible = self.oversees() || !reviewer.list_items(id, None, None, 1)?.is_empty();
        let found = access_review::find(&self.rows, self.caller.account(), id)?;
        found.filter(|_| is_visible).ok_or(Rejection::NotFound(Noun::AccessReview))
    }

    pub(super) fn list_ids(
        &self,
        reviewer: &Reviewer<'_>,
        review: ReviewId,
        filter: ItemFilter,
        after: Option<ReviewItemId>,
        limit: usize,
    ) -> Result<Vec<ReviewItemId>, Rejection> {
        if self.is_auditor && !filter.is_mine {
            access_review::list_items(
                &self.rows,
                self.caller.account(),
                review,
                (filter.state, None),
                after,
                limit,
            )
        } else {
            reviewer.list_items(review, filter.state, after, limit)
        }
    }

    /// Only for a principal of a review or an item that the caller may see.
    pub fn name_principal(&self, principal: Principal) -> Result<NamedPrincipal, Rejection> {
        let (rows, account) = (&self.rows, self.caller.account());
        let mut named = NamedPrincipal::read(rows, account, principal)?;

        // The account may keep the login of a deleted user for auditors.
        if let Principal::User(id) = principal
            && named.login.is_none()
            && self.is_auditor
            && self.caller.holds(rows, permission::READ_USERS)?
        {
            named.login = deleted_logins::find(rows, account, id)?.map(|kept| kept.login().to_owned());
        }
        Ok(named)
    }

    fn oversees(&self) -> bool {
        self.is_auditor || access_review::may_run(&self.rows, self.caller.account(), &self.by).is_ok()
    }

    fn show_items(
        &self,
        reviewer: &Reviewer<'_>,
        review: &AccessReview,
        ids: Vec<ReviewItemId>,
    ) -> Result<Vec<ShownItem>, Rejection> {
        let (rows, account) = (&self.rows, self.caller.account());
        let name = |principal: Option<Principal>| principal.map(|one| self.name_principal(one)).transpose();
        let mut sections: BTreeMap<u32, (Arc<ReviewSection>, bool)> = BTreeMap::new();

        let mut shown = Vec::new();
        for id in ids {
            let Some(item) = access_review::find_item(rows, account, review.id, id)? else { continue };
            let (section, is_conditional) = match sections.entry(id.section) {
                Entry::Occupied(known) => known.into_mut(),
                Entry::Vacant(place) => {
                    let section = access_review::read_section(rows, account, review.id, id.section)?;
                    let is_conditional = match &section.reviewed {
                        Reviewed::Group(group) => condition::restricts_group(rows, account, *group)?,
                        Reviewed::Role(role) => condition::restricts_role(rows, account, role)?,
                        Reviewed::Application(_) | Reviewed::Operator | Reviewed::Everyone(_) => false,
                    };
                    place.insert((Arc::new(section), is_conditional))
                }
            };

            let is_mine = reviewer.may_decide(&section.reviewed, id.holder)?;
            if is_mine || self.is_auditor {
                let notes = access_review::read_notes(rows, account, review.id, id)?;
                shown.push(ShownItem {
                    id,
                    section: Arc::clone(section),
                    holder: self.name_principal(id.holder)?,
                    grantor: name(item.granted_by.as_ref().and_then(|by| by.principal))?,
                    decider: name(item.verdict.as_ref().and_then(|verdict| verdict.by))?,
                    can_decide: is_mine && item.state == ItemState::Open && review.is_open(self.now),
                    is_conditional: *is_conditional,
                    is_self_decided: notes.is_self_decided,
                    is_added_at_close: notes.is_added_at_close,
                    at_close: AccessAtClose::of(review, &notes).filter(|_| self.is_auditor),
                    item,
                });
            }
        }
        Ok(shown)
    }
}

impl AccessAtClose {
    fn of(review: &AccessReview, notes: &ItemNotes) -> Option<Self> {
        let (checked_at, access) = notes.access?;
        Some(Self {
            checked_at,
            held: review.settings.select_subjects(access.held),
            eligible: review.settings.select_subjects(access.eligible),
            accounts: review.settings.select_subjects(access.accounts),
        })
    }
}

impl ShownReview {
    pub fn whole(review: AccessReview) -> Self {
        Self { counts: review.counts, review, is_whole: true }
    }

    fn find_share(reviewer: &Reviewer<'_>, review: AccessReview) -> Result<Option<Self>, Rejection> {
        let counts = reviewer.count_items(review.id)?;
        Ok((counts.total() > 0).then_some(Self { review, counts, is_whole: false }))
    }
}
