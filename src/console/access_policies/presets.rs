//! The templates from which a new policy can start.

use crate::domain::access_policy::Requirement;

pub(super) struct Preset {
    /// The parameter `template`, and the name of the new policy.
    pub(super) name: &'static str,
    pub(super) title: &'static str,
    pub(super) text: &'static str,
    pub(super) icon: &'static str,
    pub(super) needs_network: bool,
    pub(super) administration: bool,
    /// The values of the form's controls.
    pub(super) scope: &'static str,
    pub(super) require: &'static str,
    pub(super) max_age: &'static str,
}

pub(super) static PRESETS: [Preset; 3] = [
    Preset {
        name: "admin-networks",
        title: "Administration only from these networks",
        text: "Administrative rights work only from the office or the VPN.",
        icon: "shield",
        needs_network: true,
        administration: true,
        scope: "none",
        require: Requirement::Deny.name(),
        max_age: "",
    },
    Preset {
        name: "mfa-outside",
        title: "MFA outside the office",
        text: "Away from your networks, a password alone opens no application.",
        icon: "phone",
        needs_network: true,
        administration: false,
        scope: "all",
        require: Requirement::TwoFactors.name(),
        max_age: "",
    },
    Preset {
        name: "recent-sign-in",
        title: "A recent sign-in for an application",
        text: "Users of a sensitive application sign in again every hour.",
        icon: "clock",
        needs_network: false,
        administration: false,
        scope: "only",
        require: "",
        max_age: "1 hour",
    },
];

pub(super) fn find(name: &str) -> Option<&'static Preset> {
    PRESETS.iter().find(|preset| preset.name == name)
}
