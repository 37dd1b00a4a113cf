//! The forms that bind a role to the group, user or service account in the path, and remove such a binding.

use askama::Template;
use serde::Deserialize;
use warp::reply::Response;

use crate::api::Answer;
use crate::api::call::bad_id;
use crate::app::Done;
use crate::domain::authority::permission;
use crate::domain::binding::{self, Binding, BindingKey, Grantee, Target};
use crate::domain::{Principal, Reply, RoleName, Timestamp, group};
use crate::end_field::{self, EndField, EndTexts};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section, Undo};
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::{Names, find_role, quoted};
use crate::page::Page;
use crate::picker::{self, Picker};
use crate::preview::{Question, Review, ask_if_access_changes, confirmed};
use crate::resources::trim_unless_known;
use crate::undo::offered;

#[derive(Template)]
#[template(path = "binding_form.html", config = "pages/askama.toml")]
struct BindingForm {
    frame: Frame,
    owner: Owner,
    input: BindingInput,
    end: EndField,
    errors: Errors,
    picker: Picker,
}

/// The group, user or service account that a form is about.
pub(super) struct Owner {
    pub(super) grantee: Grantee,
    pub(super) name: String,
    /// The URL of the page that has the form.
    pub(super) path: String,
    pub(super) section: Section,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct BindingInput {
    role: String,
    /// On the page of a role, which has the role in its path instead.
    pub(super) principal: String,
    /// Empty for all resources.
    pub(super) on: String,
}

const FIELDS: [&str; 3] = ["role", "on", end_field::FIELD];
pub(super) const END: EndTexts =
    EndTexts { id: end_field::FIELD, label: "Expires on", hint: "Only for a role on a type or a resource." };
const NEEDS_RESOURCE: &str =
    "Only a role on a type or on a resource can expire. Enter one, or clear the date.";

impl Owner {
    /// The one in the path.
    fn new(page: &Page<'_>) -> Result<Self, Problem> {
        let [group, user, service] = ["group", "user", "service"].map(|name| page.call.parameter(name));
        let (grantee, list, section, needed) = if !group.is_empty() {
            let id = group.parse().map_err(|_| bad_id())?;
            (Grantee::Group(id), "groups", Section::Groups, permission::READ_GROUPS)
        } else if !user.is_empty() {
            let user = Principal::User(user.parse().map_err(|_| bad_id())?);
            (Grantee::Principal(user), "users", Section::Users, permission::READ_USERS)
        } else {
            let service = Principal::Service(service.parse().map_err(|_| bad_id())?);
            (Grantee::Principal(service), "service-accounts", Section::Services, permission::READ_SERVICES)
        };
        page.require(needed)?;
        let (id, name) = match grantee {
            Grantee::Group(id) if group::find(page.view, page.account, id)?.is_some() => {
                (id.to_string(), GroupLink::new(page, id)?.name)
            }
            Grantee::Principal(who) if who.exists(page.view, page.account)? => {
                (who.id(), Names::new(page)?.of(&who)?.name)
            }
            Grantee::Group(_) | Grantee::Principal(_) => {
                return Err(Problem::not_found(
                    "This user, service account or group does not exist, or was deleted.",
                ));
            }
        };
        Ok(Self { grantee, name, path: format!("/console/{}/{list}/{id}", page.account), section })
    }

    /// Its name in the API, such as `groups/ID`. That is the end of the path of its page.
    fn reference(&self) -> &str {
        self.path.splitn(4, '/').last().unwrap_or_default()
    }

    const fn is_group(&self) -> bool {
        matches!(self.grantee, Grantee::Group(_))
    }

    fn question(&self, key: &BindingKey, is_bound: bool) -> Question {
        Question::about_role(self.section, self.path.clone(), (&key.role, &quoted(&self.name)), is_bound)
    }

    /// The form that returns a binding to its state before a change; `before` is `None` if it did not exist.
    fn undo(&self, page: &Page<'_>, done: &Done, key: &BindingKey, before: Option<&Binding>) -> Option<Undo> {
        let mut fields = vec![
            ("role".to_owned(), key.role.to_string()),
            ("principal".to_owned(), super::role_form::key_of(&key.grantee)),
            ("on".to_owned(), key.on.to_string()),
            confirmed(),
        ];
        let (verb, opposite) = match before {
            None => ("unbind", key.clone().delete()),
            // The form would reject the date, or trim the resource to another one.
            Some(before) if before.validity.has_expired(page.now()) => return None,
            Some(_) if key.on.as_str().trim() != key.on.as_str() => return None,
            Some(before) => {
                let end = before.validity.expires_at;
                fields.extend(end_field::undo_fields(page, end, None));
                ("bind", key.clone().create(end).ok()?)
            }
        };
        offered(page, &done.view, &opposite, Undo { action: format!("{}/{verb}", self.path), fields }, None)
    }
}

impl BindingForm {
    fn new(page: &Page<'_>, input: BindingInput) -> Result<Self, Problem> {
        let owner = Owner::new(page)?;
        let title = if owner.is_group() { "Assign role" } else { "Assign role on a resource" };
        Ok(Self {
            frame: Frame::new(page, owner.section, title)?,
            owner,
            picker: Picker::one(page, picker::ROLE, &input.role)?.with_id("bound-role").with_focus(),
            input,
            end: EndField::read(page, &END)?,
            errors: Errors::default(),
        })
    }

