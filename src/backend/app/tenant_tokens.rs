//! Creates, verifies and revokes tenant creation tokens, and creates accounts with them.

use tokio::time::Instant;

use super::accounts::Person;
use super::{App, Done, Failure, Request};
use crate::auth::token::{TENANT_TOKEN_PREFIX, hash};
use crate::domain::setup::SetupCommand;
use crate::domain::slug::Slug;
use crate::domain::tenant_token::{self, NewTenantToken, TenantTokenId};
use crate::domain::{AccountId, Action, Actor, Label, Lifetime, SecretHash, SessionId, Timestamp, UserId};
use crate::replica::Consistency;
use crate::secret::Secret;

/// A new token with its secret, which is shown once.
#[derive(Debug)]
pub struct IssuedTenantToken {
    pub id: TenantTokenId,
    pub secret: Secret<String>,
    /// A date, not a time of the log.
    pub expires_at: Timestamp,
    pub revision: u64,
}

/// A token that was valid when the request arrived. The log checks it again.
#[derive(Debug)]
pub struct VerifiedTenantToken {
    pub id: TenantTokenId,
    secret: SecretHash,
}

impl App {
    /// `operator` is `None` for the holder of the key file.
    pub async fn create_tenant_token(
        &self,
        name: Label,
        lifetime: Lifetime,
        max_accounts: Option<u32>,
        operator: Option<(UserId, SessionId)>,
        request: &Request,
    ) -> Result<IssuedTenantToken, Failure> {
        let mut mint = self.mint(request)?;
        let id = TenantTokenId(mint.uuid()?);
        let secret = mint.tenant_token()?;

        let new = NewTenantToken { id, name, secret: hash(secret.expose()), lifetime, operator };
        let mut action = Action::Setup(SetupCommand::CreateToken(new));
        if max_accounts.is_some() {
            let quota = Action::Setup(SetupCommand::SetTokenQuota { token: id, max_accounts });
            action = Action::Transaction(vec![action, quota]);
        }
        let done = self.execute_as_system_for(AccountId::CLUSTER, action, request).await?;

        let expires_at = self.date_of(&done.view, done.at.plus(lifetime));
        Ok(IssuedTenantToken { id, secret, expires_at, revision: done.revision })
    }

    /// `None` removes the quota.
    pub async fn set_tenant_token_quota(
        &self,
        token: TenantTokenId,
        max_accounts: Option<u32>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::Setup(SetupCommand::SetTokenQuota { token, max_accounts });
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    pub async fn revoke_tenant_token(&self, id: TenantTokenId, request: &Request) -> Result<Done, Failure> {
        let action = Action::Setup(SetupCommand::RevokeToken(id));
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    /// `None` unless the text is a valid token.
    pub async fn verify_tenant_token(
        &self,
        text: &str,
        deadline: Instant,
    ) -> Result<Option<VerifiedTenantToken>, Failure> {
        if !text.starts_with(TENANT_TOKEN_PREFIX) {
            return Ok(None);
        }

        let secret = hash(text);
        let view = self.view(Consistency::Linearizable, deadline).await?;
        let found = tenant_token::find_valid(&view, &secret, self.now(&view))?;
        Ok(found.map(|token| VerifiedTenantToken { id: token.id, secret }))
    }

    /// As [`App::create_account`].
    pub async fn create_account_with_token(
        &self,
        token: &VerifiedTenantToken,
        person: Person,
        slug: Option<Slug>,
        has_safe_defaults: bool,
        request: &Request,
    ) -> Result<(AccountId, UserId, Done), Failure> {
        let secret = token.secret;
        let action = |new| {
            let slug = slug.clone();
            Action::Setup(if has_safe_defaults {
                SetupCommand::CreateSafeAccount { new, slug, secret: Some(secret) }
            } else {
                SetupCommand::CreateAccountWithToken { new, slug, secret }
            })
        };
        self.add_account(person, Actor::System, &action, request).await
    }
}
