//! Takes a provider's metadata from a URL, a file or pasted text.

use askama::Template;

use super::fields::{FILE, MANUAL, METADATA, METADATA_URL, SOURCE, SSO_BINDING};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::providers::fetch_metadata;
use crate::app::federation::saml::ProviderMetadata;
use crate::controls::Input::Choice;
use crate::controls::{Controls, Field, Rejected, Values, field_error};
use crate::domain::Action;
use crate::domain::federation::{Provider, ProviderUrl};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::providers::form::{parse, rejected_by};
use crate::providers::{existing, page_of};

#[derive(Template)]
#[template(path = "provider_saml_import.html", config = "pages/askama.toml")]
struct ImportForm {
    frame: Frame,
    id: String,
    /// The URL of the provider's page.
    back: String,
    controls: Controls,
}

const FIELDS: [Field; 4] = [
    Field::new(
        SOURCE.name,
        SOURCE.label,
        Choice(&[("url", "Metadata URL"), ("xml", "Metadata XML")]),
        "An import of XML removes the metadata URL, whose certificates would otherwise return within a day.",
    ),
    METADATA_URL.only("url"),
    FILE.only("xml"),
    METADATA.only("xml"),
];

/// The typed values with the XML of the chosen source in `metadata`. The fields of the other sources are hidden, and become empty.
pub(in crate::providers) async fn with_metadata(page: &Page<'_>, typed: &Values) -> Result<Values, Rejected> {
    let (mut values, source) = (typed.clone(), typed.text(SOURCE.name));
    let missing = |field: Field| typed.invalid(field.name, "This field is required.");
    let filled = |field: Field| Some(typed.text(field.name).trim()).filter(|text| !text.is_empty());
    let xml = match source {
        "url" => {
            let fetched = fetch_metadata(
                page.app,
                page.account,
                filled(METADATA_URL).ok_or_else(|| missing(METADATA_URL))?,
            );
            fetched.await.map_err(|problem| typed.invalid(METADATA_URL.name, field_error(&problem)))?
        }
        "xml" => {
            let xml = filled(FILE).or_else(|| filled(METADATA));
            xml.ok_or_else(|| typed.invalid(FILE.name, "Choose a metadata file, or paste its XML."))?
                .to_owned()
        }
        _ => MANUAL
            .into_iter()
            .find(|field| filled(*field).is_none())
            .map_or(Ok(String::new()), |field| Err(missing(field)))?,
    };
    values.set(METADATA.name, xml);
    values.set(FILE.name, "");
    if source != "url" {
        values.set(METADATA_URL.name, "");
    }
    for field in MANUAL.into_iter().chain([SSO_BINDING]).filter(|_| ["url", "xml"].contains(&source)) {
        values.set(field.name, "");
    }
    Ok(values)
}

/// The sentences about certificates that are left out, each after a space. They travel in a cookie, so only the first ones.
pub(in crate::providers) fn describe_left_out(values: &Values) -> String {
    let warnings = ProviderMetadata::list_warnings(values.text(METADATA.name));
    warnings.iter().take(3).flat_map(|warning| [" ", warning.as_str()]).collect()
}

pub(super) async fn form(page: &Page<'_>) -> Answer {
    page.require_recent_factor()?;
    show(page, &existing(page, &page.permit()?)?.value, None)
}

pub(super) async fn import(page: &Page<'_>) -> Answer {
    let provider = existing(page, &page.permit()?)?.value;
    let (typed, stored) = (Values::typed(&FIELDS, page.call.form_text()?), values_of(&provider)?);
    let parsed = with_metadata(page, &typed).await;
    let left_out = parsed.as_ref().map_or_default(describe_left_out);
    let parsed = match parsed
        .and_then(|values| parse(page, (provider.kind(), provider.uid), &FIELDS, &values, &stored))
    {
        Ok(parsed) => parsed,
        Err(rejected) => return show(page, &provider, Some(&rejected)),
    };

    let options = parsed.changed_options(&page.rows()?, page.account)?;
    let action = Action::Federation(options.update_provider(provider.reference(), parsed.settings));
    match page.submit(&page.request()?, action).await {
        Ok(_) => {
            page.done(&page_of(page, &provider.id), &format!("The metadata was imported.{left_out}"), None)
        }
        Err(failure) => show(page, &provider, Some(&rejected_by(page, &typed, failure)?)),
    }
}

fn values_of(provider: &Provider) -> Result<Values, Problem> {
    let url = provider.saml().ok_or_else(bad_id)?.metadata_url.as_ref().map(ProviderUrl::as_str);
    let texts = [
        (SOURCE.name, if url.is_some() { "url" } else { "xml" }),
        (METADATA_URL.name, url.unwrap_or_default()),
    ];
    Ok(texts.into_iter().map(|(name, text)| (name, text.to_owned())).collect())
}

fn show(page: &Page<'_>, provider: &Provider, rejected: Option<&Rejected>) -> Answer {
    let template = ImportForm {
        frame: Frame::new(page, Section::Providers, format!("Import the metadata of {}", provider.name))?,
        id: provider.id.to_string(),
        back: page_of(page, &provider.id),
        controls: Controls::new(&FIELDS, &values_of(provider)?, rejected),
    };
    page.render(Rejected::status(rejected), &template)
}
