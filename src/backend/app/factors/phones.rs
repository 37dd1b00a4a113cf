//! Sends and checks codes by SMS: to add a phone, and in the second step of a sign-in.

use std::sync::Arc;

use conclave_cluster::state::View;
use uuid::Uuid;

use super::{Flow, person, without_factor};
use crate::app::mail::sms_text;
use crate::app::openid::assurance::Assurance;
use crate::app::sign_in::REFUSAL;
use crate::app::sms::Message;
use crate::app::tokens::Tokens;
use crate::app::{App, Caller, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::sms_code;
use crate::domain::factor::{self, FactorCommand};
use crate::domain::openid::{self, settings};
use crate::domain::session::NewKind;
use crate::domain::sms::code::{self, NewCode};
use crate::domain::sms::{PhoneNumber, SmsCommand};
use crate::domain::{AccountId, Action, Actor, Command, FactorId, Label, Noun, Rejection, UserId, language};
use crate::replica::Consistency;
use crate::secret::Secret;

/// Where the code of a sign-in goes.
#[derive(Debug)]
pub enum Recipient {
    /// This phone of the user, or the newest one.
    Factor(Option<FactorId>),
    /// The number that becomes the first factor of a user who must have one.
    New(PhoneNumber),
}

impl App {
    /// Rejects a caller who must prove more before adding a phone, so that a page can ask for that before the number.
    pub async fn check_may_add_phone(&self, caller: &Caller, request: &Request) -> Result<(), Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        self.must_be_fresh(&view, caller)?;

        let account = caller.account();
        let user = person(caller)?;
        let now = self.now(&view);
        factor::check_own_change(&view, account, user, caller.session(), now)?;
        Ok(factor::check_policies(
            &view,
            account,
            (user, caller.session()),
            request.address,
            Assurance::TwoFactors,
            now,
        )?)
    }

    /// Adds a phone, and sends the code that confirms it. Fails as [`App::add_totp`], or because no SMS is sent.
    pub async fn add_phone(
        self: &Arc<Self>,
        caller: &Caller,
        number: PhoneNumber,
        label: Label,
        language: Option<&str>,
        request: &Request,
    ) -> Result<(FactorId, Done), Failure> {
        let (view, user) = (self.rows_for(request).await?, person(caller)?);
        self.must_be_fresh(&view, caller)?;
        let id = FactorId::new(self.draw_id(request)?);
        let (code, message) = self.new_sms_code(&view, (caller.account(), user), (id, number), language)?;
        let command = caller.command(
            request,
            Vec::new(),
            Action::Factor(FactorCommand::AddPhone { user, label, code }),
        );
        Ok((id, self.send_sms(command, message, request).await?))
    }

    /// Confirms a new phone with its code. From then on, sign-ins ask for a second factor.
    pub async fn confirm_phone(
        &self,
        caller: &Caller,
        factor: FactorId,
        typed: &str,
        request: &Request,
    ) -> Result<Done, Failure> {
        let (view, account, user) = (self.rows_for(request).await?, caller.account(), person(caller)?);
        let found = factor::find(&view, account, user, factor)?.ok_or(Rejection::NotFound(Noun::Factor))?;
        // An active phone stays as it is for any code, so that the response does not help to guess the code of a sign-in.
        let message = if found.active_phone().is_some() {
            Uuid::nil()
        } else {
            self.check_first_code(&view, (account, user), Some(factor), typed, request).await?.message
        };
        let action = Action::Factor(FactorCommand::ConfirmPhone { user, factor, message });
        match self.execute(&caller.command(request, Vec::new(), action), request).await {
            Err(Failure::Rejected(Rejection::BadCredentials)) => Err(Failure::WrongCode),
            done => done,
        }
    }

    /// Whether to offer a phone as the first factor in a sign-in. `view` may lack the user, whom a provider has just created.
    pub fn may_add_phone_in(&self, view: &View, account: AccountId, flow: &str) -> Result<bool, Failure> {
        let Some(flow) = self.unseal_flow(account, flow)? else { return Ok(false) };
        Ok(factor::may_add_phone(view, account, flow.user)?)
    }

    /// The phones of the user of a sign-in, the oldest first.
    pub fn phones_in(
        &self,
        view: &View,
        account: AccountId,
        flow: &str,
    ) -> Result<Vec<(FactorId, PhoneNumber)>, Failure> {
        let Some(flow) = self.open_flow(view, account, flow)? else { return Ok(Vec::new()) };
        Ok(phones_of(view, account, flow.user)?)
    }

    /// Sends the code for the second step of a sign-in, and returns the number that gets it.
    ///
    /// # Errors
    /// [`Rejection::Unauthenticated`] if the user must sign in from the start; [`Failure::Locked`] after too many wrong codes.
    pub async fn send_sign_in_sms(
        self: &Arc<Self>,
        account: AccountId,
        flow: &str,
        recipient: Recipient,
        language: Option<&str>,
        request: &Request,
    ) -> Result<(PhoneNumber, Done), Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        let (Flow { user, epoch, proven_at, .. }, now) = (&flow, self.now(&view));
        let phone = match recipient {
            Recipient::Factor(asked) => {
                if let Some(until) = factor::failed_attempts(&view, account, *user)?.locked_until(now) {
                    return Err(Failure::Locked { until });
                }
                let mut phones = phones_of(&view, account, *user)?.into_iter();
                let found = phones.rfind(|(id, _)| asked.is_none_or(|asked| asked == *id));
                found.ok_or_else(|| {
                    Rejection::invalid("factor", "the user has no such factor of the kind `sms`")
                })?
            }
            Recipient::New(number) => {
                let owner = without_factor(&view, account, &flow)?;
                if flow.takes_mail_code(&view, account, &owner, request, now)?
                    && flow.mail.is_none_or(|mail| !mail.is_typed)
                {
                    return Err(Rejection::Unauthenticated.into());
                }
                (FactorId::new(self.draw_id(request)?), number)
            }
        };
        let (code, message) = self.new_sms_code(&view, (account, *user), phone, language)?;
        let action =
            Action::Sms(SmsCommand::SendCode { user: *user, epoch: *epoch, proven_at: *proven_at, code });
        let command = Command {
            account,
            by: Actor::Anonymous,
            origin: request.origin.clone(),
            expect: Vec::new(),
            action,
        };
        Ok((message.to.clone(), self.send_sms(command, message, request).await?))
    }

    /// Finishes a sign-in with the code that went to a [`Recipient::New`], and stores that phone.
    pub async fn sign_in_by_new_phone(
        &self,
        account: AccountId,
        flow: &str,
        typed: &str,
        label: Label,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.rows_for(request).await?;
        let flow = self.open_flow(&view, account, flow)?.ok_or(Rejection::Unauthenticated)?;
        // Otherwise codes for an existing phone could be tried here, past the lockout.
        without_factor(&view, account, &flow)?;
        let code = self.check_first_code(&view, (account, flow.user), None, typed, request).await?;
        let proof = flow.proof_of_new(code.factor, label, NewKind::Sms { message: code.message });
        self.finish_with_new(&view, account, &flow, proof, request).await
    }

    /// Checks the code for a new phone. A wrong one is counted before the client learns that it is wrong.
    async fn check_first_code(
        &self,
        view: &View,
        (account, user): (AccountId, UserId),
        factor: Option<FactorId>,
        typed: &str,
        request: &Request,
    ) -> Result<NewCode, Failure> {
        let valid = code::find_valid(view, account, user, self.now(view))?;
        let code =
            valid.filter(|code| factor.is_none_or(|id| id == code.factor)).ok_or(Failure::WrongCode)?;
        if sms_code::matches(self.sealing_key()?, &code, typed) {
            return Ok(code);
        }
        let action = Action::Sms(SmsCommand::RefuseCode { user });
        self.execute_as_system_for(account, action, &request.attempt(REFUSAL)).await?;
        Err(Failure::WrongCode)
    }

    /// A code, and its message: in the `requested` language, else in that of the user or the account.
    fn new_sms_code(
        &self,
        view: &View,
        (account, user): (AccountId, UserId),
        (factor, to): (FactorId, PhoneNumber),
        requested: Option<&str>,
    ) -> Result<(NewCode, Message), Failure> {
        let (id, digits) = (Mint::random().uuid()?, sms_code::generate()?);
        let hash = sms_code::hash(self.sealing_key()?, id, digits.expose());
        let (own, usual) = (language::of(view, account, user)?, settings::of(view, account)?.language);
        let requested = requested.map(Label::parse).transpose()?;
        let text = sms_text(
            &[requested.as_ref(), own.as_ref(), usual.as_ref()],
            digits.expose(),
            &site(view, account)?,
        );
        let code = NewCode { message: id, factor, to: to.clone(), hash };
        Ok((code, Message { id, user: Some(user), to, text: Secret::new(text) }))
    }
}

fn phones_of(
    view: &View,
    account: AccountId,
    user: UserId,
) -> Result<Vec<(FactorId, PhoneNumber)>, Rejection> {
    let factors = factor::list(view, account, user)?;
    Ok(factors.iter().filter_map(|factor| Some((factor.id, factor.active_phone()?.clone()))).collect())
}

/// The name of the account on its sign-in page.
fn site(view: &View, account: AccountId) -> Result<String, Rejection> {
    if let Some((brand, _)) = settings::brand(view, account)? {
        return Ok(brand.name.to_string());
    }
    let base = openid::base(view)?;
    Ok(base
        .as_ref()
        .and_then(|base| base.address.as_str().split("://").nth(1))
        .unwrap_or("Conclave")
        .to_owned())
}
