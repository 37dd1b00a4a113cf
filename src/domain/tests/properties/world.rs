//! A few accounts with initial data, to which random commands are applied.

use super::pools::{self, ROLES, account, alone, role, session, user};
use super::steps::{AS_IT_IS, By, Step};
use super::{console, mails, protocols};
use crate::account::NewAccount;
use crate::factor::{self, FactorCommand, FactorKind, TotpSecret};
use crate::key::{KeyAlgorithm, NewSigningKey};
use crate::mail::outbox::MailCommand;
use crate::reseal::{Resealed, SealedSecret};
use crate::role::NewRole;
use crate::rows::tables;
use crate::session::{Factors, Family, Grant, NewRefresh, NewSession, Proof, Refresh, Second, Succession};
use crate::testing::MemoryRows;
use crate::user::NewUser;
use crate::{
    AccountId, Action, Actor, Command, Email, Expectation, Label, Lifetime, Origin, PasswordHash, Permission,
    Principal, Rejection, Reply, Resource, RoleName, Sealed, SecretHash, Timestamp, UserId, UserName,
    session as sessions, user as users,
};

/// All rows, and the time.
pub(super) struct World {
    pub(super) rows: MemoryRows,
    pub(super) at: Timestamp,
}

/// A command with its result.
pub(super) struct Taken {
    pub(super) before: MemoryRows,
    pub(super) command: Command,
    pub(super) at: Timestamp,
    pub(super) revision: u64,
    pub(super) result: Result<Reply, Rejection>,
}

/// The time of a new world.
pub(super) const START: Timestamp = Timestamp(1_000_000_000);

impl World {
    /// Opens two of three accounts, each with a root user in session 0. The first account also has some roles and users. Its
    /// last user has an authenticator app.
    pub(super) fn new() -> Self {
        let mut world = Self { rows: MemoryRows::default(), at: START };
        for n in 0..2 {
            world.must(account(n), &Actor::Anonymous, new_account(n));
            world.open(account(n), 0);
        }
        let first = account(0);
        let held =
            [&["*"][..], &["iam:users:*", "iam:roles:write", "iam:roles:assign", "doc:read"], &["doc:read"]];
        for (n, permissions) in held.iter().enumerate() {
            let permissions = permissions.iter().map(|text| Permission::parse(text).unwrap()).collect();
            let new = NewRole { name: role(n), description: None, permissions };
            world.must(first, &Actor::System, Action::CreateRole(new));
            let n = u8::try_from(n + 1).unwrap();
            let roles = vec![RoleName::parse(ROLES[usize::from(n) - 1]).unwrap()];
            world.must(
                first,
                &Actor::System,
                Action::CreateUser(new_user(n, &format!("user-{n}"), None, roles)),
            );
            world.open(first, n);
        }
        let (user, factor) = (user(3), pools::factor(0));
        let (label, secret) = (Label::parse("phone").unwrap(), TotpSecret::new([7; 20]));
        for command in [
            FactorCommand::AddTotp { user, factor, label, secret },
            FactorCommand::ConfirmTotp { user, factor, step: 1 },
        ] {
            // The user adds the factor in this session, so the session counts as verified with a second factor.
            let by = Actor::SignedIn { principal: Principal::User(user), session: session(3) };
            world.must(first, &by, Action::Factor(command));
        }
        mails::furnish(&mut world);
        console::furnish(&mut world);
        world
    }

    /// Opens session n for user n, without an expiry.
    pub(super) fn open(&mut self, account: AccountId, n: u8) {
        let revision = self.password_revision(account, n);
        let proof = Proof::Password { user: user(n), revision };
        let lifetime = Lifetime(u64::MAX);
        let new = NewSession {
            id: session(n),
            proof,
            refresh: NewRefresh::None,
            lifetime,
            grant: Grant::native(Lifetime(900_000)),
        };
        self.must(account, &Actor::Anonymous, Action::OpenSession(new));
    }

    fn password_revision(&self, account: AccountId, n: u8) -> u64 {
        users::find_password(&self.rows, account, user(n)).unwrap().unwrap().revision
    }

