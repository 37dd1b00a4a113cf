//! The texts of mails, in each supported language.
//!
//! Names in double braces, such as `{{site}}`, are replaced by values. The texts are for people without technical knowledge:
//! they say what has happened, when, and what to do if another person has done it.

mod de;
mod en;

use crate::clock::{LogTime, rfc3339};
use crate::domain::mail::text::{MailText, TextKind, in_braces};
use crate::domain::{Label, Timestamp};

/// All texts of one language.
#[derive(Debug)]
pub(super) struct Texts {
    /// The language tag (BCP 47).
    pub(super) tag: &'static str,
    months: [&'static str; 12],
    moment: &'static str,

    // Mails with a link that does something
    pub(super) new_password: Words,
    /// Like `new_password`, if the old password became invalid because an address was given back.
    pub(super) password_gone: Words,
    /// Like `new_password`, if an administrator has invalidated the old password.
    pub(super) password_demanded: Words,
    pub(super) confirm_address: Words,
    pub(super) invitation: Words,
    pub(super) registration: Words,
    /// With a code and no link.
    pub(super) sign_in: Words,
    /// The same, before a change of factors.
    pub(super) step_up_code: Words,
    pub(super) address_changed: Words,

    // Notices
    /// Like `address_changed`, if an administrator has done it: no link can undo that.
    pub(super) address_replaced: Words,
    /// Like `address_changed`, if the old address was never confirmed: it gets no link.
    pub(super) unconfirmed_address_changed: Words,
    pub(super) password_changed: Words,
    pub(super) factor_added: Words,
    pub(super) factor_removed: Words,
    pub(super) factors_reset: Words,
    pub(super) new_recovery_codes: Words,
    pub(super) recovery_code_used: Words,
    pub(super) codes_locked: Words,
    pub(super) sign_in_locked: Words,
    pub(super) new_sign_in: Words,
    pub(super) webhook_fails: Words,
    pub(super) approval_requested: Words,
    pub(super) approval_pending: Words,
    pub(super) approval_granted: Words,
    pub(super) approval_denied: Words,

    pub(super) test: Words,

    // Parts of mails
    pub(super) until: &'static str,
    pub(super) new_address: &'static str,
    pub(super) no_button: &'static str,
    pub(super) code: &'static str,
    pub(super) sign_in_code: &'static str,
    pub(super) factors: &'static str,
    pub(super) still_good: &'static str,
    /// A factor in the list of `still_good` whose name must not be repeated.
    pub(super) unnamed: &'static str,
    pub(super) authenticator: &'static str,
    pub(super) passkey: &'static str,
    pub(super) security_key: &'static str,
    pub(super) recovery_code: &'static str,
    pub(super) or: &'static str,
    pub(super) quoted: &'static str,
    /// A second factor whose name must not be repeated.
    pub(super) some_factor: &'static str,
    pub(super) automatic: &'static str,
}

/// The texts of one kind of mail.
#[derive(Debug)]
pub(super) struct Words {
    pub(super) subject: &'static str,
    /// Above the button.
    pub(super) before: &'static [&'static str],
    /// On the button; empty if there is none.
    pub(super) button: &'static str,
    /// Below the button.
    pub(super) after: &'static [&'static str],
}

/// The texts in the first of these languages that is supported, or otherwise in English.
pub(super) fn choose(wishes: &[Option<&Label>]) -> &'static Texts {
    let with_tag = |tag: &Label| {
        let first = tag.as_str().split('-').next().unwrap_or_default();
        ALL.into_iter().find(|texts| texts.tag.eq_ignore_ascii_case(first))
    };
    wishes.iter().flatten().find_map(|tag| with_tag(tag)).unwrap_or(&en::TEXTS)
}

/// Replaces names in double braces by values. Names inside the values are not replaced.
pub(super) fn fill(text: &str, values: &[(&str, &str)]) -> String {
    let mut parts = text.split("{{");
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (found, rest) = part.split_once("}}").unwrap_or_default();
        let value = values.iter().find(|(name, _)| *name == found).map_or("", |(_, value)| value);
        filled.extend([value, rest]);
    }
    filled
}

