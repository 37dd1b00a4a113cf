//! Who may do what in the same world, case by case.

use std::sync::Arc;

use super::team;
use super::world::{
    ACME, ANN, CONSULTANT, Customer, GLOBEX, GUS, STAFF, STRANGER, World, account, client, describe_user,
    email, grant, id_of, label, role, session_of, user_of,
};
use crate::authority::{Me, caller};
use crate::binding::{BindingKey, Grantee, Target};
use crate::decision::{self, Decision, Facts, Inputs, Question, TokenFacts};
use crate::directory::Provision;
use crate::factor::{FactorCommand, TotpSecret};
use crate::mail::ConfirmedEmail;
use crate::membership::Membership;
use crate::openid::OpenIdCommand;
use crate::openid::claimed::ClaimMark;
use crate::openid::client::ClientId;
use crate::openid::revocation::describe_impact;
use crate::organization::access::{self, Mode};
use crate::organization::{
    self, Change, OrganizationChanges, OrganizationCommand, authority, confinement, invitations, leaving,
    members,
};
use crate::role::NewRole;
use crate::rows::tables;
use crate::sign_in::SignInSetting;
use crate::slug::Slug;
use crate::user::UserCommand;
use crate::user::attributes::Attributes;
use crate::{
    Action, Actor, FactorId, GroupId, PasswordHash, Permission, Principal, Rejection, SecretHash, UserId,
    group,
};

const NEW: &str = "new@acme.example";

fn invite(world: &mut World, by: &'static str, address: &str, customer: Customer) {
    let browser = world.sign_in(by).unwrap();
    let invite = Change::Invite { emails: vec![email(address)], grant: grant(&[], false), language: None };
    world.execute(&browser, invite.to(customer.id())).unwrap();
}

fn add_app(user: UserId) -> Action {
    let factor = FactorId::new(*user.uuid());
    Action::Factor(FactorCommand::AddTotp {
        user,
        factor,
        label: label("Phone"),
        secret: TotpSecret::new([7; 20]),
    })
}

fn may_send(world: &World, browser: &Actor, action: &Action) -> bool {
    let by = (&Principal::User(user_of(browser)), session_of(browser));
    confinement::check_action(&world.rows, account(), by, action).is_ok()
}

#[test]
fn a_session_from_the_provider_sends_only_what_concerns_its_organization() {
    let mut world = World::new();
    world.connect(ACME, CONSULTANT).unwrap();
    invite(&mut world, ANN, STRANGER, ACME);
    invite(&mut world, GUS, STRANGER, GLOBEX);
    let by_password = world.sign_in(CONSULTANT).unwrap();
    let by_sso = world.sign_in_at(ACME, CONSULTANT, CONSULTANT).unwrap();
    let [own, foreign] =
        [&by_sso, &by_password].map(|browser| world.open_application(browser, Some(ACME)).unwrap());

    let accept = |named: Customer, of: Customer| {
        let invitation = invitations::list(&world.rows, account(), of.id(), world.now).unwrap()[0].id;
        Action::Organization(OrganizationCommand::AcceptInvitation { organization: named.id(), invitation })
    };
    let consent = |client| {
        let (client_name, scopes, resources) = (label("Any"), Vec::new(), Vec::new());
        Action::OpenId(OpenIdCommand::GiveConsent { client, client_name, scopes, resources })
    };

    for (action, is_allowed) in [
        (accept(ACME, ACME), true),
        (accept(ACME, GLOBEX), false),
        (accept(GLOBEX, ACME), false),
        (consent(client()), true),
        (consent(ClientId::parse("staff").unwrap()), false),
        (
            Action::OpenId(OpenIdCommand::DecideDevice { code: SecretHash::new([1; 32]), is_allowed: true }),
            true,
        ),
        (Action::EndSession { session: session_of(&by_sso) }, true),
        (Action::EndSession { session: own }, true),
        (Action::EndSession { session: foreign }, false),
        (Action::EndSession { session: session_of(&by_password) }, false),
        (add_app(id_of(CONSULTANT)), false),
    ] {
        assert_eq!(may_send(&world, &by_sso, &action), is_allowed, "{action:?}");
        assert!(may_send(&world, &by_password, &action), "{action:?}");
    }
}

