//! The keys with which we sign requests to a SAML provider, and decrypt its assertions.

use super::existing;
use crate::app::permit::ReadSettings;
use crate::domain::saml::key::Owner;
use crate::http::problem::Problem;
use crate::native::saml_keys::{self, KeyView};
use crate::native::{Answer, Api, Call, Operation, route};
use crate::signed::{Reader, WriteProviders, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/identity-providers/{provider}/saml/keys", Reader<ReadSettings> => list, provider)
            .read("listIdentityProviderSamlKeys", "Lists our keys for a SAML identity provider")
            .lists::<KeyView>(),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/saml/keys", Writer<WriteProviders> => add, provider)
            .write("createIdentityProviderSamlKey", "Creates a key for a SAML identity provider")
            .about("The key is in our metadata at once, and signs when it is activated. A provider has at most three.")
            .hands_out::<KeyView>()
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}/activate", Writer<WriteProviders> => activate, provider)
            .write("activateIdentityProviderSamlKey", "Activates a key for a SAML identity provider")
            .about("It signs requests from now on, and is offered for encryption. All keys decrypt.")
            .gives::<KeyView>(),
        route!(DELETE "/v1/accounts/{account}/identity-providers/{provider}/saml/keys/{key}", Writer<WriteProviders> => delete, provider)
            .write("deleteIdentityProviderSamlKey", "Deletes an inactive key for a SAML identity provider"),
    ]
}

async fn list(api: &Api, call: &Call, by: &Reader<ReadSettings>, id: &str) -> Answer {
    let owner = Owner::Provider(existing(by.permit.rows(), by.permit.account(), id)?.value.reference());
    saml_keys::list(api, call, (&by.signed, by.permit.rows()), owner).await
}

async fn add(api: &Api, _: &Call, by: &Writer<WriteProviders>, id: &str) -> Answer {
    saml_keys::add(api, (&by.caller, &by.request), owner(api, by, id).await?).await
}

async fn activate(api: &Api, call: &Call, by: &Writer<WriteProviders>, id: &str) -> Answer {
    saml_keys::activate(api, call, (&by.caller, &by.request), owner(api, by, id).await?).await
}

async fn delete(api: &Api, call: &Call, by: &Writer<WriteProviders>, id: &str) -> Answer {
    saml_keys::delete(api, call, (&by.caller, &by.request), owner(api, by, id).await?).await
}

async fn owner(api: &Api, by: &Writer<WriteProviders>, id: &str) -> Result<Owner, Problem> {
    let rows = api.app.rows_for(&by.request).await?;
    Ok(Owner::Provider(existing(&rows, by.caller.account(), id)?.value.reference()))
}
