//! Mail texts that administrators write for their account. Without one, the mail uses the built-in text.
//!
//! # Why they are plain text
//! They are inserted into the layout of the built-in mails. So every mail program can display them, and the button always
//! has the correct link. They are short, because every node holds them in memory.
//!
//! # Why they must not contain addresses
//! Anyone can open an account and invite people. All its mails come from the operator's mail server, so they must not
//! contain links to other sites. The only contact is the confirmed [support address](super::support).

use serde::{Deserialize, Serialize};

use crate::configuration::{self, Object};
use crate::rows::{joined, tables};
use crate::{AccountId, Context, Label, Read, Rejection, Reply, level};

/// The mails with a text of their own. New variants go at the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TextKind {
    NewPassword,
    /// An address was restored, and the old password was deleted.
    AddressRestored,
    ConfirmAddress,
    Invitation,
    Registration,
    AddressChanged,
    /// The same, if an administrator changed the address: there is no link to restore it.
    AddressReplaced,
    PasswordChanged,
    FactorAdded,
    FactorRemoved,
    FactorsReset,
    NewRecoveryCodes,
    RecoveryCodeUsed,
    CodesLocked,
    SignInLocked,
    NewSignIn,
    Test,
    /// A sign-in code.
    SignIn,
    WebhookFails,
    ApprovalRequested,
    ApprovalPending,
    ApprovalGranted,
    ApprovalDenied,
    UnconfirmedAddressChanged,
    /// A code for a change of factors.
    StepUpCode,
    /// An administrator has invalidated the password.
    PasswordDemanded,
    /// Not in [`TextKind::ALL`]: a template could hide from the recipient what the link confirms.
    ConfirmSupport,
    /// A user without a password chooses one.
    FirstPassword,
    /// An identity at a provider was linked to the user.
    IdentityAdded,
    AppPasswordCreated,
    /// A promotion has revoked the credentials that somebody else had set up.
    CredentialsRemoved,
    /// A provisioned application has not confirmed a deactivation.
    DeactivationOverdue,
    /// Failed sign-ins have raised an alert.
    SignInAlert,
    /// An operator has suspended the access policies for administration.
    PoliciesSuspended,
    /// To those who may approve a request for a group.
    AccessRequested,
    AccessApproved,
    /// The request was denied, or has expired.
    AccessNotApproved,
    /// To the reviewers of an access review.
    ReviewStarted,
    ReviewReminder,
    /// Not in [`TextKind::ALL`], like the next two: with a template, an intruder could hide it from the other administrators.
    AccessActivated,
    RetentionShortened,
    DirectoryStale,
    /// A user asks for a new password, which an LDAP directory holds.
    DirectoryPassword,
}

/// The text of a mail. Names in double braces, such as `{{site}}`, are replaced by values.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailText {
    pub subject: String,
    /// Each line is a paragraph. The link and the code must be on lines of their own.
    pub text: String,
}

/// The most characters of a subject.
pub const MAX_SUBJECT: usize = 200;
/// The most characters of a text.
pub const MAX_TEXT: usize = 2_000;

const LINK: &str = "link";
const CODE: &str = "code";
/// The placeholder of the support address.
pub const SUPPORT: &str = "support";

/// File name extensions that are no top-level domains, so `Node.js` leads nowhere. `md`, `py`, `rs`, `sh` and `zip` are domains.
const EXTENSIONS: [&str; 26] = [
    "conf", "cpp", "css", "csv", "dmg", "docx", "exe", "html", "ini", "jpg", "js", "json", "jsx", "msi",
    "pdf", "php", "png", "pptx", "svg", "toml", "ts", "txt", "xlsx", "xml", "yaml", "yml",
];

