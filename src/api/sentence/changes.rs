//! The changes of a record for people: with names in place of IDs, and in words.

use super::names::{Name, Names};
use super::{Part, plain};
use crate::domain::Rejection;
use crate::domain::audit::AuditRecord;
use crate::domain::audit::changes::{Change, Changes, Difference, HOST, NAME};
use crate::events;

/// The most fields, or entries of a list, that a sentence names. The rest are counted.
const LISTED: usize = 3;
/// The longest value in a sentence, in bytes.
const LONGEST: usize = 60;
/// The fields that say who may use an application.
const ADMISSION: [&str; 5] = ["access", "access.everyone", "access.groups", "access.roles", "access.users"];

/// Fields whose names in the API are not plain words.
const LABELS: [(&str, &str); 13] = [
    ("access", "access rule"),
    ("access.assurance", "required sign-in strength"),
    ("access.everyone", "access for everyone"),
    ("access.groups", "allowed groups"),
    ("access.roles", "allowed roles"),
    ("access.users", "allowed users"),
    ("create", "JIT provisioning"),
    ("enforce_for_domains", "enforce SSO for whole domains"),
    ("exclusive", "enforce SSO"),
    ("expires_at", "expiry"),
    ("externalId", "external ID"),
    ("groups.map", "group mapping"),
    ("link", "account linking"),
];
const ACRONYMS: [&str; 21] = [
    "ACS", "API", "CA", "DN", "DPoP", "HTTP", "ID", "IdP", "JWKS", "LDAP", "MFA", "OAuth", "PKCE", "POSIX",
    "SAML", "SID", "SSO", "URI", "URIs", "URL", "URLs",
];

/// The changes as they are stored. Empty if the event has none, or if its detail cannot be read.
pub fn read(record: &AuditRecord) -> Changes {
    let Some(list) = events::find(&record.action).and_then(|event| event.changes) else {
        return Changes::default();
    };

    let mut found = Changes::parse(&record.detail).unwrap_or_default();
    for change in found.changes.iter_mut().filter(|change| change.field.is_empty()) {
        list.clone_into(&mut change.field);
    }
    // The provider of an organization maps to roles, which are stored apart, so these values name no group.
    if record.action.starts_with("organization.") {
        for change in found.changes.iter_mut().filter(|change| change.field.starts_with("groups.map.")) {
            change.difference = Difference::Withheld;
        }
    }

    // Having no rule is the same as admitting everyone, so the fields of the rule say it all.
    if found.changes.iter().any(|change| change.field.starts_with("access.")) {
        found.changes.retain(|change| change.field != "access");
    }
    found
}

/// Gives a created or deleted object the name in the record, or withholds that name from a viewer who may not read it.
pub(super) fn recall_name(record: &AuditRecord, changes: &mut Changes, may_read: bool, object: &mut Name) {
    let Some((_, verb @ ("create" | "delete"))) = record.action.split_once('.') else { return };
    let is_name = |change: &&mut Change| matches!(change.field.as_str(), NAME | HOST);
    let Some(change) = changes.changes.iter_mut().find(is_name) else { return };
    if !may_read {
        change.difference = Difference::Withheld;
        return;
    }

    let Difference::Value { from, to } = &change.difference else { return };
    object.is_deleted |= object.text.is_none();
    // After a deletion, another application or provider can have the same ID.
    if object.is_deleted || verb == "delete" {
        object.text = from.as_ref().or(to.as_ref()).cloned();
    }
}

/// Replaces IDs by the names that the viewer may read.
pub(super) fn insert_names(names: &Names<'_>, changes: &mut Changes) -> Result<(), Rejection> {
    for change in changes.changes.iter_mut().filter(|change| has_references(&change.field)) {
        let values: Vec<&mut String> = match &mut change.difference {
            Difference::Withheld => Vec::new(),
            Difference::Value { from, to } => from.iter_mut().chain(to).collect(),
            Difference::List { added, removed } => added.iter_mut().chain(removed).collect(),
        };
        for value in values {
            if let Some(name) = names.of_word(value)? {
                *value = name.label();
            }
        }
    }
    Ok(())
}

/// In other fields, a text such as `user/<id>` is only a text.
fn has_references(field: &str) -> bool {
    matches!(field, "access.groups" | "access.users" | "shared_groups" | "service_account" | "manages")
        || matches!(field, "applications" | "except_groups" | "requests.eligible")
        || field.starts_with("groups.map.")
        || field.rsplit('.').next() == Some("if_group")
}

/// One change in full: `access.groups: added Finance, removed Platform`.
pub fn to_text(change: &Change) -> String {
    let field = quote(&change.field);
    match &change.difference {
        Difference::Withheld => format!("{field}: changed"),
        Difference::Value { to, .. } if field == "access" => {
            format!("access: rule {}", if to.as_deref() == Some("true") { "added" } else { "removed" })
        }
        Difference::Value { from, to } => {
            let [from, to] =
                [from, to].map(|value| value.as_deref().map_or_else(|| "none".to_owned(), quote));
            format!("{field}: from {from} to {to}")
        }
        Difference::List { added, removed } => {
            let mut sides = Vec::new();
            for (verb, entries) in [("added", added), ("removed", removed)] {
                let entries: Vec<String> = entries.iter().map(|entry| quote(entry)).collect();
                if !entries.is_empty() {
                    sides.push(format!("{verb} {}", entries.join(", ")));
                }
            }
            format!("{field}: {}", sides.join(", "))
        }
    }
}

fn quote(text: &str) -> String {
    if is_ambiguous(text) { serde_json::Value::from(text).to_string() } else { text.to_owned() }
}

