//! The texts of the pages, in all their languages.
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
pub(super) struct Texts {
    /// As browsers name the language (BCP 47).
    pub(super) tag: &'static str,
    /// The name of the language in the language itself.
    pub(super) language: &'static str,

    // Signing in
    pub(super) sign_in: &'static str,
    pub(super) sign_in_to: &'static str,
    pub(super) login: &'static str,
    pub(super) password: &'static str,
    pub(super) show: &'static str,
    pub(super) keep_me: &'static str,
    pub(super) enter_password: &'static str,
    pub(super) wrong_password: &'static str,
    pub(super) user_disabled: &'static str,
    pub(super) lock_hint: &'static str,
    pub(super) too_often: &'static str,
    pub(super) limit_reached: &'static str,
    pub(super) try_again: &'static str,
    pub(super) went_wrong: &'static str,

    // Changing the password
    pub(super) change_password: &'static str,
    pub(super) password_expired: &'static str,
    pub(super) current_password: &'static str,
    pub(super) new_password: &'static str,
    pub(super) password_changed: &'static str,
    pub(super) sign_in_with_new: &'static str,
    pub(super) at_least: &'static str,
    pub(super) password_unknown: &'static str,
    pub(super) too_short: &'static str,
    pub(super) too_long: &'static str,
    pub(super) too_common: &'static str,
    pub(super) contains_name: &'static str,
    pub(super) was_used: &'static str,
    pub(super) breaks_rule: &'static str,

    // Second factors
    pub(super) factors: &'static str,
    pub(super) factors_on: &'static str,
    pub(super) factors_off: &'static str,
    pub(super) authenticator: &'static str,
    pub(super) add_authenticator: &'static str,
    pub(super) scan: &'static str,
    pub(super) type_key: &'static str,
    pub(super) app_code: &'static str,
    pub(super) wrong_code: &'static str,
    pub(super) codes_locked: &'static str,
    pub(super) codes_blocked: &'static str,
    pub(super) other_way: &'static str,
    pub(super) recovery_code: &'static str,
    pub(super) sign_in_over: &'static str,
    pub(super) sign_in_again: &'static str,
    pub(super) address_too_new: &'static str,
    pub(super) recovery_codes: &'static str,
    pub(super) save_codes: &'static str,
    pub(super) download: &'static str,
    pub(super) print: &'static str,
    pub(super) codes_left: &'static str,
    pub(super) new_codes: &'static str,
    pub(super) new_codes_hint: &'static str,
    pub(super) remove: &'static str,
    pub(super) remove_title: &'static str,
    pub(super) remove_hint: &'static str,
    pub(super) cancel: &'static str,
    pub(super) must_add_factor: &'static str,
    pub(super) remember_device: &'static str,
    pub(super) remembered_devices: &'static str,
    pub(super) rename: &'static str,
    pub(super) no_email_sent: &'static str,

    // Passkeys
    pub(super) passkey: &'static str,
    pub(super) passkey_hint: &'static str,
    pub(super) use_passkey: &'static str,
    pub(super) add_passkey: &'static str,
    pub(super) wrong_passkey: &'static str,
    pub(super) no_passkeys: &'static str,
    pub(super) passkeys_at: &'static str,
    pub(super) remove_passkey: &'static str,
    pub(super) security_key: &'static str,
    pub(super) security_key_hint: &'static str,
    pub(super) use_security_key: &'static str,
    pub(super) add_security_key: &'static str,
    pub(super) remove_security_key: &'static str,
    pub(super) synced: &'static str,
    pub(super) name: &'static str,

    // Links in mails
    pub(super) forgot: &'static str,
    pub(super) send_link: &'static str,
    pub(super) send_code: &'static str,
    pub(super) check_mail: &'static str,
    pub(super) reset_sent: &'static str,
    pub(super) link_sent: &'static str,
    pub(super) mail_code: &'static str,
    pub(super) link_over: &'static str,
    pub(super) link_over_hint: &'static str,
    pub(super) email: &'static str,
    pub(super) confirm_address: &'static str,
    pub(super) address_confirmed: &'static str,
    pub(super) restore_address: &'static str,
    pub(super) restore_hint: &'static str,

