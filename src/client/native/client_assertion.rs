//! Gets the token that a platform has issued to a workload, from a file or a function.

use std::fmt::{self, Display};
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use futures_util::future::BoxFuture;
use serde::Deserialize;
use zeroize::Zeroizing;

use crate::Error;
use crate::secret::Secret;

/// Where a workload gets its platform's token. The source is asked at each sign-in, because platforms replace tokens.
#[derive(Clone)]
pub struct ClientAssertion(Source);

#[derive(Clone)]
enum Source {
    File(PathBuf),
    Function(Arc<Fetch>),
}

type Fetch = dyn Fn() -> BoxFuture<'static, Result<Secret<String>, ClientAssertionError>> + Send + Sync;

/// Why there is no token. The text never quotes what was read.
#[derive(Clone, Debug, thiserror::Error)]
#[error("{0}")]
pub struct ClientAssertionError(String);

/// The response of GitHub's token endpoint.
#[derive(Deserialize)]
struct TokenResponse {
    value: Secret<String>,
}

/// Far more than any platform's token.
const MAX_BYTES: u32 = 64 * 1024;

impl ClientAssertion {
    /// The environment variable that names the file.
    pub const VARIABLE: &'static str = "CONCLAVE_CLIENT_ASSERTION_FILE";

    /// Reads the token from a file, in a form that [`ClientAssertion::extract_token`] accepts.
    pub fn from_file(path: impl Into<PathBuf>) -> Self {
        Self(Source::File(path.into()))
    }

    /// Reads the token from the file that [`ClientAssertion::VARIABLE`] names. `None` if that is not set, or empty.
    #[must_use]
    pub fn from_env() -> Option<Self> {
        std::env::var_os(Self::VARIABLE).filter(|path| !path.is_empty()).map(Self::from_file)
    }

    /// Calls a function for each token, for a platform that issues them on request.
    pub fn from_fn<F, E>(fetch: impl Fn() -> F + Send + Sync + 'static) -> Self
    where
        F: Future<Output = Result<String, E>> + Send + 'static,
        E: Display + 'static,
    {
        Self(Source::Function(Arc::new(move || -> BoxFuture<'static, _> {
            let pending = fetch();
            Box::pin(async move {
                match pending.await.map(Zeroizing::new) {
                    Ok(text) => Self::extract_token(text.as_bytes(), "the result of the function"),
                    Err(error) => {
                        Err(ClientAssertionError(format!("cannot get the client assertion: {error}")))
                    }
                }
            })
        })))
    }

    /// Returns the current token.
    ///
    /// # Errors
    /// If the source fails, or has no JWT.
    pub async fn read(&self) -> Result<Secret<String>, ClientAssertionError> {
        match &self.0 {
            Source::File(path) => {
                let path = path.clone();
                let read = tokio::task::spawn_blocking(move || read_file(&path)).await;
                read.map_err(|_| ClientAssertionError("the runtime stopped meanwhile".to_owned()))?
            }
            Source::Function(fetch) => fetch().await,
        }
    }

    /// Reads a JWT, alone or as the field `value` of GitHub's JSON response, in UTF-8 or UTF-16. Errors call the input
    /// `name`.
    ///
    /// # Errors
    /// If the input cannot be read, is empty, has more than 64 KiB, or has no JWT.
    pub fn extract_token(input: impl io::Read, name: &str) -> Result<Secret<String>, ClientAssertionError> {
        let invalid = |problem: &str| ClientAssertionError(format!("{name} {problem}"));

        let mut bytes = Zeroizing::new(Vec::new());
        let mut limited = input.take(u64::from(MAX_BYTES) + 1);
        limited
            .read_to_end(&mut bytes)
            .map_err(|error| ClientAssertionError(format!("cannot read {name}: {error}")))?;
        if limited.limit() == 0 {
            return Err(invalid("has more than 64 KiB, too much for a token"));
        }

        let text = decode(&bytes);
        let text = text.trim();
        if text.is_empty() {
            return Err(invalid("is empty"));
        }

        let token = if text.starts_with('{') {
            let response = serde_json::from_str::<TokenResponse>(text);
            response.map_err(|_| invalid("has JSON without a token in the field `value`"))?.value
        } else {
            // `jq .value` keeps the quotes.
            Secret::new(text.trim_matches('"').to_owned())
        };
        if is_jwt(token.expose()) {
            Ok(token)
        } else {
            Err(invalid("is not a JWT: three parts with dots between them"))
        }
    }
}

