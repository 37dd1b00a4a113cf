//! Who may request a group, for how long, and who approves: the panel on its page, and the form.

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;

use super::{GroupLink, existing, links, page_of};
use crate::api::Answer;
use crate::app::Failure;
use crate::controls::duration;
use crate::domain::access_request::settings::{
    self, MAX_ACTIVATION, MAX_DURATION, MAX_ELIGIBLE, MIN_DURATION,
};
use crate::domain::access_request::{AccessRequestCommand, Eligible, RequestSettings, is_eligible};
use crate::domain::authority::permission;
use crate::domain::factor::unconfirmed;
use crate::domain::group::Group;
use crate::domain::{
    Action, GroupId, Lifetime, Principal, Rejection, Resource, UserId, delegation, end_date, level,
};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::http::{form, query};
use crate::members::{Names, quoted};
use crate::page::{Page, Saved};
use crate::picker::{Picker, PickerField, Source, find_group};
use crate::preview::{Question, Review, ask_if_access_changes};

pub(super) struct RequestsPanel {
    /// `None` if the group cannot be requested.
    pub(super) terms: Option<Terms>,
    pub(super) may_edit: bool,
}

pub(super) struct Terms {
    /// Empty if everyone is eligible.
    pub(super) eligible: Vec<GroupLink>,
    /// `None` if no approval is required.
    pub(super) approvers: Option<String>,
    pub(super) max_duration: String,
    pub(super) has_strict_mfa: bool,
    /// The eligible users who have set up MFA with only a password.
    pub(super) unconfirmed: Vec<(UserId, String)>,
}

#[derive(Template)]
#[template(path = "group_requests_form.html", config = "pages/askama.toml")]
struct SettingsForm {
    frame: Frame,
    id: GroupId,
    name: String,
    back: String,
    input: SettingsInput,
    eligible: Picker,
    approvers: String,
    errors: Errors,
}

#[derive(Deserialize)]
struct SettingsInput {
    revision: u64,
    who: Who,
    #[serde(skip)]
    eligible: Vec<String>,
    approval: Option<String>,
    strict_mfa: Option<String>,
    #[serde(default)]
    max_duration: String,
}

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Who {
    Nobody,
    Everyone,
    Groups,
}

const ELIGIBLE: PickerField = PickerField::new(
    "eligible",
    "Eligible groups",
    Source::Groups,
    "Members of the groups inside them are eligible too.",
);
const USUAL_MAXIMUM_S: u64 = 8 * 3_600;
/// The most users of the account that the panel looks at.
const MAX_UNCONFIRMED: usize = 200;
const CONFLICT: &str =
    "Someone else has changed this group in the meantime. Save again to replace their request settings.";

impl RequestsPanel {
    /// `None` if there is nothing to see or to set up.
    pub(super) fn of(page: &Page<'_>, group: GroupId) -> Result<Option<Self>, Problem> {
        let may_edit =
            page.holds(permission::WRITE_GROUPS)? && end_date::is_allowed_in(page.view, page.account, group)?;
        let Some(stored) = settings::of(page.view, page.account, group)? else {
            return Ok(may_edit.then_some(Self { terms: None, may_edit }));
        };

        let terms = Terms {
            eligible: match stored.eligible {
                Eligible::Everyone => Vec::new(),
                Eligible::Groups(groups) => links(page, groups.into_iter().collect())?,
            },
            approvers: stored.needs_approval.then(|| describe_approvers(page, group)).transpose()?,
            max_duration: duration::format(stored.max_duration.seconds()),
            has_strict_mfa: settings::has_strict_mfa(page.view, page.account, group),
            unconfirmed: if stored.needs_approval { Vec::new() } else { list_unconfirmed(page, group)? },
        };
        Ok(Some(Self { terms: Some(terms), may_edit }))
    }
}

