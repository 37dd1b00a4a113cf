//! The requests that wait on an application's own sign-in page.

use reqwest::Method;
use serde::Deserialize;
use serde_json::json;

use super::{Account, Answer, Call, Read, Tokens, Write};

/// The calls for one request, by the handle in the URL of the page.
#[derive(Clone, Debug)]
pub struct SignInRequestCalls {
    account: Account,
    handle: String,
}

/// An authorization request that waits for a sign-in.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInRequest {
    /// The application that waits.
    pub application: SignInRequestApplication,
    /// The login that the application suggests. Anybody can choose it, so show it only as text.
    pub login_hint: Option<String>,
    /// The language that the hosted pages would use.
    pub language: String,
    /// Whether the application has asked for a registration.
    pub sign_up: bool,
    /// The identity providers that have a button on the hosted page.
    pub providers: Vec<SignInRequestProvider>,
    /// The hosted sign-in page for this request.
    pub hosted_url: String,
    /// The hosted page for a forgotten password.
    pub reset_url: String,
    /// The hosted page for a registration, if that is open.
    pub registration_url: Option<String>,
}

/// The application of a sign-in request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInRequestApplication {
    /// Its client ID.
    pub id: String,
    /// Its name.
    pub name: String,
}

/// An identity provider for a sign-in request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct SignInRequestProvider {
    /// Its ID.
    pub id: String,
    /// Its name.
    pub name: String,
    /// The link that continues the request there.
    pub url: String,
}

/// A completed sign-in request.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct CompletedSignInRequest {
    /// Where the browser that began the request continues. It works once, for 60 seconds.
    pub continue_url: String,
}

impl Account {
    /// The request of an own sign-in page.
    pub fn sign_in_request(&self, handle: impl Into<String>) -> SignInRequestCalls {
        SignInRequestCalls { account: self.stranger(), handle: handle.into() }
    }
}

impl SignInRequestCalls {
    /// Shows the request. The error is `link_expired` if it is used, or older than an hour.
    pub fn get(&self) -> Call<Answer<SignInRequest>, Read> {
        self.account.get(self.account.below("sign-in-requests").name(&self.handle))
    }

    /// As [`Account::sign_in`], for a session that can complete this request.
    pub fn sign_in(&self, login: &str, password: impl Into<String>) -> Call<Answer<Tokens>, Write> {
        let body = json!({"login": login, "password": password.into(), "request": self.handle});
        self.account.write(Method::POST, self.account.below("sign-in")).json(&body)
    }

    /// Completes the request with the tokens of that sign-in.
    pub fn complete(
        &self,
        tokens: &Tokens,
        keep_signed_in: bool,
    ) -> Call<Answer<CompletedSignInRequest>, Read> {
        let account = self.account.clone().with_token(tokens.access_token.clone());
        let target = account.below("sign-in-requests").name(&self.handle).word("complete");
        account.query(target).json(&json!({"keep_signed_in": keep_signed_in}))
    }
}
