//! LDIF (RFC 2849) that `slapadd` loads with the schemas `core`, `cosine` and `inetorgperson`.

pub(crate) mod names;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};

use super::{
    Entry, ExportedUser, LDIF_GROUP_NAME, Layout, MFA_REQUIRED, Member, PASSWORD_LEFT_OUT, Settings,
};
use crate::EmailState;
use crate::hash::{BcryptInput, Hash, Prf};

pub(super) const END: &str = "\n# End of the export.\n";

/// The DNS name that the directory's suffix is made of: `example.com` for `dc=example,dc=com`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Domain(String);

impl Domain {
    pub fn parse(text: &str) -> Option<Self> {
        let is_label = |label: &str| {
            !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
        };
        (text.len() <= 253 && text.split('.').all(is_label)).then(|| Self(text.to_owned()))
    }
}

impl Default for Domain {
    fn default() -> Self {
        Self("example.com".to_owned())
    }
}

pub(super) struct Directory {
    suffix: String,
    renamed_groups: BTreeMap<String, String>,
    /// Whether the last entry is a group without a member so far.
    needs_member: bool,
}

impl Directory {
    pub(super) fn begin(settings: &Settings, out: &mut Vec<u8>) -> Self {
        let Domain(domain) = &settings.ldap_domain;
        let suffix = format!("dc={}", domain.replace('.', ",dc="));
        line("dn", &suffix, out);
        line("objectClass", "dcObject", out);
        line("objectClass", "organization", out);
        line("dc", domain.split('.').next().unwrap_or_default(), out);
        line("o", domain, out);
        let mut directory =
            Self { suffix, renamed_groups: names::rename_groups(&settings.group_names), needs_member: false };
        for unit in ["people", "groups"] {
            directory.open(&format!("ou={unit},{}", directory.suffix), "organizationalUnit", out);
            line("ou", unit, out);
        }
        directory
    }

    fn open(&mut self, dn: &str, class: &str, out: &mut Vec<u8>) {
        self.close(out);
        out.push(b'\n');
        line("dn", dn, out);
        line("objectClass", class, out);
    }

    /// The schema requires a member. The empty DN is the usual placeholder.
    fn close(&mut self, out: &mut Vec<u8>) {
        if std::mem::take(&mut self.needs_member) {
            out.extend(b"member:\n");
        }
    }

    fn dn(&self, member: Member<'_>) -> String {
        match member {
            Member::User(login) => format!(
                "uid={},ou=people,{}",
                escape(names::find_alias(login).as_deref().unwrap_or(login)),
                self.suffix
            ),
            Member::Group(name) => format!(
                "cn={},ou=groups,{}",
                escape(self.renamed_groups.get(name).map_or(name, String::as_str)),
                self.suffix
            ),
        }
    }

    fn user(&mut self, exported: ExportedUser<'_>, out: &mut Vec<u8>) {
        let user = exported.user;
        // Applications trust `mail` and `uid`, and a claimed address may be somebody else's.
        let email = user.email.as_deref().filter(|_| user.email_state != EmailState::Claimed);
        let login = user.name.as_deref().or(email).or(user.id.as_deref()).unwrap_or_default();
        self.open(&self.dn(Member::User(login)), "inetOrgPerson", out);
        let (first, last) = (filled(user.first_name.as_deref()), filled(user.last_name.as_deref()));
        let full = first.into_iter().chain(last).collect::<Vec<_>>().join(" ");
        // These schemas cannot disable a user, so only the missing password keeps the user out.
        let hash = if user.is_disabled && user.password.is_some() {
            Err("disabled")
        } else {
            exported.hash(user_password)
        };
        let alias = names::find_alias(login);
        let attributes = [
            ("uid", Some(login)),
            ("uid", alias.as_deref()),
            ("cn", filled(Some(&full)).or(Some(login))),
            ("sn", last.or(Some(login))),
            ("givenName", first),
            ("mail", email),
            ("preferredLanguage", user.language.as_deref()),
            ("employeeType", user.is_disabled.then_some("disabled")),
            ("employeeType", user.loses_factor.then_some(MFA_REQUIRED)),
            ("entryUUID", user.id.as_deref()),
            ("userPassword", hash.as_ref().ok().and_then(Option::as_deref)),
        ];
        for (name, value) in attributes {
            if let Some(value) = value {
                line(name, value, out);
            }
        }
        for (mark, value) in exported.losses() {
            line("employeeType", &format!("{mark} {value}"), out);
        }
        if let Err(why) = hash {
            out.extend(format!("# {PASSWORD_LEFT_OUT}: {why}\n").bytes());
        }
    }
}

