//! The sidebar and the top bar of the console. They show only the sections that the user may open.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;

use super::page::Page;
use super::signed_in::all_here;
use crate::api::openid::visit::{host_of, is_secure};
use crate::app::Caller;
use crate::domain::authority::permission;
use crate::domain::openid::{launcher, settings};
use crate::domain::{AccountId, Principal, Rejection, operator, user};
use crate::http::problem::Problem;

/// A section of the console.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Section {
    Overview,
    Users,
    /// For those who may invite, but not open [`Section::Users`].
    Invitations,
    Groups,
    Organizations,
    Roles,
    Services,
    Providers,
    Directories,
    Imports,
    Applications,
    Policies,
    Resources,
    Check,
    /// Access requests and access reviews.
    Governance,
    Audit,
    Webhooks,
    Hooks,
    Conditions,
    Branding,
    Themes,
    Mail,
    Settings,
    /// The nodes and accounts, for operators.
    Cluster,
    /// A page for every user, outside the sections.
    Me,
}

/// It is a template of its own, so that it is compiled once and not into every page.
#[derive(Template)]
#[template(path = "navigation.html", config = "pages/askama.toml")]
pub(super) struct Navigation {
    /// The name of the account, as on its sign-in page.
    pub(super) site: String,
    account: AccountId,
    /// The revision of the logo, if the account has one.
    logo: Option<u64>,
    current: Section,
    /// Empty for a user who may open no section of the account.
    groups: Vec<(&'static str, Vec<&'static Link>)>,
    pub(super) is_operator: bool,
    /// The class and the text of the badge, while the cluster has a problem.
    cluster_badge: Option<(&'static str, &'static str)>,
    user_id: String,
    user_name: String,
    login: String,
    home: String,
    /// The page of the manual about the current page.
    help: String,
    /// Users who are signed in to other accounts in this browser: the start page of each, and a label.
    elsewhere: Vec<(String, String)>,
}

impl HtmlSafe for Navigation {}

struct Link {
    section: Section,
    /// What follows `/console/{account}`.
    path: &'static str,
    label: &'static str,
    icon: &'static str,
    permission: &'static str,
}

/// The pages for operators, which belong to no account.
pub(super) const CLUSTER: &str = "/console/cluster";

/// The links below each heading. The overview comes first for every user who has one of them.
const GROUPS: [(&str, &[Link]); 5] = [
    (
        "Identities",
        &[
            link(Section::Users, "/users", "Users", "user", permission::READ_USERS),
            link(Section::Invitations, "/invitations", "Invitations", "mail", permission::INVITE_USERS),
            link(Section::Groups, "/groups", "Groups", "group", permission::READ_GROUPS),
            link(
                Section::Organizations,
                "/organizations",
                "Organizations",
                "building",
                permission::READ_ORGANIZATIONS,
            ),
            link(Section::Roles, "/roles", "Roles", "role", permission::READ_ROLES),
            link(
                Section::Services,
                "/service-accounts",
                "Service accounts",
                "bot",
                permission::READ_SERVICES,
            ),
        ],
    ),
    (
        "Access",
        &[
            link(Section::Applications, "/applications", "Applications", "apps", permission::READ_CLIENTS),
            link(Section::Policies, "/access-policies", "Access policies", "lock", permission::READ_SETTINGS),
            link(Section::Resources, "/resources", "Resources", "cube", permission::READ_RESOURCES),
            link(Section::Conditions, "/conditions", "Conditions", "code", permission::READ_ROLES),
            link(Section::Check, "/check", "Check access", "policy", permission::CHECK),
            link(Section::Governance, "/access-requests", "Governance", "check", permission::READ_AUDIT),
        ],
    ),
    (
        "Connections",
        &[
            link(
                Section::Providers,
                "/identity-providers",
                "Identity providers",
                "link",
                permission::READ_SETTINGS,
            ),
            link(Section::Directories, "/directories", "SCIM clients", "tree", permission::READ_SETTINGS),
            link(Section::Imports, "/imports", "Import and export", "download", permission::WRITE_IMPORTS),
        ],
    ),
    (
        "Monitoring",
        &[
            link(Section::Audit, "/audit", "Audit log", "log", permission::READ_AUDIT),
            link(Section::Webhooks, "/webhooks", "Webhooks", "bolt", permission::READ_WEBHOOKS),
        ],
    ),
    (
        "Account",
        &[
            link(Section::Hooks, "/hooks", "Hooks", "branch", permission::READ_WEBHOOKS),
            link(Section::Branding, "/branding", "Branding", "drop", permission::READ_SETTINGS),
            link(Section::Themes, "/themes", "Themes", "browser", permission::READ_SETTINGS),
            link(Section::Mail, "/mail", "Email", "mail", permission::READ_USERS),
            link(Section::Settings, "/settings", "Settings", "settings", permission::READ_SETTINGS),
        ],
    ),
];

