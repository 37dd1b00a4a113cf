//! What the SCIM directory, the LDAP sync and the leader do by themselves. The directories know the owner's name and address.

use uuid::Uuid;

use super::super::directories;
use super::super::pools::service;
use super::company::{Company, Team, acme, find_provider, label};
use super::model::Person;
use super::moves::{Way, Writer};
use crate::directory::ldap::replica::{Replica, ReplicaId};
use crate::directory::ldap::{
    self, Change, Expiry, GroupEntry, LdapSourceCommand, LdapUrl, UserDetails, UserEntry,
};
use crate::directory::{self, DirectoryCommand, ExternalName, GroupChanges, Provision, UserState};
use crate::federation::{
    FederationCommand, LinkPolicy, NewProvider, ProtocolChanges, ProviderChanges, ProviderId, ProviderKind,
    ProviderRef,
};
use crate::import::ImportCommand;
use crate::openid::OpenIdCommand;
use crate::session::Proof;
use crate::user::attributes::Attributes;
use crate::{Action, Actor, ProviderUid, ServiceId, Timestamp, UserId};

/// The ID of the LDAP provider.
pub(super) const LDAP: &str = "ad";

pub(super) fn scim() -> ServiceId {
    service(directories::FIRST)
}

/// Both directories, each with its group.
pub(super) fn create_directories(now: Timestamp) -> Vec<Action> {
    let source = ldap::LdapChanges {
        urls: Some(vec![LdapUrl::parse("ldaps://dc").unwrap()]),
        users_base: Some("dc=corp".to_owned()),
        migrates_passwords: Some(true),
        ..ldap::LdapChanges::default()
    };
    let settings = ProviderChanges {
        name: Some(label(LDAP)),
        protocol: Some(ProtocolChanges::Ldap(source)),
        domains: Some(vec![label("corp")]),
        creates_users: Some(true),
        link: Some(LinkPolicy::VerifiedEmail),
        ..ProviderChanges::default()
    };
    let provider =
        ProviderRef { id: ProviderId::parse(LDAP).unwrap(), uid: ProviderUid::new(Uuid::from_u128(9)) };
    let new = NewProvider { id: provider.id.clone(), uid: provider.uid, kind: ProviderKind::Ldap, settings };
    let group = Change::Group {
        new_id: Team::Ldap.id(),
        entry: GroupEntry { subject: external("admins"), name: label("Ldap") },
    };

    vec![
        directories::create(directories::FIRST),
        Action::Directory(DirectoryCommand::SetGroupManager {
            group: Team::Scim.id(),
            directory: Some(scim()),
        }),
        Action::Federation(FederationCommand::CreateProvider(Box::new(new))),
        Action::LdapSource(LdapSourceCommand::Store { provider, read_at: now, changes: vec![group] }),
    ]
}

fn external(text: &str) -> ExternalName {
    ExternalName::parse("name", text).unwrap()
}

impl Company {
    pub(super) fn write(&mut self, seat: usize, writer: Writer) {
        let user = self.seats[seat].user;
        match writer {
            Writer::ScimUser { is_active, sets_password } => {
                self.provision_user(seat, is_active, sets_password);
            }
            Writer::ScimGroup { joins } => {
                // A directory provisions a user before it names the user in a group.
                if joins && directory::users::manager_of(&self.world.rows, acme(), user).unwrap().is_none() {
                    self.provision_user(seat, true, false);
                }
                let (add, remove) = if joins { (vec![user], Vec::new()) } else { (Vec::new(), vec![user]) };
                let changes = GroupChanges { name: None, external_id: None, clear: false, add, remove };
                self.provision(Provision::UpdateGroup { group: Team::Scim.id(), changes });
            }
            Writer::LdapUser { is_active, has_new_password } => {
                self.seats[seat].password_version += u64::from(has_new_password);
                let entry = self.read_entry(seat, is_active);
                self.synchronize(vec![entry]);
            }
            Writer::LdapGroup { joins } => {
                let (group, users) = (Team::Ldap.id(), vec![user]);
                let change = if joins {
                    Change::AddMembers { group, users }
                } else {
                    Change::RemoveMembers { group, users }
                };
                let entry = joins.then(|| self.read_entry(seat, true));
                self.synchronize(entry.into_iter().chain([change]).collect());
            }
            Writer::ScimDeletion => self.provision(Provision::DeleteUser { user }),
            Writer::MigratePassword => {
                let Some(Proof::Ldap(proof)) = self.first_proof(seat, Person::Owner, Way::Ldap, Uuid::nil())
                else {
                    return;
                };
                let provider = find_provider(&self.world.rows, LDAP);
                let password = self.draw_password(Person::Owner, user);
                drop(self.run(
                    &Actor::System,
                    Action::LdapSource(LdapSourceCommand::MigratePassword { provider, proof, password }),
                ));
            }
            Writer::Sweep => {
                for job in [
                    Action::Federation(FederationCommand::ContinueSweep),
                    Action::OpenId(OpenIdCommand::ContinueRevocation),
                    Action::OpenId(OpenIdCommand::ContinueLogouts),
                    Action::Directory(DirectoryCommand::Sweep),
                    Action::Import(ImportCommand::Upkeep),
                ] {
                    drop(self.run(&Actor::System, job));
                }
            }
        }
    }

    fn provision_user(&mut self, seat: usize, is_active: bool, sets_password: bool) {
        let user = self.seats[seat].user;
        let state = UserState {
            user_name: external(&Person::Owner.name(seat)),
            external_id: None,
            email: Some(Person::Owner.mailbox(seat)),
            first_name: None,
            last_name: None,
            attributes: Attributes::default(),
            active: Some(is_active),
            password: sets_password.then(|| (self.draw_password(Person::Owner, user), 0)),
        };
        let exists = self.user(seat).is_some();
        self.provision(if exists {
            Provision::UpdateUser { user, state }
        } else {
            Provision::CreateUser { user, state }
        });
    }

    fn provision(&mut self, provision: Provision) {
        let key = directories::key(directories::FIRST).hash;
        if let Some((_, by)) = directory::authenticate(&self.world.rows, acme(), &key, self.world.at).unwrap()
        {
            drop(self.run(&by, Action::Directory(DirectoryCommand::Provision(provision))));
        }
    }

    fn read_entry(&mut self, seat: usize, is_active: bool) -> Change {
        let entry = UserEntry {
            subject: external(&self.seats[seat].user.to_string()),
            login: external(&Person::Owner.name(seat)),
            email: Some(Person::Owner.mailbox(seat)),
            first_name: None,
            last_name: None,
            is_disabled: !is_active,
            password_version: self.seats[seat].password_version,
        };
        let new_id =
            if self.user(seat).is_some() { UserId::new(self.draw_id()) } else { self.seats[seat].user };
        Change::UserWithDetails {
            new_id,
            entry,
            details: UserDetails { expiry: Expiry::Never, ..UserDetails::default() },
        }
    }

    fn synchronize(&mut self, changes: Vec<Change>) {
        let provider = find_provider(&self.world.rows, LDAP);
        let id = ReplicaId::new(&LdapUrl::parse("ldaps://dc").unwrap(), 0);
        let replica = Box::new(Replica {
            id,
            received: Vec::new(),
            position: Vec::new(),
            revision: 0,
            is_confirmed: false,
        });
        drop(self.run(
            &Actor::System,
            Action::LdapSource(LdapSourceCommand::StoreFrom {
                provider,
                read_at: self.world.at,
                replica,
                changes,
            }),
        ));
    }
}
