//! Translates a signed SAML assertion into ours, with the attribute names that the usual products send.
//!
//! Values lose only the ASCII white space that indenting adds. `str::trim` also removes characters such as the no-break space, by
//! which two users of the provider can differ.

use std::collections::BTreeSet;

use conclave_saml::{sp, uri};

use super::subject::{PERSISTENT_NAME_ID, is_persistent};
use crate::app::federation::gaps::Unread;
use crate::domain::federation::failure::RejectedResponse;
use crate::domain::federation::identity::MAX_SUBJECT_BYTES;
use crate::domain::federation::{AssertedEmail, Assertion, Provider, Saml};
use crate::domain::{Email, Label, Timestamp};

/// What a provider has signed about one user.
pub(super) struct Attributes<'a> {
    pub(super) provider: &'a Provider,
    pub(super) saml: &'a Saml,
    pub(super) signed: &'a sp::Assertion,
}

/// As `subject_attribute` or as the attribute for `email`: the `NameID`, even if the assertion has one of the usual attributes.
pub const NAME_ID: &str = "NameID";

/// Identifiers that are never reassigned. Entra ID's `NameID` is the user principal name, which can be.
const SUBJECT: &[&str] = &[
    "http://schemas.microsoft.com/identity/claims/objectidentifier",
    "urn:oasis:names:tc:SAML:attribute:subject-id",
    "urn:oasis:names:tc:SAML:attribute:pairwise-id",
];
const EMAIL: &[&str] = &[
    "email",
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress",
    "urn:oid:0.9.2342.19200300.100.1.3",
    "mail",
];
/// What the built-in mapper of Keycloak sends. It comes after the `NameID`, so that no address of an existing user changes.
const X500_EMAIL: &[&str] = &["urn:oid:1.2.840.113549.1.9.1"];
const GIVEN_NAME: &[&str] = &[
    "given_name",
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/givenname",
    "urn:oid:2.5.4.42",
    "givenName",
    "firstName",
];
const FAMILY_NAME: &[&str] = &[
    "family_name",
    "http://schemas.xmlsoap.org/ws/2005/05/identity/claims/surname",
    "urn:oid:2.5.4.4",
    "sn",
    "lastName",
];
const GROUPS: &[&str] = &[
    "groups",
    "http://schemas.microsoft.com/ws/2008/06/identity/claims/groups",
    "http://schemas.xmlsoap.org/claims/Group",
    "urn:oid:1.3.6.1.4.1.5923.1.5.1.1",
    "memberOf",
];
/// Entra ID sends this in place of more than 150 groups.
const GROUPS_LINK: &str = "http://schemas.microsoft.com/claims/groups.link";
const APP_ROLES: &str = "http://schemas.microsoft.com/ws/2008/06/identity/claims/role";

