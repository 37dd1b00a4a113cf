//! Finds misspelt names and suggests the nearest known name.

use crate::domain::Permission;
use crate::domain::authority::permission::ALL;
use crate::http::problem::Problem;

/// Refuses permissions of this API that do not exist.
pub fn must_exist<'p>(given: impl IntoIterator<Item = &'p Permission>, field: &str) -> Result<(), Problem> {
    let Some((unknown, nearest)) = misspelt(given) else { return Ok(()) };
    let rule = format!(
        "`{unknown}` is not a built-in permission, although it begins with `iam:`. Did you mean `{nearest}`?"
    );
    Err(Problem::bad_request("unknown_permission", rule).with("field", field).with("nearest", nearest))
}

/// The first permission of this API that does not exist, and the nearest one that does. Permissions of this API begin with
/// `iam:`, so a misspelt one can be recognized.
pub fn misspelt<'p>(given: impl IntoIterator<Item = &'p Permission>) -> Option<(&'p Permission, String)> {
    let mut own = given.into_iter().filter(|permission| permission.as_str().starts_with("iam:"));
    let unknown = own.find(|permission| !ALL.iter().any(|known| permission.covers(known)))?;
    let text = unknown.as_str();
    let group = |known: &str| known.rsplit_once(':').map_or(String::new(), |(group, _)| format!("{group}:*"));
    let known = ALL.iter().map(|known| if text.ends_with('*') { group(known) } else { (*known).to_owned() });
    Some((unknown, known.min_by_key(|known| strsim::levenshtein(known, text)).unwrap_or_default()))
}

/// The known name that the user probably meant, at most `slips` typing errors away.
pub fn nearest<'n>(text: &str, slips: usize, known: impl IntoIterator<Item = &'n str>) -> Option<&'n str> {
    let text = text.to_lowercase();
    let length = text.chars().count();
    // More errors than half of a short name would match an unrelated name.
    let slips = slips.min(length / 2);
    // A name of a very different length cannot match, and comparing long texts is slow.
    let known = known.into_iter().map(|name| (name.to_lowercase(), name));
    let alike = known.filter(|(lower, _)| lower.chars().count().abs_diff(length) <= slips);
    let far = alike.map(|(lower, name)| (strsim::damerau_levenshtein(&lower, &text), name));
    far.filter(|(far, _)| *far <= slips).min_by_key(|(far, _)| *far).map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_offered_for_one_that_nearly_is_it() {
        let known = ["ann", "ben.novak@example.com", "developer"];
        let long = "developer".repeat(1_000);
        for (text, meant) in [
            ("amn", Some("ann")),
            ("Bne.novak@exmaple.com", Some("ben.novak@example.com")),
            ("devloper", Some("developer")),
            ("deployment", None),
            ("x", None),
            (long.as_str(), None),
        ] {
            assert_eq!(nearest(text, 2, known), meant, "{text:.20}");
        }
    }
}
