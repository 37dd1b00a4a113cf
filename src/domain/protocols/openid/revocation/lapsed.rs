//! Finds the credentials that the rules reject, page by page, and stores that they have ended.

use std::collections::BTreeSet;

use uuid::Uuid;

use crate::access_policy::{self, sessions as policy_sessions};
use crate::credential::{Basis, Lapse};
use crate::federation::sessions::{self as provider_sessions, Lost};
use crate::group::nested;
use crate::ldap::app_password::{self, AppPassword};
use crate::openid::access::{self, Denial};
use crate::openid::assurance::Assurance;
use crate::openid::client::ClientId;
use crate::openid::client_case::ClientCase;
use crate::openid::logout::{self, Scope, Target, TargetKey};
use crate::openid::session::{self as client_session, SessionProof};
use crate::rows::{Page, tables};
use crate::session::{self, Session};
use crate::{
    AccountId, Context, IdentityId, Principal, Read, Rejection, SessionId, Timestamp, UserId, level,
};

/// The most rows of a table that a command reads for a sweep, or for one principal.
const PAGE: usize = 500;
/// Each row is judged by all groups of its principal. A search ends early once it has met this many.
const MAX_GROUPS: usize = 50_000;

/// What the rules reject, although its rows do not say so yet.
#[derive(Default)]
pub(super) struct Lapsed {
    /// Users who may no longer use an application. Their sessions here may have expired long ago.
    users: BTreeSet<(UserId, ClientId)>,
    /// The same for single sign-ins, which are too weak by now.
    sign_ins: BTreeSet<TargetKey>,
    sessions: Vec<SessionId>,
    /// These stay until a `max_age` ends them.
    ends: Vec<(SessionId, Timestamp)>,
    /// Identities that their provider no longer accepts.
    identities: BTreeSet<(UserId, IdentityId)>,
    /// These stay, without the MFA of a provider that is no longer trusted with it.
    proofs: Vec<(SessionId, SessionProof)>,
    app_passwords: Vec<(UserId, AppPassword)>,
}

/// Applies the rules in some rows to the credentials in them.
pub(super) struct Search<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    level: u32,
    now: Timestamp,
    read: usize,
    groups: usize,
    found: Lapsed,
}

impl<'r> Search<'r> {
    pub(super) fn new(rows: &'r dyn Read, account: AccountId, now: Timestamp) -> Result<Self, Rejection> {
        Ok(Self { rows, account, level: level::of(rows)?, now, read: 0, groups: 0, found: Lapsed::default() })
    }

    pub(super) fn finish(self) -> Lapsed {
        self.found
    }

    /// Stops after about `max_rows`. Returns whether it has read all.
    pub(super) fn read_principals(
        &mut self,
        principals: &[Principal],
        max_rows: usize,
    ) -> Result<bool, Rejection> {
        let mut is_complete = true;
        for principal in principals.iter().collect::<BTreeSet<_>>() {
            if self.read >= max_rows || self.is_exhausted() {
                return Ok(false);
            }
            is_complete &= self.read_principal(principal)?;
        }
        Ok(is_complete)
    }

    /// Returns whether one page had all that the principal has.
    pub(super) fn read_principal(&mut self, principal: &Principal) -> Result<bool, Rejection> {
        self.read += 1;
        let more_targets = match principal {
            Principal::User(user) => self.read_targets(user.uuid().as_bytes(), None)?,
            Principal::Service(_) | Principal::Subject(_) => None,
        };
        let more_sessions = self.read_sessions(&principal.key(), None)?;
        Ok(more_targets.is_none() && more_sessions.is_none())
    }

    /// Like the next two, this returns the last key if there may be more.
    pub(super) fn read_targets(
        &mut self,
        prefix: &[u8],
        after: Option<&[u8]>,
    ) -> Result<Option<Vec<u8>>, Rejection> {
        let page = tables::LOGOUT_TARGET.scan(self.rows, self.account, prefix, after, PAGE)?;
        for (key, row) in &page {
            let target = TargetKey::from_bytes(key).ok_or(Rejection::Damaged)?;
            self.count_groups(&Principal::User(target.user))?;
            self.check_target(target, &row.value)?;
            if self.is_exhausted() {
                return Ok(Some(key.clone()));
            }
        }
        Ok(self.count(page))
    }

    pub(super) fn read_sessions(
        &mut self,
        prefix: &[u8],
        after: Option<&[u8]>,
    ) -> Result<Option<Vec<u8>>, Rejection> {
        let page = tables::PRINCIPAL_SESSION.scan(self.rows, self.account, prefix, after, PAGE)?;
        for (key, _) in &page {
            let id = SessionId::new(Uuid::from_bytes(*key.last_chunk().ok_or(Rejection::Damaged)?));
            let found = session::find(self.rows, self.account, id)?.map(|row| row.value);
            if let Some(open) = found.filter(|one| one.ended_at.is_none() && self.now < one.expires_at) {
                self.count_groups(&open.principal)?;
                self.check_session(&open)?;
            }
            if self.is_exhausted() {
                return Ok(Some(key.clone()));
            }
        }
        Ok(self.count(page))
    }

