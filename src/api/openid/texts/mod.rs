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
pub struct Texts {
    /// As browsers name the language (BCP 47).
    pub tag: &'static str,
    /// The name of the language in the language itself.
    pub language: &'static str,

    // Signing in
    pub sign_in: &'static str,
    pub(crate) sign_in_to: &'static str,
    pub(crate) sign_in_at: &'static str,
    pub(crate) continue_to: &'static str,
    pub or_else: &'static str,
    pub login: &'static str,
    pub password: &'static str,
    pub show: &'static str,
    pub(crate) keep_me: &'static str,
    pub(crate) enter_password: &'static str,
    pub(crate) wrong_password: &'static str,
    pub(crate) user_disabled: &'static str,
    pub(crate) lock_hint: &'static str,
    pub(crate) too_often: &'static str,
    pub(crate) network_blocked: &'static str,
    pub limit_reached: &'static str,
    pub try_again: &'static str,
    pub went_wrong: &'static str,
    pub unavailable: &'static str,
    pub unavailable_hint: &'static str,

    // Changing the password
    pub change_password: &'static str,
    pub choose_password: &'static str,
    pub(crate) password_expired: &'static str,
    pub(crate) directory_password_expired: &'static str,
    pub password_in_directory: &'static str,
    pub(crate) current_password: &'static str,
    pub new_password: &'static str,
    pub password_changed: &'static str,
    pub(crate) sign_in_with_new: &'static str,
    pub(crate) at_least: &'static str,
    pub(crate) password_unknown: &'static str,
    pub(crate) too_short: &'static str,
    pub(crate) too_long: &'static str,
    pub(crate) too_common: &'static str,
    pub(crate) contains_name: &'static str,
    pub(crate) was_used: &'static str,
    pub(crate) not_complex: &'static str,
    pub(crate) directory_rejects: &'static str,
    pub(crate) needs_upper: &'static str,
    pub(crate) needs_lower: &'static str,
    pub(crate) needs_digit: &'static str,
    pub(crate) needs_special: &'static str,
    pub(crate) bad_beginning: &'static str,
    pub(crate) no_keyboard_row: &'static str,

    // Two-step verification
    pub factors: &'static str,
    pub factors_on: &'static str,
    pub factors_off: &'static str,
    pub authenticator: &'static str,
    pub add_authenticator: &'static str,
    pub scan: &'static str,
    pub(crate) type_key: &'static str,
    pub(crate) open_in_app: &'static str,
    pub copy: &'static str,
    pub copied: &'static str,
    pub(crate) app_code: &'static str,
    pub(crate) wrong_code: &'static str,
    pub(crate) codes_locked: &'static str,
    pub(crate) codes_blocked: &'static str,
    pub(crate) other_way: &'static str,
    pub(crate) recovery_code: &'static str,
    pub(crate) sign_in_over: &'static str,
    pub(crate) sign_in_again: &'static str,
    pub(crate) address_too_new: &'static str,
    pub recovery_codes: &'static str,
    pub(crate) save_codes: &'static str,
    pub download: &'static str,
    pub(crate) print: &'static str,
    pub codes_left: &'static str,
    pub new_codes: &'static str,
    pub(crate) new_codes_hint: &'static str,
    pub remove: &'static str,
    pub(crate) remove_title: &'static str,
    pub(crate) remove_hint: &'static str,
    pub cancel: &'static str,
    pub(crate) must_add_factor: &'static str,
    pub(crate) phone_number: &'static str,
    pub(crate) phone_field: &'static str,
    pub add_phone: &'static str,
    pub(crate) sms_risk: &'static str,
    pub(crate) send_sms: &'static str,
    pub(crate) resend_sms: &'static str,
    pub(crate) sms_code: &'static str,
    pub(crate) wrong_phone: &'static str,
    pub(crate) phone_not_allowed: &'static str,
    pub sms_not_sent: &'static str,
    pub(crate) sms_wait: &'static str,
    pub(crate) remove_phone: &'static str,
    pub(crate) remember_device: &'static str,
    pub remembered_devices: &'static str,
    pub rename: &'static str,
    pub no_email_sent: &'static str,
    pub(crate) step_up_hint: &'static str,

    // Passkeys
    pub passkey: &'static str,
    pub(crate) passkey_hint: &'static str,
    pub(crate) use_passkey: &'static str,
    pub add_passkey: &'static str,
    pub(crate) wrong_passkey: &'static str,
    pub(crate) no_passkeys: &'static str,
    pub(crate) passkeys_at: &'static str,
    pub(crate) remove_passkey: &'static str,
    pub(crate) passkey_exists: &'static str,
    pub(crate) passkey_needed: &'static str,
    pub security_key: &'static str,
    pub(crate) security_key_hint: &'static str,
    pub(crate) use_security_key: &'static str,
    pub add_security_key: &'static str,
    pub(crate) remove_security_key: &'static str,
    pub synced: &'static str,
    pub name: &'static str,

