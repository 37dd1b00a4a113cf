//! Works out what one authentication flow demands of a user who has only a password.
//!
//! That is the user to ask about, because whoever has a second factor is asked for it here anyway.

use std::collections::{BTreeMap, BTreeSet};

use serde::Deserialize;

use super::{Document, MASTER, Settings, is_own_client, or_default};
use crate::unread::lists;
use crate::{Error, text};

/// The result of a flow for each combination of the roles that it tests.
#[derive(Default)]
pub(super) struct Flow {
    /// Named as in [`crate::User::roles`].
    roles: Vec<String>,
    /// Bit N of the index stands for role N.
    demands: Vec<Demand>,
    /// The steps and conditions that are not understood.
    pub(super) unknown: BTreeSet<String>,
    /// Those that are passed over, although they stop some sign-ins.
    pub(super) lost: BTreeSet<String>,
}

/// The easier demand is the lesser.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Demand {
    pub(super) verdict: Verdict,
    pub(super) factor: Factor,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Verdict {
    #[default]
    Admitted,
    Unknown,
    Denied,
}

#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Factor {
    #[default]
    None,
    Any,
    WebAuthn,
}

/// The flows of a realm and their configurations, both by alias.
pub(super) struct Definitions {
    pub(super) flows: BTreeMap<String, Definition>,
    configs: BTreeMap<String, Definition>,
    clients: BTreeSet<String>,
    realm: String,
}

#[derive(Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(super) struct Definition {
    pub(super) id: Option<String>,
    alias: Option<String>,
    #[serde(deserialize_with = "or_default")]
    authentication_executions: Vec<Execution>,
    #[serde(deserialize_with = "or_default")]
    config: Settings,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct Execution {
    authenticator: Option<String>,
    authenticator_config: Option<String>,
    flow_alias: Option<String>,
    requirement: Option<String>,
}

enum Step {
    /// `None` if a password does not get past it, as with the cookie.
    Authenticator(Option<Demand>),
    Subflow(Subflow),
}

#[derive(Default)]
struct Subflow {
    conditions: Vec<Condition>,
    required: Vec<Step>,
    conditional: Vec<Self>,
    alternatives: Vec<Step>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    Role {
        index: usize,
        is_held: bool,
    },
    /// The user has the credentials for the subflow.
    Configured,
    Constant(bool),
    Unknown,
}

impl Flow {
    /// For a flow that the file does not have.
    pub(super) fn missing() -> Self {
        Self { demands: vec![UNKNOWN], ..Self::default() }
    }

    pub(super) fn find_demand(&self, holds: impl Fn(&String) -> bool) -> Demand {
        let held = self.roles.iter().enumerate().filter(|(_, role)| holds(role));
        let combination: usize = held.map(|(index, _)| 1_usize << index).sum();
        self.demands.get(combination).copied().unwrap_or_default()
    }

    pub(super) fn has(&self, verdict: Verdict) -> bool {
        self.demands.iter().any(|demand| demand.verdict == verdict)
    }

    pub(super) fn find_strongest_factor(&self) -> Factor {
        let possible = self.demands.iter().filter(|demand| demand.verdict != Verdict::Denied);
        possible.map(|demand| demand.factor).max().unwrap_or_default()
    }

    /// `Some` if the flow denies exactly those who have none of these roles.
    pub(super) fn find_admitting_roles(&self) -> Option<Vec<&str>> {
        let passes = |held: usize| self.demands.get(held).is_some_and(|one| one.verdict != Verdict::Denied);
        let admitting: Vec<_> =
            self.roles.iter().enumerate().filter(|(index, _)| passes(1_usize << *index)).collect();
        let mask: usize = admitting.iter().map(|(index, _)| 1_usize << *index).sum();

        let is_exact = mask != 0 && (0..self.demands.len()).all(|held| passes(held) == (held & mask != 0));
        is_exact.then(|| admitting.into_iter().map(|(_, role)| role.as_str()).collect())
    }
}

