//! What the administrator and the help desk do with their own rights.

use uuid::Uuid;

use super::super::imports::{record, verified};
use super::super::world::new_user;
use super::company::{App, Company, Idp, Team, acme, find_provider, label};
use super::model::{Mfa, Person, Seat, Secret};
use super::moves::{Channel, Hire, Part, Recovery, Rule, Staff, Task, Way, Writer};
use super::people::{TENANT, subject_at};
use super::writers;
use crate::access_policy::{
    AccessPolicy, AccessPolicyCommand, Applications, Network, PolicyName, PolicyState, Requirement,
    SHORTEST_MAX_AGE,
};
use crate::configuration::{ConfigurationCommand, Plan, fingerprint};
use crate::delegation::DelegationCommand;
use crate::directory::DirectoryCommand;
use crate::factor::FactorCommand;
use crate::federation::{
    FederationCommand, GroupMapping, LinkPolicy, NewProvider, OAuthChanges, OAuthKind, ProtocolChanges,
    ProviderChanges, ProviderId, ProviderKind, ProviderUrl,
};
use crate::group::GroupCommand;
use crate::import::{self, Digests, Entry, ImportCommand, ImportedUser, Mode, Source};
use crate::ldap::LdapChanges;
use crate::mail::invitation::profile::Profile;
use crate::mail::link::LinkCommand;
use crate::mail::outbox;
use crate::openid::OpenIdCommand;
use crate::openid::access::AccessChanges;
use crate::openid::assurance::Assurance;
use crate::openid::client::{ClientSetting, ClientType, NewClient};
use crate::openid::options::ClientOption;
use crate::openid::proxy::ProxyChanges;
use crate::sign_in::SignInSetting;
use crate::user::{self, NewUser, PasswordlessUser, UserChanges, UserCommand, UserStatus};
use crate::{Action, Actor, Email, ImportId, Lifetime, Principal, ProviderUid, Sealed, UserId, UserName};

/// The origin of the cookies of [`App::Wiki`].
pub(super) const ORIGIN: &str = "https://wiki.example.com";
const MINUTE: Lifetime = Lifetime::from_secs(60);

pub(super) fn create_app(app: App) -> Action {
    let own = match app {
        App::Portal => api_access(false),
        App::Wiki => origins(false),
        App::Mail => ClientOption::Ldap(Some(LdapChanges::default())),
    };
    let settings = vec![
        ClientSetting::Name(label(app.id().as_str())),
        ClientSetting::Option(access(false)),
        ClientSetting::Option(own),
        ClientSetting::Option(ClientOption::SignInUrl(
            (app == App::Portal).then(|| label("https://portal.test/sign-in")),
        )),
    ];
    let new = NewClient { id: app.id(), client_type: ClientType::Confidential, settings, secret: None };
    Action::OpenId(OpenIdCommand::CreateClient(new))
}

pub(super) fn create_provider(idp: Idp, uid: Uuid) -> Action {
    let (kind, own) = match idp {
        Idp::Oidc => {
            let issuer = ProviderUrl::parse("issuer", "https://idp.example").ok();
            (OAuthKind::Oidc, OAuthChanges { issuer, ..OAuthChanges::default() })
        }
        Idp::Entra => (OAuthKind::Entra, tenants(false)),
    };
    let oauth =
        OAuthChanges { client_id: Some(label("conclave")), secret: Some(Sealed::new(vec![1])), ..own };
    let settings = ProviderChanges {
        name: Some(label(idp.id())),
        protocol: Some(ProtocolChanges::OAuth(oauth)),
        domains: Some(vec![label("corp")]),
        creates_users: Some(true),
        link: Some(LinkPolicy::VerifiedEmail),
        groups: Some(GroupMapping {
            claim: label("groups"),
            map: [(label("administrators"), Team::Mapped.id())].into(),
        }),
        trusts_mfa: Some(true),
        ..ProviderChanges::default()
    };

    let id = ProviderId::parse(idp.id()).unwrap();
    let new = NewProvider { id, uid: ProviderUid::new(uid), kind: ProviderKind::OAuth(kind), settings };
    Action::Federation(FederationCommand::CreateProvider(Box::new(new)))
}

