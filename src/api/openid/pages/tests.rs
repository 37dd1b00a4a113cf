//! Checks of all pages: only one script is allowed, the language is set, and pages load quickly.

use std::collections::BTreeMap;
use std::path::Path;

use aws_lc_rs::digest;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use http_body_util::BodyExt;

use super::*;
use crate::domain::openid::assurance::Assurance;
use crate::domain::organization::Organization;
use crate::domain::slug::Slug;
use crate::domain::user::attributes::Attributes;
use crate::domain::{GroupId, Label, Timestamp};
use crate::openid::admission::Denied;
use crate::openid::brand::style_of;
use crate::openid::organizations::choice::{self, ChoicePage};
use crate::openid::organizations::sign_up::NamePage;
use crate::openid::providers::ProviderButton;
use crate::openid::providers::by_domain::ProviderChoice;
use crate::openid::providers::identities::{Connection, Identities};
use crate::openid::saml::logout::Frames;
use crate::ui::encoding::gzip;

#[test]
fn the_only_script_is_the_one_that_the_policy_allows() {
    let site = "id.example.com".to_owned();
    let frame = Frame { t: choose(&[]), site, brand: None, is_foreign: false, way_back: None, here: None };
    let fields = [("code", "\"><script>")];
    let page = FormPost { frame, title: "Orders".to_owned(), to: "https://a.example/cb", fields: &fields };
    let text = page.render().unwrap();
    let script = text.split_once("<script>").unwrap().1.split_once("</script>").unwrap().0;
    let hash = STANDARD.encode(digest::digest(&digest::SHA256, script.as_bytes()));
    assert!(FORM_POST_POLICY.contains(&hash), "{script} has the hash {hash}");
    assert_eq!(text.matches("<script>").count(), 1);
}

#[tokio::test]
async fn who_has_to_wait_is_told_in_their_language_and_for_how_long() {
    let german = choose(&[Some("de")]);
    let long = Problem::new(StatusCode::URI_TOO_LONG, "request_too_long", "Too long.");
    let often = Problem::new(StatusCode::TOO_MANY_REQUESTS, "rate_limit_exceeded", "Too often.");
    for (problem, text, seconds) in [
        (long, german.long_request.split('`').next().unwrap(), None),
        (often.clone().retry_after(7), "in 1 Min.", Some("7")),
        (often.retry_after(3_600), "in 60 Min.", Some("3600")),
        (Problem::unavailable("no_leader", "Not now.", 1), german.try_again, Some("1")),
        (Rejection::Restoring.into(), german.unavailable, Some("10")),
    ] {
        let asked = Asked { request_id: "r1", languages: "xx, de;q=0.5", ..Asked::default() };
        let response = of_problem(&problem, &asked);
        let totp = response.headers().get(RETRY_AFTER).map(|value| value.to_str().unwrap());
        assert_eq!((response.status(), totp), (problem.status(), seconds));
        let page = response.into_body().collect().await.unwrap().to_bytes();
        let page = String::from_utf8(page.to_vec()).unwrap();
        assert!(page.contains(text) && page.contains("<html lang=\"de\">"), "{page}");
    }
}

#[test]
fn only_the_uri_of_an_authenticator_app_becomes_a_link() {
    for (uri, is_link) in
        [("otpauth://totp/A:b?secret=C", true), ("javascript:alert(1)", false), ("https://a.example", false)]
    {
        let totp = TotpEnrolment { key: Secret::new("C".to_owned()), uri: Secret::new(uri.to_owned()) };
        assert_eq!(totp.link(), is_link.then_some(uri));
    }
}

#[test]
fn a_page_offers_all_other_languages() {
    let frame =
        |t| Frame { t, site: String::new(), brand: None, is_foreign: false, way_back: None, here: None };
    for texts in ALL {
        let buttons = frame(texts).languages().to_string();
        for other in ALL {
            let is_there = buttons.contains(&format!("value=\"{}\"", other.tag));
            assert_eq!(is_there, other.tag != texts.tag, "{} on a page in {}", other.tag, texts.tag);
        }
    }
}

/// The names and the texts of all templates.
fn templates() -> BTreeMap<String, String> {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/openid/pages");
    let paths = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let paths = paths.filter(|path| path.extension().is_some_and(|extension| extension == "html"));
    let name = |path: &Path| path.file_stem().unwrap().to_str().unwrap().to_owned();
    paths.map(|path| (name(&path), std::fs::read_to_string(&path).unwrap())).collect()
}

