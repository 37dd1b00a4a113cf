//! SAML clients, as bodies for the API. Lines of the report name them by their entity IDs.

mod attributes;

use serde_json::{Map, Value, json};
use sha2::{Digest, Sha256};

use super::clients::Record;
use super::flows::ClientRule;
use super::format::is_label;
use super::redirects::{self, Redirects};
use super::scopes::SamlScopes;
use super::unread::member_text;
use crate::export::ACCESS_RULE_LEFT_OUT;
use crate::json::Json;
use crate::output::Output;
use crate::unread::{CHANGED, Fields, LEFT_OUT};
use crate::{Client, Error, Item, text};

/// One client while it is converted.
struct Application<'r> {
    record: &'r Record,
    saml: Map<String, Value>,
    keycloak: Map<String, Value>,
    is_closed: bool,
    warnings: Vec<(&'static str, String)>,
}

pub(super) fn read(
    json: Json<'_>,
    record: &Record,
    scopes: SamlScopes<'_>,
    rule: ClientRule,
    out: &mut Output<'_>,
) -> Result<(), Error> {
    let entity = record.client_id.as_deref().unwrap_or_default();
    let id = derive_id(entity);
    let position = json.position();

    let mut application = Application {
        record,
        saml: Map::new(),
        keycloak: scopes.settings,
        is_closed: false,
        warnings: scopes.warnings,
    };
    application.set("entity_id", entity);
    application.add_urls(&member_text(Some(json), "adminUrl"));
    application.add_signatures();
    application.add_encryption();
    application.add_name_id(entity);
    application.add_attributes(&scopes.mappers);
    if record.attributes.is_on(ACCESS_RULE_LEFT_OUT) {
        application.close("Its access rule is not in the file");
    }
    for name in ["saml.onetimeuse.condition", "saml.artifact.binding"] {
        if record.attributes.is_on(name) {
            application.close(&format!("`{name}` is not supported"));
        }
    }
    if application.saml.contains_key("logout_url") && member_text(Some(json), "frontchannelLogout") == "false"
    {
        application.warn(
            LEFT_OUT,
            "`frontchannelLogout` is off, but logout requests travel through the browser here.",
        );
    }

    let Application { saml, keycloak, is_closed, mut warnings, .. } = application;
    let mut access = rule.access.unwrap_or_else(|| json!({"everyone": true}));
    // A requirement of MFA stays for the day on which the application is opened.
    if is_closed && let Some(members) = access.as_object_mut() {
        members.remove(Client::SOURCE_ROLES);
        members.insert("everyone".to_owned(), Value::Bool(false));
    }

    let mut body = record.build_saml_body(entity);
    body.insert("id".to_owned(), id.as_str().into());
    body.insert("access".to_owned(), access);
    body.insert("saml".to_owned(), Value::Object(saml));
    body.insert("keycloak".to_owned(), Value::Object(keycloak));
    let body = Value::Object(body).to_string();

    let detail = format!(
        "It is the SAML application `{id}`. The identity provider has a new entity ID, new URLs and a new signing key: \
         enter the metadata at /saml/{}/idp/{id}/metadata in the application.",
        out.options.account
    );
    warnings.insert(0, ("issuer_changes", detail));
    warnings.extend(rule.warnings);

    out.item(Item::Client(Client { position, id, body, ..Client::default() }))?;
    warnings.into_iter().try_for_each(|(code, detail)| out.warn(position, code, entity, detail))?;
    json.get("attributes").map_or(Ok(()), |all| out.check_fields(&ATTRIBUTES, entity, all))
}

/// It depends on nothing else, so that an update finds the client again. The hash tells apart similar entity IDs.
fn derive_id(entity: &str) -> String {
    let rest = entity.split_once("://").map_or(entity, |(_, rest)| rest);
    let words: Vec<&str> =
        rest.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let stem: String = words.join("-").chars().take(MAX_STEM_CHARS).collect();

    let digest = Sha256::digest(entity.as_bytes());
    let hash = digest.first_chunk().copied().map_or(0, u32::from_be_bytes);
    format!("{stem}-{hash:08x}")
}

