//! The texts of the hosted pages and of `/me`, in all their languages.
//!
//! Each language is a constant with a field for each text, so that a missing text does not compile. Words in braces, such
//! as `{app}`, are placeholders; a test checks that all languages have the same ones.

mod ar;
mod cs;
mod da;
mod de;
mod el;
mod en;
mod es;
mod fi;
mod fr;
mod he;
mod hi;
mod id;
mod it;
mod ja;
mod ko;
mod nb;
mod nl;
mod pl;
mod pt_br;
mod ro;
mod sv;
mod tr;
mod uk;
mod vi;
mod zh_hans;
mod zh_hant;

/// All texts of one language.
#[derive(Debug)]
pub(in crate::api) struct Texts {
    /// As browsers name the language (BCP 47).
    pub(in crate::api) tag: &'static str,
    /// The name of the language in the language itself.
    pub(in crate::api) language: &'static str,

    // Signing in
    pub(in crate::api) sign_in: &'static str,
    pub(in crate::api) sign_in_to: &'static str,
    pub(in crate::api) sign_in_at: &'static str,
    pub(in crate::api) continue_to: &'static str,
    pub(in crate::api) or_else: &'static str,
    pub(in crate::api) login: &'static str,
    pub(in crate::api) password: &'static str,
    pub(in crate::api) show: &'static str,
    pub(in crate::api) keep_me: &'static str,
    pub(in crate::api) enter_password: &'static str,
    pub(in crate::api) wrong_password: &'static str,
    pub(in crate::api) user_disabled: &'static str,
    pub(in crate::api) lock_hint: &'static str,
    pub(in crate::api) too_often: &'static str,
    pub(in crate::api) limit_reached: &'static str,
    pub(in crate::api) try_again: &'static str,
    pub(in crate::api) went_wrong: &'static str,
    pub(in crate::api) unavailable: &'static str,
    pub(in crate::api) unavailable_hint: &'static str,

    // Changing the password
    pub(in crate::api) change_password: &'static str,
    pub(in crate::api) password_expired: &'static str,
    pub(in crate::api) directory_password_expired: &'static str,
    pub(in crate::api) password_in_directory: &'static str,
    pub(in crate::api) current_password: &'static str,
    pub(in crate::api) new_password: &'static str,
    pub(in crate::api) password_changed: &'static str,
    pub(in crate::api) sign_in_with_new: &'static str,
    pub(in crate::api) at_least: &'static str,
    pub(in crate::api) password_unknown: &'static str,
    pub(in crate::api) too_short: &'static str,
    pub(in crate::api) too_long: &'static str,
    pub(in crate::api) too_common: &'static str,
    pub(in crate::api) contains_name: &'static str,
    pub(in crate::api) was_used: &'static str,
    pub(in crate::api) needs_upper: &'static str,
    pub(in crate::api) needs_lower: &'static str,
    pub(in crate::api) needs_digit: &'static str,
    pub(in crate::api) needs_special: &'static str,
    pub(in crate::api) bad_beginning: &'static str,
    pub(in crate::api) no_keyboard_row: &'static str,

