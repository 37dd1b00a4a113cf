//! Finds the sections of a review: it walks from each application, group and administrative role down to all that leads there.
//!
//! # Why not a path for each user
//! All holders of one grant share the rest of their path, and service accounts are in no audience.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::{
    MAX_ITEMS, MAX_NAMED, ReviewPath, ReviewSection, ReviewSettings, ReviewSubject, Reviewed, SubjectSet,
};
use crate::access_request::settings::list_activating;
use crate::group::{self, nested};
use crate::openid::access::{self, Access};
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
use crate::{AccountId, Label, Read, Rejection, Timestamp, binding, role};

/// A section, with the subjects that its holders have.
pub(super) struct ReachingSection {
    pub(super) section: ReviewSection,
    pub(super) held: SubjectSet,
    /// Those that they must first activate.
    pub(super) eligible: SubjectSet,
}

struct ScopeWalk<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    sections: BTreeMap<Reviewed, ReachingSection>,
    path_bytes: usize,
}

/// Something that the walk has reached, with the path that follows it.
struct Lead {
    reviewed: Reviewed,
    /// Empty, or such as ` > Engineering > Vault`.
    onward: String,
    is_eligible: bool,
}

const MAX_SECTIONS: usize = 10_000;
/// Of all paths together. Goals, groups and the depth of nestings multiply.
const MAX_PATH_BYTES: usize = 4 << 20;
/// What follows the first step of a path is cut to its last characters.
const MAX_ONWARD: usize = 300;

/// Rejects a review that would be empty or too large, and invalid settings. It reads up to [`MAX_ITEMS`] grants.
pub fn check_size(
    rows: &dyn Read,
    account: AccountId,
    settings: &ReviewSettings,
    now: Timestamp,
) -> Result<(), Rejection> {
    check_settings(rows, account, settings, now)?;

    let mut room = MAX_ITEMS;
    for section in list_sections(rows, account, settings)? {
        let holders = section.reviewed.list_holders(rows, account, None, room + 1)?;
        room = room.checked_sub(holders.len()).ok_or_else(|| too_large(settings))?;
    }
    if room == MAX_ITEMS {
        return Err(Rejection::invalid(
            name_field(settings),
            "the review would be empty, because nobody was granted this access",
        ));
    }
    Ok(())
}

pub(super) fn check_settings(
    rows: &dyn Read,
    account: AccountId,
    settings: &ReviewSettings,
    now: Timestamp,
) -> Result<(), Rejection> {
    if settings.name.as_str().trim().is_empty() {
        return Err(Rejection::invalid("name", "must not be empty"));
    }
    if settings.due_at <= now {
        return Err(Rejection::invalid("due_at", "must be in the future"));
    }
    if settings.applications.is_empty() && settings.groups.is_empty() && !settings.administrators {
        return Err(Rejection::invalid(
            "applications",
            "choose an application, a group or the administrators",
        ));
    }
    for (field, count) in [("applications", settings.applications.len()), ("groups", settings.groups.len())] {
        if count > MAX_NAMED {
            return Err(Rejection::invalid(field, &format!("must have at most {MAX_NAMED} entries")));
        }
    }

    settings.applications.iter().try_for_each(|id| read_rule(rows, account, id).map(drop))?;
    let mut groups = settings.groups.iter().filter(|id| !crate::organization::exists(rows, account, **id));
    groups.try_for_each(|id| group::must_exist(rows, account, *id, "groups"))
}

/// Ordered by what they grant. Some may have no holder.
pub(super) fn list_sections(
    rows: &dyn Read,
    account: AccountId,
    settings: &ReviewSettings,
) -> Result<Vec<ReviewSection>, Rejection> {
    settings.applications.iter().try_for_each(|id| read_rule(rows, account, id).map(drop))?;

    let Some(sections) = list_current(rows, account, settings)? else {
        let rule = "too many groups and roles lead to this access; split it into several reviews";
        return Err(Rejection::invalid(name_field(settings), rule));
    };
    Ok(sections.into_iter().map(|one| one.section).collect())
}

/// The same for a review under way, whose subjects may be gone or admit everyone by now. `None` if the sections are too many.
pub(super) fn list_current(
    rows: &dyn Read,
    account: AccountId,
    settings: &ReviewSettings,
) -> Result<Option<Vec<ReachingSection>>, Rejection> {
    let mut walk = ScopeWalk { rows, account, sections: BTreeMap::new(), path_bytes: 0 };
    for (subject, bit) in settings.list_subjects() {
        match subject {
            ReviewSubject::Application(id) => {
                let Some(found) = client::find(rows, account, &id)? else { continue };
                let is_open = access::of(rows, account, &id)?.is_none_or(|rule| rule.everyone);
                let goal =
                    if is_open { Reviewed::Everyone(id.clone()) } else { Reviewed::Application(id.clone()) };
                walk.descend(vec![goal], bit, Some(&(id, found.value.name)))?;
            }
            // The members of a deleted group may not be purged yet.
            ReviewSubject::Group(id) if group::find_any(rows, account, id)?.is_none() => {}
            ReviewSubject::Group(id) => walk.descend(vec![Reviewed::Group(id)], bit, None)?,
            ReviewSubject::Administrators => walk.descend(list_administrative(rows, account)?, bit, None)?,
        }
    }
    Ok((!walk.is_full()).then(|| walk.sections.into_values().collect()))
}

pub(super) fn too_large(settings: &ReviewSettings) -> Rejection {
    Rejection::invalid(
        name_field(settings),
        "a review has at most 50,000 items; split it into several reviews",
    )
}

