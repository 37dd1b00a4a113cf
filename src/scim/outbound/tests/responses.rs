//! Errors, and responses that make no sense.

use std::time::Duration;

use serde_json::json;

use super::{AMARA, amara, connect, is_rejected, is_unavailable, methods, respond, run};
use crate::outbound::mock::{Fault, TOKEN};
use crate::outbound::{Dialect, Error, MAX_DETAIL_BYTES, MAX_ID_BYTES, Response};

fn error_after(fault: Fault) -> Error {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    application.queue_faults([Some(fault)]);
    run(client.create_user(&amara(&[]))).unwrap_err()
}

#[test]
fn a_status_concerns_the_application_or_one_resource() {
    for status in [301, 307, 401, 429, 502, 503, 504] {
        assert!(matches!(error_after(Fault::status(status)), Error::Unavailable { .. }), "{status}");
    }
    for status in [400, 403, 404, 422, 501] {
        assert!(matches!(error_after(Fault::status(status)), Error::Rejected { .. }), "{status}");
    }
    assert!(matches!(error_after(Fault::status(500)), Error::Uncertain { .. }));
    assert!(matches!(error_after(Fault::status(429)), Error::Unavailable { is_rate_limit: true, .. }));
    assert!(matches!(error_after(Fault::Down), Error::Unavailable { retry_after: None, .. }));
    assert!(matches!(error_after(respond(400, &json!({"scimType": "uniqueness"}))), Error::Conflict { .. }));
}

#[test]
fn retry_after_delays_the_application_for_an_hour_at_most() {
    for (asked, granted) in [(7, 7), (u64::MAX, 3_600)] {
        let response = Response { retry_after: Some(Duration::from_secs(asked)), ..Response::new(403, "") };
        let retry_after = Some(Duration::from_secs(granted));
        let expected = Error::Unavailable { detail: "HTTP 403".to_owned(), retry_after, is_rate_limit: true };
        assert_eq!(error_after(Fault::Respond(response)), expected);
    }
}

#[test]
fn a_detail_is_one_short_line_without_the_token() {
    let detail = |body: &str| error_after(Fault::Respond(Response::new(400, body))).to_string();
    assert_eq!(detail(r#"{"detail": "No\r\n\u001b\u202e way"}"#), "HTTP 400: No way");
    assert_eq!(detail(r#"{"Errors": {"description": "username_taken"}}"#), "HTTP 400: username_taken");
    assert_eq!(detail("Bad request\n"), "HTTP 400: Bad request");
    assert_eq!(detail("<html>Bad request</html>"), "HTTP 400");

    for length in 135..150 {
        let long = detail(&json!({"detail": "é".repeat(length) + TOKEN + TOKEN}).to_string());
        assert!(long.len() <= MAX_DETAIL_BYTES && !long.contains("token-"), "{long}");
    }
}

#[test]
fn nonsense_is_neither_success_nor_absence() {
    let cut = Response { is_too_long: true, ..Response::new(200, r#"{"totalResults": 0, "Res"#) };
    let bodies = [
        "<html>Please sign in</html>",
        "",
        "null",
        "[]",
        "{}",
        r#"{"ok": false}"#,
        r#"{"totalResults": 0, "Res"#,
        r#"{"Resources": []}"#,
        r#"{"totalResults": 1}"#,
        r#"{"totalResults": 1, "Resources": [7]}"#,
        r#"{"totalResults": 0, "Resources": "none"}"#,
        r#"{"id": "somebody-else", "active": false}"#,
    ];
    for response in bodies.map(|body| Response::new(200, body)).into_iter().chain([cut]) {
        let shown = String::from_utf8_lossy(&response.body).into_owned();
        let (application, mut client) = connect(Dialect::Generic, &[]);
        application.set_fault(Some(Fault::Respond(response)));

        let errors = [
            run(client.find_user(AMARA, None)).err(),
            run(client.find_group("Ops")).err(),
            run(client.get_user("1")).err(),
            run(client.update_user("1", &amara(&[]))).err(),
            run(client.deactivate_user("1")).err(),
            run(client.list_members("1")).err(),
        ];
        assert!(
            errors.iter().all(|error| !matches!(error, None | Some(Error::NotFound))),
            "{shown}: {errors:?}"
        );
    }
}

#[test]
fn an_empty_200_is_read_back() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = application.insert_user(AMARA);
    application.queue_faults([Some(Fault::Respond(Response::new(200, "")))]);

    run(client.deactivate_user(&id)).unwrap();
    assert_eq!(methods(&application), "PATCH GET GET PUT");
    assert_eq!(application.is_active(AMARA), Some(false));
}

#[test]
fn a_deactivation_without_content_is_read_back_at_once() {
    let ignored = || Some(Fault::Respond(Response::new(204, "")));
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = application.insert_user(AMARA);

    application.queue_faults([ignored(), None, None, ignored()]);
    assert!(is_rejected(&run(client.deactivate_user(&id))));
    assert_eq!(methods(&application), "PATCH GET GET PUT GET");

    application.queue_faults([ignored()]);
    run(client.deactivate_user(&id)).unwrap();
    assert_eq!(application.is_active(AMARA), Some(false));
}

#[test]
fn a_result_without_a_name_proves_nothing() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    application.set_fault(Some(respond(200, &json!({"totalResults": 1, "Resources": [{"id": "1"}]}))));

    assert!(is_rejected(&run(client.find_user(AMARA, None))));
}

#[test]
fn an_id_stays_one_segment_of_the_path() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    for (id, path) in [(json!(7), "/Users/7"), (json!("a/b?c#d é"), "/Users/a%2Fb%3Fc%23d%20%C3%A9")] {
        application.set_fault(Some(respond(200, &json!({"id": id}))));
        let created = run(client.create_user(&amara(&[]))).unwrap();
        run(client.deactivate_user(&created.id)).unwrap();
        assert_eq!(application.take_requests()[1].path, path);
    }

    let too_long = "x".repeat(MAX_ID_BYTES + 1);
    for id in ["", "/", ".", "..", "../Groups/1", "a\nb", too_long.as_str()] {
        application.set_fault(Some(respond(200, &json!({"id": id}))));
        assert!(!run(client.create_user(&amara(&[]))).unwrap_err().is_definite(), "{id}");
        assert!(is_rejected(&run(client.deactivate_user(id))), "{id}");
        assert_eq!(methods(&application), "POST");
    }
}

#[test]
fn an_error_that_all_requests_get_concerns_the_application() {
    for status in [403, 404, 500] {
        let (application, mut client) = connect(Dialect::Generic, &[]);
        application.set_fault(Some(Fault::status(status)));

        assert!(is_unavailable(&run(client.find_user(AMARA, None))), "{status}");
        assert!(is_unavailable(&run(client.deactivate_user("1"))), "{status}");
    }
}
