//! Puts the content of an organization's page into the frame of the console, or into that of My account.

use std::fmt;

use askama::Template;
use askama::filters::HtmlSafe;
use warp::http::StatusCode;

use super::context::{Context, Surface};
use super::texts::Texts;
use super::way_back;
use crate::api::Answer;
use crate::api::openid::texts::fill;
use crate::domain::GroupId;
use crate::domain::organization::members;
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::me;
use crate::roles::{COUNTED, counted};

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Tab {
    Members,
    Domains,
    Sso,
    Scim,
    Audit,
    Settings,
}

/// A rendered template. So the frames are compiled once, and not into every page.
pub(crate) struct Html(String);

/// The heading and the tabs, above the content.
#[derive(Template)]
#[template(path = "organization.html", config = "organizations/pages/askama.toml")]
struct Layout<'l> {
    t: &'static Texts,
    id: GroupId,
    /// The URL and the label of each page above this one.
    crumbs: Vec<(String, String)>,
    title: &'l str,
    summary: String,
    way_back: Option<(String, String)>,
    /// The URL, the label, and whether it is open. Empty on a page below a tab.
    tabs: Vec<(String, &'static str, bool)>,
    body: Html,
}

#[derive(Template)]
#[template(path = "organization_page.html", config = "pages/askama.toml")]
struct ConsolePage {
    frame: Frame,
    content: Html,
    api_path: String,
}

impl Tab {
    const ALL: [Self; 6] = [Self::Members, Self::Domains, Self::Sso, Self::Scim, Self::Audit, Self::Settings];

    /// What follows the URL of the organization: on the pages, and in the API.
    const fn paths(self) -> (&'static str, &'static str) {
        match self {
            Self::Members => ("", "/members"),
            Self::Domains => ("/domains", "/domains"),
            Self::Sso => ("/sso", "/identity-providers"),
            Self::Scim => ("/scim", "/directories"),
            Self::Audit => ("/audit", "/audit"),
            Self::Settings => ("/settings", ""),
        }
    }

    const fn label(self, t: &Texts) -> &'static str {
        match self {
            Self::Members => t.members,
            Self::Domains => t.domains,
            Self::Sso => t.sso,
            Self::Scim => t.scim,
            Self::Audit => t.audit,
            Self::Settings => t.settings,
        }
    }
}

impl Html {
    pub(super) fn of(template: &impl Template) -> Result<Self, Problem> {
        template.render().map(Self).map_err(|_| Problem::internal())
    }
}

impl HtmlSafe for Html {}

impl fmt::Display for Html {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Context<'_> {
    pub(super) fn url(&self, tab: Tab) -> String {
        format!("{}{}", self.frame.base, tab.paths().0)
    }

    /// Shows the content below the organization's name and tabs.
    pub(super) fn show_tab(&self, tab: Tab, is_invalid: bool, body: &impl Template) -> Answer {
        let layout = Layout {
            summary: self.summarize(),
            way_back: self
                .way_back
                .clone()
                .map(|(url, name)| (url, fill(self.t.back_to, &[("name", &name)]))),
            tabs: Tab::ALL.into_iter().map(|one| (self.url(one), one.label(self.t), one == tab)).collect(),
            ..self.lay_out(self.organization.name.as_str(), Html::of(body)?)
        };
        self.respond(tab, status(is_invalid), &layout)
    }

    /// Shows a page below a tab, such as a form.
    pub(super) fn show_below(&self, tab: Tab, title: &str, is_invalid: bool, body: &impl Template) -> Answer {
        let mut layout = self.lay_out(title, Html::of(body)?);
        layout.crumbs.push((self.url(Tab::Members), self.organization.name.to_string()));
        layout.crumbs.extend((tab != Tab::Members).then(|| (self.url(tab), tab.label(self.t).to_owned())));
        self.respond(tab, status(is_invalid), &layout)
    }

    /// Shows why the user cannot manage the organization now.
    pub(super) fn show_denied(&self, body: &impl Template) -> Answer {
        let layout = self.lay_out(self.organization.name.as_str(), Html::of(body)?);
        self.respond(Tab::Members, StatusCode::FORBIDDEN, &layout)
    }

    fn lay_out<'l>(&self, title: &'l str, body: Html) -> Layout<'l> {
        Layout {
            t: self.t,
            id: self.id(),
            crumbs: vec![(self.surface.list_url(self.page.account), self.t.organizations.to_owned())],
            title,
            summary: String::new(),
            way_back: None,
            tabs: Vec::new(),
            body,
        }
    }

    fn summarize(&self) -> String {
        let members = match members::count(self.page.view, self.page.account, self.id(), COUNTED + 1) {
            1 => self.t.one_member.to_owned(),
            count => fill(self.t.many_members, &[("count", &counted(count))]),
        };
        format!("{} · {members}", self.organization.slug)
    }

    fn respond(&self, tab: Tab, status: StatusCode, layout: &Layout<'_>) -> Answer {
        let page = self.page;
        let content = Html::of(layout)?;

        match self.surface {
            Surface::Console => {
                let frame = Frame::new(page, Section::Organizations, layout.title)?;
                let api_path = format!("{}{}", self.organization.slug, tab.paths().1);
                page.render(status, &ConsolePage { frame, content, api_path })
            }
            Surface::Customer => {
                let mut response =
                    me::organizations::render(page, status, layout.title, self.t.tag, content)?;
                way_back::remember(page, &mut response)?;
                Ok(response)
            }
        }
    }
}

const fn status(is_invalid: bool) -> StatusCode {
    if is_invalid { StatusCode::UNPROCESSABLE_ENTITY } else { StatusCode::OK }
}
