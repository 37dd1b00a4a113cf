//! Stores objects in an S3-compatible bucket. Each request has a presigned URL, which is a secret.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use bytes::Bytes;
use hyper::header::{CONTENT_LENGTH, ETAG, HeaderValue};
use hyper::{HeaderMap, Method, Response, StatusCode};
use md5::{Digest, Md5};
use rusty_s3::{S3Action, UrlStyle};

use super::credentials::CredentialSource;
use super::{Deletion, Listing, MAX_OBJECT_BYTES, Selection, StorageError, xml};
use crate::app::outbound::{Endpoint, EndpointRequest};
use crate::config::{OutboundProxy, S3Location};

/// A prefix in a bucket.
pub(super) struct Bucket {
    signer: rusty_s3::Bucket,
    prefix: String,
    endpoint: Endpoint,
    credentials: CredentialSource,
    encryption_headers: Vec<(&'static str, String)>,
}

impl Bucket {
    pub(super) fn open(location: &S3Location, proxy: Option<&OutboundProxy>) -> Result<Self, StorageError> {
        let bad_url = || {
            StorageError::permanent(
                "the bucket has no valid URL: check backup_s3_endpoint and backup_s3_region",
            )
        };
        let style = if location.is_virtual_host { UrlStyle::VirtualHost } else { UrlStyle::Path };
        let Ok(url) = location.endpoint.parse() else { return Err(bad_url()) };
        let signer = rusty_s3::Bucket::new(url, style, location.bucket.clone(), location.region.clone())
            .map_err(|_| bad_url())?;

        let open_endpoint = |url: &str| {
            Endpoint::new(url, proxy, location.ca_file.as_deref())
                .map_err(|error| StorageError::permanent(error.to_string()))
        };
        let endpoint = open_endpoint(signer.base_url().as_str())?;
        let configured = location.credentials.clone().map_err(StorageError::permanent)?;
        let credentials = CredentialSource::new(configured, open_endpoint)?;

        let encryption = [
            ("x-amz-server-side-encryption", location.encryption.map(str::to_owned)),
            ("x-amz-server-side-encryption-aws-kms-key-id", location.kms_key_id.clone()),
        ];
        let encryption_headers =
            encryption.into_iter().filter_map(|(name, value)| Some((name, value?))).collect();

        Ok(Self { signer, prefix: location.prefix.clone(), endpoint, credentials, encryption_headers })
    }

    pub(super) fn location(&self) -> String {
        format!("s3://{}/{}", self.signer.name(), self.prefix).trim_end_matches('/').to_owned()
    }

    pub(super) async fn put(&self, name: &str, bytes: Bytes) -> Result<(), StorageError> {
        // Object Lock requires the checksum. It also ties the signature to the body.
        let content = bytes.clone();
        let checksum = tokio::task::spawn_blocking(move || STANDARD.encode(Md5::digest(&content)))
            .await
            .map_err(|error| StorageError::transient(error.to_string()))?;
        let mut headers = self.encryption_headers.clone();
        headers.push(("content-md5", checksum));

        let credentials = self.credentials.load().await?;
        let key = self.key_of(name);
        let mut action = self.signer.put_object(Some(&credentials), &key);
        for (name, value) in &headers {
            action.headers_mut().insert(*name, value.clone());
        }

        let mut request = presign(Method::PUT, &action);
        for (name, value) in headers {
            let value =
                HeaderValue::try_from(value).map_err(|error| StorageError::permanent(error.to_string()))?;
            request.headers.insert(name, value);
        }
        request.headers.insert(CONTENT_LENGTH, HeaderValue::from(bytes.len()));
        request.body = bytes;

        let response = self.send(request).await?;
        if is_object(&response) && response.body().is_empty() { Ok(()) } else { Err(self.explain(&response)) }
    }

    pub(super) async fn get(&self, name: &str) -> Result<Option<Bytes>, StorageError> {
        let credentials = self.credentials.load().await?;
        let request = presign(Method::GET, &self.signer.get_object(Some(&credentials), &self.key_of(name)));

        let response = self.send(request).await?;
        if is_object(&response) {
            return Ok(Some(response.into_body()));
        }
        if is_missing_object(&response) { Ok(None) } else { Err(self.explain(&response)) }
    }

    pub(super) async fn delete(&self, name: &str) -> Result<Deletion, StorageError> {
        let credentials = self.credentials.load().await?;
        let request =
            presign(Method::DELETE, &self.signer.delete_object(Some(&credentials), &self.key_of(name)));

        let response = self.send(request).await?;
        let is_deleted = response.status().is_success() && response.body().is_empty();
        if is_deleted || is_missing_object(&response) {
            return Ok(Deletion::Done);
        }
        if is_protected_object(&response) { Ok(Deletion::Protected) } else { Err(self.explain(&response)) }
    }