impl TextKind {
    /// All kinds that can have a template, in the order of the enum.
    pub const ALL: [Self; 39] = [
        Self::NewPassword,
        Self::AddressRestored,
        Self::ConfirmAddress,
        Self::Invitation,
        Self::Registration,
        Self::AddressChanged,
        Self::AddressReplaced,
        Self::PasswordChanged,
        Self::FactorAdded,
        Self::FactorRemoved,
        Self::FactorsReset,
        Self::NewRecoveryCodes,
        Self::RecoveryCodeUsed,
        Self::CodesLocked,
        Self::SignInLocked,
        Self::NewSignIn,
        Self::Test,
        Self::SignIn,
        Self::WebhookFails,
        Self::ApprovalRequested,
        Self::ApprovalPending,
        Self::ApprovalGranted,
        Self::ApprovalDenied,
        Self::UnconfirmedAddressChanged,
        Self::StepUpCode,
        Self::PasswordDemanded,
        Self::FirstPassword,
        Self::IdentityAdded,
        Self::AppPasswordCreated,
        Self::CredentialsRemoved,
        Self::DeactivationOverdue,
        Self::SignInAlert,
        Self::PoliciesSuspended,
        Self::AccessRequested,
        Self::AccessApproved,
        Self::AccessNotApproved,
        Self::ReviewStarted,
        Self::ReviewReminder,
        Self::DirectoryPassword,
    ];

