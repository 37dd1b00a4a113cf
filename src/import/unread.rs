//! Reports what a parser does not carry over. Each lists the fields that it knows, so one that nobody has seen gets a line too.
//!
//! A line never has the value of a field, which may be a secret.

use std::collections::{BTreeMap, BTreeSet};

use crate::json::Json;
use crate::output::Output;
use crate::{Error, NoPassword, Position, User, text};

/// The source would stop or challenge somebody, and this server does not.
pub(crate) const LOST: &str = "protection_lost";
/// This server is stricter, or does it another way.
pub(crate) const CHANGED: &str = "protection_changed";
pub(crate) const LEFT_OUT: &str = "setting_left_out";

/// The fields of one kind of record. Names are separated by spaces, match in any letter case, and may end with `*`. A space
/// within a name is written as `_`.
pub(crate) struct Fields {
    /// Precedes each name in the report. It tells apart the kinds that one parser counts.
    pub(crate) prefix: &'static str,
    /// Read, reported elsewhere, or harmless.
    pub(crate) known: &'static str,
    /// `NAME=VALUE`, or `NAME` for false and 0. An empty value is always a default.
    pub(crate) defaults: &'static str,
    /// Those whose loss is [`LOST`].
    pub(crate) protective: &'static str,
}

/// What is reported when all files have been read.
#[derive(Default)]
pub(crate) struct Unread {
    /// By prefix. Searching the lists for each of a million users would take seconds.
    known: BTreeMap<&'static str, BTreeSet<String>>,
    /// By code and name.
    fields: BTreeMap<&'static str, BTreeMap<String, Occurrences>>,
    /// By cause.
    restrictions: BTreeMap<&'static str, Occurrences>,
}

struct Occurrences {
    /// Of the first, like `login`.
    position: Position,
    login: String,
    count: usize,
}

impl Fields {
    pub(crate) const NONE: Self = Self { prefix: "", known: "", defaults: "", protective: "" };

    /// For a field that is not among the known ones. `None` if it has its default.
    fn find_code(&self, name: &str, value: &str) -> Option<&'static str> {
        if is_empty(value) {
            return None;
        }

        let is_off = value == "0" || value.eq_ignore_ascii_case("false");
        let mut is_listed = false;
        for entry in self.defaults.split_whitespace() {
            let (pattern, default) = entry.split_once('=').unwrap_or((entry, ""));
            if lists(pattern, name) {
                if (default.is_empty() && is_off) || strip(value).eq(default.chars()) {
                    return None;
                }
                is_listed = true;
            }
        }

        let folded = text::fold(name);
        let signs = if is_off { PERMITS } else { RESTRICTS };
        let may_protect = !is_listed && signs.split(' ').any(|word| folded.contains(word));
        Some(if may_protect || lists(self.protective, name) { LOST } else { LEFT_OUT })
    }
}

