//! Accounts: each is a tenant. Its owner is a root user, the holder of its key, or the cluster.

use serde::{Deserialize, Serialize};

use crate::effective::{Grantor, Source};
use crate::federation::exclusive;
use crate::key::{self, NewSigningKey};
use crate::openid::logout;
use crate::operator::{self, Rights};
use crate::role::{self, NewRole};
use crate::rows::{Ungated, next_account, tables};
use crate::settings::{self, Registration, SettingsChanges};
use crate::user::{self, NewUser, UserStatus};
use crate::{
    AccountId, Context, Email, Lifetime, PasswordHash, Read, Rejection, Reply, RoleName, Stored, Timestamp,
    UserId, address, guard, level, mail, membership, self_service, sign_in, sign_up,
};

/// A tenant. An account with a root user is closed when that user is deleted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Account {
    pub id: AccountId,
    pub owner: Owner,
    pub created_at: Timestamp,
    pub state: AccountState,
}

/// The owner of an account, who may do everything in it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Owner {
    /// A root user.
    Root(UserId),
    /// The holder of the account's key, see [`crate::holder`]: for accounts of `/api`.
    KeyHolder,
    /// The cluster: for the default account, [`AccountId::DEFAULT`]. Its administrators are the principals with a
    /// role that holds `*`.
    Cluster {
        /// The first administrator is created only once.
        has_had_admin: bool,
    },
}

/// Whether an account can be used. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AccountState {
    Open,
    /// The root user was deleted, by itself or by an operator: sign-in is impossible, and all tokens are invalid.
    Closed {
        at: Timestamp,
    },
    /// Open again since this time. Older sessions stay ended, because the users were told so.
    Reopened {
        at: Timestamp,
    },
    /// An operator has stopped it. It is like a closed one, but keeps its root user, and can be resumed at any time.
    Suspended {
        at: Timestamp,
    },
}

/// Optional new data for the root user when a closed account is reopened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Reopening {
    /// A new address for the root user, if another account now uses the old one.
    pub email: Option<Email>,
    /// A new password for the root user.
    pub password: Option<PasswordHash>,
}

/// The data of a new account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewAccount {
    /// The root user; it must have an e-mail address.
    pub root: NewUser,
    pub key: NewSigningKey,
}

/// The data that opens the default account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DefaultAccount {
    pub key: NewSigningKey,
    /// The initial roles of the account.
    pub roles: Vec<NewRole>,
    /// The roles of users who register themselves.
    pub registered: Vec<RoleName>,
}

impl Account {
    /// How long a closed account can be reopened.
    pub const REOPENS_FOR: Lifetime = Lifetime::from_secs(30 * 86_400);

    /// Whether the account can be used.
    pub const fn is_open(&self) -> bool {
        match self.state {
            AccountState::Open | AccountState::Reopened { .. } => true,
            AccountState::Closed { .. } | AccountState::Suspended { .. } => false,
        }
    }

    pub const fn is_suspended(&self) -> bool {
        matches!(self.state, AccountState::Suspended { .. })
    }

    pub const fn is_closed(&self) -> bool {
        matches!(self.state, AccountState::Closed { .. })
    }

    /// Whether a session that was opened at this time can still be valid.
    pub fn was_open_since(&self, opened_at: Timestamp) -> bool {
        match self.state {
            AccountState::Open => true,
            AccountState::Reopened { at } => opened_at > at,
            AccountState::Closed { .. } | AccountState::Suspended { .. } => false,
        }
    }

    /// The root user, if it has one.
    pub const fn root(&self) -> Option<UserId> {
        match self.owner {
            Owner::Root(user) => Some(user),
            Owner::KeyHolder | Owner::Cluster { .. } => None,
        }
    }
}

impl AccountState {
    /// Its name in the API.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Open | Self::Reopened { .. } => "open",
            Self::Suspended { .. } => "suspended",
            Self::Closed { .. } => "closed",
        }
    }
}

