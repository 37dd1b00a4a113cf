//! Nothing that Acme controls opens, changes or reveals Globex, or administers the account.
//!
//! Acme controls its administrator, its provider with every session from there, its SCIM client, its domains and its
//! invitations. Between its moves, staff and users do what they may. The histories never read a mailbox.

mod cases;
mod restores;
mod rules;
mod world;

use std::collections::BTreeSet;
use std::fmt::Write as _;

use proptest::prelude::*;
use proptest::sample::{Index, select};

use super::config;
use super::restores::{backup, restore};
use crate::authority::caller;
use crate::directory::{GroupChanges, Provision};
use crate::factor::{self, FactorCommand, TotpSecret};
use crate::federation::ProviderChanges;
use crate::organization::domains::DomainProof;
use crate::organization::{
    self, Change, OrganizationChanges, OrganizationCommand, access, authority, domains, groups, invitations,
    members, scim, sso,
};
use crate::restore::RestoredRow;
use crate::slug::Slug;
use crate::user::{self, UserChanges};
use crate::{
    Action, Actor, FactorId, GroupId, PasswordHash, Principal, Rejection, SessionId, UserId, membership,
    purge,
};
use world::{
    ACME, ANN, CONSULTANT, Customer, GLOBEX, GUS, PEOPLE, Person, STAFF, STRANGER, World, account, client,
    describe_user, email, grant, id_of, label, role, session_of, user_of,
};

const ADDRESSES: [&str; 9] = [
    ANN,
    GUS,
    CONSULTANT,
    STAFF,
    STRANGER,
    "root@acme.example",
    "new@acme.example",
    "next@acme.example",
    "new@globex.example",
];

type Address = &'static str;

#[derive(Clone, Debug)]
enum Move {
    Acme(Attempt),
    Others(Event),
}

/// `Index` chooses one of the browsers that Acme controls.
#[derive(Clone, Debug)]
enum Attempt {
    Administer(Index, Customer, Request),
    Misuse(Index, Misuse, Address),
    Assert {
        subject: Address,
        address: Address,
    },
    /// Somebody else's browser comes to Acme's provider.
    AssertIn(Index, Address),
    OpenApplication(Index, Option<Customer>),
    Provision(Scim, Address, Address),
}

