//! Every operation of the native API has a method, and the method reads what real nodes answer.

use std::time::Duration;

use conclave::api::Api;
use conclave::auth::authenticator::Authenticator;
use conclave::auth::kek::Kek;
use conclave_client::native::{
    Account, AccountState, ApiKeyStatus, ApplicationChanges, ApplicationKind, AssuranceLevel, AuditQuery,
    FactorKind, Factors, GroupChanges, GroupsClaim, JoinTokenState, LockoutRule, NewAccount, NewAdmin,
    NewApiKey, NewApplication, NewApplicationSecret, NewGroup, NewJoinToken, NewMailServer, NewRole,
    NewServiceAccount, NewUser, NodeRole, OpenIdBase, OpenIdSettingsChanges, OperatorRights, Principal,
    PrincipalKind, Question, RegistrationRule, RoleChanges, SealingRole, ServiceStatus, SessionRefresh,
    SettingsChanges, Setup, SignInMethod, SignInOptions, StatisticsPeriod, Step, Trail, Transaction,
    UserChanges, UserStatus, WorkflowQuestion,
};
use conclave_client::{Client, Consistency, Error, Session};
use support::harness::{NEW_PASSWORD, OPENID_BASE, PASSWORD, World, unique};
use support::phone::Phone;
use uuid::Uuid;

use super::relay::Relay;
use super::{account_of, urls};

/// Operations of the native API that the library leaves to others, with the reason.
///
/// Bodies that do not fit into memory, with a file at one end, are the program's: `conclave backup`.
const WITHOUT_METHOD: [&str; 2] = ["GET /v1/cluster/backup", "POST /v1/cluster/accounts/{account}/restore"];

