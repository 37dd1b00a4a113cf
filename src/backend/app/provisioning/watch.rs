//! Follows the rows on the leader, tells each application what has changed, and begins the lanes that have work.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use conclave_cluster::state::View;

use super::agenda::{Agenda, Lane, SharedAgenda};
use super::schedule::Priority;
use super::target::Target;
use super::worker::{Host, Run};
use crate::app::changed_accounts::ChangedAccounts;
use crate::domain::leader_work::{self, Work};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::mapping::Source;
use crate::domain::provisioning::changes::{Change, classify, watched_prefixes};
use crate::domain::rows::{account_of, check_available};
use crate::domain::{AccountId, GroupId, Rejection, UserId, group, level, provisioning};

/// All provisioned applications, for one term.
#[derive(Debug, Default)]
pub(super) struct Watch {
    accounts: BTreeMap<AccountId, BTreeMap<ClientId, SharedAgenda>>,
    changed: ChangedAccounts,
    /// The rows of the last search, which is about a second old at most.
    seen: Option<View>,
}

/// The rows of two searches in a row.
#[derive(Clone, Copy)]
struct Views<'v> {
    before: &'v View,
    after: &'v View,
}

/// Beyond this many users to compare, those without a link join the backlog.
const MAX_RECENT: usize = 500;

impl Watch {
    /// Takes time for the changes and the provisioned applications, not for other accounts.
    pub(super) fn begin_due_runs<H: Host>(&mut self, rows: &View, host: &H) -> Vec<Run<H>> {
        self.follow(rows);

        let mut runs = Vec::new();
        for agenda in self.accounts.values().flat_map(BTreeMap::values) {
            runs.extend(Lane::ALL.into_iter().filter_map(|lane| Run::begin_if_due(host, agenda, lane)));
        }
        runs
    }

    fn follow(&mut self, rows: &View) {
        for agenda in self.accounts.values().flat_map(BTreeMap::values) {
            agenda.with(|agenda| agenda.follow(rows));
        }

        let seen = self.seen.take();
        let views = Views { before: seen.as_ref().unwrap_or(rows), after: rows };
        let mut accounts = self.changed.take(rows);
        let mut changes = self.list_changes(views, &accounts);
        if level::of(views.before) != level::of(views.after) {
            // The same rows may now mean other settings.
            for (account, clients) in &self.accounts {
                accounts.insert(*account);
                changes.entry(*account).or_default().extend(clients.keys().cloned().map(Change::Client));
            }
        }

        for account in accounts {
            if !leader_work::has(rows, account, Work::Provisioning) {
                self.drop_account(account);
            } else if let Err(rejection) =
                self.follow_account(views, account, &changes.remove(&account).unwrap_or_default())
            {
                // When the account can be read again, all its users are compared.
                self.drop_account(account);
                if rejection == Rejection::Restoring {
                    self.changed.put_back(account);
                } else {
                    tracing::error!(%account, %rejection, "the provisioning settings of an account cannot be read");
                }
            }
        }
        self.seen = (!self.accounts.is_empty()).then(|| rows.clone());
    }

    /// One comparison serves all accounts.
    fn list_changes(
        &self,
        views: Views<'_>,
        accounts: &BTreeSet<AccountId>,
    ) -> BTreeMap<AccountId, BTreeSet<Change>> {
        let known = accounts.iter().copied().filter(|account| self.accounts.contains_key(account));
        let prefixes: BTreeSet<Vec<u8>> = known.flat_map(watched_prefixes).collect();

        let mut changes: BTreeMap<AccountId, BTreeSet<Change>> = BTreeMap::new();
        if prefixes.is_empty() {
            return changes;
        }
        for key in views.after.changed_keys(views.before, &prefixes) {
            if let Some(account) = parse_account(key) {
                changes.entry(account).or_default().extend(classify(account, key));
            }
        }
        changes
    }

    fn follow_account(
        &mut self,
        views: Views<'_>,
        account: AccountId,
        changes: &BTreeSet<Change>,
    ) -> Result<(), Rejection> {
        check_available(views.after, account)?;
        if !self.accounts.contains_key(&account) {
            for (client, _) in provisioning::list(views.after, account)? {
                self.follow_client(views.after, account, &client)?;
            }
        }
        for change in changes {
            if let Change::Client(client) | Change::Status(client) = change {
                self.follow_client(views.after, account, client)?;
            }
        }

        for agenda in self.accounts.get(&account).into_iter().flat_map(BTreeMap::values) {
            for change in changes {
                agenda.with(|agenda| agenda.note_change(views, change))?;
            }
        }
        Ok(())
    }

