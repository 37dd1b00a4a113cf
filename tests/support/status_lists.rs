//! Looks an access token up in its status list.

use std::io::Read;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use flate2::read::ZlibDecoder;
use jsonwebtoken::jwk::JwkSet;
use jsonwebtoken::{DecodingKey, Validation};
use serde_json::{Value, json};

use crate::client::Client;
use crate::harness::{Account, OPENID_BASE, eventually};
use crate::tokens::claims;

/// The bit that an access token refers to.
#[derive(Debug, PartialEq)]
pub struct Bit {
    pub path: String,
    index: usize,
    issuer: String,
}

impl Bit {
    #[track_caller]
    pub fn of(token: &str) -> Self {
        let claims = claims(token);
        let reference = &claims["status"]["status_list"];
        let uri = reference["uri"].as_str().unwrap_or_else(|| panic!("no status in {claims}"));
        Self {
            path: uri.trim_start_matches(OPENID_BASE).to_owned(),
            index: reference["idx"].as_u64().unwrap().try_into().unwrap(),
            issuer: claims["iss"].as_str().unwrap().to_owned(),
        }
    }

    /// Fetches the list from a node, and verifies it with the keys of the token's issuer.
    pub async fn is_set(&self, client: &Client, node: usize) -> bool {
        let reply = client.get(node, &self.path).await.is(200);
        let headers =
            ["content-type", "cache-control", "access-control-allow-origin"].map(|name| reply.header(name));
        assert_eq!(headers, ["application/statuslist+jwt", "no-store", "*"].map(Some));
        let jwks = format!("{}/jwks.json", self.path.split_once("/status-lists/").unwrap().0);
        let keys: JwkSet = serde_json::from_value(client.get(node, jwks).await.is(200).json).unwrap();
        // A test of other processes has not chosen the provider yet.
        let _ = jsonwebtoken::crypto::aws_lc::DEFAULT_PROVIDER.install_default();
        let jwt = std::str::from_utf8(&reply.body).unwrap();
        let header = jsonwebtoken::decode_header(jwt).unwrap();
        assert_eq!(header.typ.as_deref(), Some("statuslist+jwt"));
        let key = DecodingKey::from_jwk(keys.find(&header.kid.unwrap()).unwrap()).unwrap();
        let list = jsonwebtoken::decode::<Value>(jwt, &key, &Validation::new(header.alg)).unwrap().claims;
        assert_eq!(list["sub"].as_str().unwrap().trim_start_matches(OPENID_BASE), self.path);
        assert_eq!(list["exp"], list["iat"].as_u64().unwrap() + 60);
        assert_eq!(
            json!([list["iss"], list["ttl"], list["status_list"]["bits"]]),
            json!([self.issuer, 1, 1])
        );
        let compressed = URL_SAFE_NO_PAD.decode(list["status_list"]["lst"].as_str().unwrap()).unwrap();
        let mut bytes = Vec::new();
        assert_eq!(ZlibDecoder::new(compressed.as_slice()).read_to_end(&mut bytes).unwrap(), 512);
        bytes[self.index / 8] & (1 << (self.index % 8)) != 0
    }

    /// For a node that may have cached the list.
    pub async fn gets_set(&self, client: &Client, node: usize, after: &str) {
        eventually(after, async || self.is_set(client, node).await.then_some(())).await;
    }
}

pub async fn enable(client: &Client, account: &Account) {
    let settings = account.send(client, 0, "PATCH", "/settings", json!({"status_lists": true})).await.is(200);
    assert_eq!(settings.json["status_lists"], true);
}
