//! The fuzz target for responses of S3 and STS, and for credentials files.

use bytes::Bytes;
use hyper::{Response, StatusCode};

use super::credentials::{parse_profile, parse_session};
use super::{StorageError, xml};

pub(crate) fn response(data: &[u8]) {
    if let Some(document) = xml::parse(data) {
        // The root and a leaf come on top of the open elements.
        let is_shallow = document.descendants().all(|node| node.ancestors().count() <= xml::MAX_DEPTH + 2);
        assert!(is_shallow, "deep nesting reaches the parser");
    }
    drop(parse_session(data, 1_800_000_000_000));

    let mut response = Response::new(Bytes::copy_from_slice(data));
    *response.status_mut() = StatusCode::BAD_REQUEST;
    for error in [StorageError::from_s3(&response, "us-east-1"), StorageError::from_sts(&response)] {
        let message = error.to_string();
        let is_plain = message.len() < 300 && !message.contains(|c: char| c == '=' || c.is_control());
        assert!(is_plain, "an error may quote a presigned URL: {message}");
    }

    check_profiles(&String::from_utf8_lossy(data));
}

fn check_profiles(text: &str) {
    let read = |content: &str, profile: Option<&str>| {
        parse_profile(content, profile).map(|keys| [keys.key().to_owned(), keys.secret().to_owned()])
    };
    for value in read(text, None).into_iter().flatten() {
        assert!(!value.is_empty() && text.contains(value.as_str()), "a key is not from the file");
    }

    let longer = format!("{text}\n[other]\naws_access_key_id = a\naws_secret_access_key = b");
    assert_eq!(read(&longer, Some("default")), read(text, Some("default")));
    assert_eq!(read(&longer, Some("other")), Some(["a".to_owned(), "b".to_owned()]));
}
