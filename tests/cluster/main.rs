//! Tests of operating a cluster: nodes, backups, clocks and the command line. Most wait for real processes.

#![allow(
    clippy::unwrap_used,
    clippy::expect_used,
    clippy::panic,
    clippy::indexing_slicing,
    reason = "clippy lets tests do this, but not the functions that tests share"
)]

mod at_rest;
mod audit_polls;
mod backups;
mod cli;
mod clock;
mod config;
mod doctor;
mod failover;
mod folders;
mod https;
mod keys;
mod nodes;
mod old_records;
mod purges;
mod read_leases;
mod release;
mod simulation;
mod stopping;
mod telemetry;
mod upkeep;
mod webhooks;
