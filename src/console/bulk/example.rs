//! The API request that makes a bulk change for one user.

use crate::app::console::bulk::Change;
use crate::forms::by_api;
use crate::frame::Frame;

/// `what` is the value of an offer. `change` is `None` as long as its role or group is not chosen.
pub(super) fn api_request(frame: &Frame, what: &str, change: Option<&Change>) -> String {
    let (role, group) = match change {
        Some(Change::Assign(role) | Change::Unassign(role)) => (role.to_string(), String::new()),
        // A name could need quoting in the shell.
        Some(Change::Join(group) | Change::Leave(group)) => (String::new(), group.id.to_string()),
        Some(_) | None => ("ROLE".to_owned(), "GROUP".to_owned()),
    };

    let action = match what {
        "add-role" => format!(r#""assign_role", "principal": "users/ann", "role": "{role}""#),
        "remove-role" => format!(r#""unassign_role", "principal": "users/ann", "role": "{role}""#),
        "add-group" => format!(r#""add_group_member", "group": "{group}", "member": "users/ann""#),
        "remove-group" => format!(r#""remove_group_member", "group": "{group}", "member": "users/ann""#),
        "end-sessions" => r#""end_sessions", "principal": "users/ann""#.to_owned(),
        "enable" | "restore" => r#""enable_user", "user": "ann""#.to_owned(),
        "disable" => r#""disable_user", "user": "ann""#.to_owned(),
        "delete" => return format!("{}  # permanently", by_api(frame, "DELETE", "users/ann")),
        _ => return format!("{}  # only sends the link", by_api(frame, "POST", "users/ann/password-link")),
    };
    format!(
        r#"curl {}/transactions -H "authorization: Bearer $TOKEN" --json '{{"actions": [{{"action": {action}}}]}}'"#,
        frame.api
    )
}
