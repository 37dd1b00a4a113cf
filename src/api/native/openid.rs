//! Settings of the OpenID Provider: the address of its issuers, its keys, and which applications may use it.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::client_body::web_page;
use super::memberships::Changed;
use super::{Api, Call, Operation, route};
use crate::access::Operator;
use crate::app::permit::ReadClients;
use crate::auth::passkey::RelyingParty;
use crate::domain::openid::brand::{Brand, Logo};
use crate::domain::openid::client::parse_name;
use crate::domain::openid::key::Algorithm;
use crate::domain::openid::settings::{self, OpenIdSetting, OpenIdSettings};
use crate::domain::openid::theme::{self, ThemeName};
use crate::domain::openid::{self, Base, OpenIdCommand};
use crate::domain::{AccountId, Action, Label, Rejection, Reply, Resource, account};
use crate::fields::{LanguageTag, Title};
use crate::handler::{Json, LenientJson, Shown, Tagged};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::names::given;
use crate::openid::languages;
use crate::replica::Consistency;
use crate::signed::{Reader, WriteKeys, WriteSettings, Writer};
use conclave_cluster::state::View;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/openid" => show_settings)
            .read("getOpenIdSettings", "Shows the OIDC settings: dynamic client registration and branding"),
        route!(PATCH "/v1/accounts/{account}/openid" => change_settings)
            .write("updateOpenIdSettings", "Changes the OIDC settings: dynamic client registration and branding")
            .about("`mcp` is for AI agents and editors that connect to MCP servers.")
            .guarded()
            .example(json!({"mcp": "on"})),
        route!(POST "/v1/accounts/{account}/openid/rotate-keys" => rotate_keys)
            .write("rotateOpenIdKeys", "Rotates the keys that sign OIDC tokens")
            .about(
                "New keys are published ten minutes before they sign, so applications are not affected. After a \
                 leak, `immediately` invalidates the old keys and all access tokens at once; applications then \
                 refresh their tokens.",
            )
            .example(json!({"immediately": false})),
    ]
}

/// The address of the issuers, for operators.
pub(super) fn cluster_operations() -> Vec<Operation> {
    vec![
        route!(PUT "/v1/cluster/openid" => set_base)
            .local("setOpenIdBase", "Sets the cluster's URL, at which applications and browsers reach it")
            .about("All issuers begin with it. `null` disables OpenID Connect.")
            .example(json!({"base": "https://id.example.com"}))
            .refuses(&[400, 404, 409, 503]),
    ]
}

/// The account's OIDC settings.
#[derive(Serialize, ToSchema)]
#[schema(as = OpenIdSettings)]
struct SettingsView {
    /// `on` where `registration` is `open`, `client_documents` has `*` and `resources` is `any`; else `off`.
    mcp: &'static str,
    /// Dynamic client registration (RFC 7591): `off` (the default) or `open`.
    registration: &'static str,
    /// The hosts that may serve client ID metadata documents; `*` is any public host. Default: none.
    client_documents: Vec<String>,
    /// `registered` (the default): tokens are only for the `resources` of a client. `any`: for any `https` URL.
    resources: &'static str,
    /// Whether `email_verified` is `true` for addresses that an administrator entered. Default: `false`.
    emails_are_verified: bool,
    /// `off` (the default), or `required`: each DPoP proof must have the nonce from the response header `DPoP-Nonce`.
    dpop_nonce: &'static str,
    /// Custom URI schemes, like `myapp`, that dynamically registered clients may use. Schemes with a dot, like
    /// `com.example.app`, and those of well-known editors need not be listed.
    redirect_schemes: Vec<String>,
    /// The default language of the hosted pages and emails.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    language: Option<String>,
    /// The branding of the hosted pages and emails.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    brand: Option<BrandBody>,
    /// The theme of the hosted pages, for applications that have none of their own.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    theme: Option<String>,
}

