//! The section `clients`.

mod federated;
mod saml;
mod secrets;

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::openid::profile::check_profile_keys;
use crate::app::saml::check_encryption;
use crate::domain::authority::permission;
use crate::domain::compatibility::must_export_switch;
use crate::domain::configuration::Object;
use crate::domain::openid::client::{self, Client, ClientId, ClientType, NewClient};
use crate::domain::openid::keycloak::KeycloakFormat;
use crate::domain::openid::options::{self, Options};
use crate::domain::openid::proxy::Proxy;
use crate::domain::openid::{OpenIdCommand, pattern, profile};
use crate::domain::saml::application::Saml;
use crate::domain::{Action, GroupId, Label, Principal, Rejection, UserId, service};
use crate::http::json::set;
use crate::http::problem::Problem;
use crate::native::client_body::{ClientPatch, TypeRequest, parse_settings};
use crate::native::client_view::ClientView;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{
    Entry, Fields, Item, into_fields, member, parse, patch, remove_defaults, without,
};
use crate::native::config::guesses::ListedSecret;
use crate::native::config::kind::{Kind, Scope, Section, Steps, adoption_needed};
use crate::native::config::schema::Schema;
use crate::native::federated_credentials::body::CredentialBody;
use crate::native::references::unknown;
use secrets::ClientSecrets;

pub(super) struct Clients;

/// The fields that a `PATCH` does not have.
#[derive(Deserialize, ToSchema)]
struct ClientFields {
    /// `confidential` (the default) or `public`. It cannot change.
    r#type: Option<TypeRequest>,
    /// The only valid secret, or a list of two during a rotation: 32 to 256 printable ASCII characters. If the field is absent,
    /// the stored secrets stay.
    client_secret: Option<ClientSecrets>,
    /// All federated credentials, matched by `label`: at most 20. A changed one is replaced, which revokes its sessions.
    federated_credentials: Option<Vec<CredentialBody>>,
    /// Required to give a service account to an existing client that keeps its secrets or a federated credential, unless this
    /// configuration owns it.
    #[serde(default)]
    adopt: bool,
}

