//! Parses the e-mail addresses of people to invite, as a user types or pastes them.

mod pasted;

use crate::app::mail::recipient;
use crate::domain::user::{self, deletion};
use crate::domain::{AccountId, Email, Read, Rejection, UserName};
use crate::http::problem::Problem;

/// Refuses addresses of existing users and lists them. The log's own rejection does not say which of many addresses is taken.
pub fn must_be_new(rows: &dyn Read, account: AccountId, emails: &[Email]) -> Result<(), Problem> {
    let (mut taken, mut leaving) = (Vec::new(), Vec::new());
    for email in emails {
        if let Some(user) = user::find_by_login(rows, account, email.as_str())? {
            taken.push(email.as_str());
            leaving.extend(deletion::find(rows, account, user)?.map(|_| email.as_str()));
        }
    }
    if taken.is_empty() {
        return Ok(());
    }
    let mut detail = format!("These already belong to users: {}.", taken.join(", "));
    if !leaving.is_empty() {
        let why = "were deleted less than 7 days ago: restore them, or delete them permanently first";
        detail = format!("{detail} The users with {} {why}.", leaving.join(", "));
    }
    Err(Problem::conflict(Rejection::EmailTaken.code(), detail).with("field", "emails"))
}

/// Rejects a username with which a user signs in, in any spelling.
pub fn must_be_free(rows: &dyn Read, account: AccountId, name: &UserName) -> Result<(), Rejection> {
    if user::with_login(rows, account, name.as_str())?.is_empty() {
        Ok(())
    } else {
        Err(Rejection::NameTaken)
    }
}

/// The addresses in pasted texts, without duplicates. Rejects the whole list if a part of it may be a person without a usable
/// address.
pub fn addresses(rows: &dyn Read, texts: &[String]) -> Result<Vec<Email>, Problem> {
    let parse = |text: &str| Email::parse(text).ok().filter(|email| recipient::check(rows, email).is_ok());
    pasted::read(&texts.join("\n"), &parse).map_err(|rule| Rejection::invalid("emails", &rule).into())
}