    /// The name, the placeholder that exists only in these mails, and the placeholders that the text must contain.
    const fn described(self) -> (&'static str, Option<&'static str>, &'static [&'static str]) {
        match self {
            Self::NewPassword => ("new_password", None, &[LINK]),
            Self::AddressRestored => ("address_restored", None, &[LINK]),
            Self::ConfirmAddress => ("confirm_address", None, &[LINK, CODE]),
            Self::Invitation => ("invitation", None, &[LINK]),
            Self::Registration => ("registration", None, &[LINK]),
            Self::AddressChanged => ("address_changed", None, &[LINK]),
            Self::AddressReplaced => ("address_replaced", None, &[]),
            Self::PasswordChanged => ("password_changed", None, &[]),
            Self::FactorAdded => ("factor_added", Some("factor"), &[LINK]),
            Self::FactorRemoved => ("factor_removed", Some("factor"), &[LINK]),
            Self::FactorsReset => ("factors_reset", None, &[LINK]),
            Self::NewRecoveryCodes => ("new_recovery_codes", None, &[LINK]),
            Self::RecoveryCodeUsed => ("recovery_code_used", Some("left"), &[LINK]),
            Self::CodesLocked => ("codes_locked", None, &[LINK]),
            Self::SignInLocked => ("sign_in_locked", None, &[]),
            Self::NewSignIn => ("new_sign_in", Some("place"), &[LINK]),
            Self::Test => ("test", None, &[]),
            Self::SignIn => ("sign_in", None, &[CODE]),
            Self::WebhookFails => ("webhook_fails", None, &[LINK]),
            Self::ApprovalRequested => ("approval_requested", None, &[LINK]),
            Self::ApprovalPending => ("approval_pending", None, &[]),
            Self::ApprovalGranted => ("approval_granted", None, &[LINK]),
            Self::ApprovalDenied => ("approval_denied", None, &[]),
            Self::UnconfirmedAddressChanged => ("unconfirmed_address_changed", None, &[]),
            Self::StepUpCode => ("step_up_code", None, &[CODE]),
            Self::PasswordDemanded => ("password_demanded", None, &[LINK]),
            Self::DirectoryPassword => ("directory_password", None, &[LINK]),
            Self::FirstPassword => ("first_password", None, &[LINK]),
            Self::IdentityAdded => ("identity_added", Some("factor"), &[]),
            Self::AppPasswordCreated => ("app_password_created", Some("factor"), &[]),
            Self::CredentialsRemoved => ("credentials_removed", None, &[]),
            Self::DeactivationOverdue => ("deactivation_overdue", None, &[LINK]),
            Self::SignInAlert => ("sign_in_alert", Some("place"), &[LINK]),
            Self::ConfirmSupport => ("confirm_support", None, &[LINK]),
            Self::PoliciesSuspended => ("policies_suspended", None, &[LINK]),
            Self::AccessRequested => ("access_requested", Some("group"), &[LINK]),
            Self::AccessApproved => ("access_approved", Some("group"), &[LINK]),
            Self::AccessNotApproved => ("access_not_approved", Some("group"), &[LINK]),
            Self::ReviewStarted => ("review_started", Some("due"), &[LINK]),
            Self::ReviewReminder => ("review_reminder", Some("due"), &[LINK]),
            Self::AccessActivated => ("access_activated", Some("group"), &[LINK]),
            Self::RetentionShortened => ("retention_shortened", Some("due"), &[LINK]),
            Self::DirectoryStale => ("directory_stale", Some("provider"), &[LINK]),
        }
    }

    /// The feature level that introduced this kind.
    pub(super) const fn level(self) -> u32 {
        if self as usize <= Self::WebhookFails as usize {
            level::MAILS
        } else if matches!(self, Self::StepUpCode | Self::PasswordDemanded) {
            level::STEP_UP
        } else if matches!(self, Self::ConfirmSupport) {
            level::EMAIL_OPTIONS
        } else if matches!(self, Self::DirectoryPassword) {
            level::DIRECTORY_PASSWORDS
        } else if matches!(self, Self::FirstPassword) {
            level::ONBOARDING
        } else if matches!(self, Self::IdentityAdded) {
            level::FEDERATION
        } else if matches!(self, Self::AppPasswordCreated) {
            level::LDAP
        } else if matches!(self, Self::CredentialsRemoved) {
            level::GUARDS
        } else if matches!(self, Self::DeactivationOverdue) {
            level::PROVISIONING
        } else if matches!(self, Self::SignInAlert) {
            level::ALERTS
        } else if matches!(self, Self::PoliciesSuspended) {
            level::ACCESS_POLICIES
        } else if matches!(self, Self::ReviewStarted | Self::ReviewReminder) {
            level::ACCESS_REVIEWS
        } else if matches!(self, Self::AccessRequested | Self::AccessApproved | Self::AccessNotApproved) {
            level::ACCESS_REQUESTS
        } else if matches!(self, Self::AccessActivated) {
            level::STRICT_MFA
        } else if matches!(self, Self::RetentionShortened) {
            level::RETENTION_DELAY
        } else if matches!(self, Self::DirectoryStale) {
            level::DOMAIN_CONTROLLERS
        } else {
            level::INVITATIONS
        }
    }

    /// The name in the API.
    pub const fn name(self) -> &'static str {
        self.described().0
    }

    /// The kind with this name.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the list of valid names.
    pub fn parse(name: &str) -> Result<Self, Rejection> {
        let found = Self::ALL.into_iter().find(|kind| kind.name() == name);
        let all = || format!("there are {}", Self::ALL.map(Self::name).join(", "));
        found.ok_or_else(|| Rejection::invalid("kind", &all()))
    }

    /// The placeholders that the text must contain: the link, the code, or none.
    pub const fn places(self) -> &'static [&'static str] {
        self.described().2
    }

    /// All placeholders that the text may contain at this feature level.
    pub fn names(self, level: u32) -> Vec<&'static str> {
        let support = (level >= level::EMAIL_OPTIONS).then_some(SUPPORT);
        [self.values(level).as_slice(), support.as_slice(), self.places()].concat()
    }

    /// The placeholders that the subject may contain too.
    fn values(self, level: u32) -> Vec<&'static str> {
        let has_user = !matches!(self, Self::Invitation | Self::Registration | Self::ConfirmSupport);
        let person = if self == Self::Invitation { Some("inviter") } else { has_user.then_some("name") };
        let person = person.filter(|_| level >= level::EMAIL_OPTIONS);
        ["site", "when", "address"].into_iter().chain(self.described().1).chain(person).collect()
    }
}