#[test]
fn no_template_leaves_texts_unescaped() {
    let templates = templates();
    for (name, text) in &templates {
        assert!(!text.contains("safe") && !text.contains("escape"), "{name}");
        for icon in text.split("href=\"#i-").skip(1).filter_map(|rest| rest.split('"').next()) {
            assert!(icon.contains('{') || ui::icons::symbol(icon).is_some(), "{icon} in {name}");
        }
    }
    assert!(templates.len() > 5);
}

/// The limit for all that a browser loads before a page is complete, without the script, which loads later. The style
/// sheet counts as it travels, compressed. The logo does not count: the page reserves its height, and works without it.
const MAX_BYTES: usize = 17 * 1024;
/// A typical authorization request, sealed.
const REQUEST_BYTES: usize = 400;

#[test]
fn every_page_is_small_in_every_language() {
    let files = gzip([SHEET.as_str(), &style_of([0x1f, 0x5f, 0x4a])].concat().as_bytes()).unwrap().len();
    let templates = templates();
    let names = templates.iter().filter(|(_, text)| text.contains("{% extends")).map(|(name, _)| name);
    let names: Vec<&String> = names.collect();
    for t in ALL {
        let reader = Reader::of(t);
        let pages: BTreeMap<_, _> = reader
            .forms()
            .into_iter()
            .chain(reader.other_pages())
            .chain(reader.organization_pages())
            .collect();
        assert!(pages.keys().eq(names.iter().copied()), "{names:?}");
        for (name, page) in pages {
            let length = page.len() + files;
            assert!(length <= MAX_BYTES, "{name} in {}: {length} bytes", t.tag);
        }
    }
}

