//! Three themes for products of the company. They stay as they are, so that each release shows that it still renders them.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value, json};

use super::administrator::Administrator;
use crate::cli::Failure;

const THEMES: &str = include_str!("themes/themes.json");
/// The theme, the name and the content of each file.
const FILES: [(&str, &str, &[u8]); 5] = [
    ("trailhead", "trailhead.png", include_bytes!("themes/trailhead.png")),
    ("trailhead", "hills.webp", include_bytes!("themes/hills.webp")),
    ("orbit", "orbit.png", include_bytes!("themes/orbit.png")),
    ("orbit", "orbits.webp", include_bytes!("themes/orbits.webp")),
    ("tally", "tally.png", include_bytes!("themes/tally.png")),
];

impl Administrator {
    pub(super) async fn create_themes(&self) -> Result<(), Failure> {
        for (theme, name, bytes) in FILES {
            self.send(
                "PUT",
                &format!("themes/{theme}/files/{name}"),
                json!({"content": STANDARD.encode(bytes)}),
            )
            .await?;
        }
        for (name, theme) in serde_json::from_str::<Map<String, Value>>(THEMES)? {
            self.send("PUT", &format!("themes/{name}"), theme).await?;
        }
        Ok(())
    }
}
