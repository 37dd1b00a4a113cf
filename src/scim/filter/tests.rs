use serde_json::json;

use super::*;
use crate::ErrorKind;

fn user_filter(text: &str) -> Filter {
    Filter::parse(ResourceType::User, text).unwrap_or_else(|error| panic!("{text}: {error}"))
}

#[test]
fn a_part_of_a_greek_name_matches_in_any_case() {
    let user = json!({"name": {"givenName": "Οδυσσέας"}});
    for test in [r#"sw "ΟΔΥΣ""#, r#"co "ΔΥΣ""#, r#"ew "Σ""#, r#"eq "ΟΔΥΣΣΈΑΣ""#] {
        assert!(user_filter(&format!("name.givenName {test}")).matches(user.as_object().unwrap()), "{test}");
    }
}

#[test]
fn the_whole_grammar_matches_as_the_standard_says() {
    let user = json!({
        "id": "Ab", "externalId": "Ex", "userName": "Mara@Example.com", "active": true, "department": "R&D \"1\"",
        "name": {"givenName": "Ünal"}, "manager": {"value": "M"},
        "emails": [{"value": "w@x.com", "type": "work", "primary": true}, {"value": "h@y.org", "type": "home"}],
        "meta": {"created": "2026-01-01T12:00:00.000Z"},
    });
    for (text, expected) in [
        (r#"USERNAME EQ "mara@example.COM""#, true),
        (r#"urn:ietf:params:scim:schemas:core:2.0:User:userName sw "mara""#, true),
        (r#"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department ew "\"1\"""#, true),
        (r#"id eq "ab" or externalId eq "ex""#, false),
        (r#"id eq "Ab" and manager eq "M""#, true),
        (r#"name.givenName co "ün""#, true),
        (r#"name.familyName ne "x" and title ne "x""#, true),
        (r#"userName gt "m" and userName le "n""#, true),
        ("title pr or name.familyName pr", false),
        ("name pr and title eq null and emails ne null", true),
        (r#"active eq True and active eq "true" and active ne false"#, true),
        ("id pr or title pr and nickName pr", true),
        ("(id pr or title pr) and nickName pr", false),
        ("not(title pr) and NOT (not (id pr))", true),
        (r#"emails co "y.org" and emails.type ne "work""#, true),
        (r#"emails[type eq "work" and value ew ".org"]"#, false),
        (r#"emails[type eq "work"].value eq "W@x.com""#, true),
        (r#"emails[type eq "work"].value eq "h@y.org""#, false),
        (r#"meta.created eq "2026-01-01T13:30:00+01:30""#, true),
        (r#"meta.created lt "2026-01-01T07:00:01-05:00" and meta.created ge "2026-01-01T12:00:00Z""#, true),
        (r#"members eq "Ab""#, false),
    ] {
        assert_eq!(user_filter(text).matches(user.as_object().unwrap()), expected, "{text}");
    }
}

#[test]
fn a_bad_filter_is_rejected_with_its_position() {
    let nested = |depth: usize| format!("{}id pr{}", "(".repeat(depth), ")".repeat(depth));
    user_filter(&nested(20));
    for text in [
        "",
        "userName",
        "userName eq",
        "userName eq mara",
        "userName eq 1",
        r#"userName eq "a"#,
        r#"userName is "a""#,
        r#"userName eq "a" and"#,
        r#"unknown eq "a""#,
        r#"password eq "a""#,
        r#"name eq "a""#,
        "active gt true",
        r#"meta.created gt "yesterday""#,
        "emails[type pr",
        "emails[type[value pr]]",
        "not id pr",
        "id pr)",
        &nested(21),
        &"(".repeat(8_000),
        &format!(r#"id eq "{}""#, "x".repeat(8_192)),
    ] {
        let kind = Filter::parse(ResourceType::User, text).map_err(|error| error.kind);
        assert_eq!(kind, Err(ErrorKind::InvalidFilter), "{text}");
    }
    let error = Filter::parse(ResourceType::User, r#"title eq "é" nor id pr"#).unwrap_err();
    assert_eq!(error.detail, "Expected `and` or `or` at character 14 of the filter.");
}

#[test]
fn equality_uses_an_index() {
    for (text, expected) in [
        (r#"active eq true and userName eq "A""#, Some(vec![(Index::UserName, "A")])),
        (r#"id eq "a" or externalId eq "b""#, Some(vec![(Index::Id, "a"), (Index::ExternalId, "b")])),
        (r#"emails[type eq "work"].value eq "a""#, Some(vec![(Index::Email, "a")])),
        (r#"id eq "a" or title eq "b""#, None),
        (r#"id ne "a""#, None),
        (r#"displayName eq "a""#, None),
    ] {
        assert_eq!(user_filter(text).lookups(ResourceType::User), expected, "{text}");
    }
}

#[test]
fn entra_asks_for_one_member_without_reading_the_others() {
    let filter = |text| Filter::parse(ResourceType::Group, text).unwrap();
    let entra = filter(r#"members eq "U" and id eq "G""#);
    assert_eq!(entra.lookups(ResourceType::Group), Some(vec![(Index::Id, "G")]));
    assert_eq!(entra.values_sought("members"), Some(vec!["U"]));
    assert_eq!(filter(r#"displayName sw "a""#).values_sought("members"), Some(vec![]));
    for text in ["members pr", r#"members ne "U""#, r#"members[not (value eq "U")]"#] {
        assert_eq!(filter(text).values_sought("members"), None, "{text}");
    }
}
