//! What must happen in the same world, which a property about what must not happen cannot show.

use super::world::{
    ACME, ANN, CONSULTANT, Customer, GLOBEX, GUS, STAFF, STRANGER, World, account, client, describe_user,
    email, grant, id_of, label, role, session_of, user_of,
};
use super::{backup, restore, team};
use crate::audit::by_organization::Index;
use crate::audit::in_files::Files;
use crate::audit::search::{InRows, Wanted};
use crate::audit::{self, Chain, Observation, Trail};
use crate::binding::{BindingCommand, BindingKey, Grantee};
use crate::delegation::{DelegationCommand, Manages};
use crate::directory::{GroupChanges, Provision, UserState};
use crate::end_date::{self, EndDateCommand};
use crate::federation::Denial;
use crate::openid::OpenIdCommand;
use crate::openid::assurance::Assurance;
use crate::openid::client::{ClientId, ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::session::Program;
use crate::organization::domains::{self, DomainCheck, DomainProof, SUSPENDED_AFTER};
use crate::organization::{
    self, Change, MAX_FOUNDED, NewOrganization, OrganizationChanges, OrganizationCommand, invitations,
    members,
};
use crate::resource::ResourceCommand;
use crate::role::RoleChanges;
use crate::rows::{split_key_of, tables};
use crate::session::{NewSession, Proof};
use crate::slug::Slug;
use crate::tests::growth::count_rows;
use crate::user::UserStatus;
use crate::{
    Action, Actor, GroupId, Lifetime, Origin, PasswordHash, Permission, Principal, Rejection, Reply,
    SessionId, UserId, purge,
};

fn invite(address: &str) -> Change {
    Change::Invite { emails: vec![email(address)], grant: grant(&["viewer"], false), language: None }
}

fn create_by_scim(world: &mut World, address: &str) -> UserId {
    let user = UserId::new(world.new_id());
    world.provision(ACME, Provision::CreateUser { user, state: describe_user(address, None) }).unwrap();
    user
}

#[test]
fn each_way_of_leaving_ends_that_access_at_once_and_no_other() {
    type Leave = fn(&mut World, UserId) -> Result<Reply, Rejection>;
    let ways: [(&str, Leave); 4] = [
        ("removed", |world, user| world.run(Change::RemoveMember { user }.to(ACME.id()))),
        ("SCIM", |world, user| world.provision(ACME, Provision::DeleteUser { user })),
        ("deleted", |world, _| world.run(Change::Delete.to(ACME.id()))),
        ("end date", |world, user| {
            let (member, expires_at) = (Principal::User(user), Some(world.now.plus(Lifetime::from_secs(1))));
            world
                .run(Action::EndDate(EndDateCommand::AddMember { group: ACME.id(), member, expires_at }))
                .unwrap();
            world.now = world.now.plus(Lifetime::from_secs(2));
            world.run(Action::EndDate(EndDateCommand::Expire { principals: vec![member] }))
        }),
    ];

    for (way, leave) in ways {
        purge::lower_limits(1);
        let mut world = World::new();
        let user = id_of(CONSULTANT);
        world.bind(user, ACME.document());
        let browser = world.sign_in(CONSULTANT).unwrap();
        let sessions = [ACME, GLOBEX].map(|one| world.open_application(&browser, Some(one)).unwrap());
        assert!(world.may_edit(user, &ACME.document()));

        leave(&mut world, user).unwrap();

        for _ in 0..2 {
            assert_eq!(sessions.map(|id| world.is_live(id)), [false, true], "{way}");
            assert_eq!(
                [ACME, GLOBEX].map(|one| world.may_edit(user, &one.document())),
                [false, true],
                "{way}"
            );
            assert!(world.is_live(session_of(&browser)), "{way}");
            world.finish_jobs();
        }
    }
}

#[test]
fn sessions_that_a_provider_has_set_aside_end_only_when_their_user_leaves_the_browser() {
    type Step = fn(&mut World, &Actor) -> Result<(), Rejection>;
    fn end(browser: &Actor) -> Action {
        Action::EndSession { session: session_of(browser) }
    }
    let steps: [(&str, bool, Step); 6] = [
        ("revoked", true, |world, browser| world.run(end(browser)).map(drop)),
        ("she returns", true, |world, browser| {
            world.sign_in_again(session_of(browser), CONSULTANT).map(drop)
        }),
        ("another user", false, |world, browser| world.sign_in_again(session_of(browser), GUS).map(drop)),
        ("signed out", false, |world, browser| world.execute(browser, end(browser)).map(drop)),
        ("she returns and signs out", false, |world, browser| {
            let own = world.sign_in_again(session_of(browser), CONSULTANT)?;
            world.execute(&own, end(&own)).map(drop)
        }),
        ("revoked and signed out", false, |world, browser| {
            world.run(end(browser))?;
            let sign_out =
                OpenIdCommand::SignOutExpired { user: user_of(browser), browser: session_of(browser) };
            world.run(Action::OpenId(sign_out)).map(drop)
        }),
    ];

    for (name, is_kept, step) in steps {
        let mut world = World::new();
        world.connect(ACME, CONSULTANT).unwrap();
        let by_password = world.sign_in(CONSULTANT).unwrap();
        let in_globex = world.open_application(&by_password, Some(GLOBEX)).unwrap();
        let as_herself = world.sign_in_again_at(session_of(&by_password), ACME, CONSULTANT).unwrap();
        let as_other = world.sign_in_again_at(session_of(&as_herself), ACME, "new@acme.example").unwrap();
        assert!(world.is_live(in_globex) && !world.is_live(session_of(&as_herself)));

        step(&mut world, &as_other).unwrap();

        assert_eq!(world.is_live(in_globex), is_kept, "{name}");
    }
}

#[test]
fn scim_undoes_no_removal_and_no_end_date() {
    const ADDRESS: &str = "new@acme.example";
    let set_active = |world: &mut World, user, is_active| {
        let state = describe_user(ADDRESS, Some(is_active));
        world.provision(ACME, Provision::UpdateUser { user, state }).unwrap();
        world.is_member(ACME, user)
    };
    let mut world = World::new();
    let user = create_by_scim(&mut world, ADDRESS);
    let member = Principal::User(user);
    let expires_at = Some(world.now.plus(Lifetime::from_secs(60)));
    world.run(Action::EndDate(EndDateCommand::AddMember { group: ACME.id(), member, expires_at })).unwrap();

    assert!(!set_active(&mut world, user, false) && set_active(&mut world, user, true));
    assert_eq!(end_date::of_member(&world.rows, account(), ACME.id(), &member), Ok(expires_at));

    let mut expired = world.clone();
    set_active(&mut expired, user, false);
    expired.now = expired.now.plus(Lifetime::from_secs(60));
    world.run(Change::RemoveMember { user }.to(ACME.id())).unwrap();

    for world in [&mut world, &mut expired] {
        assert!(!set_active(world, user, false) && !set_active(world, user, true));
        world.provision(ACME, Provision::DeleteUser { user }).unwrap();
        let again =
            Provision::CreateUser { user: UserId::new(world.new_id()), state: describe_user(ADDRESS, None) };
        assert!(matches!(world.provision(ACME, again), Err(Rejection::Invalid { .. })));

        world.run(Change::SetMember { user, grant: grant(&[], false) }.to(ACME.id())).unwrap();
        assert!(!set_active(world, user, false) && set_active(world, user, true));
    }
}

#[test]
fn the_audit_log_of_an_organization_has_full_pages_and_reads_only_its_blocks() {
    let mut world = World::new();
    let noise = Observation {
        trail: Trail::Acts,
        by: Actor::System,
        origin: Origin::default(),
        action: "user.update".to_owned(),
        target: organization::target(ACME.id()).to_string(),
        success: true,
        detail: String::new(),
        count: 1,
        used: None,
    };
    for (blocks, person) in [(3, STRANGER), (0, GUS), (2, STAFF)] {
        for _ in 0..4 * blocks {
            world.run(Action::Observe(vec![noise.clone(); 256])).unwrap();
        }
        world.run(Change::SetMember { user: id_of(person), grant: grant(&[], false) }.to(ACME.id())).unwrap();
    }
    let mut expected = audit::list(&world.rows, account(), Trail::Acts, 0, usize::MAX).unwrap();
    expected.retain(|one| one.action.starts_with("organization.") && one.target.starts_with(&noise.target));
    expected.reverse();
    let head = audit::head(&world.rows, account(), Trail::Acts).unwrap();
    let mut files = Files::default();
    files.release(&mut world.rows, Chain { account: account(), trail: Trail::Acts }, head.sequence - 1);
    let index = Index::read(&world.rows, account(), ACME.id()).unwrap();

    for limit in [1, 2, 3, 50] {
        let mut records = files.and(InRows { rows: &world.rows, account: account(), trail: Trail::Acts });
        let mut before = None;
        for chunk in expected.chunks(limit) {
            let page = index.page(&mut records, &head, &Wanted::default(), before, limit).unwrap();
            assert_eq!(page.records, chunk);
            before = page.next;
        }
        assert_eq!((before, Vec::from_iter(records.read.into_keys())), (None, vec![0, 3, 5]));
    }
}

#[test]
fn a_removed_administrator_cannot_let_herself_back_in() {
    let mut world = World::new();
    world.run(Change::SetMember { user: id_of(CONSULTANT), grant: grant(&[], true) }.to(ACME.id())).unwrap();
    world.connect(ACME, ANN).unwrap();
    let ann = world.sign_in(ANN).unwrap();
    world.execute(&ann, invite(STRANGER).to(ACME.id())).unwrap();

    world.run(Change::RemoveMember { user: id_of(ANN) }.to(ACME.id())).unwrap();

    let rejoin = Change::SetMember { user: id_of(ANN), grant: grant(&[], true) };
    let state = describe_user("new@acme.example", None);
    let by_scim = Provision::CreateUser { user: UserId::new(world.new_id()), state };
    assert!(matches!(world.execute(&ann, rejoin.to(ACME.id())), Err(Rejection::NotFound(_))));
    assert_eq!(invitations::list(&world.rows, account(), ACME.id(), world.now), Ok(Vec::new()));
    assert_eq!(world.provision(ACME, by_scim), Err(Rejection::Unauthenticated));
    assert_eq!(world.sign_in_at(ACME, ANN, ANN), Err(Denial::NotMember.into()));
}

#[test]
fn the_last_administrator_stays() {
    let mut world = World::new();
    let (ann, user) = (world.sign_in(ANN).unwrap(), id_of(ANN));

    for change in [Change::RemoveMember { user }, Change::SetMember { user, grant: grant(&[], false) }] {
        assert!(matches!(world.execute(&ann, change.to(ACME.id())), Err(Rejection::OrganizationLockOut(_))));
    }
}

#[test]
fn two_customers_invite_one_person_and_only_she_accepts() {
    let mut world = World::new();
    let (stranger, staff) = (world.sign_in(STRANGER).unwrap(), world.sign_in(STAFF).unwrap());
    for (customer, administrator) in [(ACME, ANN), (GLOBEX, GUS)] {
        let browser = world.sign_in(administrator).unwrap();
        world.execute(&browser, invite(STRANGER).to(customer.id())).unwrap();
    }

    for organization in [ACME.id(), GLOBEX.id()] {
        let invitation = invitations::list(&world.rows, account(), organization, world.now).unwrap()[0].id;
        let accept = Action::Organization(OrganizationCommand::AcceptInvitation { organization, invitation });

        assert!(world.execute(&staff, accept.clone()).is_err());
        world.execute(&stranger, accept.clone()).unwrap();

        assert_eq!(world.execute(&stranger, accept), Err(Rejection::LinkExpired));
        let roles = members::roles_of(&world.rows, account(), organization, id_of(STRANGER), world.now);
        assert_eq!(roles, Ok([role("viewer")].into()));
    }
}

#[test]
fn a_provider_creates_members_and_links_an_existing_user_only_after_her_own_sign_in() {
    let mut world = World::new();

    let new = world.sign_in_at(ACME, "1", "new@acme.example").unwrap();
    assert!(world.may_edit(user_of(&new), &ACME.document()));
    assert_eq!(world.sign_in_at(ACME, "2", GUS), Err(Denial::DomainNotAllowed.into()));
    assert_eq!(world.sign_in_at(ACME, CONSULTANT, CONSULTANT), Err(Denial::ConfirmationNeeded.into()));

    world.connect(ACME, CONSULTANT).unwrap();
    let browser = world.sign_in_at(ACME, CONSULTANT, CONSULTANT).unwrap();
    let opens = [Some(ACME), Some(GLOBEX), None].map(|to| world.open_application(&browser, to).is_ok());
    assert_eq!(opens, [true, false, false]);

    world.run(Change::RemoveDomain { domain: ACME.domain() }.to(ACME.id())).unwrap();
    assert_eq!(world.sign_in_at(ACME, CONSULTANT, CONSULTANT), Err(Denial::DomainNotAllowed.into()));
}

#[test]
fn stricter_settings_end_weaker_sessions_of_that_organization_for_good() {
    let stricter = [
        OrganizationChanges { requires_sso: Some(true), ..Default::default() },
        OrganizationChanges { require: Some(Assurance::TwoFactors), ..Default::default() },
    ];
    let relaxed = OrganizationChanges {
        requires_sso: Some(false),
        require: Some(Assurance::Password),
        ..Default::default()
    };

    for changes in stricter {
        let mut world = World::new();
        world.connect(ACME, CONSULTANT).unwrap();
        let by_password = world.sign_in(CONSULTANT).unwrap();
        let by_sso = world.sign_in_at(ACME, CONSULTANT, CONSULTANT).unwrap();
        let sessions = [(&by_password, ACME), (&by_password, GLOBEX), (&by_sso, ACME)]
            .map(|(browser, to)| world.open_application(browser, Some(to)).unwrap());

        world.run(Change::Update(changes).to(ACME.id())).unwrap();
        assert_eq!(sessions.map(|id| world.is_live(id)), [false, true, true]);

        world.finish_jobs();
        world.run(Change::Update(relaxed.clone()).to(ACME.id())).unwrap();
        assert_eq!(sessions.map(|id| world.is_live(id)), [false, true, true]);
    }
}

#[test]
fn requiring_sso_takes_a_session_from_the_provider() {
    let mut world = World::new();
    world.connect(ACME, ANN).unwrap();
    let require = Change::Update(OrganizationChanges { requires_sso: Some(true), ..Default::default() });
    let (by_password, by_sso) = (world.sign_in(ANN).unwrap(), world.sign_in_at(ACME, ANN, ANN).unwrap());

    assert!(world.execute(&by_password, require.clone().to(ACME.id())).is_err());
    world.execute(&by_sso, require.to(ACME.id())).unwrap();

    let delete = Change::DeleteProvider { provider: ACME.provider() }.to(ACME.id());
    assert!(matches!(world.execute(&by_sso, delete), Err(Rejection::OrganizationLockOut(_))));
}

#[test]
fn a_domain_has_one_owner_until_its_record_stays_missing() {
    let mut world = World::new();
    let (domain, token) = (ACME.domain(), label("token"));
    let claim = Change::AddDomain { domain: domain.clone(), token: token.clone() };
    let verify =
        Change::VerifyDomain { domain: domain.clone(), proof: DomainProof::Dns { token: token.clone() } };
    let checks = vec![DomainCheck { domain: domain.clone(), token, is_found: false }];
    let miss = Action::Organization(OrganizationCommand::RecordDomainChecks { checks });

    world.run(claim.to(GLOBEX.id())).unwrap();
    for _ in 0..2 {
        world.run(miss.clone()).unwrap();
        assert_eq!(world.run(verify.clone().to(GLOBEX.id())), Err(Rejection::DomainTaken));
    }

    world.now = world.now.plus(SUSPENDED_AFTER);
    world.run(miss).unwrap();
    assert_eq!(world.sign_in_at(ACME, "1", "new@acme.example"), Err(Denial::DomainNotAllowed.into()));
    world.run(verify.to(GLOBEX.id())).unwrap();
    assert_eq!(domains::owner_of(&world.rows, account(), domain.as_str()), Ok(Some(GLOBEX.id())));
}

#[test]
fn scim_groups_give_roles_while_the_member_is_active() {
    let mut world = World::new();
    let user = create_by_scim(&mut world, "new@acme.example");
    let changes = GroupChanges { name: Some(label("Team")), add: vec![user], ..Default::default() };
    world.provision(ACME, Provision::CreateGroup { group: team(), changes }).unwrap();
    world.run(Change::SetGroupRoles { group: team(), roles: vec![role("editor")] }.to(ACME.id())).unwrap();

    for is_active in [true, false, true] {
        let state = describe_user("new@acme.example", Some(is_active));
        world.provision(ACME, Provision::UpdateUser { user, state }).unwrap();
        world.finish_jobs();

        assert_eq!(
            (world.is_member(ACME, user), world.may_edit(user, &ACME.document())),
            (is_active, is_active)
        );
    }
}

#[test]
fn each_loss_of_a_claimed_role_signs_out_for_good() {
    type Lose = fn(&mut World) -> Result<Reply, Rejection>;
    let losses: [(&str, Lose); 6] = [
        ("all bindings", |world| {
            world.run(Action::Resource(ResourceCommand::delete(organization::target(ACME.id()), true)))
        }),
        ("own role", |world| {
            world.run(Change::SetMember { user: id_of(CONSULTANT), grant: grant(&[], false) }.to(ACME.id()))
        }),
        ("role of the group", |world| {
            world.run(Change::SetGroupRoles { group: team(), roles: Vec::new() }.to(ACME.id()))
        }),
        ("left the group", |world| {
            let changes = GroupChanges { remove: vec![id_of(CONSULTANT)], ..Default::default() };
            world.provision(ACME, Provision::UpdateGroup { group: team(), changes })
        }),
        ("deleted group", |world| world.provision(ACME, Provision::DeleteGroup { group: team() })),
        ("deleted role", |world| world.run(Action::DeleteRole { role: role("viewer") })),
    ];

    // With pages of one row, ranges are hidden, and the review has not reached her when she gets the roles back.
    let variants = |loss| [(loss, false, 500), (loss, true, 500), (loss, true, 1)];
    for ((name, lose), has_opted_in, page) in losses.into_iter().flat_map(variants) {
        purge::lower_limits(page);
        let mut world = World::new();
        let settings = vec![ClientSetting::Option(ClientOption::RevokesOnLostClaims(has_opted_in))];
        world.run(Action::OpenId(OpenIdCommand::UpdateClient { client: client(), settings })).unwrap();
        let changes =
            GroupChanges { name: Some(label("Team")), add: vec![id_of(CONSULTANT)], ..Default::default() };
        world.provision(ACME, Provision::CreateGroup { group: team(), changes }).unwrap();
        world
            .run(Change::SetGroupRoles { group: team(), roles: vec![role("viewer")] }.to(ACME.id()))
            .unwrap();

        // With an end date, claims are examined for every client.
        let (member, expires_at) =
            (Principal::User(id_of(CONSULTANT)), Some(world.now.plus(Lifetime::from_secs(600))));
        world
            .run(Action::EndDate(EndDateCommand::AddMember { group: GLOBEX.id(), member, expires_at }))
            .unwrap();

        let browser = world.sign_in(CONSULTANT).unwrap();
        let sessions =
            [ACME, GLOBEX].map(|customer| world.open_application(&browser, Some(customer)).unwrap());
        lose(&mut world).unwrap();
        assert!(
            name == "deleted role" || !tables::REVOCATION_SWEEP.has(&world.rows, account(), &[]),
            "{name}"
        );

        let regain =
            Change::SetMember { user: id_of(CONSULTANT), grant: grant(&["editor", "viewer"], false) };
        assert_eq!(world.run(regain.to(ACME.id())).is_ok(), name != "deleted role");
        assert_eq!(sessions.map(|id| world.is_live(id)), [!has_opted_in, true], "{name}");
    }
}

#[test]
fn a_group_gets_a_claimed_role_back_only_after_the_review_of_its_organization() {
    purge::lower_limits(1);
    let mut world = World::new();
    let settings = vec![ClientSetting::Option(ClientOption::RevokesOnLostClaims(true))];
    world.run(Action::OpenId(OpenIdCommand::UpdateClient { client: client(), settings })).unwrap();
    let to_all = |customer: Customer| BindingKey {
        grantee: Grantee::Group(customer.id()),
        on: organization::target(customer.id()),
        role: role("viewer"),
    };
    world.run(to_all(ACME).create(None).unwrap()).unwrap();
    let browser = world.sign_in(CONSULTANT).unwrap();
    let sessions = [ACME, GLOBEX].map(|customer| world.open_application(&browser, Some(customer)).unwrap());

    world.run(Action::Binding(BindingCommand::Delete { key: to_all(ACME) })).unwrap();
    assert_eq!(world.run(to_all(ACME).create(None).unwrap()), Err(Rejection::RevocationPending));
    world.run(to_all(GLOBEX).create(None).unwrap()).unwrap();

    world.finish_jobs();
    world.run(to_all(ACME).create(None).unwrap()).unwrap();
    assert_eq!(sessions.map(|id| world.is_live(id)), [false, true]);
}

#[test]
fn the_expiry_of_a_claimed_role_rejects_no_session_that_a_renewal_would_revive() {
    let mut world = World::new();
    let settings = vec![ClientSetting::Option(ClientOption::RevokesOnLostClaims(true))];
    world.run(Action::OpenId(OpenIdCommand::UpdateClient { client: client(), settings })).unwrap();
    let grantee = Grantee::Principal(Principal::User(id_of(CONSULTANT)));
    let key = BindingKey { grantee, on: organization::target(ACME.id()), role: role("viewer") };
    let end = world.now.plus(Lifetime::from_secs(60));
    world.run(key.clone().create(Some(end)).unwrap()).unwrap();
    let browser = world.sign_in(CONSULTANT).unwrap();
    let session = world.open_application(&browser, Some(ACME)).unwrap();

    world.now = end;
    assert!(world.is_live(session));

    world.run(Action::Binding(BindingCommand::Delete { key })).unwrap();
    assert!(!world.is_live(session));
}

#[test]
fn scim_moves_no_user_with_a_password_to_another_address() {
    for has_password in [false, true] {
        let mut world = World::new();
        let user = create_by_scim(&mut world, "new@acme.example");
        if has_password {
            let password = PasswordHash::new("hash".to_owned());
            world.run(Action::SetPassword { user, password, history: 0 }).unwrap();
        }

        let state = describe_user("cfo@acme.example", None);
        world.provision(ACME, Provision::UpdateUser { user, state }).unwrap();

        assert_eq!(world.find_user("cfo@acme.example").is_none(), has_password);
    }
}

#[test]
fn scim_changes_a_profile_only_until_its_user_joins_another_organization() {
    let mut world = World::new();
    let user = create_by_scim(&mut world, "new@acme.example");
    let rename = |world: &mut World, address| {
        let state = UserState { email: None, ..describe_user(address, None) };
        world.provision(ACME, Provision::UpdateUser { user, state }).unwrap();
        world.find_user(address)
    };
    assert_eq!(rename(&mut world, "next@acme.example"), Some(user));

    world.run(Change::SetMember { user, grant: grant(&[], false) }.to(GLOBEX.id())).unwrap();

    assert_eq!(rename(&mut world, "last@acme.example"), None);
}

#[test]
fn the_scim_key_of_a_disabled_administrator_is_rejected() {
    let mut world = World::new();
    world.run(Action::SetUserStatus { user: id_of(ANN), status: UserStatus::Disabled }).unwrap();

    let delete = Provision::DeleteUser { user: id_of(CONSULTANT) };
    assert_eq!(world.provision(ACME, delete), Err(Rejection::Unauthenticated));
}

#[test]
fn a_token_from_the_provider_reaches_no_client_without_organizations() {
    let mut world = World::new();
    let (staff, settings) = (ClientId::parse("staff").unwrap(), vec![ClientSetting::Name(label("Staff"))]);
    let new = NewClient { id: staff.clone(), client_type: ClientType::Confidential, settings, secret: None };
    world.run(Action::OpenId(OpenIdCommand::CreateClient(new))).unwrap();
    world.connect(ACME, CONSULTANT).unwrap();
    let by_password = world.sign_in(CONSULTANT).unwrap();
    let by_sso = world.sign_in_at(ACME, CONSULTANT, CONSULTANT).unwrap();

    for (browser, is_allowed) in [(by_password, true), (by_sso, false)] {
        let exchange = Program {
            session: SessionId::new(world.new_id()),
            client: staff.clone(),
            subject: Some(world.open_application(&browser, Some(ACME)).unwrap()),
            key: None,
            scopes: Vec::new(),
            resources: Vec::new(),
            access: Lifetime::from_secs(60),
        };
        assert_eq!(world.run(Action::OpenId(OpenIdCommand::OpenProgram(exchange))).is_ok(), is_allowed);
    }
}

#[test]
fn a_restore_brings_back_members_but_not_the_leavers_of_scim() {
    let mut world = World::new();
    let leaver = create_by_scim(&mut world, "new@acme.example");
    world.bind(leaver, ACME.document());
    let saved = backup(&world.rows, account());
    world.provision(ACME, Provision::DeleteUser { user: leaver }).unwrap();
    world.run(Change::RemoveMember { user: id_of(CONSULTANT) }.to(ACME.id())).unwrap();
    world.run(Change::RemoveDomain { domain: GLOBEX.domain() }.to(GLOBEX.id())).unwrap();

    restore(&mut world.rows, world.now, account(), &saved).unwrap();
    world.finish_jobs();

    assert!(world.is_member(ACME, id_of(CONSULTANT)) && world.may_edit(id_of(CONSULTANT), &ACME.document()));
    assert!(!world.is_member(ACME, leaver) && !world.may_edit(leaver, &ACME.document()));
    assert_eq!(domains::list(&world.rows, account(), GLOBEX.id()), Ok(Vec::new()));
}

#[test]
fn an_import_adds_a_member_once() {
    let mut world = World::new();
    world.import_member(ACME, "new@other.example");
    let user = world.find_user("new@other.example").unwrap();
    assert!(world.is_member(ACME, user));

    world.run(Change::RemoveMember { user }.to(ACME.id())).unwrap();
    world.import_member(ACME, "new@other.example");

    assert!(!world.is_member(ACME, user));
}

#[test]
fn a_deleted_organization_leaves_its_users_and_keeps_its_slug() {
    purge::lower_limits(2);
    let mut world = World::new();
    let users: Vec<_> = (0..5).map(|n| create_by_scim(&mut world, &format!("{n}@acme.example"))).collect();
    let changes = GroupChanges { name: Some(label("Team")), add: users, ..Default::default() };
    world.provision(ACME, Provision::CreateGroup { group: team(), changes }).unwrap();

    world.run(Change::Delete.to(ACME.id())).unwrap();
    world.finish_jobs();

    let id = ACME.id();
    let has_id = |key: &[u8]| key.windows(16).any(|bytes| bytes == id.uuid().as_bytes());
    let keys = world.rows.rows.keys().filter_map(|key| split_key_of(account(), key));
    let left: Vec<_> = keys.filter(|(_, rest)| has_id(rest)).map(|(tag, _)| tables::name_of(tag)).collect();
    assert!(
        left.iter()
            .all(|name| ["GROUP_OWNER", "ORGANIZATION_AUDIT", "TOMBSTONE", "PROVIDER_STATE"].contains(name)),
        "{left:?}"
    );
    assert!(world.find_user("0@acme.example").is_some());

    let new =
        NewOrganization::named(GroupId::new(world.new_id()), Slug::parse("acme").unwrap(), label("Acme"));
    let create = Action::Organization(OrganizationCommand::Create(new));
    assert_eq!(world.run(create), Err(Rejection::OrganizationSlugTaken));
}

#[test]
fn a_user_founds_a_limited_number_of_organizations() {
    let mut world = World::new();
    let browser = world.sign_in(STRANGER).unwrap();

    for number in 0..=MAX_FOUNDED {
        let (id, slug) = (GroupId::new(world.new_id()), Slug::parse(&format!("firm-{number}")).unwrap());
        let sign_up = OrganizationCommand::SignUp { id, slug, name: label("Firm"), client: client() };
        let result = world.execute(&browser, Action::Organization(sign_up));

        assert_eq!(result.is_ok(), number < MAX_FOUNDED, "{result:?}");
        assert_eq!(members::is_administrator(&world.rows, account(), id, id_of(STRANGER)), result.is_ok());
    }
}

#[test]
fn a_session_from_an_own_page_stays_marked_after_a_hosted_sign_in() {
    let mut world = World::new();
    let browser = world.sign_in(CONSULTANT).unwrap();
    let id = session_of(&browser);
    tables::OWN_PAGE_SESSION.put(&mut world.rows, account(), id.uuid().as_bytes(), &()).unwrap();
    let earlier = world.open_application(&browser, Some(ACME)).unwrap();

    let browser = world.sign_in_again(id, CONSULTANT).unwrap();
    let later = world.open_application(&browser, Some(ACME)).unwrap();

    let is_marked = |session| crate::openid::own_page::has_opened(&world.rows, account(), session);
    assert_eq!([earlier, id, later].map(is_marked), [true, false, false]);
}

#[test]
fn a_provider_removes_a_mapped_role_that_is_no_longer_on_offer() {
    let mut world = World::new();
    world.connect(ACME, CONSULTANT).unwrap();
    world.run(Action::Organization(OrganizationCommand::SetOfferedRoles { roles: Vec::new() })).unwrap();

    for (is_staff, may_edit) in [(true, true), (false, false), (true, false)] {
        let mut callback = world.callback(ACME, CONSULTANT, CONSULTANT);
        if let Action::OpenSession(NewSession { proof: Proof::Provider(proof), .. }) = &mut callback {
            proof.assertion.groups.retain(|_| is_staff);
        }
        world.execute(&Actor::Anonymous, callback).unwrap();
        assert_eq!(world.may_edit(id_of(CONSULTANT), &ACME.document()), may_edit);
    }
}

#[test]
fn a_role_that_is_no_longer_on_offer_can_be_kept_and_removed_but_not_added() {
    let mut world = World::new();
    let (ann, user) = (world.sign_in(ANN).unwrap(), id_of(CONSULTANT));
    world.run(Action::Organization(OrganizationCommand::SetOfferedRoles { roles: Vec::new() })).unwrap();

    for (roles, is_accepted, may_edit) in
        [(&["editor"][..], true, true), (&[], true, false), (&["editor"], false, false)]
    {
        let result =
            world.execute(&ann, Change::SetMember { user, grant: grant(roles, false) }.to(ACME.id()));
        assert_eq!((result.is_ok(), world.may_edit(user, &ACME.document())), (is_accepted, may_edit));
    }
}

#[test]
fn a_role_on_offer_never_administers_the_account() {
    let mut world = World::new();
    let add = [Permission::parse("iam:users:read").unwrap()].into();
    let changes = RoleChanges { description: None, add, remove: [].into() };
    let offer = OrganizationCommand::SetOfferedRoles { roles: vec![role("staff")] };

    assert!(world.run(Action::UpdateRole { role: role("editor"), changes }).is_err());
    assert!(world.run(Action::Organization(offer)).is_err());
    let manage = DelegationCommand::SetManages { role: role("editor"), manages: Some(Manages::All) };
    assert!(world.run(Action::Delegation(manage)).is_err());
    assert_eq!(organization::offered_roles(&world.rows, account()), Ok(vec![role("editor"), role("viewer")]));
}

#[test]
fn no_command_grows_with_the_other_organizations() {
    let count_with = |others: usize| {
        let mut world = World::new();
        for number in 0..others {
            world.add_customer(number);
        }
        let ann = world.sign_in(ANN).unwrap();
        let new = NewOrganization::named(team(), Slug::parse("initech").unwrap(), label("Initech"));
        let actions = [
            (Actor::System, Action::Organization(OrganizationCommand::Create(new))),
            (ann.clone(), invite(STRANGER).to(ACME.id())),
            (ann.clone(), Change::DeleteProvider { provider: ACME.provider() }.to(ACME.id())),
            (ann, Change::RemoveMember { user: id_of(CONSULTANT) }.to(ACME.id())),
            (Actor::System, Change::Delete.to(ACME.id())),
            (Actor::Anonymous, world.callback(ACME, "1", "new@acme.example")),
        ];

        actions.map(|(by, action)| {
            let mut rows = world.rows.clone();
            rows.revision += 1;
            let revision = rows.revision;
            let (result, count) = count_rows(&mut rows, world.now, revision, &World::command(&by, action));
            result.map(|_| count).unwrap()
        })
    };

    assert_eq!(count_with(20), count_with(60));
}
