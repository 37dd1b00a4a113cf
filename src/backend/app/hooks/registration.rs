//! The point `registration`. It is found in the commands, so that no API and no page can forget it.

use conclave_cluster::state::View;
use futures_util::{StreamExt, TryStreamExt, stream};
use tokio::time::Duration;

use super::request::{Flow, HookCase, HookUser, Who, parse_object};
use crate::app::slots::Slots;
use crate::app::{App, Failure, Request};
use crate::domain::authority::{self, permission};
use crate::domain::directory::{Provision, UserState};
use crate::domain::federation::link::{self, Decision};
use crate::domain::federation::{ProviderProof, Step};
use crate::domain::hook::{self, Point};
use crate::domain::mail::ItemId;
use crate::domain::mail::invitation;
use crate::domain::mail::link::LinkCommand;
use crate::domain::openid::OpenIdCommand;
use crate::domain::organization::{Change, OrganizationCommand, invitations, scim};
use crate::domain::session::Proof;
use crate::domain::user::{NewUser, PasswordlessUser};
use crate::domain::{
    AccountId, Action, Actor, Command, Email, GroupId, Label, Lifetime, Principal, Rejection, SecretHash,
    Timestamp,
};

/// One command can invite many people, and must leave room for the calls of others.
const CALLS_AT_ONCE: usize = 16;
const RETRIED_WITHIN: Lifetime = Lifetime::from_secs(12 * 3_600);

/// The organizations that are inviting several people.
pub(in crate::app) type InvitingSlots = Slots<1, (AccountId, Option<GroupId>)>;

/// The rows in which a command is understood.
#[derive(Clone, Copy)]
struct Rows<'r> {
    view: &'r View,
    account: AccountId,
    now: Timestamp,
}

impl App {
    /// Runs the hooks, if the command registers anybody. Whoever builds such a command has just read the current rows.
    pub(in crate::app) async fn run_registration_hooks(
        &self,
        command: &Command,
        request: &Request,
    ) -> Result<(), Failure> {
        let (view, account) = (&self.cluster.view(), command.account);
        if !hook::has_any(view, account) || self.is_recent_retry(view, request) {
            return Ok(());
        }

        let mut cases = Vec::new();
        for action in command.action.each() {
            cases.extend(Rows { view, account, now: self.now(view) }.list_cases(&command.by, action)?);
        }
        for case in &mut cases {
            let Some(page) = request.page() else { break };
            case.client = case.client.or(page.way_back.as_ref().map(|way_back| &way_back.client));
            case.language = page.language.as_ref().map(Label::as_str);
        }

        let busy = Failure::Busy { retry_after: Duration::from_secs(1) };
        let _slot = cases
            .get(1)
            .map(|case| self.inviting_slots.take((account, case.organization)).ok_or(busy))
            .transpose()?;

        let calls: Vec<_> = cases
            .iter()
            .map(|case| self.run_for_one(view, account, case, cases.len() > 1, request))
            .collect();
        stream::iter(calls).buffered(CALLS_AT_ONCE).try_collect().await
    }

    /// A retry gets the first response. Only the log's memory keeps another body from using the key, so that must be far from its end.
    fn is_recent_retry(&self, view: &View, request: &Request) -> bool {
        self.rows_found_first(view, request)
            .is_some_and(|first| self.now(view) < Timestamp(first.at().0).plus(RETRIED_WITHIN))
    }

    /// Whoever invites several people must learn which one was denied.
    async fn run_for_one(
        &self,
        view: &View,
        account: AccountId,
        case: &HookCase<'_>,
        is_one_of_several: bool,
        request: &Request,
    ) -> Result<(), Failure> {
        match (self.run_hooks(view, account, Point::Registration, case, request).await, &case.who) {
            (Err(Failure::DeniedByHook(message)), Who::New(HookUser { email: Some(email), .. }))
                if is_one_of_several =>
            {
                Err(Failure::DeniedByHook(
                    format!("{email}: {message}").trim_end_matches([':', ' ']).to_owned(),
                ))
            }
            (outcome, _) => outcome.map(drop),
        }
    }
}

