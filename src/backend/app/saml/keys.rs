//! Creates, seals and opens SAML keys.
//!
//! # Why the first key is a command of its own
//! An RSA key takes a while, and a configuration may add a hundred applications in one command. So the key follows that command.
//! If it is still missing, also after a restore, its first use creates it.

use std::sync::Arc;
use std::time::Duration;

use conclave_cluster::state::View;
use conclave_saml::{GeneratedKey, PrivateKey};
use tokio::sync::Mutex;
use tokio::time::timeout_at;

use super::{ServiceProvider, parse};
use crate::app::cache::Cache;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::seal::AssociatedData;
use crate::domain::federation::{FederationCommand, ProviderKind, ProviderRef};
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{ClientId, ClientSetting, NewClient};
use crate::domain::openid::options::ClientOption;
use crate::domain::organization::{Change, OrganizationCommand};
use crate::domain::saml::key::{self, NewKey, Owner, SamlKey};
use crate::domain::saml::{Certificate, SamlCommand};
use crate::domain::{AccountId, Action, Noun, Rejection, SamlKeyId, Sealed, Timestamp};

/// What this node keeps in memory for SAML keys.
#[derive(Default)]
pub(in crate::app) struct Keys {
    opened: Cache<(AccountId, SamlKeyId), PrivateKey, MAX_OPENED>,
    /// Held while a first key is created: anybody can request the metadata that needs it.
    creating: Mutex<()>,
}

const MAX_OPENED: usize = 2_000;
/// The part of a request's time that is left for its response.
const RESERVE: Duration = Duration::from_millis(500);

impl App {
    /// The keys of an owner, the active one first. Creates the first key if there is none.
    pub async fn saml_keys(
        &self,
        view: &View,
        account: AccountId,
        owner: &Owner,
        request: &Request,
    ) -> Result<Vec<SamlKey>, Failure> {
        owner.must_exist(view, account)?;
        if key::has_any(view, account, owner) {
            return Ok(key::list(view, account, owner)?);
        }
        let _creating = self.saml.creating.lock().await;
        let keys = key::list(&self.cluster.view(), account, owner)?;
        if !keys.is_empty() {
            return Ok(keys);
        }
        let key = self.new_saml_key(account, owner).await?;
        let action = Action::Saml(SamlCommand::AddFirstKey { owner: owner.clone(), key });
        let request = Request::once(request.deadline, request.origin.clone());
        Ok(key::list(&self.execute_as_system_for(account, action, &request).await?.view, account, owner)?)
    }

    /// Creates another key, which is published but does not sign yet.
    pub async fn add_saml_key(
        &self,
        caller: &Caller,
        owner: Owner,
        request: &Request,
    ) -> Result<(SamlKeyId, Done), Failure> {
        let id = SamlKeyId::new(self.draw_id(request)?);
        let key = self.generate_saml_key(caller.account(), &owner, id).await?;
        let action = Action::Saml(SamlCommand::AddKey { owner, key });
        Ok((id, self.execute(&caller.command(request, Vec::new(), action), request).await?))
    }

    /// Creates the first keys of the providers and clients to which a committed action has given `saml`, and reads missing certificates at their
    /// metadata URL. It does what the time of the request allows: the first use and the leader do the rest.
    pub async fn complete_saml(&self, account: AccountId, action: &Action, request: &Request) {
        let complete = async {
            for id in action.each().iter().filter_map(client_with_saml) {
                let view = self.cluster.view();
                self.saml_keys(&view, account, &Owner::Client(id.clone()), request).await?;
                let found = ServiceProvider::find(&view, account, id)?;
                if let Some(application) = found.filter(|found| found.settings.certificates.is_empty()) {
                    self.refresh_saml_certificates(&application).await;
                }
            }
            for provider in action.each().iter().filter_map(new_saml_provider) {
                self.saml_keys(&self.cluster.view(), account, &Owner::Provider(provider), request).await?;
            }
            Ok::<_, Failure>(())
        };
        let deadline = request.deadline.checked_sub(RESERVE).unwrap_or(request.deadline);
        if let Ok(Err(failure)) = timeout_at(deadline, Box::pin(complete)).await {
            tracing::debug!(%failure, %account, "the first SAML key is postponed");
        }
    }

