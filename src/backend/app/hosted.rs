//! Passes the language and the application of a hosted page on to its commands, and reads them for the page behind a link.

use conclave_cluster::state::View;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use crate::app::{App, Failure, Request};
use crate::auth::mail_link::LinkName;
use crate::domain::hosted::WayBack;
use crate::domain::mail::outbox;
use crate::domain::{AccountId, Action, Command, Label, language, level};

impl App {
    /// The command together with the page that sends it; `None` if the command goes as it is. During a rolling upgrade, it
    /// always does.
    pub(super) fn with_page(&self, command: &Command, request: &Request) -> Result<Option<Command>, Failure> {
        let Some(page) = request.page().filter(|page| page.matters_to(&command.action)) else {
            return Ok(None);
        };
        Ok((self.level()? >= level::HOSTED_FLOWS).then(|| {
            let action = Action::Hosted { page: page.clone(), action: Box::new(command.action.clone()) };
            Command { action, ..command.clone() }
        }))
    }

    /// The language of the email with this link. After the email is deleted, the language of its user.
    pub fn link_language(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<Label>, Failure> {
        let Some(name) = LinkName::read(self.sealing_key()?, account, token) else { return Ok(None) };
        Ok(match outbox::find(view, account, name.link)? {
            Some(mail) => mail.language,
            None => language::of(view, account, name.user)?,
        })
    }
}

/// The end of a URL's query that names the application; empty without an application.
pub(super) fn query(way_back: Option<&WayBack>) -> String {
    let Some(way_back) = way_back else { return String::new() };
    let pair = |(name, value): (&str, String)| format!("{name}={}", escaped(&value));
    format!("&{}", way_back.parameters().into_iter().map(pair).collect::<Vec<_>>().join("&"))
}

/// A value of a query or a form, percent-encoded.
pub(super) fn escaped(value: &str) -> String {
    const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    utf8_percent_encode(value, RESERVED).to_string()
}
