//! Collects the values from flags, environment and file.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use super::older::Older;
use super::table::{PREFIX, RENAMED, SETTINGS, variable_of};
use super::{ConfigError, Origin, text};
use crate::secret::Secret;

/// Names the settings file, so it is not a setting itself.
const CONFIG_VARIABLE: &str = "CONCLAVE_CONFIG";

/// The first line of the configuration files of `conclave dev`.
pub const DEV_HEADER: &str = "# Written by `conclave dev` at each start.";

/// The settings file that the environment names, if any. Its value is read like those of settings.
///
/// # Errors
/// When the name contains a control character.
pub fn file_of_environment() -> Result<Option<PathBuf>, ConfigError> {
    let Some(value) = std::env::var_os(CONFIG_VARIABLE) else { return Ok(None) };
    // File names need not be UTF-8.
    let Some(text) = value.to_str() else { return Ok(Some(PathBuf::from(value))) };
    match text::value(text) {
        Ok("") => Ok(None),
        Ok(path) => Ok(Some(PathBuf::from(path))),
        Err(error) => {
            let origin = Origin::Variable(CONFIG_VARIABLE.to_owned());
            Err(ConfigError::Bad { name: "config", origin, problem: error.to_string() })
        }
    }
}

/// Values from the command line.
#[derive(Clone, Debug, Default)]
pub struct Flags(Vec<(&'static str, Vec<String>)>);

impl Flags {
    /// Sets one of [`SETTINGS`] if there is a value. The name may be the present or an earlier one.
    #[must_use]
    pub fn with(mut self, name: &'static str, value: Option<impl Into<String>>) -> Self {
        self.0.extend(value.map(|value| (name, vec![value.into()])));
        self
    }

    /// Sets a list if it is not empty.
    #[must_use]
    pub fn with_list(mut self, name: &'static str, values: Vec<String>) -> Self {
        if !values.is_empty() {
            self.0.push((name, values));
        }
        self
    }
}

/// A value before its type is known. A single text can also be a list, separated by commas.
pub(super) enum RawValue {
    One(String),
    Many(Vec<String>),
}

impl RawValue {
    /// The text that is compared with the value of another name: without surrounding white space and quotes.
    fn compared(&self) -> String {
        let text = match self {
            Self::One(text) => text.clone(),
            Self::Many(texts) => texts.join(","),
        };
        text::bare(&text).to_owned()
    }
}

pub(super) type Values = BTreeMap<&'static str, (RawValue, Origin)>;

/// What all sources say together.
pub(super) struct Gathered {
    /// The value with the highest precedence for each setting.
    pub(super) values: Values,
    pub(super) notices: Vec<String>,
    pub(super) overrides: Vec<String>,
    pub(super) is_dev: bool,
}

pub(super) fn gather(
    flags: Flags,
    file: Option<&Path>,
    environment: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<Gathered, ConfigError> {
    let mut values = Values::new();
    let mut is_dev = false;
    if let Some(path) = file {
        let text =
            text::read(path).map_err(|source| ConfigError::Unreadable { path: path.to_owned(), source })?;
        from_text(path, &text, &mut values)?;
        is_dev = text.starts_with(DEV_HEADER);
    }
    let in_file: Vec<_> =
        values.iter().map(|(name, (value, _))| (*name, Zeroizing::new(value.compared()))).collect();

    let (mut stronger, older, mut notices) = from_environment(environment)?;
    let flags = flags.0.into_iter().map(|(name, given)| (name, (RawValue::Many(given), Origin::Flag)));
    let mut flags: Values = flags.collect();
    rename(&mut flags)?;
    stronger.extend(flags);
    // Our own name has a higher precedence than that of another system.
    notices.extend(older.settle(&mut values, &stronger)?);
    values.extend(stronger);

    let overrides =
        in_file.iter().filter_map(|(name, value)| describe_override(name, value, &values)).collect();
    Ok(Gathered { values, notices, overrides, is_dev })
}

/// Names a value of the file that is not in effect. Quotes neither value: one that is never parsed may hold a secret.
fn describe_override(name: &str, in_file: &str, values: &Values) -> Option<String> {
    let (value, origin) = values.get(name)?;
    let value = Zeroizing::new(value.compared());
    // The systemd unit passes a copy of the file's key file in this way.
    let is_credential = name == "key_file" && value.starts_with("/run/credentials/");

    let is_overridden = !in_file.is_empty() && in_file != value.as_str() && !is_credential;
    is_overridden.then(|| format!("{name} in the configuration file is overridden by the value {origin}"))
}

/// Reads the text of a configuration file; `path` is for error messages.
pub(super) fn from_text(path: &Path, text: &str, values: &mut Values) -> Result<(), ConfigError> {
    let table: toml::Table = text.parse().map_err(|error: toml::de::Error| {
        let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
        let line = before.matches('\n').count() + 1;
        let is_typeset = |c: &char| matches!(c, '“' | '”' | '„' | '‘' | '’' | '\u{a0}' | '\u{200b}');
        let problem = match text.lines().nth(line - 1).unwrap_or_default().chars().find(is_typeset) {
            Some(c) => format!(
                "a typographic quote or space (U+{:04X}): use plain quotes (\") and spaces",
                u32::from(c)
            ),
            // The error itself would show the line.
            None => error.message().to_owned(),
        };
        ConfigError::Syntax { path: path.to_owned(), line, problem }
    })?;
    for (key, value) in table {
        let origin = Origin::File(path.to_owned());
        let name = known(&key).ok_or_else(|| unknown(&key, &key, origin.clone()))?;
        let given = from_toml(value).ok_or_else(|| ConfigError::Bad {
            name,
            origin: origin.clone(),
            problem: "must be a string, a number, true, false, or a list of strings".to_owned(),
        })?;
        values.insert(name, (given, origin));
    }
    rename(values)
}

fn from_toml(value: toml::Value) -> Option<RawValue> {
    match value {
        toml::Value::String(text) => Some(RawValue::One(text)),
        toml::Value::Integer(number) => Some(RawValue::One(number.to_string())),
        toml::Value::Float(number) => Some(RawValue::One(number.to_string())),
        toml::Value::Boolean(truth) => Some(RawValue::One(truth.to_string())),
        toml::Value::Array(items) => items
            .into_iter()
            .map(|item| item.as_str().map(str::to_owned))
            .collect::<Option<Vec<_>>>()
            .map(RawValue::Many),
        toml::Value::Datetime(_) | toml::Value::Table(_) => None,
    }
}

fn from_environment(
    environment: impl IntoIterator<Item = (OsString, OsString)>,
) -> Result<(Values, Older, Vec<String>), ConfigError> {
    let (mut own, mut older, mut notices) = (Values::new(), Older::default(), Vec::new());
    for (variable, value) in environment {
        let Some(variable) = variable.to_str() else { continue };
        let old = Older::known(variable);
        let Some(key) = old.or_else(|| variable.strip_prefix(PREFIX)) else {
            notices.extend(meant(variable).map(|known| {
                format!("the environment variable {variable} has no effect: the setting is {known}")
            }));
            continue;
        };
        if variable == CONFIG_VARIABLE || (old.is_none() && is_service_link(variable)) {
            continue;
        }
        let origin = Origin::Variable(variable.to_owned());
        let key = key.to_ascii_lowercase();
        let name = match old {
            Some(name) => name,
            None => known(&key).ok_or_else(|| unknown(variable, &key, origin.clone()))?,
        };
        let Ok(value) = value.into_string() else {
            return Err(ConfigError::Bad { name, origin, problem: "is not UTF-8".to_owned() });
        };
        if old.is_some() {
            older.set(name, value);
        } else {
            own.insert(name, (RawValue::One(value), origin));
        }
    }
    rename(&mut own)?;
    Ok((own, older, notices))
}

/// `jwt_secret` as it was given, if reading it removes something; then a notice says so.
pub(super) fn untrimmed_jwt_secret(values: &Values, notices: &mut Vec<String>) -> Option<Secret<String>> {
    let given = match &values.get("jwt_secret")?.0 {
        RawValue::One(text) => text,
        RawValue::Many(texts) => texts.first()?,
    };
    text::secret(given).ok().filter(|trimmed| !trimmed.is_empty() && *trimmed != given.as_str())?;
    notices.push(
        "a line ending or byte-order mark was removed from jwt_secret: tokens are signed without it, and accepted with or \
         without it. Services that verify tokens must use the secret without it"
            .to_owned(),
    );
    Some(Secret::new(given.clone()))
}

/// The data folder that the container image and the systemd unit set in the environment.
const SHIPPED_DATA_DIR: &str = "/var/lib/conclave/data";

/// Replaces earlier names by the present ones, among the values from one place.
fn rename(values: &mut Values) -> Result<(), ConfigError> {
    for (earlier, name) in RENAMED {
        let Some((given, origin)) = values.remove(earlier) else { continue };
        let value = given.compared();
        // The shipped value has the lower precedence, so that containers and units can override it by either name.
        let is_shipped = |other: &str| matches!(origin, Origin::Variable(_)) && other == SHIPPED_DATA_DIR;
        match values.get(name).map(|(other, _)| other.compared()) {
            // An empty value means that it is not set.
            Some(other) if value.is_empty() || value == other => {}
            Some(other) if !other.is_empty() && is_shipped(&value) => {}
            Some(other) if !other.is_empty() && !is_shipped(&other) => {
                let [earlier, present] = [earlier, name].map(|name| written(name, &origin));
                let problem = format!("{earlier} and {present} mean the same setting: keep {present}");
                return Err(ConfigError::Bad { name, origin, problem });
            }
            Some(_) | None => drop(values.insert(name, (given, origin))),
        }
    }
    Ok(())
}

/// The name of a setting in the spelling of this place.
fn written(name: &str, place: &Origin) -> String {
    match place {
        Origin::Flag => format!("--{}", name.replace('_', "-")),
        Origin::Variable(_) => variable_of(name),
        Origin::File(_) | Origin::Default => name.to_owned(),
    }
}

/// Returns our variable that a similar name probably means. Other programs may use `DATA`, `DATA_DIR` and other names
/// of one word.
fn meant(variable: &str) -> Option<String> {
    let is_like = |name: &str| {
        let is_bare = name.contains('_') && name != "data_dir" && variable.eq_ignore_ascii_case(name);
        is_bare || (variable.starts_with("CON") && strsim::levenshtein(variable, &variable_of(name)) <= 2)
    };
    names().find(|(name, _)| is_like(name)).map(|(_, present)| variable_of(present))
}

/// Kubernetes sets such variables in every container if a service is named `conclave…`.
fn is_service_link(variable: &str) -> bool {
    let has_port = |after: &str| {
        let number = after.split('_').next().unwrap_or_default();
        after.is_empty() || number.parse::<u16>().is_ok()
    };
    variable.ends_with("_SERVICE_HOST")
        || variable.contains("_SERVICE_PORT")
        || variable.split_once("_PORT").is_some_and(|(_, after)| has_port(after.trim_start_matches('_')))
}

/// Returns each accepted name, with the present name of its setting.
fn names() -> impl Iterator<Item = (&'static str, &'static str)> {
    SETTINGS.iter().map(|setting| (setting.name, setting.name)).chain(RENAMED)
}

fn known(key: &str) -> Option<&'static str> {
    names().map(|(name, _)| name).find(|name| *name == key)
}

fn unknown(given: &str, key: &str, origin: Origin) -> ConfigError {
    // Names in a file are often written as in the environment.
    let key = key.to_ascii_lowercase().replace('-', "_");
    let key = key.strip_prefix("conclave_").unwrap_or(&key);
    let likeness = |name: &str| strsim::damerau_levenshtein(name, key);
    let nearest = names().min_by_key(|(name, _)| likeness(name));
    // If half of a name differs, it is not a misspelling.
    let nearest = nearest.filter(|(name, _)| likeness(name) <= name.len() / 2).map(|(_, present)| present);
    // A name may be a misplaced secret, so a long one is truncated.
    ConfigError::Unknown { name: given.chars().take(64).collect(), origin, nearest }
}
