//! Sets up objects at the level of one release, and upgrades the cluster.

use uuid::Uuid;

use super::*;
use crate::account::NewAccount;
use crate::federation::{
    FederationCommand, NewProvider, OAuthChanges, OAuthKind, ProtocolChanges, ProviderChanges, ProviderFlag,
    ProviderId, ProviderKind, ProviderRef, provider, routing,
};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::level::LEVEL;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::{OpenIdCommand, resource};
use crate::provisioning::{self, ProvisioningChanges, ProvisioningCommand, ProvisioningUrl, State, Token};
use crate::restore::{self, NewPart, Renewal, RestoredRow, WholeRestore};
use crate::rows::prefix_of;
use crate::testing::MemoryRows;
use crate::user::NewUser;
use crate::{
    Action, Actor, Command, Email, Label, Origin, PasswordHash, Permission, ProviderUid, ProvisioningId,
    Reply, RestoreId, Sealed, UserId, audit,
};

struct World {
    rows: MemoryRows,
    now: u64,
}

/// Whether an API withholds its scopes, a provider is not routed, and creations are unchecked.
type Switches = [bool; 3];

const AS_IN_0_5: Switches = [true; 3];
/// An upgrade never lifts the guard against takeovers.
const GUARDED: Switches = [true, true, false];
const AS_IN_0_6: Switches = [false; 3];

impl World {
    fn without_account(level: u32) -> Self {
        let mut world = Self { rows: MemoryRows::of_the_first_release(), now: 1_000 };
        world.upgrade(level);
        world
    }

    /// With the objects 1.
    fn new(level: u32) -> Self {
        let root = NewUser {
            id: UserId::new(Uuid::from_u128(1)),
            name: None,
            email: Some(Email::parse("root@example.com").unwrap()),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: Vec::new(),
        };
        let private = Sealed::new(Vec::new());
        let key =
            NewSigningKey { id: "k".to_owned(), algorithm: KeyAlgorithm::EdDsa, public: Vec::new(), private };

        let mut world = Self::without_account(level);
        world.execute(account(), Actor::Anonymous, Action::CreateAccount(NewAccount { root, key })).unwrap();
        world.create_objects(1);
        world
    }

    fn execute(&mut self, account: AccountId, by: Actor, action: Action) -> Result<Reply, Rejection> {
        self.now += 1;
        let command = Command { account, by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(Timestamp(self.now), &command)
    }

    fn run(&mut self, action: Action) {
        self.execute(account(), Actor::System, action).unwrap();
    }

    fn upgrade(&mut self, to: u32) {
        self.execute(AccountId::CLUSTER, Actor::System, Action::RaiseLevel { to }).unwrap();
    }

    fn create_objects(&mut self, number: u128) {
        let settings = vec![
            ClientSetting::Name(label("API")),
            ClientSetting::Resources(vec![resource_of(number)]),
            ClientSetting::Scopes(vec![Permission::parse("notes:write").unwrap()]),
        ];
        let new =
            NewClient { id: client(number), client_type: ClientType::Confidential, settings, secret: None };
        self.run(Action::OpenId(OpenIdCommand::CreateClient(new)));

        let oauth = OAuthChanges {
            client_id: Some(label("conclave")),
            secret: Some(Sealed::new(vec![1])),
            ..OAuthChanges::default()
        };
        let settings = ProviderChanges {
            name: Some(label("Google")),
            protocol: Some(ProtocolChanges::OAuth(oauth)),
            ..ProviderChanges::default()
        };
        let ProviderRef { id, uid } = provider_of(number);
        let new = NewProvider { id, uid, kind: ProviderKind::OAuth(OAuthKind::Google), settings };
        self.run(Action::Federation(FederationCommand::create_provider(new, None)));

        self.provision(number, move_to("https://scim.example.com"));
    }

    /// Changes something else about each of the objects.
    fn edit_objects(&mut self, number: u128) {
        let name = label(&format!("Edited at {}", self.now));
        self.change_client(number, ClientSetting::Name(name.clone()));

        let changes = ProviderChanges { name: Some(name), ..ProviderChanges::default() };
        self.run(Action::Federation(FederationCommand::update_provider(provider_of(number), changes, None)));

        self.provision(
            number,
            ProvisioningChanges { state: Some(State::Active), ..ProvisioningChanges::default() },
        );
    }

    fn change_client(&mut self, number: u128, setting: ClientSetting) {
        self.run(Action::OpenId(OpenIdCommand::UpdateClient {
            client: client(number),
            settings: vec![setting],
        }));
    }

    fn provision(&mut self, number: u128, changes: ProvisioningChanges) {
        let id = ProvisioningId::new(Uuid::from_u128(self.now.into()));
        self.run(Action::Provisioning(ProvisioningCommand::Set { client: client(number), id, changes }));
    }

    fn read_switches(&self, number: u128) -> Switches {
        let rows = &self.rows;
        let provider = provider::existing(rows, account(), &provider_of(number)).unwrap();
        let settings = provisioning::find(rows, account(), &client(number)).unwrap().unwrap().value;
        [
            resource::offered_scopes(rows, account(), &[resource_of(number)]).unwrap().is_empty(),
            !routing::is_routed(rows, account(), &provider).unwrap(),
            provisioning::allows_unchecked_creations(rows, account(), &settings).unwrap(),
        ]
    }

    fn read_last_detail(&self) -> String {
        audit::list(&self.rows, account(), audit::Trail::Acts, 0, 1_000).unwrap().pop().unwrap().detail
    }

    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(account());
        let own = self.rows.rows.iter().filter(|(key, _)| key.starts_with(&prefix));
        own.map(|(key, row)| RestoredRow { key: key[prefix.len()..].to_vec(), value: row.value.clone() })
            .collect()
    }

