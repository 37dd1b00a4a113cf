//! Counts the commands that meet the most rows, and every step of the work that they leave to the leader.

use super::assert_bounded;
use super::ballast::{
    self, FOLDER, Kind, ROBOT, ROTATING, WORLD, client, everybody, find_provider, id, name,
};
use super::trial::{Trial, command};
use crate::directory::{self, DirectoryCommand, GroupChanges, Provision};
use crate::federation::{FederationCommand, ProtocolChanges, ProviderChanges, identity};
use crate::group::GroupCommand;
use crate::import::ImportCommand;
use crate::ldap::LdapChanges;
use crate::offboarding::OffboardingCommand;
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::client::ClientSetting;
use crate::openid::options::ClientOption;
use crate::provisioning::ProvisioningCommand;
use crate::settings::{Registration, SettingsChanges};
use crate::sign_in::SignInSetting;
use crate::tests::properties::resources;
use crate::{Action, Actor, ApiKeyId, Command, PasswordHash, Principal, ProvisioningId, UserId};

pub(super) struct Case {
    preparation: Vec<Command>,
    pub(super) command: Command,
}

pub(super) fn list_cases() -> impl Iterator<Item = Case> {
    [
        about_grants(),
        about_applications(),
        about_provisioning(),
        about_sources(),
        about_principals(),
        about_subjects(),
        about_resources(),
    ]
    .into_iter()
    .flatten()
}

pub(super) fn remove_identity() -> Action {
    let stage = &WORLD.stage;
    let trial = Trial::on_stage(&WORLD.small);
    let (identity, provider) =
        identity::of_user(&trial.rows(), stage.account, stage.employee).unwrap().remove(0);
    Action::Federation(FederationCommand::RemoveIdentity {
        user: stage.employee,
        provider: provider.id,
        identity: identity.id,
    })
}

fn by(actor: &Actor, action: Action) -> Case {
    Case { preparation: Vec::new(), command: command(actor, action) }
}

fn by_administrator(action: Action) -> Case {
    by(&WORLD.stage.administrator, action)
}

fn about_grants() -> Vec<Case> {
    let stage = &WORLD.stage;
    let group = stage.group;
    let provision = |provision| by(&stage.scim, Action::Directory(DirectoryCommand::Provision(provision)));
    let changes = GroupChanges { clear: true, ..GroupChanges::default() };
    vec![
        by_administrator(Action::Group(GroupCommand::Delete { group })),
        by_administrator(Action::Group(GroupCommand::SetMembers { group, members: Vec::new() })),
        by_administrator(Action::DeleteRole { role: everybody() }),
        by(
            &stage.desk,
            Action::Group(GroupCommand::AddMember { group, member: Principal::User(stage.employee) }),
        ),
        provision(Provision::UpdateGroup { group: stage.scim_group, changes }),
        provision(Provision::DeleteGroup { group: stage.scim_group }),
    ]
}

fn about_applications() -> Vec<Case> {
    let update = |id, setting| OpenIdCommand::UpdateClient { client: client(id), settings: vec![setting] };
    let nobody = AccessChanges { groups: Some(Vec::new()), ..AccessChanges::default() };
    let posix = LdapChanges { has_posix: Some(true) };
    let commands = [
        OpenIdCommand::DeleteClient { client: client("mail") },
        OpenIdCommand::DeleteClient { client: client("portal") },
        OpenIdCommand::Withdraw { user: WORLD.stage.employee, client: client("portal") },
        update("portal", ClientSetting::IsEnabled(false)),
        update("portal", ClientSetting::Option(ClientOption::Access(Some(nobody)))),
        update("mail", ClientSetting::Option(ClientOption::Ldap(Some(posix)))),
    ];
    commands.map(Action::OpenId).map(by_administrator).into()
}

fn about_provisioning() -> Vec<Case> {
    let crm = || client("crm");
    let user = UserId::new(id(Kind::User, 0));
    vec![
        by_administrator(ballast::provision(
            ProvisioningId::new(id(Kind::New, 0)),
            "https://other.example/scim",
        )),
        by_administrator(Action::Provisioning(ProvisioningCommand::Delete { client: crm() })),
        by_administrator(Action::Provisioning(ProvisioningCommand::Sync { client: crm() })),
        by_administrator(Action::Provisioning(ProvisioningCommand::ForgetUser { client: crm(), user })),
        by_administrator(Action::OpenId(OpenIdCommand::DeleteClient { client: crm() })),
        by(&Actor::System, ballast::link_user(WORLD.stage.employee)),
        by(&Actor::System, Action::Provisioning(ProvisioningCommand::Notify { client: crm() })),
    ]
}

