//! Lists, creates and revokes the tokens with which programs create accounts.

use askama::Template;
use serde::Deserialize;
use uuid::Uuid;

use super::accounts::HOME;
use super::{Operator, add_factor, record, sign};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::domain::tenant_token::{self, DEFAULT_LIFETIME, TenantTokenId};
use crate::domain::{Label, Lifetime, Principal, user};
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

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    name: String,
    expires_in_s: Option<u64>,
}

impl TokenRow {
    pub(super) fn list(page: &Page<'_>) -> Result<Vec<Self>, Problem> {
        let mut rows = Vec::new();
        for token in tenant_token::list(page.view)? {
            let creator = token.creator.map(|id| user::find(page.view, page.account, id)).transpose()?;
            rows.push(Self {
                id: token.id.0,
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

pub(super) async fn show_form(page: &Page<'_>, operator: &Operator) -> Answer {
    page.show(&TokenForm::new(page, operator)?)
}

pub(super) async fn create(page: &Page<'_>, operator: &Operator) -> Answer {
    let mut form = TokenForm::new(page, operator)?;
    let Principal::User(user) = page.caller.principal() else { return Err(bad_id()) };

    form.input = page.form()?;
    let lifetime = form.input.expires_in_s.map_or(DEFAULT_LIFETIME, Lifetime::from_secs);
    let name = Label::parse(form.input.name.trim()).ok().filter(|name| !name.as_str().is_empty());
    let Some(name) = form.errors.check("name", name.ok_or("Enter a name of at most 200 characters.")) else {
        return page.invalid(&form);
    };

    let request = sign(page, format!("create the tenant creation token {name}")).await?;
    let creating =
        page.app.create_tenant_token(name, lifetime, Some((user, page.caller.session())), &request);
    let issued = creating.await.map_err(|failure| page.problem(failure))?;

    form.created = Some(issued.secret.expose().clone());
    page.show(&form)
}

pub(super) async fn revoke(page: &Page<'_>, operator: &Operator, id: &str) -> Answer {
    operator.must_order()?;
    let id = Uuid::try_parse(id).map_err(|_| bad_id())?;

    let request = record(page, format!("revoke the tenant creation token {id}")).await?;
    page.app
        .revoke_tenant_token(TenantTokenId(id), &request)
        .await
        .map_err(|failure| page.problem(failure))?;
    page.done(HOME, "The token was revoked.", None)
}