impl MailText {
    /// Checks the text for this kind of email, by the rules of this feature level.
    ///
    /// # Errors
    /// [`Rejection::Invalid`] with the reason, and with the valid placeholders.
    pub fn check(&self, kind: TextKind, level: u32) -> Result<(), Rejection> {
        if !fits(&self.subject, MAX_SUBJECT) || self.subject.contains(char::is_control) {
            let rule = format!("it is one line of 1 to {MAX_SUBJECT} characters");
            return Err(Rejection::invalid("subject", &rule));
        }
        let is_strange = |c: char| c.is_control() && !c.is_whitespace();
        if !fits(&self.text, MAX_TEXT) || self.text.contains(is_strange) {
            let rule = format!("it has 1 to {MAX_TEXT} characters, and no control characters but line ends");
            return Err(Rejection::invalid("text", &rule));
        }
        check_names("subject", &self.subject, &kind.values(level), &[])?;
        check_names("text", &self.text, &kind.names(level), kind.places())?;
        check_addresses("subject", &self.subject, level)?;
        check_addresses("text", &self.text, level)?;
        if self.paragraphs(kind).is_none() {
            let lines = listed(kind.places());
            let rule = format!("it needs these once, in lines of their own, one after the other: {lines}");
            return Err(Rejection::invalid("text", &rule));
        }
        Ok(())
    }

    /// The paragraphs before and after the link and the code. `None` if the text has no correct place for them.
    pub fn paragraphs(&self, kind: TextKind) -> Option<(Vec<&str>, Vec<&str>)> {
        let places: Vec<String> = kind.places().iter().map(|name| in_braces(name)).collect();
        let lines: Vec<&str> = self.text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
        let first = places.first().and_then(|place| lines.iter().position(|line| line == place));
        let (before, rest) = lines.split_at_checked(first.unwrap_or(lines.len()))?;
        let (found, after) = rest.split_at_checked(places.len())?;
        let has_place = |line: &&str| places.iter().any(|place| line.contains(place.as_str()));
        let is_good = found == places && !before.iter().chain(after).any(has_place);
        is_good.then(|| (before.to_vec(), after.to_vec()))
    }
}

fn fits(text: &str, most: usize) -> bool {
    !text.trim().is_empty() && text.chars().count() <= most
}

/// Refuses unknown placeholders, and a text without a required one.
fn check_names(field: &str, text: &str, all: &[&str], needed: &[&str]) -> Result<(), Rejection> {
    let name = |part| str::split_once(part, "}}").map_or(part, |(name, _)| name);
    let found: Vec<&str> = text.split("{{").skip(1).map(name).collect();
    let unknown: Vec<&str> = found.iter().filter(|name| !all.contains(name)).copied().collect();
    let missing: Vec<&str> = needed.iter().filter(|name| !found.contains(name)).copied().collect();
    if unknown.is_empty() && missing.is_empty() {
        return Ok(());
    }
    let parts = [("unknown:", unknown.as_slice()), ("missing:", missing.as_slice()), ("there are", all)];
    let told = parts.iter().filter(|(_, names)| !names.is_empty());
    let told: Vec<_> = told.map(|(what, names)| format!("{what} {}", listed(names))).collect();
    Err(Rejection::invalid(field, &told.join("; ")))
}

/// Refuses a text that contains an address.
fn check_addresses(field: &str, text: &str, level: u32) -> Result<(), Rejection> {
    // A value may be inserted into the middle of an address, so the placeholder counts as a word here.
    let text = text.replace(['{', '}'], "");
    let rule = if level >= level::EMAIL_OPTIONS {
        address_in(&text).map(beginning).map(|word| {
            format!(
                "email programs turn `{word}` into a link, and templates must not contain links: remove it, put a space \
                 into it, or use {} for your support address",
                in_braces(SUPPORT)
            )
        })
    } else {
        text.split_whitespace().find(|word| is_address(word, &[])).map(beginning).map(|word| {
            format!(
                "mail programs make a link of `{word}`, and mails have no links but their own: leave it out, or put a space into it"
            )
        })
    };
    rule.map_or(Ok(()), |rule| Err(Rejection::invalid(field, &rule)))
}

