//! The account in which the histories run, and the two ways to run a command in it: for good, or as a trial.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use uuid::Uuid;

use super::super::pools::{self, account, group};
use super::super::protocols;
use super::super::restores::{backup, restore};
use super::super::steps::{Step, passkey};
use super::super::world::{World, new_user};
use super::coverage::name_of;
use super::governance::Ledger;
use super::model::{Held, Mfa, Person, SEATS, Seat, Secret};
use super::moves::{Move, Staff};
use super::pipeline::Planted;
use super::{Exception, administration, chores, oracles, writers};
use crate::binding::{BindingKey, Grantee, Target};
use crate::credential::CredentialCommand;
use crate::factor::FactorCommand;
use crate::federation::{ProviderId, ProviderRef, provider};
use crate::group::{GroupCommand, NewGroup};
use crate::mail::link::LinkCommand;
use crate::mail::outbox;
use crate::openid::client::ClientId;
use crate::restore::RestoredRow;
use crate::role::NewRole;
use crate::rows::overlay::{Changes, Overlay};
use crate::rows::{is_row, prefix_of, tables};
use crate::session::{self, Grant, NewRefresh, NewSession, Proof, TokenProfile, UsedPasskey};
use crate::testing::MemoryRows;
use crate::user::{self, User, UserStatus};
use crate::{
    AccountId, Action, Actor, Command, GroupId, Label, Lifetime, Origin, PasswordHash, Permission, Principal,
    ProviderUid, Read, Rejection, Reply, RoleName, SecretHash, SessionId, Timestamp, UserId,
};

/// An identity provider with a group mapping.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Idp {
    Oidc,
    Entra,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum App {
    /// With `api_access` and refresh tokens.
    Portal,
    /// Behind forward auth.
    Wiki,
    /// Binds by LDAP.
    Mail,
}

/// The groups. All but the first give `*`.
#[derive(Clone, Copy, Debug)]
pub(super) enum Team {
    Employees,
    Mapped,
    Scim,
    Ldap,
}

pub(super) struct Company {
    /// Where its commands come from.
    pub(super) address: Option<core::net::IpAddr>,
    pub(super) world: World,
    pub(super) seats: [Seat; SEATS],
    pub(super) held: Vec<Held>,
    pub(super) planted: Vec<Planted>,
    pub(super) ledger: Ledger,
    /// Those whose credentials the administrator has confirmed.
    pub(super) confirmed: BTreeSet<Principal>,
    /// A secret that was accepted after it had been rejected.
    pub(super) revived: Option<String>,
    /// The commands that were accepted, and the situations that were reached.
    pub(super) reached: BTreeSet<String>,
    /// For the message of a failure.
    pub(super) trace: Vec<String>,
    /// The accepted commands, each with its time and revision. Those of restores are missing.
    pub(super) accepted: Vec<(Timestamp, u64, Command)>,
    staff_sessions: [Option<(SessionId, Timestamp)>; 3],
    saved: Option<(Vec<RestoredRow>, [Seat; SEATS])>,
    drawn: u64,
}

/// Commands on top of the rows, which leave no trace. After a rejection, only its result counts.
pub(super) struct Trial<'c> {
    address: Option<core::net::IpAddr>,
    world: &'c World,
    changes: Changes,
    revision: u64,
}

pub(super) const MONTH: Lifetime = Lifetime::from_secs(30 * 86_400);

static ACCOUNT: LazyLock<AccountId> = LazyLock::new(|| account(0));
static FOUNDED: LazyLock<(MemoryRows, Timestamp)> = LazyLock::new(found);

pub(super) fn acme() -> AccountId {
    *ACCOUNT
}

pub(super) fn label(text: &str) -> Label {
    Label::parse(text).unwrap()
}

pub(super) fn signed_in(user: UserId, session: SessionId) -> Actor {
    Actor::SignedIn { principal: Principal::User(user), session }
}

pub(super) fn command(by: &Actor, action: Action) -> Command {
    Command { account: acme(), by: by.clone(), origin: Origin::default(), expect: Vec::new(), action }
}

pub(super) fn hash_of(id: &Uuid) -> SecretHash {
    SecretHash::new(id.as_bytes().repeat(2).try_into().unwrap())
}

pub(super) fn open_browser(id: SessionId, proof: Proof) -> Action {
    let grant = Grant { profile: TokenProfile::Browser, ..Grant::native(MONTH) };
    Action::OpenSession(NewSession {
        id,
        proof,
        refresh: NewRefresh::Fixed(hash_of(id.uuid())),
        lifetime: MONTH,
        grant,
    })
}

