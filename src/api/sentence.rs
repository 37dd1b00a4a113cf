//! Turns an audit record into a sentence with names: "Ben Novak added Amara Okafor to the group On-call".

pub mod changes;
pub mod names;
pub mod phrases;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use askama::Template;
use askama::filters::HtmlSafe;

use crate::domain::Rejection;
use crate::domain::alert;
use crate::domain::audit::AuditRecord;
use crate::domain::audit::changes::{BY_INVITATION, Changes};
use crate::domain::audit::search::things;
use crate::events;
use names::{Kind, Name, Named, Names, capitalized};

/// The detail of `access.export` if the report is that of a user's failed sign-ins.
pub(crate) const FAILURES_REPORT: &str = "sign-in failures";
/// The same for a user's offboarding.
pub(crate) const OFFBOARDING_REPORT: &str = "offboarding";
/// The same for the list of offboardings.
pub(crate) const OFFBOARDINGS_REPORT: &str = "offboardings";

/// A record for people. In a template, it renders as HTML with the names in bold.
#[derive(Template)]
#[template(
    ext = "html",
    source = "{% for part in parts %}{% if part.is_name %}<b><bdi>{{ part.text }}</bdi></b>{% else %}{{ part.text }}{% endif %}{% endfor %}"
)]
pub struct Sentence {
    parts: Vec<Part>,
    pub icon: &'static str,
    pub is_failure: bool,
    pub actor: Name,
    pub targets: Vec<Name>,
    /// With names in place of IDs.
    pub changes: Changes,
}

impl HtmlSafe for Sentence {}

struct Part {
    text: String,
    is_name: bool,
}

/// The values of the placeholders in a phrase.
struct Values<'r> {
    record: &'r AuditRecord,
    named: &'r Named,
    changes: &'r Changes,
}

/// The most names in a list. The rest are counted.
const LISTED: usize = 3;
/// Words of targets that only connect other words, or stand for nothing in particular.
const FILLERS: [&str; 6] = ["for", "of", "may", "nobody", "all", "..."];

impl Sentence {
    pub fn new(names: &Names<'_>, record: &AuditRecord) -> Result<Self, Rejection> {
        let mut found = changes::read(record);
        changes::insert_names(names, &mut found)?;

        let mut named = names.of_record(record)?;
        if let Some(object) = named.targets.first_mut() {
            changes::recall_name(record, &mut found, names.may_read(object.kind), object);
        }
        Ok(Self::compose(record, named, found))
    }

    fn compose(record: &AuditRecord, named: Named, changes: Changes) -> Self {
        let values = Values { record, named: &named, changes: &changes };
        let (phrase, states_failure) = phrases::of(record).unwrap_or_default();
        let mut alternatives = phrase.split(" | ").filter(|phrase| !phrase.is_empty());
        let filled = alternatives.find_map(|phrase| values.fill(phrase));
        let mut parts = filled.unwrap_or_else(|| {
            // The record is from a newer release, or its target has another form.
            let mut parts = values.name(&named.actor, false);
            parts.push(plain(format!(": {}", events::label(&record.action))));
            parts
        });
        if !record.success && !states_failure {
            parts.insert(0, plain("Failed: "));
        }
        if let Some(first) = parts.first_mut().filter(|part| !part.is_name) {
            first.text = capitalized(&first.text);
        }
        let is_failure = states_failure || !record.success;
        let icon = match (is_failure, record.detail.ends_with("locked")) {
            (true, true) => "lock",
            (true, false) if record.success => "alert",
            (true, false) => "ban",
            (false, _) => events::find(&record.action).map_or("log", |event| event.icon),
        };
        Self { parts, icon, is_failure, actor: named.actor, targets: named.targets, changes }
    }

    /// The sentence without markup.
    pub fn text(&self) -> String {
        self.parts.iter().map(|part| part.text.as_str()).collect()
    }
}

