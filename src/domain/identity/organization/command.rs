//! The commands about organizations.

use serde::{Deserialize, Serialize};

use super::domains::{self, DomainCheck, DomainProof};
use super::members::{self, Grant};
use super::sso::{self, RoleMapping};
use super::{
    NewOrganization, Opening, OrganizationChanges, authority, groups, invitations, lifecycle, roles, scim,
    sessions, target,
};
use crate::authority::{Me, permission, system_only};
use crate::directory::Provision;
use crate::federation::{NewProvider, ProviderChanges, ProviderOptions, ProviderRef};
use crate::mail::ItemId;
use crate::openid::client::ClientId;
use crate::rule::{Audited, Callers, Effect, NamedObject, Rule, SESSION, Spec, UNAUDITED};
use crate::service::NewApiKey;
use crate::slug::Slug;
use crate::{
    ApiKeyId, Context, Email, GroupId, Label, Principal, Rejection, Reply, Resource, RoleName, SecretHash,
    ServiceId, UserId, level,
};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum OrganizationCommand {
    Create(NewOrganization),
    /// A user creates an organization through a client that allows it, and becomes its administrator.
    SignUp {
        id: GroupId,
        slug: Slug,
        name: Label,
        client: ClientId,
    },
    /// Sets `organization_roles`.
    SetOfferedRoles {
        roles: Vec<RoleName>,
    },
    Change {
        organization: GroupId,
        change: Change,
    },
    /// The signed-in user with the invited address accepts. The node has verified the link.
    AcceptInvitation {
        organization: GroupId,
        invitation: ItemId,
    },
    /// Opens the session of an application for an organization. Create it with [`Opening::into_action`].
    SignIn {
        organization: GroupId,
        opening: Box<Opening>,
    },
    /// A request of the SCIM client with this key. `expected` is the revision of its user or group that the node has read.
    Provision {
        key: SecretHash,
        provision: Box<Provision>,
        expected: Option<u64>,
    },
    /// Stores what the leader has found in the DNS.
    RecordDomainChecks {
        checks: Vec<DomainCheck>,
    },
    /// Records that a SCIM client has sent a request, and why it failed.
    ReportRequest {
        organization: GroupId,
        directory: ServiceId,
        error: Option<String>,
    },
}

/// What staff or its administrators do to one organization. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    Update(OrganizationChanges),
    Delete,
    /// Replies [`Reply::Done`] if the member is new.
    SetMember {
        user: UserId,
        grant: Grant,
    },
    RemoveMember {
        user: UserId,
    },
    SetGroupRoles {
        group: GroupId,
        roles: Vec<RoleName>,
    },
    /// Replaces the organization's earlier invitations to these addresses.
    Invite {
        emails: Vec<Email>,
        grant: Grant,
        language: Option<Label>,
    },
    RevokeInvitation {
        invitation: ItemId,
    },
    AddDomain {
        domain: Label,
        token: Label,
    },
    VerifyDomain {
        domain: Label,
        proof: DomainProof,
    },
    RemoveDomain {
        domain: Label,
    },
    /// The `domains` and `groups` in its settings are ignored.
    CreateProvider {
        new: Box<NewProvider>,
        options: ProviderOptions,
        roles: Option<RoleMapping>,
    },
    /// `None` keeps the options or the mapping.
    UpdateProvider {
        provider: ProviderRef,
        changes: Box<ProviderChanges>,
        options: Option<ProviderOptions>,
        roles: Option<RoleMapping>,
    },
    DeleteProvider {
        provider: ProviderRef,
    },
    CreateDirectory {
        directory: ServiceId,
        name: Label,
        key: NewApiKey,
    },
    /// The members and groups that it has provisioned stay.
    DeleteDirectory {
        directory: ServiceId,
    },
    AddDirectoryKey {
        directory: ServiceId,
        key: NewApiKey,
    },
    RevokeDirectoryKey {
        directory: ServiceId,
        key: ApiKeyId,
    },
}

