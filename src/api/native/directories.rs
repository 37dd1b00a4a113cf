//! SCIM directories, their keys, and which users and groups they manage.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::memberships::Changed;
use super::service_accounts::{self, KeyView, NewKey, NewKeyView};
use super::{Api, Operation, find_user, location, route};
use crate::app::App;
use crate::app::directories::{DirectorySettings, provider_id, provider_uid, with_posix};
use crate::app::permit::ReadSettings;
use crate::call::bad_id;
use crate::domain::directory::{self, Directory, DirectoryChanges, DirectoryCommand, activity, posix};
use crate::domain::{
    AccountId, Action, Label, Read, Rejection, Reply, Resource, ServiceId, UserName, service,
};
use crate::fields::{Rfc3339, UserNameText, UuidText};
use crate::handler::{Created, Issued, Json, Listed, NoContent, OptionalJson, Shown, Tagged};
use crate::http::Patch;
use crate::http::json::or_default;
use crate::http::problem::Problem;
use crate::names::given;
use crate::signed::{AnyWriter, Reader, WriteDirectories, Writer};

pub(super) fn operations() -> Vec<Operation> {
    let new = json!({"name": "entra", "trusted_domains": ["example.com"]});
    vec![
        route!(GET "/v1/accounts/{account}/directories" => list)
            .read("listDirectories", "Lists the directories (SCIM clients)"),
        route!(POST "/v1/accounts/{account}/directories" => create)
            .write("createDirectory", "Creates a directory (SCIM client) with its first key")
            .about("Enter `url` and `api_key` in the system that provisions users. The key is shown only in this response.")
            .example(new)
            .refuses(&[409]),
        route!(GET "/v1/accounts/{account}/directories/{directory}" => show, directory)
            .read("getDirectory", "Shows a directory"),
        route!(PATCH "/v1/accounts/{account}/directories/{directory}" => change, directory)
            .write("updateDirectory", "Changes a directory")
            .guarded()
            .example(json!({"passwords": true}))
            .refuses(&[409]),
        route!(DELETE "/v1/accounts/{account}/directories/{directory}" => remove, directory)
            .write("deleteDirectory", "Deletes a directory and its keys")
            .about("Its users and groups stay, unmanaged. Users whom it has disabled stay disabled.")
            .guarded(),
        route!(GET "/v1/accounts/{account}/directories/{directory}/keys" => list_keys, directory)
            .read("listDirectoryKeys", "Lists the keys of a directory")
            .about("The keys themselves cannot be shown again."),
        route!(POST "/v1/accounts/{account}/directories/{directory}/keys" => add_key, directory)
            .write("createDirectoryKey", "Creates another key for a directory")
            .about("To rotate a key, create a new one, enter it in the directory, and revoke the old one.")
            .example(json!({"label": "2027"})),
        route!(DELETE "/v1/accounts/{account}/directories/{directory}/keys/{key}" => revoke_key, directory, key)
            .write("revokeDirectoryKey", "Revokes a key of a directory"),
        route!(PUT "/v1/accounts/{account}/users/{user}/managed-by" => set_user_manager, user)
            .write("setUserDirectory", "Changes the source of a user: a directory, or none")
            .about("A directory needs this for administrators, operators and users of another directory.")
            .example(json!({"directory": null}))
            .refuses(&[409]),
        route!(PUT "/v1/accounts/{account}/groups/{group}/managed-by" => set_group_manager, group)
            .write("setGroupDirectory", "Changes the source of a group: a directory, or none")
            .about("A directory needs this for groups that give rights, and groups of another directory.")
            .example(json!({"directory": null})),
    ]
}

