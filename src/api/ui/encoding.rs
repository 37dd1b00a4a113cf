//! Compresses pages, style sheets and scripts with gzip.

use std::io::{self, Write};

use bytes::Bytes;
use flate2::Compression;
use flate2::write::GzEncoder;
use warp::http::header::{ACCEPT_ENCODING, CONTENT_ENCODING, HeaderValue, VARY};
use warp::http::{HeaderMap, StatusCode};
use warp::reply::Response;

/// The content coding of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encoding {
    Identity,
    Gzip,
}

impl Encoding {
    /// For a file without secrets: gzip if the request accepts it.
    pub fn for_file(request: &HeaderMap) -> Self {
        let values = request.get_all(ACCEPT_ENCODING).iter().filter_map(|value| value.to_str().ok());
        let accepts_gzip = values.flat_map(|value| value.split(',')).any(|coding| {
            let (name, weight) = coding.split_once(';').unwrap_or((coding, ""));
            let is_rejected =
                weight.split_once('=').is_some_and(|(_, q)| q.trim().trim_matches(['0', '.']).is_empty());
            name.trim().eq_ignore_ascii_case("gzip") && !is_rejected
        });
        if accepts_gzip { Self::Gzip } else { Self::Identity }
    }

    /// For a page: gzip only if no other site has caused the request. The size of a compressed page reveals its content to
    /// a site that can put text into it (BREACH).
    pub(crate) fn for_page(request: &HeaderMap) -> Self {
        let is_own =
            request.get("sec-fetch-site").is_some_and(|site| site == "same-origin" || site == "none");
        if is_own { Self::for_file(request) } else { Self::Identity }
    }

    pub fn response(self, status: StatusCode, content_type: &'static str, body: Bytes) -> Response {
        let compressed = (self == Self::Gzip).then(|| gzip(&body).ok()).flatten();
        let is_compressed = compressed.is_some();
        let mut response = crate::http::response(status, content_type, compressed.map_or(body, Bytes::from));
        response.headers_mut().append(VARY, HeaderValue::from_static("accept-encoding"));
        if is_compressed {
            response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        }
        response
    }
}

pub fn gzip(body: &[u8]) -> io::Result<Vec<u8>> {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(body)?;
    encoder.finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_are_compressed_only_for_their_own_site() {
        use Encoding::{Gzip, Identity};
        for (accepted, site, file, page) in [
            ("gzip, deflate, br", "same-origin", Gzip, Gzip),
            ("br, GZIP;q=0.5", "none", Gzip, Gzip),
            ("gzip", "cross-site", Gzip, Identity),
            ("gzip", "same-site", Gzip, Identity),
            ("gzip; q=0.0", "same-origin", Identity, Identity),
            ("br", "same-origin", Identity, Identity),
        ] {
            let mut request = HeaderMap::new();
            request.insert(ACCEPT_ENCODING, HeaderValue::from_static(accepted));
            request.insert("sec-fetch-site", HeaderValue::from_static(site));
            assert_eq!(
                (Encoding::for_file(&request), Encoding::for_page(&request)),
                (file, page),
                "{accepted}"
            );
        }
    }
}
