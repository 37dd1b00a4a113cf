//! Tests clients, their resources and keys.

use super::*;
use crate::RoleName;
use crate::role::NewRole;

fn other(settings: Vec<ClientSetting>) -> NewClient {
    NewClient { id: ClientId::parse("other").unwrap(), ..new_client(settings) }
}

#[test]
fn a_resource_has_one_spelling_and_the_clients_that_answer_for_it() {
    let api = |text: &str| vec![ClientSetting::Resources(labels(&[text]))];
    let mut world = World::new(api("https://API.example.com/v1/"));
    let owner = |world: &World, resource| resource::owner_of(&world.rows, account(), resource).unwrap();
    for spelling in ["https://api.example.com/v1", "HTTPS://api.EXAMPLE.com/v1/"] {
        assert_eq!(owner(&world, spelling).unwrap().resource.as_str(), "https://API.example.com/v1/");
    }
    for other in
        ["https://api.example.com/V1", "https://api.example.com/v1/x", "api.example.com", "https://a#b", ""]
    {
        assert_eq!(owner(&world, other), None, "{other}");
    }
    let another_spelling = OpenIdCommand::CreateClient(other(api("https://api.example.com/v1")));
    assert!(matches!(world.system(another_spelling), Err(Rejection::Invalid { .. })));
    world.system(OpenIdCommand::CreateClient(other(api("https://API.example.com/v1/")))).unwrap();
    let clients = |world: &World, resource| {
        let owner = owner(world, resource);
        owner.iter().flat_map(resource::ResourceOwner::clients).map(ToString::to_string).collect::<Vec<_>>()
    };
    assert_eq!(clients(&world, "https://api.example.com/v1"), ["orders", "other"]);
    let settings = api("urn:example:api");
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
    assert_eq!(clients(&world, "https://api.example.com/v1"), ["other"]);
    assert_eq!(clients(&world, "URN:example:api"), ["orders"]);
    let client = other(Vec::new()).id;
    world.system(OpenIdCommand::DeleteClient { client }).unwrap();
    assert_eq!(owner(&world, "https://api.example.com/v1"), None);
}

#[test]
fn a_scope_is_open_where_it_is_open_at_all_apis_of_the_token() {
    let open = |scopes: &[&str]| {
        ClientSetting::OpenScopes(scopes.iter().map(|scope| Permission::parse(scope).unwrap()).collect())
    };
    let api = |text: &str| ClientSetting::Resources(labels(&[text]));
    let (notes, mail) = ("https://notes.example.com", "https://mail.example.com");
    let mut world = World::new(vec![api(notes), open(&["read", "notes:write"])]);
    world.system(OpenIdCommand::CreateClient(other(vec![api(mail), open(&["read"])]))).unwrap();
    let found = |world: &World, resources: &[&str]| {
        let found = resource::open_scopes(&world.rows, account(), &labels(resources)).unwrap();
        found.iter().map(ToString::to_string).collect::<Vec<_>>()
    };
    assert_eq!(found(&world, &[notes]), ["read", "notes:write"]);
    assert_eq!(found(&world, &[notes, mail]), ["read"]);
    assert_eq!(found(&world, &[notes, "https://unknown.example.com"]), [""; 0]);
    assert_eq!(found(&world, &[]), [""; 0]);
    let settings = vec![ClientSetting::IsEnabled(false)];
    world.system(OpenIdCommand::UpdateClient { client: orders(), settings }).unwrap();
    assert_eq!(found(&world, &[notes]), [""; 0]);
}

#[test]
fn a_secret_that_has_ended_makes_room_for_another() {
    let mut world = World::new(Vec::new());
    let add = |world: &mut World, number: u8, terms: &SecretTerms| {
        let secret =
            NewClientSecret { id: ClientSecretId(Uuid::from_u128(number.into())), hash: hash(number) };
        world.system(OpenIdCommand::AddSecretOnTerms { client: orders(), secret, terms: terms.clone() })
    };
    let label = Some(Label::parse("first region").unwrap());
    let terms = SecretTerms { label: label.clone(), lifetime: Some(Lifetime::from_secs(60)) };
    add(&mut world, 0, &terms).unwrap();
    for number in 1..10 {
        add(&mut world, number, &SecretTerms::default()).unwrap();
    }
    assert!(matches!(add(&mut world, 10, &terms), Err(Rejection::LimitReached { .. })));
    let first = |world: &World| secret::list(&world.rows, account(), &orders()).unwrap().remove(0);
    let now = Timestamp(world.now);
    assert_eq!(first(&world).label, label);
    assert!(first(&world).is_good(now) && !first(&world).is_good(now.plus(Lifetime::from_secs(60))));
    world.now += 60 * SECOND;
    add(&mut world, 10, &terms).unwrap();
    assert_eq!(first(&world).id, ClientSecretId(Uuid::from_u128(1)));
}

