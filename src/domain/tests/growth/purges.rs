//! Tests each kind of purge: the effect holds at once, a successor inherits nothing, and the rows are gone in the end.

use std::collections::BTreeSet;

use super::ballast::{
    self, IMPORT, Kind, MONTH, ROBOT, SMALL, WORLD, client, everybody, hash_of, id, invitation_id, label,
    name,
};
use super::heavy::remove_identity;
use super::trial::Trial;
use crate::binding::{self, Grantee};
use crate::import::{self, ImportCommand};
use crate::ldap::app_password::{self, NewAppPassword};
use crate::ldap::{LdapChanges, LdapCommand};
use crate::mail::invitation;
use crate::mail::link::LinkCommand;
use crate::openid::OpenIdCommand;
use crate::openid::client::ClientSetting;
use crate::openid::options::ClientOption;
use crate::openid::session::Redemption;
use crate::role::NewRole;
use crate::rows::tables;
use crate::service::{self, MAX_LIVE_KEYS, NewServiceAccount};
use crate::session::{self, Grant, NewRefresh, NewSession, Proof, TokenProfile};
use crate::{
    AccountId, Action, Actor, AppPasswordId, Email, Principal, Rejection, SessionId, UserId, purge, user,
};

/// The number of the user whose rows the first page does not reach.
const LAST: usize = SMALL - 1;

fn account() -> AccountId {
    WORLD.stage.account
}

impl Trial<'_> {
    fn administer(&mut self, action: Action) {
        self.run(&WORLD.stage.administrator, action).unwrap();
    }

    fn is_live(&self, kind: Kind, n: usize) -> bool {
        session::live(&self.rows(), account(), SessionId::new(id(kind, n)), self.at).is_ok()
    }

    fn finish_purge(&mut self) {
        assert!(purge::has_tasks(&self.rows(), account()));
        self.drain();
        assert!(!purge::is_pending(&self.rows(), account()));
    }

    /// Signs the employee in, and returns the browser's session.
    fn sign_in(&mut self) -> SessionId {
        let user = WORLD.stage.employee;
        let revision = user::find_password(&self.rows(), account(), user).unwrap().unwrap().revision;
        let browser = id(Kind::New, 0);
        let new = NewSession {
            id: SessionId::new(browser),
            proof: Proof::Password { user, revision },
            refresh: NewRefresh::Fixed(hash_of(browser)),
            lifetime: MONTH,
            grant: Grant { profile: TokenProfile::Browser, ..Grant::native(MONTH) },
        };
        self.run(&Actor::Anonymous, Action::OpenSession(new)).unwrap();
        SessionId::new(browser)
    }
}

#[test]
fn app_passwords_end_with_ldap_and_do_not_return_with_it() {
    let mut trial = Trial::on_stage(&WORLD.small);
    let user = UserId::new(id(Kind::User, LAST));
    let has_password = |trial: &Trial<'_>| {
        let found =
            app_password::find(&trial.rows(), account(), user, AppPasswordId::new(*user.uuid())).unwrap();
        assert_eq!(
            app_password::list(&trial.rows(), account(), user).unwrap(),
            Vec::from_iter(found.clone())
        );
        found.is_some()
    };
    assert!(has_password(&trial));

    for ldap in [None, Some(LdapChanges::default())] {
        let settings = vec![ClientSetting::Option(ClientOption::Ldap(ldap))];
        trial.administer(Action::OpenId(OpenIdCommand::UpdateClient { client: client("mail"), settings }));
        assert!(!has_password(&trial));
    }

    let employee = WORLD.stage.employee;
    let by = Actor::SignedIn { principal: Principal::User(employee), session: trial.sign_in() };
    let create = Action::Ldap(LdapCommand::CreateAppPassword(NewAppPassword {
        user: employee,
        id: AppPasswordId::new(id(Kind::New, 1)),
        client: client("mail"),
        label: label("Phone"),
        hash: hash_of(id(Kind::New, 1)),
    }));
    assert_eq!(trial.run(&by, create.clone()), Err(Rejection::RevocationPending));

    trial.finish_purge();
    let left = tables::APP_PASSWORD.scan(&trial.rows(), account(), &[], None, usize::MAX).unwrap();
    assert!(!left.is_empty() && left.iter().all(|(_, row)| row.value.client != client("mail")));
    trial.run(&by, create).unwrap();
}

#[test]
fn many_sessions_of_a_user_end_at_once_but_not_the_next_one() {
    let withdraw = OpenIdCommand::Withdraw { user: WORLD.stage.employee, client: client("portal") };
    for action in [Action::OpenId(withdraw), remove_identity()] {
        let mut trial = Trial::on_stage(&WORLD.small);
        let browser = trial.sign_in();
        assert!(trial.is_live(Kind::EmployeeSession, LAST));

        trial.administer(action);
        let redemption = Redemption {
            session: SessionId::new(id(Kind::New, 1)),
            client: client("portal"),
            browser,
            redirect_uri: None,
            scopes: Vec::new(),
            resources: Vec::new(),
            expires_at: trial.at,
            key: None,
            refresh: NewRefresh::None,
            lifetime: MONTH,
            access: MONTH,
        };
        trial.run(&Actor::System, Action::OpenId(OpenIdCommand::RedeemCode(redemption))).unwrap();

        let check = |trial: &Trial<'_>| {
            assert!((0..SMALL).all(|n| !trial.is_live(Kind::EmployeeSession, n)));
            let last = SessionId::new(id(Kind::EmployeeSession, LAST));
            let last = session::find(&trial.rows(), account(), last).unwrap().unwrap().value;
            assert!(session::has_ended(&trial.rows(), account(), &last).unwrap());
            assert!(
                trial.is_live(Kind::New, 0)
                    && trial.is_live(Kind::New, 1)
                    && trial.is_live(Kind::Session, LAST)
            );
        };
        check(&trial);
        trial.finish_purge();
        check(&trial);

        let of_employee = WORLD.stage.employee.uuid().as_bytes();
        assert_eq!(tables::LOGOUT_TARGET.count(&trial.rows(), account(), of_employee, 1), 0);
    }
}

