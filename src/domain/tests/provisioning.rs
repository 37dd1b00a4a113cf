//! Tests the settings and links of outbound SCIM, and where they meet deletions, restores and previews.

mod ownership;

use std::collections::BTreeSet;

use uuid::Uuid;

use super::properties::guards::recording::{Stage, record_histories, set_stage};
use crate::audit::{self, Trail};
use crate::authority::Caller;
use crate::effective::preview::{self, Privilege};
use crate::group::{self, GroupCommand, NewGroup, nested};
use crate::leader_work::{self, Work};
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::client::{self, ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::mapping::Source;
use crate::openid::options::ClientOption;
use crate::provisioning::changes::{Change, classify};
use crate::provisioning::{
    self, ACTIVATE_USER, AttributeMapping, DEACTIVATE_USER, Entry, OVERDUE_AFTER, Progress, Provisioning,
    ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, Record, State, Token, UserLink,
};
use crate::restore::{self, NewPart, Renewal, RestoredRow, WholeRestore};
use crate::rows::{prefix_of, tables};
use crate::testing::MemoryRows;
use crate::{
    AccountId, Action, Actor, Command, GroupId, Label, Origin, Principal, ProvisioningId, Rejection, Reply,
    RestoreId, Sealed, UserId, effective, user,
};

const URL: &str = "https://crm.example/scim";
const TEAM: GroupId = GroupId::new(Uuid::from_u128(0x7e));

fn crm() -> ClientId {
    ClientId::parse("crm").unwrap()
}

fn endpoint(url: &str) -> ProvisioningChanges {
    let url = ProvisioningUrl::parse(url).unwrap();
    let token = Token { url: url.clone(), sealed: Sealed::new(b"s3cret".to_vec()) };
    ProvisioningChanges { url: Some(url), token: Some(token), ..ProvisioningChanges::default() }
}

fn in_state(state: State) -> ProvisioningChanges {
    ProvisioningChanges { state: Some(state), ..ProvisioningChanges::default() }
}

fn create_crm() -> Action {
    let settings = vec![ClientSetting::Name(Label::parse("CRM").unwrap())];
    let new = NewClient { id: crm(), client_type: ClientType::Confidential, settings, secret: None };
    Action::OpenId(OpenIdCommand::CreateClient(new))
}

fn create_team() -> Action {
    Action::Group(GroupCommand::Create(NewGroup {
        id: TEAM,
        name: Label::parse("Team").unwrap(),
        description: None,
    }))
}

/// The company with the application `crm`, which is active and has the employee.
fn provisioned() -> Stage {
    let mut stage = set_stage();
    stage.run(create_crm()).unwrap();
    stage.provision();
    stage
}

impl Stage {
    fn run(&mut self, action: Action) -> Result<Reply, Rejection> {
        self.run_as(Actor::System, action)
    }

    fn run_as(&mut self, by: Actor, action: Action) -> Result<Reply, Rejection> {
        let command =
            Command { account: self.account, by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(self.at, &command)
    }

    fn set(&mut self, changes: ProvisioningChanges) -> Result<Reply, Rejection> {
        let id = ProvisioningId::new(Uuid::from_u128(self.rows.revision.into()));
        self.run(Action::Provisioning(ProvisioningCommand::Set { client: crm(), id, changes }))
    }

    fn provision(&mut self) {
        self.set(ProvisioningChanges { state: Some(State::Active), ..endpoint(URL) }).unwrap();
        self.advance(Progress::Active { digest: [1; 16], at: self.at });
    }

    fn settings(&self) -> Provisioning {
        provisioning::find(&self.rows, self.account, &crm()).unwrap().unwrap().value
    }

    fn link(&self) -> Option<UserLink> {
        let found = provisioning::find_user_link(&self.rows, self.account, self.settings().id, self.employee);
        found.unwrap().map(|row| row.value)
    }

    /// What a leader would record that has just read the user's link.
    fn report(&self, user: UserId, progress: Progress) -> Action {
        let id = self.settings().id;
        let revision =
            provisioning::find_user_link(&self.rows, self.account, id, user).unwrap().map(|row| row.revision);
        let link =
            UserLink { remote_id: Some("42".to_owned()), progress, ..UserLink::new("amara".to_owned()) };

        let users = vec![Entry { id: user, revision, link: Some(link) }];
        Action::Provisioning(ProvisioningCommand::Record(Record {
            client: crm(),
            id,
            users,
            groups: Vec::new(),
            status: None,
        }))
    }

    fn advance(&mut self, progress: Progress) {
        assert_eq!(self.run(self.report(self.employee, progress)), Ok(Reply::Changed(true)));
    }

    fn count_records(&self, action: &str) -> usize {
        let records = audit::list(&self.rows, self.account, Trail::Acts, 0, usize::MAX).unwrap();
        assert!(records.iter().all(|record| !record.detail.contains("s3cret")));
        records.iter().filter(|record| record.action == action).count()
    }

    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(self.account);
        let own =
            self.rows.rows.iter().filter_map(|(key, row)| Some((key.strip_prefix(prefix.as_slice())?, row)));
        own.map(|(key, row)| RestoredRow { key: key.to_vec(), value: row.value.clone() }).collect()
    }

    fn restore(&mut self, rows: Vec<RestoredRow>) {
        let id = RestoreId::new(Uuid::nil());
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };
        self.run(Action::BeginRestore { id }).unwrap();
        self.run(Action::RestoreRows(NewPart { id, number: 0, rows })).unwrap();
        self.run(Action::FinishRestore(whole)).unwrap();
    }
}

