//! The tab Settings: the name and the MFA requirement. The account's staff also set attributes and the limit, and delete it.

use super::context::{Context, named};
use super::form::{Form, Question};
use super::texts::{ENGLISH, Texts};
use super::view::{Html, Tab};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::attribute_rows::AttributeRows;
use crate::controls::{Controls, Field, Input, Options, Rejected, Values};
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::{self, Change, Organization, OrganizationChanges};
use crate::domain::{Label, Resource};
use crate::forms;
use crate::page::Saved;

const NAME: &str = "name";
const REQUIRE: &str = "require";
const MAX_MEMBERS: Field = Field::new(
    "max_members",
    "Member limit",
    Input::Number(0, u32::MAX as u64, "members"),
    "Empty for no limit. It also limits the users that its SSO and SCIM create.",
);

static REQUIREMENTS: Options = &[
    (Assurance::Password.name(), ENGLISH.require_nothing),
    (Assurance::TwoFactors.name(), ENGLISH.require_mfa),
    (Assurance::Passkey.name(), ENGLISH.require_passkey),
];

/// The valid values of [`list_fields`].
pub(super) struct Settings {
    pub(super) name: Label,
    pub(super) require: Assurance,
    pub(super) max_members: Option<u32>,
}

impl Settings {
    pub(super) fn parse(t: &Texts, typed: &Values) -> Result<Self, Rejected> {
        let limit = Some(typed.text(MAX_MEMBERS.name).trim()).filter(|text| !text.is_empty());
        let bad_limit = |_| typed.invalid(MAX_MEMBERS.name, "Enter a number, or nothing for no limit.");

        Ok(Self {
            name: organization::parse_name(typed.text(NAME)).map_err(|_| typed.invalid(NAME, t.bad_name))?,
            require: Assurance::named(typed.text(REQUIRE))
                .ok_or_else(|| typed.invalid(REQUIRE, t.choose_one))?,
            max_members: limit.map(str::parse).transpose().map_err(bad_limit)?,
        })
    }
}

pub(super) fn list_fields(t: &Texts, is_for_staff: bool) -> Vec<Field> {
    let name = Field::new(NAME, t.name, Input::Text(""), t.name_hint).required();
    let require = Field::new(REQUIRE, t.require, Input::Choice(REQUIREMENTS), t.require_hint);
    [name, require].into_iter().chain(is_for_staff.then_some(MAX_MEMBERS)).collect()
}

/// The values with which a new organization starts.
pub(super) fn defaults() -> Values {
    Values::from_iter([(REQUIRE, Assurance::Password.name().to_owned())])
}

pub(super) async fn show(context: &Context<'_>) -> Answer {
    let attributes = AttributeRows::stored(&context.organization.attributes);
    show_form(context, (&context.organization, context.revision), attributes, None)
}

pub(super) async fn save(context: &Context<'_>) -> Answer {
    let Context { page, organization: before, t, .. } = context;
    let form = page.call.form_text()?;
    let typed = Values::typed(&list_fields(t, context.is_console()), form);
    let revision = page.form::<forms::Change>()?.revision;

    let mut rows = AttributeRows::typed(form);
    let attributes = if context.is_console() { rows.resolve() } else { Some(before.attributes.clone()) };
    let reject = |rejected| show_form(context, (before, revision), rows.clone(), Some(&rejected));
    let (settings, attributes) = match (Settings::parse(t, &typed), attributes) {
        (Ok(settings), Some(attributes)) => (settings, attributes),
        (Ok(_), None) => return reject(typed.invalid("", "Correct the attributes.")),
        (Err(rejected), _) => return reject(rejected),
    };

    // Unchanged fields are left out, because some ask for step-up.
    let changes = OrganizationChanges {
        name: Some(settings.name).filter(|name| *name != before.name),
        require: Some(settings.require).filter(|require| *require != before.require),
        requires_sso: None,
        attributes: Some(attributes).filter(|attributes| *attributes != before.attributes),
        max_members: Some(settings.max_members)
            .filter(|most| context.is_console() && *most != before.max_members),
    };
    match page.save(Resource::Group(before.id), revision, Change::Update(changes).to(before.id)).await? {
        Saved::Done(_) => context.done(Tab::Settings, t.saved),
        Saved::Conflict(newest) => {
            let found = organization::find(&newest, context.account, before.id)?;
            let stored = found.ok_or_else(bad_id)?;
            show_form(
                context,
                (&stored.value, stored.revision),
                rows.clone(),
                Some(&typed.invalid("", t.changed_meanwhile)),
            )
        }
        Saved::Failed(failure) => reject(typed.invalid("", context.explain(failure)?)),
    }
}

fn show_form(
    context: &Context<'_>,
    (stored, revision): (&Organization, u64),
    attributes: AttributeRows,
    rejected: Option<&Rejected>,
) -> Answer {
    let values = Values::from_iter([
        (NAME, stored.name.to_string()),
        (REQUIRE, stored.require.name().to_owned()),
        (MAX_MEMBERS.name, stored.max_members.map_or_default(|most| most.to_string())),
    ]);
    let controls = Controls::new(&list_fields(context.t, context.is_console()), &values, rejected);

    let mut form = Form::new(context, Tab::Settings, context.t.save);
    form.back = None;
    form.controls = Some(controls.disabled_unless(context.frame.may_write));
    form.hidden = vec![("revision", revision.to_string())];
    if context.is_console() {
        form.more.push(Html::of(&attributes.for_organization())?);
        form.removal = context
            .frame
            .may_write
            .then(|| (format!("{}/delete", context.frame.base), "Delete organization"));
    }
    context.show_tab(Tab::Settings, rejected.is_some(), &form)
}

pub(super) async fn ask_to_delete(context: &Context<'_>) -> Answer {
    let question = Question {
        tab: Tab::Settings,
        title: named(context.t.delete_title, context.organization.name.as_str()),
        text: "Its sessions end at once, and its memberships, domains, SSO and SCIM are deleted. Its users stay. No organization \
               can have its slug again. This cannot be undone.",
        button: "Delete organization",
    };
    question.show(context, None)
}

pub(super) async fn delete(context: &Context<'_>) -> Answer {
    context.page.execute(Change::Delete.to(context.id())).await?;
    let message = named(context.t.was_deleted, context.organization.name.as_str());
    context.page.done(&context.surface.list_url(context.account), &message, None)
}
