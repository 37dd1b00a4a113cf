//! How an application appears in the launcher, "My apps".

use serde::{Deserialize, Serialize};

use super::brand::Logo;
use super::client::ClientId;
use super::{access, proxy};
use crate::rows::tables;
use crate::saml::application::start_url;
use crate::{AccountId, Label, Read, Rejection, Stored, UserId};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Launcher {
    pub is_hidden: bool,
    pub description: Option<Label>,
    pub icon: Option<Logo>,
}

/// An application in the launcher of a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tile {
    pub client: ClientId,
    pub name: Label,
    /// Its home page, else its SAML start URL, else its first origin for forward auth.
    pub url: Label,
    pub description: Option<Label>,
    /// The revision of the client, if it has an icon.
    pub icon: Option<u64>,
}

/// A change of one value. New variants go at the end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LauncherSetting {
    IsHidden(bool),
    Description(Option<Label>),
    Icon(Option<Logo>),
}

impl Launcher {
    pub(super) fn set(&mut self, setting: &LauncherSetting) {
        match setting.clone() {
            LauncherSetting::IsHidden(is_hidden) => self.is_hidden = is_hidden,
            LauncherSetting::Description(description) => self.description = description,
            LauncherSetting::Icon(icon) => self.icon = icon,
        }
    }
}

pub fn of(rows: &dyn Read, account: AccountId, client: &ClientId) -> Result<Launcher, Rejection> {
    let found = tables::CLIENT_LAUNCHER.get(rows, account, client.as_str().as_bytes())?;
    Ok(found.map_or_default(|row| row.value))
}

/// The tiles of a user, ordered by name: the applications that the user may use, that are not hidden, and that have a URL.
pub fn tiles(rows: &dyn Read, account: AccountId, user: UserId) -> Result<Vec<Tile>, Rejection> {
    let mut tiles = Vec::new();
    for Stored { revision, value: client } in access::clients_admitting(rows, account, user)? {
        let origin = proxy::of(rows, account, &client.id)?.and_then(|proxy| proxy.origins.into_iter().next());
        let start = start_url(rows, account, &client.id)?.and_then(|url| Label::parse(&url).ok());
        let Some(url) = client.home_page.or(start).or(origin) else { continue };
        let Launcher { is_hidden, description, icon } = of(rows, account, &client.id)?;
        if !is_hidden {
            let icon = icon.map(|_| revision);
            tiles.push(Tile { client: client.id, name: client.name, url, description, icon });
        }
    }
    Ok(tiles)
}
