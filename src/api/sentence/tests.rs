//! Every action has a sentence, and `docs/reference/audit-events.md` lists them all.

use std::fmt::Write as _;
use std::path::Path;

use uuid::Uuid;

use super::*;
use crate::domain::{Actor, Origin, Principal, SessionId, Timestamp, UserId};

const BY_SYSTEM: [&str; 18] = [
    "access-policy.suspend",
    "access-review.cancel",
    "access-review.close",
    "tenant-token.",
    "read-lease.",
    "realm-issuer.",
    "account.clear-up",
    "backup.",
    "certificate.",
    "client.forget-",
    "client.refresh-",
    "cluster.",
    "join-token.",
    "mail-server.",
    "node.",
    "openid-base.",
    "openid-key.add",
    "webhook.disable",
];
const BY_ANYONE: [&str; 4] = ["account-key.recover", "password-reset.", "registration.", "sign-in-code."];

fn record(action: &str, target: &str, detail: &str) -> AuditRecord {
    let (user, session) = (UserId::new(Uuid::nil()), SessionId::new(Uuid::nil()));
    let mut record = AuditRecord {
        sequence: 1,
        at: Timestamp(0),
        revision: 1,
        by: Actor::SignedIn { principal: Principal::User(user), session },
        origin: Origin::default(),
        action: action.to_owned(),
        target: target.to_owned(),
        success: true,
        detail: detail.to_owned(),
        count: 1,
        previous: [0; 32],
        hash: [0; 32],
    };
    record.success = phrases::of(&record).is_none_or(|(_, is_failure)| !is_failure);
    record
}

fn example(action: &str) -> AuditRecord {
    let detail = match action {
        "session.open" => "passkey",
        "alert.password_spraying" => "users: 10; attempts: 10",
        "alert.repeated_failures" => "users: 1; attempts: 15",
        "session.refuse" => "wrong password",
        "user.update" => "last_name",
        _ => "",
    };
    record(action, events::find(action).unwrap().target, detail)
}

fn known(kind: Kind, id: &str) -> Name {
    let text = match kind {
        Kind::User if id == "ben" => "Ben Novak".to_owned(),
        Kind::User => "Amara Okafor".to_owned(),
        Kind::Service => "terraform".to_owned(),
        Kind::Client => "Grafana".to_owned(),
        Kind::Directory => "Entra".to_owned(),
        Kind::Provider => "Google".to_owned(),
        Kind::Group => "On-call".to_owned(),
        Kind::Organization => "Acme".to_owned(),
        Kind::Webhook => "hr.example.com".to_owned(),
        Kind::Recipient => "elif@example.com".to_owned(),
        Kind::Node => format!("node {id}"),
        Kind::Subject | Kind::Role | Kind::System | Kind::AccountKey | Kind::Anonymous | Kind::Staff => {
            id.to_owned()
        }
    };
    Name::new(kind, id).with(Some(text))
}

/// The sentence, with `name` in place of the lookup of targets.
fn said(record: &AuditRecord, name: fn(Kind, &str) -> Name) -> Sentence {
    let action = record.action.as_str();
    let invited = matches!(action, "user.invite" | "organization.invite").then(|| "mail/1-0".to_owned());
    let words = invited.into_iter().chain(things(&record.target));
    let mut targets: Vec<Name> =
        words.filter_map(|word| Kind::of_word(&word).map(|(kind, id)| name(kind, id))).collect();
    let source = Kind::of_word(&record.detail).map(|(kind, id)| name(kind, id));
    let actor = if BY_SYSTEM.iter().any(|prefix| action.starts_with(prefix)) || action.ends_with(".reseal") {
        Name::new(Kind::System, "system")
    } else if BY_ANYONE.iter().any(|prefix| action.starts_with(prefix)) {
        Name::new(Kind::Anonymous, "anonymous")
    } else {
        known(Kind::User, "ben")
    };

    let mut found = changes::read(record);
    if let Some(object) = targets.first_mut() {
        let may_read = object.is_deleted || object.text.is_some();
        changes::recall_name(record, &mut found, may_read, object);
    }
    Sentence::compose(record, Named { actor, targets, source, factor: Some("a passkey") }, found)
}

