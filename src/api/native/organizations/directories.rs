//! The SCIM clients of an organization, and their keys.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::callers::{OrganizationReader, OrganizationWriter};
use crate::Api;
use crate::app::App;
use crate::domain::directory::activity;
use crate::domain::organization::scim::{self, Directory, DirectoryKey};
use crate::domain::organization::{self, Change};
use crate::domain::{AccountId, ApiKeyId, GroupId, Label, Noun, Rejection};
use crate::fields::{Rfc3339, Title, UuidText};
use crate::handler::{Issued, Json, Listed, NoContent, OptionalJson, Shown};
use crate::http::problem::Problem;
use crate::names::given;
use crate::native::service_accounts::{self, KeyView, NewKey, NewKeyView};
use crate::native::{Operation, route};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/directories" => list)
            .read("listOrganizationDirectories", "Lists the directories (SCIM clients) of an organization"),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/directories" => create)
            .write("createOrganizationDirectory", "Creates a directory (SCIM client) for an organization, with its first key")
            .about(
                "Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response, and \
                 ends when you no longer administer the organization. The directory sees only the organization's members and \
                 groups, accepts only addresses at its verified domains, and sets no passwords.",
            )
            .example(json!({"name": "entra"}))
            .refuses(&[403]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/directories/{directory}" => show, directory)
            .read("getOrganizationDirectory", "Shows a directory of an organization")
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/directories/{directory}" => remove, directory)
            .write("deleteOrganizationDirectory", "Deletes a directory of an organization, and its keys")
            .about("The members and groups that it has provisioned stay.")
            .refuses(&[403, 409]),
        route!(GET "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys" => list_keys, directory)
            .read("listOrganizationDirectoryKeys", "Lists the keys of an organization's directory")
            .refuses(&[409]),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys" => add_key, directory)
            .write("createOrganizationDirectoryKey", "Creates another key for an organization's directory")
            .about("A directory has at most five.")
            .example(json!({"label": "2027"}))
            .refuses(&[403, 409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/directories/{directory}/keys/{key}" => revoke_key, directory, key)
            .write("revokeOrganizationDirectoryKey", "Revokes a key of an organization's directory")
            .refuses(&[403, 409]),
    ]
}

/// A system that provisions the members and groups of an organization over SCIM.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationDirectory)]
struct DirectoryView {
    /// The directory's ID.
    id: UuidText,
    /// The name that its administrators gave it.
    name: String,
    /// The base URL of SCIM.
    url: String,
    /// When it last sent a request (RFC 3339), to about a minute.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_request_at: Option<Rfc3339>,
    /// When a request last failed (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error_at: Option<Rfc3339>,
    /// Why that request failed.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    last_error: Option<String>,
    /// When it was created (RFC 3339).
    created_at: Rfc3339,
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewOrganizationDirectoryWithKey)]
struct CreatedDirectory<'k> {
    #[serde(flatten)]
    directory: DirectoryView,
    #[serde(flatten)]
    key: NewKeyView<'k>,
}

/// A new directory of an organization.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewOrganizationDirectory {
    /// The name: 1 to 200 characters.
    name: Title,
}

impl DirectoryView {
    fn new(app: &App, (rows, account): (&View, AccountId), directory: &Directory) -> Result<Self, Rejection> {
        let activity = activity::of(rows, account, directory.id)?;
        let last_request_at = activity.as_ref().map(|activity| Rfc3339::from(activity.last_request));
        let (last_error_at, last_error) = activity.and_then(|activity| activity.last_error).unzip();

        Ok(Self {
            id: UuidText::new(directory.id),
            name: directory.name.to_string(),
            url: app.directory_url(rows)?,
            last_request_at,
            last_error_at: last_error_at.map(Rfc3339::from),
            last_error,
            created_at: Rfc3339::from(directory.created_at),
        })
    }
}

const MISSING: Rejection = Rejection::NotFound(Noun::Directory);
const MISSING_KEY: Rejection = Rejection::NotFound(Noun::ApiKey);

async fn list(by: OrganizationReader, api: &Api) -> Result<Listed<DirectoryView>, Problem> {
    let all = scim::list(by.rows(), by.account(), by.id())?;
    let items =
        all.iter().map(|directory| DirectoryView::new(&api.app, (by.rows(), by.account()), directory));
    Ok(Listed::whole(by.revision(), items.collect::<Result<_, _>>()?))
}

