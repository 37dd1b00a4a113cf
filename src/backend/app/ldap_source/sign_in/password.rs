//! Decides about the password of a person whose entry was found.

use super::{SignIn, has_own_password};
use crate::app::ldap_source::Error;
use crate::app::ldap_source::entries::Person;
use crate::app::ldap_source::password::Bound;
use crate::app::{Failure, Renewal, Request};
use crate::auth::password::Password;
use crate::domain::directory::ldap::{self, LdapProof, LdapSourceCommand, Restriction, Skip};
use crate::domain::federation::ProviderUrl;
use crate::domain::{Action, PasswordHash, UserId, lockout, user};

/// What the LDAP providers of an account say about a login and a password.
pub(in crate::app) enum Verdict {
    /// No entry has this login, or it cannot be a user.
    Unknown,
    Wrong(Option<UserId>),
    Disabled(UserId),
    /// The password is right, but must be changed in the directory first.
    Expired(Option<UserId>, Option<ProviderUrl>),
    /// The same, and it can be changed here. The proof is good for nothing else.
    Changeable(LdapProof),
    /// The directory keeps the user out, whatever the password was.
    Denied(Option<UserId>, Restriction),
    Right(LdapProof),
    /// The entry's user has a password here, which decides. The sign-in begins again with this login.
    Local(String),
}

impl SignIn<'_> {
    pub(super) async fn check_password(
        &mut self,
        person: &Person,
        password: &Password,
    ) -> Result<Verdict, Error> {
        let known = self.user_of(person)?;
        if let Some(id) = known {
            let (view, account) = (self.app.cluster.view(), self.account);
            if has_own_password(&view, account, id)? {
                let user = user::find(&view, account, id)?;
                return Ok(user.map_or(Verdict::Unknown, |row| Verdict::Local(row.value.login())));
            }
            // The server would count the guess too, and lock the user out of everything else.
            if lockout::is_locked_for(&view, account, id, &self.request.origin, self.app.now(&view))? {
                return Ok(Verdict::Wrong(known));
            }
        } else if let Some(skip @ (Skip::NotCreated | Skip::DomainNotAllowed | Skip::Ended(_))) =
            self.writer.preview(person)?.skip
        {
            // No lockout here would ever protect this entry from guesses.
            return Ok(self.deny(&skip.to_string()).await);
        }

        let verdict = match self.bind(person, password).await? {
            Bound::Right => return self.admit(person, Some(password)).await,
            Bound::Wrong => Verdict::Wrong(known),
            Bound::Denied(restriction) => Verdict::Denied(known, restriction),
            Bound::Expired => match self.find_renewal().await? {
                // The change comes after MFA, about which the user and its groups decide.
                Renewal::Here(_) => return self.admit(person, None).await,
                Renewal::Elsewhere(url) => Verdict::Expired(known, url),
            },
        };
        // The password may have been reset.
        if known.is_some() {
            self.store(person).await?;
        }
        Ok(verdict)
    }

    /// Stores a person whose password is right. `password` is `None` if it has expired.
    async fn admit(&mut self, person: &Person, password: Option<&Password>) -> Result<Verdict, Error> {
        let (account, uid) = (self.account, self.provider.uid);
        let known = self.user_of(person)?;
        for (id, subject) in self.writer.read(|rows| ldap::name_holders(rows, account, uid, &person.entry))? {
            // The name may have passed to this person since the last sync.
            if Some(id) != known {
                self.refresh(id, &subject).await?;
            }
        }
        let skip = self.store(person).await?;
        let Some(id) = self.user_of(person)? else {
            return Ok(self.deny(&skip.map_or_default(|skip| skip.to_string())).await);
        };
        self.store_groups(id, person).await?;
        let found = self.writer.read(|rows| user::find(rows, account, id))?.map(|row| row.value);
        let Some(user) = found.filter(user::User::is_active) else { return Ok(Verdict::Disabled(id)) };
        // A newer password that was stored during the bind has revoked this one.
        let version = self.writer.read(|rows| ldap::password_version(rows, account, id))?;
        if version != Some(person.entry.password_version)
            && version != ldap::password_version(&self.writer.start, account, id)?
        {
            return Ok(Verdict::Wrong(Some(id)));
        }
        let proof = LdapProof { provider: uid, user: id, epoch: user.epoch, wants_more: false };
        let Some(password) = password else { return Ok(Verdict::Changeable(proof)) };

        // The password from before a reset must not become the user's own.
        let ldap = self.server.ldap;
        if ldap.migrates_passwords && !person.may_have_two_passwords(ldap, self.server.now()) {
            let hasher = self.app.hasher.for_account(account);
            let password = PasswordHash::new(hasher.hash(password.clone()).await.map_err(Failure::from)?);
            let command =
                LdapSourceCommand::MigratePassword { provider: self.provider.reference(), proof, password };
            let own = Request::once(self.request.deadline, self.request.origin.clone());
            self.app.execute_as_system_for(account, Action::LdapSource(command), &own).await?;
            if has_own_password(&self.app.cluster.view(), account, id)? {
                return Ok(Verdict::Local(user.login()));
            }
        }
        Ok(Verdict::Right(proof))
    }
}
