//! Adds authenticator apps and recovery codes for their owners.

use conclave_cluster::state::View;
use serde_json::Value;

use super::{Flow, Mailed, person};
use crate::app::links::label;
use crate::app::tokens::Tokens;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::mail_link::LinkName;
use crate::auth::passkey::PasskeyUserHandle;
use crate::auth::recovery_code::CodeSet;
use crate::auth::{qr_code, totp};
use crate::domain::factor::{self, FactorCommand, FactorKind, RecoveryCodes, TotpSecret};
use crate::domain::federation::Denial;
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::mail::ItemId;
use crate::domain::mail::link::{self, LinkCommand, Purpose};
use crate::domain::openid::{self, settings};
use crate::domain::session::{NewKind, Proof};
use crate::domain::sign_in::{self, Kind};
use crate::domain::user::{self, User};
use crate::domain::{AccountId, Action, FactorId, Label, Noun, Rejection, UserId, level};
use crate::replica::Consistency;
use crate::secret::Secret;

/// A new authenticator app. Its owner sees these values once.
#[derive(Debug)]
pub struct NewTotp {
    pub id: FactorId,
    /// The secret in base32, for typing.
    pub secret: Secret<String>,
    /// The secret as a URI, for apps on the same device.
    pub uri: Secret<String>,
    /// The URI as a QR code, an SVG image.
    pub qr: Secret<String>,
}

/// The next step for a user who needs a second factor to sign in, and has none.
#[derive(Debug)]
pub enum Enrolment {
    /// The code from a mail that was just sent.
    MailCode,
    /// A new factor: a code of this authenticator app, which is not stored yet, or a passkey.
    Factor(Option<NewTotp>),
}

impl App {
    /// Adds an authenticator app. It is inactive until its first code is confirmed.
    ///
    /// # Errors
    /// [`Failure::SignInAgain`] in an older session, if the user's sign-ins need no second factor yet; [`Failure::Rejected`] if
    /// a rule refuses the app.
    pub async fn add_totp(
        &self,
        caller: &Caller,
        label: Label,
        request: &Request,
    ) -> Result<(NewTotp, Done), Failure> {
        let (account, user) = (caller.account(), person(caller)?);
        let view = self.rows_for(request).await?;
        self.must_be_fresh(&view, caller)?;
        let mut mint = self.mint(request)?;
        let (id, secret) = (FactorId::new(mint.uuid()?), mint.totp_secret()?);
        let new = NewTotp::of(&view, account, caller.name(), id, &secret)?;
        let command = FactorCommand::AddTotp { user, factor: id, label, secret };
        let command = caller.command(request, Vec::new(), Action::Factor(command));
        Ok((new, self.execute(&command, request).await?))
    }

    /// The unconfirmed app that the caller's own session has added, with its name. No other session gets to see its key.
    pub fn waiting_totp(&self, view: &View, caller: &Caller) -> Result<Option<(NewTotp, Label)>, Failure> {
        let account = caller.account();
        let Some(added) = factor::added_in(view, account, person(caller)?, caller.session())? else {
            return Ok(None);
        };
        let FactorKind::Totp(app) = &added.kind else { return Ok(None) };
        if app.confirm_until.is_none_or(|until| until <= self.now(view)) {
            return Ok(None);
        }
        Ok(Some((NewTotp::of(view, account, caller.name(), added.id, &app.secret)?, added.label)))
    }

    /// Emails the code that the caller needs to change factors.
    ///
    /// # Errors
    /// [`Rejection::LimitReached`] for too many emails; [`Rejection::NoMail`].
    pub async fn ask_step_up_code(
        &self,
        caller: &Caller,
        user: UserId,
        language: &str,
        request: &Request,
    ) -> Result<(), Failure> {
        let (view, language) = (self.rows_for(request).await?, label(Some(language))?);
        let command = if level::of(&view)? >= level::STEP_UP {
            LinkCommand::AskStepUpCode { user, language }
        } else {
            let email = user::find(&view, caller.account(), user)?.and_then(|row| row.value.email);
            LinkCommand::AskAddress { user, email: email.ok_or(Rejection::NoMail)?, language }
        };
        self.execute(&caller.command(request, Vec::new(), Action::Link(command)), request).await.map(drop)
    }

