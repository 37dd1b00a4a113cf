//! Shows a hosted page with sample values, in a theme that is not saved yet.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use conclave_cluster::state::View;
use sha2::{Digest, Sha256};
use warp::http::StatusCode;
use warp::http::header::{CONTENT_SECURITY_POLICY, HeaderValue, X_FRAME_OPTIONS};

use super::parts::mark_parts;
use super::{PageTheme, Sheet, Themed, texts};
use crate::app::Failure;
use crate::call::bad_id;
use crate::domain::AccountId;
use crate::domain::openid::theme::{self, Design, Look, ThemeName};
use crate::openid::pages::Frame;
use crate::openid::pages::samples::{PAGES, Samples};
use crate::openid::texts::Texts;
use crate::{Answer, ui};

/// What to show.
pub struct Preview<'p> {
    pub theme: &'p ThemeName,
    pub design: &'p Design,
    /// One of [`list_pages`].
    pub page: &'p str,
    pub t: &'static Texts,
    pub has_errors: bool,
}

/// The `data-page` of each hosted page, with a label.
pub fn list_pages() -> impl Iterator<Item = (&'static str, &'static str)> {
    PAGES.into_iter()
}

impl Preview<'_> {
    /// A document for a frame of the console. It runs no script and sends no form.
    pub fn show(&self, rows: &View, account: AccountId, endpoints: &str) -> Answer {
        let saved = Look::find_named(rows, account, self.theme)?.ok_or_else(bad_id)?;
        let fallback = saved
            .fallback
            .as_ref()
            .map(|own| theme::read_design(rows, account, own))
            .transpose()?
            .unwrap_or_default();
        let themed = Themed {
            rows,
            account,
            endpoints,
            look: Look { first: saved.first.with(self.design)?, ..saved },
        };

        let css = if self.design.css.is_empty() { &fallback.css } else { &self.design.css };
        let sheet = if css.is_empty() { Sheet::Hosted } else { Sheet::WithCss };
        // In CSS, `\3c ` is the same character, and cannot end the element. HTML would change the others, and with them the hash.
        let style = themed.write_sheet(sheet, css)?.replace("</", "\\3c /").replace(['\0', '\r'], " ");

        let own_texts =
            [&fallback, self.design].into_iter().filter_map(|design| design.texts.get(self.t.tag)).flatten();
        let own_texts = own_texts.map(|(name, text)| (name.clone(), text.clone())).collect();
        let theme =
            PageTheme { texts: texts::pair_with_built_in(self.t, &own_texts), ..themed.describe(sheet)? };
        let frame = Frame::new(rows, account, endpoints, self.t, Some(theme))?;
        let page = Samples::new(frame, self.has_errors).render(self.page).ok_or_else(bad_id)?;

        let directory = themed.css_directory();
        let hash = STANDARD.encode(Sha256::digest(&style));
        let policy = format!(
            "sandbox allow-same-origin; default-src 'none'; style-src 'sha256-{hash}'; {}; base-uri {directory}; \
             form-action 'none'; frame-ancestors 'self'",
            themed.list_file_sources()
        );
        let policy = HeaderValue::try_from(policy)
            .map_err(|_| Failure::Internal("a content policy that is no header"))?;

        let page = embed_style(&mark_parts(&ui::icons::embed(page)), &directory, &style);
        let mut response = crate::http::response(StatusCode::OK, "text/html; charset=utf-8", page.into());
        response.headers_mut().insert(CONTENT_SECURITY_POLICY, policy);
        response.headers_mut().insert(X_FRAME_OPTIONS, HeaderValue::from_static("SAMEORIGIN"));
        Ok(response)
    }
}

/// Replaces the link to the saved sheet. Also shows the buttons that the script would show, and makes links do nothing.
fn embed_style(page: &str, directory: &str, style: &str) -> String {
    let (before, link) = page.split_once("<link rel=\"stylesheet\"").unwrap_or_default();
    let (_, after) = link.split_once('>').unwrap_or_default();
    let after = after.replace(" data-passkey hidden", "").replace("<a ", "<a href=\"#\" ");
    format!("{before}<base href=\"{directory}\" target=\"_blank\"><style>{style}</style>{after}")
}
