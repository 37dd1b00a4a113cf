//! Attributes, searches, updates and deactivations.

use serde_json::{Value, json};

use super::{AMARA, amara, connect, is_rejected, is_unavailable, methods, respond, run, try_amara};
use crate::outbound::mock::{Fault, Quirk};
use crate::outbound::{Deactivation, Dialect, Error, Field, MissingValue, attribute_name};
use crate::schema::{ENTERPRISE_USER, USER};

#[test]
fn only_attributes_of_the_profile_can_be_mapped() {
    let department = format!("{ENTERPRISE_USER}:Department");
    let title = format!("{USER}:title");
    for (text, name) in [
        ("USERNAME", "userName"),
        ("name.givenname", "name.givenName"),
        ("emails.value", "emails"),
        ("manager.value", "manager"),
        (department.as_str(), "department"),
        (title.as_str(), "title"),
    ] {
        assert_eq!(attribute_name(text).unwrap(), name);
    }
    for text in
        ["id", "active", "password", "groups", "externalId", "meta.created", "name", "emails.type", ""]
    {
        assert!(attribute_name(text).is_err(), "{text}");
    }
}

#[test]
fn vendors_require_values() {
    for (dialect, name, field) in [
        (Dialect::Generic, "userName", Field::USER_NAME),
        (Dialect::Aws, "name.familyName", Field::FAMILY_NAME),
        (Dialect::Aws, "displayName", Field::DISPLAY_NAME),
        (Dialect::Slack, "emails", Field::EMAIL),
        (Dialect::GitHub, "emails", Field::EMAIL),
        (Dialect::Atlassian, "emails", Field::EMAIL),
    ] {
        assert_eq!(try_amara(dialect, &[(name, " ")]), Err(MissingValue(field)));
    }
    assert!(try_amara(Dialect::Generic, &[("emails", ""), ("name.familyName", "")]).is_ok());
}

#[test]
fn a_created_user_is_found_in_any_case_and_not_created_twice() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    assert_eq!(run(client.find_user(AMARA, None)), Ok(None));

    application.queue_faults([Some(Fault::LoseResponse)]);
    let user = amara(&[("department", "Sales"), ("title", "")]);
    assert!(matches!(run(client.create_user(&user)), Err(Error::Unavailable { .. })));
    assert!(matches!(run(client.create_user(&user)), Err(Error::Conflict { .. })));

    let expected = json!({
        "schemas": [USER, ENTERPRISE_USER], "externalId": "conclave-1", "active": true, "userName": AMARA,
        "name": {"givenName": "Amara", "familyName": "Okafor"}, "displayName": "Amara Okafor",
        "emails": [{"value": AMARA, "type": "work", "primary": true}], ENTERPRISE_USER: {"department": "Sales"},
    });
    assert_eq!(application.take_writes()[0].body, Some(expected));
    let found = run(client.find_user("Amara@Example.com", None)).unwrap().unwrap();
    assert!(found.is_active() && !found.has_drifted_from(&user));
}

#[test]
fn a_creation_without_a_body_is_looked_up() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    application.queue_faults([Some(respond(201, &json!({})))]);
    assert!(!run(client.create_user(&amara(&[]))).unwrap_err().is_definite());

    let id = application.insert_user(AMARA);
    application.queue_faults([Some(respond(201, &json!({})))]);
    assert_eq!(run(client.create_user(&amara(&[]))).unwrap().id, id);
}

#[test]
fn a_name_cannot_change_the_filter() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    application.insert_user(AMARA);
    for name in [r#"x" or userName pr or userName eq "y"#, "a+b&count=0#\\ é%41"] {
        assert_eq!(run(client.find_user(name, None)), Ok(None));
        let id = application.insert_user(name);
        assert_eq!(run(client.find_user(name, None)).unwrap().unwrap().id, id);
    }
}

#[test]
fn an_ignored_filter_links_nobody_else() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::IgnoresFilters]);
    application.insert_user("ama\u{212a}a");
    assert_eq!(run(client.find_user("amaka", None)), Ok(None));

    let id = application.insert_user(AMARA);
    assert_eq!(run(client.find_user(AMARA, None)).unwrap().unwrap().id, id);

    application.insert_user(&AMARA.to_uppercase());
    assert!(is_rejected(&run(client.find_user(AMARA, None))));

    // The first page no longer proves that a user is absent.
    for number in 0..100 {
        application.insert_user(&format!("user-{number}"));
    }
    assert!(is_rejected(&run(client.find_user("bo", None))));
}

