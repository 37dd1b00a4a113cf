//! What the employees do: they are hired, sign in, mistype passwords, adopt MFA and open applications.
//!
//! These are commands and not requests, because thousands of password hashes and signatures would take minutes.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::time::Duration;

use conclave_cluster::state::View;
use futures_util::future::try_join_all;
use tokio::time::Instant;
use uuid::Uuid;

use super::company::{
    AWS_DEVELOPERS, BEN, BINDINGS, CIRCLES, Change, DIVISIONS, EMERGENCY_ADMINS, EMPLOYEES, Employee, FARID,
    IT_ADMINS, MAYA, Mfa, TEAMS, redirect_uri,
};
use super::{DAY_MINUTES, DAYS, MINUTE_MS, Slot, provider};
use crate::app::{App, Request};
use crate::auth::mint::Mint;
use crate::auth::token;
use crate::cli::Failure;
use crate::domain::access_policy::{self, Case, Circumstances, report};
use crate::domain::binding::{BindingKey, Grantee, Target};
use crate::domain::delegation::Template;
use crate::domain::factor::{self, FactorCommand, FactorKind, Passkey, TOTP_STEP};
use crate::domain::group::{GroupCommand, NewGroup};
use crate::domain::lockout::{Lockout, RefusedSignIn, Why};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::access;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::session::{CODE_LIFETIME, Redemption};
use crate::domain::saml::SamlCommand;
use crate::domain::saml::session::{SessionIndex, SignIn};
use crate::domain::session::{
    self, Factors, First, Grant, NewRefresh, NewSession, Proof, Second, TokenProfile, UsedPasskey,
};
use crate::domain::user::attributes::Attributes;
use crate::domain::user::{self, NewUser, User, UserCommand, UserStatus};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, FactorId, GroupId, Label, Lifetime, Origin, Principal, Reply,
    RoleName, SessionId, UserId, UserName,
};

pub(super) const ACCOUNT: AccountId = AccountId::DEFAULT;
const SESSION: Lifetime = Lifetime::from_secs(12 * 3_600);
const ACCESS_TOKEN: Lifetime = Lifetime::from_secs(900);
pub(super) const TIMEOUT: Duration = Duration::from_mins(2);

/// The device, and the `User-Agent` of its browser.
const DEVICES: [(&str, &str); 3] = [
    ("MacBook", "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) Version/18.1 Safari/605.1.15"),
    ("Work laptop", "Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/141.0.0.0 Safari/537.36"),
    ("ThinkPad", "Mozilla/5.0 (X11; Linux x86_64; rv:144.0) Gecko/20100101 Firefox/144.0"),
];

/// The employees and their groups.
pub(super) struct Staff<'a> {
    pub(super) app: &'a App,
    groups: BTreeMap<&'static str, GroupId>,
}

/// A signed-in employee.
#[derive(Clone, Copy)]
pub(super) struct Browser {
    employee: Employee,
    pub(super) user: UserId,
    session: SessionId,
}

impl<'a> Staff<'a> {
    /// Creates the groups, and the employees who were there before the history begins.
    pub(super) async fn hire(app: &'a App) -> Result<Self, Failure> {
        let mut staff = Self { app, groups: BTreeMap::new() };
        let maya = staff.must_sign_in(MAYA).await?;
        let teams = TEAMS.iter().map(|team| (team.name, team.description));
        let circles = CIRCLES.map(|(name, description, _)| (name, description));
        let divisions = DIVISIONS.map(|(name, description, _)| (name, description));
        for (name, description) in
            teams.chain(circles).chain(divisions).chain([IT_ADMINS, AWS_DEVELOPERS, EMERGENCY_ADMINS])
        {
            let id = GroupId::new(random_id()?);
            let group =
                NewGroup { id, name: Label::parse(name)?, description: Some(Label::parse(description)?) };
            staff.act(maya, Action::Group(GroupCommand::Create(group))).await?;
            staff.groups.insert(name, id);
        }
        let first = (1..EMPLOYEES).map(Employee).filter(|employee| employee.hired_days_ago() == DAYS);
        try_join_all(first.map(|employee| staff.create(maya, employee))).await?;
        staff.organize(maya).await?;
        staff.act(maya, provider::create(app, staff.group(provider::TEAM)?)?).await?;
        staff.adopt(staff.must_sign_in(BEN).await?, Mfa::Passkey).await?;
        Ok(staff)
    }