impl<'a> Attributes<'a> {
    pub(super) fn assertion(
        &self,
        now: Timestamp,
        authenticated_at: Timestamp,
    ) -> Result<Assertion, RejectedResponse> {
        let names = &self.saml.attributes;
        let name = |chosen: &'a Option<Label>, usual| {
            Label::parse(self.values(chosen.as_ref(), usual).first()?).ok()
        };
        Ok(Assertion {
            email: self.email(),
            first_name: name(&names.given_name, GIVEN_NAME),
            last_name: name(&names.family_name, FAMILY_NAME),
            groups: self.provider.mapped_values(self.values(self.groups_attribute(), GROUPS)),
            has_mfa: self.signed.has_mfa(),
            authenticated_at: Some(authenticated_at),
            saml_version: self.saml.version,
            ..Assertion::new(self.provider.reference(), self.subject()?.to_owned(), now)
        })
    }

    /// Why the user may have more groups than the assertion shows, for administrators.
    pub(super) fn groups_fault(&self) -> Option<(Unread, String)> {
        self.provider.groups.as_ref()?;
        let chosen = self.groups_attribute();
        let is_groups = |name: &&String| {
            chosen.map_or_else(|| GROUPS.contains(&name.as_str()), |chosen| chosen.as_str() == name.as_str())
        };
        if let Some(name) = self.signed.unreadable_attributes.iter().find(is_groups) {
            let detail = format!(
                "The attribute `{name}` has XML in place of text, so {}. Have the provider send one text value for each group.",
                Unread::Shape.effect()
            );
            return Some((Unread::Shape, detail));
        }

        // The link does not replace app roles, so a user without them has none.
        let is_replaced = self.signed.values(GROUPS_LINK).next().is_some()
            && self.values(chosen, GROUPS).is_empty()
            && chosen.is_none_or(|chosen| chosen.as_str() != APP_ROLES);
        let detail = format!(
            "A user has too many groups for an assertion, so {}. Have the provider send only the groups that are assigned to \
             the application.",
            Unread::Overage.effect()
        );
        is_replaced.then_some((Unread::Overage, detail))
    }

    /// `None` for the usual names.
    fn groups_attribute(&self) -> Option<&'a Label> {
        let claim = self.provider.groups.as_ref().map(|mapping| &mapping.claim);
        self.saml.attributes.groups.as_ref().or(claim.filter(|claim| claim.as_str() != "groups"))
    }

    /// What to record if the linking rules deny the user for the email address. A known identity needs none.
    pub(super) fn email_fault(&self) -> Option<RejectedResponse> {
        let Some(email) = self.email() else {
            let expected =
                self.saml.attributes.email.as_ref().map_or_else(|| EMAIL.join(" or "), ToString::to_string);
            let rule = "The assertion has no valid email address. Set the email attribute to its name, or to `NameID`.";
            return Some(RejectedResponse::new(rule).with(&expected, &self.names()));
        };
        let domains: Vec<_> = self.provider.domains.iter().map(Label::as_str).collect();
        let rule = "The domain of the email address is not allowed.";
        (!email.is_verified && !domains.is_empty())
            .then(|| RejectedResponse::new(rule).with(&domains.join(" or "), email.domain()))
    }

    fn subject(&self) -> Result<&'a str, RejectedResponse> {
        let chosen = self.saml.subject_attribute.as_ref();
        let subject = match (chosen.map(Label::as_str), self.values(chosen, SUBJECT).as_slice()) {
            (Some(NAME_ID), _) | (None | Some(PERSISTENT_NAME_ID), []) => self.name_id()?,
            (_, [only]) => only,
            (Some(name), []) => {
                let rule = "The assertion lacks the attribute that identifies the user, or it is empty.";
                return Err(RejectedResponse::new(rule).with(name, &self.names()));
            }
            (_, several) => {
                let rule = "The attribute that identifies the user has several values.";
                return Err(RejectedResponse::new(rule).with("1 value", &format!("{} values", several.len())));
            }
        };
        if subject.is_empty() || subject.len() > MAX_SUBJECT_BYTES || subject.contains(char::is_control) {
            let expected = format!("1 to {MAX_SUBJECT_BYTES} bytes without control characters");
            let rule = "The value that identifies the user is not valid.";
            return Err(RejectedResponse::new(rule).with(&expected, &format!("{} bytes", subject.len())));
        }
        Ok(subject)
    }

    fn name_id(&self) -> Result<&'a str, RejectedResponse> {
        let expected = "a persistent NameID, subject-id, pairwise-id or objectidentifier";
        match &self.signed.name_id {
            None => Err(RejectedResponse::new("The assertion does not identify the user.")
                .with(expected, &self.names())),
            Some(name) if name.format == uri::NAME_ID_TRANSIENT => {
                let rule = "The NameID is transient, so it does not identify the user at the next sign-in.";
                Err(RejectedResponse::new(rule).with(expected, &self.names()))
            }
            Some(name) if is_persistent(self.saml) && name.format != PERSISTENT_NAME_ID => {
                let rule = "The NameID is not persistent. Have the provider send the format that the request asks for.";
                Err(RejectedResponse::new(rule).with(PERSISTENT_NAME_ID, &name.format))
            }
            Some(name) => Ok(name.value.trim_ascii()),
        }
    }

    /// SAML does not say whether an address is verified. The administrator vouches for those in the provider's `domains`.
    fn email(&self) -> Option<AssertedEmail> {
        let chosen = self.saml.attributes.email.as_ref();
        let name_id = self.signed.name_id.as_ref().filter(|name| {
            chosen.map_or(name.format == uri::NAME_ID_EMAIL, |chosen| chosen.as_str() == NAME_ID)
        });
        let parse = |text: &str| {
            let mut email = AssertedEmail::new(Email::parse(text).ok()?, false);
            email.is_verified = email.is_in(self.provider.domains.iter().map(Label::as_str));
            Some(email)
        };
        // A directory returns several addresses in any order.
        let best = |usual: &'static [&'static str]| {
            self.values(chosen, usual).into_iter().filter_map(parse).min_by_key(|email| !email.is_verified)
        };
        best(EMAIL).or_else(|| parse(name_id?.value.trim_ascii())).or_else(|| best(X500_EMAIL))
    }

    /// The values of the chosen attribute, or else of the first usual one that has any.
    fn values(&self, chosen: Option<&'a Label>, usual: &'static [&'static str]) -> Vec<&'a str> {
        let of = |name: &'a str| {
            let mut values: Vec<_> =
                self.signed.values(name).map(str::trim_ascii).filter(|value| !value.is_empty()).collect();
            values.dedup();
            values
        };
        match chosen {
            Some(name) => of(name.as_str()),
            None => usual.iter().copied().map(of).find(|values| !values.is_empty()).unwrap_or_default(),
        }
    }

    /// The format of the `NameID` and the names of all attributes, for the administrator. Their values are personal data.
    fn names(&self) -> String {
        let names: BTreeSet<&str> =
            self.signed.attributes.iter().map(|attribute| attribute.name.as_str()).collect();
        let names =
            if names.is_empty() { "no attributes".to_owned() } else { Vec::from_iter(names).join(", ") };
        match &self.signed.name_id {
            Some(name) => format!("{names}; a NameID of the format {}", name.format),
            None => names,
        }
    }
}
