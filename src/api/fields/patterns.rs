//! The patterns of field types and path parameters. `docs/tests.rs` compares them with the domain rules.

/// Excludes names that read as an id or as a reserved word: see `UserName::check_new`.
macro_rules! no_other_meaning {
    () => {
        concat!(
            r"(?!(\.{1,2}|[Mm][Ee]|[Bb][Yy]-([Ii][Dd]|[Nn][Aa][Mm][Ee])|[Ss][Yy][Ss][Tt][Ee][Mm]",
            r"|[Ss][Ii][Gg][Nn]-[Ii][Nn]",
            r"|[Aa][Nn][Oo][Nn][Yy][Mm][Oo][Uu][Ss]|[Kk][Ee][Yy]-[Hh][Oo][Ll][Dd][Ee][Rr]|[0-9A-Fa-f]{32}",
            r"|([Uu][Rr][Nn]:[Uu][Uu][Ii][Dd]:)?[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12})$)",
        )
    };
}

/// Excludes invisible characters: see `domain/values/address.rs`. Characters above U+FFFF are left out, because programs disagree on
/// how a pattern writes them.
macro_rules! none_invisible {
    () => {
        concat!(
            r"(?!.*[\u00ad\u034f\u0600-\u0605\u061c\u06dd\u070f\u0890-\u0891\u08e2\u115f-\u1160",
            r"\u17b4-\u17b5\u180b-\u180f\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f",
            r"\ufeff\uffa0\ufff0-\ufffb])",
        )
    };
}

pub(crate) const USER_NAME: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.@+:|-]{1,128}$");
pub(crate) const NEW_ROLE: &str = r"^(?!\.{1,2}$)[A-Za-z0-9_.:-]{1,64}$";
pub(crate) const ROLE_NAME: &str = "^[A-Za-z0-9_.:-]{1,64}$";
pub(crate) const PERMISSION: &str = r"^(\*|[A-Za-z0-9_.:/-]{0,126}[.:/]\*|[A-Za-z0-9_.:/-]{1,128})$";
pub(crate) const EMAIL: &str = concat!(
    "^",
    none_invisible!(),
    r"[^@\s\u0000-\u001f\u007f-\u009f]{1,64}@[^@\s\u0000-\u001f\u007f-\u009f]+$"
);
/// A name for display.
pub(crate) const TITLE: &str = concat!(
    "^",
    none_invisible!(),
    r"[^\s\u0000-\u001f\u007f-\u009f]([^\u0000-\u001f\u007f-\u009f]{0,198}[^\s\u0000-\u001f\u007f-\u009f])?$"
);
pub(crate) const KEYSTONE_NAME: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.-]{3,50}$");
pub(crate) const KEYSTONE_CLIENT_ID: &str = concat!("^", no_other_meaning!(), "[A-Za-z0-9_.-]{3,57}$");
pub(crate) const RESOURCE_TYPE: &str =
    "^(?!(user|service_account|group|role)$)[A-Za-z_][A-Za-z0-9_]*(::[A-Za-z_][A-Za-z0-9_]*)*$";
pub(crate) const REGISTERED_ID: &str = r"^(?!\*$)[^\u0000-\u001f\u007f-\u009f]{1,256}$";
pub(crate) const TARGET: &str = concat!(
    r"^(\*|(?!(user|service_account|group|role)/)(?=[^/]{1,64}/)[A-Za-z_][A-Za-z0-9_]*(::[A-Za-z_][A-Za-z0-9_]*)*",
    r"/[^\u0000-\u001f\u007f-\u009f]{1,256})$"
);
pub(crate) const SLUG: &str = "^(?!(default|main|cluster|assets|acc-.*)$)[a-z][a-z0-9-]{1,39}$";
pub(crate) const CLIENT_ID: &str =
    r"^(?!(\.{1,2}|[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12})$)[A-Za-z0-9_.-]{1,128}$";
pub(crate) const NO_CONTROLS: &str = r"^[^\u0000-\u001f\u007f-\u009f]*$";
