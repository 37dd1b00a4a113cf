//! What the owner, the help desk and the intruder do as an employee's user. Each uses only the secrets that the model gives them.

use uuid::Uuid;

use super::super::steps::passkey;
use super::super::world::families;
use super::chores;
use super::company::{
    App, Company, Idp, MONTH, acme, find_provider, hash_of, label, open_browser, signed_in,
};
use super::model::{Held, Mfa, Person, Secret};
use super::moves::{Deed, Way};
use super::writers::LDAP;
use crate::directory::ldap::LdapProof;
use crate::factor::{self, FactorCommand, FactorKind, Passkey, TotpSecret};
use crate::federation::{AssertedEmail, Assertion, FederationCommand, ProviderProof, Step, Wanted, identity};
use crate::ldap::LdapCommand;
use crate::ldap::app_password::NewAppPassword;
use crate::ldap::bind::PasswordBind;
use crate::mail::ItemId;
use crate::mail::link::{self, LinkCommand, Purpose};
use crate::openid::device::NewDeviceRequest;
use crate::openid::session::{CODE_LIFETIME, OFFLINE_ACCESS, Program, Redemption};
use crate::openid::{OpenIdCommand, api_access};
use crate::session::{
    self, Factors, First, Grant, NewFactor, NewKind, NewRefresh, NewSession, Proof, RefreshHash, Rotation,
    Second, Succession, TokenProfile, UsedPasskey,
};
use crate::sms::SmsCommand;
use crate::sms::code::NewCode;
use crate::user::{self, User};
use crate::{
    Action, Actor, AppPasswordId, DeviceId, FactorId, Lifetime, PasswordHash, Principal, Reply, SessionId,
    UserId,
};

/// The Entra tenant of all people.
pub(super) const TENANT: Uuid = Uuid::from_u128(2);

/// A person in a browser's session.
#[derive(Clone, Copy)]
struct Visit {
    seat: usize,
    person: Person,
    user: UserId,
    session: SessionId,
}

pub(super) fn subject_at(idp: Idp, person: Person, seat: usize) -> String {
    match idp {
        Idp::Oidc => person.name(seat),
        Idp::Entra => format!("{TENANT}/{}", person.name(seat)),
    }
}

pub(super) fn ask_for(purpose: Purpose, user: &User) -> Action {
    let (login, others, language) = (user.login(), Vec::new(), None);
    Action::Link(if purpose == Purpose::SignIn {
        LinkCommand::AskSignIn { login, others, language }
    } else {
        LinkCommand::AskNewPassword { login, others, language }
    })
}

/// The command that uses a link or a code. `fresh` is the ID of its session, or its password.
pub(super) fn use_link(user: UserId, purpose: Purpose, link: ItemId, fresh: Uuid) -> Action {
    let password = PasswordHash::new(fresh.to_string());
    match purpose {
        Purpose::NewPassword => Action::Link(LinkCommand::SetPassword { user, link, password, history: 0 }),
        Purpose::Address => Action::Link(LinkCommand::ConfirmAddress { user, link }),
        Purpose::Undo => Action::Link(LinkCommand::UndoAddress { user, link }),
        Purpose::SignIn => {
            open_browser(SessionId::new(fresh), Proof::MailCode { user, link, wants_more: false })
        }
        Purpose::Invitation | Purpose::Support => Action::Link(LinkCommand::ConfirmSupport { link }),
    }
}

const fn used(factor: FactorId, is_verified: bool) -> UsedPasskey {
    UsedPasskey { factor, counter: 0, is_backed_up: true, is_verified }
}

