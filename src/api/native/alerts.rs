//! Alerts about password spraying and repeated failed sign-ins.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{Api, Operation, route};
use crate::app::permit::ReadAudit;
use crate::call::bad_id;
use crate::domain::alert::block::{self, Block};
use crate::domain::alert::{self, Alert, AlertCommand, AlertSettings, AlertSubject};
use crate::domain::{Action, Rejection};
use crate::fields::Rfc3339;
use crate::handler::{Listed, NoContent};
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteBlocks, WriteSettings, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/alerts" => list)
            .read("listAlerts", "Lists the open alerts about failed sign-ins")
            .about("The newest come first. There are at most 100 of each kind, in one page."),
        route!(DELETE "/v1/accounts/{account}/alerts/{alert}" => dismiss, alert)
            .write("dismissAlert", "Dismisses an alert")
            .about("An attack that continues raises a new alert 24 hours after this one."),
        route!(GET "/v1/accounts/{account}/blocked-addresses" => list_blocks)
            .read("listBlockedAddresses", "Lists the blocked IP addresses")
            .about("There are at most 1,000, in one page."),
        route!(PUT "/v1/accounts/{account}/blocked-addresses/{address}" => block, address)
            .write("blockAddress", "Blocks passwords from an IP address for 7 days")
            .about(
                "Sign-ins with a password get 429, and count towards no lockout. Passkeys, SSO and open sessions keep working. \
                 An IPv6 address blocks its /64. You cannot block your own address.",
            ),
        route!(DELETE "/v1/accounts/{account}/blocked-addresses/{address}" => unblock, address)
            .write("unblockAddress", "Unblocks an IP address")
            .about("It succeeds also if the address is not blocked."),
    ]
}

/// An attack on passwords or MFA codes.
#[derive(Serialize, ToSchema)]
#[schema(as = Alert)]
struct AlertView {
    /// Its ID, which is the `sequence` of its audit record.
    id: String,
    /// `password_spraying` or `repeated_failures`. Later releases may add others.
    kind: &'static str,
    /// The IP address of the last attempt. For password spraying from one IPv6 network, its /64.
    address: String,
    /// The ID of the user whose sign-ins have failed repeatedly.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    user: Option<String>,
    /// Whether it stands for all attacks beyond the limit of 20 alerts an hour.
    is_summary: bool,
    /// How many users and unknown logins were tried, counted up to 1,000.
    users: usize,
    /// At least this many attempts have failed.
    attempts: u32,
    /// The time of the first attempt (RFC 3339).
    first_at: Rfc3339,
    /// The time of the last attempt (RFC 3339).
    last_at: Rfc3339,
    /// When it leaves the list, unless the attack continues (RFC 3339).
    expires_at: Rfc3339,
}

/// An IP address from which no password is accepted.
#[derive(Serialize, ToSchema)]
struct BlockedAddress {
    /// An IPv4 address, or an IPv6 /64.
    address: String,
    /// When the block ends (RFC 3339).
    expires_at: Rfc3339,
}

/// When failed sign-ins raise an alert.
#[derive(Clone, Copy, Serialize, ToSchema)]
pub(super) struct AlertsRule {
    /// For how many users the sign-ins from one IP address must fail within an hour: at most 50, by default 10. 0 disables
    /// this alert.
    #[schema(maximum = 50)]
    spraying_users: u8,
    /// How many sign-ins of one user must fail within an hour: at most 100, by default 15. 0 disables this alert.
    #[schema(maximum = 100)]
    user_failures: u8,
    /// Whether administrators get an email.
    email: bool,
}

/// Changes of the alert settings. An absent field stays as it is, and `null` restores its default.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct AlertsPatch {
    /// For how many users the sign-ins from one IP address must fail within an hour. Default: 10. 0 disables this alert.
    #[serde(default)]
    #[schema(value_type = Option<u8>, maximum = 50)]
    spraying_users: Patch<i64>,
    /// How many sign-ins of one user must fail within an hour. Default: 15. 0 disables this alert.
    #[serde(default)]
    #[schema(value_type = Option<u8>, maximum = 100)]
    user_failures: Patch<i64>,
    /// Whether administrators get an email.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    email: Patch<bool>,
}

