//! `/console/{account}/policy-test`: what would happen to a sign-in, and what each policy says about it.

use askama::Template;
use serde::Deserialize;

use crate::api::Answer;
use crate::api::native::access_policies::trial::{AccessPolicyResult, Trial, parse_address};
use crate::api::native::client_access::Decision;
use crate::controls::duration;
use crate::domain::access_policy::PolicyState;
use crate::domain::authority::permission;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::{self, Client, ClientId};
use crate::domain::{Lifetime, Principal};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members;
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "policy_test.html", config = "pages/askama.toml")]
struct TestPage {
    frame: Frame,
    input: TestInput,
    who: Picker,
    application: Picker,
    errors: Errors,
    decision: Option<Decision>,
    lines: Vec<ResultLine>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct TestInput {
    who: String,
    /// `administration`, or `only` the application.
    target: String,
    application: String,
    address: String,
    /// Empty until the form is sent.
    assurance: String,
    age: String,
}

struct ResultLine {
    name: String,
    reason: String,
    tone: &'static str,
    word: &'static str,
}

const WHO: PickerField =
    PickerField::new("who", "User or service account", Source::Members, "Leave it empty to test yourself.");
const APPLICATION: PickerField = PickerField::new("application", "Application", Source::Applications, "");

impl TestInput {
    /// `None` if a field is invalid.
    fn decide(
        &self,
        page: &Page<'_>,
        assurance: Assurance,
        errors: &mut Errors,
    ) -> Result<Option<Decision>, Problem> {
        let address = parse_address(&self.address).map_err(|_| "Enter one IP address, such as 203.0.113.7.");
        let age = if self.age.is_empty() { Some(0) } else { duration::parse(&self.age) };
        let client = if self.target == "administration" {
            Ok(None)
        } else {
            self.find_client(page)?.map(Some).ok_or("Choose an application.")
        };

        let who = errors.check("who", self.find_principal(page)?);
        let client = errors.check("application", client);
        let address = errors.check("address", address);
        let age = errors.check("age", age.ok_or("Enter a time such as “2 hours”."));
        let (Some(who), Some(client), Some(address), Some(age)) = (who, client, address, age) else {
            return Ok(None);
        };

        let trial = Trial { who, address, assurance, age: Lifetime::from_secs(age) };
        trial.decide(page.app, page.call, page.view, page.caller, client.as_ref()).map(Some)
    }

    fn find_principal(&self, page: &Page<'_>) -> Result<Result<Principal, String>, Problem> {
        if self.who.is_empty() {
            return Ok(Ok(page.caller.principal()));
        }

        let found = members::find(page, &self.who)?;
        let is_service = matches!(found, Ok(Principal::Service(_)));
        page.require(if is_service { permission::READ_SERVICES } else { permission::READ_USERS })?;
        Ok(found.map_err(|input| input.sentence()))
    }

    fn find_client(&self, page: &Page<'_>) -> Result<Option<Client>, Problem> {
        page.require(permission::READ_CLIENTS)?;
        let Some(pick) = Source::Applications.find(page, &self.application)? else { return Ok(None) };
        Ok(client::find(page.view, page.account, &ClientId::parse(&pick.value)?)?.map(|row| row.value))
    }
}

impl ResultLine {
    fn new(found: &AccessPolicyResult) -> Self {
        let (tone, word) = match found.result {
            AccessPolicyResult::VIOLATED if found.state == PolicyState::Enforced.name() => {
                ("bad", "Stops it")
            }
            AccessPolicyResult::VIOLATED => ("warn", "Would stop it"),
            AccessPolicyResult::SATISFIED => ("good", "Satisfied"),
            _ => ("off", "Does not apply"),
        };
        Self { name: found.name.clone(), reason: found.reason.clone(), tone, word }
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let mut input: TestInput = picker::read_query(page)?;
    let who = Picker::in_query(page, WHO, &input.who)?.with_people(page).await?;

    let mut errors = Errors::default();
    let decision = if let Some(assurance) = Assurance::named(&input.assurance) {
        input.decide(page, assurance, &mut errors)?
    } else {
        input.address = page.call.address().map_or_default(|own| own.to_string());
        None
    };
    let results = decision.as_ref().and_then(|decision| decision.policies.as_deref()).unwrap_or_default();
    let lines = results.iter().map(ResultLine::new).collect();

    page.show(&TestPage {
        frame: Frame::new(page, Section::Policies, "Test a sign-in")?,
        application: Picker::in_query(page, APPLICATION, &input.application)?,
        input,
        who,
        errors,
        decision,
        lines,
    })
}
