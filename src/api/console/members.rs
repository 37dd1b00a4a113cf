//! The members of a role or a group, and the lookup of names from forms.

use conclave_cluster::state::View;
use serde::Deserialize;

use super::page::Page;
use crate::api::permissions::nearest;
use crate::domain::authority::permission;
use crate::domain::named::{self, NotNamed};
use crate::domain::role::{self, Role};
use crate::domain::service::{self, ServiceAccount};
use crate::domain::user::{self, User, UserStatus};
use crate::domain::{AccountId, Label, Principal, RoleName, Stored};
use crate::http::problem::Problem;
use crate::http::query::encode;

/// A user or service account in a list.
pub(super) struct Somebody {
    /// The value that identifies the principal in forms.
    pub(super) key: String,
    pub(super) name: String,
    /// Further information.
    pub(super) about: String,
    pub(super) page: Option<String>,
}

/// The principals whose names a user may read. Others are shown by their id.
pub(super) struct Names<'s> {
    page: &'s Page<'s>,
    users: bool,
    services: bool,
}

/// A form with one field, for the name to add.
pub(super) struct Adding {
    /// The address of the form.
    pub(super) to: String,
    /// The name of the field.
    pub(super) field: &'static str,
    pub(super) label: &'static str,
    pub(super) input: FieldInput,
    /// Names to choose from.
    pub(super) known: Vec<String>,
}

/// The typed value of a field, and why it was rejected.
#[derive(Debug, Default)]
pub(super) struct FieldInput {
    pub(super) text: String,
    pub(super) error: Option<String>,
    /// The known name that the user probably meant.
    pub(super) nearest: Option<String>,
}

/// The members of a role or a group.
pub(super) struct Members {
    /// The page of the role or group.
    pub(super) of: String,
    pub(super) list: Vec<Somebody>,
    /// The address of the next page.
    pub(super) next: Option<String>,
    /// `None` if the user may not change the members.
    pub(super) adding: Option<Adding>,
}

/// The member after which a page starts.
#[derive(Deserialize)]
pub(super) struct Cursor {
    after: Option<String>,
}

/// A form with a member.
#[derive(Deserialize)]
pub(super) struct MemberInput {
    #[serde(default)]
    pub(super) who: String,
}

/// The number of members on a page. One more is read, to know whether there is another page.
pub(super) const PAGE: usize = 50;
/// The maximum number of names that are searched for a similar one.
const MAX_NAMES: usize = 5_000;
/// The length of the longest permission.
const LONGEST_QUOTED: usize = 128;

impl<'s> Names<'s> {
    pub(super) fn new(page: &'s Page<'s>) -> Result<Self, Problem> {
        let users = page.holds(permission::READ_USERS)?;
        Ok(Self { page, users, services: page.holds(permission::READ_SERVICES)? })
    }

    pub(super) fn of(&self, principal: &Principal) -> Result<Somebody, Problem> {
        let (view, account) = (self.page.view, self.page.account);
        let unnamed = |about: &str| Somebody {
            key: principal.to_string(),
            name: principal.id(),
            about: about.to_owned(),
            page: None,
        };
        Ok(match principal {
            Principal::User(id) if self.users => match user::find(view, account, *id)? {
                Some(Stored { value: user, .. }) if user.status != UserStatus::Deleted => {
                    let (name, login) = (called(&user), user.login());
                    let about = match (name == login, user.is_active()) {
                        (true, true) => String::new(),
                        (true, false) => "disabled".to_owned(),
                        (false, true) => login,
                        (false, false) => format!("{login}, disabled"),
                    };
                    let page = Some(format!("/console/{account}/users/{id}"));
                    Somebody { name, about, page, ..unnamed("") }
                }
                Some(_) | None => unnamed("deleted"),
            },
            Principal::Service(id) if self.services => match service::find(view, account, *id)? {
                Some(Stored { value: service, .. }) => Somebody {
                    name: service.name.to_string(),
                    page: Some(page_of(&service, account)),
                    ..unnamed(if service.is_active { "service account" } else { "disabled service account" })
                },
                None => unnamed("deleted"),
            },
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
            Some(nearest) => format!("{error} Is {} meant?", quoted(nearest)),
            None => error.to_owned(),
        }
    }
}

impl Members {
    /// The first [`PAGE`] members of `found`, which has one more if there is another page.
    pub(super) fn new(
        page: &Page<'_>,
        of: String,
        mut found: Vec<Principal>,
        input: Option<FieldInput>,
    ) -> Result<Self, Problem> {
        let has_more = found.len() > PAGE;
        found.truncate(PAGE);
        let last = found.last().filter(|_| has_more).map(ToString::to_string);
        let next = last.map(|last| format!("{of}?{}", encode(&[("after", &last)])));
        let names = Names::new(page)?;
        let list = found.iter().map(|member| names.of(member)).collect::<Result<_, _>>()?;
        let adding = input.map(|input| Adding {
            to: format!("{of}/add"),
            field: "who",
            label: "Name, e-mail address or id",
            input,
            known: Vec::new(),
        });
        Ok(Self { of, list, next, adding })
    }
}

impl Cursor {
    pub(super) fn principal(&self) -> Option<Principal> {
        self.after.as_deref().and_then(by_key)
    }
}

/// The display name of a user.
pub(super) fn called(user: &User) -> String {
    let names = [&user.first_name, &user.last_name].into_iter().flatten().map(Label::as_str);
    let name = names.collect::<Vec<_>>().join(" ");
    if name.trim().is_empty() { crate::domain::readable(&user.login()) } else { name }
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

/// The user or service account that a text names, by name, e-mail address or id.
pub(super) fn find(page: &Page<'_>, text: &str) -> Result<Result<Principal, FieldInput>, Problem> {
    let (view, account, text) = (page.view, page.account, text.trim());
    if text.is_empty() {
        let error = "Enter a name, an e-mail address or an id.".to_owned();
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
            let error = format!("There is no user or service account {}.", quoted(text));
            Ok(Err(FieldInput::unknown(text, error, Names::new(page)?.nearest(text)?)))
        }
        _ => {
            let error = format!("{} means two. Enter the id of the one that is meant.", quoted(text));
            Ok(Err(FieldInput::unknown(text, error, None)))
        }
    }
}

/// The role that a text names.
pub(super) fn find_role(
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

/// The names of the first roles, to choose from; empty if the user may not see them.
pub(super) fn some_roles(page: &Page<'_>, view: &View) -> Result<Vec<String>, Problem> {
    if !page.holds(permission::READ_ROLES)? {
        return Ok(Vec::new());
    }
    let roles = role::list(view, page.account, None, 200)?;
    Ok(roles.into_iter().map(|row| String::from(row.value.name)).collect())
}

/// Reads [`Somebody::key`].
fn by_key(text: &str) -> Option<Principal> {
    match text.split_once('/')? {
        ("user", id) => id.parse().ok().map(Principal::User),
        ("service-account", id) => id.parse().ok().map(Principal::Service),
        _ => None,
    }
}
