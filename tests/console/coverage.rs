//! Everything that the API can set, the console can: each field of a `/v1` request body has a control on a rendered page, or a
//! reason in `coverage.txt`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use serde_json::{Value, json};
use support::console::Visitor;
use support::form::{Form, unescape};
use support::harness::{Account, Own, PASSWORD};
use support::mailbox::Mailbox;
use support::organizations::Customer;
use support::phone::Phone;

use crate::cluster::{admin, enter, token};

/// A line of the table: operations or fields, and where they are.
struct Line {
    names: Vec<&'static str>,
    kind: &'static str,
    rest: Vec<&'static str>,
    /// The indented lines below it.
    fields: Vec<Self>,
}

fn table() -> Vec<Line> {
    let file =
        fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/console/coverage.txt")).unwrap();
    let (file, mut table): (&str, Vec<Line>) = (file.leak(), Vec::new());
    for text in file.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        let (names, place) = text.split_once(": ").unwrap();
        let (kind, rest) = place.split_once(' ').unwrap();
        let line = Line {
            names: names.split_whitespace().collect(),
            kind,
            rest: rest.split(' ').collect(),
            fields: Vec::new(),
        };
        if text.starts_with(' ') { table.last_mut().unwrap().fields.push(line) } else { table.push(line) }
    }
    table
}

/// The fields of each `/v1` operation that has any, with dots for nested ones.
fn request_fields(specification: &Value) -> BTreeMap<&str, BTreeSet<String>> {
    let paths =
        specification["paths"].as_object().unwrap().iter().filter(|(path, _)| path.starts_with("/v1/"));
    let operations = paths.flat_map(|(_, methods)| methods.as_object().unwrap().values());
    let fields = operations.filter_map(|operation| {
        let bodies = operation["requestBody"]["content"].as_object()?.values();
        let fields: BTreeSet<_> =
            bodies.flat_map(|body| leaves(specification, &body["schema"], "")).collect();
        (!fields.is_empty()).then(|| (operation["operationId"].as_str().unwrap(), fields))
    });
    fields.collect()
}

fn leaves(specification: &Value, schema: &Value, prefix: &str) -> Vec<String> {
    if let Some(pointer) = schema["$ref"].as_str() {
        return leaves(specification, specification.pointer(&pointer[1..]).unwrap(), prefix);
    }
    let variants = ["oneOf", "anyOf", "allOf"].into_iter().filter_map(|key| schema[key].as_array()).flatten();
    let mut found: Vec<_> =
        variants.chain(schema.get("items")).flat_map(|one| leaves(specification, one, prefix)).collect();
    let members = schema["properties"].as_object().into_iter().flatten();
    for (name, member) in members.filter(|(_, member)| member["readOnly"] != true) {
        let nested = leaves(specification, member, &format!("{prefix}{name}."));
        found.extend(if nested.is_empty() { vec![format!("{prefix}{name}")] } else { nested });
    }
    found
}

/// The forms of all pages that links lead to, with URLs below `/console` and without the account.
async fn crawl(visitor: &mut Visitor) -> Vec<Form> {
    let own = format!("/console/{}", visitor.account);
    // No link offers to replace the only node.
    let first = vec![own.clone(), "/console/cluster/members/1/replace".to_owned()];
    let (mut queue, mut seen, mut forms) = (first, BTreeSet::new(), Vec::new());
    let mut templates = 0;
    while let Some(link) = queue.pop() {
        let (path, query) = link.split_once('?').unwrap_or((&link, ""));
        let is_file = ["/assets/", "/audit/", "/export", "/events", ".csv", ".css"]
            .iter()
            .any(|part| path.contains(part));
        let is_view = query.is_empty()
            || (["tab=", "type=", "factor="].iter().any(|name| query.starts_with(name))
                && !query.contains('&'));
        if is_file || !is_view || !seen.insert(link.clone()) {
            continue;
        }
        // All email templates have the same form, and there are hundreds.
        templates += usize::from(path.contains("/mail/texts/"));
        if templates > 1 && path.contains("/mail/texts/") {
            continue;
        }
        let page = visitor.send("GET", &link, &[]).await;
        // A page may explain why its action is not possible now.
        assert!(page.status < 500 && page.status != 404, "{link}: {}", page.text);
        for href in
            page.text.split(" href=\"").skip(1).map(|rest| unescape(rest.split(['"', '#']).next().unwrap()))
        {
            queue.extend(href.starts_with('?').then(|| format!("{path}{href}")));
            queue.extend(href.starts_with("users/").then(|| format!("{own}/{href}")));
            queue.extend(href.starts_with("/console/").then_some(href));
        }
        // A button with a URL of its own counts as a form.
        let buttons = page.text.split(" formaction=\"").skip(1).map(|rest| rest.split('"').next().unwrap());
        for mut form in page.forms().into_iter().chain(buttons.map(|url| Form::parse("", url))) {
            form.action = form
                .action
                .split(['?', '#'])
                .next()
                .unwrap()
                .replacen(&own, "", 1)
                .replacen("/console", "", 1);
            forms.push(form);
        }
    }
    forms
}

