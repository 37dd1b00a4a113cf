//! Estimates how many guesses a password withstands, and whether it is a common one.
//!
//! The estimate is that of zxcvbn. It splits a text into words of its lists (30,000 common passwords, of which 11,611
//! have eight characters or more, and 64,000 words and names), spellings like `p4ssw0rd`, keyboard walks, sequences,
//! repetitions and dates. Then it counts how many guesses an attacker who knows these patterns needs.
//!
//! # Why
//! - zxcvbn alone is slow for texts that an attacker can choose: each sign that may stand for a letter multiplies its
//!   work, and a hundred such signs take 0.6 s of CPU time. So it gets parts of at most 24 characters with few such
//!   signs. Then the worst password costs about 5 ms and a usual one 0.1 ms, which a thread of the runtime can afford.
//!   The first call of a process builds the lists, which takes another 20 ms.
//! - A text is at least as hard to guess as its hardest part. So the estimate for a long text is never too high, and a
//!   long text is common only if each part of it is.
//! - zxcvbn's own copies of a password are not wiped, unlike all of ours.

use zeroize::Zeroizing;
use zxcvbn::matching::patterns::MatchPattern;

use super::password::Password;

/// How well a password withstands guessing.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Strength {
    /// 0: within 1,000 guesses. 1: within 10^6. 2: within 10^8. 3: within 10^10. 4: beyond.
    pub score: u8,
    /// Logarithm to base 10 of the minimum number of guesses; 0 to about 19.3.
    pub guesses_log10: f64,
}

/// Estimates a password's strength.
///
/// `about` contains the names of the user, which an attacker tries first: user name, e-mail address (only the part
/// before the `@`), first and last name. Names shorter than [`SHORTEST_NAME`] characters are ignored; otherwise a user
/// called Al could not use the word "walrus".
pub fn strength(password: &Password, about: &[&str]) -> Strength {
    let estimate = Estimate::of(password.expose(), &names(about));
    Strength { score: estimate.score, guesses_log10: estimate.guesses_log10 }
}

/// Builds the word lists, so that the first password of a process does not wait for them.
pub fn warm_up() {
    Estimate::of("password", &[]);
}

/// The minimum length of a name that is checked, in characters.
pub const SHORTEST_NAME: usize = 3;

/// The name of this product: attackers guess the name of a service early (OWASP ASVS 5.0, 6.2.11).
const PRODUCT: &str = "conclave";

/// The names to check, in lower case, including this product's.
pub(super) fn names(about: &[&str]) -> Vec<String> {
    let local_part = |name: &str| name.split_once('@').map_or(name, |(local, _)| local).to_lowercase();
    let own = about.iter().map(|name| local_part(name));
    let is_long = |name: &String| name.chars().count() >= SHORTEST_NAME;
    own.filter(is_long).chain([PRODUCT.to_owned()]).collect()
}

/// Whether an attacker who tries common passwords guesses this one at once.
///
/// A password is common if it is among the first [`COMMON_GUESSES`] guesses, in upper or lower case. It is also common
/// if the rest is, after up to [`DRESSING_CHARS`] ASCII signs and spaces, or these and digits, are removed from its
/// ends. So `Sunshine`, `sunsh1ne`, `enihsnus` and `Sunshine2024!` are common. Texts that need as few guesses without
/// being a word are common too: `aaaaaaaa`, `abcdefgh`, `qwerty12345`, `12041987`. A text that is only short is not: a
/// rule for the length refuses it.
pub(super) fn is_common(password: &Password, names: &[String]) -> bool {
    let folded = Zeroizing::new(password.expose().to_lowercase());
    is_among_the_first(&folded, names) || undressed(&folded).any(|rest| is_among_the_first(rest, names))
}

/// zxcvbn counts a word as its position in a list of at most 30,000, plus one guess.
const COMMON_GUESSES: u64 = 30_001;

/// That of `u64::MAX`, where the number of guesses ends.
const MAX_GUESSES_LOG10: f64 = 64.0 * std::f64::consts::LOG10_2;

/// The length of a year and a sign. Guessing a longer tail takes more guesses than a common word.
const DRESSING_CHARS: usize = 5;

/// No word of the lists is longer than 23 characters.
const STRETCH_CHARS: usize = 24;

/// The maximum number of different [`LETTER_SIGNS`] in a part that are tried as letters: they have 36 readings. All
/// twenty have 800.
const MAX_LETTER_SIGNS: usize = 6;

/// The signs that the estimator may read as letters.
const LETTER_SIGNS: &str = "0123456789@([{<!|$+%";

