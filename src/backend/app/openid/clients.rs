//! The clients of the OpenID Provider: creates, finds and authenticates them.

use conclave_cluster::state::View;

use super::profile::check_profile_keys;
use super::request::{Fault, SCOPES};
use super::weak_secret::has_weak_secret;
use crate::app::users::unused_api_key;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::token;
use crate::domain::openid::assertion::AssertionId;
use crate::domain::openid::client::{self, Client, ClientId, ClientSetting, ClientType, NewClient};
use crate::domain::openid::federated::Workload;
use crate::domain::openid::prefix::{self, Prefixes};
use crate::domain::openid::redirect::RedirectUri;
use crate::domain::openid::secret::{self, ClientSecret, ClientSecretId, NewClientSecret, SecretTerms};
use crate::domain::openid::{OpenIdCommand, keycloak, options, profile, resource};
use crate::domain::service::NewServiceAccount;
use crate::domain::{
    AccountId, Action, Label, Permission, Rejection, RoleName, ServiceId, Timestamp, UserName,
};
use crate::secret::Secret;

/// A secret that is shown once.
pub struct MintedSecret {
    pub id: ClientSecretId,
    pub secret: Secret<String>,
}

/// A client that is enabled.
#[derive(Clone, Debug)]
pub struct KnownClient {
    /// The `client_id` that the client sends. For a client that registered itself, it is longer than the id in the rows.
    pub name: String,
    pub row: Client,
    pub prefixes: Prefixes,
    /// The secret that authenticated the client.
    pub secret: Option<ClientSecretId>,
    /// The digest of the assertion that authenticated the client. It opens one session.
    pub assertion: Option<[u8; 16]>,
    /// The workload whose token authenticated the client.
    pub workload: Option<Workload>,
    /// Whether its loopback prefixes without a port cover every port.
    pub allows_any_loopback_port: bool,
    /// Whether it has called the token endpoint of the realm issuer.
    pub is_at_realm: bool,
}

impl KnownClient {
    /// Whether the client was created without an administrator.
    pub fn is_self_made(&self) -> bool {
        self.name != self.row.id.as_str()
    }

    /// The permissions that the client may request as scopes of a token for these APIs.
    pub(super) fn list_allowed_scopes(
        &self,
        view: &View,
        account: AccountId,
        resources: &[Label],
    ) -> Result<Vec<Permission>, Rejection> {
        if self.is_self_made() {
            resource::offered_scopes(view, account, resources)
        } else {
            Ok(self.row.scopes.clone())
        }
    }

    /// Whether an earlier consent does not count for this redirect URI: any program on the user's device can receive the code
    /// there, and use the id of a public client (RFC 8252, section 8.6).
    pub(super) fn always_needs_consent(&self, redirect_uri: &str) -> bool {
        let host = redirect_uri.strip_prefix("https://");
        let is_local = host.is_none_or(|rest| {
            RedirectUri::parse(&format!("http://{}", rest.to_ascii_lowercase()))
                .is_ok_and(|uri| uri.is_loopback())
        });
        self.is_self_made() && self.row.client_type == ClientType::Public && is_local
    }

    /// Whether a browser may be sent to this URI after a logout.
    pub fn has_logout_uri(&self, uri: &str) -> bool {
        self.row.logout_uris.iter().any(|registered| registered.matches(uri))
            || self.is_covered(&self.prefixes.logout, uri)
    }

    fn is_covered(&self, prefixes: &[RedirectUri], uri: &str) -> bool {
        prefix::covers(prefixes, uri)
            || (self.allows_any_loopback_port && prefix::covers_without_port(prefixes, uri))
    }

    /// What is wrong with a redirect URI, if it is not registered.
    pub fn unregistered(&self, uri: &str) -> Option<Fault> {
        if self.row.redirect_uris.iter().any(|registered| registered.matches(uri))
            || self.is_covered(&self.prefixes.redirect, uri)
        {
            return None;
        }
        let (name, id) = (self.row.name.to_string(), self.row.id.to_string());
        Some(Fault::UnknownRedirectUri {
            asked: uri.to_owned(),
            name,
            id,
            cause: self.find_prefix_fault(uri),
        })
    }