fn access(is_tight: bool) -> ClientOption {
    let groups = Some(vec![Team::Employees.id(), Team::Mapped.id(), Team::Scim.id()]);
    ClientOption::Access(Some(AccessChanges {
        everyone: Some(!is_tight),
        groups,
        ..AccessChanges::default()
    }))
}

/// Without a requirement, it has a `max_age`.
fn build_policy(require: Option<Requirement>, is_tight: bool) -> AccessPolicy {
    AccessPolicy {
        name: PolicyName::parse(require.map_or("recent", Requirement::name)).unwrap(),
        applications: Applications::All,
        administration: false,
        except_groups: [Team::Employees.id()].into(),
        outside: None,
        require,
        max_age: require.is_none().then_some(SHORTEST_MAX_AGE),
        state: if is_tight { PolicyState::Enforced } else { PolicyState::ReportOnly },
    }
}

fn office(is_tight: bool) -> Network {
    Network::parse("office", &[if is_tight { "203.0.113.128/25" } else { "203.0.113.0/24" }]).unwrap()
}

fn deny_outside_office() -> [Action; 2] {
    let policy = AccessPolicy {
        name: PolicyName::parse("office").unwrap(),
        outside: Some([office(false).name].into()),
        ..build_policy(Some(Requirement::Deny), true)
    };
    [AccessPolicyCommand::SetNetwork(office(false)), AccessPolicyCommand::SetPolicy(policy)]
        .map(Action::AccessPolicy)
}

fn set_policy(require: Option<Requirement>, is_tight: bool) -> Action {
    Action::AccessPolicy(AccessPolicyCommand::SetPolicy(build_policy(require, is_tight)))
}

fn api_access(is_tight: bool) -> ClientOption {
    ClientOption::ApiUser((!is_tight).then(|| Staff::Desk.permissions().into_iter().collect()))
}

fn origins(is_tight: bool) -> ClientOption {
    let mut origins = vec![label("https://docs.example.com")];
    origins.extend((!is_tight).then(|| label(ORIGIN)));
    ClientOption::Proxy(Some(ProxyChanges { origins: Some(origins), ..ProxyChanges::default() }))
}

fn tenants(is_tight: bool) -> OAuthChanges {
    let mut tenants = vec![label(&Uuid::from_u128(1).to_string())];
    tenants.extend((!is_tight).then(|| label(&TENANT.to_string())));
    OAuthChanges { tenants: Some(tenants), ..OAuthChanges::default() }
}

fn set_address(user: UserId, email: Email) -> Action {
    Action::UpdateUser { user, changes: UserChanges { email: Some(email), ..UserChanges::default() } }
}

impl Company {
    pub(super) fn hire(&mut self, seat: usize, hire: Hire) {
        if self.user(seat).is_some() {
            return;
        }
        if user::find(&self.world.rows, acme(), self.seats[seat].user).unwrap().is_some() {
            self.seats[seat] = Seat::new(UserId::new(self.draw_id()));
        }

        let (id, name) = (self.seats[seat].user, Person::Owner.name(seat));
        match hire {
            Hire::Create { by, mailbox, has_password: true } => {
                let password = self.draw_password(by.confidant(), id);
                let new =
                    NewUser { id, password, ..new_user(0, &name, Some(mailbox.mailbox(seat)), Vec::new()) };
                // The owner gets the first password too.
                self.learn(Person::Owner, id, Secret::Password(new.password.clone()), Mfa::None);
                drop(self.run_as(by, Action::CreateUser(new)));
            }
            Hire::Create { by, mailbox, has_password: false } => {
                let (name, email) = (UserName::parse(&name).ok(), Some(mailbox.mailbox(seat)));
                let new = PasswordlessUser {
                    id,
                    name,
                    email,
                    first_name: None,
                    last_name: None,
                    roles: Vec::new(),
                };
                drop(self.run_as(by, Action::User(UserCommand::CreatePasswordless(new))));
                drop(self.run_as(by, Action::User(UserCommand::SendFirstPassword { user: id })));
            }
            Hire::Import { by, mailbox } => self.import(seat, by, mailbox),
            Hire::Invite { by, mailbox } => self.invite(seat, by, mailbox),
            Hire::Scim => self.write(seat, Writer::ScimUser { is_active: true, sets_password: true }),
            Hire::Ldap => self.write(seat, Writer::LdapUser { is_active: true, has_new_password: false }),
            Hire::Provider(idp) => {
                self.sign_in(
                    seat,
                    Person::Owner,
                    Way::Provider { idp, has_mfa: false, is_administrator: false },
                );
            }
        }
    }

