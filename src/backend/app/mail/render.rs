//! Chooses the language and the template of an email, and fills in its values.
//!
//! # Why names are not always repeated
//! Anyone can have emails sent to any address. So an email contains a text that its requester has chosen only if the text cannot
//! look like an address to open.
//!
//! # Which language
//! The first that is set: that of the invitation or the API request, the user's, that of the hosted page on which the
//! email was requested, the account's default, and English.

use conclave_cluster::state::View;

use super::look::Look;
use super::safe_text::{has_foreign_link, has_link, person_name};
use super::texts::{self, Texts, fill};
use super::{details, device, preview};
use crate::app::openid::IssuerUrls;
use crate::app::{App, Failure, links};
use crate::auth::mail_link::LinkName;
use crate::domain::directory::ldap;
use crate::domain::factor::{self, FactorKind, Passkey};
use crate::domain::hosted::{self, WayBack};
use crate::domain::mail::link::{self, Purpose};
use crate::domain::mail::outbox::{Content, Mail, Notice};
use crate::domain::mail::text::{self, MailText, SUPPORT, in_braces};
use crate::domain::mail::{invitation, support};
use crate::domain::openid::client::ClientId;
use crate::domain::openid::{settings, theme};
use crate::domain::{AccountId, Label, Principal, Rejection, UserId, readable, user};
use crate::secret::Secret;

/// A rendered email, the input of the layouts.
pub(super) struct RenderedMail {
    pub(super) texts: &'static Texts,
    /// The name of the organization, or otherwise the host of the cluster.
    pub(super) site: String,
    pub(super) look: Look,
    pub(super) subject: String,
    pub(super) before: Vec<String>,
    pub(super) button: Option<Button>,
    pub(super) code: Option<Code>,
    pub(super) after: Vec<String>,
    pub(super) footer: Vec<String>,
}

pub(super) struct Button {
    pub(super) label: &'static str,
    pub(super) address: Secret<String>,
    /// Until when the link is valid; empty for a page that does not expire.
    pub(super) until: String,
}

pub(super) struct Code {
    pub(super) hint: String,
    pub(super) digits: Secret<String>,
}

/// The values of the placeholders that are the same in every language.
struct Values {
    site: String,
    address: String,
    name: String,
    inviter: String,
    /// Only in an organization's invitation.
    organization: String,
    support: Option<String>,
}

impl Values {
    fn owned(&self, texts: &Texts, mail: &Mail) -> [(&'static str, String); 8] {
        [
            ("site", self.site.clone()),
            ("address", self.address.clone()),
            ("name", self.name.clone()),
            ("inviter", self.inviter.clone()),
            ("organization", self.organization.clone()),
            (SUPPORT, self.support.clone().unwrap_or_default()),
            ("when", texts.moment(mail.created_at)),
            detail(texts, &mail.content),
        ]
    }

    /// Whether the filled template has no link but those that the cluster itself has filled in.
    fn are_safe_in(&self, template: &MailText, texts: &Texts, mail: &Mail, host: &str) -> bool {
        let mut own = vec![host, self.address.as_str()];
        own.extend(self.support.as_deref());
        if let Content::Notice(Notice::NewSignIn { address: Some(address), .. }) = &mail.content {
            own.push(address.as_str());
        }
        !has_foreign_link(template, &borrowed(&self.owned(texts, mail)), &own)
    }
}

impl App {
    /// The email with its times converted from the time of the log to dates.
    pub(super) fn dated(&self, rows: &View, mail: &Mail) -> Mail {
        let ahead = self.ahead(rows).in_minutes();
        let (created_at, expires_at) = (ahead.date(mail.created_at), ahead.date(mail.expires_at));
        let mut dated = Mail { created_at, expires_at, ..mail.clone() };
        if let Content::Notice(Notice::AccessReview { due_at, .. }) = &mut dated.content {
            *due_at = ahead.date(*due_at);
        }
        dated
    }

    /// Renders an email.
    pub(super) fn rendered(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
    ) -> Result<RenderedMail, Failure> {
        if let Content::Sample { kind, text } = &mail.content {
            return self.written(rows, account, &preview::example(mail, *kind)?, Some(text));
        }
        self.check_current(rows, account, mail)?;
        self.written(rows, account, mail, None)
    }