    // Two-step verification
    pub(in crate::api) factors: &'static str,
    pub(in crate::api) factors_on: &'static str,
    pub(in crate::api) factors_off: &'static str,
    pub(in crate::api) authenticator: &'static str,
    pub(in crate::api) add_authenticator: &'static str,
    pub(in crate::api) scan: &'static str,
    pub(in crate::api) type_key: &'static str,
    pub(in crate::api) open_in_app: &'static str,
    pub(in crate::api) copy: &'static str,
    pub(in crate::api) copied: &'static str,
    pub(in crate::api) app_code: &'static str,
    pub(in crate::api) wrong_code: &'static str,
    pub(in crate::api) codes_locked: &'static str,
    pub(in crate::api) codes_blocked: &'static str,
    pub(in crate::api) other_way: &'static str,
    pub(in crate::api) recovery_code: &'static str,
    pub(in crate::api) sign_in_over: &'static str,
    pub(in crate::api) sign_in_again: &'static str,
    pub(in crate::api) address_too_new: &'static str,
    pub(in crate::api) recovery_codes: &'static str,
    pub(in crate::api) save_codes: &'static str,
    pub(in crate::api) download: &'static str,
    pub(in crate::api) print: &'static str,
    pub(in crate::api) codes_left: &'static str,
    pub(in crate::api) new_codes: &'static str,
    pub(in crate::api) new_codes_hint: &'static str,
    pub(in crate::api) remove: &'static str,
    pub(in crate::api) remove_title: &'static str,
    pub(in crate::api) remove_hint: &'static str,
    pub(in crate::api) cancel: &'static str,
    pub(in crate::api) must_add_factor: &'static str,
    pub(in crate::api) phone_number: &'static str,
    pub(in crate::api) phone_field: &'static str,
    pub(in crate::api) add_phone: &'static str,
    pub(in crate::api) sms_risk: &'static str,
    pub(in crate::api) send_sms: &'static str,
    pub(in crate::api) resend_sms: &'static str,
    pub(in crate::api) sms_code: &'static str,
    pub(in crate::api) wrong_phone: &'static str,
    pub(in crate::api) phone_not_allowed: &'static str,
    pub(in crate::api) sms_not_sent: &'static str,
    pub(in crate::api) sms_wait: &'static str,
    pub(in crate::api) remove_phone: &'static str,
    pub(in crate::api) remember_device: &'static str,
    pub(in crate::api) remembered_devices: &'static str,
    pub(in crate::api) rename: &'static str,
    pub(in crate::api) no_email_sent: &'static str,

    // Passkeys
    pub(in crate::api) passkey: &'static str,
    pub(in crate::api) passkey_hint: &'static str,
    pub(in crate::api) use_passkey: &'static str,
    pub(in crate::api) add_passkey: &'static str,
    pub(in crate::api) wrong_passkey: &'static str,
    pub(in crate::api) no_passkeys: &'static str,
    pub(in crate::api) passkeys_at: &'static str,
    pub(in crate::api) remove_passkey: &'static str,
    pub(in crate::api) security_key: &'static str,
    pub(in crate::api) security_key_hint: &'static str,
    pub(in crate::api) use_security_key: &'static str,
    pub(in crate::api) add_security_key: &'static str,
    pub(in crate::api) remove_security_key: &'static str,
    pub(in crate::api) synced: &'static str,
    pub(in crate::api) name: &'static str,

    // Identity providers and directories
    pub(in crate::api) continue_with: &'static str,
    pub(in crate::api) provider_failed: &'static str,
    pub(in crate::api) provider_failed_hint: &'static str,
    pub(in crate::api) provider_refused: &'static str,
    pub(in crate::api) provider_canceled: &'static str,
    pub(in crate::api) provider_not_recent: &'static str,
    pub(in crate::api) sign_in_to_connect: &'static str,
    pub(in crate::api) provider_mfa_needed: &'static str,
    pub(in crate::api) not_connected: &'static str,
    pub(in crate::api) not_connected_hint: &'static str,
    pub(in crate::api) sign_in_anew: &'static str,
    pub(in crate::api) identities: &'static str,
    pub(in crate::api) identities_hint: &'static str,
    pub(in crate::api) connect: &'static str,
    pub(in crate::api) remove_identity: &'static str,
    pub(in crate::api) identity_needed: &'static str,
    pub(in crate::api) identity_taken: &'static str,
    pub(in crate::api) managed_by: &'static str,

    // Links in emails
    pub(in crate::api) forgot: &'static str,
    pub(in crate::api) send_link: &'static str,
    pub(in crate::api) send_code: &'static str,
    pub(in crate::api) check_mail: &'static str,
    pub(in crate::api) reset_sent: &'static str,
    pub(in crate::api) link_sent: &'static str,
    pub(in crate::api) mail_code: &'static str,
    pub(in crate::api) link_over: &'static str,
    pub(in crate::api) link_over_hint: &'static str,
    pub(in crate::api) email: &'static str,
    pub(in crate::api) confirm_address: &'static str,
    pub(in crate::api) address_confirmed: &'static str,
    pub(in crate::api) restore_address: &'static str,
    pub(in crate::api) restore_hint: &'static str,

