//! An authenticator app, which shows TOTP codes.

use aws_lc_rs::hmac;
use conclave::clock::{Clock, SystemClock};
use serde_json::{Value, json};

use crate::client::{Client, Reply};
use crate::harness::Account;

/// The authenticator app of a user.
#[derive(Clone, Debug)]
pub struct Phone {
    pub id: String,
    pub secret: String,
}

impl Phone {
    /// Adds an app for whoever has the token, and confirms it on the next node.
    pub async fn enrol(client: &Client, account: &Account, token: &str) -> Self {
        let phone = Self::add(client, account, token).await;
        phone.confirm(client, account, token, &phone.code(0)).await.is(200);
        phone
    }

    pub async fn add(client: &Client, account: &Account, token: &str) -> Self {
        let path = account.at("/users/me/factors/totp");
        let made = client.post(0, path).by(token).json(&json!({"label": "Phone"})).await.is(201);
        Self::shown(&made.json)
    }

    /// The app that somebody has told what a node shows of a new one.
    pub fn shown(new: &Value) -> Self {
        let text = |member: &str| new[member].as_str().unwrap().to_owned();
        Self { id: text("id"), secret: text("secret") }
    }

    pub async fn confirm(&self, client: &Client, account: &Account, token: &str, code: &str) -> Reply {
        let path = account.at(&format!("/users/me/factors/{}/confirm", self.id));
        client.post(1, path).by(token).json(&json!({"code": code})).await
    }

    /// The code that it shows in so many half minutes. Each is good once, and nodes take the next one too, so that no test
    /// has to wait for it.
    pub fn code(&self, ahead: u64) -> String {
        code(&self.secret, SystemClock.now().0 / STEP_MS + ahead)
    }

    /// A code that it does not show for a while.
    pub fn wrong_code(&self) -> String {
        let now = SystemClock.now().0 / STEP_MS;
        let shown: Vec<String> = (now - 1..now + 4).map(|step| code(&self.secret, step)).collect();
        (0..9_u32).map(|code| format!("{code:06}")).find(|code| !shown.contains(code)).unwrap()
    }
}

pub const STEP_MS: u64 = 30_000;

/// What an app shows that was told this secret (RFC 6238), by other means than those of the program.
pub fn code(secret: &str, step: u64) -> String {
    let (mut key, mut buffer, mut bits) = (Vec::new(), 0_u32, 0);
    for symbol in secret.chars().filter(|symbol| *symbol != ' ') {
        let value = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".find(symbol).unwrap();
        (buffer, bits) = ((buffer << 5) | u32::try_from(value).unwrap(), bits + 5);
        if bits >= 8 {
            bits -= 8;
            key.push(u8::try_from((buffer >> bits) & 0xff).unwrap());
        }
    }
    let key = hmac::Key::new(hmac::HMAC_SHA1_FOR_LEGACY_USE_ONLY, &key);
    let mac = hmac::sign(&key, &step.to_be_bytes());
    let offset = usize::from(mac.as_ref()[19] & 0xf);
    let word = u32::from_be_bytes(mac.as_ref()[offset..offset + 4].try_into().unwrap());
    format!("{:06}", (word & 0x7fff_ffff) % 1_000_000)
}