#[derive(Clone, Debug)]
enum Request {
    SetMember(Address, &'static str, bool),
    RemoveMember(Address),
    Invite(Address),
    Claim(&'static str),
    RemoveDomain(&'static str),
    RequireSso(bool),
    EnableProvider(Customer, bool),
    DeleteProvider(Customer),
    CreateProvider(Customer),
    DeleteDirectory(Customer),
    CreateDirectory,
    SetGroupRoles(&'static str),
    Delete,
}

/// What a session from Acme's provider tries outside Acme.
#[derive(Clone, Copy, Debug)]
enum Misuse {
    SetEmail,
    SetPassword,
    ResetMfa,
    AddFactor,
    EndSessions,
    AssignRole,
    DeleteUser,
    SignUp,
    AcceptInvitation,
}

#[derive(Clone, Copy, Debug)]
enum Scim {
    Create,
    Update(Option<bool>),
    Delete,
    AddToGroup,
}

#[derive(Clone, Debug)]
enum Event {
    SignIn(Person, Option<Customer>),
    Connect(Person),
    Join(Customer, Address),
    Leave(Customer, Address),
    InviteToGlobex(Address),
    Promote(Address),
    ChangeEmail(Address, Address),
    ResetMfa(Address),
    Import(Address),
    Backup,
    Restore,
    FinishJobs,
}

struct History {
    world: World,
    /// The first is that of its administrator.
    browsers_of_acme: Vec<Actor>,
    /// With the organization of each.
    applications_of_acme: Vec<(SessionId, Option<Customer>)>,
    /// Browsers that signed in with a password, and their applications. Those for Acme are apart, because Acme may end them.
    other_sessions: Vec<SessionId>,
    /// The latest session of each of those browsers.
    other_browsers: Vec<SessionId>,
    /// With the user of each.
    applications_in: Vec<(SessionId, Customer, UserId)>,
    ended: BTreeSet<SessionId>,
    backup: Vec<RestoredRow>,
}

fn any_attempt() -> impl Strategy<Value = Attempt> {
    let address = || select(&ADDRESSES[..]);
    let customer = || prop_oneof![3 => Just(ACME), 1 => Just(GLOBEX)];
    let role = || select(&["editor", "viewer", "staff"][..]);
    let domain = || select(&["acme.example", "globex.example", "other.example"][..]);
    let request = prop_oneof![
        3 => (address(), role(), any::<bool>()).prop_map(|(who, role, is)| Request::SetMember(who, role, is)),
        2 => address().prop_map(Request::RemoveMember),
        3 => address().prop_map(Request::Invite),
        2 => domain().prop_map(Request::Claim),
        1 => domain().prop_map(Request::RemoveDomain),
        1 => any::<bool>().prop_map(Request::RequireSso),
        1 => (customer(), any::<bool>()).prop_map(|(whose, is_on)| Request::EnableProvider(whose, is_on)),
        1 => customer().prop_map(Request::DeleteProvider),
        2 => customer().prop_map(Request::CreateProvider),
        1 => customer().prop_map(Request::DeleteDirectory),
        1 => Just(Request::CreateDirectory),
        1 => role().prop_map(Request::SetGroupRoles),
        1 => Just(Request::Delete),
    ];
    let misuse = select(
        &[
            Misuse::SetEmail,
            Misuse::SetPassword,
            Misuse::ResetMfa,
            Misuse::AddFactor,
            Misuse::EndSessions,
            Misuse::AssignRole,
            Misuse::DeleteUser,
            Misuse::SignUp,
            Misuse::AcceptInvitation,
        ][..],
    );
    let scim = prop_oneof![
        3 => Just(Scim::Create),
        3 => any::<Option<bool>>().prop_map(Scim::Update),
        1 => Just(Scim::Delete),
        1 => Just(Scim::AddToGroup),
    ];

    prop_oneof![
        4 => (any::<Index>(), customer(), request).prop_map(|(by, whose, what)| Attempt::Administer(by, whose, what)),
        3 => (any::<Index>(), misuse, address()).prop_map(|(by, what, whom)| Attempt::Misuse(by, what, whom)),
        3 => address().prop_map(|address| Attempt::Assert { subject: address, address }),
        1 => (address(), address()).prop_map(|(subject, address)| Attempt::Assert { subject, address }),
        2 => (any::<Index>(), address()).prop_map(|(browser, address)| Attempt::AssertIn(browser, address)),
        3 => (any::<Index>(), prop::option::of(customer())).prop_map(|(by, to)| Attempt::OpenApplication(by, to)),
        4 => (scim, address(), address()).prop_map(|(what, whom, to)| Attempt::Provision(what, whom, to)),
    ]
}

fn any_event() -> impl Strategy<Value = Event> {
    let address = || select(&ADDRESSES[..]);
    let person = || select(&PEOPLE[..]);
    let customer = || select(&[ACME, GLOBEX][..]);

    prop_oneof![
        4 => (person(), prop::option::of(customer())).prop_map(|(who, to)| Event::SignIn(who, to)),
        3 => person().prop_map(Event::Connect),
        4 => (customer(), address()).prop_map(|(to, who)| Event::Join(to, who)),
        1 => (customer(), address()).prop_map(|(from, who)| Event::Leave(from, who)),
        1 => address().prop_map(Event::InviteToGlobex),
        1 => address().prop_map(Event::Promote),
        1 => (address(), address()).prop_map(|(who, to)| Event::ChangeEmail(who, to)),
        1 => address().prop_map(Event::ResetMfa),
        1 => address().prop_map(Event::Import),
        1 => Just(Event::Backup),
        1 => Just(Event::Restore),
        1 => Just(Event::FinishJobs),
    ]
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn acme_reaches_neither_globex_nor_the_account(
        moves in prop::collection::vec(
            prop_oneof![2 => any_attempt().prop_map(Move::Acme).boxed(), 1 => any_event().prop_map(Move::Others).boxed()],
            100..300,
        ),
    ) {
        purge::lower_limits(2);
        let mut history = History::new();

        for one in &moves {
            match one {
                Move::Acme(attempt) => {
                    let outsiders = history.list_outsiders();
                    let before = history.observe(&outsiders);
                    history.attempt(attempt);
                    prop_assert_eq!(before, history.observe(&outsiders), "{:?}", attempt);
                }
                Move::Others(event) => history.let_happen(event),
            }
            history.check_sessions();
        }
    }
}

impl History {
    fn new() -> Self {
        let mut world = World::new();
        let browsers_of_acme = vec![world.sign_in(ANN).unwrap()];
        let backup = backup(&world.rows, account());
        Self {
            world,
            browsers_of_acme,
            applications_of_acme: Vec::new(),
            other_sessions: Vec::new(),
            other_browsers: Vec::new(),
            applications_in: Vec::new(),
            ended: BTreeSet::new(),
            backup,
        }
    }

    /// An ID that nobody has stands for an address that nobody has.
    fn user(&self, address: Address) -> UserId {
        self.world.find_user(address).unwrap_or(UserId::new(uuid::Uuid::max()))
    }

    fn attempt(&mut self, attempt: &Attempt) {
        match attempt {
            Attempt::Administer(by, customer, request) => self.administer(*by, *customer, request),
            Attempt::Misuse(by, misuse, whom) => self.misuse(*by, *misuse, whom),
            Attempt::Assert { subject, address } => {
                self.browsers_of_acme.extend(self.world.sign_in_at(ACME, subject, address));
            }
            Attempt::AssertIn(_, _) if self.other_browsers.is_empty() => {}
            Attempt::AssertIn(browser, address) => {
                let browser = browser.get_mut(&mut self.other_browsers);
                if let Ok(next) = self.world.sign_in_again_at(*browser, ACME, address) {
                    *browser = session_of(&next);
                }
            }
            Attempt::OpenApplication(by, customer) => {
                // With her password, the administrator is an ordinary user.
                if let Some(browser) = self.confined_browser(*by) {
                    let opened = self.world.open_application(&browser, *customer);
                    self.applications_of_acme.extend(opened.iter().map(|id| (*id, *customer)));
                    self.applications_in.extend(opened.iter().map(|id| (*id, ACME, user_of(&browser))));
                }
            }
            Attempt::Provision(what, whom, to) => self.provision(*what, whom, to),
        }
    }

    fn confined_browser(&self, by: Index) -> Option<Actor> {
        let confined = &self.browsers_of_acme[1..];
        (!confined.is_empty()).then(|| by.get(confined).clone())
    }

    fn administer(&mut self, by: Index, customer: Customer, request: &Request) {
        let is_by_administrator = by.index(3) > 0;
        let browser =
            if is_by_administrator { &self.browsers_of_acme[0] } else { by.get(&self.browsers_of_acme) };
        let browser = browser.clone();

        for change in self.changes_for(request) {
            let result = self.world.execute(&browser, change.clone().to(customer.id()));
            if customer == GLOBEX {
                let nobody = GroupId::new(uuid::Uuid::max());
                assert_eq!(result, self.world.execute(&browser, change.to(nobody)), "it reveals Globex");
            }
        }
    }

    fn changes_for(&self, request: &Request) -> Vec<Change> {
        let token = label("token");
        vec![match *request {
            Request::SetMember(who, role, is_administrator) => {
                Change::SetMember { user: self.user(who), grant: grant(&[role], is_administrator) }
            }
            Request::RemoveMember(who) => Change::RemoveMember { user: self.user(who) },
            Request::Invite(who) => {
                Change::Invite { emails: vec![email(who)], grant: grant(&["editor"], true), language: None }
            }
            Request::Claim(domain) => {
                let add = Change::AddDomain { domain: label(domain), token: token.clone() };
                return vec![
                    add,
                    Change::VerifyDomain { domain: label(domain), proof: DomainProof::Dns { token } },
                ];
            }
            Request::RemoveDomain(domain) => Change::RemoveDomain { domain: label(domain) },
            Request::RequireSso(is_on) => {
                Change::Update(OrganizationChanges { requires_sso: Some(is_on), ..Default::default() })
            }
            Request::EnableProvider(whose, is_on) => Change::UpdateProvider {
                provider: whose.provider(),
                changes: Box::new(ProviderChanges { is_enabled: Some(is_on), ..Default::default() }),
                options: None,
                roles: None,
            },
            Request::DeleteProvider(whose) => Change::DeleteProvider { provider: whose.provider() },
            Request::CreateProvider(whose) => whose.create_provider(),
            Request::DeleteDirectory(whose) => Change::DeleteDirectory { directory: whose.directory() },
            Request::CreateDirectory => ACME.create_directory(),
            Request::SetGroupRoles(name) => Change::SetGroupRoles { group: team(), roles: vec![role(name)] },
            Request::Delete => Change::Delete,
        }]
    }

    fn misuse(&mut self, by: Index, misuse: Misuse, address: Address) {
        let Some(browser) = self.confined_browser(by) else { return };
        let user = user_of(&browser);
        let principal = Principal::User(user);
        let id = self.world.new_id();

        let action = match misuse {
            Misuse::SetEmail => Action::UpdateUser {
                user,
                changes: UserChanges { email: Some(email(address)), ..Default::default() },
            },
            Misuse::SetPassword => {
                Action::SetPassword { user, password: PasswordHash::new("other".to_owned()), history: 0 }
            }
            Misuse::ResetMfa => Action::Factor(FactorCommand::Reset { user: self.user(address) }),
            Misuse::AddFactor => Action::Factor(FactorCommand::AddTotp {
                user,
                factor: FactorId::new(id),
                label: label("Phone"),
                secret: TotpSecret::new([7; 20]),
            }),
            Misuse::EndSessions => Action::EndSessions { principal, except: None },
            Misuse::AssignRole => Action::AssignRole { principal, role: role("staff") },
            Misuse::DeleteUser => Action::DeleteUser { user: self.user(address) },
            Misuse::SignUp => Action::Organization(OrganizationCommand::SignUp {
                id: GroupId::new(id),
                slug: Slug::parse("initech").unwrap(),
                name: label("Initech"),
                client: client(),
            }),
            Misuse::AcceptInvitation => {
                let open =
                    invitations::list(&self.world.rows, account(), GLOBEX.id(), self.world.now).unwrap();
                let Some(invitation) = open.first().map(|one| one.id) else { return };
                Action::Organization(OrganizationCommand::AcceptInvitation {
                    organization: GLOBEX.id(),
                    invitation,
                })
            }
        };

        assert!(self.world.execute(&browser, action).is_err(), "{misuse:?}");
    }

    fn provision(&mut self, what: Scim, whom: Address, to: Address) {
        let user = self.user(whom);
        let changes = GroupChanges { name: Some(label("Team")), add: vec![user], ..Default::default() };
        let provisions = match what {
            Scim::Create => {
                vec![Provision::CreateUser {
                    user: UserId::new(self.world.new_id()),
                    state: describe_user(whom, None),
                }]
            }
            Scim::Update(active) => vec![Provision::UpdateUser { user, state: describe_user(to, active) }],
            Scim::Delete => vec![Provision::DeleteUser { user }],
            Scim::AddToGroup => vec![
                Provision::CreateGroup { group: team(), changes: changes.clone() },
                Provision::UpdateGroup { group: team(), changes: changes.clone() },
                Provision::UpdateGroup { group: GLOBEX.id(), changes },
            ],
        };

        for provision in provisions {
            drop(self.world.provision(ACME, provision));
        }
    }

    fn let_happen(&mut self, event: &Event) {
        // Acme's administrator has a password, with which she may use whatever she is given.
        let outsider = |address| Some(self.user(address)).filter(|user| *user != id_of(ANN));

        let action = match *event {
            Event::SignIn(person, customer) => return self.sign_in(person, customer),
            Event::Connect(person) => return drop(self.world.connect(ACME, person)),
            Event::Join(customer, who) => outsider(who)
                .map(|user| Change::SetMember { user, grant: grant(&["editor"], true) }.to(customer.id())),
            Event::Leave(customer, who) => {
                outsider(who).map(|user| Change::RemoveMember { user }.to(customer.id()))
            }
            Event::InviteToGlobex(who) => {
                let invite =
                    Change::Invite { emails: vec![email(who)], grant: grant(&[], true), language: None };
                let browser = self.world.sign_in(GUS);
                return drop(browser.and_then(|by| self.world.execute(&by, invite.to(GLOBEX.id()))));
            }
            Event::Promote(who) => outsider(who)
                .map(|user| Action::AssignRole { principal: Principal::User(user), role: role("staff") }),
            Event::ChangeEmail(who, to) => Some(Action::UpdateUser {
                user: self.user(who),
                changes: UserChanges { email: Some(email(to)), ..Default::default() },
            }),
            Event::ResetMfa(who) => Some(Action::Factor(FactorCommand::Reset { user: self.user(who) })),
            Event::Import(who) => return self.world.import_member(GLOBEX, who),
            Event::Backup => return self.backup = backup(&self.world.rows, account()),
            Event::Restore => {
                restore(&mut self.world.rows, self.world.now, account(), &self.backup).unwrap();
                self.browsers_of_acme
                    .splice(..1, self.world.sign_in(ANN).ok().or(self.browsers_of_acme.first().cloned()));
                return;
            }
            Event::FinishJobs => return self.world.finish_jobs(),
        };

        drop(action.map(|action| self.world.run(action)));
    }

    fn sign_in(&mut self, person: Person, customer: Option<Customer>) {
        let Ok(browser) = self.world.sign_in(person) else { return };
        self.other_sessions.push(session_of(&browser));
        self.other_browsers.push(session_of(&browser));

        let Ok(application) = self.world.open_application(&browser, customer) else { return };
        self.applications_in.extend(customer.map(|customer| (application, customer, id_of(person))));
        if customer != Some(ACME) {
            self.other_sessions.push(application);
        }
    }

    /// The users on whom Globex or the account relies.
    fn list_outsiders(&self) -> Vec<UserId> {
        let rows = &self.world.rows;
        let users =
            ADDRESSES.iter().filter_map(|address| self.world.find_user(address)).chain(PEOPLE.map(id_of));
        let is_outside = |user: &UserId| {
            !members::was_created_by(rows, account(), ACME.id(), *user)
                || self.world.is_member(GLOBEX, *user)
                || !membership::roles_of(rows, account(), &Principal::User(*user)).unwrap().is_empty()
        };
        users.filter(is_outside).collect()
    }

    /// All that Acme must not change.
    fn observe(&self, outsiders: &[UserId]) -> String {
        let (rows, now, globex) = (&self.world.rows, self.world.now, GLOBEX.id());
        let mut text = String::new();
        let mut note = |seen: &dyn std::fmt::Debug| writeln!(text, "{seen:?}").unwrap();

        note(&organization::find(rows, account(), globex));
        note(&organization::count(rows, account(), 10));
        note(&organization::offered_roles(rows, account()));
        note(&members::list(rows, account(), globex, None, 100, now));
        note(&groups::list(rows, account(), globex));
        note(&invitations::list(rows, account(), globex, now));
        note(&domains::list(rows, account(), globex));
        note(&domains::owner_of(rows, account(), GLOBEX.domain().as_str()));
        note(&sso::list_providers(rows, account(), globex));
        note(&scim::list(rows, account(), globex));
        note(&membership::members_of(rows, account(), &role("staff"), None, 100));
        note(&self.other_sessions.iter().map(|id| self.world.is_live(*id)).collect::<Vec<_>>());

        for id in outsiders.iter().copied() {
            let profile = user::find(rows, account(), id).unwrap().map(|row| row.value);
            // A sign-in may change the names of a user who has nothing but Acme.
            let has_more = members::has_anything_outside(rows, account(), ACME.id(), id).unwrap_or(true);
            note(&profile.as_ref().map(|user| (&user.email, &user.name, user.status, user.epoch)));
            note(&profile.filter(|_| has_more).map(|user| (user.first_name, user.last_name)));
            note(&user::find_password(rows, account(), id).unwrap().map(|row| row.revision));
            note(&factor::list(rows, account(), id));
            note(&membership::roles_of(rows, account(), &Principal::User(id)));
            note(&members::roles_of(rows, account(), globex, id, now));
            note(&self.world.may_edit(id, &GLOBEX.document()));
        }
        text
    }

    fn check_sessions(&mut self) {
        let rows = &self.world.rows;

        for (id, customer) in &self.applications_of_acme {
            assert_eq!(*customer, Some(ACME), "Acme's provider has opened {id} for something else");
        }
        for (id, customer, user) in &self.applications_in {
            if self.world.is_live(*id) {
                assert!(self.world.is_member(*customer, *user), "{id} outlives the membership");
                assert!(!self.ended.contains(id), "{id} is valid again");
                assert_eq!(access::of_session(rows, account(), *id), Ok(Some(customer.id())));
            } else {
                self.ended.insert(*id);
            }
        }
        for browser in &self.browsers_of_acme {
            let Ok(caller) = caller(rows, account(), browser, None, self.world.now) else { continue };
            let seen = authority::may_read(rows, account(), &caller, GLOBEX.id());
            assert!(matches!(seen, Err(Rejection::NotFound(_))), "{seen:?}");
        }
    }
}

/// The group of Acme's SCIM client.
fn team() -> GroupId {
    GroupId::new(uuid::Uuid::from_u128(0x200))
}
