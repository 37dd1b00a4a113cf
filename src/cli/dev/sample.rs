//! `conclave dev --sample`: fills a new cluster with a sample company, before its nodes start.

use std::fs;
use std::net::SocketAddr;
use std::path::Path;

use conclave_cluster::DataFolder;
use futures_util::future::LocalBoxFuture;

use super::application::Application;
use super::folder::{Folder, FolderError};
use super::{DevError, random_password};
use crate::Failure;
use crate::config::{Config, Flags};
use crate::domain::AccountId;
use crate::secret::Secret;

/// Runs the first node with this configuration, fills it, and stops it. The second argument is the administrator's password.
pub type FillSample = fn(Config, Secret<String>) -> LocalBoxFuture<'static, Result<(), Failure>>;

/// The username of the company's first administrator.
pub const SAMPLE_ADMINISTRATOR: &str = "maya.lindqvist";

/// The file that marks a directory whose company is complete, and whose password was shown.
const MARKER: &str = "sample";

pub(super) fn exists(directory: &Path) -> bool {
    directory.join(MARKER).exists()
}

/// Whether the company is still to be created. It never joins other data.
pub(super) fn is_missing(folder: &Folder) -> Result<bool, DevError> {
    let is_new = DataFolder::owner(&folder.data(1)).map_err(FolderError::from)?.is_none();
    if is_new || exists(folder.path()) {
        Ok(is_new)
    } else {
        Err(DevError::NotEmpty(folder.path().to_owned()))
    }
}

/// Creates the company, and returns the password of its users.
pub(super) async fn create(folder: &Folder, port: u16, fill: FillSample) -> Result<Secret<String>, DevError> {
    let password = random_password()?;
    let settings = [
        ("CONCLAVE_PUBLIC_URL", format!("http://localhost:{port}")),
        // Not all requests of the sample can be repeated, so they must not time out on a busy machine.
        ("CONCLAVE_REQUEST_TIMEOUT", "1m".to_owned()),
        ("CONCLAVE_BOOTSTRAP_ORGANIZATION", "Fernway".to_owned()),
        ("CONCLAVE_BOOTSTRAP_ADMIN_USERNAME", SAMPLE_ADMINISTRATOR.to_owned()),
        ("CONCLAVE_BOOTSTRAP_ADMIN_EMAIL", format!("{SAMPLE_ADMINISTRATOR}@example.com")),
        ("CONCLAVE_BOOTSTRAP_ADMIN_PASSWORD", password.expose().clone()),
    ];
    let settings = settings.map(|(name, value)| (name.into(), value.into()));
    let filling = async {
        let config = Config::load(Flags::default(), Some(&folder.settings(1)), settings)?;
        fill(config, password.clone()).await
    };
    filling.await.map_err(DevError::Sample)?;
    Ok(password)
}

/// The text about the administrator, and the demo application. Only the first start knows the password.
pub(super) async fn credentials(
    node: SocketAddr,
    directory: &Path,
    password: Option<Secret<String>>,
) -> Result<(String, Option<Application>), DevError> {
    let Some(password) = password else {
        let text = format!(
            "\n  The administrator {SAMPLE_ADMINISTRATOR} was created at an earlier start, which showed the password.\n"
        );
        return Ok((text, Application::load(directory)));
    };
    let account = AccountId::DEFAULT;
    let application =
        Application::create(node, directory, account.as_str(), SAMPLE_ADMINISTRATOR, &password, true).await;
    let application = application.map_err(|error| DevError::Sample(error.into()))?;
    fs::write(directory.join(MARKER), "").map_err(|error| DevError::Sample(error.into()))?;
    let text = format!(
        "\n  The administrator of Fernway. All sample users have this password; it is shown only now:\n    \
         account   {account}\n    email     {SAMPLE_ADMINISTRATOR}@example.com\n    password  {}\n  \
         To try access requests, sign in as the employee ines.costa, and as her team lead marta.weber.\n  \
         To try organizations, sign in to the demo application as carla.ferri@consulting.example, who works for\n  \
         the customers Acme and Globex, or as Acme's administrator alma.reyes@acme.example.\n",
        password.expose()
    );
    Ok((text, Some(application)))
}
