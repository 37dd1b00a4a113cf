//! "Who can sign in" in the form for a new application: its first access rule.

use conclave_cluster::state::View;
use serde_json::{Value, json};

use crate::api::native::references;
use crate::controls::Input::{Choice, Groups};
use crate::controls::{Field, ON, Rejected, Values, entries, field_error};
use crate::http::problem::Problem;
use crate::http::query::split_off;
use crate::page::Page;

pub(super) const ALLOW: Field = Field::new(
    "allow",
    "Who can sign in",
    Choice(&[(EVERYONE, "Everyone"), (GROUPS, "Selected groups"), (ME, "Only me, for now")]),
    "You can assign groups, roles and users later, on the tab Access.",
);
pub(super) const ALLOWED_GROUPS: Field = Field::new("groups", "Groups", Groups, "").only(GROUPS);

const EVERYONE: &str = "everyone";
const GROUPS: &str = "groups";
const ME: &str = "me";

/// Whether the protocol of an application can do without an access rule.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Rule {
    /// Without a rule, OIDC allows everyone.
    Optional,
    /// SAML, forward auth and LDAP. The form suggests allowing only the creator.
    Required,
}

impl Rule {
    pub(super) const fn default_choice(self) -> &'static str {
        match self {
            Self::Optional => EVERYONE,
            Self::Required => ME,
        }
    }

    /// The submitted form. That of earlier releases has no choice, and at most a switch for everyone.
    pub(super) fn read_form(self, page: &Page<'_>, fields: &[Field]) -> Result<Values, Problem> {
        let form = page.call.form_text()?;
        let mut typed = Values::typed(fields, form);
        if typed.text(ALLOW.name).is_empty() {
            let is_open = split_off(form, EVERYONE).0 == [ON];
            typed.set(ALLOW.name, if is_open { EVERYONE } else { self.default_choice() });
        }
        Ok(typed)
    }

    /// The member `access` of the new client, if it needs one.
    pub(super) fn parse(
        self,
        page: &Page<'_>,
        rows: &View,
        typed: &Values,
    ) -> Result<Option<Value>, Rejected> {
        match typed.text(ALLOW.name) {
            EVERYONE => Ok((self == Self::Required).then(|| json!({"everyone": true}))),
            GROUPS => Ok(Some(json!({"groups": resolve_groups(page, rows, typed)?}))),
            ME => Ok(Some(json!({"users": [page.caller.principal().id()]}))),
            _ => Err(typed.invalid(ALLOW.name, "Select one of these.")),
        }
    }
}

pub(super) fn is_field(field: &Field) -> bool {
    [ALLOW.name, ALLOWED_GROUPS.name].contains(&field.name)
}

pub(super) fn names_groups(typed: &Values) -> bool {
    typed.text(ALLOW.name) == GROUPS
}

fn resolve_groups(page: &Page<'_>, rows: &View, typed: &Values) -> Result<Vec<String>, Rejected> {
    let texts: Vec<String> = entries(typed.text(ALLOWED_GROUPS.name)).map(str::to_owned).collect();
    if texts.is_empty() {
        return Err(typed.invalid(ALLOWED_GROUPS.name, "Select at least one group."));
    }

    let groups = references::initial_groups(rows, page.account, &texts)
        .map_err(|problem| typed.invalid(ALLOWED_GROUPS.name, field_error(&problem)))?;
    Ok(groups.iter().map(ToString::to_string).collect())
}
