//! The accounts of the cluster: lists and creates them, sets slugs and the main account, and reopens closed ones.
//!
//! # Why a root user cannot be recovered here
//! A new password, email address or MFA reset would let an operator enter the account. That requires the key file of a node.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use uuid::Uuid;

use super::tenant_tokens::TokenRow;
use super::{Operator, Tabs, add_factor, sign, tabs};
use crate::api::Answer;
use crate::api::names::given;
use crate::api::signed::account_id;
use crate::app::Failure;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::domain::account::{self, Account, AccountState, Owner};
use crate::domain::openid::settings;
use crate::domain::policy::PasswordPolicy;
use crate::domain::rows::Ungated;
use crate::domain::setup::SlugChange;
use crate::domain::slug::{self, Slug};
use crate::domain::{
    AccountId, Email, Label, Noun, Read, Rejection, Timestamp, UserName, level, tenant_token, user,
};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::numbers::grouped;
use crate::page::Page;
use crate::secret::Secret;
use crate::time::Moment;

#[derive(Template)]
#[template(path = "cluster_accounts.html", config = "pages/askama.toml")]
struct Accounts {
    frame: Frame,
    tabs: Tabs,
    search: String,
    rows: Vec<Row>,
    next: Option<String>,
    tokens: Vec<TokenRow>,
    may_order: bool,
}

/// An account. Operators see that it exists, but not its data.
struct Row {
    id: AccountId,
    name: String,
    slug: Option<Slug>,
    owner: &'static str,
    is_main: bool,
    /// The class and the text of the status.
    tone: &'static str,
    status: &'static str,
    users: String,
    created: Moment,
}

#[derive(Template)]
#[template(path = "cluster_new_account.html", config = "pages/askama.toml")]
struct NewForm {
    frame: Frame,
    add_factor: Option<String>,
    input: Input,
    errors: Errors,
}

#[derive(Template)]
#[template(path = "cluster_account.html", config = "pages/askama.toml")]
struct EditForm {
    frame: Frame,
    add_factor: Option<String>,
    id: AccountId,
    slug: String,
    is_main: bool,
    has_root: bool,
    /// When the account was closed.
    closed: Option<Moment>,
    suspended: Option<Moment>,
    /// The ID and the name of the tenant creation token that has created it.
    token: Option<(Uuid, Label)>,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    slug: String,
    main: bool,
    email: String,
    name: String,
    first_name: String,
    last_name: String,
    password: Option<Secret<String>>,
}

#[derive(Deserialize)]
struct ListQuery {
    /// A slug or an account ID.
    q: Option<String>,
    /// The last account of the previous page.
    after: Option<String>,
}

pub(super) const HOME: &str = "/console/cluster/accounts";
const PAGE: usize = 25;
/// The maximum number of users that are counted in an account.
const MAX_USERS: usize = 1_000;

impl Row {
    /// `default` works like a slug, but is not stored as one.
    fn is_default(&self) -> bool {
        self.id == AccountId::DEFAULT
    }

    fn new(view: &View, account: &Account, now: Timestamp) -> Result<Self, Rejection> {
        // An account that is being restored must not break the list.
        let rows = &Ungated(view);
        let users = user::list(rows, account.id, None, MAX_USERS + 1)?.len();
        let users =
            if users > MAX_USERS { format!("{}+", grouped(MAX_USERS as u64)) } else { grouped(users as u64) };
        let (tone, status) = match account.state {
            AccountState::Open | AccountState::Reopened { .. } => ("", "Active"),
            AccountState::Suspended { .. } => ("warn", "Suspended"),
            AccountState::Closed { .. } => ("off", "Closed"),
        };
        Ok(Self {
            id: account.id,
            name: name_of(rows, account.id)?,
            slug: slug::of(rows, account.id)?,
            owner: match account.owner {
                Owner::Root(_) => "Root user",
                Owner::KeyHolder => "Client key",
                Owner::Cluster { .. } => "Cluster",
            },
            is_main: slug::main_account(rows)? == Some(account.id),
            tone,
            status,
            users,
            created: Moment::new(account.created_at, now),
        })
    }
}

/// The name in the account's branding, or else its slug.
pub(super) fn name_of(rows: &dyn Read, id: AccountId) -> Result<String, Rejection> {
    if let Some((brand, _)) = settings::brand(rows, id)? {
        return Ok(brand.name.to_string());
    }
    let unnamed = if id == AccountId::DEFAULT { "Default account" } else { "Unnamed account" };
    Ok(slug::of(rows, id)?.map_or_else(|| unnamed.to_owned(), |slug| slug.to_string()))
}

pub(super) async fn list(page: &Page<'_>, operator: &Operator) -> Answer {
    let ListQuery { q: search, after } = page.call.query()?;
    let after = after.as_deref().map(AccountId::parse).transpose()?;
    let search = search.unwrap_or_default();
    let mut found = if search.is_empty() {
        account::list(page.view, after, PAGE + 1)?
    } else {
        let id = slug::resolve(page.view, &search.to_ascii_lowercase())?;
        id.map(|id| account::find(&Ungated(page.view), id)).transpose()?.into_iter().flatten().collect()
    };
    let last = found.get(PAGE - 1).filter(|_| found.len() > PAGE).map(|row| row.value.id);
    found.truncate(PAGE);
    let (view, now) = (page.view.clone(), page.now());
    // Counting users reads many rows.
    let reading = page.app.scans.run(AccountId::CLUSTER, move || {
        found.iter().map(|row| Row::new(&view, &row.value, now)).collect::<Result<Vec<_>, _>>()
    });
    let rows = reading.await??;
    page.show(&Accounts {
        frame: Frame::new(page, Section::Cluster, "Accounts")?,
        tabs: tabs("Accounts"),
        search,
        rows,
        next: last.map(|id| format!("{HOME}?after={id}")),
        tokens: TokenRow::list(page)?,
        may_order: operator.may_order(),
    })
}

