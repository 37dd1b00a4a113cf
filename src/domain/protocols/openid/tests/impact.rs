//! Tests whose sessions a change puts under review. Too few would let a session return; too many start a needless sweep.

use super::*;
use crate::binding::{BindingKey, Grantee, Target};
use crate::federation::Protocol;
use crate::group::{GroupCommand, NewGroup};
use crate::openid::access::AccessChanges;
use crate::openid::keycloak::KeycloakSetting;
use crate::openid::options::ClientOption;
use crate::openid::revocation::describe_impact;
use crate::openid::settings::OpenIdSettings;
use crate::organization::access::Mode;
use crate::role::NewRole;
use crate::{GroupId, RoleName};

const TEAM: GroupId = GroupId::new(Uuid::from_u128(1));
const ANN: Principal = Principal::User(UserId::new(Uuid::from_u128(2)));

fn id(text: &str) -> ClientId {
    ClientId::parse(text).unwrap()
}

fn role(name: &str) -> RoleName {
    RoleName::parse(name).unwrap()
}

fn binding(name: &str, on: Target) -> BindingKey {
    BindingKey { grantee: Grantee::Group(TEAM), on, role: role(name) }
}

/// `orders` and `api` admit the role `clerk`, and `open` admits everybody. Ann is in a team that has no rights.
fn restricted() -> World {
    let access = AccessChanges { roles: Some(vec![role("clerk")]), ..AccessChanges::default() };
    let rule = ClientSetting::Option(ClientOption::Access(Some(access)));
    let mut world = World::new(Vec::new());
    for name in ["clerk", "other"].map(role) {
        world.act(Action::CreateRole(NewRole { name, description: None, permissions: [].into() }));
    }
    world.configure("orders", rule.clone());
    world.add_client("api", vec![rule]);
    world.add_client("open", Vec::new());

    let team = NewGroup { id: TEAM, name: Label::parse("Team").unwrap(), description: None };
    world.act(Action::Group(GroupCommand::Create(team)));
    world.act(Action::Group(GroupCommand::AddMember { group: TEAM, member: ANN }));
    world.sign_in(2, 1);
    world
}

impl World {
    fn add_client(&mut self, name: &str, settings: Vec<ClientSetting>) {
        self.system(OpenIdCommand::CreateClient(NewClient { id: id(name), ..new_client(settings) })).unwrap();
    }

    fn configure(&mut self, name: &str, setting: ClientSetting) {
        self.system(OpenIdCommand::UpdateClient { client: id(name), settings: vec![setting] }).unwrap();
    }

    fn admit_tenants(&mut self, tenants: &[&str]) {
        let mut provider = crate::tests::golden::federation::provider();
        let Protocol::OAuth(oauth) = &mut provider.protocol else { unreachable!() };
        oauth.tenants = labels(tenants);

        tables::PROVIDER.put(&mut self.rows, account(), provider.id.as_str().as_bytes(), &provider).unwrap();
    }

    /// Who loses and who gains by the change. Its reversal must have the opposite effect.
    #[track_caller]
    fn assert_impact(mut self, [losses, gains]: [&str; 2], change: impl FnOnce(&mut Self)) {
        let before = self.rows.clone();
        change(&mut self);

        assert_eq!(describe_impact([&before, &self.rows], account()), [losses, gains]);
        assert_eq!(describe_impact([&self.rows, &before], account()), [gains, losses]);
    }

    fn find_impact(mut self, action: Action) -> [&'static str; 2] {
        let before = self.rows.clone();
        self.act(action);
        describe_impact([&before, &self.rows], account())
    }
}

