//! Samples of bindings, delegation, attributes and the options of clients.

use super::samples::{at, email, group, label, name, user, uuid};
use crate::binding::{BindingCommand, BindingKey, Grantee, Target, Validity};
use crate::delegation::{DelegationCommand, Manages};
use crate::effective::{self, Granted, Grantor};
use crate::federation::ProviderId;
use crate::openid::access::{Access, AccessChanges};
use crate::openid::api_access::{ApiAccess, ApiSession};
use crate::openid::assurance::Assurance;
use crate::openid::brand::Logo;
use crate::openid::client::ClientId;
use crate::openid::launcher::{Launcher, LauncherSetting};
use crate::openid::mapping::{Destination, Mapping, Source};
use crate::openid::options::{ClientOption, Integration, SharedGroups};
use crate::openid::proxy::{Proxy, ProxyChanges};
use crate::user::attributes::Attributes;
use crate::user::{PasswordlessUser, UserCommand};
use crate::{Action, Lifetime, Permission, Principal, RoleName, ServiceId};

pub(super) fn actions() -> Vec<Action> {
    let bindings = binding_commands().into_iter().map(Action::Binding);
    let delegations = delegation_commands().into_iter().map(Action::Delegation);
    bindings.chain(delegations).chain(user_commands().into_iter().map(Action::User)).collect()
}

pub(super) fn grantees() -> Vec<Grantee> {
    vec![Grantee::Principal(Principal::User(user())), Grantee::Group(group())]
}

pub(super) fn granted() -> Granted {
    Granted { by: Grantor::by(Principal::User(user()), effective::Source::Direct), at: at() }
}

pub(super) fn grant_sources() -> Vec<effective::Source> {
    vec![
        effective::Source::Direct,
        effective::Source::Invitation,
        effective::Source::Import,
        effective::Source::Directory(ServiceId::new(uuid(1))),
        effective::Source::Provider(ProviderId::parse("sso").unwrap()),
        effective::Source::Registration,
        effective::Source::AccountKey,
        effective::Source::System,
        effective::Source::Request,
    ]
}

pub(super) fn binding_key() -> BindingKey {
    BindingKey { grantee: Grantee::Group(group()), on: Target::parse("record/42").unwrap(), role: role() }
}

pub(super) fn binding_commands() -> Vec<BindingCommand> {
    vec![
        BindingCommand::Create { key: binding_key(), expires_at: Some(at()) },
        BindingCommand::Delete { key: binding_key() },
    ]
}

pub(super) fn validity() -> Validity {
    Validity { created_at: at(), expires_at: Some(at()) }
}

pub(super) fn manages() -> Vec<Manages> {
    vec![Manages::All, Manages::Named { roles: [role()].into(), groups: [group()].into() }]
}

pub(super) fn delegation_commands() -> Vec<DelegationCommand> {
    vec![
        DelegationCommand::SetManages { role: role(), manages: manages().pop() },
        DelegationCommand::SetStrict(true),
    ]
}

pub(super) fn attributes() -> Attributes {
    Attributes::new(r#"{"quota":5}"#.to_owned()).unwrap()
}

pub(super) fn user_commands() -> Vec<UserCommand> {
    let new = PasswordlessUser {
        id: user(),
        name: Some(name()),
        email: Some(email()),
        first_name: Some(label()),
        last_name: None,
        roles: vec![role()],
    };
    vec![
        UserCommand::SetAttributes { user: user(), attributes: attributes() },
        UserCommand::CreatePasswordless(new),
        UserCommand::SendFirstPassword { user: user() },
        UserCommand::Recover {
            user: user(),
            email: Some(super::samples::email()),
            password: Some(super::samples::password()),
        },
    ]
}

pub(super) fn access() -> Access {
    let assurance = Assurance::TwoFactors;
    Access { everyone: false, groups: vec![group()], roles: vec![role()], users: vec![user()], assurance }
}

pub(super) fn shared_groups() -> Vec<SharedGroups> {
    vec![SharedGroups::All, SharedGroups::Only(vec![group()])]
}

pub(super) fn launcher() -> Launcher {
    Launcher {
        is_hidden: true,
        description: Some(label()),
        icon: Logo::new(b"\x89PNG\r\n\x1a\n".to_vec()).ok(),
    }
}

pub(super) fn launcher_settings() -> Vec<LauncherSetting> {
    let Launcher { is_hidden, description, icon } = launcher();
    vec![
        LauncherSetting::IsHidden(is_hidden),
        LauncherSetting::Description(description),
        LauncherSetting::Icon(icon),
    ]
}

pub(super) fn proxy() -> Proxy {
    Proxy { origins: vec![label()], public_paths: vec![label()], session: Lifetime(300) }
}

pub(super) fn sources() -> Vec<Source> {
    vec![
        Source::Value("5".to_owned()),
        Source::Attribute(label()),
        Source::Id,
        Source::Login,
        Source::Email,
        Source::Name,
        Source::GivenName,
        Source::FamilyName,
        Source::Groups,
        Source::Roles,
        Source::Amr,
        Source::Organization(crate::openid::mapping::OrganizationField::Attribute(label())),
        Source::Hook(label()),
    ]
}

pub(super) fn destinations() -> Vec<Destination> {
    vec![Destination::IdToken, Destination::UserInfo, Destination::AccessToken]
}

pub(super) fn claims() -> Vec<Mapping> {
    vec![Mapping {
        name: label(),
        source: sources().remove(0),
        if_group: Some(group()),
        if_role: Some(role()),
        is_list: true,
        destinations: destinations(),
    }]
}

pub(super) fn api_access() -> ApiAccess {
    ApiAccess { service: true, user: Some(permissions()) }
}

pub(super) fn api_session() -> ApiSession {
    ApiSession { client: ClientId::parse("wiki").unwrap(), permissions: Some(permissions()) }
}

pub(super) fn integration() -> Integration {
    let (refresh_idle, recipe) = (Some(Lifetime(300)), Some(label()));
    Integration { always_scopes: permissions(), refresh_idle, allows_http: true, recipe }
}

pub(super) fn options() -> Vec<ClientOption> {
    let (Access { everyone, groups, roles, users, assurance }, Proxy { origins, public_paths, session }) =
        (access(), proxy());
    vec![
        ClientOption::Access(Some(AccessChanges {
            everyone: Some(everyone),
            groups: Some(groups),
            roles: Some(roles),
            users: Some(users),
            assurance: Some(assurance),
        })),
        ClientOption::SharedGroups(shared_groups().pop()),
        ClientOption::Launcher(LauncherSetting::IsHidden(true)),
        ClientOption::Saml(Some(super::saml::settings())),
        ClientOption::Proxy(Some(ProxyChanges {
            origins: Some(origins),
            public_paths: Some(public_paths),
            session: Some(session),
        })),
        ClientOption::Ldap(Some(crate::ldap::LdapChanges { has_posix: Some(true) })),
        ClientOption::Claims(claims()),
        ClientOption::ApiService(true),
        ClientOption::ApiUser(Some(permissions())),
        ClientOption::AlwaysScopes(permissions()),
        ClientOption::RefreshIdle(Some(Lifetime(300))),
        ClientOption::AllowsHttp(true),
        ClientOption::Recipe(Some(label())),
    ]
}

fn role() -> RoleName {
    RoleName::parse("editor").unwrap()
}

fn permissions() -> Vec<Permission> {
    vec![Permission::parse("record:read").unwrap()]
}
