//! Signs a user in: in a browser by the device flow, or here with password and MFA.

use std::io::{self, IsTerminal};
use std::process::{Command, Stdio};
use std::time::Duration;

use conclave_client::Error;
use conclave_client::native::{Account, AssuranceLevel, FactorKind, Phone, SecondFactor, SignInOptions};

use super::cluster::Cluster;
use super::contexts::Context;
use super::describe;
use super::session::{Method, StoredSession, Tokens};
use crate::domain::openid::cli_client;
use crate::secret::Secret;
use crate::terminal::{Progress, Prompt, note, printable};
use crate::{BadInput, Failure, secret_input};

pub(crate) struct SignIn<'a> {
    /// `None` signs in with a browser.
    pub(crate) username: Option<&'a str>,
    /// Whether the password and the MFA code are lines of standard input.
    pub(crate) reads_stdin: bool,
    pub(crate) opens_browser: bool,
    /// Asks for MFA even where a sign-in needs none, as in a remembered browser.
    pub(crate) is_step_up: bool,
}

impl SignIn<'_> {
    pub(crate) async fn run(&self, cluster: Cluster, name: &str) -> Result<Context, Failure> {
        let account = cluster.client()?.account(name);
        let (method, tokens) = match self.username {
            Some(username) => (Method::Password, self.with_password(&account, username).await?),
            None => (Method::Browser, self.in_browser(&account).await?),
        };
        let account = account.with_token(tokens.access_token.clone());
        let failed = |error: Error| match error.code() {
            Some("invalid_token") => format!("the client {} has no API access for its users", cli_client::ID),
            _ => describe(&account, &error),
        };
        let me = account.users().get("me").await.map_err(failed)?.value;
        let account_id = account.show().await.map_err(failed)?.value.id;
        let user = me.name.or(me.email).unwrap_or_else(|| me.id.to_string());
        let session = Some(StoredSession { user, user_id: me.id, method, tokens });
        Ok(Context { cluster, account: name.to_owned(), account_id, session })
    }

    async fn in_browser(&self, account: &Account) -> Result<Tokens, Failure> {
        let flow = account.device_flow(cli_client::ID);
        let started = flow.start().await.map_err(|error| device_failure(account, &error))?;
        let query = if self.is_step_up { "?prompt=login" } else { "?prompt=recent" };
        let page = printable(&format!("{}{query}", started.verification_uri));
        note(&format!("Open {page}\nand enter the code {}", printable(&started.user_code)));
        if self.opens_browser {
            open_browser(&page);
        }
        let progress = Progress::new();
        progress.show("Waiting for your approval");
        Ok(flow.finish(&started).await.map_err(|error| device_failure(account, &error))?.into())
    }

    async fn with_password(&self, account: &Account, username: &str) -> Result<Tokens, Failure> {
        let password = if self.reads_stdin {
            secret_input::from_stdin("password")?
        } else {
            let no_terminal = "there is no terminal to ask for the password: pass --password-stdin";
            let prompt = Prompt::open(true).ok_or_else(|| BadInput(no_terminal.to_owned()))?;
            prompt.secret(&format!("Password for {username}"))?
        };
        let acr = self.is_step_up.then_some(AssuranceLevel::Aal2);
        let options = SignInOptions { acr, ..SignInOptions::default() };
        match account.sign_in_with_options(username, password.expose(), &options).await {
            Ok(tokens) => Ok(tokens.value.into()),
            Err(error) => {
                let failed = || {
                    format!("cannot sign in to the account {}: {}", account.id(), describe(account, &error))
                };
                let step = error.second_factor().ok_or_else(failed)?;
                self.with_factor(account, &step, error.phones().first()).await
            }
        }
    }

    async fn with_factor(
        &self,
        account: &Account,
        step: &SecondFactor,
        phone: Option<&Phone>,
    ) -> Result<Tokens, Failure> {
        let has = |kind| step.factors.iter().any(|factor| factor.kind == kind);
        if phone.is_none() && !has(FactorKind::Totp) && !has(FactorKind::RecoveryCodes) {
            return Err(NEEDS_BROWSER.into());
        }
        let mut piped = self.piped_code();
        // No SMS is sent to a user who has a code already, or cannot enter one.
        if piped.is_none() && Prompt::open(true).is_none() {
            return Err(NEEDS_CODE.into());
        }
        let mut question = match phone {
            _ if piped.is_some() => "MFA code",
            Some(_) if has(FactorKind::Totp) => "Code from your app, or `sms` for a text message",
            None if has(FactorKind::Totp) => "Code from your app",
            Some(phone) => send_sms(account, step, phone).await,
            None => {
                note(&format!("! {NEEDS_BROWSER}"));
                "Recovery code"
            }
        };
        let mut retries = if self.reads_stdin { 0 } else { RETRIES };
        loop {
            let code = match piped.take().or_else(|| self.piped_code()) {
                Some(code) => code,
                None => Prompt::open(true).ok_or(NEEDS_CODE)?.secret(question)?,
            };
            let code = code.expose().trim();
            if let Some(phone) = phone.filter(|_| code.eq_ignore_ascii_case("sms")) {
                question = send_sms(account, step, phone).await;
                continue;
            }
            match account.sign_in_with_factor(step.flow.clone(), code).await {
                Ok(tokens) => return Ok(tokens.value.into()),
                Err(error) if retries > 0 && error.status() == Some(401) => note(&describe(account, &error)),
                Err(error) => return Err(describe(account, &error).into()),
            }
            retries -= 1;
        }
    }

    fn piped_code(&self) -> Option<Secret<String>> {
        (self.reads_stdin && !io::stdin().is_terminal())
            .then(|| secret_input::from_stdin("code").ok())
            .flatten()
    }
}