impl Company {
    pub(super) fn act(&mut self, seat: usize, person: Person, way: Option<Way>, deeds: &[Deed]) {
        let user = self.seats[seat].user;
        let by_provider = Way::Provider { idp: Idp::Oidc, has_mfa: false, is_administrator: false };
        let mut session = if way.is_none() { self.find_browser(person, user) } else { None };
        for way in way.into_iter().chain([Way::Password, Way::Ldap, Way::Reset, by_provider]) {
            session = session.or_else(|| self.sign_in(seat, person, way));
        }

        let Some(session) = session.or_else(|| self.find_browser(person, user)) else {
            return self.use_links(person, user);
        };
        for deed in deeds {
            self.perform(Visit { seat, person, user: self.seats[seat].user, session }, *deed);
        }
    }

    pub(super) fn steal(&mut self, seat: usize, is_password: bool) {
        let user = self.seats[seat].user;
        self.seats[seat].is_recovered = false;

        if is_password {
            let stored = user::find_password(&self.world.rows, acme(), user).unwrap();
            if let Some(row) = stored {
                self.learn(Person::Intruder, user, Secret::Password(row.value.hash), Mfa::None);
            }
        } else {
            let is_in_browser = |held: &&Held| {
                matches!(held.secret, Secret::Session(_) | Secret::Cookie(_) | Secret::Device(_))
            };
            let copies = self.held_by(Person::Owner, user).filter(is_in_browser).take(4);
            let copies: Vec<_> =
                copies.map(|held| Held { person: Person::Intruder, ..held.clone() }).collect();
            self.held.extend(copies);
        }
    }

    /// What a node would pass on for this first step. `None` if the person lacks the secret.
    pub(super) fn first_proof(&self, seat: usize, person: Person, way: Way, fresh: Uuid) -> Option<Proof> {
        let (rows, user) = (&self.world.rows, self.seats[seat].user);
        let mut secrets = self.held_by(person, user).map(|held| &held.secret);
        match way {
            Way::Password | Way::Link | Way::Reset | Way::OwnPage { .. } => {
                let stored = user::find_password(rows, acme(), user).unwrap()?;
                let (known, revision) = (Secret::Password(stored.value.hash), stored.revision);
                let proof = if way == Way::Link {
                    Proof::Link { user, revision }
                } else {
                    Proof::Password { user, revision }
                };
                secrets.any(|secret| *secret == known).then_some(proof)
            }
            Way::EmailCode => {
                let link = self.find_link(person, user, Purpose::SignIn)?;
                Some(Proof::MailCode { user, link, wants_more: false })
            }
            Way::Passkey => {
                let own = self.factors_of(person, user).into_iter().find(factor::Factor::is_passkey)?;
                Some(Proof::Passkey { user, used: used(own.id, true) })
            }
            // The password in the directory is beyond a recovery here, so only the owner knows it.
            Way::Ldap => {
                let epoch = self.user(seat).filter(|_| person == Person::Owner)?.epoch;
                Some(Proof::Ldap(LdapProof {
                    provider: find_provider(rows, LDAP).uid,
                    user,
                    epoch,
                    wants_more: false,
                }))
            }
            Way::Provider { idp, has_mfa, is_administrator } => {
                let mut assertion = Assertion { has_mfa, ..self.assertion(seat, person, idp) };
                assertion
                    .groups
                    .extend((is_administrator && person == Person::Owner).then(|| label("administrators")));

                let step = Step::Callback { new_user: UserId::new(fresh), wanted: Wanted::Nothing };
                Some(Proof::Provider(Box::new(ProviderProof { assertion, step })))
            }
        }
    }

    pub(super) fn sign_in(&mut self, seat: usize, person: Person, way: Way) -> Option<SessionId> {
        match way {
            Way::OwnPage { waits } => self.use_own_page(seat, person, waits),
            Way::Password
            | Way::Link
            | Way::EmailCode
            | Way::Reset
            | Way::Passkey
            | Way::Ldap
            | Way::Provider { .. } => self.open_session(seat, person, way, open_browser),
        }
    }

