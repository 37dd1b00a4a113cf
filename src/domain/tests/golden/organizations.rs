//! Samples of organizations.

use super::samples::{api_key, at, email, group, label, role, secret, service, user};
use super::{access, directories, federation, mails, openid, saml, variants_of};
use crate::federation::{FederationCommand, ProviderChanges};
use crate::import::{ImportedDomain, ImportedMember, ImportedOrganization};
use crate::openid::OpenIdCommand;
use crate::openid::assurance::Assurance;
use crate::organization::access::{ClientSettings, Mode};
use crate::organization::domains::{Domain, DomainCheck, DomainProof, DomainState};
use crate::organization::groups::OrganizationGroup;
use crate::organization::invitations::OrganizationInvitation;
use crate::organization::members::Grant;
use crate::organization::scim::users::ScimUser;
use crate::organization::scim::{Directory, DirectoryKey};
use crate::organization::sessions::TargetOrganizations;
use crate::organization::sso::RoleMapping;
use crate::organization::{
    Change, NewOrganization, Opening, Organization, OrganizationChanges, OrganizationCommand,
};
use crate::saml::SamlCommand;
use crate::service::NewApiKey;
use crate::{Lifetime, Principal};

pub(super) const CLIENT_SETTINGS: ClientSettings =
    ClientSettings { mode: Mode::Required, allows_sign_up: true };

pub(super) fn enum_lines(text: &mut String) {
    variants_of("OrganizationCommand", &first_commands(), text);
    variants_of("OrganizationChange", &changes(), text);
    variants_of("OrganizationOpening", &openings(), text);
    variants_of("OrganizationMode", &Mode::ALL, text);
    variants_of("DomainState", &domain_states(), text);
    variants_of("DomainProof", &domain_proofs(), text);
}

/// Each command, and one for each change.
pub(super) fn commands() -> Vec<OrganizationCommand> {
    let of_changes =
        changes().into_iter().map(|change| OrganizationCommand::Change { organization: group(), change });
    first_commands().into_iter().chain(of_changes).collect()
}

pub(super) fn organization() -> Organization {
    let NewOrganization { id, slug, name, require, attributes, max_members } = new_organization();
    let (created_at, updated_at) = (at(), at());
    Organization {
        id,
        slug,
        name,
        require,
        requires_sso: true,
        attributes,
        max_members,
        created_at,
        updated_at,
    }
}

pub(super) fn scim_group() -> OrganizationGroup {
    let external_id = Some(directories::external("7"));
    OrganizationGroup { id: group(), name: label(), external_id, created_at: at(), updated_at: at() }
}

pub(super) fn invitation() -> OrganizationInvitation {
    OrganizationInvitation {
        id: mails::serial(),
        organization: group(),
        email: email(),
        grant: grant(),
        by: Principal::User(user()),
        language: Some(label()),
        created_at: at(),
        expires_at: at(),
    }
}

pub(super) fn domain() -> Domain {
    Domain { name: label(), token: label(), state: domain_states().remove(1), created_at: at() }
}

pub(super) fn role_mapping() -> RoleMapping {
    RoleMapping { claim: label(), map: [(label(), role())].into() }
}

pub(super) fn directory() -> Directory {
    let key = DirectoryKey {
        id: api_key(),
        hash: secret(),
        label: Some(label()),
        created_by: Some(Principal::User(user())),
        created_at: at(),
        expires_at: at(),
    };
    Directory { id: service(), organization: group(), name: label(), keys: vec![key], created_at: at() }
}

pub(super) fn scim_user() -> ScimUser {
    ScimUser {
        user_name: directories::external("ann#EXT#"),
        external_id: Some(directories::external("7")),
        email: Some(email()),
        first_name: Some(label()),
        last_name: None,
        attributes: access::attributes(),
        created_at: at(),
        updated_at: at(),
    }
}

pub(super) fn target() -> TargetOrganizations {
    TargetOrganizations { last: None, all: vec![group()], expires_at: at() }
}

pub(super) fn imported() -> ImportedOrganization {
    let domain = ImportedDomain { name: label(), token: label(), is_verified: true };
    ImportedOrganization { new: new_organization(), domains: vec![domain] }
}

