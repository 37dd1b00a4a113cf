//! The settings of the whole cluster: sign-up, its URL, read leases and realm issuers.

use askama::Template;
use serde::Deserialize;

use super::{Operator, Tabs, add_factor, record, sign, tabs};
use crate::api::Answer;
use crate::api::native::passkey_domain;
use crate::api::openid::not_configured;
use crate::app::sign_up::Exposure;
use crate::config::SignUpRules;
use crate::domain::lease::{self, USUAL_LENGTH_MS};
use crate::domain::openid::{self, Base, realm};
use crate::domain::sign_up::{self, SignUp};
use crate::domain::{AccountId, Label, account, slug};
use crate::forms::{Errors, rule};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::page::Page;

#[derive(Template)]
#[template(path = "cluster_settings.html", config = "pages/askama.toml")]
struct Settings {
    frame: Frame,
    tabs: Tabs,
    may_order: bool,
    add_factor: Option<String>,
    sign_up: SignUp,
    /// What the settings of this node allow.
    node: SignUpRules,
    is_registration_open: bool,
    input: UrlInput,
    errors: Errors,
    /// What the new URL settings would break, for the operator to confirm.
    effects: Vec<String>,
    /// The URL has just changed, so the console continues at another origin.
    is_moved: bool,
    realms: Vec<(Label, AccountId)>,
    realm: RealmInput,
    lease: LeaseInput,
    /// Each node with a read lease, and whether that is ending.
    holders: Vec<(u64, bool)>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct SignUpInput {
    accounts: bool,
    key_accounts: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct UrlInput {
    url: String,
    root: String,
    passkey_domain: String,
    confirm: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct RealmInput {
    issuer: String,
    account: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct LeaseInput {
    enabled: bool,
    length_ms: String,
}

const HOME: &str = "/console/cluster/settings";

impl Settings {
    fn new(page: &Page<'_>, operator: &Operator, input: UrlInput) -> Result<Self, Problem> {
        let roster = lease::roster(page.view)?;
        let length_ms = roster.length_ms.unwrap_or(USUAL_LENGTH_MS).to_string();

        Ok(Self {
            frame: Frame::new(page, Section::Cluster, "Cluster settings")?,
            tabs: tabs("Settings"),
            may_order: operator.may_order(),
            add_factor: add_factor(page, operator),
            sign_up: sign_up::of(page.view)?,
            node: page.app.settings().sign_ups,
            is_registration_open: page.app.exposures(page.view)?.contains(&Exposure::Registration),
            input,
            errors: Errors::default(),
            effects: Vec::new(),
            is_moved: false,
            realms: realm::list(page.view)?,
            realm: RealmInput::default(),
            lease: LeaseInput { enabled: roster.length_ms.is_some(), length_ms },
            holders: roster.holders.iter().map(|(node, holder)| (node.0, holder.left_in.is_some())).collect(),
        })
    }

    const fn may_move(&self) -> bool {
        self.may_order && self.add_factor.is_none()
    }

    fn validate(&mut self, page: &Page<'_>) -> Result<Option<Base>, Problem> {
        let how = "Enter a URL that begins with https:// and has no path. http:// works only for localhost.";
        let address = self.errors.check("url", Base::parse_url(&self.input.url).ok_or(how));
        let root = slug::resolve(page.view, &self.input.root)?;
        let root = root.filter(|id| account::open_account(page.view, *id).is_ok());
        let is_known = root.is_some() || self.input.root.is_empty();
        let root =
            self.errors.check("root", is_known.then_some(root).ok_or("No open account has this slug or ID."));
        let (Some(address), Some(root)) = (address, root) else { return Ok(None) };
        let domain = passkey_domain(Some(&self.input.passkey_domain), &address);
        let how = "The host of the URL must be in this domain, like id.example.com in example.com.";
        let domain = self.errors.check("passkey_domain", domain.or(Err(how)));
        Ok(domain.map(|passkey_domain| Base { address, root, passkey_domain }))
    }
}

pub(super) async fn show(page: &Page<'_>, operator: &Operator) -> Answer {
    page.show(&read_settings(page, operator)?)
}

fn read_settings(page: &Page<'_>, operator: &Operator) -> Result<Settings, Problem> {
    let base = openid::base(page.view)?.ok_or_else(not_configured)?;
    let root =
        base.root.map(|id| if id == AccountId::DEFAULT { "default".to_owned() } else { id.to_string() });
    let input = UrlInput {
        url: base.address.to_string(),
        root: root.unwrap_or_default(),
        passkey_domain: base.passkey_domain.map_or_default(String::from),
        confirm: false,
    };
    Settings::new(page, operator, input)
}

pub(super) async fn add_realm(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let mut form = read_settings(page, operator)?;
    form.realm = page.form()?;

    let issuer = form.errors.check("issuer", realm::parse_issuer(form.realm.issuer.trim()).map_err(rule));
    let id = slug::resolve(page.view, form.realm.account.trim())?;
    let id = id.filter(|id| account::open_account(page.view, *id).is_ok());
    let id = form.errors.check("account", id.ok_or("No open account has this slug or ID."));
    let (Some(issuer), Some(id)) = (issuer, id) else { return page.invalid(&form) };

    let request = sign(page, format!("add a realm issuer to the account {id}")).await?;
    if let Err(failure) = page.app.set_realm_issuer(id, Some(issuer), &request).await {
        form.errors = Errors::of(&failure, &["issuer"]).ok_or_else(|| page.problem(failure))?;
        return page.invalid(&form);
    }
    page.done(HOME, "The realm issuer was added.", None)
}

pub(super) async fn remove_realm(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let input: RealmInput = page.form()?;
    let id = AccountId::parse(&input.account)?;

    let request = sign(page, format!("remove the realm issuer of the account {id}")).await?;
    page.app.set_realm_issuer(id, None, &request).await.map_err(|failure| page.problem(failure))?;
    page.done(HOME, "The realm issuer was removed.", None)
}

pub(super) async fn set_sign_up(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let SignUpInput { accounts, key_accounts } = page.form()?;
    let allowed = SignUp { accounts, key_accounts };
    // Closing must be possible at once, also for an operator without MFA.
    let (request, message) = if allowed == SignUp::CLOSED {
        (record(page, "close sign-up".to_owned()).await?, "Tenant creation is closed.")
    } else {
        (sign(page, "change sign-up".to_owned()).await?, "The settings for tenant creation were saved.")
    };
    page.app.set_sign_up(allowed, &request).await.map_err(|failure| page.problem(failure))?;
    page.done(HOME, message, None)
}

pub(super) async fn set_read_lease(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let mut form = read_settings(page, operator)?;
    form.lease = page.form()?;

    let length_ms = if form.lease.enabled {
        let entered = form.lease.length_ms.trim().parse::<u32>().ok().filter(|ms| lease::is_length(*ms));
        let checked = form.errors.check("length_ms", entered.ok_or("Enter a number from 100 to 2000."));
        let Some(length_ms) = checked else { return page.invalid(&form) };
        Some(length_ms)
    } else {
        None
    };

    let request = sign(page, format!("set read leases to {}", lease::describe_length(length_ms))).await?;
    page.app.set_read_lease(length_ms, &request).await.map_err(|failure| page.problem(failure))?;
    page.done(HOME, if length_ms.is_some() { "Read leases are on." } else { "Read leases are off." }, None)
}

pub(super) async fn set_url(page: &Page<'_>, operator: &Operator) -> Answer {
    operator.must_order()?;
    let mut form = Settings::new(page, operator, page.form()?)?;
    let Some(base) = form.validate(page)? else { return page.invalid(&form) };
    let before = openid::base(page.view)?.ok_or_else(not_configured)?;
    if base == before {
        return page.done(HOME, "The URL settings are up to date.", None);
    }
    if !form.input.confirm {
        form.effects = effects(page, &before, &base).await?;
        if !form.effects.is_empty() {
            return page.invalid(&form);
        }
    }
    let request = sign(page, format!("set the URL to {}", base.address)).await?;
    (form.is_moved, form.input.url) = (base.address != before.address, base.address.to_string());
    page.app.set_openid_base(Some(base), &request).await.map_err(|failure| page.problem(failure))?;
    // The content policy does not let a form redirect to another origin.
    if form.is_moved { page.show(&form) } else { page.done(HOME, "The URL settings were saved.", None) }
}

async fn effects(page: &Page<'_>, before: &Base, after: &Base) -> Result<Vec<String>, Problem> {
    let mut effects = Vec::new();
    if after.address != before.address {
        effects.push("All issuers change, and every application must be updated.".to_owned());
        effects.push(format!(
            "Everybody signs in again, at {}. Check that it reaches the cluster.",
            after.address
        ));
    } else if after.root != before.root {
        effects.push(
            "The issuer of the old and of the new account changes, and their applications must be updated."
                .to_owned(),
        );
    }
    let (view, before, after) = (page.view.clone(), before.clone(), after.clone());
    // This reads the factors of all accounts.
    let counting =
        page.app.scans.run(AccountId::CLUSTER, move || openid::passkeys_lost(&view, &before, Some(&after)));
    let lost = counting.await??;
    if lost > 0 {
        effects.push(format!("Passkeys that stop working: {lost}."));
    }
    Ok(effects)
}