/// The branding of the hosted pages and emails.
#[derive(Serialize, Deserialize, ToSchema)]
#[schema(as = Brand)]
#[serde(deny_unknown_fields)]
struct BrandBody {
    /// The organization's name, shown on every page instead of the host name.
    name: Title,
    /// A PNG, JPEG or WebP file of at most 192 KiB, in base64.
    #[serde(skip_serializing_if = "Option::is_none")]
    logo: Option<String>,
    /// The accent color, like `#1f5f4a`. It is darkened or lightened where contrast requires it.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(pattern = "^#?[0-9A-Fa-f]{6}$")]
    color: Option<String>,
    /// The URL of a help page, linked in the footer.
    #[serde(skip_serializing_if = "Option::is_none")]
    help: Option<String>,
    /// The URL of the privacy policy, linked in the footer.
    #[serde(skip_serializing_if = "Option::is_none")]
    privacy: Option<String>,
    /// The URL of the terms of service, linked in the footer.
    #[serde(skip_serializing_if = "Option::is_none")]
    terms: Option<String>,
}

impl From<Brand> for BrandBody {
    fn from(brand: Brand) -> Self {
        let link = |page: Option<Label>| page.map(|page| page.to_string());
        Self {
            name: Title::new(&brand.name),
            logo: brand.logo.map(|logo| STANDARD.encode(logo.bytes())),
            color: brand.color.map(theme::write_color),
            help: link(brand.help),
            privacy: link(brand.privacy),
            terms: link(brand.terms),
        }
    }
}

impl TryFrom<BrandBody> for Brand {
    type Error = Rejection;

    fn try_from(body: BrandBody) -> Result<Self, Rejection> {
        let logo = |text: String| Logo::for_brand(STANDARD.decode(text).unwrap_or_default());
        let link = |page: Option<String>, field| page.map(|page| own_page(&page, field)).transpose();
        Ok(Self {
            name: parse_name(&body.name)?,
            logo: body.logo.map(logo).transpose()?,
            color: body.color.map(|color| color_of(&color)).transpose()?,
            help: link(body.help, "help")?,
            privacy: link(body.privacy, "privacy")?,
            terms: link(body.terms, "terms")?,
        })
    }
}

/// A page that all sign-in pages link to. It needs HTTPS, so that nobody can change it in transit.
fn own_page(text: &str, field: &str) -> Result<Label, Rejection> {
    if text.starts_with("https://") {
        return web_page(text, field);
    }
    Err(Rejection::invalid(field, "a URL that the hosted pages link to must begin with https://"))
}

/// `#1f5f4a`, or without the `#`.
pub(super) fn color_of(text: &str) -> Result<[u8; 3], Rejection> {
    let digits = text.trim().trim_start_matches('#');
    let is_color = digits.len() == 6 && digits.bytes().all(|byte| byte.is_ascii_hexdigit());
    let number = u32::from_str_radix(digits, 16).ok().filter(|_| is_color);
    let [_, color @ ..] = number.map(u32::to_be_bytes).ok_or_else(|| {
        Rejection::invalid("color", "a color must have six hexadecimal digits, like #1f5f4a")
    })?;
    Ok(color)
}

