//! What all pages of `/me` share: the brand, the tabs and the menus.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;
use serde::Deserialize;

use super::Me;
use super::request_entry::open_reader;
use crate::api::openid::pages::{RELEASE, SCRIPT};
use crate::api::openid::texts::{ALL, Texts};
use crate::api::openid::theme::{PageTheme, Themed};
use crate::api::openid::visit::host_of;
use crate::app::read_budget::run_if_cheap;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::settings;
use crate::domain::{AccountId, UserId, access_request, readable};
use crate::frame::{Notice, home, notice};
use crate::http::problem::Problem;
use crate::members::called;
use crate::organizations::way_back;
use crate::{assets, navigation};

#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Tab {
    Profile,
    Security,
    Sessions,
    Applications,
    Activity,
    Data,
    Requests,
    Approvals,
    Reviews,
    Organizations,
}

/// The shared parts of a page.
pub(super) struct Frame {
    pub(super) t: &'static Texts,
    pub(super) title: &'static str,
    /// The name of the account, as on its sign-in page.
    pub(super) site: String,
    /// The URL of the profile, which the paths of the other tabs follow.
    pub(super) me: String,
    /// The start of the URLs of the hosted pages.
    pub(super) provider: String,
    pub(super) top_bar: TopBar,
    pub(super) notice: Option<Notice>,
    /// The idempotency key of the forms.
    pub(super) once: String,
    pub(super) styles: Vec<String>,
    pub(super) favicon: Option<String>,
    pub(super) script: &'static str,
}

/// It is a template of its own, so that it is compiled once and not into every page.
#[derive(Template)]
#[template(path = "top_bar.html", config = "me/pages/askama.toml")]
pub(super) struct TopBar {
    t: &'static Texts,
    site: String,
    account: AccountId,
    /// Its URL.
    logo: Option<String>,
    current: Tab,
    user: UserId,
    name: String,
    login: String,
    /// The URL of the console, for a user who may open a part of it.
    console: Option<String>,
    /// Users who are signed in to other accounts in this browser: the start page of each, and a label.
    elsewhere: Vec<(String, String)>,
    /// Whether the session is good for one organization alone.
    is_confined: bool,
    tabs: Vec<TabLink>,
    languages: [&'static Texts; ALL.len()],
}

impl HtmlSafe for TopBar {}

/// The path, the label, whether it is the current tab, and how many items wait there.
type TabLink = (&'static str, &'static str, bool, usize);

impl Tab {
    /// Those that every user has.
    const ALL: [Self; 6] =
        [Self::Applications, Self::Profile, Self::Security, Self::Sessions, Self::Activity, Self::Data];

    /// What follows `/me/{account}`.
    pub(super) const fn path(self) -> &'static str {
        match self {
            Self::Profile => "",
            Self::Security => "/security",
            Self::Sessions => "/sessions",
            Self::Applications => "/applications",
            Self::Activity => "/activity",
            Self::Data => "/data",
            Self::Requests => "/requests",
            Self::Approvals => "/approvals",
            Self::Reviews => "/reviews",
            Self::Organizations => "/organizations",
        }
    }

    /// The value in forms.
    fn name(self) -> &'static str {
        self.path().strip_prefix('/').unwrap_or("profile")
    }

    const fn label(self, t: &Texts) -> &'static str {
        match self {
            Self::Profile => t.profile,
            Self::Security => t.security,
            Self::Sessions => t.sessions,
            Self::Applications => t.my_apps,
            Self::Activity => t.activity,
            Self::Data => t.your_data,
            Self::Requests => t.requests.title,
            Self::Approvals => t.requests.approvals,
            Self::Reviews => t.reviews,
            Self::Organizations => t.my_organizations,
        }
    }
}

