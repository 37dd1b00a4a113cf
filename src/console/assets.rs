//! The style sheet and the script. Their names contain a hash of their content, so that browsers can cache them forever.

use std::sync::LazyLock;

use bytes::Bytes;
use sha2::{Digest, Sha256};
use warp::http::StatusCode;
use warp::http::header::{CACHE_CONTROL, HeaderValue};

use crate::api::call::Call;
use crate::api::ui::encoding::Encoding;
use crate::api::{Answer, Api, Route, route, ui};
use crate::http::problem::Problem;

/// A file of the console.
pub(super) struct Asset {
    text: Bytes,
    content_type: &'static str,
    path: String,
}

pub(super) static STYLE: LazyLock<Asset> = LazyLock::new(|| {
    Asset::new(ui::style_sheet(include_str!("pages/ui.css")), "text/css; charset=utf-8", "css")
});
pub(super) static SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::new(include_str!("pages/console.js"), "text/javascript; charset=utf-8", "js"));
/// Replaces `SCRIPT` on the branding page, because a page requests only one script.
pub(super) static LOGO_SCRIPT: LazyLock<Asset> = LazyLock::new(|| {
    // The block keeps the names of the two files apart.
    let text = concat!(include_str!("pages/console.js"), "{\n", include_str!("pages/logo.js"), "}\n");
    Asset::new(text, "text/javascript; charset=utf-8", "logo.js")
});

/// The same on the page of a theme.
pub(super) static THEME_SCRIPT: LazyLock<Asset> = LazyLock::new(|| {
    let text = concat!(include_str!("pages/console.js"), "{\n", include_str!("pages/theme.js"), "}\n");
    Asset::new(text, "text/javascript; charset=utf-8", "theme.js")
});
/// Replaces `STYLE` there, so that no other page loads the rules of the editor.
pub(super) static THEME_STYLE: LazyLock<Asset> = LazyLock::new(|| {
    let text = ui::style_sheet(concat!(include_str!("pages/ui.css"), include_str!("pages/theme.css")));
    Asset::new(text, "text/css; charset=utf-8", "theme.css")
});

/// The style sheet of pages outside the console. A proxy may block `/console`.
pub(super) static PUBLIC_STYLE: LazyLock<Asset> = LazyLock::new(|| Asset {
    text: STYLE.text(),
    content_type: STYLE.content_type,
    path: STYLE.path.replacen("/console/", "/me/", 1),
});

impl Asset {
    fn new(text: impl Into<Bytes>, content_type: &'static str, extension: &str) -> Self {
        let text = text.into();
        let hash = Sha256::digest(&text);
        let name = hash.iter().take(8).fold(0, |name, byte| name << 8 | u64::from(*byte));
        Self { text, content_type, path: format!("/console/assets/{name:016x}.{extension}") }
    }

    pub(super) fn text(&self) -> Bytes {
        self.text.clone()
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }
}

/// The URL of the style sheet for an error page at this path.
pub(super) fn style_for(path: &str) -> &'static str {
    if path.starts_with("/console") { STYLE.path() } else { PUBLIC_STYLE.path() }
}

pub(super) fn routes() -> Vec<Route> {
    vec![
        route!(GET "/console/assets/{file}", open => asset, file),
        route!(GET "/me/assets/{file}", open => asset, file),
    ]
}

async fn asset(_: &Api, call: &Call, file: &str) -> Answer {
    let asset = match file.split_once('.') {
        Some((_, "css")) if call.path().starts_with("/me/") => &PUBLIC_STYLE,
        Some((_, "css")) => &STYLE,
        Some((_, "js")) => &SCRIPT,
        Some((_, "logo.js")) => &LOGO_SCRIPT,
        Some((_, "theme.js")) => &THEME_SCRIPT,
        Some((_, "theme.css")) => &THEME_STYLE,
        Some(_) | None => return Err(Problem::not_found("There is no such file.")),
    };
    let encoding = Encoding::for_file(&call.headers);
    let mut response = encoding.response(StatusCode::OK, asset.content_type, asset.text.clone());
    // During an upgrade, a page of another release may request its own file. No cache may store ours under that name.
    let kept = if call.path() == asset.path() { "public, max-age=31536000, immutable" } else { "no-store" };
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static(kept));
    Ok(response)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::api::ui::encoding::gzip;

    #[test]
    fn files_are_small_when_compressed() {
        let sizes = [&STYLE, &SCRIPT].map(|asset| gzip(&asset.text).unwrap().len());
        assert!(sizes[0] <= 8_704 && sizes[1] <= 7_680, "{sizes:?}");
    }

    #[test]
    fn templates_share_one_picker_and_one_date_field() {
        // The remaining lists suggest permissions and SCIM attributes.
        let owners = [
            ("type=\"date", "ui.html"),
            ("name=\"expires_at\"", "end_field.html"),
            ("<datalist", "check.html provisioning_mappings.html"),
            ("for pick in", "picks.html picker_field.html"),
            ("name=\"roles\"", ""),
            ("name=\"groups\"", ""),
        ];
        for entry in fs::read_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("pages")).unwrap() {
            let path = entry.unwrap().path();
            let text = fs::read_to_string(&path).unwrap();
            for (markup, files) in owners {
                let is_owner = files.split_whitespace().any(|file| path.ends_with(file));
                assert!(is_owner || !text.contains(markup), "{markup} in {}", path.display());
            }
        }
    }

    #[test]
    fn templates_keep_to_the_policy() {
        let known = String::from_utf8([&STYLE.text[..], &THEME_SCRIPT.text[..]].concat()).unwrap();
        let directory = Path::new(env!("CARGO_MANIFEST_DIR")).join("pages");
        let mut pages = 0;
        for entry in fs::read_dir(directory).unwrap() {
            let path = entry.unwrap().path();
            if path.extension().is_some_and(|extension| extension == "html") {
                let text = fs::read_to_string(&path).unwrap();
                // The templates must escape all texts of users. The CSP blocks inline styles and scripts.
                for word in ["|safe", "| safe", "|escape", " style=", "<style", "<script>", " onclick="] {
                    assert!(!text.contains(word), "{word} in {}", path.display());
                }
                // An attribute that neither the script nor the style sheet knows has no effect, and no error shows that.
                for rest in text.split(" data-").skip(1) {
                    let name = rest.split(|c: char| !c.is_ascii_lowercase() && c != '-').next().unwrap();
                    assert!(known.contains(&format!("data-{name}")), "data-{name} in {}", path.display());
                }
                // Nor does an error show an icon that does not exist.
                for rest in ["icon(\"", "href=\"#i-"].into_iter().flat_map(|start| text.split(start).skip(1))
                {
                    let name = rest.split('"').next().unwrap();
                    let exists = name.contains('{') || ui::icons::symbol(name).is_some();
                    assert!(exists, "{name} in {}", path.display());
                }
                pages += 1;
            }
        }
        assert!(pages > 5);
    }
}