impl Texts {
    /// The texts of that kind of mail.
    pub(super) const fn words(&self, kind: TextKind) -> &Words {
        match kind {
            TextKind::NewPassword => &self.new_password,
            TextKind::AddressRestored => &self.password_gone,
            TextKind::ConfirmAddress => &self.confirm_address,
            TextKind::Invitation => &self.invitation,
            TextKind::Registration => &self.registration,
            TextKind::AddressChanged => &self.address_changed,
            TextKind::AddressReplaced => &self.address_replaced,
            TextKind::UnconfirmedAddressChanged => &self.unconfirmed_address_changed,
            TextKind::PasswordChanged => &self.password_changed,
            TextKind::FactorAdded => &self.factor_added,
            TextKind::FactorRemoved => &self.factor_removed,
            TextKind::FactorsReset => &self.factors_reset,
            TextKind::NewRecoveryCodes => &self.new_recovery_codes,
            TextKind::RecoveryCodeUsed => &self.recovery_code_used,
            TextKind::CodesLocked => &self.codes_locked,
            TextKind::SignInLocked => &self.sign_in_locked,
            TextKind::NewSignIn => &self.new_sign_in,
            TextKind::Test => &self.test,
            TextKind::SignIn => &self.sign_in,
            TextKind::StepUpCode => &self.step_up_code,
            TextKind::PasswordDemanded => &self.password_demanded,
            TextKind::WebhookFails => &self.webhook_fails,
            TextKind::ApprovalRequested => &self.approval_requested,
            TextKind::ApprovalPending => &self.approval_pending,
            TextKind::ApprovalGranted => &self.approval_granted,
            TextKind::ApprovalDenied => &self.approval_denied,
        }
    }

    /// The same texts in the form in which administrators write them.
    pub(super) fn text(&self, kind: TextKind) -> MailText {
        let words = self.words(kind);
        let places: Vec<String> = kind.places().iter().map(|name| in_braces(name)).collect();
        let places: Vec<&str> = places.iter().map(String::as_str).collect();
        let text = [words.before, places.as_slice(), words.after].concat().join("\n\n");
        MailText { subject: words.subject.to_owned(), text }
    }

    /// `24 December 2026 at 14:32 UTC`
    pub(super) fn moment(&self, at: Timestamp) -> String {
        let text = rfc3339(LogTime(at.0));
        let (date, time) = text.split_once('T').unwrap_or_default();
        let mut date = date.split('-');
        let year = date.next().unwrap_or_default();
        let month = date.next().and_then(|month| month.parse::<usize>().ok()).unwrap_or_default();
        let month = self.months.get(month.saturating_sub(1)).copied().unwrap_or_default();
        let day = date.next().unwrap_or_default().trim_start_matches('0');
        let time = time.get(..5).unwrap_or_default();
        fill(self.moment, &[("day", day), ("month", month), ("year", year), ("time", time)])
    }
}

pub(super) const ALL: [&Texts; 2] = [&en::TEXTS, &de::TEXTS];

#[cfg(test)]
mod tests {
    use super::*;

    /// The names in braces of each line.
    fn words(texts: &Texts) -> Vec<Vec<String>> {
        let shown = format!("{texts:#?}");
        let of_line = |line: &str| {
            let found = line.split("{{").skip(1).filter_map(|rest| Some(rest.split_once("}}")?.0.to_owned()));
            let mut found: Vec<String> = found.collect();
            found.sort();
            found
        };
        shown.lines().map(of_line).collect()
    }

    #[test]
    fn all_languages_have_room_for_the_same_values() {
        let english = words(&en::TEXTS);
        assert!(english.iter().flatten().count() > 50, "{english:?}");
        for texts in ALL {
            assert_eq!(words(texts), english, "{}", texts.tag);
        }
    }

    #[test]
    fn the_language_is_the_first_that_there_is() {
        let label = |text: &str| Label::parse(text).unwrap();
        let (french, austrian, english) = (label("fr"), label("de-AT"), label("en"));
        for (wishes, tag) in [
            ([None, None], "en"),
            ([None, Some(&austrian)], "de"),
            ([Some(&french), Some(&austrian)], "de"),
            ([Some(&english), Some(&austrian)], "en"),
            ([Some(&french), None], "en"),
        ] {
            assert_eq!(choose(&wishes).tag, tag, "{wishes:?}");
        }
    }

    #[test]
    fn moments_and_values_are_put_in_as_they_are() {
        let at = Timestamp(1_795_617_180_000);
        assert_eq!(en::TEXTS.moment(at), "25 November 2026 at 14:33 UTC");
        assert_eq!(de::TEXTS.moment(at), "25. November 2026 um 14:33 Uhr (UTC)");
        let values = [("a", "{{b}}"), ("b", "<i>")];
        assert_eq!(fill("{{a}}, {{b}}{{no}} and {b}.", &values), "{{b}}, <i> and {b}.");
    }
}
