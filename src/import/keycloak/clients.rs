//! OpenID Connect clients, as bodies for the API, with a line in the report for each thing that must change in an application.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::flows::{ClientRule, Flows};
use super::format::Extras;
use super::mappers::Mapper;
use super::redirects::{self, Redirects};
use super::roles::Roles;
use super::scopes::{Scopes, Wanted, report_common_differences};
use super::users::Services;
use super::{Document, Settings, integer, is_own_client, lenient_flag, or_default};
use crate::export::ACCESS_RULE_LEFT_OUT;
use crate::output::Output;
use crate::{Client, Error, Item, NoPassword, Secret, text};

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Record {
    pub(super) client_id: Option<String>,
    name: Option<String>,
    protocol: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    public_client: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    bearer_only: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    consent_required: Option<bool>,
    root_url: Option<String>,
    base_url: Option<String>,
    client_authenticator_type: Option<String>,
    secret: Option<String>,
    #[serde(deserialize_with = "lenient_flag")]
    standard_flow_enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    implicit_flow_enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    direct_access_grants_enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    service_accounts_enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    authorization_services_enabled: Option<bool>,
    #[serde(deserialize_with = "lenient_flag")]
    full_scope_allowed: Option<bool>,
    default_client_scopes: Option<Vec<String>>,
    #[serde(deserialize_with = "or_default")]
    optional_client_scopes: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    pub(super) redirect_uris: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    web_origins: Vec<String>,
    #[serde(deserialize_with = "or_default")]
    protocol_mappers: Vec<Mapper>,
    #[serde(deserialize_with = "or_default")]
    pub(super) attributes: Settings,
}

/// One client while it is converted.
struct Draft<'r> {
    record: &'r Record,
    body: Map<String, Value>,
    warnings: Vec<(&'static str, String)>,
}

const MAX_NAME_CHARS: usize = 200;
const MAX_REFRESH_SECONDS: u64 = 366 * 86_400;
const NEW_SUBJECT: &str = "Tokens from client credentials have a new `sub`. Check the APIs that it calls.";
const CLIENT_AS_SUBJECT: &str = "Tokens from client credentials have the client ID as `sub`, and no `preferred_username`. \
                                 Check the APIs that it calls.";
const SERVICE_CLAIMS: &str =
    "The `attributes` and `groups` of its service account reach no claim. It keeps the roles.";

/// Takes the service accounts of the imported clients out of `services`.
pub(super) fn read(
    realm: &Document<'_>,
    flows: &Flows,
    roles: &mut Roles,
    services: &mut Services,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let scopes = Scopes::read(realm, roles, out.options.is_upgrading)?;
    let path = format!("/realms/{}", realm.name);
    let keeps_issuer = out.options.realm_issuer.as_ref().is_some_and(|issuer| issuer.ends_with(&path));
    let mut is_first = true;
    for json in realm.list("clients") {
        let (record, position): (Record, _) = (json.parse()?, json.position());
        let id = record.client_id.as_deref().unwrap_or_default();
        if is_own_client(&realm.name, id) {
            continue;
        }
        super::unread::check_client(json, id, out)?;
        let wanted = Wanted {
            id,
            default_scopes: record.default_client_scopes.as_deref(),
            optional_scopes: &record.optional_client_scopes,
            mappers: &record.protocol_mappers,
            has_full_scope: record.full_scope_allowed != Some(false),
        };
        if record.protocol.as_deref() == Some("saml") && !out.options.is_upgrading {
            super::saml::read(
                json,
                &record,
                scopes.of_saml(json, &wanted, roles)?,
                flows.of_client(json),
                out,
            )?;
            continue;
        }
        if record.protocol.as_deref().is_some_and(|protocol| protocol != "openid-connect") {
            let detail =
                "Only OpenID Connect clients are imported, and SAML clients once all nodes are upgraded.";
            out.skip(position, "protocol_not_supported", id, detail)?;
            continue;
        }
        if std::mem::take(&mut is_first) {
            report_common_differences(realm, out)?;
        }
        let mut format = scopes.format(json, &wanted, roles)?;
        format.add_origins(&record.web_origins);
        if let Some(extras) = &mut format.extras {
            extras.jwt_refresh_tokens = record.is_public();
            extras.any_loopback_port = record
                .redirect_uris
                .iter()
                .any(|uri| redirects::has_any_port(&redirects::absolute(uri, record.root())));
        }
        let mut draft = Draft::new(&record, id);
        if !keeps_issuer {
            draft.warn(
                "issuer_changes",
                "Nothing to do if this account takes over the realm's issuer (`conclave openid realm add`). \
                 Otherwise enter the account's issuer in the application.",
            );
        }
        draft.set("keycloak", json!(format));
        draft.add_flows();
        draft.add_rule(flows.of_client(json));
        draft.add_lifetimes(realm);
        draft.add_token_settings();
        let secret = draft.add_credentials();
        let service_roles = draft.take_service(id, services, format.extras.as_ref());
        draft.warnings.append(&mut format.warnings);
        let body = Value::Object(draft.body).to_string();
        out.item(Item::Client(Client {
            position,
            id: id.to_owned(),
            body,
            secret,
            why_no_secret: record.explain_missing_secret(),
            service_roles,
            ..Client::default()
        }))?;
        draft.warnings.into_iter().try_for_each(|(code, detail)| out.warn(position, code, id, detail))?;
    }
    Ok(())
}