    /// Nests the groups, gives them roles, and appoints the help desk.
    async fn organize(&self, by: Browser) -> Result<(), Failure> {
        for (name, _, members) in DIVISIONS {
            for member in members {
                let (group, member) = (self.group(name)?, self.group(member)?);
                self.act(by, Action::Group(GroupCommand::AddGroup { group, member })).await?;
            }
        }
        for (group, role, on) in BINDINGS {
            let grantee = Grantee::Group(self.group(group)?);
            let key = BindingKey { grantee, on: Target::parse(on)?, role: RoleName::parse(role)? };
            self.act(by, key.create(None)?).await?;
        }
        let (principal, role) =
            (Principal::User(self.id(FARID)?), RoleName::parse(Template::HelpDesk.name())?);
        self.act(by, Action::AssignRole { principal, role }).await
    }

    /// Lets the few employees who are active in a slot sign in and open an application.
    pub(super) async fn play_slot(&self, slot: Slot) -> Result<(), Failure> {
        let Some(chance) = chance_per_million(slot) else { return Ok(()) };
        let days_ago = slot.ago / DAY_MINUTES;
        let is_active = |employee: &Employee| {
            employee.roll("works", slot.ago, 1_000_000) < chance && days_ago <= employee.hired_days_ago()
        };

        let active = (1..EMPLOYEES).map(Employee).filter(is_active);
        try_join_all(active.map(|employee| self.work(employee, slot))).await.map(drop)
    }

    async fn work(&self, employee: Employee, slot: Slot) -> Result<(), Failure> {
        let days_ago = slot.ago / DAY_MINUTES;
        if self.user(employee)?.is_none() {
            let ben = self.must_sign_in(BEN).await?;
            self.create(ben, employee).await?;
        }
        if employee != BEN && employee.roll("mistypes", slot.ago, 30) == 0 {
            self.fail_sign_in(employee, &origin(employee)).await?;
        }
        let Some(browser) = self.sign_in(employee).await? else { return Ok(()) };
        if let Some((mfa, _)) = employee.mfa().filter(|(_, adopted)| *adopted >= days_ago) {
            self.adopt(browser, mfa).await?;
        }
        let applications = employee.team().applications;
        let choice = usize::try_from(employee.roll("opens", slot.ago, 60))? % applications.len();
        let client = applications.get(choice).copied().unwrap_or_default();
        if slot.ago * MINUTE_MS < report::PERIOD.0 {
            self.report_policies(browser, client)?;
        }
        // One in five never uses AWS, for reviewers to find.
        if !employee.0.is_multiple_of(5) && employee.roll("uses AWS", slot.ago, 2) == 0 {
            Box::pin(self.open_aws(browser)).await?;
        }
        self.open(browser, client).await
    }

    /// Signs in with SAML, if the access rule admits the employee.
    async fn open_aws(&self, browser: Browser) -> Result<(), Failure> {
        let client = ClientId::parse("aws")?;
        let principal = Principal::User(browser.user);
        let denial =
            access::denial_by_rules(&self.rows(), ACCOUNT, &principal, (&client, &[]), Assurance::Password)?;
        if denial.is_some() {
            return Ok(());
        }

        let index = SessionIndex { session: SessionId::new(random_id()?), nonce: random_id()? };
        let acs_url = RedirectUri::parse("https://signin.aws.amazon.com/saml")?;
        let sign_in = SignIn { index, client, browser: browser.session, acs_url, scopes: Vec::new() };
        let action = Action::Saml(SamlCommand::SignIn(sign_in));
        self.execute(Actor::System, &origin(browser.employee), action).await.map(drop)
    }