#[test]
fn new_settings_are_paused_and_the_help_desk_cannot_change_them() {
    let mut stage = set_stage();
    stage.run(create_crm()).unwrap();
    stage.set(endpoint(URL)).unwrap();
    assert_eq!(stage.settings().state, State::Paused);
    assert!(leader_work::has(&stage.rows, stage.account, Work::Provisioning));

    let delete = Action::Provisioning(ProvisioningCommand::Delete { client: crm() });
    assert!(matches!(stage.run_as(stage.desk.clone(), delete.clone()), Err(Rejection::Forbidden(_))));
    stage.run_as(stage.administrator.clone(), delete).unwrap();
    assert!(!leader_work::has(&stage.rows, stage.account, Work::Provisioning));
}

#[test]
fn a_new_url_requires_its_own_token_and_forgets_the_links() {
    let mut stage = provisioned();
    let late = stage.report(stage.employee, Progress::Sending { since: stage.at });
    let respelled = ProvisioningChanges { token: None, ..endpoint("https://CRM.example:443/scim/") };
    assert_eq!(stage.set(respelled), Ok(Reply::Changed(false)));

    let moved = endpoint("https://other.example/scim");
    for token in [None, endpoint(URL).token] {
        let rejection = stage.set(ProvisioningChanges { token, ..moved.clone() }).unwrap_err();
        assert!(matches!(rejection, Rejection::Invalid { field, .. } if field == "token"));
    }

    stage.set(moved).unwrap();
    assert_eq!(stage.run(late), Ok(Reply::Changed(false)));
    assert_eq!(tables::USER_LINK.count(&stage.rows, stage.account, &[], 1), 0);
    assert_eq!(tables::LINK_REMOTE_ID.count(&stage.rows, stage.account, &[], 1), 0);
}

#[test]
fn a_new_url_pauses_unless_a_state_comes_with_it() {
    let mut stage = provisioned();
    for (url, state, expected) in [
        (URL, None, State::Active),
        ("https://second.example/scim", Some(State::Active), State::Active),
        ("https://third.example/scim", None, State::Paused),
    ] {
        stage.set(ProvisioningChanges { state, ..endpoint(url) }).unwrap();
        assert_eq!(stage.settings().state, expected, "{url}");
    }
}

#[test]
fn users_are_not_matched_by_a_value_that_they_choose_or_share() {
    let mut stage = provisioned();
    for (name, source, is_accepted) in [
        ("userName", Source::GivenName, false),
        ("emails", Source::Name, false),
        ("userName", Source::Groups, false),
        ("userName", Source::Login, true),
        ("nickName", Source::GivenName, true),
    ] {
        let attributes = Some(vec![AttributeMapping { name: Label::parse(name).unwrap(), source }]);
        let result = stage.set(ProvisioningChanges { attributes, ..ProvisioningChanges::default() });
        assert_eq!(result.is_ok(), is_accepted, "{name}: {result:?}");
    }
}