    /// Renders an email with the template `tried`, or otherwise with the template of the account, or with the built-in text.
    fn written(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        tried: Option<&MailText>,
    ) -> Result<RenderedMail, Failure> {
        let issuer = self.openid_place(rows, account)?.ok_or(Rejection::NoMail)?;
        let mut settings = settings::with_logo(rows, account)?;
        if let Some(look) = theme::Look::find(rows, account, find_application(rows, account, mail)?.as_ref())?
        {
            let host = Label::parse(host_of(&issuer.endpoints))?;
            settings.brand = Some(look.apply_to(rows, account, settings.brand, host)?);
        }
        let (kind, mail) = (mail.content.text_kind(), &self.dated(rows, mail));
        let site = site(settings.brand.as_ref().map(|brand| brand.name.to_string()), &issuer.endpoints);
        let known = self.mail_values(rows, account, mail, site, tried.is_some())?;

        let wishes = [mail.language.as_ref(), settings.language.as_ref()];
        let (chosen, fallback) = (texts::choose(&wishes), texts::fallback(&wishes));
        let stored = |texts: &'static Texts| {
            text::find(rows, account, kind, texts.tag).map(|own| own.map(|own| (texts, own)))
        };
        let own = match tried {
            Some(text) => Some((chosen, text.clone())),
            // The account's template for invitations is meant for its own people, and does not name the organization.
            None if matches!(mail.content, Content::OrganizationInvitation(_)) => None,
            None => stored(chosen)?.or(stored(fallback)?),
        };
        let own = own.filter(|(texts, own)| known.are_safe_in(own, texts, mail, host_of(&issuer.endpoints)));
        let is_built_in = own.is_none();
        let (texts, template) = own.unwrap_or_else(|| (chosen, chosen.text_of(&mail.content)));

        let values = known.owned(texts, mail);
        let values = borrowed(&values);
        let support = in_braces(SUPPORT);
        let filled = |lines: &[&str]| -> Vec<String> {
            let complete = lines.iter().filter(|line| known.support.is_some() || !line.contains(&support));
            complete.map(|line| write(texts, line, &values)).collect()
        };
        let (before, after) = template.paragraphs(kind).ok_or(Rejection::Damaged)?;
        let (mut before, mut after) = (filled(&before), filled(&after));
        // An account's own template decides what its emails reveal.
        if is_built_in {
            for (what, value) in details::list(rows, account, (mail, self.now(rows)), texts)? {
                before.push(write(texts, texts.get("detail"), &[("what", what), ("value", &value)]));
            }
        }
        if mail.content.purpose() == Some(Purpose::NewPassword) {
            after.extend(self.factors_of(rows, account, mail, texts, &known.site)?);
        }
        if let Content::AddressChanged { now: Some(now) } = &mail.content {
            before.push(write(texts, texts.get("new_address"), &[("now", now.as_str())]));
        }
        let mut footer = filled(&[texts.get("automatic")]);
        if !template.text.contains(&support) {
            footer.splice(..0, filled(&[texts.get("support")]));
        }
        let button = self.mail_button(rows, account, mail, &issuer, texts)?;
        let code = links::name_in(mail).map(|name| self.mail_code(account, name, button.is_some(), texts));
        Ok(RenderedMail {
            texts,
            site: known.site.clone(),
            look: Look::of(settings.brand.as_ref()),
            subject: write(texts, &template.subject, &values),
            before,
            button,
            code: code.transpose()?.flatten(),
            after,
            footer,
        })
    }

    fn mail_values(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        site: String,
        is_sample: bool,
    ) -> Result<Values, Rejection> {
        let name_of = |user: Option<UserId>| -> Result<Option<String>, Rejection> {
            let found = user.map(|id| user::find(rows, account, id)).transpose()?.flatten();
            Ok(found.and_then(|row| person_name(&row.value)))
        };
        let is_invitation = mail.content == Content::Invitation;
        let invitation =
            if is_invitation { invitation::find(rows, account, mail.id, self.now(rows))? } else { None };
        let inviter = if let Some(Principal::User(by)) = invitation.and_then(|found| found.by) {
            Some(by)
        } else {
            None
        };
        let example = |name: &str| is_sample.then(|| name.to_owned());
        let address = readable(mail.to.as_str());
        Ok(Values {
            name: name_of(mail.user)?.or_else(|| example("Ann Lee")).unwrap_or_else(|| address.clone()),
            inviter: name_of(inviter)?.or_else(|| example("Maya Lindqvist")).unwrap_or_else(|| site.clone()),
            organization: details::name_organization(rows, account, &mail.content)?,
            // The ASCII form cannot pass for another domain.
            support: support::find(rows, account)?.map(String::from),
            address,
            site,
        })
    }

