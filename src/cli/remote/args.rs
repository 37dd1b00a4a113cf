//! The flags that say where an account is, and the context that they select.

use clap::Args;

use super::cluster::{Cluster, TrustArgs};
use super::contexts::{Context, Contexts};
use super::environment::{ACCOUNT, API_KEY, ASSERTION_FILE, CLIENT_ID, CLIENT_SECRET, CONTEXT, URL, setting};
use super::session;
use crate::{BadInput, Failure, TOKEN_VARIABLE};

/// Where the account is. Credentials come from a context or from the environment.
#[derive(Debug, Args)]
#[command(next_help_heading = "Connection", after_help = CREDENTIALS)]
pub(crate) struct RemoteArgs {
    /// Context to use. Environment variable: `CONCLAVE_CONTEXT` [default: the current one].
    #[arg(long, global = true, value_name = "NAME")]
    pub(super) context: Option<String>,
    /// URL of the cluster, or those of several nodes, separated by commas. Environment variable: `CONCLAVE_URL`.
    #[arg(long, global = true, value_name = "URL")]
    pub(super) url: Option<String>,
    /// Account ID or slug. Environment variable: `CONCLAVE_ACCOUNT` [default: that of the context, or main].
    #[arg(long, global = true, value_name = "ACCOUNT")]
    pub(super) account: Option<String>,
    #[command(flatten)]
    pub(super) trust: TrustArgs,
}

const CREDENTIALS: &str = "Sign in with `conclave login`. Scripts set CONCLAVE_URL and one of: CONCLAVE_TOKEN (an access \
                           token),\nCONCLAVE_API_KEY (of a service account), or CONCLAVE_CLIENT_ID with CONCLAVE_CLIENT_SECRET or with\n\
                           CONCLAVE_CLIENT_ASSERTION_FILE (the token of a CI job or a pod).";

impl RemoteArgs {
    /// The named or current context. A URL or an account selects the context that has them.
    pub(super) async fn select_context(&self) -> Result<(String, Context), Failure> {
        let contexts = Contexts::read()?;
        let (urls, account) = if self.context.is_some() {
            (self.url.clone(), self.account.clone())
        } else {
            (setting(self.url.as_deref(), URL)?, setting(self.account.as_deref(), ACCOUNT)?)
        };
        let cluster = urls.as_deref().map(Cluster::parse).transpose()?;
        let named = setting(self.context.as_deref(), CONTEXT)?;
        let first = named.as_ref().or(contexts.current.as_ref());
        let first = first.map(|name| contexts.get(name).map(|context| (name, context))).transpose()?;
        // An account alone must not lead to another cluster, which may have the same slug.
        let wanted = cluster.as_ref().or(first.map(|(_, context)| &context.cluster));
        let fits = |(_, context): &(&String, &Context)| {
            wanted.is_some_and(|wanted| context.cluster.includes(wanted))
                && account.as_ref().is_none_or(|account| context.is_account(account))
        };
        let found: Vec<_> = match first.filter(fits) {
            None if named.is_none() => contexts.all.iter().filter(fits).collect(),
            first => first.into_iter().collect(),
        };
        if let (Some(account), Some(cluster), true) = (&account, wanted, found.is_empty()) {
            let allowed =
                contexts.all.iter().filter(|(name, _)| named.as_ref().is_none_or(|named| named == *name));
            for (name, context) in allowed.filter(|(_, context)| context.cluster.includes(cluster)) {
                let mut context = context.clone();
                if Box::pin(self.has_account(name, &mut context, account)).await.unwrap_or(false) {
                    return Ok((name.clone(), context));
                }
            }
        }

        let problem = match found.as_slice() {
            &[(name, context)] => return Ok((name.clone(), context.clone())),
            [] if contexts.all.is_empty() => format!(
                "no credentials: run `conclave login URL`, or set {URL} and one of {TOKEN_VARIABLE}, {API_KEY}, or {CLIENT_ID} \
                 with {CLIENT_SECRET} or {ASSERTION_FILE}"
            ),
            [] if wanted.is_none() => {
                "there is no current context: run `conclave context use NAME`".to_owned()
            }
            [] => "no credentials for this URL and account: run `conclave login URL --account ACCOUNT`"
                .to_owned(),
            _ => "several contexts have this URL and account: pass --context".to_owned(),
        };
        Err(BadInput(problem).into())
    }

    /// Whether a slug, or `main`, stands for the account of a context. Only the cluster knows that.
    async fn has_account(&self, name: &str, context: &mut Context, account: &str) -> Result<bool, Failure> {
        let client = context.cluster.clone().trusting(&self.trust).client()?;
        if context.session.as_ref().is_some_and(|session| session.tokens.is_due()) {
            let own = client.account(&context.account_id);
            session::refresh(name, context, &own).await?;
        }
        let Some(session) = &context.session else { return Ok(false) };

        let named = client.account(account).with_token(session.tokens.access_token.clone());
        Ok(named.show().await?.value.id == context.account_id)
    }
}
