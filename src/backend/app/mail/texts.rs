//! The built-in texts of emails, in the languages of the hosted pages. All but English are translated by a model.
//!
//! Each file in `texts/` has a line `key = text` for each sentence or short paragraph, and [`layout`] arranges them. The texts
//! are for people without technical knowledge: they say what has happened, when, and what to do if another person has done it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use crate::clock::{LogTime, rfc3339};
use crate::domain::directory::ldap::freshness::StaleCause;
use crate::domain::mail::outbox::{Content, Notice};
use crate::domain::mail::text::{MailText, TextKind, address_in, in_braces};
use crate::domain::{Label, Timestamp};

/// All texts of one language.
#[derive(Debug)]
pub(super) struct Texts {
    /// The language tag (BCP 47).
    pub(super) tag: &'static str,
    by_key: BTreeMap<&'static str, &'static str>,
}

macro_rules! files {
    ($($tag:literal)*) => { [$(($tag, include_str!(concat!("texts/", $tag, ".txt")))),*] };
}

/// The first language is the default.
const FILES: [(&str, &str); 26] = files!(
    "en" "ar" "cs" "da" "de" "el" "es" "fi" "fr" "he" "hi" "id" "it" "ja" "ko" "nb" "nl" "pl" "pt-BR" "ro" "sv" "tr" "uk" "vi"
    "zh-Hans" "zh-Hant"
);

pub(super) static ALL: LazyLock<[Texts; 26]> = LazyLock::new(|| {
    FILES.map(|(tag, file)| Texts {
        tag,
        by_key: file.lines().filter_map(|line| line.split_once(" = ")).collect(),
    })
});

/// The texts in the first of these languages that is supported, or otherwise in English.
pub(super) fn choose(wishes: &[Option<&Label>]) -> &'static Texts {
    let [english, ..] = &*ALL;
    wishes.iter().flatten().find_map(|tag| with_tag(tag.as_str())).unwrap_or(english)
}

/// The SMS with a code. It is short, because a message outside the GSM alphabet has only 70 characters.
pub(in crate::app) fn sms_text(wishes: &[Option<&Label>], code: &str, site: &str) -> String {
    fill(choose(wishes).get("sms_message"), &[("code", code), ("site", site)])
}

/// The language whose template an email uses if its own language has none: German or English. Templates in these two reach all
/// users whose language an account has no template for.
pub(super) fn fallback(wishes: &[Option<&Label>]) -> &'static Texts {
    let [english, ..] = &*ALL;
    let mut known = wishes.iter().flatten().filter_map(|tag| with_tag(tag.as_str()));
    known.find(|texts| matches!(texts.tag, "en" | "de")).unwrap_or(english)
}

/// The exact language, or one with the same first part: `de-AT` gives `de`.
fn with_tag(tag: &str) -> Option<&'static Texts> {
    let first_part = |tag: &str| tag.split('-').next().unwrap_or_default().to_ascii_lowercase();
    let exact = ALL.iter().find(|texts| texts.tag.eq_ignore_ascii_case(tag));
    exact.or_else(|| ALL.iter().find(|texts| first_part(texts.tag) == first_part(tag)))
}

/// Replaces names in double braces by values. Names inside the values are not replaced.
pub(super) fn fill(text: &str, values: &[(&str, impl AsRef<str>)]) -> String {
    // Chinese, Japanese and Korean join words to an address, and email programs would make them part of its link.
    let joins = |c: char| c >= '\u{2e80}' && c.is_alphabetic();
    let mut parts = text.split("{{");
    let mut filled = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (found, rest) = part.split_once("}}").unwrap_or_default();
        let value = values.iter().find(|(name, _)| *name == found).map_or("", |(_, value)| value.as_ref());
        let space = |is_joined: bool| if is_joined && address_in(value).is_some() { " " } else { "" };
        let before = space(filled.ends_with(joins));
        filled.extend([before, value, space(rest.starts_with(joins)), rest]);
    }
    filled
}

