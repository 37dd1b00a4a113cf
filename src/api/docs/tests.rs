//! Checks the document against the types that handlers use. `tests/api` checks it against the routes.

use std::collections::BTreeMap;
use std::path::Path;

use fancy_regex::Regex;

use super::*;
use crate::domain::{Email, Permission, Rejection, RoleName, UserName};
use crate::fields::patterns;

#[test]
fn handlers_read_the_examples() {
    let mut count = 0;
    for operation in operations().iter().flat_map(|section| &section.operations) {
        let Some(parse) = operation.build_contract().reads_body else { continue };
        let example = operation.example.to_string();
        let read = parse(example.as_bytes());
        assert!(read.is_ok(), "{:?}: {example} {read:?}", operation.method_and_path());
        count += 1;
    }
    assert!(count > 20, "{count}");
}

#[test]
fn a_name_is_of_one_schema() {
    let mut schemas: BTreeMap<String, serde_json::Value> = BTreeMap::from(problems::schemas());
    for operation in operations().iter().flat_map(|section| &section.operations) {
        for (name, schema) in &operation.build_contract().schemas {
            assert_eq!(schemas.entry(name.clone()).or_insert_with(|| schema.clone()), schema, "{name}");
        }
    }
    assert!(schemas.len() > 40, "{}", schemas.len());
}

/// The domain rule must accept every text that a pattern of the document allows.
#[test]
fn texts_within_the_bounds_are_taken() {
    use proptest::strategy::{Strategy, ValueTree};
    use proptest::test_runner::TestRunner;

    type Rule = fn(&str) -> Result<(), Rejection>;
    const MEAN_MORE: [&str; 14] = [
        "me",
        "Me",
        "SYSTEM",
        "anonymous",
        "key-holder",
        "by-name",
        "By-Id",
        "Sign-In",
        ".",
        "..",
        "2c9a3f8e6d0b4f5e9a510d7c6f1f8b11",
        "2C9A3F8E-6d0b-4f5e-9a51-0d7c6f1f8b11",
        "urn:uuid:2c9a3f8e-6d0b-4f5e-9a51-0d7c6f1f8b11",
        "URN:UUID:2c9a3f8e-6d0b-4f5e-9a51-0d7c6f1f8b11",
    ];
    let name: Rule = |text| UserName::parse(text)?.check_new();
    let rules: [(&str, Rule); 6] = [
        (patterns::USER_NAME, name),
        (patterns::KEYSTONE_NAME, name),
        (patterns::KEYSTONE_CLIENT_ID, name),
        (patterns::NEW_ROLE, |text| RoleName::parse(text)?.check_new()),
        (patterns::PERMISSION, |text| Permission::parse(text).map(drop)),
        ("^[!-?A-~]{1,64}@[a-z0-9]{1,63}$", |text| Email::parse(text).map(drop)),
    ];
    let mut runner = TestRunner::deterministic();
    for (pattern, rule) in rules {
        let allowed = Regex::new(pattern).unwrap();
        // `string_regex` cannot make texts for a pattern with a look-ahead.
        let (_, made_of) = pattern.rsplit_once("$)").unwrap_or(("", pattern));
        let texts = proptest::string::string_regex(made_of.trim_matches(['^', '$'])).unwrap();
        let some = (0..200).map(|_| texts.new_tree(&mut runner).unwrap().current());
        for text in some.chain(MEAN_MORE.map(str::to_owned)) {
            let is_allowed = allowed.is_match(&text).unwrap();
            assert!(!is_allowed || rule(&text) == Ok(()), "{pattern} allows {text}");
        }
    }
}

#[test]
fn addresses_within_the_bounds_have_no_invisible_characters() {
    let allowed = Regex::new(patterns::EMAIL).unwrap();
    for c in '\0'..='\u{ffff}' {
        let address = format!("a{c}b@example.com");
        if Email::parse(&address).is_err() {
            assert!(!allowed.is_match(&address).unwrap(), "{} allows {c:?}", patterns::EMAIL);
        }
    }
    assert!(allowed.is_match("jos\u{e9}@example.com").unwrap());
}

