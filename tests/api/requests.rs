//! One good request for each route there is. A route that is missing here fails the tests that use this.

mod organizations;

use conclave::api::routes::Route;
use serde_json::{Value, json};
use support::client::{Ask, Client};
use support::harness::{Account, Member, NEW_PASSWORD, OPENID_BASE, PASSWORD, unique};
use support::openid::set_address;
use support::providers::{settings as provider_settings, unreachable_provider};
use support::receiver::receiver;
use support::sms_gateway::Gateway;

use self::organizations::OrganizationThings;
use crate::keystone::Desk;
use crate::rodmena::Holder;

/// Parts of the patterns of routes that take no body.
const WITHOUT_BODY: [&str; 4] = ["/provisioning/", "/offboarding/", "{request}", "/confirm-credentials"];

/// A request that would succeed if its sender may.
#[derive(Clone, Debug)]
pub(crate) struct Sample {
    pub(crate) name: &'static str,
    pub(crate) method: &'static str,
    pub(crate) path: String,
    pub(crate) body: Option<Value>,
    /// What proves whoever may send it, where that is not the token of somebody who is signed in to the native API.
    pub(crate) key: Option<String>,
    /// The account that it is about, where only a header says so.
    pub(crate) account: Option<String>,
}

impl Sample {
    /// What the route takes from the owner of all: the account's token, or the client key.
    pub(crate) fn proof<'p>(&'p self, token: &'p str) -> &'p str {
        self.key.as_deref().unwrap_or(token)
    }

    /// The request, without a token.
    pub(crate) fn ask(&self, client: &Client, node: usize) -> Ask {
        let mut ask = client.ask(node, self.method, &self.path);
        if let Some(account) = &self.account {
            ask = ask.header("x-account-id", account);
        }
        match &self.body {
            Some(body) => ask.json(body),
            None => ask,
        }
    }
}

/// What the parameters of a path stand for, and what bodies speak of.
#[derive(Clone, Debug)]
pub(crate) struct Things {
    pub(crate) account: Account,
    pub(crate) user: Member,
    pub(crate) service: Member,
    pub(crate) role: String,
    /// The id of a group.
    pub(crate) group: String,
    /// The id of another group, which may become a member of the first.
    pub(crate) inner_group: String,
    /// The id of a role binding.
    pub(crate) binding: String,
    /// The id of an authenticator app of the user, which waits to be confirmed.
    pub(crate) factor: String,
    /// The id of an app password of the user, for the application `mail`. Both exist only for the routes that need them.
    pub(crate) app_password: Option<String>,
    /// The id of a disabled user who has used `mail`, for the route that needs one.
    leaver: String,
    /// The id of an open alert, for the route that needs one.
    alert: String,
    /// The id of a pending access request, for the routes that need one.
    access_request: String,
    /// The id of a directory, and of its key.
    pub(crate) directory: (String, String),
    /// The id of an identity provider, and of an identity of the user there.
    pub(crate) provider: (String, String),
    /// The id of a webhook.
    pub(crate) webhook: String,
    /// The id of an application, and of a secret of it.
    pub(crate) application: (String, String),
    /// The id of a federated credential of the application. It exists only for the routes that need one.
    credential: String,
    /// The id of a registered resource of the type `record`.
    resource: String,
    /// The id of an application or a provider with SAML, and of a key that is not active. Keys take a while, so only [`Things::renew`] makes them.
    saml: (String, String),
    organization: OrganizationThings,
    /// Of an account of its own, which belongs to a client key.
    pub(crate) holder: Holder,
    /// Of the account too, as the token service knows them.
    pub(crate) keystone: Desk,
}

impl Things {
    /// Makes one of each.
    pub(crate) async fn make(client: &Client, account: &Account) -> Self {
        let role = format!("role-{}", unique());
        account.role(client, &role, &["iam:roles:read"]).await;
        let service = account.service(client, &format!("robot-{}", unique()), &[]).await;
        let (user, holder) = (person(client, account).await, Holder::make(client).await);
        let group = new_group(client, account).await;
        let inner_group = new_group(client, account).await;
        let binding = new_binding(client, account, &role).await;
        let factor = new_factor(client, account, &user).await;
        let application = new_application(client, account).await;
        let webhook = new_webhook(client, account).await;
        let resource = new_resource(client, account).await;
        let directory = new_directory(client, account).await;
        let provider = new_provider(client, account, &user).await;
        let organization = OrganizationThings::make(client, account).await;
        let keystone = Desk::make(client, account).await;
        let account = account.clone();
        Self {
            account,
            user,
            service,
            role,
            group,
            inner_group,
            binding,
            factor,
            app_password: None,
            leaver: "nobody".to_owned(),
            alert: "1".to_owned(),
            access_request: "00000000-0000-4000-8000-000000000000".to_owned(),
            directory,
            provider,
            webhook,
            saml: application.clone(),
            application,
            credential: "00000000-0000-4000-8000-000000000000".to_owned(),
            resource,
            organization,
            holder,
            keystone,
        }
    }