impl Texts {
    /// The text with this key. A test checks that no key is missing.
    pub(super) fn get(&self, key: &str) -> &'static str {
        self.by_key.get(key).copied().unwrap_or_default()
    }

    pub(super) fn is_right_to_left(&self) -> bool {
        matches!(self.tag, "ar" | "he")
    }

    /// The `dir` of HTML, and the side where lines start.
    pub(super) fn direction(&self) -> (&'static str, &'static str) {
        if self.is_right_to_left() { ("rtl", "right") } else { ("ltr", "left") }
    }

    /// What separates words and sentences.
    pub(super) fn space(&self) -> &'static str {
        if matches!(self.tag, "ja" | "zh-Hans" | "zh-Hant") { "" } else { " " }
    }

    /// The label of the button; empty if the email has none.
    pub(super) fn button(&self, content: &Content) -> &'static str {
        let [_, _, button, _] = layout_of(content);
        self.get(button)
    }

    /// The built-in text, in the form of a template.
    pub(super) fn text(&self, kind: TextKind) -> MailText {
        self.arrange(kind, layout(kind))
    }

    /// The same for one email, which may have a more exact text than others of its kind.
    pub(super) fn text_of(&self, content: &Content) -> MailText {
        self.arrange(content.text_kind(), layout_of(content))
    }

    fn arrange(&self, kind: TextKind, [subject, before, _, after]: [&str; 4]) -> MailText {
        let paragraph = |keys: &str| {
            keys.split_whitespace().map(|key| self.get(key)).collect::<Vec<_>>().join(self.space())
        };
        let places = kind.places().iter().map(|name| in_braces(name));
        let all = before.split('/').map(paragraph).chain(places).chain(after.split('/').map(paragraph));
        let text = all.filter(|line| !line.is_empty()).collect::<Vec<_>>().join("\n\n");
        MailText { subject: self.get(subject).to_owned(), text }
    }

    /// `24 December 2026 at 14:32 UTC`
    pub(super) fn moment(&self, at: Timestamp) -> String {
        let text = rfc3339(LogTime(at.0));
        let (date, time) = text.split_once('T').unwrap_or_default();
        let mut date = date.split('-');
        let year = date.next().unwrap_or_default();
        let month = date.next().and_then(|month| month.parse::<usize>().ok()).unwrap_or_default();
        let month = self.get("months").split(", ").nth(month.saturating_sub(1)).unwrap_or_default();
        let day = date.next().unwrap_or_default().trim_start_matches('0');
        let time = time.get(..5).unwrap_or_default();
        fill(self.get("moment"), &[("day", day), ("month", month), ("year", year), ("time", time)])
    }
}

/// The keys of the subject, the text above the button, the button, and the text below it. `/` separates paragraphs.
#[rustfmt::skip]
const fn layout(kind: TextKind) -> [&'static str; 4] {
    use TextKind as K;
    match kind {
        K::NewPassword => ["new_password.subject", "new_password", "new_password.button", "if_not_you new_password.stays"],
        K::AddressRestored => ["new_password.subject", "address_restored", "new_password.button", "ask_administrator"],
        K::PasswordDemanded => ["new_password.subject", "password_demanded", "new_password.button", "password_demanded.expired"],
        K::DirectoryPassword => [
            "new_password.subject", "directory_password", "new_password.button", "if_not_you new_password.stays",
        ],
        K::FirstPassword => [
            "first_password.subject", "first_password", "first_password.button", "password_demanded.expired invitation.ignore",
        ],
        K::ConfirmAddress => ["confirm_address.subject", "confirm_address", "confirm_address.button", "confirm_address.ignore"],
        K::ConfirmSupport => ["confirm_support.subject", "confirm_support", "confirm_address.button", "confirm_address.ignore"],
        K::Invitation => ["invitation.subject", "invitation", "invitation.button", "invitation.ignore"],
        K::Registration => ["registration.subject", "registration", "registration.button", "if_not_you registration.safe"],
        K::SignIn => ["sign_in.subject", "sign_in enter_code", "", "if_not_you sign_in.warning"],
        K::StepUpCode => ["step_up.subject", "step_up enter_code", "", "taken_over step_up.warning"],
        K::AddressChanged => [
            "address_changed.subject", "address_changed no_more_emails / if_you address_changed.undo",
            "address_changed.button", "address_changed.effect",
        ],
        K::AddressReplaced => ["address_changed.subject", "address_replaced no_more_emails / ask_administrator", "", ""],
        K::UnconfirmedAddressChanged => [
            "address_changed.subject", "unconfirmed_changed no_more_emails / unconfirmed_changed.advice", "", "",
        ],
        K::PasswordChanged => ["password_changed.subject", "password_changed / if_you / password_changed.advice", "", ""],
        K::FactorAdded => ["factor_added.subject", "factor_added / if_you taken_over factor_added.advice", "change_password", ""],
        K::IdentityAdded | K::AppPasswordCreated => ["factor_added.subject", "factor_added / if_you ask_administrator", "", ""],
        K::FactorRemoved => ["factor_removed.subject", "factor_removed / if_you taken_over", "change_password", ""],
        K::CredentialsRemoved => [
            "factor_removed.subject", "credentials_removed / credentials_removed.advice / ask_administrator", "", "",
        ],
        K::FactorsReset => ["factors_reset.subject", "factors_reset / factors_reset.advice", "factors_reset.button", ""],
        K::NewRecoveryCodes => ["new_codes.subject", "new_codes / if_you taken_over then_new_codes", "change_password", ""],
        K::RecoveryCodeUsed => ["code_used.subject", "code_used / code_used.advice then_new_codes", "change_password", ""],
        K::CodesLocked => ["codes_locked.subject", "codes_locked / try_later codes_locked.advice", "change_password", ""],
        K::SignInLocked => ["sign_in_locked.subject", "sign_in_locked / try_later sign_in_locked.forgot / if_not_you", "", ""],
        K::NewSignIn => ["new_sign_in.subject", "new_sign_in / if_you taken_over", "change_password", ""],
        K::WebhookFails => ["webhook.subject", "webhook / webhook.limit", "webhook.button", ""],
        K::DeactivationOverdue => ["deactivation.subject", "deactivation / deactivation.next", "deactivation.button", ""],
        K::PoliciesSuspended => ["alert.subject", "policies_suspended", "policies_suspended.button", ""],
        K::AccessRequested => ["access_request.subject", "access_requested", "access_request.button", ""],
        K::AccessApproved => ["access_request.subject", "access_approved", "access_request.button", ""],
        K::AccessNotApproved => ["access_request.subject", "access_not_approved", "access_request.button", ""],
        K::AccessActivated => ["alert.subject", "access_activated", "access_request.button", ""],
        K::RetentionShortened => ["alert.subject", "retention_shortened", "retention_shortened.button", ""],
        K::DirectoryStale => ["alert.subject", "stale / stale.failed", "retention_shortened.button", ""],
        K::ReviewStarted => ["review.subject", "review / review.due", "review.button", ""],
        K::ReviewReminder => ["review_reminder.subject", "review / review.due", "review.button", ""],
        K::SignInAlert => ["alert.subject", "alert / alert.address", "alert.button", ""],
        K::ApprovalRequested => [
            "approval_requested.subject", "approval_requested", "approval_requested.button", "approval_requested.many",
        ],
        K::ApprovalPending => ["approval_pending.subject", "approval_pending / approval_pending.next", "", ""],
        K::ApprovalGranted => ["approval_granted.subject", "approval_granted", "approval_granted.button", ""],
        K::ApprovalDenied => ["approval_denied.subject", "approval_denied / approval_denied.mistake", "", ""],
        K::Test => ["test.subject", "test", "", ""],
    }
}