#[test]
fn a_stale_entry_and_a_second_owner_of_a_remote_id_are_skipped() {
    let mut stage = provisioned();
    let stale = stage.report(stage.employee, Progress::Active { digest: [2; 16], at: stage.at });
    stage.advance(Progress::Deactivating { since: stage.at });

    assert_eq!(stage.run(stale), Ok(Reply::Changed(false)));
    assert_eq!(
        stage.run(stage.report(stage.root, Progress::Sending { since: stage.at })),
        Ok(Reply::Changed(false))
    );
}

#[test]
fn only_confirmed_activations_and_deactivations_are_audited() {
    let mut stage = provisioned();
    let at = stage.at;
    for (progress, expected) in [
        (Progress::Sending { since: at }, [1, 0]),
        (Progress::Active { digest: [2; 16], at }, [1, 0]),
        (Progress::Deactivating { since: at }, [1, 0]),
        (Progress::Deactivated { at, is_read_back: false }, [1, 1]),
        (Progress::Deactivated { at, is_read_back: true }, [1, 1]),
        (Progress::Sending { since: at }, [1, 1]),
        (Progress::Active { digest: [2; 16], at }, [2, 1]),
    ] {
        stage.advance(progress);
        assert_eq!(
            [ACTIVATE_USER, DEACTIVATE_USER].map(|event| stage.count_records(event)),
            expected,
            "{progress:?}"
        );
    }
}

#[test]
fn each_period_of_overdue_deactivations_has_one_email() {
    let mut stage = provisioned();
    let notify = || Action::Provisioning(ProvisioningCommand::Notify { client: crm() });
    for _ in 0..2 {
        stage.advance(Progress::Deactivating { since: stage.at });
        assert_eq!(stage.run(notify()), Ok(Reply::Changed(false)));

        stage.at = stage.at.plus(OVERDUE_AFTER);
        assert_eq!(stage.run(notify()), Ok(Reply::Changed(true)));
        assert_eq!(stage.run(notify()), Ok(Reply::Changed(false)));
        stage.advance(Progress::Deactivated { at: stage.at, is_read_back: false });
    }
}

#[test]
fn a_deleted_user_keeps_a_name_only_until_the_deactivation_is_read_back() {
    let read_back = |stage: &Stage| Progress::Deactivated { at: stage.at, is_read_back: true };
    let mut stage = provisioned();
    stage.run(Action::DeleteUser { user: stage.employee }).unwrap();
    assert_eq!(stage.link().unwrap().user_name, "amara");
    stage.advance(read_back(&stage));
    assert_eq!(
        stage.link().map(|link| (link.user_name, link.remote_id.is_some())),
        Some((String::new(), true))
    );

    let mut stage = provisioned();
    stage.advance(read_back(&stage));
    stage.run(Action::DeleteUser { user: stage.employee }).unwrap();
    assert_eq!(stage.link().unwrap().user_name, "");
}

#[test]
fn a_listed_group_gives_rights_and_a_successor_of_the_client_inherits_nothing() {
    let mut stage = provisioned();
    stage.run(create_team()).unwrap();
    stage.set(ProvisioningChanges { groups: Some(vec![TEAM]), ..ProvisioningChanges::default() }).unwrap();
    assert!(group::gives_rights(&stage.rows, stage.account, TEAM).unwrap());

    stage.run(Action::Group(GroupCommand::Delete { group: TEAM })).unwrap();
    assert!(stage.settings().groups.is_empty());

    stage.run(Action::OpenId(OpenIdCommand::DeleteClient { client: crm() })).unwrap();
    stage.run(create_crm()).unwrap();
    assert!(!provisioning::is_used(&stage.rows, stage.account));
}

#[test]
fn a_restore_keeps_the_links_and_sends_only_removals() {
    let mut stage = set_stage();
    let without_client = stage.back_up();
    stage.run(create_crm()).unwrap();
    let without_group = stage.back_up();
    stage.run(create_team()).unwrap();
    stage.provision();
    stage.set(ProvisioningChanges { groups: Some(vec![TEAM]), ..ProvisioningChanges::default() }).unwrap();

    stage.restore(without_group);
    assert_eq!(stage.settings().state, State::RemovalsOnly);
    assert!(stage.link().is_some() && stage.settings().spares_group(&stage.rows, stage.account, TEAM));
    stage.set(in_state(State::Active)).unwrap();
    assert!(stage.settings().groups.is_empty());

    stage.restore(without_client);
    assert!(!provisioning::is_used(&stage.rows, stage.account));
    assert_eq!(stage.count_records("provisioning.delete"), 1);
}

