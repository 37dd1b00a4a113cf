//! Configuration as code against the document.

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    for (method, path) in [("POST", "/plan"), ("POST", "/apply"), ("GET", "")] {
        asker.example_of(&format!("{method} {IN}/config{path}"), &[], 200).await;
    }
    asker.example_of("GET /v1/config-schema.json", &[], 200).await;
}
