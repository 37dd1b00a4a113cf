//! Data that comes from elsewhere: imports, foreign password hashes, lazy migration and configuration as code.

pub mod configuration;
pub mod hash_key;
pub mod import;
pub mod password_source;
