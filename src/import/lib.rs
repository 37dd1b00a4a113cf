//! Reads and writes the user files of other identity systems.
//!
//! A parser turns a file into [`Item`]s of plain text. It knows the format and nothing of the account: whether a name is
//! allowed, taken or repeated is decided by the caller, in the same way for all formats.

mod auth0;
mod carried;
mod cognito;
mod conclave;
mod count;
mod date;
mod detect;
mod django;
mod encoding;
mod end_date;
pub mod export;
mod firebase;
#[cfg(any(test, feature = "fuzzing"))]
#[doc(hidden)]
pub mod fuzzing;
pub mod hash;
mod item;
mod json;
mod keycloak;
mod ldif;
pub mod limits;
mod output;
mod person;
mod posix;
mod record;
mod source;
mod table;
#[cfg(test)]
mod tests;
mod text;
mod unix;
mod unread;
mod xlsx;

use std::fmt::Display;

use output::Output;
use source::Source;

pub use carried::{Carried, NoPassword};
pub use end_date::EndDates;
pub use item::{
    AwaitedPassword, Binding, Client, Condition, EmailState, Grantee, Group, HashKey, Identity, Item,
    Manages, Membership, Organization, Password, Position, Problem, Role, Secret, Unstated, User,
};
pub use table::{ColumnPreview, Doubt, FieldChoice, Preview};
pub use text::split_name;

/// One file of an import.
#[derive(Clone, Copy)]
pub struct File<'a> {
    /// Without directories; may be empty.
    pub name: &'a str,
    pub bytes: &'a [u8],
}

/// What the caller knows about the files.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent settings")]
pub struct Options {
    /// `None` finds the format by content, then by name.
    pub format: Option<Format>,
    /// The hash parameters that the console of Firebase shows.
    pub hash_config: Option<Secret>,
    /// What Devise appends to each password.
    pub pepper: Option<Secret>,
    /// Pairs of a column's heading and the field that it holds.
    pub columns: Vec<(String, String)>,
    pub only: Option<Only>,
    /// For Auth0.
    pub only_connection: Option<String>,
    pub plain_passwords: bool,
    /// Whether the caller has named the source, within which any ID then means one user.
    pub is_source_named: bool,
    /// Whether columns of end dates, and IDs that may number the rows, are read only if `columns` assigns them.
    pub has_earlier_defaults: bool,
    /// Whether some nodes run an earlier release, which knows fewer settings of clients.
    pub is_upgrading: bool,
    /// The ID of the importing account, for paths in the report.
    pub account: String,
    /// The issuer of a Keycloak realm that the account has taken over.
    pub realm_issuer: Option<String>,
    /// In seconds since 1970: decides whether a ban or an expiry has passed.
    pub now: u64,
}

/// The part of a source that is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Only {
    /// With their groups and roles.
    Users,
    Clients,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Conclave,
    Keycloak,
    Auth0,
    Firebase,
    Cognito,
    Okta,
    Supabase,
    Django,
    Laravel,
    Devise,
    Ldif,
    Htpasswd,
    /// `passwd`, `shadow` and `group`.
    Shadow,
    Csv,
    Xlsx,
}

impl Format {
    pub const ALL: [Self; 15] = [
        Self::Conclave,
        Self::Keycloak,
        Self::Auth0,
        Self::Firebase,
        Self::Cognito,
        Self::Okta,
        Self::Supabase,
        Self::Django,
        Self::Laravel,
        Self::Devise,
        Self::Ldif,
        Self::Htpasswd,
        Self::Shadow,
        Self::Csv,
        Self::Xlsx,
    ];

    pub const fn name(self) -> &'static str {
        match self {
            Self::Conclave => "conclave",
            Self::Keycloak => "keycloak",
            Self::Auth0 => "auth0",
            Self::Firebase => "firebase",
            Self::Cognito => "cognito",
            Self::Okta => "okta",
            Self::Supabase => "supabase",
            Self::Django => "django",
            Self::Laravel => "laravel",
            Self::Devise => "devise",
            Self::Ldif => "ldif",
            Self::Htpasswd => "htpasswd",
            Self::Shadow => "shadow",
            Self::Csv => "csv",
            Self::Xlsx => "xlsx",
        }
    }

    /// Whether it is a table of no particular product.
    pub(crate) const fn is_plain_table(self) -> bool {
        matches!(self, Self::Csv | Self::Xlsx)
    }

    pub fn parse(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|format| format.name().eq_ignore_ascii_case(name))
    }
}