    /// Asks the report-only policies, as the authorization endpoint does.
    fn report_policies(&self, browser: Browser, client: &str) -> Result<(), Failure> {
        let rows = self.rows();
        let origin = origin(browser.employee);
        let own = session::find(&rows, ACCOUNT, browser.session)?.ok_or("no such session")?.value;
        let circumstances =
            Circumstances::of_session(&rows, ACCOUNT, &own, address_of(&origin), self.app.now(&rows))?;

        let client = ClientId::parse(client)?;
        let target = access_policy::Target::Application(&client);
        let case = Case { who: Principal::User(browser.user), target, circumstances };
        self.app.report_policies(&rows, ACCOUNT, &case, browser.session, &origin);
        Ok(())
    }

    pub(super) async fn change(&self, change: &Change) -> Result<(), Failure> {
        let action = match change {
            Change::AddToGroup(employee, group) => {
                // The provider links no identity of an administrator, so the first sign-in must come before.
                if employee.team().name == provider::TEAM {
                    self.sign_in(*employee).await?;
                }
                self.add_to_group(self.id(*employee)?, group)?
            }
            Change::RemoveFromGroup(employee, group) => {
                let (group, member) = (self.group(group)?, Principal::User(self.id(*employee)?));
                Action::Group(GroupCommand::RemoveMember { group, member })
            }
            Change::Deny(employee, client) => return self.deny(*employee, client).await,
            Change::RequestAws(employee, hours, reason, response) => {
                return Box::pin(self.request_aws(*employee, *hours, reason, *response)).await;
            }
            Change::StartReview(name, groups) => return Box::pin(self.start_review(name, groups)).await,
            Change::CompleteReview(removed) => return Box::pin(self.complete_review(*removed)).await,
            Change::AssignRole(employee, role) => Action::AssignRole {
                principal: Principal::User(self.id(*employee)?),
                role: RoleName::parse(role)?,
            },
            Change::Disable(employee) => {
                Action::SetUserStatus { user: self.id(*employee)?, status: UserStatus::Disabled }
            }
            Change::GuessPasswords(employees) => {
                let stranger =
                    Origin { address: Some("203.0.113.66".to_owned()), agent: Some("curl/8.9.1".to_owned()) };
                let guesses = employees
                    .clone()
                    .flat_map(|number| (0..Lockout::default().failures).map(move |_| Employee(number)));
                return try_join_all(guesses.map(|employee| self.fail_sign_in(employee, &stranger)))
                    .await
                    .map(drop);
            }
        };
        self.act(self.must_sign_in(BEN).await?, action).await
    }

    /// Creates a user with the administrator's password.
    async fn create(&self, by: Browser, employee: Employee) -> Result<(), Failure> {
        let password = user::find_password(&self.rows(), ACCOUNT, by.user)?.ok_or("no password")?.value.hash;
        let id = UserId::new(random_id()?);
        let role = if employee == BEN { "admin" } else { employee.team().role };
        let new = NewUser {
            id,
            name: Some(UserName::parse(&employee.username())?),
            email: Some(Email::parse(&employee.email())?),
            first_name: Some(Label::parse(employee.first_name())?),
            last_name: Some(Label::parse(employee.last_name())?),
            password,
            roles: vec![RoleName::parse(role)?],
        };
        let circles =
            CIRCLES.iter().filter(|(.., every)| employee.0.is_multiple_of(*every)).map(|(name, ..)| *name);
        let attributes = Attributes::new(employee.attributes())?;
        let mut actions =
            vec![Action::CreateUser(new), Action::User(UserCommand::SetAttributes { user: id, attributes })];
        for group in [employee.team().name].into_iter().chain(circles) {
            actions.push(self.add_to_group(id, group)?);
        }
        self.act(by, Action::Transaction(actions)).await
    }

