//! Exports, and the commands `conclave import` and `conclave export`.

mod access;
mod applications;
mod commands;
mod crash;
mod end_dates;
mod names;
mod organizations;
mod restrictions;
mod round_trip;

use serde_json::Value;
use support::client::{Ask, Client};
use support::harness::Account;

/// The bcrypt hash of `PASSWORD`, at the lowest cost.
const BCRYPT: &str = "$2y$04$dxjCknpaI2/no7QP51TM7etg5gx.uVV8oB1vFq5Oq6kXRb22n54B6";

fn export(client: &Client, account: &Account, query: &str) -> Ask {
    account.ask(client, 1, "GET", &format!("/export?{query}"))
}

async fn exported(client: &Client, account: &Account, query: &str) -> String {
    String::from_utf8(export(client, account, query).await.is(200).body.to_vec()).unwrap()
}

/// An export with passwords, as an import reads it.
async fn importable(client: &Client, account: &Account, format: &str) -> Vec<u8> {
    let reply = export(client, account, &format!("format={format}&passwords=true")).await.is(200);
    assert!(reply.header("content-disposition").unwrap().starts_with("attachment"));
    if format != "auth0" {
        return reply.body.to_vec();
    }
    // The archive has one file, after its header.
    reply.body[512..].split(|byte| *byte == 0).next().unwrap().to_vec()
}

/// The records of one type in a file of the format `conclave`.
fn records(file: &str, kind: &str) -> Vec<Value> {
    let all = file.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    all.filter(|record| record["type"] == kind).collect()
}

fn user(file: &str, name: &str) -> Value {
    let found = records(file, "user").into_iter().find(|user| user["name"] == name);
    found.unwrap_or_else(|| panic!("no {name} in {file}"))
}
