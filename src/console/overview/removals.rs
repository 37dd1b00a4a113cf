//! The removals that reviewers have decided, and that are not done. They are listed also after their review has closed.

use super::attention::Issue;
use super::counted;
use crate::access_reviews::may_oversee;
use crate::app::read_budget::run_optional;
use crate::domain::access_review::{GrantOwner, RejectedGrant, Reviewed, list_pending_removals};
use crate::http::problem::Problem;
use crate::members::{Names, quoted};
use crate::page::Page;

/// The most removals that get a line of their own.
const LINES: usize = 5;

pub(super) async fn issues(page: &Page<'_>) -> Result<Vec<Issue>, Problem> {
    if !may_oversee(page)? {
        return Ok(Vec::new());
    }

    let (rows, account) = (page.view.clone(), page.account);
    let found = page
        .app
        .scans
        .run(account, move || run_optional(|| list_pending_removals(&rows, account, |_| true)))
        .await?;
    let Some(mut pending) = found.transpose()? else {
        return Ok(vec![summarize("Too many removals to check")]);
    };
    pending.sort_by_key(|grant| grant.review);

    let names = Names::new(page)?;
    let mut issues = pending
        .iter()
        .take(LINES)
        .map(|grant| describe(page, &names, grant))
        .collect::<Result<Vec<_>, _>>()?;
    if pending.len() > LINES {
        let more = counted(pending.len() - LINES, "more removal is", "more removals are");
        issues.push(summarize(&format!("{more} pending")));
    }
    Ok(issues)
}

fn summarize(title: &str) -> Issue {
    Issue {
        tone: "warn",
        icon: "user",
        title: title.to_owned(),
        hint: "Reviewers have rejected this access, and it may still work".to_owned(),
        path: "access-reviews".to_owned(),
        button: "Review",
    }
}

fn describe(page: &Page<'_>, names: &Names<'_>, grant: &RejectedGrant) -> Result<Issue, Problem> {
    let advice = match grant.find_owner(page.view, page.account)? {
        Some(GrantOwner::Directory) => "Remove the member in the directory".to_owned(),
        Some(GrantOwner::Provider) => "Remove the member at the identity provider, and here".to_owned(),
        Some(GrantOwner::Configuration(name)) => {
            format!("Remove it from the files of the configuration {}", quoted(name.as_str()))
        }
        None => "Remove it here".to_owned(),
    };
    let (noun, path) = match &grant.reviewed {
        Reviewed::Group(id) => ("the group ", format!("groups/{id}")),
        Reviewed::Role(name) => ("the role ", format!("roles/{name}")),
        Reviewed::Application(id) | Reviewed::Everyone(id) => ("", format!("applications/{id}?tab=access")),
        Reviewed::Operator => ("", "access-reviews".to_owned()),
    };

    Ok(Issue {
        tone: "warn",
        icon: "user",
        title: format!("{} still has {noun}{}", quoted(&names.of(&grant.holder)?.name), quoted(&grant.name)),
        hint: format!("The review {} has rejected it. {advice}", quoted(grant.review_name.as_str())),
        path,
        button: "Review",
    })
}
