//! Registration: people create their own users, in accounts whose settings allow it.

use serde::Deserialize;
use serde_json::json;
use utoipa::ToSchema;

use super::users::UserView;
use super::{Api, Call, Operation, PASSWORDS, location, route};
use crate::access::Anonymous;
use crate::app::accounts::Person;
use crate::app::passwords::WantedPassword;
use crate::call::bad_id;
use crate::domain::hosted::HostedPage;
use crate::domain::{AccountId, Email, Label, Rejection, UserName, user};
use crate::fields::{EmailText, LabelText, LanguageTag, PasswordText, UserNameText};
use crate::handler::{Created, Json};
use crate::http::problem::Problem;
use crate::names::given;

pub(super) fn operations() -> Vec<Operation> {
    let person = json!({"name": "grace", "email": "grace@example.com", "password": "KettleOnShelf9"});
    vec![
        route!(POST "/v1/accounts/{account}/register" => register, account)
            .write("registerUser", "Registers the caller as a user")
            .about(
                "The account's setting `registration` must be open; it also lists the roles that the user is \
                 assigned. Otherwise, and if there is no such account, the status is 403 (`registration_closed`). \
                 If the password violates the policy, the error `weak_password` lists the rules in `breaches`.",
            )
            .example(person)
            .refuses(&[403, 409, 410]),
    ]
}

/// A self-registration, with a username, an email address, or both.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct Registration {
    /// The username: 1 to 128 ASCII letters, digits and `_ - . @ + : |`, unique in the account, ignoring case.
    name: Option<UserNameText>,
    /// The email address: at most 254 bytes, unique in the account, ignoring case.
    email: Option<EmailText>,
    /// The user's first name: at most 200 characters.
    first_name: Option<LabelText>,
    /// The user's last name: at most 200 characters.
    last_name: Option<LabelText>,
    /// The language of the user's emails and hosted pages.
    language: Option<LanguageTag>,
    /// The user's password, which must satisfy the password policy.
    password: PasswordText,
    /// On an application's own sign-in page: the handle of its request. Emails then have the application's theme, and lead back to it.
    request: Option<String>,
}

impl Registration {
    fn parse(self) -> Result<Person, Problem> {
        let person = Person {
            name: given(self.name.as_deref(), UserName::parse)?,
            email: given(self.email.as_deref(), Email::parse)?,
            first_name: given(self.first_name.as_deref(), Label::parse)?,
            last_name: given(self.last_name.as_deref(), Label::parse)?,
            password: WantedPassword::parse(self.password.into(), PASSWORDS)?,
        };
        // The log refuses this too, but only after the password was hashed.
        if person.name.is_none() && person.email.is_none() {
            return Err(
                Rejection::invalid("name", "a user must have a username, an email address, or both").into()
            );
        }
        Ok(person)
    }
}

async fn register(
    _: Anonymous,
    api: &Api,
    call: &Call,
    account: &str,
    body: Json<'_, Registration>,
) -> Result<Created<UserView>, Problem> {
    let mut body = body.parse()?;
    let handle = body.request.take();
    let language = given(body.language.as_deref(), super::openid::language_of)?;
    let person = body.parse()?;
    let account = AccountId::parse(account).map_err(|_| Rejection::RegistrationClosed)?;
    let waiting = super::sign_in_requests::find(api, call, account, handle.as_deref()).await?;
    let language = language.or_else(|| Label::parse(&waiting.as_ref()?.language).ok());
    let way_back =
        waiting.map(|waiting| crate::domain::hosted::WayBack { client: waiting.client, site: None });
    let request = call.request(account.as_str(), "")?.on_page(HostedPage { language, way_back });

    let (id, done) = api.app.register(account, person, &request).await?;

    let stored = user::find(&done.view, account, id)?.ok_or_else(bad_id)?;
    let location = location(account, "users", &id);
    let body = UserView::new(&api.app, &done.view, account, &stored.value)?;
    Ok(Created::new(done.revision, stored.revision, &location, &body))
}
