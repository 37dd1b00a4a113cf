//! Lists, creates and revokes the tokens with which programs create accounts, and sets their quotas.

use askama::Template;
use serde::Deserialize;
use uuid::Uuid;

use super::accounts::HOME;
use super::{Operator, add_factor, record, sign};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::account_states::list_of_token;
use crate::domain::account::Account;
use crate::domain::tenant_token::{self, DEFAULT_LIFETIME, TenantTokenId, TokenUsage};
use crate::domain::{Label, Lifetime, Noun, Principal, Rejection, level, user};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct TokenRow {
    pub(super) id: Uuid,
    pub(super) name: Label,
    /// The login of the operator; `None` if it was created on a node.
    pub(super) creator: Option<String>,
    pub(super) expires: Moment,
    pub(super) has_expired: bool,
    pub(super) usage: TokenUsage,
}

#[derive(Template)]
#[template(path = "cluster_tenant_token.html", config = "pages/askama.toml")]
struct TokenForm {
    frame: Frame,
    add_factor: Option<String>,
    input: Input,
    errors: Errors,
    /// The new token, in place of the form.
    created: Option<String>,
}

#[derive(Template)]
#[template(path = "cluster_token_accounts.html", config = "pages/askama.toml")]
struct TokenPage {
    frame: Frame,
    add_factor: Option<String>,
    id: Uuid,
    /// The URL of this page.
    path: String,
    is_revoked: bool,
    has_quota: bool,
    /// As it is stored, or as it was typed.
    quota: String,
    /// The numbers of its accounts.
    active: usize,
    suspended: usize,
    closed: usize,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    name: String,
    expires_in_s: Option<u64>,
    max_accounts: String,
}

const SUGGESTED_QUOTA: &str = "100";

impl TokenRow {
    pub(super) fn list(page: &Page<'_>) -> Result<Vec<Self>, Problem> {
        let mut rows = Vec::new();
        for token in tenant_token::list(page.view)? {
            let creator = token.creator.map(|id| user::find(page.view, page.account, id)).transpose()?;
            rows.push(Self {
                id: token.id.0,
                usage: tenant_token::usage_of(page.view, &token)?,
                name: token.name,
                creator: creator.flatten().map(|row| row.value.login()),
                expires: Moment::with_zone(page.app.date_of(page.view, token.expires_at)),
                has_expired: token.expires_at <= page.now(),
            });
        }
        Ok(rows)
    }
}

impl TokenForm {
    fn new(page: &Page<'_>, operator: &Operator) -> Result<Self, Problem> {
        operator.must_order()?;
        Ok(Self {
            frame: Frame::new(page, Section::Cluster, "New tenant creation token")?,
            add_factor: add_factor(page, operator),
            input: Input::default(),
            errors: Errors::default(),
            created: None,
        })
    }
}

impl TokenPage {
    fn new(page: &Page<'_>, operator: &Operator, id: &str) -> Result<Self, Problem> {
        operator.must_order()?;
        let (id, usage) = find_usage(page, id)?;
        let accounts = list_of_token(page.view, id)?;
        let count = |is_meant: fn(&Account) -> bool| accounts.iter().filter(|one| is_meant(one)).count();

        Ok(Self {
            frame: Frame::new(page, Section::Cluster, usage.name.to_string())?,
            add_factor: add_factor(page, operator),
            id: id.0,
            path: page_of(id),
            is_revoked: tenant_token::list(page.view)?.iter().all(|token| token.id != id),
            has_quota: usage.max_accounts.is_some(),
            quota: usage.max_accounts.map_or_default(|most| most.to_string()),
            active: count(Account::is_open),
            suspended: count(Account::is_suspended),
            closed: count(Account::is_closed),
            errors: Errors::default(),
        })
    }
}

pub(super) async fn show_form(page: &Page<'_>, operator: &Operator) -> Answer {
    let mut form = TokenForm::new(page, operator)?;
    if level::of(page.view)? >= level::SUSPENSIONS {
        SUGGESTED_QUOTA.clone_into(&mut form.input.max_accounts);
    }
    page.show(&form)
}

pub(super) async fn create(page: &Page<'_>, operator: &Operator) -> Answer {
    let mut form = TokenForm::new(page, operator)?;
    let Principal::User(user) = page.caller.principal() else { return Err(bad_id()) };

    form.input = page.form()?;
    let lifetime = form.input.expires_in_s.map_or(DEFAULT_LIFETIME, Lifetime::from_secs);
    let name = Label::parse(form.input.name.trim()).ok().filter(|name| !name.as_str().is_empty());
    let name = form.errors.check("name", name.ok_or("Enter a name of at most 200 characters."));
    let quota = form.errors.check("max_accounts", parse_quota(&form.input.max_accounts));
    let (Some(name), Some(quota)) = (name, quota) else { return page.invalid(&form) };

    let request = sign(page, format!("create the tenant creation token {name}")).await?;
    let creating =
        page.app.create_tenant_token(name, lifetime, quota, Some((user, page.caller.session())), &request);
    let issued = creating.await.map_err(|failure| page.problem(failure))?;

    form.created = Some(issued.secret.expose().clone());
    page.show(&form)
}

pub(super) async fn show(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    page.show(&TokenPage::new(page, operator, id)?)
}

pub(super) async fn set_quota(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    operator.must_order()?;
    let typed = page.form::<Input>()?.max_accounts;
    let quota = match parse_quota(&typed) {
        Ok(quota) => quota,
        Err(error) => {
            let errors = Errors::one("max_accounts", error);
            return page.invalid(&TokenPage { quota: typed, errors, ..TokenPage::new(page, operator, id)? });
        }
    };
    let (id, _) = find_usage(page, id)?;

    let request = sign(page, format!("set the quota of the tenant creation token {}", id.0)).await?;
    page.app.set_tenant_token_quota(id, quota, &request).await.map_err(|failure| page.problem(failure))?;
    page.done(&page_of(id), "The quota was saved.", None)
}

pub(super) async fn revoke(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    operator.must_order()?;
    let id = parse_id(id)?;

    let request = record(page, format!("revoke the tenant creation token {}", id.0)).await?;
    let done = page.app.revoke_tenant_token(id, &request).await.map_err(|failure| page.problem(failure))?;

    // The list no longer leads to its accounts.
    if tenant_token::find_usage(&done.view, id)?.is_some_and(|usage| usage.created > 0) {
        return page.done(&page_of(id), "The token was revoked. Its accounts stay as they are.", None);
    }
    page.done(HOME, "The token was revoked.", None)
}

pub(super) fn page_of(id: TenantTokenId) -> String {
    format!("/console/cluster/tenant-tokens/{}", id.0)
}

/// The token in the path, which may be revoked.
pub(super) fn find_usage(page: &Page<'_>, id: &str) -> Result<(TenantTokenId, TokenUsage), Problem> {
    let id = parse_id(id)?;
    let usage = tenant_token::find_usage(page.view, id)?.ok_or(Rejection::NotFound(Noun::TenantToken))?;
    Ok((id, usage))
}

fn parse_id(text: &str) -> Result<TenantTokenId, Problem> {
    Uuid::try_parse(text).map(TenantTokenId).map_err(|_| bad_id())
}

fn parse_quota(typed: &str) -> Result<Option<u32>, &'static str> {
    let given = Some(typed.trim()).filter(|text| !text.is_empty());
    given.map(str::parse).transpose().map_err(|_| "Enter a whole number, or nothing for no limit.")
}