    // Becoming a user
    pub(in crate::api) register: &'static str,
    pub(in crate::api) register_at: &'static str,
    pub(in crate::api) registration_closed: &'static str,
    pub(in crate::api) registered: &'static str,
    pub(in crate::api) wait_for_approval: &'static str,
    pub(in crate::api) user_name: &'static str,
    pub(in crate::api) first_name: &'static str,
    pub(in crate::api) last_name: &'static str,
    pub(in crate::api) optional: &'static str,
    pub(in crate::api) taken: &'static str,
    pub(in crate::api) bad_name: &'static str,
    pub(in crate::api) bad_text: &'static str,
    pub(in crate::api) if_invited: &'static str,
    pub(in crate::api) invitation_expired: &'static str,
    pub(in crate::api) has_account: &'static str,
    pub(in crate::api) not_approved: &'static str,
    pub(in crate::api) approval_by_email: &'static str,
    pub(in crate::api) administrator_only: &'static str,
    pub(in crate::api) bad_email: &'static str,

    // Asking what an application may have
    pub(in crate::api) allow_title: &'static str,
    pub(in crate::api) allow_back_to: &'static str,
    pub(in crate::api) allow_unknown: &'static str,
    pub(in crate::api) allow_on_this_device: &'static str,
    pub(in crate::api) it_will: &'static str,
    pub(in crate::api) know_you: &'static str,
    pub(in crate::api) see_name: &'static str,
    pub(in crate::api) see_email: &'static str,
    pub(in crate::api) see_roles: &'static str,
    pub(in crate::api) see_groups: &'static str,
    pub(in crate::api) see_claims: &'static str,
    pub(in crate::api) go_on: &'static str,
    pub(in crate::api) have_permission: &'static str,
    pub(in crate::api) act_at: &'static str,
    pub(in crate::api) allow: &'static str,
    pub(in crate::api) refuse: &'static str,
    pub(in crate::api) signed_in_as: &'static str,
    pub(in crate::api) other_account: &'static str,
    pub(in crate::api) stop_it_at: &'static str,

    // Devices without a keyboard
    pub(in crate::api) device_title: &'static str,
    pub(in crate::api) device_hint: &'static str,
    pub(in crate::api) code: &'static str,
    pub(in crate::api) proceed: &'static str,
    pub(in crate::api) no_device: &'static str,
    pub(in crate::api) device_allow: &'static str,
    pub(in crate::api) device_asked: &'static str,
    pub(in crate::api) device_connected: &'static str,
    pub(in crate::api) device_connected_hint: &'static str,
    pub(in crate::api) device_refused: &'static str,

    // Connected applications
    pub(in crate::api) apps: &'static str,
    pub(in crate::api) apps_hint: &'static str,
    pub(in crate::api) no_apps: &'static str,
    pub(in crate::api) disconnect: &'static str,
    pub(in crate::api) app_passwords: &'static str,
    pub(in crate::api) app_passwords_hint: &'static str,
    pub(in crate::api) new_app_password: &'static str,
    pub(in crate::api) application: &'static str,
    pub(in crate::api) device_name: &'static str,
    pub(in crate::api) copy_app_password: &'static str,
    pub(in crate::api) app_password_removed: &'static str,
    pub(in crate::api) my_apps: &'static str,
    pub(in crate::api) search_apps: &'static str,
    pub(in crate::api) no_match: &'static str,
    pub(in crate::api) no_access: &'static str,
    pub(in crate::api) no_access_hint: &'static str,
    pub(in crate::api) needs_factor: &'static str,
    pub(in crate::api) needs_passkey: &'static str,

    // Signing out
    pub(in crate::api) sign_out: &'static str,
    pub(in crate::api) sign_out_title: &'static str,
    pub(in crate::api) sign_out_hint: &'static str,
    pub(in crate::api) stay: &'static str,
    pub(in crate::api) signed_out: &'static str,
    pub(in crate::api) sign_out_failed: &'static str,
    pub(in crate::api) close_page: &'static str,