fn is_among_the_first(text: &str, names: &[String]) -> bool {
    let estimate = Estimate::of(text, names);
    estimate.guesses <= COMMON_GUESSES && estimate.is_known
}

/// Returns the text without the signs at its ends, and without the signs and digits there. Leaves a result out if too
/// much, everything or nothing was removed, or if the text is long.
fn undressed(text: &str) -> impl Iterator<Item = &str> {
    let is_sign = |c: char| c.is_ascii_punctuation() || c == ' ';
    let bare = text.trim_matches(is_sign);
    let barer = text.trim_matches(|c: char| is_sign(c) || c.is_ascii_digit());
    let is_short = text.chars().count() <= STRETCH_CHARS;
    let lost = |from: &str, rest: &str| from.len() - rest.len();
    let is_new = [lost(text, bare) > 0, lost(bare, barer) > 0];
    [bare, barer].into_iter().zip(is_new).filter_map(move |(rest, is_new)| {
        let is_dressing = lost(text, rest) <= DRESSING_CHARS;
        (is_short && is_new && is_dressing && !rest.is_empty()).then_some(rest)
    })
}

/// The result of the estimator.
struct Estimate {
    score: u8,
    guesses: u64,
    guesses_log10: f64,
    /// Whether the estimator recognized all parts; none of them counts as random characters.
    is_known: bool,
}

impl Estimate {
    /// Estimates the hardest part of a text.
    fn of(text: &str, names: &[String]) -> Self {
        let of = |stretch: Zeroizing<String>| Self::of_stretch(&stretch, names);
        let hardest = stretches(text).into_iter().map(of).max_by_key(|estimate| estimate.guesses);
        hardest.unwrap_or(Self { score: 0, guesses: 0, guesses_log10: 0.0, is_known: true })
    }

    fn of_stretch(text: &str, names: &[String]) -> Self {
        let entropy = zxcvbn::zxcvbn(text, &names.iter().map(String::as_str).collect::<Vec<_>>());
        Self {
            score: entropy.score().into(),
            guesses: entropy.guesses(),
            guesses_log10: entropy.guesses_log10().min(MAX_GUESSES_LOG10),
            is_known: !entropy.sequence().iter().any(|part| part.pattern == MatchPattern::BruteForce),
        }
    }
}

/// Splits the text into parts of about the same length that the estimator can process quickly.
fn stretches(text: &str) -> Vec<Zeroizing<String>> {
    let chars = Zeroizing::new(text.chars().collect::<Vec<_>>());
    let chars = unrepeated(&chars);
    let pieces = chars.len().div_ceil(STRETCH_CHARS).max(1);
    let length = chars.len().div_ceil(pieces).max(1);
    chars.chunks(length).map(|piece| bearable(piece, pieces == 1)).collect()
}

/// Shortens a long text that repeats one unit. If it were cut inside a unit, its parts would seem harder to guess than
/// the unit is.
fn unrepeated(chars: &[char]) -> &[char] {
    if chars.len() <= STRETCH_CHARS {
        return chars;
    }
    let repeats = |unit: &usize| chars.iter().zip(chars.iter().skip(*unit)).all(|(one, next)| one == next);
    let Some(unit) = (1..chars.len()).find(repeats) else { return chars };
    // A unit longer than half of the text does not repeat.
    chars.get(..unit * (STRETCH_CHARS / unit).max(2)).unwrap_or(chars)
}

/// Limits the signs that the estimator reads as letters. A part with many of them keeps only digits, which dates and
/// sequences consist of. The other signs are replaced by their full-width form: the estimator does not read it as a
/// letter, and different signs stay different.
fn bearable(piece: &[char], may_have_signs: bool) -> Zeroizing<String> {
    let kinds = LETTER_SIGNS.chars().filter(|sign| piece.contains(sign)).count();
    if may_have_signs && kinds <= MAX_LETTER_SIGNS {
        return Zeroizing::new(piece.iter().collect());
    }
    let is_sign = |c: char| LETTER_SIGNS.contains(c) && !c.is_ascii_digit();
    let wide = |c: char| char::from_u32(u32::from(c) + FULL_WIDTH).filter(|_| is_sign(c)).unwrap_or(c);
    Zeroizing::new(piece.iter().copied().map(wide).collect())
}

/// The offset from an ASCII sign to its full-width form (Unicode block "Halfwidth and Fullwidth Forms").
const FULL_WIDTH: u32 = 0xFEE0;

#[cfg(test)]
#[path = "guesses_tests.rs"]
mod tests;
