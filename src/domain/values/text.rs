//! Text types for input. A value is validated once, when it is parsed, and is valid from then on.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Rejection, address};

/// Declares a text type with a private field. `$parse` names its constructor, which also accepts stored values.
macro_rules! text {
    ($(#[$doc:meta])* $name:ident, $parse:ident, $field:literal, $check:path, $rule:literal) => {
        $(#[$doc])*
        #[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[serde(try_from = "String", into = "String")]
        pub struct $name(String);

        impl $name {
            /// Checks the text.
            ///
            /// # Errors
            #[doc = concat!("[`Rejection::Invalid`]: ", $rule, ".")]
            pub fn $parse(text: &str) -> Result<Self, Rejection> {
                if $check(text) {
                    Ok(Self(text.to_owned()))
                } else {
                    Err(Rejection::invalid($field, $rule))
                }
            }

            /// The text as the caller wrote it.
            pub fn as_str(&self) -> &str {
                &self.0
            }

            /// The text in lower case, to compare names without regard to case.
            pub fn folded(&self) -> String {
                self.0.to_lowercase()
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str(&self.0)
            }
        }

        impl TryFrom<String> for $name {
            type Error = Rejection;

            fn try_from(text: String) -> Result<Self, Self::Error> {
                Self::$parse(&text)
            }
        }

        impl From<$name> for String {
            fn from(text: $name) -> Self {
                text.0
            }
        }
    };
}

text!(
    /// The name of a user or a service account; unique among the users, or the service accounts, of its account,
    /// without regard to case.
    UserName,
    stored,
    "name",
    is_user_name,
    "a name has 1 to 128 of: letters, digits, and _ - . @ + : |"
);
text!(
    /// An e-mail address, compared without regard to case. Only the syntax is checked; only a delivered mail shows
    /// that the address works.
    Email,
    stored,
    "email",
    is_email,
    "an e-mail address has the form name@host, at most 254 bytes"
);
text!(
    /// The name of a role; case-sensitive.
    RoleName,
    parse,
    "role",
    is_role_name,
    "a role name has 1 to 64 of: letters, digits, and _ - . :"
);
text!(
    /// A permission, also called a scope. A final `*` matches every ending.
    Permission,
    parse,
    "permission",
    is_permission,
    "a permission has 1 to 128 of: letters, digits, and _ - . : /, and may end in *"
);
text!(
    /// The name of a network; case-sensitive.
    NetworkName,
    parse,
    "name",
    is_plain_name,
    "a name has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// The name of a condition; case-sensitive.
    ConditionName,
    parse,
    "name",
    is_plain_name,
    "the name of a condition has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// The name of a hook; case-sensitive.
    HookName,
    parse,
    "hook",
    is_plain_name,
    "the name of a hook has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// The name of a theme; case-sensitive.
    ThemeName,
    parse,
    "theme",
    is_plain_name,
    "the name of a theme has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// The name of a file of a theme; case-sensitive.
    FileName,
    parse,
    "file",
    is_plain_name,
    "the name of a file has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// The name of an access policy; case-sensitive.
    PolicyName,
    parse,
    "name",
    is_plain_name,
    "a name has 1 to 64 of: letters, digits, and _ - ., and begins with a letter or digit"
);
text!(
    /// A first or last name, a description or a label: displayed, never compared.
    Label,
    parse,
    "text",
    is_label,
    "a text has at most 200 characters and no control characters"
);

impl Email {
    /// Parses a new address and normalizes its spelling. Addresses that were stored before normalization was
    /// introduced keep their spelling: [`Email::stored`].
    ///
    /// # Errors
    /// [`Rejection::Invalid`] if it is no address, or if it has invisible characters.
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        let email = Self::stored(text)?;
        if text.is_ascii() {
            return Ok(email);
        }
        if let Some(hidden) = text.chars().find(|c| address::is_invisible(*c)) {
            let rule = format!(
                "an e-mail address has no invisible characters; this one has U+{:04X}",
                hidden as u32
            );
            return Err(Rejection::invalid("email", &rule));
        }
        let shared = address::shared_spelling(text);
        Self::stored(
            &shared.ok_or_else(|| Rejection::invalid("email", "the part behind the @ is no host name"))?,
        )
    }
}

impl UserName {
    /// Parses a name in ASCII. Only an import brings others, so nobody can choose `ánn` to pass for `ann`: [`UserName::stored`].
    pub fn parse(text: &str) -> Result<Self, Rejection> {
        // The empty name gives the same rejection as any other invalid one.
        Self::stored(if text.is_ascii() { text } else { "" })
    }

    /// Other names require [`crate::level::LATIN_NAMES`].
    pub fn is_ascii(&self) -> bool {
        self.0.is_ascii()
    }

    /// Refuses a name that could be read as an id or a keyword. Only for new names: existing users keep theirs.
    pub fn check_new(&self) -> Result<(), Rejection> {
        let folded = self.folded();
        let rule = if uuid::Uuid::try_parse(&folded).is_ok() {
            "a name must not have the form of an id (32 hexadecimal digits)".to_owned()
        } else if RESERVED.contains(&folded.as_str()) {
            format!("`{folded}` is a reserved word; choose another name")
        } else {
            return Ok(());
        };
        Err(Rejection::invalid("name", &rule))
    }
}

/// Keywords that may appear in place of a name, and `.` and `..`, which cannot be part of a URL path.
const RESERVED: [&str; 9] =
    ["me", "system", "anonymous", "key-holder", "by-name", "by-id", "sign-in", ".", ".."];

impl RoleName {
    /// Refuses names that cannot be part of a URL path.
    pub fn check_new(&self) -> Result<(), Rejection> {
        if [".", ".."].contains(&self.as_str()) {
            return Err(Rejection::invalid("role", "a role is not called `.` or `..`: no path can name it"));
        }
        Ok(())
    }
}

impl Permission {
    /// Whether `self` grants the permission `wanted`.
    pub fn covers(&self, wanted: &str) -> bool {
        match self.0.strip_suffix('*') {
            Some(head) => wanted.starts_with(head),
            None => self.0 == wanted,
        }
    }

    /// Whether one of the two covers the other.
    pub(crate) fn overlaps(&self, other: &Self) -> bool {
        self.covers(&other.0) || other.covers(&self.0)
    }

    /// Every permission that covers `wanted`, itself first: the keys to look up in an index.
    pub fn covering(wanted: &str) -> impl Iterator<Item = String> + '_ {
        let ends = wanted.char_indices().filter(|(_, c)| matches!(c, ':' | '/' | '.')).map(|(at, _)| at + 1);
        let ends = std::iter::once(0).chain(ends).filter(|end| *end < LONGEST_PERMISSION);
        let heads = ends.filter_map(|end| wanted.get(..end));
        std::iter::once(wanted.to_owned()).chain(heads.map(|head| format!("{head}*")))
    }
}