    pub(super) fn manage(&mut self, seat: usize, by: Staff, task: Task) {
        let Some(current) = self.user(seat) else { return };
        let (user, person, member) = (current.id, by.confidant(), Principal::User(current.id));
        let email = person.other_mailbox(seat, current.email.as_ref());

        let action = match task {
            Task::SetPassword => {
                Action::SetPassword { user, password: self.draw_password(person, user), history: 0 }
            }
            Task::SetAddress => set_address(user, email),
            Task::AskAddress => Action::Link(LinkCommand::AskAddress { user, email, language: None }),
            Task::VerifyAddress => {
                Action::Link(LinkCommand::VerifyAddress { user, email: person.mailbox(seat) })
            }
            Task::CreateLink => Action::Link(LinkCommand::CreatePasswordLink { user }),
            Task::AddIdentity(idp) => {
                let provider = find_provider(&self.world.rows, idp.id());
                Action::Federation(FederationCommand::AddIdentity {
                    user,
                    provider,
                    subject: subject_at(idp, person, seat),
                })
            }
            Task::ResetMfa => Action::Factor(FactorCommand::Reset { user }),
            Task::Import => return self.import(seat, by, person),
            Task::Recover => Action::User(UserCommand::Recover {
                user,
                email: Some(email),
                password: Some(self.draw_password(person, user)),
            }),
            // The administrator would know that the address is not the owner's.
            Task::ConfirmAddress if by == Staff::Administrator => return,
            Task::ConfirmAddress => {
                Action::User(UserCommand::Recover { user, email: current.email, password: None })
            }
            Task::Promote => Action::Group(GroupCommand::AddMember { group: Team::Mapped.id(), member }),
            Task::Demote => Action::Group(GroupCommand::RemoveMember { group: Team::Mapped.id(), member }),
            Task::HandToScim => {
                Action::Directory(DirectoryCommand::SetUserManager { user, directory: Some(writers::scim()) })
            }
            Task::Delete => Action::DeleteUser { user },
        };
        drop(self.run_as(by, action));
    }

    pub(super) fn recover(&mut self, seat: usize, how: &Recovery) {
        let Some(current) = self.user(seat) else { return };
        let (user, password) = (current.id, self.draw_password(Person::Owner, current.id));

        let actions = match how {
            Recovery::Command { sets_address, sets_password } => {
                let email = sets_address.then(|| Person::Owner.mailbox(seat));
                vec![Action::User(UserCommand::Recover {
                    user,
                    email,
                    password: sets_password.then_some(password),
                })]
            }
            Recovery::ByHand(parts) => {
                let action_of = |part: &Part| match part {
                    Part::Address => {
                        set_address(user, Person::Owner.other_mailbox(seat, current.email.as_ref()))
                    }
                    Part::Password => Action::SetPassword { user, password: password.clone(), history: 0 },
                    Part::Factors => Action::Factor(FactorCommand::Reset { user }),
                    Part::Sessions => Action::EndSessions { principal: Principal::User(user), except: None },
                };
                parts.iter().map(action_of).collect()
            }
        };

        let ways = super::oracles::ways_in(self, seat, Person::Intruder);
        if actions.into_iter().all(|action| self.run_as(Staff::Administrator, action).is_ok()) {
            self.seats[seat].is_recovered = true;
            self.reached.extend(ways.into_iter().map(|(way, _)| format!("recovered from: {way}")));
        }
    }

    pub(super) fn set(&mut self, rule: Rule, is_tight: bool, channel: Channel) {
        if matches!(rule, Rule::Network) && is_tight {
            for action in deny_outside_office() {
                drop(self.run_as(Staff::Administrator, action));
            }
        }

        let action = self.action_for(rule, is_tight);
        let action = self.send_through(channel, action);
        drop(self.run_as(Staff::Administrator, action));
    }

