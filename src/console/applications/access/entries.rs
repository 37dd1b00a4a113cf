//! The groups, roles and users of an access rule: as rows, as picks, and from what was typed into the picker.

use crate::domain::authority::permission;
use crate::domain::effective::Entitlement;
use crate::domain::named::{self, NotNamed};
use crate::domain::openid::access::{Access, AccessChanges};
use crate::domain::{GroupId, Principal, RoleName, UserId, group, role};
use crate::effective_access::Count;
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{FieldInput, Names, Somebody, quoted};
use crate::page::Page;
use crate::picker::{DialogTexts, PickerDialog, PickerField, Source};

/// Whom an application is assigned to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Assignee {
    Group(GroupId),
    Role(RoleName),
    User(UserId),
}

/// A row of the table.
pub(super) struct Entry {
    /// Its value in forms.
    pub(super) key: String,
    /// `Group`, `Role` or `User`.
    pub(super) kind: &'static str,
    /// `None` for a user, who has an avatar.
    pub(super) icon: Option<&'static str>,
    pub(super) id: String,
    pub(super) name: String,
    pub(super) about: String,
    pub(super) page: Option<String>,
    /// Such as `24 users`.
    pub(super) applies_to: String,
}

const ASSIGNEE: DialogTexts = DialogTexts {
    field: PickerField::new("assignee", "Group, role or user", Source::Assignees, ""),
    action: "Assign",
    hint: "Members of nested groups count too, and so do roles through a group.",
};
const FIRST_ASSIGNEE: DialogTexts = DialogTexts {
    hint: "Everyone can sign in now. After this, only those who are assigned can.",
    ..ASSIGNEE
};

impl Assignee {
    fn all_of(rule: &Access) -> Vec<Self> {
        let groups = rule.groups.iter().copied().map(Self::Group);
        let roles = rule.roles.iter().cloned().map(Self::Role);
        groups.chain(roles).chain(rule.users.iter().copied().map(Self::User)).collect()
    }

    fn key(&self) -> String {
        match self {
            Self::Group(id) => format!("group/{id}"),
            Self::Role(name) => format!("role/{name}"),
            Self::User(id) => format!("user/{id}"),
        }
    }

    /// Reads [`Assignee::key`].
    pub(super) fn from_key(key: &str) -> Option<Self> {
        match key.split_once('/')? {
            ("group", id) => id.parse().ok().map(Self::Group),
            ("role", name) => RoleName::parse(name).ok().map(Self::Role),
            ("user", id) => id.parse().ok().map(Self::User),
            _ => None,
        }
    }

    /// The one that a pick or a typed name means. As in the API, naming one requires no permission to read it.
    pub(super) fn find(page: &Page<'_>, text: &str) -> Result<Result<Self, FieldInput>, Problem> {
        let (rows, account, text) = (page.view, page.account, text.trim());
        if let Some(picked) = Self::from_key(text) {
            return Ok(Ok(picked));
        }

        let mut found = Vec::new();
        found.extend(group::find_named(rows, account, text)?.map(|row| Self::Group(row.value.id)));
        if let Ok(name) = RoleName::parse(text) {
            found.extend(role::find(rows, account, &name)?.map(|_| Self::Role(name)));
        }
        let user = named::user(rows, account, Some(page.caller.principal()), text);
        let is_ambiguous = matches!(user, Err(NotNamed::Ambiguous(_)));
        match user {
            Ok(id) if Principal::User(id).exists(rows, account)? => found.push(Self::User(id)),
            Ok(_) | Err(NotNamed::Missing | NotNamed::Ambiguous(_)) => {}
            Err(NotNamed::Rejected(rejection)) => return Err(rejection.into()),
        }

        let error = match found.as_slice() {
            [one] if !is_ambiguous => return Ok(Ok(one.clone())),
            [] if !is_ambiguous => {
                format!("No group, role, username or email address is exactly {}.", quoted(text))
            }
            _ => format!("{} has more than one match. Choose one from the list.", quoted(text)),
        };
        Ok(Err(FieldInput { text: text.to_owned(), error: Some(error), nearest: None }))
    }

    /// Assigning anybody restricts an application that was open to everyone.
    pub(super) fn change(&self, rule: &Access, is_assigned: bool) -> AccessChanges {
        fn edit<T: Clone + PartialEq>(list: &[T], one: &T, is_assigned: bool) -> Vec<T> {
            let mut list = list.to_vec();
            if !is_assigned {
                list.retain(|other| other != one);
            } else if !list.contains(one) {
                list.push(one.clone());
            }
            list
        }

        let mut changes =
            AccessChanges { everyone: Some(rule.everyone && !is_assigned), ..AccessChanges::default() };
        match self {
            Self::Group(id) => changes.groups = Some(edit(&rule.groups, id, is_assigned)),
            Self::Role(name) => changes.roles = Some(edit(&rule.roles, name, is_assigned)),
            Self::User(id) => changes.users = Some(edit(&rule.users, id, is_assigned)),
        }
        changes
    }

    fn entitlement(&self) -> Option<Entitlement> {
        match self {
            Self::Group(id) => Some(Entitlement::Group(*id)),
            Self::Role(name) => Some(Entitlement::Role(name.clone())),
            Self::User(_) => None,
        }
    }
}

impl Entry {
    /// Groups, roles and users, each sorted by name.
    pub(super) async fn list(page: &Page<'_>, rule: &Access) -> Result<Vec<Self>, Problem> {
        let assignees = Assignee::all_of(rule);
        let counts =
            Count::of_each(page, assignees.iter().filter_map(Assignee::entitlement).collect()).await?;

        let mut entries = assignees.iter().map(|one| Self::new(page, one)).collect::<Result<Vec<_>, _>>()?;
        // Users come last, and need no count.
        for (entry, count) in entries.iter_mut().zip(counts) {
            entry.applies_to = count.users();
        }
        entries.sort_by_cached_key(|entry| (entry.kind, entry.name.to_lowercase()));
        Ok(entries)
    }

    pub(super) fn new(page: &Page<'_>, assignee: &Assignee) -> Result<Self, Problem> {
        let entry = |kind, icon, id: String, name, link| Self {
            key: assignee.key(),
            kind,
            icon,
            id,
            name,
            about: String::new(),
            page: link,
            applies_to: "1 user".to_owned(),
        };

        Ok(match assignee {
            Assignee::Group(id) => {
                let link = GroupLink::new(page, *id)?;
                entry("Group", Some("group"), id.to_string(), link.name, link.page)
            }
            Assignee::Role(name) => {
                let may_read = page.holds(permission::READ_ROLES)?;
                let link = may_read.then(|| format!("/console/{}/roles/{name}", page.account));
                entry("Role", Some("role"), name.to_string(), name.to_string(), link)
            }
            Assignee::User(id) => {
                let Somebody { id, name, about, page: link, .. } =
                    Names::new(page)?.of(&Principal::User(*id))?;
                Self { about, ..entry("User", None, id, name, link) }
            }
        })
    }
}

/// The picker of the application at `here`. It offers what matches the input, and is not in the rule yet.
pub(super) async fn picker(
    page: &Page<'_>,
    here: &str,
    rule: &Access,
    input: FieldInput,
) -> Result<PickerDialog, Problem> {
    let assigned: Vec<String> = Assignee::all_of(rule).iter().map(Assignee::key).collect();
    let texts = if rule.everyone { &FIRST_ASSIGNEE } else { &ASSIGNEE };
    let to = format!("{here}/assign");

    let dialog = PickerDialog::new(page, texts, (to.as_str(), to.clone()), input, &assigned)?;
    dialog.with_people(page, &assigned).await
}
