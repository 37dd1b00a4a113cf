//! What others compare with their clocks, in a cluster whose time is ahead of them.

use conclave::app::Request;
use conclave::clock::{Clock, LogTime, SystemClock, rfc3339};
use conclave::domain::openid::Base;
use conclave::domain::{Label, Origin};
use serde_json::json;
use support::browser::posted;
use support::harness::{Account, OPENID_BASE, TEST_TIMEOUT};
use support::proofs::{Key, assertion};
use support::tokens::claims;
use tokio::time::Instant;

use super::{MONTH_S, Watches};

/// Fails unless a token is dated as clocks show it that are right.
pub(super) fn must_be_made_now(token: &str, lasts_s: u64) {
    let (now_s, said) = (SystemClock.now().0 / 1_000, claims(token));
    let [made_s, ends_s] = ["iat", "exp"].map(|date| said[date].as_u64().unwrap());
    assert!(made_s <= now_s && now_s - made_s <= TEST_TIMEOUT.as_secs(), "now it is {now_s}: {said}");
    assert_eq!(ends_s - made_s, lasts_s, "{said}");
}

#[tokio::test(flavor = "multi_thread")]
async fn programs_and_a_cluster_whose_time_is_ahead_take_each_others_dates() {
    let folder = tempfile::tempdir().unwrap();
    let mut watches = Watches::start(folder.path(), 1, MONTH_S, "").await;
    let client = watches.client();
    let account = Account::open(&client).await;
    watches.clocks[0].set_off(0);
    assert_eq!(watches.ahead_s(), [MONTH_S]);
    // A token from before.
    client.get(0, account.at("/users/me")).by(&account.token).await.is(200);

    let request = Request::once(Instant::now() + TEST_TIMEOUT, Origin::default());
    let base = Base::new(Label::parse(OPENID_BASE).unwrap());
    watches.nodes[0].app().set_openid_base(Some(base), &request).await.unwrap();
    account.service(&client, "reports", &[]).await;
    let key = Key::new();
    let new = json!({"name": "Reports", "service_account": "reports", "jwks": {"keys": [key.jwk]}});
    let id = account.send(&client, 0, "POST", "/clients", new).await.is(201).text("id");
    let path = format!("/oidc/{}/token", account.id);
    let signed = || assertion(&key, &id, &json!(format!("{OPENID_BASE}/oidc/{}", account.id)));
    let proven = || key.proof("POST", &format!("{OPENID_BASE}{path}"), None);
    let ask = |signed: &str, proof: &str| {
        let form = [
            ("grant_type", "client_credentials"),
            ("client_assertion_type", "urn:ietf:params:oauth:client-assertion-type:jwt-bearer"),
            ("client_assertion", signed),
        ];
        posted(client.post(0, &path), &form).header("dpop", proof)
    };
    let (first, proof) = (signed(), proven());
    let token = ask(&first, &proof).await.is(200).text("access_token");
    must_be_made_now(&token, 900);
    assert_eq!(ask(&first, &proven()).await.is(401).json["error"], "invalid_client");
    assert_eq!(ask(&signed(), &proof).await.is(400).json["error"], "invalid_dpop_proof");

    // A date that the log has passed already.
    account.role(&client, "reader", &[]).await;
    let end = rfc3339(LogTime(SystemClock.now().0 + 3_600_000));
    let binding = json!({"principal": "users/me", "role": "reader", "on": "report/1", "expires_at": end});
    let bound = account.send(&client, 0, "POST", "/bindings", binding).await.is(201);
    assert_eq!((bound.text("expires_at"), &bound.json["expired"]), (end, &json!(false)));
    watches.stop_all().await;
}