#[tokio::test]
async fn every_operation_has_a_method_that_works() {
    let relay = Relay::to(World::node(0).http_address()).await;
    let client = Client::builder([relay.url()]).attempt_timeout(Duration::from_secs(30)).build().unwrap();
    let email = format!("library-{}@stories.test", unique());
    let new = NewAccount { first_name: Some("Ada".to_owned()), ..NewAccount::new(&email, PASSWORD) };
    let opened = client.open_account(&new).await.unwrap().value;
    assert_eq!(opened.account.state, AccountState::Open);
    assert!(opened.root.is_root && opened.root.status == UserStatus::Active);
    let root = Session::new(&client, client.sign_in_as_root(&email, PASSWORD).await.unwrap().value);
    let account = root.account();
    assert_eq!(account.show().await.unwrap().root, opened.root.id);
    assert_eq!(account.jwks().await.unwrap().keys.len(), 1);
    account.rotate_signing_key().await.unwrap();

    let roles = account.roles();
    let made = roles.create(&NewRole::named("reader").permission("orders:read")).await.unwrap();
    let changes = RoleChanges { description: Some("reads".to_owned()), ..RoleChanges::default() };
    let changed = roles.update("reader", &changes).if_match(made.tag.unwrap()).await.unwrap();
    assert_eq!(changed.description.as_deref(), Some("reads"));
    assert_eq!(roles.get("reader").await.unwrap().tag, changed.tag);
    roles.create(&NewRole::named("gone")).await.unwrap();
    roles.delete("gone").await.unwrap();
    assert_eq!(roles.delete("..").await.unwrap_err().status(), Some(404));
    assert_eq!(roles.list().first().await.unwrap().items.len(), 1);

    people(&client, &root).await;
    registration(&root).await;
    programs(&root).await;
    groups(&root).await;
    super::bindings::through_groups(&root.account()).await;
    super::app_passwords::manage(&root.account()).await;
    super::offboarding::call_all(&root.account()).await;
    super::alerts::call_all(&root.account()).await;
    super::denials::call_all(&root.account()).await;
    super::access_policies::call_all(&root.account()).await;
    super::hooks::call_all(&root.account()).await;
    super::conditions::call_all(&root.account()).await;
    super::themes::call_all(&root.account()).await;
    super::themes::complete_a_request(&client).await;
    super::providers::manage(&root.account()).await;
    super::directories::manage(&root.account()).await;
    super::configuration::plan_and_apply(&root.account()).await;
    super::password_source::set_and_delete(&root.account()).await;
    super::sms::set_and_delete(&root.account()).await;
    super::imports::dry_run_and_export(&root.account()).await;
    super::status_lists::revoke_and_verify(&root.account()).await;
    applications(&client, &root).await;
    super::delegation::managers(&root.account()).await;
    factors(&client, &root).await;
    mails(&client, &root).await;
    super::mails::links(&client, &root).await;
    super::onboarding::users(&root.account()).await;
    super::end_dates::set_and_remove(&root.account()).await;
    Box::pin(super::governance::call_all(&root.account())).await;
    Box::pin(super::organizations::call_all(&root.account())).await;
    super::provisioning::call_all(&root.account()).await;
    super::resources::call_all(&root.account()).await;
    super::workloads::call_all(&root.account()).await;
    super::webhooks::all(&root).await;

    let records = account.audit().list(0, Some(3)).await.unwrap().value.items;
    assert_eq!(records.iter().map(|record| record.sequence).collect::<Vec<_>>(), [1, 2, 3]);
    let of_users = AuditQuery { action: Some("user.*".to_owned()), limit: Some(2), ..AuditQuery::default() };
    let found = account.audit().search(&of_users).await.unwrap().value;
    assert!(found.items.iter().all(|record| record.action.starts_with("user.")) && found.next.is_some());
    assert_eq!(account.audit().ocsf(&of_users).await.unwrap().items[0]["class_uid"], 3001);
    assert!(account.audit().head(Trail::Acts).await.unwrap().sequence >= 3);
    assert_eq!(account.statistics(StatisticsPeriod::Year).await.unwrap().parts.len(), 12);
    crate::events::by_library(&client, &account).await;
    let refused = client.cluster_status("not the operator's".to_owned()).await.unwrap_err();
    assert_eq!(refused.code(), Some("not_operator"));
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    assert!(client.backup_status(operator.clone()).await.unwrap().target.is_none());
    let keys = client.key_status(operator.clone()).await.unwrap();
    assert_eq!((keys.keys[0].role, keys.outdated), (SealingRole::Seals, 0));
    client.confirm_key_copy(operator.clone(), &[&keys.keys[0].id]).await.unwrap();
    let reloaded = client.reload_keys(operator.clone()).await.unwrap().value.now;
    // Other tests make secrets meanwhile, so only their number may differ.
    assert!(
        reloaded
            .keys
            .iter()
            .map(|key| (&key.id, key.role))
            .eq(keys.keys.iter().map(|key| (&key.id, key.role)))
    );
    let reports = client.node_reports(operator.clone()).await.unwrap().value;
    assert!(reports.reports.len() == 3 && reports.reports.iter().all(|report| report.silent.is_none()));
    let status = client.cluster_status(operator).await.unwrap();
    assert_eq!((status.node, status.members.len()), (1, 3));
    assert!(status.role != NodeRole::Unknown && status.members.iter().all(|member| member.is_voter));
    assert_eq!((status.voters, status.refused.as_deref()), (3, None));
    of_operators(&client).await;
    root.sign_out().await.unwrap();

    let asked = relay.asked();
    let missing: Vec<&str> = Api::routes()
        .iter()
        .filter(|route| route.pattern.starts_with("/v1/") && !WITHOUT_METHOD.contains(&route.name))
        .filter(|route| !asked.iter().any(|asked| fits(asked, route.method, route.pattern)))
        .map(|route| route.name)
        .collect();
    assert!(missing.is_empty(), "operations without a method in conclave_client: {missing:#?}");
}

async fn of_operators(client: &Client) {
    let operator = || Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let accounts = client.accounts(operator(), None).await.unwrap().value.items;
    assert_eq!((accounts[0].id.as_str(), accounts[0].owner.as_str()), ("000000000001", "cluster"));
    let open = client.reopen_account(operator(), &accounts[0].id).await.unwrap_err();
    assert_eq!(open.status(), Some(400));
    assert!(!client.suspend_access_policies(operator(), &accounts[0].id).await.unwrap().value.changed);
    let none = client.reset_root_factors(operator(), &accounts[0].id).await.unwrap_err();
    assert_eq!(none.status(), Some(404));
    let none = client.create_root_password_link(operator(), &accounts[0].id).await.unwrap_err();
    assert_eq!(none.status(), Some(404));
    let head = client.cluster_audit_head(operator()).await.unwrap();
    assert!(head.sequence > 0);
    let query = AuditQuery { action: Some("cluster.install-secrets".to_owned()), ..AuditQuery::default() };
    assert_eq!(client.cluster_audit(operator(), &query).await.unwrap().items[0].by, "system");
    assert_eq!(client.cluster_audit_ocsf(operator(), &query).await.unwrap().items[0]["status"], "Success");
    let username = format!("admin-{}", unique());
    let password = PASSWORD.to_owned().into();
    let made =
        client.create_admin(operator(), &NewAdmin { username: username.clone(), email: None, password });
    assert_eq!(made.await.unwrap().username, username);
    client.set_operator(operator(), &username, OperatorRights::Read).await.unwrap();
    let known = client.operators(operator()).await.unwrap().value.operators;
    let own = known.iter().find(|known| known.login == username).unwrap();
    assert_eq!(own.rights, OperatorRights::Read);
    client.remove_operator(operator(), &own.id).await.unwrap();
    let base = OpenIdBase { base: Some(OPENID_BASE.to_owned()), ..OpenIdBase::default() };
    client.set_openid_base(operator(), &base).await.unwrap();
    let issuer = "https://sso.stories.test/realms/library";
    client.add_realm_issuer(operator(), "default", issuer).await.unwrap();
    let realms = client.realm_issuers(operator()).await.unwrap().value.realms;
    assert!(realms.iter().any(|realm| realm.issuer == issuer));
    client.remove_realm_issuer(operator(), "default").await.unwrap();
    assert!(!client.set_read_lease(operator(), None).await.unwrap().enabled);
    assert_eq!(client.read_lease(operator()).await.unwrap().length_ms, None);
    of_accounts(client).await;
    of_nodes(client).await;
}