async fn create(
    by: OrganizationWriter,
    body: Json<'_, NewOrganizationDirectory>,
) -> Result<Issued<CreatedDirectory<'static>>, Problem> {
    let name = organization::parse_name(&body.parse()?.name);
    let name = name
        .map_err(|_| Rejection::invalid("name", "must have 1 to 200 characters, none of them invisible"))?;

    let (id, minted, done) =
        by.app.create_organization_directory(&by.caller, by.id(), name, &by.request).await?;

    let stored = scim::find(&done.view, by.account(), by.id(), id)?.ok_or(MISSING)?;
    let body = CreatedDirectory {
        directory: DirectoryView::new(&by.app, (&done.view, by.account()), &stored)?,
        key: NewKeyView::of_organization(find_key(&stored, minted.id)?, minted.key.expose()),
    };
    Ok(Issued::new(done.revision, &body))
}

async fn show(by: OrganizationReader, api: &Api, text: &str) -> Result<Shown<DirectoryView>, Problem> {
    let found = find_named(by.rows(), by.account(), by.id(), text)?;
    Ok(Shown::new(by.revision(), &DirectoryView::new(&api.app, (by.rows(), by.account()), &found)?))
}

async fn remove(by: OrganizationWriter, text: &str) -> Result<NoContent, Problem> {
    let directory = find_named(&by.rows, by.account(), by.id(), text)?.id;
    Ok(NoContent(by.change(Change::DeleteDirectory { directory }).await?.revision))
}

async fn list_keys(by: OrganizationReader, api: &Api, text: &str) -> Result<Listed<KeyView>, Problem> {
    let found = find_named(by.rows(), by.account(), by.id(), text)?;
    let now = api.app.now(by.rows());
    Ok(Listed::whole(
        by.revision(),
        found.keys.iter().map(|key| KeyView::of_organization(key, now)).collect(),
    ))
}

async fn add_key(
    by: OrganizationWriter,
    text: &str,
    body: OptionalJson<'_, NewKey>,
) -> Result<Issued<NewKeyView<'static>>, Problem> {
    let body = body.parse()?;
    let label = given(body.label.as_deref(), Label::parse)?;
    let lifetime = service_accounts::lifetime(&body)?;
    let id = find_named(&by.rows, by.account(), by.id(), text)?.id;

    let (minted, done) =
        by.app.add_organization_directory_key(&by.caller, by.id(), id, label, lifetime, &by.request).await?;

    let stored = scim::find(&done.view, by.account(), by.id(), id)?.ok_or(MISSING)?;
    Ok(Issued::new(
        done.revision,
        &NewKeyView::of_organization(find_key(&stored, minted.id)?, minted.key.expose()),
    ))
}

async fn revoke_key(by: OrganizationWriter, text: &str, key: &str) -> Result<NoContent, Problem> {
    let directory = find_named(&by.rows, by.account(), by.id(), text)?.id;
    let key = key.parse().map_err(|_| MISSING_KEY)?;
    Ok(NoContent(by.change(Change::RevokeDirectoryKey { directory, key }).await?.revision))
}

/// The directory with this ID or name. A UUID is never a name.
fn find_named(
    rows: &View,
    account: AccountId,
    organization: GroupId,
    text: &str,
) -> Result<Directory, Problem> {
    if let Ok(id) = text.parse() {
        return Ok(scim::find(rows, account, organization, id)?.ok_or(MISSING)?);
    }

    let mut named =
        scim::list(rows, account, organization)?.into_iter().filter(|one| one.name.as_str() == text);
    match (named.next(), named.next()) {
        (Some(only), None) => Ok(only),
        (Some(_), Some(_)) => {
            Err(Problem::conflict("ambiguous_name", "Several directories have this name. Use an ID."))
        }
        (None, _) => Err(MISSING.into()),
    }
}

fn find_key(directory: &Directory, id: ApiKeyId) -> Result<&DirectoryKey, Rejection> {
    directory.keys.iter().find(|key| key.id == id).ok_or(MISSING_KEY)
}