fn about_sources() -> Vec<Case> {
    let stage = &WORLD.stage;
    let provider = |id| find_provider(&stage.rows, stage, id).reference();
    let disable = ProviderChanges { is_enabled: Some(false), ..ProviderChanges::default() };
    let ldap = directory::ldap::LdapChanges { migrates_passwords: Some(false), ..Default::default() };
    let end_migration =
        ProviderChanges { protocol: Some(ProtocolChanges::Ldap(ldap)), ..ProviderChanges::default() };
    let directory = directory::list(&stage.rows, stage.account).unwrap()[0].value.id;
    vec![
        by_administrator(Action::Federation(FederationCommand::update_provider(
            provider("sso"),
            disable,
            None,
        ))),
        by_administrator(Action::Federation(FederationCommand::DeleteProvider { provider: provider("sso") })),
        by_administrator(Action::Federation(FederationCommand::DeleteProvider { provider: provider("ad") })),
        by_administrator(Action::Directory(DirectoryCommand::Delete { directory })),
        by_administrator(remove_identity()),
        by_administrator(Action::Federation(FederationCommand::update_provider(
            provider("ad"),
            end_migration,
            None,
        ))),
        by(&Actor::System, Action::Import(ImportCommand::Upkeep)),
    ]
}

fn about_principals() -> Vec<Case> {
    let stage = &WORLD.stage;
    let password = PasswordHash::new("second".to_owned());
    let registration = Some(Registration::Open { roles: Vec::new() });
    let ask_for_approval = [
        Action::ChangeSettings(SettingsChanges { registration, ..SettingsChanges::default() }),
        Action::ChangeSignIn(vec![SignInSetting::NeedsApproval(true)]),
    ];
    vec![
        by(&stage.desk, Action::SetPassword { user: stage.employee, password, history: 0 }),
        by_administrator(Action::EndSessions { principal: Principal::User(stage.employee), except: None }),
        by_administrator(Action::EndSessions { principal: Principal::Service(ROBOT), except: None }),
        by_administrator(Action::AddApiKey { service: ROBOT, key: ballast::new_api_key(id(Kind::New, 0)) }),
        by_administrator(Action::DeleteServiceAccount { service: ROBOT }),
        by_administrator(Action::DeleteUser { user: stage.employee }),
        by(&Actor::System, Action::DeleteUser { user: UserId::new(id(Kind::User, 0)) }),
        Case {
            preparation: vec![command(&stage.administrator, Action::DeleteUser { user: stage.employee })],
            ..by(
                &Actor::System,
                Action::Offboarding(OffboardingCommand::Reconcile { users: vec![stage.employee] }),
            )
        },
        by(&Actor::System, Action::DeleteUser { user: stage.root }),
        Case {
            preparation: ask_for_approval.map(|action| command(&Actor::System, action)).into(),
            ..by(&Actor::Anonymous, Action::Register(ballast::new_user(id(Kind::New, 0), "newcomer")))
        },
    ]
}

fn about_subjects() -> Vec<Case> {
    let holder = Actor::KeyHolder(ballast::holder_key());
    let key = ApiKeyId::new(id(Kind::New, 0));
    let add_key = Action::AddSubjectKey { user: name(ROTATING), key: ballast::new_subject_key(*key.uuid()) };
    let strict =
        Action::ChangeSettings(SettingsChanges { strict_users: Some(true), ..SettingsChanges::default() });

    let with_key = |action| Case {
        preparation: vec![command(&holder, add_key.clone()), command(&holder, strict.clone())],
        ..by(&holder, action)
    };
    vec![
        by(&holder, add_key.clone()),
        by(&holder, Action::RemoveMember { user: name("subject-0"), role: everybody() }),
        with_key(Action::AddMember { user: name(ROTATING), role: everybody() }),
        with_key(Action::RevokeSubjectKey { user: name(ROTATING), key }),
        with_key(Action::ShortenSubjectKey {
            user: name(ROTATING),
            key,
            end: WORLD.stage.at.plus(ballast::MONTH),
        }),
    ]
}

fn about_resources() -> Vec<Case> {
    let actions = [
        resources::set(FOLDER, &["drive/1"]),
        resources::set("record/new", &[FOLDER]),
        resources::set("record/0", &["folder/other"]),
        resources::delete("record/0"),
        resources::delete_with_bindings("record/0"),
    ];
    actions.map(by_administrator).into()
}

fn check(cases: Vec<Case>) {
    for case in cases {
        let [(small, small_steps), (large, large_steps)] = [&WORLD.small, &WORLD.large].map(|ballast| {
            let mut trial = Trial::on_stage(ballast);
            for command in &case.preparation {
                assert_eq!(trial.count(command).0.err(), None, "{command:?}");
            }

            let (result, count) = trial.count(&case.command);
            assert_eq!(result.err(), None, "{:?}", case.command);
            (count, trial.drain())
        });

        let what = format!("{:?}", case.command.action);
        assert_bounded(&what, small, large);
        for (job, large) in large_steps {
            assert_bounded(&format!("`{job}` after {what}"), small_steps[&job], large);
        }
    }
}

#[test]
fn groups_and_roles_go_in_pages() {
    check(about_grants());
}

#[test]
fn applications_change_in_pages() {
    check(about_applications());
}

#[test]
fn links_go_in_pages() {
    check(about_provisioning());
}

#[test]
fn providers_directories_and_imports_go_in_pages() {
    check(about_sources());
}

#[test]
fn principals_and_accounts_go_in_pages() {
    check(about_principals());
}

#[test]
fn subjects_may_rotate_their_keys() {
    check(about_subjects());
}

#[test]
fn a_large_folder_moves_without_its_records() {
    check(about_resources());
}