/// The account with this id, including closed ones.
pub fn find(rows: &dyn Read, account: AccountId) -> Result<Option<Stored<Account>>, Rejection> {
    tables::ACCOUNT.get(rows, account, &[])
}

/// The first account after `after`, ordered by id; including closed ones, and [`AccountId::CLUSTER`] once it has an
/// audit trail.
pub fn next(rows: &dyn Read, after: Option<AccountId>) -> Option<AccountId> {
    next_account(rows, after)
}

/// At most `limit` accounts that follow `after`, ordered by id, including closed ones and those that are being restored.
/// For operators only: an account must not learn about other accounts.
pub fn list(
    rows: &dyn Read,
    mut after: Option<AccountId>,
    limit: usize,
) -> Result<Vec<Stored<Account>>, Rejection> {
    let mut found = Vec::new();
    while found.len() < limit
        && let Some(id) = next(rows, after)
    {
        after = Some(id);
        // The cluster itself has rows but is not an account.
        found.extend(find(&Ungated(rows), id)?);
    }
    Ok(found)
}

/// The account whose root user has that e-mail address.
pub fn find_by_root_email(rows: &dyn Read, email: &Email) -> Result<Option<AccountId>, Rejection> {
    // An exact match is unique.
    if let Some(row) = tables::ROOT_EMAIL.get(rows, email.folded().as_bytes())? {
        return Ok(Some(row.value));
    }
    let mut accounts = with_other_root_spelling(rows, email)?;
    Ok(accounts.pop().filter(|_| accounts.is_empty()))
}

/// The accounts whose root user has this address in another spelling, from before addresses were normalized.
pub fn with_other_root_spelling(rows: &dyn Read, email: &Email) -> Result<Vec<AccountId>, Rejection> {
    let mut accounts = Vec::new();
    // The first key is the address as it is written. An account has one root user, who has one address.
    for key in address::keys_of(email.as_str()).iter().skip(1) {
        accounts.extend(tables::ROOT_EMAIL.get(rows, key.as_bytes())?.map(|row| row.value));
    }
    Ok(accounts)
}

/// The account, if it is open.
///
/// # Errors
/// [`Rejection::NotFound`] if the account does not exist, or is closed or suspended.
pub fn open_account(rows: &dyn Read, account: AccountId) -> Result<Account, Rejection> {
    match find(rows, account)? {
        Some(Stored { value, .. }) if value.is_open() => Ok(value),
        _ => Err(Rejection::NotFound(crate::Noun::Account)),
    }
}

/// Creates an account for an anonymous caller, if the cluster allows that.
pub(crate) fn sign_up(context: &mut Context<'_>, new: &NewAccount) -> Result<Reply, Rejection> {
    sign_up::require(context.rows, |allowed| allowed.accounts)?;
    create(context, new)
}

pub(crate) fn create(context: &mut Context<'_>, new: &NewAccount) -> Result<Reply, Rejection> {
    add(context, Owner::Root(new.root.id))?;
    key::add(context, &new.key)?;
    user::create(context, &new.root, true)
}

/// Opens the default account, once. Every node proposes this when it starts; the first command in the log takes
/// effect.
pub(crate) fn open_default(context: &mut Context<'_>, new: &DefaultAccount) -> Result<Reply, Rejection> {
    if context.account != AccountId::DEFAULT {
        return Err(Rejection::Misplaced("there is one default account".to_owned()));
    }
    if find(context.rows, context.account)?.is_some() {
        return Ok(Reply::Changed(false));
    }
    add(context, Owner::Cluster { has_had_admin: false })?;
    if context.level >= level::CREDENTIAL_REVIEWS {
        tables::AUTHORS_COMPLETE.put(context.rows, context.account, &[], &())?;
    }
    key::add(context, &new.key)?;
    for role in &new.roles {
        role::create(context, role)?;
    }
    let registration = Some(Registration::Open { roles: new.registered.clone() });
    settings::change(context, &SettingsChanges { registration, ..SettingsChanges::default() })?;
    Ok(Reply::Changed(true))
}

