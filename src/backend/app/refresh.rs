//! Issues a new access token for a refresh token.

use conclave_cluster::state::View;

use super::sign_in::RefreshStyle;
use super::tokens::{Tokens, opened, still_owned};
use super::{App, Failure, Request};
use crate::auth::mint::Mint;
use crate::auth::token;
use crate::domain::directory::ldap::freshness;
use crate::domain::lockout::{RefusedSignIn, Why};
use crate::domain::session::{self, NewRefresh, Refresh, Rotation, Session, Succession, TokenProfile};
use crate::domain::{AccountId, Action, Actor, Command, Label, Permission, Rejection, level};
use crate::leader::Gate;
use crate::replica::Consistency;
use crate::secret::Secret;

/// The refresh request of a client.
#[derive(Clone, Debug)]
pub struct Asked<'t> {
    pub profile: TokenProfile,
    pub token: &'t str,
    /// Fewer scopes than the session has; `None` keeps all.
    pub scope: Option<Vec<Permission>>,
    /// The client that sends the request, if it names itself. If the user signed in through another client, the request is
    /// refused.
    pub client: Option<&'t str>,
}

impl App {
    /// Issues an access token and, if the old refresh token is valid only once, the next refresh token. If such a token is used
    /// several times, the first use in log order wins.
    ///
    /// # Errors
    /// [`Rejection::BadRefreshToken`] for every fault of the token.
    pub async fn refresh(
        &self,
        account: AccountId,
        asked: &Asked<'_>,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        self.admit(Gate::Refresh, None, request).await?;
        let mut tokens = self.try_refresh(account, asked, request).await;
        if let Err(Failure::Rejected(Rejection::BadRefreshToken)) = tokens {
            let view = self.view(Consistency::Linearizable, request.deadline).await?;
            let refused = RefusedSignIn::new(None, "", Why::BadRefreshToken);
            tokens = Err(self.refuse(&view, Some(account), refused, request).await);
        }
        self.counts.tried(&tokens);
        tokens
    }

    async fn try_refresh(
        &self,
        account: AccountId,
        asked: &Asked<'_>,
        request: &Request,
    ) -> Result<Tokens, Failure> {
        let view = self.view(Consistency::Linearizable, request.deadline).await?;
        let presented = token::refresh_hash(asked.token);
        let mut mint = self.mint(request)?;
        // The log decides whether this is the current token: one that was used before ends its session there.
        let pointer = session::pointer(&view, account, &presented)?.ok_or(Rejection::BadRefreshToken)?;
        let session =
            session::find(&view, account, pointer.session)?.ok_or(Rejection::BadRefreshToken)?.value;
        let of_client = session.grant.client.as_ref().map(Label::as_str);
        let is_another = asked.client.is_some() && of_client.is_some() && asked.client != of_client;
        if session.grant.profile != asked.profile || is_another {
            return Err(Rejection::BadRefreshToken.into());
        }
        let scope = match &asked.scope {
            Some(narrower) => {
                let granted = still_owned(&view, account, &session)?;
                Some(narrower.iter().filter(|scope| granted.contains(scope)).cloned().collect())
            }
            None => None,
        };
        let view = self.ensure_status_entry(&view, account, &session, request).await?;
        if let Refresh::None | Refresh::Fixed = session.refresh {
            let now = self.now(&view);
            let live = session::find_by_refresh(&view, account, &presented, now)?;
            freshness::check_refresh(&view, account, &live.session, now)?;
            return self.issue(&view, account, live.session, scope, now, None, &mut mint);
        }
        let (next, action) = successor(&session, asked.token, &mut mint)?;
        let by = Actor::Anonymous;
        let command = Command { account, by, origin: request.origin.clone(), expect: Vec::new(), action };
        let done = self.execute(&command, request).await?;
        let session = opened(&done, account)?;
        self.issue(&done.view, account, session, scope, done.at, Some(next), &mut mint)
    }
}

/// The stored form of a session's first refresh token.
pub(super) fn first(view: &View, style: RefreshStyle, token: &str) -> Result<NewRefresh, Failure> {
    // Nodes of the previous release do not know token families.
    let has_families = level::of(view)? >= level::FAMILIES;
    Ok(match style {
        RefreshStyle::Fixed => NewRefresh::Fixed(token::hash(token)),
        RefreshStyle::Rotating if has_families => NewRefresh::Family(token::refresh_hash(token)),
        RefreshStyle::Rotating => NewRefresh::Rotating(token::hash(token)),
    })
}

/// The successor of a refresh token that is valid once, and the command that replaces the token by it. A session keeps the form
/// with which it began.
pub(super) fn successor(
    session: &Session,
    token: &str,
    mint: &mut Mint,
) -> Result<(Secret<String>, Action), Failure> {
    let presented = token::refresh_hash(token);
    if let Refresh::Family(_) = session.refresh {
        let next = mint.successor(token)?;
        let succession = Succession { presented, next: token::hash(next.expose()) };
        return Ok((next, Action::ContinueSession(succession)));
    }
    let next = mint.refresh_token()?;
    let rotation = Rotation { presented: presented.whole, next: token::hash(next.expose()) };
    Ok((next, Action::RefreshSession(rotation)))
}