impl Layout for Directory {
    fn write(&mut self, entry: Entry<'_>, out: &mut Vec<u8>) {
        match entry {
            Entry::Group(group) => {
                self.open(&self.dn(Member::Group(&group.name)), "groupOfNames", out);
                let new_name = self.renamed_groups.get(&group.name);
                line("cn", new_name.unwrap_or(&group.name), out);
                if let Some(text) = filled(group.description.as_deref()) {
                    line("description", text, out);
                }
                if new_name.is_some() {
                    line("description", &format!("{LDIF_GROUP_NAME}{}", group.name), out);
                }
                self.needs_member = true;
            }
            Entry::Member(member) => {
                line("member", &self.dn(member), out);
                self.needs_member = false;
            }
            Entry::User(user) => self.user(user, out),
            Entry::Role(_)
            | Entry::Client(_)
            | Entry::HashKey(_)
            | Entry::Organization(_)
            | Entry::Membership(_)
            | Entry::Condition(_)
            | Entry::Binding(_) => {}
        }
    }

    fn finish(&mut self, out: &mut Vec<u8>) {
        self.close(out);
        out.extend(END.bytes());
    }
}

/// LDAP has no empty values.
fn filled(text: Option<&str>) -> Option<&str> {
    text.filter(|text| !text.trim().is_empty())
}

fn line(name: &str, value: &str, out: &mut Vec<u8>) {
    let is_safe = value.bytes().all(|byte| (b' '..=b'~').contains(&byte))
        && !value.starts_with([' ', ':', '<'])
        && !value.ends_with(' ');
    let line =
        if is_safe { format!("{name}: {value}\n") } else { format!("{name}:: {}\n", STANDARD.encode(value)) };
    out.extend(line.bytes());
}

/// A value in a DN (RFC 4514).
fn escape(value: &str) -> String {
    let mut escaped = String::new();
    for (at, letter) in value.char_indices() {
        let is_at_edge = letter == ' ' && (at == 0 || at + 1 == value.len());
        if is_at_edge || letter.is_ascii_control() || "\"#+,;<=>\\".contains(letter) {
            let _ = write!(escaped, "\\{:02X}", u32::from(letter));
        } else {
            escaped.push(letter);
        }
    }
    escaped
}

fn user_password(hash: &Hash) -> Option<String> {
    match hash {
        Hash::Argon2(_) => Some(format!("{{ARGON2}}{}", hash.to_text())),
        Hash::Bcrypt { input: BcryptInput::Password, .. } | Hash::ShaCrypt { .. } | Hash::Yescrypt { .. } => {
            Some(format!("{{CRYPT}}{}", hash.to_text()))
        }
        Hash::Pbkdf2 { prf, iterations, salt, output } => pbkdf2(*prf, *iterations, salt, &output.0),
        Hash::Bcrypt { .. } | Hash::Scrypt(_) | Hash::Firebase { .. } | Hash::Wrapped { .. } => None,
    }
}

/// The module `pw-pbkdf2` has a fixed salt length, and one block of output. A longer output begins with that block.
fn pbkdf2(prf: Prf, iterations: u32, salt: &[u8], output: &[u8]) -> Option<String> {
    let (digest, length) = match prf {
        Prf::Sha1 => ("SHA1", 20),
        Prf::Sha256 => ("SHA256", 32),
        Prf::Sha512 => ("SHA512", 64),
    };
    let encode = |bytes: &[u8]| STANDARD_NO_PAD.encode(bytes).replace('+', ".");
    let output = encode(output.get(..length)?);
    (salt.len() == 16).then(|| format!("{{PBKDF2-{digest}}}{iterations}${}${output}", encode(salt)))
}
