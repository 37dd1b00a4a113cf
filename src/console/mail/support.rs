//! The support address that emails name, with its confirmation.

use serde::Deserialize;

use super::{MailPage, Tab, known_language};
use crate::api::Answer;
use crate::app::links::visible;
use crate::app::permit::ReadSettings;
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::support;
use crate::domain::{Action, Email};
use crate::forms::{Errors, ask_first, by_api, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::settings::rule_of;
use crate::time::Moment;

pub(super) struct SupportPanel {
    pub(super) confirmed: Option<String>,
    /// The address that is not confirmed yet, and when its link expires.
    pub(super) pending: Option<(String, Moment)>,
    pub(super) input: SupportInput,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct SupportInput {
    pub(super) email: String,
    /// Of the confirmation email; empty for the default of the account.
    pub(super) language: String,
}

impl SupportPanel {
    pub(super) fn new(page: &Page<'_>, input: SupportInput) -> Result<Self, Problem> {
        let permit = page.current_permit::<ReadSettings>()?;
        let (rows, now) = (permit.rows(), page.now());
        let pending = support::pending(rows, page.account, now)?;
        Ok(Self {
            confirmed: support::find(rows, page.account)?.map(String::from),
            pending: pending.map(|link| (link.email.to_string(), Moment::new(link.expires_at, now))),
            input,
        })
    }
}

fn home(page: &Page<'_>) -> String {
    format!("/console/{}/mail?tab=support", page.account)
}

pub(super) async fn ask(page: &Page<'_>) -> Answer {
    let input: SupportInput = page.form()?;
    let language = known_language(&input.language)?;
    let error = match Email::parse(&visible(&input.email)) {
        Ok(email) => {
            let message = format!("A confirmation link was sent to {email}.");
            let action = Action::Link(LinkCommand::AskSupport { email, language });
            match page.submit(&page.request()?, action).await {
                Ok(_) => return page.done(&home(page), &message, None),
                Err(failure) => rule_of(&failure).ok_or_else(|| page.problem(failure))?,
            }
        }
        Err(rejection) => rule(rejection),
    };
    page.invalid(&MailPage::new(
        page,
        Tab::Support(SupportPanel::new(page, input)?),
        Errors::one("email", error),
    )?)
}

pub(super) async fn ask_to_remove(page: &Page<'_>) -> Answer {
    let frame = Frame::new(page, Section::Mail, "Remove the support address?")?;
    let text = "Emails will name no contact, and a pending confirmation link stops working.";
    let same = by_api(&frame, "DELETE", "mail/support");
    ask_first(page, frame, text, "Remove address", home(page), same)
}

pub(super) async fn remove(page: &Page<'_>) -> Answer {
    page.execute(Action::Link(LinkCommand::RemoveSupport)).await?;
    page.done(&home(page), "The support address was removed.", None)
}
