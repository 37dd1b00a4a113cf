//! The app passwords of a user: lists and revokes them. Only the user creates them.

use super::{About, tab_of};
use crate::api::Answer;
use crate::api::native::app_passwords::{Pause, revocation};
use crate::domain::Action;
use crate::domain::ldap::LdapCommand;
use crate::domain::ldap::app_password::{self, AppPassword};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct AppPasswordRow {
    pub(super) password: AppPassword,
    pub(super) created: Moment,
    /// Why it does not work now.
    pub(super) pause: Option<&'static str>,
    pub(super) may_revoke: bool,
}

impl AppPasswordRow {
    pub(super) fn list(about: &About<'_>) -> Result<Vec<Self>, Problem> {
        let user = about.user.id;
        let mut rows = Vec::new();
        for password in app_password::list(about.permit.rows(), about.permit.account(), user)? {
            let revoke =
                LdapCommand::RevokeAppPassword { user, client: password.client.clone(), id: password.id };
            let may_revoke = about.may(&Action::Ldap(revoke))?;
            let pause = Pause::of(about.permit.rows(), about.permit.account(), user, &password, about.now)?
                .map(explain);
            rows.push(Self { created: about.moment(password.created_at), pause, may_revoke, password });
        }
        Ok(rows)
    }
}

const fn explain(pause: Pause) -> &'static str {
    match pause {
        Pause::MfaRequired => "it was created without MFA, which this user now needs",
        Pause::AssuranceTooLow(_) => {
            "the application requires a stronger sign-in than the one that created it"
        }
        Pause::AccessDenied => "the user has no access to the application",
        Pause::ApplicationDisabled => "the application is disabled",
        Pause::ProviderSignInRequired => "the user has not signed in at their identity provider for 30 days",
    }
}

pub(super) async fn ask_to_revoke(page: &Page<'_>) -> Answer {
    let (user, id) = (About::to_change(page)?.user.id, page.call.parameter("app_password"));
    revocation(page.view, page.account, user, id)?;
    let frame = Frame::new(page, Section::Users, "Revoke this app password?")?;
    let text = "The device or program that uses it can no longer sign in. The user can create a new one in My account.";
    let same = by_api(&frame, "DELETE", &format!("users/{user}/app-passwords/{id}"));
    ask_first(page, frame, text, "Revoke app password", tab_of(page, user, "security"), same)
}

pub(super) async fn revoke(page: &Page<'_>) -> Answer {
    let user = About::to_change(page)?.user.id;
    page.execute(revocation(&page.rows()?, page.account, user, page.call.parameter("app_password"))?).await?;
    page.done(&tab_of(page, user, "security"), "The app password was revoked.", None)
}
