//! The form that starts a review. Links fill in what to review, or the settings of an earlier review.

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;

use super::{require_runner, review_url};
use crate::access_policies::{describe_error, explain_failure};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::references;
use crate::calendar::Date;
use crate::controls::entries;
use crate::date::parse_end;
use crate::domain::access_review::{self, MAX_NAMED, ReviewDecision, ReviewId, ReviewSettings};
use crate::domain::openid::client::ClientId;
use crate::domain::{Label, Lifetime, Rejection, Timestamp};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "review_form.html", config = "pages/askama.toml")]
struct ReviewForm {
    frame: Frame,
    input: ReviewInput,
    applications: Picker,
    groups: Picker,
    errors: Errors,
}

/// Its lists have one entry per line.
#[derive(Default, Deserialize)]
#[serde(default)]
struct ReviewInput {
    name: String,
    applications: String,
    groups: String,
    administrators: bool,
    due_at: String,
    undecided: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct NewQuery {
    applications: String,
    groups: String,
    administrators: bool,
    repeat: Option<u64>,
}

const APPLICATIONS: PickerField = PickerField::new(
    "applications",
    "Applications",
    Source::Applications,
    "Everyone who is admitted through a group, through a role or by name.",
);
const GROUPS: PickerField =
    PickerField::new("groups", "Groups", Source::Groups, "Their members, also those of nested groups.");
const FIELDS: [&str; 4] = ["name", "applications", "groups", "due_at"];
const USUAL_DURATION: Lifetime = Lifetime::from_secs(14 * 86_400);

impl ReviewInput {
    fn repeat(page: &Page<'_>, id: ReviewId) -> Result<Self, Problem> {
        let earlier = access_review::find(page.view, page.account, id)?.ok_or_else(bad_id)?;
        let settings = earlier.repeat_settings(page.view, page.account, page.now());
        Ok(Self {
            name: settings.name.to_string(),
            applications: settings
                .applications
                .iter()
                .map(ToString::to_string)
                .collect::<Vec<_>>()
                .join("\n"),
            groups: settings.groups.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n"),
            administrators: settings.administrators,
            due_at: format_day(page, settings.due_at),
            undecided: settings.undecided.name().to_owned(),
        })
    }
}

impl ReviewForm {
    fn new(page: &Page<'_>, input: ReviewInput) -> Result<Self, Problem> {
        // Each name may cost a scan. A list that is only somewhat too long gets its error in the form.
        for (field, lines) in [("applications", &input.applications), ("groups", &input.groups)] {
            if entries(lines).count() > 2 * MAX_NAMED {
                return Err(
                    Rejection::invalid(field, &format!("must have at most {MAX_NAMED} entries")).into()
                );
            }
        }

        Ok(Self {
            frame: Frame::new(page, Section::Governance, "New review")?,
            applications: Picker::many(page, APPLICATIONS, entries(&input.applications))?,
            groups: Picker::many(page, GROUPS, entries(&input.groups))?,
            input,
            errors: Errors::default(),
        })
    }

    /// The settings, if all fields are valid.
    fn validate(&mut self, page: &Page<'_>) -> Option<ReviewSettings> {
        let input = &self.input;
        let errors = &mut self.errors;
        let applications: Result<BTreeSet<_>, _> =
            entries(&input.applications).map(|text| parse_application(page, text)).collect();
        let groups: Result<BTreeSet<_>, _> = entries(&input.groups)
            .map(|text| references::group(page.view, page.account, text, "groups"))
            .collect();

        let name = errors
            .check("name", Label::parse(&input.name).map_err(|_| "Enter a name of at most 200 characters."));
        let applications = errors.check("applications", applications);
        let groups = errors.check("groups", groups.map_err(describe_error));
        let due_at = errors.check("due_at", parse_end(&input.due_at, &|_| 0).map_err(|_| "Choose a day."));

        Some(ReviewSettings {
            name: name?,
            applications: applications?,
            groups: groups?,
            administrators: input.administrators,
            due_at: page.app.time_of(page.view, Timestamp(due_at?)),
            undecided: if input.undecided == "remove" {
                ReviewDecision::Remove
            } else {
                ReviewDecision::Keep
            },
        })
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    require_runner(page)?;
    let NewQuery { applications, groups, administrators, repeat } = page.call.query()?;

    let input = if let Some(id) = repeat {
        ReviewInput::repeat(page, ReviewId(id))?
    } else {
        let due_at = format_day(page, page.now().plus(USUAL_DURATION));
        ReviewInput { applications, groups, administrators, due_at, ..ReviewInput::default() }
    };
    page.show(&ReviewForm::new(page, input)?)
}

pub(super) async fn start(page: &Page<'_>) -> Answer {
    require_runner(page)?;
    let single: ReviewInput = picker::read_form(page)?;
    let input = ReviewInput {
        applications: picker::read_lines(page, "applications")?,
        groups: picker::read_lines(page, "groups")?,
        ..single
    };

    let mut form = ReviewForm::new(page, input)?;
    let Some(settings) = form.validate(page) else { return page.invalid(&form) };
    let request = page.request()?;

    match page.app.start_review(page.caller, settings, &request).await {
        Ok((_, review)) => {
            let notice = "The review was started. Reviewers find their items in My account, under Reviews.";
            page.done(&review_url(page, review.id), notice, None)
        }
        Err(failure) => {
            page.invalid(&ReviewForm { errors: explain_failure(page, failure, &FIELDS)?, ..form })
        }
    }
}

fn parse_application(page: &Page<'_>, text: &str) -> Result<ClientId, String> {
    // It may be hidden from this user. The command decides.
    let found = Source::Applications.find(page, text).map_err(describe_error)?;
    let id = ClientId::parse(found.as_ref().map_or(text, |pick| pick.value.as_str()));
    id.map_err(|_| format!("There is no application {}.", quoted(text)))
}

fn format_day(page: &Page<'_>, at: Timestamp) -> String {
    Date::new(page.app.date_of(page.view, at)).iso().to_owned()
}