/// The cluster is shared, so it stays open and gets no main account.
async fn of_accounts(client: &Client) {
    let operator = || Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let open = client.set_sign_up(operator(), true, true).await.unwrap().value;
    assert!(open.accounts && open.open_to_anybody.contains(&"key_accounts".to_owned()), "{open:?}");
    assert!(client.sign_up_settings(operator()).await.unwrap().key_accounts);
    let slug = format!("library-{}", unique());
    let new = NewAccount::new(format!("{slug}@stories.test"), PASSWORD);
    let issued = client.create_tenant_token(operator(), &slug, Duration::from_hours(1)).await.unwrap().value;
    let id = client.create_account(issued.token, &new, Some(&slug)).await.unwrap().value.account.id;
    assert!(client.tenant_tokens(operator()).await.unwrap().tokens.iter().any(|one| one.name == slug));
    let limited = client.set_tenant_token_quota(operator(), issued.id, Some(1)).await.unwrap().value;
    assert_eq!((limited.max_accounts, limited.accounts_created), (Some(1), 1));
    client.revoke_tenant_token(operator(), issued.id).await.unwrap();
    let root = Session::new(client, client.sign_in_as_root(&new.email, PASSWORD).await.unwrap().value);
    let shown = client.account(&slug).with_session(&root).summary().await.unwrap().value;
    assert_eq!((&shown.id, shown.slug.as_ref()), (&id, Some(&slug)));
    let mut changes = conclave_client::native::AccountChanges::default();
    changes.slug = Some(String::new());
    assert_eq!(client.update_account(operator(), &slug, &changes).await.unwrap().slug, None);
    assert_eq!(client.account_summaries(operator(), None).await.unwrap().items[0].main, Some(false));

    for (change, state) in [
        (conclave_client::native::AccountStateChange::Suspend, "suspended"),
        (conclave_client::native::AccountStateChange::Resume, "open"),
        (conclave_client::native::AccountStateChange::Close, "closed"),
    ] {
        assert_eq!(client.change_account_state(operator(), &id, change).await.unwrap().value.state, state);
        assert_eq!(
            client.change_token_accounts(operator(), issued.id, change).await.unwrap().value.changed,
            0
        );
    }
}

/// The cluster is shared, so what would change its members is asked about a node that it does not have.
async fn of_nodes(client: &Client) {
    let operator = || Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let same = client.promote_member(operator(), 1).await.unwrap().value;
    assert_eq!((same.changed, same.voters), (false, 3));
    for refused in [
        client.demote_member(operator(), NOBODY).await,
        client.replace_member(operator(), NOBODY, 1).await,
        client.remove_member(operator(), NOBODY).await,
        client.step_down(operator(), Some(NOBODY)).await,
    ] {
        assert_eq!(refused.unwrap_err().status(), Some(409));
    }
    let rotated = client.rotate_node_certificate(operator(), 2).await.unwrap().value;
    let all = client.node_certificates(operator()).await.unwrap().value.certificates;
    let listed = all.iter().find(|each| each.serial == rotated.serial).unwrap();
    assert_eq!((listed.node, listed.revoked_at), (2, None));
    let unknown = client.revoke_node_certificates(operator(), NOBODY).await.unwrap_err();
    assert_eq!(unknown.status(), Some(404));

    let new = NewJoinToken { expires_in_s: Some(60), learner: true, replaces: None };
    let made = client.create_join_token(operator(), &new).await.unwrap().value;
    assert!(made.token.expose().starts_with("cj1_"));
    assert_eq!(made.addresses.len(), 3);
    let kept = client.join_tokens(operator()).await.unwrap().value.tokens;
    let listed = kept.iter().find(|kept| kept.id == made.id).unwrap();
    assert_eq!((listed.state, listed.role.as_str()), (JoinTokenState::Open, "learner"));
    client.revoke_join_token(operator(), made.id).await.unwrap();
    assert_eq!(client.revoke_join_token(operator(), made.id).await.unwrap_err().status(), Some(404));

    // There is an administrator by now.
    assert_eq!(client.offer_setup(operator()).await.unwrap_err().status(), Some(409));
    let setup = Setup {
        secret: "none".to_owned().into(),
        username: "late".to_owned(),
        email: None,
        password: PASSWORD.to_owned().into(),
    };
    assert_eq!(client.set_up(&setup).await.unwrap_err().status(), Some(401));
    let organization = conclave_client::native::Organization::new("Fernway");
    assert_eq!(client.set_up_organization(&setup, &organization).await.unwrap_err().status(), Some(401));
}