/// A system that provisions users and groups over SCIM.
#[derive(Serialize, ToSchema)]
#[schema(as = Directory)]
struct DirectoryView {
    /// The directory's ID, which is also that of its service account.
    id: UuidText,
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique among the service accounts.
    name: String,
    /// The base URL of SCIM.
    url: String,
    /// Email addresses in these domains count as verified.
    #[schema(min_length = 1, max_length = 200)]
    trusted_domains: Vec<String>,
    /// Whether the directory sets passwords. If not, those that it sends are ignored.
    passwords: bool,
    /// Whether the directory writes the POSIX attributes and SSH keys of its users. Only shown if it does.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    posix_attributes: Option<bool>,
    /// The ID of the identity provider at which its users sign in, or `null`.
    provider: Option<String>,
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
    /// When it was last changed (RFC 3339).
    updated_at: Rfc3339,
}

impl DirectoryView {
    fn new(app: &App, rows: &dyn Read, account: AccountId, directory: &Directory) -> Result<Self, Rejection> {
        let activity = activity::of(rows, account, directory.id)?;
        let last_request_at = activity.as_ref().map(|activity| Rfc3339::from(activity.last_request));
        let (last_error_at, last_error) = activity.and_then(|activity| activity.last_error).unzip();
        Ok(Self {
            id: UuidText::new(directory.id),
            name: directory.name.to_string(),
            url: app.directory_url(rows)?,
            trusted_domains: directory.trusted_domains.iter().map(ToString::to_string).collect(),
            passwords: directory.passwords,
            posix_attributes: posix::is_allowed(rows, account, directory.id).then_some(true),
            provider: provider_id(rows, account, directory)?,
            last_request_at,
            last_error_at: last_error_at.map(Rfc3339::from),
            last_error,
            created_at: Rfc3339::from(directory.created_at),
            updated_at: Rfc3339::from(directory.updated_at),
        })
    }
}

#[derive(Serialize, ToSchema)]
#[schema(as = NewDirectoryWithKey)]
struct CreatedDirectory<'k> {
    #[serde(flatten)]
    directory: DirectoryView,
    #[serde(flatten)]
    key: NewKeyView<'k>,
}

/// A new directory.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewDirectory {
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique among the service accounts.
    name: UserNameText,
    /// Email addresses in these domains count as verified: at most 100, without subdomains.
    #[serde(default, deserialize_with = "or_default")]
    #[schema(min_length = 1, max_length = 200)]
    trusted_domains: Vec<String>,
    /// Whether the directory sets passwords. By default, those that it sends are ignored.
    passwords: Option<bool>,
    /// Whether the directory writes the POSIX attributes and SSH keys of its users. By default, those that it sends are ignored.
    posix_attributes: Option<bool>,
    /// The ID of the identity provider at which its users sign in.
    provider: Option<String>,
}

impl NewDirectory {
    pub(super) fn parse(&self, rows: &dyn Read, account: AccountId) -> Result<DirectorySettings, Rejection> {
        Ok(DirectorySettings {
            name: UserName::parse(&self.name)?,
            provider: self.provider.as_deref().map(|id| provider_uid(rows, account, id)).transpose()?,
            trusted_domains: domains(&self.trusted_domains)?,
            passwords: self.passwords.unwrap_or_default(),
            posix_attributes: self.posix_attributes.unwrap_or_default(),
        })
    }
}

/// The changes. `null` removes the provider or all trusted domains.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DirectoryPatch {
    /// The name: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique among the service accounts.
    #[serde(default)]
    #[schema(value_type = Option<UserNameText>)]
    name: Patch<String>,
    /// The complete list. An email address is verified when the directory next sends its user.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>, min_length = 1, max_length = 200)]
    trusted_domains: Patch<Vec<String>>,
    /// Whether the directory sets passwords.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    passwords: Patch<bool>,
    /// Whether the directory writes the POSIX attributes and SSH keys of its users. Turning it off keeps the stored values.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    posix_attributes: Patch<bool>,
    /// The ID of the identity provider at which its users sign in.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    provider: Patch<String>,
}

/// Who manages a user or a group.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct ManagedBy {
    /// The ID or name of a directory, or `null` for none.
    #[serde(default)]
    #[schema(value_type = Option<String>, required = true)]
    directory: Patch<String>,
}