/// These notices have no kind of their own, so that an account's template for the kind applies to them too.
fn layout_of(content: &Content) -> [&'static str; 4] {
    if let Content::Notice(Notice::PasswordSetByAdministrator) = content {
        ["password_changed.subject", "password_set / ask_administrator", "", ""]
    } else if let Content::Notice(Notice::FactorRemovedByAdministrator(_)) = content {
        ["factor_removed.subject", "factor_removed by_administrator / ask_administrator", "open_factors", ""]
    } else if let Content::Notice(Notice::RequiredFactorsReset) = content {
        ["factor_removed.subject", "required_factors_reset / ask_administrator", "open_factors", ""]
    } else if let Content::Notice(Notice::DirectoryStale { cause, .. }) = content {
        let [subject, failed, button, after] = layout(TextKind::DirectoryStale);
        let before = match cause {
            StaleCause::Failed => failed,
            StaleCause::Held => "stale / stale.held",
            StaleCause::Unfinished => "stale / stale.unfinished",
        };
        [subject, before, button, after]
    } else if let Content::OrganizationInvitation(_) = content {
        [
            "organization_invitation.subject",
            "organization_invitation",
            "invitation.button",
            "invitation.ignore",
        ]
    } else if let Content::Notice(Notice::DirectoryPassword(None)) = content {
        [
            "new_password.subject",
            "directory_password directory_password.help",
            "",
            "if_not_you new_password.stays",
        ]
    } else {
        layout(content.text_kind())
    }
}

#[cfg(test)]
mod tests {
    use super::super::safe_text::has_foreign_link;
    use super::*;
    use crate::domain::level::LEVEL;
    use crate::domain::mail::link::CODE_LIFETIME;

    fn kinds() -> impl Iterator<Item = TextKind> {
        TextKind::ALL.into_iter().chain([
            TextKind::ConfirmSupport,
            TextKind::AccessActivated,
            TextKind::RetentionShortened,
            TextKind::DirectoryStale,
        ])
    }

    fn label(text: &str) -> Label {
        Label::parse(text).unwrap()
    }