impl Kind for Clients {
    fn section(&self) -> Section {
        Section {
            name: "clients",
            about: "Applications, by client ID. That is also the default of `name`.",
            is_single: false,
            permissions: &[permission::READ_CLIENTS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ClientPatch>().and::<ClientFields>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Client(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let blank =
            Client::new(ClientId::parse("-")?, Label::parse("")?, ClientType::Confidential, scope.now);
        let (defaults, nested_defaults) = (view(&blank, &Options::default()).into(), nested_defaults(&blank));
        let mut entries = Vec::new();
        for client in
            client::list(scope.rows, scope.account, None, usize::MAX)?.into_iter().map(|row| row.value)
        {
            let options = options::of(scope.rows, scope.account, &client.id)?;
            let mut fields = Value::from(view(&client, &options));
            use_names(scope, &client, &mut fields)?;
            shorten(&mut fields, &nested_defaults);
            set(&mut fields, "federated_credentials", federated::read(scope, &client.id)?);
            let mut entry =
                Entry::new(client.id.as_str(), Some(Object::Client(client.id.clone())), fields, &defaults);
            saml::hide_published_certificates(&mut entry.exported);

            // Every client from before an upgrade has the switch, but it has an effect only on that of an API.
            let withholds = options.withholds_scopes;
            let is_exported = !client.resources.is_empty() && must_export_switch(scope.rows, withholds)?;
            let entry = entry.with_switch("withhold_scopes", is_exported.then_some(withholds));
            entries.push(entry.with_secret("client_secret", secrets::read(scope, &client.id)?.as_deref()));
        }
        Ok(entries)
    }

    fn compare_secrets<'c>(
        &self,
        scope: Scope<'_>,
        name: &str,
        object: &'c Value,
    ) -> Result<Vec<ListedSecret<'c>>, Problem> {
        let (Ok(id), Some(listed)) = (ClientId::parse(name), object.get("client_secret")) else {
            return Ok(Vec::new());
        };
        Ok(Vec::from_iter(secrets::compare(scope, id, listed)?))
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let (id, ClientFields { r#type, client_secret, federated_credentials, adopt }) =
            (ClientId::parse(item.name)?, item.parse()?);
        let (mut fields, mut steps) = (
            without(item.fields.clone(), &["type", "client_secret", "federated_credentials", "adopt"]),
            Steps::default(),
        );
        fields.entry("name").or_insert_with(|| item.name.into());
        drop_unknown_users(scope, &mut fields, &mut steps)?;
        use_ids(scope, &mut fields);
        steps.warnings.extend(fields.get("jwks").and_then(secrets::private_key_warning));
        if let Some(name) = fields.get("service_account").and_then(Value::as_str)
            && service::find_by_name(scope.rows, scope.account, name)?.is_none()
        {
            return Err(unknown("service account", name, "service_account"));
        }
        saml::keep_published_certificates(scope, &id, &mut fields, &mut steps)?;
        let settings = parse_settings(parse(&fields)?, false, scope.names())?;
        let stored = client::find(scope.rows, scope.account, &id)?.map(|row| row.value);
        pattern::check_settings(&settings, stored.as_ref())?;
        check_encryption(scope.rows, scope.account, &id, &settings)?;
        let hashes = client_secret.map(ClientSecrets::hashes).transpose()?;
        let has_profile = profile::is_set_by(&settings);
        if has_profile {
            check_profile_keys(scope.rows, scope.account, &id, &settings)?;
            // A credential that is stored already would cause no command that could be rejected.
            if hashes.is_some() {
                return Err(profile::reject_credential("client_secret").into());
            }
            if federated_credentials.as_ref().is_some_and(|listed| !listed.is_empty()) {
                return Err(profile::reject_credential("federated_credentials").into());
            }
        }
        let is_own =
            stored.as_ref().and_then(|stored| stored.acts_as).map(Principal::Service) == Some(scope.caller);
        let trusts = federated::replace(scope, &id, federated_credentials.unwrap_or_default(), is_own)?;
        steps.warnings.extend(trusts.warnings);
        let mut new = NewClient {
            id,
            client_type: r#type.map_or(ClientType::Confidential, Into::into),
            settings,
            secret: None,
        };
        let warning = warn_of_groups_claim(scope, &new, &fields)?;
        let commands = if let Some(stored) = stored {
            let acts_as = new.build(scope.now)?.0.acts_as;
            let gains_roles = acts_as.is_some() && acts_as != stored.acts_as;
            let keeps_secrets = hashes.is_none() && secrets::read(scope, &stored.id)?.is_some();
            if gains_roles
                && (keeps_secrets || trusts.keeps_any)
                && !adopt
                && !scope.has_adopted(&Object::Client(stored.id.clone()))?
            {
                let kept = if keeps_secrets { "secrets" } else { "federated credentials" };
                return Err(adoption_needed(&format!("this client exists already and has {kept}")));
            }
            let replacement = secrets::replace(scope, &stored.id, hashes)?;
            steps.warnings.extend(secrets::warning(&replacement));
            // The profile revokes them itself.
            let of_trusts = if has_profile { Vec::new() } else { trusts.commands };
            [update(scope, &stored, &new)?, replacement, of_trusts].concat()
        } else {
            let has_other_proof = !trusts.commands.is_empty()
                || ["jwks", "jwks_uri", "saml", "proxy"].iter().any(|field| fields.contains_key(*field));
            if hashes.is_none() && new.client_type == ClientType::Confidential && !has_other_proof {
                steps
                    .warnings
                    .push("has no secret: set `client_secret`, or create one afterwards".to_owned());
            }
            let mut hashes = hashes.unwrap_or_default();
            new.secret = hashes.pop().map(secrets::new_secret).transpose()?;
            let others = secrets::replace(scope, &new.id, Some(hashes))?;
            [vec![OpenIdCommand::CreateClient(new)], others, trusts.commands].concat()
        };
        // A plan without changes does not repeat it.
        let is_empty = |one: &OpenIdCommand| matches!(one, OpenIdCommand::UpdateClient { settings, .. } if settings.is_empty());
        steps.warnings.extend(warning.filter(|_| !commands.iter().all(is_empty)));
        steps.actions.extend(commands.into_iter().map(Action::OpenId));
        Ok(steps)
    }

    fn effect(&self, _: Scope<'_>, _: &Object, change: &Change) -> Result<Option<String>, Problem> {
        if change.action == Verb::Create {
            return Ok(None);
        }
        if change.action == Verb::Delete || change.new_value("enabled") == Some(&Value::Bool(false)) {
            return Ok(Some("all its sessions will be revoked".to_owned()));
        }
        let access = change.new_value("access").map(|rule| {
            if rule.is_null() || member(rule, "everyone") == true {
                "will admit every user"
            } else if ["groups", "roles", "users"].iter().all(|list| member(rule, list).is_null()) {
                "will admit nobody, and its sessions will be revoked"
            } else {
                "its access rule will change, and the sessions of users who lose access will be revoked"
            }
        });
        let service = change.new_value("service_account").filter(|name| name.is_null());
        let service = service.map(|_| "will get no more tokens for its service account");
        let keys =
            change.new_value("saml").filter(|saml| saml.is_null()).map(|_| "its SAML keys will be deleted");
        let credentials = change.new_value("profile").filter(|name| !name.is_null());
        let credentials =
            credentials.map(|_| "its secrets, federated credentials and sessions will be revoked");
        Ok([access, service, keys, credentials]
            .into_iter()
            .flatten()
            .map(str::to_owned)
            .reduce(|one, other| format!("{one}; {other}")))
    }
}

/// Whoever limits a client to groups expects them in its claim `groups`, whose default is the roles.
fn warn_of_groups_claim(
    scope: Scope<'_>,
    new: &NewClient,
    fields: &Fields,
) -> Result<Option<String>, Rejection> {
    let (client, options) = new.build(scope.now)?;
    let names_groups =
        options.access.is_some_and(|rule| !rule.groups.is_empty()) || options.shared_groups.is_some();
    let is_surprising = names_groups && !client.grants.is_empty() && !fields.contains_key("groups_claim");

    let warning = "names groups, but its claim `groups` will list roles: set `groups_claim` to `groups`, or to `roles` to \
                   keep that";
    Ok(is_surprising.then(|| warning.to_owned()))
}

/// The update that makes the client like a new one with these settings. It has only the fields that differ, because each field
/// may require permissions of its own.
fn update(scope: Scope<'_>, stored: &Client, new: &NewClient) -> Result<Vec<OpenIdCommand>, Problem> {
    let (client, mut options) = new.build(scope.now)?;
    let old_options = options::of(scope.rows, scope.account, &stored.id)?;
    // A file that does not know the field must not start to offer scopes.
    options.withholds_scopes = old_options.with(&new.settings).withholds_scopes;

    let old = view(stored, &old_options);
    if stored.client_type != client.client_type {
        let rule =
            format!("is {}, and cannot change: create another client instead", member(&old.into(), "type"));
        return Err(Rejection::invalid("type", &rule).into());
    }
    let mut changed = patch(&old, &view(&client, &options));
    // A view omits these defaults, and a patch keeps what it omits.
    if let Some(proxy) =
        changed.get_mut("proxy").filter(|proxy| proxy.is_object() && old_options.allows_preflights)
    {
        set(proxy, "allow_preflight", options.allows_preflights);
    }
    if let Some(proxy) =
        changed.get_mut("proxy").filter(|proxy| proxy.is_object() && old_options.sends_address)
    {
        set(proxy, "sends_address", options.sends_address);
    }
    if let Some(Value::Object(ldap)) = changed.get_mut("ldap").filter(|_| old_options.id_ranges.is_some()) {
        ldap.entry("user_attributes").or_insert(Value::Null);
    }
    if let (Some(Value::Object(after)), Some(Value::Object(before))) =
        (changed.get_mut("keycloak"), old.get("keycloak"))
    {
        for name in before.keys() {
            after.entry(name.clone()).or_insert(Value::Null);
        }
    }
    let settings = parse_settings(parse(&changed)?, options.integration.allows_http, scope.names())?;
    Ok(vec![OpenIdCommand::UpdateClient { client: client.id, settings }])
}

/// The user may have been deleted, or belong to the account that was exported. Neither should stop a pipeline.
fn drop_unknown_users(scope: Scope<'_>, fields: &mut Fields, steps: &mut Steps) -> Result<(), Rejection> {
    let Some(Value::Array(users)) = fields.get_mut("access").and_then(|access| access.get_mut("users"))
    else {
        return Ok(());
    };
    for user in std::mem::take(users) {
        let id = user.as_str().and_then(|id| id.parse::<UserId>().ok());
        let id = id.ok_or_else(|| {
            Rejection::invalid("access.users", "must be a user ID: a username can pass to another person")
        })?;
        if Principal::User(id).exists(scope.rows, scope.account)? {
            users.push(user);
        } else {
            steps.warnings.push(format!("there is no user {id}, so `access.users` omits it"));
        }
    }
    Ok(())
}

/// The client as the API shows it.
fn view(client: &Client, options: &Options) -> Fields {
    without(
        into_fields(json!(ClientView::with_options(client, options))),
        &["id", "created_at", "updated_at"],
    )
}

fn use_names(scope: Scope<'_>, client: &Client, fields: &mut Value) -> Result<(), Rejection> {
    let service =
        client.acts_as.map(|id| service::find(scope.rows, scope.account, id)).transpose()?.flatten();
    set(fields, "service_account", service.map(|row| row.value.name.to_string()));
    for pointer in group_pointers(fields) {
        fields.pointer_mut(&pointer).map_or(Ok(()), |groups| scope.name_groups(groups))?;
    }
    Ok(())
}

/// The API would prefer an ID to a name that looks like one. It reports unknown groups itself.
fn use_ids(scope: Scope<'_>, fields: &mut Fields) {
    let mut object = Value::from(std::mem::take(fields));
    for pointer in group_pointers(&object) {
        for group in one_or_many(object.pointer_mut(&pointer)) {
            if group.as_str().is_some_and(|name| name.parse::<GroupId>().is_ok()) {
                let _ = scope.resolve_group(group, "");
            }
        }
    }
    *fields = into_fields(object);
}

/// Where a client names a group, or a list of groups.
fn group_pointers(fields: &Value) -> Vec<String> {
    let claims = member(fields, "claims").as_array().map_or(0, Vec::len);
    let of_claims = (0..claims).map(|index| format!("/claims/{index}/if_group"));
    let attributes = fields.pointer("/saml/attributes").and_then(Value::as_array).map_or(0, Vec::len);
    let of_attributes = (0..attributes).map(|index| format!("/saml/attributes/{index}/if_group"));
    of_claims.chain(of_attributes).chain(["/access/groups", "/shared_groups"].map(str::to_owned)).collect()
}

fn one_or_many(value: Option<&mut Value>) -> &mut [Value] {
    match value {
        Some(Value::Array(list)) => list,
        Some(one) => std::slice::from_mut(one),
        None => &mut [],
    }
}

/// The defaults inside the fields that are objects, or lists of objects.
fn nested_defaults(blank: &Client) -> Fields {
    let options = Options {
        saml: Some(Saml::default()),
        proxy: Some(Proxy::default()),
        keycloak: Some(KeycloakFormat::default()),
        ..Options::default()
    };
    let shown = Value::from(view(blank, &options));
    into_fields(json!({
        "access": {"groups": [], "roles": [], "users": [], "assurance": "aal1"},
        "api_access": {"service": false},
        "claims": {"list": false, "in": ["id_token", "userinfo"]},
        "keycloak": member(&shown, "keycloak"),
        "launcher": {"hidden": false},
        "saml": member(&shown, "saml"),
        "proxy": member(&shown, "proxy"),
        "ldap": {"posix": false},
    }))
}

fn shorten(fields: &mut Value, nested_defaults: &Fields) {
    for (name, defaults) in nested_defaults {
        one_or_many(fields.get_mut(name))
            .iter_mut()
            .filter_map(Value::as_object_mut)
            .for_each(|object| remove_defaults(object, defaults));
    }
    // Only beside a list is `false` the default.
    if let Some(Value::Object(access)) = fields.get_mut("access")
        && access.values().any(Value::is_array)
    {
        remove_defaults(access, &json!({"everyone": false}));
    }
}
