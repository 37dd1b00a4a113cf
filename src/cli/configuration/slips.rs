//! Finds values that are valid YAML, but not what their author meant. The cluster would accept most of them.

use serde_json::Value;

use super::yaml::Node;

/// What is wrong with the value that a file has at `path`. The text never quotes it.
pub(super) fn find(node: &Node, path: &[&str]) -> Option<&'static str> {
    let only_key = |names: &[&str]| matches!(node, Node::Map(members) if matches!(members.as_slice(), [(_, key, _)] if names.contains(&key.as_str())));
    match (path, node) {
        (["openid", "brand", "color"], Node::Scalar(Value::Null)) => {
            Some("has no value: `#` begins a comment, so put the color in quotes")
        }
        (["clients", _, "jwks"], _) if only_key(&["$env", "$file"]) => {
            Some("cannot come from `$env` or `$file`: list the public keys here")
        }
        // Otherwise the placeholder would be the secret, and the plan would hide that.
        (_, Node::Scalar(Value::String(text))) if is_secret(path) && is_placeholder(text) => Some(USE_ENV),
        _ => (is_secret(path) && only_key(&["env", "file"])).then_some(USE_ENV),
    }
}

const USE_ENV: &str =
    "looks like a placeholder, which nothing replaces: write `{$env: NAME}` or `{$file: PATH}`";

fn is_secret(path: &[&str]) -> bool {
    matches!(
        path,
        ["clients" | "identity_providers", _, "client_secret" | "private_key", ..]
            | ["provisioning", _, "token"]
            | ["webhooks" | "hooks", _, "secret"]
            | ["webhooks" | "hooks", _, "header", "value"]
            | ["sms", "authorization" | "auth_token"]
            | ["password_source", "client_secret"]
    )
}

/// The notations of shells, Helm and other configuration tools, also after a word such as `Bearer`.
fn is_placeholder(text: &str) -> bool {
    const BRACKETS: [(&str, &str); 6] =
        [("${", "}"), ("$(", ")"), ("{{", "}}"), ("@@", "@@"), ("##", "##"), ("<", ">")];
    let is_variable = |word: &str| {
        word.strip_prefix('$')
            .is_some_and(|name| name.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_'))
    };
    [text.trim(), text.trim().split_once(' ').map_or("", |(_, rest)| rest)].into_iter().any(|value| {
        is_variable(value)
            || BRACKETS.iter().any(|(open, close)| value.starts_with(open) && value.ends_with(close))
    })
}
