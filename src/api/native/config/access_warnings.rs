//! Puts who gains and who loses what by a plan into its warnings.

use std::collections::BTreeMap;

use super::document::path_of;
use crate::domain::effective::preview::{Difference, Preview, Privilege, Tally};
use crate::domain::openid::client::ClientId;

const INCOMPLETE: &str = "This plan is too large to compare the access of everybody. More users may gain or lose access, \
                          also to things that are not listed.";

const CREDENTIALS: &str = "the credentials that a lesser administrator has set";

/// For a client that gets rights, and loses credentials by that.
pub(super) fn describe_revocation(client: &ClientId) -> String {
    format!("{}: {CREDENTIALS} will be revoked", path_of("clients", client.as_str()))
}

/// One warning for each application and role, and one for all permissions with the same numbers.
pub(super) fn describe(preview: &Preview) -> Vec<String> {
    let wording = Wording { is_complete: preview.is_complete };
    let mut warnings = Vec::from_iter((!preview.is_complete).then(|| INCOMPLETE.to_owned()));
    let mut permissions: BTreeMap<_, Vec<&str>> = BTreeMap::new();

    for (privilege, difference) in preview.differences.iter().filter(|(_, one)| one.changes_access()) {
        match privilege {
            Privilege::Administration => {
                warnings.push(format!("{}.", wording.join(difference, "administrator rights")));
            }
            Privilege::Credentials => warnings.push(format!("{}.", wording.join(difference, CREDENTIALS))),
            Privilege::Exemption(policy) => {
                let path = path_of("access_policies", policy.as_str());
                warnings.push(format!("{path}: {}", wording.join(difference, "an exemption")));
            }
            Privilege::Application { id, .. } => {
                warnings.push(format!(
                    "{}: {}",
                    path_of("clients", id.as_str()),
                    wording.join(difference, "access")
                ));
            }
            Privilege::ProvisionedAccount { id, .. } => {
                warnings.push(format!(
                    "{}: {}",
                    path_of("provisioning", id.as_str()),
                    wording.of_accounts(difference)
                ));
            }
            Privilege::Role { on, name } => {
                let object = if on.is_all() {
                    "this role".to_owned()
                } else {
                    format!("this role on `{}`", on.escaped())
                };
                warnings.push(format!(
                    "{}: {}",
                    path_of("roles", name.as_str()),
                    wording.join(difference, &object)
                ));
            }
            Privilege::Permission(name) | Privilege::ResourcePermission(name) => {
                let place =
                    if matches!(privilege, Privilege::Permission(_)) { "" } else { " on some resources" };
                for clause in wording.clauses(difference) {
                    permissions.entry((place, clause)).or_default().push(name.as_str());
                }
            }
        }
    }

    let sentences = permissions
        .iter()
        .map(|((place, clause), names)| format!("{clause} `{}`{place}.", names.join("`, `")));
    warnings.extend(sentences);
    warnings
}

#[derive(Clone, Copy)]
struct Wording {
    is_complete: bool,
}

impl Wording {
    /// Such as "17 users will gain access, and 18 users will lose access".
    fn join(self, difference: &Difference, object: &str) -> String {
        let clauses: Vec<_> =
            self.clauses(difference).iter().map(|clause| format!("{clause} {object}")).collect();
        clauses.join(", and ")
    }

    /// Such as "18 users will be deactivated in the application".
    fn of_accounts(self, difference: &Difference) -> String {
        let sides = [(&difference.lost, "deactivated"), (&difference.gained, "activated")];
        let affected = sides.into_iter().filter(|(tally, _)| tally.count() > 0);
        let clauses: Vec<_> =
            affected.map(|(tally, verb)| format!("{} will be {verb}", self.count(tally))).collect();
        format!("{} in the application", clauses.join(", and "))
    }

    fn clauses(self, difference: &Difference) -> Vec<String> {
        let sides = [
            (&difference.gained, "gain"),
            (&difference.gained_eligibility, "be able to activate"),
            (&difference.lost, "lose"),
            (&difference.lost_eligibility, "no longer be able to activate"),
        ];
        let affected = sides.into_iter().filter(|(tally, _)| tally.count() > 0);
        affected.map(|(tally, verb)| format!("{} will {verb}", self.count(tally))).collect()
    }

    fn count(self, tally: &Tally) -> String {
        let bound = if self.is_complete { "" } else { " or more" };
        let counted = |count: usize, noun: &str| match count {
            0 => None,
            1 if self.is_complete => Some(format!("1 {noun}")),
            _ => Some(format!("{count}{bound} {noun}s")),
        };
        let parts = [counted(tally.users, "user"), counted(tally.services, "service account")];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" and ")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Permission;

    #[test]
    fn permissions_with_the_same_numbers_share_a_warning_and_a_cut_preview_says_so() {
        let lost = |name: &str| {
            let lost = Tally { users: 1, ..Tally::default() };
            (
                Privilege::Permission(Permission::parse(name).unwrap()),
                Difference { lost, ..Difference::default() },
            )
        };
        let mut preview = Preview { differences: [lost("a"), lost("b")].into(), is_complete: true };
        assert_eq!(describe(&preview), ["1 user will lose `a`, `b`."]);

        preview.is_complete = false;
        assert_eq!(describe(&preview), [INCOMPLETE, "1 or more users will lose `a`, `b`."]);
    }
}
