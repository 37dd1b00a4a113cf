//! Creates the default account of a cluster, its roles, and its first administrator.

use std::sync::atomic::Ordering;

use super::accounts::Person;
use super::setup::NewOrganization;
use super::system::by_system;
use super::{App, Done, Failure, Request};
use crate::domain::account::{self, DefaultAccount, Owner};
use crate::domain::policy::PasswordPolicy;
use crate::domain::role::NewRole;
use crate::domain::rows::Ungated;
use crate::domain::setup::SetupCommand;
use crate::domain::{
    AccountId, Action, Command, Expectation, Origin, Permission, Read, Rejection, Reply, RoleName, UserId,
};
use crate::replica::Consistency;
use tokio::time::{Duration, Instant};

/// The role of administrators in the default account.
pub const ADMIN: &str = "admin";
/// The role of users who register themselves in the default account.
pub const REGISTERED: &str = "user";

/// The roles of the default account and their permissions, as in Keystone. With `*`, an administrator can give any role to
/// others. It is no scope, so no token contains it.
const ROLES: [(&str, &[&str]); 4] = [
    (ADMIN, &["*", "admin:users", "admin:clients", "admin:system", "read:profile", "write:profile"]),
    ("service", &["service:api"]),
    ("trader", &["read:trades", "write:trades"]),
    (REGISTERED, &["read:profile", "write:profile"]),
];

impl App {
    /// Opens the default account if it does not exist. Every node calls this when it starts.
    pub async fn open_default_account(&self, request: &Request) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        // A node must also start while this account is being restored.
        if account::find(&Ungated(&view), AccountId::DEFAULT)?.is_some() {
            return Ok(());
        }
        let kid = self.mint(request)?.uuid()?.simple().to_string();
        let roles = ROLES.iter().map(|(name, held)| {
            let permissions = held.iter().map(|text| Permission::parse(text)).collect::<Result<_, _>>()?;
            Ok(NewRole { name: RoleName::parse(name)?, description: None, permissions })
        });
        let new = DefaultAccount {
            key: self.new_key(AccountId::DEFAULT, kid)?,
            roles: roles.collect::<Result<_, Rejection>>()?,
            registered: vec![RoleName::parse(REGISTERED)?],
        };
        self.execute_as_system_for(AccountId::DEFAULT, Action::OpenDefaultAccount(new), request).await?;
        Ok(())
    }

    /// Whether the default account has never had an administrator.
    pub async fn wants_first_admin(&self, request: &Request) -> Result<bool, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let found = account::find(&view, AccountId::DEFAULT)?;
        Ok(found.is_some_and(|row| row.value.owner == Owner::Cluster { has_had_admin: false }))
    }

    /// Whether the settings of this node name a first administrator who is still to be created.
    pub fn awaits_bootstrap(&self, rows: &dyn Read) -> Result<bool, Rejection> {
        if self.settings().keystone.admin.is_none() || self.is_bootstrap_decided.load(Ordering::Acquire) {
            return Ok(false);
        }
        let found = account::find(&Ungated(rows), AccountId::DEFAULT)?;
        Ok(found.is_none_or(|row| row.value.owner == Owner::Cluster { has_had_admin: false }))
    }

    /// Keeps strangers out until the bootstrap is applied: it may close sign-up, and they could take the administrator's name.
    pub(super) async fn must_be_bootstrapped(&self, request: &Request) -> Result<(), Failure> {
        if !self.awaits_bootstrap(&self.cluster.view())? {
            return Ok(());
        }
        // This node may only be behind.
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        if self.awaits_bootstrap(&view)? { Err(Failure::NotReady) } else { Ok(()) }
    }

    /// Creates the first administrator of the default account, if the resources are as expected; `None` if there has been one.
    /// With an organization, the same command sets the cluster up. If several nodes do this at the same time,
    /// the first command in the log wins.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the administrator.
    pub async fn create_first_admin(
        &self,
        person: Person,
        organization: Option<&NewOrganization>,
        expect: Vec<Expectation>,
        request: &Request,
    ) -> Result<Option<(UserId, Done)>, Failure> {
        let organization = organization.map(|new| self.with_url(new)).transpose()?;
        let admin = self.new_admin(person, request).await?;
        let id = admin.id;
        let (account, action) = match organization {
            Some(organization) => {
                (AccountId::CLUSTER, Action::Setup(SetupCommand::SetUp { admin, organization }))
            }
            None => (AccountId::DEFAULT, Action::CreateFirstAdmin(admin)),
        };
        let command = Command { expect, ..by_system(account, action, request) };
        let done = self.execute(&command, request).await?;
        let is_first = done.reply == Reply::Changed(true);
        Ok(is_first.then_some((id, done)))
    }

    /// Creates the administrator from the settings, if there has never been one, and returns whether it did. Every node calls
    /// this when it starts.
    ///
    /// # Errors
    /// If the cluster cannot be read or written, or if a rule refuses the administrator, when a retry cannot help.
    pub async fn bootstrap_admin(
        &self,
        person: &Person,
        organization: Option<&NewOrganization>,
        timeout: Duration,
    ) -> Result<bool, Failure> {
        let request = Request::once(Instant::now() + timeout, Origin::default());
        // Most starts are not the first, and need no password hash.
        if !self.wants_first_admin(&request).await? {
            return Ok(false);
        }
        Ok(self.create_first_admin(person.clone(), organization, Vec::new(), &request).await?.is_some())
    }

    /// Creates another administrator, on behalf of the operator of this machine.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the administrator.
    pub async fn create_admin(&self, person: Person, request: &Request) -> Result<(UserId, Done), Failure> {
        if self.wants_first_admin(request).await?
            && let Some(made) =
                self.create_first_admin(person.clone(), None, Vec::new(), &request.step(1)).await?
        {
            return Ok(made);
        }
        let new = self.new_admin(person, request).await?;
        let id = new.id;
        Ok((id, self.execute_as_system_for(AccountId::DEFAULT, Action::CreateUser(new), request).await?))
    }

    async fn new_admin(
        &self,
        mut person: Person,
        request: &Request,
    ) -> Result<crate::domain::user::NewUser, Failure> {
        // The password comes through no surface, so the modern policy applies.
        person.password.of_surface = PasswordPolicy::MODERN;
        let id = UserId::new(self.mint(request)?.uuid()?);
        self.new_user(AccountId::DEFAULT, id, person, vec![RoleName::parse(ADMIN)?], request).await
    }
}