fn gone(kind: Kind, id: &str) -> Name {
    match kind {
        Kind::Role | Kind::Provider => Name { is_deleted: true, ..known(kind, id) },
        Kind::Node | Kind::Subject => known(kind, id),
        Kind::User
        | Kind::Service
        | Kind::Client
        | Kind::Directory
        | Kind::Group
        | Kind::Organization
        | Kind::Webhook => Name::new(kind, id).with(None),
        Kind::Recipient | Kind::System | Kind::AccountKey | Kind::Anonymous | Kind::Staff => {
            Name::new(kind, id)
        }
    }
}

fn hidden(kind: Kind, id: &str) -> Name {
    if matches!(kind, Kind::Role | Kind::Node | Kind::Subject | Kind::Provider) {
        known(kind, id)
    } else {
        Name::new(kind, id)
    }
}

#[test]
fn every_action_has_a_sentence_also_if_it_failed_or_its_names_are_gone_or_hidden() {
    for action in events::all().map(|event| event.name) {
        for (success, name) in
            [true, false].into_iter().flat_map(|success| [known, gone, hidden].map(|name| (success, name)))
        {
            let sentence = said(&AuditRecord { success, ..example(action) }, name);
            let text = sentence.text();
            assert!(!text.ends_with(&format!(": {}", events::label(action))), "no alternative fits: {text}");
            // A resource of an application has no other name than its type and ID.
            let is_clean = !text
                .replace("://", "")
                .replace("/realms/demo", "")
                .replace("record/42", "")
                .contains(['/', '{', '}', '|'])
                && !text.contains("  ");
            assert!(is_clean && text == text.trim() && !text.contains("nonymous"), "{action}: {text}");
            assert!(success || sentence.is_failure, "{action}");
        }
    }
}

