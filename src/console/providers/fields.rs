//! The kinds of identity providers, and the form fields of each. Fields have the names of the API.

use super::attribute_names::AttributeNames;
use crate::controls::Input::{Block, Choice, Code, Lines, Secret, Text};
use crate::controls::{FLAG, Field, Options};
use crate::domain::federation::{OAuthKind, ProviderKind};

/// What the console says about a kind.
pub(super) struct About {
    pub(super) label: &'static str,
    /// The ID and the name that the form suggests.
    pub(super) id: &'static str,
    pub(super) name: &'static str,
    /// What to do at the provider.
    pub(super) steps: [&'static str; 3],
}

pub(super) const LINK_POLICIES: Options = &[
    ("confirm", "Linked after they sign in once in another way"),
    ("verified-email", "Linked by their verified email address"),
    ("never", "Not linked by email address"),
];

pub(super) const ID: Field =
    Field::new("id", "ID", Code(""), "It is part of the redirect URI, and cannot change.").required();
pub(super) const NAME: Field =
    Field::new("name", "Name", Text(""), "Users see it when they sign in.").required();
const ISSUER: Field = Field::new(
    "issuer",
    "Issuer URL",
    Code("https://sso.example.com"),
    "Exactly as in its discovery document. It cannot change.",
)
.required();
const CLOUD: Field = Field::new(
    "issuer",
    "Issuer URL",
    Code("https://login.microsoftonline.com/common/v2.0"),
    "For a single-tenant app: https://login.microsoftonline.com/TENANT_ID/v2.0. Empty for a multitenant app. It cannot change.",
);
const SERVER: [Field; 2] = [
    Field::new(
        "issuer",
        "OAuth URL",
        Code("https://HOST/login/oauth"),
        "Only for GitHub Enterprise Server. It cannot change.",
    ),
    Field::new(
        "api_url",
        "API URL",
        Code("https://HOST/api/v3"),
        "Only for GitHub Enterprise Server. It cannot change.",
    ),
];
const CLIENT_ID: Field = Field::new("client_id", "Client ID", Code(""), "The provider issues it.").required();
const APPLE: [Field; 3] = [
    Field::new("client_id", "Services ID", Code("com.example.signin"), "The identifier of your Services ID.")
        .required(),
    Field::new("team_id", "Team ID", Code(""), "The 10 characters in your membership details.").required(),
    Field::new("key_id", "Key ID", Code(""), "The 10 characters in the name of the .p8 file.").required(),
];
const CLIENT_SECRET: Field =
    Field::new("client_secret", "Client secret", Secret(""), "It is stored encrypted and never shown.");
const PRIVATE_KEY: Field = Field::new(
    "private_key",
    "Private key",
    Secret(""),
    "Paste the whole .p8 file. It is stored encrypted and never shown.",
);
const TENANTS: Field =
    Field::new("tenants", "Tenant IDs", Lines(""), "One per line. * allows every Entra tenant in the world. Removing a tenant ends the sessions from it, and revokes their app passwords.")
        .required();
const SCOPES: Field =
    Field::new("scopes", "Scopes", Lines(""), "What a sign-in requests from the provider.").required();
const DOMAINS: Field = Field::new(
    "domains",
    "Email domains",
    Lines("example.com"),
    "Only verified addresses in these domains get a new user or a link. Empty: any address.",
);
pub(super) const LINK: Field = Field::new(
    "link",
    "Existing users",
    Choice(LINK_POLICIES),
    "A verified address is enough only if the provider controls its domain, and never for administrators.",
);
/// GitHub and Apple are authoritative for no address, so `verified-email` would change nothing.
const LINK_BY_SIGN_IN: Field = Field::new(
    "link",
    "Existing users",
    Choice(&[
        ("confirm", "Linked after they sign in once in another way"),
        ("never", "Not linked by email address"),
    ]),
    "Users can always connect the provider in My account.",
);
pub(super) const CLAIM: Field =
    Field::new("claim", "Groups claim", Code("groups"), "The claim of the ID token that lists groups.");
pub(super) const STRUCTURED: Field = Field::new(
    "structured",
    "Structured groups claim",
    FLAG,
    "The groups claim is a path with dots, such as realm_access.roles. If it ends at an object, the keys are the values.",
);
/// A form shows it as rows: see `mapping`.
pub(super) const MAP: Field = Field::new("map", "Group mapping", Block(""), "");
pub(super) const CREATE: Field = Field::new(
    "create",
    "Just-in-time (JIT) provisioning",
    FLAG,
    "The first sign-in of an unknown person creates a user without roles.",
);
pub(super) const UPDATE_PROFILE: Field =
    Field::new("update_profile", "Update names", FLAG, "Each sign-in updates the first and last name.");
pub(super) const TRUST_MFA: Field = Field::new(
    "trust_mfa",
    "Trust its MFA",
    FLAG,
    "If the provider reports MFA, users are not asked for a factor here. If you turn this off, existing sessions and app passwords that rest on its MFA count as without MFA.",
);
pub(super) const EXCLUSIVE: Field = Field::new(
    "exclusive",
    "Enforce SSO",
    FLAG,
    "Linked users cannot sign in with a password, an email code, a passkey alone or another provider. Existing sessions continue, but the next application sends the user to this provider.",
);
pub(super) const FOR_DOMAINS: Field = Field::new(
    "enforce_for_domains",
    "Enforce for whole domains",
    FLAG,
    "Enforce SSO binds everybody with an address in the email domains, linked or not. Their first sign-in here links them, except for administrators, who must be linked before.",
);
pub(super) const EXEMPT: Field = Field::new(
    "exempt_emails",
    "Exempt from SSO",
    Lines("emergency@example.com"),
    "The users with these email addresses can sign in in any way, also while the provider is down. The root user and operators always can.",
);
pub(super) const ROUTE_BY_DOMAIN: Field = Field::new(
    "route_by_domain",
    "Route by email domain",
    FLAG,
    "With Enforce SSO, the sign-in page sends each address in its email domains here. Exempt users select Sign in without SSO.",
);
pub(super) const HIDDEN: Field = Field::new(
    "hidden",
    "Hide on the sign-in page",
    FLAG,
    "For a customer's provider. It has no button: users reach it by an address in its email domains.",
);

/// The fields of a kind. Those that never change are only in the form of a new provider.
pub(super) fn of(kind: ProviderKind, is_new: bool) -> Vec<Field> {
    match kind {
        ProviderKind::Ldap => super::ldap::fields(is_new),
        ProviderKind::OAuth(kind) => of_oauth(kind, is_new),
        ProviderKind::Saml => super::saml::fields::of(is_new),
    }
}

pub(super) const fn attribute_names(kind: ProviderKind) -> AttributeNames {
    match kind {
        ProviderKind::Ldap => super::ldap::ATTRIBUTES,
        ProviderKind::OAuth(_) => AttributeNames(&[]),
        ProviderKind::Saml => super::saml::fields::ATTRIBUTES,
    }
}

pub(super) const fn about(kind: ProviderKind) -> About {
    match kind {
        ProviderKind::Ldap => super::ldap::ABOUT,
        ProviderKind::OAuth(kind) => about_oauth(kind),
        ProviderKind::Saml => super::saml::fields::ABOUT,
    }
}

fn of_oauth(kind: OAuthKind, is_new: bool) -> Vec<Field> {
    let secret = |field: Field| {
        if is_new {
            field.required()
        } else {
            Field::new(field.name, field.label, Secret("Unchanged"), field.hint)
        }
    };
    let (location, client): (&[Field], Vec<Field>) = match kind {
        OAuthKind::Oidc => (&[ISSUER], vec![CLIENT_ID, secret(CLIENT_SECRET)]),
        OAuthKind::Google => (&[], vec![CLIENT_ID, secret(CLIENT_SECRET)]),
        OAuthKind::Entra => (&[CLOUD], vec![CLIENT_ID, secret(CLIENT_SECRET), TENANTS]),
        OAuthKind::GitHub => (&SERVER, vec![CLIENT_ID, secret(CLIENT_SECRET)]),
        OAuthKind::Apple => (&[], APPLE.into_iter().chain([secret(PRIVATE_KEY)]).collect()),
    };
    let mut fields = vec![NAME];
    if is_new {
        fields.push(ID);
        fields.extend_from_slice(location);
    }
    fields.extend(client);
    fields.extend((!is_new).then_some(SCOPES));
    fields.push(DOMAINS);
    if matches!(kind, OAuthKind::GitHub | OAuthKind::Apple) {
        fields.push(LINK_BY_SIGN_IN);
    } else {
        fields.push(LINK);
        fields.extend([CLAIM, MAP, STRUCTURED].into_iter().filter(|_| !is_new));
    }
    fields.extend([CREATE, UPDATE_PROFILE]);
    fields.extend(kind.reauthenticates().then_some(TRUST_MFA));
    fields.push(EXCLUSIVE);
    fields.extend(ProviderKind::OAuth(kind).can_cover_domains().then_some(FOR_DOMAINS));
    fields.extend((!is_new).then_some(ROUTE_BY_DOMAIN));
    fields.extend([HIDDEN, EXEMPT]);
    fields
}

#[rustfmt::skip]
const fn about_oauth(kind: OAuthKind) -> About {
    match kind {
        OAuthKind::Google => About { label: "Google", id: "google", name: "Google", steps: [
            "In the Google Cloud console, under Google Auth Platform, create a client of the type Web application.",
            "Add the redirect URI below to its authorized redirect URIs.",
            "Copy its client ID and client secret into this form.",
        ] },
        OAuthKind::Entra => About { label: "Microsoft Entra ID", id: "entra", name: "Microsoft", steps: [
            "In the Entra admin center, create an app registration with the redirect URI below, for the platform Web.",
            "Under Token configuration, add the optional claims email, xms_edov, given_name, family_name, auth_time and amr to the ID token.",
            "Create a client secret. Copy its value, the application ID and the tenant ID into this form.",
        ] },
        OAuthKind::GitHub => About { label: "GitHub", id: "github", name: "GitHub", steps: [
            "In the developer settings of your organization, create an OAuth app.",
            "Enter the redirect URI below as its authorization callback URL.",
            "Generate a client secret, and copy it and the client ID into this form.",
        ] },
        OAuthKind::Apple => About { label: "Apple", id: "apple", name: "Apple", steps: [
            "In your Apple developer account, enable Sign in with Apple for an App ID, and create a Services ID for it.",
            "Enter the redirect URI below as its return URL.",
            "Create a key for Sign in with Apple, and paste the .p8 file into this form.",
        ] },
        OAuthKind::Oidc => About { label: "OpenID Connect", id: "sso", name: "", steps: [
            "At the provider, create a confidential client for the authorization code flow.",
            "Register the redirect URI below.",
            "Copy the issuer URL, the client ID and the client secret into this form.",
        ] },
    }
}
