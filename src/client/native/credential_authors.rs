//! Who has set the credentials of a user or a service account, and how to keep them through a promotion.

use std::fmt::Display;

use reqwest::Method;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::{Account, Answer, Call, Page, Read, ServiceAccounts, Users, Write};

/// A credential that somebody without `*` may know.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct CredentialAuthors {
    /// `api_key`, `client_secret`, `public_keys`, `federated_credential`, or `user` for all credentials of a user.
    pub kind: String,
    /// The ID of the API key, the secret or the federated credential.
    pub id: Option<Uuid>,
    /// The ID of the client that has it.
    pub client: Option<String>,
    /// Each as `user/ID` or `service-account/ID`.
    pub authors: Vec<String>,
    /// Whether it is from an earlier release, or an application has set it for a user.
    pub has_unknown_author: bool,
    /// Whether its owner has administrative rights, and an author is unknown or could not set it today.
    pub at_risk: bool,
}

/// The settings of an account for the review of credentials.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct CredentialReviewSettings {
    /// Whether administrative rights that a user grants revoke the credentials that a lesser administrator has set.
    pub review_manual_grants: bool,
}

impl Users {
    /// Lists who has set the credentials of a user.
    pub fn credential_authors(&self, user: impl Display) -> Call<Answer<Page<CredentialAuthors>>, Read> {
        self.0.get(self.0.below("users").name(user).word("credential-authors"))
    }

    /// Replaces the authors by the caller, who must be a user, and any authors of the caller's own credentials.
    pub fn confirm_credentials(&self, user: impl Display) -> Call<Answer<()>, Write> {
        self.0.command(Method::POST, self.0.below("users").name(user).word("confirm-credentials"))
    }
}

impl ServiceAccounts {
    /// Lists who has set the credentials of a service account and its clients.
    pub fn credential_authors(&self, service: impl Display) -> Call<Answer<Page<CredentialAuthors>>, Read> {
        self.0.get(self.0.below("service-accounts").name(service).word("credential-authors"))
    }

    /// Replaces the authors by the caller, who must be a user, and any authors of the caller's own credentials.
    pub fn confirm_credentials(&self, service: impl Display) -> Call<Answer<()>, Write> {
        self.0
            .command(Method::POST, self.0.below("service-accounts").name(service).word("confirm-credentials"))
    }
}

impl Account {
    /// Shows whether grants by users are reviewed.
    pub fn credential_review_settings(&self) -> Call<Answer<CredentialReviewSettings>, Read> {
        self.get(self.below("settings"))
    }

    /// Enables or disables `review_manual_grants`. Disabling it requires `*`.
    pub fn set_review_manual_grants(
        &self,
        review_manual_grants: bool,
    ) -> Call<Answer<CredentialReviewSettings>, Write> {
        self.write(Method::PATCH, self.below("settings"))
            .json(&CredentialReviewSettings { review_manual_grants })
    }
}
