//! Themes of the hosted pages.

use serde_json::{Value, json};
use support::browser::{Browser, posted};
use support::client::Reply;
use support::console::Visitor;
use support::harness::{Account, OPENID_BASE, PASSWORD, World};
use support::openid::{Application, account_with};
use support::themes::{PNG, WOFF2, upload};

use crate::factors::text;
use crate::mails::tab::Tab;

struct Shop {
    world: World,
    account: Account,
    application: Application,
}

impl Shop {
    /// An application with the theme `shop`, which has a logo and a font.
    async fn new(theme: Value) -> Self {
        let world = World::new();
        let (account, application) = account_with(&world, json!({})).await;
        let shop = Self { world, account, application };

        upload(&shop.world, &shop.account, "shop", "logo.png", PNG).await.is(200);
        upload(&shop.world, &shop.account, "shop", "inter.woff2", WOFF2).await.is(200);
        shop.send("PUT", "/themes/shop", theme).await.is(200);
        shop.use_theme(json!("shop")).await.is(200);
        shop
    }

    async fn send(&self, method: &str, path: &str, body: Value) -> Reply {
        self.account.send(&self.world, 0, method, path, body).await
    }

    async fn delete(&self, path: &str) -> Reply {
        self.account.ask(&self.world, 0, "DELETE", path).await
    }

    async fn use_theme(&self, name: Value) -> Reply {
        self.send("PATCH", &format!("/clients/{}", self.application.id), json!({"theme": name})).await
    }

    async fn open_sign_in(&self, more: &[(&str, &str)]) -> Reply {
        open(&mut Browser::new(&self.world), &self.application.request(more)).await
    }

    async fn fetch(&self, url: &str) -> Reply {
        self.world.get(2, url.strip_prefix(OPENID_BASE).unwrap()).await
    }
}

/// Follows redirects, and keeps the headers of the page.
async fn open(browser: &mut Browser, path: &str) -> Reply {
    let mut reply = browser.send("GET", path, &[]).await;
    while let Some(location) = reply.header("location").map(str::to_owned) {
        reply = browser.send("GET", location.strip_prefix(OPENID_BASE).unwrap_or(&location), &[]).await;
    }
    reply.is(200)
}

fn url_after(page: &Reply, start: &str) -> String {
    text(page).split_once(start).unwrap().1.split('"').next().unwrap().replace("&#38;", "&")
}

fn sheet_of(page: &Reply) -> String {
    url_after(page, "<link rel=\"stylesheet\" href=\"")
}

#[tokio::test]
async fn the_policy_of_a_page_lists_each_of_its_files_and_nothing_else() {
    let theme =
        json!({"brand": {"logo": "logo.png"}, "font": "inter.woff2", "css": "a { background: url(/me) }"});
    let shop = Shop::new(theme).await;
    let page = shop.open_sign_in(&[]).await;
    let (sheet, logo) = (sheet_of(&page), url_after(&page, "<img src=\""));

    let expected = format!(
        "default-src 'none'; style-src {}; img-src {OPENID_BASE}{}/logo {logo}; font-src {}; base-uri 'none'",
        sheet.split('?').next().unwrap(),
        shop.application.issuer,
        logo.replace("logo.png", "inter.woff2"),
    );
    let policy = page.header("content-security-policy").unwrap();
    assert!(policy.starts_with(&expected), "{policy}");

    let image = shop.fetch(&logo).await.is(200);
    assert_eq!((&image.body[..], image.header("content-type")), (PNG, Some("image/png")));
    assert_eq!(image.header("x-content-type-options"), Some("nosniff"));
    let sheet = shop.fetch(&sheet).await.is(200);
    assert!(text(&sheet).starts_with("@layer ") && text(&sheet).ends_with("}\na { background: url(/me) }"));
    assert!([image, sheet].iter().all(|file| file.header("cache-control").unwrap().contains("immutable")));

    let warnings = &shop.account.ask(&shop.world, 1, "GET", "/themes/shop").await.json["warnings"];
    assert!(warnings[0].as_str().unwrap().contains("cannot fetch `/me`"), "{warnings}");
}

#[tokio::test]
async fn a_change_gets_new_urls_and_the_old_ones_are_not_cached() {
    let shop = Shop::new(json!({"brand": {"logo": "logo.png"}})).await;
    let before = shop.open_sign_in(&[]).await;
    upload(&shop.world, &shop.account, "shop", "logo.png", &[PNG, b"2"].concat()).await.is(200);
    let after = shop.open_sign_in(&[]).await;

    for start in ["<img src=\"", "<link rel=\"stylesheet\" href=\""] {
        let old = url_after(&before, start);
        assert_ne!(old, url_after(&after, start));
        assert_eq!(shop.fetch(&old).await.is(200).header("cache-control"), Some("no-store"));
    }
}