/// Creates the first administrator of the default account. A second command changes nothing, even if that
/// administrator was deleted: the bootstrap secret of a cluster works only once.
pub(crate) fn create_first_admin(context: &mut Context<'_>, new: &NewUser) -> Result<Reply, Rejection> {
    let mut account = open_account(context.rows, context.account)?;
    match account.owner {
        Owner::Cluster { has_had_admin: true } => return Ok(Reply::Changed(false)),
        Owner::Cluster { has_had_admin: false } => {}
        Owner::Root(_) | Owner::KeyHolder => {
            return Err(Rejection::Misplaced("this account has an owner".to_owned()));
        }
    }
    user::create(context, new, false)?;
    if context.level >= level::CONSOLE {
        operator::set(context, new.id, Rights::Operate)?;
    }
    account.owner = Owner::Cluster { has_had_admin: true };
    tables::ACCOUNT.put(context.rows, context.account, &[], &account)?;
    Ok(Reply::Changed(true))
}

/// Registers a user at their own request, with the roles that the account assigns to such users.
pub(crate) fn register(context: &mut Context<'_>, new: &NewUser) -> Result<Reply, Rejection> {
    open_account(context.rows, context.account)?;
    let roles = roles_of_registered(context, new.email.as_ref())?;
    if !new.roles.is_empty() {
        return Err(Rejection::Misplaced("who registers does not choose roles".to_owned()));
    }
    // Without a mail, the address is unproven: anyone could claim an address of an allowed domain.
    let has_domains = !sign_in::of(context.rows, context.account)?.domains.is_empty();
    if (has_domains && mail::is_configured(context.rows)?) || self_service::needs_link_to_register(context)? {
        let rule = "a mail has to show first that the address is yours: ask for it, and use the link in it";
        return Err(Rejection::invalid("email", rule));
    }
    let reply = user::create(context, new, false)?;
    guard::attribute(context, &Grantor::of(Source::Registration), |context| {
        let user = crate::Principal::User(new.id);
        roles.iter().try_for_each(|role| membership::add(context, &user, role).map(drop))
    })?;
    await_approval(context, new.id)?;
    Ok(reply)
}

/// The roles of a user with this address who registers now, if the account allows that.
pub(crate) fn roles_of_registered(
    context: &Context<'_>,
    email: Option<&Email>,
) -> Result<Vec<RoleName>, Rejection> {
    let settings = settings::of(context.rows, context.account)?;
    let Registration::Open { roles } = settings.registration else {
        return Err(Rejection::RegistrationClosed);
    };
    let policy = sign_in::of(context.rows, context.account)?;
    if !policy.takes_domain_of(email.map_or("", Email::as_str)) {
        let rule = "people register here with an address of certain domains, and this is none of them";
        return Err(Rejection::invalid("email", rule));
    }
    if let Some(email) = email
        && !exclusive::allows_registration(context.rows, context.account, email)?
    {
        let rule = "SSO is enforced for this domain: sign in at its identity provider";
        return Err(Rejection::invalid("email", rule));
    }
    Ok(roles)
}

/// Disables a newly registered user until an administrator approves them, if the account requires approval.
pub(crate) fn await_approval(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if sign_in::of(context.rows, context.account)?.needs_approval {
        user::set_status(context, user, UserStatus::Disabled)?;
        mail::approval::request(context, user)?;
    }
    Ok(())
}

/// Adds the row of a new account.
pub(crate) fn add(context: &mut Context<'_>, owner: Owner) -> Result<(), Rejection> {
    if context.account == AccountId::CLUSTER || find(context.rows, context.account)?.is_some() {
        return Err(Rejection::AccountIdTaken);
    }
    let account = Account { id: context.account, owner, created_at: context.at, state: AccountState::Open };
    tables::ACCOUNT.put(context.rows, context.account, &[], &account)
}