impl ScopeWalk<'_> {
    fn is_full(&self) -> bool {
        self.sections.len() > MAX_SECTIONS || self.path_bytes > MAX_PATH_BYTES
    }

    /// Adds one path to everything that leads to one of the goals.
    fn descend(
        &mut self,
        goals: Vec<Reviewed>,
        subject: SubjectSet,
        application: Option<&(ClientId, Label)>,
    ) -> Result<(), Rejection> {
        let mut leads: VecDeque<Lead> = goals
            .into_iter()
            .map(|reviewed| Lead { reviewed, onward: String::new(), is_eligible: false })
            .collect();
        // These come last, so that a path without an activation wins.
        let mut eligible: VecDeque<Lead> = VecDeque::new();
        let mut seen = BTreeSet::new();

        while !self.is_full()
            && let Some(Lead { reviewed, onward, is_eligible }) =
                leads.pop_front().or_else(|| eligible.pop_front())
        {
            if !seen.insert(reviewed.clone()) {
                continue;
            }
            let name = self.read_name(&reviewed)?;
            let prefix = match reviewed {
                Reviewed::Role(_) => "role ",
                Reviewed::Everyone(_) => "All users > ",
                Reviewed::Group(_) | Reviewed::Application(_) | Reviewed::Operator => "",
            };
            let text = format!("{prefix}{name}{onward}");

            for inner in self.list_inner(&reviewed)? {
                leads.push_back(Lead {
                    reviewed: inner,
                    onward: format!(" > {}", shorten(&text)),
                    is_eligible,
                });
            }
            // Activations do not chain.
            if let (Reviewed::Group(id), false) = (&reviewed, is_eligible) {
                for inner in list_activating(self.rows, self.account, *id)? {
                    let onward = format!(" > eligible for {}", shorten(&text));
                    eligible.push_back(Lead { reviewed: Reviewed::Group(inner), onward, is_eligible: true });
                }
            }

            self.path_bytes += text.len();
            let path = ReviewPath { text, application: application.cloned(), is_eligible };
            self.add_path(reviewed, name, path, subject);
        }
        Ok(())
    }

    fn add_path(&mut self, reviewed: Reviewed, name: String, path: ReviewPath, subject: SubjectSet) {
        let reaching = self.sections.entry(reviewed.clone()).or_insert_with(|| ReachingSection {
            section: ReviewSection { reviewed, name, paths: Vec::new() },
            held: SubjectSet::default(),
            eligible: SubjectSet::default(),
        });

        let subjects = if path.is_eligible { &mut reaching.eligible } else { &mut reaching.held };
        *subjects = subjects.with(subject);
        reaching.section.paths.push(path);
    }

    /// The groups and roles whose holders have this too.
    fn list_inner(&self, reviewed: &Reviewed) -> Result<Vec<Reviewed>, Rejection> {
        let (groups, roles) = match reviewed {
            Reviewed::Group(id) => (nested::children_of(self.rows, self.account, *id)?, Vec::new()),
            Reviewed::Role(name) => (binding::groups_with(self.rows, self.account, name)?, Vec::new()),
            Reviewed::Application(id) => {
                let rule = read_rule(self.rows, self.account, id)?;
                (rule.groups, rule.roles)
            }
            Reviewed::Operator | Reviewed::Everyone(_) => (Vec::new(), Vec::new()),
        };
        Ok(groups.into_iter().map(Reviewed::Group).chain(roles.into_iter().map(Reviewed::Role)).collect())
    }

    fn read_name(&self, reviewed: &Reviewed) -> Result<String, Rejection> {
        Ok(match reviewed {
            Reviewed::Group(id) => group::find_any(self.rows, self.account, *id)?
                .map_or_default(|row| row.value.name.to_string()),
            Reviewed::Role(name) => name.to_string(),
            Reviewed::Application(id) | Reviewed::Everyone(id) => {
                client::find(self.rows, self.account, id)?.map_or_default(|row| row.value.name.to_string())
            }
            Reviewed::Operator => "cluster operator".to_owned(),
        })
    }
}

/// Rejects an application that cannot be reviewed.
fn read_rule(rows: &dyn Read, account: AccountId, id: &ClientId) -> Result<Access, Rejection> {
    if client::find(rows, account, id)?.is_none() {
        return Err(Rejection::invalid("applications", &format!("there is no application `{id}`")));
    }
    let Some(rule) = access::of(rows, account, id)?.filter(|rule| !rule.everyone) else {
        let rule = format!(
            "`{id}` admits everyone, so it has no grants to review; restrict it to groups, roles or users first"
        );
        return Err(Rejection::invalid("applications", &rule));
    };
    Ok(rule)
}

/// Being the root user is not among them: nobody can remove that.
fn list_administrative(rows: &dyn Read, account: AccountId) -> Result<Vec<Reviewed>, Rejection> {
    let mut goals = Vec::new();
    for (key, _) in tables::ROLE.revisions(rows, account) {
        let name = role::name_in(&key, 0)?;
        if role::is_administrative(rows, account, &name)? {
            goals.push(Reviewed::Role(name));
        }
    }
    goals.extend((account == AccountId::DEFAULT).then_some(Reviewed::Operator));
    Ok(goals)
}

fn shorten(text: &str) -> String {
    let excess = text.chars().count().saturating_sub(MAX_ONWARD);
    (excess > 0).then_some('…').into_iter().chain(text.chars().skip(excess)).collect()
}

/// The field that an error about the whole scope names.
fn name_field(settings: &ReviewSettings) -> &'static str {
    match (settings.applications.is_empty(), settings.groups.is_empty()) {
        (false, _) => "applications",
        (true, false) => "groups",
        (true, true) => "administrators",
    }
}
