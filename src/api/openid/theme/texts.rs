//! The headings, labels and hints that a theme can change. Errors and warnings are not among them.

use std::collections::BTreeMap;

use crate::domain::Rejection;
use crate::domain::openid::theme::ThemeTexts;
use crate::openid::texts::{ALL, Texts};

/// A text that a theme can change, by its name in the API. A name stays the same in every release.
pub struct Changeable {
    pub name: &'static str,
    pub built_in: fn(&Texts) -> &'static str,
}

macro_rules! changeable {
    ($($name:ident)*) => { &[$(Changeable { name: stringify!($name), built_in: |t| t.$name }),*] };
}

/// In the order of a sign-in.
pub const CHANGEABLE: &[Changeable] = changeable! {
    sign_in_to continue_to login password keep_me forgot sign_in or_else use_passkey continue_with send_code register
    email user_name first_name last_name choose_password change_password new_password
    send_link check_mail reset_sent link_sent mail_code
    factors app_code other_way scan must_add_factor
    choose_organization new_organization new_organization_hint organization_name
    allow_title allow refuse device_title device_hint proceed sign_out_title signed_out
};

const MAX_CHARS: usize = 300;

/// Checks the languages, the names and the placeholders, and drops what is empty.
pub fn parse_texts(given: ThemeTexts) -> Result<ThemeTexts, Rejection> {
    let mut parsed = ThemeTexts::new();
    for (language, texts) in given {
        let Some(t) = ALL.into_iter().find(|t| t.tag.eq_ignore_ascii_case(&language)) else {
            let tags = ALL.map(|t| t.tag).join(", ");
            return Err(Rejection::invalid(
                &format!("texts.{}", shorten(&language)),
                &format!("is none of the languages {tags}"),
            ));
        };

        if parsed.contains_key(t.tag) {
            return Err(Rejection::invalid(
                &format!("texts.{}", t.tag),
                "is given twice, in different letter case",
            ));
        }
        for (name, text) in texts {
            check_text(t, &name, text.trim())?;
            if !text.trim().is_empty() {
                parsed.entry(t.tag.to_owned()).or_default().insert(name, text.trim().to_owned());
            }
        }
    }
    Ok(parsed)
}

/// Each built-in text that these replace, with its replacement.
pub(super) fn pair_with_built_in(
    t: &'static Texts,
    own: &BTreeMap<String, String>,
) -> Vec<(&'static str, String)> {
    let pairs = CHANGEABLE.iter().filter_map(|one| Some(((one.built_in)(t), own.get(one.name)?.clone())));
    // Some languages say it differently if `{app}` is the brand. A theme has one heading for both.
    let at_brand = own.get("sign_in_to").map(|text| (t.sign_in_at, text.clone()));
    pairs.chain(at_brand).collect()
}

fn check_text(t: &Texts, name: &str, text: &str) -> Result<(), Rejection> {
    let invalid = |rule: &str| Rejection::invalid(&format!("texts.{}.{}", t.tag, shorten(name)), rule);
    let Some(changeable) = CHANGEABLE.iter().find(|one| one.name == name) else {
        return Err(invalid("is no text that a theme can change; the manual lists them"));
    };
    if text.chars().count() > MAX_CHARS || text.contains(char::is_control) {
        return Err(invalid(&format!("must be one line of at most {MAX_CHARS} characters")));
    }

    let placeholder = find_placeholder((changeable.built_in)(t));
    let rest = placeholder.map_or_else(|| text.to_owned(), |own| text.replacen(own, "", 1));
    match placeholder {
        Some(own) if rest.contains(['{', '}']) => {
            Err(invalid(&format!("can have only the placeholder {own}, once")))
        }
        None if rest.contains(['{', '}']) => Err(invalid("can have no placeholder")),
        // Users must see whom they allow what, and which button leads where.
        Some(own)
            if !text.is_empty()
                && rest == text
                && matches!(name, "allow_title" | "continue_with" | "continue_to") =>
        {
            Err(invalid(&format!("must have the placeholder {own}")))
        }
        Some(_) | None => Ok(()),
    }
}

/// With its braces. None of these texts has two.
fn find_placeholder(text: &str) -> Option<&str> {
    text.get(text.find('{')?..=text.find('}')?)
}

fn shorten(text: &str) -> &str {
    text.get(..text.floor_char_boundary(64)).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// A page finds a replacement by the built-in text.
    #[test]
    fn no_two_texts_of_a_language_are_the_same() {
        for t in ALL {
            let mut seen = BTreeSet::new();
            for one in CHANGEABLE {
                let text = (one.built_in)(t);
                assert!(seen.insert(text) && text.matches('{').count() <= 1, "{} in {}", one.name, t.tag);
            }
        }
    }

    #[test]
    fn a_mistake_names_its_field() {
        for (language, name, text, field) in [
            ("xx", "login", "Email", "texts.xx"),
            ("EN", "wrong_password", "Fine", "texts.en.wrong_password"),
            ("en", "sign_in_to", "Hello {user}", "texts.en.sign_in_to"),
            ("en", "login", "{app}", "texts.en.login"),
            ("en", "allow_title", "Continue?", "texts.en.allow_title"),
            ("en", "login", "two\nlines", "texts.en.login"),
        ] {
            let given = [(language.to_owned(), [(name.to_owned(), text.to_owned())].into())].into();
            assert!(
                matches!(parse_texts(given), Err(Rejection::Invalid { field: named, .. }) if named == field),
                "{field}"
            );
        }
    }
}
