//! The ways in which a signed-in user gets an organization: by creating one, or by accepting an invitation.

use conclave_cluster::state::View;
use icu_normalizer::DecomposingNormalizerBorrowed;

use super::by_browser;
use crate::app::{App, Done, Failure, Request};
use crate::domain::mail::link::Purpose;
use crate::domain::openid::client::ClientId;
use crate::domain::organization::invitations::{self, OrganizationInvitation};
use crate::domain::organization::{self, OrganizationCommand};
use crate::domain::session::Session;
use crate::domain::slug::Slug;
use crate::domain::{AccountId, Action, GroupId, Label, Rejection};
use crate::leader::Gate;

/// It leaves room for a prefix and a suffix, and is too short to have the form of an ID.
const MAX_STEM_BYTES: usize = 28;

impl App {
    /// Creates an organization whose administrator is the user of the browser. Its slug follows from its name.
    pub async fn sign_up_organization(
        &self,
        view: &View,
        account: AccountId,
        (browser, client): (&Session, &ClientId),
        name: Label,
        request: &Request,
    ) -> Result<Done, Failure> {
        // A double click must not use up the few attempts of a network.
        if !self.was_decided(view, &request.step(1)) {
            self.admit(Gate::Organization, None, request).await?;
        }

        let id = GroupId::new(self.draw_id(request)?);
        for (step, slug) in (1..).zip(derive_slugs(name.as_str(), id)) {
            if !organization::is_slug_free(view, account, &slug) {
                continue;
            }

            let request = request.step(step);
            let command =
                OrganizationCommand::SignUp { id, slug, name: name.clone(), client: client.clone() };
            match self
                .execute(&by_browser(account, browser, Action::Organization(command), &request), &request)
                .await
            {
                Err(Failure::Rejected(Rejection::OrganizationSlugTaken)) => {}
                outcome => return outcome,
            }
        }
        Err(Rejection::OrganizationSlugTaken.into())
    }

    /// The valid invitation of an organization that this link was sent for.
    pub fn find_organization_invitation(
        &self,
        view: &View,
        account: AccountId,
        token: &str,
    ) -> Result<Option<OrganizationInvitation>, Failure> {
        match self.named_by(account, token, Purpose::Invitation) {
            Ok(name) => Ok(invitations::find(view, account, name.link, self.now(view))?),
            Err(Failure::Rejected(Rejection::LinkExpired)) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    /// Makes the user of a browser a member. `apply` checks that the invited address is hers.
    pub async fn accept_organization_invitation(
        &self,
        account: AccountId,
        browser: &Session,
        invitation: &OrganizationInvitation,
        request: &Request,
    ) -> Result<Done, Failure> {
        let command = OrganizationCommand::AcceptInvitation {
            organization: invitation.organization,
            invitation: invitation.id,
        };
        self.execute(&by_browser(account, browser, Action::Organization(command), request), request).await
    }
}

/// The slug of a name, and then one with a random suffix. A counter would tell how many others have had the name.
fn derive_slugs(name: &str, id: GroupId) -> Vec<Slug> {
    let stem = derive_stem(name);
    let suffix = format!("{:06x}", id.uuid().as_u128() & 0xff_ffff);

    let candidates = if stem.is_empty() {
        vec![format!("org-{suffix}")]
    } else if Slug::parse(&stem).is_ok() && Slug::parse(&format!("{stem}-0")).is_ok() {
        vec![stem.clone(), format!("{stem}-{suffix}")]
    } else {
        vec![format!("org-{stem}"), format!("org-{stem}-{suffix}")]
    };
    candidates.iter().filter_map(|text| Slug::parse(text).ok()).collect()
}

/// The Latin letters and the digits of a name, with hyphens between its words.
fn derive_stem(name: &str) -> String {
    let mut plain = String::new();
    for letter in DecomposingNormalizerBorrowed::new_nfkd().normalize(name).to_lowercase().chars() {
        match letter {
            'a'..='z' | '0'..='9' => plain.push(letter),
            '\u{300}'..='\u{36f}' | '\'' | '’' => {}
            // Unicode does not decompose these.
            'ß' => plain.push_str("ss"),
            'æ' => plain.push_str("ae"),
            'œ' => plain.push_str("oe"),
            'ø' => plain.push('o'),
            'đ' | 'ð' => plain.push('d'),
            'ł' => plain.push('l'),
            'ı' => plain.push('i'),
            _ => plain.push(' '),
        }
    }

    let mut stem = plain.split_whitespace().collect::<Vec<_>>().join("-");
    stem.truncate(MAX_STEM_BYTES);
    stem.trim_end_matches('-').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_name_has_a_slug() {
        let id = GroupId::new(uuid::Uuid::from_u128(0x1234_00ab_cdef));
        for (name, first, last) in [
            ("Łódź Straße Ltd.", "lodz-strasse-ltd", "lodz-strasse-ltd-abcdef"),
            ("3M", "org-3m", "org-3m-abcdef"),
            ("Default", "org-default", "org-default-abcdef"),
            ("ACC", "org-acc", "org-acc-abcdef"),
            ("株式会社", "org-abcdef", "org-abcdef"),
        ] {
            let slugs = derive_slugs(name, id);
            assert_eq!((slugs[0].as_str(), slugs[slugs.len() - 1].as_str()), (first, last));
        }
        assert_eq!(derive_slugs(&"9".repeat(200), id).len(), 2);
    }
}