/// Closes the account when its root user is deleted. All other rows stay, for the audit trail.
pub(crate) fn close(context: &mut Context<'_>) -> Result<(), Rejection> {
    crate::provisioning::check_closing(context)?;

    let found = find(context.rows, context.account)?.map(|row| row.value);
    let account =
        found.filter(|account| !account.is_closed()).ok_or(Rejection::NotFound(crate::Noun::Account))?;
    let at = context.at;
    set_state(context, &account, AccountState::Closed { at })
}

/// Suspends or resumes an account on behalf of an operator.
pub(crate) fn set_suspended(context: &mut Context<'_>, is_suspended: bool) -> Result<Reply, Rejection> {
    let account =
        find(context.rows, context.account)?.ok_or(Rejection::NotFound(crate::Noun::Account))?.value;
    require_root(&account)?;
    if account.is_closed() {
        return Err(Rejection::Misplaced("the account is closed".to_owned()));
    }
    if account.is_suspended() == is_suspended {
        return Ok(Reply::Changed(false));
    }

    let at = context.at;
    let state = if is_suspended { AccountState::Suspended { at } } else { AccountState::Reopened { at } };
    set_state(context, &account, state)?;
    Ok(Reply::Changed(true))
}

/// The root user of an account that an operator suspends or closes. Operators themselves sign in to `default`.
///
/// # Errors
/// [`Rejection::Misplaced`] if the account has none.
pub fn require_root(account: &Account) -> Result<UserId, Rejection> {
    let rule = "only an account with a root user can be suspended or closed";
    account.root().ok_or_else(|| Rejection::Misplaced(rule.to_owned()))
}

fn set_state(context: &mut Context<'_>, account: &Account, state: AccountState) -> Result<(), Rejection> {
    let account = Account { state, ..*account };
    if !account.is_open() {
        logout::notify(context, logout::Scope::Account)?;
    }

    tables::ACCOUNT.put(context.rows, context.account, &[], &account)?;
    crate::provisioning::note_work(context.rows, context.account)
}

/// Reopens a closed account with all its data.
pub(crate) fn reopen(context: &mut Context<'_>, new: &Reopening) -> Result<Reply, Rejection> {
    let found = find(context.rows, context.account)?.ok_or(Rejection::NotFound(crate::Noun::Account))?;
    let account = found.value;
    if account.is_suspended() {
        return Err(Rejection::Misplaced("the account is suspended: resume it instead".to_owned()));
    }
    let (AccountState::Closed { at }, Owner::Root(root)) = (account.state, account.owner) else {
        return Err(Rejection::Misplaced("the account is open".to_owned()));
    };
    if context.at >= at.plus(Account::REOPENS_FOR) {
        return Err(Rejection::Misplaced("the account was closed more than 30 days ago".to_owned()));
    }
    let at = context.at;
    set_state(context, &account, AccountState::Reopened { at })?;
    user::revive(context, root, new.email.as_ref(), new.password.as_ref())?;
    Ok(Reply::Done)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::MemoryRows;

    #[test]
    fn operators_see_all_accounts_in_pages() {
        let mut rows = MemoryRows::default();
        let ids = ["100000000001", "200000000002", "300000000003"].map(|id| AccountId::parse(id).unwrap());
        for id in ids {
            let owner = Owner::KeyHolder;
            let account = Account { id, owner, created_at: Timestamp(1), state: AccountState::Open };
            tables::ACCOUNT.put(&mut rows, id, &[], &account).unwrap();
        }
        for limit in 0..=4 {
            for behind in 0..=3_usize {
                let after = behind.checked_sub(1).map(|last| ids[last]);
                let page = list(&rows, after, limit).unwrap();
                let expected: Vec<AccountId> = ids.iter().skip(behind).take(limit).copied().collect();
                let found: Vec<AccountId> = page.iter().map(|account| account.value.id).collect();
                assert_eq!(found, expected, "{limit} behind {after:?}");
            }
        }
    }
}
