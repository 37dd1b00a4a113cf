//! Splits LDIF (RFC 2849) into entries, and keeps the attributes that an import reads.

use std::borrow::Cow;
use std::fmt::Write;

use crate::limits::{MAX_RECORD_BYTES, MAX_USERS};
use crate::source::Source;
use crate::{Error, Position, text};

pub(super) struct Entry<'a> {
    pub(super) position: Position,
    /// The names are those of [`ATTRIBUTES`].
    values: Vec<(&'static str, Cow<'a, str>)>,
    /// The names of the other attributes, with their values as they are written.
    pub(super) unread: Vec<(&'a str, &'a str)>,
}

impl Entry<'_> {
    pub(super) fn all(&self, name: &'static str) -> impl Iterator<Item = &str> {
        let values = self.values.iter().filter(move |(other, _)| *other == name);
        values.map(|(_, value)| text::trim(value)).filter(|value| !value.is_empty())
    }

    /// The first value of the first of `names` that has one; otherwise empty.
    pub(super) fn first(&self, names: &[&'static str]) -> &str {
        names.iter().find_map(|name| self.all(name).next()).unwrap_or_default()
    }

    pub(super) fn has(&self, names: &[&'static str]) -> bool {
        !self.first(names).is_empty()
    }

    pub(super) fn is_a(&self, classes: &[&str]) -> bool {
        self.all("objectClass").any(|class| classes.iter().any(|known| known.eq_ignore_ascii_case(class)))
    }
}

pub(super) fn for_each<'a>(
    source: &'a Source<'_>,
    mut visit: impl FnMut(&Entry<'a>) -> Result<(), Error>,
) -> Result<(), Error> {
    let mut entry = Entry { position: Position::default(), values: Vec::new(), unread: Vec::new() };
    let mut finish = |entry: &mut Entry<'a>| {
        let result = if entry.values.is_empty() { Ok(()) } else { visit(entry) };
        entry.values.clear();
        entry.unread.clear();
        result
    };
    let mut rest = source.text();
    while !rest.is_empty() {
        let line;
        (line, rest) = split_line(rest);
        if line.trim().is_empty() {
            finish(&mut entry)?;
        } else if let Some((name, value)) = attribute(source, line)? {
            if name == "dn" {
                finish(&mut entry)?;
                entry.position = source.position(line);
            } else if entry.values.is_empty() {
                let message = "this attribute belongs to no entry; add a line with \"dn:\" above it, or remove an empty line there";
                return Err(source.error_at(source.offset(line), message));
            } else if entry.values.len() > MAX_USERS {
                return Err(source.error_in_line(
                    entry.position.line,
                    "the entry has more than 2,000,000 values; split it",
                ));
            }
            entry.values.push((name, value));
        } else if let Some((name, value)) = line.split_once(':')
            && !line.starts_with('#')
            && entry.unread.len() < MAX_USERS
        {
            entry.unread.push((name.split(';').next().unwrap_or(name), value.trim()));
        }
    }
    finish(&mut entry)
}

/// A line with the lines that continue it, and the rest.
fn split_line(text: &str) -> (&str, &str) {
    let bytes = text.as_bytes();
    let is_empty = text.starts_with('\n') || text.starts_with("\r\n");
    // A line that holds only blanks looks empty, so it ends an entry.
    let continues = |at: usize| {
        let next = text.get(at + 1..).unwrap_or_default();
        !is_empty && next.starts_with(' ') && !next.trim_start_matches([' ', '\r']).starts_with('\n')
    };
    let end = memchr::memchr_iter(b'\n', bytes).find(|at| !continues(*at)).unwrap_or(text.len());
    (text.get(..end).unwrap_or_default().trim_end_matches('\r'), text.get(end + 1..).unwrap_or_default())
}

