//! Validates, seals and opens the custom header of a webhook or a hook.

use hyper::header::HeaderValue;

use crate::app::{App, Failure};
use crate::auth::seal::AssociatedData;
use crate::auth::token;
use crate::domain::webhook::{self, Header, HeaderName, WebhookCommand};
use crate::domain::{AccountId, Read, Rejection, WebhookId};
use crate::secret::Secret;

/// A custom header before its value is sealed.
#[derive(Debug)]
pub struct NewHeader {
    name: HeaderName,
    value: Secret<String>,
}

const MAX_VALUE_BYTES: usize = 4_096;

impl NewHeader {
    /// Checks a header. Whitespace around the name and the value is removed.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the field `header.name` or `header.value`.
    pub fn parse(name: &str, value: &Secret<String>) -> Result<Self, Rejection> {
        let (name, value) = (HeaderName::parse(name.trim())?, value.expose().trim());
        let is_printable = value.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        if !(1..=MAX_VALUE_BYTES).contains(&value.len()) || !is_printable {
            let rule = "a header value has 1 to 4096 printable ASCII characters, on one line";
            return Err(Rejection::invalid("header.value", rule));
        }
        Ok(Self { name, value: Secret::new(value.to_owned()) })
    }
}

impl App {
    /// The command that sets the custom header of a webhook, or removes it.
    pub fn set_webhook_header(
        &self,
        account: AccountId,
        webhook: WebhookId,
        header: Option<NewHeader>,
    ) -> Result<WebhookCommand, Failure> {
        let record = webhook.to_string();
        let header =
            header.map(|new| self.seal_header(&associated_data(&account, &record), new)).transpose()?;
        Ok(WebhookCommand::SetHeader { webhook, header })
    }

    /// Whether the webhook has this header already.
    pub fn has_webhook_header(
        &self,
        rows: &dyn Read,
        account: AccountId,
        id: WebhookId,
        header: &NewHeader,
    ) -> Result<bool, Failure> {
        let Some(stored) = webhook::header(rows, account, id)? else { return Ok(false) };
        self.is_same_header(&associated_data(&account, &id.to_string()), &stored, header)
    }

    /// The custom header of a webhook as it is sent.
    pub(super) fn open_webhook_header(
        &self,
        rows: &dyn Read,
        account: AccountId,
        id: WebhookId,
    ) -> Result<Option<(hyper::header::HeaderName, HeaderValue)>, Failure> {
        let stored = webhook::header(rows, account, id)?;
        stored
            .map(|header| self.open_header(&associated_data(&account, &id.to_string()), &header))
            .transpose()
    }

    pub(in crate::app) fn seal_header(
        &self,
        data: &AssociatedData<'_>,
        new: NewHeader,
    ) -> Result<Header, Failure> {
        Ok(Header { name: new.name, value: self.seal_for(data, new.value.expose().as_bytes())? })
    }

    pub(in crate::app) fn is_same_header(
        &self,
        data: &AssociatedData<'_>,
        stored: &Header,
        new: &NewHeader,
    ) -> Result<bool, Failure> {
        let (name, value) = self.open_header(data, stored)?;
        Ok(name == new.name.as_str()
            && token::is_same_secret(value.as_bytes(), new.value.expose().as_bytes()))
    }

    pub(in crate::app) fn open_header(
        &self,
        data: &AssociatedData<'_>,
        header: &Header,
    ) -> Result<(hyper::header::HeaderName, HeaderValue), Failure> {
        let damaged = || Failure::Internal("a stored custom header is not valid");
        let mut value =
            HeaderValue::from_bytes(self.open_for(data, &header.value)?.expose()).map_err(|_| damaged())?;
        value.set_sensitive(true);
        Ok((header.name.as_str().parse().map_err(|_| damaged())?, value))
    }
}

/// The associated data of the sealed value.
pub(in crate::app) fn associated_data<'p>(account: &'p AccountId, webhook: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: webhook, purpose: "webhook header" }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_one_line_and_is_never_printed() {
        let parse = |value: &str| NewHeader::parse(" Authorization", &Secret::new(value.to_owned()));
        let header = parse("Bearer s3cret\n").unwrap();
        assert_eq!(header.value.expose(), "Bearer s3cret");
        assert!(!format!("{header:?}").contains("s3cret"));
        for value in [" ", "s3cret\r\nHost: other", "s3cret\u{e9}", &"s3cret".repeat(700)] {
            assert!(!parse(value).unwrap_err().to_string().contains("s3cret"));
        }
    }
}
