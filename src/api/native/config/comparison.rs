//! Compares an account with its draft: what changes, and whom that affects.

use std::collections::BTreeSet;

use super::change::{Change, Verb};
use super::document::path_of;
use super::entry::Entries;
use super::kind::{Kind, Scope};
use crate::domain::access_review::{self, RejectedGrant, Reviewed};
use crate::domain::configuration::Object;
use crate::domain::{Rejection, authority};
use crate::http::problem::Problem;

pub(super) struct Comparison {
    pub(super) changes: Vec<Change>,
    /// The objects that the configuration lists.
    pub(super) listed: Vec<Object>,
    notes: Vec<String>,
    /// How many unchanged objects get their first owner.
    claimed: usize,
    /// The grants that a review has rejected, and that the draft has.
    rejected: Vec<RejectedGrant>,
}

#[derive(Clone, Copy)]
pub(super) struct Sides<'s> {
    pub(super) live: Scope<'s>,
    pub(super) drafted: Scope<'s>,
    pub(super) caller: &'s authority::Caller,
}

impl Comparison {
    pub(super) fn new(drafted: Scope<'_>) -> Result<Self, Rejection> {
        let can_be_listed = |grant: &RejectedGrant| grant.find_object().is_some();
        let rejected = access_review::list_pending_removals(drafted.rows, drafted.account, can_be_listed)?;
        Ok(Self { changes: Vec::new(), listed: Vec::new(), notes: Vec::new(), claimed: 0, rejected })
    }

    pub(super) fn add_section(
        &mut self,
        kind: &dyn Kind,
        sides: Sides<'_>,
        stored: &Entries,
        is_listed: &dyn Fn(&str) -> bool,
    ) -> Result<(), Problem> {
        let (section, after) = (kind.section().name, sides.drafted.entries(kind)?);
        for key in stored.keys().chain(after.keys()).collect::<BTreeSet<_>>() {
            let old = stored.get(key);
            // After a prune, a second webhook with the same URL takes the place of the first.
            let new = after.get(key).filter(|new| old.is_none_or(|old| old.object == new.object));
            let change = Change::between(section, old, new);
            if let Some(entry) = new.or(old)
                && let Some(object) = &entry.object
            {
                let mut notes = Vec::new();
                if is_listed(key) {
                    notes.extend(self.claim(sides, object, change.as_ref().map(|change| change.action))?);
                    let rejected =
                        self.rejected.iter().filter(|grant| grant.find_object().as_ref() == Some(object));
                    notes.extend(rejected.map(describe_rejected));
                }
                if let Some(change) = &change {
                    let scope = if new.is_some() { sides.drafted } else { sides.live };
                    notes.extend(kind.effect(scope, object, change)?);
                }
                let path = path_of(section, &entry.name);
                self.notes.extend(notes.iter().map(|note| format!("{path}: {note}")));
            }
            self.changes.extend(change);
        }
        Ok(())
    }

    pub(super) fn warnings(&self) -> impl Iterator<Item = String> {
        let objects = if self.claimed == 1 { "object" } else { "objects" };
        let claim = format!(
            "This configuration will own {} existing {objects}, and can prune them later.",
            self.claimed
        );
        self.notes.iter().cloned().chain((self.claimed > 0).then_some(claim))
    }

    /// Lists an object, and says if it had another owner or none.
    fn claim(
        &mut self,
        sides: Sides<'_>,
        object: &Object,
        verb: Option<Verb>,
    ) -> Result<Option<String>, Rejection> {
        let Sides { live, caller, .. } = sides;
        self.listed.push(object.clone());
        let may_own = || object.may_be_owned_by(live.rows, live.account, caller);
        Ok(match (live.owner_of(object)?, verb) {
            (Some(owner), _) if owner != *live.configuration => Some(if may_own()? {
                format!("is taken over from the configuration `{owner}`")
            } else {
                format!(
                    "belongs to the configuration `{owner}`: only a caller who may delete it takes it over"
                )
            }),
            (None, Some(Verb::Update)) => {
                Some("exists already, and no configuration has applied it".to_owned())
            }
            (None, None) => {
                self.claimed += usize::from(may_own()?);
                None
            }
            (Some(_), _) | (None, Some(Verb::Create | Verb::Delete)) => None,
        })
    }
}

fn describe_rejected(grant: &RejectedGrant) -> String {
    let what = if let Reviewed::Role(name) = &grant.reviewed {
        format!("the role `{name}`")
    } else {
        format!("the user `{}`", grant.holder.id())
    };
    format!(
        "lists {what}, which access review {} (`{}`) has rejected: remove it",
        grant.review.0, grant.review_name
    )
}
