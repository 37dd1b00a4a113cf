//! Finds, creates, updates and deactivates users.

use serde_json::{Value, json};

use super::exchange::{Rejection, Written};
use super::field::assign;
use super::search::filter_query;
use super::user::{is_same_name, read_active};
use super::{Client, Error, Field, RemoteUser, Transport, User};
use crate::{Object, ResourceType};

pub(super) const USERS: ResourceType = ResourceType::User;

/// What the application has shown after it accepted a deactivation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deactivation {
    /// The account, with `active: false`.
    Inactive,
    /// The account, without `active`.
    WithoutActive,
    /// 404 for its ID, while searches work.
    Gone,
    /// A read of the account fails, although the application is up.
    Unreadable,
}

/// An account after an accepted change.
enum Seen {
    Account(Object),
    Gone,
    Nothing,
}

impl<T: Transport> Client<T> {
    /// The user with this `userName`, or with [`User::match_email`] if there is one. `None` proves that there is no such user.
    pub async fn find_user(
        &mut self,
        user_name: &str,
        match_email: Option<&str>,
    ) -> Result<Option<RemoteUser>, Error> {
        let (attribute, field, sought) = match match_email {
            None => ("userName", Field::USER_NAME, user_name),
            // Slack has its own name for this filter.
            Some(email) if self.dialect.matches_by_email() => ("email", Field::EMAIL, email),
            Some(email) => ("emails.value", Field::EMAIL, email),
        };
        let page = self.list(USERS, &filter_query(attribute, sought)).await?;

        if page.resources.iter().any(|user| Field::USER_NAME.read(user).is_empty()) {
            return Err(Error::rejected("The application has listed a user without userName."));
        }
        let found = page.select(|user| field.read(user).iter().any(|text| is_same_name(text, sought)))?;
        found.map(RemoteUser::parse).transpose()
    }

    pub async fn get_user(&mut self, id: &str) -> Result<RemoteUser, Error> {
        RemoteUser::parse(self.read(USERS, id).await?.object)
    }

    /// Creates an active user. After [`Error::Conflict`] or an error that is not [definite](Error::is_definite), search again.
    pub async fn create_user(&mut self, user: &User) -> Result<RemoteUser, Error> {
        let mut resource = Object::new();
        user.merge_into(&mut resource);

        if let Some(created) = self.post(USERS, resource).await? {
            return RemoteUser::parse(created).map_err(Error::into_uncertain);
        }
        let found =
            self.find_user(user.user_name(), user.match_email()).await.map_err(Error::into_uncertain)?;
        found.ok_or_else(|| {
            Error::rejected("The application has accepted the user, but does not list them.").into_uncertain()
        })
    }

    /// Activates the user, and sets or clears all attributes of `user`. Others keep their values. Returns the account if the
    /// application shows it: see [`RemoteUser::find_excess_grant`].
    ///
    /// If that fails, each attribute that may grant something is still sent, so that no invalid name holds back a demotion.
    pub async fn update_user(&mut self, id: &str, user: &User) -> Result<Option<RemoteUser>, Error> {
        let result = self.change_user(id, Change::Update(user)).await;
        if matches!(result, Err(Error::Rejected { .. } | Error::Conflict { .. } | Error::Uncertain { .. })) {
            self.send_grants(id, user).await?;
        }

        match result? {
            Seen::Account(shown) => RemoteUser::parse(shown).map(Some),
            Seen::Gone | Seen::Nothing => Ok(None),
        }
    }

    /// Sets `active` to false and changes nothing else, so that no invalid value can prevent it.
    ///
    /// After [`Error::NotFound`], search for the user: they may exist under a new ID.
    pub async fn deactivate_user(&mut self, id: &str) -> Result<Deactivation, Error> {
        Ok(match self.change_user(id, Change::Deactivation).await? {
            Seen::Account(user) if read_active(&user) == Some(false) => Deactivation::Inactive,
            Seen::Account(_) => Deactivation::WithoutActive,
            Seen::Gone => Deactivation::Gone,
            Seen::Nothing => Deactivation::Unreadable,
        })
    }

    /// Fails only if another attempt should follow soon.
    async fn send_grants(&mut self, id: &str, user: &User) -> Result<(), Error> {
        let mut parts = user.split_grants();
        if parts.is_empty() {
            return Ok(());
        }
        match self.get_user(id).await {
            // Each part would activate the account, with its old values.
            Ok(shown) if shown.active() == Some(false) => return Ok(()),
            Ok(shown) => parts.retain(|part| !shown.shows(part)),
            Err(error) if error.is_definite() => {}
            Err(error) => return Err(error),
        }

        let mut result = Ok(());
        for part in &parts {
            match self.change_user(id, Change::Update(part)).await {
                Ok(_) | Err(Error::Rejected { .. } | Error::Conflict { .. }) => {}
                Err(error @ Error::Uncertain { .. }) => result = Err(error),
                Err(error) => return Err(error),
            }
        }
        result
    }

