//! Looks up the names in a path, as far as the caller may read them. They are the current names, not those at the time of a grant.

use super::{AccessReader, GrantedBy, GrantorKind, Item, Kind, Path, Step, Via};
use crate::app::user_list::full_name;
use crate::domain::authority::permission;
use crate::domain::effective::{self, Entitlement, Grantor, Source};
use crate::domain::federation::provider;
use crate::domain::openid::client;
use crate::domain::{Principal, Rejection, directory, group, readable, service};

impl AccessReader {
    pub(super) fn name_paths(&self, paths: Vec<effective::Path>) -> Result<Vec<Path>, Rejection> {
        paths.into_iter().map(|path| self.name_path(&path)).collect()
    }

    pub(super) fn name_path(&self, path: &effective::Path) -> Result<Path, Rejection> {
        // `collect` would reserve up to four times as much.
        let mut steps = Vec::with_capacity(path.len());
        for step in path {
            steps.push(self.name_step(step)?);
        }
        Ok(Path { steps })
    }

    pub(super) fn name_item(&self, entitlement: &Entitlement) -> Result<Item, Rejection> {
        let (rows, account) = (self.rows(), self.account());
        let (kind, id, name) = match entitlement {
            Entitlement::Application(id) => {
                let name = client::find(rows, account, id)?.map(|row| row.value.name.to_string());
                (Kind::Application, Some(id.to_string()), name)
            }
            Entitlement::Group(id) => {
                let name = group::find_any(rows, account, *id)?.map(|row| row.value.name.to_string());
                (Kind::Group, Some(id.to_string()), name)
            }
            Entitlement::Role(name) => (Kind::Role, Some(name.to_string()), Some(name.to_string())),
            Entitlement::Root => (Kind::Root, None, None),
            Entitlement::Operator => (Kind::Operator, None, None),
        };

        if self.visibility.may_read(entitlement) {
            return Ok(Item { kind, id, name });
        }
        Ok(Item { kind, id: None, name: name.filter(|_| kind == Kind::Application) })
    }

    fn name_step(&self, step: &effective::Step) -> Result<Step, Rejection> {
        Ok(Step {
            to: self.name_item(&step.to)?,
            is_open_to_all: step.is_open_to_all,
            is_eligible: step.is_eligible,
            granted_at: step.granted_at,
            granted_by: step.granted_by.as_ref().map(|grantor| self.name_grantor(grantor)).transpose()?,
            expires_at: step.expires_at.map(|end| self.ahead.date(end)),
        })
    }

    fn name_grantor(&self, grantor: &Grantor) -> Result<GrantedBy, Rejection> {
        let (via, via_name) = self.name_source(&grantor.source)?;
        let mut named =
            GrantedBy { kind: GrantorKind::System, id: None, name: None, login: None, via, via_name };

        match grantor.principal {
            Some(Principal::User(id)) => {
                named.kind = GrantorKind::User;
                named.id = Some(id.to_string());
                if let Some(user) = self.find_user(id)? {
                    let (name, login) = (full_name(&user), readable(&user.login()));
                    named.name = Some(if name.trim().is_empty() { login.clone() } else { name });
                    named.login = Some(login);
                }
            }
            Some(Principal::Service(id)) => {
                named.kind = GrantorKind::ServiceAccount;
                if self.visibility.holds(permission::READ_SERVICES) {
                    named.id = Some(id.to_string());
                    named.name =
                        service::find(self.rows(), self.account(), id)?.map(|row| row.value.name.to_string());
                }
            }
            // A plain name cannot sign in, so it grants nothing.
            Some(Principal::Subject(_)) | None => {}
        }
        Ok(named)
    }

    fn name_source(&self, source: &Source) -> Result<(Via, Option<String>), Rejection> {
        let (rows, account) = (self.rows(), self.account());
        let (via, name) = match source {
            Source::Direct => (Via::Direct, None),
            Source::Invitation => (Via::Invitation, None),
            Source::Import => (Via::Import, None),
            Source::Registration => (Via::Registration, None),
            Source::AccountKey => (Via::AccountKey, None),
            Source::System => (Via::System, None),
            Source::Request => (Via::Request, None),
            Source::Directory(id) => {
                let found = directory::find(rows, account, *id)?.map(|row| row.value);
                let is_ldap = found.as_ref().is_some_and(|directory| directory.ldap_provider().is_some());
                (
                    if is_ldap { Via::Ldap } else { Via::Scim },
                    found.map(|directory| directory.name.to_string()),
                )
            }
            Source::Provider(id) => {
                let name = provider::find(rows, account, id)?.map(|row| row.value.name.to_string());
                (Via::Provider, name.or_else(|| Some(id.to_string())))
            }
        };
        Ok((via, name.filter(|_| self.visibility.holds(permission::READ_SETTINGS))))
    }
}
