//! Exports the users of an account as a file.

use conclave_cluster::state::View;
use conclave_import::export::{Domain, ExportFormat, RealmName, Settings};
use serde::Deserialize;
use utoipa::IntoParams;
use warp::http::StatusCode;
use warp::http::header::{CONTENT_DISPOSITION, HeaderValue};
use warp::reply::Response;

use super::{Api, Call, Operation, client_json, route};
use crate::app::admit::reads::{LongRead, TooManyReads};
use crate::app::exports::Export;
use crate::app::permit::ReadUsers;
use crate::app::read_budget::BudgetClass;
use crate::app::{App, Caller, Failure, Request};
use crate::call::REVISION;
use crate::domain::{Rejection, slug};
use crate::handler::{Query, RawResponse};
use crate::http::problem::Problem;
use crate::http::stream;
use crate::signed::Reader;

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/export" => export).budget(BudgetClass::Unlimited)
            .read("exportAccount", "Exports users, groups, roles and clients as a file")
            .about(
                "The file shows the revision in the header `Conclave-Revision`, and is streamed. If the export fails, \
                 the connection breaks before the end of the body. It also requires `iam:groups:read`; \
                 `iam:roles:read`, except for `ldif`; and `iam:clients:read` for `conclave` and `keycloak`. A \
                 password hash that the format cannot carry is marked with `password_left_out`. No format has \
                 registered resources, so roles on their parents do not reach them after an import.",
            )
            .refuses(&[429])
            .gives_bytes("*/*")
            .or_json_file(),
    ]
}

#[derive(Debug, Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(deny_unknown_fields)]
pub struct ExportQuery {
    /// `conclave` (the default), `keycloak`, `auth0` (a tar archive), `csv` or `ldif`.
    pub format: Option<String>,
    /// Includes password hashes. This requires the root user (in the account `default`: a user with `*`), and a
    /// sign-in within the last 10 minutes.
    pub passwords: Option<bool>,
    /// For `ldif`: the domain that the suffix is made of. Default: `example.com`, for `dc=example,dc=com`.
    pub ldap_domain: Option<String>,
    /// For `keycloak`: the name of the realm. Also exports mappers, scopes and a user profile, and disables the clients that
    /// have an access rule.
    pub realm: Option<String>,
    /// Instead lists the leavers and the changed credentials since the last import, to apply at the source before going
    /// back to it. `format` is then `json` (the default) or `csv`.
    pub changes_since_import: Option<bool>,
}

/// Why an export does not start. The console offers a new sign-in for some failures.
pub enum ExportError {
    Failed(Failure),
    Invalid(Problem),
}

async fn export(
    by: Reader<ReadUsers>,
    api: &Api,
    call: &Call,
    query: Query<'_, ExportQuery>,
) -> Result<RawResponse, Problem> {
    let query = query.parse()?;
    match download(api, call, &by.signed.caller, by.permit.rows(), &query).await {
        Ok(file) => Ok(RawResponse(file)),
        Err(ExportError::Failed(failure)) => Err(failure.into()),
        Err(ExportError::Invalid(problem)) => Err(problem),
    }
}

/// Authorizes and audits an export of `rows`, and responds with the file.
pub async fn download(
    api: &Api,
    call: &Call,
    caller: &Caller,
    rows: &View,
    query: &ExportQuery,
) -> Result<Response, ExportError> {
    if query.changes_since_import == Some(true) {
        return download_changes(api, call, caller, rows, query).map_err(ExportError::Invalid);
    }

    let settings =
        query.settings(caller, rows).map_err(|rejection| ExportError::Invalid(rejection.into()))?;
    let format = settings.format;
    let name = format!("attachment; filename=\"{}\"", format.file_name(settings.name()));
    let name =
        HeaderValue::from_bytes(name.as_bytes()).map_err(|_| ExportError::Invalid(Problem::internal()))?;
    let reading = begin_long_read(&api.app, caller).map_err(ExportError::Invalid)?;
    let export =
        Export { caller: caller.clone(), settings, rows: rows.clone(), describe_client: client_json };
    let request = Request::once(call.context.deadline, call.origin()).sent_from(call.address());
    let file = api.app.export(export, reading, &request).await.map_err(ExportError::Failed)?;
    let mut response = stream::reply(format.media_type(), file.parts);
    response.headers_mut().insert(REVISION, HeaderValue::from(file.revision));
    response.headers_mut().insert(CONTENT_DISPOSITION, name);
    Ok(response)
}

