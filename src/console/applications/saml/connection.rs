//! Connects an application by SAML, from its metadata or from typed values, and removes SAML again.

use conclave_cluster::state::View;
use serde_json::{Map, Value, json};

use super::settings::{ACS_URLS, ENTITY_ID, METADATA_URL};
use super::{Submitted, json_of};
use crate::api::Answer;
use crate::api::native::client_settings;
use crate::app::Failure;
use crate::applications::detail::show;
use crate::applications::fields::{HOME_PAGE, ID, NAME};
use crate::applications::first_rule::{ALLOW, ALLOWED_GROUPS, Rule};
use crate::applications::kind::Kind;
use crate::applications::tab::Tab;
use crate::applications::{create, existing, page_of};
use crate::controls::Input::{Block, Choice, File};
use crate::controls::{Field, Rejected, Values};
use crate::domain::openid::client::{ClientId, ClientSetting, NewClient};
use crate::domain::openid::options::ClientOption;
use crate::domain::openid::{OpenIdCommand, access};
use crate::domain::{Action, Rejection};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::members::quoted;
use crate::page::Page;
use crate::upload::METADATA_FILE;

const SOURCE: Field = Field::new(
    "source",
    "The application’s SAML settings",
    Choice(&[
        ("xml", "Metadata XML"),
        ("url", "Metadata URL"),
        ("manual", "Enter manually"),
        ("later", "Add later"),
    ]),
    "If the application asks for the identity provider’s metadata first, add its settings later.",
);
const FILE: Field = Field::new(
    METADATA_FILE,
    "Metadata file",
    // The limit applies after decoding, and UTF-16 has twice the bytes.
    File(".xml,text/xml,application/xml,application/samlmetadata+xml", 2 * conclave_saml::MAX_XML_BYTES),
    "The XML file of one service provider, up to 256 KiB.",
);
pub(super) const METADATA: Field =
    Field::new("metadata", "Or paste the XML", Block("<EntityDescriptor …"), "");

/// The form that adds SAML.
pub(super) const FIELDS: [Field; 6] = [
    SOURCE,
    FILE.only("xml"),
    METADATA.only("xml"),
    METADATA_URL.only("url"),
    ENTITY_ID.only("manual"),
    ACS_URLS.only("manual"),
];
/// The form that replaces the application's entity ID, URLs and certificates.
pub(super) const IMPORT: [Field; 2] = [FILE, METADATA];

/// The form of a new application.
pub(in crate::applications) fn new_fields() -> Vec<Field> {
    [[NAME, HOME_PAGE].as_slice(), &FIELDS, &[ALLOW, ALLOWED_GROUPS, ID]].concat()
}

pub(in crate::applications) fn blank() -> Values {
    Values::from_iter([(SOURCE.name, "xml".to_owned())])
}

/// An uploaded file takes the place of pasted text. So it is still there if the form is shown again.
fn paste_file(mut typed: Values) -> Values {
    let file = typed.text(FILE.name).to_owned();
    if !file.is_empty() {
        typed.set(METADATA.name, file);
    }
    typed
}

/// The fields of the selected source, and the member `saml` that they make. Text in the hidden ones does not count.
fn of_source(typed: &Values) -> Result<(Vec<Field>, Map<String, Value>), Rejected> {
    let fields = match typed.text(SOURCE.name) {
        "xml" if typed.text(METADATA.name).is_empty() => return Err(typed.invalid(FILE.name, NO_METADATA)),
        "xml" => vec![METADATA],
        "url" => vec![METADATA_URL.required()],
        "manual" => vec![ENTITY_ID.required(), ACS_URLS.required()],
        _ => Vec::new(),
    };
    let members = typed.parse_changes(&fields, &Values::default(), Ok)?;
    Ok((fields, members))
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let rows = page.rows()?;
    let typed = paste_file(Rule::Required.read_form(page, &new_fields())?);
    let drawn = ClientId::parse(&page.app.draw_id(&request.step(2))?.simple().to_string())?;
    let new = match new_client(page, &rows, &typed, drawn).await {
        Ok(new) => new,
        Err(rejected) => return create::show(page, Kind::Saml, Some(&rejected)),
    };
    let tab = format!("{}?tab={}", page_of(page.account, &new.id), Tab::Saml.name());
    let rejected = match page.app.create_client_with_secret(page.caller, new, None, &request).await {
        Ok(_) => {
            return page.done(&tab, "The application was created. Now enter these values on its side.", None);
        }
        Err(Failure::Rejected(Rejection::NameTaken)) => {
            typed.invalid(ID.name, "Another application has this client ID.")
        }
        Err(failure) => typed.failed(&failure).ok_or_else(|| page.problem(failure))?,
    };
    create::show(page, Kind::Saml, Some(&rejected))
}

