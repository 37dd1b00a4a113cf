//! Reports the last request and the last error of each directory, for the console.

use std::sync::Arc;

use super::ScimClient;
use super::scope::Scope;
use crate::app::App;
use crate::domain::directory::DirectoryCommand;
use crate::domain::{AccountId, Action, Lifetime, ServiceId};

/// A report is a write, so a node sends only one in each of these periods.
const BETWEEN_REQUESTS: Lifetime = Lifetime::from_secs(60);
const BETWEEN_ERRORS: Lifetime = Lifetime::from_secs(5);

impl App {
    /// Reports a request in the background. `error` must have no personal data.
    pub fn note_scim_request(self: &Arc<Self>, client: &ScimClient, error: Option<String>) {
        let Scope::Account(own) = &client.scope else { return };
        let (account, directory, now) = (client.account, own.id, self.now(&client.view));
        let key = (directory, error.is_some());
        let pause = if error.is_some() { BETWEEN_ERRORS } else { BETWEEN_REQUESTS };
        if self.scim.reported.get(key).is_some_and(|last| now < last.plus(pause)) {
            return;
        }
        self.scim.reported.insert(key, Arc::new(now));
        let app = Arc::clone(self);
        tokio::spawn(async move { app.report_activity(account, directory, error).await });
    }

    /// Reports what a successful request has left out. The client does not learn that, so no such report is skipped.
    pub(super) async fn report_left_out(&self, client: &ScimClient, text: String) {
        if let Scope::Account(own) = &client.scope {
            self.report_activity(client.account, own.id, Some(text)).await;
        }
    }

    async fn report_activity(&self, account: AccountId, directory: ServiceId, error: Option<String>) {
        let action = Action::Directory(DirectoryCommand::Report { directory, error });
        if let Err(failure) = self.execute_as_system(account, action).await {
            tracing::debug!(%account, %failure, "cannot record the request of a directory");
        }
    }
}