impl Definitions {
    pub(super) fn read(realm: &Document<'_>) -> Result<Self, Error> {
        let by_alias = |member: &str| -> Result<BTreeMap<String, Definition>, Error> {
            let all = realm.list(member).take(MAX_DEFINITIONS);
            all.map(|json| json.parse::<Definition>().map(|one| (one.alias.clone().unwrap_or_default(), one)))
                .collect()
        };
        let clients = realm.list("clients").filter_map(|client| client.get("clientId")?.string());

        Ok(Self {
            flows: by_alias("authenticationFlows")?,
            configs: by_alias("authenticatorConfig")?,
            clients: clients.map(String::from).collect(),
            realm: realm.name.clone(),
        })
    }

    pub(super) fn analyze(&self, alias: &str) -> Flow {
        let mut flow = Flow::default();
        let mut budget = MAX_STEPS;
        let Some(top) = self.build(alias, &mut flow, &mut budget) else { return Flow::missing() };

        let combinations = 1_usize << flow.roles.len();
        flow.demands = (0..combinations).map(|held| top.run(held).unwrap_or(UNKNOWN)).collect();
        flow
    }

    /// `None` if a subflow is missing, or if there are too many steps, as in a cycle.
    fn build(&self, alias: &str, flow: &mut Flow, budget: &mut usize) -> Option<Subflow> {
        let mut subflow = Subflow::default();
        for execution in &self.flows.get(alias)?.authentication_executions {
            *budget = budget.checked_sub(1)?;
            let requirement = execution.requirement.as_deref().unwrap_or_default();
            let name = execution.authenticator.as_deref().unwrap_or_default();
            // Before version 8, an optional step applied to those who had its credential.
            if ["DISABLED", "OPTIONAL"].contains(&requirement) {
                continue;
            }
            if name.starts_with("conditional-") {
                let config =
                    execution.authenticator_config.as_ref().and_then(|alias| self.configs.get(alias));
                let condition = self.read_condition(name, config.map(|one| &one.config), flow);
                flow.unknown.extend(condition.is_none().then(|| text::shorten(name)));
                subflow.conditions.push(condition.unwrap_or(Condition::Unknown));
                continue;
            }

            let step = match &execution.flow_alias {
                Some(alias) => Step::Subflow(self.build(alias, flow, budget)?),
                None => Step::Authenticator(read_authenticator(name, flow)),
            };
            match (requirement, step) {
                ("CONDITIONAL", Step::Subflow(inner)) => subflow.conditional.push(inner),
                ("ALTERNATIVE", step) => subflow.alternatives.push(step),
                (_, step) => subflow.required.push(step),
            }
        }
        Some(subflow)
    }

    fn read_condition(&self, name: &str, config: Option<&Settings>, flow: &mut Flow) -> Option<Condition> {
        let setting = |key: &str| config?.text(key).filter(|value| value.len() <= MAX_SETTING_BYTES);
        match name {
            "conditional-user-configured" => Some(Condition::Configured),
            "conditional-credential" => {
                let names_password = setting("credentials")?.split("##").any(|kind| kind == "password");
                Some(Condition::Constant(names_password == config?.is_on("included")))
            }
            "conditional-level-of-authentication" => {
                let is_step_up = setting("loa-condition-level")?.parse::<u32>().ok()? > 1;
                flow.lost.extend(is_step_up.then(|| name.to_owned()));
                Some(Condition::Constant(!is_step_up))
            }
            "conditional-user-role" => {
                let role = self.find_role(setting("condUserRole")?)?;
                if !flow.roles.contains(&role) && flow.roles.len() < MAX_ROLES {
                    flow.roles.push(role.clone());
                }
                let index = flow.roles.iter().position(|other| *other == role)?;
                Some(Condition::Role { index, is_held: !config?.is_on("negate") })
            }
            _ => None,
        }
    }

