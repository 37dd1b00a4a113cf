//! Turns what the browser flows demand into MFA for users and access rules for clients.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use super::Document;
use super::flow::{Definitions, Factor, Flow, Verdict};
use super::groups::Groups;
use super::unread::{is_on, member_text};
use crate::json::Json;
use crate::output::Output;
use crate::unread::{CHANGED, LEFT_OUT, LOST, lists};
use crate::{Client, EmailState, Error, User, text};

pub(super) struct Flows {
    of_realm: Flow,
    by_id: BTreeMap<String, Flow>,
    /// Whether a default required action makes each new user add a factor.
    enrolls_everybody: bool,
    verifies_emails: bool,
    /// Whether the realm's flow denies some users in a way that no access rule can express.
    disables_denied: bool,
}

pub(super) struct ClientRule {
    /// For the client's body: see [`Client::SOURCE_ROLES`].
    pub(super) access: Option<Value>,
    pub(super) warnings: Vec<(&'static str, String)>,
}

impl Flows {
    pub(super) fn read(realm: &Document<'_>) -> Result<Self, Error> {
        let definitions = Definitions::read(realm)?;
        let bound = realm.get("browserFlow").and_then(Json::string);
        let bound = bound.as_deref().unwrap_or(BUILT_IN);
        let is_implied = bound == BUILT_IN && !definitions.flows.contains_key(bound);
        let of_realm = if is_implied { Flow::default() } else { definitions.analyze(bound) };
        let by_id = definitions
            .flows
            .iter()
            .filter_map(|(alias, one)| Some((one.id.clone()?, definitions.analyze(alias))));

        Ok(Self {
            by_id: by_id.collect(),
            enrolls_everybody: list_default_actions(realm).iter().any(|action| lists(ENROLLMENTS, action)),
            verifies_emails: is_on(realm.get("verifyEmail")),
            disables_denied: of_realm.has(Verdict::Denied) && of_realm.find_admitting_roles().is_none(),
            of_realm,
        })
    }

    pub(super) fn report(&self, realm: &Document<'_>, out: &mut Output<'_>) -> Result<(), Error> {
        let flow = &self.of_realm;
        let factor = flow.find_strongest_factor();
        let mut warn =
            |code: &'static str, detail: &str| out.warn(realm.json.position(), code, &realm.name, detail);

        if factor != Factor::None || self.enrolls_everybody {
            warn(
                CHANGED,
                "The realm requires MFA. Here that is a requirement of each imported user to whom it may apply.",
            )?;
            warn(
                LOST,
                "The realm requires two-step verification, also of users whom this import does not bring. Require it in the account's sign-in settings.",
            )?;
        }
        if factor == Factor::WebAuthn {
            warn(
                LOST,
                "`browserFlow` requires WebAuthn, but here any factor counts. Allow only passkeys and security keys.",
            )?;
        }
        if flow.has(Verdict::Unknown) {
            warn(
                LOST,
                "`browserFlow` is not understood, or accepts no password. Users whom it stops may sign in here. Check the flow, and add access rules.",
            )?;
        }
        if flow.has(Verdict::Denied) {
            warn(
                LOST,
                "`browserFlow` denies some users. That is applied only to what this import brings. Give other applications an access rule.",
            )?;
        }
        for (code, detail) in describe_steps(flow) {
            warn(code, &detail)?;
        }
        for action in list_default_actions(realm).iter().filter(|action| !lists(ENROLLMENTS, action)) {
            warn(LOST, &format!("New users do not get the default required action `{action}`."))?;
        }
        Ok(())
    }

