//! The email domains of an organization.

use std::fmt::Display;
use std::time::SystemTime;

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::Organizations;
use crate::native::{Answer, Call, Page, Read, Write};
use crate::path::Target;
use crate::wire;

/// A domain that an organization has claimed.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct OrganizationDomain {
    /// The domain, in lower case.
    pub domain: String,
    /// `pending`, `verified` or `suspended`.
    pub status: String,
    /// The record that proves the claim. It must stay in DNS.
    pub txt_record: TxtRecord,
    /// When it was added.
    #[serde(deserialize_with = "wire::time")]
    pub created_at: SystemTime,
}

/// A TXT record to publish.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct TxtRecord {
    /// Its fully qualified name.
    pub name: String,
    /// Its value.
    pub value: String,
}

impl Organizations {
    /// Claims a domain. It counts once it is verified.
    pub fn add_domain(
        &self,
        organization: impl Display,
        domain: &str,
    ) -> Call<Answer<OrganizationDomain>, Write> {
        self.0.write(Method::POST, self.one(organization).word("domains")).json(&json!({"domain": domain}))
    }

    /// Lists all domains.
    pub fn domains(&self, organization: impl Display) -> Call<Answer<Page<OrganizationDomain>>, Read> {
        self.0.get(self.one(organization).word("domains"))
    }

    /// Has the server look up the TXT record.
    pub fn verify_domain(
        &self,
        organization: impl Display,
        domain: &str,
    ) -> Call<Answer<OrganizationDomain>, Write> {
        self.0.write(Method::POST, self.one_domain(organization, domain).word("verify"))
    }

    /// Verifies a domain without a TXT record. This requires the permission `*`.
    pub fn verify_domain_without_dns(
        &self,
        organization: impl Display,
        domain: &str,
    ) -> Call<Answer<OrganizationDomain>, Write> {
        let target = self.one_domain(organization, domain).word("verify");
        self.0.write(Method::POST, target).json(&json!({"skip_dns": true}))
    }

    /// Removes a domain. The organization's providers no longer accept addresses there.
    pub fn remove_domain(&self, organization: impl Display, domain: &str) -> Call<Answer<()>, Write> {
        self.0.command(Method::DELETE, self.one_domain(organization, domain))
    }

    fn one_domain(&self, organization: impl Display, domain: &str) -> Target {
        self.one(organization).word("domains").name(domain)
    }
}