fn all(text: &str, longest: usize, extra: &str) -> bool {
    (1..=longest).contains(&text.len())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || extra.contains(c))
}

fn is_user_name(text: &str) -> bool {
    // With `@`, such a name could be another spelling of somebody's address.
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "_-.+:|".contains(c) || is_latin_letter(c);
    all(text, 128, "_-.@+:|") || ((1..=128).contains(&text.len()) && text.chars().all(is_allowed))
}

/// The letters of Latin-1 and Latin Extended-A, without those that pass for others: `Ð İ ı Ĳ ĳ ĸ Ŀ ŀ ŉ ſ`. Each is composed, and
/// has the same lower case in every version of Unicode. A further letter needs a feature level.
const fn is_latin_letter(c: char) -> bool {
    matches!(c, 'À'..='Ï' | 'Ñ'..='Ö' | 'Ø'..='ö' | 'ø'..='į' | 'Ĵ'..='ķ' | 'Ĺ'..='ľ' | 'Ł'..='ň' | 'Ŋ'..='ž')
}

fn is_role_name(text: &str) -> bool {
    all(text, 64, "_-.:")
}

fn is_plain_name(text: &str) -> bool {
    text.len() <= 64
        && text.starts_with(|first: char| first.is_ascii_alphanumeric())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.".contains(&byte))
}

