//! Script verbs for SCIM directories. A directory is a service account, and its first key has its label.
//!
//! ```text
//! create-directory entra domains=corp passwords=yes      hand-user alice entra      hand-group staff none
//! [scim:entra] scim-create alice login=a@corp email=a@corp id=7 title=CEO active=no password=secret
//! [scim:entra/key2] scim-update alice first=A            keeps what the line does not name
//! [scim:entra] scim-update-group staff name=Staff add=alice,bob remove=cy clear=yes
//! ```

use super::runner::{listed, yes_no};
use super::words::{Labels, Words, api_key, secret};
use crate::directory::{
    self, DirectoryChanges, DirectoryCommand, ExternalName, GroupChanges, NewDirectory, Provision, UserState,
    activity, groups, users,
};
use crate::mail::approval;
use crate::rows::tables;
use crate::user::attributes::Attributes;
use crate::user::{self, UserCommand};
use crate::{
    AccountId, Action, Actor, Email, Label, PasswordHash, Principal, Read, ServiceId, SessionId, Timestamp,
    UserName,
};

/// `scim:entra` is that directory with its first key, `scim:entra/key2` with another one.
pub(super) fn actor(who: &str, labels: &mut Labels) -> Actor {
    let who = who.trim_start_matches("scim:");
    let (name, key) = who.split_once('/').unwrap_or((who, who));
    let principal = Principal::Service(labels.service(name));
    Actor::SignedIn { principal, session: SessionId::new(*api_key(key).uuid()) }
}

