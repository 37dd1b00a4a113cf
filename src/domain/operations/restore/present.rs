//! Corrects the times in the rows of a backup whose cluster was ahead of the present time.
//!
//! A new cluster starts at the present time. Later times in the rows move back by the difference between the clocks. So
//! expired data stays expired, valid data stays valid for the intended duration, and recent data has no time in the future.

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::access_policy::PolicyRow;
use crate::access_policy::references::DeletedClient;
use crate::access_policy::report::LastSeen;
use crate::access_request::store::RequestRow;
use crate::access_request::{AccessRequest, RequestGrant};
use crate::access_review::{AccessReview, ReviewSettings};
use crate::account::{Account, AccountState};
use crate::audit::retention::RetentionChange;
use crate::audit::{AuditHead, AuditRecord, Chain, Released, Trail};
use crate::binding::Validity;
use crate::credential::machine::MachineAuthors;
use crate::credential::origin::Authors;
use crate::directory::Directory;
use crate::directory::ldap::details::DirectoryEndDate;
use crate::effective::Granted;
use crate::factor::{Factor, FactorKind, FailedAttempts, TOTP_STEP, Totp};
use crate::federation::{Identity, Provider};
use crate::group::Group;
use crate::hook::Hook;
use crate::import::{ClientBaseline, UserMark};
use crate::key::{KeyState, SigningKey};
use crate::ldap::app_password::AppPassword;
use crate::lockout::{Attempts, Count, Known};
use crate::mail::ConfirmedEmail;
use crate::membership::Membership;
use crate::offboarding::allowed::LostGrant;
use crate::offboarding::assumed::AssumedUse;
use crate::offboarding::logouts::LastLogout;
use crate::offboarding::notes::OffboardingNotes;
use crate::offboarding::record::{Confirmation, Offboarding};
use crate::offboarding::remote_accounts::RemoteAccounts;
use crate::offboarding::uses::{RemoteUser, Use};
use crate::openid::assertion::UsedAssertion;
use crate::openid::client::Client;
use crate::openid::consent::Consent;
use crate::openid::federated::FederatedCredential;
use crate::openid::key::Key;
use crate::openid::secret::ClientSecret;
use crate::organization::Organization;
use crate::organization::domains::{Domain, DomainState};
use crate::organization::groups::OrganizationGroup;
use crate::organization::scim::users::ScimUser;
use crate::organization::scim::{Directory as OrganizationDirectory, DirectoryKey};
use crate::password_source::PasswordSource;
use crate::provisioning::{Evidence, Fault, Finding, GroupLink, Hold, Progress, Provisioning, UserLink};
use crate::resource::Registered;
use crate::role::Role;
use crate::rows::{Table, next_account, tables};
use crate::saml::key::SamlKey;
use crate::service::{ApiKey, ServiceAccount};
use crate::session::limits::SessionLimits;
use crate::sign_in::{Demand, SignInPolicy};
use crate::subject::Subject;
use crate::subject_key::SubjectKey;
use crate::user::deleted_logins::{DeletedLogin, Keeping};
use crate::user::deletion::Deletion;
use crate::user::{Password, User};
use crate::webhook::{DeadLetter, OldSecret, SendingError, Webhook, WebhookState};
use crate::{AccountId, Rejection, Rows, Timestamp};

/// What [`move_back`] does with a table.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Times {
    /// The rows contain no times.
    None,
    /// [`super::renew`] deletes the rows.
    Dropped,
    Shift(fn(&mut dyn Rows, AccountId, Back) -> Result<(), Rejection>),
}

/// Moves times back by the difference between `was`, which the cluster had reached, and `present`. Skips the rows that
/// [`super::renew`] deletes.
pub fn move_back(rows: &mut dyn Rows, was: Timestamp, present: Timestamp) -> Result<(), Rejection> {
    let back = Back { present, by_ms: was.0.saturating_sub(present.0) };
    if back.by_ms == 0 {
        return Ok(());
    }

    for table in [tables::USES_TRACKED_SINCE, tables::NAMES_TRACKED_SINCE] {
        let tracked_since = table.get(rows, &[])?.map(|row| row.value);
        if let Some(mut since) = tracked_since.filter(|since| *since > present) {
            back.time(&mut since);
            table.put(rows, &[], &since)?;
        }
    }

    let mut after = None;
    while let Some(account) = next_account(rows, after) {
        after = Some(account);
        for table in tables::OF_ACCOUNTS {
            if let Times::Shift(shift) = table.times {
                shift(rows, account, back)?;
            }
        }
    }
    Ok(())
}

