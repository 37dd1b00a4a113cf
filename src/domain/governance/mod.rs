//! How access is requested, reviewed and ended, and the audit log that proves it.

pub mod access_request;
pub mod access_review;
pub mod audit;
pub(crate) mod independence;
pub mod offboarding;