/// The action of the line, if it is about directories.
pub(super) fn action(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<Action> {
    let (first, second) = (words.at(1), words.at(2));
    let domains = || {
        let names = words.option("domains")?.split(',');
        Some(names.map(|name| directory::parse_domain(name).unwrap()).collect::<Vec<_>>())
    };
    let passwords = words.option("passwords").map(|text| text == "yes");
    let command = match words.verb() {
        "create-directory" => DirectoryCommand::Create(NewDirectory {
            id: labels.service(first),
            name: UserName::parse(words.option("name").unwrap_or(first)).unwrap(),
            provider: None,
            trusted_domains: domains().unwrap_or_default(),
            passwords: passwords.unwrap_or_default(),
            key: words.new_key(first),
        }),
        "update-directory" => {
            let name = words.option("name").map(|name| UserName::parse(name).unwrap());
            let changes = DirectoryChanges { name, provider: None, trusted_domains: domains(), passwords };
            DirectoryCommand::Update { directory: labels.service(first), changes }
        }
        "delete-directory" => DirectoryCommand::Delete { directory: labels.service(first) },
        "hand-user" => {
            DirectoryCommand::SetUserManager { user: labels.user(first), directory: named(labels, second) }
        }
        "hand-group" => {
            DirectoryCommand::SetGroupManager { group: labels.group(first), directory: named(labels, second) }
        }
        "scim-report" => DirectoryCommand::Report {
            directory: labels.service(first),
            error: words.option("error").map(str::to_owned),
        },
        "keep-leaver" => DirectoryCommand::KeepLeaver { user: labels.user(first) },
        "scim-sweep" => DirectoryCommand::Sweep,
        "set-title" => {
            return Some(Action::User(UserCommand::SetAttributes {
                user: labels.user(first),
                attributes: title(second),
            }));
        }
        _ => DirectoryCommand::Provision(provision(words, labels, rows, account)?),
    };
    Some(Action::Directory(command))
}

fn provision(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
) -> Option<Provision> {
    let first = words.at(1);
    Some(match words.verb() {
        "scim-create" => Provision::CreateUser { user: labels.user(first), state: state(words, None) },
        "scim-update" => {
            let user = labels.user(first);
            let manager =
                users::manager_of(rows, account, user).unwrap().unwrap_or_else(|| labels.service("none"));
            Provision::UpdateUser {
                user,
                state: state(words, users::find(rows, account, manager, user).unwrap()),
            }
        }
        "scim-delete" => Provision::DeleteUser { user: labels.user(first) },
        "scim-create-group" => {
            let changes = group_changes(words, labels);
            let name = changes.name.clone().or_else(|| Label::parse(first).ok());
            Provision::CreateGroup { group: labels.group(first), changes: GroupChanges { name, ..changes } }
        }
        "scim-update-group" => {
            Provision::UpdateGroup { group: labels.group(first), changes: group_changes(words, labels) }
        }
        "scim-delete-group" => Provision::DeleteGroup { group: labels.group(first) },
        _ => return None,
    })
}

/// The user as the directory has read it, with the changes of the line.
fn state(words: &Words<'_>, read: Option<users::UserView>) -> UserState {
    let (user_name, external_id, attributes, email, first_name, last_name) = match read {
        Some(users::UserView { user, user_name, external_id, attributes, .. }) => {
            (user_name, external_id, attributes, user.email, user.first_name, user.last_name)
        }
        None => (words.at(1).to_owned(), None, Attributes::default(), None, None, None),
    };
    UserState {
        user_name: external(words.option("login").unwrap_or(&user_name)),
        external_id: words.option("id").map(external).or(external_id),
        email: words.option("email").map_or(email, |text| Email::parse(text).ok()),
        first_name: words.label("first").or(first_name),
        last_name,
        attributes: words.option("title").map_or(attributes, title),
        active: words.option("active").map(|text| text == "yes"),
        password: words.option("password").map(|text| (PasswordHash::new(text.to_owned()), 3)),
    }
}

fn group_changes(words: &Words<'_>, labels: &mut Labels) -> GroupChanges {
    let mut members = |option: &str| -> Vec<_> {
        words.options(option).flat_map(|names| names.split(',')).map(|name| labels.user(name)).collect()
    };
    GroupChanges {
        name: words.label("name"),
        external_id: words.option("id").map(|text| Some(external(text))),
        clear: words.option("clear").is_some(),
        add: members("add"),
        remove: members("remove"),
    }
}

/// The reply to a query, if it is about directories.
pub(super) fn answer(
    words: &Words<'_>,
    labels: &mut Labels,
    rows: &dyn Read,
    account: AccountId,
    at: Timestamp,
) -> Option<String> {
    let (first, second) = (words.at(1), words.at(2));
    let found = match words.verb() {
        "manager" => users::manager_of(rows, account, labels.user(first)).unwrap().map(|id| *id.uuid()),
        "group-manager" => {
            groups::manager_of(rows, account, labels.group(first)).unwrap().map(|id| *id.uuid())
        }
        "scim-key" => {
            directory::authenticate(rows, account, &secret(first), at).unwrap().map(|(one, _)| *one.id.uuid())
        }
        "scim-user-name" => users::find_by_user_name(rows, account, first).unwrap().map(|id| *id.uuid()),
        "scim-users-with" => {
            let found = users::with_external_id(rows, account, labels.service(first), second).unwrap();
            return Some(listed(found.iter().map(|id| labels.name(*id.uuid()))));
        }
        "scim-groups-with" => {
            let found = groups::with_external_id(rows, account, labels.service(first), second).unwrap();
            return Some(listed(found.iter().map(|id| labels.name(*id.uuid()))));
        }
        "scim-error" => {
            let last =
                activity::of(rows, account, labels.service(first)).unwrap().and_then(|row| row.last_error);
            return Some(last.map_or_else(|| "none".to_owned(), |(_, text)| text));
        }
        "scim-rows" => {
            return Some(tables::DIRECTORY_INDEX.count(rows, account, &[], usize::MAX).to_string());
        }
        "stored-password" => {
            let found = user::find_password(rows, account, labels.user(first)).unwrap();
            return Some(found.map_or_else(|| "none".to_owned(), |row| row.value.hash.phc().to_owned()));
        }
        "has-unknown-authors" => {
            return Some(yes_no(crate::operator::has_unknown_authors(rows, labels.user(first)).unwrap()));
        }
        "awaits-approval" => {
            let user = user::existing(rows, account, labels.user(first)).unwrap();
            return Some(yes_no(approval::is_pending(rows, account, &user).unwrap()));
        }
        _ => return None,
    };
    Some(listed(found.into_iter().map(|id| labels.name(id))))
}

fn named(labels: &mut Labels, name: &str) -> Option<ServiceId> {
    (name != "none").then(|| labels.service(name))
}

fn external(text: &str) -> ExternalName {
    ExternalName::parse("text", text).unwrap()
}

pub(super) fn title(text: &str) -> Attributes {
    Attributes::new(format!(r#"{{"title":"{text}"}}"#)).unwrap()
}
