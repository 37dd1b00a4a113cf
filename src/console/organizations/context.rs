//! The organization in the path, for a caller who may read or administer it.

use askama::Template;
use conclave_cluster::state::View;
use warp::reply::Response;

use super::texts::{ENGLISH, Texts};
use super::view::Tab;
use super::way_back;
use crate::api::call::Call;
use crate::api::openid::texts::fill;
use crate::api::openid::{redirect, with_query};
use crate::api::{Answer, Api};
use crate::app::{Done, Failure};
use crate::controls::field_error;
use crate::domain::authority::permission;
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::{self, Change, Organization, authority, members};
use crate::domain::{AccountId, GroupId, Principal, Rejection, Stored};
use crate::http::problem::Problem;
use crate::me;
use crate::page::Page;

pub(super) struct Context<'p> {
    pub(super) page: &'p Page<'p>,
    /// See [`Page::rows`].
    pub(super) rows: View,
    pub(super) account: AccountId,
    pub(super) organization: Organization,
    /// The revision of the organization's row.
    pub(super) revision: u64,
    pub(super) surface: Surface,
    pub(super) t: &'static Texts,
    pub(super) frame: Frame,
    /// The URL and the name of the application that has linked here.
    pub(super) way_back: Option<(String, String)>,
}

/// What every template needs.
pub(super) struct Frame {
    pub(super) t: &'static Texts,
    /// The URL of the organization.
    pub(super) base: String,
    /// The idempotency key of the forms.
    pub(super) once: String,
    pub(super) may_write: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Surface {
    Console,
    /// Beside My account.
    Customer,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Need {
    Read,
    Write,
}

/// What an administrator's session lacks, and the links that get it.
#[derive(Template)]
#[template(path = "obstacle.html", config = "organizations/pages/askama.toml")]
struct Obstacle {
    title: String,
    text: &'static str,
    links: Vec<(String, &'static str)>,
}

impl Surface {
    pub(super) fn of(call: &Call) -> Self {
        if call.route.contains(" /console/") { Self::Console } else { Self::Customer }
    }

    pub(super) fn list_url(self, account: AccountId) -> String {
        match self {
            Self::Console => format!("/console/{account}/organizations"),
            Self::Customer => format!("/me/{account}/organizations"),
        }
    }

    pub(super) fn translate(self, api: &Api, call: &Call, problem: Problem) -> Problem {
        match self {
            Self::Console => problem,
            Self::Customer => me::error::in_language(api, call, problem),
        }
    }
}

impl<'p> Context<'p> {
    /// The inner error is the response for a member who cannot administer the organization now. For a stranger, it does not exist.
    pub(super) async fn open(page: &'p Page<'p>, need: Need) -> Result<Result<Self, Response>, Problem> {
        let (account, surface) = (page.account, Surface::of(page.call));
        if surface == Surface::Console {
            page.require(if need == Need::Read {
                permission::READ_ORGANIZATIONS
            } else {
                permission::WRITE_ORGANIZATIONS
            })?;
        }

        let rows = page.rows()?;
        let found = organization::resolve(&rows, account, page.call.parameter("organization"))?;
        let Stored { revision, value: organization } = found.ok_or_else(missing)?;

        let caller = page.caller.look_up(page.view, page.now())?;
        let writing = authority::may_administer(page.view, account, &caller, organization.id);
        let frame = Frame {
            t: &ENGLISH,
            base: format!("{}/{}", surface.list_url(account), organization.slug),
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            may_write: writing.is_ok(),
        };
        let standing = match need {
            Need::Read => authority::may_read(page.view, account, &caller, organization.id),
            Need::Write => writing,
        };

        let way_back = if surface == Surface::Customer { way_back::find(page).await? } else { None };
        let context =
            Self { page, rows, account, organization, revision, surface, t: frame.t, frame, way_back };
        match standing {
            Ok(_) => Ok(Ok(context)),
            Err(rejection) => context.deny(rejection).map(Err),
        }
    }

    pub(super) const fn id(&self) -> GroupId {
        self.organization.id
    }

    pub(super) fn is_console(&self) -> bool {
        self.surface == Surface::Console
    }

    /// Runs the change. The inner error says what its form must correct.
    pub(super) async fn change(&self, change: Change) -> Result<Result<Done, String>, Problem> {
        match self.page.submit(&self.page.request()?, change.to(self.id())).await {
            Ok(done) => Ok(Ok(done)),
            Err(failure) => self.explain(failure).map(Err),
        }
    }

    /// The sentence for a failure that the user can correct. Any other is a problem.
    pub(super) fn explain(&self, failure: Failure) -> Result<String, Problem> {
        let t = self.t;
        if let Failure::DeniedByHook(_) = failure {
            return Ok(Problem::from(failure).detail().to_owned());
        }
        let Failure::Rejected(rejection) = &failure else { return Err(self.page.problem(failure)) };
        let is_about_member = !self.page.call.parameter("user").is_empty();

        #[expect(clippy::wildcard_enum_match_arm, reason = "no form can correct the others")]
        let text = match rejection {
            Rejection::OrganizationLockOut(_) if is_about_member => t.last_administrator,
            Rejection::OrganizationLockOut(_) => t.sso_lock_out,
            Rejection::DomainNotVerified => t.record_missing,
            Rejection::DomainTaken => t.domain_taken,
            Rejection::RevocationPending => t.still_applying,
            Rejection::NoMail if !self.is_console() => t.no_email_server,
            Rejection::LimitReached { .. } if !self.is_console() => t.limit_reached,
            Rejection::Invalid { field, .. } if field == "roles" => t.role_not_offered,
            Rejection::Invalid { .. } | Rejection::LimitReached { .. } | Rejection::NoMail => {
                return Ok(field_error(&failure.into()));
            }
            _ => return Err(self.page.problem(failure)),
        };
        Ok(text.to_owned())
    }

    /// Redirects to a tab, which shows the message once.
    pub(super) fn done(&self, tab: Tab, message: &str) -> Answer {
        self.page.done(&self.url(tab), message, None)
    }

    /// The URL that signs in through one of the organization's providers, and returns to a page.
    pub(super) fn sso_url(&self, provider: &str, page: &str, to: &str) -> String {
        let url = format!("{}/providers/{provider}/start", self.page.issuer.endpoints);
        with_query(&url, &[("page", page), ("to", to)])
    }

    /// The sign-in form with the organization's providers. It returns to this page, or after a form to the organization.
    pub(super) fn sign_in_url(&self, page: &str) -> String {
        let call = self.page.call;
        let to = if call.route.starts_with("GET ") { call.path() } else { self.frame.base.clone() };
        let url = format!("{}/sign-in", self.page.issuer.endpoints);
        with_query(&url, &[("page", page), ("to", &to)])
    }

    fn deny(&self, rejection: Rejection) -> Answer {
        let (page, t) = (self.page, self.t);
        let name = |text| named(text, self.organization.name.as_str());

        if let Rejection::StepUpByPolicy { assurance, .. } = rejection {
            let (title, kind) = match assurance {
                Assurance::Passkey => (t.needs_passkey, "console_passkey"),
                Assurance::Password | Assurance::TwoFactors => (t.needs_mfa, "console_step_up"),
            };
            let mut links = vec![(self.sign_in_url(kind), t.sign_in_again)];
            if page.browser.within_reach < assurance {
                links.insert(0, (format!("{}/factors", page.issuer.endpoints), t.set_it_up));
            }
            return self.show_denied(&Obstacle { title: name(title), text: t.needs_factor_hint, links });
        }
        if rejection == authority::needs_sso() {
            let links = vec![(self.sign_in_url("console"), t.sign_in_with_sso)];
            return self.show_denied(&Obstacle { title: name(t.needs_sso), text: t.needs_sso_hint, links });
        }
        if !matches!(rejection, Rejection::NotFound(_)) {
            return Err(rejection.into());
        }

        // An application may show its link to every member.
        let is_member = |user| members::is_member(page.view, self.account, self.id(), user);
        if !matches!(page.caller.principal(), Principal::User(user) if is_member(user)) {
            return Err(missing());
        }
        let mut response = redirect(&self.surface.list_url(self.account))?;
        way_back::remember(page, &mut response)?;
        Ok(response)
    }
}

/// A text with its placeholder `name`. The isolates keep the direction of the name from changing the sentence.
pub(super) fn named(text: &str, name: &str) -> String {
    let isolated = if name.is_ascii() { name.to_owned() } else { format!("\u{2068}{name}\u{2069}") };
    fill(text, &[("name", &isolated)])
}

fn missing() -> Problem {
    Problem::not_found("This organization does not exist, or was deleted.")
}
