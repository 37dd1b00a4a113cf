//! Delegated administration in the console: templates, managers and the setting.

use serde_json::json;
use support::console::Visitor;
use support::harness::World;

#[tokio::test]
async fn a_help_desk_comes_from_a_template_and_is_offered_what_it_can_assign() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "trader", &["trades:write"]).await;
    account.role(&world, "owner", &["*"]).await;
    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/new-role?template=help-desk").await.form("/new-role");
    form.submit(&mut ada).await.says("The role help-desk was created").says("All roles and groups");

    ada.get("/roles").await.says("Strict delegation is off");
    ada.post("/settings/delegation", &[("strict_delegation", "true")]).await.says("were saved");
    assert!(!ada.get("/roles").await.text.contains("Strict delegation is off"));

    account.user(&world, "hank", &["help-desk"]).await;
    let mut hank = Visitor::sign_in(&world, &account, "hank").await;
    assert!(!hank.get("/new-user").await.says("value=\"trader\"").text.contains("value=\"owner\""));
}

#[tokio::test]
async fn a_manager_of_names_gets_their_pages_and_no_others() {
    let world = World::new();
    let account = world.account().await;
    for name in ["deployer", "payer", "lead"] {
        account.role(&world, name, &[]).await;
    }
    let group = async |name: &str| {
        account.send(&world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id")
    };
    let (team, other) = (group("Platform team").await, group("Board").await);
    account.user(&world, "lena", &["lead"]).await;
    account.user(&world, "tom", &[]).await;

    let mut ada = Visitor::sign_in(&world, &account, &account.email).await;
    let form = ada.get("/roles/lead/edit").await.form("/edit");
    let form =
        form.with(&[("manages", "named"), ("manages_roles", "deployer"), ("manages_groups", "Nowhere")]);
    form.submit(&mut ada).await.answers(422, "There is no group");
    let question = form.with(&[("manages_groups", "platform team")]).submit(&mut ada).await;
    let saved = question.says("Administrator rights").confirm(&mut ada).await;
    let undo = saved.says("The role lead was saved").says("Platform team").field("revision");

    let mut lena = Visitor::sign_in(&world, &account, "lena").await;
    lena.get("").await.says("/groups\"").says("/roles\"");
    assert!(!lena.get("/roles").await.says("deployer").text.contains("payer"));
    assert!(!lena.get("/groups").await.says("Platform team").text.contains("Board"));
    for path in ["/roles/deployer".to_owned(), format!("/groups/{team}")] {
        lena.get(&path).await.says("Add member");
        lena.post(&format!("{path}/add"), &[("members", "tom")]).await.says("<bdi>tom</bdi>");
    }
    for path in [
        "/users",
        "/roles/payer",
        "/roles/deployer/edit",
        &format!("/groups/{other}"),
        &format!("/groups/{team}/edit"),
    ] {
        assert_eq!(lena.get(path).await.status, 403, "{path}");
    }

    ada.post("/roles/lead/restore", &[("revision", &undo)]).await.says("was undone");
    assert_eq!(lena.get("/roles/deployer").await.status, 403);
}

#[tokio::test]
async fn a_manager_nests_their_groups_and_binds_their_role() {
    let world = World::new();
    let account = world.account().await;
    for name in ["deployer", "payer"] {
        account.role(&world, name, &[]).await;
    }
    let group = async |name: &str| {
        account.send(&world, 0, "POST", "/groups", json!({"name": name})).await.is(201).text("id")
    };
    let (team, inner, board) = (group("Team").await, group("Night").await, group("Board").await);
    let lead = json!({"name": "lead", "manages": {"roles": ["deployer"], "groups": [team, inner]}});
    account.send(&world, 0, "POST", "/roles", lead).await.is(201);
    account.user(&world, "lena", &["lead"]).await;
    account.user(&world, "tom", &[]).await;
    let mut lena = Visitor::sign_in(&world, &account, "lena").await;

    let page = lena.get(&format!("/groups/{team}")).await.says(&format!("value=\"{inner}\""));
    assert!(!page.text.contains("Board"));
    for source in ["groups", "roles", "grantees", "assignees"] {
        for hidden in ["Board", "payer", "tom"] {
            lena.get(&format!("/lookup?source={source}&find={hidden}")).await.says("No matches.");
        }
    }
    assert_eq!(lena.get("/lookup?source=users").await.status, 403);
    let [nest, unnest] = ["add-group", "remove-group"].map(|verb| format!("/groups/{team}/{verb}"));
    lena.post(&nest, &[("group", &board)]).await.answers(422, "You manage no group");
    lena.post(&nest, &[("group", "Night")]).await.says("was added to");
    lena.post(&unnest, &[("group", &inner)]).await.says("was removed from");
    assert_eq!(lena.post(&format!("/groups/{board}/add-group"), &[("group", "Night")]).await.status, 403);

    let form = lena.get("/roles/deployer/bind").await.says("<bdi>Team</bdi>").form("/bind");
    form.clone()
        .with(&[("principal", "nobody")])
        .submit(&mut lena)
        .await
        .answers(422, "id=\"principal-error\"");
    form.clone().with(&[("principal", "tom")]).submit(&mut lena).await.answers(422, "id=\"on-error\"");
    let key = format!("group/{team}");
    form.with(&[("principal", "Team")]).submit(&mut lena).await.says("was assigned to").says(&key);

    let removed = lena.post("/roles/deployer/unbind", &[("principal", &key), ("on", "*")]).await;
    crate::user::undo(&mut lena, &removed.says("was removed from")).await.says("was assigned to");
    assert_eq!(lena.post("/roles/payer/bind", &[("principal", "Team")]).await.status, 403);
}
