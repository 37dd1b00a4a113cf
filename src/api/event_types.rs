//! Rejects event types that no webhook can ever receive, and suggests the nearest action.

use super::events;
use crate::domain::Label;
use crate::domain::webhook::TEST;
use crate::http::problem::Problem;

/// Events that every webhook gets.
const OTHERS: [&str; 3] = ["gap", "reset", TEST];

/// Rejects the first type that matches no event. The `stored` types of a webhook may be sent back.
pub fn must_exist(types: &[Label], stored: &[Label]) -> Result<(), Problem> {
    let exists = |text: &str| deliverable().any(|action| matches(text, action));
    let mut new = types.iter().filter(|one| !stored.contains(one)).map(Label::as_str);
    let Some(unknown) = new.find(|text| !exists(text)) else { return Ok(()) };
    let problem = |detail: String| Problem::bad_request("invalid_value", detail).with("field", "types");
    if events::decisions().any(|event| matches(unknown, event.name)) {
        return Err(problem(format!(
            "`{unknown}` is in the log of permission checks, which webhooks do not receive. For denied sign-ins, enable `denials`."
        )));
    }
    let is_group = unknown.ends_with('*') || !unknown.contains('.');
    let group = |action: &str| action.split_once('.').map(|(group, _)| format!("{group}.*"));
    let known =
        deliverable().filter_map(|action| if is_group { group(action) } else { Some(action.to_owned()) });
    let typed = unknown.to_lowercase();
    let nearest =
        known.min_by_key(|known| (strsim::levenshtein(known, &typed), known.clone())).unwrap_or_default();
    Err(problem(format!("`{unknown}` is not an event type of the audit log. Did you mean `{nearest}`?"))
        .with("nearest", nearest))
}

fn deliverable() -> impl Iterator<Item = &'static str> {
    events::all().map(|event| event.name).filter(|action| !events::is_decision(action)).chain(OTHERS)
}

fn matches(pattern: &str, action: &str) -> bool {
    pattern.strip_suffix('*').map_or(action == pattern, |beginning| action.starts_with(beginning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stored_type_may_be_sent_back() {
        let types = ["user.created", "*"].map(|text| Label::parse(text).unwrap());
        assert!(must_exist(&types, &types[..1]).is_ok());
        assert!(must_exist(&types, &types[1..]).is_err());
    }
}