#[test]
fn such_a_session_adds_a_factor_only_to_its_own_user_and_after_an_email_code() {
    let mut world = World::new();
    let browser = world.sign_in_at(ACME, NEW, NEW).unwrap();
    let user = user_of(&browser);
    let codes =
        Action::Factor(FactorCommand::NewRecoveryCodes { user, factor: FactorId::new(world.new_id()) });

    assert!(!may_send(&world, &browser, &add_app(id_of(STRANGER))));
    assert!(!may_send(&world, &browser, &Action::Factor(FactorCommand::Reset { user })));
    for action in [add_app(user), codes] {
        assert_eq!(world.execute(&browser, action), Err(Rejection::AddressUnproven));
    }

    let other = world.sign_in_at(ACME, NEW, NEW).unwrap();
    for (coded, is_allowed) in [(&other, false), (&browser, true)] {
        let confirmed = ConfirmedEmail { email: email(NEW), at: world.now, session: Some(session_of(coded)) };
        tables::CONFIRMED_EMAIL.put(&mut world.rows, account(), user.uuid().as_bytes(), &confirmed).unwrap();
        assert_eq!(world.execute(&browser, add_app(user)).is_ok(), is_allowed);
    }
}

#[test]
fn an_administrator_changes_the_name_but_not_what_the_product_relies_on() {
    let unchanged = OrganizationChanges::default;
    let attributes = Attributes::new(r#"{"plan":"pro"}"#.to_owned()).ok();

    for (changes, is_allowed) in [
        (OrganizationChanges { name: Some(label("Acme Inc.")), ..unchanged() }, true),
        (OrganizationChanges { attributes, ..unchanged() }, false),
        (OrganizationChanges { max_members: Some(Some(9)), ..unchanged() }, false),
    ] {
        let mut world = World::new();
        for (person, expected) in [(ANN, is_allowed), (STAFF, true)] {
            let browser = world.sign_in(person).unwrap();
            let result = world.execute(&browser, Change::Update(changes.clone()).to(ACME.id()));
            assert_eq!(result.is_ok(), expected, "{person}: {changes:?}");
        }
    }
}

#[test]
fn whoever_takes_over_a_member_needs_what_the_organization_gives_her() {
    let mut world = World::new();
    world
        .run(Change::SetMember { user: id_of(CONSULTANT), grant: grant(&[], false) }.to(GLOBEX.id()))
        .unwrap();
    let outranks = |world: &World, person| {
        let stranger = Principal::User(id_of(STRANGER));
        let me = Me::of(&world.rows, account(), &stranger).unwrap();
        authority::outrank_member(&me, &Principal::User(id_of(person))).is_ok()
    };
    assert_eq!([ANN, CONSULTANT].map(|person| outranks(&world, person)), [false, true]);

    let to_all =
        BindingKey { grantee: Grantee::Group(GLOBEX.id()), on: GLOBEX.document(), role: role("editor") };
    world.run(to_all.create(None).unwrap()).unwrap();
    assert!(!outranks(&world, CONSULTANT));
}

#[test]
fn a_token_reaches_only_its_organization_and_a_confined_one_only_the_roles_there() {
    let mut world = World::new();
    let ask = |world: &World, person, token: &TokenFacts, resource: &Target| {
        let question = Question {
            principal: &Principal::User(id_of(person)),
            permission: &Permission::parse("document:edit").unwrap(),
            resource: Some(resource),
            inputs: &Inputs { token: Some(Arc::new(token.clone())), ..Inputs::at(world.now) },
        };
        decision::decide(Facts { rows: &world.rows, account: account(), now: world.now }, question).unwrap()
    };
    let plain = TokenFacts::default();
    let for_acme = TokenFacts { organization: Some(ACME.id()), ..TokenFacts::default() };
    let confined = TokenFacts { is_confined: true, ..for_acme.clone() };
    let named = |id| Target::resource(organization::RESOURCE_TYPE, id).unwrap();

    for (person, token, resource, expected) in [
        (STAFF, &for_acme, ACME.document(), Decision::Granted),
        (STAFF, &for_acme, GLOBEX.document(), Decision::WrongOrganization),
        (STAFF, &confined, ACME.document(), Decision::NoRole),
        (CONSULTANT, &confined, ACME.document(), Decision::Granted),
        (STAFF, &plain, ACME.document(), Decision::WrongOrganization),
        (STAFF, &plain, named("Acme"), Decision::WrongOrganization),
        (STAFF, &plain, named("initech"), Decision::Granted),
    ] {
        assert_eq!(ask(&world, person, token, &resource), expected, "{person} on {resource}");
    }

    world.run(Change::Delete.to(ACME.id())).unwrap();
    world.finish_jobs();
    for resource in [organization::target(ACME.id()), named("acme")] {
        assert_eq!(ask(&world, STAFF, &plain, &resource), Decision::WrongOrganization);
    }
}

#[test]
fn a_token_for_one_organization_administers_no_other() {
    let mut world = World::new();
    world.run(Change::SetMember { user: id_of(ANN), grant: grant(&[], true) }.to(GLOBEX.id())).unwrap();
    let browser = world.sign_in(ANN).unwrap();
    let id = session_of(&browser);
    tables::SESSION_ORGANIZATION.put(&mut world.rows, account(), id.uuid().as_bytes(), &ACME.id()).unwrap();

    let caller = caller(&world.rows, account(), &browser, None, world.now).unwrap();
    let administers =
        |one: Customer| authority::may_administer(&world.rows, account(), &caller, one.id()).is_ok();
    assert_eq!([ACME, GLOBEX].map(administers), [true, false]);
}

#[test]
fn a_removal_revokes_only_the_invitations_by_and_for_that_user() {
    let mut world = World::new();
    world.run(Change::SetMember { user: id_of(CONSULTANT), grant: grant(&[], true) }.to(ACME.id())).unwrap();
    world.run(Change::RemoveMember { user: id_of(CONSULTANT) }.to(GLOBEX.id())).unwrap();
    invite(&mut world, GUS, CONSULTANT, GLOBEX);
    invite(&mut world, GUS, STRANGER, GLOBEX);
    invite(&mut world, CONSULTANT, STRANGER, ACME);
    invite(&mut world, ANN, NEW, ACME);
    world
        .run(Change::SetMember { user: id_of(CONSULTANT), grant: grant(&[], false) }.to(GLOBEX.id()))
        .unwrap();

    for (customer, left) in [(ACME, NEW), (GLOBEX, STRANGER)] {
        world.run(Change::RemoveMember { user: id_of(CONSULTANT) }.to(customer.id())).unwrap();

        let open = invitations::list(&world.rows, account(), customer.id(), world.now).unwrap();
        assert_eq!(Vec::from_iter(open.iter().map(|one| one.email.as_str())), [left]);
    }
}

#[test]
fn a_recovery_revokes_only_the_invitations_of_that_administrator() {
    let mut world = World::new();
    invite(&mut world, ANN, STRANGER, ACME);
    invite(&mut world, STAFF, NEW, ACME);

    let password = Some(PasswordHash::new("new".to_owned()));
    let recover = UserCommand::Recover { user: id_of(ANN), email: Some(email(ANN)), password };
    let staff = world.sign_in(STAFF).unwrap();
    world.execute(&staff, Action::User(recover)).unwrap();

    let open = invitations::list(&world.rows, account(), ACME.id(), world.now).unwrap();
    assert_eq!(Vec::from_iter(open.iter().map(|one| one.email.as_str())), [NEW]);
}

#[test]
fn a_password_from_the_help_desk_ends_with_an_appointment_but_not_with_a_sign_up() {
    for is_sign_up in [false, true] {
        let mut world = World::new();
        let permissions = [Permission::parse("iam:users:write").unwrap()].into();
        world
            .run(Action::CreateRole(NewRole { name: role("desk"), description: None, permissions }))
            .unwrap();
        world.run(Action::AssignRole { principal: Principal::User(id_of(GUS)), role: role("desk") }).unwrap();
        world.run(Action::ChangeSignIn(vec![SignInSetting::ReviewManualGrants(true)])).unwrap();

        let (user, desk) = (id_of(STRANGER), world.sign_in(GUS).unwrap());
        let password = PasswordHash::new("known".to_owned());
        world.execute(&desk, Action::SetPassword { user, password, history: 0 }).unwrap();

        let (by, action) = if is_sign_up {
            let (id, slug) = (GroupId::new(world.new_id()), Slug::parse("initech").unwrap());
            let sign_up = OrganizationCommand::SignUp { id, slug, name: label("Initech"), client: client() };
            (STRANGER, Action::Organization(sign_up))
        } else {
            (STAFF, Change::SetMember { user, grant: grant(&[], true) }.to(ACME.id()))
        };
        let browser = world.sign_in(by).unwrap();
        world.execute(&browser, action).unwrap();

        assert_eq!(world.sign_in(STRANGER).is_ok(), is_sign_up);
    }
}

#[test]
fn of_a_deleted_user_an_organization_remembers_only_that_scim_has_deactivated_her() {
    for is_by_scim in [false, true] {
        let mut world = World::new();
        let user = UserId::new(world.new_id());
        world.provision(ACME, Provision::CreateUser { user, state: describe_user(NEW, None) }).unwrap();
        if is_by_scim {
            let state = describe_user(NEW, Some(false));
            world.provision(ACME, Provision::UpdateUser { user, state }).unwrap();
        }

        world.run(Action::DeleteUser { user }).unwrap();
        world.finish_jobs();

        assert!(!members::was_created_by(&world.rows, account(), ACME.id(), user));
        assert_eq!(leaving::list_left(&world.rows, account(), user).unwrap().len(), usize::from(is_by_scim));
    }
}

#[test]
fn a_deleted_role_is_no_longer_on_offer() {
    let mut world = World::new();
    for (deleted, left) in [("viewer", vec![role("editor")]), ("editor", Vec::new())] {
        world.run(Action::DeleteRole { role: role(deleted) }).unwrap();

        assert_eq!(organization::offered_roles(&world.rows, account()), Ok(left));
    }
}

#[test]
fn the_modes_of_clients_have_their_names_in_the_api() {
    assert_eq!(["off", "optional", "required"].map(Mode::named), Mode::ALL.map(Some));
    assert_eq!(access::list_clients(&World::new().rows, account()), Ok(vec![client()]));
}

#[test]
fn a_member_is_reviewed_when_she_leaves_and_when_she_loses_a_group_behind_claimed_roles() {
    let member = Principal::User(id_of(CONSULTANT));
    let mut world = World::new();
    tables::GROUP_OWNER.put(&mut world.rows, account(), team().uuid().as_bytes(), &ACME.id()).unwrap();
    let membership = Membership { since: world.now };
    tables::GROUP_MEMBER
        .put(&mut world.rows, account(), &group::member_key(team(), &member), &membership)
        .unwrap();

    for (left, claimed, losses) in
        [(ACME.id(), None, "some"), (team(), Some(ACME), "some"), (team(), Some(GLOBEX), "nobody")]
    {
        let mut before = world.rows.clone();
        if let Some(customer) = claimed {
            let key = [b"g".as_slice(), customer.id().uuid().as_bytes()].concat();
            tables::CLAIM_MARK
                .put(&mut before, account(), &key, &ClaimMark { expires_at: world.now })
                .unwrap();
        }
        let mut after = before.clone();
        tables::GROUP_MEMBER.delete(&mut after, account(), &group::member_key(left, &member));

        assert_eq!(describe_impact([&before, &after], account()), [losses, "nobody"]);
    }
}