impl Rule for OrganizationCommand {
    fn spec(&self) -> Spec {
        let spec = |callers| Spec::new(level::ORGANIZATIONS, callers);
        match self {
            Self::Create(_) | Self::SignUp { .. } | Self::SetOfferedRoles { .. } | Self::Change { .. } => {
                spec(Callers::SignedIn)
            }
            // The rest write their own records.
            Self::AcceptInvitation { .. } => spec(Callers::SignedIn).standalone(UNAUDITED).unaudited(),
            Self::SignIn { .. } => spec(Callers::System).standalone(SESSION).unaudited(),
            Self::Provision { .. } => spec(Callers::Anyone).standalone(UNAUDITED).unaudited(),
            Self::RecordDomainChecks { .. } | Self::ReportRequest { .. } => {
                spec(Callers::System).standalone(UNAUDITED).unaudited()
            }
        }
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        match self {
            Self::Create(_) => me.need(permission::WRITE_ORGANIZATIONS),
            Self::SignUp { .. } | Self::AcceptInvitation { .. } => me.act_in_person(),
            Self::SetOfferedRoles { roles } => {
                me.need(permission::WRITE_SETTINGS)?;
                let before = roles::offered_roles(me.rows(), me.account())?;
                roles.iter().filter(|role| !before.contains(role)).try_for_each(|role| me.assign(role))
            }
            Self::Change { organization, change } => authority::authorize_change(me, *organization, change),
            Self::SignIn { .. }
            | Self::Provision { .. }
            | Self::RecordDomainChecks { .. }
            | Self::ReportRequest { .. } => Err(system_only()),
        }
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::SetOfferedRoles { .. } => true,
            Self::Change { change, .. } => change.needs_step_up(),
            Self::Create(_)
            | Self::SignUp { .. }
            | Self::AcceptInvitation { .. }
            | Self::SignIn { .. }
            | Self::Provision { .. }
            | Self::RecordDomainChecks { .. }
            | Self::ReportRequest { .. } => false,
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::Create(NewOrganization { id, .. }) | Self::SignUp { id, .. } => {
                vec![Effect::creates_or_deletes(NamedObject::Group(*id))]
            }
            Self::Change { organization, change: Change::Delete } => {
                vec![Effect::creates_or_deletes(NamedObject::Group(*organization))]
            }
            Self::Change { organization, change: Change::Update(_) } => {
                vec![Effect::Changes(Audited::Organization(*organization))]
            }
            Self::Change { change: Change::Invite { emails, .. }, .. } => {
                emails.iter().map(Effect::SendsEmailTo).collect()
            }
            Self::Change { change: Change::UpdateProvider { provider, .. }, .. } => {
                vec![Effect::Changes(Audited::Provider(&provider.id))]
            }
            Self::Change { .. }
            | Self::SetOfferedRoles { .. }
            | Self::AcceptInvitation { .. }
            | Self::SignIn { .. }
            | Self::Provision { .. }
            | Self::RecordDomainChecks { .. }
            | Self::ReportRequest { .. } => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Create(new) => lifecycle::create(context, new),
            Self::SignUp { id, slug, name, client } => lifecycle::sign_up(context, (*id, slug, name), client),
            Self::SetOfferedRoles { roles } => roles::offer(context, roles),
            Self::Change { organization, change } => {
                super::existing(context.rows, context.account, *organization)?;
                change.apply(context, *organization)
            }
            Self::AcceptInvitation { organization, invitation } => {
                invitations::accept_as_caller(context, *organization, *invitation)
            }
            Self::SignIn { organization, opening } => sessions::open(context, *organization, opening),
            Self::Provision { key, provision, expected } => {
                scim::provision(context, key, provision, *expected)
            }
            Self::RecordDomainChecks { checks } => domains::record_checks(context, checks),
            Self::ReportRequest { organization, directory, error } => {
                scim::report(context, (*organization, *directory), error.as_deref())
            }
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::Create(NewOrganization { id, .. }) | Self::SignUp { id, .. } => {
                ("organization.create", target(*id).to_string())
            }
            Self::SetOfferedRoles { roles } => {
                ("organization.set-offered-roles", name_roles(roles).join(" "))
            }
            Self::Change { organization, change } => {
                let (event, mut words) = change.describe();
                words.insert(0, target(*organization).to_string());
                (event, words.join(" "))
            }
            Self::Provision { .. } => ("organization.provision", String::new()),
            Self::AcceptInvitation { .. }
            | Self::SignIn { .. }
            | Self::RecordDomainChecks { .. }
            | Self::ReportRequest { .. } => ("", String::new()),
        }
    }
}

impl Change {
    /// The action that applies it to an organization.
    pub const fn to(self, organization: GroupId) -> crate::Action {
        crate::Action::Organization(OrganizationCommand::Change { organization, change: self })
    }

    /// Whatever can give access, or keep it from ending.
    const fn needs_step_up(&self) -> bool {
        match self {
            Self::Update(changes) => {
                changes.require.is_some() || changes.requires_sso.is_some() || changes.attributes.is_some()
            }
            Self::RemoveMember { .. } | Self::RevokeInvitation { .. } | Self::AddDomain { .. } => false,
            Self::Delete
            | Self::SetMember { .. }
            | Self::SetGroupRoles { .. }
            | Self::Invite { .. }
            | Self::VerifyDomain { .. }
            | Self::RemoveDomain { .. }
            | Self::CreateProvider { .. }
            | Self::UpdateProvider { .. }
            | Self::DeleteProvider { .. }
            | Self::CreateDirectory { .. }
            | Self::DeleteDirectory { .. }
            | Self::AddDirectoryKey { .. }
            | Self::RevokeDirectoryKey { .. } => true,
        }
    }