#[test]
#[rustfmt::skip]
fn sentences_say_what_happened() {
    type Lookup = fn(Kind, &str) -> Name;
    let cases: &[(&str, &str, &str, Lookup, &str)] = &[
        ("group.add-member", "group/1 user/2", "", known, "Ben Novak added Amara Okafor to the group On-call"),
        ("group.add-member", "group/1 user/2", "", gone, "Ben Novak added a deleted user to a deleted group"),
        ("group.add-member", "group/1 user/3f2a91c0-77", "", hidden, "Ben Novak added user 3f2a91c0 to a group"),
        ("group.add-member", "group/1 group/2", "", hidden, "Ben Novak added a group to a group"),
        ("binding.create", "group/1 role/ops on *", "", known, "Ben Novak assigned the role ops to the group On-call"),
        ("binding.delete", "user/2 role/ops on record/*", "", known, "Ben Novak removed the role ops on every record from Amara Okafor"),
        ("binding.delete", "group/1 role/ops on *", "", gone, "Ben Novak removed the role ops (deleted) from a deleted group"),
        ("resource.set", "file/a/b in folder/7 client/1", "", known, "Ben Novak saved the resource file a/b in folder 7, client 1"),
        ("resource.set", "folder/7", "", known, "Ben Novak saved the resource folder 7 without a parent"),
        ("check.search", "subjects record/42 record:read", "", known, "Ben Novak listed who has record:read on record/42"),
        ("check.search", "resources record/* record:read for user/2", "", known, "Ben Novak listed the resources on which Amara Okafor has record:read"),
        ("check.search", "actions record/42 for user/2", "", known, "Ben Novak listed what Amara Okafor may do on record/42"),
        ("group.create", "group/1", "", gone, "Ben Novak created a group (since deleted)"),
        ("client.delete", "client/1", "", gone, "Ben Novak deleted an application"),
        ("group.create", "group/1", "name: none -> Doomed", known, "Ben Novak created the group On-call"),
        ("group.create", "group/1", "name: none -> Doomed", gone, "Ben Novak created the group Doomed (deleted)"),
        ("group.delete", "group/1", "scim; name: Doomed -> none", gone, "Ben Novak deleted the group Doomed"),
        ("group.delete", "group/1", "name: Doomed -> none", hidden, "Ben Novak deleted a group"),
        ("group.delete", "group/1", "name", gone, "Ben Novak deleted a group"),
        ("client.create", "client/1", "import; name: none -> Wiki", gone, "Ben Novak created the application Wiki (deleted)"),
        ("client.delete", "client/1", "name: Wiki -> none", known, "Ben Novak deleted the application Wiki"),
        ("webhook.delete", "webhook/1", "host: a.example -> none", gone, "Ben Novak deleted the webhook a.example"),
        ("group.remove-member", "group/1 user/2", "expired", known, "The membership of Amara Okafor in the group On-call expired"),
        ("user.disable", "user/2", "expired", known, "Amara Okafor was disabled at their end date"),
        ("group.add-member", "group/1 user/2", "invitation.accept", known, "Amara Okafor joined the group On-call by invitation"),
        ("group.add-member", "group/1 user/2", "identity-provider/1", known, "Amara Okafor joined the group On-call by the group mapping of Google"),
        ("group.remove-member", "group/1 user/2", "identity-provider/1", known, "Amara Okafor left the group On-call by the group mapping of Google"),
        ("role.assign", "role/ops to user/2", "invitation.accept", known, "Amara Okafor got the role ops by invitation or registration"),
        ("role.assign", "role/ops to user/2", "user.register", known, "Amara Okafor got the role ops by registration"),
        ("role.assign", "role/ops to user/2", "user.create", known, "Ben Novak assigned the role ops to Amara Okafor"),
        ("role.assign", "role/ops to user/2", "", gone, "Ben Novak assigned the role ops (deleted) to a deleted user"),
        ("role.set", "role/a,b,c,d,... to user/2", "", known, "Ben Novak set the roles of Amara Okafor to a, b and more than 2 others"),
        ("role.set", "role/ to user/2", "", known, "Ben Novak removed all roles from Amara Okafor"),
        ("user.invite", "role/a role/b", "", known, "Ben Novak invited elif@example.com with the roles a and b"),
        ("user.invite", "", "", gone, "Ben Novak sent an invitation"),
        ("user.update", "user/ben", "email, email_verified", known, "Ben Novak changed their email address"),
        ("session.refuse", "login/ab12", "unknown user", known, "A sign-in failed: unknown user"),
        ("session.refuse", "user/2", "wrong password; locked", known, "Sign-in failed for Amara Okafor, who is locked out: wrong password"),
        ("settings.update", "sign-in", "second_factor: not required -> required of all after 7 days", known, "Ben Novak changed the MFA settings"),
        ("client.update", "client/1", "access.groups: +Finance -Platform", known, "Ben Novak changed who may use Grafana: added Finance, removed Platform"),
        ("client.update", "client/1", "access.everyone: true -> false, access: false -> true, access.roles: +a +b +c +d", known, "Ben Novak changed who may use Grafana: added role a, role b and 2 more, removed everyone"),
        ("client.update", "client/1", "access.groups: +Finance, pkce: required -> optional, claims.a.value, claims: +a", known, "Ben Novak changed the application Grafana: access rule, PKCE and claims"),
        ("client.update", "client/1", "pkce: required -> optional", known, "Ben Novak changed the application Grafana: PKCE from required to optional"),
        ("client.update", "client/1", "access.users: +a, (continued)", known, "Ben Novak changed the application Grafana: access rule and more"),
        ("identity-provider.update", "identity-provider/1", "trust_mfa: false -> true", known, "Ben Novak changed the identity provider Google: trust MFA turned on"),
        ("role.update", "role/ops", "-a, +b", known, "Ben Novak changed the role ops: permissions (added b, removed a)"),
        ("user.set-attributes", "user/2", "scim; attributes.cost_center", known, "Ben Novak changed the attributes of Amara Okafor: cost_center"),
        ("user.set-attributes", "user/2", "invitation; attributes.title", known, "Amara Okafor got attributes from an invitation"),
        ("access.export", "user/2", "", known, "Ben Novak exported the access of Amara Okafor"),
        ("access.export", "user/2", FAILURES_REPORT, known, "Ben Novak exported the sign-in failures of Amara Okafor"),
        ("group.update", "group/1", "scim", known, "Ben Novak changed the group On-call"),
        ("mail.settle", "mail/1-0 refused", "", known, "The SMTP server rejected an email to elif@example.com"),
        ("mail.settle", "mail/1-0 sent,mail/1-1 sent", "", hidden, "The SMTP server accepted 2 emails"),
        ("mail.settle", "mail/1-0 sent,mail/1-1 sent", "", known, "The SMTP server accepted 2 emails to elif@example.com"),
        ("organization.set-member", "organization/1 user/2 role/a role/b", "", known, "Ben Novak made Amara Okafor a member of the organization Acme with the roles a and b"),
        ("organization.set-member", "organization/1 user/2 administrator", "", known, "Ben Novak made Amara Okafor an administrator of the organization Acme"),
        ("organization.remove-member", "organization/1 user/ben", "", known, "Ben Novak left the organization Acme"),
        ("organization.remove-member", "organization/1 user/2", "expired", known, "The membership of Amara Okafor in the organization Acme expired"),
        ("organization.delete", "organization/1", "name: Acme -> none", gone, "Ben Novak deleted the organization Acme"),
        ("new.thing", "thing/1", "", known, "Ben Novak: new.thing"),
    ];
    for (action, target, detail, name, expected) in cases {
        assert_eq!(said(&record(action, target, detail), *name).text(), *expected);
    }
}

