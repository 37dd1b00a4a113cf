//! Tests the connection to an application, and counts what it would be sent if provisioning were active. Writes nothing.

use std::collections::BTreeMap;

use conclave_cluster::state::View;
use conclave_scim::ResourceType;
use conclave_scim::outbound::{Bookmark, Field, MissingValue, User};
use tokio::time::Instant;
use uuid::Uuid;

use super::reconciliation::owners::Verdict;
use super::reconciliation::reader::{AccountReader, test_search};
use super::reconciliation::{OrphanReason, OrphanedAccount};
use super::resource::{dialect_of, digest};
use super::target::Target;
use crate::app::{App, Caller, Failure};
use crate::domain::openid::client::ClientId;
use crate::domain::provisioning::{self, HoldReason, Profile, Progress, Provisioning};
use crate::domain::saml::application::{self, NameIdFormat};
use crate::domain::saml::session::NameId;
use crate::domain::{AccountId, Noun, Principal, Rejection, SessionId, UserId, user};

/// The users are counted from the links, and from as many accounts as the application lists in time.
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
    /// Users whose link to an existing account would wait for confirmation.
    pub held_matches: Tally,
    /// Users whom a restore may have brought back. Their accounts stay inactive until that is confirmed.
    pub held_reactivations: Tally,
    /// Users without access whose accounts are not linked, and so stay active.
    pub unlinked_leavers: Tally,
    /// Accounts that stay active, and whose `externalId` names no user.
    pub unknown_users: Tally,
    /// All active accounts that belong to no allowed user.
    pub orphans: usize,
    /// Whether all accounts of the application were read.
    pub is_whole: bool,
    /// Whether one of those that were read is inactive.
    pub shows_inactive: bool,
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
    sightings: BTreeMap<UserId, Sighting>,
}

/// What the application has listed for an allowed user.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sighting {
    Active,
    Inactive,
    UntrustedMatch,
}

/// What a start would do about an allowed user.
enum Forecast {
    Unchanged,
    Sent,
    Updated,
    Reactivated,
    Held(HoldReason),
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
        deadline: Instant,
    ) -> Result<ProvisioningPreview, Failure> {
        let account = caller.account();
        let target = self.authorize_remote_read(caller, rows, client)?;
        let settings = target.settings.clone();
        let now = Instant::now();
        let test_deadline = now + deadline.saturating_duration_since(now) * 2 / 3;

        let mut application = self.provisioning_client(account, client, &settings)?;
        let connection = test_search(&mut application, ResourceType::User, test_deadline).await;
        let needs_groups = connection.is_ok() && !settings.groups.is_empty();
        let groups = if needs_groups {
            test_search(&mut application, ResourceType::Group, test_deadline).await
        } else {
            Ok(())
        };
        drop(application);

        let mut preview = ProvisioningPreview::default();
        let mut sightings = BTreeMap::new();
        if connection.is_ok() {
            let reader = AccountReader::open(self, rows, target, Bookmark::default(), deadline).await?;
            sightings = Box::pin(preview.read_accounts(reader)).await?;
        }

        let census = Census { rows: rows.clone(), account, client: client.clone(), settings, sightings };
        let mut preview = self.scans.run(account, move || census.count(preview)).await??;

        preview.connection_error = connection.err().map(|error| error.to_string());
        preview.warnings.extend(groups.err().map(|error| format!("Groups cannot be sent. {error}")));
        Ok(preview)
    }
}

impl ProvisioningPreview {
    async fn read_accounts(
        &mut self,
        mut reader: AccountReader,
    ) -> Result<BTreeMap<UserId, Sighting>, Failure> {
        let mut sightings = BTreeMap::new();
        let mut by_email = BTreeMap::new();
        while let Some(verdicts) = reader.read_page().await? {
            for verdict in verdicts {
                self.shows_inactive |= matches!(
                    verdict,
                    Verdict::Inactive
                        | Verdict::Owned { is_inactive: true, .. }
                        | Verdict::Held { orphan: None, .. }
                        | Verdict::Similar { orphan: None, .. }
                );
                if let Verdict::Similar { user, is_trusted, orphan } = &verdict {
                    let sighting = match (*is_trusted && !by_email.contains_key(user), orphan) {
                        (false, _) => Sighting::UntrustedMatch,
                        (true, Some(_)) => Sighting::Active,
                        (true, None) => Sighting::Inactive,
                    };
                    by_email.insert(*user, sighting);
                }
                sightings.extend(match &verdict {
                    Verdict::Owned { user, is_inactive: true } => Some((*user, Sighting::Inactive)),
                    Verdict::Owned { user, is_inactive: false } => Some((*user, Sighting::Active)),
                    Verdict::Held { user, .. } => Some((*user, Sighting::UntrustedMatch)),
                    Verdict::Similar { .. } | Verdict::Orphaned(_) | Verdict::Inactive => None,
                });
                if let Some(orphan) = verdict.into_orphan() {
                    self.count_orphan(&orphan);
                }
            }
        }

        self.is_whole = reader.cursor.is_whole();
        if !self.is_whole {
            let count = reader.cursor.count();
            let cause = reader.interruption.map_or_default(|cause| format!(" {}", cause.detail));
            self.warnings.push(format!(
                "The list of the application's accounts is incomplete ({count} read), so more may be orphaned or held.{cause}"
            ));
        }

        // A match by name goes first.
        by_email.extend(sightings);
        Ok(by_email)
    }

