//! `conclave account`: creates and lists accounts, sets their slugs, suspends, closes and reopens them, and helps
//! administrators who are locked out.

use clap::{ArgGroup, Subcommand};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::account_states::{self, AccountsArgs};
use super::tenant_tokens::{self, TenantTokenCommand};
use super::terminal::printable;
use super::{Failure, PlaceArgs, operator, say, secret_input};
use crate::config::Config;
use crate::domain::AccountId;
use crate::domain::slug::{self, Slug};
use crate::http::query::encode;
use crate::secret::Secret;

#[derive(Debug, Subcommand)]
pub(super) enum AccountCommand {
    /// Create an account with its root user. This works while tenant creation is closed.
    Create {
        #[command(flatten)]
        place: PlaceArgs,
        /// Email address of the root user.
        #[arg(long)]
        email: String,
        /// Name of the account in URLs, such as `logistics`.
        #[arg(long)]
        slug: Option<String>,
        /// Read the root user's password from standard input. Without this flag, a password is generated and printed.
        #[arg(long)]
        password_stdin: bool,
        /// Enable the protections that the account `default` has, such as strict delegation. The console always does.
        #[arg(long)]
        safe_defaults: bool,
    },
    /// Manage tenant creation tokens, with which programs create accounts.
    #[command(subcommand)]
    Token(TenantTokenCommand),
    /// List all accounts.
    List {
        #[command(flatten)]
        place: PlaceArgs,
        /// Print JSON.
        #[arg(long)]
        json: bool,
    },
    /// Set the slug of an account, or make it the main account.
    #[command(group(ArgGroup::new("change").required(true).multiple(true)))]
    Set {
        #[command(flatten)]
        place: PlaceArgs,
        /// Account ID or slug.
        account: String,
        /// Name of the account in URLs. An empty value removes it. Former slugs keep leading to the account.
        #[arg(long, group = "change")]
        slug: Option<String>,
        /// Make it the main account, to whose sign-in page `/` leads. `--main=false` ends that.
        #[arg(long, group = "change", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
        main: Option<bool>,
    },
    /// Suspend an account: nobody can sign in, no token is valid, and no email is sent. It keeps its data.
    Suspend(AccountsArgs),
    /// Resume a suspended account. Its users must sign in again.
    Resume(AccountsArgs),
    /// Close an account. It can be reopened for 30 days.
    Close {
        #[command(flatten)]
        accounts: AccountsArgs,
        /// Do not ask for confirmation.
        #[arg(long, short)]
        yes: bool,
    },
    /// Reopen an account with all its data, within 30 days after it was closed.
    Reopen {
        #[command(flatten)]
        place: PlaceArgs,
        /// Account ID or slug.
        account: String,
        /// New email address for the root user, if another account uses the old one now.
        #[arg(long)]
        email: Option<String>,
        /// Read a new password for the root user from standard input. Without this flag, the old one stays valid.
        #[arg(long)]
        password_stdin: bool,
    },
    /// Remove the MFA factors of an account's root user, and revoke all sessions of that user.
    ResetFactors {
        #[command(flatten)]
        place: PlaceArgs,
        /// Account ID or slug.
        account: String,
    },
    /// Set an account's access policies for administration to report-only, and email its administrators.
    SuspendPolicies {
        #[command(flatten)]
        place: PlaceArgs,
        /// Account ID or slug.
        account: String,
    },
    /// Print a password reset link for an account's root user. It works once and expires after 30 minutes.
    PasswordLink {
        #[command(flatten)]
        place: PlaceArgs,
        /// Account ID or slug.
        account: String,
    },
}

impl AccountCommand {
    pub(super) const fn place(&self) -> &PlaceArgs {
        match self {
            Self::Create { place, .. }
            | Self::List { place, .. }
            | Self::Set { place, .. }
            | Self::Reopen { place, .. }
            | Self::ResetFactors { place, .. }
            | Self::SuspendPolicies { place, .. }
            | Self::PasswordLink { place, .. } => place,
            Self::Suspend(accounts) | Self::Resume(accounts) | Self::Close { accounts, .. } => {
                &accounts.place
            }
            Self::Token(command) => command.place(),
        }
    }
}

#[derive(Deserialize)]
struct Account {
    id: String,
    slug: Option<String>,
    name: Option<String>,
    #[serde(default)]
    main: bool,
    #[serde(default)]
    owner: String,
    state: String,
}

#[derive(Deserialize)]
struct Created {
    account: Account,
}

#[derive(Deserialize)]
struct Page {
    items: Vec<Value>,
    next: Option<String>,
}

#[derive(Deserialize)]
struct Reopened {
    account: String,
    email: Option<String>,
}

#[derive(Deserialize)]
struct PasswordLink {
    link: Secret<String>,
}

#[derive(Deserialize)]
struct Suspended {
    changed: bool,
}

const PATH: &str = "/v1/cluster/accounts";

