//! Decides what promotions mean for the credentials of a principal. It writes nothing.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use super::{Promoted, Promotion, Right, users};
use crate::authority::{KnownRights, Me, is_allowed};
use crate::credential::machine::{Machine, MachineCredential};
use crate::credential::origin::{self, AuthorSet, Authors, non_operators};
use crate::credential::redirects::{self, RedirectTarget};
use crate::delegation::Manages;
use crate::federation::groups;
use crate::openid::client::{self, ClientId};
use crate::{
    AccountId, IdentityId, Principal, Read, Rejection, ServiceId, Timestamp, UserId, level, operator,
};

pub(super) struct Judge<'r> {
    rows: &'r dyn Read,
    account: AccountId,
    now: Timestamp,
    decided: Decisions,
}

/// By author. The members of a group mostly have the same authors.
pub(super) type Decisions = BTreeMap<Principal, AuthorRights>;

#[derive(Default)]
pub(super) struct AuthorRights {
    could_grant: BTreeMap<Right, bool>,
    known: Rc<KnownRights>,
}

pub(super) enum Verdict {
    /// `entitled` is the identity to which a mapping has given the rights.
    RevokeUser {
        user: UserId,
        authors: Authors,
        entitled: Option<IdentityId>,
    },
    /// The same for a new operator, because of [`non_operators`].
    RevokeOperator {
        user: UserId,
        authors: Authors,
    },
    /// Without credentials, only sessions end.
    RevokeMachine {
        machine: Machine,
        credentials: Vec<MachineCredential>,
    },
    RevokeRedirects {
        client: ClientId,
        targets: Vec<RedirectTarget>,
    },
    /// A credential with an unknown author stays.
    Warn(Principal),
    WarnClient(ClientId),
}

impl<'r> Judge<'r> {
    pub(super) const fn new(rows: &'r dyn Read, account: AccountId, now: Timestamp) -> Self {
        Self { rows, account, now, decided: BTreeMap::new() }
    }

    /// Goes on after writes that have not changed the rights of these authors.
    pub(super) fn with_decisions(self, decided: Decisions) -> Self {
        Self { decided, ..self }
    }

    pub(super) fn into_decisions(self) -> Decisions {
        self.decided
    }

    /// All `promotions` must reach the principal. `machines` are those of a service account.
    pub(super) fn decide(
        &mut self,
        principal: Principal,
        machines: &[Machine],
        promotions: &[&Promotion],
    ) -> Result<Vec<Verdict>, Rejection> {
        match principal {
            Principal::User(user) => {
                Ok(Vec::from_iter(self.decide_user(user, &select(promotions, principal, None))?))
            }
            Principal::Service(service) => self.decide_service(service, machines, promotions),
            Principal::Subject(_) => Ok(Vec::new()),
        }
    }

    /// For a client whose users' tokens may do more. Those that exist keep their limit.
    pub(super) fn decide_client(
        &mut self,
        id: &ClientId,
        promotions: &[&Promotion],
    ) -> Result<Vec<Verdict>, Rejection> {
        let service = client::find(self.rows, self.account, id)?.and_then(|row| row.value.acts_as);
        let machine = Machine::Client(id.clone(), service);

        let mut credentials = Vec::new();
        let mut has_unknown = false;
        for (credential, set) in machine.read_authors(self.rows, self.account, self.now)?.by_credential {
            if self.could_grant_all(&set.principals, promotions)? {
                has_unknown |= set.has_unknown;
            } else {
                credentials.push(credential);
            }
        }

        let mut targets = Vec::new();
        for (target, set) in redirects::read_authors(self.rows, self.account, id)? {
            if self.could_grant_all(&set.principals, promotions)? {
                has_unknown |= set.has_unknown;
            } else {
                targets.push(target);
            }
        }

        let mut verdicts = Vec::from_iter(has_unknown.then(|| Verdict::WarnClient(id.clone())));
        if !targets.is_empty() {
            verdicts.push(Verdict::RevokeRedirects { client: id.clone(), targets });
        }
        if !credentials.is_empty() {
            verdicts.push(Verdict::RevokeMachine { machine, credentials });
        }
        Ok(verdicts)
    }

    fn decide_user(&mut self, user: UserId, promotions: &[&Promotion]) -> Result<Option<Verdict>, Rejection> {
        let Some(promotion) = promotions.iter().find(|one| matches!(one.right, Right::Operator(_))) else {
            return self.decide_by_lesser_authors(user, promotions);
        };
        let Some(authors) = non_operators::find(self.rows, self.account, user)? else {
            return self.decide_by_lesser_authors(user, promotions);
        };

        if !self.could_grant_all(&authors.principals, &[*promotion])? {
            let others = origin::authors_of(self.rows, self.account, user)?;
            return Ok(Some(Verdict::RevokeOperator {
                user,
                authors: authors.with_ways_of(others.as_ref()),
            }));
        }

        let warning = authors.has_unknown.then_some(Verdict::Warn(Principal::User(user)));
        Ok(self.decide_by_lesser_authors(user, promotions)?.or(warning))
    }

    fn decide_by_lesser_authors(
        &mut self,
        user: UserId,
        promotions: &[&Promotion],
    ) -> Result<Option<Verdict>, Rejection> {
        let Some(authors) = origin::authors_of(self.rows, self.account, user)? else { return Ok(None) };
        let entitled = self.find_entitled(user, promotions)?;
        if promotions.is_empty() || !users::has_way_in(&authors, entitled) {
            return Ok(None);
        }

        // After a mapping or a directory, nobody would read a warning.
        let is_unattended = authors.has_unknown && promotions.iter().any(|one| one.by.is_none());
        if is_unattended || !self.could_grant_all(&authors.principals, promotions)? {
            return Ok(Some(Verdict::RevokeUser { user, authors, entitled }));
        }
        Ok(authors.has_unknown.then_some(Verdict::Warn(Principal::User(user))))
    }

