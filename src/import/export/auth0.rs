//! Files for Auth0's bulk import of users. Auth0 accepts 500 KB at a time, so they come in a tar archive.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Serialize;
use serde_json::{Map, Value, json};

use super::limits::Losses;
use super::{
    Entry, ExportedUser, Layout, MFA_REQUIRED, PASSWORD_LEFT_OUT, USER_LEFT_OUT, VALUES_LEFT_OUT, tar,
    write_json,
};
use crate::hash::{BcryptInput, Hash, Scrypt};
use crate::{EmailState, Secret, User};

/// Below 500 KB, whether a KB has 1,000 or 1,024 bytes.
const MAX_FILE_BYTES: usize = 490_000;
/// The member of `app_metadata`, and its value, by which an import knows what the other members mean.
const EXPORTED_BY: &str = "exported_by";
const PRODUCT: &str = "conclave";
/// Has a username that Auth0 rejects.
const ORIGINAL_USERNAME: &str = "original_username";
const MAX_NAME_CHARS: usize = 150;

#[derive(Default)]
pub(super) struct Archive {
    /// The unfinished array of users.
    users: Vec<u8>,
    user_files: u32,
    left_out: Vec<u8>,
    left_out_files: u32,
}

#[derive(Serialize)]
struct Profile<'a> {
    user_id: &'a str,
    email: &'a str,
    email_verified: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    username: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    given_name: Option<&'a str>,
    #[serde(skip_serializing_if = "Option::is_none")]
    family_name: Option<&'a str>,
    blocked: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    custom_password_hash: Option<Value>,
    app_metadata: Map<String, Value>,
}

impl Layout for Archive {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        let Entry::User(exported) = entry else { return };
        let Some(email) = &exported.user.email else {
            return self.leave_out(exported, "Auth0 requires an email address", out);
        };
        let mut profile = Vec::new();
        write_json(&Profile::new(exported, email), &mut profile);
        if profile.len() > MAX_FILE_BYTES {
            return self.leave_out(exported, "the user is larger than a file may be", out);
        }
        if self.users.len() + profile.len() > MAX_FILE_BYTES {
            self.append_users(out);
        }
        self.users.extend(if self.users.is_empty() { b"[\n" } else { b",\n" });
        self.users.extend(profile);
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        if !self.left_out.is_empty() {
            self.append_left_out(out);
        }
        if self.users.is_empty() {
            self.users.push(b'[');
        }
        self.append_users(out);
        out.extend(tar::END);
    }
}

impl Archive {
    fn leave_out(&mut self, exported: ExportedUser<'_>, why: &str, out: &mut Vec<u8>) {
        self.left_out.extend(format!("{USER_LEFT_OUT}: {}: {why}\n", exported.login()).bytes());
        if self.left_out.len() > MAX_FILE_BYTES {
            self.append_left_out(out);
        }
    }

    fn append_users(&mut self, out: &mut Vec<u8>) {
        self.users.extend(b"\n]\n");
        self.user_files += 1;
        tar::append(&format!("users-{:04}.json", self.user_files), &self.users, out);
        self.users.clear();
    }

    fn append_left_out(&mut self, out: &mut Vec<u8>) {
        self.left_out_files += 1;
        tar::append(&format!("left-out-{:04}.txt", self.left_out_files), &self.left_out, out);
        self.left_out.clear();
    }
}

