//! `/console/{account}/invitations`: invites people by an emailed link. Without an SMTP server, the inviting user passes the links
//! on.

mod list;

use askama::Template;
use conclave_cluster::state::View;
use serde::Deserialize;
use warp::http::StatusCode;

use self::list::Invited;
use super::attribute_rows::AttributeRows;
use super::end_field::{self, EndField, EndTexts};
use super::forms::{Errors, rule};
use super::frame::{Frame, Section, Undo};
use super::page::{Page, page};
use super::signed_in::SIGN_IN_FIRST;
use super::users::{GroupFields, LanguageField, RoleFields};
use crate::api::names::given;
use crate::api::people::{addresses, must_be_free, must_be_new};
use crate::api::{Answer, Route};
use crate::app::{Done, Failure, Request};
use crate::domain::authority::permission;
use crate::domain::hosted::{self, HostedPage, WayBack};
use crate::domain::mail::invitation::profile::{self, Profile};
use crate::domain::mail::invitation::{self, Invitation, MAX_A_DAY, MAX_AT_ONCE, expired};
use crate::domain::mail::link::LinkCommand;
use crate::domain::mail::{self, ItemId};
use crate::domain::openid::{client, launcher};
use crate::domain::{
    Action, Email, GroupId, Label, Noun, Principal, Rejection, RoleName, Timestamp, UserName, level,
    operator, user,
};
use crate::http::problem::Problem;
use crate::http::query::{self, encode};

pub(super) fn routes() -> Vec<Route> {
    vec![
        page!(GET "/console/{account}/invitations", by_handler => invitations),
        page!(POST "/console/{account}/invitations/send", by_handler => send),
        page!(POST "/console/{account}/invitations/again", by_handler => send_again),
        page!(POST "/console/{account}/invitations/withdraw", by_handler => revoke),
    ]
}

#[derive(Template)]
#[template(path = "invitations.html", config = "pages/askama.toml")]
struct Invitations {
    frame: Frame,
    rights: Rights,
    has_mail: bool,
    /// Whether the user is an operator, who can configure the SMTP server.
    is_operator: bool,
    /// The typed addresses, and their error.
    emails: String,
    error: Option<String>,
    /// What a form has done, if it has left somebody out.
    note: Option<String>,
    roles: RoleFields,
    groups: GroupFields,
    language: LanguageField,
    /// The ID and the name of each application, and whether it is selected.
    applications: Vec<(String, String, bool)>,
    /// `None` during a rolling upgrade, until all nodes can store a profile.
    profile: Option<ProfileFields>,
    /// The same for the end date.
    end: Option<EndField>,
    errors: Errors,
    /// The links to pass on, each with its address.
    links: Vec<(String, String)>,
    list: Vec<Invited>,
    next: Option<String>,
}

/// What the signed-in user may do here.
struct Rights {
    may_read_users: bool,
    may_invite: bool,
    /// Whether the user invites only as the manager of a group.
    is_manager: bool,
}

impl Rights {
    fn of(page: &Page<'_>) -> Result<Self, Problem> {
        let may_write = page.holds(permission::WRITE_USERS)?;
        let is_manager = !may_write && page.holds(permission::INVITE_USERS)?;
        Ok(Self {
            may_read_users: page.holds(permission::READ_USERS)?,
            may_invite: may_write || is_manager,
            is_manager,
        })
    }

    /// Rejects a user who may not invite.
    fn of_inviter(page: &Page<'_>) -> Result<Self, Problem> {
        let rights = Self::of(page)?;
        if !rights.is_manager {
            page.require(permission::WRITE_USERS)?;
        }
        Ok(rights)
    }
}

/// The fields for a username and attributes.
struct ProfileFields {
    name: String,
    attributes: AttributeRows,
    may_set_attributes: bool,
}

/// What a list of people is invited with.
#[derive(PartialEq, Eq)]
struct Terms {
    roles: Vec<RoleName>,
    groups: Vec<GroupId>,
    language: Option<Label>,
    profile: Profile,
    end_date: Option<Timestamp>,
    way_back: Option<WayBack>,
}

/// A new invitation.
struct Sent {
    id: ItemId,
    email: Email,
    /// The link, if it is not emailed.
    link: Option<String>,
}