    /// Signs in with the employee's strongest method. `None` if they are disabled or locked out.
    async fn sign_in(&self, employee: Employee) -> Result<Option<Browser>, Failure> {
        let Some(user) = self.user(employee)?.filter(User::is_active) else { return Ok(None) };
        let (rows, session) = (self.rows(), SessionId::new(random_id()?));
        let now = self.app.now(&rows);
        let proof = match factor::list(&rows, ACCOUNT, user.id)?.first() {
            _ if employee.team().name == provider::TEAM => provider::proof(employee, user.id, now)?,
            Some(factor) if matches!(factor.kind, FactorKind::Passkey(_)) => {
                let used =
                    UsedPasskey { factor: factor.id, counter: 0, is_backed_up: true, is_verified: true };
                Proof::Passkey { user: user.id, used }
            }
            Some(factor) => {
                let second = Second::Totp { factor: factor.id, step: now.0 / TOTP_STEP.0 };
                Proof::Factors(Factors {
                    user: user.id,
                    epoch: user.epoch,
                    proven_at: now,
                    second,
                    first: First::Password,
                })
            }
            None => {
                let password = user::find_password(&rows, ACCOUNT, user.id)?.ok_or("no password")?;
                Proof::Password { user: user.id, revision: password.revision }
            }
        };
        let grant = Grant {
            profile: TokenProfile::Browser,
            access: ACCESS_TOKEN,
            scope: Vec::new(),
            client: None,
            audience: Vec::new(),
        };
        let refresh = NewRefresh::Fixed(token::hash(Mint::random().refresh_token()?.expose()));
        let action =
            Action::OpenSession(NewSession { id: session, proof, refresh, lifetime: SESSION, grant });
        let reply = self.execute(Actor::Anonymous, &origin(employee), action).await?;
        Ok(matches!(reply, Reply::SessionOpened { .. }).then_some(Browser {
            employee,
            user: user.id,
            session,
        }))
    }

    pub(super) async fn must_sign_in(&self, employee: Employee) -> Result<Browser, Failure> {
        Ok(self.sign_in(employee).await?.ok_or("the employee is locked out")?)
    }

    async fn fail_sign_in(&self, employee: Employee, origin: &Origin) -> Result<(), Failure> {
        let attempt = RefusedSignIn::new(Some(self.id(employee)?), &employee.email(), Why::WrongPassword);
        self.execute(Actor::Anonymous, origin, Action::RefuseSignIn(attempt)).await.map(drop)
    }

    /// Adds a first factor, unless the employee has one. Nobody holds its key.
    async fn adopt(&self, browser: Browser, mfa: Mfa) -> Result<(), Failure> {
        let (user, factor, rows) = (browser.user, FactorId::new(random_id()?), self.rows());
        if !factor::list(&rows, ACCOUNT, user)?.is_empty() {
            return Ok(());
        }
        if mfa == Mfa::AuthenticatorApp {
            let (label, secret) = (Label::parse("Phone")?, Mint::random().totp_secret()?);
            self.act(browser, Action::Factor(FactorCommand::AddTotp { user, factor, label, secret })).await?;
            let step = self.app.now(&rows).0 / TOTP_STEP.0;
            return self
                .act(browser, Action::Factor(FactorCommand::ConfirmTotp { user, factor, step }))
                .await;
        }
        let passkey = Passkey {
            credential: random_id()?.into(),
            public_key: Vec::new(),
            host: Label::parse("localhost")?,
            counter: 0,
            is_syncable: true,
            is_backed_up: true,
            transports: Vec::new(),
            aaguid: [0; 16],
            is_security_key: false,
        };
        let label = Label::parse(device(browser.employee).0)?;
        self.act(browser, Action::Factor(FactorCommand::AddPasskey { user, factor, label, passkey })).await
    }

    /// Signs in to an application.
    async fn open(&self, browser: Browser, client: &str) -> Result<(), Failure> {
        let code = Redemption {
            session: SessionId::new(random_id()?),
            client: ClientId::parse(client)?,
            browser: browser.session,
            redirect_uri: Some(RedirectUri::parse(&redirect_uri(client))?),
            scopes: ["openid", "profile", "email"].into_iter().map(Label::parse).collect::<Result<_, _>>()?,
            resources: Vec::new(),
            expires_at: self.app.now(&self.rows()).plus(CODE_LIFETIME),
            key: None,
            refresh: NewRefresh::None,
            lifetime: SESSION,
            access: ACCESS_TOKEN,
        };
        let action = Action::OpenId(OpenIdCommand::RedeemCode(code));
        self.execute(Actor::System, &origin(browser.employee), action).await.map(drop)
    }

