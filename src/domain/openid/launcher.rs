//! How an application appears in the launcher, "My apps".

use serde::{Deserialize, Serialize};

use super::brand::Logo;
use super::client::ClientId;
use crate::rows::tables;
use crate::{AccountId, Label, Read, Rejection};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Launcher {
    pub is_hidden: bool,
    pub description: Option<Label>,
    pub icon: Option<Logo>,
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
    Ok(found.map(|row| row.value).unwrap_or_default())
}
