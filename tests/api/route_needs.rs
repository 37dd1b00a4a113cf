//! How the request of each route is read: a table under review. `CONCLAVE_GOLDEN=write` writes it anew.

use std::fmt::Write as _;

use conclave::api::body::UploadMode;
use conclave::api::{Api, authzen, openid, saml, scim};
use conclave::console;

use crate::matrix::differs;

#[test]
fn each_route_has_the_body_limit_trimming_and_upload_of_the_table() {
    let of_openid = [openid::routes(), openid::well_known_routes(), openid::root::routes()].concat();
    let mut routes =
        [Api::routes(), authzen::routes(), of_openid, saml::routes(), scim::routes(), console::routes()]
            .concat();
    routes.sort_by_key(|route| (route.pattern, route.method));

    let mut table = String::new();
    for route in routes {
        let upload = match route.upload {
            UploadMode::None => "",
            UploadMode::Stream => ", streamed upload",
            UploadMode::Form(_) => ", form with a file",
        };
        let websocket = if route.is_websocket { ", WebSocket" } else { "" };
        let needs = format!("{} bytes, trimming {:?}", route.body_limit.bytes, route.trimming);
        writeln!(table, "{} {}: {needs}{upload}{websocket}", route.method, route.pattern).unwrap();
    }

    let changed = differs("route_needs.golden", &table);
    assert!(changed.is_none(), "{}", changed.unwrap_or_default());
}
