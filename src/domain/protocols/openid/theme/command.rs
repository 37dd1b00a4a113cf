//! The commands of themes.

use serde::{Deserialize, Serialize};

use super::{Design, FileName, Theme, ThemeName, file, find};
use crate::authority::{Me, permission};
use crate::rule::{Audited, Callers, Effect, Rule, Spec};
use crate::{AccountId, Context, Read, Rejection, Reply, Resource, level};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ThemeCommand {
    /// Creates a theme, or replaces all but its files. Replies [`Reply::Done`] if it is new.
    Set {
        theme: ThemeName,
        design: Box<Design>,
    },
    Delete {
        theme: ThemeName,
    },
    PutFile {
        theme: ThemeName,
        file: FileName,
        bytes: Vec<u8>,
    },
    DeleteFile {
        theme: ThemeName,
        file: FileName,
    },
}

impl ThemeCommand {
    const fn theme(&self) -> &ThemeName {
        let (Self::Set { theme, .. }
        | Self::Delete { theme }
        | Self::PutFile { theme, .. }
        | Self::DeleteFile { theme, .. }) = self;
        theme
    }

    /// CSS and texts can hide what a consent page says. So can a file that the CSS shows, and a font with other glyphs.
    fn can_mislead(&self, rows: &dyn Read, account: AccountId) -> Result<bool, Rejection> {
        let before = find(rows, account, self.theme())?
            .map_or_else(|| Theme::empty(self.theme().clone()), |row| row.value);
        Ok(match self {
            Self::Set { design, .. } => before.with(design).is_ok_and(|after| {
                (after.css, after.texts, &after.style.font) != (before.css, before.texts, &before.style.font)
            }),
            Self::PutFile { file, .. } | Self::DeleteFile { file, .. } => {
                before.css.is_some() || before.style.font.as_ref() == Some(file)
            }
            Self::Delete { .. } => false,
        })
    }
}

impl Rule for ThemeCommand {
    fn spec(&self) -> Spec {
        Spec::new(level::THEMES, Callers::SignedIn)
    }

    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(permission::WRITE_SETTINGS)?;
        if self.can_mislead(me.rows(), me.account())? { me.manage_all() } else { Ok(()) }
    }

    fn needs_step_up(&self, context: &Context<'_>) -> Result<bool, Rejection> {
        self.can_mislead(context.rows, context.account)
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        vec![Effect::Changes(Audited::Theme(self.theme()))]
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::Set { theme, design } => super::set(context, theme, design),
            Self::Delete { theme } => super::delete(context, theme),
            Self::PutFile { theme, file, bytes } => file::put(context, theme, file, bytes),
            Self::DeleteFile { theme, file } => file::delete(context, theme, file),
        }
    }

    fn audit(&self, reply: &Reply) -> (&'static str, String) {
        let event = match self {
            Self::Set { .. } | Self::PutFile { .. } if *reply == Reply::Done => "theme.create",
            Self::Set { .. } | Self::PutFile { .. } | Self::DeleteFile { .. } => "theme.update",
            Self::Delete { .. } => "theme.delete",
        };
        (event, Resource::Theme(self.theme().clone()).to_string())
    }
}