#[test]
fn only_a_cluster_from_a_backup_is_paused() {
    for (why, state) in
        [(Renewal::Restored { keep_api_keys: true }, State::Paused), (Renewal::Recovered, State::Active)]
    {
        let mut stage = provisioned();
        restore::renew(&mut stage.rows, stage.at, 1_000, why, "").unwrap();
        assert_eq!(stage.settings().state, state);
        assert!(stage.link().is_some());

        let pending = restore::find_pending(&stage.rows, stage.at).unwrap();
        assert_eq!(pending.stopped_provisioning, u64::from(state == State::Paused));

        let mut settings = stage.settings();
        assert_eq!(
            provisioning::is_paused_since_restore(&stage.rows, stage.account, &settings),
            Ok(state == State::Paused)
        );
        settings.updated_at.0 = stage.at.0 + 1;
        assert_eq!(provisioning::is_paused_since_restore(&stage.rows, stage.account, &settings), Ok(false));
    }
}

#[test]
fn a_disabled_client_is_reported_as_stopped() {
    let mut stage = provisioned();
    let settings = vec![ClientSetting::IsEnabled(false)];
    stage.run(Action::OpenId(OpenIdCommand::UpdateClient { client: crm(), settings })).unwrap();
    assert_eq!(provisioning::count_stopped(&stage.rows, stage.account), Ok(1));
}

#[test]
fn a_preview_counts_the_linked_users_whom_a_rule_would_deactivate() {
    let stage = provisioned();
    let nobody = AccessChanges { groups: Some(Vec::new()), ..AccessChanges::default() };
    let settings = vec![ClientSetting::Option(ClientOption::Access(Some(nobody)))];
    let actions = [Action::OpenId(OpenIdCommand::UpdateClient { client: crm(), settings })];

    let found =
        preview::of_actions(&stage.rows, (stage.account, &Caller::System, None), stage.at, &actions, &|| {
            true
        })
        .unwrap();
    let accounts = Privilege::ProvisionedAccount { name: Label::parse("CRM").unwrap(), id: crm() };
    assert_eq!(found.differences[&accounts].lost.first, [Principal::User(stage.employee)]);
}

/// All that decides whether a user is sent, and with which groups and roles.
fn describe_access(rows: &MemoryRows, account: AccountId, clients: &[ClientId], user: UserId) -> String {
    let principal = Principal::User(user);
    let wanted: Vec<_> =
        clients.iter().map(|client| provisioning::is_wanted(rows, account, client, user)).collect();
    let groups: Vec<_> = nested::all_groups_of(rows, account, &principal).unwrap().ids().collect();
    format!("{wanted:?} {groups:?} {:?}", effective::roles_of(rows, account, &principal))
}

#[test]
fn the_changed_keys_name_every_user_whose_access_has_changed() {
    let account = set_stage().account;
    for (mut rows, commands) in record_histories().take(4) {
        let clients = client::list(&rows, account, None, usize::MAX).unwrap();
        let clients: Vec<_> = clients.into_iter().map(|row| row.value.id).collect();

        for (at, revision, command) in commands {
            let before = rows.clone();
            rows.revision = revision;
            crate::apply(&mut rows, at, revision, &command).unwrap();

            let keys = before.rows.keys().chain(rows.rows.keys());
            let changed = keys.filter(|key| before.rows.get(*key) != rows.rows.get(*key));
            let changes: BTreeSet<_> = changed.filter_map(|key| classify(account, key)).collect();
            if changes.iter().any(|change| matches!(change, Change::Wide | Change::Client(_))) {
                continue;
            }

            for id in user::list(&rows, account, None, usize::MAX).unwrap().iter().map(|row| row.value.id) {
                let [old, new] = [&before, &rows].map(|rows| describe_access(rows, account, &clients, id));
                assert!(old == new || changes.contains(&Change::User(id)), "{command:?}");
            }
        }
    }
}
