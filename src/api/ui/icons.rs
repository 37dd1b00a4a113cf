//! Icons. A template refers to a symbol of `icons.svg` by `<use href="#i-NAME"/>`, and the page embeds the symbols that it
//! uses, so icons need no request.

use std::collections::BTreeSet;

use crate::domain::federation::{OAuthKind, ProviderKind};

const SYMBOLS: &str = include_str!("icons.svg");

/// Adds the symbols that a page uses to the end of its body.
pub(crate) fn embed(mut page: String) -> String {
    let used = page.split("<use href=\"#i-").skip(1).filter_map(|rest| rest.split('"').next());
    let mut names: BTreeSet<&str> = used.collect();
    // Scripts turn the icon of a copy button into a check mark.
    if names.contains("copy") {
        names.insert("check");
    }
    let symbols: String = names.into_iter().filter_map(symbol).collect();
    if let Some(end) = page.rfind("</body>").filter(|_| !symbols.is_empty()) {
        page.insert_str(end, &format!("<svg hidden>{symbols}</svg>\n"));
    }
    page
}

/// The `<symbol>` element of an icon.
pub fn symbol(name: &str) -> Option<&'static str> {
    SYMBOLS.lines().find(|line| {
        let rest = line.strip_prefix("<symbol id=\"i-").and_then(|rest| rest.strip_prefix(name));
        rest.is_some_and(|rest| rest.starts_with('"'))
    })
}

/// The icon for a kind of identity provider.
pub const fn of_provider(kind: ProviderKind) -> &'static str {
    match kind {
        ProviderKind::Ldap => "tree",
        ProviderKind::OAuth(OAuthKind::Oidc) => "building",
        ProviderKind::OAuth(OAuthKind::Google) => "google",
        ProviderKind::OAuth(OAuthKind::Entra) => "microsoft",
        ProviderKind::OAuth(OAuthKind::GitHub) => "github",
        ProviderKind::OAuth(OAuthKind::Apple) => "apple",
        ProviderKind::Saml => "shield",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_embeds_each_icon_that_it_uses_once() {
        let page = embed(
            "<body><use href=\"#i-sign\"/><use href=\"#i-key\"/><use href=\"#i-key\"/></body>".to_owned(),
        );
        assert_eq!(page.matches("<symbol").count(), 1, "{page}");
        assert!(page.contains("<symbol id=\"i-key\"") && page.ends_with("</svg>\n</body>"), "{page}");
        assert_eq!(embed("<body></body>".to_owned()), "<body></body>");
    }
}
