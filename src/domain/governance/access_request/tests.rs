//! Tests requests and activations with commands in log order.

mod activations;
mod boundaries;
mod first_factors;
mod retentions;

use uuid::Uuid;

use super::AccessRequestCommand::{Approve, Cancel, ClearUp, Configure, Create, Deny};
use super::*;
use crate::account::NewAccount;
use crate::binding::{BindingKey, Grantee, Target};
use crate::delegation::{DelegationCommand, Manages};
use crate::effective::grantor::Edge;
use crate::end_date::EndDateCommand;
use crate::group::{GroupCommand, NewGroup};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::mail::outbox::{self, Content, Notice};
use crate::mail::server::MailServer;
use crate::openid::Base;
use crate::openid::session::{Factor, SessionProof};
use crate::restore::{NewPart, RestoredRow, WholeRestore};
use crate::role::NewRole;
use crate::session::{Grant, NewRefresh, NewSession, Proof};
use crate::testing::MemoryRows;
use crate::user::{self, NewUser, UserStatus};
use crate::{
    Action, Actor, Command, Email, Noun, Origin, PasswordHash, Permission, Reply, RestoreId, RoleName,
    Sealed, SecretHash, SessionId, authority, effective,
};

const ROOT: UserId = UserId::new(Uuid::from_u128(1));
const ANN: UserId = UserId::new(Uuid::from_u128(2));
/// Of the help desk.
const HANK: UserId = UserId::new(Uuid::from_u128(3));
/// Has Ann, and is inside `STAFF`.
const TEAM: GroupId = GroupId::new(Uuid::from_u128(11));
const STAFF: GroupId = GroupId::new(Uuid::from_u128(12));
/// Has `*`.
const ADMINS: GroupId = GroupId::new(Uuid::from_u128(13));
const WIKI: GroupId = GroupId::new(Uuid::from_u128(14));
const MEMBER: Principal = Principal::User(ANN);
const HOUR: Lifetime = Lifetime::from_secs(3_600);

struct World {
    rows: MemoryRows,
    now: Timestamp,
    sessions: u8,
}

impl World {
    fn new() -> Self {
        let mut world = Self { rows: MemoryRows::default(), now: Timestamp(1_000_000_000), sessions: 0 };
        let key = NewSigningKey {
            id: "kid".to_owned(),
            algorithm: KeyAlgorithm::EdDsa,
            public: Vec::new(),
            private: Sealed::new(Vec::new()),
        };
        world
            .execute(Actor::Anonymous, Action::CreateAccount(NewAccount { root: new_user(ROOT), key }))
            .unwrap();

        for (name, held) in [("owner", "*"), ("desk", "iam:users:write")] {
            let permissions = [Permission::parse(held).unwrap()].into();
            world.run(Action::CreateRole(NewRole { name: role(name), description: None, permissions }));
        }
        world.run(Action::CreateUser(new_user(ANN)));
        world.run(Action::CreateUser(NewUser { roles: vec![role("desk")], ..new_user(HANK) }));
        for id in [TEAM, STAFF, ADMINS, WIKI] {
            let name = Label::parse(&id.to_string()).unwrap();
            world.run(Action::Group(GroupCommand::Create(NewGroup { id, name, description: None })));
        }

        world.run(
            BindingKey { grantee: Grantee::Group(ADMINS), on: Target::all(), role: role("owner") }
                .create(None)
                .unwrap(),
        );
        world.run(Action::Group(GroupCommand::AddGroup { group: STAFF, member: TEAM }));
        world.run(join(TEAM, None));
        world
    }

