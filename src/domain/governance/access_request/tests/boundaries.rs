//! Tests requests and activations where they meet other features.

use super::*;
use crate::effective::{Audience, Entitlement, PathGoal, Tracer};
use crate::end_date::Asserted;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::secret::{ClientSecretId, NewClientSecret};
use crate::openid::session::{CODE_LIFETIME, Redemption};
use crate::openid::{OpenIdCommand, api_access};
use crate::role::RoleChanges;
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::TokenProfile;
use crate::sign_in::{self, SignInSetting};
use crate::user::PasswordlessUser;
use crate::{ApiKeyId, ServiceId, UserName};

const FRESH: Uuid = Uuid::from_u128(0x100);
const HASH: SecretHash = SecretHash::new([0xee; 32]);

impl World {
    /// Hank manages the wiki, and also holds this permission.
    fn with_manager(held: &str) -> Self {
        let mut world = Self::new();
        let changes =
            RoleChanges { add: [Permission::parse(held).unwrap()].into(), ..RoleChanges::default() };
        world.run(Action::UpdateRole { role: role("desk"), changes });
        world.run(with_approval(WIKI));
        world.run(manage(&[WIKI]));
        world
    }

    /// The token of [`chat`] for the user.
    fn delegate(&mut self, who: UserId) -> Actor {
        let principal = Principal::User(who);
        let [browser, session] = [1, 2].map(|n| SessionId::new(Uuid::from_u64_pair(n, self.now.0)));
        let revision = user::find_password(&self.rows, acme(), who).unwrap().unwrap().revision;
        self.sessions += 1;
        let new = NewSession {
            id: browser,
            proof: Proof::Password { user: who, revision },
            refresh: NewRefresh::Fixed(SecretHash::new([self.sessions; 32])),
            lifetime: HOUR,
            grant: Grant { profile: TokenProfile::Browser, ..Grant::native(HOUR) },
        };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();

        let scopes = vec![Label::parse(api_access::SCOPE).unwrap()];
        let consent = OpenIdCommand::GiveConsent {
            client: chat(),
            client_name: Label::parse("Chat").unwrap(),
            scopes: scopes.clone(),
            resources: Vec::new(),
        };
        self.execute(Actor::SignedIn { principal, session: browser }, Action::OpenId(consent)).unwrap();
        self.run(Action::OpenId(OpenIdCommand::RedeemCode(Redemption {
            session,
            client: chat(),
            browser,
            redirect_uri: None,
            scopes,
            resources: Vec::new(),
            expires_at: self.now.plus(CODE_LIFETIME),
            key: None,
            refresh: NewRefresh::None,
            lifetime: HOUR,
            access: HOUR,
        })));
        Actor::SignedIn { principal, session }
    }
}

fn chat() -> ClientId {
    ClientId::parse("chat").unwrap()
}

fn approval(request: RequestRef) -> Action {
    Action::AccessRequest(Approve { request, duration: None, comment: String::new() })
}

fn bind(group: GroupId, name: &str) -> Action {
    BindingKey { grantee: Grantee::Group(group), on: Target::all(), role: role(name) }.create(None).unwrap()
}

#[test]
fn a_service_account_approves_for_all_but_the_author_of_its_key() {
    let mut world = World::with_manager("iam:service-accounts:write");
    let id = ServiceId::new(FRESH);
    let key = NewApiKey { id: ApiKeyId::new(FRESH), hash: HASH, label: None, lifetime: DAY };
    let name = UserName::parse("approver").unwrap();
    let new = NewServiceAccount { id, name, roles: vec![role("desk")], key, client: None };
    world.send(HANK, Action::CreateServiceAccount(new)).unwrap();

    let session = SessionId::new(FRESH);
    let proof = Proof::ApiKey { hash: HASH };
    let new = NewSession {
        id: session,
        proof,
        refresh: NewRefresh::None,
        lifetime: HOUR,
        grant: Grant::native(HOUR),
    };
    world.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();

    for (requester, expected) in [(HANK, Err(decision::dependent_approver())), (ANN, Ok(Reply::Done))] {
        let request = world.request(requester, WIKI).unwrap();
        let by = Actor::SignedIn { principal: Principal::Service(id), session };
        assert_eq!(world.execute(by, approval(request)), expected);
    }
}

