//! The list of themes, their editor and its preview.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use conclave::api::openid::theme::parts::list_parts;
use conclave::api::openid::theme::preview::list_pages;
use conclave::api::openid::theme::texts::CHANGEABLE;
use serde_json::json;
use support::console::Visitor;
use support::harness::{Account, World};
use support::openid::account_with;

/// The variables that the CSS of a theme can set.
const VARIABLES: &str = "--accent --accent-strong --accent-subtle --on-accent --surface --sunken --border --border-strong \
    --text --text-muted --radius --card-radius --backdrop";

async fn open_editor(world: &World) -> (Account, Visitor) {
    let (account, _) = account_with(world, json!({})).await;
    let mut root = Visitor::sign_in(world, &account, &account.email).await;
    root.post("/themes", &[("name", "shop")]).await;
    (account, root)
}

#[tokio::test]
async fn the_form_saves_one_language_and_keeps_the_others() {
    let world = World::new();
    let (account, mut root) = open_editor(&world).await;
    account
        .send(&world, 0, "PUT", "/themes/shop", json!({"texts": {"de": {"login": "Kunde"}}}))
        .await
        .is(200);
    let revision = root.get("/themes/shop").await.field("revision");
    let form = |color| {
        [
            ("revision", revision.as_str()),
            ("language", "en"),
            ("brand.color", color),
            ("texts.en.login", "Shopper"),
        ]
    };

    root.post("/themes/shop", &form("green")).await.answers(422, "Shopper");
    root.post("/themes/shop/preview", &form("#ffee00")).await.says(">Shopper<");
    assert_eq!(
        account.ask(&world, 1, "GET", "/themes/shop").await.json["texts"],
        json!({"de": {"login": "Kunde"}})
    );

    root.post("/themes/shop", &form("#ffee00")).await;
    root.get("/themes/shop").await.says("too little contrast");
    let texts = json!({"de": {"login": "Kunde"}, "en": {"login": "Shopper"}});
    assert_eq!(account.ask(&world, 1, "GET", "/themes/shop").await.json["texts"], texts);
    root.post("/themes/shop", &form("#000000")).await.answers(412, "Someone else has changed this theme");
}

#[tokio::test]
async fn css_cannot_end_the_style_of_the_preview() {
    let world = World::new();
    let (_, mut root) = open_editor(&world).await;
    let page = root.post("/themes/shop/preview", &[("css", "</STYLE><script>alert(1)</script>")]).await;
    assert_eq!(page.text.to_lowercase().matches("</style").count(), 1, "{}", page.text);
}

/// Themes rely on these names in every later release, so lines may only be added to the golden file.
#[tokio::test]
async fn the_interface_for_css_and_texts_is_stable_and_documented() {
    let world = World::new();
    let (_, mut root) = open_editor(&world).await;
    let (mut found, mut parts) = (String::new(), BTreeSet::new());
    for (name, _) in list_pages() {
        let page =
            root.post("/themes/shop/preview", &[("page", name), ("errors", "true"), ("css", "a{}")]).await;
        let page = page.says(&format!("data-page=\"{name}\"")).text;
        assert!(VARIABLES.split_whitespace().all(|variable| page.contains(&format!("var({variable}"))));

        let own: BTreeSet<_> =
            list_parts().filter(|part| page.contains(&format!("data-part=\"{part}\""))).collect();
        for part in &own {
            writeln!(found, "page {name} has {part}").unwrap();
        }
        parts.extend(own);
    }
    for text in CHANGEABLE {
        writeln!(found, "text {}", text.name).unwrap();
    }
    assert_eq!(parts, list_parts().collect());

    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/console/themes.golden");
    let golden = std::fs::read_to_string(path).unwrap_or_default();
    let lost: Vec<_> = golden.lines().filter(|line| !found.lines().any(|other| other == *line)).collect();
    assert_eq!(lost, [""; 0], "existing themes rely on these");
    if std::env::var("CONCLAVE_GOLDEN").as_deref() == Ok("write") {
        std::fs::write(path, &found).unwrap();
    } else {
        assert_eq!(found, golden, "add the new lines with CONCLAVE_GOLDEN=write");
    }

    let manual =
        std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/docs/reference/themes.md")).unwrap();
    let names =
        list_pages().map(|(name, _)| name).chain(list_parts()).chain(CHANGEABLE.iter().map(|text| text.name));
    let missing: Vec<_> = names
        .chain(VARIABLES.split_whitespace())
        .filter(|name| !manual.contains(&format!("`{name}`")))
        .collect();
    assert_eq!(missing, [""; 0], "document these");
}