/// Moves times later than `present` back by `by_ms`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Back {
    present: Timestamp,
    by_ms: u64,
}

impl Back {
    fn time(self, at: &mut Timestamp) {
        if *at > self.present {
            at.0 = at.0.saturating_sub(self.by_ms);
        }
    }

    pub(crate) fn table<V>(
        self,
        table: &Table<V>,
        rows: &mut dyn Rows,
        account: AccountId,
    ) -> Result<(), Rejection>
    where
        V: HasTimes + Clone + PartialEq + Serialize + DeserializeOwned,
    {
        for (path, row) in table.scan(rows, account, &[], None, usize::MAX)? {
            let mut moved = row.value.clone();
            moved.each_time(&mut |at| self.time(at));
            // An unchanged row keeps its revision.
            if moved != row.value {
                table.put(rows, account, &path, &moved)?;
            }
        }
        Ok(())
    }
}

pub(crate) fn move_trails(rows: &mut dyn Rows, account: AccountId, back: Back) -> Result<(), Rejection> {
    for trail in [Trail::Acts, Trail::Checks] {
        MovedTrail::by(Chain { account, trail }, back).finish(rows)?;
    }
    Ok(())
}

/// Moves the times of an audit trail back, starting with its oldest record. Each hash covers the time and the hash before
/// it, so all hashes are computed again from the first changed record on.
///
/// [`move_back`] does this for trails without files. For other trails, the caller first moves the records in the files, and
/// then calls [`MovedTrail::finish`].
#[derive(Debug)]
pub struct MovedTrail {
    chain: Chain,
    back: Back,
    /// The new hash of the record before, if it has changed.
    before: Option<[u8; 32]>,
    latest: Timestamp,
}

impl MovedTrail {
    /// Starts before the first record. The times are the same as for [`move_back`].
    pub fn new(chain: Chain, was: Timestamp, present: Timestamp) -> Self {
        Self::by(chain, Back { present, by_ms: was.0.saturating_sub(present.0) })
    }

    fn by(chain: Chain, back: Back) -> Self {
        Self { chain, back, before: None, latest: Timestamp(0) }
    }

    /// The next record, with its new time and hashes.
    pub fn moved(&mut self, mut record: AuditRecord) -> AuditRecord {
        if self.before.is_none() && record.at <= self.back.present {
            self.latest = record.at;
            return record;
        }
        self.back.time(&mut record.at);
        // A record from before the clock error would otherwise be older than the record before it. One that an
        // account brought from another cluster can be further ahead than this cluster was.
        record.at = record.at.clamp(self.latest, self.back.present);
        self.latest = record.at;
        record.previous = self.before.unwrap_or(record.previous);
        record.hash = self.chain.hash_of(&record);
        self.before = Some(record.hash);
        record
    }

    /// Continues with the records that are rows, and stores the new hashes.
    pub fn finish(mut self, rows: &mut dyn Rows) -> Result<(), Rejection> {
        let (account, path) = (self.chain.account, self.chain.trail.key());
        let released = tables::AUDIT_RELEASED.get(rows, account, &path)?;
        if let (Some(hash), Some(released)) = (self.before, released) {
            tables::AUDIT_RELEASED.put(rows, account, &path, &Released { hash, ..released.value })?;
        }
        for (path, row) in tables::AUDIT.scan(rows, account, &path, None, usize::MAX)? {
            let moved = self.moved(row.value.clone());
            // An unchanged row keeps its revision.
            if moved != row.value {
                tables::AUDIT.put(rows, account, &path, &moved)?;
            }
        }
        let head = tables::AUDIT_HEAD.get(rows, account, &path)?;
        if let (Some(hash), Some(head)) = (self.before, head) {
            tables::AUDIT_HEAD.put(rows, account, &path, &AuditHead { hash, ..head.value })?;
        }
        Ok(())
    }
}

