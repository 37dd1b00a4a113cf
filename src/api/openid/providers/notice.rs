//! Explains on the sign-in form, or on the page of connected accounts, why a visit to a provider led back there.

use serde::Deserialize;

use super::shown_name;
use crate::Answer;
use crate::domain::federation::{ProviderId, provider};
use crate::http::problem::Problem;
use crate::http::query;
use crate::openid::pending::PendingRequest;
use crate::openid::texts::fill;
use crate::openid::visit::Visit;
use crate::openid::{redirect, with_query};

/// A box above the form.
pub(in crate::openid) struct Notice {
    /// Only errors have one.
    pub(in crate::openid) title: Option<String>,
    pub(in crate::openid) text: String,
    /// The URL of a link "Cancel".
    pub(in crate::openid) cancel: Option<String>,
}

/// The parameter `problem`. Anybody can put it into a link, so it only selects one of our texts.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Setback {
    Failed,
    Refused,
    /// The user has canceled at the provider, or the provider has denied the user.
    Canceled,
    NotRecent,
    Disabled,
    /// Another user has the identity.
    Taken,
    /// The identity is the user's last way to sign in.
    Needed,
    /// The change requires a recent sign-in.
    SignInAgain,
    /// The provider's organization has not invited the user, or has removed her.
    NotMember,
    /// The user must set up MFA after a sign-in without the provider.
    NeedsFactor,
}

#[derive(Default, Deserialize)]
struct Parameters {
    problem: Option<Setback>,
    provider: Option<String>,
}

impl Setback {
    const fn name(self) -> &'static str {
        match self {
            Self::Failed => "failed",
            Self::Refused => "refused",
            Self::Canceled => "canceled",
            Self::NotRecent => "not_recent",
            Self::Disabled => "disabled",
            Self::Taken => "taken",
            Self::Needed => "needed",
            Self::SignInAgain => "sign_in_again",
            Self::NotMember => "not_member",
            Self::NeedsFactor => "needs_factor",
        }
    }

    /// Redirects to a page that explains this.
    pub(super) fn on(self, url: &str, provider: &str) -> Answer {
        redirect(&with_query(url, &[("problem", self.name()), ("provider", provider)]))
    }

    pub(super) fn on_form(self, visit: &Visit<'_>, pending: &PendingRequest, provider: &str) -> Answer {
        self.on(&pending.through(visit, "sign-in"), provider)
    }
}

impl Notice {
    pub(in crate::openid) fn sign_in_again(visit: &Visit<'_>) -> Self {
        Self { title: None, text: visit.texts.sign_in_anew.to_owned(), cancel: None }
    }

    /// The notice that the URL of the page asks for.
    pub(in crate::openid) fn of_url(visit: &Visit<'_>) -> Result<Option<Self>, Problem> {
        let Parameters { problem, provider } =
            query::parse(Some(visit.call.query_text())).unwrap_or_default();
        let (Some(setback), Some(Ok(id))) = (problem, provider.as_deref().map(ProviderId::parse_any)) else {
            return Ok(None);
        };
        let Some(provider) = provider::find(&visit.view, visit.account, &id)? else { return Ok(None) };
        let (t, named) = (visit.texts, [("app", shown_name(visit, &provider.value)?)]);
        let (title, text) = match setback {
            Setback::Failed => (t.provider_failed, t.provider_failed_hint),
            Setback::Refused => (t.provider_failed, t.provider_refused),
            Setback::NotRecent => (t.provider_failed, t.provider_not_recent),
            Setback::Disabled => (t.provider_failed, t.user_disabled),
            Setback::NotMember => (t.no_organization_access, t.ask_for_invitation),
            Setback::NeedsFactor => (t.without_sso, t.must_add_factor),
            Setback::Taken => (t.other_site, t.identity_taken),
            Setback::Needed => (t.other_site, t.identity_needed),
            Setback::Canceled => {
                return Ok(Some(Self { title: None, text: fill(t.provider_canceled, &named), cancel: None }));
            }
            Setback::SignInAgain => return Ok(Some(Self::sign_in_again(visit))),
        };
        Ok(Some(Self { title: Some(fill(title, &named)), text: fill(text, &named), cancel: None }))
    }
}