    // Identity providers and directories
    pub(crate) continue_with: &'static str,
    pub(crate) without_sso: &'static str,
    pub(crate) sso_hint: &'static str,
    pub(crate) no_sso: &'static str,
    pub(crate) provider_failed: &'static str,
    pub(crate) provider_failed_hint: &'static str,
    pub(crate) provider_refused: &'static str,
    pub(crate) provider_canceled: &'static str,
    pub(crate) provider_not_recent: &'static str,
    pub(crate) sign_in_to_connect: &'static str,
    pub(crate) provider_mfa_needed: &'static str,
    pub(crate) not_connected: &'static str,
    pub(crate) not_connected_hint: &'static str,
    pub(crate) sign_in_anew: &'static str,
    pub identities: &'static str,
    pub identities_hint: &'static str,
    pub connect: &'static str,
    pub(crate) remove_identity: &'static str,
    pub(crate) identity_needed: &'static str,
    pub(crate) identity_taken: &'static str,
    pub managed_by: &'static str,

    // Links in emails
    pub(crate) forgot: &'static str,
    pub send_link: &'static str,
    pub(crate) send_code: &'static str,
    pub(crate) check_mail: &'static str,
    pub(crate) reset_sent: &'static str,
    pub link_sent: &'static str,
    pub mail_code: &'static str,
    pub(crate) link_over: &'static str,
    pub(crate) link_over_hint: &'static str,
    pub email: &'static str,
    pub confirm_address: &'static str,
    pub address_confirmed: &'static str,
    pub(crate) restore_address: &'static str,
    pub(crate) restore_hint: &'static str,

    // Becoming a user
    pub register: &'static str,
    pub(crate) register_at: &'static str,
    pub(crate) registration_closed: &'static str,
    pub registered: &'static str,
    pub(crate) wait_for_approval: &'static str,
    pub user_name: &'static str,
    pub first_name: &'static str,
    pub last_name: &'static str,
    pub optional: &'static str,
    pub taken: &'static str,
    pub bad_name: &'static str,
    pub bad_text: &'static str,
    pub(crate) if_invited: &'static str,
    pub(crate) invitation_expired: &'static str,
    pub(crate) has_account: &'static str,
    pub(crate) not_approved: &'static str,
    pub(crate) approval_by_email: &'static str,
    pub administrator_only: &'static str,
    pub bad_email: &'static str,

    // Signing in to an organization
    pub(crate) choose_organization: &'static str,
    pub(crate) new_organization: &'static str,
    pub(crate) new_organization_hint: &'static str,
    pub(crate) organization_name: &'static str,
    pub(crate) enter_name: &'static str,
    pub(crate) no_organization_access: &'static str,
    pub(crate) ask_for_invitation: &'static str,
    pub(crate) join_organization: &'static str,
    pub(crate) invitation_for: &'static str,
    pub(crate) joined_organization: &'static str,
    pub(crate) organization_full: &'static str,
    pub(crate) accept_invitation: &'static str,

    // Asking what an application may have
    pub(crate) allow_title: &'static str,
    pub(crate) allow_back_to: &'static str,
    pub(crate) allow_unknown: &'static str,
    pub(crate) allow_on_this_device: &'static str,
    pub it_will: &'static str,
    pub(crate) know_you: &'static str,
    pub(crate) see_name: &'static str,
    pub(crate) see_email: &'static str,
    pub(crate) see_roles: &'static str,
    pub(crate) see_groups: &'static str,
    pub(crate) see_claims: &'static str,
    pub(crate) go_on: &'static str,
    pub(crate) have_permission: &'static str,
    pub(crate) act_at: &'static str,
    pub(crate) allow: &'static str,
    pub refuse: &'static str,
    pub(crate) signed_in_as: &'static str,
    pub other_account: &'static str,
    pub(crate) stop_it_at: &'static str,

    // Devices without a keyboard
    pub(crate) device_title: &'static str,
    pub(crate) device_hint: &'static str,
    pub code: &'static str,
    pub proceed: &'static str,
    pub(crate) no_device: &'static str,
    pub(crate) device_allow: &'static str,
    pub(crate) device_asked: &'static str,
    pub(crate) device_connected: &'static str,
    pub(crate) device_connected_hint: &'static str,
    pub(crate) device_refused: &'static str,

