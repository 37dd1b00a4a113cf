//! The mail server of the cluster. Without one, no mails are queued.

use serde::{Deserialize, Serialize};

use crate::rows::tables;
use crate::{AccountId, Context, Label, Read, Rejection, Reply, Sealed};

/// The connection to the mail server.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailServer {
    /// `smtps://host:465`, `smtp://host:587` (with STARTTLS), or `smtp+plain://host:25` for a server on the same machine.
    pub url: Label,
    /// The user name for the mail server; `None` if it needs no authentication.
    pub user: Option<Label>,
    pub password: Option<Sealed>,
    /// `login@example.com`, or with a name: `Example <login@example.com>`.
    pub from: Label,
    pub reply_to: Option<Label>,
    /// The most mails per second.
    pub rate: u32,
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

pub(super) fn set(context: &mut Context<'_>, server: Option<&MailServer>) -> Result<Reply, Rejection> {
    if context.account != AccountId::CLUSTER {
        return Err(Rejection::Misplaced("the mail server belongs to the cluster".to_owned()));
    }
    if find(context.rows)?.as_ref() == server {
        return Ok(Reply::Changed(false));
    }
    match server {
        Some(server) => {
            server.check()?;
            tables::MAIL_SERVER.put(context.rows, &[], server)?;
        }
        None => tables::MAIL_SERVER.delete(context.rows, &[]),
    }
    Ok(Reply::Changed(true))
}