    fn decide_service(
        &mut self,
        service: ServiceId,
        machines: &[Machine],
        promotions: &[&Promotion],
    ) -> Result<Vec<Verdict>, Rejection> {
        let principal = Principal::Service(service);
        // A key that the service account has rotated itself has the authors of the earlier ones. A full list must stay full.
        let others = |set: &AuthorSet| {
            let mut all = set.principals.clone();
            if all.len() < origin::MAX_AUTHORS {
                all.remove(&principal);
            }
            all
        };

        let mut verdicts = Vec::new();
        let mut has_unknown = false;
        for machine in machines {
            let promotions = select(promotions, principal, Some(machine));
            if promotions.is_empty() {
                continue;
            }

            let authors = machine.read_authors(self.rows, self.account, self.now)?;
            let mut credentials = Vec::new();
            for (credential, set) in &authors.by_credential {
                if self.could_grant_all(&others(set), &promotions)? {
                    has_unknown |= set.has_unknown;
                } else {
                    credentials.push(*credential);
                }
            }
            if !credentials.is_empty() || !self.could_grant_all(&others(&authors.of_tokens), &promotions)? {
                verdicts.push(Verdict::RevokeMachine { machine: machine.clone(), credentials });
            }
        }

        verdicts.extend(has_unknown.then_some(Verdict::Warn(principal)));
        Ok(verdicts)
    }

    /// The identity whose mapped groups bring all these promotions.
    fn find_entitled(
        &self,
        user: UserId,
        promotions: &[&Promotion],
    ) -> Result<Option<IdentityId>, Rejection> {
        // Earlier releases ask only the first group.
        let asked = if level::of(self.rows)? < level::CREDENTIAL_REVIEWS { 1 } else { usize::MAX };

        let mut origins = BTreeSet::new();
        for promotion in promotions.iter().take(asked) {
            let ((Promoted::Members(group), _) | (_, Right::Group(group))) =
                (&promotion.of, &promotion.right)
            else {
                return Ok(None);
            };
            origins.insert(groups::find_origin(self.rows, self.account, user, *group)?);
        }
        Ok(if origins.len() == 1 { origins.pop_first().flatten() } else { None })
    }

    fn could_grant_all(
        &mut self,
        authors: &BTreeSet<Principal>,
        promotions: &[&Promotion],
    ) -> Result<bool, Rejection> {
        // A full list may omit somebody, who could have filled it for that purpose.
        if authors.len() >= origin::MAX_AUTHORS && level::of(self.rows)? >= level::CREDENTIAL_REVIEWS {
            return Ok(false);
        }

        for promotion in promotions {
            for author in authors {
                if !self.could_grant(*author, &promotion.right)?
                    && !self.is_grantor(*author, authors, promotion)?
                {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }

    /// If the grantor has set the credential, those who may be able to sign in as the grantor gain nothing by it.
    fn is_grantor(
        &self,
        author: Principal,
        authors: &BTreeSet<Principal>,
        promotion: &Promotion,
    ) -> Result<bool, Rejection> {
        let Some(by) = promotion.by.filter(|by| authors.contains(by)) else { return Ok(false) };
        Ok(by == author
            || origin::behind(self.rows, self.account, by, self.now)?.principals.contains(&author))
    }

    fn could_grant(&mut self, author: Principal, right: &Right) -> Result<bool, Rejection> {
        let rights = self.decided.entry(author).or_default();
        if let Some(could) = rights.could_grant.get(right) {
            return Ok(*could);
        }

        let me = Me::of(self.rows, self.account, &author);
        let could = is_allowed(me.and_then(|me| grant(&me.knowing(&rights.known), right)))?;
        rights.could_grant.insert(right.clone(), could);
        Ok(could)
    }
}

/// The promotions that give more to the credentials of a user or a machine. What a principal grants itself, they could grant before.
fn select<'p>(
    promotions: &[&'p Promotion],
    principal: Principal,
    machine: Option<&Machine>,
) -> Vec<&'p Promotion> {
    let gives_more = |promotion: &&Promotion| match &promotion.of {
        Promoted::Client(id, _) | Promoted::UserTokens(id) => machine.and_then(Machine::client) == Some(id),
        Promoted::Principal(_) | Promoted::Members(_) | Promoted::Holders(_) => {
            promotion.by != Some(principal)
        }
    };
    promotions.iter().copied().filter(gives_more).collect()
}

fn grant(me: &Me<'_>, right: &Right) -> Result<(), Rejection> {
    match right {
        Right::Group(group) => me.give_group(*group),
        Right::Role(role) => me.give_new(std::slice::from_ref(role)),
        Right::Permission(permission) => me.need(permission.as_str()),
        Right::ManageAll => me.delegate(&Manages::All),
        Right::ManageRole(role) => {
            me.delegate(&Manages::Named { roles: [role.clone()].into(), groups: BTreeSet::new() })
        }
        Right::ManageGroup(group) => {
            me.delegate(&Manages::Named { roles: BTreeSet::new(), groups: [*group].into() })
        }
        Right::ActAs(service) => me.outrank(&Principal::Service(*service)),
        Right::Operator(rights) => {
            let own = operator::rights(me.rows(), me.account(), me.principal())?;
            if own >= Some(*rights) { Ok(()) } else { Err(Rejection::Forbidden("an operator".to_owned())) }
        }
    }
}