    /// Executes a command that must succeed.
    pub(super) fn must(&mut self, account: AccountId, by: &Actor, action: Action) {
        let command =
            Command { account, by: by.clone(), origin: Origin::default(), expect: Vec::new(), action };
        self.rows.apply(self.at, &command).unwrap();
    }

    /// Moves the time forward and executes the command of the step.
    pub(super) fn take(&mut self, step: &Step) -> Taken {
        self.at = self.at.plus(Lifetime(step.wait_ms));
        let command = self.command(step);
        let before = self.rows.clone();
        let result = self.rows.apply(self.at, &command);
        Taken { before, command, at: self.at, revision: self.rows.revision, result }
    }

    fn command(&self, step: &Step) -> Command {
        let is_cluster = step.account == 0 && is_of_cluster(&step.action);
        let account = if is_cluster {
            AccountId::CLUSTER
        } else if console::is_about_operators(&step.action) {
            AccountId::DEFAULT
        } else {
            account(step.account)
        };
        let signed_in = |n| Actor::SignedIn { principal: Principal::User(user(n)), session: session(n) };
        let by = match &step.by {
            // Only these users can run these commands: one has a second factor, the other a confirmed address.
            By::System if matches!(step.action, Action::Factor(FactorCommand::RememberDevice { .. })) => {
                signed_in(3)
            }
            By::System if matches!(step.action, Action::Mail(MailCommand::TryText { .. })) => signed_in(1),
            By::System => Actor::System,
            By::Anonymous => Actor::Anonymous,
            By::Claimed(principal, session) => Actor::SignedIn { principal: *principal, session: *session },
            By::Session(session) => match sessions::find(&self.rows, account, *session).unwrap() {
                Some(row) => Actor::SignedIn { principal: row.value.principal, session: *session },
                None => Actor::System,
            },
        };
        let expect = step.expect.iter().map(|(resource, is_right)| {
            let revision = resource.revision(&self.rows, account).unwrap() + u64::from(!is_right);
            Expectation { resource: resource.clone(), revision }
        });
        let mut expect: Vec<_> = expect.collect();
        if let (Action::RehashPassword { user, .. }, None) = (&step.action, &step.expect) {
            let resource = Resource::Password(*user);
            let revision = resource.revision(&self.rows, account).unwrap();
            expect.push(Expectation { resource, revision });
        }
        let action = self.filled_in(account, step.action.clone());
        Command { account, by, origin: Origin::default(), expect, action }
    }

    /// Replaces most proofs and tokens by existing ones.
    fn filled_in(&self, account: AccountId, mut action: Action) -> Action {
        mails::fill_in(&self.rows, account, &mut action);
        protocols::fill_in(self, account, &mut action);
        if let Action::OpenSession(NewSession { proof, .. }) = &mut action {
            match proof {
                Proof::Password { user, revision } | Proof::PasswordAndMore { user, revision }
                    if *revision == AS_IT_IS =>
                {
                    let found = users::find_password(&self.rows, account, *user).unwrap();
                    *revision = found.map_or(0, |password| password.revision);
                }
                Proof::ApiKey { hash } => {
                    let keys = tables::API_KEY_HASH.scan(&self.rows, account, &[], None, usize::MAX).unwrap();
                    replace(hash, &keys.into_iter().map(|(hash, _)| hash).collect::<Vec<_>>());
                }
                Proof::Factors(shown) => self.show(account, shown),
                Proof::NewFactor(new) => {
                    (new.epoch, new.proven_at) = self.first_step(account, new.user, new.proven_at);
                }
                Proof::Password { .. }
                | Proof::PasswordAndMore { .. }
                | Proof::Passkey { .. }
                | Proof::Provider(_)
                | Proof::Ldap(_)
                | Proof::Link { .. }
                | Proof::OwnPage { .. }
                | Proof::MailCode { .. } => {}
            }
        }
        if let Action::RefreshSession(rotation) = &mut action {
            let is_good = |hash: &[u8]| {
                let hash = SecretHash::new(hash.try_into().unwrap());
                sessions::find_by_refresh(&self.rows, account, &alone(hash), self.at).is_ok()
            };
            // In half of the cases only valid tokens are used, if there are any.
            let wants_good = rotation.presented.as_bytes()[0] % 4 < 2;
            let tokens = tables::REFRESH.scan(&self.rows, account, &[], None, usize::MAX).unwrap();
            let tokens = tokens.into_iter().map(|(hash, _)| hash);
            let tokens: Vec<_> = tokens.filter(|hash| !wants_good || is_good(hash)).collect();
            replace(&mut rotation.presented, &tokens);
        }
        if let Action::ContinueSession(succession) = &mut action {
            self.succeed(account, succession);
        }
        action
    }