    /// Reads the settings of a client again.
    fn follow_client(&mut self, rows: &View, account: AccountId, client: &ClientId) -> Result<(), Rejection> {
        let clients = self.accounts.entry(account).or_default();
        let target = Target::load(rows, account, client)?.map(Arc::new);
        let id = target.as_ref().map(|target| target.settings.id);
        if clients.get(client).is_some_and(|known| known.with(|known| Some(known.target.settings.id) != id))
            && let Some(obsolete) = clients.remove(client)
        {
            obsolete.with(|agenda| agenda.is_dropped = true);
        }
        let Some(target) = target else { return Ok(()) };

        if let Some(agenda) = clients.get(client) {
            return agenda.with(|agenda| agenda.replace_target(rows, target));
        }
        let error = provisioning::status(rows, account, client)?.error;
        let agenda = SharedAgenda::new(target, rows.clone(), error);
        agenda.with(|agenda| agenda.begin_anew(rows))?;
        clients.insert(client.clone(), agenda);
        Ok(())
    }

    fn drop_account(&mut self, account: AccountId) {
        for agenda in self.accounts.remove(&account).unwrap_or_default().into_values() {
            agenda.with(|agenda| agenda.is_dropped = true);
        }
    }
}

impl Agenda {
    fn replace_target(&mut self, rows: &View, target: Arc<Target>) -> Result<(), Rejection> {
        let is_changed = target.revision != self.target.revision
            || target.allows_unchecked_creations != self.target.allows_unchecked_creations;
        self.target = target;
        self.review_now();
        if is_changed { self.begin_anew(rows) } else { Ok(()) }
    }

    fn begin_anew(&mut self, rows: &View) -> Result<(), Rejection> {
        self.retry_all();
        self.compare_all();

        let linked = self.target.list_group_links(rows)?.into_iter().map(|(group, _)| group);
        for group in linked.chain(self.target.settings.groups.clone()) {
            self.groups.push(group, Priority::Backlog);
        }
        self.schedule_orphans(rows)
    }

    fn note_change(&mut self, views: Views<'_>, change: &Change) -> Result<(), Rejection> {
        match change {
            Change::User(user) => {
                // Only a linked user can be a leaver, who must not wait for the users of an import.
                let is_urgent = self.changed.count_recent() < MAX_RECENT
                    || self.target.find_link(views.after, *user)?.is_some();
                self.changed.push(*user, if is_urgent { Priority::Recent } else { Priority::Backlog });
                if self.target.evidence_of(views.after, *user)?.is_held_for_trust() {
                    // The email address may be another one now, or confirmed.
                    self.check_user(*user);
                }
            }
            Change::Group(group) => self.note_group(views, *group)?,
            Change::Client(client) if *client == self.target.client => self.compare_all(),
            Change::Wide => self.compare_all(),
            // The leader's own writes count too: one may be a former leader's. A link that is up to date ends there.
            Change::Link(id, user) if *id == self.target.settings.id => {
                self.changed.push(*user, Priority::Backlog);
                self.note_link(views, *user)?;
            }
            Change::Orphans(id) if *id == self.target.settings.id => self.schedule_orphans(views.after)?,
            Change::Client(_) | Change::Status(_) | Change::Link(..) | Change::Orphans(_) => {}
        }
        Ok(())
    }

    fn note_link(&mut self, views: Views<'_>, user: UserId) -> Result<(), Rejection> {
        let old_id = self.target.find_link(views.before, user)?.and_then(|row| row.value.remote_id);
        let link = self.target.find_link(views.after, user)?;
        if link.is_none() && old_id.is_some() {
            // Another user may have failed because this link had their match.
            self.users.retry_all();
        }
        if self.target.template.maps_manager() && link.and_then(|row| row.value.remote_id) != old_id {
            // The user may be somebody's manager.
            self.user_pass.request();
        }
        Ok(())
    }

    fn note_group(&mut self, views: Views<'_>, group: GroupId) -> Result<(), Rejection> {
        let account = self.target.account;
        if self.target.settings.groups.contains(&group) {
            self.groups.push(group, Priority::Recent);
        }
        if !self.target.settings.attributes.iter().any(|mapping| mapping.source == Source::Groups) {
            return Ok(());
        }

        let find_name =
            |rows: &View| group::find(rows, account, group).map(|row| row.map(|row| row.value.name));
        if find_name(views.before)? != find_name(views.after)? {
            self.user_pass.request();
        }
        Ok(())
    }
}

fn parse_account(key: &[u8]) -> Option<AccountId> {
    AccountId::parse(str::from_utf8(account_of(key)?).ok()?).ok()
}