    // When something is wrong
    pub(in crate::api) no_page: &'static str,
    pub(in crate::api) no_client: &'static str,
    pub(in crate::api) no_client_hint: &'static str,
    pub(in crate::api) unknown_client: &'static str,
    pub(in crate::api) unknown_client_hint: &'static str,
    pub(in crate::api) bad_document_hint: &'static str,
    pub(in crate::api) not_signed_in: &'static str,
    pub(in crate::api) no_redirect: &'static str,
    pub(in crate::api) no_redirect_hint: &'static str,
    pub(in crate::api) unknown_redirect: &'static str,
    pub(in crate::api) unknown_redirect_hint: &'static str,
    pub(in crate::api) long_request: &'static str,
    pub(in crate::api) page_expired: &'static str,
    pub(in crate::api) open_again: &'static str,
    pub(in crate::api) cookies_blocked: &'static str,
    pub(in crate::api) not_your_page: &'static str,
    pub(in crate::api) not_your_page_hint: &'static str,
    pub(in crate::api) other_site: &'static str,
    pub(in crate::api) other_site_hint: &'static str,
    pub(in crate::api) back_to: &'static str,
    pub(in crate::api) request: &'static str,
    pub(in crate::api) going_on: &'static str,

    // Pages of the organization
    pub(in crate::api) help: &'static str,
    pub(in crate::api) privacy: &'static str,
    pub(in crate::api) terms: &'static str,

    // My account: the frame
    pub(in crate::api) my_account: &'static str,
    pub(in crate::api) profile: &'static str,
    pub(in crate::api) security: &'static str,
    pub(in crate::api) sessions: &'static str,
    pub(in crate::api) activity: &'static str,
    pub(in crate::api) your_data: &'static str,
    pub(in crate::api) console: &'static str,
    pub(in crate::api) skip: &'static str,
    pub(in crate::api) welcome: &'static str,
    pub(in crate::api) welcome_hint: &'static str,

    // My account: the profile
    pub(in crate::api) edit: &'static str,
    pub(in crate::api) save: &'static str,
    pub(in crate::api) saved: &'static str,
    pub(in crate::api) undo: &'static str,
    pub(in crate::api) language_label: &'static str,
    pub(in crate::api) not_set: &'static str,
    pub(in crate::api) not_confirmed: &'static str,
    pub(in crate::api) email_hint: &'static str,
    pub(in crate::api) stale: &'static str,
    pub(in crate::api) keep_login: &'static str,
    pub(in crate::api) rest_not_saved: &'static str,

    // My account: sessions and times
    pub(in crate::api) sessions_hint: &'static str,
    pub(in crate::api) this_browser: &'static str,
    pub(in crate::api) browser: &'static str,
    pub(in crate::api) last_used: &'static str,
    pub(in crate::api) sign_out_others: &'static str,
    pub(in crate::api) last_changed: &'static str,
    pub(in crate::api) just_now: &'static str,
    pub(in crate::api) minutes_ago: &'static str,
    pub(in crate::api) hours_ago: &'static str,

    // My account: activity
    pub(in crate::api) did_sign_in: &'static str,
    pub(in crate::api) sign_in_failed: &'static str,
    pub(in crate::api) did_sign_out: &'static str,
    pub(in crate::api) profile_changed: &'static str,
    pub(in crate::api) factors_changed: &'static str,
    pub(in crate::api) access_changed: &'static str,
    pub(in crate::api) app_connected: &'static str,
    pub(in crate::api) app_disconnected: &'static str,
    pub(in crate::api) account_disabled: &'static str,
    pub(in crate::api) account_enabled: &'static str,
    pub(in crate::api) code_requested: &'static str,
    pub(in crate::api) other_activity: &'static str,
    pub(in crate::api) by_administrator: &'static str,
    pub(in crate::api) failed: &'static str,
    pub(in crate::api) no_activity: &'static str,
    pub(in crate::api) older: &'static str,

