//! The types of applications. A type is not stored: it selects the initial settings, and later follows from the settings.

use conclave_cluster::state::View;
use serde_json::{Value, json};

use super::fields::{
    ALLOW_HTTP, AUTHENTICATION, BACKCHANNEL_LOGOUT_URI, CLIENT_SECRET, CONSENT, CONTACT_URL,
    DEFAULT_RESOURCE, HOME_PAGE, ID, JWKS, JWKS_URI, LOGOUT_URIS, NAME, NEW_SERVICE_ACCOUNT, OPEN_SCOPES,
    PKCE, PROFILE, REDIRECT_URIS, RESOURCES, ROLES, SCOPES, SERVICE_ACCOUNT,
};
use super::first_rule::{ALLOW, ALLOWED_GROUPS, Rule};
use super::ldap::POSIX;
use super::proxy::{ORIGINS, PUBLIC_PATHS, SESSION_SECONDS};
use super::saml;
use crate::app::openid::IssuerUrls;
use crate::controls::Field;
use crate::domain::openid::client::{Client, ClientType, GrantType};
use crate::domain::openid::options;
use crate::domain::{AccountId, Rejection};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Web,
    /// Single-page, mobile and desktop applications.
    Browser,
    Machine,
    Api,
    Device,
    Saml,
    /// Forward auth.
    Proxy,
    Ldap,
}

/// How pages present a type.
pub(super) struct About {
    /// Its name in URLs.
    pub(super) name: &'static str,
    pub(super) label: &'static str,
    pub(super) icon: &'static str,
    pub(super) text: &'static str,
    pub(super) protocol: &'static str,
}

/// A URL to copy: the ID of its element, its label and its value.
pub(super) type Endpoint = (&'static str, &'static str, String);

impl Kind {
    pub(super) const ALL: [Self; 8] = [
        Self::Web,
        Self::Browser,
        Self::Saml,
        Self::Proxy,
        Self::Ldap,
        Self::Machine,
        Self::Api,
        Self::Device,
    ];