/// The result of inviting a list of people.
#[derive(Default)]
struct Report {
    sent: Vec<Sent>,
    /// The addresses that got too many emails lately.
    skipped: Vec<Email>,
    /// The addresses that were left when a command failed.
    left: Vec<Email>,
    failure: Option<Failure>,
}

#[derive(Deserialize)]
struct Cursor {
    after: Option<String>,
}

/// The number of invitations on a page. All of them can be selected at once.
const PAGE: usize = 50;
/// The maximum number of fields in the form behind "Undo".
const MAX_UNDO: usize = 20;
const MAX_APPLICATIONS: usize = 500;
const END: EndTexts = EndTexts {
    id: end_field::FIELD,
    label: "End date",
    hint: "The users are disabled then, as at the end of a contract.",
};

fn path_of(page: &Page<'_>) -> String {
    format!("/console/{}/invitations", page.account)
}

async fn invitations(page: &Page<'_>) -> Answer {
    let template = Invitations::new(page, page.view, "").await?;
    page.show(&template)
}

impl Invitations {
    /// `text` is a submitted form.
    async fn new(page: &Page<'_>, view: &View, text: &str) -> Result<Self, Problem> {
        let inviter = page.caller.authorize_invitations(page.view)?;
        let rights = Rights::of(page)?;
        let has_all_fields = !rights.is_manager;
        let section = if rights.may_read_users { Section::Users } else { Section::Invitations };

        let (rows, account, now) = (view, page.account, page.now());
        let Cursor { after } = page.call.query()?;
        let after = after.and_then(|after| after.parse().ok());
        let scanned = rows.clone();
        let listing = page.app.scans.run(account, move || {
            let read = |are_expired| {
                invitation::list_by(&scanned, account, (inviter, are_expired), after, PAGE + 1, now)
            };
            let valid = read(false)?;
            read(true).map(|expired| [valid, expired].concat())
        });
        let mut found = listing.await??;
        found.sort_unstable_by_key(|one| one.id);
        let has_more = found.len() > PAGE;
        found.truncate(PAGE);
        let last = found.last().filter(|_| has_more).map(|last| last.id.to_string());

        let groups = GroupFields::new(page, text)?;
        let list = Invited::list(page, view, &found)?;
        let profile = ProfileFields {
            name: query::split_off(text, "name").0.into_iter().next().unwrap_or_default(),
            attributes: AttributeRows::typed(text),
            may_set_attributes: page.holds(permission::ASSIGN_ROLES)?,
        };
        Ok(Self {
            frame: Frame::new(page, section, "Invitations")?,
            rights,
            has_mail: mail::is_configured(rows)?,
            is_operator: operator::rights_in(rows, account, &page.caller.principal(), page.caller.session())?
                .is_some(),
            emails: query::split_off(text, "emails").0.join("\n"),
            error: None,
            note: None,
            roles: RoleFields::new(page, text)?,
            groups,
            language: LanguageField::new(text),
            applications: list_applications(page, text)?,
            profile: (has_all_fields && level::of(rows)? >= level::INVITATION_PROFILES).then_some(profile),
            end: (has_all_fields && level::of(rows)? >= level::INVITATION_END_DATES)
                .then(|| EndField::in_form(text, &END)),
            errors: Errors::default(),
            links: Vec::new(),
            list,
            next: last.map(|last| format!("{}?{}", path_of(page), encode(&[("after", &last)]))),
        })
    }

    /// The typed username and attributes. If they are invalid, keeps the errors and returns `None`.
    fn resolve_profile(
        &mut self,
        page: &Page<'_>,
        emails: &[Email],
        request: &Request,
    ) -> Result<Option<Profile>, Problem> {
        let Some(fields) = &mut self.profile else { return Ok(Some(Profile::default())) };
        let typed = Some(fields.name.trim()).filter(|name| !name.is_empty());
        let name = match given(typed, UserName::parse) {
            Ok(Some(_)) if emails.len() > 1 => {
                Err("A username requires exactly one email address.".to_owned())
            }
            Ok(Some(name)) => match must_be_free(&page.rows_for(&request.step(1)), page.account, &name) {
                Ok(()) => name.check_new().map(|()| Some(name)).map_err(rule),
                Err(Rejection::NameTaken) => Err("Another user has this username.".to_owned()),
                Err(other) => return Err(other.into()),
            },
            other => other.map_err(rule),
        };

        let name = self.errors.check("name", name);
        Ok(name.zip(fields.attributes.resolve()).map(|(name, attributes)| Profile { name, attributes }))
    }
}

