//! The member `api_access` of a client.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{changed, texts};
use crate::domain::openid::api_access::ApiAccess;
use crate::domain::openid::options::ClientOption;
use crate::http::Patch;
use crate::http::problem::Problem;
use crate::native::client_body::permissions;

/// Which of a client's tokens this API accepts, if they were requested with the scope `conclave`.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct ApiAccessPatch {
    /// Whether tokens from client credentials may do all that an API key of the service account may. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    service: Patch<bool>,
    /// The most that the token of a user may do: at most 50 permissions, of which it has those that the user holds. An empty
    /// list allows `check` and reads about the user. With `null`, the default, tokens of users are rejected.
    #[serde(default)]
    #[schema(value_type = Option<Vec<String>>)]
    user: Patch<Vec<String>>,
}

impl ApiAccessPatch {
    pub(super) const REMOVE: Self = Self { service: Patch::Remove, user: Patch::Remove };

    pub(super) fn options(self) -> Result<Vec<ClientOption>, Problem> {
        let user = changed(self.user.try_map(|list| permissions(&list, "api_access.user"))?);
        let options = [self.service.or(false).map(ClientOption::ApiService), user.map(ClientOption::ApiUser)];
        Ok(options.into_iter().flatten().collect())
    }
}

/// Which of a client's tokens this API accepts.
#[derive(Serialize, ToSchema)]
#[schema(as = ApiAccess)]
pub(super) struct ApiAccessView {
    /// Whether tokens from client credentials may do all that an API key of the service account may.
    service: bool,
    /// The most that the token of a user may do. With `null`, tokens of users are rejected.
    user: Option<Vec<String>>,
}

impl ApiAccessView {
    pub(super) fn new(access: &ApiAccess) -> Self {
        Self { service: access.service, user: access.user.as_deref().map(texts) }
    }
}
