//! What all parsers do alike with the parts of a user, and how they report a part that is left out.

use crate::hash::{self, Unsupported};
use crate::output::Output;
use crate::table::column_name;
use crate::{Error, Identity, NoPassword, Options, Password, Position, User, date};

impl User {
    /// How the report names the user.
    pub(crate) fn login(&self) -> &str {
        self.name.as_deref().or(self.email.as_deref()).or(self.id.as_deref()).unwrap_or_default()
    }

    pub(crate) fn has_email(&self, text: &str) -> bool {
        self.email.as_deref().is_some_and(|email| email.eq_ignore_ascii_case(text))
    }
}

/// At the very end of a file, such a hash shows that the file is cut off.
pub(crate) fn is_damaged_hash(text: &str) -> bool {
    matches!(hash::parse_hash(text, &Options::default()), Err(Unsupported::Malformed(_)))
}

impl Output<'_> {
    /// For a field that holds a hash or nothing.
    pub(crate) fn set_password(&mut self, user: &mut User, text: &str) -> Result<(), Error> {
        self.accept_field(user, text, hash::parse_hash)
    }

    /// For a field that may also hold the password itself.
    pub(crate) fn set_any_password(&mut self, user: &mut User, text: &str) -> Result<(), Error> {
        self.accept_field(user, text, hash::parse)
    }

    /// For a user who is skipped. It reports nothing, but shows an update whether the old password is outdated.
    pub(crate) fn peek_password(&self, user: &mut User, text: &str) {
        let parsed = hash::parse(text, self.options);
        user.carried.password = NoPassword::of_field(text, &parsed);
        user.password = parsed.ok();
    }

    fn accept_field(
        &mut self,
        user: &mut User,
        text: &str,
        parse: fn(&str, &Options) -> Result<Password, Unsupported>,
    ) -> Result<(), Error> {
        if text.is_empty() {
            user.carried.password = NoPassword::Absent;
            return Ok(());
        }
        hash::key_of(text).into_iter().try_for_each(|key| self.hash_key(key))?;

        let parsed = parse(text, self.options);
        let why_none = NoPassword::of_field(text, &parsed);
        self.accept_password(user, parsed)?;
        user.carried.password = why_none;
        Ok(())
    }

    pub(crate) fn accept_password(
        &mut self,
        user: &mut User,
        password: Result<Password, Unsupported>,
    ) -> Result<(), Error> {
        user.carried.password = NoPassword::of_result(&password);
        match password {
            Ok(password) => user.password = Some(password),
            // Usually the whole column, and nothing that the administrator could correct.
            Err(Unsupported::Masked) => self.note(
                "Some passwords are only masks or lock marks, such as \"****\". These users are imported without a password.",
            ),
            Err(unsupported) => {
                let problem = unsupported.problem(user.position, "");
                self.warn(user.position, problem.code, user.login(), problem.detail)?;
            }
        }
        Ok(())
    }

    /// Reads a cell. Only the first that cannot be read is reported, since it is usually the whole column.
    pub(crate) fn creation_time(&mut self, text: &str, position: Position, column: usize) -> Option<u64> {
        const UNREADABLE: &str = "Some creation times are ambiguous or not dates, and were left out.";
        let time = date::parse(text);
        if time.is_none() && !text.is_empty() && !self.has_note(UNREADABLE) {
            let (line, column) = (position.line, column_name(column));
            self.note(format!(
                "{UNREADABLE} The first is in line {line}, column {column}. Write them as 2026-01-31."
            ));
        }
        time
    }

    /// Rejecting the whole file for one such flag would keep all its leavers active.
    pub(crate) fn skip_unreadable(&mut self, user: User, member: &str) -> Result<(), Error> {
        self.skip_user(
            user,
            "value_invalid",
            format!("The value of `{member}` cannot be read. Write true or false."),
        )
    }

    pub(crate) fn hash_not_supported(&mut self, user: &User, reason: &str) -> Result<(), Error> {
        let detail = format!("The user is imported without a password. {reason}");
        self.warn(user.position, "hash_not_supported", user.login(), detail)
    }

    pub(crate) fn administrator_not_copied(&mut self, user: &User) -> Result<(), Error> {
        let detail = "The user is an administrator at the source, but gets no permissions here. Assign a role if needed.";
        self.warn(user.position, "administrator_not_copied", user.login(), detail)
    }

    pub(crate) fn factor_left_out(&mut self, user: &mut User) -> Result<(), Error> {
        if std::mem::replace(&mut user.loses_factor, true) {
            return Ok(());
        }
        let detail =
            "The user's second factor cannot be imported. The user must set up MFA at the first sign-in.";
        self.warn(user.position, "factor_left_out", user.login(), detail)
    }

    /// `provider` is named as the source names it. An empty subject is no identity.
    pub(crate) fn add_identity(
        &mut self,
        user: &mut User,
        provider: &str,
        subject: &str,
    ) -> Result<(), Error> {
        let provider = match provider {
            _ if subject.is_empty() => {
                // It may be the imported one.
                user.carried.identities = false;
                return Ok(());
            }
            "google-oauth2" | "google-apps" => "google",
            "signinwithapple" => "apple",
            "microsoft" => "entra",
            "waad" | "windowslive" | "azure" => {
                let detail = "The source does not have the user's object ID in Microsoft Entra, so that link is left out.";
                return self.warn(user.position, "identity_left_out", user.login(), detail);
            }
            other => other,
        };
        user.identities.push(Identity { provider: provider.to_owned(), subject: subject.to_owned() });
        Ok(())
    }
}
