//! SSH public keys: the attribute `sshPublicKey`, a string or a list of strings. Whoever has the private key signs in to hosts as
//! the user.

use super::{Cause, Revocation};
use crate::user::attributes::{self, Attributes};
use crate::{Context, Principal, Rejection, UserId, audit, level};

pub const KEY: &str = "sshPublicKey";

const ALGORITHMS: [&str; 7] = [
    "ssh-ed25519",
    "ssh-rsa",
    "ecdsa-sha2-nistp256",
    "ecdsa-sha2-nistp384",
    "ecdsa-sha2-nistp521",
    "sk-ssh-ed25519@openssh.com",
    "sk-ecdsa-sha2-nistp256@openssh.com",
];

/// A line of `authorized_keys` without options.
#[derive(Clone, Copy)]
pub(crate) struct SshKey<'a> {
    pub(crate) line: &'a str,
    /// The key itself, in Base64. Another comment does not make another key.
    blob: &'a str,
}

impl<'a> SshKey<'a> {
    /// Reads a JSON string up to its first escape, so that no value can add a second line.
    fn parse(json: &'a str) -> Option<Self> {
        let line = attributes::unquote(json)?.split('\\').next()?.trim();
        let mut fields = line.split(' ');
        let algorithm = fields.next()?;
        let blob = fields.next()?;

        let digits = blob.trim_end_matches('=');
        let is_base64 = blob.len().is_multiple_of(4)
            && digits.bytes().all(|byte| byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/'));
        // The key starts with the length of its algorithm's name, in four bytes.
        let is_key = ALGORITHMS.contains(&algorithm) && is_base64 && blob.starts_with("AAAA");
        (is_key && !line.contains(char::is_control)).then_some(Self { line, blob })
    }

    fn is_among(&self, keys: &[SshKey<'_>]) -> bool {
        keys.iter().any(|other| other.blob == self.blob)
    }
}

/// The valid keys, each once.
pub(crate) fn list(attributes: &Attributes) -> Vec<SshKey<'_>> {
    let items = attributes.member(KEY).map_or_default(attributes::items);

    let mut keys = Vec::new();
    for key in items.into_iter().filter_map(SshKey::parse) {
        if !key.is_among(&keys) {
            keys.push(key);
        }
    }
    keys
}

/// Whether the user has a key that counts as a credential.
pub(crate) fn has_any(context: &Context<'_>, user: UserId) -> Result<bool, Rejection> {
    Ok(context.level >= level::POSIX_ATTRIBUTES
        && !list(&attributes::of(context.rows, context.account, user)?).is_empty())
}

/// Whether `after` has a key that `before` lacks.
pub(super) fn is_added(before: &Attributes, after: &Attributes) -> bool {
    let known = list(before);
    list(after).iter().any(|key| !key.is_among(&known))
}

/// The attributes without the keys that `other` lacks. Values that are no keys stay.
pub(crate) fn keep_shared(attributes: &Attributes, other: &Attributes) -> Result<Attributes, Rejection> {
    if !is_added(other, attributes) {
        return Ok(attributes.clone());
    }

    let shared = list(other);
    retain(attributes, |key| key.is_among(&shared))
}

/// The attributes without the keys that were revoked between `before` and `after`.
pub(crate) fn drop_revoked(
    attributes: &Attributes,
    before: &Attributes,
    after: &Attributes,
) -> Result<Attributes, Rejection> {
    if !is_added(after, before) {
        return Ok(attributes.clone());
    }

    let (before, after) = (list(before), list(after));
    retain(attributes, |key| !key.is_among(&before) || key.is_among(&after))
}

fn retain(attributes: &Attributes, keeps: impl Fn(&SshKey<'_>) -> bool) -> Result<Attributes, Rejection> {
    let mut items = attributes.member(KEY).map_or_default(attributes::items);
    items.retain(|item| SshKey::parse(item).is_none_or(|key| keeps(&key)));

    let rest = (!items.is_empty()).then(|| format!("[{}]", items.join(",")));
    attributes.with_member(KEY, rest.as_deref())
}

pub(super) fn revoke_all(context: &mut Context<'_>, revocation: &Revocation) -> Result<(), Rejection> {
    let user = revocation.user();
    // A deleted user loses all attributes anyway.
    if revocation.cause() == Cause::UserDeleted || !has_any(context, user)? {
        return Ok(());
    }

    let before = attributes::of(context.rows, context.account, user)?;
    attributes::replace(context, user, &keep_shared(&before, &Attributes::default())?)?;

    let target = Principal::User(user).to_string();
    audit::append_beside(context, "user.set-attributes", target, &format!("attributes.{KEY}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with(value: &str) -> Attributes {
        Attributes::new(format!(r#"{{"a":1,"sshPublicKey":{value},"z":[2]}}"#)).unwrap()
    }

    fn lines(value: &str) -> Vec<String> {
        list(&with(value)).iter().map(|key| key.line.to_owned()).collect()
    }

    #[test]
    fn a_key_is_one_line_without_options() {
        assert_eq!(lines(r#""ssh-ed25519 AAAAC3Nz ann, at home\n""#), ["ssh-ed25519 AAAAC3Nz ann, at home"]);
        assert_eq!(lines(r#""ssh-rsa AAAAB3Nz\nssh-rsa AAAAB3N1""#), ["ssh-rsa AAAAB3Nz"]);
        assert_eq!(
            lines(r#"["ssh-rsa AAAAB3Nz a",7,"ssh-rsa AAAAB3Nz b",["x"],"ssh-rsa AAAAB3N="]"#),
            ["ssh-rsa AAAAB3Nz a", "ssh-rsa AAAAB3N="]
        );

        for value in [
            r#""restrict ssh-rsa AAAAB3Nz""#,
            r#""ssh-dss AAAAB3Nz""#,
            r#""ssh-rsa AAAA!3Nz""#,
            r#""ssh-rsa""#,
            "[]",
        ] {
            assert!(lines(value).is_empty(), "{value}");
        }
    }

    #[test]
    fn a_key_that_was_revoked_meanwhile_is_dropped() {
        let before = with(r#"["ssh-rsa AAAAB3N1","ssh-rsa AAAAB3N2"]"#);
        let after = with(r#"["ssh-rsa AAAAB3N2"]"#);
        let all = with(r#"["ssh-rsa AAAAB3N1","ssh-rsa AAAAB3N2","ssh-rsa AAAAB3N3"]"#);

        assert_eq!(
            drop_revoked(&all, &before, &after),
            Ok(with(r#"["ssh-rsa AAAAB3N2","ssh-rsa AAAAB3N3"]"#))
        );
    }

    #[test]
    fn only_keys_are_removed_and_a_comment_makes_no_new_key() {
        let both = with(r#"["ssh-rsa AAAAB3Nz old","note","ssh-rsa AAAAB3N1"]"#);
        let one = with(r#""ssh-rsa AAAAB3Nz new""#);

        assert!(is_added(&one, &both) && !is_added(&both, &one));
        assert_eq!(keep_shared(&both, &one), Ok(with(r#"["ssh-rsa AAAAB3Nz old","note"]"#)));
        assert_eq!(keep_shared(&one, &both), Ok(one.clone()));
        assert_eq!(keep_shared(&one, &Attributes::default()).unwrap().as_str(), r#"{"a":1,"z":[2]}"#);
    }
}