/// No node of the shared cluster.
const NOBODY: u64 = 99;

/// Whether a request line is one of this route.
fn fits(asked: &str, method: &str, pattern: &str) -> bool {
    let (asked_method, path) = asked.split_once(' ').unwrap();
    let path = path.split('?').next().unwrap();
    let (path, pattern): (Vec<&str>, Vec<&str>) = (path.split('/').collect(), pattern.split('/').collect());
    let word_fits = |(word, pattern): (&&str, &&str)| pattern.starts_with('{') || word == pattern;
    asked_method == method && path.len() == pattern.len() && path.iter().zip(&pattern).all(word_fits)
}

async fn people(client: &Client, root: &Session) {
    let (account, ann) = (root.account(), Principal::user("ann"));
    let (users, memberships) = (account.users(), account.memberships());
    let made = users.create(&NewUser::named("ann", PASSWORD)).await.unwrap();
    let changes = UserChanges { first_name: Some("Ann".to_owned()), ..UserChanges::default() };
    let changed = users.update("ann", &changes).if_match(made.tag.unwrap()).await.unwrap();
    assert_eq!((changed.id, changed.first_name.as_deref()), (made.id, Some("Ann")));
    let stale = users.update("ann", &changes).if_match(made.tag.unwrap()).await.unwrap_err();
    assert_eq!((stale.status(), stale.code()), (Some(412), Some("precondition_failed")));
    assert!(stale.refusal().unwrap().request_id.is_some());
    assert_eq!(users.legacy_id("ann").await.unwrap().legacy_id, None);
    users.set_language("ann", Some("de")).await.unwrap();
    assert_eq!(users.language("ann").await.unwrap().language.as_deref(), Some("de"));
    assert!(memberships.assign(&ann, "reader").await.unwrap().changed);
    assert!(!memberships.assign(&ann, "reader").await.unwrap().changed);
    assert_eq!(memberships.roles(&ann).await.unwrap().items, ["reader"]);
    assert_eq!(memberships.permissions(&ann).await.unwrap().items, ["orders:read"]);
    let members = memberships.members("reader").all().await.unwrap();
    assert_eq!((members[0].kind, members[0].id), (PrincipalKind::User, made.id));

    let checks = account.checks();
    let question = Question::of_user("ann", "orders:read");
    assert!(
        checks.one(&question).await.unwrap().allowed && checks.in_query(&question).await.unwrap().allowed
    );
    let both = [question, Question::of_user("ann", "orders:write")];
    let verdicts = checks.many(&both).await.unwrap().value;
    assert_eq!(verdicts.iter().map(|verdict| verdict.allowed).collect::<Vec<_>>(), [true, false]);
    let holders = checks.who_can("orders:read").await.unwrap().value;
    assert_eq!((holders.items[0].role.as_str(), holders.truncated), ("reader", false));
    assert!(checks.may_i("anything").await.unwrap());
    let steps = ["orders:read", "orders:write"].map(str::to_owned);
    let question =
        WorkflowQuestion { user: Some("ann".to_owned()), service_account: None, steps: steps.to_vec() };
    let run = checks.run(&question).await.unwrap().value;
    assert_eq!((run.can_run, run.stopped_by.as_deref()), (false, Some("orders:write")));
    let runners = checks.who_can_run(&steps[..1]).await.unwrap().value;
    assert_eq!((runners.items[0].id, runners.truncated), (made.id, false));

    let tokens = account.sign_in("ann", PASSWORD).await.unwrap().value;
    let own = Session::new(client, tokens.clone());
    own.account().users().change_password(PASSWORD, "another long password").await.unwrap();
    account.replace_password("ann", "another long password", NEW_PASSWORD).await.unwrap();
    let weak = account.replace_password("ann", NEW_PASSWORD, "sunshine1").await.unwrap_err();
    assert_eq!((weak.status(), weak.code()), (Some(400), Some("weak_password")));
    let judged = account.password_strength("sunshine1", &["ann"]).await.unwrap().value;
    assert_eq!((judged.score, judged.breaches[0].code.as_str()), (1, "common"));
    assert!(account.password_strength(PASSWORD, &[]).await.unwrap().breaches.is_empty());
    users.set_password("ann", PASSWORD).await.unwrap();
    let settings = account.settings().await.unwrap();
    let lockout = Some(LockoutRule { failures: 7, ..settings.lockout });
    let other = SettingsChanges { lockout, ..SettingsChanges::default() };
    assert_eq!(account.change_settings(&other).await.unwrap().lockout.failures, 7);
    assert!(!users.lockout("ann").await.unwrap().locked);
    assert_eq!(users.sign_in_failures("ann").await.unwrap().value.obstacle, None);
    assert!(users.sign_in_failures_csv("ann").await.unwrap().starts_with("\u{feff}\"at\",".as_bytes()));
    users.unlock("ann").await.unwrap();
    let tokens = account.sign_in("ann", PASSWORD).await.unwrap().value;
    let sessions = account.sessions();
    let listed = sessions.list(&ann).await.unwrap().value.items;
    let one = listed.iter().find(|one| one.id == tokens.session).unwrap();
    assert_eq!((one.method, one.refresh), (SignInMethod::Password, SessionRefresh::Rotating));
    let refreshed = account.tokens().refresh(tokens.refresh_token.unwrap()).await.unwrap().value;
    let told = account.tokens().introspect(refreshed.access_token.clone()).await.unwrap();
    assert_eq!((told.active, told.username.as_deref()), (true, Some("ann")));
    assert!(!account.tokens().introspect("junk".to_owned()).await.unwrap().active);
    sessions.end(tokens.session).await.unwrap();
    assert!(!account.tokens().validate(refreshed.access_token.clone()).await.unwrap().valid);
    account.tokens().revoke(refreshed.access_token).await.unwrap();
    sessions.end_all(&ann).await.unwrap();

    assert!(memberships.unassign(&ann, "reader").await.unwrap().changed);
    assert_eq!(users.disable("ann").await.unwrap().status, UserStatus::Disabled);
    assert_eq!(users.enable("ann").await.unwrap().status, UserStatus::Active);
    let transaction = Transaction::default()
        .when("users/ann", users.get("ann").await.unwrap().tag.unwrap())
        .when("roles/writer", 0)
        .then(Step::CreateRole(NewRole::named("writer").permission("orders:write")))
        .then(Step::CreateUser(NewUser::named("bob", PASSWORD)))
        .then(Step::AssignRole { principal: ann.clone(), role: "writer".to_owned() })
        .then(Step::UpdateUser { user: "ann".to_owned(), changes })
        .then(Step::EndSessions { principal: ann });
    let committed = account.commit(&transaction).await.unwrap();
    assert_eq!(committed.value.revision, committed.revision);
    let bob = committed.results[1].id.unwrap();
    assert_eq!(users.get(bob).await.unwrap().name.as_deref(), Some("bob"));
    users.delete(bob).await.unwrap();
    assert_eq!(users.list().limit(1).all().await.unwrap().len(), 2);
}