    /// Adjusts a second step: the code follows the last one, and the password matched some time ago.
    fn show(&self, account: AccountId, shown: &mut Factors) {
        (shown.epoch, shown.proven_at) = self.first_step(account, shown.user, shown.proven_at);
        if let Second::Totp { factor, step } = &mut shown.second {
            let found = factor::find(&self.rows, account, shown.user, *factor).unwrap();
            if let Some(FactorKind::Totp(totp)) = found.map(|found| found.kind) {
                *step += totp.last_step;
            }
        }
    }

    /// The user's epoch, and the time of a password that matched `ago` before now.
    fn first_step(&self, account: AccountId, user: UserId, ago: Timestamp) -> (u64, Timestamp) {
        let user = users::find(&self.rows, account, user).unwrap();
        (user.map_or(0, |row| row.value.epoch), Timestamp(self.at.0 - ago.0))
    }

    /// Presents a refresh token of an existing session, if there is one: in most cases the valid token, otherwise the one
    /// before, or one that was never issued. The next token is always new.
    fn succeed(&self, account: AccountId, succession: &mut Succession) {
        let Succession { presented, next } = succession;
        let [n, kind] = [presented.family, presented.whole].map(|hash| usize::from(hash.as_bytes()[0]));
        let families = families(&self.rows, account);
        if let Some((family, known)) = families.get(n % families.len().max(1)) {
            presented.family = *family;
            match kind % 8 {
                0 => {}
                1 => presented.whole = known.spent.unwrap_or(known.good),
                _ => presented.whole = known.good,
            }
        }
        let mut new = [0xff; 32];
        new[..8].copy_from_slice(&self.rows.revision.to_be_bytes());
        *next = SecretHash::new(new);
    }
}

/// The families of refresh tokens, each with the state in its session.
pub(super) fn families(rows: &MemoryRows, account: AccountId) -> Vec<(SecretHash, Family)> {
    let mut found = Vec::new();
    for (id, row) in tables::SESSION.scan(rows, account, &[], None, usize::MAX).unwrap() {
        if let Refresh::Family(known) = row.value.refresh {
            let hash = tables::SESSION_REFRESH.scan(rows, account, &id, None, 1).unwrap().remove(0).1.value;
            found.push((hash, known));
        }
    }
    found
}

/// Replaces a random hash by an existing one, in seven of eight cases.
fn replace(hash: &mut SecretHash, existing: &[Vec<u8>]) {
    let n = usize::from(hash.as_bytes()[0]);
    if n % 8 != 7 && !existing.is_empty() {
        *hash = SecretHash::new(existing[n % existing.len()].as_slice().try_into().unwrap());
    }
}

fn new_account(n: u8) -> Action {
    let email = Email::parse(&format!("root{n}@x")).unwrap();
    let root = new_user(0, "root", Some(email), Vec::new());
    Action::CreateAccount(NewAccount { root, key: new_signing_key(n) })
}

pub(super) fn new_signing_key(n: u8) -> NewSigningKey {
    NewSigningKey {
        id: "first".to_owned(),
        algorithm: KeyAlgorithm::EdDsa,
        public: vec![n; 32],
        private: Sealed::new(vec![n; 32]),
    }
}

pub(super) fn new_user(n: u8, name: &str, email: Option<Email>, roles: Vec<RoleName>) -> NewUser {
    NewUser {
        id: user(n),
        name: Some(UserName::parse(name).unwrap()),
        email,
        first_name: None,
        last_name: None,
        password: PasswordHash::new("first".to_owned()),
        roles,
    }
}

/// Whether the action is about the cluster's own secrets.
pub(super) fn is_of_cluster(action: &Action) -> bool {
    let reseals = |new: &Resealed| new.secret == SealedSecret::MintKey;
    matches!(action, Action::InstallSecrets(_)) || matches!(action, Action::Reseal(new) if reseals(new))
}