#[test]
fn whoever_manages_clients_ends_what_a_user_has_with_one() {
    let mut world = World::new(vec![ClientSetting::AsksConsent(true)]);
    world.system(OpenIdCommand::CreateClient(other(Vec::new()))).unwrap();
    world.sign_in(1, 1);
    world.sign_in(2, 2);
    let allow = OpenIdCommand::GiveConsent {
        client: orders(),
        client_name: Label::parse("Orders").unwrap(),
        scopes: labels(&["openid"]),
        resources: Vec::new(),
    };
    world.by(2, 2, allow).unwrap();
    let code = world.code(10, 2, &["openid"]);
    world.redeem(&code).unwrap();
    let client = other(Vec::new()).id;
    let code = Redemption { client, ..world.code(11, 2, &["openid", "email"]) };
    world.redeem(&code).unwrap();
    let connected = |world: &World| {
        let found = consent::connected(&world.rows, account(), user(2), Timestamp(world.now)).unwrap();
        found.into_iter().map(|(id, consent)| (id.to_string(), consent.scopes.len())).collect::<Vec<_>>()
    };
    // The second client does not need a consent.
    assert_eq!(connected(&world), [("orders".to_owned(), 1), ("other".to_owned(), 2)]);
    let withdraw = OpenIdCommand::Withdraw { user: user(2), client: orders() };
    assert!(matches!(world.by(2, 2, withdraw.clone()), Err(Rejection::Forbidden(_))));
    assert_eq!(world.by(1, 1, withdraw.clone()), Ok(Reply::Changed(true)));
    assert_eq!(world.by(1, 1, withdraw), Ok(Reply::Changed(false)));
    assert_eq!(connected(&world), [("other".to_owned(), 2)]);
    assert!(!world.is_live(10) && world.is_live(11) && world.is_live(2));
}

#[test]
fn a_new_key_is_published_before_it_signs() {
    let mut world = World::new(Vec::new());
    let key = |id: &str| key::NewKey {
        id: id.to_owned(),
        algorithm: key::Algorithm::Es256,
        public: Vec::new(),
        private: Sealed::new(Vec::new()),
    };
    let signs = |world: &World| {
        let keys = key::list(&world.rows, account()).unwrap();
        key::current(&keys, key::Algorithm::Es256, Timestamp(world.now)).map(|key| key.id.clone())
    };
    assert_eq!(signs(&world), None);
    world.system(OpenIdCommand::AddKeys { keys: vec![key("a")] }).unwrap();
    assert_eq!(world.system(OpenIdCommand::AddKeys { keys: vec![key("b")] }), Ok(Reply::Changed(false)));
    world.system(OpenIdCommand::RotateKeys { keys: vec![key("c")], is_immediate: false }).unwrap();
    assert_eq!(signs(&world).as_deref(), Some("a"));
    world.now += 10 * 60 * SECOND;
    assert_eq!(signs(&world).as_deref(), Some("c"));
    world.system(OpenIdCommand::RotateKeys { keys: vec![key("d")], is_immediate: true }).unwrap();
    assert_eq!(signs(&world).as_deref(), Some("d"));
    assert_eq!(key::list(&world.rows, account()).unwrap().len(), 1);
}

/// A client that registered itself has no row. It is valid as long as the key of its registration. An administrator
/// disables it by adding a row.
#[test]
fn a_client_that_registered_itself_goes_with_the_key() {
    let mut world = World::new(Vec::new());
    let key = key::NewKey {
        id: "k1".to_owned(),
        algorithm: key::Algorithm::Registration,
        public: Vec::new(),
        private: Sealed::new(Vec::new()),
    };
    world.system(OpenIdCommand::AddKeys { keys: vec![key] }).unwrap();
    let id = |key: &str| ClientId::of_registration(key, "digest").unwrap();
    let is_enabled = |world: &World, id: &ClientId| client::enabled(&world.rows, account(), id).is_ok();
    assert!(is_enabled(&world, &id("k1")) && !is_enabled(&world, &id("k2")));
    let off = NewClient { id: id("k1"), ..new_client(vec![ClientSetting::IsEnabled(false)]) };
    world.system(OpenIdCommand::CreateClient(off)).unwrap();
    assert!(!is_enabled(&world, &id("k1")));
}

#[test]
fn clients_keep_their_rules() {
    let mut world = World::new(Vec::new());
    let mut set = |settings| world.system(OpenIdCommand::UpdateClient { client: orders(), settings });
    for wrong in [
        ClientSetting::Name(Label::parse("").unwrap()),
        ClientSetting::Algorithm(key::Algorithm::Registration),
        ClientSetting::Resources(labels(&["no uri"])),
        ClientSetting::DefaultResource(Some(Label::parse("no uri").unwrap())),
        ClientSetting::Scopes(vec![Permission::parse("a:b").unwrap(); client::MAX_ENTRIES + 1]),
        ClientSetting::ActsAs(Some(ServiceId::new(Uuid::from_u128(9)))),
    ] {
        assert!(set(vec![wrong.clone()]).is_err(), "{wrong:?}");
    }
    let of_user = NewClient { id: ClientId::parse(&user(7).to_string()).unwrap(), ..new_client(Vec::new()) };
    assert!(world.system(OpenIdCommand::CreateClient(of_user)).is_err());
    let public = NewClient {
        id: ClientId::parse("app").unwrap(),
        client_type: ClientType::Public,
        ..new_client(vec![ClientSetting::IsWithoutPkce(true)])
    };
    assert!(world.system(OpenIdCommand::CreateClient(public)).is_err());
    let kept: Client = client::find(&world.rows, account(), &orders()).unwrap().unwrap().value;
    assert_eq!(kept.name.as_str(), "Orders");
}

