//! How a principal proves who it is, and for how long: passwords and their policy, MFA, sessions, keys and revocation.

pub mod alert;
pub mod credential;
pub mod factor;
pub mod hook;
pub mod hosted;
pub mod key;
pub(crate) mod live_keys;
pub mod lockout;
pub mod policy;
pub mod session;
pub mod sign_in;
pub mod status_list;
pub mod subject_key;
