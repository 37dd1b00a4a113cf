//! `conclave login`: signs a user in, and stores the session as the current context.

use clap::Args;

use super::print;
use crate::domain::slug::MAIN;
use crate::remote::cluster::{Cluster, TrustArgs};
use crate::remote::contexts::{Context, Contexts};
use crate::remote::environment::{ACCOUNT, CONTEXT, URL, overriding_variable, setting};
use crate::remote::session::{self, Method};
use crate::remote::sign_in::SignIn;
use crate::terminal::note;
use crate::{BadInput, Failure};

#[derive(Debug, Args)]
pub(crate) struct LoginArgs {
    /// URL of the cluster, or those of several nodes, separated by commas [default: that of the context].
    url: Option<String>,
    /// Account ID or slug. Environment variable: `CONCLAVE_ACCOUNT` [default: main].
    #[arg(long)]
    account: Option<String>,
    /// Name of the context [default: the host, with the account unless that is main].
    #[arg(long, value_name = "NAME")]
    context: Option<String>,
    /// Sign in here with this username or email address and a password, instead of in a browser.
    #[arg(short, long, value_name = "NAME")]
    username: Option<String>,
    /// Read the password from standard input. An MFA code may follow on the second line.
    #[arg(long, requires = "username")]
    password_stdin: bool,
    /// Print the URL of the sign-in page without opening it.
    #[arg(long, conflicts_with = "username")]
    no_browser: bool,
    /// Ask for MFA even in a remembered browser, for commands that require a recent sign-in.
    #[arg(long)]
    step_up: bool,
    #[command(flatten)]
    trust: TrustArgs,
}

/// Where to sign in.
struct Target {
    context: String,
    cluster: Cluster,
    account: String,
    /// That of an existing context. `main` may have moved to another account, which must not get the password.
    account_id: Option<String>,
    /// Who has signed in to this context with a password before.
    username: Option<String>,
}

pub(super) const EXAMPLES: &str = "Examples:
  conclave login https://id.example.com
  conclave login https://id.example.com --account logistics --context logistics
  conclave login https://id.example.com --username maya
  conclave login        # again, to the current context";

pub(super) async fn run(args: &LoginArgs) -> Result<(), Failure> {
    // Locking shows before the sign-in whether a session can be stored.
    let (contexts, _) = Contexts::lock().await?;
    let Target { context: name, cluster, account, account_id, username } = args.target(&contexts)?;
    let sign_in = SignIn {
        username: args.username.as_deref().or(username.as_deref()),
        reads_stdin: args.password_stdin,
        opens_browser: !args.no_browser,
        is_step_up: args.step_up,
    };
    let mut context =
        sign_in.run(cluster.trusting(&args.trust), account_id.as_ref().unwrap_or(&account)).await?;
    context.account = account;
    session::store(&name, &context, true).await?;
    if let Some(variable) = overriding_variable(&name) {
        note(&format!("! {variable} is set, so commands use this session only with --context."));
    }
    let user = context.session.map_or_default(|session| session.user);
    print::line(&format!("Signed in as {user}. The current context is {name}."))
}

impl LoginArgs {
    fn target(&self, contexts: &Contexts) -> Result<Target, BadInput> {
        // A leftover variable must not point an existing context at another cluster.
        let named = if self.url.is_some() {
            self.context.clone()
        } else {
            setting(self.context.as_deref(), CONTEXT)?
        };
        if named.as_ref().is_some_and(|name| !is_name(name)) {
            return Err(BadInput(
                "the name of a context has only letters, digits and . _ - : / @".to_owned(),
            ));
        }
        let known =
            named.as_ref().or(contexts.current.as_ref()).and_then(|name| contexts.all.get_key_value(name));
        // As in other commands, `--context` overrides the environment.
        let (urls, account) = if self.context.is_some() && self.url.is_none() && known.is_some() {
            (None, self.account.clone())
        } else {
            (setting(self.url.as_deref(), URL)?, setting(self.account.as_deref(), ACCOUNT)?)
        };
        let cluster = match (urls, known) {
            (Some(urls), _) => Cluster::parse(&urls)?,
            (None, Some((name, known)))
                if account.as_ref().is_none_or(|account| known.is_account(account)) =>
            {
                return Ok(Target::again(name, known.clone()));
            }
            (None, Some((_, known))) => known.cluster.clone(),
            (None, None) => {
                return Err(BadInput("name the cluster: `conclave login https://id.example.com`".to_owned()));
            }
        };
        let account = account.unwrap_or_else(|| MAIN.to_owned());
        let host = cluster.host().replace(['[', ']'], "");
        let context =
            named.unwrap_or_else(|| if account == MAIN { host } else { format!("{host}/{account}") });
        Ok(Target { context, cluster, account, account_id: None, username: None })
    }
}

impl Target {
    fn again(name: &str, Context { cluster, account, account_id, session }: Context) -> Self {
        let username =
            session.filter(|session| session.method == Method::Password).map(|session| session.user);
        Self { context: name.to_owned(), cluster, account, account_id: Some(account_id), username }
    }
}

/// Messages suggest commands with the name, so it must need no quotes.
fn is_name(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|letter| letter.is_alphanumeric() || "._-:/@".contains(letter))
}