    /// Sends a PATCH. If the application has none, rejects its form or ignores it, sends the same change as a PUT.
    async fn change_user(&mut self, id: &str, change: Change<'_>) -> Result<Seen, Error> {
        let patched = self.patch(USERS, id, change.operations()).await?;
        let patch_rejection = match self.show_change(id, change, patched).await? {
            Ok(Seen::Account(user)) if change.is_missing_in(&user) => None,
            Ok(seen) => return Ok(seen),
            Err(rejection) if rejection.is_about_form() => Some(rejection),
            Err(rejection) => return Err(rejection.into_error()),
        };

        let mut resource = self.read(USERS, id).await?;
        let may_be_active = read_active(&resource.object) != Some(false);
        change.merge_into(&mut resource.object);

        let replaced = self.put(USERS, id, resource).await?;
        match self.show_change(id, change, replaced).await? {
            // Values that differ after a PUT are ones that the application rewrites or keeps.
            Ok(Seen::Account(user)) => change.check_active(&user).map(|()| Seen::Account(user)),
            Ok(seen) => Ok(seen),
            // The application has no PUT, and the first error says more.
            Err(rejection) if rejection.is_about_method() => Err(match patch_rejection {
                // The account was just read, so a 404 does not say that it is gone.
                Some(first) if may_be_active => first.into_error(),
                Some(first) => self.explain(USERS, first).await,
                None => Error::rejected("The application has accepted the change, but has not made it."),
            }),
            Err(rejection) => Err(rejection.into_error()),
        }
    }

    /// Reads the user if a change got 204 or a partial response, because an application may ignore it.
    async fn show_change(
        &mut self,
        id: &str,
        change: Change<'_>,
        written: Written,
    ) -> Result<Result<Seen, Rejection>, Error> {
        let seen = match (written, change) {
            (Written::Rejected(rejection), _) => return Ok(Err(rejection)),
            (Written::Shown(user), _) if change.can_be_judged_by(&user.object) => Seen::Account(user.object),
            (Written::Shown(_) | Written::NotShown, _) => match self.read(USERS, id).await {
                Ok(user) => Seen::Account(user.object),
                // Some applications hide deactivated users.
                Err(Error::NotFound) => Seen::Gone,
                Err(Error::Rejected { .. } | Error::Conflict { .. }) => Seen::Nothing,
                Err(Error::Uncertain { .. }) if !change.needs_proof() => Seen::Nothing,
                Err(error) => return Err(error),
            },
        };
        Ok(Ok(seen))
    }
}

#[derive(Clone, Copy)]
enum Change<'u> {
    Update(&'u User),
    Deactivation,
}

impl Change<'_> {
    fn operations(self) -> Vec<Value> {
        match self {
            Self::Update(user) => user.operations(),
            Self::Deactivation => vec![json!({"op": "replace", "path": "active", "value": false})],
        }
    }

    fn merge_into(self, resource: &mut Object) {
        match self {
            Self::Update(user) => user.merge_into(resource),
            Self::Deactivation => assign(resource, &["active"], Some(false.into())),
        }
    }

    /// Whether it must be repeated if the account cannot be read. Some applications never show a deactivated user.
    fn needs_proof(self) -> bool {
        matches!(self, Self::Update(user) if user.has_verified_fields())
    }

    fn can_be_judged_by(self, response: &Object) -> bool {
        matches!(self, Self::Update(_)) || read_active(response).is_some()
    }

    fn is_missing_in(self, resource: &Object) -> bool {
        match self {
            Self::Update(user) => {
                RemoteUser::parse(resource.clone()).is_ok_and(|shown| shown.has_drifted_from(user))
            }
            Self::Deactivation => self.check_active(resource).is_err(),
        }
    }

    fn check_active(self, resource: &Object) -> Result<(), Error> {
        let state = match (self, read_active(resource)) {
            (Self::Update(_), Some(false)) => "inactive",
            (Self::Deactivation, Some(true)) => "active",
            (Self::Update(_) | Self::Deactivation, _) => return Ok(()),
        };
        Err(Error::rejected(&format!(
            "The application has accepted the change, but still shows the user as {state}."
        )))
    }
}