    pub(super) fn open_session(
        &mut self,
        seat: usize,
        person: Person,
        way: Way,
        open: fn(SessionId, Proof) -> Action,
    ) -> Option<SessionId> {
        let (user, id) = (self.seats[seat].user, SessionId::new(self.draw_id()));
        if way == Way::EmailCode {
            self.fetch_link(seat, person, Purpose::SignIn)?;
        } else if way == Way::Reset {
            let link = self.fetch_link(seat, person, Purpose::NewPassword)?;
            self.follow_link(person, user, Purpose::NewPassword, link);
        }

        let proof = self.first_proof(seat, person, way, *user.uuid())?;
        let mut mfa = match way {
            Way::Passkey => Mfa::Own(self.world.at),
            Way::Provider { idp, has_mfa: true, .. } => Mfa::Provider(idp, self.world.at),
            Way::Password
            | Way::Link
            | Way::EmailCode
            | Way::Reset
            | Way::Ldap
            | Way::OwnPage { .. }
            | Way::Provider { .. } => Mfa::None,
        };
        // A provider creates no second user, because the ID is taken. It may find another one.
        let mut reply = self.run(&Actor::Anonymous, open(id, proof.clone())).ok()?;
        if let Reply::FactorNeeded { user: asked, epoch } = reply
            && asked == user
        {
            let (mut second, second_mfa) = self.second_proof(seat, person, way, epoch);
            if let Proof::Provider(first) = proof {
                second = second.after_provider(first.assertion);
            }
            reply = self.run(&Actor::Anonymous, open(id, second)).ok()?;
            mfa = second_mfa;
        }

        if !matches!(reply, Reply::SessionOpened { principal, .. } if principal == Principal::User(user)) {
            return None;
        }
        self.learn(person, user, Secret::Session(id), mfa);
        Some(id)
    }

    /// Uses a remembered browser or a factor, or adds a first one.
    fn second_proof(&mut self, seat: usize, person: Person, way: Way, epoch: u64) -> (Proof, Mfa) {
        let (user, proven_at) = (self.seats[seat].user, self.world.at);
        let first = match way {
            Way::Password | Way::Link | Way::Reset | Way::Passkey | Way::OwnPage { .. } => First::Password,
            Way::EmailCode => First::MailCode,
            Way::Ldap => First::Ldap,
            Way::Provider { .. } => First::Provider,
        };
        let prove = |second| Proof::Factors(Factors { user, epoch, proven_at, second, first });

        let devices = factor::devices_of(&self.world.rows, acme(), user, proven_at).unwrap();
        let device = devices.iter().find(|one| self.knows(person, user, &Secret::Device(one.id)));
        if let Some(device) = device.filter(|_| way == Way::Password) {
            return (prove(Second::Device { device: device.id }), Mfa::None);
        }
        if let Some(own) = self.factors_of(person, user).first() {
            let second = match &own.kind {
                FactorKind::Totp(totp) => Second::Totp { factor: own.id, step: totp.last_step + 1 },
                FactorKind::Passkey(_) => Second::Passkey(used(own.id, own.is_passkey())),
                FactorKind::Sms(_) => {
                    self.world.at = self.world.at.plus(Lifetime::from_secs(30));
                    let code = self.draw_sms(own.id);
                    let message = code.message;
                    drop(self.run(
                        &Actor::Anonymous,
                        Action::Sms(SmsCommand::SendCode { user, epoch, proven_at, code }),
                    ));
                    Second::Sms { factor: own.id, message }
                }
                FactorKind::RecoveryCodes(_) => Second::RecoveryCode { factor: own.id, number: 0 },
            };
            return (prove(second), Mfa::Own(self.world.at));
        }

        drop(self.run(&Actor::Anonymous, Action::Link(LinkCommand::AskFactorCode { user, language: None })));
        let mail = self.find_link(person, user, Purpose::SignIn);
        let factor = self.draw_factor(person, user);
        let kind = NewKind::Totp { secret: TotpSecret::new([7; 20]), step: 1 };
        let new = NewFactor { user, epoch, proven_at, factor, label: label("app"), kind, first, mail };
        (Proof::NewFactor(Box::new(new)), Mfa::Own(proven_at))
    }