/// What is known when all files have been read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Summary {
    pub format: Format,
    /// Sentences about what was guessed, such as the encoding.
    pub notes: Vec<String>,
}

/// Why the files cannot be imported: one sentence with file, line and column where known, and what to do. It never quotes a
/// password or a hash.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Error(pub String);

impl Error {
    /// Such as "users.csv, line 3: MESSAGE." The name and the place may be empty.
    fn in_file(name: &str, place: &str, message: impl Display) -> Self {
        let name = if name.is_empty() { "Input".to_owned() } else { text::shorten(name) };
        let comma = if place.is_empty() { "" } else { ", " };
        Self(format!("{name}{comma}{place}: {message}."))
    }

    fn mixed(name: &str, format: Format, earlier: Format) -> Self {
        let (format, earlier) = (format.name(), earlier.name());
        Self::in_file(
            name,
            "",
            format!("this file is {format}, but another is {earlier}; import them one after the other"),
        )
    }

    fn too_many_users() -> Self {
        Self("The files hold more than 2,000,000 users; split them into several imports.".to_owned())
    }

    fn too_many_groups() -> Self {
        Self("The files hold more than 100,000 groups or 10,000,000 memberships; split them into several imports.".to_owned())
    }
}

/// Receives the items, in any order. An error ends the reading.
pub type Sink<'a> = dyn FnMut(Item) -> Result<(), Error> + 'a;

/// Reads the files of one source. After an error, the caller must discard all items.
pub fn read(files: &[File<'_>], options: &Options, sink: &mut Sink<'_>) -> Result<Summary, Error> {
    if files.is_empty() || files.len() > limits::MAX_FILES {
        return Err(Error("An import requires between 1 and 50,000 files.".to_owned()));
    }
    let mut forward = |item| sink(item);
    let mut out = Output::new(options, &mut forward);
    let (mut sources, mut workbooks) = (Vec::new(), Vec::new());
    for (file, index) in files.iter().zip(0..=u16::MAX) {
        if xlsx::recognizes(file.bytes) {
            workbooks.push((index, *file));
            continue;
        }
        let (source, note) = Source::decode(index, *file)?;
        if let Some(note) = note {
            out.note(note);
        }
        sources.push(source);
    }
    let format = options.format.map_or_else(|| detect::format(&sources), Ok)?;
    hash::pepper_key(options).into_iter().try_for_each(|key| out.hash_key(key))?;
    let format = parse(format, &sources, &workbooks, &mut out)?;
    // The files of the other two formats may hold only applications or roles.
    if out.is_empty() && !matches!(format, Format::Keycloak | Format::Conclave) {
        let name = files.first().map_or("", |file| file.name);
        return Err(Error::in_file(name, "", "the file holds no users; export it again"));
    }
    out.report_unread()?;
    Ok(Summary { format, notes: out.into_notes() })
}

/// Shows how the first table among the files would be read. `None` if there is no table, or if no choice of columns could
/// make it readable: [`read`] then tells why.
pub fn preview(files: &[File<'_>], options: &Options) -> Option<Preview> {
    files.iter().take(limits::MAX_PREVIEWED_FILES).find_map(|file| table::preview(*file, options))
}

/// Returns the format, which for a table is known only now.
fn parse(
    format: Format,
    sources: &[Source<'_>],
    workbooks: &[(u16, File<'_>)],
    out: &mut Output<'_>,
) -> Result<Format, Error> {
    let read = match format {
        Format::Conclave => self::conclave::read,
        Format::Keycloak => keycloak::read,
        Format::Auth0 => auth0::read,
        Format::Firebase => firebase::read,
        Format::Django => django::read,
        Format::Ldif => ldif::read,
        Format::Htpasswd => unix::read_htpasswd,
        Format::Shadow => unix::read_passwd,
        Format::Cognito if sources.iter().any(json::is_json) => cognito::read,
        Format::Cognito
        | Format::Okta
        | Format::Supabase
        | Format::Laravel
        | Format::Devise
        | Format::Csv
        | Format::Xlsx => {
            return table::read(sources, workbooks, out);
        }
    };
    if let Some((_, file)) = workbooks.first() {
        let message =
            format!("this is a workbook or an archive, not {}; import it on its own", format.name());
        return Err(Error::in_file(file.name, "", message));
    }
    read(sources, out).map(|()| format)
}
