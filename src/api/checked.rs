//! The audit records of decisions and searches, the same for `check`, AuthZEN, `explain` and the console.

use super::Api;
use super::call::Call;
use crate::app::Caller;
use crate::domain::audit::Observation;
use crate::domain::binding::Target;
use crate::domain::condition::report;
use crate::domain::decision::Verdict;
use crate::domain::workflow::Steps;
use crate::domain::{Permission, Principal};

/// The event and the target of a question's record.
pub struct Checked {
    event: &'static str,
    target: String,
    detail: String,
}

impl Checked {
    /// `about` is `None` for an unknown name. That may be anything, even a password in the wrong field, so it is not recorded.
    pub fn decision(about: Option<Principal>, permission: &Permission, on: Option<&Target>) -> Self {
        let who = name_subject(about);
        match on {
            Some(on) => Self::new("check.resource", format!("{} {permission} for {who}", on.escaped())),
            None => Self::new("check.permission", format!("{permission} for {who}")),
        }
    }

    pub(super) fn workflow(about: Option<Principal>, steps: &Steps) -> Self {
        Self::new("check.workflow", format!("{} for {}", steps.shown(), name_subject(about)))
    }

    /// Who has a permission by which role. With a resource, it is recorded as a search, which names the resource.
    pub fn holders(permission: &Permission, on: Option<&Target>) -> Self {
        if on.is_some() {
            return Self::subjects(permission, on);
        }
        Self::new("check.who-can", permission.to_string())
    }

    pub(super) fn subjects(permission: &Permission, on: Option<&Target>) -> Self {
        Self::search(format!("subjects {} {permission}", name_place(on)))
    }

    /// `all` is a whole type, such as `record/*`.
    pub fn resources(about: Principal, permission: &Permission, all: &Target) -> Self {
        Self::search(format!("resources {} {permission} for {about}", all.escaped()))
    }

    pub fn actions(about: Principal, on: Option<&Target>) -> Self {
        Self::search(format!("actions {} for {about}", name_place(on)))
    }

    const fn search(target: String) -> Self {
        Self::new("check.search", target)
    }

    const fn new(event: &'static str, target: String) -> Self {
        Self { event, target, detail: String::new() }
    }

    /// Names the failed conditions, whose reports then count the check.
    pub(super) fn with_verdict(self, verdict: &Verdict) -> Self {
        Self { detail: report::describe_failed(verdict), ..self }
    }

    pub(super) fn with_invalid_token(self) -> Self {
        Self { detail: "invalid token".to_owned(), ..self }
    }

    /// The decision is not that of the stored conditions.
    #[must_use]
    pub fn with_draft(self) -> Self {
        Self { detail: "with a draft condition".to_owned(), ..self }
    }

    /// `is_yes`: access was allowed, or something was found.
    pub fn record(self, api: &Api, call: &Call, caller: &Caller, is_yes: bool) {
        let seen = call.seen(caller.actor(), self.event, self.target, is_yes);
        api.app.observe(caller.account(), Observation { detail: self.detail, ..seen });
    }
}

fn name_subject(about: Option<Principal>) -> String {
    about.map_or_else(|| "nobody".to_owned(), |principal| principal.to_string())
}

fn name_place(on: Option<&Target>) -> String {
    on.map_or_else(|| "*".to_owned(), Target::escaped)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::UserId;

    #[test]
    fn no_id_adds_words_to_a_record() {
        let user = Principal::User(UserId::new(uuid::Uuid::from_u128(7)));
        let read = Permission::parse("file:read").unwrap();
        let on = Target::parse("file/a user/1,b").unwrap();

        for (checked, expected) in [
            (Checked::decision(None, &read, None), "check.permission file:read for nobody"),
            (Checked::decision(Some(user), &read, Some(&on)), "check.resource FILE file:read for USER"),
            (Checked::holders(&read, None), "check.who-can file:read"),
            (Checked::holders(&read, Some(&on)), "check.search subjects FILE file:read"),
            (Checked::subjects(&read, None), "check.search subjects * file:read"),
            (Checked::actions(user, Some(&on)), "check.search actions FILE for USER"),
        ] {
            let expected = expected.replace("FILE", "file/a%20user/1%2Cb").replace("USER", &user.to_string());
            assert_eq!(format!("{} {}", checked.event, checked.target), expected);
        }
    }
}