#[test]
fn the_key_of_a_holder_of_everything_approves_her_request_only_if_nobody_else_can() {
    for has_manager in [true, false] {
        let mut world = World::new();
        world.run(with_approval(WIKI));
        if has_manager {
            world.run(manage(&[WIKI]));
        }
        let id = ServiceId::new(FRESH);
        let key = NewApiKey { id: ApiKeyId::new(FRESH), hash: HASH, label: None, lifetime: DAY };
        let name = UserName::parse("approver").unwrap();
        let new = NewServiceAccount { id, name, roles: vec![role("owner")], key, client: None };
        world.send(ROOT, Action::CreateServiceAccount(new)).unwrap();

        let session = SessionId::new(FRESH);
        let proof = Proof::ApiKey { hash: HASH };
        let new = NewSession {
            id: session,
            proof,
            refresh: NewRefresh::None,
            lifetime: HOUR,
            grant: Grant::native(HOUR),
        };
        world.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
        let by = Actor::SignedIn { principal: Principal::Service(id), session };

        let own = world.request(ROOT, WIKI).unwrap();
        let expected = if has_manager { Err(decision::dependent_approver()) } else { Ok(Reply::Done) };
        assert_eq!(world.execute(by.clone(), approval(own)), expected);

        let other = world.request(ANN, WIKI).unwrap();
        world.execute(by, approval(other)).unwrap();
        assert_eq!(
            [own, other].map(|one| is_self_decided(&world.rows, acme(), one.id)),
            [!has_manager, false]
        );
    }
}

#[test]
fn a_delegated_token_approves_neither_for_its_user_nor_for_the_author_of_its_client() {
    let mut world = World::with_manager("iam:clients:write");
    let new = NewClient {
        id: chat(),
        client_type: ClientType::Confidential,
        settings: vec![ClientSetting::Name(Label::parse("Chat").unwrap())],
        secret: None,
    };
    world.run(Action::OpenId(OpenIdCommand::CreateClient(new)));
    let secret = NewClientSecret { id: ClientSecretId(FRESH), hash: HASH };
    world.send(HANK, Action::OpenId(OpenIdCommand::AddSecret { client: chat(), secret })).unwrap();

    // A grant in person keeps Hank's secret.
    let limit = ClientOption::ApiUser(Some(vec![Permission::parse("*").unwrap()]));
    let widen = OpenIdCommand::UpdateClient { client: chat(), settings: vec![ClientSetting::Option(limit)] };
    world.send(ROOT, Action::OpenId(widen)).unwrap();
    world.run(Action::AssignRole { principal: MEMBER, role: role("desk") });

    let by = world.delegate(ANN);
    for (requester, expected) in [(ANN, decision::own_request()), (HANK, decision::dependent_approver())] {
        let request = world.request(requester, WIKI).unwrap();
        assert_eq!(world.execute(by.clone(), approval(request)), Err(expected));
    }
    let request = world.request(ROOT, WIKI).unwrap();
    assert_eq!(world.execute(by, approval(request)), Ok(Reply::Done));
}

#[test]
fn whoever_chose_the_requesters_address_approves_no_administrative_group() {
    for is_administrative in [false, true] {
        let mut world = World::with_manager("iam:users:invite");
        if is_administrative {
            world.run(bind(WIKI, "desk"));
        }

        // This records the same author as an invitation does.
        let NewUser { id, name, email, first_name, last_name, roles, .. } = new_user(UserId::new(FRESH));
        let second = PasswordlessUser { id, name, email, first_name, last_name, roles };
        world.send(HANK, Action::User(user::UserCommand::CreatePasswordless(second))).unwrap();
        let request = RequestRef { id: AccessRequestId::new(FRESH), user: id, group: WIKI };
        world.run(Action::AccessRequest(Create { request, reason: "Mine".to_owned(), duration: HOUR }));

        assert_eq!(world.approve(HANK, request).is_err(), is_administrative);
        assert_eq!(world.approve(ROOT, request).is_ok(), is_administrative);
    }
}

