//! The flags that restore a cluster as a test copy.

use clap::Args;

use crate::Failure;
use crate::config::Config;
use crate::domain::Label;
use crate::domain::openid::Base;

#[derive(Debug, Args)]
pub(crate) struct TestCopyArgs {
    /// Create a staging cluster with its own URL and keys, which contacts only the hosts in `test_copy_allow`.
    #[arg(long, conflicts_with = "account")]
    test_copy: bool,
    /// With --test-copy, the URL of the copy [default: localhost, with the port of `http_listen`].
    #[arg(long, value_name = "URL", requires = "test_copy", conflicts_with = "account")]
    test_url: Option<String>,
}

impl TestCopyArgs {
    /// The URL of the copy; `None` for an ordinary restore. The default is not `public_url`, which may be that of production.
    pub(super) fn url(&self, config: &Config) -> Result<Option<Label>, Failure> {
        if !self.test_copy {
            return Ok(None);
        }

        let scheme = if config.tls.is_some() { "https" } else { "http" };
        let local = format!("{scheme}://localhost:{}", config.http_listen.port());
        let url = Base::parse_url(self.test_url.as_deref().unwrap_or(&local));
        Ok(Some(
            url.ok_or(
                "--test-url begins with https:// and has no path, like https://id.staging.example.com",
            )?,
        ))
    }
}

/// What the operator of a new copy must know.
pub(super) const NOTES: &str = "This cluster is a test copy, with its own URL and keys.
  - Emails, SMS, logout tokens, webhooks, provisioning and identity providers reach only the hosts in test_copy_allow.
  - It ignores jwt_secret, backup_folder and backup_target.
  - Add nodes only with a join token of the copy. An empty node with production's discovery settings joins production.
";