/// Returns what to ask next. A failure is only shown, since a recovery code still works.
async fn send_sms(account: &Account, step: &SecondFactor, phone: &Phone) -> &'static str {
    let send = || account.send_sign_in_sms(step.flow.clone(), phone.id);
    let mut sent = send().await;
    let pause = sent.as_ref().err().and_then(|error| error.refusal()?.retry_after);
    if let Some(pause) = pause.filter(|pause| *pause <= LONGEST_SMS_PAUSE) {
        note(&format!("Waiting {} s before the next code can be sent.", pause.as_secs()));
        tokio::time::sleep(pause).await;
        sent = send().await;
    }
    match sent {
        Ok(_) => note(&format!("A code was sent to {}.", printable(&phone.phone))),
        Err(error) => note(&format!("! No code was sent: {}", describe(account, &error))),
    }
    "Code from the text message, or a recovery code"
}

fn device_failure(account: &Account, error: &Error) -> String {
    let (name, url) = (account.id(), account.client().current_node());
    match error.code() {
        Some("access_denied") => "the sign-in was denied in the browser".to_owned(),
        Some("expired_token") => "the code has expired: run the command again".to_owned(),
        Some("invalid_client") => format!(
            "the account {name} has no enabled client {}: in the console, open Applications and select \"Enable CLI\", \
             or sign in with --username",
            cli_client::ID
        ),
        _ if error.status() == Some(404) => format!(
            "{url} has no account {name} with single sign-on: check the URL, pass --account, or sign in with --username"
        ),
        _ => describe(account, error),
    }
}

/// A failure does not matter, because the user has the URL.
fn open_browser(page: &str) {
    let variable = |name: &str| std::env::var_os(name).filter(|value| !value.is_empty());
    let program = match variable("BROWSER") {
        Some(program) => program,
        None if cfg!(target_os = "macos") => "open".into(),
        None if variable("DISPLAY").or_else(|| variable("WAYLAND_DISPLAY")).is_some() => "xdg-open".into(),
        None => return,
    };
    // The URL comes from the server, and an opener would also run files.
    if io::stderr().is_terminal() && (page.starts_with("https://") || page.starts_with("http://")) {
        let _ = Command::new(program)
            .arg(page)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .stderr(Stdio::null())
            .spawn();
    }
}

/// After a mistyped MFA code.
const RETRIES: u8 = 2;
/// Covers the pause between two messages, but not a daily limit.
const LONGEST_SMS_PAUSE: Duration = Duration::from_mins(1);
const NEEDS_BROWSER: &str = "A passkey works only in a browser: run `conclave login URL` without --username.";
const NEEDS_CODE: &str = "this user has MFA: pass the code as the second line of standard input";