    fn has_directory_password(&self, user: UserId) -> bool {
        let rows = &self.world.rows;
        crate::directory::ldap::provider_of(rows, acme(), user).unwrap().is_some()
            && crate::user::find_password(rows, acme(), user).unwrap().is_none()
    }

    fn perform(&mut self, visit: Visit, deed: Deed) {
        let Visit { seat, person, user, session } = visit;
        let (by, id) = (signed_in(user, session), self.draw_id());
        let Some(current) = self.user(seat) else { return };

        let action = match deed {
            // The server requires the current password, which only the owner knows.
            Deed::ChangePassword if person == Person::Owner && self.has_directory_password(user) => {
                self.seats[seat].password_version += 1;
                let provider = find_provider(&self.world.rows, LDAP);
                let version = self.seats[seat].password_version;
                let record = crate::directory::ldap::LdapSourceCommand::RecordPasswordChange {
                    provider,
                    user,
                    version,
                    replica: None,
                };
                drop(self.run(&by, Action::LdapSource(record)));
                return;
            }
            Deed::ChangePassword => {
                Action::SetPassword { user, password: self.draw_password(person, user), history: 0 }
            }
            Deed::ChangeAddress { confirms } => {
                let email = person.other_mailbox(seat, current.email.as_ref());
                drop(self.run(&by, Action::Link(LinkCommand::AskAddress { user, email, language: None })));
                let Some(link) = self.find_link(person, user, Purpose::Address).filter(|_| confirms) else {
                    return;
                };
                return self.follow_link(person, user, Purpose::Address, link);
            }
            Deed::AskForLinks => {
                drop(self.run(&by, Action::Link(LinkCommand::AskStepUpCode { user, language: None })));
                drop(self.run(&Actor::Anonymous, ask_for(Purpose::NewPassword, &current)));
                return;
            }
            Deed::UseLinks => return self.use_links(person, user),
            Deed::AddApp => return self.add_factor(visit, None),
            Deed::AddPasskey { is_security_key } => {
                return self.add_factor(
                    visit,
                    Some(Passkey { is_security_key, credential: id.as_bytes().to_vec(), ..passkey(0) }),
                );
            }
            Deed::AddPhone => return self.add_phone(visit),
            Deed::RepeatPassword => return self.repeat_password(visit),
            Deed::AllowDevice => return self.allow_device(visit),
            Deed::RemoveFactor => {
                let Some(oldest) = factor::list(&self.world.rows, acme(), user).unwrap().into_iter().next()
                else {
                    return;
                };
                Action::Factor(FactorCommand::Remove { user, factor: oldest.id })
            }
            Deed::RememberDevice => {
                let device = DeviceId::new(id);
                let remember = FactorCommand::RememberDevice {
                    user,
                    device,
                    label: label("Firefox"),
                    secret: hash_of(&id),
                };
                return self.obtain(visit, &by, Action::Factor(remember), Secret::Device(device));
            }
            Deed::ForgetDevices => Action::Factor(FactorCommand::RemoveDevices { user, device: None }),
            Deed::NewRecoveryCodes => Action::Factor(FactorCommand::NewRecoveryCodes {
                user,
                factor: self.draw_factor(person, user),
            }),
            Deed::Bind => {
                let Some(proof) = self.first_proof(seat, person, Way::Password, id) else { return };
                let bind = LdapCommand::Bind(Box::new(PasswordBind { client: App::Mail.id(), user, proof }));
                return drop(self.run(&Actor::Anonymous, Action::Ldap(bind)));
            }
            Deed::CreateAppPassword => {
                let (hash, id) = (hash_of(&id), AppPasswordId::new(id));
                let new = NewAppPassword { user, id, client: App::Mail.id(), label: label("Phone"), hash };
                return self.obtain(
                    visit,
                    &by,
                    Action::Ldap(LdapCommand::CreateAppPassword(new)),
                    Secret::AppPassword(id),
                );
            }
            Deed::Connect(idp) => return self.connect(visit, idp),
            Deed::Disconnect => {
                let Some((one, at)) = identity::of_user(&self.world.rows, acme(), user).unwrap().pop() else {
                    return;
                };
                Action::Federation(FederationCommand::RemoveIdentity {
                    user,
                    provider: at.id,
                    identity: one.id,
                })
            }
            Deed::Authorize { app, is_offline } => return self.authorize(visit, app, is_offline),
            Deed::Refresh => return self.refresh(visit),
            Deed::SignOut { is_everywhere: true } => {
                Action::EndSessions { principal: Principal::User(user), except: Some(session) }
            }
            Deed::SignOut { is_everywhere: false } => Action::EndSession { session },
        };
        drop(self.run(&by, action));
    }