    fn count_orphan(&mut self, orphan: &OrphanedAccount) {
        self.orphans += 1;

        let Some(id) = orphan.user.filter(|_| !orphan.is_linked) else { return };
        let example = || Example { id, name: orphan.name().to_owned() };
        match orphan.reason {
            OrphanReason::Leaver | OrphanReason::NoAccess => self.unlinked_leavers.add(example),
            OrphanReason::UnknownUser => self.unknown_users.add(example),
            OrphanReason::NotLinked | OrphanReason::NoMatch => {}
        }
    }
}

impl Census {
    fn count(&self, mut preview: ProvisioningPreview) -> Result<ProvisioningPreview, Failure> {
        self.count_wanted(&mut preview)?;
        self.count_unwanted(&mut preview)?;
        Ok(preview)
    }

    fn count_wanted(&self, preview: &mut ProvisioningPreview) -> Result<(), Failure> {
        let target = Target::load(&self.rows, self.account, &self.client)?
            .ok_or(Rejection::NotFound(Noun::Provisioning))?;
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
                let intended = match target.template.intended_user(&self.rows, user.id)? {
                    Ok(intended) => intended,
                    Err(MissingValue(field)) => {
                        preview.missing_values.entry(field.name()).or_default().add(example);
                        continue;
                    }
                };

                match self.forecast(&target, user.id, &intended, preview)? {
                    Forecast::Unchanged => preview.unchanged += 1,
                    Forecast::Sent => preview.sent.add(example),
                    Forecast::Updated => preview.updated.add(example),
                    Forecast::Reactivated => preview.reactivated.add(example),
                    Forecast::Held(HoldReason::Match | HoldReason::UncheckedCreation) => {
                        preview.held_matches.add(example);
                    }
                    Forecast::Held(HoldReason::Reactivation | HoldReason::RestoredCreation) => {
                        preview.held_reactivations.add(example);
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

    fn forecast(
        &self,
        target: &Target,
        user: UserId,
        intended: &User,
        preview: &ProvisioningPreview,
    ) -> Result<Forecast, Failure> {
        let Self { rows, account, settings, .. } = self;
        let evidence = provisioning::evidence_of(rows, *account, settings.id, user)?;
        if let Some(hold) = &evidence.hold
            && !target.waives(hold.reason)
        {
            return Ok(Forecast::Held(hold.reason));
        }
        let sighting = self.sightings.get(&user).copied();
        if sighting == Some(Sighting::UntrustedMatch) {
            return Ok(Forecast::Held(HoldReason::Match));
        }

        let link = provisioning::find_user_link(rows, *account, settings.id, user)?.map(|row| row.value);
        let is_linked = link.as_ref().is_some_and(|link| link.remote_id.is_some());
        let progress = link.map_or(Progress::Unsent, |link| link.progress);
        let was_deactivated =
            matches!(progress, Progress::Deactivating { .. } | Progress::Deactivated { .. });

        // A start has more time for its list. If this one is not whole, a warning says so.
        if sighting.is_none()
            && !is_linked
            && let Some(doubts) = target.find_doubts(rows, user, intended)?
            && let Some(reason) = doubts.judge_list(true, preview.shows_inactive)
            && !target.waives(reason)
        {
            return Ok(Forecast::Held(reason));
        }

        // Some applications delete or hide inactive accounts.
        let is_missing = sighting.is_none() && is_linked && (preview.is_whole || was_deactivated);
        let is_inactive = is_missing || sighting == Some(Sighting::Inactive);
        if is_inactive && provisioning::find_unchecked_restore(rows, *account, user, &evidence)?.is_some() {
            return Ok(Forecast::Held(HoldReason::Reactivation));
        }

        Ok(if is_inactive || was_deactivated {
            Forecast::Reactivated
        } else if matches!(progress, Progress::Active { digest: sent, .. } if sent == digest(intended)) {
            Forecast::Unchanged
        } else if is_linked {
            Forecast::Updated
        } else {
            Forecast::Sent
        })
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
