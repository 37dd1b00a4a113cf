//! Tests the connection to an application, and counts what it would be sent if provisioning were active. Writes nothing.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::outbound::{Field, MissingValue};
use uuid::Uuid;

use super::resource::{Template, dialect_of, digest};
use crate::app::{App, Caller, Failure};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{self, Profile, Progress, Provisioning, ProvisioningCommand};
use crate::domain::saml::application::{self, NameIdFormat};
use crate::domain::saml::session::NameId;
use crate::domain::{AccountId, Action, Noun, Principal, Rejection, SessionId, UserId, authority, user};

/// The users are counted from the links. The application is not asked about them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProvisioningPreview {
    /// Why a search in the application has failed.
    pub connection_error: Option<String>,
    /// Users who would be created there, or linked to an account with their name.
    pub sent: Tally,
    /// Linked users whose attributes would be sent again.
    pub updated: Tally,
    pub reactivated: Tally,
    /// Also users whom a restored backup lacked, and who are spared for now.
    pub deactivated: Tally,
    /// Users who cannot be sent, by the SCIM attribute for which they have no value.
    pub missing_values: BTreeMap<String, Tally>,
    pub unchanged: usize,
    /// Sentences for the administrator.
    pub warnings: Vec<String>,
}

/// A number of users, and the first few.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    pub count: usize,
    pub examples: Vec<Example>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Example {
    pub id: UserId,
    /// The login, or for a deactivation the `userName` there.
    pub name: String,
}

/// Compares the users of an account with the links of one client.
struct Census {
    rows: View,
    account: AccountId,
    client: ClientId,
    settings: Provisioning,
}

impl App {
    /// Previews the stored settings of a client, whatever their state.
    ///
    /// # Errors
    /// The caller may not change the settings, or there are none. A failure of the application is part of the preview.
    pub async fn preview_provisioning(
        &self,
        caller: &Caller,
        rows: &View,
        client: &ClientId,
    ) -> Result<ProvisioningPreview, Failure> {
        let account = caller.account();
        // A sync requires the same rights: it uses the token too, and changes no settings.
        let sync = Action::Provisioning(ProvisioningCommand::Sync { client: client.clone() });
        let by = authority::caller(rows, account, &caller.actor(), self.now(rows))?;
        authority::may(rows, account, &by, &sync)?;

        let found = provisioning::find(rows, account, client)?;
        let settings = found.ok_or(Rejection::NotFound(Noun::Provisioning))?.value;
        let mut application = self.provisioning_client(account, client, &settings)?;
        let connection = application.check_connection().await;
        let needs_groups = connection.is_ok() && !settings.groups.is_empty();
        let groups = if needs_groups { application.check_groups().await } else { Ok(()) };

        let census = Census { rows: rows.clone(), account, client: client.clone(), settings };
        let mut preview = self.scans.run(account, move || census.count()).await??;

        preview.connection_error = connection.err().map(|error| error.to_string());
        preview.warnings.extend(groups.err().map(|error| format!("Groups cannot be sent. {error}")));
        Ok(preview)
    }
}

impl Census {
    fn count(&self) -> Result<ProvisioningPreview, Failure> {
        let mut preview = ProvisioningPreview::default();
        self.count_wanted(&mut preview)?;
        self.count_unwanted(&mut preview)?;
        Ok(preview)
    }

