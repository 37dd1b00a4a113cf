//! The members of a role or a group, and the lookup of names from forms.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use serde::Deserialize;

use super::end_field::{self, EndField};
use super::numbers::grouped;
use super::page::Page;
use super::picker::{DialogTexts, PickerDialog, PickerField, Source};
use super::time::Moment;
use super::users::with;
use crate::api::permissions::nearest;
pub(super) use crate::api::sentence::names::called;
use crate::api::signed::role_and_group;
use crate::domain::authority::permission;
use crate::domain::named::{self, NotNamed};
use crate::domain::role::{self, Role};
use crate::domain::service::{self, ServiceAccount};
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{AccountId, GroupId, Principal, RoleName, Stored, end_date};
use crate::http::problem::Problem;

/// A user or service account in a list.
pub(super) struct Somebody {
    /// The value that identifies the principal in forms.
    pub(super) key: String,
    pub(super) id: String,
    pub(super) is_service: bool,
    pub(super) name: String,
    /// Further information.
    pub(super) about: String,
    pub(super) page: Option<String>,
}

/// The principals whose names a user may read. Others are shown by their ID.
pub(super) struct Names<'s> {
    page: &'s Page<'s>,
    users: bool,
    services: bool,
    /// Whether the user manages the role or group of the page, and so sees who its members are.
    is_manager: bool,
}

/// The typed value of a field, and why it was rejected.
#[derive(Debug, Default)]
pub(super) struct FieldInput {
    pub(super) text: String,
    pub(super) error: Option<String>,
    /// The known name that the user probably meant.
    pub(super) nearest: Option<String>,
}

/// A page of the members of a role or a group, sorted by name.
pub(super) struct Members {
    /// The page of the role or group.
    pub(super) of: String,
    pub(super) list: Vec<Somebody>,
    /// The position, such as `1–50 of 112`.
    pub(super) range: String,
    pub(super) previous: Option<String>,
    pub(super) next: Option<String>,
    /// `None` if the user may not change the members.
    pub(super) picker: Option<PickerDialog>,
    /// The end dates in `list`, by the key of the member.
    pub(super) ends: BTreeMap<String, Moment>,
}

/// The query of a page of members.
#[derive(Deserialize)]
pub(super) struct Cursor {
    /// The member after which the sorted batch starts.
    after: Option<String>,
    /// The page within the batch; starts at 1.
    page: Option<usize>,
}

/// A form with a member.
#[derive(Deserialize)]
pub(super) struct MemberInput {
    #[serde(default, rename = "members", alias = "who")]
    pub(super) who: String,
}

const MEMBER: DialogTexts = DialogTexts {
    field: PickerField::new("members", "User or service account", Source::Members, ""),
    action: "Add member",
    hint: "Search by name or email address.",
};
/// The number of members on a page.
const PAGE: usize = 50;
/// Members are stored by ID, so they are sorted by name in batches of this size. Read one more to know if another follows.
pub(super) const BATCH: usize = 2_000;
/// The maximum number of names that are searched for a similar one.
const MAX_NAMES: usize = 5_000;
/// The length of the longest permission.
const LONGEST_QUOTED: usize = 128;

impl<'s> Names<'s> {
    pub(super) fn new(page: &'s Page<'s>) -> Result<Self, Problem> {
        let users = page.holds(permission::READ_USERS)?;
        let (managed, (role, group)) = (page.caller.managed(page.view)?, role_and_group(page.call));
        let is_manager = [permission::READ_ROLES, permission::READ_GROUPS]
            .iter()
            .any(|one| managed.replaces(one, role, group));
        Ok(Self { page, users, services: page.holds(permission::READ_SERVICES)?, is_manager })
    }

    pub(super) fn of(&self, principal: &Principal) -> Result<Somebody, Problem> {
        let (view, account) = (self.page.view, self.page.account);
        let unnamed = |about: &str| Somebody {
            key: principal.to_string(),
            id: principal.id(),
            is_service: matches!(principal, Principal::Service(_)),
            name: principal.id(),
            about: about.to_owned(),
            page: None,
        };
        Ok(match principal {
            Principal::User(id) if self.users || self.is_manager => match user::find(view, account, *id)? {
                Some(Stored { value: user, .. }) if user.status != UserStatus::Deleted => {
                    let (name, login) = (called(&user), email_or_login(&user));
                    let about = match (name == login, user.is_active()) {
                        (true, true) => String::new(),
                        (true, false) => "disabled".to_owned(),
                        (false, true) => login,
                        (false, false) => format!("{login}, disabled"),
                    };
                    let page = self.users.then(|| format!("/console/{account}/users/{id}"));
                    Somebody { name, about, page, ..unnamed("") }
                }
                Some(_) | None => unnamed("deleted"),
            },
            Principal::Service(id) if self.services || self.is_manager => {
                match service::find(view, account, *id)? {
                    Some(Stored { value: service, .. }) => Somebody {
                        name: service.name.to_string(),
                        page: self.services.then(|| page_of(&service, account)),
                        ..unnamed(if service.is_active {
                            "service account"
                        } else {
                            "disabled service account"
                        })
                    },
                    None => unnamed("deleted"),
                }
            }
            Principal::User(_) | Principal::Subject(_) => unnamed(""),
            Principal::Service(_) => unnamed("service account"),
        })
    }