/// `None` for comments and for attributes that are not read.
fn attribute<'a>(source: &Source<'_>, line: &'a str) -> Result<Option<(&'static str, Cow<'a, str>)>, Error> {
    let error = |message| source.error_at(source.offset(line), message);
    if line.starts_with('#') || line.trim_end() == "-" {
        return Ok(None);
    }
    let (name, value) = line.split_once(':').ok_or_else(|| {
        error("this line has no colon, or the file is cut off; correct it or export the file again")
    })?;
    let name = unfold(name);
    // Options follow a semicolon. Those for languages mark translations.
    let (name, options) = name.split_once(';').unwrap_or((&name, ""));
    if name.eq_ignore_ascii_case("changetype") && !value.trim().eq_ignore_ascii_case("add") {
        return Err(error(
            "the file holds changes, not entries; export the directory with slapcat, ldapsearch or ldifde",
        ));
    }
    if name == "result" && !value.trim().starts_with('0') {
        return Err(error(
            "the search ended with an error, so entries are missing; repeat it with -E pr=500/noprompt",
        ));
    }
    let known = ATTRIBUTES.iter().find(|known| known.eq_ignore_ascii_case(name.trim()));
    let Some(name) = known.filter(|_| !options.starts_with("lang-")) else { return Ok(None) };
    if value.len() > MAX_RECORD_BYTES {
        return Err(error("this value is longer than 1 MiB; shorten or remove it"));
    }
    let value = unfold(value);
    if value.starts_with('<') {
        return Err(error("this value is in another file; export the directory without the option -t"));
    }
    let Some(encoded) = value.strip_prefix(':') else { return Ok(Some((name, value))) };
    let bytes = text::base64(&encoded.replace(' ', "")).ok_or_else(|| {
        error("this value is not valid base64, or the file is cut off; export the file again")
    })?;
    Ok(Some((name, decode(name, &bytes).into())))
}

/// Active Directory exports its IDs in binary, and Samba as text.
fn decode(name: &str, bytes: &[u8]) -> String {
    match (name, <[u8; 16]>::try_from(bytes), bytes) {
        ("objectGUID", Ok(bytes), _) => guid(bytes),
        // Only the last part of a SID is read.
        ("objectSid", _, [1, .., a, b, c, d]) => u32::from_le_bytes([*a, *b, *c, *d]).to_string(),
        _ => String::from_utf8_lossy(bytes).into_owned(),
    }
}

fn unfold(text: &str) -> Cow<'_, str> {
    if text.contains('\n') { text.replace("\r\n ", "").replace("\n ", "").into() } else { text.into() }
}

/// As Windows shows it: the first three parts are little-endian.
fn guid(bytes: [u8; 16]) -> String {
    let mut text = String::new();
    for (place, index) in [3, 2, 1, 0, 5, 4, 7, 6, 8, 9, 10, 11, 12, 13, 14, 15].into_iter().enumerate() {
        let dash = if [4, 6, 8, 10].contains(&place) { "-" } else { "" };
        let _ = write!(text, "{dash}{:02x}", bytes.get(index).copied().unwrap_or_default());
    }
    text
}

const ATTRIBUTES: &[&str] = &[
    "dn",
    "objectClass",
    "cn",
    "uid",
    "sn",
    "givenName",
    "mail",
    "userPassword",
    "member",
    "uniqueMember",
    "memberUid",
    "memberOf",
    "gidNumber",
    "description",
    "displayName",
    "sAMAccountName",
    "userPrincipalName",
    "entryUUID",
    "nsUniqueId",
    "objectGUID",
    "createTimestamp",
    "whenCreated",
    "preferredLanguage",
    "userAccountControl",
    "accountExpires",
    "shadowExpire",
    "nsAccountLock",
    "pwdAccountLockedTime",
    "employeeType",
    "isCriticalSystemObject",
    "ipaUserAuthType",
    "objectSid",
    "primaryGroupID",
    "nsRoleDN",
    "roleOccupant",
    "memberURL",
    "pwdStartTime",
    "pwdEndTime",
    "krbPrincipalExpiration",
    "sambaAcctFlags",
    "loginDisabled",
    "ds-pwp-account-disabled",
    "msDS-UserAccountDisabled",
    "isDeleted",
    "pwdReset",
    "pwdLastSet",
    "shadowLastChange",
    "shadowMax",
    "shadowInactive",
    "krbPasswordExpiration",
    "passwordExpirationTime",
    "lockoutTime",
    "loginShell",
    "oathTOTPToken",
    "oathHOTPToken",
];
