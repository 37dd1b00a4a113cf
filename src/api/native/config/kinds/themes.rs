//! The section `themes`.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::{Value, json};
use utoipa::ToSchema;

use crate::app::record::hex;
use crate::domain::authority::permission;
use crate::domain::configuration::Object;
use crate::domain::openid::theme::{self, FileName, ThemeCommand, ThemeFile, ThemeName};
use crate::domain::{Action, Rejection};
use crate::http::problem::Problem;
use crate::native::config::entry::{Entry, Item, into_fields, parse, without};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::themes::{ThemeSettings, decode_file};

pub(super) struct Themes;

#[derive(Deserialize, ToSchema)]
struct ThemeFiles {
    /// Its images and fonts by name, each in base64 or as `$file`. An export has `sha256:HASH`, which keeps the stored file.
    /// Without this field, the files stay as they are.
    files: Option<BTreeMap<String, String>>,
}

/// The files of an account would not fit into a configuration, and a plan would print them.
const HASH_PREFIX: &str = "sha256:";

impl Kind for Themes {
    fn section(&self) -> Section {
        Section {
            name: "themes",
            about: "The themes of the hosted pages, by name.",
            is_single: false,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ThemeSettings>().and::<ThemeFiles>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::Theme(_))
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        for one in theme::list(scope.rows, scope.account)?.into_iter().map(|row| row.value) {
            let mut fields =
                into_fields(json!(ThemeSettings::new(theme::read_design(scope.rows, scope.account, &one)?)));
            let files =
                one.files.iter().map(|(name, file)| (name.to_string(), Value::from(write_hash(file))));
            fields.insert("files".to_owned(), Value::Object(files.collect()));

            let object = Some(Object::Theme(one.name.clone()));
            entries.push(Entry::new(one.name.as_str(), object, Value::Object(fields), &json!({"files": {}})));
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let name = ThemeName::parse(item.name)?;
        let ThemeFiles { files } = item.parse()?;
        let settings: ThemeSettings = parse(&without(item.fields.clone(), &["files"]))?;
        let mut unlisted =
            theme::find(scope.rows, scope.account, &name)?.map_or_default(|row| row.value.files);

        let mut commands = Vec::new();
        for (file, content) in files.iter().flatten() {
            let field = format!("files.{file}");
            let file = FileName::parse(file)?;
            let stored = unlisted.remove(&file);
            if let Some(bytes) = read_if_changed(content, stored, &field)? {
                commands.push(ThemeCommand::PutFile { theme: name.clone(), file, bytes });
            }
        }
        commands.push(ThemeCommand::Set { theme: name.clone(), design: Box::new(settings.parse()?) });
        let deleted = unlisted.into_keys().filter(|_| files.is_some());
        commands.extend(deleted.map(|file| ThemeCommand::DeleteFile { theme: name.clone(), file }));

        Ok(commands.into_iter().map(Action::Theme).collect::<Vec<_>>().into())
    }
}

/// Only changed files travel in the command, which has room for about one of the largest size.
fn read_if_changed(
    content: &str,
    stored: Option<ThemeFile>,
    field: &str,
) -> Result<Option<Vec<u8>>, Rejection> {
    if stored.is_some_and(|stored| write_hash(&stored) == content) {
        return Ok(None);
    }
    if content.starts_with(HASH_PREFIX) {
        return Err(Rejection::invalid(
            field,
            "has the hash of a file that this theme lacks: give the file itself, with `$file`",
        ));
    }

    let bytes = decode_file(content, field)?;
    match ThemeFile::describe(&bytes) {
        Ok(new) => Ok((stored != Some(new)).then_some(bytes)),
        Err(Rejection::Invalid { rule, .. }) => Err(Rejection::invalid(field, &rule)),
        Err(other) => Err(other),
    }
}

fn write_hash(file: &ThemeFile) -> String {
    format!("{HASH_PREFIX}{}", hex(&file.digest))
}
