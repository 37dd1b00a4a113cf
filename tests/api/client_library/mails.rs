//! What mails say, as the library changes it, and what is done with those that users get.

use conclave::secret::Secret;
use conclave_client::native::{Mails, NewInvitations, NewMailText, NewPerson, UserRecovery};
use conclave_client::{Client, Session};
use support::harness::{NEW_PASSWORD, PASSWORD};

/// The cluster is shared, and sends no mails, so it has none to show.
pub(super) async fn texts(mails: &Mails) {
    let built_in = mails.text("invitation", "en").await.unwrap().value;
    assert!(built_in.is_built_in && built_in.placeholders.iter().any(|name| name == "link"), "{built_in:?}");
    let new = NewMailText { subject: "Welcome".to_owned(), text: "{{link}}".to_owned() };
    let changed = mails.set_text("invitation", "en", &new).await.unwrap().value;
    assert_eq!((changed.is_built_in, changed.subject.as_str()), (false, "Welcome"));
    let french = mails.text_fallback("invitation", "fr").await.unwrap().value;
    assert_eq!(french.fallback_language.as_deref(), Some("en"));
    let refused = mails.set_support_address("help@example.com", Some("de")).await.unwrap_err();
    assert_eq!(refused.code(), Some("mail_not_configured"));
    assert_eq!(mails.support_address().await.unwrap().value.email, None);
    assert_eq!(mails.remove_support_address().await.unwrap().value.pending_email, None);
    let refused = mails.preview_text("invitation", "en", &new, true).await.unwrap_err();
    assert_eq!(refused.code(), Some("mail_not_configured"));
    assert_eq!(mails.reset_text("invitation", "en").await.unwrap().value, built_in);
}

/// Without mails, only administrators get links, to hand on.
pub(super) async fn links(client: &Client, root: &Session) {
    let account = root.account();
    let (users, invitations) = (account.users(), account.invitations());
    for refused in [
        client.request_root_password_reset("eli@example.com").await.unwrap_err(),
        account.request_password_reset("ann").await.unwrap_err(),
        users.request_email("ann", "eli@example.com").await.unwrap_err(),
    ] {
        assert_eq!(refused.code(), Some("mail_not_configured"));
    }
    let token = |link: &Secret<String>| link.expose().split_once("/link?t=").unwrap().1.to_owned();
    let people = NewInvitations { emails: vec!["eli@example.com".to_owned()], ..NewInvitations::default() };
    let report = invitations.send_with_report(&people).await.unwrap().value;
    assert_eq!((report.items.len(), report.skipped.len()), (1, 0));
    assert!(invitations.expired().all().await.unwrap().is_empty());
    let sent = invitations.send(&people).await.unwrap().value.items.remove(0);
    assert_eq!(invitations.list().all().await.unwrap(), [sent.invitation]);
    let person = NewPerson::new(PASSWORD);
    let eli = account.accept_invitation(token(&sent.link.unwrap()), &person).await.unwrap();
    let made = users.create_password_link(eli.id).await.unwrap().value;
    account.reset_password(token(&made.link), NEW_PASSWORD).await.unwrap();
    account.sign_in("eli@example.com", NEW_PASSWORD).await.unwrap();
    users.verify_email(eli.id, "eli@example.com").await.unwrap();
    assert!(users.get(eli.id).await.unwrap().email_verified);
    users.confirm_credentials(eli.id).await.unwrap();
    assert!(users.credential_authors(eli.id).await.unwrap().value.items.is_empty());
    let recovery = UserRecovery::default().with_email("eli@example.com").with_password(PASSWORD);
    let recovered = users.recover(eli.id, &recovery).await.unwrap().value;
    assert_eq!((recovered.password_state.as_str(), recovered.revoked.sessions), ("set", 1));
    account.sign_in("eli@example.com", PASSWORD).await.unwrap();
    let mut own = account.self_service().await.unwrap().value;
    assert!(own.users_change_names && own.users_change_email);
    own.users_change_email = false;
    assert_eq!(account.set_self_service(&own).await.unwrap().value, own);
    assert!(account.set_passkeys_enable_mfa(true).await.unwrap().value.passkeys_enable_mfa);
    account.set_passkeys_enable_mfa(false).await.unwrap();
    assert!(!account.passkey_settings().await.unwrap().value.passkeys_enable_mfa);
    assert!(account.set_keep_deleted_logins(true).await.unwrap().value.keep_deleted_logins);
    assert!(account.deleted_login_settings().await.unwrap().value.keep_deleted_logins);
    let newest = conclave_client::native::AuditQuery {
        action: Some("settings.update".to_owned()),
        newest_first: true,
        ..Default::default()
    };
    let described = account.audit().describe(&newest, Some("me")).await.unwrap().value;
    assert_eq!(described.items[0].changes[0].text, "keep_deleted_logins: from false to true");
    let mut sessions = account.session_settings().await.unwrap().value;
    sessions.keep_signed_in_days = 7;
    assert_eq!(account.set_session_settings(&sessions).await.unwrap().value, sessions);
    assert_eq!(invitations.withdraw("1-0").await.unwrap_err().status(), Some(404));
    let none = || "none".to_owned();
    for refused in [
        account.reset_password(none(), NEW_PASSWORD).await.unwrap_err(),
        account.confirm_email(none()).await.unwrap_err(),
        users.confirm_email("000000").await.unwrap_err(),
        account.undo_email(none()).await.unwrap_err(),
        account.accept_invitation(none(), &NewPerson::new(PASSWORD)).await.unwrap_err(),
    ] {
        assert_eq!(refused.code(), Some("link_expired"));
    }
    let refused = account.request_mail_code("ann").await.unwrap_err();
    assert_eq!(refused.code(), Some("misplaced_action"));
    let refused = account.sign_in_with_mail_code(none(), "00000000").await.unwrap_err();
    assert_eq!(refused.code(), Some("sign_in_expired"));
    let without = users.without_second_factor().limit(1).all().await.unwrap();
    assert!(!without.is_empty() && without.iter().all(|user| !user.has_second_factor));
    assert!(users.waiting().all().await.unwrap().is_empty());
}
