//! Client keys of the RODMENA API.

use conclave::auth::mint::Mint;

/// A client key that nobody has.
pub fn new_key() -> String {
    Mint::random().client_key().unwrap().text().expose().clone()
}
