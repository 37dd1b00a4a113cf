//! The member `launcher` of a client.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::{changed, invalid, label};
use crate::domain::openid::brand::Logo;
use crate::domain::openid::launcher::{Launcher, LauncherSetting};
use crate::domain::openid::options::ClientOption;
use crate::fields::LabelText;
use crate::http::Patch;
use crate::http::problem::Problem;

/// How an application appears in My apps.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(in crate::native) struct LauncherPatch {
    /// Whether it has no tile. This does not restrict access. Default: `false`.
    #[serde(default)]
    #[schema(value_type = Option<bool>)]
    hidden: Patch<bool>,
    /// The text below its name: at most 200 characters.
    #[serde(default)]
    #[schema(value_type = Option<LabelText>)]
    description: Patch<String>,
    /// A PNG or WebP file of at most 8 KiB, in base64.
    #[serde(default)]
    #[schema(value_type = Option<String>)]
    icon: Patch<String>,
}

impl LauncherPatch {
    pub(super) const REMOVE: Self =
        Self { hidden: Patch::Remove, description: Patch::Remove, icon: Patch::Remove };

    pub(super) fn options(self) -> Result<Vec<ClientOption>, Problem> {
        let icon = |text: String| {
            Logo::new(STANDARD.decode(text).unwrap_or_default()).map_err(|_| {
                invalid("launcher.icon", "must be a PNG or WebP file of at most 8 KiB, in base64")
            })
        };
        let description = self.description.try_map(|text| label(text.trim(), "launcher.description"))?;
        let settings = [
            self.hidden.or(false).map(LauncherSetting::IsHidden),
            changed(description)
                .map(|text| LauncherSetting::Description(text.filter(|text| !text.as_str().is_empty()))),
            changed(self.icon.try_map(icon)?).map(LauncherSetting::Icon),
        ];
        Ok(settings.into_iter().flatten().map(ClientOption::Launcher).collect())
    }
}

/// How an application appears in My apps.
#[derive(Serialize, ToSchema)]
#[schema(as = Launcher)]
pub(super) struct LauncherView {
    /// Whether it has no tile.
    hidden: bool,
    /// The text below its name.
    description: Option<LabelText>,
    /// A PNG or WebP file, in base64.
    icon: Option<String>,
}

impl LauncherView {
    pub(super) fn new(launcher: &Launcher) -> Option<Self> {
        (*launcher != Launcher::default()).then(|| Self {
            hidden: launcher.is_hidden,
            description: launcher.description.as_ref().map(LabelText::new),
            icon: launcher.icon.as_ref().map(|icon| STANDARD.encode(icon.bytes())),
        })
    }
}