impl SettingsForm {
    fn new(page: &Page<'_>, group: &Group, input: SettingsInput, errors: Errors) -> Result<Self, Problem> {
        let eligible = Picker::many(page, ELIGIBLE, input.eligible.iter().map(String::as_str))?;
        Ok(Self {
            frame: Frame::new(page, Section::Groups, "Access requests")?,
            id: group.id,
            name: group.name.to_string(),
            back: page_of(page, group.id),
            input,
            eligible: eligible.with_errors(&errors),
            approvers: describe_approvers(page, group.id)?,
            errors,
        })
    }
}

impl SettingsInput {
    fn of(stored: Option<&RequestSettings>, has_strict_mfa: bool, revision: u64) -> Self {
        let (who, eligible) = match stored.map(|one| &one.eligible) {
            None => (Who::Nobody, Vec::new()),
            Some(Eligible::Everyone) => (Who::Everyone, Vec::new()),
            Some(Eligible::Groups(groups)) => (Who::Groups, groups.iter().map(ToString::to_string).collect()),
        };
        let needs_approval = stored.is_none_or(|one| one.needs_approval);
        Self {
            revision,
            who,
            eligible,
            approval: needs_approval.then(|| "true".to_owned()),
            // It is the default for new just-in-time access.
            strict_mfa: (needs_approval || has_strict_mfa).then(|| "true".to_owned()),
            max_duration: duration::format(stored.map_or(USUAL_MAXIMUM_S, |one| one.max_duration.seconds())),
        }
    }

    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        let (values, rest) = query::split_off(page.call.form_text()?, "eligible");
        let names =
            values.iter().flat_map(|text| text.lines()).map(str::trim).filter(|name| !name.is_empty());
        let input: Self = form::parse(rest.as_bytes())?;
        Ok(Self { eligible: names.map(str::to_owned).collect(), ..input })
    }

    fn validate(
        &self,
        page: &Page<'_>,
        group: GroupId,
    ) -> Result<Result<Option<RequestSettings>, Errors>, Problem> {
        let needs_approval = self.approval.is_some();
        let mut errors = Errors::default();
        let eligible = match self.who {
            Who::Nobody => return Ok(Ok(None)),
            Who::Everyone => {
                let everyone = needs_approval.then_some(Eligible::Everyone);
                errors.check(
                    "who",
                    everyone.ok_or("Without approval, only members of chosen groups can be eligible."),
                )
            }
            Who::Groups => errors.check("eligible", self.resolve_groups(page, group)?),
        };

        let longest = if needs_approval { MAX_DURATION } else { MAX_ACTIVATION };
        let typed = duration::parse(&self.max_duration).map(Lifetime::from_secs);
        let allowed = typed.filter(|one| (MIN_DURATION..=longest).contains(one));
        let advice = format!("Enter a duration from 5 minutes to {}.", duration::format(longest.seconds()));
        let max_duration = errors.check("max_duration", allowed.ok_or(advice));

        let (Some(eligible), Some(max_duration)) = (eligible, max_duration) else { return Ok(Err(errors)) };
        Ok(Ok(Some(RequestSettings { eligible, needs_approval, max_duration })))
    }

    fn resolve_groups(&self, page: &Page<'_>, own: GroupId) -> Result<Result<Eligible, String>, Problem> {
        if !(1..=MAX_ELIGIBLE).contains(&self.eligible.len()) {
            return Ok(Err(format!("Choose 1 to {MAX_ELIGIBLE} groups.")));
        }

        let mut groups = BTreeSet::new();
        for name in &self.eligible {
            match find_group(page, name)? {
                Ok(group) => groups.insert(group.id),
                Err(input) => return Ok(Err(input.sentence())),
            };
        }
        if self.approval.is_none() && groups.contains(&own) {
            return Ok(Err("Without approval, a group cannot be eligible for itself.".to_owned()));
        }
        Ok(Ok(Eligible::Groups(groups)))
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    let group = existing(&page.current_permit()?, page.call)?;
    let stored = settings::of(page.view, page.account, group.value.id)?;
    let has_strict_mfa = settings::has_strict_mfa(page.view, page.account, group.value.id);
    let input = SettingsInput::of(stored.as_ref(), has_strict_mfa, group.revision);
    page.show(&SettingsForm::new(page, &group.value, input, Errors::default())?)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let group = existing(&page.permit()?, page.call)?.value;
    let mut input = SettingsInput::read(page)?;
    let new = match input.validate(page, group.id)? {
        Ok(new) => new,
        Err(errors) => return page.invalid(&SettingsForm::new(page, &group, input, errors)?),
    };

    // The change can end activations, and revoke credentials of those who become eligible.
    let action = build_action(page, group.id, new, input.strict_mfa.is_some())?;
    let back = page_of(page, group.id);
    let title = format!("Change who may request {}?", quoted(group.name.as_str()));
    let question = Question { section: Section::Groups, title, button: "Save changes", back: back.clone() };
    let review = Review::of(&(&action, input.revision))?;
    if let Some(confirmation) = ask_if_access_changes(page, &action, review, question).await? {
        return Ok(confirmation);
    }

    match page.save(Resource::Group(group.id), input.revision, action).await? {
        Saved::Done(_) => page.done(&back, "The request settings were saved.", None),
        Saved::Conflict(rows) => {
            input.revision = Resource::Group(group.id).revision(&rows, page.account)?;
            page.conflict(&SettingsForm::new(page, &group, input, Errors::one("", CONFLICT))?)
        }
        Saved::Failed(Failure::Rejected(
            rejection @ (Rejection::Invalid { .. } | Rejection::LimitReached { .. }),
        )) => page.invalid(&SettingsForm::new(page, &group, input, Errors::one("", rule(rejection)))?),
        Saved::Failed(failure) => Err(page.problem(failure)),
    }
}

