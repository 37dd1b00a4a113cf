//! Adds a member to a group, removes it, and changes its end date: from the page of the group, or from that of the user.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::{GroupLink, direct_grants, existing, page_of};
use crate::api::Answer;
use crate::app::Failure;
use crate::domain::end_date::{self, EndDateCommand};
use crate::domain::group::{self, GroupCommand};
use crate::domain::{Action, GroupId, Principal, Rejection, Reply, Timestamp, level};
use crate::end_field::{self, End, EndField, EndTexts};
use crate::frame::{Frame, Section, Undo};
use crate::http::problem::Problem;
use crate::members::{Names, find, quoted};
use crate::page::Page;
use crate::preview::{Question, Review, ask_if_access_changes, confirmed};
use crate::undo::{Reversible, offered};

/// A membership as it is before the change, if it exists at all.
pub(crate) struct Membership<'p> {
    page: &'p Page<'p>,
    from: StartPage,
    group: GroupId,
    member: Principal,
    /// Both names are quoted.
    group_name: String,
    member_name: String,
    exists: bool,
    end: Option<Timestamp>,
}

/// The page on which a change begins, and to which it returns.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum StartPage {
    #[default]
    Group,
    User,
}

/// The form with only the date. It also shows the error in the date of a picker.
#[derive(Template)]
#[template(path = "member_end.html", config = "pages/askama.toml")]
struct EndForm {
    frame: Frame,
    group: GroupId,
    to: String,
    fields: Vec<(String, String)>,
    end: EndField,
    button: &'static str,
    back: String,
}

/// The membership that the form with the date is about.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Selected {
    member: String,
    from: StartPage,
}

const IN_PICKER: EndTexts =
    EndTexts { id: "member-end", label: "End date", hint: "The membership ends then by itself." };
const IN_FORM: EndTexts = EndTexts {
    id: end_field::FIELD,
    label: "End date",
    hint: "The membership ends then by itself. Without a date, it is permanent.",
};
const MANAGED: &str =
    "A directory or an identity provider sets the members of this group, so they cannot have end dates.";

/// The field for the picker that adds a member, unless the cluster is still being upgraded.
pub(crate) fn picker_field(page: &Page<'_>) -> Result<Option<EndField>, Problem> {
    let is_available = level::of(page.view)? >= level::END_DATES;
    is_available.then(|| EndField::read(page, &IN_PICKER)).transpose()
}

pub(super) async fn end_form(page: &Page<'_>) -> Answer {
    let membership = Membership::selected(page, &page.call.query::<Selected>()?)?;
    membership.show_form(EndField::read(page, &IN_FORM)?, None)
}

pub(super) async fn save_end(page: &Page<'_>) -> Answer {
    let membership = Membership::selected(page, &page.form::<Selected>()?)?;
    let field = EndField::read(page, &IN_FORM)?;
    if !field.is_changed() {
        return page.done(&membership.back(), "No changes were needed.", None);
    }

    match field.parse(page) {
        Ok(end) => membership.set_end(field, end).await,
        Err(error) => membership.show_form(field, Some(error)),
    }
}

impl<'p> Membership<'p> {
    pub(crate) fn new(
        page: &'p Page<'p>,
        from: StartPage,
        group: GroupId,
        member: Principal,
    ) -> Result<Self, Problem> {
        let rows = page.rows()?;
        Ok(Self {
            page,
            from,
            group,
            member,
            group_name: quoted(&GroupLink::new(page, group)?.name),
            member_name: quoted(&Names::new(page)?.of(&member)?.name),
            exists: group::is_member(&rows, page.account, group, &member),
            end: end_date::of_member(&rows, page.account, group, &member)?,
        })
    }

    /// One that exists: setting a date must not add a member whom somebody has removed in the meantime.
    fn selected(page: &'p Page<'p>, selected: &Selected) -> Result<Self, Problem> {
        let group = existing(&page.current_permit()?, page.call)?.value.id;
        let missing = || Problem::not_found("This membership does not exist, or has ended.");
        let member = find(page, &selected.member)?.map_err(|_| missing())?;

        let membership = Self::new(page, selected.from, group, member)?;
        if membership.exists { Ok(membership) } else { Err(missing()) }
    }

    /// Adds the member, with the date in the form. Without one, a present member keeps its date.
    pub(crate) async fn add(self) -> Answer {
        let page = self.page;
        let field = EndField::read(page, &IN_FORM)?;
        let end = match field.parse(page) {
            Ok(Some(end)) if self.exists => return self.set_end(field, Some(end)).await,
            Ok(end) => end,
            Err(error) => return self.show_form(field, Some(error)),
        };
        let action = self.joining(end.as_ref().map(|end| end.time));
        let until = end.map_or_default(|end| format!(" until {}", end.text));

        // Not the action: a duration gives another date a moment later.
        let review = Review::of(&(self.group, self.member))?;
        let question = self.question(&format!("{}{until}", self.group_name), true);
        if let Some(confirmation) = ask_if_access_changes(page, &action, review, question).await? {
            return Ok(confirmation);
        }

        let message = match self.from {
            StartPage::Group => format!("{} was added to {}{until}.", self.member_name, self.group_name),
            StartPage::User => format!("The user was added to the group{until}."),
        };
        let mut undo = self.form_of("remove");
        undo.fields.push(confirmed());
        self.run(field, action, &message, (self.leaving(), undo)).await
    }

