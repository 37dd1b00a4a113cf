//! Samples of the commands about setup, sign-up and accounts.

use super::samples::{label, new_signing_key, new_user};
use crate::account::NewAccount;
use crate::setup::{Organization, SetupCommand, SlugChange};
use crate::sign_up::SignUp;
use crate::slug::Slug;

pub(super) const SIGN_UP: SignUp = SignUp { accounts: true, key_accounts: false };

pub(super) fn slug() -> Slug {
    Slug::parse("fernway").unwrap()
}

pub(super) fn commands() -> Vec<SetupCommand> {
    let organization = Organization { name: label(), slug: Some(slug()), url: label() };
    let new = NewAccount { root: new_user(), key: new_signing_key() };
    vec![
        SetupCommand::SetUp { admin: new_user(), organization },
        SetupCommand::SetSignUp(SIGN_UP),
        SetupCommand::CreateAccount { new, slug: Some(slug()) },
        SetupCommand::UpdateAccount { slug: Some(SlugChange(Some(slug()))), is_main: Some(true) },
    ]
}