/// Whether a reader could take a part of the text for another value, or for another change.
fn is_ambiguous(text: &str) -> bool {
    text == "none"
        || text.starts_with("removed ")
        || text.contains([',', ';', '"'])
        || text.contains(": ")
        || text.contains(" to ")
}

/// `added Finance, removed Platform`, if nothing but the admission of an application has changed.
pub(super) fn summarize_admission(changes: &Changes) -> Option<Vec<Part>> {
    if changes.is_continued
        || !changes.changes.iter().all(|change| ADMISSION.contains(&change.field.as_str()))
    {
        return None;
    }

    let mut all_added = Vec::new();
    let mut all_removed = Vec::new();
    for Change { field, difference } in &changes.changes {
        let with_noun =
            |name: &String| if field == "access.roles" { format!("role {name}") } else { name.clone() };
        match difference {
            Difference::List { added, removed } => {
                all_added.extend(added.iter().map(with_noun));
                all_removed.extend(removed.iter().map(with_noun));
            }
            Difference::Value { to, .. } if field == "access.everyone" => {
                let side = if to.as_deref() == Some("true") { &mut all_added } else { &mut all_removed };
                side.insert(0, "everyone".to_owned());
            }
            Difference::Value { .. } | Difference::Withheld => {}
        }
    }
    Some(summarize_list(&all_added, &all_removed)).filter(|parts| !parts.is_empty())
}

/// A single change with its values, or the subjects of several.
pub(super) fn summarize(changes: &Changes) -> Option<Vec<Part>> {
    if let ([change], false) = (changes.changes.as_slice(), changes.is_continued)
        && let Some(values) = summarize_values(&change.difference)
    {
        return Some([plain(label(&change.field))].into_iter().chain(values).collect());
    }

    let mut subjects: Vec<String> = Vec::new();
    for subject in changes.changes.iter().map(|change| label(subject_of(&change.field))) {
        if !subjects.contains(&subject) {
            subjects.push(subject);
        }
    }
    if changes.is_continued {
        subjects.truncate(LISTED - 1);
        subjects.push("more".to_owned());
    }
    Some(enumerate(&subjects, false)).filter(|parts| !parts.is_empty())
}

/// What follows the label of a field. `None` if the values are withheld, long or ambiguous.
fn summarize_values(difference: &Difference) -> Option<Vec<Part>> {
    let fits = |value: &String| value.len() <= LONGEST && !is_ambiguous(value);
    let value =
        |text: Option<&str>| Part { text: text.unwrap_or("none").to_owned(), is_name: text.is_some() };

    match difference {
        Difference::Value { from, to } if from.iter().chain(to).all(fits) => {
            Some(match (from.as_deref(), to.as_deref()) {
                (Some("false"), Some("true")) => vec![plain(" turned on")],
                (Some("true"), Some("false")) => vec![plain(" turned off")],
                (from, to) => vec![plain(" from "), value(from), plain(" to "), value(to)],
            })
        }
        Difference::List { added, removed } if added.iter().chain(removed).all(fits) => Some(
            [plain(" (")].into_iter().chain(summarize_list(added, removed)).chain([plain(")")]).collect(),
        ),
        Difference::Withheld | Difference::Value { .. } | Difference::List { .. } => None,
    }
}

fn summarize_list(added: &[String], removed: &[String]) -> Vec<Part> {
    let mut parts = Vec::new();
    for (verb, entries) in [("added ", added), ("removed ", removed)] {
        if entries.is_empty() {
            continue;
        }
        if !parts.is_empty() {
            parts.push(plain(", "));
        }
        parts.push(plain(verb));
        parts.extend(enumerate(entries, true));
    }
    parts
}

/// `A, B and C`, or `A, B and 5 more`.
fn enumerate(texts: &[String], are_names: bool) -> Vec<Part> {
    let shown = if texts.len() > LISTED { LISTED - 1 } else { texts.len() };

    let mut parts = Vec::new();
    for (index, text) in texts.iter().take(shown).enumerate() {
        if index > 0 {
            parts.push(plain(if index + 1 == texts.len() { " and " } else { ", " }));
        }
        parts.push(Part { text: text.clone(), is_name: are_names });
    }
    if shown < texts.len() {
        parts.push(plain(format!(" and {} more", texts.len() - shown)));
    }
    parts
}

/// The list or map that a field belongs to, or else the field.
fn subject_of(field: &str) -> &str {
    let is_inside = |outer: &&str| field.strip_prefix(*outer).is_some_and(|rest| rest.starts_with('.'));
    ["access", "claims", "saml.attributes", "groups.map", "header"]
        .into_iter()
        .find(is_inside)
        .unwrap_or(field)
}

/// `saml.acs_urls` becomes "SAML ACS URLs".
fn label(field: &str) -> String {
    if let Some((_, label)) = LABELS.iter().find(|(name, _)| *name == field) {
        return (*label).to_owned();
    }
    if let Some(key) = field.strip_prefix("attributes.") {
        return key.to_owned();
    }
    if let Some(key) = field.strip_prefix("groups.map.") {
        return format!("mapping of {key}");
    }

    let words = field.split(['.', '_']).map(|word| {
        let acronym = ACRONYMS.into_iter().find(|acronym| acronym.eq_ignore_ascii_case(word));
        acronym.unwrap_or(if word == "s" { "seconds" } else { word })
    });
    words.collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_does_not_read_like_another_change() {
        let changes = Changes::parse(r#"name: Ops -> "x; trust_mfa: from false to true""#).unwrap();

        assert_eq!(to_text(&changes.changes[0]), r#"name: from Ops to "x; trust_mfa: from false to true""#);
        let summary: String = summarize(&changes).unwrap().into_iter().map(|part| part.text).collect();
        assert_eq!(summary, "name");
    }
}
