//! English.

use super::{Texts, Words};

pub(super) static TEXTS: Texts = Texts {
    tag: "en",
    months: [
        "January",
        "February",
        "March",
        "April",
        "May",
        "June",
        "July",
        "August",
        "September",
        "October",
        "November",
        "December",
    ],
    moment: "{{day}} {{month}} {{year}} at {{time}} UTC",

    new_password: Words {
        subject: "Choose a new password for {{site}}",
        before: &[
            "Somebody has asked for a new password for your account at {{site}}. If it was you, choose one now.",
        ],
        button: "Choose a new password",
        after: &["If it was not you, you do not have to do anything. Your password stays as it is."],
    },
    password_gone: Words {
        subject: "Choose a new password for {{site}}",
        before: &[
            "Your account at {{site}} has this email address again, and its old password no longer works. Choose a new one now.",
        ],
        button: "Choose a new password",
        after: &["If you do not know about this, ask an administrator of {{site}}."],
    },
    password_demanded: Words {
        subject: "Choose a new password for {{site}}",
        before: &[
            "An administrator of {{site}} requires you to choose a new password. Your old password no longer works.",
        ],
        button: "Choose a new password",
        after: &[
            "If the link has expired, open the page where you sign in and select “Forgot your password?” to get another one.",
        ],
    },
    confirm_address: Words {
        subject: "Confirm your email address for {{site}}",
        before: &[
            "You have entered {{address}} as your email address at {{site}}. Confirm that it is yours.",
        ],
        button: "Confirm this address",
        after: &[
            "If you do not know about this, you do not have to do anything. The address is not used then.",
        ],
    },
    invitation: Words {
        subject: "Your invitation to {{site}}",
        before: &[
            "You are invited to {{site}}. Accept the invitation and choose a password. Then you can sign in with this email address.",
        ],
        button: "Accept the invitation",
        after: &["If you do not know {{site}}, you do not have to do anything."],
    },
    registration: Words {
        subject: "Finish your registration at {{site}}",
        before: &[
            "Somebody wants to register at {{site}} with this email address. If it was you, continue here.",
        ],
        button: "Continue",
        after: &[
            "If it was not you, you do not have to do anything. Nobody can register with your address without this mail.",
        ],
    },
    sign_in: Words {
        subject: "Your code to sign in to {{site}}",
        before: &[
            "Somebody wants to sign in to your account at {{site}}, and asked for a code on {{when}}. If it was you, enter the code on the page where you asked for it.",
        ],
        button: "",
        after: &[
            "If it was not you, you do not have to do anything. Never tell anybody the code: whoever has it can sign in as you.",
        ],
    },
    step_up_code: Words {
        subject: "Your code for two-step verification at {{site}}",
        before: &[
            "Somebody who is signed in to your account at {{site}} wants to set up or change two-step verification, and asked for a code on {{when}}. If it was you, enter the code on the page where you asked for it.",
        ],
        button: "",
        after: &[
            "If it was not you, somebody else can use your account: change your password at once. Never tell anybody the code: whoever has it can lock you out.",
        ],
    },
    address_changed: Words {
        subject: "Your email address at {{site}} has changed",
        before: &[
            "On {{when}}, this email address was removed from your account at {{site}}. Mails no longer come here.",
            "If it was you, you do not have to do anything. If it was not you, undo the change at once.",
        ],
        button: "Undo the change",
        after: &[
            "Your account then has this address again, everybody is signed out of it, and its password no longer works. You get another mail, to choose a new one.",
        ],
    },

    address_replaced: Words {
        subject: "Your email address at {{site}} has changed",
        before: &[
            "On {{when}}, an administrator removed this email address from your account at {{site}}. Mails no longer come here.",
            "If you do not know why, ask an administrator of {{site}}.",
        ],
        button: "",
        after: &[],
    },
    unconfirmed_address_changed: Words {
        subject: "Your email address at {{site}} has changed",
        before: &[
            "On {{when}}, this email address was removed from an account at {{site}}. Emails no longer come here.",
            "If the account is yours and you did not do this, ask an administrator of {{site}}.",
        ],
        button: "",
        after: &[],
    },
    password_changed: Words {
        subject: "Your password for {{site}} has changed",
        before: &[
            "The password of your account at {{site}} was changed on {{when}}.",
            "If it was you, you do not have to do anything.",
            "If it was not you, somebody else can use your account. Open the page where you sign in, select “Forgot your password?”, and choose a new one at once. Also tell an administrator of {{site}}.",
        ],
        button: "",
        after: &[],
    },
    factor_added: Words {
        subject: "New way to sign in to your account at {{site}}",
        before: &[
            "{{factor}} was added to your account at {{site}} on {{when}}.",
            "If it was you, you do not have to do anything. If it was not you, somebody else can use your account: change your password at once. Then open “Two-step verification” and remove what you do not know.",
        ],
        button: "Change the password",
        after: &[],
    },
    factor_removed: Words {
        subject: "A way to sign in to your account at {{site}} was removed",
        before: &[
            "{{factor}} was removed from your account at {{site}} on {{when}}. Nobody can sign in with it any more.",
            "If it was you, you do not have to do anything. If it was not you, somebody else can use your account: change your password at once.",
        ],
        button: "Change the password",
        after: &[],
    },
    factors_reset: Words {
        subject: "Two-step verification for {{site}} is off",
        before: &[
            "An administrator has turned off two-step verification for your account at {{site}} on {{when}}. Now your password is enough to sign in.",
            "Turn it on again as soon as you can. If you did not ask for this, also tell an administrator of {{site}}.",
        ],
        button: "Turn it on again",
        after: &[],
    },
    new_recovery_codes: Words {
        subject: "New recovery codes for {{site}}",
        before: &[
            "New recovery codes for your account at {{site}} were created on {{when}}. The old ones no longer work.",
            "If it was you, you do not have to do anything. If it was not you, somebody else can use your account: change your password at once, and then create new codes.",
        ],
        button: "Change the password",
        after: &[],
    },
    recovery_code_used: Words {
        subject: "A recovery code for {{site}} was used",
        before: &[
            "Somebody signed in to your account at {{site}} with a recovery code on {{when}}. Codes left: {{left}}.",
            "If it was you, create new codes before you run out of them. If it was not you, somebody knows your password and your codes: change your password at once, and then create new codes.",
        ],
        button: "Change the password",
        after: &[],
    },
    codes_locked: Words {
        subject: "Wrong codes for your account at {{site}}",
        before: &[
            "Somebody entered your password for {{site}}, or a code from your mails, and then several wrong codes. That was on {{when}}. Nobody got in, and codes are not accepted for a while.",
            "If it was you, try again later. If it was not you, somebody knows your password or can read your mails: change your password at once, and also the one of your mailbox.",
        ],
        button: "Change the password",
        after: &[],
    },
    sign_in_locked: Words {
        subject: "Wrong passwords for your account at {{site}}",
        before: &[
            "Somebody entered several wrong passwords for your account at {{site}}. The last one was on {{when}}. Nobody got in, and signing in is paused for a while.",
            "If it was you, try again later. If you have forgotten your password, open the page where you sign in and select “Forgot your password?”.",
            "If it was not you, you do not have to do anything: your password was not found out.",
        ],
        button: "",
        after: &[],
    },
    new_sign_in: Words {
        subject: "New sign-in to your account at {{site}}",
        before: &[
            "Somebody signed in to your account at {{site}} on {{when}}, from a place that is new: {{place}}.",
            "If it was you, you do not have to do anything. If it was not you, somebody knows your password: change it at once.",
        ],
        button: "Change the password",
        after: &[],
    },
    webhook_fails: Words {
        subject: "A webhook of {{site}} gets no answer",
        before: &[
            "Since yesterday, {{site}} cannot send events to one of your other programs: it does not answer. Nothing is lost. As soon as the program answers, it gets all events.",
            "If it does not answer for 30 days, it gets no more events.",
        ],
        button: "Open the webhooks",
        after: &[],
    },
    approval_requested: Words {
        subject: "A registration at {{site}} needs approval",
        before: &[
            "Somebody registered at {{site}} on {{when}}, and cannot sign in until an administrator approves.",
        ],
        button: "Review registrations",
        after: &["If many people register, you do not get an email for each. The list shows all of them."],
    },
    approval_pending: Words {
        subject: "Your account at {{site}} is waiting for approval",
        before: &[
            "You have registered at {{site}}, but an administrator has not approved your account yet. Until then, you cannot sign in or change your password.",
            "You will get an email when your account is approved.",
        ],
        button: "",
        after: &[],
    },
    approval_granted: Words {
        subject: "Your account at {{site}} is approved",
        before: &["An administrator has approved your account at {{site}}. You can sign in now."],
        button: "Sign in",
        after: &[],
    },
    approval_denied: Words {
        subject: "Your registration at {{site}} was not approved",
        before: &[
            "An administrator of {{site}} has declined your registration, so you cannot sign in.",
            "If you think that this is a mistake, ask an administrator of {{site}}.",
        ],
        button: "",
        after: &[],
    },

    test: Words {
        subject: "Mails from {{site}} arrive",
        before: &[
            "This is a test, which was sent on {{when}}. It has arrived, so {{site}} can send you mails.",
        ],
        button: "",
        after: &[],
    },

    until: "This works once, until {{until}}.",
    new_address: "The account now has the address {{now}}.",
    no_button: "If the button does not work, open this address in your browser:",
    code: "Or enter this code on the page where you entered your address. It works for {{minutes}} minutes:",
    sign_in_code: "It works once, for {{minutes}} minutes:",
    factors: "When you sign in with the new password, you also need what you needed before: {{factors}}. If you have none of this, ask an administrator of {{site}}.",
    still_good: "These ways to sign in still work: {{names}}. If you do not know one of them, sign in, open “Two-step verification” and remove it.",
    unnamed: "one whose name looks like an address",
    authenticator: "the code from your authenticator app",
    passkey: "your passkey",
    security_key: "your security key",
    recovery_code: "a recovery code",
    or: " or ",
    quoted: "“{{name}}”",
    some_factor: "A way to sign in",
    automatic: "{{site}} has sent this mail automatically.",
};
