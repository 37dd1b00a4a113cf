//! Recovers a user after a takeover, and finds what the administrator still has to do.

use conclave_cluster::state::View;

use super::passwords::WantedPassword;
use super::{App, Caller, Failure, Request};
use crate::domain::credential::recovery;
use crate::domain::directory::ldap;
use crate::domain::federation::{exclusive, identity};
use crate::domain::ldap::app_password;
use crate::domain::openid::consent;
use crate::domain::user::{self, User, UserChanges, UserCommand};
use crate::domain::{
    AccountId, Action, Email, Principal, Read, Rejection, Timestamp, UserId, factor, session,
};

/// The credentials that a recovery revokes, apart from the password and email links.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Credentials {
    pub sessions: usize,
    /// Without recovery codes, which go with them.
    pub factors: usize,
    pub identities: usize,
    pub app_passwords: usize,
    pub devices: usize,
    pub consents: usize,
}

/// The password of a user after a recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PasswordState {
    Set,
    LinkSent,
    /// The user has none, and has got no link.
    Missing,
    /// An LDAP directory has it, so the intruder may still know it.
    InDirectory,
    /// The user signs in only at an exclusive provider.
    AtProvider,
}

/// What a recovery cannot do itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NextStep {
    EnableUser,
    CreatePasswordLink,
    SetPassword,
    ResetDirectoryPassword,
    SecureProviderAccounts,
    ReviewAuditLog,
}

/// The result of [`App::recover_user`].
#[derive(Clone, Debug)]
pub struct Recovered {
    pub revision: u64,
    pub user: User,
    pub revoked: Credentials,
    pub password_state: PasswordState,
    pub next_steps: Vec<NextStep>,
}

impl App {
    /// Revokes all credentials of a user. `email` is the owner's address.
    ///
    /// # Errors
    /// [`Failure::WeakPassword`] only if the caller may recover the user: a broken rule reveals data of the user.
    pub async fn recover_user(
        &self,
        caller: &Caller,
        id: UserId,
        email: Option<Email>,
        password: Option<WantedPassword>,
        request: &Request,
    ) -> Result<Recovered, Failure> {
        let account = caller.account();
        let before = self.rows_for(request).await?;

        let mut hash = None;
        if let Some(wanted) = password {
            self.must_be_allowed(&before, caller, &bare_recovery(id))?;
            let changes = UserChanges { email: email.clone(), ..UserChanges::default() };
            hash = Some(self.accepted(&before, account, id, wanted, &changes, None).await?.0);
        }
        let has_password = hash.is_some();

        let action = Action::User(UserCommand::Recover { user: id, email, password: hash });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;

        let user = user::find(&done.view, account, id)?.ok_or(Rejection::Damaged)?.value;
        let revoked = Credentials::count(&before, account, id, self.now(&before))?;
        let password_state = PasswordState::of(&done.view, account, &user, has_password)?;
        let next_steps = list_next_steps(&user, password_state, revoked.identities > 0);
        Ok(Recovered { revision: done.revision, user, revoked, password_state, next_steps })
    }
}

/// A recovery without new values. It requires the same permissions as any other.
pub const fn bare_recovery(user: UserId) -> Action {
    Action::User(UserCommand::Recover { user, email: None, password: None })
}

impl Credentials {
    /// # Errors
    /// [`Rejection::Damaged`] if a row cannot be read.
    pub fn count(
        rows: &dyn Read,
        account: AccountId,
        user: UserId,
        now: Timestamp,
    ) -> Result<Self, Rejection> {
        let factors = factor::list(rows, account, user)?;
        Ok(Self {
            sessions: session::list(rows, account, &Principal::User(user), now)?.len(),
            factors: factors.iter().filter(|factor| factor.codes_left().is_none()).count(),
            identities: identity::of_user(rows, account, user)?.len(),
            app_passwords: app_password::list(rows, account, user)?.len(),
            devices: factor::devices_of(rows, account, user, now)?.len(),
            consents: consent::list(rows, account, user)?.len(),
        })
    }
}

impl PasswordState {
    fn of(rows: &View, account: AccountId, user: &User, was_set: bool) -> Result<Self, Rejection> {
        Ok(if ldap::password_holder(rows, account, user.id)?.is_some() {
            Self::InDirectory
        } else if exclusive::applies_to(rows, account, user.id)? {
            Self::AtProvider
        } else if was_set {
            Self::Set
        } else if recovery::can_send_link(rows, account, user)? {
            Self::LinkSent
        } else {
            Self::Missing
        })
    }
}

impl NextStep {
    /// A stable name for programs.
    pub const fn code(self) -> &'static str {
        match self {
            Self::EnableUser => "enable_user",
            Self::CreatePasswordLink => "create_password_link",
            Self::SetPassword => "set_password",
            Self::ResetDirectoryPassword => "reset_directory_password",
            Self::SecureProviderAccounts => "secure_provider_accounts",
            Self::ReviewAuditLog => "review_audit_log",
        }
    }

    pub const fn message(self) -> &'static str {
        match self {
            Self::EnableUser => "Enable the user, who is still disabled.",
            Self::CreatePasswordLink => {
                "No email was sent: create a password reset link, and pass it on to the owner."
            }
            Self::SetPassword => {
                "The user has no email address: set a password, and pass it on to the owner."
            }
            Self::ResetDirectoryPassword => {
                "Reset the password in the LDAP directory: until then, the old one still signs in."
            }
            Self::SecureProviderAccounts => {
                "Secure the user's accounts at identity providers: whoever controls one may be linked again."
            }
            Self::ReviewAuditLog => {
                "Review the audit log for users, keys and applications that the intruder created."
            }
        }
    }
}

fn list_next_steps(user: &User, state: PasswordState, had_identities: bool) -> Vec<NextStep> {
    let is_missing = state == PasswordState::Missing;
    let steps = [
        (state == PasswordState::InDirectory, NextStep::ResetDirectoryPassword),
        (had_identities || state == PasswordState::AtProvider, NextStep::SecureProviderAccounts),
        (!user.is_active(), NextStep::EnableUser),
        (is_missing && user.email.is_some(), NextStep::CreatePasswordLink),
        (is_missing && user.email.is_none(), NextStep::SetPassword),
        (true, NextStep::ReviewAuditLog),
    ];
    steps.into_iter().filter_map(|(applies, step)| applies.then_some(step)).collect()
}
