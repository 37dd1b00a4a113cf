//! The parts of a user's page that come from rows: names, authentication methods, sessions, devices.

use tokio::time::Instant;
use warp::http::header::USER_AGENT;
use warp::http::{HeaderMap, HeaderValue};

use super::{About, activity};
use crate::api::openid::{named_languages, suggested_name};
use crate::app::Permit;
use crate::app::permit::{ReadAudit, ReadSessions};
use crate::domain::authority::permission;
use crate::domain::factor::{self, Factor, FactorCommand, FactorKind, Passkey, RememberedDevice};
use crate::domain::mail::link::LinkCommand;
use crate::domain::session::{Session, TokenProfile};
use crate::domain::user::{self, UserStatus};
use crate::domain::{
    Action, DeviceId, FactorId, Origin, SessionId, UserId, end_date, level, lockout, mail, openid,
};
use crate::end_field;
use crate::http::problem::Problem;
use crate::time::Moment;

/// A command that runs at once: the last part of the form's URL, and the label of the button.
pub(super) struct Button {
    pub(super) verb: &'static str,
    pub(super) label: &'static str,
}

pub(super) struct Profile {
    pub(super) id: UserId,
    pub(super) email: Option<String>,
    pub(super) trust: Trust,
    /// Whether the signed-in user may mark the address as verified.
    pub(super) may_verify: bool,
    pub(super) name: Option<String>,
    /// The name of the user's language.
    pub(super) language: Option<&'static str>,
    pub(super) is_root: bool,
    pub(super) created: Moment,
    pub(super) end: Option<Moment>,
}

/// What is known about the owner of an email address.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Trust {
    Unverified,
    /// Applications get it as verified, on the word of an administrator.
    Vouched,
    Confirmed,
}

impl Trust {
    pub(super) const fn tag(self) -> Option<&'static str> {
        match self {
            Self::Unverified => Some("Not verified"),
            Self::Vouched => Some("Verified by an administrator"),
            Self::Confirmed => None,
        }
    }
}

/// The authentication methods of the user.
pub(super) struct Factors {
    pub(super) last_sign_in: Option<Moment>,
    pub(super) password: Option<Moment>,
    pub(super) list: Vec<ListedFactor>,
    pub(super) codes_left: Option<usize>,
    pub(super) may_remove: bool,
    pub(super) may_reset: bool,
}

/// A factor that can be removed by itself.
pub(super) struct ListedFactor {
    pub(super) id: FactorId,
    pub(super) label: String,
    pub(super) kind: String,
    pub(super) icon: &'static str,
    pub(super) added: Moment,
    pub(super) used: Option<Moment>,
}

pub(super) struct Sessions {
    pub(super) list: Vec<ListedSession>,
    pub(super) may_end: bool,
}

pub(super) struct ListedSession {
    pub(super) id: SessionId,
    /// The browser or the application, such as `Firefox, Windows`.
    pub(super) what: String,
    pub(super) icon: &'static str,
    pub(super) address: Option<String>,
    pub(super) opened: Moment,
    pub(super) used: Moment,
    pub(super) is_current: bool,
}

pub(super) struct Devices {
    pub(super) list: Vec<ListedDevice>,
    pub(super) may_forget: bool,
}

pub(super) struct ListedDevice {
    pub(super) id: DeviceId,
    pub(super) label: String,
    pub(super) since: Moment,
    pub(super) until: Moment,
}

/// The buttons for most users.
pub(super) fn buttons(about: &About<'_>) -> Result<Vec<Button>, Problem> {
    let mut buttons: Vec<Button> = password_button(about)?.into_iter().collect();
    let (user, status) = (about.user.id, UserStatus::Disabled);
    // A wrong click must not lock out the signed-in user.
    let may_disable = !about.is_own() && !about.user.is_root;
    if may_disable && about.user.is_active() && about.may(&Action::SetUserStatus { user, status })? {
        buttons.push(Button { verb: "disable", label: "Disable" });
    }
    Ok(buttons)
}

/// The button for a link to set a new password: by email, or without an SMTP server as a link to pass on.
pub(super) fn password_button(about: &About<'_>) -> Result<Option<Button>, Problem> {
    let (user, rows) = (about.user.id, about.permit.rows());
    if about.user.email.is_none() || !about.user.is_active() {
        return Ok(None);
    }
    if mail::is_configured(rows)? {
        let may_mail = about.page.holds(permission::WRITE_USERS)?;
        return Ok(may_mail.then_some(Button { verb: "mail-password", label: "Reset password" }));
    }
    let may_see = about.may(&Action::Link(LinkCommand::CreatePasswordLink { user }))?;
    Ok(may_see.then_some(Button { verb: "password-link", label: "Reset password" }))
}

impl Profile {
    pub(super) fn new(about: &About<'_>) -> Result<Self, Problem> {
        let (rows, account, user) = (about.permit.rows(), about.permit.account(), &about.user);
        let tag = crate::domain::language::of(rows, account, user.id)?;
        let language =
            named_languages().find(|(known, _)| tag.as_ref().is_some_and(|tag| tag.as_str() == *known));
        let trust = if mail::is_confirmed(rows, account, user)? {
            Trust::Confirmed
        } else if openid::email::is_verified(rows, account, user)? {
            Trust::Vouched
        } else {
            Trust::Unverified
        };
        let may_verify = match user.email.clone() {
            Some(email) if trust == Trust::Unverified && level::of(rows)? >= level::ADDRESSES => {
                about.may(&Action::Link(LinkCommand::VerifyAddress { user: user.id, email }))?
            }
            Some(_) | None => false,
        };
        Ok(Self {
            id: user.id,
            language: language.map(|(_, name)| name),
            email: user.email.as_ref().map(|email| crate::domain::readable(email.as_str())),
            trust,
            may_verify,
            name: user.name.as_ref().map(ToString::to_string),
            is_root: user.is_root,
            created: about.moment(user.created_at),
            end: end_date::of_user(rows, account, user.id)?.map(|time| end_field::show(about.page, time)),
        })
    }
}

