//! What a change of an access rule does besides allowing and denying users, in sentences.

use crate::domain::GroupId;
use crate::domain::openid::access::Access;
use crate::domain::openid::assurance::Assurance;
use crate::domain::openid::options::SharedGroups;
use crate::groups::GroupLink;
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;

const REMEDY: &str = "To prevent this, first set which of a user’s groups it gets.";

/// `None` unless the rule requires more than before.
pub(super) fn describe_assurance(before: &Access, after: &Access) -> Option<String> {
    let (method, factor) = match after.assurance {
        Assurance::Password => return None,
        Assurance::TwoFactors => ("MFA", "a second factor"),
        Assurance::Passkey => ("a passkey", "a passkey"),
    };
    (after.assurance > before.assurance).then(|| {
        format!(
            "Users who signed in without {method} are signed out of the application at once. Those without {factor} \
             must add one at their next sign-in."
        )
    })
}

/// For an application whose groups follow its rule. `None` if it gets the same groups as before.
pub(super) fn describe_groups(
    page: &Page<'_>,
    before: &Access,
    after: &Access,
) -> Result<Option<String>, Problem> {
    let effect = match (SharedGroups::of_rule(before), SharedGroups::of_rule(after)) {
        (SharedGroups::All, SharedGroups::All) => return Ok(None),
        (SharedGroups::Only(_), SharedGroups::All) => {
            "will get all groups of a user, because its rule will name none".to_owned()
        }
        (SharedGroups::All, SharedGroups::Only(groups)) => format!(
            "gets all groups of a user now, and will get only {}. Users lose the rights that it grants by other groups",
            join_names(page, &groups)?
        ),
        (SharedGroups::Only(old), SharedGroups::Only(new)) => {
            let mut parts = Vec::new();
            for (verb, from, without) in [("also", &new, &old), ("no longer", &old, &new)] {
                let groups: Vec<_> = from.iter().copied().filter(|id| !without.contains(id)).collect();
                if !groups.is_empty() {
                    parts.push(format!("will {verb} get the group {}", join_names(page, &groups)?));
                }
            }
            if parts.is_empty() {
                return Ok(None);
            }
            parts.join(", and ")
        }
    };
    Ok(Some(format!("The application {effect}. {REMEDY}")))
}

fn join_names(page: &Page<'_>, groups: &[GroupId]) -> Result<String, Problem> {
    let names = groups.iter().map(|id| GroupLink::new(page, *id).map(|link| quoted(&link.name)));
    Ok(names.collect::<Result<Vec<_>, _>>()?.join(", "))
}
