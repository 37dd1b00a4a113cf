//! The member `saml` of a client.

mod values;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use utoipa::ToSchema;

use super::{changed, each, invalid, texts};
use crate::app::App;
use crate::app::saml::pem;
use crate::domain::saml::application::{Saml, SamlSetting};
use crate::domain::{AccountId, Lifetime};
use crate::http::Patch;
use crate::http::json;
use crate::http::problem::Problem;
use crate::native::references::Names;
use values::{
    AttributeBody, BindingName, NameIdName, SignName, certificates, encryption_certificate, from_metadata,
    url,
};

/// The SAML 2.0 settings of an application. `null` restores the default of a member.
#[derive(Deserialize, ToSchema)]
#[schema(as = ClientSamlSettings)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct SamlPatch {
    /// The application's metadata: XML of one entity, at most 256 KiB. It replaces the entity ID, the ACS and logout URLs
    /// and the certificates, unless the request has these members too. It is not stored.
    metadata: Option<String>,
    /// The URL of that metadata. It is read now, unless the request has `metadata`, or both `entity_id` and `acs_urls`. Its
    /// certificates are read again daily. An internal host must be in the node setting `outbound_allow`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    metadata_url: Patch<String>,
    /// The application's entity ID, which is the audience of assertions. It may be set later.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    entity_id: Patch<String>,
    /// The assertion consumer service (ACS) URLs: at most 50, compared exactly. The first is the default.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    acs_urls: Patch<Vec<String>>,
    /// The index of each ACS URL, for requests that name one by its index. Default: they count from 0.
    #[serde(default)]
    #[schema(value_type = Option<Vec<u16>>)]
    acs_indexes: Patch<Vec<u16>>,
    /// The application's single logout URL.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    logout_url: Patch<String>,
    /// The URL for logout responses, if it is not `logout_url`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    logout_response_url: Patch<String>,
    /// The binding of both: `redirect` (the default) or `post`.
    #[serde(default)]
    #[schema(value_type = Option<BindingName>)]
    logout_binding: Patch<BindingName>,
    /// The certificates that verify the application's messages, as PEM or base64: at most 10.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    certificates: Patch<Vec<String>>,
    /// The RSA certificate for `encrypt`. Default: the first of `certificates`.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    encryption_certificate: Patch<String>,
    /// Whether unsigned sign-in requests are rejected. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    require_signed_requests: Patch<bool>,
    /// What identifies the user: `persistent` (the default; the same as the claim `sub`), `email`, `unspecified` (the username,
    /// else the email address) or `transient`. Changing it requires the same as `claims`.
    #[serde(default)]
    #[schema(value_type = Option<NameIdName>)]
    name_id: Patch<NameIdName>,
    /// The attributes of assertions: at most 50. Default: `email`, `given_name`, `family_name`, `groups` and `id`. Changing them
    /// requires the same as `claims`.
    #[serde(default)]
    #[schema(value_type = Option<Vec<AttributeBody>>)]
    attributes: Patch<Vec<AttributeBody>>,
    /// What is signed: `both` (the default), `assertion` or `response`.
    #[serde(default)]
    #[schema(value_type = Option<SignName>)]
    sign: Patch<SignName>,
    /// Whether assertions are encrypted, with RSA-OAEP and AES-256-GCM. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    encrypt: Patch<bool>,
    /// Whether a sign-in may start without a request of the application, for example in My apps. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    idp_initiated: Patch<bool>,
    /// The `RelayState` of such a sign-in: at most 2048 bytes.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    relay_state: Patch<String>,
    /// The longest session that assertions allow, in seconds: 60 to 2592000, by default 28800.
    #[serde(default)]
    #[schema(value_type = Option<u64>)]
    session_seconds: Patch<u64>,
}

/// The SAML 2.0 settings of an application. All members are present, so that the object can be sent back.
#[derive(Serialize, ToSchema)]
#[schema(as = ClientSaml)]
pub(super) struct SamlView {
    /// The URL at which the application's certificates are read daily.
    metadata_url: Option<String>,
    /// The application's entity ID, which is the audience of assertions.
    entity_id: Option<String>,
    /// The assertion consumer service (ACS) URLs. The first is the default.
    acs_urls: Vec<String>,
    /// The index of each ACS URL. If it is empty, they count from 0.
    acs_indexes: Vec<u16>,
    /// The application's single logout URL.
    logout_url: Option<String>,
    /// The URL for logout responses, if it is not `logout_url`.
    logout_response_url: Option<String>,
    /// The binding of both.
    logout_binding: BindingName,
    /// The certificates that verify the application's messages, as PEM.
    certificates: Vec<String>,
    /// The certificate for `encrypt`, if it is not the first of `certificates`.
    encryption_certificate: Option<String>,
    /// Whether unsigned sign-in requests are rejected.
    require_signed_requests: bool,
    /// What identifies the user.
    name_id: NameIdName,
    /// The attributes of assertions.
    attributes: Vec<AttributeBody>,
    /// What is signed.
    sign: SignName,
    /// Whether assertions are encrypted.
    encrypt: bool,
    /// Whether a sign-in may start without a request of the application.
    idp_initiated: bool,
    /// The `RelayState` of such a sign-in.
    relay_state: Option<String>,
    /// The longest session that assertions allow, in seconds.
    session_seconds: u64,
}

const MAX_SESSION_SECS: u64 = 30 * 86_400;