pub(super) async fn run(config: &Config, command: &AccountCommand) -> Result<(), Failure> {
    match command {
        AccountCommand::Create { email, slug, password_stdin, safe_defaults, .. } => {
            let password = secret_input::password(*password_stdin)?;
            let mut body = json!({"email": email, "slug": slug, "password": password.expose()});
            // A node of an earlier release rejects the field.
            if let Some(fields) = body.as_object_mut().filter(|_| *safe_defaults) {
                fields.insert("safe_defaults".to_owned(), true.into());
            }
            let body = Secret::new(body.to_string());
            let Created { account } =
                operator::read(&operator::send(config, "POST", PATH, Some(body.expose())).await?)?;
            let slug = account.slug.map_or_default(|slug| format!(" ({slug})"));
            say(&format!("account {}{slug}\nroot user: {email}", account.id));
            if !password_stdin {
                say(&format!("password: {}\nThe password is shown only this once.", password.expose()));
            }
        }
        AccountCommand::Token(command) => tenant_tokens::run(config, command).await?,
        AccountCommand::List { json, .. } => list(config, *json).await?,
        AccountCommand::Set { account, slug, main, .. } => {
            let mut body = Map::new();
            body.extend(slug.iter().map(|slug| ("slug".to_owned(), json!(slug))));
            body.extend(main.map(|main| ("main".to_owned(), json!(main))));
            let body = Value::Object(body).to_string();
            let response = operator::send(config, "PATCH", &path_of(account, "")?, Some(&body)).await?;
            print_table(&[operator::read(&response)?]);
        }
        AccountCommand::Suspend(accounts) => account_states::change(config, accounts, "suspend").await?,
        AccountCommand::Resume(accounts) => account_states::change(config, accounts, "resume").await?,
        AccountCommand::Close { accounts, yes } => account_states::close(config, accounts, *yes).await?,
        AccountCommand::Reopen { account, email, password_stdin, .. } => {
            let path = path_of(account, "/reopen")?;
            let password = password_stdin.then(|| secret_input::from_stdin("password")).transpose()?;
            let body = json!({"email": email, "password": password.as_ref().map(Secret::expose)});
            let body = Secret::new(body.to_string());
            let response = operator::send(config, "POST", &path, Some(body.expose())).await?;
            let Reopened { account, email } = operator::read(&response)?;
            let root = email.map_or_default(|email| format!("; its root user is {email}"));
            say(&format!("account {account} is open again{root}"));
        }
        AccountCommand::ResetFactors { account, .. } => {
            operator::send(config, "POST", &path_of(account, "/reset-factors")?, None).await?;
            say(&format!("the root user of account {account} signs in with the password alone now"));
        }
        AccountCommand::SuspendPolicies { account, .. } => {
            let response =
                operator::send(config, "POST", &path_of(account, "/suspend-policies")?, None).await?;
            if operator::read::<Suspended>(&response)?.changed {
                say(&format!("the policies for administration of account {account} are report-only now"));
            } else {
                say(&format!("account {account} enforces no policy for administration"));
            }
        }
        AccountCommand::PasswordLink { account, .. } => {
            let response = operator::send(config, "POST", &path_of(account, "/password-link")?, None).await?;
            say(operator::read::<PasswordLink>(Secret::new(response).expose())?.link.expose());
        }
    }
    Ok(())
}

async fn list(config: &Config, as_json: bool) -> Result<(), Failure> {
    let (mut items, mut path) = (Vec::new(), PATH.to_owned());
    loop {
        let page: Page = operator::read(&operator::ask(config, "GET", &path).await?)?;
        items.extend(page.items);
        let Some(next) = page.next else { break };
        path = format!("{PATH}?{}", encode(&[("cursor", next.as_str())]));
    }
    if as_json {
        say(&json!({ "items": items }).to_string());
    } else {
        print_table(&serde_json::from_value::<Vec<Account>>(Value::Array(items))?);
    }
    Ok(())
}

fn print_table(accounts: &[Account]) {
    let width =
        accounts.iter().filter_map(|account| account.slug.as_ref()).map(String::len).fold(4, usize::max);
    let states = accounts.iter().map(|account| account.state.len()).fold(6, usize::max);
    say(&format!("{:12}  {:width$}  {:10}  {:states$}  {:4}  NAME", "ID", "SLUG", "OWNER", "STATE", "MAIN"));
    for Account { id, slug, name, main, owner, state } in accounts {
        let (slug, name) = (slug.as_deref().unwrap_or("-"), printable(name.as_deref().unwrap_or("-")));
        let main = if *main { "yes" } else { "-" };
        say(&format!("{id:12}  {slug:width$}  {owner:10}  {state:states$}  {main:4}  {name}"));
    }
}

pub(super) fn path_of(account: &str, rest: &str) -> Result<String, Failure> {
    if AccountId::parse(account).is_err() && Slug::parse(account).is_err() && account != slug::MAIN {
        return Err("name the account by its ID, which has 12 digits, or by its slug".into());
    }
    Ok(format!("{PATH}/{account}{rest}"))
}