impl Navigation {
    pub(super) fn new(page: &Page<'_>, current: Section) -> Result<Self, Problem> {
        let (view, account, principal) = (page.view, page.account, page.caller.principal());
        let brand = settings::brand(view, account)?;
        let (user_id, user_name) = id_and_name(view, page.caller)?;
        let is_operator = operator::rights_in(view, account, &principal, page.caller.session())?.is_some();
        Ok(Self {
            site: brand
                .as_ref()
                .map_or(host_of(&page.issuer.endpoints), |(brand, _)| brand.name.as_str())
                .to_owned(),
            account,
            logo: brand.and_then(|(brand, revision)| brand.logo.map(|_| revision)),
            current,
            groups: groups(view, page.caller, |permission| page.recall_permission(permission))?,
            is_operator,
            cluster_badge: is_operator.then(|| super::cluster::badge(page)).flatten(),
            user_id,
            user_name,
            login: page.caller.name().to_owned(),
            home: home(view, page.caller)?,
            help: super::help::find_url(page),
            elsewhere: elsewhere(page)?,
        })
    }

    /// Whether the user may open a section.
    pub(super) fn has(&self, section: Section) -> bool {
        let mut links = self.groups.iter().flat_map(|(_, links)| links);
        links.any(|link| link.section == section || section == Section::Overview)
    }

    /// Whether the user may open a section that the search covers.
    pub(super) fn has_search(&self) -> bool {
        use Section::{Applications, Audit, Groups, Policies, Roles, Services, Users};
        [Users, Groups, Roles, Applications, Policies, Services, Audit]
            .into_iter()
            .any(|section| self.has(section))
    }
}

/// Users who are signed in to other accounts in this browser: the start page of each, and a label.
pub(super) fn elsewhere(page: &Page<'_>) -> Result<Vec<(String, String)>, Problem> {
    let mut elsewhere = Vec::new();
    for caller in all_here(page.api, page.call, page.view, is_secure(page.issuer))? {
        if caller.account() != page.account {
            let brand = settings::brand(page.view, caller.account())?;
            let site =
                brand.map_or_else(|| caller.account().to_string(), |(brand, _)| brand.name.to_string());
            elsewhere.push((home(page.view, &caller)?, format!("{}, {site}", caller.name())));
        }
    }
    Ok(elsewhere)
}

/// The start page of a user: the console. A user who may not see it gets My apps, or the profile if there is no tile.
pub(super) fn home(view: &View, caller: &Caller) -> Result<String, Rejection> {
    let account = caller.account();
    if caller.confinement().is_some() {
        return Ok(format!("/me/{account}/organizations"));
    }
    if !groups(view, caller, |permission| caller.holds_ignoring_policies(view, permission))?.is_empty() {
        return Ok(format!("/console/{account}"));
    }
    if operator::rights_in(view, account, &caller.principal(), caller.session())?.is_some() {
        return Ok(CLUSTER.to_owned());
    }
    if let Principal::User(user) = caller.principal()
        && !launcher::tiles(view, account, user)?.is_empty()
    {
        return Ok(format!("/me/{account}/applications"));
    }
    Ok(format!("/me/{account}"))
}

/// The links that a user may follow, by heading.
fn groups(
    view: &View,
    caller: &Caller,
    holds: impl Fn(&str) -> Result<bool, Rejection>,
) -> Result<Vec<(&'static str, Vec<&'static Link>)>, Rejection> {
    let (mut groups, managed) = (Vec::new(), caller.managed_ignoring_policies(view)?);
    for (heading, all) in GROUPS {
        let mut links = Vec::new();
        for link in all {
            if link.section == Section::Invitations && holds(permission::READ_USERS)? {
                continue;
            }
            if managed.replaces_for_some(link.permission) || holds(link.permission)? {
                links.push(link);
            }
        }
        if !links.is_empty() {
            groups.push((heading, links));
        }
    }
    Ok(groups)
}

/// What the avatar of the signed-in user is made of.
fn id_and_name(view: &View, caller: &Caller) -> Result<(String, String), Rejection> {
    let Principal::User(id) = caller.principal() else {
        return Ok((String::new(), caller.name().to_owned()));
    };
    let user = user::find(view, caller.account(), id)?.map(|user| user.value);
    let parts = user.iter().flat_map(|user| [&user.first_name, &user.last_name]).flatten();
    let name = parts.map(ToString::to_string).collect::<Vec<_>>().join(" ");
    Ok((id.to_string(), if name.is_empty() { caller.name().to_owned() } else { name }))
}

const fn link(
    section: Section,
    path: &'static str,
    label: &'static str,
    icon: &'static str,
    permission: &'static str,
) -> Link {
    Link { section, path, label, icon, permission }
}
