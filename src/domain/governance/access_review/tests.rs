//! Tests reviews with commands in log order. The leader changes after each step, and each step is sent twice.

mod closing;
mod independence;
mod removals;

use uuid::Uuid;

use super::ReviewDecision::{Keep, Remove};
use super::*;
use crate::AccessRequestId;
use crate::access_request::settings::{Eligible, RequestSettings};
use crate::access_request::{AccessRequestCommand, RequestRef};
use crate::account::DefaultAccount;
use crate::binding::{BindingKey, Grantee, Target};
use crate::delegation::{DelegationCommand, Manages};
use crate::effective::grantor::Edge;
use crate::group::{self, GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::leader_work::{self, Work};
use crate::membership::{self, Membership};
use crate::openid::OpenIdCommand;
use crate::openid::access::{self, AccessChanges};
use crate::openid::client::{ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::session::{Factor, SessionProof};
use crate::restore::{NewPart, RestoreCommand, RestoredRow, WholeRestore};
use crate::role::NewRole;
use crate::rows::prefix_of;
use crate::rows::tables;
use crate::service::{NewApiKey, NewServiceAccount};
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::testing::MemoryRows;
use crate::user::NewUser;
use crate::{
    Action, Actor, ApiKeyId, Command, Email, Origin, PasswordHash, Permission, Reply, RestoreId, RoleName,
    Sealed, SecretHash, ServiceId, SessionId, UserName,
};

const ACCOUNT: AccountId = AccountId::DEFAULT;
const REVIEW: ReviewId = ReviewId(1);
const DAY: u64 = 86_400_000;
const ADMIN: u8 = 1;
const LEAD: u8 = 2;
const ANN: u8 = 3;
const BEN: u8 = 4;
const RESPONDER: u8 = 7;
const ROBOT: ServiceId = ServiceId::new(Uuid::from_u128(900));

struct World {
    rows: MemoryRows,
    now: Timestamp,
}

impl World {
    /// The lead manages team 1, and is in it with Ann and Ben. Teams 2 and 3 are empty.
    fn new() -> Self {
        let mut world = Self { rows: MemoryRows::default(), now: Timestamp(1_000_000_000) };
        let key = NewSigningKey {
            id: "kid".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
        };
        let roles =
            [("admin", "*"), ("lead", "docs:read"), ("desk", "iam:roles:assign")].map(|(name, held)| {
                NewRole {
                    name: role(name),
                    description: None,
                    permissions: [Permission::parse(held).unwrap()].into(),
                }
            });
        world.run(Action::OpenDefaultAccount(DefaultAccount {
            key,
            roles: roles.to_vec(),
            registered: Vec::new(),
        }));

        for number in 1..=3 {
            let name = Label::parse(&format!("team-{number}")).unwrap();
            world.run(Action::Group(GroupCommand::Create(NewGroup {
                id: team(number),
                name,
                description: None,
            })));
        }
        let manages = Some(Manages::Named { roles: BTreeSet::new(), groups: [team(1)].into() });
        world.run(Action::Delegation(DelegationCommand::SetManages { role: role("lead"), manages }));

        world.add_user(ADMIN, &["admin"]);
        world.add_user(LEAD, &["lead"]);
        world.add_user(ANN, &[]);
        world.add_user(BEN, &[]);
        for who in [LEAD, ANN, BEN] {
            world.join(who, 1);
        }
        world
    }

    fn execute(&mut self, by: Actor, action: Action) -> Result<Reply, Rejection> {
        self.now.0 += 1;
        let command = Command { account: ACCOUNT, by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(self.now, &command)
    }

    fn run(&mut self, action: Action) -> Reply {
        self.execute(Actor::System, action).unwrap()
    }

    fn send(&mut self, who: u8, command: AccessReviewCommand) -> Result<Reply, Rejection> {
        self.execute(signed_in(who), Action::AccessReview(command))
    }

    fn add_user(&mut self, who: u8, roles: &[&str]) {
        self.add_user_by(Actor::System, who, roles);
    }

    fn add_user_by(&mut self, by: Actor, who: u8, roles: &[&str]) {
        let creation = Action::CreateUser(NewUser {
            id: user(who),
            name: None,
            email: Some(Email::parse(&format!("user-{who}@example.com")).unwrap()),
            first_name: None,
            last_name: None,
            password: PasswordHash::new("hash".to_owned()),
            roles: roles.iter().copied().map(role).collect(),
        });
        self.execute(by, creation).unwrap();

        let revision = crate::user::find_password(&self.rows, ACCOUNT, user(who)).unwrap().unwrap().revision;
        let new = NewSession {
            id: SessionId::new(*user(who).uuid()),
            proof: Proof::Password { user: user(who), revision },
            refresh: NewRefresh::Fixed(SecretHash::new([who; 32])),
            lifetime: Lifetime::from_secs(3_600),
            grant: Grant::native(Lifetime::from_secs(3_600)),
        };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
    }

    fn add_service(&mut self, by: Actor, roles: &[&str]) -> Principal {
        self.add_numbered_service(0, by, roles);
        Principal::Service(ROBOT)
    }

    /// Returns its session.
    fn add_numbered_service(&mut self, number: u8, by: Actor, roles: &[&str]) -> Actor {
        let uuid = Uuid::from_u128(ROBOT.uuid().as_u128() + u128::from(number));
        let hash = SecretHash::new([200 + number; 32]);
        let creation = NewServiceAccount {
            id: ServiceId::new(uuid),
            name: UserName::parse(&format!("robot-{number}")).unwrap(),
            roles: roles.iter().copied().map(role).collect(),
            key: NewApiKey { id: ApiKeyId::new(uuid), hash, label: None, lifetime: Lifetime(DAY) },
            client: None,
        };
        self.execute(by, Action::CreateServiceAccount(creation)).unwrap();

        let new = NewSession {
            id: SessionId::new(uuid),
            proof: Proof::ApiKey { hash },
            refresh: NewRefresh::None,
            lifetime: Lifetime::from_secs(3_600),
            grant: Grant::native(Lifetime::from_secs(3_600)),
        };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();
        Actor::SignedIn { principal: Principal::Service(ServiceId::new(uuid)), session: SessionId::new(uuid) }
    }

    fn join(&mut self, who: u8, number: u8) {
        self.run(Action::Group(GroupCommand::AddMember { group: team(number), member: person(who) }));
    }

    /// Writes only the rows that a listing reads.
    fn fill_team(&mut self, number: u8, members: usize) {
        for id in (1_000..).take(members) {
            let key = group::member_key(team(number), &Principal::User(UserId::new(Uuid::from_u128(id))));
            tables::GROUP_MEMBER.put(&mut self.rows, ACCOUNT, &key, &Membership { since: self.now }).unwrap();
        }
    }

    fn start(&mut self, settings: ReviewSettings) -> Vec<UserId> {
        self.send(ADMIN, AccessReviewCommand::Start(settings)).unwrap();
        self.lead_cluster()
    }

    /// Returns the users who get an email.
    fn lead_cluster(&mut self) -> Vec<UserId> {
        let mut notified: Vec<UserId> = Vec::new();
        loop {
            let planned = plan_steps(&self.rows, ACCOUNT, &self.review(), self.now, &|| Ok("ab".to_owned()));
            let Some(step) = planned.unwrap().into_iter().next() else { return notified };
            if let ReviewStep::Notify { users, .. } = &step {
                notified.extend_from_slice(users);
            }

            let action = Action::AccessReview(AccessReviewCommand::Advance { review: REVIEW, step });
            assert_eq!(self.run(action.clone()), Reply::Changed(true), "{action:?}");
            assert_eq!(self.run(action), Reply::Changed(false));
        }
    }

    fn wait(&mut self, days: u64) -> Vec<UserId> {
        self.now.0 += days * DAY;
        self.lead_cluster()
    }

    fn decide(
        &mut self,
        who: u8,
        (section, holder): (u32, u8),
        decision: ReviewDecision,
    ) -> Result<Reply, Rejection> {
        let item = ReviewItemId { section, holder: person(holder) };
        self.send(
            who,
            AccessReviewCommand::Decide {
                review: REVIEW,
                items: vec![ItemDecision { item, decision, comment: None }],
            },
        )
    }

    fn item_id(&self, reviewed: &Reviewed, holder: Principal) -> ReviewItemId {
        let tally = store::find_tally(&self.rows, ACCOUNT, REVIEW, reviewed).unwrap().unwrap();
        ReviewItemId { section: tally.section, holder }
    }

    fn decide_by(
        &mut self,
        by: Actor,
        reviewed: &Reviewed,
        holder: Principal,
        decision: ReviewDecision,
    ) -> Result<Reply, Rejection> {
        let items = vec![ItemDecision { item: self.item_id(reviewed, holder), decision, comment: None }];
        self.execute(by, Action::AccessReview(AccessReviewCommand::Decide { review: REVIEW, items }))
    }

    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = prefix_of(ACCOUNT);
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

    fn restore_in_steps(&mut self, rows: Vec<RestoredRow>) {
        self.commit_restore(rows);
        while self.run(Action::Restore(RestoreCommand::Continue)) == Reply::Changed(true) {}
    }

    fn commit_restore(&mut self, rows: Vec<RestoredRow>) {
        let id = RestoreId::new(Uuid::nil());
        let whole = WholeRestore { id, parts: 1, rows: rows.len() as u64, backup: 1 };
        self.run(Action::BeginRestore { id });
        self.run(Action::Restore(RestoreCommand::Stage(NewPart { id, number: 0, rows })));
        self.run(Action::Restore(RestoreCommand::Commit { whole, rows_per_step: 7 }));
    }

    fn add_aws(&mut self) -> ClientId {
        let aws = ClientId::parse("aws").unwrap();
        let rule = AccessChanges {
            groups: Some(vec![team(2)]),
            roles: Some(vec![role("lead")]),
            users: Some(vec![user(BEN), user(ANN)]),
            ..AccessChanges::default()
        };
        let settings = vec![
            ClientSetting::Name(Label::parse("AWS").unwrap()),
            ClientSetting::Option(ClientOption::Access(Some(rule))),
        ];
        let new =
            NewClient { id: aws.clone(), client_type: ClientType::Confidential, settings, secret: None };
        self.run(Action::OpenId(OpenIdCommand::CreateClient(new)));
        aws
    }

    fn review(&self) -> AccessReview {
        find(&self.rows, ACCOUNT, REVIEW).unwrap().unwrap()
    }

    fn members(&self) -> Vec<Principal> {
        group::members_of(&self.rows, ACCOUNT, team(1), None, 9).unwrap()
    }

    fn count_open(&self, who: u8) -> u32 {
        Reviewer::of_principal(&self.rows, ACCOUNT, person(who), self.now)
            .unwrap()
            .count_open(self.now, 1_000)
            .unwrap()
    }
}

fn user(number: u8) -> UserId {
    UserId::new(Uuid::from_u128(number.into()))
}

fn person(number: u8) -> Principal {
    Principal::User(user(number))
}

fn signed_in(who: u8) -> Actor {
    Actor::SignedIn { principal: person(who), session: SessionId::new(*user(who).uuid()) }
}

fn team(number: u8) -> GroupId {
    GroupId::new(Uuid::from_u128(500 + u128::from(number)))
}

fn role(name: &str) -> RoleName {
    RoleName::parse(name).unwrap()
}

/// It is due in 10 days, and removes what is undecided.
fn of_teams(numbers: &[u8]) -> ReviewSettings {
    ReviewSettings {
        name: Label::parse("Q1").unwrap(),
        applications: BTreeSet::new(),
        groups: numbers.iter().copied().map(team).collect(),
        administrators: false,
        due_at: Timestamp(1_000_000_000 + 10 * DAY),
        undecided: Remove,
    }
}

#[test]
fn each_direct_grant_that_leads_to_an_application_is_an_item() {
    let mut world = World::new();
    let aws = world.add_aws();
    world.run(Action::Group(GroupCommand::AddGroup { group: team(2), member: team(1) }));

    let eligible = Eligible::Groups([team(3)].into());
    let settings = Some(RequestSettings { eligible, needs_approval: false, max_duration: Lifetime(DAY) });
    world.run(Action::AccessRequest(AccessRequestCommand::Configure { group: team(2), settings }));
    world.join(BEN, 3);

    world.start(ReviewSettings { applications: [aws.clone()].into(), ..of_teams(&[]) });
    let paths = [1, 2, 3, 4]
        .map(|number| read_section(&world.rows, ACCOUNT, REVIEW, number).unwrap().paths.remove(0).text);
    assert_eq!(
        paths,
        ["team-1 > team-2 > AWS", "team-3 > eligible for team-2 > AWS", "role lead > AWS", "AWS"]
    );
    assert_eq!(world.review().counts.open, 7);

    world.decide(ADMIN, (4, ANN), Remove).unwrap();
    world.wait(10);
    let rule = access::of(&world.rows, ACCOUNT, &aws).unwrap().unwrap();
    assert_eq!((rule.everyone, rule.groups, rule.users), (false, vec![team(2)], vec![user(BEN)]));
    assert_eq!(world.review().counts, ItemCounts { removed: 5, not_reviewed: 2, ..ItemCounts::default() });
}

#[test]
fn a_lead_decides_about_her_team_once_and_never_about_herself() {
    let mut world = World::new();
    world.join(ANN, 2);
    assert!(matches!(
        world.send(LEAD, AccessReviewCommand::Start(of_teams(&[1]))),
        Err(Rejection::Forbidden(_))
    ));
    world.start(of_teams(&[1, 2]));
    assert_eq!([ADMIN, LEAD, ANN].map(|who| world.count_open(who)), [4, 2, 0]);

    // Ben has no item in team 2, which the lead must not learn.
    for (who, item) in [(LEAD, (1, LEAD)), (LEAD, (2, ANN)), (LEAD, (2, BEN)), (ANN, (1, BEN))] {
        for decision in [Keep, Remove] {
            assert!(
                matches!(world.decide(who, item, decision), Err(Rejection::Forbidden(_))),
                "{who} {item:?}"
            );
        }
    }

    world.decide(LEAD, (1, ANN), Keep).unwrap();
    world.decide(LEAD, (1, BEN), Remove).unwrap();
    assert_eq!(world.decide(ADMIN, (1, ANN), Remove), Err(Rejection::AlreadyDecided));
    assert_eq!(world.members(), [person(LEAD), person(ANN)]);
    assert_eq!(world.count_open(LEAD), 0);
}

#[test]
fn only_reviewers_with_open_items_are_reminded() {
    let mut world = World::new();
    assert_eq!(world.start(of_teams(&[1])), [user(ADMIN), user(LEAD)]);
    world.decide(ADMIN, (1, LEAD), Keep).unwrap();

    assert!(world.wait(6).is_empty());
    assert_eq!(world.wait(1), [user(LEAD)]);
    assert!(world.wait(1).is_empty());
}

#[test]
fn the_last_administrator_stays() {
    let mut world = World::new();
    world.start(ReviewSettings { administrators: true, ..of_teams(&[]) });
    assert_eq!(world.review().unreviewable, 1);

    world.add_user(5, &["desk"]);
    world.lead_cluster();
    assert!(list_unreviewable(&world.rows, ACCOUNT).unwrap().is_empty());
    assert!(matches!(world.decide(5, (1, ADMIN), Remove), Err(Rejection::Misplaced(_))));

    world.wait(10);
    assert_eq!(world.review().counts, ItemCounts { not_reviewed: 3, ..ItemCounts::default() });
}

#[test]
fn undecided_members_go_only_if_the_creator_may_still_remove_them() {
    for (keeps_rights, members) in [(true, 1), (false, 3)] {
        let mut world = World::new();
        world.start(of_teams(&[1]));
        world.decide(LEAD, (1, ANN), Keep).unwrap();
        if !keeps_rights {
            world.run(Action::UnassignRole { principal: person(ADMIN), role: role("admin") });
        }

        world.wait(10);
        assert_eq!((world.members().len(), world.review().state_name()), (members, "closed"));
    }
}

#[test]
fn undecided_members_go_after_the_activation_of_the_creator_has_ended() {
    let mut world = World::new();
    let admins = BindingKey { grantee: Grantee::Group(team(3)), on: Target::all(), role: role("admin") };
    let eligible = Eligible::Groups([team(2)].into());
    let settings = Some(RequestSettings { eligible, needs_approval: false, max_duration: Lifetime(DAY) });
    world.run(admins.create(None).unwrap());
    world.run(Action::AccessRequest(AccessRequestCommand::Configure { group: team(3), settings }));
    world.add_user(RESPONDER, &[]);
    world.join(RESPONDER, 2);

    let proof = SessionProof { at: world.now, factors: vec![Factor::Password, Factor::Totp] };
    tables::SESSION_PROOF.put(&mut world.rows, ACCOUNT, user(RESPONDER).uuid().as_bytes(), &proof).unwrap();
    let request = RequestRef { id: AccessRequestId::new(Uuid::nil()), user: user(RESPONDER), group: team(3) };
    let activation =
        AccessRequestCommand::Create { request, reason: "Review".to_owned(), duration: Lifetime(DAY) };
    world.execute(signed_in(RESPONDER), Action::AccessRequest(activation)).unwrap();
    world.send(RESPONDER, AccessReviewCommand::Start(of_teams(&[1]))).unwrap();
    world.lead_cluster();
    world
        .execute(signed_in(RESPONDER), Action::AccessRequest(AccessRequestCommand::Cancel { request }))
        .unwrap();

    world.wait(10);
    assert_eq!((world.members().len(), world.review().state_name()), (0, "closed"));
}

#[test]
fn a_grant_that_vanishes_is_removed_until_the_review_is_closed() {
    let mut world = World::new();
    world.start(of_teams(&[1]));
    world.run(Action::DeleteUser { user: user(ANN) });
    world.lead_cluster();
    world.decide(LEAD, (1, ANN), Keep).unwrap();

    world.send(ADMIN, AccessReviewCommand::Close { review: REVIEW }).unwrap();
    assert_eq!(world.decide(LEAD, (1, BEN), Remove), Err(Rejection::AlreadyDecided));
    world.wait(10);
    assert_eq!(world.members().len(), 2);

    world.run(Action::DeleteUser { user: user(BEN) });
    world.lead_cluster();
    assert_eq!(world.review().counts, ItemCounts { removed: 1, not_reviewed: 2, ..ItemCounts::default() });
}

#[test]
fn a_restore_cancels_the_review_and_brings_no_removed_member_back() {
    let mut world = World::new();
    let backup = world.back_up();
    world.start(of_teams(&[1]));
    world.decide(LEAD, (1, ANN), Remove).unwrap();

    world.restore(backup);

    world.wait(10);
    assert_eq!(world.members(), [person(LEAD), person(BEN)]);
    assert_eq!(world.review().state_name(), "canceled");
}

#[test]
fn a_removed_role_or_application_stays_out_of_a_restore_until_it_is_granted_anew() {
    for is_granted_anew in [false, true] {
        let mut world = World::new();
        let aws = world.add_aws();
        let backup = world.back_up();
        world.start(ReviewSettings { applications: [aws.clone()].into(), ..of_teams(&[]) });
        world.decide(ADMIN, (1, LEAD), Remove).unwrap();
        world.decide(ADMIN, (2, ANN), Remove).unwrap();
        if is_granted_anew {
            world.run(Action::AssignRole { principal: person(LEAD), role: role("lead") });
            world.run(Action::UnassignRole { principal: person(LEAD), role: role("lead") });
        }

        world.restore(backup);
        let holders = membership::members_of(&world.rows, ACCOUNT, &role("lead"), None, 9).unwrap();
        assert_eq!(holders.contains(&person(LEAD)), is_granted_anew);
        assert_eq!(
            membership::is_member(&world.rows, ACCOUNT, &person(LEAD), &role("lead")),
            is_granted_anew
        );
        assert_eq!(access::of(&world.rows, ACCOUNT, &aws).unwrap().unwrap().users, [user(BEN)]);

        let entry = Edge::Rule(&aws, &access::Match::User(user(ANN))).key();
        assert!(!tables::GRANTED.has(&world.rows, ACCOUNT, &entry), "the grantor stays out too");
    }
}

#[test]
fn leaving_for_a_moment_does_not_escape_the_review() {
    let mut world = World::new();
    world.start(of_teams(&[1]));
    world.decide(LEAD, (1, BEN), Remove).unwrap();
    for who in [LEAD, ANN] {
        world.run(Action::Group(GroupCommand::RemoveMember { group: team(1), member: person(who) }));
    }
    world.lead_cluster();

    world.join(LEAD, 1);
    world.lead_cluster();
    assert_eq!(world.review().counts, ItemCounts { open: 1, removed: 2, ..ItemCounts::default() });

    // No reviewer gets to see Ann's item again.
    world.join(ANN, 1);
    world.wait(10);
    assert_eq!(world.members(), [person(ANN)]);
    assert_eq!(world.review().counts, ItemCounts { removed: 2, not_reviewed: 1, ..ItemCounts::default() });
}

#[test]
fn a_member_who_is_added_again_does_not_count_as_removed() {
    let mut world = World::new();
    world.start(of_teams(&[1]));
    world.decide(LEAD, (1, ANN), Remove).unwrap();
    world.decide(LEAD, (1, BEN), Remove).unwrap();

    world.join(ANN, 1);
    world.lead_cluster();
    world.decide(LEAD, (1, ANN), Keep).unwrap();

    world.join(BEN, 1);
    world.send(ADMIN, AccessReviewCommand::Close { review: REVIEW }).unwrap();
    world.lead_cluster();
    assert_eq!(world.review().counts, ItemCounts { kept: 1, not_reviewed: 2, ..ItemCounts::default() });

    let id = ReviewItemId { section: 1, holder: person(BEN) };
    let item = find_item(&world.rows, ACCOUNT, REVIEW, id).unwrap().unwrap();
    assert_eq!((item.verdict.unwrap().decision, item.removed_at), (Remove, None));
}

#[test]
fn a_removed_administrator_comes_back_only_if_a_restore_leaves_no_other() {
    const SUCCESSOR: u8 = 5;
    for (has_successor, is_in_steps) in [(false, false), (false, true), (true, false), (true, true)] {
        let mut world = World::new();
        let early = world.back_up();
        world.add_user(SUCCESSOR, &["admin"]);
        let backup = if has_successor { world.back_up() } else { early };
        world.start(ReviewSettings { administrators: true, ..of_teams(&[]) });
        world.decide(SUCCESSOR, (1, ADMIN), Remove).unwrap();

        if is_in_steps {
            world.restore_in_steps(backup);
        } else {
            world.restore(backup);
        }
        let expected = person(if has_successor { SUCCESSOR } else { ADMIN });
        assert_eq!(membership::members_of(&world.rows, ACCOUNT, &role("admin"), None, 9), Ok(vec![expected]));
        assert!(membership::is_member(&world.rows, ACCOUNT, &expected, &role("admin")));
    }
}

#[test]
fn nobody_decides_about_the_author_of_their_credentials() {
    const SECOND_USER: u8 = 5;
    let mut world = World::new();
    let permissions = [Permission::parse("iam:users:write").unwrap()].into();
    world.run(Action::CreateRole(NewRole { name: role("hires"), description: None, permissions }));
    world.run(Action::AssignRole { principal: person(LEAD), role: role("hires") });
    world.add_user_by(signed_in(LEAD), SECOND_USER, &["lead"]);

    assert!(world.start(of_teams(&[1])).contains(&user(ADMIN)));
    assert_eq!(world.count_open(SECOND_USER), 2);
    assert!(matches!(world.decide(SECOND_USER, (1, LEAD), Keep), Err(Rejection::Forbidden(_))));
    world.decide(SECOND_USER, (1, ANN), Keep).unwrap();
}

#[test]
fn a_large_review_is_listed_in_steps_and_deleted_after_the_retention() {
    let mut world = World::new();
    world.fill_team(2, 450);
    world.join(ANN, 3);
    world.start(ReviewSettings { undecided: Keep, ..of_teams(&[1, 2, 3]) });
    assert_eq!((world.review().counts.total(), world.count_open(ADMIN)), (454, 454));
    world.wait(10);

    let delete = Action::AccessReview(AccessReviewCommand::DeleteExpired);
    assert_eq!(world.run(delete.clone()), Reply::Changed(false));
    world.now.0 += 400 * DAY;
    for is_changed in [true, true, true, false] {
        assert_eq!(world.run(delete.clone()), Reply::Changed(is_changed));
        assert_eq!(find(&world.rows, ACCOUNT, REVIEW), Ok(None));
    }
    assert_eq!(tables::ACCESS_REVIEW_PART.count(&world.rows, ACCOUNT, &[], 9), 1, "the ledger stays");
    assert!(!leader_work::has(&world.rows, ACCOUNT, Work::ClosedReviews));
}

#[test]
fn reviews_have_limits() {
    let mut world = World::new();
    for number in 0..=MAX_ACTIVE {
        assert_eq!(
            world.send(ADMIN, AccessReviewCommand::Start(of_teams(&[1, 2]))).is_ok(),
            number < MAX_ACTIVE
        );
    }

    world.fill_team(2, MAX_ITEMS);
    let fits = |teams: &[u8]| check_size(&world.rows, ACCOUNT, &of_teams(teams), world.now).is_ok();
    assert_eq!([fits(&[2]), fits(&[1, 2]), fits(&[3])], [true, false, false]);

    world.lead_cluster();
    assert_eq!(world.review().state_name(), "canceled");
}

#[test]
fn a_reviewer_pages_through_all_items_but_her_own_until_the_review_is_due() {
    let mut world = World::new();
    for who in [ADMIN, ANN, BEN] {
        world.join(who, 2);
    }
    world.start(of_teams(&[1, 2]));
    let items = [(1, LEAD), (1, ANN), (1, BEN), (2, ANN), (2, BEN)]
        .map(|(section, who)| ReviewItemId { section, holder: person(who) });

    let reviewer = Reviewer::of_principal(&world.rows, ACCOUNT, person(ADMIN), world.now).unwrap();
    assert_eq!(reviewer.may_decide(&Reviewed::Group(team(2)), person(ANN)), Ok(true));
    assert_eq!(reviewer.count_items(REVIEW), Ok(ItemCounts { open: 5, ..ItemCounts::default() }));

    for seen in 0..=items.len() {
        let (earlier, later) = items.split_at(seen);
        for limit in [1, 2, usize::MAX] {
            let page = reviewer.list_items(REVIEW, None, earlier.last().copied(), limit).unwrap();
            let expected: Vec<_> = later.iter().copied().take(limit).collect();
            assert_eq!(page, expected, "{limit} after {seen}");
        }
    }
    assert_eq!(reviewer.count_open(Timestamp(world.now.0 + 10 * DAY), 9), Ok(0));
}

#[test]
fn the_restore_of_another_account_does_not_fail_while_default_is_being_restored() {
    let mut world = World::new();
    let other = AccountId::parse("123456789012").unwrap();
    tables::ACCESS_REVIEW_PART
        .put(&mut world.rows, other, store::KEPT_OUT, &store::ReviewPart::Mark)
        .unwrap();

    world.commit_restore(world.back_up());
    assert_eq!(kept_out::spare_last_administrator(&world.rows, &world.rows, other).err(), None);
}