#[test]
fn a_new_url_inherits_no_links() {
    let mut trial = Trial::on_stage(&WORLD.small);
    let new = crate::ProvisioningId::new(id(Kind::New, 0));
    trial.administer(ballast::provision(new, "https://other.example/scim"));
    let user = UserId::new(id(Kind::User, LAST));
    assert!(crate::provisioning::links_of_user(&trial.rows(), account(), user).unwrap().is_empty());

    trial.finish_purge();
    let rows = trial.rows();
    let left = [
        tables::USER_LINK.count(&rows, account(), &[], 1),
        tables::LINK_REMOTE_ID.count(&rows, account(), &[], 1),
        tables::LINK_WAITING.count(&rows, account(), &[], 1),
    ];
    assert_eq!(left, [0; 3]);
}

#[test]
fn logouts_do_not_wait_for_hidden_rows() {
    let mut trial = Trial::on_stage(&WORLD.small);
    trial.administer(Action::DeleteRole { role: everybody() });
    trial.administer(remove_identity());

    while purge::has_tasks(&trial.rows(), account()) {
        trial.run(&Actor::System, Action::Purge(purge::PurgeCommand::Continue)).unwrap();
    }
    assert!(purge::is_pending(&trial.rows(), account()));
}

#[test]
fn a_deleted_service_account_loses_its_valid_keys_first() {
    let mut trial = Trial::on_stage(&WORLD.small);
    let add_key = |n| Action::AddApiKey { service: ROBOT, key: ballast::new_api_key(id(Kind::New, n)) };
    for n in 0..MAX_LIVE_KEYS {
        trial.administer(add_key(n));
    }
    let one_more = trial.run(&WORLD.stage.administrator, add_key(MAX_LIVE_KEYS));
    assert!(matches!(one_more, Err(Rejection::LimitReached { .. })), "{one_more:?}");

    trial.administer(Action::DeleteServiceAccount { service: ROBOT });
    let left = service::list_keys(&trial.rows(), account(), ROBOT).unwrap();
    assert!(!left.is_empty() && left.iter().all(|key| !key.value.is_good(trial.at)));

    let key = ballast::new_api_key(id(Kind::New, 0));
    let again = NewServiceAccount { id: ROBOT, name: name("ballast"), roles: Vec::new(), key, client: None };
    assert_eq!(trial.run(&Actor::System, Action::CreateServiceAccount(again)), Err(Rejection::IdTaken));

    trial.finish_purge();
    assert_eq!(service::list_keys(&trial.rows(), account(), ROBOT), Ok(Vec::new()));
    assert_eq!(service::find_key(&trial.rows(), account(), &hash_of(id(Kind::RobotKey, LAST))), Ok(None));
}

#[test]
fn only_new_invitations_give_a_role_that_is_created_again() {
    let mut trial = Trial::on_stage(&WORLD.small);
    trial.administer(Action::DeleteRole { role: everybody() });
    trial.administer(Action::CreateRole(NewRole {
        name: everybody(),
        description: None,
        permissions: [].into(),
    }));
    let emails = vec![Email::parse("new@ballast").unwrap()];
    trial.administer(Action::Link(LinkCommand::Invite { emails, roles: vec![everybody()], language: None }));

    let check = |trial: &Trial<'_>| {
        let old = invitation::find(&trial.rows(), account(), invitation_id(LAST), trial.at).unwrap().unwrap();
        assert!(old.roles.is_empty());
        assert_eq!(invitation::count_with_role(&trial.rows(), account(), &everybody()), Ok(1));
        assert_eq!(invitation::left_today(&trial.rows(), account(), trial.at), Ok(invitation::MAX_A_DAY - 1));
    };
    check(&trial);
    trial.finish_purge();
    check(&trial);
}

#[test]
fn the_report_of_an_expired_import_goes_later() {
    let mut trial = Trial::on_stage(&WORLD.small);
    trial.run(&Actor::System, Action::Import(ImportCommand::Upkeep)).unwrap();
    assert_eq!(import::find(&trial.rows(), account(), IMPORT), Ok(None));

    trial.finish_purge();
    assert_eq!(tables::IMPORT_LINE.count(&trial.rows(), account(), &[], 1), 0);
}

#[test]
fn many_bindings_are_found_through_the_other_index() {
    let trial = Trial::on_stage(&WORLD.small);
    let owner = Grantee::Principal(Principal::User(WORLD.stage.employee));
    assert_eq!(binding::roles_anywhere(&trial.rows(), account(), owner), Ok(BTreeSet::from([everybody()])));
}