    fn placeholders(text: &str) -> Vec<&str> {
        let mut found: Vec<&str> =
            text.split("{{").skip(1).map(|rest| rest.split_once("}}").unwrap().0).collect();
        found.sort_unstable();
        found
    }

    #[test]
    fn every_language_has_every_text_with_the_same_placeholders() {
        let english = choose(&[]);
        for key in kinds().flat_map(layout).flat_map(str::split_whitespace).filter(|key| *key != "/") {
            assert!(!english.get(key).is_empty(), "{key}");
        }
        for ((tag, file), texts) in FILES.iter().zip(&*ALL) {
            assert_eq!(file.lines().filter(|line| !line.is_empty()).count(), english.by_key.len(), "{tag}");
            assert_eq!(texts.get("months").split(", ").count(), 12, "{tag}");
            for (key, original) in &english.by_key {
                let text = texts.get(key);
                assert_eq!(placeholders(text), placeholders(original), "{key} in {tag}");
                assert!(
                    !text.is_empty() && (text != *original || *tag == "en" || text.len() < 20),
                    "{key} in {tag}"
                );
            }
        }
    }

    #[test]
    fn a_built_in_text_is_a_valid_template_also_with_a_host_as_the_name() {
        let values = [("site", "id.example.com"), ("address", "ann@example.com")];
        for (texts, kind) in ALL.iter().flat_map(|texts| kinds().map(move |kind| (texts, kind))) {
            let text = texts.text(kind);
            assert_eq!(text.check(kind, LEVEL), Ok(()), "{} {kind:?}", texts.tag);
            assert!(!has_foreign_link(&text, &values, &values.map(|(_, own)| own)), "{} {text:?}", texts.tag);
            assert_eq!(kind.places().contains(&"link"), !layout(kind)[2].is_empty(), "{kind:?}");
        }
    }

    #[test]
    fn a_change_by_an_administrator_raises_no_alarm() {
        for (notice, says) in [
            (Notice::PasswordSetByAdministrator, "An administrator set a new password"),
            (Notice::FactorRemovedByAdministrator(label("Phone")), "An administrator did this"),
            (Notice::RequiredFactorsReset, "set it up again the next time you sign in"),
        ] {
            let content = Content::Notice(notice);
            let text = choose(&[]).text_of(&content).text;
            assert!(
                text.contains(says) && !text.contains("somebody else") && !text.contains("enough"),
                "{text}"
            );

            for texts in &*ALL {
                assert_eq!(
                    texts.text_of(&content).check(content.text_kind(), LEVEL),
                    Ok(()),
                    "{}",
                    texts.tag
                );
            }
        }
    }

    #[test]
    fn the_plural_forms_fit_the_lifetime_of_a_code() {
        assert_eq!(CODE_LIFETIME.seconds(), 600, "change `code` and `only_code` in every language");
    }

    #[test]
    fn the_language_is_the_first_that_exists_and_templates_fall_back_to_german_or_english() {
        for (wishes, tag, of_template) in [
            ([None, None], "en", "en"),
            ([None, Some("de-AT")], "de", "de"),
            ([Some("fr"), Some("de")], "fr", "de"),
            ([Some("en"), Some("de")], "en", "en"),
            ([Some("de"), Some("en")], "de", "de"),
            ([Some("zh-Hant"), Some("fr")], "zh-Hant", "en"),
            ([Some("xx"), Some("pt")], "pt-BR", "en"),
        ] {
            let labels = wishes.map(|wish| wish.map(label));
            let wishes = labels.each_ref().map(Option::as_ref);
            assert_eq!((choose(&wishes).tag, fallback(&wishes).tag), (tag, of_template), "{wishes:?}");
        }
    }

    #[test]
    fn dates_follow_the_language() {
        for (tag, date) in [
            ("en", "25 November 2026 at 14:33 UTC"),
            ("de", "25. November 2026 um 14:33 Uhr (UTC)"),
            ("pl", "25 listopada 2026 o 14:33 UTC"),
            ("ja", "2026年11月25日 14:33 (UTC)"),
        ] {
            assert_eq!(choose(&[Some(&label(tag))]).moment(Timestamp(1_795_617_180_000)), date);
        }
    }

    #[test]
    fn values_are_put_in_as_they_are() {
        let values = [("a", "{{b}}"), ("b", "<i>"), ("c", "id.example.com")];
        assert_eq!(fill("{{a}}, {{b}}{{no}} and {b}.", &values), "{{b}}, <i> and {b}.");
        assert_eq!(fill("在{{c}}的{{b}}的{{c}}。", &values), "在 id.example.com 的<i>的 id.example.com。");
    }
}