    /// A condition names a client's role as `CLIENT.ROLE`. `None` for a role that is not imported.
    fn find_role(&self, name: &str) -> Option<String> {
        let mut splits =
            name.rmatch_indices('.').filter_map(|(at, _)| name.get(..at).zip(name.get(at + 1..)));
        let is_own = |client: &str| is_own_client(&self.realm, client);
        if let Some((client, role)) =
            splits.find(|&(client, _)| self.clients.contains(client) || is_own(client))
        {
            return (!is_own(client)).then(|| format!("{client}:{role}"));
        }

        let is_left_out = lists("default-roles-* offline_access uma_authorization", name)
            || (self.realm == MASTER && lists("admin create-realm", name))
            || name.split_once(':').is_some_and(|(client, _)| self.clients.contains(client));
        (!is_left_out).then(|| name.to_owned())
    }
}

impl Step {
    fn run(&self, held: usize) -> Option<Demand> {
        match self {
            Self::Authenticator(demand) => *demand,
            Self::Subflow(subflow) => subflow.run(held),
        }
    }
}

impl Subflow {
    /// `None` if a password does not get past it.
    fn run(&self, held: usize) -> Option<Demand> {
        // Keycloak ignores alternatives beside required steps.
        if self.required.is_empty() && self.conditional.is_empty() {
            return self.alternatives.iter().filter_map(|step| step.run(held)).min();
        }

        let mut demands: Vec<Demand> =
            self.required.iter().map(|step| step.run(held)).collect::<Option<_>>()?;
        for inner in self.conditional.iter().filter(|inner| inner.may_apply(held)) {
            let demand = inner.run(held);
            let is_factor =
                demand.is_some_and(|one| one.verdict == Verdict::Admitted && one.factor != Factor::None);
            if inner.conditions.contains(&Condition::Configured) && (is_factor || demand.is_none()) {
                continue;
            }

            // To ask everybody for a further factor is safe whatever the condition means.
            let is_safe = is_factor && !self.required.is_empty();
            let is_unknown = inner.conditions.contains(&Condition::Unknown) && !is_safe;
            let demand = demand?;
            demands.push(if is_unknown { Demand { verdict: Verdict::Unknown, ..demand } } else { demand });
        }

        demands.into_iter().reduce(|one, other| Demand {
            verdict: one.verdict.max(other.verdict),
            factor: one.factor.max(other.factor),
        })
    }

    fn may_apply(&self, held: usize) -> bool {
        self.conditions.iter().all(|condition| match *condition {
            Condition::Role { index, is_held } => (held & (1_usize << index) != 0) == is_held,
            Condition::Constant(is_met) => is_met,
            Condition::Configured | Condition::Unknown => true,
        })
    }
}

fn read_authenticator(name: &str, flow: &mut Flow) -> Option<Demand> {
    let factor = match name {
        "auth-cookie" | "identity-provider-redirector" | "organization" => return None,
        "auth-username-password-form"
        | "auth-username-form"
        | "auth-password-form"
        | "allow-access-authenticator" => Factor::None,
        "auth-otp-form" | "auth-conditional-otp-form" | "auth-recovery-authn-code-form" => Factor::Any,
        "webauthn-authenticator" | "webauthn-authenticator-passwordless" => Factor::WebAuthn,
        "deny-access-authenticator" => {
            return Some(Demand { verdict: Verdict::Denied, factor: Factor::None });
        }
        "user-session-limits" => {
            flow.lost.insert(name.to_owned());
            Factor::None
        }
        _ => {
            flow.unknown.insert(text::shorten(name));
            return Some(UNKNOWN);
        }
    };
    Some(Demand { verdict: Verdict::Admitted, factor })
}

const UNKNOWN: Demand = Demand { verdict: Verdict::Unknown, factor: Factor::None };
// What exceeds one of these limits is not understood.
const MAX_DEFINITIONS: usize = 2_000;
const MAX_STEPS: usize = 100;
const MAX_ROLES: usize = 8;
const MAX_SETTING_BYTES: usize = 512;
