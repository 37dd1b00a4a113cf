//! The keys with which we sign requests to a SAML provider, and decrypt its assertions.

use super::existing;
use crate::app::permit::ReadSettings;
use crate::domain::saml::key::Owner;
use crate::handler::{Issued, Listed, NoContent, Shown};
use crate::http::problem::Problem;
use crate::native::saml_keys::{self, KeyView};
use crate::native::{Api, Call, Operation, route};
use crate::signed::{Reader, WriteProviders, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/identity-providers/{provider}/saml/keys" => list, provider)
            .read("listIdentityProviderSamlKeys", "Lists our keys for a SAML identity provider"),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/saml/keys" => add, provider)
            .write("createIdentityProviderSamlKey", "Creates a key for a SAML identity provider")
            .about("The key is in our metadata at once, and signs when it is activated. A provider has at most three.")
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}/activate" => activate, provider, key)
            .write("activateIdentityProviderSamlKey", "Activates a key for a SAML identity provider")
            .about("It signs requests from now on, and is offered for encryption. All keys decrypt."),
        route!(DELETE "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}" => delete, provider, key)
            .write("deleteIdentityProviderSamlKey", "Deletes an inactive key for a SAML identity provider"),
    ]
}

async fn list(
    by: Reader<ReadSettings>,
    api: &Api,
    call: &Call,
    id: &str,
) -> Result<Listed<KeyView>, Problem> {
    let owner = Owner::Provider(existing(by.permit.rows(), by.permit.account(), id)?.value.reference());
    saml_keys::list(api, call, (&by.signed, by.permit.rows()), owner).await
}

async fn add(by: Writer<WriteProviders>, id: &str) -> Result<Issued<KeyView>, Problem> {
    saml_keys::add(&by, owner(&by, id).await?).await
}

async fn activate(by: Writer<WriteProviders>, id: &str, key: &str) -> Result<Shown<KeyView>, Problem> {
    saml_keys::activate(&by, owner(&by, id).await?, key).await
}

async fn delete(by: Writer<WriteProviders>, id: &str, key: &str) -> Result<NoContent, Problem> {
    saml_keys::delete(&by, owner(&by, id).await?, key).await
}

async fn owner(by: &Writer<WriteProviders>, id: &str) -> Result<Owner, Problem> {
    let rows = by.read_rows().await?;
    Ok(Owner::Provider(existing(&rows, by.account(), id)?.value.reference()))
}
