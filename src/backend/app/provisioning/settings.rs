//! Validates, seals and opens the bearer token of a provisioned client, for the API, the console and configuration as code.
//!
//! The token is sealed for its account, client and URL. So it does not open for another server, whatever is done to the rows.

use crate::app::{App, Failure};
use crate::auth::seal::AssociatedData;
use crate::auth::token;
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{
    self, Provisioning, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Token,
};
use crate::domain::{AccountId, Action, Noun, ProvisioningId, Read, Rejection, Sealed, level};
use crate::secret::Secret;

/// A bearer token before it is sealed.
#[derive(Debug)]
pub struct NewToken(Secret<String>);

/// A change of the settings of a client, before its token is sealed.
#[derive(Debug, Default)]
pub struct SettingsUpdate {
    /// Its `token` is ignored.
    pub changes: ProvisioningChanges,
    pub token: Option<NewToken>,
    /// `None` keeps it, unless the URL is new.
    pub rejects_duplicates: Option<bool>,
}

/// Servers accept few longer headers. Tokens of AWS have about 700 characters, JWTs a few thousand.
pub const MAX_TOKEN_BYTES: usize = 8_192;

impl NewToken {
    /// Checks a token. Whitespace around it and a pasted `Bearer ` are removed.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the field `token`. It never quotes the token.
    pub fn parse(text: &Secret<String>) -> Result<Self, Rejection> {
        let text = text.expose().trim_start();
        let after_scheme = text.split_once(' ').filter(|(scheme, _)| scheme.eq_ignore_ascii_case("bearer"));
        let token = after_scheme.map_or(text, |(_, token)| token).trim();

        if !(1..=MAX_TOKEN_BYTES).contains(&token.len()) || !token.bytes().all(|byte| byte.is_ascii_graphic())
        {
            let rule = format!("must have 1 to {MAX_TOKEN_BYTES} printable ASCII characters, without spaces");
            return Err(Rejection::invalid("token", &rule));
        }
        Ok(Self(Secret::new(token.to_owned())))
    }
}

impl App {
    /// The action that creates or changes the settings of a client. `id` must be new; it is used if the URL is new.
    pub fn set_provisioning(
        &self,
        rows: &dyn Read,
        account: AccountId,
        client: &ClientId,
        id: ProvisioningId,
        update: SettingsUpdate,
    ) -> Result<Action, Failure> {
        let SettingsUpdate { mut changes, token, rejects_duplicates } = update;
        let stored_url = provisioning::find(rows, account, client)?.map(|row| row.value.url);
        let url = changes.url.clone().or(stored_url).ok_or(Rejection::NotFound(Noun::Provisioning))?;

        changes.token =
            token.map(|token| self.seal_provisioning_token(account, client, url, &token)).transpose()?;

        // Replacing the settings must keep working at a lower level, where nobody has vouched.
        let can_vouch = level::of(rows)? >= level::EVIDENCE;
        let client = client.clone();
        Ok(Action::Provisioning(match rejects_duplicates.filter(|is_vouched| *is_vouched || can_vouch) {
            Some(rejects_duplicates) => {
                ProvisioningCommand::SetAndVouch { client, id, changes, rejects_duplicates }
            }
            None => ProvisioningCommand::Set { client, id, changes },
        }))
    }

    /// Whether the settings have this token already.
    pub fn has_provisioning_token(
        &self,
        account: AccountId,
        client: &ClientId,
        settings: &Provisioning,
        new: &NewToken,
    ) -> Result<bool, Failure> {
        let stored = self.open_provisioning_token(account, client, settings)?;
        Ok(token::is_same_secret(stored.expose().as_bytes(), new.0.expose().as_bytes()))
    }

    /// The token, without `Bearer `. It consists of visible ASCII characters.
    pub(in crate::app) fn open_provisioning_token(
        &self,
        account: AccountId,
        client: &ClientId,
        settings: &Provisioning,
    ) -> Result<Secret<String>, Failure> {
        let damaged =
            || Failure::Internal("the provisioning token of a client does not open with the key file");
        let record = token_record(client, &settings.url);

        let opened =
            self.keyring.sealer().open(&associated_data(&account, &record), settings.token.as_bytes());
        let opened = opened.map_err(|_| damaged())?;
        let text = std::str::from_utf8(opened.expose()).map_err(|_| damaged())?;
        Ok(Secret::new(text.to_owned()))
    }

    fn seal_provisioning_token(
        &self,
        account: AccountId,
        client: &ClientId,
        url: ProvisioningUrl,
        new: &NewToken,
    ) -> Result<Token, Failure> {
        let record = token_record(client, &url);
        let sealed =
            self.keyring.sealer().seal(&associated_data(&account, &record), new.0.expose().as_bytes());
        let sealed = sealed.map_err(|_| Failure::Internal("the random number generator failed"))?;
        Ok(Token { url, sealed: Sealed::new(sealed) })
    }
}

/// The associated data of a sealed token. `record` is its [`token_record`].
pub(in crate::app) fn associated_data<'p>(account: &'p AccountId, record: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record, purpose: "provisioning token" }
}

/// Neither part contains a space.
pub(in crate::app) fn token_record(client: &ClientId, url: &ProvisioningUrl) -> String {
    format!("{client} {url}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<NewToken, Rejection> {
        NewToken::parse(&Secret::new(text.to_owned()))
    }

    #[test]
    fn a_pasted_token_is_trimmed_and_never_printed() {
        for text in ["s3cret:a/b=", " Bearer s3cret:a/b=\n", "bearer  s3cret:a/b="] {
            let token = parse(text).unwrap();
            assert_eq!(token.0.expose(), "s3cret:a/b=");
            assert!(!format!("{token:?}").contains("s3cret"));
        }
    }

    #[test]
    fn a_token_is_a_valid_header_value() {
        for text in
            [" ", "Bearer ", "Basic s3cret", "s3cret\r\nHost:other", "s3cret\u{e9}", &"s3cret".repeat(2_000)]
        {
            assert!(!parse(text).unwrap_err().to_string().contains("s3cret"));
        }
    }
}
