//! The settings of a realm that are not carried over, and Keycloak's defaults for them.

use super::Document;
use crate::json::Json;
use crate::output::Output;
use crate::unread::{Fields, LEFT_OUT, LOST, is_empty, lists};
use crate::{Error, text};

pub(super) fn check_realm(realm: &Document<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    for (code, detail) in list_policies(realm).into_iter().chain(list_providers(realm)) {
        out.warn(realm.json.position(), code, &realm.name, detail)?;
    }
    if has_default_roles(realm) {
        let detail = "New users do not get the roles in `defaultRole`. Imported users keep them.";
        out.warn(realm.json.position(), LEFT_OUT, &realm.name, detail)?;
    }

    out.check_fields(&REALM, &realm.name, realm.json)?;
    for (member, fields) in [("attributes", &REALM_ATTRIBUTES), ("browserSecurityHeaders", &HEADERS)] {
        if let Some(json) = realm.get(member) {
            out.check_fields(fields, &realm.name, json)?;
        }
    }

    let part = |name: &str| realm.get("roles").and_then(|roles| roles.get(name));
    let of_clients = part("client").into_iter().flat_map(Json::members).map(|(_, list)| list);
    for role in of_clients.chain(part("realm")).flat_map(Json::elements) {
        out.count_fields(&ROLE, &member_text(Some(role), "name"), role);
    }
    Ok(())
}

pub(super) fn check_client(client: Json<'_>, id: &str, out: &mut Output<'_>) -> Result<(), Error> {
    if member_text(Some(client), "protocol") == "saml" {
        return out.check_fields(&SAML_CLIENT, id, client);
    }

    out.check_fields(&CLIENT, id, client)?;
    client.get("attributes").map_or(Ok(()), |json| out.check_fields(&CLIENT_ATTRIBUTES, id, json))
}

pub(super) fn is_on(value: Option<Json<'_>>) -> bool {
    value.is_some_and(|value| text::flag(&value.to_text()) == Some(true))
}

/// Empty if there is no such member.
pub(super) fn member_text(object: Option<Json<'_>>, name: &str) -> String {
    object.and_then(|object| object.get(name)).map_or_default(|value| value.to_text().into_owned())
}

fn list_policies(realm: &Document<'_>) -> Vec<(&'static str, String)> {
    let value = |name: &str| realm.get(name).map_or_default(Json::to_text);
    let has_password_rules = value("passwordPolicy")
        .split(" and ")
        .any(|rule| !is_empty(rule) && !rule.trim().starts_with("hash"));
    let client_policies = realm.get("clientPolicies").and_then(|all| all.get("policies"));
    let has_client_policy =
        client_policies.into_iter().flat_map(Json::elements).any(|one| is_on(one.get("enabled")));

    let policies = [
        // To disable everybody would hit those who freeze the realm for its last export.
        (
            value("enabled") == "false",
            "The realm is disabled (`enabled`), but its users and clients are active here.",
        ),
        (
            is_on(realm.get("bruteForceProtected")),
            "`bruteForceProtected`: the account's own lockout applies, which is never permanent. Temporary lockouts are not in the export.",
        ),
        (
            has_password_rules,
            "`passwordPolicy` is not imported, nor is the age of passwords. Set the account's password policy.",
        ),
        (
            has_client_policy,
            "`clientPolicies` are not imported. Require PKCE, PAR or DPoP in each application that they cover.",
        ),
        (
            !value("ssoSessionIdleTimeout").is_empty(),
            "`ssoSessionIdleTimeout` and `ssoSessionMaxLifespan` are not imported. Set the account's session lifetime, and `refresh_idle_seconds` of each application.",
        ),
    ];
    policies
        .into_iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, detail)| (LOST, detail.to_owned()))
        .collect()
}

/// Identity providers and components. Their configurations hold secrets.
fn list_providers(realm: &Document<'_>) -> Vec<(&'static str, String)> {
    let mut lines = Vec::new();
    for provider in realm.list("identityProviders") {
        let value = |name: &str| member_text(Some(provider), name);
        let config = provider.get("config");
        let alias = text::shorten(&value("alias"));
        let restrictions = [
            ("enabled", value("enabled") == "false"),
            ("linkOnly", value("linkOnly") == "true"),
            ("postBrokerLoginFlowAlias", !value("postBrokerLoginFlowAlias").is_empty()),
            (
                "firstBrokerLoginFlowAlias",
                !["", "first broker login"].contains(&value("firstBrokerLoginFlowAlias").as_str()),
            ),
            ("filteredByClaim", member_text(config, "filteredByClaim") == "true"),
            ("hostedDomain", !member_text(config, "hostedDomain").is_empty()),
        ];

        // Before Keycloak 26, the setting was part of `config`.
        let is_hidden = value("hideOnLogin") == "true" || member_text(config, "hideOnLoginPage") == "true";
        let hidden = if is_hidden { " and `hidden`" } else { "" };
        lines.push((
            LEFT_OUT,
            format!(
                "The identity provider `{alias}` is not imported. Create it with this ID{hidden} before the import."
            ),
        ));
        for (name, _) in restrictions.into_iter().filter(|(_, applies)| *applies) {
            lines.push((
                LOST,
                format!(
                    "`{name}` restricts sign-ins with the identity provider `{alias}`, and is not imported."
                ),
            ));
        }
    }

    for component in
        realm.get("components").into_iter().flat_map(Json::members).flat_map(|(_, list)| list.elements())
    {
        let kind = text::shorten(&member_text(Some(component), "providerId"));
        let config = component.get("config");
        let is_unused_profile =
            kind == "declarative-user-profile" && config.is_none_or(|all| is_empty(&all.to_text()));
        if !lists(DEFAULT_COMPONENTS, &kind) && !is_unused_profile {
            lines.push((LEFT_OUT, format!("The settings of the component `{kind}` are not imported.")));
        }
        if !is_empty(&member_text(config, "customUserSearchFilter")) {
            lines.push((LOST, "`customUserSearchFilter` limits the users from LDAP. Give the LDAP provider here the same filter.".to_owned()));
        }
    }
    lines
}

