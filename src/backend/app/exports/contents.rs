//! Reads the rows of an account in pages, and writes them in an order that does not depend on generated IDs.

use std::collections::BTreeMap;
use std::io;

use bytes::Bytes;
use conclave_cluster::state::View;
use conclave_import as item;
use conclave_import::export::{Entry, ExportFormat, Member, Settings, Writer};
use tokio::sync::mpsc;

use super::Export;
use crate::app::{App, Failure};
use crate::domain::binding::{self, Binding, Filter, Grantee};
use crate::domain::delegation::{self, Manages};
use crate::domain::group::{self, Group, nested};
use crate::domain::ldap::{self, posix};
use crate::domain::openid::{email, source_role};
use crate::domain::role::{self, Role};
use crate::domain::{
    AccountId, GroupId, Label, Principal, Rejection, RoleName, Stored, end_date, membership, organization,
};

/// The account at one revision.
pub(super) struct Contents<'a> {
    pub(super) app: &'a App,
    pub(super) export: &'a Export,
    pub(super) rows: &'a View,
    pub(super) account: AccountId,
    pub(super) format: ExportFormat,
    groups: BTreeMap<GroupId, Group>,
}

/// The file that is being sent.
pub(super) struct Output {
    writer: Writer,
    to: mpsc::Sender<Bytes>,
}

