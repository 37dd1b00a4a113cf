//! The accounts of the cluster, for operators: lists and creates them, and sets slugs and the main account.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::accounts::{self, NewAccount, Opened};
use super::{Api, Call, Operation, bad_id, route};
use crate::access::{AccountCreator, Operator};
use crate::domain::account::{self, Account, Owner};
use crate::domain::openid::settings;
use crate::domain::rows::Ungated;
use crate::domain::setup::SlugChange;
use crate::domain::slug::{self, Slug};
use crate::domain::{AccountId, Read, Rejection, tenant_token};
use crate::fields::{EmailText, LabelText, PasswordText, Rfc3339, SlugText, UserNameText, UuidText};
use crate::handler::{Created, Json, Listed, Query, Shown};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::names::given;
use crate::reply::{Page, PageQuery};
use crate::signed::account_id;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/cluster/accounts" => list)
            .read("listAccounts", "Lists all accounts, including closed ones")
            .about("The list is paginated. A closed account can be reopened for 30 days."),
        route!(POST "/v1/cluster/accounts" => create)
            .write("createAccountAsOperator", "Creates an account with its root user")
            .about("Also accepts a tenant creation token, up to its quota. Works while tenant creation is closed, and has no rate limit.")
            .example(
                json!({"email": "it@example.com", "password": "a long and unusual sentence", "slug": "logistics"}),
            )
            .refuses(&[409]),
        route!(PATCH "/v1/cluster/accounts/{account}" => update, account)
            .write("updateAccount", "Sets the slug of an account, or makes it the main account")
            .about("No issuer changes. Former slugs keep leading to the account, and no other account can get them.")
            .example(json!({"slug": "fernway", "main": true}))
            .refuses(&[404, 409]),
    ]
}

/// An account as an operator sees it.
#[derive(Serialize, ToSchema)]
pub(super) struct ListedAccount {
    /// The account ID: 12 digits.
    id: String,
    /// The name that works in URLs in place of the ID.
    slug: Option<SlugText>,
    /// The name in the account's branding.
    name: Option<String>,
    /// Whether it is the main account, to whose sign-in page `/` leads.
    main: bool,
    /// Who has all permissions in it: the user `root`, the holder of the account's key (`key_holder`), or, in the default
    /// account, its administrators (`cluster`).
    owner: &'static str,
    /// `open`, `suspended` or `closed`.
    state: &'static str,
    /// The ID of the tenant creation token that has created it, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    tenant_token: Option<UuidText>,
    /// When the account was created.
    created_at: Rfc3339,
}

/// A new account and its root user.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct OperatorNewAccount {
    /// The root user's email address. No other root user may have it.
    email: EmailText,
    /// The root user's password.
    password: PasswordText,
    /// The root user's username.
    name: Option<UserNameText>,
    /// The root user's first name.
    first_name: Option<LabelText>,
    /// The root user's last name.
    last_name: Option<LabelText>,
    /// A name that works in URLs in place of the account ID.
    slug: Option<SlugText>,
    /// Enables the protections that the account `default` has after the setup, such as `strict_delegation` and
    /// `passkeys_enable_mfa`. Recommended. Default: `false`.
    #[serde(default)]
    safe_defaults: bool,
}

/// Fields that are left out stay as they are.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct AccountPatch {
    /// A name that works in URLs in place of the account ID. `null` removes it.
    #[serde(default)]
    #[schema(value_type = Option<SlugText>)]
    slug: Patch<String>,
    /// `true` makes this the main account, in place of the current one. `false` leaves the cluster without one, if this was it.
    main: Option<bool>,
}

impl ListedAccount {
    pub(super) fn new(rows: &dyn Read, account: &Account) -> Result<Self, Rejection> {
        // The list also shows accounts that are being restored.
        let brand = settings::brand(&Ungated(rows), account.id)?;
        Ok(Self {
            id: account.id.to_string(),
            slug: slug::of(rows, account.id)?.map(SlugText::new),
            name: brand.map(|(brand, _)| brand.name.to_string()),
            main: slug::main_account(rows)? == Some(account.id),
            owner: match account.owner {
                Owner::Root(_) => "root",
                Owner::KeyHolder => "key_holder",
                Owner::Cluster { .. } => "cluster",
            },
            state: account.state.name(),
            tenant_token: tenant_token::of_account(rows, account.id)?.map(|id| UuidText::new(id.0)),
            created_at: Rfc3339::from(account.created_at),
        })
    }
}

async fn list(
    _: Operator,
    api: &Api,
    call: &Call,
    query: Query<'_, PageQuery>,
) -> Result<Listed<ListedAccount>, Problem> {
    let page = query.parse()?;
    let limit = page.limit()?;
    let after = page.after::<String>()?.map(|text| AccountId::parse(&text)).transpose()?;

    let rows = api.app.view(call.consistency()?, call.context.deadline).await?;
    let found = account::list(&rows, after, limit + 1)?;
    let found =
        found.iter().map(|row| ListedAccount::new(&rows, &row.value)).collect::<Result<Vec<_>, _>>()?;
    let page = Page::new(found, limit, |listed| listed.id.clone(), |listed| listed);
    Ok(Listed::new(rows.revision(), &page))
}

async fn create(
    by: AccountCreator,
    api: &Api,
    call: &Call,
    body: Json<'_, OperatorNewAccount>,
) -> Result<Created<Opened>, Problem> {
    let OperatorNewAccount { email, password, name, first_name, last_name, slug, safe_defaults } =
        body.parse()?;
    let person = NewAccount { email, password, name, first_name, last_name }.root_user()?;
    let slug = given(slug.as_deref(), Slug::parse)?;

    let (id, root, done) = match by {
        AccountCreator::Operator => {
            api.app.create_account(person, slug, safe_defaults, &call.request("", "operator")?).await?
        }
        AccountCreator::Token(token) => {
            // Each token has its own idempotency keys, so none gets the response to another.
            let request = call.request("", &format!("tenant-token/{}", token.id.0))?;
            api.app.create_account_with_token(&token, person, slug, safe_defaults, &request).await?
        }
    };
    accounts::created(api, id, root, &done)
}

async fn update(
    _: Operator,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, AccountPatch>,
) -> Result<Shown<ListedAccount>, Problem> {
    let AccountPatch { slug, main } = body.parse()?;
    let slug = if let Patch::Set(text) = &slug {
        Some(SlugChange(given(Some(text), Slug::parse)?))
    } else {
        slug.is_removal().then_some(SlugChange(None))
    };
    let account = account_id(account)?;

    let done = api.app.update_account(account, slug, main, &call.request("", "operator")?).await?;
    let stored = account::find(&done.view, account)?.ok_or_else(bad_id)?;
    Ok(Shown::new(done.revision, &ListedAccount::new(&done.view, &stored.value)?))
}
