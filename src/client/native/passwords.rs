//! Checks the strength of passwords, and changes a password without a session.

use reqwest::Method;
use serde::{Deserialize, Serialize};

use super::{Account, Answer, Call, Read, Write};
use crate::secret::Secret;
use crate::wire;

/// How well a password withstands guessing, and whether it may be set.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct PasswordStrength {
    /// From 0, guessed at once, to 4, more than 10^10 guesses.
    pub score: u8,
    /// Logarithm to base 10 of the minimum number of guesses.
    pub guesses_log10: f64,
    /// The violated rules of the account. A refusal `weak_password` also contains them.
    pub breaches: Vec<Breach>,
}

/// A rule that a password violates.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
pub struct Breach {
    /// A stable code for programs.
    pub code: String,
    /// One sentence for people.
    pub message: String,
}

#[derive(Serialize)]
struct Question<'q> {
    #[serde(serialize_with = "wire::exposed")]
    password: Secret<String>,
    names: &'q [&'q str],
}

#[derive(Serialize)]
struct Change<'c> {
    login: &'c str,
    #[serde(serialize_with = "wire::exposed")]
    current_password: Secret<String>,
    #[serde(serialize_with = "wire::exposed")]
    new_password: Secret<String>,
}

impl Account {
    /// Estimates the strength of a password. `names` are up to eight names of its future user; without any, the names
    /// of the caller are used.
    pub fn password_strength(
        &self,
        password: impl Into<String>,
        names: &[&str],
    ) -> Call<Answer<PasswordStrength>, Read> {
        let body = Question { password: Secret::new(password.into()), names };
        self.query(self.below("password-strength")).json(&body)
    }

    /// Changes a password with the current one, even if that is too old to sign in (`password_expired`). Ends all
    /// sessions of the user.
    pub fn replace_password(
        &self,
        login: &str,
        current: impl Into<String>,
        new: impl Into<String>,
    ) -> Call<Answer<()>, Write> {
        let (current_password, new_password) = (Secret::new(current.into()), Secret::new(new.into()));
        let body = Change { login, current_password, new_password };
        self.stranger().command(Method::POST, self.below("password")).json(&body)
    }
}
