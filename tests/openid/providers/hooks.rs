//! Hooks, with a receiver on this machine. `ways_in.rs` has every way in against them.

mod registration;
mod settings;
mod sign_in;
mod tokens;

use serde_json::{Value, json};
use support::harness::PASSWORD;
use support::hooks::Receiver;
use support::openid::{Application, code_in};

use super::Stage;
use crate::mails::tab::Tab;

/// An account with the user ann.
struct Hooked {
    stage: Stage,
    receiver: Receiver,
    ann: String,
}

impl Hooked {
    async fn new(nodes: u16) -> Self {
        let stage = Stage::new(nodes).await;
        Self { ann: stage.user("ann").await, receiver: Receiver::open(), stage }
    }

    /// Returns the signing secret.
    async fn add(&self, hook: &str, point: &str, more: Value) -> String {
        let settings = self.receiver.settings(hook, point, &more);
        self.stage.api("PUT", &format!("/hooks/{hook}"), settings).await.is(201).text("secret")
    }

    async fn change(&self, hook: &str, point: &str, more: Value) {
        self.stage
            .api("PUT", &format!("/hooks/{hook}"), self.receiver.settings(hook, point, &more))
            .await
            .is(200);
    }

    async fn add_application(&self, settings: Value) -> Application {
        Application::of(&self.stage.client, &self.stage.account, settings).await
    }

    /// The tab after ann's password.
    async fn sign_in(&self, application: &Application) -> Tab {
        let mut tab = Tab::new(&self.stage.client);
        tab.open(&application.request(&[])).await.submit(&[("login", "ann"), ("password", PASSWORD)]).await;
        tab
    }

    async fn get_code(&self, application: &Application) -> String {
        code_in(&self.sign_in(application).await.url)
    }

    /// Makes a change while the request waits for its hook.
    async fn meanwhile<T>(&self, request: impl Future<Output = T>, change: impl Future) -> T {
        self.receiver.take();
        self.receiver.hold(true);
        let changing = async {
            self.receiver.wait_for(1).await;
            change.await;
            self.receiver.hold(false);
        };
        tokio::join!(request, changing).0
    }

    async fn set_ann(&self, verb: &str) {
        self.stage.account.ask(&self.stage.client, 0, "POST", &format!("/users/ann/{verb}")).await.is(200);
    }
}

fn maps_plan() -> Value {
    json!({"claims": [{"name": "plan", "from": "hook.plan"}]})
}
