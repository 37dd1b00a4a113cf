//! The identities of a user at identity providers: lists, links and removes them.

use askama::Template;
use serde::Deserialize;

use super::{About, tab_of};
use crate::api::Answer;
use crate::api::call::bad_id;
use crate::api::native::identities::existing;
use crate::api::ui::icons;
use crate::app::Failure;
use crate::app::permit::ReadUsers;
use crate::domain::authority::permission;
use crate::domain::federation::{FederationCommand, Identity, Provider, exclusive, identity, provider};
use crate::domain::{Action, IdentityId, Rejection, UserId};
use crate::forms::{Errors, ask_first, by_api};
use crate::frame::{Frame, Section};
use crate::http::problem::Problem;
use crate::members::quoted;
use crate::page::Page;
use crate::time::Moment;

pub(super) struct Identities {
    pub(super) list: Vec<IdentityRow>,
    /// Whether the user can sign in only at an exclusive provider.
    pub(super) is_exclusive: bool,
    pub(super) may_add: bool,
}

pub(super) struct IdentityRow {
    pub(super) id: IdentityId,
    pub(super) icon: &'static str,
    pub(super) provider: String,
    pub(super) is_enabled: bool,
    pub(super) subject: String,
    pub(super) linked: Moment,
    pub(super) may_remove: bool,
}

#[derive(Template)]
#[template(path = "user_identity.html", config = "pages/askama.toml")]
struct IdentityForm {
    frame: Frame,
    id: UserId,
    /// The ID and the name of each provider.
    providers: Vec<(String, String)>,
    input: IdentityInput,
    errors: Errors,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct IdentityInput {
    provider: String,
    subject: String,
}

impl Identities {
    pub(super) fn new(about: &About<'_>) -> Result<Self, Problem> {
        let (rows, account, user) = (about.permit.rows(), about.permit.account(), about.user.id);
        let mut list = Vec::new();
        for (identity, provider) in identity::of_user(rows, account, user)? {
            list.push(IdentityRow {
                id: identity.id,
                icon: icons::of_provider(provider.kind()),
                provider: provider.name.to_string(),
                is_enabled: provider.is_enabled,
                linked: about.moment(identity.created_at),
                may_remove: about.may(&removal(user, &identity, &provider))?,
                subject: identity.subject,
            });
        }
        let may_add = !about.user.is_root
            && about.page.holds(permission::EVERYTHING)?
            && !provider::list(rows, account)?.is_empty();
        Ok(Self { list, is_exclusive: exclusive::applies_to(rows, account, user)?, may_add })
    }
}

impl IdentityForm {
    fn new(about: &About<'_>, input: IdentityInput, errors: Errors) -> Result<Self, Problem> {
        let all = provider::list(about.page.view, about.page.account)?;
        Ok(Self {
            frame: Frame::new(about.page, Section::Users, "Link an identity")?,
            id: about.user.id,
            providers: all.iter().map(|row| (row.value.id.to_string(), row.value.name.to_string())).collect(),
            input,
            errors,
        })
    }
}

pub(super) async fn show_form(page: &Page<'_>) -> Answer {
    page.show(&IdentityForm::new(&About::new(page)?, IdentityInput::default(), Errors::default())?)
}

pub(super) async fn add(page: &Page<'_>) -> Answer {
    let (about, input): (_, IdentityInput) = (About::new(page)?, page.form()?);
    let (user, subject) = (about.user.id, input.subject.trim().to_owned());
    let all = provider::list(&page.rows()?, page.account)?;
    let Some(chosen) = all.iter().find(|row| row.value.id.as_str() == input.provider) else {
        return page.invalid(&IdentityForm::new(
            &about,
            input,
            Errors::one("provider", "This provider no longer exists."),
        )?);
    };
    let action = Action::Federation(FederationCommand::AddIdentity {
        user,
        provider: chosen.value.reference(),
        subject,
    });
    let errors = match page.submit(&page.request()?, action).await {
        Ok(_) => return page.done(&tab_of(page, user, "security"), "The identity was linked.", None),
        Err(Failure::Rejected(Rejection::IdentityTaken)) => {
            Errors::one("subject", "Another user has this identity.")
        }
        Err(failure) => Errors::of(&failure, &["subject"]).ok_or_else(|| page.problem(failure))?,
    };
    page.invalid(&IdentityForm::new(&about, input, errors)?)
}

pub(super) async fn ask_to_remove(page: &Page<'_>) -> Answer {
    let user = About::to_change(page)?.user.id;
    let (identity, provider) = in_path(page, user)?;
    let frame = Frame::new(page, Section::Users, "Remove this identity?")?;
    let text = format!(
        "The sessions that were opened through {} end. To keep the user out, disable the user too: the next sign-in there \
         can link the identity again.",
        quoted(provider.name.as_str())
    );
    let same = by_api(&frame, "DELETE", &format!("users/{user}/identities/{}", identity.id));
    ask_first(page, frame, text, "Remove identity", tab_of(page, user, "security"), same)
}

pub(super) async fn remove(page: &Page<'_>) -> Answer {
    let user = About::to_change(page)?.user.id;
    let (identity, provider) = in_path(page, user)?;
    page.execute(removal(user, &identity, &provider)).await?;
    page.done(&tab_of(page, user, "security"), "The identity was removed.", None)
}

fn in_path(page: &Page<'_>, user: UserId) -> Result<(Identity, Provider), Problem> {
    let id = page.call.parameter("identity").parse().map_err(|_| bad_id())?;
    existing(page.permit::<ReadUsers>()?.rows(), page.account, user, id)
}

fn removal(user: UserId, identity: &Identity, provider: &Provider) -> Action {
    Action::Federation(FederationCommand::RemoveIdentity {
        user,
        provider: provider.id.clone(),
        identity: identity.id,
    })
}
