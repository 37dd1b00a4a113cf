//! The email domains of an organization.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::callers::{OrganizationReader, OrganizationWriter};
use crate::domain::organization::Change;
use crate::domain::organization::domains::{self, Domain, DomainProof, DomainState};
use crate::domain::{Label, Noun, Rejection, Reply};
use crate::fields::Rfc3339;
use crate::handler::{Issued, Json, Listed, NewOrExisting, NoContent, OptionalJson, Shown};
use crate::http::problem::Problem;
use crate::native::{Operation, route};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/organizations/{organization}/domains" => list)
            .read("listOrganizationDomains", "Lists the domains of an organization"),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/domains" => add)
            .write("addOrganizationDomain", "Adds a domain to an organization")
            .about("Publish its `txt_record`, and then verify it. Until then, it reserves nothing. An organization has at most 20.")
            .if_existing("The organization has the domain already, and its TXT record stays the same.")
            .example(json!({"domain": "acme.example"}))
            .refuses(&[403]),
        route!(POST "/v1/accounts/{account}/organizations/{organization}/domains/{domain}/verify" => verify, domain)
            .write("verifyOrganizationDomain", "Verifies a domain of an organization by its TXT record")
            .about(
                "The status is 409 `domain_not_verified` if the record is not found, and `domain_taken` if another organization \
                 or an identity provider of the account has the domain. Keep the record: a domain is suspended when it has \
                 been missing for 7 days.",
            )
            .example(json!({"skip_dns": false}))
            .refuses(&[403, 409]),
        route!(DELETE "/v1/accounts/{account}/organizations/{organization}/domains/{domain}" => remove, domain)
            .write("removeOrganizationDomain", "Removes a domain from an organization")
            .about("Its identity providers and directories no longer accept addresses there.")
            .refuses(&[403, 409]),
    ]
}

/// A domain that an organization has claimed. Its subdomains do not belong to it.
#[derive(Serialize, ToSchema)]
#[schema(as = OrganizationDomain)]
struct DomainView {
    /// The domain, in lower case and ASCII.
    domain: String,
    /// `pending`, `verified` or `suspended`.
    status: &'static str,
    /// The record to publish.
    txt_record: TxtRecord,
    /// When it was verified (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    verified_at: Option<Rfc3339>,
    /// Since when the record of a verified domain has been missing (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    missing_since: Option<Rfc3339>,
    /// When it was added (RFC 3339).
    created_at: Rfc3339,
}

/// A TXT record in the DNS.
#[derive(Serialize, ToSchema)]
struct TxtRecord {
    /// Its fully qualified name.
    name: String,
    /// Its value.
    value: String,
}

/// A new domain.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewOrganizationDomain {
    /// The part of an email address after the @.
    #[schema(min_length = 3, max_length = 200)]
    domain: String,
}

/// How to verify a domain.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct DomainVerification {
    /// `true` verifies it without a TXT record, and never checks it again. This requires `*`.
    skip_dns: Option<bool>,
}

impl From<Domain> for DomainView {
    fn from(domain: Domain) -> Self {
        let (status, verified_at, missing_since) = match domain.state {
            DomainState::Pending => ("pending", None, None),
            DomainState::Verified { at, missing_since } => ("verified", Some(at), missing_since),
            DomainState::Vouched { at } => ("verified", Some(at), None),
            DomainState::Suspended { .. } => ("suspended", None, None),
        };
        Self {
            domain: domain.name.to_string(),
            status,
            txt_record: TxtRecord { name: domain.record_name(), value: domain.record_value() },
            verified_at: verified_at.map(Rfc3339::from),
            missing_since: missing_since.map(Rfc3339::from),
            created_at: Rfc3339::from(domain.created_at),
        }
    }
}

const MISSING: Rejection = Rejection::NotFound(Noun::Domain);

async fn list(by: OrganizationReader) -> Result<Listed<DomainView>, Problem> {
    let all = domains::list(by.rows(), by.account(), by.id())?;
    Ok(Listed::whole(by.revision(), all.into_iter().map(DomainView::from).collect()))
}

async fn add(
    by: OrganizationWriter,
    body: Json<'_, NewOrganizationDomain>,
) -> Result<NewOrExisting<Issued<DomainView>, Shown<DomainView>>, Problem> {
    let name = domains::parse(&body.parse()?.domain)?;

    let done = by.app.add_domain(&by.caller, by.id(), &name, &by.request).await?;

    let view = read_view(&by, &done.view, &name)?;
    Ok(if done.reply == Reply::Changed(false) {
        NewOrExisting::Existing(Shown::new(done.revision, &view))
    } else {
        NewOrExisting::New(Issued::new(done.revision, &view))
    })
}

async fn verify(
    by: OrganizationWriter,
    text: &str,
    body: OptionalJson<'_, DomainVerification>,
) -> Result<Shown<DomainView>, Problem> {
    let skips_dns = body.parse()?.skip_dns == Some(true);
    let name = domains::parse(text).map_err(|_| MISSING)?;

    let done = if skips_dns {
        by.change(Change::VerifyDomain { domain: name.clone(), proof: DomainProof::Administrator }).await?
    } else {
        by.app.verify_domain(&by.caller, by.id(), &name, &by.request).await?
    };

    Ok(Shown::new(done.revision, &read_view(&by, &done.view, &name)?))
}

async fn remove(by: OrganizationWriter, text: &str) -> Result<NoContent, Problem> {
    let domain = domains::parse(text).map_err(|_| MISSING)?;
    Ok(NoContent(by.change(Change::RemoveDomain { domain }).await?.revision))
}

fn read_view(by: &OrganizationWriter, rows: &View, name: &Label) -> Result<DomainView, Rejection> {
    domains::find(rows, by.account(), by.id(), name.as_str())?.map(DomainView::from).ok_or(MISSING)
}
