//! Creates the first administrator that the settings name.
//!
//! # Why each node proposes it
//! The settings may be on any node or on all, and no node knows at its start whether it is the first. So each node that
//! has them proposes the same administrator. The log accepts only the first proposal, even after that administrator was
//! deleted. So a forgotten setting gives no access.

use std::io::{IsTerminal, Write as _};
use std::sync::atomic::Ordering;
use std::time::Duration;

use conclave_cluster::seal::Vault;

use super::ATTEMPT_TIMEOUT;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::app::setup::NewOrganization;
use crate::app::{App, Failure};
use crate::auth::breached::{BreachedPasswords, UnusableFile};
use crate::auth::password::Password;
use crate::auth::policy::{Breach, breaches};
use crate::config::Config;
use crate::domain::policy::PasswordPolicy;
use crate::domain::{Email, Rejection, UserName};

/// The first administrator, and the organization that the cluster is set up for.
pub(super) struct Bootstrap {
    person: Person,
    organization: Option<NewOrganization>,
}

/// Checks the settings of the first administrator, before anything is started.
///
/// # Errors
/// Describes the invalid setting; never contains the password.
pub(super) fn first(
    config: &Config,
    breached: Option<&BreachedPasswords>,
) -> Result<Option<Bootstrap>, String> {
    let Some(admin) = &config.keystone.admin else { return Ok(None) };
    let rule = |error: &dyn std::fmt::Display| error.to_string();
    let of_surface = PasswordPolicy::MODERN;
    let password = WantedPassword::parse(admin.password.clone(), of_surface).map_err(|error| rule(&error))?;
    let person = Person {
        name: Some(UserName::parse(&admin.username).map_err(|error| rule(&error))?),
        email: admin.email.as_deref().map(Email::parse).transpose().map_err(|error| rule(&error))?,
        first_name: None,
        last_name: None,
        password,
    };
    let password = &person.password.password;
    let mut broken = breaches(&of_surface, password, &person.names());
    if broken.is_empty() && is_breached(config, breached, password).map_err(|error| rule(&error))? {
        broken.push(Breach::Known);
    }
    if broken.is_empty() {
        let organization = admin.organization.as_deref().map(|name| organization(config, name)).transpose();
        let organization = organization.map_err(|error| format!("bootstrap_organization: {error}"))?;
        return Ok(Some(Bootstrap { person, organization }));
    }
    Err(format!("bootstrap_admin_password: {}", said(&broken)))
}

/// The URL is checked only before there is data: later the setting has no effect, and must not prevent a start.
fn organization(config: &Config, name: &str) -> Result<NewOrganization, Rejection> {
    if !Vault::holds_anything(&config.data_dir).unwrap_or(true) {
        NewOrganization::parse_url(&config.base_url())?;
    }
    Ok(NewOrganization { name: NewOrganization::parse_name(name)?, slug: None, url: None })
}

/// Whether the list of breached passwords contains the password. Only checked before there is data: later the setting
/// has no effect, and a new list must not prevent a start.
fn is_breached(
    config: &Config,
    file: Option<&BreachedPasswords>,
    password: &Password,
) -> Result<bool, UnusableFile> {
    let has_data = Vault::holds_anything(&config.data_dir).unwrap_or(true);
    file.filter(|_| !has_data).map_or(Ok(false), |file| file.has(password))
}

fn said(broken: &[Breach]) -> String {
    broken.iter().map(ToString::to_string).collect::<Vec<_>>().join(" ")
}

/// Applies the bootstrap settings. Until then, the node is not ready, and accepts no sign-up.
pub(super) async fn make(app: &App, bootstrap: &Bootstrap) {
    propose(app, bootstrap).await;
    app.is_bootstrap_decided.store(true, Ordering::Release);
}

/// Proposes the administrator until the cluster has decided.
async fn propose(app: &App, Bootstrap { person, organization }: &Bootstrap) {
    loop {
        match app.bootstrap_admin(person, organization.as_ref(), ATTEMPT_TIMEOUT).await {
            Ok(true) => return tracing::info!("created the first administrator from the bootstrap settings"),
            Ok(false) => {
                return tracing::info!(
                    "bootstrap_admin_password has no effect: the first administrator already exists. POST \
                     /api/v1/users/change-password changes its password, `conclave admin create` creates another \
                     one"
                );
            }
            Err(Failure::WeakPassword(broken)) => {
                let failure = said(&broken);
                return tracing::error!(
                    %failure,
                    "cannot create the first administrator: set another bootstrap_admin_password, and restart \
                     this node"
                );
            }
            Err(failure @ Failure::Rejected(_)) => {
                return tracing::error!(%failure, "cannot create the first administrator");
            }
            Err(failure) => {
                tracing::debug!(%failure, "cannot create the first administrator yet");
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
        }
    }
}

/// Prints the setup link for the first administrator if stdout is a terminal. A secret must not be in a log, so
/// otherwise the node logs how to get a link.
pub(super) async fn offer(app: &App) {
    if !std::io::stdout().is_terminal() {
        tracing::info!("the account `default` has no administrator yet; to create one, run `conclave setup`");
        return;
    }
    match app.first_setup(ATTEMPT_TIMEOUT).await {
        Ok(Some(secret)) => {
            let base = &app.settings().base_url;
            // Fails if the terminal is closed, which does not matter.
            let _ = writeln!(
                std::io::stdout(),
                "\nOpen this link within 30 minutes to name your organization and create its first administrator. It works \
                 once:\n\n  {base}/setup#{}\n",
                secret.expose()
            );
        }
        Ok(None) => {}
        Err(failure) => tracing::warn!(%failure, "cannot create a setup link: run `conclave setup`"),
    }
}
