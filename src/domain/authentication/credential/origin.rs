//! Who may know the credentials of a user, apart from the user.
//!
//! An administrator may set the password of a user only if the user has no more rights than the administrator. But the user can get
//! more later, so these authors are stored for `promotion`.
//!
//! # Why the user's own new password does not end that
//! The author may be the one who has set it.
//!
//! # Why the authors of an author count too
//! They may have signed in as that author.
//!
//! A holder of `*` is not among them: only operator rights are beyond theirs, see `non_operators` and [`trusted`]. Nor is the author of a credential
//! from before [`level::GUARDS`].

pub(crate) mod non_operators;
pub(crate) mod sources;
pub(crate) mod trusted;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{machine, ssh_key};
use crate::authority::{Caller, Me, is_allowed, permission};
use crate::federation::{LinkPolicy, identity};
use crate::guard::{Change, Diff};
use crate::mail::{ItemId, author};
use crate::openid::api_access::{self, Limit};
use crate::rows::tables;
use crate::{
    AccountId, Context, IdentityId, Principal, Read, Rejection, SessionId, Timestamp, UserId, directory,
    factor, level, openid,
};

/// The administrators without `*` who have set a credential of a user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Authors {
    pub principals: BTreeSet<Principal>,
    /// An application that acted for an administrator, or more principals than are stored.
    pub has_unknown: bool,
    /// When the first of them could sign in as the user.
    pub since: Timestamp,
    pub address: Address,
    /// Whether one of them may know a credential even if the first address is the owner's.
    pub has_secret: bool,
    /// The identity whose provider has verified the current address: its holder is the one who reads the email.
    pub verified_by: Option<IdentityId>,
    /// An identity that one of them may have connected. It has outlasted a promotion, because the rights were given to it.
    pub spared: Option<IdentityId>,
    /// Whether they have set a secret since the backup that is being restored.
    pub is_newer_than_backup: bool,
}

/// The administrators without `*` who may know a credential. Empty if a holder of `*` has set it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AuthorSet {
    pub principals: BTreeSet<Principal>,
    /// Somebody whom no row names.
    pub has_unknown: bool,
}

/// What the authors have to do with the user's email address, which can reset the password. In the order of growing doubt.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Address {
    Trusted,
    /// One of them entered it for the new user, and no directory has named it since.
    First,
    /// One of them may have changed it.
    Chosen,
}

/// What somebody has chosen for a user.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Chosen {
    /// A password, a factor or an SSH key.
    Secret,
    /// Another address.
    Address,
    /// The address of a new user. It is usually the owner's, and a directory can [confirm](confirm_first_address) that.
    FirstAddress,
    /// Another username. A directory that sends it back no longer shows by which login it has found the user.
    Name,
}

/// Somebody who sets a credential, and could not grant all rights.
#[derive(Clone, Copy)]
struct Author {
    principal: Principal,
    /// Whether an application acts for the principal.
    is_application: bool,
    /// Whether the principal itself counts. Behind an application, one with `*` does not.
    is_named: bool,
    /// Whether it holds `*`, and lacks only operator rights.
    is_trusted: bool,
}

pub(crate) const MAX_AUTHORS: usize = 16;