impl Values<'_> {
    /// `None` if a placeholder has no value.
    fn fill(&self, phrase: &str) -> Option<Vec<Part>> {
        let mut parts = Vec::new();
        for (index, piece) in phrase.split(['{', '}']).enumerate().filter(|(_, piece)| !piece.is_empty()) {
            if index % 2 == 0 {
                parts.push(plain(piece));
            } else {
                parts.extend(self.value(piece)?);
            }
        }
        Some(parts)
    }

    fn value(&self, placeholder: &str) -> Option<Vec<Part>> {
        let Named { actor, targets, .. } = self.named;
        let (placeholder, has_noun) =
            placeholder.strip_prefix("the ").map_or((placeholder, false), |rest| (rest, true));
        let list = |is_meant: &dyn Fn(&Name) -> bool| {
            self.list(&targets.iter().filter(|name| is_meant(name)).collect::<Vec<_>>(), has_noun)
        };
        let group = |index: usize| targets.iter().filter(|name| name.kind == Kind::Group).nth(index);
        match placeholder {
            "actor" => Some(self.name(actor, false)),
            "changes" => changes::summarize(self.changes),
            "admission" => changes::summarize_admission(self.changes),
            "user" => list(&Name::is_principal),
            "other" => list(&|name| name.is_principal() && name.id != actor.id),
            "client" => list(&|name| name.kind == Kind::Client),
            "directory" => list(&|name| name.kind == Kind::Directory),
            "provider" => list(&|name| name.kind == Kind::Provider),
            "source" => Some(self.name(self.named.source.as_ref()?, has_noun)),
            "group" => list(&|name| name.kind == Kind::Group),
            "organization" => list(&|name| name.kind == Kind::Organization),
            "parent" => Some(self.name(group(0)?, has_noun)),
            "child" => Some(self.name(group(1)?, has_noun)),
            "role" => list(&|name| name.kind == Kind::Role),
            "webhook" => list(&|name| name.kind == Kind::Webhook),
            "node" => list(&|name| name.kind == Kind::Node),
            "recipient" => {
                let mut seen = BTreeSet::new();
                let is_new = |name: &&Name| name.text.clone().is_some_and(|address| seen.insert(address));
                let recipients = targets.iter().filter(|name| name.kind == Kind::Recipient).filter(is_new);
                self.list(&recipients.collect::<Vec<_>>(), has_noun)
            }
            _ => match self.quoted(placeholder) {
                Some(text) => Some(vec![Part { text, is_name: true }]),
                None => self.words(placeholder).map(|text| vec![plain(text)]),
            }
            .filter(|parts| parts.iter().all(|part| !part.text.is_empty())),
        }
    }

    /// Values from the record that stand out like names.
    fn quoted(&self, placeholder: &str) -> Option<String> {
        let target = self.record.target.as_str();
        match placeholder {
            "target" => Some(target.to_owned()),
            "hook" => names::id_in(target, "hook/").map(str::to_owned),
            "domain" => names::id_in(target, "domain/").map(str::to_owned),
            // `organization/ID name require=aal2`
            "settings" => {
                Some(target.split(' ').skip(1).map(describe_setting).collect::<Vec<_>>().join(", "))
            }
            "value" => {
                let is_value = |word: &&str| Kind::of_word(word).is_none() && !FILLERS.contains(word);
                Some(target.split(' ').filter(is_value).collect::<Vec<_>>().join(" "))
            }
            // `GET /v1/… iam:users:read`
            "permission" => target.split(' ').nth(2).filter(|word| word.contains(':')).map(str::to_owned),
            // `record/42 record:read for user/…`
            "check" => {
                let (resource, rest) = target.split_once(' ')?;
                Some(format!("{} on {resource}", rest.split(' ').next()?))
            }
            // `group/ID role/editor on record/42`
            "resource" => match target.split_once(" on ")?.1.split_once('/')? {
                (kind, "*") => Some(format!("every {kind}")),
                (kind, id) => Some(format!("{kind} {id}")),
            },
            // `subjects record/42 record:read`, `resources record/* record:read for user/…`, `actions record/42 for user/…`
            "place" => target.split(' ').nth(1).map(str::to_owned),
            "searched" => target.split(' ').nth(2).filter(|word| *word != "for").map(str::to_owned),
            // `record/42 in folder/7 folder/8`
            "registered" => Some(name_resource(target.split(' ').next()?)),
            "parents" => Some(
                target.split_once(" in ")?.1.split(' ').map(name_resource).collect::<Vec<_>>().join(", "),
            ),
            "number" | "name" => target.split_once('/').map(|(_, rest)| rest.to_owned()),
            "template" => {
                let (kind, language) = target.strip_prefix("mail-text/")?.split_once('/')?;
                Some(format!("{} ({language})", kind.replace(['_', '-'], " ")))
            }
            _ => None,
        }
    }

    fn words(&self, placeholder: &str) -> Option<String> {
        let AuditRecord { target, detail, .. } = self.record;
        Some(match placeholder {
            "method" => phrases::method(detail)?.1.to_owned(),
            "reason" => phrases::reason(detail).to_owned(),
            "factor" => self.named.factor.unwrap_or("an MFA method").to_owned(),
            "browsers" if target.contains("device/") => "a remembered browser".to_owned(),
            "browsers" => "all remembered browsers".to_owned(),
            "emails" => match things(target).filter(|word| word.starts_with("mail/")).count() {
                1 => "an email".to_owned(),
                count if self.is_cut() => format!("more than {count} emails"),
                count => format!("{count} emails"),
            },
            "administrator" if target.ends_with(" administrator") => "an administrator".to_owned(),
            "fields" => fields(detail),
            "users" => alert::parse_detail(detail)?.0.to_string(),
            "attempts" => alert::parse_detail(detail)?.1.to_string(),
            "report" if detail == FAILURES_REPORT || detail == OFFBOARDING_REPORT => detail.clone(),
            "list" if detail == OFFBOARDINGS_REPORT => detail.clone(),
            "invitation" if self.changes.cause == Some(BY_INVITATION) => "an invitation".to_owned(),
            "topic" => topic(&self.record.action, self.changes)?.to_owned(),
            "order" => {
                let name = |word: &str| {
                    let (_, id) = Kind::of_word(word)?;
                    self.named.targets.iter().find(|name| name.id == id).map(Name::label)
                };
                let words = target.split(' ').map(|word| name(word).unwrap_or_else(|| word.to_owned()));
                words.collect::<Vec<_>>().join(" ")
            }
            _ => return None,
        })
    }

    /// Whether the target names only the first objects of a longer list.
    fn is_cut(&self) -> bool {
        self.record.target.contains(",...")
    }

    /// `A, B and C`, or `A, B and 5 others`.
    fn list(&self, names: &[&Name], has_noun: bool) -> Option<Vec<Part>> {
        let (first, rest) = names.split_first()?;
        if rest.is_empty() {
            return Some(self.name(first, has_noun));
        }
        let mut parts = Vec::new();
        if has_noun {
            parts.push(plain(format!("the {}s ", first.kind.noun())));
        }
        let shown = if names.len() > LISTED { LISTED - 1 } else { names.len() };
        for (index, name) in names.iter().take(shown).enumerate() {
            if index > 0 {
                parts.push(plain(if index + 1 == names.len() { " and " } else { ", " }));
            }
            parts.extend(self.name(name, false));
        }
        if shown < names.len() {
            let more = if self.is_cut() { "more than " } else { "" };
            parts.push(plain(format!(" and {more}{} others", names.len() - shown)));
        }
        Some(parts)
    }

    fn name(&self, name: &Name, has_noun: bool) -> Vec<Part> {
        let action = self.record.action.as_str();
        // The customers of a product read the events of their organization too.
        let is_scim_client = name.kind == Kind::Directory && action.starts_with("organization.");
        let noun = if is_scim_client { "SCIM client" } else { name.kind.noun() };
        let article = if matches!(name.kind, Kind::Client | Kind::Organization) { "an" } else { "a" };
        // "Deleted a deleted group" would say it twice.
        let is_binding = action.starts_with("binding.");
        let is_deletion = action.ends_with("delete")
            || (action == "organization.delete-identity-provider" && name.kind == Kind::Provider);
        let says_deleted = has_noun && is_deletion && !is_binding;
        let Some(text) = &name.text else {
            return vec![plain(match name.kind {
                Kind::Anonymous => noun.to_owned(),
                Kind::Staff => "our staff".to_owned(),
                Kind::System | Kind::AccountKey => format!("the {noun}"),
                _ if name.is_deleted && says_deleted => format!("{article} {noun}"),
                // Anybody can send any client ID.
                _ if name.is_deleted && action.starts_with("client.refuse") => format!("an unknown {noun}"),
                _ if name.is_deleted && has_noun && action.ends_with(".create") && !is_binding => {
                    format!("{article} {noun} (since deleted)")
                }
                _ if name.is_deleted => format!("a deleted {noun}"),
                Kind::User | Kind::Service | Kind::Subject => format!("{noun} {}", name.short_id()),
                Kind::Client
                | Kind::Directory
                | Kind::Provider
                | Kind::Group
                | Kind::Organization
                | Kind::Role
                | Kind::Webhook
                | Kind::Recipient
                | Kind::Node => {
                    format!("{article} {noun}")
                }
            })];
        };
        let before = has_noun.then(|| plain(format!("the {noun} ")));
        let after = (name.is_deleted && !says_deleted).then(|| plain(" (deleted)"));
        before.into_iter().chain([Part { text: text.clone(), is_name: true }]).chain(after).collect()
    }
}