    pub async fn new_saml_key(&self, account: AccountId, owner: &Owner) -> Result<NewKey, Failure> {
        self.generate_saml_key(account, owner, SamlKeyId::new(Mint::random().uuid()?)).await
    }

    async fn generate_saml_key(
        &self,
        account: AccountId,
        owner: &Owner,
        id: SamlKeyId,
    ) -> Result<NewKey, Failure> {
        let name = match owner {
            Owner::Client(client) => client.to_string(),
            Owner::Provider(provider) => provider.id.to_string(),
        };
        let now = self.saml_now(&self.cluster.view());
        let generated =
            tokio::task::spawn_blocking(move || GeneratedKey::new(&format!("Conclave {name}"), now)).await;
        let generated =
            generated.ok().and_then(Result::ok).ok_or(Failure::Internal("key generation failed"))?;
        let sealed =
            self.keyring.sealer().seal(&associated_data(&account, &id.to_string()), &generated.pkcs8);
        Ok(NewKey {
            id,
            certificate: Certificate(generated.certificate.der().to_vec()),
            private: Sealed::new(
                sealed.map_err(|_| Failure::Internal("the random number generator failed"))?,
            ),
            expires_at: Timestamp(generated.certificate.not_after().0),
        })
    }

    /// Decrypts a key, or takes it from the cache.
    pub fn open_saml_key(&self, account: AccountId, key: &SamlKey) -> Result<PrivateKey, Failure> {
        // The ID alone is not enough: an idempotency key that is used again after its expiry gives another key the same ID.
        if let Some(opened) = self.saml.opened.get((account, key.id))
            && opened.certificate().der() == key.certificate.0.as_slice()
        {
            return Ok(PrivateKey::clone(&opened));
        }
        let pkcs8 = self
            .keyring
            .sealer()
            .open(&associated_data(&account, &key.id.to_string()), key.private.as_bytes());
        let pkcs8 =
            pkcs8.map_err(|_| Failure::Internal("cannot decrypt a SAML key with this node's key file"))?;
        let opened =
            parse(&key.certificate).and_then(|certificate| PrivateKey::new(pkcs8.expose(), certificate));
        let opened = opened.map_err(|_| Failure::Internal("a stored SAML key is malformed"))?;
        self.saml.opened.insert((account, key.id), Arc::new(opened.clone()));
        Ok(opened)
    }

    /// The key that signs for an application.
    pub(super) fn signing_key_of(
        &self,
        view: &View,
        application: &ServiceProvider,
    ) -> Result<PrivateKey, Failure> {
        let active = key::active(view, application.account, &application.owner())?;
        self.open_saml_key(application.account, &active.ok_or(Rejection::NotFound(Noun::SigningKey))?)
    }
}

fn new_saml_provider(action: &Action) -> Option<ProviderRef> {
    let (Action::Federation(
        FederationCommand::CreateProvider(new)
        | FederationCommand::CreateProviderWithOptions { new, .. }
        | FederationCommand::CreateHiddenProvider { new, .. }
        | FederationCommand::CreateProviderWithFlags { new, .. },
    )
    | Action::Organization(OrganizationCommand::Change {
        change: Change::CreateProvider { new, .. },
        ..
    })) = action
    else {
        return None;
    };
    (new.kind == ProviderKind::Saml).then(|| ProviderRef { id: new.id.clone(), uid: new.uid })
}

fn client_with_saml(action: &Action) -> Option<&ClientId> {
    let Action::OpenId(
        OpenIdCommand::CreateClient(NewClient { id: client, settings, .. })
        | OpenIdCommand::UpdateClient { client, settings },
    ) = action
    else {
        return None;
    };
    let sets_saml =
        |setting: &ClientSetting| matches!(setting, ClientSetting::Option(ClientOption::Saml(Some(_))));
    settings.iter().any(sets_saml).then_some(client)
}

pub(in crate::app) fn associated_data<'p>(account: &'p AccountId, key: &'p str) -> AssociatedData<'p> {
    AssociatedData { account: account.as_str(), record: key, purpose: "saml key" }
}