    // Connected applications
    pub apps: &'static str,
    pub apps_hint: &'static str,
    pub no_apps: &'static str,
    pub disconnect: &'static str,
    pub app_passwords: &'static str,
    pub app_passwords_hint: &'static str,
    pub new_app_password: &'static str,
    pub application: &'static str,
    pub device_name: &'static str,
    pub copy_app_password: &'static str,
    pub app_password_removed: &'static str,
    pub my_apps: &'static str,
    pub search_apps: &'static str,
    pub no_match: &'static str,
    pub no_access: &'static str,
    pub(crate) no_access_hint: &'static str,
    pub(crate) contact_support: &'static str,
    pub denied_by_policy: &'static str,
    pub your_address: &'static str,
    pub(crate) your_address_unknown: &'static str,
    pub not_from_here: &'static str,
    pub(crate) ask_for_address: &'static str,
    pub needs_factor: &'static str,
    pub needs_passkey: &'static str,

    // Signing out
    pub sign_out: &'static str,
    pub(crate) sign_out_title: &'static str,
    pub(crate) sign_out_hint: &'static str,
    pub stay: &'static str,
    pub signed_out: &'static str,
    pub(crate) sign_out_failed: &'static str,
    pub close_page: &'static str,

    // When something is wrong
    pub no_page: &'static str,
    pub(crate) no_client: &'static str,
    pub(crate) no_client_hint: &'static str,
    pub(crate) unknown_client: &'static str,
    pub(crate) unknown_client_hint: &'static str,
    pub(crate) bad_document_hint: &'static str,
    pub(crate) not_signed_in: &'static str,
    pub(crate) no_redirect: &'static str,
    pub(crate) no_redirect_hint: &'static str,
    pub(crate) unknown_redirect: &'static str,
    pub(crate) unknown_redirect_hint: &'static str,
    pub(crate) unknown_logout_uri: &'static str,
    pub(crate) unknown_logout_uri_hint: &'static str,
    pub(crate) long_request: &'static str,
    pub(crate) page_expired: &'static str,
    pub(crate) open_again: &'static str,
    pub(crate) cookies_blocked: &'static str,
    pub(crate) not_your_page: &'static str,
    pub(crate) not_your_page_hint: &'static str,
    pub other_site: &'static str,
    pub other_site_hint: &'static str,
    pub back_to: &'static str,
    pub request: &'static str,
    pub(crate) going_on: &'static str,

    // Pages of the organization
    pub help: &'static str,
    pub privacy: &'static str,
    pub terms: &'static str,

    // My account: the frame
    pub my_account: &'static str,
    pub profile: &'static str,
    pub security: &'static str,
    pub sessions: &'static str,
    pub activity: &'static str,
    pub your_data: &'static str,
    pub my_organizations: &'static str,
    pub manage_organization: &'static str,
    pub organization_administrator: &'static str,
    pub confined_session: &'static str,
    pub sign_in_another_way: &'static str,
    pub console: &'static str,
    pub skip: &'static str,
    pub welcome: &'static str,
    pub welcome_hint: &'static str,

    // My account: the profile
    pub edit: &'static str,
    pub save: &'static str,
    pub saved: &'static str,
    pub undo: &'static str,
    pub language_label: &'static str,
    pub not_set: &'static str,
    pub not_confirmed: &'static str,
    pub email_hint: &'static str,
    pub stale: &'static str,
    pub keep_login: &'static str,
    pub rest_not_saved: &'static str,

    // My account: sessions and times
    pub sessions_hint: &'static str,
    pub this_browser: &'static str,
    pub browser: &'static str,
    pub last_used: &'static str,
    pub sign_out_others: &'static str,
    pub last_changed: &'static str,
    pub just_now: &'static str,
    pub minutes_ago: &'static str,
    pub hours_ago: &'static str,

    // My account: activity
    pub did_sign_in: &'static str,
    pub sign_in_failed: &'static str,
    pub did_sign_out: &'static str,
    pub profile_changed: &'static str,
    pub factors_changed: &'static str,
    pub access_changed: &'static str,
    pub app_connected: &'static str,
    pub app_disconnected: &'static str,
    pub account_disabled: &'static str,
    pub account_enabled: &'static str,
    pub code_requested: &'static str,
    pub other_activity: &'static str,
    pub by_administrator: &'static str,
    pub failed: &'static str,
    pub no_activity: &'static str,
    pub older: &'static str,

    pub requests: RequestTexts,

