//! Samples of the commands and rows of directories.

use super::access::attributes;
use super::samples::{api_key, at, email, group, label, secret, service, user};
use crate::directory::activity::Activity;
use crate::directory::groups::ManagedGroup;
use crate::directory::leavers::Leaver;
use crate::directory::users::ManagedUser;
use crate::directory::{
    Directory, DirectoryChanges, DirectoryCommand, ExternalName, GroupChanges, NewDirectory, Provision,
    UserState,
};
use crate::service::NewApiKey;
use crate::{Lifetime, PasswordHash, UserName};

pub(super) fn commands() -> Vec<DirectoryCommand> {
    let Directory { id, name, provider, trusted_domains, passwords, .. } = directory();
    let changes = DirectoryChanges {
        name: Some(name.clone()),
        provider: Some(provider),
        trusted_domains: Some(trusted_domains.clone()),
        passwords: Some(false),
    };
    let key = NewApiKey { id: api_key(), hash: secret(), label: None, lifetime: Lifetime(300) };
    vec![
        DirectoryCommand::Create(NewDirectory { id, name, provider, trusted_domains, passwords, key }),
        DirectoryCommand::Update { directory: id, changes },
        DirectoryCommand::Delete { directory: id },
        DirectoryCommand::SetUserManager { user: user(), directory: Some(id) },
        DirectoryCommand::SetGroupManager { group: group(), directory: None },
        DirectoryCommand::Provision(provisions().remove(2)),
        DirectoryCommand::Report { directory: id, error: Some("text".to_owned()) },
        DirectoryCommand::Sweep,
        DirectoryCommand::KeepLeaver { user: user() },
        DirectoryCommand::AllowPosix { directory: id, is_allowed: true },
    ]
}

pub(super) fn provisions() -> Vec<Provision> {
    let state = UserState {
        user_name: external("ann#EXT#"),
        external_id: Some(external("7")),
        email: Some(email()),
        first_name: Some(label()),
        last_name: None,
        attributes: attributes(),
        active: Some(false),
        password: Some((PasswordHash::new("hash".to_owned()), 3)),
    };
    let changes = GroupChanges {
        name: Some(label()),
        external_id: Some(None),
        clear: true,
        add: vec![user()],
        remove: Vec::new(),
    };
    vec![
        Provision::CreateUser { user: user(), state: state.clone() },
        Provision::UpdateUser { user: user(), state },
        Provision::DeleteUser { user: user() },
        Provision::CreateGroup { group: group(), changes: changes.clone() },
        Provision::UpdateGroup { group: group(), changes },
        Provision::DeleteGroup { group: group() },
    ]
}

pub(super) fn directory() -> Directory {
    Directory {
        id: service(),
        name: UserName::parse("entra").unwrap(),
        provider: Some(uuid::Uuid::from_u128(7)),
        trusted_domains: vec![label()],
        passwords: true,
        created_at: at(),
        updated_at: at(),
    }
}

pub(super) fn activity() -> Activity {
    Activity { last_request: at(), last_error: Some((at(), "text".to_owned())) }
}

pub(super) fn index_key() -> Vec<u8> {
    [service().uuid().as_bytes().as_slice(), b"u7\0", user().uuid().as_bytes()].concat()
}

pub(super) fn managed_user() -> ManagedUser {
    ManagedUser { directory: service(), user_name: external("ann#EXT#"), external_id: Some(external("7")) }
}

pub(super) fn managed_group() -> ManagedGroup {
    ManagedGroup { directory: service(), external_id: Some(external("7")) }
}

pub(super) fn leaver() -> Leaver {
    Leaver { directory: service(), is_suspended: true }
}

pub(super) fn external(text: &str) -> ExternalName {
    ExternalName::parse("text", text).unwrap()
}