async fn registration(root: &Session) {
    let (account, eve) = (root.account(), NewUser::with_email("eve@example.com", PASSWORD));
    assert_eq!(account.register(&eve).await.unwrap_err().code(), Some("registration_closed"));
    let registration = Some(RegistrationRule { open: true, roles: vec!["reader".to_owned()] });
    let open = SettingsChanges { registration, ..SettingsChanges::default() };
    account.change_settings(&open).await.unwrap();
    let made = account.register(&eve).await.unwrap();
    let roles = account.memberships().roles(&Principal::user(made.id)).await.unwrap();
    assert_eq!(roles.items, ["reader"]);
}

async fn programs(root: &Session) {
    let (account, robot) = (root.account(), Principal::service("robot"));
    let services = account.service_accounts();
    let made = services.create(&NewServiceAccount::named("robot").role("reader")).await.unwrap().value;
    assert_eq!(services.get("robot").await.unwrap().id, made.service.id);
    assert_eq!(services.list().all().await.unwrap(), std::slice::from_ref(&made.service));
    let new = NewApiKey { label: Some("second".to_owned()), expires_in: Some(60) };
    let second = services.create_key("robot", &new).await.unwrap().value;
    services.revoke_key("robot", second.key_id).await.unwrap();
    services.confirm_credentials("robot").await.unwrap();
    assert!(services.credential_authors("robot").await.unwrap().value.items.is_empty());
    let keys = services.keys("robot").await.unwrap().value.items;
    let status = |id| keys.iter().find(|key| key.id == id).unwrap().status;
    assert_eq!(status(made.key.key_id), ApiKeyStatus::Active);
    assert_eq!(status(second.key_id), ApiKeyStatus::Revoked);
    let key = made.key.api_key;
    account.sign_in_with_key(Some("robot"), key).await.unwrap();
    let memberships = account.memberships();
    assert_eq!(memberships.roles(&robot).await.unwrap().items, ["reader"]);
    assert_eq!(memberships.permissions(&robot).await.unwrap().items, ["orders:read"]);
    assert!(memberships.unassign(&robot, "reader").await.unwrap().changed);
    assert!(memberships.assign(&robot, "reader").await.unwrap().changed);
    assert_eq!(account.sessions().list(&robot).await.unwrap().items.len(), 1);
    account.sessions().end_all(&robot).await.unwrap();
    assert_eq!(services.disable("robot").await.unwrap().status, ServiceStatus::Disabled);
    assert_eq!(services.enable("robot").await.unwrap().status, ServiceStatus::Active);
    services.delete("robot").await.unwrap();
}

