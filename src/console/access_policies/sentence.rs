//! Describes a policy in one sentence, with the names that the signed-in user may read.

use super::Named;
use crate::controls::duration;
use crate::domain::access_policy::{AccessPolicy, Applications, Requirement};
use crate::domain::authority::permission;
use crate::domain::openid::client::{self, ClientId};
use crate::domain::{GroupId, Lifetime, group};
use crate::http::problem::Problem;
use crate::page::Page;

/// A longer list ends with a count.
const MAX_NAMES: usize = 4;

pub(super) fn describe(page: &Page<'_>, policy: &AccessPolicy) -> Result<String, Problem> {
    if policy.covers_nothing() {
        return Ok("No effect: it covers no application.".to_owned());
    }

    let mut targets = Vec::new();
    if policy.administration {
        targets.push("administration".to_owned());
    }
    if policy.applications == Applications::All {
        targets.push("all applications".to_owned());
    }
    let target_count = targets.len() + policy.applications.listed().count();
    for id in policy.applications.listed().take(MAX_NAMES) {
        targets.push(isolate(name_application(page, id)?.name));
    }

    let mut groups = Vec::new();
    for id in policy.except_groups.iter().take(MAX_NAMES) {
        groups.push(isolate(name_group(page, *id)?.name));
    }

    let rule = describe_rule(policy, &join(&targets, target_count));
    Ok(if groups.is_empty() {
        format!("{rule}.")
    } else {
        format!("{rule}, except for members of {}.", join(&groups, policy.except_groups.len()))
    })
}

pub(super) fn name_application(page: &Page<'_>, id: &ClientId) -> Result<Named, Problem> {
    if page.holds(permission::READ_CLIENTS)?
        && let Some(row) = client::find(page.view, page.account, id)?
    {
        let url = format!("/console/{}/applications/{id}?tab=access", page.account);
        return Ok(Named { name: row.value.name.to_string(), page: Some(url) });
    }
    Ok(Named::plain(id.as_str()))
}

pub(super) fn name_group(page: &Page<'_>, id: GroupId) -> Result<Named, Problem> {
    if page.holds(permission::READ_GROUPS)?
        && let Some(row) = group::find(page.view, page.account, id)?
    {
        let url = format!("/console/{}/groups/{id}", page.account);
        return Ok(Named { name: row.value.name.to_string(), page: Some(url) });
    }
    Ok(Named { name: format!("group {id}"), page: None })
}

pub(super) fn name_networks(names: &[String]) -> String {
    let noun = if names.len() == 1 { "network" } else { "networks" };
    format!("the {noun} {}", join(names, names.len()))
}

/// Such as `a, b and c`. `first` are at least the first [`MAX_NAMES`] of `count` names.
pub(super) fn join(first: &[String], count: usize) -> String {
    let mut names = first.to_vec();
    if count > MAX_NAMES {
        names.truncate(MAX_NAMES - 1);
        let more = count - names.len();
        names.push(format!("{more} more"));
    }

    let last = names.pop().unwrap_or_default();
    if names.is_empty() { last } else { format!("{} and {last}", names.join(", ")) }
}

fn describe_rule(policy: &AccessPolicy, targets: &str) -> String {
    let networks: Vec<String> = policy.networks().map(ToString::to_string).collect();
    let place =
        if networks.is_empty() { String::new() } else { format!(" outside {}", name_networks(&networks)) };

    let factor = match policy.require {
        Some(Requirement::Deny) => return format!("Deny access to {targets}{place}"),
        Some(Requirement::TwoFactors) => Some("MFA".to_owned()),
        Some(Requirement::Passkey) => Some("a passkey".to_owned()),
        None => None,
    };
    let needs: Vec<String> = factor.into_iter().chain(policy.max_age.map(describe_age)).collect();
    format!("Require {} for {targets}{place}", needs.join(" and "))
}

fn describe_age(age: Lifetime) -> String {
    format!("a sign-in every {}", duration::format(age.seconds()).trim_start_matches("1 "))
}

/// Keeps the direction of a name from changing the sentence.
fn isolate(name: String) -> String {
    if name.is_ascii() { name } else { format!("\u{2068}{name}\u{2069}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_list_ends_with_a_count() {
        let names = ["a", "b", "c", "d"].map(str::to_owned);
        assert_eq!(join(&names[..1], 1), "a");
        assert_eq!(join(&names, 4), "a, b, c and d");
        assert_eq!(join(&names, 50), "a, b, c and 47 more");
    }
}