#[tokio::test]
async fn an_unset_field_falls_back_to_the_account_and_then_to_its_brand() {
    let shop = Shop::new(json!({"layout": "split", "texts": {"en": {"login": "Shopper"}}})).await;
    let base = json!({"layout": "left", "color_scheme": "dark", "texts": {"en": {"login": "Staff", "password": "Secret word"}}});
    shop.send("PUT", "/themes/base", base).await.is(201);
    shop.send("PATCH", "/openid", json!({"theme": "base", "brand": {"name": "Fernway"}})).await.is(200);

    let page = text(&shop.open_sign_in(&[]).await);
    for part in
        ["data-layout=\"split\"", "content=\"dark\"", ">Shopper<", ">Secret word<", "Sign in to Fernway"]
    {
        assert!(page.contains(part), "no {part}: {page}");
    }
    assert!(text(&shop.open_sign_in(&[("ui_locales", "de")]).await).contains(">Passwort<"));

    shop.use_theme(Value::Null).await.is(200);
    assert!(text(&shop.open_sign_in(&[]).await).contains(">Staff<"));
    shop.send("PATCH", "/openid", json!({"theme": null})).await.is(200);
    let page = shop.open_sign_in(&[]).await;
    assert!(!text(&page).contains("data-layout") && !sheet_of(&page).contains("/themes/"));
}

#[tokio::test]
async fn texts_stay_text_and_later_pages_keep_the_theme() {
    let texts = json!({"sign_in_to": "<b>Hi</b> at {app}", "sign_out_title": "Leaving us?"});
    let shop =
        Shop::new(json!({"brand": {"name": "<i>Shop"}, "layout": "left", "texts": {"en": texts}})).await;
    shop.send("PATCH", "/settings", json!({"registration": {"open": true, "roles": []}})).await.is(200);

    let mut tab = Tab::new(&shop.world);
    tab.open(&shop.application.request(&[])).await.says("&#60;b&#62;Hi&#60;/b&#62; at &#60;i&#62;Shop");
    tab.submit(&[("login", "nobody"), ("password", "wrong")]).await.says("data-layout=\"left\"");
    tab.follow("Create an account").await.says("data-page=\"registration\"");
}

#[tokio::test]
async fn errors_logout_devices_and_the_way_to_my_account_have_the_theme_of_their_application() {
    let shop = Shop::new(json!({"layout": "left"})).await;
    let Application { id, issuer, secret, .. } = &shop.application;
    let themed = "data-layout=\"left\"";
    shop.account.user(&shop.world, "ann", &[]).await;
    shop.send(
        "PATCH",
        &format!("/clients/{id}"),
        json!({"grant_types": ["authorization_code", "device_code"]}),
    )
    .await
    .is(200);

    let mut tab = Tab::new(&shop.world);
    tab.open(&shop.application.request(&[("redirect_uri", "https://other.test/")])).await.says(themed);
    tab.open(&format!("/me/{}/organizations?client_id={id}", shop.account.id)).await.says(themed);
    tab.submit(&[("login", "ann"), ("password", PASSWORD)]).await;

    let form = [("client_id", id.as_str()), ("client_secret", secret), ("scope", "openid")];
    let discovery = shop.world.get(0, format!("{issuer}/.well-known/openid-configuration")).await;
    let endpoint = support::themes::path_of(&discovery.json["device_authorization_endpoint"]);
    let device = posted(shop.world.post(0, endpoint), &form).await.is(200);
    tab.open(&device.text("verification_uri_complete"))
        .await
        .says(themed)
        .submit(&[("answer", "allow")])
        .await
        .says(themed);

    tab.open(&format!("{issuer}/logout?client_id={id}")).await.says(themed);
    tab.submit(&[("confirmed", "yes")]).await.says("signed out").says(themed);
}

#[tokio::test]
async fn the_console_and_its_sign_in_load_no_css() {
    let shop = Shop::new(json!({"css": "form { display: none }", "layout": "left"})).await;
    shop.send("PATCH", "/openid", json!({"theme": "shop"})).await.is(200);
    let page = open(&mut Browser::new(&shop.world), &format!("/console/{}", shop.account.id)).await;
    assert!(text(&page).contains("data-layout=\"left\""));
    assert!(!text(&shop.fetch(&sheet_of(&page)).await.is(200)).contains("form { display: none }"));

    let mut root = Visitor::sign_in(&shop.world, &shop.account, &shop.account.email).await;
    assert!(!root.get("").await.text.contains("/themes/shop/"));
    let factors =
        root.send("POST", &format!("{}/factors", shop.application.issuer), &[("step", "add")]).await;
    assert!(factors.text.contains("_pages.css"), "{}", factors.text);
}

