//! Who may do what, and what answers without a token: two tables under review, and a list for users. A difference fails;
//! run with `CONCLAVE_GOLDEN=write` to write them anew, and read the change.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use conclave::api::access::{Access, Need};
use conclave::api::{Api, docs};
use conclave::auth::kek::Kek;
use conclave::domain::authority::permission;
use serde_json::Value;
use support::harness::{Account, World};
use support::openapi::operations;

use crate::keystone::Desk;
use crate::requests::{Things, of_keystone};

const CALLERS: [&str; 7] = ["root", "manager", "user", "service", "stranger", "operator", "nobody"];

#[tokio::test]
async fn every_caller_gets_from_every_route_what_the_table_says() {
    let world = World::new();
    let account = world.account().await;
    account.role(&world, "manager", &["iam:*"]).await;
    // Each with the token that such a caller has; nobody has none.
    let tokens = [
        account.token.clone(),
        account.user(&world, "manager", &["manager"]).await.token,
        account.user(&world, "plain", &[]).await.token,
        account.service(&world, "plain", &[]).await.token,
        world.account().await.token,
        Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone(),
    ];
    let mut things = Things::make(&world, &account).await;
    let mut keystone = keystone_tokens(&world, &account, &things).await;
    let mut matrix = format!("{:<72}", "");
    for caller in CALLERS {
        let _ = write!(matrix, " {caller:>8}");
    }
    matrix.push('\n');
    let mut open = String::new();
    let mut routes = Api::routes();
    routes.sort_by_key(|route| (route.pattern, route.method));
    for route in &routes {
        let _ = write!(matrix, "{:<72}", route.name);
        let mut may_have_changed = true;
        for (index, caller) in CALLERS.into_iter().enumerate() {
            if may_have_changed {
                things.renew(&world, route).await;
            }
            let mut sample = things.sample(route);
            // A token says whose account it is of.
            sample.account = sample.account.filter(|_| caller == "nobody");
            let ask = sample.ask(&world, index);
            let tokens = if of_keystone(route) { &keystone } else { &tokens };
            let reply = match tokens.get(index) {
                Some(token) => ask.by(token).await,
                None => ask.await,
            };
            assert!(reply.status < 500, "{} as {caller}: {}", route.name, reply.json);
            let _ = write!(matrix, " {:>8}", reply.status);
            may_have_changed = route.method != "GET" && reply.status < 400;
            // These take a secret instead of a token, and the samples have no good one.
            let takes_secret = [
                "POST /v1/setup",
                "POST /v1/accounts/{account}/sign-in/factor",
                "POST /v1/accounts/{account}/sign-in/passkey",
                "POST /v1/accounts/{account}/sign-in/sms",
                "POST /v1/accounts/{account}/sign-in/email/code",
            ];
            let is_open = reply.status != 401 || takes_secret.contains(&route.name);
            if caller == "nobody" && is_open {
                let _ = writeln!(open, "{} {}", route.name, reply.status);
            }
        }
        matrix.push('\n');
        // Each caller has spent only its own token.
        if SPENDING.contains(&route.name) {
            things.keystone = Desk::make(&world, &account).await;
            keystone = keystone_tokens(&world, &account, &things).await;
        }
    }
    let changed =
        [("matrix.golden", matrix), ("open_routes.golden", open)].map(|(name, now)| differs(name, &now));
    assert!(changed.iter().all(Option::is_none), "{}", changed.into_iter().flatten().collect::<String>());
}