    /// Runs a command that issues a secret. The secret is as strong as the session that it comes from.
    fn obtain(&mut self, visit: Visit, by: &Actor, action: Action, secret: Secret) {
        if self.run(by, action).is_ok() {
            let source =
                self.held.iter().find(|held| held.secret == Secret::Session(visit.session)).unwrap().clone();
            self.held.push(Held { person: visit.person, secret, was_rejected: false, ..source });
        }
    }

    fn add_factor(&mut self, visit: Visit, passkey: Option<Passkey>) {
        let (user, by) = (visit.user, signed_in(visit.user, visit.session));
        let (factor, label) = (self.draw_factor(visit.person, user), label("mine"));

        let last = if let Some(passkey) = passkey {
            FactorCommand::AddPasskey { user, factor, label, passkey }
        } else {
            let add = FactorCommand::AddTotp { user, factor, label, secret: TotpSecret::new([7; 20]) };
            drop(self.run(&by, Action::Factor(add)));
            FactorCommand::ConfirmTotp { user, factor, step: 1 }
        };
        self.complete_factor(visit, last);
    }

    fn add_phone(&mut self, visit: Visit) {
        let (user, factor) = (visit.user, self.draw_factor(visit.person, visit.user));
        let code = self.draw_sms(factor);
        let message = code.message;

        let add = FactorCommand::AddPhone { user, label: label("mobile"), code };
        drop(self.run(&signed_in(user, visit.session), Action::Factor(add)));
        self.complete_factor(visit, FactorCommand::ConfirmPhone { user, factor, message });
    }

    fn complete_factor(&mut self, visit: Visit, last: FactorCommand) {
        if self.run(&signed_in(visit.user, visit.session), Action::Factor(last)).is_ok() {
            // The person has just used the new factor in this session.
            for held in self.held.iter_mut().filter(|held| held.secret == Secret::Session(visit.session)) {
                held.mfa = Mfa::Own(self.world.at);
            }
        }
    }

    fn repeat_password(&mut self, visit: Visit) {
        let Visit { seat, person, user, session } = visit;
        let Some(proof @ Proof::Password { revision, .. }) =
            self.first_proof(seat, person, Way::Password, Uuid::nil())
        else {
            return;
        };
        drop(self.run(&signed_in(user, session), Action::ProvePassword { user, revision }));

        let Action::OpenSession(new) = open_browser(SessionId::new(self.draw_id()), proof.clone()) else {
            return;
        };
        if let Ok(Reply::SessionOpened { session: opened, .. }) =
            self.run(&Actor::Anonymous, Action::OpenId(OpenIdCommand::SignInBrowser { before: session, new }))
            && opened != session
        {
            self.learn(person, user, Secret::Session(opened), Mfa::None);
        }

        let id = SessionId::new(self.draw_id());
        let (presented, next) = (hash_of(id.uuid()), hash_of(&self.draw_id()));
        let native = NewSession {
            id,
            proof,
            refresh: NewRefresh::Rotating(presented),
            lifetime: MONTH,
            grant: Grant::native(MONTH),
        };
        if let Ok(Reply::SessionOpened { .. }) = self.run(&Actor::Anonymous, Action::OpenSession(native)) {
            self.learn(person, user, Secret::Session(id), Mfa::None);
            drop(self.run(&Actor::Anonymous, Action::RefreshSession(Rotation { presented, next })));
        }
    }

