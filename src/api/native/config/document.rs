//! The outline of a configuration: its version, its name, and its sections with their objects.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use conclave_cluster::state::View;
use serde_json::Value;

use super::ExportQuery;
use super::blame::{Mistake, Suspect};
use super::entry::Fields;
use super::kind::{Kind, Scope};
use super::kinds::KINDS;
use crate::app::{App, Caller};
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::{Label, Rejection};
use crate::http::problem::Problem;

pub(super) const VERSION: u64 = 1;
pub(super) const NAME_PATTERN: &str = "^[A-Za-z0-9_.-]{1,64}$";
pub(super) const DEFAULT_NAME: &str = "default";

/// An object as it is listed.
pub(super) struct Listed<'c> {
    pub(super) name: &'c str,
    /// `None` once it is clear that the object cannot be written.
    pub(super) fields: Option<Suspect<'c>>,
}

/// An object that a configuration has applied.
pub struct OwnedObject {
    pub name: String,
    pub object: Object,
}

/// The configuration in `rows`. The permissions are those in `now`.
pub fn export(
    app: &App,
    caller: &Caller,
    (now, rows): (&View, &View),
    query: &ExportQuery,
) -> Result<Fields, Problem> {
    let name = query.name.as_deref();
    let configuration = &parse_name(name.unwrap_or(DEFAULT_NAME))?;
    let scope = Scope {
        app,
        rows,
        account: caller.account(),
        now: app.now(rows),
        configuration,
        caller: caller.principal(),
    };
    let mut config = Fields::from_iter([("version".to_owned(), VERSION.into())]);
    config.extend(name.map(|name| ("name".to_owned(), name.into())));
    for kind in KINDS {
        match may_read(caller, now, kind) {
            // An auditor must be able to export. Such a section is one object, which nothing refers to or prunes.
            Err(Rejection::Forbidden(missing)) if missing == permission::EVERYTHING => continue,
            other => other?,
        }
        let entries = scope.entries(kind)?.into_values();
        let content: Fields = if kind.section().is_single {
            let keys = if query.all_settings == Some(true) { kind.optional_keys() } else { Vec::new() };
            keys.into_iter()
                .map(|key| (key, Value::Null))
                .chain(entries.flat_map(|entry| entry.exported))
                .collect()
        } else {
            entries.map(|entry| (entry.name, entry.exported.into())).collect()
        };
        if !content.is_empty() {
            config.insert(kind.section().name.to_owned(), content.into());
        }
    }
    Ok(config)
}

/// The objects of each configuration, as far as the caller may read them.
pub fn list_owned(
    app: &App,
    caller: &Caller,
    rows: &View,
) -> Result<BTreeMap<Label, Vec<OwnedObject>>, Problem> {
    let configuration = &parse_name(DEFAULT_NAME)?;
    let scope = Scope {
        app,
        rows,
        account: caller.account(),
        now: app.now(rows),
        configuration,
        caller: caller.principal(),
    };
    let mut owned: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for kind in KINDS.into_iter().filter(|kind| may_read(caller, rows, *kind).is_ok()) {
        for entry in scope.entries(kind)?.into_values() {
            if let Some(object) = entry.object
                && let Some(owner) = scope.owner_of(&object)?
            {
                owned.entry(owner).or_default().push(OwnedObject { name: entry.name, object });
            }
        }
    }
    Ok(owned)
}

pub(super) fn may_read(caller: &Caller, rows: &View, kind: &dyn Kind) -> Result<(), Rejection> {
    kind.section().permissions.iter().try_for_each(|permission| caller.require(rows, permission))
}

/// Checks the keys at the top, and returns the name of the configuration.
pub(super) fn read_head(config: &Fields, mistakes: &mut Vec<Mistake>) -> Result<Label, Rejection> {
    let known = [&["version", "name"], KINDS.map(|kind| kind.section().name).as_slice()].concat();
    for key in config.keys().filter(|key| !known.contains(&key.as_str()) && *key != "$schema") {
        let detail = match key.as_str() {
            "users" => "a configuration has no users: invite, import or provision them".to_owned(),
            "applications" => "is not a known section: did you mean `clients`?".to_owned(),
            _ => unknown("section", key, &known),
        };
        mistakes.push(mistake(key, detail));
    }
    if config.get("version").and_then(Value::as_u64) != Some(VERSION) {
        mistakes.push(mistake("version", format!("a configuration requires `version: {VERSION}`")));
    }
    let name = config.get("name").map_or(DEFAULT_NAME, |name| name.as_str().unwrap_or_default());
    parse_name(name).or_else(|_| {
        mistakes.push(mistake("name", NAME_RULE));
        parse_name(DEFAULT_NAME)
    })
}