#[test]
fn a_client_acts_for_itself_as_a_service_account_that_its_maker_could_use() {
    let mut world = World::new(Vec::new());
    world.sign_in(1, 1);
    let service = ServiceId::new(Uuid::from_u128(7));
    let key = NewApiKey {
        id: ApiKeyId::new(Uuid::from_u128(8)),
        hash: hash(8),
        label: None,
        lifetime: Lifetime::from_secs(60),
    };
    let name = UserName::parse("nightly").unwrap();
    let new = NewServiceAccount { id: service, name, roles: Vec::new(), key, client: None };
    world.execute(Actor::System, Action::CreateServiceAccount(new)).unwrap();
    let program = |number| {
        OpenIdCommand::OpenProgram(Program {
            session: session(number),
            client: orders(),
            subject: None,
            key: None,
            scopes: Vec::new(),
            resources: Vec::new(),
            access: Lifetime::from_secs(60),
        })
    };
    assert_eq!(world.system(program(20)), Err(Rejection::BadCredentials));
    let acts_as = OpenIdCommand::UpdateClient {
        client: orders(),
        settings: vec![ClientSetting::ActsAs(Some(service))],
    };
    world.sign_in(2, 2);
    assert!(matches!(world.by(2, 2, acts_as.clone()), Err(Rejection::Forbidden(_))));
    world.by(1, 1, acts_as).unwrap();
    assert!(is_opened(&world.system(program(20))));
    assert!(world.is_live(20));
    world.execute(Actor::System, Action::SetServiceStatus { service, active: false }).unwrap();
    assert!(!world.is_live(20));
    assert_eq!(world.system(program(21)), Err(Rejection::BadCredentials));
}

#[test]
fn whoever_changes_a_client_holds_what_it_may_get() {
    let scope = Permission::parse("money:write").unwrap();
    let mut world = World::new(vec![ClientSetting::Scopes(vec![scope.clone()])]);
    let role = |name: &str, permissions: &[&str]| {
        let permissions = permissions.iter().map(|one| Permission::parse(one).unwrap()).collect();
        Action::CreateRole(NewRole { name: RoleName::parse(name).unwrap(), description: None, permissions })
    };
    world.execute(Actor::System, role("clients", &[permission::WRITE_CLIENTS])).unwrap();
    let principal = Principal::User(user(2));
    let give = |name: &str| Action::AssignRole { principal, role: RoleName::parse(name).unwrap() };
    world.execute(Actor::System, give("clients")).unwrap();
    world.sign_in(2, 2);
    let update = |setting| OpenIdCommand::UpdateClient { client: orders(), settings: vec![setting] };
    let uris = vec![redirect::RedirectUri::parse("https://a.example/").unwrap()];
    for setting in [
        ClientSetting::RedirectUris(uris),
        ClientSetting::Scopes(Vec::new()),
        ClientSetting::OpenScopes(Vec::new()),
        ClientSetting::IsEnabled(true),
    ] {
        let refused = world.by(2, 2, update(setting));
        assert_eq!(refused, Err(Rejection::Forbidden("money:write".to_owned())));
    }
    let secret = NewClientSecret { id: ClientSecretId(Uuid::from_u128(1)), hash: hash(1) };
    assert!(world.by(2, 2, OpenIdCommand::AddSecret { client: orders(), secret }).is_err());
    for setting in [ClientSetting::Scopes(vec![scope.clone()]), ClientSetting::OpenScopes(vec![scope])] {
        assert!(world.by(2, 2, OpenIdCommand::CreateClient(other(vec![setting]))).is_err());
    }
    assert_eq!(world.by(2, 2, update(ClientSetting::IsEnabled(false))), Ok(Reply::Changed(true)));
    world.execute(Actor::System, role("money", &["money:write"])).unwrap();
    world.execute(Actor::System, give("money")).unwrap();
    assert_eq!(world.by(2, 2, update(ClientSetting::IsEnabled(true))), Ok(Reply::Changed(true)));
}

#[test]
fn a_host_of_client_documents_is_no_pattern_and_no_url() {
    let mut world = World::new(Vec::new());
    for (host, is_valid) in
        [("*", true), ("example.com", true), ("*.example.com", false), ("https://a.example", false)]
    {
        let hosts = crate::openid::settings::OpenIdSetting::DocumentHosts(labels(&[host]));
        assert_eq!(world.system(OpenIdCommand::ChangeSettings(vec![hosts])).is_ok(), is_valid, "{host}");
    }
}