/// Visits all times in a row. Implementations destructure the complete type, so that a new field is not forgotten.
pub(crate) trait HasTimes {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp));
}

macro_rules! has_times {
    ($($of:ident { $($time:ident),* } but { $($other:ident),* };)*) => {$(
        impl HasTimes for $of {
            fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
                let Self { $($time,)* $($other: _,)* } = self;
                $($time.each_time(change);)*
            }
        }
    )*};
}

impl HasTimes for DomainState {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Pending => {}
            Self::Verified { at, missing_since } => {
                at.each_time(change);
                missing_since.each_time(change);
            }
            Self::Vouched { at } | Self::Suspended { at } => at.each_time(change),
        }
    }
}

has_times! {
    Organization { created_at, updated_at } but { id, slug, name, require, requires_sso, attributes, max_members };
    OrganizationGroup { created_at, updated_at } but { id, name, external_id };
    OrganizationDirectory { keys, created_at } but { id, organization, name };
    DirectoryKey { created_at, expires_at } but { id, hash, label, created_by };
    ScimUser { created_at, updated_at } but { user_name, external_id, email, first_name, last_name, attributes };
    Domain { state, created_at } but { name, token };
    Account { created_at, state } but { id, owner };
    RetentionChange { announced_at } but { in_force, requested, is_confirmed };
    AccessReview { settings, created_at, closed_at } but {
        id, created_by, first_revision, phase, mailing, sections, counts, unreviewable
    };
    ReviewSettings { due_at } but { name, applications, groups, administrators, undecided };
    User { created_at, updated_at } but { id, is_root, name, email, first_name, last_name, status, epoch };
    DirectoryEndDate { date, displaced } but {};
    PasswordSource { until } but { kind, url, client_id, client_secret };
    Password { set_at } but { hash, previous };
    MachineAuthors { tokens_until } but { by_credential, of_tokens };
    Attempts { strangers, known, last_success } but {};
    Known { count } but { source };
    Count { locked_until } but { failures, judged };
    Factor { created_at, used_at, kind } but { id, label };
    FailedAttempts { locked_at, locked_until } but { failures, locks };
    ConfirmedEmail { at } but { email, session };
    SignInPolicy { demand, devices_void_until } but {
        kinds, domains, needs_approval, by_mail, remember_days, users_leave
    };
    Demand { since } but { roles, grace };
    SessionLimits { ended_until, kept_ended_until } but { lifetime, kept_days };
    Subject { created_at } but { id, name };
    SubjectKey { created_at, expires_at, revoked_at, last_used_at } but { id, hash, prefix, label };
    ServiceAccount { created_at, updated_at } but { id, name, is_active, epoch, client };
    ApiKey { created_at, expires_at, revoked_at } but { id, hash, label };
    AppPassword { created_at } but { id, client, label, hash, assurance, via, is_by_provider_mfa };
    Authors { since } but { principals, has_unknown, address, has_secret, verified_by, spared, is_newer_than_backup };
    Role { created_at, updated_at } but { name, description, permissions };
    Directory { created_at, updated_at } but { id, name, provider, trusted_domains, passwords };
    Membership { since } but {};
    Granted { at } but { by };
    Validity { created_at, expires_at } but {};
    Registered { created_at, updated_at } but { parents };
    PolicyRow { deleted_clients } but { policy };
    DeletedClient { created_at } but { id };
    AccessRequest { created_at, decided_at, canceled_at, grant } but {
        reference, number, group_name, reason, comment, duration, is_activation, state, decided_by
    };
    RequestGrant { expires_at, member_since, earlier_end, removed_at } but { earlier_grantor };
    Group { created_at, updated_at } but { id, name, description };
    Key { created_at, signs_from } but { id, algorithm, public, private };
    SamlKey { created_at } but { id, owner, certificate, private, is_active, expires_at, warned_days };
    Client { created_at, updated_at } but {
        id, name, client_type, redirect_uris, logout_uris, notice_uri, home_page, grants, asks_consent, is_without_pkce, scopes, resources,
        exchanges_for, keys, names_endpoint, is_pushed_only, is_key_bound, acts_as, algorithm, access, is_enabled,
        open_scopes, default_resource, default_scopes, refresh, repeats_assertions, has_small_id_tokens, groups_claim
    };
    UsedAssertion { expires_at } but {};
    Consent { given_at } but { client_name, scopes, resources, together };
    ClientSecret { created_at, expires_at } but { id, hash, label };
    FederatedCredential { created_at } but { id, trust };
    SigningKey { created_at, state } but { id, algorithm, public, private };
    Hook { old_secrets, state_since, created_at, updated_at } but { name, settings, header, secret };
    Webhook { old_secrets, created_at, updated_at } but { id, url, types, secret, by };
    AuditRecord { at } but { sequence, revision, by, origin, action, target, success, detail, count, previous, hash };
    OldSecret { until } but { secret };
    WebhookState { last_success, last_error, failing_since, renewed_at } but {
        status, position, replays, is_told, ordered
    };
    SendingError { at } but { what };
    DeadLetter { at } but { hash, action, status, answer };
    Deletion { due } but { by };
    DeletedLogin { deleted_at } but { user, name, email };
    Keeping { since } but {};
    Use { first_at, logout, remote, untracked_at } but { name, ways };
    Offboarding { ended_at, assumed, confirmations } but { clients, is_announced };
    AssumedUse { until } but { client, ways };
    Confirmation { at } but { client, by };
    Provider { created_at, updated_at } but {
        id, uid, name, protocol, is_enabled, domains, creates_users, link, updates_profile, groups, trusts_mfa, is_exclusive
    };
    Identity { created_at } but { id, provider, subject };
    Provisioning { created_at, updated_at } but { id, url, token, profile, state, groups, attributes };
    UserLink { progress, error } but { user_name, match_email, remote_id, groups, was_active };
    GroupLink { error } but { name, remote_id, is_confirmed };
    Fault { at } but { detail };
    Evidence { deactivation, hold, checked_restore } but { origin, has_shown_active, confirmed_creation };
    Finding { at } but { outcome };
    Hold { since } but { reason, remote_id };
    RemoteAccounts { verified_at } but { latest, has_unlinked, was_linked, has_own_account };
    OffboardingNotes { lost } but { allowed };
    LostGrant { at } but { grant };
    ClientBaseline { created_at } but { source, secret, keys, settings, is_enabled, service, roles, certificates, source_id };
    UserMark { password_set_at } but { user, is_matched, epoch, is_disabled, is_verified, digests, groups, roles };
}

