//! Reports the last request and the last error of each directory, for the console.

use std::sync::Arc;

use super::ScimClient;
use super::scope::Scope;
use crate::app::App;
use crate::domain::directory::DirectoryCommand;
use crate::domain::organization::OrganizationCommand;
use crate::domain::{AccountId, Action, Lifetime, ServiceId};

/// A report is a write, so a node sends only one in each of these periods.
const BETWEEN_REQUESTS: Lifetime = Lifetime::from_secs(60);
const BETWEEN_ERRORS: Lifetime = Lifetime::from_secs(5);

impl App {
    /// Reports a request in the background. `error` must have no personal data.
    pub fn note_scim_request(self: &Arc<Self>, client: &ScimClient, error: Option<String>) {
        let (account, now) = (client.account, self.now(&client.view));
        let key = (client.scope.directory(), error.is_some());
        let pause = if error.is_some() { BETWEEN_ERRORS } else { BETWEEN_REQUESTS };
        if self.scim.reported.get(key).is_some_and(|last| now < last.plus(pause)) {
            return;
        }

        self.scim.reported.insert(key, Arc::new(now));
        let app = Arc::clone(self);
        let report = client.scope.report(error);
        tokio::spawn(async move { app.report_activity(account, report).await });
    }

    /// Reports what a successful request has left out. The client does not learn that, so no such report is skipped.
    pub(super) async fn report_left_out(&self, client: &ScimClient, text: String) {
        self.report_activity(client.account, client.scope.report(Some(text))).await;
    }

    async fn report_activity(&self, account: AccountId, report: Action) {
        if let Err(failure) = self.execute_as_system(account, report).await {
            tracing::debug!(%account, %failure, "cannot record the request of a directory");
        }
    }
}

impl Scope {
    const fn directory(&self) -> ServiceId {
        match self {
            Self::Account(own) => own.id,
            Self::Organization { directory, .. } => *directory,
        }
    }

    fn report(&self, error: Option<String>) -> Action {
        let directory = self.directory();
        match self {
            Self::Account(_) => Action::Directory(DirectoryCommand::Report { directory, error }),
            Self::Organization { id, .. } => Action::Organization(OrganizationCommand::ReportRequest {
                organization: *id,
                directory,
                error,
            }),
        }
    }
}
