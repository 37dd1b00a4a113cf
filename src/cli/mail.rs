//! `conclave mail`: shows and sets the cluster's SMTP server.
//!
//! # Why secrets are not arguments
//! Every user of a machine can see command lines, and shells store them. Secrets are read from standard input or files.

use std::fs::{self, File};
use std::io::{self, BufReader, Write};
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use serde::Deserialize;
use serde_json::json;

use super::{Failure, PlaceArgs, operator, say, secret_input};
use crate::config::Config;
use crate::secret::Secret;

#[derive(Debug, Subcommand)]
pub(super) enum MailCliCommand {
    /// Show the SMTP server and the delivery status.
    Show {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Set the SMTP server, and test the connection.
    Set(Box<SetArgs>),
    /// Remove the SMTP server, which disables email.
    Remove {
        #[command(flatten)]
        place: PlaceArgs,
    },
}

#[derive(Debug, Args)]
pub(super) struct SetArgs {
    #[command(flatten)]
    place: PlaceArgs,
    /// `smtps://HOST` (TLS), `smtp://HOST` (STARTTLS), or without TLS: `smtp+private://HOST` for a relay in a private network,
    /// `smtp+plain://localhost` for this machine.
    url: String,
    /// Sender of all emails, for example `Example <login@example.com>`.
    #[arg(long, value_name = "ADDRESS")]
    from: String,
    /// Username for SMTP authentication. With OAuth, the email address of the sending mailbox.
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Read the password from standard input, one line. Omit it to keep the stored one for the same URL and username.
    #[arg(long, conflicts_with = "password_file")]
    password_stdin: bool,
    /// Read the password from the first line of a file.
    #[arg(long, value_name = "FILE")]
    password_file: Option<PathBuf>,
    /// Reply-To address.
    #[arg(long, value_name = "ADDRESS")]
    reply_to: Option<String>,
    /// The most emails a second. Default: 10.
    #[arg(long, value_name = "NUMBER")]
    rate: Option<u32>,
    /// OAuth token endpoint. With it, the cluster authenticates by XOAUTH2 instead of a password.
    #[arg(long, value_name = "URL", requires = "oauth_client_id")]
    oauth_token_url: Option<String>,
    /// OAuth client ID.
    #[arg(long, value_name = "ID", requires = "oauth_token_url")]
    oauth_client_id: Option<String>,
    /// Read the OAuth client secret from a file. Omit it to keep the stored one.
    #[arg(long, value_name = "FILE", requires = "oauth_token_url")]
    oauth_client_secret_file: Option<PathBuf>,
    /// Read the OAuth refresh token from a file. Omit it to keep the stored one.
    #[arg(long, value_name = "FILE", requires = "oauth_token_url")]
    oauth_refresh_token_file: Option<PathBuf>,
    /// Scope of token requests.
    #[arg(long, value_name = "SCOPE", requires = "oauth_token_url")]
    oauth_scope: Option<String>,
    /// OAuth grant. Default: `refresh_token` if there is a refresh token, else `client_credentials`.
    #[arg(long, value_name = "GRANT", requires = "oauth_token_url", value_parser = ["client_credentials", "refresh_token"])]
    oauth_grant_type: Option<String>,
}

/// The response of `GET /v1/cluster/mail`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct ClusterMail {
    pub(super) server: Option<Server>,
    pub(super) is_sending: bool,
    pub(super) queued: u64,
    pub(super) oldest_queued_at: Option<String>,
    pub(super) sent: u64,
    pub(super) failed: u64,
    pub(super) answer: Option<String>,
}

#[derive(Debug, Deserialize)]
pub(super) struct Server {
    pub(super) url: String,
    from: String,
    rate: u32,
    pub(super) oauth_token_url: Option<String>,
}

pub(super) const PATH: &str = "/v1/cluster/mail";

impl MailCliCommand {
    pub(super) fn place(&self) -> &PlaceArgs {
        match self {
            Self::Show { place, .. } | Self::Remove { place } => place,
            Self::Set(args) => &args.place,
        }
    }
}

pub(super) async fn run(config: &Config, command: &MailCliCommand) -> Result<(), Failure> {
    let output = match command {
        MailCliCommand::Show { json, .. } => {
            let answer = operator::ask(config, "GET", PATH).await?;
            if *json {
                say(&answer);
                return Ok(());
            }
            text(&serde_json::from_str(&answer)?)
        }
        MailCliCommand::Set(args) => describe_saved(&serde_json::from_str(&set(config, args).await?)?),
        MailCliCommand::Remove { .. } => {
            operator::ask(config, "DELETE", PATH).await?;
            "SMTP server removed: email is disabled".to_owned()
        }
    };
    Ok(writeln!(io::stdout(), "{output}")?)
}

