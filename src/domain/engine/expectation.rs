//! Preconditions of a command: the revisions that the caller saw and that must still be current when the command is
//! applied.

use serde::{Deserialize, Serialize};

use crate::access_policy::{NetworkName, PolicyName};
use crate::binding::Target;
use crate::openid::client::{self, ClientId};
use crate::rows::tables;
use crate::webhook;
use crate::{
    AccountId, GroupId, Principal, Read, Rejection, RoleName, ServiceId, UserId, WebhookId, account, cluster,
    directory, group, level, membership, role, service, settings, user,
};

/// A resource and the revision that it must have. Revision 0 means that it must not exist.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Expectation {
    pub resource: Resource,
    pub revision: u64,
}

/// The resources that a precondition can name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Resource {
    Account,
    User(UserId),
    Password(UserId),
    ServiceAccount(ServiceId),
    Role(RoleName),
    Settings,
    /// The setup offer of the cluster; it belongs to no account.
    SetupOffer,
    /// A user or service account together with its roles, as some APIs show it.
    WithRoles(Principal),
    Group(GroupId),
    /// An OpenID Connect client.
    Client(ClientId),
    /// Which applications may register themselves, and the design of the hosted pages.
    OpenIdSettings,
    Webhook(WebhookId),
    /// The attributes of a user. They do not exist until they are first set.
    Attributes(UserId),
    Directory(ServiceId),
    /// All rows that a directory sees of a user.
    DirectoryUser(UserId),
    Provider(crate::federation::ProviderId),
    /// The provisioning settings of a client.
    Provisioning(ClientId),
    /// A registered resource of an application.
    Registered(Target),
    Network(NetworkName),
    AccessPolicy(PolicyName),
    Theme(crate::openid::theme::ThemeName),
    Hook(crate::hook::HookName),
    Condition(crate::condition::ConditionName),
}

impl Expectation {
    pub(crate) fn check(&self, rows: &dyn Read, account: AccountId) -> Result<(), Rejection> {
        let actual = self.resource.revision(rows, account)?;
        if actual == self.revision {
            return Ok(());
        }
        let resource = self.resource.to_string();
        Err(Rejection::PreconditionFailed { resource, expected: self.revision, actual })
    }
}

impl Resource {
    /// The resource for a principal in APIs that show it with its roles. In a cluster whose level does not have
    /// [`Self::WithRoles`] yet, it is the row of the principal alone.
    ///
    /// # Errors
    /// [`Rejection::Damaged`] if the level does not decode.
    pub fn shown_with_roles(rows: &dyn Read, principal: Principal) -> Result<Self, Rejection> {
        Ok(match principal {
            _ if level::of(rows)? >= level::ORDINARY_LIFE => Self::WithRoles(principal),
            Principal::User(id) => Self::User(id),
            Principal::Service(id) => Self::ServiceAccount(id),
            Principal::Subject(_) => Self::WithRoles(principal),
        })
    }

    /// The revision of the resource; 0 if it does not exist.
    pub fn revision(&self, rows: &dyn Read, account: AccountId) -> Result<u64, Rejection> {
        Ok(match self {
            Self::Account => account::find(rows, account)?.map(|row| row.revision),
            Self::User(user) => user::find(rows, account, *user)?.map(|row| row.revision),
            Self::Password(user) => user::find_password(rows, account, *user)?.map(|row| row.revision),
            Self::ServiceAccount(id) => service::find(rows, account, *id)?.map(|row| row.revision),
            Self::Role(role) => role::find(rows, account, role)?.map(|row| row.revision),
            // APIs show these rows as one resource.
            Self::Settings => settings::find(rows, account)?
                .map(|row| row.revision)
                .max(tables::SIGN_IN.revision(rows, account, &[]))
                .max(tables::SELF_SERVICE.revision(rows, account, &[]))
                .max(tables::PASSKEYS_ENABLE_MFA.revision(rows, account, &[]))
                .max(tables::MFA_FOR_RESOURCE_ROLES.revision(rows, account, &[]))
                .max(tables::REVIEW_MANUAL_GRANTS.revision(rows, account, &[]))
                .max(tables::STRICT_OFFBOARDING.revision(rows, account, &[]))
                .max(tables::ALERT_SETTINGS.revision(rows, account, &[]))
                .max(tables::SESSION_LIMITS.revision(rows, account, &[]))
                .max(tables::KEEP_DELETED_LOGINS.revision(rows, account, &[]))
                .max(tables::STATUS_ENABLED.revision(rows, account, &[]))
                .max(tables::STRICT_DELEGATION.revision(rows, account, &[])),
            Self::SetupOffer => cluster::setup_offer(rows)?.map(|row| row.revision),
            Self::WithRoles(principal) => revision_with_roles(rows, account, principal)?,
            Self::Group(id) => group::find_any(rows, account, *id)?.map(|row| row.revision),
            Self::Client(id) => client::find(rows, account, id)?.map(|row| row.revision),
            Self::Provider(id) => tables::PROVIDER.revision(rows, account, id.as_str().as_bytes()),
            Self::Provisioning(id) => {
                tables::CLIENT_PROVISIONING.revision(rows, account, id.as_str().as_bytes())
            }
            Self::Registered(target) => {
                tables::REGISTERED.revision(rows, account, target.as_str().as_bytes())
            }
            Self::Condition(name) => tables::CONDITION.revision(rows, account, name.as_str().as_bytes()),
            Self::Hook(name) => tables::HOOK.revision(rows, account, name.as_str().as_bytes()),
            Self::Theme(name) => tables::THEME.revision(rows, account, name.as_str().as_bytes()),
            Self::Network(name) => tables::NETWORK.revision(rows, account, name.as_str().as_bytes()),
            Self::AccessPolicy(name) => {
                tables::ACCESS_POLICY.revision(rows, account, name.as_str().as_bytes())
            }
            Self::OpenIdSettings => tables::OPENID_SETTINGS.revision(rows, account, &[]),
            Self::Webhook(id) => webhook::find(rows, account, *id)?.map(|row| row.revision),
            Self::Directory(id) => directory::find(rows, account, *id)?.map(|row| row.revision),
            Self::DirectoryUser(id) => directory::users::revision(rows, account, *id),
            Self::Attributes(id) => user::attributes::find(rows, account, *id)?.map(|row| row.revision),
        }
        .unwrap_or_default())
    }
}

