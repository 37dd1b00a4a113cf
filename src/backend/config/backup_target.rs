//! The target of continuous backups: a directory, or an S3 bucket with its endpoint and credentials.
//!
//! The `AWS_*` variables may be meant for another program, so they are checked only when a bucket is named.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use hyper::Uri;
use percent_encoding::percent_decode_str;

use super::text;
use crate::secret::Secret;

/// Where the cluster stores full backups and its log.
#[derive(Clone, Debug)]
pub struct BackupTarget {
    /// The bucket or directory.
    pub location: BackupLocation,
    /// The interval between two full backups.
    pub every: Duration,
    /// The number of full backups to keep.
    pub keep: usize,
}

/// The storage of a target.
#[derive(Clone, Debug)]
pub enum BackupLocation {
    /// A directory that all nodes share.
    Directory(PathBuf),
    /// An S3-compatible bucket.
    Bucket(Box<S3Location>),
}

/// A prefix in a bucket, and how to reach it.
#[derive(Clone, Debug)]
pub struct S3Location {
    pub(crate) bucket: String,
    /// Empty, or with a final slash.
    pub(crate) prefix: String,
    pub(crate) endpoint: String,
    /// Whether the bucket is part of the host name, instead of the path.
    pub(crate) is_virtual_host: bool,
    pub(crate) region: String,
    pub(crate) ca_file: Option<PathBuf>,
    /// The value of `x-amz-server-side-encryption`.
    pub(crate) encryption: Option<&'static str>,
    pub(crate) kms_key_id: Option<String>,
    /// An error counts only when the bucket is opened: commands share a node's configuration file, but not its environment.
    pub(crate) credentials: Result<S3Credentials, String>,
}

/// Where the credentials for a bucket come from.
#[derive(Clone, Debug)]
pub(crate) enum S3Credentials {
    Keys { id: Secret<String>, secret: Secret<String>, session_token: Option<Secret<String>> },
    File { path: PathBuf, profile: Option<String> },
    WebIdentity { token_file: PathBuf, role_arn: Option<String>, sts_endpoint: String },
}

/// The settings that apply to any target, also to one from the command line.
#[derive(Clone, Debug)]
pub struct BackupSettings {
    pub(super) every: Duration,
    pub(super) keep: usize,
    pub(super) endpoint: Option<String>,
    pub(super) region: Option<String>,
    pub(super) ca_file: Option<PathBuf>,
    pub(super) is_virtual_host: Option<bool>,
    pub(super) encryption: Option<&'static str>,
    pub(super) kms_key_id: Option<String>,
    pub(super) access_key_id: Option<Secret<String>>,
    pub(super) secret_access_key: Option<Secret<String>>,
    pub(super) credentials_file: Option<PathBuf>,
    pub(super) token_file: Option<PathBuf>,
    pub(super) role_arn: Option<String>,
    pub(super) sts_endpoint: Option<String>,
    pub(super) aws: AwsVariables,
}

/// The environment variables that begin with `AWS_`.
#[derive(Clone, Debug, Default)]
pub(super) struct AwsVariables(BTreeMap<String, Secret<String>>);

impl BackupTarget {
    /// Rejects a directory that would be lost together with the data directory. Blocks.
    pub fn check_outside(&self, data_dir: &Path) -> Result<(), String> {
        let BackupLocation::Directory(directory) = &self.location else { return Ok(()) };
        let (Some((target, target_device)), Some((data, data_device))) =
            (resolve(directory), resolve(data_dir))
        else {
            return Ok(());
        };

        // Another file system may be mounted below the data directory.
        if !target.starts_with(&data) || target_device != data_device {
            return Ok(());
        }
        Err(format!(
            "{} is inside the data directory, and would be lost with it: set backup_target to a bucket, or to a directory \
             on another machine",
            directory.display()
        ))
    }
}

/// A path without links, and its device. It need not exist yet.
fn resolve(path: &Path) -> Option<(PathBuf, u64)> {
    let path = std::path::absolute(path).ok()?;
    let existing = path.ancestors().find(|ancestor| ancestor.exists())?;
    let rest = path.strip_prefix(existing).ok()?;
    Some((existing.canonicalize().ok()?.join(rest), existing.metadata().ok()?.dev()))
}

