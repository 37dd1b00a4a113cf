//! The small types that commands and rows consist of: IDs, names, times, IP ranges and secrets. They read no rows.

pub(crate) mod address;
pub(crate) mod digit;
pub(crate) mod id;
pub(crate) mod ip_range;
pub(crate) mod secret;
pub(crate) mod text;
pub(crate) mod time;
