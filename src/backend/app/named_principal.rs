//! The names of users and service accounts in access requests and reviews, which store only IDs.

use super::user_list::full_name;
use crate::domain::user::{self, UserStatus};
use crate::domain::{AccountId, Principal, Read, Rejection, readable, service};

/// A principal with its current names. A deleted one has none.
#[derive(Clone, Debug)]
pub struct NamedPrincipal {
    pub principal: Principal,
    /// Users choose their names, but this is unique.
    pub login: Option<String>,
    pub name: Option<String>,
}

impl NamedPrincipal {
    /// Authorizes nothing.
    pub(super) fn read(rows: &dyn Read, account: AccountId, principal: Principal) -> Result<Self, Rejection> {
        let mut named = Self { principal, login: None, name: None };
        match principal {
            Principal::User(id) => {
                let found = user::find(rows, account, id)?;
                if let Some(row) = found.filter(|row| row.value.status != UserStatus::Deleted) {
                    named.login = Some(row.value.login());
                    named.name = Some(full_name(&row.value)).filter(|name| !name.trim().is_empty());
                }
            }
            Principal::Service(id) => {
                named.login = service::find(rows, account, id)?.map(|row| row.value.name.to_string());
            }
            Principal::Subject(_) => {}
        }
        Ok(named)
    }

    /// The name, else the login, else the ID.
    pub fn display_name(&self) -> String {
        let known = self.name.clone().or_else(|| self.login.as_deref().map(readable));
        known.unwrap_or_else(|| self.principal.to_string())
    }

    /// The login, unless [`Self::display_name`] shows it.
    pub fn display_login(&self) -> Option<String> {
        self.login.as_deref().filter(|_| self.name.is_some()).map(readable)
    }
}