    fn execute(&mut self, by: Actor, action: Action) -> Result<Reply, Rejection> {
        self.now.0 += 1;
        let command = Command { account: acme(), by, origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(self.now, &command)
    }

    fn run(&mut self, action: Action) {
        self.execute(Actor::System, action).unwrap();
    }

    /// In a new session with MFA.
    fn send(&mut self, who: UserId, action: Action) -> Result<Reply, Rejection> {
        self.sessions += 1;
        let session = SessionId::new(Uuid::from_u128(self.sessions.into()));
        let revision = user::find_password(&self.rows, acme(), who).unwrap().unwrap().revision;
        let new = NewSession {
            id: session,
            proof: Proof::Password { user: who, revision },
            refresh: NewRefresh::Fixed(SecretHash::new([self.sessions; 32])),
            lifetime: HOUR,
            grant: Grant::native(HOUR),
        };
        self.execute(Actor::Anonymous, Action::OpenSession(new)).unwrap();

        let proof = SessionProof { at: self.now, factors: vec![Factor::Password, Factor::Totp] };
        tables::SESSION_PROOF.put(&mut self.rows, acme(), session.uuid().as_bytes(), &proof).unwrap();
        self.execute(Actor::SignedIn { principal: Principal::User(who), session }, action)
    }

    fn request(&mut self, user: UserId, group: GroupId) -> Result<RequestRef, Rejection> {
        let request =
            RequestRef { id: AccessRequestId::new(Uuid::from_u128(self.now.0.into())), user, group };
        let command = Create { request, reason: "Incident".to_owned(), duration: HOUR };
        self.send(user, Action::AccessRequest(command)).map(|_| request)
    }

    fn approve(&mut self, who: UserId, request: RequestRef) -> Result<Reply, Rejection> {
        self.send(who, Action::AccessRequest(Approve { request, duration: None, comment: String::new() }))
    }

    fn cancel(&mut self, request: RequestRef) -> Result<Reply, Rejection> {
        self.send(request.user, Action::AccessRequest(Cancel { request }))
    }

    fn clear_up(&mut self) {
        let requests = upkeep::find_due(&self.rows, acme(), self.now).unwrap();
        self.run(Action::AccessRequest(ClearUp { requests }));
    }

    fn back_up(&self) -> Vec<RestoredRow> {
        let prefix = crate::rows::prefix_of(acme());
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

    fn stored(&self, request: RequestRef) -> AccessRequest {
        find(&self.rows, acme(), request.id).unwrap().unwrap()
    }

    fn is_in(&self, id: GroupId) -> bool {
        group::is_member(&self.rows, acme(), id, &MEMBER)
    }
}

fn acme() -> AccountId {
    AccountId::parse("123456789012").unwrap()
}

fn role(name: &str) -> RoleName {
    RoleName::parse(name).unwrap()
}

fn new_user(id: UserId) -> NewUser {
    let email = Some(Email::parse(&format!("{id}@example.com")).unwrap());
    let password = PasswordHash::new("hash".to_owned());
    NewUser { id, name: None, email, first_name: None, last_name: None, password, roles: Vec::new() }
}

fn join(group: GroupId, expires_at: Option<Timestamp>) -> Action {
    Action::EndDate(EndDateCommand::AddMember { group, member: MEMBER, expires_at })
}

fn leave(group: GroupId) -> Action {
    Action::Group(GroupCommand::RemoveMember { group, member: MEMBER })
}

fn with_approval(group: GroupId) -> Action {
    let settings = RequestSettings { eligible: Eligible::Everyone, needs_approval: true, max_duration: DAY };
    Action::AccessRequest(Configure { group, settings: Some(settings) })
}

fn just_in_time(group: GroupId, eligible: GroupId) -> Action {
    let settings = RequestSettings {
        eligible: Eligible::Groups([eligible].into()),
        needs_approval: false,
        max_duration: DAY,
    };
    Action::AccessRequest(Configure { group, settings: Some(settings) })
}

fn reset_ann() -> Action {
    Action::SetPassword { user: ANN, password: PasswordHash::new("known".to_owned()), history: 0 }
}

fn manage(groups: &[GroupId]) -> Action {
    let manages = Manages::Named { roles: [].into(), groups: groups.iter().copied().collect() };
    Action::Delegation(DelegationCommand::SetManages { role: role("desk"), manages: Some(manages) })
}

#[test]
fn eligibility_counts_for_the_guards_and_gives_nothing() {
    let mut world = World::new();
    world.run(with_approval(ADMINS));
    assert_eq!(effective::is_privileged(&world.rows, acme(), ANN), Ok(false));

    world.run(just_in_time(ADMINS, STAFF));
    assert_eq!(effective::is_privileged(&world.rows, acme(), ANN), Ok(true));
    assert_eq!(group::gives_rights(&world.rows, acme(), TEAM), Ok(true));
    assert_eq!(authority::holds(&world.rows, acme(), &MEMBER, "*"), Ok(false));
    assert!(matches!(world.send(HANK, reset_ann()), Err(Rejection::Forbidden(_))));
}

#[test]
fn the_manager_of_an_eligible_group_must_manage_what_it_activates() {
    let mut world = World::new();
    let add = Action::Group(GroupCommand::AddMember { group: TEAM, member: Principal::User(HANK) });
    world.run(just_in_time(WIKI, STAFF));

    world.run(manage(&[TEAM]));
    assert!(matches!(world.send(HANK, add.clone()), Err(Rejection::Forbidden(_))));
    world.run(manage(&[TEAM, WIKI]));
    world.send(HANK, add).unwrap();
}

#[test]
fn an_approval_and_new_eligibility_revoke_what_the_help_desk_has_set() {
    for is_approval in [true, false] {
        let mut world = World::new();
        world.run(with_approval(ADMINS));
        world.send(HANK, reset_ann()).unwrap();
        let request = world.request(ANN, ADMINS).unwrap();

        if is_approval {
            world.approve(ROOT, request).unwrap();
        } else {
            world.send(ROOT, just_in_time(ADMINS, STAFF)).unwrap();
        }
        assert!(user::find_password(&world.rows, acme(), ANN).unwrap().is_none());
    }
}

#[test]
fn nobody_approves_their_own_request_even_as_somebody_else() {
    let mut world = World::new();
    world.run(with_approval(WIKI));
    world.run(manage(&[WIKI]));
    world.run(Action::AssignRole { principal: MEMBER, role: role("desk") });
    world.send(HANK, reset_ann()).unwrap();
    let request = world.request(HANK, WIKI).unwrap();

    assert_eq!(world.approve(HANK, request), Err(decision::own_request()));
    assert_eq!(world.approve(ANN, request), Err(decision::dependent_approver()));
    assert_eq!(
        world.approve(HANK, RequestRef { user: ANN, ..request }),
        Err(Rejection::NotFound(Noun::AccessRequest))
    );
    world.approve(ROOT, request).unwrap();
    assert_eq!(world.approve(ROOT, request), Err(Rejection::AlreadyDecided));
}

#[test]
fn an_activation_neither_chains_nor_is_extended() {
    let mut world = World::new();
    world.run(just_in_time(ADMINS, STAFF));
    world.run(just_in_time(WIKI, ADMINS));
    world.request(ANN, ADMINS).unwrap();

    assert_eq!(world.request(ANN, ADMINS), Err(Rejection::AlreadyMember));
    assert!(matches!(world.send(ANN, join(ADMINS, None)), Err(Rejection::Forbidden(_))));
    world.send(ANN, join(ADMINS, Some(world.now.plus(settings::MIN_DURATION)))).unwrap();
    assert_eq!(world.request(ANN, WIKI), Err(Rejection::NotFound(Noun::Group)));

    world.send(ROOT, join(ADMINS, None)).unwrap();
    assert_eq!(is_eligible(&world.rows, acme(), ANN, WIKI), Ok(true));
    world.run(leave(TEAM));
    world.request(ANN, WIKI).unwrap();
}

#[test]
fn each_loss_of_eligibility_ends_the_activation() {
    for loss in [
        leave(TEAM),
        Action::Group(GroupCommand::SetMembers { group: TEAM, members: Vec::new() }),
        Action::Group(GroupCommand::RemoveGroup { group: STAFF, member: TEAM }),
        Action::Group(GroupCommand::Delete { group: TEAM }),
        Action::Group(GroupCommand::Delete { group: STAFF }),
        Action::EndDate(EndDateCommand::Expire { principals: vec![MEMBER] }),
        Action::SetUserStatus { user: ANN, status: UserStatus::Disabled },
        Action::AccessRequest(Configure { group: ADMINS, settings: None }),
        just_in_time(ADMINS, WIKI),
        with_approval(ADMINS),
    ] {
        let mut world = World::new();
        let end = world.now.plus(settings::MIN_DURATION);
        world.run(join(TEAM, Some(end)));
        world.run(just_in_time(ADMINS, STAFF));
        let request = world.request(ANN, ADMINS).unwrap();
        assert!(world.is_in(ADMINS));

        world.now = end;
        world.run(loss.clone());
        assert_eq!(
            (world.is_in(ADMINS), world.stored(request).state),
            (false, RequestState::Canceled),
            "{loss:?}"
        );
    }
}

#[test]
fn canceling_removes_only_what_the_request_gave() {
    let mut world = World::new();
    let earlier = Some(world.now.plus(settings::MIN_DURATION));
    let later = Some(world.now.plus(DAY));
    world.run(with_approval(WIKI));

    for (before, after, expected) in [
        (Some(join(WIKI, earlier)), None, earlier),
        (Some(join(WIKI, later)), None, later),
        (None, Some(join(WIKI, later)), later),
        (None, Some(Action::Transaction(vec![leave(WIKI), join(WIKI, earlier)])), earlier),
        (None, None, None),
    ] {
        world.run(before.unwrap_or_else(|| leave(WIKI)));
        let request = world.request(ANN, WIKI).unwrap();
        world.approve(ROOT, request).unwrap();
        if let Some(action) = after {
            world.run(action);
        }

        assert!(matches!(world.cancel(request), Ok(_) | Err(Rejection::AlreadyDecided)));
        assert_eq!(request.find_end_date(&world.rows, acme()), Ok(expected));
        assert_eq!(world.is_in(WIKI), expected.is_some());
    }
}

#[test]
fn canceling_an_extension_ends_what_earlier_requests_gave() {
    for has_other_grant in [false, true] {
        let mut world = World::new();
        let other_end = has_other_grant.then_some(world.now.plus(settings::MIN_DURATION));
        world.run(with_approval(WIKI));
        if has_other_grant {
            world.run(join(WIKI, other_end));
        }
        let first = world.request(ANN, WIKI).unwrap();
        world.approve(ROOT, first).unwrap();
        let second = world.request(ANN, WIKI).unwrap();
        world.approve(ROOT, second).unwrap();
        assert_eq!(world.stored(first).is_removed(&world.rows, acme(), world.now), Ok(false));
        assert_eq!(world.stored(second).extends_other_grant(world.now), has_other_grant);

        world.cancel(second).unwrap();
        assert_eq!(world.is_in(WIKI), has_other_grant);
        assert_eq!(second.find_end_date(&world.rows, acme()), Ok(other_end));
        assert_eq!(world.stored(first).grant.unwrap().removed_at, Some(world.now));
    }
}

#[test]
fn only_an_early_end_stays_on_record_as_a_removal() {
    let expire = Action::EndDate(EndDateCommand::Expire { principals: vec![MEMBER] });
    for (wait, action, is_removed) in [
        (settings::MIN_DURATION, leave(WIKI), true),
        (settings::MIN_DURATION, join(WIKI, None), false),
        (HOUR, expire, false),
    ] {
        let mut world = World::new();
        world.run(with_approval(WIKI));
        let request = world.request(ANN, WIKI).unwrap();
        world.approve(ROOT, request).unwrap();

        world.now = world.now.plus(wait);
        world.run(action);
        for at in [world.now, world.now.plus(DAY)] {
            assert_eq!(world.stored(request).is_removed(&world.rows, acme(), at), Ok(is_removed));
        }
    }
}

#[test]
fn a_reason_is_visible_and_reads_as_it_is_stored() {
    assert_eq!(parse_text("reason", "\u{200b} \u{feff}"), Ok(String::new()));
    assert_eq!(parse_text("reason", "a\u{200d}b"), Ok("a\u{200d}b".to_owned()));
    assert!(matches!(parse_text("reason", "a\u{202e}b"), Err(Rejection::Invalid { .. })));
}

#[test]
fn a_request_expires_and_stays_for_the_audit_retention() {
    let mut world = World::new();
    world.run(with_approval(WIKI));
    let request = world.request(ANN, WIKI).unwrap();

    world.now = world.now.plus(PENDING_FOR);
    assert_eq!(world.approve(ROOT, request), Err(Rejection::AlreadyDecided));
    world.clear_up();
    world.clear_up();
    assert_eq!(world.stored(request).state, RequestState::Expired);

    world.now = world.now.plus(crate::settings::of(&world.rows, acme()).unwrap().retention.acts);
    world.clear_up();
    assert_eq!(tables::ACCESS_REQUEST.count(&world.rows, acme(), &[], 1), 0);
}

#[test]
fn the_cleanup_emails_the_user_of_an_expired_request_once() {
    let mut world = World::new();
    world.run(with_approval(WIKI));
    let request = world.request(ANN, WIKI).unwrap();

    let url = Label::parse("https://id.example.com").unwrap();
    let server = MailServer {
        url: url.clone(),
        user: None,
        password: None,
        from: url.clone(),
        reply_to: None,
        rate: 300,
    };
    tables::MAIL_SERVER.put(&mut world.rows, &[], &server).unwrap();
    tables::OPENID_BASE.put(&mut world.rows, &[], &Base::new(url)).unwrap();

    world.now = world.now.plus(PENDING_FOR);
    let cleanup = crate::upkeep::find_action(&world.rows, acme(), world.now).unwrap().unwrap();
    world.run(cleanup.clone());
    world.run(cleanup);

    let mails = outbox::list(&world.rows, acme(), None, 9).unwrap();
    let sent: Vec<_> = mails.into_iter().map(|mail| (mail.user, mail.content)).collect();
    let notice = Notice::AccessNotApproved(world.stored(request).group_name);
    assert_eq!(sent, [(Some(ANN), Content::Notice(notice))]);
}

#[test]
fn a_user_sends_twenty_requests_a_day_and_their_reasons_go_with_the_user() {
    let mut world = World::new();
    world.run(with_approval(WIKI));
    for _ in 0..MAX_REQUESTS_A_DAY {
        let request = world.request(ANN, WIKI).unwrap();
        world.cancel(request).unwrap();
    }
    assert!(matches!(world.request(ANN, WIKI), Err(Rejection::LimitReached { .. })));

    world.now = world.now.plus(DAY);
    world.request(ANN, WIKI).unwrap();
    world.run(Action::DeleteUser { user: ANN });
    let all = store::list_newest(&world.rows, acme(), None, None, usize::MAX).unwrap();
    assert_eq!(all.len(), MAX_REQUESTS_A_DAY + 1);
    assert!(all.iter().all(|one| one.reason.is_empty() && one.state == RequestState::Canceled));
}

#[test]
fn a_restore_cancels_what_is_open_and_revives_nothing_canceled() {
    let mut world = World::new();
    world.run(with_approval(WIKI));
    world.run(just_in_time(ADMINS, STAFF));
    let pending = world.request(HANK, WIKI).unwrap();
    let approved = world.request(ANN, WIKI).unwrap();
    world.approve(ROOT, approved).unwrap();
    world.request(ANN, ADMINS).unwrap();

    let backup = world.back_up();
    world.cancel(approved).unwrap();
    world.restore(backup);

    assert!(!world.is_in(WIKI) && !world.is_in(ADMINS));
    assert_eq!(world.stored(pending).state, RequestState::Canceled);
    world.request(ANN, ADMINS).unwrap();
}

#[test]
fn a_restore_brings_a_removed_member_back_unless_that_was_an_activation() {
    for is_permanent in [false, true] {
        let mut world = World::new();
        world.run(just_in_time(WIKI, STAFF));
        world.request(ANN, WIKI).unwrap();
        if is_permanent {
            world.run(join(WIKI, None));
        }

        let backup = world.back_up();
        world.run(leave(WIKI));
        world.restore(backup);
        assert_eq!(world.is_in(WIKI), is_permanent);
    }
}

#[test]
fn leaving_a_group_without_an_end_date_ends_the_activation_too() {
    let mut world = World::new();
    world.run(just_in_time(WIKI, STAFF));
    world.request(ANN, WIKI).unwrap();

    world.run(leave(TEAM));
    assert!(!world.is_in(WIKI));
}

#[test]
fn a_denial_and_a_grant_say_who_has_decided() {
    let mut world = World::new();
    let root = Some(Principal::User(ROOT));
    world.run(with_approval(WIKI));

    let request = world.request(ANN, WIKI).unwrap();
    world.send(ROOT, Action::AccessRequest(Deny { request, comment: "Not now".to_owned() })).unwrap();
    let denied = world.stored(request);
    assert_eq!((denied.state, denied.comment.as_str()), (RequestState::Denied, "Not now"));
    assert_eq!((denied.decided_by, denied.decided_at), (root, Some(world.now)));

    let request = world.request(ANN, WIKI).unwrap();
    world.approve(ROOT, request).unwrap();
    let (_, by) = Edge::Member(WIKI, MEMBER).find_origin(&world.rows, acme()).unwrap();
    assert_eq!(by, Some(Grantor { principal: root, source: effective::Source::Request }));
}

#[test]
fn canceling_leaves_nothing_once_the_earlier_membership_is_over() {
    let mut world = World::new();
    let end = world.now.plus(settings::MIN_DURATION);
    world.run(with_approval(WIKI));
    world.run(join(WIKI, Some(end)));
    let request = world.request(ANN, WIKI).unwrap();
    world.approve(ROOT, request).unwrap();

    // The sign-in and the command take a millisecond each.
    world.now = Timestamp(end.0 - 2);
    world.cancel(request).unwrap();
    assert_eq!((world.is_in(WIKI), world.stored(request).canceled_at), (false, Some(end)));
}

#[test]
fn a_request_that_nobody_can_approve_any_more_is_canceled_and_keeps_its_reason() {
    let shorter = RequestSettings { eligible: Eligible::Everyone, needs_approval: true, max_duration: HOUR };
    for (change, state) in [
        (Action::AccessRequest(Configure { group: WIKI, settings: Some(shorter) }), RequestState::Pending),
        (Action::AccessRequest(Configure { group: WIKI, settings: None }), RequestState::Canceled),
        (just_in_time(WIKI, STAFF), RequestState::Canceled),
        (Action::SetUserStatus { user: ANN, status: UserStatus::Disabled }, RequestState::Canceled),
    ] {
        let mut world = World::new();
        world.run(with_approval(WIKI));
        let request = world.request(ANN, WIKI).unwrap();

        world.run(change.clone());
        let stored = world.stored(request);
        assert_eq!((stored.state, stored.reason.as_str()), (state, "Incident"), "{change:?}");
    }
}

#[test]
fn a_command_erases_one_page_of_reasons_however_many_users_it_deletes() {
    let mut world = World::new();
    for group in [WIKI, ADMINS] {
        world.run(with_approval(group));
        world.request(ANN, group).unwrap();
        world.request(HANK, group).unwrap();
    }

    crate::purge::lower_limits(2);
    world.run(Action::Transaction(vec![Action::DeleteUser { user: ANN }, Action::DeleteUser { user: HANK }]));
    crate::purge::lower_limits(usize::MAX);

    let all = store::list_newest(&world.rows, acme(), None, None, usize::MAX).unwrap();
    assert_eq!(all.iter().filter(|one| one.reason.is_empty()).count(), 2);
}