/// What is wrong with a request is for those who may send it. Each of these names things that are not there, and has a
/// query and a body that are none.
#[tokio::test]
async fn every_secured_operation_asks_first_who_calls() {
    let world = World::new();
    let account = world.account().await;
    let member = account.user(&world, "plain", &[]).await.token;
    let document: Value = serde_json::from_slice(docs::document()).unwrap();
    let (mut secured, mut permitted) = (0, 0);
    for (method, path, operation) in operations(&document) {
        let Some(proof) = operation["security"].as_array().unwrap().first() else { continue };
        let named: Vec<&str> = path
            .split('/')
            .map(|segment| match segment {
                "{account}" => &account.id,
                _ if segment.starts_with('{') => "nothing",
                _ => segment,
            })
            .collect();
        let url = format!("{}?twice=1&twice=2", named.join("/"));
        let node = secured;
        let ask = || world.ask(node, &method.to_uppercase(), &url).header("content-type", "x/y").body("{");
        assert_eq!(ask().await.status, 401, "{method} {path}");
        if proof["bearer"].is_array() {
            let stranger = ask().by("x").header("conclave-consistency", "soon");
            assert_eq!(stranger.await.status, 401, "{method} {path}");
        }
        secured += 1;
        if path.starts_with("/v1/") && proof["bearer"][0].is_string() {
            assert_eq!(ask().by(&member).await.status, 403, "{method} {path}");
            permitted += 1;
        }
    }
    assert!(secured > 120 && permitted > 20, "{secured} {permitted}");
}

/// The page for users names every permission, and ends with the calls that need each.
#[test]
fn the_page_on_permissions_lists_them_with_their_calls() {
    let mut routes = Api::routes();
    routes.sort_by_key(|route| (route.pattern, route.method));
    let mut calls = BTreeMap::<&str, Vec<String>>::new();
    for route in routes {
        let Access::Bearer(need) = route.access else { continue };
        let (permission, mark) = match need {
            Need::Permission(name) => (name, ""),
            Need::PermissionForOthers(name) => (name, "\\*"),
            // The page names the routes of one organization together.
            Need::Nothing | Need::InOrganization(_) | Need::Scope(_) => continue,
        };
        if let Some(path) = route.pattern.strip_prefix("/v1/accounts/{account}") {
            calls.entry(permission).or_default().push(format!("`{} {path}`{mark}", route.method));
        }
    }
    // No route requires it: it allows a part of what other permissions do.
    calls.insert(permission::INVITE_USERS, vec!["the routes of `/invitations`, for your own".to_owned()]);
    let page = include_str!("../../docs/reference/permissions.md");
    let named = page.lines().filter_map(|line| line.strip_prefix("| `")?.split('`').next());
    assert_eq!(named.collect::<BTreeSet<_>>(), BTreeSet::from(permission::ALL));
    let (text, _) = page.split_once("\n- `iam:").unwrap();
    let lines = permission::ALL.map(|name| format!("- `{name}`: {}\n", calls[name].join(", ")));
    let changed = differs("../../docs/reference/permissions.md", &format!("{text}\n{}", lines.concat()));
    assert!(changed.is_none(), "{}", changed.unwrap_or_default());
}

/// What leaves whoever does it without what it came with.
pub(crate) const SPENDING: [&str; 2] = ["POST /api/v1/auth/logout", "POST /api/v1/users/change-password"];

/// The same callers as the token service knows them: the manager has its role `admin`, the user its role `user`. The
/// root user is that of another account, since it may change its password here.
async fn keystone_tokens(world: &World, account: &Account, things: &Things) -> [String; 6] {
    let (rooted, other) = (world.account().await, world.account().await);
    [
        Desk::sign_in(world, &rooted, &rooted.email).await.text("access_token"),
        Desk::login(world, account, &["admin"]).await.access,
        Desk::login(world, account, &["user"]).await.access,
        things.keystone.program_token(world).await,
        Desk::make(world, &other).await.admin.access,
        Kek::read_file(World::key_file()).unwrap().operator_token().expose().clone(),
    ]
}

/// What is no longer as the file says, line by line.
pub(crate) fn differs(name: &str, now: &str) -> Option<String> {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/api").join(name);
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        fs::write(&path, now).unwrap();
    }
    let before = fs::read_to_string(&path).unwrap_or_default();
    let gone = before
        .lines()
        .filter(|line| !now.lines().any(|other| other == *line))
        .map(|line| format!("- {line}\n"));
    let new = now
        .lines()
        .filter(|line| !before.lines().any(|other| other == *line))
        .map(|line| format!("+ {line}\n"));
    (before != now).then(|| format!("{name}:\n{}{}", gone.collect::<String>(), new.collect::<String>()))
}