    pub(super) fn send_through(&self, channel: Channel, action: Action) -> Action {
        let actions = vec![action];
        match channel {
            Channel::Api => actions[0].clone(),
            Channel::Transaction => Action::Transaction(actions),
            Channel::Plan => {
                let fingerprint = fingerprint(&self.world.rows, acme(), &[], &[]).unwrap();
                let plan = Plan {
                    name: label("default"),
                    listed: Vec::new(),
                    pruned: Vec::new(),
                    fingerprint,
                    actions,
                };
                Action::Configuration(ConfigurationCommand::Apply(plan))
            }
        }
    }

    fn action_for(&mut self, rule: Rule, is_tight: bool) -> Action {
        let uid = self.draw_id();
        let provider = |idp: Idp| find_provider(&self.world.rows, idp.id());
        let change_provider = |idp, changes| {
            Action::Federation(FederationCommand::UpdateProvider {
                provider: provider(idp),
                changes: Box::new(changes),
            })
        };
        let change_app = |app: App, setting| {
            Action::OpenId(OpenIdCommand::UpdateClient { client: app.id(), settings: vec![setting] })
        };
        let set_option = |app, option| change_app(app, ClientSetting::Option(option));
        let change_sign_in = |setting| Action::ChangeSignIn(vec![setting]);
        let demand = |roles| change_sign_in(SignInSetting::Demand { roles, grace: Lifetime(0) });
        let unchanged = ProviderChanges::default();

        match rule {
            Rule::MfaForAll if is_tight => demand(Vec::new()),
            Rule::MfaForAdministrators if is_tight => demand(vec![Staff::Administrator.role()]),
            Rule::MfaForAll | Rule::MfaForAdministrators => change_sign_in(SignInSetting::DemandNothing),
            Rule::PasskeysEnableMfa => change_sign_in(SignInSetting::PasskeysEnableMfa(is_tight)),
            Rule::RememberDays => change_sign_in(SignInSetting::RememberDays(if is_tight { 1 } else { 30 })),
            Rule::SessionLimits => Action::ChangeSignIn(vec![
                SignInSetting::SessionLifetime(Lifetime::from_secs(if is_tight { 300 } else { 43_200 })),
                SignInSetting::KeepSignedInDays(if is_tight { 0 } else { 30 }),
            ]),
            Rule::StrictDelegation => Action::Delegation(DelegationCommand::SetStrict(is_tight)),
            Rule::TrustMfa(idp) => {
                change_provider(idp, ProviderChanges { trusts_mfa: Some(!is_tight), ..unchanged })
            }
            Rule::Exclusive(idp) => {
                change_provider(idp, ProviderChanges { is_exclusive: Some(is_tight), ..unchanged })
            }
            Rule::ProviderEnabled(idp) => {
                change_provider(idp, ProviderChanges { is_enabled: Some(!is_tight), ..unchanged })
            }
            Rule::ProviderExists(idp) if is_tight => {
                Action::Federation(FederationCommand::DeleteProvider { provider: provider(idp) })
            }
            Rule::ProviderExists(idp) => create_provider(idp, uid),
            Rule::Tenant => change_provider(
                Idp::Entra,
                ProviderChanges { protocol: Some(ProtocolChanges::OAuth(tenants(is_tight))), ..unchanged },
            ),
            Rule::Access(app) => set_option(app, access(is_tight)),
            Rule::Assurance(app) => {
                let assurance = Some(if is_tight { Assurance::TwoFactors } else { Assurance::Password });
                set_option(
                    app,
                    ClientOption::Access(Some(AccessChanges { assurance, ..AccessChanges::default() })),
                )
            }
            Rule::Consent(app) => change_app(app, ClientSetting::AsksConsent(is_tight)),
            Rule::AppEnabled(app) => change_app(app, ClientSetting::IsEnabled(!is_tight)),
            Rule::AppExists(app) if is_tight => {
                Action::OpenId(OpenIdCommand::DeleteClient { client: app.id() })
            }
            Rule::AppExists(app) => create_app(app),
            Rule::ApiAccess => set_option(App::Portal, api_access(is_tight)),
            Rule::IdleTimeout => {
                set_option(App::Portal, ClientOption::RefreshIdle(is_tight.then_some(MINUTE)))
            }
            Rule::Origin => set_option(App::Wiki, origins(is_tight)),
            Rule::CookieLifetime => {
                let session = Some(if is_tight { MINUTE } else { Lifetime::from_secs(7 * 86_400) });
                set_option(
                    App::Wiki,
                    ClientOption::Proxy(Some(ProxyChanges { session, ..ProxyChanges::default() })),
                )
            }
            Rule::DenyingPolicy => set_policy(Some(Requirement::Deny), is_tight),
            Rule::MfaPolicy => set_policy(Some(Requirement::TwoFactors), is_tight),
            Rule::Network => Action::AccessPolicy(AccessPolicyCommand::SetNetwork(office(is_tight))),
            Rule::MaxAgePolicy => set_policy(None, is_tight),
            Rule::UserEnabled(seat) => {
                let status = if is_tight { UserStatus::Disabled } else { UserStatus::Active };
                Action::SetUserStatus { user: self.seats[seat].user, status }
            }
            Rule::Member(seat) => {
                let (group, member) = (Team::Employees.id(), Principal::User(self.seats[seat].user));
                Action::Group(if is_tight {
                    GroupCommand::RemoveMember { group, member }
                } else {
                    GroupCommand::AddMember { group, member }
                })
            }
        }
    }

