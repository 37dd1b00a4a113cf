//! Reads the body of a plan or an apply. It may be far longer than other bodies, so it is kept only for an authenticated caller.

use std::marker::PhantomData;
use std::time::Duration;

use serde::de::DeserializeOwned;
use tokio::time::Instant;
use utoipa::ToSchema;

use crate::Api;
use crate::access::{Access, Authorized, Need};
use crate::app::read_budget::{charge_memory, charge_upload};
use crate::call::Call;
use crate::docs::Contract;
use crate::domain::AccountId;
use crate::handler::{Input, InputSource};
use crate::http::json;
use crate::http::problem::Problem;
use crate::native::export::begin_long_read;
use crate::signed::Signed;

/// A caller, and its request with the whole body.
pub(super) struct Uploaded {
    pub(super) signed: Signed,
    pub(super) call: Call,
}

/// The JSON body that an [`Uploaded`] caller holds.
pub(super) struct UploadedJson<T>(PhantomData<fn() -> T>);

const MAX_BODY_BYTES: usize = 2 * 1024 * 1024;
/// For each of the authentication, the upload, and the work. The deadline of an upload is meant for backups.
const TIMEOUT: Duration = Duration::from_secs(15);

impl Authorized for Uploaded {
    const ACCESS: Access = Access::Bearer(Need::Nothing);

    async fn authorize(api: &Api, call: &Call) -> Result<Self, Problem> {
        let mut call = call.clone();
        call.context.deadline = Instant::now() + TIMEOUT;
        // Without a slot, any user could fill the account's memory with stalled uploads.
        let admitted = Signed::authorize(api, &call)
            .await
            .and_then(|signed| Ok((begin_long_read(&api.app, &signed.caller)?, signed)));
        let account = admitted.as_ref().ok().map(|(_, signed)| signed.caller.account());

        // A client that is still sending would see a broken connection, and not that its token has expired.
        let body = tokio::time::timeout(TIMEOUT, read(&call, account)).await;
        let (_slot, signed) = admitted?;
        call.set_body(body.map_err(|_| incomplete())??.into());
        call.context.deadline = Instant::now() + TIMEOUT;
        Ok(Self { signed, call })
    }
}

impl<T: DeserializeOwned> UploadedJson<T> {
    #[expect(clippy::unused_self, reason = "`self` ties the parsed type to the documented one")]
    pub(super) fn parse(&self, by: &Uploaded) -> Result<T, Problem> {
        json::check_content_type(by.call.headers())?;
        let parsed = json::parse_up_to(by.call.raw_body(), MAX_BODY_BYTES)?;

        charge_memory(by.signed.caller.account());
        Ok(parsed)
    }
}

impl<'r, T: DeserializeOwned + ToSchema> Input<'r> for UploadedJson<T> {
    fn extract(_: &mut InputSource<'r, '_>) -> Self {
        Self(PhantomData)
    }

    fn describe(contract: &mut Contract) {
        contract.set_body::<T>();
    }
}

/// Without an account to charge, the body is discarded.
async fn read(call: &Call, account: Option<AccountId>) -> Result<Vec<u8>, Problem> {
    let mut parts = call.context.upload.as_ref().ok_or_else(incomplete)?.into_parts();
    let (mut body, mut length) = (Vec::new(), 0);
    while let Some(part) = parts.recv().await {
        let part = part.map_err(|_| incomplete())?;
        length += part.len();
        if let Some(account) = account
            && length <= MAX_BODY_BYTES
        {
            body.extend_from_slice(&part);
            charge_upload(account, length);
        }
    }
    if length > MAX_BODY_BYTES { Err(Problem::too_large(MAX_BODY_BYTES)) } else { Ok(body) }
}

fn incomplete() -> Problem {
    Problem::bad_request("invalid_body", "The body did not arrive completely.")
}