async fn applications(client: &Client, root: &Session) {
    super::application_options::call_all(&root.account()).await;
    let applications = root.account().applications();
    let new = NewApplication::named("Orders", &["https://orders.stories.test/callback"]);
    let made = applications.create(&new).await.unwrap().value;
    assert!(made.client_secret.is_some());
    let id = &made.application.id;
    assert_eq!(applications.get(id).await.unwrap().value, made.application);
    assert_eq!(applications.claims(id).await.unwrap().value.groups_claim, GroupsClaim::Roles);
    let claims = applications.set_groups_claim(id, GroupsClaim::Groups).await.unwrap().value;
    assert_eq!(claims.groups_claim, GroupsClaim::Groups);
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let base = OpenIdBase { base: Some(OPENID_BASE.to_owned()), ..OpenIdBase::default() };
    client.set_openid_base(operator, &base).await.unwrap();
    let preview = applications.preview(id, "me", "openid", None).await.unwrap().value;
    assert_eq!(preview.id_token.unwrap()["aud"], id.as_str());
    let changes = ApplicationChanges { name: Some("Shop".to_owned()), ..ApplicationChanges::default() };
    let changed = applications.update(id, &changes).await.unwrap().value;
    assert_eq!((changed.name.as_str(), &changed.settings), ("Shop", &made.application.settings));
    assert_eq!(applications.list().all().await.unwrap(), [changed]);
    let terms = NewApplicationSecret { label: Some("second region".to_owned()), expires_in: Some(3_600) };
    let secret = applications.add_secret(id, &terms).await.unwrap().value;
    let listed = applications.secrets(id).await.unwrap().value.items;
    let found = listed.iter().find(|one| one.secret_id == secret.secret_id).unwrap();
    assert_eq!((listed.len(), &found.label, found.expires_at.is_some()), (2, &terms.label, true));
    assert!(applications.revoke_secret(id, secret.secret_id).await.unwrap().changed);
    assert!(!applications.revoke_secret(id, secret.secret_id).await.unwrap().changed);
    assert!(applications.of("me").await.unwrap().items.is_empty());
    assert!(!applications.withdraw("ann", id).await.unwrap().changed);
    applications.delete(id).await.unwrap();
    assert_eq!(applications.get(id).await.unwrap_err().status(), Some(404));
    super::effective_access::call_all(&root.account()).await;
    super::saml::call_all(&root.account()).await;
    let public = NewApplication { kind: ApplicationKind::Public, id: Some("desk".to_owned()), ..new };
    let made = applications.create(&public).await.unwrap().value;
    assert!(made.application.id == "desk" && made.client_secret.is_none());
    assert_eq!(applications.settings().await.unwrap().registration, "off");
    let changes = OpenIdSettingsChanges {
        mcp: Some("on".to_owned()),
        redirect_schemes: Some(vec!["myeditor".to_owned()]),
        language: Some("fr".to_owned()),
        ..OpenIdSettingsChanges::default()
    };
    let settings = applications.change_settings(&changes).await.unwrap().value;
    assert_eq!((settings.registration.as_str(), settings.language.as_deref()), ("open", Some("fr")));
    assert_eq!(settings.redirect_schemes, ["myeditor"]);
    assert!(applications.rotate_keys(false).await.unwrap().changed);
}

