//! Groups and their members.

use serde_json::json;

use super::{connect, is_rejected, methods, names, respond, run};
use crate::outbound::mock::{Application, Fault, Quirk};
use crate::outbound::{Dialect, Error};

/// The group Ops with the members `own` and `a`, and the IDs of `a` and of `b`, who is none.
fn insert_ops(application: &Application) -> (String, [String; 2]) {
    let group = application.insert_group("Ops");
    let [own, a, b] = ["own", "a", "b"].map(|name| application.insert_user(name));
    application.set_member(&group, &own, true);
    application.set_member(&group, &a, true);
    (group, [a, b])
}

#[test]
fn a_group_is_created_and_found_by_its_name_only() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::IgnoresFilters]);
    application.insert_group("Sales");
    assert_eq!(run(client.find_group("Ops")), Ok(None));

    let created = run(client.create_group("Ops", "conclave-1")).unwrap();
    assert_eq!(run(client.find_group("OPS")), Ok(Some(created.clone())));
    assert!(run(client.get_group(&created.id)).unwrap().has_name("ops"));

    application.insert_group("ops");
    assert!(is_rejected(&run(client.find_group("Ops"))));
}

#[test]
fn a_group_that_no_filter_finds_is_linked_after_the_conflict() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::FindsNoGroups]);
    for number in 0..150 {
        application.insert_group(&format!("Team {number}"));
    }

    // The mock lists `g99` last.
    assert_eq!(run(client.find_group("Team 98")), Ok(None));
    assert_eq!(run(client.create_group("Team 98", "conclave-1")).unwrap().id, "g99");
}

#[test]
fn a_renamed_group_keeps_its_members() {
    for (dialect, quirks, name, requests) in [
        (Dialect::Generic, &[][..], "Platform", "PATCH GET"),
        (Dialect::Generic, &[Quirk::NoPatch][..], "Platform", "PATCH GET PUT"),
        (Dialect::Aws, &[][..], "Platform", "PATCH GET"),
        (Dialect::Atlassian, &[][..], "Ops", ""),
    ] {
        let (application, mut client) = connect(dialect, quirks);
        let (group, _) = insert_ops(&application);

        run(client.rename_group(&group, "Platform")).unwrap();
        assert_eq!(application.members(name), names(&["own", "a"]));
        assert_eq!(methods(&application), requests);
    }
}

#[test]
fn a_group_that_hides_its_members_is_never_replaced() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::NoPatch]);
    let (group, _) = insert_ops(&application);
    application.queue_faults([None, Some(respond(200, &json!({"id": group, "displayName": "Ops"})))]);

    assert!(is_rejected(&run(client.rename_group(&group, "Platform"))));
    assert_eq!(methods(&application), "PATCH GET");
}

#[test]
fn large_groups_change_in_batches() {
    for dialect in [Dialect::Generic, Dialect::Aws] {
        let (application, mut client) = connect(dialect, &[]);
        let group = application.insert_group("All");
        let users: Vec<String> =
            (0..250).map(|number| application.insert_user(&number.to_string())).collect();

        run(client.add_members(&group, &users)).unwrap();
        run(client.remove_members(&group, &users[..120])).unwrap();
        assert_eq!(application.take_writes().len(), 3 + 2);
        let members = run(client.list_members(&group)).unwrap();
        assert!(members.len() == 130 && users[120..].iter().all(|user| members.contains(user)));
    }
}

#[test]
fn each_application_gets_a_removal_that_it_understands() {
    for (dialect, quirks) in [
        (Dialect::Generic, &[][..]),
        (Dialect::Generic, &[Quirk::NoFilterPaths][..]),
        (Dialect::Generic, &[Quirk::NoFilterPaths, Quirk::StrictMembers][..]),
        (Dialect::Generic, &[Quirk::IgnoresRemovalLists, Quirk::StrictMembers][..]),
        (Dialect::Generic, &[Quirk::SkipsRemovalsByFilter][..]),
        (Dialect::Generic, &[Quirk::PatchNotFound][..]),
        (Dialect::Generic, &[Quirk::PatchNotAllowed][..]),
        (Dialect::Generic, &[Quirk::PatchUnprocessable][..]),
        (Dialect::Aws, &[][..]),
        (Dialect::Aws, &[Quirk::StrictMembers][..]),
    ] {
        let (application, mut client) = connect(dialect, quirks);
        let (group, users) = insert_ops(&application);

        for _ in 0..2 {
            run(client.remove_members(&group, &users)).unwrap();
            assert_eq!(application.members("Ops"), names(&["own"]), "{dialect:?} {quirks:?}");
        }
    }
}

#[test]
fn an_unexplained_400_about_a_stranger_does_not_empty_the_group() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::IgnoresRemovalLists]);
    let (group, users) = insert_ops(&application);
    application.queue_faults([Some(Fault::status(400))]);

    run(client.remove_members(&group, &users)).unwrap();
    assert_eq!(application.members("Ops"), names(&["own"]));
}