    // Becoming a user
    pub(super) register: &'static str,
    pub(super) register_at: &'static str,
    pub(super) registered: &'static str,
    pub(super) wait_for_approval: &'static str,
    pub(super) user_name: &'static str,
    pub(super) first_name: &'static str,
    pub(super) last_name: &'static str,
    pub(super) optional: &'static str,
    pub(super) taken: &'static str,
    pub(super) bad_name: &'static str,
    pub(super) bad_text: &'static str,
    pub(super) if_invited: &'static str,
    pub(super) invitation_expired: &'static str,
    pub(super) has_account: &'static str,
    pub(super) not_approved: &'static str,
    pub(super) approval_by_email: &'static str,
    pub(super) administrator_only: &'static str,
    pub(super) bad_email: &'static str,

    // Asking what an application may have
    pub(super) allow_title: &'static str,
    pub(super) allow_back_to: &'static str,
    pub(super) allow_unknown: &'static str,
    pub(super) allow_on_this_device: &'static str,
    pub(super) it_will: &'static str,
    pub(super) know_you: &'static str,
    pub(super) see_name: &'static str,
    pub(super) see_email: &'static str,
    pub(super) see_roles: &'static str,
    pub(super) see_groups: &'static str,
    pub(super) go_on: &'static str,
    pub(super) have_permission: &'static str,
    pub(super) act_at: &'static str,
    pub(super) allow: &'static str,
    pub(super) refuse: &'static str,
    pub(super) signed_in_as: &'static str,
    pub(super) other_account: &'static str,
    pub(super) stop_it_at: &'static str,

    // Devices without a keyboard
    pub(super) device_title: &'static str,
    pub(super) device_hint: &'static str,
    pub(super) code: &'static str,
    pub(super) proceed: &'static str,
    pub(super) no_device: &'static str,
    pub(super) device_allow: &'static str,
    pub(super) device_asked: &'static str,
    pub(super) device_connected: &'static str,
    pub(super) device_connected_hint: &'static str,
    pub(super) device_refused: &'static str,

    // Connected applications
    pub(super) apps: &'static str,
    pub(super) apps_hint: &'static str,
    pub(super) no_apps: &'static str,
    pub(super) disconnect: &'static str,

    // Signing out
    pub(super) sign_out: &'static str,
    pub(super) sign_out_title: &'static str,
    pub(super) sign_out_hint: &'static str,
    pub(super) stay: &'static str,
    pub(super) signed_out: &'static str,
    pub(super) sign_out_failed: &'static str,
    pub(super) close_page: &'static str,

    // When something is wrong
    pub(super) no_page: &'static str,
    pub(super) no_client: &'static str,
    pub(super) no_client_hint: &'static str,
    pub(super) unknown_client: &'static str,
    pub(super) unknown_client_hint: &'static str,
    pub(super) bad_document_hint: &'static str,
    pub(super) not_signed_in: &'static str,
    pub(super) no_redirect: &'static str,
    pub(super) no_redirect_hint: &'static str,
    pub(super) unknown_redirect: &'static str,
    pub(super) unknown_redirect_hint: &'static str,
    pub(super) long_request: &'static str,
    pub(super) page_expired: &'static str,
    pub(super) open_again: &'static str,
    pub(super) not_your_page: &'static str,
    pub(super) not_your_page_hint: &'static str,
    pub(super) other_site: &'static str,
    pub(super) other_site_hint: &'static str,
    pub(super) back_to: &'static str,
    pub(super) request: &'static str,
    pub(super) going_on: &'static str,

    // Pages of the organisation
    pub(super) help: &'static str,
    pub(super) privacy: &'static str,
    pub(super) terms: &'static str,
}

impl Texts {
    /// Whether the language is written from right to left.
    pub(super) fn is_from_right(&self) -> bool {
        matches!(self.tag, "ar" | "he")
    }

    /// Says that a rate limit was reached, and for how long, if that is known.
    pub(super) fn too_often_for(&self, seconds: Option<u64>) -> String {
        let Some(seconds) = seconds else { return self.limit_reached.to_owned() };
        fill(self.too_often, &[("minutes", &seconds.div_ceil(60).max(1).to_string())])
    }
}

/// All languages. The first is the default.
pub(super) const ALL: [&Texts; 26] = [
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
pub(super) fn choose(wishes: &[Option<&str>]) -> &'static Texts {
    known(wishes).unwrap_or(&en::TEXTS)
}

/// The same, or `None` if none of these languages exists.
pub(super) fn known(wishes: &[Option<&str>]) -> Option<&'static Texts> {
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
pub(super) fn sentences(text: &'static str) -> impl DoubleEndedIterator<Item = &'static str> {
    text.split_inclusive(['.', '。', '।'])
}

/// Replaces the placeholders with values. Braces in a value are not replaced again. Email addresses get their Unicode form.
pub(super) fn fill(text: &str, values: &[(&str, &str)]) -> String {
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
