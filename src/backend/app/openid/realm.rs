//! The URLs of a [realm issuer](crate::domain::openid::realm), and the choice between it and the account's own issuer.

use aws_lc_rs::encoding::{AsDer, PublicKeyX509Der};
use aws_lc_rs::rsa;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;

use super::IssuerUrls;
use super::clients::KnownClient;
use crate::app::{App, Done, Failure, Request};
use crate::domain::openid::key::{self, Algorithm};
use crate::domain::openid::session::Redemption;
use crate::domain::openid::{OpenIdCommand, realm};
use crate::domain::{AccountId, Action, Label};

/// The URL that one of our endpoints has below a realm issuer.
pub fn locate_in_realm(issuer: &Label, endpoint: &str) -> Option<String> {
    let path = match endpoint {
        "token" | "userinfo" | "revoke" | "logout" => endpoint,
        "authorize" => "auth",
        "jwks.json" => "certs",
        "introspect" => "token/introspect",
        "device-authorization" => "auth/device",
        "par" => "ext/par/request",
        _ => return None,
    };
    Some(format!("{issuer}/protocol/openid-connect/{path}"))
}

impl IssuerUrls {
    /// Whether a URL of the endpoint passes the test: as discovery names it, below the issuer, or below the realm issuer.
    pub(super) fn has_endpoint(
        &self,
        realm: Option<&Label>,
        endpoint: &str,
        is_meant: impl Fn(&str) -> bool,
    ) -> bool {
        [&self.endpoints, &self.issuer].into_iter().any(|base| is_meant(&format!("{base}/{endpoint}")))
            || realm.and_then(|issuer| locate_in_realm(issuer, endpoint)).is_some_and(|url| is_meant(&url))
    }
}

impl App {
    /// Sets the realm issuer of an account, or removes it.
    pub async fn set_realm_issuer(
        &self,
        account: AccountId,
        issuer: Option<Label>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let action = Action::OpenId(OpenIdCommand::SetRealm { account, issuer });
        self.execute_as_system_for(AccountId::CLUSTER, action, request).await
    }

    /// The issuer whose endpoint a client has called. Fails if it has been removed meanwhile.
    pub fn choose_issuer(
        &self,
        view: &View,
        account: AccountId,
        is_at_realm: bool,
    ) -> Result<String, Failure> {
        let own = self.openid_issuer(view, account)?.ok_or(Failure::NotReady)?;
        if !is_at_realm {
            return Ok(own);
        }
        realm::issuer_of(view, account)?.map(String::from).ok_or(Failure::NotReady)
    }

    /// The RSA key that signs now, as a `SubjectPublicKeyInfo` in Base64.
    pub fn find_realm_public_key(&self, view: &View, account: AccountId) -> Result<Option<String>, Failure> {
        const MALFORMED: Failure = Failure::Internal("a stored signing key is malformed");
        let keys = key::list(view, account)?;
        let Some(current) = key::current(&keys, Algorithm::Rs256, self.now(view)) else { return Ok(None) };

        let public = rsa::PublicKey::from_der(&current.public).map_err(|_| MALFORMED)?;
        let document: PublicKeyX509Der<'static> = public.as_der().map_err(|_| MALFORMED)?;
        let bytes: &[u8] = document.as_ref();
        Ok(Some(STANDARD.encode(bytes)))
    }

    /// Stores the issuer for the logout token of a sign-in. It precedes the redemption, so that no logout can overtake it.
    pub(super) async fn note_issuer(
        &self,
        view: &View,
        account: AccountId,
        client: &KnownClient,
        redemption: &Redemption,
        request: &Request,
    ) -> Result<(), Failure> {
        let browser = redemption.browser;
        let is_needed = client.row.notice_uri.is_some()
            && (client.is_at_realm || realm::has_sign_in(view, account, browser, &client.row.id));
        if !is_needed {
            return Ok(());
        }

        let lifetime = client.is_at_realm.then_some(redemption.lifetime);
        let command = OpenIdCommand::NoteRealmSignIn { browser, client: client.row.id.clone(), lifetime };
        let request = Request::once(request.deadline, request.origin.clone());
        self.execute_as_system_for(account, Action::OpenId(command), &request).await.map(drop)
    }
}

pub(super) fn is_realm_issuer(view: &View, account: AccountId, url: &str) -> Result<bool, Failure> {
    Ok(realm::issuer_of(view, account)?.is_some_and(|issuer| issuer.as_str() == url))
}