    // My account: access reviews
    pub reviews: &'static str,
    pub reviews_hint: &'static str,
    pub review_nothing: &'static str,
    pub review_due: &'static str,
    pub review_progress: &'static str,
    pub review_ended: &'static str,
    pub review_removes: &'static str,
    pub review_open: &'static str,
    pub review_kept: &'static str,
    pub review_removed: &'static str,
    pub review_pending: &'static str,
    pub review_missed: &'static str,
    pub review_all: &'static str,
    pub review_pending_hint: &'static str,
    pub review_granted_by: &'static str,
    pub review_other_system: &'static str,
    pub review_last_sign_in: &'static str,
    pub review_never: &'static str,
    pub review_on: &'static str,
    pub review_off: &'static str,
    pub review_ends: &'static str,
    pub review_no_use: &'static str,
    pub review_unused: &'static str,
    pub review_service: &'static str,
    pub review_role: &'static str,
    pub review_eligible: &'static str,
    pub review_select_all: &'static str,
    pub review_select_unused: &'static str,
    pub review_comment: &'static str,
    pub review_comment_hint: &'static str,
    pub review_keep: &'static str,
    pub review_next: &'static str,
    pub review_remove_title: &'static str,
    pub review_lose: &'static str,
    pub review_retain: &'static str,
    pub review_administration: &'static str,
    pub review_account_in: &'static str,
    pub review_incomplete: &'static str,
    pub review_conflict: &'static str,
    pub review_choose: &'static str,
    pub review_rejected: &'static str,

    // My account: export and deletion
    pub export_hint: &'static str,
    pub delete_account: &'static str,
    pub delete_hint: &'static str,
    pub keep_hint: &'static str,
    pub delete_apps_hint: &'static str,
    pub ask_to_delete: &'static str,
    pub deletion_due: &'static str,
    pub keep_account: &'static str,
    pub account_kept: &'static str,
    pub close_account: &'static str,

    // My account: errors
    pub retry: &'static str,
    pub sign_in_to_save: &'static str,
    pub outcome_unknown: &'static str,
}

/// My account: access requests and their approval.
#[derive(Debug)]
pub struct RequestTexts {
    pub request_access: &'static str,
    pub title: &'static str,
    pub mine: &'static str,
    pub approvals: &'static str,
    pub activate: &'static str,
    pub extend: &'static str,
    pub send: &'static str,
    pub end_access: &'static str,
    pub reason: &'static str,
    pub duration: &'static str,
    pub comment: &'static str,
    pub approve: &'static str,
    pub deny: &'static str,
    pub details: &'static str,
    pub select_all: &'static str,
    pub pending: &'static str,
    pub active: &'static str,
    pub approved: &'static str,
    pub denied: &'static str,
    pub canceled: &'static str,
    pub expired: &'static str,
    /// A time follows it.
    pub until: &'static str,
    pub minutes: &'static str,
    pub hours: &'static str,
    /// For two or more.
    pub days: &'static str,
    pub gains: &'static str,
    pub earlier: &'static str,
    pub administration: &'static str,
    pub exemption: &'static str,
    pub sent: &'static str,
    pub skipped: &'static str,
    pub nothing_to_request: &'static str,
    pub nothing_to_decide: &'static str,
    pub outdated: &'static str,
    pub bad_text: &'static str,
    pub not_eligible: &'static str,
    pub credential_warning: &'static str,
    pub revokes_credentials: &'static str,
    pub incomplete: &'static str,
    pub unconfirmed_mfa: &'static str,
    /// It follows `needs_factor`.
    pub come_back: &'static str,
}

impl Texts {
    /// Whether the language is written from right to left.
    pub fn is_from_right(&self) -> bool {
        matches!(self.tag, "ar" | "he")
    }

    /// Says whether two-step verification is on. The second sentence of both texts is about the password.
    pub fn describe_factors(&self, is_on: bool, names_methods: bool) -> &'static str {
        let text = if is_on { self.factors_on } else { self.factors_off };
        if names_methods { text } else { text.split_inclusive(['.', '。', '।']).next().unwrap_or(text) }
    }

    /// Says that a rate limit was reached, and for how long, if that is known.
    pub(crate) fn too_often_for(&self, seconds: Option<u64>) -> String {
        let Some(seconds) = seconds else { return self.limit_reached.to_owned() };
        fill(self.too_often, &[("minutes", &seconds.div_ceil(60).max(1).to_string())])
    }
}

/// All languages. The first is the default.
pub const ALL: [&Texts; 26] = [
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
pub fn choose(wishes: &[Option<&str>]) -> &'static Texts {
    known(wishes).unwrap_or(&en::TEXTS)
}

/// The same, or `None` if none of these languages exists.
pub fn known(wishes: &[Option<&str>]) -> Option<&'static Texts> {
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
pub(crate) fn sentences(text: &'static str) -> impl DoubleEndedIterator<Item = &'static str> {
    text.split_inclusive(['.', '。', '।'])
}

/// Replaces the placeholders with values. Braces in a value are not replaced again. Email addresses get their Unicode form.
pub fn fill(text: &str, values: &[(&str, &str)]) -> String {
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

    #[test]
    fn the_sentence_about_the_password_can_be_left_out_in_each_language() {
        for t in ALL {
            for is_on in [false, true] {
                let whole = t.describe_factors(is_on, true).len();
                assert!((20..whole).contains(&t.describe_factors(is_on, false).len()), "{}", t.tag);
            }
        }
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