    fn restore(&mut self, rows: Vec<RestoredRow>) {
        let id = RestoreId::new(Uuid::nil());
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };

        self.run(Action::BeginRestore { id });
        self.run(Action::RestoreRows(NewPart { id, number: 0, rows }));
        self.run(Action::FinishRestore(whole));
    }
}

#[test]
fn an_object_keeps_the_behavior_of_the_release_that_last_configured_it() {
    let mut world = World::new(7);
    world.create_objects(2);
    world.upgrade(8);
    world.edit_objects(2);
    world.create_objects(3);
    assert_eq!(world.read_switches(1), AS_IN_0_6, "nodes of 0.6.0 may still run");

    world.upgrade(LEVEL);
    world.create_objects(4);
    for _ in 0..2 {
        assert_eq!(
            [1, 2, 3, 4].map(|one| world.read_switches(one)),
            [GUARDED, AS_IN_0_6, AS_IN_0_6, AS_IN_0_6]
        );
        (1..=4).for_each(|number| world.edit_objects(number));
    }
    assert_eq!(has_earlier_defaults(&world.rows), Ok(false));
}

#[test]
fn a_cluster_that_skips_a_release_keeps_its_defaults_but_guards_new_provisioning() {
    let mut world = World::new(7);
    assert_eq!(world.read_switches(1)[..2], [true, true]);

    world.upgrade(LEVEL);
    world.create_objects(2);
    world.edit_objects(1);
    assert_eq!([1, 2].map(|one| world.read_switches(one)), [AS_IN_0_5, GUARDED]);
    assert_eq!(has_earlier_defaults(&world.rows), Ok(true));

    world.provision(1, move_to("https://other.example.com"));
    assert_eq!(world.read_switches(1), GUARDED);
}

#[test]
fn a_new_cluster_has_the_newest_defaults() {
    for first in [8, LEVEL] {
        let mut world = World::new(first);
        world.upgrade(LEVEL);

        assert_eq!(world.read_switches(1), AS_IN_0_6);
        assert_eq!(has_earlier_defaults(&world.rows), Ok(false));
    }
}

#[test]
fn each_switch_waits_for_the_upgrade_and_is_audited() {
    let offer = vec![ClientSetting::Option(ClientOption::WithholdsScopes(false))];
    let offer = Action::OpenId(OpenIdCommand::UpdateClient { client: client(1), settings: offer });
    let route = Action::Federation(FederationCommand::UpdateProviderWithFlags {
        provider: provider_of(1),
        changes: Box::default(),
        options: None,
        flags: vec![ProviderFlag::Routed(true)],
    });
    let check = Action::Provisioning(ProvisioningCommand::SetAndVouch {
        client: client(1),
        id: ProvisioningId::new(Uuid::nil()),
        changes: ProvisioningChanges::default(),
        rejects_duplicates: false,
    });

    let mut world = World::new(7);
    for action in [&offer, &route] {
        assert_eq!(world.execute(account(), Actor::System, action.clone()), Err(Rejection::UnknownCommand));
    }

    world.upgrade(LEVEL);
    for (action, field) in
        [(offer, "withhold_scopes"), (route, "route_by_domain"), (check, "unchecked_creations")]
    {
        world.run(action.clone());
        assert!(world.read_last_detail().starts_with(field), "{}", world.read_last_detail());
        assert_eq!(world.execute(account(), Actor::System, action), Ok(Reply::Changed(false)));
    }
    assert_eq!(world.read_switches(1), AS_IN_0_6);
}