    /// The most similar known name.
    fn nearest(&self, text: &str) -> Result<Option<String>, Problem> {
        let (view, account) = (self.page.view, self.page.account);
        let mut known: Vec<String> = Vec::new();
        if self.users {
            for Stored { value: user, .. } in user::list(view, account, None, MAX_NAMES)? {
                known.extend(user.name.map(String::from));
                known.extend(user.email.map(String::from));
            }
        }
        if self.services {
            let services = service::list(view, account, None, MAX_NAMES)?;
            known.extend(services.into_iter().map(|row| String::from(row.value.name)));
        }
        Ok(nearest(text, 2, known.iter().map(String::as_str)).map(str::to_owned))
    }
}

impl FieldInput {
    fn unknown(text: &str, error: String, nearest: Option<String>) -> Self {
        Self { text: text.to_owned(), error: Some(error), nearest }
    }

    /// The error as a sentence, for pages without the field.
    pub(super) fn sentence(&self) -> String {
        let error = self.error.as_deref().unwrap_or_default();
        match &self.nearest {
            Some(nearest) => format!("{error} Did you mean {}?", quoted(nearest)),
            None => error.to_owned(),
        }
    }
}

impl Members {
    /// `found` has the members after the cursor, at most [`BATCH`] + 1. `input` is `None` if the user may not change them.
    pub(super) async fn new(
        page: &Page<'_>,
        of: String,
        mut found: Vec<Principal>,
        input: Option<FieldInput>,
    ) -> Result<Self, Problem> {
        let Cursor { after, page: number } = page.call.query()?;
        let picker = match input {
            Some(input) => {
                let taken: Vec<String> = found.iter().map(ToString::to_string).collect();
                let dialog =
                    PickerDialog::new(page, &MEMBER, (of.as_str(), format!("{of}/add")), input, &taken)?;
                Some(dialog.with_people(page, &taken).await?)
            }
            None => None,
        };
        let has_more = found.len() > BATCH;
        found.truncate(BATCH);
        let last = found.last().filter(|_| has_more).map(ToString::to_string);
        let names = Names::new(page)?;
        let mut all: Vec<Somebody> = found.iter().map(|member| names.of(member)).collect::<Result<_, _>>()?;
        all.sort_by_cached_key(|member| member.name.to_lowercase());
        let number = number.unwrap_or(1).clamp(1, all.len().div_ceil(PAGE).max(1));
        let (before, total) = ((number - 1) * PAGE, all.len());
        let list: Vec<Somebody> = all.into_iter().skip(before).take(PAGE).collect();
        let link = |number: usize| {
            let pairs = after.iter().map(|after| ("after", after.clone()));
            with(&of, &pairs.chain([("page", number.to_string())]).collect::<Vec<_>>())
        };
        let next_batch = last.map(|last| with(&of, &[("after", last)]));
        let batch = if has_more || after.is_some() { " in this batch" } else { "" };
        let [first, end, all] = [before + 1, before + list.len(), total].map(|count| grouped(count as u64));
        Ok(Self {
            range: format!("{first}–{end} of {all}{batch}"),
            previous: (number > 1).then(|| link(number - 1)),
            next: if before + PAGE < total { Some(link(number + 1)) } else { next_batch },
            of,
            list,
            picker,
            ends: BTreeMap::new(),
        })
    }

    /// Adds the end dates of a group's members. `field` is for the picker, if the group can have dates.
    pub(super) fn with_ends(
        mut self,
        page: &Page<'_>,
        group: GroupId,
        field: Option<EndField>,
    ) -> Result<Self, Problem> {
        for member in self.list.iter().filter_map(|one| by_key(&one.key)) {
            let end = end_date::of_member(page.view, page.account, group, &member)?;
            self.ends.extend(end.map(|time| (member.to_string(), end_field::show(page, time))));
        }

        self.picker = self.picker.map(|picker| PickerDialog { end: field, ..picker });
        Ok(self)
    }

