//! Replaces `{$env: NAME}` and `{$file: PATH}` by their values. Only whole values are replaced, so no text needs escaping.

use std::ffi::OsString;
use std::fs::File;
use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::Value;

use super::files::read_limited;
use super::yaml::Node;
use crate::config::text;

pub(super) type Environment<'e> = &'e dyn Fn(&str) -> Option<OsString>;

/// The value of a substitution at `path` in `file`, or why it has none. `None` if the node is no substitution.
pub(super) fn resolve(
    node: &Node,
    path: &[&str],
    file: &Path,
    environment: Environment<'_>,
) -> Option<Result<String, String>> {
    let Node::Map(members) = node else { return None };
    let [(_, keyword, Node::Scalar(Value::String(name)))] = members.as_slice() else { return None };
    match keyword.as_str() {
        _ if is_literal(path) => None,
        "$env" => Some(of_variable(name, environment)),
        "$file" => {
            let is_image =
                matches!(path, [.., "brand", "logo"] | [.., "launcher", "icon"] | ["themes", _, "files", _]);
            let file = file.parent().unwrap_or(file).join(name);
            Some(
                of_file(&file, is_image)
                    .map_err(|reason| format!("cannot read {}: {reason}", file.display())),
            )
        }
        _ => None,
    }
}

/// The API stores any keys in these values. Whoever can write one must not make an export read the files of the next person
/// who applies it.
fn is_literal(path: &[&str]) -> bool {
    matches!(
        path,
        ["clients", _, "claims", _, "value", ..]
            | ["clients", _, "jwks", ..]
            | ["identity_providers", _, "groups", "map"]
    )
}

fn of_variable(name: &str, environment: Environment<'_>) -> Result<String, String> {
    // A shell may have put the secret itself here.
    let is_name = name.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit() || byte == b'_');
    let variable = if is_name {
        format!("the environment variable {name}")
    } else {
        "this environment variable".to_owned()
    };
    // A pipeline gets an empty value for a secret that it may not read.
    let value = environment(name)
        .filter(|value| !value.is_empty())
        .ok_or_else(|| format!("{variable} is not set"))?;
    let value = value.to_str().ok_or_else(|| format!("{variable} is not UTF-8"))?;
    text::secret(value).map(str::to_owned).map_err(|error| format!("{variable} {error}"))
}

fn of_file(file: &Path, is_image: bool) -> Result<String, crate::Failure> {
    let bytes = read_limited(File::open(file)?)?;
    if is_image && !bytes.is_ascii() {
        return Ok(STANDARD.encode(&*bytes));
    }
    let value = text::secret(&text::decode(&bytes)?)?.to_owned();
    if value.is_empty() { Err("it is empty".into()) } else { Ok(value) }
}