    /// Why a rejected URI is not covered, if it begins with a prefix.
    fn find_prefix_fault(&self, uri: &str) -> Option<&'static str> {
        let prefixes = &self.prefixes.redirect;
        let path = uri.splitn(4, '/').nth(3)?;
        // The ports may differ, so the URI is cut after the path of each prefix.
        let is_under_prefix = prefixes
            .iter()
            .filter_map(|prefix| uri.strip_suffix(path.strip_prefix(prefix.as_str().splitn(4, '/').nth(3)?)?))
            .any(|start| self.is_covered(prefixes, start));
        if !is_under_prefix {
            return None;
        }

        let location = uri.split(['?', '#']).next()?;
        Some(if self.is_covered(prefixes, location) { UNSAFE_QUERY } else { UNSAFE_PATH })
    }
}

const UNSAFE_QUERY: &str = "A registered prefix does not cover a redirect URI with `code`, `state`, `iss` or `error` in its \
                            query, a malformed or overlong query, or a fragment.";
const UNSAFE_PATH: &str = "A registered prefix does not cover a redirect URI whose path has a semicolon, a backslash, an empty \
                           or dot segment, or double or invalid encoding.";

/// The credentials of a client.
#[derive(Clone, Debug)]
pub struct ClientProof {
    pub id: String,
    pub secret: Option<Secret<String>>,
    /// The secret of a `Basic` header before form decoding, which not every library applies.
    pub undecoded_secret: Option<Secret<String>>,
    /// A signed assertion in place of a secret.
    pub assertion: Option<Secret<String>>,
}

impl ClientProof {
    /// The one of `secrets` that was presented.
    fn find_secret<'s>(&self, secrets: &'s [ClientSecret]) -> Option<&'s ClientSecret> {
        let spellings = std::iter::once(self.secret.as_ref()?).chain(&self.undecoded_secret);
        let hashes: Vec<_> = spellings.map(|secret| token::hash(secret.expose())).collect();
        secrets.iter().find(|known| hashes.iter().any(|hash| token::is_same(&known.hash, hash)))
    }
}

/// The limits of a client's proof that `apply` must enforce, beside the rows that were read.
pub(super) struct Validity {
    pub(super) expires_at: Option<Timestamp>,
    /// A single-use assertion, with its expiry.
    pub(super) assertion: Option<(AssertionId, Timestamp)>,
}

impl App {
    /// Creates a client, with a first secret if it is confidential: the one that the administrator has chosen, if any. A public
    /// client may have one too, for software that sends a built-in secret. It proves nothing there.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule rejects the client or its secret.
    pub async fn create_client_with_secret(
        &self,
        caller: &Caller,
        mut new: NewClient,
        chosen: Option<Secret<String>>,
        request: &Request,
    ) -> Result<(Option<MintedSecret>, Done), Failure> {
        check_profile_keys(&self.cluster.view(), caller.account(), &new.id, &new.settings)?;
        let minted = match (chosen, new.client_type) {
            (Some(secret), _) => {
                check_chosen(secret.expose())?;
                Some(MintedSecret { secret, ..self.mint_client_secret(request)? })
            }
            (None, ClientType::Confidential) if !profile::is_set_by(&new.settings) => {
                Some(self.mint_client_secret(request)?)
            }
            (None, _) => None,
        };
        new.secret = minted.as_ref().map(NewClientSecret::from);
        self.make_openid_keys(caller.account(), request).await?;
        let command = caller.command(request, Vec::new(), Action::OpenId(OpenIdCommand::CreateClient(new)));
        let done = self.execute(&command, request).await?;
        self.complete_saml(caller.account(), &command.action, request).await;
        Ok((minted, done))
    }

