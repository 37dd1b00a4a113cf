//! The form that creates or changes a condition, and tries it before it is saved.

use std::sync::Arc;

use askama::Template;
use serde::Deserialize;

use super::rows::TestRow;
use super::{existing, list_covered_scopes, url_of};
use crate::api::Answer;
use crate::api::native::resolve_group;
use crate::app::Failure;
use crate::app::checks::ConditionNarrator;
use crate::check::{Trial, TrialResult};
use crate::controls::words;
use crate::domain::authority::permission;
use crate::domain::condition::{
    Condition, ConditionCommand, ConditionFields, MAX_ALTERNATIVES, MAX_TESTS, Test, TestFields,
};
use crate::domain::{Action, GroupId, Rejection, Resource, Stored, group};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::{Page, Saved};
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "condition_form.html", config = "pages/askama.toml")]
struct ConditionForm {
    frame: Frame,
    here: String,
    stored: Option<Condition>,
    input: ConditionInput,
    alternatives: Vec<Vec<TestRow>>,
    /// `None` without the permission to check access.
    who: Option<Picker>,
    sentence: Option<String>,
    scopes: String,
    result: Option<TrialResult>,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct ConditionInput {
    name: String,
    permissions: String,
    revision: u64,
    /// The button: `save`, `try` or `rows`.
    step: String,
    who: String,
    permission: String,
    resource: String,
    values: String,
}

const WHO: PickerField = PickerField::new("who", "User or service account", Source::Members, "");

impl ConditionForm {
    fn new(
        page: &Page<'_>,
        stored: Option<Condition>,
        input: ConditionInput,
        alternatives: Vec<Vec<TestRow>>,
    ) -> Result<Self, Problem> {
        let title = if stored.is_some() { "Edit condition" } else { "New condition" };
        Ok(Self {
            frame: Frame::new(page, Section::Conditions, title)?,
            here: page.call.path(),
            who: page.holds(permission::CHECK)?.then(|| Picker::one(page, WHO, &input.who)).transpose()?,
            sentence: None,
            scopes: String::new(),
            result: None,
            errors: Errors::default(),
            stored,
            input,
            alternatives,
        })
    }

    /// Each alternative has spare rows, and the last one has only those.
    fn with_spare_rows(&self) -> Vec<Vec<TestRow>> {
        let count = (self.alternatives.len() + 1).clamp(2, MAX_ALTERNATIVES);
        let fill = |mut rows: Vec<TestRow>| {
            let wanted = (rows.len() + 1).clamp(2, MAX_TESTS).max(rows.len());
            rows.resize_with(wanted, TestRow::default);
            rows
        };
        self.alternatives.iter().cloned().chain(std::iter::repeat(Vec::new())).take(count).map(fill).collect()
    }

    /// `None` after an error, which the form then has.
    fn parse(&mut self, page: &Page<'_>) -> Result<Option<Condition>, Problem> {
        let rows = page.rows()?;
        let find_group = |text: &str| resolve_group(&rows, page.account, text);
        let check_row = |row: &TestRow| {
            let fields = row.to_fields()?;
            fields.parse(&find_group)?.check_names(&rows, page.account)?;
            Ok::<_, Rejection>(fields)
        };

        let mut any = Vec::new();
        for tests in &mut self.alternatives {
            let checked =
                tests.iter_mut().map(|row| check_row(row).map_err(|why| row.error = Some(rule(why))).ok());
            any.push(checked.collect::<Vec<_>>().into_iter().collect::<Option<Vec<_>>>());
        }
        let Some(any) = any.into_iter().collect::<Option<Vec<_>>>() else {
            self.errors = Errors::one("any", "Correct the marked tests.");
            return Ok(None);
        };
        if any.is_empty() {
            self.errors = Errors::one("any", "Enter at least one test.");
            return Ok(None);
        }

        let fields = ConditionFields {
            name: self.input.name.trim().to_owned(),
            permissions: self.input.permissions.split(',').flat_map(words).map(str::to_owned).collect(),
            any,
            state: self.stored.as_ref().map(|stored| stored.state.name().to_owned()),
        };
        match fields.parse(&find_group).and_then(|new| new.check(&rows, page.account).map(|()| new)) {
            Ok(new) => Ok(Some(new)),
            Err(rejection) => self.keep_failure(page, rejection.into()).map(|()| None),
        }
    }

