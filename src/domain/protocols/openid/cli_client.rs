//! The client `conclave-cli`, through which `conclave login` signs users in.
//!
//! It is an ordinary client: administrators can restrict, disable or delete it.

use super::client::{ClientId, ClientSetting, ClientType, GrantType, GroupsClaim, NewClient};
use super::options::ClientOption;
use crate::{Label, Permission, Rejection};

pub const ID: &str = "conclave-cli";
pub const NAME: &str = "Conclave CLI";

/// A public client for the device flow, whose tokens may do all that their user may.
pub fn new() -> Result<NewClient, Rejection> {
    let settings = vec![
        ClientSetting::Name(Label::parse(NAME)?),
        ClientSetting::Grants(vec![GrantType::RefreshToken, GrantType::DeviceCode]),
        ClientSetting::GroupsClaim(GroupsClaim::Groups),
        ClientSetting::Option(ClientOption::ApiUser(Some(vec![Permission::parse("*")?]))),
    ];
    Ok(NewClient { id: ClientId::parse(ID)?, client_type: ClientType::Public, settings, secret: None })
}
