//! The methods for effective access.

use conclave_client::native::{Account, Audience, AudienceFilter, Export, NewGroup, Principal, UserFilter};

async fn read_all(mut file: Export) -> String {
    let mut bytes = Vec::new();
    while let Some(part) = file.next_part().await.unwrap() {
        bytes.extend(part);
    }
    String::from_utf8(bytes).unwrap()
}

pub(super) async fn call_all(account: &Account) {
    let (access, groups) = (account.effective_access(), account.groups());
    for name in ["Auditors", "Oversight"] {
        groups.create(&NewGroup::named(name)).await.unwrap();
    }
    groups.add_group("Oversight", "Auditors").await.unwrap();
    groups.add("Auditors", &Principal::user("me")).await.unwrap();

    let (audience, all) = (Audience::Group("Oversight".to_owned()), AudienceFilter::default());
    let listed = access.users(&audience, &all).all().await.unwrap();
    let (me, path) = (&listed[0].user, &listed[0].paths[0]);
    assert_eq!((listed.len(), path.text.as_str()), (1, "Auditors > Oversight"));
    assert_eq!(path.steps[1].granted_by.as_ref().unwrap().id, Some(me.id));
    assert!(path.steps[1].granted_at.is_some() && me.last_sign_in_at.is_some());

    let mut disabled = AudienceFilter::default();
    disabled.status = Some("disabled".to_owned());
    assert_eq!(access.users(&audience, &disabled).all().await.unwrap(), []);
    let administrators = access.users(&Audience::Administrators, &all).all().await.unwrap();
    assert!(administrators.iter().any(|one| one.user.id == me.id));
    for missing in [Audience::Application("none".to_owned()), Audience::Role("none".to_owned())] {
        assert_eq!(access.users(&missing, &all).first().await.unwrap_err().code(), Some("not_found"));
    }

    let own = access.of_user("me").await.unwrap().value;
    assert!(own.groups.iter().any(|group| group.paths == listed[0].paths));
    for file in [access.export_users(&audience, &all).await, access.export_user("me").await] {
        assert!(read_all(file.unwrap()).await.contains("\"Auditors > Oversight\""));
    }

    let mut inherited = UserFilter::default();
    inherited.group = Some("Oversight".to_owned());
    inherited.effective = true;
    assert_eq!(account.users().search(&inherited).all().await.unwrap()[0].id, me.id);

    for name in ["Auditors", "Oversight"] {
        groups.delete(name).await.unwrap();
    }
}