#[test]
fn mfa_for_a_role_is_required_of_those_who_can_activate_it() {
    let mut world = World::new();
    let ann = user::find(&world.rows, acme(), ANN).unwrap().unwrap().value;
    world.run(Action::ChangeSignIn(vec![SignInSetting::Demand {
        roles: vec![role("owner")],
        grace: Lifetime(0),
    }]));

    for (change, is_required) in
        [(with_approval(ADMINS), false), (just_in_time(ADMINS, STAFF), true), (leave(TEAM), false)]
    {
        world.run(change);
        assert_eq!(sign_in::demanded_from(&world.rows, acme(), &ann).unwrap().is_some(), is_required);
    }
}

#[test]
fn a_token_with_an_activated_role_ends_with_the_eligibility() {
    let mut world = World::new();
    let soon = world.now.plus(settings::MIN_DURATION);
    let later = soon.plus(settings::MIN_DURATION);
    let client = chat();
    let asserted = Asserted::Tokens { client: &client, resources: &[], scopes: &["roles"] };
    world.run(just_in_time(ADMINS, STAFF));
    world.request(ANN, ADMINS).unwrap();

    world.run(join(TEAM, Some(soon)));
    assert_eq!(asserted.cap(&world.rows, acme(), &MEMBER, later), Ok(soon));
    world.run(join(STAFF, None));
    assert_eq!(asserted.cap(&world.rows, acme(), &MEMBER, later), Ok(later));
}

#[test]
fn a_loss_ends_only_the_activations_that_depend_on_it() {
    for [inherited, direct] in [[ADMINS, WIKI], [WIKI, ADMINS]] {
        let mut world = World::new();
        for (activated, eligible) in [(inherited, STAFF), (direct, TEAM)] {
            world.run(just_in_time(activated, eligible));
            world.request(ANN, activated).unwrap();
        }

        world.run(join(STAFF, None));
        world.run(leave(STAFF));
        assert!(world.is_in(inherited) && world.is_in(direct));
        world.run(Action::Group(GroupCommand::RemoveGroup { group: STAFF, member: TEAM }));
        assert!(!world.is_in(inherited) && world.is_in(direct));
    }
}

#[test]
fn a_service_account_in_an_eligible_group_is_no_administrator() {
    let mut world = World::new();
    let id = ServiceId::new(FRESH);
    let key = NewApiKey { id: ApiKeyId::new(FRESH), hash: HASH, label: None, lifetime: DAY };
    let name = UserName::parse("robot").unwrap();
    world.run(Action::CreateServiceAccount(NewServiceAccount {
        id,
        name,
        roles: Vec::new(),
        key,
        client: None,
    }));

    let member = Principal::Service(id);
    world.run(Action::Group(GroupCommand::AddMember { group: TEAM, member }));
    world.run(just_in_time(ADMINS, STAFF));
    assert_eq!(effective::has_administrative_rights(&world.rows, acme(), &member), Ok(false));
}

#[test]
fn a_path_leads_through_the_eligibility_until_the_group_is_activated() {
    let list_steps = |world: &World| -> Vec<(Entitlement, bool)> {
        let goal = PathGoal::Audience(Audience::Of(Entitlement::Group(WIKI)));
        let tracer = Tracer::with_eligible(&world.rows, acme(), ANN).unwrap();
        let paths = tracer.list_paths(&goal, &mut 99).unwrap().unwrap();
        paths.into_iter().flatten().map(|step| (step.to, step.is_eligible)).collect()
    };
    let mut world = World::new();

    world.run(just_in_time(WIKI, STAFF));
    assert_eq!(list_steps(&world), [TEAM, STAFF, WIKI].map(|id| (Entitlement::Group(id), id == WIKI)));

    world.request(ANN, WIKI).unwrap();
    assert_eq!(list_steps(&world), [(Entitlement::Group(WIKI), false)]);
}
