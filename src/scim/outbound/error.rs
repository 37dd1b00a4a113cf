//! Why an operation has failed, and whether that concerns the whole application or one resource.

use std::time::Duration;

/// The longest `detail`.
pub const MAX_DETAIL_BYTES: usize = 300;

/// Each `detail` is one line for an administrator, without the credential.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Error {
    /// The whole application should be left alone for a while: it is down, limits the rate, rejects the token, or does not
    /// respond in SCIM.
    #[error("{detail}")]
    Unavailable { detail: String, retry_after: Option<Duration>, is_rate_limit: bool },
    /// This operation has failed. Others may succeed.
    #[error("{detail}")]
    Rejected { detail: String },
    /// This operation has failed inside the application, perhaps after it took effect. It may succeed soon.
    #[error("{detail}")]
    Uncertain { detail: String },
    /// Another resource has the name.
    #[error("{detail}")]
    Conflict { detail: String },
    /// The application has no resource with this ID, although it responds to searches.
    #[error("The application no longer has this user or group.")]
    NotFound,
}

impl Error {
    /// Whether a `create_user` with this error has certainly created nothing. Other writes may have taken effect in part.
    pub const fn is_definite(&self) -> bool {
        matches!(self, Self::Rejected { .. } | Self::Conflict { .. })
    }

    /// For an error that follows an accepted write.
    pub(super) fn into_uncertain(self) -> Self {
        if self.is_definite() { Self::Uncertain { detail: self.to_string() } } else { self }
    }

    /// For the error of a read that was to explain a failed write. The write's error comes first: it is the cause.
    pub(super) fn after(mut self, cause: Option<Self>) -> Self {
        if let (Self::Rejected { detail } | Self::Uncertain { detail }, Some(cause)) = (&mut self, cause) {
            *detail = to_line(&format!("{cause} (then: {detail})"));
        }
        self
    }

    pub fn unavailable(detail: &str) -> Self {
        Self::Unavailable { detail: to_line(detail), retry_after: None, is_rate_limit: false }
    }

    pub(super) fn rejected(detail: &str) -> Self {
        Self::Rejected { detail: to_line(detail) }
    }
}

/// One line of at most [`MAX_DETAIL_BYTES`], without characters that control a terminal or the direction of text.
pub(super) fn to_line(text: &str) -> String {
    let is_gap = |c: char| {
        c.is_whitespace() || c.is_control() || matches!(c, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let words: Vec<&str> = text.split(is_gap).filter(|word| !word.is_empty()).collect();
    let mut line = words.join(" ");

    if line.len() > MAX_DETAIL_BYTES {
        line.truncate(line.floor_char_boundary(MAX_DETAIL_BYTES - '…'.len_utf8()));
        line.push('…');
    }
    line
}