impl BackupSettings {
    /// Errors do not quote the location, into which people paste credentials.
    pub(super) fn target_at(&self, location: &str) -> Result<BackupTarget, String> {
        let location = text::value(location).map_err(|error| error.to_string())?;
        let (scheme, rest) = location.split_once("://").unwrap_or(("", location));
        let is_mistyped =
            ["s3:", "s3//", "arn:"].iter().any(|start| rest.to_ascii_lowercase().starts_with(start));

        let location = match scheme.to_ascii_lowercase().as_str() {
            "s3" => self.bucket_at(None, rest)?,
            scheme @ ("http" | "https") => {
                let (endpoint, path) = split_url(scheme, rest)?;
                self.bucket_at(Some(endpoint), &path)?
            }
            "file" if rest.starts_with('/') => BackupLocation::Directory(decode_path(rest)?.into()),
            "" if !rest.is_empty() && !is_mistyped => BackupLocation::Directory(super::read::path(rest)?),
            _ => return Err("a backup target is s3://BUCKET/PREFIX or a directory".to_owned()),
        };
        Ok(BackupTarget { location, every: self.every, keep: self.keep })
    }

    fn bucket_at(&self, endpoint: Option<String>, path: &str) -> Result<BackupLocation, String> {
        let (bucket, prefix) = split_path(path)?;
        let endpoint = match endpoint.or_else(|| self.endpoint.clone()) {
            Some(endpoint) => Some(endpoint),
            None => self.aws.parse(&["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"], parse_endpoint)?,
        };
        let region = match self.region.clone().or_else(|| endpoint.as_deref().and_then(find_aws_region)) {
            Some(region) => Some(region),
            None => self.aws.parse(&["AWS_REGION", "AWS_DEFAULT_REGION"], parse_region)?,
        };
        let region = region.unwrap_or_else(|| "us-east-1".to_owned());

        // Amazon's wildcard certificate does not cover a bucket with a dot.
        let is_label = bucket.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-'));
        // Its FIPS endpoints serve no other style.
        let is_virtual_by_default = endpoint.as_deref().map_or(is_label, |url| url.contains("://s3-fips."));
        let is_virtual_host = self.is_virtual_host.unwrap_or(is_virtual_by_default);
        let endpoint = endpoint.unwrap_or_else(|| aws_endpoint("s3", &region));

        Ok(BackupLocation::Bucket(Box::new(S3Location {
            credentials: self.select_credentials(&endpoint, &region),
            ca_file: self.ca_file.clone().or_else(|| self.aws.find("AWS_CA_BUNDLE")),
            encryption: self.select_encryption()?,
            kms_key_id: self.kms_key_id.clone(),
            bucket,
            prefix,
            endpoint,
            is_virtual_host,
            region,
        })))
    }

    fn select_encryption(&self) -> Result<Option<&'static str>, String> {
        match (self.encryption, &self.kms_key_id) {
            (Some("AES256"), Some(_)) => {
                Err("backup_s3_kms_key_id requires that backup_s3_encryption is aws:kms".to_owned())
            }
            (None, Some(_)) => Ok(Some("aws:kms")),
            (encryption, _) => Ok(encryption),
        }
    }

    fn select_credentials(&self, endpoint: &str, region: &str) -> Result<S3Credentials, String> {
        let keys = match (self.access_key_id.clone(), self.secret_access_key.clone()) {
            (Some(id), Some(secret)) => Some(S3Credentials::Keys { id, secret, session_token: None }),
            (None, None) => None,
            _ => return Err("set both backup_s3_access_key_id and backup_s3_secret_access_key".to_owned()),
        };

        match (keys, self.credentials_file.clone(), self.token_file.clone()) {
            (Some(keys), None, None) => Ok(keys),
            (None, Some(path), None) => {
                Ok(S3Credentials::File { path, profile: self.aws.find("AWS_PROFILE") })
            }
            (None, None, Some(token_file)) => self.web_identity(token_file, endpoint, region),
            (None, None, None) => self.credentials_from_variables(endpoint, region),
            _ => Err(format!("set only one of {CREDENTIAL_SETTINGS}")),
        }
    }

    fn credentials_from_variables(&self, endpoint: &str, region: &str) -> Result<S3Credentials, String> {
        let find_secret = |name: &str| self.aws.0.get(name).cloned();
        match (find_secret("AWS_ACCESS_KEY_ID"), find_secret("AWS_SECRET_ACCESS_KEY")) {
            (Some(id), Some(secret)) => {
                return Ok(S3Credentials::Keys {
                    id,
                    secret,
                    session_token: find_secret("AWS_SESSION_TOKEN"),
                });
            }
            (None, None) => {}
            _ => return Err("set both AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY".to_owned()),
        }

        if let Some(token_file) = self.aws.find("AWS_WEB_IDENTITY_TOKEN_FILE") {
            return self.web_identity(token_file, endpoint, region);
        }
        match self.aws.find("AWS_SHARED_CREDENTIALS_FILE") {
            Some(path) => Ok(S3Credentials::File { path, profile: self.aws.find("AWS_PROFILE") }),
            None => Err(format!("the bucket requires credentials: set {CREDENTIAL_SETTINGS}")),
        }
    }

    fn web_identity(
        &self,
        token_file: PathBuf,
        endpoint: &str,
        region: &str,
    ) -> Result<S3Credentials, String> {
        let configured = match self.sts_endpoint.clone() {
            Some(configured) => Some(configured),
            None => self.aws.parse(&["AWS_ENDPOINT_URL_STS"], parse_endpoint)?,
        };
        // A token for another server must not go to Amazon.
        let default = if strip_aws_domain(endpoint).is_some() {
            aws_endpoint("sts", region)
        } else {
            endpoint.to_owned()
        };

        let role_arn = self.role_arn.clone().or_else(|| self.aws.find("AWS_ROLE_ARN"));
        Ok(S3Credentials::WebIdentity { token_file, role_arn, sts_endpoint: configured.unwrap_or(default) })
    }
}

