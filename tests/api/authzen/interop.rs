//! The rules of the working group's Todo, gateway and search scenarios, as roles and parents, with data of our own.
//!
//! Owners have bindings, and departments are parents. The suite `authzen` has the same scenarios with conditions.

use serde_json::json;

use super::{Pdp, entity, request, with};

/// Each user of the Todo list, and their role.
const STAFF: [(&str, &str); 4] = [("vera", "viewer"), ("ed", "editor"), ("ada", "admin"), ("gene", "genius")];

#[tokio::test]
async fn todos_are_changed_by_their_owners_and_by_some_roles() {
    let pdp = Pdp::new().await;
    let viewer = ["user:can_read_user", "todo:can_read_todos"];
    let editor = [&viewer[..], &["todo:can_create_todo"]].concat();
    pdp.create_role("viewer", &viewer).await;
    pdp.create_role("editor", &editor).await;
    pdp.create_role("admin", &[&editor[..], &["todo:can_delete_todo"]].concat()).await;
    pdp.create_role("genius", &[&editor[..], &["todo:can_update_todo"]].concat()).await;
    pdp.create_role("owner", &["todo:can_update_todo", "todo:can_delete_todo"]).await;
    for (name, role) in STAFF {
        pdp.create_user(name).await;
        pdp.bind(&format!("users/{name}"), role, "*").await;
        if role != "viewer" {
            pdp.bind(&format!("users/{name}"), "owner", &format!("todo/of-{name}")).await;
        }
    }

    for (name, role) in STAFF {
        let (subject, own) = (format!("user/{name}"), format!("todo/of-{name}"));
        for (action, resource, expected) in [
            ("can_read_user", "user/somebody@example.com", true),
            ("can_read_todos", "todo/list", true),
            ("can_create_todo", "todo/list", role != "viewer"),
            ("can_update_todo", own.as_str(), role != "viewer"),
            ("can_delete_todo", own.as_str(), role != "viewer"),
            ("can_update_todo", "todo/of-another", role == "genius"),
            ("can_delete_todo", "todo/of-another", role == "admin"),
        ] {
            assert_eq!(pdp.allows(&subject, action, resource).await, expected, "{name} {action} {resource}");
        }
    }

    // A claim of ownership decides nothing.
    let claimed = with(&entity("todo/of-ada"), "properties", json!({"ownerID": "ed"}));
    let items = json!([{"resource": claimed}, {"resource": entity("todo/of-ed")}]);
    let batch = with(&request("user/ed", "can_update_todo", "todo"), "evaluations", items);
    assert_eq!(pdp.decide_many(&batch).await, [false, true]);

    pdp.create_user("guest").await;
    assert!(!pdp.allows("user/guest", "can_read_user", "user/vera").await);
    assert_eq!(pdp.search("action", &request("user/vera", "", "user/ed")).await, ["can_read_user"]);
    let readers = pdp.search("subject", &request("user", "can_read_user", "user/ed")).await;
    assert_eq!(readers, ["ada", "ed", "gene", "vera"]);
}

#[tokio::test]
async fn a_gateway_asks_about_methods_and_routes() {
    let pdp = Pdp::new().await;
    let routes = [
        ("GET", "/users/{userId}", true),
        ("GET", "/todos", true),
        ("POST", "/todos", false),
        ("PUT", "/todos/{todoId}", false),
        ("DELETE", "/todos/{todoId}", false),
    ];
    for method in ["GET", "POST", "PUT", "DELETE"] {
        pdp.create_role(method, &[&format!("route:{method}")]).await;
    }
    pdp.create_user("vera").await;
    pdp.create_user("ed").await;
    pdp.bind("users/vera", "GET", "route/*").await;
    for (method, route, _) in routes {
        pdp.bind("users/ed", method, &format!("route/{route}")).await;
    }

    for (method, route, is_read) in routes {
        let route = format!("route/{route}");
        assert!(pdp.allows("identity/ed", method, &route).await, "{method} {route}");
        assert_eq!(pdp.allows("identity/vera", method, &route).await, is_read, "{method} {route}");
    }
    assert!(!pdp.allows("identity/ed", "DELETE", "route//todos").await);
}

/// The name, the department, and whether the user is a manager.
type Employee = (&'static str, &'static str, bool);
/// The ID, the department and the owner.
type Record = (&'static str, &'static str, &'static str);

const EMPLOYEES: [Employee; 4] =
    [("ines", "sales", true), ("jon", "legal", false), ("kim", "legal", true), ("lou", "audit", false)];
const RECORDS: [Record; 5] = [
    ("1", "legal", "ines"),
    ("2", "legal", "jon"),
    ("3", "sales", "lou"),
    ("4", "audit", "jon"),
    ("5", "sales", "kim"),
];
const ACTIONS: [&str; 3] = ["delete", "edit", "view"];

fn may((name, own_department, is_manager): Employee, action: &str, (_, department, owner): Record) -> bool {
    let is_colleague = own_department == department;
    name == owner
        || (action == "view" && (is_colleague || is_manager))
        || (action == "edit" && is_colleague && is_manager)
}

async fn create_company() -> Pdp {
    let pdp = Pdp::new().await;
    pdp.create_role("viewer", &["record:view"]).await;
    pdp.create_role("editor", &["record:edit"]).await;
    pdp.create_role("owner", &["record:view", "record:edit", "record:delete"]).await;
    for department in ["sales", "legal", "audit"] {
        pdp.manage("POST", "/groups", json!({"name": department})).await.is(201);
        pdp.bind(&format!("groups/{department}"), "viewer", &format!("department/{department}")).await;
    }

    for (name, department, is_manager) in EMPLOYEES {
        let user = format!("users/{name}");
        pdp.create_user(name).await;
        pdp.account.ask(&pdp.world, 0, "PUT", &format!("/groups/{department}/members/{user}")).await.is(200);
        if is_manager {
            pdp.bind(&user, "viewer", "record/*").await;
            pdp.bind(&user, "editor", &format!("department/{department}")).await;
        }
    }

    for (id, department, owner) in RECORDS {
        let parents = json!({"parents": [{"type": "department", "id": department}]});
        pdp.manage("PUT", &format!("/resources/record/{id}"), parents).await.is(200);
        pdp.bind(&format!("users/{owner}"), "owner", &format!("record/{id}")).await;
    }
    pdp
}

#[tokio::test]
async fn all_searches_follow_owners_departments_and_managers() {
    let pdp = create_company().await;
    for action in ACTIONS {
        for record in RECORDS {
            let allowed = EMPLOYEES.into_iter().filter(|employee| may(*employee, action, record));
            let expected: Vec<&str> = allowed.map(|(name, ..)| name).collect();
            let body = request("user", action, &format!("record/{}", record.0));
            assert_eq!(pdp.search("subject", &body).await, expected, "{body}");
        }
    }

    for employee in EMPLOYEES {
        let subject = format!("user/{}", employee.0);
        for action in ACTIONS {
            let allowed = RECORDS.into_iter().filter(|record| may(employee, action, *record));
            let expected: Vec<&str> = allowed.map(|(id, ..)| id).collect();
            let body = request(&subject, action, "record");
            assert_eq!(pdp.search("resource", &body).await, expected, "{body}");
        }
        for record in RECORDS {
            let expected: Vec<&str> =
                ACTIONS.into_iter().filter(|action| may(employee, action, record)).collect();
            let body = request(&subject, "", &format!("record/{}", record.0));
            assert_eq!(pdp.search("action", &body).await, expected, "{body}");
        }
    }
}