    /// Confirms the first code of a new authenticator app, and gives it the `name`. From then on, sign-ins ask for its codes.
    ///
    /// # Errors
    /// [`Failure::WrongCode`]; [`Failure::Rejected`] if a rule refuses the app.
    pub async fn confirm_totp(
        &self,
        caller: &Caller,
        factor: FactorId,
        code: &str,
        name: Option<Label>,
        request: &Request,
    ) -> Result<Done, Failure> {
        let user = person(caller)?;
        let view = self.rows_for(request).await?;
        let found = factor::find(&view, caller.account(), user, factor)?;
        let Some(FactorKind::Totp(app)) = found.map(|factor| factor.kind) else {
            return Err(Rejection::NotFound(Noun::Factor).into());
        };
        // An active app stays as it is for any code, so that the response does not help to guess codes.
        let step = match app.confirm_until {
            None => Some(app.last_step),
            Some(_) => totp::step_of(&app.secret, code, self.cluster.wall_time()),
        };
        let step = step.ok_or(Failure::WrongCode)?;
        let mut action = Action::Factor(FactorCommand::ConfirmTotp { user, factor, step });
        // The notice of the new app has its name, so the name comes first.
        if let Some(label) = name.filter(|_| app.confirm_until.is_some()) {
            action = Action::Transaction(vec![
                Action::Factor(FactorCommand::Rename { user, factor, label }),
                action,
            ]);
        }
        self.execute(&caller.command(request, Vec::new(), action), request).await
    }

    /// Creates new recovery codes, and invalidates the earlier ones.
    ///
    /// # Errors
    /// [`Failure::Rejected`] if a rule refuses the codes.
    pub async fn new_recovery_codes(
        &self,
        caller: &Caller,
        request: &Request,
    ) -> Result<(Vec<Secret<String>>, Done), Failure> {
        let (account, user) = (caller.account(), person(caller)?);
        let (key, id) = (self.sealing_key()?, FactorId::new(self.draw_id(request)?));
        let action = Action::Factor(FactorCommand::NewRecoveryCodes { user, factor: id });
        let done = self.execute(&caller.command(request, Vec::new(), action), request).await?;
        let set = CodeSet { account, user, id };
        Ok(((0..RecoveryCodes::COUNT).map(|number| set.shown(key, number)).collect(), done))
    }