impl std::fmt::Display for Resource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Account => f.write_str("account"),
            Self::User(id) | Self::DirectoryUser(id) => write!(f, "user/{id}"),
            Self::Directory(id) => write!(f, "directory/{id}"),
            Self::Password(id) => write!(f, "password/{id}"),
            Self::ServiceAccount(id) => write!(f, "service-account/{id}"),
            Self::Role(name) => write!(f, "role/{name}"),
            Self::Settings => f.write_str("settings"),
            Self::SetupOffer => f.write_str("setup-offer"),
            Self::WithRoles(principal) => write!(f, "{principal}"),
            Self::Group(id) => write!(f, "group/{id}"),
            Self::Client(id) => write!(f, "client/{id}"),
            Self::Provider(id) => write!(f, "identity-provider/{id}"),
            Self::Provisioning(id) => write!(f, "provisioning/{id}"),
            Self::Registered(target) => write!(f, "resource/{target}"),
            Self::Condition(name) => write!(f, "condition/{name}"),
            Self::Hook(name) => write!(f, "hook/{name}"),
            Self::Theme(name) => write!(f, "theme/{name}"),
            Self::Network(name) => write!(f, "network/{name}"),
            Self::AccessPolicy(name) => write!(f, "access-policy/{name}"),
            Self::OpenIdSettings => f.write_str("openid-settings"),
            Self::Webhook(id) => write!(f, "webhook/{id}"),
            Self::Attributes(id) => write!(f, "attributes/{id}"),
        }
    }
}

/// A number that changes with every change of the principal's own row or its memberships. For a service account it
/// also covers the permissions of its roles, because APIs show them as scopes.
///
/// It combines the newest revision of these rows with their number. A row that is added or changed becomes the
/// newest. If no row was added or changed, a deletion reduces the number.
fn revision_with_roles(
    rows: &dyn Read,
    account: AccountId,
    principal: &Principal,
) -> Result<Option<u64>, Rejection> {
    let (own, shows_scopes) = match principal {
        Principal::User(id) => (user::find(rows, account, *id)?.map(|row| row.revision), false),
        Principal::Service(id) => (service::find(rows, account, *id)?.map(|row| row.revision), true),
        Principal::Subject(_) => (None, false),
    };
    let Some(own) = own else { return Ok(None) };
    let mut revisions = vec![own];
    for (name, since) in membership::revisions_of(rows, account, principal)? {
        revisions.push(since);
        if shows_scopes {
            revisions.extend(role::find(rows, account, &name)?.map(|row| row.revision));
        }
    }
    let (newest, count) = (revisions.iter().copied().max().unwrap_or(own), revisions.len() as u64);
    Ok(Some(newest * MORE_ROWS_THAN_THERE_ARE + count))
}

/// A principal has at most [`membership::MAX_ROLES`] roles.
const MORE_ROWS_THAN_THERE_ARE: u64 = 4_096;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::MemoryRows;
    use crate::{Action, Actor, Command, Lifetime, Origin, Reply, SecretHash, Timestamp};

    /// Clients see these names in error messages.
    #[test]
    fn a_resource_is_named_by_its_kind_and_id() {
        let id = uuid::Uuid::from_u128(7);
        let (user, service) = (UserId::new(id), ServiceId::new(id));
        for (resource, name) in [
            (Resource::Account, "account"),
            (Resource::User(user), "user/00000000-0000-0000-0000-000000000007"),
            (Resource::Password(user), "password/00000000-0000-0000-0000-000000000007"),
            (Resource::ServiceAccount(service), "service-account/00000000-0000-0000-0000-000000000007"),
            (Resource::Role(RoleName::parse("ops").unwrap()), "role/ops"),
            (Resource::Settings, "settings"),
            (Resource::SetupOffer, "setup-offer"),
            (Resource::OpenIdSettings, "openid-settings"),
        ] {
            assert_eq!(resource.to_string(), name);
        }
    }

    #[test]
    fn an_offer_that_was_made_anew_is_not_as_expected() {
        let (mut rows, at) = (MemoryRows::default(), Timestamp(1));
        let offering = |expect| Command {
            account: AccountId::CLUSTER,
            by: Actor::System,
            origin: Origin::default(),
            expect,
            action: Action::OfferSetup { secret: SecretHash::new([1; 32]), good_for: Lifetime(1) },
        };
        let seen = |revision| vec![Expectation { resource: Resource::SetupOffer, revision }];
        assert_eq!(rows.apply(at, &offering(seen(0))), Ok(Reply::Done));
        let first = Resource::SetupOffer.revision(&rows, AccountId::DEFAULT).unwrap();
        assert_eq!(rows.apply(at, &offering(seen(first))), Ok(Reply::Done));
        let refused = rows.apply(at, &offering(seen(first)));
        assert!(matches!(refused, Err(Rejection::PreconditionFailed { expected, .. }) if expected == first));
    }
}