    fn mail_button(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        issuer: &IssuerUrls,
        texts: &Texts,
    ) -> Result<Option<Button>, Failure> {
        let label = texts.button(&mail.content);
        if label.is_empty() {
            return Ok(None);
        }
        if let Some(name) = links::name_in(mail) {
            let expires_at = invitation::cap_expiry(rows, account, mail.id, mail.expires_at)?;
            let until = fill(texts.get("until"), &[("until", texts.moment(expires_at))]);
            return Ok(Some(Button { label, address: self.address_of(rows, issuer, account, name)?, until }));
        }
        let way_back = mail.user.map(|user| hosted::of_user(rows, account, user)).transpose()?.flatten();
        let has_password = mail.user.map_or(Ok(true), |user| ldap::has_any_password(rows, account, user))?;
        let address = Secret::new(own_page(issuer, mail, way_back.as_ref(), has_password));
        Ok(Some(Button { label, address, until: String::new() }))
    }

    fn mail_code(
        &self,
        account: AccountId,
        name: LinkName,
        has_button: bool,
        texts: &Texts,
    ) -> Result<Option<Code>, Failure> {
        if has_button && name.purpose != Purpose::Address {
            return Ok(None);
        }
        let hint = texts.get(if has_button { "code" } else { "only_code" });
        let hint = fill(hint, &[("minutes", (link::CODE_LIFETIME.seconds() / 60).to_string())]);
        Ok(Some(Code { hint, digits: name.code(self.sealing_key()?, account) }))
    }

    /// Rejects an email whose link has expired.
    fn check_current(&self, rows: &View, account: AccountId, mail: &Mail) -> Result<(), Failure> {
        let now = self.now(rows);
        let is_over = match links::name_in(mail) {
            Some(LinkName { purpose: Purpose::Invitation, link, .. }) => {
                invitation::find(rows, account, link, now)?.is_none()
            }
            Some(LinkName { purpose, user, link }) => {
                link::find_valid(rows, account, user, purpose, link, now)?.is_none()
            }
            None => false,
        };
        if is_over { Err(Rejection::LinkExpired.into()) } else { Ok(()) }
    }

    /// Names the factors that the user needs beside the new password, and the factors that are still valid.
    fn factors_of(
        &self,
        rows: &View,
        account: AccountId,
        mail: &Mail,
        texts: &Texts,
        site: &str,
    ) -> Result<Vec<String>, Failure> {
        let Some(id) = mail.user else { return Ok(Vec::new()) };
        let Some(user) = user::find(rows, account, id)? else { return Ok(Vec::new()) };
        let (mut kinds, mut names) = (Vec::new(), Vec::new());
        for factor in factor::usable(rows, account, id)? {
            let kind = match factor.kind {
                FactorKind::Totp(_) => texts.get("authenticator"),
                FactorKind::Sms(_) => texts.get("sms_code"),
                FactorKind::Passkey(Passkey { is_security_key: true, .. }) => texts.get("security_key"),
                FactorKind::Passkey(_) => texts.get("passkey"),
                FactorKind::RecoveryCodes(_) => texts.get("recovery_code"),
            };
            if !kinds.contains(&kind) {
                kinds.push(kind);
            }
            if !factor.label.as_str().is_empty() {
                names.push(quoted(texts, &factor.label).unwrap_or_else(|| texts.get("unnamed").to_owned()));
            }
        }
        let mut sentences = Vec::new();
        if !kinds.is_empty() && factor::is_required(rows, account, &user.value, self.now(rows))? {
            let factors = kinds.join(&[texts.space(), texts.get("or"), texts.space()].concat());
            sentences.push(write(texts, texts.get("factors"), &[("factors", &factors), ("site", site)]));
        }
        if !names.is_empty() {
            sentences.push(write(texts, texts.get("still_valid"), &[("names", &names.join(", "))]));
        }
        Ok(sentences)
    }
}