impl ManagedBy {
    fn resolve(self, rows: &dyn Read, account: AccountId) -> Result<Option<ServiceId>, Problem> {
        let invalid = |rule: &str| Problem::from(Rejection::invalid("directory", rule));
        match self.directory {
            Patch::Keep => Err(invalid("is required: the ID of a directory, or null")),
            Patch::Remove => Ok(None),
            Patch::Set(text) => {
                let found = named(rows, account, &text)?.or(ldap_named(rows, account, &text)?);
                found.map(Some).ok_or_else(|| invalid("there is no such directory"))
            }
        }
    }
}

async fn list(by: Reader<ReadSettings>, api: &Api) -> Result<Listed<DirectoryView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();

    let all = directory::list(rows, account)?;
    let items = all.iter().map(|row| DirectoryView::new(&api.app, rows, account, &row.value));
    Ok(Listed::whole(by.signed.rows.revision(), items.collect::<Result<_, _>>()?))
}

async fn create(
    by: Writer<WriteDirectories>,
    body: Json<'_, NewDirectory>,
) -> Result<Created<CreatedDirectory<'static>>, Problem> {
    let body = body.parse()?;
    let account = by.account();
    let settings = body.parse(&by.read_rows().await?, account)?;

    let (id, minted, done) = by.app.create_directory(&by.caller, settings, &by.request).await?;

    let stored = directory::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = CreatedDirectory {
        directory: DirectoryView::new(&by.app, &done.view, account, &stored.value)?,
        key: NewKeyView::new(&done.view, account, id, minted.id, minted.key.expose())?,
    };
    Ok(Created::new(done.revision, stored.revision, &location(account, "directories", &id), &body))
}

async fn show(by: Reader<ReadSettings>, api: &Api, text: &str) -> Result<Tagged<DirectoryView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();

    let id = named(rows, account, text)?.ok_or_else(bad_id)?;
    let stored = directory::find(rows, account, id)?.ok_or_else(bad_id)?;
    let body = DirectoryView::new(&api.app, rows, account, &stored.value)?;
    Ok(Tagged::new(by.signed.rows.revision(), stored.revision, &body))
}

async fn change(
    by: Writer<WriteDirectories>,
    text: &str,
    body: Json<'_, DirectoryPatch>,
) -> Result<Tagged<DirectoryView>, Problem> {
    let body = body.parse()?;
    let account = by.account();
    let rows = by.read_rows().await?;
    let id = named(&rows, account, text)?.ok_or_else(bad_id)?;
    let changes = DirectoryChanges {
        name: body.name.kept("name")?.as_deref().map(UserName::parse).transpose()?,
        provider: match body.provider {
            Patch::Keep => None,
            Patch::Remove => Some(None),
            Patch::Set(provider) => Some(Some(provider_uid(&rows, account, &provider)?)),
        },
        trusted_domains: body.trusted_domains.or(Vec::new()).as_deref().map(domains).transpose()?,
        passwords: body.passwords.kept("passwords")?,
    };
    let writes_posix = body.posix_attributes.kept("posix_attributes")?;

    let update = DirectoryCommand::Update { directory: id, changes };
    let action = with_posix(update, (&rows, account), id, writes_posix);
    let done = by.execute_on(Resource::Directory(id), action).await?;

    let stored = directory::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let body = DirectoryView::new(&by.app, &done.view, account, &stored.value)?;
    Ok(Tagged::new(done.revision, stored.revision, &body))
}

async fn remove(by: Writer<WriteDirectories>, text: &str) -> Result<NoContent, Problem> {
    let id = named_for_writing(&by, text).await?;
    let action = Action::Directory(DirectoryCommand::Delete { directory: id });
    Ok(NoContent(by.execute_on(Resource::Directory(id), action).await?.revision))
}