/// The first word that email programs may recognize as an address and display as a link.
pub fn address_in(text: &str) -> Option<&str> {
    text.split_whitespace().find(|word| {
        let rest = word.trim_start_matches(['(', '"', '“']).strip_prefix(".NET");
        is_address(rest.unwrap_or(word), &EXTENSIONS)
    })
}

fn is_address(word: &str, extensions: &[&str]) -> bool {
    let parts = || word.split('.').skip(1);
    let is_extension = |part: &str| {
        let letters = part.split(|c: char| !c.is_ascii_alphabetic()).next().unwrap_or_default();
        extensions.iter().any(|extension| extension.eq_ignore_ascii_case(letters))
    };
    // No top-level domain has one letter. This allows abbreviations such as `e.g.`.
    let is_host =
        |part: &str| part.chars().take_while(|c| c.is_alphabetic()).count() > 1 && !is_extension(part);
    let is_ip_address = parts().filter(|part| part.starts_with(char::is_numeric)).count() > 2;
    word.contains('@') || word.contains("//") || is_ip_address || parts().any(is_host)
}

/// A list of placeholders for error messages.
fn listed(names: &[&str]) -> String {
    names.iter().take(10).map(|name| in_braces(&beginning(name))).collect::<Vec<_>>().join(", ")
}

/// Error messages are stored as replies, so they repeat only the beginning of a text.
fn beginning(word: &str) -> String {
    word.chars().take(20).flat_map(char::escape_debug).collect()
}

/// The name as a placeholder.
pub fn in_braces(name: &str) -> String {
    format!("{{{{{name}}}}}")
}

/// The text that an administrator has written for these mails in this language.
pub fn find(
    rows: &dyn Read,
    account: AccountId,
    kind: TextKind,
    language: &str,
) -> Result<Option<MailText>, Rejection> {
    Ok(tables::MAIL_TEXT.get(rows, account, &key(kind, language))?.map(|row| row.value))
}

/// The revision of that text; 0 if there is none.
pub fn revision(rows: &dyn Read, account: AccountId, kind: TextKind, language: &str) -> u64 {
    tables::MAIL_TEXT.revision(rows, account, &key(kind, language)).unwrap_or_default()
}

/// Stores a text, or deletes it to restore the built-in one.
pub(super) fn set(
    context: &mut Context<'_>,
    kind: TextKind,
    language: &Label,
    text: Option<&MailText>,
) -> Result<Reply, Rejection> {
    if find(context.rows, context.account, kind, language.as_str())?.as_ref() == text {
        return Ok(Reply::Changed(false));
    }
    let key = key(kind, language.as_str());
    if let Some(text) = text {
        text.check(kind, context.level)?;
        tables::MAIL_TEXT.put(context.rows, context.account, &key, text)?;
    } else {
        configuration::forget(context, &Object::EmailTemplate(kind, language.clone()))?;
        tables::MAIL_TEXT.delete(context.rows, context.account, &key);
    }
    Ok(Reply::Changed(true))
}