/// Whoever may not see all applications can choose among her own.
fn list_applications(page: &Page<'_>, form: &str) -> Result<Vec<(String, String, bool)>, Problem> {
    let mut known = Vec::new();
    if page.holds(permission::READ_CLIENTS)? {
        let clients = client::list(page.view, page.account, None, MAX_APPLICATIONS)?;
        known.extend(clients.into_iter().map(|row| (row.value.id.to_string(), row.value.name.to_string())));
    } else if let Principal::User(user) = page.caller.principal() {
        let tiles = launcher::tiles(page.view, page.account, user)?;
        known.extend(tiles.into_iter().map(|tile| (tile.client.to_string(), tile.name.to_string())));
    }

    let (chosen, _) = query::split_off(form, "application");
    Ok(known.into_iter().map(|(id, name)| (id.clone(), name, chosen.contains(&id))).collect())
}

async fn send(page: &Page<'_>) -> Answer {
    let rights = Rights::of_inviter(page)?;
    let mut template = Invitations::new(page, page.view, page.call.form_text()?).await?;
    let (roles, request) = (template.roles.resolve(page)?, page.request()?);
    let groups = template.groups.resolve(page)?;
    if rights.is_manager && groups.is_empty() && template.groups.picker.is_valid() {
        template.groups.picker.set_error(Some("Select at least one of your groups.".to_owned()));
    }
    let language = template.language.resolve()?;
    let emails = match people(page, &template.emails, &request) {
        Err(problem) if problem.status().is_server_error() => return Err(problem),
        Err(problem) => {
            let mut letters = problem.detail().trim_start_matches("emails: ").chars();
            template.error =
                Some(letters.next().into_iter().flat_map(char::to_uppercase).chain(letters).collect());
            Vec::new()
        }
        Ok(emails) => emails,
    };
    let profile = template.resolve_profile(page, &emails, &request)?;
    let end = template.errors.check(end_field::FIELD, EndField::read(page, &END)?.parse(page));
    let is_valid = template.error.is_none() && template.roles.is_valid() && template.groups.picker.is_valid();
    let Some((profile, end)) = profile.zip(end).filter(|_| is_valid) else {
        return page.invalid(&template);
    };

    let (application, _) = query::split_off(page.call.form_text()?, "application");
    let way_back =
        given(application.first().map(String::as_str), |id| WayBack::to_client(page.view, page.account, id))?;
    let terms = Terms { roles, groups, language, profile, end_date: end.map(|end| end.time), way_back };
    let mut report = Report::default();
    report.invite(page, &emails, &terms, &request).await?;
    report.respond(page, page.call.form_text()?).await
}

/// The typed addresses. None of them may belong to a user, and all must fit into the daily limit: a long list takes several
/// commands, and must not stop halfway.
fn people(page: &Page<'_>, input: &str, request: &Request) -> Result<Vec<Email>, Problem> {
    let rows = page.rows_for(&request.step(1));
    let emails = addresses(&rows, &[input.to_owned()])?;
    if emails.is_empty() {
        return Err(Rejection::invalid("emails", "Enter at least one email address").into());
    }
    must_be_new(&rows, page.account, &emails)?;
    let left = invitation::left_today(&rows, page.account, page.now())?;
    if emails.len() > left {
        let rule = format!(
            "Nobody was invited: the list has {} addresses, and {left} of {MAX_A_DAY} invitations in 24 hours are left. Shorten the \
             list, or try again tomorrow",
            emails.len()
        );
        return Err(Rejection::invalid("emails", &rule).into());
    }
    Ok(emails)
}