impl AwsVariables {
    pub(super) fn select(environment: &[(OsString, OsString)]) -> Self {
        let variables = environment.iter().filter_map(|(name, value)| {
            let name = name.to_str().filter(|name| name.starts_with("AWS_"))?;
            let value = text::bare(value.to_str()?);
            (!value.is_empty()).then(|| (name.to_owned(), Secret::new(value.to_owned())))
        });
        Self(variables.collect())
    }

    fn find<T: From<String>>(&self, name: &str) -> Option<T> {
        self.0.get(name).map(|value| T::from(value.expose().clone()))
    }

    /// Parses the first of these variables that is set.
    fn parse(
        &self,
        names: &[&str],
        parse: fn(&str) -> Result<String, String>,
    ) -> Result<Option<String>, String> {
        let first = names.iter().find_map(|name| self.0.get_key_value(*name));
        first
            .map(|(name, value)| parse(value.expose()).map_err(|problem| format!("{name} {problem}")))
            .transpose()
    }
}

/// Providers show their endpoints without a scheme, which means `https`.
pub(super) fn parse_endpoint(text: &str) -> Result<String, String> {
    let bad = || "is not a URL without credentials or a query, like https://s3.example.com:9000".to_owned();
    let (scheme, rest) = text.split_once("://").unwrap_or(("https", text));
    let scheme = scheme.to_ascii_lowercase();
    if !matches!(scheme.as_str(), "http" | "https") || rest.contains(['@', '?', '#']) {
        return Err(bad());
    }

    let uri: Uri = format!("{scheme}://{rest}").parse().map_err(|_| bad())?;
    let authority = uri.authority().ok_or_else(bad)?;
    let has_bad_port = authority.port_u16().is_none() && authority.as_str() != authority.host();
    if has_bad_port || authority.host().is_empty() {
        return Err(bad());
    }
    Ok(format!("{scheme}://{}{}", authority.as_str().to_ascii_lowercase(), uri.path().trim_end_matches('/')))
}

pub(super) fn parse_region(text: &str) -> Result<String, String> {
    if text.len() <= 63 && text.chars().all(|c| c.is_ascii_alphanumeric() || "-_".contains(c)) {
        return Ok(text.to_owned());
    }
    Err("is not the code of a region, like eu-west-1".to_owned())
}

/// Also accepts the names that Amazon's console shows.
pub(super) fn parse_encryption(text: &str) -> Result<&'static str, String> {
    match text.to_ascii_lowercase().as_str() {
        "aes256" | "sse-s3" => Ok("AES256"),
        "aws:kms" | "sse-kms" => Ok("aws:kms"),
        "aws:kms:dsse" | "dsse-kms" => Ok("aws:kms:dsse"),
        _ => Err("is not AES256, aws:kms or aws:kms:dsse".to_owned()),
    }
}

pub(super) fn parse_kms_key_id(text: &str) -> Result<String, String> {
    if text.len() <= 2_048 && text.chars().all(|c| c.is_ascii_graphic()) {
        return Ok(text.to_owned());
    }
    Err("is not the ID, alias or ARN of a KMS key".to_owned())
}

/// Whether the bucket is part of the host name.
pub(super) fn parse_url_style(text: &str) -> Result<bool, String> {
    match text.to_ascii_lowercase().as_str() {
        "virtual" | "virtual-hosted" => Ok(true),
        "path" => Ok(false),
        _ => Err("is not path or virtual".to_owned()),
    }
}

