//! Samples of the commands about setup, sign-up and accounts.

use super::samples::{at, label, new_signing_key, new_user, secret, user, uuid};
use crate::account::NewAccount;
use crate::setup::{Organization, SetupCommand, SlugChange};
use crate::sign_up::SignUp;
use crate::slug::Slug;
use crate::tenant_token::{NewTenantToken, TenantToken, TenantTokenId};
use crate::{Lifetime, SessionId};

pub(super) const SIGN_UP: SignUp = SignUp { accounts: true, key_accounts: false };

pub(super) fn slug() -> Slug {
    Slug::parse("fernway").unwrap()
}

pub(super) fn tenant_token() -> TenantToken {
    TenantToken {
        id: TenantTokenId(uuid(0xf1)),
        name: label(),
        creator: Some(user()),
        created_at: at(),
        expires_at: at(),
    }
}

pub(super) fn commands() -> Vec<SetupCommand> {
    let organization = Organization { name: label(), slug: Some(slug()), url: label() };
    let new = NewAccount { root: new_user(), key: new_signing_key() };
    let TenantToken { id, name, .. } = tenant_token();
    let operator = Some((user(), SessionId::new(uuid(0xf2))));
    vec![
        SetupCommand::SetUp { admin: new_user(), organization },
        SetupCommand::SetSignUp(SIGN_UP),
        SetupCommand::CreateAccount { new: new.clone(), slug: Some(slug()) },
        SetupCommand::UpdateAccount { slug: Some(SlugChange(Some(slug()))), is_main: Some(true) },
        SetupCommand::CreateToken(NewTenantToken {
            id,
            name,
            secret: secret(),
            lifetime: Lifetime(300),
            operator,
        }),
        SetupCommand::RevokeToken(id),
        SetupCommand::CreateAccountWithToken { new: new.clone(), slug: Some(slug()), secret: secret() },
        SetupCommand::SetTokenQuota { token: id, max_accounts: Some(300) },
        SetupCommand::SetSuspended(true),
        SetupCommand::ConfirmKeyCopy { keys: vec![300] },
        SetupCommand::CreateSafeAccount { new, slug: Some(slug()), secret: Some(secret()) },
    ]
}
