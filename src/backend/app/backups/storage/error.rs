//! Explains why a target has failed, and what to do about it.
//!
//! Of a response, only the error code and the region are quoted. Its other texts can repeat the presigned URL.

use std::io::{self, ErrorKind};

use bytes::Bytes;
use hyper::Response;
use tokio_rustls::rustls;

use super::MAX_OBJECT_BYTES;
use super::xml::read_field;

/// Why an operation on a target has failed. It contains no secret.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{message}")]
pub struct StorageError {
    message: String,
    kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Permanent,
    Transient,
    /// Transient too, but no server has responded.
    Unreachable,
}

impl StorageError {
    /// Whether a retry may succeed without an operator's help.
    pub fn is_transient(&self) -> bool {
        self.kind != Kind::Permanent
    }

    pub(super) fn is_unreachable(&self) -> bool {
        self.kind == Kind::Unreachable
    }

    pub(super) fn permanent(message: impl Into<String>) -> Self {
        Self { message: message.into(), kind: Kind::Permanent }
    }

    pub(super) fn transient(message: impl Into<String>) -> Self {
        Self { message: message.into(), kind: Kind::Transient }
    }

    fn unreachable(message: String) -> Self {
        Self { message, kind: Kind::Unreachable }
    }

    pub(super) fn incomplete_listing() -> Self {
        Self::permanent("the server's listing is incomplete: it must support ListObjectsV2")
    }

    pub(super) fn too_large() -> Self {
        Self::permanent(format!("it exceeds the limit of {} MiB for a backup object", MAX_OBJECT_BYTES >> 20))
    }

    pub(super) fn with_context(&self, context: &str) -> Self {
        Self { message: format!("{context}: {self}"), kind: self.kind }
    }

    pub(super) fn from_file_system(error: &io::Error) -> Self {
        let kind = error.kind();
        if kind == ErrorKind::FileTooLarge && error.raw_os_error().is_none() {
            Self::too_large()
        } else if matches!(kind, ErrorKind::StorageFull | ErrorKind::QuotaExceeded) {
            Self::permanent(FULL)
        } else if matches!(kind, ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem) {
            Self::permanent(format!(
                "{error}: check the directory's owner, and ReadWritePaths of a systemd unit"
            ))
        } else if matches!(kind, ErrorKind::NotFound | ErrorKind::NotADirectory) {
            Self::permanent("the directory does not exist: check the path, and that its volume is mounted")
        } else {
            Self::transient(error.to_string())
        }
    }

    /// `setting` names the endpoint of `host`.
    pub(super) fn from_network(error: &io::Error, host: &str, setting: &str) -> Self {
        let tls = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
        match tls {
            Some(rustls::Error::InvalidCertificate(_)) => Self::permanent(format!(
                "the TLS certificate of {host} is not trusted ({error}): for a private CA, set backup_s3_ca_file"
            )),
            Some(_) => Self::permanent(format!(
                "TLS with {host} failed ({error}): if the server has no TLS, begin {setting} with http://"
            )),
            None if error.kind() == ErrorKind::FileTooLarge => Self::too_large(),
            // The standard library has no error kind for this.
            None if error.to_string().contains("failed to lookup address") => Self::unreachable(format!(
                "{host} does not resolve: check {setting}, backup_s3_region and DNS"
            )),
            None => Self::unreachable(format!(
                "the connection to {host} failed ({error}): check {setting}, the server and the firewall"
            )),
        }
    }