#[test]
fn an_ignored_removal_is_sent_in_the_other_form_and_then_fails() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let (group, users) = insert_ops(&application);
    let unchanged = respond(200, &json!({"id": group, "members": [{"value": users[0]}]}));

    application.set_fault(Some(unchanged.clone()));
    assert!(is_rejected(&run(client.remove_members(&group, &users[..1]))));

    application.set_fault(None);
    application.queue_faults([Some(unchanged)]);
    run(client.remove_members(&group, &users[..1])).unwrap();
    assert_eq!(application.members("Ops"), names(&["own"]));
}

#[test]
fn a_member_can_be_added_again_but_an_unknown_user_cannot() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::StrictMembers]);
    let (group, users) = insert_ops(&application);

    for _ in 0..2 {
        run(client.add_members(&group, &users)).unwrap();
        assert_eq!(application.members("Ops"), names(&["own", "a", "b"]));
    }
    assert!(is_rejected(&run(client.add_members(&group, &["unknown".to_owned()]))));
}

#[test]
fn a_group_is_gone_only_if_searches_work() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let (group, users) = insert_ops(&application);
    application.delete_group(&group);
    assert_eq!(run(client.add_members(&group, &users)), Err(Error::NotFound));
    assert_eq!(run(client.remove_members(&group, &users)), Err(Error::NotFound));
    assert_eq!(run(client.rename_group(&group, "Platform")), Err(Error::NotFound));

    application.set_fault(Some(Fault::status(404)));
    assert!(is_rejected(&run(client.remove_members(&group, &users))));
    assert!(is_rejected(&run(client.check_groups())));
}

#[test]
fn a_cursor_that_repeats_ends_the_listing() {
    let (application, mut client) = connect(Dialect::Aws, &[]);
    let (group, _) = insert_ops(&application);
    application.queue_faults([None]);
    application
        .set_fault(Some(respond(200, &json!({"totalResults": 9, "Resources": [], "nextCursor": "a"}))));

    assert!(is_rejected(&run(client.list_members(&group))));
    assert_eq!(methods(&application), "GET GET GET");
}

#[test]
fn without_patch_members_are_merged_unless_they_are_hidden() {
    for quirk in [Quirk::PatchNotFound, Quirk::PatchNotAllowed, Quirk::PatchUnprocessable] {
        let (application, mut client) = connect(Dialect::Generic, &[quirk]);
        let (group, users) = insert_ops(&application);
        let hidden = respond(200, &json!({"id": group, "displayName": "Ops"}));
        application.queue_faults([None, Some(hidden.clone()), Some(hidden)]);
        assert!(is_rejected(&run(client.add_members(&group, &users))));

        run(client.add_members(&group, &users)).unwrap();
        assert_eq!(application.members("Ops"), names(&["own", "a", "b"]));

        run(client.add_members(&application.insert_group("New"), &users)).unwrap();
        assert_eq!(application.members("New"), names(&["a", "b"]));
    }
}

#[test]
fn a_group_that_only_seemed_empty_fails_after_the_put() {
    let (application, mut client) = connect(Dialect::Generic, &[Quirk::PatchNotAllowed]);
    let (group, users) = insert_ops(&application);
    let hidden = || Some(respond(200, &json!({"id": group, "displayName": "Ops"})));
    let nobody = Some(respond(200, &json!({"totalResults": 0, "Resources": []})));
    application.queue_faults([None, hidden(), hidden(), nobody, None, hidden()]);

    assert!(is_rejected(&run(client.add_members(&group, &users))));
    assert_eq!(methods(&application), "PATCH GET GET GET PUT GET");
}

#[test]
fn hidden_members_do_not_hide_a_failed_removal() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let (group, users) = insert_ops(&application);
    let hidden = || Some(respond(200, &json!({"id": group, "displayName": "Ops"})));

    let rejected = || Some(Fault::status(400));
    application.queue_faults([rejected(), hidden(), rejected(), hidden(), None, hidden()]);
    assert!(is_rejected(&run(client.remove_members(&group, &users[..1]))));

    let member = respond(200, &json!({"id": users[0], "groups": [{"value": group}]}));
    application.queue_faults([hidden(), hidden(), Some(member), hidden()]);
    run(client.remove_members(&group, &users[..1])).unwrap();
    assert_eq!(application.members("Ops"), names(&["own"]));
}

#[test]
fn a_failed_listing_does_not_hide_why_a_change_was_rejected() {
    let (application, mut client) = connect(Dialect::Aws, &[]);
    let (group, users) = insert_ops(&application);

    for is_added in [true, false] {
        application.queue_faults([Some(Fault::status(400)), None, Some(Fault::status(501))]);
        let result = if is_added {
            run(client.add_members(&group, &users))
        } else {
            run(client.remove_members(&group, &users))
        };

        let detail = result.unwrap_err().to_string();
        assert!(detail.starts_with("HTTP 400") && detail.contains("HTTP 501"), "{detail}");
    }
}

#[test]
fn an_ignored_name_of_a_group_is_sent_as_a_put() {
    let (application, mut client) = connect(Dialect::Generic, &[]);
    let (group, _) = insert_ops(&application);
    application.queue_faults([Some(Fault::Respond(crate::outbound::Response::new(204, "")))]);

    run(client.rename_group(&group, "Platform")).unwrap();
    assert_eq!(application.group_id("Platform"), Some(group));
}