    /// Creates a confidential client together with the service account that it acts as: both, or neither.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule rejects one of them.
    pub async fn create_machine_client(
        &self,
        caller: &Caller,
        mut new: NewClient,
        service: (UserName, Vec<RoleName>),
        request: &Request,
    ) -> Result<(Option<MintedSecret>, Done), Failure> {
        let minted = self.mint_client_secret(request)?;
        new.secret = Some(NewClientSecret::from(&minted));
        let mut actions = self.plan_service_account(&mut new, service, request)?;
        actions.push(Action::OpenId(OpenIdCommand::CreateClient(new)));

        self.make_openid_keys(caller.account(), request).await?;
        let done =
            self.execute(&caller.command(request, Vec::new(), Action::Transaction(actions)), request).await?;
        Ok((Some(minted), done))
    }

    /// The actions that create a service account without a valid API key. The new client will act as it.
    pub(super) fn plan_service_account(
        &self,
        new: &mut NewClient,
        (name, roles): (UserName, Vec<RoleName>),
        request: &Request,
    ) -> Result<Vec<Action>, Failure> {
        let mut mint = self.mint(&request.step(1))?;
        let (service, unused) = (ServiceId::new(mint.uuid()?), unused_api_key(&mut mint)?);
        let key = unused.id;
        new.settings.push(ClientSetting::ActsAs(Some(service)));
        Ok(vec![
            Action::CreateServiceAccount(NewServiceAccount {
                id: service,
                name,
                roles,
                key: unused,
                client: None,
            }),
            Action::RevokeApiKey { service, key },
        ])
    }

    /// Creates another secret for a client. The earlier ones stay valid.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the secret.
    pub async fn add_client_secret(
        &self,
        caller: &Caller,
        client: ClientId,
        terms: SecretTerms,
        request: &Request,
    ) -> Result<(MintedSecret, Done), Failure> {
        let minted = self.mint_client_secret(request)?;
        let secret = NewClientSecret::from(&minted);
        let action = Action::OpenId(OpenIdCommand::AddSecretOnTerms { client, secret, terms });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        Ok((minted, done))
    }

    fn mint_client_secret(&self, request: &Request) -> Result<MintedSecret, Failure> {
        let mut mint = self.mint(request)?;
        Ok(MintedSecret { id: ClientSecretId(mint.uuid()?), secret: mint.client_secret()? })
    }

    /// The client with this `client_id`, if it is enabled.
    pub fn find_client(
        &self,
        view: &View,
        account: AccountId,
        name: &str,
    ) -> Result<Option<KnownClient>, Failure> {
        if let Ok(id) = ClientId::parse(name)
            && let Some(found) = client::find(view, account, &id)?
        {
            let (row, prefixes) = (found.value, prefix::of(view, account, &id)?);
            let allows_any_loopback_port =
                prefixes.redirect.iter().chain(&prefixes.logout).any(RedirectUri::is_loopback)
                    && keycloak::extras_of(view, account, &id)?.allows_any_loopback_port;
            return Ok(row.is_enabled.then(|| KnownClient {
                name: name.to_owned(),
                row,
                prefixes,
                secret: None,
                assertion: None,
                workload: None,
                allows_any_loopback_port,
                is_at_realm: false,
            }));
        }
        match self.registered_client(view, account, name)? {
            Some(client) => Ok(Some(client)),
            None => self.described_client(view, account, name),
        }
    }

    /// Authenticates a client: with one of its secrets, keys or federated credentials, or without any if it is public.
    pub async fn prove_client(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
        request: &Request,
    ) -> Result<KnownClient, Failure> {
        let mut client = self.find_client(view, account, &proof.id)?.ok_or(Rejection::BadCredentials)?;
        if proof.secret.is_some() && profile::is_fapi(view, account, &client.row) {
            return Err(Rejection::BadCredentials.into());
        }
        if let (Some(assertion), None) = (&proof.assertion, &proof.secret) {
            client.workload =
                self.prove_workload(view, account, &client.row.id, assertion.expose(), request).await?;
            if client.workload.is_some() {
                return Ok(client);
            }
            client.assertion =
                self.check_assertion(view, account, &client, assertion.expose(), request).await?;
            return if client.assertion.is_some() {
                Ok(client)
            } else {
                Err(Rejection::BadCredentials.into())
            };
        }
        let is_proven = match (client.row.client_type, &proof.secret) {
            (ClientType::Public, None) => true,
            (ClientType::Confidential, None) => false,
            (client_type, Some(shown)) => {
                let secrets = self.list_valid_secrets(view, account, &client)?;
                client.secret = proof.find_secret(&secrets).map(|secret| secret.id);
                let is_right = client.secret.is_some();
                self.limit_guesses(view, account, (&client, secrets.as_slice()), is_right, request).await?;
                is_right
                    || (client_type == ClientType::Confidential
                        && self.is_registration_secret(view, account, &client, shown)?)
            }
        };
        if is_proven { Ok(client) } else { Err(Rejection::BadCredentials.into()) }
    }