#[test]
fn a_setting_concerns_many_only_if_it_decides_who_is_admitted() {
    let resources = ClientSetting::Resources(labels(&["https://api.example"]));
    let audiences = ClientOption::Keycloak(KeycloakSetting::Audiences(labels(&["api"])));

    for (client, setting, losses) in [
        ("orders", ClientSetting::Name(Label::parse("Shop").unwrap()), "nobody"),
        ("orders", ClientSetting::AsksConsent(true), "many"),
        ("orders", ClientSetting::Option(audiences), "many"),
        ("orders", ClientSetting::Option(ClientOption::Organizations(Mode::Optional)), "nobody"),
        ("orders", ClientSetting::Option(ClientOption::Organizations(Mode::Required)), "many"),
        ("api", resources.clone(), "many"),
        ("open", resources, "nobody"),
    ] {
        restricted().assert_impact([losses, "nobody"], |world| world.configure(client, setting));
    }
}

#[test]
fn a_new_or_deleted_client_concerns_others_only_as_their_audience() {
    let required = ClientSetting::Option(ClientOption::Organizations(Mode::Required));
    restricted().assert_impact(["nobody"; 2], |world| world.add_client("new", vec![required]));

    for (has_format, gains) in [(false, "nobody"), (true, "many")] {
        let mut world = restricted();
        world.configure("orders", ClientSetting::Option(ClientOption::KeycloakFormat(has_format)));

        let delete = Action::OpenId(OpenIdCommand::DeleteClient { client: id("api") });
        assert_eq!(world.find_impact(delete), ["nobody", gains]);
    }
}

#[test]
fn a_consent_or_a_service_account_concerns_one_principal() {
    restricted().assert_impact(["nobody", "some"], |world| {
        let (client_name, scopes) = (Label::parse("Orders").unwrap(), labels(&["openid"]));
        let give =
            OpenIdCommand::GiveConsent { client: orders(), client_name, scopes, resources: Vec::new() };
        world.by(2, 1, give).unwrap();
    });

    restricted().assert_impact(["nobody", "some"], |world| {
        let mut client = client::find(&world.rows, account(), &orders()).unwrap().unwrap().value;
        client.acts_as = Some(ServiceId::new(Uuid::from_u128(1)));
        tables::OPENID_CLIENT.put(&mut world.rows, account(), b"orders", &client).unwrap();
    });
}

#[test]
fn the_first_host_for_metadata_documents_admits_many() {
    restricted().assert_impact(["nobody", "many"], |world| {
        let settings = OpenIdSettings { document_hosts: labels(&["*"]), ..OpenIdSettings::default() };
        tables::OPENID_SETTINGS.put(&mut world.rows, account(), &[], &settings).unwrap();
    });
}

#[test]
fn a_role_of_a_group_concerns_many_only_if_a_rule_names_it_and_it_holds_everywhere() {
    for (key, gains) in [
        (binding("clerk", Target::all()), "many"),
        (binding("clerk", Target::resource("document", "1").unwrap()), "nobody"),
        (binding("other", Target::all()), "nobody"),
    ] {
        restricted().assert_impact(["nobody", gains], |world| world.act(key.create(None).unwrap()));
    }
}

#[test]
fn a_member_is_reviewed_although_her_group_loses_its_rights_in_the_same_command() {
    let key = binding("other", Target::all());
    let mut world = restricted();
    world.act(key.clone().create(None).unwrap());

    let leave = Action::Group(GroupCommand::RemoveMember { group: TEAM, member: ANN });
    assert_eq!(world.find_impact(Action::Transaction(vec![leave, key.delete()])), ["some", "nobody"]);
}

#[test]
fn a_large_group_without_rights_is_deleted_without_a_sweep() {
    crate::purge::lower_limits(0);

    assert_eq!(restricted().find_impact(Action::Group(GroupCommand::Delete { group: TEAM })), ["nobody"; 2]);
}

#[test]
fn only_a_tenant_that_entra_did_not_admit_before_concerns_anybody() {
    for (tenants, gains) in [(["b", "a"].as_slice(), "nobody"), (&["a", "b", "c"], "many"), (&["*"], "many")]
    {
        let mut world = restricted();
        world.admit_tenants(&["a", "b"]);

        world.assert_impact(["nobody", gains], |world| world.admit_tenants(tenants));
    }
}