/// The node that receives the request checks the language, so the number of rows is limited.
fn key(kind: TextKind, language: &str) -> Vec<u8> {
    joined(kind.name().as_bytes(), language.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    const PLACES: &str = "text: it needs these once, in lines of their own, one after the other: {{link}}";

    fn written(subject: &str, text: &str) -> MailText {
        MailText { subject: subject.to_owned(), text: text.to_owned() }
    }

    #[test]
    fn what_is_wrong_is_named() {
        use TextKind::{ConfirmAddress, Invitation, Test};
        let long = "é".repeat(MAX_TEXT + 1);
        for (kind, subject, text) in [
            (Invitation, "Hi from {{site}}", "Hi!\r\n\r\n {{link}}\nBye, {{address}}"),
            (Test, "{{site}}: 24/7", "Dear colleagues, e.g. at {{site}}. Version 1.2.3 is from 24.12.2026."),
            (Test, "{site} }}", &long[..2 * MAX_TEXT]),
        ] {
            assert_eq!(written(subject, text).check(kind, level::LEVEL), Ok(()), "{subject}");
        }
        for (kind, subject, text, expected) in [
            (Invitation, "Hi", "{{nme}}", "text: unknown: {{nme}}; missing: {{link}}; there are {{site}}, "),
            (ConfirmAddress, "Hi", "{{link}}", "text: missing: {{code}}; there are {{site}}, "),
            (Invitation, "{{link}}", "{{link}}", "subject: unknown: {{link}}; there are {{site}}, "),
            (Test, "Hi", "{{site and\nmore", "text: unknown: {{site and\\nmore}}; there are {{site}}, "),
            (Test, "Hi", "See evil.example/x", "text: email programs turn `evil.example/x` into a link, "),
            (Test, "evil.{{site}}", "Hi", "subject: email programs turn `evil.site` into a link, "),
            (Invitation, "Hi", "Open {{link}}", PLACES),
            (Invitation, "Hi", "{{link}}\n{{link}}", PLACES),
            (ConfirmAddress, "Hi", "{{link}}\nor\n{{code}}", PLACES),
            (ConfirmAddress, "Hi", "{{code}}\n{{link}}", PLACES),
            (Test, "Hi\nBcc: eve@x", "Hi", "subject: it is one line of 1 to 200 characters"),
            (Test, "Hi", " \n ", "text: it has 1 to 2000 characters"),
            (Test, "Hi", "\0", "text: it has 1 to 2000 characters"),
            (Test, "Hi", &long, "text: it has 1 to 2000 characters"),
        ] {
            let refused = written(subject, text).check(kind, level::LEVEL).unwrap_err().to_string();
            assert!(refused.starts_with(expected), "{refused}");
        }
    }

    #[test]
    fn names_the_support_address_and_file_names_need_the_new_level() {
        for (kind, text) in [
            (TextKind::Test, "Hello {{name}}"),
            (TextKind::Test, "Write to {{support}}."),
            (TextKind::Test, "We use Node.js, Vue.JS (.NET) and Node.jsを. See handbook.pdf."),
            (TextKind::Invitation, "From {{inviter}}\n{{link}}"),
        ] {
            assert_eq!(written("Hi", text).check(kind, level::EMAIL_OPTIONS), Ok(()), "{text}");
            assert!(written("Hi", text).check(kind, level::MAILS).is_err(), "{text}");
        }
        for (kind, subject) in [(TextKind::Test, "{{inviter}}"), (TextKind::Test, "{{support}}")] {
            assert!(written(subject, "Hi").check(kind, level::LEVEL).is_err(), "{subject}");
        }
    }

    #[test]
    fn what_may_become_a_link_is_found() {
        for text in ["Phone", "YubiKey 5.7", "Ann's phone", "AC/DC: z.B. at 12:30", "One.\nTwo ..."] {
            assert_eq!(address_in(text), None, "{text}");
        }
        for (text, word) in [
            ("see evil.example", "evil.example"),
            ("(WWW.EVIL.EXAMPLE)", "(WWW.EVIL.EXAMPLE)"),
            ("bücher.рф now", "bücher.рф"),
            ("Node.js.org", "Node.js.org"),
            ("evil.jobs", "evil.jobs"),
            ("ASP.NET", "ASP.NET"),
            (".NET.example", ".NET.example"),
            ("setup.zip", "setup.zip"),
            ("https://x", "https://x"),
            ("mail a@b", "a@b"),
            ("at 192.0.2.1/x", "192.0.2.1/x"),
        ] {
            assert_eq!(address_in(text), Some(word), "{text}");
        }
    }

    #[test]
    fn each_line_is_a_paragraph() {
        let written = written("Hi", "Hi!\n\nOne\nTwo\n{{link}}\n\n{{code}}\nBye");
        let expected = (vec!["Hi!", "One", "Two"], vec!["Bye"]);
        assert_eq!(written.paragraphs(TextKind::ConfirmAddress), Some(expected));
        assert_eq!(TextKind::parse("confirm_address"), Ok(TextKind::ConfirmAddress));
        assert!(TextKind::parse("none").unwrap_err().to_string().contains("new_password, address_restored"));
    }
}
