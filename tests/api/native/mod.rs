//! `/v1`, one noun a file: everything the cluster can do and KatamariIAM does.

mod access_policies;
mod audit;
mod bindings;
mod checks;
mod delegation;
mod directories;
mod effective_access;
mod explain;
mod federated_credentials;
mod groups;
mod listing;
mod lockout;
mod names;
mod onboarding;
mod people;
mod programs;
mod reading;
mod recovery;
mod registration;
mod repeats;
mod resource_guards;
mod resources;
mod sessions;
mod settings;
mod tokens;
mod transactions;
