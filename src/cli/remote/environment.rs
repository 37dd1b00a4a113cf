//! The environment variables with which scripts connect.

use conclave_client::native::ClientAssertion;
use zeroize::Zeroizing;

use crate::config::text;
use crate::secret::Secret;
use crate::{BadInput, TOKEN_VARIABLE};

pub(super) enum Credentials {
    Token(Secret<String>),
    ApiKey(Secret<String>),
    Application(Application),
    Workload { client_id: String, assertion: ClientAssertion },
}

pub(super) struct Application {
    pub(super) id: String,
    pub(super) secret: Secret<String>,
}

pub(crate) const URL: &str = "CONCLAVE_URL";
pub(crate) const ACCOUNT: &str = "CONCLAVE_ACCOUNT";
pub(crate) const CONTEXT: &str = "CONCLAVE_CONTEXT";
pub(super) const API_KEY: &str = "CONCLAVE_API_KEY";
pub(super) const CLIENT_ID: &str = "CONCLAVE_CLIENT_ID";
pub(super) const CLIENT_SECRET: &str = "CONCLAVE_CLIENT_SECRET";
pub(super) const ASSERTION_FILE: &str = ClientAssertion::VARIABLE;

/// These belong to a client, so they are not settings of a node.
pub(crate) const VARIABLES: [&str; 8] =
    [URL, ACCOUNT, CONTEXT, TOKEN_VARIABLE, API_KEY, CLIENT_ID, CLIENT_SECRET, ASSERTION_FILE];

impl Credentials {
    pub(super) fn of_environment() -> Result<Option<Self>, BadInput> {
        if let Some(token) = variable(TOKEN_VARIABLE)? {
            return Ok(Some(Self::Token(token.into())));
        }
        if let Some(key) = variable(API_KEY)? {
            return Ok(Some(Self::ApiKey(key.into())));
        }
        match (variable(CLIENT_ID)?, variable(CLIENT_SECRET)?.map(Secret::new), variable(ASSERTION_FILE)?) {
            (Some(id), Some(secret), _) => Ok(Some(Self::Application(Application { id, secret }))),
            (Some(client_id), None, Some(file)) => {
                Ok(Some(Self::Workload { client_id, assertion: ClientAssertion::from_file(file) }))
            }
            (None, None, None) => Ok(None),
            _ => {
                Err(BadInput(format!("set both {CLIENT_ID} and one of {CLIENT_SECRET} or {ASSERTION_FILE}")))
            }
        }
    }

    pub(super) const fn variable(&self) -> &'static str {
        match self {
            Self::Token(_) => TOKEN_VARIABLE,
            Self::ApiKey(_) => API_KEY,
            Self::Application(_) => CLIENT_SECRET,
            Self::Workload { .. } => ASSERTION_FILE,
        }
    }
}

/// The variable that keeps commands from using the current context.
pub(crate) fn overriding_variable(current: &str) -> Option<&'static str> {
    match Credentials::of_environment().ok()? {
        Some(credentials) => Some(credentials.variable()),
        None => (variable(CONTEXT).ok()?? != current).then_some(CONTEXT),
    }
}

pub(crate) fn setting(flag: Option<&str>, name: &str) -> Result<Option<String>, BadInput> {
    flag.map_or_else(|| variable(name), |value| Ok(Some(value.to_owned())))
}

/// An empty variable counts as not set, as for the settings of a node.
fn variable(name: &str) -> Result<Option<String>, BadInput> {
    let Some(value) = std::env::var_os(name) else { return Ok(None) };
    let value = Zeroizing::new(value.into_string().map_err(|_| BadInput(format!("{name} is not UTF-8")))?);
    Ok(Some(text::bare(&value).to_owned()).filter(|value| !value.is_empty()))
}