    /// Makes anew what the route names and could take away, and opens the account to people who register.
    pub(crate) async fn renew(&mut self, client: &Client, route: &Route) {
        if OrganizationThings::covers(route) {
            return self.organization.renew(client, &self.account, route).await;
        }
        if route.pattern.contains("{client}/saml") {
            self.saml = saml_application(client, &self.account).await;
            return;
        }
        if route.pattern.contains("{provider}/saml") {
            self.saml = saml_provider(client, &self.account).await;
            return;
        }
        if route.pattern.contains("{client}/provisioning") {
            self.renew_provisioning(client, route).await;
            return;
        }
        if route.pattern.contains("{condition}") {
            return renew_condition(client, &self.account).await;
        }
        if route.pattern.contains("{hook}") {
            return renew_hook(client, &self.account).await;
        }
        if route.pattern.contains("{theme}") {
            return renew_theme(client, &self.account).await;
        }
        if route.pattern.contains("{network}") || route.pattern.contains("{policy}") {
            return renew_access_policy(client, &self.account).await;
        }
        if route.method == "GET" {
            return;
        }
        if route.pattern.contains("/federated-credentials") {
            self.renew_federated_credential(client).await;
            return;
        }
        if route.pattern.contains("/resources/") {
            self.resource = new_resource(client, &self.account).await;
            return;
        }
        if of_client_key(route) {
            self.holder = Holder::make(client).await;
            return;
        }
        let account = self.account.clone();
        if of_keystone(route) {
            self.keystone.renew(client, route).await;
            return;
        }
        let is_about_user = ["{user}", "{session}", "tokens/re"];
        if is_about_user.iter().any(|part| route.pattern.contains(part))
            || route.pattern.ends_with("{account}/password")
        {
            self.user = person(client, &account).await;
        }
        if route.pattern.contains("{service}") {
            self.service = account.service(client, &format!("robot-{}", unique()), &[]).await;
        }
        if route.pattern.contains("/roles/{role}") {
            self.role = format!("role-{}", unique());
            account.role(client, &self.role, &["iam:roles:read"]).await;
        }
        if route.pattern.contains("{group}") {
            self.group = new_group(client, &account).await;
        }
        if route.pattern.contains("/bindings") {
            self.role = format!("role-{}", unique());
            account.role(client, &self.role, &["iam:roles:read"]).await;
            self.binding = new_binding(client, &account, &self.role).await;
        }
        if route.pattern.contains("{user}/factors") {
            self.factor = new_factor(client, &account, &self.user).await;
        }
        if self.app_password.take().is_some() {
            account.ask(client, 0, "DELETE", "/clients/mail").await;
        }
        if route.pattern.contains("/app-passwords") {
            self.app_password = Some(new_app_password(client, &account, &self.user).await);
        }
        if route.pattern.contains("/access-requests") {
            self.renew_access_request(client, route).await;
        }
        if route.pattern.contains("{alert}") {
            self.alert = crate::alerts::open_alert(client, &account).await;
        }
        if route.pattern.contains("/offboarding/") {
            // Later routes need an active user.
            let leaver = person(client, &account).await;
            self.app_password = Some(new_app_password(client, &account, &leaver).await);
            account.ask(client, 0, "POST", &format!("/users/{}/disable", leaver.id)).await.is(200);
            self.leaver = leaver.id;
        }
        self.renew_connections(client, route).await;
        self.renew_settings(client, route).await;
    }

    async fn renew_connections(&mut self, client: &Client, route: &Route) {
        let account = self.account.clone();
        if route.pattern.contains("{directory}") || route.pattern.ends_with("/managed-by") {
            self.directory = new_directory(client, &account).await;
        }
        if route.pattern.contains("identity-providers/") || route.pattern.contains("{user}/identities") {
            // An account has at most 100.
            account.ask(client, 0, "DELETE", &format!("/identity-providers/{}", self.provider.0)).await;
            self.provider = if route.pattern.ends_with("/sync") {
                new_ldap_provider(client, &account).await
            } else {
                new_provider(client, &account, &self.user).await
            };
        }
        if route.pattern.contains("{webhook}") {
            self.webhook = new_webhook(client, &account).await;
        }
        if route.pattern.contains("{client}") {
            self.application = new_application(client, &account).await;
        }
    }

