//! Avatars: the initials of a name on a color that depends on an ID.

use std::fmt::Display;

/// The number of the classes `h0` to `h5`.
const HUES: u32 = 6;

/// The color of an object. It stays the same when the object is renamed.
pub fn hue(id: impl Display) -> u32 {
    id.to_string().bytes().fold(0, |hash, byte| (hash * 31 + u32::from(byte)) % 65_521) % HUES
}

/// The first letters of the first and the last word of a name, a username or an email address.
pub fn initials(name: impl Display) -> String {
    let name = name.to_string();
    let words = name.split('@').next().unwrap_or_default().split([' ', '.', '_', '-']);
    let mut letters = words.filter_map(|word| word.chars().find(|letter| letter.is_alphanumeric()));
    let first = letters.next();
    // Two letters of a script without case may join, or read as a word.
    let last = letters.next_back().filter(|last| last.is_lowercase() || last.is_uppercase());
    first.into_iter().chain(last).filter_map(|letter| letter.to_uppercase().next()).collect()
}

/// The initials of an application. A name of one word gets its second letter too, because many such names begin alike.
pub fn monogram(name: impl Display) -> String {
    let name = name.to_string();
    let initials = initials(&name);

    let second = name.chars().filter(|letter| letter.is_alphanumeric()).nth(1);
    let second = second.filter(|letter| letter.is_lowercase() || letter.is_uppercase());
    initials.chars().chain(second).take(2).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn initials_have_at_most_two_letters() {
        for (name, expected) in [
            ("Ann Marie Lee", "AL"),
            ("ben.novak@example.com", "BN"),
            ("élif", "É"),
            ("ليلى الحسن", "ل"),
            ("<>", ""),
        ] {
            assert_eq!(initials(name), expected);
        }
    }

    #[test]
    fn monograms_tell_similar_names_apart() {
        assert_eq!(
            ["GitLab", "Grafana", "Argo CD", "X", "開発"].map(monogram),
            ["Gi", "Gr", "AC", "X", "開"]
        );
    }
}