async fn factors(client: &Client, root: &Session) {
    let account = root.account();
    account.users().create(&NewUser::named("eva", PASSWORD)).await.unwrap();
    let eva = Session::new(client, account.sign_in("eva", PASSWORD).await.unwrap().value).account().factors();
    let made = eva.add_authenticator_app("Phone").await.unwrap().value;
    let phone = Phone::shown(&serde_json::json!({"id": made.id, "secret": made.secret.expose()}));
    let confirmed = eva.confirm(made.id, phone.code(0)).await.unwrap();
    assert!(confirmed.kind == FactorKind::Totp && confirmed.is_active);
    let codes = eva.new_recovery_codes().await.unwrap().value.codes;

    let refused = account.sign_in("eva", PASSWORD).await.unwrap_err();
    let needed = refused.second_factor().unwrap();
    assert_eq!((needed.account.as_str(), needed.factors[0].id), (account.id(), made.id));
    assert!(!format!("{refused:?} {needed:?}").contains(needed.flow.expose().as_str()));
    let code = |number: usize| codes[number].expose().clone();
    let tokens = account.sign_in_and_remember(needed.flow, code(0), None).await.unwrap().value;
    let mut options = SignInOptions { device: tokens.device, ..SignInOptions::default() };
    account.sign_in_with_options("eva", PASSWORD, &options).await.unwrap();
    options.acr = Some(AssuranceLevel::Aal2);
    let needed = account.sign_in_with_options("eva", PASSWORD, &options).await.unwrap_err().second_factor();
    account.sign_in_with_factor(needed.unwrap().flow, code(1)).await.unwrap();
    let laptop = passkeys(client, &account, &eva).await;

    let factors = account.factors();
    assert_eq!(factors.rename("eva", made.id, "Tablet").await.unwrap().label, "Tablet");
    let listed = factors.list("eva").await.unwrap().value.items;
    assert_eq!((listed.len(), listed[2].codes_left), (3, Some(8)));
    assert_eq!((listed[1].id, listed[1].kind, listed[1].synced), (laptop, FactorKind::Passkey, Some(false)));
    factors.remove("eva", listed[2].id).await.unwrap();
    assert!(factors.devices("eva").await.unwrap().value.items.is_empty());
    assert_eq!(factors.remove_device("eva", Uuid::nil()).await.unwrap_err().status(), Some(404));
    factors.remove_devices("eva").await.unwrap();
    factors.reset("eva").await.unwrap();
    assert!(account.sign_in("eva", "wrong").await.unwrap_err().second_factor().is_none());
    account.sign_in("eva", PASSWORD).await.unwrap();
}

/// A passkey beside the other factors. Browsers have them only where the cluster has an address.
async fn passkeys(client: &Client, account: &Account, own: &Factors) -> Uuid {
    let operator = Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let base = OpenIdBase { base: Some(OPENID_BASE.to_owned()), ..OpenIdBase::default() };
    client.set_openid_base(operator, &base).await.unwrap();
    let asked = own.new_passkey_options().await.unwrap();
    let (device, made) = Authenticator::create(OPENID_BASE, &asked.public_key).unwrap();
    let added = own.add_passkey(asked.flow, &made, "Laptop").await.unwrap();
    let key = own.new_security_key_options().await.unwrap().public_key;
    assert_eq!(key["authenticatorSelection"]["userVerification"], "discouraged");
    let asked = account.passkey_options(None).await.unwrap();
    let answer = device.sign(&asked.public_key).unwrap();
    let tokens = account.sign_in_with_passkey(asked.flow, &answer).await.unwrap();
    let sessions = account.sessions().list(&Principal::user("eva")).await.unwrap().value.items;
    assert!(sessions.iter().any(|one| one.id == tokens.session && one.method == SignInMethod::Passkey));
    added.id
}

/// The cluster is shared, and sends no mails: this server is refused for its place alone.
async fn mails(client: &Client, root: &Session) {
    let operator = || Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone();
    let status = client.cluster_mail(operator()).await.unwrap().value;
    assert!(status.server.is_none() && !status.is_sending, "{status:?}");
    let (url, from) = ("smtp+plain://mail.stories.test".to_owned(), "login@stories.test".to_owned());
    let server = NewMailServer { url, from, ..NewMailServer::default() };
    assert_eq!(client.set_mail_server(operator(), &server).await.unwrap_err().status(), Some(400));
    assert!(!client.remove_mail_server(operator()).await.unwrap().changed);
    let mails = root.account().mails();
    assert!(mails.list().all().await.unwrap().is_empty());
    for refused in [mails.test(Some("de")).await, mails.retry("1-0").await] {
        assert_eq!(refused.unwrap_err().code(), Some("mail_not_configured"));
    }
    super::mails::texts(&mails).await;
}

