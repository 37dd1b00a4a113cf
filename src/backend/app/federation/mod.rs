//! Sign-in through identity providers: Conclave as a client of OpenID Connect, of GitHub's OAuth, and as a SAML service provider.
//!
//! This module talks to the provider, and turns its response into an [`Assertion`](crate::domain::federation::Assertion). The
//! domain decides which user that signs in. Nothing is stored before then: `state` is a sealed value that any node can open.
//!
//! This module must not know pages or cookies.

mod apple;
mod attempt;
mod cache;
mod claims;
mod discovery;
mod es512;
mod exchange;
mod gaps;
mod github;
mod groups_claim;
mod health;
mod id_token;
mod issuer;
mod keys;
mod link;
pub mod saml;
mod sign_in;
mod upstream;
mod userinfo;

pub use apple::is_apple_key;
pub use attempt::{Attempt, AuthorizationResponse, CarriedRequest, Prompt, ProviderResponse};
pub(super) use keys::{has_asymmetric_signature, has_signing_key};
pub use link::PendingLink;
pub use sign_in::Callback;
pub(super) use upstream::Memory;
pub use upstream::find_entra_code;

use super::openid::IssuerUrls;

/// Why a provider gave no usable response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// A sentence for administrators. It contains no secret and no personal data.
    pub detail: String,
    /// Whether the provider rejected the code. Another request of the same browser may have used it.
    is_used_code: bool,
    /// Whether the endpoint responded with 401 or 403.
    is_unauthorized: bool,
}

impl Fault {
    fn new(detail: impl Into<String>) -> Self {
        Self { detail: detail.into(), is_used_code: false, is_unauthorized: false }
    }

    /// The discovery document names another issuer than the administrator.
    fn other_issuer(found: &str, configured: &str) -> Self {
        let show = |issuer: &str| issuer.escape_default().take(200).collect::<String>();
        Self::new(format!(
            "The `issuer` in the discovery document differs from the configured issuer: it is \"{}\", not \"{}\".",
            show(found),
            show(configured)
        ))
    }
}

/// The URL that an administrator registers at the provider with this ID.
pub fn redirect_uri(urls: &IssuerUrls, id: &str) -> String {
    format!("{}/providers/{id}/callback", urls.endpoints)
}
