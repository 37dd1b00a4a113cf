//! The password source against the document.

use super::{Asker, IN};

pub(super) async fn ask_all(asker: &mut Asker<'_>) {
    for (method, status) in [("GET", 200), ("PUT", 200), ("GET", 200), ("DELETE", 204)] {
        asker.example_of(&format!("{method} {IN}/password-source"), &[], status).await;
    }
}
