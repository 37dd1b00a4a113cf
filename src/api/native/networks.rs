//! Networks: the named IP address ranges that access policies refer to.

use serde::{Deserialize, Serialize};
use serde_json::json;
use utoipa::ToSchema;

use super::{Operation, location, route};
use crate::app::permit::ReadSettings;
use crate::body::BodyLimit;
use crate::call::bad_id;
use crate::domain::access_policy::{AccessPolicyCommand, Network, NetworkName, network};
use crate::domain::{Action, Rejection, Reply, Resource};
use crate::handler::{Created, Json, Listed, NewOrExisting, NoContent, Tagged};
use crate::http::problem::Problem;
use crate::signed::{Reader, WriteSettings, Writer};

pub(super) fn operations() -> Vec<Operation> {
    vec![
        route!(GET "/v1/accounts/{account}/networks" => list)
            .read("listNetworks", "Lists the networks")
            .about("They are ordered by name. There are at most 100, in one page."),
        route!(GET "/v1/accounts/{account}/networks/{network}" => show, network)
            .read("getNetwork", "Shows a network"),
        // 2,000 IPv6 ranges exceed the default limit.
        route!(PUT "/v1/accounts/{account}/networks/{network}" => set, network)
            .body_limit(BodyLimit::WITH_METADATA)
            .write("setNetwork", "Creates a network, or replaces its ranges")
            .about(
                "You must manage all roles and groups, and have recent MFA. If a policy with `administration` names \
                 the network, you also need `*`, and the status is 409 `would_lock_out` if this request would lose its \
                 rights. Application sessions that no longer satisfy a policy end at once. If a condition names the \
                 network, you also need `iam:roles:write`.",
            )
            .guarded()
            .example(json!({"ranges": ["203.0.113.0/24", "2001:db8::/32"]}))
            .if_existing("The network existed already.")
            .refuses(&[409, 422]),
        route!(DELETE "/v1/accounts/{account}/networks/{network}" => remove, network)
            .write("deleteNetwork", "Deletes a network")
            .about("It requires the same as a change. The status is 409 `network_in_use` while a policy or a condition names it.")
            .guarded()
            .refuses(&[409]),
    ]
}

/// A named set of IP address ranges.
#[derive(Serialize, ToSchema)]
#[schema(as = Network)]
struct NetworkView {
    /// Its name, which cannot be changed.
    name: String,
    /// Its ranges in CIDR notation, sorted.
    ranges: Vec<String>,
}

/// The ranges of a network.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NetworkSettings {
    /// The name in the path, so that a response can be sent back. It cannot be changed.
    name: Option<String>,
    /// IPv4 and IPv6 addresses, or ranges in CIDR notation without host bits. All networks together have at most 2,000.
    #[schema(min_items = 1)]
    ranges: Vec<String>,
}

impl NetworkView {
    fn new(network: &Network) -> Self {
        Self {
            name: network.name.to_string(),
            ranges: network.ranges.iter().map(ToString::to_string).collect(),
        }
    }
}

impl NetworkSettings {
    pub(super) fn parse(&self, name: &str) -> Result<Network, Rejection> {
        let network = Network::parse(name, self.ranges.as_slice())?;
        check_same_name(self.name.as_deref(), network.name.as_str())?;
        Ok(network)
    }
}

pub(super) fn check_same_name(in_body: Option<&str>, in_path: &str) -> Result<(), Rejection> {
    if in_body.is_some_and(|name| name != in_path) {
        return Err(Rejection::invalid("name", "cannot be changed: omit it, or send the name in the path"));
    }
    Ok(())
}

/// The network in a path; an invalid name counts as one that does not exist.
pub fn network_name(text: &str) -> Result<NetworkName, Problem> {
    NetworkName::parse(text).map_err(|_| bad_id())
}

async fn list(by: Reader<ReadSettings>) -> Result<Listed<NetworkView>, Problem> {
    let Reader { signed, permit } = &by;
    let all = network::list(permit.rows(), permit.account())?;
    Ok(Listed::whole(signed.rows.revision(), all.iter().map(|row| NetworkView::new(&row.value)).collect()))
}

async fn show(by: Reader<ReadSettings>, name: &str) -> Result<Tagged<NetworkView>, Problem> {
    let Reader { signed, permit } = &by;
    let stored = network::find(permit.rows(), permit.account(), &network_name(name)?)?.ok_or_else(bad_id)?;
    Ok(Tagged::new(signed.rows.revision(), stored.revision, &NetworkView::new(&stored.value)))
}

async fn set(
    by: Writer<WriteSettings>,
    name: &str,
    body: Json<'_, NetworkSettings>,
) -> Result<NewOrExisting<Created<NetworkView>, Tagged<NetworkView>>, Problem> {
    let new = body.parse()?.parse(name)?;
    let name = new.name.clone();

    let action = Action::AccessPolicy(AccessPolicyCommand::SetNetwork(new));
    let done = by.execute_on(Resource::Network(name.clone()), action).await?;

    let stored = network::find(&done.view, by.account(), &name)?.ok_or_else(bad_id)?;
    let view = NetworkView::new(&stored.value);
    Ok(if done.reply == Reply::Done {
        let path = location(by.account(), "networks", &name);
        NewOrExisting::New(Created::new(done.revision, stored.revision, &path, &view))
    } else {
        NewOrExisting::Existing(Tagged::new(done.revision, stored.revision, &view))
    })
}

async fn remove(by: Writer<WriteSettings>, name: &str) -> Result<NoContent, Problem> {
    let name = network_name(name)?;
    let action = Action::AccessPolicy(AccessPolicyCommand::DeleteNetwork(name.clone()));
    let done = by.execute_on(Resource::Network(name), action).await?;
    Ok(NoContent(done.revision))
}