    /// Explains a response of S3 that is not the expected one. `region` is the configured region.
    pub(super) fn from_s3(response: &Response<Bytes>, region: &str) -> Self {
        let status = response.status().as_u16();
        let code = read_field(response.body(), "Code");
        let message = read_field(response.body(), "Message").to_ascii_lowercase();
        // A presigned request gets no code of its own for a wrong clock.
        let is_untimely = ["request has expired", "not valid yet", "not yet valid"]
            .iter()
            .any(|text| message.contains(text));
        let other_region = find_region(response).filter(|actual| actual != region);

        let cause = match (code.as_str(), status, other_region) {
            ("InvalidAccessKeyId", ..) => {
                Self::permanent("the access key ID is unknown: check the credentials and backup_s3_endpoint")
            }
            ("SignatureDoesNotMatch", ..) => Self::permanent(
                "the secret access key is wrong: check the credentials, and that no proxy changes the Host header",
            ),
            ("ExpiredToken" | "InvalidToken" | "InvalidTokenId", ..) => {
                Self::transient("the session token is invalid or has expired: refresh the credentials")
            }
            ("NoSuchBucket" | "InvalidBucketName", ..) => {
                Self::permanent("the bucket does not exist: create it, or correct its name")
            }
            (name, ..) if is_untimely || matches!(name, "RequestTimeTooSkewed" | "ExpiredRequest") => {
                Self::permanent("the clocks of this machine and the server differ: synchronize them with NTP")
            }
            (name, ..) if status == 507 || name.contains("Quota") || name.contains("StorageFull") => {
                Self::permanent(FULL)
            }
            ("SlowDown" | "KMS.ThrottlingException" | "ThrottlingException", ..) | (_, 429, _) => {
                Self::transient("the server asks to slow down: check its load and rate limits")
            }
            ("BadDigest" | "IncompleteBody" | "RequestTimeout" | "OperationAborted", ..) | (_, 408, _) => {
                Self::transient("the upload was interrupted or damaged: check the network")
            }
            (_, 501, _) => Self::permanent(
                "the server does not support the request: check backup_s3_encryption, and that it has a KMS for that",
            ),
            (_, 500.., _) => Self::transient("the server is unavailable: check its log and its free space"),
            ("InvalidObjectState", ..) => {
                Self::permanent("the object is archived: restore it, and remove the bucket's lifecycle rule")
            }
            (name, ..) if name.starts_with("KMS") || message.contains("kms") => Self::permanent(
                "the KMS key cannot be used: check backup_s3_kms_key_id, and allow kms:Decrypt and kms:GenerateDataKey",
            ),
            // MinIO responds to a wrong region with `MissingFields`.
            (_, 300..=400, Some(actual)) => Self::permanent(format!(
                "the bucket is in the region {actual}, not {region}: set backup_s3_region"
            )),
            ("AuthorizationQueryParametersError" | "PermanentRedirect" | "InvalidRegion", ..) => {
                Self::permanent(format!(
                    "the region {region} is wrong, or the access key ID is malformed: check backup_s3_region and the credentials"
                ))
            }
            (_, 300..=399, _) => {
                Self::permanent("redirects are not followed: set backup_s3_endpoint to the URL of the S3 API")
            }
            (_, 401 | 403, _) => Self::permanent(
                "access is denied: allow s3:GetObject and s3:ListBucket, and for nodes s3:PutObject and s3:DeleteObject. \
                 If the bucket requires encryption, set backup_s3_encryption",
            ),
            (name, ..) if matches!(name, "" | "NoSuchKey") || message.contains("api port") => {
                Self::permanent(
                    "the endpoint is not an S3 API: check the scheme and port of backup_s3_endpoint, which must name neither a \
                 web console nor the bucket",
                )
            }
            _ => Self::permanent("the server rejects the request: check its log"),
        };
        cause.with_status(status, &code)
    }

    /// Explains a response of STS that has no credentials.
    pub(super) fn from_sts(response: &Response<Bytes>) -> Self {
        let status = response.status().as_u16();
        let code = read_field(response.body(), "Code");

        let cause = match (code.as_str(), status) {
            ("Throttling" | "IDPCommunicationError", _) | (_, 429 | 500..) => {
                Self::transient("STS is unavailable")
            }
            ("ExpiredToken" | "ExpiredTokenException", _) => Self::transient(
                "the web identity token has expired: check the program that refreshes its file",
            ),
            ("", _) => Self::permanent("the endpoint is not an STS API: check backup_s3_sts_endpoint"),
            _ => Self::permanent(
                "STS rejects the web identity token: check its audience, backup_s3_role_arn and the role's trust policy",
            ),
        };
        cause.with_status(status, &code)
    }

    fn with_status(&self, status: u16, code: &str) -> Self {
        let code = if is_identifier(code) { format!(" {code}") } else { String::new() };
        Self { message: format!("{self} (HTTP {status}{code})"), kind: self.kind }
    }
}

fn find_region(response: &Response<Bytes>) -> Option<String> {
    let header = response.headers().get("x-amz-bucket-region").and_then(|value| value.to_str().ok());
    let region = header.map_or_else(|| read_field(response.body(), "Region"), str::to_owned);
    is_identifier(&region).then_some(region)
}

fn is_identifier(text: &str) -> bool {
    (1..=48).contains(&text.len()) && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c))
}

const FULL: &str = "the target is full: free space or raise its quota, then consider a lower backup_keep";
