//! The section `service_accounts`. API keys are not part of it.

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::grants::Grants;
use crate::app::users::unused_api_key;
use crate::auth::mint::Mint;
use crate::domain::authority::permission;
use crate::domain::binding::Grantee;
use crate::domain::configuration::Object;
use crate::domain::openid::client;
use crate::domain::service::{self, NewServiceAccount};
use crate::domain::{Action, Principal, Rejection, ServiceId, UserName, directory};
use crate::http::problem::Problem;
use crate::native::config::change::{Change, Verb};
use crate::native::config::entry::{Entry, Item};
use crate::native::config::kind::{Kind, Scope, Section, Steps, adoption_needed, new_id};
use crate::native::config::schema::Schema;

pub(super) struct ServiceAccounts;

#[derive(Deserialize, ToSchema)]
struct ServiceFields {
    /// `active` (the default) or `disabled`.
    status: Option<ServiceStatus>,
    /// Required to give roles to an existing service account that has credentials, unless this configuration owns it.
    #[serde(default)]
    adopt: bool,
}

#[derive(PartialEq, Eq, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum ServiceStatus {
    Active,
    Disabled,
}

impl Kind for ServiceAccounts {
    fn section(&self) -> Section {
        Section {
            name: "service_accounts",
            about: "Service accounts, by name. A new one has no valid API key.",
            is_single: false,
            permissions: &[permission::READ_SERVICES, permission::READ_ROLES],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<ServiceFields>().and::<Grants>()
    }

    fn has(&self, object: &Object) -> bool {
        matches!(object, Object::ServiceAccount(_))
    }

    fn key(&self, name: &str) -> String {
        name.to_lowercase()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let mut entries = Vec::new();
        let all =
            service::list(scope.rows, scope.account, None, usize::MAX)?.into_iter().map(|row| row.value);
        for service in all.filter(|one| !directory::exists(scope.rows, scope.account, one.id)) {
            let status = if service.is_active { "active" } else { "disabled" };
            let identity = (service.name.as_str(), Object::ServiceAccount(service.id), grantee(service.id));
            entries.push(Grants::entry(
                scope,
                identity,
                json!({"status": status}),
                json!({"status": "active"}),
            )?);
        }
        Ok(entries)
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let (ServiceFields { status, adopt }, mut grants) = (item.parse()?, item.parse::<Grants>()?);
        let mut steps = Steps::default();
        let service = if let Some(&Object::ServiceAccount(id)) = item.object() {
            id
        } else {
            let (id, key) = (ServiceId::new(new_id()?), unused_api_key(&mut Mint::random())?);
            let roles =
                grants.roles.drain(..).map(|name| scope.role(&name, "roles")).collect::<Result<_, _>>()?;
            let revocation = Action::RevokeApiKey { service: id, key: key.id };
            let new = NewServiceAccount { id, name: UserName::parse(item.name)?, roles, key, client: None };
            steps.actions.extend([Action::CreateServiceAccount(new), revocation]);
            id
        };
        grants.write(scope, grantee(service), &mut steps)?;
        if let Some(object) = item.object()
            && !adopt
            && !steps.actions.is_empty()
            && !scope.has_adopted(object)?
            && (has_key(scope, service)? || has_client(scope, service)?)
        {
            return Err(adoption_needed("this service account exists already and has API keys or clients"));
        }
        steps
            .actions
            .push(Action::SetServiceStatus { service, active: status != Some(ServiceStatus::Disabled) });
        Ok(steps)
    }

    fn effect(&self, scope: Scope<'_>, object: &Object, change: &Change) -> Result<Option<String>, Problem> {
        let &Object::ServiceAccount(id) = object else { return Ok(None) };
        let effect = if change.action == Verb::Delete {
            Some("will stop working".to_owned())
        } else {
            change.gains_and_losses("roles")
        };
        Ok(has_key(scope, id)?.then_some(effect).flatten().map(|effect| format!("its API keys {effect}")))
    }
}

fn has_key(scope: Scope<'_>, id: ServiceId) -> Result<bool, Rejection> {
    Ok(service::list_keys(scope.rows, scope.account, id)?.iter().any(|key| key.value.is_good(scope.now)))
}

fn has_client(scope: Scope<'_>, id: ServiceId) -> Result<bool, Rejection> {
    Ok(client::list(scope.rows, scope.account, None, usize::MAX)?
        .iter()
        .any(|row| row.value.acts_as == Some(id)))
}

const fn grantee(id: ServiceId) -> Grantee {
    Grantee::Principal(Principal::Service(id))
}