    async fn renew_settings(&self, client: &Client, route: &Route) {
        let account = &self.account;
        // Passkeys, links and tokens need it.
        let needs_address = ["/options", "/preview", "/invitations", "/password-link"];
        if needs_address.iter().any(|end| route.pattern.ends_with(end)) {
            set_address(client, account).await;
        }
        if route.pattern.contains("{account}/openid") {
            // The first change makes the keys, which is an act of its own.
            account.send(client, 0, "PATCH", "/openid", json!({"resources": "registered"})).await.is(200);
        }
        if route.pattern.ends_with("{account}/register") {
            let open = json!({"registration": {"open": true}});
            account.send(client, 0, "PATCH", "/settings", open).await.is(200);
        }
    }

    async fn renew_provisioning(&mut self, client: &Client, route: &Route) {
        let path = |application: &str| format!("/clients/{application}/provisioning");
        // An account has at most 50.
        self.account.ask(client, 0, "DELETE", &path(&self.application.0)).await;
        self.application = new_application(client, &self.account).await;
        self.account
            .send(client, 0, "PUT", &path(&self.application.0), provisioning_settings())
            .await
            .is(200);
        if route.pattern.contains("{user}") {
            self.user = person(client, &self.account).await;
        }
    }

    async fn renew_access_request(&mut self, client: &Client, route: &Route) {
        let account = &self.account;
        self.group = new_group(client, account).await;
        let settings = json!({"requests": {"eligible": "everyone", "max_duration_s": 3600}});
        account.send(client, 0, "PATCH", &format!("/groups/{}", self.group), settings).await.is(200);
        if !route.pattern.contains("{request}") {
            return;
        }

        let is_own = route.pattern.ends_with("/cancel");
        let token = if is_own { account.token.clone() } else { person(client, account).await.token };
        let body = json!({"group": self.group, "reason": "Incident", "duration_s": 3600});
        let created = client.ask(0, "POST", account.at("/access-requests")).by(&token).json(&body).await;
        self.access_request = created.is(201).text("id");
    }

    async fn renew_federated_credential(&mut self, client: &Client) {
        // The default audience is made from the URL. A cluster with a key of its own has set it itself.
        let discovery = format!("/oidc/{}/.well-known/openid-configuration", self.account.id);
        if client.get(0, discovery).await.status != 200 {
            set_address(client, &self.account).await;
        }
        self.application = new_application(client, &self.account).await;
        let path = format!("/clients/{}/federated-credentials", self.application.0);
        self.credential =
            self.account.send(client, 0, "POST", &path, federated_credential()).await.is(201).text("id");
    }

