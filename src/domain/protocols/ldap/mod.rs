//! The rules of the LDAP server: which applications have a tree, who may bind to it, app passwords and POSIX numbers.
//!
//! This module must not know the protocol: DNs, filters and entries are made in `app::ldap`.

pub mod app_password;
pub mod bind;
pub mod posix;

use serde::{Deserialize, Serialize};

use crate::authority::{Me, permission, system_only};
use crate::openid::client::ClientId;
use crate::purge::{self, Purge};
use crate::rows::tables;
use crate::rule::{Callers, Effect, Rule, SESSION, Spec, UNAUDITED};
use crate::user::User;
use crate::{AccountId, AppPasswordId, Context, Principal, Read, Rejection, Reply, UserId, level};
use app_password::NewAppPassword;
use bind::PasswordBind;

/// The settings of an application that reads its users over LDAP.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ldap {
    /// Whether its entries have the attributes of Unix accounts and groups.
    pub has_posix: bool,
}

/// `None` keeps a value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct LdapChanges {
    pub has_posix: Option<bool>,
}

impl LdapChanges {
    pub(crate) fn applied_to(self, before: Option<Ldap>) -> Ldap {
        Ldap { has_posix: self.has_posix.unwrap_or(before.unwrap_or_default().has_posix) }
    }
}

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LdapCommand {
    CreateAppPassword(NewAppPassword),
    RevokeAppPassword {
        user: UserId,
        client: ClientId,
        id: AppPasswordId,
    },
    /// Decides a bind with the user's own password as a sign-in, but opens no session.
    Bind(Box<PasswordBind>),
    /// Gives POSIX numbers to more of the users and groups that have none.
    ContinueNumbering,
}

impl Rule for LdapCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::CreateAppPassword(_) | Self::RevokeAppPassword { .. } => {
                Spec::new(level::LDAP, Callers::SignedIn)
            }
            // The node records all binds in batches, including those that need no command.
            Self::Bind(_) => Spec::new(level::LDAP, Callers::Anyone).standalone(SESSION).unaudited(),
            Self::ContinueNumbering => {
                Spec::new(level::LDAP, Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::CreateAppPassword(new) => me.must_be(new.user),
            Self::RevokeAppPassword { user, .. } if me.is(*user) => me.act_in_person(),
            Self::RevokeAppPassword { user, .. } => {
                me.need(permission::WRITE_USERS)?;
                me.spare_root(&Principal::User(*user))
            }
            Self::Bind(_) | Self::ContinueNumbering => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(matches!(self, Self::CreateAppPassword(_)))
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::CreateAppPassword(_)
            | Self::RevokeAppPassword { .. }
            | Self::Bind(_)
            | Self::ContinueNumbering => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::CreateAppPassword(new) => app_password::create(context, new),
            Self::RevokeAppPassword { user, client, id } => app_password::revoke(context, *user, client, *id),
            Self::Bind(bind) => bind::decide(context, bind),
            Self::ContinueNumbering => posix::resume(context).map(Reply::Changed),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::CreateAppPassword(new) => {
                ("app-password.create", app_password::target(new.user, &new.client, new.id))
            }
            Self::RevokeAppPassword { user, client, id } => {
                (app_password::REVOKED, app_password::target(*user, client, *id))
            }
            Self::Bind(_) | Self::ContinueNumbering => ("", String::new()),
        }
    }
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Option<Ldap>, Rejection> {
    Ok(tables::CLIENT_LDAP.get(rows, account, client.as_str().as_bytes())?.map(|row| row.value))
}

/// Whether the account has a client with LDAP.
pub fn is_used(rows: &dyn Read, account: AccountId) -> bool {
    tables::CLIENT_LDAP.count(rows, account, &[], 1) > 0
}

/// The root of a client's tree. Neither ID has a character that a DN would escape.
pub fn base_dn(account: AccountId, client: &ClientId) -> String {
    format!("dc={client},dc={account}")
}

/// The `uid` of a user: the username, else the email address, else the ID. A claimed address may be somebody else's.
pub fn login(user: &User, is_email_claimed: bool) -> String {
    if user.name.is_none() && is_email_claimed { user.id.to_string() } else { user.login() }
}

/// The prefixes of the rows that decide the names and the address in a user's entry: the user, and what
/// [`is_claimed`](crate::openid::email::is_claimed) reads. The rest of each key is the user's ID.
pub fn user_prefixes(account: AccountId) -> [Vec<u8>; 4] {
    [
        tables::USER.key(account, &[]),
        tables::OWN_EMAIL.key(account, &[]),
        tables::CONFIRMED_EMAIL.key(account, &[]),
        tables::VOUCHED_EMAIL.key(account, &[]),
    ]
}

/// The prefix of the rows with the names of groups. The rest of each key is the group's ID.
pub fn group_prefix(account: AccountId) -> Vec<u8> {
    tables::GROUP.key(account, &[])
}

/// Stores or removes the settings of a client. Its app passwords go with them, so that a new client with its ID inherits none.
pub(crate) fn store(
    context: &mut Context<'_>,
    client: &ClientId,
    ldap: Option<Ldap>,
) -> Result<(), Rejection> {
    let before = of(context.rows, context.account, client)?;
    match ldap {
        _ if ldap == before => return Ok(()),
        Some(_) if client.is_self_made() => {
            return Err(Rejection::invalid("ldap", "is only for clients that an administrator has created"));
        }
        Some(_) if client.as_str().contains(char::is_uppercase) => {
            let rule = "requires a client ID in lower case, because a DN ignores case";
            return Err(Rejection::invalid("ldap", rule));
        }
        Some(Ldap { has_posix: true }) => posix::enable(context)?,
        Some(_) => {}
        None => purge::begin(context, Purge::AppPasswords(client.clone()))?,
    }
    tables::CLIENT_LDAP.set(context.rows, context.account, client.as_str().as_bytes(), ldap.as_ref())
}