    pub(super) fn end_of(&self, key: &str) -> Option<&Moment> {
        self.ends.get(key)
    }

    pub(super) fn may_set_ends(&self) -> bool {
        self.picker.as_ref().is_some_and(|picker| picker.end.is_some())
    }
}

impl Cursor {
    pub(super) fn principal(&self) -> Option<Principal> {
        self.after.as_deref().and_then(by_key)
    }
}

/// What is shown below the display name.
pub(super) fn email_or_login(user: &User) -> String {
    crate::domain::readable(&user.email.as_ref().map_or_else(|| user.login(), ToString::to_string))
}

pub(super) fn page_of(service: &ServiceAccount, account: AccountId) -> String {
    format!("/console/{account}/service-accounts/{}", service.id)
}

/// A name in a sentence without markup. Unicode isolates keep the direction of the name from changing the rest of the sentence.
pub(super) fn quoted(name: &str) -> String {
    // Browsers drop a cookie of more than 4,096 bytes, and such sentences are stored in a cookie.
    let shown: String = name.chars().take(LONGEST_QUOTED).collect();
    let more = if shown.len() < name.len() { "…" } else { "" };
    format!("“\u{2068}{shown}{more}\u{2069}”")
}

/// The user or service account that a text names, by name, email address or ID.
pub(super) fn find(page: &Page<'_>, text: &str) -> Result<Result<Principal, FieldInput>, Problem> {
    let (view, account, text) = (page.view, page.account, text.trim());
    if text.is_empty() {
        let error = "Enter a username, an email address or an ID.".to_owned();
        return Ok(Err(FieldInput::unknown(text, error, None)));
    }
    let caller = Some(page.caller.principal());
    let meant = match by_key(text) {
        Some(principal) => vec![Ok(principal)],
        None => vec![
            named::user(view, account, caller, text).map(Principal::User),
            named::service(view, account, caller, text).map(Principal::Service),
        ],
    };
    let (mut found, mut is_ambiguous) = (Vec::new(), false);
    for one in meant {
        match one {
            Ok(principal) if principal.exists(view, account)? => found.push(principal),
            Ok(_) | Err(NotNamed::Missing) => {}
            Err(NotNamed::Ambiguous(_)) => is_ambiguous = true,
            Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
        }
    }
    match found.as_slice() {
        [one] if !is_ambiguous => Ok(Ok(*one)),
        [] if !is_ambiguous => {
            let error = format!(
                "There is no user or service account with the username, email address or ID {}.",
                quoted(text)
            );
            Ok(Err(FieldInput::unknown(text, error, Names::new(page)?.nearest(text)?)))
        }
        _ => {
            let error = format!("{} has more than one match. Enter the ID instead.", quoted(text));
            Ok(Err(FieldInput::unknown(text, error, None)))
        }
    }
}

/// The role that a text names. Only a reader of all roles learns a similar name from the error.
pub(super) fn find_role(
    page: &Page<'_>,
    view: &View,
    text: &str,
) -> Result<Result<Stored<Role>, FieldInput>, Problem> {
    let may_read = page.holds(permission::READ_ROLES)?;
    let found = find_role_as_reader(view, page.account, text)?;
    Ok(found.map_err(|input| if may_read { input } else { FieldInput { nearest: None, ..input } }))
}

/// The same for a caller who has a permit for roles.
pub(super) fn find_role_as_reader(
    view: &View,
    account: AccountId,
    text: &str,
) -> Result<Result<Stored<Role>, FieldInput>, Problem> {
    let text = text.trim();
    let found = match RoleName::parse(text) {
        Ok(name) => role::find(view, account, &name)?,
        Err(_) => None,
    };
    if let Some(found) = found {
        return Ok(Ok(found));
    }
    let known = role::list(view, account, None, MAX_NAMES)?;
    let nearest = nearest(text, 2, known.iter().map(|row| row.value.name.as_str())).map(str::to_owned);
    let error = match text {
        "" => "Enter the name of a role.".to_owned(),
        _ => format!("There is no role {}.", quoted(text)),
    };
    Ok(Err(FieldInput::unknown(text, error, nearest)))
}

/// Reads [`Somebody::key`].
pub(super) fn by_key(text: &str) -> Option<Principal> {
    match text.split_once('/')? {
        ("user", id) => id.parse().ok().map(Principal::User),
        ("service-account", id) => id.parse().ok().map(Principal::Service),
        _ => None,
    }
}