impl Application<'_> {
    fn set(&mut self, member: &str, value: impl Into<Value>) {
        self.saml.insert(member.to_owned(), value.into());
    }

    fn warn(&mut self, code: &'static str, detail: impl Into<String>) {
        self.warnings.push((code, detail.into()));
    }

    fn close(&mut self, cause: &str) {
        self.is_closed = true;
        self.warn(
            CHANGED,
            format!("{cause}, so it admits nobody. Complete its settings, then set an access rule."),
        );
    }

    /// Keycloak uses the `master` URL wherever no other is set.
    fn add_urls(&mut self, master: &str) {
        let record = self.record;
        let settings = &record.attributes;
        let default = settings.text("saml_assertion_consumer_url_post").unwrap_or(master);
        let listed: Vec<&str> =
            [default].into_iter().chain(record.redirect_uris.iter().map(String::as_str)).collect();
        let acs_urls = self.keep_exact(&listed);
        if acs_urls.is_empty() {
            self.warn(
                "redirect_left_out",
                "It has no exact ACS URL, so nobody can sign in. Set `saml.acs_urls`.",
            );
        }
        self.set("acs_urls", acs_urls);

        let post = settings.text("saml_single_logout_service_url_post");
        let redirect = settings.text("saml_single_logout_service_url_redirect").filter(|_| post.is_none());
        if let Some(url) = self.keep_exact(&[post.or(redirect).unwrap_or(master)]).pop() {
            self.set("logout_url", url);
            self.set("logout_binding", if redirect.is_some() { "redirect" } else { "post" });
        }

        if settings.text("saml_idp_initiated_sso_url_name").is_some() {
            self.set("idp_initiated", true);
            self.set("relay_state", settings.text("saml_idp_initiated_sso_relay_state"));
            self.warn(
                LEFT_OUT,
                "`saml_idp_initiated_sso_url_name`: the start URL changes. Update the links to it.",
            );
        }
    }

    fn keep_exact(&mut self, urls: &[&str]) -> Vec<String> {
        let root = self.record.root();
        let is_exact = |url: &&str| !url.contains('*') && redirects::absolute(url, root).starts_with("http");
        let (exact, others): (Vec<&str>, Vec<&str>) =
            urls.iter().copied().filter(|url| !url.is_empty()).partition(is_exact);
        let sorted = Redirects::sort(exact.into_iter(), root);

        for url in others.into_iter().chain(sorted.left_out.iter().map(|(url, _)| url.as_str())) {
            let detail = format!(
                "`{}` is left out: SAML allows at most 50 https URLs, without wildcards.",
                text::shorten(url)
            );
            self.warn("redirect_left_out", detail);
        }
        sorted.exact
    }

    fn add_signatures(&mut self) {
        let record = self.record;
        let settings = &record.attributes;
        let signs_response = settings.flag("saml.server.signature") != Some(false);
        let signs_assertion = settings.is_on("saml.assertion.signature");
        let part = match (signs_response, signs_assertion) {
            (true, true) => "both",
            (false, true) => "assertion",
            (_, false) => "response",
        };
        self.set("sign", part);
        if !signs_response && !signs_assertion {
            self.warn(LEFT_OUT, "`saml.server.signature` is off, but responses are signed here.");
        }

        if settings.flag("saml.client.signature") != Some(false)
            && let Some(certificate) =
                self.require_certificate("saml.client.signature", "saml.signing.certificate")
        {
            self.set("certificates", vec![certificate]);
            self.set("require_signed_requests", true);
        }
    }

    fn add_encryption(&mut self) {
        if self.record.attributes.is_on("saml.encrypt")
            && let Some(certificate) = self.require_certificate("saml.encrypt", "saml.encryption.certificate")
        {
            self.set("encryption_certificate", certificate);
            self.set("encrypt", true);
            self.warn(
                CHANGED,
                "`saml.encrypt` uses RSA-OAEP and AES-256-GCM here. The application must accept them.",
            );
        }
    }

    fn require_certificate(&mut self, setting: &str, name: &str) -> Option<String> {
        let settings = &self.record.attributes;
        // Keycloak then ignores the stored one, which may be revoked.
        let is_published = settings.is_on("saml.useMetadataDescriptorUrl");
        let certificate = settings.text(name).filter(|_| !is_published).map(str::to_owned);
        if certificate.is_none() {
            self.close(&format!("`{setting}` requires a certificate that is not in the file"));
        }
        certificate
    }

    fn add_name_id(&mut self, entity: &str) {
        let record = self.record;
        let kind = record
            .attributes
            .text("saml_name_id_format")
            .filter(|kind| ["email", "persistent", "transient"].contains(kind));
        let kind = kind.unwrap_or("unspecified");
        self.set("name_id", kind);
        if record.attributes.is_on("saml_force_name_id_format") {
            self.keycloak.insert("force_name_id_format".to_owned(), Value::Bool(true));
        } else {
            let detail = format!(
                "`saml_force_name_id_format` is off, but a request for another format than {kind} is rejected here. Only if \
                 the application has always requested another one, set `saml.name_id` to it: that decides every user's NameID."
            );
            self.warn(LEFT_OUT, detail);
        }
        if kind == "unspecified" {
            self.keycloak.insert("subject_from".to_owned(), "login".into());
            return;
        }
        if kind == "email" {
            self.warn(
                CHANGED,
                "Its NameID is the email address, so users must verify theirs before they sign in.",
            );
        }

        // Also for the other formats: Keycloak lets a request choose the persistent one.
        let from = format!("attributes.saml.persistent.name.id.for.{entity}");
        if is_label(&from) && !entity.contains(['"', '\\']) {
            self.keycloak.insert("subject_from".to_owned(), from.into());
        } else if kind == "persistent" {
            self.close("Persistent NameIDs cannot be kept for such a long or unusual entity ID");
        }
    }
}

const MAX_STEM_CHARS: usize = 60;

const ATTRIBUTES: Fields = Fields {
    prefix: "attributes.",
    known: "conclave.* realm_client client.secret.creation.time post.logout.redirect.uris default.acr.values \
            minimum.acr.value saml.artifact.binding.identifier saml.server.signature saml.assertion.signature \
            saml.client.signature saml.signing.* saml.encrypt saml.encryption.* saml_name_id_format \
            saml_force_name_id_format saml_assertion_consumer_url_post saml_single_logout_service_url_post \
            saml_single_logout_service_url_redirect saml_idp_initiated_sso_*",
    defaults: "saml.signature.algorithm=RSA_SHA256 saml.force.post.binding=true saml.authnstatement=true \
               saml_signature_canonicalization_method=http://www.w3.org/2001/10/xml-exc-c14n# saml.allow.ecp.flow \
               saml.artifact.binding saml.onetimeuse.condition saml.multivalued.roles saml.server.signature.keyinfo.ext \
               saml.server.signature.keyinfo.xmlSigKeyInfoKeyNameTransformer=NONE saml.useMetadataDescriptorUrl \
               saml.assertion.lifespan=300 display.on.consent.screen logout.confirmation.enabled",
    protective: "saml.assertion.lifespan client.session.*",
};