    // My account: export and deletion
    pub(in crate::api) export_hint: &'static str,
    pub(in crate::api) delete_account: &'static str,
    pub(in crate::api) delete_hint: &'static str,
    pub(in crate::api) keep_hint: &'static str,
    pub(in crate::api) delete_apps_hint: &'static str,
    pub(in crate::api) ask_to_delete: &'static str,
    pub(in crate::api) deletion_due: &'static str,
    pub(in crate::api) keep_account: &'static str,
    pub(in crate::api) account_kept: &'static str,
    pub(in crate::api) close_account: &'static str,

    // My account: errors
    pub(in crate::api) retry: &'static str,
    pub(in crate::api) sign_in_to_save: &'static str,
    pub(in crate::api) outcome_unknown: &'static str,
}

impl Texts {
    /// Whether the language is written from right to left.
    pub(in crate::api) fn is_from_right(&self) -> bool {
        matches!(self.tag, "ar" | "he")
    }

    /// The parts of `continue_to` before and after the name of the application, which the page emphasizes.
    pub(super) fn around_application(&self) -> (&'static str, &'static str) {
        self.continue_to.split_once("{app}").unwrap_or_default()
    }

    /// Says that a rate limit was reached, and for how long, if that is known.
    pub(in crate::api) fn too_often_for(&self, seconds: Option<u64>) -> String {
        let Some(seconds) = seconds else { return self.limit_reached.to_owned() };
        fill(self.too_often, &[("minutes", &seconds.div_ceil(60).max(1).to_string())])
    }
}

/// All languages. The first is the default.
pub(in crate::api) const ALL: [&Texts; 26] = [
    &en::TEXTS,
    &ar::TEXTS,
    &cs::TEXTS,
    &da::TEXTS,
    &de::TEXTS,
    &el::TEXTS,
    &es::TEXTS,
    &fi::TEXTS,
    &fr::TEXTS,
    &he::TEXTS,
    &hi::TEXTS,
    &id::TEXTS,
    &it::TEXTS,
    &ja::TEXTS,
    &ko::TEXTS,
    &nb::TEXTS,
    &nl::TEXTS,
    &pl::TEXTS,
    &pt_br::TEXTS,
    &ro::TEXTS,
    &sv::TEXTS,
    &tr::TEXTS,
    &uk::TEXTS,
    &vi::TEXTS,
    &zh_hans::TEXTS,
    &zh_hant::TEXTS,
];

/// The texts for the preferred languages, as `ui_locales` or `Accept-Language` lists them.
pub(in crate::api) fn choose(wishes: &[Option<&str>]) -> &'static Texts {
    known(wishes).unwrap_or(&en::TEXTS)
}

/// The same, or `None` if none of these languages exists.
pub(in crate::api) fn known(wishes: &[Option<&str>]) -> Option<&'static Texts> {
    wishes.iter().flatten().find_map(|wish| best(wish))
}

/// The existing language with the highest weight; the first one if weights are equal.
fn best(wish: &str) -> Option<&'static Texts> {
    let mut found: Option<(f32, &Texts)> = None;
    for one in wish.split([',', ' ']).filter(|one| !one.is_empty()) {
        let (tag, weight) = one.split_once(";q=").unwrap_or((one, "1"));
        let weight = weight.trim().parse::<f32>().unwrap_or(0.0);
        if let Some(texts) = with_tag(tag.trim())
            && weight > found.map_or(0.0, |(best, _)| best)
        {
            found = Some((weight, texts));
        }
    }
    found.map(|(_, texts)| texts)
}

/// Prefixes of tags whose nearest language has another tag.
const NEAREST: [(&str, &str); 7] = [
    ("zh-tw", "zh-Hant"),
    ("zh-hk", "zh-Hant"),
    ("zh-mo", "zh-Hant"),
    ("zh-hant", "zh-Hant"),
    ("no", "nb"),
    ("nn", "nb"),
    ("iw", "he"),
];

/// The exact language, or one with the same first part: `pt` gives `pt-BR`, and `de-AT` gives `de`.
fn with_tag(tag: &str) -> Option<&'static Texts> {
    let small = tag.to_ascii_lowercase();
    let tag = NEAREST.iter().find(|(start, _)| small.starts_with(start)).map_or(tag, |(_, tag)| tag);
    let exact = ALL.into_iter().find(|texts| texts.tag.eq_ignore_ascii_case(tag));
    let is_near = |texts: &&Texts| first_part(texts.tag).eq_ignore_ascii_case(first_part(tag));
    exact.or_else(|| ALL.into_iter().find(is_near))
}

