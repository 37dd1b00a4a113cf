//! The form that creates and changes a policy. It never changes the state: enforcing has a confirmation of its own.

use std::collections::BTreeSet;

use askama::Template;
use serde::Deserialize;

use super::changes::ask_about_sessions;
use super::presets::{self, Preset};
use super::{PolicyLine, describe_error, existing, explain_failure, policy_url};
use crate::api::Answer;
use crate::api::native::references;
use crate::controls::{duration, entries};
use crate::domain::access_policy::{
    AccessPolicy, AccessPolicyCommand, Applications, LONGEST_MAX_AGE, MAX_LISTED, NetworkName, PolicyName,
    PolicyState, Requirement, SHORTEST_MAX_AGE, network,
};
use crate::domain::authority::permission;
use crate::domain::openid::client::ClientId;
use crate::domain::{Action, Lifetime, Rejection, Resource, Stored};
use crate::forms::Errors;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::{Page, Saved};
use crate::picker::{self, Picker, PickerField, Source};

#[derive(Template)]
#[template(path = "policy_form.html", config = "pages/askama.toml")]
struct PolicyForm {
    frame: Frame,
    here: String,
    /// The edited policy.
    stored: Option<PolicyLine>,
    /// Whether somebody else has saved `stored` since the form was opened.
    is_conflict: bool,
    input: PolicyInput,
    applications: Picker,
    groups: Picker,
    /// Each network, and whether it is selected.
    networks: Vec<(String, bool)>,
    errors: Errors,
}

/// Its lists have one entry per line.
#[derive(Default, Deserialize)]
#[serde(default)]
struct PolicyInput {
    name: String,
    /// `all`, `only` or `none` of the applications.
    scope: String,
    applications: String,
    administration: bool,
    /// `everywhere`, or outside its `own` networks.
    place: String,
    outside: String,
    except_groups: String,
    require: String,
    max_age_s: String,
    /// The user has confirmed that sessions end.
    ends_sessions: bool,
    revision: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct NewQuery {
    template: String,
}

const APPLICATIONS: PickerField =
    PickerField::new("applications", "Selected applications", Source::Applications, "");
const GROUPS: PickerField = PickerField::new(
    "except_groups",
    "Exempt groups",
    Source::Groups,
    "Optional. To restrict only contractors, exempt the employees.",
);
const FIELDS: [&str; 3] = ["applications", "outside", "except_groups"];

impl PolicyInput {
    fn read(page: &Page<'_>) -> Result<Self, Problem> {
        let single: Self = picker::read_form(page)?;
        let input = Self {
            applications: picker::read_lines(page, "applications")?,
            outside: picker::read_lines(page, "outside")?,
            except_groups: picker::read_lines(page, "except_groups")?,
            ..single
        };

        // Each name may cost a scan. A list that is only somewhat too long gets its error in the form.
        if entries(&input.applications).count() > 4 * MAX_LISTED {
            return Err(Rejection::invalid(
                "applications",
                &format!("must have at most {MAX_LISTED} entries"),
            )
            .into());
        }
        Ok(input)
    }

    fn of_stored(stored: &Stored<AccessPolicy>) -> Self {
        let policy = &stored.value;
        let scope = match &policy.applications {
            Applications::All => "all",
            Applications::Listed(ids) if ids.is_empty() => "none",
            Applications::Listed(_) => "only",
        };
        Self {
            name: policy.name.to_string(),
            scope: scope.to_owned(),
            applications: to_lines(policy.applications.listed()),
            administration: policy.administration,
            place: name_place(policy.outside.is_some()),
            outside: to_lines(policy.networks()),
            except_groups: to_lines(policy.except_groups.iter()),
            require: policy.require.map_or("", Requirement::name).to_owned(),
            max_age_s: policy.max_age.map_or_default(|age| duration::format(age.seconds())),
            ends_sessions: false,
            revision: stored.revision,
        }
    }

    fn of_preset(preset: &Preset) -> Self {
        Self {
            name: preset.name.to_owned(),
            scope: preset.scope.to_owned(),
            administration: preset.administration,
            place: name_place(preset.needs_network),
            require: preset.require.to_owned(),
            max_age_s: preset.max_age.to_owned(),
            ..Self::default()
        }
    }

    fn parse_applications(&self, page: &Page<'_>) -> Result<Applications, String> {
        match self.scope.as_str() {
            "only" => {}
            "none" => return Ok(Applications::NONE),
            _ => return Ok(Applications::All),
        }

        let mut ids = BTreeSet::new();
        for text in entries(&self.applications) {
            // A listed client may have no row, or be hidden from this user. The command decides.
            let found = Source::Applications.find(page, text).map_err(describe_error)?;
            let id = ClientId::parse(found.as_ref().map_or(text, |pick| pick.value.as_str()));
            ids.insert(id.map_err(|_| format!("There is no application {}.", quoted(text)))?);
        }
        if ids.is_empty() { Err("Choose an application.".to_owned()) } else { Ok(Applications::Listed(ids)) }
    }

    fn parse_networks(&self) -> Result<Option<BTreeSet<NetworkName>>, &'static str> {
        if self.place != "own" {
            return Ok(None);
        }
        let names: Result<BTreeSet<_>, _> = entries(&self.outside).map(NetworkName::parse).collect();
        names.ok().filter(|names| !names.is_empty()).map(Some).ok_or("Select a network.")
    }

