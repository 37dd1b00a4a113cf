//! Every hosted page with sample values and its optional parts, for the preview of themes.

use askama::Template;

use super::{
    App, Apps, Consent, Device, FirstFactor, FormPost, Frame, Here, Message, NewAuthenticator, NewPasskey,
    NewPassword, NewUser, OneField, Question, RecoveryCodes, RemoveFactor, SecondFactor, SignIn, StepUpCode,
    TotpEnrolment,
};
use crate::domain::organization::NewOrganization;
use crate::domain::organization::Organization;
use crate::domain::slug::Slug;
use crate::domain::{GroupId, Label, Timestamp};
use crate::openid::admission::Denied;
use crate::openid::organizations::choice::{self, ChoicePage};
use crate::openid::organizations::sign_up::NamePage;
use crate::openid::passkeys::Elsewhere;
use crate::openid::providers::by_domain::ProviderChoice;
use crate::openid::providers::identities::{Connection, Identities};
use crate::openid::providers::notice::Notice;
use crate::openid::providers::{ProviderButton, ProviderOffer};
use crate::openid::registration::Names;
use crate::openid::remembered::RememberBox;
use crate::openid::rights::Right;
use crate::openid::saml::logout::Frames;
use crate::openid::texts::{Texts, fill};
use crate::secret::Secret;

/// The `data-page` of each page, with a label. The first stays the same in every release.
pub(in crate::openid) const PAGES: [(&str, &str); 23] = [
    ("sign-in", "Sign-in"),
    ("choose-provider", "Choice of a provider"),
    ("mfa", "MFA code"),
    ("registration", "Registration"),
    ("email", "Email address or code"),
    ("password", "New password"),
    ("consent", "Consent"),
    ("choose-organization", "Choice of an organization"),
    ("new-organization", "New organization"),
    ("denied", "Access denied"),
    ("first-factor", "MFA setup at sign-in"),
    ("new-authenticator", "New authenticator app"),
    ("new-passkey", "New passkey"),
    ("recovery-codes", "Recovery codes"),
    ("step-up", "Step-up by email"),
    ("remove-factor", "Removal of a factor"),
    ("device", "Device code"),
    ("apps", "Connected applications"),
    ("connected-accounts", "Connected accounts"),
    ("question", "Sign-out and other questions"),
    ("message", "Message"),
    ("redirect", "Redirect to an application"),
    ("saml-logout", "SAML logout"),
];

