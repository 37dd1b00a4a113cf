//! SMS: the gateway of an account, the limits on its messages, and the codes in them. Phones as factors are in
//! [`crate::factor`].
//!
//! # Why there is no outbox
//! A user waits for the code, and each message costs money. So a command only permits one message, and the node that proposed
//! it calls the gateway once. A lost message is requested again by the user.

pub mod code;
mod gateway;
mod phone;
pub mod quota;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::authority::{Me, permission};
use crate::rule::{Audited, Callers, Effect, Rule, Spec, UNAUDITED};
use crate::{Context, Principal, Rejection, Reply, Timestamp, UserId, factor, level};
use code::NewCode;

pub use gateway::{DEFAULT_DAILY_LIMIT, Gateway, GatewayError, Protocol, Twilio, find_gateway, last_error};
pub use phone::{PhoneNumber, Prefix};

/// New variants go at the end: the log stores variants by their number.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SmsCommand {
    /// Creates or replaces the gateway of the account.
    SetGateway(Gateway),
    /// Phones remain factors, so their users still need MFA.
    DeleteGateway,
    /// Permits a test message.
    SendTest { message: Uuid, to: PhoneNumber },
    /// Permits a code after the first step of a sign-in: to a phone of the user, or to one that becomes the first factor.
    SendCode { user: UserId, epoch: u64, proven_at: Timestamp, code: NewCode },
    /// Counts a wrong code for a phone that is no factor yet.
    RefuseCode { user: UserId },
    /// Records why the gateway did not accept a message. The reason is audited, so it has no phone number or secret.
    RecordError { reason: String },
    /// Changes no rows. The log remembers the request, from which its retries learn that the gateway accepted the message.
    RecordSent,
}

impl Rule for SmsCommand {
    fn spec(&self) -> Spec {
        match self {
            Self::SetGateway(gateway) => Spec::new(gateway.protocol.level(), Callers::SignedIn),
            Self::DeleteGateway => Spec::new(level::SMS, Callers::SignedIn),
            Self::SendTest { .. } => Spec::new(level::SMS, Callers::SignedIn).standalone(ONE_MESSAGE),
            Self::SendCode { .. } => Spec::new(level::SMS, Callers::Anyone).standalone(ONE_MESSAGE),
            Self::RefuseCode { .. } | Self::RecordSent => {
                Spec::new(level::SMS, Callers::System).standalone(UNAUDITED).unaudited()
            }
            Self::RecordError { .. } => Spec::new(level::SMS, Callers::System),
        }
    }

    /// A gateway sees the codes of all users.
    fn authorize(&self, me: &Me<'_>) -> Result<(), Rejection> {
        me.need(permission::EVERYTHING)
    }

    fn needs_step_up(&self, _: &Context<'_>) -> Result<bool, Rejection> {
        Ok(match self {
            Self::SetGateway(_) | Self::DeleteGateway | Self::SendTest { .. } => true,
            Self::SendCode { .. } | Self::RefuseCode { .. } | Self::RecordError { .. } | Self::RecordSent => {
                false
            }
        })
    }

    fn effects(&self) -> Vec<Effect<'_>> {
        match self {
            Self::SetGateway(_) => vec![Effect::Changes(Audited::SmsGateway)],
            Self::DeleteGateway
            | Self::SendTest { .. }
            | Self::SendCode { .. }
            | Self::RefuseCode { .. }
            | Self::RecordError { .. }
            | Self::RecordSent => vec![],
        }
    }

    fn apply(&self, context: &mut Context<'_>) -> Result<Reply, Rejection> {
        match self {
            Self::SetGateway(gateway) => gateway::set(context, gateway),
            Self::DeleteGateway => Ok(gateway::delete(context)),
            Self::SendTest { message, to } => quota::spend(context, None, to, *message).map(|()| Reply::Done),
            Self::SendCode { user, epoch, proven_at, code } => {
                factor::phones::send_code(context, *user, *epoch, *proven_at, code)
            }
            Self::RefuseCode { user } => code::refuse(context, *user),
            Self::RecordError { reason } => gateway::record_error(context, reason),
            Self::RecordSent => Ok(Reply::Changed(false)),
        }
    }

    fn audit(&self, _: &Reply) -> (&'static str, String) {
        match self {
            Self::SetGateway(gateway) => ("sms-gateway.set", gateway.url.host().to_owned()),
            Self::DeleteGateway => ("sms-gateway.delete", String::new()),
            Self::SendTest { .. } => ("sms-gateway.test", String::new()),
            Self::SendCode { user, .. } => ("sms-code.request", Principal::User(*user).to_string()),
            Self::RefuseCode { .. } | Self::RecordSent => ("", String::new()),
            Self::RecordError { .. } => ("sms-gateway.fail", String::new()),
        }
    }
}

/// For [`Spec::standalone`].
pub(crate) const ONE_MESSAGE: &str = "each SMS is a command of its own";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::session::{Factors, First, Grant, NewRefresh, NewSession, Proof, Second};
    use crate::sign_in::{Kind, SignInSetting};
    use crate::testing::MemoryRows;
    use crate::{AccountId, Action, Actor, Command, FactorId, Lifetime, Origin, SessionId};

    #[test]
    fn only_a_gateway_with_an_api_key_waits_for_the_upgrade() {
        for (key_sid, level) in [(None, level::SMS), (Some("SK1"), level::GUARDS)] {
            let gateway = Gateway {
                protocol: Twilio { account_sid: "AC1", from: "Acme", key_sid }.into(),
                url: crate::webhook::WebhookUrl::parse("https://sms.example.com").unwrap(),
                secret: None,
                prefixes: [].into(),
                daily_limit: 1,
            };
            assert_eq!(Action::Sms(SmsCommand::SetGateway(gateway)).level(), level);
        }
    }

    /// Commands that release 0.3.0 knows must not carry a phone to it.
    #[test]
    fn older_commands_with_sms_wait_for_the_upgrade() {
        let (mut rows, at, id) = (MemoryRows::of_the_first_release(), Timestamp(1), Uuid::from_u128(1));
        let mut apply = |account, action| {
            let (by, origin) = (Actor::System, Origin::default());
            rows.apply(at, &Command { account, by, origin, expect: Vec::new(), action })
        };
        apply(AccountId::CLUSTER, Action::RaiseLevel { to: level::SMS - 1 }).unwrap();
        let allow = |kind| Action::ChangeSignIn(vec![SignInSetting::Kinds([Kind::Totp, kind].into())]);
        let second = Second::Sms { factor: FactorId::new(id), message: id };
        let shown =
            Factors { user: UserId::new(id), epoch: 0, proven_at: at, second, first: First::Password };
        let hour = Lifetime::from_secs(3_600);
        let open = Action::OpenSession(NewSession {
            id: SessionId::new(id),
            proof: Proof::Factors(shown),
            refresh: NewRefresh::None,
            lifetime: hour,
            grant: Grant::native(hour),
        });
        for action in [allow(Kind::Sms), Action::Transaction(vec![allow(Kind::Sms)]), open] {
            assert_eq!(apply(AccountId::DEFAULT, action), Err(Rejection::UnknownCommand));
        }
        assert_ne!(apply(AccountId::DEFAULT, allow(Kind::Passkey)), Err(Rejection::UnknownCommand));
    }
}
