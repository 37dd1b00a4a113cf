//! The routes below a client with `saml`: what the application must know about us, the preview, and the keys.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};
use warp::http::StatusCode;

use super::clients::client_id;
use super::saml_keys::{self, KeyView};
use super::{Answer, Api, Call, Operation, references, route};
use crate::app::Permit;
use crate::app::permit::{ReadClients, ReadUsers};
use crate::app::saml::{Preview, ServiceProvider, pem};
use crate::call::bad_id;
use crate::domain::openid;
use crate::domain::saml::key::Owner;
use crate::http::problem::Problem;
use crate::reply;
use crate::signed::{Reader, WriteClients, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/clients/{client}/saml", Reader<ReadClients> => show, client)
            .read("getSamlEndpoints", "Shows the values to enter in a SAML application")
            .about("Each application has its own entity ID, URLs and keys. A client without `saml` gets 404.")
            .gives::<EndpointsView>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}/saml/preview", Reader<ReadClients> => preview, client)
            .read("previewSamlAssertion", "Shows what a SAML application would be told about a user")
            .about(
                "It also requires `iam:users:read`. The values are those after a sign-in with a password, whether or not \
                 the client's access rule admits the user. Nothing is signed.",
            )
            .query::<PreviewQuery>()
            .gives::<PreviewView>()
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/clients/{client}/saml/keys", Reader<ReadClients> => list_keys, client)
            .read("listClientSamlKeys", "Lists the SAML keys of a client")
            .about("The active key comes first.")
            .lists::<KeyView>(),
        route!(POST "/v1/accounts/{account}/clients/{client}/saml/keys", Writer<WriteClients> => add_key, client)
            .write("createClientSamlKey", "Creates another SAML key for a client")
            .about("It is published in the metadata at once, and signs only when it is activated. A client has at most 3 keys.")
            .hands_out::<KeyView>()
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/clients/{client}/saml/keys/{key}/activate", Writer<WriteClients> => activate_key, client)
            .write("activateClientSamlKey", "Signs with this SAML key from now on")
            .about("Give its certificate to the application first, or sign-ins there fail.")
            .gives::<KeyView>(),
        route!(DELETE "/v1/accounts/{account}/clients/{client}/saml/keys/{key}", Writer<WriteClients> => delete_key, client)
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

async fn show(api: &Api, call: &Call, by: &Reader<ReadClients>, client: &str) -> Answer {
    let Reader { signed, permit } = by;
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
    Ok(reply::at(signed.rows.revision(), StatusCode::OK, &body))
}

async fn preview(api: &Api, call: &Call, by: &Reader<ReadClients>, client: &str) -> Answer {
    let Reader { signed, permit } = by;
    let users = signed.caller.authorize::<ReadUsers>(&signed.now, &signed.rows)?;
    let PreviewQuery { user } = call.query()?;
    let client = existing(permit, client)?.client.id;
    let user = references::user(users.rows(), &signed.caller, user.as_deref().unwrap_or("me"), "user")?;
    let Preview { name_id, name_id_format, attributes, xml } =
        api.app.preview_saml((permit, &users), &client, user)?;
    let attributes = attributes.into_iter().map(|(name, values)| AttributeView { name, values }).collect();
    Ok(reply::at(
        signed.rows.revision(),
        StatusCode::OK,
        &PreviewView { name_id, name_id_format, attributes, xml },
    ))
}

async fn list_keys(api: &Api, call: &Call, by: &Reader<ReadClients>, client: &str) -> Answer {
    saml_keys::list(api, call, (&by.signed, by.permit.rows()), owner(client)?).await
}

async fn add_key(api: &Api, _: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    saml_keys::add(api, (&by.caller, &by.request), owner(client)?).await
}

async fn activate_key(api: &Api, call: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    saml_keys::activate(api, call, (&by.caller, &by.request), owner(client)?).await
}

async fn delete_key(api: &Api, call: &Call, by: &Writer<WriteClients>, client: &str) -> Answer {
    saml_keys::delete(api, call, (&by.caller, &by.request), owner(client)?).await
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
