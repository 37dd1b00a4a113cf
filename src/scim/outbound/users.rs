//! Finds, creates, updates and deactivates users.

use serde_json::{Value, json};

use super::exchange::Written;
use super::field::assign;
use super::search::filter_query;
use super::user::{is_same_name, read_active};
use super::{Client, Error, Field, RemoteUser, Transport, User};
use crate::{Object, ResourceType};

const USERS: ResourceType = ResourceType::User;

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

    /// Creates an active user. After [`Error::Conflict`] or a lost response, search again.
    pub async fn create_user(&mut self, user: &User) -> Result<RemoteUser, Error> {
        let mut resource = Object::new();
        user.merge_into(&mut resource);

        if let Some(created) = self.post(USERS, resource).await? {
            return RemoteUser::parse(created);
        }
        let found = self.find_user(user.user_name(), user.match_email()).await?;
        found.ok_or_else(|| Error::rejected("The application has accepted the user, but does not list them."))
    }

    /// Activates the user, and sets or clears all attributes of `user`. Others keep their values.
    pub async fn update_user(&mut self, id: &str, user: &User) -> Result<(), Error> {
        self.change_user(id, Change::Update(user)).await
    }

    /// Sets `active` to false and changes nothing else, so that no invalid value can prevent it.
    ///
    /// After [`Error::NotFound`], search for the user: they may exist under a new ID.
    pub async fn deactivate_user(&mut self, id: &str) -> Result<(), Error> {
        self.change_user(id, Change::Deactivation).await
    }

    /// Sends a PATCH. If the application rejects its form or ignores it, sends the same change as a PUT.
    async fn change_user(&mut self, id: &str, change: Change<'_>) -> Result<(), Error> {
        let patched = self.patch(USERS, id, change.operations()).await?;
        let patch_error = match self.show_deactivation(id, change, patched).await? {
            Written::Shown(user) if change.is_missing_in(&user.object) => {
                Error::rejected("The application has accepted the change, but has not made it.")
            }
            Written::Shown(_) | Written::NotShown => return Ok(()),
            Written::Rejected(rejection) if rejection.is_about_form() => rejection.into_error(),
            Written::Rejected(rejection) => return Err(self.explain(USERS, rejection).await),
        };

        let mut resource = self.read(USERS, id).await?;
        change.merge_into(&mut resource.object);

        let replaced = self.put(USERS, id, resource).await?;
        match self.show_deactivation(id, change, replaced).await? {
            // Values that differ after a PUT are ones that the application rewrites.
            Written::Shown(user) => change.check_active(&user.object),
            Written::NotShown => Ok(()),
            // The user exists, so the application has no PUT, and the first error says more.
            Written::Rejected(rejection) if matches!(rejection.status, 404 | 405 | 501) => Err(patch_error),
            Written::Rejected(rejection) => Err(rejection.into_error()),
        }
    }

    /// Reads the user if a deactivation got 204. An application may ignore it, and a success completes an offboarding.
    async fn show_deactivation(
        &mut self,
        id: &str,
        change: Change<'_>,
        written: Written,
    ) -> Result<Written, Error> {
        if !matches!((change, &written), (Change::Deactivation, Written::NotShown)) {
            return Ok(written);
        }

        match self.read(USERS, id).await {
            Ok(user) => Ok(Written::Shown(user)),
            Err(error @ Error::Unavailable { .. }) => Err(error),
            // Some applications hide deactivated users.
            Err(Error::NotFound | Error::Rejected { .. } | Error::Conflict { .. }) => Ok(written),
        }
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