async fn groups(root: &Session) {
    let (account, members) = (root.account(), [Principal::user("ann"), Principal::service("builder")]);
    account.service_accounts().create(&NewServiceAccount::named("builder")).await.unwrap();
    let groups = account.groups();
    let made = groups.create(&NewGroup::named("Engineering")).await.unwrap();
    let changes = GroupChanges { description: Some("builds".to_owned()), ..GroupChanges::default() };
    let changed = groups.update(made.id, &changes).if_match(made.tag.unwrap()).await.unwrap();
    assert_eq!((changed.id, changed.description.as_deref()), (made.id, Some("builds")));
    let group = std::slice::from_ref(&changed.value);
    assert_eq!(groups.get(made.id).await.unwrap().tag, changed.tag);
    assert_eq!(groups.find("ENGINEERING").await.unwrap().items, group);
    assert!(groups.find("Sales").await.unwrap().items.is_empty());
    assert_eq!(groups.list().all().await.unwrap(), group);
    for member in &members {
        assert!(groups.add(made.id, member).await.unwrap().changed);
        assert!(!groups.add(made.id, member).await.unwrap().changed);
        assert_eq!(groups.of(member).await.unwrap().items, group);
    }
    assert_eq!(groups.members(made.id).limit(1).all().await.unwrap().len(), 2);
    assert!(groups.set_members(made.id, &members[..1]).await.unwrap().changed);
    assert!(groups.set_members(made.id, &members).await.unwrap().changed);
    assert!(!groups.set_members(made.id, &members).await.unwrap().changed);
    for member in &members {
        assert!(groups.remove(made.id, member).await.unwrap().changed);
    }
    groups.delete(made.id).await.unwrap();
    assert_eq!(groups.get(made.id).await.unwrap_err().status(), Some(404));
}

#[tokio::test]
async fn a_read_says_how_fresh_it_must_be() {
    let client = Client::new(urls()).unwrap();
    let (opened, account) = account_of(&client).await;
    let made = account.roles().create(&NewRole::named("r")).await.unwrap();
    let changes = RoleChanges { add_permissions: vec!["x".to_owned()], ..RoleChanges::default() };
    let changed = account.roles().update("r", &changes).await.unwrap();
    assert!(changed.revision > made.revision);
    for node in urls() {
        let one = Client::new([node]).unwrap();
        let tokens = one.sign_in_as_root(&opened.email, PASSWORD).await.unwrap().value;
        let roles = Session::new(&one, tokens).account().roles();
        let then = roles.get("r").consistency(Consistency::AsOf(made.revision)).await.unwrap();
        assert!(then.permissions.is_empty() && then.revision == made.revision);
        let now = roles.get("r").consistency(Consistency::AtLeast(changed.revision)).await.unwrap();
        assert!(now.permissions == ["x"] && now.revision >= changed.revision);
        roles.get("r").consistency(Consistency::Bounded(Duration::from_secs(1))).await.unwrap();
        let ahead = roles.get("r").consistency(Consistency::AsOf(u64::MAX)).await.unwrap_err();
        assert_eq!(ahead.code(), Some("revision_ahead"));
        assert!(ahead.refusal().unwrap().members.contains_key("newest_revision"));
    }
}

#[tokio::test]
async fn what_cannot_be_asked_is_not_sent_and_a_stranger_is_told_so() {
    let relay = Relay::to(World::node(0).http_address()).await;
    let client = Client::new([relay.url()]).unwrap();
    let account = client.account("123456789012").with_token("x".to_owned());
    for name in ["", ".", ".."] {
        let error = account.users().delete(name).await.unwrap_err();
        assert!(matches!(error, Error::Invalid(_)), "{name}: {error:?}");
    }
    let error = account.users().delete("a").idempotency_key("two\nlines").await.unwrap_err();
    assert!(matches!(error, Error::Invalid(_)));
    assert!(relay.asked().is_empty());
    let error = account.users().get("a/../../b").await.unwrap_err();
    assert!(matches!(error.status(), Some(400 | 401 | 404)), "{error:?}");
    // A web page is no answer of the API.
    let docs = Client::new([format!("{}/docs", relay.url())]).unwrap();
    let error = docs.account("123456789012").jwks().await.unwrap_err();
    assert!(matches!(error, Error::Refused(_) | Error::BadAnswer { .. }), "{error:?}");
}