async fn set(config: &Config, args: &SetArgs) -> Result<String, Failure> {
    let password = match &args.password_file {
        Some(path) => Some(first_line(path)?),
        None if args.password_stdin => Some(secret_input::from_stdin("password")?),
        None => None,
    };
    let client_secret = oauth_secret(args.oauth_client_secret_file.as_deref())?;
    let refresh_token = oauth_secret(args.oauth_refresh_token_file.as_deref())?;
    let mut body = json!({
        "url": args.url, "from": args.from, "user": args.user, "reply_to": args.reply_to, "rate": args.rate,
        "password": password.as_ref().map(Secret::expose),
    });
    // A node of an older release rejects these fields.
    if let Some(fields) = body.as_object_mut().filter(|_| args.oauth_token_url.is_some()) {
        let oauth = [
            ("oauth_token_url", args.oauth_token_url.as_ref()),
            ("oauth_client_id", args.oauth_client_id.as_ref()),
            ("oauth_client_secret", client_secret.as_ref().map(Secret::expose)),
            ("oauth_refresh_token", refresh_token.as_ref().map(Secret::expose)),
            ("oauth_scope", args.oauth_scope.as_ref()),
            ("oauth_grant_type", args.oauth_grant_type.as_ref()),
        ];
        fields.extend(oauth.map(|(name, value)| (name.to_owned(), json!(value))));
    }
    let body = Secret::new(body.to_string());
    operator::send(config, "PUT", PATH, Some(body.expose())).await
}

fn first_line(path: &Path) -> Result<Secret<String>, Failure> {
    let unreadable = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
    let file = File::open(path).map_err(|error| unreadable(&error))?;
    let unfit = "its first line is not a password";
    Ok(secret_input::first_line(&mut BufReader::new(file), "password").map_err(|_| unreadable(&unfit))?)
}

/// The content of a file with an OAuth secret, which can be longer than a password.
fn oauth_secret(path: Option<&Path>) -> Result<Option<Secret<String>>, Failure> {
    let read = |path: &Path| fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()));
    Ok(path.map(read).transpose()?.map(Secret::new))
}

/// The response of a change has the error of the connection test, and not that of an email.
fn describe_saved(mail: &ClusterMail) -> String {
    let has_failed = mail.answer.is_some();
    let test =
        if has_failed { "saved, but the connection test FAILED" } else { "the connection test passed" };
    format!("{}\n{test}", text(mail))
}

/// Formats the status for people.
fn text(mail: &ClusterMail) -> String {
    let Some(server) = &mail.server else {
        return "email is disabled: set an SMTP server with `conclave mail set`".to_owned();
    };
    let Server { url, from, rate, oauth_token_url } = server;
    let mut lines = vec![format!("SMTP server {url}, sender {from}, at most {rate} emails a second")];
    lines.extend(oauth_token_url.as_ref().map(|url| format!("OAuth tokens from {url}")));
    if !mail.is_sending {
        lines.push("no emails are sent yet: set the cluster's URL with `conclave openid base`".to_owned());
    }
    lines.push(format!("last day: {} sent, {} failed; {} queued", mail.sent, mail.failed, mail.queued));
    if let Some(since) = &mail.oldest_queued_at {
        lines.push(format!("the oldest email has been queued since {since}"));
    }
    lines.extend(mail.answer.as_ref().map(|answer| format!("last error: {answer}")));
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_missing_is_said() {
        assert!(text(&ClusterMail::default()).contains("conclave mail set"));
        let body = json!({
            "server": {"url": "smtps://mail.example.com", "from": "login@example.com", "rate": 10},
            "is_sending": false, "queued": 1, "oldest_queued_at": "2026-12-24T06:00:00.000Z", "sent": 2,
            "failed": 0, "answer": "451 4.3.0 later",
        });
        let told = text(&serde_json::from_value(body).unwrap());
        for part in ["openid base", "2 sent, 0 failed; 1 queued", "since 2026-12-24", "451 4.3.0 later"] {
            assert!(told.contains(part), "{part} in {told}");
        }
    }

    #[test]
    fn a_change_ends_with_the_result_of_its_test() {
        let server = json!({"url": "smtps://mail.example.com", "from": "login@example.com", "rate": 10});
        let failed = serde_json::from_value(json!({"server": server, "answer": "535 no"})).unwrap();
        // Scripts look for `last error`, because the exit code is 0.
        assert!(
            describe_saved(&failed).ends_with("\nlast error: 535 no\nsaved, but the connection test FAILED")
        );
        assert!(describe_saved(&ClusterMail::default()).ends_with("\nthe connection test passed"));
    }
}