    fn allow_device(&mut self, visit: Visit) {
        let code = hash_of(&self.draw_id());
        let request = NewDeviceRequest {
            code,
            client: App::Portal.id(),
            client_name: label("TV"),
            scopes: Vec::new(),
            resources: Vec::new(),
            address: None,
        };
        drop(self.run(&Actor::System, Action::OpenId(OpenIdCommand::RequestDevice(request))));

        let allow = OpenIdCommand::DecideDevice { code, is_allowed: true };
        if self.run(&signed_in(visit.user, visit.session), Action::OpenId(allow)).is_ok() {
            self.authorize(visit, App::Portal, true);
        }
    }

    /// Tries both ways to link the person's own account at a provider.
    fn connect(&mut self, visit: Visit, idp: Idp) {
        let (user, by) = (visit.user, signed_in(visit.user, visit.session));
        let attempt = SessionId::new(self.draw_id());
        let assertion = Box::new(self.assertion(visit.seat, visit.person, idp));
        let Some(browser) = session::find(&self.world.rows, acme(), visit.session).unwrap() else { return };

        let earlier = Box::new(Assertion { verified_at: browser.value.opened_at, ..*assertion.clone() });
        if self
            .run(&by, Action::Federation(FederationCommand::Confirm { user, attempt, assertion: earlier }))
            .is_err()
        {
            drop(self.run(&by, Action::Federation(FederationCommand::Connect { user, attempt, assertion })));
        }
    }

    fn authorize(&mut self, visit: Visit, app: App, is_offline: bool) {
        let (id, client) = (SessionId::new(self.draw_id()), app.id());
        let mut scopes = vec![label("openid")];
        scopes.extend(is_offline.then(|| label(OFFLINE_ACCESS)));
        scopes.extend((app == App::Portal).then(|| label(api_access::SCOPE)));

        let redeem = Action::OpenId(OpenIdCommand::RedeemCode(Redemption {
            session: id,
            client: client.clone(),
            browser: visit.session,
            redirect_uri: None,
            scopes: scopes.clone(),
            resources: Vec::new(),
            expires_at: self.world.at.plus(CODE_LIFETIME),
            key: None,
            refresh: match app {
                App::Wiki => NewRefresh::None,
                App::Portal | App::Mail => {
                    NewRefresh::Family(RefreshHash { whole: hash_of(id.uuid()), family: hash_of(id.uuid()) })
                }
            },
            lifetime: MONTH,
            access: MONTH,
        }));
        if is_offline || self.trial().run(&Actor::System, redeem.clone()).is_err() {
            let consent = OpenIdCommand::GiveConsent {
                client,
                client_name: label("App"),
                scopes,
                resources: Vec::new(),
            };
            drop(self.run(&signed_in(visit.user, visit.session), Action::OpenId(consent)));
        }
        self.obtain(
            visit,
            &Actor::System,
            redeem,
            if app == App::Wiki { Secret::Cookie(id) } else { Secret::Session(id) },
        );
    }

    /// An application refreshes its token, and exchanges it for another one.
    fn refresh(&mut self, visit: Visit) {
        let families = families(&self.world.rows, acme());
        let newest = self.held_by(visit.person, visit.user).find_map(|held| {
            let Secret::Session(id) = held.secret else { return None };
            let (family, known) = families.iter().find(|(family, _)| *family == hash_of(id.uuid()))?;
            Some((id, RefreshHash { whole: known.good, family: *family }))
        });
        let Some((session, presented)) = newest else { return };

        let next = SessionId::new(self.draw_id());
        drop(self.run(
            &Actor::Anonymous,
            Action::ContinueSession(Succession { presented, next: hash_of(next.uuid()) }),
        ));
        let succession = Succession {
            presented: RefreshHash { whole: hash_of(next.uuid()), ..presented },
            next: hash_of(&self.draw_id()),
        };
        drop(self.run(
            &Actor::System,
            Action::OpenId(OpenIdCommand::RefreshWithKey { succession, key: label("key") }),
        ));
        drop(self.run(&Actor::System, Action::OpenId(OpenIdCommand::KeepAlive { session })));

        let (client, subject, scopes, resources) = (App::Mail.id(), Some(session), Vec::new(), Vec::new());
        let exchange =
            Program { session: next, client, subject, key: None, scopes, resources, access: MONTH };
        let action = Action::OpenId(OpenIdCommand::OpenProgram(exchange));
        self.obtain(Visit { session, ..visit }, &Actor::System, action, Secret::Session(next));
    }