impl SettingsView {
    fn new(settings: OpenIdSettings, theme: Option<ThemeName>) -> Self {
        let is_open =
            settings.takes_registrations && settings.takes_any_resource && settings.takes_documents_of("*");
        Self {
            mcp: if is_open { "on" } else { "off" },
            registration: if settings.takes_registrations { "open" } else { "off" },
            client_documents: settings.document_hosts.iter().map(ToString::to_string).collect(),
            resources: if settings.takes_any_resource { "any" } else { "registered" },
            emails_are_verified: settings.vouches_for_emails,
            dpop_nonce: if settings.needs_nonce { "required" } else { "off" },
            redirect_schemes: settings.redirect_schemes.iter().map(ToString::to_string).collect(),
            language: settings.language.map(|tag| tag.to_string()),
            brand: settings.brand.map(BrandBody::from),
            theme: theme.map(|name| name.to_string()),
        }
    }
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum McpRequest {
    Off,
    On,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum NonceRequest {
    Off,
    Required,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum RegistrationRequest {
    Off,
    Open,
}

#[derive(Clone, Copy, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum ResourcesRequest {
    Registered,
    Any,
}

#[derive(Deserialize, ToSchema)]
#[schema(as = OpenIdSettingsChanges)]
#[serde(deny_unknown_fields)]
pub(super) struct SettingsPatch {
    /// Sets `registration`, `client_documents` and `resources`: `on` to `open`, `["*"]` and `any`, `off` to what they are by
    /// default. Any of them that is in the request too has the value that it has there.
    #[serde(default)]
    #[schema(value_type = McpRequest)]
    mcp: Patch<McpRequest>,
    /// Dynamic client registration (RFC 7591): `off` (the default) or `open`.
    #[serde(default)]
    #[schema(value_type = RegistrationRequest)]
    registration: Patch<RegistrationRequest>,
    /// The hosts that may serve client ID metadata documents; `*` is any public host. Default: none.
    client_documents: Option<Vec<String>>,
    /// `registered` (the default): tokens are only for the `resources` of a client. `any`: for any `https` URL.
    #[serde(default)]
    #[schema(value_type = ResourcesRequest)]
    resources: Patch<ResourcesRequest>,
    /// Whether `email_verified` is `true` for addresses that an administrator entered. Default: `false`.
    #[serde(default)]
    #[schema(value_type = bool)]
    emails_are_verified: Patch<bool>,
    /// `off` (the default), or `required`: each DPoP proof must have the nonce from the response header `DPoP-Nonce`.
    #[serde(default)]
    #[schema(value_type = NonceRequest)]
    dpop_nonce: Patch<NonceRequest>,
    /// Custom URI schemes, like `myapp`, that dynamically registered clients may use. Schemes with a dot, like
    /// `com.example.app`, and those of well-known editors need not be listed.
    #[schema(
        pattern = "^[A-Za-z][A-Za-z0-9-]*([.][A-Za-z0-9][A-Za-z0-9-]*)*$",
        max_length = 200,
        min_items = 0,
        max_items = 100
    )]
    redirect_schemes: Option<Vec<String>>,
    /// The default language: one of `ui_locales_supported` in the OIDC metadata. `null` removes it.
    #[serde(default)]
    #[schema(value_type = Option<LanguageTag>)]
    language: Patch<String>,
    /// Replaces the branding as a whole. `null` removes it.
    #[serde(default)]
    #[schema(value_type = Option<BrandBody>)]
    brand: Patch<BrandBody>,
    /// The name of the account's theme. `null` removes it.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    theme: Patch<String>,
}

impl SettingsPatch {
    /// The settings that the request changes, as the log records them.
    fn changes(self) -> Result<Vec<OpenIdSetting>, Problem> {
        let mut changes = Vec::new();
        if let Some(mcp) = self.mcp.kept("mcp")? {
            let is_on = matches!(mcp, McpRequest::On);
            let hosts = is_on.then(|| Label::parse("*")).transpose()?;
            changes.extend([
                OpenIdSetting::TakesRegistrations(is_on),
                OpenIdSetting::DocumentHosts(Vec::from_iter(hosts)),
                OpenIdSetting::TakesAnyResource(is_on),
            ]);
        }
        let registration = self.registration.kept("registration")?;
        let is_open = |asked| matches!(asked, RegistrationRequest::Open);
        changes.extend(registration.map(|asked| OpenIdSetting::TakesRegistrations(is_open(asked))));
        if let Some(hosts) = self.client_documents {
            changes.push(OpenIdSetting::DocumentHosts(labels(&hosts)?));
        }
        let resources = self.resources.kept("resources")?;
        let is_any = |asked| matches!(asked, ResourcesRequest::Any);
        changes.extend(resources.map(|asked| OpenIdSetting::TakesAnyResource(is_any(asked))));
        let are_verified = self.emails_are_verified.kept("emails_are_verified")?;
        changes.extend(are_verified.map(OpenIdSetting::VouchesForEmails));
        let needs_nonce = self.dpop_nonce.kept("dpop_nonce")?;
        let is_required = |asked| matches!(asked, NonceRequest::Required);
        changes.extend(needs_nonce.map(|asked| OpenIdSetting::NeedsNonce(is_required(asked))));
        if let Some(schemes) = self.redirect_schemes {
            changes.push(OpenIdSetting::RedirectSchemes(labels(&schemes)?));
        }
        match self.language {
            Patch::Keep => {}
            Patch::Remove => changes.push(OpenIdSetting::Language(None)),
            Patch::Set(tag) => changes.push(OpenIdSetting::Language(Some(language_of(&tag)?))),
        }
        match self.theme {
            Patch::Keep => {}
            Patch::Remove => changes.push(OpenIdSetting::Theme(None)),
            Patch::Set(name) => changes.push(OpenIdSetting::Theme(Some(ThemeName::parse(&name)?))),
        }
        match self.brand {
            Patch::Keep => {}
            Patch::Remove => changes.push(OpenIdSetting::Brand(None)),
            Patch::Set(brand) => changes.push(OpenIdSetting::Brand(Some(Brand::try_from(brand)?))),
        }
        Ok(changes)
    }
}

