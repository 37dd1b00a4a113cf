//! The methods of KatamariIAM, on a cluster.
//!
//! They have the same names and meanings as in KatamariIAM, without its faults: errors are returned, only one of two
//! callers can create the same name at the same time, and [`Katamari::revoke_token`] works.
//!
//! ```no_run
//! use conclave_client::katamari::Katamari;
//! use conclave_client::{Client, Error, Session};
//!
//! # async fn run() -> Result<(), Error> {
//! let client = Client::new(["http://127.0.0.1:8080", "http://127.0.0.1:8081"])?;
//! let root = Session::new(&client, client.sign_in_as_root("admin@example.com", "SecurePass123").await?.value);
//! let iam = Katamari::new(root.account());
//! iam.create_role("admin", &["read", "write", "delete"]).await?;
//! iam.create_user("john_doe", "super_secure_password", &["admin"]).await?;
//! let tokens = iam.authenticate_user("john_doe", "super_secure_password").await?;
//! assert!(iam.validate_jwt_token(tokens.access_token.clone()).await?);
//! let _next = iam.refresh_oauth_token(tokens.refresh_token).await?;
//! iam.revoke_token(tokens.access_token).await?;
//! # Ok(())
//! # }
//! ```

use super::Error;
use super::native::{Account, KeyForm, NewRole, NewServiceAccount, NewUser, Principal, RefreshStyle};
use crate::secret::Secret;

/// An account with the methods of KatamariIAM.
#[derive(Clone, Debug)]
pub struct Katamari {
    account: Account,
}

/// The result of [`Katamari::authenticate_user`].
#[derive(Clone, Debug)]
pub struct UserTokens {
    /// A JWT with `sub`, `roles`, `exp` and more.
    pub access_token: Secret<String>,
    /// Valid for [`Katamari::refresh_oauth_token`] until its session ends; it does not rotate.
    pub refresh_token: Secret<String>,
}

impl Katamari {
    /// Uses this account with its credentials: methods that create something need the permissions for it. Only the root
    /// user may assign roles that do not exist yet.
    #[must_use]
    pub fn new(account: Account) -> Self {
        Self { account }
    }

    /// Makes a user with these roles.
    ///
    /// # Errors
    /// Refused with `name_taken` if the name exists.
    pub async fn create_user(&self, username: &str, password: &str, roles: &[&str]) -> Result<(), Error> {
        let user = roles.iter().fold(NewUser::named(username, password), |user, role| user.role(*role));
        self.account.users().create(&user).await.map(drop)
    }

    /// Signs a user in.
    ///
    /// # Errors
    /// Refused with `bad_credentials` for an unknown user or a wrong password, and with `second_factor_required` for a
    /// user who needs a second factor: continue with [`Account::sign_in_with_factor`].
    pub async fn authenticate_user(&self, username: &str, password: &str) -> Result<UserTokens, Error> {
        let tokens = self.account.sign_in_with_style(username, password, RefreshStyle::Fixed).await?.value;
        let reason = "it has no refresh token".to_owned();
        let refresh_token = tokens.refresh_token.ok_or(Error::BadAnswer { status: 200, reason })?;
        Ok(UserTokens { access_token: tokens.access_token, refresh_token })
    }

    /// Asks the cluster whether an access token is valid now: a revoked one is not. [`super::verify`] checks it without
    /// a request, as KatamariIAM did.
    ///
    /// # Errors
    /// When no node answers.
    pub async fn validate_jwt_token(&self, token: impl Into<Secret<String>>) -> Result<bool, Error> {
        Ok(self.account.tokens().validate(token).await?.valid)
    }

    /// Returns a new access token, with the current roles of the user. The refresh token remains valid.
    ///
    /// # Errors
    /// Refused with `bad_refresh_token`, whatever is wrong with the token.
    pub async fn refresh_oauth_token(
        &self,
        refresh_token: impl Into<Secret<String>>,
    ) -> Result<Secret<String>, Error> {
        Ok(self.account.tokens().refresh(refresh_token).await?.value.access_token)
    }

    /// Creates a service account, and returns its API key, a UUID that cannot be shown again.
    ///
    /// # Errors
    /// Refused with `name_taken` if the name exists.
    pub async fn create_service_account(&self, name: &str, roles: &[&str]) -> Result<Secret<String>, Error> {
        let new = NewServiceAccount { key_form: KeyForm::Uuid, ..NewServiceAccount::named(name) };
        let new = roles.iter().fold(new, |new, role| new.role(*role));
        Ok(self.account.service_accounts().create(&new).await?.value.key.api_key)
    }

    /// Signs a service account in with its API key.
    ///
    /// # Errors
    /// Refused with `bad_credentials` for an unknown name, a wrong key or an expired key.
    pub async fn authenticate_service_account(
        &self,
        name: &str,
        api_key: impl Into<Secret<String>>,
    ) -> Result<Secret<String>, Error> {
        Ok(self.account.sign_in_with_key(Some(name), api_key).await?.value.access_token)
    }

    /// Makes a role with these permissions.
    ///
    /// # Errors
    /// Refused with `role_exists` if the name exists.
    pub async fn create_role(&self, name: &str, permissions: &[&str]) -> Result<(), Error> {
        let role = permissions.iter().fold(NewRole::named(name), |role, one| role.permission(*one));
        self.account.roles().create(&role).await.map(drop)
    }

    /// Gives a user a role. Changes nothing if the user already has it.
    ///
    /// # Errors
    /// Refused with 404 if the user or the role does not exist.
    pub async fn assign_role_to_user(&self, username: &str, role: &str) -> Result<(), Error> {
        self.account.memberships().assign(&Principal::user(username), role).await.map(drop)
    }

    /// Ends the session of an access or refresh token: no node accepts any of its tokens afterwards. If there is no
    /// such session, this is not an error.
    ///
    /// # Errors
    /// When the session could not be ended.
    pub async fn revoke_token(&self, token: impl Into<Secret<String>>) -> Result<(), Error> {
        self.account.tokens().revoke(token).await.map(drop)
    }
}