    fn apply(&self, context: &mut Context<'_>, id: GroupId) -> Result<Reply, Rejection> {
        match self {
            Self::Update(changes) => lifecycle::update(context, id, changes),
            Self::Delete => lifecycle::delete(context, id),
            Self::SetMember { user, grant } => members::set(context, id, *user, grant),
            Self::RemoveMember { user } => members::remove(context, id, *user),
            Self::SetGroupRoles { group, roles } => groups::set_roles(context, id, *group, roles),
            Self::Invite { emails, grant, language } => {
                invitations::invite(context, id, emails, grant, language.as_ref())
            }
            Self::RevokeInvitation { invitation } => invitations::revoke(context, id, *invitation),
            Self::AddDomain { domain, token } => domains::add(context, id, domain, token),
            Self::VerifyDomain { domain, proof } => domains::verify(context, id, domain, proof),
            Self::RemoveDomain { domain } => domains::remove(context, id, domain),
            Self::CreateProvider { new, options, roles } => {
                sso::create(context, id, new, *options, roles.as_ref())
            }
            Self::UpdateProvider { provider, changes, options, roles } => {
                sso::update(context, id, provider, (changes, *options), roles.as_ref())
            }
            Self::DeleteProvider { provider } => sso::delete(context, id, provider),
            Self::CreateDirectory { directory, name, key } => {
                scim::create(context, id, (*directory, name), key)
            }
            Self::DeleteDirectory { directory } => scim::delete(context, id, *directory),
            Self::AddDirectoryKey { directory, key } => scim::add_key(context, id, *directory, key),
            Self::RevokeDirectoryKey { directory, key } => scim::revoke_key(context, id, *directory, *key),
        }
    }

    /// The event, and the words that follow the organization in its target.
    fn describe(&self) -> (&'static str, Vec<String>) {
        let user = |id: &UserId| Principal::User(*id).to_string();
        let domain = |name: &Label| vec![format!("domain/{name}")];
        let provider = |id: &crate::federation::ProviderId| vec![Resource::Provider(id.clone()).to_string()];
        let directory = |id: &ServiceId| format!("directory/{id}");

        match self {
            Self::Update(changes) => ("organization.update", changes.describe()),
            Self::Delete => ("organization.delete", Vec::new()),
            Self::SetMember { user: id, grant } => {
                ("organization.set-member", [vec![user(id)], grant.describe()].concat())
            }
            Self::RemoveMember { user: id } => ("organization.remove-member", vec![user(id)]),
            Self::SetGroupRoles { group, roles } => {
                let group = Resource::Group(*group).to_string();
                ("organization.set-group-roles", [vec![group], name_roles(roles)].concat())
            }
            Self::Invite { grant, .. } => ("organization.invite", grant.describe()),
            Self::RevokeInvitation { invitation } => {
                ("organization.revoke-invitation", vec![format!("invitation/{invitation}")])
            }
            Self::AddDomain { domain: name, .. } => ("organization.add-domain", domain(name)),
            Self::VerifyDomain { domain: name, .. } => ("organization.verify-domain", domain(name)),
            Self::RemoveDomain { domain: name } => ("organization.remove-domain", domain(name)),
            Self::CreateProvider { new, .. } => ("organization.create-identity-provider", provider(&new.id)),
            Self::UpdateProvider { provider: one, .. } => {
                ("organization.update-identity-provider", provider(&one.id))
            }
            Self::DeleteProvider { provider: one } => {
                ("organization.delete-identity-provider", provider(&one.id))
            }
            Self::CreateDirectory { directory: id, .. } => {
                ("organization.create-directory", vec![directory(id)])
            }
            Self::DeleteDirectory { directory: id } => ("organization.delete-directory", vec![directory(id)]),
            Self::AddDirectoryKey { directory: id, key } => {
                ("organization.create-directory-key", vec![format!("{}/{}", directory(id), key.id)])
            }
            Self::RevokeDirectoryKey { directory: id, key } => {
                ("organization.revoke-directory-key", vec![format!("{}/{key}", directory(id))])
            }
        }
    }
}

fn name_roles(roles: &[RoleName]) -> Vec<String> {
    roles.iter().map(|role| format!("role/{role}")).collect()
}