/// The settings as `GET` returns them. The console fills its forms from it.
pub fn openid_json(settings: OpenIdSettings, theme: Option<ThemeName>) -> serde_json::Value {
    json!(SettingsView::new(settings, theme))
}

/// The changes in the body of a `PATCH`. The console validates its forms with it.
pub fn openid_changes(patch: &serde_json::Value) -> Result<Vec<OpenIdSetting>, Problem> {
    // The request that has brought these values had a limit of its own.
    crate::http::json::parse_up_to::<SettingsPatch>(patch.to_string().as_bytes(), usize::MAX)?.changes()
}

fn labels(texts: &[String]) -> Result<Vec<Label>, Rejection> {
    texts.iter().map(|text| Label::parse(text)).collect()
}

/// A language that the pages support.
pub(super) fn language_of(tag: &str) -> Result<Label, Rejection> {
    let known = languages().find(|known| known.eq_ignore_ascii_case(tag));
    let all = || format!("the hosted pages are available in {}", languages().collect::<Vec<_>>().join(", "));
    Label::parse(known.ok_or_else(|| Rejection::invalid("language", &all()))?)
}

async fn show_settings(by: Reader<ReadClients>) -> Result<Tagged<SettingsView>, Problem> {
    let Reader { signed, permit } = &by;
    shown(permit.rows(), permit.account(), signed.rows.revision())
}

fn shown(rows: &View, account: AccountId, revision: u64) -> Result<Tagged<SettingsView>, Problem> {
    let tag = Resource::OpenIdSettings.revision(rows, account)?;
    Ok(Tagged::new(
        revision,
        tag,
        &SettingsView::new(settings::with_logo(rows, account)?, theme::of_account(rows, account)?),
    ))
}

async fn change_settings(
    by: Writer<WriteSettings>,
    body: Json<'_, SettingsPatch>,
) -> Result<Tagged<SettingsView>, Problem> {
    let changes = body.parse()?.changes()?;

    // Registrations need these keys, and an unauthenticated request must not create them.
    by.app.make_openid_keys(by.account(), &by.request).await?;
    let action = Action::OpenId(OpenIdCommand::ChangeSettings(changes));
    let done = by.execute_on(Resource::OpenIdSettings, action).await?;
    shown(&done.view, by.account(), done.revision)
}

/// Options of an OIDC key rotation.
#[derive(Default, Deserialize, ToSchema)]
#[schema(as = OpenIdKeyRotation)]
#[serde(deny_unknown_fields)]
struct Rotation {
    /// Set it after a leak: the old keys and all access tokens become invalid at once. By default, the new keys sign
    /// after 10 minutes.
    #[serde(default)]
    immediately: bool,
    /// Also invalidates all dynamically registered clients. Default: `false`.
    #[serde(default)]
    registrations: bool,
}