    /// Asks the access rule and records its denial, as the authorization endpoint does.
    async fn deny(&self, employee: Employee, client: &str) -> Result<(), Failure> {
        let browser = self.must_sign_in(employee).await?;
        let (principal, client) = (Principal::User(browser.user), ClientId::parse(client)?);
        let denial =
            access::denial_by_rules(&self.rows(), ACCOUNT, &principal, (&client, &[]), Assurance::Password)?;
        let denial = denial.ok_or("the access rule allows the employee")?;

        let by = Actor::SignedIn { principal, session: browser.session };
        self.app.record_denial(ACCOUNT, by, origin(employee), &client, &denial);
        Ok(())
    }

    fn add_to_group(&self, user: UserId, group: &str) -> Result<Action, Failure> {
        let group = self.group(group)?;
        Ok(Action::Group(GroupCommand::AddMember { group, member: Principal::User(user) }))
    }

    pub(super) fn group(&self, name: &str) -> Result<GroupId, Failure> {
        Ok(*self.groups.get(name).ok_or("no such group")?)
    }

    pub(super) async fn act(&self, browser: Browser, action: Action) -> Result<(), Failure> {
        let by = Actor::SignedIn { principal: Principal::User(browser.user), session: browser.session };
        self.execute(by, &origin(browser.employee), action).await.map(drop)
    }

    async fn execute(&self, by: Actor, origin: &Origin, action: Action) -> Result<Reply, Failure> {
        let request = Request::once(Instant::now() + TIMEOUT, origin.clone()).sent_from(address_of(origin));
        let command = Command { account: ACCOUNT, by, origin: origin.clone(), expect: Vec::new(), action };
        Ok(self.app.execute(&command, &request).await?.reply)
    }

    fn user(&self, employee: Employee) -> Result<Option<User>, Failure> {
        let rows = self.rows();
        let Some(id) = user::find_by_login(&rows, ACCOUNT, &employee.username())? else { return Ok(None) };
        Ok(user::find(&rows, ACCOUNT, id)?.map(|row| row.value))
    }

    pub(super) fn id(&self, employee: Employee) -> Result<UserId, Failure> {
        Ok(self.user(employee)?.ok_or("no such employee")?.id)
    }

    pub(super) fn rows(&self) -> View {
        self.app.cluster.view()
    }
}

/// How likely an employee signs in during a slot: most in the morning of a workday. `None` at night.
fn chance_per_million(slot: Slot) -> Option<u64> {
    let minute = slot.at.0 / MINUTE_MS;
    // 1970-01-01 was a Thursday.
    let is_weekend = matches!((minute / DAY_MINUTES) % 7, 2 | 3);
    let per_minute = match minute % DAY_MINUTES / 60 {
        7..11 => 1_100,
        11..18 => 450,
        18..23 => 120,
        _ => return None,
    };
    Some(slot.minutes * if is_weekend { per_minute / 5 } else { per_minute })
}

/// An IP address of a range that is reserved for documentation, and a browser.
fn origin(employee: Employee) -> Origin {
    Origin {
        address: Some(format!("198.51.100.{}", 10 + employee.0)),
        agent: Some(device(employee).1.to_owned()),
    }
}

fn address_of(origin: &Origin) -> Option<IpAddr> {
    origin.address.as_ref()?.parse().ok()
}

fn device(employee: Employee) -> (&'static str, &'static str) {
    DEVICES.get(employee.0 % DEVICES.len()).copied().unwrap_or_default()
}

pub(super) fn random_id() -> Result<Uuid, Failure> {
    Ok(Mint::random().uuid()?)
}