    /// `actions` are the user's required actions.
    pub(super) fn restrict_user(
        &self,
        user: &mut User,
        actions: &[String],
        groups: &Groups,
        out: &mut Output<'_>,
    ) -> Result<(), Error> {
        let demand = self.of_realm.find_demand(|role| {
            user.roles.contains(role) || user.groups.iter().any(|group| groups.gives_role(group, role))
        });
        let has_unknown_roles = user.unstated.roles && user.unstated.groups;
        let factor = if has_unknown_roles { self.of_realm.find_strongest_factor() } else { demand.factor };
        user.loses_factor |= self.enrolls_everybody || factor != Factor::None;

        if self.disables_denied && demand.verdict == Verdict::Denied && !user.is_disabled {
            user.is_disabled = true;
            out.warn(
                user.position,
                CHANGED,
                user.login(),
                "The user is disabled, because `browserFlow` denies access.",
            )?;
        }

        let must_verify = self.verifies_emails || actions.iter().any(|action| action == "VERIFY_EMAIL");
        if must_verify && user.email_state != EmailState::Verified {
            out.report_restriction(
                user,
                "Keycloak requires a verified email address to sign in (`VERIFY_EMAIL`)",
            )?;
        }
        if actions
            .iter()
            .any(|action| !lists(ENROLLMENTS, action) && !lists("UPDATE_PASSWORD VERIFY_EMAIL", action))
        {
            out.report_restriction(
                user,
                "Keycloak requires an action to sign in, such as accepting terms (`requiredActions`)",
            )?;
        }
        Ok(())
    }

    pub(super) fn of_client(&self, client: Json<'_>) -> ClientRule {
        let id = member_text(client.get("authenticationFlowBindingOverrides"), "browser");
        let missing = Flow::missing();
        let own = (!id.is_empty()).then(|| self.by_id.get(&id).unwrap_or(&missing));
        let roles = own.unwrap_or(&self.of_realm).find_admitting_roles();
        let mut access = Map::new();
        let mut warnings = own.map_or_default(describe_steps);

        if own
            .is_some_and(|flow| flow.has(Verdict::Unknown) || (flow.has(Verdict::Denied) && roles.is_none()))
        {
            access.insert("everyone".to_owned(), json!(false));
            warnings.push((
                CHANGED,
                "No access rule can express its own flow, so it admits nobody. Set a rule.".to_owned(),
            ));
        } else if let Some(roles) = roles {
            access.insert("everyone".to_owned(), json!(false));
            access.insert(Client::SOURCE_ROLES.to_owned(), json!(roles));
            let names = roles.join("` or `");
            warnings
                .push((CHANGED, format!("Its flow is imported as an access rule for the role `{names}`.")));
        }

        let mut factor = own.map_or_default(Flow::find_strongest_factor);
        for name in ["minimum.acr.value", "default.acr.values"] {
            if !["", "0", "1"].contains(&member_text(client.get("attributes"), name).as_str()) {
                factor = factor.max(Factor::Any);
                warnings.push((LOST, format!("`{name}` is taken for any second factor. If that level demands more, change the access rule.")));
            }
        }
        if factor != Factor::None {
            let assurance = if factor == Factor::WebAuthn { "phr" } else { "aal2" };
            access.insert("assurance".to_owned(), json!(assurance));
            warnings.push((
                CHANGED,
                format!("It requires MFA of all its users: `access.assurance` is `{assurance}`."),
            ));
        }
        ClientRule { access: (!access.is_empty()).then_some(Value::Object(access)), warnings }
    }
}

fn describe_steps(flow: &Flow) -> Vec<(&'static str, String)> {
    let lost = flow.lost.iter().map(|name| (LOST, name));
    let unknown = flow.unknown.iter().map(|name| (LEFT_OUT, name));
    lost.chain(unknown)
        .map(|(code, name)| (code, format!("The authentication step `{name}` is not imported.")))
        .collect()
}

fn list_default_actions(realm: &Document<'_>) -> BTreeSet<String> {
    let actions = realm
        .list("requiredActions")
        .filter(|one| is_on(one.get("enabled")) && is_on(one.get("defaultAction")));
    actions.map(|action| text::shorten(&member_text(Some(action), "alias"))).collect()
}

const BUILT_IN: &str = "browser";
const ENROLLMENTS: &str = "CONFIGURE_TOTP webauthn-register*";
