use proptest::prelude::*;

use super::*;
use crate::audit::MAX_TEXT;

fn value(field: &str, from: Option<&str>, to: Option<&str>) -> Change {
    let difference = Difference::Value { from: from.map(str::to_owned), to: to.map(str::to_owned) };
    Change { field: field.to_owned(), difference }
}

fn list(field: &str, added: &[&str], removed: &[&str]) -> Change {
    let owned = |entries: &[&str]| entries.iter().map(|entry| (*entry).to_owned()).collect();
    Change {
        field: field.to_owned(),
        difference: Difference::List { added: owned(added), removed: owned(removed) },
    }
}

/// Texts that consist of the syntax.
fn hostile() -> impl Strategy<Value = String> {
    let pieces =
        vec![", ", " -> ", ": ", "; ", "\"", "\\", "+", "-", ">", " ", "\n", "none", "a", "é", CONTINUED];
    prop::collection::vec(prop::sample::select(pieces), 0..5).prop_map(|pieces| pieces.concat())
}

fn difference() -> impl Strategy<Value = Difference> {
    let entries = |least| prop::collection::vec(hostile(), least..3);
    prop_oneof![
        Just(Difference::Withheld),
        (prop::option::of(hostile()), prop::option::of(hostile()))
            .prop_map(|(from, to)| Difference::Value { from, to }),
        (entries(1), entries(0)).prop_map(|(added, removed)| Difference::List { added, removed }),
    ]
}

proptest! {
    #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    fn no_text_forges_a_change(fields in prop::collection::btree_map(hostile(), difference(), 0..4)) {
        let to_change = |(key, difference)| Change { field: format!("claims.{key}"), difference };
        let changes: Vec<Change> = fields.into_iter().map(to_change).collect();

        let (detail, _) = write(&changes);

        let values = changes.iter().filter(|change| matches!(change.difference, Difference::Value { .. }));
        prop_assert_eq!(detail.matches("->").count(), values.count());
        prop_assert_eq!(Changes::parse(&detail).map(|found| found.changes), Some(changes), "{}", detail);
    }
}

#[test]
fn only_texts_that_look_like_the_syntax_are_quoted() {
    let changes = [
        value("name", Some("Old wiki"), Some("x, trust_mfa: false -> true")),
        value("description", None, Some("none")),
        list("scopes", &["a:read", "two words"], &["b"]),
    ];
    let expected = r#"name: Old wiki -> "x, trust_mfa: false -\u003e true", description: none -> "none", scopes: +a:read +"two words" -b"#;
    assert_eq!(write(&changes).0, expected);
}

#[test]
fn a_long_list_is_continued_without_a_loss() {
    let users: Vec<String> = (0..300).map(|number| format!("user/{number:036}")).collect();
    let users: Vec<&str> = users.iter().map(String::as_str).collect();
    let pkce = value("pkce", Some("required"), Some("optional"));

    let (first, rest) = write(&[list("access.users", &users, &[]), pkce.clone()]);

    assert!(Changes::parse(&first).unwrap().changes.contains(&pkce));
    let mut found = Vec::new();
    for (index, detail) in [first].iter().chain(&rest).enumerate() {
        let part = Changes::parse(detail).unwrap();
        assert!(detail.len() <= MAX_TEXT && part.is_continued == (index < rest.len()), "{detail}");
        for change in part.changes {
            if let Difference::List { added, .. } = change.difference {
                found.extend(added);
            }
        }
    }
    found.sort();
    assert_eq!(found, users);
}

#[test]
fn a_long_value_says_that_it_is_cut() {
    let long = ">".repeat(2_000);

    let (detail, rest) = write(&[value(&long, Some(&long), Some(&long))]);

    assert!(detail.len() <= MAX_TEXT && rest.is_empty());
    assert_eq!(detail.matches("... (cut, 2000 bytes)").count(), 3);
}

#[test]
fn details_of_earlier_releases_are_read_whole_or_not_at_all() {
    let found = Changes::parse("-a:read, +b, second_factor: not required -> required of all").unwrap();
    let demand = value("second_factor", Some("not required"), Some("required of all"));
    assert_eq!(found.changes, [list("", &["b"], &["a:read"]), demand]);

    assert_eq!(Changes::parse("scim"), Some(Changes { cause: Some("scim"), ..Changes::default() }));
    for other in ["description: none -> Reads, and writes", "+a, description: no...", "wrong password"] {
        assert_eq!(Changes::parse(other), None, "{other}");
    }
}
