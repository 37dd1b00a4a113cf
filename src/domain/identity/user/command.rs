//! The commands about users that are not flat variants of [`crate::Action`].

use serde::{Deserialize, Serialize};

use super::attributes::{self, Attributes};
use crate::PasswordHash;
use crate::authority::{Me, permission};
use crate::credential::recovery;
use crate::mail::first_password;
use crate::rule::{Audited, Callers, Effect, Logins, Rule, Spec};
use crate::{Context, Email, Label, Principal, Rejection, Reply, RoleName, UserId, UserName, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UserCommand {
    /// Replaces all attributes of the user.
    SetAttributes {
        user: UserId,
        attributes: Attributes,
    },
    CreatePasswordless(PasswordlessUser),
    /// Emails a user without a password a link to choose one.
    SendFirstPassword {
        user: UserId,
    },
    /// Revokes all credentials of a user after a takeover. `email` is the owner's address.
    Recover {
        user: UserId,
        email: Option<Email>,
        password: Option<PasswordHash>,
    },
}

/// A new user who signs in without a password, or chooses one later.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PasswordlessUser {
    pub id: UserId,
    pub name: Option<UserName>,
    pub email: Option<Email>,
    pub first_name: Option<Label>,
    pub last_name: Option<Label>,
    pub roles: Vec<RoleName>,
}

impl Rule for UserCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetAttributes { .. } => Spec::new(level::ATTRIBUTES, Callers::SignedIn),
            Self::CreatePasswordless(_) | Self::SendFirstPassword { .. } => {
                Spec::new(level::ONBOARDING, Callers::SignedIn)
            }
            Self::Recover { .. } => Spec::new(level::GUARDS, Callers::SignedIn),
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::SetAttributes { user, .. } => attributes::may_set(me, *user),
            Self::CreatePasswordless(new) => {
                me.need(permission::WRITE_USERS)?;
                me.give_new(&new.roles)
            }
            // The link goes to the user's own address, like one that anybody can request.
            Self::SendFirstPassword { .. } => me.need(permission::WRITE_USERS),
            // An intruder would use it to lock the owner out.
            Self::Recover { user, .. } if me.is(*user) => {
                Err(Rejection::Forbidden("another administrator".to_owned()))
            }
            Self::Recover { user, .. } => me.take_over_user(*user),
        }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        match self {
            Self::SetAttributes { user, attributes } => {
                Ok(attributes::of(context.rows, context.account, *user)? != *attributes)
            }
            Self::CreatePasswordless(new) => Ok(!new.roles.is_empty()),
            Self::SendFirstPassword { .. } => Ok(false),
            Self::Recover { .. } => Ok(true),
        }
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetAttributes { user, .. } => vec![Effect::Changes(Audited::Attributes(*user))],
            Self::CreatePasswordless(new) => vec![Effect::CreatesLogin(new.login())],
            Self::Recover { user, email, .. } => {
                let login = Logins { user: *user, name: None, email: email.as_ref() };
                let mut effects = vec![
                    Effect::TakesControlOf(*user),
                    Effect::ChangesCredentialOf(*user),
                    Effect::SetsLogin(login),
                ];
                effects.extend(email.iter().map(Effect::SendsEmailTo));
                effects
            }
            Self::SendFirstPassword { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetAttributes { user, attributes } => attributes::set(context, *user, attributes),
            Self::CreatePasswordless(new) => super::insert(context, new, None, false),
            Self::SendFirstPassword { user } => first_password::send(context, *user),
            Self::Recover { user, email, password } => {
                recovery::recover(context, *user, email.as_ref(), password.as_ref())
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetAttributes { user, .. } => ("user.set-attributes", Principal::User(*user).to_string()),
            Self::CreatePasswordless(new) => ("user.create", Principal::User(new.id).to_string()),
            Self::SendFirstPassword { user } => ("password-link.send", Principal::User(*user).to_string()),
            Self::Recover { user, .. } => ("recovery.complete", Principal::User(*user).to_string()),
        }
    }
}