impl HasTimes for Timestamp {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        change(self);
    }
}

impl HasTimes for LastSeen {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        change(&mut self.0);
    }
}

impl<T: HasTimes> HasTimes for Option<T> {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        if let Some(one) = self {
            one.each_time(change);
        }
    }
}

impl<T: HasTimes> HasTimes for Vec<T> {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        for one in self {
            one.each_time(change);
        }
    }
}

impl HasTimes for RequestRow {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Request(request) => request.each_time(change),
            Self::Number(_) => {}
        }
    }
}

impl HasTimes for FactorKind {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Totp(Totp { last_step, confirm_until, secret: _ }) => {
                // Otherwise no code would be accepted until the clock reaches that time step again.
                let mut used_at = Timestamp(last_step.saturating_mul(TOTP_STEP.0));
                change(&mut used_at);
                *last_step = used_at.0 / TOTP_STEP.0;
                confirm_until.each_time(change);
            }
            Self::Sms(phone) => phone.confirm_until.each_time(change),
            Self::RecoveryCodes(_) | Self::Passkey(_) => {}
        }
    }
}

impl HasTimes for AccountState {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Open => {}
            Self::Closed { at } | Self::Reopened { at } | Self::Suspended { at } => change(at),
        }
    }
}

impl HasTimes for Progress {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Unsent => {}
            Self::Sending { since: at }
            | Self::Active { at, .. }
            | Self::Deactivating { since: at }
            | Self::Deactivated { at, .. } => change(at),
        }
    }
}

impl HasTimes for LastLogout {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Acknowledged { at } | Self::GivenUp { at, .. } => change(at),
        }
    }
}