/// The provider that has this ID now.
pub(super) fn find_provider(rows: &dyn Read, id: &str) -> ProviderRef {
    let id = ProviderId::parse(id).unwrap();
    let uid =
        provider::find(rows, acme(), &id).unwrap().map_or(ProviderUid::new(Uuid::nil()), |row| row.value.uid);
    ProviderRef { id, uid }
}

impl Idp {
    pub(super) const fn id(self) -> &'static str {
        match self {
            Self::Oidc => "sso",
            Self::Entra => "entra",
        }
    }
}

impl App {
    pub(super) const ALL: [Self; 3] = [Self::Portal, Self::Wiki, Self::Mail];

    pub(super) fn id(self) -> ClientId {
        ClientId::parse(&format!("{self:?}").to_lowercase()).unwrap()
    }
}

impl Team {
    pub(super) fn id(self) -> GroupId {
        group(50 + self as u8)
    }
}

impl Staff {
    /// Outside the pool of the other generators.
    const fn number(self) -> u8 {
        90 + self as u8
    }

    pub(super) fn role(self) -> RoleName {
        RoleName::parse(&format!("staff-{self:?}").to_lowercase()).unwrap()
    }

    pub(super) fn permissions(self) -> BTreeSet<Permission> {
        let texts: &[&str] = match self {
            Self::Administrator => &["*"],
            Self::Lead => &["iam:users:invite"],
            Self::Desk => &[
                "iam:users:*",
                "iam:groups:*",
                "iam:roles:*",
                "iam:sessions:*",
                "iam:imports:write",
                "iam:clients:*",
                "iam:service-accounts:*",
            ],
        };
        texts.iter().map(|text| Permission::parse(text).unwrap()).collect()
    }

    /// Who learns the secrets that this member of staff sets.
    pub(super) const fn confidant(self) -> Person {
        match self {
            Self::Administrator => Person::Owner,
            Self::Desk | Self::Lead => Person::Desk,
        }
    }
}

pub(super) fn create_staff(staff: Staff) -> [Action; 3] {
    let (n, role) = (staff.number(), staff.role());
    let (user, factor) = (pools::user(n), pools::factor(n));
    [
        Action::CreateRole(NewRole {
            name: role.clone(),
            description: None,
            permissions: staff.permissions(),
        }),
        Action::CreateUser(new_user(n, role.as_str(), None, vec![role.clone()])),
        Action::Factor(FactorCommand::AddPasskey { user, factor, label: label("key"), passkey: passkey(n) }),
    ]
}

fn found() -> (MemoryRows, Timestamp) {
    let mut world = World::new();
    for step in protocols::steps::first_steps() {
        world.take(&step).result.unwrap();
    }

    let mut actions = [Staff::Administrator, Staff::Desk].map(create_staff).concat();
    for team in [Team::Employees, Team::Mapped, Team::Scim] {
        let new = NewGroup { id: team.id(), name: label(&format!("{team:?}")), description: None };
        actions.push(Action::Group(GroupCommand::Create(new)));
    }
    actions.extend(chores::allow_sms());
    actions.extend(App::ALL.map(administration::create_app));
    actions.extend(
        [Idp::Oidc, Idp::Entra]
            .map(|idp| administration::create_provider(idp, Uuid::from_u128(1 + idp as u128))),
    );
    actions.extend(writers::create_directories(world.at));
    for team in [Team::Mapped, Team::Scim, Team::Ldap] {
        let key = BindingKey {
            grantee: Grantee::Group(team.id()),
            on: Target::all(),
            role: Staff::Administrator.role(),
        };
        actions.push(key.create(None).unwrap());
    }

    let root = signed_in(pools::user(0), pools::session(0));
    for action in actions {
        let by = if matches!(action, Action::Directory(_)) { &root } else { &Actor::System };
        let result = world.rows.apply(world.at, &command(by, action.clone()));
        assert!(result.is_ok(), "{result:?} for {action:?}");
    }
    (world.rows, world.at)
}

impl Company {
    pub(super) fn new() -> Self {
        let (rows, at) = FOUNDED.clone();
        Self {
            address: "203.0.113.7".parse().ok(),
            world: World { rows, at },
            // The other generators know the first of these IDs.
            seats: [5, 80].map(|n| Seat::new(pools::user(n))),
            held: Vec::new(),
            planted: Vec::new(),
            ledger: Ledger::default(),
            confirmed: BTreeSet::new(),
            revived: None,
            reached: BTreeSet::new(),
            trace: Vec::new(),
            accepted: Vec::new(),
            staff_sessions: [None; 3],
            saved: None,
            drawn: 0,
        }
    }