impl Report {
    /// Invites people, unless an earlier command has failed.
    async fn invite(
        &mut self,
        page: &Page<'_>,
        emails: &[Email],
        terms: &Terms,
        request: &Request,
    ) -> Result<(), Problem> {
        for (emails, step) in emails.chunks(MAX_AT_ONCE).zip(1..) {
            let command = LinkCommand::invite(
                emails.to_vec(),
                terms.roles.clone(),
                terms.groups.clone(),
                terms.language.clone(),
                terms.profile.clone(),
                terms.end_date,
            );
            let request =
                request.step(step).on_page(HostedPage { language: None, way_back: terms.way_back.clone() });
            let result = match self.failure.take() {
                Some(failure) => Err(failure),
                None => page.submit(&request, Action::Link(command)).await,
            };
            match result {
                Ok(made) => self.add(page, emails, &made)?,
                Err(failure) => {
                    self.failure = Some(failure);
                    self.left.extend_from_slice(emails);
                }
            }
        }
        Ok(())
    }

    fn add(&mut self, page: &Page<'_>, requested: &[Email], made: &Done) -> Result<(), Problem> {
        // The id of an invitation contains the revision of the command that created it.
        let before = ItemId { revision: made.revision.saturating_sub(1), number: u16::MAX };
        let mut new = invitation::list(&made.view, page.account, Some(before), MAX_AT_ONCE, made.at)?;
        new.retain(|one| one.id.revision == made.revision);
        self.skipped
            .extend(requested.iter().filter(|email| new.iter().all(|one| one.email != **email)).cloned());
        for Invitation { id, email, .. } in new {
            let link = page.app.shown_link(&made.view, page.account, id)?;
            self.sent.push(Sent { id, email, link: link.map(|link| link.address.expose().clone()) });
        }
        Ok(())
    }

    /// Shows who was invited, and the links that are not emailed. The submitted `form`, if there is one, keeps the other addresses.
    async fn respond(self, page: &Page<'_>, form: &str) -> Answer {
        let Self { sent, skipped, left, failure } = self;
        let mut text = match sent.as_slice() {
            [] => "Nobody was invited.".to_owned(),
            [one] => format!("{} was invited.", one.email),
            all => format!("{} people were invited.", all.len()),
        };
        let links: Vec<(String, String)> =
            sent.iter().filter_map(|one| Some((one.email.to_string(), one.link.clone()?))).collect();
        let is_whole = skipped.is_empty() && left.is_empty();
        if is_whole && links.is_empty() {
            let undo = (1..=MAX_UNDO).contains(&sent.len()).then(|| Undo {
                action: format!("{}/withdraw", path_of(page)),
                fields: sent.iter().map(|one| ("invitation".to_owned(), one.id.to_string())).collect(),
            });
            return page.done(&path_of(page), &text, undo);
        }
        if !skipped.is_empty() {
            let names: Vec<&str> = skipped.iter().map(Email::as_str).collect();
            let rule =
                "An address gets at most 3 invitations in 15 minutes and 10 in a day: try again later.";
            text = format!("{text} Skipped: {}. {rule}", names.join(", "));
        }
        let mut status = StatusCode::OK;
        if let Some(failure) = failure {
            let problem = page.problem(failure);
            // These pages keep the form, and send it again.
            if sent.is_empty() && (problem.code() == SIGN_IN_FIRST || problem.status().is_server_error()) {
                return Err(problem);
            }
            status = if sent.is_empty() { problem.status() } else { status };
            text = format!(
                "{text} {} not sent. {}",
                if left.len() == 1 { "1 was".to_owned() } else { format!("{} were", left.len()) },
                problem.detail()
            );
        }
        // This node has already applied the invitations.
        let mut template =
            Invitations::new(page, &page.app.cluster.view(), if is_whole { "" } else { form }).await?;
        if !form.is_empty() {
            template.emails = skipped.iter().chain(&left).map(Email::as_str).collect::<Vec<_>>().join("\n");
        }
        (template.links, template.note) = (links, (!is_whole).then_some(text));
        page.render(status, &template)
    }
}

/// The selected invitations that are still listed.
fn chosen(page: &Page<'_>, request: &Request) -> Result<Vec<Invitation>, Problem> {
    let rights = Rights::of_inviter(page)?;
    let (rows, now) = (page.rows_for(&request.step(1)), page.now());
    let mut found = Vec::new();
    for id in query::split_off(page.call.form_text()?, "invitation").0.iter().filter_map(|id| id.parse().ok())
    {
        found.extend(invitation::find(&rows, page.account, id, now)?);
        found.extend(expired::find(&rows, page.account, id, now)?);
    }
    found.retain(|one| !rights.is_manager || one.by == Some(page.caller.principal()));
    Ok(found)
}