#[test]
fn restores_in_the_same_cluster_change_no_behavior() {
    let mut world = World::new(7);
    world.upgrade(8);
    world.create_objects(2);
    let backup = world.back_up();
    world.upgrade(LEVEL);
    world.edit_objects(1);
    world.change_client(1, ClientSetting::Option(ClientOption::WithholdsScopes(false)));

    world.restore(backup);
    assert_eq!([1, 2].map(|one| world.read_switches(one)), [GUARDED, AS_IN_0_6]);

    let why = Renewal::Restored { keep_api_keys: false };
    restore::renew(&mut world.rows, Timestamp(world.now + 1), 1_000, why, "").unwrap();
    assert_eq!([1, 2].map(|one| world.read_switches(one)), [GUARDED, AS_IN_0_6]);
}

#[test]
fn another_cluster_takes_the_safer_behavior_unless_the_backup_has_a_switch() {
    let mut source = World::new(7);
    source.create_objects(2);
    source.upgrade(8);
    source.create_objects(3);
    source.upgrade(LEVEL);
    source.edit_objects(2);
    source.create_objects(4);

    let mut target = World::without_account(LEVEL);
    target.restore(source.back_up());
    let safer = [true, false, false];
    assert_eq!([1, 2, 3, 4].map(|one| target.read_switches(one)), [safer, GUARDED, safer, AS_IN_0_6]);
}

#[test]
fn another_cluster_keeps_the_offers_in_a_backup_of_0_6() {
    for (release, level, expected) in
        [("0.6.0", 8, AS_IN_0_6), ("0.5.0", 7, [true, false, false]), ("0.6.0", LEVEL, AS_IN_0_6)]
    {
        let mut backup = World::new(level).back_up();
        let mut switches = SavedSwitches::new(release, LEVEL);
        for row in &backup {
            switches.note(row).unwrap();
        }
        backup.extend(switches.into_rows());
        assert!(backup.is_sorted_by(|one, next| one.key < next.key));

        let mut target = World::without_account(LEVEL);
        target.restore(backup);
        assert_eq!(target.read_switches(1), expected, "{release} at level {level}");
    }
}

#[test]
fn only_provisioning_from_a_later_release_keeps_an_account_from_closing() {
    for (first, may_close) in [(7, true), (8, false)] {
        let mut world = World::new(first);
        world.upgrade(8);
        world.upgrade(LEVEL);
        let id = provisioning::find(&world.rows, account(), &client(1)).unwrap().unwrap().value.id;
        let remote_ids = vec!["active".to_owned()];
        world.run(Action::Provisioning(ProvisioningCommand::DeactivateOrphans {
            client: client(1),
            id,
            remote_ids,
        }));

        let context = Context {
            rows: &mut world.rows,
            level: LEVEL,
            account: account(),
            at: Timestamp(world.now),
            revision: 1_000,
            caller: &crate::authority::Caller::Anonymous,
            origin: &Origin::default(),
            address: None,
        };
        assert_eq!(provisioning::check_closing(&context).is_ok(), may_close);
    }
}

#[test]
fn a_deleted_object_leaves_no_switch() {
    let mut world = World::new(LEVEL);
    world.run(Action::OpenId(OpenIdCommand::DeleteClient { client: client(1) }));
    world.run(Action::Federation(FederationCommand::DeleteProvider { provider: provider_of(1) }));

    for switch in [WITHHOLDS_SCOPES, UNROUTED_PROVIDER, UNCHECKED_CREATIONS] {
        assert_eq!(switch.table.count(&world.rows, account(), &[], 1), 0);
    }
}

fn move_to(url: &str) -> ProvisioningChanges {
    let url = ProvisioningUrl::parse(url).unwrap();
    let token = Token { url: url.clone(), sealed: Sealed::new(vec![1]) };
    ProvisioningChanges { url: Some(url), token: Some(token), ..ProvisioningChanges::default() }
}

fn account() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn client(number: u128) -> ClientId {
    ClientId::parse(&format!("api-{number}")).unwrap()
}

fn resource_of(number: u128) -> Label {
    label(&format!("https://api-{number}.example.com"))
}

fn provider_of(number: u128) -> ProviderRef {
    let id = ProviderId::parse(&format!("provider-{number}")).unwrap();
    ProviderRef { id, uid: ProviderUid::new(Uuid::from_u128(number)) }
}

fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

#[test]
fn an_export_states_a_switch_after_the_upgrade_unless_it_is_off_by_default() {
    let list_exported =
        |world: &World| [true, false].map(|is_on| must_export_switch(&world.rows, is_on).unwrap());

    for (first_level, exported) in [(LEVEL_OF_0_6 - 1, [true, true]), (LEVEL_OF_0_6, [true, false])] {
        let mut world = World::without_account(first_level);
        assert_eq!(list_exported(&world), [false, false]);

        world.upgrade(LEVEL);
        assert_eq!(list_exported(&world), exported);
    }
}