/// One of each kind of object, in the states that have forms of their own.
async fn furnish(cluster: &Own, account: &Account) {
    account.role(cluster, "clerk", &["orders:read"]).await;
    account.service(cluster, "robot", &[]).await;
    let ann = json!({"name": "ann", "email": "ann@stories.test", "password": PASSWORD});
    account.send(cluster, 0, "POST", "/users", ann).await.is(201);
    Phone::enrol(cluster, account, &account.member(cluster, "ann").await.token).await;
    account.send(cluster, 0, "POST", "/groups", json!({"name": "Staff"})).await.is(201);
    account.send(cluster, 0, "POST", "/directories", json!({"name": "entra"})).await.is(201);
    account
        .send(cluster, 0, "POST", "/identity-providers", support::providers::unreachable_provider("ldap"))
        .await
        .is(201);
    for (id, is_enabled) in [("active", true), ("disabled", false)] {
        let provider = support::providers::settings(id, &json!({"enabled": is_enabled}));
        account.send(cluster, 0, "POST", "/identity-providers", provider).await.is(201);
        account.send(cluster, 0, "POST", "/clients", json!({"id": id, "name": id})).await.is(201);
    }
    // No token is presented, so its issuer is never asked.
    let workload =
        json!({"label": "Deploy", "issuer": "https://ci.stories.test", "claims": {"sub": "deploy"}});
    account.send(cluster, 0, "POST", "/clients/active/federated-credentials", workload).await.is(201);
    account
        .send(cluster, 0, "POST", "/clients", json!({"name": "Job", "service_account": "robot"}))
        .await
        .is(201);
    let saml = json!({"name": "CRM", "saml": {}, "access": {"everyone": true}});
    account.send(cluster, 0, "POST", "/clients", saml).await.is(201);
    let wiki = json!({"name": "Wiki", "proxy": {"origins": ["https://wiki.stories.test"]}, "access": {"everyone": true}});
    account.send(cluster, 0, "POST", "/clients", wiki).await.is(201);
    account.send(cluster, 0, "PATCH", "/clients/disabled", json!({"enabled": false})).await.is(200);
    let provider = support::providers::saml_settings("saml");
    account.send(cluster, 0, "POST", "/identity-providers", provider).await.is(201);
    let customer = Customer::create(cluster, account).await;
    customer.create_group(cluster).await;
    let domains = format!("/organizations/{}/domains", customer.id);
    account.send(cluster, 0, "POST", &domains, json!({"domain": "pending.test"})).await.is(201);
    let condition =
        json!({"permissions": ["sample:write"], "any": [[{"path": "context.a", "op": "absent"}]]});
    account.send(cluster, 0, "PUT", "/conditions/sample", condition).await.is(201);
    let hook = json!({"point": "sign_in", "url": support::receiver::receiver(), "applications": "all", "state": "paused"});
    account.send(cluster, 0, "PUT", "/hooks/terms", hook).await.is(201);
    account.send(cluster, 0, "PUT", "/themes/shop", json!({})).await.is(201);
    account.send(cluster, 0, "PUT", "/networks/office", json!({"ranges": ["203.0.113.0/24"]})).await.is(201);
    let policy = json!({"applications": ["active"], "except_groups": ["Staff"], "outside": ["office"], "require": "aal2"});
    account.send(cluster, 0, "PUT", "/access-policies/mfa", policy).await.is(201);
    // It is paused, so nothing is sent.
    let scim = json!({"url": crate::webhooks::receiver("scim"), "token": "coverage"});
    account.send(cluster, 0, "PUT", "/clients/active/provisioning", scim).await.is(200);
    // Its events never occur here, so nothing is sent.
    let hook = json!({"url": crate::webhooks::receiver("coverage"), "types": ["group.delete"]});
    account.send(cluster, 0, "POST", "/webhooks", hook.clone()).await.is(201);
    let hook = account.send(cluster, 0, "POST", "/webhooks", hook).await.is(201).text("id");
    account.send(cluster, 0, "PATCH", &format!("/webhooks/{hook}"), json!({"state": "paused"})).await.is(200);
}