pub(super) fn imported_member() -> ImportedMember {
    let (source_id, login) = (Some("7".to_owned()), "ann".to_owned());
    ImportedMember { organization: group(), source_id, login, is_administrator: true, expires_at: Some(at()) }
}

fn new_organization() -> NewOrganization {
    NewOrganization {
        id: group(),
        slug: super::setup::slug(),
        name: label(),
        require: Assurance::TwoFactors,
        attributes: access::attributes(),
        max_members: Some(300),
    }
}

fn first_commands() -> Vec<OrganizationCommand> {
    let NewOrganization { id, slug, name, .. } = new_organization();
    vec![
        OrganizationCommand::Create(new_organization()),
        OrganizationCommand::SignUp { id, slug, name, client: openid::client_id() },
        OrganizationCommand::SetOfferedRoles { roles: vec![role()] },
        OrganizationCommand::Change { organization: id, change: Change::Delete },
        OrganizationCommand::AcceptInvitation { organization: id, invitation: mails::serial() },
        OrganizationCommand::SignIn { organization: id, opening: Box::new(openings().remove(0)) },
        OrganizationCommand::Provision {
            key: secret(),
            provision: Box::new(directories::provisions().remove(0)),
            expected: Some(300),
        },
        OrganizationCommand::RecordDomainChecks {
            checks: vec![DomainCheck { domain: label(), token: label(), is_found: true }],
        },
        OrganizationCommand::ReportRequest {
            organization: group(),
            directory: service(),
            error: Some("why".to_owned()),
        },
    ]
}

fn changes() -> Vec<Change> {
    let NewOrganization { name, require, attributes, max_members, .. } = new_organization();
    let FederationCommand::CreateProvider(new) = federation::commands().remove(0) else { unreachable!() };
    let key = NewApiKey { id: api_key(), hash: secret(), label: None, lifetime: Lifetime(300) };

    vec![
        Change::Update(OrganizationChanges {
            name: Some(name),
            require: Some(require),
            requires_sso: Some(true),
            attributes: Some(attributes),
            max_members: Some(max_members),
        }),
        Change::Delete,
        Change::SetMember { user: user(), grant: grant() },
        Change::RemoveMember { user: user() },
        Change::SetGroupRoles { group: group(), roles: vec![role()] },
        Change::Invite { emails: vec![email()], grant: grant(), language: Some(label()) },
        Change::RevokeInvitation { invitation: mails::serial() },
        Change::AddDomain { domain: label(), token: label() },
        Change::VerifyDomain { domain: label(), proof: domain_proofs().remove(0) },
        Change::RemoveDomain { domain: label() },
        Change::CreateProvider { new, options: federation::options(), roles: Some(role_mapping()) },
        Change::UpdateProvider {
            provider: federation::reference(),
            changes: Box::<ProviderChanges>::default(),
            options: Some(federation::options()),
            roles: None,
        },
        Change::DeleteProvider { provider: federation::reference() },
        Change::CreateDirectory { directory: service(), name: label(), key: key.clone() },
        Change::DeleteDirectory { directory: service() },
        Change::AddDirectoryKey { directory: service(), key },
        Change::RevokeDirectoryKey { directory: service(), key: api_key() },
    ]
}

fn openings() -> Vec<Opening> {
    let code = openid::commands().into_iter().find_map(|command| {
        if let OpenIdCommand::RedeemCode(code) = command { Some(Opening::Code(code)) } else { None }
    });
    let sign_in = saml::commands().into_iter().find_map(|command| {
        if let SamlCommand::SignIn(sign_in) = command { Some(Opening::Saml(sign_in)) } else { None }
    });
    code.into_iter().chain(sign_in).collect()
}

fn grant() -> Grant {
    Grant { roles: vec![role()], is_administrator: true }
}

fn domain_states() -> Vec<DomainState> {
    vec![
        DomainState::Pending,
        DomainState::Verified { at: at(), missing_since: Some(at()) },
        DomainState::Vouched { at: at() },
        DomainState::Suspended { at: at() },
    ]
}

fn domain_proofs() -> Vec<DomainProof> {
    vec![DomainProof::Dns { token: label() }, DomainProof::Administrator]
}
