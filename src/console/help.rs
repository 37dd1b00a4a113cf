//! Help: which page of the manual explains which page of the console.

use super::page::{Page, page};
use crate::api::openid::redirect;
use crate::api::{Answer, Route};
use crate::domain::federation::{ProviderId, ProviderKind, provider};
use crate::http::query::split_off;

/// Where each node serves docs/.
const MANUAL: &str = "/docs/manual/";

/// The start of a route after `/console/{account}` or `/console`, and its page. After `?` comes the start of a query
/// parameter that the request must have. The first match applies.
const TOPICS: &[(&str, &str)] = &[
    ("/users/{user}/offboarding", "docs/administer/offboarding.md"),
    ("/users/{user}?tab=offboarding", "docs/administer/offboarding.md"),
    ("/users/{user}?tab=activity", "docs/administer/passwords.md"),
    ("/users/{user}?tab=security", "docs/administer/mfa.md"),
    ("/users/{user}/bind", "docs/administer/roles-on-resources.md"),
    ("/users", "docs/administer/users.md"),
    ("/new-user", "docs/administer/users.md"),
    ("/bulk", "docs/administer/users.md"),
    ("/invitations", "docs/administer/users.md"),
    ("/administrators", "docs/administer/audit-questions.md"),
    ("/offboardings", "docs/administer/offboarding.md"),
    ("/groups/{group}/end-date", "docs/administer/offboarding.md"),
    ("/groups/{group}/requests", "docs/administer/access-requests.md"),
    ("/groups/{group}/bind", "docs/administer/roles-on-resources.md"),
    ("/groups", "docs/administer/groups-and-roles.md"),
    ("/new-group", "docs/administer/groups-and-roles.md"),
    ("/organization", "docs/administer/b2b.md"),
    ("/new-organization", "docs/administer/b2b.md"),
    ("/roles/{role}/bind", "docs/administer/roles-on-resources.md"),
    ("/roles", "docs/administer/groups-and-roles.md"),
    ("/new-role", "docs/administer/groups-and-roles.md"),
    ("/service-accounts", "docs/administer/groups-and-roles.md"),
    ("/new-service-account", "docs/administer/groups-and-roles.md"),
    ("/applications/{client}/provisioning", "docs/administer/provisioning.md"),
    ("/applications/{client}/add-federated-credential", "docs/connect/workload-identity.md"),
    ("/applications/{client}/federated-credentials", "docs/connect/workload-identity.md"),
    ("/applications/{client}/test-token", "docs/connect/workload-identity.md"),
    ("/applications/{client}/assign", "docs/administer/applications.md"),
    ("/applications/{client}/claims", "docs/administer/claims.md"),
    ("/applications/{client}/attributes", "docs/connect/saml.md"),
    ("/applications/{client}/saml", "docs/connect/saml.md"),
    ("/applications?tab=access", "docs/administer/applications.md"),
    ("/applications?tab=claims", "docs/administer/claims.md"),
    ("/applications?tab=provisioning", "docs/administer/provisioning.md"),
    ("/applications?tab=compatibility", "docs/migrate/keycloak.md"),
    ("/applications?tab=api-access", "docs/connect/machine-to-machine.md"),
    ("/applications?tab=attributes", "docs/connect/saml.md"),
    ("/applications?tab=saml", "docs/connect/saml.md"),
    ("/applications?tab=proxy", "docs/connect/forward-auth.md"),
    ("/applications?tab=ldap", "docs/connect/ldap.md"),
    ("/applications", "docs/administer/applications.md"),
    ("/new-application", "docs/administer/applications.md"),
    ("/consents", "docs/administer/applications.md"),
    ("/access-policies", "docs/administer/access-policies.md"),
    ("/new-access-policy", "docs/administer/access-policies.md"),
    ("/networks", "docs/administer/access-policies.md"),
    ("/new-network", "docs/administer/access-policies.md"),
    ("/policy-test", "docs/administer/access-policies.md"),
    ("/access-reviews", "docs/administer/access-reviews.md"),
    ("/new-access-review", "docs/administer/access-reviews.md"),
    ("/access-requests", "docs/administer/access-requests.md"),
    ("/resource", "docs/administer/roles-on-resources.md"),
    ("/new-resource", "docs/administer/roles-on-resources.md"),
    ("/conditions", "docs/administer/conditions.md"),
    ("/new-condition", "docs/administer/conditions.md"),
    ("/check", "docs/administer/roles-on-resources.md"),
    ("/identity-providers", "docs/administer/identity-providers.md"),
    ("/new-identity-provider", "docs/administer/identity-providers.md"),
    ("/directories", "docs/administer/scim.md"),
    ("/new-directory", "docs/administer/scim.md"),
    ("/imports", "docs/administer/import.md"),
    ("/export", "docs/administer/export.md"),
    ("/password-source", "docs/administer/import.md"),
    ("/audit", "docs/administer/audit-log.md"),
    ("/statistics", "docs/administer/audit-log.md"),
    ("/alerts", "docs/administer/audit-log.md"),
    ("/events", "docs/administer/webhooks.md"),
    ("/webhooks", "docs/administer/webhooks.md"),
    ("/new-webhook", "docs/administer/webhooks.md"),
    ("/hooks", "docs/administer/hooks.md"),
    ("/new-hook", "docs/administer/hooks.md"),
    ("/branding", "docs/administer/branding.md"),
    ("/themes", "docs/administer/themes.md"),
    ("/mail", "docs/administer/branding.md"),
    ("/sms", "docs/administer/mfa.md"),
    ("/settings?tab=mfa", "docs/administer/mfa.md"),
    ("/settings?tab=password", "docs/administer/passwords.md"),
    ("/settings", "docs/administer/console.md"),
    ("/signing-keys", "docs/operate/key-rotation.md"),
    ("/config", "docs/administer/configuration-as-code.md"),
    ("/cluster/accounts", "docs/administer/accounts.md"),
    ("/cluster/new-account", "docs/administer/accounts.md"),
    ("/cluster/new-tenant-token", "docs/administer/accounts.md"),
    ("/cluster/tenant-tokens", "docs/administer/accounts.md"),
    ("/cluster/backups", "docs/operate/backups.md"),
    ("/cluster/mail", "docs/operate/smtp.md"),
    ("/cluster/audit", "docs/operate/operators.md"),
    ("/cluster/operators", "docs/operate/operators.md"),
    ("/cluster/settings", "docs/operate/operators.md"),
    ("/cluster", "docs/operate/scaling.md"),
];