/// A reader for whom the pages show all their optional parts.
struct Reader {
    t: &'static Texts,
    hidden: [(&'static str, String); 1],
    /// The address of another page.
    address: String,
    signed_in_as: String,
}

impl Reader {
    fn of(t: &'static Texts) -> Self {
        let request = "r".repeat(REQUEST_BYTES);
        let page = "https://id.example.com/oidc/123456789012/registration";
        Self {
            t,
            address: format!("{page}?r={request}&ui_locales={}", t.tag),
            hidden: [("r", request)],
            signed_in_as: fill(t.signed_in_as, &[("user", "ann@example.com")]),
        }
    }

    fn frame(&self) -> Frame {
        let links = [self.t.help, self.t.privacy, self.t.terms];
        let links = links.map(|text| (text, "https://www.example.com/terms".to_owned())).to_vec();
        Frame {
            t: self.t,
            site: "Example Research".to_owned(),
            brand: Some(Face {
                since: 1_000_000,
                directory: String::new(),
                has_logo: true,
                has_color: true,
                links,
            }),
            is_foreign: false,
            way_back: None,
            here: Some(Here { page: "sign-in", hidden: self.hidden.to_vec(), is_secret: false }),
        }
    }

    fn elsewhere(&self) -> Elsewhere {
        let text = fill(self.t.passkeys_at, &[("host", "id.example.com")]);
        Elsewhere { address: self.address.clone(), text }
    }

    fn providers(&self) -> ProviderOffer {
        let text = || fill(self.t.continue_with, &[("app", "Microsoft")]);
        let button = |icon| ProviderButton { url: self.address.clone(), icon, text: text() };
        ProviderOffer {
            buttons: ["google", "microsoft"].map(button).into(),
            sso: Some(text()),
            local_url: Some(self.address.clone()),
            routing_url: None,
            is_local: false,
        }
    }

    /// Pages on which people say who they are.
    fn forms(&self) -> Vec<(String, String)> {
        let (t, hidden, typed) = (self.t, &self.hidden, Names::default());
        let faults = [t.too_common.to_owned(), t.contains_name.to_owned()];
        let sign_in = SignIn {
            frame: self.frame(),
            title: fill(t.sign_in_at, &[("app", "Example Research")]),
            application: Some("Orders"),
            notice: None,
            providers: self.providers(),
            hidden,
            login: "ann@example.com",
            keep_signed_in: Some(true),
            error: Some(t.wrong_password),
            passkeys: Some(self.elsewhere()),
            has_mail_codes: true,
            passkey_error: None,
            reset: Some(self.address.clone()),
            registration: Some(self.address.clone()),
        };
        let choice = ProviderChoice {
            frame: self.frame(),
            buttons: self.providers().buttons,
            back: self.address.clone(),
            back_text: self.frame().t.cancel,
        };
        let factor = SecondFactor {
            frame: self.frame(),
            hidden,
            code_label: Some(t.app_code),
            phones: vec![("id".to_owned(), "•••• 0123".to_owned())],
            send_sms: t.send_sms,
            sms_error: None,
            passkeys: Some(self.elsewhere()),
            use_passkey: t.use_security_key,
            has_codes: true,
            error: Some(t.wrong_code),
            passkey_error: None,
            recovery_error: None,
            remember: Some(RememberBox { text: t.remember_device.to_owned(), is_ticked: true }),
            back: self.address.clone(),
        };
        let password = NewPassword {
            frame: self.frame(),
            title: t.change_password,
            hidden,
            login: "ann@example.com",
            hint: t.at_least.to_owned(),
            notice: Some(t.password_expired),
            is_by_link: false,
            passkeys: None,
            passkey_error: None,
            error: None,
            faults: &faults,
        };
        let field = OneField {
            frame: self.frame(),
            title: t.check_mail,
            text: t.reset_sent,
            action: "email-code",
            hidden,
            field: "code",
            keyboard: "numeric",
            autocomplete: "one-time-code",
            label: t.mail_code,
            typed: "",
            error: Some(t.wrong_code),
            button: t.proceed,
            again: Some(t.send_code),
            back: self.address.clone(),
        };
        let elsewhere = self.elsewhere();
        let new_user = NewUser {
            passkeys: Some(&elsewhere),
            passkey_error: Some(t.try_again),
            frame: self.frame(),
            domains: t.register_at.to_owned(),
            action: "registration",
            hidden,
            typed: &typed,
            has_address: false,
            fixed_name: None,
            asks_name: true,
            is_routed: true,
            email_error: Some(t.taken),
            name_error: None,
            first_name_error: Some(t.bad_text),
            last_name_error: None,
            hint: t.at_least.to_owned(),
            faults: &faults,
        };
        vec![
            made("sign_in", &sign_in),
            made("provider_choice", &choice),
            made("factor", &factor),
            made("password", &password),
            made("field", &field),
            made("new_user", &new_user),
        ]
    }

    #[expect(clippy::too_many_lines, reason = "a list of samples")]
    fn other_pages(&self) -> Vec<(String, String)> {
        let (t, frame, hidden) = (self.t, || self.frame(), &self.hidden);
        let signed_in_as = || self.signed_in_as.clone();
        let home = || "/me/123456789012".to_owned();
        let rights = [t.know_you, t.see_name, t.see_email, t.see_roles, t.go_on]
            .map(|text| Right { icon: "user", text: text.to_owned() });
        let app = || App { id: "r".repeat(36), name: "Orders".to_owned(), rights: rights.to_vec() };
        let consent = Consent {
            frame: frame(),
            title: fill(t.allow_title, &[("app", "Orders")]),
            code: None,
            about: &[fill(t.allow_back_to, &[("host", "orders.example.com")])],
            warnings: &[t.allow_unknown, t.allow_on_this_device],
            rights: &rights,
            action: "consent",
            hidden,
            error: Some(t.try_again),
            signed_in_as: signed_in_as(),
            other_account: self.address.clone(),
        };
        let key = "K".repeat(32);
        let uri = format!("otpauth://totp/Example:ann?secret={key}&issuer=Example");
        let (totp, error) =
            (TotpEnrolment { key: Secret::new(key), uri: Secret::new(uri) }, Some(t.wrong_code));
        let new_authenticator = NewAuthenticator {
            frame: frame(),
            factor: "r".repeat(36),
            label: t.authenticator,
            totp: &totp,
            error,
        };
        let first_factor = FirstFactor {
            takes_phone: true,
            frame: frame(),
            hidden,
            totp: Some(&totp),
            label: String::new(),
            error,
            passkeys: Some(self.elsewhere()),
            passkey_error: None,
            back: self.address.clone(),
        };
        // The QR code adds up to 8 KB to the rest.
        let picture = totp.picture().to_string();
        let without_picture = |(name, page): (String, String)| (name, page.replace(&picture, ""));
        let request = "r".repeat(2 * REQUEST_BYTES);
        let new_passkey = NewPasskey {
            frame: frame(),
            step: "add_passkey",
            title: t.add_passkey,
            hint: t.passkey_hint,
            label: "Linux",
            request,
            passkey_error: None,
        };
        let step_up_code = StepUpCode {
            frame: frame(),
            email: "ann@example.com",
            hidden,
            error: Some(t.no_email_sent),
            has_passkey: true,
        };
        let codes = [(); 10].map(|()| Secret::new("CODE-CODE-CODE".to_owned()));
        let recovery_codes = RecoveryCodes {
            frame: frame(),
            codes: &codes,
            signed_in_as: signed_in_as(),
            on: self.address.clone(),
        };
        let list = &[app(), app(), app()];
        let apps = Apps { frame: frame(), list, signed_in_as: signed_in_as(), home: home() };
        let device = Device { frame: frame(), code: "BCDF-GHJK", error: Some(t.no_device) };
        let (title, text, request) = (t.unknown_client, t.unknown_redirect_hint, t.request.to_owned());
        let message = Message { frame: frame(), title, text, on: Some((&self.address, t.proceed)), request };
        let question = Question {
            frame: frame(),
            title: t.sign_out_title,
            texts: &[t.sign_out_hint],
            action: "logout",
            hidden,
            yes: t.sign_out,
            no: t.stay,
            back: "apps",
        };
        let remove_factor = RemoveFactor {
            frame: frame(),
            title: t.remove_passkey,
            texts: &[t.remove_hint],
            factor: "f".repeat(36),
        };
        let fields = [("code", self.hidden[0].1.as_str())];
        let title = fill(t.going_on, &[("app", "Orders")]);
        let form_post = FormPost { frame: frame(), title, to: "https://orders.example.com", fields: &fields };
        let denied = Denied {
            frame: frame(),
            title: fill(t.needs_factor, &[("app", "Orders")]),
            text: Some(t.must_add_factor),
            remedy: Some((self.address.clone(), t.proceed)),
            links: vec![(self.address.clone(), t.contact_support), (self.address.clone(), t.my_apps)],
            signed_in_as: signed_in_as(),
            other_account: &self.address,
        };
        let connection = |icon| Connection {
            provider: "example".to_owned(),
            name: "Example".to_owned(),
            icon,
            identity: (icon == "google").then(|| ("r".repeat(36), "2030-01-01".to_owned())),
        };
        let identities = Identities {
            frame: frame(),
            notice: Some(Notice {
                title: Some(t.provider_failed.to_owned()),
                text: t.provider_refused.to_owned(),
                cancel: None,
            }),
            list: ["google", "microsoft", "github", "apple"].map(connection).into(),
            signed_in_as: signed_in_as(),
            home: home(),
        };
        vec![
            made("identities", &identities),
            made("denied", &denied),
            made("consent", &consent),
            without_picture(made("new_authenticator", &new_authenticator)),
            without_picture(made("first_factor", &first_factor)),
            made("new_passkey", &new_passkey),
            made("step_up_code", &step_up_code),
            made("recovery_codes", &recovery_codes),
            made("apps", &apps),
            made("device", &device),
            made("message", &message),
            made("question", &question),
            made("remove_factor", &remove_factor),
            made("form_post", &form_post),
            made("saml_logout", &Frames { frame: frame(), requests: &[], next: self.address.clone() }),
        ]
    }

    fn organization_pages(&self) -> Vec<(String, String)> {
        let organization = |slug: &str| Organization {
            id: GroupId::new(uuid::Uuid::nil()),
            slug: Slug::parse(slug).unwrap(),
            name: Label::parse("Example Corporation").unwrap(),
            require: Assurance::Password,
            requires_sso: false,
            attributes: Attributes::default(),
            max_members: None,
            created_at: Timestamp(0),
            updated_at: Timestamp(0),
        };
        let question = choice::Question {
            application: "Orders",
            organizations: &["acme", "globex", "initech"].map(organization),
            action: "organization",
            hidden: &self.hidden,
            other_account: self.address.clone(),
        };
        let choice =
            ChoicePage { frame: self.frame(), question: &question, signed_in_as: self.signed_in_as.clone() };
        let name = NamePage {
            frame: self.frame(),
            hidden: &self.hidden,
            typed: "Example Corporation",
            error: Some(self.t.bad_text),
            may_cancel: true,
            signed_in_as: self.signed_in_as.clone(),
            other_account: self.address.clone(),
        };
        vec![made("organizations", &choice), made("new_organization", &name)]
    }
}

fn made(name: &str, page: &impl Template) -> (String, String) {
    (name.to_owned(), ui::icons::embed(page.render().unwrap()))
}