    /// The company under the rules of an earlier release, without the rows that it does not know.
    pub(super) fn at_level(level: u32) -> Self {
        // Earlier releases reject a command that has an address.
        let mut company = Self { address: None, ..Self::new() };
        let prefix = prefix_of(acme());
        let rows = &mut company.world.rows;

        rows.rows.retain(|key, row| {
            key.strip_prefix(prefix.as_slice()).is_none_or(|below| is_row(below, &row.value, level))
        });
        tables::LEVEL.put(rows, &[], &level).unwrap();
        company
    }

    pub(super) fn make(&mut self, one: &Move) {
        self.trace.push(if matches!(one, Move::Other(_)) { "Other".to_owned() } else { format!("{one:?}") });
        match one {
            Move::Hire(seat, hire) => self.hire(*seat, *hire),
            Move::Act(seat, person, way, deeds) => self.act(*seat, *person, *way, deeds),
            Move::Steal { seat, is_password } => self.steal(*seat, *is_password),
            Move::Manage(seat, Staff::Desk, task) => self.manage(*seat, Staff::Desk, *task),
            Move::Manage(seat, by, task) => self.grant_in_person(|company| company.manage(*seat, *by, *task)),
            Move::Write(seat, writer) => self.write(*seat, *writer),
            Move::Recover(seat, how) => self.recover(*seat, how),
            Move::Set { rule, is_tight, channel } => self.set(*rule, *is_tight, *channel),
            Move::Flip { rule, wait_ms, channel } => {
                self.set(*rule, true, *channel);
                self.wait(*wait_ms);
                self.set(*rule, false, *channel);
            }
            Move::Expire { seat, is_membership, returns } => self.expire(*seat, *is_membership, *returns),
            Move::Pipeline(job) => self.run_job(*job),
            Move::Govern(errand) => self.run_errand(*errand),
            Move::Wait(ms) => self.wait(*ms),
            Move::BackUp => self.saved = Some((backup(&self.world.rows, acme()), self.seats.clone())),
            Move::Restore => self.restore(),
            Move::Other(steps) => {
                for step in steps {
                    self.grant_in_person(|company| company.take(step));
                }
            }
            Move::Chore(seat, chore) => self.run_chore(*seat, *chore),
            Move::Samples { seat, first, deletes } => {
                self.grant_in_person(|company| company.run_samples(*seat, *first, *deletes));
            }
        }
    }

    pub(super) fn run(&mut self, by: &Actor, action: Action) -> Result<Reply, Rejection> {
        self.world.at = self.world.at.plus(Lifetime(10));
        let command = command(by, action);

        // `MemoryRows::apply` would copy all rows.
        let mut trial = self.trial();
        let result = trial.apply(&command);
        let Trial { changes, revision, .. } = trial;
        self.world.rows.revision = revision;
        if result.is_ok() {
            changes.commit(&mut self.world.rows);
        }

        self.observe(&command, &result);
        result
    }

    pub(super) fn run_as(&mut self, staff: Staff, action: Action) -> Result<Reply, Rejection> {
        let by = self.sign_in_staff(staff);
        self.run(&by, action)
    }