impl HasTimes for RemoteUser {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::MayBeActive => {}
            Self::Deactivated { at } => change(at),
        }
    }
}

impl HasTimes for KeyState {
    fn each_time(&mut self, change: &mut dyn FnMut(&mut Timestamp)) {
        match self {
            Self::Signing => {}
            Self::Retiring { until } => change(until),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::audit::{self, Observation};
    use crate::authority::Caller;
    use crate::restore::{Renewal, renew};
    use crate::testing::MemoryRows;
    use crate::{ApiKeyId, Context, Origin, SecretHash};

    const DAY: u64 = 86_400_000;
    const PRESENT: Timestamp = Timestamp(1_790_000_000_123 - 300 * DAY);

    fn account(number: usize) -> AccountId {
        AccountId::parse(&format!("{:012}", 100_000_000_000 + number)).unwrap()
    }

    /// Uses the sample row of each table. All times in the samples are the same, and here they are in the future.
    #[test]
    fn no_time_stays_in_the_future() {
        let mut rows = MemoryRows::of_the_first_release();
        // The tests below check the audit trails.
        let samples = crate::tests::golden::sample_rows().filter(|sample| !sample.table.starts_with("AUDIT"));
        for (number, sample) in samples.enumerate() {
            rows.put(&sample.key_in(account(number)), &sample.value);
        }
        let was = Timestamp(1_790_000_000_123);
        let bytes = postcard::to_vec(&was).unwrap();
        let holding = |rows: &MemoryRows| {
            let holds = |value: &[u8]| value.windows(bytes.len()).any(|part| part == bytes);
            rows.rows.values().filter(|row| holds(&row.value)).count()
        };
        assert!(holding(&rows) > 15);
        move_back(&mut rows, was, PRESENT).unwrap();
        renew(&mut rows, PRESENT, 1, Renewal::Restored { keep_api_keys: true }, "").unwrap();
        assert_eq!(holding(&rows), 0);
    }

    #[test]
    fn what_had_ended_stays_ended_and_the_rest_is_good_for_as_long_as_it_was() {
        let (mut rows, was) = (MemoryRows::default(), Timestamp(PRESENT.0 + 365 * DAY));
        let path = |number: u8| [number; 32];
        for (number, expires) in
            [(1, was.0 - 364 * DAY), (2, was.0 - 1), (3, was.0 + 5 * DAY), (4, PRESENT.0 - 1)]
        {
            let key = ApiKey {
                id: ApiKeyId::new(uuid::Uuid::nil()),
                hash: SecretHash::new([number; 32]),
                label: None,
                created_at: Timestamp(PRESENT.0 - 9 * DAY),
                expires_at: Timestamp(expires),
                revoked_at: None,
            };
            tables::API_KEY.put(&mut rows, account(1), &path(number), &key).unwrap();
        }
        let locked = |until: u64| Count { locked_until: Some(Timestamp(until)), ..Count::default() };
        let attempts = Attempts { strangers: locked(was.0 - DAY), known: Vec::new(), last_success: None };
        tables::ATTEMPTS.put(&mut rows, account(1), b"ended", &attempts).unwrap();
        let attempts = Attempts { strangers: locked(was.0 + 60_000), ..attempts };
        tables::ATTEMPTS.put(&mut rows, account(1), b"lasts", &attempts).unwrap();
        move_back(&mut rows, was, PRESENT).unwrap();
        let left = [1, 2, 3, 4].map(|number| {
            let key = tables::API_KEY.get(&rows, account(1), &path(number)).unwrap().unwrap().value;
            assert_eq!(key.created_at.0, PRESENT.0 - 9 * DAY);
            key.expires_at.0.saturating_sub(PRESENT.0)
        });
        assert_eq!(left, [0, 0, 5 * DAY, 0]);
        let lock = |user: &[u8]| {
            let attempts = tables::ATTEMPTS.get(&rows, account(1), user).unwrap().unwrap().value;
            attempts.locked_until(PRESENT).map(|until| until.0 - PRESENT.0)
        };
        assert_eq!((lock(b"ended"), lock(b"lasts")), (None, Some(60_000)));
    }

    fn see(rows: &mut MemoryRows, trail: Trail, at: u64) {
        let (caller, origin, at) = (Caller::System, Origin::default(), Timestamp(at));
        let seen = Observation::seen(trail);
        let mut context = Context {
            rows,
            level: crate::level::LEVEL,
            account: account(1),
            at,
            revision: 1,
            caller: &caller,
            origin: &origin,
            address: None,
        };
        audit::observe(&mut context, &[seen]).unwrap();
    }

    /// The clock error happened after the third record, which is already later than the present time.
    fn trails(was: Timestamp) -> MemoryRows {
        let mut rows = MemoryRows::default();
        for at in [PRESENT.0 - 9, PRESENT.0 - 5, PRESENT.0 + 7, was.0 - 3, was.0] {
            see(&mut rows, Trail::Acts, at);
        }
        see(&mut rows, Trail::Checks, PRESENT.0 - 4);
        rows
    }

    fn list(rows: &MemoryRows, trail: Trail) -> Vec<AuditRecord> {
        audit::list(rows, account(1), trail, 0, 9).unwrap()
    }

    #[test]
    fn trails_stay_whole_and_in_order() {
        let was = Timestamp(PRESENT.0 + 365 * DAY);
        let mut rows = trails(was);
        let before = (list(&rows, Trail::Acts), list(&rows, Trail::Checks));
        move_back(&mut rows, was, PRESENT).unwrap();
        see(&mut rows, Trail::Acts, PRESENT.0 + 1);
        let acts = list(&rows, Trail::Acts);
        let ago: Vec<_> = acts.iter().map(|record| PRESENT.0 + 1 - record.at.0).collect();
        assert_eq!(ago, [10, 6, 6, 4, 1, 0]);
        assert_eq!(Chain { account: account(1), trail: Trail::Acts }.first_break(0, [0; 32], &acts), None);
        assert_eq!(acts[..2], before.0[..2]);
        assert_eq!(list(&rows, Trail::Checks), before.1);
    }

    #[test]
    fn no_record_stays_in_the_future_when_an_account_was_ahead_of_its_cluster() {
        let mut rows = trails(Timestamp(PRESENT.0 + 365 * DAY));
        move_back(&mut rows, Timestamp(PRESENT.0 + DAY), PRESENT).unwrap();
        see(&mut rows, Trail::Acts, PRESENT.0 + 1);

        let acts = list(&rows, Trail::Acts);
        assert!(acts.is_sorted_by_key(|record| record.at));
        assert_eq!(acts[4].at, PRESENT);
        assert_eq!(Chain { account: account(1), trail: Trail::Acts }.first_break(0, [0; 32], &acts), None);
    }

    #[test]
    fn a_trail_moves_alike_when_its_oldest_records_are_in_files() {
        let (was, acts) = (Timestamp(PRESENT.0 + 365 * DAY), Trail::Acts);
        let (mut whole, chain) = (trails(was), Chain { account: account(1), trail: acts });
        for in_files in 0..=5 {
            let mut rows = trails(was);
            let mut moving = MovedTrail::new(chain, was, PRESENT);
            let mut moved = Vec::new();
            for record in list(&rows, acts).into_iter().take(in_files) {
                let path = [&acts.key()[..], &record.sequence.to_be_bytes()].concat();
                tables::AUDIT.forget(&mut rows, account(1), &path);
                let released = Released { sequence: record.sequence, hash: record.hash };
                tables::AUDIT_RELEASED.put(&mut rows, account(1), &acts.key(), &released).unwrap();
                moved.push(moving.moved(record));
            }
            moving.finish(&mut rows).unwrap();
            move_back(&mut rows, was, PRESENT).unwrap();
            let last = moved.last().map_or([0; 32], |last| last.hash);
            assert_eq!(audit::released(&rows, account(1), acts).unwrap().hash, last);
            moved.extend(list(&rows, acts));
            move_back(&mut whole, was, PRESENT).unwrap();
            assert_eq!(moved, list(&whole, acts), "{in_files} in files");
            assert_eq!(audit::head(&rows, account(1), acts), audit::head(&whole, account(1), acts));
        }
    }
}