fn borrowed<'v>(values: &'v [(&'static str, String)]) -> Vec<(&'v str, &'v str)> {
    values.iter().map(|(name, value)| (*name, value.as_str())).collect()
}

/// Fills a line. In a right-to-left language, direction marks keep the line and its Latin values in order, also as plain text.
/// Outlook would show the newer isolates as boxes.
fn write(texts: &Texts, line: &str, values: &[(&str, &str)]) -> String {
    if !texts.is_right_to_left() {
        return fill(line, values);
    }
    let marked = |value: &str| {
        let is_latin = value.is_ascii() && value.contains(char::is_alphabetic);
        if is_latin { format!("\u{200e}{value}\u{200e}") } else { value.to_owned() }
    };
    let values: Vec<_> = values.iter().map(|(name, value)| (*name, marked(value))).collect();
    format!("\u{200f}{}", fill(line, &values))
}

/// The URL for the button of a notice. It leads to a page of ours, and has no secret.
fn own_page(issuer: &IssuerUrls, mail: &Mail, way_back: Option<&WayBack>, has_password: bool) -> String {
    if mail.content == Content::Notice(Notice::WebhookFails) {
        format!("{}/webhooks", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if mail.content == Content::Notice(Notice::PoliciesSuspended) {
        format!("{}/access-policies", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if let Content::Notice(Notice::AccessReview { review, .. }) = &mail.content {
        format!("{}/reviews/{}", issuer.endpoints.replacen("/oidc/", "/me/", 1), review.0)
    } else if let Content::Notice(Notice::AccessRequested(_, request)) = &mail.content {
        format!("{}/approvals/{request}", issuer.endpoints.replacen("/oidc/", "/me/", 1))
    } else if let Content::Notice(Notice::AccessApproved(_) | Notice::AccessNotApproved(_)) = &mail.content {
        format!("{}/requests", issuer.endpoints.replacen("/oidc/", "/me/", 1))
    } else if let Content::Notice(Notice::AccessActivated(_, group)) = &mail.content {
        format!("{}/access-requests?group={group}", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if let Content::Notice(Notice::RetentionShortened { .. }) = &mail.content {
        format!("{}/settings?tab=advanced", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if let Content::Notice(Notice::DirectoryStale { provider, .. }) = &mail.content {
        format!("{}/identity-providers/{provider}", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if let Content::Notice(Notice::SignInAlert(_)) = &mail.content {
        format!("{}/alerts", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if let Content::Notice(Notice::DeactivationOverdue(client)) = &mail.content {
        format!(
            "{}/applications/{client}?tab=provisioning",
            issuer.endpoints.replacen("/oidc/", "/console/", 1)
        )
    } else if let Content::Notice(Notice::DirectoryPassword(Some(provider))) = &mail.content {
        // Emails link to no site that an account has chosen, so a page of ours shows the password URL.
        let language = mail.language.as_ref().map_or("", Label::as_str);
        format!("{}/password?directory={}&ui_locales={language}", issuer.endpoints, provider.as_str())
    } else if mail.content == Content::Notice(Notice::ApprovalRequested) {
        format!("{}/users?state=waiting", issuer.endpoints.replacen("/oidc/", "/console/", 1))
    } else if mail.content == Content::Notice(Notice::ApprovalGranted) && way_back.is_some() {
        let language = mail.language.as_ref().map_or("", Label::as_str);
        format!("{}/sign-in?ui_locales={language}{}", issuer.endpoints, crate::app::hosted::query(way_back))
    } else if mail.content == Content::Notice(Notice::ApprovalGranted) {
        issuer.endpoints.replacen("/oidc/", "/me/", 1)
    } else if !has_password
        || matches!(
            mail.content,
            Content::Notice(
                Notice::FactorsReset | Notice::RequiredFactorsReset | Notice::FactorRemovedByAdministrator(_),
            )
        )
    {
        format!("{}/factors", issuer.endpoints)
    } else {
        format!("{}/password", issuer.endpoints)
    }
}

/// The placeholder and the value of the detail in a notice.
fn detail(texts: &Texts, content: &Content) -> (&'static str, String) {
    match content {
        Content::Notice(
            Notice::FactorAdded(name)
            | Notice::FactorRemoved(name)
            | Notice::FactorRemovedByAdministrator(name)
            | Notice::IdentityAdded(name)
            | Notice::AppPasswordCreated(name),
        ) => ("factor", quoted(texts, name).unwrap_or_else(|| texts.get("some_factor").to_owned())),
        Content::Notice(Notice::RecoveryCodeUsed { left }) => ("left", left.to_string()),
        Content::Notice(Notice::AccessReview { due_at, .. } | Notice::RetentionShortened { due_at }) => {
            ("due", texts.moment(*due_at))
        }
        Content::Notice(Notice::DirectoryStale { name, .. }) => {
            ("provider", quoted(texts, name).unwrap_or_else(|| "LDAP".to_owned()))
        }
        Content::Notice(Notice::SignInAlert(address)) => ("place", address.to_string()),
        Content::Notice(
            Notice::AccessRequested(name, _)
            | Notice::AccessApproved(name)
            | Notice::AccessNotApproved(name)
            | Notice::AccessActivated(name, _),
        ) => ("group", quoted(texts, name).unwrap_or_else(|| "…".to_owned())),
        Content::Notice(Notice::NewSignIn { agent, address }) => {
            let device = agent.as_ref().map(|agent| device::name(agent.as_str()));
            let parts = device.into_iter().chain(address.as_ref().map(Label::to_string));
            ("place", parts.filter(|part| !part.is_empty()).collect::<Vec<_>>().join(", "))
        }
        Content::Notice(
            Notice::PasswordChanged
            | Notice::FactorsReset
            | Notice::PasswordSetByAdministrator
            | Notice::RequiredFactorsReset
            | Notice::NewRecoveryCodes
            | Notice::CodesLocked
            | Notice::SignInLocked
            | Notice::WebhookFails
            | Notice::PoliciesSuspended
            | Notice::DeactivationOverdue(_)
            | Notice::ApprovalRequested
            | Notice::ApprovalPending
            | Notice::ApprovalGranted
            | Notice::ApprovalDenied
            | Notice::CredentialsRemoved
            | Notice::DirectoryPassword(_)
            | Notice::UnconfirmedAddressChanged,
        )
        | Content::NewPassword
        | Content::AddressRestored
        | Content::ConfirmAddress
        | Content::ConfirmSupport
        | Content::Invitation
        | Content::OrganizationInvitation(_)
        | Content::Registration
        | Content::SignIn
        | Content::StepUpCode
        | Content::PasswordDemanded
        | Content::FirstPassword
        | Content::AddressChanged { .. }
        | Content::AddressReplaced
        | Content::Test
        | Content::Sample { .. } => ("", String::new()),
    }
}

/// The name of a factor in quotation marks, unless it is empty or contains an address.
fn quoted(texts: &Texts, name: &Label) -> Option<String> {
    let is_shown = !name.as_str().is_empty() && !has_link(name.as_str());
    is_shown.then(|| fill(texts.get("quoted"), &[("name", name.as_str())]))
}

/// The application where the flow of an email began.
fn find_application(rows: &View, account: AccountId, mail: &Mail) -> Result<Option<ClientId>, Rejection> {
    let way_back = match (links::name_in(mail), mail.user) {
        (Some(name), _) => hosted::of_link(rows, account, name.link)?,
        (None, Some(user)) => hosted::of_user(rows, account, user)?,
        (None, None) => None,
    };
    Ok(way_back.map(|way_back| way_back.client))
}

/// The name of the organization, unless it contains an address. Otherwise the host of the cluster.
fn site(name: Option<String>, endpoints: &str) -> String {
    name.filter(|name| !has_link(name)).unwrap_or_else(|| host_of(endpoints).to_owned())
}

/// `id.example.com` in `https://id.example.com/oidc/123456789012`
pub(super) fn host_of(address: &str) -> &str {
    let host = address.split_once("://").map_or(address, |(_, rest)| rest);
    host.split('/').next().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_brand_name_that_looks_like_an_address_is_not_used() {
        let shown = |name: Option<&str>| site(name.map(str::to_owned), "https://id.example.com/oidc/1");
        for name in ["Acme Inc.", "Node.js Club"] {
            assert_eq!(shown(Some(name)), name);
        }
        for name in
            [None, Some("Acme: open evil.example now"), Some("www。evil。com"), Some("evil.c\u{ad}om")]
        {
            assert_eq!(shown(name), "id.example.com", "{name:?}");
        }
    }

    #[test]
    fn an_address_keeps_its_direction_in_hebrew() {
        let hebrew = texts::choose(&[Some(&Label::parse("he").unwrap())]);
        let line = write(hebrew, "{{to}}: {{left}}", &[("to", "1@example.com"), ("left", "3")]);
        assert_eq!(line, "\u{200f}\u{200e}1@example.com\u{200e}: 3");
    }
}
