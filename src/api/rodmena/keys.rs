//! The client key: its holder replaces it, or recovers a lost one with the rotate key.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::caller::Writer;
use super::envelope::{Conflict, conflict, envelope, wraps};
use super::seen::Seen;
use super::{Answer, Api, Call, Operation, route};
use crate::app::Failure;
use crate::app::holders::Absent;
use crate::app::read_budget::BudgetClass;
use crate::app::scans::run_unqueued;
use crate::auth::client_key::ClientKey;
use crate::auth::token;
use crate::domain::{AccountId, Action, Rejection, holder};
use crate::http::problem::Problem;
use crate::secret::Secret;

pub(super) fn operations() -> Vec<Operation> {
    let recovery = json!({"rotate_key": "rrk_0000000000000000000000000000000000000000000"});
    vec![
        wraps::<Rotated>(
            route!(POST "/api/keys/rotate", Writer => rotate)
                .budget(BudgetClass::Unlimited)
                .write("authzRotateKey", "Rotates the client key"),
        )
        .about(
            "Takes no body. The old key stops working. Send an `Idempotency-Key`, so that a retry \
                 returns the same new key: it is shown only once.",
        ),
        wraps::<RotateKey>(
            route!(POST "/api/keys/get_rotate_key", Writer => issue_recovery).write(
                "authzGetRotateKey",
                "Returns the rotate key, which can replace a lost client key once",
            ),
        )
        .about("Takes no body.")
        .refuses(&[403])
        .refuses_with::<Conflict<'_>>(409, "The rotate key was returned before."),
        wraps::<Recovered>(
            route!(POST "/api/keys/recover", open => recover)
                .write("authzRecoverKey", "Replaces a lost client key, using the rotate key"),
        )
        .about("Takes no client key. The rotate key works once; the response has a new one.")
        .takes::<Recovery>(recovery)
        .refuses(&[401]),
    ]
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRotated)]
struct Rotated {
    /// The new client key. It is shown only once.
    new_key: String,
    /// Counts of what the new key owns.
    migrated: Migrated,
}

/// What the new key owns.
#[derive(Default, Serialize, ToSchema)]
#[schema(as = AuthzMigrated)]
struct Migrated {
    /// The number of roles.
    roles: usize,
    /// The number of role assignments.
    memberships: usize,
    /// The number of permissions in roles.
    permissions: usize,
    /// The number of API keys.
    api_keys: usize,
    /// The number of stored settings.
    settings: usize,
}

async fn rotate(api: &Api, _: &Call, writer: &Writer) -> Answer {
    let next = api.app.draw_client_key(&writer.request)?;
    let action = Action::RotateHolder { next: next.hash() };
    let written = api.write(writer, Absent::Leave, action, |_| false).await?;
    let migrated = match written.account {
        Some(account) => {
            let rows = written.rows.clone();
            // The old key is invalid by now, so the response must not wait in a queue until it times out.
            let held = run_unqueued(move || holder::holdings(&rows, account)).await??;
            Migrated {
                roles: held.roles,
                memberships: held.members,
                permissions: held.permissions,
                api_keys: held.subject_keys,
                settings: usize::from(held.has_settings),
            }
        }
        // A key without an account owns nothing.
        None => Migrated::default(),
    };
    let rotated = Rotated { new_key: next.text().expose().clone(), migrated };
    Ok(envelope(api, &written.rows, "Replaced the client key", rotated))
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRotateKey)]
struct RotateKey {
    /// The rotate key, which replaces a lost client key. It is shown only once.
    rotate_key: String,
}

async fn issue_recovery(api: &Api, call: &Call, writer: &Writer) -> Answer {
    let secret = api.app.draw_recovery(&writer.request)?;
    let action = Action::SetRecovery { secret: token::hash(secret.expose()) };
    let known = |rule: &Rejection| *rule == Rejection::RecoveryIssued;
    let written = api.write(writer, Absent::Open, action, known).await?;
    if written.refusal.is_some() {
        api.tried(call, &written, false, Seen::new("account-key.issue-recovery", ""));
        let hint = "The rotate key was returned before, and only its hash is stored. If it is lost, keep \
             the client key safe: POST /api/keys/rotate still replaces that.";
        return Ok(conflict(&written.rows, "rotate_key_already_issued", hint));
    }
    let message = "The rotate key, which replaces a lost client key. It is shown only once";
    Ok(envelope(api, &written.rows, message, RotateKey { rotate_key: secret.expose().clone() }))
}

#[derive(Deserialize, ToSchema)]
#[schema(as = AuthzRecovery)]
#[serde(deny_unknown_fields)]
struct Recovery {
    /// The rotate key: `rrk_` and 43 letters and digits.
    #[schema(value_type = String)]
    rotate_key: Secret<String>,
    /// The new client key, an unused UUID of version 4. Default: a random one.
    #[schema(value_type = Option<String>)]
    new_client_key: Option<Secret<String>>,
}

#[derive(Serialize, ToSchema)]
#[schema(as = AuthzRecovered)]
struct Recovered {
    /// The new client key. It is shown only once.
    client_key: String,
    /// The next rotate key. It is shown only once; the previous one is used up.
    rotate_key: String,
}

async fn recover(api: &Api, call: &Call) -> Answer {
    let body: Recovery = call.json()?;
    let wanted = match &body.new_client_key {
        None => None,
        Some(text) => Some(ClientKey::parse(text.expose()).ok_or_else(|| {
            Problem::from(Rejection::invalid(
                "new_client_key",
                "a client key is a UUID of version 4, with hyphens",
            ))
        })?),
    };
    match api.app.recover_key(body.rotate_key.expose(), wanted, &call.request("", "")?).await {
        Ok(recovered) => {
            let answer = Recovered {
                client_key: recovered.key.text().expose().clone(),
                rotate_key: recovered.recovery.expose().clone(),
            };
            Ok(envelope(
                api,
                &recovered.done.view,
                "The account has a new client key. It is shown only once",
                answer,
            ))
        }
        Err(Failure::Rejected(Rejection::BadCredentials)) => {
            // The account that the caller meant is unknown.
            api.tried_in(AccountId::CLUSTER, call, Seen::new("account-key.recover", "").answered(false));
            Err(Problem::unauthenticated("bad_rotate_key", "The rotate key is invalid."))
        }
        Err(Failure::Rejected(Rejection::KeyTaken)) => {
            let detail =
                "The new client key owns an account already: choose another, or none, to have one drawn.";
            Err(Problem::bad_request("key_taken", detail))
        }
        Err(other) => Err(other.into()),
    }
}
