//! Turns entries into lines.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::record::{self, Keyword, Record};
use super::{VERSION, VERSION_WITH_END_DATES};
use crate::export::{Entry, ExportedUser, Layout, Settings, time, write_json};
use crate::{
    AwaitedPassword, Binding, Condition, EmailState, Grantee, Group, Identity, Manages, Organization, Role,
};

pub(crate) struct Lines {
    records: u64,
}

impl Lines {
    pub(crate) fn begin(settings: &Settings, out: &mut Vec<u8>) -> Self {
        let version = if settings.has_end_dates { VERSION_WITH_END_DATES } else { VERSION };
        line(&Record::ConclaveExport(record::Head { version, passwords: settings.with_passwords }), out);
        Self { records: 0 }
    }
}

impl Layout for Lines {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        let record = match entry {
            Entry::Member(_) => return,
            Entry::Role(one) => Record::Role(role(one.clone())),
            Entry::Group(group) => {
                let Group { name, description, parents, roles, posix_number, .. } = group.clone();
                Record::Group(record::Group { name, description, parents, roles, posix_number })
            }
            Entry::Condition(one) => {
                let Condition { name, permissions, any, state, .. } = one.clone();
                Record::Condition(record::Condition { name, permissions, any, state })
            }
            Entry::Client(client) => Record::Client(record::Client {
                id: client.id.clone(),
                settings: serde_json::from_str(&client.body).unwrap_or_default(),
                service_roles: client.service_roles.clone(),
                service_disabled: client.is_service_disabled,
            }),
            Entry::HashKey(key) => {
                Record::HashKey(record::HashKey { id: key.id.clone(), key: STANDARD.encode(&key.key.0) })
            }
            Entry::User(one) => Record::User(Box::new(user(one))),
            Entry::Organization(one) => {
                let Organization { id, slug, name, require, attributes, max_members, .. } = one.clone();
                let attributes = attributes.and_then(|json| serde_json::from_str(&json).ok());
                Record::Organization(record::Organization {
                    id,
                    slug,
                    name,
                    require,
                    attributes,
                    max_members,
                })
            }
            Entry::Membership(one) => Record::Member(record::Member {
                organization: one.organization.clone(),
                user: one.user.clone().unwrap_or_default(),
                administrator: one.is_administrator,
                expires_at: one.expires_at.map(time),
            }),
            Entry::Binding(one) => Record::Binding(binding(one.clone())),
        };
        line(&record, out);
        self.records += 1;
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        line(&Record::End(record::End { records: self.records }), out);
    }
}

fn line(record: &Record, out: &mut Vec<u8>) {
    write_json(record, out);
    out.push(b'\n');
}

fn role(Role { name, description, permissions, manages, .. }: Role) -> record::Role {
    let manages = manages.map(|manages| match manages {
        Manages::All => record::Manages::Keyword(Keyword::All),
        Manages::Named { roles, groups } => record::Manages::Named { roles, groups },
    });
    record::Role { name, description, permissions, manages }
}

fn user(exported: ExportedUser<'_>) -> record::User {
    let (user, hash) = (exported.user.clone(), exported.hash(|hash| Some(hash.to_text())));
    let identity = |Identity { provider, subject }| record::Identity { provider, subject };
    record::User {
        id: user.id,
        legacy_id: user.legacy_id,
        name: user.name,
        email_state: user.email.is_some().then_some(match user.email_state {
            EmailState::Entered => record::EmailState::Entered,
            EmailState::Claimed => record::EmailState::Claimed,
            EmailState::Verified => record::EmailState::Verified,
        }),
        email: user.email,
        first_name: user.first_name,
        last_name: user.last_name,
        disabled: user.is_disabled,
        expires_at: user.end_dates.user.map(time),
        groups_expire_at: user.end_dates.write_groups(),
        restrictions_left_out: user.lost_restrictions,
        created_at: user.created_at.map(time),
        language: user.language,
        attributes: user.attributes.and_then(|json| serde_json::from_str(&json).ok()),
        groups: user.groups,
        roles: user.roles,
        identities: user.identities.into_iter().map(identity).collect(),
        mfa: user.loses_factor,
        password_left_out: hash.as_ref().err().map(|why| (*why).to_owned()),
        password_hash: hash.ok().flatten(),
        lazy_migration: user
            .awaited_password
            .map(|AwaitedPassword { login, id }| record::LazyMigration { login, id }),
        posix_number: user.posix_number,
    }
}

fn binding(Binding { grantee, role, resource, expires_at, .. }: Binding) -> record::Binding {
    let principal = match grantee {
        Grantee::User(id) => format!("users/{id}"),
        Grantee::Group(name) => format!("groups/{name}"),
        Grantee::Organization(id) => format!("organizations/{id}"),
    };
    record::Binding { principal, role, on: resource, expires_at: expires_at.map(time) }
}
