//! The methods for resources, AuthZEN and explanations.

use conclave_client::Error;
use conclave_client::native::{
    Account, Evaluation, EvaluationsSemantic, NewBinding, NewRole, NewServiceAccount, Principal,
    ResourceChange, ResourceId, ResourceSettings, Subject,
};

/// In the order of a list. A path can carry only the last two.
const IDS: [&str; 6] = ["..", "/etc/hosts", "a//b", "a\\b", "b/c;d?e#f 5%", "ü"];

pub(super) async fn call_all(account: &Account) {
    let resources = account.resources();
    let folder = ResourceId::new("folder", 7);
    let files = IDS.map(|id| ResourceId::new("file", id));

    register(account, &folder, &files).await;
    account.service_accounts().create(&NewServiceAccount::named("viewer")).await.unwrap();
    account.roles().create(&NewRole::named("file-reader").permission("file:read")).await.unwrap();
    let binding = NewBinding::new(Principal::service("viewer"), "file-reader", "folder/7");
    account.bindings().create(&binding).await.unwrap();

    decide(account, &files[0]).await;
    search(account, &files).await;

    assert_eq!(resources.delete(&folder).await.unwrap_err().code(), Some("resource_has_children"));
    for file in &files {
        resources.delete(file).await.unwrap();
        assert_eq!(resources.get(file).await.unwrap_err().code(), Some("not_found"), "{file}");
    }
    resources.commit(&[ResourceChange::delete(folder.clone())]).await.unwrap();

    resources.set(&folder, &ResourceSettings::default()).await.unwrap();
    resources.delete_with_bindings(&folder).await.unwrap();
    account.roles().delete("file-reader").await.unwrap();
}

async fn register(account: &Account, folder: &ResourceId, files: &[ResourceId]) {
    let resources = account.resources();
    let settings = ResourceSettings::default().parent(folder.clone()).attribute("size", 5);
    resources.commit(&[ResourceChange::set(folder.clone(), ResourceSettings::default())]).await.unwrap();

    for file in files {
        resources.set(file, &settings).await.unwrap();
        let shown = resources.get(file).await.unwrap().value;
        assert_eq!(shown.id, file.id);
        assert_eq!((&shown.parents, &shown.attributes), (&settings.parents, &settings.attributes));
    }
    let children = resources.list_children("file", folder).limit(4).all().await.unwrap();
    assert_eq!(children.iter().map(|child| child.id.as_str()).collect::<Vec<_>>(), IDS);
    assert_eq!(resources.list("folder").all().await.unwrap().len(), 1);

    // A transaction would ignore the precondition.
    let unconditional = resources.set(&files[0], &settings).if_match(1).await;
    assert!(matches!(unconditional, Err(Error::Invalid(_))), "{unconditional:?}");
}

async fn decide(account: &Account, file: &ResourceId) {
    let decisions = account.decisions();
    let asked = ["read", "write", "read"]
        .map(|action| Evaluation::new(Subject::service_account("viewer"), action, file.clone()));
    assert!(decisions.evaluate(&asked[0]).await.unwrap().decision);

    let made = decisions.evaluate_many(&asked, EvaluationsSemantic::DenyOnFirstDeny).await.unwrap().value;
    assert_eq!(made.iter().map(|one| one.decision).collect::<Vec<_>>(), [true, false]);

    let allowed = decisions.explain(&asked[0]).await.unwrap().value;
    assert_eq!((allowed.code.as_str(), allowed.allowed_by[0].on.as_deref()), ("granted", Some("folder/7")));
    assert_eq!(decisions.explain(&asked[1]).await.unwrap().code, "no_role");

    // A session signs in again only for this code, which a plain-text error has in its challenge.
    let stranger = account.clone().with_token("not.a.token".to_owned());
    assert_eq!(stranger.decisions().evaluate(&asked[0]).await.unwrap_err().code(), Some("invalid_token"));
}

async fn search(account: &Account, files: &[ResourceId]) {
    let decisions = account.decisions();
    let viewer = Subject::service_account("viewer");

    let readable = decisions.search_resources(&viewer, "read", "file").limit(2);
    assert_eq!(readable.all().await.unwrap(), files);
    let damaged = readable.after("damaged").await.unwrap_err();
    assert!(damaged.refusal().unwrap().detail.contains("page.token"), "{damaged}");

    let subjects = decisions.search_subjects("service_account", "read", &files[0]).all().await.unwrap();
    assert!(subjects.contains(&viewer), "{subjects:?}");
    let actions = decisions.search_actions(&viewer, &files[0]).all().await.unwrap();
    assert_eq!(actions.iter().map(|action| action.name.as_str()).collect::<Vec<_>>(), ["read"]);
}
