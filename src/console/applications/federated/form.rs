//! The form that adds a federated credential.

use askama::Template;
use serde::Deserialize;

use super::platform::{About, LABEL, Platform};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::Failure;
use crate::applications::create::controls::NewControls;
use crate::applications::{existing, page_of};
use crate::controls::{Rejected, Values};
use crate::domain::Rejection;
use crate::domain::openid::client::Client;
use crate::frame::{Frame, Section};
use crate::members::quoted;
use crate::page::Page;

#[derive(Template)]
#[template(path = "federated_credential_form.html", config = "pages/askama.toml")]
struct CredentialForm<'c> {
    frame: Frame,
    client: &'c Client,
    /// The page of the application, below the account.
    path: String,
    chosen: About,
    platforms: [About; 4],
    controls: NewControls,
    audience: String,
    token_url: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    r#type: String,
}

pub(super) async fn open(page: &Page<'_>) -> Answer {
    let client = existing(&page.permit()?, page.call)?.value;
    let selected: Selected = page.call.query()?;
    show(page, &client, Platform::named(&selected.r#type).unwrap_or(Platform::GitHub), None)
}

fn show(page: &Page<'_>, client: &Client, platform: Platform, rejected: Option<&Rejected>) -> Answer {
    let initial = platform.initial_values();
    let template = CredentialForm {
        frame: Frame::new(page, Section::Applications, "Add federated credential")?,
        client,
        path: format!("/applications/{}", client.id),
        chosen: platform.about(),
        platforms: Platform::ALL.map(Platform::about),
        controls: NewControls::new(page, platform.fields(), platform.rare_fields(), &initial, rejected)?,
        audience: page.issuer.issuer.clone(),
        token_url: format!("{}/token", page.issuer.endpoints),
    };
    page.render(Rejected::status(rejected), &template)
}

pub(super) async fn add(page: &Page<'_>, platform: &str) -> Answer {
    let platform = Platform::named(platform).ok_or_else(bad_id)?;
    let client = existing(&page.permit()?, page.call)?.value;
    let typed = Values::typed(platform.fields(), page.call.form_text()?);
    let trust = match platform.parse(&typed) {
        Ok(trust) => trust,
        Err(rejected) => return show(page, &client, platform, Some(&rejected)),
    };

    let message = format!("The federated credential {} was added.", quoted(trust.label.as_str()));
    let request = page.request()?;
    let rejected =
        match page.app.add_federated_credential(page.caller, client.id.clone(), trust, &request).await {
            Ok(_) => return page.done(&page_of(page.account, &client.id), &message, None),
            Err(Failure::Rejected(Rejection::NameTaken)) => {
                typed.invalid(LABEL.name, "Another federated credential of this application has this label.")
            }
            Err(failure) => typed.failed(&failure).ok_or_else(|| page.problem(failure))?,
        };
    show(page, &client, platform, Some(&rejected))
}