impl Frame {
    pub(super) fn new(me: &Me<'_>, tab: Tab) -> Result<Self, Problem> {
        let (page, t) = (me.page, me.t);
        let brand = settings::brand(page.view, page.account)?;
        let client = (tab == Tab::Organizations).then(|| way_back::find_client(page)).flatten();
        let theme = find_theme(page.view, page.account, client.as_ref())?;
        let site = theme.as_ref().and_then(|theme| theme.name.clone());
        let site = site.or_else(|| brand.as_ref().map(|(brand, _)| brand.name.to_string()));
        let site = site.unwrap_or_else(|| host_of(&page.issuer.endpoints).to_owned());
        let logo = brand.and_then(|(brand, revision)| {
            brand.logo.map(|_| format!("/oidc/{}/logo?{revision}", page.account))
        });
        let is_confined = page.caller.confinement().is_some();
        let top_bar = TopBar {
            t,
            site: site.clone(),
            account: page.account,
            logo: theme.as_ref().and_then(|theme| theme.logo.clone()).or(logo),
            current: tab,
            user: me.user.id,
            name: called(&me.user),
            login: readable(&me.user.login()),
            console: Some(home(page.view, page.caller)?).filter(|home| home.starts_with("/console/")),
            elsewhere: navigation::elsewhere(page)?,
            is_confined,
            tabs: if is_confined { Vec::new() } else { list_tabs(me, tab)? },
            languages: ALL,
        };
        Ok(Self {
            t,
            title: tab.label(t),
            site,
            me: me.url(Tab::Profile),
            provider: page.issuer.endpoints.clone(),
            top_bar,
            notice: notice(page),
            once: page.app.draw_id(&page.call.request_once())?.to_string(),
            favicon: theme.as_ref().and_then(|theme| theme.favicon.clone()),
            styles: list_styles(page.view, page.account, theme)?,
            script: SCRIPT,
        })
    }

    /// For a page that has tabs of its own.
    pub(super) fn without_tabs(mut self) -> Self {
        self.top_bar.tabs.clear();
        self
    }
}

fn list_tabs(me: &Me<'_>, current: Tab) -> Result<Vec<TabLink>, Problem> {
    let page = me.page;
    let requests =
        run_if_cheap(|| access_request::count_own_pending(page.view, page.account, me.user.id, me.now));
    let approvals = run_if_cheap(|| open_reader(page).count_decidable());
    let reviews = run_if_cheap(|| super::reviews::count_open(me));

    // `None` leaves a tab out. One that could not be counted is shown without a number, because something may wait there.
    let if_any = |count: usize| (count > 0).then_some(count);
    let optional = [
        (Tab::Organizations, super::organizations::has_any(me)?.then_some(0)),
        (Tab::Requests, requests.and_then(Result::ok).unwrap_or(Some(0))),
        (Tab::Approvals, approvals.and_then(Result::ok).map_or(Some(0), if_any)),
        (Tab::Reviews, reviews.and_then(Result::ok).map_or(Some(0), if_any)),
    ];

    let all = Tab::ALL.into_iter().map(|tab| (tab, Some(0))).chain(optional);
    let shown = all.filter(|(tab, count)| count.is_some() || *tab == current);
    Ok(shown.map(|(tab, count)| (tab.path(), tab.label(me.t), tab == current, count.unwrap_or(0))).collect())
}

/// The URLs of the style sheet, and of that of the account's theme or brand.
pub(crate) fn styles(rows: &View, account: AccountId) -> Result<Vec<String>, Problem> {
    list_styles(rows, account, find_theme(rows, account, None)?)
}

fn list_styles(rows: &View, account: AccountId, theme: Option<PageTheme>) -> Result<Vec<String>, Problem> {
    let brand = settings::brand(rows, account)?.filter(|(brand, _)| brand.color.is_some());
    let colors = brand.map(|(_, revision)| format!("/oidc/{account}/colors.css?{RELEASE}/{revision}"));
    Ok([assets::PUBLIC_STYLE.path().to_owned()]
        .into_iter()
        .chain(theme.map(|theme| theme.style).or(colors))
        .collect())
}

/// Its URLs have no origin, like all others on these pages.
fn find_theme(
    rows: &View,
    account: AccountId,
    client: Option<&ClientId>,
) -> Result<Option<PageTheme>, Problem> {
    let endpoints = format!("/oidc/{account}");
    Ok(Themed::find(rows, account, &endpoints, client)?.map(|themed| themed.for_portal()).transpose()?)
}