impl Output<'_> {
    /// Gives each unread field a line. For a realm or a client.
    pub(crate) fn check_fields(&mut self, fields: &Fields, login: &str, json: Json<'_>) -> Result<(), Error> {
        let mut found = BTreeMap::<_, BTreeSet<String>>::new();
        for (name, value) in json.members().filter(|(name, _)| !lists(fields.known, name)) {
            let Some(code) = fields.find_code(&name, &value.to_text()) else { continue };
            let names = found.entry(code).or_default();
            let has_room = names.len() < MAX_FIELDS;
            names.insert(if has_room { quote(fields.prefix, &name) } else { FURTHER.to_owned() });
        }

        for (code, names) in found {
            for name in names {
                self.warn(json.position(), code, login, describe(code, &name))?;
            }
        }
        Ok(())
    }

    /// Gives each unread field one line for all records of its kind.
    pub(crate) fn count_fields(&mut self, fields: &Fields, login: &str, json: Json<'_>) {
        let position = json.position();
        for (name, value) in json.members() {
            self.count_field(fields, position, login, &name, &value.to_text());
        }
    }

    pub(crate) fn count_field(
        &mut self,
        fields: &Fields,
        position: Position,
        login: &str,
        name: &str,
        value: &str,
    ) {
        let known = self.unread.known.entry(fields.prefix).or_default();
        if known.contains(name) {
            return;
        }
        if lists(fields.known, name) {
            if known.len() < MAX_FIELDS {
                known.insert(name.to_owned());
            }
            return;
        }

        let Some(code) = fields.find_code(name, value) else { return };
        let found = self.unread.fields.entry(code).or_default();
        let name = quote(fields.prefix, name);
        let name =
            if found.len() < MAX_FIELDS || found.contains_key(&name) { name } else { FURTHER.to_owned() };
        let first = || Occurrences { position, login: text::shorten(login), count: 0 };
        found.entry(name).or_insert_with(first).count += 1;
    }

    /// Reports that the source would stop an active user. Only the first users with each `cause` get their own line.
    pub(crate) fn report_restriction(&mut self, user: &User, cause: &'static str) -> Result<(), Error> {
        if user.is_disabled || user.end_dates.has_passed(self.options.now) {
            return Ok(());
        }

        let first = Occurrences { position: user.position, login: String::new(), count: 0 };
        let found = self.unread.restrictions.entry(cause).or_insert(first);
        found.count += 1;
        if found.count > MAX_NAMED_USERS {
            return Ok(());
        }
        self.warn(user.position, LOST, user.login(), format!("{cause}. That does not stop the user here."))
    }

    /// For a password that the source accepts only to choose a new one, or no longer at all.
    pub(crate) fn revoke_password(&mut self, user: &mut User) -> Result<(), Error> {
        user.carried.password = NoPassword::Revoked;
        if user.password.take().is_none() {
            return Ok(());
        }

        let detail = "The user is imported without a password, because the source requires a new one.";
        self.warn(user.position, "password_left_out", user.login(), detail)
    }

    pub(crate) fn report_unread(&mut self) -> Result<(), Error> {
        let Unread { fields, restrictions, .. } = std::mem::take(&mut self.unread);
        for (cause, found) in restrictions.into_iter().filter(|(_, found)| found.count > MAX_NAMED_USERS) {
            let detail =
                format!("{cause}. Further users with this cause: {}.", found.count - MAX_NAMED_USERS);
            self.warn(found.position, LOST, "", detail)?;
        }

        for (code, names) in fields {
            for (name, found) in names {
                let detail =
                    format!("{} Occurrences: {}, the first here.", describe(code, &name), found.count);
                self.warn(found.position, code, &found.login, detail)?;
            }
        }
        Ok(())
    }
}

/// Whether one of the `patterns` matches, as in [`Fields`].
pub(crate) fn lists(patterns: &str, name: &str) -> bool {
    let name = name.replace(' ', "_");
    patterns.split_whitespace().any(|pattern| match pattern.strip_suffix('*') {
        Some(start) => name.get(..start.len()).is_some_and(|own| own.eq_ignore_ascii_case(start)),
        None => name.eq_ignore_ascii_case(pattern),
    })
}

pub(crate) fn is_empty(value: &str) -> bool {
    strip(value).next().is_none()
}

/// Without blanks, quotes and brackets, so that `[ "a", "b" ]` is `a,b`.
fn strip(value: &str) -> impl Iterator<Item = char> {
    value.chars().filter(|c| !c.is_whitespace() && !"\"[]{}".contains(*c))
}

/// In a damaged file, a hash may stand in the place of a name.
fn quote(prefix: &str, name: &str) -> String {
    let numbers = name.split(|c: char| !c.is_ascii_digit()).filter(|digits| !digits.is_empty()).count();
    let is_plain = name.chars().all(|c| c.is_alphanumeric() || "_-.: ".contains(c));
    if is_plain && numbers <= 1 && name.len() <= MAX_NAME_BYTES {
        format!("`{prefix}{name}`")
    } else {
        "A field with an unusual name".to_owned()
    }
}

fn describe(code: &str, name: &str) -> String {
    if code == LOST {
        format!("{name} may restrict access at the source, but is not imported. Set up the same here.")
    } else {
        format!("{name} is not imported.")
    }
}

/// Parts of the folded names of unknown fields that may stop somebody if they are set.
const RESTRICTS: &str = "mfa 2fa totp hotp twofactor multifactor webauthn locked lockout banned suspend disabled deactivat \
                         deleted expir mustchange mustreset forcepassword forcereset resetrequired changerequired";
/// The same if they are off.
const PERMITS: &str = "approved confirmed isactive isenabled canlogin cansignin";
const FURTHER: &str = "At least one further field";
/// For each code.
const MAX_FIELDS: usize = 100;
const MAX_NAMED_USERS: usize = 1_000;
const MAX_NAME_BYTES: usize = 80;
