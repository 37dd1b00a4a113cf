//! Pages for new users: people register themselves, if the account allows it, or accept an invitation.

use serde::Deserialize;
use warp::http::StatusCode;
use warp::reply::Response;

use super::authorize::{invalid_request_page, signed_in_as};
use super::factor::{PendingSignIn, ask_factor};
use super::links::{brought_back, expired_link_page};
use super::organizations::invitation::Invited;
use super::organizations::sign_up::{self, Founder};
use super::own_pages::{faults, password_hint, password_policy_of_pages};
use super::pages::{NewUser, OneField, with_script};
use super::passkeys::Elsewhere;
use super::pending::{PendingRequest, pending_request};
use super::providers::by_domain;
use super::sign_in::{complete_sign_in, open_session, refusal};
use super::texts::fill;
use super::visit::{MessagePage, Visit};
use super::{first_passkey, passkeys, redirect, way_back};
use crate::app::accounts::Person;
use crate::app::links::NewPerson;
use crate::app::passwords::WantedPassword;
use crate::app::{Done, Failure, Request};
use crate::auth::password::Password;
use crate::call::Call;
use crate::domain::federation::exclusive;
use crate::domain::settings::{self, Registration};
use crate::domain::user;
use crate::domain::{
    Email, Label, Rejection, UserId, UserName, level, mail, readable, self_service, sign_in,
};
use crate::http::problem::Problem;
use crate::leader::Gate;
use crate::names::given;
use crate::secret::Secret;
use crate::{Answer, Api, typed};

/// The names that the user has typed.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Names {
    pub(super) email: String,
    pub(super) name: String,
    pub(super) first_name: String,
    pub(super) last_name: String,
}

/// The same names, once they are valid.
#[derive(Default)]
pub(super) struct TypedNames {
    pub(super) name: Option<UserName>,
    pub(super) first_name: Option<Label>,
    pub(super) last_name: Option<Label>,
}

#[derive(Deserialize)]
struct Chosen {
    new: Option<Secret<String>>,
}

/// The errors for the fields.
#[derive(Default)]
struct Faults {
    email: Option<String>,
    name: Option<&'static str>,
    first_name: Option<&'static str>,
    last_name: Option<&'static str>,
    password: Vec<String>,
    passkey: Option<String>,
}