pub(in crate::openid) struct Samples {
    frame: Frame,
    t: &'static Texts,
    has_errors: bool,
    hidden: [(&'static str, String); 1],
    /// The URL of another page.
    url: String,
}

/// A typical authorization request, sealed.
const REQUEST_BYTES: usize = 400;
const APPLICATION: &str = "Orders";
const EMAIL: &str = "ann@example.com";

impl Samples {
    pub(in crate::openid) fn new(frame: Frame, has_errors: bool) -> Self {
        let t = frame.t;
        let request = "r".repeat(REQUEST_BYTES);
        let url =
            format!("https://id.example.com/oidc/123456789012/registration?r={request}&ui_locales={}", t.tag);
        let hidden = [("r", request)];
        let here = Some(Here { page: "sign-in", hidden: hidden.to_vec(), is_secret: false });

        Self { frame: Frame { here, ..frame }, t, has_errors, hidden, url }
    }

    /// `None` for an unknown page.
    pub(in crate::openid) fn render(&self, page: &str) -> Option<String> {
        let rendered = self
            .render_sign_in(page)
            .or_else(|| self.render_factors(page))
            .or_else(|| self.render_for_applications(page))
            .or_else(|| self.render_messages(page));
        rendered?.ok()
    }

    /// Pages on which people say who they are.
    fn render_sign_in(&self, page: &str) -> Option<askama::Result<String>> {
        let (t, frame, hidden) = (self.t, self.frame.clone(), &self.hidden);
        let faults = if self.has_errors {
            vec![t.too_common.to_owned(), t.contains_name.to_owned()]
        } else {
            Vec::new()
        };
        let hint = fill(t.at_least, &[("count", "12")]);

        Some(match page {
            "sign-in" => {
                let (title, application) = frame.title_of_sign_in(Some(APPLICATION));
                SignIn {
                    frame,
                    title,
                    application,
                    notice: None,
                    providers: self.providers(),
                    hidden,
                    login: self.error(EMAIL).unwrap_or_default(),
                    keep_signed_in: Some(true),
                    error: self.error(t.wrong_password),
                    passkeys: Some(self.elsewhere()),
                    has_mail_codes: self.has_errors,
                    passkey_error: None,
                    reset: Some(self.url.clone()),
                    registration: Some(self.url.clone()),
                }
                .render()
            }
            "choose-provider" => ProviderChoice {
                frame,
                buttons: self.providers().buttons,
                back: self.url.clone(),
                back_text: t.cancel,
            }
            .render(),
            "password" => NewPassword {
                frame,
                title: t.change_password,
                hidden,
                login: EMAIL,
                hint,
                notice: Some(t.password_expired),
                is_by_link: false,
                passkeys: None,
                passkey_error: None,
                error: None,
                faults: &faults,
            }
            .render(),
            "email" => OneField {
                frame,
                title: t.check_mail,
                text: t.reset_sent,
                action: "email-code",
                hidden,
                field: "code",
                keyboard: "numeric",
                autocomplete: "one-time-code",
                label: t.mail_code,
                typed: "",
                error: self.error(t.wrong_code),
                button: t.proceed,
                again: Some(t.send_code),
                back: self.url.clone(),
            }
            .render(),
            "registration" => NewUser {
                passkeys: Some(&self.elsewhere()),
                passkey_error: self.error(t.try_again),
                frame,
                domains: fill(t.register_at, &[("domains", "example.com")]),
                action: "registration",
                hidden,
                typed: &Names::default(),
                has_address: false,
                fixed_name: None,
                asks_name: true,
                is_routed: true,
                email_error: self.error(t.taken),
                name_error: None,
                first_name_error: self.error(t.bad_text),
                last_name_error: None,
                hint,
                faults: &faults,
            }
            .render(),
            _ => return None,
        })
    }

    fn render_factors(&self, page: &str) -> Option<askama::Result<String>> {
        let (t, frame, hidden) = (self.t, self.frame.clone(), &self.hidden);
        let error = self.error(t.wrong_code);
        let totp = &sample_totp();

        Some(match page {
            "mfa" => SecondFactor {
                frame,
                hidden,
                code_label: Some(t.app_code),
                phones: vec![("id".to_owned(), "•••• 0123".to_owned())],
                send_sms: t.send_sms,
                sms_error: None,
                passkeys: Some(self.elsewhere()),
                use_passkey: t.use_security_key,
                has_codes: true,
                error,
                passkey_error: None,
                recovery_error: None,
                remember: Some(RememberBox {
                    text: fill(t.remember_device, &[("days", "30")]),
                    is_ticked: true,
                }),
                back: self.url.clone(),
            }
            .render(),
            "first-factor" => FirstFactor {
                takes_phone: true,
                frame,
                hidden,
                totp: Some(totp),
                label: String::new(),
                error,
                passkeys: Some(self.elsewhere()),
                passkey_error: None,
                back: self.url.clone(),
            }
            .render(),
            "new-authenticator" => {
                NewAuthenticator { frame, factor: "r".repeat(36), label: t.authenticator, totp, error }
                    .render()
            }
            "new-passkey" => NewPasskey {
                frame,
                step: "add_passkey",
                title: t.add_passkey,
                hint: t.passkey_hint,
                label: "Linux",
                request: "r".repeat(2 * REQUEST_BYTES),
                passkey_error: None,
            }
            .render(),
            "step-up" => StepUpCode { frame, email: EMAIL, hidden, error, has_passkey: true }.render(),
            "recovery-codes" => {
                let codes = &[(); 10].map(|()| Secret::new("CODE-CODE-CODE".to_owned()));
                RecoveryCodes { frame, codes, signed_in_as: self.signed_in_as(), on: self.url.clone() }
                    .render()
            }
            "remove-factor" => RemoveFactor {
                frame,
                title: t.remove_passkey,
                texts: &[t.remove_hint],
                factor: "f".repeat(36),
            }
            .render(),
            _ => return None,
        })
    }

    fn render_for_applications(&self, page: &str) -> Option<askama::Result<String>> {
        let (t, frame, hidden) = (self.t, self.frame.clone(), &self.hidden);
        let (signed_in_as, other_account) = (self.signed_in_as(), self.url.clone());
        let named = |text| fill(text, &[("app", APPLICATION)]);
        let home = "/me/123456789012".to_owned();
        let rights = [
            ("user", t.know_you),
            ("card", t.see_name),
            ("mail", t.see_email),
            ("role", t.see_roles),
            ("clock", t.go_on),
        ]
        .map(|(icon, text)| Right { icon, text: text.to_owned() });

        Some(match page {
            "consent" => Consent {
                title: named(frame.say(t.allow_title)),
                frame,
                code: None,
                about: &[fill(t.allow_back_to, &[("host", "orders.example.com")])],
                warnings: &Vec::from_iter(
                    [t.allow_unknown, t.allow_on_this_device].into_iter().filter(|_| self.has_errors),
                ),
                rights: &rights,
                action: "consent",
                hidden,
                error: self.error(t.try_again),
                signed_in_as,
                other_account,
            }
            .render(),
            "choose-organization" => {
                let organizations = &Vec::from_iter(
                    [("acme", "Acme"), ("globex", "Globex"), ("initech", "Initech")]
                        .into_iter()
                        .filter_map(sample_organization),
                );
                let question = &choice::Question {
                    application: APPLICATION,
                    organizations,
                    action: "organization",
                    hidden,
                    other_account,
                };
                ChoicePage { frame, question, signed_in_as }.render()
            }
            "new-organization" => NamePage {
                frame,
                hidden,
                typed: "Acme",
                error: self.error(t.bad_text),
                may_cancel: true,
                signed_in_as,
                other_account,
            }
            .render(),
            "denied" => Denied {
                frame,
                title: named(t.needs_factor),
                text: Some(t.must_add_factor),
                remedy: Some((self.url.clone(), t.proceed)),
                links: vec![(self.url.clone(), t.contact_support), (self.url.clone(), t.my_apps)],
                signed_in_as,
                other_account: &other_account,
            }
            .render(),
            "device" => Device { frame, code: "BCDF-GHJK", error: self.error(t.no_device) }.render(),
            "apps" => {
                let app =
                    |name: &str| App { id: "r".repeat(36), name: name.to_owned(), rights: rights.to_vec() };
                Apps { frame, list: &[APPLICATION, "Wiki", "Calendar"].map(app), signed_in_as, home }.render()
            }
            "connected-accounts" => {
                let connection = |(icon, name): (&'static str, &str)| Connection {
                    provider: icon.to_owned(),
                    name: name.to_owned(),
                    icon,
                    identity: (icon == "google").then(|| ("r".repeat(36), "2030-01-01".to_owned())),
                };
                let list = [
                    ("google", "Google"),
                    ("microsoft", "Microsoft"),
                    ("github", "GitHub"),
                    ("apple", "Apple"),
                ]
                .map(connection);
                let title = Some(fill(t.provider_failed, &[("app", "GitHub")]));
                let notice = self.error(t.provider_refused).map(|text| Notice {
                    title,
                    text: text.to_owned(),
                    cancel: None,
                });
                Identities { frame, notice, list: list.into(), signed_in_as, home }.render()
            }
            _ => return None,
        })
    }

    fn render_messages(&self, page: &str) -> Option<askama::Result<String>> {
        let (t, frame, hidden) = (self.t, self.frame.clone(), &self.hidden);

        Some(match page {
            "question" => Question {
                frame,
                title: t.sign_out_title,
                texts: &[t.sign_out_hint],
                action: "logout",
                hidden,
                yes: t.sign_out,
                no: t.stay,
                back: "apps",
            }
            .render(),
            "message" => {
                let (title, text) = if self.has_errors {
                    (t.link_over, t.link_over_hint)
                } else {
                    (t.signed_out, t.close_page)
                };
                let request = self.error(t.request).map_or_default(|text| fill(text, &[("id", "0b6f1c3e")]));
                Message { frame, title, text, on: Some((&self.url, t.proceed)), request }.render()
            }
            "redirect" => FormPost {
                frame,
                title: fill(t.going_on, &[("app", APPLICATION)]),
                to: "https://orders.example.com",
                fields: &[("code", &self.url)],
            }
            .render(),
            "saml-logout" => Frames { frame, requests: &[], next: self.url.clone() }.render(),
            _ => return None,
        })
    }

    fn error(&self, text: &'static str) -> Option<&'static str> {
        self.has_errors.then_some(text)
    }

    fn signed_in_as(&self) -> String {
        fill(self.t.signed_in_as, &[("user", EMAIL)])
    }

    fn elsewhere(&self) -> Elsewhere {
        Elsewhere { address: self.url.clone(), text: fill(self.t.passkeys_at, &[("host", "id.example.com")]) }
    }

    /// With errors, it has all that a form can have.
    fn providers(&self) -> ProviderOffer {
        let text = |name| fill(self.frame.say(self.t.continue_with), &[("app", name)]);
        let button = |(icon, name)| ProviderButton { url: self.url.clone(), icon, text: text(name) };
        let all = [("google", "Google"), ("microsoft", "Microsoft")];

        ProviderOffer {
            buttons: all.into_iter().take(if self.has_errors { 2 } else { 1 }).map(button).collect(),
            sso: self.has_errors.then(|| text("SSO")),
            local_url: self.has_errors.then(|| self.url.clone()),
            routing_url: None,
            is_local: false,
        }
    }
}

pub(super) fn sample_totp() -> TotpEnrolment {
    let key = "K".repeat(32);
    let uri = format!("otpauth://totp/Example:ann?secret={key}&issuer=Example");
    TotpEnrolment { key: Secret::new(key), uri: Secret::new(uri) }
}

fn sample_organization((slug, name): (&str, &str)) -> Option<Organization> {
    let NewOrganization { id, slug, name, require, attributes, max_members } = NewOrganization::named(
        GroupId::new(uuid::Uuid::nil()),
        Slug::parse(slug).ok()?,
        Label::parse(name).ok()?,
    );
    let at = Timestamp(0);
    Some(Organization {
        id,
        slug,
        name,
        require,
        requires_sso: false,
        attributes,
        max_members,
        created_at: at,
        updated_at: at,
    })
}