fn is_uuid(text: &str) -> bool {
    text.split('-').map(str::len).eq([8_usize, 4, 4, 4, 12])
        && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f' | b'-'))
}

impl Record {
    /// The members that do not depend on the protocol.
    pub(super) fn build_saml_body(&self, entity: &str) -> Map<String, Value> {
        let mut draft = Draft::new(self, entity);
        draft.set("type", "confidential");
        if self.is_api() || self.standard_flow_enabled == Some(false) {
            draft.set("enabled", false);
        }
        draft.body
    }

    fn explain_missing_secret(&self) -> NoPassword {
        if self.client_authenticator_type.as_deref().is_some_and(|kind| kind != "client-secret") {
            NoPassword::Revoked
        } else if self.secret.as_deref().is_none_or(str::is_empty) {
            NoPassword::Absent
        } else {
            NoPassword::Unstated
        }
    }

    fn is_public(&self) -> bool {
        self.public_client == Some(true) && !self.is_api()
    }

    /// Whether it only accepts tokens.
    fn is_api(&self) -> bool {
        self.bearer_only == Some(true)
    }

    pub(super) fn root(&self) -> &str {
        self.root_url.as_deref().unwrap_or_default().trim()
    }
}

impl<'r> Draft<'r> {
    fn new(record: &'r Record, id: &str) -> Self {
        let mut draft = Self { record, body: Map::new(), warnings: Vec::new() };
        // `${client_x}` is a key of Keycloak's translations.
        let name = record.name.as_deref().and_then(text::some).filter(|name| !name.starts_with("${"));
        let name = name.as_deref().unwrap_or(id).chars().filter(|c| !c.is_control()).take(MAX_NAME_CHARS);
        draft.set("id", id);
        draft.set("name", name.collect::<String>());
        draft.set("type", if record.is_public() { "public" } else { "confidential" });
        draft.set("consent", if record.consent_required == Some(true) { "ask" } else { "never" });
        draft.set("subject", "legacy_id");
        draft.set("token_format", "keycloak");
        if record.enabled == Some(false) {
            draft.set("enabled", false);
        }
        if record.attributes.is_on(ACCESS_RULE_LEFT_OUT) {
            draft.set("access", json!({"everyone": false}));
            draft.warn(
                "setting_left_out",
                "Its access rule is not in the file, so it admits nobody. Set the rule again.",
            );
        }
        let home = redirects::absolute(record.base_url.as_deref().unwrap_or_default().trim(), record.root());
        let is_web = home.starts_with("https://") || home.starts_with("http://");
        if is_web
            && home.len() <= MAX_NAME_CHARS
            && home.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'*')
        {
            draft.set("home_page", home);
        }
        draft
    }

    fn set(&mut self, member: &str, value: impl Into<Value>) {
        self.body.insert(member.to_owned(), value.into());
    }

    fn warn(&mut self, code: &'static str, detail: impl Into<String>) {
        self.warnings.push((code, detail.into()));
    }

    fn add_rule(&mut self, rule: ClientRule) {
        if let Some(access) = rule.access {
            // A client that is closed already stays so.
            self.body.entry("access").or_insert(access);
        }
        self.warnings.extend(rule.warnings);
    }

    fn add_flows(&mut self) {
        let record = self.record;
        let is_on = |flag: Option<bool>| flag == Some(true) && !record.is_api();
        let has_code = is_on(record.standard_flow_enabled.or(Some(true)));
        let has_device = is_on(record.attributes.flag("oauth2.device.authorization.grant.enabled"));
        let has_refresh =
            (has_code || has_device) && record.attributes.flag("use.refresh.tokens") != Some(false);
        let grants =
            [("authorization_code", has_code), ("refresh_token", has_refresh), ("device_code", has_device)];
        self.set(
            "grant_types",
            grants.into_iter().filter_map(|(name, has)| has.then_some(name)).collect::<Value>(),
        );
        if has_code || is_on(record.implicit_flow_enabled) {
            self.add_redirects();
        }
        if has_code {
            self.add_pkce();
        }
        if is_on(record.implicit_flow_enabled) {
            self.warn("grant_not_supported", "If the application uses the implicit flow, change it to the authorization code flow with PKCE.");
        }
        if is_on(record.direct_access_grants_enabled) {
            self.warn("grant_not_supported", "If the application sends passwords (direct access grants), change it to the authorization code flow or the device flow.");
        }
        if record.authorization_services_enabled == Some(true) {
            self.warn(
                "protection_lost",
                "Authorization services are left out. Use roles, permissions and the check endpoint instead.",
            );
        }
    }

    fn add_redirects(&mut self) {
        let record = self.record;
        let own = || record.redirect_uris.iter().map(String::as_str);
        let sign_in = Redirects::sort(own(), record.root());
        // `+` stands for the redirect URIs, and is the default. `-` stands for none.
        let listed: Vec<&str> =
            record.attributes.text("post.logout.redirect.uris").unwrap_or("+").split("##").collect();
        let inherited = listed.contains(&"+").then(own).into_iter().flatten();
        let named = || listed.iter().copied().filter(|uri| !["+", "-"].contains(uri));
        let sign_out = Redirects::sort(named().chain(inherited), record.root());
        let of_sign_out = Redirects::sort(named(), record.root()).left_out;
        for (uri, reason) in sign_in.left_out.iter().chain(&of_sign_out) {
            self.warn(
                "redirect_left_out",
                format!("The redirect URI `{}` is left out: {reason}.", text::shorten(uri)),
            );
        }
        if !sign_in.prefixes.is_empty() {
            self.warn("redirect_prefix", "Its wildcard URIs are imported as prefixes. Exact URIs are safer: add them, then remove the prefixes.");
        }
        self.set("redirect_uris", sign_in.exact);
        self.set("redirect_prefixes", sign_in.prefixes);
        self.set("logout_uris", sign_out.exact);
        self.set("logout_prefixes", sign_out.prefixes);
    }

    fn add_pkce(&mut self) {
        match self.record.attributes.text("pkce.code.challenge.method") {
            Some("S256") => {}
            None if !self.record.is_public() => self.set("pkce", "optional"),
            _ => self.warn(
                "needs_pkce",
                "This client must use PKCE with S256. Enable it in the application if it is off.",
            ),
        }
    }

    /// The limits of the SSO session are not taken: here they would also end offline tokens.
    /// A positive number. Keycloak takes zero, a negative number and an empty text for "not set".
    fn seconds(&mut self, setting: &str, value: Option<Value>) -> Option<u64> {
        let value = value.filter(|value| !value.is_null() && value != "")?;
        let Some(seconds) = integer(&value) else {
            self.warn(
                "setting_left_out",
                format!("`{setting}` is not a number of seconds, and is left out."),
            );
            return None;
        };
        u64::try_from(seconds).ok().filter(|seconds| *seconds > 0)
    }

    fn add_lifetimes(&mut self, realm: &Document<'_>) {
        for (member, of_client, of_realm, most) in [
            ("access_token_seconds", "access.token.lifespan", "accessTokenLifespan", 86_400),
            (
                "refresh_token_seconds",
                "client.session.max.lifespan",
                "clientSessionMaxLifespan",
                MAX_REFRESH_SECONDS,
            ),
            (
                "refresh_idle_seconds",
                "client.session.idle.timeout",
                "clientSessionIdleTimeout",
                MAX_REFRESH_SECONDS,
            ),
        ] {
            let own = self.record.attributes.0.get(of_client).cloned();
            let Some(seconds) =
                self.seconds(of_client, own).or_else(|| self.seconds(of_realm, realm.value(of_realm)))
            else {
                continue;
            };
            let allowed = seconds.clamp(60, most);
            self.set(member, allowed);
            if allowed != seconds {
                self.warn(
                    "setting_left_out",
                    format!("`{member}` is {allowed} instead of {seconds}, which is out of range."),
                );
            }
        }
    }

    fn add_token_settings(&mut self) {
        let attributes = &self.record.attributes;
        for (member, attribute) in [
            ("require_pushed_authorization_requests", "require.pushed.authorization.requests"),
            ("dpop_bound_access_tokens", "dpop.bound.access.tokens"),
        ] {
            if attributes.is_on(attribute) {
                self.set(member, true);
            }
        }
        match attributes.text("id.token.signed.response.alg") {
            None | Some("RS256") => {}
            Some("ES256") => self.set("algorithm", "ES256"),
            Some(_) => self
                .warn("setting_left_out", "Tokens are signed with RS256. The application must accept that."),
        }
        let backchannel =
            attributes.text("backchannel.logout.url").map(|url| redirects::absolute(url, self.record.root()));
        match backchannel {
            Some(url) if redirects::is_https(&url) => self.set("backchannel_logout_uri", url),
            Some(_) => self.warn("setting_left_out", "The back-channel logout URL is left out: it must use https, or the client needs `allow_http`."),
            None => {}
        }
        for (attribute, what) in [
            ("frontchannel.logout.url", "Front-channel logout"),
            ("id.token.encrypted.response.alg", "The encryption of ID tokens"),
            ("user.info.response.signature.alg", "The signature of UserInfo responses"),
        ] {
            if attributes.text(attribute).is_some_and(|value| value != "unsigned") {
                self.warn("setting_left_out", format!("{what} is left out."));
            }
        }
    }

    fn add_credentials(&mut self) -> Option<Secret> {
        let record = self.record;
        if record.is_public() {
            return None;
        }
        match record.client_authenticator_type.as_deref().unwrap_or("client-secret") {
            "client-secret" => {}
            "client-jwt" => {
                self.add_keys();
                return None;
            }
            _ => {
                self.warn("secret_missing", "Its client authentication is not supported. Create a secret or add a JWKS, and change the application.");
                return None;
            }
        }
        // The admin console masks secrets, and `${…}` refers to a vault or a variable.
        let is_real = |secret: &&str| !secret.bytes().all(|byte| byte == b'*') && !secret.starts_with("${");
        let Some(secret) = record.secret.as_deref().filter(is_real) else {
            if !record.is_api() {
                self.warn(
                    "secret_missing",
                    "The file does not have its secret. Create one, and enter it in the application.",
                );
            }
            return None;
        };
        if secret.chars().count() < Client::STRONG_SECRET_CHARS {
            self.warn(
                "weak_secret",
                "Its secret has fewer than 20 characters. Create a new one, and revoke this one.",
            );
        }
        Some(secret.to_owned().into())
    }

    fn add_keys(&mut self) {
        let attributes = &self.record.attributes;
        let url = attributes.text("jwks.url").filter(|_| attributes.is_on("use.jwks.url"));
        let url = url
            .map(|url| redirects::absolute(url, self.record.root()))
            .filter(|url| redirects::is_https(url));
        let keys = attributes.text("jwks.string").filter(|_| attributes.is_on("use.jwks.string"));
        let keys = keys.and_then(|keys| serde_json::from_str::<Value>(keys).ok());
        match (url, keys.filter(|keys| keys.get("keys").is_some_and(Value::is_array))) {
            (Some(url), _) => self.set("jwks_uri", url),
            (None, Some(keys)) => self.set("jwks", keys),
            (None, None) => self.warn(
                "secret_missing",
                "Its key is not a JWKS or an https URL. Add its public key as a JWKS.",
            ),
        }
        // Keycloak's adapters name the token endpoint.
        self.set("assertion_audience", "token_endpoint");
    }

    fn take_service(
        &mut self,
        id: &str,
        services: &mut Services,
        extras: Option<&Extras>,
    ) -> Option<Vec<String>> {
        let record = self.record;
        if record.service_accounts_enabled != Some(true) || record.is_public() || record.is_api() {
            return None;
        }
        let service = services.remove(id);
        if service.as_ref().is_some_and(|service| !service.is_enabled) {
            self.warn("setting_left_out", "Its service account is disabled, and is left out.");
            return None;
        }

        let old_id = service.as_ref().and_then(|service| service.id.as_deref()).filter(|old| is_uuid(old));
        match (extras, old_id) {
            (Some(extras), Some(old_id)) if extras.subject_from.is_none() => self.set("service_id", old_id),
            (Some(_), _) => self.warn("subject_changes", NEW_SUBJECT),
            (None, _) => self.warn("subject_changes", CLIENT_AS_SUBJECT),
        }
        let has_attributes = service.as_ref().is_some_and(|service| service.has_attributes_or_groups);
        if has_attributes {
            self.warn("claims_differ", SERVICE_CLAIMS);
        }
        Some(service.map_or_default(|service| service.roles))
    }
}
