//! Puts a theme on the hosted pages: its files, its texts, and the content policy that confines its CSS.
//!
//! # Why the policy lists each URL
//! All accounts share one origin, so `'self'` would let CSS fetch any page with the user's cookies. A path prefix is not enough
//! either: browsers let `..%2f` pass one. With exact URLs, the CSS needs no parser.
//!
//! # Why the files of a theme are in one directory
//! `url(hills.webp)` in its CSS then works as it is. The directory is named by a hash of the files, so caches keep them for good.

pub mod files;
pub mod parts;
pub mod preview;
mod sheet;
pub mod texts;

use conclave_cluster::state::View;
use sha2::{Digest, Sha256};

use sheet::Sheet;
pub use sheet::list_warnings;

use super::texts::Texts;
use crate::app::record::hex;
use crate::domain::openid::client::ClientId;
use crate::domain::openid::theme::{ColorScheme, FileKind, FileName, Layout, Look, Style, Theme};
use crate::domain::{AccountId, Rejection};

/// What a page needs of its theme.
#[derive(Clone)]
pub struct PageTheme {
    pub name: Option<String>,
    pub logo: Option<String>,
    pub favicon: Option<String>,
    /// The URL of its sheet.
    pub style: String,
    pub(super) layout: &'static str,
    /// As the `meta` element has it.
    pub(super) color_scheme: &'static str,
    /// Each built-in text with its replacement.
    pub(super) texts: Vec<(&'static str, String)>,
    /// The directives of the content policy for sheets, images and fonts.
    pub(super) sources: String,
    pub(super) has_css: bool,
}

/// The themes of a page, and the account in which their files are.
pub struct Themed<'t> {
    pub rows: &'t View,
    pub account: AccountId,
    /// The beginning of the URLs of the account's hosted pages.
    pub endpoints: &'t str,
    pub look: Look,
}

impl<'t> Themed<'t> {
    /// `None` if neither the application nor the account has a theme.
    pub fn find(
        rows: &'t View,
        account: AccountId,
        endpoints: &'t str,
        client: Option<&ClientId>,
    ) -> Result<Option<Self>, Rejection> {
        Ok(Look::find(rows, account, client)?.map(|look| Self { rows, account, endpoints, look }))
    }

    /// For a hosted page. The console's sign-in takes no CSS, so that a broken theme locks out no administrator.
    pub(super) fn for_hosted_page(&self, t: &'static Texts, takes_css: bool) -> Result<PageTheme, Rejection> {
        let takes_css = takes_css && self.can_list_urls();
        let sheet =
            if takes_css && self.look.find_with_css().is_some() { Sheet::WithCss } else { Sheet::Hosted };
        let own_texts = self.look.read_texts(self.rows, self.account, t.tag)?;
        Ok(PageTheme { texts: texts::pair_with_built_in(t, &own_texts), ..self.describe(sheet)? })
    }

    /// For My account and the pages of organizations. Its sheet follows their own.
    pub fn for_portal(&self) -> Result<PageTheme, Rejection> {
        self.describe(Sheet::Portal)
    }

    fn describe(&self, sheet: Sheet) -> Result<PageTheme, Rejection> {
        let style = self.sheet_url(sheet)?;
        let path = if self.can_list_urls() { style.split('?').next().unwrap_or_default() } else { "'self'" };

        Ok(PageTheme {
            name: self.look.name().map(|name| name.to_string()),
            logo: self.url_of(|style| &style.logo),
            favicon: self.url_of(|style| &style.favicon),
            layout: self.look.pick(|style| style.layout).map_or(Layout::Centered.name(), Layout::name),
            color_scheme: match self.look.pick(|style| style.color_scheme).unwrap_or_default() {
                ColorScheme::Auto => "light dark",
                fixed @ (ColorScheme::Light | ColorScheme::Dark) => fixed.name(),
            },
            texts: Vec::new(),
            sources: format!("style-src {path}; {}", self.list_file_sources()),
            has_css: sheet == Sheet::WithCss,
            style,
        })
    }

    /// A content policy cannot name an IPv6 address. Without exact URLs, a page must have no CSS.
    fn can_list_urls(&self) -> bool {
        !self.endpoints.contains('[')
    }

    /// The directives for images and fonts.
    fn list_file_sources(&self) -> String {
        if !self.can_list_urls() {
            return "img-src 'self'; font-src 'self'".to_owned();
        }

        let mut images = format!("{}/logo", self.endpoints);
        let mut fonts = String::new();
        for (theme, name) in self.list_usable_files() {
            let is_font = theme.files.get(name).is_some_and(|file| file.kind == FileKind::Woff2);
            let list = if is_font { &mut fonts } else { &mut images };
            list.extend([" ", &self.directory_of(theme), name.as_str()]);
        }

        format!("img-src {images}; font-src{}", if fonts.is_empty() { " 'none'" } else { &fonts })
    }

    /// Those that fields name, and all that the CSS can name. Proxies limit the size of headers, so no others are listed.
    fn list_usable_files(&self) -> Vec<(&Theme, &FileName)> {
        let with_css = self.look.find_with_css();
        let mut all: Vec<_> =
            with_css.iter().flat_map(|theme| theme.files.keys().map(move |name| (*theme, name))).collect();

        let fields: [fn(&Style) -> &Option<FileName>; 4] =
            [|style| &style.logo, |style| &style.favicon, |style| &style.background, |style| &style.font];
        let named = fields.into_iter().filter_map(|field| self.look.pick_file(field));
        all.extend(named.filter(|(theme, _)| with_css.is_none_or(|listed| listed.name != theme.name)));
        all
    }

    fn url_of(&self, field: impl Fn(&Style) -> &Option<FileName>) -> Option<String> {
        self.look.pick_file(field).map(|(theme, name)| format!("{}{name}", self.directory_of(theme)))
    }

    /// The same without the origin, for a sheet, which browsers may load from any address of the cluster.
    fn path_of(&self, field: impl Fn(&Style) -> &Option<FileName>) -> Option<String> {
        let url = self.url_of(field)?;
        url.get(url.find("/oidc/")?..).map(str::to_owned)
    }

    /// With a final slash.
    fn directory_of(&self, theme: &Theme) -> String {
        format!("{}/themes/{}/{}/", self.endpoints, theme.name, version_of_files(theme))
    }

    /// The directory in which relative URLs of the CSS begin.
    fn css_directory(&self) -> String {
        self.directory_of(self.look.find_with_css().unwrap_or(&self.look.first))
    }

    fn sheet_url(&self, sheet: Sheet) -> Result<String, Rejection> {
        Ok(format!(
            "{}{}?theme={}&v={}",
            self.css_directory(),
            sheet.file_name(),
            self.look.first.name,
            self.version_of_sheets()?
        ))
    }
}

fn version_of_files(theme: &Theme) -> String {
    let hash = theme
        .files
        .iter()
        .fold(Sha256::new(), |hash, (name, file)| hash.chain_update(name.as_str()).chain_update(file.digest));
    write_version(hash)
}

fn write_version(hash: Sha256) -> String {
    hex(hash.finalize().get(..8).unwrap_or_default())
}