impl<'a> Profile<'a> {
    fn new(exported: ExportedUser<'a>, email: &'a str) -> Self {
        let (user, hash) = (exported.user, exported.hash(custom_hash));
        // Auth0 adds the prefix again, so users who came from there get their old ID back.
        let old_id = user.legacy_id.as_deref().and_then(|id| id.strip_prefix("auth0|"));
        let groups = exported.permanent_groups();

        let mut losses = Losses::default();
        let username = user.name.as_deref().filter(|name| losses.keep_if(is_username(name), "username"));
        let given_name = losses.shorten(user.first_name.as_deref(), MAX_NAME_CHARS, "first_name");
        let family_name = losses.shorten(user.last_name.as_deref(), MAX_NAME_CHARS, "last_name");

        let metadata = [
            (VALUES_LEFT_OUT, losses.summarize().map(Value::String)),
            (ORIGINAL_USERNAME, user.name.as_deref().filter(|_| username.is_none()).map(Value::from)),
            ("groups", (!groups.is_empty()).then(|| json!(groups))),
            ("roles", (!user.roles.is_empty()).then(|| json!(user.roles))),
            // Nested, because Auth0 reserves names such as `email` at the top.
            ("attributes", user.attributes.as_deref().and_then(|text| serde_json::from_str(text).ok())),
            (MFA_REQUIRED, user.loses_factor.then_some(Value::Bool(true))),
            (EXPORTED_BY, Some(json!(PRODUCT))),
            (PASSWORD_LEFT_OUT, hash.as_ref().err().map(|why| json!(why))),
        ];
        Self {
            user_id: old_id.or(user.id.as_deref()).unwrap_or_default(),
            email,
            email_verified: user.email_state == EmailState::Verified,
            username,
            given_name,
            family_name,
            blocked: user.is_disabled,
            custom_password_hash: hash.ok().flatten(),
            app_metadata: metadata
                .into_iter()
                .filter_map(|(key, value)| Some((key.to_owned(), value?)))
                .chain(
                    exported
                        .losses()
                        .into_iter()
                        .map(|(mark, value)| (mark.to_owned(), Value::String(value))),
                )
                .collect(),
        }
    }
}

/// Auth0 also rejects a username that is an email address.
fn is_username(name: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_+-.@".contains(&byte))
        && name.split_once('@').is_none_or(|(_, host)| !host.contains('.'))
}

/// Reads the `app_metadata` of an export of this product back. Leaves the user as it is for any other.
pub(crate) fn read_metadata(user: &mut User, metadata: &Value) {
    if metadata.get(EXPORTED_BY).is_none_or(|product| product != PRODUCT) {
        return;
    }

    let names = |key: &str| {
        let list = metadata.get(key).and_then(Value::as_array).into_iter().flatten();
        list.filter_map(Value::as_str).map(str::to_owned).collect()
    };
    if user.name.is_none()
        && let Some(name) = metadata.get(ORIGINAL_USERNAME).and_then(Value::as_str)
    {
        user.name = Some(name.to_owned());
        user.source_login.clone_from(&user.email);
    }
    user.groups = names("groups");
    user.roles = names("roles");
    (user.unstated.groups, user.unstated.roles) = (false, false);
    user.attributes = metadata.get("attributes").map(Value::to_string);
    user.loses_factor |= metadata.get(MFA_REQUIRED) == Some(&Value::Bool(true));
}

/// Reads a `custom_password_hash` in the form in which [`custom_hash`] writes scrypt.
pub(crate) fn read_scrypt(custom: &Value) -> Option<Hash> {
    let bytes = |key: &str| STANDARD.decode(custom.get(key)?.get("value")?.as_str()?).ok();
    let number = |key: &str| u32::try_from(custom.get(key)?.as_u64()?).ok();
    let hash = Hash::Scrypt(Scrypt {
        log_n: number("cost")?.checked_ilog2()?.try_into().ok()?,
        r: number("blockSize")?,
        p: number("parallelization")?,
        salt: bytes("salt")?,
        output: Secret(bytes("hash")?),
    });
    // Another algorithm or encoding, or any further member, may mean another hash.
    (custom_hash(&hash)? == *custom).then_some(hash)
}

fn custom_hash(hash: &Hash) -> Option<Value> {
    let algorithm = match hash {
        Hash::Argon2(_) => "argon2",
        Hash::Bcrypt { input: BcryptInput::Password, .. } => "bcrypt",
        Hash::Pbkdf2 { .. } => "pbkdf2",
        Hash::Scrypt(parts) => {
            return Some(json!({
                "algorithm": "scrypt",
                "hash": {"value": STANDARD.encode(&parts.output.0), "encoding": "base64"},
                "salt": {"value": STANDARD.encode(&parts.salt), "encoding": "base64"},
                "keylen": parts.output.0.len(),
                "cost": 1_u64.checked_shl(parts.log_n.into())?,
                "blockSize": parts.r,
                "parallelization": parts.p,
            }));
        }
        Hash::Bcrypt { .. }
        | Hash::Firebase { .. }
        | Hash::ShaCrypt { .. }
        | Hash::Yescrypt { .. }
        | Hash::Wrapped { .. } => return None,
    };
    Some(json!({"algorithm": algorithm, "hash": {"value": hash.to_text(), "encoding": "utf8"}}))
}
