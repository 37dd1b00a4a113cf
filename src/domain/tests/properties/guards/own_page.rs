//! Sign-ins on the portal's own page. Anything can happen between the page's session and the browser's.

use uuid::Uuid;

use super::company::{App, Company, MONTH, acme, hash_of, open_browser};
use super::model::{Held, Mfa, Person, Secret};
use super::moves::Way;
use crate::openid::own_page;
use crate::session::{self, Grant, NewRefresh, NewSession, Proof};
use crate::{Action, Actor, SessionId};

/// The ID of the request that a session of the page is for.
fn request_of(session: SessionId) -> SessionId {
    SessionId::new(Uuid::from_u128(!session.uuid().as_u128()))
}

fn open_on_page(id: SessionId, proof: Proof) -> Action {
    let mut grant = Grant::native(MONTH);
    grant.scope.push(own_page::scope_for(request_of(id)).unwrap());
    Action::OpenSession(NewSession {
        id,
        proof,
        refresh: NewRefresh::Fixed(hash_of(id.uuid())),
        lifetime: MONTH,
        grant,
    })
}

impl Company {
    /// Tries to continue with every session that the person has ever had. Only a live one of the page may open a browser's.
    pub(super) fn use_own_page(&mut self, seat: usize, person: Person, waits: bool) -> Option<SessionId> {
        let user = self.seats[seat].user;
        self.open_session(seat, person, Way::OwnPage { waits }, open_on_page);
        if waits {
            return None;
        }

        let all: Vec<Held> = self.held_by(person, user).cloned().collect();
        all.iter().filter_map(|held| self.continue_with(held)).last()
    }

    fn continue_with(&mut self, held: &Held) -> Option<SessionId> {
        let Secret::Session(session) = held.secret else { return None };
        let browser = request_of(session);
        let stored = session::find(&self.world.rows, acme(), session).unwrap();
        let is_of_page = stored.is_some_and(|row| own_page::is_opened_for(&row.value, browser));
        let is_new = session::find(&self.world.rows, acme(), browser).unwrap().is_none();

        let proof = Proof::OwnPage { user: held.user, session, client: App::Portal.id() };
        if self.run(&Actor::Anonymous, open_browser(browser, proof)).is_err() {
            let is_revoked = is_of_page && is_new && held.was_rejected;
            self.reached.extend(is_revoked.then(|| "own page: rejected after a revocation".to_owned()));
            return None;
        }

        assert!(is_of_page && is_new && !held.was_rejected, "a browser has signed in with {:?}", held.secret);
        let situation =
            if held.mfa == Mfa::None { "own page: completed" } else { "own page: completed with MFA" };
        self.reached.insert(situation.to_owned());
        // It is as strong, and as old, as the sign-in on the page.
        self.held.push(Held { secret: Secret::Session(browser), ..held.clone() });
        Some(browser)
    }
}