    /// `ListObjectsV2` is a `GET` of the bucket. The crate's own action would bring another XML parser.
    pub(super) async fn list(
        &self,
        directory: &str,
        selection: Selection<'_>,
        cursor: Option<&str>,
    ) -> Result<(Listing, Option<String>), StorageError> {
        let prefix = if directory.is_empty() { self.prefix.clone() } else { self.key_of(directory) + "/" };
        let credentials = self.credentials.load().await?;
        let mut action = self.signer.get_object(Some(&credentials), "");
        for (name, value) in [("list-type", "2"), ("delimiter", "/"), ("prefix", prefix.as_str())] {
            action.query_mut().insert(name, value);
        }

        if let Some(cursor) = cursor {
            action.query_mut().insert("continuation-token", cursor);
        } else if let Some(name) = selection.after {
            action.query_mut().insert("start-after", format!("{prefix}{name}"));
        }
        if selection.is_first_enough {
            action.query_mut().insert("max-keys", "10");
        }

        let request = presign(Method::GET, &action);
        self.read_page(&self.send(request).await?, &prefix)
    }

    fn read_page(
        &self,
        response: &Response<Bytes>,
        prefix: &str,
    ) -> Result<(Listing, Option<String>), StorageError> {
        let document = xml::parse(response.body()).ok_or_else(|| self.explain(response))?;
        let page = document.root_element();
        if response.status() != StatusCode::OK || page.tag_name().name() != "ListBucketResult" {
            return Err(self.explain(response));
        }

        let mut listing = Listing::default();
        for entry in page.children() {
            let (field, names) = match entry.tag_name().name() {
                "Contents" => ("Key", &mut listing.objects),
                "CommonPrefixes" => ("Prefix", &mut listing.directories),
                _ => continue,
            };
            let name = xml::find_text(entry, field)
                .and_then(|key| key.strip_prefix(prefix))
                .ok_or_else(StorageError::incomplete_listing)?;
            names.push(name.trim_end_matches('/').to_owned());
        }

        if xml::find_text(page, "IsTruncated") != Some("true") {
            return Ok((listing, None));
        }
        let cursor =
            xml::find_text(page, "NextContinuationToken").ok_or_else(StorageError::incomplete_listing)?;
        Ok((listing, Some(cursor.to_owned())))
    }

    async fn send(&self, request: EndpointRequest) -> Result<Response<Bytes>, StorageError> {
        let response = Box::pin(self.endpoint.send(request)).await.map_err(|error| {
            StorageError::from_network(&error, self.endpoint.authority(), "backup_s3_endpoint")
        })?;

        // A session can be revoked before it expires.
        if matches!(response.status().as_u16(), 400 | 401 | 403) {
            self.credentials.request_refresh();
        }
        Ok(response)
    }

    fn key_of(&self, name: &str) -> String {
        format!("{}{name}", self.prefix)
    }

    fn explain(&self, response: &Response<Bytes>) -> StorageError {
        StorageError::from_s3(response, self.signer.region())
    }
}

fn presign<'a>(method: Method, action: &impl S3Action<'a>) -> EndpointRequest {
    let url = action.sign(SIGNATURE_LIFETIME);
    let path = format!("{}?{}", url.path(), url.query().unwrap_or_default());
    EndpointRequest {
        method,
        path: Some(path),
        headers: HeaderMap::new(),
        body: Bytes::new(),
        max_bytes: MAX_OBJECT_BYTES,
    }
}

/// The status is not enough: a web console responds with 200 to every request.
fn is_object(response: &Response<Bytes>) -> bool {
    response.status() == StatusCode::OK && response.headers().contains_key(ETAG)
}

/// A missing bucket, or a reverse proxy without a route, has the same status.
fn is_missing_object(response: &Response<Bytes>) -> bool {
    response.status() == StatusCode::NOT_FOUND && xml::read_field(response.body(), "Code") == "NoSuchKey"
}

/// The codes differ, such as `RetentionPolicyNotMet`, `ObjectUnderActiveHold` and `ObjectLockedByBucketPolicy`.
fn is_protected_object(response: &Response<Bytes>) -> bool {
    let code = xml::read_field(response.body(), "Code").to_ascii_lowercase();
    response.status().is_client_error()
        && ["retention", "hold", "locked"].iter().any(|word| code.contains(word))
}

/// The clock skew that S3 allows for other requests.
const SIGNATURE_LIFETIME: Duration = Duration::from_mins(15);