async fn send_again(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let chosen = chosen(page, &request)?;
    let mut alike: Vec<(Terms, Vec<Email>)> = Vec::new();
    // People who registered by themselves were not invited, and can request another email.
    for Invitation { id, email, roles, language, .. } in chosen.into_iter().filter(|one| one.by.is_some()) {
        if user::find_by_login(page.view, page.account, email.as_str())?.is_none() {
            let groups = invitation::groups_of(page.view, page.account, id)?;
            let end_date = invitation::end_date_of(page.view, page.account, id)?;
            if end_date.is_some_and(|date| date <= page.now()) {
                let text = format!(
                    "Nothing was sent. The end date of {email} has passed: invite them with a new one."
                );
                return page.done(&path_of(page), &text, None);
            }

            let way_back = hosted::of_link(page.view, page.account, id)?;
            let terms =
                Terms { roles, groups, language, profile: repeatable_profile(page, id)?, end_date, way_back };
            match alike.iter_mut().find(|(known, _)| *known == terms && terms.profile.name.is_none()) {
                Some((_, emails)) => emails.push(email),
                None => alike.push((terms, vec![email])),
            }
        }
    }
    if alike.is_empty() {
        return page.done(
            &path_of(page),
            "Nothing was sent. Select invitations of people who are not users yet.",
            None,
        );
    }
    let mut report = Report::default();
    for ((terms, emails), step) in alike.iter().zip(0..) {
        // The first command has the idempotency key of the form, by which a retry is recognized.
        let request = if step == 0 { request.clone() } else { request.step(1_000 + step) };
        report.invite(page, emails, terms, &request).await?;
    }
    report.respond(page, "").await
}

/// The profile of an invitation, without a username that a user has by now.
fn repeatable_profile(page: &Page<'_>, id: ItemId) -> Result<Profile, Rejection> {
    let stored = profile::of(page.view, page.account, id)?;
    Ok(Profile { name: stored.free_name(page.view, page.account)?.cloned(), ..stored })
}

async fn revoke(page: &Page<'_>) -> Answer {
    let request = page.request()?;
    let chosen = chosen(page, &request)?;
    for (Invitation { id, .. }, step) in chosen.iter().zip(1..) {
        let action = Action::Link(LinkCommand::Uninvite { invitation: *id });
        match page.submit(&request.step(step), action).await {
            // Another request has already ended the invitation.
            Ok(_) | Err(Failure::Rejected(Rejection::NotFound(Noun::Invitation))) => {}
            Err(failure) => return Err(page.problem(failure)),
        }
    }
    let (text, undo) = match chosen.as_slice() {
        [] => ("Nothing was changed. Select invitations first.".to_owned(), None),
        [one] => (format!("The invitation of {} was revoked.", one.email), undo_of_revocation(page, one)),
        all => (format!("{} invitations were revoked.", all.len()), None),
    };
    page.done(&path_of(page), &text, undo)
}

/// The form that repeats a revoked invitation.
fn undo_of_revocation(page: &Page<'_>, invitation: &Invitation) -> Option<Undo> {
    invitation.by?;
    // The form travels in a cookie, which attributes would not fit.
    let profile = repeatable_profile(page, invitation.id).ok().filter(|one| one.attributes.is_empty())?;

    let name = profile.name.iter().map(|name| ("name".to_owned(), name.to_string()));
    let roles = invitation.roles.iter().map(|role| ("roles".to_owned(), role.to_string()));
    let email = ("emails".to_owned(), invitation.email.to_string());
    let language = invitation.language.iter().map(|tag| ("language".to_owned(), tag.to_string()));
    let groups = invitation::groups_of(page.view, page.account, invitation.id).ok()?;
    let groups = groups.iter().map(|group| ("groups".to_owned(), group.to_string()));
    let end_date = invitation::end_date_of(page.view, page.account, invitation.id).ok()?;
    let end = end_field::undo_fields(page, end_date, None);
    let fields: Vec<_> =
        [email].into_iter().chain(name).chain(language).chain(roles).chain(groups).chain(end).collect();
    (fields.len() <= MAX_UNDO).then(|| Undo { action: format!("{}/send", path_of(page)), fields })
}