    /// Removes the member. "Undo" brings it back with its date.
    pub(crate) async fn remove(self) -> Answer {
        let message = match self.from {
            StartPage::Group => format!("{} was removed from {}.", self.member_name, self.group_name),
            StartPage::User => "The user was removed from the group.".to_owned(),
        };
        let mut undo = self.form_of("add");
        undo.fields.extend(end_field::undo_fields(self.page, self.end, None));

        let change = Reversible {
            action: self.leaving(),
            message,
            opposite: self.joining(self.end),
            undo,
            resource: None,
        };
        let notes = if self.exists { direct_grants::describe(self.page, self.member)? } else { Vec::new() };
        change.confirm_with_notes(self.page, self.question(&self.group_name, false), notes).await
    }

    async fn set_end(&self, field: EndField, end: Option<End>) -> Answer {
        let (member, group) = (&self.member_name, &self.group_name);
        let time = end.as_ref().map(|end| end.time);
        let message = match end {
            Some(end) => format!("{member} is a member of {group} until {}.", end.text),
            None => format!("{member} is now a permanent member of {group}."),
        };

        let mut undo = self.form_of_end();
        undo.fields.extend(end_field::undo_fields(self.page, self.end, time));
        self.run(field, self.ending_at(time), &message, (self.ending_at(self.end), undo)).await
    }

    async fn run(
        &self,
        field: EndField,
        action: Action,
        message: &str,
        (opposite, undo): (Action, Undo),
    ) -> Answer {
        let page = self.page;
        let is_about_date = matches!(action, Action::EndDate(_));
        let done = match page.submit(&page.request()?, action).await {
            Ok(done) => done,
            Err(failure) => {
                let error = self.explain(&failure).filter(|_| is_about_date);
                return if error.is_some() {
                    self.show_form(field, error)
                } else {
                    Err(page.problem(failure))
                };
            }
        };

        if done.reply == Reply::Changed(false) {
            return page.done(&self.back(), "No changes were needed.", None);
        }
        page.done(&self.back(), message, offered(page, &done.view, &opposite, undo, None))
    }

    fn explain(&self, failure: &Failure) -> Option<String> {
        if matches!(failure, Failure::Rejected(Rejection::ManagedElsewhere)) {
            return Some(MANAGED.to_owned());
        }
        end_field::explain(failure, self.exists && self.member == self.page.caller.principal())
    }

    fn show_form(&self, field: EndField, error: Option<String>) -> Answer {
        let (member, group) = (&self.member_name, &self.group_name);
        let (title, button, form) = if self.exists {
            (format!("End date of {member} in {group}"), "Save end date", self.form_of_end())
        } else {
            (format!("Add {member} to {group}"), "Add to group", self.form_of("add"))
        };

        let status = if error.is_some() { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK };
        let template = EndForm {
            frame: Frame::new(self.page, self.section(), title)?,
            group: self.group,
            to: form.action,
            fields: form.fields,
            end: field.replacing(self.page, self.end).with_error(error),
            button,
            back: self.back(),
        };
        self.page.render(status, &template)
    }

    /// Without a date, this is the command that nodes of earlier releases know too.
    fn joining(&self, end: Option<Timestamp>) -> Action {
        match end {
            Some(_) => self.ending_at(end),
            None => Action::Group(GroupCommand::AddMember { group: self.group, member: self.member }),
        }
    }

    fn ending_at(&self, expires_at: Option<Timestamp>) -> Action {
        Action::EndDate(EndDateCommand::AddMember { group: self.group, member: self.member, expires_at })
    }

    fn leaving(&self) -> Action {
        Action::Group(GroupCommand::RemoveMember { group: self.group, member: self.member })
    }

    /// The form of the start page that adds or removes the member.
    fn form_of(&self, verb: &str) -> Undo {
        let (suffix, name, value) = match self.from {
            StartPage::Group => ("", "members", self.member.to_string()),
            StartPage::User => ("-group", "group", self.group.to_string()),
        };
        Undo { action: format!("{}/{verb}{suffix}", self.back()), fields: vec![(name.to_owned(), value)] }
    }

    fn form_of_end(&self) -> Undo {
        let mut fields = vec![("member".to_owned(), self.member.to_string())];
        fields.extend((self.from == StartPage::User).then(|| ("from".to_owned(), "user".to_owned())));
        Undo { action: format!("{}/end-date", page_of(self.page, self.group)), fields }
    }

    fn question(&self, group: &str, is_added: bool) -> Question {
        Question::about_member(self.section(), self.back(), (group, &self.member_name), is_added)
    }

    fn section(&self) -> Section {
        match self.from {
            StartPage::Group => Section::Groups,
            StartPage::User => Section::Users,
        }
    }

    fn back(&self) -> String {
        match self.from {
            StartPage::Group => page_of(self.page, self.group),
            StartPage::User => format!("/console/{}/users/{}", self.page.account, self.member.id()),
        }
    }
}
