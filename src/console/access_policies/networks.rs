//! `/console/{account}/networks`: the list of networks, and the page of each.

use askama::Template;
use askama::filters::HtmlSafe;
use conclave_cluster::state::View;

use super::{PolicyPanel, network_url, sentence};
use crate::api::Answer;
use crate::api::native::networks::network_name;
use crate::app::permit::ReadSettings;
use crate::domain::access_policy::{self, AccessPolicyCommand, Network, network};
use crate::domain::authority::permission;
use crate::domain::{Action, Stored};
use crate::forms::{ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::overview::counted;
use crate::page::Page;

/// The IP address of this request, as policies see it.
#[derive(Template)]
#[template(path = "own_address.html", config = "pages/askama.toml")]
pub(super) struct OwnAddress {
    known: Option<String>,
    /// Such as `the network office`.
    inside: String,
    /// The proxy, if the address is unknown.
    proxy: String,
    is_forwarded: bool,
}

impl HtmlSafe for OwnAddress {}

#[derive(Template)]
#[template(path = "networks.html", config = "pages/askama.toml")]
struct NetworkList {
    frame: Frame,
    own_address: OwnAddress,
    lines: Vec<NetworkLine>,
    may_create: bool,
}

struct NetworkLine {
    name: String,
    ranges: String,
    has_ipv6: bool,
    /// Such as `2 policies`.
    used_by: String,
}

#[derive(Template)]
#[template(path = "network.html", config = "pages/askama.toml")]
struct NetworkPage {
    frame: Frame,
    here: String,
    own_address: OwnAddress,
    network: Network,
    has_proxies: bool,
    policies: Option<PolicyPanel>,
    may_change: bool,
}

impl OwnAddress {
    pub(super) fn new(page: &Page<'_>) -> Result<Self, Problem> {
        page.require(permission::READ_SETTINGS)?;
        let address = page.call.address();
        let mut networks = network::list(page.view, page.account)?;
        networks.retain(|row| address.is_some_and(|known| row.value.contains(known)));
        let names: Vec<String> = networks.iter().map(|row| row.value.name.to_string()).collect();

        Ok(Self {
            known: address.map(|known| known.to_string()),
            inside: if names.is_empty() { "no network".to_owned() } else { sentence::name_networks(&names) },
            proxy: page.call.origin().address.unwrap_or_default(),
            is_forwarded: page.call.headers().contains_key("x-forwarded-for"),
        })
    }
}

/// The network in the path.
pub(super) fn existing(page: &Page<'_>, rows: &View) -> Result<Stored<Network>, Problem> {
    let permit = page.permit_at::<ReadSettings>(rows)?;
    let name = network_name(page.call.parameter("network"))?;
    let missing = || Problem::not_found("This network does not exist, or was deleted.");
    network::find(permit.rows(), permit.account(), &name)?.ok_or_else(missing)
}

pub(super) fn list_ranges(network: &Network) -> Vec<String> {
    network.ranges.iter().map(ToString::to_string).collect()
}

pub(super) async fn list(page: &Page<'_>) -> Answer {
    let policies = access_policy::list(page.view, page.account)?;
    let mut lines = Vec::new();
    for Stored { value: one, .. } in network::list(page.view, page.account)? {
        let uses = policies.iter().filter(|row| row.value.names_network(&one.name)).count();
        lines.push(NetworkLine {
            name: one.name.to_string(),
            ranges: sentence::join(&list_ranges(&one), one.ranges.len()),
            has_ipv6: one.has_ipv6(),
            used_by: counted(uses, "policy", "policies"),
        });
    }

    page.show(&NetworkList {
        frame: Frame::new(page, Section::Policies, "Networks")?,
        own_address: OwnAddress::new(page)?,
        lines,
        may_create: page.holds(permission::WRITE_SETTINGS)?,
    })
}

pub(super) async fn show(page: &Page<'_>) -> Answer {
    let network = existing(page, page.view)?.value;
    let deletion = Action::AccessPolicy(AccessPolicyCommand::DeleteNetwork(network.name.clone()));
    page.show(&NetworkPage {
        frame: Frame::new(page, Section::Policies, network.name.as_str())?,
        here: network_url(page, &network.name),
        own_address: OwnAddress::new(page)?,
        policies: PolicyPanel::of_network(page, &network.name)?,
        has_proxies: page.call.context.trusted_proxies.iter().any(|range| network.overlaps(range)),
        may_change: page.may(page.view, &deletion)?,
        network,
    })
}

pub(super) async fn ask_to_delete(page: &Page<'_>) -> Answer {
    let name = existing(page, page.view)?.value.name;
    let frame =
        Frame::new(page, Section::Policies, format!("Delete the network {}?", quoted(name.as_str())))?;
    let same = by_api(&frame, "DELETE", &format!("networks/{name}"));
    ask_first(page, frame, "Nobody’s access changes.", "Delete network", network_url(page, &name), same)
}

pub(super) async fn delete(page: &Page<'_>) -> Answer {
    let name = existing(page, &page.rows()?)?.value.name;
    let message = format!("The network {} was deleted.", quoted(name.as_str()));

    page.execute(Action::AccessPolicy(AccessPolicyCommand::DeleteNetwork(name))).await?;
    page.done(&format!("/console/{}/networks", page.account), &message, None)
}