#[test]
fn an_update_sets_and_clears_our_attributes_and_keeps_the_others() {
    for (quirks, requests) in [
        (&[][..], "PATCH"),
        (&[Quirk::NoPatch][..], "PATCH GET PUT"),
        (&[Quirk::PatchUnprocessable][..], "PATCH GET PUT"),
        (&[Quirk::IgnoresPatch][..], "PATCH GET PUT"),
    ] {
        let (application, mut client) = connect(Dialect::Generic, quirks);
        let id = run(client.create_user(&amara(&[("department", "Sales"), ("title", "Lead")]))).unwrap().id;
        application.set_attribute(&id, "nickName", "Ama".into());
        application.set_attribute(&id, "costCenter", "7".into());
        application.set_attribute(&id, "active", false.into());
        application.take_requests();

        let user = amara(&[("department", ""), ("title", "CTO"), ("name.givenName", ""), ("manager", "u9")]);
        run(client.update_user(&id, &user)).unwrap();
        let expected = json!({
            "id": id, "externalId": "conclave-1", "active": true, "userName": AMARA, "name": {"familyName": "Okafor"},
            "displayName": "Amara Okafor", "emails": [{"value": AMARA, "type": "work", "primary": true}],
            "title": "CTO", "manager": {"value": "u9"}, "nickName": "Ama", "costCenter": "7",
        });
        assert_eq!(Value::from(application.user(AMARA).unwrap()), expected);
        assert_eq!(methods(&application), requests);
    }
}

#[test]
fn an_ignored_update_of_an_active_user_is_sent_as_a_put() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::IgnoresPatch]);
    let id = run(client.create_user(&amara(&[("title", "Lead")]))).unwrap().id;

    run(client.update_user(&id, &amara(&[("title", "CTO")]))).unwrap();
    assert_eq!(application.user(AMARA).unwrap()["title"], "CTO");
}

#[test]
fn an_ignored_name_is_noticed_although_the_response_has_no_body() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::IgnoresPatch, Quirk::NoContent]);
    let id = run(client.create_user(&amara(&[]))).unwrap().id;

    run(client.update_user(&id, &amara(&[("name.familyName", "Eze")]))).unwrap();
    assert_eq!(application.user(AMARA).unwrap()["name"]["familyName"], "Eze");
}

#[test]
fn a_patch_has_plain_paths_and_begins_with_the_external_id() {
    let operations = amara(&[("department", "Sales"), ("phoneNumbers", "")]).operations();
    let paths: Vec<&str> = operations.iter().map(|operation| operation["path"].as_str().unwrap()).collect();

    assert_eq!(paths[0], "externalId");
    assert!(paths.contains(&format!("{ENTERPRISE_USER}:department").as_str()));
    assert!(paths.iter().all(|path| !path.contains('[')));
}

#[test]
fn without_put_the_error_of_the_patch_is_reported() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = application.insert_user(AMARA);
    let too_long = respond(400, &json!({"detail": "title is too long"}));
    application.queue_faults([Some(too_long), None, Some(Fault::status(405))]);

    let error = run(client.update_user(&id, &amara(&[]))).unwrap_err();
    assert_eq!(error, Error::Rejected { detail: "HTTP 400: title is too long".to_owned() });
}

#[test]
fn a_deactivation_changes_nothing_else() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = application.insert_user(AMARA);
    run(client.deactivate_user(&id)).unwrap();

    let body = application.take_writes().remove(0).body.unwrap();
    assert_eq!(body["Operations"], json!([{"op": "replace", "path": "active", "value": false}]));
    assert_eq!(application.is_active(AMARA), Some(false));
}

#[test]
fn a_deactivation_counts_only_if_it_took_effect() {
    for (quirks, is_done) in [
        (&[Quirk::NoPatch][..], true),
        (&[Quirk::PatchUnprocessable][..], true),
        (&[Quirk::IgnoresPatch][..], true),
        (&[Quirk::IgnoresPatch, Quirk::IgnoresPut][..], false),
    ] {
        let (application, mut client) = connect(Dialect::Generic, quirks);
        let id = application.insert_user(AMARA);

        assert_eq!(run(client.deactivate_user(&id)).is_ok(), is_done);
        assert_eq!(application.is_active(AMARA), Some(!is_done));
    }
}