impl Rows<'_> {
    fn list_cases<'a>(self, by: &Actor, action: &'a Action) -> Result<Vec<HookCase<'a>>, Rejection> {
        let own = |user| Some(HookCase::new(Flow::SelfRegistration, None, Who::New(user)));

        let case = if let Action::Register(new) = action {
            let names =
                HookUser::with_names(new.name.as_ref(), new.first_name.as_ref(), new.last_name.as_ref());
            own(HookUser { email: new.email.as_ref().map(ToString::to_string), ..names })
        } else if let Action::Link(LinkCommand::AskRegistration { email, .. }) = action {
            own(HookUser::with_email(email))
        } else if let Action::Link(
            LinkCommand::AcceptInvitation { invitation, user: NewUser { name, first_name, last_name, .. } }
            | LinkCommand::AcceptWithPasskey {
                invitation,
                user: PasswordlessUser { name, first_name, last_name, .. },
                ..
            },
        ) = action
        {
            self.find_by_link(
                *invitation,
                HookUser::with_names(name.as_ref(), first_name.as_ref(), last_name.as_ref()),
            )?
        } else if let Action::OpenSession(new) | Action::OpenId(OpenIdCommand::SignInBrowser { new, .. }) =
            action
            && let Proof::Provider(proof) = &new.proof
        {
            self.find_by_provider(proof)
        } else if let Action::Organization(command) = action {
            return self.list_of_organization(by, command);
        } else {
            None
        };
        Ok(Vec::from_iter(case))
    }

    /// The link may be older than the hook, and only now the names are known.
    fn find_by_link(self, id: ItemId, names: HookUser) -> Result<Option<HookCase<'static>>, Rejection> {
        let Some(found) = invitation::find(self.view, self.account, id, self.now)? else { return Ok(None) };
        let who = Who::New(HookUser { email: Some(found.email.to_string()), email_verified: true, ..names });

        let of_organization = invitations::find(self.view, self.account, id, self.now)?;
        Ok(match of_organization {
            Some(invited) if self.is_customer(&invited.by)? => {
                Some(in_organization(Flow::OrganizationInvitation, invited.organization, who))
            }
            None if found.by.is_none() => Some(HookCase::new(Flow::SelfRegistration, None, who)),
            Some(_) | None => None,
        })
    }

    fn find_by_provider(self, proof: &ProviderProof) -> Option<HookCase<'_>> {
        let ProviderProof { assertion, step: Step::Callback { .. } } = proof else { return None };
        if link::decide(self.view, self.account, assertion) != Ok(Decision::Create) {
            return None;
        }

        let user = HookUser {
            email: assertion.email.as_ref().map(|email| email.address.to_string()),
            email_verified: assertion.email.as_ref().is_some_and(|email| email.is_verified),
            ..HookUser::with_names(None, assertion.first_name.as_ref(), assertion.last_name.as_ref())
        };
        Some(HookCase {
            provider: Some(assertion.provider.id.as_str()),
            organization: assertion.provider.id.organization(),
            ..HookCase::new(Flow::Provider, None, Who::New(user))
        })
    }

    fn list_of_organization<'a>(
        self,
        by: &Actor,
        command: &'a OrganizationCommand,
    ) -> Result<Vec<HookCase<'a>>, Rejection> {
        if let OrganizationCommand::Provision { key, provision, .. } = command
            && let Provision::CreateUser { state, .. } = &**provision
        {
            return Ok(Vec::from_iter(self.find_by_scim(key, state)?));
        }
        let Actor::SignedIn { principal, .. } = by else { return Ok(Vec::new()) };

        if let OrganizationCommand::SignUp { id, slug, name, client } = command {
            let case = in_organization(Flow::OrganizationSignUp, *id, Who::Principal(*principal, None));
            return Ok(vec![HookCase {
                client: Some(client),
                new_organization: Some((slug.as_str(), name.as_str())),
                ..case
            }]);
        }
        if let OrganizationCommand::Change { organization, change: Change::Invite { emails, .. } } = command
            && self.is_customer(principal)?
        {
            let invite = |email: &Email| {
                in_organization(
                    Flow::OrganizationInvitation,
                    *organization,
                    Who::New(HookUser::with_email(email)),
                )
            };
            return Ok(emails.iter().map(invite).collect());
        }
        Ok(Vec::new())
    }

    fn find_by_scim(
        self,
        key: &SecretHash,
        state: &UserState,
    ) -> Result<Option<HookCase<'static>>, Rejection> {
        let Some(directory) = scim::authenticate(self.view, self.account, key, self.now)? else {
            return Ok(None);
        };
        let user = HookUser {
            name: Some(state.user_name.to_string()),
            email: state.email.as_ref().map(ToString::to_string),
            attributes: parse_object(state.attributes.as_str())?,
            ..HookUser::with_names(None, state.first_name.as_ref(), state.last_name.as_ref())
        };
        Ok(Some(in_organization(Flow::OrganizationScim, directory.organization, Who::New(user))))
    }

    /// The account's own administrators invite whom they like.
    fn is_customer(self, principal: &Principal) -> Result<bool, Rejection> {
        Ok(!authority::holds(self.view, self.account, principal, permission::WRITE_ORGANIZATIONS)?)
    }
}

fn in_organization(flow: Flow, organization: GroupId, who: Who<'_>) -> HookCase<'_> {
    HookCase { organization: Some(organization), ..HookCase::new(flow, None, who) }
}