    /// The request for a route, about these things.
    pub(crate) fn sample(&self, route: &Route) -> Sample {
        if of_client_key(route) {
            return self.holder.sample(route);
        }
        if of_keystone(route) {
            return self.keystone.sample(route);
        }
        if OrganizationThings::covers(route) {
            return self.organization.sample(&self.account, route);
        }
        let is_saml = route.pattern.contains("}/saml");
        let (application, secret) = if is_saml { &self.saml } else { &self.application };
        let key = match &self.service.key {
            _ if route.pattern.contains("{directory}") => &self.directory.1,
            Some((id, _)) if !route.pattern.contains("{client}") && !is_saml => id,
            _ => secret,
        };
        let path = route
            .pattern
            .replace("{account}", if stops_account(route) { ABSENT_ACCOUNT } else { &self.account.id })
            .replace("{user}/offboarding/{client}", &format!("{}/offboarding/mail", self.leaver))
            .replace("{user}", if is_own(route) { "me" } else { &self.user.id })
            .replace("{factor}", &self.factor)
            .replace("{app_password}", self.app_password.as_deref().unwrap_or(&self.factor))
            .replace("{device}", "00000000-0000-4000-8000-000000000000")
            .replace("{list}", "00000000000000000000000000000000")
            .replace("{mail}", "1-0")
            .replace("{network}", "sample")
            .replace("{condition}", "sample")
            .replace("{hook}", "sample")
            .replace("{theme}", "sample")
            .replace("files/{file}", "files/logo.png")
            .replace("{handle}", "expired")
            .replace("{policy}", "sample")
            .replace("{address}", "203.0.113.7")
            .replace("{alert}", &self.alert)
            .replace("{review}", "1")
            .replace("{request}", &self.access_request)
            .replace("{import}", "00000000-0000-4000-8000-000000000000")
            .replace("{kind}/{language}", "invitation/en")
            .replace("{service}", &self.service.id)
            .replace("{role}", &self.role)
            .replace("{group}", &self.group)
            .replace("{member}", &self.inner_group)
            .replace("{binding}", &self.binding)
            .replace("{type}", "record")
            .replace("{id}", &self.resource)
            .replace("{client}", application)
            .replace("{credential}", &self.credential)
            .replace("{directory}", &self.directory.0)
            .replace("{provider}", if is_saml { &self.saml.0 } else { &self.provider.0 })
            .replace("{identity}", &self.provider.1)
            .replace("{webhook}", &self.webhook)
            .replace("{session}", &self.user.session)
            .replace("{node}", if is_harmless(route) { "1" } else { ABSENT_TEXT })
            .replace("{token}", "00000000-0000-4000-8000-000000000000")
            .replace("{invitation}", "1-0")
            .replace("{key}", key)
            .replace("{file}", "swagger-ui.css");
        let query = match route.name {
            "GET /v1/accounts/{account}/check" => format!("?permission=x&user={}", self.user.id),
            "GET /v1/accounts/{account}/who-can" => "?permission=x".to_owned(),
            "DELETE /v1/accounts/{account}/roles" => "?name=..".to_owned(),
            // Without it, they have no end.
            "GET /v1/accounts/{account}/events" | "GET /v1/cluster/events" => "?after=0&until=1".to_owned(),
            _ => String::new(),
        };
        let path = path + &query;
        let body = self.mail_body(route).or_else(|| key_copy_body(route)).or_else(|| self.body(route));
        Sample { name: route.name, method: route.method, path, body, key: None, account: None }
    }

    /// The same as [`Things::body`], for what is asked for by mail or done with a link.
    fn mail_body(&self, route: &Route) -> Option<Value> {
        let (_, end) = route.pattern.split_once("{account}/")?;
        let email = format!("n{}@stories.test", unique());
        Some(match (route.method, end) {
            ("POST", "password-reset" | "sign-in/email") => json!({"login": self.user.name}),
            ("POST", "sign-in/email/code") => json!({"flow": "none", "code": "00000000"}),
            ("POST", "password-reset/complete") => json!({"token": "none", "password": NEW_PASSWORD}),
            ("PUT", "users/{user}/email" | "mail/support") => json!({"email": email}),
            ("POST", "users/{user}/email/verify") => {
                json!({"email": format!("{}@stories.test", self.user.name)})
            }
            ("POST", "access/preview") => {
                json!({"actions": [{"action": "create_role", "name": "previewed"}]})
            }
            ("POST", "config/plan" | "config/apply") => {
                json!({"config": {"version": 1, "roles": {"configured": {}}}})
            }
            ("POST", "access-requests") => {
                json!({"group": self.group, "reason": "Incident", "duration_s": 3600})
            }
            // The group is empty. A review that starts would write in the background of other tests.
            ("POST", "access-reviews") => {
                json!({"name": "Q1", "groups": [self.inner_group], "due_at": "2099-03-31"})
            }
            ("POST", "access-reviews/{review}/decisions") => {
                json!({"items": [{"id": "1-u-00000000-0000-4000-8000-000000000000", "decision": "keep"}]})
            }
            ("POST", "sign-in-requests/{handle}/complete") => json!({"keep_signed_in": false}),
            ("PUT", "conditions/{condition}") => {
                json!({"permissions": ["sample:write"], "any": [[{"path": "context.b", "op": "absent"}]]})
            }
            ("PUT", "hooks/{hook}") => {
                json!({"point": "registration", "url": format!("{}new", support::receiver::receiver()), "state": "paused"})
            }
            ("POST", "hooks/{hook}/test") => json!({"user": "new@example.com"}),
            ("PUT", "themes/{theme}") => json!({"layout": "left"}),
            ("PUT", "themes/{theme}/files/{file}") => json!({"content": "iVBORw0KGgo="}),
            ("PUT", "networks/{network}") => json!({"ranges": ["198.51.100.0/24"]}),
            ("PUT", "access-policies/{policy}") => json!({"applications": [], "require": "phr"}),
            ("PUT", "password-source") => json!({"kind": "okta", "url": "https://login.stories.test"}),
            // The number has another prefix, so no sample sends a message.
            ("PUT", "sms") => json!({"kind": "http", "url": Gateway::open().url, "prefixes": ["+49"]}),
            ("POST", "sms/test" | "users/{user}/factors/sms") => json!({"phone": "+447700900123"}),
            ("POST", "sign-in/sms") => json!({"flow": "none"}),
            ("POST", "email/confirm" | "email/undo") => json!({"token": "none"}),
            ("PUT", "mail/texts/{kind}/{language}") | ("POST", "mail/texts/{kind}/{language}/preview") => {
                json!({"subject": "Welcome", "text": "{{link}}"})
            }
            ("POST", "identity-providers") => {
                provider_settings(&format!("provider-{}", unique()), &json!({}))
            }
            ("POST", "identity-providers/{provider}/sync") => json!({"dry_run": true}),
            ("PATCH", "identity-providers/{provider}") => json!({"create": true}),
            ("POST", "users/{user}/identities") => json!({"provider": self.provider.0, "subject": email}),
            ("POST", "users/{user}/app-passwords") => json!({"client": "mail", "label": "Phone"}),
            ("PUT", "clients/{client}/provisioning") => provisioning_settings(),
            ("POST", "clients/{client}/provisioning/deactivations") => json!({"remote_ids": ["7"]}),
            ("POST", "clients/{client}/provisioning/users/{user}/confirm") => json!({"remote_id": "7"}),
            ("PATCH", "clients/{client}/provisioning") => json!({"state": "removals_only"}),
            ("POST", "clients/{client}/federated-credentials") => federated_credential(),
            ("POST", "clients/{client}/federated-credentials/test") => json!({"token": "no-jwt"}),
            ("PUT", "resources/{type}/{id}") => json!({"parents": [{"type": "folder", "id": "7"}]}),
            ("POST", "explain") => json!({
                "subject": {"type": "user", "id": self.user.id},
                "action": {"name": "read"},
                "resource": {"type": "record", "id": "1"},
            }),
            ("POST", "invitations") => json!({"emails": [email]}),
            ("POST", "invitations/accept") => json!({"token": "none", "password": PASSWORD}),
            _ => return None,
        })
    }