    /// The next step for a user who needs a second factor and has none: to add one or, before that, to enter the code from a
    /// mail. Also returns the sealed sign-in that continues with the answer.
    ///
    /// The key of the app is the same whenever one sign-in gets here. A reload of the first step opens another sign-in, so `form`
    /// identifies that step: a random value that only its browser knows.
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] if the user must sign in from the start, or has a second factor by now.
    /// [`Rejection::AddressChanged`]; [`Rejection::LimitReached`] for too many mails.
    pub async fn enrol(
        &self,
        account: AccountId,
        flow: &str,
        language: Option<&str>,
        form: Option<&str>,
        request: &Request,
    ) -> Result<(Enrolment, String), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let user = without_factor(&view, account, &flow)?;
        let takes_code = flow.takes_mail_code(&view, account, &user, request, self.now(&view))?;
        if takes_code && flow.mail.is_none_or(|mail| !mail.is_typed) {
            let command = LinkCommand::AskFactorCode { user: user.id, language: label(language)? };
            let done = self.execute_anonymously(account, command, request).await?;
            // A mail is identified by the command that has written it.
            let link = ItemId { revision: done.revision, number: 0 };
            let flow = Flow { mail: Some(Mailed { link, is_typed: false }), ..flow };
            return Ok((Enrolment::MailCode, self.seal_flow(account, &flow)?));
        }
        let (mut app, mut new_totp) = (None, None);
        if sign_in::allows(&view, account, Kind::Totp)? {
            let (session, whose) = (flow.session.to_string(), format!("{} {}", user.id, flow.epoch));
            let sign_in = form.filter(|_| flow.mail.is_none()).unwrap_or(&session);
            let mut mint =
                self.mint(&request.clone().keyed(account.as_str(), &whose, sign_in, "first factor", &[]))?;
            let (id, secret) = (FactorId::new(mint.uuid()?), mint.totp_secret()?);
            app = Some(NewTotp::of(&view, account, &user.login(), id, &secret)?);
            new_totp = Some((id, secret));
        }
        Ok((Enrolment::Factor(app), self.seal_flow(account, &Flow { new_totp, ..flow })?))
    }

    /// Checks the code from the mail that [`App::enrol`] has sent, and returns the sealed sign-in that continues after it.
    ///
    /// # Errors
    /// [`Rejection::BadCredentials`] for a wrong code, and for every code after too many wrong ones;
    /// [`Rejection::Unauthenticated`] if the user must sign in from the start.
    pub async fn take_mail_code(
        &self,
        account: AccountId,
        flow: &str,
        code: &str,
        request: &Request,
    ) -> Result<String, Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let link = flow.mail.ok_or(Rejection::Unauthenticated)?.link;
        let user = without_factor(&view, account, &flow)?;
        let taken = self.check_mail_code(&view, account, (&user, link), code, request).await;
        self.admit_wrong(&view, account, &flow, &taken, request).await?;
        taken?;
        self.seal_flow(account, &Flow { mail: Some(Mailed { link, is_typed: true }), ..flow })
    }

    /// Counts a wrong code before the client learns that it is wrong. The log checks the mail again when the factor is added,
    /// so many guesses at the same time gain nothing.
    async fn check_mail_code(
        &self,
        view: &View,
        account: AccountId,
        (user, link): (&User, ItemId),
        code: &str,
        request: &Request,
    ) -> Result<(), Failure> {
        let (now, name) = (self.now(view), LinkName { purpose: Purpose::SignIn, user: user.id, link });
        if !name.has_code(self.sealing_key()?, account, code) {
            let refused = RefusedSignIn::new(Some(user.id), &user.login(), Why::WrongMailCode(link));
            return Err(self.refuse(view, Some(account), refused, request).await);
        }
        let issued = link::find_valid(view, account, user.id, name.purpose, link, now)?;
        let is_good = issued.is_some_and(|issued| issued.takes_codes(now));
        if is_good { Ok(()) } else { Err(Rejection::BadCredentials.into()) }
    }

    /// Finishes a sign-in with the first code of the app that [`App::enrol`] has drawn, and stores the app for the user under
    /// that label.
    ///
    /// # Errors
    /// [`Failure::WrongCode`]; [`Rejection::Unauthenticated`] if the user must sign in from the start.
    pub async fn sign_in_by_enrolling(
        &self,
        account: AccountId,
        flow: &str,
        code: &str,
        label: Label,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let (factor, secret) = flow.new_totp.clone().ok_or(Rejection::Unauthenticated)?;
        let step = totp::step_of(&secret, code, self.cluster.wall_time()).ok_or(Failure::WrongCode)?;
        let proof = flow.proof_of_new(factor, label, NewKind::Totp { secret, step });
        self.finish_with_new(&view, account, &flow, proof, request).await
    }

    /// Finishes a sign-in with the passkey that a browser has created for [`App::first_passkey`]. `asked` is the `flow` of that
    /// request.
    ///
    /// # Errors
    /// As [`App::add_passkey`]; [`Rejection::Unauthenticated`] if the user must sign in from the start.
    pub async fn sign_in_by_new_passkey(
        &self,
        account: AccountId,
        flow: &str,
        (asked, credential): (&str, &Value),
        label: Label,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let owner = PasskeyUserHandle { account, user: flow.user };
        let (factor, passkey) = self.made_passkey(&view, owner, asked, credential)?;
        let proof = flow.proof_of_new(factor, label, NewKind::Passkey(passkey));
        self.finish_with_new(&view, account, &flow, proof, request).await
    }

    pub(super) async fn finish_with_new(
        &self,
        view: &View,
        account: AccountId,
        flow: &Flow,
        proof: Proof,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let tokens = self.finish(view, account, flow, proof, request).await;
        self.counts.tried(&tokens);
        match tokens {
            // The user has a factor by now, the code from the mail has expired, or another proof has become necessary.
            Err(Failure::Rejected(
                Rejection::BadCredentials
                | Rejection::AddressUnproven
                | Rejection::ProviderDenied(Denial::ProviderMfaNeeded),
            )) => Err(Rejection::Unauthenticated.into()),
            tokens => tokens,
        }
    }

    /// Without MFA, only a new sign-in may add an app or a phone. With MFA, the log asks for a step-up.
    pub(super) fn must_be_fresh(&self, view: &View, caller: &Caller) -> Result<(), Failure> {
        let is_on = factor::is_on(view, caller.account(), person(caller)?, self.now(view))?;
        if is_on || self.is_new(view, caller)? { Ok(()) } else { Err(Failure::SignInAgain) }
    }

    /// Whether the caller has signed in recently enough to add a factor.
    pub(in crate::app) fn is_new(&self, view: &View, caller: &Caller) -> Result<bool, Failure> {
        Ok(factor::is_new_sign_in(view, caller.account(), caller.session(), self.now(view))?)
    }
}

/// The user of a sign-in, if the user still has no second factor.
pub(in crate::app) fn without_factor(
    view: &View,
    account: AccountId,
    flow: &Flow,
) -> Result<User, Rejection> {
    let user = user::find(view, account, flow.user)?.ok_or(Rejection::Unauthenticated)?.value;
    if factor::has_any(view, account, user.id)? { Err(Rejection::Unauthenticated) } else { Ok(user) }
}

impl NewTotp {
    fn of(
        view: &View,
        account: AccountId,
        login: &str,
        id: FactorId,
        secret: &TotpSecret,
    ) -> Result<Self, Failure> {
        let uri = totp::uri(secret, &issuer(view, account)?, login);
        let qr = qr_code::svg(uri.expose()).ok_or(Failure::Internal("the URI is too long for a QR code"))?;
        Ok(Self { id, secret: totp::shown(secret), uri, qr })
    }
}

/// The issuer name that apps show with the codes of an account: the brand name of the account, or the host of the hosted pages.
/// All accounts share that host, and some apps overwrite an entry with the same names, so the account ID follows it.
fn issuer(view: &View, account: AccountId) -> Result<String, Rejection> {
    if let Some((brand, _)) = settings::brand(view, account)? {
        return Ok(brand.name.to_string());
    }
    let base = openid::base(view)?;
    let host = base.as_ref().and_then(|base| base.address.as_str().split("://").nth(1));
    Ok(format!("{} ({account})", host.unwrap_or("Conclave")))
}
