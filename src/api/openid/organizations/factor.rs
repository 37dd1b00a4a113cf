//! The page of factors for a session from an organization's provider, which cannot open the security page of My account. It only
//! adds the factor that the organization or an application requires.

use crate::Answer;
use crate::app::openid::assurance::Assurance;
use crate::app::openid::authorize::Browser;
use crate::domain::organization::{self, members};
use crate::domain::sign_in::{Kind, allows};
use crate::domain::{GroupId, Principal, Rejection};
use crate::openid::factors::Step;
use crate::openid::pages::Question;
use crate::openid::redirect;
use crate::openid::visit::Visit;

/// Whether the user's factors also protect something that this session's provider must not open.
pub(in crate::openid) fn needs_own_sign_in(visit: &Visit<'_>, browser: &Browser) -> Result<bool, Rejection> {
    let (Some(organization), Principal::User(user)) = (browser.confinement, browser.session.principal) else {
        return Ok(false);
    };
    members::has_anything_outside(&visit.view, visit.account, organization, user)
}

pub(in crate::openid) fn ask_for_own_sign_in(visit: &Visit<'_>) -> Answer {
    visit.go_to("sign-in", &[("page", "factors"), ("ui_locales", visit.texts.tag)])
}

/// Offers to add a factor, or leads on if the user has one that is strong enough.
pub(in crate::openid) fn show(visit: &Visit<'_>, browser: &Browser, organization: GroupId) -> Answer {
    let t = visit.texts;
    if needs_own_sign_in(visit, browser)? {
        return ask_for_own_sign_in(visit);
    }

    let application = visit.application.as_ref().and_then(|application| application.url.clone());
    let next = application.unwrap_or_else(|| format!("{}/organizations", visit.me()));
    let found = organization::find(&visit.view, visit.account, organization)?;
    let required = found.map_or_default(|row| row.value.require).max(Assurance::TwoFactors);
    if required <= browser.within_reach {
        return redirect(&next);
    }

    let takes_app = required < Assurance::Passkey && allows(&visit.view, visit.account, Kind::Totp)?;
    let (step, label) =
        if takes_app { (Step::Add, t.add_authenticator) } else { (Step::AddPasskey, t.add_passkey) };
    let page = Question {
        frame: visit.frame(Some(("factors", &[])))?,
        title: t.factors,
        texts: &[t.must_add_factor],
        action: "factors",
        hidden: &[("step", step.name().to_owned())],
        yes: label,
        no: t.cancel,
        back: &next,
    };
    visit.show_own(visit.status(), &page)
}