impl AlertView {
    fn new(alert: &Alert) -> Self {
        let (address, user) = match &alert.subject {
            AlertSubject::Network(network) => (network, None),
            AlertSubject::User(user) => (&alert.address, Some(user.to_string())),
            AlertSubject::Many(_) => (&alert.address, None),
        };
        Self {
            id: alert.id.to_string(),
            kind: alert.subject.kind().name(),
            address: address.clone(),
            user,
            is_summary: matches!(alert.subject, AlertSubject::Many(_)),
            users: alert.count_users(),
            attempts: alert.attempts,
            first_at: Rfc3339::from(alert.first_at),
            last_at: Rfc3339::from(alert.last_at),
            expires_at: Rfc3339::from(alert.expires_at()),
        }
    }
}

impl From<AlertSettings> for AlertsRule {
    fn from(AlertSettings { spraying_users, user_failures, sends_email }: AlertSettings) -> Self {
        Self { spraying_users, user_failures, email: sends_email }
    }
}

impl AlertsPatch {
    pub(super) fn merge(self, stored: AlertSettings) -> Result<AlertSettings, Problem> {
        let default = AlertSettings::default();
        let users = self
            .spraying_users
            .try_map(|count| parse_threshold("alerts.spraying_users", count, alert::MAX_SPRAYING_USERS))?;
        let failures = self
            .user_failures
            .try_map(|count| parse_threshold("alerts.user_failures", count, alert::MAX_USER_FAILURES))?;

        Ok(AlertSettings {
            spraying_users: users.or(default.spraying_users).unwrap_or(stored.spraying_users),
            user_failures: failures.or(default.user_failures).unwrap_or(stored.user_failures),
            sends_email: self.email.or(default.sends_email).unwrap_or(stored.sends_email),
        })
    }
}

fn parse_threshold(field: &str, count: i64, max: u8) -> Result<u8, Problem> {
    let valid = u8::try_from(count).ok().filter(|count| *count <= max);
    valid.ok_or_else(|| Rejection::invalid(field, &format!("must be at least 0 and at most {max}")).into())
}

async fn list(by: Reader<ReadAudit>, api: &Api) -> Result<Listed<AlertView>, Problem> {
    let Reader { signed, permit } = &by;
    let open = alert::list_open(permit.rows(), permit.account(), api.app.now(&signed.now))?;
    Ok(Listed::whole(signed.rows.revision(), open.iter().map(AlertView::new).collect()))
}

async fn dismiss(by: Writer<WriteSettings>, alert: &str) -> Result<NoContent, Problem> {
    let id = alert.parse::<u64>().map_err(|_| bad_id())?;
    let done = by.execute(Action::Alert(AlertCommand::Dismiss { id })).await?;
    Ok(NoContent(done.revision))
}

async fn list_blocks(by: Reader<ReadAudit>, api: &Api) -> Result<Listed<BlockedAddress>, Problem> {
    let Reader { signed, permit } = &by;
    let blocks = block::list(permit.rows(), permit.account(), api.app.now(&signed.now))?;

    let view =
        |Block { network, expires_at }| BlockedAddress { address: network, expires_at: expires_at.into() };
    Ok(Listed::whole(signed.rows.revision(), blocks.into_iter().map(view).collect()))
}

async fn block(by: Writer<WriteBlocks>, address: &str) -> Result<NoContent, Problem> {
    let command = AlertCommand::Block { address: block::parse_address(address)? };
    Ok(NoContent(by.execute(Action::Alert(command)).await?.revision))
}

async fn unblock(by: Writer<WriteBlocks>, address: &str) -> Result<NoContent, Problem> {
    let command = AlertCommand::Unblock { address: block::parse_address(address)? };
    Ok(NoContent(by.execute(Action::Alert(command)).await?.revision))
}
