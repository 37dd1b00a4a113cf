//! Names what a user has without any group, at a removal from one: a move to another team leaves it in place.

use serde_json::Value;

use super::connection::{Connection, get};
use super::groups::Member;
use super::print::{list, text};
use crate::terminal::{note, printable};

/// The most names in a sentence.
const SHOWN: usize = 20;

/// It is only a hint, so a caller who may not read the user's access gets no error.
pub(super) async fn mention(api: &mut Connection, member: &Member) {
    if api.prints_json || member.collection != "users" {
        return;
    }
    let Ok(access) = api.send(get(&["users", &member.key, "access"])).await else { return };

    for kind in ["roles", "applications"] {
        let mut direct =
            list(&access, kind).iter().filter(|entry| list(entry, "paths").iter().any(is_direct));
        let mut names: Vec<String> = direct.by_ref().take(SHOWN).map(name_entry).collect();
        names.extend(direct.next().map(|_| "and more".to_owned()));
        if !names.is_empty() {
            note(&printable(&format!(
                "Review the directly assigned {kind}, which stay: {}.",
                names.join(", ")
            )));
        }
    }
}

fn is_direct(path: &Value) -> bool {
    matches!(list(path, "steps"), [step] if text(step, "everyone") != "true")
}

fn name_entry(entry: &Value) -> String {
    let name = text(entry, "name");
    let place = text(entry, "on");
    if place.is_empty() { name } else { format!("{name} on {place}") }
}