fn build_action(
    page: &Page<'_>,
    group: GroupId,
    new: Option<RequestSettings>,
    wants_strict_mfa: bool,
) -> Result<Action, Problem> {
    let rows = page.rows()?;
    let is_on = wants_strict_mfa && new.as_ref().is_some_and(|one| !one.needs_approval);
    let is_changed = new.is_some() && is_on != settings::has_strict_mfa(&rows, page.account, group);

    let configure = Action::AccessRequest(AccessRequestCommand::Configure { group, settings: new });
    if !is_changed || level::of(&rows)? < level::STRICT_MFA {
        return Ok(configure);
    }
    Ok(Action::Transaction(vec![
        configure,
        Action::AccessRequest(AccessRequestCommand::SetStrictMfa { group, is_on }),
    ]))
}

fn list_unconfirmed(page: &Page<'_>, group: GroupId) -> Result<Vec<(UserId, String)>, Problem> {
    let mut found = Vec::new();
    if !page.holds(permission::READ_USERS)? {
        return Ok(found);
    }

    let names = Names::new(page)?;
    for user in unconfirmed::list(page.view, page.account, MAX_UNCONFIRMED)? {
        if is_eligible(page.view, page.account, user, group)? {
            found.push((user, names.of(&Principal::User(user))?.name));
        }
    }
    Ok(found)
}

fn describe_approvers(page: &Page<'_>, group: GroupId) -> Result<String, Problem> {
    let managers = delegation::list_managers(page.view, page.account, group)?;
    if managers.is_empty() {
        return Ok("Administrators, because this group has no managers".to_owned());
    }
    if !page.holds(permission::READ_USERS)? {
        return Ok("Its managers, and administrators".to_owned());
    }

    let names = Names::new(page)?;
    let mut listed = Vec::new();
    for id in managers {
        listed.push(format!("\u{2068}{}\u{2069}", names.of(&Principal::User(id))?.name));
    }
    listed.sort();
    Ok(format!("Its managers ({}), and administrators", listed.join(", ")))
}