async fn rotate_keys(
    by: Writer<WriteKeys>,
    body: LenientJson<'_, Rotation>,
) -> Result<Shown<Changed>, Problem> {
    let Rotation { immediately, registrations } = body.parse()?;
    let mut algorithms = vec![Algorithm::Rs256, Algorithm::Es256];
    if registrations {
        algorithms.push(Algorithm::Registration);
    }
    by.app.make_openid_keys(by.account(), &by.request).await?;
    let done = by.app.rotate_openid_keys(&by.caller, &algorithms, immediately, &by.request).await?;
    Ok(Shown::new(done.revision, &Changed { changed: true }))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = OpenIdBase)]
#[serde(deny_unknown_fields)]
struct BaseRequest {
    /// The cluster's URL, without a path, such as `https://id.example.com`. `null` disables OIDC.
    base: Option<String>,
    /// The ID of the one account whose issuer is the URL itself, for clients that do not support a path in an issuer.
    root: Option<String>,
    /// The WebAuthn relying party ID: a parent domain of the URL's host, like `example.com`. Passkeys then stay valid
    /// when the host changes. Default: the host.
    passkey_domain: Option<String>,
    /// Required to replace an existing URL, because every application must be reconfigured with its new issuer.
    #[serde(default)]
    confirm: bool,
}

async fn set_base(
    _: Operator,
    api: &Api,
    call: &Call,
    body: Json<'_, BaseRequest>,
) -> Result<Shown<Changed>, Problem> {
    let body = body.parse()?;
    let root = given(body.root.as_deref(), AccountId::parse)?;
    let address = body.base.as_deref().filter(|base| !base.is_empty()).map(base_url).transpose()?;
    let base = match address {
        Some(address) => {
            let passkey_domain = passkey_domain(body.passkey_domain.as_deref(), &address)?;
            Some(Base { address, root, passkey_domain })
        }
        None => None,
    };

    let view = api.app.view(Consistency::Linearizable, call.context.deadline).await?;
    if let Some(root) = root {
        account::open_account(&view, root)?;
    }
    if let Some(before) = api.app.openid_base(&view)?
        && !body.confirm
        && base.as_ref() != Some(&before)
    {
        let count = move || openid::passkeys_lost(&view, &before, base.as_ref());
        return Err(unconfirmed(api.app.scans.run(AccountId::CLUSTER, count).await??));
    }
    let done = api.app.set_openid_base(base, &call.request("", "operator")?).await?;
    let changed = done.reply != Reply::Changed(false);
    Ok(Shown::new(done.revision, &Changed { changed }))
}

fn unconfirmed(passkeys: usize) -> Problem {
    let passkeys = if passkeys == 0 {
        String::new()
    } else {
        format!(
            "Passkeys that stop working: {passkeys}. Users without another MFA factor sign in with their password \
             alone until they add a new one. "
        )
    };
    let how = format!(
        "The cluster already has another URL, root account or passkey domain. Another URL or root account changes \
         issuers, and each affected application must be reconfigured. {passkeys}To proceed, send `\"confirm\": \
         true` (`--confirm` on the command line)."
    );
    Problem::conflict("confirmation_needed", how)
}

/// The domain for passkeys, if it differs from the host of that address.
pub fn passkey_domain(asked: Option<&str>, address: &Label) -> Result<Option<Label>, Rejection> {
    let Some(domain) = given(asked, Label::parse)? else { return Ok(None) };
    if RelyingParty::new(address.as_str(), Some(domain.as_str())).is_none() {
        let how = "the host of `base` must be in that domain, like id.example.com in example.com";
        return Err(Rejection::invalid("passkey_domain", how));
    }
    let is_host = Base::new(address.clone()).takes_passkeys_of(domain.as_str());
    Ok((!is_host).then_some(domain))
}

/// `https://host` without a path; `http` only on this machine.
fn base_url(text: &str) -> Result<Label, Problem> {
    let how = "`base` must be a URL without a path, like https://id.example.com; http is allowed only for loopback hosts.";
    Base::parse_url(text).ok_or_else(|| Problem::bad_request("invalid_value", how).with("field", "base"))
}