fn plain(text: impl Into<String>) -> Part {
    Part { text: text.into(), is_name: false }
}

/// A changed setting of an organization, in the words of its pages.
fn describe_setting(word: &str) -> String {
    match word.split_once('=') {
        Some(("require", "aal1")) => "MFA optional".to_owned(),
        Some(("require", "aal2")) => "MFA required".to_owned(),
        Some(("require", "phr")) => "passkey required".to_owned(),
        Some(("require_sso", "true")) => "SSO required".to_owned(),
        Some(("require_sso", "false")) => "SSO optional".to_owned(),
        Some(("max_members", limit)) => format!("member limit {limit}"),
        Some(_) | None => word.to_owned(),
    }
}

/// `record/42` becomes "record 42".
fn name_resource(word: &str) -> String {
    word.replacen('/', " ", 1)
}

/// The changed fields of a user, if they are few.
fn fields(detail: &str) -> String {
    let names = detail.split(", ").filter_map(|field| match field {
        "name" => Some("username"),
        "email" => Some("email address"),
        "first_name" => Some("first name"),
        "last_name" => Some("last name"),
        "mfa_required" => Some("MFA requirement"),
        "email_verified" if field == detail => Some("email verification status"),
        _ => None,
    });
    let names: Vec<&str> = names.collect();
    if (1..=2).contains(&names.len()) { names.join(" and ") } else { "profile".to_owned() }
}

/// The subject of changed settings, if all have the same.
fn topic(action: &str, changes: &Changes) -> Option<&'static str> {
    const TOPICS: [(&str, &str); 12] = [
        ("second_factor", "MFA settings"),
        ("remember_days", "MFA settings"),
        ("passkeys_enable_mfa", "MFA settings"),
        ("mfa_for_resource_roles", "MFA settings"),
        ("session_lifetime_s", "session settings"),
        ("keep_signed_in_days", "session settings"),
        ("lockout.", "lockout settings"),
        ("passwords", "password policy"),
        ("retention.", "retention of the audit log"),
        ("registration", "registration settings"),
        ("brand.", "branding"),
        ("language", "default language"),
    ];
    let of =
        |change: &str| TOPICS.iter().find(|(prefix, _)| change.starts_with(prefix)).map(|(_, topic)| *topic);
    let mut topics = changes.changes.iter().map(|change| of(&change.field));
    let first = topics.next()??;
    // In the OIDC settings, `registration` is about applications.
    let is_about_clients = action == "openid-settings.update" && first == "registration settings";
    (!is_about_clients && topics.all(|topic| topic == Some(first))).then_some(first)
}