    fn keep_failure(&mut self, page: &Page<'_>, failure: Failure) -> Result<(), Problem> {
        let is_rule =
            matches!(failure, Failure::Rejected(Rejection::Invalid { .. } | Rejection::LimitReached { .. }));
        self.errors = match Errors::of(&failure, &["name", "permissions", "any"]) {
            Some(errors) => errors,
            None if is_rule => Errors::one("", Problem::from(failure).detail()),
            None => return Err(page.problem(failure)),
        };
        Ok(())
    }

    async fn submit(mut self, page: &Page<'_>) -> Answer {
        if self.input.step == "rows" {
            return page.show(&self);
        }
        let Some(new) = self.parse(page)? else { return page.invalid(&self) };
        if self.input.step == "save" {
            return self.save(page, new).await;
        }

        self.sentence = Some(ConditionNarrator::new(page.caller, page.view).describe(&new)?);
        self.scopes = list_covered_scopes(page, &new)?;
        if self.input.permission.trim().is_empty() {
            self.input.permission = new.permissions.first().map_or_default(ToString::to_string);
        }
        let ConditionInput { who, permission, resource, values, .. } = &self.input;
        match (Trial { who, permission, resource, values }).run(page, Arc::new(new)).await? {
            Ok(result) => page.show(&Self { result: Some(result), ..self }),
            Err(errors) => page.invalid(&Self { errors, ..self }),
        }
    }

    async fn save(mut self, page: &Page<'_>, new: Condition) -> Answer {
        let name = new.name.clone();
        let action = Action::Condition(ConditionCommand::Set(new));

        match page.save(Resource::Condition(name.clone()), self.input.revision, action).await? {
            Saved::Done(_) => page.done(&url_of(page, &name), "The condition was saved.", None),
            Saved::Failed(failure) => {
                self.keep_failure(page, failure)?;
                page.invalid(&self)
            }
            Saved::Conflict(_) if self.stored.is_none() => page
                .invalid(&Self { errors: Errors::one("name", "Another condition has this name."), ..self }),
            Saved::Conflict(rows) => {
                self.input.revision = existing(page, &rows)?.revision;
                let error = "Someone else has changed this condition. Yours is not saved yet: saving again replaces their version.";
                page.conflict(&Self { errors: Errors::one("", error), ..self })
            }
        }
    }
}

/// A group has its name, if the user may read that and no ID looks like it.
fn describe_test(page: &Page<'_>, test: &Test) -> Result<TestRow, Problem> {
    let mut fields = TestFields::of(test);
    if let Test::Group(id) = test
        && page.holds(permission::READ_GROUPS)?
        && let Some(row) = group::find(page.view, page.account, *id)?
        && row.value.name.as_str().parse::<GroupId>().is_err()
    {
        fields.group = Some(row.value.name.to_string());
    }
    Ok(TestRow::of(&fields))
}

pub(super) async fn show_new(page: &Page<'_>) -> Answer {
    page.show(&ConditionForm::new(page, None, ConditionInput::default(), Vec::new())?)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    let input = ConditionInput { revision: 0, ..picker::read_form(page)? };
    ConditionForm::new(page, None, input, TestRow::read_all(page.call.form_text()?))?.submit(page).await
}

pub(super) async fn show_stored(page: &Page<'_>) -> Answer {
    let Stored { value: stored, revision } = existing(page, page.view)?;
    let permissions = Vec::from_iter(stored.permissions.iter().map(ToString::to_string)).join(", ");
    let input = ConditionInput { permissions, revision, ..ConditionInput::default() };

    let alternatives =
        stored.any.iter().map(|tests| tests.iter().map(|test| describe_test(page, test)).collect());
    let alternatives = alternatives.collect::<Result<_, _>>()?;
    page.show(&ConditionForm::new(page, Some(stored), input, alternatives)?)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let stored = existing(page, &page.rows()?)?.value;
    let input = ConditionInput { name: stored.name.to_string(), ..picker::read_form(page)? };
    ConditionForm::new(page, Some(stored), input, TestRow::read_all(page.call.form_text()?))?
        .submit(page)
        .await
}