/// Without a typed ID, the client gets `drawn`.
async fn new_client(
    page: &Page<'_>,
    rows: &View,
    typed: &Values,
    drawn: ClientId,
) -> Result<NewClient, Rejected> {
    let (id, mut patch) = typed.parse_changes(&[NAME, HOME_PAGE, ID], &Values::default(), |mut patch| {
        let id = patch.remove(ID.name).as_ref().and_then(Value::as_str).map(ClientId::parse).transpose()?;
        client_settings(&Value::Object(patch.clone()), rows, page.caller).map(|_| (id, patch))
    })?;
    let (fields, saml) = of_source(typed)?;
    patch.insert("saml".to_owned(), saml.into());
    patch.extend(Rule::Required.parse(page, rows, typed)?.map(|rule| ("access".to_owned(), rule)));
    let form = Submitted { tab: Tab::Saml, fields: &fields, typed };
    let settings = form.settings(page, rows, patch.into()).await?;
    Ok(NewClient { id: id.unwrap_or(drawn), client_type: Kind::Saml.client_type(), settings, secret: None })
}

/// SAML requires an access rule. An application without one allows everyone, and goes on doing so.
pub(super) async fn add(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let typed = paste_file(Values::typed(&FIELDS, page.call.form_text()?));
    let row = existing(&page.permit_at(&rows)?, page.call)?;
    let (fields, saml) = match of_source(&typed) {
        Ok(parsed) => parsed,
        Err(rejected) => return show(page, &rows, Tab::Saml, Some(&rejected)).await,
    };
    let patch = match access::of(&rows, page.account, &row.value.id)? {
        Some(_) => json!({"saml": saml}),
        None => json!({"saml": saml, "access": {"everyone": true}}),
    };
    Submitted { tab: Tab::Saml, fields: &fields, typed: &typed }.save(page, &rows, &row, patch).await
}

/// Without XML, reads the stored metadata URL again.
pub(super) async fn import(page: &Page<'_>) -> Answer {
    let rows = page.rows()?;
    let typed = paste_file(Values::typed(&IMPORT, page.call.form_text()?));
    let row = existing(&page.permit_at(&rows)?, page.call)?;
    let stored = json_of(page, &rows, &row.value)?;
    let saml = match (typed.text(METADATA.name), stored.get(METADATA_URL.name).and_then(Value::as_str)) {
        ("", None) => {
            return show(page, &rows, Tab::Saml, Some(&typed.invalid(FILE.name, NO_METADATA))).await;
        }
        ("", Some(url)) => json!({"metadata_url": url}),
        (xml, _) => json!({"metadata": xml}),
    };
    Submitted { tab: Tab::Saml, fields: &IMPORT, typed: &typed }
        .save(page, &rows, &row, json!({"saml": saml}))
        .await
}

pub(super) async fn ask_to_remove(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let question = format!("Remove SAML from {}?", quoted(client.name.as_str()));
    let frame = Frame::new(page, Section::Applications, question)?;
    let text = "Nobody can sign in to it with SAML anymore, and its SAML settings and keys are deleted. If you add SAML again, it gets a new certificate.";
    let same =
        format!("{} --json '{{\"saml\": null}}'", by_api(&frame, "PATCH", &format!("clients/{}", client.id)));
    ask_first(page, frame, text, "Remove SAML", page_of(page.account, &client.id), same)
}

pub(super) async fn remove(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let settings = vec![ClientSetting::Option(ClientOption::Saml(None))];
    page.execute(Action::OpenId(OpenIdCommand::UpdateClient { client: client.id.clone(), settings })).await?;
    let message = format!("SAML was removed from {}.", quoted(client.name.as_str()));
    page.done(&page_of(page.account, &client.id), &message, None)
}

const NO_METADATA: &str = "Choose a metadata file, or paste its XML.";
