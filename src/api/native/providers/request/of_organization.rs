//! Turns the request for an identity provider into the command for an organization's provider.

use std::collections::BTreeMap;
use std::mem::take;

use conclave_cluster::state::View;

use super::{DEFAULT_CLAIM, GroupClaim, Parsed, ProviderRequest, fixed, label};
use crate::app::App;
use crate::domain::federation::{NewProvider, Provider, ProviderId, ProviderKind, ProviderOptions, options};
use crate::domain::organization::sso::{self, RoleMapping};
use crate::domain::organization::{self, Change, domains};
use crate::domain::{AccountId, Action, GroupId, ProviderUid, Rejection, RoleName};
use crate::http::Patch;
use crate::http::problem::Problem;

/// The action that creates or changes a provider of an organization.
pub struct ProviderChange {
    /// The provider's ID, with its organization.
    pub id: ProviderId,
    pub action: Action,
    /// The certificates in the SAML metadata that were left out.
    pub warnings: Vec<String>,
}

/// A request without what only an account's provider has.
struct ParsedForOrganization {
    parsed: Parsed,
    roles: Option<RoleMapping>,
    warnings: Vec<String>,
}

/// Parses the request, and reads its `metadata_url`. After the action, call [`App::complete_saml`].
pub async fn build_creation(
    app: &App,
    (rows, account): (&View, AccountId),
    organization: GroupId,
    uid: ProviderUid,
    request: ProviderRequest,
) -> Result<ProviderChange, Problem> {
    let kind = request.kind().ok().filter(|kind| sso::KINDS.contains(kind));
    let kind =
        kind.ok_or_else(|| Rejection::invalid("kind", "must be `oidc`, `entra`, `google` or `saml`"))?;
    let ParsedForOrganization { parsed, roles, warnings } =
        parse(app, (rows, account), organization, (kind, uid), request).await?;

    let options = parsed.options_after(ProviderOptions::default()).unwrap_or_default();
    let new = parsed.into_new()?;
    let id = ProviderId::of_organization(organization, new.id.as_str())?;
    let new = Box::new(NewProvider { id: id.clone(), ..new });
    Ok(ProviderChange {
        id,
        action: Change::CreateProvider { new, options, roles }.to(organization),
        warnings,
    })
}

/// The same for a change of `before`.
pub async fn build_update(
    app: &App,
    (rows, account): (&View, AccountId),
    organization: GroupId,
    before: &Provider,
    request: ProviderRequest,
) -> Result<ProviderChange, Problem> {
    if request.id.as_deref().is_some_and(|id| id != before.id.local_name()) {
        return Err(fixed("id").into());
    }
    let ParsedForOrganization { parsed, roles, warnings } =
        parse(app, (rows, account), organization, (before.kind(), before.uid), request).await?;

    let options = parsed.options_after(options::of(rows, account, before.uid)?);
    let changes = Box::new(parsed.settings);
    let action =
        Change::UpdateProvider { provider: before.reference(), changes, options, roles }.to(organization);
    Ok(ProviderChange { id: before.id.clone(), action, warnings })
}

async fn parse(
    app: &App,
    (rows, account): (&View, AccountId),
    organization: GroupId,
    (kind, uid): (ProviderKind, ProviderUid),
    mut request: ProviderRequest,
) -> Result<ParsedForOrganization, Problem> {
    check_fixed_fields(&request)?;
    check_domains(rows, account, organization, take(&mut request.domains))?;
    let groups =
        take(&mut request.groups).or(GroupClaim { claim: None, map: BTreeMap::new(), structured: None });
    let roles = groups.as_ref().map(|groups| parse_roles(rows, account, uid, groups)).transpose()?;

    request.fetch_metadata_of_organization(app, account, kind).await?;
    let warnings = request.list_warnings();
    let has_structured_groups =
        groups.map(|groups| groups.structured == Some(true) && !groups.map.is_empty());
    let parsed = Parsed { has_structured_groups, ..request.parse(app, account, kind, uid)? };
    Ok(ParsedForOrganization { parsed, roles, warnings })
}

/// Fields that an organization does not choose may only be sent back as they are.
fn check_fixed_fields(request: &ProviderRequest) -> Result<(), Rejection> {
    const USE_REQUIRE_SSO: &str = "use the organization's `require_sso` instead";
    let has_exemptions = matches!(&request.exempt_emails, Patch::Set(emails) if !emails.is_empty());
    let fields = [
        ("exclusive", request.exclusive == Some(true), USE_REQUIRE_SSO),
        ("enforce_for_domains", request.enforce_for_domains == Some(true), USE_REQUIRE_SSO),
        ("route_by_domain", request.route_by_domain == Some(true), USE_REQUIRE_SSO),
        ("exempt_emails", has_exemptions, "this does not apply to the provider of an organization"),
        ("hidden", request.hidden == Some(false), "the provider of an organization is always hidden"),
    ];
    match fields.into_iter().find(|(_, is_changed, _)| *is_changed) {
        Some((field, _, rule)) => Err(Rejection::invalid(field, rule)),
        None => Ok(()),
    }
}

fn check_domains(
    rows: &View,
    account: AccountId,
    organization: GroupId,
    sent: Patch<Vec<String>>,
) -> Result<(), Rejection> {
    let Patch::Set(mut sent) = sent else { return Ok(()) };
    sent.sort();

    let verified = domains::list_verified(rows, account, organization)?;
    if verified.iter().map(crate::domain::Label::as_str).eq(sent.iter().map(String::as_str)) {
        return Ok(());
    }
    Err(Rejection::invalid("domains", "these are always the verified domains of the organization"))
}

/// The command checks the roles too, but names a field that this request does not have.
fn parse_roles(
    rows: &View,
    account: AccountId,
    provider: ProviderUid,
    groups: &GroupClaim,
) -> Result<RoleMapping, Rejection> {
    let mut allowed = organization::offered_roles(rows, account)?;
    allowed.extend(
        sso::role_mapping_of(rows, account, provider)?.into_iter().flat_map(|old| old.map.into_values()),
    );

    let mut map = BTreeMap::new();
    for (value, name) in &groups.map {
        let role = RoleName::parse(name).ok().filter(|role| allowed.contains(role));
        let rule = "`map` must contain roles that organizations can assign";
        map.insert(label("groups", value)?, role.ok_or_else(|| Rejection::invalid("groups", rule))?);
    }
    Ok(RoleMapping { claim: label("groups", groups.claim.as_deref().unwrap_or(DEFAULT_CLAIM))?, map })
}
