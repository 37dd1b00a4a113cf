//! What holds back a person who is not disabled, and the attributes that are not read.

use super::entry::Entry;
use crate::output::Output;
use crate::unread::{Fields, lists};
use crate::{Error, User, date, text, unix};

pub(super) fn needs_factor(entry: &Entry<'_>) -> bool {
    entry.all("ipaUserAuthType").any(|kind| lists("otp radius pkinit passkey idp", kind))
        || entry.has(&["oathTOTPToken", "oathHOTPToken"])
        || entry
            .first(&["userAccountControl"])
            .parse::<i64>()
            .is_ok_and(|flags| flags & SMARTCARD_REQUIRED != 0)
}

/// Call this when the user has the password and the status.
pub(super) fn read(user: &mut User, entry: &Entry<'_>, out: &mut Output<'_>) -> Result<(), Error> {
    let expiry = entry.first(&["krbPasswordExpiration", "passwordExpirationTime"]);
    // 389 Directory Server marks a reset by this date.
    let is_reset = expiry.starts_with("19700101") || text::flag(entry.first(&["pwdReset"])) == Some(true);
    if is_reset || entry.first(&["pwdLastSet"]) == "0" {
        out.revoke_password(user)?;
    } else if user.password.is_some() && date::parse(expiry).is_some_and(|at| at / 1000 <= out.options.now) {
        out.report_restriction(user, "The password has expired at the source")?;
    }

    let days = ["shadowLastChange", "shadowMax", "shadowInactive"].map(|name| entry.first(&[name]));
    // A bind ignores these attributes, so many directories never update them.
    unix::check_password_age(user, days, false, out)?;
    unix::check_shell(user, entry.first(&["loginShell"]), out)?;
    if !["", "0"].contains(&entry.first(&["lockoutTime"])) || entry.first(&["sambaAcctFlags"]).contains('L') {
        out.report_restriction(user, "The user may still be locked out at the source")?;
    }

    for (name, value) in &entry.unread {
        out.count_field(&PERSON, user.position, user.login(), name, value);
    }
    Ok(())
}

const SMARTCARD_REQUIRED: i64 = 0x4_0000;

/// The known ones are the server's own records, and translations of names.
const PERSON: Fields = Fields {
    known: "cn sn givenName displayName changetype structuralObjectClass creatorsName modifiersName modifyTimestamp \
            entryCSN entryDN entryid entryusn parentid subschemaSubentry hasSubordinates distinguishedName name \
            instanceType whenChanged uSN* objectCategory sAMAccountType dSCorePropagationData badPwdCount \
            badPasswordTime lastLogo* logonCount pwdChangedTime pwdFailureTime pwdHistory krbLast* krbExtraData \
            krbLoginFailedCount mepManagedEntry shadowMin shadowWarning",
    defaults: "codePage countryCode shadowFlag",
    protective: "logonHours userWorkstations host authorizedService pwdPolicySubentry accountUnlockTime",
    ..Fields::NONE
};