    /// Only what must be there, so that leaving anything out is wrong.
    fn body(&self, route: &Route) -> Option<Value> {
        let name = format!("n{}", unique());
        let email = format!("{name}@stories.test");
        let account = &self.account;
        let credentials = json!({"email": account.email, "password": PASSWORD});
        if WITHOUT_BODY.iter().any(|part| route.pattern.contains(part)) {
            return None;
        }
        let verb = route.pattern.rsplit('/').next().unwrap();
        Some(match (route.method, verb) {
            ("GET" | "DELETE", _)
            | (
                "POST",
                "disable" | "enable" | "signing-keys" | "reload" | "restore" | "promote" | "demote"
                | "rotate" | "secrets" | "rotate-keys" | "recovery-codes" | "reset" | "reset-factors"
                | "suspend-policies" | "imports" | "stop" | "test" | "retry" | "options" | "password-link"
                | "secret" | "recover" | "close" | "repeat" | "suspend" | "resume",
            )
            | ("PUT", "{role}" | "{address}" | "deletion") => return None,
            ("POST", _) if route.pattern.contains("/saml/keys") => return None,
            ("POST", _) if route.pattern.starts_with("/v1/cluster/members/") && verb == "revoke" => {
                return None;
            }
            ("PUT", "managed-by") => json!({"directory": self.directory.0}),
            ("PATCH", "{directory}") => json!({"passwords": true}),
            ("POST", "members") if route.pattern.contains("{group}") => {
                json!({"member": format!("users/{}", self.user.id), "expires_at": "2099-03-31T17:00:00Z"})
            }
            ("PUT", "members") => json!({"members": [format!("users/{}", self.user.id)]}),
            ("PUT", _) if route.pattern.contains("{group}") => return None,
            ("POST", "setup") if route.pattern == "/v1/cluster/setup" => return None,
            ("POST", "setup") => json!({"secret": "none", "username": name, "password": PASSWORD}),
            ("POST", "reopen") => json!({"email": "root@example.com"}),
            ("POST", "replace") => json!({"with": 1}),
            ("POST", "step-down") => json!({"to": ABSENT}),
            ("POST", "tenant-tokens") => json!({"name": name, "expires_in_s": 60}),
            ("PATCH", "{token}") => json!({"max_accounts": 1}),
            ("POST", "join-tokens") => json!({"expires_in_s": 60}),
            ("POST", "SignUpAsRootUser" | "signUpAsRootUser" | "accounts") => {
                json!({"email": email, "password": PASSWORD})
            }
            ("POST", "SignInAsRootUser" | "signInAsRootUser") => credentials,
            ("POST", "SignUpAsIAMUser" | "signUpAsIAMUser") => {
                json!({"accountId": account.id, "email": email, "password": PASSWORD})
            }
            ("POST", "SignInAsIAMUser" | "signInAsIAMUser") => {
                let email = format!("{}@stories.test", self.user.name);
                json!({"accountId": account.id, "email": email, "password": PASSWORD})
            }
            ("POST", "admins") => json!({"username": name, "password": PASSWORD}),
            ("POST", "sign-in") if route.pattern == "/v1/sign-in" => credentials,
            ("POST", "sign-in") if route.pattern.contains("service-accounts") => {
                json!({"api_key": self.service.key.as_ref().unwrap().1})
            }
            ("POST", "sign-in") => json!({"login": account.email, "password": PASSWORD}),
            ("POST", "factor") => json!({"flow": "none", "code": "000000"}),
            ("POST", "passkey" | "passkeys") => json!({"flow": "none", "credential": {"id": "AAAA"}}),
            ("POST", "confirm") => json!({"code": "000000"}),
            ("POST", "totp") | ("PATCH", "{factor}") => json!({"label": "Phone"}),
            ("POST", "introspect" | "validate" | "revoke") => json!({"token": self.user.token}),
            ("POST", "refresh") => json!({"refresh_token": self.user.refresh}),
            ("POST", "check") if route.pattern.contains("/workflows/") => {
                json!({"steps": ["x"], "user": self.user.id})
            }
            ("POST", "check") => json!({"permission": "x", "user": self.user.id}),
            ("POST", "batch") => json!({"checks": [{"permission": "x", "user": self.user.id}]}),
            ("POST", "users" | "register") => json!({"name": name, "password": PASSWORD}),
            ("POST", "roles" | "service-accounts" | "groups" | "clients" | "directories") => {
                json!({"name": name})
            }
            ("POST", "bindings") => json!({"principal": "users/me", "role": self.role, "on": "record/1"}),
            ("POST", "webhooks") => json!({"url": receiver(), "types": [SELDOM]}),
            ("PATCH", "{webhook}") => json!({"types": ["account.restore"]}),
            ("POST", "preview") => json!({"user": self.user.id}),
            ("PUT", "attributes") => json!({"badge": name}),
            ("POST", "replay") => json!({"from": 1}),
            ("PATCH", "{client}") => json!({"home_page": "https://orders.stories.test/"}),
            ("PATCH", "openid") => json!({"resources": "any"}),
            // The cluster is shared: it stays open, and gets no main account.
            ("PUT", "sign-up") => json!({"accounts": true, "key_accounts": true}),
            ("PUT", "read-lease") => json!({"enabled": false}),
            ("PATCH", "{account}") => json!({"slug": name}),
            ("PUT", "{account}") => json!({"issuer": format!("https://sso.test/realms/{}", account.id)}),
            ("PUT", "openid") => json!({"base": OPENID_BASE}),
            // The cluster is shared, and sends no mails: this server is refused for its place alone.
            ("PUT", "mail") => json!({"url": "smtp+plain://mail.stories.test", "from": "login@stories.test"}),
            ("POST", "keys") => json!({"label": "l"}),
            ("POST", "who") => json!({"steps": ["x"]}),
            ("POST", "transactions") => json!({"actions": [{"action": "create_role", "name": name}]}),
            ("PATCH", "{user}") => json!({"first_name": "F"}),
            ("PATCH", "settings") => json!({"lockout": {"failures": 7, "lock_for_s": 60 + unique()}}),
            ("PATCH", "{role}" | "{group}") => json!({"description": "D"}),
            ("PUT", "{user}") if route.pattern.starts_with("/v1/cluster/") => json!({"rights": "read"}),
            ("PUT", "{user}") => json!({"firstName": "F"}),
            ("POST", "password") => {
                let login = &self.user.name;
                json!({"login": login, "current_password": PASSWORD, "new_password": NEW_PASSWORD})
            }
            ("POST", "password-strength") => json!({"password": PASSWORD}),
            ("POST", "password-reset") => json!({"email": account.email}),
            ("PUT", "password") => json!({"new_password": NEW_PASSWORD}),
            (method, _) => panic!("no sample request for {method} {}", route.pattern),
        })
    }
}