#[test]
fn a_first_access_rule_is_shown_by_its_fields() {
    let list_texts = |detail: &str| -> Vec<String> {
        let found = changes::read(&record("client.update", "client/1", detail));
        found.changes.iter().map(changes::to_text).collect()
    };

    assert_eq!(list_texts("access: false -> true, access.roles: +ops"), ["access.roles: added ops"]);
    assert_eq!(list_texts("access: false -> true"), ["access: rule added"]);
    assert_eq!(list_texts("access: true -> false"), ["access: rule removed"]);
}

#[test]
fn names_stay_text() {
    let name = |kind: Kind, id: &str| Name::new(kind, id).with(Some("<i>{actor}".to_owned()));
    let html = said(&example("user.unlock"), name).render().unwrap();
    assert_eq!(html, "<b><bdi>Ben Novak</bdi></b> unlocked <b><bdi>&#60;i&#62;{actor}</bdi></b>");
}

#[test]
fn the_reference_lists_all_actions() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/audit-events.md");
    let page = std::fs::read_to_string(&path).unwrap();
    let mut expected =
        page.split(&format!("\n## {}\n", events::SECTIONS[0].title)).next().unwrap().to_owned();
    for section in events::SECTIONS {
        let title = section.title;
        write!(expected, "\n## {title}\n\n| `action` | `target` | in the console |\n|---|---|---|\n")
            .unwrap();
        for action in section.events.iter().map(|event| event.name) {
            let record = example(action);
            let target =
                if record.target.is_empty() { String::new() } else { format!("`{}` ", record.target) };
            writeln!(expected, "| `{action}` | {target}| {} |", said(&record, known).text()).unwrap();
        }
    }
    if std::env::var_os("CONCLAVE_GOLDEN").is_some() {
        std::fs::write(&path, &expected).unwrap();
    } else {
        assert!(page == expected, "out of date: CONCLAVE_GOLDEN=write cargo test --lib the_reference_lists");
    }
}