/// Besides Keycloak's own.
fn has_default_roles(realm: &Document<'_>) -> bool {
    let name = member_text(realm.get("defaultRole"), "name");
    let mut roles =
        realm.get("roles").and_then(|roles| roles.get("realm")).into_iter().flat_map(Json::elements);
    let role = roles.find(|role| member_text(Some(*role), "name") == name);
    let Some(parts) = role.and_then(|role| role.get("composites")) else { return false };

    let mut of_realm = parts.get("realm").into_iter().flat_map(Json::elements);
    let mut of_clients = parts.get("client").into_iter().flat_map(Json::members);
    of_realm.any(|role| !lists("offline_access uma_authorization", &role.to_text()))
        || of_clients.any(|(client, _)| client != "account")
}

/// Generated keys, and the policies for client registration.
const DEFAULT_COMPONENTS: &str = "rsa-generated rsa-enc-generated hmac-generated aes-generated consent-required max-clients scope \
    allowed-protocol-mappers allowed-client-templates registration-web-origins trusted-hosts";

const REALM: Fields = Fields {
    known: "id realm enabled keycloakVersion notBefore users federatedUsers roles groups defaultRole clients organizations organizationsEnabled \
            clientScopes scopeMappings clientScopeMappings defaultDefaultClientScopes defaultOptionalClientScopes \
            attributes components identityProviders browserSecurityHeaders browserFlow authenticationFlows \
            authenticatorConfig requiredActions passwordPolicy clientPolicies clientProfiles accessTokenLifespan* \
            clientSessionIdleTimeout clientSessionMaxLifespan ssoSessionIdleTimeout ssoSessionMaxLifespan \
            bruteForce* permanentLockout maxTemporaryLockouts maxFailureWaitSeconds minimumQuickLoginWaitSeconds \
            waitIncrementSeconds quickLoginCheckMilliSeconds maxDeltaTimeSeconds failureFactor \
            otpSupportedApplications webAuthnPolicyRp* webAuthnPolicyPasswordlessRp* \
            webAuthnPolicySignatureAlgorithms webAuthnPolicyPasswordlessSignatureAlgorithms",
    defaults: "defaultSignatureAlgorithm=RS256 revokeRefreshToken refreshTokenMaxReuse ssoSessionIdleTimeoutRememberMe \
               ssoSessionMaxLifespanRememberMe offlineSessionIdleTimeout=2592000 offlineSessionMaxLifespanEnabled \
               offlineSessionMaxLifespan=5184000 clientOfflineSessionIdleTimeout clientOfflineSessionMaxLifespan \
               accessCodeLifespan=60 accessCodeLifespanUserAction=300 accessCodeLifespanLogin=1800 \
               actionTokenGeneratedByAdminLifespan=43200 actionTokenGeneratedByUserLifespan=300 \
               oauth2DeviceCodeLifespan=600 oauth2DevicePollingInterval=5 sslRequired=external registrationAllowed \
               registrationEmailAsUsername rememberMe verifyEmail loginWithEmailAllowed=true duplicateEmailsAllowed \
               resetPasswordAllowed editUsernameAllowed maxSecondaryAuthFailures requiredCredentials=password \
               otpPolicyType=totp otpPolicyAlgorithm=HmacSHA1 otpPolicyInitialCounter otpPolicyDigits=6 \
               otpPolicyLookAheadWindow=1 otpPolicyPeriod=30 otpPolicyCodeReusable webAuthnPolicyCreateTimeout \
               webAuthnPolicyAvoidSameAuthenticatorRegister webAuthnPolicyPasswordlessResidentKey=required \
               webAuthnPolicyPasswordlessUserVerificationRequirement=required webAuthnPolicyPasswordlessCreateTimeout \
               webAuthnPolicyPasswordlessAvoidSameAuthenticatorRegister eventsEnabled eventsListeners=jboss-logging \
               adminEventsEnabled adminEventsDetailsEnabled internationalizationEnabled registrationFlow=registration \
               directGrantFlow=directgrant resetCredentialsFlow=resetcredentials clientAuthenticationFlow=clients \
               dockerAuthenticationFlow=dockerauth firstBrokerLoginFlow=firstbrokerlogin userManagedAccessAllowed \
               verifiableCredentialsEnabled adminPermissionsEnabled scimApiEnabled \
               webAuthnPolicy*=notspecified webAuthnPolicyPasswordlessRequireResidentKey=Yes",
    protective: "verifyEmail requiredCredentials offlineSession* clientOfflineSession* resetCredentialsFlow \
                 clientAuthenticationFlow firstBrokerLoginFlow maxSecondaryAuthFailures webAuthnPolicy*",
    ..Fields::NONE
};