fn key_copy_body(route: &Route) -> Option<Value> {
    (route.pattern == "/v1/cluster/keys/confirm").then(|| json!({"keys": ["9f3c61d07ab2e845"]}))
}

/// A node that no cluster has. The cluster is shared: what would change its members is asked about this one,
/// and refused to operators for that reason alone.
const ABSENT: u64 = 99;
const ABSENT_TEXT: &str = "99";
/// Likewise.
const ABSENT_ACCOUNT: &str = "000000000099";

/// Whether the route would end the sessions that the other requests need.
fn stops_account(route: &Route) -> bool {
    ["{account}/suspend", "{account}/close"].iter().any(|end| route.pattern.ends_with(end))
}

/// Whether a route about a node changes nothing of a cluster of voters that others need.
fn is_harmless(route: &Route) -> bool {
    route.pattern.ends_with("/promote") || route.pattern.ends_with("/rotate")
}

/// Whether people do it for themselves only.
fn is_own(route: &Route) -> bool {
    let ends = ["/factors/totp", "/factors/sms", "/factors/recovery-codes", "/factors/{factor}/confirm"];
    ends.iter().any(|end| route.pattern.ends_with(end))
        || route.pattern.contains("/factors/passkeys")
        || (route.method == "POST" && route.pattern.ends_with("/app-passwords"))
}