    pub(super) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.about().name == name)
    }

    pub(super) fn of(rows: &View, account: AccountId, client: &Client) -> Result<Self, Rejection> {
        let redirects = !client.redirect_uris.is_empty();
        Ok(if !redirects && client.acts_as.is_some() {
            Self::Machine
        } else if !redirects && !client.resources.is_empty() {
            Self::Api
        } else if !redirects && client.grants.contains(&GrantType::DeviceCode) {
            Self::Device
        } else if !redirects && client.grants.is_empty() {
            let options = options::of(rows, account, &client.id)?;
            match (&options.proxy, &options.saml, &options.ldap) {
                (None, Some(_), _) => Self::Saml,
                (None, None, Some(_)) => Self::Ldap,
                _ => Self::Proxy,
            }
        } else if client.client_type == ClientType::Public {
            Self::Browser
        } else {
            Self::Web
        })
    }

    pub(super) const fn about(self) -> About {
        let (name, label, icon, protocol, text) = match self {
            Self::Web => (
                "web",
                "Web application",
                "server",
                "OIDC",
                "Runs on a server and keeps a secret: Grafana, Django, Rails.",
            ),
            Self::Browser => (
                "browser",
                "Browser or mobile",
                "browser",
                "OIDC with PKCE",
                "Runs on the user’s device, without a secret: React, iOS.",
            ),
            Self::Machine => (
                "machine",
                "Machine-to-machine",
                "bot",
                "Client credentials",
                "A service or job that calls APIs without a user.",
            ),
            Self::Api => {
                ("api", "API", "code", "JWT, introspection", "Accepts access tokens and checks their scopes.")
            }
            Self::Device => (
                "device",
                "Device or CLI",
                "terminal",
                "Device flow",
                "Shows a code that the user enters on another device.",
            ),
            Self::Saml => (
                "saml",
                "SAML application",
                "building",
                "SAML 2.0",
                "Enterprise software and SaaS: AWS, Slack, Salesforce.",
            ),
            Self::Proxy => (
                "proxy",
                "Behind a reverse proxy",
                "shield",
                "Forward auth",
                "Gets SSO from nginx, Caddy, Traefik or HAProxy, without a code change.",
            ),
            Self::Ldap => (
                "ldap",
                "LDAP application",
                "tree",
                "LDAP",
                "Looks up users in a directory: Dovecot, Linux logins, VPNs.",
            ),
        };
        About { name, label, icon, text, protocol }
    }

    pub(super) const fn client_type(self) -> ClientType {
        match self {
            Self::Web | Self::Machine | Self::Api | Self::Ldap => ClientType::Confidential,
            Self::Browser | Self::Device | Self::Saml | Self::Proxy => ClientType::Public,
        }
    }

    pub(super) const fn rule(self) -> Rule {
        match self {
            Self::Web | Self::Browser | Self::Machine | Self::Api | Self::Device => Rule::Optional,
            Self::Saml | Self::Proxy | Self::Ldap => Rule::Required,
        }
    }

    /// The `grant_types` of a new application.
    pub(super) fn grant_types(self) -> Value {
        match self {
            Self::Web | Self::Browser => json!(["authorization_code", "refresh_token"]),
            Self::Machine | Self::Api | Self::Saml | Self::Proxy | Self::Ldap => json!([]),
            Self::Device => json!(["device_code", "refresh_token"]),
        }
    }

    /// The fields of the form that creates an application.
    pub(super) fn new_fields(self) -> Vec<Field> {
        match self {
            Self::Web => vec![
                NAME,
                HOME_PAGE,
                REDIRECT_URIS.required(),
                ALLOW,
                ALLOWED_GROUPS,
                ID,
                CLIENT_SECRET,
                ALLOW_HTTP,
                PROFILE,
                JWKS_URI,
                JWKS,
            ],
            Self::Browser => vec![NAME, HOME_PAGE, REDIRECT_URIS.required(), ALLOW, ALLOWED_GROUPS, ID],
            Self::Machine => vec![NAME, AUTHENTICATION, ROLES, DEFAULT_RESOURCE, NEW_SERVICE_ACCOUNT, ID],
            Self::Api => vec![NAME, RESOURCES.required(), ID],
            Self::Device => vec![NAME, HOME_PAGE, ALLOW, ALLOWED_GROUPS, ID],
            Self::Saml => saml::connection::new_fields(),
            Self::Proxy => {
                vec![NAME, ORIGINS.required(), ALLOW, ALLOWED_GROUPS, PUBLIC_PATHS, SESSION_SECONDS, ID]
            }
            Self::Ldap => vec![NAME, ID, HOME_PAGE, POSIX, ALLOW, ALLOWED_GROUPS],
        }
    }

    /// The fields of the application's first tab.
    pub(super) const fn main_fields(self) -> &'static [Field] {
        match self {
            Self::Web | Self::Browser => &[
                NAME,
                HOME_PAGE,
                CONTACT_URL,
                REDIRECT_URIS,
                LOGOUT_URIS,
                BACKCHANNEL_LOGOUT_URI,
                PKCE,
                CONSENT,
            ],
            Self::Machine => &[NAME, SERVICE_ACCOUNT, DEFAULT_RESOURCE],
            Self::Api => &[NAME, RESOURCES, OPEN_SCOPES],
            Self::Device => &[NAME, HOME_PAGE, CONTACT_URL, SCOPES, CONSENT],
            Self::Saml => &[NAME, HOME_PAGE, CONTACT_URL],
            Self::Ldap => &[NAME, HOME_PAGE],
            Self::Proxy => &[NAME, HOME_PAGE, CONTACT_URL, CONSENT],
        }
    }

    /// The URLs that an application of this type is configured with.
    pub(super) fn endpoints(self, urls: &IssuerUrls) -> Vec<Endpoint> {
        let (token, userinfo, keys) =
            (("token", "Token URL"), ("userinfo", "UserInfo URL"), ("jwks.json", "JWKS URL"));
        let paths = match self {
            Self::Web | Self::Browser => {
                vec![("authorize", "Authorization URL"), token, userinfo, keys, ("logout", "Sign-out URL")]
            }
            Self::Machine => vec![token],
            Self::Api => vec![keys, ("introspect", "Introspection URL")],
            Self::Device => vec![("device-authorization", "Device authorization URL"), token, userinfo],
            Self::Saml | Self::Proxy | Self::Ldap => return Vec::new(),
        };
        let discovery = format!("{}/.well-known/openid-configuration", urls.issuer);
        let mut all =
            vec![("issuer", "Issuer", urls.issuer.clone()), ("discovery", "Discovery URL", discovery)];
        all.extend(
            paths.into_iter().map(|(path, label)| (path, label, format!("{}/{path}", urls.endpoints))),
        );
        all
    }
}
