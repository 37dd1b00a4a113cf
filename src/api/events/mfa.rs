//! The events of MFA.

use super::{Event, Section};

pub(super) const SECTION: Section = Section { title: "MFA", events: EVENTS };

#[rustfmt::skip]
const EVENTS: &[Event] = &[
    Event::new("device.remember", "Browser remembered", "browser")
        .target("user/ID device/ID")
        .done("{user} chose to skip MFA in a browser"),
    Event::new("device.remove", "Browser forgotten", "browser")
        .target("user/ID device/ID")
        .done("{actor} removed {browsers} of {other} | {actor} removed {browsers}"),
    Event::new("factor.add", "MFA method added", "shield")
        .target("user/ID factor/ID")
        .done("{actor} added {factor} for {other} | {actor} added {factor}"),
    Event::new("factor.confirm", "MFA method confirmed", "shield")
        .target("user/ID factor/ID")
        .done("{user} confirmed {factor}"),
    Event::new("factor.maybe-copied", "Passkey may have been cloned", "shield")
        .target("user/ID factor/ID")
        .failed("A passkey of {user} may have been cloned"),
    Event::new("factor.refuse", "MFA verification failed", "shield")
        .target("user/ID")
        .failed("MFA failed for {user}: wrong code"),
    Event::new("factor.remove", "MFA method removed", "shield")
        .target("user/ID factor/ID")
        .done("{actor} removed {factor} of {other} | {actor} removed {factor}"),
    Event::new("factor.rename", "MFA method renamed", "shield")
        .target("user/ID factor/ID")
        .done("{actor} renamed {factor} of {other} | {actor} renamed {factor}"),
    Event::new("factor.reset", "MFA reset", "shield")
        .target("user/ID")
        .done("{actor} reset the MFA of {other} | {actor} reset their MFA"),
    Event::new("factor.warn", "MFA set up with only a password", "alert")
        .target("user/ID")
        .done("{user} can activate a group, and set up MFA with only a password"),
    Event::new("factor-code.request", "Verification code requested", "shield")
        .target("user/ID")
        .done("{user} requested a verification code by email"),
    Event::new("recovery-codes.create", "Recovery codes created", "shield")
        .target("user/ID factor/ID")
        .done("{actor} created recovery codes for {other} | {actor} created recovery codes"),
    Event::new("sms-code.request", "SMS code requested", "chat")
        .target("user/ID")
        .done("{user} requested a verification code by SMS"),
    Event::new("sms-gateway.delete", "SMS gateway deleted", "chat")
        .done("{actor} deleted the SMS gateway"),
    Event::new("sms-gateway.fail", "SMS not sent", "chat")
        .failed("The SMS gateway did not accept a message"),
    Event::new("sms-gateway.reseal", "SMS gateway secret re-encrypted", "chat")
        .done("{actor} re-encrypted the secret of the SMS gateway"),
    Event::new("sms-gateway.set", "SMS gateway set", "chat")
        .target("HOST")
        .done("{actor} set the SMS gateway: {changes} | {actor} set the SMS gateway")
        .changes(),
    Event::new("sms-gateway.test", "Test SMS requested", "chat")
        .done("{actor} requested a test SMS"),
];