/// Whether the route is of the surface that takes a client key.
pub(crate) fn of_client_key(route: &Route) -> bool {
    route.pattern.starts_with("/api/") && !route.pattern.starts_with("/api/v1/")
}

/// Whether the route is of the token service.
pub(crate) fn of_keystone(route: &Route) -> bool {
    route.pattern.starts_with("/api/v1/")
}

/// A user with a name and an address, signed in.
async fn person(client: &Client, account: &Account) -> Member {
    let name = format!("person-{}", unique());
    let body = json!({"name": name, "email": format!("{name}@stories.test"), "password": PASSWORD});
    account.send(client, 0, "POST", "/users", body).await.is(201);
    account.member(client, &name).await
}

/// A network, and a policy that covers nothing. Both differ from the sample requests.
async fn renew_access_policy(client: &Client, account: &Account) {
    for (path, body) in [
        ("/networks/sample", json!({"ranges": ["203.0.113.0/24"]})),
        ("/access-policies/sample", json!({"applications": [], "require": "aal2"})),
    ] {
        assert!(account.send(client, 0, "PUT", path, body).await.status < 300);
    }
}

/// It differs from the sample request.
async fn renew_condition(client: &Client, account: &Account) {
    let condition =
        json!({"permissions": ["sample:write"], "any": [[{"path": "context.a", "op": "absent"}]]});
    assert!(account.send(client, 0, "PUT", "/conditions/sample", condition).await.status < 300);
}

/// It is paused, so that no sample calls it, and differs from the sample request.
async fn renew_hook(client: &Client, account: &Account) {
    let hook = json!({"point": "registration", "url": support::receiver::receiver(), "state": "paused"});
    assert!(account.send(client, 0, "PUT", "/hooks/sample", hook).await.status < 300);
}

/// A theme with a file. Both differ from the sample requests.
async fn renew_theme(client: &Client, account: &Account) {
    support::themes::upload(client, account, "sample", "logo.png", support::themes::PNG).await.is(200);
    account.send(client, 0, "PUT", "/themes/sample", json!({})).await.is(200);
}

/// The id of a group without members.
async fn new_group(client: &Client, account: &Account) -> String {
    let body = json!({"name": format!("group-{}", unique())});
    account.send(client, 0, "POST", "/groups", body).await.is(201).text("id")
}

async fn new_directory(client: &Client, account: &Account) -> (String, String) {
    let body = json!({"name": format!("directory-{}", unique())});
    let made = account.send(client, 0, "POST", "/directories", body).await.is(201);
    (made.text("id"), made.text("key_id"))
}

async fn new_provider(client: &Client, account: &Account, user: &Member) -> (String, String) {
    let id = format!("provider-{}", unique());
    account.send(client, 0, "POST", "/identity-providers", provider_settings(&id, &json!({}))).await.is(201);
    let (path, identity) =
        (format!("/users/{}/identities", user.id), json!({"provider": id, "subject": "42"}));
    (id, account.send(client, 0, "POST", &path, identity).await.is(201).text("id"))
}