    /// The binding and its end, if all fields are valid.
    fn validate(&mut self, page: &Page<'_>) -> Result<Option<(BindingKey, Option<Timestamp>)>, Problem> {
        let role = find_role(page, page.view, &self.input.role)?;
        let role =
            self.errors.check("role", role.map(|row| row.value.name).map_err(|input| input.sentence()));
        let scope = self.input.validate_scope(page, &self.end, self.owner.is_group(), &mut self.errors);
        let grantee = self.owner.grantee;
        Ok(role.zip(scope).map(|(role, (on, end))| (BindingKey { grantee, on, role }, end)))
    }
}

impl BindingInput {
    /// The resource and the end, if both are valid. Only a group's binding may be on all resources by default.
    pub(super) fn validate_scope(
        &self,
        page: &Page<'_>,
        end: &EndField,
        is_group: bool,
        errors: &mut Errors,
    ) -> Option<(Target, Option<Timestamp>)> {
        let on = match trim_unless_known(page, &self.on) {
            "" if is_group => Ok(Target::all()),
            text => Target::parse(text).map_err(rule),
        };
        let on = errors.check("on", on);

        let end = if !end.text.is_empty() && on.as_ref().is_some_and(Target::is_all) {
            Err(NEEDS_RESOURCE.to_owned())
        } else {
            end.parse(page).map(|end| end.map(|end| end.time))
        };
        on.zip(errors.check(end_field::FIELD, end))
    }
}

/// `The role editor on “record/42”`
fn described(key: &BindingKey) -> String {
    if key.on.is_all() {
        format!("The role {}", key.role)
    } else {
        format!("The role {} on {}", key.role, quoted(key.on.as_str()))
    }
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    page.show(&BindingForm::new(page, BindingInput::default())?)
}

pub(super) async fn bind(page: &Page<'_>) -> Answer {
    let mut form = BindingForm::new(page, picker::read_form(page)?)?;
    let Some((key, end)) = form.validate(page)? else { return page.invalid(&form) };
    match create_binding(page, &form.owner, key, end).await? {
        Ok(response) => Ok(response),
        Err(errors) => page.invalid(&BindingForm { errors, ..form }),
    }
}

pub(super) async fn unbind(page: &Page<'_>) -> Answer {
    let owner = Owner::new(page)?;
    let BindingInput { role, on, .. } = page.form()?;
    let key = BindingKey { grantee: owner.grantee, on: Target::parse(&on)?, role: RoleName::parse(&role)? };
    delete_binding(page, &owner, key).await
}

/// Asks first, and then creates the binding or moves its end. The inner error belongs to the form's fields.
pub(super) async fn create_binding(
    page: &Page<'_>,
    owner: &Owner,
    key: BindingKey,
    end: Option<Timestamp>,
) -> Result<Result<Response, Errors>, Problem> {
    let request = page.request()?;
    let before = binding::find(&page.rows_for(&request), page.account, &key)?;
    let action = key.clone().create(end)?;
    // Not the action: the same form can give another `end` a moment later.
    let review = Review::of(&key)?;
    if let Some(confirmation) =
        ask_if_access_changes(page, &action, review, owner.question(&key, true)).await?
    {
        return Ok(Ok(confirmation));
    }

    let done = match page.submit(&request, action).await {
        Ok(done) => done,
        Err(failure) => return Errors::of(&failure, &FIELDS).map(Err).ok_or_else(|| page.problem(failure)),
    };
    if done.reply == Reply::Changed(false) {
        return page.done(&owner.path, "No changes were needed.", None).map(Ok);
    }

    let message = match before {
        None => format!("{} was assigned to {}.", described(&key), quoted(&owner.name)),
        Some(_) => format!("{} has a new expiry.", described(&key)),
    };
    page.done(&owner.path, &message, owner.undo(page, &done, &key, before.as_ref())).map(Ok)
}

/// Asks first, and then deletes the binding.
pub(super) async fn delete_binding(page: &Page<'_>, owner: &Owner, key: BindingKey) -> Answer {
    let Some(before) = binding::find(&page.rows()?, page.account, &key)? else {
        return page.done(&owner.path, "No changes were needed.", None);
    };
    let action = key.clone().delete();
    let review = Review::of(&action)?;
    if let Some(confirmation) =
        ask_if_access_changes(page, &action, review, owner.question(&key, false)).await?
    {
        return Ok(confirmation);
    }

    let done = page.execute(action).await?;
    let message = format!("{} was removed from {}.", described(&key), quoted(&owner.name));
    page.done(&owner.path, &message, owner.undo(page, &done, &key, Some(&before)))
}
