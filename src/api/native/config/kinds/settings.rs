//! The sections `settings` and `openid`. Only the listed keys count, so that several configurations can share them.

use serde_json::{Value, json};

use crate::domain::authority::{Caller, permission};
use crate::domain::configuration::Draft;
use crate::domain::delegation::DelegationCommand;
use crate::domain::openid::OpenIdCommand;
use crate::domain::openid::settings::{self as openid_settings, OpenIdSettings};
use crate::domain::{AccountId, Action, Rejection};
use crate::http::problem::Problem;
use crate::native::config::entry::{
    Entry, Fields, Item, as_set, into_fields, member, parse, patch, remove_defaults, without,
};
use crate::native::config::kind::{Kind, Scope, Section, Steps};
use crate::native::config::schema::Schema;
use crate::native::{openid, openid_changes, openid_json, passwords, settings};

pub(super) struct Settings;
pub(super) struct OpenId;

impl Kind for Settings {
    fn section(&self) -> Section {
        Section {
            name: "settings",
            about: "The settings of the account. Absent ones stay as they are; `null` restores a default.",
            is_single: true,
            permissions: &[permission::READ_SETTINGS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<settings::SettingsPatch>().without(&["confirm", "confirm_retention"])
    }

    fn optional_keys(&self) -> Vec<String> {
        self.schema().field_names().into_iter().map(str::to_owned).collect()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        // The cluster's own account has no settings, so it shows the defaults.
        let defaults = json!(settings::view(scope.rows, AccountId::CLUSTER)?);
        let mut entry = Entry::new("", None, json!(settings::view(scope.rows, scope.account)?), &defaults);
        if let Some(Value::Object(policy)) =
            entry.exported.get_mut("passwords").and_then(|rule| rule.get_mut("own"))
        {
            remove_defaults(policy, &json!(passwords::Policy::default()));
        }
        Ok(vec![entry])
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let actions = |fields: &Fields| {
            // The plan has a warning instead.
            let mut confirmed = fields.clone();
            confirmed.insert("confirm".to_owned(), true.into());
            parse::<settings::SettingsPatch>(&confirmed)?.actions(scope.rows, scope.account)
        };
        let changed = changed_keys(self, scope, item, actions(item.fields)?)?;
        if changed.is_empty() {
            return Ok(Steps::default());
        }
        let roles = changed.get("registration").and_then(|rule| as_set(member(rule, "roles")));
        roles.into_iter().flatten().try_for_each(|name| scope.role(name, "registration.roles").map(drop))?;
        let strict = Action::Delegation(DelegationCommand::SetStrict(true));
        let (restrictions, actions) = actions(&changed)?.into_iter().partition(|action| *action == strict);
        let mut steps = Steps { actions, restrictions, ..Steps::default() };
        if changed.get("second_factor").is_some_and(|rule| member(rule, "required") == true) {
            steps
                .warnings
                .push("users who require MFA cannot sign in through `/iam/v1` and `/api/v1`".to_owned());
        }
        if let Some(rule) = changed.get("retention")
            && let Some(stored) = item.stored.and_then(|entry| entry.fields.get("retention"))
            && ["acts_for_s", "checks"]
                .iter()
                .any(|key| member(rule, key).as_u64() < member(stored, key).as_u64())
        {
            let warning = "a shorter retention is announced to all administrators, and applies after 7 days if a holder of `*` has set or confirmed it";
            steps.warnings.push(warning.to_owned());
        }
        Ok(steps)
    }
}

impl Kind for OpenId {
    fn section(&self) -> Section {
        Section {
            name: "openid",
            about: "The OIDC settings and the branding. Absent ones stay as they are; `null` restores a default.",
            is_single: true,
            permissions: &[permission::READ_CLIENTS],
        }
    }

    fn schema(&self) -> Schema {
        Schema::of::<openid::SettingsPatch>()
    }

    fn optional_keys(&self) -> Vec<String> {
        self.schema().without(&["mcp"]).field_names().into_iter().map(str::to_owned).collect()
    }

    fn read(&self, scope: Scope<'_>) -> Result<Vec<Entry>, Problem> {
        let theme = crate::domain::openid::theme::of_account(scope.rows, scope.account)?;
        let shown = into_fields(openid_json(openid_settings::with_logo(scope.rows, scope.account)?, theme));
        // `mcp` is short for three other settings.
        Ok(vec![Entry::new(
            "",
            None,
            without(shown, &["mcp"]).into(),
            &openid_json(OpenIdSettings::default(), None),
        )])
    }

    fn write(&self, scope: Scope<'_>, item: Item<'_>) -> Result<Steps, Problem> {
        let actions = |fields: Fields| {
            let changes = openid_changes(&Value::from(fields))?;
            Ok::<_, Problem>(vec![Action::OpenId(OpenIdCommand::ChangeSettings(changes))])
        };
        let (mut listed, defaults) = (item.fields.clone(), openid_json(OpenIdSettings::default(), None));
        for (name, value) in listed.iter_mut().filter(|(_, value)| value.is_null()) {
            value.clone_from(member(&defaults, name));
        }
        let changed = changed_keys(self, scope, item, actions(listed)?)?;
        Ok(if changed.is_empty() { Steps::default() } else { actions(changed)?.into() })
    }
}

/// The settings that these actions really change. Sending the others again could require permissions, or restart a grace period.
fn changed_keys(
    kind: &dyn Kind,
    scope: Scope<'_>,
    item: Item<'_>,
    actions: Vec<Action>,
) -> Result<Fields, Problem> {
    let (mut draft, _) = Draft::of(scope.rows, (scope.account, &Caller::System, None), scope.now, actions)?;
    let after = kind.read(Scope { rows: &draft.rows(scope.rows), ..scope })?;
    let (old, new) = item.stored.zip(after.first()).ok_or(Rejection::Damaged)?;
    Ok(patch(&old.fields, &new.fields))
}
