//! The routes below a client with `saml`: what the application must know about us, the preview, and the keys.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use super::clients::client_id;
use super::saml_keys::{self, KeyView};
use super::{Api, Call, Operation, references, route};
use crate::app::Permit;
use crate::app::permit::{ReadClients, ReadUsers};
use crate::app::saml::{Preview, ServiceProvider, pem};
use crate::call::bad_id;
use crate::domain::openid;
use crate::domain::saml::key::Owner;
use crate::handler::{Issued, Listed, NoContent, Query, Shown};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/saml" => show, client)
            .read("getSamlEndpoints", "Shows the values to enter in a SAML application")
            .about("Each application has its own entity ID, URLs and keys. A client without `saml` gets 404.")
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}/saml/preview" => preview, client)
            .read("previewSamlAssertion", "Shows what a SAML application would be told about a user")
            .about(
                "It also requires `iam:users:read`. The values are those after a sign-in with a password, whether or not \
                 the client's access rule admits the user. Nothing is signed.",
            )
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}/saml/keys" => list_keys, client)
            .read("listClientSamlKeys", "Lists the SAML keys of a client")
            .about("The active key comes first."),
        route!(POST "/v1/accounts/{account}/clients/{client}/saml/keys" => add_key, client)
            .write("createClientSamlKey", "Creates another SAML key for a client")
            .about("It is published in the metadata at once, and signs only when it is activated. A client has at most 3 keys.")
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/clients/{client}/saml/keys/{key}/activate" => activate_key, client, key)
            .write("activateClientSamlKey", "Signs with this SAML key from now on")
            .about("Give its certificate to the application first, or sign-ins there fail."),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/saml/keys/{key}" => delete_key, client, key)
            .write("deleteClientSamlKey", "Deletes a SAML key that is not active"),
    ]
}

/// The identity provider, as one application must be told about it.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlEndpoints)]
struct EndpointsView {
    /// The entity ID of the identity provider, which is the `Issuer` of assertions.
    entity_id: String,
    /// The public URL of the metadata that has all these values.
    metadata_url: String,
    /// The single sign-on URL, for the HTTP-Redirect and HTTP-POST bindings.
    sso_url: String,
    /// The single logout URL, for both bindings.
    logout_url: String,
    /// The URL of an IdP-initiated sign-in. Missing unless `idp_initiated` is set.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    start_url: Option<String>,
    /// The certificate of the active key, as PEM.
    certificate: String,
}

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
struct PreviewQuery {
    /// A user's ID, username or email address. Default: `me`.
    user: Option<String>,
}

/// What a SAML application would be told about a user.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlPreview)]
struct PreviewView {
    /// The `NameID`. Missing if it is an email address, and the user must confirm one first.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name_id: Option<String>,
    /// The URI of its format.
    name_id_format: &'static str,
    /// The attributes that have a value.
    attributes: Vec<AttributeView>,
    /// The response, neither signed nor encrypted.
    xml: String,
}

/// An attribute in an assertion.
#[derive(Serialize, ToSchema)]
#[schema(as = SamlAttributeValues)]
struct AttributeView {
    /// The attribute's name.
    name: String,
    /// Its values.
    values: Vec<String>,
}

async fn show(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
) -> Result<Shown<EndpointsView>, Problem> {
    let Reader { signed, permit } = &by;
    let application = existing(permit, client)?;
    let keys = api
        .app
        .saml_keys(permit.rows(), permit.account(), &application.owner(), &call.request_once())
        .await?;

    let body = EndpointsView {
        metadata_url: application.endpoint("metadata"),
        sso_url: application.endpoint("sso"),
        logout_url: application.endpoint("logout"),
        start_url: application.settings.is_idp_initiated.then(|| application.endpoint("start")),
        certificate: pem(&keys.first().ok_or_else(bad_id)?.certificate),
        entity_id: application.issuer,
    };
    Ok(Shown::new(signed.rows.revision(), &body))
}

async fn preview(
    by: Reader<ReadClients>,
    api: &Api,
    client: &str,
    query: Query<'_, PreviewQuery>,
) -> Result<Shown<PreviewView>, Problem> {
    let Reader { signed, permit } = &by;
    let users = signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;
    let PreviewQuery { user } = query.parse()?;
    let client = existing(permit, client)?.client.id;
    let user = references::user(users.rows(), &signed.caller, user.as_deref().unwrap_or("me"), "user")?;

    let Preview { name_id, name_id_format, attributes, xml } =
        api.app.preview_saml((permit, &users), &client, user)?;
    let attributes = attributes.into_iter().map(|(name, values)| AttributeView { name, values }).collect();
    Ok(Shown::new(signed.rows.revision(), &PreviewView { name_id, name_id_format, attributes, xml }))
}

async fn list_keys(
    by: Reader<ReadClients>,
    api: &Api,
    call: &Call,
    client: &str,
) -> Result<Listed<KeyView>, Problem> {
    saml_keys::list(api, call, (&by.signed, by.permit.rows()), owner(client)?).await
}

async fn add_key(by: Writer<WriteClients>, client: &str) -> Result<Issued<KeyView>, Problem> {
    saml_keys::add(&by, owner(client)?).await
}

async fn activate_key(by: Writer<WriteClients>, client: &str, key: &str) -> Result<Shown<KeyView>, Problem> {
    saml_keys::activate(&by, owner(client)?, key).await
}

async fn delete_key(by: Writer<WriteClients>, client: &str, key: &str) -> Result<NoContent, Problem> {
    saml_keys::delete(&by, owner(client)?, key).await
}

fn owner(client: &str) -> Result<Owner, Problem> {
    client_id(client).map(Owner::Client)
}

fn existing(permit: &Permit<ReadClients>, client: &str) -> Result<ServiceProvider, Problem> {
    let (rows, account, id) = (permit.rows(), permit.account(), client_id(client)?);
    Owner::Client(id.clone()).must_exist(rows, account)?;
    if openid::base(rows)?.is_none() {
        let how =
            "SAML has no entity ID until an operator has set the cluster's URL with `conclave openid base`.";
        return Err(Problem::conflict("openid_not_configured", how));
    }
    ServiceProvider::find(rows, account, &id)?.ok_or_else(bad_id)
}