impl Factors {
    pub(super) fn new(about: &About<'_>) -> Result<Self, Problem> {
        let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
        let factors = factor::list(rows, account, user)?;
        let password = user::find_password(rows, account, user)?;
        let any = FactorCommand::RemoveDevices { user, device: None };
        Ok(Self {
            last_sign_in: lockout::find(rows, account, user)?.last_success.map(|at| about.moment(at)),
            password: password.map(|row| about.moment(row.value.set_at)),
            list: factors.iter().filter_map(|factor| ListedFactor::new(about, factor)).collect(),
            codes_left: factors.iter().find_map(Factor::codes_left),
            may_remove: about.may(&Action::Factor(any))?,
            may_reset: about.may(&Action::Factor(FactorCommand::Reset { user }))?,
        })
    }
}

impl ListedFactor {
    fn new(about: &About<'_>, factor: &Factor) -> Option<Self> {
        let (icon, kind) = match &factor.kind {
            FactorKind::Totp(_) if factor.is_active_totp() => ("phone", "Authenticator app".to_owned()),
            FactorKind::Passkey(Passkey { is_security_key: true, .. }) => ("key", "Security key".to_owned()),
            FactorKind::Passkey(_) => ("passkey", "Passkey".to_owned()),
            FactorKind::Sms(_) => ("chat", format!("SMS to {}", factor.active_phone()?.masked())),
            FactorKind::Totp(_) | FactorKind::RecoveryCodes(_) => return None,
        };
        let used = factor.used_at.map(|at| about.moment(at));
        Some(Self {
            id: factor.id,
            label: factor.label.to_string(),
            kind,
            icon,
            added: about.moment(factor.created_at),
            used,
        })
    }
}

impl Sessions {
    /// `log` tells where each session was opened.
    pub(super) async fn new(
        about: &About<'_>,
        log: Option<&Permit<ReadAudit>>,
        deadline: Instant,
    ) -> Result<Option<Self>, Problem> {
        let Some(permit) = about.permit_for::<ReadSessions>()? else { return Ok(None) };
        let principal = about.principal();
        let mut sessions = about.page.app.list_sessions(permit.rows(), permit.account(), principal).await?;
        sessions.sort_by_key(|session| std::cmp::Reverse(session.used_at));
        let origins = match log {
            Some(log) => activity::origins(about, log, &sessions, deadline).await?,
            None => Vec::new(),
        };
        let origins = origins.into_iter().chain(std::iter::repeat(Origin::default()));
        let listed = sessions.iter().zip(origins);
        let list = listed.map(|(session, origin)| ListedSession::new(about, session, origin)).collect();
        let may_end = about.may(&Action::EndSessions { principal, except: None })?;
        Ok(Some(Self { list, may_end }))
    }
}

impl ListedSession {
    fn new(about: &About<'_>, session: &Session, origin: Origin) -> Self {
        let client = session.grant.client.as_ref().map(ToString::to_string);
        let what = match session.grant.profile {
            TokenProfile::Browser => origin.agent.as_deref().and_then(browser_of),
            TokenProfile::OpenId => application_of(about, session),
            TokenProfile::Native | TokenProfile::Keystone => client.or(origin.agent),
        };
        let (icon, unknown) = match session.grant.profile {
            TokenProfile::Browser => ("browser", "Browser"),
            TokenProfile::OpenId => ("apps", "Application"),
            TokenProfile::Native | TokenProfile::Keystone => ("terminal", "API"),
        };
        Self {
            id: session.id,
            what: what.unwrap_or_else(|| unknown.to_owned()),
            icon,
            address: origin.address,
            opened: about.moment(session.opened_at),
            used: about.moment(session.used_at),
            is_current: session.id == about.page.browser.session.id,
        }
    }
}

/// The name of the application to which a session belongs.
fn application_of(about: &About<'_>, session: &Session) -> Option<String> {
    let (rows, account) = (about.permit.rows(), about.permit.account());
    let own = openid::session::find(rows, account, session.id).ok()??;
    let client = openid::client::find(rows, account, &own.client).ok()?;
    Some(client.map_or_else(|| own.client.to_string(), |row| row.value.name.to_string()))
}

/// The common name of a browser with this `User-Agent`.
fn browser_of(agent: &str) -> Option<String> {
    let headers = HeaderMap::from_iter([(USER_AGENT, HeaderValue::from_bytes(agent.as_bytes()).ok()?)]);
    Some(suggested_name(&headers)).filter(|name| !name.is_empty())
}

impl Devices {
    pub(super) fn new(about: &About<'_>) -> Result<Self, Problem> {
        let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
        let devices = factor::devices_of(rows, account, user, about.now)?;
        let all = FactorCommand::RemoveDevices { user, device: None };
        Ok(Self {
            list: devices.iter().map(|device| ListedDevice::new(about, device)).collect(),
            may_forget: about.may(&Action::Factor(all))?,
        })
    }
}

impl ListedDevice {
    fn new(about: &About<'_>, device: &RememberedDevice) -> Self {
        let label = device.label.to_string();
        Self {
            id: device.id,
            label: if label.is_empty() { "Browser".to_owned() } else { label },
            since: about.moment(device.created_at),
            until: about.moment(device.expires_at),
        }
    }
}