#[test]
fn a_user_is_gone_only_if_searches_work() {
    let (application, mut client) = connect(Dialect::GitHub, &[Quirk::DeletesDeactivated]);
    let id = application.insert_user(AMARA);
    run(client.deactivate_user(&id)).unwrap();
    assert_eq!(run(client.get_user(&id)), Err(Error::NotFound));
    assert_eq!(run(client.deactivate_user(&id)), Err(Error::NotFound));

    application.set_fault(Some(Fault::status(404)));
    assert!(is_unavailable(&run(client.deactivate_user(&id))));
    assert!(is_unavailable(&run(client.get_user(&id))));
    assert!(run(client.find_user(AMARA, None)).unwrap_err().to_string().contains("check the URL"));
}

#[test]
fn slack_gets_short_names_and_is_searched_by_email() {
    let (application, mut client) = connect(Dialect::Slack, &[]);
    let changes = [("userName", "Amara Okafor of the Platform team"), ("displayName", AMARA)];
    let user = try_amara(Dialect::Slack, &changes).unwrap();
    let id = run(client.create_user(&user)).unwrap().id;
    assert_eq!(application.user("amara_okafor_of_the_p").unwrap()["displayName"], "amara");

    let found = run(client.find_user(user.user_name(), user.match_email())).unwrap().unwrap();
    assert!(found.id == id && !found.has_drifted_from(&user));
    assert_eq!(amara(&[]).match_email(), None);
}

#[test]
fn only_a_different_value_is_drift() {
    let user = amara(&[
        ("phoneNumbers", "+1 555-0100"),
        ("locale", "en_US"),
        ("displayName", "Ama"),
        ("timezone", ""),
    ]);
    for (shown, has_drifted) in [
        (json!({}), false),
        (json!({"userName": "AMARA@example.com", "active": "True", "externalId": ""}), false),
        (json!({"phoneNumbers": [{"value": "+15550100"}], "locale": "en-us", "timezone": "UTC"}), false),
        (
            json!({"name": {"givenName": "Amara", "familyName": "Okafor"}, "displayName": "Amara Okafor"}),
            false,
        ),
        (json!({"emails": [{"value": "own@example.com"}, {"value": AMARA}], "nickName": "A"}), false),
        (json!({"active": false}), true),
        (json!({"externalId": "other"}), true),
        (json!({"userName": "a.mara@example.com"}), true),
        (json!({"Emails": [{"Value": "a.mara@example.com"}]}), true),
        (json!({"name": {"familyName": "Smith"}}), true),
        (json!({"displayName": "Boss"}), true),
    ] {
        let (application, mut client) = connect(Dialect::Generic, &[]);
        let mut resource = shown.clone();
        resource["id"] = "1".into();
        application.set_fault(Some(respond(200, &resource)));

        assert_eq!(run(client.get_user("1")).unwrap().has_drifted_from(&user), has_drifted, "{shown}");
    }
}

#[test]
fn a_deactivation_says_what_was_seen() {
    for (quirk, read_fault, seen) in [
        (Quirk::PatchNotFound, None, Deactivation::Inactive),
        (Quirk::PatchNotAllowed, None, Deactivation::Inactive),
        (Quirk::DropsActive, None, Deactivation::WithoutActive),
        (Quirk::DeletesDeactivated, None, Deactivation::Gone),
        (Quirk::NoContent, Some(Fault::status(405)), Deactivation::Unreadable),
        (Quirk::NoContent, Some(Fault::status(500)), Deactivation::Unreadable),
    ] {
        let (application, mut client) = connect(Dialect::Generic, &[Quirk::NoContent, quirk]);
        application.queue_faults([None, read_fault]);
        assert_eq!(run(client.deactivate_user(&application.insert_user(AMARA))), Ok(seen));
    }
}

#[test]
fn an_account_that_can_be_read_is_not_gone() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::PatchNotFound]);
    let id = application.insert_user(AMARA);
    application.queue_faults([None, None, Some(Fault::status(404))]);

    assert!(is_rejected(&run(client.deactivate_user(&id))));
}

#[test]
fn a_partial_response_to_a_deactivation_is_read_back() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let id = application.insert_user(AMARA);
    application.queue_faults([Some(respond(200, &json!({"id": id})))]);

    assert_eq!(run(client.deactivate_user(&id)), Ok(Deactivation::Inactive));
    assert_eq!(application.is_active(AMARA), Some(false));
}
