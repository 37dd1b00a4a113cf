//! The two formats of answers.

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::Error;
use crate::call::success;
use crate::transport::Raw;
use crate::wire::parse;

#[derive(Deserialize)]
struct Bare<T> {
    result: T,
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Wrapped<T> {
    Envelope { data: T },
    Plain(T),
}

/// `{"result": …}`.
pub(super) fn bare<T: DeserializeOwned>(raw: Raw) -> Result<T, Error> {
    Ok(parse::<Bare<T>>(&success(raw)?)?.result)
}

/// `{"success": true, …, "data": …}`, or only the content of `data`: some versions omit the envelope.
pub(super) fn data<T: DeserializeOwned>(raw: Raw) -> Result<T, Error> {
    Ok(match parse::<Wrapped<T>>(&success(raw)?)? {
        Wrapped::Envelope { data } | Wrapped::Plain(data) => data,
    })
}
