//! The style sheet and the script. Their names contain a hash of their content, so that browsers can cache them forever.

use std::sync::LazyLock;

use sha2::{Digest, Sha256};
use warp::http::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderValue};
use warp::reply::Response;

use crate::api::call::Call;
use crate::api::{Answer, Api, Route, route};
use crate::http::problem::Problem;

/// A file of the console.
pub(super) struct Asset {
    text: &'static str,
    content_type: &'static str,
    path: String,
}

pub(super) static STYLE: LazyLock<Asset> =
    LazyLock::new(|| Asset::new(include_str!("pages/ui.css"), "text/css; charset=utf-8", "css"));
pub(super) static SCRIPT: LazyLock<Asset> =
    LazyLock::new(|| Asset::new(include_str!("pages/console.js"), "text/javascript; charset=utf-8", "js"));

impl Asset {
    fn new(text: &'static str, content_type: &'static str, extension: &str) -> Self {
        let hash = Sha256::digest(text.as_bytes());
        let name = hash.iter().take(8).fold(0, |name, byte| name << 8 | u64::from(*byte));
        Self { text, content_type, path: format!("/console/assets/{name:016x}.{extension}") }
    }

    pub(super) fn path(&self) -> &str {
        &self.path
    }
}

pub(super) fn routes() -> Vec<Route> {
    vec![route!(GET "/console/assets/{file}", open => asset, file)]
}

async fn asset(_: &Api, call: &Call, file: &str) -> Answer {
    let asset = match file.rsplit_once('.') {
        Some((_, "css")) => &STYLE,
        Some((_, "js")) => &SCRIPT,
        Some(_) | None => return Err(Problem::not_found("There is no such file.")),
    };
    let mut response = Response::new(asset.text.into());
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static(asset.content_type));
    // During an upgrade, a page of another release may request its own file. No cache may store ours under that name.
    let kept = if call.path() == asset.path() { "public, max-age=31536000, immutable" } else { "no-store" };
    headers.insert(CACHE_CONTROL, HeaderValue::from_static(kept));
    Ok(response)
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    #[test]
    fn files_are_small_and_templates_keep_to_the_policy() {
        assert!(STYLE.text.len() < 16_000 && SCRIPT.text.len() < 12_000);
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("src/api/console/pages");
        let mut pages = 0;
        for entry in fs::read_dir(folder).unwrap() {
            let path = entry.unwrap().path();
            if path.extension().is_some_and(|extension| extension == "html") {
                let text = fs::read_to_string(&path).unwrap();
                // The templates must escape all texts of users. The CSP blocks inline styles and scripts.
                for word in ["safe", "escape", " style=", "<style", "<script>", " onclick="] {
                    assert!(!text.contains(word), "{word} in {}", path.display());
                }
                // An attribute that neither the script nor the style sheet knows has no effect, and no error shows that.
                for rest in text.split(" data-").skip(1) {
                    let name = rest.split(|c: char| !c.is_ascii_lowercase() && c != '-').next().unwrap();
                    let name = format!("data-{name}");
                    let is_known = SCRIPT.text.contains(&name) || STYLE.text.contains(&name);
                    assert!(is_known, "{name} in {}", path.display());
                }
                // The style sheet separates sections only if they are direct children of the page or of `.parts`.
                let mut within = Vec::new();
                for tag in text.split('<') {
                    if tag.starts_with("div") {
                        within.push(tag);
                    } else if tag.starts_with("/div") {
                        within.pop();
                    }
                    let is_apart = within.last().is_none_or(|div| div.contains("class=\"parts\""));
                    assert!(is_apart || !tag.starts_with("section"), "<{tag} in {}", path.display());
                }
                pages += 1;
            }
        }
        assert!(pages > 5);
    }
}
