//! The request that sends a user to an identity provider.

use crate::xml::Element;
use crate::{Binding, Endpoint, Error, Header, Kind, Outgoing, PrivateKey};

/// A request to sign a user in.
///
/// It has no `RequestedAuthnContext`: identity providers would reject users who have signed in another way, such as with a passkey.
#[derive(Clone, Copy, Debug)]
pub struct AuthnRequest<'a> {
    /// The ID that the response must repeat, our entity ID and the time.
    pub header: Header<'a>,
    /// Where the response is to be posted.
    pub acs_url: &'a str,
    /// The user must sign in again, even with a session.
    pub force_authn: bool,
    /// The format of the `NameID` to ask for. A provider that lacks it rejects the request.
    pub name_id_format: Option<&'a str>,
    /// Comes back with the response, unsigned.
    pub relay_state: Option<&'a str>,
}

impl AuthnRequest<'_> {
    /// The request in the binding of `to`, signed if there is a `key`.
    pub fn send(&self, to: &Endpoint, key: Option<&PrivateKey>) -> Result<Outgoing, Error> {
        Outgoing::new(Kind::Request, self.element(&to.url), to, self.relay_state, key)
    }

    fn element(&self, sso_url: &str) -> Element {
        let policy = self.name_id_format.map(|format| {
            Element::new("samlp:NameIDPolicy").attribute("Format", format).attribute("AllowCreate", "true")
        });
        self.header
            .message("samlp:AuthnRequest", sso_url)
            .optional("ForceAuthn", self.force_authn.then_some("true"))
            .attribute("ProtocolBinding", Binding::Post.uri())
            .attribute("AssertionConsumerServiceURL", self.acs_url)
            .children(policy)
    }
}