fn download_changes(
    api: &Api,
    call: &Call,
    caller: &Caller,
    rows: &View,
    query: &ExportQuery,
) -> Result<Response, Problem> {
    if query.passwords == Some(true) {
        return Err(Rejection::invalid("passwords", "the list of changes has no passwords").into());
    }
    let (is_csv, media_type, name) = match query.format.as_deref() {
        None | Some("json") => (false, "application/json", "attachment; filename=\"changes.json\""),
        Some("csv") => (true, ExportFormat::Csv.media_type(), "attachment; filename=\"changes.csv\""),
        Some(_) => return Err(Rejection::invalid("format", "must be `json` or `csv`").into()),
    };

    let reading = begin_long_read(&api.app, caller)?;
    let request = Request::once(call.context.deadline, call.origin()).sent_from(call.address());
    let file = api.app.export_changes(caller.clone(), rows.clone(), is_csv, reading, &request)?;

    let mut response = stream::reply(media_type, file.parts);
    response.headers_mut().insert(REVISION, HeaderValue::from(file.revision));
    response.headers_mut().insert(CONTENT_DISPOSITION, HeaderValue::from_static(name));
    Ok(response)
}

/// Starts an export or another long read. It counts as running until the value is dropped.
///
/// # Errors
/// 429 if the caller has too many of them on this node, 503 if all callers together have too many.
pub fn begin_long_read(app: &App, caller: &Caller) -> Result<LongRead, Problem> {
    app.long_reads.begin(caller.account(), caller.principal()).map_err(|error| {
        let status = match error {
            TooManyReads::OfUser => StatusCode::TOO_MANY_REQUESTS,
            TooManyReads::OfNode => StatusCode::SERVICE_UNAVAILABLE,
        };
        Problem::new(status, "too_many_reads", format!("{error}. Wait until one has ended.")).retry_after(5)
    })
}

impl ExportQuery {
    fn settings(&self, caller: &Caller, rows: &View) -> Result<Settings, Rejection> {
        let format = self.format.as_deref().map_or(Some(ExportFormat::Conclave), ExportFormat::parse);
        let format = format.ok_or_else(|| {
            Rejection::invalid("format", "must be `conclave`, `keycloak`, `auth0`, `csv` or `ldif`")
        })?;
        let ldap_domain = self.ldap_domain.as_deref().map_or_else(|| Some(Domain::default()), Domain::parse);
        let ldap_domain = ldap_domain
            .ok_or_else(|| Rejection::invalid("ldap_domain", "must be a domain name, such as example.com"))?;

        let realm = self.realm.as_deref().and_then(RealmName::parse);
        let is_keycloak = format == ExportFormat::Keycloak;
        if self.realm.is_some() && !is_keycloak {
            return Err(Rejection::invalid("realm", "requires the format `keycloak`"));
        }
        if self.realm.is_some() && realm.is_none() {
            let rule = "must be up to 200 letters, digits and `-_.`, begin with a letter or digit, and not be `master`";
            return Err(Rejection::invalid("realm", rule));
        }

        let slug = slug::of(rows, caller.account())?;
        let slug = slug.filter(|slug| !is_keycloak || RealmName::parse(slug.as_str()).is_some());
        let account = slug.map_or_else(|| caller.account().to_string(), |slug| slug.as_str().to_owned());
        Ok(Settings {
            format,
            account,
            realm,
            with_passwords: self.passwords.unwrap_or_default(),
            ldap_domain,
            ..Settings::default()
        })
    }
}