/// The most characters of a permission.
const LONGEST_PERMISSION: usize = 128;

/// A `*` is allowed only where [`Permission::covering`] looks for it: alone, or after one of the separators.
fn is_permission(text: &str) -> bool {
    match text.strip_suffix('*') {
        None => all(text, LONGEST_PERMISSION, "_-.:/"),
        Some("") => true,
        Some(head) => head.ends_with([':', '/', '.']) && all(head, LONGEST_PERMISSION - 1, "_-.:/"),
    }
}

fn is_email(text: &str) -> bool {
    let plain =
        text.len() <= 254 && text.chars().all(|c| !c.is_control() && !c.is_whitespace() && c != '\u{7f}');
    plain
        && text.split_once('@').is_some_and(|(name, host)| {
            (1..=64).contains(&name.len()) && !host.is_empty() && !host.contains('@')
        })
}

fn is_label(text: &str) -> bool {
    text.chars().count() <= 200 && !text.chars().any(char::is_control)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_checked_and_folded() {
        assert!(UserName::parse("john.doe@example.com").is_ok());
        assert_eq!(UserName::parse("ALICE").unwrap().folded(), UserName::parse("alice").unwrap().folded());
        for bad in ["", "a b", "a\0", "a/b", "é", &"x".repeat(129)] {
            assert!(UserName::parse(bad).is_err(), "{bad}");
        }
        for bad in ["", "a", "a@", "@b", "a@b@c", "a b@c", "a@b\n", &format!("{}@x", "x".repeat(65))] {
            assert!(Email::parse(bad).is_err(), "{bad}");
        }
        for bad in ["a*b", "**", "re*", "*a", ""] {
            assert!(Permission::parse(bad).is_err(), "{bad}");
        }
        for bad in ["", "a b", "a/b", &"x".repeat(65)] {
            assert!(RoleName::parse(bad).is_err(), "{bad}");
        }
        for (label, is_good) in [("", true), ("Größe 5", true), ("a\n", false)] {
            assert_eq!(Label::parse(label).is_ok(), is_good, "{label:?}");
        }
        assert!(Label::parse(&"é".repeat(200)).is_ok() && Label::parse(&"é".repeat(201)).is_err());
    }

    #[test]
    fn a_stored_name_has_one_spelling_and_cannot_be_chosen() {
        for letter in ('\u{80}'..'\u{3000}').filter(|c| is_latin_letter(*c)) {
            let text = letter.to_string();
            let folded = UserName::stored(&text).unwrap().folded();
            assert!(UserName::parse(&text).is_err() && address::composed(&text) == text, "{text}");
            assert!(folded.len() == text.len() && folded.chars().all(is_latin_letter), "{text}");
        }
        for bad in ["ju\u{308}rgen", "\u{430}dmin", "adm\u{131}n", "\u{212a}im", "a×b", "jü@example.com"] {
            assert!(UserName::stored(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn a_permission_is_no_longer_with_its_star() {
        let head = |length: usize| "x".repeat(length - 1) + ":";
        for (text, is_good) in
            [(head(128), true), (head(129), false), (head(127) + "*", true), (head(128) + "*", false)]
        {
            assert_eq!(Permission::parse(&text).is_ok(), is_good, "{}", text.len());
        }
    }

    #[test]
    fn a_star_covers_every_ending_and_nothing_else() {
        let held = Permission::parse("iam:users:*").unwrap();
        assert!(held.covers("iam:users:read") && held.covers("iam:users:"));
        assert!(!held.covers("iam:user") && !held.covers("iam:roles:read"));
        assert!(Permission::parse("*").unwrap().covers("x"));
        let longest = "x".repeat(127) + ":";
        for wanted in ["iam:users:read", "read", "a/b.c", "x:", &longest] {
            for covering in Permission::covering(wanted) {
                assert!(Permission::parse(&covering).unwrap().covers(wanted), "{covering} {wanted}");
            }
        }
        assert!(Permission::covering("a:b").any(|p| p == "*"));
    }
}