    /// The client, if [`App::prove_client`] would accept it without counting or consuming anything. `None` is no rejection.
    pub fn find_proven_client(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
    ) -> Result<Option<KnownClient>, Failure> {
        if proof.assertion.is_some() {
            return Ok(None);
        }
        if proof.secret.is_none() {
            let client = self.find_client(view, account, &proof.id)?;
            return Ok(client.filter(|client| client.row.client_type == ClientType::Public));
        }

        let proven = self.prove_client_locally(view, account, proof)?;
        Ok(proven.map(|(client, _)| client).filter(|client| !profile::is_fapi(view, account, &client.row)))
    }

    /// Like [`App::prove_client`] for a confidential client, but without side effects, so `view` may be stale. `None` is no
    /// rejection: only `prove_client` can tell then.
    pub(super) fn prove_client_locally(
        &self,
        view: &View,
        account: AccountId,
        proof: &ClientProof,
    ) -> Result<Option<(KnownClient, Validity)>, Failure> {
        let client = self.find_client(view, account, &proof.id)?;
        let Some(client) = client.filter(|client| client.row.client_type == ClientType::Confidential) else {
            return Ok(None);
        };

        let validity = if let (Some(assertion), None) = (&proof.assertion, &proof.secret) {
            self.check_assertion_locally(view, account, &client, assertion.expose())?
        } else {
            let secrets = self.list_valid_secrets(view, account, &client)?;
            // A right guess must not overtake the wrong ones that make its source suspect.
            let is_guessable = has_weak_secret(view, account, &client, &secrets)?;
            let secret = proof.find_secret(&secrets).filter(|_| !is_guessable);
            secret.map(|secret| Validity { expires_at: secret.expires_at, assertion: None })
        };
        Ok(validity.map(|validity| (client, validity)))
    }

    fn list_valid_secrets(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
    ) -> Result<Vec<ClientSecret>, Rejection> {
        let now = self.now(view);
        let mut secrets = secret::list(view, account, &client.row.id)?;
        secrets.retain(|known| known.is_good(now));
        Ok(secrets)
    }
}

/// Only the SHA-256 of a secret is stored, so it must be too long to guess.
pub fn check_chosen(secret: &str) -> Result<(), Rejection> {
    if (32..=256).contains(&secret.len()) && secret.bytes().all(|byte| matches!(byte, b' '..=b'~')) {
        return Ok(());
    }
    Err(Rejection::invalid("client_secret", "a client secret must have 32 to 256 printable ASCII characters"))
}

/// The requested scopes, followed by the client's `always_scopes` and the standard scopes of its token format.
/// They are granted by the same rules.
pub(super) fn with_always_scopes(
    view: &View,
    account: AccountId,
    client: &KnownClient,
    requested: &str,
) -> Result<String, Rejection> {
    let always = options::integration(view, account, &client.row.id)?.always_scopes;
    let of_format = keycloak::of(view, account, &client.row.id)?.map_or_default(|format| format.scopes);
    let standard = of_format.iter().map(Label::as_str).filter(|scope| SCOPES.contains(scope));
    Ok(std::iter::once(requested)
        .chain(always.iter().map(Permission::as_str))
        .chain(standard)
        .collect::<Vec<_>>()
        .join(" "))
}

impl From<&MintedSecret> for NewClientSecret {
    fn from(minted: &MintedSecret) -> Self {
        Self { id: minted.id, hash: token::hash(minted.secret.expose()) }
    }
}
