//! The methods for themes, and for an own sign-in page.

use conclave_client::Client;
use conclave_client::native::{Account, ThemeBrand, ThemeSettings};
use support::browser::Browser;
use support::harness::{OPENID_BASE, PASSWORD, World};
use support::openid::{CALLBACK, account_with};
use support::themes::{OWN_PAGE, PNG, begin};

pub(super) async fn call_all(account: &Account) {
    let themes = account.themes();
    let logo = themes.upload("shop", "logo.png", PNG).await.unwrap().value;
    assert!(themes.file("shop", "logo.png").await.unwrap().value.content.is_some());

    let mut settings = ThemeSettings::default();
    settings.brand.insert(ThemeBrand::default()).logo = Some(logo.name.clone());
    settings.layout = Some("split".to_owned());
    let saved = themes.set("shop", &settings).await.unwrap().value;
    assert_eq!((&saved.settings, saved.files.as_slice()), (&settings, &[logo][..]));
    assert_eq!(themes.get("shop").await.unwrap().value, saved);
    assert_eq!(themes.list().await.unwrap().value.items, [saved]);

    themes.set_for_account(Some("shop")).await.unwrap();
    assert_eq!(themes.of_account().await.unwrap().value.theme.as_deref(), Some("shop"));
    themes.set_for_account(None).await.unwrap();
    themes.set("shop", &ThemeSettings::default()).await.unwrap();
    themes.delete_file("shop", "logo.png").await.unwrap();
    themes.delete("shop").await.unwrap();
}

pub(super) async fn complete_a_request(client: &Client) {
    let world = World::new();
    let (own, application) = account_with(&world, serde_json::json!({"sign_in_url": OWN_PAGE})).await;
    own.user(&world, "ann", &[]).await;
    let mut browser = Browser::new(&world);
    let request =
        client.account(&own.id).sign_in_request(begin(&mut browser, &application.request(&[])).await);

    assert_eq!(request.get().await.unwrap().value.application.id, application.id);
    let tokens = request.sign_in("ann", PASSWORD).await.unwrap().value;
    let url = request.complete(&tokens, false).await.unwrap().value.continue_url;
    assert!(
        browser
            .go("GET", url.strip_prefix(OPENID_BASE).unwrap(), &[])
            .await
            .unwrap_err()
            .starts_with(CALLBACK)
    );
}