    /// Creates the user, or updates it.
    fn import(&mut self, seat: usize, by: Staff, mailbox: Person) {
        let (user, import) = (self.seats[seat].user, ImportId::new(self.draw_id()));
        let plan = import::Plan {
            source: Source { format: label("csv"), name: None },
            is_dry_run: false,
            mode: Mode { updates: true, matches_email: true, ..Mode::default() },
            files: Vec::new(),
            total: 1,
            hashes: Vec::new(),
            notes: Vec::new(),
            expected: Lifetime(0),
        };
        let digest = u32::try_from(self.world.rows.revision).unwrap();
        let imported = ImportedUser {
            fresh_id: if self.user(seat).is_some() { UserId::new(self.draw_id()) } else { user },
            source_id: Some(user.to_string()),
            name: UserName::parse(&Person::Owner.name(seat)).ok(),
            email: Some(mailbox.mailbox(seat)),
            password: Some(self.draw_password(by.confidant(), user)),
            digests: Digests { email: digest, password: digest, ..Digests::default() },
            ..verified()
        };

        let records = vec![record(Entry::User(Box::new(imported))).into()];
        let step = ImportCommand::DetailedStep { import, number: 0, records };
        if self.run_as(by, Action::Import(ImportCommand::Start { import, plan: Box::new(plan) })).is_ok() {
            drop(self.run(&Actor::System, Action::Import(step)));
            drop(self.run(&Actor::System, Action::Import(ImportCommand::Finish { import, failure: None })));
        }
    }

    fn invite(&mut self, seat: usize, by: Staff, mailbox: Person) {
        let (emails, groups) = (vec![mailbox.mailbox(seat)], vec![Team::Employees.id()]);
        let name = crate::UserName::parse(&Person::Owner.name(seat)).ok().filter(|_| seat % 2 == 1);
        let invite = LinkCommand::invite(
            emails,
            Vec::new(),
            groups,
            None,
            Profile { name, ..Profile::default() },
            None,
        );
        if self.run_as(by, Action::Link(invite)).is_err() {
            return;
        }

        let Some(mail) = outbox::list(&self.world.rows, acme(), None, 1).unwrap().pop() else { return };
        let id = self.seats[seat].user;
        let user = NewUser {
            id,
            password: self.draw_password(mailbox, id),
            ..new_user(0, &Person::Owner.name(seat), None, Vec::new())
        };
        drop(self.run(
            &Actor::Anonymous,
            Action::Link(LinkCommand::AcceptInvitation { invitation: mail.id, user }),
        ));
    }
}
