//! The OpenAPI specification uses the field's terms. `tests/repo/vocabulary.rs` checks the manual.

use conclave::api::docs;
use serde_json::Value;

use crate::openapi::walk;
use crate::terms::home_made;

#[test]
fn the_specification_uses_the_usual_terms() {
    let specification: Value = serde_json::from_slice(docs::document()).unwrap();
    let mut wrong = Vec::new();
    walk(&specification, &mut |value| {
        for text in ["summary", "description"].iter().filter_map(|name| value.get(name)?.as_str()) {
            wrong.extend(home_made(text).iter().map(|term| format!("{term}: {text}")));
        }
    });
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
