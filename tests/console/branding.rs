//! The Branding page: name, color, links, language and the upload of a logo.

use serde_json::json;
use support::browser::Browser;
use support::console::{Page, Visitor};
use support::harness::{OPENID_BASE, World};

const PNG: &[u8] = b"\x89PNG\r\n\x1a\n\r\n--\xff";

async fn upload(world: &World, visitor: &Visitor, file: &[u8]) -> Page {
    let head = "--b0undary\r\nContent-Disposition: form-data; name=\"logo\"; filename=\"logo\"\r\n\r\n";
    let path = format!("/console/{}/branding/logo", visitor.account);
    let request =
        world.post(1, &path).header("cookie", &visitor.browser.cookies()).header("origin", OPENID_BASE);
    let request = request.header("content-type", "multipart/form-data; boundary=b0undary");
    let response = request.body([head.as_bytes(), file, b"\r\n--b0undary--\r\n"].concat()).await;
    Page { status: response.status, path, text: String::from_utf8(response.body.to_vec()).unwrap() }
}

#[tokio::test]
async fn a_brand_is_saved_previewed_and_undone() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async || account.ask(&world, 2, "GET", "/openid").await.is(200).json;
    let form = ada.get("/branding").await.form("/branding");
    let wrong =
        form.clone().with(&[("name", "Fern <b>"), ("color", "green"), ("terms", "http://example.com")]);
    let page =
        wrong.submit(&mut ada).await.answers(422, "id=\"color-error\"").answers(422, "id=\"terms-error\"");
    page.answers(422, "value=\"Fern &#60;b&#62;\"");

    let typed =
        [("name", "Fernway"), ("color", "7a3e9d"), ("privacy", "https://example.com/p"), ("language", "fr")];
    let page =
        form.with(&typed).submit(&mut ada).await.says("were saved").says("Sign in to <bdi>Fernway</bdi>");
    let brand = json!({"name": "Fernway", "color": "#7a3e9d", "privacy": "https://example.com/p"});
    assert_eq!((&stored().await["brand"], &stored().await["language"]), (&brand, &json!("fr")));
    ada.get("/branding/preview.css").await.says(".mockup{--accent:#7a3e9d");

    // A form without a file keeps the logo.
    assert_eq!(upload(&world, &ada, PNG).await.status, 303);
    let page = page.form("/branding").with(&[("privacy", "")]).submit(&mut ada).await.says("were saved");
    assert_eq!(world.get(0, format!("/oidc/{}/logo", account.id)).await.is(200).body, PNG);
    assert!(stored().await["brand"]["privacy"].is_null());
    page.form("/restore").submit(&mut ada).await.says("was undone");
    ada.post("/branding/remove-logo", &[]).await.says("The logo was removed");
    assert_eq!(stored().await["brand"], brand);
}

#[tokio::test]
async fn a_large_logo_outlasts_other_changes_and_leaves_nothing_to_its_successor() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let largest: Vec<u8> = PNG.iter().copied().cycle().take(192 * 1024).collect();

    for (file, kind, name) in
        [(&largest[..], "image/png", "One"), (&b"\xff\xd8\xff\xe0"[..], "image/jpeg", "Two")]
    {
        assert_eq!(upload(&world, &ada, file).await.status, 303);
        let form = ada.get("/branding").await.form("/branding");
        form.with(&[("name", name)]).submit(&mut ada).await.says("were saved");
        let stored = account.ask(&world, 2, "GET", "/openid").await.is(200).json;
        account.send(&world, 0, "PATCH", "/openid", json!({"brand": stored["brand"]})).await.is(200);
        let page = ada.post("/branding/remove-logo", &[]).await;
        page.form("/restore").submit(&mut ada).await.says("was undone");

        let served = world.get(0, format!("/oidc/{}/logo", account.id)).await.is(200);
        assert_eq!(served.header("content-type"), Some(kind));
        assert_eq!(served.body, file);
    }
}

#[tokio::test]
async fn a_file_that_cannot_be_a_logo_gets_the_reason() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let png_of = |length| [PNG, &vec![0; length]].concat();
    for (file, status, reason) in [
        (b"<svg xmlns=\"http://www.w3.org/2000/svg\"/>".to_vec(), 422, "is an SVG"),
        (b"GIF89a".to_vec(), 422, "not in a supported format"),
        (Vec::new(), 422, "Choose a file"),
        (png_of(200_000), 422, "too large: it has 200,013 bytes"),
        (png_of(1 << 20), 413, "too large"),
    ] {
        upload(&world, &ada, &file)
            .await
            .answers(status, reason)
            .answers(status, "PNG, JPEG or WebP file of at most 192 KiB");
    }
    // An upload that needs a new sign-in first can be sent again without the file.
    let signed_out = Visitor { browser: Browser::new(&world), account: account.id.clone() };
    let kept = upload(&world, &signed_out, PNG).await.answers(401, "Save again");
    kept.form("/logo").submit(&mut ada).await.says("The logo was uploaded");
    account.role(&world, "reader", &["iam:settings:read"]).await;
    account.user(&world, "rea", &["reader"]).await;
    let mut rea = Visitor::sign_in(&world, &account, "rea").await;
    assert!(!rea.get("/branding").await.says("Preview").text.contains("Save changes"));
    upload(&world, &rea, PNG).await.answers(403, "iam:settings:write");
}

#[tokio::test]
async fn one_form_saves_the_logo_with_the_color_and_an_error_loses_neither() {
    let world = World::new();
    let account = world.account().await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let stored = async || account.ask(&world, 2, "GET", "/openid").await.is(200).json["brand"].clone();
    // The handler gets a file in base64.
    let gif = "R0lGODlh";
    let jpeg = "/9j/4A==";

    let form = ada.get("/branding").await.form("/branding");
    let page = form.with(&[("name", "Fernway"), ("logo", gif)]).submit(&mut ada).await;
    let form = page.answers(422, "not in a supported format").form("/branding");
    let page = form.with(&[("color", "green"), ("logo", jpeg)]).submit(&mut ada).await;
    let form = page.answers(422, "color-error").form("/branding");
    let page = form.with(&[("color", "#7a3e9d")]).submit(&mut ada).await.says("were saved");
    assert_eq!(stored().await, json!({"name": "Fernway", "color": "#7a3e9d", "logo": jpeg}));

    assert_eq!(page.form("/branding").upload(&world, &ada, &[("logo", PNG)]).await, 303);
    assert_eq!(world.get(0, format!("/oidc/{}/logo", account.id)).await.is(200).body, PNG);

    let form = ada.get("/branding").await.form("/branding");
    form.with(&[("remove_logo", "true"), ("color", "")]).submit(&mut ada).await.says("were saved");
    assert_eq!(stored().await, json!({"name": "Fernway"}));
}
