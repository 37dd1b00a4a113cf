//! How the request of each route is read. `CONCLAVE_GOLDEN=write` writes the table anew.

use std::fmt::Write as _;

use conclave::api::body::UploadMode;
use conclave::api::{Api, Route, authzen, openid, saml, scim};
use conclave::console;
use conclave::http::json::MAX_BODY_BYTES;
use support::harness::World;
use support::raw::send;
use warp::http::HeaderMap;

use crate::matrix::differs;

fn list_routes() -> Vec<Route> {
    let of_openid =
        [openid::routes(), openid::well_known_routes(), openid::root::routes(), openid::realm::routes()]
            .concat();
    let mut routes =
        [Api::routes(), authzen::routes(), of_openid, saml::routes(), scim::routes(), console::routes()]
            .concat();
    routes.sort_by_key(|route| (route.pattern, route.method));
    routes
}

/// Bodies are read before authentication. Only a SAML assertion is itself the credential.
#[test]
fn strangers_get_no_larger_body_limit() {
    let app = World::node(0).app();
    let larger = list_routes().into_iter().filter(|route| route.body_limit.bytes > MAX_BODY_BYTES);
    let open = larger.filter(|route| (route.body_limit.applies)(app, route.pattern, &HeaderMap::new()));

    let names: Vec<&str> = open.map(|route| route.name).collect();
    assert_eq!(names, ["POST /saml/{account}/sp/{provider}/acs"]);
}

#[test]
fn each_route_has_the_body_limit_trimming_and_upload_of_the_table() {
    let mut table = String::new();
    for route in list_routes() {
        let upload = match route.upload {
            UploadMode::None => "",
            UploadMode::Stream => ", streamed upload",
            UploadMode::Form(_) => ", form with a file",
        };
        let websocket = if route.is_websocket { ", WebSocket" } else { "" };
        let needs = format!(
            "{} bytes, trimming {:?}, budget {:?}",
            route.body_limit.bytes, route.trimming, route.budget
        );
        writeln!(table, "{} {}: {needs}{upload}{websocket}", route.method, route.pattern).unwrap();
    }

    let changed = differs("route_needs.golden", &table);
    assert!(changed.is_none(), "{}", changed.unwrap_or_default());
}

#[tokio::test]
async fn a_large_body_does_not_hide_a_wrong_path_or_method() {
    let world = World::new();
    let account = world.account().await;
    // The limit depends on the rows of the node.
    World::view(0).await;

    for (method, path, status) in
        [("POST", "/clients/", 404), ("POST", "/clients/x/y", 404), ("PUT", "/clients", 405)]
    {
        account.ask(&world, 0, method, path).body("x".repeat(100_000)).await.is(status);
    }
}

#[tokio::test]
async fn a_rejection_before_the_body_announces_the_end_of_the_connection() {
    for (path, status) in
        [("/api/role/x", 401), ("/v1/accounts/123456789012/imports", 401), ("/nothing", 404)]
    {
        let head = format!("POST {path} HTTP/1.1\r\nhost: localhost\r\ncontent-length: 2\r\n\r\n");
        let response = send(World::node(0).http_address(), head.as_bytes()).await.unwrap();
        assert_eq!((response.status, response.header("connection")), (status, Some("close")), "{path}");
    }
}
