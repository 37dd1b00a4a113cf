//! A link that signs a user in, once: the first administrator after the setup, or the root user of an account, for whom
//! `conclave dev` shows one at each start.
//!
//! # Why root users get one only on a developer's machine
//! Operators maintain the cluster, and do not enter accounts. If browsers reach the cluster at `http://localhost`, all its
//! users are people at that machine.
//!
//! # Why the link is not stored
//! It is a sealed value with the id of the session that it will open, and each session can be opened only once.

use conclave_cluster::state::View;
use serde::{Deserialize, Serialize};

use super::sign_in::Opening;
use super::tokens::Tokens;
use super::{App, Done, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::sealed_value::{self, Purpose};
use crate::domain::audit::{Observation, Trail};
use crate::domain::level;
use crate::domain::session::Proof;
use crate::domain::{
    AccountId, Actor, Lifetime, Noun, Principal, Rejection, SessionId, Timestamp, UserId, account, operator,
    user,
};
use crate::replica::Consistency;
use crate::secret::Secret;

/// The link after the setup.
#[derive(Debug)]
pub struct SignInLink {
    pub url: Secret<String>,
    /// The part of the URL that [`App::sign_in_by_link`] takes.
    pub sealed: Secret<String>,
    /// The URL of the cluster, with which the link begins.
    pub base: String,
}

/// The content of a link.
#[derive(Serialize, Deserialize)]
struct Link {
    session: SessionId,
    user: UserId,
    /// The revision of the user's password: a new password invalidates the link.
    password: u64,
    expires_at: Timestamp,
}

/// The lifetime of the link of a root user.
const LINK_LIFETIME: Lifetime = Lifetime::from_secs(3600);
/// The lifetime of the link after the setup.
const SETUP_LINK_LIFETIME: Lifetime = Lifetime::from_secs(300);

impl App {
    /// Creates a link, on behalf of the operator of this machine.
    ///
    /// # Errors
    /// [`Rejection::Misplaced`] if people at other machines can reach the cluster; [`Rejection::NotFound`] for an account
    /// without a root user.
    pub async fn create_sign_in_link(
        &self,
        account: AccountId,
        request: &Request,
    ) -> Result<Secret<String>, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let place = self.openid_place(&view, account)?;
        let Some(place) = place.filter(|place| place.endpoints.starts_with("http://")) else {
            let rule = "sign-in links are only for development, at a URL such as http://localhost:8080";
            return Err(Rejection::Misplaced(rule.to_owned()).into());
        };
        let root = account::find(&view, account)?.and_then(|row| row.value.root());
        let user = root.or(first_operator(&view, account)?).ok_or(Rejection::NotFound(Noun::Account))?;
        let password = user::find_password(&view, account, user)?.ok_or(Rejection::NotFound(Noun::User))?;
        let link = Link {
            session: SessionId::new(Mint::random().session_id()?),
            user,
            password: password.revision,
            expires_at: self.now(&view).plus(LINK_LIFETIME),
        };
        let sealed = sealed_value::seal(self.sealing_key()?, Purpose::SignInLink, account.as_str(), &link)?;
        self.observe(
            account,
            Observation {
                trail: Trail::Acts,
                by: Actor::System,
                origin: request.origin.clone(),
                action: "sign-in-link.create".to_owned(),
                target: Principal::User(user).to_string(),
                success: true,
                detail: "by an operator".to_owned(),
                count: 1,
                used: None,
            },
        );
        let base = place.endpoints.split("/oidc/").next().unwrap_or_default();
        Ok(url_of(base, account, &sealed))
    }

    /// The link for the first administrator, whom `setup` has created. A retry of the setup gets a link to the same session, so
    /// that only one of them works.
    pub fn setup_sign_in_link(
        &self,
        user: UserId,
        setup: &Done,
        request: &Request,
    ) -> Result<SignInLink, Failure> {
        let account = AccountId::DEFAULT;
        let link = Link {
            session: SessionId::new(self.mint(&request.step(1))?.session_id()?),
            user,
            password: setup.revision,
            expires_at: setup.at.plus(SETUP_LINK_LIFETIME),
        };
        let sealed = sealed_value::seal(self.sealing_key()?, Purpose::SignInLink, account.as_str(), &link)?;
        let base = self.openid_base(&setup.view)?.ok_or(Failure::Internal("a setup without a URL"))?;
        let base = base.address.to_string();
        Ok(SignInLink { url: url_of(&base, account, &sealed), sealed: Secret::new(sealed), base })
    }

    /// Opens the session of a browser with such a link.
    ///
    /// # Errors
    /// [`Rejection::LinkExpired`] for a link that was used, is too old, or is invalid; [`Failure::FactorNeeded`], because the
    /// link replaces only the password.
    pub async fn sign_in_by_link(
        &self,
        account: AccountId,
        link: &str,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let opened = sealed_value::open(self.sealing_key()?, Purpose::SignInLink, account.as_str(), link);
        let Link { session, user, password, expires_at } = opened.map_err(|_| Rejection::LinkExpired)?;
        let view = self.rows_for(request).await?;
        if expires_at <= self.now(&view) {
            return Err(Rejection::LinkExpired.into());
        }

        let terms = self.browser_terms(None, false);
        let proof = if self.level()? >= level::GUARDS {
            Proof::Link { user, revision: password }
        } else {
            Proof::Password { user, revision: password }
        };
        let principal = Principal::User(user);
        let opening = Opening { principal, proof, terms: &terms, session: Some(session) };
        match self.open_named(&view, account, opening, request).await {
            Err(Failure::Rejected(Rejection::BadCredentials | Rejection::Unauthenticated)) => {
                Err(Rejection::LinkExpired.into())
            }
            done => done,
        }
    }
}

/// The account `default` has no root user, so its link is for the operator who was created first.
fn first_operator(view: &View, account: AccountId) -> Result<Option<UserId>, Rejection> {
    let mut users = Vec::new();
    for (id, _) in operator::list(view)? {
        users.extend(user::find(view, account, id)?.map(|row| (row.value.created_at, id)));
    }
    Ok(users.into_iter().min().map(|(_, id)| id))
}

fn url_of(base: &str, account: AccountId, sealed: &str) -> Secret<String> {
    Secret::new(format!("{base}/console/{account}/enter?link={sealed}"))
}