#[derive(Debug, thiserror::Error)]
pub(super) enum Interrupted {
    #[error(transparent)]
    Unreadable(#[from] Rejection),
    #[error(transparent)]
    Failed(#[from] Failure),
    #[error("nobody reads the export any more")]
    Abandoned,
}

pub(super) type Written = Result<(), Interrupted>;

pub(super) const PAGE: usize = 500;
/// Each can have 1,000 permissions, and a download keeps them while it waits for its client.
const ROLES_AT_ONCE: usize = 8;
pub(super) const PART_BYTES: usize = 64 * 1024;

impl Output {
    pub(super) fn write(&mut self, entry: Entry<'_>) -> Written {
        self.writer.write(entry);
        let Some(part) = self.writer.take(PART_BYTES) else { return Ok(()) };
        self.to.blocking_send(part.into()).map_err(|_| Interrupted::Abandoned)
    }

    fn finish(self) -> Written {
        self.to.blocking_send(self.writer.finish().into()).map_err(|_| Interrupted::Abandoned)
    }
}

impl Contents<'_> {
    /// Writes the whole file. Blocks while `to` is full.
    pub(super) fn write(app: &App, export: &Export, to: mpsc::Sender<Bytes>) -> io::Result<()> {
        let (rows, account, format) = (&export.rows, export.caller.account(), export.settings.format);
        let all = group::list(rows, account, None, usize::MAX).map_err(io::Error::other)?;
        let group_names = all.iter().map(|row| row.value.name.to_string()).collect();
        let groups = all.into_iter().map(|row| (row.value.id, row.value)).collect();
        let settings = Settings {
            group_names,
            has_end_dates: end_date::is_any_pending(rows, account),
            ..export.settings.clone()
        };
        let out = Output { writer: Writer::new(&settings), to };
        Contents { app, export, rows, account, format, groups }.write_all(out).map_err(io::Error::other)
    }

    fn write_all(&self, mut out: Output) -> Written {
        let (rows, account) = (self.rows, self.account);
        let roles = |last: Option<&Stored<Role>>| {
            role::list(rows, account, last.map(|row| &row.value.name), ROLES_AT_ONCE)
        };
        each(roles, |row| out.write(Entry::Role(&self.role(&row.value)?)))?;
        let mut groups: Vec<&Group> = self.groups.values().collect();
        groups.sort_by(|one, other| one.name.as_str().cmp(other.name.as_str()));
        groups.iter().try_for_each(|group| self.write_group(group, &mut out))?;
        if self.format == ExportFormat::Conclave {
            self.write_conditions(&mut out)?;
        }
        if self.format.has_clients() {
            self.write_clients(&mut out)?;
        }
        if self.format == ExportFormat::Conclave && self.export.settings.with_passwords {
            for key in self.app.hash_keys(rows, account)? {
                out.write(Entry::HashKey(&key))?;
            }
        }
        self.write_users(&mut out)?;
        if self.format == ExportFormat::Conclave {
            self.write_organizations(&mut out)?;
            self.write_bindings(&groups, &mut out)?;
        }
        out.finish()
    }

    /// Sorted.
    pub(super) fn group_names(&self, ids: impl IntoIterator<Item = GroupId>) -> Vec<String> {
        let groups = ids.into_iter().filter_map(|id| self.groups.get(&id));
        let mut names: Vec<String> = groups.map(|group| group.name.to_string()).collect();
        names.sort_unstable();
        names
    }

    pub(super) fn roles_of(&self, principal: &Principal) -> Result<Vec<String>, Rejection> {
        membership::roles_of(self.rows, self.account, principal)?
            .iter()
            .map(|role| self.role_name(role))
            .collect()
    }

    /// A role that came from Keycloak goes back with its old name, which applications know.
    fn role_name(&self, role: &RoleName) -> Result<String, Rejection> {
        if self.format == ExportFormat::Keycloak {
            source_role::name_of(self.rows, self.account, role)
        } else {
            Ok(role.to_string())
        }
    }

    fn role(&self, role: &Role) -> Result<item::Role, Rejection> {
        let manages =
            delegation::of_role(self.rows, self.account, &role.name)?.map(|manages| match manages {
                Manages::All => item::Manages::All,
                Manages::Named { roles, groups } => item::Manages::Named {
                    roles: roles.iter().map(ToString::to_string).collect(),
                    groups: self.group_names(groups),
                },
            });
        Ok(item::Role {
            name: self.role_name(&role.name)?,
            description: text(role.description.as_ref()),
            permissions: role.permissions.iter().map(ToString::to_string).collect(),
            manages,
            ..item::Role::default()
        })
    }

    fn write_group(&self, group: &Group, out: &mut Output) -> Written {
        let (rows, account) = (self.rows, self.account);
        let mut roles = Vec::new();
        self.each_binding(Some(group.id), |binding| {
            if is_plain_role(binding) {
                roles.push(self.role_name(&binding.key.role)?);
            }
            Ok(())
        })?;
        out.write(Entry::Group(&item::Group {
            name: group.name.to_string(),
            description: text(group.description.as_ref()),
            parents: self.group_names(nested::parents_of(rows, account, group.id)?),
            roles,
            posix_number: posix::number_of(rows, account, group.id.uuid())?,
            ..item::Group::default()
        }))?;
        if self.format != ExportFormat::Ldif {
            return Ok(());
        }
        for child in self.group_names(nested::children_of(rows, account, group.id)?) {
            out.write(Entry::Member(Member::Group(&child)))?;
        }
        let members = |last: Option<&Principal>| group::members_of(rows, account, group.id, last, PAGE);
        each(members, |member| {
            let Some(user) = self.exported_user(member)? else { return Ok(()) };
            // LDIF would make the membership permanent. The user's entry says that it is left out.
            if end_date::of_member(rows, account, group.id, member)?.is_some() {
                return Ok(());
            }

            let uid = ldap::login(&user, email::is_claimed(rows, account, &user)?);
            out.write(Entry::Member(Member::User(&uid)))
        })
    }

    fn write_bindings(&self, groups: &[&Group], out: &mut Output) -> Written {
        let now = self.app.now(self.rows);
        let mut write = |grantee: item::Grantee, binding: &Binding| -> Written {
            if binding.validity.has_expired(now)
                || organization::is_void(self.rows, self.account, &binding.key)?
            {
                return Ok(());
            }
            out.write(Entry::Binding(&item::Binding {
                position: item::Position::default(),
                grantee,
                role: binding.key.role.to_string(),
                resource: binding.key.on.to_string(),
                expires_at: binding.validity.expires_at.map(|end| self.app.date_of(self.rows, end).0),
            }))
        };
        for group in groups {
            self.each_binding(Some(group.id), |binding| {
                if is_plain_role(binding) {
                    Ok(())
                } else {
                    write(item::Grantee::Group(group.name.to_string()), binding)
                }
            })?;
        }
        self.each_binding(None, |binding| {
            let grantee = match &binding.key.grantee {
                Grantee::Principal(principal) => {
                    self.exported_user(principal)?.map(|user| item::Grantee::User(user.id.to_string()))
                }
                Grantee::Group(id) => organization::find(self.rows, self.account, *id)?
                    .map(|_| item::Grantee::Organization(id.to_string())),
            };
            grantee.map_or(Ok(()), |grantee| write(grantee, binding))
        })
    }

    /// The bindings of a group, or all of them. The plain roles of a principal are none of these.
    fn each_binding(&self, group: Option<GroupId>, visit: impl FnMut(&Binding) -> Written) -> Written {
        let filter = Filter { grantee: group.map(Grantee::Group), role: None, on: None };
        let page = |last: Option<&Binding>| {
            binding::bound(self.rows, self.account, &filter, last.map(|one| &one.key), PAGE)
        };
        each(page, visit)
    }
}

/// Visits all rows of a list. `page` gets the last row of the previous page.
pub(super) fn each<T>(
    page: impl Fn(Option<&T>) -> Result<Vec<T>, Rejection>,
    mut visit: impl FnMut(&T) -> Written,
) -> Written {
    let mut rows = page(None)?;
    while !rows.is_empty() {
        rows.iter().try_for_each(&mut visit)?;
        rows = page(rows.last())?;
    }
    Ok(())
}

pub(super) fn text(label: Option<&Label>) -> Option<String> {
    label.map(ToString::to_string).filter(|text| !text.is_empty())
}

/// Whether the binding holds everywhere and forever.
fn is_plain_role(binding: &Binding) -> bool {
    binding.key.on.is_all() && binding.validity.expires_at.is_none()
}