/// A schema with another name would silently lose the bounds of `client_fields!`.
#[test]
fn what_clients_are_made_of_has_bounds() {
    let document: serde_json::Value = serde_json::from_slice(document()).unwrap();
    for schema in ["NewClient", "ClientPatch"] {
        let members = &document["components"]["schemas"][schema]["properties"];
        assert_eq!(members["access_token_seconds"]["minimum"], 60, "{schema}: {members}");
        assert!(members["name"]["pattern"].is_string(), "{schema}: {members}");
        assert_eq!(members["refresh_token_seconds"]["minimum"], 60, "{schema}: {members}");
        let lists = ["redirect_uris", "logout_uris", "scopes", "resources", "exchange_to"];
        for list in lists.into_iter().chain(["default_scopes", "open_scopes"]) {
            assert_eq!(members[list]["maxItems"], 50, "{schema}: {list}");
            assert!(members[list]["items"].as_object().unwrap().len() > 1, "{schema}: {list}");
        }
    }
}

#[test]
fn every_file_of_the_browser_is_there() {
    assert!(FILES.map(find).iter().all(Option::is_some));
}

/// Every route that a page of the documentation names must exist.
#[test]
fn routes_that_pages_name_exist() {
    let sections = operations();
    let known: Vec<_> =
        sections.iter().flat_map(|section| &section.operations).map(Operation::method_and_path).collect();
    let mut folders = vec![Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs")];
    let mut pages = vec![folders[0].with_file_name("README.md")];
    while let Some(folder) = folders.pop() {
        let (inner, files): (Vec<_>, Vec<_>) = std::fs::read_dir(folder)
            .unwrap()
            .map(|entry| entry.unwrap().path())
            .partition(|path| path.is_dir());
        folders.extend(inner);
        pages.extend(files.into_iter().filter(|path| path.extension().is_some_and(|kind| kind == "md")));
    }
    let mut count = 0;
    for page in pages {
        let text = std::fs::read_to_string(&page).unwrap();
        let words: Vec<_> = text.split([' ', '\n', '`', '|', ',', ';', ')', '"']).collect();
        for pair in words.windows(2).filter(|pair| METHODS.contains(&pair[0]) && pair[1].starts_with("/v1/"))
        {
            let named: Vec<_> = pair[1].split('?').next().unwrap_or_default().split('/').collect();
            let fits = |path: &str| {
                let parts: Vec<_> = path.split('/').collect();
                parts.len() == named.len()
                    && parts.iter().zip(&named).all(|(part, word)| part.starts_with('{') || part == word)
            };
            let is_known = known.iter().any(|(method, path)| *method == pair[0] && fits(path));
            assert!(is_known, "{}: there is no {} {}", page.display(), pair[0], pair[1]);
            count += 1;
        }
    }
    assert!(count > 2, "{count}");
}

const METHODS: [&str; 5] = ["GET", "POST", "PUT", "PATCH", "DELETE"];

/// The headers that handlers read, by the OpenAPI specification and the names below.
#[test]
fn pages_may_send_each_header_that_is_read() {
    use crate::call::{CONSISTENCY, IDEMPOTENCY_KEY};
    let document: serde_json::Value = serde_json::from_slice(crate::docs::document()).unwrap();
    let parameters = document["components"]["parameters"].as_object().unwrap().values();
    let headers = parameters.filter(|parameter| parameter["in"] == "header");
    let mut read: Vec<String> =
        headers.map(|parameter| parameter["name"].as_str().unwrap().to_lowercase()).collect();
    assert!(read.len() >= 3, "{read:?}");
    let names = [
        CONSISTENCY,
        IDEMPOTENCY_KEY,
        crate::http::context::REQUEST_ID,
        crate::telemetry::trace::TRACEPARENT,
    ];
    read.extend(names.map(|name| name.to_string()));
    // Read by the OpenID Provider, which is not in the document (RFC 9449).
    read.push("dpop".to_owned());
    // Read by event feeds; the document mentions it only in a text.
    read.push("last-event-id".to_owned());
    // Swagger UI cannot redeem a code without it.
    read.push("x-requested-with".to_owned());
    for name in read {
        assert!(crate::http::cors::READ.split(", ").any(|granted| granted == name), "{name}");
    }
}