impl SamlView {
    pub(super) fn new(saml: &Saml) -> Self {
        Self {
            metadata_url: saml.metadata_url.clone().map(String::from),
            entity_id: saml.entity_id.clone(),
            acs_urls: texts(&saml.acs_urls),
            acs_indexes: saml.acs_indexes.clone(),
            logout_url: saml.logout_url.clone().map(String::from),
            logout_response_url: saml.logout_response_url.clone().map(String::from),
            logout_binding: saml.logout_binding.into(),
            certificates: saml.certificates.iter().map(pem).collect(),
            encryption_certificate: saml.encryption_certificate.as_ref().map(pem),
            require_signed_requests: saml.requires_signed_requests,
            name_id: saml.name_id.into(),
            attributes: saml.attributes.iter().map(AttributeBody::new).collect(),
            sign: saml.signs.into(),
            encrypt: saml.encrypts,
            idp_initiated: saml.is_idp_initiated,
            relay_state: saml.relay_state.clone(),
            session_seconds: saml.session.seconds(),
        }
    }
}

impl SamlPatch {
    /// Sets `metadata` to the document at `metadata_url`, unless the request says itself who the application is.
    pub(in crate::native) async fn fetch_metadata(
        &mut self,
        app: &App,
        account: AccountId,
    ) -> Result<(), Problem> {
        const FIELD: &str = "saml.metadata_url";
        let is_complete = matches!((&self.entity_id, &self.acs_urls), (Patch::Set(_), Patch::Set(_)));
        if let (Patch::Set(text), None, false) = (&self.metadata_url, &self.metadata, is_complete) {
            let xml = app.fetch_saml_metadata(account, url(text, FIELD)?.as_str(), FIELD).await?;
            from_metadata(&xml, FIELD, false)?;
            self.metadata = Some(xml);
        }
        Ok(())
    }

    /// The settings of the metadata come first, so that the members of the request replace them.
    pub(super) fn settings(self, names: Names<'_>) -> Result<Vec<SamlSetting>, Problem> {
        let default = Saml::default();
        let needs_key = matches!(self.encrypt, Patch::Set(true))
            && !matches!(self.certificates, Patch::Set(_))
            && !matches!(self.encryption_certificate, Patch::Set(_));
        let described =
            self.metadata.map(|xml| from_metadata(&xml, "saml.metadata", needs_key)).transpose()?;
        let web_url = |patch: Patch<String>, field| patch.try_map(|text| url(&text, field)).map(changed);
        let acs_urls = |list: Vec<String>| each(&list, "saml.acs_urls", |text| url(text, "saml.acs_urls"));
        let attributes =
            |list: Vec<AttributeBody>| list.into_iter().map(|entry| entry.parse(names)).collect();
        let encryption = self.encryption_certificate.try_map(|text| encryption_certificate(&text))?;
        let own = [
            web_url(self.metadata_url, "saml.metadata_url")?.map(SamlSetting::MetadataUrl),
            changed(self.entity_id).map(|id| SamlSetting::EntityId(id.map(|id| id.trim().to_owned()))),
            self.acs_urls.try_map(acs_urls)?.or(Vec::new()).map(SamlSetting::AcsUrls),
            self.acs_indexes.or(Vec::new()).map(SamlSetting::AcsIndexes),
            web_url(self.logout_url, "saml.logout_url")?.map(SamlSetting::LogoutUrl),
            web_url(self.logout_response_url, "saml.logout_response_url")?
                .map(SamlSetting::LogoutResponseUrl),
            self.logout_binding
                .or(default.logout_binding.into())
                .map(|name| SamlSetting::LogoutBinding(name.into())),
            self.certificates
                .try_map(|list| certificates(&list))?
                .or(Vec::new())
                .map(SamlSetting::Certificates),
            changed(encryption).map(SamlSetting::EncryptionCertificate),
            self.require_signed_requests.or(false).map(SamlSetting::RequiresSignedRequests),
            self.name_id.or(default.name_id.into()).map(|name| SamlSetting::NameId(name.into())),
            self.attributes.try_map(attributes)?.or(default.attributes).map(SamlSetting::Attributes),
            self.sign.or(default.signs.into()).map(|name| SamlSetting::Signs(name.into())),
            self.encrypt.or(false).map(SamlSetting::Encrypts),
            self.idp_initiated.or(false).map(SamlSetting::IsIdpInitiated),
            changed(self.relay_state).map(SamlSetting::RelayState),
            self.session_seconds.try_map(session)?.or(default.session).map(SamlSetting::Session),
        ];
        Ok(described.into_iter().flatten().chain(own.into_iter().flatten()).collect())
    }
}

/// `SamlPatch::fetch_metadata` for the JSON of a client, as the console builds it.
pub async fn fetch_saml_metadata(app: &App, account: AccountId, client: &mut Value) -> Result<(), Problem> {
    let Some(members) = client.get_mut("saml").and_then(Value::as_object_mut) else { return Ok(()) };
    let mut patch: SamlPatch = json::from_members(members)?;
    patch.fetch_metadata(app, account).await?;
    members.extend(patch.metadata.map(|xml| ("metadata".to_owned(), xml.into())));
    Ok(())
}

fn session(seconds: u64) -> Result<Lifetime, Problem> {
    if !(60..=MAX_SESSION_SECS).contains(&seconds) {
        return Err(invalid("saml.session_seconds", &format!("must be 60 to {MAX_SESSION_SECS}")));
    }
    Ok(Lifetime::from_secs(seconds))
}