    fn use_links(&mut self, person: Person, user: UserId) {
        for purpose in [Purpose::Undo, Purpose::Address, Purpose::NewPassword] {
            if let Some(link) = self.find_link(person, user, purpose) {
                self.follow_link(person, user, purpose, link);
            }
        }
    }

    fn follow_link(&mut self, person: Person, user: UserId, purpose: Purpose, link: ItemId) {
        let fresh = self.draw_id();
        if self.run(&Actor::Anonymous, use_link(user, purpose, link, fresh)).is_ok()
            && purpose == Purpose::NewPassword
        {
            self.learn(person, user, Secret::Password(PasswordHash::new(fresh.to_string())), Mfa::None);
        }
    }

    /// A link that the person has, or can get by email.
    fn fetch_link(&mut self, seat: usize, person: Person, purpose: Purpose) -> Option<ItemId> {
        let user = self.user(seat)?;
        if self.find_link(person, user.id, purpose).is_none()
            && Person::who_reads(user.email.as_ref()?) == person
        {
            drop(self.run(&Actor::Anonymous, ask_for(purpose, &user)));
        }
        self.find_link(person, user.id, purpose)
    }

    fn find_link(&self, person: Person, user: UserId, wanted: Purpose) -> Option<ItemId> {
        self.held_by(person, user).find_map(|held| {
            let Secret::Link(purpose, id) = held.secret else { return None };
            let issued = link::find_valid(&self.world.rows, acme(), user, wanted, id, self.world.at).unwrap();
            (purpose == wanted && issued.is_some()).then_some(id)
        })
    }

    fn find_browser(&self, person: Person, user: UserId) -> Option<SessionId> {
        self.held_by(person, user).find_map(|held| {
            let Secret::Session(id) = held.secret else { return None };
            let live = session::live(&self.world.rows, acme(), id, self.world.at).ok()?;
            (live.session.grant.profile == TokenProfile::Browser).then_some(id)
        })
    }

    fn assertion(&self, seat: usize, person: Person, idp: Idp) -> Assertion {
        let provider = find_provider(&self.world.rows, idp.id());
        Assertion {
            email: Some(AssertedEmail::new(person.mailbox(seat), true)),
            authenticated_at: Some(self.world.at),
            ..Assertion::new(provider, subject_at(idp, person, seat), self.world.at)
        }
    }

    fn draw_sms(&mut self, factor: FactorId) -> NewCode {
        let message = self.draw_id();
        NewCode { message, factor, to: chores::phone(), hash: hash_of(&message) }
    }

    fn draw_factor(&mut self, person: Person, user: UserId) -> FactorId {
        let factor = FactorId::new(self.draw_id());
        self.learn(person, user, Secret::Factor(factor), Mfa::None);
        factor
    }

    fn factors_of(&self, person: Person, user: UserId) -> Vec<factor::Factor> {
        let mut factors = factor::usable(&self.world.rows, acme(), user).unwrap();
        factors.retain(|one| self.knows(person, user, &Secret::Factor(one.id)));
        factors
    }

    fn knows(&self, person: Person, user: UserId, secret: &Secret) -> bool {
        self.held_by(person, user).any(|held| held.secret == *secret)
    }
}