    /// An app password that an access rule or required MFA rejects only pauses, so that is not stored.
    pub(super) fn read_app_passwords(&mut self, after: Option<&[u8]>) -> Result<Option<Vec<u8>>, Rejection> {
        let (rows, account) = (self.rows, self.account);
        let page = tables::APP_PASSWORD.scan(rows, account, &[], after, PAGE)?;
        for (key, row) in &page {
            let user = UserId::new(Uuid::from_bytes(*key.first_chunk().ok_or(Rejection::Damaged)?));
            let Some(via) = row.value.via else { continue };

            let assurance = row.value.current_assurance(rows, account, user)?;
            if !provider_sessions::is_admitted(rows, account, user, via)? {
                self.found.identities.insert((user, via.identity));
            } else if assurance != row.value.assurance {
                self.found.app_passwords.push((user, AppPassword { assurance, ..row.value.clone() }));
            }
        }
        Ok(self.count(page))
    }

    fn count<V>(&mut self, mut page: Page<V>) -> Option<Vec<u8>> {
        self.read += page.len();
        let is_full = page.len() == PAGE;
        page.pop().filter(|_| is_full).map(|(key, _)| key)
    }

    /// Groups, and not lookups or time, because all nodes must end the page at the same row.
    fn count_groups(&mut self, principal: &Principal) -> Result<(), Rejection> {
        if self.level >= level::WEIGHED_SWEEPS {
            self.groups += nested::all_groups_of(self.rows, self.account, principal)?.ids().count();
        }
        Ok(())
    }

    const fn is_exhausted(&self) -> bool {
        self.groups >= MAX_GROUPS
    }

    fn check_target(&mut self, key: TargetKey, target: &Target) -> Result<(), Rejection> {
        let (rows, account) = (self.rows, self.account);
        if let Some(rule) = access::of(rows, account, &key.client)?
            && rule.admits(rows, account, &Principal::User(key.user))?.is_none()
        {
            self.found.users.insert((key.user, key.client));
        } else if let Some(terms) = &target.terms
            && Basis::of_logout_target(rows, account, &key, terms)?
                .lapse(rows, account, self.now)?
                .is_some_and(|lapse| lapse != Lapse::Ended)
        {
            self.found.sign_ins.insert(key);
        }
        Ok(())
    }

    fn check_session(&mut self, open: &Session) -> Result<(), Rejection> {
        let (rows, account) = (self.rows, self.account);
        if self.level < level::GUARDS {
            self.found.sessions.extend(self.denial_by_access_rules(open)?.map(|_| open.id));
            return Ok(());
        }

        match session::judge(rows, account, open, self.now)? {
            Err(Lapse::Ended) => {}
            Err(_) => self.found.sessions.push(open.id),
            Ok(_) => {
                if open.method.via().is_some() {
                    let weakened = client_session::weakened_proof(rows, account, open.id)?;
                    self.found.proofs.extend(weakened.map(|proof| (open.id, proof)));
                }
                let earlier_end = self.find_earlier_end(open)?;
                self.found.ends.extend(earlier_end.map(|end| (open.id, end)));
            }
        }
        Ok(())
    }

    /// The end that policies give a session, if its rows have a later one.
    fn find_earlier_end(&self, open: &Session) -> Result<Option<Timestamp>, Rejection> {
        let (rows, account) = (self.rows, self.account);
        if !access_policy::has_any(rows, account) {
            return Ok(None);
        }
        let Some(own) = client_session::find(rows, account, open.id)? else { return Ok(None) };

        let stored = policy_sessions::terms_of(rows, account, open.id)?.cap(open.expires_at);
        let verdict = ClientCase::of_session(rows, account, open, &own, self.now)?.verdict(rows, account)?;
        Ok(verdict.ends_at.filter(|end| *end < stored))
    }

    /// All that earlier releases store.
    fn denial_by_access_rules(&self, open: &Session) -> Result<Option<Denial>, Rejection> {
        let (rows, account) = (self.rows, self.account);
        let Some(own) = client_session::find(rows, account, open.id)? else { return Ok(None) };
        let reached = Assurance::of(&client_session::factors(rows, account, open.id)?);
        access::denial_by_rules(rows, account, &open.principal, (&own.client, &own.resources), reached)
    }
}

impl Lapsed {
    pub(super) fn store(self, context: &mut Context<'_>) -> Result<(), Rejection> {
        for (user, client) in self.users {
            logout::notify(context, Scope::Consent(user, client))?;
        }
        for key in self.sign_ins {
            logout::notify(context, Scope::Revoked(key))?;
        }
        for id in self.sessions {
            session::end_and_notify(context, id)?;
        }

        for (id, end) in self.ends {
            policy_sessions::shorten(context, id, end)?;
        }
        for (id, proof) in self.proofs {
            client_session::show(context, id, &proof)?;
        }
        for (user, password) in self.app_passwords {
            app_password::save(context, user, &password)?;
        }
        for (user, identity) in self.identities {
            provider_sessions::end_those(context, user, Lost::Identity(identity))?;
        }
        Ok(())
    }
}