/// # Errors
/// [`Rejection::Damaged`] if the row cannot be read.
pub fn authors_of(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Option<Authors>, Rejection> {
    Ok(tables::CREDENTIAL_AUTHORS.get(rows, account, user.uuid().as_bytes())?.map(|row| row.value))
}

/// Whether the user has connected the identity, or an address that the user entered has linked it.
pub(super) fn is_own_identity(rows: &dyn Read, account: AccountId, user: UserId, id: IdentityId) -> bool {
    tables::OWN_IDENTITY.has(rows, account, &identity::key(user, id))
}

/// The credentials that a command has set.
pub(crate) fn find_chosen(diff: &Diff<'_>, level: u32) -> Result<BTreeSet<(UserId, Chosen)>, Rejection> {
    let mut secrets = Vec::new();
    secrets
        .extend(diff.of(&tables::PASSWORD)?.into_iter().filter(|one| !one.is_removed()).map(|one| one.key));
    secrets.extend(
        diff.of(&tables::AWAITED_PASSWORD)?.into_iter().filter(|one| !one.is_removed()).map(|one| one.key),
    );
    secrets.extend(diff.of(&tables::FACTOR)?.into_iter().filter(Change::is_added).map(|one| one.key));
    if level >= level::POSIX_ATTRIBUTES {
        for Change { key, before, after } in diff.of(&tables::USER_ATTRIBUTES)? {
            if ssh_key::is_added(&before.unwrap_or_default(), &after.unwrap_or_default()) {
                secrets.push(key);
            }
        }
    }

    let mut chosen = BTreeSet::new();
    for key in secrets {
        let user = key.first_chunk().map(|id| UserId::new(Uuid::from_bytes(*id)));
        chosen.insert((user.ok_or(Rejection::Damaged)?, Chosen::Secret));
    }
    for change in diff.of(&tables::USER)? {
        let Some(after) = change.after.filter(|after| after.email.is_some()) else { continue };
        let Some(before) = change.before else {
            chosen.insert((after.id, Chosen::FirstAddress));
            continue;
        };
        if !crate::is_same_address(level::GUARDS, before.email.as_ref(), after.email.as_ref()) {
            chosen.insert((after.id, Chosen::Address));
        } else if before.name != after.name {
            chosen.insert((after.id, Chosen::Name));
        }
    }
    Ok(chosen)
}

/// Stores the caller as the author of these credentials.
pub(crate) fn record_authors(
    context: &mut Context<'_>,
    chosen: &BTreeSet<(UserId, Chosen)>,
) -> Result<(), Rejection> {
    // An import sets hundreds, and has one caller.
    let mut known = None;
    for (user, chosen) in chosen.iter().copied() {
        match *context.caller {
            _ if chosen == Chosen::Name => doubt_first_address(context, user)?,
            Caller::SignedIn { principal, .. } if principal != Principal::User(user) => {
                let author = if let Some(author) = known { author } else { classify_caller(context)? };
                known = Some(author);
                record(context, user, author, chosen)?;
                trusted::record(context, user, (principal, author), chosen)?;
            }
            _ if chosen != Chosen::Address => {}
            // An author may be in the user's session.
            Caller::SignedIn { .. } | Caller::Anonymous => replace_address(context, user, Address::Chosen)?,
            Caller::System | Caller::KeyHolder(_) => trust_address(context, user)?,
        }
        non_operators::record_indirect(context, user, chosen)?;
    }
    Ok(())
}

/// The same for a link that an administrator has created, and may have used.
pub(crate) fn record_link_author(
    context: &mut Context<'_>,
    user: UserId,
    link: ItemId,
    chosen: Chosen,
) -> Result<(), Rejection> {
    let author = author::of(context.rows, context.account, link)?;
    author.map_or(Ok(()), |author| record_inviter(context, user, (link, &author), chosen))
}

/// The same for an invitation, which names its author itself.
pub(crate) fn record_inviter(
    context: &mut Context<'_>,
    user: UserId,
    (link, author): (ItemId, &Principal),
    chosen: Chosen,
) -> Result<(), Rejection> {
    if context.level < level::GUARDS || *author == Principal::User(user) {
        return Ok(());
    }
    let limit = author::limit_of(context.rows, context.account, link)?;
    let classified = classify_author(context, *author, limit.as_ref())?;
    record(context, user, classified, chosen)?;
    trusted::record(context, user, (*author, classified), chosen)?;

    for principal in
        author::list_former_co_authors(context.rows, context.account, (link, author), context.at)?
    {
        let former = Author { principal, is_application: false, is_named: true, is_trusted: false };
        record(context, user, Some(former), chosen)?;
    }

    let indirect = author::read_non_operators(context.rows, context.account, link)?;
    non_operators::record(context, user, &indirect, chosen)
}

/// `None` for an author who is trusted with any rights.
fn classify_author(
    context: &Context<'_>,
    principal: Principal,
    limit: Option<&Limit>,
) -> Result<Option<Author>, Rejection> {
    let (rows, account) = (&*context.rows, context.account);
    let is_application = limit.is_some_and(|limit| !limit.covers(permission::EVERYTHING));
    let holds_everything = match Me::of(rows, account, &principal) {
        Ok(me) => me.holds(permission::EVERYTHING)?,
        Err(Rejection::NotFound(_)) => false,
        Err(other) => return Err(other),
    };

    let is_trusted = holds_everything && !is_application;
    if directory::is_one(rows, account, &principal)
        || (is_trusted && !non_operators::includes(context, &principal)?)
    {
        return Ok(None);
    }

    let is_named = !is_application || (!holds_everything && context.level >= level::CREDENTIAL_REVIEWS);
    Ok(Some(Author { principal, is_application, is_named, is_trusted }))
}

fn classify_caller(context: &Context<'_>) -> Result<Option<Author>, Rejection> {
    let Caller::SignedIn { principal, session, .. } = *context.caller else { return Ok(None) };

    let limit = api_access::limit_of(context.rows, context.account, session)?;
    classify_author(context, principal, limit.as_ref())
}

/// The authors of a credential that the caller sets now.
pub(crate) fn of_caller(context: &Context<'_>) -> Result<AuthorSet, Rejection> {
    let mut authors = AuthorSet::default();
    if let Some(author) = classify_caller(context)?.filter(|author| !author.is_trusted) {
        authors.add_author(context, author)?;
    }
    Ok(authors)
}

/// The principal, and for a service account all who have set one of its credentials, whatever their rights.
pub(super) fn with_key_holders(context: &Context<'_>, principal: Principal) -> Result<AuthorSet, Rejection> {
    let mut all = AuthorSet::default();
    all.add(principal);
    if let Principal::Service(service) = principal {
        for author in machine::list_key_authors(context.rows, context.account, service, context.at)? {
            all.add(author);
        }
    }
    Ok(all)
}

/// Those who may be able to sign in as the principal.
pub(super) fn behind(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<AuthorSet, Rejection> {
    match principal {
        Principal::User(user) => {
            Ok(authors_of(rows, account, user)?.as_ref().map_or_default(Authors::to_set))
        }
        Principal::Service(service) => machine::authors_of_service(rows, account, service, now),
        Principal::Subject(_) => Ok(AuthorSet::default()),
    }
}

/// The same without those whose only way in is the one to which a provider has given the user's rights.
pub(crate) fn list_able_to_sign_in(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    now: Timestamp,
) -> Result<AuthorSet, Rejection> {
    let Principal::User(user) = principal else { return behind(rows, account, principal, now) };

    let authors = authors_of(rows, account, user)?.filter(Authors::may_know_credential);
    Ok(authors.as_ref().map_or_default(Authors::to_set))
}

/// The principal, and whoever is known to have set one of its credentials, or one of the application that has the session.
/// Holders of `*` count only for machine credentials.
pub(crate) fn list_behind(
    rows: &dyn Read,
    account: AccountId,
    principal: Principal,
    session: Option<SessionId>,
    now: Timestamp,
) -> Result<BTreeSet<Principal>, Rejection> {
    let mut all = list_able_to_sign_in(rows, account, principal, now)?.principals;
    all.insert(principal);
    if let Principal::Service(service) = principal {
        all.extend(machine::list_key_authors(rows, account, service, now)?);
    }

    if let Some(id) = session
        && let Some(own) = openid::session::find(rows, account, id)?
    {
        all.extend(machine::list_client_authors(rows, account, &own.client, now)?);
    }
    Ok(all)
}

/// Replaces the authors of the user's credentials by the caller, and whoever may have signed in as the caller.
pub(super) fn confirm(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    non_operators::confirm(context, user)?;
    trusted::confirm(context, user)?;

    let Some(authors) = authors_of(context.rows, context.account, user)? else { return Ok(()) };
    let by = of_caller(context)?;
    if by.is_empty() {
        return forget_authors(context, user);
    }
    store(context, user, &Authors { principals: by.principals, has_unknown: by.has_unknown, ..authors })
}

fn record(
    context: &mut Context<'_>,
    user: UserId,
    author: Option<Author>,
    chosen: Chosen,
) -> Result<(), Rejection> {
    if chosen == Chosen::Address && author.is_none_or(|author| author.is_trusted) {
        trust_address(context, user)?;
    }
    let Some(author) = author else { return Ok(()) };
    if author.is_trusted {
        let by = AuthorSet { principals: [author.principal].into(), has_unknown: false };
        return non_operators::record(context, user, &by, chosen);
    }

    let (rows, account) = (&*context.rows, context.account);
    let mut authors = authors_of(rows, account, user)?.unwrap_or_else(|| Authors::new(context.at));
    let mut all = authors.to_set();
    all.add_author(context, author)?;
    authors.principals = all.principals;
    authors.has_unknown = all.has_unknown;

    authors.verified_by.take_if(|_| chosen == Chosen::Address);
    authors.address = match chosen {
        Chosen::Address => Address::Chosen,
        Chosen::FirstAddress => authors.address.max(Address::First),
        Chosen::Secret | Chosen::Name => authors.address,
    };
    authors.has_secret |= chosen != Chosen::FirstAddress;
    tables::CREDENTIAL_AUTHORS.put(context.rows, account, user.uuid().as_bytes(), &authors)
}

/// Call this if the user's address comes from somebody who could give the user any rights.
pub(crate) fn trust_address(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    replace_address(context, user, Address::Trusted)
}

/// Call this if the provider of this identity has verified the user's current address.
pub(crate) fn note_verified(
    context: &mut Context<'_>,
    user: UserId,
    by: IdentityId,
) -> Result<(), Rejection> {
    let stored = authors_of(context.rows, context.account, user)?;
    let Some(authors) = stored.filter(Authors::may_read_email) else { return Ok(()) };
    store(context, user, &Authors { verified_by: Some(by), ..authors })
}

/// Call this if a directory names the user's current address as the owner's.
pub(crate) fn confirm_first_address(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    let stored = authors_of(context.rows, context.account, user)?;
    let Some(authors) = stored.filter(|authors| authors.address == Address::First) else { return Ok(()) };

    crate::provisioning::trust::trust_email(context, user)?;
    store(context, user, &Authors { address: Address::Trusted, verified_by: None, ..authors })
}

fn doubt_first_address(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    if authors_of(context.rows, context.account, user)?
        .is_some_and(|authors| authors.address == Address::First)
    {
        replace_address(context, user, Address::Chosen)?;
    }
    Ok(())
}

/// An author may have used the old address before it was replaced.
fn replace_address(context: &mut Context<'_>, user: UserId, address: Address) -> Result<(), Rejection> {
    non_operators::replace_address(context, user, address)?;

    let stored = authors_of(context.rows, context.account, user)?;
    let Some(authors) = stored.filter(|authors| authors.address != address || authors.verified_by.is_some())
    else {
        return Ok(());
    };
    distrust_linked_identities(context, user, &authors)?;

    store(context, user, &Authors { address, has_secret: true, verified_by: None, ..authors })
}

/// An author's address may have linked the author's account at a provider. So such identities count as connected by the user.
pub(super) fn distrust_linked_identities(
    context: &mut Context<'_>,
    user: UserId,
    authors: &Authors,
) -> Result<(), Rejection> {
    if !authors.may_read_email() {
        return Ok(());
    }

    for (one, provider) in identity::of_user(context.rows, context.account, user)? {
        let links_by_address = provider.link == LinkPolicy::VerifiedEmail && provider.ldap().is_none();
        if links_by_address && authors.since <= one.created_at {
            tables::OWN_IDENTITY.put(context.rows, context.account, &identity::key(user, one.id), &())?;
        }
    }
    Ok(())
}

/// Call this after an email has reset the password. The authors stay while they may have another way in.
pub(crate) fn forget_after_reset(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    non_operators::forget_if_locked_out(context, user)?;
    trusted::forget(context, user)?;

    let (rows, account) = (&*context.rows, context.account);
    let Some(authors) = authors_of(rows, account, user)? else { return Ok(()) };

    let has_factor = factor::list(rows, account, user)?.iter().any(|one| authors.since <= one.created_at);
    let is_suspect = |one: &identity::Identity| {
        authors.since <= one.created_at && is_own_identity(rows, account, user, one.id)
    };
    let has_identity = identity::stored(rows, account, user)?.iter().any(is_suspect);
    if authors.address == Address::Chosen || has_factor || has_identity || ssh_key::has_any(context, user)? {
        return Ok(());
    }

    store(context, user, &Authors { has_secret: false, spared: None, ..authors })
}

/// Deletes authors who have no way in any more.
pub(super) fn store(context: &mut Context<'_>, user: UserId, authors: &Authors) -> Result<(), Rejection> {
    let is_needed = authors.has_secret || authors.may_read_email() || authors.spared.is_some();
    tables::CREDENTIAL_AUTHORS.set(
        context.rows,
        context.account,
        user.uuid().as_bytes(),
        is_needed.then_some(authors),
    )
}

pub(super) fn forget_authors(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::CREDENTIAL_AUTHORS.set(context.rows, context.account, user.uuid().as_bytes(), None)
}

/// For a deleted user.
pub(crate) fn forget_user(context: &mut Context<'_>, user: UserId) -> Result<(), Rejection> {
    tables::REPAIR_STEP.set(context.rows, context.account, user.uuid().as_bytes(), None)?;
    non_operators::forget(context, user)?;
    trusted::forget(context, user)?;
    forget_authors(context, user)
}

impl Authors {
    const fn new(since: Timestamp) -> Self {
        Self {
            principals: BTreeSet::new(),
            has_unknown: false,
            since,
            address: Address::Trusted,
            has_secret: false,
            verified_by: None,
            spared: None,
            is_newer_than_backup: false,
        }
    }

    /// The same authors, who may also have the ways in of `others`.
    pub(super) fn with_ways_of(self, others: Option<&Self>) -> Self {
        let Some(others) = others else { return self };
        Self { since: self.since.min(others.since), address: self.address.max(others.address), ..self }
    }

    /// Whether the user's address may be a mailbox of one of them.
    pub fn may_read_email(&self) -> bool {
        self.address != Address::Trusted
    }

    /// Whether one of them may have a way in to which no provider has given the user's rights.
    pub fn may_know_credential(&self) -> bool {
        self.has_secret || (self.may_read_email() && self.verified_by.is_none())
    }

    /// Whether all of them may take the user over now.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn outrank(&self, rows: &dyn Read, account: AccountId, user: UserId) -> Result<bool, Rejection> {
        self.to_set().outrank(rows, account, Principal::User(user))
    }

    pub(super) fn to_set(&self) -> AuthorSet {
        AuthorSet { principals: self.principals.clone(), has_unknown: self.has_unknown }
    }
}

impl AuthorSet {
    /// For a credential from before its authors were recorded.
    pub(super) const UNKNOWN: Self = Self { principals: BTreeSet::new(), has_unknown: true };

    pub fn is_empty(&self) -> bool {
        self.principals.is_empty() && !self.has_unknown
    }

    /// Whether all of them may take the principal over now.
    pub(super) fn outrank(
        &self,
        rows: &dyn Read,
        account: AccountId,
        target: Principal,
    ) -> Result<bool, Rejection> {
        for author in &self.principals {
            if !is_allowed(Me::of(rows, account, author).and_then(|me| me.outrank(&target)))? {
                return Ok(false);
            }
        }
        Ok(!self.has_unknown)
    }

    pub(super) fn merge(&mut self, other: &Self) {
        self.has_unknown |= other.has_unknown;
        for principal in &other.principals {
            self.add(*principal);
        }
    }

    fn add_author(&mut self, context: &Context<'_>, author: Author) -> Result<(), Rejection> {
        self.has_unknown |= author.is_application;
        if author.is_named {
            self.add(author.principal);
        }
        self.merge(&behind(context.rows, context.account, author.principal, context.at)?);
        Ok(())
    }

    fn add(&mut self, author: Principal) {
        if self.principals.len() < MAX_AUTHORS {
            self.principals.insert(author);
        }
        self.has_unknown |= !self.principals.contains(&author);
    }
}