/// The target and the hidden fields of a form for a new user.
struct Form {
    action: &'static str,
    hidden: Vec<(&'static str, String)>,
    /// Whether a link in a mail has confirmed the address.
    has_address: bool,
    /// The username that an invitation sets.
    fixed_name: Option<UserName>,
    /// The invitation, if it is an organization's.
    invited: Option<Invited>,
    passkeys: Option<Elsewhere>,
}

/// Whether people can register themselves here.
pub(super) fn is_open(visit: &Visit<'_>) -> Result<bool, Problem> {
    is_open_in(visit.api, &visit.view, visit.account)
}

pub(crate) fn is_open_in(
    api: &Api,
    rows: &dyn crate::domain::Read,
    account: crate::domain::AccountId,
) -> Result<bool, Problem> {
    let is_closed = settings::of(rows, account)?.registration == Registration::Closed;
    Ok(api.app.settings().sign_ups.registration && !is_closed)
}

pub(super) async fn show_registration(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    match pending_request(&mut visit, call.query()?)? {
        Ok(pending) => first_page(&visit, &pending),
        Err(invalid) => invalid_request_page(&visit, &invalid),
    }
}

/// Asks for the e-mail address, and mails an invitation to it. Without mails, asks for everything at once.
fn first_page(visit: &Visit<'_>, pending: &PendingRequest) -> Answer {
    if !is_open(visit)? {
        return redirect(&pending.through(visit, "sign-in"));
    }
    if mail::is_configured(&visit.view)? {
        return address_page(visit, visit.status(), pending, "", None);
    }
    user_page(visit, visit.status(), &Form::of(visit, pending)?, &Names::default(), &Faults::default())
}

fn address_page(
    visit: &Visit<'_>,
    status: StatusCode,
    pending: &PendingRequest,
    typed: &str,
    error: Option<&str>,
) -> Answer {
    let (t, mut hidden) = (visit.texts, pending.hidden());
    hidden.extend(by_domain::local_field(visit.is_local));
    let frame = visit.frame(Some(("registration", &hidden)))?;
    hidden.push(visit.once()?);
    let page = OneField {
        frame,
        title: t.register,
        text: &domains(visit)?,
        action: "registration",
        hidden: &hidden,
        field: "email",
        keyboard: "email",
        autocomplete: "email",
        label: t.email,
        typed,
        error,
        button: t.send_link,
        again: None,
        back: pending.through(visit, "sign-in"),
    };
    visit.show(status, &page)
}

/// The domains whose addresses may register, as a sentence; empty if all may.
fn domains(visit: &Visit<'_>) -> Result<String, Problem> {
    let policy = sign_in::of(&visit.view, visit.account)?;
    let domains: Vec<String> = policy.domains.iter().map(|domain| readable(domain.as_str())).collect();
    let sentence = || fill(visit.texts.register_at, &[("domains", &domains.join(", "))]);
    let takes_all = domains.is_empty() || domains.iter().any(|domain| domain == sign_in::ANY_DOMAIN);
    Ok(if takes_all { String::new() } else { sentence() })
}

fn user_page(visit: &Visit<'_>, status: StatusCode, form: &Form, names: &Names, wrong: &Faults) -> Answer {
    let page = NewUser {
        frame: visit.frame(Some((form.action, &form.hidden)))?,
        domains: if form.has_address {
            form.invited.as_ref().map_or_default(|one| one.title(visit))
        } else {
            domains(visit)?
        },
        action: form.action,
        hidden: &form.hidden,
        typed: names,
        has_address: form.has_address,
        fixed_name: form.fixed_name.as_ref().map(UserName::as_str),
        // A form from before the setting changed keeps the field, with its error.
        asks_name: self_service::of(&visit.view, visit.account)?.changes_names || !names.name.is_empty(),
        is_routed: !form.has_address && !visit.is_local && by_domain::is_used(visit)?,
        email_error: wrong.email.as_deref(),
        name_error: wrong.name,
        first_name_error: wrong.first_name,
        last_name_error: wrong.last_name,
        hint: password_hint(visit)?,
        faults: &wrong.password,
        passkeys: form.passkeys.as_ref(),
        passkey_error: wrong.passkey.as_deref(),
    };
    visit.show(status, &page).map(with_script)
}

pub(super) async fn register(api: &Api, call: &Call, account: &str) -> Answer {
    let mut visit = Visit::new(api, call, account).await?;
    let pending = match pending_request(&mut visit, call.form_with_resources()?.0)? {
        Ok(pending) => pending,
        Err(invalid) => return invalid_request_page(&visit, &invalid),
    };
    if visit.is_foreign {
        return first_page(&visit, &pending);
    }
    // It may have closed while the form was open.
    if !is_open(&visit)? {
        let (t, on) = (visit.texts, pending.through(&visit, "sign-in"));
        let page =
            MessagePage { title: t.registration_closed, text: t.if_invited, on: Some((&on, t.sign_in)) };
        return visit.message_page(StatusCode::FORBIDDEN, page);
    }
    let (names, _): (Names, _) = call.form_with_resources()?;
    if let Some(response) = by_domain::route(&visit, &pending, &names.email)? {
        return Ok(response);
    }

    let email = address(&visit, &names.email)?;
    if !mail::is_configured(&visit.view)? {
        return register_at_once(visit, pending, &names, email).await;
    }
    let email = match email {
        Ok(email) => email,
        Err(error) => {
            let status = StatusCode::UNPROCESSABLE_ENTITY;
            return address_page(&visit, status, &pending, &names.email, Some(&error));
        }
    };
    let (t, request) = (visit.texts, visit.request()?);
    let text = visit.fill(t.link_sent, &[("email", email.as_str())]);
    let sent = api.app.ask_registration(visit.account, email, Some(t.tag), Gate::Register, &request).await;
    if let Err(failure) = sent {
        let refusal = refusal(&visit, &failure).ok_or(failure)?;
        let page = address_page(&visit, refusal.status, &pending, &names.email, Some(&refusal.text));
        return refusal.shown_on(page);
    }
    let on = pending.through(&visit, "sign-in");
    let message = MessagePage { title: t.check_mail, text: &text, on: Some((&on, t.sign_in)) };
    way_back::remember(&visit, &pending, visit.message_page(StatusCode::OK, message))
}

/// An address that may register, or the error for it.
fn address(visit: &Visit<'_>, typed: &str) -> Result<Result<Email, String>, Problem> {
    let Ok(email) = typed::recipient(&visit.view, typed) else {
        return Ok(Err(visit.texts.bad_email.to_owned()));
    };
    if !exclusive::allows_registration(&visit.view, visit.account, &email)? {
        return Ok(Err(format!("{} {}", visit.texts.provider_refused, visit.texts.if_invited)));
    }

    let may_register = sign_in::of(&visit.view, visit.account)?.takes_domain_of(email.as_str());
    Ok(if may_register { Ok(email) } else { Err(format!("{} {}", domains(visit)?, visit.texts.if_invited)) })
}

async fn register_at_once(
    visit: Visit<'_>,
    pending: PendingRequest,
    names: &Names,
    email: Result<Email, String>,
) -> Answer {
    let form = Form::of(&visit, &pending)?;
    let (email, person) = match (email, read(&visit, names)?) {
        (Ok(email), Ok(person)) => (email, person),
        (email, person) => {
            let wrong = Faults { email: email.err(), ..person.err().unwrap_or_default() };
            return user_page(&visit, StatusCode::UNPROCESSABLE_ENTITY, &form, names, &wrong);
        }
    };
    let NewPerson { name, first_name, last_name, password } = person;
    let chosen = password.password.clone();
    let person = Person { name, email: Some(email), first_name, last_name, password };
    let request = visit.request()?;
    match visit.api.app.register(visit.account, person, &request).await {
        Ok((id, done)) => welcome(visit, pending, id, &done, chosen).await,
        Err(failure) => refuse(&visit, &form, names, failure),
    }
}

/// Creates a user who was invited, or who has requested the link.
pub(super) async fn accept(
    visit: Visit<'_>,
    pending: PendingRequest,
    token: &str,
    request: &Request,
) -> Answer {
    let (names, _): (Names, _) = visit.call.form_with_resources()?;
    let form = Form::by_link(&visit, token)?;
    let again = |wrong| user_page(&visit, StatusCode::UNPROCESSABLE_ENTITY, &form, &names, &wrong);

    let failure = if let Some(passkey) = passkeys::answer(visit.call)? {
        let typed = match read_names(&visit, &names)? {
            Ok(typed) => typed,
            Err(wrong) => return again(wrong),
        };
        match first_passkey::join(&visit, token, typed, passkey, request).await {
            Ok(joined) => return Box::pin(first_passkey::welcome(visit, pending, &joined, request)).await,
            Err(failure) => failure,
        }
    } else {
        let person = match read(&visit, &names)? {
            Ok(person) => person,
            Err(wrong) => return again(wrong),
        };
        let chosen = person.password.password.clone();
        match visit.api.app.accept_invitation(visit.account, token, person, request).await {
            Ok((id, done)) => return welcome(visit, pending, id, &done, chosen).await,
            Err(failure) => failure,
        }
    };

    // With an invalid `email`, the account has stopped accepting the domain.
    let is_over =
        matches!(failure, Failure::Rejected(Rejection::LinkExpired | Rejection::RegistrationClosed))
            || matches!(&failure, Failure::Rejected(Rejection::Invalid { field, .. }) if field == "email");
    if is_over {
        expired_link_page(&visit, &pending, token)
    } else if failure == Failure::Rejected(Rejection::EmailTaken) {
        address_taken_page(&visit, &pending)
    } else {
        refuse(&visit, &form, &names, failure)
    }
}

/// The form for the owner of this address, unless a provider can accept the invitation.
pub(super) fn invitation_page(
    visit: &Visit<'_>,
    pending: &PendingRequest,
    token: &str,
    email: &Email,
) -> Answer {
    let form = Form::by_link(visit, token)?;
    let organization = form.invited.as_ref().map(|one| one.invitation.organization);
    if let Some(response) = by_domain::offer_to_invited(visit, pending, (email, organization), &form.hidden)?
    {
        return Ok(response);
    }

    let names = Names { email: readable(email.as_str()), ..Names::default() };
    user_page(visit, visit.status(), &form, &names, &Faults::default())
}

/// The page of an invitation whose address belongs to a user. The holder of the link may know that: it is their address.
pub(super) fn address_taken_page(visit: &Visit<'_>, pending: &PendingRequest) -> Answer {
    let t = visit.texts;
    let on = pending.through(visit, "sign-in");
    visit.message_page(
        StatusCode::CONFLICT,
        MessagePage { title: t.sign_in, text: t.has_account, on: Some((&on, t.sign_in)) },
    )
}

/// The typed data except the address, or the errors for them.
fn read(visit: &Visit<'_>, names: &Names) -> Result<Result<NewPerson, Faults>, Problem> {
    let (Chosen { new }, _) = visit.call.form_with_resources()?;
    let policy = password_policy_of_pages(visit)?;
    let password = new.and_then(|new| WantedPassword::parse(new, policy).ok());

    Ok(match (read_names(visit, names)?, password) {
        (Ok(TypedNames { name, first_name, last_name }), Some(password)) => {
            Ok(NewPerson { name, first_name, last_name, password })
        }
        (Err(wrong), Some(_)) => Err(wrong),
        (typed, None) => Err(Faults {
            password: vec![visit.texts.enter_password.to_owned()],
            ..typed.err().unwrap_or_default()
        }),
    })
}

fn read_names(visit: &Visit<'_>, names: &Names) -> Result<Result<TypedNames, Faults>, Problem> {
    let t = visit.texts;
    let name = given(Some(&names.name), UserName::parse).map_err(|_| t.bad_name);
    let may_choose = self_service::of(&visit.view, visit.account)?.changes_names;
    let name = if may_choose || name == Ok(None) { name } else { Err(t.administrator_only) };
    let [first_name, last_name] =
        [&names.first_name, &names.last_name].map(|text| given(Some(text), Label::parse));

    Ok(match (name, first_name, last_name) {
        (Ok(name), Ok(first_name), Ok(last_name)) => Ok(TypedNames { name, first_name, last_name }),
        (name, first_name, last_name) => Err(Faults {
            name: name.err(),
            first_name: first_name.is_err().then_some(t.bad_text),
            last_name: last_name.is_err().then_some(t.bad_text),
            ..Faults::default()
        }),
    })
}

/// Shows beside the fields why no user was created.
fn refuse(visit: &Visit<'_>, form: &Form, names: &Names, failure: Failure) -> Answer {
    let (t, mut status) = (visit.texts, StatusCode::UNPROCESSABLE_ENTITY);
    let mut wrong = Faults::default();
    if failure == Failure::Rejected(Rejection::EmailTaken) {
        wrong.email = Some(t.taken.to_owned());
    } else if failure == Failure::Rejected(Rejection::NameTaken) {
        wrong.name = Some(t.taken);
    } else if let Failure::WeakPassword(breaches) = &failure {
        wrong.password = faults(t, breaches);
    } else if let Failure::DeniedByHook(_) | Failure::HookFailed = failure
        && !form.has_address
    {
        let refusal = refusal(visit, &failure).ok_or(failure)?;
        (status, wrong.email) = (refusal.status, Some(refusal.text));
    } else if let Failure::DeniedByHook(_) = failure {
        let refusal = refusal(visit, &failure).ok_or(failure)?;
        return visit
            .message_page(refusal.status, MessagePage { title: t.register, text: &refusal.text, on: None });
    } else if form.invited.is_some() && matches!(failure, Failure::Rejected(Rejection::LimitReached { .. })) {
        let message = MessagePage { title: t.went_wrong, text: t.organization_full, on: None };
        return visit.message_page(StatusCode::CONFLICT, message);
    } else if passkeys::answer(visit.call)?.is_some() {
        let refusal = first_passkey::explain(visit, &failure).ok_or(failure)?;
        (status, wrong.passkey) = (refusal.status, Some(refusal.text));
    } else {
        let refusal = refusal(visit, &failure).ok_or(failure)?;
        (status, wrong.password) = (refusal.status, vec![refusal.text]);
    }
    user_page(visit, status, form, names, &wrong)
}

/// Signs the new user in, or says that an administrator must approve the user first.
pub(super) async fn welcome(
    visit: Visit<'_>,
    pending: PendingRequest,
    id: UserId,
    done: &Done,
    password: Password,
) -> Answer {
    if let Some(page) = explain_if_waiting(&visit, done, id)? {
        return Ok(page);
    }

    let login = user::find(&done.view, visit.account, id)?.map_or_default(|row| row.value.login());
    let signed_in = open_session(&visit, &pending, &login, password, false).await;
    match signed_in {
        Ok(tokens) => complete_sign_in(visit, tokens, false, |visit| resume(visit, pending)).await,
        Err(Failure::FactorNeeded(challenge)) => {
            let sign_in = PendingSignIn {
                flow: &challenge.flow,
                login: &login,
                keep_signed_in: false,
                is_change: false,
            };
            ask_factor(&visit, &pending, sign_in, &challenge).await
        }
        Err(_) => not_signed_in_page(&visit, &pending),
    }
}

/// The page for a new user whom an administrator must approve first.
pub(super) fn explain_if_waiting(
    visit: &Visit<'_>,
    done: &Done,
    id: UserId,
) -> Result<Option<Response>, Problem> {
    if user::find(&done.view, visit.account, id)?.is_some_and(|row| row.value.is_active()) {
        return Ok(None);
    }
    let message = MessagePage { title: visit.texts.registered, text: &approval_hint(visit)?, on: None };
    visit.message_page(StatusCode::OK, message).map(Some)
}

pub(super) fn not_signed_in_page(visit: &Visit<'_>, pending: &PendingRequest) -> Answer {
    let (t, on) = (visit.texts, pending.through(visit, "sign-in"));
    visit.message_page(
        StatusCode::OK,
        MessagePage { title: t.registered, text: t.not_signed_in, on: Some((&on, t.sign_in)) },
    )
}

/// Says that a user awaits approval, and how they will hear of it.
pub(super) fn approval_hint(visit: &Visit<'_>) -> Result<String, Problem> {
    let t = visit.texts;
    let sends_email = mail::is_configured(&visit.view)? && level::of(&visit.view)? >= level::INVITATIONS;
    Ok(if sends_email {
        format!("{} {}", t.wait_for_approval, t.approval_by_email)
    } else {
        t.wait_for_approval.to_owned()
    })
}

/// Whether the user with this login awaits approval. Only a person who has entered the right password may learn that.
pub(super) fn awaits_approval(visit: &Visit<'_>, login: &str) -> Result<bool, Problem> {
    let (rows, account) = (&visit.view, visit.account);
    let Some(id) = user::find_by_login(rows, account, login)? else { return Ok(false) };
    let Some(found) = user::find(rows, account, id)? else { return Ok(false) };
    Ok(mail::approval::is_pending(rows, account, &found.value)?)
}

/// Continues the request. A browser that has none gets a link to the application.
pub(super) fn resume(visit: &Visit<'_>, mut pending: PendingRequest) -> Answer {
    if let PendingRequest::Application(waiting) = &mut pending {
        waiting.authorization.organization.is_sign_up = true;
    }
    let (PendingRequest::Return(_), Some(browser)) = (&pending, &visit.browser) else {
        return pending.resume(visit);
    };
    if Founder::find(visit, &pending)?.is_some() {
        return redirect(&pending.through(visit, sign_up::PAGE));
    }

    let text = signed_in_as(visit, browser)?;
    visit.message_page(StatusCode::OK, MessagePage { title: visit.texts.registered, text: &text, on: None })
}

impl Form {
    /// Has a random field, so that a form that is sent twice creates one user.
    fn of(visit: &Visit<'_>, pending: &PendingRequest) -> Result<Self, Problem> {
        let local = by_domain::local_field(visit.is_local);
        let hidden = pending.hidden().into_iter().chain(local).chain([visit.once()?]).collect();
        Ok(Self {
            action: "registration",
            hidden,
            has_address: false,
            fixed_name: None,
            invited: None,
            passkeys: None,
        })
    }

    fn by_link(visit: &Visit<'_>, token: &str) -> Result<Self, Problem> {
        let mut hidden = brought_back(visit, token, "invitation");
        hidden.extend(by_domain::local_field(visit.is_local));
        let fixed_name = visit.api.app.invited_name(&visit.view, visit.account, token)?;
        Ok(Self {
            action: "link",
            hidden,
            has_address: true,
            fixed_name,
            invited: Invited::find(visit, token)?,
            passkeys: first_passkey::offer(visit, token)?,
        })
    }
}
