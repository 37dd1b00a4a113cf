//! The tab Security: the password, the factors and the remembered devices. Its buttons lead to the hosted pages.

use askama::Template;

use super::frame::Frame;
use super::{Me, Tab, When};
use crate::api::Answer;
use crate::api::openid::providers::identities::{Connection, connections};
use crate::api::openid::texts::fill;
use crate::api::openid::{icon_of, way_back};
use crate::domain::directory::ldap;
use crate::domain::factor::{self, Factor, FactorKind, MAX_PASSKEYS, MAX_TOTP, Passkey, RememberedDevice};
use crate::domain::federation::exclusive;
use crate::domain::sign_in::{Kind, allows};
use crate::domain::{DeviceId, FactorId, Rejection, mail, readable, self_service, user};

#[derive(Template)]
#[template(path = "security.html", config = "me/pages/askama.toml")]
struct SecurityPage {
    frame: Frame,
    /// When the password was set, if the user has one.
    password: Option<When>,
    protection: Protection,
    factors: Vec<ListedFactor>,
    /// The number of remaining recovery codes as a sentence, if the user can create new ones.
    codes_left: Option<String>,
    devices: Vec<ListedDevice>,
    connections: Vec<Connection>,
    /// False for the user of an exclusive provider.
    takes_password: bool,
    is_password_in_directory: bool,
    /// `None` if the cluster sends no emails.
    email: Option<RecoveryEmail>,
    /// The URL and the text of the button that leads back to the application where the user came from.
    way_back: Option<(String, String)>,
}

struct RecoveryEmail {
    address: Option<String>,
    is_confirmed: bool,
    may_change: bool,
}

impl RecoveryEmail {
    const fn needs_confirmation(&self) -> bool {
        self.address.is_some() && !self.is_confirmed
    }
}

/// Whether sign-ins need a second step, and which factors the user can add.
#[expect(clippy::struct_excessive_bools, reason = "each shows a part of the page")]
pub(super) struct Protection {
    pub(super) is_on: bool,
    pub(super) has_password: bool,
    pub(super) has_passkey: bool,
    pub(super) summary: &'static str,
    pub(super) takes_app: bool,
    pub(super) takes_passkey: bool,
    takes_phone: bool,
}

struct ListedFactor {
    id: FactorId,
    icon: &'static str,
    label: String,
    /// The kind, or the masked number of a phone.
    kind: String,
    is_synced: bool,
    used: Option<When>,
}

struct ListedDevice {
    id: DeviceId,
    label: String,
    since: When,
}

impl Protection {
    pub(super) fn new(me: &Me<'_>) -> Result<Self, Rejection> {
        let (rows, account) = (me.page.view, me.page.account);
        let all = factor::list(rows, account, me.user.id)?;
        let apps = all.iter().filter(|factor| factor.is_active_totp()).count();
        let passkeys = all.iter().filter(|factor| matches!(factor.kind, FactorKind::Passkey(_))).count();
        let phones = all.iter().filter_map(Factor::active_phone).count();
        let is_on = apps + passkeys + phones > 0 && factor::is_required(rows, account, &me.user, me.now)?;
        let has_password = ldap::has_any_password(rows, account, me.user.id)?;
        Ok(Self {
            is_on,
            has_password,
            summary: me.t.describe_factors(is_on, has_password && (!is_on || apps + phones > 0)),
            has_passkey: passkeys > 0,
            takes_app: apps < MAX_TOTP && allows(rows, account, Kind::Totp)?,
            takes_passkey: passkeys < MAX_PASSKEYS
                && me.page.app.has_passkeys(rows)
                && allows(rows, account, Kind::Passkey)?,
            takes_phone: factor::may_add_phone(rows, account, me.user.id)?,
        })
    }
}

impl ListedFactor {
    /// `None` for recovery codes, and for an app or phone that waits for its first code.
    fn new(me: &Me<'_>, factor: &Factor) -> Option<Self> {
        let kind = match &factor.kind {
            FactorKind::Totp(_) if factor.is_active_totp() => me.t.authenticator.to_owned(),
            FactorKind::Passkey(Passkey { is_security_key: true, .. }) => me.t.security_key.to_owned(),
            FactorKind::Passkey(_) => me.t.passkey.to_owned(),
            FactorKind::Sms(_) => factor.active_phone()?.masked(),
            FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) => return None,
        };
        let is_synced = matches!(factor.kind, FactorKind::Passkey(Passkey { is_backed_up: true, .. }));
        let used = factor.used_at.map(|at| me.when(at));
        Some(Self {
            id: factor.id,
            icon: icon_of(factor),
            label: factor.label.to_string(),
            kind,
            is_synced,
            used,
        })
    }
}

pub(super) async fn show(me: &Me<'_>) -> Answer {
    let (page, id) = (me.page, me.user.id);
    let (all, protection) = (factor::list(page.view, page.account, id)?, Protection::new(me)?);
    let factors: Vec<_> = all.iter().filter_map(|factor| ListedFactor::new(me, factor)).collect();
    let left = all.iter().find_map(Factor::codes_left).or(protection.is_on.then_some(0));
    let device = |device: RememberedDevice| {
        let label = if device.label.as_str().is_empty() { me.t.browser } else { device.label.as_str() };
        ListedDevice { id: device.id, label: label.to_owned(), since: me.when(device.created_at) }
    };
    let application = Box::pin(way_back::find_named(page.api, page.call, page.account)).await?;
    let is_withheld = page.caller.is_withheld(page.view)?;
    let email = RecoveryEmail {
        may_change: self_service::of_principal(
            page.view,
            page.account,
            &page.caller.principal(),
            is_withheld,
        )?
        .changes_email,
        address: me.user.email.as_ref().map(|email| readable(email.as_str())),
        is_confirmed: mail::is_confirmed(page.view, page.account, &me.user)?,
    };

    let template = SecurityPage {
        email: mail::is_configured(page.view)?.then_some(email),
        way_back: application.map(|(url, name)| (url, fill(me.t.back_to, &[("app", &name)]))),
        frame: Frame::new(me, Tab::Security)?,
        password: user::find_password(page.view, page.account, id)?.map(|row| me.when(row.value.set_at)),
        protection,
        codes_left: left
            .filter(|_| !factors.is_empty())
            .map(|left| fill(me.t.codes_left, &[("count", &left.to_string())])),
        factors,
        connections: connections(page.view, page.account, id)?,
        takes_password: !exclusive::applies_to(page.view, page.account, id)?,
        is_password_in_directory: ldap::password_holder(page.view, page.account, id)?.is_some(),
        devices: factor::devices_of(page.view, page.account, id, me.now)?.into_iter().map(device).collect(),
    };
    let mut response = page.show(&template)?;
    if template.way_back.is_none() {
        way_back::forget(page.call, &mut response, page.issuer, page.account)?;
    }
    Ok(response)
}