    pub(super) fn trial(&self) -> Trial<'_> {
        Trial {
            address: self.address,
            world: &self.world,
            changes: Changes::default(),
            revision: self.world.rows.revision,
        }
    }

    pub(super) fn draw_id(&mut self) -> Uuid {
        self.drawn += 1;
        Uuid::from_u64_pair(0x6a << 56, self.drawn)
    }

    /// A new password, which the person knows from now on.
    pub(super) fn draw_password(&mut self, person: Person, user: UserId) -> PasswordHash {
        let password = PasswordHash::new(self.draw_id().to_string());
        self.learn(person, user, Secret::Password(password.clone()), Mfa::None);
        password
    }

    pub(super) fn learn(&mut self, person: Person, user: UserId, secret: Secret, mfa: Mfa) {
        self.held.push(Held { person, user, secret, mfa, since: self.world.at, was_rejected: false });
    }

    /// The newest first.
    pub(super) fn held_by(&self, person: Person, user: UserId) -> impl Iterator<Item = &Held> {
        self.held.iter().rev().filter(move |held| held.person == person && held.user == user)
    }

    /// The employee's user, unless there is none.
    pub(super) fn user(&self, seat: usize) -> Option<User> {
        let found = user::find(&self.world.rows, acme(), self.seats[seat].user).unwrap();
        found.map(|row| row.value).filter(|user| user.status != UserStatus::Deleted)
    }

    /// A session with a recent factor, so that no rule about MFA stops the staff.
    pub(super) fn sign_in_staff(&mut self, staff: Staff) -> Actor {
        let (user, at) = (pools::user(staff.number()), self.world.at);
        let is_usable = |(id, since): &(SessionId, Timestamp)| {
            at < since.plus(Lifetime::from_secs(300))
                && session::live(&self.world.rows, acme(), *id, at).is_ok()
        };
        if let Some((id, _)) = self.staff_sessions[staff as usize].filter(is_usable) {
            return signed_in(user, id);
        }

        let id = SessionId::new(self.draw_id());
        let used = UsedPasskey {
            factor: pools::factor(staff.number()),
            counter: 0,
            is_backed_up: true,
            is_verified: true,
        };
        drop(self.run(&Actor::Anonymous, open_browser(id, Proof::Passkey { user, used })));
        self.staff_sessions[staff as usize] = Some((id, at));
        signed_in(user, id)
    }

    pub(super) fn take(&mut self, step: &Step) {
        let taken = self.world.take(&Step { wait_ms: step.wait_ms.max(10), ..step.clone() });
        self.observe(&taken.command, &taken.result);
    }

    pub(super) fn wait(&mut self, ms: u64) {
        self.world.at = self.world.at.plus(Lifetime(ms));
        oracles::note_rejections(self);
    }

    fn observe(&mut self, command: &Command, result: &Result<Reply, Rejection>) {
        let name = name_of(&command.action);
        self.trace.push(format!("    {name} -> {result:?}"));
        if result.is_ok() {
            self.reached.insert(name);
            self.accepted.push((self.world.at, self.world.rows.revision, command.clone()));
            self.deliver_links(command);
            if let Action::Credential(CredentialCommand::Confirm(principal)) = command.action {
                self.confirmed.insert(principal);
            }
        }
        oracles::note_rejections(self);
    }

    fn deliver_links(&mut self, command: &Command) {
        let is_shown = matches!(command.action, Action::Link(LinkCommand::CreatePasswordLink { .. }));
        let desk = Principal::User(pools::user(Staff::Desk.number()));
        let is_by_desk = matches!(command.by, Actor::SignedIn { principal, .. } if principal == desk);

        for mail in outbox::list(&self.world.rows, acme(), None, 4).unwrap() {
            let (Some(user), Some(purpose)) = (mail.user, mail.content.purpose()) else { continue };
            let reader = match (is_shown, is_by_desk) {
                (true, true) => Person::Desk,
                (true, false) => Person::Owner,
                (false, _) => Person::who_reads(&mail.to),
            };
            if mail.id.revision == self.world.rows.revision {
                self.learn(reader, user, Secret::Link(purpose, mail.id), Mfa::None);
            }
        }
    }

    /// Runs commands of somebody who may give any permission, and has chosen the user.
    fn grant_in_person(&mut self, commands: impl FnOnce(&mut Self)) {
        let before = self.seats.each_ref().map(|seat| oracles::permissions_of(&self.world.rows, seat.user));
        commands(self);

        for (seat, before) in self.seats.iter_mut().zip(before) {
            let after = oracles::permissions_of(&self.world.rows, seat.user);
            seat.excused.extend(
                after.into_iter().filter(|one| Exception::GrantInPerson.excuses(!before.contains(one))),
            );
        }
    }

    fn restore(&mut self) {
        let Some((rows, seats)) = self.saved.clone() else { return };
        self.world.at = self.world.at.plus(Lifetime(10));
        if restore(&mut self.world.rows, self.world.at, acme(), &rows).is_err() {
            return;
        }
        self.reached.extend(["BeginRestore", "RestoreRows", "FinishRestore"].map(str::to_owned));

        for (seat, saved) in self.seats.iter_mut().zip(seats) {
            if Exception::Restore.excuses(seat.user != saved.user) {
                *seat = Seat { is_recovered: false, ..saved.clone() };
            }
            seat.excused.extend(saved.excused);
        }
        oracles::note_rejections(self);
    }
}

impl Trial<'_> {
    pub(super) fn run(&mut self, by: &Actor, action: Action) -> Result<Reply, Rejection> {
        self.apply(&command(by, action))
    }

    pub(super) fn rows(&mut self) -> Overlay<'_> {
        Overlay { base: &self.world.rows, changes: &mut self.changes, revision: self.revision }
    }

    fn apply(&mut self, command: &Command) -> Result<Reply, Rejection> {
        self.revision += 1;
        let (at, revision) = (self.world.at, self.revision);
        let address = self.address;
        crate::apply_from(&mut self.rows(), at, revision, command, address)
    }
}