const REALM_ATTRIBUTES: Fields = Fields {
    prefix: "attributes.",
    known: "oauth2Device* clientSession* clientOfflineSession* realmReusableOtpCode CreateDefaultClientScopes",
    defaults: "cibaBackchannelTokenDeliveryMode=poll cibaExpiresIn=120 cibaAuthRequestedUserHint=login_hint \
               parRequestUriLifespan=60 cibaInterval=5 darkMode=true userProfileEnabled organizationsEnabled",
    ..Fields::NONE
};

const HEADERS: Fields = Fields {
    prefix: "browserSecurityHeaders.",
    known: "xXSSProtection",
    defaults: "xContentTypeOptions=nosniff referrerPolicy=no-referrer xRobotsTag=none xFrameOptions=SAMEORIGIN \
               contentSecurityPolicy=frame-src'self';frame-ancestors'self';object-src'none'; \
               strictTransportSecurity=max-age=31536000;includeSubDomains",
    ..Fields::NONE
};

const CLIENT: Fields = Fields {
    known: "id clientId name description protocol enabled publicClient bearerOnly consentRequired rootUrl baseUrl \
            clientAuthenticatorType secret standardFlowEnabled implicitFlowEnabled directAccessGrantsEnabled \
            serviceAccountsEnabled authorizationServicesEnabled authorizationSettings fullScopeAllowed \
            defaultClientScopes optionalClientScopes redirectUris webOrigins protocolMappers attributes \
            authenticationFlowBindingOverrides notBefore frontchannelLogout nodeReRegistrationTimeout access",
    defaults: "surrogateAuthRequired alwaysDisplayInConsole",
    ..Fields::NONE
};

const SAML_CLIENT: Fields = Fields {
    known: "id client* name description protocol* enabled publicClient bearerOnly consentRequired rootUrl baseUrl \
            adminUrl secret standardFlowEnabled implicitFlowEnabled directAccessGrantsEnabled serviceAccountsEnabled \
            fullScopeAllowed defaultClientScopes optionalClientScopes redirectUris webOrigins attributes \
            authenticationFlowBindingOverrides notBefore frontchannelLogout nodeReRegistrationTimeout access",
    ..CLIENT
};

const CLIENT_ATTRIBUTES: Fields = Fields {
    prefix: "attributes.",
    known: "conclave.* saml* realm_client client.secret.creation.time oauth2.device.authorization.grant.enabled \
            use.refresh.tokens post.logout.redirect.uris pkce.code.challenge.method access.token.lifespan \
            client.session.max.lifespan client.session.idle.timeout require.pushed.authorization.requests \
            dpop.bound.access.tokens id.token.signed.response.alg backchannel.logout.url \
            backchannel.logout.session.required frontchannel.logout.* id.token.encrypted.response.* \
            user.info.response.signature.alg default.acr.values minimum.acr.value jwks.url jwks.string use.jwks.*",
    defaults: "backchannel.logout.revoke.offline.tokens oidc.ciba.grant.enabled standard.token.exchange.enabled \
               oauth2.jwt.authorization.grant.enabled display.on.consent.screen logout.confirmation.enabled exclude.* \
               client_credentials.use_refresh_token token.response.type.bearer.lower-case \
               id.token.as.detached.signature client.use.lightweight.access.token.enabled \
               client.introspection.response.allow.jwt.claim.enabled access.token.header.type.rfc9068 \
               access.token.signed.response.alg=RS256 tls.client.certificate.bound.access.tokens request.object.*=any \
               request.object.required=notrequired client.secret.expiration.time client.offline.session.*",
    protective: "tls.client.certificate.bound.access.tokens request.object.required client.secret.expiration.time \
                 client.offline.session.*",
};

const ROLE: Fields = Fields {
    prefix: "roles.",
    known: "id name description composite composites clientRole containerId",
    defaults: "scopeParamRequired",
    ..Fields::NONE
};

pub(super) const GROUP: Fields = Fields {
    prefix: "groups.",
    known: "id name description path parentId subGroups subGroupCount realmRoles clientRoles access",
    ..Fields::NONE
};

pub(super) const USER: Fields = Fields {
    prefix: "users.",
    known: "id username email emailVerified firstName lastName enabled createdTimestamp serviceAccountClientId \
            federationLink origin attributes credentials totp disableableCredentialTypes requiredActions \
            federatedIdentities realmRoles clientRoles groups notBefore access userProfileMetadata",
    ..Fields::NONE
};