/// One with a sync. It has no identity.
async fn new_ldap_provider(client: &Client, account: &Account) -> (String, String) {
    let id = format!("provider-{}", unique());
    account.send(client, 0, "POST", "/identity-providers", unreachable_provider(&id)).await.is(201);
    let path = format!("/identity-providers/{id}/sync");
    account.send(client, 0, "POST", &path, json!({"dry_run": true})).await.is(202);
    (id, String::new())
}

/// The id of a binding of the role to a new group.
async fn new_binding(client: &Client, account: &Account, role: &str) -> String {
    let principal = format!("groups/{}", new_group(client, account).await);
    let body = json!({"principal": principal, "role": role, "on": "record/*"});
    account.send(client, 0, "POST", "/bindings", body).await.is(201).text("id")
}

/// The id of a record without parents.
async fn new_resource(client: &Client, account: &Account) -> String {
    let path = format!("/resources/record/record-{}", unique());
    account.send(client, 0, "PUT", &path, json!({})).await.is(200).text("id")
}

/// No sample has a token of this issuer, so its keys are never fetched.
fn federated_credential() -> Value {
    json!({"label": format!("job-{}", unique()), "issuer": "https://ci.stories.test", "claims": {"sub": "deploy"}})
}

/// The id of an authenticator app that the user has yet to confirm.
async fn new_factor(client: &Client, account: &Account, user: &Member) -> String {
    client.post(1, account.at("/users/me/factors/totp")).by(&user.token).await.is(201).text("id")
}

async fn new_app_password(client: &Client, account: &Account, user: &Member) -> String {
    let mail = json!({"id": "mail", "name": "Mail", "ldap": {}, "access": {"everyone": true}});
    account.send(client, 0, "POST", "/clients", mail).await;
    let body = json!({"client": "mail", "label": "Phone"});
    client.post(1, account.at("/users/me/app-passwords")).by(&user.token).json(&body).await.is(201).text("id")
}

/// No event of this type comes in tests: what a webhook remembers of its deliveries would change the rows.
const SELDOM: &str = "account.reopen";

/// They are paused. The URL is new each time, so that the token is required.
fn provisioning_settings() -> Value {
    json!({"url": format!("{}scim/{}", receiver(), unique()), "token": format!("a-token-of-the-application-{}", unique())})
}

async fn new_webhook(client: &Client, account: &Account) -> String {
    let body = json!({"url": receiver(), "types": [SELDOM]});
    account.send(client, 0, "POST", "/webhooks", body).await.is(201).text("id")
}

/// The ids of the account's application with SAML, and of its one key that is not active.
async fn saml_application(client: &Client, account: &Account) -> (String, String) {
    const KEYS: &str = "/clients/with-saml/saml/keys";
    if account.ask(client, 0, "GET", KEYS).await.status == 404 {
        let body = json!({"id": "with-saml", "name": "Chat", "access": {"everyone": true}, "saml": {}});
        account.send(client, 0, "POST", "/clients", body).await.is(201);
        // A cluster with a key of its own has set its URL itself.
        if account.ask(client, 0, "GET", "/clients/with-saml/saml").await.status == 409 {
            set_address(client, account).await;
        }
    }
    ("with-saml".to_owned(), spare_saml_key(client, account, KEYS).await)
}

/// The same for the account's identity provider with SAML.
async fn saml_provider(client: &Client, account: &Account) -> (String, String) {
    const KEYS: &str = "/identity-providers/with-saml/saml/keys";
    if account.ask(client, 0, "GET", KEYS).await.status == 404 {
        let body = support::providers::saml_settings("with-saml");
        account.send(client, 0, "POST", "/identity-providers", body).await.is(201);
    }
    ("with-saml".to_owned(), spare_saml_key(client, account, KEYS).await)
}

async fn spare_saml_key(client: &Client, account: &Account, path: &str) -> String {
    let keys = account.ask(client, 0, "GET", path).await.is(200);
    let id = |key: &Value| key["id"].as_str().unwrap().to_owned();
    if let Some(third) = keys.items().get(2) {
        account.ask(client, 0, "DELETE", &format!("{path}/{}", id(third))).await.is(204);
    }
    match keys.items().get(1) {
        Some(key) => id(key),
        None => account.ask(client, 0, "POST", path).await.is(201).text("id"),
    }
}

/// The ids of an application, and of its secret.
async fn new_application(client: &Client, account: &Account) -> (String, String) {
    let body = json!({"name": "Orders", "redirect_uris": ["https://orders.stories.test/callback"]});
    let made = account.send(client, 0, "POST", "/clients", body).await.is(201);
    (made.text("id"), made.text("secret_id"))
}