/// Splits the URL of a bucket into its endpoint and `BUCKET/PREFIX`.
fn split_url(scheme: &str, rest: &str) -> Result<(String, String), String> {
    let (host, path) = rest.split_once('/').unwrap_or((rest, ""));
    let host = host.to_ascii_lowercase();
    if rest.contains(['@', '?', '#']) || host.ends_with("console.aws.amazon.com") {
        return Err(NOT_A_BUCKET.to_owned());
    }

    let path = decode_path(path)?;
    let service = [".s3.", ".s3-fips."].iter().find_map(|service| host.rfind(service));
    let (endpoint, path) =
        match service.filter(|_| strip_aws_domain(&host).is_some()).map(|at| host.split_at(at)) {
            Some((bucket, domain)) => {
                (format!("{scheme}://{}", domain.trim_start_matches('.')), format!("{bucket}/{path}"))
            }
            None => (format!("{scheme}://{host}"), path),
        };
    Ok((parse_endpoint(&endpoint).map_err(|_| NOT_A_BUCKET.to_owned())?, path))
}

fn decode_path(path: &str) -> Result<String, String> {
    let decoded =
        percent_decode_str(path).decode_utf8().map_err(|_| "the URL's path is not UTF-8".to_owned())?;
    Ok(decoded.into_owned())
}

/// Splits `BUCKET/PREFIX`.
fn split_path(path: &str) -> Result<(String, String), String> {
    let (bucket, rest) = path.split_once('/').unwrap_or((path, ""));
    let is_name = bucket.starts_with(|c: char| c.is_ascii_alphanumeric())
        && bucket.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c));
    if !is_name || rest.contains('?') {
        return Err(NOT_A_BUCKET.to_owned());
    }

    let prefix: String =
        rest.split('/').filter(|part| !part.is_empty()).flat_map(|part| [part, "/"]).collect();
    let has_dots = prefix.split('/').any(|part| matches!(part, "." | ".."));
    if has_dots || prefix.len() > MAX_PREFIX_BYTES || prefix.contains(char::is_control) {
        return Err(format!(
            "a prefix has at most {MAX_PREFIX_BYTES} bytes, and no control character, /./ or /../"
        ));
    }
    Ok((bucket.to_owned(), prefix))
}

fn aws_endpoint(service: &str, region: &str) -> String {
    let country = if region.starts_with("cn-") { ".cn" } else { "" };
    format!("https://{service}.{region}.amazonaws.com{country}")
}

fn strip_aws_domain(endpoint: &str) -> Option<&str> {
    endpoint.trim_end_matches(".cn").strip_suffix(".amazonaws.com")
}

fn find_aws_region(endpoint: &str) -> Option<String> {
    let (_, region) = strip_aws_domain(endpoint)?.trim_end_matches(".vpce").rsplit_once('.')?;
    Some(region.to_owned())
}

/// A key has at most 1,024 bytes, with the name of the object.
const MAX_PREFIX_BYTES: usize = 512;
const NOT_A_BUCKET: &str = "write the bucket as s3://BUCKET/PREFIX, and its endpoint, region and credentials in the backup_s3_* settings";
const CREDENTIAL_SETTINGS: &str = "backup_s3_access_key_id with backup_s3_secret_access_key, \
    backup_s3_credentials_file, or backup_s3_web_identity_token_file";

#[cfg(test)]
mod tests {
    use super::*;
    use crate::config::{Config, Flags};

    fn load(variables: &[(&str, &str)]) -> Config {
        let environment =
            variables.iter().map(|&(name, value)| (OsString::from(name), OsString::from(value)));
        Config::load(Flags::default(), None, environment).unwrap()
    }

    fn bucket(variables: &[(&str, &str)], location: &str) -> S3Location {
        match load(variables).backup_target_at(location).unwrap().location {
            BackupLocation::Bucket(bucket) => *bucket,
            BackupLocation::Directory(_) => panic!("{location} is a directory"),
        }
    }

    #[test]
    fn a_bucket_is_read_as_people_write_it() {
        let amazon = "https://s3.us-east-1.amazonaws.com";
        for (location, expected) in [
            ("s3://acme", [amazon, "us-east-1", "acme", ""]),
            (" \"S3://acme//Köln 1/id/\"\r\n", [amazon, "us-east-1", "acme", "Köln 1/id/"]),
            ("http://s3:9000/acme/a%20b", ["http://s3:9000", "us-east-1", "acme", "a b/"]),
            (
                "https://a.b.s3.eu-west-1.amazonaws.com/id",
                ["https://s3.eu-west-1.amazonaws.com", "eu-west-1", "a.b", "id/"],
            ),
        ] {
            let found = bucket(&[], location);
            assert_eq!([found.endpoint, found.region, found.bucket, found.prefix], expected);
        }
        assert!(bucket(&[], "s3://acme").is_virtual_host);
        assert!(!bucket(&[], "s3://acme.example").is_virtual_host);
    }

