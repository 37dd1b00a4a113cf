//! `/api`: the authorization service RODMENA `auth`. Roles, their permissions and members, in the account that the
//! client's key owns.
//!
//! # Compatibility choices
//! - The real clients stop sending requests for a minute after five 4xx replies in a row. So a write that has nothing
//!   to do gives 200 with `false`, and only requests that no client should send are refused.
//! - They send `Content-Type: application/json` with an empty body. If the path says everything, the body is not read.
//! - A key needs no registration. A key without an account reads as an empty account; the first write that has
//!   something to write opens the account.
//! - Names are those of the 3.x releases, which allow less than the domain rules: `*` and `:` mean nothing here.
//! - All errors have one format, even where the original returns a page: its clients check only the status.
//! - A list is always complete. This API has no paging, and a truncated list would mean that the missing users have no
//!   permission. A list that is too long is refused.

mod audit;
mod caller;
mod checks;
mod envelope;
mod keys;
mod memberships;
mod names;
mod permissions;
mod roles;
mod seen;
mod settings;
pub mod time;
mod user_keys;
mod workflows;

use super::call::Call;
use super::docs::{Operation, Section, routes_of};
use super::{Answer, Api, LimitClass, Route, in_class, route};

pub use caller::gate;
pub use envelope::render;

/// All routes below `/api` that are not those of another surface.
pub fn routes() -> Vec<Route> {
    in_class(LimitClass::Rodmena, routes_of(&[operations()]))
}

pub(super) fn operations() -> Section {
    let operations = [
        roles::operations(),
        permissions::operations(),
        memberships::operations(),
        checks::operations(),
        workflows::operations(),
        user_keys::operations(),
        keys::operations(),
        settings::operations(),
        audit::operations(),
    ]
    .concat();
    let about = "Roles, permissions and memberships under `/api`, in the account that belongs to the client key: \
        a UUID of version 4 that the client generates. A write that has nothing to change responds with 200 with \
        `false`.";
    Section { tag: "Authorization by client key", about, operations }
}

/// The only path that takes no key: its callers have lost their key.
const RECOVER: &str = "/api/keys/recover";

/// The most rows of a list.
const MAX_ROWS: usize = 50_000;
