//! "Test a token": which rule of each federated credential a token fails. The page never shows the token again.

use askama::Template;
use serde::Deserialize;

use crate::api::Answer;
use crate::app::openid::workload::{Rule, Verdict};
use crate::applications::existing;
use crate::domain::openid::client::Client;
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::secret::Secret;

#[derive(Template)]
#[template(path = "token_test.html", config = "pages/askama.toml")]
struct TokenTest {
    frame: Frame,
    client: Client,
    /// The page of the application, below the account.
    path: String,
    errors: Errors,
    /// `None` before a test.
    is_accepted: Option<bool>,
    results: Vec<ResultRow>,
}

struct ResultRow {
    label: String,
    failed_rule: Option<&'static str>,
    reason: String,
}

#[derive(Deserialize)]
struct TokenInput {
    token: Option<Secret<String>>,
}

impl TokenTest {
    fn new(page: &Page<'_>) -> Result<Self, Problem> {
        let client = existing(&page.current_permit()?, page.call)?.value;
        Ok(Self {
            frame: Frame::new(page, Section::Applications, "Test a token")?,
            path: format!("/applications/{}", client.id),
            client,
            errors: Errors::default(),
            is_accepted: None,
            results: Vec::new(),
        })
    }
}

impl ResultRow {
    fn new(verdict: &Verdict) -> Self {
        Self {
            label: verdict.label.to_string(),
            failed_rule: verdict.mismatch.as_ref().map(|mismatch| name_rule(mismatch.rule)),
            reason: verdict.reason().to_owned(),
        }
    }
}

const fn name_rule(rule: Rule) -> &'static str {
    match rule {
        Rule::Format => "Format",
        Rule::Issuer => "Issuer",
        Rule::Audience => "Audience",
        Rule::Expiry => "Expiry",
        Rule::Claim => "Claim",
        Rule::Tenant => "Tenant",
        Rule::Keys => "Keys",
        Rule::Signature => "Signature",
        Rule::SingleUse => "Single use",
    }
}

pub(super) async fn open(page: &Page<'_>) -> Answer {
    page.show(&TokenTest::new(page)?)
}

pub(super) async fn run(page: &Page<'_>) -> Answer {
    let mut test = TokenTest::new(page)?;
    let Some(token) = page.form::<TokenInput>()?.token else {
        return page.invalid(&TokenTest { errors: Errors::one("token", "Paste a token."), ..test });
    };

    let request = page.call.request_once();
    let verdicts = page
        .app
        .test_federated_credentials(page.view, page.account, &test.client.id, token.expose(), &request)
        .await
        .map_err(|failure| page.problem(failure))?;
    test.is_accepted = Some(verdicts.iter().any(|verdict| verdict.mismatch.is_none()));
    test.results = verdicts.iter().map(ResultRow::new).collect();
    page.show(&test)
}
