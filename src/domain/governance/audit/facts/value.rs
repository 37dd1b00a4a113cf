//! What a record may show of a value.

use std::fmt::{self, Display, Write as _};

use sha2::{Digest, Sha256};

use crate::{Sealed, Timestamp};

/// Values are compared whole, whatever is shown of them.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::governance::audit) enum Value {
    Text { exact: String, shown: String },
    Withheld(Vec<u8>),
}

/// Stands for the part of a URL that is left out.
const OMITTED: &str = "...";

impl Value {
    pub(in crate::governance::audit) fn text(text: impl Display) -> Self {
        let exact = text.to_string();
        Self::Text { shown: exact.clone(), exact }
    }

    /// For personal data, and for whatever may contain it or a secret.
    pub(in crate::governance::audit) fn withheld(text: impl Display) -> Self {
        Self::Withheld(text.to_string().into_bytes())
    }

    pub(super) fn secret(sealed: &Sealed) -> Self {
        Self::Withheld(sealed.as_bytes().to_vec())
    }

    /// For a URL that browsers open. Its query may still contain a token, and its path an email address. It is never withheld
    /// whole: whoever enters it must not be able to hide where it leads.
    pub(in crate::governance::audit) fn public_url(url: impl Display) -> Self {
        let exact = url.to_string();
        let (origin, rest) = split_url(&exact);
        let with_path = match rest.split_once(['?', '#', ';']) {
            Some((path, _)) => format!("{origin}{path}?{OMITTED}"),
            None => format!("{origin}{rest}"),
        };
        let only_origin = (!origin.is_empty()).then(|| format!("{origin}/{OMITTED}"));
        let only_scheme = exact.split_once(':').map(|(scheme, _)| format!("{scheme}:{OMITTED}"));

        let mut forms = [Some(with_path), only_origin, only_scheme].into_iter().flatten();
        let shown = forms.find(|form| !has_at_sign(form)).unwrap_or_else(|| OMITTED.to_owned());
        Self::Text { exact, shown }
    }

    /// For a URL that only the cluster calls. Its path is often the credential.
    pub(super) fn private_url(url: impl Display) -> Self {
        let exact = url.to_string();
        let (origin, rest) = split_url(&exact);
        let shown =
            if matches!(rest, "" | "/") { format!("{origin}{rest}") } else { format!("{origin}/{OMITTED}") };
        Self::Text { exact, shown }
    }

    /// For a certificate or an image: the first 8 bytes of its SHA-256.
    pub(in crate::governance::audit) fn fingerprint(bytes: &[u8]) -> Self {
        Self::text(fingerprint(bytes))
    }

    /// A key of a map as a part of a field's name. Some providers name their groups by email address.
    pub(super) fn key(text: &str) -> String {
        if has_at_sign(text) { fingerprint(text.as_bytes()) } else { text.to_owned() }
    }

    /// RFC 3339, to the second.
    pub(super) fn time(at: Timestamp) -> Self {
        let (year, month, day) = civil_date(at.seconds() / 86_400);
        let hour = at.seconds() / 3_600 % 24;
        let minute = at.seconds() / 60 % 60;
        let second = at.seconds() % 60;
        Self::text(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z"))
    }

    /// `None` also for a text that may contain an email address, such as the description of a group.
    pub(super) fn shown(&self) -> Option<&str> {
        match self {
            Self::Text { shown, .. } => Some(shown.as_str()).filter(|text| !has_at_sign(text)),
            Self::Withheld(_) => None,
        }
    }

    pub(super) fn exact_text(&self) -> Option<&str> {
        match self {
            Self::Text { exact, .. } => Some(exact),
            Self::Withheld(_) => None,
        }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.exact_text() == Some("")
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Value").field(&self.shown()).finish()
    }
}

fn fingerprint(bytes: &[u8]) -> String {
    let mut text = "sha256:".to_owned();
    for byte in Sha256::digest(bytes).iter().take(8) {
        // Writing to a string cannot fail.
        let _ = write!(text, "{byte:02x}");
    }
    text
}

fn has_at_sign(text: &str) -> bool {
    text.contains('@') || text.contains("%40")
}

/// Scheme, host and port without the user information, and all that follows them.
fn split_url(url: &str) -> (String, &str) {
    let Some((scheme, rest)) = url.split_once("://") else { return (String::new(), url) };
    let (authority, rest) = rest.split_at(rest.find(['/', '\\', '?', '#']).unwrap_or(rest.len()));
    let host = authority.rsplit('@').next().unwrap_or_default();
    (format!("{scheme}://{host}"), rest)
}

/// Year, month and day, by Howard Hinnant's `civil_from_days`. A library could change its output between two releases.
const fn civil_date(days_since_1970: u64) -> (u64, u64, u64) {
    let days = days_since_1970 + 719_468;
    let day_of_era = days % 146_097;
    let year_of_era = (day_of_era - day_of_era / 1_460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
    let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);

    // These years start in March.
    let year = days / 146_097 * 400 + year_of_era;
    let month = (5 * day_of_year + 2) / 153;
    let day = day_of_year - (153 * month + 2) / 5 + 1;
    if month < 10 { (year, month + 3, day) } else { (year + 1, month - 9, day) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_loses_what_may_be_a_credential() {
        let cases = [
            (
                "https://ann:pw@a.example:8/cb?token=x",
                Some("https://a.example:8/cb?..."),
                "https://a.example:8/...",
            ),
            ("https://a.example/T0/B0/x", Some("https://a.example/T0/B0/x"), "https://a.example/..."),
            ("https://a.example?x", Some("https://a.example?..."), "https://a.example/..."),
            ("https://a.example/", Some("https://a.example/"), "https://a.example/"),
            ("https://a.example/ann%40b.example", Some("https://a.example/..."), "https://a.example/..."),
            ("https://a.example/@/cb?x", Some("https://a.example/..."), "https://a.example/..."),
            ("https://a.example\\@b.example", Some("https://a.example/..."), "https://a.example/..."),
            ("com.example.app:/cb@", Some("com.example.app:..."), "/..."),
            ("mailto:ann@b.example", Some("mailto:..."), "/..."),
            ("ann@b.example", Some("..."), "/..."),
        ];
        for (url, public, private) in cases {
            assert_eq!(Value::public_url(url).shown(), public);
            assert_eq!(Value::private_url(url).shown(), Some(private));
        }
    }

    #[test]
    fn times_are_dates_in_utc() {
        for (seconds, text) in [
            (0, "1970-01-01T00:00:00Z"),
            (951_868_799, "2000-02-29T23:59:59Z"),
            (1_798_761_600, "2027-01-01T00:00:00Z"),
        ] {
            assert_eq!(Value::time(Timestamp(seconds * 1_000)).shown(), Some(text));
        }
    }
}