/// The objects of a section, by [`Kind::key`].
pub(super) fn read_section<'c>(
    kind: &dyn Kind,
    content: &'c Value,
    mistakes: &mut Vec<Mistake>,
) -> BTreeMap<String, Listed<'c>> {
    let (section, schema) = (kind.section(), kind.schema());
    let objects: Vec<(&str, &Value)> = if section.is_single {
        vec![("", content)]
    } else if let Some(objects) = as_fields(content) {
        objects.iter().map(|(name, object)| (name.as_str(), object)).collect()
    } else {
        mistakes.push(mistake(section.name, "must be a map from names to objects"));
        Vec::new()
    };
    let (known, mut listed) = (schema.field_names(), BTreeMap::<String, Listed<'c>>::new());
    for (name, object) in objects {
        let path = path_of(section.name, name);
        if let Some(other) = listed.get(&kind.key(name)) {
            mistakes.push(mistake(&path, format!("is the same object as `{}`", other.name)));
            continue;
        }
        let original = as_fields(object).unwrap_or_else(|| {
            mistakes.push(mistake(&path, "must be a map of fields"));
            &NO_FIELDS
        });
        let mut fields = Fields::new();
        for (field, value) in original {
            if let Some((name, _)) = field.split_once(':') {
                // The rest may be a secret.
                mistakes.push(mistake(&format!("{path}.{name}"), "requires a space after its colon"));
            } else if !known.contains(&field.as_str()) {
                mistakes.push(mistake(&format!("{path}.{field}"), unknown("field", field, &known)));
            } else if let ("description", Value::String(text)) = (field.as_str(), value) {
                // A folded text in YAML ends with a line break.
                fields.insert(field.clone(), text.trim_end_matches('\n').into());
            } else if let Some(rule) = kind.reject_null(field).filter(|_| value.is_null()) {
                mistakes.push(mistake(&format!("{path}.{field}"), rule));
            } else if section.is_single || !value.is_null() {
                fields.insert(field.clone(), value.clone());
            }
        }
        listed.insert(kind.key(name), Listed { name, fields: Some(Suspect::new(path, original, fields)) });
    }
    listed
}

pub(super) fn path_of(section: &str, name: &str) -> String {
    if name.is_empty() { section.to_owned() } else { format!("{section}.{name}") }
}

pub(super) fn mistake(path: &str, detail: impl Into<String>) -> Mistake {
    Mistake { path: path.to_owned(), detail: detail.into() }
}

static NO_FIELDS: LazyLock<Fields> = LazyLock::new(Fields::new);

/// In YAML, a key with nothing below it is `null`.
fn as_fields(value: &Value) -> Option<&Fields> {
    if value.is_null() { Some(&NO_FIELDS) } else { value.as_object() }
}

const NAME_RULE: &str = "must have 1 to 64 ASCII letters, digits and `_ . -`";

fn parse_name(text: &str) -> Result<Label, Rejection> {
    let is_plain = text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-".contains(&byte));
    if is_plain && (1..=64).contains(&text.len()) {
        Label::parse(text)
    } else {
        Err(Rejection::invalid("name", NAME_RULE))
    }
}

fn unknown(noun: &str, name: &str, known: &[&str]) -> String {
    let name: String = name.chars().take(64).flat_map(char::to_lowercase).collect();
    let scored = known.iter().map(|one| (strsim::jaro(&name, one), one));
    match scored.max_by(|one, other| one.0.total_cmp(&other.0)) {
        Some((score, nearest)) if score > 0.8 => format!("is not a known {noun}: did you mean `{nearest}`?"),
        Some(_) | None if known.len() > 12 => format!("is not a known {noun}"),
        Some(_) | None => format!("is not a known {noun} (known: {})", known.join(", ")),
    }
}