const GENERAL_TOPIC: &str = "docs/administer/console.md";

pub(super) fn routes() -> Vec<Route> {
    vec![page!(GET "/console/{account}/help", signed_in => open_manual)]
}

async fn open_manual(page: &Page<'_>) -> Answer {
    redirect(page.app.settings().manual_url.as_deref().unwrap_or(MANUAL))
}

/// The URL of the manual's page for this request.
pub(super) fn find_url(page: &Page<'_>) -> String {
    let file = match find_provider_kind(page) {
        Some(ProviderKind::Saml) => "docs/administer/identity-providers.md",
        Some(ProviderKind::Ldap) => "docs/administer/ldap-source.md",
        Some(ProviderKind::OAuth(_)) | None => {
            find_topic(page.call.route, page.call.query_text()).unwrap_or(GENERAL_TOPIC)
        }
    };
    format!("{MANUAL}{}", file.trim_start_matches("docs/").trim_end_matches(".md"))
}

/// The kind of the identity provider that the page shows or creates. All kinds share their routes.
fn find_provider_kind(page: &Page<'_>) -> Option<ProviderKind> {
    if page.call.route.contains("/new-identity-provider") {
        let (chosen, _) = split_off(page.call.query_text(), "type");
        return ProviderKind::named(page.call.parameter("kind"))
            .or_else(|| ProviderKind::named(chosen.first()?));
    }

    let id = ProviderId::parse(page.call.parameter("provider")).ok()?;
    Some(provider::find(page.view, page.account, &id).ok()??.value.kind())
}

fn find_topic(route: &str, query: &str) -> Option<&'static str> {
    let path = route.split_once("/console")?.1.trim_start_matches("/{account}");
    let applies = |condition: &str| {
        let (start, parameter) = condition.split_once('?').unwrap_or((condition, ""));
        path.starts_with(start) && query.split('&').any(|pair| pair.starts_with(parameter))
    };
    TOPICS.iter().find(|(condition, _)| applies(condition)).map(|(_, file)| *file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_page_has_a_topic() {
        let general = ["enter", "help", "lookup", "search", "signed-in"];
        for route in crate::routes().iter().filter(|route| route.method == "GET") {
            if let Some(path) = route.pattern.strip_prefix("/console/{account}/") {
                assert!(general.contains(&path) || find_topic(route.name, "").is_some(), "{}", route.name);
            }
        }
    }

    #[test]
    fn every_topic_is_reached() {
        let routes = crate::routes();
        for (condition, file) in TOPICS {
            let (start, query) = condition.split_once('?').unwrap_or((condition, ""));
            let mut candidates = routes.iter().filter(|route| route.pattern.contains(start));
            assert!(candidates.any(|route| find_topic(route.name, query) == Some(file)), "{condition}");
        }
    }
}
