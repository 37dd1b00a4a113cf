//! Who exists: accounts, users, groups and service accounts, with their names and settings.

pub mod account;
pub mod end_date;
pub mod group;
pub mod holder;
pub mod language;
pub mod named;
pub mod organization;
pub mod principal;
pub mod search;
pub mod self_service;
pub mod service;
pub mod settings;
pub mod sign_up;
pub mod slug;
pub mod subject;
pub mod summaries;
pub mod user;
