//! The tab Organizations: where the user is a member. It also frames the pages on which she administers one.

use askama::Template;
use serde::Deserialize;
use warp::http::StatusCode;

use super::Me;
use super::frame::{Frame, Tab};
use super::security::Protection;
use crate::api::Answer;
use crate::api::openid::texts::fill;
use crate::api::openid::with_query;
use crate::confinement;
use crate::domain::organization::{Organization, members};
use crate::domain::{GroupId, Rejection};
use crate::listed::PAGE;
use crate::organizations::{Html, Membership, way_back};
use crate::page::Page;

#[derive(Template)]
#[template(path = "my_organizations.html", config = "me/pages/askama.toml")]
struct ListPage {
    frame: Frame,
    organizations: Vec<Membership>,
    /// The organization after which the next page starts.
    next: Option<GroupId>,
    confinement: Option<Confinement>,
    way_back: Option<(String, String)>,
}

/// What replaces the other tabs for a session from an organization's provider.
struct Confinement {
    reason: String,
    /// The URL of another sign-in.
    sign_in: String,
    protection: Protection,
    /// Whether MFA is on. Unlike the summary of `protection`, it does not say whether the user has a password.
    factors: &'static str,
}

#[derive(Template)]
#[template(path = "my_organization.html", config = "me/pages/askama.toml")]
struct OrganizationPage<'p> {
    frame: Frame,
    title: &'p str,
    /// That of the content, which may differ from the frame's.
    language: &'static str,
    content: Html,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<GroupId>,
}

impl Confinement {
    fn new(me: &Me<'_>, own: &Organization) -> Result<Self, Rejection> {
        let url = format!("{}/sign-in", me.page.issuer.endpoints);
        let sign_in = with_query(&url, &[("page", "console"), ("to", &me.url(Tab::Organizations))]);
        let protection = Protection::new(me)?;

        Ok(Self {
            reason: fill(me.t.confined_session, &[("app", own.name.as_str())]),
            sign_in: confinement::without_sso(&sign_in),
            factors: me.t.describe_factors(protection.is_on, false),
            protection,
        })
    }
}

pub(super) async fn list(me: &Me<'_>) -> Answer {
    let page = me.page;
    let Cursor { after } = page.call.query()?;
    let confined_to = page.caller.confinement();

    let mut all = members::organizations_of(page.view, page.account, me.user.id)?;
    all.retain(|one| confined_to.is_none_or(|id| id == one.id));
    let start = all.iter().position(|one| Some(one.id) == after).map_or(0, |last| last + 1);
    let shown = all.iter().skip(start).take(PAGE);
    let organizations: Vec<_> =
        shown.map(|one| Membership::new(page, one, me.user.id)).collect::<Result<_, _>>()?;

    let confinement = confined_to.and(all.first()).map(|own| Confinement::new(me, own)).transpose()?;
    let application = way_back::find(page).await?;
    let mut response = page.show(&ListPage {
        frame: Frame::new(me, Tab::Organizations)?,
        next: organizations.last().filter(|_| all.len() > start + PAGE).map(|last| last.id),
        organizations,
        confinement,
        way_back: application.map(|(url, name)| (url, fill(me.t.back_to, &[("app", &name)]))),
    })?;
    way_back::remember(page, &mut response)?;
    Ok(response)
}

pub(super) fn has_any(me: &Me<'_>) -> Result<bool, Rejection> {
    Ok(!members::organizations_of(me.page.view, me.page.account, me.user.id)?.is_empty())
}

/// Shows a page of one organization below the brand and the user's menu.
pub(crate) fn render(
    page: &Page<'_>,
    status: StatusCode,
    title: &str,
    language: &'static str,
    content: Html,
) -> Answer {
    let frame = Frame::new(&Me::new(page)?, Tab::Organizations)?.without_tabs();
    page.render(status, &OrganizationPage { frame, title, language, content })
}