    fn count_wanted(&self, preview: &mut ProvisioningPreview) -> Result<(), Failure> {
        let template = Template::new(self.account, &self.client, &self.settings);
        let saml = application::of(&self.rows, self.account, &self.client)?;
        // An application that rewrites `userName` does not compare it with the NameID.
        let compares_names = !dialect_of(self.settings.profile).matches_by_email();
        let name_id_format = saml.filter(|_| compares_names).map(|saml| saml.name_id);
        let mut misnamed = Tally::default();
        let mut nameless = Tally::default();

        let mut after = None;
        loop {
            let page = user::list(&self.rows, self.account, after, PAGE)?;
            let Some(last) = page.last() else { break };
            after = Some(last.value.id);

            for user in page.iter().map(|row| &row.value) {
                if !provisioning::is_wanted(&self.rows, self.account, &self.client, user.id)? {
                    continue;
                }
                let example = || Example { id: user.id, name: user.login() };
                let intended = match template.intended_user(&self.rows, user.id)? {
                    Ok(intended) => intended,
                    Err(MissingValue(field)) => {
                        preview.missing_values.entry(field.name()).or_default().add(example);
                        continue;
                    }
                };

                let link = provisioning::find_user_link(&self.rows, self.account, self.settings.id, user.id)?;
                match link.map(|link| (link.value.progress, link.value.remote_id.is_some())) {
                    Some((Progress::Active { digest: sent, .. }, _)) if sent == digest(&intended) => {
                        preview.unchanged += 1;
                    }
                    Some((Progress::Active { .. }, _) | (Progress::Sending { .. }, true)) => {
                        preview.updated.add(example);
                    }
                    Some((Progress::Deactivating { .. } | Progress::Deactivated { .. }, _)) => {
                        preview.reactivated.add(example);
                    }
                    Some((Progress::Unsent | Progress::Sending { .. }, _)) | None => {
                        preview.sent.add(example);
                    }
                }

                let has_names = intended.value(&Field::GIVEN_NAME).is_some()
                    && intended.value(&Field::FAMILY_NAME).is_some();
                if self.settings.profile == Profile::GitHub && !has_names {
                    nameless.add(example);
                }
                if let Some(format) = name_id_format
                    && !self.is_name_id(user.id, format, intended.user_name())?
                {
                    misnamed.add(example);
                }
            }
        }

        preview.warnings.extend(describe_misnamed(&misnamed));
        preview.warnings.extend(describe_nameless(&nameless));
        Ok(())
    }

    fn count_unwanted(&self, preview: &mut ProvisioningPreview) -> Result<(), Rejection> {
        let mut after = None;
        loop {
            let page =
                provisioning::list_user_links(&self.rows, self.account, self.settings.id, after, PAGE)?;
            let Some((last, _)) = page.last() else { return Ok(()) };
            after = Some(*last);

            for (id, link) in page {
                if link.value.may_be_active()
                    && !provisioning::is_wanted(&self.rows, self.account, &self.client, id)?
                {
                    preview.deactivated.add(|| Example { id, name: link.value.user_name });
                }
            }
        }
    }

    fn is_name_id(&self, user: UserId, format: NameIdFormat, user_name: &str) -> Result<bool, Rejection> {
        let any_session = SessionId::new(Uuid::nil());
        let name_id = NameId::of(
            &self.rows,
            self.account,
            (&self.client, format),
            &Principal::User(user),
            any_session,
        )?;
        Ok(name_id.is_some_and(|name_id| name_id.value.eq_ignore_ascii_case(user_name)))
    }
}

impl Tally {
    fn add(&mut self, example: impl FnOnce() -> Example) {
        self.count += 1;
        if self.examples.len() < MAX_EXAMPLES {
            self.examples.push(example());
        }
    }

    fn describe(&self) -> Option<String> {
        let first = &self.examples.first()?.name;
        Some(match self.count - 1 {
            0 => first.clone(),
            others => format!("{first} and {others} more"),
        })
    }
}

fn describe_nameless(nameless: &Tally) -> Option<String> {
    let who = nameless.describe()?;
    Some(format!("For {who}, the first or last name is missing. A GitHub organization requires both."))
}

fn describe_misnamed(misnamed: &Tally) -> Option<String> {
    let who = misnamed.describe()?;
    Some(format!(
        "For {who}, userName differs from the SAML NameID, so the application may not find the account at sign-in. Change \
         the NameID format, or map userName."
    ))
}

const PAGE: usize = 1_000;
const MAX_EXAMPLES: usize = 5;