fn forms_at<'f>(forms: &'f [Form], pattern: &str) -> Vec<&'f Form> {
    let matches = |form: &&Form| {
        let (url, pattern): (Vec<_>, Vec<_>) =
            (form.action.split('/').collect(), pattern.split('/').collect());
        url.len() == pattern.len()
            && url.iter().zip(pattern).all(|(part, wanted)| wanted == "*" || *part == wanted)
    };
    forms.iter().filter(matches).collect()
}

/// The names of the controls in the forms or the template of a line.
fn controls(line: &Line, forms: &[Form]) -> BTreeSet<String> {
    if line.kind == "template" {
        let text =
            fs::read_to_string(format!("{}/src/console/pages/{}", env!("CARGO_MANIFEST_DIR"), line.rest[0]))
                .unwrap();
        let text = text.replace("type=\"hidden\" name=", "").replace("::text(", " name=");
        return text
            .split(" name=\"")
            .skip(1)
            .map(|rest| rest.split('"').next().unwrap().to_owned())
            .collect();
    }
    line.rest
        .iter()
        .flat_map(|pattern| forms_at(forms, pattern))
        .flat_map(|form| form.controls.clone())
        .collect()
}

/// Fields without a place, and lines of the table that are out of date.
fn gaps(table: &[Line], operations: &BTreeMap<&str, BTreeSet<String>>, forms: &[Form]) -> Vec<String> {
    let listed: BTreeSet<&str> = table.iter().flat_map(|line| line.names.clone()).collect();
    let known: BTreeSet<&str> = operations.keys().copied().collect();
    let mut gaps: Vec<String> = listed
        .symmetric_difference(&known)
        .map(|name| format!("{name}: not in both API and table"))
        .collect();
    for line in table.iter().filter(|line| line.kind != "none,") {
        let (controls, name) = (controls(line, forms), line.names.join(" "));
        let fields: BTreeSet<&String> =
            line.names.iter().filter_map(|name| operations.get(name)).flatten().collect();
        let has_control = |field: &str| {
            controls.contains(field.rsplit('.').next().unwrap())
                || controls.contains(field)
                || controls.contains(&field.replace('.', "_"))
        };
        for field in &fields {
            let is_placed = match line.fields.iter().find(|special| special.names.contains(&field.as_str())) {
                None => has_control(field),
                Some(special) if special.kind == "as" => {
                    special.rest.iter().all(|control| controls.contains(*control))
                }
                Some(special) if special.kind == "button" => {
                    special.rest.iter().all(|url| !forms_at(forms, url).is_empty())
                }
                Some(special) => ["none,", "missing,"].contains(&special.kind) && !has_control(field),
            };
            gaps.extend((!is_placed).then(|| {
                format!("{name}: {field} is not where the table says; the controls are {controls:?}")
            }));
        }
        let stale = line
            .fields
            .iter()
            .flat_map(|special| &special.names)
            .filter(|named| !fields.iter().any(|field| field == named));
        gaps.extend(stale.map(|field| format!("{name}: the API has no field {field}")));
    }
    gaps
}

#[tokio::test]
async fn every_field_of_the_api_has_a_control_or_a_reason() {
    let cluster = Own::start(1, "").await;
    let operator = token(&cluster.data(0).with_file_name("conclave.kek"));
    let account = admin(&cluster, &operator).await;
    furnish(&cluster, &account).await;
    // Operators change the cluster only with MFA.
    let phone = Phone::enrol(&cluster, &account, &account.token).await;
    let smtp = json!({"url": Mailbox::open().await.url(), "from": "login@stories.test"});
    cluster.put(0, "/v1/cluster/mail").by(&operator).json(&smtp).await.is(200);
    let (mut visitor, _) = enter(&cluster, &account, Some(&phone)).await;
    let forms = crawl(&mut visitor).await;

    let specification = cluster.get(0, "/openapi.json").await.is(200).json;
    let (table, mut operations) = (table(), request_fields(&specification));
    let found = gaps(&table, &operations, &forms);
    assert!(found.is_empty(), "add controls, or correct coverage.txt:\n{}", found.join("\n"));

    // A control of that name in another form does not count.
    operations.get_mut("createGroup").unwrap().insert("email".to_owned());
    assert_eq!(gaps(&table, &operations, &forms).len(), 1);
}
