//! Builds the commands that create and change users.

use conclave_scim::{Object, resource};
use serde_json::Value;

use super::scope::Scope;
use super::user_state::{Active, disabled, resource_of, show_posix, state_of, write_posix};
use super::writes::{Change, Update};
use super::{ScimClient, ScimFailure, Target, text};
use crate::app::passwords::password_policy;
use crate::app::{App, Failure};
use crate::auth::password::Password;
use crate::domain::directory::users::UserView;
use crate::domain::directory::{Provision, UserState, posix};
use crate::domain::policy::PasswordPolicy;
use crate::domain::{Email, Label, PasswordHash, UserId};
use crate::secret::Secret;

impl App {
    pub(super) async fn user_creation(
        &self,
        client: &ScimClient,
        user: UserId,
        wanted: &Object,
    ) -> Result<Provision, ScimFailure> {
        let mut state = state_of(None, wanted, Active::Set(active(wanted).unwrap_or(true)))?;
        if client.writes_posix() {
            write_posix(&mut state, wanted)?;
        }
        state.password = self.provisioned_password(client, wanted, &state).await?;
        Ok(Provision::CreateUser { user, state })
    }

    /// `password` keeps the hash for further attempts.
    pub(super) async fn user_update(
        &self,
        client: &ScimClient,
        target: Target<'_>,
        change: &Change,
        password: &mut Option<(PasswordHash, u8)>,
    ) -> Result<Option<Update>, ScimFailure> {
        let user = UserId::new(target.id);
        let before = client.user(user)?;
        target.check(before.revision)?;
        let update = |state, left_out| {
            let expect = Some(target.expect(before.revision));
            Some(Update { provision: Provision::UpdateUser { user, state }, expect, left_out })
        };

        let (wanted, status) = match change {
            Change::Replace(wanted, _) => (wanted.clone(), Active::Set(active(wanted).unwrap_or(true))),
            Change::Patch(patch) => {
                let wanted = patch.apply(client.user_resource(&before))?;
                let named = active(&wanted).map_or(Active::Removed, Active::Set);
                (wanted, if patch.names("active") { named } else { Active::Kept })
            }
            Change::Disable => return Ok(update(disabled(&before)?, None)),
            Change::Removal { .. } => return Ok(None),
        };
        let mut state = state_of(Some(&before), &wanted, status)?;
        if client.writes_posix() {
            write_posix(&mut state, &wanted)?;
        }
        if password.is_none() {
            *password = self.provisioned_password(client, &wanted, &state).await?;
        }
        state.password.clone_from(password);

        let skips_email = status == Active::Set(false)
            && resource::primary_email(&wanted).is_some_and(|text| Email::parse(text).is_err());
        let left_out = skips_email.then(|| {
            format!("User {user} was disabled, but keeps the email address: the new one is invalid.")
        });
        Ok(update(state, left_out))
    }

    /// The hash of the sent password, and how many earlier ones to keep. Okta always sends a placeholder, so the password counts
    /// only if the directory is meant to set passwords.
    async fn provisioned_password(
        &self,
        client: &ScimClient,
        wanted: &Object,
        state: &UserState,
    ) -> Result<Option<(PasswordHash, u8)>, Failure> {
        let Some(sent) = text(wanted, "password").filter(|_| client.sets_passwords()) else {
            return Ok(None);
        };
        let password = Password::parse(Secret::new(sent.to_owned()))?;
        let policy = password_policy(&client.view, client.account, PasswordPolicy::MODERN)?;
        let mut about = vec![state.user_name.as_str()];
        about.extend(state.email.as_ref().map(Email::as_str));
        about.extend(state.first_name.iter().chain(&state.last_name).map(Label::as_str));
        let hash =
            self.judged(Some((&client.view, client.account)), &policy, &password, &about, None).await?;
        Ok(Some((hash, policy.remembered().saturating_sub(1))))
    }
}

impl ScimClient {
    /// The user in canonical form, as this client sees it.
    pub(super) fn user_resource(&self, view: &UserView) -> Object {
        let mut resource = resource_of(view);
        if self.writes_posix() {
            show_posix(&mut resource, view);
        }
        resource
    }

    fn writes_posix(&self) -> bool {
        matches!(&self.scope, Scope::Account(own) if posix::is_allowed(&self.view, self.account, own.id))
    }
}

fn active(user: &Object) -> Option<bool> {
    user.get("active").and_then(Value::as_bool)
}
