//! Imported users keep their passwords: by the hashes of the previous system, or by asking it once.

mod hashes;
mod lazy;
mod source;

use conclave::domain::{AccountId, user};
use support::client::Reply;
use support::harness::{Account, Own};

/// The sources of the tests listen on loopback. The timeout is for a busy machine.
const SETTINGS: &str = "outbound_allow = ['127.0.0.1']\n";

/// The hash that the first node has for a user; empty if there is none.
fn stored_hash(cluster: &Own, account: &Account, login: &str) -> String {
    let (view, account) = (cluster.nodes[0].cluster().view(), AccountId::parse(&account.id).unwrap());
    let user = user::find_by_login(&view, account, login).unwrap().unwrap();
    let password = user::find_password(&view, account, user).unwrap();
    password.map_or_default(|row| row.value.hash.phc().to_owned())
}

fn text(reply: &Reply) -> String {
    String::from_utf8_lossy(&reply.body).into_owned()
}
