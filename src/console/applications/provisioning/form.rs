//! The form that sets up or changes the provisioning of an application. No page ever contains the token.

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::mappings::MappingRows;
use super::{Target, label_of};
use crate::api::Answer;
use crate::app::Failure;
use crate::app::provisioning::settings::{NewToken, SettingsUpdate};
use crate::controls::field_error;
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{self, Profile, Provisioning, ProvisioningChanges, ProvisioningUrl};
use crate::domain::{Rejection, Reply};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::form;
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::page::{Page, Saved};
use crate::secret::Secret;
use crate::settings::rule_of;
use crate::users::GroupFields;

#[derive(Template)]
#[template(path = "provisioning_form.html", config = "pages/askama.toml")]
struct ProvisioningForm {
    frame: Frame,
    client: ClientId,
    back: String,
    is_new: bool,
    allows_unchecked_creations: bool,
    input: Input,
    groups: GroupFields,
    attributes: MappingRows,
    errors: Errors,
    /// The settings that another user has saved in the meantime, in words.
    theirs: Option<String>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Input {
    profile: String,
    url: String,
    token: Option<Secret<String>>,
    rejects_duplicates: bool,
    /// The box ends unchecked creations, so that the form of an earlier release, which lacks it, keeps them.
    checks_creations: bool,
    revision: u64,
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let found = target.find_settings(page)?;
    let stored = found.as_ref().map(|row| &row.value);
    let input = Input {
        profile: stored.map_or_default(|stored| stored.profile).name().to_owned(),
        url: stored.map_or_default(|stored| stored.url.to_string()),
        token: None,
        rejects_duplicates: stored
            .is_some_and(|stored| provisioning::rejects_duplicates(&target.rows, page.account, stored.id)),
        checks_creations: false,
        revision: found.as_ref().map_or(0, |row| row.revision),
    };

    let mut form = ProvisioningForm::new(page, &target, stored, input)?;
    if let Some(stored) = stored {
        form.groups = GroupFields::stored(page, &stored.groups)?;
        form.attributes = MappingRows::stored(&stored.attributes);
    }
    page.show(&form)
}

pub(super) async fn save(page: &Page<'_>) -> Answer {
    let target = Target::new(page)?;
    let stored = target.find_settings(page)?.map(|row| row.value);
    let (_, single) = split_off(page.call.form_text()?, "groups");
    let mut form = ProvisioningForm::new(page, &target, stored.as_ref(), form::parse(single.as_bytes())?)?;
    let Some(update) = form.validate(page, stored.as_ref())? else { return page.invalid(&form) };

    let message = match &stored {
        None => "Provisioning was set up. Nothing is sent until you start it.",
        Some(stored) if update.changes.url.as_ref() != Some(&stored.url) => {
            "The new URL was saved, and all links were forgotten. Provisioning is paused."
        }
        Some(_) => "The provisioning settings were saved.",
    };
    let action = target.updating(page, update)?;
    match page.save(target.resource(), form.input.revision, action).await? {
        Saved::Done(done) if done.reply == Reply::Changed(false) => {
            page.done(&target.tab, "There were no changes to save.", None)
        }
        Saved::Done(_) => page.done(&target.tab, message, None),
        Saved::Conflict(rows) => form.show_conflict(page, &rows),
        Saved::Failed(failure) => form.show_failure(page, failure),
    }
}

impl ProvisioningForm {
    /// With the groups and mappings of the submitted form.
    fn new(
        page: &Page<'_>,
        target: &Target,
        stored: Option<&Provisioning>,
        input: Input,
    ) -> Result<Self, Problem> {
        let text = page.call.form_text()?;
        let verb = if stored.is_some() { "Edit the" } else { "Set up the" };
        Ok(Self {
            frame: Frame::new(
                page,
                Section::Applications,
                format!("{verb} provisioning of {}", target.name()),
            )?,
            client: target.client.id.clone(),
            back: target.tab.clone(),
            is_new: stored.is_none(),
            allows_unchecked_creations: stored.map_or(Ok(false), |stored| {
                provisioning::allows_unchecked_creations(&target.rows, page.account, stored)
            })?,
            input,
            groups: GroupFields::among_all(page, text)?,
            attributes: MappingRows::typed(text),
            errors: Errors::default(),
            theirs: None,
        })
    }

    /// The value and the label of each profile, and whether it is selected.
    fn profiles(&self) -> Vec<(&'static str, &'static str, bool)> {
        Profile::ALL.map(|one| (one.name(), label_of(one), one.name() == self.input.profile)).into()
    }

    /// The change, if all fields are valid.
    fn validate(
        &mut self,
        page: &Page<'_>,
        stored: Option<&Provisioning>,
    ) -> Result<Option<SettingsUpdate>, Problem> {
        let sentence = |rejection: Rejection| field_error(&rejection.into());
        let profile = self.errors.check("profile", Profile::parse(&self.input.profile).map_err(sentence));
        let url = self.errors.check("url", ProvisioningUrl::parse(&self.input.url).map_err(sentence));
        let is_moved = stored.zip(url.as_ref()).is_some_and(|(stored, url)| stored.url != *url);

        let token = match &self.input.token {
            Some(token) => NewToken::parse(token).map(Some).map_err(sentence),
            None if stored.is_none() => Err("Enter the token.".to_owned()),
            None if is_moved => {
                Err("Enter the token again: the stored one is never sent to a new URL.".to_owned())
            }
            None => Ok(None),
        };
        let token = self.errors.check("token", token);
        let groups = self.groups.resolve_among_all(page)?.map(|mut groups| {
            // The form lists them by name, and another order would count as a change.
            let listed = stored.map_or_default(|stored| stored.groups.as_slice());
            groups.sort_by_cached_key(|id| listed.iter().position(|one| one == id).unwrap_or(usize::MAX));
            groups
        });
        let attributes =
            self.attributes.resolve(stored.map_or_default(|stored| stored.attributes.as_slice()));

        let is_valid = profile.is_some() && url.is_some() && groups.is_some() && attributes.is_some();
        let changes = ProvisioningChanges { url, token: None, profile, state: None, groups, attributes };
        // The box may still be checked for the old URL.
        let is_vouched = self.input.rejects_duplicates && !is_moved;
        let stays_unchecked = self.allows_unchecked_creations && !self.input.checks_creations && !is_vouched;
        let rejects_duplicates = (!stays_unchecked).then_some(is_vouched);
        Ok(token.filter(|_| is_valid).map(|token| SettingsUpdate { changes, token, rejects_duplicates }))
    }

    fn show_failure(mut self, page: &Page<'_>, failure: Failure) -> Answer {
        let Some(rule) = rule_of(&failure) else { return Err(page.problem(failure)) };
        if Errors::of(&failure, &["attributes"]).is_some() {
            self.attributes.error = Some(rule);
        } else {
            self.errors = Errors::one("", rule);
        }
        page.invalid(&self)
    }

    /// Saving the form now replaces the version of the other user.
    fn show_conflict(mut self, page: &Page<'_>, rows: &View) -> Answer {
        let found = provisioning::find(rows, page.account, &self.client)?;
        self.input.revision = found.as_ref().map_or(0, |row| row.revision);
        self.theirs = Some(match found {
            Some(row) => format!("They now send to {}.", row.value.url),
            None => "They were removed.".to_owned(),
        });
        page.conflict(&self)
    }
}