    #[test]
    fn the_url_style_is_chosen_or_follows_from_the_endpoint() {
        let endpoint = ("CONCLAVE_BACKUP_S3_ENDPOINT", "s3.example");
        assert!(!bucket(&[endpoint], "s3://acme").is_virtual_host);
        assert!(
            bucket(&[endpoint, ("CONCLAVE_BACKUP_S3_URL_STYLE", "Virtual")], "s3://acme").is_virtual_host
        );
        assert!(!bucket(&[("CONCLAVE_BACKUP_S3_URL_STYLE", "path")], "s3://acme").is_virtual_host);

        let fips = bucket(&[], "https://acme.s3-fips.us-east-2.amazonaws.com/id");
        assert_eq!([fips.endpoint, fips.region], ["https://s3-fips.us-east-2.amazonaws.com", "us-east-2"]);
        assert!(fips.is_virtual_host && fips.bucket == "acme");
    }

    #[test]
    fn a_kms_key_requires_kms_encryption() {
        let s3 = ("CONCLAVE_BACKUP_S3_ENCRYPTION", "SSE-S3");
        assert_eq!(bucket(&[s3], "s3://acme").encryption, Some("AES256"));
        let both = load(&[s3, ("CONCLAVE_BACKUP_S3_KMS_KEY_ID", "alias/a")]);
        assert!(both.backup_target_at("s3://acme").unwrap_err().contains("aws:kms"));
    }

    #[test]
    fn a_directory_inside_the_data_directory_is_found_through_links() {
        let parent = tempfile::tempdir().unwrap();
        let data = parent.path().join("data");
        std::fs::create_dir(&data).unwrap();
        std::os::unix::fs::symlink(&data, parent.path().join("link")).unwrap();

        for (name, is_inside) in [("data", true), ("data/a/b", true), ("link/a", true), ("data-2", false)] {
            let target = load(&[]).backup_target_at(parent.path().join(name).to_str().unwrap()).unwrap();
            assert_eq!(target.check_outside(&data).is_err(), is_inside, "{name}");
        }
    }

    #[test]
    fn a_mistake_is_neither_a_directory_nor_quoted() {
        let config = load(&[]);
        for location in [
            "",
            "s3://",
            "s3:/acme",
            "gs://acme",
            "arn:aws:s3:::acme",
            "~/backups",
            "s3://acme/../other",
            "s3://id:hunter2@acme",
            "s3://acme/id?secret=hunter2",
            "https://id:hunter2@s3.example/acme",
            "https://s3.example",
            "https://s3.example:x/acme",
        ] {
            assert!(!config.backup_target_at(location).unwrap_err().contains("hunter2"), "{location}");
        }
    }

    #[test]
    fn a_target_shares_the_schedule_with_backup_folder() {
        let config = load(&[
            ("CONCLAVE_BACKUP_TARGET", "/mnt/a"),
            ("CONCLAVE_BACKUP_FOLDER", "b"),
            ("CONCLAVE_BACKUP_KEEP", "3"),
        ]);
        assert_eq!([config.backup.unwrap().keep, config.backup_target.unwrap().keep], [3, 3]);
    }

    #[test]
    fn aws_variables_are_only_a_fallback() {
        let mut variables = vec![
            ("AWS_REGION", "not valid"),
            ("AWS_ACCESS_KEY_ID", "id"),
            ("AWS_SECRET_ACCESS_KEY", "hunter2"),
        ];
        let config = load(&variables);
        assert!(!format!("{config:?}").contains("hunter2"));
        assert!(config.backup_target_at("s3://acme").unwrap_err().contains("AWS_REGION"));

        variables.push(("CONCLAVE_BACKUP_S3_REGION", "auto"));
        assert!(matches!(bucket(&variables, "s3://acme").credentials, Ok(S3Credentials::Keys { .. })));
        variables.push(("CONCLAVE_BACKUP_S3_CREDENTIALS_FILE", "file"));
        assert!(matches!(bucket(&variables, "s3://acme").credentials, Ok(S3Credentials::File { .. })));
        variables.push(("CONCLAVE_BACKUP_S3_WEB_IDENTITY_TOKEN_FILE", "token"));
        assert!(bucket(&variables, "s3://acme").credentials.unwrap_err().contains("only one"));
    }
}
