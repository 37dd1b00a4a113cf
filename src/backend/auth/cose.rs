//! Public keys of passkeys, in the format of the rows (COSE: RFC 9052, 9053 and 8230).
//!
//! Each kind has one encoding here, so the bytes around the numbers are always the same.

use webauthn_rp::response::register::{
    CompressedP256PubKey, CompressedPubKey, Ed25519PubKey, RsaPubKey, UncompressedPubKey,
};

/// A key that verifies signatures.
pub(super) type Key<'k> = CompressedPubKey<&'k [u8], &'k [u8], &'k [u8], &'k [u8]>;

/// `{kty: EC2, alg: ES256, crv: P-256, x: (32 bytes)`
const ES256: [u8; 10] = [0xa5, 1, 2, 3, 0x26, 0x20, 1, 0x21, 0x58, 32];
/// `, y: (32 bytes)}`
const ES256_Y: [u8; 3] = [0x22, 0x58, 32];
/// `{kty: OKP, alg: EdDSA, crv: Ed25519, x: (32 bytes)}`
const EDDSA: [u8; 10] = [0xa4, 1, 1, 3, 0x27, 0x20, 6, 0x21, 0x58, 32];
/// `{kty: RSA, alg: RS256, n: (the next two bytes are its length)`
const RS256: [u8; 9] = [0xa4, 1, 3, 3, 0x39, 1, 0, 0x20, 0x59];
/// `, e: (3 bytes)}`
const RS256_E: [u8; 2] = [0x21, 0x43];

/// Writes a key; `None` for an algorithm that is not offered.
pub(super) fn write(key: UncompressedPubKey<'_>) -> Option<Vec<u8>> {
    match key {
        UncompressedPubKey::P256(key) => Some([&ES256[..], key.x(), &ES256_Y, key.y()].concat()),
        UncompressedPubKey::Ed25519(key) => Some([&EDDSA[..], key.into_inner()].concat()),
        UncompressedPubKey::Rsa(key) => {
            let (n, e) = key.into_parts();
            let length = u16::try_from(n.len()).ok()?.to_be_bytes();
            // The exponent of devices is 65537.
            let [0, e @ ..] = e.to_be_bytes() else { return None };
            Some([&RS256[..], &length, n, &RS256_E, &e].concat())
        }
        UncompressedPubKey::P384(_) => None,
    }
}

/// Reads what [`write`] wrote.
pub(super) fn read(cose: &[u8]) -> Option<Key<'_>> {
    if let Some(rest) = cose.strip_prefix(&ES256) {
        let (x, rest) = rest.split_at_checked(32)?;
        let is_odd = rest.strip_prefix(&ES256_Y)?.last()? & 1 == 1;
        return CompressedP256PubKey::try_from((x, is_odd)).ok().map(Key::P256);
    }
    if let Some(x) = cose.strip_prefix(&EDDSA) {
        return Ed25519PubKey::try_from(x).ok().map(Key::Ed25519);
    }
    let (length, rest) = cose.strip_prefix(&RS256)?.split_first_chunk::<2>()?;
    let (n, rest) = rest.split_at_checked(u16::from_be_bytes(*length).into())?;
    let &[high, middle, low] = rest.strip_prefix(&RS256_E)? else { return None };
    RsaPubKey::try_from((n, u32::from_be_bytes([0, high, middle, low]))).ok().map(Key::Rsa)
}

#[cfg(test)]
mod tests {
    use webauthn_rp::response::register::UncompressedP256PubKey;

    use super::*;

    #[test]
    fn a_key_is_read_as_it_was_written() {
        let (x, mut y) = ([7; 32], [9; 32]);
        for last in [8, 9] {
            y[31] = last;
            let key = UncompressedP256PubKey::try_from((&x[..], &y[..])).unwrap();
            let cose = write(UncompressedPubKey::P256(key)).unwrap();
            let Some(Key::P256(read)) = read(&cose) else { panic!("{cose:x?}") };
            assert_eq!(read.into_parts(), (&x[..], last == 9));
        }
        let cose = write(UncompressedPubKey::Ed25519(Ed25519PubKey::try_from(&x[..]).unwrap())).unwrap();
        assert!(matches!(read(&cose), Some(Key::Ed25519(key)) if key.into_inner() == x));
        let n = [5; 300];
        let cose = write(UncompressedPubKey::Rsa(RsaPubKey::try_from((&n[..], 65_537)).unwrap())).unwrap();
        assert!(matches!(read(&cose), Some(Key::Rsa(key)) if key.into_parts() == (&n[..], 65_537)));
        for end in 0..cose.len() {
            assert!(read(&cose[..end]).is_none(), "{end} bytes");
        }
    }
}