    fn parse_requirement(&self) -> Result<Option<Requirement>, &'static str> {
        if self.require.is_empty() && !self.max_age_s.is_empty() {
            return Ok(None);
        }
        Requirement::parse(&self.require)
            .map(Some)
            .map_err(|_| "Choose a requirement, or enter how often users sign in.")
    }

    fn parse_max_age(&self) -> Result<Option<Lifetime>, &'static str> {
        if self.max_age_s.is_empty() {
            return Ok(None);
        }
        let age = duration::parse(&self.max_age_s).map(Lifetime::from_secs);
        let valid = age.filter(|age| (SHORTEST_MAX_AGE..=LONGEST_MAX_AGE).contains(age));
        valid.map(Some).ok_or("Enter 5 minutes to 30 days, such as “8 hours”.")
    }
}

impl PolicyForm {
    fn new(page: &Page<'_>, stored: Option<&AccessPolicy>, input: PolicyInput) -> Result<Self, Problem> {
        page.require(permission::READ_SETTINGS)?;
        let mut networks = Vec::new();
        for row in network::list(page.view, page.account)? {
            let is_selected = entries(&input.outside).any(|name| name == row.value.name.as_str());
            networks.push((row.value.name.to_string(), is_selected));
        }

        let title =
            stored.map_or_else(|| "New access policy".to_owned(), |policy| format!("Edit {}", policy.name));
        Ok(Self {
            frame: Frame::new(page, Section::Policies, title)?,
            here: page.call.path(),
            stored: stored.map(|policy| PolicyLine::new(page, policy)).transpose()?,
            is_conflict: false,
            applications: Picker::many(page, APPLICATIONS, entries(&input.applications))?,
            groups: Picker::many(page, GROUPS, entries(&input.except_groups))?,
            networks,
            input,
            errors: Errors::default(),
        })
    }

    /// The policy, if all fields are valid.
    fn validate(&mut self, page: &Page<'_>, state: PolicyState) -> Option<AccessPolicy> {
        let input = &self.input;
        let errors = &mut self.errors;
        let groups: Result<BTreeSet<_>, _> = entries(&input.except_groups)
            .map(|text| references::group(page.view, page.account, text, "except_groups"))
            .collect();
        let covers_something = input.administration || input.scope != "none";
        let administration = if covers_something {
            Ok(input.administration)
        } else {
            Err("Select administration, applications or both.")
        };

        let name = errors.check("name", PolicyName::parse(&input.name).map_err(describe_error));
        let applications = errors.check("applications", input.parse_applications(page));
        let administration = errors.check("administration", administration);
        let except_groups = errors.check("except_groups", groups.map_err(describe_error));
        let outside = errors.check("outside", input.parse_networks());
        let require = errors.check("require", input.parse_requirement());
        let max_age = errors.check("max_age_s", input.parse_max_age());

        Some(AccessPolicy {
            name: name?,
            applications: applications?,
            administration: administration?,
            except_groups: except_groups?,
            outside: outside?,
            require: require?,
            max_age: max_age?,
            state,
        })
    }

    async fn save(mut self, page: &Page<'_>, state: PolicyState, message: &str) -> Answer {
        let Some(policy) = self.validate(page, state) else { return page.invalid(&self) };
        let url = policy_url(page, &policy.name);
        let resource = Resource::AccessPolicy(policy.name.clone());
        let command = AccessPolicyCommand::SetPolicy(policy);
        if state == PolicyState::Enforced
            && !self.input.ends_sessions
            && let Some(errors) = ask_about_sessions(page, &command).await?
        {
            return page.invalid(&Self { errors, ..self });
        }

        match page.save(resource, self.input.revision, Action::AccessPolicy(command)).await? {
            Saved::Done(_) => page.done(&url, message, None),
            Saved::Conflict(_) if self.stored.is_none() => {
                page.invalid(&Self { errors: Errors::one("name", "Another policy has this name."), ..self })
            }
            Saved::Conflict(rows) => {
                let theirs = existing(page, &rows)?;
                self.input.revision = theirs.revision;
                let stored = Some(PolicyLine::new(page, &theirs.value)?);
                page.conflict(&Self { stored, is_conflict: true, ..self })
            }
            Saved::Failed(failure) => {
                page.invalid(&Self { errors: explain_failure(page, failure, &FIELDS)?, ..self })
            }
        }
    }
}

pub(super) async fn new_form(page: &Page<'_>) -> Answer {
    let NewQuery { template } = page.call.query()?;
    let input = presets::find(&template).map_or_default(PolicyInput::of_preset);

    let mut form = PolicyForm::new(page, None, input)?;
    if let [(_, is_selected)] = form.networks.as_mut_slice() {
        *is_selected = true;
    }
    page.show(&form)
}

pub(super) async fn create(page: &Page<'_>) -> Answer {
    // Revision 0 expects that no policy has this name.
    let input = PolicyInput { revision: 0, ..PolicyInput::read(page)? };
    let form = PolicyForm::new(page, None, input)?;
    form.save(page, PolicyState::ReportOnly, "The policy was created. It stops nobody until you enforce it.")
        .await
}

pub(super) async fn edit_form(page: &Page<'_>) -> Answer {
    let stored = existing(page, page.view)?;
    page.show(&PolicyForm::new(page, Some(&stored.value), PolicyInput::of_stored(&stored))?)
}

pub(super) async fn update(page: &Page<'_>) -> Answer {
    let stored = existing(page, &page.rows()?)?.value;
    let input = PolicyInput { name: stored.name.to_string(), ..PolicyInput::read(page)? };
    let form = PolicyForm::new(page, Some(&stored), input)?;
    form.save(page, stored.state, "The policy was saved.").await
}

fn name_place(has_networks: bool) -> String {
    String::from(if has_networks { "own" } else { "everywhere" })
}

fn to_lines<'v, T: ToString + 'v>(values: impl Iterator<Item = &'v T>) -> String {
    values.map(ToString::to_string).collect::<Vec<_>>().join("\n")
}
