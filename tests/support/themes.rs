//! Files for themes, and the steps of an application's own sign-in page.

use serde_json::{Value, json};

use crate::browser::Browser;
use crate::client::{Client, Reply};
use crate::harness::{Account, OPENID_BASE, PASSWORD};

/// Only the first bytes are checked.
pub const PNG: &[u8] = b"\x89PNG\r\n\x1a\nlogo";
pub const WOFF2: &[u8] = b"wOF2font";
pub const OWN_PAGE: &str = "https://login.stories.test/sign-in";

pub async fn upload(client: &Client, account: &Account, theme: &str, file: &str, bytes: &[u8]) -> Reply {
    account.ask(client, 0, "PUT", &format!("/themes/{theme}/files/{file}")).body(bytes.to_vec()).await
}

/// Opens an authorization request, and returns the handle with which the browser arrives at the own page.
pub async fn begin(browser: &mut Browser, request: &str) -> String {
    let url = browser.go("GET", request, &[]).await.unwrap_err();
    url.strip_prefix(&format!("{OWN_PAGE}?request=")).unwrap_or_else(|| panic!("{url}")).to_owned()
}

pub async fn sign_in(client: &Client, account: &Account, handle: &str, login: &str) -> Reply {
    let body = json!({"login": login, "password": PASSWORD, "request": handle});
    client.post(1, account.at("/sign-in")).json(&body).await
}

pub async fn complete(client: &Client, account: &Account, handle: &str, token: &str) -> Reply {
    client.post(2, account.at(&format!("/sign-in-requests/{handle}/complete"))).by(token).await
}

/// Signs in with a password, and returns the path of `continue_url`.
pub async fn pass(client: &Client, account: &Account, handle: &str, login: &str) -> String {
    let token = sign_in(client, account, handle, login).await.is(200).text("access_token");
    path_of(&complete(client, account, handle, &token).await.is(200).json["continue_url"])
}

pub fn path_of(url: &Value) -> String {
    url.as_str().unwrap().strip_prefix(OPENID_BASE).unwrap().to_owned()
}
