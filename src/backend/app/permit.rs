//! The permission to read, as a type: rows can be read only through a permit, and only `authorize` creates one. Code that
//! forgets the check does not compile.
//!
//! Writes need no permit: their command names the caller, and `domain::apply` decides in log order.

use std::marker::PhantomData;

use conclave_cluster::state::View;

use super::{Caller, Failure};
use crate::domain::authority::permission;
use crate::domain::{AccountId, Principal, Rejection};

/// A kind of reading that needs a permission.
pub trait Reading {
    /// The necessary permission.
    const PERMISSION: &'static str;
}

/// Declares kinds of reading.
macro_rules! reading {
    ($($name:ident = $permission:path;)*) => {
        $(
            #[doc = concat!("Takes `", stringify!($permission), "`.")]
            #[derive(Clone, Copy, Debug)]
            pub struct $name;

            impl Reading for $name {
                const PERMISSION: &'static str = $permission;
            }
        )*
    };
}

reading! {
    ReadUsers = permission::READ_USERS;
    ReadServices = permission::READ_SERVICES;
    ReadRoles = permission::READ_ROLES;
    ReadSessions = permission::READ_SESSIONS;
    ReadAudit = permission::READ_AUDIT;
    ReadSettings = permission::READ_SETTINGS;
    ReadGroups = permission::READ_GROUPS;
    ReadClients = permission::READ_CLIENTS;
    ReadWebhooks = permission::READ_WEBHOOKS;
    Check = permission::CHECK;
    Introspect = permission::INTROSPECT;
}

/// The permission for one kind of reading, in one account and in the rows of one revision.
#[derive(Clone, Debug)]
pub struct Permit<R> {
    account: AccountId,
    rows: View,
    reading: PhantomData<R>,
}

impl<R: Reading> Permit<R> {
    /// The account that may be read.
    pub const fn account(&self) -> AccountId {
        self.account
    }

    /// The rows to read.
    pub const fn rows(&self) -> &View {
        &self.rows
    }
}

impl Caller {
    /// Permits the caller to read `rows` if it has the permission in `now`: a read of old rows is judged by the current
    /// permissions.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize<R: Reading>(&self, now: &View, rows: &View) -> Result<Permit<R>, Failure> {
        if self.holds(now, R::PERMISSION)? {
            Ok(Permit { account: self.account(), rows: rows.clone(), reading: PhantomData })
        } else {
            Err(Rejection::Forbidden(R::PERMISSION.to_owned()).into())
        }
    }

    /// Like [`Caller::authorize`], but also permits what is about the caller itself.
    ///
    /// # Errors
    /// [`Rejection::Forbidden`] naming the permission.
    pub fn authorize_about<R: Reading>(
        &self,
        about: &Principal,
        now: &View,
        rows: &View,
    ) -> Result<Permit<R>, Failure> {
        if self.principal() == *about {
            return Ok(Permit { account: self.account(), rows: rows.clone(), reading: PhantomData });
        }
        self.authorize(now, rows)
    }
}