impl fmt::Debug for ClientAssertion {
    // Not even the path, which may be a token by mistake.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("ClientAssertion").finish_non_exhaustive()
    }
}

impl From<ClientAssertionError> for Error {
    fn from(error: ClientAssertionError) -> Self {
        Self::Invalid(error.0)
    }
}

fn read_file(path: &Path) -> Result<Secret<String>, ClientAssertionError> {
    let name = format!("the token file {}", path.display());
    match File::open(path) {
        Ok(file) => ClientAssertion::extract_token(file, &name),
        // The header and the claims of a JWT begin like this.
        Err(_) if name.contains("eyJ") => {
            Err(ClientAssertionError("the path of the token file is a token: write it to a file".to_owned()))
        }
        Err(error) => Err(ClientAssertionError(format!("cannot read {name}: {error}"))),
    }
}

/// A token is ASCII. So without the byte order mark and the zero bytes, UTF-16 is the same as UTF-8.
fn decode(bytes: &[u8]) -> Zeroizing<String> {
    let marks: [&[u8]; 3] = [b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"];
    let unmarked = marks.into_iter().find_map(|mark| bytes.strip_prefix(mark)).unwrap_or(bytes);
    Zeroizing::new(unmarked.iter().copied().filter(|byte| *byte != 0).map(char::from).collect())
}

/// Keeps another secret, in a file that was named by mistake, from being sent.
fn is_jwt(text: &str) -> bool {
    let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'=');
    text.split('.').count() == 3
        && text.split('.').all(|part| !part.is_empty() && part.bytes().all(is_base64))
}

#[cfg(test)]
mod tests {
    use super::*;

    const TOKEN: &str = "eyJhbGciOiJSUzI1NiJ9.eyJzdWIiOiJqb2IifQ.c2ln-_";

    fn extract(bytes: &[u8]) -> Result<String, String> {
        let token = ClientAssertion::extract_token(bytes, "the input");
        token.map(|token| token.expose().clone()).map_err(|error| error.to_string())
    }

    #[test]
    fn a_token_is_found_whichever_program_wrote_it() {
        let response = format!("{{\r\n \"count\": 1, \"value\": \"{TOKEN}\"}}");
        for text in [TOKEN.to_owned(), format!(" {TOKEN}\r\n"), format!("\"{TOKEN}\"\n"), response] {
            for text in [format!("\u{feff}{text}"), text] {
                let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
                let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
                for bytes in [text.as_bytes(), little.as_slice(), big.as_slice()] {
                    assert_eq!(extract(bytes).unwrap(), TOKEN, "{bytes:?}");
                }
            }
        }
    }

    #[test]
    fn an_error_names_the_cause_and_quotes_nothing() {
        for (text, cause) in [
            ("\u{feff}\r\n".to_owned(), "is empty"),
            ("null\n".to_owned(), "not a JWT"),
            (format!("{TOKEN}\n{TOKEN}\n"), "not a JWT"),
            (format!("Bearer {TOKEN}"), "not a JWT"),
            (format!("{{\"token\": \"{TOKEN}\"}}"), "`value`"),
            (TOKEN.repeat(2000), "64 KiB"),
        ] {
            let error = extract(text.as_bytes()).unwrap_err();
            assert!(error.contains(cause) && !error.contains("eyJ"), "{error}");
        }
    }

    #[tokio::test]
    async fn a_file_that_cannot_be_read_is_named_unless_its_path_is_a_token() {
        let directory = env!("CARGO_MANIFEST_DIR");
        for (path, cause) in
            [("no-such.jwt", "no-such.jwt: No such file"), (directory, "directory"), (TOKEN, "is a token")]
        {
            let source = ClientAssertion::from_file(path);
            let shown = format!("{source:?} {}", source.read().await.unwrap_err());
            assert!(shown.contains(cause) && !shown.contains(TOKEN), "{shown}");
        }
    }
}
