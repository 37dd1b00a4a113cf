//! The policies that refer to an application, a group or a network, for the pages of those.

use askama::Template;
use askama::filters::HtmlSafe;

use super::{PolicyLine, sentence};
use crate::domain::GroupId;
use crate::domain::access_policy::{self, AccessPolicy, NetworkName, Target};
use crate::domain::authority::permission;
use crate::domain::openid::access;
use crate::domain::openid::client::Client;
use crate::http::problem::Problem;
use crate::page::Page;

/// The constructors return `None` if there are no such policies, or the user may not read them.
#[derive(Template)]
#[template(path = "policy_panel.html", config = "pages/askama.toml")]
pub(crate) struct PolicyPanel {
    about: &'static str,
    lines: Vec<PolicyLine>,
    test_url: Option<String>,
}

impl HtmlSafe for PolicyPanel {}

impl PolicyPanel {
    pub(crate) fn of_application(page: &Page<'_>, client: &Client) -> Result<Option<Self>, Problem> {
        let audience = (&client.id, client.default_resource.as_slice());
        let guarding = access::list_guarding(page.view, page.account, audience)?;
        let policies =
            select(page, |policy| guarding.iter().any(|id| policy.covers(Target::Application(id))))?;

        let test_url = format!("/console/{}/policy-test?target=only&application={}", page.account, client.id);
        Self::new(page, "A sign-in must also satisfy each that is enforced", &policies, Some(test_url))
    }

    pub(crate) fn of_group(page: &Page<'_>, group: GroupId) -> Result<Option<Self>, Problem> {
        let policies = select(page, |policy| policy.except_groups.contains(&group))?;
        Self::new(page, "The members of this group are exempt from these", &policies, None)
    }

    pub(super) fn of_network(page: &Page<'_>, name: &NetworkName) -> Result<Option<Self>, Problem> {
        let policies = select(page, |policy| policy.names_network(name))?;
        Self::new(page, "While these use the network, it cannot be deleted", &policies, None)
    }

    fn new(
        page: &Page<'_>,
        about: &'static str,
        policies: &[AccessPolicy],
        test_url: Option<String>,
    ) -> Result<Option<Self>, Problem> {
        let lines = policies.iter().map(|policy| PolicyLine::new(page, policy)).collect::<Result<_, _>>()?;
        Ok((!policies.is_empty()).then_some(Self { about, lines, test_url }))
    }
}

/// Such as `the access policies a and b`.
pub(crate) fn name_policies(
    page: &Page<'_>,
    is_meant: impl Fn(&AccessPolicy) -> bool,
) -> Result<Option<String>, Problem> {
    let names: Vec<String> = select(page, is_meant)?.iter().map(|policy| policy.name.to_string()).collect();
    let noun = if names.len() == 1 { "policy" } else { "policies" };
    Ok((!names.is_empty()).then(|| format!("the access {noun} {}", sentence::join(&names, names.len()))))
}

fn select(page: &Page<'_>, is_meant: impl Fn(&AccessPolicy) -> bool) -> Result<Vec<AccessPolicy>, Problem> {
    if !page.holds(permission::READ_SETTINGS)? {
        return Ok(Vec::new());
    }
    Ok(access_policy::list(page.view, page.account)?
        .into_iter()
        .map(|row| row.value)
        .filter(is_meant)
        .collect())
}
