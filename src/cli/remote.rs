//! Connects a command to an account of a cluster, from any machine. Such commands use the HTTP API with the caller's
//! credentials, and need neither the configuration nor the key file of a node.
//!
//! Credentials and URLs always come from the same source, a context or the environment. So a token never reaches another
//! cluster because a variable was left over.

mod args;
pub(super) mod cluster;
pub(super) mod contexts;
pub(super) mod environment;
mod errors;
mod script_session;
pub(super) mod session;
pub(super) mod sign_in;

use conclave_client::Error;
use conclave_client::native::Account;

use super::terminal::Prompt;
use super::{BadInput, Failure};
use crate::domain::slug::MAIN;
use crate::secret::Secret;
pub(super) use args::RemoteArgs;
use cluster::Cluster;
use contexts::Context;
pub(super) use environment::VARIABLES;
use environment::{ACCOUNT, Credentials, URL, setting};
use errors::{describe, describe_step_up};
use script_session::ScriptSession;
use session::Method;
use sign_in::SignIn;

/// An account, with the caller signed in.
pub(super) struct Remote {
    /// As the user has named it.
    name: String,
    /// Without credentials.
    account: Account,
    source: Source,
}

/// Where access tokens come from.
enum Source {
    Context { name: String, context: Box<Context> },
    Environment(Box<ScriptSession>),
}

const STEP_UP: &str = "insufficient_user_authentication";

impl Remote {
    pub(super) async fn connect(args: &RemoteArgs) -> Result<Self, Failure> {
        let credentials = if args.context.is_some() { None } else { Credentials::of_environment()? };
        let mut remote = if let Some(credentials) = credentials {
            let no_url =
                || format!("no cluster URL for {}: pass --url, or set {URL}", credentials.variable());
            let urls = setting(args.url.as_deref(), URL)?.ok_or_else(|| BadInput(no_url()))?;
            let cluster = Cluster::parse(&urls)?.trusting(&args.trust);
            let name = setting(args.account.as_deref(), ACCOUNT)?.unwrap_or_else(|| MAIN.to_owned());
            let source = Source::Environment(Box::new(ScriptSession::new(credentials)));
            Self { account: cluster.client()?.account(&name), name, source }
        } else {
            let (name, mut context) = args.select_context().await?;
            context.cluster = context.cluster.trusting(&args.trust);
            Self {
                name: context.account.clone(),
                account: context.cluster.client()?.account(&context.account_id),
                source: Source::Context { name, context: Box::new(context) },
            }
        };
        remote.token().await?;
        Ok(remote)
    }

    /// The account with valid credentials. A long command asks again for each request.
    pub(super) async fn account(&mut self) -> Result<Account, Failure> {
        let token = self.token().await?;
        Ok(self.account.clone().with_token(token))
    }

    /// Makes a call. If it requires recent MFA, this offers to sign in again, and repeats it.
    pub(super) async fn call<T, F>(&mut self, call: impl Fn(Account) -> F) -> Result<T, Failure>
    where
        F: IntoFuture<Output = Result<T, Error>>,
    {
        self.try_call(call).await?.map_err(|error| self.failure(&error))
    }

    /// As [`Remote::call`], for a caller that handles some errors of the call itself.
    pub(super) async fn try_call<T, F>(
        &mut self,
        call: impl Fn(Account) -> F,
    ) -> Result<Result<T, Error>, Failure>
    where
        F: IntoFuture<Output = Result<T, Error>>,
    {
        let has_code =
            |result: &Result<T, Error>, code| matches!(result, Err(error) if error.code() == Some(code));
        let mut result = call(self.account().await?).await;
        // A token can be rejected before its time, as after a key rotation.
        if has_code(&result, "invalid_token") && Box::pin(self.replace_token()).await? {
            result = call(self.account().await?).await;
        }
        if has_code(&result, STEP_UP) && Box::pin(self.offer_step_up()).await? {
            result = call(self.account().await?).await;
        }
        Ok(result)
    }

    /// An access token that is not about to expire.
    pub(super) async fn token(&mut self) -> Result<Secret<String>, Failure> {
        match &mut self.source {
            Source::Context { name, context } => {
                if context.session.as_ref().is_some_and(|session| session.tokens.is_due()) {
                    Box::pin(session::refresh(name, context, &self.account)).await?;
                }
                Ok(context.session.as_ref().ok_or_else(|| session::ended(name))?.tokens.access_token.clone())
            }
            Source::Environment(session) => Box::pin(session.token(&self.account, &self.name)).await,
        }
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// The URL of the node that has responded last.
    pub(super) fn url(&self) -> &str {
        self.account.client().current_node()
    }

    /// Where the credentials come from, for people.
    pub(super) fn source(&self) -> String {
        match &self.source {
            Source::Context { name, .. } => format!("context {name}"),
            Source::Environment(session) => session.variable().to_owned(),
        }
    }

    /// What the user reads when a request has failed.
    pub(super) fn failure(&self, error: &Error) -> Failure {
        if let (Source::Context { name, .. }, Some(STEP_UP)) = (&self.source, error.code()) {
            return describe_step_up(name, error).into();
        }
        let text = describe(&self.account, error);
        let is_bad_input =
            matches!(error, Error::Invalid(_)) || matches!(error.status(), Some(400 | 413 | 422));
        if is_bad_input { BadInput(text).into() } else { text.into() }
    }

    /// Returns whether the next call gets another token.
    async fn replace_token(&mut self) -> Result<bool, Failure> {
        match &mut self.source {
            Source::Context { name, context } => {
                session::refresh(name, context, &self.account).await.map(|()| true)
            }
            Source::Environment(session) => Ok(session.discard_token()),
        }
    }

    /// Returns whether the user has signed in again.
    async fn offer_step_up(&mut self) -> Result<bool, Failure> {
        let Source::Context { name, context } = &mut self.source else { return Ok(false) };
        let (Some(old), Some(prompt)) = (&context.session, Prompt::open(true)) else { return Ok(false) };
        if !prompt.confirm("This requires a recent sign-in. Sign in again?").await {
            return Ok(false);
        }
        let username = (old.method == Method::Password).then_some(old.user.as_str());
        let sign_in = SignIn { username, reads_stdin: false, opens_browser: true, is_step_up: true };
        let new = sign_in.run(context.cluster.clone(), &context.account_id).await?;
        if new.session.as_ref().is_none_or(|new| new.user_id != old.user_id) {
            session::revoke(&new).await?;
            return Err(format!("canceled: a user other than {} has signed in", old.user).into());
        }
        context.session = new.session;
        session::store(name, context, false).await?;
        Ok(true)
    }
}