#[tokio::test]
async fn css_and_texts_require_more_than_the_settings() {
    let shop = Shop::new(json!({})).await;
    shop.account.role(&shop.world, "designer", &["iam:settings:*"]).await;
    let designer = shop.account.user(&shop.world, "dee", &["designer"]).await;
    let put = async |path: &str, body: Value| {
        shop.world.put(1, shop.account.at(path)).by(&designer.token).json(&body).await
    };

    put("/themes/shop", json!({"layout": "left"})).await.is(200);
    put("/themes/shop", json!({"css": "a{}"})).await.is(403);
    put("/themes/shop", json!({"font": "inter.woff2"})).await.is(403);
    put("/themes/shop", json!({"texts": {"en": {"allow": "Cancel"}}})).await.is(403);

    shop.send("PUT", "/themes/shop", json!({"css": "a{}"})).await.is(200);
    put("/themes/shop", json!({"css": "a{}", "layout": "split"})).await.is(200);
    put("/themes/shop/files/logo.png", json!({"content": "iVBORw0KGgo="})).await.is(403);
}

#[tokio::test]
async fn bad_input_names_its_field_and_changes_nothing() {
    let shop = Shop::new(json!({"brand": {"logo": "logo.png"}})).await;
    let show = async || shop.account.ask(&shop.world, 1, "GET", "/themes/shop").await.json;
    let before = show().await;

    for (body, field) in [
        (json!({"layout": "right"}), "layout"),
        (json!({"brand": {"color": "green"}}), "brand.color"),
        (json!({"brand": {"logo": "other.png"}}), "brand.logo"),
        (json!({"brand": {"logo": "inter.woff2"}}), "brand.logo"),
        (json!({"font": "logo.png"}), "font"),
        (json!({"background": "https://cdn.test/a.png"}), "background"),
        (json!({"radius": 25}), "radius"),
        (json!({"css": "a".repeat(64 * 1024 + 1)}), "css"),
        (json!({"texts": {"tlh": {"login": "x"}}}), "texts.tlh"),
        (json!({"texts": {"en": {"wrong_password": "x"}}}), "texts.en.wrong_password"),
        (json!({"texts": {"en": {"sign_in_to": "{user}"}}}), "texts.en.sign_in_to"),
    ] {
        assert_eq!(shop.send("PUT", "/themes/shop", body).await.is(400).json["field"], field);
    }
    for bytes in [
        b"<svg xmlns='http://www.w3.org/2000/svg'/>".to_vec(),
        Vec::new(),
        [PNG, &vec![0; 192 * 1024]].concat(),
    ] {
        assert_eq!(
            upload(&shop.world, &shop.account, "shop", "logo.png", &bytes).await.is(400).json["field"],
            "content"
        );
    }
    upload(&shop.world, &shop.account, "shop", "logo.png", WOFF2).await.is(400);
    assert_eq!(shop.use_theme(json!("other")).await.is(400).json["field"], "theme");
    shop.delete("/themes/shop/files/logo.png").await.is(400);
    shop.delete("/themes/shop").await.says(409, "theme_in_use");
    assert_eq!(show().await, before);
}

#[tokio::test]
async fn an_account_has_few_themes_files_and_bytes() {
    let shop = Shop::new(json!({})).await;
    let largest = [PNG, &vec![7; 192 * 1024 - PNG.len()]].concat();
    let mut statuses = Vec::new();
    for (theme, files) in [("shop", 11), ("other", 12)] {
        for number in 0..files {
            statuses.push(
                upload(&shop.world, &shop.account, theme, &format!("{number}.png"), &largest).await.status,
            );
        }
    }
    assert_eq!(statuses, [&[200; 10][..], &[422], &[200; 11], &[422]].concat());

    for number in 2..20 {
        shop.send("PUT", &format!("/themes/t{number}"), json!({})).await.is(201);
    }
    shop.send("PUT", "/themes/t20", json!({})).await.says(422, "limit_reached");
}

#[tokio::test]
async fn a_restore_brings_back_the_themes_of_the_backup() {
    let shop = Shop::new(json!({"brand": {"logo": "logo.png"}, "css": "a{}"})).await;
    let before = sheet_of(&shop.open_sign_in(&[]).await);
    let restore = shop.account.backup(World::node(0)).await;

    shop.send("PUT", "/themes/newer", json!({})).await.is(201);
    shop.use_theme(json!("newer")).await.is(200);
    shop.delete("/themes/shop").await.is(204);
    restore.await;

    let page = shop.open_sign_in(&[]).await;
    assert_eq!(sheet_of(&page), before);
    assert_eq!(shop.fetch(&url_after(&page, "<img src=\"")).await.is(200).body, PNG);
}
