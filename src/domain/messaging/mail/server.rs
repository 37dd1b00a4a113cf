//! The SMTP server of the cluster. Without one, no emails are queued.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Label, Read, Rejection, Reply, Sealed};

/// The connection to the mail server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailServer {
    /// `smtps://host:465`, `smtp://host:587` (with STARTTLS), `smtp+plain://host:25` for a server on the same machine, or
    /// `smtp+private://host:25` for a relay in a private network.
    pub url: Label,
    /// The user name for the mail server; `None` if it needs no authentication.
    pub user: Option<Label>,
    /// The password or, if there is an [`OAuthClient`], its client secret and refresh token.
    pub password: Option<Sealed>,
    /// `login@example.com`, or with a name: `Example <login@example.com>`.
    pub from: Label,
    pub reply_to: Option<Label>,
    /// The most mails per second.
    pub rate: u32,
}

/// The OAuth client that gets access tokens for the SMTP server (`XOAUTH2`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OAuthClient {
    pub token_url: Label,
    pub client_id: Label,
    pub scope: Option<Label>,
    pub grant: OAuthGrant,
}

/// How the client gets a token. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OAuthGrant {
    ClientCredentials,
    RefreshToken,
}

impl OAuthGrant {
    /// The value of `grant_type` (RFC 6749).
    pub const fn name(self) -> &'static str {
        match self {
            Self::ClientCredentials => "client_credentials",
            Self::RefreshToken => "refresh_token",
        }
    }
}

impl MailServer {
    fn check(&self) -> Result<(), Rejection> {
        // The URL is displayed and appears in audit records, so it must not contain a password.
        if self.url.as_str().contains('@') {
            let rule =
                "the address of a mail server holds no user and no password: they have members of their own";
            return Err(Rejection::invalid("url", rule));
        }
        if self.rate == 0 {
            return Err(Rejection::invalid("rate", "at least one mail a second is sent"));
        }
        Ok(())
    }
}

/// The mail server, if an operator has configured one.
pub fn find(rows: &dyn Read) -> Result<Option<MailServer>, Rejection> {
    Ok(tables::MAIL_SERVER.get(rows, &[])?.map(|row| row.value))
}

/// The OAuth client, if the SMTP server requires one.
pub fn find_oauth(rows: &dyn Read) -> Result<Option<OAuthClient>, Rejection> {
    Ok(tables::MAIL_OAUTH.get(rows, &[])?.map(|row| row.value))
}

pub(super) fn set(
    context: &mut Context<'_>,
    server: Option<&MailServer>,
    oauth: Option<&OAuthClient>,
) -> Result<Reply, Rejection> {
    must_be_cluster(context)?;
    let old_oauth = find_oauth(context.rows)?;
    if find(context.rows)?.as_ref() == server && old_oauth.as_ref() == oauth {
        return Ok(Reply::Changed(false));
    }
    match server {
        Some(server) => {
            server.check()?;
            tables::MAIL_SERVER.put(context.rows, &[], server)?;
        }
        None => tables::MAIL_SERVER.delete(context.rows, &[]),
    }
    if let Some(oauth) = oauth {
        tables::MAIL_OAUTH.put(context.rows, &[], oauth)?;
    } else if old_oauth.is_some() {
        tables::MAIL_OAUTH.delete(context.rows, &[]);
    }
    Ok(Reply::Changed(true))
}

pub(super) fn rotate_token(
    context: &mut Context<'_>,
    was: &Sealed,
    now: &Sealed,
) -> Result<Reply, Rejection> {
    must_be_cluster(context)?;
    let Some(server) = find(context.rows)?.filter(|server| server.password.as_ref() == Some(was)) else {
        return Ok(Reply::Changed(false));
    };
    tables::MAIL_SERVER.put(context.rows, &[], &MailServer { password: Some(now.clone()), ..server })?;
    Ok(Reply::Changed(true))
}

fn must_be_cluster(context: &Context<'_>) -> Result<(), Rejection> {
    if context.account == AccountId::CLUSTER {
        return Ok(());
    }
    Err(Rejection::Misplaced("the mail server belongs to the cluster".to_owned()))
}