impl NewForm {
    fn new(page: &Page<'_>, operator: &Operator, input: Input, errors: Errors) -> Result<Self, Problem> {
        let frame = Frame::new(page, Section::Cluster, "Create account")?;
        Ok(Self { frame, add_factor: add_factor(page, operator), input, errors })
    }
}

pub(super) async fn new(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    page.show(&NewForm::new(page, operator, Input::default(), Errors::default())?)
}

pub(super) async fn create(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let (mut input, mut errors) = (page.form::<Input>()?, Errors::default());
    let slug = errors.check("slug", given(Some(&input.slug), Slug::parse).map_err(rule));
    let email = errors.check("email", Email::parse(&input.email).map_err(rule));
    let password =
        input.password.take().and_then(|text| WantedPassword::parse(text, PasswordPolicy::MODERN).ok());
    let password = errors.check("password", password.ok_or("Enter a password of at most 128 characters."));
    let name = errors.check("name", given(Some(&input.name), UserName::parse).map_err(rule));
    let first_name = errors.check("first_name", given(Some(&input.first_name), Label::parse).map_err(rule));
    let last_name = errors.check("last_name", given(Some(&input.last_name), Label::parse).map_err(rule));
    let (Some(slug), Some(email), Some(password), Some(name), Some(first_name), Some(last_name)) =
        (slug, email, password, name, first_name, last_name)
    else {
        return page.invalid(&NewForm::new(page, operator, input, errors)?);
    };
    let request = sign(page, format!("create an account {}", input.slug).trim_end().to_owned()).await?;
    let root = Person { name, email: Some(email), first_name, last_name, password };
    // During an upgrade, some nodes do not know that command yet.
    let has_safe_defaults = level::of(page.view)? >= level::SAFE_DEFAULTS;
    match page.app.create_account(root, slug, has_safe_defaults, &request).await {
        Ok((id, ..)) => page.done(HOME, &format!("Account {id} was created for {}.", input.email), None),
        Err(failure) => page.invalid(&NewForm::new(page, operator, input, errors_of(page, failure)?)?),
    }
}

impl EditForm {
    fn new(page: &Page<'_>, operator: &Operator, id: &str) -> Result<Self, Problem> {
        operator.must_order()?;
        let id = account_id(id)?;
        let account = account::find(page.view, id)?.ok_or(Rejection::NotFound(Noun::Account))?.value;
        Ok(Self {
            frame: Frame::new(page, Section::Cluster, name_of(page.view, id)?)?,
            add_factor: add_factor(page, operator),
            id,
            slug: slug::of(page.view, id)?.map_or_default(|slug| slug.to_string()),
            is_main: slug::main_account(page.view)? == Some(id),
            has_root: account.root().is_some(),
            closed: match account.state {
                AccountState::Closed { at } => Some(Moment::new(at, page.now())),
                AccountState::Open | AccountState::Reopened { .. } | AccountState::Suspended { .. } => None,
            },
            suspended: match account.state {
                AccountState::Suspended { at } => Some(Moment::new(at, page.now())),
                AccountState::Open | AccountState::Reopened { .. } | AccountState::Closed { .. } => None,
            },
            token: match tenant_token::of_account(page.view, id)? {
                Some(token) => tenant_token::find_usage(page.view, token)?.map(|usage| (token.0, usage.name)),
                None => None,
            },
            errors: Errors::default(),
        })
    }
}

pub(super) async fn edit(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    page.show(&EditForm::new(page, operator, id)?)
}

pub(super) async fn update(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    let mut form = EditForm::new(page, operator, id)?;
    let input: Input = page.form()?;
    (form.slug, form.is_main) = (input.slug, input.main);
    let Some(slug) = form.errors.check("slug", given(Some(&form.slug), Slug::parse).map_err(rule)) else {
        return page.invalid(&form);
    };
    let request = sign(page, format!("change account/{}", form.id)).await?;
    match page.app.update_account(form.id, Some(SlugChange(slug)), Some(form.is_main), &request).await {
        Ok(_) => page.done(HOME, "The account was saved.", None),
        Err(failure) => page.invalid(&EditForm { errors: errors_of(page, failure)?, ..form }),
    }
}

pub(super) async fn reopen(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    let form = EditForm::new(page, operator, id)?;
    let request = sign(page, format!("reopen account/{}", form.id)).await?;
    let error = match page.app.reopen_account(form.id, None, None, &request).await {
        Ok(_) => return page.done(HOME, "The account was reopened. Its users must sign in again.", None),
        Err(Failure::Rejected(Rejection::EmailTaken | Rejection::Invalid { .. })) => format!(
            "The root user needs a new email address or password. Run conclave account reopen {} on a node.",
            form.id
        ),
        Err(Failure::Rejected(rejection)) => rule(rejection),
        Err(failure) => return Err(page.problem(failure)),
    };
    page.invalid(&EditForm { errors: Errors::one("", error), ..form })
}

/// The errors to show in the form, or the problem if the failure is not about a field.
fn errors_of(page: &Page<'_>, failure: Failure) -> Result<Errors, Problem> {
    if failure == Failure::Rejected(Rejection::SlugTaken) {
        return Ok(Errors::one("slug", "Another account has or had this slug."));
    }
    if failure == Failure::Rejected(Rejection::EmailTaken) {
        return Ok(Errors::one("email", "The root user of another account has this email address."));
    }
    Errors::of(&failure, &["main"]).or_else(|| Errors::of_user(&failure)).ok_or_else(|| page.problem(failure))
}
