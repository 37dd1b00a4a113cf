//! The requests of SCIM clients: filters, resources and patches.

use conclave_scim::{Filter, Object, Patch, Query, ResourceType, resource};

use super::{must, utf8};

/// Filters, also against a resource.
pub(super) fn filter(data: &[u8]) {
    let Some(text) = utf8(data) else { return };
    for of in ResourceType::ALL {
        let Ok(filter) = Filter::parse(of, text) else { continue };
        drop((filter.lookups(of), filter.values_sought("members")));
        if let Ok(opposite) = Filter::parse(of, &format!("not ({text})")) {
            let sample = sample(of);
            assert!(opposite.matches(&sample) != filter.matches(&sample), "`not` changes nothing: {text}");
        }
    }
}

/// Bodies. Whatever is accepted gives a resource that a client can read and send back unchanged.
pub(super) fn body(data: &[u8]) {
    for of in ResourceType::ALL {
        if let Ok(query) = Query::parse_search(data) {
            drop((query.filter(of), query.selection(of).render(sample(of))));
        }
        let whole = resource::parse(of, data).map(|(resource, _)| resource);
        let patched = Patch::parse(of, data).and_then(|patch| patch.apply(sample(of)));
        for mut resource in [whole, patched].into_iter().flatten() {
            resource.remove("password");
            let sent = Query::default().selection(of).render(resource.clone()).to_string();
            let (again, _) = must(resource::parse(of, sent.as_bytes()), "a response is a valid request");
            assert!(again == resource, "a resource is another one now: {sent}");
        }
    }
}

fn sample(of: ResourceType) -> Object {
    let body = br#"{"userName": "mara", "displayName": "Mara", "name": {"givenName": "Mara"}, "active": true,
        "emails": [{"value": "m@example.com", "type": "work", "primary": true}], "manager": "M"}"#;
    must(resource::parse(of, body), "the sample is valid").0
}
