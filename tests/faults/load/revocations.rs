//! Services that are given a key, sign in with it, are asked about on all machines all the time, and lose it.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures_util::future::join_all;
use serde_json::json;
use tokio::time::sleep;

use super::{PACE, World};
use crate::client::{Ask, Client, REQUEST_TIMEOUT, Reply};
use crate::crew::eventually;
use crate::history::{Op, Outcome, What};

/// How long a token is still tried after its end was acknowledged, besides at the end of all.
const AFTERWARDS: Duration = Duration::from_millis(60);

/// How often a revocation is repeated under its key.
const TRIES: usize = 100;

/// Of those revoked, so many are tried once more on each machine at the end: the last ones, those of the faults.
const AT_THE_END: usize = 150;

fn name(person: usize) -> String {
    format!("service-{person}")
}

pub(super) async fn prepare(world: &World) {
    let client = Client::new();
    for person in 0..2 {
        let (name, body) = (name(person), json!({"name": name(person)}));
        eventually("a service account", async || {
            let ask =
                world.ask(&client, world.machine(0), "POST", "/service-accounts").key(&name).json(&body);
            ask.send().await.is_done().then_some(())
        })
        .await;
    }
}

pub(super) async fn live(world: Arc<World>, person: usize) {
    let client = Client::new();
    while world.goes_on().await {
        if let Some(token) = sign_in(&world, &client, person).await {
            end(&world, &client, &token).await;
        }
        sleep(PACE).await;
    }
}

/// A credential or a right, and the request below the account that revokes it.
#[derive(Clone, Debug)]
pub(super) struct Revocable {
    pub(super) number: usize,
    pub(super) probe: Probe,
    pub(super) method: &'static str,
    pub(super) path: String,
}

/// A request that a read lease serves, and that shows whether something is still granted.
#[derive(Clone, Debug)]
pub(super) struct Probe {
    path: String,
    credential: Credential,
    /// `None` if the response decides nothing.
    judge: fn(&Reply) -> Option<bool>,
}

#[derive(Clone, Debug)]
enum Credential {
    Bearer(String),
    Form(String),
}

impl Probe {
    pub(super) fn form(path: String, form: String, judge: fn(&Reply) -> Option<bool>) -> Self {
        Self { path, credential: Credential::Form(form), judge }
    }

    pub(super) fn judge_status(reply: &Reply) -> Option<bool> {
        matches!(reply.status, 200 | 401).then_some(reply.status == 200)
    }

    pub(super) fn ask(&self, client: &Client, machine: usize, timeout: Duration) -> Ask {
        let ask = match &self.credential {
            Credential::Bearer(token) => client.ask(machine, "GET", &self.path).by(token),
            Credential::Form(form) => client.ask(machine, "POST", &self.path).form(form),
        };
        ask.timeout(timeout)
    }
}

/// A new key, and a session that was opened with it.
async fn sign_in(world: &World, client: &Client, person: usize) -> Option<Revocable> {
    let (number, name) = (world.number(), name(person));
    let (path, key) = (format!("/service-accounts/{name}/keys"), format!("key-{number}"));
    let short = REQUEST_TIMEOUT / 8;
    let made = world
        .insist(10, |machine| {
            world.ask(client, machine, "POST", &path).key(&key).json(&json!({})).timeout(short)
        })
        .await;
    if made.outcome != Outcome::Done {
        return None;
    }
    let body = json!({"name": name, "api_key": made.reply.text("api_key")});
    let path = world.at("/service-accounts/sign-in");
    let signed =
        world.insist(10, |machine| client.ask(machine, "POST", &path).json(&body).timeout(short)).await;
    if signed.outcome != Outcome::Done {
        return None;
    }
    let probe = Probe {
        path: world.at("/check?permission=reports:read"),
        credential: Credential::Bearer(signed.reply.text("access_token")),
        judge: Probe::judge_status,
    };
    let path = match number % 2 {
        0 => format!("/service-accounts/{name}/keys/{}", made.reply.text("key_id")),
        _ => format!("/sessions/{}", signed.reply.text("session")),
    };
    Some(Revocable { number, probe, method: "DELETE", path })
}

/// Revokes it while it is in use everywhere.
pub(super) async fn end(world: &World, client: &Client, token: &Revocable) -> Outcome {
    let is_over = AtomicBool::new(false);
    let using = join_all(world.everywhere().into_iter().map(async |machine| {
        while !is_over.load(Ordering::Relaxed) {
            check(world, client, machine, token.number, &token.probe, REQUEST_TIMEOUT / 8).await;
            sleep(PACE).await;
        }
    }));
    let revoking = async {
        sleep(AFTERWARDS / 2).await;
        let key = format!("end-{}", token.number);
        let begun = world.recorder.now();
        let answer = world
            .insist(TRIES, |machine| {
                world.ask(client, machine, token.method, &token.path).key(&key).timeout(REQUEST_TIMEOUT / 8)
            })
            .await;
        let (what, ended) = (What::Revoke { token: token.number }, world.recorder.now());
        world.recorder.add(Op { what, machine: answer.machine, begun, ended, outcome: answer.outcome });
        if answer.outcome == Outcome::Done {
            world.revoked.lock().unwrap().push(token.clone());
        }
        sleep(AFTERWARDS).await;
        is_over.store(true, Ordering::Relaxed);
        answer.outcome
    };
    tokio::join!(using, revoking).1
}

/// Sends a probe, and records its result. Whether there was one.
pub(super) async fn check(
    world: &World,
    client: &Client,
    machine: usize,
    token: usize,
    probe: &Probe,
    timeout: Duration,
) -> bool {
    let begun = world.recorder.now();
    let reply = world.try_with(machine, &probe.ask(client, machine, timeout)).await;
    let Some(granted) = (probe.judge)(&reply) else { return false };
    let (what, ended) = (What::Check { token, granted }, world.recorder.now());
    world.recorder.add(Op { what, machine, begun, ended, outcome: Outcome::Done });
    true
}

/// Tries tokens that were revoked on a machine, at the end.
pub(super) async fn check_all(world: &World, client: &Client, machine: usize) {
    let revoked = world.revoked.lock().unwrap().clone();
    for Revocable { number, probe, .. } in revoked.iter().rev().take(AT_THE_END) {
        eventually("a token is judged", async || {
            check(world, client, machine, *number, probe, REQUEST_TIMEOUT).await.then_some(())
        })
        .await;
    }
}
