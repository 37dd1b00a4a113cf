//! The JSON of a principal in access requests and reviews.

use serde::Serialize;
use utoipa::ToSchema;

use crate::app::named_principal::NamedPrincipal;
use crate::domain::Principal;
use crate::fields::UuidText;

/// A user or service account in an access request or review.
#[derive(Serialize, ToSchema)]
#[schema(as = AccessParty)]
pub(super) struct PartyView {
    /// `user` or `service_account`.
    #[serde(rename = "type")]
    kind: &'static str,
    /// Its ID.
    id: UuidText,
    /// The username, else the email address, or the name of the service account. Missing after its deletion.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    login: Option<String>,
    /// The user's first and last name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    name: Option<String>,
}

impl From<NamedPrincipal> for PartyView {
    fn from(NamedPrincipal { principal, login, name }: NamedPrincipal) -> Self {
        let kind = if matches!(principal, Principal::Service(_)) { "service_account" } else { "user" };
        Self { kind, id: UuidText::new(principal.id()), login, name }
    }
}
