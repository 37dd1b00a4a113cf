//! Creates federated credentials, and clients that have no other.

use serde_json::Value;

use crate::app::federation::has_signing_key;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::jwks;
use crate::domain::federation::ProviderUrl;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::client::{ClientId, NewClient};
use crate::domain::openid::federated::{
    FederatedCredentialId, IssuerKeys, MAX_CREDENTIALS, NewFederatedCredential, Trust,
};
use crate::domain::{Action, Rejection, RoleName, UserName};

impl App {
    /// Adds a federated credential to a client. Its secrets and other credentials stay valid.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule rejects the credential.
    pub async fn add_federated_credential(
        &self,
        caller: &Caller,
        client: ClientId,
        trust: Trust,
        request: &Request,
    ) -> Result<(FederatedCredentialId, Done), Failure> {
        trust.check()?;
        let id = FederatedCredentialId(self.draw_id(request)?);
        let credential = NewFederatedCredential { id, trust };

        let action = Action::OpenId(OpenIdCommand::AddFederatedCredential { client, credential });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        Ok((id, done))
    }

    /// Creates a client with these credentials and no secret. With a name and roles in `service`, it also creates the service
    /// account that the client acts as. It creates all of them, or nothing.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule rejects one of them.
    pub async fn create_workload_client(
        &self,
        caller: &Caller,
        mut new: NewClient,
        service: Option<(UserName, Vec<RoleName>)>,
        trusts: Vec<Trust>,
        request: &Request,
    ) -> Result<Done, Failure> {
        if trusts.len() > MAX_CREDENTIALS {
            let what = "federated credentials of a client".to_owned();
            return Err(Rejection::LimitReached { what, limit: MAX_CREDENTIALS as u64 }.into());
        }
        trusts.iter().try_for_each(Trust::check)?;

        let client = new.id.clone();
        let mut actions = match service {
            Some(service) => self.plan_service_account(&mut new, service, request)?,
            None => Vec::new(),
        };
        actions.push(Action::OpenId(OpenIdCommand::CreateClient(new)));
        for (id, trust) in self.draw_ids(request, trusts.len())?.into_iter().zip(trusts) {
            let credential = NewFederatedCredential { id: FederatedCredentialId(id), trust };
            actions.push(Action::OpenId(OpenIdCommand::AddFederatedCredential {
                client: client.clone(),
                credential,
            }));
        }

        self.make_openid_keys(caller.account(), request).await?;
        let command = caller.command(request, Vec::new(), Action::Transaction(actions));
        let done = self.execute(&command, request).await?;
        self.complete_saml(caller.account(), &command.action, request).await;
        Ok(done)
    }
}

/// Reads the fields `jwks` and `jwks_uri` of a credential. Of a JWKS, it keeps only the public keys.
///
/// # Errors
/// [`Rejection::Invalid`] if both are given, or if one is of no use.
pub fn parse_issuer_keys(jwks: Option<&Value>, jwks_uri: Option<&str>) -> Result<IssuerKeys, Rejection> {
    match (jwks, jwks_uri) {
        (None, None) => Ok(IssuerKeys::Discovery),
        (None, Some(url)) => ProviderUrl::parse_with_query("jwks_uri", url).map(IssuerKeys::At),
        (Some(pasted), None) => {
            let rule =
                "a JWKS must have the form {\"keys\": [...]}, with a public RSA, EC or Ed25519 signing key";
            let public = jwks::keep_public(pasted).filter(has_signing_key);
            Ok(IssuerKeys::Inline(public.ok_or_else(|| Rejection::invalid("jwks", rule))?.to_string()))
        }
        (Some(_), Some(_)) => Err(Rejection::invalid("jwks", "set either `jwks` or `jwks_uri`, not both")),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_jwks_keeps_only_public_keys_and_must_have_one() {
        let pair = json!({"keys": [{"kty": "RSA", "n": "AQAB", "e": "AQAB", "d": "cHJpdmF0ZQ"}]});
        let Ok(IssuerKeys::Inline(stored)) = parse_issuer_keys(Some(&pair), None) else { panic!("rejected") };
        assert!(stored.contains("AQAB") && !stored.contains("cHJpdmF0ZQ"), "{stored}");

        for useless in [json!({"keys": [{"kty": "oct", "k": "YQ"}]}), json!({"keys": []}), json!("keys")] {
            assert!(parse_issuer_keys(Some(&useless), None).is_err(), "{useless}");
        }
        assert!(parse_issuer_keys(Some(&pair), Some("https://keys.example")).is_err());
        assert!(parse_issuer_keys(None, Some("http://keys.example")).is_err());
    }
}