fn first_part(tag: &str) -> &str {
    tag.split('-').next().unwrap_or_default()
}

/// The sentences of a text, for pages that need only one of two.
pub(in crate::api) fn sentences(text: &'static str) -> impl DoubleEndedIterator<Item = &'static str> {
    text.split_inclusive(['.', '。', '।'])
}

/// Replaces the placeholders with values. Braces in a value are not replaced again. Email addresses get their Unicode form.
pub(in crate::api) fn fill(text: &str, values: &[(&str, &str)]) -> String {
    let mut filled = String::with_capacity(text.len());
    let mut rest = text;
    while let Some((before, (word, after))) =
        rest.split_once('{').and_then(|(before, inner)| Some((before, inner.split_once('}')?)))
    {
        filled.push_str(before);
        let value = values.iter().find(|(name, _)| *name == word).map_or("", |(_, value)| value);
        if word == "email" || (word == "user" && value.contains('@')) {
            filled.push_str(&crate::domain::readable(value));
        } else if matches!(word, "app" | "user") && !value.is_ascii() {
            // A name in a right-to-left script must not change the direction of the sentence.
            filled.extend(["\u{2068}", value, "\u{2069}"]);
        } else {
            filled.push_str(value);
        }
        rest = after;
    }
    filled.push_str(rest);
    filled
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The texts of a language by name, parsed from its `Debug` text.
    fn by_name(texts: &Texts) -> Vec<(String, String)> {
        let mut shown = format!("{texts:#?}");
        // `Debug` writes some characters as escapes with braces.
        while let Some((before, (_, after))) =
            shown.split_once("\\u{").and_then(|(before, rest)| Some((before, rest.split_once('}')?)))
        {
            shown = format!("{before} {after}");
        }
        let lines = shown.lines().filter_map(|line| line.trim().strip_suffix(',')?.split_once(": "));
        lines.map(|(name, text)| (name.to_owned(), text.to_owned())).collect()
    }

    fn words(text: &str) -> Vec<&str> {
        let mut words: Vec<&str> =
            text.split('{').skip(1).filter_map(|rest| Some(rest.split_once('}')?.0)).collect();
        words.sort_unstable();
        words
    }

    #[test]
    fn all_languages_have_room_for_the_same_values() {
        let english = by_name(&en::TEXTS);
        assert!(english.len() > 50);
        for texts in ALL {
            for ((name, text), (_, other)) in english.iter().zip(by_name(texts)) {
                assert_eq!(words(text), words(&other), "{name} in {}", texts.tag);
                assert!(other.len() > 2, "{name} in {} is empty", texts.tag);
            }
        }
    }

    #[test]
    fn the_language_follows_what_the_reader_prefers() {
        for (wishes, tag) in [
            (&[None, None][..], "en"),
            (&[None, Some("de-AT,de;q=0.9,en;q=0.8")], "de"),
            (&[Some("fr ja"), Some("de")], "fr"),
            (&[Some("xx"), Some("ja")], "ja"),
            (&[None, Some("xx;q=1, en;q=0.4, es;q=0.7")], "es"),
            (&[None, Some("pt")], "pt-BR"),
            (&[None, Some("zh-TW,zh;q=0.9")], "zh-Hant"),
            (&[None, Some("zh-CN,zh;q=0.9")], "zh-Hans"),
            (&[None, Some("nn-NO")], "nb"),
            (&[None, Some("de;q=0, *")], "en"),
            (&[None, Some(";;q=,=")], "en"),
        ] {
            assert_eq!(choose(wishes).tag, tag, "{wishes:?}");
        }
    }

    #[test]
    fn values_stay_as_they_are() {
        let values = [("app", "{user} & <b>"), ("user", "ann")];
        assert_eq!(fill("{app} for {user}{no}", &values), "{user} & <b> for ann");
        assert_eq!(fill("no words } {", &values), "no words } {");
    }
}