async fn list_keys(by: Reader<ReadSettings>, api: &Api, text: &str) -> Result<Listed<KeyView>, Problem> {
    let rows = by.permit.rows();
    let account = by.permit.account();
    let now = api.app.now(&by.signed.rows);

    let keys = service::list_keys(rows, account, named(rows, account, text)?.ok_or_else(bad_id)?)?;
    let items = keys.iter().map(|row| KeyView::new(&row.value, now)).collect();
    Ok(Listed::whole(by.signed.rows.revision(), items))
}

async fn add_key(
    by: Writer<WriteDirectories>,
    text: &str,
    body: OptionalJson<'_, NewKey>,
) -> Result<Issued<NewKeyView<'static>>, Problem> {
    let body = body.parse()?;
    let label = given(body.label.as_deref(), Label::parse)?;
    let lifetime = service_accounts::lifetime(&body)?;
    let id = named_for_writing(&by, text).await?;

    let (minted, done) = by.app.add_api_key(&by.caller, id, label, lifetime, &by.request).await?;
    let body = NewKeyView::new(&done.view, by.account(), id, minted.id, minted.key.expose())?;
    Ok(Issued::new(done.revision, &body))
}

async fn revoke_key(by: Writer<WriteDirectories>, text: &str, key: &str) -> Result<NoContent, Problem> {
    let key = key.parse().map_err(|_| bad_id())?;
    let action = Action::RevokeApiKey { service: named_for_writing(&by, text).await?, key };
    Ok(NoContent(by.execute(action).await?.revision))
}

async fn set_user_manager(
    by: Writer<WriteDirectories>,
    user: &str,
    body: Json<'_, ManagedBy>,
) -> Result<Shown<Changed>, Problem> {
    let body = body.parse()?;
    let rows = by.read_rows().await?;
    let user = find_user(&rows, &by.caller, user)?;
    let directory = body.resolve(&rows, by.account())?;
    hand_over(&by, DirectoryCommand::SetUserManager { user, directory }).await
}

async fn set_group_manager(
    by: Writer<WriteDirectories>,
    group: &str,
    body: Json<'_, ManagedBy>,
) -> Result<Shown<Changed>, Problem> {
    let body = body.parse()?;
    let rows = by.read_rows().await?;
    let group = super::resolve_group(&rows, by.account(), group)?.ok_or_else(bad_id)?;
    let directory = body.resolve(&rows, by.account())?;
    hand_over(&by, DirectoryCommand::SetGroupManager { group, directory }).await
}

async fn hand_over(by: &AnyWriter, command: DirectoryCommand) -> Result<Shown<Changed>, Problem> {
    let done = by.execute(Action::Directory(command)).await?;
    Ok(Shown::new(done.revision, &Changed { changed: done.reply != Reply::Changed(false) }))
}

fn domains(texts: &[String]) -> Result<Vec<Label>, Rejection> {
    texts.iter().map(|text| directory::parse_domain(text)).collect()
}

/// The directory with this ID or name. No name has the form of an ID.
fn named(rows: &dyn Read, account: AccountId, text: &str) -> Result<Option<ServiceId>, Rejection> {
    let id = match text.parse() {
        Ok(id) => Some(id),
        Err(_) => service::find_by_name(rows, account, text)?,
    };
    let found = id.map(|id| directory::find(rows, account, id)).transpose()?.flatten();
    Ok(found.filter(|row| row.value.ldap_provider().is_none()).map(|row| row.value.id))
}

/// The directory of the LDAP provider with this ID. It is not listed, but users and groups can be handed to it.
fn ldap_named(rows: &dyn Read, account: AccountId, text: &str) -> Result<Option<ServiceId>, Rejection> {
    let all = directory::list_with_ldap(rows, account)?.into_iter().map(|row| row.value);
    let mut of_ldap = all.filter(|one| one.ldap_provider().is_some());
    Ok(of_ldap.find(|one| one.name.as_str() == text || one.id.to_string() == text).map(|one| one.id))
}

async fn named_for_writing(by: &AnyWriter, text: &str) -> Result<ServiceId, Problem> {
    let rows = by.read_rows().await?;
    named(&rows, by.account(), text)?.ok_or_else(bad_id)
}
