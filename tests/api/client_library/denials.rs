//! The methods for denied sign-ins.

use conclave_client::native::{Account, AuditQuery, Event, EventQuery, PasswordlessUser, UserExtras};
use support::harness::{PASSWORD, eventually};

pub(super) async fn call_all(account: &Account) {
    let (users, audit) = (account.users(), account.audit());
    let mut new = PasswordlessUser::default();
    new.name = Some("denied".to_owned());
    let user = users.create_passwordless(&new, &UserExtras::default()).await.unwrap().id;
    assert!(account.sign_in("denied", PASSWORD).await.is_err());

    let read_denial = async || audit.ocsf_denials(&AuditQuery::default()).await.unwrap().value.items.pop();
    let denial = eventually("the denial is recorded", read_denial).await;
    assert_eq!(denial["metadata"]["event_code"], "session.deny");

    let from_start = EventQuery { after: Some("0".to_owned()), until: Some(1), ..EventQuery::default() };
    let first = audit.follow_denials(&from_start).next().await.unwrap();
    assert!(matches!(&first, Some(Event::Record(record)) if record.action == "session.deny"), "{first:?}");

    users.delete(user).await.unwrap();
}
