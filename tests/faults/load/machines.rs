//! Clients with shared sessions. Each loses its secret, its role, its session or its service account while all machines are asked.

use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Value, json};
use tokio::time::sleep;

use super::revocations::{self, Probe, Revocable};
use super::{GOOD, World};
use crate::client::{Client, REQUEST_TIMEOUT, Reply};
use crate::crew::eventually;
use crate::history::{Op, Outcome, What};

const ROLE: &str = "machine";
const SCOPE: &str = "reports:write";

/// Each round writes a client, so there are few.
const BETWEEN_ROUNDS: Duration = Duration::from_millis(100);

pub(super) async fn prepare(world: &World) {
    let client = Client::new();
    let body = json!({"name": ROLE, "permissions": [SCOPE]});
    let begun = world.recorder.now();
    eventually("a role", async || post(world, &client, "/roles", ROLE, &body).await).await;

    let what = What::Create { name: ROLE.to_owned() };
    world.recorder.add(Op { what, machine: 0, begun, ended: world.recorder.now(), outcome: Outcome::Done });
}

pub(super) async fn live(world: Arc<World>) {
    let client = Client::new();
    for round in 0.. {
        if !world.goes_on().await {
            return;
        }
        play_round(&world, &client, round).await;
        sleep(BETWEEN_ROUNDS).await;
    }
}

/// `None` if the cluster has not acknowledged what the round needs.
async fn play_round(world: &World, client: &Client, round: usize) -> Option<()> {
    let number = world.number();
    let name = format!("job-{number}");
    post(
        world,
        client,
        "/service-accounts",
        &format!("{name}-service"),
        &json!({"name": name, "roles": [ROLE]}),
    )
    .await?;
    let settings = json!({"id": name, "name": name, "service_account": name, "algorithm": "ES256", "shared_sessions": true});
    let created = post(world, client, "/clients", &name, &settings).await?;

    let credentials = format!("client_id={name}&client_secret={}", created.text("client_secret"));
    let issuer = format!("/oidc/{}", world.account.id);
    let grant = |judge| {
        Probe::form(format!("{issuer}/token"), format!("{credentials}&grant_type=client_credentials"), judge)
    };
    let introspect = |token: &str| {
        let judge = |reply: &Reply| reply.json["active"].as_bool();
        Probe::form(format!("{issuer}/introspect"), format!("{credentials}&token={token}"), judge)
    };
    let machine = world.machine(number);
    let get_token = async || {
        let reply =
            world.send(machine, &grant(Probe::judge_status).ask(client, machine, REQUEST_TIMEOUT / 8)).await;
        reply.is_done().then(|| reply.text("access_token"))
    };
    get_token().await?;
    let token = get_token().await?;

    let has_scope: fn(&Reply) -> Option<bool> = |reply| reply.is_done().then(|| reply.text("scope") == SCOPE);
    let (probe, method, path) = match round % 4 {
        0 => (
            grant(Probe::judge_status),
            "DELETE",
            format!("/clients/{name}/secrets/{}", created.text("secret_id")),
        ),
        1 => (grant(has_scope), "DELETE", format!("/service-accounts/{name}/roles/{ROLE}")),
        2 => (introspect(&token), "POST", format!("/service-accounts/{name}/disable")),
        _ => (introspect(&token), "DELETE", format!("/sessions/{}", read_session(&token))),
    };
    let is_session = path.starts_with("/sessions");
    let outcome = revocations::end(world, client, &Revocable { number, probe, method, path }).await;

    // The node still remembers the ended session, and must not use it.
    if is_session && outcome == Outcome::Done {
        let next = introspect(&get_token().await?);
        revocations::check(world, client, machine, GOOD, &next, REQUEST_TIMEOUT / 8).await;
    }
    Some(())
}

async fn post(world: &World, client: &Client, path: &str, key: &str, body: &Value) -> Option<Reply> {
    let ask =
        |machine| world.ask(client, machine, "POST", path).key(key).json(body).timeout(REQUEST_TIMEOUT / 8);
    let answer = world.insist(10, ask).await;
    (answer.outcome == Outcome::Done).then_some(answer.reply)
}

fn read_session(token: &str) -> String {
    let claims = URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap()).unwrap();
    serde_json::from_slice::<Value>(&claims).unwrap()["sid"].as_str().unwrap().to_owned()
}
